/* sql_binder_reference.c - FOREIGN KEY: which columns refer to which, and whether they can. */
#include "sql_binder_internal.h"

/* The table itself, if the key refers to the one that is being made. */
static enum status find_parent(struct binder *binder, const struct ast_relation *name,
                               const struct sql_table *table, const struct sql_table **out) {
    struct ast_relation unplaced = *name;
    unplaced.position = 0;
    *out = table;
    bool itself = strcmp(name->name, table->object.name) == 0 &&
                  (name->schema == NULL || strcmp(name->schema, table->object.schema) == 0);
    if (itself) return STATUS_OK;
    TRY(bind_table(binder, &unplaced, out));
    if ((*out)->object.kind == AST_TABLE) return STATUS_OK;
    return sql_error_set(binder->error, SQLSTATE_WRONG_OBJECT_TYPE,
                         "referenced relation \"%s\" is not a table", name->name);
}

static enum status find_columns(struct binder *binder, const struct sql_table *table,
                                const struct ast_names *names, uint32_t *places) {
    for (size_t i = 0; i < names->count; i++) {
        int place = sql_table_find_column(table, names->items[i]);
        if (place < 0) {
            return sql_error_set(
                binder->error, SQLSTATE_UNDEFINED_COLUMN,
                "column \"%s\" referenced in foreign key constraint does not exist",
                names->items[i]);
        }
        places[i] = (uint32_t)place;
    }
    return STATUS_OK;
}

/* Without a list the primary key is meant. */
static enum status take_primary_key(struct binder *binder, const struct sql_table *parent,
                                    uint32_t *places, size_t *count) {
    const struct sql_index *primary = parent->key_name != NULL ? &parent->indexes[0] : NULL;
    for (uint32_t i = 0; i < parent->index_count; i++) {
        if (parent->indexes[i].primary) primary = &parent->indexes[i];
    }
    if (primary == NULL) {
        return sql_error_set(binder->error, SQLSTATE_UNDEFINED_OBJECT,
                             "there is no primary key for referenced table \"%s\"",
                             parent->object.name);
    }
    *count = primary->column_count;
    for (uint32_t i = 0; i < primary->column_count; i++)
        places[i] = primary->columns[i].column;
    return STATUS_OK;
}

/* Are these the columns of a unique index, in any order? */
static bool is_unique(const struct sql_table *table, const uint32_t *places, size_t count) {
    for (uint32_t i = 0; i < table->index_count; i++) {
        const struct sql_index *index = &table->indexes[i];
        size_t found = 0;
        if (!index->unique || index->predicate != NULL || index->column_count != count) continue;
        for (uint32_t c = 0; c < count; c++) {
            for (size_t p = 0; p < count; p++)
                found +=
                    index->columns[c].expression == NULL && index->columns[c].column == places[p];
        }
        if (found == count && index->state == SQL_PUBLIC) return true;
    }
    return false;
}

static const char *choose_name(struct binder *binder, const struct sql_table *table,
                               const struct ast_constraint *constraint) {
    const char *columns = constraint->columns.items[0];
    const char *label = "fkey";
    for (size_t i = 1; i < constraint->columns.count; i++)
        columns = arena_printf(binder->arena, "%s_%s", columns, constraint->columns.items[i]);
    for (unsigned pass = 1;; pass++) {
        const char *name = bind_object_name(binder, table->object.name, columns, label);
        if (sql_table_find_foreign_key(table, name) < 0) return name;
        label = arena_printf(binder->arena, "fkey%u", pass);
    }
}

enum status sql_check_reference(struct arena *arena, const char *name,
                                const struct sql_table_column *child,
                                const struct sql_table_column *parent, struct sql_error *error) {
    struct sql_resolved ignored;
    struct sql_error why;
    enum sql_type type = parent->type.type;
    if (sql_resolve_operator(SLICE_LITERAL("="), &type, child->type.type, 0, &ignored, &why) ==
        STATUS_OK)
        return STATUS_OK;
    (void)sql_error_set(error, SQLSTATE_DATATYPE_MISMATCH,
                        "foreign key constraint \"%s\" cannot be implemented", name);
    sql_error_detail(error, "Key columns \"%s\" and \"%s\" are of incompatible types: %s and %s.",
                     child->name, parent->name,
                     sql_type_format(arena, child->type.type, child->type.typmod),
                     sql_type_format(arena, type, parent->type.typmod));
    return STATUS_INVALID;
}

const char *sql_reference_cast(enum sql_type child, enum sql_type parent) {
    if (child == parent || !sql_find_cast(child, parent, SQL_CAST_IMPLICIT)) return NULL;
    return parent == SQL_FLOAT4 ? "float4" : parent == SQL_BPCHAR ? "bpchar" : NULL;
}

/* No action may write to a generated column. */
static enum status check_generated(struct binder *binder, const struct sql_foreign_key *key) {
    bool on_update = key->on_update != AST_NO_ACTION && key->on_update != AST_RESTRICT;
    if (!on_update && key->on_delete != AST_SET_NULL && key->on_delete != AST_SET_DEFAULT)
        return STATUS_OK;
    return sql_error_set(
        binder->error, SQLSTATE_SYNTAX_ERROR,
        "invalid ON %s action for foreign key constraint containing generated column",
        on_update ? "UPDATE" : "DELETE");
}

static enum status match_columns(struct binder *binder, const struct ast_constraint *constraint,
                                 const struct sql_table *table, const struct sql_table *parent,
                                 struct sql_foreign_key *key) {
    size_t count = constraint->columns.count;
    size_t parent_count = constraint->referenced.count;
    uint32_t *places = ARENA_ARRAY(binder->arena, uint32_t, count);
    uint32_t *parent_places =
        ARENA_ARRAY(binder->arena, uint32_t, parent_count + parent->column_count);
    TRY(find_columns(binder, table, &constraint->columns, places));
    if (parent_count == 0)
        TRY(take_primary_key(binder, parent, parent_places, &parent_count));
    else
        TRY(find_columns(binder, parent, &constraint->referenced, parent_places));
    if (constraint->referenced.count > 0 && !is_unique(parent, parent_places, parent_count)) {
        return sql_error_set(binder->error, "42830",
                             "there is no unique constraint matching given keys for referenced "
                             "table \"%s\"",
                             parent->object.name);
    }
    if (count != parent_count) {
        return sql_error_set(binder->error, "42830",
                             "number of referencing and referenced columns for foreign key "
                             "disagree");
    }
    for (size_t i = 0; i < count; i++) {
        const struct sql_table_column *column = &parent->columns[parent_places[i]];
        if (table->columns[places[i]].generation == AST_STORED) TRY(check_generated(binder, key));
        TRY(sql_check_reference(binder->arena, key->name, &table->columns[places[i]], column,
                                binder->error));
        places[i] = table->columns[places[i]].id;
        parent_places[i] = column->id;
    }
    key->column_ids = places;
    key->parent_column_ids = parent_places;
    key->column_count = (uint32_t)count;
    return STATUS_OK;
}

enum status bind_foreign_key(struct binder *binder, const struct ast_constraint *constraint,
                             struct sql_table *table) {
    const struct sql_table *parent = NULL;
    struct sql_foreign_key key = {.name = constraint->name,
                                  .on_update = constraint->on_update,
                                  .on_delete = constraint->on_delete,
                                  .deferrable = constraint->deferrable,
                                  .deferred = constraint->deferred,
                                  .not_valid = constraint->not_valid && table->object.id != 0};
    TRY(find_parent(binder, &constraint->references, table, &parent));
    if (key.name == NULL) key.name = choose_name(binder, table, constraint);
    TRY(match_columns(binder, constraint, table, parent, &key));
    key.parent_id = parent->object.id;
    struct sql_foreign_key *keys =
        ARENA_ARRAY(binder->arena, struct sql_foreign_key, table->foreign_key_count + 1);
    for (uint32_t i = 0; i < table->foreign_key_count; i++)
        keys[i] = table->foreign_keys[i];
    keys[table->foreign_key_count++] = key;
    table->foreign_keys = keys;
    return STATUS_OK;
}
