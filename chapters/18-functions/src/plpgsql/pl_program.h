/* pl_program.h - the body of a function, parsed: PL/pgSQL, or a list of SQL statements.
 *
 * The parser is pure. It resolves the names of assignment targets and labels; names within SQL are
 * resolved when a statement is bound, because they may also be columns. A program is read-only, and
 * lives in the arena that it was parsed into.
 *
 *  1. A body is parsed whole, including its SQL, or refused whole.
 *  2. A feature of PL/pgSQL that Cairn lacks is refused with 0A000 and a message that names it.
 *  3. Statements nest at most PL_DEPTH_MAX deep, so code that walks a program may recurse. */
#ifndef CAIRN_PL_PROGRAM_H
#define CAIRN_PL_PROGRAM_H

#include "sql_parser.h"
#include "sql_routine.h"

enum { PL_DEPTH_MAX = 50, PL_VARIABLES_MAX = 4096 };

/* PL_OUTPUTS: the result comes from output variables, RETURN NEXT or RETURN QUERY. */
enum pl_result { PL_VALUE, PL_VOID, PL_OUTPUTS, PL_TRIGGER_ROW, PL_TRIGGER_CONDITION };

/* A function's arguments have the first slots, and FOUND has the next. Triggers have no
 * arguments. */
enum pl_trigger_slot {
    PL_NEW = 1,
    PL_OLD,
    PL_TG_NAME,
    PL_TG_WHEN,
    PL_TG_LEVEL,
    PL_TG_OP,
    PL_TG_RELID,
    PL_TG_RELNAME,
    PL_TG_TABLE_NAME,
    PL_TG_TABLE_SCHEMA,
    PL_TG_NARGS,
    PL_TG_ARGV,
    PL_TRIGGER_SLOTS
};

struct pl_variable {
    const char *name;
    const char *label;               /* of its block; may be NULL */
    const struct pl_variable *outer; /* the one declared before it that is still visible */
    uint32_t slot;
    bool constant, not_null;
    bool is_row_type; /* `type` was written with %ROWTYPE */
    /* At most one of these three. With none, it has the type of its value. */
    bool is_record;
    const struct ast_type *type; /* may also name a table, as %ROWTYPE does */
    struct ast_names like;       /* x%TYPE, t.x%TYPE */
    const struct pl_query *initial;
    const RoutineArgument *output; /* the OUT parameter that it stands for, or NULL */
};

/* A SQL statement. An expression x is SELECT x. */
struct pl_query {
    const struct ast_statement *statement;
    const struct ast_expr *expr; /* if the statement is nothing but SELECT expr */
    const struct pl_variable *scope;
    uint32_t number;               /* within the program */
    bool has_call;                 /* in `expr` */
    const struct pl_query *fields; /* selects the fields of `expr`, if that may be a row; or NULL */
};

struct pl_target {
    const struct pl_variable *variable;
    const char *field; /* NULL: all of it */
    const char *item;  /* GET DIAGNOSTICS: what it gets */
};

struct pl_list {
    struct pl_statement **items;
    size_t count;
};

/* Of IF, CASE or EXCEPTION. ELSE has neither a condition nor codes. */
struct pl_branch {
    const struct pl_query *condition;
    const char **codes; /* SQLSTATEs; "": OTHERS */
    size_t code_count;
    struct pl_list body;
};

/* An expression that a keyword introduces: USING HINT = x, BY x. `name` may be NULL. */
struct pl_argument {
    const char *name;
    const struct pl_query *value;
};

enum pl_kind {
    PL_BLOCK,        /* variables, body; branches: the handlers; targets: SQLSTATE and SQLERRM */
    PL_ASSIGN,       /* targets[0] := query */
    PL_IF,           /* branches */
    PL_CASE,         /* branches; with an operand, targets[0] := query comes first */
    PL_LOOP,         /* body, while query, which may be NULL */
    PL_FOR_INTEGER,  /* targets[0]; args: the first value, the last, perhaps the step; reverse */
    PL_FOR_QUERY,    /* targets, query, dynamic, args */
    PL_FOREACH,      /* targets[0] in the array `query` */
    PL_EXIT,         /* `of`, when query, which may be NULL */
    PL_CONTINUE,     /* likewise */
    PL_RETURN,       /* query, which may be NULL */
    PL_RETURN_NEXT,  /* likewise */
    PL_RETURN_QUERY, /* query, dynamic, args */
    PL_CALL,         /* query */
    PL_RAISE,        /* level, code, format, args; with none of the last three it raises again */
    PL_ASSERT,       /* query; args: perhaps the message */
    PL_PERFORM,      /* query */
    PL_SQL,          /* query, INTO targets, strict, dynamic, args */
    PL_DIAGNOSTICS   /* targets */
};

struct pl_statement {
    enum pl_kind kind;
    int line;
    const char *title; /* in error contexts: "RAISE" */
    const char *label;
    const struct pl_statement *around, *of;
    const struct pl_query *query;
    bool dynamic; /* EXECUTE: `query` gives the text, and `args` are those of USING */
    bool strict, reverse;
    struct pl_target *targets;
    size_t target_count;
    struct pl_argument *args;
    size_t arg_count;
    const struct pl_variable **variables;
    size_t variable_count;
    struct pl_list body;
    struct pl_branch *branches;
    size_t branch_count;
    const char *level, *code, *format;
};

struct pl_program {
    const RoutineDescriptor *routine;
    enum pl_result result;
    enum sql_name_conflict conflict;
    const struct pl_statement *block;
    const struct pl_variable **variables; /* by slot */
    const struct pl_query **queries;      /* by number */
    uint32_t slot_count, query_count;
    uint32_t *output_slots;   /* in PL/pgSQL, of routine->outputs */
    struct sql_enum *enums;   /* routine->enums */
    bool self_contained;      /* as in RoutineDescriptor */
    bool has_result_variable; /* the body uses $0 */
};

/* Parses routine->body; the program borrows `routine`. A routine with ID 0 is a DO block if it
 * returns void, and otherwise a trigger's condition. Errors include 42601 for bad syntax, 0A000 for
 * an unsupported feature, 54001 for too deep nesting, and 53200 if memory runs out. */
enum status pl_parse(struct arena *arena, struct sql_grammar grammar,
                     const RoutineDescriptor *routine, struct pl_program *out,
                     struct sql_error *error) MUST_CHECK;

/* The innermost variable of this name; if `label` is not NULL, in that block. NULL: none. */
const struct pl_variable *pl_find_variable(const struct pl_variable *scope, const char *label,
                                           const char *name);
/* The variable or field that the expression names. Its `variable` is NULL if there is none. */
struct pl_target pl_target_of(struct arena *arena, const struct pl_variable *scope,
                              const struct ast_expr *name);
/* "23505" for "unique_violation"; NULL if there is no such condition. */
const char *pl_condition_code(struct arena *arena, const char *name);
bool pl_is_sqlstate(const char *text);

#endif
