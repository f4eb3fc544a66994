/* test_latch.c - latches: conflicts, fairness, and a model of the interval tree. */
#include "latch.h"

#include "harness.h"
#include "latch_holder.h"
#include "mem.h"

static void expect_granted(const struct holder *holder, const char *who, const char *though) {
    if (!holder->granted) fail_msg("%s waits, though %s", who, though);
}

static void expect_waiting(const struct holder *holder, const char *who, const char *though) {
    if (holder->granted) fail_msg("%s is granted, though %s", who, though);
}

/* With one latch; `end` NULL: on one key. */
static void ask_for(struct latches *latches, struct holder *holder, const char *start,
                    const char *end, enum span_access access) {
    *holder = (struct holder){0};
    holder_add(holder, start, end, access);
    holder->granted = latches_acquire(latches, &holder->guard);
}

static void let_go(struct latches *latches, struct holder *holder) {
    latches_release(latches, &holder->guard);
}

/* ---- who has to wait ------------------------------------------------------------------------- */

TEST("locks.1", 1, a_writer_shares_its_key_with_nobody) {
    static const char *const names[] = {
        [SPAN_READ] = "a reader of k", [SPAN_WRITE] = "a writer of k"};
    static const enum span_access pairs[][2] = {
        {SPAN_WRITE, SPAN_WRITE}, {SPAN_READ, SPAN_WRITE}, {SPAN_WRITE, SPAN_READ}};
    for (size_t i = 0; i < ARRAY_LEN(pairs); i++) {
        struct latches latches;
        struct holder first, second;
        latches_init(&latches);
        ask_for(&latches, &first, "k", NULL, pairs[i][0]);
        ask_for(&latches, &second, "k", NULL, pairs[i][1]);
        if (second.granted)
            fail_msg("%s is granted, though %s has its latch", names[pairs[i][1]],
                     names[pairs[i][0]]);
    }
}

/* So many that the search cannot step over all readers, whatever shape the tree has. */
TEST("locks.1", 0, readers_share_a_key_and_writers_of_other_keys_are_not_in_their_way) {
    static const char *const keys[] = {"a", "b", "c", "d", "e", "f", "g", "h", "i", "j", "k", "l"};
    struct latches latches;
    struct holder first[ARRAY_LEN(keys)], second[ARRAY_LEN(keys)];
    latches_init(&latches);
    for (size_t n = 0; n < ARRAY_LEN(keys); n++) {
        size_t i = n * 5 % ARRAY_LEN(keys);
        ask_for(&latches, &first[i], keys[i], NULL, i % 2 == 0 ? SPAN_READ : SPAN_WRITE);
        if (!first[i].granted)
            fail_msg("a latch on %s waits, though all others are on other keys", keys[i]);
    }
    for (size_t i = 0; i < ARRAY_LEN(keys); i += 2) {
        ask_for(&latches, &second[i], keys[i], NULL, SPAN_READ);
        expect_granted(&second[i], "a reader", "only another reader has that key");
    }
}

TEST("locks.1", 1, a_range_ends_before_its_end) {
    struct latches latches;
    struct holder range, at_end, last, before;
    latches_init(&latches);
    ask_for(&latches, &range, "b", "d", SPAN_WRITE);
    ask_for(&latches, &at_end, "d", NULL, SPAN_WRITE);
    ask_for(&latches, &before, "a", "b", SPAN_WRITE);
    ask_for(&latches, &last, "czz", NULL, SPAN_WRITE);
    expect_granted(&at_end, "a writer of d", "the latch on [b, d) ends before d");
    expect_granted(&before, "a writer of [a, b)", "it ends where the latch on [b, d) begins");
    expect_waiting(&last, "a writer of czz", "a writer has all of [b, d)");
}

TEST("locks.1", 0, the_latches_of_one_guard_do_not_conflict_with_each_other) {
    struct latches latches;
    struct holder both = {0};
    latches_init(&latches);
    holder_add(&both, "a", "z", SPAN_READ);
    holder_add(&both, "k", NULL, SPAN_WRITE);
    assert_true(holder_acquire(&latches, &both));
}

/* ---- who is next ----------------------------------------------------------------------------- */

TEST("locks.2", 1, a_writer_waits_for_all_readers_of_its_key) {
    struct latches latches;
    struct holder a, b, writer;
    latches_init(&latches);
    ask_for(&latches, &a, "k", NULL, SPAN_READ);
    ask_for(&latches, &b, "a", "z", SPAN_READ);
    ask_for(&latches, &writer, "k", NULL, SPAN_WRITE);
    let_go(&latches, &a);
    expect_waiting(&writer, "a writer of k", "only one of the two readers has released its latch");
    let_go(&latches, &b);
    expect_granted(&writer, "a writer of k", "both readers have released their latches");
}

TEST("locks.2", 2, a_reader_does_not_overtake_a_writer_that_waits) {
    struct latches latches;
    struct holder first, writer, late;
    latches_init(&latches);
    ask_for(&latches, &first, "k", NULL, SPAN_READ);
    ask_for(&latches, &writer, "k", NULL, SPAN_WRITE);
    ask_for(&latches, &late, "k", NULL, SPAN_READ);
    expect_waiting(&late, "a reader of k", "a writer waits for k and came first");
    let_go(&latches, &first);
    expect_granted(&writer, "a writer of k", "the reader ahead of it has released its latch");
    expect_waiting(&late, "a reader of k", "the writer has k now");
    let_go(&latches, &writer);
    expect_granted(&late, "a reader of k", "the writer has released its latch");
}

TEST("locks.2", 2, one_that_gives_up_waiting_frees_those_behind_it_and_nobody_ahead) {
    struct latches latches;
    struct holder first, second, quitter, late;
    latches_init(&latches);
    ask_for(&latches, &first, "k", NULL, SPAN_WRITE);
    ask_for(&latches, &second, "k", NULL, SPAN_WRITE);
    ask_for(&latches, &quitter, "k", "m", SPAN_WRITE);
    ask_for(&latches, &late, "l", NULL, SPAN_READ);
    let_go(&latches, &quitter);
    expect_waiting(&second, "the second writer of k",
                   "the first still has it: the cancelled guard came after both");
    expect_granted(&late, "a reader of l", "the only one ahead of it was cancelled");
    if (latches.waiting != 1)
        fail_msg("one guard waits, but latches->waiting says %zu", latches.waiting);
}

TEST("locks.2", 0, everybody_in_a_range_is_granted_when_its_writer_lets_go) {
    static const char *const keys[] = {"e", "b", "h", "c", "g", "d", "f", "i"};
    struct latches latches;
    struct holder range, points[ARRAY_LEN(keys)];
    latches_init(&latches);
    ask_for(&latches, &range, "a", "z", SPAN_WRITE);
    for (size_t i = 0; i < ARRAY_LEN(keys); i++)
        ask_for(&latches, &points[i], keys[i], NULL, SPAN_WRITE);
    let_go(&latches, &range);
    for (size_t i = 0; i < ARRAY_LEN(keys); i++)
        if (!points[i].granted)
            fail_msg("the writer of %s still waits, though the writer of [a, z) has released its "
                     "latch: was all of the tree searched?",
                     keys[i]);
}
