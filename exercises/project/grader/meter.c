/* meter.c - adds up what a phase of a workload costs, and traces it for the score's table. */
#include <assert.h>

#include "challenge.h"
#include "env_sim_impl.h"

static struct meter {
    const char *label; /* NULL outside a phase */
    struct cost cost;
    uint64_t began_ns, last_segment;
    uint64_t *latencies_ns;
    size_t count, capacity;
} meter;

void meter_start(const char *label) {
    assert(!meter.label);
    meter = (struct meter){
        .label = label, .began_ns = cluster_now_ns(), .last_segment = cluster_sim()->segment_count};
}

void meter_request(uint64_t began_ns) {
    if (!meter.label) return;
    MEM_GROW(meter.latencies_ns, meter.count, meter.capacity);
    meter.latencies_ns[meter.count++] = cluster_now_ns() - began_ns;
}

void meter_note_sync(void) { meter.cost.syncs++; }

void meter_note_write(size_t bytes) { meter.cost.written_bytes += bytes; }

/* It reads below the layer that injects faults, so a node may be off or losing power. */
void meter_note_disk(void) {
    if (!meter.label) return;
    uint64_t bytes = 0;
    for (unsigned node = 1; node <= cluster_size(); node++)
        bytes += cluster_disk_bytes_through(&cluster_sim()->machines[node]->base, node);
    if (bytes > meter.cost.disk_peak_bytes) meter.cost.disk_peak_bytes = bytes;
}

static void count_message(void *arg, const struct sim_message *message) {
    (void)arg;
    if (message->number <= meter.last_segment || message->size_bytes == 0 ||
        message->from > cluster_size() || message->to > cluster_size())
        return;
    meter.cost.messages++;
    meter.cost.bytes += message->size_bytes;
    meter.cost.received_bytes[message->to] += message->size_bytes;
}

void meter_note_messages(void) {
    if (!meter.label || meter.last_segment == cluster_sim()->segment_count) return;
    sim_each_message(cluster_sim(), count_message, NULL);
    meter.last_segment = cluster_sim()->segment_count;
}

static int compare_latencies(const void *a, const void *b) {
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;
    return (x > y) - (x < y);
}

struct cost meter_stop(void) {
    assert(meter.label);
    meter_note_disk();
    struct cost cost = meter.cost;
    cost.requests = meter.count;
    cost.elapsed_ns = cluster_now_ns() - meter.began_ns;
    if (meter.count > 0) {
        qsort(meter.latencies_ns, meter.count, sizeof(uint64_t), compare_latencies);
        for (size_t i = 0; i < meter.count; i++)
            cost.latency_mean_ns += meter.latencies_ns[i];
        cost.latency_mean_ns /= meter.count;
        cost.latency_median_ns = meter.latencies_ns[meter.count / 2];
        cost.latency_max_ns = meter.latencies_ns[meter.count - 1];
    }
    trace_event("cost", 0, meter.label,
                mem_printf("requests=%" PRIu64 " syncs=%" PRIu64 " messages=%" PRIu64
                           " bytes=%" PRIu64 " disk_peak_bytes=%" PRIu64 " elapsed_ns=%" PRIu64
                           " latency_mean_ns=%" PRIu64 " latency_median_ns=%" PRIu64
                           " latency_max_ns=%" PRIu64,
                           cost.requests, cost.syncs, cost.messages, cost.bytes,
                           cost.disk_peak_bytes, cost.elapsed_ns, cost.latency_mean_ns,
                           cost.latency_median_ns, cost.latency_max_ns));
    mem_free(meter.latencies_ns);
    meter = (struct meter){0};
    return cost;
}
