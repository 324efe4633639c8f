# SPDX-License-Identifier: BSD-2-Clause
#
# GNUmakefile -- builds, checks and installs Pintle. `make help` lists what for.
# Files are found by pattern; adding one needs no edit here.

VERSION := 0.1.0
MAKEFLAGS += -rR
.DEFAULT_GOAL := all

# ---- what is being built, and where ---------------------------------------
ifneq ($(filter default undefined,$(origin CC)),)
CC := cc
endif
ifneq ($(filter default undefined,$(origin AR)),)
AR := ar
endif
HOSTCC ?= cc
CFLAGS ?= -O2 -g
SAN ?=
FUZZ ?=
comma := ,
ifneq ($(FUZZ),)
B ?= build-fuzz
CC := $(if $(findstring clang,$(CC)),$(CC),clang)
VAR_CFLAGS := -fsanitize=fuzzer-no-link,address,undefined -O1 \
	-fno-sanitize-recover=undefined
VAR_LDFLAGS := -fsanitize=address,undefined
else ifneq ($(SAN),)
B ?= build-$(if $(findstring address,$(SAN)),asan,$(if $(findstring \
	thread,$(SAN)),tsan,$(subst $(comma),-,$(SAN))))
VAR_CFLAGS := -fsanitize=$(SAN) -O1 -fno-omit-frame-pointer \
	$(if $(findstring undefined,$(SAN)),-fno-sanitize-recover=undefined)
VAR_LDFLAGS := -fsanitize=$(SAN)
endif
B ?= build

PREFIX ?= /usr/local
BINDIR ?= $(PREFIX)/bin
LIBDIR ?= $(PREFIX)/lib
INCDIR ?= $(PREFIX)/include
ETCDIR ?= $(filter-out /usr,$(PREFIX))/etc/pintle
# An installation finds its library from where it is, so it may be moved.
ORIGIN_LIB = $(if $(filter $(PREFIX)/bin,$(BINDIR)),$(if $(filter \
	$(PREFIX)/%,$(LIBDIR)),$$ORIGIN/..$(LIBDIR:$(PREFIX)%=%)))

OSES := linux freebsd netbsd openbsd
OS ?= $(shell uname -s | tr A-Z a-z)
# NAME_linux.c is for Linux only, NAME_bsd.c for every BSD.
not_here := $(foreach o,$(filter-out $(OS),$(OSES)),%_$(o).c) \
	$(if $(findstring bsd,$(OS)),,%_bsd.c)
find_c = $(if $(strip $(1)),$(filter-out $(not_here),$(sort $(shell \
	find $(1) -name '*.c' 2> /dev/null))))

# ---- flags -----------------------------------------------------------------
include mk/libs.mk
# These need no compiler, or install it first.
no_build := $(filter clean help deps up check check-all,$(MAKECMDGOALS))
ifeq ($(no_build),)
include $(B)/probe.mk
endif

WARN := -Wall -Wextra -Wshadow -Wstrict-prototypes -Wmissing-prototypes -Wvla
ifneq ($(VAR_CFLAGS),)
HARD_CFLAGS := -fno-strict-overflow -fno-strict-aliasing
Z_DEFS :=
endif
STD := -std=c11 -D_XOPEN_SOURCE=700
# Files named for an OS see all of that OS.
OS_STD := -std=gnu11
BASE_CFLAGS = $(WARN) $(WARN_OFF) $(WERROR) -Iinclude -I. -I$(B)/gen \
	$(LIB_CFLAGS) $(HARD_CFLAGS) \
	-fvisibility=hidden -pthread $(CFLAGS) $(VAR_CFLAGS)
std_of = $(if $(filter $(foreach o,$(OSES) bsd,%_$(o).c),$(1)),$(OS_STD),$(STD))
ALL_LDFLAGS = $(HARD_LDFLAGS) -pthread $(VAR_LDFLAGS) $(LDFLAGS)
LIBS = $(LIB_LIBS) -lm $(if $(filter linux,$(OS)),-ldl)

# One line a step; with V=1 the command itself, with -s nothing.
mute := $(findstring s,$(firstword -$(filter-out --%,$(MAKEFLAGS))))
say = $(if $(V),,@$(if $(mute),,printf '  %-4s %s\n' $(1) $(2);) )

# The flags of the last build; objects are rebuilt when they change.
FLAGS_NOW = $(CC) $(BASE_CFLAGS) $(STD) $(ALL_LDFLAGS) $(Z_DEFS) $(LIBS)
ifneq ($(HARD_CFLAGS),)
$(shell mkdir -p $(B)/gen; printf '%s\n' '$(subst ','\'',$(FLAGS_NOW))' \
	> $(B)/flags.now; cmp -s $(B)/flags.now $(B)/flags || \
	cp $(B)/flags.now $(B)/flags)
endif

$(B)/probe.mk: mk/probe.sh GNUmakefile
	@mkdir -p $(B)/gen
	@CC='$(CC)' LIB_CFLAGS='$(LIB_CFLAGS)' sh mk/probe.sh $@ \
	    $(B)/gen/build_dropped.h

# ---- generated tables ------------------------------------------------------
# apigen writes any number of files; gen.mk lists them, and since make reads
# gen.mk before it does anything else, they exist before the first compile.
SCHEMAS := $(sort $(wildcard api/*.schema))
ifneq ($(and $(SCHEMAS),$(wildcard tools/apigen.c)),)
ifeq ($(no_build),)
include $(B)/gen/gen.mk
endif
endif
$(B)/gen/gen.mk: $(B)/tools/apigen $(SCHEMAS)
	$(call say,GEN,$(B)/gen)mkdir -p $(B)/gen/api && \
	    $(B)/tools/apigen $(B)/gen $(SCHEMAS) && \
	    (cd $(B)/gen && printf 'GEN_C :=' && \
	    find . -name '*.c' | sed 's,^\./,,' | sort | tr '\n' ' ' && echo) \
	    > $@.tmp && mv $@.tmp $@

# A tool is tools/NAME.c and whatever tools/NAME_*.c there are.
.SECONDEXPANSION:
$(B)/tools/%: tools/%.c $$(wildcard tools/$$*_*.c) $$(wildcard tools/$$**.h)
	@mkdir -p $(@D)
	$(call say,HOST,$@)$(HOSTCC) -std=c11 -D_XOPEN_SOURCE=700 -O1 -g \
	    $(WARN) $(WARN_OFF) $(WERROR) -I. -Iinclude -o $@ $(filter %.c,$^)
$(B)/tools/apigen: core/api/table.h core/api/rules.def

$(shell mkdir -p $(B)/gen; printf '%s\n' '/* Written by make. */' \
	'\#define PIN_VERSION "$(VERSION)"' \
	'\#define PIN_PLUGIN_DIR "$(LIBDIR)/pintle/plugins"' \
	'\#define PIN_CONF_DIR "$(ETCDIR)"' \
	'\#include "build_dropped.h"' | sed 's/^\\//' > $(B)/info.now; \
	cmp -s $(B)/info.now $(B)/gen/build_info.h || \
	cp $(B)/info.now $(B)/gen/build_info.h)
$(B)/gen/build_info.h: ;

# ---- libpintle and pintle --------------------------------------------------
LIB_SRC := $(filter-out core/main.c,$(call find_c,lib core))
LIB_OBJ := $(LIB_SRC:%.c=$(B)/%.o) $(GEN_C:%.c=$(B)/gen/%.o)
PINTLE_SO := $(if $(LIB_SRC),$(B)/libpintle.so)
OBJ_DEPS := $(B)/flags | $(B)/gen/build_info.h

$(B)/flags: ;

$(B)/gen/%.o: $(B)/gen/%.c $(OBJ_DEPS)
	$(call say,CC,$<)$(CC) $(STD) $(BASE_CFLAGS) -fPIC -MMD -MP -c -o $@ $<

$(B)/%.o: %.c $(OBJ_DEPS)
	@mkdir -p $(@D)
	$(call say,CC,$<)$(CC) $(call std_of,$<) $(BASE_CFLAGS) \
	    $(if $(filter tests/%,$<),-Itests/lib) \
	    $(if $(filter core/main.c,$<),-fPIE,-fPIC) -MMD -MP -c -o $@ $<

$(B)/libpintle.so: $(LIB_OBJ) $(B)/objs
	$(call say,SO,$@)$(CC) -shared $(ALL_LDFLAGS) $(Z_DEFS) \
	    -Wl,-soname,libpintle.so -o $@ $(filter %.o,$^) $(LIBS)

# The same objects for tests, which may look behind the public headers.
# (q and not r: two files may have the same last name.)
$(B)/libpintle.a: $(LIB_OBJ) $(B)/objs
	$(call say,AR,$@)rm -f $@ && $(AR) qcs $@ $(filter %.o,$^)

# The list of objects, so that removing a source file relinks.
$(shell mkdir -p $(B); echo '$(LIB_OBJ)' > $(B)/objs.now; \
	cmp -s $(B)/objs.now $(B)/objs || cp $(B)/objs.now $(B)/objs)
$(B)/objs: ;

$(B)/pintle: $(B)/core/main.o $(B)/libpintle.so
	$(call say,LD,$@)$(CC) -pie $(ALL_LDFLAGS) -o $@ $< \
	    -L$(B) -lpintle '-Wl,-rpath,$$ORIGIN'

# ---- plugins ---------------------------------------------------------------
# plugins/KIND/NAME.c or plugins/KIND/NAME/*.c; test-only ones the same way
# below tests/. KIND/NAME.mk or KIND/NAME/plugin.mk may hold LIBS-NAME = -lx,
# SRC-NAME = plugins/OTHER/common/x.c and OS-NAME = freebsd (built there only).
-include $(sort $(wildcard plugins/*/*.mk plugins/*/*/plugin.mk \
	tests/plugins/*/*.mk))
p_files := $(call find_c,$(wildcard plugins tests/plugins))
# from plugins/a/b.c or plugins/a/b/c/d.c take the stem plugins/a/b
p_stem = $(eval p_w := $(subst /, ,$(1:.c=)))$(subst $() ,/,$(wordlist 1,$(if \
	$(filter tests,$(firstword $(p_w))),4,3),$(p_w)))
p_here = $(if $(filter-out $(OS),$(OS-$(notdir $(1)))),$(if $(filter \
	$(OS),$(OS-$(notdir $(1)))),$(1)),$(1))
PIN_STEMS := $(foreach s,$(filter-out %/common,$(sort \
	$(foreach f,$(p_files),$(call p_stem,$(f))))),$(call p_here,$(s)))
PLUGINS := $(PIN_STEMS:%=$(B)/%.so)
# A plugin whose source is gone must be gone.
p_stale := $(filter-out $(PLUGINS),$(wildcard $(B)/plugins/*/*.so \
	$(B)/tests/plugins/*/*.so))
$(if $(p_stale),$(shell rm -f $(p_stale)))
PIN_IN_TREE := 1
PIN_OUT := $(B)
PIN_MAP := mk/plugin.map
PIN_CFLAGS = $(STD) $(BASE_CFLAGS)
PIN_LDFLAGS = $(ALL_LDFLAGS) $(Z_DEFS)
PIN_SO_LIBS = -L$(B) -lpintle $(LIBS)
PIN_SO_DEPS := $(B)/flags mk/plugin.map | $(B)/libpintle.so
PIN_OBJ_DEPS := $(OBJ_DEPS)
include mk/plugin.mk

# ---- tests -----------------------------------------------------------------
# tests/SUITE/NAME.c is one program, build/tests/SUITE/NAME. What tests share is
# in tests/lib. A program that can load plugins (it calls dlopen) is linked with
# the whole of libpintle, so that the plugins find all of it.
SUITES := unit kinds sim crash watch bench fuzz
t_src := $(filter-out $(not_here),$(sort $(wildcard $(SUITES:%=tests/%/*.c))))
TESTS := $(t_src:%.c=$(B)/%)
t_of = $(filter $(B)/tests/$(1)/%,$(TESTS))
TESTLIB_OBJ := $(patsubst %.c,$(B)/%.o,$(filter-out \
	tests/lib/fuzzmain.c $(not_here),$(sort $(wildcard tests/lib/*.c))))

$(B)/libtest.a: $(TESTLIB_OBJ)
	$(call say,AR,$@)rm -f $@ && $(AR) qcs $@ $^

T_WRAP := $(foreach f,malloc calloc realloc strdup \
	$(addprefix pin_x,malloc calloc realloc strdup strndup) \
	$(addprefix pin_arena_,alloc zalloc grow strndup str printf cleanup), \
	-Wl,--wrap=$(f))
T_PRE = $(CC) $(ALL_LDFLAGS) '-Wl,-rpath,$$ORIGIN/../..' $(T_WRAP) -o $@ \
	$(filter %.o,$^)
T_LIBS = -Wl,--start-group $(B)/libtest.a $(B)/libpintle.a -Wl,--end-group \
	$(LIBS)
T_FUZZ = $(if $(FUZZ),-fsanitize=fuzzer)
$(filter-out $(B)/tests/fuzz/%,$(TESTS)): $(B)/%: $(B)/%.o $(B)/libtest.a \
    $(B)/libpintle.a
	$(call say,LD,$@)$(T_PRE) $(T_LIBS) && \
	if nm -u $@ | grep -q '[[:space:]]dlopen'; then $(T_PRE) -rdynamic \
	    -Wl,--disable-new-dtags -Wl,--whole-archive $(B)/libpintle.a \
	    -Wl,--no-whole-archive $(T_LIBS); fi

$(filter $(B)/tests/fuzz/%,$(TESTS)): $(B)/%: $(B)/%.o $(B)/libtest.a \
    $(B)/libpintle.a $(if $(FUZZ),,$(B)/tests/lib/fuzzmain.o)
	$(call say,LD,$@)$(T_PRE) $(T_FUZZ) $(T_LIBS)

-include $(patsubst %.o,%.d,$(LIB_OBJ) $(B)/core/main.o $(TESTLIB_OBJ) \
	$(t_src:%.c=$(B)/%.o) $(B)/tests/lib/fuzzmain.o)
.PRECIOUS: $(B)/%.o $(B)/tools/%

TAPRUN := $(B)/tools/taprun
export PIN_BUILD = $(abspath $(B))
# TSan's and ASan's reports must reach the log and fail the test. (A program
# holds libpintle, and plugins bring the shared one: the same names twice.)
export ASAN_OPTIONS ?= detect_odr_violation=0:abort_on_error=0
export UBSAN_OPTIONS ?= print_stacktrace=1
export TSAN_OPTIONS ?= halt_on_error=1:second_deadlock_stack=1
J ?= 2
# (The sanitizers make everything slower.)
run = $(TAPRUN) -j $(J) $(if $(SAN),-t 300) -n $(or $(N),$(1)) $(TAPFLAGS) $(2)
unit sim kinds crash watch: %: tests $(TAPRUN)
	@$(call run,$@,$(call t_of,$@))
E2E ?= $(sort $(wildcard tests/e2e/*.sh))
e2e: tests $(TAPRUN)
	@$(call run,$@,$(E2E))
VM ?= $(sort $(wildcard tests/vm/*.sh))
vm: tests $(TAPRUN)		# machines with other cgroups, by qemu
	@$(call run,$@,$(VM))
suite: tests $(TAPRUN)		# what also runs under the sanitizers
	@$(call run,$@,$(foreach s,unit kinds sim,$(call t_of,$(s))))
# One test by name: make t T=unit/json or T=e2e/b0001-apply.sh
t: $(if $(filter %.sh kinds/%,$(T)),all) $(TAPRUN) $(B)/tools/tidy \
    $(if $(filter-out %.sh,$(T)),$(B)/tests/$(T))
	@$(call run,$(subst /,-,$(T)),-v $(if \
	    $(filter %.sh,$(T)),tests/$(T),$(B)/tests/$(T)))
# Every fuzz target over its corpus and a few thousand mutations of it; with
# FUZZ=1, libFuzzer itself for FUZZ_SECS seconds a target.
FUZZ_SECS ?= 10
fuzz: $(call t_of,fuzz) $(TAPRUN)
	@$(call run,$@,$(if $(FUZZ),$(foreach f,$(notdir $(call t_of,fuzz)), \
	    'sh scripts/fuzz.sh $(f) $(FUZZ_SECS)'),$(call t_of,fuzz)))
THREADED := $(call t_of,kinds) $(filter %_mt,$(TESTS))
threads: $(THREADED) $(PLUGINS) $(TAPRUN)
	@$(call run,$@,$(THREADED))
tests: all $(TESTS) $(B)/tools/tidy
tidy: all $(TAPRUN) $(B)/tools/tidy
	@$(call run,$@,'sh tools/tidy.sh $(B)')
CROSS ?= x86_64-freebsd
cross: all $(TAPRUN)
	@$(call run,$@,'sh scripts/cross.sh $(CROSS)')
check:
	@MAKE='$(MAKE)' sh scripts/check.sh
check-all:
	@MAKE='$(MAKE)' sh scripts/check.sh all
bench: tests
	@if [ -f tests/bench/run.sh ]; then sh tests/bench/run.sh; else \
	    echo 'no tests/bench/run.sh' >&2; exit 2; fi

# ---- people ----------------------------------------------------------------
deps:
	@sh scripts/deps.sh build

up:
	@sh scripts/deps.sh build run
	@$(MAKE) all
	@sh scripts/up.sh
down:
	@sh scripts/down.sh

# The installed plugin.mk begins with where things are, seen from itself.
define INSTALLED
PIN_HERE := $$(dir $$(abspath $$(lastword $$(MAKEFILE_LIST))))
PIN_PREFIX := $$(patsubst %$(LIBDIR:$(PREFIX)%=%)/pintle/,%,$$(PIN_HERE))
PIN_INCLUDE := $(INCDIR:$(PREFIX)%=$$(PIN_PREFIX)%)
PIN_LIB := $(LIBDIR:$(PREFIX)%=$$(PIN_PREFIX)%)
PIN_MAP := $$(PIN_LIB)/pintle/plugin.map
PIN_BIN := $(BINDIR:$(PREFIX)%=$$(PIN_PREFIX)%)/pintle
PIN_PLUGIN_DIR := $(LIBDIR)/pintle/plugins
endef

D := $(DESTDIR)
# A new configuration gets the network bridge if root installs it on the machine
# where it will run, and that has nft.
install: NETWORK ?= $(shell [ -z '$(D)' ] && [ "$$(id -u)" = 0 ] && \
	command -v nft > /dev/null && echo bridge)
install: all
	mkdir -p $(D)$(BINDIR) $(D)$(LIBDIR)/pintle/plugins \
	    $(D)$(INCDIR)/pintle $(D)$(ETCDIR)
	$(CC) -pie $(ALL_LDFLAGS) -o $(B)/pintle.inst $(B)/core/main.o \
	    -L$(B) -lpintle '-Wl,-rpath,$(or $(ORIGIN_LIB),$(LIBDIR))'
	install -m 755 $(B)/pintle.inst $(D)$(BINDIR)/pintle
	install -m 755 $(B)/libpintle.so $(D)$(LIBDIR)/libpintle.so
	install -m 644 $(wildcard include/pintle/*) $(D)$(INCDIR)/pintle
	for p in $(filter-out tests/%,$(PIN_STEMS)); do \
	    mkdir -p $(D)$(LIBDIR)/pintle/$${p%/*} && install -m 644 \
	    $(B)/$$p.so $(D)$(LIBDIR)/pintle/$$p.so || exit 1; done
	[ -e $(D)$(ETCDIR)/pintle.conf ] || [ "$(NETWORK)" != bridge ] || \
	    sed -f scripts/bridge.sed conf/pintle.conf \
	    > $(D)$(ETCDIR)/pintle.conf
	for f in $(wildcard conf/*); do [ -e $(D)$(ETCDIR)/$${f#conf/} ] || \
	    cp -R $$f $(D)$(ETCDIR)/ || exit 1; done
	$(file >$(B)/plugin.mk,$(INSTALLED))
	grep -v WERROR $(B)/probe.mk | cat $(B)/plugin.mk - mk/plugin.mk \
	    > $(D)$(LIBDIR)/pintle/plugin.mk
	install -m 644 mk/plugin.map $(D)$(LIBDIR)/pintle/plugin.map

clean:
	rm -rf build build-asan build-tsan build-fuzz

help:
	@cat mk/help.txt

all: $(PINTLE_SO) $(if $(wildcard core/main.c),$(B)/pintle) $(PLUGINS)
plugins: $(PLUGINS)
FORCE:
.PHONY: all plugins tests $(filter-out bench,$(SUITES)) e2e vm suite t threads \
	tidy cross check check-all bench deps up down install clean help FORCE
