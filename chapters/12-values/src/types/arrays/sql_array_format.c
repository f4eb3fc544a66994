/* sql_array_format.c - what arrays do in their own way: their formats ({1,2,NULL}, {{a,b},{"c
 * d",e}}, [0:1]={5,6}) and their order. */
#include <stdio.h>

#include "mem.h"
#include "row_codec.h"
#include "scan.h"
#include "sql_array.h"
#include "sql_format.h"
#include "sql_text.h"

enum { STEPS_AN_ELEMENT = 100 }; /* to read one: for the pace */

/* The next element; it takes the place of the one before in `arena`. */
static struct sql_datum next_element(struct reader *reader, enum sql_type type, struct arena *arena,
                                     struct pace *pace) {
    if (arena->used_bytes > 0) arena_reset(arena);
    struct sql_datum element = row_element_get(reader, type, arena);
    pace_give_way(pace, STEPS_AN_ELEMENT + sql_datum_steps(&element));
    return element;
}

/* ---- text out ------------------------------------------------------------------------------- */

static bool is_null_word(struct slice text) {
    return text.len == 4 && strncasecmp((const char *)text.data, "null", 4) == 0;
}

static void print_element(const struct sql_datum *element, const struct sql_clock *clock,
                          struct buf *scratch, struct buf *out) {
    if (element->is_null) {
        buf_append_string(out, "NULL");
        return;
    }
    buf_clear(scratch);
    sql_datum_print(element, clock, scratch);
    struct slice text = buf_slice(scratch);
    bool quoted = text.len == 0 || is_null_word(text);
    for (size_t i = 0; i < text.len && !quoted; i++)
        quoted = is_blank(text.data[i]) || strchr("\"\\{},", text.data[i]) != NULL;
    if (!quoted) {
        buf_append_slice(out, text);
        return;
    }
    buf_append_byte(out, '"');
    for (size_t i = 0; i < text.len; i++) {
        if (text.data[i] == '"' || text.data[i] == '\\') buf_append_byte(out, '\\');
        buf_append_byte(out, text.data[i]);
    }
    buf_append_byte(out, '"');
}

void sql_array_put_edges(const struct sql_array *array, uint32_t i, char bracket, struct buf *out) {
    for (uint32_t d = array->dimensions; d > 0 && i % array->lengths[d - 1] == 0; d--) {
        i /= array->lengths[d - 1];
        buf_append_byte(out, (uint8_t)bracket);
    }
}

void sql_array_print(const struct sql_datum *datum, const struct sql_clock *clock,
                     struct buf *out) {
    struct sql_array array;
    struct reader reader = sql_array_read(datum, &array);
    struct buf scratch = BUF_INIT;
    struct arena arena;
    bool plain = true;
    for (uint32_t d = 0; d < array.dimensions; d++)
        plain = plain && array.first[d] == 1;
    for (uint32_t d = 0; d < array.dimensions && !plain; d++)
        buf_printf(out, "[%d:%d]", array.first[d], array.first[d] + (int32_t)array.lengths[d] - 1);
    if (!plain) buf_append_byte(out, '=');
    arena_init(&arena, 0);
    for (uint32_t i = 0; i < array.count; i++) {
        struct sql_datum element =
            next_element(&reader, array.element, &arena, clock ? clock->pace : NULL);
        sql_array_put_edges(&array, i, '{', out);
        print_element(&element, clock, &scratch, out);
        sql_array_put_edges(&array, i + 1, '}', out);
        if (i + 1 < array.count) buf_append_byte(out, ',');
    }
    if (array.count == 0) buf_append_string(out, "{}");
    arena_deinit(&arena);
    buf_deinit(&scratch);
}

/* ---- text in -------------------------------------------------------------------------------- */

/* An array literal on its way to an array. */
struct literal {
    struct arena *arena;
    const struct sql_clock *clock;
    enum sql_type element;
    struct slice text, rest;
    struct sql_array array;
    uint32_t depth;                          /* of what is open */
    uint32_t done[SQL_ARRAY_DIMENSIONS_MAX]; /* parts of what is open, by depth */
    uint32_t leaves;                         /* the depth at which elements are; 0: not seen yet */
    bool after_part;                         /* a comma or the end must follow */
    struct sql_error *error;
};

static enum status malformed(struct literal *literal, const char *detail) {
    int shown = literal->text.len < SQL_MESSAGE_MAX ? (int)literal->text.len : SQL_MESSAGE_MAX;
    enum status status =
        sql_error_set(literal->error, SQLSTATE_INVALID_TEXT_REPRESENTATION,
                      "malformed array literal: \"%.*s\"", shown, (const char *)literal->text.data);
    sql_error_detail(literal->error, "%s", detail);
    return status;
}

static enum status too_many_dimensions(uint32_t count, struct sql_error *error) {
    return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                         "number of array dimensions (%u) exceeds the maximum allowed (%d)", count,
                         SQL_ARRAY_DIMENSIONS_MAX);
}

/* [first:last], [last]: dimensions that the braces behind them must have. */
static enum status bounds(struct literal *literal, struct sql_array *out) {
    const char *wrong = "\"[\" must introduce explicitly-specified array dimensions.";
    while (literal->rest.len > 0 && literal->rest.data[0] == '[') {
        char text[32] = "";
        int length = 0;
        long first = 1, last = 0;
        size_t shown = literal->rest.len < sizeof text ? literal->rest.len : sizeof text - 1;
        memcpy(text, literal->rest.data, shown);
        if (sscanf(text, "[%ld:%ld]%n", &first, &last, &length) < 2) {
            first = 1;
            if (sscanf(text, "[%ld]%n", &last, &length) < 1) return malformed(literal, wrong);
        }
        if (length == 0) return malformed(literal, "Missing \"]\" after array dimensions.");
        if (out->dimensions == SQL_ARRAY_DIMENSIONS_MAX)
            return too_many_dimensions(out->dimensions + 1, literal->error);
        if (last < first || first < INT32_MIN || last >= INT32_MAX)
            return sql_error_set(literal->error, SQLSTATE_ARRAY_SUBSCRIPT_ERROR,
                                 "upper bound cannot be less than lower bound");
        out->first[out->dimensions] = (int32_t)first;
        out->lengths[out->dimensions++] = (uint32_t)(last - first + 1);
        literal->rest = slice_from(literal->rest, (size_t)length);
    }
    return STATUS_OK;
}

/* An element's text without quotes and backslashes; *plain: it had none, so that NULL is null. */
static enum status element_text(struct literal *literal, struct slice *out, bool *plain) {
    struct slice rest = literal->rest;
    bool quoted = rest.data[0] == '"';
    size_t end = quoted;
    while (end < rest.len && strchr(quoted ? "\"" : "{},\"", rest.data[end]) == NULL)
        end += rest.data[end] == '\\' ? 2 : 1;
    if (end >= rest.len) return malformed(literal, "Unexpected end of input.");
    uint8_t *room = arena_alloc(literal->arena, end);
    size_t len = 0;
    size_t kept = 0;
    *plain = !quoted;
    for (size_t i = quoted; i < end; i++) {
        bool escaped = rest.data[i] == '\\';
        *plain = *plain && !escaped;
        i += escaped;
        room[len++] = rest.data[i];
        if (quoted || escaped || !is_blank(rest.data[i])) kept = len; /* blanks at the end go */
    }
    *out = slice_of(room, kept);
    literal->rest = scan_blanks(slice_from(rest, end + quoted));
    bool ends = literal->rest.len == 0 || strchr("{},", literal->rest.data[0]) != NULL;
    return ends ? STATUS_OK : malformed(literal, "Unexpected array element.");
}

static enum status add_element(struct literal *literal) {
    struct sql_array *array = &literal->array;
    struct slice text;
    bool plain = false;
    if (literal->after_part || (literal->leaves != 0 && literal->leaves != literal->depth))
        return malformed(literal, "Unexpected array element.");
    literal->leaves = literal->depth;
    TRY(element_text(literal, &text, &plain));
    ARENA_GROW(literal->arena, array->elements, array->count);
    struct sql_datum *element = &array->elements[array->count++];
    *element = sql_datum_null(literal->element);
    if (!plain || !is_null_word(text))
        TRY(sql_datum_parse(literal->arena, literal->clock, SQL_TYPED(literal->element), text,
                            element, literal->error));
    literal->done[literal->depth - 1]++;
    literal->after_part = true;
    (void)pace_step(arena_pace(literal->arena), STEPS_AN_ELEMENT);
    return sql_arena_check(literal->arena, literal->error);
}

static enum status open_brace(struct literal *literal) {
    if (literal->after_part || (literal->leaves != 0 && literal->leaves == literal->depth))
        return malformed(literal, "Unexpected \"{\" character.");
    if (literal->depth == SQL_ARRAY_DIMENSIONS_MAX)
        return too_many_dimensions(literal->depth + 1, literal->error);
    literal->done[literal->depth++] = 0;
    return STATUS_OK;
}

static enum status close_brace(struct literal *literal) {
    struct sql_array *array = &literal->array;
    uint32_t d = literal->depth - 1;
    bool empty = d == 0 && array->count == 0 && literal->done[0] == 0;
    if (!literal->after_part && !empty) return malformed(literal, "Unexpected \"}\" character.");
    if (array->lengths[d] == 0) array->lengths[d] = literal->done[d];
    if (array->lengths[d] != literal->done[d])
        return malformed(literal, "Multidimensional arrays must have sub-arrays with matching "
                                  "dimensions.");
    literal->depth--;
    if (literal->depth > 0) literal->done[literal->depth - 1]++;
    literal->after_part = true;
    return STATUS_OK;
}

static enum status next_part(struct literal *literal) {
    literal->rest = scan_blanks(literal->rest);
    if (literal->rest.len == 0) return malformed(literal, "Unexpected end of input.");
    uint8_t c = literal->rest.data[0];
    if (strchr("{},", c) == NULL) return add_element(literal);
    literal->rest = slice_from(literal->rest, 1);
    if (c == '{') return open_brace(literal);
    if (c == '}') return close_brace(literal);
    if (!literal->after_part) return malformed(literal, "Unexpected \",\" character.");
    literal->after_part = false;
    return STATUS_OK;
}

enum status sql_array_parse(const struct sql_input *input, struct slice text, struct sql_datum *out,
                            struct sql_error *error) {
    struct literal literal = {.arena = input->arena,
                              .clock = input->clock,
                              .element = sql_type_element(input->type.type),
                              .text = text,
                              .rest = scan_blanks(text),
                              .error = error};
    struct sql_array given = {0};
    TRY(bounds(&literal, &given));
    literal.rest = scan_blanks(literal.rest);
    if (given.dimensions > 0 && (literal.rest.len == 0 || literal.rest.data[0] != '='))
        return malformed(&literal, "Missing \"=\" after array dimensions.");
    if (given.dimensions > 0) literal.rest = scan_blanks(slice_from(literal.rest, 1));
    if (literal.rest.len == 0 || literal.rest.data[0] != '{')
        return malformed(&literal, given.dimensions > 0
                                       ? "Array contents must start with \"{\"."
                                       : "Array value must start with \"{\" or dimension "
                                         "information.");
    do
        TRY(next_part(&literal));
    while (literal.depth > 0);
    if (scan_blanks(literal.rest).len > 0)
        return malformed(&literal, "Junk after closing right brace.");
    struct sql_array *array = &literal.array;
    array->element = literal.element;
    array->dimensions = literal.leaves;
    for (uint32_t d = 0; d < array->dimensions; d++)
        array->first[d] = given.dimensions > 0 ? given.first[d] : 1;
    if (given.dimensions > 0 && (given.dimensions != array->dimensions ||
                                 memcmp(given.lengths, array->lengths, sizeof given.lengths) != 0))
        return malformed(&literal, "Specified array dimensions do not match array contents.");
    return sql_array_close(input->arena, array, out, error);
}

/* ---- vectors -------------------------------------------------------------------------------- */

void sql_vector_print(const struct sql_datum *datum, const struct sql_clock *clock,
                      struct buf *out) {
    struct sql_array array;
    struct reader reader = sql_array_read(datum, &array);
    for (uint32_t i = 0; i < array.count; i++) {
        struct sql_datum element = row_element_get(&reader, array.element, NULL);
        if (i > 0) buf_append_byte(out, ' ');
        if (!element.is_null) sql_datum_print(&element, clock, out);
    }
}

enum status sql_vector_parse(const struct sql_input *input, struct slice text,
                             struct sql_datum *out, struct sql_error *error) {
    struct sql_typed element = SQL_TYPED(sql_type_element(input->type.type));
    struct sql_datum *elements = NULL;
    uint32_t count = 0;
    for (text = scan_trim(text); text.len > 0; text = scan_trim(text)) {
        struct slice word = text;
        for (word.len = 0; word.len < text.len && !is_blank(text.data[word.len]); word.len++)
            ;
        ARENA_GROW(input->arena, elements, count);
        TRY(sql_arena_check(input->arena, error));
        TRY(sql_datum_parse(input->arena, NULL, element, word, &elements[count++], error));
        text = slice_from(text, word.len);
    }
    struct sql_array array = sql_array_of(element.type, elements, count);
    array.first[0] = 0;
    TRY(sql_array_close(input->arena, &array, out, error));
    out->type = input->type.type;
    return STATUS_OK;
}

/* ---- binary --------------------------------------------------------------------------------- */

static void send_array(struct pace *pace, const struct sql_datum *datum, struct buf *out) {
    struct sql_array array;
    struct reader reader = sql_array_read(datum, &array);
    struct arena arena;
    put_u32be(out, array.dimensions);
    size_t flags = out->len;
    put_u32be(out, 0);
    put_u32be(out, sql_type_oid(array.element));
    for (uint32_t d = 0; d < array.dimensions; d++) {
        put_u32be(out, array.lengths[d]);
        put_u32be(out, (uint32_t)array.first[d]);
    }
    arena_init(&arena, 0);
    for (uint32_t i = 0; i < array.count; i++) {
        struct sql_datum element = next_element(&reader, array.element, &arena, pace);
        size_t at = out->len;
        put_u32be(out, UINT32_MAX); /* NULL */
        if (element.is_null) {
            store_u32be(out->data + flags, 1);
            continue;
        }
        sql_datum_send(&element, out);
        store_u32be(out->data + at, (uint32_t)(out->len - at - 4));
    }
    arena_deinit(&arena);
}

void sql_array_send(const struct sql_datum *datum, struct buf *out) {
    send_array(NULL, datum, out);
}

void sql_datum_send_at(struct pace *pace, const struct sql_datum *datum, struct buf *out) {
    if (sql_type_is_array(datum->type))
        send_array(pace, datum, out);
    else
        sql_datum_send(datum, out);
}

static enum status recv_elements(struct arena *arena, struct reader *reader,
                                 struct sql_array *array, struct sql_error *error) {
    array->elements = ARENA_ARRAY(arena, struct sql_datum, array->count + 1);
    for (uint32_t i = 0; i < array->count; i++) {
        uint32_t len = get_u32be(reader);
        array->elements[i] = sql_datum_null(array->element);
        if (len == UINT32_MAX) continue;
        struct slice bytes = get_raw(reader, len);
        if (!reader_ok(reader)) return STATUS_OK;
        TRY(sql_datum_recv(arena, SQL_TYPED(array->element), bytes, &array->elements[i], error));
    }
    return STATUS_OK;
}

enum status sql_array_recv(const struct sql_input *input, struct slice bytes, struct sql_datum *out,
                           struct sql_error *error) {
    struct reader reader = reader_of(bytes);
    struct sql_array array = {.element = sql_type_element(input->type.type)};
    array.dimensions = get_u32be(&reader);
    (void)get_u32be(&reader); /* is there a NULL? */
    uint32_t oid = get_u32be(&reader);
    if (array.dimensions > SQL_ARRAY_DIMENSIONS_MAX)
        return too_many_dimensions(array.dimensions, error);
    bool labels = array.element == SQL_TEXT && sql_type_is_enum((enum sql_type)oid);
    if (reader_ok(&reader) && !labels && oid != sql_type_oid(array.element))
        return sql_error_set(error, SQLSTATE_DATATYPE_MISMATCH, "wrong element type");
    uint64_t count = array.dimensions > 0;
    for (uint32_t d = 0; d < array.dimensions; d++) {
        array.lengths[d] = get_u32be(&reader);
        array.first[d] = (int32_t)get_u32be(&reader);
        count *= array.lengths[d];
        reader.failed |= count > reader.len / 4;
    }
    if (count == 0) array.dimensions = 0;
    array.count = reader_ok(&reader) ? (uint32_t)count : 0;
    TRY(recv_elements(input->arena, &reader, &array, error));
    if (!reader_done(&reader)) {
        return sql_error_set(error, SQLSTATE_INVALID_BINARY_REPRESENTATION,
                             "incorrect binary data format for type %s",
                             sql_type_info(input->type.type)->format_name);
    }
    TRY(sql_array_close(input->arena, &array, out, error));
    out->type = input->type.type; /* it may be a vector */
    return STATUS_OK;
}

/* ---- order ---------------------------------------------------------------------------------- */

/* Element by element, NULL last. Behind them what is less than any element, so that the shorter of
 * two is less, and then what tells equal ones apart. */
struct slice sql_array_sorted(const struct sql_datum *value, struct buf *scratch) {
    struct sql_array array;
    struct reader reader = sql_array_read(value, &array);
    struct arena arena;
    arena_init(&arena, 0);
    for (uint32_t i = 0; i < array.count; i++) {
        struct sql_datum element = next_element(&reader, array.element, &arena, NULL);
        row_key_put(scratch, &element);
    }
    arena_deinit(&arena);
    put_u8(scratch, 0);
    put_u8(scratch, (uint8_t)array.dimensions);
    for (uint32_t d = 0; d < array.dimensions; d++)
        put_u32be(scratch, array.lengths[d]);
    for (uint32_t d = 0; d < array.dimensions; d++)
        put_ordered_i64(scratch, array.first[d]);
    return buf_slice(scratch);
}

static int order_of(int64_t a, int64_t b) { return (a > b) - (a < b); }

/* The same order without the bytes: it stops at the first difference. */
int sql_array_compare(struct pace *pace, const struct sql_datum *a, const struct sql_datum *b) {
    struct sql_array x, y;
    struct reader left = sql_array_read(a, &x), right = sql_array_read(b, &y);
    struct arena arena;
    int order = 0;
    pace_give_way(pace, a->text.len == b->text.len ? a->text.len / sizeof(uint64_t) : 0);
    if (slice_equal(a->text, b->text)) return 0;
    arena_init(&arena, 0);
    for (uint32_t i = 0; i < x.count && i < y.count && order == 0; i++) {
        struct sql_datum p = next_element(&left, x.element, &arena, pace);
        struct sql_datum q = row_element_get(&right, y.element, &arena);
        order = p.is_null || q.is_null ? p.is_null - q.is_null : sql_datum_compare(&p, &q);
    }
    arena_deinit(&arena);
    if (order == 0) order = order_of(x.count, y.count);
    if (order == 0) order = order_of(x.dimensions, y.dimensions);
    for (uint32_t d = 0; d < x.dimensions && order == 0; d++)
        order = order_of(x.lengths[d], y.lengths[d]);
    for (uint32_t d = 0; d < x.dimensions && order == 0; d++)
        order = order_of(x.first[d], y.first[d]);
    return order;
}

uint64_t sql_array_hash(struct pace *pace, const struct sql_datum *value) {
    struct sql_array array;
    struct reader reader = sql_array_read(value, &array);
    struct arena arena;
    uint64_t hash = array.count;
    arena_init(&arena, 0);
    for (uint32_t i = 0; i < array.count; i++) {
        struct sql_datum element = next_element(&reader, array.element, &arena, pace);
        hash = sql_integer_hash((int64_t)(hash + sql_datum_hash(&element)));
    }
    arena_deinit(&arena);
    return hash;
}
