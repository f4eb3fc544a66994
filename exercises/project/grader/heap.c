/* heap.c - see heap.h. */
#include "heap.h"

#include <stdckdint.h>
#include <string.h>
#include <sys/mman.h>

/* Addresses are aligned, and their low bits would select only a few buckets. */
#define HASH_FUNCTION(key, len, hash)                                                              \
    ((hash) = (unsigned)((uintptr_t)*(void *const *)(key) * UINT64_C(0x9e3779b97f4a7c15) >> 32))
#include <uthash.h>

#include "grader.h"

struct block {
    void *memory;
    size_t mapped_bytes; /* 0: it is from malloc */
    unsigned node;
    UT_hash_handle hh;
};

static struct block *blocks;

static void *remember(void *memory, size_t mapped_bytes, unsigned node) {
    if (memory == NULL || node == 0) return memory;
    struct block *block = malloc(sizeof(*block));
    if (block == NULL) return memory;
    *block = (struct block){.memory = memory, .mapped_bytes = mapped_bytes, .node = node};
    HASH_ADD_PTR(blocks, memory, block);
    return memory;
}

/* Returns the block's node, or 0. */
static unsigned forget(void *memory) {
    struct block *block;
    HASH_FIND_PTR(blocks, &memory, block);
    if (block == NULL) return 0;
    unsigned node = block->node;
    HASH_DEL(blocks, block);
    free(block);
    return node;
}

void heap_release(unsigned node) {
    for (struct block *block = blocks, *next; block != NULL; block = next) {
        next = block->hh.next;
        if (block->node != node) continue;
        if (block->mapped_bytes > 0)
            heap_munmap(block->memory, block->mapped_bytes);
        else
            heap_free(block->memory);
    }
}

void *heap_malloc(size_t size_bytes) {
    return remember(malloc(size_bytes), 0, cluster_active_node());
}

void *heap_calloc(size_t count, size_t size_bytes) {
    return remember(calloc(count, size_bytes), 0, cluster_active_node());
}

void *heap_realloc(void *memory, size_t size_bytes) {
    return memory == NULL ? heap_malloc(size_bytes) : heap_resize(memory, size_bytes);
}

void *heap_reallocarray(void *memory, size_t count, size_t size_bytes) {
    size_t total_bytes;
    if (ckd_mul(&total_bytes, count, size_bytes)) return NULL;
    return heap_realloc(memory, total_bytes);
}

char *heap_strdup(const char *text) { return remember(strdup(text), 0, cluster_active_node()); }

char *heap_strndup(const char *text, size_t len_max) {
    return remember(strndup(text, len_max), 0, cluster_active_node());
}

void *heap_mmap(void *address, size_t size_bytes, int protection, int flags, int file,
                off_t offset) {
    void *memory = mmap(address, size_bytes, protection, flags, file, offset);
    return memory == MAP_FAILED ? memory : remember(memory, size_bytes, cluster_active_node());
}

int heap_munmap(void *memory, size_t size_bytes) {
    forget(memory);
    MEM_ALLOW(memory, size_bytes); /* the frames on a stack stay marked */
    return munmap(memory, size_bytes);
}

void *heap_resize(void *memory, size_t size_bytes) {
    unsigned node = forget(memory);
    return remember(realloc(memory, size_bytes), 0, node);
}

void heap_free(void *memory) {
    forget(memory);
    free(memory);
}
