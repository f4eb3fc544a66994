/* feed_catalog.h - what a feed follows, and the storage of named feeds.
 *
 * A named feed is a GC hold (sql_holds.h) called feed/DATABASE_ID/NAME, whose details list the
 * tables. So a feed cannot exist without its hold. On the session's coroutine; may suspend. */
#ifndef CAIRN_FEED_CATALOG_H
#define CAIRN_FEED_CATALOG_H

#include "feed_rules.h"
#include "sql_context.h"

enum { FEED_TABLES_MAX = 256 };

struct feed_table {
    uint64_t id;
    const char *label;         /* its qualified name when the feed was defined */
    const char *schema, *name; /* its parts; NULL in a named feed, which resumes by ID */
};

struct feed_definition {
    struct feed_table *tables; /* by ID */
    size_t table_count;
    struct feed_progress progress;
};

/* Looks up the statement's tables in the committed catalog, and sets the position to now. Fails if
 * a table does not exist (42P01), a relation is not a table (42809), there are more than
 * FEED_TABLES_MAX (54000), or feed_check_access fails. */
enum status feed_resolve_tables(struct sql_context *context, const struct ast_feed *statement,
                                struct arena *arena, struct feed_definition *out,
                                struct sql_error *error) MUST_CHECK;

/* Whether the descriptor has another name than the one by which the feed resumes. */
bool feed_table_is_renamed(const struct feed_table *wanted, const struct sql_table *table);
struct slice feed_descriptor_key(uint64_t table_id, struct arena *arena);
/* Reads the descriptors of the feed's tables, in order, as the historical transaction sees them.
 * Fails with 42P01 (undefined table) if a table did not exist then, or if an unnamed feed would
 * find another table under that name. CONFLICT: the descriptors have been garbage collected. */
enum status feed_read_descriptors(const struct feed_definition *feed, struct txn *txn,
                                  struct arena *arena, struct sql_table **out,
                                  struct sql_error *error) MUST_CHECK;

/* Fails with 42501 (insufficient privilege) unless the session may now read all the feed's
 * tables. */
enum status feed_check_access(struct sql_context *context, const struct feed_definition *feed,
                              struct sql_error *error) MUST_CHECK;
/* After that check, the same for every time between `from` and the timestamp of `txn`. */
enum status feed_check_past_access(struct sql_context *context, const struct feed_definition *feed,
                                   hlc_timestamp from, struct txn *txn, struct arena *arena,
                                   struct sql_error *error) MUST_CHECK;

/* Returns the name of the feed's GC hold in the session's database, in the arena. */
const char *feed_hold_name(const struct sql_context *context, const char *name,
                           struct arena *arena);
/* Both use the session's transaction. feed_load reads a named feed, and returns NOT_FOUND with
 * 42704 (undefined object) if there is none. feed_store creates or replaces one. */
enum status feed_load(struct sql_context *context, const char *name, struct arena *arena,
                      struct feed_definition *out, struct sql_error *error) MUST_CHECK;
enum status feed_store(struct sql_context *context, const char *name,
                       const struct feed_definition *feed, struct arena *arena,
                       struct sql_error *error) MUST_CHECK;

#endif
