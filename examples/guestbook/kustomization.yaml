# SPDX-License-Identifier: BSD-2-Clause
resources: [redis.yaml, frontend.yaml]
configMapGenerator:
- {name: guestbook, files: [index.php]}
