# The commands of the course. They need nothing built beforehand: exercises/tool calls make for what it needs.

# Without Python, it is installed first.
TOOL = { command -v python3 >/dev/null || $(INSTALL_DEPS) lib/deps >&2; } && CC="$(CC)" CAIRN_BUILD=$(B) python3 -B exercises/tool

TOOLS.debug    := exercises/tool/debug-deps
TOOLS.grade    := $(if $(TRACE),$(TOOLS.debug))
TOOLS.film     := $(if $(AT),$(TOOLS.debug))
TOOLS.hunt     := $(if $(CH),lib/deps tests/deps)
TOOLS.own-test := lib/deps tests/deps
TOOLS.mutants  := lib/deps tests/deps
TOOLS.lessons  := $(wildcard tests/lessons/deps)

## learn | make warmup | the first five minutes: lose a write to a power cut, and fix it
warmup:
	@$(TOOL)/warmup.py

## learn | make project STAGE=1 | grade the database that you write from an empty file (STEP=, TEST=, SEED=, MISTAKE=, JSON=1, SRC=folder or reference)
## learn | make hint STAGE=1 STEP=2 | show the next hint for a step of the project
## learn | make project-run STAGE=3 | run your database as real processes, with a prompt (PORT=, DIR=, SRC=)
## learn | make project-take STAGE=2 | continue from the reference solution of that stage (or STEP=); saves a copy of your files
PROJECT_GOALS := project project-run project-take
$(PROJECT_GOALS):
	@$(TOOL)/project.py $@ $(foreach word,STAGE STEP SRC TEST SEED ROUNDS MISTAKE JSON PORT DIR REQUEST TIME AT,$(if $(filter command,$(origin $(word))),$(word)="$($(word))"))

## learn | make film STAGE=6 REQUEST=COMMIT | follow one request through your nodes (TEST=, SEED=, TIME=, NAME=; AT=: debug an event)
.PHONY: film
ifneq ($(CH),)
film: grade # which makes the film of a chapter's failure
else
film:
	@$(TOOL)/project_film.py $(foreach word,NAME STAGE STEP SRC TEST SEED ROUNDS MISTAKE REQUEST TIME AT,$(if $(filter command,$(origin $(word))),$(word)="$($(word))"))
endif

## learn | make challenge NAME=group-commit | make your database meet a target (without NAME: the list; TEST=, SEED=, MISTAKE=, JSON=1, SRC=)
## learn | make hint NAME=group-commit | show the next hint for a challenge
challenge:
	@$(TOOL)/challenge.py $(foreach word,NAME STAGE SRC TEST SEED ROUNDS MISTAKE JSON,$(if $(filter command,$(origin $(word))),$(word)="$($(word))"))

## learn | make start CH=01 | copy a chapter's exercise to exercises/01-wal/src/, where you edit it
## learn | make grade CH=01 | run the chapter's tests on your files (LESSON=2 or TEST=name: only those)
## learn | make grade CH=02 STACK=1 | the same, on top of your own solutions of the earlier chapters
## learn | make grade CH=04 JSON=1 | print the result as JSON (SEED=4100,5200: use other random inputs)
## learn | make hint CH=01 LESSON=2 | show the next hint
## learn | make solution CH=01 LESSON=2 | show the lesson's solution (APPLY=1: insert it and save a copy of your code)
## learn | make progress | show where you are on the short route (ALL=1: also optional lessons, labs, the project and challenges)
## learn | make debug CH=01 TEST=name | run one test on your files under gdb or lldb (TRACE=1: have gdb print calls, results and state)
## learn | make update CH=01 | merge a newer version of the exercise into your files
## learn | make reset CH=01 | restart an exercise; asks first and saves a copy of your files
## learn | make lab CH=09 | design a whole module: creates its file, and later grades it (TEST=name: one test; without CH: the list)
## learn | make hunt CH=01 | write a test that finds a planted bug (AFRESH=1: plant another)
## learn | make hunt STAGE=3 | repair a mystery bug in a copy of the project's reference (AFRESH=1: another)
## learn | make timeline SEED=7 | draw a Raft history to step through (STORY=: your own; CH=06: a whole cluster)
## teach | make exam | grade the exam: log, Raft, ranges and transactions (PART=2: one part; SEED=7; TEST=name)
## author | make new-chapter CH=90 NAME=tally | create a small working chapter; see exercises/AUTHORING.md
## author | make lessons CH=01 | regenerate the excerpts, transcripts and tables of its pages (LESSON=2, PAGE=README.md; TRANSCRIPTS=0: run nothing)
## author | make mutants | check that the tests catch the bugs in exercises/*/mutants (CH=01, NAME=torn; AFRESH=1: no cache)
## author | make mutate CH=05 | mutate the solutions mechanically and run each lesson's tests (LESSON=, MUTANTS=5 or all, SEED=, NAME=)
EXERCISES := start grade hint solution progress reset update debug mutants mutate lessons new-chapter hunt timeline exam lab
$(EXERCISES):
	@$(TOOL) $@ $(foreach word,CH STEP TEST APPLY STACK TRACE LESSON PAGE NAME AFRESH MUTANTS SEED JSON STORY PART TRANSCRIPTS ALL,$(if $($(word)),$(word)="$($(word))")) $(if $(filter command,$(origin STAGE)),STAGE="$(STAGE)") $(if $(filter timeline,$@),NODES=$(NODES)) $(if $(filter exam,$@),PORT=$(PORT))

## learn | make own-test | run the cmocka tests that you write in lesson 03.0; the first run creates their file
own-test:
	@$(TOOL)/own_test.py

## teach | make handout | export the project without its solutions (DIR=)
## teach | make autograder STAGE=3 | pack a Gradescope autograder (NAME=: challenges; CH=: chapters; POINTS=, WEIGHTS=, SEED=, DIR=)
handout autograder:
	@$(TOOL)/$(if $(filter handout,$@),handout,assignment).py $(foreach word,STAGE NAME CH POINTS WEIGHTS SEED DIR,$(if $(filter command override,$(origin $(word))),$(word)="$($(word))"))

## learn | make model | drop a rule of the transaction protocol and show the shortest failing history (WITHOUT=one-ticket)
# The test's own output is indented by six columns; the rest comes from the harness.
MODEL := $(patsubst %.c,$(B)/%,$(wildcard tests/*/model/test_txn_model.c))
model:
	@$(MAKE) $(MODEL) >/dev/null
	@told=$$(CAIRN_WITHOUT="$(WITHOUT)" $(MODEL) -v without_any_one_of_the_rules_some_story_goes_wrong) && \
	printf '%s\n' "$$told" | sed -n '/^ *\[/d; s/^      //p'

## learn | make site | serve the course as a website on http://127.0.0.1:8000 (PORT=; SERVE=0: only build it; REPO_URL=: where to clone it)
## learn | make site LIVE=1 | the same, with interactive clusters instead of recordings (installs emscripten, 800 MB)
site:
	@$(INSTALL_DEPS) exercises/tool/deps $(if $(LIVE),final/live/deps)
	@$(MAKE) -s $(if $(LIVE),build/live/cluster.js,$(B)/live/record)
	@CAIRN_BUILD=$(B) python3 -B exercises/tool/book.py --port=$(if $(filter file,$(origin PORT)),8000,$(PORT)) $(if $(filter 0,$(SERVE)),--no-serve) $(if $(LIVE),--live) --repo-url="$(REPO_URL)"

.PHONY: $(EXERCISES) $(PROJECT_GOALS) own-test warmup challenge handout autograder model site
COURSE_GOALS := $(EXERCISES) $(PROJECT_GOALS) film own-test warmup challenge handout autograder site
