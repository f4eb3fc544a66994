/* sql_placement.h - what tables ask of the placer: hash_shards, replicas and leader_region, as
 * rules for spans of keys (span_rules.h).
 *
 * A table that has one of them has a small row in the catalog beside its descriptor, written by the
 * same transaction. So the placer need not read the descriptors of all tables. */
#ifndef CAIRN_SQL_PLACEMENT_H
#define CAIRN_SQL_PLACEMENT_H

#include "span_rules.h"
#include "sql_catalog.h"
#include "txn.h"

struct sql_server;

/* Of all tables together. Each costs a Raft group, however empty it is, and is never merged. */
enum { SQL_PLACEMENT_RANGES_MAX = 4096 };

static inline bool sql_placement_is_special(const struct sql_table *table) {
    return sql_table_shards(table) > 0 || table->replicas > 0 || table->leader_region != NULL;
}

/* Writes the table's row, or deletes it if the table is not special. Never suspends. */
enum status sql_placement_write(struct txn *txn, const struct sql_table *table,
                                struct sql_error *error) MUST_CHECK;
/* For a table that is about to get new storage: its rows will begin unsharded again. */
enum status sql_placement_forget_spread(struct txn *txn, struct sql_table *table,
                                        struct sql_error *error) MUST_CHECK;
/* After sql_placement_write, if the table may ask for more ranges than it did. 54000: all ask for
 * too many. */
enum status sql_placement_check(struct txn *txn, const struct sql_table *table,
                                struct sql_error *error) MUST_CHECK;

/* For span_rule_source; the server has tasks. When those stop, the call ends: CANCELLED. */
void sql_placement_read(struct sql_server *server, struct span_rules_call *call);

#endif
