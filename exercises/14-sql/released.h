/* released.h - lets exercise files that were laid by release 0.3 or earlier compile unchanged.
 *
 * Applies to: sql_row_writer.c sql_backfill.c sql_index_ddl.c
 *
 * Those releases passed the session where today's sources pass its context. The fields that the
 * files use have kept their names, so the old type and variable names only have to mean the new
 * ones. The grader includes this file first. */
#include "sql_catalog_store.h"
#include "sql_portal.h"
#include "sql_transaction.h"
#include "sql_utility.h"

#define sql_session sql_context
#define session context
#define sql_portals_refuse_use(context, ...)                                                       \
    (context)->upcalls->query.refuse_use(context, __VA_ARGS__)

/* An old sql_row_writer.c defines this too. */
#pragma weak sql_rowid_next

/* Up to release 0.5, sql_index_ddl.c defines this too, in a version that skips inverted indexes. */
#pragma weak sql_index_fill
