# Prerequisites that can be added only after every program has put its objects into OBJECTS.

# An object depends on the headers that the compiler listed in its *.d file.
# The empty rule keeps make from searching for a way to make each of those files.
HEADER_LISTS := $(wildcard $(patsubst %.o,%.d,$(sort $(OBJECTS) $(filter %.o,$(MAKECMDGOALS)))))
$(HEADER_LISTS): ;
include $(HEADER_LISTS)

# TOOLS.goal, beside the goal's rule, names the deps files of the outside programs that it runs. They are installed
# before the build. The tests go on without one that cannot be installed, and say what they skip.
GOAL_TOOLS := $(strip $(foreach goal,$(MAKECMDGOALS),$(TOOLS.$(goal))))
install-tools:
	@$(INSTALL_DEPS) $(GOAL_TOOLS) >&2 $(if $(filter test check soak,$(MAKECMDGOALS)),|| true)

ifneq ($(GOAL_TOOLS),)
.PHONY: install-tools
$(sort $(MAKECMDGOALS) $(OBJECTS) $(call upto,GEN_H,$(TOP))): | install-tools
endif
