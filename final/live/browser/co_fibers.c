/* co_fibers.c - what takes the place of co_switch.c on a page: a WebAssembly program cannot point
 * its stack pointer elsewhere, but emscripten can unwind one call stack into memory and wind up
 * another (Asyncify).
 *
 * A coroutine's stack holds, from the bottom: its fiber, room for the stack that is unwound, the
 * stack of C. All contexts that are no coroutine's are the loop's, of which there is one. */
#include <assert.h>
#include <emscripten/fiber.h>

#include "co_switch.h"

enum { UNWOUND_BYTES = 32 * 1024 };

struct fiber_memory {
    emscripten_fiber_t fiber;
    alignas(16) char unwound[UNWOUND_BYTES];
};

static struct fiber_memory loop;

static void enter(void *entry) {
    void (*function)(void) = (void (*)(void))entry;
    function();
}

void co_context_init(struct co_context *context, void *bottom, size_t size_bytes,
                     void (*entry)(void)) {
    struct fiber_memory *memory = bottom;
    assert(size_bytes > 2 * sizeof(*memory));
    emscripten_fiber_init(&memory->fiber, enter, (void *)entry, memory + 1,
                          size_bytes - sizeof(*memory), memory->unwound, UNWOUND_BYTES);
    context->stack_pointer = memory;
}

void co_context_switch(struct co_context *from, struct co_context *to) {
    struct fiber_memory *there = to->stack_pointer;
    if (!from->stack_pointer) {
        if (!loop.fiber.stack_base)
            emscripten_fiber_init_from_current_context(&loop.fiber, loop.unwound, UNWOUND_BYTES);
        from->stack_pointer = &loop;
    }
    struct fiber_memory *here = from->stack_pointer;
    emscripten_fiber_swap(&here->fiber, &there->fiber);
}
