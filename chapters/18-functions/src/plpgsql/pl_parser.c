/* pl_parser.c - tokens, embedded SQL, variables, and the body as a whole. */
#include "pl_parser.h"

#include "mem.h"
#include "sql_ast_walk.h"
#include "sql_datetime.h"
#include "sql_row_call.h"

/* Of expressions and statements that may run on whatever is left of their caller's stack. */
enum { SHALLOW_DEPTH = 24 };

/* ---- tokens ---------------------------------------------------------------------------------- */

bool pl_at(struct pl_parser *pl, const char *tokens) {
    const struct sql_token *token = parser_peek(&pl->sql, 0);
    if (token->kind == TOKEN_END || token->kind == TOKEN_STRING) return false;
    return token->source.data[0] != '"' && sql_is_among(token->source, tokens);
}

bool pl_accept(struct pl_parser *pl, const char *tokens) {
    bool found = pl_at(pl, tokens);
    if (found) parser_advance(&pl->sql);
    return found;
}

void pl_expect(struct pl_parser *pl, const char *tokens) {
    if (!pl_accept(pl, tokens)) parser_syntax_error(&pl->sql);
}

void pl_refuse_at(struct pl_parser *pl, const char *tokens, const char *what) {
    if (pl_at(pl, tokens)) parser_refuse(&pl->sql, 0, what);
}

int pl_line(struct pl_parser *pl) {
    if (parser_peek(&pl->sql, 0)->kind == TOKEN_END) return pl->line;
    for (size_t end = parser_begin(&pl->sql); pl->counted < end; pl->counted++)
        pl->line += pl->sql.lexer.text.data[pl->counted] == '\n';
    return pl->line;
}

const char *pl_string(struct pl_parser *pl) {
    const struct sql_token *token = parser_peek(&pl->sql, 0);
    if (token->kind != TOKEN_STRING) parser_syntax_error(&pl->sql);
    const char *text = parser_failed(&pl->sql) ? "" : arena_string(pl->sql.arena, token->value);
    parser_advance(&pl->sql);
    return text;
}

/* ---- embedded SQL ---------------------------------------------------------------------------- */

const char *pl_read_until(struct pl_parser *pl, const char *tokens) {
    struct parser *sql = &pl->sql;
    int open = 0;
    if (pl_at(pl, tokens) || pl_at(pl, " ; ")) return "";
    size_t begin = parser_begin(sql);
    while (!parser_failed(sql) && !pl_at(pl, " ; ") && (open > 0 || !pl_at(pl, tokens))) {
        if (parser_peek(sql, 0)->kind == TOKEN_END) parser_syntax_error(sql);
        open += pl_at(pl, " ( [ ") - pl_at(pl, " ) ] ");
        parser_advance(sql);
    }
    return arena_string(sql->arena, parser_text_from(sql, begin));
}

static const struct ast_expr *sole_expression(const struct ast_statement *statement) {
    if (statement->kind != AST_SELECT || statement->as_of) return NULL;
    const struct ast_select *select = statement->select;
    bool more = select->with || select->set != AST_SET_NONE || select->from_count > 0 ||
                select->where || select->group_by.count > 0 || select->having ||
                select->window_count > 0 || select->order_count > 0 || select->limit ||
                select->offset || select->lock_count > 0 || select->distinct;
    return more || select->target_count != 1 ? NULL : select->targets[0].value;
}

static bool is_built_in(const struct ast_type *type) {
    enum sql_type found;
    return (!type->schema || strcmp(type->schema, "pg_catalog") == 0) &&
           sql_type_by_name(slice_of_string(type->name), &found);
}

static bool needs_catalog(const struct ast_expr *node) {
    if ((node->kind >= AST_SUBQUERY && node->kind <= AST_ALL) || node->kind == AST_FIELD)
        return true;
    if (node->kind == AST_CAST) return !is_built_in(node->type);
    return node->kind == AST_CALL && ((node->schema && strcmp(node->schema, "pg_catalog") != 0) ||
                                      !sql_function_exists(slice_of_string(node->name)));
}

static bool is_call(const struct ast_expr *node) { return node->kind == AST_CALL; }

/* SELECT * FROM f() for f(), and SELECT (ROW(a, b)).* for ROW(a, b). Either evaluates `row`
 * once. */
static const struct ast_statement *select_fields(struct pl_parser *pl,
                                                 const struct ast_statement *statement) {
    const RoutineDescriptor *routine = pl->program->routine;
    struct arena *arena = pl->sql.arena;
    struct ast_exprs row = {&statement->select->targets->value, 1};
    struct ast_select *select = ARENA_NEW(arena, struct ast_select);
    struct ast_expr star = {.kind = AST_FIELD, .star = true, .args = row};
    if (row.items[0]->kind == AST_CALL) {
        struct ast_from from = {.kind = AST_FROM_FUNCTION, .calls = row};
        if (routine->plpgsql || !routine->returns_set) from.alias = SQL_ROW_CALL_ALIAS;
        star = (struct ast_expr){.kind = AST_STAR};
        select->from = ARENA_NEW(arena, struct ast_from *);
        select->from[select->from_count++] = arena_dup(arena, &from, sizeof from);
    }
    select->targets = ARENA_NEW(arena, struct ast_target);
    select->targets[select->target_count++].value = arena_dup(arena, &star, sizeof star);
    struct ast_statement *copy = arena_dup(arena, statement, sizeof *statement);
    copy->select = select;
    return copy;
}

static const struct pl_query *add_query(struct pl_parser *pl,
                                        const struct ast_statement *statement) {
    struct pl_query *query = ARENA_NEW(pl->sql.arena, struct pl_query);
    *query = (struct pl_query){
        statement, sole_expression(statement), pl->scope, pl->program->query_count, false, NULL};
    query->has_call = ast_expr_any(query->expr, is_call);
    PL_APPEND(pl, pl->program->queries, pl->program->query_count, query);
    if (!query->expr || query->expr->depth + pl->depth > SHALLOW_DEPTH ||
        ast_expr_any(query->expr, needs_catalog))
        pl->program->self_contained = false;
    const struct ast_expr *expr = query->expr;
    if (expr && (expr->kind == AST_ROW || (is_call(expr) && needs_catalog(expr))))
        query->fields = add_query(pl, select_fields(pl, statement));
    return query;
}

const struct pl_query *pl_query_of(struct pl_parser *pl, const char *text) {
    struct ast_script script;
    struct sql_error error = {0};
    if (parser_failed(&pl->sql)) return NULL;
    if (sql_parse_with(pl->grammar, pl->sql.arena, slice_of_string(text), &script, &error) !=
        STATUS_OK)
        parser_error(&pl->sql, 0, error.sqlstate, "%s", error.message);
    else if (script.count != 1)
        parser_syntax_error(&pl->sql);
    return parser_failed(&pl->sql) ? NULL : add_query(pl, script.statements[0]);
}

const struct pl_query *pl_expression(struct pl_parser *pl, const char *tokens) {
    const char *text = pl_read_until(pl, tokens);
    if (text[0] == '\0') {
        struct slice next = parser_peek(&pl->sql, 0)->source;
        parser_error(&pl->sql, 0, SQLSTATE_SYNTAX_ERROR, "missing expression at or near \"%s\"",
                     arena_string(pl->sql.arena, next));
    }
    return pl_query_of(pl, arena_printf(pl->sql.arena, "SELECT %s", text));
}

/* ---- variables ------------------------------------------------------------------------------- */

const struct pl_variable *pl_find_variable(const struct pl_variable *scope, const char *label,
                                           const char *name) {
    for (; scope; scope = scope->outer) {
        if (label && (!scope->label || strcmp(scope->label, label) != 0)) continue;
        if (strcmp(scope->name, name) == 0) return scope;
    }
    return NULL;
}

struct pl_target pl_target_of(struct arena *arena, const struct pl_variable *scope,
                              const struct ast_expr *name) {
    struct pl_target target = {0};
    if (name->kind == AST_PARAM)
        target.variable =
            pl_find_variable(scope, NULL, arena_printf(arena, "$%u", name->param_number));
    if (name->kind != AST_COLUMN) return target;
    if (!name->schema) target.variable = pl_find_variable(scope, name->table, name->name);
    if (target.variable || !name->table) return target;
    return (struct pl_target){pl_find_variable(scope, name->schema, name->table),
                              .field = name->name};
}

static struct pl_variable *add_name(struct pl_parser *pl, struct pl_variable variable) {
    variable.outer = pl->scope;
    struct pl_variable *added = arena_dup(pl->sql.arena, &variable, sizeof variable);
    pl->scope = added;
    return added;
}

struct pl_variable *pl_declare(struct pl_parser *pl, const char *name, const char *label) {
    if (pl->program->slot_count == PL_VARIABLES_MAX)
        parser_error(&pl->sql, 0, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                     "a function can have at most %d variables", PL_VARIABLES_MAX);
    struct pl_variable *variable = add_name(
        pl, (struct pl_variable){.name = name, .label = label, .slot = pl->program->slot_count});
    PL_APPEND(pl, pl->program->variables, pl->program->slot_count, variable);
    return variable;
}

/* A name or $n. */
static const char *variable_name(struct pl_parser *pl) {
    const struct sql_token *token = parser_peek(&pl->sql, 0);
    if (token->kind != TOKEN_PARAM) return parser_label(&pl->sql);
    const char *name = arena_printf(pl->sql.arena, "$%lld", (long long)token->integer);
    parser_advance(&pl->sql);
    return name;
}

void pl_parse_target(struct pl_parser *pl, struct pl_statement *statement) {
    const char *first = variable_name(pl);
    const char *second = pl_accept(pl, " . ") ? parser_label(&pl->sql) : NULL;
    struct pl_target target = {.variable =
                                   second ? pl_find_variable(pl->scope, first, second) : NULL};
    if (!target.variable)
        target = (struct pl_target){.variable = pl_find_variable(pl->scope, NULL, first),
                                    .field = second};
    else if (pl_accept(pl, " . "))
        target.field = parser_label(&pl->sql);
    pl_refuse_at(pl, " [ ", "assignment to an element of an array is");
    if (!target.variable)
        parser_error(&pl->sql, 0, SQLSTATE_SYNTAX_ERROR, "\"%s%s%s\" is not a known variable",
                     first, second ? "." : "", second ? second : "");
    else if (target.variable->constant)
        parser_error(&pl->sql, 0, "22005", "variable \"%s\" is declared CONSTANT",
                     target.variable->name);
    PL_APPEND(pl, statement->targets, statement->target_count, target);
}

/* x%TYPE and t%ROWTYPE. False, with nothing consumed, for any other type. */
static bool parse_copied_type(struct pl_parser *pl, struct pl_variable *variable) {
    struct parser before = pl->sql;
    struct ast_names names = {0};
    do {
        PL_APPEND(pl, names.items, names.count, variable_name(pl));
    } while (names.count < 3 && pl_accept(pl, " . "));
    if (!parser_failed(&pl->sql) && !pl_accept(pl, " % ")) {
        pl->sql = before;
        return false;
    }
    if (names.count < 3 && pl_accept(pl, " rowtype ")) {
        struct ast_type table = {.schema = names.count > 1 ? names.items[0] : NULL,
                                 .name = names.items[names.count - 1]};
        variable->is_row_type = true;
        variable->type = arena_dup(pl->sql.arena, &table, sizeof table);
    } else {
        pl_expect(pl, " type ");
        variable->like = names;
    }
    return true;
}

static void parse_type(struct pl_parser *pl, struct pl_variable *variable) {
    pl_refuse_at(pl, " cursor scroll no refcursor ", "cursors in functions are");
    variable->is_record = pl_accept(pl, " record ");
    if (!variable->is_record && !parse_copied_type(pl, variable))
        variable->type = parser_type(&pl->sql);
    if (parser_failed(&pl->sql)) return;
    if (variable->like.count > 1 || variable->is_row_type ||
        (variable->type && !is_built_in(variable->type)))
        pl->program->self_contained = false;
    pl_refuse_at(pl, " collate ", "COLLATE for a variable is");
}

static void parse_alias(struct pl_parser *pl, const char *name, const char *label) {
    pl_expect(pl, " for ");
    const char *other = variable_name(pl);
    const struct pl_variable *found = pl_find_variable(pl->scope, NULL, other);
    if (!found) {
        parser_error(&pl->sql, 0, SQLSTATE_UNDEFINED_OBJECT, "variable \"%s\" does not exist",
                     other);
        return;
    }
    struct pl_variable *alias = add_name(pl, *found);
    alias->name = name;
    alias->label = label;
    (void)pl_declare(pl, "", NULL); /* so that aliases count against the limit */
}

static void parse_declaration(struct pl_parser *pl, struct pl_statement *block, const char *name) {
    struct pl_variable parsed = {.constant = pl_accept(pl, " constant ")};
    parse_type(pl, &parsed);
    parsed.not_null = pl_accept(pl, " not ");
    if (parsed.not_null) pl_expect(pl, " null ");
    if (pl_accept(pl, " := = default ")) parsed.initial = pl_expression(pl, " ; ");
    if (parsed.not_null && !parsed.initial)
        parser_error(&pl->sql, 0, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                     "variable \"%s\" must have a default value, since it's declared NOT NULL",
                     name);
    struct pl_variable *variable = pl_declare(pl, name, block->label);
    parsed.name = name;
    parsed.label = variable->label;
    parsed.outer = variable->outer;
    parsed.slot = variable->slot;
    *variable = parsed;
    PL_APPEND(pl, block->variables, block->variable_count, variable);
}

void pl_parse_declarations(struct pl_parser *pl, struct pl_statement *block) {
    const struct pl_variable *outside = pl->scope;
    while (!parser_failed(&pl->sql) && !pl_at(pl, " begin ")) {
        if (pl_accept(pl, " declare ")) continue;
        (void)pl_line(pl);
        const char *name = parser_label(&pl->sql);
        for (const struct pl_variable *at = pl->scope; at != outside; at = at->outer) {
            if (strcmp(at->name, name) == 0)
                parser_error(&pl->sql, 0, SQLSTATE_SYNTAX_ERROR,
                             "duplicate declaration at or near \"%s\"", name);
        }
        if (pl_accept(pl, " alias "))
            parse_alias(pl, name, block->label);
        else
            parse_declaration(pl, block, name);
        pl_expect(pl, " ; ");
    }
}

/* ---- the body -------------------------------------------------------------------------------- */

static struct pl_variable *declare_parameter(struct pl_parser *pl, const RoutineArgument *parameter,
                                             size_t position) {
    struct pl_variable *numbered = pl_declare(pl, arena_printf(pl->sql.arena, "$%zu", position + 1),
                                              pl->program->routine->name);
    if (parameter->name[0] != '\0') add_name(pl, *numbered)->name = parameter->name;
    return numbered;
}

/* An INOUT parameter has the slot of its input. */
static void declare_outputs(struct pl_parser *pl) {
    const RoutineDescriptor *routine = pl->program->routine;
    uint32_t *slots = ARENA_ARRAY(pl->sql.arena, uint32_t, routine->n_outputs + 1);
    pl->program->output_slots = slots;
    for (size_t i = 0; i < routine->n_outputs; i++) {
        const RoutineArgument *output = routine->outputs[i];
        slots[i] = pl->program->slot_count;
        for (uint32_t input = 0; input < routine->n_args; input++)
            if (routine->args[input]->position == output->position) slots[i] = input;
        if (output->mode != SQL_MODE_INOUT)
            declare_parameter(pl, output, output->position)->output = output;
    }
}

/* $0 has the type of the result. It gets a slot only if the body uses it. */
static void declare_result_variable(struct pl_parser *pl) {
    const RoutineDescriptor *routine = pl->program->routine;
    if (!strstr(routine->body, "$0")) return;
    struct sql_lexer lexer = pl->sql.lexer;
    struct sql_token token;
    struct sql_error ignored;
    do {
        if (sql_lexer_next(&lexer, &token, &ignored) != STATUS_OK || token.kind == TOKEN_END)
            return;
    } while (token.kind != TOKEN_PARAM || token.integer != 0);
    if (!routine->plpgsql || routine->id == 0 || routine->n_outputs > 0)
        parser_error(&pl->sql, 0, SQLSTATE_UNDEFINED_PARAMETER, "there is no parameter $0");
    RoutineArgument result = {.type_oid = routine->result_oid};
    pl_declare(pl, "$0", routine->name)->output = arena_dup(pl->sql.arena, &result, sizeof result);
    pl->program->has_result_variable = true;
}

static void declare_implicit(struct pl_parser *pl) {
    static const char *const of_triggers[] = {
        "new",      "old",        "tg_name",       "tg_when",         "tg_level", "tg_op",
        "tg_relid", "tg_relname", "tg_table_name", "tg_table_schema", "tg_nargs", "tg_argv"};
    const RoutineDescriptor *routine = pl->program->routine;
    bool numbers_outputs = routine->plpgsql && routine->n_outputs > 0;
    for (size_t i = 0; i < routine->n_args; i++)
        (void)declare_parameter(pl, routine->args[i],
                                numbers_outputs ? routine->args[i]->position : i);
    bool is_condition = pl->program->result == PL_TRIGGER_CONDITION;
    (void)pl_declare(pl, routine->plpgsql ? "found" : "", routine->name);
    for (size_t i = 0; pl->program->result >= PL_TRIGGER_ROW && i < ARRAY_LEN(of_triggers); i++)
        (void)pl_declare(pl, is_condition && i + PL_NEW > PL_OLD ? "" : of_triggers[i],
                         routine->name);
}

static void parse_options(struct pl_parser *pl) {
    while (pl_accept(pl, " # ")) {
        pl_refuse_at(pl, " option print_strict_params ", "this compiler option is");
        pl_expect(pl, " variable_conflict ");
        pl->program->conflict = pl_at(pl, " use_column ")     ? SQL_NAME_IS_COLUMN
                                : pl_at(pl, " use_variable ") ? SQL_NAME_IS_VARIABLE
                                                              : SQL_NAME_IS_AMBIGUOUS;
        pl_expect(pl, " use_column use_variable error ");
    }
}

static const struct pl_statement *parse_plpgsql(struct pl_parser *pl) {
    declare_outputs(pl);
    parse_options(pl);
    if (!pl_at(pl, " << declare begin ")) parser_syntax_error(&pl->sql);
    const struct pl_statement *block = pl_parse_statement(pl);
    if (parser_peek(&pl->sql, 0)->kind != TOKEN_END || (block && block->kind != PL_BLOCK))
        parser_syntax_error(&pl->sql);
    return block;
}

/* LANGUAGE sql: the last statement gives the result. A statement's `line` is its number. */
static enum status parse_sql(struct pl_parser *pl, struct slice body) {
    struct ast_script script;
    struct pl_statement *block = ARENA_NEW(pl->sql.arena, struct pl_statement);
    TRY(sql_parse_with(pl->grammar, pl->sql.arena, body, &script, pl->sql.error));
    pl->program->conflict = SQL_NAME_IS_COLUMN;
    pl->program->block = block;
    for (size_t i = 0; i < script.count; i++) {
        struct pl_statement *statement = ARENA_NEW(pl->sql.arena, struct pl_statement);
        bool returns = i + 1 == script.count && pl->program->result != PL_VOID;
        statement->kind = !returns                            ? PL_PERFORM
                          : pl->program->result == PL_OUTPUTS ? PL_RETURN_QUERY
                                                              : PL_RETURN;
        statement->line = (int)i + 1;
        statement->query = add_query(pl, script.statements[i]);
        PL_APPEND(pl, block->body.items, block->body.count, statement);
    }
    return pl->sql.status;
}

static struct sql_enum *enums_of(struct arena *arena, const RoutineDescriptor *routine) {
    struct sql_enum *enums = ARENA_ARRAY(arena, struct sql_enum, routine->n_enums + 1);
    for (size_t i = 0; i < routine->n_enums; i++) {
        const RoutineEnum *type = routine->enums[i];
        struct slice *values = ARENA_ARRAY(arena, struct slice, type->n_values + 1);
        for (size_t v = 0; v < type->n_values; v++)
            values[v] = slice_of(type->values[v].data, type->values[v].len);
        enums[i] = (struct sql_enum){(enum sql_type)type->oid, type->schema, type->name, values,
                                     (uint32_t)type->n_values, NULL};
    }
    return enums;
}

enum status pl_parse(struct arena *arena, struct sql_grammar grammar,
                     const RoutineDescriptor *routine, struct pl_program *out,
                     struct sql_error *error) {
    struct slice body = slice_of_string(routine->body);
    struct pl_parser pl = {
        .sql = {.arena = arena, .error = error}, .grammar = grammar, .program = out, .line = 1};
    *out = (struct pl_program){.routine = routine,
                               .self_contained = !sql_routine_returns_rows(routine)};
    out->enums = enums_of(arena, routine);
    out->result = routine->result_oid == SQL_VOID_OID      ? PL_VOID
                  : routine->result_oid == SQL_TRIGGER_OID ? PL_TRIGGER_ROW
                  : routine->id == 0                       ? PL_TRIGGER_CONDITION
                                                           : PL_VALUE;
    bool has_outputs =
        routine->plpgsql ? routine->n_outputs > 0 : routine->result_oid == SQL_RECORD_OID;
    if (routine->returns_set || has_outputs) out->result = PL_OUTPUTS;
    TRY(sql_text_check(body, error));
    sql_lexer_init(&pl.sql.lexer, arena, body);
    declare_implicit(&pl);
    declare_result_variable(&pl);
    if (routine->plpgsql) out->block = parse_plpgsql(&pl);
    enum status status = routine->plpgsql ? pl.sql.status : parse_sql(&pl, body);
    TRY(sql_arena_check(arena, error));
    if (status == STATUS_OK) return STATUS_OK;
    error->position = 0; /* it is one in the body */
    if (routine->plpgsql)
        sql_error_context(error, "compilation of PL/pgSQL function \"%s\" near line %d",
                          routine->name, pl.line);
    return status;
}
