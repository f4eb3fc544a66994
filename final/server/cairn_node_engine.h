/* cairn_node_engine.h - which engine has written a directory, as its files tell. */
#ifndef CAIRN_CAIRN_NODE_ENGINE_H
#define CAIRN_CAIRN_NODE_ENGINE_H

#include "env.h"

/* *kind is the engine that was asked for, or NULL. On success it is the one with which to open
 * `dir`. INVALID: another engine wrote the directory, or two did and none was asked for. */
enum status cairn_node_choose_engine(struct env *env, const char *dir, const char **kind,
                                     struct error *error) MUST_CHECK;
/* Whether `dir` has a file that only RocksDB writes. False if it cannot be listed. */
bool cairn_node_has_rocksdb_files(struct env *env, const char *dir);

#endif
