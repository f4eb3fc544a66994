/* txn_ahead.c - the pieces that lie ahead of a cursor: cutting, requesting and taking them. */
#include "txn_ahead.h"

#include "co.h"
#include "mem.h"
#include "mvcc.h"
#include "mvcc_gaps.h"
#include "txn_future.h"
#include "txn_internal.h"

enum {
    WINDOW_STEP = 2,    /* pages more for each one that is taken */
    PIECES_MAX = 256,   /* that are not requested yet; beyond this, none is halved or looked at */
    LEADER_SLOTS = 256, /* leaders whose ids differ by a multiple count as one */
    SPARE_REQUESTS = 2  /* wait at a leader, so that its threads need not wait for the gateway */
};

enum piece_state { PIECE_NEW, PIECE_REQUESTED, PIECE_ANSWERED };

struct piece {
    struct piece *next;
    enum piece_state state;
    struct arena arena;
    struct slice start, end;         /* in the arena; end empty: no bound */
    struct txn_future *future;       /* REQUESTED */
    Cairn__KvScanReply *page;        /* ANSWERED: in the arena; NULL if the request has failed */
    uint64_t leader;                 /* as guessed by piece_fit */
    struct txn_ahead_pages *account; /* near or far; NULL while it is NEW */
    size_t bytes, gateway_bytes;     /* what it counts for there, and at the gateway */
};

/* ---- pieces --------------------------------------------------------------------------------- */

static struct piece *piece_new(struct txn_ahead *ahead, struct slice start, struct slice end) {
    struct piece *piece = MEM_NEW(struct piece);
    arena_init_from(&piece->arena, &ahead->txn->manager->replies);
    piece->start = arena_dup_slice(&piece->arena, start);
    piece->end = arena_dup_slice(&piece->arena, end);
    ahead->piece_count++;
    return piece;
}

static void piece_charge(struct txn_ahead *ahead, struct piece *piece, size_t bytes,
                         size_t gateway_bytes) {
    struct txn_manager *manager = ahead->txn->manager;
    piece->account->bytes = piece->account->bytes - piece->bytes + bytes;
    manager->ahead_bytes = manager->ahead_bytes - piece->gateway_bytes + gateway_bytes;
    piece->bytes = bytes;
    piece->gateway_bytes = gateway_bytes;
}

static void piece_make_new(struct txn_ahead *ahead, struct piece *piece) {
    if (piece->state == PIECE_NEW) return;
    piece_charge(ahead, piece, 0, 0);
    piece->account->count--;
    piece->account = NULL;
    piece->state = PIECE_NEW;
}

static void piece_free(struct txn_ahead *ahead, struct piece *piece) {
    if (piece == NULL) return;
    piece_make_new(ahead, piece);
    ahead->piece_count--;
    txn_future_free(piece->future);
    arena_deinit(&piece->arena);
    mem_free(piece);
}

static bool has_few_new_pieces(const struct txn_ahead *ahead) {
    return ahead->piece_count - ahead->near.count - ahead->far.count < PIECES_MAX;
}

/* What the scan reaches after `key` becomes the next piece. False: the key is not inside. */
static bool piece_cut(struct txn_ahead *ahead, struct piece *piece, struct slice key,
                      bool reverse) {
    if (slice_compare(key, piece->start) <= 0) return false;
    if (piece->end.len > 0 && slice_compare(key, piece->end) >= 0) return false;
    struct piece *rest =
        reverse ? piece_new(ahead, piece->start, key) : piece_new(ahead, key, piece->end);
    *(reverse ? &piece->start : &piece->end) = arena_dup_slice(&piece->arena, key);
    rest->next = piece->next;
    piece->next = rest;
    return true;
}

static Cairn__KvScan piece_scan(const struct piece *piece, Cairn__KvScan scan) {
    scan.start = rpc_bytes(piece->start);
    scan.end = rpc_bytes(piece->end);
    mvcc_gaps_trim(&scan);
    return scan;
}

/* Cuts the piece down to what one request can ask for. False: it was no larger. */
static bool piece_fit(struct txn_ahead *ahead, struct piece *piece, const Cairn__KvScan *rest) {
    struct kv *kv = ahead->txn->manager->options.kv;
    Cairn__KvScan scan = piece_scan(piece, *rest);
    struct kv_range range =
        kv_locate(kv, rpc_slice(scan.reverse ? scan.end : scan.start), scan.reverse);
    piece->leader = range.leader != 0 ? range.leader : range.id;
    struct slice border = scan.reverse ? range.start : range.end;
    if (ahead->span_by_span && scan.n_gaps > 0) {
        struct slice gap = mvcc_gaps_first(&scan);
        if (border.len == 0 || (slice_compare(gap, border) < 0) != scan.reverse) border = gap;
    }
    return piece_cut(ahead, piece, border, scan.reverse);
}

static void piece_request(struct txn_ahead *ahead, struct piece *piece, const Cairn__KvScan *rest,
                          struct txn_ahead_pages *account) {
    Cairn__KvScan scan = piece_scan(piece, *rest);
    piece->future = txn_future_send(ahead->txn, MVCC_SCAN, rpc_slice(scan.start), &scan.base);
    piece->state = PIECE_REQUESTED;
    piece->account = account;
    account->count++;
    size_t expected_bytes = account == &ahead->far ? ahead->largest_bytes : scan.limit_bytes;
    piece_charge(ahead, piece, expected_bytes, scan.limit_bytes);
}

/* The piece shrinks to what its page covers. If it was refused for a border that the gateway has
 * learned from the refusal, it becomes new again. */
static enum status piece_receive(struct txn_ahead *ahead, struct piece *piece,
                                 const Cairn__KvScan *rest, struct error *error) {
    bool reverse = rest->reverse;
    ProtobufCMessage *message;
    TRY(txn_future_await(piece->future, &cairn__kv_scan_reply__descriptor, &piece->arena, &message,
                         error));
    txn_future_free(piece->future);
    piece->future = NULL;
    piece->state = PIECE_ANSWERED;
    Cairn__KvScanReply *page = piece->page = (Cairn__KvScanReply *)message;
    if (page == NULL) {
        if (piece_fit(ahead, piece, rest)) piece_make_new(ahead, piece);
        return STATUS_OK;
    }
    piece_charge(ahead, piece, piece->arena.used_bytes, piece->arena.used_bytes);
    if (piece->bytes > ahead->largest_bytes) ahead->largest_bytes = piece->bytes;
    bool has_rest = page->more && piece_cut(ahead, piece, rpc_slice(page->resume_key), reverse);
    if (has_rest && has_few_new_pieces(ahead))
        piece_cut(ahead, piece->next, rpc_slice(page->middle_key), reverse);
    page->more = piece->next != NULL;
    page->resume_key = rpc_bytes(reverse ? piece->start : piece->end);
    return STATUS_OK;
}

/* ---- the window ----------------------------------------------------------------------------- */

/* Invariant 4. */
static bool has_room_near(const struct txn_ahead *ahead) {
    return ahead->near.count < ahead->window && ahead->near.bytes < TXN_AHEAD_BYTES &&
           ahead->txn->manager->ahead_bytes < TXN_AHEAD_GATEWAY_BYTES;
}

/* Invariants 5 and 6. */
static bool has_room_far(const struct txn_ahead *ahead, const Cairn__KvScan *rest) {
    return rest->program.len > 0 &&
           (ahead->to_end || ahead->near.count + ahead->far.count < ahead->taken_count / 2) &&
           ahead->far.bytes + ahead->largest_bytes <= TXN_AHEAD_FAR_BYTES &&
           ahead->txn->manager->ahead_bytes < TXN_AHEAD_GATEWAY_BYTES / 2;
}

static bool piece_is_ready(const struct piece *piece) {
    return piece->state == PIECE_REQUESTED && txn_future_is_ready(piece->future);
}

/* `busy` counts the requests under way, by leader. A deep queue there would delay other scans. */
static void piece_consider(struct txn_ahead *ahead, struct piece *piece, const Cairn__KvScan *rest,
                           unsigned busy[LEADER_SLOTS]) {
    bool is_near = piece == ahead->first || has_room_near(ahead);
    if (!is_near && !has_room_far(ahead, rest)) return;
    piece_fit(ahead, piece, rest);
    unsigned threads = ahead->txn->manager->options.scan_threads;
    unsigned *requests = &busy[piece->leader % LEADER_SLOTS];
    if (!is_near && *requests >= (threads > 2 ? threads : 2) + SPARE_REQUESTS) return;
    piece_request(ahead, piece, rest, is_near ? &ahead->near : &ahead->far);
    *requests += !piece_is_ready(piece);
}

static enum status window_advance(struct txn_ahead *ahead, const Cairn__KvScan *rest,
                                  struct error *error) {
    unsigned busy[LEADER_SLOTS] = {0};
    for (const struct piece *piece = ahead->first; piece != NULL; piece = piece->next)
        busy[piece->leader % LEADER_SLOTS] +=
            piece->state == PIECE_REQUESTED && !piece_is_ready(piece);
    size_t passed_over = 0;
    for (struct piece *piece = ahead->first; piece != NULL; piece = piece->next) {
        if (piece_is_ready(piece)) TRY(piece_receive(ahead, piece, rest, error));
        while (piece->state == PIECE_NEW && passed_over < PIECES_MAX) {
            piece_consider(ahead, piece, rest, busy);
            passed_over += piece->state == PIECE_NEW;
            if (!piece_is_ready(piece)) break;
            TRY(piece_receive(ahead, piece, rest, error));
        }
    }
    return STATUS_OK;
}

enum status txn_ahead_take(struct txn_ahead *ahead, const Cairn__KvScan *rest,
                           Cairn__KvScanReply **page, struct error *error) {
    *page = NULL;
    if (co_should_yield()) txn_let_others_run(); /* pages from this node come without a wait */
    piece_free(ahead, ahead->taken);
    ahead->taken = NULL;
    if (rest->read_timestamp != ahead->timestamp) txn_ahead_drop(ahead);
    if (ahead->window == 0) return STATUS_OK;
    if (ahead->first == NULL) {
        ahead->first = piece_new(ahead, rpc_slice(rest->start), rpc_slice(rest->end));
        piece_cut(ahead, ahead->first, buf_slice(&ahead->middle), rest->reverse);
    }
    TRY(window_advance(ahead, rest, error));
    while (ahead->first->state != PIECE_ANSWERED) {
        TRY(txn_futures_wait(ahead->txn, error));
        TRY(window_advance(ahead, rest, error));
    }
    ahead->taken = ahead->first;
    ahead->first = ahead->first->next;
    ahead->taken_count++;
    if (ahead->window < TXN_AHEAD_PAGES) ahead->window += WINDOW_STEP;
    *page = ahead->taken->page;
    return STATUS_OK;
}

void txn_ahead_open(struct txn_ahead *ahead, const Cairn__KvScanReply *page) {
    ahead->window = WINDOW_STEP;
    ahead->timestamp = page->read_timestamp;
    for (size_t i = 0; i < page->n_rows; i++)
        ahead->largest_bytes += page->rows[i]->value.len;
    buf_append_slice(&ahead->middle, rpc_slice(page->middle_key));
}

void txn_ahead_drop(struct txn_ahead *ahead) {
    piece_free(ahead, ahead->taken);
    while (ahead->first != NULL) {
        struct piece *piece = ahead->first;
        ahead->first = piece->next;
        piece_free(ahead, piece);
    }
    buf_deinit(&ahead->middle);
    *ahead = (struct txn_ahead){
        .txn = ahead->txn, .to_end = ahead->to_end, .span_by_span = ahead->span_by_span};
}
