/* sql_catalog_index.c - indexes come to tables and go, with their names. */
#include <string.h>

#include "sql_catalog_store.h"
#include "sql_dependencies.h"

enum status sql_catalog_name_index(struct sql_catalog_view *view, const struct sql_table *table,
                                   const struct sql_index *index, struct sql_error *error) {
    struct sql_catalog_name what = {table->object.id, index->id};
    struct sql_catalog_name other;
    if (index->name == NULL) return STATUS_OK;
    enum status status =
        sql_catalog_read_name(view, table->object.schema, index->name, &other, error);
    if (status == STATUS_OK) {
        return sql_error_set(error, SQLSTATE_DUPLICATE_TABLE, "relation \"%s\" already exists",
                             index->name);
    }
    if (status != STATUS_NOT_FOUND) return status;
    return sql_catalog_write_name(view, table->object.schema, index->name, &what, error);
}

enum status sql_catalog_name_indexes(struct sql_catalog_view *view, const struct sql_table *table,
                                     struct sql_error *error) {
    for (uint32_t i = 0; i < table->index_count; i++)
        TRY(sql_catalog_name_index(view, table, &table->indexes[i], error));
    return STATUS_OK;
}

enum status sql_catalog_unname_indexes(struct sql_catalog_view *view, const struct sql_table *table,
                                       struct sql_error *error) {
    for (uint32_t i = 0; i < table->index_count; i++) {
        const char *name = table->indexes[i].name;
        if (name != NULL)
            TRY(sql_catalog_write_name(view, table->object.schema, name, NULL, error));
    }
    return STATUS_OK;
}

/* A table has 256 OIDs. An index takes the one of its id modulo 256, and constraints take theirs
 * from the top. REINDEX uses up ids without end, so skip those whose OID may be taken. */
static uint32_t next_index_id(const struct sql_table *table) {
    enum { OIDS = 256 };
    for (uint32_t id = table->next_index_id; id < table->next_index_id + OIDS; id++) {
        bool taken = id % OIDS <= SQL_PRIMARY_INDEX_ID || id % OIDS >= OIDS / 2;
        for (uint32_t i = 0; i < table->index_count; i++)
            taken |= table->indexes[i].id % OIDS == id % OIDS;
        if (!taken) return id;
    }
    return table->next_index_id;
}

enum status sql_catalog_append_index(struct sql_catalog_view *view, const struct sql_table *table,
                                     const struct sql_index *index, enum sql_writers writers,
                                     struct arena *arena, struct sql_table *changed,
                                     struct sql_error *error) {
    struct sql_index *indexes = ARENA_ARRAY(arena, struct sql_index, table->index_count + 1);
    memcpy(indexes, table->indexes, sizeof(*indexes) * table->index_count);
    *changed = *table;
    changed->indexes = indexes;
    struct sql_index *added = &indexes[changed->index_count++];
    *added = *index;
    added->id = next_index_id(table);
    changed->next_index_id = added->id + 1;
    if (added->replaces == 0) TRY(sql_catalog_name_index(view, table, added, error));
    /* The build stores *changed with its statistics, so it needs the index's types and
     * functions. */
    TRY(sql_catalog_link(view, arena, &changed->object, &(struct sql_dependencies){0}, error));
    return sql_catalog_change_object(view, &changed->object, writers, error);
}

static bool index_serves(const struct sql_table *parent, const struct sql_index *index,
                         const struct sql_foreign_key *key) {
    uint32_t found = 0;
    if (!index->unique || index->predicate || index->state != SQL_PUBLIC) return false;
    for (uint32_t c = 0; c < index->column_count && !index->columns[c].expression; c++) {
        for (uint32_t k = 0; k < key->column_count; k++)
            found += parent->columns[index->columns[c].column].id == key->parent_column_ids[k];
    }
    return index->column_count == key->column_count && found == key->column_count;
}

const struct sql_index *sql_catalog_referred_index(const struct sql_table *parent,
                                                   const struct sql_foreign_key *key,
                                                   const struct sql_index *except) {
    for (uint32_t i = 0; i < parent->index_count; i++) {
        const struct sql_index *index = &parent->indexes[i];
        if (index != except && index_serves(parent, index, key)) return index;
    }
    return NULL;
}

static enum status refuse_referred(struct sql_catalog_view *view, const struct sql_table *table,
                                   const struct sql_index *index, struct arena *arena,
                                   struct sql_error *error) {
    for (uint32_t i = 0; i < table->referrer_count; i++) {
        struct sql_table child = {0};
        TRY(sql_catalog_read_uncached(view->txn, table->referrers[i], arena, &child, error));
        for (uint32_t k = 0; k < child.foreign_key_count; k++) {
            const struct sql_foreign_key *key = &child.foreign_keys[k];
            if (key->parent_id != table->object.id || !index_serves(table, index, key) ||
                sql_catalog_referred_index(table, key, index))
                continue;
            (void)sql_error_set(error, SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST,
                                "cannot drop index %s because other objects depend on it",
                                index->name);
            sql_error_detail(error, "constraint %s on table %s depends on index %s", key->name,
                             child.object.name, index->name);
            sql_error_hint(error, "Use DROP ... CASCADE to drop the dependent objects too.");
            return STATUS_INVALID;
        }
    }
    return STATUS_OK;
}

enum status sql_catalog_forget_index(struct sql_catalog_view *view, const struct sql_table *table,
                                     uint32_t index, struct sql_error *error) {
    struct sql_catalog_name entries = {sql_table_storage(table), table->indexes[index].id};
    TRY(sql_catalog_write_name(view, table->object.schema, table->indexes[index].name, NULL,
                               error));
    return index == 0 ? STATUS_OK : sql_catalog_note_dropped(view, entries, error);
}

enum status sql_catalog_remove_index(struct sql_catalog_view *view, const struct sql_table *table,
                                     uint32_t index, enum sql_writers writers, struct arena *arena,
                                     struct sql_error *error) {
    struct sql_table *changed = sql_table_copy(arena, table);
    const struct sql_index *gone = &table->indexes[index];
    for (uint32_t i = 0; i < table->index_count; i++)
        if (table->indexes[i].replaces == gone->id) return sql_alter_refuse_busy(table, error);
    TRY(refuse_referred(view, table, gone, arena, error));
    TRY(sql_catalog_forget_index(view, table, index, error));
    sql_table_remove(arena, changed, (struct sql_part){table->object.id, SQL_PART_INDEX, index});
    return sql_catalog_change_object(view, &changed->object, writers, error);
}
