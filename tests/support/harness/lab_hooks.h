/* lab_hooks.h - included ahead of a lab's file while it is graded. It reports to lab_meter.h what
 * the compiler's instrumentation misses: bulk copies, and atomic accesses within a basic block. */
#ifndef CAIRN_LAB_HOOKS_H
#define CAIRN_LAB_HOOKS_H

#include <stdatomic.h>
#include <string.h>

void lab_interruption_point(void);
void lab_record_access(const char *function, const char *file, int line);
#define LAB_RECORD_ACCESS() lab_record_access(__func__, __FILE__, __LINE__)

/* A copy counts as one step for every 16 bytes. */
#undef memcpy
#undef memmove
#define memcpy(...) lab_copy(memcpy, __VA_ARGS__)
#define memmove(...) lab_copy(memmove, __VA_ARGS__)
void *lab_copy(void *(*copy)(void *, const void *, size_t), void *to, const void *from,
               size_t size_bytes);

/* Interruptions run on the same thread, so a sequentially consistent access serves every order. */
#undef atomic_store
#undef atomic_store_explicit
#undef atomic_load
#undef atomic_load_explicit
#define atomic_store(object, value)                                                                \
    (*(object) = (value), LAB_RECORD_ACCESS(), lab_interruption_point())
#define atomic_store_explicit(object, value, order) ((void)(order), atomic_store(object, value))
#define atomic_load(object) (lab_interruption_point(), LAB_RECORD_ACCESS(), *(object))
#define atomic_load_explicit(object, order) ((void)(order), atomic_load(object))

#endif
