/* sql_memory_catalog.h - a catalog in memory, made of CREATE TABLE and CREATE INDEX: for prompts
 * and tests that have no storage. */
#ifndef CAIRN_SQL_MEMORY_CATALOG_H
#define CAIRN_SQL_MEMORY_CATALOG_H

#include "arena.h"
#include "sql_catalog.h"

struct sql_memory_catalog {
    struct arena arena;
    const struct sql_table **tables; /* in the order of their creation */
    size_t count, capacity;
    struct sql_catalog catalog; /* what the binder takes; borrows this struct: it must not move */
};

void sql_memory_catalog_init(struct sql_memory_catalog *catalog);
void sql_memory_catalog_deinit(struct sql_memory_catalog *catalog);

/* Adds the tables and indexes that `ddl`, one or more statements, declares. What the binder says;
 * 42P07 for a name that is taken; 0A000 for another statement. Those before the one that fails
 * stay. */
enum status sql_memory_catalog_create(struct sql_memory_catalog *catalog, struct slice ddl,
                                      struct sql_error *error) MUST_CHECK;

#endif
