/* sql_overload.h - functions that share a name. */
#ifndef CAIRN_SQL_OVERLOAD_H
#define CAIRN_SQL_OVERLOAD_H

#include "sql_routine.h"

/* Stored functions that have the name of a built-in one. Set with the interpreter. May suspend. */
struct sql_overload_ops {
    /* The one that may compete for this call. NOT_FOUND leaves `error` alone. */
    enum status (*find)(struct sql_build *build, const struct ast_expr *call,
                        const struct sql_table **out, struct sql_error *error);
    /* Might this self-contained function call one, in the session's search path? */
    bool (*are_called_by)(const struct sql_build *build, const RoutineDescriptor *routine);
};
extern const struct sql_overload_ops *sql_overloads;

#endif
