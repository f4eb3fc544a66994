# `make site` records the pages' scenarios with this program. It reuses the objects of `make run`.
LIVE_RECORDER := $(call object,final/live/recorder/record.c $(wildcard final/live/*.c)) $(PRODUCT)
$(if $(call needed,live/record),$(eval $(call program,live/record,$(LIVE_RECORDER),$(WHOLE_LIBS))))

# `make site LIVE=1`: the same sources by emscripten, as one script without any file beside it. What
# needs a real machine is left out; final/live/browser/ has what takes its place.
LIVE_ABSENT := lib/env/env_uv% lib/coroutines/co_switch.c lib/coroutines/co_stack.c %/engine_rocksdb.c
LIVE_ABSENT += %/engine_rocksdb_ingest.c %/engine_rocksdb_room.c %/engine_rocksdb_guard.c %/engine_rocksdb_tables.c
LIVE_ABSENT += %/sql_unicode.c %/sql_collator.c %/sql_regex.c %/sql_regex_options.c %/sql_regex_translate.c
LIVE_ABSENT += %/sql_functions_digest.c %/sql_functions_crypt.c
LIVE_ABSENT += chapters/16-etcd/% gen/16-etcd/% \
               $(patsubst %,chapters/17-operations/%/%,demo src/security src/backup)
LIVE_ABSENT += %/backup.pb-c.c %/otlp.c %/otlp_exporter.c %/otlp.pb-c.c %/log_json.c
LAYERS_SRC  := $(patsubst $(B)/obj/%.o,%.c,$(filter-out $(FINAL_OBJ) $(PROMPT_OBJ),$(PRODUCT)))
LIVE_FINAL  := $(wildcard final/server/cairn_node*.c) final/server/owner_guard.c \
               $(patsubst %,final/cli/%.c,sql/cli_answer text/cli_table connection/sql_client)
LIVE_SRC    := $(filter-out $(LIVE_ABSENT),$(LAYERS_SRC)) chapters/16-etcd/src/transport/http_server.c $(LIVE_FINAL) \
               $(sort $(wildcard final/live/*.c final/live/browser/*.c))
LIVE_OBJ    := $(patsubst %.c,build/live/%.o,$(LIVE_SRC))
LIVE_CALLS  := $(patsubst %,_page_%,line line_bytes open do run refusal answer log document state)
comma       := ,
space       := $(subst ,, )
EMSCRIPTEN  := $(CURDIR)/build/emscripten
EMCC        := PATH="$(EMSCRIPTEN)/bin:$$PATH" emcc
COMPILE_LIVE = $(EMCC) -std=c23 -D_GNU_SOURCE -DXXH_INLINE_ALL -O2 -w \
               $(call upto,QUOTE,$(TOP)) $(QUOTE.final) -Ibuild/live/include
LINK_LIVE    = $(EMCC) -O2 -s ASYNCIFY=1 -s SINGLE_FILE=1 -s ALLOW_MEMORY_GROWTH=1 \
               -s MODULARIZE=1 -s EXPORT_NAME=CairnCluster -s ENVIRONMENT=web,node \
               -s INITIAL_MEMORY=33554432 -s STACK_SIZE=1048576 \
               -s EXPORTED_FUNCTIONS=$(subst $(space),$(comma),$(LIVE_CALLS)) \
               -s EXPORTED_RUNTIME_METHODS=UTF8ToString,stringToUTF8

build/live/cluster.js: $(LIVE_OBJ)
	$(call say,LINK  $@)
	$(Q)$(LINK_LIVE) -o $@ $(LIVE_OBJ)
	$(said)
build/live/%.o: %.c | headers build/live/include build/emscripten/complete
	$(call say,EMCC  $<)
	$(Q)mkdir -p $(@D) && $(COMPILE_LIVE) $(TO_OBJECT)
build/live/gen/%.o: build/gen/%.c | headers build/live/include build/emscripten/complete
	$(Q)mkdir -p $(@D) && $(COMPILE_LIVE) $(TO_OBJECT)
# Debian 12's emscripten is too old for C23, and conda-forge's 4.0.9 comes with a Binaryen that cannot link for it.
build/emscripten/complete:
	@command -v micromamba >/dev/null || \
	  { echo "LIVE=1 needs micromamba, to install Emscripten from conda-forge" >&2; exit 1; }
	$(Q)micromamba create -y -q -p "$(EMSCRIPTEN)" --override-channels -c conda-forge emscripten=3.1.58
	$(Q)touch $@
# Headers of the system that are the same for every machine.
build/live/include: final/live/live.mk
	$(Q)mkdir -p $@ && ln -sfn $(addprefix /usr/include/,lz4.h xxhash.h xxh3.h protobuf-c utlist.h uthash.h) $@
include $(if $(filter build/live/%,$(MAKECMDGOALS)),$(wildcard $(LIVE_OBJ:.o=.d)))
