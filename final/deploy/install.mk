# Installing, packaging and migrating.

.PHONY: install uninstall package migrate

PREFIX ?= /usr/local
INSTALL_ROOT = $(call expand_home,$(DESTDIR))$(call expand_home,$(PREFIX))
LIBCAIRN_FILES := include/cairn.h lib/$(LIBCAIRN) lib/$(LIBCAIRN_LINK) lib/pkgconfig/cairn.pc
PICTURES := bench-scale-out bench-sustained layers query-flow request-path topology
DOCS := LICENSE final/client/example/counter.c $(wildcard final/docs/*.md) chapters/glossary.md \
        $(PICTURES:%=diagrams/manual/%.svg)
INSTALLED = $(LIBCAIRN_FILES) $(addprefix bin/,$(notdir $(FINAL_BINS))) $(addprefix share/doc/cairn/,$(notdir $(DOCS)))
INSTALLED_PATHS = $(foreach f,$(INSTALLED),"$(INSTALL_ROOT)/$(f)")

# What sudo has built in a user's checkout goes back to that user, who could not rebuild or remove it otherwise.
sudo_by_owner = $(and $(SUDO_UID),$(filter 0,$(shell id -u)),$(shell find . -prune -user $(SUDO_UID)))
RESTORE_OWNER = $(if $(sudo_by_owner),find build/ -user 0 -exec chown -h $(SUDO_UID):$(SUDO_GID) {} +)

## run | make install | install cairn, cairnd and libcairn (PREFIX=/usr/local, DESTDIR=)
install: $(FINAL_BINS) $(B)/$(LIBCAIRN)
	$(Q)$(RESTORE_OWNER)
	$(Q)umask 022 && mkdir -p $(foreach d,bin include lib/pkgconfig share/doc/cairn,"$(INSTALL_ROOT)/$(d)")
	$(Q)install -m 755 $(FINAL_BINS) "$(INSTALL_ROOT)/bin"
	$(Q)python3 final/deploy/install_manual.py "$(INSTALL_ROOT)/share/doc/cairn" $(DOCS)
	$(Q)install -m 644 final/client/cairn.h "$(INSTALL_ROOT)/include"
	$(Q)install -m 644 $(B)/$(LIBCAIRN) "$(INSTALL_ROOT)/lib"
	$(Q)ln -sf $(LIBCAIRN) "$(INSTALL_ROOT)/lib/$(LIBCAIRN_LINK)"
	$(Q)umask 022 && sed "s/@VERSION@/$$($(B)/cairn --version | cut -d ' ' -f 2)/" \
	  final/client/cairn.pc.in >"$(INSTALL_ROOT)/lib/pkgconfig/cairn.pc"
	@echo "installed cairn and cairnd in $(INSTALL_ROOT)/bin, and libcairn in $(INSTALL_ROOT)/lib"
	$(if $(CACHE_ROOT),@echo "warning: they load libraries from $(CACHE_ROOT) and need that directory to stay" >&2)

## run | make uninstall | remove the installed files
uninstall:
	@[ -n "$$(ls -d $(INSTALLED_PATHS) 2>/dev/null)" ] || \
	echo "warning: nothing is installed in $(INSTALL_ROOT); use the same PREFIX and DESTDIR as for make install" >&2
	$(Q)rm -f $(INSTALLED_PATHS)
	$(Q)rmdir "$(INSTALL_ROOT)/share/doc/cairn" 2>/dev/null || true

## run | make package | build a Debian package in build/
ifneq ($(and $(filter package,$(MAKECMDGOALS)),$(wildcard $(CACHE_ROOT))),)
$(error a package must not depend on the libraries in $(CACHE_ROOT). \
        Delete that link, and run make package with root or sudo)
endif
TOOLS.package := $(if $(wildcard /usr/bin/dpkg-deb),final/deploy/deps)
package: $(FINAL_BINS) $(B)/$(LIBCAIRN)
	@command -v dpkg-deb >/dev/null || \
	  { echo "make package needs a Debian-based system; use make install" >&2; exit 1; }
	$(Q)rm -rf $(B)/package && $(MAKE) install DESTDIR=$(B)/package PREFIX=/usr >/dev/null
	$(Q)sh final/deploy/make-deb $(B)/package $(B)
	$(Q)$(RESTORE_OWNER)

## run | make migrate | copy the data of release 0.1 to a new directory (FROM=old DIR=new)
migrate: $(FINAL_BINS)
	@$(if $(FROM),,echo "usage: make migrate FROM=OLD_DIR DIR=NEW_DIR" >&2; exit 2;) \
	old=$$(tests/database/releases/build-release 94d2ae3) && \
	exec $(B)/cairn migrate "$(call data_path,$(FROM))" "$(call data_path,$(DIR))" "$$old/cairnd" \
	  --port=$(PORT) $(if $(ENGINE),--engine=$(ENGINE)) $(ARGS)
