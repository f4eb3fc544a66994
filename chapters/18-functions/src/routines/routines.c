/* routines.c - the table of this plug-in's entry points. */
#include "routines.h"

#include "routine_call.h"
#include "routine_catalog.h"
#include "routine_overload.h"
#include "routine_statements.h"
#include "trigger.h"

const struct sql_plugin routines_plugin = {.parse = routine_parse_statement,
                                           .start = routine_start,
                                           .stop = routine_stop,
                                           .end_session = routine_end_session,
                                           .repeat_statement = routine_repeat_statement,
                                           .end_statement = routine_end_statement,
                                           .triggers = &trigger_ops,
                                           .overloads = &routine_overloads,
                                           .list_rows = routine_list_rows,
                                           .answer = routine_answer};
