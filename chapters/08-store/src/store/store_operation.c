/* store_operation.c - the operations of a store: their memory, which is used again, and what must
 * hold of all that are under way. What they do begins in store_execute.c. */
#include <assert.h>

#include "mem.h"
#include "store_internal.h"

enum { OPERATION_POOL_MAX = 1024, KEEP_BYTES = 64 * 1024 /* of a buffer in the pool */ };

/* ---- memory --------------------------------------------------------------------------------- */

struct operation *operation_take(struct store *store) {
    struct operation *operation = store->pool;
    if (operation != NULL) {
        store->pool = operation->ready_next;
        store->pool_count--;
    } else {
        operation = MEM_NEW(struct operation);
        arena_init(&operation->arena, 0);
        write_batch_init(&operation->batch);
    }
    operation->store = store;
    operation->state = OPERATION_NEW;
    operation->prev = store->last;
    operation->next = NULL;
    if (store->last != NULL)
        store->last->next = operation;
    else
        store->first = operation;
    store->last = operation;
    return operation;
}

void operation_leave(struct operation *operation) {
    struct store *store = operation->store;
    if (operation->counted_in != NULL) --*operation->counted_in;
    operation->counted_in = NULL;
    if (operation->prev != NULL)
        operation->prev->next = operation->next;
    else
        store->first = operation->next;
    if (operation->next != NULL)
        operation->next->prev = operation->prev;
    else
        store->last = operation->prev;
}

static void operation_destroy(struct operation *operation) {
    arena_deinit(&operation->arena);
    buf_deinit(&operation->reply);
    write_batch_deinit(&operation->batch);
    mem_free(operation->guard.latches);
    mem_free(operation);
}

static void shrink(struct buf *buf) {
    if (buf->capacity > KEEP_BYTES)
        buf_deinit(buf);
    else
        buf_clear(buf);
}

void operation_recycle(struct operation *operation) {
    struct store *store = operation->store;
    if (store->pool_count >= OPERATION_POOL_MAX || operation->latch_capacity > 256) {
        operation_destroy(operation);
        return;
    }
    arena_reset(&operation->arena);
    shrink(&operation->reply);
    write_batch_clear(&operation->batch);
    shrink(&operation->batch.bytes);
    operation->guard.count = 0;
    operation->wanted = NULL;
    operation->effects = NULL;
    operation->is_early = operation->is_closed_read = false;
    operation->lane_runs = operation->redatings = 0;
    operation->stamp = 0;
    operation->guard.above = operation->guard.rank = 0;
    operation->ready_next = store->pool;
    store->pool = operation;
    store->pool_count++;
}

void operations_free_pool(struct store *store) {
    while (store->pool != NULL) {
        struct operation *operation = store->pool;
        store->pool = operation->ready_next;
        operation_destroy(operation);
    }
    store->pool_count = 0;
}

/* ---- invariants ----------------------------------------------------------------------------- */

/* What it waited for is there, or will not come: it is in the ready list. */
static bool is_ready(const struct operation *operation) {
    switch (operation->state) {
    case OPERATION_LATCHED:
    case OPERATION_DATED:
    case OPERATION_SETTLED:
    case OPERATION_PROVEN:
    case OPERATION_WATCHED:
    case OPERATION_LOCKED:
    case OPERATION_CONFIRMED:
    case OPERATION_FAILED:
        return true;
    default:
        return false;
    }
}

static void check_operation(const struct operation *operation) {
    const struct latch_guard *guard = &operation->guard;
    bool write = operation->evaluation.command->kind == COMMAND_WRITE;
    enum operation_state state = operation->state;
    assert(state != OPERATION_NEW && state != OPERATION_DONE);
    /* Store invariant 2: from evaluation to apply it has what it asked for. */
    if (state == OPERATION_LATCHING)
        assert(write && guard->active && guard->blockers > 0);
    else if (state != OPERATION_FAILED && state != OPERATION_LANE)
        assert(guard->active == write && guard->blockers == 0);
    assert((operation->watch.link != NULL) == (state == OPERATION_WATCHING));
    assert((operation->ticket_wait.at != NULL) ==
           (state == OPERATION_DATING || state == OPERATION_SETTLING));
    if (state == OPERATION_PROPOSED) assert(write && operation->batch.count > 0);
    if (env_timer_started(&operation->deadline))
        assert(state == OPERATION_LATCHING || state == OPERATION_LOCKING ||
               operation->ticket_wait.at != NULL || state == OPERATION_WATCHING ||
               is_ready(operation));
    assert((operation->snapshot != NULL) == (state == OPERATION_LANE));
}

void operations_check_invariants(const struct store *store) {
    size_t count = 0, bytes = 0, ready = 0;
    for (const struct operation *o = store->first; o != NULL; o = o->next) {
        check_operation(o);
        count++;
        bytes += o->payload_bytes;
        if (is_ready(o)) ready++;
    }
    assert(count == store->request_count && bytes == store->request_bytes);
    for (const struct operation *o = store->ready_first; o != NULL; o = o->ready_next) {
        assert(is_ready(o));
        ready--;
    }
    assert(ready == 0);
}
