/* sql_kinds.h - the kinds of catalog object, and the table that describes them. */
#ifndef CAIRN_SQL_KINDS_H
#define CAIRN_SQL_KINDS_H

#include <stdbool.h>
#include <stdint.h>

/* The numbers are stored. Every kind but the index has a descriptor of its own. */
enum ast_relation_kind {
    AST_TABLE,
    AST_SEQUENCE,
    AST_VIEW,
    AST_SCHEMA,
    AST_INDEX,
    AST_TYPE,
    AST_FUNCTION,
    AST_MATERIALIZED_VIEW,
    AST_DOMAIN,
    AST_RELATION_KINDS
};

struct sql_kind {
    const char *name, *drop_tag, *alter_tag;
    uint32_t class_oid;                /* of the system catalog that lists it */
    const char *undefined, *duplicate; /* SQLSTATEs */
    const char *relkind;               /* in pg_class; NULL: it is not a relation */
    bool has_rows;
    bool has_own_grammar; /* a plug-in parses its ALTER, DROP and COMMENT ON */
    int rank;             /* a descriptor embeds copies only of objects of a higher rank */
};

enum { SQL_RANK_MAX = 3 };

static inline const struct sql_kind *sql_kind(enum ast_relation_kind kind) {
#define TAGS(words) "DROP " words, "ALTER " words
    static const struct sql_kind kinds[AST_RELATION_KINDS] = {
        {"table", TAGS("TABLE"), 1259, "42P01", "42P07", .relkind = "r", .has_rows = true},
        {"sequence", TAGS("SEQUENCE"), 1259, "42P01", "42P07", .relkind = "S"},
        {"view", TAGS("VIEW"), 1259, "42P01", "42P07", .relkind = "v"},
        {"schema", TAGS("SCHEMA"), 2615, "3F000", "42P06", .rank = 0},
        {"index", TAGS("INDEX"), 1259, "42P01", "42P07", .relkind = "i"},
        {"type", TAGS("TYPE"), 1247, "42704", "42710", .rank = 3},
        {"function", TAGS("FUNCTION"), 1255, "42883", "42723", .has_own_grammar = true, .rank = 1},
        {"materialized view", TAGS("MATERIALIZED VIEW"), 1259, "42P01", "42P07", .relkind = "m",
         .has_rows = true},
        {"type", TAGS("DOMAIN"), 1247, "42704", "42710", .rank = 2}, /* as messages call it */
    };
#undef TAGS
    return &kinds[kind];
}

/* May a statement about the kind `written` name an object of this kind? A domain is a type too. */
static inline bool sql_kind_is(enum ast_relation_kind kind, enum ast_relation_kind written) {
    return kind == written || (kind == AST_DOMAIN && written == AST_TYPE);
}

#endif
