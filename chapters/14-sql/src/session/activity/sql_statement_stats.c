/* sql_statement_stats.c - a bounded hash table of totals by statement. */
#include "sql_statement_stats.h"

#include <stdlib.h>
#include <uthash.h>

#include "mem.h"
#include "sql_activity.h"
#include "sql_normalize.h"

struct key {
    uint64_t query_id, database_id, role;
};

struct sql_statement_stats {
    struct key key;
    Cairn__StatementStats totals;
    UT_hash_handle hh;
};

static struct key key_of(const Cairn__StatementStats *stats) {
    return (struct key){stats->query_id, stats->database_id, stats->role};
}

static void accumulate(Cairn__StatementStats *totals, const Cairn__StatementStats *more) {
    totals->calls += more->calls;
    totals->rows += more->rows;
    totals->retries += more->retries;
    totals->failures += more->failures;
    totals->total_ns += more->total_ns;
    if (more->min_ns < totals->min_ns) totals->min_ns = more->min_ns;
    if (more->max_ns > totals->max_ns) totals->max_ns = more->max_ns;
}

static int by_falling_time(const struct sql_statement_stats *a,
                           const struct sql_statement_stats *b) {
    return (a->totals.total_ns < b->totals.total_ns) - (a->totals.total_ns > b->totals.total_ns);
}

static void keep_most_expensive(struct sql_statement_stats **table, unsigned count) {
    HASH_SORT(*table, by_falling_time);
    struct sql_statement_stats *entry = *table;
    HASH_CLEAR(hh, *table);
    for (struct sql_statement_stats *next; entry != NULL; entry = next) {
        next = entry->hh.next;
        if (HASH_COUNT(*table) < count) {
            HASH_ADD(hh, *table, key, sizeof entry->key, entry);
        } else {
            mem_free(entry->totals.query);
            mem_free(entry);
        }
    }
}

void sql_statement_stats_add(struct sql_statement_stats **table,
                             const Cairn__StatementStats *sample, struct slice text) {
    struct sql_statement_stats *entry = NULL;
    struct key key = key_of(sample);
    HASH_FIND(hh, *table, &key, sizeof key, entry);
    if (entry != NULL) {
        accumulate(&entry->totals, sample);
        return;
    }
    if (HASH_COUNT(*table) == SQL_STATEMENT_STATS_MAX)
        keep_most_expensive(table, SQL_STATEMENT_STATS_MAX / 2);
    struct arena arena;
    arena_init(&arena, 0);
    entry = MEM_NEW(struct sql_statement_stats);
    entry->key = key;
    entry->totals = *sample;
    entry->totals.query = mem_printf("%s%s", sql_normalize(&arena, text, true),
                                     text.len >= SQL_ACTIVITY_QUERY_BYTES ? " ..." : "");
    HASH_ADD(hh, *table, key, sizeof key, entry);
    arena_deinit(&arena);
}

void sql_statement_stats_list(struct sql_statement_stats **table, struct arena *arena,
                              Cairn__SessionList *list) {
    HASH_SORT(*table, by_falling_time);
    for (const struct sql_statement_stats *entry = *table; entry != NULL; entry = entry->hh.next) {
        Cairn__StatementStats *copy = ARENA_NEW(arena, Cairn__StatementStats);
        *copy = entry->totals;
        copy->query = arena_string(arena, slice_of_string(copy->query));
        ARENA_GROW(arena, list->statements, list->n_statements);
        list->statements[list->n_statements++] = copy;
    }
}

static int by_key(const void *a, const void *b) {
    struct key left = key_of(*(Cairn__StatementStats *const *)a);
    struct key right = key_of(*(Cairn__StatementStats *const *)b);
    return memcmp(&left, &right, sizeof left);
}

void sql_statement_stats_merge(Cairn__SessionList *list) {
    Cairn__StatementStats **all = list->statements;
    size_t last = 0;
    if (list->n_statements == 0) return;
    qsort(all, list->n_statements, sizeof(Cairn__StatementStats *), by_key);
    for (size_t i = 1; i < list->n_statements; i++) {
        if (by_key(&all[last], &all[i]) == 0)
            accumulate(all[last], all[i]);
        else
            all[++last] = all[i];
    }
    list->n_statements = last + 1;
}

void sql_statement_stats_clear(struct sql_statement_stats **table) {
    keep_most_expensive(table, 0);
}
