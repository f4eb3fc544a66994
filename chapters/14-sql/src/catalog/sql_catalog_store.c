/* sql_catalog_store.c - finds descriptors through the node's cache.
 *
 * What a table means (types, defaults, keys) is the binder's business; here it is only kept. */
#include "sql_catalog_store.h"

#include <string.h>

#include "codec.h"
#include "mem.h"
#include "sql_catalog_codec.h"
#include "sql_catalog_entry.h"
#include "sql_catalog_expiry.h"
#include "sql_catalog_internal.h"
#include "sql_catalog_shadow.h"
#include "sql_parts.h"
#include "txn_history.h"
#include "txn_locks.h"

/* Half of the shortest default retention, that of a node with little disk space. */
#define IDLE_MAX_NS (30 * NS_PER_S)

/* ---- keys ------------------------------------------------------------------------------------ */

void catalog_put_names_prefix(struct buf *out, uint64_t database_id) {
    buf_append_slice(out, SQL_CATALOG_PREFIX(database_id == 0 ? KEY_NAME : KEY_SCOPED_NAME));
    if (database_id != 0) put_ordered_u64(out, database_id);
}

void catalog_put_name_key(struct buf *out, uint64_t database_id, const char *schema,
                          const char *name) {
    catalog_put_names_prefix(out, database_id);
    put_ordered_bytes(out, slice_of_string(schema));
    put_ordered_bytes(out, slice_of_string(name));
}

void sql_catalog_descriptor_key(struct buf *out, uint64_t id) {
    buf_append_slice(out, SQL_CATALOG_KEY(KEY_TABLE, id));
}

struct slice catalog_table_prefix(const struct sql_object *object,
                                  uint8_t out[TABLE_PREFIX_BYTES]) {
    store_u64be(out, sql_object_storage(object));
    return slice_of(out, TABLE_PREFIX_BYTES);
}

/* ---- entries --------------------------------------------------------------------------------- */

static void entry_release(struct sql_catalog_entry *entry) {
    if (--entry->references > 0) return;
    arena_deinit(&entry->arena);
    mem_free(entry);
}

static void pin(struct sql_catalog_pins *pins, struct sql_catalog_entry *entry) {
    for (size_t i = pins->count; i > 0; i--) {
        if (pins->entries[i - 1] == entry) return;
    }
    MEM_GROW(pins->entries, pins->count, pins->capacity);
    pins->entries[pins->count++] = entry;
    entry->references++;
}

struct sql_catalog_objects sql_catalog_pinned(const struct sql_catalog_pins *pins,
                                              struct arena *arena) {
    struct sql_catalog_objects tables = {
        .items = ARENA_ARRAY(arena, const struct sql_object *, pins->count), .count = pins->count};
    for (size_t i = 0; i < pins->count; i++)
        tables.items[i] = pins->entries[i]->object;
    return tables;
}

const struct sql_object *sql_catalog_pinned_at(const struct sql_catalog_pins *pins, size_t i) {
    return pins->entries[i]->object;
}

uint64_t sql_catalog_pinned_bytes(const struct sql_catalog_pins *pins) {
    uint64_t bytes = 0;
    for (size_t i = 0; i < pins->count; i++)
        bytes += pins->entries[i]->arena.used_bytes;
    return bytes;
}

void sql_catalog_pins_release(struct sql_catalog_pins *pins) {
    for (size_t i = 0; i < pins->count; i++)
        entry_release(pins->entries[i]);
    mem_free(pins->entries);
    *pins = (struct sql_catalog_pins){0};
}

/* Columns may have come, gone or changed their type since the table was analyzed. */
static enum status take_statistics(struct sql_catalog_entry *entry, struct slice bytes,
                                   struct sql_error *error) {
    if (!sql_is_relation(entry->object)) return STATUS_OK;
    struct sql_table *table = SQL_EDIT(struct sql_table, *sql_object_table(entry->object));
    struct sql_table analyzed = {0};
    TRY(catalog_decode_statistics(bytes, &entry->arena, &analyzed, error));
    struct sql_table_column *columns =
        arena_dup(&entry->arena, table->columns, sizeof(*columns) * table->column_count);
    for (uint32_t c = 0; c < table->column_count; c++) {
        for (uint32_t a = 0; a < analyzed.column_count; a++) {
            const struct sql_table_column *was = &analyzed.columns[a];
            if (was->id == columns[c].id && was->type.type == columns[c].type.type)
                columns[c].statistics = was->statistics;
        }
    }
    table->columns = columns;
    table->rows = analyzed.rows;
    entry->statistics_hash = checksum64(bytes, 0);
    return STATUS_OK;
}

static enum status decode_entry(struct slice bytes, struct slice statistics,
                                struct sql_catalog_entry **out, struct sql_error *error) {
    struct sql_catalog_entry *entry = MEM_NEW(struct sql_catalog_entry);
    entry->references = 1;
    arena_init(&entry->arena, 0);
    entry->copy.stored = arena_dup_slice(&entry->arena, bytes);
    enum status status = sql_object_decode(bytes, &entry->arena, &entry->object, error);
    if (status == STATUS_OK && statistics.len > 0)
        status = take_statistics(entry, statistics, error);
    if (status == STATUS_OK)
        *out = entry;
    else
        entry_release(entry);
    return status;
}

/* ---- the cache ------------------------------------------------------------------------------- */

struct sql_catalog_cache *sql_catalog_cache_new(struct env *env, uint64_t retention_ns) {
    struct sql_catalog_cache *cache = MEM_NEW(struct sql_catalog_cache);
    cache->env = env;
    cache->idle_max_ns =
        retention_ns > 0 && retention_ns / 4 < IDLE_MAX_NS ? retention_ns / 4 : IDLE_MAX_NS;
    return cache;
}

static void cache_remove(struct sql_catalog_cache *cache, struct sql_catalog_entry *entry) {
    if (entry == NULL) return;
    HASH_DELETE(by_id, cache->ids, entry);
    HASH_DELETE(by_name, cache->names, entry);
    entry->state = ENTRY_PRIVATE;
    entry_release(entry);
}

void sql_catalog_cache_free(struct sql_catalog_cache *cache) {
    if (cache == NULL) return;
    while (cache->ids != NULL)
        cache_remove(cache, cache->ids);
    buf_deinit(&cache->key);
    mem_free(cache);
}

/* Valid until the next call. */
static struct slice cache_key(struct sql_catalog_cache *cache, uint64_t database_id,
                              const char *schema, const char *name) {
    buf_clear(&cache->key);
    buf_append(&cache->key, &database_id, sizeof database_id);
    buf_append(&cache->key, schema, strlen(schema) + 1);
    buf_append_string(&cache->key, name);
    return buf_slice(&cache->key);
}

static struct sql_catalog_entry *cache_find(struct sql_catalog_cache *cache, uint64_t database_id,
                                            const char *schema, const char *name) {
    struct slice key = cache_key(cache, database_id, schema, name);
    struct sql_catalog_entry *entry;
    HASH_FIND(by_name, cache->names, key.data, (unsigned)key.len, entry);
    return entry;
}

static struct sql_catalog_entry *cache_find_id(const struct sql_catalog_cache *cache, uint64_t id) {
    struct sql_catalog_entry *entry;
    HASH_FIND(by_id, cache->ids, &id, sizeof id, entry);
    return entry;
}

/* After sql_catalog_forget. */
static void cache_add(struct sql_catalog_cache *cache, struct sql_catalog_entry *entry) {
    const struct sql_object *object = entry->object;
    struct slice key = arena_dup_slice(
        &entry->arena, cache_key(cache, object->database_id, object->schema, object->name));
    entry->state = ENTRY_CACHED;
    entry->copy = (struct catalog_copy){0};
    entry->references++;
    HASH_ADD_KEYPTR(by_id, cache->ids, &object->id, sizeof object->id, entry);
    HASH_ADD_KEYPTR(by_name, cache->names, key.data, (unsigned)key.len, entry);
}

/* Under the name of a table that was dropped may be another one by now, and a table may have
 * another name. */
void sql_catalog_forget(struct sql_catalog_cache *cache, const struct sql_object *object) {
    cache_remove(cache, cache_find_id(cache, object->id));
    cache_remove(cache, cache_find(cache, object->database_id, object->schema, object->name));
}

const struct sql_table *sql_catalog_cached_table(const struct sql_catalog_cache *cache,
                                                 uint64_t storage_id) {
    for (const struct sql_catalog_entry *entry = cache->ids; entry; entry = entry->by_id.next)
        if (sql_is_relation(entry->object) && sql_object_storage(entry->object) == storage_id)
            return sql_object_table(entry->object);
    return NULL;
}

/* An old descriptor would end this transaction later, when it can no longer be repeated. */
void catalog_forget_older(struct sql_catalog_cache *cache, const struct sql_object *now) {
    const struct sql_catalog_entry *cached =
        cache_find(cache, now->database_id, now->schema, now->name);
    if (cached && (cached->object->id < now->id ||
                   (cached->object->id == now->id && cached->object->version < now->version)))
        sql_catalog_forget(cache, now);
}

/* ---- views ----------------------------------------------------------------------------------- */

void sql_catalog_view_init(struct sql_catalog_view *view, struct sql_catalog_cache *cache) {
    static const char *const path[] = {"public", NULL};
    *view = (struct sql_catalog_view){.cache = cache, .path = path};
}

void sql_catalog_view_begin(struct sql_catalog_view *view, struct txn *txn) {
    view->txn = txn;
    view->began_ns = view->cache ? env_now_ns(view->cache->env) : 0;
    view->changed = view->renamed_label = view->has_spared = false;
    view->listed_at = 0;
    view->generation++;
}

void catalog_evict_used(const struct sql_catalog_view *view) {
    hlc_timestamp moment = txn_commit_timestamp(view->txn);
    if (moment == 0) moment = txn_read_timestamp(view->txn);
    if (moment > view->cache->changed_at) view->cache->changed_at = moment;
    for (size_t i = 0; i < view->used.count; i++)
        sql_catalog_forget(view->cache, view->used.entries[i]->object);
}

bool sql_catalog_view_resume(struct sql_catalog_view *view) {
    if (!view->txn || view->changed || !txn_resume_outdated(view->txn)) return false;
    catalog_evict_used(view);
    txn_read_at(view->txn, 0);
    return true;
}

void sql_catalog_view_end(struct sql_catalog_view *view) {
    catalog_learn(view);
    catalog_expire(view);
    sql_catalog_pins_release(&view->used);
    mem_free(view->fenced.items);
    view->fenced = (struct sql_fenced_tables){0};
    sql_new_names_free(sql_new_names_take(view));
    view->txn = NULL;
}

/* Ranges may have forgotten the fences since it was confirmed, and would then refuse it. Above
 * READ COMMITTED that would end the transaction, and its GC hold covers only its snapshot. */
static bool is_idle(const struct sql_catalog_view *view, const struct sql_catalog_entry *entry) {
    hlc_timestamp moment = txn_read_timestamp(view->txn);
    if (moment != 0 && moment <= entry->until) return false;
    bool keeps_snapshot = txn_isolation_level(view->txn) != TXN_READ_COMMITTED;
    uint64_t used_ns = keeps_snapshot ? env_now_ns(view->cache->env) : view->began_ns;
    return used_ns > entry->confirmed_ns + view->cache->idle_max_ns;
}

/* Whether the transaction relied on the entry's fence before it changed the catalog, and may be
 * spared by it. It must then follow the descriptor, or the fence would refuse its statements. */
static bool follows_fence(const struct sql_catalog_view *view,
                          const struct sql_catalog_entry *entry) {
    uint8_t prefix[TABLE_PREFIX_BYTES];
    return txn_isolation_level(view->txn) == TXN_READ_COMMITTED &&
           txn_fence_since(view->txn, catalog_table_prefix(entry->object, prefix)) != 0;
}

/* Who has changed the catalog has read what else it goes by: then the commit finds out. */
static void go_by(struct sql_catalog_view *view, struct sql_catalog_entry *entry) {
    pin(&view->used, entry);
    if (!view->changed || follows_fence(view, entry)) catalog_entry_expect(view->txn, entry);
}

void sql_catalog_view_keep(struct sql_catalog_view *view, const struct sql_catalog_pins *pins) {
    for (size_t i = 0; i < pins->count; i++)
        go_by(view, pins->entries[i]);
}

enum status sql_catalog_view_verify(struct sql_catalog_view *view,
                                    const struct sql_catalog_pins *pins, bool *outdated,
                                    struct sql_error *error) {
    *outdated = false;
    if (view->changed || txn_is_historical(view->txn) || pins->count == 0) return STATUS_OK;
    struct txn *txn = txn_begin_beside(view->txn);
    struct sql_catalog_view probe = {.cache = view->cache, .txn = txn, .began_ns = view->began_ns};
    struct error lower;
    sql_catalog_view_keep(&probe, pins);
    enum status status = txn_check_fences(txn, true, &lower);
    *outdated = txn_is_outdated(txn);
    sql_catalog_view_end(&probe);
    txn_free(txn);
    return status == STATUS_OK || *outdated ? STATUS_OK : sql_error_from(error, &lower);
}

bool sql_catalog_view_reuse(struct sql_catalog_view *view, const struct sql_catalog_pins *pins) {
    if (pins->missed && (view->outdates || !sql_catalog_is_current(view, pins->missed_at)))
        return false;
    for (size_t i = 0; i < pins->count; i++) {
        if (!catalog_entry_is_usable(view, pins->entries[i])) return false;
        if (pins->entries[i]->state == ENTRY_SUPERSEDED || is_idle(view, pins->entries[i]))
            return false;
    }
    for (size_t i = 0; i < pins->count; i++)
        go_by(view, pins->entries[i]);
    return true;
}

/* A row of the catalog. NOT_FOUND leaves `error` alone. */
static enum status read_row(struct sql_catalog_view *view, struct slice key, bool peek,
                            struct buf *value, struct sql_error *error) {
    struct error lower;
    enum status status = peek ? txn_peek(view->txn, key, value, &lower)
                              : txn_get(view->txn, key, TXN_KEEP, value, &lower);
    if (status != STATUS_OK && status != STATUS_NOT_FOUND) sql_error_from(error, &lower);
    return status;
}

struct sql_catalog_name catalog_decode_name(struct slice value) {
    struct reader reader = reader_of(value);
    struct sql_catalog_name name = {.table_id = get_varint(&reader)};
    name.index_id = (uint32_t)get_varint(&reader);
    return name;
}

static enum status read_name(struct sql_catalog_view *view, const char *schema, const char *name,
                             bool peek, struct sql_catalog_name *out, struct sql_error *error) {
    struct buf key = BUF_INIT;
    struct buf value = BUF_INIT;
    catalog_put_name_key(&key, view->database_id, schema, name);
    enum status status = read_row(view, buf_slice(&key), peek, &value, error);
    if (status == STATUS_OK) *out = catalog_decode_name(buf_slice(&value));
    if (status == STATUS_NOT_FOUND) catalog_note_miss(view, schema, name);
    buf_deinit(&key);
    buf_deinit(&value);
    return status;
}

static enum status read_by_id(struct txn *txn, uint64_t kind, uint64_t id, bool peek,
                              struct buf *value, struct sql_error *error) {
    return read_row(&(struct sql_catalog_view){.txn = txn}, SQL_CATALOG_KEY(kind, id), peek, value,
                    error);
}

/* Leaves `value` empty if there are none. */
static enum status read_statistics(struct txn *txn, uint64_t id, struct buf *value,
                                   struct sql_error *error) {
    enum status status = read_by_id(txn, KEY_STATISTICS, id, true, value, error);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static bool is_copy_of(const struct sql_catalog_entry *entry, struct slice bytes,
                       struct slice statistics) {
    return entry && slice_equal(entry->copy.stored, bytes) &&
           entry->statistics_hash == (statistics.len > 0 ? checksum64(statistics, 0) : 0);
}

/* *out is NULL or an earlier copy. Unless that is still right, it becomes a new entry, which the
 * caller releases. */
static enum status read_entry(struct sql_catalog_view *view, uint64_t id, bool peek,
                              struct sql_catalog_entry **out, struct sql_error *error) {
    struct buf value = BUF_INIT;
    struct buf statistics = BUF_INIT;
    enum status status = read_by_id(view->txn, KEY_TABLE, id, peek, &value, error);
    if (status == STATUS_OK) status = read_statistics(view->txn, id, &statistics, error);
    if (status == STATUS_OK && !is_copy_of(*out, buf_slice(&value), buf_slice(&statistics)))
        status = decode_entry(buf_slice(&value), buf_slice(&statistics), out, error);
    buf_deinit(&value);
    buf_deinit(&statistics);
    return status;
}

/* Evicts what `entry` replaces. Open portals may go on with a copy of the same version. */
static void make_room(struct sql_catalog_cache *cache, struct sql_catalog_entry *cached,
                      const struct sql_catalog_entry *entry) {
    bool stays_valid = cached != NULL && cached->object->id == entry->object->id &&
                       cached->object->version == entry->object->version;
    if (stays_valid) cached->references++;
    sql_catalog_forget(cache, entry->object);
    if (!stays_valid) return;
    cached->state = ENTRY_SUPERSEDED;
    entry_release(cached);
}

/* Dates an entry that was just read, and lets the cache know if it is news there. */
static void announce(struct sql_catalog_view *view, struct sql_catalog_entry *entry) {
    hlc_timestamp moment = txn_read_timestamp(view->txn);
    struct sql_catalog_entry *cached = cache_find(view->cache, entry->object->database_id,
                                                  entry->object->schema, entry->object->name);
    bool news = !txn_is_historical(view->txn) && (cached == NULL || cached->until < moment);
    entry->from = entry->until = moment;
    entry->confirmed_ns = view->began_ns;
    if (news) make_room(view->cache, cached, entry);
    entry->maybe_stale = moment < view->cache->changed_at;
    if (news && !view->changed) cache_add(view->cache, entry);
}

/* The transaction's latest private copy, or NULL. If it relies on fences, the copy's timestamps
 * matter too. */
static struct sql_catalog_entry *find_copy(const struct sql_catalog_view *view, uint64_t id) {
    for (size_t i = view->used.count; i > 0; i--) {
        struct sql_catalog_entry *entry = view->used.entries[i - 1];
        if (entry->object->id != id || entry->copy.stored.len == 0) continue;
        return view->changed || entry->from == txn_read_timestamp(view->txn) ? entry : NULL;
    }
    return NULL;
}

/* Would another read find and validate nothing new? Statistics do not raise the generation. */
static bool is_current(const struct sql_catalog_view *view, const struct sql_catalog_entry *entry) {
    return entry && entry->copy.snapshot != 0 && entry->copy.generation == view->generation &&
           entry->copy.snapshot == txn_read_timestamp(view->txn) &&
           !txn_has_written_since(view->txn, SQL_CATALOG_KEY(KEY_STATISTICS, entry->object->id), 0);
}

/* Goes by the object. The transaction keeps each entry until it ends, and may come here for every
 * row, so it gets a new one only if the descriptor has changed. */
static enum status read_object(struct sql_catalog_view *view, uint64_t id, bool peek,
                               const struct sql_object **out, struct sql_error *error) {
    struct sql_catalog_entry *copy = find_copy(view, id), *entry = copy;
    if (!is_current(view, copy)) TRY(read_entry(view, id, peek, &entry, error));
    entry->copy.generation = view->generation;
    entry->copy.snapshot = peek ? 0 : txn_read_timestamp(view->txn);
    entry->unlocked = (struct sql_catalog_unlocked){0}; /* no fence keeps a copy's finding true */
    if (entry != copy) announce(view, entry);
    go_by(view, entry);
    pin(view->pins, entry);
    if (entry != copy) entry_release(entry);
    *out = entry->object;
    return STATUS_OK;
}

/* pg_temp is the session's own, which is always in its path. */
static const char *real_schema(const struct sql_catalog_view *view, const char *schema) {
    if (strcmp(schema, "pg_temp") != 0) return schema;
    for (const char *const *at = view->path; *at != NULL; at++) {
        if (strncmp(*at, "pg_temp_", 8) == 0) return *at;
    }
    return schema;
}

/* An owner's path hides some objects, unless their name has a permanent schema. */
static bool may_hide(const struct sql_catalog_view *view, const char *schema) {
    return view->owner_path && (!schema || strcmp(schema, "pg_temp") == 0);
}

/* NOT_FOUND if the owner's path hides the object. */
static enum status check_visible(const struct sql_catalog_view *view, uint64_t id,
                                 struct sql_error *error) {
    struct sql_catalog_entry *entry = NULL;
    TRY(read_entry(&(struct sql_catalog_view){.txn = view->txn}, id, true, &entry, error));
    bool hidden = view->owner_path->hides(view->owner_path, entry->object);
    entry_release(entry);
    return hidden ? STATUS_NOT_FOUND : STATUS_OK;
}

static enum status resolve_name(struct sql_catalog_view *view, const char *schema, const char *name,
                                bool peek, struct sql_catalog_name *out, struct sql_error *error) {
    const char *only[] = {schema ? real_schema(view, schema) : NULL, NULL};
    for (const char *const *at = schema ? only : view->path; *at != NULL; at++) {
        enum status status = read_name(view, *at, name, peek, out, error);
        if (status == STATUS_OK && may_hide(view, schema))
            status = check_visible(view, out->table_id, error);
        if (status == STATUS_OK && !schema) return catalog_check_caller(view, *at, name, error);
        if (status != STATUS_NOT_FOUND) return status;
    }
    return STATUS_NOT_FOUND;
}

/* Can the snapshot be older than the statement, and be moved? */
static bool may_lag(const struct txn *txn) {
    return txn_read_timestamp(txn) != 0 && !txn_is_historical(txn) &&
           txn_isolation_level(txn) != TXN_READ_COMMITTED;
}

/* Has the transaction dropped or renamed something of this name? */
static bool has_written_name(const struct sql_catalog_view *view, const char *schema,
                             const char *name) {
    const char *only[] = {schema ? real_schema(view, schema) : NULL, NULL};
    struct buf key = BUF_INIT;
    bool written = false;
    for (const char *const *at = schema ? only : view->path; *at != NULL && !written; at++) {
        buf_clear(&key);
        catalog_put_name_key(&key, view->database_id, *at, name);
        written = txn_has_written_since(view->txn, buf_slice(&key), 0);
    }
    buf_deinit(&key);
    return written;
}

/* Moves the snapshot to the present if the name was created after it. This must precede a validated
 * read of the name, which the move would find changed. */
static enum status catch_up_with_name(struct sql_catalog_view *view, const char *schema,
                                      const char *name, struct sql_error *error) {
    struct sql_catalog_name found;
    struct error lower;
    if (!may_lag(view->txn) || has_written_name(view, schema, name)) return STATUS_OK;
    enum status status = resolve_name(view, schema, name, true, &found, error);
    if (status != STATUS_NOT_FOUND) return status;
    struct sql_catalog_view present = {.txn = txn_begin_beside(view->txn),
                                       .path = view->path,
                                       .owner_path = view->owner_path,
                                       .database_id = view->database_id};
    status = resolve_name(&present, schema, name, true, &found, error);
    hlc_timestamp now = txn_read_timestamp(present.txn);
    txn_free(present.txn);
    if (status != STATUS_OK) return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    status = txn_catch_up(view->txn, now, &lower);
    return status == STATUS_OK ? status : sql_error_from(error, &lower);
}

enum status sql_catalog_view_catch_up(struct sql_catalog_view *view,
                                      const struct sql_catalog_pins *pins, bool *moved,
                                      struct sql_error *error) {
    *moved = false;
    return may_lag(view->txn) ? catalog_renew(view, pins, moved, error) : STATUS_OK;
}

enum status catalog_renew(struct sql_catalog_view *view, const struct sql_catalog_pins *pins,
                          bool *moved, struct sql_error *error) {
    TRY(sql_catalog_view_verify(view, pins, moved, error));
    if (!*moved) return STATUS_OK;
    /* Their names may stand for other tables now. Binding again expects those that it finds. */
    for (size_t i = 0; i < pins->count; i++) {
        uint8_t prefix[TABLE_PREFIX_BYTES];
        txn_withdraw_fence(view->txn, catalog_table_prefix(pins->entries[i]->object, prefix));
    }
    return sql_catalog_catch_up_now(view->txn, error);
}

enum status sql_catalog_catch_up_now(struct txn *txn, struct sql_error *error) {
    struct txn *present = txn_begin_beside(txn);
    struct buf ignored = BUF_INIT;
    struct error lower;
    enum status status = txn_peek(present, SQL_CATALOG_LAST_ID_KEY, &ignored, &lower);
    if (status == STATUS_OK || status == STATUS_NOT_FOUND) /* before the first table */
        status = txn_catch_up(txn, txn_read_timestamp(present), &lower);
    buf_deinit(&ignored);
    txn_free(present);
    return status == STATUS_OK ? status : sql_error_from(error, &lower);
}

enum status sql_catalog_read_name(struct sql_catalog_view *view, const char *schema,
                                  const char *name, struct sql_catalog_name *out,
                                  struct sql_error *error) {
    TRY(catch_up_with_name(view, schema, name, error));
    return resolve_name(view, schema, name, false, out, error);
}

static enum status refuse_index(const char *name, struct sql_error *error) {
    return sql_error_set(error, SQLSTATE_WRONG_OBJECT_TYPE, "\"%s\" is an index", name);
}

enum status sql_catalog_view_read(struct sql_catalog_view *view, const char *schema,
                                  const char *name, const struct sql_object **out,
                                  struct sql_error *error) {
    struct sql_catalog_name found;
    TRY(sql_catalog_read_name(view, schema, name, &found, error));
    if (found.index_id != 0) return refuse_index(name, error);
    return read_object(view, found.table_id, false, out, error);
}

enum status sql_catalog_view_read_object(struct sql_catalog_view *view, uint64_t id,
                                         const struct sql_object **out, struct sql_error *error) {
    return read_object(view, id, false, out, error);
}

static bool find_cached(struct sql_catalog_view *view, struct sql_catalog_entry *entry,
                        const struct sql_object **out) {
    if (entry == NULL || !catalog_entry_is_usable(view, entry) || is_idle(view, entry))
        return false;
    go_by(view, entry);
    pin(view->pins, entry);
    *out = entry->object;
    return true;
}

static enum status find_in_schema(struct sql_catalog_view *view, const char *schema,
                                  const char *name, const struct sql_object **out,
                                  struct sql_error *error) {
    struct sql_catalog_name found;
    if (find_cached(view, cache_find(view->cache, view->database_id, schema, name), out))
        return STATUS_OK;
    TRY(read_name(view, schema, name, !view->changed, &found, error));
    if (found.index_id != 0) return refuse_index(name, error);
    return read_object(view, found.table_id, !view->changed, out, error);
}

static enum status find_on_path(struct sql_catalog_view *view, const char *schema, const char *name,
                                const struct sql_object **out, struct sql_error *error) {
    const char *only[] = {schema ? real_schema(view, schema) : NULL, NULL};
    for (const char *const *at = schema ? only : view->path; *at != NULL; at++) {
        const struct sql_object *found = NULL;
        enum status status = find_in_schema(view, *at, name, &found, error);
        if (status == STATUS_NOT_FOUND) continue;
        TRY(status);
        if (may_hide(view, schema) && view->owner_path->hides(view->owner_path, found)) continue;
        *out = found;
        return schema ? STATUS_OK : catalog_check_caller(view, *at, name, error);
    }
    return STATUS_NOT_FOUND;
}

enum status sql_catalog_view_find(void *context, const char *schema, const char *name,
                                  const struct sql_object **out, struct sql_error *error) {
    struct sql_catalog_view *view = context;
    if (!view->changed) {
        enum status status = find_on_path(view, schema, name, out, error);
        if (status != STATUS_NOT_FOUND || !may_lag(view->txn)) return status;
    }
    TRY(catch_up_with_name(view, schema, name, error));
    enum status status = find_on_path(view, schema, name, out, error);
    if (status != STATUS_NOT_FOUND || view->changed || view->loose ||
        txn_isolation_level(view->txn) != TXN_SERIALIZABLE)
        return status;
    /* The client learns that the name is free, so the snapshot must not pass its creation. */
    return sql_catalog_view_read(view, schema, name, out, error);
}

enum status sql_catalog_view_find_object(struct sql_catalog_view *view, uint64_t id,
                                         const struct sql_object **out, struct sql_error *error) {
    if (find_cached(view, cache_find_id(view->cache, id), out)) return STATUS_OK;
    return read_object(view, id, !view->changed, out, error);
}

void catalog_raise_fence(struct sql_catalog_view *view, const struct sql_object *object,
                         hlc_timestamp spares_since) {
    uint8_t prefix[TABLE_PREFIX_BYTES];
    struct sql_catalog_entry *cached = cache_find_id(view->cache, object->id);
    if (cached != NULL) pin(&view->used, cached); /* to be forgotten, however it was found */
    txn_raise_sparing_fence(view->txn, catalog_table_prefix(object, prefix), spares_since);
}

void catalog_evict_name(struct sql_catalog_view *view, const char *schema, const char *name) {
    if (!view->cache) return;
    struct sql_catalog_entry *cached = cache_find(view->cache, view->database_id, schema, name);
    if (cached) pin(&view->used, cached);
}

/* ---- statistics ------------------------------------------------------------------------------ */

enum status sql_catalog_read_object(struct txn *txn, uint64_t id, struct arena *arena,
                                    const struct sql_object **out, struct sql_error *error) {
    struct buf value = BUF_INIT;
    struct sql_object *object;
    enum status status = read_by_id(txn, KEY_TABLE, id, false, &value, error);
    if (status == STATUS_OK) status = sql_object_decode(buf_slice(&value), arena, &object, error);
    if (status == STATUS_OK) *out = object;
    buf_deinit(&value);
    return status;
}

/* Plans borrow from the entry, so a copy takes its place. */
static enum status supersede(struct sql_catalog_cache *cache, struct sql_catalog_entry *old,
                             struct slice statistics, struct sql_error *error) {
    struct sql_catalog_entry *entry = NULL;
    struct buf bytes = BUF_INIT;
    sql_object_encode(old->object, &bytes);
    enum status status = decode_entry(buf_slice(&bytes), statistics, &entry, error);
    buf_deinit(&bytes);
    TRY(status);
    entry->from = old->from;
    entry->until = old->until;
    entry->confirmed_ns = old->confirmed_ns;
    entry->maybe_stale = old->maybe_stale;
    sql_catalog_forget(cache, entry->object);
    old->state = ENTRY_SUPERSEDED;
    cache_add(cache, entry);
    entry_release(entry);
    return STATUS_OK;
}

enum status sql_catalog_refresh(struct sql_catalog_cache *cache, struct txn *txn,
                                struct sql_error *error) {
    struct sql_catalog_pins pins = {0};
    enum status status = STATUS_OK;
    for (struct sql_catalog_entry *entry = cache->ids; entry; entry = entry->by_id.next)
        if (sql_has_rows(entry->object)) pin(&pins, entry);
    for (size_t i = 0; i < pins.count && status == STATUS_OK; i++) {
        struct sql_catalog_entry *entry = pins.entries[i];
        struct buf value = BUF_INIT;
        status = read_statistics(txn, entry->object->id, &value, error);
        bool news = value.len > 0 && checksum64(buf_slice(&value), 0) != entry->statistics_hash;
        if (status == STATUS_OK && news && entry->state == ENTRY_CACHED)
            status = supersede(cache, entry, buf_slice(&value), error);
        buf_deinit(&value);
    }
    sql_catalog_pins_release(&pins);
    return status;
}
