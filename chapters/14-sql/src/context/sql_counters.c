/* sql_counters.c - a hash table of counters by database. */
#include "sql_counters.h"

#include <uthash.h>

#include "mem.h"

struct sql_counters {
    uint64_t database_id;
    struct sql_counts counts;
    UT_hash_handle hh;
};

struct sql_counts *sql_counters_of(struct sql_server *server, uint64_t database_id) {
    struct sql_counters *entry = NULL;
    HASH_FIND(hh, server->counters, &database_id, sizeof database_id, entry);
    if (entry == NULL) {
        entry = MEM_NEW(struct sql_counters);
        entry->database_id = database_id;
        HASH_ADD(hh, server->counters, database_id, sizeof database_id, entry);
    }
    return &entry->counts;
}

void sql_counters_end_transaction(struct sql_context *context, bool committed) {
    if (context->txn == NULL) return;
    struct sql_counts *counts = sql_counters_of(context->server, context->catalog.database_id);
    counts->commits += committed;
    counts->rollbacks += !committed;
}

void sql_counters_free(struct sql_server *server) {
    struct sql_counters *entry = server->counters;
    HASH_CLEAR(hh, server->counters);
    while (entry != NULL) {
        struct sql_counters *next = entry->hh.next;
        mem_free(entry);
        entry = next;
    }
}
