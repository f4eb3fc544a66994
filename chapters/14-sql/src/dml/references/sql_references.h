/* sql_references.h - foreign keys.
 *
 * A statement notes the keys that its rows now refer to, and those under which its rows could be
 * referred to and no longer can. When it has written all its rows, each is looked at: statements of
 * our own (sql_inner.h) ask the other table, or change it. What these note in turn waits its turn
 * in the same list: so a chain of cascades costs no stack. INITIALLY DEFERRED keys wait for the
 * commit.
 *
 * Two transactions at once: a child locks its parent FOR KEY SHARE, so a DELETE of the parent
 * waits. Locks can be lost, so the commit validates, whatever the isolation level: for a child that
 * the referenced key still exists (sql_keys.h), for a parent that its search for children holds. */
#ifndef CAIRN_SQL_REFERENCES_H
#define CAIRN_SQL_REFERENCES_H

#include "sql_catalog.h"
#include "sql_context.h"
#include "sql_error.h"

struct sql_plan;
struct sql_references;

/* Of one statement that writes the table. NULL, which is fine below: no foreign key is
 * concerned. `plan` is the statement's write, or NULL if it may do anything. */
enum status sql_references_new(struct sql_context *context, const struct sql_table *table,
                               const struct sql_plan *plan, struct sql_references **out,
                               struct sql_error *error) MUST_CHECK;
/* For a statement that cannot be repeated once it has begun to insert into the table: reads the
 * descriptors that sql_references_new will need, and locks the parents. May suspend. */
enum status sql_references_prepare(struct sql_context *context, const struct sql_table *table,
                                   struct sql_error *error) MUST_CHECK;
/* Call before sql_references_note, unless sql_references_new had no plan. If only a trigger or a
 * generated column could change a referenced key, the children's descriptors are read here, for the
 * first row in which that has happened. May suspend. */
enum status sql_references_expect(struct sql_context *context, struct sql_references *references,
                                  const struct sql_datum *old_row, const struct sql_datum *new_row,
                                  struct sql_error *error) MUST_CHECK;
/* A row was written: old NULL: it is new; new NULL: it was deleted. */
void sql_references_note(struct sql_references *references, const struct sql_datum *old_row,
                         const struct sql_datum *new_row);
/* For a statement that inserts too many rows to keep their keys in memory: forgets those noted so
 * far and notes no more. Settling then validates the whole table. Does nothing if the table has a
 * NOT VALID key and rows from before the statement, which need not obey that key. */
void sql_references_check_whole_table(struct sql_references *references, bool has_older_rows);
/* It is written, or has failed. Takes over `references`. */
void sql_references_add(struct sql_context *context, struct sql_references *references);
/* Queues other work for the end of the statement: AFTER triggers. `run` may suspend; `free` is
 * called in any case. */
struct sql_queued_work {
    enum status (*run)(void *arg, struct sql_error *error);
    void (*free)(void *arg);
    void *arg;
    const char *schema; /* of the table whose code it runs; lives as long as `arg` */
};
void sql_references_add_work(struct sql_context *context, struct sql_queued_work work);
/* The statement has written all its rows (`status` OK), or failed. 23503. */
enum status sql_references_settle(struct sql_context *context, enum status status,
                                  struct sql_error *error) MUST_CHECK;

/* What was deferred: before the commit, or by SET CONSTRAINTS. 23503. */
enum status sql_references_settle_deferred(struct sql_context *context,
                                           struct sql_error *error) MUST_CHECK;
/* SET CONSTRAINTS for one key of a table, or for all keys if `name` is NULL. 23503. */
enum status sql_references_set_mode(struct sql_context *context, uint64_t child_id,
                                    const char *name, bool deferred,
                                    struct sql_error *error) MUST_CHECK;
/* For a new key, which must not inherit the mode of a dropped key of the same name. */
void sql_references_reset_mode(struct sql_context *context, uint64_t child_id, const char *name);
/* Is something deferred that was written to this table? */
bool sql_references_wait(const struct sql_context *context, uint64_t table_id);
/* Do they link the same columns to the same parent? */
bool sql_references_same_key(const struct sql_foreign_key *a, const struct sql_foreign_key *b);
/* The column with this ID, which a foreign key names; NULL if the table lacks it. */
const struct sql_table_column *sql_references_column(const struct sql_table *table, uint32_t id);
/* 23503 if any row of `child` violates the key. */
enum status sql_references_validate(struct sql_context *context, const struct sql_table *child,
                                    const struct sql_table *parent,
                                    const struct sql_foreign_key *key, struct budget *memory,
                                    struct sql_error *error) MUST_CHECK;
/* 23503 for a key: `values` are those of its columns. from_parent: the parent was written. */
enum status sql_references_refuse(const struct sql_clock *clock, const struct sql_table *child,
                                  const struct sql_table *parent, const struct sql_foreign_key *key,
                                  bool from_parent, const struct sql_datum *values,
                                  struct sql_error *error);
/* What was deferred since then is forgotten, and what was checked since then is due again. */
void sql_references_go_back(struct sql_context *context, struct sql_deferral to);
/* The transaction is over. */
void sql_references_forget(struct sql_context *context);

#endif
