/* fuzz_search.h - what must hold for any input of text search. Each asserts it. */
#ifndef CAIRN_FUZZ_SEARCH_H
#define CAIRN_FUZZ_SEARCH_H

#include "sql_type.h"

/* Any bytes, as the text or the binary format of the type. Returns whether they were accepted. */
bool fuzz_search_value(enum sql_type type, struct slice bytes);
/* Valid UTF-8, as a document and as a query. */
void fuzz_search_text(struct slice text);

#endif
