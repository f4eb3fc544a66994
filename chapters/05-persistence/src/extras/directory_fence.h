/* directory_fence.h - keeps a data directory from ever being started again.
 *
 * Stopping a stale node is not enough: a supervisor would restart it, and it might then form a
 * majority with peers that know no better. The fence is a text file, FENCED, that gives the reason.
 * All functions wait for the disk. */
#ifndef CAIRN_DIRECTORY_FENCE_H
#define CAIRN_DIRECTORY_FENCE_H

#include "env.h"

/* Why the directory of a former member is fenced. Releases have stored the prefix, followed by
 * other advice. */
#define FENCE_REPLACED_PREFIX "this node's cluster was replaced by \"cairn recover\". "
#define FENCE_REPLACED_REASON                                                                      \
    FENCE_REPLACED_PREFIX "Keep this directory: it may hold newer writes than the new cluster. "   \
                          "The runbook tells how to read them"

/* Writes the FENCED file, which is durable on return. `reason` is one line. IO or NO_SPACE: the
 * file could not be written. */
enum status directory_fence_set(struct env *env, const char *dir, const char *reason,
                                struct error *error) MUST_CHECK;
/* Durably removes the FENCED file. NOT_FOUND: the directory is not fenced. IO: the removal
 * failed. */
enum status directory_fence_clear(struct env *env, const char *dir, struct error *error) MUST_CHECK;
/* Returns OK if the directory is not fenced. OUTDATED: it is fenced, and the message gives the
 * reason; the cause is CAUSE_REPLACED for FENCE_REPLACED_PREFIX. IO: the fence cannot be read. */
enum status directory_fence_check(struct env *env, const char *dir, struct error *error) MUST_CHECK;

#endif
