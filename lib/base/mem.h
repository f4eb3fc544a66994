/* mem.h - the one place where running out of memory is handled: it aborts.
 *
 * Callers never check for NULL. Sizes that come from outside are bounded by the caller before
 * they get here. */
#ifndef CAIRN_MEM_H
#define CAIRN_MEM_H

#include <stddef.h>

#include "status.h"

void *mem_alloc(size_t size_bytes);  /* uninitialized; size 0 gives a valid pointer */
void *mem_zalloc(size_t size_bytes); /* zeroed */
void *mem_realloc(void *memory, size_t size_bytes); /* memory may be NULL */
void *mem_dup(const void *data, size_t size_bytes);
char *mem_strdup(const char *text);
/* Text of any length: mem_printf("%s/%s", dir, name) is the path of a file. */
char *mem_printf(const char *format, ...) PRINTF_LIKE(1, 2);
void mem_free(void *memory); /* NULL is fine */

#define MEM_NEW(type) ((type *)mem_zalloc(sizeof(type)))

/* Makes room for the element at `count` of an array that grows: doubles `capacity` when it is
 * reached. The elements move, so that pointers into the array end here. Start with NULL, 0 and 0;
 * `capacity` is a variable of any unsigned type. */
#define MEM_GROW(array, count, capacity)                                                           \
    do {                                                                                           \
        if ((count) < (capacity)) break;                                                           \
        (capacity) = (capacity) > 0 ? (capacity)*2 : 8;                                            \
        (array) = mem_realloc((array), (size_t)(capacity) * sizeof(*(array)));                     \
    } while (0)

/* Under AddressSanitizer memory that is kept but belongs to nobody may not be touched, so that a
 * pointer that outlives its use is found as a use after free would be. */
#ifndef __has_feature
#define __has_feature(feature) 0
#endif
#if defined(__SANITIZE_ADDRESS__) || __has_feature(address_sanitizer)
#include <sanitizer/asan_interface.h>
#define MEM_FORBID(memory, size) ASAN_POISON_MEMORY_REGION(memory, size)
#define MEM_ALLOW(memory, size) ASAN_UNPOISON_MEMORY_REGION(memory, size)
#else
#define MEM_FORBID(memory, size) ((void)(memory), (void)(size))
#define MEM_ALLOW(memory, size) ((void)(memory), (void)(size))
#endif

/* The struct that embeds `member` at `pointer`. */
#define CONTAINER_OF(pointer, type, member)                                                        \
    ((type *)(void *)((char *)(pointer)-offsetof(type, member)))
#define ARRAY_LEN(array) (sizeof(array) / sizeof((array)[0]))

#endif
