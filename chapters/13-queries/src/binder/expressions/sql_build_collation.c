/* sql_build_collation.c - applies collations to what orders values or maps case
 * (sql_collated.h). */
#include "sql_build_internal.h"
#include "sql_collated.h"
#include "sql_collator.h"

#define SQLSTATE_COLLATION_MISMATCH "42P21"
#define SQLSTATE_INDETERMINATE_COLLATION "42P22"

/* ---- names ---------------------------------------------------------------------------------- */

/* As sql_collator_list has it: ICU knows the locale, and one of glibc has a region. */
static bool is_listed(enum sql_collation collation) {
    struct sql_collation_name locale = sql_collation_locale(collation);
    return (sql_collation_is_icu(collation) || strchr(locale.text, '_')) &&
           sql_collator_load(sql_collation_by_locale(locale.text, true), &(struct sql_error){0}) ==
               STATUS_OK;
}

enum status sql_build_check_collation(struct sql_build *build, enum sql_collation collation,
                                      int position, struct sql_error *error) {
    if (!sql_collation_is_linguistic(collation)) return STATUS_OK;
    struct sql_collation_name name = sql_collation_name(collation);
    build->names_linguistic = true;
    if (build->below_level_10)
        return sql_error_set_at(error, position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                "collation \"%s\" needs feature level 10: run `cairn cluster "
                                "upgrade` once every node has this release",
                                name.text);
    if (sql_locale_has_dotted_i(name.text))
        return sql_error_set_at(error, position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                "the case rules of collation \"%s\" are not supported", name.text);
    /* A node that lacks the locale can still load descriptors. It fails when it has to compare. */
    if (sql_build_reads_stored_text(build)) return STATUS_OK;
    if (!is_listed(collation))
        return sql_error_set_at(error, position, SQLSTATE_UNDEFINED_OBJECT,
                                "collation \"%s\" for encoding \"UTF8\" does not exist", name.text);
    if (sql_collator_load(collation, error) == STATUS_OK) return STATUS_OK;
    sql_error_locate(error, position);
    return STATUS_INVALID;
}

/* ---- which collation applies ---------------------------------------------------------------- */

static enum sql_collation or_default(const struct sql_build *build, enum sql_collation collation) {
    bool is_default = collation == SQL_COLLATION_NONE || collation == SQL_COLLATION_DEFAULT;
    return is_default ? build->locale.collation : collation;
}

static bool is_conflict(const struct sql_build *build, struct sql_derived_collation derived) {
    if (derived.first == SQL_COLLATION_CONFLICT || derived.other == SQL_COLLATION_CONFLICT)
        return true;
    return derived.other && (sql_collation_is_linguistic(or_default(build, derived.first)) ||
                             sql_collation_is_linguistic(or_default(build, derived.other)));
}

/* `use`: what needs the collation; NULL for a sort key. */
static enum status report_conflict(struct sql_derived_collation derived, const char *use,
                                   int position, struct sql_error *error) {
    bool has_names =
        derived.first != SQL_COLLATION_CONFLICT && derived.other != SQL_COLLATION_CONFLICT;
    if (derived.is_explicit || (!use && has_names))
        (void)sql_error_set_at(error, position, SQLSTATE_COLLATION_MISMATCH,
                               "collation mismatch between %s collations \"%s\" and \"%s\"",
                               derived.is_explicit ? "explicit" : "implicit",
                               sql_collation_name(derived.first).text,
                               sql_collation_name(derived.other).text);
    else
        (void)sql_error_set(error, SQLSTATE_INDETERMINATE_COLLATION,
                            "could not determine which collation to use for %s",
                            use ? use : "string comparison");
    if (!derived.is_explicit)
        sql_error_hint(error, "Use the COLLATE clause to set the collation explicitly.");
    return STATUS_INVALID;
}

enum status sql_build_letter_rules(const struct sql_build *build, struct sql_expr *call,
                                   struct sql_error *error) {
    struct sql_derived_collation derived = sql_derive_collation(call->args, call->arg_count);
    if (is_conflict(build, derived) && (derived.is_explicit || sql_call_reads_letters(call)))
        return report_conflict(derived, "letter case", call->position, error);
    bool is_default = derived.first == SQL_COLLATION_NONE || derived.first == SQL_COLLATION_DEFAULT;
    enum sql_collation collation = or_default(build, derived.first);
    bool is_icu = sql_collation_is_icu(collation);
    call->call.locale.unicode =
        is_icu || (is_default ? build->locale.unicode : sql_collation_is_linguistic(collation));
    if (is_icu && sql_call_reads_letters(call)) call->call.locale.collation = collation;
    return STATUS_OK;
}

enum sql_collation sql_build_common_collation(const struct sql_build *build,
                                              struct sql_expr *const *values, uint32_t count,
                                              enum sql_collation first) {
    if (!sql_build_is_linguistic(build)) return first;
    return sql_expr_input_collation(
        &(struct sql_expr){.args = (struct sql_expr **)values, .arg_count = count});
}

/* ---- ordering ------------------------------------------------------------------------------- */

/* Sets *out to the linguistic collation that orders these values, or to NONE for byte order. */
static enum status choose_order(const struct sql_build *build, struct sql_expr *const *values,
                                uint32_t count, const char *use, enum sql_collation *out,
                                struct sql_error *error) {
    *out = SQL_COLLATION_NONE;
    if (!sql_build_is_linguistic(build)) return STATUS_OK;
    struct sql_derived_collation derived = sql_derive_collation(values, count);
    if (is_conflict(build, derived))
        return report_conflict(derived, use, values[0]->position, error);
    enum sql_collation collation = or_default(build, derived.first);
    if (sql_collation_is_linguistic(collation)) *out = collation;
    return STATUS_OK;
}

static struct sql_expr *call_of(struct sql_build *build, const char *name, enum sql_type result,
                                struct sql_expr *value) {
    const struct sql_function *function = sql_collated_function(name);
    struct sql_expr *call =
        sql_build_node(build, SQL_EXPR_CALL, result, function->arg_count, value->position);
    call->call.function = function;
    call->args[0] = value;
    return call;
}

static struct sql_expr *wrap(struct sql_build *build, struct sql_expr *value,
                             enum sql_collation collation) {
    struct sql_expr *call = call_of(build, "COLLATED", SQL_COLLATED, value);
    call->args[1] = sql_build_const(build, sql_datum_int(SQL_INT4, collation), 0);
    return call;
}

enum status sql_build_sort_key(struct sql_build *build, struct sql_expr *written,
                               struct sql_expr **key, bool *bytewise, struct sql_error *error) {
    enum sql_collation collation = SQL_COLLATION_NONE;
    if (written && sql_collation_orders((*key)->type))
        TRY(choose_order(build, &written, 1, NULL, &collation, error));
    *bytewise = collation == SQL_COLLATION_NONE;
    if (!*bytewise) *key = wrap(build, *key, collation);
    return STATUS_OK;
}

enum status sql_build_ordering(struct sql_build *build, struct sql_expr **node,
                               struct sql_error *error) {
    struct sql_expr *expr = *node;
    uint32_t count = sql_expr_ordered_args(expr);
    enum sql_collation collation;
    if (count == 0) return STATUS_OK;
    TRY(choose_order(build, expr->args, count, "string comparison", &collation, error));
    expr->bytewise = collation == SQL_COLLATION_NONE;
    if (expr->bytewise) return STATUS_OK;
    for (uint32_t i = 0; i < count; i++)
        expr->args[i] = wrap(build, expr->args[i], collation);
    if (expr->kind == SQL_EXPR_CALL) {
        expr->call.function = sql_collated_function(expr->call.function->name);
        return STATUS_OK;
    }
    if (expr->kind == SQL_EXPR_WINDOW)
        expr->window.aggregate = sql_collated_aggregate(expr->window.aggregate->name);
    if (expr->kind == SQL_EXPR_AGGREGATE)
        expr->aggregate.aggregate = sql_collated_aggregate(expr->aggregate.aggregate->name);
    *node = call_of(build, "UNCOLLATED", expr->type, expr);
    (*node)->typmod = expr->typmod;
    expr->type = SQL_COLLATED;
    expr->typmod = -1;
    return STATUS_OK;
}
