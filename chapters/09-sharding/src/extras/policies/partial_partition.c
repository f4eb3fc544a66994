/* partial_partition.c - see the header. */
#include "partial_partition.h"

#include <inttypes.h>

#include "mem.h"
#include "ranges_internal.h"
#include "replica_links.h"

#define PAUSE_MIN_NS NS_PER_S
#define PAUSE_MAX_NS (600 * NS_PER_S)
/* A link that loses large packets works again and again for a moment. */
#define FORGET_AFTER_NS (30 * NS_PER_S)
/* One check a second. Gossip must have time to suspect a node that has died, and the connection to
 * one that has restarted must have time to come back. */
enum { CHECKS_UNTIL_BROKEN = 5 };

struct down_link {
    uint64_t node_id;
    uint64_t checks; /* in a row that have found the node alive, and no connection to it */
};

struct partial_partition {
    struct env *env;
    const struct ranges *ranges;
    struct peers *peers;
    const struct node_directory *directory;
    const struct node_roster *roster;
    struct down_link *links; /* as of the last check */
    size_t link_count;
    uint64_t node_id; /* last found unreachable; 0: none */
    uint64_t found_ns, pause_ns, not_before_ns;
};

static bool is_connected(const struct partial_partition *watch, uint64_t node_id) {
    const struct rpc_client *client = peers_client(watch->peers, node_id);
    return client != NULL && rpc_client_connected(client);
}

static uint64_t checks_of(const struct partial_partition *watch, uint64_t node_id) {
    for (size_t i = 0; i < watch->link_count; i++)
        if (watch->links[i].node_id == node_id) return watch->links[i].checks;
    return 0;
}

/* To nodes that others reach and this one does not. */
static void find_down_links(struct partial_partition *watch) {
    struct down_link *links = NULL;
    size_t count = 0, capacity = 0;
    for (size_t i = 0; i < peers_count(watch->peers); i++) {
        uint64_t node_id = peers_at(watch->peers, i);
        const struct node_entry *entry = node_directory_find(watch->directory, node_id);
        bool alive = entry != NULL && entry->health == NODE_ALIVE && entry->incarnation > 0;
        if (!alive || is_connected(watch, node_id)) continue;
        MEM_GROW(links, count, capacity);
        links[count++] = (struct down_link){node_id, checks_of(watch, node_id) + 1};
    }
    mem_free(watch->links);
    watch->links = links;
    watch->link_count = count;
}

bool partial_partition_is_broken(const struct partial_partition *watch, uint64_t node_id) {
    return watch != NULL && (checks_of(watch, node_id) >= CHECKS_UNTIL_BROKEN ||
                             replica_set_link_is_cut(watch->ranges->options.replicas, node_id));
}

void partial_partition_add_links(const struct partial_partition *watch, struct arena *arena,
                                 uint64_t **nodes, size_t *count) {
    for (size_t i = 0; watch != NULL && i < watch->link_count; i++) {
        uint64_t node_id = watch->links[i].node_id;
        if (watch->links[i].checks < CHECKS_UNTIL_BROKEN ||
            node_roster_is_gateway(watch->roster, node_id) ||
            replica_set_link_is_cut(watch->ranges->options.replicas, node_id))
            continue;
        ARENA_GROW(arena, *nodes, *count);
        (*nodes)[(*count)++] = node_id;
    }
}

/* The first node with a broken link that is no gateway node; 0: there is none. */
static uint64_t find_unreachable(const struct partial_partition *watch) {
    for (size_t i = 0; i < peers_count(watch->peers); i++) {
        uint64_t node_id = peers_at(watch->peers, i);
        if (partial_partition_is_broken(watch, node_id) &&
            !node_roster_is_gateway(watch->roster, node_id))
            return node_id;
    }
    return 0;
}

static bool transfer_away(const struct partial_partition *watch, struct replica *replica) {
    struct raft_progress_view members[RAFT_MAX_VOTERS];
    size_t count = replica != NULL ? replica_progress(replica, members, RAFT_MAX_VOTERS) : 0;
    for (size_t i = 0; i < count; i++) {
        /* The term varies the choice, so that a leadership does not pass between the same two. */
        uint64_t target = members[(i + replica_raft_status(replica).term) % count].node;
        if (!is_connected(watch, target) || partial_partition_is_broken(watch, target)) continue;
        if (replica_hand_over(replica, target) == STATUS_OK) return true;
    }
    return false;
}

static void transfer_all(struct partial_partition *watch) {
    size_t count = transfer_away(watch, ranges_find_replica(watch->ranges, RANGE_ID_CLOCK));
    for (size_t i = 0; i < ranges_count(watch->ranges); i++)
        count += transfer_away(watch, ranges_at(watch->ranges, i)->replica);
    if (count == 0) return;
    log_warn(env_log(watch->env), "partition",
             "cannot reach a node that others reach: transferring leaderships peer=%" PRIu64
             " groups=%zu",
             watch->node_id, count);
    watch->not_before_ns = env_deadline_ns(watch->env, watch->pause_ns);
    watch->pause_ns = 4 * watch->pause_ns < PAUSE_MAX_NS ? 4 * watch->pause_ns : PAUSE_MAX_NS;
}

static void give_way(struct partial_partition *watch, uint64_t node_id) {
    uint64_t now_ns = env_now_ns(watch->env);
    if (node_id != watch->node_id || now_ns - watch->found_ns >= FORGET_AFTER_NS) {
        watch->node_id = node_id;
        watch->not_before_ns = 0;
        watch->pause_ns = PAUSE_MIN_NS;
    }
    watch->found_ns = now_ns;
    if (now_ns >= watch->not_before_ns) transfer_all(watch);
}

void partial_partition_report(struct partial_partition *watch, uint64_t node_id) {
    if (watch != NULL && !tasks_have_stopped(watch->ranges->options.tasks))
        give_way(watch, node_id);
}

static void check_links(void *arg) {
    struct partial_partition *watch = arg;
    find_down_links(watch);
    uint64_t node_id = find_unreachable(watch);
    if (node_id != 0) give_way(watch, node_id);
}

static void deinit(void *watch) { mem_free(((struct partial_partition *)watch)->links); }

struct partial_partition *partial_partition_start(const struct ranges *ranges, struct peers *peers,
                                                  const struct node_directory *directory,
                                                  const struct node_roster *roster) {
    struct tasks *tasks = ranges->options.tasks;
    struct partial_partition *watch = TASKS_NEW(tasks, struct partial_partition, deinit);
    *watch =
        (struct partial_partition){ranges->options.env, ranges, peers, directory, .roster = roster};
    task_every(tasks, NS_PER_S, check_links, watch);
    return watch;
}
