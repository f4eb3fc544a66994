/* sql_catalog_codec.c - descriptors to protobufs and back.
 *
 * Columns are named by their ids, so that their places may change. Pointers to constant texts lose
 * their `const` on the way out: protobuf-c packs them and does not write there. */
#include "sql_catalog_codec.h"

#include <stdlib.h>

#include "rpc.h"
#include "sql_binder.h"
#include "sql_catalog.pb-c.h"
#include "sql_parts.h"
#include "sql_routine.h"
#include "sql_statistics.h"

/* ---- encoding -------------------------------------------------------------------------------- */

/* "" stands for NULL. */
static char *text_of(const char *text) {
    return text == NULL ? (char *)(uintptr_t)protobuf_c_empty_string : (char *)(uintptr_t)text;
}

static ColumnStatistics *pack_statistics(const struct sql_column_statistics *statistics,
                                         struct arena *arena) {
    if (statistics == NULL) return NULL;
    ColumnStatistics *wire = ARENA_NEW(arena, ColumnStatistics);
    column_statistics__init(wire);
    wire->nulls = statistics->nulls;
    wire->distinct = statistics->distinct;
    wire->examples = rpc_bytes(statistics->examples);
    wire->n_spread = statistics->spread_count;
    wire->spread = ARENA_ARRAY(arena, ProtobufCBinaryData, statistics->spread_count);
    for (uint32_t i = 0; i < statistics->spread_count; i++) {
        struct slice value = statistics->spread[i];
        wire->spread[i] = (ProtobufCBinaryData){value.len, (uint8_t *)(uintptr_t)value.data};
    }
    return wire;
}

static ColumnDescriptor *pack_column(const struct sql_table_column *column, struct arena *arena) {
    ColumnDescriptor *wire = ARENA_NEW(arena, ColumnDescriptor);
    column_descriptor__init(wire);
    wire->id = column->id;
    wire->name = text_of(column->name);
    wire->comment = text_of(column->comment);
    wire->type_oid = sql_type_oid(column->type.type);
    wire->typmod = column->type.typmod;
    wire->collation = column->collation;
    wire->domain_oid = column->domain;
    wire->not_null = column->not_null;
    wire->hidden = column->hidden;
    wire->write_only = column->state == SQL_WRITE_ONLY;
    wire->becomes_not_null = column->becomes_not_null;
    wire->has_default = column->default_text != NULL;
    wire->default_text = text_of(column->default_text);
    wire->generation = column->generation;
    wire->corrected = column->generation == AST_STORED && column->answers < SQL_ANSWERS_0_11;
    wire->corrected_again = wire->corrected && column->answers == SQL_ANSWERS_LATEST;
    wire->sequence_id = column->sequence_id;
    wire->statistics = pack_statistics(column->statistics, arena);
    wire->n_options = column->options.count;
    wire->options = (char **)(uintptr_t)column->options.items;
    wire->has_statistics_target = column->options.has_statistics_target;
    wire->storage = (uint8_t)column->options.storage;
    wire->statistics_target = column->options.statistics_target;
    wire->has_missing = column->missing != NULL;
    if (column->missing != NULL) {
        struct buf bytes = BUF_INIT;
        if (sql_type_enum(column->type.type))
            buf_append_slice(&bytes, column->missing->text);
        else
            sql_datum_send(column->missing, &bytes);
        wire->missing.data = arena_dup(arena, bytes.data, bytes.len);
        wire->missing.len = bytes.len;
        buf_deinit(&bytes);
    }
    return wire;
}

static ProtobufCBinaryData pack_domain(const struct sql_domain *domain, struct arena *arena) {
    struct buf bytes = BUF_INIT;
    sql_object_encode(&domain->object, &bytes);
    struct slice copy = arena_dup_slice(arena, buf_slice(&bytes));
    buf_deinit(&bytes);
    return rpc_bytes(copy);
}

static EnumDescriptor *pack_enum(const struct sql_enum *type, struct arena *arena) {
    EnumDescriptor *wire = ARENA_NEW(arena, EnumDescriptor);
    enum_descriptor__init(wire);
    wire->oid = sql_type_oid(type->type);
    wire->schema = text_of(type->schema);
    wire->name = text_of(type->name);
    wire->n_values = type->count;
    wire->values = ARENA_ARRAY(arena, ProtobufCBinaryData, type->count);
    for (uint32_t v = 0; v < type->count; v++)
        wire->values[v] = rpc_bytes(type->values[v]);
    if (type->domain) wire->domain = pack_domain(type->domain, arena);
    return wire;
}

static void pack_copies(const struct sql_copies *copies, struct arena *arena,
                        TableDescriptor *out) {
    out->n_enums = copies->enum_count;
    out->enums = ARENA_ARRAY(arena, EnumDescriptor *, copies->enum_count);
    for (uint32_t i = 0; i < copies->enum_count; i++)
        out->enums[i] = pack_enum(&copies->enums[i], arena);
    out->n_routines = copies->routine_count;
    out->routines = copies->routines;
}

AclDescriptor *sql_acl_pack(const struct sql_acl *acl, struct arena *arena) {
    if (acl->owner == 0 && !acl->is_explicit) return NULL;
    AclDescriptor *wire = ARENA_NEW(arena, AclDescriptor);
    acl_descriptor__init(wire);
    wire->owner = acl->owner;
    wire->is_explicit = acl->is_explicit;
    wire->n_grants = acl->grant_count;
    wire->grants = ARENA_ARRAY(arena, GrantDescriptor *, acl->grant_count);
    for (uint32_t i = 0; i < acl->grant_count; i++) {
        GrantDescriptor *grant = wire->grants[i] = ARENA_NEW(arena, GrantDescriptor);
        grant_descriptor__init(grant);
        grant->grantee = acl->grants[i].grantee;
        grant->grantor = acl->grants[i].grantor;
        grant->privileges = acl->grants[i].privileges;
        grant->grantable = acl->grants[i].grantable;
    }
    return wire;
}

static CheckDescriptor *pack_check(const struct sql_table_check *check, struct arena *arena) {
    CheckDescriptor *wire = ARENA_NEW(arena, CheckDescriptor);
    check_descriptor__init(wire);
    wire->name = text_of(check->name);
    wire->text = text_of(check->text);
    wire->write_only = check->state == SQL_WRITE_ONLY;
    wire->not_valid = check->not_valid;
    wire->corrected = check->answers < SQL_ANSWERS_0_11;
    wire->corrected_again = check->answers == SQL_ANSWERS_LATEST;
    wire->comment = text_of(check->comment);
    return wire;
}

static IndexColumnDescriptor *pack_index_column(const struct sql_table *table,
                                                const struct sql_index_column *column,
                                                struct arena *arena) {
    IndexColumnDescriptor *wire = ARENA_NEW(arena, IndexColumnDescriptor);
    index_column_descriptor__init(wire);
    wire->column_id = column->expression == NULL ? table->columns[column->column].id : 0;
    wire->expression = text_of(column->expression);
    wire->type_oid = sql_type_oid(column->type.type);
    wire->typmod = column->type.typmod;
    wire->collation = column->collation;
    wire->descending = column->descending;
    wire->nulls_first = column->nulls_first;
    wire->operator_class = text_of(column->operator_class);
    return wire;
}

static IndexDescriptor *pack_index(const struct sql_table *table, const struct sql_index *index,
                                   struct arena *arena) {
    IndexDescriptor *wire = ARENA_NEW(arena, IndexDescriptor);
    index_descriptor__init(wire);
    wire->id = index->id;
    wire->name = text_of(index->name);
    wire->n_columns = index->column_count;
    wire->columns = ARENA_ARRAY(arena, IndexColumnDescriptor *, index->column_count);
    for (uint32_t i = 0; i < index->column_count; i++)
        wire->columns[i] = pack_index_column(table, &index->columns[i], arena);
    wire->n_included_ids = index->included_count;
    wire->included_ids = ARENA_ARRAY(arena, uint32_t, index->included_count);
    for (uint32_t i = 0; i < index->included_count; i++)
        wire->included_ids[i] = table->columns[index->included[i]].id;
    wire->unique = index->unique;
    wire->constraint = index->constraint;
    wire->predicate = text_of(index->predicate);
    wire->write_only = index->state == SQL_WRITE_ONLY;
    wire->replaces = index->replaces;
    wire->comment = text_of(index->comment);
    wire->constraint_comment = text_of(index->constraint_comment);
    wire->clustered = index->clustered;
    bool computes = index->predicate != NULL;
    for (uint32_t i = 0; i < index->column_count; i++)
        computes |= index->columns[i].expression != NULL;
    wire->corrected = computes && index->answers < SQL_ANSWERS_0_11;
    wire->corrected_again = computes && index->answers == SQL_ANSWERS_LATEST;
    wire->method = index->method;
    wire->options = (char **)(uintptr_t)index->options;
    wire->n_options = index->option_count;
    wire->nulls_not_distinct = index->nulls_not_distinct;
    return wire;
}

static ForeignKeyDescriptor *pack_foreign_key(const struct sql_foreign_key *key,
                                              struct arena *arena) {
    ForeignKeyDescriptor *wire = ARENA_NEW(arena, ForeignKeyDescriptor);
    foreign_key_descriptor__init(wire);
    wire->name = text_of(key->name);
    wire->n_column_ids = wire->n_parent_column_ids = key->column_count;
    wire->column_ids = (uint32_t *)(uintptr_t)key->column_ids;
    wire->parent_column_ids = (uint32_t *)(uintptr_t)key->parent_column_ids;
    wire->parent_id = key->parent_id;
    wire->on_update = key->on_update;
    wire->on_delete = key->on_delete;
    wire->deferrable = key->deferrable;
    wire->deferred = key->deferred;
    wire->enabled_on_child = key->enabled_on_child;
    wire->enabled_on_parent = key->enabled_on_parent;
    wire->write_only = key->state == SQL_WRITE_ONLY;
    wire->not_valid = key->not_valid;
    wire->comment = text_of(key->comment);
    return wire;
}

void sql_table_encode(const struct sql_table *table, struct buf *out) {
    struct arena arena;
    arena_init(&arena, 0);

    TableDescriptor wire = TABLE_DESCRIPTOR__INIT;
    wire.id = table->object.id;
    wire.version = table->object.version;
    wire.database_id = table->object.database_id;
    wire.unicode = table->object.locale.unicode;
    wire.default_collation = table->object.locale.collation;
    wire.acl = sql_acl_pack(&table->object.acl, &arena);
    wire.name = text_of(table->object.name);
    wire.schema = text_of(table->object.schema);
    wire.kind = table->object.kind;
    wire.query = text_of(table->query);
    wire.renames = table->renames;
    wire.unpopulated = table->unpopulated;
    wire.needs_keys = table->needs_keys;
    wire.security_invoker = table->security_invoker;
    wire.comment = text_of(table->object.comment);
    wire.n_uses = table->object.use_count;
    wire.uses = (uint64_t *)(uintptr_t)table->object.uses;
    wire.storage_id = table->storage_id;
    wire.hash_shards = table->hash_shards;
    wire.spread_shards = table->spread_shards;
    wire.spread_from = table->spread_from;
    wire.replicas = table->replicas;
    wire.unlogged = table->unlogged;
    wire.references_disabled = table->references_disabled;
    wire.leader_region = text_of(table->leader_region);
    wire.owner_id = table->owner_id;
    wire.owner_column_id = table->owner_column_id;
    wire.n_columns = table->column_count;
    wire.columns = ARENA_ARRAY(&arena, ColumnDescriptor *, table->column_count);
    for (uint32_t i = 0; i < table->column_count; i++)
        wire.columns[i] = pack_column(&table->columns[i], &arena);
    wire.n_key = table->key_count;
    wire.key = (uint32_t *)(uintptr_t)table->key;
    wire.key_name = text_of(table->key_name);
    wire.key_comment = text_of(table->key_name ? table->indexes->comment : NULL);
    wire.key_constraint_comment =
        text_of(table->key_name ? table->indexes->constraint_comment : NULL);
    wire.key_clustered = table->key_name && table->indexes->clustered;
    wire.next_column_id = table->next_column_id;
    wire.n_indexes = table->index_count - 1;
    wire.indexes = ARENA_ARRAY(&arena, IndexDescriptor *, table->index_count);
    for (uint32_t i = 1; i < table->index_count; i++)
        wire.indexes[i - 1] = pack_index(table, &table->indexes[i], &arena);
    wire.next_index_id = table->next_index_id;
    wire.rows = table->rows;
    pack_copies(&table->object.copies, &arena, &wire);
    wire.triggers = table->triggers;
    wire.n_triggers = table->trigger_count;
    wire.n_checks = table->check_count;
    wire.checks = ARENA_ARRAY(&arena, CheckDescriptor *, table->check_count);
    for (uint32_t i = 0; i < table->check_count; i++)
        wire.checks[i] = pack_check(&table->checks[i], &arena);
    wire.n_foreign_keys = table->foreign_key_count;
    wire.foreign_keys = ARENA_ARRAY(&arena, ForeignKeyDescriptor *, table->foreign_key_count);
    for (uint32_t i = 0; i < table->foreign_key_count; i++)
        wire.foreign_keys[i] = pack_foreign_key(&table->foreign_keys[i], &arena);
    wire.n_referrers = table->referrer_count;
    wire.referrers = (uint64_t *)(uintptr_t)table->referrers;
    table_descriptor__pack(&wire, buf_extend(out, table_descriptor__get_packed_size(&wire)));
    arena_deinit(&arena);
}

/* An object that is no relation is stored like a table: with a hidden primary key, and with its
 * definition among the copies. */
void sql_object_encode(const struct sql_object *object, struct buf *out) {
    if (sql_is_relation(object)) {
        sql_table_encode(sql_object_table(object), out);
        return;
    }
    const struct sql_kind *kind = sql_kind(object->kind);
    struct sql_shape shape = sql_object_shape(object);
    struct sql_table stored = {*object,
                               .columns = shape.columns,
                               .column_count = shape.column_count,
                               .checks = shape.checks,
                               .check_count = shape.check_count,
                               .index_count = 1,
                               .next_column_id = 1};
    struct arena arena = {0};
    sql_table_use_hidden_key(&arena, &stored);
    stored.next_column_id = 0;
    if (kind->put_definition) kind->put_definition(&arena, object, &stored.object.copies);
    sql_table_encode(&stored, out);
    arena_deinit(&arena);
}

/* ---- decoding -------------------------------------------------------------------------------- */

static enum sql_schema_state state_of(bool write_only) {
    return write_only ? SQL_WRITE_ONLY : SQL_PUBLIC;
}

static const char *text_or_null(const char *text, struct arena *arena) {
    return text[0] == '\0' ? NULL : arena_strdup(arena, text);
}

static struct sql_column_statistics *copy_statistics(const ColumnStatistics *wire,
                                                     struct arena *arena) {
    if (wire == NULL) return NULL;
    struct sql_column_statistics *statistics = ARENA_NEW(arena, struct sql_column_statistics);
    struct slice *spread = ARENA_ARRAY(arena, struct slice, wire->n_spread);
    for (size_t i = 0; i < wire->n_spread; i++)
        spread[i] = arena_dup_slice(arena, slice_of(wire->spread[i].data, wire->spread[i].len));
    *statistics = (struct sql_column_statistics){wire->nulls, wire->distinct, spread,
                                                 (uint32_t)wire->n_spread,
                                                 arena_dup_slice(arena, rpc_slice(wire->examples))};
    return statistics;
}

static bool copy_missing(const ColumnDescriptor *wire, struct arena *arena,
                         struct sql_table_column *column) {
    struct sql_error ignored;
    struct sql_datum *value = ARENA_NEW(arena, struct sql_datum);
    struct slice bytes = arena_dup_slice(arena, slice_of(wire->missing.data, wire->missing.len));
    if (!wire->has_missing) return true;
    column->missing = value;
    if (sql_type_enum(column->type.type)) {
        *value = sql_datum_text(column->type.type, bytes);
        return true;
    }
    return sql_datum_recv(arena, column->type, bytes, value, &ignored) == STATUS_OK;
}

static const char **copy_texts(char *const *texts, size_t count, struct arena *arena) {
    const char **items = ARENA_ARRAY(arena, const char *, count);
    for (size_t i = 0; i < count; i++)
        items[i] = arena_strdup(arena, texts[i]);
    return items;
}

static struct sql_column_options copy_options(const ColumnDescriptor *wire, struct arena *arena) {
    const char **items = copy_texts(wire->options, wire->n_options, arena);
    return (struct sql_column_options){items, (uint32_t)wire->n_options,
                                       wire->has_statistics_target, (char)wire->storage,
                                       wire->statistics_target};
}

static bool copy_columns(const TableDescriptor *wire, struct arena *arena,
                         struct sql_table *table) {
    struct sql_table_column *columns = ARENA_ARRAY(arena, struct sql_table_column, wire->n_columns);
    for (size_t i = 0; i < wire->n_columns; i++) {
        const ColumnDescriptor *from = wire->columns[i];
        struct sql_table_column *to = &columns[i];
        if (!sql_type_by_oid(from->type_oid, &to->type.type)) return false;
        to->id = from->id;
        to->name = arena_strdup(arena, from->name);
        to->comment = text_or_null(from->comment, arena);
        to->type.typmod = from->typmod;
        to->collation = (enum sql_collation)from->collation;
        to->domain = from->domain_oid;
        to->not_null = from->not_null;
        to->hidden = from->hidden;
        to->state = state_of(from->write_only);
        to->becomes_not_null = from->becomes_not_null;
        to->default_text = from->has_default ? arena_strdup(arena, from->default_text) : NULL;
        to->generation = (enum ast_generation)from->generation;
        to->answers = sql_answers_of(from->corrected, from->corrected_again);
        to->sequence_id = from->sequence_id;
        to->statistics = copy_statistics(from->statistics, arena);
        to->options = copy_options(from, arena);
        if (!copy_missing(from, arena, to)) return false;
    }
    table->columns = columns;
    table->column_count = (uint32_t)wire->n_columns;
    return true;
}

static bool find_column(const struct sql_table *table, uint32_t id, uint32_t *out) {
    for (*out = 0; *out < table->column_count; (*out)++) {
        if (table->columns[*out].id == id) return true;
    }
    return false;
}

static bool copy_index(const IndexDescriptor *wire, struct arena *arena,
                       const struct sql_table *table, struct sql_index *index) {
    struct sql_index_column *columns = ARENA_ARRAY(arena, struct sql_index_column, wire->n_columns);
    uint32_t *included = ARENA_ARRAY(arena, uint32_t, wire->n_included_ids);
    for (size_t i = 0; i < wire->n_columns; i++) {
        const IndexColumnDescriptor *from = wire->columns[i];
        struct sql_index_column *to = &columns[i];
        to->expression = text_or_null(from->expression, arena);
        if (!sql_type_by_oid(from->type_oid, &to->type.type)) return false;
        if (to->expression == NULL && !find_column(table, from->column_id, &to->column))
            return false;
        to->type.typmod = from->typmod;
        to->collation = (enum sql_collation)from->collation;
        to->descending = from->descending;
        to->nulls_first = from->nulls_first;
        to->operator_class = text_or_null(from->operator_class, arena);
    }
    for (size_t i = 0; i < wire->n_included_ids; i++) {
        if (!find_column(table, wire->included_ids[i], &included[i])) return false;
    }
    *index = (struct sql_index){.id = wire->id,
                                .name = arena_strdup(arena, wire->name),
                                .columns = columns,
                                .column_count = (uint32_t)wire->n_columns,
                                .included = included,
                                .included_count = (uint32_t)wire->n_included_ids,
                                .unique = wire->unique,
                                .constraint = wire->constraint,
                                .replaces = wire->replaces,
                                .clustered = wire->clustered,
                                .answers = sql_answers_of(wire->corrected, wire->corrected_again),
                                .comment = text_or_null(wire->comment, arena),
                                .constraint_comment = text_or_null(wire->constraint_comment, arena),
                                .predicate = text_or_null(wire->predicate, arena),
                                .state = state_of(wire->write_only),
                                .method = (enum sql_index_method)wire->method,
                                .nulls_not_distinct = wire->nulls_not_distinct,
                                .options = copy_texts(wire->options, wire->n_options, arena),
                                .option_count = (uint32_t)wire->n_options};
    return wire->n_columns > 0 && wire->method < SQL_INDEX_METHODS;
}

/* All but the primary key, which sql_bind_indexes puts before them. */
static bool copy_indexes(const TableDescriptor *wire, struct arena *arena,
                         struct sql_table *table) {
    struct sql_index *indexes = ARENA_ARRAY(arena, struct sql_index, wire->n_indexes);
    for (size_t i = 0; i < wire->n_indexes; i++) {
        if (!copy_index(wire->indexes[i], arena, table, &indexes[i])) return false;
    }
    table->indexes = indexes;
    table->index_count = (uint32_t)wire->n_indexes;
    return true;
}

static bool copy_enums(const TableDescriptor *wire, struct arena *arena, struct sql_table *table) {
    struct sql_enum *enums = ARENA_ARRAY(arena, struct sql_enum, wire->n_enums);
    for (size_t i = 0; i < wire->n_enums; i++) {
        const EnumDescriptor *from = wire->enums[i];
        struct slice *values = ARENA_ARRAY(arena, struct slice, from->n_values);
        for (size_t v = 0; v < from->n_values; v++)
            values[v] = arena_dup_slice(arena, slice_of(from->values[v].data, from->values[v].len));
        enums[i] =
            (struct sql_enum){(enum sql_type)from->oid,        arena_strdup(arena, from->schema),
                              arena_strdup(arena, from->name), values,
                              (uint32_t)from->n_values,        NULL};
        if (!sql_type_is_enum(enums[i].type)) return false;
    }
    table->object.copies.enums = enums;
    table->object.copies.enum_count = (uint32_t)wire->n_enums;
    return true;
}

static enum status report_damage(struct sql_error *error) {
    sql_error_set(error, SQLSTATE_DATA_CORRUPTED, "a table's descriptor is damaged");
    return STATUS_CORRUPT;
}

/* A domain holds no copy of another, so this recurses only once. */
static enum status copy_domains(const TableDescriptor *wire, struct arena *arena,
                                struct sql_table *table, struct sql_error *error) {
    for (size_t i = 0; sql_kind_may_embed(table->object.kind, AST_DOMAIN) && i < wire->n_enums;
         i++) {
        if (wire->enums[i]->domain.len == 0) continue;
        struct sql_object *domain;
        TRY(sql_object_decode(rpc_slice(wire->enums[i]->domain), arena, &domain, error));
        if (domain->kind != AST_DOMAIN) return report_damage(error);
        SQL_EDIT(struct sql_enum, table->object.copies.enums[i])->domain =
            sql_object_domain(domain);
    }
    return STATUS_OK;
}

static void *copy_message(const ProtobufCMessage *message, struct arena *arena) {
    struct buf bytes = BUF_INIT;
    protobuf_c_message_pack(message,
                            buf_extend(&bytes, protobuf_c_message_get_packed_size(message)));
    void *copy = rpc_unpack(message->descriptor, buf_slice(&bytes), arena);
    buf_deinit(&bytes);
    return copy;
}

static bool copy_routines(const TableDescriptor *wire, struct arena *arena,
                          struct sql_table *table) {
    table->object.copies.routine_count = (uint32_t)wire->n_routines;
    table->trigger_count = (uint32_t)wire->n_triggers;
    table->object.copies.routines = ARENA_ARRAY(arena, RoutineDescriptor *, wire->n_routines);
    table->triggers = ARENA_ARRAY(arena, TriggerDescriptor *, wire->n_triggers);
    for (size_t i = 0; i < wire->n_routines; i++) {
        table->object.copies.routines[i] = copy_message(&wire->routines[i]->base, arena);
        if (!table->object.copies.routines[i]) return false;
    }
    for (size_t i = 0; i < wire->n_triggers; i++) {
        table->triggers[i] = copy_message(&wire->triggers[i]->base, arena);
        uint64_t function_id = wire->triggers[i]->function_id;
        if (!table->triggers[i] ||
            (function_id != 0 && !sql_object_find_routine(&table->object, function_id)))
            return false;
    }
    return true;
}

struct sql_acl sql_acl_unpack(const AclDescriptor *wire, struct arena *arena) {
    if (wire == NULL) return (struct sql_acl){0};
    struct sql_grant *grants = ARENA_ARRAY(arena, struct sql_grant, wire->n_grants);
    for (size_t i = 0; i < wire->n_grants; i++) {
        const GrantDescriptor *from = wire->grants[i];
        grants[i] =
            (struct sql_grant){from->grantee, from->grantor, from->privileges, from->grantable};
    }
    return (struct sql_acl){wire->owner, wire->is_explicit, grants, (uint32_t)wire->n_grants};
}

static void copy_checks(const TableDescriptor *wire, struct arena *arena, struct sql_table *table) {
    struct sql_table_check *checks = ARENA_ARRAY(arena, struct sql_table_check, wire->n_checks);
    for (size_t i = 0; i < wire->n_checks; i++) {
        checks[i].name = arena_strdup(arena, wire->checks[i]->name);
        checks[i].text = arena_strdup(arena, wire->checks[i]->text);
        checks[i].state = state_of(wire->checks[i]->write_only);
        checks[i].not_valid = wire->checks[i]->not_valid;
        checks[i].answers =
            sql_answers_of(wire->checks[i]->corrected, wire->checks[i]->corrected_again);
        checks[i].comment = text_or_null(wire->checks[i]->comment, arena);
    }
    table->checks = checks;
    table->check_count = (uint32_t)wire->n_checks;
}

static bool copy_foreign_keys(const TableDescriptor *wire, struct arena *arena,
                              struct sql_table *table) {
    struct sql_foreign_key *keys = ARENA_ARRAY(arena, struct sql_foreign_key, wire->n_foreign_keys);
    for (size_t i = 0; i < wire->n_foreign_keys; i++) {
        const ForeignKeyDescriptor *from = wire->foreign_keys[i];
        size_t size = from->n_column_ids * sizeof(uint32_t);
        if (from->n_column_ids != from->n_parent_column_ids) return false;
        keys[i] = (struct sql_foreign_key){.name = arena_strdup(arena, from->name),
                                           .column_ids = arena_dup(arena, from->column_ids, size),
                                           .parent_column_ids =
                                               arena_dup(arena, from->parent_column_ids, size),
                                           .column_count = (uint32_t)from->n_column_ids,
                                           .parent_id = from->parent_id,
                                           .on_update = (enum ast_reference_action)from->on_update,
                                           .on_delete = (enum ast_reference_action)from->on_delete,
                                           .deferrable = from->deferrable,
                                           .deferred = from->deferred,
                                           .enabled_on_child = from->enabled_on_child,
                                           .enabled_on_parent = from->enabled_on_parent,
                                           .not_valid = from->not_valid,
                                           .comment = text_or_null(from->comment, arena),
                                           .state = state_of(from->write_only)};
    }
    table->foreign_keys = keys;
    table->foreign_key_count = (uint32_t)wire->n_foreign_keys;
    table->referrers =
        arena_dup(arena, wire->referrers, wire->n_referrers * sizeof *wire->referrers);
    table->referrer_count = (uint32_t)wire->n_referrers;
    return true;
}

static bool copy_table(const TableDescriptor *wire, struct arena *arena, struct sql_table *table) {
    uint32_t *key = ARENA_ARRAY(arena, uint32_t, wire->n_key);
    if (wire->n_columns == 0 || wire->n_key == 0 || !copy_columns(wire, arena, table)) return false;
    for (size_t i = 0; i < wire->n_key; i++) {
        if (wire->key[i] >= wire->n_columns) return false;
        key[i] = wire->key[i];
    }
    table->object.id = wire->id;
    table->object.version = wire->version;
    table->object.database_id = wire->database_id;
    table->object.locale =
        (struct sql_locale){(enum sql_collation)wire->default_collation, wire->unicode};
    table->object.acl = sql_acl_unpack(wire->acl, arena);
    table->object.schema = arena_strdup(arena, wire->schema);
    table->object.kind = (enum ast_relation_kind)wire->kind;
    table->query = text_or_null(wire->query, arena);
    table->renames = wire->renames;
    table->unpopulated = wire->unpopulated;
    table->needs_keys = wire->needs_keys;
    table->security_invoker = wire->security_invoker;
    table->object.comment = text_or_null(wire->comment, arena);
    table->object.uses = arena_dup(arena, wire->uses, wire->n_uses * sizeof *wire->uses);
    table->object.use_count = (uint32_t)wire->n_uses;
    table->storage_id = wire->storage_id;
    table->hash_shards = (uint8_t)wire->hash_shards;
    table->spread_shards = (uint8_t)wire->spread_shards;
    table->spread_from = wire->spread_from;
    table->replicas = (uint8_t)wire->replicas;
    table->unlogged = wire->unlogged;
    table->references_disabled = wire->references_disabled;
    table->leader_region = text_or_null(wire->leader_region, arena);
    table->owner_id = wire->owner_id;
    table->owner_column_id = wire->owner_column_id;
    table->object.name = arena_strdup(arena, wire->name);
    table->key = key;
    table->key_count = (uint32_t)wire->n_key;
    table->key_name = text_or_null(wire->key_name, arena);
    table->next_column_id = wire->next_column_id;
    table->next_index_id = wire->next_index_id;
    table->rows = wire->rows;
    copy_checks(wire, arena, table);
    if (!copy_enums(wire, arena, table) || !copy_foreign_keys(wire, arena, table)) return false;
    return copy_routines(wire, arena, table) && copy_indexes(wire, arena, table);
}

enum status sql_table_decode(struct slice bytes, struct arena *arena, struct sql_table *out,
                             struct sql_error *error) {
    struct arena scratch;
    arena_init(&scratch, 0);
    const TableDescriptor *wire =
        (const TableDescriptor *)rpc_unpack(&table_descriptor__descriptor, bytes, &scratch);
    bool valid = wire != NULL && wire->kind < AST_RELATION_KINDS && copy_table(wire, arena, out);
    const char *on_index = valid ? text_or_null(wire->key_comment, arena) : NULL;
    const char *on_constraint = valid ? text_or_null(wire->key_constraint_comment, arena) : NULL;
    bool clustered = valid && wire->key_clustered;
    enum status status = valid ? copy_domains(wire, arena, out, error) : STATUS_OK;
    arena_deinit(&scratch);
    TRY(status);
    if (!valid) return report_damage(error);
    TRY(sql_bind_rules(arena, out, error));
    if (!sql_is_relation(&out->object)) { /* its hidden key exists only in the stored form */
        out->column_count--;
        out->key_count = out->index_count = 0;
        return STATUS_OK;
    }
    TRY(sql_bind_indexes(arena, out, error));
    SQL_EDIT(struct sql_index, out->indexes[0])->comment = on_index;
    SQL_EDIT(struct sql_index, out->indexes[0])->constraint_comment = on_constraint;
    SQL_EDIT(struct sql_index, out->indexes[0])->clustered = clustered;
    return STATUS_OK;
}

enum status sql_object_decode(struct slice bytes, struct arena *arena, struct sql_object **out,
                              struct sql_error *error) {
    struct sql_table *stored = ARENA_NEW(arena, struct sql_table);
    TRY(sql_table_decode(bytes, arena, stored, error));
    *out = &stored->object;
    if (sql_is_relation(*out)) return STATUS_OK;
    const struct sql_kind *kind = sql_kind(stored->object.kind);
    *out = arena_zalloc(arena, kind->size_bytes);
    **out = stored->object;
    if (!kind->take_definition || kind->take_definition(stored, *out)) return STATUS_OK;
    return report_damage(error);
}

static bool begins(const char *text, const char *prefix) {
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

uint64_t sql_default_next_relation(const char **text) {
    for (const char *quote; (quote = strchr(*text, '\'')) != NULL;) {
        char *end;
        uint32_t oid = (uint32_t)strtoul(quote + 1, &end, 10);
        uint64_t id = sql_table_id(begins(end, "'::regtype") ? oid - oid % 256 : oid);
        *text = end;
        if (id != 0 && begins(end, "'::reg") && !begins(end, "'::regrole")) return id;
    }
    return 0;
}
