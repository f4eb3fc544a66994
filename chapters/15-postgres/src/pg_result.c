/* pg_result.c - what a session gives out, as messages: columns, rows, tags, notices. */
#include "mem.h"
#include "pg_connection.h"
#include "sql_catalog.h"
#include "sql_routine.h"

static uint16_t format_of(const struct pg_portal_formats *formats, size_t column) {
    if (!formats) return PG_TEXT;
    return pg_format_at(buf_slice(&formats->codes), formats->count, (uint16_t)column);
}

void pg_describe_columns(struct pg_connection *connection, const struct sql_result_column *columns,
                         size_t count, const struct pg_portal_formats *formats) {
    struct pg_column *described = mem_alloc(count * sizeof *described);
    for (size_t i = 0; i < count; i++) {
        const struct sql_type_info *type = sql_type_info(columns[i].type.type);
        described[i] = (struct pg_column){
            .name = slice_of_string(columns[i].name),
            .table_oid = sql_table_oid(columns[i].table_id),
            .column_number = (uint16_t)columns[i].column_id,
            .type_oid = columns[i].is_record ? SQL_RECORD_OID : sql_type_oid(columns[i].type.type),
            .type_length = type->length_bytes,
            .typmod = columns[i].type.typmod,
            .format = format_of(formats, i),
        };
    }
    pg_put_row_description(&connection->out, described, (uint16_t)count);
    mem_free(described);
}

static enum status on_columns(void *arg, const struct sql_result_column *columns, size_t count) {
    struct pg_connection *connection = arg;
    pg_describe_columns(connection, columns, count, connection->formats);
    return pg_write_some(connection);
}

static bool is_binary(void *arg, size_t column) {
    const struct pg_connection *connection = arg;
    return format_of(connection->formats, column) == PG_BINARY;
}

static void put_row(struct pg_connection *connection, const struct sql_batch *batch, uint32_t row) {
    const struct sql_clock *clock = sql_session_clock(connection->session);
    struct sql_converter *converter = sql_session_converter(connection->session);
    struct buf *out = &connection->out;
    size_t at = pg_row_begin(out, (uint16_t)batch->column_count);
    for (uint32_t i = 0; i < batch->column_count; i++) {
        const struct sql_column *column = &batch->columns[i];
        if (sql_column_is_null(column, row)) {
            pg_row_null(out);
            continue;
        }
        struct sql_datum value = sql_column_get(column, row);
        size_t value_at = pg_value_begin(out);
        size_t start = out->len;
        bool binary = is_binary(connection, i);
        if (binary)
            sql_datum_send_at(clock->pace, &value, out);
        else
            sql_datum_print(&value, clock, out);
        if (converter) pg_encode_value(converter, binary ? value.type : SQL_TEXT, out, start);
        pg_value_end(out, value_at);
    }
    pg_row_end(out, at);
}

static enum status on_rows(void *arg, const struct sql_batch *batch) {
    struct pg_connection *connection = arg;
    for (uint32_t i = 0; i < batch->selection.count; i++) {
        put_row(connection, batch, sql_selected(batch->selection, i));
        TRY(pg_write_some(connection));
    }
    return STATUS_OK;
}

static enum status on_tag(void *arg, const char *tag) {
    struct pg_connection *connection = arg;
    if (tag[0])
        pg_put_command_complete(&connection->out, tag);
    else
        pg_put_empty_query(&connection->out);
    connection->answered_bytes = connection->out.len;
    enum status status = pg_write_some(connection);
    return sql_session_owes_outcome(connection->session) ? STATUS_OK : status; /* invariant 7 */
}

static void on_notice(void *arg, enum sql_notice_severity severity,
                      const struct sql_error *notice) {
    struct pg_connection *connection = arg;
    pg_put_notice(&connection->out, sql_severity_name(severity), notice);
}

static void on_parameter(void *arg, const char *name, const char *value) {
    struct pg_connection *connection = arg;
    if (!connection->started) return;
    if (strcmp(name, "client_encoding") == 0) pg_flush(connection); /* still in the old one */
    pg_put_parameter_status(&connection->out, name, value);
}

static enum status on_notification(void *arg, uint32_t pid, const char *channel,
                                   const char *payload) {
    struct pg_connection *connection = arg;
    struct buf *out = &connection->out;
    put_u8(out, 'A');
    put_u32be(out, (uint32_t)(2 * sizeof(uint32_t) + strlen(channel) + 1 + strlen(payload) + 1));
    put_u32be(out, pid);
    buf_append(out, channel, strlen(channel) + 1);
    buf_append(out, payload, strlen(payload) + 1);
    return pg_write_some(connection);
}

static enum status on_flush(void *connection) { return pg_write_all(connection); }

const struct sql_sink_ops pg_sink = {.columns = on_columns,
                                     .rows = on_rows,
                                     .is_binary = is_binary,
                                     .tag = on_tag,
                                     .flush = on_flush,
                                     .notice = on_notice,
                                     .notification = on_notification,
                                     .parameter = on_parameter,
                                     .terminate = pg_server_terminate,
                                     .interrupt = pg_server_interrupt,
                                     .copy_begin = pg_copy_begin,
                                     .copy_read = pg_copy_read,
                                     .copy_write = pg_copy_write,
                                     .copy_end = pg_copy_end};
