/* test_pg_copy.c - COPY as a client sees it on the wire (PostgreSQL's manual, 55.2.6). */
#include "codec.h"
#include "pg_fixture.h"

struct conversation {
    struct pg_fixture fixture;
    struct pg_peer peer;
    struct buf out;
};

static void begin(struct conversation *c) {
    *c = (struct conversation){0};
    pg_fixture_init(&c->fixture, 0);
    pg_peer_connect(&c->fixture, &c->peer);
    pg_peer_query(&c->peer, "CREATE TABLE t (a int PRIMARY KEY, b text)", "C CREATE TABLE\nZ I\n");
}

static void end(struct conversation *c) {
    pg_peer_deinit(&c->peer);
    buf_deinit(&c->out);
    pg_fixture_deinit(&c->fixture);
}

static void say(struct conversation *c, const char *expected) {
    pg_peer_send(&c->peer, &c->out);
    pg_peer_expect(&c->peer, expected);
}

static void put_message(struct buf *out, char type, struct slice body) {
    buf_append_byte(out, (uint8_t)type);
    put_u32be(out, (uint32_t)body.len + 4);
    buf_append_slice(out, body);
}

#define SQL(text) SLICE_LITERAL(text)

TEST("3", 4, rows_come_in_pieces_of_any_size) {
    struct conversation c;
    const struct slice rows = SQL("1\tone\n2\t\\N\n3\tth\\\nr\\x65e\n4\t\n\\.\nrubbish\n");
    begin(&c);
    for (size_t size = 1; size < 9; size++) {
        pg_send_query(&c.out, SQL("DELETE FROM t; COPY t FROM STDIN; SELECT 1 AS a"));
        for (size_t at = 0; at < rows.len; at += size) {
            size_t len = rows.len - at < size ? rows.len - at : size;
            put_message(&c.out, 'd', slice_of(rows.data + at, len));
        }
        put_message(&c.out, 'c', SLICE_EMPTY);
        say(&c, size == 1 ? "C DELETE 0\nG\nC COPY 4\nT a:23\nD 1\nC SELECT 1\nZ I\n"
                          : "C DELETE 4\nG\nC COPY 4\nT a:23\nD 1\nC SELECT 1\nZ I\n");
    }
    pg_peer_query(&c.peer, "COPY t TO STDOUT",
                  "H\nd 1\tone\nd 2\t\\N\nd 3\tth\\nree\nd 4\t\nc\nC COPY 4\nZ I\n");
    end(&c);
}

static void copy_csv_bytewise(struct conversation *c, const char *rows, const char *expected) {
    pg_send_query(&c->out,
                  SQL("TRUNCATE t; COPY t FROM STDIN CSV HEADER; SELECT length(b) AS n FROM t"));
    for (const char *at = rows; *at != 0; at++)
        put_message(&c->out, 'd', slice_of(at, 1));
    put_message(&c->out, 'c', SLICE_EMPTY);
    say(c, expected);
}

TEST("3", 4, line_ends_may_be_split_between_pieces) {
    const char *loaded = "C TRUNCATE TABLE\nG\nC COPY 2\nT n:23\nD 1\nD 2\nC SELECT 2\nZ I\n";
    struct conversation c;
    begin(&c);
    copy_csv_bytewise(&c, "a,b\r1,x\r2,\"\r\n\"\r", loaded);
    copy_csv_bytewise(&c, "a,b\r\n1,x\r\n2,\"\r\n\"\r\n", loaded);
    copy_csv_bytewise(&c, "a,b\n1,x\r\n2,\"\r\n\"", loaded);
    end(&c);
}

TEST("3", 4, what_follows_a_bad_row_is_dropped) {
    struct conversation c;
    begin(&c);
    pg_send_query(&c.out, SQL("COPY t FROM STDIN"));
    put_message(&c.out, 'd', SQL("1\tx\ntwo\ty\n"));
    put_message(&c.out, 'd', SQL("3\tz\n"));
    put_message(&c.out, 'c', SLICE_EMPTY);
    pg_send_query(&c.out, SQL("SELECT count(*) AS n FROM t"));
    say(&c, "G\nE 22P02 invalid input syntax for type integer: \"two\"\nZ I\n"
            "T n:20\nD 0\nC SELECT 1\nZ I\n");
    end(&c);
}

TEST("3", 4, the_client_may_give_up) {
    struct conversation c;
    begin(&c);
    pg_send_query(&c.out, SQL("COPY t FROM STDIN"));
    put_message(&c.out, 'd', SQL("1\tx\n"));
    put_message(&c.out, 'f', SLICE_LITERAL("no more\0"));
    say(&c, "G\nE 57014 COPY from stdin failed: no more\nZ I\n");
    pg_send_query(&c.out, SQL("COPY t FROM STDIN"));
    pg_send_query(&c.out, SQL("SELECT 1"));
    say(&c, "G\nE 08P01 unexpected message type 0x51 during COPY from stdin\nZ I\n");
    pg_peer_query(&c.peer, "SELECT count(*) AS n FROM t", "T n:20\nD 0\nC SELECT 1\nZ I\n");
    end(&c);
}

TEST("3", 4, in_the_extended_protocol_a_sync_during_the_copy_is_passed_over) {
    struct conversation c;
    begin(&c);
    pg_send_parse(&c.out, "", SQL("COPY t FROM STDIN (FORMAT csv)"), NULL, 0);
    pg_send_bind(&c.out, "", "", NULL, 0, PG_TEXT);
    pg_send_describe(&c.out, 'P', "");
    pg_send_execute(&c.out, "", 0);
    pg_send_sync(&c.out);
    put_message(&c.out, 'd', SQL("1,\"a\nb\"\r\n2,\r\n"));
    put_message(&c.out, 'c', SLICE_EMPTY);
    pg_send_sync(&c.out);
    say(&c, "1\n2\nn\nG\nC COPY 2\nZ I\n");
    pg_peer_query(&c.peer, "COPY t TO STDOUT CSV", "H\nd 1,\"a\nb\"\nd 2,\nc\nC COPY 2\nZ I\n");
    end(&c);
}

TEST("3", 4, binary_rows_come_back_as_they_went) {
    struct conversation c;
    begin(&c);
    const struct slice file = SLICE_LITERAL("PGCOPY\n\377\r\n\0\0\0\0\0\0\0\0\0"
                                            "\0\2\0\0\0\4\0\0\0\7\0\0\0\1x"
                                            "\0\2\0\0\0\4\0\0\0\10\377\377\377\377\377\377");
    for (size_t size = 3; size < 60; size += 9) {
        pg_send_query(&c.out, SQL("DELETE FROM t; COPY t FROM STDIN BINARY"));
        for (size_t at = 0; at < file.len; at += size) {
            size_t len = file.len - at < size ? file.len - at : size;
            put_message(&c.out, 'd', slice_of(file.data + at, len));
        }
        put_message(&c.out, 'c', SLICE_EMPTY);
        say(&c, size == 3 ? "C DELETE 0\nG\nC COPY 2\nZ I\n" : "C DELETE 2\nG\nC COPY 2\nZ I\n");
    }
    pg_peer_query(&c.peer, "SELECT * FROM t", "T a:23 b:25\nD 7|x\nD 8|NULL\nC SELECT 2\nZ I\n");
    pg_send_query(&c.out, SQL("COPY t FROM STDIN BINARY"));
    put_message(&c.out, 'd', slice_of(file.data, file.len - 9));
    put_message(&c.out, 'c', SLICE_EMPTY);
    say(&c, "G\nE 22P04 unexpected EOF in COPY data\nZ I\n");
    end(&c);
}

static bool has_begun(void *arg) { return ((struct pg_peer *)arg)->transcript.len > 0; }

TEST("3", 4, a_cancel_request_ends_a_copy_that_waits_for_data) {
    struct conversation c;
    struct pg_peer canceller;
    begin(&c);
    pg_send_query(&c.out, SQL("COPY t FROM STDIN"));
    put_message(&c.out, 'd', SQL("1\tx\n"));
    pg_peer_send(&c.peer, &c.out);
    pg_fixture_run(&c.fixture, has_begun, &c.peer);
    pg_peer_dial(&c.fixture, &canceller);
    pg_send_cancel(&c.out, c.peer.pid, c.peer.key);
    pg_peer_send(&canceller, &c.out);
    pg_fixture_run(&c.fixture, pg_peer_closed, &canceller);
    pg_peer_expect(&c.peer, "G\nE 57014 canceling statement due to user request\nZ I\n");
    pg_peer_deinit(&canceller);
    end(&c);
}

static bool is_ready(void *arg) { return ((struct pg_peer *)arg)->ready_count > 0; }

/* The two sessions alternate at each request to the store, so each additional read moves the cancel
 * to a later point: into a COMMIT, and into the start of the second COPY. */
TEST("3", 4, one_cancel_ends_a_script_wherever_it_arrives) {
    for (int reads = 0; reads < 16; reads++) {
        struct conversation c;
        struct pg_peer canceller;
        begin(&c);
        pg_peer_connect(&c.fixture, &canceller);
        pg_peer_query(&canceller, "CREATE TABLE u (a int PRIMARY KEY)", "C CREATE TABLE\nZ I\n");
        pg_send_query(&c.out, SQL("BEGIN; COPY t FROM STDIN; COMMIT; SELECT b FROM t WHERE a = 1;"
                                  "BEGIN; INSERT INTO t VALUES (2); COMMIT; COPY u FROM STDIN"));
        pg_peer_send(&c.peer, &c.out);
        pg_fixture_run(&c.fixture, has_begun, &c.peer);

        put_message(&c.out, 'd', SQL("1\tx\n"));
        put_message(&c.out, 'c', SLICE_EMPTY);
        pg_peer_send(&c.peer, &c.out);
        struct buf script = BUF_INIT;
        for (int i = 0; i < reads; i++)
            buf_append_string(&script, "SELECT a FROM u WHERE a = 1;");
        buf_printf(&script, "SELECT pg_cancel_backend(%u)", c.peer.pid);
        pg_send_query(&c.out, buf_slice(&script));
        pg_peer_send(&canceller, &c.out);
        pg_fixture_run(&c.fixture, is_ready, &c.peer);

        buf_append_byte(&c.peer.transcript, 0);
        assert_non_null(strstr((const char *)c.peer.transcript.data, "E 57014"));
        buf_deinit(&script);
        pg_peer_deinit(&canceller);
        end(&c);
    }
}
