/* pl_parser_control.c - blocks, branches and loops, and the choice of a statement's kind. */
#include "mem.h"
#include "pl_parser.h"

static struct pl_list parse_list(struct pl_parser *pl) {
    struct pl_list list = {0};
    while (!parser_failed(&pl->sql) && !pl_at(pl, " end else elsif elseif when exception ")) {
        struct pl_statement *statement = pl_parse_statement(pl);
        if (statement) PL_APPEND(pl, list.items, list.count, statement);
    }
    return list;
}

static void add_branch(struct pl_parser *pl, struct pl_statement *statement,
                       struct pl_branch branch) {
    branch.body = parse_list(pl);
    PL_APPEND(pl, statement->branches, statement->branch_count, branch);
}

static struct pl_variable *add_own_target(struct pl_parser *pl, struct pl_statement *statement,
                                          const char *name) {
    struct pl_variable *variable = pl_declare(pl, name, statement->label);
    PL_APPEND(pl, statement->targets, statement->target_count,
              (struct pl_target){.variable = variable});
    return variable;
}

static void parse_end_label(struct pl_parser *pl, const struct pl_statement *statement) {
    if (pl_at(pl, " ; ") || parser_peek(&pl->sql, 0)->kind == TOKEN_END) return;
    const char *label = parser_name(&pl->sql);
    if (!statement->label)
        parser_error(&pl->sql, 0, SQLSTATE_SYNTAX_ERROR,
                     "end label \"%s\" specified for unlabeled block", label);
    else if (strcmp(label, statement->label) != 0)
        parser_error(&pl->sql, 0, SQLSTATE_SYNTAX_ERROR,
                     "end label \"%s\" differs from block's label \"%s\"", label, statement->label);
}

/* ---- blocks and branches --------------------------------------------------------------------- */

static void parse_handlers(struct pl_parser *pl, struct pl_statement *block) {
    add_own_target(pl, block, "sqlstate")->constant = true;
    add_own_target(pl, block, "sqlerrm")->constant = true;
    pl_expect(pl, " when ");
    do {
        struct pl_branch handler = {0};
        do {
            const char *code = pl_accept(pl, " others ") ? "" : pl_parse_condition(pl);
            PL_APPEND(pl, handler.codes, handler.code_count, code);
        } while (pl_accept(pl, " or "));
        pl_expect(pl, " then ");
        add_branch(pl, block, handler);
    } while (pl_accept(pl, " when "));
}

static void parse_block(struct pl_parser *pl, struct pl_statement *block) {
    if (pl_at(pl, " declare ")) pl_parse_declarations(pl, block);
    block->line = pl_line(pl);
    pl_expect(pl, " begin ");
    block->body = parse_list(pl);
    if (pl_accept(pl, " exception ")) parse_handlers(pl, block);
    pl_expect(pl, " end ");
    parse_end_label(pl, block);
}

static void parse_if(struct pl_parser *pl, struct pl_statement *statement) {
    do {
        const struct pl_query *condition = pl_expression(pl, " then ");
        pl_expect(pl, " then ");
        add_branch(pl, statement, (struct pl_branch){.condition = condition});
    } while (pl_accept(pl, " elsif elseif "));
    if (pl_accept(pl, " else ")) add_branch(pl, statement, (struct pl_branch){0});
    pl_expect(pl, " end ");
    pl_expect(pl, " if ");
}

/* The operand is evaluated once, into a variable that the conditions compare with. */
static void parse_case(struct pl_parser *pl, struct pl_statement *statement) {
    if (!pl_at(pl, " when ")) {
        statement->query = pl_expression(pl, " when ");
        (void)add_own_target(pl, statement, "case operand");
    }
    pl_expect(pl, " when ");
    do {
        const struct pl_query *condition =
            statement->query
                ? pl_query_of(pl, arena_printf(pl->sql.arena, "SELECT \"case operand\" IN (%s)",
                                               pl_read_until(pl, " then ")))
                : pl_expression(pl, " then ");
        pl_expect(pl, " then ");
        add_branch(pl, statement, (struct pl_branch){.condition = condition});
    } while (pl_accept(pl, " when "));
    if (pl_accept(pl, " else ")) add_branch(pl, statement, (struct pl_branch){0});
    pl_expect(pl, " end ");
    pl_expect(pl, " case ");
}

/* ---- loops ----------------------------------------------------------------------------------- */

/* After LOOP. */
static void parse_loop(struct pl_parser *pl, struct pl_statement *loop) {
    loop->body = parse_list(pl);
    pl_expect(pl, " end ");
    pl_expect(pl, " loop ");
    parse_end_label(pl, loop);
}

static void parse_while(struct pl_parser *pl, struct pl_statement *loop) {
    loop->query = pl_expression(pl, " loop ");
    pl_expect(pl, " loop ");
    parse_loop(pl, loop);
}

static bool counts_integers(const struct pl_parser *pl) {
    struct pl_parser ahead = *pl;
    (void)pl_read_until(&ahead, " .. loop ");
    return pl_at(&ahead, " .. ");
}

static void parse_integer_range(struct pl_parser *pl, struct pl_statement *loop) {
    static const char *const ends[] = {" .. ", " by loop ", " loop "};
    const char *name = parser_label(&pl->sql);
    loop->kind = PL_FOR_INTEGER;
    loop->title = "FOR with integer loop variable";
    pl_expect(pl, " in ");
    loop->reverse = pl_accept(pl, " reverse ");
    do {
        struct pl_argument bound = {.value = pl_expression(pl, ends[loop->arg_count])};
        PL_APPEND(pl, loop->args, loop->arg_count, bound);
    } while (loop->arg_count < ARRAY_LEN(ends) && pl_accept(pl, " .. by "));
    if (loop->arg_count < 2) parser_syntax_error(&pl->sql);
    static const struct ast_type integer = {.name = "int4"};
    add_own_target(pl, loop, name)->type = &integer; /* for pl_effects */
}

static void parse_query_range(struct pl_parser *pl, struct pl_statement *loop) {
    do {
        pl_parse_target(pl, loop);
    } while (pl_accept(pl, " , "));
    pl_expect(pl, " in ");
    loop->dynamic = pl_accept(pl, " execute ");
    if (!loop->dynamic) {
        loop->query = pl_query_of(pl, pl_read_until(pl, " loop "));
        return;
    }
    loop->title = "FOR over EXECUTE statement";
    loop->query = pl_expression(pl, " using loop ");
    pl_parse_using(pl, loop, " , loop ");
}

static void parse_for(struct pl_parser *pl, struct pl_statement *loop) {
    (counts_integers(pl) ? parse_integer_range : parse_query_range)(pl, loop);
    pl_expect(pl, " loop ");
    parse_loop(pl, loop);
}

static void parse_foreach(struct pl_parser *pl, struct pl_statement *loop) {
    pl_parse_target(pl, loop);
    pl_refuse_at(pl, " slice ", "FOREACH with SLICE is");
    pl_refuse_at(pl, " , ", "FOREACH over rows is");
    pl_expect(pl, " in ");
    pl_expect(pl, " array ");
    parse_while(pl, loop);
}

static bool is_loop(const struct pl_statement *statement) {
    return statement->kind >= PL_LOOP && statement->kind <= PL_FOREACH;
}

/* EXIT and CONTINUE. */
static void parse_jump(struct pl_parser *pl, struct pl_statement *jump) {
    struct parser *sql = &pl->sql;
    const char *label = pl_at(pl, " when ; ") ? NULL : parser_label(sql);
    const struct pl_statement *of = jump->around;
    while (of && (label ? !of->label || strcmp(of->label, label) != 0 : !is_loop(of)))
        of = of->around;
    if (!of && label)
        parser_error(sql, 0, SQLSTATE_SYNTAX_ERROR,
                     "there is no label \"%s\" attached to any block or loop enclosing this "
                     "statement",
                     label);
    else if (!of)
        parser_error(sql, 0, SQLSTATE_SYNTAX_ERROR, "%s cannot be used outside a loop%s",
                     jump->title, jump->kind == PL_EXIT ? ", unless it has a label" : "");
    else if (jump->kind == PL_CONTINUE && !is_loop(of))
        parser_error(sql, 0, SQLSTATE_SYNTAX_ERROR, "block label \"%s\" cannot be used in CONTINUE",
                     label);
    jump->of = of;
    if (pl_accept(pl, " when ")) jump->query = pl_expression(pl, " ; ");
}

/* ---- any statement --------------------------------------------------------------------------- */

static const struct form {
    const char *keyword; /* which is consumed */
    enum pl_kind kind;
    const char *title;
    pl_parse_rest *parse;
} forms[] = {
    {" if ", PL_IF, "IF", parse_if},
    {" case ", PL_CASE, "CASE", parse_case},
    {" loop ", PL_LOOP, "LOOP", parse_loop},
    {" while ", PL_LOOP, "WHILE", parse_while},
    {" for ", PL_FOR_QUERY, "FOR over SELECT rows", parse_for},
    {" foreach ", PL_FOREACH, "FOREACH over array", parse_foreach},
    {" exit ", PL_EXIT, "EXIT", parse_jump},
    {" continue ", PL_CONTINUE, "CONTINUE", parse_jump},
    {" return ", PL_RETURN, "RETURN", pl_parse_return},
    {" raise ", PL_RAISE, "RAISE", pl_parse_raise},
    {" assert ", PL_ASSERT, "ASSERT", pl_parse_assert},
    {" perform ", PL_PERFORM, "PERFORM", pl_parse_perform},
    {" execute ", PL_SQL, "EXECUTE", pl_parse_execute},
    {" get ", PL_DIAGNOSTICS, "GET DIAGNOSTICS", pl_parse_diagnostics},
};

/* No SQL statement has one of these as its second token. */
static bool at_assignment(struct pl_parser *pl) {
    const struct sql_token *next = parser_peek(&pl->sql, 1);
    return next->self == '.' || next->self == '[' ||
           slice_equal(next->source, SLICE_LITERAL(":=")) ||
           slice_equal(next->source, SLICE_LITERAL("="));
}

static struct form choose_form(struct pl_parser *pl) {
    if (at_assignment(pl)) return (struct form){NULL, PL_ASSIGN, "assignment", pl_parse_assignment};
    if (pl_at(pl, " declare begin "))
        return (struct form){NULL, PL_BLOCK, "statement block", parse_block};
    for (size_t i = 0; i < ARRAY_LEN(forms); i++)
        if (pl_accept(pl, forms[i].keyword)) return forms[i];
    if (pl_at(pl, " call ")) return (struct form){NULL, PL_CALL, "CALL", pl_parse_call};
    pl_refuse_at(pl, " open fetch move close ", "cursors in functions are");
    pl_refuse_at(pl, " commit rollback ", "transaction control in a function or procedure is");
    return (struct form){NULL, PL_SQL, "SQL statement", pl_parse_sql};
}

struct pl_statement *pl_parse_statement(struct pl_parser *pl) {
    if (pl_accept(pl, " null ")) {
        pl_expect(pl, " ; ");
        return NULL;
    }
    struct pl_statement *statement = ARENA_NEW(pl->sql.arena, struct pl_statement);
    const struct pl_variable *scope = pl->scope;
    if (pl_accept(pl, " << ")) {
        statement->label = parser_label(&pl->sql);
        pl_expect(pl, " >> ");
        if (!pl_at(pl, " declare begin loop while for foreach ")) parser_syntax_error(&pl->sql);
    }
    statement->line = pl_line(pl);
    statement->around = pl->around;
    struct form form = choose_form(pl);
    statement->kind = form.kind;
    statement->title = form.title;
    if (pl->depth == PL_DEPTH_MAX)
        parser_error(&pl->sql, 0, SQLSTATE_STATEMENT_TOO_COMPLEX,
                     "statements nest at most %d levels deep", PL_DEPTH_MAX);
    pl->around = statement;
    pl->depth++;
    if (!parser_failed(&pl->sql)) form.parse(pl, statement);
    pl->depth--;
    pl->around = statement->around;
    pl->scope = scope;
    if (!pl_accept(pl, " ; ") && pl->depth > 0) parser_syntax_error(&pl->sql);
    return statement;
}
