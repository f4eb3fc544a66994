/* wiring.c - the database after this chapter: a prompt and a kvstore in one process. */
#include "call_counts.h"
#include "kvstore.h"
#include "shell.h"
#include "wal_dump.h"

static enum status put(void *arg, struct slice key, struct slice value, struct error *error) {
    TRY(kvstore_put(arg, key, value, error));
    return kvstore_commit(arg, error);
}

static enum status get(void *arg, struct slice key, struct buf *value, struct error *error) {
    struct slice found;
    (void)error;
    TRY(kvstore_get(arg, key, &found));
    buf_append_slice(value, found);
    return STATUS_OK;
}

static enum status delete_key(void *arg, struct slice key, struct error *error) {
    enum status status = kvstore_delete(arg, key, error);
    if (status == STATUS_OK) return kvstore_commit(arg, error);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static enum status scan(void *arg, struct slice start, struct slice end, prompt_visitor *visit,
                        void *visit_arg, struct error *error) {
    (void)error;
    kvstore_scan(arg, start, end, visit, visit_arg);
    return STATUS_OK;
}

static struct prompt_store local_keys = {
    .put = put, .get = get, .delete_key = delete_key, .scan = scan};

static enum status run(struct error *error) {
    struct kvstore *store;
    TRY(kvstore_open(shell.env, &(struct kvstore_options){.dir = shell.directory}, &store, error));
    local_keys.arg = store;
    shell_loop(NULL);
    kvstore_close(store);
    return STATUS_OK;
}

static const struct shell_layer call_counts_layer = {.commands = call_count_commands};

const struct shell_layer wal_layer = {
    .below = &call_counts_layer,
    .title = "01: data survives a crash",
    .commands = key_commands,
    .keys = &local_keys,
    .run = run,
};

static enum status run_records(void *arg, const struct slice *words, struct error *error) {
    (void)arg, (void)words;
    return wal_dump(shell.env, shell.directory, error);
}

static const struct prompt_command commands[] = {{"records", 1, 1, run_records, WAL_DUMP_USAGE},
                                                 {0}};

const struct shell_layer wal_records_layer = {
    .below = &wal_layer,
    .title = "01 only: inside the log",
    .commands = commands,
};
