/* routine_level.h - keeps definitions from needing a higher feature level through a function.
 *
 * A body's expressions run without a check of the level (pl_query.c), so that stored definitions
 * keep working. A schema change therefore checks the bodies that its definition calls. */
#ifndef CAIRN_ROUTINE_LEVEL_H
#define CAIRN_ROUTINE_LEVEL_H

#include "sql_context.h"
#include "sql_dependencies.h"

/* Fails with 0A000 if the body, or that of a function which it calls, needs a level that the
 * cluster lacks. Dynamic SQL and queries that use a `record` or another untyped variable are not
 * checked. All three may suspend. */
enum status routine_check_call_level(const struct sql_build *build,
                                     const RoutineDescriptor *routine,
                                     struct sql_error *error) MUST_CHECK;
/* The same for the function of a trigger on `table`. */
enum status routine_check_trigger_level(struct sql_context *context,
                                        const RoutineDescriptor *routine,
                                        const struct sql_table *table,
                                        const TriggerDescriptor *trigger,
                                        struct sql_error *error) MUST_CHECK;
/* The same for the new version of a function, if a definition in the graph reaches it. */
enum status routine_check_replaced_level(struct sql_context *context, const struct sql_graph *graph,
                                         const RoutineDescriptor *routine,
                                         struct sql_error *error) MUST_CHECK;

#endif
