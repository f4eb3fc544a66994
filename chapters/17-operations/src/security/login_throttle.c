/* login_throttle.c - a bounded table of recent login failures. */
#include "login_throttle.h"

#include <stdio.h>
#include <uthash.h>

#include "mem.h"
#include "retry.h"

struct throttle_key {
    char text[128];
};

struct throttle_entry {
    struct throttle_key key;
    unsigned failures;
    uint64_t blocked_until_ns;
    UT_hash_handle hh;
};

static struct throttle_key key_of(const char *peer, const char *user) {
    struct throttle_key key = {""};
    const char *port = strrchr(peer, ':');
    (void)snprintf(key.text, sizeof(key.text), "%.*s %s", port != NULL ? (int)(port - peer) : 0,
                   peer, user);
    return key;
}

static struct throttle_entry *find(const struct login_throttle *throttle, struct throttle_key key) {
    struct throttle_entry *entry;
    HASH_FIND(hh, throttle->entries, &key, sizeof(key), entry);
    return entry;
}

static void forget(struct login_throttle *throttle, struct throttle_entry *entry) {
    HASH_DEL(throttle->entries, entry);
    mem_free(entry);
}

void login_throttle_deinit(struct login_throttle *throttle) {
    while (throttle->entries != NULL)
        forget(throttle, throttle->entries);
}

uint64_t login_throttle_wait_ns(const struct login_throttle *throttle, const char *peer,
                                const char *user, uint64_t now_ns) {
    const struct throttle_entry *entry = find(throttle, key_of(peer, user));
    return entry != NULL && entry->blocked_until_ns > now_ns ? entry->blocked_until_ns - now_ns : 0;
}

uint64_t login_throttle_fail(struct login_throttle *throttle, const char *peer, const char *user,
                             uint64_t now_ns) {
    struct throttle_entry *entry = MEM_NEW(struct throttle_entry);
    entry->key = key_of(peer, user);
    struct throttle_entry *old = find(throttle, entry->key);
    if (old != NULL && now_ns < old->blocked_until_ns + LOGIN_FORGET_NS)
        entry->failures = old->failures;
    if (old == NULL && HASH_COUNT(throttle->entries) == LOGIN_THROTTLE_ENTRIES)
        old = throttle->entries;
    if (old != NULL) forget(throttle, old);
    uint64_t delay_ns =
        backoff_ceiling_ns(LOGIN_DELAY_MIN_NS, LOGIN_DELAY_MAX_NS, entry->failures++);
    entry->blocked_until_ns = now_ns + delay_ns;
    HASH_ADD(hh, throttle->entries, key, sizeof(entry->key), entry);
    return delay_ns;
}
