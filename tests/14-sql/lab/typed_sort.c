/* typed_sort.c - see the header. A row is (value, position, padding), followed by columns in which
 * all rows are equal. */
#include "typed_sort.h"

#include "mem.h"
#include "property.h"
#include "sort_model.h"

enum { ROWS = 7, TIED_KEYS = 40 };
enum { VALUE, POSITION, PADDING, FIRST_TIED, COLUMNS_MAX = FIRST_TIED + TIED_KEYS };

/* Some values are equal although their bytes differ, and must keep their order. */
static const struct example {
    enum sql_type type;
    const char *texts[ROWS];
    uint32_t tied_keys; /* that come before the value in ORDER BY */
} examples[] = {
    {SQL_FLOAT8, {"0", "NaN", "-0", "-0.25", "Infinity", "-0.5", "NaN"}, 0},
    {SQL_FLOAT8, {"1.0000000002", "1.0000000001", "1e300", "1e299", "1", "-Infinity", "2e300"}, 0},
    {SQL_FLOAT4, {"0", "NaN", "-0", "-0.25", "Infinity", "-0.5", "NaN"}, 0},
    {SQL_INT8,
     {"9007199254740993", "9007199254740992", "4294967296", "0", "-1", "9223372036854775807",
      "-9223372036854775808"},
     0},
    {SQL_NUMERIC, {"1.00", "10", "1", "-2", "1.0", "-10", "NaN"}, 0},
    {SQL_TEXT,
     {"aluminium sulfide", "aluminium sulfate", "zinc", "aluminium", "Zinc", "", "\xc3\xa9tain"},
     0},
    {SQL_BPCHAR, {"a ", "b", "a", "a  ", "b ", " ", ""}, 0},
    {SQL_BYTEA, {"\\x0002", "\\x0001", "\\x7f", "\\x0000", "\\x00", "\\x", "\\xff"}, 0},
    {SQL_INTERVAL, {"1 mon", "25 hours", "1 day", "30 days", "24 hours", "-1 day", "31 days"}, 0},
    {SQL_JSONB, {"10", "9", "1.0", "true", "1", "null", "{}"}, 0},
    {SQL_BOOL, {"t", "f", "t", "t", "f", "f", "t"}, 0},
    {SQL_INT4, {"3", "-1", "4", "-1", "5", "-9", "6"}, TIED_KEYS},
};

static void fill(struct sorting *s, struct sql_batch *input, const struct example *example) {
    size_t padding_bytes = s->exec.work_bytes / 2;
    void *padding = memset(arena_alloc(&s->exec.arena, padding_bytes + 1), '.', padding_bytes);
    sql_batch_set_rows(input, ROWS);
    for (uint32_t row = 0; row < ROWS; row++) {
        struct sql_datum value;
        note("  #%u '%s'", row + 1, example->texts[row]);
        assert_status(STATUS_OK,
                      sql_datum_parse(&s->exec.arena, NULL, SQL_TYPED(example->type),
                                      slice_of_string(example->texts[row]), &value, &s->error));
        sql_column_set(&input->columns[VALUE], row, &value);
        input->columns[POSITION].integers[row] = row + 1;
        input->columns[PADDING].texts[row] = slice_of(padding, padding_bytes);
        for (uint32_t c = FIRST_TIED; c < input->column_count; c++)
            input->columns[c].integers[row] = 0;
    }
}

static void sort_by_insertion(const struct sql_column *values, bool descending,
                              uint32_t order[ROWS]) {
    for (uint32_t row = 0; row < ROWS; row++) {
        uint32_t at = row;
        for (; at > 0; at--) {
            int sign = sql_column_compare(values, row, values, order[at - 1]);
            if (descending ? sign <= 0 : sign >= 0) break;
            order[at] = order[at - 1];
        }
        order[at] = row;
    }
}

static void check_output(struct sorting *s, const struct sql_column *values, bool descending) {
    uint32_t order[ROWS], count = s->wanted < ROWS ? (uint32_t)s->wanted : ROWS;
    sort_by_insertion(values, descending, order);
    for (uint32_t row = 0; row < count;) {
        struct sql_batch *batch;
        assert_status(STATUS_OK, sql_sorter_next(s->sorter, &batch, &s->error));
        assert_holds(0, batch && batch->row_count > 0, "the output ends after %u rows", row);
        for (uint32_t at = 0; at < batch->row_count && row < count; at++, row++) {
            uint32_t position = (uint32_t)batch->columns[POSITION].integers[at];
            assert_holds(0, position == order[row] + 1, "row %u of the output is #%u, expected #%u",
                         row + 1, position, order[row] + 1);
            assert_holds(0, sql_column_compare(&batch->columns[VALUE], at, values, order[row]) == 0,
                         "#%u has another value than was added", position);
        }
    }
}

void check_typed_sort(uint64_t work_bytes, uint64_t wanted) {
    struct example example = draw_from(examples);
    bool descending = draw_bool();
    enum sql_type types[COLUMNS_MAX] = {example.type, SQL_INT4, SQL_TEXT};
    struct sql_sort_key keys[TIED_KEYS + 1];
    uint32_t tied = example.tied_keys;
    for (uint32_t k = 0; k < tied; k++) {
        types[FIRST_TIED + k] = SQL_INT4;
        keys[k] = (struct sql_sort_key){.column = FIRST_TIED + k};
    }
    keys[tied] = (struct sql_sort_key){.column = VALUE, .descending = descending};
    if (tied > 0) note("the first %u keys are equal in all rows", tied);
    if (wanted < ROWS) note("wanted = %ju", (uintmax_t)wanted);
    note("these values of type %s are sorted %s%s:", sql_type_info(example.type)->name,
         descending ? "DESC" : "ASC", work_bytes > 0 ? ", in rows so wide that they spill" : "");

    struct sorting *s = sorting_new();
    struct sql_batch input;
    s->exec.work_bytes = work_bytes;
    s->wanted = wanted;
    sql_batch_init(&input, &s->exec.arena, types, FIRST_TIED + tied, ROWS);
    fill(s, &input, &example);
    s->sorter = sql_sorter_new(&s->node, types, FIRST_TIED + tied, keys, tied + 1);
    assert_status(STATUS_OK, sql_sorter_add(s->sorter, &input, wanted, &s->error));
    check_output(s, &input.columns[VALUE], descending);
    sorting_free(s);
}
