/* authenticator.c - the cache of verdicts, and the tasks that fill it. */
#include "authenticator.h"

#include <stdio.h>
#include <uthash.h>

#include "codec.h"
#include "mem.h"
#include "places.h"
#include "sql_login.h"
#include "sql_server.h"
#include "task.h"
#include "tls.h"

#define RETENTION_NS (120 * NS_PER_S)

/* New logins get only half of the tasks, so that a flood of them leaves room for others. */
enum { VERDICTS_MAX = 32768, LOGINS_MAX = 2048, NEW_LOGINS_MAX = LOGINS_MAX / 2 };

struct verdict {
    struct scram_key key;
    struct authenticator *authenticator;
    struct co *co;                  /* not NULL while it is being computed */
    struct credentials credentials; /* has the password only for that long */
    char peer[64];
    enum status status;
    struct identity identity;
    bool was_accepted;
    uint64_t decided_ns;
    uint64_t revocations; /* when the role was looked up */
    struct place place;
    UT_hash_handle hh;
};

struct authenticator {
    struct login_service *logins;
    size_t running; /* logins */
    struct verdict *verdicts;
    struct places decided; /* oldest first */
    struct env_task announce;
};

static const char *const method_names[] = {"certificate", "password", "token"};

/* ---- computing a verdict -------------------------------------------------------------------- */

static bool is_proved(const struct verdict *verdict, const struct login_role *role) {
    const struct credentials *credentials = &verdict->credentials;
    if (credentials->kind == CREDENTIALS_CERTIFICATE) return true;
    if (credentials->kind == CREDENTIALS_TOKEN) return token_verify(credentials, &role->verifier);
    return scram_equal(scram_hash(scram_slice(&verdict->identity.client_key)),
                       role->verifier.stored_key);
}

static enum status decide(struct verdict *verdict) {
    struct login_service *logins = verdict->authenticator->logins;
    const struct credentials *credentials = &verdict->credentials;
    struct login_attempt attempt = {credentials->user, verdict->peer,
                                    method_names[credentials->kind]};
    struct login_role role;
    TRY(login_find_role(logins, credentials->user, &role));
    verdict->identity.rights = role.rights;
    bool is_guess = !verdict->was_accepted && credentials->kind != CREDENTIALS_CERTIFICATE;
    if (!is_guess && role.rights != 0 && is_proved(verdict, &role)) return STATUS_OK;
    if (credentials->kind == CREDENTIALS_PASSWORD) {
        struct scram_verifier derived = role.verifier;
        TRY(login_await_turn(logins, &attempt));
        TRY(login_derive(logins->env, buf_slice(&credentials->password), &derived,
                         &verdict->identity.client_key));
    }
    bool proved = is_proved(verdict, &role);
    enum status status = login_conclude(logins, &attempt, &role, proved);
    /* Credentials that have been withdrawn are no guess, and a busy throttle must not hide that. */
    return !is_guess && (!proved || role.rights == 0) ? STATUS_INVALID : status;
}

static void run_login(void *arg) {
    struct verdict *verdict = arg;
    struct authenticator *authenticator = verdict->authenticator;
    struct env *env = authenticator->logins->env;
    verdict->revocations = authenticator_revocations(authenticator);
    verdict->status = co_cancelled(verdict->co) ? STATUS_UNAVAILABLE : decide(verdict);
    verdict->was_accepted |= verdict->status == STATUS_OK;
    verdict->decided_ns = env_now_ns(env);
    authenticator->running--;
    buf_deinit(&verdict->credentials.password);
    (void)places_take(&authenticator->decided, &verdict->place, SIZE_MAX);
    env_post(env, &authenticator->announce);
}

/* ---- the cache ------------------------------------------------------------------------------ */

static struct scram_key key_of(const struct credentials *credentials, const char *peer) {
    struct buf bytes = BUF_INIT;
    put_u8(&bytes, (uint8_t)credentials->kind);
    put_bytes(&bytes, slice_of_string(credentials->user));
    if (credentials->kind != CREDENTIALS_CERTIFICATE) {
        put_bytes(&bytes, slice_of_string(peer));
        put_bytes(&bytes, buf_slice(&credentials->password));
        put_bytes(&bytes, scram_slice(&credentials->proof));
        put_varint(&bytes, credentials->expires_s);
    }
    struct scram_key key = scram_hash(buf_slice(&bytes));
    buf_deinit(&bytes);
    return key;
}

static void remove_verdict(struct authenticator *authenticator, struct verdict *verdict) {
    if (verdict->co != NULL) co_finish(verdict->co);
    place_leave(&verdict->place);
    HASH_DEL(authenticator->verdicts, verdict);
    mem_free(verdict);
}

static struct verdict *add_verdict(struct authenticator *authenticator, struct scram_key key,
                                   uint64_t now_ns) {
    while (authenticator->decided.oldest != NULL) {
        struct verdict *oldest = CONTAINER_OF(authenticator->decided.oldest, struct verdict, place);
        if (authenticator->decided.count < VERDICTS_MAX &&
            now_ns < oldest->decided_ns + RETENTION_NS)
            break;
        remove_verdict(authenticator, oldest);
    }
    struct verdict *verdict = MEM_NEW(struct verdict);
    *verdict = (struct verdict){.key = key, .authenticator = authenticator, .status = STATUS_BUSY};
    HASH_ADD(hh, authenticator->verdicts, key, sizeof(key), verdict);
    (void)places_take(&authenticator->decided, &verdict->place, SIZE_MAX);
    return verdict;
}

static enum status start_login(struct verdict *verdict, const struct credentials *credentials,
                               const char *peer) {
    struct authenticator *authenticator = verdict->authenticator;
    struct tasks *tasks = authenticator->logins->sql->options.tasks;
    if (authenticator->running >= (verdict->was_accepted ? LOGINS_MAX : NEW_LOGINS_MAX) ||
        !task_start(tasks, run_login, verdict, &verdict->co))
        return STATUS_BUSY;
    authenticator->running++;
    place_leave(&verdict->place);
    (void)snprintf(verdict->peer, sizeof(verdict->peer), "%s", peer);
    verdict->credentials = *credentials;
    verdict->credentials.password = BUF_INIT;
    buf_append_slice(&verdict->credentials.password, buf_slice(&credentials->password));
    return STATUS_WOULD_BLOCK;
}

static unsigned built_in_rights(const struct stream_security *security) {
    if (security->kind >= PEER_ADMINISTRATOR) return RIGHTS_ALL;
    return strcmp(security->name, TLS_NAME_MONITOR) == 0 ? RIGHT_LOGIN | RIGHT_MONITOR : 0;
}

enum status authenticator_check(struct authenticator *authenticator, const struct stream *stream,
                                const struct credentials *credentials, struct identity *out) {
    if (stream_security(stream) == NULL) return STATUS_UNSUPPORTED;
    if (credentials->kind == CREDENTIALS_CERTIFICATE) {
        out->rights = built_in_rights(stream_security(stream));
        if (out->rights != 0) return STATUS_OK;
    }
    if (authenticator->logins->sql == NULL) return STATUS_UNAVAILABLE;
    uint64_t now_ns = env_now_ns(authenticator->logins->env);
    struct scram_key key = key_of(credentials, stream_peer(stream));
    struct verdict *verdict;
    HASH_FIND(hh, authenticator->verdicts, &key, sizeof(key), verdict);
    if (verdict == NULL)
        return start_login(add_verdict(authenticator, key, now_ns), credentials,
                           stream_peer(stream));
    if (verdict->co != NULL) return STATUS_WOULD_BLOCK;
    bool may_be_revoked = verdict->status == STATUS_OK &&
                          verdict->revocations != authenticator_revocations(authenticator);
    if (may_be_revoked || now_ns >= verdict->decided_ns + SQL_LOGIN_MAX_AGE_NS)
        return start_login(verdict, credentials, stream_peer(stream));
    if (verdict->status == STATUS_OK) *out = verdict->identity;
    return verdict->status;
}

uint64_t authenticator_revocations(const struct authenticator *authenticator) {
    const struct sql_server *sql = authenticator->logins->sql;
    return sql != NULL ? sql_login_revocations(sql) : 0;
}

enum status authenticator_read(struct authenticator *authenticator, const struct stream *stream,
                               struct slice authorization, struct credentials *out) {
    const struct stream_security *security = stream_security(stream);
    *out = (struct credentials){.kind = CREDENTIALS_CERTIFICATE};
    if (security == NULL) return STATUS_UNSUPPORTED;
    if (authorization.len == 0) {
        memcpy(out->user, security->name, PEER_NAME_MAX);
        return security->kind != PEER_ANONYMOUS ? STATUS_OK : STATUS_NOT_FOUND;
    }
    bool parsed = credentials_parse(authorization, out);
    if (parsed && (out->kind != CREDENTIALS_TOKEN ||
                   out->expires_s > env_wall_ns(authenticator->logins->env) / NS_PER_S))
        return STATUS_OK;
    struct login_attempt attempt = {out->user, stream_peer(stream), method_names[out->kind]};
    login_report(authenticator->logins, &attempt, parsed ? "expired" : "malformed credentials");
    return STATUS_INVALID;
}

struct authenticator *authenticator_new(struct login_service *logins, void (*on_verdict)(void *arg),
                                        void *arg) {
    struct authenticator *authenticator = MEM_NEW(struct authenticator);
    authenticator->logins = logins;
    authenticator->announce = (struct env_task){.callback = on_verdict, .arg = arg};
    return authenticator;
}

void authenticator_free(struct authenticator *authenticator) {
    if (authenticator == NULL) return;
    while (authenticator->verdicts != NULL)
        remove_verdict(authenticator, authenticator->verdicts);
    env_unpost(authenticator->logins->env, &authenticator->announce);
    mem_free(authenticator);
}
