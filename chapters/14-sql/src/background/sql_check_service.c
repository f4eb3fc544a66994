/* sql_check_service.c - runs each call in a read-only transaction of its own. */
#include "sql_check_service.h"

#include "mem.h"
#include "rpc_service.h"
#include "sql_binder.h"
#include "sql_catalog_store.h"
#include "sql_check.h"
#include "sql_check_overloads.h"
#include "sql_context.h"
#include "sql_task.h"

enum { CALL_MEMORY_BYTES = 256 * 1024 * 1024, REQUEST_BYTES_MAX = 2 * TXN_MAX_KEY_BYTES };
#define CALL_LIMIT_NS (20 * NS_PER_S)

struct check_call {
    struct sql_server *sql;
    struct rpc_job *job;
    uint64_t deadline_ns; /* for computing */
};

static void add_indexes(Cairn__CheckedIndexes *list, const struct sql_table *table,
                        struct sql_catalog_objects all, enum sql_answers answers,
                        struct arena *arena) {
    bool has_labels = false;
    for (uint32_t c = 0; sql_has_rows(&table->object) && c < table->column_count; c++)
        has_labels |= sql_table_enum_of(table, c) != NULL;
    for (uint32_t i = has_labels ? 0 : 1; i < table->index_count; i++) {
        if (table->indexes[i].state != SQL_PUBLIC) continue;
        Cairn__CheckedIndex *index = ARENA_NEW(arena, Cairn__CheckedIndex);
        cairn__checked_index__init(index);
        index->table_id = table->object.id;
        index->index_id = table->indexes[i].id;
        index->table_name = arena_printf(arena, "%s.%s", table->object.schema, table->object.name);
        index->index_name = arena_strdup(arena, i > 0 ? table->indexes[i].name : "");
        index->outdated = sql_index_is_outdated(arena, table, &table->indexes[i], answers);
        const struct sql_stored_function *overload =
            sql_check_find_overload(table, &table->indexes[i], all, arena);
        if (overload)
            index->overload =
                arena_printf(arena, "%s.%s", overload->object.schema, overload->function->name);
        ARENA_GROW(arena, list->indexes, list->n_indexes);
        list->indexes[list->n_indexes++] = index;
    }
}

static enum status list_indexes(struct check_call *call, struct sql_catalog_view *catalog,
                                struct arena *arena, struct sql_error *error) {
    Cairn__CheckedIndexes list = CAIRN__CHECKED_INDEXES__INIT;
    struct sql_catalog_objects tables;
    TRY(sql_catalog_read_cluster(catalog, arena, &tables, error));
    for (size_t i = 0; i < tables.count; i++)
        if (sql_is_relation(tables.items[i]))
            add_indexes(&list, sql_object_table(tables.items[i]), tables,
                        sql_server_answers(call->sql), arena);
    rpc_pack(&call->job->reply, &list.base);
    return STATUS_OK;
}

static enum status check_page(struct check_call *call, struct sql_catalog_view *catalog,
                              struct arena *arena, struct sql_error *error) {
    const Cairn__IndexCheckRequest *request = call->job->message;
    if (request->limit == 0 || request->limit > SQL_CHECK_PAGE_MAX ||
        (request->skipped.len != 0 && request->skipped.len != SQL_CHECK_BUCKETS))
        return sql_error_from_status(error, STATUS_INVALID);
    struct sql_check_page page = {.index_id = request->index_id,
                                  .scans_index = request->scans_index,
                                  .start = rpc_slice(request->start),
                                  .limit = request->limit,
                                  .skipped = rpc_slice(request->skipped)};
    if (page.limit > 1) call->deadline_ns -= CALL_LIMIT_NS / 2; /* time for the lookups */
    const struct sql_table *table;
    TRY(sql_catalog_view_read_id(catalog, request->table_id, &table, error));
    page.server = call->sql;
    TRY(sql_check_page(catalog->txn, table, &page, arena, error));
    Cairn__IndexCheckReply reply = CAIRN__INDEX_CHECK_REPLY__INIT;
    reply.scanned = page.scanned;
    reply.mismatches = page.mismatches;
    reply.first_mismatch = rpc_bytes(page.first_mismatch);
    reply.next = rpc_bytes(page.next);
    reply.sums = page.sums;
    reply.n_sums = page.sums != NULL ? SQL_CHECK_BUCKETS : 0;
    rpc_pack(&call->job->reply, &reply.base);
    return STATUS_OK;
}

static enum status give_way(void *arg) {
    const struct check_call *call = arg;
    TRY(co_yield());
    return env_now_ns(call->sql->options.env) < call->deadline_ns ? STATUS_OK : STATUS_DEADLINE;
}

static enum status run_call(void *arg, struct rpc_job *job, struct error *error) {
    struct sql_server *sql = arg;
    struct check_call call = {sql, job, env_deadline_ns(sql->options.env, CALL_LIMIT_NS)};
    struct sql_task task;
    struct sql_error failure = {0};
    struct pace pace = {.ask = give_way, .arg = &call};
    struct budget memory;
    struct arena arena;
    budget_init(&memory, "index check", CALL_MEMORY_BYTES, &sql->memory);
    memory.pace = &pace;
    arena_init_from(&arena, &memory);
    sql_task_begin(&task, sql, CALL_LIMIT_NS, PRIORITY_LOW);
    enum status status = job->method == METHOD_INDEX_LIST
                             ? list_indexes(&call, &task.catalog, &arena, &failure)
                             : check_page(&call, &task.catalog, &arena, &failure);
    status = sql_task_end(&task, status);
    arena_deinit(&arena);
    budget_deinit(&memory);
    if (status == STATUS_OK) return STATUS_OK;
    /* After TOO_LARGE, the caller asks this node for a smaller page. */
    if (pace.status == STATUS_DEADLINE)
        return error_set(error, STATUS_TOO_LARGE, "computing the index entries takes too long");
    return error_set(error, status, "%s", failure.message);
}

void sql_check_serve(struct sql_server *sql, struct rpc_server *server) {
    static const struct rpc_procedure table[] = {
        {METHOD_INDEX_LIST, "index list", run_call, .suspends = true},
        {METHOD_INDEX_CHECK, "index check", run_call, &cairn__index_check_request__descriptor,
         .suspends = true}};
    struct rpc_service service = {table,
                                  ARRAY_LEN(table),
                                  sql,
                                  .message_bytes_max = REQUEST_BYTES_MAX,
                                  .suspended_max = 1,
                                  .busy = "the node is checking another index"};
    rpc_serve(server, sql->options.tasks, &service);
}
