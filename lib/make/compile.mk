# Compiles the sources, and generates C from *.proto files.
# A chapter's include path has only lib/ and the chapters up to it, which keeps the layers apart.
# An output gets its name only when it is complete, so a build that is killed leaves no damaged file.

# The end of every compile command. It also lists the included headers in a *.d file, for prerequisites.mk.
TO_OBJECT = -MMD -MP -MT $@ -MF $(@:.o=.d.tmp) -c -o $(@:.o=.tmp) $< \
            && mv $(@:.o=.d.tmp) $(@:.o=.d) && mv $(@:.o=.tmp) $@

# $(call compile_dir,directory,layer,flags,lower layer) defines COMPILE.directory and the rule that uses it.
# The sources see the headers up to the layer, and the libraries up to the lower layer, which defaults to the same.
define compile_dir
COMPILE.$(1) := $(CC) $(BASE) $(STRICT) $(3) $(call upto,QUOTE,$(2)) $(call upto,PKG_CFLAGS,$(or $(4),$(2)))
COMPILED     += $$(call sources,$(if $(filter tests/%,$(1)),$(1),$(call below,$(1))),*.c)
$$(call remember,$(B)/obj/$(1)/.flags,$$(COMPILE.$(1)))

$(B)/obj/$(1)/%.o: $(1)/%.c $(B)/obj/$(1)/.flags | $(call upto,GEN_H,$(2)) $(B)/compile_commands.json
	$$(call say,CC    $$<)
	$(Q)mkdir -p $$(@D) && $$(COMPILE.$(1)) $$(OBJECT_FLAGS) $$(TO_OBJECT)
endef

COMPILED :=
$(eval $(call compile_dir,lib,lib))
$(foreach c,$(CHAPTERS),$(eval $(call compile_dir,chapters/$(c),$(c))))
$(eval $(call compile_dir,final,$(TOP),$(QUOTE.final) $(PKG_CFLAGS.final)))

# $(call protoc_for,layer,folder): a proto may import those of the layers below. Its own folder comes first, because
# protoc names the output after the first folder that contains the proto, at any depth.
protoc_for = $(PROTOC) $(addprefix --proto_path=,$(2) $(filter-out $(2),$(call upto,PROTO_PATH,$(1))))

# $(call generate_dir,layer,folder) defines the rules for the folder's protos.
define generate_dir
COMPILE.gen/$(1) := $(CC) $(BASE) -w $(call upto,QUOTE,$(1)) $(call upto,PKG_CFLAGS,$(1))
$$(call remember,$(B)/obj/gen/$(1)/.flags,$$(COMPILE.gen/$(1)))

build/gen/$(1)/%.pb-c.c build/gen/$(1)/%.pb-c.h: $(2)/%.proto
	$$(call say,PROTO $$<)
	$(Q)mkdir -p build/gen/$(1) && $$(call protoc_for,$(1),$(2)) --c_out=build/gen $$<
	$(Q)mv build/gen/$$*.pb-c.[ch] build/gen/$(1)

$(B)/obj/gen/$(1)/%.o: build/gen/$(1)/%.c $(B)/obj/gen/$(1)/.flags | $(call upto,GEN_H,$(1))
	$$(call say,CC    $$<)
	$(Q)$$(COMPILE.gen/$(1)) $$(TO_OBJECT)
endef

$(foreach l,$(LAYERS),\
  $(foreach folder,$(PROTO_PATH.$(l)),\
    $(eval $(call generate_dir,$(l),$(folder)))))

# An include must not find what was generated from a proto that has since been deleted.
STALE := $(filter-out $(call upto,GEN_H,$(TOP)) $(call upto,GEN_C,$(TOP)),$(wildcard build/gen/*/*))
ifeq ($(IS_DRY_RUN),)
$(if $(STALE),$(shell rm -f $(STALE)))
endif
