/* test_occ_conflict.c - backward validation alone: a list of writes against a read set. */
#include <inttypes.h>

#include "mem.h"
#include "occ.h"
#include "property.h"

enum { NO_CONFLICT = 0, WRITES_MAX = 8, READS_MAX = 3 };

struct write {
    char key;
    hlc_timestamp timestamp;
};

/* The key of the conflict, or NO_CONFLICT. The writes were applied in this order. */
static char find_conflict(const struct write *writes, size_t write_count, const struct span *reads,
                          size_t read_count, hlc_timestamp snapshot) {
    struct recent_writes *recent = recent_writes_new(WRITES_MAX);
    recent_writes_enter_term(recent, 1, 0);
    for (size_t i = write_count; i-- > 0;)
        note("the history has a write of \"%c\" at %" PRIu64, writes[i].key, writes[i].timestamp);
    for (size_t i = 0; i < write_count; i++)
        recent_writes_add(recent, slice_of(&writes[i].key, 1), writes[i].timestamp);
    for (size_t i = 0; i < read_count; i++) {
        if (reads[i].point)
            note("reads[%zu] is the key \"%c\"", i, reads[i].start.data[0]);
        else
            note("reads[%zu] is the span [%c, %c)", i, reads[i].start.data[0],
                 reads[i].end.data[0]);
    }
    note("occ_find_conflict(history, reads, %zu, %" PRIu64 ", &key)", read_count, snapshot);
    struct write_history history = write_history_begin(recent, 0, HLC_MAX, read_count);
    struct slice key = SLICE_LITERAL("?");
    bool found = occ_find_conflict(&history, reads, read_count, snapshot, &key);
    char conflict = found ? (char)key.data[0] : NO_CONFLICT;
    recent_writes_free(recent);
    return conflict;
}

static struct span key_read(const char *key) { return span_point(0, slice_of(key, 1)); }

static struct span scan(const char *start, const char *end) {
    return span_range(0, slice_of(start, 1), slice_of(end, 1));
}

TEST("validation.3", 2, a_write_after_the_snapshot_to_a_key_that_was_read_is_a_conflict) {
    struct span reads[] = {key_read("a"), key_read("c")};
    char conflict = find_conflict((struct write[]){{'c', 12}, {'b', 13}}, 2, reads, 2, 11);
    assert_holds(2, conflict != NO_CONFLICT,
                 "\"c\" was read at 11 and written at 12, but no conflict was found");
    assert_holds(0, conflict == 'c', "the conflict is on \"c\", but *key is \"%c\"", conflict);
}

TEST("validation.3", 2, a_write_that_the_snapshot_includes_is_no_conflict) {
    struct span read = key_read("a");
    assert_holds(2, find_conflict((struct write[]){{'a', 10}}, 1, &read, 1, 11) == NO_CONFLICT,
                 "a write at 10 counts as a conflict, although the snapshot at 11 includes it");
    assert_holds(2, find_conflict((struct write[]){{'a', 11}}, 1, &read, 1, 11) == NO_CONFLICT,
                 "a write at 11 counts as a conflict, although the snapshot at 11 includes it");
}

TEST("validation.3", 2, a_phantom_is_a_conflict) {
    struct span read = scan("b", "d");
    assert_holds(2, find_conflict((struct write[]){{'c', 12}}, 1, &read, 1, 11) != NO_CONFLICT,
                 "\"c\" was inserted into the scanned span [b, d), but no conflict was found");
    assert_holds(2, find_conflict((struct write[]){{'d', 12}}, 1, &read, 1, 11) == NO_CONFLICT,
                 "a write of \"d\" counts as a conflict, although [b, d) excludes it");
}

TEST("validation.3", 2, an_old_write_in_the_history_does_not_end_the_search) {
    struct span read = key_read("a");
    assert_holds(
        2, find_conflict((struct write[]){{'a', 12}, {'b', 9}}, 2, &read, 1, 11) != NO_CONFLICT,
        "\"a\" was read at 11 and written at 12, but no conflict was found. The history "
        "is not in timestamp order");
}

PROPERTY_TEST("validation.3", 2, any_history_conflicts_exactly_if_a_later_write_lies_in_a_read,
              2000) {
    static const char keys[] = "abcdefghijklm";
    struct span reads[READS_MAX];
    bool is_read[sizeof(keys)] = {false};
    size_t read_count = 0, next = 0;
    /* As in a commit: at least one read, sorted and without overlap. */
    do {
        size_t first = next + draw_below(2), length = 1 + draw_below(3);
        reads[read_count++] =
            length == 1 ? key_read(&keys[first]) : scan(&keys[first], &keys[first + length]);
        for (next = first; next < first + length; next++)
            is_read[next] = true;
    } while (draw_more(read_count, READS_MAX));

    hlc_timestamp snapshot = draw_bool() ? (UINT64_C(1) << 40) - 2 : 4;
    struct write writes[WRITES_MAX];
    bool conflicts[sizeof(keys)] = {false}, expected = false;
    size_t count = 0;
    for (; draw_more(count, WRITES_MAX); count++) {
        size_t key = draw_below(next + 1);
        writes[count] = (struct write){keys[key], snapshot - 3 + draw_below(7)};
        conflicts[key] |= is_read[key] && writes[count].timestamp > snapshot;
        expected |= conflicts[key];
    }
    char conflict = find_conflict(writes, count, reads, read_count, snapshot);
    assert_model(2, expected, conflict != NO_CONFLICT);
    assert_holds(0, !expected || (conflict >= 'a' && conflicts[conflict - 'a']),
                 "*key is \"%c\", which is not the key of a conflicting write", conflict);
}
