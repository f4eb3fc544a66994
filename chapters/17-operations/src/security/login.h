/* login.h - the steps of a login that all protocols share. They run on a coroutine and may suspend.
 *
 * Invariants
 *  1. The messages do not tell a client whether the user or the password was wrong.
 *  2. Every verdict on a password passes through the throttle, and every failure is counted.
 *  3. Passwords, keys, proofs and tokens are never logged. */
#ifndef CAIRN_LOGIN_H
#define CAIRN_LOGIN_H

#include "access_rules.h"
#include "log_limit.h"
#include "login_throttle.h"
#include "metrics.h"
#include "pg_authentication.h"
#include "scram_exchange.h"

struct sql_server;

struct login_service {
    struct env *env;
    struct sql_server *sql; /* has the roles; NULL until the node has joined its cluster */
    uint64_t secret;        /* the same on all nodes, and unknown to anonymous clients */
    struct login_throttle throttle;
    struct log_limit log_limit;
    struct counter *failures;
};

struct login_role {
    unsigned rights; /* 0: there is no such role, or it may not log in */
    bool has_password;
    struct scram_verifier verifier; /* without a password: a plausible one that nothing matches */
};

struct login_attempt {
    const char *user, *peer;
    const char *method; /* for the log */
};

/* Looks up the user's role; an unknown user gets a role without rights. UNAVAILABLE: the catalog
 * cannot be read. */
enum status login_find_role(struct login_service *service, const char *user,
                            struct login_role *out) MUST_CHECK;
/* Waits until the throttle admits the attempt. BUSY: it has not within five seconds. CANCELLED: the
 * coroutine was cancelled. */
enum status login_await_turn(struct login_service *service,
                             const struct login_attempt *attempt) MUST_CHECK;
/* Calls login_await_turn, and passes on its errors. Then returns OK if the client has `proved` its
 * identity and the role may log in. Otherwise logs the failure, waits out the throttle's delay and
 * returns INVALID. */
enum status login_conclude(struct login_service *service, const struct login_attempt *attempt,
                           const struct login_role *role, bool proved) MUST_CHECK;
/* Counts and logs a failure. Does not suspend. */
void login_report(struct login_service *service, const struct login_attempt *attempt,
                  const char *reason);

/* Runs scram_derive on a worker thread, with the salt in *verifier. CANCELLED: the coroutine was
 * cancelled while it waited. */
enum status login_derive(struct env *env, struct slice password, struct scram_verifier *verifier,
                         struct scram_key *client_key) MUST_CHECK;
/* For sql_server_options.derive_verifier; the argument is the env. Draws a new salt. */
enum status login_create_verifier(void *env, const char *password,
                                  char out[SCRAM_VERIFIER_TEXT_MAX]) MUST_CHECK;

/* login_sql.c: for a pg_authenticator; the argument is the service. Accepts a
 * certificate in the user's name, and otherwise runs SCRAM. */
enum status login_sql_client(void *service, const struct pg_login *client,
                             struct sql_error *error) MUST_CHECK;

#endif
