/* simulated_network.c - a stream that wraps a dialled one, with a delay queue in each direction. */
#include "simulated_network.h"

#include <utlist.h>

#include "env_impl.h"
#include "mem.h"
#include "network_rules.h"

#define RELOAD_INTERVAL_NS (100 * NS_PER_MS)
enum { QUEUE_BYTES_MAX = 16 * 1024 * 1024 };

struct packet {
    uint64_t due_ns;
    struct buf bytes;
    struct packet *prev, *next;
};

struct delayed_stream {
    struct stream base;
    struct simulated_network *network;
    struct stream *inner;   /* NULL once it has ended */
    enum status end_reason; /* of `inner`; reported after the incoming packets */
    uint16_t port;
    struct packet *outgoing, *incoming;
    size_t incoming_bytes;
    struct env_timer timer;
    struct delayed_stream *prev, *next;
};

struct simulated_network {
    struct env_ops ops; /* the env's, with another `dial` */
    const struct env_ops *inner_ops;
    struct env *env;
    const char *path;
    uint16_t own_port;
    struct network_rules *rules;
    bool has_warned;
    struct env_timer reload;
    struct delayed_stream *streams;
};

/* ---- streams -------------------------------------------------------------------------------- */

static bool is_cut(const struct delayed_stream *stream) {
    return stream->network->rules->round_trip_ms[stream->port] == NETWORK_CUT;
}

static void wake_by(struct delayed_stream *stream, uint64_t at_ns) {
    if (!env_timer_started(&stream->timer) || at_ns < stream->timer.deadline_ns)
        env_timer_start(stream->base.env, &stream->timer, at_ns);
}

static void wake(struct delayed_stream *stream) { wake_by(stream, env_now_ns(stream->base.env)); }

static void enqueue(struct delayed_stream *stream, struct packet **queue, struct slice bytes) {
    uint64_t round_trip_ms =
        is_cut(stream) ? 0 : stream->network->rules->round_trip_ms[stream->port];
    struct packet *packet = MEM_NEW(struct packet);
    packet->due_ns = env_deadline_ns(stream->base.env, round_trip_ms * NS_PER_MS / 2);
    buf_append_slice(&packet->bytes, bytes);
    DL_APPEND(*queue, packet);
    wake_by(stream, packet->due_ns);
}

static void dequeue(struct packet **queue) {
    struct packet *packet = *queue;
    DL_DELETE(*queue, packet);
    buf_deinit(&packet->bytes);
    mem_free(packet);
}

/* Sets the timer if the packet has to wait. */
static bool is_due(struct delayed_stream *stream, const struct packet *packet) {
    if (packet->due_ns <= env_now_ns(stream->base.env)) return true;
    wake_by(stream, packet->due_ns);
    return false;
}

static void send_due(struct delayed_stream *stream) {
    while (stream->inner && stream_writable(stream->inner) && stream->outgoing &&
           is_due(stream, stream->outgoing)) {
        stream_write(stream->inner, buf_slice(&stream->outgoing->bytes));
        stream->base.in_flight -= stream->outgoing->bytes.len;
        dequeue(&stream->outgoing);
        stream_sent(&stream->base);
    }
}

static void receive_due(struct delayed_stream *stream) {
    struct stream *base = &stream->base;
    while (base->reading && !stream_is_closed(base) && stream->incoming &&
           is_due(stream, stream->incoming)) {
        struct buf *bytes = &stream->incoming->bytes;
        size_t len;
        uint8_t *space = stream_input_space(base, &len);
        if (len > bytes->len) len = bytes->len;
        memcpy(space, bytes->data, len);
        buf_consume(bytes, len);
        stream->incoming_bytes -= len;
        if (bytes->len == 0) dequeue(&stream->incoming);
        stream_received(base, len);
    }
    if (stream->inner && stream->incoming_bytes < QUEUE_BYTES_MAX) stream_resume(stream->inner);
    if (!stream->inner && !stream->incoming) stream_ended(base, stream->end_reason);
}

static void free_stream(struct delayed_stream *stream) {
    while (stream->outgoing)
        dequeue(&stream->outgoing);
    while (stream->incoming)
        dequeue(&stream->incoming);
    DL_DELETE(stream->network->streams, stream);
    env_timer_stop(&stream->timer);
    stream_deinit(&stream->base);
    mem_free(stream);
}

static void on_timer(void *arg) {
    struct delayed_stream *stream = arg;
    if (stream_is_closed(&stream->base)) {
        free_stream(stream);
    } else if (!is_cut(stream)) {
        send_due(stream);
        receive_due(stream);
    }
}

static void outer_read(struct stream *base, bool on) {
    if (on) wake(CONTAINER_OF(base, struct delayed_stream, base));
}

static void outer_flush(struct stream *base) {
    struct delayed_stream *stream = CONTAINER_OF(base, struct delayed_stream, base);
    enqueue(stream, &stream->outgoing, buf_slice(&base->output));
    base->in_flight += base->output.len;
    buf_clear(&base->output);
}

/* The last bytes go without delay, since the process may be about to exit. */
static void outer_close(struct stream *base, bool at_once) {
    struct delayed_stream *stream = CONTAINER_OF(base, struct delayed_stream, base);
    if (at_once || is_cut(stream) || !stream->inner) {
        stream_abort(stream->inner);
    } else {
        for (const struct packet *packet = stream->outgoing; packet; packet = packet->next)
            stream_write(stream->inner, buf_slice(&packet->bytes));
        stream_close(stream->inner);
    }
    stream->inner = NULL;
    wake(stream);
}

static void on_inner_open(void *arg, struct stream *inner) {
    struct delayed_stream *stream = arg;
    (void)inner;
    stream_opened(&stream->base, true);
}

static void on_inner_input(void *arg, struct stream *inner) {
    struct delayed_stream *stream = arg;
    struct slice input = stream_input(inner);
    enqueue(stream, &stream->incoming, input);
    stream->incoming_bytes += input.len;
    stream_consume(inner, input.len);
    if (stream->incoming_bytes >= QUEUE_BYTES_MAX) stream_pause(inner);
}

static void on_inner_drain(void *arg, struct stream *inner) {
    (void)inner;
    wake(arg);
}

static void on_inner_close(void *arg, struct stream *inner, enum status reason) {
    struct delayed_stream *stream = arg;
    (void)inner;
    stream->inner = NULL;
    stream->end_reason = reason;
    if (reason != STATUS_CLOSED) stream_ended(&stream->base, reason);
    wake(stream);
}

static struct stream *dial(struct env *env, const char *host, uint16_t port, uint64_t timeout_ns,
                           const struct stream_handler *handler, void *arg) {
    static const struct stream_ops ops = {
        .read = outer_read, .flush = outer_flush, .close = outer_close};
    static const struct stream_handler inner_handler = {on_inner_open, on_inner_input,
                                                        on_inner_drain, on_inner_close};
    struct simulated_network *network = CONTAINER_OF(env->ops, struct simulated_network, ops);
    struct delayed_stream *stream = MEM_NEW(struct delayed_stream);
    stream_init(&stream->base, &ops, env);
    stream_set_handler(&stream->base, handler, arg);
    stream_set_peer(&stream->base, host, port);
    stream->network = network;
    stream->port = port;
    env_timer_init(&stream->timer, on_timer, stream);
    DL_APPEND(network->streams, stream);
    stream->inner = network->inner_ops->dial(env, host, port, timeout_ns, &inner_handler, stream);
    return &stream->base;
}

/* ---- rules ---------------------------------------------------------------------------------- */

static enum status load_rules(struct simulated_network *network, struct error *error) {
    char text[SIMULATED_NETWORK_BYTES_MAX + 1];
    struct file *file;
    size_t len;
    TRY(env_file_open(network->env, network->path, FILE_READ, &file, error));
    enum status status = file_read_at(file, 0, text, sizeof(text), &len, error);
    file_close(file);
    TRY(status);
    if (len == sizeof(text))
        return error_set(error, STATUS_TOO_LARGE, "%s exceeds %d bytes", network->path,
                         SIMULATED_NETWORK_BYTES_MAX);
    struct network_rules *rules = mem_alloc(sizeof(*rules));
    unsigned line = network_rules_parse(slice_of(text, len), network->own_port, rules);
    if (line != 0) {
        mem_free(rules);
        return error_set(error, STATUS_INVALID,
                         "%s:%u: expected two ports, then \"cut\" or a round trip of 0 to %d ms",
                         network->path, line, SIMULATED_ROUND_TRIP_MAX_MS);
    }
    mem_free(network->rules);
    network->rules = rules;
    return STATUS_OK;
}

static void reload(void *arg) {
    struct simulated_network *network = arg;
    struct error error;
    bool failed = load_rules(network, &error) != STATUS_OK;
    if (failed && !network->has_warned)
        log_warn(env_log(network->env), "network", "keeping the previous rules: %s", error.message);
    network->has_warned = failed;
    for (struct delayed_stream *stream = network->streams; stream; stream = stream->next)
        wake(stream);
    env_timer_start(network->env, &network->reload,
                    env_deadline_ns(network->env, RELOAD_INTERVAL_NS));
}

enum status simulated_network_install(struct env *env, const char *path, uint16_t own_port,
                                      struct simulated_network **out, struct error *error) {
    struct simulated_network *network = MEM_NEW(struct simulated_network);
    *network = (struct simulated_network){
        .ops = *env->ops, .inner_ops = env->ops, .env = env, .path = path, .own_port = own_port};
    enum status status = load_rules(network, error);
    if (status != STATUS_OK) {
        mem_free(network);
        return status;
    }
    network->ops.dial = dial;
    env->ops = &network->ops;
    env_timer_init(&network->reload, reload, network);
    env_timer_start(env, &network->reload, env_deadline_ns(env, RELOAD_INTERVAL_NS));
    *out = network;
    return STATUS_OK;
}

void simulated_network_remove(struct simulated_network *network) {
    if (network == NULL) return;
    struct delayed_stream *stream, *next;
    DL_FOREACH_SAFE(network->streams, stream, next) { free_stream(stream); }
    network->env->ops = network->inner_ops;
    env_timer_stop(&network->reload);
    mem_free(network->rules);
    mem_free(network);
}
