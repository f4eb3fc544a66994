/* test_env_tcp.c - how long a real connection waits for a peer that is slow or silent. */
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include "env_uv.h"
#include "harness.h"

static struct env *env;
static struct stream *server, *client;
static size_t received_bytes;

static void stop(void *arg) {
    (void)arg;
    env_stop(env);
}

static void on_open(void *arg, struct stream *stream) {
    client = stream;
    if (server != NULL) stop(arg);
}

static void on_input(void *arg, struct stream *stream) {
    (void)arg;
    received_bytes += stream_input(stream).len;
    stream_consume(stream, stream_input(stream).len);
}

static void on_close(void *arg, struct stream *stream, enum status reason) {
    (void)stream, (void)reason;
    stop(arg);
}

static const struct stream_handler handler = {
    .on_open = on_open, .on_input = on_input, .on_close = on_close};

static void on_accept(void *arg, struct stream *stream) {
    server = stream;
    stream_set_handler(stream, &handler, NULL);
    if (client != NULL) stop(arg);
}

static void connect_ends(void) {
    struct listener *listener;
    struct error error;
    env = env_uv_new(&(struct log){0});
    assert_ok(env_listen(env, "127.0.0.1", 0, on_accept, NULL, &listener, &error), &error);
    env_dial(env, "127.0.0.1", listener_port(listener), UINT64_MAX, &handler, NULL);
    env_run(env);
}

/* Had the socket been closed, the late input would cause a reset, which discards the answer. */
TEST("1", 0, close_waits_longer_than_five_seconds_for_a_slow_reader) {
    static uint8_t answer[900 * 1000];
    struct env_timer timer;
    connect_ends();
    stream_pause(client);
    stream_write(server, slice_of(answer, sizeof(answer)));
    stream_close(server);
    env_timer_init(&timer, stop, NULL);
    env_timer_start(env, &timer, env_deadline_ns(env, 5100 * NS_PER_MS));
    env_run(env);
    stream_write(client, SLICE_LITERAL("late"));
    stream_resume(client);
    env_run(env);
    assert_int_equal(sizeof(answer), received_bytes);
    env_uv_free(env);
}

static int socket_option(int descriptor, int level, int name) {
    int value = 0;
    (void)getsockopt(descriptor, level, name, &value, &(socklen_t){sizeof(value)});
    return value;
}

TEST("1", 0, keepalive_at_both_ends_outlasts_an_outage_of_four_minutes) {
    int ends = 0;
    connect_ends();
    for (int descriptor = STDERR_FILENO + 1; descriptor < 256; descriptor++) {
        if (!socket_option(descriptor, SOL_SOCKET, SO_KEEPALIVE)) continue;
        int interval_s = socket_option(descriptor, IPPROTO_TCP, TCP_KEEPINTVL);
        int probes = socket_option(descriptor, IPPROTO_TCP, TCP_KEEPCNT);
        assert_in_range(interval_s * (probes - 1), 240, 300);
        ends++;
    }
    assert_int_equal(2, ends);
    env_uv_free(env);
}
