/* test_lab_sql_sorter.c - grades the lab against a stable sort. A test's step is its group. */
#include "sql_sorter.h"

#include "co.h"
#include "env_fault.h"
#include "lab_meter.h"
#include "mem.h"
#include "property.h"
#include "sort_model.h"
#include "typed_sort.h"

enum {
    KB = 1024,
    MB = 1024 * KB,
    WORK_BYTES = 64 * KB,
    WIDE_BYTES = 66000,
    MANY_ROWS = 70000, /* more than 16 bits can number */
    EVERY_CASE = 0,    /* as in EXHAUSTIVE_TEST */
    LARGE_CASE_STEPS = 200000000
};

#define SORT_TEST(group, name)                                                                     \
    static void name(void);                                                                        \
    TEST(group, 0, name) { on_coroutine(name); }                                                   \
    static void name(void)

#define SORT_PROPERTY(group, name, cases)                                                          \
    static void name(void);                                                                        \
    PROPERTY_TEST(group, 0, name, cases) { on_coroutine(name); }                                   \
    static void name(void)

static void expect_ok(const struct sorting *s, enum status status) {
    assert_holds(0, status == STATUS_OK, "the sorter fails with %s: %s", s->error.sqlstate,
                 s->error.message);
}

static void expect_error(const struct sorting *s, const char *sqlstate, enum status status) {
    assert_holds(0, status != STATUS_OK, "the sorter succeeds, expected the error %s", sqlstate);
    assert_string_equal(sqlstate, s->error.sqlstate);
}

/* ---- small, drawn inputs -------------------------------------------------------------------- */

static struct sorting *draw_sorting(bool spills) {
    struct sorting *s = sorting_new();
    s->key_count = (uint32_t)draw_below(3);
    s->exec.work_bytes = spills ? WORK_BYTES : 0;
    note("sql_sorter_new, for rows #position(a, b), with %u key(s)%s", s->key_count,
         spills ? " and work_mem of 64 kB" : "");
    size_t first = draw_below(2);
    for (uint32_t k = 0; k < s->key_count; k++) {
        struct sql_sort_key *key = &s->keys[k];
        key->column = (uint32_t)(first + k) % 2;
        key->descending = draw_bool();
        key->nulls_first = draw_bool();
        note("  %s %s NULLS %s", key->column == COLUMN_A ? "a" : "b",
             key->descending ? "DESC" : "ASC", key->nulls_first ? "FIRST" : "LAST");
    }
    sorting_start(s);
    return s;
}

static enum status add_drawn_batch(struct sorting *s) {
    static const int values[] = {0, 1, 2, NULL_VALUE};
    struct row rows[4];
    struct buf text = BUF_INIT;
    uint32_t count = 0;
    for (; draw_more(count, ARRAY_LEN(rows)); count++) {
        struct row *row = &rows[count];
        row->a = draw_from(values);
        row->b = draw_from(values);
        row->position = (int)(s->count + count + 1);
        row->padding_bytes = s->exec.work_bytes > 0 && draw_chance(35) ? WIDE_BYTES : 0;
        buf_printf(&text, " %s", describe_row(*row));
    }
    buf_append_byte(&text, 0);
    bool sparse = draw_chance(30);
    note("sql_sorter_add%s:%s", sparse ? ", with a selection" : "",
         count > 0 ? (char *)text.data : " no rows");
    buf_deinit(&text);
    return sorting_add(s, rows, count, sparse);
}

static enum status add_drawn(struct sorting *s, size_t batches) {
    for (size_t i = 0; draw_more(i, batches); i++)
        TRY(add_drawn_batch(s));
    return STATUS_OK;
}

static enum status read_all(struct sorting *s) {
    note("sql_sorter_next, until all wanted rows are read");
    return sorting_check(s);
}

static void check_sorts(bool spills, bool has_limit, size_t batches) {
    enum { ALL, ALL_WITHOUT_RESET, ONE_BATCH, NOTHING };
    static const int endings[] = {ALL, ALL, ALL_WITHOUT_RESET, ONE_BATCH, NOTHING};
    struct sorting *s = draw_sorting(spills);
    for (size_t round = 0; draw_more(round, 3); round++) {
        if (has_limit) {
            s->wanted = draw_chance(10) ? UINT64_C(1) << 63 : draw_below(6);
            note("wanted = %ju", (uintmax_t)s->wanted);
        }
        expect_ok(s, add_drawn(s, batches));
        int ending = draw_from(endings);
        if (ending < ONE_BATCH) expect_ok(s, read_all(s));
        if (ending == ALL_WITHOUT_RESET && !has_limit) continue;
        if (ending == ONE_BATCH && s->wanted > 0) {
            struct sql_batch *batch;
            note("sql_sorter_next, once");
            expect_ok(s, sql_sorter_next(s->sorter, &batch, &s->error));
        }
        note("sql_sorter_reset");
        sorting_reset(s);
    }
    sorting_free(s);
}

/* ---- large, generated inputs ---------------------------------------------------------------- */

enum order { SCATTERED, ASCENDING, DESCENDING, FEW_VALUES };

struct input {
    unsigned rows, batch_rows;
    size_t padding_bytes;
    enum order order;
};

static enum status sort_generated(struct sorting *s, struct input input) {
    static const char *const names[] = {"scattered", "ascending", "descending", "0, 1 or 2"};
    struct row rows[SQL_BATCH_ROWS];
    note("%u rows with %zu bytes of padding, in batches of %u, are sorted by a, which is %s",
         input.rows, input.padding_bytes, input.batch_rows, names[input.order]);
    sorting_start(s);
    for (unsigned i = 0; i < input.rows;) {
        uint32_t count = 0;
        for (; count < input.batch_rows && i < input.rows; count++, i++) {
            unsigned values[] = {i * 7919 % input.rows / 2, i, input.rows - i, i % 3};
            rows[count] = (struct row){.a = (int)values[input.order],
                                       .b = (int)(i % 7),
                                       .padding_bytes = input.padding_bytes};
        }
        TRY(sorting_add(s, rows, count, false));
    }
    return sorting_check(s);
}

static void watch_memory(void *arg) {
    const struct budget *memory = arg;
    if (memory->used_bytes > 2 * memory->limit_bytes)
        lab_stop_for_cost("the sorter holds %ju bytes, more than twice its budget",
                          (uintmax_t)memory->used_bytes);
}

static enum status sort_within(struct sorting *s, unsigned megabytes, struct input input) {
    note("the statement's budget is %u MB%s", megabytes,
         s->exec.spill.space ? "" : ", and it cannot spill");
    s->memory.limit_bytes = (uint64_t)megabytes * MB;
    lab_allow(LARGE_CASE_STEPS);
    lab_interrupt(watch_memory, &s->memory);
    enum status status = sort_generated(s, input);
    lab_interrupt(NULL, NULL);
    return status;
}

/* ---- in memory ------------------------------------------------------------------------------ */

SORT_PROPERTY("1", rows_come_out_in_stable_order, 150) { check_sorts(false, false, 4); }

SORT_TEST("1", many_rows_that_fit_in_memory_are_not_spilled) {
    for (unsigned rows = 2047; rows <= 2049; rows++) {
        struct sorting *s = sorting_new();
        expect_ok(s, sort_within(s, 64, (struct input){rows, SQL_BATCH_ROWS, 0, SCATTERED}));
        assert_model(0, 0, s->measure.spilled_bytes);
        sorting_free(s);
    }
}

SORT_TEST("1", memory_may_hold_more_than_65536_rows) {
    struct sorting *s = sorting_new();
    lab_allow(LARGE_CASE_STEPS);
    expect_ok(s, sort_generated(s, (struct input){MANY_ROWS, SQL_BATCH_ROWS, 0, FEW_VALUES}));
    sorting_free(s);
}

SORT_PROPERTY("1", every_type_is_ordered_as_by_sql_column_compare, EVERY_CASE) {
    check_typed_sort(0, UINT64_MAX);
}

/* Sorts three rows by their last column, and expects them in reverse order. */
static void check_reversal(const enum sql_type *types, uint32_t columns, const char *const texts[3],
                           bool descending) {
    uint32_t row = 3;
    note("%s, %s and %s are sorted %s, in %u column(s)", texts[0], texts[1], texts[2],
         descending ? "DESC" : "ASC", columns);
    struct sorting *s = sorting_new();
    struct sql_batch input, *batch;
    sql_batch_init(&input, &s->exec.arena, types, columns, row);
    sql_batch_set_rows(&input, row);
    for (uint32_t cell = 0; cell < columns * row; cell++) {
        struct sql_datum value;
        struct sql_typed type = SQL_TYPED(types[cell / row]);
        expect_ok(s, sql_datum_parse(&s->exec.arena, NULL, type, slice_of_string(texts[cell % row]),
                                     &value, &s->error));
        sql_column_set(&input.columns[cell / row], cell % row, &value);
    }
    s->keys[0].column = columns - 1;
    s->keys[0].descending = descending;
    s->sorter = sql_sorter_new(&s->node, types, columns, s->keys, columns > 0);
    expect_ok(s, sql_sorter_add(s->sorter, &input, UINT64_MAX, &s->error));
    while (row > 0) {
        expect_ok(s, sql_sorter_next(s->sorter, &batch, &s->error));
        assert_holds(0, batch && batch->row_count <= row, "the output does not have three rows");
        for (uint32_t at = 0; at < batch->row_count; at++, row--)
            for (uint32_t c = 0; c < columns; c++)
                assert_holds(
                    0, sql_column_compare(&batch->columns[c], at, &input.columns[c], row - 1) == 0,
                    "column %u has another value where %s is expected", c, texts[row - 1]);
    }
    sorting_free(s);
}

SORT_PROPERTY("1", rows_may_have_any_number_of_numeric_and_float_columns, EVERY_CASE) {
    static const char *const texts[] = {"10.5", "9.25", "-3"};
    static const uint32_t column_counts[] = {0, 1, 300};
    enum sql_type types[300];
    for (size_t c = 0; c < ARRAY_LEN(types); c++)
        types[c] = c % 2 ? SQL_FLOAT8 : SQL_NUMERIC;
    check_reversal(types, draw_from(column_counts), texts, false);
}

/* These have equal abbreviations, or overflow if they are subtracted or negated. */
SORT_PROPERTY("1", keys_may_be_extreme_or_differ_only_at_their_end, EVERY_CASE) {
    static const struct example {
        enum sql_type type;
        const char *texts[3];
        bool descending;
    } examples[] = {
        {SQL_TEXT, {"zinc", "aluminium sulfide", "aluminium sulfate"}, false},
        {SQL_NUMERIC, {"1", "1.00000000000000000001", "1.00000000000000000002"}, true},
        {SQL_INT8, {"9223372036854775807", "0", "-9223372036854775808"}, false},
        {SQL_INT8, {"-9223372036854775808", "0", "9223372036854775807"}, true},
    };
    struct example example = draw_from(examples);
    check_reversal(&example.type, 1, example.texts, example.descending);
}

SORT_TEST("1", a_sorter_that_is_used_again_does_not_grow) {
    struct sorting *s = sorting_new();
    sorting_start(s);
    size_t first_bytes = 0;
    note("one row is added and read, and the sorter is reset; 100 times");
    for (int round = 0; round < 100; round++) {
        expect_ok(s, sorting_add(s, &(struct row){0}, 1, false));
        expect_ok(s, sorting_check(s));
        sorting_reset(s);
        if (round == 0) first_bytes = s->exec.arena.used_bytes;
    }
    assert_holds(0, s->exec.arena.used_bytes == first_bytes,
                 "exec->arena has grown from %zu to %zu bytes", first_bytes,
                 s->exec.arena.used_bytes);
    sorting_free(s);
}

/* ---- spilling ------------------------------------------------------------------------------- */

SORT_PROPERTY("2", runs_are_merged_in_stable_order, 30) { check_sorts(true, false, 24); }

SORT_PROPERTY("2", runs_of_every_type_are_merged, EVERY_CASE) {
    check_typed_sort(WORK_BYTES, UINT64_MAX);
}

static void check_spill(uint64_t work_bytes, struct input input) {
    struct sorting *s = sorting_new();
    s->exec.work_bytes = work_bytes;
    if (work_bytes > 0) note("work_mem is %ju bytes", (uintmax_t)work_bytes);
    expect_ok(s, sort_within(s, 2, input));
    assert_holds(
        0, s->measure.spilled_bytes >= input.rows * input.padding_bytes / 2,
        "only %ju bytes were written to tapes from sql_exec_tape, expected most of the rows",
        (uintmax_t)s->measure.spilled_bytes);
    sorting_free(s);
}

SORT_TEST("2", rows_beyond_work_mem_are_spilled) {
    check_spill(WORK_BYTES, (struct input){2000, 100, 200, SCATTERED});
}

SORT_TEST("2", narrow_rows_stay_within_the_budget) {
    check_spill(0, (struct input){MANY_ROWS, SQL_BATCH_ROWS, 1, FEW_VALUES});
}

SORT_TEST("2", one_batch_may_be_larger_than_the_budget) {
    check_spill(0, (struct input){500, 500, 10000, SCATTERED});
}

SORT_TEST("2", many_runs_stay_within_the_budget) {
    check_spill(WORK_BYTES, (struct input){530, 1, 33000, FEW_VALUES});
}

/* ---- the first rows ------------------------------------------------------------------------- */

SORT_PROPERTY("3", the_wanted_rows_are_the_first_of_the_stable_order, 60) {
    check_sorts(draw_bool(), true, 12);
}

SORT_PROPERTY("3", the_wanted_rows_may_be_of_every_type, EVERY_CASE) { check_typed_sort(0, 2); }

/* An OFFSET counts towards `wanted`. The larger numbers become 1 if they are truncated. */
SORT_PROPERTY("3", wanted_may_be_large, EVERY_CASE) {
    static const uint64_t counts[] = {1100, (1 << 16) + 1, (UINT64_C(1) << 32) + 1,
                                      (UINT64_C(1) << 63) + 1};
    struct sorting *s = sorting_new();
    s->wanted = draw_from(counts);
    note("wanted = %ju", (uintmax_t)s->wanted);
    lab_allow(LARGE_CASE_STEPS);
    expect_ok(s, sort_generated(s, (struct input){3500, SQL_BATCH_ROWS, 0, SCATTERED}));
    sorting_free(s);
}

SORT_TEST("3", few_wanted_rows_need_little_memory) {
    for (enum order order = SCATTERED; order <= FEW_VALUES; order++) {
        struct sorting *s = sorting_new();
        s->exec.spill.space = NULL;
        s->wanted = 25;
        note("wanted = 25");
        expect_ok(s, sort_within(s, 2, (struct input){12000, 500, 300, order}));
        assert_holds(0, !budget_exceeded(&s->memory, 0), "the sorter is over its budget");
        note("sql_sorter_reset; then one row is sorted, which is greater than all of those");
        sorting_reset(s);
        expect_ok(s, sorting_add(s, &(struct row){.a = 20000}, 1, false));
        expect_ok(s, sorting_check(s));
        sorting_free(s);
    }
}

SORT_TEST("3", the_wanted_rows_need_not_fit_in_memory) {
    struct sorting *s = sorting_new();
    s->wanted = 500;
    note("wanted = 500");
    expect_ok(s, sort_within(s, 2, (struct input){600, 10, 10000, SCATTERED}));
    sorting_free(s);
}

/* ---- failures ------------------------------------------------------------------------------- */

SORT_TEST("4", a_sort_that_cannot_spill_runs_out_of_memory) {
    struct sorting *s = sorting_new();
    s->exec.spill.space = NULL;
    expect_error(s, "53200", sort_within(s, 2, (struct input){1000, 1000, 10000, SCATTERED}));
    sorting_free(s);
}

/* Later writes succeed, so they cannot make up for a status that was ignored. */
SORT_PROPERTY("4", one_failed_write_is_returned_and_leaks_nothing, EVERY_CASE) {
    struct sorting *s = sorting_new();
    struct env *disk = sorting_use_faulty_disk(s);
    size_t operation = draw_below(40);
    env_fault_arm(disk, FAULT_WRITE_ERROR, operation);
    s->exec.work_bytes = WORK_BYTES;
    note("work_mem is 64 kB; one sql_tape_put or sql_tape_finish fails, after %zu file operations",
         operation);
    enum status status =
        sort_generated(s, (struct input){SQL_SPILL_WAYS + 1, 1, WIDE_BYTES, DESCENDING});
    if (env_fault_operations(disk) > operation)
        expect_error(s, "58030", status);
    else
        expect_ok(s, status);
    sorting_free(s);
}

SORT_PROPERTY("4", a_failed_tape_loses_no_rows_silently, 40) {
    struct sorting *s = draw_sorting(true);
    expect_ok(s, add_drawn(s, 20));
    bool is_full = draw_bool();
    note("from now on, %s", is_full ? "the temporary file cannot grow"
                                    : "every read and write of the temporary file fails");
    if (is_full)
        s->space.limit_bytes = s->space.used_bytes;
    else
        co_cancel(co_self());
    enum status status = add_drawn(s, 2);
    if (status == STATUS_OK) status = read_all(s);
    if (status != STATUS_OK) expect_error(s, is_full ? "53400" : "57014", status);
    sorting_free(s);
}

/* sql_exec_pause subtracts its rows from node->row_budget, and fails while that is negative. */
struct pauses {
    double row_budget, last_budget;
    uint64_t last_step;
    bool has_failed;
};

/* Only one call fails, so a later one cannot make up for a status that was ignored. */
static void fail_once(void *arg) {
    struct pauses *pauses = arg;
    if (pauses->row_budget >= 0) return;
    pauses->has_failed = true;
    pauses->row_budget = 1e12;
}

SORT_PROPERTY("4", a_cancellation_is_returned_and_leaks_nothing, 60) {
    struct sorting *s = draw_sorting(true);
    struct pauses pauses = {.row_budget = (double)draw_below(120)};
    if (draw_chance(25)) s->wanted = 2;
    note("sql_exec_pause fails after %.0f rows%s", pauses.row_budget,
         s->wanted == 2 ? "; wanted = 2" : "");
    s->node.row_budget = &pauses.row_budget;
    lab_interrupt(fail_once, &pauses);
    enum status status = add_drawn(s, 24);
    if (status == STATUS_OK) status = read_all(s);
    lab_interrupt(NULL, NULL);
    if (pauses.has_failed || status != STATUS_OK) expect_error(s, "57014", status);
    sorting_free(s);
}

static void watch_pauses(void *arg) {
    struct pauses *pauses = arg;
    if (pauses->row_budget != pauses->last_budget) pauses->last_step = lab_steps();
    pauses->last_budget = pauses->row_budget;
    if (lab_steps() - pauses->last_step > 1000000)
        lab_stop("a million steps have passed since sql_exec_pause was last told of any rows");
}

static enum status run_another_sort(void *arg) {
    (void)arg;
    struct sorting *s = sorting_new();
    s->keys[0].descending = true;
    sorting_start(s);
    expect_ok(s, sorting_add(s, (struct row[]){{.a = 1}, {.a = 2}}, 2, false));
    expect_ok(s, sorting_check(s));
    sorting_free(s);
    return STATUS_OK;
}

SORT_TEST("4", a_long_sort_lets_other_statements_run) {
    enum { ROWS = 20000 };
    for (int spills = 0; spills < 2; spills++) {
        struct sorting *s = sorting_new();
        struct pauses pauses = {.row_budget = 1e12};
        s->exec.work_bytes = spills ? WORK_BYTES : 0;
        if (spills) note("that has passed in memory; now work_mem is 64 kB");
        s->node.row_budget = &pauses.row_budget;
        s->pace.ask = run_another_sort;
        lab_allow(LARGE_CASE_STEPS);
        lab_interrupt(watch_pauses, &pauses);
        expect_ok(s, sort_generated(s, (struct input){ROWS, 500, 0, SCATTERED}));
        lab_interrupt(NULL, NULL);
        assert_holds(0, 1e12 - pauses.row_budget >= ROWS,
                     "sql_exec_pause was told of only %.0f rows", 1e12 - pauses.row_budget);
        sorting_free(s);
    }
}

/* ---- cost ----------------------------------------------------------------------------------- */

static void measure(const char *what, struct input input, uint64_t wanted) {
    struct sorting *s = sorting_new();
    s->exec.work_bytes = input.padding_bytes > 0 ? WORK_BYTES : 0;
    s->wanted = wanted;
    lab_measure_begin(what, input.rows);
    expect_ok(s, sort_generated(s, input));
    lab_measure_end();
    if (input.padding_bytes > 0)
        lab_cost("bytes written to tapes per row", (double)s->measure.spilled_bytes / input.rows,
                 1000);
    sorting_free(s);
}

static void workload(unsigned rows) {
    measure("steps per row, scattered", (struct input){rows, 50, 0, SCATTERED}, UINT64_MAX);
    measure("steps per row, ascending", (struct input){rows, 50, 0, ASCENDING}, UINT64_MAX);
    measure("steps per row, descending", (struct input){rows, 50, 0, DESCENDING}, UINT64_MAX);
    measure("steps per row, three values", (struct input){rows, 50, 0, FEW_VALUES}, UINT64_MAX);
    measure("steps per row, descending, a tenth wanted", (struct input){rows, 50, 0, DESCENDING},
            rows / 10);
    measure("steps per row, spilled", (struct input){rows, 50, 500, SCATTERED}, UINT64_MAX);
}

SORT_TEST("5", the_cost_per_row_grows_logarithmically) {
    lab_at_two_sizes(workload, 1500, 15000, "rows");
}
