/* sql_corrections.c - see the header. */
#include "sql_corrections.h"

#include "sql_datetime.h"
#include "sql_regex.h"
#include "sql_text.h"

static bool calls(const struct sql_expr *call, const char *names) {
    return sql_is_among(slice_of_string(call->call.function->name), names);
}

/* If so, it is in the second argument, which may be a JSON path. */
static bool has_regex(const struct sql_expr *call) {
    const struct sql_function *function = call->call.function;
    if (function->args[1] == SQL_JSONPATH) return true;
    return function->args[1] == SQL_TEXT &&
           (calls(call, " ~ !~ ~* !~* substring ") ||
            slice_has_prefix(slice_of_string(function->name), SLICE_LITERAL("regexp_")));
}

bool sql_call_reads_letters(const struct sql_expr *call) {
    return has_regex(call) || calls(call, " lower upper initcap ~~* !~~* ");
}

/* `parts` ends with NULL. */
static bool has_any(struct slice text, const char *const *parts) {
    for (size_t at = 0; at < text.len; at++)
        for (const char *const *part = parts; *part; part++)
            if (slice_has_prefix(slice_from(text, at), slice_of_string(*part))) return true;
    return false;
}

static bool was_corrected_at_level_8(const struct sql_expr *call) {
    static const char *const letter_classes[] = {
        "\\w",     "\\W",     "\\y",    "\\Y",     "\\m", "\\M", "[:alpha", "[:alnum", "[:upper",
        "[:lower", "[:punct", "[:word", "[:graph", "[:<", "[:>", "[:print", "[:blank", NULL};
    static const char *const code_points[] = {"\\x", "\\u", "\\U", "\\2", "\\3", NULL};
    static const char *const repeated_groups[] = {")*", "){0", NULL};
    if (!has_regex(call)) return false;
    const struct sql_expr *pattern = sql_expr_strip_relabel(call->args[1]);
    if (pattern->kind != SQL_EXPR_CONST) return true;
    if (pattern->constant.is_null) return false;
    struct slice text = pattern->constant.text;
    if (call->type != SQL_BOOL && has_any(text, repeated_groups)) return true;
    if (call->call.locale.unicode) return has_any(text, letter_classes);
    return !sql_text_is_ascii(text) || has_any(text, code_points);
}

static bool was_corrected_at_level_9(const struct sql_expr *call) {
    static const char *const back_references[] = {"\\1", "\\2", "\\3", "\\4", "\\5",
                                                  "\\6", "\\7", "\\8", "\\9", NULL};
    if (!has_regex(call)) return false;
    const struct sql_expr *pattern = sql_expr_strip_relabel(call->args[1]);
    if (pattern->kind != SQL_EXPR_CONST) return true;
    if (pattern->constant.is_null) return false;
    bool may_refer_back = has_any(pattern->constant.text, back_references);
    if (call->call.function->args[1] == SQL_JSONPATH) return may_refer_back;
    if (call->type == SQL_BOOL && !may_refer_back) return false;
    bool is_similar = call->arg_count == 3 && calls(call, " substring "); /* its group is single */
    return !is_similar && sql_regex_may_skip_groups(pattern->constant.text);
}

bool sql_calls_agree(const struct sql_expr *a, const struct sql_expr *b) {
    bool same_letters = a->call.locale.unicode == b->call.locale.unicode &&
                        a->call.locale.collation == b->call.locale.collation;
    if (!same_letters && sql_call_reads_letters(a)) return false;
    if (a->call.answers == b->call.answers) return true;
    bool spans_8 = a->call.answers == SQL_ANSWERS_0_11 || b->call.answers == SQL_ANSWERS_0_11;
    bool spans_9 = a->call.answers == SQL_ANSWERS_LATEST || b->call.answers == SQL_ANSWERS_LATEST;
    return !(spans_8 && was_corrected_at_level_8(a)) && !(spans_9 && was_corrected_at_level_9(a));
}
