/* pg_copy.c - COPY on the wire (PostgreSQL's manual, 55.2.6): data in either direction while a
 * statement runs. */
#include "mem.h"
#include "pg_connection.h"

/* The script that runs lies in the message in hand: it is put aside while data comes. */
enum status pg_copy_begin(void *arg, bool from, bool binary, size_t column_count) {
    struct pg_connection *connection = arg;
    pg_put_copy_response(&connection->out, from, binary ? PG_BINARY : PG_TEXT,
                         (uint16_t)column_count);
    connection->copy = from ? PG_COPY_IN : PG_COPY_OUT;
    buf_swap(&connection->message, &connection->aside);
    return pg_write_some(connection);
}

void pg_copy_end(void *arg) {
    struct pg_connection *connection = arg;
    connection->copy = PG_NO_COPY;
    buf_swap(&connection->message, &connection->aside);
    buf_deinit(&connection->aside);
}

enum status pg_copy_write(void *arg, struct slice data) {
    struct pg_connection *connection = arg;
    if (data.len == 0) { /* drivers take CopyDone for a complete export */
        pg_put_copy_done(&connection->out);
        return STATUS_OK;
    }
    pg_put_copy_data(&connection->out, data);
    return pg_write_some(connection);
}

static enum status give_up(struct slice body, struct sql_error *error) {
    struct slice reason;
    if (!pg_query_decode(body, &reason)) reason = SLICE_EMPTY;
    (void)sql_error_set(error, SQLSTATE_QUERY_CANCELED, "COPY from stdin failed: %.*s",
                        (int)reason.len, (const char *)reason.data);
    return STATUS_INVALID;
}

enum status pg_copy_read(void *arg, struct slice *data, struct sql_error *error) {
    struct pg_connection *connection = arg;
    struct pg_message message;
    *data = SLICE_EMPTY;
    for (;;) {
        enum status status = pg_read_message(connection, &message, error);
        if (status == STATUS_CLOSED || status == STATUS_CANCELLED)
            return sql_error_from_status(error, status);
        if (status != STATUS_OK) return status;
        switch (message.type) {
        case PG_COPY_DATA:
            *data = message.body;
            if (data->len > 0) return STATUS_OK;
            break;
        case PG_COPY_DONE:
            return STATUS_OK;
        case PG_COPY_FAIL:
            return give_up(message.body, error);
        case PG_FLUSH:
        case PG_SYNC:
            break; /* sent blindly, by a driver that expected no COPY */
        default:
            return sql_error_set(error, SQLSTATE_PROTOCOL_VIOLATION,
                                 "unexpected message type 0x%02X during COPY from stdin",
                                 (unsigned)message.type);
        }
    }
}
