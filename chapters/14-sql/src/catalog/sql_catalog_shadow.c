/* sql_catalog_shadow.c - see sql_catalog_shadow.h. */
#include "sql_catalog_shadow.h"

#include <utlist.h>

#include "codec.h"
#include "mem.h"
#include "sql_aggregate.h"
#include "sql_catalog_internal.h"
#include "sql_function.h"
#include "sql_path.h"
#include "txn_rows.h"

enum { SCHEMAS_MAX = 64, SCANS_MAX = 256 }; /* beyond these, an announcement costs less */
enum { TERMINATOR_BYTES = 2 };              /* that put_ordered_bytes appends */
#define SEARCH_TIMEOUT_NS NS_PER_S

struct sql_new_name {
    struct sql_new_name *next;
    uint64_t database_id;
    char *schema, *name;
};

void sql_new_names_add(struct sql_catalog_view *view, const char *schema, const char *name) {
    if (sql_path_temporary_node(schema[0] != '\0' ? schema : name) != 0) return;
    struct sql_new_name *added = MEM_NEW(struct sql_new_name);
    *added = (struct sql_new_name){
        .database_id = view->database_id, .schema = mem_strdup(schema), .name = mem_strdup(name)};
    LL_PREPEND(view->new_names, added);
}

struct sql_new_name *sql_new_names_take(struct sql_catalog_view *view) {
    struct sql_new_name *names = view->new_names;
    view->new_names = NULL;
    return names;
}

void sql_new_names_free(struct sql_new_name *names) {
    for (struct sql_new_name *next; names; names = next) {
        next = names->next;
        mem_free(names->schema);
        mem_free(names->name);
        mem_free(names);
    }
}

/* ---- searching ------------------------------------------------------------------------------- */

struct search {
    struct txn *txn;
    struct arena arena;
    const char *schemas[SCHEMAS_MAX];
    size_t schema_count;
    unsigned scans;
};

/* Opens a scan of the schema's names that begin with `prefix`, or that are equal to it. */
static struct txn_rows open_names(struct search *search, uint64_t database_id, const char *schema,
                                  const char *prefix, bool is_exact) {
    struct buf start = BUF_INIT, end = BUF_INIT;
    catalog_put_name_key(&start, database_id, schema, prefix);
    if (!is_exact) start.len -= TERMINATOR_BYTES;
    if (!put_prefix_end(&end, buf_slice(&start))) buf_clear(&end);
    struct txn_scan scan = {.start = arena_dup_slice(&search->arena, buf_slice(&start)),
                            .end = arena_dup_slice(&search->arena, buf_slice(&end)),
                            .flags = TXN_LOOSE};
    buf_deinit(&start);
    buf_deinit(&end);
    search->scans++;
    return txn_rows_open(search->txn, scan);
}

/* False if the read fails, or if the database has too many permanent schemas. */
static bool list_schemas(struct search *search, uint64_t database_id) {
    struct buf bytes = BUF_INIT;
    struct error ignored;
    catalog_put_name_key(&bytes, database_id, "", "");
    size_t prefix_bytes = bytes.len - TERMINATOR_BYTES;
    search->schemas[search->schema_count++] = "public"; /* it has no row */
    struct txn_rows rows = open_names(search, database_id, "", "", false);
    while (search->schema_count < SCHEMAS_MAX && txn_rows_next(&rows, &ignored)) {
        struct reader reader = reader_of(slice_from(rows.row->key, prefix_bytes));
        buf_clear(&bytes);
        get_ordered_bytes(&reader, &bytes);
        const char *schema = arena_string(&search->arena, buf_slice(&bytes));
        if (sql_path_temporary_node(schema) == 0) search->schemas[search->schema_count++] = schema;
    }
    buf_deinit(&bytes);
    return txn_rows_close(&rows) == STATUS_OK && search->schema_count < SCHEMAS_MAX;
}

static bool is_built_in(struct slice function) {
    enum sql_type type; /* the name of a type can be called as a cast */
    return sql_function_exists(function) || sql_aggregate_exists(function) ||
           sql_type_by_name(function, &type);
}

/* The names of a function's overloads are "f()", "f()2" and so on (sql_stored_function.h). */
static bool is_in_use(struct search *search, const struct sql_new_name *added) {
    const char *parentheses = strstr(added->name, "()"), *prefix = added->name;
    if (parentheses) {
        size_t length = (size_t)(parentheses - added->name);
        if (is_built_in(slice_of(added->name, length))) return true;
        prefix = arena_string(&search->arena, slice_of(added->name, length + strlen("()")));
    }
    for (size_t i = 0; i < search->schema_count; i++) {
        size_t own = strcmp(search->schemas[i], added->schema) == 0, found = 0;
        struct error ignored;
        if (own && !parentheses) continue;
        if (search->scans == SCANS_MAX) return true;
        struct txn_rows rows =
            open_names(search, added->database_id, search->schemas[i], prefix, !parentheses);
        while (txn_rows_next(&rows, &ignored))
            found++;
        if (txn_rows_close(&rows) != STATUS_OK || found > own) return true;
    }
    return false;
}

bool sql_new_names_may_shadow(struct sql_server *server, const struct sql_new_name *names) {
    if (!names) return false;
    for (const struct sql_new_name *at = names; at; at = at->next)
        if (at->schema[0] == '\0' || at->database_id != names->database_id) return true;
    struct request request = request_init(env_deadline_ns(server->options.env, SEARCH_TIMEOUT_NS));
    struct search search = {.txn = txn_begin(server->options.txns, &request)};
    bool may_shadow = !list_schemas(&search, names->database_id);
    for (const struct sql_new_name *at = names; at && !may_shadow; at = at->next)
        may_shadow = is_in_use(&search, at);
    txn_free(search.txn);
    arena_deinit(&search.arena);
    return may_shadow;
}
