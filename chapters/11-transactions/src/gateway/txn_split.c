/* txn_split.c - finding each key's range, and cutting spans at borders. */
#include "txn_split.h"

#include "codec.h"
#include "rpc.h"

void txn_parts_init(struct txn_parts *parts, struct kv *kv, const struct write_set *writes,
                    struct arena *arena) {
    *parts = (struct txn_parts){.kv = kv, .writes = writes, .arena = arena};
}

static bool holds(const struct txn_part *part, struct slice key) {
    return slice_compare(part->start, key) <= 0 &&
           (part->end.len == 0 || slice_compare(key, part->end) < 0);
}

void txn_parts_add_border(struct txn_parts *parts, struct slice key) {
    ARENA_GROW(parts->arena, parts->borders, parts->border_count);
    parts->borders[parts->border_count++] = key;
}

/* The part keeps that side of the border on which its first key lies. */
static void narrow(struct txn_part *part, struct slice border) {
    if (!holds(part, border)) return;
    if (slice_compare(border, part->first) <= 0)
        part->start = border;
    else
        part->end = border;
}

/* How many parts begin at or below the key. */
static size_t count_upto(const struct txn_parts *parts, struct slice key) {
    size_t low = 0, high = parts->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (slice_compare(parts->parts[parts->by_start[middle]].start, key) <= 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* Of a new part, behind `below` others. The news of a merge may have come since the others were
 * made. If two parts shared keys they might get the same name, and the PREPARE of one would count
 * for both. */
static void narrow_to_piece(const struct txn_parts *parts, struct txn_part *part, size_t below) {
    for (size_t i = 0; i < parts->border_count; i++)
        narrow(part, parts->borders[i]);
    if (below > 0) narrow(part, parts->parts[parts->by_start[below - 1]].end);
    if (below < parts->count) narrow(part, parts->parts[parts->by_start[below]].start);
}

static void add_part(struct txn_parts *parts, struct slice key, size_t below) {
    struct kv_range range = kv_locate(parts->kv, key, false);
    ARENA_GROW(parts->arena, parts->parts, parts->count);
    ARENA_GROW(parts->arena, parts->by_start, parts->count);
    struct txn_part *part = &parts->parts[parts->count];
    part->start = part->range_start = arena_dup_slice(parts->arena, range.start);
    part->end = part->range_end = arena_dup_slice(parts->arena, range.end);
    part->first = key;
    narrow_to_piece(parts, part, below);
    size_t *at = &parts->by_start[below];
    memmove(at + 1, at, (parts->count - below) * sizeof(*at));
    *at = parts->count++;
}

static struct txn_part *part_of(struct txn_parts *parts, struct slice key) {
    if (parts->last < parts->count && holds(&parts->parts[parts->last], key))
        return &parts->parts[parts->last];
    size_t below = count_upto(parts, key);
    if (below == 0 || !holds(&parts->parts[parts->by_start[below - 1]], key))
        add_part(parts, key, below++);
    parts->last = parts->by_start[below - 1];
    return &parts->parts[parts->last];
}

static void touch(struct txn_part *part, struct slice key) {
    if (slice_compare(key, part->first) < 0) part->first = key;
}

void txn_parts_add_write(struct txn_parts *parts, const struct write_iterator *write) {
    struct slice key = write_iterator_key(write);
    struct txn_part *part = part_of(parts, key);
    touch(part, key);
    if (part->n_writes++ == 0) part->first_write = *write;
    const struct write_version *version = write_iterator_version(write);
    part->size_bytes += write_set_cost_bytes(key.len, version->value_len);
    if (parts->counts_inserts && version->must_be_absent) part->read_cost++;
}

/* The part in which a span begins. */
static struct txn_part *enter_part(struct txn_parts *parts, const Cairn__TxnSpan *span) {
    struct txn_part *part = part_of(parts, rpc_slice(span->start));
    touch(part, rpc_slice(span->start));
    return part;
}

/* Takes off what lies below the border, if there is one. *more: something is left of the span. */
static Cairn__TxnSpan *cut(struct txn_parts *parts, Cairn__TxnSpan *span, struct slice border,
                           bool *more) {
    Cairn__TxnSpan *front = arena_dup(parts->arena, span, sizeof(*span));
    *more = !span->point && border.len > 0 &&
            (span->end.len == 0 || slice_compare(border, rpc_slice(span->end)) < 0);
    if (*more) front->end = span->start = rpc_bytes(border);
    return front;
}

void txn_parts_add_read(struct txn_parts *parts, const Cairn__TxnSpan *span) {
    Cairn__TxnSpan rest = *span;
    for (bool more = true; more;) {
        struct txn_part *part = enter_part(parts, &rest);
        ARENA_GROW(parts->arena, part->reads, part->n_reads);
        part->read_cost += txn_read_cost(rest.point, rest.start.len + rest.end.len);
        part->reads[part->n_reads++] = cut(parts, &rest, part->end, &more);
    }
}

void txn_parts_add_predicate(struct txn_parts *parts, const Cairn__TxnPredicate *predicate) {
    Cairn__TxnSpan rest = *predicate->span;
    for (bool more = true; more;) {
        struct txn_part *part = enter_part(parts, &rest);
        Cairn__TxnPredicate *piece = arena_dup(parts->arena, predicate, sizeof(*piece));
        piece->span = cut(parts, &rest, part->end, &more);
        ARENA_GROW(parts->arena, part->predicates, part->n_predicates);
        part->predicates[part->n_predicates++] = piece;
        part->read_cost +=
            txn_read_cost(false, piece->filter.len + piece->n_since * 2 * sizeof(uint64_t));
    }
}

void txn_parts_add_claim(struct txn_parts *parts, const Cairn__TxnSpan *span, uint64_t number) {
    Cairn__TxnSpan rest = *span;
    for (bool more = true; more;) {
        struct txn_part *part = enter_part(parts, &rest);
        const Cairn__TxnSpan *front = cut(parts, &rest, part->end, &more);
        Cairn__TxnClaim *claim = ARENA_NEW(parts->arena, Cairn__TxnClaim);
        cairn__txn_claim__init(claim);
        claim->start = front->start;
        claim->end = front->end;
        claim->number = number;
        ARENA_GROW(parts->arena, part->claims, part->n_claims);
        part->claims[part->n_claims++] = claim;
        part->read_cost += txn_read_cost(true, claim->start.len + claim->end.len);
    }
}

/* ---- fences --------------------------------------------------------------------------------- */

bool txn_span_meets(struct slice start, struct slice end, bool point, struct slice prefix) {
    if (slice_has_prefix(start, prefix)) return true;
    return !point && slice_compare(start, prefix) < 0 &&
           (end.len == 0 || slice_compare(end, prefix) > 0);
}

/* Of spans in order: the first with a prefix of keys, and the one before it, may meet them. */
static bool reads_under(const struct txn_part *part, struct slice prefix) {
    size_t low = 0, high = part->n_reads;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (slice_compare(rpc_slice(part->reads[middle]->start), prefix) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    for (size_t i = low > 0 ? low - 1 : 0; i <= low && i < part->n_reads; i++) {
        const Cairn__TxnSpan *span = part->reads[i];
        if (txn_span_meets(rpc_slice(span->start), rpc_slice(span->end), span->point, prefix))
            return true;
    }
    for (size_t i = 0; i < part->n_predicates; i++) {
        const Cairn__TxnSpan *span = part->predicates[i]->span;
        if (txn_span_meets(rpc_slice(span->start), rpc_slice(span->end), false, prefix))
            return true;
    }
    return false;
}

static bool writes_under(const struct txn_parts *parts, const struct txn_part *part,
                         struct slice prefix) {
    if (part->n_writes == 0) return false;
    struct write_iterator write = part->first_write;
    if (slice_compare(write_iterator_key(&write), prefix) < 0)
        write = write_set_seek(parts->writes, prefix, false, UINT64_MAX);
    return write_iterator_valid(&write) && holds(part, write_iterator_key(&write)) &&
           slice_has_prefix(write_iterator_key(&write), prefix);
}

static bool raises(const struct txn_part *part, struct slice prefix) {
    for (size_t i = 0; i < part->n_raised; i++)
        if (slice_equal(rpc_slice(part->raised[i]->prefix), prefix)) return true;
    return false;
}

/* The piece that raises a fence holds its latch alone, so it asks for the others in its range. */
static struct txn_part *who_asks(struct txn_parts *parts, struct txn_part *part,
                                 struct slice prefix) {
    for (size_t i = 0; parts->border_count > 0 && i < parts->count; i++) {
        struct txn_part *other = &parts->parts[i];
        if (raises(other, prefix) && slice_equal(other->range_start, part->range_start) &&
            slice_equal(other->range_end, part->range_end))
            return other;
    }
    return part;
}

static bool claims_under(const struct txn_part *part, struct slice prefix) {
    for (size_t i = 0; i < part->n_claims; i++) {
        const Cairn__TxnClaim *claim = part->claims[i];
        if (txn_span_meets(rpc_slice(claim->start), rpc_slice(claim->end), false, prefix))
            return true;
    }
    return false;
}

bool txn_parts_add_fence(struct txn_parts *parts, Cairn__KvFence *fence) {
    bool any = false;
    for (size_t i = 0; i < parts->count; i++) {
        struct txn_part *part = &parts->parts[i];
        struct slice prefix = rpc_slice(fence->prefix);
        if (!writes_under(parts, part, prefix) && !reads_under(part, prefix) &&
            !claims_under(part, prefix))
            continue;
        any = true;
        part = who_asks(parts, part, prefix);
        if (part->n_fences > 0 && part->fences[part->n_fences - 1] == fence) continue;
        ARENA_GROW(parts->arena, part->fences, part->n_fences);
        part->fences[part->n_fences++] = fence;
    }
    return any;
}

/* The first key above all that begin so; empty: there is none. */
static struct slice end_of_prefix(struct slice prefix, struct arena *arena) {
    struct buf end = BUF_INIT;
    bool any = put_prefix_end(&end, prefix);
    struct slice copy = any ? arena_dup_slice(arena, buf_slice(&end)) : SLICE_EMPTY;
    buf_deinit(&end);
    return copy;
}

void txn_parts_add_raised(struct txn_parts *parts, struct slice prefix,
                          hlc_timestamp spares_since) {
    Cairn__TxnSpan rest = CAIRN__TXN_SPAN__INIT;
    rest.start = rpc_bytes(prefix);
    rest.end = rpc_bytes(end_of_prefix(prefix, parts->arena));
    for (bool more = true; more;) {
        struct txn_part *part = enter_part(parts, &rest);
        Cairn__TxnFence *raised = ARENA_NEW(parts->arena, Cairn__TxnFence);
        cairn__txn_fence__init(raised);
        raised->prefix = rpc_bytes(prefix);
        raised->spares_since = spares_since;
        raised->keys = cut(parts, &rest, part->range_end, &more);
        ARENA_GROW(parts->arena, part->raised, part->n_raised);
        part->raised[part->n_raised++] = raised;
    }
}
