/* user_path.h - paths that a user gives to cairn or cairnd, and what is already there.
 *
 * For the start of a process: the functions block, and do not use an env. */
#ifndef CAIRN_USER_PATH_H
#define CAIRN_USER_PATH_H

#include "status.h"

/* Expands a leading ~ or ~USER, which shells leave alone after "--flag=". Releases up to 0.9 took
 * it literally, so a path that exists as written is kept, with a warning on standard error. *out
 * lives as long as `path`. INVALID: there is no such home directory. */
enum status user_path_expand(const char *path, const char **out, struct error *error) MUST_CHECK;

/* Whether Cairn may replace `dir`/`name`: it is missing or empty, or its first 4 KiB match
 * `pattern`, an extended regular expression. A NULL pattern matches nothing. Otherwise EXISTS, or
 * IO if the file cannot be read. */
enum status user_path_check_file(const char *dir, const char *name, const char *pattern,
                                 struct error *error) MUST_CHECK;
#define USER_PATH_NUMBER "^[0-9]+\n?$"

/* Whether `dir` is a node's data directory. */
bool user_path_holds_node(const char *dir);
/* EXISTS if `dir`, which need not exist, is a node's data directory, lies inside one, or holds the
 * course's plain database. */
enum status user_path_check_outside_node(const char *dir, struct error *error) MUST_CHECK;
/* EXISTS if a new node in `dir` would replace a file, or found a cluster inside another node's
 * directory, or if `dir` belongs to the plain database. */
enum status user_path_check_data_dir(const char *dir, bool founds, struct error *error) MUST_CHECK;

#endif
