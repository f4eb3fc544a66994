/* plain_rocksdb_prompt.h - `node --plain`: the key-value prompt on plain_rocksdb.h. */
#ifndef CAIRN_PLAIN_ROCKSDB_PROMPT_H
#define CAIRN_PLAIN_ROCKSDB_PROMPT_H

#include "env.h"

/* Runs the prompt on the database in `data`/plain, and returns the process's exit status. */
int plain_rocksdb_prompt(struct env *env, const char *data);

#endif
