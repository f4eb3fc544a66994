/* test_gin_model.c - generated changes and searches, against sets of rows that are bit masks. */
#include "buf.h"
#include "gin_diff.h"
#include "gin_postings.h"
#include "mem.h"
#include "property.h"

enum { ROWS = 64, INPUTS_MAX = 4, LISTS_MAX = 32, PAGE_MAX = 3 };

/* In ascending order: "a", "a\0", "ab", "a\xff", "b", ... */
static struct slice key_of(unsigned row) {
    static const uint8_t suffixes[] = {0, 0, 'b', 0xff};
    static uint8_t keys[ROWS][2];
    keys[row][0] = (uint8_t)('a' + row / 4);
    keys[row][1] = suffixes[row % 4];
    return slice_of(keys[row], row % 4 == 0 ? 1 : 2);
}

static bool has(uint64_t set, unsigned row) { return (set >> row & 1) != 0; }

static struct gin_keys keys_of(uint64_t set) {
    struct gin_keys keys = {0};
    if (set != 0) keys.items = mem_alloc((size_t)__builtin_popcountll(set) * sizeof(*keys.items));
    for (unsigned row = 0; row < ROWS; row++)
        if (has(set, row)) keys.items[keys.count++] = key_of(row);
    return keys;
}

static const char *text_of(struct arena *arena, struct gin_keys keys) {
    const char *text = "";
    for (uint32_t i = 0; i < keys.count; i++)
        text = arena_printf(arena, "%s%s%s", text, i > 0 ? ", " : "", quoted(keys.items[i]));
    return text;
}

static const char *text_of_set(struct arena *arena, uint64_t set) {
    struct gin_keys keys = keys_of(set);
    const char *text = text_of(arena, keys);
    mem_free(keys.items);
    return text;
}

static void expect_keys(struct arena *arena, const char *name, uint64_t set, struct gin_keys keys) {
    const char *expected = text_of_set(arena, set), *actual = text_of(arena, keys);
    assert_holds(1, strcmp(expected, actual) == 0, "%s is {%s} instead of {%s}", name, actual,
                 expected);
    mem_free(keys.items);
}

EXHAUSTIVE_TEST("inverted-index.1", 1, every_change_among_five_keys_writes_exactly_the_difference) {
    uint64_t old_set = draw_below(32), new_set = draw_below(32);
    struct gin_keys before = keys_of(old_set), after = keys_of(new_set);
    struct gin_keys removed = keys_of(old_set), added = keys_of(new_set);
    struct arena arena;
    arena_init(&arena, 0);
    removed.count = added.count = 0;
    note("gin_diff({%s}, {%s}, &removed, &added)", text_of(&arena, before), text_of(&arena, after));
    gin_diff(before, after, &removed, &added);
    expect_keys(&arena, "removed", old_set & ~new_set, removed);
    expect_keys(&arena, "added", new_set & ~old_set, added);
    expect_keys(&arena, "before", old_set, before);
    expect_keys(&arena, "after", new_set, after);
    arena_deinit(&arena);
}

/* ---- searches -------------------------------------------------------------------------------- */

struct list {
    struct gin_postings postings;
    struct search *search;
    uint64_t rows;
    struct gin_postings *inputs[INPUTS_MAX];
    uint32_t page_rows;
    bool sees_end; /* a full page knows whether it is the last */
    uint8_t *page_bytes;
    struct slice page[PAGE_MAX];
};

struct search {
    struct arena arena;
    struct list lists[LISTS_MAX];
    size_t count;
    struct slice target;
    unsigned reads, failing_read; /* 0: none fails */
};

static enum status read_rows(struct gin_postings *term, struct slice from,
                             struct sql_error *error) {
    struct list *list = CONTAINER_OF(term, struct list, postings);
    struct search *search = list->search;
    size_t number = (size_t)(list - search->lists);
    const struct gin_page *old = &term->page;
    assert_holds(4, slice_compare(from, search->target) >= 0,
                 "list %zu reads from %s, which is below the target", number, quoted(from));
    assert_holds(4, !old->last, "list %zu reads from %s after its last page", number, quoted(from));
    assert_holds(4, old->count == 0 || slice_compare(old->rows[old->count - 1], from) < 0,
                 "list %zu reads from %s, which its page has reached", number, quoted(from));
    if (++search->reads == search->failing_read) {
        note("  the read of list %zu fails with STATUS_UNAVAILABLE", number);
        return sql_error_from_status(error, STATUS_UNAVAILABLE);
    }
    uint8_t *bytes = mem_alloc((size_t)2 * PAGE_MAX);
    uint32_t count = 0, found = 0;
    for (unsigned row = 0; row < ROWS; row++) {
        struct slice key = key_of(row);
        if (!has(list->rows, row) || slice_compare(key, from) < 0 || ++found > list->page_rows)
            continue;
        list->page[count] = slice_of(memcpy(bytes + (size_t)2 * count, key.data, key.len), key.len);
        count++;
    }
    if (list->page_bytes) memset(list->page_bytes, '?', (size_t)2 * PAGE_MAX);
    mem_free(list->page_bytes);
    list->page_bytes = bytes;
    term->page = (struct gin_page){list->page, count, found < list->page_rows + list->sees_end};
    return STATUS_OK;
}

static struct list *add_term(struct search *search, uint64_t rows, uint32_t page_rows) {
    struct list *list = &search->lists[search->count];
    *list = (struct list){.postings = {.arena = &search->arena, .read = read_rows},
                          .search = search,
                          .rows = rows,
                          .page_rows = page_rows,
                          .sees_end = draw_bool()};
    note("list %zu: a term with pages of %u, and the rows {%s}", search->count++, page_rows,
         text_of_set(&search->arena, rows));
    return list;
}

static struct list *add_node(struct search *search, struct list *const *inputs, uint32_t count,
                             uint32_t needed) {
    struct list *list = &search->lists[search->count];
    const char *names = "";
    *list = (struct list){.postings = {.arena = &search->arena,
                                       .inputs = list->inputs,
                                       .input_count = count,
                                       .needed = needed}};
    for (uint32_t i = 0; i < count; i++) {
        list->inputs[i] = &inputs[i]->postings;
        names = arena_printf(&search->arena, "%s %td", names, inputs[i] - search->lists);
    }
    for (unsigned row = 0; row < ROWS; row++) {
        uint32_t votes = 0;
        for (uint32_t i = 0; i < count; i++)
            votes += has(inputs[i]->rows, row);
        if (votes >= needed) list->rows |= UINT64_C(1) << row;
    }
    note("list %zu: the rows in %u of the lists [%s ]", search->count++, needed, names);
    return list;
}

static struct list *draw_list(struct search *search, unsigned depth, bool unions) {
    struct list *inputs[INPUTS_MAX];
    uint32_t count = 0;
    if (depth == 0 || !draw_chance(depth == 2 ? 90 : 30)) {
        uint64_t rows = 0;
        for (size_t i = 0; draw_more(i, 20); i++)
            rows |= UINT64_C(1) << draw_below(10);
        return add_term(search, rows, 1 + (uint32_t)draw_below(PAGE_MAX));
    }
    if (!unions) inputs[count++] = draw_list(search, depth - 1, unions);
    for (size_t i = 0; draw_more(i, INPUTS_MAX - !unions); i++)
        inputs[count++] = draw_list(search, depth - 1, unions);
    return add_node(search, inputs, count, unions ? 1 + (uint32_t)draw_below(count + 1) : count);
}

/* `first` is the lowest row that the earlier seeks have left. False after a failed read. */
static bool check_seek(struct search *search, struct list *root, int target, unsigned *first) {
    struct slice key = target < 0 ? SLICE_EMPTY : key_of((unsigned)target);
    uint8_t *copy = mem_alloc(key.len);
    struct sql_error error = {0};
    if (key.len > 0) memcpy(copy, key.data, key.len);
    search->target = key;
    note("gin_seek(list %td, %s)", root - search->lists, quoted(key));
    enum status status = gin_seek(&root->postings, slice_of(copy, key.len), &error);
    memset(copy, '?', key.len); /* the target does not outlive the seek */
    mem_free(copy);
    bool failed = search->failing_read > 0 && search->reads >= search->failing_read;
    assert_holds(3, status == (failed ? STATUS_UNAVAILABLE : STATUS_OK), "the seek returns %s",
                 status_name(status));
    if (failed) return false;
    while (*first < ROWS && ((int)*first < target || !has(root->rows, *first)))
        ++*first;
    const char *expected = *first < ROWS ? quoted(key_of(*first)) : "done";
    const char *actual = root->postings.done ? "done" : quoted(root->postings.row);
    assert_holds(2, strcmp(expected, actual) == 0, "the list is at %s instead of %s", actual,
                 expected);
    return true;
}

static void end_search(struct search *search) {
    for (size_t i = 0; i < search->count; i++)
        mem_free(search->lists[i].page_bytes);
    arena_deinit(&search->arena);
}

static void check_search(unsigned depth, bool unions) {
    struct search search = {.failing_read = draw_chance(20) ? 1 + (unsigned)draw_below(8) : 0};
    unsigned first = 0;
    arena_init(&search.arena, 0);
    struct list *root = draw_list(&search, depth, unions);
    for (size_t i = 0; draw_more(i, 10); i++) {
        int target = (int)(i == 0 || first == ROWS ? 0 : first) - 1 + (int)draw_below(5);
        if (!check_seek(&search, root, target, &first)) break;
    }
    end_search(&search);
}

PROPERTY_TEST("inverted-index.2", 2, any_seeks_in_a_term_find_the_first_row_from_their_target_on,
              400) {
    check_search(0, false);
}

PROPERTY_TEST("inverted-index.3", 2, any_seeks_in_intersections_find_the_rows_of_all_inputs, 400) {
    check_search(2, false);
}

PROPERTY_TEST("inverted-index.4", 2, any_seeks_in_any_tree_find_the_rows_of_enough_inputs, 600) {
    check_search(2, true);
}

/* The two common terms alternate, so only the rare one lets the search skip anything. */
EXHAUSTIVE_TEST("inverted-index.3", 4, the_rarest_input_bounds_the_reads_wherever_it_stands) {
    const uint64_t last_row = UINT64_C(1) << (ROWS - 1), even_rows = UINT64_MAX / 3;
    const uint64_t sets[] = {last_row, even_rows | last_row, ~even_rows};
    struct search search = {0};
    struct list *inputs[ARRAY_LEN(sets)];
    size_t rotation = draw_below(ARRAY_LEN(sets));
    unsigned first = 0;
    arena_init(&search.arena, 0);
    for (size_t i = 0; i < ARRAY_LEN(sets); i++)
        inputs[i] = add_term(&search, sets[(i + rotation) % ARRAY_LEN(sets)], 1);
    (void)check_seek(&search, add_node(&search, inputs, 3, 3), -1, &first);
    assert_holds(4, search.reads <= 12, "the seek reads %u pages, although one list has one row",
                 search.reads);
    end_search(&search);
}
