/* routine_statements.h - the statements on functions and triggers: their syntax trees, which
 * routine_grammar.c builds, and their rows of the statement table. */
#ifndef CAIRN_ROUTINE_STATEMENTS_H
#define CAIRN_ROUTINE_STATEMENTS_H

#include "sql_ast_access.h"
#include "sql_overload.h"
#include "sql_plugin_api.h"

/* An argument or a result. */
struct ast_argument {
    const char *name; /* NULL: none */
    const struct ast_type *type;
    bool of_column;           /* t.c%TYPE, where `type` is t.c */
    const char *default_text; /* NULL: none */
    enum sql_parameter_mode mode;
    bool has_mode; /* it was written */
};

struct ast_signature {
    struct ast_relation name;
    enum ast_routine_class class;
    bool has_args; /* the parentheses were written */
    struct ast_argument *args;
    size_t arg_count;
};

static inline const char *routine_class_noun(enum ast_routine_class class) {
    return class == AST_ONLY_AGGREGATE ? "aggregate"
                                       : sql_routine_noun(class == AST_ONLY_PROCEDURE);
}

enum { AST_NOT_WRITTEN = -1 };

/* CREATE, ALTER, DROP and COMMENT ON a routine, and DO. Texts are NULL unless written. */
struct ast_function {
    struct ast_signature *functions; /* only DROP has several */
    size_t function_count;
    enum ast_routine_class class;
    bool replace, if_exists, cascade;
    bool is_return; /* the body was written as RETURN expression */
    struct ast_argument result;
    bool returns_set; /* the columns of RETURNS TABLE are the last of the signature's `args` */
    bool has_rows;    /* the option ROWS */
    int volatility, strict, security_definer; /* or AST_NOT_WRITTEN */
    const char *language, *body, *parallel;
    const struct ast_variable **settings;
    size_t setting_count;
    struct ast_relation new_name; /* RENAME TO or SET SCHEMA; the other part is NULL */
    const char *owner, *comment;
    /* an aggregate's SFUNC and FINALFUNC; `result` is STYPE */
    struct ast_relation transition, final;
    const char *initial; /* INITCOND */
};

/* ENABLE or DISABLE TRIGGER. */
struct ast_trigger_switch {
    const char *name; /* NULL: ALL or USER */
    bool all;
    const char *enabled; /* as in TriggerDescriptor */
};

/* CREATE, ALTER, DROP and COMMENT ON a trigger. Texts are NULL unless written. */
struct ast_trigger {
    const char *name;
    struct ast_relation table, function;
    bool replace, if_exists, before, per_statement;
    uint32_t events;
    struct ast_names columns, args;
    const struct ast_expr *condition;
    const char *condition_text, *new_name, *comment;
    struct ast_trigger_switch *switches;
    size_t switch_count;
};

/* The plug-in's `parse`. */
bool routine_parse_statement(struct parser *parser, struct ast_statement *statement);
/* Parses a signature such as "f(integer)" or "f". */
enum status routine_parse_signature(struct arena *arena, struct slice text,
                                    enum ast_routine_class class, struct ast_signature *out,
                                    struct sql_error *error) MUST_CHECK;

extern const struct sql_statement_kind routine_do, routine_create, routine_alter, routine_drop,
    routine_call, routine_comment, trigger_create, trigger_rename, trigger_drop, trigger_comment,
    trigger_switch;

/* In routine_procedure.c. routine_call_of returns the expression of a CALL, or NULL for another
 * statement. routine_called_by returns the procedure of a CALL that has been bound. */
const struct ast_expr *routine_call_of(const struct ast_statement *statement);
const RoutineDescriptor *routine_called_by(const struct sql_prepared *call);

#define ROUTINE_INVALID(ddl, ...) sql_error_set((ddl)->error, "42P13", __VA_ARGS__)
#define ROUTINE_REFUSE(ddl, ...)                                                                   \
    sql_error_set((ddl)->error, SQLSTATE_FEATURE_NOT_SUPPORTED, __VA_ARGS__)

/* Copies `text`, or "" for NULL, to the statement's arena: protobuf messages take no const
 * strings. */
static inline char *routine_text(struct ddl *ddl, const char *text) {
    return arena_strdup(ddl->arena, text ? text : "");
}
/* Fails with 42501 unless the session has the rights of the object's owner. */
enum status routine_require_owner(struct ddl *ddl, const struct sql_object *object) MUST_CHECK;

/* routine_signature.c: sets and checks the parameters and the result that CREATE declares. */
enum status routine_bind_signature(struct ddl *ddl, const struct ast_function *tree,
                                   RoutineDescriptor *routine) MUST_CHECK;
bool routine_same_inputs(const RoutineDescriptor *a, const RoutineDescriptor *b);
/* Fails if the callers of `old` could not use `routine`, which has the same inputs. */
enum status routine_check_replacement(struct ddl *ddl, const RoutineDescriptor *old,
                                      const RoutineDescriptor *routine) MUST_CHECK;
/* Finds the routine's descriptor. Fails with 42725 if the name is ambiguous, 42809 if the routine
 * is not of the signature's class, and 42883 if there is none. With `may_lack`, a missing routine
 * returns NOT_FOUND and sets no error. */
enum status routine_find(struct ddl *ddl, const struct ast_signature *signature, bool may_lack,
                         const struct sql_stored_function **out) MUST_CHECK;
/* As routine_find with `may_lack`, for 'f'::regproc and 'f(integer)'::regprocedure. */
enum status routine_find_written(struct sql_context *context, struct arena *arena,
                                 const struct ast_signature *signature,
                                 const struct sql_stored_function **out,
                                 struct sql_error *error) MUST_CHECK;

/* aggregate_ddl.c: fills in all of a new aggregate but its name and ID. */
enum status aggregate_define(struct ddl *ddl, const struct ast_function *tree,
                             RoutineDescriptor *routine) MUST_CHECK;

/* routine_pin.c: these bind a text, and rewrite it so that it means the same in every session. They
 * add the objects that it names to `uses`. The last takes the only query of the frame's function;
 * its results live in the statement's arena. */
struct pl_frame;
enum status routine_pin_default(struct ddl *ddl, RoutineDescriptor *routine,
                                RoutineArgument *arg) MUST_CHECK;
enum status routine_pin_body(struct ddl *ddl, RoutineDescriptor *routine) MUST_CHECK;
enum status routine_pin_query(struct ddl *ddl, struct pl_frame *frame,
                              struct bound_statement **bound, char **out, uint64_t **uses,
                              size_t *use_count) MUST_CHECK;
/* The setting check_function_bodies. */
bool routine_checks_bodies(const struct ddl *ddl);

#endif
