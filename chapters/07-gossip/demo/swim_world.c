/* swim_world.c - one loop that takes the earliest of all letters and deadlines. */
#include "swim_world.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "env.h"
#include "mem.h"
#include "swim_wire.h"

#define WALL_AT_FIRST_NS (UINT64_C(1767225600) * NS_PER_S) /* the first of January 2026 */

struct world_node {
    struct swim *swim; /* NULL: it does not run */
    unsigned moves;
    uint64_t delay_ns;
    bool cut[SWIM_WORLD_NODES_MAX + 1];
};

struct flight {
    struct flight *next;
    uint64_t arrives_ns;
    uint64_t to;
    struct buf bytes;
};

struct swim_world {
    struct world_node nodes[SWIM_WORLD_NODES_MAX + 1];
    uint64_t deadlines_ns[SWIM_WORLD_NODES_MAX + 1]; /* side by side: every step looks at all */
    uint64_t highest_id;
    struct flight *flights; /* in the order of their arrival */
    uint64_t now_ns;
    unsigned loss_percent;
    bool plain;
    struct prng prng;
    struct swim_watcher watcher;
    struct swim_traffic traffic;
};

struct swim_world *swim_world_new(uint64_t seed, const struct swim_watcher *watcher) {
    struct swim_world *world = MEM_NEW(struct swim_world);
    prng_seed(&world->prng, seed);
    for (size_t id = 0; id < ARRAY_LEN(world->deadlines_ns); id++)
        world->deadlines_ns[id] = UINT64_MAX;
    if (watcher) world->watcher = *watcher;
    return world;
}

static void drop_first_flight(struct swim_world *world, struct buf *bytes) {
    struct flight *flight = world->flights;
    world->flights = flight->next;
    *bytes = flight->bytes;
    mem_free(flight);
}

void swim_world_free(struct swim_world *world) {
    for (struct buf bytes; world->flights; buf_deinit(&bytes))
        drop_first_flight(world, &bytes);
    for (uint64_t id = 1; id <= world->highest_id; id++)
        swim_free(world->nodes[id].swim);
    mem_free(world);
}

uint64_t swim_world_now_ns(const struct swim_world *world) { return world->now_ns; }
struct swim_traffic swim_world_traffic(const struct swim_world *world) {
    return world->traffic;
}

const struct swim *swim_world_node(const struct swim_world *world, uint64_t id) {
    return id <= SWIM_WORLD_NODES_MAX ? world->nodes[id].swim : NULL;
}

/* ---- the network ---------------------------------------------------------------------------- */

static void address_of(const struct swim_world *world, uint64_t id, char out[NODE_ADDRESS_MAX]) {
    snprintf(out, NODE_ADDRESS_MAX, "node%" PRIu64 ":%u", id, 9001 + world->nodes[id].moves);
}

/* 0: nobody has this address. */
static uint64_t node_at(const struct swim_world *world, const char *address) {
    char expected[NODE_ADDRESS_MAX];
    uint64_t id = strncmp(address, "node", 4) == 0 ? strtoull(address + 4, NULL, 10) : 0;
    if (id > world->highest_id) return 0;
    address_of(world, id, expected);
    return strcmp(address, expected) == 0 ? id : 0;
}

static void carry(struct swim_world *world, uint64_t from, const struct swim_letter *letter) {
    struct flight flight = {.to = node_at(world, letter->address)};
    swim_message_pack(&letter->message, &flight.bytes);
    world->traffic.messages++;
    world->traffic.bytes += flight.bytes.len;
    bool is_lost = prng_below(&world->prng, 100) < world->loss_percent ||
                   !world->nodes[flight.to].swim || world->nodes[from].cut[flight.to];
    if (world->watcher.on_letter)
        world->watcher.on_letter(world->watcher.arg, &letter->message, is_lost);
    if (is_lost) {
        buf_deinit(&flight.bytes);
        return;
    }
    flight.arrives_ns = world->now_ns + prng_between(&world->prng, NS_PER_MS, 3 * NS_PER_MS) +
                        world->nodes[from].delay_ns + world->nodes[flight.to].delay_ns;
    struct flight **link = &world->flights;
    while (*link && (*link)->arrives_ns <= flight.arrives_ns)
        link = &(*link)->next;
    flight.next = *link;
    *link = mem_dup(&flight, sizeof(flight));
}

static void deliver_first_flight(struct swim_world *world) {
    uint64_t to = world->flights->to;
    struct buf bytes;
    struct arena arena;
    struct swim_message message;
    drop_first_flight(world, &bytes);
    arena_init(&arena, 0);
    enum status status = swim_message_unpack(buf_slice(&bytes), &arena, &message, NULL);
    assert(status == STATUS_OK);
    if (world->nodes[to].swim)
        swim_world_step(world, to, (struct swim_event){.type = SWIM_RECEIVE, .message = &message});
    arena_deinit(&arena);
    buf_deinit(&bytes);
}

void swim_world_cut(struct swim_world *world, uint64_t a, uint64_t b) {
    assert(a <= SWIM_WORLD_NODES_MAX && b <= SWIM_WORLD_NODES_MAX);
    world->nodes[a].cut[b] = world->nodes[b].cut[a] = true;
}

void swim_world_heal(struct swim_world *world) {
    for (size_t i = 0; i < ARRAY_LEN(world->nodes); i++)
        memset(world->nodes[i].cut, 0, sizeof(world->nodes[i].cut));
}

void swim_world_set_loss(struct swim_world *world, unsigned percent) {
    world->loss_percent = percent;
}

void swim_world_set_delay(struct swim_world *world, uint64_t id, uint64_t delay_ns) {
    assert(id <= SWIM_WORLD_NODES_MAX);
    world->nodes[id].delay_ns = delay_ns;
}

/* ---- nodes ---------------------------------------------------------------------------------- */

void swim_world_make_plain(struct swim_world *world) { world->plain = true; }

void swim_world_start(struct swim_world *world, uint64_t id, uint64_t contact) {
    assert(id > 0 && id <= SWIM_WORLD_NODES_MAX && contact <= SWIM_WORLD_NODES_MAX);
    assert(!world->nodes[id].swim);
    /* Figures of the usual size, so that the bytes that are counted mean something. */
    struct swim_options options = {
        .self = {.id = id,
                 .locality = {.region = "eu", .zone = "a"},
                 .version = "0.1.0",
                 .started_wall_ns = WALL_AT_FIRST_NS + world->now_ns,
                 .capacity_bytes = UINT64_C(1) << 40,
                 .load = {.used_bytes = UINT64_C(1) << 36, 300, 100, 5000, 50}},
        .now_ns = world->now_ns,
        .period_ns = NS_PER_S,
        .seed = prng_u64(&world->prng),
        .plain = world->plain,
        .listener = world->watcher.on_decision,
        .listener_arg = world->watcher.arg};
    address_of(world, id, options.self.address);
    snprintf(options.self.locality.host, LOCALITY_NAME_MAX, "host%" PRIu64, id);
    world->nodes[id].swim = swim_new(&options);
    world->deadlines_ns[id] = swim_deadline_ns(world->nodes[id].swim);
    if (id > world->highest_id) world->highest_id = id;
    if (contact == 0) return;
    char address[NODE_ADDRESS_MAX];
    address_of(world, contact, address);
    bool has_room = swim_add_contact(world->nodes[id].swim, address);
    assert(has_room);
}

void swim_world_populate(struct swim_world *world, uint64_t count) {
    for (uint64_t id = 1; id <= count; id++)
        swim_world_start(world, id, id == 1 ? 0 : prng_between(&world->prng, 1, id - 1));
}

void swim_world_stop(struct swim_world *world, uint64_t id) {
    assert(swim_world_node(world, id));
    swim_free(world->nodes[id].swim);
    world->nodes[id].swim = NULL;
    world->deadlines_ns[id] = UINT64_MAX;
}

void swim_world_move(struct swim_world *world, uint64_t id) {
    assert(id <= SWIM_WORLD_NODES_MAX && !world->nodes[id].swim);
    world->nodes[id].moves++;
}

void swim_world_step(struct swim_world *world, uint64_t id, struct swim_event event) {
    assert(swim_world_node(world, id));
    struct swim_update update = {0};
    event.now_ns = world->now_ns;
    event.wall_ns = WALL_AT_FIRST_NS + world->now_ns;
    swim_step(world->nodes[id].swim, &event, &update);
    swim_check_invariants(world->nodes[id].swim);
    world->deadlines_ns[id] = swim_deadline_ns(world->nodes[id].swim);
    for (size_t i = 0; world->watcher.on_change && i < update.change_count; i++)
        world->watcher.on_change(world->watcher.arg, id, &update.changes[i]);
    for (size_t i = 0; i < update.letter_count; i++)
        carry(world, id, &update.letters[i]);
    swim_update_clear(&update);
}

/* ---- time ----------------------------------------------------------------------------------- */

void swim_world_run(struct swim_world *world, uint64_t duration_ns) {
    uint64_t end_ns = world->now_ns + duration_ns;
    for (;;) {
        uint64_t next_ns = world->flights ? world->flights->arrives_ns : UINT64_MAX, due = 0;
        for (uint64_t id = 1; id <= world->highest_id; id++) {
            if (world->deadlines_ns[id] >= next_ns) continue;
            next_ns = world->deadlines_ns[id];
            due = id;
        }
        if (next_ns > end_ns) break;
        world->now_ns = next_ns;
        if (due != 0)
            swim_world_step(world, due, (struct swim_event){.type = SWIM_TICK});
        else
            deliver_first_flight(world);
    }
    world->now_ns = end_ns;
}

static bool knows_the_truth(const struct swim_world *world, const struct node_directory *directory,
                            size_t running) {
    size_t alive = 0;
    for (size_t i = 0; i < directory->count; i++) {
        const struct node_entry *entry = directory->entries[i];
        const struct swim *other = swim_world_node(world, entry->record.id);
        if (entry->health != (other ? NODE_ALIVE : NODE_DEAD)) return false;
        if (other && !node_record_same_but_for_load(&entry->record, &swim_self(other)->record))
            return false;
        alive += other != NULL;
    }
    return alive == running;
}

static bool is_settled(const struct swim_world *world) {
    size_t running = 0;
    for (uint64_t id = 1; id <= world->highest_id; id++)
        running += world->nodes[id].swim != NULL;
    for (uint64_t id = 1; id <= world->highest_id; id++) {
        const struct swim *swim = world->nodes[id].swim;
        if (swim && !knows_the_truth(world, swim_directory(swim), running)) return false;
    }
    return true;
}

bool swim_world_settle(struct swim_world *world, uint64_t limit_ns) {
    for (uint64_t end_ns = world->now_ns + limit_ns; !is_settled(world);) {
        if (world->now_ns >= end_ns) return false;
        swim_world_run(world, NS_PER_S / 10);
    }
    return true;
}
