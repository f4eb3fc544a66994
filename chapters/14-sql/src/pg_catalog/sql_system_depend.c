/* sql_system_depend.c - pg_depend and pg_rewrite, by which pg_dump puts objects in order, and
 * pg_shdepend, which has the dependencies on roles. */
#include "mem.h"
#include "sql_catalog_codec.h"
#include "sql_database.h"
#include "sql_dependencies.h"
#include "sql_system_globals.h"

/* PostgreSQL's ObjectAddress. An `oid` of 0 stands for a part that the catalogs do not show. */
struct address {
    uint32_t class, oid, column;
};

static struct address constraint_address(const struct sql_system *system, uint32_t table_oid,
                                         const char *name) {
    const struct system_constraint *found;
    uint32_t oid = table_oid + 255;
    while ((found = system_find_constraint(system, oid)) && strcmp(found->name, name) != 0)
        oid--;
    return (struct address){OID_PG_CONSTRAINT, found ? oid : 0, 0};
}

static struct address address_of(const struct sql_system *system, const struct sql_object *object,
                                 struct sql_part part) {
    const struct sql_table *table = sql_object_relation(object);
    uint32_t oid = sql_table_oid(part.id);
    switch (part.kind) {
    case SQL_PART_TRIGGER:
        return (struct address){OID_PG_TRIGGER, oid + 1 + part.place, 0};
    case SQL_PART_FOREIGN_KEY:
        return constraint_address(system, oid, table->foreign_keys[part.place].name);
    case SQL_PART_CHECK:
        return constraint_address(system, oid, sql_object_shape(object).checks[part.place].name);
    case SQL_PART_INDEX:
        oid = system_index_oid(part.id, table->indexes[part.place].id);
        return (struct address){OID_PG_CLASS, system_find_relation(system, oid) ? oid : 0, 0};
    case SQL_PART_WHOLE:
        return (struct address){sql_kind(object->kind)->class_oid, oid, 0};
    default:
        break;
    }
    const struct sql_table_column *column = &table->columns[part.place];
    if (!sql_column_is_visible(column)) return (struct address){0};
    if (part.kind == SQL_PART_COLUMN) return (struct address){OID_PG_CLASS, oid, column->id};
    return (struct address){
        OID_PG_ATTRDEF,
        column->generation == AST_DEFAULTED ? system_default_oid(oid, column->id) : 0, 0};
}

static void add_row(struct system_rows *rows, struct address from, struct address to,
                    const char *type) {
    if (from.oid != 0 && to.oid != 0)
        ROW(rows, number(from.class), number(from.oid), number(from.column), number(to.class),
            number(to.oid), number(to.column), text(type));
}

/* The dependencies of a view's query belong to its rule, which has the view's OID. */
static void add_dependency(struct system_rows *rows, const struct sql_object *dependent,
                           const struct sql_object *referenced, const struct sql_dependency *edge) {
    const struct sql_table *user = sql_object_relation(dependent);
    const struct sql_table *used = sql_object_relation(referenced);
    /* Release 0.12 let a domain own a sequence, which no dump could restore. */
    if (edge->strength == SQL_DEPENDS_AUTO && !used) return;
    struct address from = address_of(rows->system, dependent, edge->dependent);
    struct address to = address_of(rows->system, referenced, edge->referenced);
    struct address key = {OID_PG_CONSTRAINT, system_index_oid(referenced->id, SQL_PRIMARY_INDEX_ID),
                          0};
    if (edge->dependent.kind == SQL_PART_INDEX && user->indexes[edge->dependent.place].constraint)
        from.class = OID_PG_CONSTRAINT;
    if (user && user->query && edge->strength == SQL_DEPENDS_NORMAL &&
        referenced->kind != AST_SCHEMA)
        from.class = OID_PG_REWRITE;
    add_row(rows, from, to,
            edge->strength == SQL_DEPENDS_INTERNAL ? "i"
            : edge->strength == SQL_DEPENDS_AUTO   ? "a"
                                                   : "n");
    /* A dump makes keys last, and defers a query that needs one. */
    if (user && user->needs_keys && used && used->key_name) add_row(rows, from, key, "n");
}

/* A type belongs to its relation, and an array type to its element. */
static void add_type_dependencies(struct system_rows *rows, const struct sql_object *object) {
    uint32_t oid = sql_table_oid(object->id);
    const struct system_relation *relation = system_find_relation(rows->system, oid);
    uint32_t type = sql_object_type(object) ? oid : relation ? system_row_type(relation) : 0;
    if (type == 0) return;
    struct address element = {OID_PG_TYPE, type, 0};
    add_row(rows, (struct address){OID_PG_TYPE, type + 1, 0}, element, "i");
    if (relation) add_row(rows, element, (struct address){OID_PG_CLASS, oid, 0}, "i");
}

static void list_dependencies(struct system_rows *rows) {
    struct sql_graph graph;
    rows->status = sql_graph_build(&rows->system->arena, rows->system->stored, &graph, rows->error);
    for (size_t n = 0; rows->status == STATUS_OK && n < graph.count; n++) {
        const struct sql_graph_node *node = &graph.nodes[n];
        uint32_t oid = sql_table_oid(node->object->id);
        add_type_dependencies(rows, node->object);
        if (sql_is_relation(node->object) && sql_object_table(node->object)->query)
            add_row(rows, (struct address){OID_PG_REWRITE, oid, 0},
                    (struct address){OID_PG_CLASS, oid, 0}, "i");
        for (size_t i = 0; i < node->dependents.count; i++) {
            const struct sql_dependency *edge = &node->dependents.items[i];
            add_dependency(rows, sql_graph_find(&graph, edge->dependent.id)->object, node->object,
                           edge);
        }
    }
    for (size_t i = 0; rows->status == STATUS_OK && i < rows->system->constraint_count; i++) {
        const struct system_constraint *key = &rows->system->constraints[i];
        if (key->object->kind == AST_DOMAIN)
            add_row(rows, (struct address){OID_PG_CONSTRAINT, key->oid, 0},
                    (struct address){OID_PG_TYPE, sql_table_oid(key->object->id), 0}, "a");
        if (key->index)
            add_row(rows, (struct address){OID_PG_CLASS, key->oid, 0},
                    (struct address){OID_PG_CONSTRAINT, key->oid, 0}, "i");
    }
}

static void list_rules(struct system_rows *rows) {
    for (size_t i = 0; i < rows->system->stored.count; i++) {
        const struct sql_table *view = sql_object_relation(rows->system->stored.items[i]);
        if (view && view->query)
            ROW(rows, number(sql_table_oid(view->object.id)),
                number(sql_table_oid(view->object.id)));
    }
}

/* As in PostgreSQL, nothing is recorded about the administrator, who cannot be dropped. */
static void add_role_dependencies(struct system_rows *rows, uint32_t database,
                                  struct address object, const struct sql_acl *acl) {
    const struct sql_globals *globals = rows->system->context->identity.globals;
    for (size_t r = 0; r < globals->role_count; r++) {
        uint32_t role = globals->roles[r]->oid;
        bool owns = role == sql_acl_owner(acl), is_named = false;
        for (uint32_t g = 0; g < acl->grant_count; g++)
            is_named |= acl->grants[g].grantee == role || acl->grants[g].grantor == role;
        if (role != SQL_ROLE_ADMINISTRATOR && (owns || is_named))
            ROW(rows, number(database), number(object.class), number(object.oid), number(role),
                text(owns ? "o" : "a"));
    }
}

/* Of this database's objects, and of the databases themselves. */
static void list_role_dependencies(struct system_rows *rows) {
    enum { OID_PG_DATABASE = 1262 };
    const struct sql_context *context = rows->system->context;
    for (size_t i = 0; i < rows->system->stored.count; i++) {
        const struct sql_object *stored = rows->system->stored.items[i];
        struct address object = {sql_kind(stored->kind)->class_oid, sql_table_oid(stored->id), 0};
        add_role_dependencies(rows, sql_database_oid(context->catalog.database_id), object,
                              &stored->acl);
    }
    for (size_t i = 0; i < context->identity.globals->database_count; i++) {
        const DatabaseDescriptor *database = context->identity.globals->databases[i];
        struct sql_acl acl = sql_acl_unpack(database->acl, &rows->system->arena);
        struct address object = {OID_PG_DATABASE, sql_database_oid(database->id), 0};
        if (!database->dropped) add_role_dependencies(rows, 0, object, &acl);
    }
}

static const struct system_table tables[] = {
    {2608, "pg_depend",
     "classid oid, objid, objsubid int4, refclassid oid, refobjid, refobjsubid int4, deptype char",
     list_dependencies},
    {1214, "pg_shdepend",
     "dbid oid, classid, objid, objsubid int4=0, refclassid oid=1260, refobjid, deptype char",
     list_role_dependencies},
    {OID_PG_REWRITE, "pg_rewrite",
     "oid oid, rulename name=_RETURN, ev_class oid, ev_type char=1, ev_enabled=O, "
     "is_instead bool=t, ev_qual pg_node_tree=NULL, ev_action=NULL",
     list_rules},
};

const struct system_schema system_depend = {"pg_catalog", tables, ARRAY_LEN(tables)};
