/* etcd_backlog.c - see the header. */
#include "etcd_backlog.h"

#include <sys/param.h>

#include "etcd_flow_internal.h"

/* All zero if there is no recent one. */
static struct etcd_write_sample recent_sample(const struct etcd_backlog *backlog, uint64_t now_ns) {
    return now_ns < backlog->last.expires_ns ? backlog->last : (struct etcd_write_sample){0};
}

/* Latency varies, so an estimate may use only two thirds of the time that is left. */
static uint64_t usable_ns(uint64_t now_ns, uint64_t deadline_ns) {
    return deadline_ns > now_ns ? (deadline_ns - now_ns) / 3 * 2 : 0;
}

bool etcd_backlog_admit(struct etcd_backlog *backlog, struct etcd_backlog_entry *write,
                        uint64_t size_bytes, uint64_t now_ns, uint64_t deadline_ns) {
    struct etcd_write_sample sample = recent_sample(backlog, now_ns);
    uint64_t time_ns = usable_ns(now_ns, deadline_ns);
    bool is_overloaded = sample.latency_ns > time_ns / 2 || now_ns < backlog->overloaded_until_ns;
    bool would_be_late =
        sample.expires_ns != 0 && (double)backlog->bytes > sample.bytes_per_ns * (double)time_ns;
    if (is_overloaded && would_be_late && backlog->bytes >= backlog->min_bytes) {
        backlog->overloaded_until_ns = sample.expires_ns;
        return false;
    }
    *write = (struct etcd_backlog_entry){.size_bytes = size_bytes,
                                         .admitted_ns = now_ns,
                                         .finished_bytes = backlog->finished_bytes,
                                         .earlier_latency_ns = backlog->last_latency_ns};
    backlog->bytes += size_bytes;
    return true;
}

bool etcd_backlog_has_time(const struct etcd_backlog *backlog, uint64_t now_ns,
                           uint64_t deadline_ns) {
    return recent_sample(backlog, now_ns).round_trip_ns < usable_ns(now_ns, deadline_ns);
}

/* Only an answer shows that a pause has ended, so failures since the admission do not count. */
void etcd_backlog_send(const struct etcd_backlog *backlog, struct etcd_backlog_entry *write,
                       uint64_t now_ns) {
    write->sent_ns = now_ns;
    write->finished_when_sent_bytes = backlog->finished_bytes;
    write->earlier_latency_ns = MAX(write->earlier_latency_ns, backlog->answer_latency_ns);
    write->earlier_round_trip_ns = backlog->answer_round_trip_ns;
}

static double rate(uint64_t bytes, uint64_t time_ns) {
    return (double)bytes / (double)MAX(time_ns, 1);
}

void etcd_backlog_measure(struct etcd_backlog *backlog, const struct etcd_backlog_entry *write,
                          bool answered, uint64_t now_ns) {
    uint64_t latency_ns = now_ns - write->admitted_ns, round_trip_ns = now_ns - write->sent_ns;
    /* A failure shows only that the answer would have taken longer. */
    if (!answered && round_trip_ns < recent_sample(backlog, now_ns).round_trip_ns) return;
    backlog->last_latency_ns = latency_ns;
    if (answered) {
        backlog->finished_bytes += write->size_bytes;
        backlog->answer_latency_ns = latency_ns;
        backlog->answer_round_trip_ns = round_trip_ns;
    }
    /* The first rate is steadier, but too low if the write has waited out a pause. */
    double since_admitted = rate(backlog->finished_bytes - write->finished_bytes, latency_ns);
    double since_sent =
        rate(backlog->finished_bytes - write->finished_when_sent_bytes, round_trip_ns);
    backlog->last = (struct etcd_write_sample){
        .latency_ns = MIN(latency_ns, write->earlier_latency_ns),
        .round_trip_ns = MIN(round_trip_ns, write->earlier_round_trip_ns),
        .bytes_per_ns = MAX(since_admitted, since_sent),
        .expires_ns = now_ns + 2 * latency_ns};
}

void etcd_backlog_remove(struct etcd_backlog *backlog, const struct etcd_backlog_entry *write) {
    backlog->bytes -= write->size_bytes;
}
