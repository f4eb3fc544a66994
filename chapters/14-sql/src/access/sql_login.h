/* sql_login.h - roles as the authentication of any protocol sees them. */
#ifndef CAIRN_SQL_LOGIN_H
#define CAIRN_SQL_LOGIN_H

#include "sql_identity.h"
#include "sql_server_options.h"

enum { SQL_VERIFIER_ITERATIONS_MAX = 1000000 };
/* How long a caller may cache what sql_login_find returns, unless rights are revoked meanwhile. */
#define SQL_LOGIN_MAX_AGE_NS (1 * NS_PER_S)

struct sql_login {
    uint32_t oid; /* differs from that of any earlier role of the same name */
    bool can_login, superuser;
    /* Whether the role has the privileges of pg_read_all_keys, pg_write_all_keys and pg_monitor.
     * All are true for a superuser. */
    bool reads_keys, writes_keys, monitors;
    /* "SCRAM-SHA-256$iterations:salt$StoredKey:ServerKey", or "" if there is no valid password. */
    char verifier[SQL_VERIFIER_MAX];
};

/* Looks a role up in a snapshot that is at most one second old. Returns NOT_FOUND if the role does
 * not exist, or the status of a failed catalog read. Call it on a coroutine; may suspend. */
enum status sql_login_find(struct sql_server *server, const struct request *request,
                           const char *name, struct sql_login *out, struct error *error) MUST_CHECK;
/* A number that changes whenever the node learns that some role has lost rights. */
uint64_t sql_login_revocations(const struct sql_server *server);

#endif
