/* sql_catalog.h - what the binder and the planner may know about tables: a reading contract.
 *
 * Whoever stores the catalog implements it; binder and planner see only these structs.
 *
 *  1. A descriptor is immutable. A change of the table's shape makes a new one with a higher
 *     `version`; a plan names the version that it was made for.
 *  2. Column ids are never reused within a table: rows on disk name columns by id, so that a
 *     dropped column leaves no ghost.
 *  3. Every table has a primary key. One declared without gets a hidden column "rowid" (INT8, not
 *     null, value chosen by the executor), always the last, which is then the key. `*` does not
 *     show hidden columns, and no name in a statement finds them.
 *  4. Key columns are not null and are stored in the key in the order of `key`.
 *  5. Every table has indexes, the primary key first: its entries are the rows. The entries of the
 *     others lead to them. Who writes rows keeps all of them; who reads may use the public ones.
 *  6. What a job is still adding is write-only: every write maintains it, but older rows may not
 *     conform yet, so no query sees it or relies on it. Such columns follow the public ones.
 *  7. A constraint that is NOT VALID binds every write, but older rows may violate it. No query
 *     may rely on it. */
#ifndef CAIRN_SQL_CATALOG_H
#define CAIRN_SQL_CATALOG_H

#include "sql_ast.h"
#include "sql_catalog_object.h"
#include "sql_corrections.h"

struct sql_expr;
struct sql_column_statistics;

/* Of a column, an index or a constraint (rule 6). */
enum sql_schema_state { SQL_PUBLIC, SQL_WRITE_ONLY };

/* Options for PostgreSQL's planner and pages. They are kept for dumps and have no effect. */
struct sql_column_options {
    const char *const *items; /* "n_distinct=-0.1" */
    uint32_t count;
    bool has_statistics_target;
    char storage; /* the letter in pg_attribute.attstorage; 0: that of the type */
    uint32_t statistics_target;
};

struct sql_table_column {
    uint32_t id; /* stable, from 1 */
    const char *name;
    const char *comment; /* NULL: none */
    struct sql_typed type;
    uint32_t domain;              /* its OID, and `type` is its base type; 0: none */
    enum sql_collation collation; /* NONE: that of the type */
    bool not_null;
    bool becomes_not_null; /* a write-only NOT NULL */
    bool hidden;
    enum sql_schema_state state;
    const char *default_text;       /* an expression in SQL, or NULL: default NULL */
    enum ast_generation generation; /* how it gets its values */
    uint64_t sequence_id;           /* that the default takes values from; 0: none */
    /* What rows have that are older than the column; NULL: NULL. So adding one writes no row. */
    const struct sql_datum *missing;
    /* AST_STORED: over the columns, by indexes into `columns` */
    const struct sql_expr *bound_value;
    enum sql_answers answers; /* AST_STORED: those with which it was created */
    const struct sql_column_statistics *statistics; /* sql_statistics.h; NULL: never analyzed */
    struct sql_column_options options;
};

/* A condition in SQL that no row makes false. */
struct sql_table_check {
    const char *name;
    const char *text;
    const struct sql_expr *bound;
    enum sql_answers answers; /* those with which it was created */
    enum sql_schema_state state;
    bool not_valid;      /* rule 7 */
    const char *comment; /* NULL: none */
};

/* Columns are named by their ids: they are those of another table, or may have moved. */
struct sql_foreign_key {
    const char *name;
    const uint32_t *column_ids;
    const uint32_t *parent_column_ids;
    uint32_t column_count;
    uint64_t parent_id; /* the table that they refer to; 0: the one that is being made */
    enum ast_reference_action on_update, on_delete;
    bool deferrable, deferred;
    /* It is newer than that table's `references_disabled`, which therefore does not apply to it. */
    bool enabled_on_child, enabled_on_parent;
    enum sql_schema_state state;
    bool not_valid;      /* rule 7 */
    const char *comment; /* NULL: none */
};

/* What an index goes by: a column, or an expression over the table's columns. */
struct sql_index_column {
    uint32_t column;              /* index into `columns`, unless it is an expression */
    const char *expression;       /* in SQL; NULL: a column */
    const struct sql_expr *bound; /* the same; its columns are indexes into `columns` */
    struct sql_typed type;
    enum sql_collation collation; /* NONE: that of the column or expression */
    bool descending, nulls_first;
    const char *operator_class; /* NULL: the default for the method and type */
};

/* USING (sql_index_method.h). The numbers are stored. */
enum sql_index_method { SQL_BTREE, SQL_HASH, SQL_BRIN, SQL_GIN, SQL_INDEX_METHODS };

struct sql_index {
    uint32_t id;      /* never reused within a table; 1: the primary key */
    const char *name; /* unique in the schema, also among tables; NULL: of the hidden key */
    const struct sql_index_column *columns;
    uint32_t column_count;    /* at least 1 */
    const uint32_t *included; /* indexes into `columns`: INCLUDE, for reading only */
    uint32_t included_count;
    bool unique;           /* no two rows agree in all columns, NULLs aside */
    bool constraint;       /* made by PRIMARY KEY or UNIQUE */
    bool primary;          /* while it is being added: it becomes the key of the rows */
    const char *predicate; /* of a partial index, in SQL; NULL: it has all rows */
    const struct sql_expr *bound_predicate;
    enum sql_answers answers; /* those with which it was built */
    uint32_t replaces;        /* the id of the index that REINDEX rebuilds as this one; 0: none */
    enum sql_schema_state state;
    enum sql_index_method method;
    bool nulls_not_distinct;    /* in a unique index, NULLs equal each other */
    const char *const *options; /* WITH: "fillfactor=80" */
    uint32_t option_count;
    const char *comment, *constraint_comment; /* NULL: none */
    bool clustered;                           /* marked by CLUSTER; only the catalogs show it */
};

enum { SQL_PRIMARY_INDEX_ID = 1 };

/* A relation: a table, a view, a materialized view or a sequence. A sequence is a table of one row
 * (sql_sequences.h). */
struct sql_table {
    struct sql_object object;
    uint64_t storage_id;   /* sql_table_storage */
    uint8_t hash_shards;   /* over how many its rows are spread (sql_shards.h); 0: they are not */
    uint8_t spread_shards; /* the same for rows from a row ID on, set by sql_spreader.h; */
    int64_t spread_from;   /* that row ID */
    uint8_t replicas;      /* of its ranges; 0: as many as usual */
    bool unlogged;         /* only reported: every table is logged and replicated */
    const char *leader_region; /* where its ranges should be led; NULL: no preference */
    const struct sql_table_column *columns; /* in order of declaration */
    uint32_t column_count;
    const uint32_t *key;  /* indexes into `columns` */
    uint32_t key_count;   /* at least 1 */
    const char *key_name; /* of the constraint, "t_pkey"; NULL if the key is the hidden column */
    const struct sql_index *indexes; /* [0]: the primary key, from the three members above */
    uint32_t index_count;
    uint32_t next_column_id, next_index_id;
    double rows;                          /* when it was analyzed; 0: it never was */
    const char *query;                    /* of a view: SELECT ...; NULL: it is a table */
    bool unpopulated;                     /* a materialized view that cannot be read yet */
    bool renames;                         /* a view's columns are not named by its query */
    bool needs_keys;                      /* its GROUP BY relies on primary keys */
    bool security_invoker;                /* a view reads with the privileges of its reader */
    const struct sql_table_check *checks; /* by name */
    uint32_t check_count;
    const struct sql_foreign_key *foreign_keys;
    uint32_t foreign_key_count;
    const uint64_t *referrers; /* ids of tables with foreign keys to this one, perhaps itself */
    uint32_t referrer_count;
    bool references_disabled; /* writes to it neither check foreign keys nor run their actions */
    TriggerDescriptor **triggers; /* by name */
    uint32_t trigger_count;
    uint64_t owner_id;        /* of a sequence: it goes when this table goes, */
    uint32_t owner_column_id; /* or this column of it. 0: it has no owner */
};

/* A domain (sql_domain.h). */
struct sql_domain {
    struct sql_object object;
    const struct sql_enum *type; /* what a descriptor that uses it embeds; it has no labels */
    /* VALUE, as its checks see it: the base type, collation, default and NOT NULL. */
    struct sql_table_column value;
    const struct sql_table_check *checks; /* by name */
    uint32_t check_count;
};

static inline const struct sql_domain *sql_object_domain(const struct sql_object *object) {
    assert(object->kind == AST_DOMAIN);
    return (const struct sql_domain *)object;
}

/* Returns the definition of an enum type or a domain, and NULL for any other object. */
static inline const struct sql_enum *sql_object_type(const struct sql_object *object) {
    if (object->kind == AST_DOMAIN) return sql_object_domain(object)->type;
    return object->kind == AST_TYPE ? sql_object_enum(object)->type : NULL;
}

/* Clients know tables by numbers of 32 bits, PostgreSQL's OIDs: from 16384 on 256 for each table,
 * for itself and its indexes. They are the same on every node, for as long as the table is there.
 * What is not stored but belongs to the system (pg_catalog) has ids above SQL_SYSTEM_TABLES, and
 * the OIDs of PostgreSQL. */
#define SQL_SYSTEM_TABLES (UINT64_C(1) << 32)
static inline uint32_t sql_table_oid(uint64_t table_id) {
    bool stored = table_id > 0 && table_id < SQL_SYSTEM_TABLES;
    return stored ? 16384 + (uint32_t)table_id * 256 : (uint32_t)table_id;
}
/* Of a stored table; 0 if the OID is none's. */
static inline uint64_t sql_table_id(uint32_t oid) {
    return oid > 16384 && oid % 256 == 0 ? (oid - 16384) / 256 : 0;
}

static inline const struct sql_table *sql_object_table(const struct sql_object *object) {
    assert(sql_is_relation(object));
    return (const struct sql_table *)object;
}

/* Returns NULL if the object is not a relation. */
static inline const struct sql_table *sql_object_relation(const struct sql_object *object) {
    return sql_is_relation(object) ? sql_object_table(object) : NULL;
}

/* Is it replaced by its query where a statement reads it? Many system catalogs are, too. */
static inline bool sql_is_view(const struct sql_table *table) {
    return table->query && table->object.kind != AST_MATERIALIZED_VIEW;
}

/* Under which number the rows lie: TRUNCATE gives a table another one. */
static inline uint64_t sql_table_storage(const struct sql_table *table) {
    return table->storage_id != 0 ? table->storage_id : table->object.id;
}

/* An object that is no relation has no rows, but its fence lies under its ID. */
static inline uint64_t sql_object_storage(const struct sql_object *object) {
    return sql_is_relation(object) ? sql_table_storage(sql_object_table(object)) : object->id;
}

/* The enum type of a column or of its elements; NULL if it has another type. */
static inline const struct sql_enum *sql_table_enum_of(const struct sql_table *table,
                                                       uint32_t place) {
    struct sql_enum_key key = {.type = sql_type_enum(table->columns[place].type.type)};
    return key.type ? sql_copies_find_type(&table->object.copies, key) : NULL;
}

static inline bool sql_table_has_inverted(const struct sql_table *table) {
    for (uint32_t i = 1; i < table->index_count; i++)
        if (table->indexes[i].method == SQL_GIN) return true;
    return false;
}

/* 0: its rows are not sharded. */
static inline unsigned sql_table_shards(const struct sql_table *table) {
    return table->hash_shards > 0 ? table->hash_shards : table->spread_shards;
}

/* 0: the index is not sharded. */
static inline unsigned sql_index_shards(const struct sql_table *table,
                                        const struct sql_index *index) {
    return index->id == SQL_PRIMARY_INDEX_ID ? sql_table_shards(table) : 0;
}

struct sql_catalog {
    void *context;
    /* The object that the transaction sees under this name; `schema` NULL: along the search
     * path. STATUS_NOT_FOUND if there is none (error untouched), else a failure with `error` filled
     * in. What it returns lives at least as long as the statement's arena. May suspend. */
    enum status (*find_table)(void *context, const char *schema, const char *name,
                              const struct sql_object **out, struct sql_error *error);
};

/* Of the hidden column; a visible one may have the same name (rule 3). */
#define SQL_ROWID_NAME "rowid"

static inline bool sql_column_is_visible(const struct sql_table_column *column) {
    return !column->hidden && column->state == SQL_PUBLIC;
}

/* Index of a visible column by name, or -1. */
static inline int sql_table_find_column(const struct sql_table *table, const char *name) {
    for (uint32_t i = 0; i < table->column_count; i++) {
        const struct sql_table_column *column = &table->columns[i];
        if (sql_column_is_visible(column) && strcmp(column->name, name) == 0) return (int)i;
    }
    return -1;
}

/* The visible column with this id, or NULL. */
static inline const struct sql_table_column *sql_table_public_column(const struct sql_table *table,
                                                                     uint32_t id) {
    for (uint32_t i = 0; i < table->column_count; i++) {
        const struct sql_table_column *column = &table->columns[i];
        if (column->id == id && sql_column_is_visible(column)) return column;
    }
    return NULL;
}

/* Of a foreign key, or a check, by name, or -1. */
static inline int sql_table_find_foreign_key(const struct sql_table *table, const char *name) {
    for (uint32_t i = 0; i < table->foreign_key_count; i++) {
        if (strcmp(table->foreign_keys[i].name, name) == 0) return (int)i;
    }
    return -1;
}

static inline int sql_table_find_check(const struct sql_table *table, const char *name) {
    for (uint32_t i = 0; i < table->check_count; i++) {
        if (strcmp(table->checks[i].name, name) == 0) return (int)i;
    }
    return -1;
}

#endif
