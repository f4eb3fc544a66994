/* sql_tsquery.h - tsquery: lexemes joined by the operators ! <-> & and |.
 *
 * A value is its nodes in postfix order: operands come before their operator, and the root is last.
 * A loop over the nodes therefore evaluates a query from the leaves up. Do not recurse: a query of
 * n words can be n levels deep. An empty query has no nodes and matches nothing. */
#ifndef CAIRN_SQL_TSQUERY_H
#define CAIRN_SQL_TSQUERY_H

#include "sql_tsvector.h"

enum { SQL_TSQUERY_NODES_MAX = 32768, SQL_TSQUERY_MAX_BYTES = 1 << 20, SQL_DISTANCE_MAX = 16384 };

/* These numbers are stored. Those of the operators are also PostgreSQL's. */
enum sql_tsquery_kind {
    SQL_TSQUERY_LEXEME,
    SQL_TSQUERY_NOT,
    SQL_TSQUERY_AND,
    SQL_TSQUERY_OR,
    SQL_TSQUERY_PHRASE
};

struct sql_tsquery_node {
    enum sql_tsquery_kind kind;
    uint32_t left, right; /* indexes of an operator's operands; for NOT both are the same */
    uint32_t distance;    /* PHRASE: `right` begins so many positions after `left` ends */
    struct slice text;    /* LEXEME */
    bool prefix;          /* LEXEME: matches all lexemes that begin with `text` */
    uint8_t weights;      /* LEXEME: bit w admits positions of weight w; 0 admits all */
};

struct sql_tsquery {
    struct sql_tsquery_node *nodes;
    uint32_t count;
};

/* The nodes are in `arena`, and their texts borrow from `bytes`. Malformed bytes give an empty
 * query. */
struct sql_tsquery sql_tsquery_open(struct arena *arena, struct slice bytes);
uint32_t sql_tsquery_count(struct slice bytes);

/* Reads or writes the bytes of a node that follow its kind byte. Reading returns false if the bytes
 * are malformed. */
bool sql_tsquery_get_node(struct reader *reader, uint8_t kind, struct sql_tsquery_node *out);
void sql_tsquery_put_node(const struct sql_tsquery_node *node, struct buf *out);

/* ---- building -------------------------------------------------------------------------------- */

/* A stack machine. Zero-filled at first; sql_tsquery_end frees it. */
struct sql_tsquery_builder {
    struct buf bytes;
    struct buf operands;
    struct buf deferred;
    uint32_t count;
};

/* Each function pushes one operand. A stop word or an empty query is later removed together with
 * its operator, and increases the distance of the phrase operators around it. */
void sql_tsquery_push_lexeme(struct sql_tsquery_builder *builder, struct sql_tsquery_node lexeme);
void sql_tsquery_push_stop_word(struct sql_tsquery_builder *builder);
void sql_tsquery_push_query(struct sql_tsquery_builder *builder, struct slice query);
/* Replaces the topmost operands by the operator's result. */
void sql_tsquery_apply(struct sql_tsquery_builder *builder, enum sql_tsquery_kind kind,
                       uint32_t distance);
/* For infix notation: the operator is applied later, according to its precedence. */
void sql_tsquery_defer(struct sql_tsquery_builder *builder, enum sql_tsquery_kind kind,
                       uint32_t distance);
/* Call this in every loop that adds nodes. Fails with 54000 if the query exceeds a limit above, and
 * with the errors of sql_arena_check. May suspend. */
enum status sql_tsquery_check(const struct sql_tsquery_builder *builder, struct arena *arena,
                              struct sql_error *error) MUST_CHECK;
/* Frees the builder, and sets `out` unless `status` says that building has failed. */
enum status sql_tsquery_end(struct sql_tsquery_builder *builder, struct arena *arena,
                            enum status status, struct slice *out,
                            struct sql_error *error) MUST_CHECK;

/* Characters that end a word which is not in quotes. */
#define SQL_TSQUERY_DELIMITERS "!&|()<:"

/* Pushes one operand in place of a word of the query. */
typedef enum status sql_tsquery_normalizer(void *arg, struct sql_tsquery_builder *builder,
                                           struct sql_tsquery_node word, struct sql_error *error);
/* Parses the type's text format; 42601 if it is malformed. Without `normalize`, words stay as they
 * are. May suspend. */
enum status sql_tsquery_parse(struct arena *arena, struct slice text,
                              sql_tsquery_normalizer *normalize, void *arg, struct slice *out,
                              struct sql_error *error) MUST_CHECK;
/* Fails with 22023 unless `distance` is between 0 and SQL_DISTANCE_MAX. */
enum status sql_tsquery_check_distance(int64_t distance, struct sql_error *error) MUST_CHECK;
/* Higher binds tighter. */
int sql_tsquery_precedence(enum sql_tsquery_kind kind);

#endif
