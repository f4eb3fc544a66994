/* sql_identity.h - what a node and a session remember about databases and roles. */
#ifndef CAIRN_SQL_IDENTITY_H
#define CAIRN_SQL_IDENTITY_H

#include <string.h>

#include "arena.h"
#include "hlc.h"
#include "sql_ast.h"

/* The superuser that always exists. It has no password until ALTER ROLE sets one. */
#define SQL_ADMINISTRATOR "cairn"

/* These two names reach database 0, so that tools can connect, but must not change it. */
static inline bool sql_database_is_template(const char *name) {
    return strcmp(name, "template0") == 0 || strcmp(name, "template1") == 0;
}

/* Embedded in the server (sql_globals.c). */
struct sql_globals_cache {
    struct sql_globals *snapshot; /* NULL: none was read yet */
    uint64_t validated_ns;        /* the start of the last read that confirmed it */
    uint64_t expired_ns;          /* the end of this node's last change */
    uint64_t revoked_ns;          /* when it last learned of a loss of rights; 0: never */
    uint64_t revocations;         /* how often it has */
    struct co *prefetcher;        /* sql_globals_prefetch.c; NULL: none runs */
    uint64_t prefetch_until_ns;
};

enum sql_connection_state {
    SQL_INTERNAL,   /* sql_session_connect was not called: the administrator, in database 0 */
    SQL_UNRESOLVED, /* the catalog was unavailable, so the first query looks the names up */
    SQL_UNRECORDED, /* in database 0, under a name that is not yet an alias */
    SQL_CONNECTED
};

/* The result of sql_roles_current, for one role and one version of the globals. */
struct sql_current_roles {
    struct arena arena;
    uint64_t version;
    uint32_t role;
    const struct sql_role_set *roles; /* NULL: nothing was derived yet */
};

/* The cache of sql_rights.h. */
struct sql_rights {
    struct arena arena;
    struct sql_rights_entry *entries;
};

/* Embedded in a context. */
struct sql_identity {
    enum sql_connection_state state;
    uint32_t login_role;   /* as which the client connected */
    uint32_t session_role; /* session_user; SET SESSION AUTHORIZATION changes it */
    uint32_t role;         /* current_user, whose privileges apply; SET ROLE changes it */
    char session_name[SQL_NAME_MAX + 1], name[SQL_NAME_MAX + 1]; /* of these two */
    struct sql_globals *globals; /* NULL until sql_globals_refresh */
    bool changed_globals;        /* in this transaction */
    bool may_revoke;             /* such a change may have taken rights away */
    bool defers_globals_lock;    /* until its commit; then `followed_version` is set */
    uint64_t followed_version;   /* of the globals that others have committed */
    bool uses_new_grant;         /* this transaction has used a privilege that its snapshot lacks */
    bool validated;              /* `globals`, during the running statement */
    bool has_user_schema;        /* the default search path includes "$user" */
    bool hides_rows;             /* this transaction writes a table that it may not read */
    /* Stored settings are being applied. Privileges were checked when they were stored. */
    bool applies_defaults;
    struct sql_rights rights;
    struct sql_current_roles current;
};

#endif
