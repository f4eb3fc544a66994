/* login.c - looks up roles, derives keys off the loop, and logs and delays failures. */
#include "login.h"

#include <inttypes.h>

#include "co.h"
#include "codec.h"
#include "mem.h"
#include "sql_login.h"

#define LOOKUP_TIMEOUT_NS (5 * NS_PER_S)
#define TURN_TIMEOUT_NS (5 * NS_PER_S)

static_assert((int)SQL_VERIFIER_ITERATIONS_MAX <= SCRAM_ITERATIONS_MAX,
              "stored verifiers must parse");

/* Writes can return old values and compare them, so the right to write includes reading. */
static unsigned rights_of(const struct sql_login *role) {
    if (!role->can_login) return 0;
    if (role->superuser) return RIGHTS_ALL;
    unsigned rights = RIGHT_LOGIN;
    if (role->reads_keys) rights |= RIGHT_READ_KEYS;
    if (role->writes_keys) rights |= RIGHT_READ_KEYS | RIGHT_WRITE_KEYS;
    if (role->monitors) rights |= RIGHT_MONITOR;
    return rights;
}

/* Like a real salt, this one is the same at every attempt and on every node. */
static struct scram_verifier mock_verifier(const struct login_service *service, const char *user) {
    struct scram_verifier mock = {
        .salt = {.len = SCRAM_SALT_BYTES, .iterations = SCRAM_ITERATIONS}};
    struct scram_key key = {{0}};
    store_u64le(key.bytes, service->secret);
    key = scram_hmac(key, slice_of_string(user));
    memcpy(mock.salt.bytes, key.bytes, SCRAM_SALT_BYTES);
    return mock;
}

enum status login_find_role(struct login_service *service, const char *user,
                            struct login_role *out) {
    if (service->sql == NULL) return STATUS_UNAVAILABLE;
    struct request request = request_init(env_deadline_ns(service->env, LOOKUP_TIMEOUT_NS));
    struct sql_login role;
    struct error error;
    enum status status = sql_login_find(service->sql, &request, user, &role, &error);
    if (status != STATUS_OK && status != STATUS_NOT_FOUND) return STATUS_UNAVAILABLE;
    out->rights = status == STATUS_OK ? rights_of(&role) : 0;
    out->has_password = out->rights != 0 && scram_verifier_parse(role.verifier, &out->verifier);
    if (!out->has_password) out->verifier = mock_verifier(service, user);
    return STATUS_OK;
}

/* ---- verdicts ------------------------------------------------------------------------------- */

/* The name comes last and is escaped, so that it cannot imitate another field or line. */
void login_report(struct login_service *service, const struct login_attempt *attempt,
                  const char *reason) {
    uint64_t suppressed;
    char user[2 * PEER_NAME_MAX];
    counter_add(service->failures, 1);
    if (!log_limit_allow(&service->log_limit, env_now_ns(service->env), &suppressed)) return;
    log_warn(env_log(service->env), "auth",
             "login failed peer=%s method=%s reason=\"%s\" suppressed=%" PRIu64 " user=%s",
             attempt->peer, attempt->method, reason, suppressed,
             slice_print(slice_of_string(attempt->user), user, sizeof(user)));
}

enum status login_await_turn(struct login_service *service, const struct login_attempt *attempt) {
    uint64_t deadline_ns = env_deadline_ns(service->env, TURN_TIMEOUT_NS);
    for (uint64_t now_ns; (now_ns = env_now_ns(service->env)) < deadline_ns;) {
        uint64_t wait_ns =
            login_throttle_wait_ns(&service->throttle, attempt->peer, attempt->user, now_ns);
        if (wait_ns == 0) return STATUS_OK;
        TRY(co_sleep(service->env, wait_ns));
    }
    login_report(service, attempt, "too many failures");
    return STATUS_BUSY;
}

enum status login_conclude(struct login_service *service, const struct login_attempt *attempt,
                           const struct login_role *role, bool proved) {
    TRY(login_await_turn(service, attempt));
    if (proved && role->rights != 0) return STATUS_OK;
    const char *reason = role->has_password ? "wrong password" : "the role has no valid password";
    login_report(service, attempt, role->rights != 0 ? reason : "no such login role");
    TRY(co_sleep(service->env, login_throttle_fail(&service->throttle, attempt->peer, attempt->user,
                                                   env_now_ns(service->env))));
    return STATUS_INVALID;
}

/* ---- key derivation ------------------------------------------------------------------------- */

/* Work on a lane cannot be cancelled, so whichever side finishes last frees this. */
struct derivation {
    struct env_work work;
    struct co *waiter; /* NULL once either side has finished */
    struct scram_verifier verifier;
    struct scram_key client_key;
    size_t password_len;
    uint8_t password[];
};

static void run_derivation(void *arg) {
    struct derivation *job = arg;
    job->client_key = scram_derive(slice_of(job->password, job->password_len), job->verifier.salt,
                                   &job->verifier);
}

static void release_derivation(struct derivation *job) {
    if (job->waiter != NULL)
        job->waiter = NULL;
    else
        mem_free(job);
}

static void on_derived(void *arg) {
    struct derivation *job = arg;
    if (job->waiter != NULL) co_wake(job->waiter);
    release_derivation(job);
}

enum status login_derive(struct env *env, struct slice password, struct scram_verifier *verifier,
                         struct scram_key *client_key) {
    struct derivation *job = mem_zalloc(sizeof(*job) + password.len);
    job->work = (struct env_work){.run = run_derivation, .done = on_derived, .arg = job};
    job->waiter = co_self();
    job->verifier.salt = verifier->salt;
    job->password_len = password.len;
    if (password.len > 0) memcpy(job->password, password.data, password.len);
    env_work_submit(env, LANE_LOGIN, &job->work);
    enum status status = STATUS_OK;
    while (status == STATUS_OK && job->waiter != NULL)
        status = co_await();
    if (status == STATUS_OK) {
        *verifier = job->verifier;
        *client_key = job->client_key;
    }
    release_derivation(job);
    return status;
}

enum status login_create_verifier(void *env, const char *password,
                                  char out[SCRAM_VERIFIER_TEXT_MAX]) {
    struct scram_verifier verifier = {
        .salt = {.len = SCRAM_SALT_BYTES, .iterations = SCRAM_ITERATIONS}};
    struct scram_key client_key;
    env_random_bytes(env, verifier.salt.bytes, verifier.salt.len);
    TRY(login_derive(env, slice_of_string(password), &verifier, &client_key));
    scram_verifier_format(&verifier, out);
    return STATUS_OK;
}
