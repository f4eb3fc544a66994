/* pl_parser_simple.c - the statements that contain no others. */
#include "pl_parser.h"

static void add_argument(struct pl_parser *pl, struct pl_statement *statement, const char *name,
                         const char *tokens) {
    struct pl_argument argument = {name, pl_expression(pl, tokens)};
    PL_APPEND(pl, statement->args, statement->arg_count, argument);
}

void pl_parse_assignment(struct pl_parser *pl, struct pl_statement *statement) {
    pl_parse_target(pl, statement);
    pl_expect(pl, " := = ");
    statement->query = pl_expression(pl, " ; ");
}

static void refuse_parameter(struct pl_parser *pl, const struct pl_statement *statement) {
    const RoutineDescriptor *routine = pl->program->routine;
    bool of_set = routine->returns_set && statement->kind == PL_RETURN;
    if (pl_at(pl, " ; ")) return;
    parser_error(&pl->sql, 0,
                 routine->procedure ? SQLSTATE_SYNTAX_ERROR : SQLSTATE_DATATYPE_MISMATCH,
                 "%s cannot have a parameter in %s", statement->title,
                 routine->procedure       ? "a procedure"
                 : of_set                 ? "function returning set"
                 : routine->n_outputs > 0 ? "function with OUT parameters"
                                          : "function returning void");
}

/* At NEXT or QUERY. */
static void parse_return_rows(struct pl_parser *pl, struct pl_statement *statement) {
    const RoutineDescriptor *routine = pl->program->routine;
    bool is_next = pl_at(pl, " next ");
    parser_advance(&pl->sql);
    statement->kind = is_next ? PL_RETURN_NEXT : PL_RETURN_QUERY;
    statement->title = is_next ? "RETURN NEXT" : "RETURN QUERY";
    if (!routine->returns_set) {
        parser_error(&pl->sql, 0, SQLSTATE_DATATYPE_MISMATCH,
                     "cannot use %s in a non-SETOF function", statement->title);
    } else if (is_next && routine->n_outputs > 0) {
        refuse_parameter(pl, statement);
    } else if (is_next) {
        statement->query = pl_expression(pl, " ; ");
    } else if (pl_accept(pl, " execute ")) {
        statement->dynamic = true;
        statement->query = pl_expression(pl, " using ");
        pl_parse_using(pl, statement, " , ");
    } else {
        statement->query = pl_query_of(pl, pl_read_until(pl, " ; "));
    }
}

void pl_parse_return(struct pl_parser *pl, struct pl_statement *statement) {
    bool is_variable = pl_at(pl, " next query ") && !pl->program->routine->returns_set &&
                       pl_find_variable(pl->scope, NULL, parser_peek(&pl->sql, 0)->name) &&
                       parser_peek(&pl->sql, 1)->self == ';';
    if (!is_variable && pl_at(pl, " next query "))
        parse_return_rows(pl, statement);
    else if (pl->program->result == PL_VOID || pl->program->result == PL_OUTPUTS)
        refuse_parameter(pl, statement);
    else
        statement->query = pl_expression(pl, " ; ");
}

/* ---- SQL ------------------------------------------------------------------------------------- */

void pl_parse_perform(struct pl_parser *pl, struct pl_statement *statement) {
    statement->query = pl_expression(pl, " ; ");
}

void pl_parse_call(struct pl_parser *pl, struct pl_statement *statement) {
    statement->query = pl_query_of(pl, pl_read_until(pl, " ; "));
}

static void parse_into(struct pl_parser *pl, struct pl_statement *statement) {
    if (statement->target_count > 0)
        parser_error(&pl->sql, 0, SQLSTATE_SYNTAX_ERROR, "INTO specified more than once");
    statement->strict = pl_accept(pl, " strict ");
    do {
        pl_parse_target(pl, statement);
    } while (pl_accept(pl, " , "));
}

/* INTO may stand anywhere. It is cut out of the text, unless it follows INSERT or MERGE. */
void pl_parse_sql(struct pl_parser *pl, struct pl_statement *statement) {
    struct parser *sql = &pl->sql;
    struct buf text = BUF_INIT;
    size_t copied = parser_begin(sql);
    bool after_insert = false;
    while (!parser_failed(sql) && !pl_at(pl, " ; ")) {
        if (parser_peek(sql, 0)->kind == TOKEN_END) parser_syntax_error(sql);
        if (!after_insert && pl_accept(pl, " into ")) {
            parse_into(pl, statement);
            copied = sql->last_end;
            buf_append_byte(&text, ' ');
            continue;
        }
        after_insert = pl_at(pl, " insert merge ");
        parser_advance(sql);
        buf_append_slice(&text, parser_text_from(sql, copied));
        copied = sql->last_end;
    }
    statement->query = pl_query_of(pl, arena_string(sql->arena, buf_slice(&text)));
    buf_deinit(&text);
}

void pl_parse_using(struct pl_parser *pl, struct pl_statement *statement, const char *tokens) {
    pl->program->self_contained = false;
    if (statement->arg_count > 0 || !pl_accept(pl, " using ")) return;
    do {
        add_argument(pl, statement, NULL, tokens);
    } while (pl_accept(pl, " , "));
}

void pl_parse_execute(struct pl_parser *pl, struct pl_statement *statement) {
    statement->dynamic = true;
    statement->query = pl_expression(pl, " into using ");
    pl_parse_using(pl, statement, " , into ");
    if (pl_accept(pl, " into ")) parse_into(pl, statement);
    pl_parse_using(pl, statement, " , into ");
}

/* ---- errors ---------------------------------------------------------------------------------- */

const char *pl_parse_condition(struct pl_parser *pl) {
    if (pl_accept(pl, " sqlstate ")) {
        const char *code = pl_string(pl);
        if (!pl_is_sqlstate(code))
            parser_error(&pl->sql, 0, SQLSTATE_SYNTAX_ERROR,
                         "invalid SQLSTATE code at or near \"'%s'\"", code);
        return code;
    }
    const char *name = parser_label(&pl->sql), *code = pl_condition_code(pl->sql.arena, name);
    if (!code)
        parser_error(&pl->sql, 0, SQLSTATE_UNDEFINED_OBJECT,
                     "unrecognized exception condition \"%s\"", name);
    return code;
}

static size_t count_placeholders(const char *format) {
    size_t count = 0;
    for (const char *at = strchr(format, '%'); at; at = strchr(at + 1, '%')) {
        if (at[1] == '%')
            at++;
        else
            count++;
    }
    return count;
}

static void parse_format(struct pl_parser *pl, struct pl_statement *raise) {
    raise->format = pl_string(pl);
    while (pl_accept(pl, " , "))
        add_argument(pl, raise, NULL, " , using ");
    size_t wanted = count_placeholders(raise->format);
    if (wanted != raise->arg_count)
        parser_error(&pl->sql, 0, SQLSTATE_SYNTAX_ERROR, "too %s parameters specified for RAISE",
                     wanted > raise->arg_count ? "few" : "many");
}

static void parse_raise_options(struct pl_parser *pl, struct pl_statement *raise) {
    do {
        pl_refuse_at(pl, " schema datatype ", "this option of RAISE is");
        if (!pl_at(pl, " errcode message detail hint table column constraint "))
            parser_error(&pl->sql, 0, SQLSTATE_SYNTAX_ERROR, "unrecognized RAISE statement option");
        const char *name = parser_label(&pl->sql);
        pl_expect(pl, " = := ");
        add_argument(pl, raise, name, " , ");
    } while (pl_accept(pl, " , "));
}

/* `label` keeps a condition as it was written, which is the default message. */
void pl_parse_raise(struct pl_parser *pl, struct pl_statement *raise) {
    raise->level = "exception";
    if (pl_at(pl, " ; ")) return;
    if (pl_at(pl, " debug log info notice warning exception "))
        raise->level = parser_label(&pl->sql);
    if (parser_peek(&pl->sql, 0)->kind == TOKEN_STRING) {
        parse_format(pl, raise);
    } else if (!pl_at(pl, " using ")) {
        const char *name = pl_at(pl, " sqlstate ") ? NULL : parser_peek(&pl->sql, 0)->name;
        raise->code = pl_parse_condition(pl);
        raise->label = name ? name : raise->code;
    }
    if (pl_accept(pl, " using ")) parse_raise_options(pl, raise);
}

void pl_parse_assert(struct pl_parser *pl, struct pl_statement *statement) {
    statement->query = pl_expression(pl, " , ");
    if (pl_accept(pl, " , ")) add_argument(pl, statement, NULL, " ; ");
}

void pl_parse_diagnostics(struct pl_parser *pl, struct pl_statement *statement) {
    static const char of_error[] =
        " returned_sqlstate message_text pg_exception_detail pg_exception_hint "
        "pg_exception_context table_name column_name constraint_name ";
    bool stacked = pl_accept(pl, " stacked ");
    if (stacked) statement->title = "GET STACKED DIAGNOSTICS";
    if (!stacked) (void)pl_accept(pl, " current ");
    pl_expect(pl, " diagnostics ");
    do {
        pl_parse_target(pl, statement);
        pl_expect(pl, " = := ");
        pl_refuse_at(pl, " pg_context schema_name pg_datatype_name ", "this diagnostics item is");
        if (!pl_at(pl, stacked ? of_error : " row_count ")) parser_syntax_error(&pl->sql);
        statement->targets[statement->target_count - 1].item = parser_label(&pl->sql);
    } while (pl_accept(pl, " , "));
}
