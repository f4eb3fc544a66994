# The project: exercises/tool/project/ compiles the learner's files against lib/ alone, and links them with
# one of these lists. The flags of the reference are for editors and linters.
PROJECT        := exercises/project
include $(PROJECT)/flags.mk
GRADER_SOURCES := $(wildcard $(PROJECT)/grader/*.c $(PROJECT)/grader/*/*.c) \
                  $(addprefix project/,$(wildcard $(PROJECT_SIM:=/*.c)))
PROJECT_GRADER := $(call object,$(GRADER_SOURCES)) $(OBJ.lib)
PROJECT_NODE   := $(call object,$(PROJECT)/host/process.c) $(OBJ.lib)
$(eval $(call compile_dir,$(PROJECT)/host,lib))
$(eval $(call compile_dir,$(PROJECT)/paxos,lib,-iquote $(PROJECT)/host))
$(eval $(call compile_dir,exercises/warmup/given,lib,-iquote $(PROJECT)/host))
$(eval $(call compile_dir,$(PROJECT)/grader,lib,$(addprefix -iquote ,$(PROJECT)/host $(PROJECT)/grader $(PROJECT_SIM))))
REFERENCE_FLAGS := -DSTAGE=7 $(addprefix -iquote ,$(PROJECT)/host $(wildcard $(PROJECT)/reference/[1-7]-*))
$(foreach d,$(wildcard $(PROJECT)/reference/[1-9]-*),$(eval $(call compile_dir,$(d),lib,$(REFERENCE_FLAGS))))
COMPILE.$(PROJECT)/src := $(CC) $(BASE) $(PROJECT_FLAGS) -iquote $(PROJECT)/host $(QUOTE.lib) $(PKG_CFLAGS.lib)
COMPILE.exercises/warmup := $(COMPILE.$(PROJECT)/src)
$(call remember,$(B)/lists/project/compile,$(COMPILE.$(PROJECT)/src))
$(call remember,$(B)/lists/project/grader,$(PROJECT_GRADER) $(PKG_LIBS.lib))
$(call remember,$(B)/lists/project/node,$(PROJECT_NODE) $(PKG_LIBS.lib))
OBJECTS += $(if $(filter project-objects,$(MAKECMDGOALS)),$(PROJECT_GRADER) $(PROJECT_NODE))

# The project compiles the simulator for itself, so that it needs none of the libraries and tools of the chapters.
$(B)/obj/project/%.o: %.c $(B)/obj/$(PROJECT)/grader/.flags
	$(call say,CC    $<)
	$(Q)mkdir -p $(@D) && $(COMPILE.$(PROJECT)/grader) $(TO_OBJECT)

.PHONY: project-objects
project-objects: $(PROJECT_GRADER) $(PROJECT_NODE)
