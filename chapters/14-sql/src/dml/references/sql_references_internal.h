/* sql_references_internal.h - what the files sql_references*.c share. */
#ifndef CAIRN_SQL_REFERENCES_INTERNAL_H
#define CAIRN_SQL_REFERENCES_INTERNAL_H

#include "sql_references.h"
#include "sql_row_store.h"

enum { CHILD, PARENT }; /* indexes into sql_inner.tables */

/* One foreign key, seen from one of its sides. */
struct reference {
    const struct sql_foreign_key *key;
    const struct sql_table *child, *parent;
    bool from_parent; /* the written rows are the referenced ones */
    bool restricted;  /* the writing statement was security-restricted (sql_inner.h) */
    uint32_t *places; /* of the key's columns in the written table */
    /* The distinct keys that were written. For parents: the old key, followed by the new one. */
    struct sql_row_store rows;
    struct sql_row_index index;
    bool updated; /* the parents' keys were updated; otherwise the parents were deleted */
    bool deferred;
    bool whole_table;           /* all children are checked, and `rows` stays empty */
    struct sql_row_store moved; /* keys that parents have left or taken, if children follow them */
    struct sql_row_index moved_index;
    bool chained; /* one parent took a key before another parent had given it up */
};

struct sql_references {
    struct sql_references *next;
    struct arena arena;
    struct arena keys; /* of the items' row stores */
    struct sql_catalog_pins pins;
    struct reference *items;
    size_t count;
    /* The written table, until a row's key changes and its children become items; or NULL. */
    const struct sql_table *lazy_parent;
    struct sql_queued_work work;  /* in place of items; or zero-filled */
    uint32_t role;                /* that queued the work, and runs it */
    bool restricted;              /* likewise */
    const struct key_mode *modes; /* once it is deferred: those set until then, newest first */
};

void references_free_list(struct sql_references **list);
/* Checks the recorded keys, or runs the referential action (sql_references_settle.c). Fails with
 * 23503 if the foreign key is violated, and with 0A000 if the item is `chained`. May suspend. */
enum status references_settle_item(struct sql_context *context, const struct reference *item,
                                   struct sql_error *error) MUST_CHECK;

static inline enum ast_reference_action references_action(const struct reference *item) {
    if (!item->from_parent) return AST_NO_ACTION;
    return item->updated ? item->key->on_update : item->key->on_delete;
}

bool references_is_deferred(const struct sql_context *context, const struct reference *item);
/* Appends to the transaction's list, which takes ownership. */
void references_defer(struct sql_context *context, struct sql_references *references);

#endif
