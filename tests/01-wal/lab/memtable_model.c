/* memtable_model.c - see the header. */
#include "memtable_model.h"

#include <stdio.h>

#include "lab_meter.h"
#include "mem.h"
#include "property.h"

/* Like the engines' comparator, it cannot take an empty key. */
static int descending(struct slice a, struct slice b) {
    if (a.len == 0 || b.len == 0) lab_stop("compare got an empty key, which no caller has passed");
    int order = slice_compare(b, a);
    return order < 0 ? -7 : order > 0 ? 7 : 0;
}

struct model model_new(unsigned flags, size_t limit_bytes) {
    struct model model = {.options = {.flags = flags, .limit_bytes = limit_bytes}};
    model.options.seed = draw_below(1000);
    model.options.compare = draw_chance(30) ? descending : NULL;
    lab_allow(LAB_SMALL_CASE_STEPS);
    note("table = memtable_new({.seed = %ju, .limit_bytes = %zu%s%s})",
         (uintmax_t)model.options.seed, limit_bytes,
         model.options.compare ? ", .compare = descending" : "",
         flags ? ", .flags = MEMTABLE_CONCURRENT" : "");
    struct memtable_options *options = mem_dup(&model.options, sizeof(*options));
    model.table = memtable_new(options);
    mem_free(options);
    return model;
}

struct slice model_key(const struct model *model, int key) {
    const struct slice keys[MODEL_KEYS + 1] = {
        SLICE_EMPTY,          SLICE_LITERAL("a"),    SLICE_LITERAL("b"),    SLICE_LITERAL("c"),
        SLICE_LITERAL("c\0"), SLICE_LITERAL("c\0x"), SLICE_LITERAL("c\0y"), SLICE_LITERAL("c\xff"),
        SLICE_LITERAL("x"),   SLICE_LITERAL("y"),    SLICE_LITERAL("z")};
    return keys[model->options.compare ? MODEL_KEYS - key : key];
}

struct slice model_draw_value(void) {
    static char large[3000];
    memset(large, 'v', sizeof(large));
    const struct slice values[] = {SLICE_LITERAL("1"), SLICE_LITERAL("2"), SLICE_EMPTY,
                                   SLICE_LITERAL("3\0x"), slice_of(large, sizeof(large))};
    return draw_from(values);
}

int model_nearest(const struct model *model, int key, int direction) {
    for (; key >= 0 && key < MODEL_KEYS; key += direction)
        if (model->entries[key].present) return key;
    return NO_KEY;
}

/* The arguments are freed after the call, so a table that keeps them is caught. */
bool model_put(struct model *model, int key, struct slice value) {
    struct slice name = model_key(model, key);
    note("memtable_put(table, %s, %s)", quoted(name), quoted(value));
    void *key_copy = mem_dup(name.data, name.len), *value_copy = mem_dup(value.data, value.len);
    enum status status =
        memtable_put(model->table, slice_of(key_copy, name.len), slice_of(value_copy, value.len));
    memset(key_copy, '?', name.len);
    memset(value_copy, '?', value.len);
    mem_free(key_copy);
    mem_free(value_copy);
    if (status == STATUS_BUSY && model->options.limit_bytes > 0) return false;
    assert_status(STATUS_OK, status);
    model->entries[key] = (struct model_entry){true, value};
    return true;
}

void model_remove(struct model *model, int key) {
    note("memtable_remove(table, %s)", quoted(model_key(model, key)));
    bool removed = memtable_remove(model->table, model_key(model, key));
    assert_model(0, model->entries[key].present, removed);
    model->entries[key].present = false;
}

struct result result_at(const struct memtable_iterator *it) {
    if (!memtable_valid(it)) return (struct result){0};
    return (struct result){true, memtable_key(it), memtable_value(it)};
}

struct result model_entry(const struct model *model, int key) {
    if (key == NO_KEY || !model->entries[key].present) return (struct result){0};
    return (struct result){true, model_key(model, key), model->entries[key].value};
}

struct result model_read(const struct model *model, struct read read) {
    int key = read.key;
    if (read.kind == SEEK) key = model_nearest(model, key, 1);
    if (read.kind == SEEK_FOR_PREV) key = model_nearest(model, key, -1);
    if (read.kind == SEEK_BEFORE) key = model_nearest(model, key - 1, -1);
    if (read.kind == SEEK_FIRST) key = model_nearest(model, 0, 1);
    if (read.kind == SEEK_LAST) key = model_nearest(model, MODEL_KEYS - 1, -1);
    return model_entry(model, key);
}

struct result table_read(const struct model *model, struct read read) {
    struct slice key = model_key(model, read.key);
    if (read.kind == GET) {
        struct slice preset = SLICE_LITERAL("a default");
        struct result result = {.key = key, .value = preset};
        result.found = memtable_get(model->table, key, &result.value);
        assert_holds(0, result.found || slice_equal(preset, result.value),
                     "memtable_get(%s)\n  finds nothing, but changes *value", quoted(key));
        return result;
    }
    struct memtable_iterator it = memtable_iterator_of(model->table);
    memtable_seek_first(&it); /* a seek must not depend on the old position */
    if (read.kind == SEEK) memtable_seek(&it, key);
    if (read.kind == SEEK_FOR_PREV) memtable_seek_for_prev(&it, key);
    if (read.kind == SEEK_BEFORE) memtable_seek_before(&it, key);
    if (read.kind == SEEK_LAST) memtable_seek_last(&it);
    return result_at(&it);
}

bool same_result(struct result a, struct result b) {
    if (!a.found || !b.found) return a.found == b.found;
    return slice_equal(a.key, b.key) && slice_equal(a.value, b.value);
}

const char *describe_read(const struct model *model, struct read read) {
    static const char *const names[] = {"get",         "seek",       "seek_for_prev",
                                        "seek_before", "seek_first", "seek_last"};
    static char text[80];
    snprintf(text, sizeof(text), "memtable_%s(%s)", names[read.kind],
             read.kind < SEEK_FIRST ? quoted(model_key(model, read.key)) : "");
    return text;
}

static const char *describe_result(struct result result) {
    return result.found ? mem_printf("%s = %s", quoted(result.key), quoted(result.value))
                        : "nothing";
}

void expect_result(const char *call, struct result expected, struct result actual) {
    if (!same_result(expected, actual)) lab_note_switch();
    assert_holds(0, same_result(expected, actual), "%s\n  finds %s, expected %s", call,
                 describe_result(actual), describe_result(expected));
}
