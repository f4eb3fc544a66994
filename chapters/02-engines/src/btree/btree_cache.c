/* btree_cache.c - the cache of clean pages. What lives here: sets of frames, pins, replacement by
 * second chance. What must not: files, or pages that are not yet in the file (btree_pager.c). */
#include "btree_cache.h"

#include <assert.h>
#include <stdatomic.h>

#include "mem.h"

enum { WAYS = 8, FILLING = -1 };

struct btree_cache_frame {
    _Atomic int state; /* pins, or FILLING */
    _Atomic uint32_t number;
    _Atomic bool used; /* since replacement last came by */
    uint8_t *bytes;
};

struct btree_cache {
    struct btree_cache_frame *frames;
    uint8_t *memory;
    size_t sets;
};

struct btree_cache *btree_cache_new(size_t bytes) {
    struct btree_cache *cache = MEM_NEW(struct btree_cache);
    cache->sets = bytes / (WAYS * BTREE_PAGE_BYTES);
    if (cache->sets == 0) cache->sets = 1;
    size_t count = cache->sets * WAYS;
    cache->frames = mem_zalloc(count * sizeof(*cache->frames));
    /* The system backs this memory when it is touched, up to 2 MiB at a time. So that a small file
     * touches little of it, the first frames of all sets lie together, then the second ones. */
    uint8_t *page = cache->memory = mem_alloc(count * BTREE_PAGE_BYTES);
    for (size_t way = 0; way < WAYS; way++)
        for (size_t set = 0; set < cache->sets; set++, page += BTREE_PAGE_BYTES)
            cache->frames[set * WAYS + way].bytes = page;
    return cache;
}

void btree_cache_free(struct btree_cache *cache) {
    if (cache == NULL) return;
    mem_free(cache->frames);
    mem_free(cache->memory);
    mem_free(cache);
}

/* Page numbers are consecutive, so they fill the sets evenly without a hash. */
static struct btree_cache_frame *set_of(struct btree_cache *cache, uint32_t number) {
    return cache->frames + (number % cache->sets) * WAYS;
}

static bool try_pin(struct btree_cache_frame *frame) {
    int state = atomic_load(&frame->state);
    while (state >= 0)
        if (atomic_compare_exchange_weak(&frame->state, &state, state + 1)) return true;
    return false;
}

const uint8_t *btree_cache_pin(struct btree_cache *cache, uint32_t number,
                               struct btree_cache_frame **out) {
    struct btree_cache_frame *set = set_of(cache, number);
    for (size_t way = 0; way < WAYS; way++) {
        struct btree_cache_frame *frame = &set[way];
        if (atomic_load(&frame->number) != number || !try_pin(frame)) continue;
        if (atomic_load(&frame->number) == number) {
            atomic_store(&frame->used, true);
            *out = frame;
            return frame->bytes;
        }
        btree_cache_unpin(frame); /* it was replaced in between */
    }
    return NULL;
}

void btree_cache_unpin(struct btree_cache_frame *frame) {
    int before = atomic_fetch_sub(&frame->state, 1);
    assert(before > 0);
    (void)before;
}

static bool try_claim(struct btree_cache_frame *frame) {
    int none = 0;
    if (!atomic_compare_exchange_strong(&frame->state, &none, FILLING)) return false;
    atomic_store(&frame->number, 0);
    return true;
}

/* First an empty frame, then one that nobody used since the last sweep, then any unpinned one. */
uint8_t *btree_cache_claim(struct btree_cache *cache, uint32_t number,
                           struct btree_cache_frame **out) {
    struct btree_cache_frame *set = set_of(cache, number);
    for (size_t i = 0; i < 3 * WAYS; i++) {
        struct btree_cache_frame *frame = &set[i % WAYS];
        size_t sweep = i / WAYS;
        if (sweep == 0 && atomic_load(&frame->number) != 0) continue;
        if (sweep == 1 && atomic_exchange(&frame->used, false)) continue;
        if (!try_claim(frame)) continue;
        *out = frame;
        return frame->bytes;
    }
    return NULL;
}

void btree_cache_publish(struct btree_cache_frame *frame, uint32_t number) {
    atomic_store(&frame->used, true);
    atomic_store(&frame->number, number);
    atomic_store(&frame->state, 1);
}

void btree_cache_abandon(struct btree_cache_frame *frame) { atomic_store(&frame->state, 0); }

void btree_cache_forget(struct btree_cache *cache, uint32_t number) {
    struct btree_cache_frame *set = set_of(cache, number);
    for (size_t way = 0; way < WAYS; way++) {
        uint32_t expected = number;
        if (atomic_compare_exchange_strong(&set[way].number, &expected, 0))
            atomic_store(&set[way].used, false);
    }
}
