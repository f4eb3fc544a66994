# Reads make's command line, so that the other files see each option and variable in one form.

GOALS_ASKED := $(or $(MAKECMDGOALS),all)

# $(call has_option,letter). Make collects its one-letter options in the first word of MAKEFLAGS, without a dash.
has_option  = $(findstring $(1),$(filter-out -%,$(firstword $(MAKEFLAGS))))
IS_DRY_RUN := $(call has_option,n)$(call has_option,q)$(call has_option,t)

# $(call from_command_line,variable) is its value, unless that comes from the environment or a makefile.
from_command_line = $(if $(filter command override,$(origin $(1))),$($(1)))

# CH=5 means CH=05.
ifeq ($(origin CH),command line)
override CH := $(foreach c,$(CH),$(if $(filter 0 1 2 3 4 5 6 7 8 9,$(c)),0)$(c))
endif

# $(call expand_home,path) replaces a leading ~ or ~user, which some shells leave alone in DIR=~/db.
# The path may contain spaces, so it is edited as text, with a ^ to mark its start.
tilde_prefix = $(if $(filter ~%,$(firstword $(1))),$(firstword $(subst /, ,$(1))))
no_such_home = $(error $(1) is not a home directory; write ./$(1))
home_of      = $(or $(if $(filter ~,$(1)),$(HOME)),$(wildcard $(1)),$(no_such_home))
expand_home  = $(if $(tilde_prefix),$(subst ^$(tilde_prefix),$(call home_of,$(tilde_prefix)),^$(1)),$(1))

# $(call data_path,path) does the same, except that existing data in a folder named ~ stays in use, as with cairn.
data_path = $(if $(and $(tilde_prefix),$(shell test -e "./$(1)" && echo exists)),$(1),$(expand_home))
