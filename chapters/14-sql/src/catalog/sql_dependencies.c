/* sql_dependencies.c - see sql_dependencies.h. */
#include "sql_dependencies.h"

#include <stdlib.h>

#include "sql_ast_walk.h"
#include "sql_catalog_codec.h"
#include "sql_overload.h"
#include "sql_parser.h"

/* Has either a graph or a list. With a view, it can find objects that have no copy yet. */
struct collector {
    const struct sql_graph *graph;
    struct sql_catalog_view *view;
    struct sql_dependencies list;
    const struct sql_object *object;
    struct sql_part part; /* whose dependencies are being added */
    struct arena *arena;
    struct sql_error *error;
};

static int compare_ids(const void *id, const void *node) {
    uint64_t left = *(const uint64_t *)id,
             right = ((const struct sql_graph_node *)node)->object->id;
    return (left > right) - (left < right);
}

struct sql_graph_node *sql_graph_find(const struct sql_graph *graph, uint64_t id) {
    return bsearch(&id, graph->nodes, graph->count, sizeof(*graph->nodes), compare_ids);
}

static void begin(struct collector *c, enum sql_part_kind kind, uint32_t place) {
    c->part = (struct sql_part){c->object->id, kind, place};
}

static void add(struct collector *c, struct sql_part referenced, enum sql_strength strength) {
    struct sql_graph_node *node = c->graph ? sql_graph_find(c->graph, referenced.id) : NULL;
    struct sql_dependencies *list = node ? &node->dependents : &c->list;
    if (c->graph ? !node : referenced.id == c->object->id) return;
    for (size_t i = list->count; i-- > 0 && sql_part_contains(c->part, list->items[i].dependent);) {
        if (list->items[i].strength == strength &&
            sql_part_contains(list->items[i].referenced, referenced))
            return;
    }
    ARENA_GROW(c->arena, list->items, list->count);
    list->items[list->count++] = (struct sql_dependency){c->part, referenced, strength};
}

static void add_objects(struct collector *c, const uint64_t *ids, size_t count,
                        enum sql_strength strength) {
    for (size_t i = 0; i < count; i++)
        add(c, sql_whole(ids[i]), strength);
}

static void add_type(struct collector *c, enum sql_type type) {
    if (sql_type_enum(type))
        add(c, sql_whole(sql_table_id(sql_type_enum(type))), SQL_DEPENDS_EMBEDDED);
}

static void add_columns(struct collector *c, const struct sql_table *table, const uint32_t *ids,
                        size_t count, enum sql_strength strength) {
    for (size_t i = 0; i < count; i++) {
        for (uint32_t place = 0; place < table->column_count; place++) {
            if (table->columns[place].id == ids[i])
                add(c, (struct sql_part){table->object.id, SQL_PART_COLUMN, place}, strength);
        }
    }
}

/* Of all the parts of a table that use a column, only a generated column needs CASCADE. */
static void add_own_column(struct collector *c, uint32_t place) {
    if (!sql_is_relation(c->object)) return; /* a domain's column is no part of its own */
    add(c, (struct sql_part){c->object->id, SQL_PART_COLUMN, place},
        c->part.kind == SQL_PART_COLUMN ? SQL_DEPENDS_NORMAL : SQL_DEPENDS_AUTO);
}

/* ---- the rules of a table -------------------------------------------------------------------- */

/* `id` is 0 if the table has no copy of the object yet. */
static enum status add_named(struct collector *c, uint64_t id, const char *schema,
                             const char *name) {
    struct sql_catalog_name found = {.table_id = id};
    if (!schema || strcmp(schema, "pg_catalog") == 0 || strcmp(schema, "information_schema") == 0)
        return STATUS_OK;
    if (id == 0 && c->view) TRY(sql_catalog_read_name(c->view, schema, name, &found, c->error));
    add(c, sql_whole(found.table_id), SQL_DEPENDS_EMBEDDED);
    return STATUS_OK;
}

static enum status visit_name(void *arg, const struct ast_expr *node) {
    struct collector *c = arg;
    const struct sql_copies *copies = &c->object->copies;
    if (node->kind == AST_CAST && node->type->schema) {
        struct sql_enum_key key = {.schema = node->type->schema, .name = node->type->name};
        const struct sql_enum *type = sql_copies_find_type(copies, key);
        return add_named(c, type ? sql_table_id(type->type) : 0, key.schema, key.name);
    }
    /* A function may embed a domain, so a domain lists the functions of its default in `uses`. */
    if (node->kind != AST_CALL || !node->schema ||
        !sql_kind_may_embed(c->object->kind, AST_FUNCTION))
        return STATUS_OK;
    const RoutineDescriptor *copy =
        sql_find_pinned_copy(copies->routines, copies->routine_count, node);
    return add_named(c, copy ? copy->id : 0, node->schema,
                     sql_slot_key(c->arena, node->name, node->slot));
}

static bool visit_column(void *collector, struct sql_expr *node) {
    if (node->kind == SQL_EXPR_COLUMN) add_own_column(collector, node->column.index);
    return true;
}

static enum status collect_rule(struct collector *c, const struct sql_text *rule) {
    struct ast_expr *parsed;
    c->part = rule->part;
    if (c->graph && rule->bound)
        (void)sql_expr_walk(SQL_EDIT(struct sql_expr, *rule->bound), visit_column, c);
    if (c->part.kind == SQL_PART_DEFAULT) {
        const char *rest = *rule->text;
        add_own_column(c, c->part.place);
        if (!sql_is_relation(c->object)) begin(c, SQL_PART_WHOLE, 0);
        for (uint64_t id = sql_object_shape(c->object).columns[c->part.place].sequence_id; id != 0;
             id = sql_default_next_relation(&rest))
            add(c, sql_whole(id), SQL_DEPENDS_NORMAL);
    }
    if (!strchr(*rule->text, '.')) return STATUS_OK; /* it would qualify any type or function */
    TRY(sql_parse_expression(c->arena, slice_of_string(*rule->text), &parsed, c->error));
    return ast_expr_walk(parsed, visit_name, c);
}

/* ---- a descriptor ---------------------------------------------------------------------------- */

/* Does every index that can serve the foreign key have this INCLUDE column? */
static bool always_included(const struct sql_table *parent, const struct sql_foreign_key *key,
                            uint32_t place) {
    struct sql_table one = *parent;
    one.index_count = 1;
    for (; one.indexes < parent->indexes + parent->index_count; one.indexes++) {
        bool included = false;
        for (uint32_t i = 0; i < one.indexes->included_count; i++)
            included |= one.indexes->included[i] == place;
        if (!included && sql_catalog_referred_index(&one, key, NULL)) return false;
    }
    return true;
}

static void collect_keys(struct collector *c, const struct sql_table *table) {
    for (uint32_t i = table->key_name ? 0 : 1; i < table->index_count; i++) {
        const struct sql_index *index = &table->indexes[i];
        begin(c, SQL_PART_INDEX, i);
        for (uint32_t k = 0; k < index->column_count; k++)
            if (!index->columns[k].expression) add_own_column(c, index->columns[k].column);
        for (uint32_t k = 0; k < index->included_count; k++)
            add_own_column(c, index->included[k]);
    }
    for (uint32_t i = 0; i < table->foreign_key_count; i++) {
        const struct sql_foreign_key *key = &table->foreign_keys[i];
        const struct sql_graph_node *node = sql_graph_find(c->graph, key->parent_id);
        begin(c, SQL_PART_FOREIGN_KEY, i);
        add_columns(c, table, key->column_ids, key->column_count, SQL_DEPENDS_AUTO);
        if (!node) continue;
        const struct sql_table *parent = sql_object_table(node->object);
        const struct sql_index *index = sql_catalog_referred_index(parent, key, NULL);
        add_columns(c, parent, key->parent_column_ids, key->column_count, SQL_DEPENDS_NORMAL);
        if (!index) continue;
        bool replaceable = sql_catalog_referred_index(parent, key, index) != NULL;
        add(c,
            (struct sql_part){parent->object.id, SQL_PART_INDEX,
                              (uint32_t)(index - parent->indexes)},
            replaceable ? SQL_DEPENDS_REPLACEABLE : SQL_DEPENDS_NORMAL);
        for (uint32_t k = 0; replaceable && k < index->included_count; k++) {
            if (always_included(parent, key, index->included[k]))
                add(c, (struct sql_part){parent->object.id, SQL_PART_COLUMN, index->included[k]},
                    SQL_DEPENDS_NORMAL);
        }
    }
}

/* Release 0.12 let a domain own a sequence, which is then dropped with the whole domain. */
static void collect_owner(struct collector *c, const struct sql_table *sequence) {
    const struct sql_graph_node *owner =
        c->graph ? sql_graph_find(c->graph, sequence->owner_id) : NULL;
    const struct sql_table *table = owner ? sql_object_relation(owner->object) : NULL;
    const struct sql_table_column *column =
        table ? sql_table_public_column(table, sequence->owner_column_id) : NULL;
    bool identity =
        column && column->generation >= AST_IDENTITY && column->sequence_id == sequence->object.id;
    if (table)
        add_columns(c, table, &sequence->owner_column_id, 1,
                    identity ? SQL_DEPENDS_INTERNAL : SQL_DEPENDS_AUTO);
    else
        add(c, sql_whole(sequence->owner_id), SQL_DEPENDS_AUTO);
}

/* Only this and a kind's list_needs know where a descriptor refers to others. */
static enum status collect(struct collector *c) {
    const struct sql_object *object = c->object;
    const struct sql_table *table = sql_object_relation(object);
    struct sql_shape shape = sql_object_shape(object);
    struct sql_texts texts = sql_object_texts(c->arena, object);
    struct sql_needs needs = {0};
    begin(c, SQL_PART_WHOLE, 0);
    add_objects(c, object->uses, object->use_count, SQL_DEPENDS_NORMAL);
    if (table && table->owner_id != 0) collect_owner(c, table);
    if (sql_kind(object->kind)->list_needs)
        sql_kind(object->kind)->list_needs(c->arena, object, &needs);
    for (size_t i = 0; i < needs.count; i++)
        add(c, sql_whole(needs.items[i].id), needs.items[i].strength);
    for (uint32_t i = shape.column_count; i-- > 0;) { /* the order of PostgreSQL's messages */
        const struct sql_table_column *column = &shape.columns[i];
        if (table && !table->query) begin(c, SQL_PART_COLUMN, i);
        add_type(c, column->domain ? column->domain : column->type.type);
    }
    for (size_t i = 0; i < texts.count; i++)
        if (texts.items[i].form == SQL_TEXT_RULE) TRY(collect_rule(c, &texts.items[i]));
    if (table && c->graph) collect_keys(c, table);
    for (uint32_t i = 0; table && i < table->trigger_count; i++) {
        const TriggerDescriptor *trigger = table->triggers[i];
        begin(c, SQL_PART_TRIGGER, i);
        if (trigger->function_id != 0)
            add(c, sql_whole(trigger->function_id), SQL_DEPENDS_EMBEDDED);
        add_columns(c, table, trigger->update_of, trigger->n_update_of, SQL_DEPENDS_NORMAL);
        add_columns(c, table, trigger->condition_of, trigger->n_condition_of, SQL_DEPENDS_NORMAL);
        add_objects(c, trigger->uses, trigger->n_uses, SQL_DEPENDS_WEAK);
    }
    return sql_arena_check(c->arena, c->error);
}

enum status sql_graph_build(struct arena *arena, struct sql_catalog_objects tables,
                            struct sql_graph *out, struct sql_error *error) {
    static const struct sql_schema public = {.object.kind = AST_SCHEMA,
                                             .object.id = SQL_PUBLIC_SCHEMA_ID,
                                             .object.schema = "",
                                             .object.name = "public"};
    const struct sql_object **schemas =
        ARENA_ARRAY(arena, const struct sql_object *, tables.count + 1);
    size_t schema_count = 0;
    out->count = tables.count + 1;
    out->nodes = ARENA_ARRAY(arena, struct sql_graph_node, out->count);
    for (size_t i = 0; i < out->count; i++) {
        const struct sql_object *object = out->nodes[i].object =
            i < tables.count ? tables.items[i] : &public.object;
        assert(i == 0 || out->nodes[i - 1].object->id <= object->id);
        if (object->kind == AST_SCHEMA) schemas[schema_count++] = object;
    }
    for (size_t i = 0; i < tables.count; i++) {
        struct collector c = {
            .graph = out, .object = tables.items[i], .arena = arena, .error = error};
        begin(&c, SQL_PART_WHOLE, 0);
        for (size_t s = 0; s < schema_count; s++) {
            if (strcmp(schemas[s]->name, c.object->schema) == 0)
                add(&c, sql_whole(schemas[s]->id), SQL_DEPENDS_NORMAL);
        }
        (void)pace_step(arena_pace(arena), schema_count + sql_object_shape(c.object).column_count);
        TRY(collect(&c));
    }
    return STATUS_OK;
}

enum status sql_object_needs(struct arena *arena, const struct sql_object *object,
                             struct sql_dependencies *out, struct sql_error *error) {
    struct collector c = {.object = object, .arena = arena, .error = error};
    enum status status = collect(&c);
    *out = c.list;
    return status;
}

/* ---- embedded copies ------------------------------------------------------------------------- */

static enum status embed(struct collector *c, struct sql_object *user, uint64_t id) {
    struct sql_enum_key key = {.type = (enum sql_type)sql_table_oid(id)};
    const struct sql_object *used;
    if (sql_object_find_routine(user, id) || sql_copies_find_type(&user->copies, key))
        return STATUS_OK;
    TRY(sql_catalog_read_object(c->view->txn, id, c->arena, &used, c->error));
    if (!sql_kind_may_embed(user->kind, used->kind)) return STATUS_NOT_FOUND;
    sql_kind(used->kind)->embed(c->arena, used, &user->copies);
    return STATUS_OK;
}

enum status sql_catalog_link(struct sql_catalog_view *view, struct arena *arena,
                             struct sql_object *object, struct sql_dependencies *out,
                             struct sql_error *error) {
    struct collector c = {.view = view, .object = object, .arena = arena, .error = error};
    enum status status = collect(&c);
    *out = c.list;
    object->copies = (struct sql_copies){0};
    for (size_t i = 0; i < out->count && status == STATUS_OK; i++) {
        if (out->items[i].strength == SQL_DEPENDS_EMBEDDED)
            status = embed(&c, object, out->items[i].referenced.id);
    }
    return status == STATUS_NOT_FOUND ? sql_error_from_status(error, STATUS_CONFLICT) : status;
}
