/* sql_overload.h - functions that share a name. sql_binder_overload.c chooses among them.
 *
 * The stored functions of one name in a schema occupy slots, from 1 to SQL_SLOTS_MAX. Their
 * descriptors are named "f()", "f()2" and so on. A function keeps its slot until it is renamed or
 * moved.
 *
 * SQL text that is stored in a descriptor is *pinned*: each call names one overload, so functions
 * that are created later do not change its meaning.
 *
 *     f(x)           the built-in function
 *     public.f(x)    the stored function in slot 1
 *     public.f#2(x)  the one in slot 2; "#2" is called a mark
 *     public.f#0(x)  the best match in that schema, because none was known when it was written
 *
 * The catalogs show casts and pg_catalog in place of marks. */
#ifndef CAIRN_SQL_OVERLOAD_H
#define CAIRN_SQL_OVERLOAD_H

#include "sql_ast_access.h"
#include "sql_lexer.h"
#include "sql_routine.h"

/* ---- what the binder asks the catalog -------------------------------------------------------- */

/* The stored functions of one name, ordered by the search path and then by slot. */
struct sql_overloads {
    struct sql_overload {
        const struct sql_stored_function *descriptor;
        uint32_t position; /* of its schema; the lower one wins a tie */
    } *items;
    size_t count;
    uint32_t catalog_position, extension_position; /* of the built-in functions */
    bool replaces_caller_path;                     /* the search path is that of a table's owner */
};

/* How current a list of overloads must be, from the cheapest to the most reliable. */
enum sql_overload_search {
    SQL_SEARCH_CACHED,   /* may miss what another node has created in the last second */
    SQL_SEARCH_EXPECTED, /* also looks up slot 1, as it would the name of a table */
    SQL_SEARCH_FRESH,    /* misses nothing */
    SQL_SEARCH_VALIDATED /* for a schema change, which fails if the results change */
};

enum sql_trust { SQL_NO_USAGE /* on its schema */, SQL_UNTRUSTED, SQL_TRUSTED };

/* Catalog lookups for overload resolution. All but is_catalog_first may suspend. The descriptors
 * that they return live as long as the statement's plan. */
struct sql_overload_ops {
    /* False if the search path names pg_catalog after another schema. */
    bool (*is_catalog_first)(const struct sql_objects *objects);
    /* Lists the stored functions called `name` in `schema`, or if that is NULL in all schemas of
     * the search path. */
    enum status (*list)(const struct sql_build *build, const char *schema, const char *name,
                        enum sql_overload_search search, struct sql_overloads *out,
                        struct sql_error *error);
    /* The same on the caller's path, if `list` has set replaces_caller_path. */
    enum status (*list_for_caller)(const struct sql_build *build, const char *schema,
                                   const char *name, enum sql_overload_search search,
                                   struct sql_overloads *out, struct sql_error *error);
    /* Reports whether the function's owner is trusted. Superusers are trusted, and so is one more
     * role: within a function the owner of that function, and otherwise the current role. */
    enum status (*trust)(struct sql_build *build, const struct sql_stored_function *function,
                         enum sql_trust *out, struct sql_error *error);
    /* Is the statement part of a function's body, or run by its EXECUTE? */
    bool (*is_in_function)(const struct sql_build *build);
    /* Might this self-contained function (one that runs no query) call a stored function in this
     * session, through an overload of a built-in name? */
    bool (*are_called_by)(struct sql_build *build, const RoutineDescriptor *routine);
    /* Finds the function that "f(integer)" or "f" names in a schema change. Fails with 42725 if the
     * name is ambiguous, 42809 if the routine is not of this `class`, and 42883 if there is
     * none. */
    enum status (*find)(const struct sql_build *build, const char *signature,
                        enum ast_routine_class class, const struct sql_stored_function **out,
                        struct sql_error *error);
    /* The operations to use in a schema change. Their `list` never misses a function, because a
     * stored definition keeps the overload that was chosen. */
    const struct sql_overload_ops *for_ddl;
};

/* regprocedure is an alias of regproc, which is shown without argument types. For a value that is
 * about to become text: if it is written as a regprocedure, this converts it to "f(integer)". */
enum status sql_show_signature(struct sql_build *build, const struct ast_expr *written,
                               struct sql_expr **value, struct sql_error *error) MUST_CHECK;

/* ---- pinned texts ---------------------------------------------------------------------------- */

/* Does a mark begin at this token, in an array that ends with TOKEN_END? */
static inline bool sql_is_mark(const struct sql_token *token) {
    return slice_equal(token->source, SLICE_LITERAL("#")) && token[1].kind == TOKEN_INTEGER &&
           token[2].self == '(';
}
/* Returns the function's name as a pinned text writes it, such as public.f#2. */
const char *sql_routine_pinned_name(struct arena *arena, const RoutineDescriptor *routine);
/* Returns the element of `copies` that a call in a pinned text names, or NULL. */
RoutineDescriptor *sql_find_pinned_copy(RoutineDescriptor *const *copies, uint32_t count,
                                        const struct ast_expr *call);
/* Gives the mark #0 to the qualified calls of an expression that cannot be bound yet. */
enum status sql_mark_unresolved(struct arena *arena, const char **text,
                                struct sql_error *error) MUST_CHECK;
/* Rewrites the text of a rule (SQL_TEXT_RULE in sql_parts.h) after columns of `table` have changed
 * their types. As in PostgreSQL, a call that takes such a column is resolved again. Sets *switched
 * if a call now means another overload. */
enum status sql_retype_rule(struct sql_build *build, const struct sql_table *table,
                            const struct sql_expr *bound, const char **out, bool *switched,
                            struct sql_error *error) MUST_CHECK;

/* ---- printing -------------------------------------------------------------------------------- */

/* The calls of a pinned text that a new statement might resolve differently. */
struct sql_shown_calls {
    struct sql_shown_call {
        const struct ast_expr *call;
        const char **casts; /* a type or NULL for each argument; NULL: the function is built-in */
    } *items;
    size_t count;
};

/* Would this call, without a schema, choose the same function in this session? May suspend. */
enum status sql_call_is_visible(struct sql_build *build, const struct sql_expr *call, bool *out,
                                struct sql_error *error) MUST_CHECK;

#endif
