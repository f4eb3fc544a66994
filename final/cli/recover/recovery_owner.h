/* recovery_owner.h - keeps data directories usable by their owners when root opens them.
 *
 * Opening a directory creates files, which a node that runs as another user could not read. Root
 * cannot simply become that user: each directory may have another owner, and the output may need
 * root. So a child process waits until the command has ended, even by a signal, and then gives
 * each of root's files to the owner of its folder. */
#ifndef CAIRN_RECOVERY_OWNER_H
#define CAIRN_RECOVERY_OWNER_H

#include <sys/types.h>

#include "status.h"

struct owner_guard {
    pid_t child; /* 0: none is needed */
    int pipe;    /* the child acts when this is closed */
};

/* Starts the child process, if one is needed. Call it before any thread is started. `dirs` ends
 * with NULL. IO: the process could not be created. */
enum status owner_guard_start(struct owner_guard *guard, const char *const *dirs,
                              struct error *error) MUST_CHECK;
/* Call it when the directories are closed. Returns when the files have their owners. */
void owner_guard_finish(const struct owner_guard *guard);

#endif
