/* co_heap.c - what takes the place of co_stack.c on a page: stacks from the heap, since there are
 * no pages to map or to guard. */
#include "co_stack.h"

#include <stdlib.h>

/* Arguments of printf are looked for at multiples of 16: malloc promises 8. */
enum { STACK_BYTES = 192 * 1024, ALIGNMENT = 16 };

bool co_stack_map(struct co_stack *stack) {
    *stack = (struct co_stack){.bottom = aligned_alloc(ALIGNMENT, STACK_BYTES),
                               .size_bytes = STACK_BYTES};
    return stack->bottom != NULL;
}

void co_stack_unmap(struct co_stack *stack) { free(stack->bottom); }

void co_stack_reset(struct co_stack *stack) { (void)stack; }
