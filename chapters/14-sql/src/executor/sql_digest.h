/* sql_digest.h - runs programs (sql_program.h) where the rows are: SQL's digester (mvcc_digest.h).
 *
 * The same operators as everywhere, over the rows of one page. What they make of it is a part of
 * the answer, and nothing is kept from page to page. */
#ifndef CAIRN_SQL_DIGEST_H
#define CAIRN_SQL_DIGEST_H

#include "mvcc_digest.h"

/* For data_range_parts. */
extern const struct mvcc_digester sql_digester;

#endif
