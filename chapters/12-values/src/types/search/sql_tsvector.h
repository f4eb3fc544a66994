/* sql_tsvector.h - tsvector: the distinct lexemes of a document, each with its positions.
 *
 * Equal values have equal bytes, and readers stop at malformed ones. The type's functions and
 * operators are in 19-search. */
#ifndef CAIRN_SQL_TSVECTOR_H
#define CAIRN_SQL_TSVECTOR_H

#include "codec.h"
#include "sql_datum.h"

enum {
    SQL_LEXEME_MAX_BYTES = 2046,
    SQL_LEXEME_POSITIONS_MAX = 256, /* further ones are dropped */
    SQL_POSITION_MAX = 16383,       /* greater ones become this one */
    SQL_TSVECTOR_MAX_BYTES = (1 << 20) - 1
};

/* The letter of each weight. D, which is 0, is the default and the lowest. */
#define SQL_WEIGHT_LETTERS "DCBA"
/* Returns the weight of a letter of SQL_WEIGHT_LETTERS, in either case; -1 for any other. */
int sql_weight_of(int letter);

struct sql_position {
    uint32_t number; /* of the word in the document, from 1; 0: none */
    uint32_t weight;
};
#define SQL_NO_POSITION ((struct sql_position){0, 0})

/* The values of the type regconfig: the ways to turn a text into lexemes. */
enum { SQL_CONFIGURATION_COUNT = 2 };
extern const struct sql_configuration {
    const char *name;
    uint32_t oid;
} sql_configurations[SQL_CONFIGURATION_COUNT];

/* ---- reading --------------------------------------------------------------------------------- */

/* Borrows from the tsvector. */
struct sql_lexeme {
    struct slice text;
    uint32_t position_count; /* 0 if they were stripped */
    const uint8_t *positions;
};

/* Iterates in byte order:
 *
 *     struct sql_lexeme lexeme;
 *     for (struct reader at = sql_tsvector_read(datum.text); sql_tsvector_next(&at, &lexeme);) */
struct reader sql_tsvector_read(struct slice vector);
bool sql_tsvector_next(struct reader *reader, struct sql_lexeme *out);
uint32_t sql_tsvector_count(struct slice vector);
struct sql_position sql_lexeme_position(const struct sql_lexeme *lexeme, uint32_t index);

/* ---- building -------------------------------------------------------------------------------- */

struct sql_tsvector_builder {
    struct arena *arena; /* of the result */
    struct arena scratch;
    struct sql_tsvector_entry *entries;
    uint32_t positions_max; /* for each lexeme; may be lowered */
    size_t size_bytes;
};

void sql_tsvector_begin(struct sql_tsvector_builder *builder, struct arena *arena);
/* Adds one occurrence of a lexeme, and copies `text`. Calls may come in any order; a repeated
 * position keeps its highest weight. Fails with 54000 if the lexeme or the vector is too long, and
 * with the errors of sql_arena_check. May suspend. */
enum status sql_tsvector_add(struct sql_tsvector_builder *builder, struct slice text,
                             struct sql_position position, struct sql_error *error) MUST_CHECK;
/* Frees the builder, and sets `out` unless `status` says that building has failed. May suspend. */
enum status sql_tsvector_end(struct sql_tsvector_builder *builder, enum status status,
                             struct slice *out, struct sql_error *error) MUST_CHECK;

/* ---- syntax that tsquery shares -------------------------------------------------------------- */

/* Reads a lexeme from the front of `rest` into `out`. Without quotes it ends at a blank or at one
 * of `delimiters`. False if it is empty or unfinished. Stops as soon as it is too long. */
bool sql_lexeme_parse(struct slice *rest, const char *delimiters, struct buf *out);
void sql_lexeme_print(struct slice text, struct buf *out);
/* Fails with 54000 if `text` is too long for a lexeme. */
enum status sql_lexeme_check(struct slice text, struct sql_error *error) MUST_CHECK;
/* Consumes all leading digits and returns their value. For a number above UINT16_MAX, the result is
 * only guaranteed to be above UINT16_MAX too. */
uint32_t sql_search_take_number(struct slice *rest);
/* Sets the syntax error 42601 with the message `problem: "text"`, and returns its status. */
enum status sql_search_syntax_error(const char *problem, struct slice text,
                                    struct sql_error *error);

#endif
