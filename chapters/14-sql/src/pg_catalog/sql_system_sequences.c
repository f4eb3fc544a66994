/* sql_system_sequences.c - sequences, and to which columns they belong. Their options lie in their
 * rows (sql_sequences.h), so that each is read when one of these tables is. */
#include "mem.h"
#include "sql_access.h"
#include "sql_path.h"
#include "sql_sequences.h"
#include "sql_system_globals.h"

typedef void add_sequence(struct system_rows *rows, const struct system_relation *relation,
                          const struct sql_sequence *sequence);

static void for_each_sequence(struct system_rows *rows, bool latest, add_sequence *add) {
    struct sql_system *system = rows->system;
    for (size_t i = 0; i < system->relation_count && rows->status == STATUS_OK; i++) {
        const struct system_relation *relation = &system->relations[i];
        struct sql_sequence sequence;
        if (relation->index != NULL || relation->table->object.kind != AST_SEQUENCE) continue;
        uint64_t id = relation->table->object.id;
        bool is_foreign =
            sql_path_is_of_other_session(system->context, relation->table->object.schema);
        if (is_foreign && latest) continue; /* as in PostgreSQL's pg_sequences */
        rows->status =
            latest ? sql_sequence_read_latest(system->context, id, &sequence, rows->error)
                   : sql_sequence_read(sql_transaction(system->context), id,
                                       is_foreign ? TXN_LOOSE : 0, &sequence, NULL, rows->error);
        if (rows->status == STATUS_OK) add(rows, relation, &sequence);
    }
}

static void add_options(struct system_rows *rows, const struct system_relation *relation,
                        const struct sql_sequence *s) {
    ROW(rows, number(relation->oid), number(sql_type_info(s->type)->oid), number(s->start),
        number(s->increment), number(s->maximum), number(s->minimum), number(s->cache),
        truth(s->cycle));
}

static void add_state(struct system_rows *rows, const struct system_relation *relation,
                      const struct sql_sequence *s) {
    struct sql_context *context = rows->system->context;
    struct sql_error why = {0};
    enum status readable =
        sql_access_check_sequence(context, relation->table->object.id, relation->name,
                                  SQL_PRIVILEGE_SELECT | SQL_PRIVILEGE_USAGE, &why);
    if (readable != STATUS_OK && readable != STATUS_INVALID && readable != STATUS_CONFLICT) {
        rows->status = readable;
        *rows->error = why;
    }
    ROW(rows, text(relation->table->object.schema), text(relation->name),
        text(sql_role_name(context, sql_acl_owner(&relation->table->object.acl))),
        number(sql_type_info(s->type)->oid), number(s->start), number(s->minimum),
        number(s->maximum), number(s->increment), truth(s->cycle), number(s->cache),
        s->is_called && readable == STATUS_OK ? number(s->last_value) : sql_datum_null(SQL_INT8));
}

enum status system_last_value(struct sql_context *context, const struct system_relation *relation,
                              struct sql_datum *out, struct sql_error *error) {
    struct sql_sequence sequence;
    if (relation == NULL)
        return sql_error_set(error, SQLSTATE_UNDEFINED_TABLE, "sequence does not exist");
    if (relation->index != NULL || relation->table->object.kind != AST_SEQUENCE)
        return sql_error_set(error, SQLSTATE_WRONG_OBJECT_TYPE, "\"%s\" is not a sequence",
                             relation->name);
    TRY(sql_access_check_sequence(context, relation->table->object.id, relation->name,
                                  SQL_PRIVILEGE_SELECT | SQL_PRIVILEGE_USAGE, error));
    TRY(sql_sequence_read_latest(context, relation->table->object.id, &sequence, error));
    *out = sequence.is_called ? number(sequence.last_value) : sql_datum_null(SQL_INT8);
    return STATUS_OK;
}

static void list_options(struct system_rows *rows) { for_each_sequence(rows, false, add_options); }
static void list_states(struct system_rows *rows) { for_each_sequence(rows, true, add_state); }

/* ---- owners ---------------------------------------------------------------------------------- */

static const struct system_relation *find_owned(struct sql_system *system, uint64_t table_id,
                                                uint32_t column_id) {
    for (size_t i = 0; i < system->stored.count; i++) {
        const struct sql_table *sequence = sql_object_relation(system->stored.items[i]);
        if (sequence && sequence->owner_id == table_id && sequence->owner_column_id == column_id)
            return system_find_relation(system, sql_table_oid(sequence->object.id));
    }
    return NULL;
}

enum status system_serial_sequence(struct sql_context *context, struct arena *arena,
                                   struct slice table, const char *column,
                                   const struct system_relation **out, struct sql_error *error) {
    uint32_t oid;
    *out = NULL;
    struct sql_system *system;
    TRY(system_find_oid(context, arena, SQL_REGCLASS, table, true, &oid, error));
    TRY(system_about(context, oid, &system, error));
    const struct system_relation *owner = system_find_relation(system, oid);
    if (owner == NULL) return STATUS_OK; /* found in a stale cache; its fence will fail */
    int place = sql_table_find_column(owner->table, column);
    if (place < 0) {
        return sql_error_set(error, SQLSTATE_UNDEFINED_COLUMN,
                             "column \"%s\" of relation \"%s\" does not exist", column,
                             owner->name);
    }
    const struct sql_table_column *found = &owner->table->columns[place];
    *out = find_owned(system, owner->table->object.id, found->id);
    if (*out || (owner->table->object.version == 1 && found->sequence_id == 0)) return STATUS_OK;
    struct sql_datum table_oid = number(oid);
    struct system_lookup lookup = {SYSTEM_WITH_DEPENDENTS, &table_oid, 1, false};
    TRY(system_for(context, &lookup, &system, error));
    *out = find_owned(system, owner->table->object.id, found->id);
    return STATUS_OK;
}

/* ---- the tables ------------------------------------------------------------------------------ */

static const struct system_table tables[] = {
    {2224, "pg_sequence",
     "seqrelid oid, seqtypid, seqstart int8, seqincrement, seqmax, seqmin, seqcache, "
     "seqcycle bool",
     list_options},
    {12048, "pg_sequences",
     "schemaname name, sequencename, sequenceowner, data_type regtype, start_value int8, "
     "min_value, max_value, increment_by, cycle bool, cache_size int8, last_value",
     list_states},
};

const struct system_schema system_sequences = {"pg_catalog", tables, ARRAY_LEN(tables)};
