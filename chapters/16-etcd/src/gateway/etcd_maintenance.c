/* etcd_maintenance.c - MemberList, Defragment and Snapshot. */
#include <inttypes.h>

#include "env_security.h"
#include "etcd_gateway.h"
#include "etcd_snapshot_format.h"
#include "mem.h"
#include "mvcc.h"

enum { SNAPSHOT_CHUNK_BYTES = 64 * 1024 };

/* ---- MemberList ----------------------------------------------------------------------------- */

/* IPv6 addresses are stored without brackets. */
static char *url_of(struct arena *arena, const char *scheme, const char *address) {
    const char *port = strrchr(address, ':');
    if (port == strchr(address, ':')) return arena_printf(arena, "%s://%s", scheme, address);
    return arena_printf(arena, "%s://[%.*s]%s", scheme, (int)(port - address), address, port);
}

static void add_member(Etcdserverpb__MemberListResponse *response, struct arena *arena,
                       uint64_t node_id, const char *scheme, const char *address, bool is_gateway) {
    Etcdserverpb__Member *member = etcd_message_new(arena, &etcdserverpb__member__descriptor);
    member->id = node_id;
    member->islearner = is_gateway; /* tools then leave it out of the quorum */
    member->name = arena_printf(arena, "n%" PRIu64, node_id);
    if (address != NULL) {
        member->clienturls = member->peerurls = ARENA_NEW(arena, char *);
        member->n_clienturls = member->n_peerurls = 1;
        member->clienturls[0] = url_of(arena, scheme, address);
    }
    ARENA_GROW(arena, response->members, response->n_members);
    response->members[response->n_members++] = member;
}

/* The roster keeps the gossip directory in step with the registry, and gossip has the current
 * addresses. Unlike the registry, it can be read without a quorum. */
static void on_member_list(struct grpc_call *call, struct slice message) {
    (void)message;
    if (!etcd_call_admit(call)) return;
    const struct etcd_server *server = etcd_server_of(call);
    const struct node_directory *directory = server->sources.directory;
    const char *scheme = env_is_secure(server->env) ? "https" : "http";
    Etcdserverpb__ResponseHeader header = etcd_header(server, server->revision);
    Etcdserverpb__MemberListResponse response = ETCDSERVERPB__MEMBER_LIST_RESPONSE__INIT;
    struct arena arena;
    arena_init(&arena, 0);
    response.header = &header;
    if (directory == NULL)
        add_member(&response, &arena, server->sources.node_id, scheme, NULL, false);
    for (size_t i = 0; directory != NULL && i < directory->count; i++) {
        const struct node_record *node = &directory->entries[i]->record;
        const struct node_row *row = node_roster_find(server->sources.roster, node->id);
        if (row == NULL || row->standing != NODE_REMOVED)
            add_member(&response, &arena, node->id, scheme, node->address, row && row->gateway);
    }
    grpc_call_send_message(call, &response.base);
    etcd_call_finish_with(call, ETCD_OK);
    arena_deinit(&arena);
}

const struct grpc_handler etcd_member_list_handler = {.on_message = on_member_list};

/* ---- Defragment: wait for the purge, flush this node's engine, compact the span ------------- */

struct etcd_defragment {
    struct etcd_server *server;
    struct grpc_call *call; /* NULL: cancelled */
    struct engine_flush_op flush;
    struct env_work work;
};

static void finish_defragment(struct etcd_defragment *job, struct etcd_reply reply) {
    job->server->defragment = NULL;
    reply.revision = job->server->revision;
    if (job->call != NULL && reply.error == ETCD_OK) etcd_call_send(job->call, &reply);
    if (job->call != NULL) etcd_call_finish(job->call, &reply);
    mem_free(job);
}

static void compact_span(void *arg) {
    const struct etcd_defragment *job = arg;
    struct buf start = BUF_INIT, end = BUF_INIT;
    mvcc_encode_prefix(&start, ETCD_SPAN_START);
    mvcc_encode_prefix(&end, ETCD_SPAN_END);
    engine_compact(job->server->sources.engine, buf_slice(&start), buf_slice(&end));
    buf_deinit(&start);
    buf_deinit(&end);
}

static void on_compacted(void *arg) { finish_defragment(arg, etcd_reply_of_error(ETCD_OK)); }

static void on_flushed(void *arg, enum status status, const struct error *error) {
    struct etcd_defragment *job = arg;
    if (status != STATUS_OK) {
        finish_defragment(job, (struct etcd_reply){.error = ETCD_INTERNAL, .text = error->message});
    } else if (engine_writable(job->server->sources.engine) != STATUS_OK) {
        finish_defragment(job, etcd_reply_of_error(ETCD_NO_SPACE));
    } else {
        job->work = (struct env_work){.run = compact_span, .done = on_compacted, .arg = job};
        env_work_submit(job->server->env, LANE_SCAN, &job->work);
    }
}

static void on_purged(void *arg, const struct etcd_reply *reply) {
    struct etcd_defragment *job = arg;
    if (reply->error != ETCD_OK || job->call == NULL) {
        finish_defragment(job, *reply);
        return;
    }
    job->flush = (struct engine_flush_op){.done = on_flushed, .arg = job};
    engine_flush_start(job->server->sources.engine, &job->flush);
}

static void on_defragment(struct grpc_call *call, struct slice message) {
    struct etcd_server *server = etcd_server_of(call);
    if (server->defragment != NULL) {
        etcd_call_finish_with(call, ETCD_TOO_MANY_REQUESTS);
        return;
    }
    struct etcd_defragment *job = MEM_NEW(struct etcd_defragment);
    job->server = server;
    job->call = call;
    call->state = server->defragment = job;
    etcd_forward_start(etcd_forward_new(server, ETCD_OP_AWAIT_PURGE, message), call->deadline_ns,
                       on_purged, job);
}

static void on_defragment_cancel(struct grpc_call *call) {
    struct etcd_defragment *job = call->state;
    if (job != NULL) job->call = NULL;
}

const struct grpc_handler etcd_defragment_handler = {.on_message = on_defragment,
                                                     .on_cancel = on_defragment_cancel};

/* ---- Snapshot: one page at a time, as fast as the client reads ------------------------------ */

struct snapshot_stream {
    struct grpc_call *call;
    struct etcd_snapshot_writer *writer;
    struct etcd_forward *forward;
    int64_t revision; /* 0 before the first page */
    struct buf last_key, output;
    struct env_timer next_page;
};

static void free_snapshot(struct grpc_call *call) {
    struct snapshot_stream *stream = call->state;
    if (stream == NULL) return;
    etcd_forward_abandon(stream->forward);
    env_timer_stop(&stream->next_page);
    etcd_snapshot_writer_free(stream->writer);
    buf_deinit(&stream->last_key);
    buf_deinit(&stream->output);
    mem_free(stream);
}

static void resume_snapshot(struct grpc_call *call) {
    struct snapshot_stream *stream = call->state;
    struct env *env = etcd_server_of(call)->env;
    if (stream != NULL) env_timer_start(env, &stream->next_page, env_now_ns(env));
}

/* The total size is not known, so remaining_bytes is a lower bound that is 0 only at the end. */
static void send_output(struct snapshot_stream *stream, bool more) {
    Etcdserverpb__ResponseHeader header =
        etcd_header(etcd_server_of(stream->call), stream->revision);
    Etcdserverpb__SnapshotResponse response = ETCDSERVERPB__SNAPSHOT_RESPONSE__INIT;
    response.header = &header;
    for (struct reader rest = reader_of(buf_slice(&stream->output)); rest.len > 0;) {
        size_t len = rest.len < SNAPSHOT_CHUNK_BYTES ? rest.len : SNAPSHOT_CHUNK_BYTES;
        response.blob = rpc_bytes(get_raw(&rest, len));
        response.remaining_bytes = rest.len + more;
        grpc_call_send_message(stream->call, &response.base);
    }
    buf_clear(&stream->output);
}

static void send_page(struct snapshot_stream *stream, const Cairn__EtcdPage *page,
                      struct slice packed) {
    stream->revision = page->revision;
    buf_clear(&stream->last_key);
    if (page->n_kvs > 0)
        buf_append_slice(&stream->last_key, rpc_slice(page->kvs[page->n_kvs - 1]->key));
    etcd_snapshot_add_page(stream->writer, packed, &stream->output);
    if (!page->more) etcd_snapshot_end(stream->writer, &stream->output);
    send_output(stream, page->more);
}

static void on_page(void *arg, const struct etcd_reply *reply) {
    struct snapshot_stream *stream = arg;
    struct grpc_call *call = stream->call;
    struct etcd_reply malformed = etcd_reply_of_error(ETCD_INTERNAL);
    struct arena arena;
    arena_init(&arena, 0);
    stream->forward = NULL;
    const Cairn__EtcdPage *page = etcd_reply_unpack(reply, ETCD_OP_EXPORT_KEYS, &arena);
    if (page != NULL) send_page(stream, page, reply->response);
    if (page != NULL && page->more) {
        resume_snapshot(call);
    } else {
        free_snapshot(call);
        etcd_call_finish(call, page == NULL && reply->error == ETCD_OK ? &malformed : reply);
    }
    arena_deinit(&arena);
}

static void request_page(void *arg) {
    struct snapshot_stream *stream = arg;
    if (stream->forward != NULL || !grpc_call_writable(stream->call)) return;
    Cairn__EtcdExportRequest request = CAIRN__ETCD_EXPORT_REQUEST__INIT;
    request.revision = stream->revision;
    request.after_key = rpc_bytes(buf_slice(&stream->last_key));
    enum etcd_op op = stream->revision == 0 ? ETCD_OP_EXPORT_LEASES : ETCD_OP_EXPORT_KEYS;
    stream->forward = etcd_forward_of(etcd_server_of(stream->call), op, &request.base);
    etcd_forward_start(stream->forward, stream->call->deadline_ns, on_page, stream);
}

static void on_snapshot(struct grpc_call *call, struct slice message) {
    (void)message;
    struct snapshot_stream *stream = MEM_NEW(struct snapshot_stream);
    stream->call = call;
    stream->writer = etcd_snapshot_begin(&stream->output);
    env_timer_init(&stream->next_page, request_page, stream);
    call->state = stream;
    request_page(stream);
}

const struct grpc_handler etcd_snapshot_handler = {
    .on_message = on_snapshot, .on_writable = resume_snapshot, .on_cancel = free_snapshot};
