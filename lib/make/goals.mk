# How much of the tree each goal builds. packages.mk installs only the libraries of that part, so the first chapter
# needs no RocksDB. link.mk defines only its programs, because reading their rules is most of make's start-up time.

# A bare goal works where nothing is installed yet, and make writes nothing for it. BARE is set if all goals are bare.
BARE_GOALS := clean uninstall help doctor $(COURSE_GOALS) $(if $(MINE),run node)
BARE       := $(if $(filter-out $(BARE_GOALS),$(GOALS_ASKED)),,yes)

# BUILDS.goal has patterns of files in $(B), or paths in tests/. A goal without an entry may build everything.
only_lib     := $(B)/obj/lib/%
chosen_tests := $(call test_paths,$(if $(CH),$(CH) $(CH)-*,$(if $(SUITE),*/test_$(SUITE).c)))

BUILDS.run             := $(or $(RUN_PROGRAMS),$(only_lib))
BUILDS.node            := $(or $(NODE_CHAPTER:%=$(B)/%/node),$(only_lib))
BUILDS.programs        := $(NODE_BINS) $(FINAL_BINS) $(BENCH_BINS)
BUILDS.tour            := $(NODE_BINS)
BUILDS.model           := $(only_lib)
BUILDS.project-objects := $(only_lib)
# The first layer that needs protoc.
BUILDS.headers         := $(addprefix $(B)/gen/,$(filter 01-%,$(CHAPTERS)))
$(foreach goal,install package migrate,$(eval BUILDS.$(goal) := $(FINAL_BINS)))
$(foreach goal,test asan tsan valgrind coverage,$(eval BUILDS.$(goal) := $(chosen_tests)))

GOAL_PATHS := $(foreach goal,$(GOALS_ASKED),$(or $(BUILDS.$(goal)),$(filter build/% $(B)/%,$(goal)),tests/))

# $(call needed,01-wal/node) is not empty if the goals may need that program. Tests may start any program.
NEEDED := $(if $(BARE),,$(foreach path,$(GOAL_PATHS),$(or $(filter $(B)/%,$(path)),%)))
needed  = $(filter $(NEEDED),$(B)/$(1))
