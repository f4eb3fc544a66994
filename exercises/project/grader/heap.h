/* heap.h - notes which node has allocated each block, so that a crashed node's memory is freed.
 *
 * No source calls the allocators below by name. On Linux, exercises/tool/project/project_build.py
 * gives the learner's code a private copy of the allocating modules of lib/, and renames `malloc`
 * in both to `heap_malloc`, and so on. What the simulator allocates during a node's turn, such as
 * the contents of its disk, therefore belongs to no node. */
#ifndef PROJECT_HEAP_H
#define PROJECT_HEAP_H

#include <stddef.h>
#include <sys/types.h>

/* Frees all that the node has allocated. It must be down. */
void heap_release(unsigned node);

/* A new block belongs to the node whose code is running, if any. */
void *heap_malloc(size_t size_bytes);
void *heap_calloc(size_t count, size_t size_bytes);
void *heap_realloc(void *memory, size_t size_bytes);
void *heap_reallocarray(void *memory, size_t count, size_t size_bytes);
char *heap_strdup(const char *text);
char *heap_strndup(const char *text, size_t len_max);
/* For the stacks of coroutines. */
void *heap_mmap(void *address, size_t size_bytes, int protection, int flags, int file,
                off_t offset);
int heap_munmap(void *memory, size_t size_bytes);

/* These take any block, and also serve the simulator's mem_realloc and mem_free, since a node may
 * hand it a buffer. A block keeps its owner when it is resized. */
void *heap_resize(void *memory, size_t size_bytes);
void heap_free(void *memory);

#endif
