/* versioned_ranges.c - the servers' side: each range is an mvcc_store with compare-and-set. No
 * collector runs, so all versions are kept. */
#include "codec.h"
#include "mem.h"
#include "mvcc_commands.h"
#include "versioned_keys.h"

static enum status declare_cas(struct evaluation *evaluation, struct error *error) {
    evaluation->decoded =
        rpc_unpack(&cairn__plain_request__descriptor, evaluation->payload, evaluation->arena);
    const Cairn__PlainRequest *request = evaluation->decoded;
    if (request == NULL) return error_set(error, STATUS_INVALID, "malformed cas");
    TRY(mvcc_check_key(rpc_slice(request->key), error));
    TRY(mvcc_check_value(rpc_slice(request->value), error));
    evaluation->needs_ticket = true;
    declaration_add(evaluation, span_point(STORE_SPACE_DATA, rpc_slice(request->key)), SPAN_WRITE);
    return STATUS_OK;
}

/* It skips mvcc_store's `recent`, which only transactions and change feeds read. */
static enum status evaluate_cas(struct evaluation *evaluation, struct error *error) {
    Cairn__PlainRequest *request = evaluation->decoded;
    Cairn__KvGet get = {.n_keys = 1, .keys = &request->key};
    Cairn__KvGetReply current;
    TRY(mvcc_evaluate_get(evaluation, evaluation->ticket, &get, &current, error));
    Cairn__PlainReply reply = CAIRN__PLAIN_REPLY__INIT;
    Cairn__PlainRow row = CAIRN__PLAIN_ROW__INIT, *rows[] = {&row};
    row.value = current.values[0]->value;
    reply.rows = rows;
    reply.n_rows = current.values[0]->found ? 1 : 0;
    reply.refused = !slice_equal(rpc_slice(row.value), rpc_slice(request->expected));
    rpc_pack(evaluation->reply, &reply.base);
    evaluation->needs_barrier = reply.refused;
    if (reply.refused) return STATUS_OK;
    evaluation_stamps(evaluation, evaluation->ticket);
    mvcc_write_put(evaluation->batch, rpc_slice(request->key), evaluation->ticket,
                   rpc_slice(request->value));
    return STATUS_OK;
}

static void *open_range(void *arg, const struct range_descriptor *range) {
    static const struct command cas = {PLAIN_CAS, COMMAND_WRITE, "cas",
                                       NULL,      declare_cas,   evaluate_cas};
    struct store_options options = cluster_node_store_options(arg, range);
    struct mvcc_store *mvcc = MEM_NEW(struct mvcc_store);
    mvcc_store_init(mvcc, &options, 0);
    store_register(mvcc->store, &cas);
    return mvcc;
}

static struct store *store_of(void *mvcc) { return ((struct mvcc_store *)mvcc)->store; }
static enum status reload(void *mvcc, struct error *error) {
    return mvcc_store_reload(mvcc, error);
}

static void free_range(void *mvcc) {
    mvcc_store_deinit(mvcc);
    mem_free(mvcc);
}

static void decode_key(struct buf *out, struct slice engine_key) {
    struct reader reader = reader_of(engine_key);
    get_ordered_bytes(&reader, out);
}

static enum status start(void *node, struct error *error) {
    static const struct range_machine machine = {
        .open = open_range, .store = store_of, .widened = reload, .free = free_range};
    static const struct range_layout layout = {.spaces = {STORE_SPACE_DATA},
                                               .encode = put_ordered_bytes,
                                               .decode = decode_key,
                                               .is_versioned = true};
    struct range_contents contents = {.layout = &layout, .machine = &machine, .machine_arg = node};
    return cluster_node_start(node, &contents, error);
}

const struct node_assembly versioned_assembly = {sizeof(struct cluster_node), start, NULL};
