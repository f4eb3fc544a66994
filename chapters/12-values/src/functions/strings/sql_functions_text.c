/* sql_functions_text.c - text: operators and functions.
 *
 * Text is valid UTF-8; positions and lengths count characters. Upper and lower case are those of
 * ASCII, as in PostgreSQL with the collation "C". Pattern matching is in
 * sql_functions_pattern.c. */
#include <stdio.h>

#include "sql_registry.h"

/* ---- lengths and case ----------------------------------------------------------------------- */

SCALAR(length) {
    out->integer = (int64_t)sql_utf8_length(args[0].text);
    return STATUS_OK;
}

SCALAR(octet_length) {
    out->integer = (int64_t)args[0].text.len;
    return STATUS_OK;
}

SCALAR(bit_length) {
    out->integer = (int64_t)args[0].text.len * 8;
    return STATUS_OK;
}

SCALAR(upper) { return sql_text_upper(context, args[0].text, out, error); }

SCALAR(lower) { return sql_text_lower(context, args[0].text, out, error); }

SCALAR(initcap) { return sql_text_initcap(context, args[0].text, out, error); }

/* ---- joining -------------------------------------------------------------------------------- */

/* `count` texts one behind the other, with a separator between them. */
static enum status join(struct sql_eval_context *context, const struct slice *texts, uint32_t count,
                        struct slice separator, struct sql_datum *out, struct sql_error *error) {
    uint8_t *room;
    uint64_t size = count > 1 ? (uint64_t)(count - 1) * separator.len : 0;
    for (uint32_t i = 0; i < count; i++)
        size += texts[i].len;
    TRY(sql_text_room(context, size, &room, error));
    out->text = slice_of(room, size);
    for (uint32_t i = 0; i < count; i++) {
        if (i > 0) room = sql_text_put(context, room, separator);
        room = sql_text_put(context, room, texts[i]);
    }
    return STATUS_OK;
}

SCALAR(concatenate) {
    struct slice sides[2] = {args[0].text, args[1].text};
    return join(context, sides, 2, SLICE_EMPTY, out, error);
}

/* || with a value of another type: it is cast to text, so that a boolean reads "true". */
SCALAR(concatenate_any) {
    struct slice sides[2];
    for (int i = 0; i < 2; i++) {
        struct sql_datum side;
        TRY(sql_cast_datum(context, &args[i], SQL_TYPED(SQL_TEXT), SQL_CAST_EXPLICIT, &side,
                           error));
        sides[i] = side.text;
    }
    return join(context, sides, 2, SLICE_EMPTY, out, error);
}

/* concat and concat_ws print values as clients see them ("t"), and skip NULLs. */
static enum status concatenate_values(struct sql_eval_context *context,
                                      const struct sql_datum *args, uint32_t arg_count,
                                      struct slice separator, struct sql_datum *out,
                                      struct sql_error *error) {
    struct slice texts[SQL_FUNCTION_ARGS_MAX];
    uint32_t count = 0;
    for (uint32_t i = 0; i < arg_count; i++) {
        if (args[i].is_null) continue;
        struct sql_datum shown = sql_datum_text(SQL_TEXT, args[i].text);
        if (!sql_type_is_string(args[i].type))
            TRY(sql_print_to_text(context, &args[i], &shown, error));
        texts[count++] = shown.text;
    }
    return join(context, texts, count, separator, out, error);
}

SCALAR(concat) { return concatenate_values(context, args, arg_count, SLICE_EMPTY, out, error); }

SCALAR(concat_ws) {
    out->is_null = args[0].is_null;
    if (out->is_null) return STATUS_OK;
    return concatenate_values(context, args + 1, arg_count - 1, args[0].text, out, error);
}

SCALAR(repeat) {
    uint64_t times = args[1].integer > 0 ? (uint64_t)args[1].integer : 0;
    struct slice piece = args[0].text;
    uint8_t *room;
    TRY(sql_text_room(context, times * piece.len, &room, error)); /* below 2^31 * 2^30 */
    out->text = slice_of(room, piece.len * times);
    (void)sql_text_put_repeated(context, room, piece, out->text.len);
    return STATUS_OK;
}

/* ---- parts ---------------------------------------------------------------------------------- */

/* Characters first .. end-1, counted from 1; borrows. */
static struct slice characters(struct slice text, int64_t first, int64_t end) {
    if (first < 1) first = 1;
    if (end <= first) return SLICE_EMPTY;
    struct slice rest = slice_from(text, sql_utf8_offset(text, (size_t)(first - 1)));
    rest.len = sql_utf8_offset(rest, (size_t)(end - first));
    return rest;
}

SCALAR(substring_from) {
    out->text = characters(args[0].text, args[1].integer, INT32_MAX + INT64_C(1));
    return STATUS_OK;
}

SCALAR(substring_for) {
    if (args[2].integer < 0) {
        return sql_error_set(error, SQLSTATE_SUBSTRING_ERROR,
                             "negative substring length not allowed");
    }
    out->text = characters(args[0].text, args[1].integer, args[1].integer + args[2].integer);
    return STATUS_OK;
}

/* overlay(text, by, from [, count]): as long a part as `by` if nobody says. */
SCALAR(overlay) {
    int64_t from = args[2].integer;
    int64_t count = arg_count > 3 ? args[3].integer : (int64_t)sql_utf8_length(args[1].text);
    if (from <= 0)
        return sql_error_set(error, SQLSTATE_SUBSTRING_ERROR,
                             "negative substring length not allowed");
    struct slice parts[3] = {characters(args[0].text, 1, from), args[1].text,
                             characters(args[0].text, from + count, INT32_MAX + INT64_C(1))};
    return join(context, parts, 3, SLICE_EMPTY, out, error);
}

SCALAR(left) {
    int64_t count = args[1].integer;
    if (count < 0) count += (int64_t)sql_utf8_length(args[0].text);
    out->text = characters(args[0].text, 1, count + 1);
    return STATUS_OK;
}

SCALAR(right) {
    int64_t length_chars = (int64_t)sql_utf8_length(args[0].text);
    int64_t skip = args[1].integer < 0 ? -args[1].integer : length_chars - args[1].integer;
    out->text = characters(args[0].text, skip + 1, length_chars + 1);
    return STATUS_OK;
}

/* ---- trimming ------------------------------------------------------------------------------- */

static size_t last_character(struct slice text) {
    size_t len = 1;
    while (len < text.len && (text.data[text.len - len] & 0xC0) == 0x80)
        len++;
    return len;
}

/* Position of a character within `set`, counted in characters; -1 if it is not there. */
static int64_t index_of_character(struct pace *pace, struct slice set, struct slice character) {
    enum { STEPS_A_COMPARISON = 16 };
    for (int64_t i = 0; set.len > 0 && pace_step(pace, STEPS_A_COMPARISON); i++) {
        size_t len = sql_utf8_offset(set, 1);
        if (slice_equal(slice_of(set.data, len), character)) return i;
        set = slice_from(set, len);
    }
    return -1;
}

static struct slice trim(struct pace *pace, struct slice text, struct slice set, bool front,
                         bool back) {
    while (front && text.len > 0) {
        size_t len = sql_utf8_offset(text, 1);
        if (index_of_character(pace, set, slice_of(text.data, len)) < 0) break;
        text = slice_from(text, len);
    }
    while (back && text.len > 0) {
        size_t len = last_character(text);
        if (index_of_character(pace, set, slice_from(text, text.len - len)) < 0) break;
        text.len -= len;
    }
    return text;
}

#define TRIM(name, front, back)                                                                    \
    SCALAR(name) {                                                                                 \
        struct slice set = arg_count == 2 ? args[1].text : SLICE_LITERAL(" ");                     \
        out->text = trim(arena_pace(context->arena), args[0].text, set, front, back);              \
        return STATUS_OK;                                                                          \
    }

TRIM(ltrim, true, false)
TRIM(rtrim, false, true)
TRIM(btrim, true, true)

/* ---- padding -------------------------------------------------------------------------------- */

static enum status pad(struct sql_eval_context *context, const struct sql_datum *args,
                       uint32_t arg_count, bool left_side, struct sql_datum *out,
                       struct sql_error *error) {
    enum { CHARACTER_MAX_BYTES = 4 };
    struct slice fill = arg_count == 3 ? args[2].text : SLICE_LITERAL(" ");
    int64_t wanted = args[1].integer > 0 ? args[1].integer : 0;
    struct slice kept = characters(args[0].text, 1, wanted + 1);
    if (sql_utf8_length(fill) == 0) fill = SLICE_EMPTY; /* it may be malformed */
    size_t missing = fill.len == 0 ? 0 : (size_t)wanted - sql_utf8_length(kept);
    size_t fill_length = fill.len == 0 ? 1 : sql_utf8_length(fill);
    size_t size = missing / fill_length * fill.len + sql_utf8_offset(fill, missing % fill_length);
    uint8_t *room; /* PostgreSQL refuses what would be too large if all characters were */
    uint64_t widest = (missing + sql_utf8_length(kept)) * CHARACTER_MAX_BYTES;
    if (widest > SQL_TEXT_MAX_BYTES) return sql_text_room(context, widest, &room, error);
    TRY(sql_text_room(context, (uint64_t)size + kept.len, &room, error));
    out->text = slice_of(room, size + kept.len);
    if (!left_side) room = sql_text_put(context, room, kept);
    room = sql_text_put_repeated(context, room, fill, size);
    if (left_side) (void)sql_text_put(context, room, kept);
    return STATUS_OK;
}

SCALAR(lpad) { return pad(context, args, arg_count, true, out, error); }
SCALAR(rpad) { return pad(context, args, arg_count, false, out, error); }

/* ---- finding and replacing ------------------------------------------------------------------ */

SCALAR(strpos) {
    size_t at = sql_text_find(context, args[0].text, args[1].text, 0);
    out->integer =
        at == SIZE_MAX ? 0 : (int64_t)sql_utf8_length(slice_of(args[0].text.data, at)) + 1;
    return STATUS_OK;
}

SCALAR(starts_with) {
    out->boolean = slice_has_prefix(args[0].text, args[1].text);
    return STATUS_OK;
}

SCALAR(replace) {
    struct slice text = args[0].text;
    struct slice from = args[1].text;
    size_t hits = 0;
    for (size_t at = 0; from.len > 0 && (at = sql_text_find(context, text, from, at)) != SIZE_MAX;
         at += from.len) {
        hits++;
    }
    out->text = text;
    if (hits == 0) return STATUS_OK;
    uint8_t *room;
    uint64_t size = text.len - hits * from.len + (uint64_t)hits * args[2].text.len;
    TRY(sql_text_room(context, size, &room, error));
    out->text = slice_of(room, size);
    size_t done = 0;
    for (; hits > 0; hits--) {
        size_t at = sql_text_find(context, text, from, done);
        if (at == SIZE_MAX) return STATUS_OK; /* it was stopped */
        room = sql_text_put(context, room, slice_of(text.data + done, at - done));
        room = sql_text_put(context, room, args[2].text);
        done = at + from.len;
    }
    (void)sql_text_put(context, room, slice_from(text, done));
    return STATUS_OK;
}

SCALAR(translate) {
    uint64_t longest = 1; /* character that may stand for another */
    for (struct slice rest = args[2].text; rest.len > 0;) {
        size_t len = sql_utf8_offset(rest, 1);
        if (len > longest) longest = len;
        rest = slice_from(rest, len);
    }
    uint8_t *room;
    TRY(sql_text_room(context, args[0].text.len * longest, &room, error));
    uint8_t *end = room;
    for (struct slice rest = args[0].text; rest.len > 0;) {
        size_t len = sql_utf8_offset(rest, 1);
        struct slice character = slice_of(rest.data, len);
        int64_t index = index_of_character(arena_pace(context->arena), args[1].text, character);
        if (index >= 0) character = characters(args[2].text, index + 1, index + 2);
        if (character.len > 0) memcpy(end, character.data, character.len);
        end += character.len;
        rest = slice_from(rest, len);
    }
    out->text = slice_of(room, (size_t)(end - room));
    return STATUS_OK;
}

SCALAR(split_part) {
    struct slice text = args[0].text;
    struct slice delimiter = args[1].text;
    int64_t wanted = args[2].integer;
    if (wanted == 0) {
        return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                             "field position must not be zero");
    }
    if (wanted < 0) { /* from the end */
        int64_t fields = 1;
        for (size_t at = 0;
             delimiter.len > 0 && (at = sql_text_find(context, text, delimiter, at)) != SIZE_MAX;
             at += delimiter.len) {
            fields++;
        }
        wanted += fields + 1;
    }
    out->text = SLICE_EMPTY;
    for (int64_t field = 1; field <= wanted; field++) {
        size_t at = delimiter.len > 0 ? sql_text_find(context, text, delimiter, 0) : SIZE_MAX;
        if (field == wanted) out->text = slice_of(text.data, at == SIZE_MAX ? text.len : at);
        if (at == SIZE_MAX) break;
        text = slice_from(text, at + delimiter.len);
    }
    return STATUS_OK;
}

/* ---- characters ----------------------------------------------------------------------------- */

SCALAR(reverse) {
    uint8_t *room;
    struct slice text = args[0].text;
    TRY(sql_text_room(context, text.len, &room, error));
    out->text = slice_of(room, text.len);
    while (text.len > 0 && pace_step(arena_pace(context->arena), 1)) {
        size_t len = last_character(text);
        memcpy(room, text.data + text.len - len, len);
        room += len;
        text.len -= len;
    }
    return STATUS_OK;
}

SCALAR(ascii) {
    struct slice text = args[0].text;
    out->integer = 0;
    if (text.len == 0) return STATUS_OK;
    size_t len = sql_utf8_offset(text, 1);
    static const uint8_t lead_mask[] = {0, 0x7F, 0x1F, 0x0F, 0x07};
    if (len >= sizeof lead_mask) len = sizeof lead_mask - 1; /* only in malformed text */
    out->integer = text.data[0] & lead_mask[len];
    for (size_t i = 1; i < len; i++)
        out->integer = out->integer << 6 | (text.data[i] & 0x3F);
    return STATUS_OK;
}

SCALAR(chr) {
    int64_t code = args[0].integer;
    if (code == 0) {
        return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                             "null character not permitted");
    }
    if (code < 0) {
        return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                             "character number must be positive");
    }
    if (code > 0x10FFFF) {
        return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                             "requested character too large for encoding: %u", (unsigned)code);
    }
    if (code >= 0xD800 && code <= 0xDFFF) {
        return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                             "requested character not valid for encoding: %u", (unsigned)code);
    }
    uint8_t bytes[4];
    size_t len = sql_utf8_encode((uint32_t)code, bytes);
    return sql_text_result(context, slice_of(bytes, len), out, error);
}

SCALAR(to_hex) {
    char text[20];
    uint64_t bits =
        args[0].type == SQL_INT8 ? (uint64_t)args[0].integer : (uint32_t)(int32_t)args[0].integer;
    (void)snprintf(text, sizeof text, "%llx", (unsigned long long)bits);
    return sql_text_result(context, slice_of_string(text), out, error);
}

/* ---- the table ------------------------------------------------------------------------------ */

#define T SQL_TEXT
#define I SQL_INT4

static const struct sql_function functions[] = {
    SCALAR_ROW("||", T, concatenate, T, T),
    SCALAR_ROW("||", T, concatenate_any, T, SQL_ANYNONARRAY),
    SCALAR_ROW("||", T, concatenate_any, SQL_ANYNONARRAY, T),
    SCALAR_ROW("^@", SQL_BOOL, starts_with, T, T),
    SCALAR_ROW("length", I, length, T),
    SCALAR_ROW("char_length", I, length, T),
    SCALAR_ROW("character_length", I, length, T),
    SCALAR_ROW("octet_length", I, octet_length, T),
    SCALAR_ROW("bit_length", I, bit_length, T),
    SCALAR_ROW("upper", T, upper, T),
    SCALAR_ROW("lower", T, lower, T),
    SCALAR_ROW("initcap", T, initcap, T),
    SCALAR_ROW("substr", T, substring_from, T, I),
    SCALAR_ROW("substr", T, substring_for, T, I, I),
    SCALAR_ROW("substring", T, substring_from, T, I),
    SCALAR_ROW("substring", T, substring_for, T, I, I),
    SCALAR_ROW("overlay", T, overlay, T, T, I),
    SCALAR_ROW("overlay", T, overlay, T, T, I, I),
    SCALAR_ROW("left", T, left, T, I),
    SCALAR_ROW("right", T, right, T, I),
    SCALAR_ROW("ltrim", T, ltrim, T),
    SCALAR_ROW("ltrim", T, ltrim, T, T),
    SCALAR_ROW("rtrim", T, rtrim, T),
    SCALAR_ROW("rtrim", T, rtrim, T, T),
    SCALAR_ROW("btrim", T, btrim, T),
    SCALAR_ROW("btrim", T, btrim, T, T),
    SCALAR_ROW("lpad", T, lpad, T, I),
    SCALAR_ROW("lpad", T, lpad, T, I, T),
    SCALAR_ROW("rpad", T, rpad, T, I),
    SCALAR_ROW("rpad", T, rpad, T, I, T),
    SCALAR_ROW("strpos", I, strpos, T, T),
    SCALAR_ROW("position", I, strpos, T, T),
    SCALAR_ROW("starts_with", SQL_BOOL, starts_with, T, T),
    SCALAR_ROW("replace", T, replace, T, T, T),
    SCALAR_ROW("translate", T, translate, T, T, T),
    SCALAR_ROW("split_part", T, split_part, T, T, I),
    SCALAR_ROW("repeat", T, repeat, T, I),
    SCALAR_ROW("reverse", T, reverse, T),
    SCALAR_ROW("ascii", I, ascii, T),
    SCALAR_ROW("chr", T, chr, I),
    SCALAR_ROW("to_hex", T, to_hex, I),
    SCALAR_ROW("to_hex", T, to_hex, SQL_INT8),
    {.name = "concat",
     .result = T,
     .arg_count = 1,
     .args = {SQL_ANY},
     .variadic = true,
     .not_strict = true,
     .scalar = concat},
    {.name = "concat_ws",
     .result = T,
     .arg_count = 2,
     .args = {T, SQL_ANY},
     .variadic = true,
     .not_strict = true,
     .scalar = concat_ws},
};

const struct sql_function_table sql_functions_text = {functions, ARRAY_LEN(functions)};
