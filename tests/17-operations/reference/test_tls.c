/* test_tls.c - sessions in memory, and streams between two simulated machines. */
#include "certificate.h"
#include "env_sim.h"
#include "harness.h"
#include "mem.h"
#include "tls_stream.h"

enum { YEAR_2020_S = 1577836800, DAY_S = 86400, PORT = 443 };

/* Valid for a day. The first call creates the CA. */
static struct tls_context *issue(const char *user, const char *host, int64_t now_s) {
    static const char *dir;
    if (dir == NULL) dir = harness_memory_tmpdir();
    struct certificate_request request = {.ca_dir = dir, .now_s = now_s - DAY_S};
    struct error error;
    enum status status = certificate_create(&request, &error);
    assert_true(status == STATUS_OK || status == STATUS_EXISTS);
    request = (struct certificate_request){.kind = user ? CERTIFICATE_CLIENT : CERTIFICATE_NODE,
                                           .ca_dir = request.ca_dir,
                                           .user = user,
                                           .hosts = (const char *[]){host, NULL},
                                           .now_s = now_s,
                                           .lifetime_s = DAY_S};
    assert_ok(certificate_create(&request, &error), &error);
    struct certificate_paths paths;
    struct tls_files files = certificate_files(request.ca_dir, request.kind, user, &paths);
    struct tls_context *context;
    assert_ok(tls_context_load(&files, &context, &error), &error);
    return context;
}

/* ---- sessions ------------------------------------------------------------------------------- */

static struct side {
    struct tls_session *session;
    struct stream_security security;
    struct buf sent, received;
} client, server;

static void record(void *sent, struct slice bytes) { buf_append_slice(sent, bytes); }

static void feed(struct side *side, struct slice bytes) {
    uint8_t plaintext[3];
    size_t len;
    while (side->security.failure[0] == '\0' &&
           tls_session_read(side->session, &bytes, plaintext, sizeof(plaintext), &len) == STATUS_OK)
        buf_append(&side->received, plaintext, len);
}

static void deliver_bytewise(struct side *from, struct side *to) {
    for (size_t i = 0; i < from->sent.len; i++)
        feed(to, slice_of(from->sent.data + i, 1));
    buf_clear(&from->sent);
}

/* The sessions outlive their contexts, as they do after a reload. */
static void shake_hands(const char *server_user, const char *host, int64_t client_s,
                        int64_t server_s) {
    struct tls_context *ours = issue("ada", NULL, YEAR_2020_S);
    struct tls_context *theirs = issue(server_user, "*.db.example", YEAR_2020_S);
    client.session =
        tls_session_new(ours, &(struct tls_session_options){host, client_s, &client.security,
                                                            record, &client.sent});
    server.session =
        tls_session_new(theirs, &(struct tls_session_options){NULL, server_s, &server.security,
                                                              record, &server.sent});
    tls_context_free(ours);
    tls_context_free(theirs);
    feed(&client, SLICE_EMPTY);
    while (client.sent.len > 0) {
        deliver_bytewise(&client, &server);
        deliver_bytewise(&server, &client);
    }
}

TEST("0", 0, a_handshake_and_data_may_arrive_byte_by_byte) {
    shake_hands(NULL, "n1.db.example", YEAR_2020_S, YEAR_2020_S);
    assert_int_equal(PEER_NODE, client.security.kind);
    assert_int_equal(PEER_USER, server.security.kind);
    assert_string_equal("ada", server.security.name);
    assert_int_equal(32, client.security.binding_len);
    assert_memory_equal(client.security.binding, server.security.binding, 32);
    assert_ok(tls_session_write(client.session, SLICE_LITERAL("granite")), NULL);
    assert_null(memmem(client.sent.data, client.sent.len, "granite", 7));
    deliver_bytewise(&client, &server);
    assert_slice_equal(SLICE_LITERAL("granite"), buf_slice(&server.received));
}

TEST("0", 0, a_changed_record_is_not_delivered) {
    shake_hands(NULL, "localhost", YEAR_2020_S, YEAR_2020_S);
    assert_ok(tls_session_write(client.session, SLICE_LITERAL("granite")), NULL);
    client.sent.data[6] ^= 1;
    deliver_bytewise(&client, &server);
    assert_int_equal(0, server.received.len);
    assert_true(server.security.failure[0] != '\0');
}

TEST("0", 2, a_wrong_host_is_named) {
    shake_hands(NULL, "node", YEAR_2020_S, YEAR_2020_S);
    assert_string_equal("certificate \"node\": not valid for host \"node\"",
                        client.security.failure);
}

TEST("0", 2, a_user_cannot_act_as_a_server) {
    shake_hands("localhost", "localhost", YEAR_2020_S, YEAR_2020_S);
    assert_false(tls_session_established(client.session));
    assert_non_null(strstr(client.security.failure, "certificate \"localhost\""));
    assert_null(strstr(client.security.failure, "unknown CA"));
}

TEST("0", 1, an_expired_certificate_is_named_at_both_ends) {
    shake_hands(NULL, "::1", YEAR_2020_S, YEAR_2020_S + 2 * DAY_S);
    assert_string_equal("certificate \"ada\": expired on 2020-01-02 00:00:00 UTC",
                        server.security.failure);
    assert_string_equal("the peer rejected our certificate: expired", client.security.failure);
    assert_int_equal(PEER_ANONYMOUS, server.security.kind);
}

TEST("0", 1, a_certificate_from_the_future_is_named) {
    shake_hands(NULL, "127.0.0.1", YEAR_2020_S - DAY_S, YEAR_2020_S);
    assert_string_equal("certificate \"node\": not valid before 2019-12-31 23:00:00 UTC",
                        client.security.failure);
}

TEST("0", 1, an_expired_ca_signs_nothing) {
    struct certificate_request request = {
        .ca_dir = harness_memory_tmpdir(), .now_s = YEAR_2020_S, .lifetime_s = DAY_S};
    struct certificate_paths paths;
    struct certificate_summary summary;
    struct error error;
    assert_ok(certificate_create(&request, &error), &error);
    request.kind = CERTIFICATE_NODE;
    request.now_s = YEAR_2020_S + DAY_S + 1;
    assert_status(STATUS_INVALID, certificate_create(&request, &error));
    assert_non_null(strstr(error.message, "expired on 2020-01-02 00:00:00 UTC"));
    (void)certificate_files(request.ca_dir, request.kind, NULL, &paths);
    assert_status(STATUS_INVALID, certificate_describe(paths.certificate, &summary, &error));
    request.now_s = YEAR_2020_S + DAY_S - 1;
    assert_ok(certificate_create(&request, &error), &error);
}

/* ---- streams -------------------------------------------------------------------------------- */

enum { TOTAL_BYTES = 16 * 1024 * 1024 };

struct transfer {
    struct stream *reader;
    size_t written, read;
    enum status end;
};

static void write_until_full(void *arg, struct stream *stream) {
    struct transfer *transfer = arg;
    uint8_t block[4096];
    for (; transfer->written < TOTAL_BYTES && stream_writable(stream);
         transfer->written += sizeof(block)) {
        memset(block, (uint8_t)(transfer->written / sizeof(block)), sizeof(block));
        stream_write(stream, slice_of(block, sizeof(block)));
    }
    if (transfer->written == TOTAL_BYTES) stream_close(stream);
}

static void read_all(void *arg, struct stream *stream) {
    struct transfer *transfer = arg;
    struct slice input = stream_input(stream);
    for (size_t i = 0; i < input.len; i++, transfer->read++)
        if (input.data[i] != (uint8_t)(transfer->read / 4096)) fail_msg("byte %zu", transfer->read);
    stream_consume(stream, input.len);
}

static void on_end(void *arg, struct stream *stream, enum status reason) {
    (void)stream;
    ((struct transfer *)arg)->end = reason;
}

static enum port_match recognize_any(struct slice first) {
    return first.len >= 8 ? PORT_YES : PORT_NEED_MORE;
}

static void accept_paused(void *arg, struct stream *stream) {
    ((struct transfer *)arg)->reader = stream;
    stream_set_handler(stream, &(struct stream_handler){.on_input = read_all, .on_close = on_end},
                       arg);
    stream_pause(stream);
}

static void run_transfer(bool server_has_tls, struct transfer *transfer) {
    struct sim *sim = sim_new(&(struct sim_options){.seed = 17});
    uint64_t from = sim_add(sim, NULL, NULL), to = sim_add(sim, NULL, NULL);
    struct env *env = sim_env(sim, from);
    struct tls_endpoint endpoint;
    tls_endpoint_init(&endpoint,
                      issue(NULL, sim_address(sim, to), (int64_t)(env_wall_ns(env) / NS_PER_S)));
    struct port_options options = {"", PORT, 1, NS_PER_S};
    struct port *port;
    assert_ok(port_listen(sim_env(sim, to), &options, &port, NULL), NULL);
    if (server_has_tls) tls_endpoint_listen(&endpoint, port);
    port_add(port, &(struct port_protocol){"any", recognize_any, accept_paused, transfer});
    env_set_dialer(env, &endpoint.dialer);
    struct stream_handler writer = {write_until_full, NULL, write_until_full, on_end};
    env_dial_node(env, sim_address(sim, to), PORT, NS_PER_S, &writer, transfer);
    sim_run(sim, NS_PER_S + 10 * NS_PER_US);
    assert_true(transfer->written < TOTAL_BYTES / 4);
    if (server_has_tls)
        stream_resume(transfer->reader);
    else
        stream_set_handler(transfer->reader, &(struct stream_handler){0}, NULL);
    sim_run(sim, 10 * NS_PER_S);
    port_free(port);
    sim_free(sim);
    tls_context_free(endpoint.context);
}

TEST("0", 0, a_paused_reader_stops_the_writer_and_loses_nothing) {
    struct transfer transfer = {0};
    run_transfer(true, &transfer);
    assert_int_equal(TOTAL_BYTES, transfer.read);
    assert_status(STATUS_CLOSED, transfer.end);
}

TEST("0", 0, the_dial_timeout_covers_the_handshake) {
    struct transfer transfer = {0};
    run_transfer(false, &transfer);
    assert_int_equal(0, transfer.written);
    assert_status(STATUS_DEADLINE, transfer.end);
}
