/* test_row_cache.c - a digest cannot tell whether its rows were cached, and the cache keeps to its
 * limit. */
#include <sched.h>
#include <stdatomic.h>
#include <stdio.h>

#include "harness.h"
#include "mem.h"
#include "mvcc_digest.h"
#include "mvcc_fixture.h"
#include "mvcc_gaps.h"
#include "prng.h"
#include "rpc.h"
#include "store.pb-c.h"

/* ---- through the store ---------------------------------------------------------------------- */

static atomic_bool lane_is_held;

/* Its program is one byte: how many rows make a page. Each gives the result "key=value;". */
static enum status list_rows(struct slice program, struct mvcc_feed *feed, struct error *error) {
    struct slice key, value;
    (void)error;
    while (atomic_load(&lane_is_held))
        sched_yield();
    for (unsigned i = 0; i < program.data[0] && mvcc_feed_next(feed, &key, &value); i++) {
        char row[64];
        value.len = value.len < 16 ? value.len : 16;
        snprintf(row, sizeof(row), "%.*s=%.*s;", (int)key.len, (const char *)key.data,
                 (int)value.len, (const char *)value.data);
        mvcc_feed_give(feed, slice_of_string(row));
    }
    return STATUS_OK;
}

static void start_with_digester(struct fixture *fixture) {
    static const struct mvcc_digester digester = {.digest = list_rows};
    start(fixture);
    fixture->node.mvcc.digester = &digester;
}

struct listing {
    const char *start, *end; /* NULL: no bound */
    hlc_timestamp timestamp;
    uint8_t page_rows; /* 0: the rows travel, which never come from the cache */
    bool reverse;
};

static Cairn__KvScan request_of(struct listing *listing) {
    Cairn__KvScan scan = CAIRN__KV_SCAN__INIT;
    if (listing->start != NULL) scan.start = rpc_bytes(slice_of_string(listing->start));
    if (listing->end != NULL) scan.end = rpc_bytes(slice_of_string(listing->end));
    scan.read_timestamp = listing->timestamp;
    scan.reverse = listing->reverse;
    scan.program = rpc_bytes(slice_of(&listing->page_rows, listing->page_rows > 0));
    return scan;
}

/* A scan whose pages do not advance would never end. */
static void turn_page(Cairn__KvScan *scan, const Cairn__KvScanReply *page) {
    ProtobufCBinaryData *bound = scan->reverse ? &scan->end : &scan->start;
    int order = slice_compare(rpc_slice(page->resume_key), rpc_slice(*bound));
    if (page->more && bound->len > 0 && (scan->reverse ? order >= 0 : order <= 0))
        fail_msg("The next page does not begin after this one.");
    *bound = page->resume_key;
}

/* All pages; in the fixture's arena. *newest (may be NULL): the latest version that they name. */
static const char *list(struct fixture *fixture, struct listing listing, hlc_timestamp *newest) {
    Cairn__KvScan scan = request_of(&listing);
    struct buf text = BUF_INIT;
    for (bool more = true; more;) {
        assert_status(STATUS_OK, call(fixture, MVCC_SCAN, &scan.base));
        const Cairn__KvScanReply *page = answer(fixture, &cairn__kv_scan_reply__descriptor);
        for (size_t i = 0; i < page->n_rows; i++) {
            buf_append_slice(&text, rpc_slice(page->rows[i]->key));
            if (listing.page_rows == 0) buf_append_byte(&text, '=');
            buf_append_slice(&text, rpc_slice(page->rows[i]->value));
            if (listing.page_rows == 0) buf_append_byte(&text, ';');
        }
        if (newest != NULL && page->newest > *newest) *newest = page->newest;
        turn_page(&scan, page);
        more = page->more;
    }
    const char *all = arena_string(&fixture->arena, buf_slice(&text));
    buf_deinit(&text);
    return all;
}

static const char *digest_all(struct fixture *fixture, hlc_timestamp timestamp) {
    return list(fixture, (struct listing){.timestamp = timestamp, .page_rows = 100}, NULL);
}

static uint64_t hits(const struct fixture *fixture) {
    return metrics_counter(fixture->node.metrics, "cairn_row_cache_hits_total", "")->value;
}

TEST("5", 0, a_range_stays_in_the_cache_when_rows_are_added_changed_and_deleted) {
    struct fixture fixture;
    start_with_digester(&fixture);
    write_key(&fixture, "b", "1");
    write_key(&fixture, "d", "2");
    write_key(&fixture, "f", "3");
    assert_string_equal("b=1;d=2;f=3;", digest_all(&fixture, 0));
    write_key(&fixture, "a", "new");
    write_key(&fixture, "b", "changed");
    write_key(&fixture, "d", NULL);
    write_key(&fixture, "g", "last");
    assert_string_equal("a=new;b=changed;f=3;g=last;", digest_all(&fixture, 0));
    assert_int_equal(1, hits(&fixture));
    finish(&fixture);
}

TEST("5", 0, a_backward_scan_fills_the_cache_and_reads_from_it) {
    struct fixture fixture;
    struct listing backward = {.page_rows = 100, .reverse = true};
    start_with_digester(&fixture);
    write_key(&fixture, "b", "1");
    write_key(&fixture, "d", "2");
    write_key(&fixture, "f", "3");
    assert_string_equal("f=3;d=2;b=1;", list(&fixture, backward, NULL));
    write_key(&fixture, "a", "new");
    write_key(&fixture, "d", NULL);
    write_key(&fixture, "f", "changed");
    assert_string_equal("f=changed;b=1;a=new;", list(&fixture, backward, NULL));
    assert_string_equal("a=new;b=1;f=changed;", digest_all(&fixture, 0));
    assert_int_equal(2, hits(&fixture));
    finish(&fixture);
}

static hlc_timestamp write_many(struct fixture *fixture, unsigned count, const char *value) {
    hlc_timestamp last = 0;
    for (unsigned i = 0; i < count; i++)
        last = write_key(fixture, arena_printf(&fixture->arena, "%04u", i), value);
    return last;
}

TEST("5", 0, the_first_scan_after_many_writes_records_none_of_its_pages) {
    struct fixture fixture;
    start_with_digester(&fixture);
    digest_all(&fixture, write_many(&fixture, 2000, "1"));
    assert_int_equal(0, fixture.node.mvcc.shelf.count);
    digest_all(&fixture, 0);
    assert_true(fixture.node.mvcc.shelf.count > 0);
    finish(&fixture);
}

TEST("5", 0, many_stale_keys_free_the_runs_but_one_hot_key_does_not) {
    struct fixture fixture;
    start_with_digester(&fixture);
    write_key(&fixture, "a", "1");
    digest_all(&fixture, 0);
    for (int i = 0; i < 2000; i++)
        write_key(&fixture, "a", "2");
    assert_int_equal(1, fixture.node.mvcc.shelf.count);
    write_many(&fixture, 200, "1");
    assert_int_equal(0, fixture.node.mvcc.shelf.count);
    finish(&fixture);
}

TEST("5", 0, wide_rows_may_not_all_be_stale_though_their_keys_take_little_memory) {
    struct fixture fixture;
    start_with_digester(&fixture);
    write_many(&fixture, 100, arena_printf(&fixture.arena, "%*s", 8000, ""));
    digest_all(&fixture, 0);
    assert_true(fixture.node.mvcc.shelf.count > 0);
    write_many(&fixture, 100, "1");
    assert_int_equal(0, fixture.node.mvcc.shelf.count);
    finish(&fixture);
}

TEST("5", 0, a_page_ends_when_its_stale_keys_have_megabytes_of_values) {
    enum { KEYS = 20, BYTES = 512 * 1024 };
    struct fixture fixture;
    start_with_digester(&fixture);
    write_many(&fixture, KEYS, "1");
    digest_all(&fixture, 0);
    write_many(&fixture, KEYS, arena_printf(&fixture.arena, "%*s", BYTES, ""));
    assert_int_equal(KEYS * strlen("0000=sixteen blanks..;"), strlen(digest_all(&fixture, 0)));
    assert_int_equal(2, hits(&fixture));
    finish(&fixture);
}

/* What a replicator does, in two halves. */
static void begin_to_apply(struct fixture *fixture, const char *key, const char *value,
                           hlc_timestamp timestamp, struct write_batch *batch) {
    Cairn__StoreEntry head = CAIRN__STORE_ENTRY__INIT;
    struct buf entry = BUF_INIT;
    write_batch_init(batch);
    mvcc_write_put(batch, slice_of_string(key), timestamp, slice_of_string(value));
    rpc_pack_head(&entry, &head.base);
    buf_append_slice(&entry, write_batch_encoded(batch));
    write_batch_clear(batch);
    struct applied_entry applied = {.payload = buf_slice(&entry)};
    assert_status(STATUS_OK,
                  store_state_machine.apply(fixture->node.mvcc.store, &applied, batch, NULL));
    buf_deinit(&entry);
}

static void end_applying(struct fixture *fixture, struct write_batch *batch) {
    assert_status(STATUS_OK, engine_write(fixture->node.engine, batch, NULL));
    store_state_machine.applied(fixture->node.mvcc.store, 0);
    write_batch_deinit(batch);
}

TEST("5", 0, a_page_that_was_read_in_the_middle_of_an_apply_is_not_kept) {
    struct fixture fixture;
    struct write_batch batch;
    start_with_digester(&fixture);
    hlc_timestamp first = write_key(&fixture, "a", "1");
    begin_to_apply(&fixture, "a", "2", write_key(&fixture, "b", "1"), &batch);
    assert_string_equal("a=1;b=1;", digest_all(&fixture, 0));
    end_applying(&fixture, &batch);
    assert_string_equal("a=2;b=1;", digest_all(&fixture, 0));
    assert_string_equal("a=1;", digest_all(&fixture, first));
    finish(&fixture);
}

/* As a neighbour does, or the install of a snapshot. */
static void write_past_the_store(struct fixture *fixture, const char *key, const char *value) {
    struct write_batch batch;
    write_batch_init(&batch);
    mvcc_write_put(&batch, slice_of_string(key), 1, slice_of_string(value));
    assert_status(STATUS_OK, engine_write(fixture->node.engine, &batch, NULL));
    write_batch_deinit(&batch);
}

TEST("5", 0, keys_that_leave_the_range_and_come_back_are_read_anew) {
    struct fixture fixture;
    start_with_digester(&fixture);
    write_key(&fixture, "a", "1");
    digest_all(&fixture, 0);
    store_set_span(fixture.node.mvcc.store, SLICE_EMPTY, slice_of_string("m"));
    write_past_the_store(&fixture, "z", "2");
    store_set_span(fixture.node.mvcc.store, SLICE_EMPTY, SLICE_EMPTY);
    assert_string_equal("a=1;z=2;", digest_all(&fixture, 0));
    finish(&fixture);
}

TEST("5", 0, what_a_snapshot_has_replaced_is_read_anew) {
    struct fixture fixture;
    start_with_digester(&fixture);
    write_key(&fixture, "a", "1");
    digest_all(&fixture, 0);
    write_past_the_store(&fixture, "z", "2");
    store_state_machine.restored(fixture.node.mvcc.store, 0);
    assert_string_equal("a=1;z=2;", digest_all(&fixture, 0));
    finish(&fixture);
}

TEST("5", 0, a_wide_scan_fills_the_gaps_around_what_a_narrow_one_has_left) {
    struct fixture fixture;
    start_with_digester(&fixture);
    write_key(&fixture, "a", "1");
    write_key(&fixture, "m", "2");
    write_key(&fixture, "z", "3");
    list(&fixture, (struct listing){.start = "k", .end = "n", .page_rows = 100}, NULL);
    assert_string_equal("a=1;m=2;z=3;", digest_all(&fixture, 0));
    assert_int_equal(1, hits(&fixture));
    assert_string_equal("a=1;m=2;z=3;", digest_all(&fixture, 0));
    assert_int_equal(1 + 3, hits(&fixture));
    finish(&fixture);
}

TEST("5", 0, the_past_and_the_present_do_not_get_each_others_rows) {
    struct fixture fixture;
    start_with_digester(&fixture);
    hlc_timestamp past = write_key(&fixture, "a", "1");
    write_key(&fixture, "a", NULL);
    assert_string_equal("a=1;", digest_all(&fixture, past));
    for (int i = 0; i < 2; i++)
        assert_string_equal("", digest_all(&fixture, 0));
    assert_true(hits(&fixture) > 0);
    assert_string_equal("a=1;", digest_all(&fixture, past));
    finish(&fixture);
}

/* Key "a" changes, and so many others are written, while a page that has read it is on its lane. */
static void expect_a_write_beside_a_page_to_be_seen(unsigned others) {
    struct fixture fixture;
    start_with_digester(&fixture);
    hlc_timestamp first = write_key(&fixture, "a", "1");
    /* The two pages do not overlap, or the one that ends first would keep the other one out. */
    struct listing slow = {.end = "x", .timestamp = first, .page_rows = 100};
    struct listing other = {.start = "x", .page_rows = 100},
                   again = {.start = "a", .page_rows = 100};
    Cairn__KvScan scan = request_of(&slow), elsewhere = request_of(&other);
    atomic_store(&lane_is_held, true);
    ask(&fixture, MVCC_SCAN, &scan.base);
    list(&fixture, (struct listing){0}, NULL); /* a later read: the page is on its lane by then */
    write_key(&fixture, "a", "2");
    write_many(&fixture, others, "3");
    ask(&fixture, MVCC_SCAN, &elsewhere.base); /* which makes a cleared shelf take notes again */
    list(&fixture, (struct listing){0}, NULL);
    atomic_store(&lane_is_held, false);
    while (store_status(fixture.node.mvcc.store).requests > 0)
        env_run(fixture.env);
    assert_string_equal("a=2;", list(&fixture, again, NULL));
    finish(&fixture);
}

TEST("5", 0, a_write_that_came_while_a_page_was_recorded_is_not_lost) {
    expect_a_write_beside_a_page_to_be_seen(0);
}

TEST("5", 0, a_page_is_not_kept_if_its_shelf_was_cleared_while_it_was_recorded) {
    expect_a_write_beside_a_page_to_be_seen(200);
}

static const char *random_key(struct fixture *fixture, struct prng *prng) {
    return arena_printf(&fixture->arena, "%02u", (unsigned)prng_below(prng, 60));
}

static struct listing random_listing(struct fixture *fixture, struct prng *prng) {
    struct listing listing = {.reverse = prng_below(prng, 2) == 0};
    if (prng_below(prng, 4) > 0) listing.start = random_key(fixture, prng);
    if (prng_below(prng, 4) > 0) listing.end = random_key(fixture, prng);
    if (listing.start != NULL && listing.end != NULL && strcmp(listing.start, listing.end) >= 0)
        listing.end = NULL;
    return listing;
}

static bool sees_write(const struct listing *listing, const char *key, hlc_timestamp commit) {
    return (listing->timestamp == 0 || commit <= listing->timestamp) &&
           (listing->start == NULL || strcmp(key, listing->start) >= 0) &&
           (listing->end == NULL || strcmp(key, listing->end) < 0);
}

TEST("5", 0, a_digest_of_any_span_at_any_time_has_the_rows_of_a_plain_scan) {
    enum { ROUNDS = 200, WRITES = 3, READS = 12 };
    static hlc_timestamp commits[ROUNDS * WRITES];
    static const char *keys[ROUNDS * WRITES];
    struct fixture fixture;
    struct prng prng;
    start_with_digester(&fixture);
    prng_seed(&prng, 1);
    for (size_t count = 0; count < ARRAY_LEN(commits);) {
        if (prng_below(&prng, 10) == 0) row_shelf_clear(&fixture.node.mvcc.shelf);
        for (int i = 0; i < WRITES; i++) {
            const char *value = prng_below(&prng, 4) > 0 ? random_key(&fixture, &prng) : NULL;
            keys[count] = random_key(&fixture, &prng);
            commits[count] = write_key(&fixture, keys[count], value);
            count++;
        }
        for (int i = 0; i < READS; i++) {
            struct listing listing = random_listing(&fixture, &prng);
            hlc_timestamp newest = 0, digest_newest = 0;
            if (prng_below(&prng, 3) == 0)
                listing.timestamp = commits[count - 1 - prng_below(&prng, count < 30 ? count : 30)];
            const char *rows = list(&fixture, listing, &newest);
            listing.page_rows = (uint8_t)prng_between(&prng, 1, 30);
            assert_string_equal(rows, list(&fixture, listing, &digest_newest));
            for (size_t k = 0; k < count; k++)
                if (sees_write(&listing, keys[k], commits[k]))
                    assert_true(newest >= commits[k] && digest_newest >= commits[k]);
        }
    }
    assert_true(hits(&fixture) > ROUNDS * READS);
    finish(&fixture);
}

/* The rows of all pages of a scan with gaps, then the versions of the gaps' boundaries. */
static const char *look_up(struct fixture *fixture, Cairn__KvScan scan, hlc_timestamp *newest) {
    struct buf text = BUF_INIT;
    for (bool more = true; more;) {
        assert_status(STATUS_OK, call(fixture, MVCC_SCAN, &scan.base));
        const Cairn__KvScanReply *page = answer(fixture, &cairn__kv_scan_reply__descriptor);
        assert_in_range(page->n_rows, 0, scan.limit_rows);
        for (size_t i = 0; i < page->n_rows; i++) {
            buf_append_slice(&text, rpc_slice(page->rows[i]->key));
            buf_append_slice(&text, rpc_slice(page->rows[i]->value));
        }
        if (page->newest > *newest) *newest = page->newest;
        turn_page(&scan, page);
        more = page->more;
    }
    Cairn__KvGet get = CAIRN__KV_GET__INIT;
    get.keys = scan.gaps;
    get.n_keys = scan.n_gaps;
    get.read_timestamp = scan.read_timestamp;
    assert_status(STATUS_OK, call(fixture, MVCC_GET, &get.base));
    const Cairn__KvGetReply *got = answer(fixture, &cairn__kv_get_reply__descriptor);
    for (size_t i = 0; i < got->n_values; i++) {
        buf_printf(&text, " %llu:", (unsigned long long)got->values[i]->timestamp);
        buf_append_slice(&text, rpc_slice(got->values[i]->value));
    }
    const char *all = arena_string(&fixture->arena, buf_slice(&text));
    buf_deinit(&text);
    return all;
}

static Cairn__KvScan random_lookup(struct fixture *fixture, struct prng *prng) {
    Cairn__KvScan scan = CAIRN__KV_SCAN__INIT;
    scan.limit_rows = (uint32_t)prng_between(prng, 1, 30);
    scan.limit_bytes = (uint32_t)prng_between(prng, 1, 200);
    scan.n_gaps = 6;
    scan.reverse = prng_below(prng, 3) == 0;
    scan.gaps = ARENA_ARRAY(&fixture->arena, ProtobufCBinaryData, scan.n_gaps);
    for (size_t i = 0; i < scan.n_gaps; i++)
        scan.gaps[i] = rpc_bytes(slice_of_string(
            arena_printf(&fixture->arena, "%zu%u", i, (unsigned)prng_below(prng, 10))));
    return scan;
}

TEST("5", 0, lookups_have_the_same_answers_with_and_without_the_cache) {
    struct fixture fixture;
    struct prng prng;
    start_with_digester(&fixture);
    prng_seed(&prng, 1);
    for (int round = 0; round < 200; round++) {
        Cairn__KvScan scan = random_lookup(&fixture, &prng);
        for (int i = 0; i < 4; i++) {
            const char *value = prng_below(&prng, 4) > 0 ? random_key(&fixture, &prng) : NULL;
            hlc_timestamp commit = write_key(&fixture, random_key(&fixture, &prng), value);
            if (prng_below(&prng, 4) == 0) scan.read_timestamp = commit;
            struct listing listing = random_listing(&fixture, &prng);
            listing.page_rows = (uint8_t)prng_between(&prng, 3, 30);
            if (i > 0) list(&fixture, listing, NULL);
        }
        hlc_timestamp cached_newest = 0, newest = 0;
        const char *cached = look_up(&fixture, scan, &cached_newest);
        row_shelf_clear(&fixture.node.mvcc.shelf);
        assert_string_equal(look_up(&fixture, scan, &newest), cached);
        assert_true(cached_newest >= newest);
    }
    finish(&fixture);
}

TEST("5", 0, lookups_of_cached_rows_do_not_read_the_engine) {
    struct fixture fixture;
    struct prng prng;
    hlc_timestamp newest = 0;
    start_with_digester(&fixture);
    prng_seed(&prng, 1);
    Cairn__KvScan scan = random_lookup(&fixture, &prng);
    const char *key = arena_string(&fixture.arena, rpc_slice(scan.gaps[1]));
    write_past_the_store(&fixture, key, "cached");
    digest_all(&fixture, 0);
    const char *before = look_up(&fixture, scan, &newest);
    scan.reverse = !scan.reverse;
    const char *opposite = look_up(&fixture, scan, &newest);
    write_past_the_store(&fixture, key, "engine");
    assert_string_equal(opposite, look_up(&fixture, scan, &newest));
    scan.reverse = !scan.reverse;
    assert_string_equal(before, look_up(&fixture, scan, &newest));
    finish(&fixture);
}

/* ---- runs that short reads record ----------------------------------------------------------- */

static struct row_shelf *start_sampling(struct fixture *fixture) {
    start(fixture);
    fixture->node.mvcc.sampled.cache = fixture->node.row_cache;
    return &fixture->node.mvcc.sampled;
}

/* Enough reads for a sample, whatever was written before. Returns the last value. */
static const char *get_often(struct fixture *fixture, const char *key) {
    ProtobufCBinaryData bytes = rpc_bytes(slice_of_string(key));
    Cairn__KvGet get = CAIRN__KV_GET__INIT;
    get.keys = &bytes;
    get.n_keys = 1;
    for (int i = 0; i < 1100; i++)
        assert_status(STATUS_OK, call(fixture, MVCC_GET, &get.base));
    const Cairn__KvGetReply *reply = answer(fixture, &cairn__kv_get_reply__descriptor);
    return arena_string(&fixture->arena, rpc_slice(reply->values[0]->value));
}

TEST("5", 0, frequent_gets_cache_the_following_rows_until_these_are_written) {
    struct fixture fixture;
    const struct row_shelf *shelf = start_sampling(&fixture);
    write_many(&fixture, 1000, "old");
    write_past_the_store(&fixture, "0100x", "cached");
    assert_string_equal("old", get_often(&fixture, "0100"));
    assert_int_equal(1, shelf->count);
    assert_int_equal(512, shelf->rows);
    write_past_the_store(&fixture, "0100x", "engine");
    assert_string_equal("cached", get_often(&fixture, "0100x"));
    write_key(&fixture, "0100x", "new");
    assert_string_equal("new", get_often(&fixture, "0100x"));
    finish(&fixture);
}

TEST("5", 0, reads_record_nothing_in_a_range_that_is_written_often) {
    struct fixture fixture;
    struct prng prng;
    hlc_timestamp newest = 0;
    const struct row_shelf *shelf = start_sampling(&fixture);
    prng_seed(&prng, 1);
    for (int i = 0; i < 100; i++) {
        write_key(&fixture, "hot", "1");
        for (int read = 0; read < 10; read++)
            look_up(&fixture, random_lookup(&fixture, &prng), &newest);
    }
    assert_int_equal(0, shelf->count);
    finish(&fixture);
}

TEST("5", 0, reads_record_nothing_in_the_middle_of_an_apply) {
    struct fixture fixture;
    struct write_batch batch;
    start_sampling(&fixture);
    write_key(&fixture, "a", "1");
    begin_to_apply(&fixture, "a", "2", write_key(&fixture, "b", "1"), &batch);
    assert_string_equal("1", get_often(&fixture, "a"));
    end_applying(&fixture, &batch);
    assert_string_equal("2", get_often(&fixture, "a"));
    finish(&fixture);
}

TEST("5", 0, sampled_rows_are_read_anew_after_a_snapshot) {
    struct fixture fixture;
    start_sampling(&fixture);
    write_past_the_store(&fixture, "a", "1");
    assert_string_equal("1", get_often(&fixture, "a"));
    write_past_the_store(&fixture, "a", "2");
    store_state_machine.restored(fixture.node.mvcc.store, 0);
    assert_string_equal("2", get_often(&fixture, "a"));
    finish(&fixture);
}

static bool scan_sees_write(const Cairn__KvScan *scan, const char *key, hlc_timestamp commit) {
    struct span span = span_range(STORE_SPACE_DATA, rpc_slice(scan->start), rpc_slice(scan->end));
    struct slice resume;
    return (scan->read_timestamp == 0 || commit <= scan->read_timestamp) &&
           span_contains(&span, slice_of_string(key)) &&
           !mvcc_gaps_contain(scan, slice_of_string(key), &resume);
}

/* Wide rows fill a run after a few keys, so that pages cross runs and the holes between them. */
TEST("5", 0, short_reads_have_the_same_answers_with_and_without_sampled_runs) {
    static char wide[40 * 1024];
    struct fixture fixture;
    struct prng prng;
    struct row_shelf *shelf = start_sampling(&fixture);
    size_t most_runs = 0;
    struct {
        char key[3];
        hlc_timestamp commit;
    } writes[400];
    memset(wide, 'w', sizeof(wide) - 1);
    prng_seed(&prng, 1);
    for (size_t count = 0; count < ARRAY_LEN(writes); count++) {
        const char *values[] = {NULL, wide, random_key(&fixture, &prng), "x"};
        if (prng_below(&prng, 8) == 0) row_shelf_clear(shelf);
        memcpy(writes[count].key, random_key(&fixture, &prng), sizeof(writes[count].key));
        writes[count].commit = write_key(&fixture, writes[count].key, values[prng_below(&prng, 4)]);
        for (int read = 0; read < 4; read++) {
            Cairn__KvScan scan = random_lookup(&fixture, &prng);
            hlc_timestamp cached_newest = 0, newest = 0;
            size_t first = prng_below(&prng, 5);
            scan.start = scan.gaps[first];
            scan.end = scan.gaps[prng_between(&prng, first + 1, 5)];
            if (prng_below(&prng, 2) == 0) scan.n_gaps = 0;
            if (prng_below(&prng, 3) == 0)
                scan.read_timestamp = writes[count - prng_below(&prng, count < 9 ? 1 : 9)].commit;
            shelf->credit = 1000; /* the next read is sampled */
            const char *cached = look_up(&fixture, scan, &cached_newest);
            shelf->cache = NULL; /* hides the shelf */
            assert_string_equal(look_up(&fixture, scan, &newest), cached);
            shelf->cache = fixture.node.row_cache;
            for (size_t i = 0; i <= count; i++)
                if (writes[i].commit > cached_newest)
                    assert_false(scan_sees_write(&scan, writes[i].key, writes[i].commit));
            if (shelf->count > most_runs) most_runs = shelf->count;
            arena_reset(&fixture.arena);
        }
    }
    assert_true(most_runs > 5);
    finish(&fixture);
}

/* ---- shelves by themselves ------------------------------------------------------------------ */

enum { VALUE_BYTES = 10000 };

struct shelves {
    struct metrics *metrics;
    struct row_cache *cache;
    struct row_shelf first, second;
    struct arena arena;
};

static void open_shelves(struct shelves *shelves, size_t limit_bytes) {
    *shelves = (struct shelves){.metrics = metrics_new()};
    shelves->cache = row_cache_new(shelves->metrics, limit_bytes);
    shelves->first.cache = shelves->second.cache = shelves->cache;
    arena_init(&shelves->arena, 0);
}

static void close_shelves(struct shelves *shelves) {
    row_shelf_clear(&shelves->first);
    row_shelf_clear(&shelves->second);
    row_cache_free(shelves->cache);
    metrics_free(shelves->metrics);
    arena_deinit(&shelves->arena);
}

static struct row_loan borrow(struct shelves *shelves, struct row_shelf *shelf, uint8_t key,
                              uint64_t second) {
    struct span span = span_range(STORE_SPACE_DATA, slice_of(&key, 1), SLICE_EMPTY);
    return row_shelf_lend(shelf, span, hlc_from_wall(second * NS_PER_S), &shelves->arena);
}

/* The page has one row, and ends before `end`. */
static void give_back(struct row_shelf *shelf, struct row_loan loan, uint8_t end) {
    static const uint8_t value[VALUE_BYTES];
    if (loan.blank != NULL) {
        row_run_add(loan.blank, buf_slice(&loan.blank->start), slice_of(value, sizeof(value)));
        row_run_end(loan.blank, slice_of(&end, 1), 0);
    }
    row_shelf_take_back(shelf, &loan);
}

/* Page by page; how many of them were cached. */
static unsigned scan_pages(struct shelves *shelves, struct row_shelf *shelf, uint8_t pages,
                           uint64_t second) {
    unsigned cached = 0;
    for (uint8_t key = 0; key < pages; key++) {
        struct row_loan loan = borrow(shelves, shelf, key, second);
        cached += loan.cached != NULL;
        give_back(shelf, loan, key + 1);
    }
    return cached;
}

TEST("5", 0, a_table_that_is_larger_than_the_cache_keeps_a_part_of_itself_there) {
    struct shelves shelves;
    open_shelves(&shelves, 4 * VALUE_BYTES);
    assert_int_equal(0, scan_pages(&shelves, &shelves.first, 10, 1));
    assert_int_equal(4, scan_pages(&shelves, &shelves.first, 10, 2));
    assert_int_equal(4, scan_pages(&shelves, &shelves.first, 10, 1000));
    close_shelves(&shelves);
}

TEST("5", 0, a_shelf_gives_way_when_it_was_not_used_for_a_minute) {
    struct shelves shelves;
    open_shelves(&shelves, 4 * VALUE_BYTES);
    scan_pages(&shelves, &shelves.first, 4, 1);
    scan_pages(&shelves, &shelves.second, 4, 59);
    assert_int_equal(0, scan_pages(&shelves, &shelves.second, 4, 62));
    assert_int_equal(4, scan_pages(&shelves, &shelves.second, 4, 63));
    assert_int_equal(0, scan_pages(&shelves, &shelves.first, 4, 64));
    close_shelves(&shelves);
}

TEST("5", 0, many_small_scans_leave_only_a_few_runs) {
    struct shelves shelves;
    open_shelves(&shelves, 0);
    scan_pages(&shelves, &shelves.first, 200, 1);
    assert_int_equal(16, scan_pages(&shelves, &shelves.first, 200, 2));
    close_shelves(&shelves);
}

TEST("5", 0, of_two_pages_that_overlap_only_the_first_is_kept) {
    struct shelves shelves;
    open_shelves(&shelves, 0);
    struct row_loan wide = borrow(&shelves, &shelves.first, 1, 1);
    struct row_loan late = borrow(&shelves, &shelves.first, 4, 1);
    give_back(&shelves.first, borrow(&shelves, &shelves.first, 3, 1), 5);
    give_back(&shelves.first, wide, 9);
    give_back(&shelves.first, late, 9);
    assert_int_equal(1, shelves.first.count);
    close_shelves(&shelves);
}

TEST("5", 0, a_run_on_loan_outlives_its_shelf_and_counts_until_it_is_back) {
    struct shelves shelves;
    open_shelves(&shelves, 0);
    const struct counter *bytes = metrics_gauge(shelves.metrics, "cairn_row_cache_bytes", "");
    scan_pages(&shelves, &shelves.first, 1, 1);
    struct row_loan loan = borrow(&shelves, &shelves.first, 0, 1);
    row_shelf_clear(&shelves.first);
    assert_int_equal(VALUE_BYTES, row_run_value(loan.cached, 0).len);
    assert_true(bytes->value > VALUE_BYTES);
    give_back(&shelves.first, loan, 1);
    assert_int_equal(0, bytes->value);
    close_shelves(&shelves);
}

TEST("5", 0, sampled_runs_leave_half_of_the_cache_to_digests) {
    struct shelves shelves;
    open_shelves(&shelves, 40 * (size_t)VALUE_BYTES);
    for (uint8_t key = 0; key < 100; key++) {
        struct span span = span_point(STORE_SPACE_DATA, slice_of(&key, 1));
        shelves.first.credit = 1000; /* the next read is sampled */
        give_back(&shelves.first, row_shelf_sample(&shelves.first, span, 1, &shelves.arena),
                  key + 1);
    }
    assert_int_equal(20, shelves.first.count);
    scan_pages(&shelves, &shelves.second, 10, 1);
    assert_int_equal(10, scan_pages(&shelves, &shelves.second, 10, 1));
    close_shelves(&shelves);
}
