/* node_vitals.c - see the header. */
#include "node_vitals.h"

#include "kv_router.h"
#include "task.h"

#define MEASURE_INTERVAL_NS (2 * NS_PER_S)

static void add_ranges(const struct ranges *ranges, struct node_load *load) {
    struct ranges_load led = ranges_load(ranges);
    load->replicas = (uint32_t)ranges_count(ranges);
    load->leaders = (uint32_t)led.leaders;
    load->commands_per_s = (uint32_t)led.commands_per_s;
}

/* Since it was last asked. */
static uint32_t cpu_percent(struct node_vitals *vitals) {
    if (!vitals->cpu_ns) return 0;
    uint64_t now_ns = env_now_ns(vitals->env), cpu_ns = vitals->cpu_ns();
    uint64_t passed_ns = now_ns - vitals->measured_ns, used_ns = cpu_ns - vitals->measured_cpu_ns;
    bool is_first = vitals->measured_ns == 0;
    vitals->measured_ns = now_ns;
    vitals->measured_cpu_ns = cpu_ns;
    return is_first || passed_ns == 0 ? 0 : (uint32_t)(100 * used_ns / passed_ns);
}

/* Gateway nodes hold no replicas, and cannot help. */
static bool is_saturated(struct node_vitals *vitals, const struct node_load *own) {
    const struct node_directory *directory = gossip_directory(vitals->gossip);
    uint64_t commands = kv_router_commands(vitals->router);
    struct saturation_sample sample = {.cpu_percent = own->cpu_percent,
                                       .led_per_s = own->commands_per_s,
                                       .cluster_per_s = own->commands_per_s,
                                       .sent_per_s = (commands - vitals->measured_commands) *
                                                     NS_PER_S / MEASURE_INTERVAL_NS};
    vitals->measured_commands = commands;
    for (size_t i = 0; i < directory->count; i++) {
        const struct node_entry *entry = directory->entries[i];
        const struct node_load *load = &entry->record.load;
        if (entry->record.id == gossip_self(vitals->gossip)->record.id ||
            entry->health != NODE_ALIVE || load->replicas == 0)
            continue;
        sample.cluster_per_s += load->commands_per_s;
        if (load->cpu_percent > sample.others_cpu_percent)
            sample.others_cpu_percent = load->cpu_percent;
    }
    saturation_update(&vitals->saturation, &sample);
    return vitals->saturation.saturated;
}

/* Others may fill the same disk, so its capacity is what this node has and could still get. */
static void measure(struct node_vitals *vitals) {
    struct node_record self = gossip_self(vitals->gossip)->record;
    uint64_t free_bytes = env_disk_free_bytes(vitals->env, vitals->data_dir);
    uint64_t data_bytes = engine_size_estimate(vitals->engine, SLICE_EMPTY, SLICE_LITERAL("\xff"));
    self.load = (struct node_load){.used_bytes = data_bytes + log_store_size_bytes(vitals->log),
                                   .cpu_percent = cpu_percent(vitals)};
    add_ranges(vitals->ranges, &self.load);
    self.load.saturated = vitals->router && is_saturated(vitals, &self.load);
    self.capacity_bytes = free_bytes == UINT64_MAX ? 0 : self.load.used_bytes + free_bytes;
    gossip_update(vitals->gossip, &self);
}

static void keep_measuring(void *arg) {
    struct node_vitals *vitals = arg;
    while (task_sleep(vitals->env, MEASURE_INTERVAL_NS))
        measure(vitals);
}

void node_vitals_start(struct node_vitals *vitals, struct tasks *tasks) {
    measure(vitals);
    task_start(tasks, keep_measuring, vitals, NULL);
}
