/* sql_ast_access.h - syntax trees of the statements on databases, roles and privileges.
 *
 * Where a role is expected, the keywords PUBLIC, CURRENT_USER, CURRENT_ROLE and SESSION_USER appear
 * as lower-case names. No role may have such a name. */
#ifndef CAIRN_SQL_AST_ACCESS_H
#define CAIRN_SQL_AST_ACCESS_H

#include "sql_ast.h"

/* NOLOGIN is {"login", "false"}, CONNECTION LIMIT 5 is {"connection_limit", "5"}. */
struct ast_global_option {
    const char *name;
    const char *value;      /* NULL: DEFAULT, or PASSWORD NULL */
    struct ast_names roles; /* of "in_role", "role" and "admin" */
    int position;
};

enum ast_global_action {
    AST_GLOBAL_CREATE,
    AST_GLOBAL_ALTER,
    AST_GLOBAL_RENAME,
    AST_GLOBAL_SET_OWNER,
    AST_GLOBAL_SET,
    AST_GLOBAL_DROP,
    AST_GLOBAL_DROP_OWNED,
    AST_GLOBAL_REASSIGN_OWNED
};

/* CREATE, ALTER or DROP of a database or a role; DROP OWNED and REASSIGN OWNED. */
struct ast_global {
    enum ast_global_action action;
    const char *tag;          /* "CREATE ROLE" */
    const char *name;         /* NULL in ALTER ROLE ALL */
    struct ast_names dropped; /* DROP ROLE */
    struct ast_names owners;  /* OWNED BY */
    bool if_exists;
    bool cascade;
    bool force;         /* DROP DATABASE ... WITH (FORCE) */
    bool is_user;       /* CREATE USER: LOGIN is the default */
    const char *target; /* the new name or owner */
    struct ast_global_option *options;
    size_t option_count;
    const struct ast_variable *variable; /* SET; RESET has no value */
    const char *database;                /* ALTER ROLE ... IN DATABASE, or NULL */
};

/* The bits are stored. Their order is that of the letters in PostgreSQL's aclitem. */
enum sql_privilege {
    SQL_PRIVILEGE_INSERT = 1 << 0,
    SQL_PRIVILEGE_SELECT = 1 << 1,
    SQL_PRIVILEGE_UPDATE = 1 << 2,
    SQL_PRIVILEGE_DELETE = 1 << 3,
    SQL_PRIVILEGE_TRUNCATE = 1 << 4,
    SQL_PRIVILEGE_REFERENCES = 1 << 5,
    SQL_PRIVILEGE_TRIGGER = 1 << 6,
    SQL_PRIVILEGE_EXECUTE = 1 << 7,
    SQL_PRIVILEGE_USAGE = 1 << 8,
    SQL_PRIVILEGE_CREATE = 1 << 9,
    SQL_PRIVILEGE_TEMPORARY = 1 << 10,
    SQL_PRIVILEGE_CONNECT = 1 << 11
};

/* The numbers are stored. */
enum ast_grant_target {
    AST_ON_TABLE,
    AST_ON_SEQUENCE,
    AST_ON_SCHEMA,
    AST_ON_DATABASE,
    AST_ON_ROLE,
    AST_ON_FUNCTIONS /* an object's name is the text of its signature */
};

/* Which of the words ROUTINE, FUNCTION and PROCEDURE a statement has. */
enum ast_routine_class {
    AST_ANY_ROUTINE,
    AST_ONLY_FUNCTION,
    AST_ONLY_PROCEDURE,
    AST_ONLY_AGGREGATE
};

static inline bool ast_class_includes(enum ast_routine_class written, bool is_procedure) {
    return written != (is_procedure ? AST_ONLY_FUNCTION : AST_ONLY_PROCEDURE);
}

enum ast_member_option { AST_MEMBER_UNSPECIFIED, AST_MEMBER_FALSE, AST_MEMBER_TRUE };

/* GRANT and REVOKE. */
struct ast_grant {
    bool revoke;
    enum ast_grant_target target;
    enum ast_routine_class routines;
    struct ast_names granted; /* privileges (none: ALL), or roles */
    bool in_schemas;          /* ALL TABLES IN SCHEMA: the objects are schemas */
    /* ALTER DEFAULT PRIVILEGES: the objects are schemas; none means all. */
    bool defaults;
    struct ast_names creators; /* its FOR ROLE; none: the current role */
    struct ast_relation *objects;
    size_t object_count;
    struct ast_names grantees;
    const char *grantor; /* GRANTED BY, or NULL */
    bool option;         /* WITH GRANT OPTION, GRANT OPTION FOR, and the same with ADMIN */
    bool cascade;
    enum ast_member_option admin, inherit, set; /* GRANT role ... WITH INHERIT TRUE */
};

#endif
