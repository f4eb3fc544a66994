# Installs the libraries that the goals need before anything is built, and nothing else.
# Each layer declares its own in a file `deps`. deps.sh describes the format, and calls the package manager.

DEPS         = CC="$(CC)" sh lib/make/deps.sh
INSTALL_DEPS = $(DEPS) install

NEEDS_COMPILER := $(filter-out clean uninstall help doctor,$(GOALS_ASKED))
ifneq ($(filter default undefined,$(origin CC)),)
CC := $(or $(shell sh lib/make/deps.sh cc $(if $(IS_DRY_RUN),,$(if $(NEEDS_COMPILER),install))),cc)
endif

ifneq ($(NEEDS_COMPILER),)
COMPILER_PROBLEM := $(shell $(DEPS) compiler)
$(if $(COMPILER_PROBLEM),$(error $(COMPILER_PROBLEM)))
endif

# Programs that were unpacked for a user without root.
export PATH := $(shell $(DEPS) path)

PRODUCT_DEPS := $(call upto,DEPS_FILE,$(TOP)) final/deps
ALL_DEPS     := $(wildcard $(PRODUCT_DEPS) tests/support/deps)

# $(call deps_for,path): a path that names a layer, such as 01-wal/node, needs only the layers up to that one.
layer_in     = $(lastword $(filter $(LAYERS),$(subst /, ,$(1))))
deps_for     = $(or $(call upto,DEPS_FILE,$(layer_in)),$(PRODUCT_DEPS)) \
               $(if $(findstring tests/,$(1)),tests/support/deps)
WANTED_DEPS := $(foreach path,$(GOAL_PATHS:$(B)/%=%),$(call deps_for,$(path)))

# build/deps.mk holds what pkg-config says, as PKG_CFLAGS.<dir> and PKG_LIBS.<dir>, for the files in INSTALLED_DEPS.
# That list only grows, so the flags of a layer that has been built stay the same. Make brings an included file up to
# date before anything else, even in a dry run, which therefore gets no rule for it.
ifneq ($(BARE),)
else ifneq ($(IS_DRY_RUN),)
-include build/deps.mk
else
include build/deps.mk
DEPS_FILES := $(filter $(WANTED_DEPS) $(INSTALLED_DEPS),$(ALL_DEPS))
is_current := $(call equal,$(INSTALLED_DEPS) $(DEPS_CACHE),$(DEPS_FILES) $(wildcard $(DEPS_CACHE)))
.PHONY: deps-changed
build/deps.mk: lib/make/deps.sh $(DEPS_FILES) $(if $(is_current),,deps-changed)
	$(Q)$(INSTALL_DEPS) $(DEPS_FILES)
	$(Q)$(DEPS) make $(DEPS_FILES) >$@.$$$$ && mv $@.$$$$ $@
endif

# Without root, the time zones may be in the user's cache.
$(B)/obj/%/sql_zones.o: OBJECT_FLAGS := $(if $(ZONES_DIRECTORY),-DZONES_DIRECTORY='"$(ZONES_DIRECTORY)"')

.PHONY: deps doctor

## build | make deps | install the libraries of all chapters, and psql, pgbench, gdb and git
TOOLS.deps := $(wildcard tests/database/sql/deps tests/course/lessons/deps exercises/tool/*/*-deps)
deps:
	@$(INSTALL_DEPS) $(ALL_DEPS)

## build | make doctor | show what is installed, the number of cores and the speed of disk syncs
doctor:
	@$(DEPS) doctor $(ALL_DEPS) \
	  $(call test_paths,*/deps */breadth-deps) $(wildcard diagrams/deps exercises/tool/*/*deps)
