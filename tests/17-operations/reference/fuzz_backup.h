/* fuzz_backup.h - the fuzz target for the format of backup files. */
#ifndef CAIRN_FUZZ_BACKUP_H
#define CAIRN_FUZZ_BACKUP_H

#include "slice.h"

/* Aborts on a violation. Returns how many manifests, blocks and versions were accepted. */
size_t fuzz_backup(struct slice input);

#endif
