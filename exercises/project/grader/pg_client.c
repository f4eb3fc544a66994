/* pg_client.c - decodes the server's messages, and turns the answer to a query into text. */
#include "pg_client.h"

#include <ctype.h>
#include <strings.h>

#include "codec.h"

enum { MESSAGE_BYTES_MAX = 512 * 1024, COLUMNS_MAX = 64, OID_INT8 = 20, OID_TEXT = 25 };

/* A request and the part of its answer that has been read. */
struct exchange {
    struct pg_client *pg;
    const char *request; /* as a message shows it */
    const char *types;   /* of the messages so far */
    char type;           /* of the latest, whose unread part is `body` */
    struct reader body;
    struct pg_reply reply;
    uint32_t oids[COLUMNS_MAX];
    size_t column_count, row_count;
};

struct pg_client *pg_client_new(struct client *client) {
    client->is_binary = true;
    client->timeout_ms = TRANSACTION_TIMEOUT_MS;
    return mem_dup(&(struct pg_client){.client = client}, sizeof(struct pg_client));
}

void pg_reconnect(struct pg_client *pg, unsigned node) {
    client_reconnect(pg->client, node);
    pg->status = 0;
}

void pg_send(struct pg_client *pg, char type, struct slice body) {
    struct buf out = BUF_INIT;
    if (type) put_u8(&out, (uint8_t)type);
    put_u32be(&out, (uint32_t)body.len + 4);
    buf_append_slice(&out, body);
    size_t piece = pg->trickles ? 1 : out.len;
    for (size_t at = 0; at < out.len; at += piece) {
        if (at > 0) client_sleep(10);
        if (at > 0 && !pg->client->stream) break;
        client_send_bytes(pg->client, slice_of(out.data + at, piece));
    }
    buf_deinit(&out);
}

void pg_send_code(struct pg_client *pg, uint32_t code) {
    uint8_t body[12] = {0}; /* a CancelRequest also has a process ID and a key */
    store_u32be(body, code);
    pg_send(pg, 0, slice_of(body, code == PG_CANCEL ? 12 : 4));
}

void pg_send_query(struct pg_client *pg, const char *sql) {
    const struct client *client = pg->client;
    client_trace_request(client, sql);
    /* Writing to a closed connection would open a new one, without a startup phase. */
    if (client->stream) pg_send(pg, 'Q', slice_of(sql, strlen(sql) + 1));
}

[[noreturn]] static void reject(const struct exchange *exchange, const char *problem) {
    const struct client *client = exchange->pg->client;
    grader_fail(FAILURE_WRONG_REPLY, client->topic,
                "Client %u sent %s to node %u, and %s. Message types received:%s.", client->id,
                exchange->request, client->node, problem,
                *exchange->types ? exchange->types : " none");
}

static const char *show_bytes(struct slice bytes) {
    const char *text = "";
    for (size_t i = 0; i < bytes.len && i < 16; i++)
        text = mem_printf("%s %02x", text, bytes.data[i]);
    return text;
}

/* False if the connection has ended or is silent. */
static bool next_message(struct exchange *exchange) {
    struct client *client = exchange->pg->client;
    if (!client_await_bytes(client, 5)) return false;
    char type = (char)client->input.data[0];
    uint32_t len = load_u32be(client->input.data + 1);
    if (!type || !strchr("RSKZTDCIEN", type) || len < 4 || len > MESSAGE_BYTES_MAX)
        reject(exchange, mem_printf("got bytes that do not begin a message. They are%s. A length "
                                    "is big-endian, and counts itself but not the type",
                                    show_bytes(buf_slice(&client->input))));
    if (!client_await_bytes(client, 1 + len)) return false;
    exchange->type = type;
    exchange->body = reader_of(slice_of(mem_dup(client->input.data + 1, len), len));
    get_u32be(&exchange->body);
    buf_consume(&client->input, 1 + len);
    if (type != 'D' || exchange->row_count < 3)
        exchange->types = mem_printf("%s %c", exchange->types, type);
    return true;
}

static void end_message(const struct exchange *exchange) {
    if (reader_done(&exchange->body)) return;
    reject(exchange, mem_printf("got a message '%c' whose fields %s. A length counts itself but "
                                "not the type, and a string ends with a NUL",
                                exchange->type,
                                reader_ok(&exchange->body) ? "end before its length is used up"
                                                           : "do not fit into its length"));
}

static const char *get_string(struct reader *body) {
    struct slice text = get_cstring(body);
    return text.len > 0 ? (const char *)text.data : "";
}

static void read_error(struct exchange *exchange) {
    const char *severity = NULL, *code = NULL;
    for (uint8_t field; (field = get_u8(&exchange->body)) != 0;) {
        const char *value = get_string(&exchange->body);
        if (field == 'S') severity = value;
        if (field == 'C') code = value;
        if (field == 'M') exchange->reply.message = value;
    }
    end_message(exchange);
    if (!severity || !code || !exchange->reply.message)
        reject(exchange, "got an ErrorResponse that lacks one of the fields S, C and M");
    if (strlen(code) != 5 || strspn(code, "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ") != 5)
        reject(exchange, mem_printf("got the SQLSTATE %s, which is not five digits or capitals",
                                    grader_quote(code)));
    exchange->reply.outcome = mem_printf("error %s", code);
}

static void read_columns(struct exchange *exchange) {
    struct reader *body = &exchange->body;
    const char *columns = "";
    exchange->column_count = get_u16be(body);
    if (exchange->column_count > COLUMNS_MAX)
        reject(exchange, mem_printf("got a RowDescription of %zu columns", exchange->column_count));
    bool is_text = true;
    for (size_t i = 0; i < exchange->column_count; i++) {
        const char *name = get_string(body);
        get_raw(body, 4 + 2); /* the table, and the column's number in it */
        uint32_t oid = exchange->oids[i] = get_u32be(body);
        get_raw(body, 2 + 4); /* the type's size and modifier */
        is_text &= get_u16be(body) == 0;
        const char *type = oid == OID_INT8   ? "int8"
                           : oid == OID_TEXT ? "text"
                                             : mem_printf("type-%" PRIu32, oid);
        columns = mem_printf("%s%s%s %s", columns, i > 0 ? ", " : "", name, type);
    }
    end_message(exchange);
    if (!is_text) reject(exchange, "got a column whose format is not 0, for text");
    exchange->reply.columns = columns;
}

static void append_literal(struct buf *out, struct slice value, bool is_string) {
    if (is_string) buf_append_byte(out, '\'');
    for (size_t i = 0; i < value.len; i++) {
        if (value.data[i] == '\'') buf_append_byte(out, '\'');
        if (value.data[i] == 0)
            buf_append_string(out, "<NUL>");
        else
            buf_append_byte(out, value.data[i]);
    }
    if (is_string) buf_append_byte(out, '\'');
}

static void read_row(struct exchange *exchange) {
    struct buf row = BUF_INIT;
    if (get_u16be(&exchange->body) != exchange->column_count)
        reject(exchange, "got a DataRow with another number of columns than its RowDescription");
    for (size_t i = 0; i < exchange->column_count; i++) {
        uint32_t len = get_u32be(&exchange->body);
        if (i > 0) buf_append_byte(&row, ',');
        if (len == UINT32_MAX)
            buf_append_string(&row, "NULL");
        else
            append_literal(&row, get_raw(&exchange->body, len), exchange->oids[i] == OID_TEXT);
    }
    end_message(exchange);
    buf_append_byte(&row, 0);
    exchange->reply.rows = mem_printf("%s (%s)", exchange->reply.rows, (const char *)row.data);
    exchange->row_count++;
    buf_deinit(&row);
}

static void read_tag(struct exchange *exchange) {
    const char *tag = exchange->reply.outcome = get_string(&exchange->body);
    end_message(exchange);
    if (strncmp(tag, "SELECT", 6) == 0 && !exchange->reply.columns)
        reject(exchange, "got no RowDescription. A SELECT has one even if it finds no rows");
    if (exchange->reply.columns && strcmp(tag, mem_printf("SELECT %zu", exchange->row_count)) != 0)
        reject(exchange,
               mem_printf("got the tag %s after %zu rows", grader_quote(tag), exchange->row_count));
}

/* Any message of an answer but the last. */
static void read_part(struct exchange *exchange) {
    char type = exchange->type;
    if (type == 'N' || type == 'S') return;
    if (exchange->reply.outcome)
        reject(exchange, mem_printf("got a message '%c' after the outcome %s; expected "
                                    "ReadyForQuery",
                                    type, grader_quote(exchange->reply.outcome)));
    if (type == 'T' && !exchange->reply.columns)
        read_columns(exchange);
    else if (type == 'D' && exchange->reply.columns)
        read_row(exchange);
    else if (type == 'C')
        read_tag(exchange);
    else if (type == 'E')
        read_error(exchange);
    else if (type == 'I')
        exchange->reply.outcome = "empty";
    else
        reject(exchange, mem_printf("got a message '%c' out of order", type));
}

static bool is_error(struct pg_reply reply) {
    return reply.outcome && strncmp(reply.outcome, "error ", 6) == 0;
}

static const char *describe(struct pg_reply reply) {
    if (is_error(reply)) return mem_printf("%s %s", reply.outcome, grader_quote(reply.message));
    if (reply.outcome && strcmp(reply.outcome, "empty") == 0) return "EmptyQueryResponse";
    return grader_quote(reply.outcome);
}

static char status_after(char before, const char *sql, struct pg_reply reply) {
    sql += strspn(sql, " \t\r\n");
    if (strncasecmp(sql, "commit", 6) == 0 || strncasecmp(sql, "rollback", 8) == 0) return 'I';
    if (is_error(reply)) return before == 'I' ? 'I' : 'E';
    return before == 'I' && strncasecmp(sql, "begin", 5) == 0 ? 'T' : before;
}

static void read_status(struct exchange *exchange, char expected) {
    char status = (char)get_u8(&exchange->body);
    end_message(exchange);
    if (status != expected)
        reject(exchange, mem_printf("got %s with the transaction status %s; expected \"%c\"",
                                    describe(exchange->reply),
                                    grader_quote(mem_printf("%c", status)), expected));
    exchange->pg->status = status;
}

static void trace_reply(const struct exchange *exchange, const char *kind, const char *text) {
    const struct client *client = exchange->pg->client;
    bool is_reply = strcmp(kind, "reply") == 0;
    if (is_reply) storm_note_progress();
    trace_field("client", "%u", client->id);
    trace_field(is_reply ? "reply" : "failure", "%s", text);
    trace_event(kind, client->node, client->topic,
                mem_printf("client %u, node %u: %s -> %s", client->id, client->node,
                           exchange->request, text));
}

/* A node that is still connected may be slow, but it may not stop in the middle of an answer. */
static void give_up(const struct exchange *exchange) {
    struct client *client = exchange->pg->client;
    /* Faults begin after the time that each test leaves for elections. */
    bool has_faults = cluster_changed_ms() >= TRANSACTION_TIMEOUT_MS;
    if (client->stream && !has_faults && client->input.len > 0)
        reject(exchange, mem_printf("got only a part of a message. It begins with%s",
                                    show_bytes(buf_slice(&client->input))));
    if (client->stream && !has_faults && (exchange->reply.outcome || !exchange->pg->status) &&
        *exchange->types)
        reject(exchange, "got no ReadyForQuery");
    trace_reply(exchange, "unknown", client->stream ? "timeout" : "connection refused or closed");
    pg_reconnect(exchange->pg, client->node);
}

static const struct parameter {
    const char *name, *prefix, *needed;
} parameters[] = {
    {"server_version", "", "psql compares it with its own version"},
    {"client_encoding", "UTF8", "psycopg2 refuses to connect without it"},
    {"DateStyle", "ISO", "psycopg2 otherwise sends a SET statement"},
    {"standard_conforming_strings", "on", "psycopg2 otherwise doubles each backslash"}};

/* Returns the parameter's bit, or 0 if it is not required. */
static unsigned read_parameter(struct exchange *exchange) {
    const char *name = get_string(&exchange->body), *value = get_string(&exchange->body);
    end_message(exchange);
    for (unsigned i = 0; i < ARRAY_LEN(parameters); i++) {
        const char *prefix = parameters[i].prefix;
        if (strcmp(name, parameters[i].name) != 0) continue;
        if (*prefix ? strncmp(value, prefix, strlen(prefix)) != 0 : !isdigit((uint8_t)*value))
            reject(exchange, mem_printf("got %s = %s; expected %s", name, grader_quote(value),
                                        *prefix ? grader_quote(prefix) : "a version number"));
        return 1U << i;
    }
    return 0;
}

bool pg_start(struct pg_client *pg) {
    static const char packet[] = "\0\3\0\0user\0ann\0database\0stones\0application_name\0psql\0";
    struct exchange exchange = {.pg = pg, .request = "a StartupMessage", .types = ""};
    unsigned reported = 0;
    pg_send(pg, 0, slice_of(packet, sizeof(packet)));
    for (bool is_first = true; next_message(&exchange); is_first = false) {
        if (is_first != (exchange.type == 'R') || !strchr("RSKNZ", exchange.type))
            reject(&exchange, mem_printf("got a message '%c' out of order", exchange.type));
        if (is_first && get_u32be(&exchange.body) != 0)
            reject(&exchange, "was asked for a password; expected AuthenticationOk");
        if (is_first) end_message(&exchange);
        if (exchange.type == 'S') reported |= read_parameter(&exchange);
        if (exchange.type != 'Z') continue;
        for (unsigned i = 0; i < ARRAY_LEN(parameters); i++)
            if (!(reported >> i & 1))
                reject(&exchange, mem_printf("got no ParameterStatus for %s; %s",
                                             parameters[i].name, parameters[i].needed));
        exchange.reply.outcome = "ReadyForQuery";
        read_status(&exchange, 'I');
        return true;
    }
    give_up(&exchange);
    return false;
}

struct pg_reply pg_receive(struct pg_client *pg, const char *sql) {
    struct exchange exchange = {
        .pg = pg, .request = grader_quote(sql), .types = "", .reply.rows = "ROWS"};
    while (next_message(&exchange)) {
        if (exchange.type != 'Z') {
            read_part(&exchange);
            continue;
        }
        struct pg_reply reply = exchange.reply;
        if (!reply.outcome)
            reject(&exchange, "got ReadyForQuery without CommandComplete, EmptyQueryResponse or "
                              "ErrorResponse before it");
        /* After 40003 the client disconnects, so the status does not matter. */
        if (!pg_reply_is_unknown(reply))
            read_status(&exchange, status_after(pg->status, sql, reply));
        const char *rows = reply.columns ? mem_printf("%s, ", grader_quote(reply.rows)) : "";
        trace_reply(&exchange, "reply",
                    mem_printf("%s%s, status %c", rows, describe(reply), pg->status));
        if (pg_reply_is_unknown(reply)) pg_reconnect(pg, pg->client->node);
        return reply;
    }
    give_up(&exchange);
    return (struct pg_reply){0};
}

struct pg_reply pg_ask(struct pg_client *pg, const char *sql) {
    if (!pg->status && !pg_start(pg)) return (struct pg_reply){0};
    pg_send_query(pg, sql);
    return pg_receive(pg, sql);
}

struct pg_reply pg_retry(struct pg_client *pg, const char *sql) {
    for (uint64_t began_ms = cluster_now_ms();;) {
        struct pg_reply reply = pg_ask(pg, sql);
        if (!pg_reply_is_unknown(reply) && !pg_reply_is(reply, "error 40001")) return reply;
        pg_reconnect(pg, pg->client->node % cluster_size() + 1);
        transaction_back_off(pg->client, began_ms, mem_printf("run %s", grader_quote(sql)));
    }
}

void pg_expect_refusal(struct pg_client *pg, const char *sent) {
    struct exchange exchange = {.pg = pg, .request = sent, .types = ""};
    if (next_message(&exchange) ? exchange.type != 'E' : pg->client->stream != NULL)
        reject(&exchange, "got neither an ErrorResponse nor a closed connection");
    if (exchange.type == 'E') read_error(&exchange);
    trace_reply(&exchange, "reply", exchange.type ? describe(exchange.reply) : "closed");
    pg_reconnect(pg, pg->client->node);
}

bool pg_reply_is(struct pg_reply reply, const char *outcome) {
    if (strcmp(outcome, "error") == 0)
        return is_error(reply) && strncmp(reply.outcome, "error 40", 8) != 0;
    return reply.outcome && strcmp(reply.outcome, outcome) == 0;
}

bool pg_reply_is_unknown(struct pg_reply reply) {
    return !reply.outcome || pg_reply_is(reply, "error 40003");
}

[[noreturn]] static void mismatch(const struct pg_client *pg, const char *sql, const char *got,
                                  const char *expected) {
    grader_fail(FAILURE_WRONG_REPLY, pg->client->topic,
                "Client %u sent %s to node %u and got %s; expected %s.", pg->client->id,
                grader_quote(sql), pg->client->node, got, expected);
}

void pg_check(struct pg_client *pg, const char *sql, struct pg_reply reply, const char *outcome) {
    if (pg_reply_is(reply, outcome)) return;
    const char *expected = strcmp(outcome, "error") == 0 ? "an error outside class 40"
                           : strncmp(outcome, "error", 5) == 0
                               ? outcome
                               : describe((struct pg_reply){.outcome = outcome});
    if (!reply.outcome)
        grader_fail(FAILURE_NO_PROGRESS, pg->client->topic,
                    "Client %u sent %s to node %u and got no reply; expected %s.", pg->client->id,
                    grader_quote(sql), pg->client->node, expected);
    mismatch(pg, sql, describe(reply), expected);
}

static bool columns_match(const char *got, const char *expected) {
    for (; *expected; expected++) {
        if (*expected != '?') {
            if (*got++ != *expected) return false;
            continue;
        }
        /* The name may contain spaces; the type has four letters. */
        size_t len = strcspn(got, ",");
        got += len > 5 ? len - 5 : 0;
    }
    return !*got;
}

void pg_check_rows(struct pg_client *pg, const char *sql, struct pg_reply reply,
                   const char *columns, const char *rows) {
    if (!reply.columns || is_error(reply)) mismatch(pg, sql, describe(reply), "rows");
    if (!columns_match(reply.columns, columns))
        mismatch(
            pg, sql, mem_printf("the columns (%s)", reply.columns),
            mem_printf("(%s)%s", columns, strchr(columns, '?') ? ", with any name for ?" : ""));
    if (rows) sql_check(pg->client, sql, reply.rows, rows);
}

void pg_expect(struct pg_client *pg, const char *sql, const char *outcome) {
    pg_check(pg, sql, pg_ask(pg, sql), outcome);
}

void pg_expect_rows(struct pg_client *pg, const char *sql, const char *columns, const char *rows) {
    pg_check_rows(pg, sql, pg_ask(pg, sql), columns, rows);
}
