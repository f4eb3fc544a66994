/* gossip_kv.c - starts and stops the gossip service together with the key-value store. */
#include "gossip_kv.h"

#include <stdio.h>

#include "gossip.h"
#include "group_process.h"
#include "replicated_kv.h"

static struct gossip *gossip; /* NULL until the cluster is formed */

static void log_decision(void *env, const struct swim_decision *decision) {
    struct buf text = BUF_INIT;
    swim_decision_text(decision, &text);
    log_info(env_log(env), "gossip", "%.*s", (int)text.len, (const char *)text.data);
    buf_deinit(&text);
}

static void on_view(void *, struct rpc_call *call, struct slice) {
    struct gossip_view view = {};
    for (unsigned node = 1; node <= SERVERS_MAX; node++) {
        const struct node_entry *entry = node_directory_find(gossip_directory(gossip), node);
        if (entry == NULL) continue;
        view.health[node] = entry->health;
        view.incarnation[node] = entry->incarnation;
    }
    rpc_reply(call, slice_of(&view, sizeof(view)));
}

static enum status start_gossip(const struct group_node_parts *parts, struct error *error) {
    struct gossip_options options = {.rpc = parts->rpc,
                                     .server = parts->server,
                                     .self.id = parts->node_id,
                                     .trace = log_decision,
                                     .arg = parts->env};
    snprintf(options.self.address, sizeof(options.self.address), "%s",
             node_state_member(parts->members, parts->node_id)->address);
    gossip = gossip_new(&options);
    for (size_t i = 0; i < parts->members->member_count; i++) {
        const struct member *member = &parts->members->members[i];
        gossip_seed(gossip, member->node_id, member->address);
        TRY(gossip_add_contact(gossip, member->address, error));
    }
    struct rpc_method view = {.id = METHOD_GOSSIP_VIEW, .name = "gossip.view", .on_call = on_view};
    rpc_server_register(parts->server, &view);
    return STATUS_OK;
}

static enum status serve_both(void *kv, const struct group_node_parts *parts,
                              struct replicator *replicator, struct error *error) {
    TRY(start_gossip(parts, error));
    return replicated_kv.serve(kv, parts, replicator, error);
}

static void close_both(void *kv) {
    gossip_free(gossip);
    replicated_kv.close(kv);
}

int gossip_kv_serve(int argc, char **argv) {
    struct group_machine machine = replicated_kv;
    machine.serve = serve_both;
    machine.close = close_both;
    return group_process_serve(&machine, argc, argv);
}
