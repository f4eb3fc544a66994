/* engine_crashes.h - numbered batches, and what a crash may leave of them. */
#ifndef CAIRN_ENGINE_CRASHES_H
#define CAIRN_ENGINE_CRASHES_H

#include "engine_faulty.h"

/* Batch i writes i under "last", and under a key of its own; batch i-10's key is deleted. */
enum status faulty_write_numbered(struct faulty *f, uint64_t i);
/* The number of batches of which the store is the outcome. Fails the test if there is none. */
uint64_t faulty_check_prefix(struct faulty *f);
/* Cuts the power at each operation on the disk in turn. What is left must be a prefix of the
 * batches, at least as long as syncs and flushes have promised. `decorate` may be NULL. */
void crash_everywhere(const char *kind, bool own_log, enum crash_loss loss,
                      struct engine *(*decorate)(struct engine *below));

#endif
