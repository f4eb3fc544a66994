/* wal_dump.h - the prompt's `records` command, which prints a kvstore's log. */
#ifndef CAIRN_WAL_DUMP_H
#define CAIRN_WAL_DUMP_H

#include "env.h"

#define WAL_DUMP_USAGE "records              the batches and records in the log's files"

/* Prints each segment of the kvstore in `directory`, up to its first invalid batch. Changes no
 * file, so the store may be open. Allocates in shell.arena. IO or CORRUPT: the log cannot be
 * read. */
enum status wal_dump(struct env *env, const char *directory, struct error *error) MUST_CHECK;

#endif
