/* clock_node.c - the machine of a node that has the clock's group, and draws on behalf of clients;
 * and the same with ranges beside it. */
#include "clock_node.h"

#include "clock.pb-c.h"
#include "mem.h"
#include "peers.h"
#include "rpc_service.h"

/* Many draws at the same time. */
struct trial {
    struct rpc_call *call;
    size_t waiting;
    enum status status; /* of the last that failed */
    hlc_timestamp smallest, largest;
    uint64_t began_ns, messages_before;
    struct ticket_wait waits[];
};

struct clock_machine {
    const struct group_node_parts *parts;
    struct cluster_clock *clock;
    struct tasks *tasks;
    struct replicator *replicator; /* NULL until the members are known */
    struct trial *trial;           /* one at a time; NULL: none */
    struct cluster_node *ranges;   /* NULL: none, or not yet */
};

/* ---- draws on behalf of a client ------------------------------------------------------------ */

static void refuse(struct rpc_call *call, enum status status, const char *why) {
    struct error error;
    (void)error_set(&error, status, "%s", why);
    rpc_reply_error(call, &error);
}

static void end_trial(struct clock_machine *machine) {
    struct trial *trial = machine->trial;
    Cairn__ClockTried reply = CAIRN__CLOCK_TRIED__INIT;
    machine->trial = NULL;
    (void)machine->replicator->ops->leads(machine->replicator, &reply.leader);
    reply.node_id = machine->parts->node_id;
    reply.smallest = trial->smallest;
    reply.largest = trial->largest;
    reply.duration_ns = env_now_ns(machine->parts->env) - trial->began_ns;
    reply.messages = cluster_clock_messages(machine->clock) - trial->messages_before;
    if (trial->status == STATUS_OK)
        rpc_reply_message(trial->call, &reply.base);
    else
        refuse(trial->call, trial->status, "the timestamp oracle has no leader; retry");
    mem_free(trial);
}

static void note_ticket(struct trial *trial, enum status status, hlc_timestamp ticket) {
    if (status != STATUS_OK) {
        trial->status = status;
        return;
    }
    if (trial->smallest == 0 || ticket < trial->smallest) trial->smallest = ticket;
    if (ticket > trial->largest) trial->largest = ticket;
}

static void on_ticket(struct ticket_wait *wait, enum status status, hlc_timestamp ticket) {
    struct clock_machine *machine = wait->arg;
    note_ticket(machine->trial, status, ticket);
    if (--machine->trial->waiting == 0) end_trial(machine);
}

static void begin_trial(struct clock_machine *machine, struct rpc_call *call, size_t draws) {
    struct ticket_clock *tickets = cluster_clock_tickets(machine->clock);
    struct trial *trial = mem_zalloc(sizeof(*trial) + draws * sizeof(trial->waits[0]));
    trial->call = call;
    trial->began_ns = env_now_ns(machine->parts->env);
    trial->messages_before = cluster_clock_messages(machine->clock);
    machine->trial = trial;
    for (size_t i = 0; i < draws; i++) {
        hlc_timestamp ticket;
        trial->waits[i] = (struct ticket_wait){.done = on_ticket, .arg = machine};
        if (ticket_draw(tickets, &trial->waits[i], &ticket) == STATUS_OK)
            note_ticket(trial, STATUS_OK, ticket);
        else
            trial->waiting++;
    }
    if (trial->waiting == 0) end_trial(machine);
}

static enum status on_try(void *arg, struct rpc_job *job, struct error *error) {
    struct clock_machine *machine = arg;
    const Cairn__ClockTry *request = job->message;
    if (request->draws == 0 || request->draws > CLOCK_TRY_MAX)
        return error_set(error, STATUS_INVALID, "from 1 to 100000 timestamps at a time");
    if (machine->replicator == NULL)
        return error_set(error, STATUS_UNAVAILABLE, "the cluster is not formed yet");
    if (machine->trial != NULL)
        return error_set(error, STATUS_BUSY, "the node is serving another request for timestamps");
    begin_trial(machine, rpc_job_take_call(job), request->draws);
    return STATUS_OK;
}

/* ---- the node's machine --------------------------------------------------------------------- */

static struct rpc_client *client_of(void *arg, uint64_t node_id) {
    const struct clock_machine *machine = arg;
    struct peers *peers = machine->parts->peers;
    return peers != NULL ? peers_client(peers, node_id) : NULL;
}

static void *open_clock(const struct group_node_parts *parts) {
    struct clock_machine *machine = MEM_NEW(struct clock_machine);
    struct cluster_clock_options options = {.env = parts->env,
                                            .engine = parts->engine,
                                            .metrics = parts->metrics,
                                            .node_id = parts->node_id,
                                            .key = SLICE_LITERAL("clock"),
                                            .client = client_of,
                                            .client_arg = machine};
    static const struct rpc_procedure try = {METHOD_CLOCK_TRY, "clock try", on_try,
                                             .takes = &cairn__clock_try__descriptor};
    machine->tasks = tasks_new(parts->env);
    machine->parts = parts;
    machine->clock = cluster_clock_new(&options);
    cluster_clock_tell_frames(machine->clock, parts->rpc);
    rpc_serve(parts->server, machine->tasks, &(struct rpc_service){&try, 1, .arg = machine});
    return machine;
}

static enum status serve_clock(void *self, const struct group_node_parts *parts,
                               struct replicator *replicator, struct error *error) {
    struct clock_machine *machine = self;
    machine->replicator = replicator;
    cluster_clock_serve(machine->clock, parts->server, machine->tasks);
    return cluster_clock_attach(machine->clock, replicator, error);
}

static enum status serve_all(void *self, const struct group_node_parts *parts,
                             struct replicator *replicator, struct error *error) {
    struct clock_machine *machine = self;
    TRY(serve_clock(self, parts, replicator, error));
    return cluster_node_open(parts->config, parts, cluster_clock_tickets(machine->clock),
                             &machine->ranges, error);
}

static void stop_ranges(void *self) { cluster_node_stop(((struct clock_machine *)self)->ranges); }

static void close_clock(void *self) {
    struct clock_machine *machine = self;
    cluster_node_free(machine->ranges);
    cluster_clock_free(machine->clock);
    if (machine->trial != NULL) {
        refuse(machine->trial->call, STATUS_CANCELLED, "the node is stopping");
        mem_free(machine->trial);
    }
    tasks_free(machine->tasks);
    mem_free(machine);
}

struct cluster_clock *clock_node_clock(void *machine) {
    return ((struct clock_machine *)machine)->clock;
}

/* ---- what Raft tells the clock -------------------------------------------------------------- */

static enum status apply(void *machine, const struct applied_entry *entry,
                         struct write_batch *batch, struct error *error) {
    return cluster_clock_machine.apply(clock_node_clock(machine), entry, batch, error);
}

static void applied(void *machine, uint64_t index) {
    cluster_clock_machine.applied(clock_node_clock(machine), index);
}

static void on_leader(void *machine, bool leads, uint64_t term) {
    cluster_clock_machine.on_leader(clock_node_clock(machine), leads, term);
}

static void restored(void *machine, uint64_t index) {
    cluster_clock_machine.restored(clock_node_clock(machine), index);
}

static const struct state_machine_ops machine_ops = {
    .apply = apply, .applied = applied, .on_leader = on_leader, .restored = restored};

const struct group_machine clock_node = {
    .ops = &machine_ops, .open = open_clock, .serve = serve_clock, .close = close_clock};

struct group_machine sharding_node(const struct node_assembly *assembly) {
    return (struct group_machine){
        .ops = &machine_ops,
        .open = open_clock,
        .serve = serve_all,
        .stop = stop_ranges,
        .close = close_clock,
        .group = CLOCK_GROUP,
        .data = {SLICE_LITERAL("clock"),
                 SLICE_LITERAL("clocl")}, /* behind the data of all ranges */
        .config = assembly};
}
