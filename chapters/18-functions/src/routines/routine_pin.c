/* routine_pin.c - fixes the meaning of argument defaults, RETURN bodies and WHEN conditions.
 *
 * They are stored as text, and bound again in the sessions of other users. So, as in a view, names
 * get their schemas and dates their time zones when the definition is made (sql_expansion.h). */
#include "routine_call.h"
#include "routine_statements.h"
#include "sql_datetime.h"
#include "sql_parser.h"

/* pg_dump turns this off, and may create a function before what it needs. Its texts have been
 * pinned already. */
bool routine_checks_bodies(const struct ddl *ddl) {
    return !sql_is_among(slice_of_string(sql_setting(ddl->context, "check_function_bodies")),
                         " off false ");
}

static enum status write_out(struct ddl *ddl, const char *text, struct sql_build *build, char **out,
                             uint64_t **uses, size_t *use_count) {
    TRY(ddl_write_out(ddl, text, build->expansions, &text));
    *out = routine_text(ddl, text);
    sql_mentioned_ids(ddl->arena, build->expansions, uses, use_count);
    return STATUS_OK;
}

static struct sql_build *noting_build(struct ddl *ddl) {
    struct sql_build *build = ddl_build(ddl);
    build->expansions = ARENA_NEW(ddl->arena, struct sql_expansions);
    return build;
}

enum status routine_pin_default(struct ddl *ddl, RoutineDescriptor *routine, RoutineArgument *arg) {
    struct sql_build *build = noting_build(ddl);
    struct sql_table_column column = {.name = arg->name,
                                      .type = SQL_TYPED(sql_routine_type(arg->type_oid)),
                                      .default_text = arg->default_text};
    struct sql_expr *ignored;
    struct ast_expr *written;
    TRY(sql_parse_expression(ddl->arena, slice_of_string(arg->default_text), &written, ddl->error));
    enum status status = sql_bind_default(build, &column, &ignored, ddl->error);
    if (status == STATUS_OK) TRY(sql_access_check_names(ddl->context, NULL, written, ddl->error));
    if (status == STATUS_OK)
        return write_out(ddl, arg->default_text, build, &arg->default_text, &routine->uses,
                         &routine->n_uses);
    if (status != STATUS_INVALID || routine_checks_bodies(ddl) ||
        !sql_is_among(slice_of_string(ddl->error->sqlstate), " 42883 42P01 "))
        return status;
    sql_error_clear(ddl->error);
    TRY(sql_mark_unresolved(ddl->arena, &column.default_text, ddl->error));
    arg->default_text = routine_text(ddl, column.default_text);
    return STATUS_OK;
}

enum status routine_pin_query(struct ddl *ddl, struct pl_frame *frame,
                              struct bound_statement **bound, char **out, uint64_t **uses,
                              size_t *use_count) {
    const struct pl_query *query = frame->function->program.queries[0];
    struct sql_build *build = noting_build(ddl);
    enum status status = pl_bind(frame, query, build, bound);
    ddl->error->position = 0; /* it is one in the query */
    TRY(status);
    TRY(sql_access_check_query(ddl->context, *bound, false, ddl->error));
    return write_out(ddl, arena_string(ddl->arena, query->statement->text), build, out, uses,
                     use_count);
}

enum status routine_pin_body(struct ddl *ddl, RoutineDescriptor *routine) {
    struct routine_entry *entry;
    struct bound_statement *bound;
    struct pl_frame frame;
    TRY(routine_acquire(ddl->context, routine, &entry, ddl->error));
    routine_open_frame(&frame, entry, ddl->context, ddl->arena, ddl->error);
    enum status status =
        routine_pin_query(ddl, &frame, &bound, &routine->body, &routine->uses, &routine->n_uses);
    routine->bound_body = status == STATUS_OK;
    pl_frame_deinit(&frame);
    routine_release(entry);
    /* Unlike in PostgreSQL, a body may call itself, or name an object that is created later. */
    const char *undefined = " 3F000 42703 42704 42883 42P01 ";
    struct slice sqlstate = slice_of_string(ddl->error->sqlstate);
    bool tolerated = sql_is_among(sqlstate, undefined) ||
                     (!routine_checks_bodies(ddl) &&
                      sql_is_among(sqlstate, " 22P02 42702 42803 42804 42846 42P10 "));
    if (status != STATUS_INVALID || !tolerated) return status;
    ddl_notice(ddl, ddl->error->sqlstate, "%s, so function %s will look up its names at each call",
               ddl->error->message, routine->name);
    sql_error_clear(ddl->error);
    return STATUS_OK;
}
