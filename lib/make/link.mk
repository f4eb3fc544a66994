# Links the programs. Each has an explicit list of objects and no archive, so a call into a later chapter does not
# link, and exercises/tool can replace an object with a learner's. $(B)/lists/ keeps the lists.

# $(call program,name,objects,libraries) is the rule for $(B)/name.
define program
OBJECTS += $(2)
$$(call remember,$(B)/lists/$(1),$(2) $(3))

$(B)/$(1): $(2) $(B)/lists/$(1)
	$$(call say,LINK  $$@)
	$(Q)mkdir -p $$(@D) && $$(LINK) -o $$@.tmp $(2) $(3) -lm && mv $$@.tmp $$@
	$$(said)
endef

# A chapter's node has its node.c and the layers up to that chapter.
node_objects = $(call object,chapters/$(1)/node.c) $(call upto,OBJ,$(1))
$(foreach c,$(CHAPTERS_WITH_NODE),\
  $(if $(call needed,$(c)/node),\
    $(eval $(call program,$(c)/node,$(call node_objects,$(c)),$(call upto,PKG_LIBS,$(c))))))

# WHOLE is every layer and final/. PRODUCT leaves out the website's cluster and the chapters' demo/ folders.
# PROMPT_OBJ is the line editor and the statement reader, which `cairn` shares with the chapters' prompts.
WHOLE       := $(FINAL_OBJ) $(call upto,OBJ,$(TOP))
PRODUCT     := $(filter-out $(call upto,DEMO,$(TOP)) $(B)/obj/final/live/%,$(WHOLE))
PROMPT_OBJ  := $(filter $(B)/obj/chapters/00-start/src/editor/% $(B)/obj/chapters/13-queries/src/reader/%,$(WHOLE))
CLIENT_ONLY := $(PROMPT_OBJ) $(B)/obj/final/chaos/% $(B)/obj/final/cli/% $(B)/obj/final/client/%

LINKED.cairn  := $(call object,final/cli/cairn.c) $(PRODUCT)
LINKED.cairnd := $(call object,final/server/cairnd.c) $(filter-out $(CLIENT_ONLY),$(PRODUCT))

WHOLE_LIBS := $(call upto,PKG_LIBS,$(TOP)) $(PKG_LIBS.final)
# Programs whose speed matters link RocksDB statically where that is possible (deps.sh says why).
FAST_LIBS := $(if $(ROCKSDB_STATIC),$(patsubst -lrocksdb,$(ROCKSDB_STATIC),$(WHOLE_LIBS)),$(WHOLE_LIBS))
# ThreadSanitizer can ignore calls from RocksDB only if it is a shared library.
FAST_LIBS := $(if $(filter tsan,$(VARIANT)),$(WHOLE_LIBS),$(FAST_LIBS))
# The server uses jemalloc (final/server/cairnd.c says why), but a sanitizer brings its own allocator.
OWN_LIBS.cairnd := $(if $(VARIANT),,$(if $(filter Linux,$(MACHINE)),-ljemalloc))

# `make QUIC=1` changes the objects and libraries of cairnd.
QUIC_RULES := $(wildcard chapters/*/src/quic/quic.mk)
include $(QUIC_RULES)

# cairn, cairnd and the benchmarks. A benchmark links everything.
final_objects = $(or $(LINKED.$(1)),$(call object,final/$(1).c) $(WHOLE))
$(foreach name,$(basename $(notdir $(FINAL_MAINS)) $(BENCHES:final/%=%)),\
  $(if $(call needed,$(name)),\
    $(eval $(call program,$(name),$(call final_objects,$(name)),$(OWN_LIBS.$(name)) $(FAST_LIBS)))))

# These use the system's default linker, so that measurements do not depend on which others are installed.
$(B)/cairnd: QUICK_LINKER :=
$(B)/bench/%: QUICK_LINKER :=

# For `make run MINE=1`: a learner's files may call anything that their tests link, demo/ included.
ifneq ($(filter $(B)/cairnd-whole,$(MAKECMDGOALS)),)
$(eval $(call program,cairnd-whole,$(call object,final/server/cairnd.c) $(WHOLE),$(OWN_LIBS.cairnd) $(FAST_LIBS)))
endif
