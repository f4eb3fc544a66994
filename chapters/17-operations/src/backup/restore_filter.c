/* restore_filter.c - collects the live tables and indexes from the descriptors. */
#include "restore_filter.h"

#include <uthash.h>

#include "backup_format.h"
#include "codec.h"
#include "mem.h"
#include "row_codec.h"
#include "rpc.h"
#include "sql_catalog.pb-c.h"
#include "sql_catalog_codec.h"
#include "sql_catalog_store.h"
#include "sql_holds.h"
#include "sql_path.h"

/* A storage id with an index id, or a table id with DESCRIPTOR. */
enum { DESCRIPTOR = 0 };
struct live_object {
    uint8_t key[ROW_KEY_PREFIX_BYTES];
    UT_hash_handle hh;
};

static struct live_object object_of(uint64_t id, uint32_t index_id) {
    struct live_object object = {0};
    store_u64be(object.key, id);
    store_u32be(object.key + sizeof id, index_id);
    return object;
}

static bool contains(const struct live_object *set, uint64_t id, uint32_t index_id) {
    struct live_object wanted = object_of(id, index_id);
    const struct live_object *found = NULL;
    HASH_FIND(hh, set, wanted.key, sizeof wanted.key, found);
    return found != NULL;
}

static void add(struct arena *arena, struct live_object **set, uint64_t id, uint32_t index_id) {
    if (contains(*set, id, index_id)) return;
    struct live_object *object = ARENA_NEW(arena, struct live_object);
    *object = object_of(id, index_id);
    HASH_ADD(hh, *set, key, sizeof object->key, object);
}

/* A schema's own name is stored in the schema "". */
static bool is_temporary(const char *schema, const char *name) {
    return sql_path_temporary_node(schema[0] != '\0' ? schema : name) != 0;
}

static bool is_temporary_name(struct reader *key) {
    struct buf schema = BUF_INIT, name = BUF_INIT;
    get_ordered_bytes(key, &schema);
    get_ordered_bytes(key, &name);
    buf_append_byte(&schema, 0);
    buf_append_byte(&name, 0);
    bool temporary = is_temporary((const char *)schema.data, (const char *)name.data);
    buf_deinit(&schema);
    buf_deinit(&name);
    return temporary;
}

/* Returns whether the table has changed. */
static bool drop_temporary_defaults(const struct restore_filter *filter, TableDescriptor *table) {
    bool changed = false;
    for (size_t i = 0; i < table->n_columns; i++) {
        ColumnDescriptor *column = table->columns[i];
        const char *text = column->default_text;
        uint64_t id = column->sequence_id;
        while (id != 0 && !contains(filter->temporary, id, DESCRIPTOR))
            id = sql_default_next_relation(&text);
        if (id == 0) continue;
        column->has_default = false;
        column->sequence_id = 0;
        changed = true;
    }
    return changed;
}

static enum status add_table(struct restore_filter *filter, struct buf *value,
                             struct error *error) {
    struct slice bytes = buf_slice(value);
    TableDescriptor *table =
        (TableDescriptor *)rpc_unpack(&table_descriptor__descriptor, bytes, &filter->scratch);
    if (table == NULL)
        return error_set(error, STATUS_CORRUPT, "the backup has a malformed table descriptor");
    if (is_temporary(table->schema, table->name)) {
        add(&filter->arena, &filter->temporary, table->id, DESCRIPTOR);
        return STATUS_OK;
    }
    if (drop_temporary_defaults(filter, table)) {
        buf_clear(value);
        rpc_pack(value, &table->base);
    }
    uint64_t storage_id = table->storage_id != 0 ? table->storage_id : table->id;
    add(&filter->arena, &filter->live, table->id, DESCRIPTOR);
    add(&filter->arena, &filter->live, storage_id, SQL_PRIMARY_INDEX_ID);
    for (size_t i = 0; i < table->n_indexes; i++)
        add(&filter->arena, &filter->live, storage_id, table->indexes[i]->id);
    return STATUS_OK;
}

static enum status release_job(struct restore_filter *filter, struct buf *value,
                               struct error *error) {
    JobDescriptor *job = (JobDescriptor *)rpc_unpack(&job_descriptor__descriptor, buf_slice(value),
                                                     &filter->scratch);
    if (job == NULL) return error_set(error, STATUS_CORRUPT, "the backup has a malformed job");
    job->lease_until_ms = 0;
    buf_clear(value);
    rpc_pack(value, &job->base);
    return STATUS_OK;
}

/* A feed's position moves to just before the end of the restore, so its consumer gets a reset
 * (feed_origin.h) however old the backup is. What was left of its TTL starts again. */
static enum status restore_feed(const struct restore_filter *filter, struct buf *value,
                                enum restore_phase *out, struct error *error) {
    if (value->len < 2 * sizeof(hlc_timestamp))
        return error_set(error, STATUS_CORRUPT, "the backup has a malformed feed");
    uint8_t *position = value->data, *expiry = position + sizeof(hlc_timestamp);
    hlc_timestamp old_expiry = load_u64le(expiry);
    store_u64le(position, filter->now);
    store_u64le(expiry, filter->now +
                            (old_expiry > filter->backup_at ? old_expiry - filter->backup_at : 0));
    *out = RESTORE_FINISH;
    return STATUS_OK;
}

/* Does the key belong to a temporary or dropped object? `key` is positioned after the kind. */
static bool is_omitted(const struct restore_filter *filter, uint64_t kind, struct reader *key) {
    if (kind == KEY_SCOPED_NAME) (void)get_ordered_u64(key); /* the database */
    if (kind == KEY_NAME || kind == KEY_SCOPED_NAME) return is_temporary_name(key);
    return (kind == KEY_TABLE || kind == KEY_STATISTICS || kind == KEY_PLACEMENT) &&
           !contains(filter->live, get_ordered_u64(key), DESCRIPTOR);
}

static enum status find_phase(uint64_t kind, enum restore_phase *out, struct error *error) {
#define KIND(name, number, phase) {name, phase},
    static const struct {
        enum sql_key_kind kind;
        enum restore_phase phase;
    } kinds[] = {SQL_KEY_KINDS(KIND)};
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        *out = kinds[i].phase;
        if (kinds[i].kind == kind) return STATUS_OK;
    }
    return error_set(error, STATUS_CORRUPT, "the backup has a catalog key of an unknown kind");
}

enum status restore_filter_classify(struct restore_filter *filter, struct slice key,
                                    struct buf *value, enum restore_phase *out,
                                    struct error *error) {
    *out = RESTORE_NEVER;
    if (slice_equal(key, BACKUP_CLOCK_STEPS_KEY)) return STATUS_OK;
    struct reader fields = reader_of(key);
    uint64_t id = get_ordered_u64(&fields);
    if (id != SQL_CATALOG_TABLE_ID) {
        uint32_t index_id = get_u32be(&fields);
        if (index_id >= ROW_FIRST_SHARD_ID) index_id = SQL_PRIMARY_INDEX_ID;
        *out = contains(filter->live, id, index_id) ? RESTORE_DATA : RESTORE_NEVER;
        return STATUS_OK;
    }
    uint64_t kind = get_ordered_u64(&fields);
    arena_reset(&filter->scratch);
    if (kind == KEY_TABLE) TRY(add_table(filter, value, error));
    if (kind == KEY_JOB) TRY(release_job(filter, value, error));
    if (kind == KEY_HOLD && slice_has_prefix(slice_from(key, SQL_CATALOG_PREFIX_BYTES),
                                             SLICE_LITERAL(SQL_FEED_HOLD_KIND)))
        return restore_feed(filter, value, out, error);
    return is_omitted(filter, kind, &fields) ? STATUS_OK : find_phase(kind, out, error);
}

void restore_filter_deinit(struct restore_filter *filter) {
    HASH_CLEAR(hh, filter->live);
    HASH_CLEAR(hh, filter->temporary);
    arena_deinit(&filter->arena);
    arena_deinit(&filter->scratch);
}
