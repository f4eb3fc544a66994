/* range_names.c - see the header. */
#include "range_names.h"

#include <stdlib.h>

#include "mem.h"
#include "row_codec.h"
#include "rpc_service.h"
#include "sql_catalog_store.h"
#include "sql_globals.h"

enum { NAMES_SHOWN = 3, CALLS_MAX = 16, MEMORY_BYTES = 256 * 1024 * 1024, ETCD_TABLE_ID = 1 };
#define READ_LIMIT_NS (10 * NS_PER_S)
#define PAUSE_PER_SPAN_NS (5 * NS_PER_MS) /* a large catalog is read less often */

struct range_names {
    struct sql_server *sql;
    struct co *reader; /* NULL: none is running */
    struct rpc_call *calls[CALLS_MAX];
    size_t call_count;
    struct arena arena; /* of `spans` */
    Cairn__NamedSpans spans;
    uint64_t catalog_progress, fresh_until_ns;
};

/* ---- from tables to spans -------------------------------------------------------------------- */

/* With index 0, where the whole table begins. */
static ProtobufCBinaryData key_of(struct arena *arena, uint64_t storage, uint32_t index_id) {
    struct buf key = BUF_INIT;
    row_key_prefix(&key, storage, index_id);
    struct slice copy =
        arena_dup_slice(arena, slice_of(key.data, index_id ? key.len : sizeof(storage)));
    buf_deinit(&key);
    return rpc_bytes(copy);
}

/* Index 0 and the first hash shard extend to the end of the table. */
static void add_span(struct range_names *names, uint64_t storage, uint32_t index_id,
                     const char *name) {
    struct arena *arena = &names->arena;
    Cairn__NamedSpan *span = ARENA_NEW(arena, Cairn__NamedSpan);
    bool is_last = index_id == 0 || index_id == ROW_FIRST_SHARD_ID;
    cairn__named_span__init(span);
    span->start = key_of(arena, storage, index_id);
    span->end = is_last ? key_of(arena, storage + 1, 0) : key_of(arena, storage, index_id + 1);
    span->name = arena_strdup(arena, name);
    for (unsigned char *at = (unsigned char *)span->name; *at != '\0'; at++) {
        if (*at < ' ' || *at == 0x7f) *at = '?';
        if (at[0] == 0xc2 && (at[1] & 0xe0) == 0x80) at[0] = at[1] = '?'; /* a C1 control */
    }
    ARENA_GROW(arena, names->spans.spans, names->spans.n_spans);
    names->spans.spans[names->spans.n_spans++] = span;
}

static void add_table(struct range_names *names, const struct sql_table *table,
                      const struct sql_globals *globals, struct arena *scratch) {
    const DatabaseDescriptor *database = sql_database_by_id(globals, table->object.database_id);
    const char *name = table->object.name;
    if (!database) return;
    if (table->object.database_id != 0)
        name = arena_printf(scratch, "%s.%s.%s", database->name, table->object.schema, name);
    else if (strcmp(table->object.schema, "public") != 0)
        name = arena_printf(scratch, "%s.%s", table->object.schema, name);
    for (uint32_t i = 0; i < table->index_count; i++) {
        const struct sql_index *index = &table->indexes[i];
        add_span(names, sql_table_storage(table),
                 i == 0 && table->hash_shards > 0 ? ROW_FIRST_SHARD_ID : index->id,
                 index->name ? arena_printf(scratch, "%s@%s", name, index->name) : name);
    }
}

static int by_start(const void *a, const void *b) {
    return slice_compare(rpc_slice((*(Cairn__NamedSpan *const *)a)->start),
                         rpc_slice((*(Cairn__NamedSpan *const *)b)->start));
}

static void replace_spans(struct range_names *names, const struct sql_catalog_objects *tables,
                          const struct sql_globals *globals, struct arena *scratch) {
    arena_reset(&names->arena);
    cairn__named_spans__init(&names->spans);
    add_span(names, SQL_CATALOG_TABLE_ID, 0, "(catalog)");
    add_span(names, ETCD_TABLE_ID, 0, "(etcd)");
    for (size_t i = 0; i < tables->count; i++)
        if (sql_has_rows(tables->items[i]))
            add_table(names, sql_object_table(tables->items[i]), globals, scratch);
    qsort(names->spans.spans, names->spans.n_spans, sizeof(Cairn__NamedSpan *), by_start);
}

/* ---- reading the catalog --------------------------------------------------------------------- */

static uint64_t catalog_progress(const struct sql_server *sql) {
    return sql->options.catalog_progress(sql->options.catalog_progress_arg);
}

static void read_catalog(void *arg) {
    struct range_names *names = arg;
    struct sql_server *sql = names->sql;
    uint64_t progress = catalog_progress(sql);
    struct request request = request_init(env_deadline_ns(sql->options.env, READ_LIMIT_NS));
    struct sql_catalog_view view = {.txn = txn_begin(sql->options.txns, &request)};
    struct sql_catalog_objects tables;
    struct sql_globals *globals = NULL;
    struct sql_error error = {0};
    struct error refusal;
    struct budget memory;
    struct arena arena;
    budget_init(&memory, "range names", MEMORY_BYTES, &sql->memory);
    arena_init_from(&arena, &memory);
    enum status status = sql_catalog_read_cluster(&view, &arena, &tables, &error);
    if (status == STATUS_OK) status = sql_globals_get(sql, &request, 0, &globals, &error);
    if (status == STATUS_OK) {
        replace_spans(names, &tables, globals, &arena);
        names->catalog_progress = progress;
    } else {
        error_set(&refusal, status, "%s", error.message);
    }
    sql_globals_release(globals);
    txn_free(view.txn);
    arena_deinit(&arena);
    budget_deinit(&memory);
    names->fresh_until_ns =
        env_deadline_ns(sql->options.env, names->spans.n_spans * PAUSE_PER_SPAN_NS);
    while (names->call_count > 0) {
        struct rpc_call *call = names->calls[--names->call_count];
        if (status == STATUS_OK)
            rpc_reply_message(call, &names->spans.base);
        else
            rpc_reply_error(call, &refusal);
    }
}

static bool start_reader(struct range_names *names) {
    return task_start(names->sql->options.tasks, read_catalog, names, &names->reader);
}

/* All callers share one read. */
static enum status list_names(void *arg, struct rpc_job *job, struct error *error) {
    struct range_names *names = arg;
    if (names->call_count == CALLS_MAX || !start_reader(names))
        return error_set(error, STATUS_BUSY, "too many requests for table names");
    names->calls[names->call_count++] = rpc_job_take_call(job);
    return STATUS_OK;
}

void range_names_refresh(struct range_names *names) {
    if (names && env_now_ns(names->sql->options.env) >= names->fresh_until_ns &&
        catalog_progress(names->sql) != names->catalog_progress)
        (void)start_reader(names);
}

bool range_names_is_loading(const struct range_names *names) { return names && names->reader; }

const Cairn__NamedSpans *range_names_spans(const struct range_names *names) {
    return names && names->spans.n_spans > 0 ? &names->spans : NULL;
}

static void deinit(void *names) { arena_deinit(&((struct range_names *)names)->arena); }

struct range_names *range_names_new(struct sql_server *sql, struct rpc_server *server) {
    struct range_names *names = TASKS_NEW(sql->options.tasks, struct range_names, deinit);
    static const struct rpc_procedure row = {METHOD_RANGE_NAMES, "range names", .run = list_names};
    names->sql = sql;
    arena_init(&names->arena, 0);
    rpc_serve(server, sql->options.tasks, &(struct rpc_service){&row, 1, .arg = names});
    return names;
}

/* ---- printing -------------------------------------------------------------------------------- */

static size_t count_starting_before(const Cairn__NamedSpans *spans, struct slice key) {
    size_t low = 0, high = spans->n_spans;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (slice_compare(rpc_slice(spans->spans[middle]->start), key) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

size_t range_names_find(const Cairn__NamedSpans *spans, struct slice start, struct slice end,
                        size_t *first) {
    *first = 0;
    if (!spans) return 0;
    *first = count_starting_before(spans, start);
    if (*first > 0 && slice_compare(rpc_slice(spans->spans[*first - 1]->end), start) > 0) --*first;
    return end.len > 0 ? count_starting_before(spans, end) : spans->n_spans;
}

void range_names_print(const Cairn__NamedSpans *spans, struct slice start, struct slice end,
                       struct buf *out) {
    size_t first, limit = range_names_find(spans, start, end, &first);
    for (size_t i = first; i < limit && i < first + NAMES_SHOWN; i++)
        buf_printf(out, "%s%s", i > first ? ", " : "", spans->spans[i]->name);
    if (limit > first + NAMES_SHOWN) buf_printf(out, " and %zu more", limit - first - NAMES_SHOWN);
}
