/* migrate_tables.c - copies tables from a server of release 94d2ae3 to one of today.
 *
 * That release has no COPY, no cursors and no system catalogs. Its whole schema is tables with
 * defaults, NOT NULL and a primary key, which SHOW TABLES and SHOW COLUMNS describe. Rows are
 * fetched in batches from a suspended portal, because it ends any single request after a minute. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <xxhash.h>

#include "cli_connection.h"
#include "cli_progress.h"
#include "migrate.h"
#include "pg_frontend.h"
#include "sql_binder.h"
#include "sql_client.h"

#define CONNECT_TIMEOUT_NS (10 * NS_PER_S)
enum { FETCH_ROWS = 1000, INSERT_BYTES = 256 * 1024, IDENTIFIER_BYTES_MAX = 63 };
/* The result columns of SHOW COLUMNS and SHOW TABLES. */
enum { COLUMN_NAME, COLUMN_TYPE, COLUMN_NOT_NULL, COLUMN_DEFAULT, COLUMN_KEY_POSITION, CELLS_MAX };
enum { TABLE_NAME = 1 };

/* Each has a loop of its own, so that the row callback of one can wait for the other. */
struct connection {
    struct cli_connection *node;
    struct sql_client *client;
};

struct text_row {
    const char *cells[CELLS_MAX]; /* NULL is "" */
};

struct text_rows {
    struct text_row *items;
    size_t count;
};

/* Independent of the order of the rows. */
struct table_digest {
    uint64_t rows, checksum;
};

struct table_copier {
    struct connection source, target;
    const volatile sig_atomic_t *interrupted;
    struct arena arena;
    struct error error;      /* the first; callbacks cannot return one */
    struct text_rows result; /* of the last describe() */
    const char **names;      /* of all tables, and of the primary keys created so far */
    size_t name_count;
    /* The table being copied. */
    const char *table; /* qualified and quoted */
    struct buf tuple, insert;
    struct table_digest digest;
};

/* ---- statements ----------------------------------------------------------------------------- */

static void append_quoted(struct buf *out, struct slice text, uint8_t quote) {
    buf_append_byte(out, quote);
    for (size_t i = 0; i < text.len; i++) {
        if (text.data[i] == quote) buf_append_byte(out, quote);
        buf_append_byte(out, text.data[i]);
    }
    buf_append_byte(out, quote);
}

static const char *identifier(struct table_copier *copier, const char *name) {
    struct buf quoted = BUF_INIT;
    append_quoted(&quoted, slice_of_string(name), '"');
    const char *copy = arena_string(&copier->arena, buf_slice(&quoted));
    buf_deinit(&quoted);
    return copy;
}

static void keep_error(void *arg, bool is_error, struct slice body) {
    struct table_copier *copier = arg;
    struct slice message = pg_answer_field(body, 'M');
    if (is_error && copier->error.status == STATUS_OK)
        error_set(&copier->error, STATUS_INVALID, "%.*s", (int)message.len,
                  (const char *)message.data);
}

static void keep_row(void *arg, const struct slice *values, size_t count) {
    struct table_copier *copier = arg;
    ARENA_GROW(&copier->arena, copier->result.items, copier->result.count);
    struct text_row *row = &copier->result.items[copier->result.count++];
    for (size_t i = 0; i < CELLS_MAX; i++)
        row->cells[i] =
            i < count && values[i].len > 0 ? arena_string(&copier->arena, values[i]) : "";
}

static enum status execute(struct table_copier *copier, struct connection *connection,
                           struct slice sql) {
    static const struct sql_client_handler handler = {.row = keep_row, .message = keep_error};
    TRY(copier->error.status);
    TRY(sql_client_query(connection->client, sql, &handler, copier, 0, NULL, &copier->error));
    return copier->error.status;
}

/* Runs a query with a small result on the source. */
static enum status describe(struct table_copier *copier, const char *sql, struct text_rows *out) {
    copier->result = (struct text_rows){0};
    TRY(execute(copier, &copier->source, slice_of_string(sql)));
    *out = copier->result;
    return STATUS_OK;
}

/* ---- the schema ----------------------------------------------------------------------------- */

/* False if the name is taken. */
static bool claim_name(struct table_copier *copier, const char *name) {
    for (size_t i = 0; i < copier->name_count; i++)
        if (strcmp(copier->names[i], name) == 0) return false;
    ARENA_GROW(&copier->arena, copier->names, copier->name_count);
    copier->names[copier->name_count++] = name;
    return true;
}

/* Quoted; NULL if the primary key has no column at that position, which counts from 1. */
static const char *key_column(struct table_copier *copier, struct text_rows columns,
                              size_t position) {
    const char *wanted = arena_printf(&copier->arena, "%zu", position);
    for (size_t i = 0; i < columns.count; i++)
        if (strcmp(columns.items[i].cells[COLUMN_KEY_POSITION], wanted) == 0)
            return identifier(copier, columns.items[i].cells[COLUMN_NAME]);
    return NULL;
}

/* Only a plan shows the name of a primary key. Today it must also be unique among relations. */
static enum status choose_key_name(struct table_copier *copier, const char *table,
                                   const char *first_column, const char **out) {
    static const char before[] = "Index Scan Backward using ";
    struct arena *arena = &copier->arena;
    const char *after = arena_printf(arena, " on %s", table), *name = NULL;
    struct text_rows plan;
    TRY(describe(copier,
                 arena_printf(arena, "EXPLAIN SELECT * FROM %s ORDER BY %s DESC", copier->table,
                              first_column),
                 &plan));
    for (size_t i = 0; i < plan.count && !name; i++) {
        const char *start = strstr(plan.items[i].cells[0], before);
        const char *end = start ? strstr(start += strlen(before), after) : NULL;
        if (end) name = arena_printf(arena, "%.*s", (int)(end - start), start);
    }
    *out = name;
    for (unsigned n = 1; !*out || !claim_name(copier, *out); n++) {
        *out = arena_printf(arena, "%s_pkey%u", table, n);
        if (strlen(*out) > IDENTIFIER_BYTES_MAX) *out = arena_printf(arena, "pkey%u", n);
    }
    if (*out != name)
        printf("the primary key of %s is renamed to %s\n", copier->table, identifier(copier, *out));
    return STATUS_OK;
}

static bool has_column(struct text_rows columns, const char *name) {
    for (size_t i = 0; i < columns.count; i++)
        if (strcmp(columns.items[i].cells[COLUMN_NAME], name) == 0) return true;
    return false;
}

/* The old release allowed the names of system columns, and has no ALTER TABLE to change them. */
static void rename_reserved_columns(struct table_copier *copier, struct text_rows columns) {
    for (size_t i = 0; i < columns.count; i++) {
        const char *old_name = columns.items[i].cells[COLUMN_NAME], *name = old_name;
        struct sql_error ignored;
        if (sql_check_column_name(name, &ignored) == STATUS_OK) continue;
        while (has_column(columns, name))
            name = arena_printf(&copier->arena, "%s_", name);
        columns.items[i].cells[COLUMN_NAME] = name;
        printf("column %s of %s is renamed to %s\n", old_name, copier->table, name);
    }
}

static enum status create_table(struct table_copier *copier, const char *table) {
    struct text_rows columns;
    struct buf sql = BUF_INIT;
    TRY(describe(copier, arena_printf(&copier->arena, "SHOW COLUMNS FROM %s", copier->table),
                 &columns));
    const char *key = key_column(copier, columns, 1), *key_name = NULL;
    if (key) TRY(choose_key_name(copier, table, key, &key_name));
    rename_reserved_columns(copier, columns);
    buf_printf(&sql, "CREATE TABLE %s (", copier->table);
    for (size_t i = 0; i < columns.count; i++) {
        const char *const *cells = columns.items[i].cells;
        buf_printf(&sql, "%s%s %s %s", i > 0 ? ", " : "", identifier(copier, cells[COLUMN_NAME]),
                   cells[COLUMN_TYPE], cells[COLUMN_NOT_NULL]);
        if (*cells[COLUMN_DEFAULT] != '\0') buf_printf(&sql, " DEFAULT %s", cells[COLUMN_DEFAULT]);
    }
    if (key) {
        buf_printf(&sql, ", CONSTRAINT %s PRIMARY KEY (", identifier(copier, key_name));
        for (size_t position = 1; (key = key_column(copier, columns, position)); position++)
            buf_printf(&sql, "%s%s", position > 1 ? ", " : "", key);
        buf_append_byte(&sql, ')');
    }
    buf_append_byte(&sql, ')');
    enum status status = execute(copier, &copier->target, buf_slice(&sql));
    buf_deinit(&sql);
    return status;
}

/* ---- the rows ------------------------------------------------------------------------------- */

/* Leaves the row in copier->tuple, as a list of literals. */
static void digest_row(void *arg, const struct slice *values, size_t count) {
    struct table_copier *copier = arg;
    struct buf *tuple = &copier->tuple;
    buf_clear(tuple);
    buf_append_byte(tuple, '(');
    for (size_t i = 0; i < count; i++) {
        if (i > 0) buf_append_byte(tuple, ',');
        if (values[i].data)
            append_quoted(tuple, values[i], '\'');
        else
            buf_append_string(tuple, "NULL");
    }
    buf_append_byte(tuple, ')');
    copier->digest.rows++;
    copier->digest.checksum += XXH3_64bits(tuple->data, tuple->len);
}

/* A failure stays in copier->error. */
static void flush_insert(struct table_copier *copier) {
    if (copier->insert.len > 0) (void)execute(copier, &copier->target, buf_slice(&copier->insert));
    buf_clear(&copier->insert);
}

static void insert_row(void *arg, const struct slice *values, size_t count) {
    struct table_copier *copier = arg;
    struct buf *insert = &copier->insert;
    digest_row(copier, values, count);
    if (count == 0) {
        buf_printf(insert, "INSERT INTO %s DEFAULT VALUES;", copier->table);
    } else {
        if (insert->len == 0)
            buf_printf(insert, "INSERT INTO %s VALUES ", copier->table);
        else
            buf_append_byte(insert, ',');
        buf_append_slice(insert, buf_slice(&copier->tuple));
    }
    if (insert->len >= INSERT_BYTES || copier->digest.rows % FETCH_ROWS == 0) flush_insert(copier);
}

static enum status fetch_batch(struct table_copier *copier, struct connection *connection,
                               const struct sql_client_handler *handler) {
    struct buf messages = BUF_INIT;
    struct error failure;
    enum status status;
    if (copier->digest.rows == 0) {
        const char *query = arena_printf(&copier->arena, "SELECT * FROM %s", copier->table);
        pg_send_parse(&messages, "", slice_of_string(query), NULL, 0);
        pg_send_bind(&messages, "scan", "", NULL, 0, PG_TEXT);
    }
    pg_send_execute(&messages, "scan", FETCH_ROWS);
    pg_send_sync(&messages);
    sql_client_send(connection->client, buf_slice(&messages), handler, copier);
    buf_deinit(&messages);
    while ((status = sql_client_look(connection->client, &failure)) == STATUS_WOULD_BLOCK) {
        if (*copier->interrupted) return error_set(&copier->error, STATUS_CANCELLED, "interrupted");
        cli_pause(connection->node->env, NS_PER_MS);
    }
    if (status != STATUS_OK && copier->error.status == STATUS_OK) copier->error = failure;
    return copier->error.status;
}

/* Passes every row to the handler, which must add it to copier->digest. */
static enum status scan_table(struct table_copier *copier, struct connection *connection,
                              const struct sql_client_handler *handler) {
    copier->digest = (struct table_digest){0};
    TRY(execute(copier, connection, SLICE_LITERAL("BEGIN")));
    enum status status = STATUS_OK;
    cli_progress_begin(connection->node->env, "reading a table", NULL, NULL);
    for (uint64_t requested = 0; status == STATUS_OK && copier->digest.rows == requested;
         requested += FETCH_ROWS) {
        cli_progress_set("%s %" PRIu64 " rows",
                         connection == &copier->source ? "copied" : "verified", requested);
        status = fetch_batch(copier, connection, handler);
    }
    cli_progress_end();
    TRY(status);
    return execute(copier, connection, SLICE_LITERAL("ROLLBACK"));
}

static enum status copy_table(struct table_copier *copier, const char *table) {
    static const struct sql_client_handler copying = {.row = insert_row, .message = keep_error};
    static const struct sql_client_handler verifying = {.row = digest_row, .message = keep_error};
    copier->table = arena_printf(&copier->arena, "public.%s", identifier(copier, table));
    TRY(create_table(copier, table));
    TRY(scan_table(copier, &copier->source, &copying));
    flush_insert(copier);
    struct table_digest old = copier->digest;
    TRY(scan_table(copier, &copier->target, &verifying));
    if (old.rows != copier->digest.rows || old.checksum != copier->digest.checksum)
        return error_set(&copier->error, STATUS_CORRUPT,
                         "the %" PRIu64 " rows read back differ from the %" PRIu64 " rows copied",
                         copier->digest.rows, old.rows);
    printf("%s: %" PRIu64 " row%s copied and verified\n", copier->table, old.rows,
           old.rows == 1 ? "" : "s");
    fflush(stdout);
    return STATUS_OK;
}

static enum status copy_tables(struct table_copier *copier) {
    struct text_rows tables;
    TRY(describe(copier, "SHOW TABLES", &tables));
    for (size_t i = 0; i < tables.count; i++)
        claim_name(copier, tables.items[i].cells[TABLE_NAME]);
    for (size_t i = 0; i < tables.count; i++)
        if (copy_table(copier, tables.items[i].cells[TABLE_NAME]) != STATUS_OK)
            return error_prefix(&copier->error, "table %s", copier->table);
    return STATUS_OK;
}

static enum status connection_open(struct connection *connection, uint16_t port,
                                   struct error *error) {
    connection->node = cli_connection_of_dir(&(struct cli_dir){.port = port, .nodes = 1});
    return cli_connect_sql(connection->node, connection->node->target.candidates.items,
                           &(struct cli_sql_login){.timeout_ns = CONNECT_TIMEOUT_NS},
                           &connection->client, error);
}

static void connection_close(struct connection *connection) {
    if (connection->client) sql_client_close(connection->client);
    cli_connection_close(connection->node);
}

enum status migrate_tables(uint16_t old_port, uint16_t new_port,
                           const volatile sig_atomic_t *interrupted, struct error *error) {
    struct table_copier copier = {.interrupted = interrupted};
    arena_init(&copier.arena, 0);
    enum status status = connection_open(&copier.source, old_port, &copier.error);
    if (status == STATUS_OK) status = connection_open(&copier.target, new_port, &copier.error);
    if (status == STATUS_OK) status = copy_tables(&copier);
    *error = copier.error;
    connection_close(&copier.source);
    connection_close(&copier.target);
    buf_deinit(&copier.tuple);
    buf_deinit(&copier.insert);
    arena_deinit(&copier.arena);
    return status;
}
