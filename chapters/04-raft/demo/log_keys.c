/* log_keys.c - an entry is a packed SimpleKvPair, after one byte that says put or delete. */
#include "log_keys.h"

#include "agree.pb-c.h"
#include "memtable.h"
#include "shell_client.h"
#include "simple_kv.pb-c.h"

enum { ENTRY_PUT = 'P', ENTRY_DELETE = 'D' };

static enum status append(uint8_t kind, struct slice key, struct slice value, struct error *error) {
    SimpleKvPair pair = SIMPLE_KV_PAIR__INIT;
    AgreeSay say = AGREE_SAY__INIT;
    struct buf entry = BUF_INIT;
    struct slice reply;
    pair.key = rpc_bytes(key);
    pair.value = rpc_bytes(value);
    buf_append_byte(&entry, kind);
    buf_append_slice(&entry, shell_pack(&pair.base));
    say.line = rpc_bytes(buf_slice(&entry));
    enum status status = shell_call(AGREE_METHOD__AGREE_SAY, &say.base, RPC_ONCE, &reply, error);
    buf_deinit(&entry);
    return status;
}

static enum status replay(struct memtable *table, struct error *error) {
    struct slice bytes;
    TRY(shell_call(AGREE_METHOD__AGREE_READ, NULL, RPC_IDEMPOTENT, &bytes, error));
    const AgreeReply *log = shell_unpack(&agree_reply__descriptor, bytes, error);
    if (log == NULL) return STATUS_CORRUPT;
    for (size_t i = 0; i < log->n_lines; i++) {
        struct slice entry = rpc_slice(log->lines[i]);
        if (entry.len == 0) continue;
        const SimpleKvPair *pair =
            shell_unpack(&simple_kv_pair__descriptor, slice_from(entry, 1), error);
        if (pair == NULL) return STATUS_CORRUPT;
        if (entry.data[0] == ENTRY_DELETE)
            memtable_remove(table, rpc_slice(pair->key));
        else
            TRY(memtable_put(table, rpc_slice(pair->key), rpc_slice(pair->value)));
    }
    return STATUS_OK;
}

static enum status put(void *arg, struct slice key, struct slice value, struct error *error) {
    (void)arg;
    return append(ENTRY_PUT, key, value, error);
}

static enum status delete_key(void *arg, struct slice key, struct error *error) {
    (void)arg;
    return append(ENTRY_DELETE, key, SLICE_EMPTY, error);
}

static enum status get(void *arg, struct slice key, struct buf *value, struct error *error) {
    struct memtable *table = memtable_new(&(struct memtable_options){0});
    struct slice found;
    (void)arg;
    enum status status = replay(table, error);
    if (status == STATUS_OK && !memtable_get(table, key, &found)) status = STATUS_NOT_FOUND;
    if (status == STATUS_OK) buf_append_slice(value, found);
    memtable_free(table);
    return status;
}

static enum status scan(void *arg, struct slice start, struct slice end, prompt_visitor *visit,
                        void *visit_arg, struct error *error) {
    struct memtable *table = memtable_new(&(struct memtable_options){0});
    (void)arg;
    enum status status = replay(table, error);
    if (status == STATUS_OK) memtable_scan(table, start, end, visit, visit_arg);
    memtable_free(table);
    return status;
}

const struct prompt_store log_keys = {
    .put = put, .get = get, .delete_key = delete_key, .scan = scan};
