/* sql_ast_kinds.h - the kinds of catalog object, as statements name them. */
#ifndef CAIRN_SQL_AST_KINDS_H
#define CAIRN_SQL_AST_KINDS_H

#include <stddef.h>

/* The enumerator, its struct sql_kind (sql_kinds.h), its words in command tags, and the word after
 * ALTER, DROP and COMMENT ON, or NULL if it has a grammar of its own. Positions are stored, so add
 * rows at the end. Every kind but the index has a descriptor of its own. */
#define SQL_KINDS(X)                                                                               \
    X(AST_TABLE, sql_table_kind, "TABLE", "table")                                                 \
    X(AST_SEQUENCE, sql_sequence_kind, "SEQUENCE", "sequence")                                     \
    X(AST_VIEW, sql_view_kind, "VIEW", "view")                                                     \
    X(AST_SCHEMA, sql_schema_kind, "SCHEMA", "schema")                                             \
    X(AST_INDEX, sql_index_kind, "INDEX", "index")                                                 \
    X(AST_TYPE, sql_enum_kind, "TYPE", "type")                                                     \
    X(AST_FUNCTION, sql_function_kind, "FUNCTION", NULL)                                           \
    X(AST_MATERIALIZED_VIEW, sql_materialized_view_kind, "MATERIALIZED VIEW", NULL)                \
    X(AST_DOMAIN, sql_domain_kind, "DOMAIN", "domain")

#define X(kind, operations, tag, word) kind,
enum ast_relation_kind { SQL_KINDS(X) AST_RELATION_KINDS };
#undef X

struct ast_kind_words {
    const char *word, *drop_tag, *alter_tag;
};

static inline const struct ast_kind_words *ast_kind_words(enum ast_relation_kind kind) {
#define X(kind, operations, tag, word) {word, "DROP " tag, "ALTER " tag},
    static const struct ast_kind_words words[] = {SQL_KINDS(X)};
#undef X
    return &words[kind];
}

#endif
