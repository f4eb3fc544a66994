/* arena.c - bump allocation in blocks that are freed together.
 *
 * Small allocations share a block; a large one gets a block of its own behind the current one, so
 * that the rest of the current block is not wasted. */
#include "arena.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "mem.h"

enum { ARENA_ALIGNMENT = alignof(max_align_t) };

/* Unused bytes after each allocation, in which AddressSanitizer detects an overflow. The grader of
 * the exercises sets it. */
#ifndef ARENA_REDZONE_BYTES
#define ARENA_REDZONE_BYTES 0
#endif

struct arena_block {
    struct arena_block *next;
    size_t capacity;
    size_t used;
    alignas(max_align_t) uint8_t data[];
};

void arena_init(struct arena *arena, size_t budget_bytes) {
    *arena = (struct arena){.budget_bytes = budget_bytes};
}

void arena_init_from(struct arena *arena, struct budget *budget) {
    *arena = (struct arena){.budget = budget};
}

static struct arena_block *block_new(struct arena *arena, size_t size) {
    struct arena_block *block = budget_take(arena->budget, size);
    block->next = NULL;
    block->capacity = size - sizeof(struct arena_block);
    block->used = 0;
    MEM_FORBID(block->data, block->capacity);
    if (budget_exceeded(arena->budget, 0) != NULL) arena->over_budget = true;
    return block;
}

static void block_free(struct arena *arena, struct arena_block *block) {
    MEM_ALLOW(block->data, block->capacity);
    budget_give(arena->budget, block, sizeof(struct arena_block) + block->capacity);
}

static void free_blocks(struct arena *arena, struct arena_block *block) {
    while (block != NULL) {
        struct arena_block *next = block->next;
        block_free(arena, block);
        block = next;
    }
}

/* Empty, with `blocks` to begin with. */
static void begin_anew(struct arena *arena, struct arena_block *blocks) {
    *arena = (struct arena){
        .blocks = blocks, .budget_bytes = arena->budget_bytes, .budget = arena->budget};
}

void arena_deinit(struct arena *arena) {
    free_blocks(arena, arena->blocks);
    begin_anew(arena, NULL);
}

void arena_reset(struct arena *arena) {
    struct arena_block *kept = arena->blocks;
    if (kept != NULL) {
        free_blocks(arena, kept->next);
        kept->next = NULL;
        kept->used = 0;
        MEM_FORBID(kept->data, kept->capacity);
        if (sizeof(struct arena_block) + kept->capacity > BUDGET_BLOCK_MAX_BYTES) {
            block_free(arena, kept);
            kept = NULL;
        }
    }
    begin_anew(arena, kept);
}

/* A block with room for `size` bytes. Blocks have the sizes that a budget keeps, each twice the one
 * before. Not inlined, or every allocation would save the registers that this one needs. */
__attribute__((noinline)) static struct arena_block *add_block(struct arena *arena, size_t size) {
    struct arena_block *current = arena->blocks;
    size_t header = sizeof(struct arena_block);
    size_t next = BUDGET_BLOCK_MIN_BYTES;
    while (current != NULL && next <= current->capacity && next < BUDGET_BLOCK_MAX_BYTES)
        next *= 2;
    if (current != NULL && size > next / 4) {
        struct arena_block *own = block_new(arena, header + size);
        own->next = current->next;
        current->next = own;
        return own;
    }
    struct arena_block *block = block_new(arena, header + size > next ? header + size : next);
    block->next = current;
    arena->blocks = block;
    return block;
}

void *arena_alloc(struct arena *arena, size_t size_bytes) {
    assert(size_bytes < SIZE_MAX / 4);
    size_t size = (size_bytes + ARENA_ALIGNMENT - 1) / ARENA_ALIGNMENT * ARENA_ALIGNMENT;
    size_t stride = size + ARENA_REDZONE_BYTES;
    struct arena_block *block = arena->blocks;
    if (block == NULL || block->capacity - block->used < stride) block = add_block(arena, stride);
    void *memory = block->data + block->used;
    MEM_ALLOW(memory, size_bytes);
    block->used += stride;
    arena->used_bytes += size;
    if (arena->budget_bytes > 0 && arena->used_bytes > arena->budget_bytes) {
        arena->over_budget = true;
    }
    return memory;
}

void *arena_try_alloc(struct arena *arena, size_t size_bytes) {
    size_t left =
        arena->budget_bytes > arena->used_bytes ? arena->budget_bytes - arena->used_bytes : 0;
    bool fits = arena->budget_bytes == 0 || size_bytes + ARENA_ALIGNMENT - 1 <= left;
    if (fits && budget_exceeded(arena->budget, size_bytes) == NULL)
        return arena_alloc(arena, size_bytes);
    arena->over_budget = true;
    return NULL;
}

void *arena_zalloc(struct arena *arena, size_t size_bytes) {
    return memset(arena_alloc(arena, size_bytes), 0, size_bytes);
}

void *arena_dup(struct arena *arena, const void *data, size_t size_bytes) {
    void *copy = arena_alloc(arena, size_bytes);
    if (size_bytes > 0) memcpy(copy, data, size_bytes);
    return copy;
}

void *arena_grow(struct arena *arena, void *array, size_t count, size_t element_bytes) {
    bool full = count == 0 || (count >= 4 && (count & (count - 1)) == 0);
    if (!full) return array;
    void *larger = arena_zalloc(arena, (count == 0 ? 4 : count * 2) * element_bytes);
    if (count > 0) memcpy(larger, array, count * element_bytes);
    return larger;
}

struct slice arena_dup_slice(struct arena *arena, struct slice slice) {
    return slice_of(arena_dup(arena, slice.data, slice.len), slice.len);
}

char *arena_strdup(struct arena *arena, const char *text) {
    return arena_dup(arena, text, strlen(text) + 1);
}

char *arena_string(struct arena *arena, struct slice slice) {
    char *text = arena_alloc(arena, slice.len + 1);
    if (slice.len > 0) memcpy(text, slice.data, slice.len);
    text[slice.len] = '\0';
    return text;
}

char *arena_printf(struct arena *arena, const char *format, ...) {
    va_list arguments, again;
    va_start(arguments, format);
    va_copy(again, arguments);
    int len = vsnprintf(NULL, 0, format, arguments);
    va_end(arguments);
    assert(len >= 0);
    char *text = arena_alloc(arena, (size_t)len + 1);
    vsnprintf(text, (size_t)len + 1, format, again);
    va_end(again);
    return text;
}

enum status arena_check(const struct arena *arena, struct error *error) {
    if (!arena->over_budget) return STATUS_OK;
    const struct budget *spent = budget_exceeded(arena->budget, 0);
    if (spent != NULL) {
        return error_set(error, STATUS_TOO_LARGE,
                         "out of the memory of the %s: %" PRIu64 " bytes used, %" PRIu64 " allowed",
                         spent->name, spent->used_bytes, spent->limit_bytes);
    }
    return error_set(error, STATUS_TOO_LARGE, "out of memory budget: %zu bytes used, %zu allowed",
                     arena->used_bytes, arena->budget_bytes);
}
