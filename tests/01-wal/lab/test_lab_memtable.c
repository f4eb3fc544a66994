/* test_lab_memtable.c - grades the lab. A test's step is its group. */
#include "memtable.h"

#include <stdio.h>

#include "lab_meter.h"
#include "mem.h"
#include "memtable_model.h"
#include "property.h"

enum { CHANGES_MAX = 24, KEY_BYTES = 12, STRIDE = 7919 /* a prime, for scattering keys */ };
enum { LARGE_CASE_STEPS = 200000000 };

static int draw_key(void) { return (int)draw_below(MODEL_KEYS); }

static void change(struct model *model, int key) {
    if (draw_chance(30))
        model_remove(model, key);
    else
        model_put(model, key, model_draw_value());
}

static void clear(struct model *model) {
    note("memtable_clear(table)");
    memtable_clear(model->table);
    memset(model->entries, 0, sizeof(model->entries));
}

static void check_reads(const struct model *model, enum read_kind last_kind) {
    const struct memtable *table = model->table;
    size_t count = 0;
    for (int key = 0; key < MODEL_KEYS; key++) {
        count += model->entries[key].present;
        for (struct read read = {GET, key}; read.kind <= last_kind; read.kind++) {
            struct result expected = model_read(model, read), actual = table_read(model, read);
            if (!same_result(expected, actual))
                expect_result(describe_read(model, read), expected, actual);
        }
    }
    assert_model(1, count, memtable_count(table));
}

/* ---- a map ---------------------------------------------------------------------------------- */

PROPERTY_TEST("1", 1, get_finds_the_last_value_that_was_put, 200) {
    struct model model = model_new(0, 0);
    struct model other = {.table = memtable_new(NULL)};
    for (size_t i = 0; draw_more(i, CHANGES_MAX); i++) {
        change(&model, draw_key());
        if (draw_chance(4)) clear(&model);
        check_reads(&model, GET);
    }
    note("a second table is still empty; both are freed");
    check_reads(&other, GET);
    memtable_free(other.table);
    memtable_free(model.table);
    memtable_free(NULL);
}

static int compare_first_bytes(struct slice a, struct slice b) {
    return slice_compare(slice_of(a.data, a.len > 0), slice_of(b.data, b.len > 0));
}

TEST("1", 1, the_comparator_decides_equality_and_entries_may_be_large) {
    static char large[70000];
    memset(large, 'a', sizeof(large));
    struct slice bytes = slice_of(large, sizeof(large)), value;
    note("compare looks only at the first byte; two keys that start with \"a\" are put");
    note("the second key and its value have %zu bytes each", sizeof(large));
    struct memtable *table =
        memtable_new(&(struct memtable_options){.compare = compare_first_bytes});
    assert_status(STATUS_OK, memtable_put(table, SLICE_LITERAL("ab"), SLICE_EMPTY));
    assert_status(STATUS_OK, memtable_put(table, bytes, bytes));
    assert_model(1, 1, memtable_count(table));
    assert_model(1, true, memtable_get(table, SLICE_LITERAL("ac"), &value));
    assert_slice_equal(bytes, value);
    assert_model(1, true, memtable_remove(table, SLICE_LITERAL("ad")));
    memtable_free(table);
}

/* Lengths beyond 8, 16 and 24 bits. The database stores values of up to 16 MiB and a few bytes. */
EXHAUSTIVE_TEST("1", 1, long_keys_may_differ_only_in_their_last_byte) {
    static const size_t lengths[] = {20, 300, 70000, (16 << 20) + 100};
    size_t value_len = draw_from(lengths), key_len = value_len < 70000 ? value_len : 70000;
    uint8_t *key = memset(mem_alloc(key_len), 'k', key_len);
    uint8_t *value = memset(mem_alloc(value_len), 'v', value_len);
    note("two keys of %zu bytes are put, with values of %zu bytes", key_len, value_len);
    lab_allow(LARGE_CASE_STEPS);
    struct memtable *table = memtable_new(NULL);
    for (uint8_t last = 0; last < 2; last++) {
        key[key_len - 1] = value[value_len - 1] = last;
        assert_status(STATUS_OK,
                      memtable_put(table, slice_of(key, key_len), slice_of(value, value_len)));
    }
    for (uint8_t last = 0; last < 2; last++) {
        struct slice found;
        key[key_len - 1] = value[value_len - 1] = last;
        assert_holds(1, memtable_get(table, slice_of(key, key_len), &found),
                     "memtable_get does not find key %d", last + 1);
        assert_holds(1, slice_equal(slice_of(value, value_len), found),
                     "key %d has another value, of %zu bytes", last + 1, found.len);
    }
    memtable_free(table);
    mem_free(key);
    mem_free(value);
}

/* ---- iterators ------------------------------------------------------------------------------ */

/* The iterator is on `key`. Follows it to the end. */
static void check_iteration(const struct model *model, struct memtable_iterator it, int key,
                            int direction) {
    expect_result("the iterator", model_entry(model, key), result_at(&it));
    while (key != NO_KEY) {
        (direction > 0 ? memtable_next : memtable_prev)(&it);
        key = model_nearest(model, key + direction, direction);
        expect_result(direction > 0 ? "an iteration with memtable_next"
                                    : "an iteration with memtable_prev",
                      model_entry(model, key), result_at(&it));
    }
}

PROPERTY_TEST("2", 1, seeks_find_the_nearest_key, 150) {
    struct model model = model_new(0, 0);
    struct memtable_iterator it = memtable_iterator_of(model.table);
    assert_model(0, false, memtable_valid(&it));
    for (size_t i = 0; draw_more(i, CHANGES_MAX); i++) {
        change(&model, draw_key());
        if (draw_chance(4)) clear(&model);
        check_reads(&model, SEEK_LAST);
        memtable_seek_first(&it);
        check_iteration(&model, it, model_nearest(&model, 0, 1), 1);
        memtable_seek_last(&it);
        check_iteration(&model, it, model_nearest(&model, MODEL_KEYS - 1, -1), -1);
        memtable_check_invariants(model.table);
    }
    memtable_free(model.table);
}

static struct model draw_table(unsigned flags) {
    struct model model = model_new(flags, 0);
    for (size_t i = 0; draw_more(i, 12); i++)
        change(&model, draw_key());
    return model;
}

static struct memtable_iterator put_and_seek(struct model *model, int key) {
    struct memtable_iterator it = memtable_iterator_of(model->table);
    if (!model->entries[key].present) model_put(model, key, model_draw_value());
    note("memtable_seek(&it, %s)", quoted(model_key(model, key)));
    memtable_seek(&it, model_key(model, key));
    expect_result("that seek", model_entry(model, key), result_at(&it));
    return it;
}

PROPERTY_TEST("2", 2, iterators_and_slices_survive_changes_to_other_keys, 200) {
    struct model model = draw_table(0);
    struct memtable *table = model.table;
    int key = draw_key();
    struct memtable_iterator it = put_and_seek(&model, key);
    struct result held = result_at(&it);
    for (size_t i = 0; draw_more(i, CHANGES_MAX); i++)
        change(&model, (key + 1 + (int)draw_below(MODEL_KEYS - 1)) % MODEL_KEYS);
    expect_result("reading the slices from that seek", model_entry(&model, key), held);
    check_iteration(&model, it, key, 1);
    check_iteration(&model, it, key, -1);
    if (draw_bool()) {
        note("memtable_put(table, memtable_key(&it), memtable_value(&it))");
        assert_status(STATUS_OK, memtable_put(table, held.key, held.value));
    } else {
        note("memtable_remove(table, memtable_key(&it))");
        assert_model(0, true, memtable_remove(table, held.key));
        model.entries[key].present = false;
    }
    check_reads(&model, SEEK_LAST);
    memtable_free(table);
}

struct scan {
    const struct model *model;
    int from, end;
    size_t visits_left;
};

static int next_visited(const struct scan *scan) {
    int key = model_nearest(scan->model, scan->from, 1);
    return key < scan->end && scan->visits_left > 0 ? key : NO_KEY;
}

static bool visit(void *arg, struct slice key, struct slice value) {
    struct scan *scan = arg;
    int expected = next_visited(scan);
    expect_result("the scan", model_entry(scan->model, expected),
                  (struct result){true, key, value});
    scan->from = expected + 1;
    return --scan->visits_left > 0;
}

static struct slice end_key(const struct model *model, int end) {
    return end == MODEL_KEYS ? SLICE_EMPTY : model_key(model, end);
}

PROPERTY_TEST("2", 1, scan_visits_its_span_until_it_is_stopped, 300) {
    struct model model = draw_table(0);
    struct scan scan = {.model = &model, .from = draw_key()};
    scan.end = 1 + draw_key();
    scan.visits_left = 1 + draw_below(5);
    struct slice start = model_key(&model, scan.from), end = end_key(&model, scan.end);
    note("memtable_scan(table, %s, %s, visit); visit %zu returns false", quoted(start), quoted(end),
         scan.visits_left);
    memtable_scan(model.table, start, end, visit, &scan);
    expect_result("the scan", model_entry(&model, next_visited(&scan)), (struct result){0});
    memtable_free(model.table);
}

/* ---- sizes ---------------------------------------------------------------------------------- */

struct usage {
    size_t entries, payload_bytes;
};

static void add_usage(struct usage *usage, struct result entry) {
    usage->entries += entry.found;
    usage->payload_bytes += entry.key.len + entry.value.len;
}

/* `usage` is that of the entries that wait to be reclaimed. */
static void check_bytes(const struct model *model, struct usage usage) {
    for (int key = 0; key < MODEL_KEYS; key++)
        add_usage(&usage, model_entry(model, key));
    size_t least = usage.payload_bytes + usage.entries;
    size_t most = usage.payload_bytes + usage.entries * ENTRY_OVERHEAD_BYTES;
    size_t bytes = memtable_bytes(model->table);
    assert_holds(0, least <= bytes && bytes <= most,
                 "memtable_bytes(table)\n  is %zu, expected %zu to %zu, for %zu allocated entries",
                 bytes, least, most, usage.entries);
}

static void check_put_with_limit(struct model *model) {
    const struct memtable *table = model->table;
    int key = draw_key();
    struct slice value = model_draw_value();
    size_t limit = model->options.limit_bytes, before = memtable_bytes(table);
    size_t most = before + model_key(model, key).len + value.len + ENTRY_OVERHEAD_BYTES;
    if (!model_put(model, key, value)) {
        note("  returns BUSY");
        assert_holds(0, most > limit, "the entry fits: only %zu bytes are in use", before);
        assert_model(0, before, memtable_bytes(table));
    }
    if (limit > 0 && limit < most) most = limit;
    assert_holds(0, memtable_bytes(table) <= most,
                 "memtable_bytes(table)\n  is %zu, expected at most %zu", memtable_bytes(table),
                 most);
    check_reads(model, GET);
}

PROPERTY_TEST("3", 0, bytes_follow_the_entries_and_never_exceed_the_limit, 300) {
    static const size_t limits[] = {0, 100, 300, 3020, 3300, 7000};
    struct model model = model_new(0, draw_from(limits));
    for (size_t i = 0; draw_more(i, CHANGES_MAX); i++) {
        check_put_with_limit(&model);
        if (draw_chance(30)) model_remove(&model, draw_key());
        if (draw_chance(4)) clear(&model);
        check_bytes(&model, (struct usage){0});
    }
    for (int key = 0; key < MODEL_KEYS; key++)
        if (model.entries[key].present) model_remove(&model, key);
    check_bytes(&model, (struct usage){0});
    memtable_free(model.table);
}

static void check_estimate(const struct memtable *table, struct slice start, struct slice end,
                           size_t count) {
    size_t least = (count + 2) / 3, most = 3 * count;
    size_t estimate = memtable_estimate_count(table, start, end);
    assert_holds(
        0, least <= estimate && estimate <= most,
        "memtable_estimate_count(table, %s, %s)\n  is %zu, expected %zu to %zu for %zu keys",
        quoted(start), quoted(end), estimate, least, most, count);
}

PROPERTY_TEST("3", 0, estimates_are_within_a_factor_of_three, 300) {
    struct model model = draw_table(0);
    int start = draw_key(), end = 1 + draw_key();
    size_t count = 0;
    for (int key = start; key < end; key++)
        count += model.entries[key].present;
    check_estimate(model.table, model_key(&model, start), end_key(&model, end), count);
    memtable_free(model.table);
}

/* ---- concurrent readers --------------------------------------------------------------------- */

PROPERTY_TEST("4", 3, reclaim_frees_exactly_what_was_removed_before_the_mark, 200) {
    struct model model = model_new(MEMTABLE_CONCURRENT, 0);
    struct result removed[CHANGES_MAX], held[CHANGES_MAX];
    uint64_t marks[CHANGES_MAX + 1] = {memtable_mark(model.table)};
    size_t reclaimed = 0;
    for (size_t i = 0; draw_more(i, CHANGES_MAX); i++) {
        int key = (int)draw_below(3);
        removed[i] = model_entry(&model, key);
        held[i] = table_read(&model, (struct read){GET, key});
        change(&model, key);
        marks[i + 1] = memtable_mark(model.table);
        if (draw_chance(30)) {
            reclaimed += draw_below(i + 2 - reclaimed);
            note("memtable_reclaim(table, %ju), the mark after %zu changes",
                 (uintmax_t)marks[reclaimed], reclaimed);
            memtable_reclaim(model.table, marks[reclaimed]);
        } else if (draw_chance(10)) {
            note("memtable_reclaim(table, UINT64_MAX)");
            memtable_reclaim(model.table, UINT64_MAX);
            reclaimed = i + 1;
        } else if (draw_chance(5)) {
            clear(&model);
            reclaimed = i + 1;
            marks[reclaimed] = memtable_mark(model.table);
        }
        struct usage retired = {0};
        for (size_t j = reclaimed; j <= i; j++) {
            expect_result("a reader that still holds an old value", removed[j], held[j]);
            add_usage(&retired, removed[j]);
        }
        check_bytes(&model, retired);
        check_reads(&model, GET);
    }
    memtable_free(model.table);
}

TEST("4", 3, a_mark_protects_its_entries_however_many_were_replaced) {
    enum { PUTS = 70000 };
    struct memtable *table = memtable_new(&(struct memtable_options){.flags = MEMTABLE_CONCURRENT});
    struct slice key = SLICE_LITERAL("a"), held;
    note("one key is put %d times; a reader takes a mark and gets it; it is put once more", PUTS);
    lab_allow(LARGE_CASE_STEPS);
    for (int i = 0; i < PUTS; i++)
        assert_status(STATUS_OK, memtable_put(table, key, SLICE_LITERAL("old")));
    assert_holds(3, memtable_bytes(table) > (size_t)4 * PUTS,
                 "memtable_bytes is only %zu, but nothing was reclaimed", memtable_bytes(table));
    uint64_t mark = memtable_mark(table);
    assert_model(3, true, memtable_get(table, key, &held));
    assert_status(STATUS_OK, memtable_put(table, key, SLICE_LITERAL("new")));
    note("memtable_reclaim(table, mark)");
    memtable_reclaim(table, mark);
    assert_slice_equal(SLICE_LITERAL("old"), held);
    assert_holds(3, memtable_bytes(table) <= 2 * (key.len + held.len + ENTRY_OVERHEAD_BYTES),
                 "memtable_bytes is %zu, but only two entries should remain",
                 memtable_bytes(table));
    memtable_free(table);
}

PROPERTY_TEST("4", 3, entries_that_wait_to_be_reclaimed_count_towards_the_limit, 30) {
    struct model model = model_new(MEMTABLE_CONCURRENT, 4000);
    for (size_t i = 0; draw_more(i, 2 * CHANGES_MAX); i++)
        check_put_with_limit(&model);
    memtable_free(model.table);
}

/* Iterates from `key` to the end. Keys must ascend, and include all that `stable` has. The
 * iterator may meet a key twice, with its old and its new value. */
static void check_no_key_is_skipped(const struct model *stable, struct memtable_iterator it,
                                    int key) {
    for (int required = model_nearest(stable, key, 1);; memtable_next(&it)) {
        struct result actual = result_at(&it);
        while (key < MODEL_KEYS &&
               !(actual.found && slice_equal(actual.key, model_key(stable, key))))
            key++;
        if (required != NO_KEY ? key > required : key == MODEL_KEYS)
            expect_result("an iteration with memtable_next", model_entry(stable, required), actual);
        if (!actual.found) return;
        required = model_nearest(stable, key + 1, 1);
    }
}

PROPERTY_TEST("4", 3, an_iterator_on_a_removed_entry_can_continue, 300) {
    struct model model = draw_table(MEMTABLE_CONCURRENT);
    int key = draw_key();
    note("mark = memtable_mark(table)");
    uint64_t mark = memtable_mark(model.table);
    struct memtable_iterator it = put_and_seek(&model, key);
    struct result entry = model_entry(&model, key);
    struct model stable = model;
    for (size_t i = 0; draw_more(i, 8); i++) {
        int changed = (key + (int)draw_below(4)) % MODEL_KEYS;
        change(&model, changed);
        stable.entries[changed].present &= model.entries[changed].present;
    }
    note("memtable_reclaim(table, mark)");
    memtable_reclaim(model.table, mark);
    expect_result("the iterator", entry, result_at(&it));
    check_no_key_is_skipped(&stable, it, key);
    memtable_prev(&it);
    expect_result("memtable_prev", model_read(&model, (struct read){SEEK_BEFORE, key}),
                  result_at(&it));
    memtable_check_invariants(model.table);
    memtable_free(model.table);
}

/* One write, and reads that overlap it. */
struct race {
    struct model before, after;
    int key;
    struct read read;
    int steps_until_write;
};

static struct race draw_race(void) {
    struct race race = {.before = draw_table(MEMTABLE_CONCURRENT)};
    race.key = draw_key();
    race.after = race.before;
    race.after.entries[race.key] = (struct model_entry){!draw_chance(30), SLICE_LITERAL("new")};
    race.read.kind = (enum read_kind)draw_below(READ_KINDS);
    race.read.key = (race.key + MODEL_KEYS - 1 + (int)draw_below(4)) % MODEL_KEYS;
    const char *key = quoted(model_key(&race.before, race.key));
    if (race.after.entries[race.key].present)
        note("the writer calls memtable_put(table, %s, \"new\")", key);
    else
        note("the writer calls memtable_remove(table, %s)", key);
    return race;
}

/* Makes the table agree with the model in one key. */
static void write_key(const struct model *model, int key) {
    if (model->entries[key].present)
        assert_status(STATUS_OK,
                      memtable_put(model->table, model_key(model, key), model->entries[key].value));
    else
        memtable_remove(model->table, model_key(model, key));
}

static void check_racing_read(const struct race *race) {
    struct result actual = table_read(&race->before, race->read);
    struct result expected = model_read(&race->after, race->read);
    if (same_result(actual, expected) || same_result(actual, model_read(&race->before, race->read)))
        return;
    note("the result is right neither before nor after the write");
    expect_result(describe_read(&race->before, race->read), expected, actual);
}

static void read_during_write(void *arg) {
    const struct race *race = arg;
    struct model stable = race->before;
    struct memtable_iterator it = memtable_iterator_of(stable.table);
    lab_mark_switch();
    check_racing_read(race);
    stable.entries[race->key].present &= race->after.entries[race->key].present;
    memtable_seek_first(&it);
    check_no_key_is_skipped(&stable, it, 0);
}

PROPERTY_TEST("4", 3, a_reader_may_run_between_any_two_steps_of_the_writer, 500) {
    struct race race = draw_race();
    note("a reader runs in the middle of that call");
    lab_interrupt(read_during_write, &race);
    write_key(&race.after, race.key);
    lab_interrupt(NULL, NULL);
    check_reads(&race.after, SEEK_LAST);
    memtable_free(race.after.table);
}

static void write_during_read(void *arg) {
    struct race *race = arg;
    if (--race->steps_until_write != 0) return;
    lab_mark_switch();
    write_key(&race->after, race->key);
}

PROPERTY_TEST("4", 3, the_writer_may_run_between_any_two_steps_of_a_reader, 300) {
    struct race race = draw_race();
    note("in the middle of a reader's %s", describe_read(&race.before, race.read));
    for (int step = 1; race.steps_until_write <= 0; step++) {
        lab_allow(LAB_SMALL_CASE_STEPS);
        race.steps_until_write = step;
        lab_interrupt(write_during_read, &race);
        check_racing_read(&race);
        lab_interrupt(NULL, NULL);
        write_key(&race.before, race.key);
        memtable_reclaim(race.before.table, UINT64_MAX);
    }
    memtable_free(race.before.table);
}

/* A reader makes one of the calls of enum read_kind, or one of these. */
enum { NEXT = READ_KINDS, PREV, SCAN, CALLS };

struct concurrent_reader {
    const struct model *model;
    int call, key;
    struct memtable_iterator it; /* on `key`, for NEXT and PREV */
    int steps_until_start;
};

static struct concurrent_reader draw_reader(struct model *model, const char *name, int call) {
    static const char *const names[] = {"next", "prev", "scan"};
    struct concurrent_reader reader = {.model = model, .call = call, .key = draw_key()};
    if (call == NEXT || call == PREV) reader.it = put_and_seek(model, reader.key);
    if (call < READ_KINDS)
        note("%s will call %s", name,
             describe_read(model, (struct read){(enum read_kind)call, reader.key}));
    else
        note("%s will call memtable_%s from %s", name, names[call - NEXT],
             quoted(model_key(model, reader.key)));
    return reader;
}

static void check_reader(const struct concurrent_reader *reader, const char *name) {
    const struct model *model = reader->model;
    if (reader->call < READ_KINDS) {
        struct read read = {(enum read_kind)reader->call, reader->key};
        expect_result(name, model_read(model, read), table_read(model, read));
    } else if (reader->call == SCAN) {
        struct scan scan = {model, reader->key, MODEL_KEYS, 2};
        memtable_scan(model->table, model_key(model, reader->key), SLICE_EMPTY, visit, &scan);
        expect_result(name, model_entry(model, next_visited(&scan)), (struct result){0});
    } else {
        struct memtable_iterator it = reader->it;
        int direction = reader->call == NEXT ? 1 : -1;
        (direction > 0 ? memtable_next : memtable_prev)(&it);
        int expected = model_nearest(model, reader->key + direction, direction);
        expect_result(name, model_entry(model, expected), result_at(&it));
    }
}

static void read_during_read(void *arg) {
    struct concurrent_reader *reader = arg;
    if (--reader->steps_until_start != 0) return;
    lab_mark_switch();
    check_reader(reader, "reader 2");
}

PROPERTY_TEST("4", 3, a_reader_may_run_between_any_two_steps_of_another_reader, 200) {
    struct model model = draw_table(MEMTABLE_CONCURRENT);
    struct concurrent_reader first = draw_reader(&model, "reader 1", (int)draw_below(CALLS));
    struct concurrent_reader second =
        draw_reader(&model, "reader 2", draw_chance(30) ? (int)draw_below(CALLS) : first.call);
    bool repeats = draw_bool(); /* matters to a table that remembers its last search */
    note("reader 2 runs in the middle of reader 1's %s call", repeats ? "second such" : "first");
    for (int step = 1; second.steps_until_start <= 0; step++) {
        lab_allow(LAB_SMALL_CASE_STEPS);
        check_reader(repeats ? &first : &second, "a reader that runs alone");
        second.steps_until_start = step;
        lab_interrupt(read_during_read, &second);
        check_reader(&first, "reader 1");
        lab_interrupt(NULL, NULL);
    }
    memtable_free(model.table);
}

/* ---- cost ----------------------------------------------------------------------------------- */

static struct slice numbered(unsigned number, char out[KEY_BYTES]) {
    return slice_of(out, (size_t)snprintf(out, KEY_BYTES, "%06u", number));
}

static void expect_number(const char *call, unsigned number, const struct memtable_iterator *it) {
    char bytes[KEY_BYTES];
    struct slice key = numbered(number, bytes);
    expect_result(call, (struct result){true, key, key}, result_at(it));
}

static void measure_puts(const char *what, struct memtable *table, unsigned size, unsigned stride) {
    lab_measure_begin(what, size);
    for (unsigned i = 0; i < size; i++) {
        char bytes[KEY_BYTES];
        struct slice key = numbered(i * stride % size, bytes);
        assert_status(STATUS_OK, memtable_put(table, key, key));
    }
    lab_measure_end();
}

static bool count_visit(void *arg, struct slice key, struct slice value) {
    assert_slice_equal(key, value);
    ++*(unsigned *)arg;
    return true;
}

enum { SAMPLES = 100 };

static void measure_searches(const char *what, const struct memtable *table, unsigned size) {
    char bytes[KEY_BYTES], end[KEY_BYTES];
    struct memtable_iterator it = memtable_iterator_of(table);
    lab_measure_begin(what, 6 * SAMPLES);
    for (unsigned i = 0; i < SAMPLES; i++) {
        unsigned number = 1 + i * STRIDE % (size - 1), visits = 0;
        struct slice key = numbered(number, bytes), value;
        assert_model(0, true, memtable_get(table, key, &value));
        memtable_seek_before(&it, key);
        expect_number("memtable_seek_before", number - 1, &it);
        memtable_seek_for_prev(&it, key);
        expect_number("memtable_seek_for_prev", number, &it);
        memtable_seek(&it, key);
        expect_number("memtable_seek", number, &it);
        memtable_prev(&it);
        expect_number("memtable_prev", number - 1, &it);
        memtable_scan(table, key, numbered(number + 1, end), count_visit, &visits);
        assert_model(0, 1, visits);
    }
    lab_measure_end();
}

static void measure_reads(const struct memtable *table, unsigned size) {
    char bytes[KEY_BYTES], end[KEY_BYTES];
    struct memtable_iterator it = memtable_iterator_of(table);
    measure_searches("steps per search after ascending puts", table, size);
    lab_measure_begin("steps per count, bytes, first or last", 4);
    assert_model(0, size, memtable_count(table));
    assert_true(memtable_bytes(table) > size);
    memtable_seek_last(&it);
    expect_number("memtable_seek_last", size - 1, &it);
    memtable_seek_first(&it);
    lab_measure_end();
    lab_measure_begin("steps per next", size);
    for (unsigned i = 0; i < size; i++, memtable_next(&it))
        expect_number("memtable_next", i, &it);
    lab_measure_end();
    lab_measure_begin("steps per estimate", SAMPLES);
    for (unsigned i = 0; i < SAMPLES; i++) {
        unsigned count = 1 + i * STRIDE % size, first = (size - count) / 2;
        check_estimate(table, numbered(first, bytes), numbered(first + count, end), count);
    }
    lab_measure_end();
}

static void workload(unsigned size) {
    note("%u keys are put, read, replaced and removed in a concurrent table", size);
    struct memtable *table = memtable_new(&(struct memtable_options){.flags = MEMTABLE_CONCURRENT});
    measure_puts("steps per put, descending", table, size, size - 1);
    measure_searches("steps per search after descending puts", table, size);
    memtable_clear(table);
    measure_puts("steps per put, scattered", table, size, STRIDE);
    measure_searches("steps per search after scattered puts", table, size);
    memtable_clear(table);
    measure_puts("steps per put, ascending", table, size, 1);
    measure_reads(table, size);
    uint64_t mark = memtable_mark(table);
    measure_puts("steps per replacement, scattered", table, size, STRIDE);
    measure_searches("steps per search after replacements", table, size);
    memtable_check_invariants(table);
    lab_measure_begin("steps per remove and reclaim", size);
    for (unsigned i = 0; i < size; i++) {
        char key[KEY_BYTES];
        assert_model(0, true, memtable_remove(table, numbered(i * STRIDE % size, key)));
        memtable_reclaim(table, mark);
    }
    memtable_reclaim(table, UINT64_MAX);
    lab_measure_end();
    assert_model(0, 0, memtable_bytes(table));
    memtable_free(table);
}

TEST("5", 4, operations_take_logarithmic_time) { lab_at_two_sizes(workload, 256, 10000, "keys"); }

static void bulk_load(unsigned size) {
    note("%u keys are put in ascending order, and read", size);
    struct memtable *table = memtable_new(NULL);
    measure_puts("steps per put, ascending", table, size, 1);
    measure_reads(table, size);
    memtable_free(table);
}

/* An engine's write buffer of 32 MiB holds about that many small rows. */
TEST("5", 4, a_full_write_buffer_is_still_logarithmic) {
    lab_at_two_sizes(bulk_load, 2000, 300000, "keys");
}

TEST("5", 0, replaced_entries_do_not_accumulate) {
    enum { PUTS = 2000, GROWTH_BYTES_MAX = 256 << 10 };
    static const char value[1000];
    struct memtable *table = memtable_new(NULL);
    size_t before = lab_heap_bytes();
    note("one key is put %d times, with a value of %zu bytes", PUTS, sizeof(value));
    for (int i = 0; i < PUTS; i++) {
        lab_allow(LAB_SMALL_CASE_STEPS);
        assert_status(STATUS_OK,
                      memtable_put(table, SLICE_LITERAL("a"), slice_of(value, sizeof(value))));
    }
    assert_holds(0, lab_heap_bytes() <= before + GROWTH_BYTES_MAX,
                 "the table has one entry, but holds %zu bytes", lab_heap_bytes() - before);
    memtable_free(table);
}
