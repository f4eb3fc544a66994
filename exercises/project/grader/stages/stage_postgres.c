/* stage_postgres.c - stage 9: the PostgreSQL protocol, without faults. */
#include "codec.h"
#include "pg_client.h"

#define STONE_COLUMNS "id int8, name text, weight int8"
#define ALL_STONES "ROWS (1,'Granite',12) (2,'tiger''s eye, (raw)',-3) (10,'',12)"

/* A design may release its locks after it has replied. */
enum { SETTLE_MS = 500 };

static struct pg_client *first_client(void) { return pg_client_new(transaction_first_client()); }

static void move_anywhere(struct pg_client *pg) {
    pg_reconnect(pg, cluster_random(1, cluster_size()));
}

static void run(struct pg_client *pg, const char *sql, const char *outcome) {
    pg_expect(pg, sql, outcome);
    client_sleep(SETTLE_MS);
}

static void start(struct pg_client *pg) {
    if (!pg_start(pg))
        grader_fail(FAILURE_NO_PROGRESS, "",
                    "Client %u sent a StartupMessage to node %u, and got no ReadyForQuery.",
                    pg->client->id, pg->client->node);
}

static void ask_for_encryption(struct pg_client *pg, uint32_t code) {
    struct client *client = pg->client;
    pg_send_code(pg, code);
    bool has_reply = client_await_bytes(client, 1);
    client_sleep(20);
    if (!has_reply || client->input.len != 1 || client->input.data[0] != 'N' || !client->stream)
        grader_fail(FAILURE_WRONG_REPLY, "",
                    "Client %u sent %s to node %u and got %zu bytes%s; expected the single byte "
                    "'N', on a connection that stays open.",
                    client->id, code == PG_SSL ? "an SSLRequest" : "a GSSENCRequest", client->node,
                    client->input.len, client->stream ? "" : " and a closed connection");
    buf_clear(&client->input);
}

static void expect_close(struct pg_client *pg, const char *sent) {
    struct client *client = pg->client;
    if (client_await_bytes(client, 1) || client->stream)
        grader_fail(FAILURE_WRONG_REPLY, "",
                    "Client %u sent %s to node %u, which %s; expected a closed connection.",
                    client->id, sent, client->node, client->input.len ? "replied" : "did nothing");
    move_anywhere(pg);
}

static void startup(void) {
    struct pg_client *pg = first_client();
    for (unsigned node = 1; node <= cluster_size(); node++) {
        struct client *text = client_new(node);
        pg_reconnect(pg, node);
        if (node % 4 >= 2) ask_for_encryption(pg, PG_GSS);
        if (node % 2 == 0) ask_for_encryption(pg, PG_SSL);
        start(pg);
        client_expect(text, "GET stone", "NONE");
        pg_expect(pg, "", "empty");
        pg_send(pg, 'X', SLICE_LITERAL(""));
        expect_close(pg, "Terminate");
    }
    pg_send_code(pg, PG_CANCEL);
    expect_close(pg, "a CancelRequest");
    pg_send_code(pg, 2 << 16);
    pg_expect_refusal(pg, "a StartupMessage of version 2");
}

static void send_header(struct pg_client *pg, char type, uint32_t len) {
    uint8_t header[5] = {(uint8_t)type};
    store_u32be(header + 1, len);
    client_send_bytes(pg->client, type ? slice_of(header, 5) : slice_of(header + 1, 4));
}

static void send_invalid_messages(struct pg_client *pg) {
    for (uint32_t len = 0; len < 4; len++) {
        send_header(pg, 0, len);
        client_send_bytes(pg->client, SLICE_LITERAL("\0\3\0\0"));
        pg_expect_refusal(pg, mem_printf("a StartupMessage of length %" PRIu32, len));
        start(pg);
        send_header(pg, 'Q', len);
        pg_expect_refusal(pg, mem_printf("a Query of length %" PRIu32, len));
    }
    for (size_t len = 0; len < 2; len++) {
        start(pg);
        pg_send(pg, 'Q', slice_of(" ", len));
        pg_expect_refusal(pg, "a Query without a NUL");
    }
    start(pg);
    pg_send(pg, '?', slice_of("", 1));
    pg_expect_refusal(pg, "a message of the unknown type '?'");
    start(pg);
    pg_send_query(pg, mem_printf("%*s", PROJECT_LINE_MAX + 1, ""));
    pg_expect_refusal(pg, "a Query of 4,097 bytes");
    /* The node may wait for the rest of these, but it must survive them. */
    for (uint32_t len = INT32_MAX; len >= INT32_MAX; len = len == INT32_MAX ? UINT32_MAX : 0) {
        start(pg);
        trace_format("note", 0, "client 1 begins a Query of length %" PRIu32, len);
        send_header(pg, 'Q', len);
        client_sleep(100);
        pg_reconnect(pg, pg->client->node);
    }
}

/* Disconnects after each byte of a StartupMessage and a Query. */
static void leave_early(struct pg_client *pg) {
    static const char bytes[] = "\0\0\0\20\0\3\0\0user\0a\0\0Q\0\0\0\6 ";
    for (size_t len = 0; len <= sizeof(bytes); len++) {
        trace_format("note", 0, "client 1 connects, sends %zu bytes and disconnects", len);
        client_send_bytes(pg->client, slice_of(bytes, len));
        client_sleep(30);
        pg_reconnect(pg, pg->client->node);
        client_sleep(30);
    }
}

static void framing(void) {
    /* In a header, these lengths have a newline, or a byte that is negative as a char. */
    static const int lengths[] = {0, 5, 123, 250, 251, 2555, PROJECT_LINE_MAX};
    struct pg_client *pg = first_client(), *other = pg_client_new(client_new(pg->client->node));
    trace_event("note", 0, "", "client 1 sends one byte at a time");
    pg->trickles = true;
    ask_for_encryption(pg, PG_SSL);
    start(pg);
    pg_expect(pg, "   ", "empty");
    pg->trickles = false;

    trace_event("note", 0, "", "client 1 stops in the middle of a Query");
    send_header(pg, 'Q', 6);
    pg_expect(other, "", "empty");
    client_send_bytes(pg->client, slice_of(" ", 2));
    pg_check(pg, " ", pg_receive(pg, " "), "empty");

    trace_event("note", 0, "", "client 1 sends queries of spaces without waiting for replies");
    for (size_t i = 0; i < ARRAY_LEN(lengths); i++)
        pg_send_query(pg, mem_printf("%*s", lengths[i], ""));
    for (size_t i = 0; i < ARRAY_LEN(lengths); i++) {
        const char *query = mem_printf("<%d spaces>", lengths[i]);
        pg_check(pg, query, pg_receive(pg, query), "empty");
    }
    pg_reconnect(pg, pg->client->node);
    leave_early(pg);
    send_invalid_messages(pg);
    pg_expect(other, "", "empty");
}

static struct pg_client *create_stones(void) {
    struct pg_client *pg = first_client();
    run(pg, "CREATE TABLE stones (id INT PRIMARY KEY, Name TEXT, weight INT)", "CREATE TABLE");
    run(pg, "INSERT INTO stones VALUES (1, 'Granite', 12)", "INSERT 0 1");
    run(pg, "insert into stones values (2, 'tiger''s eye, (raw)', -3), (10, '', 12);",
        "INSERT 0 2");
    run(pg, "CREATE TABLE boxes (name TEXT PRIMARY KEY, size INT)", "CREATE TABLE");
    return pg;
}

static void rows(void) {
    static const char *const queries[][3] = {
        {"SELECT * FROM stones", STONE_COLUMNS, ALL_STONES},
        {"SELECT * FROM stones WHERE id = 3", STONE_COLUMNS, "ROWS"},
        {"SELECT NAME, stones.id FROM stones WHERE id < 2", "name text, id int8",
         "ROWS ('Granite',1)"},
        {"SELECT weight - 1, '7', 7 FROM stones WHERE id <> 2", "? int8, ? text, ? int8",
         "ROWS (11,'7',7) (11,'7',7)"},
        {"SELECT size + 1, '', name FROM boxes WHERE size = 0", "? int8, ? text, name text",
         "ROWS"},
        {"SELECT * FROM boxes JOIN stones ON size = id", "name text, size int8, " STONE_COLUMNS,
         "ROWS ('12',1,1,'Granite',12)"},
        {"SELECT size FROM boxes WHERE name <> '12'", "size int8",
         "ROWS (9223372036854775807) (-9223372036854775808)"}};
    struct pg_client *pg = create_stones();
    struct client *text = client_new(1);
    text->timeout_ms = TRANSACTION_TIMEOUT_MS;
    sql_expect(text, "SELECT * FROM stones", ALL_STONES);
    sql_expect(text, "INSERT INTO boxes VALUES ('12', 1), ('max', 9223372036854775807)", "OK 2");
    client_sleep(SETTLE_MS);
    run(pg, "INSERT INTO boxes VALUES ('min', -9223372036854775807)", "INSERT 0 1");
    run(pg, "UPDATE boxes SET size = size - 1 WHERE name = 'min'", "UPDATE 1");
    run(pg, "UPDATE boxes SET size = 0 WHERE name = 'red'", "UPDATE 0");
    for (size_t i = 0; i < ARRAY_LEN(queries); i++) {
        move_anywhere(pg);
        pg_expect_rows(pg, queries[i][0], queries[i][1], queries[i][2]);
    }
    const char *insert = "INSERT INTO t VALUES (0)", *all = "ROWS (0)";
    for (unsigned id = 1; id < 400; id++) {
        insert = mem_printf("%s, (%u)", insert, id);
        all = mem_printf("%s (%u)", all, id);
    }
    run(pg, "CREATE TABLE t (id INT PRIMARY KEY)", "CREATE TABLE");
    run(pg, mem_printf("%-*s", PROJECT_LINE_MAX, insert), "INSERT 0 400");
    pg_expect_rows(pg, "SELECT * FROM t", "id int8", all);
}

static const char *random_literal(void) {
    static const char *const pieces[] = {"''", "\\", ",",  "(", ")",  ";",  " ",       "  ",
                                         "%s", "a",  "Ab", "7", "--", "\"", "\xc3\xa9"};
    const char *text = "";
    for (unsigned count = cluster_random(0, 6); count > 0; count--)
        text = mem_printf("%s%s", text, pieces[cluster_random(0, ARRAY_LEN(pieces) - 1)]);
    return mem_printf("'%s'", text);
}

static void strings(void) {
    const char *all = "ROWS", *columns = "id int8, body text";
    struct pg_client *pg = first_client();
    run(pg, " ;\n", "empty");
    run(pg, "\nCREATE TABLE notes (\n\tid INT PRIMARY KEY,\r\n\tbody TEXT\n);", "CREATE TABLE");
    for (unsigned id = 1; id <= 24; id++) {
        const char *literal =
            id > 1 ? random_literal() : mem_printf("'%s'", grader_unique_value(2000));
        run(pg, mem_printf("INSERT INTO notes\nVALUES (%u,\t%s\n)", id, literal), "INSERT 0 1");
        all = mem_printf("%s (%u,%s)", all, id, literal);
        pg_expect_rows(pg, mem_printf("SELECT *\nFROM notes\nWHERE id = %u;", id), columns,
                       mem_printf("ROWS (%u,%s)", id, literal));
    }
    for (unsigned control = 1; control < ' '; control++) {
        const char *row = mem_printf("(%u,'it''s%ca')", 100 + control, (char)control);
        const char *insert = mem_printf("INSERT INTO notes VALUES %s", row);
        struct pg_reply reply = pg_ask(pg, insert);
        if (pg_reply_is(reply, "error")) continue;
        pg_check(pg, insert, reply, "INSERT 0 1");
        client_sleep(SETTLE_MS);
        all = mem_printf("%s %s", all, row);
        pg_expect_rows(pg, mem_printf("SELECT * FROM notes WHERE id = %u", 100 + control), columns,
                       mem_printf("ROWS %s", row));
    }
    cluster_crash_all();
    cluster_start_all();
    move_anywhere(pg);
    pg_check_rows(pg, "SELECT * FROM notes", pg_retry(pg, "SELECT * FROM notes"), columns, all);
}

static void errors(void) {
    static const char *const script[][2] = {
        {"SELECT * FROM pebbles", "error 42P01"},
        {"SELECT * FROM stones JOIN pebbles ON id = id", "error 42P01"},
        {"INSERT INTO pebbles VALUES (1)", "error 42P01"},
        {"SELECT color FROM stones", "error 42703"},
        {"UPDATE boxes SET color = 1", "error 42703"},
        {"SELEC * FROM stones", "error 42601"},
        {"SELECT * FROM stones WHERE", "error 42601"},
        {"SELECT * FROM stones WHERE name = 'open", "error 42601"},
        {"PUT stone granite", "error 42601"},
        {"CREATE TABLE stones (id INT PRIMARY KEY)", "error 42P07"},
        {"INSERT INTO stones VALUES (3, 'slate', 1), (1, 'flint', 1)", "error 23505"},
        {"INSERT INTO stones VALUES (4, 'slate', 1), (4, 'flint', 1)", "error 23505"},
        {"UPDATE stones SET weight = 9223372036854775805 + id", "error 22003"},
        {"SELECT 9223372036854775805 + id FROM stones", "error 22003"},
        {"SELECT name FROM stones JOIN boxes ON id = size", "error"},
        {"SELECT * FROM boxes WHERE size = 'big'", "error"},
        {"INSERT INTO stones VALUES (3, 'slate')", "error"},
        {"CREATE TABLE t (a INT PRIMARY KEY, a INT)", "error"},
        /* In the manner of psql's \d. */
        {"SELECT c.relname as \"Name\",\n  pg_catalog.pg_get_userbyid(c.relowner)\nFROM "
         "pg_catalog.pg_class c\nWHERE c.relname !~ '^pg_'\nORDER BY 1,2;",
         "error"}};
    struct pg_client *pg = create_stones();
    for (size_t i = 0; i < ARRAY_LEN(script); i++) {
        run(pg, script[i][0], script[i][1]);
        pg_expect_rows(pg, "SELECT * FROM stones", STONE_COLUMNS, ALL_STONES);
    }
}

static void transactions(void) {
    static const char *const script[][2] = {
        {"BEGIN", "BEGIN"},
        {"INSERT INTO boxes VALUES ('red', 1)", "INSERT 0 1"},
        {"SELECT * FROM boxes", "SELECT 1"},
        {"COMMIT", "COMMIT"},
        {"begin;", "BEGIN"},
        {"INSERT INTO boxes VALUES ('blue', 2)", "INSERT 0 1"},
        {"Rollback ;", "ROLLBACK"},
        {"SELECT * FROM boxes", "SELECT 1"},
        {"BEGIN", "BEGIN"},
        {"INSERT INTO boxes VALUES ('blue', 2)", "INSERT 0 1"},
        {"INSERT INTO boxes VALUES ('red', 3)", "error 23505"},
        {"INSERT INTO boxes VALUES ('green', 4)", "error 25P02"},
        {"COMMIT", "ROLLBACK"},
        {"SELECT * FROM boxes", "SELECT 1"},
        {"\nbegin  read\nonly;", "BEGIN"},
        {"UPDATE boxes SET size = 9", "error 25006"},
        {"ROLLBACK", "ROLLBACK"},
        {"BEGIN WRITING", "error 42601"},
        {"COMMIT; SELEC", "error 42601"},
        {"BEGIN", "BEGIN"},
        {"INSERT INTO boxes VALUES ('blue', 2)", "INSERT 0 1"}};
    struct pg_client *pg = create_stones();
    for (size_t i = 0; i < ARRAY_LEN(script); i++)
        run(pg, script[i][0], script[i][1]);
    trace_event("note", pg->client->node, "", "client 1 disconnects without COMMIT");
    pg_send(pg, 'X', SLICE_LITERAL(""));
    expect_close(pg, "Terminate");
    pg_check_rows(pg, "SELECT * FROM boxes", pg_retry(pg, "SELECT * FROM boxes"),
                  "name text, size int8", "ROWS ('red',1)");
}

/* What one connection knows about a counter. pg_receive checks the status. */
struct model {
    unsigned committed, seen;
    bool read_only;
};

static void random_statement(struct pg_client *pg, struct model *model) {
    bool is_idle = pg->status == 'I', has_failed = pg->status == 'E';
    unsigned choice = cluster_random(0, 9);
    if (choice <= 1) {
        if (is_idle) model->read_only = cluster_random(0, 3) == 0;
        run(pg, is_idle && model->read_only ? "BEGIN READ ONLY" : "BEGIN",
            has_failed ? "error 25P02" : "BEGIN");
    } else if (choice == 2) {
        run(pg, "commit;", has_failed ? "ROLLBACK" : "COMMIT");
        if (!has_failed) model->committed = model->seen;
    } else if (choice == 3) {
        run(pg, "rollback", "ROLLBACK");
    } else if (choice == 4) {
        run(pg, ";", "empty");
    } else if (choice == 5) {
        run(pg, cluster_random(0, 1) ? "SELEC" : "SELECT * FROM pebbles", "error");
    } else if (choice <= 7) {
        const char *outcome = has_failed ? "error 25P02" : model->read_only ? "error 25006" : NULL;
        run(pg, "UPDATE counter SET n = n + 1", outcome ? outcome : "UPDATE 1");
        model->seen += !outcome;
        if (is_idle) model->committed = model->seen;
    } else if (has_failed) {
        run(pg, "SELECT n FROM counter", "error 25P02");
    } else {
        pg_expect_rows(pg, "SELECT n FROM counter", "n int8", mem_printf("ROWS (%u)", model->seen));
    }
    if (pg->status == 'I') *model = (struct model){model->committed, model->committed, false};
}

static void status(void) {
    struct pg_client *pg = first_client();
    struct model model = {0};
    run(pg, "CREATE TABLE counter (id INT PRIMARY KEY, n INT)", "CREATE TABLE");
    run(pg, "INSERT INTO counter VALUES (1, 0)", "INSERT 0 1");
    for (unsigned i = 0; i < 150; i++)
        random_statement(pg, &model);
}

const struct scenario postgres_scenarios[] = {
    {"pg-startup", 9, 1, startup, "a PostgreSQL client can connect to every node"},
    {"pg-framing", 9, 1, framing, "messages may be split or pipelined; invalid ones are refused"},
    {"pg-rows", 9, 1, rows, "statements get command tags, typed columns and rows"},
    {"pg-strings", 9, 2, strings, "a query may have several lines, and strings are not changed"},
    {"pg-errors", 9, 1, errors, "an error has its SQLSTATE, and the connection stays open"},
    {"pg-transactions", 9, 1, transactions, "an error fails the whole transaction"},
    {"pg-status", 9, 2, status, "every statement works in every transaction status"},
    {"pg-conflicts", 9, 2, scenario_pg_conflicts, "a conflict gets 40001 and has no effect"},
    {"pg-group-down", 9, 2, scenario_pg_group_down,
     "a lost group causes no wrong result and no wrong error"},
    {"pg-outcomes", 9, 3, scenario_pg_outcomes,
     "a commit whose outcome is unknown never gets 40001"},
    {"pg-swarm", 9, 3, scenario_pg_swarm, "what clients are told stays true through all faults"},
    {0}};
