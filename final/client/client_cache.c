/* client_cache.c - libcairn's cache: a hash table with one TTL and a size limit. Pure. */
#include <uthash.h>

#include "client_internal.h"
#include "mem.h"

struct cache_entry {
    Mvccpb__KeyValue kv; /* owns its key and value */
    uint64_t expires_ns;
    UT_hash_handle hh;
};

static size_t entry_bytes(const Mvccpb__KeyValue *kv) {
    return sizeof(struct cache_entry) + kv->key.len + kv->value.len;
}

static struct cache_entry *find_entry(struct client_cache *cache, struct slice key) {
    struct cache_entry *entry;
    HASH_FIND(hh, cache->entries, key.data, (unsigned)key.len, entry);
    return entry;
}

static void evict(struct client_cache *cache, struct cache_entry *entry) {
    HASH_DEL(cache->entries, entry);
    cache->size_bytes -= entry_bytes(&entry->kv);
    mem_free(entry->kv.key.data);
    mem_free(entry->kv.value.data);
    mem_free(entry);
}

const Mvccpb__KeyValue *client_cache_find(struct client_cache *cache, struct slice key,
                                          uint64_t now_ns) {
    while (cache->entries != NULL && cache->entries->expires_ns <= now_ns)
        evict(cache, cache->entries);
    struct cache_entry *entry = find_entry(cache, key);
    return entry != NULL ? &entry->kv : NULL;
}

void client_cache_store(struct client_cache *cache, const Mvccpb__KeyValue *kv,
                        uint64_t requested_ns) {
    client_cache_remove(cache, rpc_slice(kv->key));
    if (cache->ttl_ns == 0 || kv->lease != 0 || entry_bytes(kv) > cache->max_bytes) return;
    while (cache->size_bytes + entry_bytes(kv) > cache->max_bytes)
        evict(cache, cache->entries);
    struct cache_entry *entry = MEM_NEW(struct cache_entry);
    entry->kv = *kv;
    entry->kv.key.data = mem_dup(kv->key.data, kv->key.len);
    entry->kv.value.data = mem_dup(kv->value.data, kv->value.len);
    entry->expires_ns = requested_ns + cache->ttl_ns;
    HASH_ADD_KEYPTR(hh, cache->entries, entry->kv.key.data, (unsigned)kv->key.len, entry);
    cache->size_bytes += entry_bytes(kv);
}

void client_cache_remove(struct client_cache *cache, struct slice key) {
    struct cache_entry *entry = find_entry(cache, key);
    if (entry != NULL) evict(cache, entry);
}

void client_cache_clear(struct client_cache *cache) {
    while (cache->entries != NULL)
        evict(cache, cache->entries);
}
