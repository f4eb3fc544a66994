/* env_security.c - chooses between plaintext and the dialer. Knows nothing of TLS itself. */
#include "env_security.h"

#include "env_impl.h"

static struct env_dialer *default_dialer;

const struct stream_security *stream_security(const struct stream *stream) {
    return stream->security;
}

const char *stream_tls_failure(const struct stream *stream) {
    const struct stream_security *security = stream->security;
    return security != NULL && security->failure[0] != '\0' ? security->failure : NULL;
}

void env_set_dialer(struct env *env, struct env_dialer *dialer) { env->core->dialer = dialer; }

void env_set_default_dialer(struct env_dialer *dialer) { default_dialer = dialer; }

static struct env_dialer *dialer_of(const struct env *env) {
    return env->core->dialer != NULL ? env->core->dialer : default_dialer;
}

bool env_is_secure(const struct env *env) { return dialer_of(env) != NULL; }

struct stream *env_dial_node(struct env *env, const char *host, uint16_t port, uint64_t timeout_ns,
                             const struct stream_handler *handler, void *arg) {
    return env_dial_class(env, host, port, TRAFFIC_CONTROL, timeout_ns, handler, arg);
}

struct stream *env_dial_class(struct env *env, const char *host, uint16_t port,
                              enum traffic_class traffic, uint64_t timeout_ns,
                              const struct stream_handler *handler, void *arg) {
    struct env_dialer *dialer = dialer_of(env);
    if (dialer == NULL) return env_dial(env, host, port, timeout_ns, handler, arg);
    return dialer->dial(dialer, env, host, port, traffic, timeout_ns, handler, arg);
}
