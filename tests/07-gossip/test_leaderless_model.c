/* test_leaderless_model.c - the cart against its definition. The model of a copy is the set of
 * updates that it has seen, as a mask of bits. */
#include <string.h>

#include "leaderless.h"
#include "property.h"

enum { UPDATES = 32 };

EXHAUSTIVE_TEST("leaderless.1", 1, all_vectors_of_extreme_counters_compare_as_their_counters_do) {
    static const uint32_t counters[] = {0, 1, UINT32_MAX};
    static const char *const orders[] = {"equal", "before", "after", "concurrent"};
    struct version_vector first, second;
    size_t expected = 0;
    for (size_t i = 0; i < OR_SET_REPLICAS; i++) {
        first.counters[i] = draw_from(counters);
        second.counters[i] = draw_from(counters);
        if (first.counters[i] != second.counters[i])
            expected |= first.counters[i] < second.counters[i] ? 1 : 2;
    }
    note("version_vector_compare([A%u B%u C%u], [A%u B%u C%u])", first.counters[0],
         first.counters[1], first.counters[2], second.counters[0], second.counters[1],
         second.counters[2]);
    const char *order = orders[version_vector_compare(&first, &second)];
    assert_string_equal(orders[expected], order);
}

struct cart {
    struct leaderless store;
    uint32_t base; /* every counter's value at the start */
    uint32_t seen[OR_SET_REPLICAS];
    struct {
        unsigned replica, item;
        enum or_set_operation operation;
        uint32_t observed;
    } updates[UPDATES];
    size_t count;
};

static void open_cart(struct cart *cart) {
    static const uint32_t bases[] = {0, 254, (uint32_t)INT32_MAX - 1, UINT32_MAX - UPDATES};
    *cart = (struct cart){.base = draw_from(bases)};
    if (cart->base > 0) note("every counter starts at %u", cart->base);
    for (size_t copy = 0; copy < OR_SET_REPLICAS; copy++)
        for (size_t replica = 0; replica < OR_SET_REPLICAS; replica++)
            cart->store.copies[copy].seen.counters[replica] = cart->base;
}

/* Returns the update's index. */
static size_t draw_update(struct cart *cart, unsigned replica, const char *function) {
    size_t i = cart->count++;
    cart->updates[i].replica = replica;
    cart->updates[i].operation = draw_chance(40) ? OR_SET_REMOVE : OR_SET_ADD;
    cart->updates[i].item = draw_chance(40) ? (unsigned)draw_below(OR_SET_ITEMS) : 0;
    cart->updates[i].observed = cart->seen[replica];
    cart->seen[replica] |= 1u << i;
    note("%s(%c, %s, item %u)", function, 'A' + replica,
         cart->updates[i].operation == OR_SET_ADD ? "OR_SET_ADD" : "OR_SET_REMOVE",
         cart->updates[i].item);
    return i;
}

static void check_copy(const struct cart *cart, const struct or_set *copy, uint32_t seen,
                       const char *name) {
    uint32_t adds[OR_SET_ITEMS] = {0}, made[OR_SET_REPLICAS] = {0};
    for (size_t i = 0; i < cart->count; i++) {
        if (!(seen >> i & 1)) continue;
        made[cart->updates[i].replica]++;
        if (cart->updates[i].operation == OR_SET_ADD)
            adds[cart->updates[i].item] |= 1u << i;
        else
            adds[cart->updates[i].item] &= ~cart->updates[i].observed;
    }
    for (unsigned replica = 0; replica < OR_SET_REPLICAS; replica++)
        assert_holds(1, copy->seen.counters[replica] == cart->base + made[replica],
                     "in the vector of %s, the counter of %c should be %u, not %u", name,
                     'A' + replica, cart->base + made[replica], copy->seen.counters[replica]);
    for (unsigned item = 0; item < OR_SET_ITEMS; item++)
        assert_holds(2, or_set_contains(copy, item) == (adds[item] != 0), "%s should %s item %u",
                     name, adds[item] != 0 ? "contain" : "not contain", item);
}

static void check_cart(const struct cart *cart) {
    const struct or_set *copies = cart->store.copies;
    for (unsigned i = 0; i < OR_SET_REPLICAS; i++) {
        unsigned next = (i + 1) % OR_SET_REPLICAS;
        check_copy(cart, &copies[i], cart->seen[i], (char[]){(char)('A' + i), '\0'});
        assert_holds(3,
                     cart->seen[i] != cart->seen[next] ||
                         memcmp(&copies[i], &copies[next], sizeof(*copies)) == 0,
                     "%c and %c have seen the same updates, but have different dots", 'A' + i,
                     'A' + next);
    }
}

PROPERTY_TEST("leaderless.3", 2, an_item_is_present_if_a_seen_add_was_not_observed_by_a_seen_remove,
              500) {
    struct cart cart;
    struct or_set old = {0};
    uint32_t old_seen = 0;
    open_cart(&cart);
    for (size_t i = 0; draw_more(i, UPDATES); i++) {
        unsigned replica = (unsigned)draw_below(OR_SET_REPLICAS);
        struct or_set *copy = &cart.store.copies[replica];
        if (draw_bool()) {
            if (draw_chance(75)) {
                size_t from = draw_below(OR_SET_REPLICAS);
                note("message = the copy of %c", (int)('A' + from));
                old = cart.store.copies[from];
                old_seen = cart.seen[from];
            }
            note("or_set_merge(%c, message)", 'A' + replica);
            or_set_merge(copy, &old);
            cart.seen[replica] |= old_seen;
        } else {
            size_t update = draw_update(&cart, replica, "or_set_update");
            or_set_update(copy, replica, cart.updates[update].operation, cart.updates[update].item);
        }
        check_cart(&cart);
    }
}

/* Returns how many replicas the coordinator reaches. `*merged` gets what they have seen. */
static unsigned draw_partition(struct cart *cart, unsigned coordinator, uint32_t *merged) {
    bool *isolated = cart->store.isolated;
    unsigned reached = 0;
    for (unsigned i = 0; i < OR_SET_REPLICAS; i++)
        isolated[i] = draw_chance(30);
    note("isolated: {%d, %d, %d}", isolated[0], isolated[1], isolated[2]);
    for (unsigned i = 0; i < OR_SET_REPLICAS; i++) {
        if (!leaderless_can_reach(&cart->store, coordinator, i)) continue;
        reached++;
        *merged |= cart->seen[i];
    }
    return reached;
}

PROPERTY_TEST("leaderless.5", 4, reads_and_writes_reach_exactly_the_replicas_that_they_can, 400) {
    struct cart cart;
    struct leaderless *store = &cart.store;
    struct or_set out = {.seen = {{9, 9, 9}}, .dots = {{9, 9, 9}}};
    open_cart(&cart);
    store->read_quorum = 1 + (unsigned)draw_below(OR_SET_REPLICAS);
    store->write_quorum = 1 + (unsigned)draw_below(OR_SET_REPLICAS);
    note("R = %u, W = %u", store->read_quorum, store->write_quorum);
    for (size_t i = 0; draw_more(i, UPDATES); i++) {
        uint32_t spread = 0;
        unsigned coordinator = (unsigned)draw_below(OR_SET_REPLICAS);
        unsigned reached = draw_partition(&cart, coordinator, &spread);
        if (draw_chance(40)) {
            bool succeeds = reached >= store->read_quorum;
            note("leaderless_read(%c, &out)", 'A' + coordinator);
            assert_status(succeeds ? STATUS_OK : STATUS_UNAVAILABLE,
                          leaderless_read(store, coordinator, &out));
            if (succeeds) check_copy(&cart, &out, spread, "out");
            if (!succeeds) spread = 0;
        } else {
            size_t update = draw_update(&cart, coordinator, "leaderless_write");
            assert_status(reached >= store->write_quorum ? STATUS_OK : STATUS_UNKNOWN_OUTCOME,
                          leaderless_write(store, coordinator, cart.updates[update].operation,
                                           cart.updates[update].item));
            spread = cart.seen[coordinator];
        }
        for (unsigned replica = 0; replica < OR_SET_REPLICAS; replica++)
            if (leaderless_can_reach(store, coordinator, replica)) cart.seen[replica] |= spread;
        check_cart(&cart);
    }
}
