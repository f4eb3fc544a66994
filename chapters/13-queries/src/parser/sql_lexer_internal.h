/* sql_lexer_internal.h - how the files of the lexer read the text. */
#ifndef CAIRN_SQL_LEXER_INTERNAL_H
#define CAIRN_SQL_LEXER_INTERNAL_H

#include "sql_lexer.h"

/* Returns the byte at offset `at`, or -1 past the end. One token or comment may have 64 MiB, so
 * this function periodically yields to the event loop. */
static inline int byte_at(const struct sql_lexer *lexer, size_t at) {
    enum { STRIDE_BYTES = 4096, STEPS_A_BYTE = 4 };
    if (at % STRIDE_BYTES == STRIDE_BYTES - 1)
        pace_give_way(arena_pace(lexer->arena), (uint64_t)STRIDE_BYTES * STEPS_A_BYTE);
    return at < lexer->text.len ? lexer->text.data[at] : -1;
}

#endif
