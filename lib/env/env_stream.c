/* env_stream.c - the rules of streams, the same for every transport: when input is announced, when
 * reading pauses, what a hand-over does, when on_drain and on_close come.
 *
 * A transport moves bytes and reports events (env_impl.h); it never calls a handler itself.
 *
 * Pausing does not stop the transport before the read limit: it costs no system calls, memory
 * stays bounded, and the end of the stream is still noticed. */
#include <assert.h>
#include <stdio.h>

#include "env_impl.h"
#include "env_stream_queue.h"
#include "mem.h"
#include "probe.h"

enum {
    INPUT_FIRST_CAPACITY = 16 * 1024,
    INPUT_BULK_CAPACITY = 128 * 1024,
    INPUT_ANNOUNCED_MAX = 128 * 1024 * 1024, /* a higher read limit just means "no limit" */
    REFILL_BYTES = STREAM_HIGH_WATERMARK,
    INPUT_MIN_SPACE = 4 * 1024,
    KEPT_CAPACITY = 512 * 1024 /* a buffer that grew beyond this is given back when empty */
};

static void on_task(void *arg);

static size_t unread(const struct stream *stream) {
    return stream->input_end - stream->input_start;
}

/* ---- the node's unread input ---------------------------------------------------------------- */

static void count_received(struct stream *stream, size_t len) {
    struct env_core *core = stream->env->core;
    stream->input_end += len;
    core->unread_bytes += len;
    if (!stream->place.among) (void)places_take(&core->readers, &stream->place, SIZE_MAX);
}

static void count_consumed(struct stream *stream, size_t len) {
    struct env_core *core = stream->env->core;
    stream->input_start += len;
    core->unread_bytes -= len;
    place_leave(&stream->place);
    if (unread(stream) > 0) (void)places_take(&core->readers, &stream->place, SIZE_MAX);
}

static void drop_input(struct stream *stream) { count_consumed(stream, unread(stream)); }

/* Some stream holds at least the average, so that one is always found. */
static void keep_within_unread_limit(struct env_core *core) {
    while (core->unread_bytes > core->unread_limit_bytes) {
        size_t average = core->unread_bytes / core->readers.count;
        struct place *place = core->readers.oldest;
        while (unread(CONTAINER_OF(place, struct stream, place)) < average)
            place = place->newer;
        struct stream *stream = CONTAINER_OF(place, struct stream, place);
        log_warn(stream->env->log, "env", "too much unread input: dropped peer=%s bytes=%zu",
                 stream->peer, unread(stream));
        drop_input(stream);
        stream_ended(stream, STATUS_BUSY);
    }
}

/* ---- output that waits to be copied ---------------------------------------------------------- */

struct queued_output {
    struct buf bytes;
    size_t taken;
    bool is_handed_over; /* else it collects the writes that came after such a one */
    struct queued_output *next;
};

static void drop_first_queued(struct stream *stream) {
    struct queued_output *first = stream->queue;
    stream->queue = first->next;
    buf_deinit(&first->bytes);
    mem_free(first);
}

/* Moves queued bytes to the output until so many are pending before the queue. */
static void refill_output(struct stream *stream, size_t wanted_bytes) {
    bool was_empty = stream->output.len == 0;
    while (stream->queue != NULL) {
        struct queued_output *first = stream->queue;
        size_t ahead = stream_pending(stream) - stream->queued_bytes;
        if (ahead >= wanted_bytes) break;
        struct slice piece = slice_from(buf_slice(&first->bytes), first->taken);
        if (piece.len > wanted_bytes - ahead) piece.len = wanted_bytes - ahead;
        buf_append_slice(&stream->output, piece);
        first->taken += piece.len;
        stream->queued_bytes -= piece.len;
        if (first->taken == first->bytes.len) drop_first_queued(stream);
    }
    if (was_empty && stream->output.len > 0) stream->ops->flush(stream);
}

static struct queued_output *add_queued(struct stream *stream) {
    struct queued_output *added = MEM_NEW(struct queued_output);
    if (stream->queue != NULL)
        stream->queue_last->next = added;
    else
        stream->queue = added;
    return stream->queue_last = added;
}

static void append_to_queue(struct stream *stream, struct slice data) {
    struct queued_output *last = stream->queue_last;
    buf_append_slice(&(last->is_handed_over ? add_queued(stream) : last)->bytes, data);
    stream->queued_bytes += data.len;
}

/* ---- life ----------------------------------------------------------------------------------- */

void stream_init(struct stream *stream, const struct stream_ops *ops, struct env *env) {
    *stream = (struct stream){
        .ops = ops,
        .env = env,
        .read_limit = STREAM_READ_LIMIT_DEFAULT,
        .output = BUF_INIT,
    };
    stream->task = (struct env_task){.callback = on_task, .arg = stream};
}

void stream_deinit(struct stream *stream) {
    drop_input(stream);
    env_unpost(stream->env, &stream->task);
    mem_free(stream->input);
    buf_deinit(&stream->output);
    while (stream->queue != NULL)
        drop_first_queued(stream);
}

void stream_set_peer(struct stream *stream, const char *host, uint16_t port) {
    snprintf(stream->peer, sizeof(stream->peer), "%s:%u", host, (unsigned)port);
}

const char *stream_peer(const struct stream *stream) { return stream->peer; }

static bool is_connected(const struct stream *stream) {
    return stream->state == STREAM_CONNECTED || stream->state == STREAM_OPEN;
}

/* Broken: nothing can be sent either. */
static bool is_broken(const struct stream *stream) {
    return stream_has_ended(stream) && stream->end_reason != STATUS_CLOSED;
}

/* Reading follows from the state; asked once per event, so that the transport is not switched to
 * and fro within one. */
static void update_reading(struct stream *stream) {
    if (stream->delivering || !is_connected(stream)) return;
    bool wanted = !stream_has_ended(stream) && unread(stream) < stream->read_limit;
    if (wanted == stream->reading) return;
    stream->reading = wanted;
    stream->ops->read(stream, wanted);
}

/* ---- callbacks ------------------------------------------------------------------------------ */

static void report_end(struct stream *stream) {
    struct stream_handler handler = stream->handler;
    /* What the owner does to the stream inside its last callback has no effect. */
    if (stream->end_reason == STATUS_CLOSED) refill_output(stream, SIZE_MAX);
    stream->state = STREAM_CLOSED;
    PROBE(PROBE_CLOSE, stream->env->core, stream);
    if (handler.on_close != NULL) handler.on_close(stream->arg, stream, stream->end_reason);
    drop_input(stream);
    stream->ops->close(stream, stream->end_reason != STATUS_CLOSED);
}

/* One callback, if one is due; returns whether there was one. Each may close the stream or hand it
 * over, hence one at a time. */
static bool deliver_one(struct stream *stream) {
    const struct stream_handler *handler = &stream->handler;
    if (stream->state == STREAM_CONNECTED) {
        stream->state = STREAM_OPEN;
        PROBE(PROBE_OPEN, stream->env->core, stream);
        if (handler->on_open != NULL) handler->on_open(stream->arg, stream);
        return true;
    }
    if (stream->unannounced && !stream->paused && handler->on_input != NULL) {
        stream->unannounced = false;
        PROBE(PROBE_INPUT, stream->env->core, stream);
        if (unread(stream) > 0) handler->on_input(stream->arg, stream);
        return true;
    }
    if (stream->fullness == OUTPUT_DRAINED) {
        bool filled_again = stream_pending(stream) >= STREAM_LOW_WATERMARK;
        stream->fullness = filled_again ? OUTPUT_FULL : OUTPUT_FREE;
        if (!filled_again && handler->on_drain != NULL) handler->on_drain(stream->arg, stream);
        return true;
    }
    return false;
}

static void deliver(struct stream *stream) {
    assert(!stream->delivering);
    stream->delivering = true;
    while (!stream_is_closed(stream) && !stream->task.queued && deliver_one(stream)) {
    }
    stream->delivering = false;
    if (stream_is_closed(stream) || stream->task.queued) return;
    /* A broken stream is reported even to an owner that has paused: it may be waiting for on_drain,
     * which will never come. */
    if (is_broken(stream) || (stream_has_ended(stream) && !stream->unannounced)) {
        report_end(stream);
    } else {
        update_reading(stream);
    }
}

static void on_task(void *arg) {
    struct stream *stream = arg;
    if (!stream_is_closed(stream)) deliver(stream);
}

/* ---- from the transport --------------------------------------------------------------------- */

void stream_opened(struct stream *stream, bool announce) {
    stream->state = announce ? STREAM_CONNECTED : STREAM_OPEN;
    if (stream->output.len > 0) stream->ops->flush(stream);
    if (announce) {
        deliver(stream);
    } else {
        update_reading(stream);
    }
}

static void give_back_input(struct stream *stream) {
    mem_free(stream->input);
    stream->input = NULL;
    stream->input_capacity = stream->input_start = stream->input_end = 0;
}

/* A transport that fills the whole space has more: a bigger buffer saves it calls. */
static size_t first_capacity(const struct stream *stream) {
    if (!stream->filled_up) return INPUT_FIRST_CAPACITY;
    return stream->read_limit < INPUT_BULK_CAPACITY ? INPUT_FIRST_CAPACITY : INPUT_BULK_CAPACITY;
}

/* A high read limit announces one large message. Once a good part of it has really come, the
 * buffer grows to hold all of it, so that the rest is not copied again at every doubling. */
static size_t next_capacity(const struct stream *stream) {
    size_t doubled = stream->input_capacity * 2;
    if (doubled == 0) return first_capacity(stream);
    bool is_large = unread(stream) > KEPT_CAPACITY && stream->read_limit > doubled &&
                    stream->read_limit <= INPUT_ANNOUNCED_MAX;
    return is_large ? stream->read_limit + INPUT_BULK_CAPACITY : doubled;
}

uint8_t *stream_input_space(struct stream *stream, size_t *len) {
    if (stream->input_start == stream->input_end) {
        stream->input_start = 0;
        stream->input_end = 0;
        if (stream->input_capacity < first_capacity(stream)) give_back_input(stream);
    }
    if (stream->input_capacity - stream->input_end < INPUT_MIN_SPACE && stream->input_start > 0) {
        memmove(stream->input, stream->input + stream->input_start, unread(stream));
        stream->input_end = unread(stream);
        stream->input_start = 0;
    }
    if (stream->input_capacity - stream->input_end < INPUT_MIN_SPACE) {
        size_t capacity = next_capacity(stream);
        stream->input = mem_realloc(stream->input, capacity);
        stream->input_capacity = capacity;
    }
    *len = stream->input_capacity - stream->input_end;
    return stream->input + stream->input_end;
}

void stream_received(struct stream *stream, size_t len) {
    if (stream_is_closed(stream) || len == 0) return;
    assert(len <= stream->input_capacity - stream->input_end);
    count_received(stream, len);
    PROBE(PROBE_ARRIVE, stream->env->core, stream);
    stream->filled_up |= stream->input_end == stream->input_capacity;
    keep_within_unread_limit(stream->env->core);
    stream->unannounced = true;
    /* With a task queued (a hand-over, a resume) the announcement comes from there. */
    if (!stream->task.queued) deliver(stream);
}

void stream_sent(struct stream *stream) {
    if (stream->upper != NULL) stream_sent(stream->upper);
    if (stream->queue != NULL && !stream_is_closed(stream)) refill_output(stream, REFILL_BYTES);
    if (stream->output.len == 0 && stream->output.capacity > KEPT_CAPACITY) {
        buf_deinit(&stream->output);
    }
    if (stream_is_closed(stream)) return;
    if (stream->fullness == OUTPUT_FULL && stream_pending(stream) < STREAM_LOW_WATERMARK) {
        stream->fullness = OUTPUT_DRAINED;
        env_post(stream->env, &stream->task);
    }
}

void stream_ended(struct stream *stream, enum status reason) {
    if (stream_is_closed(stream) || is_broken(stream)) return;
    stream->end_reason = reason;
    if (stream->reading) {
        stream->reading = false;
        stream->ops->read(stream, false);
    }
    env_post(stream->env, &stream->task);
}

/* ---- from the owner ------------------------------------------------------------------------- */

void stream_set_handler(struct stream *stream, const struct stream_handler *handler, void *arg) {
    stream->handler = *handler;
    stream->arg = arg;
    stream->paused = false;
    if (unread(stream) > 0) stream->unannounced = true;
    if (stream->unannounced || stream_has_ended(stream)) env_post(stream->env, &stream->task);
}

struct slice stream_input(const struct stream *stream) {
    if (unread(stream) == 0) return SLICE_EMPTY;
    return slice_of(stream->input + stream->input_start, unread(stream));
}

void stream_consume(struct stream *stream, size_t len) {
    assert(len <= unread(stream));
    PROBE_DATA(PROBE_CONSUME, stream->env->core, stream, NULL, len);
    count_consumed(stream, len);
    if (unread(stream) == 0) {
        stream->unannounced = false;
        if (stream->input_capacity > KEPT_CAPACITY && !stream->delivering) {
            give_back_input(stream);
        }
        /* The end may have waited for this input to be announced. */
        if (stream_has_ended(stream)) env_post(stream->env, &stream->task);
    }
    update_reading(stream);
}

void stream_set_read_limit(struct stream *stream, size_t limit_bytes) {
    stream->read_limit = limit_bytes;
    update_reading(stream);
}

void stream_pause(struct stream *stream) { stream->paused = true; }

void stream_resume(struct stream *stream) {
    stream->paused = false;
    if (unread(stream) > 0) stream->unannounced = true;
    if (stream->unannounced || stream_has_ended(stream)) env_post(stream->env, &stream->task);
}

void stream_write(struct stream *stream, struct slice data) {
    PROBE_DATA(PROBE_WRITE, stream->env->core, stream, data.data, data.len);
    /* Broken: nobody will read it; on_close is on its way. */
    if (stream_is_closed(stream) || is_broken(stream) || data.len == 0) return;
    if (stream->queue != NULL) {
        append_to_queue(stream, data);
        return;
    }
    bool was_empty = stream->output.len == 0;
    buf_append_slice(&stream->output, data);
    if (stream->fullness == OUTPUT_FREE && !stream_writable(stream)) stream->fullness = OUTPUT_FULL;
    if (was_empty && is_connected(stream)) stream->ops->flush(stream);
}

void stream_write_buf(struct stream *stream, struct buf *data) {
    if (data->len < STREAM_HIGH_WATERMARK || !is_connected(stream) || is_broken(stream)) {
        stream_write(stream, buf_slice(data));
        return;
    }
    PROBE_DATA(PROBE_WRITE, stream->env->core, stream, data->data, data->len);
    struct queued_output *added = add_queued(stream);
    added->is_handed_over = true;
    stream->queued_bytes += data->len;
    buf_swap(&added->bytes, data);
    if (stream->fullness == OUTPUT_FREE) stream->fullness = OUTPUT_FULL;
    refill_output(stream, REFILL_BYTES);
}

size_t stream_pending(const struct stream *stream) {
    size_t below = stream->lower != NULL ? stream_pending(stream->lower) : 0;
    return stream->queued_bytes + stream->output.len + stream->in_flight + below;
}

bool stream_writable(const struct stream *stream) {
    return stream_pending(stream) < STREAM_HIGH_WATERMARK;
}

static void close_by_owner(struct stream *stream, bool at_once) {
    if (stream_is_closed(stream)) return;
    bool connected = is_connected(stream);
    if (!at_once && !is_broken(stream)) refill_output(stream, SIZE_MAX);
    stream->state = STREAM_CLOSED;
    env_unpost(stream->env, &stream->task);
    drop_input(stream);
    stream->ops->close(stream, at_once || !connected);
}

void stream_close(struct stream *stream) {
    if (stream != NULL) close_by_owner(stream, false);
}

void stream_abort(struct stream *stream) {
    if (stream != NULL) close_by_owner(stream, true);
}
