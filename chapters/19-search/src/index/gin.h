/* gin.h - inverted indexes, USING gin: one key for each term of a row.
 *
 * gin_terms.h says which keys a row has, gin_write.c keeps them up to date, and gin_search.h finds
 * rows by them. The SQL layer reaches all of it through these operations. */
#ifndef CAIRN_GIN_H
#define CAIRN_GIN_H

#include "sql_inverted.h"

extern const struct sql_inverted_ops gin_ops;

#endif
