# The coverage-guided fuzzers. Each file tests/NN-name/fuzz_NAME.c or reference/fuzz_NAME.c is one.
#
#   FUZZED.NAME    the sources that are instrumented for libFuzzer, ASan and UBSan. The rest of the chapter and of those
#                  below it is linked from the ordinary objects, so a new reference in a parser cannot break the link.
#   MAX_LEN.NAME   the longest input, in bytes
#   SEEDS.NAME     a command that writes first inputs into the folder $$corpus, beside those of
#                  tests/NN-name/corpus/NAME

FUZZ_SOURCES := $(wildcard tests/[0-9]*/fuzz_*.c tests/[0-9]*/reference/fuzz_*.c)
FUZZERS      := $(patsubst fuzz_%.c,%,$(notdir $(FUZZ_SOURCES)))
FUZZED_LIB   := $(patsubst %,lib/base/%.c,arena buf codec mem message slice)

FUZZED.frame          := chapters/03-rpc/src/frame.c
MAX_LEN.frame         := 8192
FUZZED.commit_run     := chapters/11-transactions/src/extras/writes/commit_run.c
MAX_LEN.commit_run    := 512
FUZZED.text           := chapters/12-values/src/types/*.c chapters/12-values/src/types/*/*.c \
                         chapters/12-values/src/numeric/numeric*.c lib/time/calendar.c lib/time/time_zone.c
MAX_LEN.text          := 128
FUZZED.statement      := chapters/13-queries/src/reader/cli_statement.c
MAX_LEN.statement     := 256
FUZZED.arguments      := chapters/13-queries/src/reader/*.c
MAX_LEN.arguments     := 256
SEEDS.arguments        = grep -o '\\copy [^"]*' tests/database/prompts/commands | cut -c7- | \
                         awk -v dir=$$corpus '{ printf "%s", $$0 >(dir "/seed" NR); close(dir "/seed" NR) }'
FUZZED.transport      := $(patsubst %,chapters/16-etcd/src/transport/%.c,\
                           base64 grpc_wire proto_json http_request rest_request)
MAX_LEN.transport     := 2048
FUZZED.backup         := chapters/17-operations/src/backup/backup_format.c
SEEDS.backup           = sample=tests/17-operations/reference/backup-format-1/000002.backup; \
                         head -c 116 $$sample >$$corpus/manifest; \
                         tail -c +$$(($$(od -An -tu8 -j92 -N8 $$sample) + 1)) $$sample >$$corpus/block
FUZZED.connection_url := chapters/17-operations/src/security/connection_url.c chapters/16-etcd/src/transport/grpc_wire.c
MAX_LEN.connection_url := 128
SEEDS.connection_url   = printf 'u:p%%40@[::1]:5/d?a=b&password=q' >$$corpus/seed
FUZZED.feed_cursor    := chapters/17-operations/src/feeds/feed_cursor.c \
                         chapters/10-mvcc/src/extras/mvcc_timestamp.c lib/time/hlc.c
MAX_LEN.feed_cursor   := 256
FUZZED.login          := $(patsubst %,chapters/17-operations/src/security/%.c,scram* saslprep credentials) \
                         chapters/16-etcd/src/transport/base64.c
MAX_LEN.login         := 512
FUZZED.network_rules  := chapters/17-operations/src/regions/network_rules.c
MAX_LEN.network_rules := 256
FUZZED.plpgsql        := $(patsubst %,chapters/18-functions/src/%.c,\
                           plpgsql/pl_parser* plpgsql/pl_conditions routines/routine_grammar)
# The bodies in the SQL tests, and some of their statements within a body.
SEEDS.plpgsql          = cd $$corpus; scripts="$(CURDIR)"/tests/database/sql/scripts/functions; \
                         awk 'BEGIN { RS = "\\$$\\$$" } NR % 2 == 0 { print >("body" NR); close("body" NR) }' \
                           "$$scripts"/functions.sql; \
                         grep -hE '^(create|alter|drop) (trigger|function).*;$$' \
                           "$$scripts"/functions.sql "$$scripts"/triggers.sql | \
                         awk '{ print "begin " $$0 " end" >("ddl" NR); close("ddl" NR) }'
FUZZED.search         := chapters/19-search/src/text/*.c chapters/12-values/src/types/search/*.c
MAX_LEN.search        := 200
SEEDS.search           = grep -o "'[^']*'" tests/database/sql/scripts/values/text_search.sql | tr -d "'" | \
                         awk -v dir=$$corpus '{ printf "%s", $$0 >(dir "/seed" NR); close(dir "/seed" NR) }'

fuzz_seconds := $(if $(filter command,$(origin SECONDS)),$(SECONDS),60)
fuzz_length  := $(if $(filter 0,$(fuzz_seconds)),-runs=0,-max_total_time=$(fuzz_seconds))
# Without a run, optimizing is not worth its time.
FUZZ_CC := `command -v clang-22 || echo clang` -std=c23 -D_GNU_SOURCE -DCAIRN_LIBFUZZER -pthread -w \
           -fsanitize=fuzzer,address,undefined -fno-sanitize-recover=all \
           $(if $(filter 0,$(fuzz_seconds)),-O0,-O1 -g)

# $(call fuzzer,name,its source,its chapter,the instrumented sources)
define fuzzer
build/fuzz/$(1)/fuzzer: $(patsubst %.c,build/fuzz/obj/%.o,$(2) $(4)) \
                        $(filter-out $(call object,$(4)),$(call upto,OBJ,$(3)))
	$$(call say,LINK  $$@)
	$(Q)mkdir -p $$(@D)/corpus && $(FUZZ_CC) $(QUICK_LINKER) -o $$@ $$^ $(call upto,PKG_LIBS,$(3)) -lm
	$$(said)
fuzz-$(1): build/fuzz/$(1)/fuzzer
	$(Q)corpus=build/fuzz/$(1)/corpus; $$(or $$(SEEDS.$(1)),true)
	$(Q)$$< -max_len=$(or $(MAX_LEN.$(1)),1024) $(fuzz_length) -artifact_prefix=build/fuzz/$(1)/ \
	build/fuzz/$(1)/corpus $(wildcard tests/$(3)/corpus/$(1)) >build/fuzz/$(1)/log 2>&1 || \
	{ tail -n 60 build/fuzz/$(1)/log; exit 1; }
	@echo "$(1): $$$$(tail -n 1 build/fuzz/$(1)/log)"
endef

ifneq ($(filter fuzz,$(MAKECMDGOALS)),)
$(if $(filter-out $(FUZZERS),$(NAME)),$(error NAME is one or more of: $(FUZZERS)))
$(call remember,build/fuzz/flags,$(FUZZ_CC))
# These take the source of a fuzzer.
fuzzer_name  = $(patsubst fuzz_%.c,%,$(notdir $(1)))
fuzzed       = $(or $(FUZZED.$(fuzzer_name)),$(error tests/support/fuzz.mk lacks FUZZED.$(fuzzer_name))) $(FUZZED_LIB)
fuzzer_rules = $(call fuzzer,$(fuzzer_name),$(1),$(word 2,$(subst /, ,$(1))),$(wildcard $(fuzzed)))
$(foreach source,$(FUZZ_SOURCES),$(eval $(call fuzzer_rules,$(source))))
# An ordinary object is made again whenever one of its headers changes, and so is its instrumented twin.
build/fuzz/obj/%.o: %.c $(B)/obj/%.o build/fuzz/flags | build/fuzz/installed
	$(call say,CC    $<)
	$(Q)mkdir -p $(@D) && $(FUZZ_CC) $(call upto,QUOTE,$(TOP)) $(call upto,PKG_CFLAGS,$(TOP)) -c -o $@ $<
build/fuzz/installed: tests/support/harness/fuzz-deps
	@$(INSTALL_DEPS) $< && touch $@
endif

## test | make fuzz | run each libFuzzer target for a minute; findings stay in build/fuzz/ (NAME=frame, SECONDS=600; SECONDS=0 only tries the corpus)
.PHONY: fuzz
# Other goals take a NAME too, and that of a mutant has colons.
fuzz: $(addprefix fuzz-,$(or $(subst :,-,$(NAME)),$(FUZZERS)))
