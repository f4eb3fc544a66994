# Writes compile_commands.json, which tells clangd and clang-tidy how each source and each learner's file is compiled.
# Every build brings it up to date first. The functions here take the path of a source.

LEARNER_FILES := $(wildcard exercises/*/src/*.c exercises/*/hunt/*.c exercises/*/test/*.c)
EDITOR_FILES  := $(COMPILED) $(LEARNER_FILES)

second_folder = $(word 2,$(subst /, ,$(1)))

# A source has the command of the nearest folder above it that has one.
flags_of = $(if $(findstring /,$(1)),$(or $(COMPILE.$(call folders,$(1))),$(call flags_of,$(call folders,$(1)))))
source_command = $(flags_of) -c -o $(call object,$(1)) $(1)

# An exercise is compiled like its chapter, or like that chapter's tests. The labs and the exam see all chapters.
is_exercise      = $(filter-out $(PROJECT)/% exercises/warmup/%,$(filter exercises/%,$(1)))
exercise_layer   = $(if $(filter labs exam,$(second_folder)),$(TOP),$(second_folder))
exercise_parent  = $(if $(filter test_%,$(notdir $(1))),tests,chapters)
reference_folder = $(patsubst chapters/final,final,$(exercise_parent)/$(exercise_layer))
exercise_command = $(filter-out -Werror,$(COMPILE.$(reference_folder))) $(LEARNER) -c $(1)

command_of = $(strip $(if $(is_exercise),$(exercise_command),$(source_command)))
json_entry = {"directory":"$(CURDIR)","file":"$(1)","command":"$(command_of)"}

ALL_COMMANDS := $(COMPILE.final) $(foreach folder,$(sort $(dir $(COMPILED))),$(COMPILE.$(folder:/=)))
$(call remember,$(B)/compile_commands.list,$(CURDIR) $(EDITOR_FILES) $(LEARNER) $(ALL_COMMANDS))

# Make writes the file itself, because the text is longer than a shell command may be.
$(B)/compile_commands.json: $(B)/compile_commands.list
ifeq ($(IS_DRY_RUN),)
	$(file >$@.new,[)
	$(file >>$@.new,$(call json_entry,$(firstword $(EDITOR_FILES))))
	$(foreach source,$(wordlist 2,$(words $(EDITOR_FILES)),$(EDITOR_FILES)),\
	  $(file >>$@.new,,$(call json_entry,$(source))))
	$(file >>$@.new,])
endif
	$(Q)mv $@.new $@
