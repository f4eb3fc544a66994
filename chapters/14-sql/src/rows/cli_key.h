/* cli_key.h - keys of rows as text that people read and write: /TABLE/INDEX/VALUE/..
 *
 *   /104            where the rows of table 104 begin
 *   /104/1/42       its row 42, by the primary key (index 1)
 *   /104/1/'ab'/7   text stands in quotes; two of them stand for one
 *   /104/shard3/42  in the place of index 1, if the table has hash shards
 *
 * A key does not say which types its columns have. What looks like text is shown as text, what may
 * be an integer as an integer; anything else as x'..', in hexadecimal, which stands for all the
 * rest of the key. Pure. */
#ifndef CAIRN_CLI_KEY_H
#define CAIRN_CLI_KEY_H

#include "buf.h"
#include "slice.h"
#include "status.h"

/* Appends the text. */
void cli_key_print(struct slice key, struct buf *out);
/* Appends only the table and the index, and an ellipsis in place of any values. */
void cli_key_print_without_values(struct slice key, struct buf *out);
/* Appends the key. INVALID, and what is wrong. */
enum status cli_key_parse(const char *text, struct buf *out, struct error *error) MUST_CHECK;

#endif
