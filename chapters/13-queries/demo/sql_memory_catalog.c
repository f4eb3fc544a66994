/* sql_memory_catalog.c - see sql_memory_catalog.h. */
#include "sql_memory_catalog.h"

#include "mem.h"
#include "sql_binder.h"
#include "sql_parser.h"

static enum status find_table(void *context, const char *schema, const char *name,
                              const struct sql_object **out, struct sql_error *error) {
    const struct sql_memory_catalog *catalog = context;
    (void)error;
    if (schema && strcmp(schema, "public") != 0) return STATUS_NOT_FOUND;
    for (size_t i = 0; i < catalog->count; i++) {
        if (strcmp(catalog->tables[i]->object.name, name) != 0) continue;
        *out = &catalog->tables[i]->object;
        return STATUS_OK;
    }
    return STATUS_NOT_FOUND;
}

void sql_memory_catalog_init(struct sql_memory_catalog *catalog) {
    *catalog = (struct sql_memory_catalog){.catalog = {catalog, find_table}};
    arena_init(&catalog->arena, 0);
}

void sql_memory_catalog_deinit(struct sql_memory_catalog *catalog) {
    mem_free(catalog->tables);
    arena_deinit(&catalog->arena);
}

static void add_table(struct sql_memory_catalog *catalog, struct sql_table *table) {
    table->object.id = catalog->count + 1;
    MEM_GROW(catalog->tables, catalog->count, catalog->capacity);
    catalog->tables[catalog->count++] = table;
}

/* The table's place is taken by one that has an index more. */
static void add_index(struct sql_memory_catalog *catalog, const struct sql_table *table,
                      const struct sql_index *index) {
    struct sql_table *changed = arena_dup(&catalog->arena, table, sizeof(*table));
    struct sql_index *indexes =
        ARENA_ARRAY(&catalog->arena, struct sql_index, table->index_count + 1);
    memcpy(indexes, table->indexes, sizeof(*indexes) * table->index_count);
    indexes[changed->index_count] = *index;
    indexes[changed->index_count++].id = changed->next_index_id++;
    changed->indexes = indexes;
    catalog->tables[table->object.id - 1] = changed;
}

static enum status create(struct sql_memory_catalog *catalog, const struct ast_statement *statement,
                          struct sql_error *error) {
    struct sql_build build = {.arena = &catalog->arena};
    struct bound_statement *bound;
    const struct sql_object *present;
    if (statement->kind != AST_CREATE_TABLE && statement->kind != AST_CREATE_INDEX)
        return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "only CREATE changes a catalog in memory");
    TRY(sql_bind(&build, &catalog->catalog, statement, &bound, error));
    if (statement->kind == AST_CREATE_INDEX) {
        add_index(catalog, bound->create_index->table, &bound->create_index->index);
        return STATUS_OK;
    }
    struct sql_table *table = bound->create_table->table;
    if (find_table(catalog, NULL, table->object.name, &present, error) == STATUS_OK) {
        if (bound->create_table->if_not_exists) return STATUS_OK;
        return sql_error_set_at(error, bound->create_table->position, SQLSTATE_DUPLICATE_TABLE,
                                "relation \"%s\" already exists", table->object.name);
    }
    add_table(catalog, table);
    return STATUS_OK;
}

enum status sql_memory_catalog_create(struct sql_memory_catalog *catalog, struct slice ddl,
                                      struct sql_error *error) {
    struct ast_script script;
    struct slice text = arena_dup_slice(&catalog->arena, ddl); /* the trees borrow from it */
    TRY(sql_parse(&catalog->arena, text, &script, error));
    for (size_t i = 0; i < script.count; i++)
        TRY(create(catalog, script.statements[i], error));
    return STATUS_OK;
}
