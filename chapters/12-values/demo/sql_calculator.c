/* sql_calculator.c - words to values. Must not know any function or operator by name. */
#include "sql_calculator.h"

#include <ctype.h>
#include <stdlib.h>

#include "scan.h"
#include "sql_registry.h"

struct calculator {
    struct sql_eval_context context;
    struct sql_datum stack[SQL_FUNCTION_ARGS_MAX];
    uint32_t count;
};

struct word {
    struct slice text; /* without the quotes, if it is quoted */
    bool quoted;
    int position; /* character, from 1 */
};

/* ---- words ---------------------------------------------------------------------------------- */

/* From behind the first quote; '' is a quote. False: it does not end. */
static bool read_quoted(struct arena *arena, struct slice line, size_t *at, struct slice *out) {
    uint8_t *text = arena_alloc(arena, line.len + 1);
    size_t len = 0;
    for (; *at < line.len; (*at)++) {
        if (line.data[*at] == '\'') {
            (*at)++;
            if (*at == line.len || line.data[*at] != '\'') {
                *out = slice_of(text, len);
                return true;
            }
        }
        text[len++] = line.data[*at];
    }
    return false;
}

struct slice sql_calculator_fold(struct arena *arena, struct slice text) {
    uint8_t *folded = arena_alloc(arena, text.len);
    for (size_t i = 0; i < text.len; i++)
        folded[i] = (uint8_t)tolower(text.data[i]);
    return slice_of(folded, text.len);
}

/* False at the end of the line. */
static bool next_word(struct arena *arena, struct slice line, size_t *at, struct word *out,
                      enum status *status, struct sql_error *error) {
    *status = STATUS_OK;
    while (*at < line.len && is_blank(line.data[*at]))
        (*at)++;
    if (*at == line.len) return false;
    size_t start = *at;
    *out = (struct word){.position = (int)sql_utf8_length(slice_of(line.data, start)) + 1};
    out->quoted = line.data[start] == '\'';
    if (out->quoted) {
        (*at)++;
        if (!read_quoted(arena, line, at, &out->text))
            *status = sql_error_set_at(error, out->position, SQLSTATE_SYNTAX_ERROR,
                                       "unterminated quoted string");
        return true;
    }
    while (*at < line.len && !is_blank(line.data[*at]))
        (*at)++;
    out->text = sql_calculator_fold(arena, slice_of(line.data + start, *at - start));
    return true;
}

/* ---- the stack ------------------------------------------------------------------------------ */

static enum status push(struct calculator *calculator, struct sql_datum value,
                        struct sql_error *error) {
    if (calculator->count == SQL_FUNCTION_ARGS_MAX)
        return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                             "more than %d values on the stack", SQL_FUNCTION_ARGS_MAX);
    calculator->stack[calculator->count++] = value;
    return STATUS_OK;
}

/* Casts the arguments as resolution has it, lets the evaluator call, and leaves the result. */
static enum status call(struct calculator *calculator, const struct sql_resolved *resolved,
                        uint32_t arg_count, struct sql_error *error) {
    struct sql_datum *values = &calculator->stack[calculator->count - arg_count], result;
    struct sql_expr args[SQL_FUNCTION_ARGS_MAX], *pointers[SQL_FUNCTION_ARGS_MAX];
    struct sql_expr expr = {.kind = SQL_EXPR_CALL,
                            .type = resolved->result,
                            .typmod = -1,
                            .arg_count = arg_count,
                            .args = pointers,
                            .call.function = resolved->function};
    for (uint32_t i = 0; i < arg_count; i++) {
        struct sql_datum value = values[i];
        if (resolved->arg_types[i] < SQL_TYPE_COUNT)
            TRY(sql_cast_datum(&calculator->context, &values[i], SQL_TYPED(resolved->arg_types[i]),
                               SQL_CAST_IMPLICIT, &value, error));
        args[i] = (struct sql_expr){
            .kind = SQL_EXPR_CONST, .type = value.type, .typmod = -1, .constant = value};
        pointers[i] = &args[i];
    }
    TRY(sql_expr_eval_datum(&expr, &calculator->context, &result, error));
    calculator->count -= arg_count;
    return push(calculator, result, error);
}

/* ---- what a word can be --------------------------------------------------------------------- */

static bool is_number(struct slice text) {
    size_t sign = text.len > 1 && (text.data[0] == '-' || text.data[0] == '+');
    size_t point = text.len > sign + 1 && text.data[sign] == '.';
    uint8_t first = text.data[sign + point];
    return first >= '0' && first <= '9';
}

static bool is_operator(struct slice text) {
    return strchr("+-*/<>=~!@#%^&|`?", text.data[0]) != NULL;
}

/* true, false and null. */
static bool is_constant(struct slice text, struct sql_datum *out) {
    *out = sql_datum_null(SQL_UNKNOWN);
    if (slice_equal(text, SLICE_LITERAL("null"))) return true;
    *out = sql_datum_bool(slice_equal(text, SLICE_LITERAL("true")));
    return out->boolean || slice_equal(text, SLICE_LITERAL("false"));
}

/* "numeric(8,2)" into the type and its modifiers; false if it names no type. */
static bool parse_type(struct slice text, enum sql_type *type, int64_t *modifiers, size_t *count) {
    const uint8_t *paren = memchr(text.data, '(', text.len);
    char rest[40];
    *count = 0;
    if (!sql_type_by_name(slice_of(text.data, paren ? (size_t)(paren - text.data) : text.len),
                          type))
        return false;
    if (!paren) return true;
    const char *at = slice_print(slice_from(text, (size_t)(paren - text.data)), rest, sizeof(rest));
    while (*count < 3 && (*at == '(' || *at == ',')) {
        char *end;
        modifiers[(*count)++] = strtoll(at + 1, &end, 10);
        at = end;
    }
    return strcmp(at, ")") == 0;
}

static enum status run_cast(struct calculator *calculator, enum sql_type type,
                            const int64_t *modifiers, size_t count, struct sql_error *error) {
    struct sql_typed to = {.type = type};
    struct sql_datum result;
    if (calculator->count == 0)
        return sql_error_set(error, SQLSTATE_SYNTAX_ERROR, "there is no value to cast");
    TRY(sql_type_make_typmod(type, modifiers, count, 0, &to.typmod, error));
    TRY(sql_cast_datum(&calculator->context, &calculator->stack[calculator->count - 1], to,
                       SQL_CAST_EXPLICIT, &result, error));
    calculator->stack[calculator->count - 1] = result;
    return STATUS_OK;
}

/* With one value on the stack it is the prefix operator: "5 -" is -5. */
static enum status run_operator(struct calculator *calculator, struct slice name,
                                struct sql_error *error) {
    struct sql_resolved resolved;
    const struct sql_datum *top = &calculator->stack[calculator->count];
    uint32_t arg_count = calculator->count >= 2 ? 2 : 1;
    if (calculator->count == 0)
        return sql_error_set(error, SQLSTATE_SYNTAX_ERROR, "there is no value for %.*s",
                             (int)name.len, (const char *)name.data);
    TRY(sql_resolve_operator(name, arg_count == 2 ? &top[-2].type : NULL, top[-1].type, 0,
                             &resolved, error));
    return call(calculator, &resolved, arg_count, error);
}

static bool some_function_takes(struct slice name, uint32_t arg_count) {
    for (size_t t = 0; sql_function_tables[t]->functions; t++) {
        for (size_t i = 0; i < sql_function_tables[t]->count; i++) {
            const struct sql_function *function = &sql_function_tables[t]->functions[i];
            bool enough = function->variadic ? arg_count >= function->arg_count
                                             : arg_count == function->arg_count;
            if (enough && slice_equal(name, slice_of_string(function->name))) return true;
        }
    }
    return false;
}

/* Of the forms of a function the longest that the stack can fill and whose types fit: "2.55 1
 * round" rounds to one digit. The error is that of the longest. */
static enum status run_function(struct calculator *calculator, struct slice name,
                                struct sql_error *error) {
    enum sql_type types[SQL_FUNCTION_ARGS_MAX];
    struct sql_resolved resolved;
    bool tried = false;
    for (uint32_t i = 0; i < calculator->count; i++)
        types[i] = calculator->stack[i].type;
    for (uint32_t skipped = 0; skipped <= calculator->count; skipped++) {
        uint32_t arg_count = calculator->count - skipped;
        struct sql_error refused;
        if (!some_function_takes(name, arg_count)) continue;
        if (sql_resolve_function(name, types + skipped, arg_count, 0, &resolved, &refused) ==
            STATUS_OK)
            return call(calculator, &resolved, arg_count, error);
        if (!tried) *error = refused;
        tried = true;
    }
    if (tried) return STATUS_INVALID;
    if (sql_function_exists(name))
        return sql_error_set(error, SQLSTATE_UNDEFINED_FUNCTION, "%.*s needs more values",
                             (int)name.len, (const char *)name.data);
    return sql_resolve_function(name, types, calculator->count, 0, &resolved, error);
}

static enum status run_word(struct calculator *calculator, const struct word *word,
                            struct sql_error *error) {
    struct sql_datum value;
    enum sql_type type;
    int64_t modifiers[3];
    size_t count;
    if (word->quoted) return push(calculator, sql_datum_text(SQL_UNKNOWN, word->text), error);
    if (is_constant(word->text, &value)) return push(calculator, value, error);
    if (is_number(word->text)) {
        TRY(sql_datum_parse_number(calculator->context.arena, word->text, &value, error));
        return push(calculator, value, error);
    }
    if (parse_type(word->text, &type, modifiers, &count))
        return run_cast(calculator, type, modifiers, count, error);
    if (is_operator(word->text)) return run_operator(calculator, word->text, error);
    return run_function(calculator, word->text, error);
}

/* ---- a line --------------------------------------------------------------------------------- */

static void print_value(const struct sql_datum *value, const struct row_order *key,
                        struct buf *out) {
    struct buf bytes = BUF_INIT;
    if (key) row_key_put_ordered(&bytes, value, *key);
    for (size_t i = 0; i < bytes.len; i++)
        buf_printf(out, i + 1 < bytes.len ? "%02x " : "%02x   ", bytes.data[i]);
    buf_deinit(&bytes);
    if (value->is_null)
        buf_append_string(out, "NULL");
    else
        sql_datum_print(value, NULL, out);
    buf_printf(out, "   %s\n", sql_type_info(value->type)->format_name);
}

enum status sql_calculate(struct arena *arena, struct slice line, const struct row_order *key,
                          struct buf *out, struct sql_error *error) {
    struct calculator calculator = {.context = {.arena = arena}};
    struct word word;
    enum status status;
    for (size_t at = 0; next_word(arena, line, &at, &word, &status, error);) {
        if (status == STATUS_OK) status = run_word(&calculator, &word, error);
        if (status == STATUS_OK) continue;
        sql_error_locate(error, word.position);
        return status;
    }
    for (uint32_t i = 0; i < calculator.count; i++)
        print_value(&calculator.stack[i], key, out);
    return STATUS_OK;
}

/* ---- what there is -------------------------------------------------------------------------- */

static void print_signature(const struct sql_function *function, struct buf *out) {
    buf_printf(out, "%s(", function->name);
    for (uint32_t i = 0; i < function->arg_count; i++)
        buf_printf(out, "%s%s", i > 0 ? ", " : "", sql_type_info(function->args[i])->format_name);
    buf_printf(out, "%s) -> %s\n", function->variadic ? ", ..." : "",
               sql_type_info(function->result)->format_name);
}

/* By the layer's own operator LIKE. */
static enum status is_like(struct arena *arena, const char *name, struct slice pattern, bool *out,
                           struct sql_error *error) {
    struct calculator calculator = {.context = {.arena = arena}, .count = 2};
    calculator.stack[0] = sql_datum_text(SQL_TEXT, slice_of_string(name));
    calculator.stack[1] = sql_datum_text(SQL_TEXT, pattern);
    TRY(run_operator(&calculator, SLICE_LITERAL("~~"), error));
    *out = calculator.stack[0].boolean;
    return STATUS_OK;
}

enum status sql_calculator_functions(struct arena *arena, struct slice pattern, struct buf *out,
                                     struct sql_error *error) {
    for (size_t t = 0; sql_function_tables[t]->functions; t++) {
        for (size_t i = 0; i < sql_function_tables[t]->count; i++) {
            const struct sql_function *function = &sql_function_tables[t]->functions[i];
            bool like = false;
            TRY(is_like(arena, function->name, pattern, &like, error));
            if (like) print_signature(function, out);
        }
    }
    return STATUS_OK;
}
