/* env_uv_stream.c - TCP as a transport of streams: reading into their input, writing their output
 * once a turn, and ending without losing what was sent.
 *
 * The rules of streams are in env_stream.c; making connections is in env_uv_net.c. A stream's
 * memory goes when libuv has let go of its handle. */
#include <assert.h>
#include <limits.h>
#include <sys/ioctl.h>

#include "env_uv_impl.h"
#include "loop_monitor.h"
#include "mem.h"

enum { FINISH_TIMEOUT_S = 5, STALL_TIMEOUT_S = 30 };
enum { FINISHING_MAX = 128, SENDING_KEPT_CAPACITY = 512 * 1024 };
enum { PIECE_BYTES = 256 * 1024 };
enum { FINISHING_SHARE = 32 }; /* streams that finish hold at most 1/32 of the file descriptors */

static void finish_if_sent(struct uv_stream *stream);

/* ---- life ----------------------------------------------------------------------------------- */

static void on_tcp_closed(uv_handle_t *handle) {
    struct uv_stream *stream = handle->data;
    struct uv_machine *machine = stream->machine;
    if (stream->prev != NULL) {
        stream->prev->next = stream->next;
    } else {
        machine->streams = stream->next;
    }
    if (stream->next != NULL) stream->next->prev = stream->prev;
    mem_free(stream->addresses.items);
    stream_deinit(&stream->base);
    buf_deinit(&stream->sending);
    mem_free(stream);
}

void uv_stream_release(struct uv_stream *stream) {
    if (stream->state == UV_STREAM_RELEASED) return;
    stream->state = UV_STREAM_RELEASED;
    uv_dial_stop(stream);
    place_leave(&stream->place);
    if (stream->dirty) { /* rare: a stream that is released in the turn in which it was written */
        struct uv_stream **at = &stream->machine->dirty;
        while (*at != stream) {
            at = &(*at)->next_dirty;
        }
        *at = stream->next_dirty;
        stream->dirty = false;
    }
    uv_close((uv_handle_t *)&stream->tcp, on_tcp_closed);
}

/* The connection is of no use any more. */
void uv_stream_broke(struct uv_stream *stream) {
    if (stream_is_closed(&stream->base)) {
        uv_stream_release(stream);
    } else {
        stream_ended(&stream->base, STATUS_IO);
    }
}

/* ---- input ---------------------------------------------------------------------------------- */

static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *out) {
    (void)suggested;
    struct uv_stream *stream = handle->data;
    size_t len;
    uint8_t *space = stream_input_space(&stream->base, &len);
    *out = uv_buf_init((char *)space, (unsigned)len);
}

static void on_read(uv_stream_t *handle, ssize_t count, const uv_buf_t *buffer) {
    (void)buffer;
    struct uv_stream *stream = handle->data;
    loop_task_begin(stream->base.env, "network_input", 0);
    if (count > 0) {
        stream_received(&stream->base, (size_t)count); /* dropped if its owner has closed it */
    } else if (count < 0 && stream_is_closed(&stream->base)) {
        uv_read_stop(handle);
        stream->base.end_reason = STATUS_CLOSED;
        if (stream->state == UV_STREAM_ENDED || count != UV_EOF) uv_stream_release(stream);
    } else if (count == UV_EOF) {
        stream_ended(&stream->base, STATUS_CLOSED);
    } else if (count < 0) {
        uv_stream_broke(stream);
    }
}

static void stream_read(struct stream *base, bool on) {
    struct uv_stream *stream = (struct uv_stream *)base;
    if (on) {
        uv_read_start((uv_stream_t *)&stream->tcp, on_alloc, on_read);
    } else {
        uv_read_stop((uv_stream_t *)&stream->tcp);
    }
}

/* ---- output --------------------------------------------------------------------------------- */

static void stream_flush(struct stream *base) {
    struct uv_stream *stream = (struct uv_stream *)base;
    if (stream->dirty || stream->state == UV_STREAM_RELEASED) return;
    stream->dirty = true;
    stream->next_dirty = stream->machine->dirty;
    stream->machine->dirty = stream;
}

static void send_rest(struct uv_stream *stream);

static void on_written(uv_write_t *write, int result) {
    struct uv_stream *stream = write->data;
    stream->base.in_flight -= stream->writing;
    if (stream->state == UV_STREAM_RELEASED) return;
    if (result != 0)
        uv_stream_broke(stream);
    else
        send_rest(stream);
}

static uv_buf_t next_to_send(const struct uv_stream *stream, size_t len) {
    assert(len <= UINT_MAX); /* far above the high watermark */
    return uv_buf_init((char *)stream->sending.data + stream->sending.len - stream->base.in_flight,
                       (unsigned)len);
}

/* As much as the system takes at once, the rest when it takes more. libuv reports a write only when
 * all of it is done. It gets a small piece, so that stream_pending shows a slow peer's progress. */
static void send_rest(struct uv_stream *stream) {
    struct stream *base = &stream->base;
    uv_buf_t data = next_to_send(stream, base->in_flight);
    int result = data.len > 0 ? uv_try_write((uv_stream_t *)&stream->tcp, &data, 1) : 0;
    if (result > 0) base->in_flight -= (size_t)result;
    if (base->in_flight > 0 && (result >= 0 || result == UV_EAGAIN)) {
        stream->writing = base->in_flight < PIECE_BYTES ? base->in_flight : PIECE_BYTES;
        stream->write.data = stream;
        data = next_to_send(stream, stream->writing);
        result = uv_write(&stream->write, (uv_stream_t *)&stream->tcp, &data, 1, on_written);
    }
    if (result < 0) {
        uv_stream_broke(stream);
        return;
    }
    if (base->in_flight == 0) {
        buf_clear(&stream->sending);
        if (stream->sending.capacity > SENDING_KEPT_CAPACITY) buf_deinit(&stream->sending);
        if (base->output.len > 0)
            stream_flush(base);
        else if (base->output.capacity == 0)
            buf_swap(&base->output, &stream->sending); /* most streams need only one buffer */
    }
    stream_sent(base);
    finish_if_sent(stream);
}

static void write_output(struct uv_stream *stream) {
    struct buf *output = &stream->base.output;
    if (stream->base.in_flight > 0 || output->len == 0) return; /* on_written goes on */
    buf_swap(output, &stream->sending);
    stream->base.in_flight = stream->sending.len;
    send_rest(stream);
}

void machine_flush(struct uv_machine *machine) {
    while (machine->dirty != NULL) {
        struct uv_stream *stream = machine->dirty;
        machine->dirty = stream->next_dirty;
        stream->dirty = false;
        write_output(stream);
    }
}

/* ---- ending --------------------------------------------------------------------------------- */

/* Includes what the peer has not acknowledged, where the system tells that. */
static size_t undelivered_bytes(const struct uv_stream *stream) {
    uv_os_fd_t descriptor;
    int in_kernel = 0;
    if (uv_fileno((const uv_handle_t *)&stream->tcp, &descriptor) == 0)
        (void)ioctl(descriptor, TIOCOUTQ, &in_kernel);
    size_t queued = uv_stream_get_write_queue_size((const uv_stream_t *)&stream->tcp);
    size_t written = queued > 0 ? stream->writing - queued : 0;
    return stream_pending(&stream->base) - written + (size_t)in_kernel;
}

/* A slow peer may go on reading. Nobody accounts for this memory, so that takes a short backlog. */
static void on_finish_timeout(void *arg) {
    struct uv_stream *stream = arg;
    size_t left = undelivered_bytes(stream);
    if (left == 0 || left >= stream->undelivered_bytes ||
        stream_pending(&stream->base) > STREAM_HIGH_WATERMARK) {
        uv_stream_release(stream);
        return;
    }
    stream->undelivered_bytes = left;
    env_timer_start(stream->base.env, &stream->deadline,
                    env_deadline_ns(stream->base.env, STALL_TIMEOUT_S * NS_PER_S));
}

static void on_shut_down(uv_shutdown_t *shutdown, int result) {
    struct uv_stream *stream = shutdown->data;
    if (stream->state == UV_STREAM_RELEASED) return;
    stream->state = UV_STREAM_ENDED;
    if (result != 0 || stream_has_ended(&stream->base)) uv_stream_release(stream);
}

/* Closing a socket with input unread makes the system send a reset, which may overtake the last
 * answer at the peer. So we end our side, and discard input until the peer ends its own. */
static void finish_if_sent(struct uv_stream *stream) {
    if (stream->state != UV_STREAM_FINISHING || stream_pending(&stream->base) > 0) return;
    stream->state = UV_STREAM_ENDING;
    if (stream_has_ended(&stream->base)) {
        uv_stream_release(stream);
        return;
    }
    stream->shutdown.data = stream;
    if (uv_shutdown(&stream->shutdown, (uv_stream_t *)&stream->tcp, on_shut_down) != 0 ||
        uv_read_start((uv_stream_t *)&stream->tcp, on_alloc, on_read) < 0) {
        uv_stream_release(stream);
    }
}

static void stream_close_transport(struct stream *base, bool at_once) {
    struct uv_stream *stream = (struct uv_stream *)base;
    if (at_once) {
        uv_stream_release(stream);
        return;
    }
    uv_read_stop((uv_stream_t *)&stream->tcp);
    stream->state = UV_STREAM_FINISHING;
    stream->undelivered_bytes = SIZE_MAX;
    env_timer_init(&stream->deadline, on_finish_timeout, stream);
    env_timer_start(base->env, &stream->deadline,
                    env_now_ns(base->env) + FINISH_TIMEOUT_S * NS_PER_S);
    size_t share = 1 + stream->machine->descriptor_limit / FINISHING_SHARE;
    struct place *oldest = places_take(&stream->machine->finishing, &stream->place,
                                       share < FINISHING_MAX ? share : FINISHING_MAX);
    if (oldest != NULL) uv_stream_release(CONTAINER_OF(oldest, struct uv_stream, place));
    finish_if_sent(stream);
}

static const struct stream_ops tcp_ops = {
    .read = stream_read,
    .flush = stream_flush,
    .close = stream_close_transport,
};

struct uv_stream *uv_stream_new(struct uv_machine *machine) {
    struct uv_stream *stream = MEM_NEW(struct uv_stream);
    stream_init(&stream->base, &tcp_ops, &machine->base);
    stream->machine = machine;
    int result = uv_tcp_init(&machine->loop, &stream->tcp);
    assert(result == 0);
    (void)result;
    stream->tcp.data = stream;
    stream->next = machine->streams;
    if (stream->next != NULL) stream->next->prev = stream;
    machine->streams = stream;
    return stream;
}
