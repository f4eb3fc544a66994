/* sql_system_relations.c - tables, columns, indexes and constraints, as the system's tables show
 * them. */
#include "mem.h"
#include "sql_binder.h"
#include "sql_catalog_store.h"
#include "sql_datetime.h"
#include "sql_domain.h"
#include "sql_index_method.h"
#include "sql_planner.h"
#include "sql_system_calls.h"
#include "sql_system_globals.h"

/* ---- relations ------------------------------------------------------------------------------- */

#define FOR_EACH_RELATION(rows, relation)                                                          \
    for (const struct system_relation *relation = (rows)->system->relations;                       \
         relation < (rows)->system->relations + (rows)->system->relation_count; relation++)

/* Without the hidden ones, which are last. */
static uint32_t visible_columns(const struct sql_table *table) {
    uint32_t count = 0;
    while (count < table->column_count && sql_column_is_visible(&table->columns[count]))
        count++;
    return count;
}

static uint32_t public_checks(const struct sql_table *table) {
    uint32_t count = 0;
    for (uint32_t i = 0; i < table->check_count; i++)
        count += table->checks[i].state == SQL_PUBLIC;
    return count;
}

/* Their values are numbers and words, which need no quotes. */
static const char *option_list(struct arena *arena, const char *const *items, uint32_t count) {
    const char *list = "";
    for (uint32_t i = 0; i < count; i++)
        list = arena_printf(arena, "%s,%s", list, items[i]);
    return count == 0 ? NULL : arena_printf(arena, "{%s}", list + 1);
}

static const char *table_options(struct arena *arena, const struct sql_table *table) {
    const char *list = table->security_invoker ? ",security_invoker=true" : "";
    if (table->hash_shards) list = arena_printf(arena, ",hash_shards=%u", table->hash_shards);
    if (table->replicas) list = arena_printf(arena, "%s,replicas=%u", list, table->replicas);
    if (table->leader_region)
        list = arena_printf(arena, "%s,leader_region=%s", list, table->leader_region);
    return list[0] == ',' ? arena_printf(arena, "{%s}", list + 1) : NULL;
}

/* Rows of statistics are newer than the descriptors. The transaction may have written some. */
static struct sql_catalog_objects read_analyzed(struct system_rows *rows,
                                                const struct sql_catalog_ids *only) {
    struct sql_context *context = rows->system->context;
    struct sql_catalog_objects analyzed = {0};
    bool own = context->catalog.changed;
    struct txn *txn =
        own ? context->txn : txn_begin(context->server->options.txns, &context->request);
    rows->status =
        sql_catalog_read_analyzed(txn, only, &rows->system->arena, &analyzed, rows->error);
    if (!own) txn_free(txn);
    return analyzed;
}

/* pg_class.reltuples; -1: unknown. Consumes `analyzed`, which is in the order of the relations. */
static struct sql_datum estimated_rows(const struct system_relation *relation,
                                       struct sql_catalog_objects *analyzed) {
    double count = relation->table->object.kind == AST_SEQUENCE ? 1 : relation->table->rows;
    if (count == 0 || sql_system_is(&relation->table->object)) count = -1;
    while (analyzed->count > 0 && analyzed->items[0]->id < relation->table->object.id &&
           !sql_system_is(&relation->table->object))
        analyzed->items++, analyzed->count--;
    if (analyzed->count > 0 && analyzed->items[0]->id == relation->table->object.id)
        count = sql_object_table(analyzed->items[0])->rows;
    if (relation->index && relation->index->predicate) count = -1;
    return (struct sql_datum){.type = SQL_FLOAT4, .float8 = (double)(float)count};
}

enum status system_row_count(struct sql_system *system, const struct system_relation *relation,
                             int64_t *out, struct sql_error *error) {
    *out = 0;
    if (!relation || relation->index || !sql_has_rows(&relation->table->object)) return STATUS_OK;
    uint64_t id = relation->table->object.id;
    struct system_rows rows = {.system = system, .error = error};
    struct sql_catalog_objects analyzed = read_analyzed(&rows, &(struct sql_catalog_ids){&id, 1});
    double count = estimated_rows(relation, &analyzed).float8;
    if (count > 0) *out = (int64_t)count;
    return rows.status;
}

/* Dropped columns count, as far as pg_attribute has them. */
static uint32_t attribute_count(const struct system_relation *relation) {
    uint32_t visible = visible_columns(relation->table);
    if (relation->index) return relation->index->column_count + relation->index->included_count;
    return visible > 0 ? relation->table->columns[visible - 1].id : 0;
}

/* One catalog for all databases. */
static bool is_shared(const struct system_relation *relation) {
    return sql_system_is(&relation->table->object) &&
           sql_is_among(
               slice_of_string(relation->name),
               " pg_auth_members pg_authid pg_database pg_db_role_setting pg_parameter_acl "
               "pg_shdepend pg_shdescription pg_shseclabel pg_subscription pg_tablespace ");
}

static enum ast_relation_kind kind_of(const struct system_relation *relation) {
    const struct sql_table *table = relation->table;
    if (relation->index) return AST_INDEX;
    if (sql_system_is(&table->object))
        return relation->oid >= OID_FIRST_VIEW ? AST_VIEW : AST_TABLE;
    return sql_is_view(table) ? AST_VIEW : table->object.kind;
}

/* In PostgreSQL, triggers also enforce the foreign keys from and to a table. */
static bool has_triggers(const struct sql_table *table) {
    return table->trigger_count > 0 || table->foreign_key_count > 0 || table->referrer_count > 0;
}

static void list_classes(struct system_rows *rows) {
    enum { OID_GLOBAL_TABLESPACE = 1664 };
    struct sql_catalog_objects analyzed =
        read_analyzed(rows, rows->system->scope == SYSTEM_ALL ? NULL : &rows->system->subjects);
    FOR_EACH_RELATION(rows, relation) {
        const struct sql_table *table = relation->table;
        const struct sql_index *index = relation->index;
        enum ast_relation_kind kind = kind_of(relation);
        bool is_heap = sql_kind(kind)->has_rows;
        bool is_stored =
            sql_has_rows(&table->object) && kind != AST_VIEW && !sql_system_is(&table->object);
        ROW(rows, number(relation->oid), text(relation->name),
            number(system_schema_oid(rows->system, table->object.schema)),
            number(system_row_type(relation)), number(sql_acl_owner(&table->object.acl)),
            number(index     ? sql_index_methods[index->method].oid
                   : is_heap ? OID_HEAP
                             : 0),
            number(is_stored ? (int64_t)sql_table_storage(table) : 0),
            number(is_shared(relation) ? OID_GLOBAL_TABLESPACE : 0),
            estimated_rows(relation, &analyzed),
            truth(index == NULL && !sql_system_is(&table->object) &&
                  (table->key_name != NULL || table->index_count > 1)),
            truth(is_shared(relation)),
            text(strncmp(table->object.schema, "pg_temp", 7) == 0 ? "t"
                 : table->unlogged                                ? "u"
                                                                  : "p"),
            text(sql_kind(kind)->relkind), number(attribute_count(relation)),
            number(index == NULL ? public_checks(table) : 0),
            truth(kind == AST_VIEW || kind == AST_MATERIALIZED_VIEW),
            truth(index == NULL && has_triggers(table)),
            truth(index != NULL || !table->unpopulated),
            text(is_heap && !sql_system_is(&table->object) ? "d" : "n"),
            index
                ? text(NULL)
                : system_acl_text(rows->system->context, &table->object.acl, &rows->system->arena),
            text(index ? option_list(&rows->system->arena, index->options, index->option_count)
                       : table_options(&rows->system->arena, table)));
    }
}

/* column: of the table; NULL: an expression of an index. */
static void add_attribute(struct system_rows *rows, uint32_t relation, uint32_t place,
                          const char *name, struct sql_typed type, uint32_t domain,
                          enum sql_collation collation, const struct sql_table_column *column) {
    const struct sql_type_info *info = sql_type_info(type.type);
    enum ast_generation generation = column != NULL ? column->generation : AST_DEFAULTED;
    bool is_identity = generation == AST_IDENTITY || generation == AST_IDENTITY_ALWAYS;
    bool has_default = column != NULL && column->default_text != NULL && !is_identity;
    struct sql_column_options options = column ? column->options : (struct sql_column_options){0};
    ROW(rows, number(relation), text(name),
        number(sql_declared_oid(sql_type_oid(type.type), domain)),
        number(options.has_statistics_target ? (int64_t)options.statistics_target : -1),
        number(info->length_bytes), number(place), number(!domain && sql_type_is_array(type.type)),
        number(domain ? -1 : type.typmod), truth(system_type_by_value(info)),
        text(system_type_alignment(info)),
        text(options.storage ? arena_printf(&rows->system->arena, "%c", options.storage)
                             : system_type_storage(info)),
        truth(column != NULL && column->not_null), truth(has_default),
        text(!is_identity                        ? ""
             : generation == AST_IDENTITY_ALWAYS ? "a"
                                                 : "d"),
        text(generation == AST_STORED ? "s" : ""), truth(false),
        number(sql_collation_of(type.type, collation)),
        text(option_list(&rows->system->arena, options.items, options.count)));
}

/* pg_dump wants the places without a gap. */
static void add_dropped_attribute(struct system_rows *rows, uint32_t relation, uint32_t place) {
    const char *name = arena_printf(&rows->system->arena, "........pg.dropped.%u........", place);
    ROW(rows, number(relation), text(name), number(0), number(0), number(0), number(place),
        number(0), number(-1), truth(false), text("c"), text("p"), truth(false), truth(false),
        text(""), text(""), truth(true), number(0), text(NULL));
}

/* A column's name; of an expression that of its function, or "expr". */
static const char *index_column_name(const struct sql_table *table,
                                     const struct sql_index_column *column) {
    if (column->expression == NULL) return table->columns[column->column].name;
    bool call = column->bound->kind == SQL_EXPR_CALL && !column->bound->call.is_operator;
    return call ? column->bound->call.function->name : "expr";
}

static enum sql_collation index_collation(const struct sql_table *table,
                                          const struct sql_index_column *column) {
    enum sql_collation named = column->collation;
    if (named == SQL_COLLATION_NONE)
        named = column->expression ? sql_expr_collation(column->bound)
                                   : table->columns[column->column].collation;
    return sql_collation_of(column->type.type, named);
}

static void list_index_attributes(struct system_rows *rows,
                                  const struct system_relation *relation) {
    const struct sql_table *table = relation->table;
    const struct sql_index *index = relation->index;
    uint32_t place = 0;
    for (uint32_t i = 0; i < index->column_count; i++) {
        struct sql_index_column column = sql_index_declared(&index->columns[i]);
        add_attribute(rows, relation->oid, ++place, index_column_name(table, &column), column.type,
                      column.expression ? column.bound->domain
                                        : table->columns[column.column].domain,
                      index_collation(table, &column), NULL);
    }
    for (uint32_t i = 0; i < index->included_count; i++) {
        const struct sql_table_column *column = &table->columns[index->included[i]];
        add_attribute(rows, relation->oid, ++place, column->name, column->type, column->domain,
                      column->collation, NULL);
    }
}

static void list_attributes(struct system_rows *rows) {
    FOR_EACH_RELATION(rows, relation) {
        const struct sql_table *table = relation->table;
        uint32_t place = 1;
        if (relation->index != NULL) list_index_attributes(rows, relation);
        for (uint32_t i = 0; relation->index == NULL && i < visible_columns(table); i++) {
            const struct sql_table_column *column = &table->columns[i];
            while (place < column->id)
                add_dropped_attribute(rows, relation->oid, place++);
            add_attribute(rows, relation->oid, place++, column->name, column->type, column->domain,
                          column->collation, column);
        }
    }
}

/* Unique among defaults: 1600 columns are the most that PostgreSQL's clients expect. */
uint32_t system_default_oid(uint32_t table_oid, uint32_t column_id) {
    return table_oid * 8 + column_id;
}

/* nextval('s_id_seq'::regclass) rather than its OID. */
static bool name_object(void *arg, struct sql_expr *expr) {
    struct system_rows *rows = arg;
    struct sql_system *system = rows->system;
    struct sql_datum name = {.type = SQL_TEXT};
    if (expr->kind != SQL_EXPR_CONST || !sql_type_is_object(expr->type)) return true;
    if (expr->constant.is_null || rows->status != STATUS_OK) return true;
    rows->status = sql_system_answer(system->context, SQL_ASK_NAME, &expr->constant, 1,
                                     &system->arena, &name, rows->error);
    if (rows->status == STATUS_OK && !name.is_null) expr->constant = name;
    return true;
}

/* As written if it means something to a statement only. */
const char *system_default_text(struct system_rows *rows, const struct sql_object *object,
                                const struct sql_table_column *column) {
    struct sql_expr *value =
        system_definition(rows->system, object, column->default_text, column->type);
    if (value == NULL) return system_shown_text(rows->system, object, column->default_text);
    (void)sql_expr_walk(value, name_object, rows);
    return sql_expr_text(&rows->system->arena, value);
}

static void list_defaults(struct system_rows *rows) {
    FOR_EACH_RELATION(rows, relation) {
        for (uint32_t i = 0; relation->index == NULL && i < visible_columns(relation->table); i++) {
            const struct sql_table_column *column = &relation->table->columns[i];
            if (column->default_text == NULL || column->generation >= AST_IDENTITY) continue;
            ROW(rows, number(system_default_oid(relation->oid, column->id)), number(relation->oid),
                number(column->id),
                text(system_default_text(rows, &relation->table->object, column)));
        }
    }
}

/* ---- indexes --------------------------------------------------------------------------------- */

/* "1 3", "1,3": one number after the other. */
static const char *join(struct arena *arena, const char *joined, char separator, uint32_t value) {
    if (joined[0] == '\0') return arena_printf(arena, "%u", value);
    return arena_printf(arena, "%s%c%u", joined, separator, value);
}

static uint32_t column_number(const struct sql_table *table,
                              const struct sql_index_column *column) {
    return column->expression != NULL ? 0 : table->columns[column->column].id;
}

/* Expressions of an index, joined; NULL if it has columns only. */
static const char *expressions(struct sql_system *system, const struct sql_table *table,
                               const struct sql_index *index) {
    struct arena *arena = &system->arena;
    const char *joined = NULL;
    for (uint32_t i = 0; i < index->column_count; i++) {
        const char *one =
            sql_expr_text(arena, system_index_column(system, table, &index->columns[i]).bound);
        if (one == NULL) continue;
        joined = joined == NULL ? one : arena_printf(arena, "%s, %s", joined, one);
    }
    return joined;
}

static uint32_t operator_class(struct arena *arena, const struct sql_index *index,
                               const struct sql_index_column *column) {
    struct sql_operator_class found;
    struct sql_error ignored = {0};
    enum status status = sql_operator_class_find(arena, index->method, column->type.type,
                                                 column->operator_class, &found, &ignored);
    return status == STATUS_OK ? found.oid : 0;
}

static void add_index(struct system_rows *rows, const struct system_relation *relation) {
    const struct sql_table *table = relation->table;
    const struct sql_index *index = relation->index;
    struct arena *arena = &rows->system->arena;
    const char *keys = "";
    const char *collations = "";
    const char *classes = "";
    const char *orders = "";
    for (uint32_t i = 0; i < index->column_count; i++) {
        const struct sql_index_column declared = sql_index_declared(&index->columns[i]);
        const struct sql_index_column *column = &declared;
        uint32_t order = (uint32_t)column->descending + 2 * (uint32_t)column->nulls_first;
        keys = join(arena, keys, ' ', column_number(table, column));
        collations = join(arena, collations, ' ', index_collation(table, column));
        classes = join(arena, classes, ' ', operator_class(arena, index, column));
        orders = join(arena, orders, ' ', order);
    }
    for (uint32_t i = 0; i < index->included_count; i++)
        keys = join(arena, keys, ' ', table->columns[index->included[i]].id);
    ROW(rows, number(relation->oid), number(sql_table_oid(table->object.id)),
        number(index->column_count + index->included_count), number(index->column_count),
        truth(index->unique), truth(index->nulls_not_distinct),
        truth(index->id == SQL_PRIMARY_INDEX_ID), truth(index->clustered),
        truth(index->state == SQL_PUBLIC), truth(true), text(keys), text(collations), text(classes),
        text(orders), text(expressions(rows->system, table, index)),
        text(sql_expr_text(arena, system_condition(rows->system, &table->object, index->predicate,
                                                   index->bound_predicate))));
}

static void list_indexes(struct system_rows *rows) {
    FOR_EACH_RELATION(rows, relation) {
        if (relation->index != NULL) add_index(rows, relation);
    }
}

/* ---- constraints ----------------------------------------------------------------------------- */

/* The columns that an expression names, as {1,3}. */
static bool add_column(void *arg, struct sql_expr *expr) {
    bool *named = arg;
    if (expr->kind == SQL_EXPR_COLUMN) named[expr->column.index] = true;
    return true;
}

static const char *checked_columns(struct arena *arena, const struct sql_table *table,
                                   const struct sql_table_check *check) {
    const char *joined = "";
    bool *named = ARENA_ARRAY(arena, bool, table->column_count);
    (void)sql_expr_walk((struct sql_expr *)(uintptr_t)check->bound, add_column, named);
    for (uint32_t i = 0; i < table->column_count; i++) {
        if (!named[i]) continue;
        joined = join(arena, joined, ',', table->columns[i].id);
    }
    return joined;
}

static const char *key_columns(struct arena *arena, const struct sql_table *table,
                               const struct sql_index *index) {
    const char *joined = "";
    for (uint32_t i = 0; i < index->column_count; i++)
        joined = join(arena, joined, ',', column_number(table, &index->columns[i]));
    return joined;
}

static const char *join_ids(struct arena *arena, const uint32_t *ids, uint32_t count) {
    const char *joined = "";
    for (uint32_t i = 0; i < count; i++)
        joined = join(arena, joined, ',', ids[i]);
    return arena_printf(arena, "{%s}", joined);
}

static uint32_t referenced_index(const struct sql_table *parent,
                                 const struct sql_foreign_key *key) {
    const struct sql_index *index = sql_catalog_referred_index(parent, key, NULL);
    return index ? system_index_oid(parent->object.id, index->id) : 0;
}

static void add_foreign_key(struct system_rows *rows, const struct system_constraint *constraint) {
    static const char *const actions[] = {"a", "r", "c", "n", "d"};
    struct arena *arena = &rows->system->arena;
    const struct sql_table *table = sql_object_table(constraint->object);
    const struct sql_foreign_key *key = constraint->key;
    uint32_t parent_oid = sql_table_oid(key->parent_id);
    const struct system_relation *parent = system_find_relation(rows->system, parent_oid);
    ROW(rows, number(constraint->oid), text(constraint->name),
        number(system_schema_oid(rows->system, table->object.schema)), text("f"),
        truth(key->deferrable), truth(key->deferred), truth(!key->not_valid),
        number(sql_table_oid(table->object.id)), number(0),
        number(parent == NULL ? 0 : referenced_index(parent->table, key)), number(parent_oid),
        text(actions[key->on_update]), text(actions[key->on_delete]), text("s"), truth(true),
        text(join_ids(arena, key->column_ids, key->column_count)),
        text(join_ids(arena, key->parent_column_ids, key->column_count)), text(NULL));
}

static void list_constraints(struct system_rows *rows) {
    const struct sql_system *system = rows->system;
    struct arena *arena = &rows->system->arena;
    for (size_t i = 0; i < system->constraint_count; i++) {
        const struct system_constraint *constraint = &system->constraints[i];
        const struct sql_object *object = constraint->object;
        const struct sql_table *table = sql_object_relation(object); /* NULL: a domain */
        const struct sql_index *index = constraint->index;
        if (constraint->key != NULL) {
            add_foreign_key(rows, constraint);
            continue;
        }
        const char *columns = !table          ? NULL
                              : index != NULL ? key_columns(arena, table, index)
                                              : checked_columns(arena, table, constraint->check);
        ROW(rows, number(constraint->oid), text(constraint->name),
            number(system_schema_oid(rows->system, object->schema)), text(constraint->type),
            truth(false), truth(false), truth(index != NULL || !constraint->check->not_valid),
            number(table ? sql_table_oid(object->id) : 0),
            number(table ? 0 : sql_table_oid(object->id)),
            number(index == NULL ? 0 : constraint->oid), number(0), text(" "), text(" "), text(" "),
            truth(index != NULL), text(table ? arena_printf(arena, "{%s}", columns) : NULL),
            text(NULL),
            text(index != NULL ? NULL
                               : sql_expr_text(arena, system_condition(rows->system, object,
                                                                       constraint->check->text,
                                                                       constraint->check->bound))));
    }
}

/* ---- the tables ------------------------------------------------------------------------------ */

static const struct system_table tables[] = {
    {1259, "pg_class",
     "oid oid, relname name, relnamespace oid, reltype, reloftype=0, relowner, relam, "
     "relfilenode, reltablespace, relpages int4=0, reltuples float4, "
     "relallvisible int4=0, reltoastrelid oid=0, relhasindex bool, relisshared, "
     "relpersistence char, relkind, relnatts int2, relchecks, relhasrules bool, "
     "relhastriggers, relhassubclass=f, relrowsecurity=f, relforcerowsecurity=f, "
     "relispopulated, relreplident char, relispartition bool=f, relrewrite oid=0, "
     "relfrozenxid xid=0, relminmxid=0, relacl _aclitem, reloptions _text, "
     "relpartbound pg_node_tree=NULL",
     list_classes},
    {1249, "pg_attribute",
     "attrelid oid, attname name, atttypid oid, attstattarget int4, attlen int2, attnum, "
     "attndims int4, attcacheoff=-1, atttypmod, attbyval bool, attalign char, attstorage, "
     "attcompression=, attnotnull bool, atthasdef, atthasmissing=f, attidentity char, "
     "attgenerated, attisdropped bool, attislocal=t, attinhcount int4=0, attcollation oid, "
     "attacl _aclitem=NULL, attoptions _text, attfdwoptions=NULL, "
     "attmissingval anyarray=NULL",
     list_attributes},
    {2604, "pg_attrdef", "oid oid, adrelid, adnum int2, adbin pg_node_tree", list_defaults},
    {2610, "pg_index",
     "indexrelid oid, indrelid, indnatts int2, indnkeyatts, indisunique bool, "
     "indnullsnotdistinct, indisprimary, indisexclusion=f, indimmediate=t, indisclustered, "
     "indisvalid, indcheckxmin=f, indisready, indislive=t, indisreplident=f, indkey int2vector, "
     "indcollation oidvector, indclass, indoption int2vector, indexprs pg_node_tree, "
     "indpred",
     list_indexes},
    {2606, "pg_constraint",
     "oid oid, conname name, connamespace oid, contype char, condeferrable bool, condeferred, "
     "convalidated, conrelid oid, contypid, conindid, conparentid=0, confrelid, "
     "confupdtype char, confdeltype, confmatchtype, conislocal bool=t, coninhcount int4=0, "
     "connoinherit bool, conkey _int2, confkey, conpfeqop _oid=NULL, conppeqop=NULL, "
     "conffeqop=NULL, confdelsetcols _int2=NULL, conexclop _oid=NULL, conbin pg_node_tree",
     list_constraints},
};

const struct system_schema system_relations = {"pg_catalog", tables, ARRAY_LEN(tables)};
