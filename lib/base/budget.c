/* budget.c - counting up the tree, and the blocks that the top of a tree keeps. */
#include "budget.h"

#include <assert.h>

#include "mem.h"

bool pace_ask(struct pace *pace) {
    if (pace->status != STATUS_OK) return false;
    pace->status = pace->ask(pace->arg);
    if (pace->status == STATUS_OK) pace->steps = 0;
    return pace->status == STATUS_OK;
}

void budget_init(struct budget *budget, const char *name, uint64_t limit_bytes,
                 struct budget *parent) {
    *budget = (struct budget){.parent = parent,
                              .name = name,
                              .limit_bytes = limit_bytes,
                              .pace = parent == NULL ? NULL : parent->pace};
}

void budget_charge(struct budget *budget, uint64_t size_bytes) {
    for (; budget != NULL; budget = budget->parent)
        budget->used_bytes += size_bytes;
}

void budget_release(struct budget *budget, uint64_t size_bytes) {
    for (; budget != NULL; budget = budget->parent) {
        assert(budget->used_bytes >= size_bytes);
        budget->used_bytes -= size_bytes;
    }
}

const struct budget *budget_exceeded(const struct budget *budget, uint64_t more_bytes) {
    for (; budget != NULL; budget = budget->parent) {
        uint64_t wanted_bytes = budget->used_bytes + more_bytes;
        if (budget->limit_bytes != 0 && wanted_bytes > budget->limit_bytes) return budget;
        if (wanted_bytes < budget->reserved_bytes) break;
    }
    return NULL;
}

/* ---- kept blocks ----------------------------------------------------------------------------- */

enum { SPARE_MAX_BYTES = 4 << 20 };

/* Lies in the block that it speaks of. */
struct budget_spare {
    struct budget_spare *next;
};

/* Which list holds blocks of this size; -1: none. */
static int list_of(size_t size_bytes) {
    bool listed = size_bytes >= BUDGET_BLOCK_MIN_BYTES && size_bytes <= BUDGET_BLOCK_MAX_BYTES &&
                  (size_bytes & (size_bytes - 1)) == 0;
    int list = 0;
    while (listed && size_bytes > (size_t)BUDGET_BLOCK_MIN_BYTES << list)
        list++;
    return listed ? list : -1;
}

static struct budget *whole_of(struct budget *budget) {
    while (budget->parent != NULL)
        budget = budget->parent;
    return budget;
}

void *budget_take(struct budget *budget, size_t size_bytes) {
    if (budget == NULL) return mem_alloc(size_bytes);
    budget_charge(budget, size_bytes);
    struct budget *whole = whole_of(budget);
    int list = list_of(size_bytes);
    struct budget_spare *spare = list < 0 ? NULL : whole->spare[list];
    if (spare == NULL) return mem_alloc(size_bytes);
    MEM_ALLOW(spare, size_bytes);
    whole->spare[list] = spare->next;
    whole->spare_bytes -= (uint32_t)size_bytes;
    return spare;
}

void budget_give(struct budget *budget, void *memory, size_t size_bytes) {
    budget_release(budget, size_bytes);
    int list = list_of(size_bytes);
    struct budget *whole = budget == NULL ? NULL : whole_of(budget);
    if (whole == NULL || list < 0 || whole->spare_bytes + size_bytes > SPARE_MAX_BYTES) {
        mem_free(memory);
        return;
    }
    struct budget_spare *spare = memory;
    spare->next = whole->spare[list];
    whole->spare[list] = spare;
    whole->spare_bytes += (uint32_t)size_bytes;
    MEM_FORBID(spare, size_bytes);
}

void budget_deinit(struct budget *budget) {
    assert(budget->used_bytes == 0);
    for (int list = 0; list < BUDGET_BLOCK_SIZES; list++) {
        while (budget->spare[list] != NULL) {
            struct budget_spare *spare = budget->spare[list];
            MEM_ALLOW(spare, (size_t)BUDGET_BLOCK_MIN_BYTES << list);
            budget->spare[list] = spare->next;
            mem_free(spare);
        }
    }
}
