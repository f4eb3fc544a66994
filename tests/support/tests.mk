# Runs the tests: the suites that suites.mk builds, and the scripts that the files `jobs` name.

.PHONY: test check verdicts soak asan tsan valgrind coverage

# The limits on time only end a test that hangs, so a busy machine must not reach them.
RUN_TESTS = CC="$(CC)" CAIRN_TEST_LIMIT=$${CAIRN_TEST_LIMIT:-120000} \
            python3 tests/support/harness/run_suites.py --build=$(B) $(if $(LIST),--list)

# ---- jobs (tests/support/harness/jobs.py describes their files) ----------------------------------

all_jobs    = $(call test_paths,*/jobs)
all_tiers   = $(sort $(shell awk '/^[a-z]/ { print $$1 }' /dev/null $(all_jobs)))
CHECK_PARTS = $(filter-out test soak tool,$(all_tiers))

# $(call job_files,folders) are the files of those folders that SKIP does not name.
job_files = $(call test_paths,$(addsuffix /jobs,$(filter-out $(SKIP),$(1))))
# $(call job_dirs,files,tiers,condition in awk) are the folders that have such a job.
job_dirs = $(notdir $(call folders,$(if $(1),$(shell awk 'index(" $(2) ", " " $$1 " ") $(3) { print FILENAME }' $(1)))))
# $(call deps_of,folders,tiers) are the deps files of those jobs.
deps_of = $(call test_paths,$(foreach folder,$(1),$(folder)/deps $(2:%=$(folder)/%-deps)))

# ---- what the command line picks -----------------------------------------------------------------

# CH=04 or CH=lib picks a folder of tests/, SUITE=log or SUITE=test_log a suite, and TEST=name one of its tests.
test_dirs     := $(notdir $(filter-out $(TEST_GROUPS),$(call folders,$(call test_paths,*/.))))
picked_dirs   := $(if $(CH),$(filter $(CH) $(CH)-%,$(test_dirs)),$(test_dirs))
suite_folders := $(picked_dirs) $(picked_dirs:%=%/reference) $(picked_dirs:%=%/model)
suite_names   := $(if $(SUITE),$(SUITE) test_$(SUITE),%)
suite_paths   := $(foreach folder,$(suite_folders),$(addprefix $(B)/tests/$(folder)/,$(suite_names)))
picked_suites := $(filter $(suite_paths),$(filter-out $(LAB_BINS),$(SUITE_BINS)))
picked_test   := $(if $(filter command,$(origin TEST)),$(TEST))
$(if $(and $(picked_test),$(filter check soak,$(MAKECMDGOALS))),$(error TEST= selects a test of `make test`))

# The scripts follow the suites, unless one suite was asked for. Plain `make test` leaves "breadth" to `make check`.
picked_jobs  := $(if $(SUITE),,$(call job_files,$(picked_dirs)))
with_breadth := $(CH)$(SUITE)$(picked_test)$(VARIANT)$(filter soak,$(MAKECMDGOALS))
test_tiers   := test $(if $(with_breadth),breadth)

# The programs that the tests start are built first. A chapter's tests need its node and those below it, and other
# folders need all programs. The lessons also need the suites, so that a transcript of `make grade` builds nothing.
dirs_of_suites  := $(sort $(foreach suite,$(picked_suites:$(B)/tests/%=%),$(firstword $(subst /, ,$(suite)))))
tested_dirs     := $(if $(SUITE),$(dirs_of_suites),$(picked_dirs))
bare_dirs       := lib $(if $(CH),$(call job_dirs,$(picked_jobs),$(CHECK_PARTS),&& /@bare/))
tested_nodes    := $(sort $(foreach folder,$(tested_dirs),$(filter $(UPTO.$(folder):%=$(B)/%/node),$(NODE_BINS))))
picked_programs := $(if $(filter lessons,$(tested_dirs)),$(SUITE_BINS)) $(tested_nodes) \
                   $(if $(filter-out $(CHAPTERS) $(bare_dirs),$(tested_dirs)),programs)
tested_programs := $(if $(with_breadth),$(picked_programs),$(NODE_BINS) $(FINAL_BINS))

# ---- the targets ---------------------------------------------------------------------------------

## test | make test | run the chapters' suites, the SQL scripts, and some simulated and real clusters (SKIP="cluster sql")
## test | make test CH=04 | run the tests of one chapter, or of another folder below tests/ such as lib, sim, sql or cluster
## test | make test SUITE=log | run one suite, test_log.c (TEST=name: one of its tests)
tiers_with_tools = $(test_tiers) $(if $(CH),$(CHECK_PARTS))
TOOLS.test   = $(call deps_of,$(call job_dirs,$(picked_jobs),$(tiers_with_tools)),$(test_tiers) $(if $(CH),tools))
test_options = $(if $(SUITE)$(filter $(CH) $(CH)-%,$(CHAPTERS)),,--progress) $(if $(CH)$(SUITE)$(V),,--brief) \
               $(if $(CH),--whole) $(if $(picked_test),--test="$(picked_test)")
test: $(picked_suites) $(tested_programs)
	@$(RUN_TESTS) --tiers="$(test_tiers)" --skip="$(filter $(SKIP),$(picked_dirs))" $(test_options) \
	$(picked_suites) $(if $(SUITE),,$(call test_paths,$(picked_dirs:%=%/jobs)))

## test | make check | run the slower checks (PART=lint: one of those in tests/README.md; SKIP=fuzzing; PROOFS=3, MUTANTS=all, SAMPLE=7, SINCE=commit)
# Each part runs even if an earlier one has failed.
check_part_names = $(if $(filter-out $(CHECK_PARTS),$(PART)),$(error PART is one or more of: $(CHECK_PARTS)))
check_parts      = $(check_part_names)$(filter-out $(SKIP),$(or $(PART),$(CHECK_PARTS)))
check_builds     = $(if $(call job_dirs,$(all_jobs),$(check_parts),&& !/@bare/),all,headers)
TOOLS.check      = $(wildcard diagrams/deps exercises/tool/updating/merge-deps) \
                   $(call deps_of,cluster $(call job_dirs,$(all_jobs),$(check_parts)),breadth $(check_parts))
check: $(if $(filter check,$(MAKECMDGOALS)),$(check_builds))
	@$(LINT_ENV) CAIRN_SCRIPT_LIMIT=$${CAIRN_SCRIPT_LIMIT:-14400} \
	$(RUN_TESTS) --progress --tiers="$(check_parts)" $(all_jobs)

## test | make verdicts | check only transcripts and step proofs; a pass is cached until its files change
verdicts:
	@$(MAKE) check PART="proofs transcripts"

## test | make soak | run the long campaigns, which take hours (CH=sim: those of one folder; MINUTES=60: sized to fit)
TOOLS.soak = $(wildcard exercises/tool/updating/merge-deps) \
             $(call deps_of,$(call job_dirs,$(call job_files,$(picked_dirs)),soak),breadth soak) \
             $(if $(filter tests/course/site/jobs,$(picked_jobs)),exercises/tool/website/deps)
soak: $(picked_suites) $(tested_programs)
	@CAIRN_TEST_LIMIT=$${CAIRN_TEST_LIMIT:-14400000}; CAIRN_SUITE_LIMIT=28800 CAIRN_SCRIPT_LIMIT=28800 \
	$(RUN_TESTS) --progress $(if $(MINUTES),--minutes=$(MINUTES)) --tiers=soak $(call job_files,$(picked_dirs))

## test | make asan | run the tests under AddressSanitizer and UBSan
## test | make tsan | run the tests under ThreadSanitizer
# The suites; of the scripts those that start nodes, which are instrumented too.
UNINSTRUMENTED := build exam exercises films install labs lessons mutate
asan tsan:
	@CAIRN_TEST_LIMIT=$${CAIRN_TEST_LIMIT:-900000} CAIRN_SUITE_LIMIT=$${CAIRN_SUITE_LIMIT:-3600} \
	$(MAKE) test VARIANT=$@ SKIP="$(SKIP) $(UNINSTRUMENTED)"

## test | make valgrind CH=02 | run a chapter's suites under valgrind
# Suites only: slow by a factor of about thirty.
VALGRIND := valgrind -q --error-exitcode=99 --leak-check=full \
            --errors-for-leak-kinds=definite --show-leak-kinds=definite
valgrind:
	@CAIRN_UNDER="$(VALGRIND)" CAIRN_TEST_LIMIT=600000 CAIRN_SUITE_LIMIT=3600 \
	$(MAKE) test with_breadth=1 SKIP="$(test_dirs)"

## test | make coverage | run the tests and report line coverage per folder
coverage:
	@find build/cov -name '*.gcda' -exec rm -f {} + 2>/dev/null; \
	CAIRN_TEST_LIMIT=60000 $(MAKE) test VARIANT=cov SKIP="$(SKIP) $(UNINSTRUMENTED)"; status=$$?; \
	python3 tests/support/lint/coverage.py build/cov && exit $$status
