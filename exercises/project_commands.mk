# The commands of the companion project, and those that prepare a class. course.mk defines what they share.

## learn | make project STAGE=1 | grade the database that you write from an empty file (STEP=, TEST=, SEED=, MISTAKE=, JSON=1, SRC=folder or reference)
## learn | make hint STAGE=1 STEP=2 | show the next hint for a step of the project
## learn | make project-run STAGE=3 | run your database as real processes, with a prompt (PORT=, DIR=, SRC=)
## learn | make project-take STAGE=2 | continue from the reference solution of that stage (or STEP=); saves a copy of your files
PROJECT_GOALS := project project-run project-take
$(PROJECT_GOALS):
	@$(TOOL)/run.py project.project $@ \
	  $(call given_arguments,STAGE STEP SRC TEST SEED ROUNDS MISTAKE JSON PORT DIR REQUEST TIME AT)

## learn | make film STAGE=6 REQUEST=COMMIT | follow one request through your nodes (TEST=, SEED=, TIME=, NAME=; AT=: debug an event)
TOOLS.film := $(if $(AT),$(TOOLS.debug))
ifneq ($(CH),)
film: grade # which makes the film of a chapter's failure
else
film:
	@$(TOOL)/run.py project.project_film \
	  $(call given_arguments,NAME STAGE STEP SRC TEST SEED ROUNDS MISTAKE REQUEST TIME AT)
endif

## learn | make challenge NAME=group-commit | make your database meet a target (without NAME: the list; TEST=, SEED=, MISTAKE=, JSON=1, SRC=)
## learn | make hint NAME=group-commit | show the next hint for a challenge
challenge:
	@$(TOOL)/run.py project.challenge $(call given_arguments,NAME STAGE SRC TEST SEED ROUNDS MISTAKE JSON)

## teach | make handout | export the project without its solutions (DIR=)
## teach | make autograder STAGE=3 | pack a Gradescope autograder (NAME=: challenges; LESSON=4.1,4.2: lessons; POINTS=, WEIGHTS=, SEED=, DIR=)
class_arguments = $(call given_arguments,STAGE NAME LESSON CH POINTS WEIGHTS SEED DIR)
handout:
	@$(TOOL)/run.py classroom.handout $(class_arguments)
autograder:
	@$(TOOL)/run.py classroom.assignment $(class_arguments)

.PHONY: $(PROJECT_GOALS) film challenge handout autograder
COURSE_GOALS += $(PROJECT_GOALS) film challenge handout autograder
