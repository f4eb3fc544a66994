# What build/ remembers, and when it is emptied.
#
# Make compares only the times of files. So flags and lists of objects are kept in files too, and what is made from
# them depends on those files. Adding or deleting a source then relinks exactly the programs that contain it.

# $(call remember,file,text) writes the text to the file, after a colon, unless the file holds it already.
equal      = $(and $(findstring <$(1)>,<$(2)>),$(findstring <$(2)>,<$(1)>))
file_holds = $(call equal,$(strip $(file <$(1))),$(strip : $(2)))
write_file = $(shell mkdir -p $(dir $(1)))$(file >$(1),$(strip : $(2)))
# A dry run writes nothing. It treats the file as out of date instead, and so shows what a real run would make.
outdate    = $(eval .PHONY: $(1))$(eval $(1):)
remember   = $(if $(or $(BARE),$(file_holds)),,$(if $(IS_DRY_RUN),$(outdate),$(write_file)))

# Goals run in parallel, and those files are written before any of them starts. So `clean` can only come last.
ifeq ($(lastword $(MAKECMDGOALS)),clean)
clean: | $(filter-out clean,$(MAKECMDGOALS))
else ifneq ($(and $(filter clean,$(MAKECMDGOALS)),$(filter-out clean uninstall help,$(MAKECMDGOALS))),)
$(error clean needs a command of its own: make clean && make $(filter-out clean,$(MAKECMDGOALS)))
endif

# Objects of another system do not link here, as when the folder is opened in a container.
MACHINE    := $(shell uname -sm; sed -n 's/^ID=//p; s/^VERSION_ID=//p' /etc/os-release 2>/dev/null)
IS_FOREIGN := $(if $(or $(BARE),$(call file_holds,build/machine,$(MACHINE))),,$(wildcard build/machine))

ifeq ($(IS_FOREIGN),)
$(call remember,build/machine,$(MACHINE))
else ifneq ($(IS_DRY_RUN),)
$(error build/ was made on another system; a real run would remove it and build everything)
else
# Make updates an included file first, and then starts again. Until then, BARE keeps it from using build/.
BARE := yes
include build/emptied.mk
.PHONY: machine-changed
build/emptied.mk: machine-changed
	$(Q)rm -rf build && mkdir build && touch $@
endif
