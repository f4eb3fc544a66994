/* sql_source_internal.h - the key encoding of sql_source.c, for other row sources. */
#ifndef CAIRN_SQL_SOURCE_INTERNAL_H
#define CAIRN_SQL_SOURCE_INTERNAL_H

#include "sql_spans.h"
#include "txn.h"

/* The span's keys, in the arena, and the scan's direction. An empty span may have start >= end. */
struct txn_scan sql_source_encode_span(struct arena *arena, const struct sql_plan_scan *scan,
                                       const struct sql_span *span);

#endif
