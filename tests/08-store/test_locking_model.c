/* test_locking_model.c - latches and locks against lists in order of arrival. */
#include "latch_holder.h"
#include "lock_desk.h"
#include "property.h"

enum { GUARDS = 24, LETTERS = 6 };

struct modelled_guard {
    struct holder holder;
    unsigned keys[HOLDER_LATCHES]; /* of each latch: a bit for each letter of each space */
    int grants;
    bool is_active;
};

struct latch_model {
    struct latches latches;
    struct modelled_guard guards[GUARDS];
    size_t count;
};

static void count_grant(struct latch_guard *guard) {
    ((struct modelled_guard *)guard->arg)->grants++;
}

/* The letters from `first` to `last`; LETTERS as `last` stands for no upper bound. */
static void add_latch(struct latch_model *model, uint8_t space, size_t first, size_t last,
                      enum span_access access) {
    static const char letters[] = "abcdefgh";
    struct modelled_guard *guard = &model->guards[model->count];
    struct span span = span_range(space, slice_of(&letters[first], 1),
                                  slice_of(&letters[last + 1], last < LETTERS));
    span.point = first == last;
    guard->keys[guard->holder.guard.count] = ((2u << last) - (1u << first)) << 8 * space;
    holder_add_span(&guard->holder, span, access);
    note("guard %c %s %s%s%s in space %d", (int)('A' + model->count),
         access == SPAN_READ ? "reads" : "writes", quoted(span.start), span.point ? "" : " up to ",
         span.point       ? ""
         : last < LETTERS ? quoted(span.end)
                          : "the end",
         space);
}

static size_t count_blockers(const struct latch_model *model, const struct modelled_guard *guard) {
    size_t blockers = 0;
    for (const struct modelled_guard *earlier = model->guards; earlier < guard; earlier++)
        for (size_t i = 0; earlier->is_active && i < earlier->holder.guard.count; i++)
            for (size_t j = 0; j < guard->holder.guard.count; j++)
                blockers += (earlier->keys[i] & guard->keys[j]) != 0 &&
                            (earlier->holder.latches[i].access == SPAN_WRITE ||
                             guard->holder.latches[j].access == SPAN_WRITE);
    return blockers;
}

static void check_guards(const struct latch_model *model) {
    size_t waiting = 0;
    for (size_t i = 0; i < model->count; i++) {
        const struct modelled_guard *guard = &model->guards[i];
        if (!guard->is_active) continue;
        size_t blockers = count_blockers(model, guard);
        assert_holds(2, guard->holder.guard.blockers == blockers,
                     "guard %c should have %zu blockers, not %zu", (int)('A' + i), blockers,
                     guard->holder.guard.blockers);
        assert_holds(1, guard->grants == (blockers == 0),
                     "guard %c has %zu blockers, and was granted %d times", (int)('A' + i),
                     blockers, guard->grants);
        waiting += blockers > 0;
    }
    const struct latches *latches = &model->latches;
    assert_model(2, waiting, latches->waiting);
}

static void acquire(struct latch_model *model) {
    struct modelled_guard *guard = &model->guards[model->count++];
    guard->holder.guard.granted = count_grant;
    guard->holder.guard.arg = guard;
    guard->is_active = true;
    guard->grants += latches_acquire(&model->latches, &guard->holder.guard);
    check_guards(model);
}

static void release(struct latch_model *model, size_t i) {
    note("guard %c is released", (int)('A' + i));
    model->guards[i].is_active = false;
    latches_release(&model->latches, &model->guards[i].holder.guard);
    check_guards(model);
}

RANDOM_TEST("locks.2", 2, the_guards_of_the_worked_trace_have_the_blockers_that_the_lesson_shows) {
    static const size_t blockers[][2] = {{2, 1}, {1, 1}, {0, 1}, {0, 0}}; /* of C and D */
    struct latch_model model = {0};
    latches_init(&model.latches);
    for (size_t i = 0; i < 4; i++) {
        add_latch(&model, 1, i == 1 ? 0 : 2, i == 1 ? 5 : 2, i == 2 ? SPAN_WRITE : SPAN_READ);
        acquire(&model);
    }
    for (size_t i = 0; i < 4; i++) {
        assert_int_equal(blockers[i][0], model.guards[2].holder.guard.blockers);
        assert_int_equal(blockers[i][1], model.guards[3].holder.guard.blockers);
        release(&model, i);
    }
}

PROPERTY_TEST("locks.2", 2, a_guard_waits_for_exactly_the_earlier_latches_that_conflict, 300) {
    struct latch_model model = {0};
    latches_init(&model.latches);
    while (draw_more(model.count, GUARDS)) {
        for (size_t i = 0, count = 1 + draw_below(HOLDER_LATCHES); i < count; i++) {
            uint8_t space = draw_chance(15) ? 2 : 1;
            size_t first = draw_below(LETTERS);
            size_t last = draw_chance(35) ? first + 1 + draw_below(LETTERS - first) : first;
            add_latch(&model, space, first, last, draw_bool() ? SPAN_READ : SPAN_WRITE);
        }
        acquire(&model);
        size_t chosen = draw_below(model.count);
        if (draw_bool() && model.guards[chosen].is_active) release(&model, chosen);
    }
    for (size_t i = 0; i < model.count; i++)
        if (model.guards[i].is_active) release(&model, i);
}

/* ---- locks ---------------------------------------------------------------------------------- */

enum { TXNS = 5, KEYS = 4, REQUESTS = 40 };
static const char *const key_names[KEYS] = {"anna", "bert", "carl", "dora"};

struct lock_model {
    struct desk desk;
    size_t holders[KEYS]; /* 0: none */
    struct {
        size_t txn, key;
        enum status status; /* WOULD_BLOCK: it is in its queue */
    } requests[REQUESTS];   /* those that were queued, as desk.waiters */
    size_t count;
};

static bool waits(const struct lock_model *model, size_t i) {
    return model->requests[i].status == STATUS_WOULD_BLOCK;
}

/* Builds the waits-for graph and its transitive closure. */
static bool has_cycle(const struct lock_model *model) {
    unsigned awaited[TXNS + 1] = {0};
    for (size_t i = 0; i < model->count; i++) {
        size_t txn = model->requests[i].txn, key = model->requests[i].key;
        if (waits(model, i)) awaited[txn] |= 1u << model->holders[key];
        for (size_t j = 0; j < i && waits(model, i); j++)
            if (waits(model, j) && model->requests[j].key == key && model->requests[j].txn != txn)
                awaited[txn] |= 1u << model->requests[j].txn;
    }
    for (size_t via = 1; via <= TXNS; via++)
        for (size_t txn = 1; txn <= TXNS; txn++)
            if (awaited[txn] >> via & 1) awaited[txn] |= awaited[via];
    for (size_t txn = 1; txn <= TXNS; txn++)
        if (awaited[txn] >> txn & 1) return true;
    return false;
}

static void request_lock(struct lock_model *model, size_t txn, size_t key) {
    size_t i = model->count++;
    enum status expected = STATUS_WOULD_BLOCK;
    if (model->holders[key] == 0) model->holders[key] = txn;
    model->requests[i].txn = txn;
    model->requests[i].key = key;
    model->requests[i].status = STATUS_WOULD_BLOCK;
    if (model->holders[key] == txn)
        expected = STATUS_OK;
    else if (has_cycle(model))
        expected = STATUS_DEADLOCK;
    note("transaction %zu requests %s", txn, key_names[key]);
    enum status answer = desk_ask(&model->desk, txn, key_names[key], &model->desk.waiters[i]);
    assert_status(expected, answer);
    if (expected != STATUS_WOULD_BLOCK) model->count--;
}

/* Returns the keys that have passed to a waiter, as a mask. */
static unsigned release_locks(struct lock_model *model, size_t txn, uint64_t now_ns) {
    unsigned passed = 0;
    for (size_t key = 0; key < KEYS; key++)
        if (model->holders[key] == txn) model->holders[key] = 0;
    for (size_t i = 0; i < model->count; i++) {
        size_t waiter = model->requests[i].txn, key = model->requests[i].key;
        if (waits(model, i) && waiter == txn) model->requests[i].status = STATUS_CANCELLED;
        if (!waits(model, i) || (model->holders[key] != 0 && model->holders[key] != waiter))
            continue;
        model->holders[key] = waiter;
        model->requests[i].status = STATUS_OK;
        passed |= 1u << key;
    }
    note("transaction %zu releases its locks", txn);
    lock_table_release(model->desk.table, desk_id(txn), now_ns);
    return passed;
}

static bool has_its_holder(const struct lock_model *model, size_t key) {
    return lock_table_holds(model->desk.table, desk_id(model->holders[key]),
                            slice_of_string(key_names[key]));
}

static void check_locks(const struct lock_model *model) {
    const struct lock_table *table = model->desk.table;
    size_t held = 0, waiting = 0;
    for (size_t key = 0; key < KEYS; key++) {
        held += model->holders[key] != 0;
        assert_holds(1, model->holders[key] == 0 || has_its_holder(model, key),
                     "transaction %zu should hold %s", model->holders[key], key_names[key]);
    }
    for (size_t i = 0; i < model->count; i++) {
        const struct waiter *waiter = &model->desk.waiters[i];
        enum status status = waiter->answers > 0 ? waiter->status : STATUS_WOULD_BLOCK;
        assert_holds(1, status == model->requests[i].status && waiter->answers <= 1,
                     "a request of transaction %zu for %s should be at %s, but is at %s after %d "
                     "calls of done",
                     model->requests[i].txn, key_names[model->requests[i].key],
                     status_name(model->requests[i].status), status_name(status), waiter->answers);
        waiting += waits(model, i);
    }
    assert_model(1, held, lock_table_locks(table));
    assert_model(1, waiting, lock_table_waiters(table));
}

PROPERTY_TEST("locks.4", 2, a_request_is_rejected_exactly_if_it_would_close_a_cycle, 500) {
    const uint64_t late_ns = UINT64_C(1) << 40;
    struct lock_model model = {0};
    desk_open(&model.desk, KEYS);
    for (size_t i = 0; draw_more(i, REQUESTS); i++) {
        size_t txn = 1 + draw_below(TXNS);
        if (draw_chance(15))
            release_locks(&model, txn, 0);
        else
            request_lock(&model, txn, draw_below(KEYS));
        check_locks(&model);
    }
    unsigned passed = release_locks(&model, 1 + draw_below(TXNS), late_ns);
    check_locks(&model);
    lock_table_expire(model.desk.table, late_ns + DESK_TIMEOUT_NS - 1);
    for (size_t key = 0; key < KEYS; key++)
        assert_holds(0, !(passed >> key & 1) || has_its_holder(&model, key),
                     "transaction %zu loses %s less than a timeout after it got it: see heard_ns",
                     model.holders[key], key_names[key]);
    desk_close(&model.desk);
}
