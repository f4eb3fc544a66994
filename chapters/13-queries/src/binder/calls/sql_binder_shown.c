/* sql_binder_shown.c - finds what a printed definition or name must add to mean the same functions
 * again. */
#include "sql_binder_internal.h"
#include "sql_lexer.h"

/* Leaves *out alone if the argument needs no cast to match the parameter exactly. */
static enum status name_cast(struct binder *binder, struct sql_parameter parameter,
                             const struct sql_expr *arg, const char **out) {
    struct sql_enum_key key = {.type = parameter.domain ? parameter.domain
                                                        : sql_type_enum(parameter.type)};
    const struct sql_enum *own;
    if (sql_type_is_pseudo(parameter.type) ||
        (arg->type == parameter.type && arg->domain == parameter.domain))
        return STATUS_OK;
    if (!key.type) {
        *out = sql_type_format(binder->arena, parameter.type, -1);
        return STATUS_OK;
    }
    TRY(sql_build_find_enum(binder->build, key, &own, binder->error));
    *out = arena_printf(binder->arena, "%s%s",
                        sql_quote_qualified(binder->arena, own->schema, own->name),
                        !parameter.domain && sql_type_is_array(parameter.type) ? "[]" : "");
    return STATUS_OK;
}

enum status bind_note_shown(struct binder *binder, const struct ast_expr *call,
                            struct sql_expr *const *args, const RoutineDescriptor *routine) {
    struct sql_build *build = binder->build;
    struct sql_shown_call shown = {.call = arena_dup(binder->arena, call, sizeof *call)};
    if (routine) {
        const struct sql_parameter *parameters = bind_fit(binder, call, routine, args);
        struct sql_overloads all;
        TRY(build->objects->overloads->list(build, routine->schema, routine->name,
                                            SQL_SEARCH_CACHED, &all, binder->error));
        if (all.count < 2) return STATUS_OK;
        shown.casts = ARENA_ARRAY(binder->arena, const char *, call->args.count + 1);
        for (size_t i = 0; i < call->args.count; i++)
            TRY(name_cast(binder, parameters[i], args[i], &shown.casts[i]));
    } else {
        struct call_choice now;
        TRY(bind_resolve_call(binder, call, args, false, &now));
        if (!now.routine && !now.is_ambiguous) return STATUS_OK;
    }
    BIND_APPEND(binder, build->expansions->shown->items, build->expansions->shown->count, shown);
    return STATUS_OK;
}

enum status sql_call_is_visible(struct sql_build *build, const struct sql_expr *call, bool *out,
                                struct sql_error *error) {
    const struct sql_function *function = call->call.function;
    const RoutineDescriptor *routine = sql_expr_routine(call);
    struct binder binder = {.build = build, .arena = build->arena, .error = error};
    struct ast_expr written = {.kind = AST_CALL, .name = function->name, .is_plain_call = true};
    struct sql_expr **args = ARENA_ARRAY(build->arena, struct sql_expr *, call->arg_count + 1);
    struct call_choice now;
    written.args.count = routine ? function->arg_count : call->arg_count;
    written.args.items = ARENA_ARRAY(build->arena, struct ast_expr *, call->arg_count + 1);
    for (uint32_t i = 0; i < written.args.count; i++) {
        const char *name = routine ? function->parameters[i].name : NULL;
        struct ast_expr argument = {.kind = name ? AST_NAMED : AST_NULL, .name = name};
        written.args.items[i] = arena_dup(build->arena, &argument, sizeof argument);
        args[i] = call->args[routine ? function->parameters[i].place : i];
    }
    TRY(bind_resolve_call(&binder, &written, args, false, &now));
    *out = !now.is_ambiguous && (now.routine ? now.routine->id : 0) == (routine ? routine->id : 0);
    return STATUS_OK;
}

enum status sql_show_signature(struct sql_build *build, const struct ast_expr *written,
                               struct sql_expr **value, struct sql_error *error) {
    if ((*value)->type != SQL_REGPROC) return STATUS_OK;
    bool is_cast = written->kind == AST_CAST && strcmp(written->type->name, "regprocedure") == 0;
    bool is_call = written->kind == AST_CALL && strcmp(written->name, "to_regprocedure") == 0;
    /* The rules of a table, which have neither catalog nor variables, are printed as bound. */
    bool is_allowed = build->objects || build->variables != NULL;
    if (!(is_cast || is_call) || !is_allowed) return STATUS_OK;
    return sql_build_function(build, SLICE_LITERAL("SIGNATURE"), (struct sql_expr *[]){*value}, 1,
                              (struct sql_call_options){0}, written->position, value, error);
}
