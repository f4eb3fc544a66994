/* sql_catalog_store.h - where table descriptors live, and each node's cache of them.
 *
 * Descriptors are rows like all others, read and written by the statement's own transaction, so
 * that DDL statements are serializable with each other. In the key space of transactions (user keys
 * of mvcc.h):
 *
 *   table 0 | kind | ...         the catalog (sql_catalog_keys.h)
 *   table N | 1 | key ...        the rows of table N (row_codec.h), unless it has shards
 *   table N | i | ...            their entries in index i
 *
 * N is the id of the table, until TRUNCATE gives it other storage.
 *
 * The cache. A node keeps the descriptors that it has read, each with the time at which it was last
 * known to be valid. Statements use them without asking: whoever changes a table raises its fence
 * (txn.h) in every range that holds some of its rows, and the first range that a statement meets
 * refuses it if its descriptor is older. So an INSERT is one round trip, to the range of its row
 * and to no other. A new table needs no fence, as nobody knows its id yet; nor does a new table
 * under the name of a dropped one, for the same reason.
 *
 * A name that was created after the transaction's snapshot moves the snapshot to the present, as a
 * locking read does. That is a CONFLICT if something that the transaction has read has changed.
 *
 * Runs on a coroutine; functions that take a transaction may suspend. */
#ifndef CAIRN_SQL_CATALOG_STORE_H
#define CAIRN_SQL_CATALOG_STORE_H

#include "sql_catalog.h"
#include "sql_catalog_keys.h"
#include "sql_state.h"
#include "txn.h"

struct sql_catalog_cache; /* one per node */

/* Ranges forget fences after `retention_ns` (0: the default), and then refuse every descriptor that
 * was last confirmed before. So the cache reads an idle table's descriptor again before that. */
struct sql_catalog_cache *sql_catalog_cache_new(struct env *env, uint64_t retention_ns);
/* Evicts a descriptor that is known to be out of date. */
void sql_catalog_forget(struct sql_catalog_cache *cache, const struct sql_object *object);
/* The cached table whose rows have this storage ID, or NULL. It may be out of date, and is valid
 * until the caller suspends. Searches the whole cache. */
const struct sql_table *sql_catalog_cached_table(const struct sql_catalog_cache *cache,
                                                 uint64_t storage_id);
/* Every view must be released. */
void sql_catalog_cache_free(struct sql_catalog_cache *cache);

/* ---- the catalog as one transaction sees it -------------------------------------------------- */

struct sql_catalog_objects;
/* What is pinned. */
struct sql_catalog_objects sql_catalog_pinned(const struct sql_catalog_pins *pins,
                                              struct arena *arena);
const struct sql_object *sql_catalog_pinned_at(const struct sql_catalog_pins *pins, size_t i);
/* The memory that it takes, which is of no budget. */
uint64_t sql_catalog_pinned_bytes(const struct sql_catalog_pins *pins);
void sql_catalog_pins_release(struct sql_catalog_pins *pins);

void sql_catalog_view_init(struct sql_catalog_view *view, struct sql_catalog_cache *cache);
/* Begins to look through `txn`. */
void sql_catalog_view_begin(struct sql_catalog_view *view, struct txn *txn);
/* The transaction is over, however it ended; before txn_free. The cache learns from it. Never
 * suspends. */
void sql_catalog_view_end(struct sql_catalog_view *view);
/* After a CONFLICT. True: the cache was out of date, and the transaction can continue with fresh
 * descriptors (txn_resume_outdated). Never suspends. */
bool sql_catalog_view_resume(struct sql_catalog_view *view);
/* From the cache if it can be: then the transaction is refused, sooner or later, if that is out of
 * date. Fit for struct sql_catalog: context is the view. */
enum status sql_catalog_view_find(void *context, const char *schema, const char *name,
                                  const struct sql_object **out, struct sql_error *error);
/* From the catalog itself, as all who change it must. */
enum status sql_catalog_view_read(struct sql_catalog_view *view, const char *schema,
                                  const char *name, const struct sql_object **out,
                                  struct sql_error *error);
/* The same by ids, which are PostgreSQL's OIDs. They find the objects of every database. */
enum status sql_catalog_view_find_object(struct sql_catalog_view *view, uint64_t id,
                                         const struct sql_object **out, struct sql_error *error);
enum status sql_catalog_view_read_object(struct sql_catalog_view *view, uint64_t id,
                                         const struct sql_object **out, struct sql_error *error);
/* The same for a relation. NOT_FOUND if the ID is that of another kind of object. */
enum status sql_catalog_view_find_id(struct sql_catalog_view *view, uint64_t id,
                                     const struct sql_table **out, struct sql_error *error);
enum status sql_catalog_view_read_id(struct sql_catalog_view *view, uint64_t id,
                                     const struct sql_table **out, struct sql_error *error);
/* What a name stands for: tables and their indexes share them. schema NULL: along the path.
 * NOT_FOUND leaves `error` alone. */
struct sql_catalog_name {
    uint64_t table_id;
    uint32_t index_id; /* 0: the table itself */
};
enum status sql_catalog_read_name(struct sql_catalog_view *view, const char *schema,
                                  const char *name, struct sql_catalog_name *out,
                                  struct sql_error *error);
/* The kind of what has a name. It never changes, so the commit does not validate this read. */
enum status sql_catalog_read_kind(const struct sql_catalog_view *view, struct sql_catalog_name what,
                                  enum ast_relation_kind *out, struct sql_error *error);
/* The relation that a statement names, from the catalog itself. Fails with 42809 for an index. If
 * no relation has the name, though a type may, it fails with 42P01 or as sql_catalog_check_schema
 * does; with `missing_ok` it returns NOT_FOUND and leaves `error` alone. */
enum status sql_catalog_read_relation(struct sql_catalog_view *view,
                                      const struct ast_relation *name, bool missing_ok,
                                      const struct sql_table **out, struct sql_error *error);
/* As sql_catalog_read_name, for an index: 42809 for another relation, and NOT_FOUND for a type. */
enum status sql_catalog_read_index(struct sql_catalog_view *view, const char *schema,
                                   const char *name, struct sql_catalog_name *out,
                                   struct sql_error *error);
/* For a name that was not found: 3F000 if its schema, which may be NULL, does not exist. */
enum status sql_catalog_check_schema(struct sql_catalog_view *view, const char *schema,
                                     struct sql_error *error) MUST_CHECK;
/* Takes the result of a lookup whose error is `why`. NOT_FOUND in place of 42809; any other
 * failure is copied to `error`. */
enum status sql_catalog_skip_wrong_kind(enum status status, const struct sql_error *why,
                                        struct sql_error *error);
/* Whether the transaction may go by descriptors that were found for another one. If so, it does.
 * Never suspends. */
bool sql_catalog_view_reuse(struct sql_catalog_view *view, const struct sql_catalog_pins *pins);
/* Asks the ranges, in a transaction of its own, whether these descriptors are current. If not, they
 * are evicted from the cache, and *outdated is set. */
enum status sql_catalog_view_verify(struct sql_catalog_view *view,
                                    const struct sql_catalog_pins *pins, bool *outdated,
                                    struct sql_error *error) MUST_CHECK;
/* A statement could not be bound with these descriptors. If one has changed, moves the snapshot to
 * the present and sets *moved: binding may succeed now. */
enum status sql_catalog_view_catch_up(struct sql_catalog_view *view,
                                      const struct sql_catalog_pins *pins, bool *moved,
                                      struct sql_error *error) MUST_CHECK;
/* Moves the snapshot to the present. CONFLICT if something that was read has changed. */
enum status sql_catalog_catch_up_now(struct txn *txn, struct sql_error *error) MUST_CHECK;
/* Rows were written with these descriptors, so they must hold until the commit, even if newer ones
 * were read while the statement was planned. Never suspends. */
void sql_catalog_view_keep(struct sql_catalog_view *view, const struct sql_catalog_pins *pins);

/* ---- table locks (sql_table_locks.h) --------------------------------------------------------- */

/* The node's last finding that a table has no replicated lock. It lives and dies with the
 * descriptor in memory. */
struct sql_catalog_unlocked {
    hlc_timestamp at; /* 0: there is none */
    uint32_t epoch;   /* of the table, at that time */
};
/* NULL unless the transaction goes by this very descriptor. None of these three suspends. */
struct sql_catalog_unlocked *sql_catalog_view_unlocked(const struct sql_catalog_view *view,
                                                       const struct sql_table *table);
/* Does the transaction go by a descriptor of the table that was read after `moment`? */
bool sql_catalog_view_reloaded(const struct sql_catalog_view *view, uint64_t id,
                               hlc_timestamp moment);
/* Raises the table's fence without changing its descriptor, as txn_raise_sparing_fence does. */
void sql_catalog_raise_fence(struct sql_catalog_view *view, const struct sql_table *table,
                             hlc_timestamp spares_since);

/* ---- statistics ------------------------------------------------------------------------------ */

/* New statistics must not abort other transactions. So they have a row of their own, which raises
 * no fence and which readers do not validate. It overrides those in the descriptor. */

/* Appends the key of a descriptor. */
void sql_catalog_descriptor_key(struct buf *out, uint64_t id);
/* A descriptor as it is stored, into the arena. NOT_FOUND leaves `error` alone. */
enum status sql_catalog_read_object(struct txn *txn, uint64_t id, struct arena *arena,
                                    const struct sql_object **out,
                                    struct sql_error *error) MUST_CHECK;
/* The same for a relation. NOT_FOUND if the ID is that of another kind of object. */
enum status sql_catalog_read_uncached(struct txn *txn, uint64_t id, struct arena *arena,
                                      struct sql_table *out, struct sql_error *error) MUST_CHECK;
/* analyzed NULL: deletes the row. */
enum status sql_catalog_write_statistics(struct txn *txn, uint64_t id,
                                         const struct sql_table *analyzed,
                                         struct sql_error *error) MUST_CHECK;
/* Brings the statistics of all cached tables up to date. */
enum status sql_catalog_refresh(struct sql_catalog_cache *cache, struct txn *txn,
                                struct sql_error *error) MUST_CHECK;

/* ---- changes --------------------------------------------------------------------------------- */

/* What a change means for the open READ COMMITTED transactions that have written the table. */
enum sql_writers {
    SQL_EXCLUDE_WRITERS, /* the commit waits for them, and the fence fails any that remain */
    SQL_SPARE_WRITERS    /* their writes stay valid, so they go on; from feature level 9 */
};

/* Gives a name to something, or takes it away (`what` NULL). Whether it is free is the caller's
 * matter. */
enum status sql_catalog_write_name(struct sql_catalog_view *view, const char *schema,
                                   const char *name, const struct sql_catalog_name *what,
                                   struct sql_error *error) MUST_CHECK;
/* For a table that will be described after what belongs to it. The transaction owns what will lie
 * there (txn_own). No ID is ever given out twice: 54000 after SQL_CATALOG_ID_MAX. */
enum status sql_catalog_new_id(struct sql_catalog_view *view, uint64_t *id,
                               struct sql_error *error) MUST_CHECK;
/* The same for other storage of an existing table, from a counter of its own. */
enum status sql_catalog_new_storage_id(struct sql_catalog_view *view, uint64_t *id,
                                       struct sql_error *error) MUST_CHECK;
/* Stores a new object: gives it version 1, and an id unless it has one; the name must be free
 * (42P07: checked by the caller with sql_catalog_read_name). The rest is as the binder made it.
 * 42P07 if an index's name is taken. */
enum status sql_catalog_create_object(struct sql_catalog_view *view, struct sql_object *object,
                                      struct sql_error *error) MUST_CHECK;
/* Stores another description of an object (not its name) and raises the fence: whoever went by
 * the old one plans anew. `object` was read with sql_catalog_view_read, then copied and changed. */
enum status sql_catalog_change_object(struct sql_catalog_view *view,
                                      const struct sql_object *object, enum sql_writers writers,
                                      struct sql_error *error) MUST_CHECK;
static inline MUST_CHECK enum status sql_catalog_change_table(struct sql_catalog_view *view,
                                                              const struct sql_table *table,
                                                              struct sql_error *error) {
    return sql_catalog_change_object(view, &table->object, SQL_EXCLUDE_WRITERS, error);
}
/* The same without raising the fence. Only for a change after which the old descriptor is still
 * correct for reads and writes, because other nodes may use it indefinitely. */
enum status sql_catalog_amend_object(struct sql_catalog_view *view, const struct sql_object *object,
                                     struct sql_error *error) MUST_CHECK;
/* Has the transaction written or deleted the descriptor since the savepoint? Never suspends. */
bool sql_catalog_was_written(const struct sql_catalog_view *view, uint64_t id,
                             txn_savepoint_id since);
/* Lets the commit fail if the object's descriptor is written after the read timestamp, or that of
 * anything that depends on it: a view, a default, an owned sequence or a column of its type. So a
 * statement need not validate a listing of the catalog. */
enum status sql_catalog_watch(struct sql_catalog_view *view, uint64_t id,
                              struct sql_error *error) MUST_CHECK;
/* As sql_catalog_change_object, with one more index, whose id is chosen here, or with one less (by
 * its number), whose entries are then to be deleted. `changed` lives in `arena`. 42P07 if the name
 * is taken. 2BP01 if a foreign key needs the index; CASCADE must have dropped such keys already. */
enum status sql_catalog_append_index(struct sql_catalog_view *view, const struct sql_table *table,
                                     const struct sql_index *index, enum sql_writers writers,
                                     struct arena *arena, struct sql_table *changed,
                                     struct sql_error *error) MUST_CHECK;
enum status sql_catalog_remove_index(struct sql_catalog_view *view, const struct sql_table *table,
                                     uint32_t index, enum sql_writers writers, struct arena *arena,
                                     struct sql_error *error) MUST_CHECK;
/* The three steps of an online index build, which spare writers. */
static inline MUST_CHECK enum status
sql_catalog_add_index_sparing(struct sql_catalog_view *view, const struct sql_table *table,
                              const struct sql_index *index, struct arena *arena,
                              struct sql_table *changed, struct sql_error *error) {
    return sql_catalog_append_index(view, table, index, SQL_SPARE_WRITERS, arena, changed, error);
}
static inline MUST_CHECK enum status sql_catalog_change_table_sparing(struct sql_catalog_view *view,
                                                                      const struct sql_table *table,
                                                                      struct sql_error *error) {
    return sql_catalog_change_object(view, &table->object, SQL_SPARE_WRITERS, error);
}
static inline MUST_CHECK enum status
sql_catalog_drop_index_sparing(struct sql_catalog_view *view, const struct sql_table *table,
                               uint32_t index, struct arena *arena, struct sql_error *error) {
    return sql_catalog_remove_index(view, table, index, SQL_SPARE_WRITERS, arena, error);
}
/* The first unique index, other than `except`, on which the key can rely; NULL: none. */
const struct sql_index *sql_catalog_referred_index(const struct sql_table *parent,
                                                   const struct sql_foreign_key *key,
                                                   const struct sql_index *except);
/* Frees the name of an index that is being dropped, and notes that its entries are to be
 * deleted. */
enum status sql_catalog_forget_index(struct sql_catalog_view *view, const struct sql_table *table,
                                     uint32_t index, struct sql_error *error) MUST_CHECK;
/* Gives an index its name, or all of a new table theirs: 42P07. Takes away those of one that
 * goes. */
enum status sql_catalog_name_index(struct sql_catalog_view *view, const struct sql_table *table,
                                   const struct sql_index *index,
                                   struct sql_error *error) MUST_CHECK;
enum status sql_catalog_name_indexes(struct sql_catalog_view *view, const struct sql_table *table,
                                     struct sql_error *error) MUST_CHECK;
enum status sql_catalog_unname_indexes(struct sql_catalog_view *view, const struct sql_table *table,
                                       struct sql_error *error) MUST_CHECK;
/* Commits what a transaction has done for another one. EXISTS: `error` is left alone. */
enum status sql_catalog_commit_beside(struct txn *txn, struct sql_error *error) MUST_CHECK;
/* Raises the fence of the table's present storage, and notes that its rows are to be deleted. */
enum status sql_catalog_drop_storage(struct sql_catalog_view *view, const struct sql_object *object,
                                     struct sql_error *error) MUST_CHECK;
/* The table has no rows any more, whatever others write there until the commit. */
enum status sql_catalog_new_storage(struct sql_catalog_view *view, const struct sql_table *table,
                                    struct sql_error *error) MUST_CHECK;
/* Removes the descriptor, raises the fence, and notes that the rows are to be deleted
 * (sql_sweep.c): as no transaction that saw the table can commit after this one, and ids are not
 * reused, nobody meets them meanwhile. */
enum status sql_catalog_drop_object(struct sql_catalog_view *view, const struct sql_object *object,
                                    struct sql_error *error) MUST_CHECK;

/* ---- what is to be deleted (sql_catalog_dropped.c) ------------------------------------------- */

/* Storage (in the place of the table's id), or one index there. */
struct sql_catalog_dropped {
    struct sql_catalog_name what;
    /* Not 0: a transaction of this node has begun to fill it then. If it commits the note goes, if
     * not, what it names. */
    uint64_t node_id, since_ms;
    struct slice last_swept; /* the keys up to this one are deleted; empty: none yet */
    /* Not 0: it awaits a range deletion, and no snapshot at or above this one uses it. Then the
     * three fields above are not stored. */
    hlc_timestamp unused_since;
};
enum status sql_catalog_note_dropped(struct sql_catalog_view *view, struct sql_catalog_name what,
                                     struct sql_error *error) MUST_CHECK;
enum status sql_catalog_put_dropped(struct txn *txn, const struct sql_catalog_dropped *dropped,
                                    struct error *error) MUST_CHECK;
/* Has the transaction made or deleted such a note? */
bool sql_catalog_was_noted(struct txn *txn, struct sql_catalog_name what);
/* txn_adopt for a note that was made on the transaction's behalf, and that a sweeper may take. */
void sql_catalog_adopt_dropped(struct txn *txn, struct sql_catalog_name what, hlc_timestamp moment);
/* One note, which the commit validates; its key lies in the arena. NOT_FOUND. */
enum status sql_catalog_get_dropped(struct txn *txn, struct sql_catalog_name what,
                                    struct arena *arena, struct sql_catalog_dropped *out,
                                    struct error *error) MUST_CHECK;
/* The first of those that may be deleted now; its key lies in the arena. NOT_FOUND: nothing is
 * noted. BUSY: none is free. */
typedef bool sql_catalog_is_free(void *arg, const struct sql_catalog_dropped *dropped);
enum status sql_catalog_first_dropped(struct txn *txn, sql_catalog_is_free *is_free, void *arg,
                                      struct arena *arena, struct sql_catalog_dropped *out,
                                      struct error *error) MUST_CHECK;
/* It is deleted, or needed after all. NOT_FOUND if it is noted no more. */
enum status sql_catalog_forget_dropped(struct txn *txn, struct sql_catalog_name what,
                                       struct error *error) MUST_CHECK;

/* ---- lists ----------------------------------------------------------------------------------- */

/* A node removes the temporary objects of an ended session at any time, which must fail no client.
 * So a listing of a database, or of its schemas, includes them but does not validate them. */

/* All names of the view's database in order of schema and name, into the arena. */
struct sql_catalog_listed {
    const char *schema, *name;
    struct sql_catalog_name what;
};
struct sql_catalog_names {
    struct sql_catalog_listed *items;
    size_t count;
};
enum status sql_catalog_list(struct sql_catalog_view *view, struct arena *arena,
                             struct sql_catalog_names *out, struct sql_error *error) MUST_CHECK;
/* Only those of one schema, unless that is NULL, and at most `limit`, unless that is 0. */
enum status sql_catalog_list_some(struct sql_catalog_view *view, const char *schema, uint64_t limit,
                                  struct arena *arena, struct sql_catalog_names *out,
                                  struct sql_error *error) MUST_CHECK;
/* Appends at most `limit` names of one schema, from `low` to `high` inclusive. They are validated
 * as by sql_catalog_look_up. */
enum status sql_catalog_list_between(struct sql_catalog_view *view, const char *schema,
                                     const char *low, const char *high, uint64_t limit,
                                     struct arena *arena, struct sql_catalog_names *out,
                                     struct sql_error *error) MUST_CHECK;
/* All descriptors of the view's database, by id, into the arena. */
struct sql_catalog_objects {
    const struct sql_object **items;
    size_t count;
};
enum status sql_catalog_read_all(struct sql_catalog_view *view, struct arena *arena,
                                 struct sql_catalog_objects *out,
                                 struct sql_error *error) MUST_CHECK;
/* The same for one schema, unless that is NULL. */
enum status sql_catalog_read_schema(struct sql_catalog_view *view, const char *schema,
                                    struct arena *arena, struct sql_catalog_objects *out,
                                    struct sql_error *error) MUST_CHECK;
/* The same for all databases. It validates temporary objects too. */
enum status sql_catalog_read_cluster(struct sql_catalog_view *view, struct arena *arena,
                                     struct sql_catalog_objects *out,
                                     struct sql_error *error) MUST_CHECK;
struct sql_catalog_ids {
    uint64_t *items;
    size_t count;
};
/* Appends those of the descriptors that exist in the view's database, in order of their ids. */
enum status sql_catalog_read_some(struct sql_catalog_view *view, struct sql_catalog_ids ids,
                                  struct arena *arena, struct sql_catalog_objects *out,
                                  struct sql_error *error) MUST_CHECK;
/* The same as part of a listing: temporary objects are not validated. */
enum status sql_catalog_read_listed(struct sql_catalog_view *view, struct sql_catalog_ids ids,
                                    struct arena *arena, struct sql_catalog_objects *out,
                                    struct sql_error *error) MUST_CHECK;
/* As sql_catalog_read_name, but validated only if the isolation level requires it and the object
 * is permanent. */
enum status sql_catalog_look_up(struct sql_catalog_view *view, const char *schema, const char *name,
                                struct sql_catalog_name *out, struct sql_error *error) MUST_CHECK;
/* The copies of descriptors that hold statistics, by id, into the arena. The commit does not
 * validate this read. `only` may be NULL. */
enum status sql_catalog_read_analyzed(struct txn *txn, const struct sql_catalog_ids *only,
                                      struct arena *arena, struct sql_catalog_objects *out,
                                      struct sql_error *error) MUST_CHECK;

/* ---- descriptors ----------------------------------------------------------------------------- */

static inline bool sql_system_is(const struct sql_object *object) {
    return object->id >= SQL_SYSTEM_TABLES;
}
/* Is an ALTER TABLE job adding this UNIQUE constraint, or a foreign key of this table? */
bool sql_index_is_new_unique(const struct sql_index *index);
bool sql_table_has_new_reference(const struct sql_table *table);
/* CONFLICT (40001) while a job of ALTER TABLE or REINDEX is under way on this table. The session
 * then waits for the job and repeats the statement, if it can. */
enum status sql_alter_refuse_busy(const struct sql_table *table,
                                  struct sql_error *error) MUST_CHECK;

#endif
