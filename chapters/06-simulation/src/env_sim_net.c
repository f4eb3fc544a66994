/* env_sim_net.c - connections between machines: segments that take time, arrive in order, and are
 * held behind a cut. A transport of streams (env_impl.h), as TCP is on the real machine.
 *
 * Each end of a connection has a window: what was sent to it and not yet taken by its owner is
 * bounded, so that a reader that pauses is felt by its writer. */
#include <string.h>

#include "codec.h"
#include "env_sim_impl.h"
#include "mem.h"
#include "probe.h"

enum { WINDOW_BYTES = 256 * 1024, QUEUE_MS = 10, FINISH_TIMEOUT_S = 5 };

struct sim_listener {
    struct listener base;
    uint16_t port;
    void (*on_accept)(void *arg, struct stream *stream);
    void *arg;
    struct sim_listener *next;
};

struct sim_end {
    struct sim_machine *machine;
    struct sim_stream *stream; /* NULL: gone, or not there yet */
    uint64_t last_arrival_ns;  /* of what was sent to it: order */
    size_t in_network;         /* sent to it, not yet taken by the owner */
    struct buf received;       /* arrived, not yet taken */
    bool ended;                /* after that comes the end */
    bool pumping;              /* a SIM_PUMP is under way */
};

/* Lives until both streams and all segments are gone. */
struct connection {
    struct sim_end ends[2]; /* 0: the dialler */
    uint16_t port;
    unsigned references;
    uint64_t blocked_in[2]; /* by receiver: sim->mtu_changes when a segment was too large */
};

/* What the network still has to do with a stream. lib's env_stream.c knows whether it is dialled,
 * open or ended for its owner.
 *
 *   IN_USE     closed by its owner, in order     transport_close   FINISHING
 *   IN_USE     closed at once, or broken         transport_close   RELEASED
 *   FINISHING  everything is sent                write_output      RELEASED
 *   FINISHING  the other side takes too long     on_finish_timeout RELEASED
 *   FINISHING  the other side is gone            on_reset          RELEASED
 *   any        the machine goes off              sim_net_clear     RELEASED */
enum sim_stream_state {
    SIM_STREAM_IN_USE,
    SIM_STREAM_FINISHING, /* its owner has let go; what it holds is still sent, then a FIN */
    SIM_STREAM_RELEASED   /* off its connection: freed at the end of the turn */
};

struct sim_stream {
    struct stream base;
    struct sim_machine *machine;
    struct connection *connection;
    int side;
    enum sim_stream_state state;
    bool is_dirty;             /* in the machine's list of those to be written */
    struct env_timer deadline; /* of the dial, of finishing */
    struct sim_stream *next, *prev, *next_dirty, *next_dead;
};

enum segment_kind { SYN, SYN_ACK, DATA, FIN, RESET, WINDOW };

struct sim_segment {
    struct connection *connection;
    int to; /* side */
    enum segment_kind kind;
    struct buf data;
    uint64_t number, sent_ns;
    struct sim_segment *next; /* held */
};

static const struct stream_ops sim_stream_ops;
static void release(struct sim_stream *stream);

/* ---- segments ------------------------------------------------------------------------------- */

static void unref(struct connection *connection) {
    if (--connection->references > 0) return;
    buf_deinit(&connection->ends[0].received);
    buf_deinit(&connection->ends[1].received);
    mem_free(connection);
}

static void segment_free(struct sim_segment *segment) {
    unref(segment->connection);
    buf_deinit(&segment->data);
    mem_free(segment);
}

static void drop_segment(void *arg) { segment_free(arg); }
static void deliver_segment(void *arg);

static uint64_t delay_of(const struct sim *sim, const struct sim_segment *segment) {
    const struct sim_end *ends = segment->connection->ends;
    return sim->delay_ns[ends[0].machine->id][ends[1].machine->id];
}

/* sim_set_mtu: a lost segment holds up the bytes behind it, but not acknowledgements. */
static bool behind_lost_segment(const struct sim *sim, const struct sim_segment *segment) {
    const struct sim_end *ends = segment->connection->ends, *to = &ends[segment->to];
    size_t mtu_bytes = sim->mtu_bytes[ends[1 - segment->to].machine->id][to->machine->id];
    uint64_t *blocked_in = &segment->connection->blocked_in[segment->to];
    if (mtu_bytes == 0 || (segment->kind != DATA && segment->kind != FIN)) return false;
    if (segment->data.len > mtu_bytes) *blocked_in = sim->mtu_changes;
    return *blocked_in == sim->mtu_changes;
}

static bool behind_cut(const struct sim *sim, const struct sim_segment *segment) {
    const struct sim_end *ends = segment->connection->ends;
    return sim->cut[ends[1 - segment->to].machine->id][ends[segment->to].machine->id] ||
           behind_lost_segment(sim, segment);
}

/* When a segment arrives that is sent to `end` now. */
static uint64_t draw_arrival(struct sim *sim, struct sim_end *end) {
    uint64_t at_ns = sim->now_ns + sim_draw_latency(sim);
    if (at_ns < end->last_arrival_ns) at_ns = end->last_arrival_ns;
    end->last_arrival_ns = at_ns;
    return at_ns;
}

static void put_on_wire(struct sim *sim, struct sim_segment *segment) {
    struct sim_end *to = &segment->connection->ends[segment->to];
    sim_schedule(sim, (struct sim_event){
                          .at_ns = draw_arrival(sim, to) + delay_of(sim, segment),
                          .kind = SIM_SEGMENT,
                          .machine = to->machine,
                          .detail = checksum64(buf_slice(&segment->data), (uint64_t)segment->kind),
                          .deliver = deliver_segment,
                          .drop = drop_segment,
                          .arg = segment});
}

static void hold(struct sim *sim, struct sim_segment *segment) {
    segment->next = NULL;
    *sim->held_tail = segment;
    sim->held_tail = &segment->next;
}

/* What becomes of a segment: it travels, or a cut is in its way. */
static void pass_on(struct sim *sim, struct sim_segment *segment) {
    if (!behind_cut(sim, segment))
        put_on_wire(sim, segment);
    else if (segment->kind == SYN)
        segment_free(segment); /* the dial times out */
    else
        hold(sim, segment);
}

static void send_segment(struct connection *connection, int to, enum segment_kind kind,
                         struct slice data) {
    struct sim *sim = connection->ends[0].machine->sim;
    if (!connection->ends[1 - to].machine->up) return; /* what a dying node still says */
    struct sim_segment *segment = MEM_NEW(struct sim_segment);
    segment->connection = connection;
    segment->to = to;
    segment->kind = kind;
    segment->number = ++sim->segment_count;
    segment->sent_ns = sim->now_ns;
    if (data.len > 0) buf_append_slice(&segment->data, data);
    connection->references++;
    pass_on(sim, segment);
}

/* Some may be behind another cut still. */
void sim_net_release_held(struct sim *sim) {
    struct sim_segment *held = sim->held;
    sim->held = NULL;
    sim->held_tail = &sim->held;
    while (held) {
        struct sim_segment *next = held->next;
        pass_on(sim, held);
        held = next;
    }
}

void sim_net_drop_held(struct sim *sim) {
    while (sim->held) {
        struct sim_segment *segment = sim->held;
        sim->held = segment->next;
        segment_free(segment);
    }
    sim->held_tail = &sim->held;
}

void sim_retransmit_to(struct sim *sim, uint64_t machine) {
    for (uint64_t id = 1; id <= sim->machine_count; id++) {
        for (struct sim_stream *each = sim->machines[id]->streams; each; each = each->next) {
            const struct sim_end *peer = &each->connection->ends[1 - each->side];
            if (peer->machine == sim->machines[machine] && !peer->stream && peer->in_network > 0)
                send_segment(each->connection, 1 - each->side, DATA, SLICE_EMPTY);
        }
    }
}

static void visit_segment(const struct sim_segment *segment, uint64_t arrives_ns,
                          void (*visit)(void *arg, const struct sim_message *message), void *arg) {
    const struct sim_end *ends = segment->connection->ends;
    if (segment->kind != DATA) return;
    struct sim_message message = {.number = segment->number,
                                  .from = ends[1 - segment->to].machine->id,
                                  .to = ends[segment->to].machine->id,
                                  .sent_ns = segment->sent_ns,
                                  .arrives_ns = arrives_ns,
                                  .size_bytes = segment->data.len,
                                  .data = buf_slice(&segment->data)};
    visit(arg, &message);
}

void sim_each_message(const struct sim *sim,
                      void (*visit)(void *arg, const struct sim_message *message), void *arg) {
    for (size_t i = 0; i < sim->heap_count; i++)
        if (sim->heap[i].kind == SIM_SEGMENT)
            visit_segment(sim->heap[i].arg, sim->heap[i].at_ns, visit, arg);
    for (const struct sim_segment *held = sim->held; held; held = held->next)
        visit_segment(held, 0, visit, arg);
}

/* ---- streams -------------------------------------------------------------------------------- */

static struct sim_stream *stream_new(struct sim_machine *machine, struct connection *connection,
                                     int side) {
    struct sim_stream *stream = MEM_NEW(struct sim_stream);
    stream_init(&stream->base, &sim_stream_ops, &machine->base);
    stream->machine = machine;
    stream->connection = connection;
    stream->side = side;
    connection->references++;
    connection->ends[side].stream = stream;
    stream->next = machine->streams;
    if (stream->next) stream->next->prev = stream;
    machine->streams = stream;
    PROBE_DATA(side ? PROBE_ACCEPT : PROBE_DIAL, &machine->core, stream, connection, 0);
    return stream;
}

/* Out of use: freed at the end of the turn, when no call of its owner is under way. */
static void release(struct sim_stream *stream) {
    if (stream->state == SIM_STREAM_RELEASED) return;
    stream->state = SIM_STREAM_RELEASED;
    struct sim_machine *machine = stream->machine;
    env_timer_stop(&stream->deadline);
    stream->connection->ends[stream->side].stream = NULL;
    if (stream->prev)
        stream->prev->next = stream->next;
    else
        machine->streams = stream->next;
    if (stream->next) stream->next->prev = stream->prev;
    stream->next_dead = machine->dead;
    machine->dead = stream;
    sim_wake(machine);
}

static void mark_dirty(struct sim_stream *stream) {
    if (stream->is_dirty || stream->state == SIM_STREAM_RELEASED) return;
    stream->is_dirty = true;
    stream->next_dirty = stream->machine->dirty;
    stream->machine->dirty = stream;
    sim_wake(stream->machine);
}

/* sim_set_bandwidth: like TCP, a connection keeps only a short queue at a slow link. */
static size_t window_of(const struct sim_machine *sender) {
    uint64_t bytes = sender->bytes_per_s * QUEUE_MS / 1000 + 1;
    return sender->bytes_per_s == 0 || bytes > WINDOW_BYTES ? WINDOW_BYTES : (size_t)bytes;
}

static void occupy_link(struct sim_machine *sender, struct sim_end *to, size_t len) {
    if (sender->bytes_per_s == 0) return;
    if (sender->link_free_ns < sender->sim->now_ns) sender->link_free_ns = sender->sim->now_ns;
    sender->link_free_ns += len * NS_PER_S / sender->bytes_per_s;
    if (to->last_arrival_ns < sender->link_free_ns) to->last_arrival_ns = sender->link_free_ns;
}

static void write_output(struct sim_stream *stream) {
    struct connection *connection = stream->connection;
    struct sim_end *peer = &connection->ends[1 - stream->side];
    struct buf *output = &stream->base.output;
    size_t window = window_of(stream->machine);
    size_t room = peer->in_network < window ? window - peer->in_network : 0;
    size_t len = output->len < room ? output->len : room;
    if (len > 0) {
        peer->in_network += len;
        occupy_link(stream->machine, peer, len);
        send_segment(connection, 1 - stream->side, DATA, slice_of(output->data, len));
        buf_consume(output, len);
        stream_sent(&stream->base);
    }
    if (stream->state == SIM_STREAM_FINISHING && output->len == 0) {
        send_segment(connection, 1 - stream->side, FIN, SLICE_EMPTY);
        release(stream);
    }
}

void sim_net_flush(struct sim_machine *machine) {
    while (machine->dirty) {
        struct sim_stream *stream = machine->dirty;
        machine->dirty = stream->next_dirty;
        stream->is_dirty = false;
        if (stream->state != SIM_STREAM_RELEASED) write_output(stream);
    }
    while (machine->dead) {
        struct sim_stream *stream = machine->dead;
        machine->dead = stream->next_dead;
        unref(stream->connection);
        stream_deinit(&stream->base);
        mem_free(stream);
    }
}

/* Hands arrived bytes to the owner as long as it reads, then the end. */
static void pump(struct sim_end *end, int side, struct connection *connection) {
    size_t taken = 0;
    connection->references++;
    while (end->stream && end->received.len > taken &&
           (end->stream->base.reading || stream_is_closed(&end->stream->base))) {
        size_t len = end->received.len - taken, space;
        if (!stream_is_closed(&end->stream->base)) {
            uint8_t *to = stream_input_space(&end->stream->base, &space);
            if (len > space) len = space;
            memcpy(to, end->received.data + taken, len);
            stream_received(&end->stream->base, len);
        }
        taken += len;
    }
    if (taken > 0) {
        end->in_network -= taken;
        end->machine->busy_until_ns += taken * end->machine->per_byte_ns;
        buf_consume(&end->received, taken);
        send_segment(connection, 1 - side, WINDOW, SLICE_EMPTY);
    }
    if (end->stream && end->ended && end->received.len == 0 &&
        !stream_has_ended(&end->stream->base))
        stream_ended(&end->stream->base, STATUS_CLOSED);
    unref(connection);
}

static void on_pump(void *arg) {
    struct sim_segment *segment = arg;
    struct sim_end *end = &segment->connection->ends[segment->to];
    end->pumping = false;
    pump(end, segment->to, segment->connection);
    segment_free(segment);
}

static void transport_read(struct stream *base, bool on) {
    struct sim_stream *stream = (struct sim_stream *)base;
    struct sim_end *end = &stream->connection->ends[stream->side];
    if (!on || end->pumping || (end->received.len == 0 && !end->ended)) return;
    end->pumping = true;
    struct sim_segment *segment = MEM_NEW(struct sim_segment);
    segment->connection = stream->connection;
    segment->connection->references++;
    segment->to = stream->side;
    sim_schedule(stream->machine->sim, (struct sim_event){.at_ns = stream->machine->sim->now_ns,
                                                          .kind = SIM_PUMP,
                                                          .machine = stream->machine,
                                                          .boot = stream->machine->boot,
                                                          .deliver = on_pump,
                                                          .drop = drop_segment,
                                                          .arg = segment});
}

static void transport_flush(struct stream *base) { mark_dirty((struct sim_stream *)base); }

static void reset_and_release(struct sim_stream *stream) {
    if (stream->state == SIM_STREAM_RELEASED) return;
    send_segment(stream->connection, 1 - stream->side, RESET, SLICE_EMPTY);
    release(stream);
}

static void on_finish_timeout(void *arg) { reset_and_release(arg); }

static void transport_close(struct stream *base, bool at_once) {
    struct sim_stream *stream = (struct sim_stream *)base;
    bool broken = stream_has_ended(base) && base->end_reason != STATUS_CLOSED;
    if (broken)
        release(stream);
    else if (at_once)
        reset_and_release(stream);
    else {
        stream->state = SIM_STREAM_FINISHING;
        env_timer_init(&stream->deadline, on_finish_timeout, stream);
        env_timer_start(&stream->machine->base, &stream->deadline,
                        env_now_ns(&stream->machine->base) + FINISH_TIMEOUT_S * NS_PER_S);
        mark_dirty(stream);
    }
}

static const struct stream_ops sim_stream_ops = {
    .read = transport_read, .flush = transport_flush, .close = transport_close};

/* ---- what arrives --------------------------------------------------------------------------- */

static uint16_t take_port(struct sim_machine *machine) {
    if (machine->next_port < SIM_FIRST_FREE_PORT) machine->next_port = SIM_FIRST_FREE_PORT;
    return machine->next_port++;
}

static struct sim_listener *find_listener(const struct sim_machine *machine, uint16_t port) {
    struct sim_listener *listener = machine->listeners;
    while (listener && listener->port != port)
        listener = listener->next;
    return listener;
}

static void on_syn(struct connection *connection) {
    struct sim_machine *machine = connection->ends[1].machine;
    struct sim_listener *listener = find_listener(machine, connection->port);
    if (!listener) {
        send_segment(connection, 0, RESET, SLICE_EMPTY);
        return;
    }
    struct sim_stream *stream = stream_new(machine, connection, 1);
    stream_set_peer(&stream->base, connection->ends[0].machine->address, take_port(machine));
    send_segment(connection, 0, SYN_ACK, SLICE_EMPTY);
    listener->on_accept(listener->arg, &stream->base);
    if (!stream_is_closed(&stream->base)) stream_opened(&stream->base, false);
}

static void on_reset(struct sim_end *end) {
    struct sim_stream *stream = end->stream;
    if (stream_is_closed(&stream->base))
        release(stream);
    else
        stream_ended(&stream->base,
                     stream->base.state == STREAM_DIALLING ? STATUS_UNAVAILABLE : STATUS_IO);
}

static void deliver_to_stream(struct sim_segment *segment, struct sim_end *end) {
    switch (segment->kind) {
    case SYN:
        break;
    case SYN_ACK:
        if (stream_has_ended(&end->stream->base)) break; /* the dial was given up */
        env_timer_stop(&end->stream->deadline);
        stream_opened(&end->stream->base, true);
        break;
    case DATA:
        buf_append_slice(&end->received, buf_slice(&segment->data));
        pump(end, segment->to, segment->connection);
        break;
    case FIN:
        end->ended = true;
        pump(end, segment->to, segment->connection);
        break;
    case RESET:
        on_reset(end);
        break;
    case WINDOW:
        if (end->stream->base.output.len > 0) mark_dirty(end->stream);
        break;
    }
}

/* A segment for a stream that is no more is answered by a reset. */
static void deliver_segment(void *arg) {
    struct sim_segment *segment = arg;
    struct connection *connection = segment->connection;
    struct sim_end *end = &connection->ends[segment->to];
    if (segment->kind == SYN)
        on_syn(connection);
    else if (end->stream)
        deliver_to_stream(segment, end);
    else if (segment->kind == DATA || segment->kind == SYN_ACK)
        send_segment(connection, 1 - segment->to, RESET, SLICE_EMPTY);
    segment_free(segment);
}

/* ---- listening and dialling ----------------------------------------------------------------- */

enum status sim_listen(struct env *env, const char *host, uint16_t port,
                       void (*on_accept)(void *arg, struct stream *stream), void *arg,
                       struct listener **out, struct error *error) {
    (void)host; /* a machine has one address */
    struct sim_machine *machine = sim_machine_of(env);
    while (port == 0) {
        uint16_t free_port = take_port(machine);
        if (!find_listener(machine, free_port)) port = free_port;
    }
    if (find_listener(machine, port))
        return error_set(error, STATUS_IN_USE, "port %u is in use by another process",
                         (unsigned)port);
    struct sim_listener *listener = MEM_NEW(struct sim_listener);
    *listener = (struct sim_listener){{env}, port, on_accept, arg, machine->listeners};
    machine->listeners = listener;
    *out = &listener->base;
    return STATUS_OK;
}

uint16_t sim_listener_port(const struct listener *listener) {
    return ((const struct sim_listener *)listener)->port;
}

void sim_listener_close(struct listener *base) {
    struct sim_listener **at = &sim_machine_of(base->env)->listeners;
    while (&(*at)->base != base)
        at = &(*at)->next;
    *at = (*at)->next;
    mem_free(base);
}

static void on_dial_timeout(void *arg) {
    struct sim_stream *stream = arg;
    stream_ended(&stream->base, STATUS_DEADLINE);
}

/* The machine that has the address; "localhost" is the dialler itself. NULL: no such machine. */
static struct sim_machine *resolve(struct sim_machine *from, const char *host) {
    if (strcmp(host, "localhost") == 0 || strncmp(host, "127.", 4) == 0) return from;
    for (uint64_t id = 1; id <= from->sim->machine_count; id++)
        if (strcmp(from->sim->machines[id]->address, host) == 0) return from->sim->machines[id];
    return NULL;
}

static void dial_failed(void *arg) {
    struct sim_segment *segment = arg;
    struct sim_end *end = &segment->connection->ends[0];
    if (end->stream && !stream_is_closed(&end->stream->base))
        stream_ended(&end->stream->base, STATUS_UNAVAILABLE);
    segment_free(segment);
}

static void fail_dial(struct sim_stream *stream) {
    struct sim_segment *segment = MEM_NEW(struct sim_segment);
    segment->connection = stream->connection;
    segment->connection->references++;
    struct sim *sim = stream->machine->sim;
    sim_schedule(sim, (struct sim_event){.at_ns = sim->now_ns + sim_draw_latency(sim),
                                         .kind = SIM_DIAL_FAILED,
                                         .machine = stream->machine,
                                         .boot = stream->machine->boot,
                                         .deliver = dial_failed,
                                         .drop = drop_segment,
                                         .arg = segment});
}

struct stream *sim_dial(struct env *env, const char *host, uint16_t port, uint64_t timeout_ns,
                        const struct stream_handler *handler, void *arg) {
    struct sim_machine *machine = sim_machine_of(env), *target = resolve(machine, host);
    struct connection *connection = MEM_NEW(struct connection);
    connection->port = port;
    connection->ends[0].machine = machine;
    connection->ends[1].machine = target ? target : machine;
    struct sim_stream *stream = stream_new(machine, connection, 0);
    stream_set_handler(&stream->base, handler, arg);
    stream_set_peer(&stream->base, host, port);
    env_timer_init(&stream->deadline, on_dial_timeout, stream);
    env_timer_start(env, &stream->deadline, env_deadline_ns(env, timeout_ns));
    if (target)
        send_segment(connection, 1, SYN, SLICE_EMPTY);
    else
        fail_dial(stream);
    return &stream->base;
}

/* ---- going off ------------------------------------------------------------------------------ */

/* Its machine goes off: the other side is told, unless the end is silent. */
static void break_off(struct sim_stream *stream) {
    if (!stream->machine->silent)
        send_segment(stream->connection, 1 - stream->side, RESET, SLICE_EMPTY);
    stream->connection->ends[stream->side].stream = NULL;
}

void sim_net_disconnect(struct sim_machine *machine) {
    for (struct sim_stream *stream = machine->streams; stream; stream = stream->next)
        break_off(stream);
}

void sim_net_clear(struct sim_machine *machine) {
    while (machine->listeners)
        sim_listener_close(&machine->listeners->base);
    while (machine->streams)
        release(machine->streams);
    for (struct sim_stream *stream = machine->dirty; stream; stream = stream->next_dirty)
        stream->is_dirty = false;
    machine->dirty = NULL;
    sim_net_flush(machine);
}
