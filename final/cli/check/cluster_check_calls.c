/* cluster_check_calls.c - calls, retries and reports for both parts of the check. */
#include <assert.h>
#include <stdarg.h>
#include <stdio.h>

#include "cli_key.h"
#include "cluster_check_internal.h"
#include "co.h"
#include "mem.h"
#include "retry.h"

#define BACKOFF_MIN_NS (10 * NS_PER_MS)
#define BACKOFF_MAX_NS NS_PER_S
enum { FINDING_MAX = 4096, PRINTABLE_MAX = 256 };

struct rpc_client *check_client(void *check, uint64_t node_id) {
    const struct check *self = check;
    for (size_t i = 0; i < self->options->nodes->count; i++)
        if (self->options->nodes->items[i].id == node_id) return self->clients[i];
    return NULL;
}

enum status check_call(struct check *check, uint64_t node_id, struct check_call *call,
                       struct error *error) {
    struct request request = request_init(env_deadline_ns(check->env, call->timeout_ns));
    struct buf payload = BUF_INIT, reply = BUF_INIT;
    if (call->request) rpc_pack(&payload, call->request);
    enum status status = rpc_call_co(check_client(check, node_id), call->method,
                                     buf_slice(&payload), &request, &reply, error);
    if (status == STATUS_OK && call->reply_type) {
        call->reply = rpc_unpack(call->reply_type, buf_slice(&reply), call->arena);
        if (!call->reply)
            status = error_set(error, STATUS_INVALID, "the node's reply is malformed");
    }
    buf_deinit(&payload);
    buf_deinit(&reply);
    return status;
}

bool check_may_retry(struct check *check, struct check_retry *retry) {
    if (retry->failures == 0)
        retry->deadline_ns = env_deadline_ns(check->env, check->options->retry_ns);
    if (env_now_ns(check->env) >= retry->deadline_ns) return false;
    uint64_t pause_ns =
        backoff_pause_ns(&check->prng, BACKOFF_MIN_NS, BACKOFF_MAX_NS, retry->failures++);
    if (co_sleep(check->env, pause_ns) != STATUS_OK) assert(false);
    check_report_progress(check);
    return true;
}

void check_report(struct check *check, enum check_finding kind, const char *format, ...) {
    char text[FINDING_MAX];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    check->totals.findings[kind]++;
    check->options->on_finding(check->options->arg, text);
}

void check_report_progress(const struct check *check) {
    if (check->options->on_progress)
        check->options->on_progress(check->options->arg, &check->totals);
}

const char *check_printable(struct slice text, struct arena *arena) {
    size_t len = text.len < PRINTABLE_MAX ? text.len : PRINTABLE_MAX;
    uint8_t *out = ARENA_ARRAY(arena, uint8_t, len + 1);
    for (size_t i = 0; i < len; i++)
        out[i] = text.data[i] < ' ' ? '?' : text.data[i];
    return (const char *)out;
}

const char *check_key_text(struct slice key, struct arena *arena) {
    if (key.len == 0) return "the first key";
    struct buf text = BUF_INIT;
    cli_key_print(key, &text);
    const char *printable = check_printable(buf_slice(&text), arena);
    buf_deinit(&text);
    return printable;
}
