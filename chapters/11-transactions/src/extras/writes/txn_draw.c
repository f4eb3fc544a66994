/* txn_draw.c - the gateway's side of TXN_DRAW. */
#include "txn_draw.h"

#include "command_ids.h"
#include "rpc.h"
#include "txn_internal.h"

enum status txn_draw(struct txn *txn, struct slice key, struct txn_draw_request request,
                     struct txn_drawn *out, struct error *error) {
    Cairn__TxnDraw message = CAIRN__TXN_DRAW__INIT;
    message.key = rpc_bytes(key);
    message.count = request.count;
    message.next_window = request.next_window;
    ProtobufCMessage *answer = NULL;
    unsigned times = 0;
    TRY(txn_enter(txn, error));
    arena_reset(&txn->call_arena);
    enum status status;
    do {
        status = txn_call(txn, TXN_DRAW, key, &message.base, &cairn__txn_draw_reply__descriptor,
                          &txn->call_arena, &answer, error);
    } while (status == STATUS_WRONG_RANGE &&
             (status = txn_follow_borders(txn, &times, error)) == STATUS_OK);
    if (status == STATUS_OK) {
        const Cairn__TxnDrawReply *reply = (const Cairn__TxnDrawReply *)answer;
        *out = (struct txn_drawn){rpc_slice(reply->value), reply->left, reply->taken};
    }
    return txn_leave(txn, status);
}
