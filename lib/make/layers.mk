# Finds the sources. The layers are lib/ and the chapters, in order, and final/ sits on top of them.
# A layer is compiled and linked only with those below it, so a dependency on a later chapter breaks the build.

CHAPTERS := $(sort $(notdir $(patsubst %/,%,$(wildcard chapters/[0-9][0-9]-*/))))

# $(call below,folder): the folder and all folders below it.
below = $(1) $(foreach inner,$(wildcard $(1)/*/.),$(call below,$(inner:/.=)))
# $(call sources,folders,pattern): the matching files in those folders.
sources = $(sort $(wildcard $(1:%=%/$(2))))
# $(call folders,files): the folders that hold them.
folders = $(sort $(patsubst %/,%,$(dir $(1))))
# $(call include_path,folders): the flags that find their headers.
include_path = $(addprefix -iquote ,$(call folders,$(call sources,$(1),*.h)))
# $(call object,sources): their object files.
object = $(patsubst %.c,$(B)/obj/%.o,$(patsubst build/%,%,$(1)))
# $(call generated,layer,protos,c or h): what protoc makes of them.
generated = $(patsubst %.proto,build/gen/$(1)/%.pb-c.$(3),$(notdir $(2)))

# Only `make QUIC=1` links these, so they are not part of their layer.
QUIC_SOURCES := $(filter-out %/quic_absent.c,$(wildcard chapters/*/src/quic/*.c))

# $(call layer,name,directory,folders with sources) adds a layer to LAYERS, and describes it in these variables:
#   UPTO.name         the layers up to and including this one
#   DEPS_FILE.name    the file that declares its libraries
#   PROTO.name        its *.proto files, which are in the folders PROTO_PATH.name
#   GEN_C.name        the sources that are generated from them, and GEN_H.name the headers
#   OBJ.name          its objects
#   DEMO.name         those of its demo/, which cairnd does not link
#   QUOTE.name        its include path
define layer
LAYERS          += $(1)
UPTO.$(1)       := $$(LAYERS)
DEPS_FILE.$(1)  := $(2)/deps
PROTO.$(1)      := $$(call sources,$(3),*.proto)
PROTO_PATH.$(1) := $$(call folders,$$(PROTO.$(1)))
GEN_H.$(1)      := $$(call generated,$(1),$$(PROTO.$(1)),h)
GEN_C.$(1)      := $$(GEN_H.$(1):.h=.c)
OBJ.$(1)        := $$(call object,$$(filter-out $$(QUIC_SOURCES),$$(call sources,$(3),*.c)) $$(GEN_C.$(1)))
DEMO.$(1)       := $$(call object,$$(wildcard $(2)/demo/*.c) $$(call generated,$(1),$$(wildcard $(2)/demo/*.proto),c))
QUOTE.$(1)      := $$(call include_path,$(3)) $$(if $$(PROTO.$(1)),-iquote build/gen/$(1))
endef

# $(call upto,OBJ,02-engines) joins OBJ.lib, OBJ.00-start, OBJ.01-wal and OBJ.02-engines. Likewise for the others.
upto = $(strip $(foreach l,$(UPTO.$(2)),$($(1).$(l))))

LAYERS :=
$(eval $(call layer,lib,lib,$(call below,lib)))
$(foreach c,$(CHAPTERS),$(eval $(call layer,$(c),chapters/$(c),$(call below,chapters/$(c)/src) chapters/$(c)/demo)))
TOP := $(lastword $(LAYERS))

# Deeper folders of final/ hold programs of their own, such as the client's example.
FINAL_DIRS  := final final/* final/cli/*
FINAL_MAINS := $(wildcard final/server/cairnd.c final/cli/cairn.c)
BENCHES     := $(wildcard final/bench/*.c)
FINAL_OBJ   := $(call object,$(filter-out $(FINAL_MAINS) $(BENCHES),$(call sources,$(FINAL_DIRS),*.c)))
QUOTE.final := $(call include_path,$(FINAL_DIRS))

# A folder of tests is known by its name, such as 04-raft or sim. It is in tests/, or in one of these groups.
TEST_GROUPS := tests/course tests/database tests/support
# $(call test_paths,patterns): what matches in those places, as 04-raft/reference, sim or */jobs do.
test_paths = $(filter-out $(TEST_GROUPS),$(wildcard $(foreach place,tests $(TEST_GROUPS),$(1:%=$(place)/%))))
# $(call test_name,path): such a path without its place.
test_name = $(firstword $(foreach place,$(TEST_GROUPS) tests,$(patsubst $(place)/%,%,$(filter $(place)/%,$(1)))))

# The programs.
CHAPTERS_WITH_NODE := $(patsubst chapters/%/node.c,%,$(wildcard $(CHAPTERS:%=chapters/%/node.c)))
NODE_BINS  := $(CHAPTERS_WITH_NODE:%=$(B)/%/node)
FINAL_BINS := $(patsubst %.c,$(B)/%,$(notdir $(FINAL_MAINS)))
BENCH_BINS := $(BENCHES:final/%.c=$(B)/%)
