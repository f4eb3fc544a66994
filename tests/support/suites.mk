# Builds the C test suites.

# A folder of tests may have three more with suites: reference/ (white-box tests, which are never graded), model/ (an
# exhaustive check of a protocol) and lab/ (needs instrumented code, so only `make lab` runs it).
# The path of a program leaves out the folder's group: the suites of tests/database/sim are in $(B)/tests/sim. Their
# sources are in folders by subject, but count as one folder.
SUITE_SOURCES := $(sort $(call test_paths,$(patsubst %,%/test_*.c,* */reference */model */lab sim/*)))
program_of     = tests/$(basename $(if $(filter tests/database/sim/%,$(1)),sim/$(notdir $(1)),$(call test_name,$(1))))
programs_of    = $(foreach source,$(1),$(call program_of,$(source)))
SUITE_DIRS    := $(sort $(patsubst tests/%/,%,$(dir $(call programs_of,$(SUITE_SOURCES)))))

# The functions below take a folder of SUITE_DIRS, such as 04-raft/reference.
source_folders = $(call test_paths,$(1) $(if $(filter sim,$(1)),sim/*))
suites_in      = $(call sources,$(source_folders),test_*.c)
sources_in     = $(call sources,$(source_folders),*.c)

SUITE_BINS  := $(foreach folder,$(SUITE_DIRS),$(addprefix $(B)/,$(call programs_of,$(call suites_in,$(folder)))))
LAB_BINS    := $(patsubst %.c,$(B)/%,$(wildcard tests/*/lab/test_*.c))
HARNESS_SRC := $(patsubst %,tests/support/harness/%.c,harness assertions resources property event_log)
HARNESS_OBJ := $(call object,$(wildcard $(HARNESS_SRC)))

# ---- compiling -----------------------------------------------------------------------------------

# The highest layer that the suites link: their chapter, or lib/ for those of lib and the harness. It is empty for all
# others (sim, final), which link everything.
suite_layer = $(or $(filter $(firstword $(subst /, ,$(1))),$(CHAPTERS)),$(if $(filter lib harness,$(1)),lib))

suite_includes = $(call test_paths,harness $(1:/reference=) $(if $(filter final sim,$(1)),sim/helpers))
suite_flags    = $(addprefix -iquote ,$(suite_includes)) $(QUOTE.final) $(PKG_CFLAGS.support) \
                 $(if $(suite_layer),,$(PKG_CFLAGS.final))

$(foreach folder,$(sort harness $(SUITE_DIRS)),\
  $(foreach path,$(call test_paths,$(folder)),\
    $(eval $(call compile_dir,$(path),$(TOP),$(call suite_flags,$(folder)),$(call suite_layer,$(folder))))))
COMPILED += $(wildcard tests/database/sim/*/*.c)

# Most tests run once, so optimizing them takes longer than it saves. The models search millions of states.
UNOPTIMIZED := $(call object,$(filter-out $(wildcard tests/*/model/*.c),$(SUITE_SOURCES)))
$(UNOPTIMIZED): OBJECT_FLAGS := $(if $(VARIANT),,-O0 $(if $(CLANG),,-Wno-format-truncation))

# ---- linking -------------------------------------------------------------------------------------

# The website's cluster has no etcd API and no HTTP parser, so its suites link the browser's stand-ins for them.
PAGE_WHOLE = $(filter-out %/node_etcd.o %/http_request.o,$(WHOLE)) \
             $(call object,$(patsubst %,final/live/browser/%_absent.c,etcd http))

tested_objects = $(if $(suite_layer),$(call upto,OBJ,$(suite_layer)),$(if $(filter live,$(1)),$(PAGE_WHOLE),$(WHOLE)))
suite_libs     = $(if $(suite_layer),$(call upto,PKG_LIBS,$(suite_layer)),$(WHOLE_LIBS)) $(PKG_LIBS.support)

# Sources from other folders: the browser's runtime for protobufs, the clients of a simulated cluster, the labs' meter,
# and the code that shortens a failing history.
borrowed_helpers = $(if $(filter live,$(1)),final/live/browser/protobuf_c.c) \
                   $(if $(filter final,$(1)),$(wildcard tests/database/sim/helpers/sim_client.c)) \
                   $(if $(filter %/lab,$(1)),tests/support/harness/lab_meter.c) \
                   $(if $(filter 04-raft%,$(1)),chapters/06-simulation/src/shrink.c)
# Every other source beside the suites is a helper. Those in reference/ also get the helpers of the folder above.
own_helpers = $(sort $(foreach folder,$(1) $(1:/reference=),\
                $(filter-out tests/support/harness/%.c $(call suites_in,$(folder)),$(call sources_in,$(folder)))))
suite_objects = $(HARNESS_OBJ) $(call object,$(borrowed_helpers) $(own_helpers)) $(tested_objects)

# The suites of a folder are linked into one program, all_suites. Each suite is a symbolic link to it, and the harness
# runs the tests of the file that the link is named after. A suite that replaces a function is linked alone.
LINKED_ALONE := %/test_env_open_files.c %/test_env_resolver.c %/test_rocksdb_room.c %/test_engine_cold_reads.c \
                %/test_txn_coordinator.c
# $(call suites,folder,sources of its suites,all other objects,libraries)
define suites
$(foreach s,$(filter $(LINKED_ALONE),$(2)),\
  $(eval $(call program,$(call program_of,$(s)),$(call object,$(s)) $(3),$(4))))
$(eval $(call program,tests/$(1)/all_suites,$(call object,$(filter-out $(LINKED_ALONE),$(2))) $(3),$(4)))
$(foreach s,$(filter-out $(LINKED_ALONE),$(2)),\
  $(call remember,$(B)/lists/$(call program_of,$(s)),$(call object,$(s)) $(3) $(4)))
$(addprefix $(B)/,$(call programs_of,$(filter-out $(LINKED_ALONE),$(2)))): $(B)/tests/$(1)/all_suites
	$(Q)ln -sf all_suites $$@
endef

has_needed_suite = $(strip $(foreach source,$(suites_in),$(call needed,$(call program_of,$(source)))))
suite_rules      = $(call suites,$(1),$(suites_in),$(suite_objects),$(suite_libs))
$(foreach folder,$(SUITE_DIRS),$(if $(call has_needed_suite,$(folder)),$(eval $(call suite_rules,$(folder)))))
