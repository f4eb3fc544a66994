/* sql_functions_quote.c - texts that are to be read as SQL again, and format, which makes them. */
#include "scan.h"
#include "sql_array.h"
#include "sql_registry.h"

/* ---- quotes --------------------------------------------------------------------------------- */

/* Which words need quotes the grammar knows, so whoever has one is asked. */
static enum status put_identifier(struct sql_eval_context *context, struct slice name,
                                  struct buf *out, struct sql_error *error) {
    struct sql_datum value = sql_datum_text(SQL_TEXT, name);
    struct sql_datum written = {.type = SQL_TEXT};
    TRY(sql_object_ask(context->objects, SQL_ASK_IDENTIFIER, &value, 1, context->arena, &written,
                       error));
    buf_append_slice(out, written.text);
    return STATUS_OK;
}

static void put_literal(struct slice text, struct buf *out) {
    if (text.len > 0 && memchr(text.data, '\\', text.len) != NULL) buf_append_byte(out, 'E');
    buf_append_byte(out, '\'');
    for (size_t i = 0; i < text.len; i++) {
        uint8_t c = text.data[i];
        if (c == '\'' || c == '\\') buf_append_byte(out, c);
        buf_append_byte(out, c);
    }
    buf_append_byte(out, '\'');
}

SCALAR(quote_ident) {
    struct buf text = BUF_INIT;
    enum status status = put_identifier(context, args[0].text, &text, error);
    return sql_text_take(context, &text, status, out, error);
}

static enum status quote(struct sql_eval_context *context, const struct sql_datum *value,
                         struct sql_datum *out, struct sql_error *error) {
    struct sql_datum plain;
    struct buf text = BUF_INIT;
    TRY(sql_cast_datum(context, value, SQL_TYPED(SQL_TEXT), SQL_CAST_EXPLICIT, &plain, error));
    put_literal(plain.text, &text);
    return sql_text_take(context, &text, STATUS_OK, out, error);
}

SCALAR(quote_literal) { return quote(context, &args[0], out, error); }

SCALAR(quote_nullable) {
    out->text = SLICE_LITERAL("NULL");
    return args[0].is_null ? STATUS_OK : quote(context, &args[0], out, error);
}

/* ---- parse_ident ---------------------------------------------------------------------------- */

static bool starts_identifier(uint8_t c) { return is_letter(c) || c == '_' || c >= 0x80; }

/* Moves one identifier from `rest` to `name`. Returns NULL, or the detail of the error. */
static const char *take_identifier(struct pace *pace, struct slice *rest, bool after_dot,
                                   struct buf *name) {
    uint8_t c = scan_peek(*rest);
    if (scan_take(rest, '"')) {
        while (!scan_take(rest, '"') || scan_peek(*rest) == '"') {
            if (rest->len == 0 || !pace_step(pace, 1)) return "String has unclosed double quotes.";
            buf_append_byte(name, rest->data[0]);
            *rest = slice_from(*rest, 1);
        }
        return name->len > 0 ? NULL : "Quoted identifier must not be empty.";
    }
    if (c == '.') return "No valid identifier before \".\".";
    if (!starts_identifier(c)) return after_dot ? "No valid identifier after \".\"." : "";
    while ((starts_identifier(c) || is_digit(c) || c == '$') && pace_step(pace, 1)) {
        buf_append_byte(name, is_letter(c) ? c | 0x20 : c);
        *rest = slice_from(*rest, 1);
        c = scan_peek(*rest);
    }
    return NULL;
}

/* Splits a qualified name. If the second argument is false, other text may follow the name. */
SCALAR(parse_ident) {
    struct arena *arena = context->arena;
    struct slice text = args[0].text, rest = text;
    struct sql_datum *names = NULL;
    uint32_t count = 0;
    const char *problem = NULL;
    do {
        struct buf name = BUF_INIT;
        TRY(sql_arena_check(arena, error));
        rest = scan_blanks(rest);
        problem = take_identifier(arena_pace(arena), &rest, count > 0, &name);
        ARENA_GROW(arena, names, count);
        names[count++] = sql_datum_text(SQL_TEXT, arena_dup_slice(arena, buf_slice(&name)));
        buf_deinit(&name);
        rest = scan_blanks(rest);
    } while (problem == NULL && scan_take(&rest, '.'));
    TRY(sql_arena_check(arena, error));
    bool strict = arg_count == 1 || args[1].boolean;
    if (problem != NULL || (strict && rest.len > 0)) {
        (void)sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                            "string is not a valid identifier: \"%.*s\"",
                            (int)sql_utf8_offset(text, SQL_MESSAGE_MAX), (const char *)text.data);
        if (problem != NULL) sql_error_detail(error, "%s", problem);
        return STATUS_INVALID;
    }
    struct sql_array array = sql_array_of(SQL_TEXT, names, count);
    return sql_array_close(arena, &array, out, error);
}

/* ---- format --------------------------------------------------------------------------------- */

/* %[position$][flags][width]type, on its way. */
struct format {
    struct sql_eval_context *context;
    const struct sql_datum *args;
    uint32_t arg_count, next; /* args[0] is the format itself */
    struct slice rest;
    struct buf *out;
    struct sql_error *error;
};

static enum status bad_format(struct format *f, const char *message) {
    return sql_error_set(f->error, SQLSTATE_INVALID_PARAMETER_VALUE, "%s", message);
}

static uint8_t peek(const struct format *f) { return f->rest.len > 0 ? f->rest.data[0] : 0; }

static bool read_number(struct format *f, int64_t *out) {
    bool any = false;
    *out = 0;
    for (; peek(f) >= '0' && peek(f) <= '9' && *out < INT32_MAX; f->rest = slice_from(f->rest, 1)) {
        *out = *out * 10 + peek(f) - '0';
        any = true;
    }
    return any;
}

/* The argument of that number; 0: the next one. NULL, with the error: there is none. */
static const struct sql_datum *argument(struct format *f, int64_t number) {
    if (number == 0) number = f->next;
    if (number >= f->arg_count) {
        (void)bad_format(f, "too few arguments for format()");
        return NULL;
    }
    f->next = (uint32_t)number + 1;
    return &f->args[number];
}

static enum status read_position(struct format *f, int64_t *out) {
    struct format ahead = *f;
    if (!read_number(&ahead, out) || peek(&ahead) != '$') {
        *out = 0;
        return STATUS_OK;
    }
    *f = ahead;
    f->rest = slice_from(f->rest, 1);
    if (*out > 0) return STATUS_OK;
    return bad_format(f, "format specifies argument 0, but arguments are numbered from 1");
}

/* Digits, or * and *n$: an argument. Negative: blanks behind the value. */
static enum status read_width(struct format *f, int64_t *out) {
    bool left = false;
    for (; peek(f) == '-'; f->rest = slice_from(f->rest, 1))
        left = true;
    (void)read_number(f, out);
    if (peek(f) == '*') {
        struct sql_datum width;
        f->rest = slice_from(f->rest, 1);
        TRY(read_position(f, out));
        const struct sql_datum *value = argument(f, *out);
        if (value == NULL) return STATUS_INVALID;
        TRY(sql_cast_datum(f->context, value, SQL_TYPED(SQL_INT4), SQL_CAST_EXPLICIT, &width,
                           f->error));
        *out = width.is_null ? 0 : width.integer;
    }
    if (left && *out > 0) *out = -*out;
    return STATUS_OK;
}

static enum status print_value(struct format *f, uint8_t type, const struct sql_datum *value,
                               struct buf *text) {
    struct sql_datum plain = {.type = SQL_TEXT};
    if (value->is_null && type == 'I')
        return sql_error_set(f->error, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                             "null values cannot be formatted as an SQL identifier");
    if (value->is_null) {
        buf_append_string(text, type == 'L' ? "NULL" : "");
        return STATUS_OK;
    }
    TRY(sql_print_to_text(f->context, value, &plain, f->error));
    if (type == 'I') return put_identifier(f->context, plain.text, text, f->error);
    if (type == 'L')
        put_literal(plain.text, text);
    else
        buf_append_slice(text, plain.text);
    return STATUS_OK;
}

/* What stands behind a %. */
static enum status put_specifier(struct format *f) {
    int64_t position, width;
    struct buf text = BUF_INIT;
    TRY(read_position(f, &position));
    TRY(read_width(f, &width));
    uint8_t type = peek(f);
    if (type == 0) return bad_format(f, "unterminated format() type specifier");
    if (strchr("sIL", type) == NULL)
        return sql_error_set(f->error, SQLSTATE_INVALID_PARAMETER_VALUE,
                             "unrecognized format() type specifier \"%.*s\"",
                             (int)sql_utf8_offset(f->rest, 1), (const char *)f->rest.data);
    f->rest = slice_from(f->rest, 1);
    const struct sql_datum *value = argument(f, position);
    if (value == NULL) return STATUS_INVALID;
    enum status status = print_value(f, type, value, &text);
    int64_t missing = (width < 0 ? -width : width) - (int64_t)sql_utf8_length(buf_slice(&text));
    if (status == STATUS_OK && missing > 0)
        status = sql_budget_check(f->context->arena->budget, (uint64_t)missing, f->error);
    if (status == STATUS_OK && width < 0) buf_append_slice(f->out, buf_slice(&text));
    if (status == STATUS_OK && missing > 0)
        memset(buf_extend(f->out, (size_t)missing), ' ', (size_t)missing);
    if (status == STATUS_OK && width >= 0) buf_append_slice(f->out, buf_slice(&text));
    buf_deinit(&text);
    return status;
}

SCALAR(format) {
    struct buf text = BUF_INIT;
    struct format f = {.context = context,
                       .args = args,
                       .arg_count = arg_count,
                       .next = 1,
                       .rest = args[0].text,
                       .out = &text,
                       .error = error};
    enum status status = STATUS_OK;
    out->is_null = args[0].is_null;
    while (!out->is_null && f.rest.len > 0 && status == STATUS_OK) {
        uint8_t c = peek(&f);
        f.rest = slice_from(f.rest, 1);
        if (c != '%' || peek(&f) == '%') {
            buf_append_byte(&text, c);
            if (c == '%') f.rest = slice_from(f.rest, 1);
        } else {
            status = put_specifier(&f);
            if (status == STATUS_OK) status = sql_text_may_grow(context->arena, &text, error);
        }
    }
    return sql_text_take(context, &text, status, out, error);
}

/* ---- NULLs ---------------------------------------------------------------------------------- */

SCALAR(count_nulls) {
    for (uint32_t i = 0; i < arg_count; i++)
        out->integer += args[i].is_null;
    return STATUS_OK;
}

SCALAR(count_others) {
    for (uint32_t i = 0; i < arg_count; i++)
        out->integer += !args[i].is_null;
    return STATUS_OK;
}

/* ---- the table ------------------------------------------------------------------------------ */

#define T SQL_TEXT
#define MANY_ROW(spelled, to, function, how_volatile, count, ...)                                  \
    {                                                                                              \
        .name = (spelled), .result = (to), .arg_count = (count), .args = {__VA_ARGS__},            \
        .variadic = true, .not_strict = true, .volatility = (how_volatile), .scalar = (function)   \
    }

static const struct sql_function functions[] = {
    {.name = "quote_ident",
     .result = T,
     .arg_count = 1,
     .args = {T},
     .volatility = SQL_STABLE,
     .scalar = quote_ident},
    SCALAR_ROW("quote_literal", T, quote_literal, T),
    SCALAR_ROW("quote_literal", T, quote_literal, SQL_ANYELEMENT),
    LAX_ROW("quote_nullable", T, quote_nullable, T),
    LAX_ROW("quote_nullable", T, quote_nullable, SQL_ANYELEMENT),
    TYPED_ROW("parse_ident", SQL_ARRAY(T), (T), .scalar = parse_ident),
    TYPED_ROW("parse_ident", SQL_ARRAY(T), (T, SQL_BOOL), .scalar = parse_ident),
    LAX_ROW("format", T, format, T),
    MANY_ROW("format", T, format, SQL_STABLE, 2, T, SQL_ANY),
    MANY_ROW("num_nulls", SQL_INT4, count_nulls, SQL_IMMUTABLE, 1, SQL_ANY),
    MANY_ROW("num_nonnulls", SQL_INT4, count_others, SQL_IMMUTABLE, 1, SQL_ANY),
};

const struct sql_function_table sql_functions_quote = {functions, ARRAY_LEN(functions)};
