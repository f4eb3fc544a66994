# Installs what the goals need before anything is built, and nothing else.

DEPS         = CC="$(CC)" sh lib/make/deps.sh
INSTALL_DEPS = $(DEPS) install

# Programs that were unpacked for a user without root.
export PATH := $(shell $(DEPS) path)

# ---- libraries: the files `deps` of the layers ---------------------------------------------------

PRODUCT_DEPS := lib/deps $(CHAPTERS:%=chapters/%/deps) final/deps
ALL_DEPS     := $(wildcard $(PRODUCT_DEPS) tests/deps)

below := lib/deps
DEPS_UPTO.lib := $(below)
$(foreach c,$(CHAPTERS),$(eval below += chapters/$(c)/deps)$(eval DEPS_UPTO.$(c) := $(below)))

# $(call deps_for,paths): a path that names a layer, such as build/01-wal/node, needs only the layers up to that one.
deps_for = $(foreach p,$(1),$(or $(strip $(foreach w,$(subst /, ,$(p)),$(DEPS_UPTO.$(w)))),$(PRODUCT_DEPS)) \
             $(if $(findstring tests/,$(p)),tests/deps))

# What a goal builds, as such paths. A goal that is not listed here needs everything.
BUILDS.run     := $(if $(RUN_NAME),$(or $(RUN_NODE),lib),final)
BUILDS.node    := $(or $(filter $(CH) $(CH)-%,$(CHAPTERS)),lib)
BUILDS.test    := $(wildcard $(if $(CH),tests/$(CH) tests/$(CH)-*,$(if $(SUITE),tests/*/test_$(SUITE).c)))
BUILDS.headers := $(filter 01-%,$(CHAPTERS))#  the first layer that needs protoc
$(foreach g,asan tsan valgrind coverage,$(eval BUILDS.$(g) := $(BUILDS.test)))
$(foreach g,install package migrate programs tour,$(eval BUILDS.$(g) := final))
$(foreach g,project-objects model,$(eval BUILDS.$(g) := lib))
WANTED_DEPS := $(call deps_for,$(foreach g,$(or $(MAKECMDGOALS),all),$(or $(BUILDS.$(g)),$(filter build/%,$(g)),tests/)))

# build/deps.mk holds what pkg-config says, as PKG_CFLAGS.<dir> and PKG_LIBS.<dir>, for the files in INSTALLED_DEPS.
# That list only grows, so the flags of a layer that has been built stay the same. Make brings an included file up to
# date before anything else.
ifeq ($(BARE),)
include build/deps.mk
DEPS_FILES := $(filter $(WANTED_DEPS) $(INSTALLED_DEPS),$(ALL_DEPS))
is_current := $(call equal,$(INSTALLED_DEPS) $(DEPS_CACHE),$(DEPS_FILES) $(wildcard $(DEPS_CACHE)))
.PHONY: deps-changed
build/deps.mk: lib/make/deps.sh $(DEPS_FILES) $(if $(is_current),,deps-changed)
	$(Q)$(INSTALL_DEPS) $(DEPS_FILES)
	$(Q)$(DEPS) make $(DEPS_FILES) >$@.$$$$ && mv $@.$$$$ $@
endif

$(B)/obj/%/sql_zones.o: OBJECT_FLAGS := $(if $(ZONES_DIRECTORY),-DZONES_DIRECTORY='"$(ZONES_DIRECTORY)"')

# ---- tools ---------------------------------------------------------------------------------------

# TOOLS.<goal> names the deps files of the programs that a goal runs. The tests go on without one that cannot be
# installed, and say what they skip.
GOAL_TOOLS = $(strip $(foreach g,$(MAKECMDGOALS),$(TOOLS.$(g))))
install-tools:
	@$(INSTALL_DEPS) $(GOAL_TOOLS) >&2 $(if $(filter test check soak,$(MAKECMDGOALS)),|| true)

.PHONY: deps doctor

## build | make deps | install the libraries of all chapters, and psql, gdb and git
TOOLS.deps := $(wildcard tests/sql/deps exercises/tool/*-deps)
deps:
	@$(INSTALL_DEPS) $(ALL_DEPS)

## build | make doctor | show what is installed, the number of cores and the speed of disk syncs
doctor:
	@$(DEPS) doctor $(ALL_DEPS) $(wildcard tests/*/deps tests/*/breadth-deps diagrams/deps exercises/tool/*deps final/live/deps)
