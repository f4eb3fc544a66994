/* test_pg_drain.c - how a server that drains, is cut off or shuts down sends its clients to other
 * nodes (pg_server.h, invariant 8). */
#include "mem.h"
#include "pg_fixture.h"

#define WAY_IN "; to connect anyway, use options='-c cairn.direct=on' or cairn sql --direct"
#define DRAINED "this node is drained"
#define CUT_OFF "this node is cut off from the majority of the cluster"
#define DISMISSED "E FATAL 57P01 terminating connection due to administrator command\nclosed\n"
#define ONE "T ?column?:23\nD 1\nC SELECT 1\nZ I\n"

static struct pg_fixture fixture;
static struct pg_peer client;
static struct buf out;

static void begin(void) {
    pg_fixture_init(&fixture, 0);
    pg_peer_connect(&fixture, &client);
    pg_peer_query(&client, "SELECT 1", ONE);
}

static void end(void) {
    pg_peer_deinit(&client);
    buf_deinit(&out);
    pg_fixture_deinit(&fixture);
}

static bool has_answer(void *arg) {
    const struct pg_peer *peer = arg;
    return peer->ready_count > 0 || peer->stream == NULL;
}

/* `refusal` NULL: the client must be let in. */
static void expect_login(const char *name, const char *value, const char *refusal) {
    struct pg_peer peer;
    pg_peer_dial(&fixture, &peer);
    pg_send_startup(&out, "tester", "test", (const char *[]){name, value, NULL});
    pg_peer_send(&peer, &out);
    pg_fixture_run(&fixture, has_answer, &peer);
    if (refusal != NULL)
        pg_peer_expect(&peer, refusal);
    else
        assert_int_equal(1, peer.ready_count);
    pg_peer_deinit(&peer);
}

TEST("1", 8, a_draining_server_admits_only_direct_clients_until_it_resumes) {
    static const char refusal[] = "E FATAL 57P03 " DRAINED WAY_IN "\nclosed\n";
    begin();
    pg_server_set_draining(fixture.server, true);
    expect_login(NULL, NULL, refusal);
    expect_login("options", "-c cairn.direct=off", refusal);
    expect_login("options", "-c application_name=cairn.direct=on", refusal);
    expect_login("options", "-c cairn.direct=maybe",
                 "E FATAL 22023 parameter \"cairn.direct\" requires a Boolean value\nclosed\n");
    expect_login("options", "-c cairn.direct=on", NULL);
    expect_login("options", "-c work_mem=1MB --Cairn.Direct=true", NULL);
    expect_login("cairn.direct", "1", NULL);
    pg_server_set_draining(fixture.server, false);
    expect_login(NULL, NULL, NULL);
    end();
}

TEST("1", 8, a_draining_server_ends_a_session_at_a_ping_outside_a_transaction) {
    static const char *const pings[] = {"", ";", "SELECT 1", "select 1;", "-- ping"};
    for (size_t i = 0; i < 2 * ARRAY_LEN(pings); i++) {
        struct slice ping = slice_of_string(pings[i / 2]);
        begin();
        pg_server_set_draining(fixture.server, true);
        pg_peer_query(&client, "SELECT 1 + 0", ONE);
        pg_peer_query(&client, "BEGIN", "C BEGIN\nZ T\n");
        pg_peer_query(&client, "SELECT 1", "T ?column?:23\nD 1\nC SELECT 1\nZ T\n");
        pg_peer_query(&client, "COMMIT", "C COMMIT\nZ I\n");
        assert_int_equal(1, pg_server_remaining_sessions(fixture.server));
        if (i % 2 == 0)
            pg_send_query(&out, ping);
        else
            pg_send_parse(&out, "check", ping, NULL, 0);
        pg_peer_send(&client, &out);
        pg_peer_expect(&client, "E FATAL 57P01 " DRAINED "\nclosed\n");
        assert_int_equal(0, pg_server_remaining_sessions(fixture.server));
        end();
    }
}

TEST("1", 8, dismissal_waits_for_a_transaction_and_spares_a_direct_session) {
    struct pg_peer idle, direct;
    begin();
    pg_peer_connect(&fixture, &idle);
    pg_peer_connect(&fixture, &direct);
    pg_peer_query(&direct, "SET cairn.direct = on", "C SET\nZ I\n");
    pg_peer_query(&client, "BEGIN", "C BEGIN\nZ T\n");
    pg_server_set_draining(fixture.server, true);
    assert_int_equal(2, pg_server_remaining_sessions(fixture.server));
    pg_server_dismiss(fixture.server);
    pg_peer_expect(&idle, DISMISSED);
    pg_peer_query(&client, "COMMIT", "C COMMIT\nZ I\n" DISMISSED);
    pg_peer_query(&direct, "SELECT 1", ONE);
    pg_peer_deinit(&idle);
    pg_peer_deinit(&direct);
    end();
}

TEST("1", 8, a_server_that_is_cut_off_ends_an_open_transaction_but_not_a_direct_session) {
    struct pg_peer direct;
    begin();
    pg_peer_connect(&fixture, &direct);
    pg_peer_query(&direct, "SET cairn.direct = on", "C SET\nZ I\n");
    pg_peer_query(&client, "BEGIN", "C BEGIN\nZ T\n");
    pg_server_set_cut_off(fixture.server, true);
    pg_peer_expect(&client, "E FATAL 57P01 " CUT_OFF "\nclosed\n");
    expect_login(NULL, NULL, "E FATAL 57P03 " CUT_OFF WAY_IN "\nclosed\n");
    expect_login("cairn.direct", "on", NULL);
    pg_peer_query(&direct, "SELECT 1", ONE);
    pg_peer_deinit(&direct);
    end();
}

static bool has_received(void *peer) { return ((struct pg_peer *)peer)->received.len > 0; }

TEST("1", 8, a_server_that_shuts_down_answers_the_ssl_request_before_it_refuses) {

    struct pg_peer peer;
    begin();
    pg_server_wind_down(fixture.server, NULL, NULL);
    pg_peer_dial(&fixture, &peer);
    peer.raw = true;
    pg_send_ssl_request(&out);
    pg_peer_send(&peer, &out);
    pg_fixture_run(&fixture, has_received, &peer);
    assert_slice_equal(SLICE_LITERAL("N"), buf_slice(&peer.received));
    buf_clear(&peer.received);
    peer.raw = false;
    pg_send_startup(&out, "tester", "test", (const char *[]){"cairn.direct", "on", NULL});
    pg_peer_send(&peer, &out);
    pg_peer_expect(&peer, "E FATAL 57P03 the database system is shutting down\nclosed\n");
    pg_peer_deinit(&peer);
    end();
}

static bool has_transcript(void *peer) { return ((struct pg_peer *)peer)->transcript.len > 0; }

TEST("1", 7, a_statement_that_a_shutdown_cancels_ends_with_57p01_alone) {
    begin();
    pg_peer_query(&client, "CREATE TABLE t (n int)", "C CREATE TABLE\nZ I\n");
    pg_send_query(&out, SLICE_LITERAL("COPY t FROM STDIN"));
    pg_peer_send(&client, &out);
    pg_fixture_run(&fixture, has_transcript, &client);
    pg_server_shutdown(fixture.server, NULL, NULL);
    pg_peer_expect(&client, "G\n" DISMISSED);
    end();
}
