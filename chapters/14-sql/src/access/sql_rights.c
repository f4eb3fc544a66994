/* sql_rights.c - see sql_rights.h. */
#include "sql_rights.h"

#include <uthash.h>

#include "sql_catalog_expiry.h"
#include "sql_catalog_store.h"
#include "sql_path.h"
#include "threshold.h"
#include "txn_history.h"

/* A full cache is emptied. */
enum { CACHE_ENTRIES_MAX = 4096 };

struct sql_rights_entry {
    struct sql_rights_key key;
    struct sql_object_rights rights;
    hlc_timestamp read_at;
    uint64_t globals_version; /* the session's, at that time */
    uint64_t generation;      /* of its catalog view */
    UT_hash_handle hh;
};

/* ---- reading --------------------------------------------------------------------------------- */

static enum status read_schema(const struct sql_context *context, struct txn *txn,
                               const char *schema, struct arena *arena,
                               const struct sql_object **out, struct sql_error *error) {
    struct sql_catalog_view view = {.txn = txn, .database_id = context->catalog.database_id};
    struct sql_catalog_name name;
    TRY(sql_catalog_read_name(&view, "", schema, &name, error));
    return sql_catalog_read_object(txn, name.table_id, arena, out, error);
}

enum status sql_rights_schema_acl(const struct sql_context *context, struct txn *txn,
                                  const struct sql_globals *globals, const char *schema,
                                  struct arena *arena, struct sql_acl *out,
                                  struct sql_error *error) {
    static const struct sql_grant usage = {SQL_ROLE_PUBLIC, SQL_ROLE_ADMINISTRATOR,
                                           SQL_PRIVILEGE_USAGE, 0};
    static const struct sql_grant all = {SQL_ROLE_PUBLIC, SQL_ROLE_ADMINISTRATOR,
                                         SQL_PRIVILEGE_USAGE | SQL_PRIVILEGE_CREATE, 0};
    const struct sql_object *found = NULL;
    enum status status = STATUS_OK;
    *out = (struct sql_acl){.is_explicit = true, .grants = &usage, .grant_count = 1};
    if (strcmp(schema, "public") == 0)
        *out = sql_acl_of_public_schema(sql_database_by_id(globals, context->catalog.database_id),
                                        arena);
    else if (sql_path_is_of_other_session(context, schema))
        *out = (struct sql_acl){0};
    else if (sql_path_temporary_node(schema) != 0)
        out->grants = &all;
    else if (schema[0] != '\0')
        status = read_schema(context, txn, schema, arena, &found, error);
    if (found) *out = found->acl;
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static enum status add_identity_right(struct txn *txn, const struct sql_table *sequence,
                                      const struct sql_role_set *roles, struct arena *arena,
                                      uint32_t *held, struct sql_error *error) {
    struct sql_table table = {0};
    enum status status = sql_catalog_read_uncached(txn, sequence->owner_id, arena, &table, error);
    if (status != STATUS_OK) return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    const struct sql_table_column *column =
        sql_table_public_column(&table, sequence->owner_column_id);
    if (column && column->generation >= AST_IDENTITY &&
        column->sequence_id == sequence->object.id &&
        (sql_acl_held(&table.object.acl, AST_ON_TABLE, roles) &
         (SQL_PRIVILEGE_INSERT | SQL_PRIVILEGE_UPDATE)))
        *held |= SQL_PRIVILEGE_INSERT;
    return STATUS_OK;
}

static uint64_t hash_function(const RoutineDescriptor *function, struct arena *arena,
                              uint64_t hash) {
    uint8_t *bytes = arena_alloc(arena, routine_descriptor__get_packed_size(function));
    return checksum64(slice_of(bytes, routine_descriptor__pack(function, bytes)), hash);
}

static uint64_t hash_definition(const struct sql_object *object, struct arena *arena) {
    const struct sql_table *table = sql_object_relation(object);
    const RoutineDescriptor *function = sql_object_routine(object);
    uint64_t hash = sql_object_storage(object);
    if (table && table->query) hash = checksum64(slice_of_string(table->query), hash);
    for (uint32_t i = 0; table && i < table->column_count; i++)
        hash = checksum64(slice_of(&table->columns[i].id, sizeof table->columns[i].id), hash);
    for (uint32_t i = 0; i < object->copies.routine_count; i++)
        hash = hash_function(object->copies.routines[i], arena, hash);
    return function ? hash_function(function, arena, hash) : hash;
}

static enum status read_rights(const struct sql_context *context, struct txn *txn,
                               const struct sql_globals *globals, struct arena *arena,
                               struct sql_rights_entry *entry, struct sql_error *error) {
    const DatabaseDescriptor *database = sql_database_by_id(globals, context->catalog.database_id);
    const struct sql_role_set *roles =
        sql_roles_of(globals, entry->key.role, true, database, arena);
    static const struct sql_table missing = {.object.schema = ""};
    const struct sql_object *object = &missing.object;
    struct sql_acl schema;
    enum status status =
        entry->key.id == SQL_USER_SCHEMA_ID
            ? read_schema(context, txn, context->identity.name, arena, &object, error)
            : sql_catalog_read_object(txn, entry->key.id, arena, &object, error);
    if (status != STATUS_NOT_FOUND) TRY(status);
    TRY(sql_rights_schema_acl(context, txn, globals, object->schema, arena, &schema, error));
    entry->read_at = txn_read_timestamp(txn);
    entry->rights = (struct sql_object_rights){
        .version = object->version,
        .definition = hash_definition(object, arena),
        .owner = sql_acl_owner(&object->acl),
        .held = sql_acl_held(&object->acl, sql_acl_target(object), roles),
        .uses_schema = sql_acl_held(&schema, AST_ON_SCHEMA, roles) & SQL_PRIVILEGE_USAGE};
    if (sql_roles_include(roles, entry->rights.owner)) entry->rights.held |= SQL_RIGHT_OF_OWNER;
    const struct sql_table *sequence = sql_object_relation(object);
    if (!sequence || sequence->owner_id == 0) return STATUS_OK;
    return add_identity_right(txn, sequence, roles, arena, &entry->rights.held, error);
}

/* In a transaction of its own, so that the session's commit does not depend on what is read.
 * `timestamp` is ignored for SQL_AT_PRESENT. */
static enum status read_committed(struct sql_context *context, struct arena *arena,
                                  hlc_timestamp timestamp, struct sql_rights_entry *entry,
                                  struct sql_error *error) {
    struct txn_manager *txns = context->server->options.txns;
    bool at_present = entry->key.moment == SQL_AT_PRESENT;
    struct txn *txn = at_present ? txn_begin(txns, &context->request)
                                 : txn_begin_at(txns, &context->request, timestamp);
    struct sql_globals *globals = NULL;
    enum status status = sql_globals_read(context->server, txn, &globals, error);
    if (status == STATUS_OK) status = read_rights(context, txn, globals, arena, entry, error);
    /* The answer must not reflect a GRANT of which the session's globals know nothing. */
    if (status == STATUS_OK && at_present && globals->version != entry->globals_version)
        status = sql_globals_refresh(context, 0, error);
    sql_globals_release(globals);
    txn_free(txn);
    return status;
}

enum status sql_rights_read_at(struct sql_context *context, uint64_t id, hlc_timestamp timestamp,
                               struct sql_object_rights *out, struct sql_error *error) {
    struct sql_rights_entry entry = {.key = {id, context->identity.role, SQL_AT_SNAPSHOT}};
    struct arena arena = {0};
    enum status status = read_committed(context, &arena, timestamp, &entry, error);
    arena_deinit(&arena);
    *out = entry.rights;
    return status;
}

/* ---- the cache ------------------------------------------------------------------------------- */

void sql_rights_forget(struct sql_context *context) {
    struct sql_rights *cache = &context->identity.rights;
    HASH_CLEAR(hh, cache->entries);
    arena_deinit(&cache->arena);
    *cache = (struct sql_rights){0};
}

static void forget_if_full(struct sql_context *context) {
    const struct env *env = context->server->options.env;
    uint64_t entries_max = threshold_value(env, THRESHOLD_RIGHTS_CACHE_ENTRIES, CACHE_ENTRIES_MAX);
    if (HASH_COUNT(context->identity.rights.entries) < entries_max) return;
    threshold_note(env, THRESHOLD_RIGHTS_CACHE_ENTRIES);
    sql_rights_forget(context);
}

static bool is_valid(const struct sql_context *context, const struct sql_rights_entry *entry) {
    if (entry->globals_version != context->identity.globals->version) return false;
    if (entry->key.moment == SQL_AT_SNAPSHOT)
        return entry->read_at == txn_read_timestamp(context->txn);
    if (entry->key.moment == SQL_IN_TRANSACTION)
        return entry->generation == context->catalog.generation;
    return sql_catalog_is_current(&context->catalog, entry->read_at);
}

enum status sql_rights_find(struct sql_context *context, struct sql_rights_key key,
                            uint64_t min_version, struct sql_object_rights *out,
                            struct sql_error *error) {
    struct sql_rights *cache = &context->identity.rights;
    struct sql_rights_entry *entry;
    TRY(sql_catalog_poll(context->server, &context->request, SQL_GLOBALS_MAX_AGE_NS, error));
    HASH_FIND(hh, cache->entries, &key, sizeof key, entry);
    if (!entry) {
        forget_if_full(context);
        entry = ARENA_NEW(&cache->arena, struct sql_rights_entry);
        entry->key = key;
        HASH_ADD(hh, cache->entries, key, sizeof key, entry);
    } else if (is_valid(context, entry) && entry->rights.version >= min_version) {
        *out = entry->rights;
        return STATUS_OK;
    }
    const struct sql_globals *globals = context->identity.globals;
    struct arena arena = {0};
    hlc_timestamp snapshot = key.moment == SQL_AT_SNAPSHOT ? txn_read_timestamp(context->txn) : 0;
    entry->globals_version = globals->version;
    entry->generation = context->catalog.generation;
    enum status status = key.moment == SQL_IN_TRANSACTION
                             ? read_rights(context, context->txn, globals, &arena, entry, error)
                             : read_committed(context, &arena, snapshot, entry, error);
    arena_deinit(&arena);
    *out = entry->rights;
    if (status != STATUS_OK) sql_rights_forget(context);
    return status;
}
