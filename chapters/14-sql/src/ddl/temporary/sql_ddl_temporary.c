/* sql_ddl_temporary.c - drops the temporary objects of sessions that have ended.
 *
 * Their descriptors are read once, to find the dependencies. They are then dropped in slices, each
 * in a transaction of its own, newest first. A slice includes everything that depends on its
 * objects, so the catalog is consistent after each. */
#include "sql_ddl_temporary.h"

#include <stdlib.h>

#include "sql_ddl_global.h"

enum { SLICE_OBJECTS = 200 };
#define TRANSACTION_LIMIT_NS (30 * NS_PER_S)

struct cleanup {
    struct sql_server *server;
    sql_schema_filter *is_abandoned;
    const struct sql_ended_schema *ended;
    struct arena arena;
    struct sql_graph graph; /* `dropped`: by an earlier slice, or in the current one */
    struct sql_catalog_ids slice;
    uint64_t database_id; /* of the slice */
};

static bool is_doomed(const struct cleanup *cleanup, const struct sql_object *object) {
    return cleanup->is_abandoned(cleanup->server, sql_object_schema(object));
}

static enum status in_transaction(struct cleanup *cleanup,
                                  enum status (*run)(struct cleanup *, struct ddl *)) {
    const struct sql_server_options *options = &cleanup->server->options;
    struct request request = request_init(env_deadline_ns(options->env, TRANSACTION_LIMIT_NS));
    struct sql_catalog_view view;
    struct sql_catalog_pins pins = {0};
    struct sql_error error;
    struct arena arena = {0};
    struct txn *txn = txn_begin(options->txns, &request);
    sql_catalog_view_init(&view, cleanup->server->catalog);
    sql_catalog_view_begin(&view, txn);
    view.pins = &pins;
    struct ddl ddl = {.catalog = &view, .arena = &arena, .error = &error}; /* has no context */
    enum status status = run(cleanup, &ddl);
    if (status == STATUS_OK) status = txn_commit(txn, NULL);
    sql_catalog_view_end(&view);
    txn_free(txn);
    sql_catalog_pins_release(&pins);
    arena_deinit(&arena);
    return status;
}

/* ---- finding the objects --------------------------------------------------------------------- */

/* Appends the schema and its objects. Its creation may have been rolled back. */
static enum status read_schema(struct ddl *ddl, const struct sql_ended_schema *schema,
                               struct arena *arena, struct sql_catalog_objects *out) {
    struct sql_catalog_name own;
    struct sql_catalog_names names;
    ddl->catalog->database_id = schema->database_id;
    enum status status = sql_catalog_look_up(ddl->catalog, "", schema->name, &own, ddl->error);
    if (status != STATUS_OK) return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    TRY(sql_catalog_list_some(ddl->catalog, schema->name, 0, ddl->arena, &names, ddl->error));
    struct sql_catalog_ids ids = {.items = ARENA_ARRAY(ddl->arena, uint64_t, names.count + 1)};
    ids.items[ids.count++] = own.table_id;
    for (size_t i = 0; i < names.count; i++) {
        if (names.items[i].what.index_id == 0)
            ids.items[ids.count++] = names.items[i].what.table_id;
    }
    return sql_catalog_read_some(ddl->catalog, ids, arena, out, ddl->error);
}

static int compare_ids(const void *a, const void *b) {
    uint64_t left = (*(const struct sql_object *const *)a)->id;
    uint64_t right = (*(const struct sql_object *const *)b)->id;
    return (left > right) - (left < right);
}

static enum status read_graph(struct cleanup *cleanup, struct ddl *ddl) {
    struct sql_catalog_objects all = {0};
    ddl->catalog->loose = true;
    for (const struct sql_ended_schema *schema = cleanup->ended; schema; schema = schema->next)
        TRY(read_schema(ddl, schema, &cleanup->arena, &all));
    bool is_shared = false; /* see share_schema in sql_catalog_change.c */
    for (size_t i = 0; i < all.count; i++)
        is_shared |= all.items[i]->kind == AST_SCHEMA && all.items[i]->version > 1;
    if (!cleanup->ended || is_shared)
        TRY(sql_catalog_read_cluster(ddl->catalog, &cleanup->arena, &all, ddl->error));
    if (all.count > 1) qsort(all.items, all.count, sizeof(struct sql_object *), compare_ids);
    return sql_graph_build(&cleanup->arena, all, &cleanup->graph, ddl->error);
}

/* ---- dropping them --------------------------------------------------------------------------- */

static void add_with_dependents(struct cleanup *cleanup, struct sql_graph_node *first) {
    struct sql_catalog_ids *slice = &cleanup->slice;
    first->dropped = true;
    slice->items[slice->count++] = first->object->id;
    for (size_t next = slice->count - 1; next < slice->count; next++) {
        struct sql_dependencies edges =
            sql_graph_find(&cleanup->graph, slice->items[next])->dependents;
        for (size_t i = 0; i < edges.count; i++) {
            struct sql_graph_node *node =
                sql_graph_find(&cleanup->graph, edges.items[i].dependent.id);
            if (!node->dropped) slice->items[slice->count++] = node->object->id;
            node->dropped = true;
        }
    }
}

/* Reads the descriptors again, because earlier slices and other nodes may have changed them. */
static enum status drop_slice(struct cleanup *cleanup, struct ddl *ddl) {
    struct sql_catalog_objects tables = {0};
    struct sql_graph graph;
    struct ddl_drop drop = {.mode = DDL_CLEAN_UP};
    ddl->catalog->database_id = cleanup->database_id;
    TRY(sql_catalog_read_some(ddl->catalog, cleanup->slice, ddl->arena, &tables, ddl->error));
    cleanup->slice.count = 0;
    for (size_t i = 0; i < tables.count; i++) {
        if (is_doomed(cleanup, tables.items[i]))
            ddl_drop_add(ddl, &drop, sql_whole(tables.items[i]->id));
        else /* it may lose more to a later slice */
            sql_graph_find(&cleanup->graph, tables.items[i]->id)->dropped = false;
    }
    TRY(sql_graph_build(ddl->arena, tables, &graph, ddl->error));
    return ddl_drop_parts(ddl, &graph, &drop);
}

static enum status drop_all(struct cleanup *cleanup) {
    struct sql_catalog_ids *slice = &cleanup->slice;
    TRY(in_transaction(cleanup, read_graph));
    slice->items = ARENA_ARRAY(&cleanup->arena, uint64_t, cleanup->graph.count);
    for (size_t i = cleanup->graph.count; i-- > 0;) {
        struct sql_graph_node *node = &cleanup->graph.nodes[i];
        if (node->dropped || !is_doomed(cleanup, node->object)) continue;
        if (slice->count >= SLICE_OBJECTS ||
            (slice->count > 0 && node->object->database_id != cleanup->database_id))
            TRY(in_transaction(cleanup, drop_slice));
        cleanup->database_id = node->object->database_id;
        add_with_dependents(cleanup, node);
    }
    return slice->count > 0 ? in_transaction(cleanup, drop_slice) : STATUS_OK;
}

enum status sql_ddl_drop_temporary(struct sql_server *server, const struct sql_ended_schema *ended,
                                   sql_schema_filter *is_abandoned) {
    struct cleanup cleanup = {.server = server, .is_abandoned = is_abandoned, .ended = ended};
    enum status status = drop_all(&cleanup);
    arena_deinit(&cleanup.arena);
    return status;
}
