/* leader_draw.c - the counters of windows, and the command that draws from them. */
#include "leader_draw.h"

#include <uthash.h>

#include "leader_internal.h"
#include "mem.h"

/* Writers close an idle window much sooner than this. */
#define COUNTER_LIFETIME_NS (60 * NS_PER_S)

struct draw_counter {
    struct buf key;
    hlc_timestamp version; /* of the row */
    uint32_t left;         /* values of that version's window */
    bool is_closed;
    uint32_t next_window; /* announced for the following version */
    uint64_t used_ns;
    UT_hash_handle hh;
};

static void remove_unused_before(struct leader_draws *draws, uint64_t limit_ns) {
    struct draw_counter *counter, *next;
    HASH_ITER(hh, draws->counters, counter, next) {
        if (counter->used_ns >= limit_ns) continue;
        HASH_DELETE(hh, draws->counters, counter);
        buf_deinit(&counter->key);
        mem_free(counter);
    }
}

void leader_draws_forget(struct leader_draws *draws) { remove_unused_before(draws, UINT64_MAX); }

/* Returns the counter of the row's newest version. A new counter has no values left. */
static struct draw_counter *counter_of(struct evaluation *evaluation, struct slice key,
                                       hlc_timestamp version) {
    struct leader_draws *draws = evaluation->command->context;
    uint64_t now_ns = evaluation_now_ns(evaluation);
    if (draws->term != evaluation->term) leader_draws_forget(draws);
    draws->term = evaluation->term;

    struct draw_counter *counter;
    HASH_FIND(hh, draws->counters, key.data, (unsigned)key.len, counter);
    if (counter == NULL) {
        if (now_ns > COUNTER_LIFETIME_NS) remove_unused_before(draws, now_ns - COUNTER_LIFETIME_NS);
        counter = MEM_NEW(struct draw_counter);
        buf_append_slice(&counter->key, key);
        HASH_ADD_KEYPTR(hh, draws->counters, counter->key.data, (unsigned)key.len, counter);
    }
    if (counter->version != version) {
        counter->version = version;
        counter->left = counter->next_window;
        counter->next_window = 0;
        counter->is_closed = false;
    }
    counter->used_ns = now_ns;
    return counter;
}

static enum status draw_declare(struct evaluation *evaluation, struct error *error) {
    TRY(leader_decode(evaluation, &cairn__txn_draw__descriptor, error));
    const Cairn__TxnDraw *request = evaluation->decoded;
    TRY(mvcc_check_key(rpc_slice(request->key), error));
    evaluation->needs_barrier = true;
    declaration_add(evaluation, span_point(STORE_SPACE_DATA, rpc_slice(request->key)), SPAN_READ);
    return STATUS_OK;
}

static void draw(struct evaluation *evaluation, const struct mvcc_version *newest) {
    const Cairn__TxnDraw *request = evaluation->decoded;
    struct draw_counter *counter =
        counter_of(evaluation, rpc_slice(request->key), newest->timestamp);
    Cairn__TxnDrawReply reply = CAIRN__TXN_DRAW_REPLY__INIT;
    if (newest->found) reply.value = rpc_bytes(newest->value);
    reply.left = counter->left;
    reply.taken = !counter->is_closed && request->count <= counter->left;
    if (reply.taken)
        counter->left -= request->count;
    else
        counter->is_closed = true;
    if (request->next_window > 0) counter->next_window = request->next_window;
    rpc_pack(evaluation->reply, &reply.base);
}

static enum status draw_evaluate(struct evaluation *evaluation, struct error *error) {
    const Cairn__TxnDraw *request = evaluation->decoded;
    struct mvcc_points points;
    struct mvcc_version newest;
    mvcc_points_init(&points, &evaluation->reader);
    enum status status =
        mvcc_points_read(&points, rpc_slice(request->key), HLC_MAX, &newest, error);
    if (status == STATUS_OK && !evaluation->rehearsal) draw(evaluation, &newest);
    mvcc_points_deinit(&points);
    return status;
}

void leader_draws_register(struct leader_draws *draws, struct store *store) {
    *draws = (struct leader_draws){
        .command = {TXN_DRAW, COMMAND_LOCK, "txn_draw", draws, draw_declare, draw_evaluate}};
    store_register(store, &draws->command);
}
