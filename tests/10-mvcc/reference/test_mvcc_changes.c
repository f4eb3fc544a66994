/* test_mvcc_changes.c - MVCC_CHANGES against a list of all writes, and timestamps as text. */
#include "harness.h"
#include "mem.h"
#include "mvcc_changes.h"
#include "mvcc_fixture.h"
#include "mvcc_timestamp.h"
#include "prng.h"
#include "recent_writes.h"
#include "rpc.h"

enum { WRITES = 120 };
static const char *const keys[] = {"a", "aa", "ab", "b", "c", "d"};

struct write {
    const char *key, *value;
    hlc_timestamp timestamp;
};

/* Appends a page and advances the request. False after the last one. */
static bool read_page(struct fixture *fixture, Cairn__KvChanges *request, struct buf *out) {
    assert_status(STATUS_OK, call(fixture, MVCC_CHANGES, &request->base));
    const Cairn__KvChangesReply *page = answer(fixture, &cairn__kv_changes_reply__descriptor);
    assert_true(request->limit == 0 || page->n_changes <= request->limit);
    for (size_t i = 0; i < page->n_changes; i++) {
        const Cairn__KvChange *change = page->changes[i];
        buf_printf(out, "%s@%s=%s\n", arena_string(&fixture->arena, rpc_slice(change->key)),
                   mvcc_timestamp_format(change->timestamp).text,
                   change->deleted ? "-" : arena_string(&fixture->arena, rpc_slice(change->value)));
    }
    request->start = page->resume_key;
    request->resume_after = page->resume_after;
    return page->more;
}

static void check_random_interval(struct fixture *fixture, const struct write *writes,
                                  struct prng *prng) {
    size_t after = prng_below(prng, WRITES), upto = prng_between(prng, after, WRITES - 1);
    size_t start = prng_below(prng, 3), end = prng_between(prng, 3, ARRAY_LEN(keys));
    struct buf expected = BUF_INIT, actual = BUF_INIT;
    for (size_t k = start; k < end; k++) {
        for (size_t i = after + 1; i <= upto; i++) {
            if (writes[i].key != keys[k]) continue;
            buf_printf(&expected, "%s@%s=%s\n", keys[k],
                       mvcc_timestamp_format(writes[i].timestamp).text,
                       writes[i].value ? writes[i].value : "-");
        }
    }
    Cairn__KvChanges request = CAIRN__KV_CHANGES__INIT;
    request.start = rpc_bytes(slice_of_string(keys[start]));
    if (end < ARRAY_LEN(keys)) request.end = rpc_bytes(slice_of_string(keys[end]));
    request.after = writes[after].timestamp;
    request.upto = writes[upto].timestamp;
    request.limit = (uint32_t)prng_below(prng, 9);
    while (read_page(fixture, &request, &actual)) {
    }
    assert_slice_equal(buf_slice(&expected), buf_slice(&actual));
    buf_deinit(&expected);
    buf_deinit(&actual);
}

TEST("2", 0, pages_hold_exactly_the_versions_of_the_interval_with_or_without_the_ring) {
    struct fixture fixture;
    struct write writes[WRITES];
    struct prng prng;
    start(&fixture);
    prng_seed(&prng, 1);
    for (int i = 0; i < WRITES; i++) {
        writes[i].key = keys[prng_below(&prng, ARRAY_LEN(keys))];
        writes[i].value = i % 4 == 0 ? NULL : arena_printf(&fixture.arena, "%d", i);
        writes[i].timestamp = write_key(&fixture, writes[i].key, writes[i].value);
    }
    /* A write that was evaluated but never committed. */
    recent_writes_add(fixture.node.mvcc.recent, SLICE_LITERAL("ba"), writes[WRITES / 2].timestamp);
    for (int round = 0; round < 200; round++) {
        if (round == 100) recent_writes_forget(fixture.node.mvcc.recent, 0);
        check_random_interval(&fixture, writes, &prng);
    }
    finish(&fixture);
}

TEST("2", 0, a_collection_between_pages_is_an_error_and_not_a_gap) {
    struct fixture fixture;
    struct buf seen = BUF_INIT;
    Cairn__KvChanges request = CAIRN__KV_CHANGES__INIT;
    start(&fixture);
    (void)write_key(&fixture, "b", "0");
    request.after = write_key(&fixture, "b", "1");
    (void)write_key(&fixture, "a", "1");
    request.upto = write_key(&fixture, "b", NULL);
    request.limit = 1;
    assert_int_equal(1, collect_up_to(&fixture, request.after));
    assert_true(read_page(&fixture, &request, &seen));
    assert_int_equal(1, collect_up_to(&fixture, request.upto));
    assert_status(STATUS_CONFLICT, call(&fixture, MVCC_CHANGES, &request.base));
    request.after = 0;
    assert_status(STATUS_CONFLICT, call(&fixture, MVCC_CHANGES, &request.base));
    buf_deinit(&seen);
    finish(&fixture);
}

TEST("2", 0, an_interval_that_is_reversed_or_in_the_future_is_refused) {
    struct fixture fixture;
    Cairn__KvChanges request = CAIRN__KV_CHANGES__INIT;
    start(&fixture);
    request.after = write_key(&fixture, "a", "1");
    request.upto = request.after - 1;
    assert_status(STATUS_INVALID, call(&fixture, MVCC_CHANGES, &request.base));
    request.upto = HLC_MAX;
    assert_status(STATUS_INVALID, call(&fixture, MVCC_CHANGES, &request.base));
    finish(&fixture);
}

TEST("2", 0, every_timestamp_survives_its_text_form) {
    static const char *const malformed[] = {"",
                                            ".1",
                                            "-1",
                                            "1x",
                                            "1.5",
                                            "1.00000000001",
                                            "9999999999999999999",
                                            "18446744073709551617"};
    struct prng prng;
    hlc_timestamp parsed = 0;
    prng_seed(&prng, 1);
    for (int i = 0; i < 20000; i++) {
        hlc_timestamp timestamp = i == 0 ? HLC_MAX : prng_u64(&prng) >> (i % 64);
        assert_true(
            mvcc_timestamp_parse(slice_of_string(mvcc_timestamp_format(timestamp).text), &parsed));
        assert_int_equal(timestamp, parsed);
    }
    for (size_t i = 0; i < ARRAY_LEN(malformed); i++)
        assert_false(mvcc_timestamp_parse(slice_of_string(malformed[i]), &parsed));
}
