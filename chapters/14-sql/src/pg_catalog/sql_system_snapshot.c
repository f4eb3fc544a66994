/* sql_system_snapshot.c - the descriptors from which a statement's catalog rows are computed.
 *
 * A lookup by OID or by name reads a partial snapshot: the objects asked for, and those that their
 * descriptions mention. A scan, or a statement with many lookups, reads the complete one. */
#include <stdlib.h>
#include <utlist.h>

#include "codec.h"
#include "mem.h"
#include "sql_dependents.h"
#include "sql_parts.h"
#include "sql_system_globals.h"
#include "txn_history.h"
#include "txn_locks.h"

/* Beyond these, one pass over the catalog is cheaper than more round trips. */
enum { LOOKUPS_MAX = 64, NAME_READS_MAX = 256, LISTED_NAMES_MAX = 64, DEPENDENTS_MAX = 256 };

/* ---- relations and constraints --------------------------------------------------------------- */

uint32_t system_index_oid(uint64_t table_id, uint32_t index_id) {
    return sql_table_oid(table_id) + index_id % 256;
}

static void add_relations(struct sql_system *system, struct system_relation **relations,
                          const struct sql_table *table) {
    for (uint32_t i = 0; i <= table->index_count; i++) {
        const struct sql_index *index = i == 0 ? NULL : &table->indexes[i - 1];
        /* The hidden key, the copy that REINDEX builds and a system table's index are not shown. */
        if (index != NULL &&
            (index->name == NULL || index->replaces || sql_system_is(&table->object)))
            continue;
        ARENA_GROW(&system->arena, *relations, system->relation_count);
        (*relations)[system->relation_count++] = (struct system_relation){
            .oid = index == NULL ? sql_table_oid(table->object.id)
                                 : system_index_oid(table->object.id, index->id),
            .name = index == NULL ? table->object.name : index->name,
            .table = table,
            .index = index};
    }
}

static void add_constraint(struct sql_system *system, struct system_constraint **constraints,
                           struct system_constraint constraint) {
    ARENA_GROW(&system->arena, *constraints, system->constraint_count);
    (*constraints)[system->constraint_count++] = constraint;
}

/* Those without an index have OIDs from behind the last one of the table's indexes. */
static void add_constraints(struct sql_system *system, struct system_constraint **constraints,
                            const struct sql_object *object) {
    const struct sql_table *table = sql_object_relation(object);
    struct sql_shape shape = sql_object_shape(object);
    uint32_t last = sql_table_oid(object->id) + 255;
    for (uint32_t i = 0; table && i < table->index_count; i++) {
        const struct sql_index *index = &table->indexes[i];
        if (!index->constraint || index->state != SQL_PUBLIC) continue;
        add_constraint(
            system, constraints,
            (struct system_constraint){.oid = system_index_oid(table->object.id, index->id),
                                       .name = index->name,
                                       .type = i == 0 ? "p" : "u",
                                       .object = object,
                                       .index = index});
    }
    for (uint32_t i = 0; i < shape.check_count; i++) {
        const struct sql_table_check *check = &shape.checks[i];
        if (check->state != SQL_PUBLIC) continue;
        add_constraint(
            system, constraints,
            (struct system_constraint){
                .oid = last--, .name = check->name, .type = "c", .object = object, .check = check});
    }
    for (uint32_t i = 0; table && i < table->foreign_key_count; i++) {
        const struct sql_foreign_key *key = &table->foreign_keys[i];
        if (key->state != SQL_PUBLIC) continue;
        add_constraint(
            system, constraints,
            (struct system_constraint){
                .oid = last--, .name = key->name, .type = "f", .object = object, .key = key});
    }
}

/* Of relations and constraints, both of which begin with it. */
static int compare_oids(const void *a, const void *b) {
    uint32_t left = *(const uint32_t *)a;
    uint32_t right = *(const uint32_t *)b;
    return (left > right) - (left < right);
}

const struct system_relation *system_find_relation(const struct sql_system *system, uint32_t oid) {
    if (!system->relations) return NULL;
    return bsearch(&oid, system->relations, system->relation_count, sizeof(*system->relations),
                   compare_oids);
}

const struct system_constraint *system_find_constraint(const struct sql_system *system,
                                                       uint32_t oid) {
    if (!system->constraints) return NULL;
    return bsearch(&oid, system->constraints, system->constraint_count,
                   sizeof(*system->constraints), compare_oids);
}

static int compare_names(const void *a, const void *b) {
    const struct system_relation *left = a, *right = b;
    int order = strcmp(left->name, right->name);
    return order != 0 ? order : strcmp(left->table->object.schema, right->table->object.schema);
}

bool system_has_relation(const struct sql_system *system, const char *schema, const char *name) {
    struct system_relation key = {.name = name,
                                  .table = &(struct sql_table){.object.schema = schema}};
    return system->by_name &&
           bsearch(&key, system->by_name, system->relation_count, sizeof key, compare_names);
}

/* `stored` is in order of ids. */
static void arrange(struct sql_system *system, struct sql_catalog_objects stored,
                    bool with_built_in) {
    struct system_relation *relations = NULL;
    struct system_constraint *constraints = NULL;
    for (size_t i = 0; with_built_in && system_table_at(system->context, i); i++)
        add_relations(system, &relations, system_table_at(system->context, i));
    for (size_t i = 0; i < stored.count; i++) {
        const struct sql_object *object = stored.items[i];
        if (object->kind == AST_SCHEMA) {
            ARENA_GROW(&system->arena, system->schemas, system->schema_count);
            system->schemas[system->schema_count++] = object;
        } else if (sql_object_routine(object)) {
            ARENA_GROW(&system->arena, system->functions, system->function_count);
            system->functions[system->function_count++] = sql_object_function(object);
        } else if (sql_object_type(object)) {
            ARENA_GROW(&system->arena, system->types, system->type_count);
            system->types[system->type_count++] = object;
        } else if (sql_is_relation(object)) {
            add_relations(system, &relations, sql_object_table(object));
        }
        add_constraints(system, &constraints, object);
    }
    if (relations) {
        struct system_relation *by_name =
            arena_dup(&system->arena, relations, system->relation_count * sizeof(*relations));
        qsort(relations, system->relation_count, sizeof(*relations), compare_oids);
        qsort(by_name, system->relation_count, sizeof(*by_name), compare_names);
        system->by_name = by_name;
    }
    if (constraints)
        qsort(constraints, system->constraint_count, sizeof(*constraints), compare_oids);
    system->stored = stored;
    system->relations = relations;
    system->constraints = constraints;
}

/* ---- partial snapshots ----------------------------------------------------------------------- */

struct loader {
    struct sql_system *system;
    struct sql_catalog_view *catalog;
    struct sql_catalog_ids wanted;
    size_t read_count; /* of `wanted` */
    struct sql_catalog_objects tables;
    bool with_built_in;
    struct sql_error *error;
};

static bool has_id(struct sql_catalog_ids ids, uint64_t id) {
    for (size_t i = 0; i < ids.count; i++) {
        if (ids.items[i] == id) return true;
    }
    return false;
}

/* An index, a constraint and an array type have OIDs just above that of their descriptor. */
static uint64_t descriptor_id(int64_t oid) { return sql_table_id((uint32_t)oid & ~UINT32_C(255)); }

static void want(struct loader *loader, uint64_t id) {
    if (id == 0 || has_id(loader->wanted, id)) return;
    ARENA_GROW(&loader->system->arena, loader->wanted.items, loader->wanted.count);
    loader->wanted.items[loader->wanted.count++] = id;
}

static enum status want_named(struct loader *loader, const char *schema, const char *name) {
    struct sql_catalog_name found;
    enum status status = sql_catalog_look_up(loader->catalog, schema, name, &found, loader->error);
    if (status == STATUS_OK) want(loader, found.table_id);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static enum status read_wanted(struct loader *loader) {
    if (loader->read_count == loader->wanted.count) return STATUS_OK;
    struct sql_catalog_ids unread = {loader->wanted.items + loader->read_count,
                                     loader->wanted.count - loader->read_count};
    loader->read_count = loader->wanted.count;
    return sql_catalog_read_listed(loader->catalog, unread, &loader->system->arena, &loader->tables,
                                   loader->error);
}

/* In every schema. The name of an array type is that of its element after underscores. */
static enum status want_everywhere(struct loader *loader, const struct sql_catalog_names *schemas,
                                   struct slice text) {
    if (text.len > SQL_NAME_MAX + 1) return STATUS_OK;
    const char *name = arena_string(&loader->system->arena, text);
    for (size_t i = 0; i <= schemas->count; i++) {
        const char *schema = i < schemas->count ? schemas->items[i].name : "public";
        TRY(want_named(loader, schema, name));
        for (const char *rest = name; *rest == '_'; rest++)
            TRY(want_named(loader, schema, rest + 1));
    }
    return STATUS_OK;
}

static enum status want_between(struct loader *loader, const struct sql_catalog_names *schemas,
                                const char *low, const char *high) {
    struct sql_catalog_names names = {0};
    for (size_t i = 0; i <= schemas->count && names.count < LISTED_NAMES_MAX; i++) {
        const char *schema = i < schemas->count ? schemas->items[i].name : "public";
        TRY(sql_catalog_list_between(loader->catalog, schema, low, high, LISTED_NAMES_MAX,
                                     &loader->system->arena, &names, loader->error));
    }
    if (names.count >= LISTED_NAMES_MAX) loader->system->scope = SYSTEM_ALL;
    for (size_t i = 0; names.count < LISTED_NAMES_MAX && i < names.count; i++)
        want(loader, names.items[i].what.table_id);
    return STATUS_OK;
}

static enum status want_names(struct loader *loader, const struct sql_catalog_names *schemas,
                              const struct system_lookup *lookup) {
    struct arena *arena = &loader->system->arena;
    for (size_t i = 0; i < lookup->count; i++)
        if (lookup->scope != SYSTEM_BY_NAME && lookup->values[i].text.len > SQL_NAME_MAX + 1)
            loader->system->scope = SYSTEM_ALL; /* too long for a key */
    if (loader->system->scope == SYSTEM_BY_NAME_RANGE)
        return want_between(loader, schemas, arena_string(arena, lookup->values[0].text),
                            arena_string(arena, lookup->values[1].text));
    for (size_t i = 0; loader->system->scope == SYSTEM_BY_NAME && i < lookup->count; i++)
        TRY(want_everywhere(loader, schemas, lookup->values[i].text));
    for (size_t i = 0; loader->system->scope == SYSTEM_BY_FUNCTION && i < lookup->count; i++) {
        const char *key = sql_routine_key(arena, arena_string(arena, lookup->values[i].text));
        /* The key of an overload ends with the digits of its slot, which sort before a colon. */
        TRY(want_between(loader, schemas, key, arena_printf(arena, "%s:", key)));
    }
    return STATUS_OK;
}

static enum status want_by_schema(struct loader *loader, const struct system_lookup *lookup) {
    struct sql_catalog_names schemas;
    TRY(sql_catalog_list_some(loader->catalog, "", 0, &loader->system->arena, &schemas,
                              loader->error));
    for (size_t i = 0; lookup->scope == SYSTEM_SCHEMAS && i < schemas.count; i++)
        want(loader, schemas.items[i].what.table_id);
    if (lookup->count * schemas.count > NAME_READS_MAX) loader->system->scope = SYSTEM_ALL;
    loader->with_built_in = true;
    return want_names(loader, &schemas, lookup);
}

/* The OID of a default is eight times that of its table, modulo 2^32, plus its column's ID. */
static void want_tables_of_default(struct loader *loader, int64_t oid) {
    for (int64_t overflow = 0; overflow < 8; overflow++)
        want(loader, descriptor_id((oid + (overflow << 32)) / 8));
}

/* The subjects' schemas and the parents of their foreign keys are wanted later in any case. */
static enum status want_needed(struct loader *loader) {
    for (size_t i = 0; i < loader->tables.count; i++) {
        struct sql_dependencies needed;
        TRY(sql_object_needs(&loader->system->arena, loader->tables.items[i], &needed,
                             loader->error));
        for (size_t n = 0; n < needed.count; n++)
            want(loader, needed.items[n].referenced.id);
    }
    return STATUS_OK;
}

/* A built-in OID may be that of the schema public. */
static enum status want_dependents(struct loader *loader, struct sql_catalog_ids of) {
    struct sql_catalog_ids ids = {0};
    bool may_be_schema = loader->with_built_in;
    for (size_t i = 0; i < loader->tables.count; i++)
        may_be_schema |= loader->tables.items[i]->kind == AST_SCHEMA;
    enum status status =
        may_be_schema
            ? STATUS_NOT_FOUND
            : sql_dependents_list(loader->catalog, of, &loader->system->arena, &ids, loader->error);
    if (status == STATUS_NOT_FOUND || ids.count > DEPENDENTS_MAX)
        loader->system->scope = SYSTEM_ALL;
    for (size_t i = 0; loader->system->scope != SYSTEM_ALL && i < ids.count; i++)
        want(loader, ids.items[i]);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static enum status read_subjects(struct loader *loader, const struct system_lookup *lookup) {
    enum system_scope scope = lookup->scope;
    if (scope == SYSTEM_SCHEMAS || scope == SYSTEM_BY_NAME || scope == SYSTEM_BY_NAME_RANGE ||
        scope == SYSTEM_BY_FUNCTION) {
        TRY(want_by_schema(loader, lookup));
        return read_wanted(loader);
    }
    for (size_t i = 0; i < lookup->count; i++) {
        want(loader, descriptor_id(lookup->values[i].integer));
        loader->with_built_in |= descriptor_id(lookup->values[i].integer) == 0;
        if (scope == SYSTEM_WITH_NEEDED) want_tables_of_default(loader, lookup->values[i].integer);
    }
    TRY(read_wanted(loader));
    if (scope == SYSTEM_WITH_NEEDED) TRY(want_needed(loader));
    if (scope == SYSTEM_WITH_DEPENDENTS) TRY(want_dependents(loader, loader->wanted));
    if (scope == SYSTEM_TYPES) {
        uint64_t id = sql_dependents_types_id(loader->catalog->database_id);
        TRY(want_dependents(loader, (struct sql_catalog_ids){&id, 1}));
    }
    bool with_children = scope == SYSTEM_BY_PARENT || scope == SYSTEM_WITH_DEPENDENTS;
    for (size_t i = 0; with_children && i < loader->tables.count; i++) {
        const struct sql_table *table = sql_object_relation(loader->tables.items[i]);
        for (uint32_t r = 0; table && r < table->referrer_count; r++)
            want(loader, table->referrers[r]);
    }
    return read_wanted(loader);
}

static enum status want_mentioned(struct loader *loader, const struct sql_object *object) {
    const struct sql_table *table = sql_object_relation(object);
    struct sql_shape shape = sql_object_shape(object);
    const RoutineDescriptor *function = sql_object_routine(object);
    if (object->kind != AST_SCHEMA && strcmp(object->schema, "public") != 0)
        TRY(want_named(loader, "", object->schema));
    for (uint32_t i = 0; table && i < table->foreign_key_count; i++)
        want(loader, table->foreign_keys[i].parent_id);
    for (uint32_t i = 0; i < shape.column_count; i++)
        want(loader, shape.columns[i].sequence_id);
    for (uint32_t i = 0; i < object->copies.enum_count; i++)
        want(loader, sql_table_id(object->copies.enums[i].type));
    if (function) want(loader, function->result_table);
    return STATUS_OK;
}

/* A name is printed with its schema if an object earlier in the search path hides it. */
static enum status want_hiding(struct loader *loader, const struct sql_object *object) {
    const char *const *path = loader->catalog->path;
    const struct sql_table *table = sql_object_relation(object);
    size_t position = 0;
    while (path[position] && strcmp(path[position], object->schema) != 0)
        position++;
    for (size_t s = 0; path[position] && s < position; s++) {
        TRY(want_named(loader, path[s], object->name));
        for (uint32_t i = 0; table && i < table->index_count; i++) {
            if (table->indexes[i].name) TRY(want_named(loader, path[s], table->indexes[i].name));
        }
    }
    return STATUS_OK;
}

/* Types compete for the names of their arrays only if one of them begins with an underscore. */
static enum status widen_for_arrays(struct loader *loader, const struct sql_object *object) {
    const char *array = arena_printf(&loader->system->arena, "_%s", object->name);
    struct sql_catalog_name found;
    enum status status =
        sql_catalog_look_up(loader->catalog, object->schema, array, &found, loader->error);
    if (status == STATUS_OK || object->name[0] == '_') loader->system->scope = SYSTEM_ALL;
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static int compare_ids(const void *a, const void *b) {
    uint64_t left = (*(const struct sql_object *const *)a)->id,
             right = (*(const struct sql_object *const *)b)->id;
    return (left > right) - (left < right);
}

static enum status load(struct sql_system *system, struct sql_catalog_view *catalog,
                        const struct system_lookup *lookup, struct sql_error *error) {
    struct sql_context *context = system->context;
    struct loader loader = {.system = system, .catalog = catalog, .error = error};
    if (!context->txn) { /* for rows of a statement that is committed, and must not be repeated */
        sql_transaction(context);
        sql_retry_note(&context->retry, SQL_EVENT_READ_AFTER_COMMIT);
    }
    TRY(system_read_globals(context, error));
    if (system->scope != SYSTEM_ALL) TRY(read_subjects(&loader, lookup));
    system->names_arrays = lookup->names_arrays;
    for (size_t i = 0; lookup->names_arrays && i < loader.tables.count; i++)
        TRY(widen_for_arrays(&loader, loader.tables.items[i]));
    if (system->scope == SYSTEM_ALL) {
        TRY(sql_catalog_read_all(loader.catalog, &system->arena, &loader.tables, error));
    } else {
        system->subjects = loader.wanted;
        for (size_t i = 0; i < loader.tables.count; i++)
            TRY(want_mentioned(&loader, loader.tables.items[i]));
        TRY(read_wanted(&loader));
        for (size_t i = 0; i < loader.tables.count; i++)
            TRY(want_hiding(&loader, loader.tables.items[i]));
        TRY(read_wanted(&loader));
        if (loader.tables.count > 1)
            qsort(loader.tables.items, loader.tables.count, sizeof(struct sql_object *),
                  compare_ids);
    }
    system->has_built_in = loader.with_built_in || system->scope == SYSTEM_ALL;
    arrange(system, loader.tables, system->has_built_in);
    counter_add(context->server->descriptors_read, loader.tables.count);
    return sql_arena_check(&system->arena, error);
}

/* ---- a statement's snapshots ----------------------------------------------------------------- */

static bool covers(const struct sql_system *system, const struct system_lookup *lookup) {
    if (system->scope == SYSTEM_ALL || lookup->scope == SYSTEM_NOTHING) return true;
    if (lookup->scope == SYSTEM_SCHEMAS || lookup->scope == SYSTEM_TYPES)
        return system->scope == lookup->scope;
    if (lookup->scope != SYSTEM_BY_OID) return false;
    for (size_t i = 0; i < lookup->count; i++) {
        uint64_t id = descriptor_id(lookup->values[i].integer);
        if (id == 0 ? !system->has_built_in : !has_id(system->subjects, id)) return false;
        if (id != 0 && lookup->names_arrays && !system->names_arrays) return false;
    }
    return true;
}

bool system_reads_loosely(const struct sql_context *context) {
    return !sql_modes_current(context)->read_only;
}

enum status system_for(struct sql_context *context, const struct system_lookup *lookup,
                       struct sql_system **out, struct sql_error *error) {
    size_t lookups = 0;
    for (*out = context->frame.system; *out; *out = (*out)->older, lookups++) {
        if (covers(*out, lookup)) return STATUS_OK;
    }
    struct sql_system *system = MEM_NEW(struct sql_system);
    system->references = 1;
    system->context = context;
    system->scope = lookups < LOOKUPS_MAX ? lookup->scope : SYSTEM_ALL;
    arena_init_from(&system->arena, &context->memory);
    context->catalog.loose = system_reads_loosely(context);
    enum status status = load(system, &context->catalog, lookup, error);
    context->catalog.loose = false;
    if (status != STATUS_OK) {
        sql_system_release(system);
        return status;
    }
    LL_PREPEND2(context->frame.system, system, older);
    *out = system;
    return STATUS_OK;
}

/* A checksum of the versions of the committed objects that `lookup` finds at a timestamp. */
static enum status sum_versions(struct sql_context *context, const struct system_lookup *lookup,
                                hlc_timestamp timestamp, uint64_t *sum, struct sql_error *error) {
    struct sql_system system = {.context = context, .scope = lookup->scope};
    struct sql_catalog_view view = {
        .txn = txn_begin_at(context->server->options.txns, &context->request, timestamp),
        .cache = context->catalog.cache,
        .path = context->catalog.path,
        .database_id = context->catalog.database_id,
        .loose = true};
    arena_init_from(&system.arena, &context->memory);
    enum status status = load(&system, &view, lookup, error);
    *sum = 0;
    for (size_t i = 0; status == STATUS_OK && i < system.stored.count; i++) {
        const struct sql_object *object = system.stored.items[i];
        const uint64_t identity[] = {object->id, object->version};
        *sum = checksum64(slice_of(identity, sizeof(identity)), *sum);
    }
    arena_deinit(&system.arena);
    txn_free(view.txn);
    return status;
}

enum status system_check_repeatable(struct sql_context *context, const struct system_lookup *lookup,
                                    struct sql_error *error) {
    if (!context->txn || txn_isolation_level(context->txn) == TXN_READ_COMMITTED) return STATUS_OK;
    hlc_timestamp *first = &context->catalog.listed_at, now = txn_read_timestamp(context->txn);
    uint64_t before, after;
    if (lookup->scope == SYSTEM_NOTHING || !system_reads_loosely(context)) return STATUS_OK;
    if (*first == 0) *first = now;
    if (*first == now) return STATUS_OK;
    TRY(sum_versions(context, lookup, *first, &before, error));
    TRY(sum_versions(context, lookup, now, &after, error));
    if (before == after && lookup->scope == SYSTEM_ALL) *first = now;
    if (before == after) return STATUS_OK;
    (void)sql_error_set(error, SQLSTATE_SERIALIZATION_FAILURE,
                        "could not serialize access due to a concurrent schema change");
    sql_error_detail(error, "The catalog has changed since this transaction first queried it.");
    sql_error_hint(error, "The transaction might succeed if retried.");
    return STATUS_CONFLICT;
}

enum status system_about(struct sql_context *context, uint32_t oid, struct sql_system **out,
                         struct sql_error *error) {
    struct sql_datum value = number(oid);
    return system_for(context, &(struct system_lookup){SYSTEM_BY_OID, &value, 1, false}, out,
                      error);
}

void sql_system_release(struct sql_system *system) {
    if (system == NULL || --system->references > 0) return;
    arena_deinit(&system->arena);
    mem_free(system);
}

void sql_system_forget(struct sql_context *context) {
    while (context->frame.system) {
        struct sql_system *system = context->frame.system;
        LL_DELETE2(context->frame.system, system, older);
        sql_system_release(system);
    }
    context->upcalls->lock.forget_waits(context);
    context->identity.validated = false;
}
