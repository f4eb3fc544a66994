/* range_cut.c - see the header. Both commands may be repeated: an id that nobody uses is no loss,
 * and a split recognises itself. If others split the range meanwhile, the id may be too old. */
#include "range_cut.h"

#include "range_commands.h"
#include "rpc.h"
#include "store.h"

static void finish(struct range_cut *cut, enum status status, struct slice description,
                   const struct error *error) {
    struct buf key = cut->key, payload = cut->payload;
    cut->key = cut->payload = BUF_INIT;
    cut->done(cut, status, description, error);
    buf_deinit(&key);
    buf_deinit(&payload);
}

static void draw_id(struct range_cut *cut, const struct request *request);

static void on_split(struct kv_call *call, enum status status, struct slice reply,
                     const struct error *error) {
    struct range_cut *cut = call->arg;
    if (status == STATUS_CONFLICT) {
        struct request request = call->request;
        draw_id(cut, &request);
    } else {
        finish(cut, status, reply, error);
    }
}

static void split(struct range_cut *cut, uint64_t new_id) {
    Cairn__RangeSplit message = CAIRN__RANGE_SPLIT__INIT;
    message.key = rpc_bytes(buf_slice(&cut->key));
    message.new_id = new_id;
    message.pin = cut->pin;
    buf_clear(&cut->payload);
    rpc_pack(&cut->payload, &message.base);
    cut->call = (struct kv_call){.command = RANGE_SPLIT,
                                 .key = buf_slice(&cut->key),
                                 .payload = buf_slice(&cut->payload),
                                 .idempotent = true,
                                 .request = cut->call.request,
                                 .done = on_split,
                                 .arg = cut};
    cut->call.request.principal = PRINCIPAL_NODE;
    kv_start(cut->kv, &cut->call);
}

static void on_new_id(struct kv_call *call, enum status status, struct slice reply,
                      const struct error *error) {
    struct range_cut *cut = call->arg;
    struct arena arena;
    if (status != STATUS_OK) {
        finish(cut, status, SLICE_EMPTY, error);
        return;
    }
    arena_init(&arena, 0);
    const Cairn__RangeNewIdReply *message =
        (Cairn__RangeNewIdReply *)rpc_unpack(&cairn__range_new_id_reply__descriptor, reply, &arena);
    uint64_t new_id = message ? message->id : 0;
    arena_deinit(&arena);
    split(cut, new_id);
}

static void draw_id(struct range_cut *cut, const struct request *request) {
    cut->call = (struct kv_call){.command = RANGE_NEW_ID,
                                 .idempotent = true,
                                 .request = *request,
                                 .done = on_new_id,
                                 .arg = cut};
    kv_start(cut->kv, &cut->call);
}

void range_cut_start(struct range_cut *cut, struct kv *kv, struct slice key,
                     const struct request *request) {
    cut->kv = kv;
    cut->key = cut->payload = BUF_INIT;
    buf_append_slice(&cut->key, key);
    draw_id(cut, request);
}
