/* sql_dependencies.h - the dependency graph of catalog objects. DROP, RENAME and pg_depend rely on
 * it alone.
 *
 * The graph is computed from the descriptors, each of which lists the objects that it needs. Here a
 * query depends on whole relations; to find the columns that it uses, bind it (sql_ddl_text.h). */
#ifndef CAIRN_SQL_DEPENDENCIES_H
#define CAIRN_SQL_DEPENDENCIES_H

#include "sql_catalog_store.h"
#include "sql_parts.h"
#include "sql_routine.h"

struct sql_dependency {
    struct sql_part dependent, referenced;
    enum sql_strength strength;
};

struct sql_dependencies {
    struct sql_dependency *items;
    size_t count;
};

struct sql_graph_node {
    const struct sql_object *object;
    struct sql_dependencies dependents; /* of the object and its parts, in order of their IDs */
    struct sql_object *changed;         /* for the caller: its new descriptor, or NULL */
    bool dropped;                       /* for the caller */
};

/* The schema public has no descriptor, but it has a node. */
#define SQL_PUBLIC_SCHEMA_ID (SQL_SYSTEM_TABLES + 2200)

struct sql_graph {
    struct sql_graph_node *nodes; /* in order of IDs */
    size_t count;
};

/* The dependencies among decoded descriptors, which are in order of IDs. Lives in the arena. */
enum status sql_graph_build(struct arena *arena, struct sql_catalog_objects tables,
                            struct sql_graph *out, struct sql_error *error) MUST_CHECK;
/* NULL if there is none. */
struct sql_graph_node *sql_graph_find(const struct sql_graph *graph, uint64_t id);

/* Lists the other objects that a decoded descriptor needs, except for its schema and the parents of
 * its foreign keys. An ID may be repeated, or 0. */
enum status sql_object_needs(struct arena *arena, const struct sql_object *object,
                             struct sql_dependencies *out, struct sql_error *error) MUST_CHECK;

/* Call for a descriptor that is about to be stored. Lists the other objects that it needs, except
 * for its schema and the parents of its foreign keys, and refreshes its embedded copies of them. A
 * descriptor can thus be decoded without further reads, and its fence covers its types and
 * functions. Returns CONFLICT if one of the objects has been dropped. May suspend. */
enum status sql_catalog_link(struct sql_catalog_view *view, struct arena *arena,
                             struct sql_object *object, struct sql_dependencies *out,
                             struct sql_error *error) MUST_CHECK;

#endif
