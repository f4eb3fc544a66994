/* sql_exec_gate.h - runs a FILTER that is a gate (sql_guards.h). It tests the condition once, and
 * starts its input only if that is true. */
#ifndef CAIRN_SQL_EXEC_GATE_H
#define CAIRN_SQL_EXEC_GATE_H

#include "sql_exec_internal.h"

extern const struct sql_node_ops sql_exec_gate;

#endif
