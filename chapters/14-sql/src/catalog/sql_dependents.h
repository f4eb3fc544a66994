/* sql_dependents.h - finds what depends on an object without reading the whole catalog.
 *
 * A descriptor lists the objects that it needs. The reverse index has a row for each such pair,
 * written in the same transaction as the descriptor:
 *
 *   KEY_NEEDED_BY | needed ID | dependent ID       no value
 *   KEY_NEEDED_BY | 0                              the index's state; absent: there is no index
 *
 * A table lists its foreign keys' children itself, and names say what a schema contains. Enum types
 * and domains count as dependents of their database, because ORMs list them to reflect a table.
 *
 * The index needs feature level 10. A cluster that has this level when it gives out its first ID
 * has the index from the start. Otherwise, and after a restore, the first statement that wants the
 * index builds it: it marks the index as being built, adds the rows of all descriptors, and marks
 * it as complete. Until a snapshot has that mark, its readers list the database instead.
 *
 * Invariants
 *  1. Once the state row exists, no descriptor commits without its rows. A node that does not know
 *     of level 10 yet reads the state row, and its commit validates that read.
 *  2. A complete index lacks no pair. It may have a pair that no longer holds.
 *
 * Reading the index is like listing the database at the same snapshot. It does not keep new
 * dependents out: sql_catalog_watch does that. All functions may suspend. */
#ifndef CAIRN_SQL_DEPENDENTS_H
#define CAIRN_SQL_DEPENDENTS_H

#include "sql_dependencies.h"

struct feature_gate;
/* Tells the node's catalog the cluster's feature level. The gate outlives the cache. */
void sql_dependents_set_features(struct sql_catalog_cache *cache,
                                 const struct feature_gate *features);

/* ---- writing --------------------------------------------------------------------------------- */

/* Call it in `txn`, the transaction that gives out the cluster's first ID for this view. */
enum status sql_dependents_start(const struct sql_catalog_view *view, struct txn *txn,
                                 struct sql_error *error) MUST_CHECK;
/* Call it before a descriptor is stored, with what sql_catalog_link has listed. */
enum status sql_dependents_store(const struct sql_catalog_view *view,
                                 const struct sql_object *object, struct sql_dependencies needed,
                                 struct sql_error *error) MUST_CHECK;
/* Call it when a descriptor is deleted. */
enum status sql_dependents_drop(const struct sql_catalog_view *view,
                                const struct sql_object *object,
                                struct sql_error *error) MUST_CHECK;

/* ---- reading --------------------------------------------------------------------------------- */

/* Appends the IDs of the objects that may need one of `ids`, in any order and with repetitions.
 * NOT_FOUND, which leaves `error` alone, if the snapshot has no complete index. The read is
 * validated unless the view is loose. */
enum status sql_dependents_list(const struct sql_catalog_view *view, struct sql_catalog_ids ids,
                                struct arena *arena, struct sql_catalog_ids *out,
                                struct sql_error *error) MUST_CHECK;

/* The ID whose dependents are the types of a database. No object has it. */
static inline uint64_t sql_dependents_types_id(uint64_t database_id) {
    return database_id != 0 ? database_id : 1;
}

enum sql_reach {
    SQL_REACH_DIRECT, /* the objects that need them, other than by a foreign key or as a schema */
    /* All that dropping them may affect: direct and indirect dependents, a schema's contents, the
     * tables with a foreign key to one of these, and the owners of the sequences among them. */
    SQL_REACH_ALL
};

/* Reads those of `ids` that exist in the view's database, and their dependents, in order of IDs.
 * The result may include any other object of the database. */
enum status sql_dependents_read(struct sql_catalog_view *view, struct sql_catalog_ids ids,
                                enum sql_reach reach, struct arena *arena,
                                struct sql_catalog_objects *out,
                                struct sql_error *error) MUST_CHECK;

#endif
