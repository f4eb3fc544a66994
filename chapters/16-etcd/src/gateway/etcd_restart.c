/* etcd_restart.c - keeps a restarted node from going back in time.
 *
 * The node has forgotten which revisions it has shown. Its replica may have gone back too: it
 * starts from the engine's last flush, and applies the rest of its log only when a leader says what
 * is committed. One linearizable read gives a revision that is at least as high as all of them.
 * It is made at once, because a serializable read may come when the quorum is gone. */
#include "etcd_gateway.h"

#define RETRY_PAUSE_NS NS_PER_S

void etcd_restart_note(struct etcd_server *server, const struct etcd_reply *reply) {
    if (reply->error != ETCD_OK || server->restart.revision != ETCD_REVISION_UNKNOWN) return;
    server->restart.revision = reply->revision;
}

static void on_revision(void *arg, const struct etcd_reply *reply) {
    struct etcd_server *server = arg;
    etcd_restart_note(server, reply);
    if (reply->error != ETCD_OK && !server->restart.stopped)
        env_timer_start(server->env, &server->restart.timer,
                        env_deadline_ns(server->env, RETRY_PAUSE_NS));
}

static void read_revision(void *server) {
    etcd_forward_start(etcd_forward_new(server, ETCD_OP_REVISION, SLICE_EMPTY), REQUEST_NO_DEADLINE,
                       on_revision, server);
}

void etcd_restart_begin(struct etcd_server *server) {
    server->restart.revision = ETCD_REVISION_UNKNOWN;
    env_timer_init(&server->restart.timer, read_revision, server);
    env_timer_start(server->env, &server->restart.timer, env_now_ns(server->env));
}

void etcd_server_stop(struct etcd_server *server) {
    if (server == NULL || !server->sources.restarted) return;
    server->restart.stopped = true;
    env_timer_stop(&server->restart.timer);
}
