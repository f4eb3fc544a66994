/* sql_collated.c - collated values: their layout, and the order of strings, arrays and jsonb. */
#include "sql_collated.h"

#include "mem.h"
#include "row_codec.h"
#include "sql_array.h"
#include "sql_collator.h"
#include "sql_format.h"
#include "sql_json.h"
#include "sql_text.h"

/* A collated value is the collation, an index into `shapes`, the value's bytes and a NUL. Nodes
 * exchange such values, and the numbers of enum sql_type may differ between releases. */
enum { SHAPE_AT = sizeof(uint32_t), HEADER_BYTES = SHAPE_AT + 1 };
static const enum sql_type shapes[] = {SQL_TEXT,
                                       SQL_BPCHAR,
                                       SQL_JSONB,
                                       SQL_ARRAY(SQL_TEXT),
                                       SQL_ARRAY(SQL_BPCHAR),
                                       SQL_ARRAY(SQL_JSONB)};

struct slice sql_collated_wrap(struct arena *arena, const struct sql_datum *value,
                               enum sql_collation collation) {
    bool is_array = sql_type_is_array(value->type);
    enum sql_type type = is_array ? sql_type_element(value->type) : value->type;
    size_t len = HEADER_BYTES + value->text.len + 1;
    uint8_t *bytes = arena_alloc(arena, len);
    store_u32be(bytes, collation);
    bytes[SHAPE_AT] = (uint8_t)((type == SQL_BPCHAR) + 2 * (type == SQL_JSONB) + 3 * is_array);
    if (value->text.len > 0) memcpy(bytes + HEADER_BYTES, value->text.data, value->text.len);
    bytes[len - 1] = 0;
    return slice_of(bytes, len);
}

/* A malformed value from another node counts as the empty string. */
static bool is_well_formed(struct slice collated) {
    return collated.len > HEADER_BYTES && collated.data[SHAPE_AT] < ARRAY_LEN(shapes) &&
           collated.data[collated.len - 1] == 0;
}

enum sql_collation sql_collated_by(struct slice collated) {
    return is_well_formed(collated) ? load_u32be(collated.data) : SQL_COLLATION_NONE;
}

struct sql_datum sql_collated_unwrap(struct slice collated) {
    if (!is_well_formed(collated)) return sql_datum_text(SQL_TEXT, SLICE_LITERAL(""));
    return sql_datum_text(shapes[collated.data[SHAPE_AT]],
                          slice_of(collated.data + HEADER_BYTES, collated.len - HEADER_BYTES - 1));
}

/* ---- order ---------------------------------------------------------------------------------- */

/* For strings that no NUL follows. */
static int compare_strings(enum sql_collation collation, struct slice a, struct slice b) {
    if (slice_equal(a, b)) return 0;
    struct buf both = BUF_INIT;
    buf_append_slice(&both, a);
    buf_append_byte(&both, 0);
    buf_append_slice(&both, b);
    buf_append_byte(&both, 0);
    int order = sql_collator_compare(collation, slice_of(both.data, a.len),
                                     slice_of(both.data + a.len + 1, b.len));
    buf_deinit(&both);
    return order;
}

/* Reads the two forms that json_put_sorted makes. If they first differ within a string, the
 * collation decides. */
static int compare_json(enum sql_collation collation, struct slice a, struct slice b,
                        struct arena *arena) {
    struct buf sorted[2] = {BUF_INIT, BUF_INIT}, strings[2] = {BUF_INIT, BUF_INIT};
    json_put_sorted(a, &sorted[0]);
    json_put_sorted(b, &sorted[1]);
    struct reader x = reader_of(buf_slice(&sorted[0])), y = reader_of(buf_slice(&sorted[1]));
    int order = 0;
    for (bool same = get_u8(&x) == get_u8(&y); same && order == 0 && x.len > 0 && reader_ok(&x);) {
        uint8_t kind = get_u8(&x);
        same = kind == get_u8(&y);
        if (same && kind >= JSON_ARRAY) same = get_u64be(&x) == get_u64be(&y);
        if (same && kind == JSON_NUMBER) {
            struct numeric p = get_ordered_numeric(&x, arena), q = get_ordered_numeric(&y, arena);
            same = numeric_compare(&p, &q) == 0;
        }
        if (!same || kind != JSON_STRING) continue;
        strings[0].len = strings[1].len = 0;
        get_ordered_bytes(&x, &strings[0]);
        get_ordered_bytes(&y, &strings[1]);
        order = compare_strings(collation, buf_slice(&strings[0]), buf_slice(&strings[1]));
    }
    if (order == 0) order = slice_compare(buf_slice(&sorted[0]), buf_slice(&sorted[1]));
    for (int i = 0; i < 2; i++) {
        buf_deinit(&sorted[i]);
        buf_deinit(&strings[i]);
    }
    return order;
}

static int compare_values(struct pace *pace, enum sql_collation collation,
                          const struct sql_datum *a, const struct sql_datum *b,
                          struct arena *arena) {
    pace_give_way(pace, a->text.len);
    if (a->type == SQL_TEXT) return compare_strings(collation, a->text, b->text);
    if (a->type == SQL_JSONB) return compare_json(collation, a->text, b->text, arena);
    if (a->type == SQL_BPCHAR)
        return compare_strings(collation, sql_text_without_blanks(a->text),
                               sql_text_without_blanks(b->text));
    struct sql_array x, y;
    struct reader left = sql_array_read(a, &x), right = sql_array_read(b, &y);
    for (uint32_t i = 0; i < x.count && i < y.count; i++) {
        struct sql_datum p = row_element_get(&left, x.element, arena);
        struct sql_datum q = row_element_get(&right, y.element, arena);
        int order = p.is_null || q.is_null ? p.is_null - q.is_null
                                           : compare_values(pace, collation, &p, &q, arena);
        if (order != 0) return order;
    }
    return sql_array_compare(pace, a, b); /* the dimensions decide */
}

int sql_collated_compare(struct pace *pace, struct slice a, struct slice b) {
    struct sql_datum x = sql_collated_unwrap(a), y = sql_collated_unwrap(b);
    if (x.type != y.type) return slice_compare(a, b);
    if (x.type == SQL_TEXT) return sql_collator_compare(sql_collated_by(a), x.text, y.text);
    struct arena arena;
    arena_init(&arena, 0);
    int order = compare_values(pace, sql_collated_by(a), &x, &y, &arena);
    arena_deinit(&arena);
    return order;
}

int64_t sql_collated_abbreviate(struct slice collated) {
    struct sql_datum value = sql_collated_unwrap(collated);
    return value.type == SQL_TEXT ? sql_collator_abbreviate(sql_collated_by(collated), value.text)
                                  : 0;
}

/* ---- the format ----------------------------------------------------------------------------- */

static void print(const struct sql_datum *value, const struct sql_clock *clock, struct buf *out) {
    struct sql_datum within = sql_collated_unwrap(value->text);
    sql_datum_print(&within, clock, out);
}

static enum status refuse(const struct sql_input *input, struct slice text, struct sql_datum *out,
                          struct sql_error *error) {
    (void)input, (void)out;
    return sql_syntax_error(SQL_COLLATED, text, error);
}

/* Only hashing uses these bytes: comparisons go to sql_collated_compare. */
static struct slice canonical(const struct sql_datum *value, struct buf *scratch) {
    struct sql_datum within = sql_collated_unwrap(value->text);
    sql_sorted_bytes *sorted = sql_type_sorted_bytes(within.type);
    return sorted ? sorted(&within, scratch) : within.text;
}

const struct sql_format sql_format_collated = {print, refuse, sql_bytes_send, refuse, canonical};
