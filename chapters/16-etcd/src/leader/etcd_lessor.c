/* etcd_lessor.c - one timer per lease, which fires at its deadline or its next checkpoint. */
#include "etcd_lessor.h"

#include <uthash.h>
#include <utlist.h>

#include "etcd_countdown.h"
#include "mem.h"

#define REVOKE_RETRY_NS (500 * NS_PER_MS)

struct etcd_timed_lease {
    int64_t id;
    struct etcd_lessor *lessor;
    struct etcd_countdown countdown;
    struct env_timer timer;
    struct etcd_timed_lease *prev, *next; /* in `due`; prev is NULL otherwise */
    UT_hash_handle hh;
};

static struct etcd_timed_lease *find_lease(const struct etcd_lessor *lessor, int64_t id) {
    struct etcd_timed_lease *lease;
    HASH_FIND(hh, lessor->leases, &id, sizeof id, lease);
    return lease;
}

static void on_lease_timer(void *arg) {
    struct etcd_timed_lease *lease = arg;
    DL_APPEND(lease->lessor->due, lease);
    env_post(lease->lessor->env, lease->lessor->on_due);
}

static void unschedule(struct etcd_timed_lease *lease) {
    env_timer_stop(&lease->timer);
    if (lease->prev != NULL) DL_DELETE(lease->lessor->due, lease);
    lease->prev = NULL;
}

static void schedule(struct etcd_timed_lease *lease, uint64_t now_ns) {
    uint64_t at_ns = now_ns + ETCD_CHECKPOINT_INTERVAL_NS;
    if (lease->countdown.deadline_ns < at_ns) at_ns = lease->countdown.deadline_ns;
    if (at_ns <= now_ns) at_ns = now_ns + REVOKE_RETRY_NS;
    unschedule(lease);
    env_timer_start(lease->lessor->env, &lease->timer, at_ns);
}

static void remove_lease(struct etcd_lessor *lessor, int64_t id) {
    struct etcd_timed_lease *lease = find_lease(lessor, id);
    if (lease == NULL) return;
    unschedule(lease);
    HASH_DEL(lessor->leases, lease);
    mem_free(lease);
}

static void add_lease(struct etcd_lessor *lessor, int64_t id, int64_t ttl_s, int64_t checkpoint_s) {
    uint64_t now_ns = env_now_ns(lessor->env);
    struct etcd_timed_lease *lease = MEM_NEW(struct etcd_timed_lease);
    lease->id = id;
    lease->lessor = lessor;
    lease->countdown = etcd_countdown_start(ttl_s, checkpoint_s, now_ns);
    env_timer_init(&lease->timer, on_lease_timer, lease);
    HASH_ADD(hh, lessor->leases, id, sizeof lease->id, lease);
    schedule(lease, now_ns);
}

enum status etcd_lessor_load(struct etcd_lessor *lessor, struct etcd_view *view) {
    struct etcd_lease_list list;
    int64_t first_id = lessor->next_to_load;
    lessor->next_to_load = 0;
    TRY(etcd_lease_page(view, first_id, ETCD_LEASES_PER_LOAD + 1, &list));
    if (list.count > ETCD_LEASES_PER_LOAD) lessor->next_to_load = list.items[--list.count].id;
    for (size_t i = 0; i < list.count; i++)
        add_lease(lessor, list.items[i].id, list.items[i].row.ttl_s,
                  list.items[i].row.checkpoint_s);
    return STATUS_OK;
}

void etcd_lessor_clear(struct etcd_lessor *lessor) {
    lessor->next_to_load = 0;
    while (lessor->leases != NULL)
        remove_lease(lessor, lessor->leases->id);
}

static enum etcd_error admit_grant(struct etcd_lessor *lessor,
                                   Etcdserverpb__LeaseGrantRequest *grant) {
    if (HASH_COUNT(lessor->leases) >= ETCD_MAX_LEASES) return ETCD_TOO_MANY_LEASES;
    if (grant->ttl < ETCD_MIN_TTL_S) grant->ttl = ETCD_MIN_TTL_S;
    while (grant->id == 0) {
        env_random_bytes(lessor->env, &grant->id, sizeof grant->id);
        grant->id &= INT64_MAX;
    }
    return ETCD_OK;
}

static void renew(struct etcd_lessor *lessor, const Etcdserverpb__LeaseKeepAliveRequest *request) {
    struct etcd_timed_lease *lease = find_lease(lessor, request->id);
    if (lease == NULL) return;
    uint64_t now_ns = env_now_ns(lessor->env);
    etcd_countdown_renew(&lease->countdown, now_ns);
    schedule(lease, now_ns);
}

static int64_t remaining_s(const struct etcd_lessor *lessor,
                           const Etcdserverpb__LeaseTimeToLiveRequest *request) {
    const struct etcd_timed_lease *lease = find_lease(lessor, request->id);
    if (lease == NULL) return -1;
    return etcd_countdown_remaining_s(&lease->countdown, env_now_ns(lessor->env));
}

enum etcd_error etcd_lessor_admit(struct etcd_lessor *lessor, struct etcd_request *request) {
    if (request->op == ETCD_OP_GRANT) return admit_grant(lessor, request->message);
    if (request->op == ETCD_OP_KEEP_ALIVE) renew(lessor, request->message);
    if (request->op == ETCD_OP_TIME_TO_LIVE)
        request->remaining_s = remaining_s(lessor, request->message);
    return ETCD_OK;
}

void etcd_lessor_applied(struct etcd_lessor *lessor, const struct etcd_request *request) {
    if (request->op == ETCD_OP_GRANT) {
        const Etcdserverpb__LeaseGrantRequest *grant = request->message;
        add_lease(lessor, grant->id, grant->ttl, 0);
    } else if (request->op == ETCD_OP_REVOKE) {
        const Etcdserverpb__LeaseRevokeRequest *revoke = request->message;
        remove_lease(lessor, revoke->id);
    }
}

struct etcd_request etcd_lessor_take_due(struct etcd_lessor *lessor, struct arena *arena) {
    struct etcd_timed_lease *lease = lessor->due;
    uint64_t now_ns = env_now_ns(lessor->env);
    bool expired = etcd_countdown_expired(&lease->countdown, now_ns);
    struct etcd_request request =
        etcd_request_new(expired ? ETCD_OP_REVOKE : ETCD_OP_CHECKPOINT, arena);
    if (expired) {
        Etcdserverpb__LeaseRevokeRequest *revoke = request.message;
        revoke->id = lease->id;
    } else {
        Cairn__EtcdLease *checkpoint = request.message;
        checkpoint->id = lease->id;
        checkpoint->ttl_s = etcd_countdown_checkpoint_s(&lease->countdown, now_ns);
    }
    schedule(lease, now_ns);
    return request;
}
