/* sql_globals.c - the rows of databases and roles, and each node's snapshot of them. */
#include "sql_globals.h"

#include <stdlib.h>

#include "codec.h"
#include "feature_level.h"
#include "mem.h"
#include "rpc.h"
#include "sql_catalog_store.h"
#include "txn_buffer.h"
#include "txn_locks.h"
#include "txn_rows.h"
#include "txn_snapshot.h"

enum { DESCRIPTOR_MAX_BYTES = 64 * 1024 };
static_assert((int)SQL_POSTGRES_DATABASE_ID <= SQL_RESERVED_ID_MAX, "the ID is never given out");

/* ---- rows ------------------------------------------------------------------------------------ */

static struct buf dropped_name_key(const char *name) {
    struct buf key = BUF_INIT;
    buf_append_slice(&key, SQL_CATALOG_PREFIX(KEY_DROPPED_NAME));
    put_ordered_bytes(&key, slice_of_string(name));
    return key;
}

static enum status damaged(struct sql_error *error) {
    (void)sql_error_set(error, SQLSTATE_DATA_CORRUPTED,
                        "the catalog of databases and roles is damaged");
    return STATUS_CORRUPT;
}

/* No row has an empty value, so an empty `value` means that there is none. */
static enum status get_row(struct txn *txn, struct slice key, unsigned flags, struct buf *value,
                           struct sql_error *error) {
    struct error lower;
    enum status status = txn_get(txn, key, flags, value, &lower);
    if (status == STATUS_NOT_FOUND) buf_clear(value);
    return status == STATUS_OK || status == STATUS_NOT_FOUND ? STATUS_OK
                                                             : sql_error_from(error, &lower);
}

static enum status has_row(struct txn *txn, struct slice key, unsigned flags, bool *found,
                           struct sql_error *error) {
    struct buf value = BUF_INIT;
    enum status status = get_row(txn, key, flags, &value, error);
    *found = value.len > 0;
    buf_deinit(&value);
    return status;
}

/* An empty value deletes the row. */
static enum status put_row(struct txn *txn, struct slice key, struct slice value,
                           struct sql_error *error) {
    struct error lower;
    enum status status =
        value.len > 0 ? txn_put(txn, key, value, &lower) : txn_delete(txn, key, &lower);
    return status == STATUS_OK ? STATUS_OK : sql_error_from(error, &lower);
}

static enum status put_descriptor(struct txn *txn, uint64_t kind, uint64_t id,
                                  const ProtobufCMessage *message, struct sql_error *error) {
    struct buf value = BUF_INIT;
    size_t size_bytes = message ? protobuf_c_message_get_packed_size(message) : 0;
    if (size_bytes > DESCRIPTOR_MAX_BYTES) {
        return sql_error_set(
            error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
            "the settings and grants of a database or role are limited to %d bytes",
            DESCRIPTOR_MAX_BYTES);
    }
    if (message) protobuf_c_message_pack(message, buf_extend(&value, size_bytes));
    enum status status = put_row(txn, SQL_CATALOG_KEY(kind, id), buf_slice(&value), error);
    buf_deinit(&value);
    return status;
}

enum status sql_globals_put_database(struct txn *txn, const DatabaseDescriptor *database,
                                     struct sql_error *error) {
    return put_descriptor(txn, KEY_DATABASE, database->id, &database->base, error);
}

enum status sql_globals_delete_database(struct txn *txn, uint64_t id, struct sql_error *error) {
    return put_descriptor(txn, KEY_DATABASE, id, NULL, error);
}

enum status sql_globals_put_role(struct txn *txn, const RoleDescriptor *role,
                                 struct sql_error *error) {
    return put_descriptor(txn, KEY_ROLE, role->oid, &role->base, error);
}

enum status sql_globals_delete_role(struct txn *txn, uint32_t oid, struct sql_error *error) {
    return put_descriptor(txn, KEY_ROLE, oid, NULL, error);
}

enum status sql_globals_note_dropped(struct txn *txn, const char *name, struct sql_error *error) {
    struct buf key = dropped_name_key(name);
    enum status status = put_row(txn, buf_slice(&key), SLICE_LITERAL("\1"), error);
    buf_deinit(&key);
    return status;
}

enum status sql_globals_was_dropped(struct txn *txn, const char *name, bool *dropped,
                                    struct sql_error *error) {
    struct buf key = dropped_name_key(name);
    enum status status = has_row(txn, buf_slice(&key), TXN_LOOSE, dropped, error);
    buf_deinit(&key);
    return status;
}

enum status sql_globals_keep_database(struct txn *txn, uint64_t id, struct sql_error *error) {
    struct buf value = BUF_INIT;
    if (id == 0) return STATUS_OK;
    enum status status = get_row(txn, SQL_CATALOG_KEY(KEY_DATABASE, id), TXN_KEEP, &value, error);
    if (status == STATUS_OK) {
        struct arena arena = {0};
        const DatabaseDescriptor *database = (const DatabaseDescriptor *)rpc_unpack(
            &database_descriptor__descriptor, buf_slice(&value), &arena);
        if (!database)
            status = damaged(error);
        else if (value.len == 0 || database->dropped)
            status = STATUS_NOT_FOUND;
        arena_deinit(&arena);
    }
    buf_deinit(&value);
    return status;
}

enum status sql_globals_keep_role(struct txn *txn, uint32_t oid, struct sql_error *error) {
    bool found = oid < SQL_ROLE_FIRST_CREATED;
    if (!found) TRY(has_row(txn, SQL_CATALOG_KEY(KEY_ROLE, oid), TXN_KEEP, &found, error));
    return found ? STATUS_OK : STATUS_NOT_FOUND;
}

/* ---- loading a snapshot ---------------------------------------------------------------------- */

static size_t capacity_bytes(size_t count) {
    size_t capacity = 1;
    while (capacity <= count)
        capacity *= 2;
    return capacity * sizeof(void *);
}

/* Returns the array of pointers, with room for one more. Its capacity is a power of two. */
static void *with_room(void *array, size_t count) {
    return count & (count - 1) ? array : mem_realloc(array, capacity_bytes(count));
}

struct sql_globals_memory {
    unsigned references;
    struct arena arena;
    size_t loaded_bytes; /* of the arena, before any snapshot was derived */
};

static void add_database(struct sql_globals *globals, const DatabaseDescriptor *database) {
    globals->databases = with_room(globals->databases, globals->database_count);
    globals->databases[globals->database_count++] = database;
}

/* A stored row replaces a predefined role. */
static void add_role(struct sql_globals *globals, const RoleDescriptor *role) {
    size_t index = sql_role_index(globals, role->oid);
    if (index == globals->role_count) {
        globals->roles = with_room(globals->roles, globals->role_count);
        globals->role_count++;
    }
    globals->roles[index] = role;
}

static void add_predefined_roles(struct sql_globals *globals) {
    static const struct {
        uint32_t oid;
        const char *name;
    } predefined[] = {
        {SQL_ROLE_ADMINISTRATOR, SQL_ADMINISTRATOR},
        {SQL_ROLE_MONITOR, "pg_monitor"},
        {SQL_ROLE_READ_ALL_STATS, "pg_read_all_stats"},
        {SQL_ROLE_SIGNAL_BACKEND, "pg_signal_backend"},
        {SQL_ROLE_DATABASE_OWNER, "pg_database_owner"},
        {SQL_ROLE_READ_ALL_DATA, "pg_read_all_data"},
        {SQL_ROLE_WRITE_ALL_DATA, "pg_write_all_data"},
        {SQL_ROLE_READ_ALL_KEYS, "pg_read_all_keys"},
        {SQL_ROLE_WRITE_ALL_KEYS, "pg_write_all_keys"},
    };
    for (size_t i = 0; i < ARRAY_LEN(predefined); i++) {
        RoleDescriptor *role = ARENA_NEW(&globals->memory->arena, RoleDescriptor);
        role_descriptor__init(role);
        role->oid = predefined[i].oid;
        role->name = arena_strdup(&globals->memory->arena, predefined[i].name);
        role->attributes = role->oid == SQL_ROLE_ADMINISTRATOR ? SQL_ALL_ATTRIBUTES : SQL_INHERIT;
        add_role(globals, role);
    }
}

static void add_unstored_database(struct sql_globals *globals, uint64_t id, const char *name,
                                  bool unicode) {
    DatabaseDescriptor *database = ARENA_NEW(&globals->memory->arena, DatabaseDescriptor);
    database_descriptor__init(database);
    database->id = id;
    database->name = arena_strdup(&globals->memory->arena, name);
    database->unicode = unicode;
    add_database(globals, database);
}

/* Tables that are older than the row of database 0 may have indexes that depend on LC_CTYPE C. */
static enum status add_first_databases(const struct sql_server *server, struct txn *txn,
                                       struct sql_globals *globals, struct sql_error *error) {
    bool had_tables;
    TRY(has_row(txn, SQL_CATALOG_LAST_ID_KEY, TXN_LOOSE, &had_tables, error));
    add_unstored_database(globals, 0, SQL_DEFAULT_DATABASE, !had_tables);
    if (!had_tables && feature_enabled(server->options.features, FEATURE_LEVEL_9))
        add_unstored_database(globals, SQL_POSTGRES_DATABASE_ID, SQL_POSTGRES_DATABASE, true);
    return STATUS_OK;
}

static bool is_role_key(struct slice key) { return load_u64be(key.data + 8) == KEY_ROLE; }

/* NULL if the row is damaged. */
static const void *unpack_row(struct sql_globals *globals, struct slice key, struct slice value) {
    return rpc_unpack(is_role_key(key) ? &role_descriptor__descriptor
                                       : &database_descriptor__descriptor,
                      value, &globals->memory->arena);
}

static enum status add_row(struct sql_globals *globals, const struct txn_row *row,
                           struct sql_error *error) {
    const void *message = unpack_row(globals, row->key, row->value);
    if (!message) return damaged(error);
    if (is_role_key(row->key))
        add_role(globals, message);
    else
        add_database(globals, message);
    return STATUS_OK;
}

/* Adds the rows to `globals`. If that is NULL, makes the commit depend on them instead. */
static enum status scan_rows(struct txn *txn, struct sql_globals *globals,
                             struct sql_error *error) {
    struct txn_scan scan = {.start = SQL_CATALOG_KEY(KEY_DATABASE, 0),
                            .end = SQL_CATALOG_KEY(KEY_VERSION, 0),
                            .flags = globals ? TXN_LOOSE : TXN_KEEP};
    struct txn_rows rows = txn_rows_open(txn, scan);
    struct error lower;
    enum status status = STATUS_OK;
    while (status == STATUS_OK && txn_rows_next(&rows, &lower))
        if (globals) status = add_row(globals, rows.row, error);
    return txn_rows_close(&rows) == STATUS_OK ? status : sql_error_from(error, &lower);
}

static enum status add_stored(struct txn *txn, struct sql_globals *globals,
                              struct sql_error *error) {
    TRY(scan_rows(txn, globals, error));
    return sql_database_by_id(globals, 0) ? STATUS_OK : damaged(error);
}

void sql_globals_release(struct sql_globals *globals) {
    if (!globals || --globals->references > 0) return;
    if (--globals->memory->references == 0) {
        arena_deinit(&globals->memory->arena);
        mem_free(globals->memory);
    }
    mem_free(globals->databases);
    mem_free(globals->roles);
    mem_free(globals->roles_by_name);
    mem_free(globals);
}

static int compare_names(const void *left, const void *right) {
    return strcmp((*(const RoleDescriptor *const *)left)->name,
                  (*(const RoleDescriptor *const *)right)->name);
}

/* Copies an array of pointers, for with_room. */
static void *copy_pointers(const void *array, size_t count) {
    return memcpy(mem_alloc(capacity_bytes(count)), array, count * sizeof(void *));
}

static enum status read_rows(const struct sql_server *server, struct txn *txn,
                             struct sql_globals *globals, struct sql_error *error) {
    globals->memory = MEM_NEW(struct sql_globals_memory);
    globals->memory->references = 1;
    arena_init(&globals->memory->arena, 0);
    add_predefined_roles(globals);
    TRY(globals->version == 0 || globals->version == SQL_GLOBALS_RESTORING
            ? add_first_databases(server, txn, globals, error)
            : add_stored(txn, globals, error));
    globals->roles_by_name = copy_pointers(globals->roles, globals->role_count);
    qsort(globals->roles_by_name, globals->role_count, sizeof(*globals->roles), compare_names);
    globals->memory->loaded_bytes = globals->memory->arena.used_bytes;
    return STATUS_OK;
}

/* ---- deriving a snapshot --------------------------------------------------------------------- */

static void *insert_pointer(void *array, size_t count, size_t index, const void *item) {
    const void **items = with_room(array, count);
    memmove(items + index + 1, items + index, (count - index) * sizeof(*items));
    items[index] = item;
    return items;
}

static void remove_pointer(void *array, size_t count, size_t index) {
    const void **items = array;
    memmove(items + index, items + index + 1, (count - index - 1) * sizeof(*items));
}

/* The index of the first role in roles_by_name whose name is not less than `name`. */
static size_t name_position(const struct sql_globals *globals, const char *name) {
    size_t low = 0, high = globals->role_count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (strcmp(globals->roles_by_name[middle]->name, name) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* `role` is NULL for a deletion. */
static void replace_role(struct sql_globals *globals, uint32_t oid, const RoleDescriptor *role) {
    size_t index = sql_role_index(globals, oid);
    if (index < globals->role_count) {
        size_t position = name_position(globals, globals->roles[index]->name);
        while (globals->roles_by_name[position] != globals->roles[index])
            position++;
        remove_pointer(globals->roles_by_name, globals->role_count, position);
        remove_pointer(globals->roles, globals->role_count--, index);
    }
    if (!role) return;
    while (index > 0 && globals->roles[index - 1]->oid > oid)
        index--;
    globals->roles_by_name = insert_pointer(globals->roles_by_name, globals->role_count,
                                            name_position(globals, role->name), role);
    globals->roles = insert_pointer(globals->roles, globals->role_count++, index, role);
}

/* `database` is NULL for a deletion. */
static void replace_database(struct sql_globals *globals, uint64_t id,
                             const DatabaseDescriptor *database) {
    size_t index = 0;
    while (index < globals->database_count && globals->databases[index]->id < id)
        index++;
    if (index < globals->database_count && globals->databases[index]->id == id)
        remove_pointer(globals->databases, globals->database_count--, index);
    if (!database) return;
    globals->databases =
        insert_pointer(globals->databases, globals->database_count++, index, database);
}

static enum status apply_write(void *globals, struct slice key, struct slice value) {
    uint64_t id = load_u64be(key.data + SQL_CATALOG_PREFIX_BYTES);
    const void *message = value.len > 0 ? unpack_row(globals, key, value) : NULL;
    if (value.len > 0 && !message) return STATUS_CORRUPT;
    if (is_role_key(key))
        replace_role(globals, (uint32_t)id, message);
    else
        replace_database(globals, id, message);
    return STATUS_OK;
}

static bool has_replaced_version(const struct txn *txn) {
    return txn_has_written_since(txn, SQL_CATALOG_KEY(KEY_VERSION, 0), 0);
}

/* Replaced descriptors stay in the shared memory, so the rows are read again once it has grown. */
static bool may_derive(const struct sql_globals *base, const struct txn *txn, uint64_t version) {
    return base && version != 0 && base->next_version == version && has_replaced_version(txn) &&
           base->memory->arena.used_bytes < 2 * base->memory->loaded_bytes + DESCRIPTOR_MAX_BYTES;
}

static enum status derive(const struct sql_globals *base, const struct txn *txn,
                          struct sql_globals *globals, struct sql_error *error) {
    globals->memory = base->memory;
    globals->memory->references++;
    globals->database_count = base->database_count;
    globals->databases = copy_pointers(base->databases, base->database_count);
    globals->role_count = base->role_count;
    globals->roles = copy_pointers(base->roles, base->role_count);
    globals->roles_by_name = copy_pointers(base->roles_by_name, base->role_count);
    enum status status =
        txn_buffer_visit(txn, SQL_CATALOG_KEY(KEY_DATABASE, 0), SQL_CATALOG_KEY(KEY_VERSION, 0),
                         base->next_since, apply_write, globals);
    return status == STATUS_OK ? STATUS_OK : damaged(error);
}

/* ---- the snapshot of a transaction ----------------------------------------------------------- */

static void hold(struct sql_globals **held, struct sql_globals *globals) {
    globals->references++;
    sql_globals_release(*held);
    *held = globals;
}

static enum status read_version(struct txn *txn, unsigned flags, uint64_t *version,
                                struct sql_error *error) {
    struct buf value = BUF_INIT;
    enum status status = get_row(txn, SQL_CATALOG_KEY(KEY_VERSION, 0), flags, &value, error);
    *version = value.len == sizeof *version ? load_u64be(value.data) : 0;
    if (status == STATUS_OK && value.len > 0 && *version == 0) status = damaged(error);
    buf_deinit(&value);
    return status;
}

static enum status load(const struct sql_server *server, struct txn *txn, unsigned flags,
                        struct sql_globals **held, struct sql_error *error) {
    uint64_t version;
    TRY(read_version(txn, flags, &version, error));
    /* At read committed, the statement's snapshot may be older than the row that it has locked. */
    if (flags & TXN_FOR_UPDATE) txn_read_at(txn, 0);
    struct sql_globals *known =
        *held && (*held)->version == version ? *held : server->globals.snapshot;
    if (version != 0 && known && known->version == version) {
        hold(held, known);
        return STATUS_OK;
    }
    struct sql_globals *globals = MEM_NEW(struct sql_globals);
    *globals = (struct sql_globals){.references = 1, .version = version};
    if (has_replaced_version(txn)) globals->made_at = txn_savepoint(txn);
    enum status status = may_derive(*held, txn, version) ? derive(*held, txn, globals, error)
                                                         : read_rows(server, txn, globals, error);
    if (status == STATUS_OK) hold(held, globals);
    sql_globals_release(globals);
    return status;
}

enum status sql_globals_read(const struct sql_server *server, struct txn *txn,
                             struct sql_globals **held, struct sql_error *error) {
    return load(server, txn, TXN_LOOSE, held, error);
}

/* ---- the cache ------------------------------------------------------------------------------- */

enum status sql_globals_get(struct sql_server *server, const struct request *request,
                            uint64_t max_age_ns, struct sql_globals **held,
                            struct sql_error *error) {
    struct sql_globals_cache *cache = &server->globals;
    uint64_t now_ns = env_now_ns(server->options.env);
    bool is_revoked = cache->validated_ns <= cache->revoked_ns && max_age_ns != UINT64_MAX;
    if (cache->snapshot && cache->validated_ns > cache->expired_ns && !is_revoked &&
        now_ns - cache->validated_ns < max_age_ns) {
        hold(held, cache->snapshot);
        return STATUS_OK;
    }
    struct txn *txn = txn_begin(server->options.txns, request);
    enum status status = load(server, txn, TXN_LOOSE, held, error);
    if (status == STATUS_OK && (*held)->seen_at == 0) (*held)->seen_at = txn_read_timestamp(txn);
    txn_free(txn);
    if (status != STATUS_OK || now_ns < cache->validated_ns) return status;
    hold(&cache->snapshot, *held);
    cache->validated_ns = now_ns;
    return STATUS_OK;
}

void sql_globals_expire(struct sql_server *server) {
    server->globals.expired_ns = env_now_ns(server->options.env);
}

void sql_globals_note_revocation(struct sql_server *server) {
    server->globals.revoked_ns = env_now_ns(server->options.env);
    server->globals.revocations++;
}

/* `base`, unless it is NULL, has all rows that the transaction sees, and nobody else can change
 * them. */
static enum status replace_version(struct sql_server *server, struct txn *txn,
                                   struct sql_globals *base, struct sql_error *error) {
    uint8_t version[sizeof(uint64_t)];
    struct error lower;
    store_u64be(version, (uint64_t)sql_rowid_next(server));
    if (base && base->version != 0) {
        base->next_version = load_u64be(version);
        base->next_since = has_replaced_version(txn) ? base->made_at : 0;
    }
    enum status status = txn_put_locked(txn, SQL_CATALOG_KEY(KEY_VERSION, 0),
                                        slice_of(version, sizeof version), &lower);
    return status == STATUS_OK ? STATUS_OK : sql_error_from(error, &lower);
}

/* A transaction that has deferred the lock must not keep privileges that others revoke meanwhile.
 * If they have committed something, it moves to the present, or ends with CONFLICT. A READ
 * COMMITTED statement that has begun to read makes the same check, but keeps its snapshot. */
static enum status follow_others(struct sql_context *context, uint64_t max_age_ns, bool *moved,
                                 struct sql_error *error) {
    struct sql_globals *present = NULL;
    TRY(sql_globals_get(context->server, &context->request, max_age_ns, &present, error));
    *moved = present->version != context->identity.followed_version;
    context->identity.followed_version = present->version;
    sql_globals_release(present);
    if (!*moved) return STATUS_OK;
    if (!txn_snapshot_is_pinned(context->txn)) return sql_catalog_catch_up_now(context->txn, error);
    struct txn_snapshot snapshot = txn_snapshot_push(context->txn);
    enum status status = sql_catalog_catch_up_now(context->txn, error);
    txn_snapshot_pop(context->txn, snapshot);
    return status;
}

enum status sql_globals_refresh(struct sql_context *context, uint64_t max_age_ns,
                                struct sql_error *error) {
    struct sql_globals **held = &context->identity.globals;
    bool moved = false;
    if (context->identity.defers_globals_lock)
        TRY(follow_others(context, max_age_ns, &moved, error));
    if (moved && has_replaced_version(context->txn)) /* empties cached rights */
        TRY(replace_version(context->server, context->txn, NULL, error));
    if (context->identity.changed_globals)
        return load(context->server, context->txn, TXN_LOOSE, held, error);
    return sql_globals_get(context->server, &context->request, max_age_ns, held, error);
}

enum status sql_globals_check_restored(const struct sql_globals *globals, struct sql_error *error) {
    if (globals->version != SQL_GLOBALS_RESTORING) return STATUS_OK;
    (void)sql_error_set(error, SQLSTATE_CANNOT_CONNECT_NOW,
                        "the cluster is being restored from a backup");
    sql_error_hint(error, "If cairn restore was interrupted, run it again.");
    return STATUS_INVALID;
}

/* `may_be_passed`: the lock is deferred, so others may change rows before the commit. */
static enum status load_to_change(struct sql_server *server, struct txn *txn, unsigned flags,
                                  bool may_be_passed, struct sql_globals **held,
                                  struct sql_error *error) {
    TRY(load(server, txn, flags, held, error));
    TRY(sql_globals_check_restored(*held, error));
    for (size_t i = 0; (*held)->version == 0 && i < (*held)->database_count; i++)
        TRY(sql_globals_put_database(txn, (*held)->databases[i], error));
    return replace_version(server, txn, may_be_passed ? NULL : *held, error);
}

enum status sql_globals_lock(struct sql_server *server, struct txn *txn, struct sql_globals **held,
                             struct sql_error *error) {
    return load_to_change(server, txn, TXN_FOR_UPDATE, false, held, error);
}

static bool administers_roles(const struct sql_identity *identity) {
    if (identity->role == SQL_ROLE_ADMINISTRATOR) return true;
    const RoleDescriptor *role = sql_role_by_oid(identity->globals, identity->role);
    return role && (role->attributes & (SQL_SUPERUSER | SQL_CREATEROLE));
}

/* Validating the rows and not the version lets concurrent grants on tables commit. */
static enum status defer_lock(struct sql_context *context, struct sql_error *error) {
    bool moved;
    TRY(read_version(context->txn, TXN_LOOSE, &context->identity.followed_version, error));
    TRY(follow_others(context, 0, &moved, error));
    context->identity.defers_globals_lock = true;
    return scan_rows(context->txn, NULL, error);
}

enum status sql_globals_begin_change(struct sql_context *context, struct sql_error *error) {
    struct sql_identity *identity = &context->identity;
    struct txn *txn = sql_transaction(context);
    bool locks = administers_roles(identity);
    identity->changed_globals = true;
    if (!locks && !has_replaced_version(txn)) TRY(defer_lock(context, error));
    return load_to_change(context->server, txn, locks ? TXN_FOR_UPDATE : TXN_LOOSE,
                          identity->defers_globals_lock, &identity->globals, error);
}

/* Without the lock, the commit would abort an administrator's open transaction. */
enum status sql_globals_before_commit(struct sql_context *context, struct sql_error *error) {
    if (!context->identity.changed_globals || !has_replaced_version(context->txn)) return STATUS_OK;
    if (!context->identity.defers_globals_lock)
        return load(context->server, context->txn, TXN_LOOSE, &context->identity.globals, error);
    struct slice key = SQL_CATALOG_KEY(KEY_VERSION, 0);
    struct arena arena = {0};
    struct txn_value ignored;
    struct error lower;
    enum status status = txn_get_many(
        context->txn, &key, 1, txn_lock_flags(LOCK_UPDATE) | TXN_LOOSE, &arena, &ignored, &lower);
    arena_deinit(&arena);
    return status == STATUS_OK ? STATUS_OK : sql_error_from(error, &lower);
}

/* ---- lookups --------------------------------------------------------------------------------- */

bool sql_database_is_built_in(const char *name) {
    return strcmp(name, SQL_DEFAULT_DATABASE) == 0 || strcmp(name, SQL_POSTGRES_DATABASE) == 0 ||
           sql_database_is_template(name);
}

const DatabaseDescriptor *sql_database_by_id(const struct sql_globals *globals, uint64_t id) {
    for (size_t i = 0; i < globals->database_count; i++) {
        const DatabaseDescriptor *database = globals->databases[i];
        if (database->id == id && !database->dropped) return database;
    }
    return NULL;
}

const DatabaseDescriptor *sql_database_by_name(const struct sql_globals *globals,
                                               const char *name) {
    for (size_t i = 0; i < globals->database_count; i++) {
        const DatabaseDescriptor *database = globals->databases[i];
        if (!database->dropped && strcmp(database->name, name) == 0) return database;
        for (size_t a = 0; a < database->n_aliases; a++) {
            if (strcmp(database->aliases[a], name) == 0) return database;
        }
    }
    return sql_database_is_built_in(name) ? globals->databases[0] : NULL;
}

size_t sql_role_index(const struct sql_globals *globals, uint32_t oid) {
    size_t low = 0, high = globals->role_count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (globals->roles[middle]->oid == oid) return middle;
        if (globals->roles[middle]->oid < oid)
            low = middle + 1;
        else
            high = middle;
    }
    return globals->role_count;
}

const RoleDescriptor *sql_role_by_oid(const struct sql_globals *globals, uint32_t oid) {
    size_t index = sql_role_index(globals, oid);
    return index < globals->role_count ? globals->roles[index] : NULL;
}

const RoleDescriptor *sql_role_by_name(const struct sql_globals *globals, const char *name) {
    size_t position = name_position(globals, name);
    if (position == globals->role_count) return NULL;
    const RoleDescriptor *role = globals->roles_by_name[position];
    return strcmp(role->name, name) == 0 ? role : NULL;
}
