/* store_held.c - latches that outlive their command: those of transactions over several ranges,
 * from the moment they are prepared until they are decided. */
#include "store_held.h"

#include <assert.h>

#include "latch_list.h"
#include "mem.h"
#include "store_internal.h"

static struct held_latches *add(struct store *store, struct txn_id txn) {
    struct held_latches *held = MEM_NEW(struct held_latches);
    held->txn = txn;
    held->since_ns = held->touched_ns = env_now_ns(store->env);
    held->next = store->held;
    if (store->held != NULL) store->held->prev = held;
    store->held = held;
    store->held_count++;
    return held;
}

void store_held_count_in(struct store *store, struct store_held_usage *usage) {
    store->usage = usage;
}

static void count_memory(struct store *store, struct held_latches *held) {
    held->size_bytes = held->arena.used_bytes + held->memo_arena.used_bytes +
                       held->guard.count * sizeof(struct latch);
    if (store->usage != NULL) store->usage->size_bytes += held->size_bytes;
}

void evaluation_count_decision(struct evaluation *evaluation) {
    struct operation *operation = evaluation->operation;
    operation->counted_in = &operation->store->usage->decisions;
    ++*operation->counted_in;
}

/* The latches are not copied: there may be thousands. So they take the operation's memory along,
 * where their keys lie. */
void held_latches_keep(struct operation *operation) {
    struct latch_guard *guard = &operation->guard;
    struct held_latches *held = add(operation->store, operation->holder);
    held->arena = operation->arena;
    held->memo = operation->memo;
    held->latches = guard->latches;
    latches_hand_over(guard, operation->released, &held->guard);
    count_memory(operation->store, held);
    latches_release(&operation->store->latches, guard);
    arena_init(&operation->arena, 0);
    guard->latches = NULL;
    guard->count = operation->latch_capacity = 0;
}

/* The others can only be those of an earlier leadership, on their way out. Nobody reads before they
 * are gone. */
static void ignore_grant(struct latch_guard *guard) { (void)guard; }

void store_hold(struct store *store, struct txn_id txn, hlc_timestamp above, uint64_t rank,
                const struct latch *spans, size_t count) {
    struct held_latches *held = add(store, txn);
    held->is_inherited = true;
    arena_init(&held->arena, 0);
    held->latches = held->guard.latches = mem_zalloc(count * sizeof *held->latches);
    held->guard.count = count;
    for (size_t i = 0; i < count; i++)
        held->guard.latches[i] = latch_copy(&spans[i], &held->arena);
    held->guard.granted = ignore_grant;
    held->guard.above = above;
    held->guard.rank = rank;
    (void)latches_acquire(&store->latches, &held->guard);
}

static void release(struct store *store, struct held_latches *held) {
    if (held->prev != NULL)
        held->prev->next = held->next;
    else
        store->held = held->next;
    if (held->next != NULL) held->next->prev = held->prev;
    store->held_count--;
    latches_release(&store->latches, &held->guard);
    latches_release(&store->latches, &held->borders);
    if (store->usage != NULL) store->usage->size_bytes -= held->size_bytes;
    arena_deinit(&held->arena);
    arena_deinit(&held->memo_arena);
    mem_free(held->latches);
    mem_free(held);
}

static struct held_latches *find_held(const struct store *store, struct txn_id txn) {
    struct held_latches *held = store->held;
    while (held != NULL && !txn_id_equal(held->txn, txn))
        held = held->next;
    return held;
}

void store_held_set_memo(struct store *store, struct txn_id txn, const void *memo,
                         struct arena arena) {
    struct held_latches *held = find_held(store, txn);
    assert(held != NULL && held->size_bytes == 0);
    held->memo = memo;
    held->memo_arena = arena;
    count_memory(store, held);
}

bool evaluation_finds_held(const struct evaluation *evaluation, struct txn_id txn,
                           const void **memo) {
    assert(!evaluation->rehearsal);
    const struct held_latches *held = find_held(evaluation->operation->store, txn);
    *memo = held ? held->memo : NULL;
    return held != NULL;
}

bool store_held_is_settled(const struct store *store) {
    return store->leads && store->request_count == 0 && store->owed_count == 0;
}

const struct latch_guard *store_held_guard(const struct store *store, struct txn_id txn) {
    const struct held_latches *held = find_held(store, txn);
    return held ? &held->guard : NULL;
}

bool store_held_any(const struct store *store, store_held_test test, const void *arg) {
    for (const struct held_latches *held = store->held; held != NULL; held = held->next)
        if (held->memo && test(held->memo, held->guard.rank == 0, arg)) return true;
    for (const struct operation *o = store->first; o != NULL; o = o->next)
        if (o->state == OPERATION_PROPOSED && txn_id_is_set(o->holder) && o->memo &&
            test(o->memo, false, arg))
            return true;
    return false;
}

void store_held_touch(struct store *store, struct txn_id txn) {
    struct held_latches *held = find_held(store, txn);
    if (held != NULL) held->touched_ns = env_now_ns(store->env);
}

uint64_t store_held_idle_ns(const struct store *store, struct txn_id txn) {
    for (const struct operation *operation = store->first; operation; operation = operation->next)
        if (operation->state == OPERATION_PROPOSED && txn_id_equal(operation->decided, txn))
            return 0;
    const struct held_latches *held = find_held(store, txn);
    return held != NULL ? env_now_ns(store->env) - held->touched_ns : 0;
}

void held_latches_drop_rank(struct store *store, struct txn_id txn) {
    struct held_latches *held = find_held(store, txn);
    if (held != NULL) held->guard.rank = held->guard.oldest_ahead = 0;
}

/* Whoever moves a border latches all of the range's own keys, and so this one, which is never
 * written. */
struct held_latches *held_latches_keep_borders(struct store *store, struct txn_id txn) {
    struct held_latches *held = find_held(store, txn);
    if (!held || held->borders.active) return NULL;
    uint8_t *key = arena_alloc(&held->arena, STORE_LOCAL_KEY_BYTES);
    struct latch *latch = ARENA_NEW(&held->arena, struct latch);
    latch->span = span_point(STORE_SPACE_LOCAL, store_local_key(store->options.range, 'h', key));
    latch->access = SPAN_READ;
    held->borders = (struct latch_guard){.latches = latch, .count = 1, .granted = ignore_grant};
    return latches_acquire(&store->latches, &held->borders) ? held : NULL;
}

void held_latches_release(struct store *store, struct txn_id txn) {
    struct held_latches *held = find_held(store, txn);
    if (held != NULL) release(store, held);
}

uint64_t store_undecided_ns(const struct store *store) {
    uint64_t now_ns = env_now_ns(store->env), oldest_ns = now_ns;
    for (const struct held_latches *held = store->held; held != NULL; held = held->next)
        if (held->since_ns < oldest_ns) oldest_ns = held->since_ns;
    return now_ns - oldest_ns;
}

/* A large transaction has millions of latches: too many to remove one by one in a turn. */
void held_latches_release_all(struct store *store) {
    if (store->held == NULL) return;
    struct latch_guard **granted = mem_alloc(store->held_count * sizeof(*granted));
    size_t count = 0;
    for (struct held_latches *held = store->held; held != NULL; held = held->next)
        if (held->guard.active && held->guard.blockers == 0) granted[count++] = &held->guard;
    latches_release_many(&store->latches, granted, count);
    mem_free(granted);
    while (store->held != NULL)
        release(store, store->held);
}
