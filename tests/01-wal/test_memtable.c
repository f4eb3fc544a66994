/* test_memtable.c - the skip list against a sorted array, and its promises to readers beside a
 * writer. */
#include "memtable.h"

#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/time.h>
#include <unistd.h>

#include "graded_seed.h"
#include "mem.h"
#include "prng.h"
#include "property.h"

static struct slice text(const char *string) { return slice_of_string(string); }

static void put(struct memtable *table, const char *key, const char *value) {
    assert_status(STATUS_OK, memtable_put(table, text(key), text(value)));
}

static void expect(const struct memtable *table, const char *key, const char *value,
                   const char *when) {
    struct slice found;
    if (!memtable_get(table, text(key), &found))
        fail_msg("get(%s) found nothing %s", key, when);
    else if (slice_compare(text(value), found) != 0)
        fail_msg("get(%s) found \"%.*s\" %s, not \"%s\"", key, (int)found.len,
                 (const char *)found.data, when, value);
}

static void expect_nothing(const struct memtable *table, const char *key, const char *when) {
    struct slice found;
    if (memtable_get(table, text(key), &found))
        fail_msg("get(%s) still found a value %s", key, when);
}

/* The keys from the first to the last, with a blank between two. */
static void expect_keys(const struct memtable *table, const char *expected, const char *when) {
    char met[200] = "";
    struct memtable_iterator it = memtable_iterator_of(table);
    for (memtable_seek_first(&it); memtable_valid(&it); memtable_next(&it)) {
        struct slice key = memtable_key(&it);
        size_t len = strlen(met);
        if (len + key.len + 2 > sizeof(met))
            fail_msg("a walk from the first key to the last does not end %s", when);
        snprintf(met + len, sizeof(met) - len, "%s%.*s", len > 0 ? " " : "", (int)key.len,
                 (const char *)key.data);
    }
    if (strcmp(expected, met) != 0)
        fail_msg("%s, a walk from the first key to the last meets %s, not %s", when,
                 met[0] != '\0' ? met : "nothing", expected);
}

/* Where an iterator stands after a seek; NULL: nowhere. */
static void expect_at(const struct memtable_iterator *it, const char *expected, const char *call) {
    struct slice key = memtable_valid(it) ? memtable_key(it) : SLICE_LITERAL("no key");
    if (slice_compare(text(expected != NULL ? expected : "no key"), key) != 0)
        fail_msg("among the keys b and d, %s goes to %.*s, not to %s", call, (int)key.len,
                 (const char *)key.data, expected != NULL ? expected : "no key");
}

TEST("memtable.1", 0, nothing_is_found_in_an_empty_table) {
    struct memtable *table = memtable_new(NULL);
    expect_nothing(table, "stone", "in an empty table");
    struct memtable_iterator it = memtable_iterator_of(table);
    memtable_seek(&it, text("stone"));
    if (memtable_valid(&it)) fail_msg("a seek in an empty table found a key");
    memtable_seek_for_prev(&it, text("stone"));
    if (memtable_valid(&it)) fail_msg("a seek backwards in an empty table found a key");
    memtable_free(table);
}

TEST("memtable.2", 0, one_put_makes_one_entry) {
    struct memtable *table = memtable_new(NULL);
    put(table, "stone", "grey");
    if (memtable_count(table) != 1)
        fail_msg("the table counts %zu keys after one put", memtable_count(table));
    if (memtable_bytes(table) < strlen("stonegrey"))
        fail_msg("the table reports %zu bytes after a put: `bytes` has not grown by the "
                 "size of the new node",
                 memtable_bytes(table));
    struct memtable_iterator it = memtable_iterator_of(table);
    memtable_seek_first(&it);
    if (!memtable_valid(&it)) fail_msg("a walk from the first key meets none after a put");
    memtable_next(&it);
    if (memtable_valid(&it))
        fail_msg("after one put, a walk meets its key again and again: the new node is linked to "
                 "itself. Its own link comes first, and then the link that leads to it");
    memtable_free(table);
}

/* Nodes of several heights, each alone in its table. A link above a node's height lands in its
 * key. */
TEST("memtable.2", 2, key_stays_as_it_was_put) {
    const char *key = "a key that is longer than a link";
    for (uint64_t seed = 0; seed < 8; seed++) {
        struct memtable *table = memtable_new(&(struct memtable_options){.seed = seed});
        put(table, key, "");
        struct memtable_iterator it = memtable_iterator_of(table);
        memtable_seek_first(&it);
        if (memtable_valid(&it) && slice_compare(text(key), memtable_key(&it)) != 0)
            fail_msg("the put has overwritten the node's key. A node has links on the levels below "
                     "its height, and its key follows them");
        memtable_free(table);
    }
}

TEST("memtable.2", 0, value_that_was_put_is_found) {
    struct memtable *table = memtable_new(NULL);
    put(table, "stone", "grey");
    expect(table, "stone", "grey", "after it was put");
    put(table, "chalk", "white");
    put(table, "slate", "blue");
    expect(table, "chalk", "white", "after three puts");
    expect(table, "slate", "blue", "after three puts");
    expect(table, "stone", "grey", "after three puts");
    expect_nothing(table, "s", "although only longer keys were put");
    memtable_free(table);
}

TEST("memtable.2", 1, keys_are_met_in_order_however_they_were_put) {
    struct memtable *table = memtable_new(NULL);
    for (const char *key = "hcfaebgd"; *key != '\0'; key++)
        assert_status(STATUS_OK, memtable_put(table, slice_of(key, 1), text("")));
    expect_keys(table, "a b c d e f g h", "after eight puts");
    memtable_free(table);
}

TEST("memtable.3", 1, second_put_replaces_the_value) {
    struct memtable *table = memtable_new(NULL);
    put(table, "slate", "flat");
    put(table, "stone", "grey");
    put(table, "stone", "white");
    expect(table, "stone", "white", "after the second put");
    expect_keys(table, "slate stone", "after a second put of stone");
    if (memtable_count(table) != 2)
        fail_msg("the table counts %zu keys, not 2, after a second put of stone",
                 memtable_count(table));
    memtable_free(table);
}

TEST("memtable.3", 0, removed_key_is_gone_and_its_neighbours_stay) {
    struct memtable *table = memtable_new(NULL);
    put(table, "a", "1");
    put(table, "b", "2");
    put(table, "c", "3");
    if (!memtable_remove(table, text("b"))) fail_msg("remove(b) did not find b");
    if (memtable_remove(table, text("b"))) fail_msg("remove(b) found b a second time");
    expect_nothing(table, "b", "after it was removed");
    expect(table, "a", "1", "after b was removed");
    expect(table, "c", "3", "after b was removed");
    memtable_free(table);
}

TEST("memtable.2", 1, keys_with_zero_bytes_empty_keys_and_prefixes_are_told_apart) {
    struct memtable *table = memtable_new(NULL);
    const struct slice keys[] = {SLICE_EMPTY,        SLICE_LITERAL("\0"),  SLICE_LITERAL("\0\0"),
                                 SLICE_LITERAL("a"), SLICE_LITERAL("a\0"), SLICE_LITERAL("\xff")};
    for (size_t i = ARRAY_LEN(keys); i-- > 0;)
        assert_status(STATUS_OK, memtable_put(table, keys[i], keys[i]));
    struct memtable_iterator it = memtable_iterator_of(table);
    memtable_seek_first(&it);
    for (size_t i = 0; i < ARRAY_LEN(keys); i++, memtable_next(&it))
        assert_slice_equal(keys[i], memtable_key(&it));
    assert_false(memtable_valid(&it));
    memtable_free(table);
}

TEST("memtable.2", 0, iterator_seeks_to_the_nearest_key_in_either_direction) {
    struct memtable *table = memtable_new(NULL);
    put(table, "b", "");
    put(table, "d", "");
    struct memtable_iterator it = memtable_iterator_of(table);
    memtable_seek(&it, text("c"));
    expect_at(&it, "d", "seek(c), to the first key >= c,");
    memtable_seek(&it, text("d"));
    expect_at(&it, "d", "seek(d), to the first key >= d,");
    memtable_seek(&it, text("e"));
    expect_at(&it, NULL, "seek(e), to the first key >= e,");
    memtable_seek_for_prev(&it, text("c"));
    expect_at(&it, "b", "seek_for_prev(c), to the last key <= c,");
    memtable_seek_for_prev(&it, text("d"));
    expect_at(&it, "d", "seek_for_prev(d), to the last key <= d,");
    memtable_seek_before(&it, text("d"));
    expect_at(&it, "b", "seek_before(d), to the last key < d,");
    memtable_prev(&it);
    expect_at(&it, NULL, "a step back from b");
    memtable_free(table);
}

TEST("memtable.4", 0, iterator_finds_the_last_key) {
    struct memtable *table = memtable_new(NULL);
    struct memtable_iterator it = memtable_iterator_of(table);
    memtable_seek_last(&it);
    if (memtable_valid(&it)) fail_msg("seek_last found a key in an empty table");
    put(table, "b", "");
    put(table, "d", "");
    memtable_seek_last(&it);
    expect_at(&it, "d", "seek_last");
    memtable_free(table);
}

TEST("memtable.2", 0, put_beyond_the_limit_is_refused_and_changes_nothing) {
    struct memtable *table = memtable_new(&(struct memtable_options){.limit_bytes = 1000});
    uint8_t big[950] = {0};
    put(table, "a", "1");
    if (memtable_put(table, text("a"), slice_of(big, sizeof(big))) != STATUS_BUSY)
        fail_msg("a put that needs more than limit_bytes was not rejected with BUSY");
    expect(table, "a", "1", "after a rejected put");
    memtable_free(table);
}

/* The model: one entry per possible key. */
enum { MODEL_KEYS = 300 };

static struct slice model_key(unsigned i, char out[16]) {
    return slice_of(out, (size_t)snprintf(out, 16, "%05u", i));
}

static void compare_with_model(const struct memtable *table, const int *model, int steps) {
    struct memtable_iterator it = memtable_iterator_of(table);
    memtable_seek_first(&it);
    size_t count = 0;
    for (unsigned i = 0; i < MODEL_KEYS; i++) {
        if (model[i] < 0) continue;
        char key[16];
        if (!memtable_valid(&it) || slice_compare(model_key(i, key), memtable_key(&it)) != 0)
            fail_msg("after %d random puts and removals, a walk through the table does not meet "
                     "key %05u where it belongs",
                     steps, i);
        if (slice_compare(slice_of(&model[i], sizeof(int)), memtable_value(&it)) != 0)
            fail_msg("after %d random puts and removals, key %05u has an old value", steps, i);
        memtable_next(&it);
        count++;
    }
    if (memtable_valid(&it))
        fail_msg("after %d random puts and removals, a key is there that was removed", steps);
    assert_int_equal(count, memtable_count(table));
}

RANDOM_TEST("memtable.3", 1, ten_thousand_random_operations_agree_with_a_sorted_array) {
    struct memtable *table = memtable_new(&(struct memtable_options){.seed = 7});
    int model[MODEL_KEYS];
    for (size_t i = 0; i < MODEL_KEYS; i++)
        model[i] = -1;
    struct prng prng;
    prng_seed(&prng, graded_seed(42));
    for (int step = 0; step < 10000; step++) {
        unsigned i = (unsigned)prng_below(&prng, MODEL_KEYS);
        char key[16];
        struct slice k = model_key(i, key);
        if (prng_below(&prng, 3) == 0) {
            assert_int_equal(model[i] >= 0, memtable_remove(table, k));
            model[i] = -1;
        } else {
            assert_status(STATUS_OK, memtable_put(table, k, slice_of(&step, sizeof(step))));
            model[i] = step;
        }
        if (step % 500 == 0) compare_with_model(table, model, step + 1);
    }
    compare_with_model(table, model, 10000);
    memtable_check_invariants(table);
    memtable_clear(table);
    assert_int_equal(0, memtable_bytes(table));
    memtable_free(table);
}

/* Stands on b while b and c go. */
static struct memtable *shrinking_table;

/* Plays a writer that removes z just when a reader compares with it. */
static int compare_and_remove(struct slice a, struct slice b) {
    struct memtable *table = shrinking_table;
    if (table != NULL && (slice_equal(a, text("z")) || slice_equal(b, text("z")))) {
        shrinking_table = NULL;
        assert_true(memtable_remove(table, text("z")));
    }
    return slice_compare(a, b);
}

TEST("memtable.3", 3, search_survives_the_removal_of_the_last_node_that_it_has_just_compared) {
    for (uint64_t seed = 1; seed <= 50; seed++) { /* z must have several levels */
        struct memtable *table = memtable_new(&(struct memtable_options){
            .compare = compare_and_remove, .seed = seed, .flags = MEMTABLE_CONCURRENT});
        put(table, "z", "1");
        shrinking_table = table;
        expect_nothing(table, "m", "while z was removed");
        shrinking_table = NULL;
        memtable_free(table);
    }
}

static struct memtable *growing_table;
static int comparisons_until_put;

/* Plays a writer that inserts m during one of a reader's comparisons. */
static int compare_and_put(struct slice a, struct slice b) {
    if (comparisons_until_put > 0 && --comparisons_until_put == 0) put(growing_table, "m", "");
    return slice_compare(a, b);
}

TEST("memtable.2", 3, search_returns_the_successor_that_it_has_compared) {
    for (uint64_t seed = 1; seed <= 8; seed++) {
        for (int comparison = 1; comparison <= 4; comparison++) {
            growing_table = memtable_new(&(struct memtable_options){
                .compare = compare_and_put, .seed = seed, .flags = MEMTABLE_CONCURRENT});
            put(growing_table, "z", "");
            struct memtable_iterator it = memtable_iterator_of(growing_table);
            comparisons_until_put = comparison;
            memtable_seek(&it, text("z"));
            comparisons_until_put = 0;
            if (memtable_valid(&it) && slice_equal(text("m"), memtable_key(&it)))
                fail_msg("the writer inserted m during a search for z, which then returned m as "
                         "the successor. The search has read a link again after comparing its "
                         "node, and the link had changed");
            memtable_free(growing_table);
        }
    }
}

TEST("memtable.3", 3, reader_on_an_unlinked_node_of_a_concurrent_table_finds_its_way_forward) {
    struct memtable *table = memtable_new(&(struct memtable_options){.flags = MEMTABLE_CONCURRENT});
    put(table, "a", "");
    put(table, "d", "");
    size_t least = memtable_bytes(table);
    put(table, "b", "");
    put(table, "c", "");
    size_t most = memtable_bytes(table);
    uint64_t mark = memtable_mark(table);
    struct memtable_iterator it = memtable_iterator_of(table);
    memtable_seek(&it, text("b"));
    if (!memtable_remove(table, text("b")) || !memtable_remove(table, text("c")))
        fail_msg("remove did not find b or c");
    if (memtable_bytes(table) != most)
        fail_msg("a concurrent table frees a removed node at once, although a reader may be on it");
    memtable_reclaim(table, mark); /* the reader's mark is the oldest */
    if (memtable_bytes(table) != most)
        fail_msg("memtable_reclaim has freed a node that a reader is on: it was removed after "
                 "the reader had noted the mark, so `retired_at` must be above that");
    assert_slice_equal(text("b"), memtable_key(&it));
    for (int steps = 0; steps < 2; steps++) {
        memtable_next(&it);
        if (!memtable_valid(&it))
            fail_msg("a reader on the removed key b finds no way forward: an unlinked node keeps "
                     "its own links");
    }
    assert_slice_equal(text("d"), memtable_key(&it));
    memtable_reclaim(table, UINT64_MAX);
    if (memtable_bytes(table) != least)
        fail_msg("two nodes were removed, and memtable_reclaim has not freed both: each must be "
                 "appended to the retired list");
    memtable_free(table);
}

TEST("memtable.3", 0, table_changes_as_in_the_example_of_the_lesson) {
    struct memtable *table = memtable_new(NULL);
    put(table, "chalk", "soft");
    put(table, "slate", "flat");
    expect_keys(table, "chalk slate", "after two puts");
    put(table, "slate", "thin");
    expect_keys(table, "chalk slate", "after the second put of slate");
    assert_true(memtable_remove(table, text("chalk")));
    expect_keys(table, "slate", "after the removal of chalk");
    expect(table, "slate", "thin", "after the removal of chalk");
    memtable_free(table);
}

static size_t comparisons;

static int compare_and_count(struct slice a, struct slice b) {
    comparisons++;
    return slice_compare(a, b);
}

TEST("memtable.2", 4, searches_take_a_logarithmic_number_of_steps) {
    enum { KEYS = 5000, COMPARISONS_MAX = 200 };
    struct memtable *table = memtable_new(&(struct memtable_options){.compare = compare_and_count});
    char key[16];
    for (unsigned i = 0; i < KEYS; i++) {
        assert_status(STATUS_OK, memtable_put(table, model_key(i, key), SLICE_EMPTY));
        assert_holds(4, comparisons <= COMPARISONS_MAX * (i + 1),
                     "%u puts in ascending order compared %zu keys: the upper levels are not used",
                     i + 1, comparisons);
    }
    memtable_free(table);
}

/* A signal handler is a reader that runs between any two of the writer's instructions, also on a
 * machine with one core. It must not call a function that the learner writes: a printf there would
 * deadlock with the one that it has interrupted. So it only scans level 0. While a node is counted
 * but not on that level, it also has a thread search the table, and waits for a limited time. */
enum { READS = 20000, SEARCHES_MAX = 100, TIMEOUTS_MAX = 8, SEARCH_WAIT_MS = 100 };
static struct memtable *_Atomic interrupted_table;
static volatile sig_atomic_t reads, keys_missed, searches_asked, timeouts, is_inserting;
static _Atomic int searches_done, searches_failed;
static int requests[2], replies[2];

static void *search_on_request(void *table) {
    struct slice value;
    for (char byte; read(requests[0], &byte, 1) == 1;) {
        searches_failed += !memtable_get(table, text("d"), &value);
        searches_done++;
        if (write(replies[1], &byte, 1) != 1) break;
    }
    return NULL;
}

static void wait_for_a_search(void) {
    char byte = 0;
    if (searches_asked == SEARCHES_MAX || timeouts == TIMEOUTS_MAX) return;
    searches_asked++;
    if (write(requests[1], &byte, 1) != 1) abort();
    struct pollfd reply = {.fd = replies[0], .events = POLLIN};
    while (searches_done < searches_asked && poll(&reply, 1, SEARCH_WAIT_MS) == 1)
        if (read(replies[0], &byte, 1) != 1) abort();
    timeouts += searches_done < searches_asked;
}

static void read_in_handler(int signal_number) {
    enum { NODES_MAX = 4 }; /* two of b, then c and d */
    bool saw_b = false, saw_d = false;
    size_t seen = 0;
    struct memtable_iterator it = memtable_iterator_of(interrupted_table);
    (void)signal_number;
    memtable_seek_first(&it);
    for (; seen < NODES_MAX && memtable_valid(&it); seen++, memtable_next(&it)) {
        saw_b |= slice_equal(memtable_key(&it), SLICE_LITERAL("b"));
        saw_d |= slice_equal(memtable_key(&it), SLICE_LITERAL("d"));
    }
    keys_missed += !saw_b || !saw_d;
    if (is_inserting && seen < memtable_count(interrupted_table)) wait_for_a_search();
    reads++;
}

/* The thread inherits a mask that leaves the timer's signal to the writer. */
static pthread_t start_searcher(struct memtable *table) {
    pthread_t thread;
    sigset_t alarm_only;
    assert_int_equal(0, pipe(requests) | pipe(replies));
    sigemptyset(&alarm_only);
    sigaddset(&alarm_only, SIGALRM);
    pthread_sigmask(SIG_BLOCK, &alarm_only, NULL);
    assert_int_equal(0, pthread_create(&thread, NULL, search_on_request, table));
    pthread_sigmask(SIG_UNBLOCK, &alarm_only, NULL);
    return thread;
}

static void stop_searcher(pthread_t thread) {
    close(requests[1]);
    pthread_join(thread, NULL);
    close(requests[0]);
    close(replies[0]);
    close(replies[1]);
}

TEST("memtable.3", 3, reader_that_interrupts_the_writer_finds_every_key) {
    struct memtable *table = memtable_new(&(struct memtable_options){.flags = MEMTABLE_CONCURRENT});
    put(table, "b", "");
    put(table, "d", "");
    interrupted_table = table;
    pthread_t searcher = start_searcher(table);
    signal(SIGALRM, read_in_handler);
    for (int round = 0, armed = 0; round < 200 * READS && reads < READS; round++) {
        if (armed == reads) {
            armed++;
            setitimer(ITIMER_REAL, &(struct itimerval){.it_value = {.tv_usec = 20}}, NULL);
        }
        put(table, "b", "");
        is_inserting = true;
        put(table, "c", "");
        is_inserting = false;
        memtable_remove(table, text("c"));
        if (searches_done == searches_asked) memtable_reclaim(table, UINT64_MAX);
    }
    signal(SIGALRM, SIG_IGN);
    stop_searcher(searcher);
    assert_holds(
        3, keys_missed == 0,
        "b and d are always in the table, but a reader missed one while the writer replaced b "
        "and inserted c: a new node needs its own link before any link to it, and must be "
        "linked in before the old node is unlinked");
    assert_holds(3, searches_failed == 0,
                 "d is always in the table, but a search missed it while the writer linked in a "
                 "tall node before it. A reader that reaches a new node on one level descends from "
                 "it, so the node's links on all lower levels must be set by then");
    memtable_free(table);
}

/* ---- against a model ------------------------------------------------------------------------ */

enum { STEPS_MAX = 40 };

/* Every node that was ever linked in, oldest first. */
struct table_model {
    struct model_node {
        struct slice key, value;
        size_t bytes;
        uint64_t unlinked_at; /* the mark after its removal; 0: it is in the table */
    } nodes[STEPS_MAX];
    size_t node_count;
    uint64_t mark, reclaimed;
    struct memtable_options options;
};

static int compare_in_reverse(struct slice a, struct slice b) { return slice_compare(b, a); }

/* The nearest node to `key` in direction +1 or -1; without a key, the first in that direction. */
static struct model_node *model_nearest(struct table_model *model, const struct slice *key,
                                        int direction, bool or_equal) {
    struct model_node *best = NULL;
    if (model->options.compare) direction = -direction;
    for (struct model_node *node = model->nodes; node < model->nodes + model->node_count; node++) {
        int order = key ? direction * slice_compare(node->key, *key) : 1;
        if (node->unlinked_at || order < 0 || (order == 0 && !or_equal)) continue;
        if (!best || direction * slice_compare(node->key, best->key) < 0) best = node;
    }
    return best;
}

/* Returns the node that had the key, or NULL. */
static struct model_node *model_unlink(struct table_model *model, struct slice key) {
    struct model_node *node = model_nearest(model, &key, 1, true);
    if (!node || !slice_equal(node->key, key)) return NULL;
    node->unlinked_at = ++model->mark;
    return node;
}

static size_t model_bytes(const struct table_model *model) {
    uint64_t freed_upto = model->options.flags ? model->reclaimed : UINT64_MAX;
    size_t bytes = 0;
    for (size_t i = 0; i < model->node_count; i++) {
        const struct model_node *node = &model->nodes[i];
        if (!node->unlinked_at || node->unlinked_at > freed_upto) bytes += node->bytes;
    }
    return bytes;
}

static void expect_node(const struct memtable_iterator *it, const struct model_node *node,
                        const char *call) {
    bool valid = memtable_valid(it);
    assert_holds(1, valid ? node && slice_equal(node->key, memtable_key(it)) : !node,
                 "%s goes to %s, expected %s", call, valid ? quoted(memtable_key(it)) : "no key",
                 node ? quoted(node->key) : "no key");
    if (node) assert_slice_equal(node->value, memtable_value(it));
}

static void expect_table(const struct memtable *table, struct table_model *model,
                         struct slice key) {
    struct memtable_iterator it = memtable_iterator_of(table);
    size_t count = 0;
    memtable_seek_first(&it);
    for (const struct model_node *node = NULL;; memtable_next(&it), count++) {
        node = model_nearest(model, node ? &node->key : NULL, 1, false);
        expect_node(&it, node, "a walk through the table");
        if (!node) break;
    }
    assert_model(1, count, memtable_count(table));
    assert_model(3, model->mark, memtable_mark(table));
    assert_model(3, model_bytes(model), memtable_bytes(table));
    memtable_check_invariants(table);
    memtable_seek(&it, key);
    expect_node(&it, model_nearest(model, &key, 1, true), "memtable_seek with the last call's key");
    memtable_seek_for_prev(&it, key);
    expect_node(&it, model_nearest(model, &key, -1, true),
                "memtable_seek_for_prev with the last call's key");
    memtable_seek_before(&it, key);
    expect_node(&it, model_nearest(model, &key, -1, false),
                "memtable_seek_before with the last call's key");
    memtable_seek_last(&it);
    expect_node(&it, model_nearest(model, NULL, -1, true), "memtable_seek_last");
}

/* A node's height is random, so the model learns its size from the table. */
static void put_in_both(struct memtable *table, struct table_model *model, struct slice key) {
    struct slice value = draw_slice(2, "xy");
    note("memtable_put(table, %s, %s)", quoted(key), quoted(value));
    enum status status = memtable_put(table, key, value);
    if (status == STATUS_BUSY && model->options.limit_bytes > 0) return;
    assert_status(STATUS_OK, status);
    model_unlink(model, key);
    size_t bytes = memtable_bytes(table) - model_bytes(model);
    assert_true(!model->options.limit_bytes || memtable_bytes(table) <= model->options.limit_bytes);
    assert_holds(0, bytes > key.len + value.len && bytes < 1000,
                 "memtable_bytes does not include the new node");
    model->nodes[model->node_count++] = (struct model_node){key, value, bytes, 0};
}

PROPERTY_TEST("memtable.4", 1, contents_seeks_bytes_and_marks_agree_with_a_model, 300) {
    struct table_model model = {.options.seed = draw_below(8)};
    struct memtable_options *options = &model.options;
    if (draw_bool()) options->flags = MEMTABLE_CONCURRENT;
    if (draw_chance(30)) options->compare = compare_in_reverse;
    if (draw_chance(30)) options->limit_bytes = 500;
    note("table = memtable_new({.seed = %ju, .limit_bytes = %zu%s%s})", (uintmax_t)options->seed,
         options->limit_bytes, options->flags ? ", MEMTABLE_CONCURRENT" : "",
         options->compare ? ", .compare = compare_in_reverse" : "");
    struct memtable *table = memtable_new(options);
    for (size_t i = 0; draw_more(i, STEPS_MAX); i++) {
        struct slice key = draw_slice(3, "ab");
        size_t operation = draw_below(8);
        if (operation < 5) {
            put_in_both(table, &model, key);
        } else if (operation < 7) {
            note("memtable_remove(table, %s)", quoted(key));
            assert_model(1, model_unlink(&model, key) != NULL, memtable_remove(table, key));
        } else {
            model.reclaimed = draw_u64(model.reclaimed, model.mark);
            note("memtable_reclaim(table, %ju)", (uintmax_t)model.reclaimed);
            memtable_reclaim(table, model.reclaimed);
        }
        expect_table(table, &model, key);
    }
    memtable_free(table);
}

/* A table without a limit, but with the same seed, shows how many bytes the puts need. */
PROPERTY_TEST("memtable.3", 0, put_may_reach_the_limit_but_not_pass_it, 200) {
    struct memtable_options options = {.seed = draw_below(50), .flags = MEMTABLE_CONCURRENT};
    struct memtable *table = memtable_new(&options);
    struct slice keys[6], value = draw_slice(20, "x");
    size_t count = 0;
    do {
        keys[count] = draw_slice(2, "ab");
        assert_status(STATUS_OK, memtable_put(table, keys[count], value));
    } while (draw_more(count++, ARRAY_LEN(keys) - 1));
    size_t needed = memtable_bytes(table);
    memtable_free(table);

    bool fits = draw_bool();
    options.limit_bytes = fits ? needed : needed - 1;
    note("table = memtable_new({.limit_bytes = %zu, MEMTABLE_CONCURRENT}); these puts need %zu "
         "bytes:",
         options.limit_bytes, needed);
    table = memtable_new(&options);
    for (size_t i = 0; i < count; i++) {
        note("memtable_put(table, %s, %s)", quoted(keys[i]), quoted(value));
        assert_status(fits || i + 1 < count ? STATUS_OK : STATUS_BUSY,
                      memtable_put(table, keys[i], value));
    }
    memtable_free(table);
}
