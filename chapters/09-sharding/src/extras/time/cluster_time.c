/* cluster_time.c - reads other nodes' wall clocks, votes, and tells the time. */
#include <inttypes.h>
#include <stdlib.h>

#include "cluster_time.pb-c.h"
#include "cluster_time_internal.h"
#include "mem.h"
#include "node_roster.h"
#include "peers.h"
#include "rpc_service.h"

#define AGREEMENT_NS ((int64_t)CLOCK_STEP_MIN_NS / 2)
#define ROUND_NS NS_PER_S
#define START_ROUND_NS (50 * NS_PER_MS) /* until the node knows the time */
#define START_NS (2 * NS_PER_S)
/* The start of 2099. Timestamps end soon after it, so a running cluster does not step there. */
#define TIME_END_NS (UINT64_C(4070908800) * NS_PER_S)
/* How long a step may take to be noticed by the oracle, committed, and read from there. */
#define SETTLE_NS (3 * ROUND_NS)

static bool is_starting(const struct cluster_time *time) {
    return !time->known && env_now_ns(time->env) < time->started_ns + START_NS;
}

static bool has_vote(const struct cluster_time *time) {
    return !log_store_node(time->group->log)->gateway;
}

static int64_t own_offset_ns(const struct cluster_time *time) {
    return (int64_t)(env_wall_ns(time->env) - env_now_ns(time->env));
}

static uint64_t time_at(const struct cluster_time *time, int64_t offset_ns) {
    return env_now_ns(time->env) + (uint64_t)offset_ns;
}

static bool is_within(int64_t a_ns, int64_t b_ns, int64_t limit_ns) {
    uint64_t difference_ns = (uint64_t)a_ns - (uint64_t)b_ns;
    return difference_ns <= (uint64_t)limit_ns || -difference_ns <= (uint64_t)limit_ns;
}

/* ---- the vote -------------------------------------------------------------------------------- */

static void log_own_clock(struct cluster_time *time) {
    int64_t own_ns = own_offset_ns(time);
    time->deviates = !is_within(own_ns, time->offset_ns, AGREEMENT_NS);
    if (time->deviates == time->warned) return;
    time->warned = time->deviates;
    if (time->deviates)
        log_warn(env_log(time->env), "clock",
                 "this node's wall clock differs from the cluster's time and is ignored "
                 "offset_ms=%" PRId64,
                 (own_ns - time->offset_ns) / (int64_t)NS_PER_MS);
    else
        log_info(env_log(time->env), "clock", "this node's wall clock agrees with the cluster's");
}

static void set_time(struct cluster_time *time, int64_t offset_ns) {
    if (time->known && time_at(time, offset_ns) >= TIME_END_NS) return;
    bool steps = time->known && !is_within(offset_ns, time->offset_ns, CLOCK_STEP_MIN_NS);
    if (steps) time->settled_ns = env_deadline_ns(time->env, SETTLE_NS);
    if (steps && time->oracle.role == TIME_LEADS)
        time->oracle.unrecorded_ns += offset_ns - time->offset_ns;
    if (steps || !time->known) time->steady_from_ns = time_at(time, offset_ns);
    time->offset_ns = offset_ns;
    time->known = true;
}

static bool has_majority(const struct cluster_time *time, int64_t offset_ns) {
    size_t votes = has_vote(time) && is_within(own_offset_ns(time), offset_ns, AGREEMENT_NS);
    for (size_t i = 0; i < TIME_PEERS_MAX; i++) {
        const struct time_reading *reading = &time->readings[i];
        votes += reading->answered &&
                 is_within(reading->wall_offset_ns, offset_ns, AGREEMENT_NS + reading->error_ns);
    }
    return votes >= time->quorum;
}

/* Our own clock comes first, because it can be read exactly. */
static bool find_majority(const struct cluster_time *time, int64_t *out_ns) {
    *out_ns = own_offset_ns(time);
    if (has_majority(time, *out_ns)) return true;
    for (size_t i = 0; i < TIME_PEERS_MAX; i++) {
        *out_ns = time->readings[i].wall_offset_ns;
        if (time->readings[i].answered && has_majority(time, *out_ns)) return true;
    }
    return false;
}

static int compare_offsets(const void *a, const void *b) {
    int64_t a_ns = *(const int64_t *)a, b_ns = *(const int64_t *)b;
    return (a_ns > b_ns) - (a_ns < b_ns);
}

/* All nodes have restarted, and those that are up disagree. The oracle must still serve. It takes
 * the lower median, since timestamps can catch up but not go back, or a later clock if that one is
 * behind timestamps that were already issued. */
static void guess_time(struct cluster_time *time) {
    int64_t offsets_ns[TIME_PEERS_MAX + 1] = {own_offset_ns(time)};
    size_t count = 1;
    for (size_t i = 0; i < TIME_PEERS_MAX; i++)
        if (time->readings[i].answered) offsets_ns[count++] = time->readings[i].wall_offset_ns;
    const struct raft_configuration *group = replica_configuration(time->group->replica);
    size_t voters = 0;
    for (size_t i = 0; i < group->count; i++)
        voters += group->members[i].suffrage == RAFT_VOTER;
    if (count == 1 && voters > 1) return; /* those who elected us will answer the next round */
    if (count > 1 && is_starting(time)) return; /* another node may still break the tie */
    qsort(offsets_ns, count, sizeof offsets_ns[0], compare_offsets);
    uint64_t reached_ns =
        clock_steps_time_ns(&time->steps, cluster_clock_bound(time->group->clock));
    size_t chosen = (count - 1) / 2;
    while (chosen + 1 < count && time_at(time, offsets_ns[chosen]) + CLOCK_LEAD_MAX_NS < reached_ns)
        chosen++;
    set_time(time, offsets_ns[chosen]);
}

/* A node that knows the time keeps it. */
static void end_round_without_majority(struct cluster_time *time) {
    for (size_t i = 0; i < TIME_PEERS_MAX && !time->known; i++) {
        const struct time_reading *reading = &time->readings[i];
        if (reading->answered && reading->knows_time) set_time(time, reading->cluster_offset_ns);
    }
    if (!time->known && time->oracle.role == TIME_ELECTED && time->group->replica != NULL)
        guess_time(time);
}

static bool round_is_running(const struct cluster_time *time) {
    for (size_t i = 0; i < TIME_PEERS_MAX; i++)
        if (time->readings[i].call != NULL) return true;
    return false;
}

static void vote(struct cluster_time *time) {
    int64_t offset_ns = 0;
    if (time->decided) return;
    time->decided = find_majority(time, &offset_ns);
    if (time->decided)
        set_time(time, offset_ns);
    else if (round_is_running(time))
        return;
    else
        end_round_without_majority(time);
    if (time->known) log_own_clock(time);
    time_oracle_advance(time);
}

/* ---- readings -------------------------------------------------------------------------------- */

static void take_reading(struct time_reading *reading, const Cairn__TimeReading *message) {
    uint64_t half_trip_ns = (env_now_ns(reading->time->env) - reading->sent_ns) / 2;
    uint64_t read_ns = reading->sent_ns + half_trip_ns;
    struct clock_steps steps;
    if (clock_steps_decode(rpc_slice(message->steps), &steps))
        time_oracle_learn(reading->time, &steps);
    /* A gateway is asked only as long as the roster lacks it. */
    reading->answered = half_trip_ns < AGREEMENT_NS && !message->gateway;
    reading->error_ns = (int64_t)half_trip_ns;
    reading->wall_offset_ns = (int64_t)(message->wall_ns - read_ns);
    reading->knows_time = message->cluster_ns != 0;
    reading->cluster_offset_ns = (int64_t)(message->cluster_ns - read_ns);
}

static void on_reply(void *arg, enum status status, struct slice reply, const struct error *error) {
    struct time_reading *reading = arg;
    struct arena arena = {0};
    (void)error;
    reading->call = NULL;
    if (status == STATUS_CANCELLED) return; /* the node stops */
    const ProtobufCMessage *message =
        status == STATUS_OK ? rpc_unpack(&cairn__time_reading__descriptor, reply, &arena) : NULL;
    if (message != NULL) take_reading(reading, (const Cairn__TimeReading *)message);
    arena_deinit(&arena);
    vote(reading->time);
}

static bool is_gateway(const struct cluster_time *time, uint64_t node_id) {
    return time->roster != NULL && node_roster_is_gateway(time->roster, node_id);
}

static size_t count_quorum(const struct cluster_time *time) {
    size_t others = 0;
    for (size_t i = 0; i < peers_count(time->peers) && others < TIME_PEERS_MAX; i++)
        others += !is_gateway(time, peers_at(time->peers, i));
    return (others + has_vote(time)) / 2 + 1;
}

/* Asks the connected nodes with the lowest ids, so that all nodes consult the same clocks. */
static void ask_peers(struct cluster_time *time) {
    struct request request = request_init(env_deadline_ns(time->env, ROUND_NS * 9 / 10));
    size_t count = peers_count(time->peers), asked = 0;
    time->quorum = count_quorum(time);
    time->decided = false;
    for (size_t i = 0; i < TIME_PEERS_MAX; i++) {
        if (time->readings[i].call != NULL) rpc_cancel(time->readings[i].call);
        time->readings[i] = (struct time_reading){.time = time, .sent_ns = env_now_ns(time->env)};
    }
    for (size_t i = 0; i < count && asked < TIME_PEERS_MAX; i++) {
        struct rpc_client *client = peers_client(time->peers, peers_at(time->peers, i));
        if (client == NULL || !rpc_client_connected(client)) continue;
        if (is_gateway(time, peers_at(time->peers, i))) continue;
        struct time_reading *reading = &time->readings[asked++];
        reading->call =
            rpc_call(client, METHOD_TIME_READ, SLICE_EMPTY, &request, on_reply, reading);
    }
}

static void on_timer(void *arg) {
    struct cluster_time *time = arg;
    if (time->known || !round_is_running(time)) {
        ask_peers(time);
        vote(time);
    }
    env_timer_start(time->env, &time->timer,
                    env_deadline_ns(time->env, time->known ? ROUND_NS : START_ROUND_NS));
}

void time_start_round_soon(struct cluster_time *time) {
    env_timer_start(time->env, &time->timer, env_now_ns(time->env));
}

static enum status tell_time(void *arg, struct rpc_job *job, struct error *error) {
    struct cluster_time *time = arg;
    Cairn__TimeReading message = CAIRN__TIME_READING__INIT;
    struct buf steps = BUF_INIT;
    (void)error;
    clock_steps_encode(&time->steps, &steps);
    message.wall_ns = env_wall_ns(time->env);
    message.gateway = !has_vote(time);
    message.cluster_ns = time->known ? time_now_ns(time) : 0;
    message.steps = rpc_bytes(buf_slice(&steps));
    rpc_pack(&job->reply, &message.base);
    buf_deinit(&steps);
    return STATUS_OK;
}

/* ---- telling the time ------------------------------------------------------------------------ */

uint64_t time_now_ns(struct cluster_time *time) {
    uint64_t wall_ns = env_wall_ns(time->env), now_ns = env_now_ns(time->env);
    int64_t own_ns = (int64_t)(wall_ns - now_ns);
    if (!time->known || is_within(own_ns, time->offset_ns, AGREEMENT_NS)) return wall_ns;
    if (!time->deviates) time_start_round_soon(time);
    time->deviates = true;
    if (time->quorum == 1 && has_vote(time)) set_time(time, own_ns);
    return now_ns + (uint64_t)time->offset_ns;
}

uint64_t cluster_time_now_ns(const struct ticket_clock *tickets, struct env *env) {
    return tickets->time != NULL ? time_now_ns(tickets->time) : env_wall_ns(env);
}

const struct clock_steps *cluster_time_steps(const struct ticket_clock *tickets) {
    static const struct clock_steps none;
    return tickets->time != NULL ? &tickets->time->steps : &none;
}

bool cluster_time_is_starting(const struct ticket_clock *tickets) {
    return tickets->time != NULL && is_starting(tickets->time);
}

hlc_timestamp cluster_time_timestamp(const struct ticket_clock *tickets, struct env *env) {
    if (cluster_time_is_starting(tickets) && tickets->known != 0) return tickets->known;
    hlc_timestamp estimate = hlc_from_wall(
        clock_steps_timestamp_ns(cluster_time_steps(tickets), cluster_time_now_ns(tickets, env)));
    return estimate > tickets->known ? estimate : tickets->known;
}

/* Whether timestamps have made a step that is not recorded. */
static bool is_unexplained(const struct ticket_clock *tickets, uint64_t expected_ns) {
    return hlc_to_wall_ns(tickets->known) > expected_ns + CLOCK_LEAD_MAX_NS;
}

enum status cluster_time_convert(const struct ticket_clock *tickets, uint64_t time_ns,
                                 hlc_timestamp *out) {
    struct cluster_time *time = tickets->time;
    bool trusted = clock_steps_convert(cluster_time_steps(tickets), time_ns, out);
    if (time == NULL) return STATUS_OK;
    if (is_unexplained(tickets, clock_steps_timestamp_ns(&time->steps, time_now_ns(time))) ||
        env_now_ns(time->env) < time->settled_ns)
        return STATUS_UNAVAILABLE;
    return trusted ? STATUS_OK : STATUS_INVALID;
}

struct cluster_time_status cluster_time_status(const struct ticket_clock *tickets) {
    struct cluster_time *time = tickets->time;
    if (time == NULL) return (struct cluster_time_status){0};
    uint64_t now_ns = time_now_ns(time);
    uint64_t timestamp_ns = clock_steps_timestamp_ns(&time->steps, now_ns);
    if (is_unexplained(tickets, timestamp_ns)) timestamp_ns = hlc_to_wall_ns(tickets->known);
    int64_t offset_ns = (int64_t)(env_wall_ns(time->env) - now_ns);
    return (struct cluster_time_status){.wall_offset_ns =
                                            is_within(offset_ns, 0, AGREEMENT_NS) ? 0 : offset_ns,
                                        .timestamps_ahead_ns = timestamp_ns - now_ns};
}

/* ---- its life -------------------------------------------------------------------------------- */

enum status cluster_time_open(struct clock_group *group, struct engine *engine, struct peers *peers,
                              struct rpc_server *server, struct tasks *tasks,
                              struct cluster_time **out, struct error *error) {
    struct cluster_time *time = *out = MEM_NEW(struct cluster_time);
    time->env = group->env;
    time->group = group;
    time->engine = engine;
    time->peers = peers;
    time->started_ns = env_now_ns(time->env);
    static const struct rpc_procedure row = {METHOD_TIME_READ, "time read", .run = tell_time};
    rpc_serve(server, tasks, &(struct rpc_service){&row, 1, .arg = time});
    env_timer_init(&time->timer, on_timer, time);
    time_start_round_soon(time);
    cluster_clock_tickets(group->clock)->time = time;
    return time_oracle_open(time, error);
}

void cluster_time_set_roster(struct cluster_time *time, const struct node_roster *roster) {
    time->roster = roster;
}

void cluster_time_free(struct cluster_time *time) {
    if (time == NULL) return;
    cluster_clock_tickets(time->group->clock)->time = NULL;
    env_timer_stop(&time->timer);
    for (size_t i = 0; i < TIME_PEERS_MAX; i++)
        if (time->readings[i].call != NULL) rpc_cancel(time->readings[i].call);
    mem_free(time);
}
