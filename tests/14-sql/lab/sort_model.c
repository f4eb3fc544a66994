/* sort_model.c - see the header. */
#include "sort_model.h"

#include <stdio.h>
#include <stdlib.h>

#include "co.h"
#include "env_fault.h"
#include "env_uv.h"
#include "lab_meter.h"
#include "mem.h"
#include "property.h"

static const enum sql_type types[COLUMNS] = {SQL_INT8, SQL_TEXT, SQL_INT4, SQL_TEXT};
static struct env *env, *faulty_env;
static const char *spill_dir;
static uint64_t kept_bytes; /* by sorters that were reset and closed */

static void run_body(void *arg) {
    void (**body)(void) = arg;
    (*body)();
    env_stop(env);
}

void on_coroutine(void (*body)(void)) {
    struct log log;
    log_init_null(&log);
    env = env_uv_new(&log);
    faulty_env = env_fault_new(env, 0);
    spill_dir = harness_tmpdir();
    struct co_pool *pool = co_pool_new(env, 1);
    lab_allow(LAB_SMALL_CASE_STEPS);
    assert_status(STATUS_OK, co_spawn(pool, run_body, &body, NULL));
    env_run(env);
    env_uv_settle(env);
    co_pool_free(pool);
    env_fault_free(faulty_env);
    env_uv_free(env);
    if (kept_bytes == 0) return;
    note("sql_sorter_reset; the execution closes");
    lab_check_leaks();
    fail_msg("%ju bytes are still charged to the budget: an arena or a tape is not freed",
             (uintmax_t)kept_bytes);
}

static enum status keep_going(void *arg) {
    (void)arg;
    return STATUS_OK;
}

struct sorting *sorting_new(void) {
    struct sorting *s = MEM_NEW(struct sorting);
    s->pace.ask = keep_going;
    budget_init(&s->memory, "statement", 0, NULL);
    s->memory.pace = &s->pace;
    sql_spill_space_init(&s->space, env, spill_dir, 0);
    s->exec.memory = &s->memory;
    s->exec.spill = (struct sql_spill){.space = &s->space, .memory = &s->memory};
    arena_init_from(&s->exec.arena, &s->memory);
    s->node = (struct sql_node){.exec = &s->exec, .measure = &s->measure};
    s->key_count = 1;
    s->wanted = UINT64_MAX;
    return s;
}

struct env *sorting_use_faulty_disk(struct sorting *s) {
    s->space.env = faulty_env;
    return faulty_env;
}

void sorting_start(struct sorting *s) {
    s->sorter =
        sql_sorter_new(&s->node, types, COLUMNS, s->key_count ? s->keys : NULL, s->key_count);
}

void sorting_reset(struct sorting *s) {
    sql_sorter_reset(s->sorter);
    s->count = 0;
}

void sorting_free(struct sorting *s) {
    sorting_reset(s);
    sql_spill_deinit(&s->exec.spill);
    sql_spill_space_deinit(&s->space);
    arena_deinit(&s->exec.arena);
    kept_bytes += s->memory.used_bytes;
    budget_release(&s->memory, s->memory.used_bytes);
    budget_deinit(&s->memory);
    mem_free(s->rows);
    mem_free(s);
}

static void set_row(struct sql_batch *batch, uint32_t at, struct row row, uint8_t *text) {
    text[at] = (uint8_t)('p' + row.b);
    batch->columns[COLUMN_A].integers[at] = row.a;
    batch->columns[COLUMN_B].texts[at] = slice_of(&text[at], 1);
    batch->columns[COLUMN_POSITION].integers[at] = row.position;
    batch->columns[COLUMN_PADDING].texts[at] = slice_of(text + SQL_BATCH_ROWS, row.padding_bytes);
    if (row.a == NULL_VALUE) sql_column_set_null(&batch->columns[COLUMN_A], at);
    if (row.b == NULL_VALUE) sql_column_set_null(&batch->columns[COLUMN_B], at);
}

enum status sorting_add(struct sorting *s, const struct row *rows, uint32_t count, bool sparse) {
    struct arena arena;
    struct sql_batch batch;
    uint32_t row_count = sparse ? 2 * count : count;
    size_t widest = 0;
    for (uint32_t i = 0; i < count; i++)
        if (rows[i].padding_bytes > widest) widest = rows[i].padding_bytes;
    arena_init(&arena, 0);
    uint8_t *text =
        memset(arena_alloc(&arena, SQL_BATCH_ROWS + widest), '.', SQL_BATCH_ROWS + widest);
    uint16_t *selected = ARENA_ARRAY(&arena, uint16_t, count);
    sql_batch_init(&batch, &arena, types, COLUMNS, row_count > 0 ? row_count : 1);
    sql_batch_set_rows(&batch, row_count);
    bool constant = sparse && count > 0;
    for (uint32_t i = 0; i < count; i++) {
        MEM_GROW(s->rows, s->count, s->capacity);
        struct row *row = &s->rows[s->count++];
        *row = rows[i];
        row->position = (int)s->count;
        selected[i] = (uint16_t)(sparse ? 2 * i + 1 : i);
        set_row(&batch, selected[i], *row, text);
        constant &= row->a == rows[0].a;
    }
    if (sparse) batch.selection = (struct sql_selection){selected, count};
    if (constant) {
        struct sql_datum value = sql_column_get(&batch.columns[COLUMN_A], selected[0]);
        sql_column_init_constant(&batch.columns[COLUMN_A], &arena, &value);
    }
    enum status status = sql_sorter_add(s->sorter, &batch, s->wanted, &s->error);
    memset(text, '?', SQL_BATCH_ROWS + widest);
    arena_deinit(&arena);
    return status;
}

const char *describe_row(struct row row) {
    static char texts[2][80];
    static unsigned turn;
    char a[16] = "NULL", b[16] = "NULL", padding[32] = "", *text = texts[turn++ % 2];
    if (row.a != NULL_VALUE) snprintf(a, sizeof(a), "%d", row.a);
    if (row.b != NULL_VALUE) snprintf(b, sizeof(b), "'%c'", 'p' + row.b);
    if (row.padding_bytes > 0) snprintf(padding, sizeof(padding), ", %zu bytes", row.padding_bytes);
    snprintf(text, sizeof(texts[0]), "#%d(%s, %s%s)", row.position, a, b, padding);
    return text;
}

static const struct sorting *compared; /* qsort passes no context */

static int compare_rows(const void *left, const void *right) {
    const struct row *first = left, *second = right;
    for (uint32_t k = 0; k < compared->key_count; k++) {
        const struct sql_sort_key *key = &compared->keys[k];
        int x = key->column == COLUMN_A ? first->a : first->b;
        int y = key->column == COLUMN_A ? second->a : second->b;
        if (x == y) continue;
        if (x == NULL_VALUE || y == NULL_VALUE)
            return (x == NULL_VALUE) == key->nulls_first ? -1 : 1;
        return key->descending ? y - x : x - y;
    }
    return first->position - second->position;
}

static void check_row(const struct sorting *s, size_t number, const struct sql_column *columns,
                      uint32_t at) {
    struct slice padding = columns[COLUMN_PADDING].texts[at];
    struct row row = {NULL_VALUE, NULL_VALUE, (int)columns[COLUMN_POSITION].integers[at],
                      padding.len};
    assert_holds(0, row.position > 0, "row %zu of the output is no selected row of the input",
                 number + 1);
    if (!sql_column_is_null(&columns[COLUMN_A], at)) row.a = (int)columns[COLUMN_A].integers[at];
    if (!sql_column_is_null(&columns[COLUMN_B], at)) {
        struct slice b = columns[COLUMN_B].texts[at];
        row.b = -'p' + (b.len == 1 ? b.data[0] : '?');
    }
    assert_holds(0, number < s->count, "row %zu of the output\n  is %s, expected the end",
                 number + 1, describe_row(row));
    struct row expected = s->rows[number];
    bool is_right_row = row.position == expected.position && row.a == expected.a;
    assert_holds(0, is_right_row, "row %zu of the output\n  is %s, expected %s", number + 1,
                 describe_row(row), describe_row(expected));
    /* AddressSanitizer checks memcmp, which here compares each byte with the next. */
    bool is_intact =
        padding.len == 0 ||
        (memcmp(padding.data, padding.data + 1, padding.len - 1) == 0 && padding.data[0] == '.');
    assert_holds(0, is_intact && row.b == expected.b && padding.len == expected.padding_bytes,
                 "row %zu of the output, %s, has other text than was added: is it still allocated?",
                 number + 1, describe_row(expected));
}

enum status sorting_check(struct sorting *s) {
    compared = s;
    if (s->count > 0) qsort(s->rows, s->count, sizeof(*s->rows), compare_rows);
    for (size_t number = 0; number < s->wanted;) {
        struct sql_batch unset, *batch = &unset;
        TRY(sql_sorter_next(s->sorter, &batch, &s->error));
        assert_holds(0, batch != &unset, "sql_sorter_next has not set *out");
        if (!batch) {
            assert_holds(0, number == s->count,
                         "the output ends after %zu of %zu rows, expected %s", number, s->count,
                         describe_row(s->rows[number]));
            s->count = 0;
            break;
        }
        assert_holds(0, batch->row_count > 0 && batch->row_count <= SQL_BATCH_ROWS,
                     "a batch of the output has %u rows, expected 1 to 1024", batch->row_count);
        assert_holds(0, !batch->selection.rows && batch->selection.count == batch->row_count,
                     "all rows of an output batch must be selected, as by sql_batch_set_rows");
        assert_model(0, COLUMNS, batch->column_count);
        for (uint32_t at = 0; at < batch->row_count && number < s->wanted; at++)
            check_row(s, number++, batch->columns, at);
        batch->selection.count = 1; /* as a LIMIT may */
    }
    return STATUS_OK;
}
