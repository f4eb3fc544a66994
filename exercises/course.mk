# The commands of the chapters' exercises, and what all commands of the course share. They need nothing built
# beforehand: exercises/tool calls make for what it needs. Each file adds its commands to COURSE_GOALS.

# Without Python, it is installed first.
TOOL = { command -v python3 >/dev/null || $(INSTALL_DEPS) lib/deps >&2; } && \
       CC="$(CC)" CAIRN_BUILD=$(B) python3 -B exercises/tool

# Both write variables as the tool's arguments NAME="value". The first takes only those on the command line, and the
# second all that are not empty, also from the environment.
given_arguments = $(foreach name,$(1),$(if $(filter command override,$(origin $(name))),$(name)="$($(name))"))
set_arguments   = $(foreach name,$(1),$(if $($(name)),$(name)="$($(name))"))

TOOLS.debug    := exercises/tool/grading/debug-deps
TOOLS.grade    := $(if $(TRACE),$(TOOLS.debug))
TOOLS.hunt     := $(if $(CH),lib/deps tests/support/deps)
TOOLS.own-test := lib/deps tests/support/deps
TOOLS.mutants  := lib/deps tests/support/deps
TOOLS.lessons  := $(wildcard tests/course/lessons/deps)

## learn | make warmup | the first five minutes: lose a write to a power cut, and fix it
warmup:
	@$(TOOL)/run.py project.warmup

## learn | make start CH=01 | copy a chapter's exercise to exercises/01-wal/src/, where you edit it
## learn | make start STAGE=3 STEP=2 | type a project step's given code into your files, and leave its exercises open
## learn | make grade CH=01 | run the chapter's tests on your files (TEST=name: only that test)
## learn | make grade LESSON=1.2 | the same for one lesson; a command that has LESSON= needs no CH=
## learn | make grade CH=02 STACK=1 | the same, on top of your own solutions of the earlier chapters
## learn | make grade CH=04 JSON=1 | print the result as JSON (SEED=4100,5200: use other random inputs)
## learn | make hint LESSON=1.2 | show the next hint
## learn | make solution LESSON=1.2 | show the lesson's solution (APPLY=1: insert it and save a copy of your code)
## learn | make progress | show where you are in the course (ALL=1: also optional lessons, labs, the project and challenges)
## learn | make debug CH=01 TEST=name | run one test on your files under gdb or lldb (TRACE=1: have gdb print calls, results and state)
## learn | make update CH=01 | merge a newer version of the exercise into your files
## learn | make reset CH=01 | restart an exercise; asks first and saves a copy of your files
## learn | make lab CH=09 | design a whole module: creates its file, and later grades it (TEST=name: one test; without CH: the list)
## learn | make hunt CH=01 | write a test that finds a planted bug (AFRESH=1: plant another)
## learn | make hunt STAGE=3 | repair a mystery bug in a copy of the project's reference (AFRESH=1: another)
## learn | make timeline SEED=7 | draw a Raft history to step through (STORY=: your own; CH=06: a whole cluster)
## teach | make exam | grade the exam: log, Raft, ranges and transactions (PART=2: one part; SEED=7; TEST=name; JSON=1)
## author | make new-chapter CH=90 NAME=tally | create a small working chapter; see exercises/AUTHORING.md
## author | make lessons CH=01 | regenerate the excerpts, transcripts and tables of its pages (LESSON=1.2, PAGE=README.md; TRANSCRIPTS=0: run nothing)
## author | make mutants | check that the tests catch the bugs in tests/*/mutants (CH=01, NAME=torn; AFRESH=1: no cache)
## author | make mutate CH=05 | mutate the solutions mechanically and run each lesson's tests (LESSON=, MUTANTS=5 or all, SEED=, NAME=)
EXERCISES := start grade hint solution progress reset update debug hunt timeline exam lab
AUTHORING := mutants mutate lessons new-chapter
exercise_arguments = \
  $(call set_arguments,CH STEP TEST APPLY STACK TRACE LESSON PAGE NAME AFRESH MUTANTS SEED JSON STORY PART) \
  $(call set_arguments,TRANSCRIPTS ALL) $(call given_arguments,STAGE SRC)
$(EXERCISES) $(AUTHORING):
	@$(TOOL) $@ $(exercise_arguments) \
	  $(if $(filter timeline,$@),NODES=$(NODES) $(call set_arguments,ARGS)) $(if $(filter exam,$@),PORT=$(PORT))

## learn | make own-test | run the cmocka tests that you write in lesson 03.0; the first run creates their file
own-test:
	@$(TOOL)/run.py grading.own_test

## learn | make model | drop a rule of the transaction protocol and show the shortest failing history (WITHOUT=one-ticket)
# The test's own output is indented by six columns; the rest comes from the harness.
MODEL := $(patsubst %.c,$(B)/%,$(wildcard tests/*/model/test_txn_model.c))
model:
	@$(MAKE) $(MODEL) >/dev/null
	@told=$$(CAIRN_WITHOUT="$(WITHOUT)" $(MODEL) -v without_any_one_of_the_rules_some_story_goes_wrong) && \
	printf '%s\n' "$$told" | sed -n '/^ *\[/d; s/^      //p'

.PHONY: $(EXERCISES) mutants mutate lessons new-chapter own-test warmup model
COURSE_GOALS := $(EXERCISES) $(AUTHORING) own-test warmup
