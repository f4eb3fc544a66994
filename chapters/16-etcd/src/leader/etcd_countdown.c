/* etcd_countdown.c - the arithmetic of lease deadlines. */
#include "etcd_countdown.h"

struct etcd_countdown etcd_countdown_start(int64_t ttl_s, int64_t checkpoint_s, uint64_t now_ns) {
    int64_t left_s = checkpoint_s > 0 ? checkpoint_s : ttl_s;
    return (struct etcd_countdown){ttl_s, now_ns + (uint64_t)left_s * NS_PER_S};
}

void etcd_countdown_renew(struct etcd_countdown *countdown, uint64_t now_ns) {
    countdown->deadline_ns = now_ns + (uint64_t)countdown->ttl_s * NS_PER_S;
}

bool etcd_countdown_expired(const struct etcd_countdown *countdown, uint64_t now_ns) {
    return now_ns >= countdown->deadline_ns;
}

int64_t etcd_countdown_remaining_s(const struct etcd_countdown *countdown, uint64_t now_ns) {
    if (etcd_countdown_expired(countdown, now_ns)) return 0;
    return (int64_t)((countdown->deadline_ns - now_ns) / NS_PER_S);
}

int64_t etcd_countdown_checkpoint_s(const struct etcd_countdown *countdown, uint64_t now_ns) {
    return (int64_t)((countdown->deadline_ns - now_ns + NS_PER_S - 1) / NS_PER_S);
}
