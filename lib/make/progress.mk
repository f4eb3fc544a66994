# What a build prints. It has thousands of steps, so they are only counted, and warnings stand out.
#
#   $(call say,CC file)   begins the recipe of a step
#   $(Q)                  hides a command, except with V=1
#   $(said)               ends the recipe of a program, and erases the line of progress

TERMINAL := $(if $(filter dumb,$(TERM)),,$(MAKE_TERMOUT))

Q   := $(if $(V),,@)
say  = @$(count_step)$(if $(V),$(say_verbose),$(if $(TERMINAL),$(say_on_terminal),$(say_in_log)))
said = $(if $(V),,$(if $(TERMINAL),@printf '\033[K'))

# V=1 names every step.
say_verbose = echo "  $(1)$(if $(TOTAL_STEPS), ($(step_label)))"

# A terminal gets one line, which the next step or a warning overwrites.
say_on_terminal = printf '\033[Kbuilding, $(step_label): %.40s\r' '$(notdir $(lastword $(1)))'

# A file or a pipe gets a line for every 400 steps, and none with -s.
is_line_due = $(if $(call has_option,s),,$(filter 1,$(words $(STEPS_MOD_400))))
say_in_log  = $(if $(is_line_due),echo 'building ...$(if $(word 2,$(STEPS)), ($(step_label)))',:)

# Make has no arithmetic, so a counter is a list with one word for each step.
step_label = step $(words $(STEPS))$(if $(TOTAL_STEPS), of $(TOTAL_STEPS))
count_step = $(strip \
  $(eval STEPS += x) \
  $(eval STEPS_MOD_400 := $(if $(word 399,$(STEPS_MOD_400)),,$(STEPS_MOD_400) x)) \
  $(if $(filter 20,$(words $(STEPS))),$(eval TOTAL_STEPS := $(count_total))))

# A build that reaches its twentieth step counts the remaining ones, in a dry run that writes nothing.
count_total = $(shell expr 19 + $$($(dry_run) 2>&1 | grep -cx step))
dry_run     = MAKEFLAGS= $(MAKE) -n -o build/deps.mk -o $(B)/compile_commands.json MAKE=: remember= say=step \
              $(foreach v,B VARIANT CH SUITE SKIP PART QUIC NAME,$(if $($(v)),$(v)='$($(v))')) \
              $(filter-out $(BARE_GOALS) coverage,$(MAKECMDGOALS))
