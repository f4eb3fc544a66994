# Building and running the tests.

.PHONY: test check verdicts soak asan tsan valgrind coverage lint format

# ---- the suites ----------------------------------------------------------------------------------

# tests/NN-name; its reference/ has white-box suites, which are never graded, its model/ a protocol
# as a game that is played to the end. The suite in its lab/ needs instrumented code, so only `make lab` runs it.
SUITE_DIRS  := $(sort $(patsubst tests/%/,%,$(dir $(wildcard tests/*/test_*.c tests/*/reference/test_*.c tests/*/model/test_*.c tests/*/lab/test_*.c))))
SUITE_BINS := $(foreach t,$(SUITE_DIRS),$(patsubst %.c,$(B)/%,$(wildcard tests/$(t)/test_*.c)))
LAB_BINS    := $(patsubst %.c,$(B)/%,$(wildcard tests/*/lab/test_*.c))
HARNESS_OBJ := $(call object,$(wildcard $(patsubst %,tests/harness/%.c,harness assertions resources property event_log)))

# A suite of chapter N: the test file, the harness, helpers beside it, lib/ and chapters 1..N.
# Suites of lib and of the harness link lib/ only, all others (sim, final) everything.
suite_layer   = $(or $(filter $(firstword $(subst /, ,$(1))),$(CHAPTERS)),$(if $(filter lib harness,$(1)),lib))

$(foreach d,$(sort harness $(SUITE_DIRS)),\
  $(eval $(call compile_dir,tests/$(d),$(TOP),-iquote tests/harness -iquote tests/$(d:/reference=) $(if $(filter final,$(d)),-iquote tests/sim) $(QUOTE.final) $(PKG_CFLAGS.tests) \
    $(if $(call suite_layer,$(d)),,$(PKG_CFLAGS.final)),$(call suite_layer,$(d)))))

# The page's cluster has no etcd API and no HTTP parser, so its suites link the browser's stand-ins for them.
PAGE_WHOLE    = $(filter-out %/node_etcd.o %/http_request.o,$(WHOLE)) $(call object,$(patsubst %,final/live/browser/%_absent.c,etcd http))
suite_objects = $(if $(suite_layer),$(call upto,OBJ,$(suite_layer)),$(if $(filter live,$(1)),$(PAGE_WHOLE),$(WHOLE)))
suite_libs    = $(if $(suite_layer),$(call upto,PKG_LIBS,$(suite_layer)),$(WHOLE_LIBS)) $(PKG_LIBS.tests)
# Those of the page's cluster also its runtime for protobufs, in place of the system's library; those
# of Raft what makes their histories short; those of final/ the clients of a simulated cluster.
suite_helpers = $(if $(filter live,$(1)),$(call object,final/live/browser/protobuf_c.c)) $(if $(filter final,$(1)),$(call object,$(wildcard tests/sim/sim_client.c))) \
                $(if $(filter %/lab,$(1)),$(call object,tests/harness/lab_meter.c)) \
                $(if $(filter 04-raft%,$(1)),$(call object,chapters/06-simulation/src/shrink.c)) $(call object,$(filter-out tests/harness/%.c $(wildcard tests/$(1)/test_*.c tests/$(1:/reference=)/test_*.c),$(sort $(wildcard tests/$(1)/*.c tests/$(1:/reference=)/*.c))))

# The suites of a folder are linked into one program, all_suites. Each suite is a symbolic link to it, and the harness
# runs the tests of the file that the link is named after. A suite that replaces a library's function is linked alone.
LINKED_ALONE := %/test_env_open_files.c %/test_env_resolver.c %/test_rocksdb_room.c %/test_engine_cold_reads.c
# $(call suites,folder,sources of its suites,all other objects,libraries)
define suites
$(foreach s,$(filter $(LINKED_ALONE),$(2)),$(eval $(call program,$(s:.c=),$(call object,$(s)) $(3),$(4))))
$(eval $(call program,tests/$(1)/all_suites,$(call object,$(filter-out $(LINKED_ALONE),$(2))) $(3),$(4)))
$(foreach s,$(filter-out $(LINKED_ALONE),$(2)),$(call remember,$(B)/lists/$(s:.c=),$(call object,$(s)) $(3) $(4)))
$(patsubst %.c,$(B)/%,$(filter-out $(LINKED_ALONE),$(2))): $(B)/tests/$(1)/all_suites
	$(Q)ln -sf all_suites $$@
endef
$(foreach t,$(SUITE_DIRS),$(if $(strip $(foreach s,$(wildcard tests/$(t)/test_*.c),$(call needed,$(s:.c=)))),\
  $(eval $(call suites,$(t),$(sort $(wildcard tests/$(t)/test_*.c)),$(HARNESS_OBJ) $(call suite_helpers,$(t)) $(call suite_objects,$(t)),$(call suite_libs,$(t))))))

# Most tests run once, so optimizing them takes longer than it saves. The models search millions of states.
$(call object,$(wildcard tests/*/test_*.c tests/*/reference/test_*.c tests/*/lab/test_*.c)): OBJECT_FLAGS := $(if $(VARIANT),,-O0 $(if $(CLANG),,-Wno-format-truncation))

# ---- running them --------------------------------------------------------------------------------

# CH=04 or CH=lib picks a directory of tests/, SUITE=log or SUITE=test_log a suite. Scripts tests/*/run
# follow the suites, unless one suite was asked for. What they start is built first: the nodes of
# the chapters that are tested and of those below, and everything for directories that are no chapter's;
# for the lessons also the suites, so that a transcript of `make grade` builds nothing.
test_dirs      := $(notdir $(patsubst %/,%,$(wildcard tests/*/)))
picked_dirs    := $(if $(CH),$(filter $(CH) $(CH)-%,$(test_dirs)),$(test_dirs))
picked_suites  := $(filter $(foreach d,$(picked_dirs) $(picked_dirs:%=%/reference) $(picked_dirs:%=%/model),$(patsubst %,$(B)/tests/$(d)/%,$(if $(SUITE),$(SUITE) test_$(SUITE),%))),$(filter-out $(LAB_BINS),$(SUITE_BINS)))
tested_dirs    := $(if $(SUITE),$(sort $(foreach s,$(picked_suites:$(B)/tests/%=%),$(firstword $(subst /, ,$(s))))),$(picked_dirs))

# The files tests/*/jobs say which scripts run when (tests/harness/jobs.py).
# $(call job_files,folders) are those files; $(call job_dirs,files,tiers,condition) the folders that have such a job.
job_files = $(wildcard $(patsubst %,tests/%/jobs,$(filter-out $(SKIP),$(1))))
job_dirs  = $(sort $(if $(1),$(shell awk 'index(" $(2) ", " " $$1 " ") $(3) { print FILENAME }' $(1) | cut -d/ -f2)))
# $(call deps_of,folders,tiers) are the deps files of those jobs.
deps_of     = $(wildcard $(foreach d,$(1),tests/$(d)/deps $(2:%=tests/$(d)/%-deps)))
CHECK_PARTS = $(filter-out test soak tool,$(sort $(shell awk '/^[a-z]/ { print $$1 }' /dev/null $(wildcard tests/*/jobs))))

# Plain `make test` leaves the tier "breadth" to `make check`.
picked_test     := $(if $(filter command,$(origin TEST)),$(TEST))
$(if $(and $(picked_test),$(filter check soak,$(MAKECMDGOALS))),$(error TEST= selects a test of `make test`))
with_breadth    := $(CH)$(SUITE)$(picked_test)$(VARIANT)$(filter soak,$(MAKECMDGOALS))
test_tiers      := test $(if $(with_breadth),breadth)
picked_jobs     := $(if $(SUITE),,$(call job_files,$(picked_dirs)))
bare_dirs       := lib $(if $(CH),$(call job_dirs,$(picked_jobs),$(CHECK_PARTS),&& /@bare/))
tested_programs := $(if $(filter lessons,$(tested_dirs)),$(SUITE_BINS)) $(sort $(foreach d,$(tested_dirs),$(filter $(UPTO.$(d):%=$(B)/%/node),$(NODE_BINS)))) $(if $(filter-out $(CHAPTERS) $(bare_dirs),$(tested_dirs)),programs)
tested_programs := $(if $(with_breadth),$(tested_programs),$(NODE_BINS) $(FINAL_BINS))

## test | make test | run the chapters' suites, the SQL scripts, and some simulated and real clusters (SKIP="cluster sql")
## test | make test CH=04 | run the tests of one chapter, or of another folder of tests/ such as lib, sim, sql or cluster
## test | make test SUITE=log | run one suite, tests/*/test_log.c (TEST=name: one of its tests)
# Limits on time only end a test that hangs, so a busy machine must not reach them.
RUN_TESTS = CC="$(CC)" CAIRN_TEST_LIMIT=$${CAIRN_TEST_LIMIT:-120000} python3 tests/harness/run_suites.py --build=$(B) $(if $(LIST),--list)
TOOLS.test = $(call deps_of,$(call job_dirs,$(picked_jobs),$(test_tiers) $(if $(CH),$(CHECK_PARTS))),$(test_tiers) $(if $(CH),tools))
test: $(picked_suites) $(tested_programs)
	@$(RUN_TESTS) --tiers="$(test_tiers)" --skip="$(filter $(SKIP),$(picked_dirs))" $(if $(SUITE)$(filter $(CH) $(CH)-%,$(CHAPTERS)),,--progress) $(if $(CH)$(SUITE)$(V),,--brief) $(if $(CH),--whole) $(if $(picked_test),--test="$(picked_test)") $(picked_suites) $(if $(SUITE),,$(wildcard $(picked_dirs:%=tests/%/jobs)))

LINT_ENV    = CC="$(CC)" CPPFLAGS="$(call upto,PKG_CFLAGS,$(TOP)) $(PKG_CFLAGS.tests)"
all_jobs    = $(wildcard tests/*/jobs)
check_parts = $(if $(filter-out $(CHECK_PARTS),$(PART)),$(error PART is one or more of: $(CHECK_PARTS)),$(filter-out $(SKIP),$(or $(PART),$(CHECK_PARTS))))

## test | make check | run the slower checks (PART=lint: one of those in tests/README.md; SKIP=fuzzing; PROOFS=3, MUTANTS=all, SAMPLE=7, SINCE=commit)
# Each part runs even if an earlier one has failed.
TOOLS.check = $(wildcard diagrams/deps exercises/tool/merge-deps) $(call deps_of,cluster $(call job_dirs,$(all_jobs),$(check_parts)),breadth $(check_parts))
check: $(if $(filter check,$(MAKECMDGOALS)),$(if $(call job_dirs,$(all_jobs),$(check_parts),&& !/@bare/),all,headers))
	@$(LINT_ENV) CAIRN_SCRIPT_LIMIT=$${CAIRN_SCRIPT_LIMIT:-14400} $(RUN_TESTS) --progress --tiers="$(check_parts)" $(all_jobs)

## test | make verdicts | check only transcripts and step proofs; a pass is cached until its files change
verdicts:
	@$(MAKE) check PART="proofs transcripts"

## test | make soak | run the long campaigns, which take hours (CH=sim: those of one folder; MINUTES=60: sized to fit)
TOOLS.soak = $(wildcard exercises/tool/merge-deps) $(call deps_of,$(call job_dirs,$(call job_files,$(picked_dirs)),soak),breadth soak) \
             $(if $(filter tests/site/jobs,$(picked_jobs)),exercises/tool/deps final/live/deps)
soak: $(picked_suites) $(tested_programs)
	@CAIRN_TEST_LIMIT=$${CAIRN_TEST_LIMIT:-14400000}; CAIRN_SUITE_LIMIT=28800 CAIRN_SCRIPT_LIMIT=28800 \
	$(RUN_TESTS) --progress $(if $(MINUTES),--minutes=$(MINUTES)) --tiers=soak $(call job_files,$(picked_dirs))

## test | make asan | run the tests under AddressSanitizer and UBSan
## test | make tsan | run the tests under ThreadSanitizer
# The suites; of the scripts those that start nodes, which are instrumented too.
asan tsan:
	@CAIRN_TEST_LIMIT=$${CAIRN_TEST_LIMIT:-900000} CAIRN_SUITE_LIMIT=$${CAIRN_SUITE_LIMIT:-3600} \
	$(MAKE) test VARIANT=$@ SKIP="$(SKIP) build exam exercises films install labs lessons mutate"

## test | make valgrind CH=02 | run a chapter's suites under valgrind
# Suites only: slow by a factor of about thirty.
VALGRIND := valgrind -q --error-exitcode=99 --leak-check=full --errors-for-leak-kinds=definite --show-leak-kinds=definite
valgrind:
	@CAIRN_UNDER="$(VALGRIND)" CAIRN_TEST_LIMIT=600000 CAIRN_SUITE_LIMIT=3600 $(MAKE) test with_breadth=1 SKIP="$(test_dirs)"

## test | make coverage | run the tests and report line coverage per folder
coverage:
	@find build/cov -name '*.gcda' -exec rm -f {} + 2>/dev/null; \
	CAIRN_TEST_LIMIT=60000 $(MAKE) test VARIANT=cov SKIP="$(SKIP) build exam exercises films install labs lessons mutate"; status=$$?; \
	python3 tests/lint/coverage.py build/cov && exit $$status

## test | make lint | check format, layers, names and headers; run clang-tidy, flake8 and mypy on new files (SINCE=commit: only on those that have changed; LINT_TIDY=0: no clang-tidy)
TOOLS.lint := tests/lint/deps
lint: $(foreach l,$(LAYERS),$(GEN_H.$(l))) $(B)/compile_commands.json $(OBJ.14-sql) \
      $(filter $(B)/obj/final/cli/%,$(LINKED.cairn))
	@$(LINT_ENV) BUILD=$(B) python3 tests/lint/lint.py $(if $(SINCE),SINCE=$(SINCE))

## test | make format | run clang-format and wrap long comments (FILES="a.c b.h": only those)
FILES ?= $(wildcard lib/*.[ch] $(PROJECT)/host/*.[ch] $(PROJECT)/grader/*.[ch] $(PROJECT)/paxos/*.[ch] exercises/warmup/given/*.[ch] $(PROJECT)/reference/*/*.[ch] chapters/*/*.[ch] chapters/*/*/*.[ch] chapters/*/extras/*/*.[ch] final/*/*.[ch] final/*/*/*.[ch] tests/*/*.[ch] tests/*/reference/*.[ch] tests/*/model/*.[ch] tests/*/lab/*.[ch] exercises/labs/stubs/*.c exercises/labs/alternates/*.c)
format:
	@python3 tests/lint/wrap.py $(filter %.c %.h,$(FILES))
	@$(if $(filter %.c %.h,$(FILES)),clang-format -i $(filter %.c %.h,$(FILES)))
