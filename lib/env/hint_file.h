/* hint_file.h - a small file whose loss only postpones background work.
 *
 * It is overwritten in place and never synced, so saving costs one write to the page cache and
 * needs no new space on a full disk. It survives the end of the process. After a power failure it
 * may be old, missing or torn; a checksum detects the last. Failures are logged. */
#ifndef CAIRN_HINT_FILE_H
#define CAIRN_HINT_FILE_H

#include "env.h"

enum { HINT_FILE_BYTES_MAX = 64 * 1024 };

/* `contents` has at most HINT_FILE_BYTES_MAX bytes. */
void hint_file_save(struct env *env, const char *dir, const char *name, struct slice contents);
/* Appends the contents to `out`; nothing if the file is missing or unusable. */
void hint_file_load(struct env *env, const char *dir, const char *name, struct buf *out);

#endif
