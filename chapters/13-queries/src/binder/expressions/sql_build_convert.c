/* sql_build_convert.c - bringing expressions to a type: PostgreSQL's parse_coerce.c.
 *
 * Here literals in quotes get their type and are parsed, and parameters without a type get one. */
#include <ctype.h>

#include "sql_array.h"
#include "sql_build_internal.h"
#include "sql_catalog.h"
#include "sql_expansion.h"
#include "sql_json_path.h"
#include "sql_routine.h"

struct sql_expr *sql_build_node(struct sql_build *build, enum sql_expr_kind kind,
                                enum sql_type type, uint32_t arg_count, int position) {
    struct sql_expr *expr = ARENA_NEW(build->arena, struct sql_expr);
    expr->kind = kind;
    expr->type = type;
    expr->typmod = -1;
    expr->position = position;
    expr->styled = !sql_has_default_styles(build->clock);
    expr->arg_count = arg_count;
    expr->args = ARENA_ARRAY(build->arena, struct sql_expr *, arg_count + 1);
    return expr;
}

enum sql_type sql_build_type(const struct sql_build *build, struct sql_expr *arg) {
    if (arg->kind == SQL_EXPR_PARAM && arg->type == SQL_UNKNOWN) {
        arg->type = build->param_types[arg->param];
    }
    return arg->type;
}

/* ---- unknown becomes known ------------------------------------------------------------------ */

static bool begins_with_year(struct slice text) {
    size_t digits = 0;
    while (digits < text.len && isdigit(text.data[digits]))
        digits++;
    return digits >= 3;
}

static bool has_letter(struct slice text) {
    for (size_t i = 0; i < text.len; i++)
        if (isalpha(text.data[i])) return true;
    return false;
}

/* What midnight is depends on the time zone, what 'today' is on the day, and 01/02/03 on DateStyle.
 * A text that is kept must go on saying what it said to its writer. */
static void note_moment(struct sql_build *build, const struct sql_expr *literal,
                        const struct sql_datum *value) {
    struct slice written = literal->constant.text;
    bool zoned = value->type == SQL_TIMESTAMPTZ || value->type == SQL_ARRAY(SQL_TIMESTAMPTZ);
    bool word = sql_type_info(value->type)->category == 'D' && isalpha(written.data[0]);
    enum sql_type type =
        sql_type_is_array(value->type) ? sql_type_element(value->type) : value->type;
    word |= type == SQL_TIME && has_letter(written); /* ' now', '{now}' */
    bool ambiguous = (type == SQL_DATE || type == SQL_TIMESTAMP) && !begins_with_year(written);
    /* IntervalStyle decides how far the sign in '-1 2:03' reaches. */
    ambiguous |= type == SQL_INTERVAL && memchr(written.data, '-', written.len) != NULL;
    bool varies = zoned || word || ambiguous;
    build->has_moment |= varies;
    /* Releases read some times differently, such as '2:03.0', but all read what they print. */
    bool has_time = (type == SQL_INTERVAL || sql_type_info(type)->category == 'D') &&
                    memchr(written.data, ':', written.len) != NULL;
    if (build->expansions == NULL || (!varies && !has_time)) return;
    struct buf text = BUF_INIT;
    struct sql_clock default_styles = {.zone = build->clock ? build->clock->zone : NULL};
    sql_datum_print(value, &default_styles, &text);
    const char *quoted =
        arena_printf(build->arena, "'%.*s'", (int)text.len, (const char *)text.data);
    sql_expansions_add(build->arena, build->expansions,
                       (struct sql_expansion){literal->position, 1, quoted, false});
    buf_deinit(&text);
}

void sql_build_mention(struct sql_build *build, struct sql_mention mention) {
    struct sql_expansions *expansions = build->expansions;
    if (expansions == NULL) return;
    if (mention.id >= SQL_SYSTEM_TABLES) mention.id = 0;
    ARENA_GROW(build->arena, expansions->mentions, expansions->mention_count);
    expansions->mentions[expansions->mention_count++] = mention;
}

static void note_object_name(struct sql_build *build, struct slice written,
                             const struct sql_expr *constant) {
    if (!sql_type_is_object(constant->type) || constant->type == SQL_REGROLE) return;
    if (written.len == 0 || isdigit(written.data[0])) return; /* an OID */
    uint64_t id = sql_table_id((uint32_t)constant->constant.integer & ~UINT32_C(255));
    if (id == 0 && constant->type != SQL_REGCLASS && constant->type != SQL_REGTYPE) return;
    sql_build_mention(build, (struct sql_mention){SQL_MENTION_LITERAL, constant->position, id,
                                                  .value = constant->constant});
}

/* The mentions have no position, so a rename cannot edit them, and is refused. */
static enum status note_object_names(struct sql_build *build, struct sql_eval_context *context,
                                     const struct sql_datum *written, struct sql_datum value,
                                     struct sql_error *error) {
    struct sql_datum texts;
    struct sql_array names, oids;
    TRY(sql_cast_datum(context, written, SQL_TYPED(SQL_ARRAY(SQL_TEXT)), SQL_CAST_IMPLICIT, &texts,
                       error));
    TRY(sql_array_members(build->arena, &texts, SQL_TEXT, &names, error));
    TRY(sql_array_members(build->arena, &value, sql_type_element(value.type), &oids, error));
    for (uint32_t i = 0; i < oids.count; i++) {
        if (oids.elements[i].is_null || isdigit(names.elements[i].text.data[0])) continue;
        uint64_t id = sql_table_id((uint32_t)oids.elements[i].integer & ~UINT32_C(255));
        sql_build_mention(build, (struct sql_mention){SQL_MENTION_NAME, -1, .id = id});
    }
    return STATUS_OK;
}

bool sql_build_reads_stored_text(const struct sql_build *build) {
    if (build->stored_text || build->sees_write_only) return true;
    if (build->expansions && build->expansions->is_pinned) return true;
    /* The rules of a table are bound without a session. */
    return build->variables ? build->variables->is_stored : !build->objects && !build->clock;
}

static enum status settle_literal(struct sql_build *build, struct sql_expr *arg,
                                  struct sql_typed type, bool explicit_cast, struct sql_expr **out,
                                  struct sql_error *error) {
    struct sql_expr *constant = sql_build_node(build, SQL_EXPR_CONST, type.type, 0, arg->position);
    constant->typmod = type.typmod;
    if (sql_collation_of(type.type, SQL_COLLATION_NONE) != SQL_COLLATION_NONE) {
        constant->collated = arg->collated;
        constant->collation = arg->collation;
    }
    constant->constant = sql_datum_null(type.type);
    *out = constant;
    TRY(sql_build_attach_enum(build, constant, error));
    if (constant->enumeration) return sql_build_enum_literal(build, arg, constant, error);
    if (arg->constant.is_null) return STATUS_OK;
    struct sql_clock clock = build->clock ? *build->clock : (struct sql_clock){0};
    if (build->stored_text) {
        clock.date_order = SQL_DATE_MDY;
        clock.interval_style = SQL_INTERVAL_POSTGRES;
    }
    clock.reads_stored_literal = sql_build_reads_stored_text(build);
    struct sql_eval_context context = {
        .arena = build->arena, .clock = &clock, .objects = build->objects};
    /* INTERVAL '1' DAY: the modifier says what the number counts. */
    struct sql_typed read_as = type.type == SQL_INTERVAL ? type : SQL_TYPED(type.type);
    enum status status = sql_cast_datum(&context, &arg->constant, read_as, SQL_CAST_IMPLICIT,
                                        &constant->constant, error);
    if (status != STATUS_OK) {
        sql_error_locate(error, arg->position);
        return status;
    }
    note_moment(build, arg, &constant->constant);
    if (type.type == SQL_REGCLASS || type.type == SQL_ARRAY(SQL_REGCLASS))
        build->needs_usage |= !clock.reads_stored_literal;
    if (build->expansions != NULL) note_object_name(build, arg->constant.text, constant);
    if (build->expansions != NULL &&
        (type.type == SQL_ARRAY(SQL_REGCLASS) || type.type == SQL_ARRAY(SQL_REGTYPE)))
        TRY(note_object_names(build, &context, &arg->constant, constant->constant, error));
    return sql_datum_apply_typmod(build->arena, type.typmod, explicit_cast, &constant->constant,
                                  error);
}

static enum status settle_param(struct sql_build *build, struct sql_expr *arg, enum sql_type type,
                                struct sql_error *error) {
    enum sql_type *settled = &build->param_types[arg->param];
    if (*settled == SQL_UNKNOWN) *settled = type;
    if (*settled != type) {
        (void)sql_error_set_at(error, arg->position, SQLSTATE_AMBIGUOUS_PARAMETER,
                               "inconsistent types deduced for parameter $%u", arg->param + 1);
        sql_error_detail(error, "%s versus %s", sql_build_type_name(build, *settled),
                         sql_build_type_name(build, type));
        return STATUS_INVALID;
    }
    arg->type = type;
    return STATUS_OK;
}

/* ---- conversion ----------------------------------------------------------------------------- */

static struct sql_expr *cast_node(struct sql_build *build, struct sql_expr *arg,
                                  const struct sql_cast *cast, struct sql_typed type,
                                  enum sql_cast_context context) {
    struct sql_expr *node = sql_build_node(build, SQL_EXPR_CAST, type.type, 1, arg->position);
    node->typmod = type.typmod;
    node->args[0] = arg;
    node->cast.cast = cast;
    node->cast.context = context;
    return node;
}

enum status sql_build_coerce(struct sql_build *build, struct sql_expr *arg, struct sql_typed type,
                             enum sql_cast_context context, struct sql_expr **out,
                             struct sql_error *error) {
    bool explicit_cast = context == SQL_CAST_EXPLICIT;
    *out = arg;
    if (sql_type_is_pseudo(type.type)) return STATUS_OK; /* a pseudo type takes all */
    if (sql_build_type(build, arg) == SQL_UNKNOWN && type.type != SQL_UNKNOWN) {
        if (arg->kind == SQL_EXPR_CONST) {
            return settle_literal(build, arg, type, explicit_cast, out, error);
        }
        if (arg->kind == SQL_EXPR_PARAM) TRY(settle_param(build, arg, type.type, error));
    }
    if (sql_type_is_array(arg->type) && sql_type_has_names(arg->type) &&
        sql_type_is_string(type.type) && build->answers == SQL_ANSWERS_LATEST)
        TRY(sql_build_coerce(build, arg, SQL_TYPED(SQL_ARRAY(SQL_TEXT)), SQL_CAST_EXPLICIT, &arg,
                             error));
    const struct sql_cast *cast = NULL;
    if (arg->type != type.type) {
        cast = sql_find_cast(arg->type, type.type, context);
        *out = NULL;
        if (cast == NULL) return STATUS_OK;
    }
    bool needs_typmod = type.typmod >= 0 && (cast != NULL || arg->typmod != type.typmod);
    *out = arg;
    if (cast == NULL && !needs_typmod) return STATUS_OK;
    *out = cast_node(build, arg, cast, type, context);
    return sql_build_attach_enum(build, *out, error);
}

enum status sql_build_implicit(struct sql_build *build, struct sql_expr *arg, enum sql_type type,
                               struct sql_expr **out, struct sql_error *error) {
    TRY(sql_build_coerce(build, arg, SQL_TYPED(type), SQL_CAST_IMPLICIT, out, error));
    if (*out != NULL) return STATUS_OK;
    return sql_error_set_at(error, arg->position, SQLSTATE_CANNOT_COERCE,
                            "cannot cast type %s to %s", sql_build_type_name(build, arg->type),
                            sql_build_type_name(build, type));
}

enum status sql_build_cast(struct sql_build *build, struct sql_expr *arg, struct sql_typed type,
                           int position, struct sql_expr **out, struct sql_error *error) {
    enum sql_type from = sql_build_type(build, arg);
    if (type.type == SQL_BIT && (from == SQL_INT4 || from == SQL_INT8)) {
        /* This conversion needs the modifier, which a cast function is not given. */
        struct sql_datum length = sql_datum_int(SQL_INT4, type.typmod);
        struct sql_expr *args[] = {arg, sql_build_const(build, length, position)};
        TRY(sql_build_function(build, SLICE_LITERAL("bit"), args, 2, (struct sql_call_options){0},
                               position, &arg, error));
    }
    TRY(sql_build_coerce(build, arg, type, SQL_CAST_EXPLICIT, out, error));
    if (*out != NULL) return STATUS_OK;
    return sql_error_set_at(error, position, SQLSTATE_CANNOT_COERCE, "cannot cast type %s to %s",
                            sql_build_type_name(build, from),
                            sql_build_type_name(build, type.type));
}

enum status sql_build_assignment(struct sql_build *build, struct sql_expr *arg,
                                 struct sql_typed type, const char *column_name,
                                 struct sql_expr **out, struct sql_error *error) {
    enum sql_type from = sql_build_type(build, arg);
    TRY(sql_build_coerce(build, arg, type, SQL_CAST_ASSIGNMENT, out, error));
    if (*out != NULL) return STATUS_OK;
    (void)sql_error_set_at(error, arg->position, SQLSTATE_DATATYPE_MISMATCH,
                           "column \"%s\" is of type %s but expression is of type %s", column_name,
                           sql_build_type_name(build, type.type), sql_build_type_name(build, from));
    sql_error_hint(error, "You will need to rewrite or cast the expression.");
    return sql_error_routine(error, "transformAssignedExpr");
}

static enum status must_be(struct sql_build *build, struct sql_expr *arg, enum sql_type type,
                           const char *what, struct sql_expr **out, struct sql_error *error) {
    enum sql_type from = sql_build_type(build, arg);
    TRY(sql_build_coerce(build, arg, SQL_TYPED(type), SQL_CAST_ASSIGNMENT, out, error));
    if (*out != NULL) return STATUS_OK;
    return sql_error_set_at(error, arg->position, SQLSTATE_DATATYPE_MISMATCH,
                            "argument of %s must be type %s, not type %s", what,
                            sql_build_type_name(build, type), sql_build_type_name(build, from));
}

enum status sql_build_boolean(struct sql_build *build, struct sql_expr *arg, const char *what,
                              struct sql_expr **out, struct sql_error *error) {
    return must_be(build, arg, SQL_BOOL, what, out, error);
}

enum status sql_build_bigint(struct sql_build *build, struct sql_expr *arg, const char *what,
                             struct sql_expr **out, struct sql_error *error) {
    return must_be(build, arg, SQL_INT8, what, out, error);
}

enum status sql_build_output(struct sql_build *build, struct sql_expr *arg, struct sql_expr **out,
                             struct sql_error *error) {
    *out = arg;
    if (arg->type != SQL_UNKNOWN) return STATUS_OK;
    return sql_build_implicit(build, arg, SQL_TEXT, out, error);
}

enum status sql_build_common(struct sql_build *build, struct sql_expr **args, uint32_t count,
                             const char *what, struct sql_typed *out, struct sql_error *error) {
    enum sql_type *types = ARENA_ARRAY(build->arena, enum sql_type, count);
    uint32_t which = 0;
    for (uint32_t i = 0; i < count; i++)
        types[i] = sql_build_type(build, args[i]);
    enum status status = sql_resolve_common_type(types, count, what, &out->type, &which, error);
    if (status != STATUS_OK) {
        sql_error_locate(error, args[which]->position);
        return status;
    }
    out->typmod = args[0]->typmod;
    for (uint32_t i = 0; i < count; i++) {
        if (types[i] != out->type || args[i]->typmod != out->typmod) out->typmod = -1;
    }
    for (uint32_t i = 0; i < count; i++) {
        struct sql_expr *coerced;
        TRY(sql_build_coerce(build, args[i], SQL_TYPED(out->type), SQL_CAST_IMPLICIT, &coerced,
                             error));
        if (coerced == NULL) {
            return sql_error_set_at(error, args[i]->position, SQLSTATE_CANNOT_COERCE,
                                    "%s could not convert type %s to %s", what,
                                    sql_build_type_name(build, types[i]),
                                    sql_build_type_name(build, out->type));
        }
        args[i] = coerced;
    }
    return STATUS_OK;
}

enum status sql_build_check_params(const struct sql_build *build, struct sql_error *error) {
    for (uint32_t i = 0; i < build->param_count; i++) {
        if (build->param_types[i] != SQL_UNKNOWN) continue;
        return sql_error_set(error, SQLSTATE_INDETERMINATE_DATATYPE,
                             "could not determine data type of parameter $%u", i + 1);
    }
    for (size_t i = 0; i < build->param_use_count; i++)
        (void)sql_build_type(build, build->param_uses[i]);
    return STATUS_OK;
}
