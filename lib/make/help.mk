# The text of `make help`. The short list fits one screen. The full list is collected from the comments
# "## group | command | description" above the rules; a line that starts with "##   " continues a description.

define MAIN_COMMANDS
Follow the chapters
  make warmup                   the first five minutes: lose a write, fix it
  make run CH=05                run the database so far (MINE=1: your code)
  make test CH=05               test this chapter's layer
  make start CH=05              write its core yourself: creates your files
  make grade LESSON=5.2         grade a lesson; CH=05 grades the chapter
  make hint LESSON=5.2          show its next hint
  make solution LESSON=5.2      show its solution
  make lab CH=01                design a whole module yourself
  make progress                 show where you are, and what comes next
  make site                     serve the course and the manual as a website
Run the finished database
  make run                      start three nodes and a SQL prompt
  make test                     run all test suites
The companion project: start from an empty file
  make project STAGE=1 STEP=2   grade step 1.2; without STEP, the whole stage
  make hint STAGE=1 STEP=2      show its next hint
  make project-run STAGE=1      run your database, with a prompt
  make film STAGE=3             watch a request go through your nodes
  make challenge                list the challenges; NAME=batching grades one

make help ALL=1 lists all commands and their options.
endef
list_main_commands = :$(info $(MAIN_COMMANDS))

# The course's commands come first, and the experimental ones last.
HELP_FILES = $(filter exercises/%,$(MAKEFILE_LIST)) $(filter-out exercises/% $(QUIC_RULES) %.d,$(MAKEFILE_LIST)) \
             $(QUIC_RULES)

# $(call list_group,group,title)
list_group = awk -F ' [|] ' ' \
  BEGIN                { printf "$(2)" } \
  NF > 2               { in_group = ($$1 == "\#\# $(1)") } \
  NF > 2 && in_group   { printf "\n  %-27s  %s", $$2, $$3 } \
  /^\#\#   / && in_group { printf " %s", substr($$0, 6) } \
  END                  { print "\n" }' $(HELP_FILES)

define list_all_commands
$(call list_group,learn,Taking the course)
$(call list_group,teach,Teaching a class)
$(call list_group,run,Running the database)
$(call list_group,test,Testing)
$(call list_group,bench,Benchmarks)
$(call list_group,author,Writing chapters)
$(call list_group,build,Building)
echo 'Any target takes V=1 (show the commands), CC=clang, WERROR=1 (warnings are errors) and VARIANT=asan, tsan or cov.'
endef
