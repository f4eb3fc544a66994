/* level_service.c - the handlers of the methods. They keep no state between calls. */
#include "level_service.h"

#include <inttypes.h>

#include "kv_ask.h"
#include "mem.h"
#include "rpc_service.h"
#include "store.h"

static enum status tell_levels(void *arg, struct rpc_job *job, struct error *error) {
    const struct level_service *service = arg;
    Cairn__LevelStatus reply = CAIRN__LEVEL_STATUS__INIT;
    (void)error;
    reply.cluster_id = service->rpc->self.cluster_id;
    reply.node_id = service->rpc->self.node_id;
    reply.supported = service->rpc->self.feature_level;
    reply.format = log_store_durable_format(service->log);
    reply.active = log_store_features(service->log)->active_level;
    /* The caller may be waiting for this node to learn of the commit. */
    if (reply.active < reply.format) node_roster_refresh(service->roster);
    rpc_pack(&job->reply, &reply.base);
    return STATUS_OK;
}

static enum status prepare_level(void *arg, struct rpc_job *job, struct error *error) {
    const struct level_service *service = arg;
    const Cairn__LevelPrepare *request = job->message;
    const struct rpc_identity *self = &service->rpc->self;
    if (request->cluster_id != self->cluster_id || request->node_id != self->node_id)
        return error_set(error, STATUS_INVALID, "another node answers at %s", self->listen_address);
    if (request->feature_level > self->feature_level)
        return error_set(error, STATUS_INVALID, "the node supports only feature level %" PRIu32,
                         self->feature_level);
    enum status status = log_store_writable(service->log);
    if (status != STATUS_OK)
        return error_set(error, status, "cannot write to the log: %s", status_text(status));
    log_store_raise_format(service->log, request->feature_level);
    return tell_levels(arg, job, error);
}

static enum status forward_to_registry(void *arg, struct rpc_job *job, struct error *error) {
    const struct level_service *service = arg;
    uint32_t command = job->method == METHOD_LEVEL_COMMIT ? NODE_SET_LEVEL : NODE_SET_SETTING;
    struct request request = *job->request;
    request.principal = PRINCIPAL_NODE;
    return kv_ask(service->kv, command, SLICE_EMPTY, job->payload, request, &job->reply, error);
}

void level_service_register(struct level_service *service, struct rpc_server *server,
                            struct tasks *tasks) {
    static const struct rpc_procedure table[] = {
        {METHOD_LEVEL_STATUS, "level status", .run = tell_levels},
        {METHOD_LEVEL_PREPARE, "level prepare", prepare_level,
         .takes = &cairn__level_prepare__descriptor},
        {METHOD_LEVEL_COMMIT, "level commit", forward_to_registry, .suspends = true},
        {METHOD_SET_SETTING, "set setting", forward_to_registry, .suspends = true}};
    rpc_serve(server, tasks, &(struct rpc_service){table, ARRAY_LEN(table), .arg = service});
}
