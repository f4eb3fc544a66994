/* sql_index_method.h - access methods of indexes, with their operator classes and parameters.
 *
 * The store keeps keys in order, so btree, hash and brin are all ordered indexes. Their operator
 * classes and parameters are checked and kept for dumps, and have no effect.
 *
 * A hash index is an index on one expression: the SHA-256 digest of the key that a btree would
 * have. Equal values have equal digests, whatever their length, and no collision of SHA-256 is
 * known. */
#ifndef CAIRN_SQL_INDEX_METHOD_H
#define CAIRN_SQL_INDEX_METHOD_H

#include "sql_catalog.h"
#include "sql_expr.h"

struct sql_index_method_info {
    const char *name;
    uint32_t oid; /* in pg_am */
    bool multicolumn;
};

/* By enum sql_index_method. */
extern const struct sql_index_method_info sql_index_methods[SQL_INDEX_METHODS];

/* ---- operator classes ------------------------------------------------------------------------ */

struct sql_operator_class {
    uint32_t oid; /* of a class that is not PostgreSQL's btree default: may change with a release */
    const char *name;
    enum sql_index_method method;
    enum sql_type type; /* that it takes; SQL_ANYARRAY and SQL_ANYENUM stand for many */
    bool is_default;
};

/* Lists all classes: start with *cursor at 0. False after the last. The name is in `arena`. */
bool sql_operator_class_next(struct arena *arena, uint32_t *cursor, struct sql_operator_class *out);
/* Finds the operator class `name` for values of `type`, or the default class if `name` is NULL.
 * Fails with 42704 if there is no such class, and with 42804 if the class is for another type. */
enum status sql_operator_class_find(struct arena *arena, enum sql_index_method method,
                                    enum sql_type type, const char *name,
                                    struct sql_operator_class *out,
                                    struct sql_error *error) MUST_CHECK;

/* The classes of an inverted index (sql_inverted.h). SCALAR stands for those of btree_gin. */
enum sql_gin_class {
    SQL_GIN_TSVECTOR,
    SQL_GIN_JSONB,
    SQL_GIN_JSONB_PATH,
    SQL_GIN_ARRAY,
    SQL_GIN_TRIGRAM,
    SQL_GIN_SCALAR
};

enum sql_gin_class sql_gin_class_of(const struct sql_index_column *column);

/* ---- storage parameters ---------------------------------------------------------------------- */

/* Applies WITH, SET or RESET to index->options. 22023 for a wrong name or value. */
enum status sql_index_set_options(struct arena *arena, const struct ast_parameters *parameters,
                                  struct sql_index *index, struct sql_error *error) MUST_CHECK;

/* ---- hash indexes ---------------------------------------------------------------------------- */

/* The expression that a hash index on `value` stores. */
struct sql_expr *sql_hash_wrap(struct arena *arena, struct sql_expr *value);
/* Reverses sql_hash_wrap. Any other expression, and NULL, is returned unchanged. */
const struct sql_expr *sql_hash_unwrap(const struct sql_expr *expr);
/* Replaces a value by what a hash index stores for it, in context->arena. */
enum status sql_hash_datum(struct sql_eval_context *context, struct sql_datum *value,
                           struct sql_error *error) MUST_CHECK;
/* Returns the column as CREATE INDEX declared it, which differs from `column` only in a hash
 * index. */
struct sql_index_column sql_index_declared(const struct sql_index_column *column);

#endif
