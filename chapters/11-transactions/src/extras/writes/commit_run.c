/* commit_run.c - encodes and decodes the writes of a run. */
#include "commit_run.h"

#include <assert.h>

#include "codec.h"
#include "rpc.h"

enum { DELETED = 1, MUST_BE_ABSENT = 2, SKIP = 4, ALL_FLAGS = DELETED | MUST_BE_ABSENT | SKIP };
enum {
    ENCODED_WRITE_BYTES_MIN = 3,
    WRITES_MAX = RPC_UNPACK_MAX_BYTES / (sizeof(Cairn__TxnWrite) + sizeof(Cairn__TxnWrite *))
};

void commit_run_begin(struct buf *run, size_t count) {
    assert(run->len == 0);
    put_varint(run, count);
}

void commit_run_add(struct buf *run, const Cairn__TxnWrite *write) {
    put_u8(run, (uint8_t)((write->deleted ? DELETED : 0) |
                          (write->must_be_absent ? MUST_BE_ABSENT : 0) | (write->skip ? SKIP : 0)));
    put_bytes(run, rpc_slice(write->key));
    put_bytes(run, rpc_slice(write->value));
}

static bool read_write(struct reader *run, Cairn__TxnWrite *write) {
    uint8_t flags = get_u8(run);
    *write = (Cairn__TxnWrite)CAIRN__TXN_WRITE__INIT;
    write->deleted = (flags & DELETED) != 0;
    write->must_be_absent = (flags & MUST_BE_ABSENT) != 0;
    write->skip = (flags & SKIP) != 0;
    write->key = rpc_bytes(get_bytes(run));
    write->value = rpc_bytes(get_bytes(run));
    return reader_ok(run) && (flags & ~ALL_FLAGS) == 0;
}

static bool expand_run(Cairn__TxnCommit *commit, struct arena *arena) {
    struct reader run = reader_of(rpc_slice(commit->run));
    uint64_t count = get_varint(&run);
    if (commit->n_writes > 0 || count > WRITES_MAX || count > run.len / ENCODED_WRITE_BYTES_MIN)
        return false;
    Cairn__TxnWrite *writes = arena_alloc(arena, count * sizeof(*writes));
    commit->writes = ARENA_ARRAY(arena, Cairn__TxnWrite *, count);
    commit->n_writes = count;
    for (size_t i = 0; i < count; i++) {
        if (!read_write(&run, &writes[i])) return false;
        commit->writes[i] = &writes[i];
    }
    return reader_done(&run);
}

Cairn__TxnCommit *commit_unpack(struct slice bytes, struct arena *arena) {
    Cairn__TxnCommit *commit =
        (Cairn__TxnCommit *)rpc_unpack(&cairn__txn_commit__descriptor, bytes, arena);
    if (commit == NULL || commit->run.len == 0) return commit;
    return expand_run(commit, arena) ? commit : NULL;
}

void commit_repack(struct buf *out, const Cairn__TxnCommit *commit) {
    Cairn__TxnCommit packed = *commit;
    struct buf run = BUF_INIT;
    if (commit->run.len > 0) {
        buf_reserve(&run, commit->run.len);
        commit_run_begin(&run, commit->n_writes);
        for (size_t i = 0; i < commit->n_writes; i++)
            commit_run_add(&run, commit->writes[i]);
        packed.run = rpc_bytes(buf_slice(&run));
        packed.n_writes = 0;
    }
    rpc_pack(out, &packed.base);
    buf_deinit(&run);
}
