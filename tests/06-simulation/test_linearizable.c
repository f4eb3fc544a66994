/* Histories of one key, and whether they can be explained. Times are small numbers. */
#include "linearizable.h"

#include <string.h>

#include "graded_seed.h"
#include "harness.h"
#include "prng.h"

enum { STEPS = 100000 };

static struct key_op put(uint64_t value, uint64_t began, uint64_t answered) {
    return (struct key_op){true, value, began, answered};
}

static struct key_op get(uint64_t value, uint64_t began, uint64_t answered) {
    return (struct key_op){false, value, began, answered};
}

static const char *judge(const struct key_op *ops, size_t count) {
    static const char *const words[] = {"yes", "no", "unknown"};
    return words[linearizable(ops, count, STEPS)];
}

#define JUDGE(...)                                                                                 \
    judge((struct key_op[]){__VA_ARGS__},                                                          \
          sizeof((struct key_op[]){__VA_ARGS__}) / sizeof(struct key_op))

TEST("consistency", 1, a_read_after_a_write_sees_it) {
    assert_string_equal("yes", JUDGE(put(1, 0, 10), get(1, 20, 30)));
    assert_string_equal("no", JUDGE(put(1, 0, 10), get(0, 20, 30)));
}

TEST("consistency", 1, a_read_of_a_value_that_nobody_wrote_is_never_explained) {
    assert_string_equal("no", JUDGE(put(1, 0, 10), get(2, 0, 30)));
}

TEST("consistency", 1, a_read_beside_a_write_may_see_the_old_value_or_the_new_one) {
    assert_string_equal("yes", JUDGE(put(1, 0, 10), put(2, 20, 50), get(1, 30, 40)));
    assert_string_equal("yes", JUDGE(put(1, 0, 10), put(2, 20, 50), get(2, 30, 40)));
}

TEST("consistency", 1, what_one_client_has_seen_no_later_read_may_forget) {
    assert_string_equal("no", JUDGE(put(1, 0, 10), put(2, 20, 90), get(2, 30, 40), get(1, 50, 60)));
}

TEST("consistency", 1, an_operation_may_not_happen_after_its_answer) {
    assert_string_equal("no", JUDGE(put(1, 0, 10), put(2, 20, 30), get(1, 40, 50)));
}

TEST("consistency", 2, a_write_without_an_answer_may_happen_late_or_never) {
    assert_string_equal("yes", JUDGE(put(1, 0, 10), put(2, 20, KEY_OP_PENDING), get(1, 90, 95)));
    assert_string_equal(
        "yes", JUDGE(put(1, 0, 10), put(2, 20, KEY_OP_PENDING), get(1, 90, 95), get(2, 96, 99)));
    assert_string_equal(
        "no", JUDGE(put(1, 0, 10), put(2, 20, KEY_OP_PENDING), get(2, 90, 95), get(1, 96, 99)));
}

TEST("consistency", 1, operations_with_equal_times_are_concurrent) {
    if (strcmp("yes", JUDGE(put(1, 0, 10), get(0, 10, 20))) != 0)
        fail_msg("put 1 is answered at 10, and a get that begins at 10 returns 0; the history was "
                 "not accepted, although equal times count as concurrent");
}

TEST("consistency", 1, concurrent_writes_may_take_effect_in_either_order) {
    for (uint64_t last = 1; last <= 2; last++) {
        if (strcmp("yes", JUDGE(put(1, 0, 10), put(2, 0, 10), get(last, 20, 30))) != 0)
            fail_msg("put 1 and put 2 are concurrent, and a later get returns %d; the history was "
                     "not accepted. Both orders must be tried, although they leave the same set of "
                     "operations done",
                     (int)last);
    }
}

TEST("consistency", 2, a_write_without_a_response_cannot_take_effect_before_its_invocation) {
    if (strcmp("no", JUDGE(get(1, 0, 10), put(1, 20, KEY_OP_PENDING))) != 0)
        fail_msg("a get from 0 to 10 returns 1, and put 1 begins at 20 and has no response; the "
                 "history was not rejected, but no write takes effect before its invocation");
}

TEST("consistency", 1, a_read_without_a_response_need_not_be_placed) {
    if (strcmp("yes", JUDGE(put(1, 0, 10), get(7, 20, KEY_OP_PENDING))) != 0)
        fail_msg("a read without a response returned nothing, so its value means nothing; the "
                 "history was not accepted");
}

TEST("consistency", 3, a_search_that_runs_out_of_steps_says_unknown) {
    const struct key_op ops[] = {put(1, 0, 10), get(1, 20, 30), get(0, 40, 50)};
    assert_int_equal(VERDICT_UNKNOWN, linearizable(ops, 3, 1));
    assert_int_equal(VERDICT_NO, linearizable(ops, 3, STEPS));
    for (size_t count = 0; count <= 2; count++) {
        if (linearizable(ops, count, count) != VERDICT_YES)
            fail_msg("%zu operations, one after the other, need only %zu steps: the call that has "
                     "nothing left to place costs none",
                     count, count);
    }
}

/* Twenty writes at once, and a read that none explains: 2^20 sets of them, but for the budget. */
TEST("consistency", 3, a_hard_history_ends_within_its_budget) {
    struct key_op ops[KEY_OPS_MAX + 1];
    for (size_t i = 0; i < 30; i++)
        ops[i] = put(i + 1, 0, 100);
    ops[30] = get(99, 200, 210);
    assert_int_equal(VERDICT_UNKNOWN, linearizable(ops, 31, STEPS));
}

/* Each operation takes effect at a moment that is known here, and not to the search. */
static size_t draw_history(struct prng *prng, struct key_op *ops) {
    uint64_t value = 0, now = 100;
    for (size_t i = 0; i < 40; i++) {
        now += prng_between(prng, 1, 10);
        bool writes = prng_below(prng, 2) == 0;
        if (writes) value = i + 1;
        ops[i] =
            (struct key_op){writes, value, now - prng_below(prng, 30), now + prng_below(prng, 30)};
    }
    return 40;
}

RANDOM_TEST("consistency", 1, every_history_that_did_happen_is_explained) {
    struct key_op ops[KEY_OPS_MAX];
    struct prng prng;
    prng_seed(&prng, graded_seed(1));
    for (int i = 0; i < 500; i++) {
        size_t count = draw_history(&prng, ops);
        assert_string_equal("yes", judge(ops, count));
    }
}
