/* sql_draw_internal.h - the lines that sql_draw_tree.c and sql_draw_bound.c write. */
#ifndef CAIRN_SQL_DRAW_INTERNAL_H
#define CAIRN_SQL_DRAW_INTERNAL_H

#include "sql_draw.h"

enum { SQL_DRAW_INDENT = 2 };

/* Begins a line `depth` steps in; whoever calls writes the rest and '\n'. */
static inline void sql_draw_begin(struct buf *out, unsigned depth) {
    buf_printf(out, "%*s", (int)(depth * SQL_DRAW_INDENT), "");
}

#endif
