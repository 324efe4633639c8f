# SPDX-License-Identifier: BSD-2-Clause
"""A CSI node plugin with its registrar, on Google's gRPC and protobuf.

usage: csidriver.py ROOT NAME [CAPABILITY...]

It works in ROOT/plugins/NAME. A volume is volumes/HANDLE there: a folder, or
a link to a block device. Each request is appended to the file `calls` as a
line of JSON. Tests steer it with files:

    fail.METHOD     answer with the status code that the file names
    hang.METHOD     do the work, but do not answer while the file exists
    skip.METHOD     report success without doing the work
    answer.METHOD   JSON members that replace those of the answer
"""
import json
import os
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import grpc  # type: ignore
from google.protobuf import (  # type: ignore
    descriptor_pb2,
    json_format,
    message_factory,
)

Json = dict[str, Any]

# Fields in the order of their numbers, as NAME[:TYPE], with * if repeated.
MESSAGES = {
    "Empty": "",
    "Mount": "fs_type mount_flags:string* volume_mount_group",
    "Mode": "mode:int32",
    "Capability": "block:Empty mount:Mount access_mode:Mode",
    "Range": "required_bytes:int64",
    "Topology": "segments:map",
    "Usage": "available:int64 total:int64 used:int64 unit:int32",
    "Rpc": "type:int32",
    "Service": "rpc:Rpc",
    "GetInfoAnswer": "type name endpoint supported_versions:string*",
    "NotifyRegistrationStatus": "plugin_registered:bool error",
    "NodeGetCapabilitiesAnswer": "capabilities:Service*",
    "NodeGetInfoAnswer": "node_id max_volumes_per_node:int64"
    " accessible_topology:Topology",
    "NodeStageVolume": "volume_id publish_context:map staging_target_path"
    " volume_capability:Capability secrets:map volume_context:map",
    "NodeUnstageVolume": "volume_id staging_target_path",
    "NodePublishVolume": "volume_id publish_context:map staging_target_path"
    " target_path volume_capability:Capability readonly:bool secrets:map"
    " volume_context:map",
    "NodeUnpublishVolume": "volume_id target_path",
    "NodeGetVolumeStats": "volume_id volume_path staging_target_path",
    "NodeGetVolumeStatsAnswer": "usage:Usage*",
    "NodeExpandVolume": "volume_id volume_path capacity_range:Range"
    " staging_target_path volume_capability:Capability secrets:map",
}
CAPABILITIES = {"stage": 1, "stats": 2, "expand": 3, "writers": 5, "group": 6}

ROOT, NAME = Path(sys.argv[1]), sys.argv[2]
HOME = ROOT / "plugins" / NAME


def add_fields(message: Any, fields: str) -> None:
    for number, text in enumerate(fields.split(), 1):
        name, _, kind = text.rstrip("*").partition(":")
        field = message.field.add(name=name, number=number)
        repeated = text.endswith("*") or kind == "map"
        field.label = field.LABEL_REPEATED if repeated else field.LABEL_OPTIONAL
        if kind == "map":
            kind = name.title().replace("_", "") + "Entry"
            entry = message.nested_type.add(name=kind)
            entry.options.map_entry = True
            add_fields(entry, "key value")
        if kind[:1].isupper():
            field.type, field.type_name = field.TYPE_MESSAGE, kind
        else:
            field.type = getattr(field, "TYPE_" + (kind or "string").upper())


def message_classes() -> Any:
    file = descriptor_pb2.FileDescriptorProto(name="csi", syntax="proto3")
    for name, fields in MESSAGES.items():
        add_fields(file.message_type.add(name=name), fields)
    return message_factory.GetMessages([file])


CLASSES = message_classes()


def is_mounted(path: str) -> bool:
    return f" {path} " in Path("/proc/self/mounts").read_text()


def mount(source: str, target: str) -> None:
    if not is_mounted(target):
        subprocess.run(["mount", "-o", "bind", source, target], check=True)


def unmount(path: str) -> None:
    if is_mounted(path):
        subprocess.run(["umount", path], check=True)


def storage(request: Any) -> str:
    path = HOME / "volumes" / request.volume_id
    if not path.exists():
        path.mkdir(parents=True)
    return str(path)


def stage(request: Any) -> None:
    if request.volume_capability.HasField("mount"):
        mount(storage(request), request.staging_target_path)


def publish(request: Any) -> None:
    target, staging = request.target_path, request.staging_target_path
    if request.volume_capability.HasField("block"):
        Path(target).touch()
        mount(storage(request), target)
        return
    if staging and not is_mounted(staging):
        raise RuntimeError("the volume is not staged")
    Path(target).mkdir(exist_ok=True)
    mount(staging or storage(request), target)


REGISTRAR: Json = {
    "GetInfo": lambda _: {
        "type": "CSIPlugin",
        "name": NAME,
        "endpoint": str(HOME / "csi.sock"),
        "supported_versions": ["1.0.0"],
    },
    "NotifyRegistrationStatus": lambda _: None,
}
NODE: Json = {
    "NodeGetCapabilities": lambda _: {
        "capabilities": [
            {"rpc": {"type": CAPABILITIES[name]}} for name in sys.argv[3:]
        ]
    },
    "NodeGetInfo": lambda _: {
        "node_id": "id-1",
        "max_volumes_per_node": 20,
        "accessible_topology": {"segments": {NAME + "/rack": "r1"}},
    },
    "NodeStageVolume": stage,
    "NodeUnstageVolume": lambda request: unmount(request.staging_target_path),
    "NodePublishVolume": publish,
    "NodeUnpublishVolume": lambda request: unmount(request.target_path),
    "NodeExpandVolume": lambda _: None,
    "NodeGetVolumeStats": lambda _: {
        "usage": [
            {"available": 700, "total": 1000, "used": 300, "unit": 1},
            {"available": 6, "total": 10, "used": 4, "unit": 2},
        ]
    },
}


def instruction(kind: str, method: str) -> str:
    try:
        return (HOME / f"{kind}.{method}").read_text().strip()
    except FileNotFoundError:
        return ""


def handler(method: str, work: Callable[[Any], Any]) -> Any:
    request_class = CLASSES.get(method, CLASSES["Empty"])
    answer_class = CLASSES.get(method + "Answer", CLASSES["Empty"])

    def serve(request: Any, context: Any) -> Any:
        failure = instruction("fail", method)
        answer: Json = {}
        if not failure and not (HOME / f"skip.{method}").exists():
            answer = work(request) or {}
        line = json_format.MessageToDict(
            request, preserving_proto_field_name=True
        )
        with open(HOME / "calls", "a") as calls:
            calls.write(json.dumps({"method": method, **line}) + "\n")
        if failure:
            context.abort(grpc.StatusCode[failure], "failing on request")
        while (HOME / f"hang.{method}").exists() and context.is_active():
            time.sleep(0.05)
        answer.update(json.loads(instruction("answer", method) or "{}"))
        return answer_class(**answer).SerializeToString()

    return grpc.unary_unary_rpc_method_handler(serve, request_class.FromString)


def listen(path: Path, service: str, methods: Json) -> Any:
    handlers = {name: handler(name, work) for name, work in methods.items()}
    server = grpc.server(
        ThreadPoolExecutor(32),
        [grpc.method_handlers_generic_handler(service, handlers)],
    )
    server.add_insecure_port(f"unix:{path}")
    server.start()
    return server


def main() -> None:
    registration = ROOT / "plugins_registry" / f"{NAME}-reg.sock"
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
    HOME.mkdir(exist_ok=True)
    servers = [
        listen(HOME / "csi.sock", "csi.v1.Node", NODE),
        listen(registration, "pluginregistration.Registration", REGISTRAR),
    ]
    signal.sigwait([signal.SIGTERM])
    for server in servers:
        server.stop(None)
    registration.unlink(missing_ok=True)
    os._exit(0)


if __name__ == "__main__":
    main()
