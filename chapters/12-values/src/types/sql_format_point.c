/* sql_format_point.c - point, written "(x,y)". It is stored as it is sent: two float8 values. */
#include "codec.h"
#include "scan.h"
#include "sql_format.h"

static void print_point(const struct sql_datum *value, const struct sql_clock *clock,
                        struct buf *out) {
    for (size_t axis = 0; axis < 2; axis++) {
        struct sql_datum coordinate = sql_datum_float(sql_point_coordinate(value, axis));
        buf_append_byte(out, axis == 0 ? '(' : ',');
        sql_datum_print(&coordinate, clock, out);
    }
    buf_append_byte(out, ')');
}

/* The parentheses are optional. */
static enum status parse_point(const struct sql_input *input, struct slice text,
                               struct sql_datum *out, struct sql_error *error) {
    struct slice rest = scan_trim(text);
    bool opened = scan_take(&rest, '(');
    const uint8_t *comma = rest.len > 0 ? memchr(rest.data, ',', rest.len) : NULL;
    if (!comma || (opened && rest.data[rest.len - 1] != ')'))
        return sql_syntax_error(SQL_POINT, text, error);
    size_t x_len = (size_t)(comma - rest.data);
    struct slice parts[] = {slice_of(rest.data, x_len),
                            slice_of(comma + 1, rest.len - x_len - 1 - opened)};
    struct sql_datum coordinates[2];
    for (size_t axis = 0; axis < 2; axis++) {
        struct sql_error why;
        if (sql_datum_parse(input->arena, NULL, SQL_TYPED(SQL_FLOAT8), parts[axis],
                            &coordinates[axis], &why) == STATUS_OK)
            continue;
        if (strcmp(why.sqlstate, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE) == 0)
            return sql_error_set(error, why.sqlstate, "%s", why.message);
        return sql_syntax_error(SQL_POINT, text, error);
    }
    out->text = sql_point_bytes(input->arena, coordinates);
    return STATUS_OK;
}

double sql_point_coordinate(const struct sql_datum *point, size_t axis) {
    struct reader reader = reader_of(point->text);
    uint64_t bits = get_u64be(&reader);
    double coordinate;
    if (axis == 1) bits = get_u64be(&reader);
    memcpy(&coordinate, &bits, sizeof coordinate);
    return coordinate;
}

struct slice sql_point_bytes(struct arena *arena, const struct sql_datum coordinates[2]) {
    struct buf bytes = BUF_INIT;
    sql_format_float.send(&coordinates[0], &bytes);
    sql_format_float.send(&coordinates[1], &bytes);
    struct slice point = arena_dup_slice(arena, buf_slice(&bytes));
    buf_deinit(&bytes);
    return point;
}

const struct sql_format sql_format_point = {print_point, parse_point, sql_bytes_send,
                                            sql_bytes_recv, NULL};
