/* clock_group.c - see the header. */
#include "clock_group.h"

enum status clock_group_open(struct clock_group *group, struct error *error) {
    const struct group_state *state = log_store_group(group->log, RANGE_ID_CLOCK);
    struct replica_options options = {.group = RANGE_ID_CLOCK,
                                      .data_start = SLICE_LITERAL("\xff"),
                                      .data_end = SLICE_LITERAL("\xff\xff"),
                                      .machine = group->machine,
                                      .machine_arg = group->machine_arg,
                                      .wakes_first = true};
    if (!state || state->standing != GROUP_LIVE) return STATUS_OK;
    TRY(replica_open(group->replicas, &options, &group->replica, error));
    return cluster_clock_attach(group->clock, replica_replicator(group->replica), error);
}

enum status clock_group_admit(struct clock_group *group, const struct group_state *state,
                              struct error *error) {
    log_store_create_group(group->log, state);
    enum status status = clock_group_open(group, error);
    if (status != STATUS_OK) env_fatal(group->env, "cannot open the clock: %s", error->message);
    return status;
}

static void on_replica_gone(void *arg) {
    const struct clock_group *group = arg;
    log_info(env_log(group->env), "clock", "this node's replica was removed");
}

void clock_group_remove(struct clock_group *group) {
    group->machine->on_leader(group->machine_arg, false, 0);
    cluster_clock_detach(group->clock);
    replica_destroy(group->replica, on_replica_gone, group);
    group->replica = NULL;
}
