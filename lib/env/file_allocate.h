/* file_allocate.h - reserving disk space without writing it. Not every file system can. */
#ifndef CAIRN_FILE_ALLOCATE_H
#define CAIRN_FILE_ALLOCATE_H

#include "env.h"

/* Extends the file to `size` bytes, which is above its present size. The new bytes read as zeros,
 * and their space is reserved. Durable after the next sync. NO_SPACE: the disk is full. IO: the
 * device failed. UNSUPPORTED: the file system cannot do this; nothing has changed, and the caller
 * writes zeros instead. */
enum status file_allocate(struct file *file, uint64_t size, struct error *error) MUST_CHECK;

#endif
