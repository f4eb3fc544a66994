/* stemmer.h - English stems from libstemmer, the library of the Snowball project.
 *
 * Stems are stored in rows and indexes, and versions of Snowball differ in some of them. A node
 * with other stems than the rest would miss rows without any error. So `english` means the stems
 * of Snowball 2, which PostgreSQL 15 has too, and a node with others refuses to use them. The
 * library does not tell its version; it is recognized by what it makes of a list of words. */
#ifndef CAIRN_STEMMER_H
#define CAIRN_STEMMER_H

#include "sql_error.h"

struct sb_stemmer;

/* 55000 if the library has other stems. Call stemmer_free even then. */
enum status stemmer_new(struct sb_stemmer **out, struct sql_error *error) MUST_CHECK;
void stemmer_free(struct sb_stemmer *stemmer); /* NULL is fine */
/* `word` is in lower case. The result is valid until the next call. */
struct slice stemmer_stem(struct sb_stemmer *stemmer, struct slice word);

#endif
