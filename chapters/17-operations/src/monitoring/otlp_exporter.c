/* otlp_exporter.c - a bounded queue of spans, and one HTTP request at a time.
 *
 * A batch stays at the head of the queue until the collector accepts it or refuses it for good. It
 * is encoded only once its connection is open, so a dead collector costs one dial per pause. */
#include "otlp_exporter.h"

#include <llhttp.h>
#include <stdio.h>
#include <strings.h>
#include <utlist.h>

#include "mem.h"
#include "retry.h"

#define BATCH_DELAY_NS (200 * NS_PER_MS)
#define EXPORT_TIMEOUT_NS (10 * NS_PER_S)
#define FLUSH_TIMEOUT_NS (500 * NS_PER_MS)
#define PAUSE_MIN_NS (500 * NS_PER_MS)
#define PAUSE_MAX_NS (10 * NS_PER_S)
#define RETRY_AFTER "Retry-After:"
enum { RESPONSE_TEXT_MAX = 64 * 1024 }; /* the rest of a header or a body is ignored */

struct otlp_exporter {
    struct tracer tracer;
    struct env *env;
    struct otlp_endpoint endpoint;
    struct prng prng;

    struct trace_span *queue; /* oldest first */
    size_t queued;

    struct stream *stream; /* of the request in progress, or NULL */
    size_t batch_count;    /* its spans */
    struct {
        llhttp_t parser;
        struct buf text;  /* of the header that is being read, and then of the body */
        bool is_accepted; /* the status is 2xx, and the body is being read */
        uint64_t retry_after_ns;
    } response;
    unsigned failures;      /* consecutive */
    struct env_timer timer; /* the request's deadline, or else the start of the next one */
    struct env_timer flush; /* started during a flush; calls its `done` */

    struct counter *exported_total, *dropped_total, *failures_total, *queue_spans;
};

static void set_queued(struct otlp_exporter *exporter, size_t count) {
    exporter->queue_spans->value = exporter->queued = count;
    exporter->tracer.suspended = count >= OTLP_QUEUE_SPANS / 2;
}

static void dequeue(struct otlp_exporter *exporter, size_t count, struct counter *outcome) {
    for (size_t i = 0; i < count; i++) {
        struct trace_span *span = exporter->queue;
        DL_DELETE(exporter->queue, span);
        trace_span_free(span);
    }
    counter_add(outcome, count);
    set_queued(exporter, exporter->queued - count);
}

static void wake_after(struct otlp_exporter *exporter, uint64_t delay_ns) {
    env_timer_start(exporter->env, &exporter->timer, env_deadline_ns(exporter->env, delay_ns));
}

/* Decides when the next request starts, and whether a flush is over. */
static void schedule(struct otlp_exporter *exporter) {
    bool flushing = env_timer_started(&exporter->flush);
    if (flushing && (exporter->queued == 0 || exporter->failures > 0))
        env_timer_start(exporter->env, &exporter->flush, env_now_ns(exporter->env));
    if (exporter->stream != NULL || exporter->queued == 0) return;
    if (exporter->failures == 0 && (flushing || exporter->queued >= OTLP_BATCH_SPANS))
        wake_after(exporter, 0);
    else if (!env_timer_started(&exporter->timer))
        wake_after(exporter, exporter->failures == 0
                                 ? BATCH_DELAY_NS
                                 : exporter->response.retry_after_ns +
                                       backoff_pause_ns(&exporter->prng, PAUSE_MIN_NS, PAUSE_MAX_NS,
                                                        exporter->failures - 1));
}

static void enqueue(struct tracer *tracer, struct trace_span *span) {
    struct otlp_exporter *exporter = CONTAINER_OF(tracer, struct otlp_exporter, tracer);
    if (exporter->queued == OTLP_QUEUE_SPANS) {
        counter_add(exporter->dropped_total, 1);
        trace_span_free(span);
        return;
    }
    DL_APPEND(exporter->queue, span);
    set_queued(exporter, exporter->queued + 1);
    schedule(exporter);
}

/* `failure` is NULL after a success. An outage is logged once. */
static void end_request(struct otlp_exporter *exporter, const char *failure) {
    struct log *log = env_log(exporter->env);
    if (exporter->response.is_accepted) { /* however its body has ended */
        size_t rejected =
            otlp_rejected_spans(buf_slice(&exporter->response.text), exporter->batch_count);
        dequeue(exporter, rejected, exporter->dropped_total);
        dequeue(exporter, exporter->batch_count - rejected, exporter->exported_total);
        failure = NULL;
    }
    buf_deinit(&exporter->response.text);
    if (exporter->stream != NULL) stream_abort(exporter->stream);
    exporter->stream = NULL;
    env_timer_stop(&exporter->timer);
    if (failure == NULL) {
        if (exporter->failures > 0) log_info(log, "trace", "the collector accepts spans again");
        exporter->failures = 0;
    } else {
        if (exporter->failures++ == 0)
            log_warn(log, "trace", "cannot export spans host=%s port=%u reason=\"%s\"",
                     exporter->endpoint.host, exporter->endpoint.port, failure);
        counter_add(exporter->failures_total, 1);
    }
    schedule(exporter);
}

static void on_response(struct otlp_exporter *exporter, unsigned status) {
    char failure[32];
    (void)snprintf(failure, sizeof failure, "HTTP status %u", status);
    if (!exporter->response.is_accepted && !otlp_is_retryable(status))
        dequeue(exporter, exporter->batch_count, exporter->dropped_total);
    end_request(exporter, failure);
}

static int take_text(llhttp_t *parser, const char *text, size_t len) {
    struct buf *kept = &((struct otlp_exporter *)parser->data)->response.text;
    size_t room = RESPONSE_TEXT_MAX - kept->len;
    buf_append(kept, text, len < room ? len : room);
    return HPE_OK;
}

static int end_header_name(llhttp_t *parser) { return take_text(parser, ":", 1); }

static int end_header(llhttp_t *parser) {
    struct otlp_exporter *exporter = parser->data;
    buf_append_byte(&exporter->response.text, 0);
    const char *header = (const char *)exporter->response.text.data;
    if (strncasecmp(header, RETRY_AFTER, strlen(RETRY_AFTER)) == 0)
        exporter->response.retry_after_ns =
            otlp_retry_after_ns(header + strlen(RETRY_AFTER), env_wall_ns(exporter->env));
    buf_clear(&exporter->response.text);
    return HPE_OK;
}

/* Only the body of a success matters: it may reject some of the spans. */
static int pause_at_refusal(llhttp_t *parser) {
    ((struct otlp_exporter *)parser->data)->response.is_accepted = parser->status_code / 100 == 2;
    return parser->status_code >= 300 ? HPE_PAUSED : HPE_OK;
}

static int pause_at_final_response(llhttp_t *parser) {
    return parser->status_code >= 200 ? HPE_PAUSED : HPE_OK;
}

static void on_input(void *arg, struct stream *stream) {
    struct otlp_exporter *exporter = arg;
    struct slice input = stream_input(stream);
    llhttp_errno_t code =
        llhttp_execute(&exporter->response.parser, (const char *)input.data, input.len);
    stream_consume(stream, input.len);
    if (code == HPE_PAUSED)
        on_response(exporter, exporter->response.parser.status_code);
    else if (code != HPE_OK)
        end_request(exporter, "the response is not HTTP/1.1; is this the collector's gRPC port?");
}

static void on_open(void *arg, struct stream *stream) {
    const struct otlp_exporter *exporter = arg;
    struct env *env = exporter->env;
    struct buf request = BUF_INIT;
    struct otlp_batch batch = {.first = exporter->queue,
                               .count = exporter->batch_count,
                               .node_id = env_log(env)->node_id,
                               .wall_offset_ns = env_wall_ns(env) - env_now_ns(env)};
    otlp_request_write(&exporter->endpoint, &batch, &request);
    stream_write(stream, buf_slice(&request));
    buf_deinit(&request);
}

static void on_close(void *arg, struct stream *stream, enum status reason) {
    struct otlp_exporter *exporter = arg;
    (void)stream;
    exporter->stream = NULL;
    end_request(exporter, reason == STATUS_UNAVAILABLE ? "cannot connect" : "connection lost");
}

static void on_timer(void *arg) {
    static const llhttp_settings_t settings = {.on_header_field = take_text,
                                               .on_header_field_complete = end_header_name,
                                               .on_header_value = take_text,
                                               .on_header_value_complete = end_header,
                                               .on_headers_complete = pause_at_refusal,
                                               .on_body = take_text,
                                               .on_message_complete = pause_at_final_response};
    static const struct stream_handler handler = {
        .on_open = on_open, .on_input = on_input, .on_close = on_close};
    struct otlp_exporter *exporter = arg;
    if (exporter->stream != NULL) {
        end_request(exporter, "timed out");
        return;
    }
    wake_after(exporter, EXPORT_TIMEOUT_NS);
    memset(&exporter->response, 0, sizeof exporter->response);
    llhttp_init(&exporter->response.parser, HTTP_RESPONSE, &settings);
    exporter->response.parser.data = exporter;
    exporter->batch_count =
        exporter->queued < OTLP_BATCH_SPANS ? exporter->queued : OTLP_BATCH_SPANS;
    exporter->stream = env_dial(exporter->env, exporter->endpoint.host, exporter->endpoint.port,
                                EXPORT_TIMEOUT_NS, &handler, exporter);
}

struct otlp_exporter *otlp_exporter_new(struct env *env, struct metrics *metrics,
                                        const struct otlp_endpoint *endpoint, double sample_rate) {
    struct otlp_exporter *exporter = MEM_NEW(struct otlp_exporter);
    exporter->tracer = (struct tracer){.sample_rate = sample_rate, .on_span = enqueue};
    exporter->env = env;
    exporter->endpoint = *endpoint;
    exporter->exported_total = metrics_counter(metrics, "cairn_trace_spans_exported_total",
                                               "Spans that the collector accepted.");
    exporter->dropped_total = metrics_counter(metrics, "cairn_trace_spans_dropped_total",
                                              "Spans lost to a full queue or a permanent refusal.");
    exporter->failures_total = metrics_counter(metrics, "cairn_trace_export_failures_total",
                                               "Requests to the collector that failed.");
    exporter->queue_spans =
        metrics_gauge(metrics, "cairn_trace_queue_spans", "Spans that wait to be exported.");
    env_random(env, "otlp_exporter", &exporter->prng);
    env_timer_init(&exporter->timer, on_timer, exporter);
    tracer_install(env, &exporter->tracer);
    return exporter;
}

void otlp_exporter_flush(struct otlp_exporter *exporter, void (*done)(void *arg), void *arg) {
    env_timer_stop(&exporter->flush);
    env_timer_init(&exporter->flush, done, arg);
    env_timer_start(exporter->env, &exporter->flush,
                    env_deadline_ns(exporter->env, FLUSH_TIMEOUT_NS));
    schedule(exporter);
}

void otlp_exporter_free(struct otlp_exporter *exporter) {
    if (exporter == NULL) return;
    tracer_remove(exporter->env);
    if (exporter->stream != NULL) stream_abort(exporter->stream);
    env_timer_stop(&exporter->timer);
    env_timer_stop(&exporter->flush);
    dequeue(exporter, exporter->queued, exporter->dropped_total);
    buf_deinit(&exporter->response.text);
    mem_free(exporter);
}
