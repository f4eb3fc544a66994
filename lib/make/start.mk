# Chooses the program and the data directory of `make run` and `make node`. Make must know the program in order to
# build it; start.sh does the rest.

START_SCRIPT = CC="$(CC)" CAIRN_BUILD=$(B) exec sh lib/make/start.sh

# make node CH=NN
NODE_CHAPTER := $(filter $(CH) $(CH)-%,$(CHAPTERS_WITH_NODE))
NODE_PROGRAM := $(B)/$(NODE_CHAPTER)/node

## learn | make run MINE=1 | start the database with your functions that pass
##   (1/3: on one node of three; exam: those of the exam)
RUN_PLAIN := $(if $(filter-out 0,$(call from_command_line,PLAIN)),--plain)
RUN_NAME  := $(or $(filter-out final,$(call from_command_line,CH)),$(if $(RUN_PLAIN),15))
ifeq ($(RUN_NAME),)
  # make run. With MINE, exercises/tool chooses the directory unless the command line does.
  BIN          := $(B)
  RUN_PROGRAMS := $(FINAL_BINS)
  RUN_DIR      := $(if $(MINE),$(call from_command_line,DIR),$(DIR))
  RUN_ARGUMENTS = cluster "$(BIN)" "$(call data_path,$(RUN_DIR))"
else
  # make run CH=NN, or PLAIN=1, which without CH is 15-postgres.
  # A chapter that adds no layer, or no plain module, runs the node of an earlier one.
  RUNS.06      := 05
  RUNS.07      := $(if $(RUN_PLAIN),05)
  RUNS.16      := 15
  RUN_NUMBER   := $(firstword $(subst -, ,$(filter $(RUN_NAME) $(RUN_NAME)-%,$(CHAPTERS))))
  RUN_CHAPTER  := $(filter $(or $(RUNS.$(RUN_NUMBER)),$(RUN_NUMBER))-%,$(filter-out 00-%,$(CHAPTERS)))
  RUN_PROGRAMS := $(RUN_CHAPTER:%=$(B)/%/node)
  RUN_DIR      := $(if $(filter file,$(origin DIR)),,$(DIR))
  RUN_ARGUMENTS = chapter "$(RUN_NUMBER)" "$(RUN_CHAPTER)" "$(call data_path,$(RUN_DIR))" "$(PORT)" $(RUN_PLAIN)
endif
