/* node_registry.c - see the header. A row lies under its node's id. There are few, and they change
 * seldom: so every command reads all of them, and one that writes latches all. */
#include "node_registry.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cluster.h"
#include "cluster_settings.pb-c.h"
#include "codec.h"
#include "mem.h"
#include "node_registry.pb-c.h"
#include "ranges_internal.h"
#include "rpc.h"

/* Names of the first range's own state. They sort behind all that a split copies. */
#define NODE_ROWS_START "~nodes/"
#define NODE_ROWS_END "~nodes0"
#define LEVEL_NAME "~level"
#define SETTINGS_NAME "~options"

enum { ROW_MEMORY_BYTES = 4096 };

/* ---- rows as bytes -------------------------------------------------------------------------- */

const char *node_standing_name(enum node_standing standing) {
    static const char *const names[] = {"active", "draining", "leaving", "removed"};
    return names[standing];
}

enum status node_row_check_standing(const struct node_row *row, struct error *error) {
    if (row->standing != NODE_REMOVED) return STATUS_OK;
    return error_set(error, STATUS_OUTDATED,
                     "node %" PRIu64 " was removed from the cluster; to use this machine again, "
                     "start it with an empty data directory and --join",
                     row->node_id);
}

enum status node_check_role(uint64_t node_id, bool is_gateway, bool started_as_gateway,
                            struct error *error) {
    if (is_gateway == started_as_gateway) return STATUS_OK;
    return error_set(error, STATUS_INVALID,
                     "node %" PRIu64 " is a %s node, and its role cannot change: start it %s "
                     "--gateway, or remove it and join with an empty data directory",
                     node_id, is_gateway ? "gateway" : "storage", is_gateway ? "with" : "without");
}

static void row_to_wire(const struct node_row *row, Cairn__NodeRow *out) {
    cairn__node_row__init(out);
    out->node_id = row->node_id;
    out->instance_id = row->instance_id;
    out->address = (char *)(uintptr_t)row->address;
    out->standing = row->standing;
    out->gateway = row->gateway;
    out->feature_level = row->feature_level;
    out->others_needed = row->others_needed;
}

static enum status row_from_wire(const Cairn__NodeRow *wire, struct node_row *out,
                                 struct error *error) {
    if (!wire || strlen(wire->address) >= sizeof(out->address) || wire->standing > NODE_REMOVED)
        return error_set(error, STATUS_INVALID, "malformed row of a node");
    *out = (struct node_row){.node_id = wire->node_id,
                             .instance_id = wire->instance_id,
                             .standing = (enum node_standing)wire->standing,
                             .gateway = wire->gateway,
                             .feature_level = wire->feature_level,
                             .others_needed = wire->others_needed};
    snprintf(out->address, sizeof(out->address), "%s", wire->address);
    return STATUS_OK;
}

void node_row_encode(const struct node_row *row, struct buf *out) {
    Cairn__NodeRow wire;
    row_to_wire(row, &wire);
    rpc_pack(out, &wire.base);
}

enum status node_row_decode(struct slice bytes, struct node_row *out, struct error *error) {
    struct arena arena;
    arena_init(&arena, ROW_MEMORY_BYTES);
    const Cairn__NodeRow *wire =
        (Cairn__NodeRow *)rpc_unpack(&cairn__node_row__descriptor, bytes, &arena);
    enum status status = row_from_wire(wire, out, error);
    arena_deinit(&arena);
    return status;
}

enum status node_rows_decode(struct slice bytes, struct arena *arena, struct node_row **out,
                             size_t *count, struct error *error) {
    const Cairn__NodeRows *wire =
        (Cairn__NodeRows *)rpc_unpack(&cairn__node_rows__descriptor, bytes, arena);
    if (!wire || wire->n_rows > NODE_ROWS_MAX)
        return error_set(error, STATUS_INVALID, "malformed list of nodes");
    *out = ARENA_ARRAY(arena, struct node_row, wire->n_rows);
    for (size_t i = 0; i < wire->n_rows; i++)
        TRY(row_from_wire(wire->rows[i], &(*out)[i], error));
    *count = wire->n_rows;
    return STATUS_OK;
}

uint32_t node_rows_level(struct slice bytes, struct arena *arena) {
    const Cairn__NodeRows *wire =
        (Cairn__NodeRows *)rpc_unpack(&cairn__node_rows__descriptor, bytes, arena);
    return wire ? wire->feature_level : 0;
}

uint64_t node_rows_progress(struct slice bytes, struct arena *arena) {
    const Cairn__NodeRows *wire =
        (Cairn__NodeRows *)rpc_unpack(&cairn__node_rows__descriptor, bytes, arena);
    return wire ? wire->progress : 0;
}

struct cluster_settings node_rows_settings(struct slice bytes, struct arena *arena) {
    const Cairn__NodeRows *wire =
        (Cairn__NodeRows *)rpc_unpack(&cairn__node_rows__descriptor, bytes, arena);
    struct cluster_settings settings;
    bool valid =
        wire && cluster_settings_decode(rpc_slice(wire->settings), &settings, NULL) == STATUS_OK;
    return valid ? settings : cluster_settings_default();
}

/* ---- rows in the engine --------------------------------------------------------------------- */

static void put_row(const struct node_row *row, struct write_batch *batch) {
    struct buf key = BUF_INIT, value = BUF_INIT;
    range_local_key(&key, RANGE_ID_FIRST, NODE_ROWS_START);
    put_u64be(&key, row->node_id);
    struct node_row stored = *row;
    stored.feature_level = stored.others_needed = 0;
    node_row_encode(&stored, &value);
    write_batch_put(batch, buf_slice(&key), buf_slice(&value));
    buf_deinit(&key);
    buf_deinit(&value);
}

void node_registry_put_founders(const struct member *founders, size_t count,
                                struct write_batch *batch) {
    for (size_t i = 0; i < count; i++) {
        struct node_row row = {.node_id = founders[i].node_id,
                               .instance_id = founders[i].instance_id};
        snprintf(row.address, sizeof(row.address), "%s", founders[i].address);
        put_row(&row, batch);
    }
}

void node_registry_put_level(uint32_t level, struct write_batch *batch) {
    struct buf key = BUF_INIT;
    uint8_t value[8];
    if (level == 0) return;
    range_local_key(&key, RANGE_ID_FIRST, LEVEL_NAME);
    store_u64be(value, level);
    write_batch_put(batch, buf_slice(&key), slice_of(value, sizeof(value)));
    buf_deinit(&key);
}

static struct slice border_of_rows(struct arena *arena, const char *name) {
    struct buf key = BUF_INIT;
    range_local_key(&key, RANGE_ID_FIRST, name);
    struct slice copy = arena_dup_slice(arena, buf_slice(&key));
    buf_deinit(&key);
    return copy;
}

static struct span span_of_rows(struct arena *arena) {
    return span_range(STORE_SPACE_LOCAL, border_of_rows(arena, NODE_ROWS_START),
                      border_of_rows(arena, NODE_ROWS_END));
}

struct node_rows {
    struct node_row *items; /* ascending by id */
    size_t count;
};

static enum status read_rows(const struct evaluation *evaluation, struct node_rows *out,
                             struct error *error) {
    const struct store_reader *reader = &evaluation->reader;
    struct span span = span_of_rows(evaluation->arena);
    struct engine_iterator_options bounds = {.lower = span.start,
                                             .upper = span.end,
                                             .snapshot = reader->snapshot,
                                             .flags = reader->no_wait ? ENGINE_NO_WAIT : 0};
    struct engine_iterator *it = engine_iterator_new(reader->engine, &bounds);
    bool more = engine_iterator_seek_first(it);
    *out = (struct node_rows){0};
    for (; more; more = engine_iterator_next(it)) {
        ARENA_GROW(evaluation->arena, out->items, out->count);
        if (node_row_decode(engine_iterator_value(it), &out->items[out->count++], NULL) !=
            STATUS_OK)
            break;
    }
    enum status status = more ? error_set(error, STATUS_CORRUPT, "the row of a node is malformed")
                              : engine_iterator_status(it, error);
    engine_iterator_free(it);
    return status;
}

static enum status read_level(const struct evaluation *evaluation, uint32_t *out,
                              struct error *error) {
    const struct store_reader *reader = &evaluation->reader;
    struct buf value = BUF_INIT;
    enum status status =
        engine_get(reader->engine, reader->snapshot, border_of_rows(evaluation->arena, LEVEL_NAME),
                   reader->no_wait ? ENGINE_NO_WAIT : 0, &value, error);
    if (status == STATUS_OK && value.len != sizeof(uint64_t))
        status = error_set(error, STATUS_CORRUPT, "the stored feature level is malformed");
    *out = status == STATUS_OK ? (uint32_t)load_u64be(value.data) : 0;
    buf_deinit(&value);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static const struct node_row *row_with_id(const struct node_rows *rows, uint64_t node_id) {
    for (size_t i = 0; i < rows->count; i++)
        if (rows->items[i].node_id == node_id) return &rows->items[i];
    return NULL;
}

/* ---- what the commands share ---------------------------------------------------------------- */

static enum status check_first_range(const struct evaluation *evaluation, struct error *error) {
    uint64_t range = ((const struct held_range *)evaluation->command->context)->seen.id;
    if (range == RANGE_ID_FIRST) return STATUS_OK;
    return error_set(error, STATUS_INVALID, "range %" PRIu64 " does not hold the nodes", range);
}

static enum status latch_registry(struct evaluation *evaluation, struct error *error) {
    TRY(check_first_range(evaluation, error));
    if (!evaluation_is_for_node(evaluation))
        return error_set(error, STATUS_INVALID,
                         "only the nodes of the cluster change its registry");
    evaluation->stamps_nothing = true;
    declaration_add(evaluation, span_of_rows(evaluation->arena), SPAN_WRITE);
    declaration_add(evaluation,
                    span_point(STORE_SPACE_LOCAL, border_of_rows(evaluation->arena, LEVEL_NAME)),
                    SPAN_WRITE);
    return STATUS_OK;
}

static enum status change_declare(struct evaluation *evaluation, struct error *error) {
    TRY(latch_registry(evaluation, error));
    evaluation->decoded = ARENA_NEW(evaluation->arena, struct node_row);
    return node_row_decode(evaluation->payload, evaluation->decoded, error);
}

/* It is written even if it is the same as before: that shows that this node still leads. */
static enum status answer_with_row(struct evaluation *evaluation, const struct node_row *row) {
    evaluation->makes_room = true; /* nodes must be able to replace those whose disks are full */
    put_row(row, evaluation->batch);
    node_row_encode(row, evaluation->reply);
    return STATUS_OK;
}

/* ---- NODE_REGISTER -------------------------------------------------------------------------- */

static enum status register_declare(struct evaluation *evaluation, struct error *error) {
    char host[MEMBER_ADDRESS_MAX];
    uint16_t port;
    TRY(change_declare(evaluation, error));
    const struct node_row *asked = evaluation->decoded;
    if (asked->instance_id == 0)
        return error_set(error, STATUS_INVALID, "a node must name its data directory");
    return address_parse(asked->address, host, &port, error);
}

/* The next after the highest, unless a wish has taken the last one. Some id is free. */
static uint64_t choose_id(const struct node_rows *rows, uint64_t wish) {
    if (wish > 0 && wish <= NODE_ID_MAX && !row_with_id(rows, wish)) return wish;
    uint64_t highest = rows->items[rows->count - 1].node_id, lowest_free = 1;
    for (size_t i = 0; i < rows->count && rows->items[i].node_id == lowest_free; i++)
        lowest_free++;
    return highest < NODE_ID_MAX ? highest + 1 : lowest_free;
}

static enum status check_room(const struct node_rows *rows, struct error *error) {
    size_t present = 0;
    for (size_t i = 0; i < rows->count; i++)
        present += rows->items[i].standing != NODE_REMOVED;
    if (rows->count >= NODE_ROWS_MAX)
        return error_set(error, STATUS_TOO_LARGE, "the cluster has had %d nodes, and takes no more",
                         NODE_ROWS_MAX);
    if (present >= NODES_AT_ONCE_MAX)
        return error_set(error, STATUS_TOO_LARGE,
                         "the cluster has %d nodes: remove those that are gone (cairn node list)",
                         NODES_AT_ONCE_MAX);
    return STATUS_OK;
}

/* `row` is the request of a node that wants to join. Sets its ID and its state, or refuses it. */
static enum status assign_id(const struct node_rows *rows, struct node_row *row,
                             struct error *error) {
    for (size_t i = 0; i < rows->count; i++) {
        const struct node_row *known = &rows->items[i];
        if (known->instance_id != row->instance_id) continue;
        row->node_id = known->node_id;
        row->standing = known->standing;
        return node_check_role(known->node_id, known->gateway, row->gateway, error);
    }
    TRY(check_room(rows, error));
    row->node_id = choose_id(rows, row->node_id);
    row->standing = NODE_ACTIVE;
    return STATUS_OK;
}

static enum status register_evaluate(struct evaluation *evaluation, struct error *error) {
    struct node_row row = *(const struct node_row *)evaluation->decoded;
    struct node_rows rows;
    uint32_t supported_level = row.feature_level;
    struct error refusal;
    TRY(read_level(evaluation, &row.feature_level, error));
    /* A joining node of any release gives up on INVALID, but would retry after UNSUPPORTED. */
    if (feature_check_node(row.feature_level, supported_level, &refusal) != STATUS_OK)
        return error_set(error, STATUS_INVALID, "%s", refusal.message);
    TRY(read_rows(evaluation, &rows, error));
    if (rows.count == 0)
        return error_set(error, STATUS_INVALID, "this cluster does not know its founders' ids");
    TRY(assign_id(&rows, &row, error));
    return answer_with_row(evaluation, &row);
}

/* ---- NODE_SET_STANDING ---------------------------------------------------------------------- */

/* Gives the node's row the state that was asked for, or refuses with INVALID. The request may be a
 * repetition, or rest on an old copy of the rows. */
static enum status change_state(struct node_row *row, enum node_standing wanted,
                                struct error *error) {
    if (wanted == NODE_REMOVED && row->standing < NODE_LEAVING)
        return error_set(error, STATUS_INVALID, "node %" PRIu64 " is not leaving", row->node_id);
    if (wanted == NODE_LEAVING && row->gateway) wanted = NODE_REMOVED;
    if (row->standing == NODE_REMOVED && wanted != NODE_REMOVED)
        return error_set(error, STATUS_INVALID, "node %" PRIu64 " was permanently removed",
                         row->node_id);
    row->standing = wanted;
    return STATUS_OK;
}

/* Invariant 11. */
static enum status check_others_remain(const struct node_rows *rows, const struct node_row *asked,
                                       struct error *error) {
    size_t others = 0;
    for (size_t i = 0; i < rows->count; i++) {
        const struct node_row *row = &rows->items[i];
        others +=
            row->node_id != asked->node_id && !row->gateway && row->standing < asked->standing;
    }
    if (others >= asked->others_needed) return STATUS_OK;
    return error_set(error, STATUS_INVALID,
                     "node %" PRIu64 " is needed, because another node has just been drained or "
                     "removed; see cairn node list",
                     asked->node_id);
}

static enum status set_standing_evaluate(struct evaluation *evaluation, struct error *error) {
    const struct node_row *asked = evaluation->decoded;
    struct node_rows rows;
    TRY(read_rows(evaluation, &rows, error));
    const struct node_row *old = row_with_id(&rows, asked->node_id);
    if (!old)
        return error_set(error, STATUS_NOT_FOUND, "there is no node %" PRIu64, asked->node_id);
    TRY(check_others_remain(&rows, asked, error));
    struct node_row row = *old;
    TRY(change_state(&row, asked->standing, error));
    return answer_with_row(evaluation, &row);
}

/* ---- NODE_SET_LEVEL ------------------------------------------------------------------------- */

static enum status set_level_declare(struct evaluation *evaluation, struct error *error) {
    TRY(latch_registry(evaluation, error));
    evaluation->decoded =
        rpc_unpack(&cairn__node_set_level__descriptor, evaluation->payload, evaluation->arena);
    const Cairn__NodeSetLevel *request = evaluation->decoded;
    if (!request || request->n_prepared > NODE_ROWS_MAX || request->feature_level == 0 ||
        request->feature_level > FEATURE_LEVEL_MAX)
        return error_set(error, STATUS_INVALID, "malformed request for a feature level");
    return STATUS_OK;
}

static bool is_prepared(const Cairn__NodeSetLevel *request, uint64_t node_id) {
    for (size_t i = 0; i < request->n_prepared; i++)
        if (request->prepared[i] == node_id) return true;
    return false;
}

/* Invariant 9. NODE_REGISTER takes the same latches, so a joining node is either seen here or
 * checked against the new level there. */
static enum status set_level_evaluate(struct evaluation *evaluation, struct error *error) {
    const Cairn__NodeSetLevel *request = evaluation->decoded;
    struct node_rows rows;
    uint32_t level;
    TRY(read_level(evaluation, &level, error));
    TRY(read_rows(evaluation, &rows, error));
    if (request->feature_level > level) {
        level = request->feature_level;
        for (size_t i = 0; i < rows.count; i++) {
            const struct node_row *row = &rows.items[i];
            if (row->standing != NODE_REMOVED && !is_prepared(request, row->node_id))
                return error_set(error, STATUS_INVALID,
                                 "node %" PRIu64 " has not prepared for feature level %" PRIu32,
                                 row->node_id, level);
        }
    }
    node_registry_put_level(level, evaluation->batch);
    return STATUS_OK;
}

/* ---- NODE_SET_SETTING ----------------------------------------------------------------------- */

/* The key is read too often to be cold, so this may wait for the engine. */
static enum status read_settings(const struct evaluation *evaluation, struct slice *out,
                                 struct error *error) {
    const struct store_reader *reader = &evaluation->reader;
    struct buf value = BUF_INIT;
    enum status status =
        engine_get(reader->engine, reader->snapshot,
                   border_of_rows(evaluation->arena, SETTINGS_NAME), 0, &value, error);
    *out =
        status == STATUS_OK ? arena_dup_slice(evaluation->arena, buf_slice(&value)) : SLICE_EMPTY;
    buf_deinit(&value);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static enum status set_setting_declare(struct evaluation *evaluation, struct error *error) {
    TRY(latch_registry(evaluation, error));
    evaluation->decoded =
        rpc_unpack(&cairn__setting_change__descriptor, evaluation->payload, evaluation->arena);
    return evaluation->decoded ? STATUS_OK : error_set(error, STATUS_INVALID, "malformed setting");
}

static enum status set_setting_evaluate(struct evaluation *evaluation, struct error *error) {
    const Cairn__SettingChange *change = evaluation->decoded;
    struct cluster_settings settings;
    struct slice stored;
    struct buf value = BUF_INIT;
    TRY(read_settings(evaluation, &stored, error));
    TRY(cluster_settings_decode(stored, &settings, error));
    TRY(cluster_settings_set(&settings, change->name, change->value, error));
    struct feature_gate gate;
    TRY(read_level(evaluation, &gate.active_level, error));
    if (settings.check_interval_ms != INTERVAL_DEFAULT_MS &&
        feature_require(&gate, FEATURE_LEVEL_9, "check_interval", error) != STATUS_OK)
        return error->status = STATUS_INVALID; /* the router would retry UNSUPPORTED */
    cluster_settings_encode(&settings, &value);
    write_batch_put(evaluation->batch, border_of_rows(evaluation->arena, SETTINGS_NAME),
                    buf_slice(&value));
    buf_deinit(&value);
    return STATUS_OK;
}

/* ---- NODE_LIST ------------------------------------------------------------------------------ */

struct list_request {
    uint64_t progress;
    struct slice padding;
};

static enum status list_declare(struct evaluation *evaluation, struct error *error) {
    TRY(check_first_range(evaluation, error));
    const Cairn__NodeList *list = (Cairn__NodeList *)rpc_unpack(
        &cairn__node_list__descriptor, evaluation->payload, evaluation->arena);
    if (!list) return error_set(error, STATUS_INVALID, "malformed request for the node list");
    evaluation->needs_barrier = !list->may_be_old;
    /* The replica may be looked at only here, on the loop. */
    const struct local_range *range = &((struct held_range *)evaluation->command->context)->seen;
    struct slice end = range->descriptor->end, watched_end = rpc_slice(list->watched_end);
    struct list_request *request = evaluation->decoded =
        ARENA_NEW(evaluation->arena, struct list_request);
    request->padding = rpc_slice(list->padding);
    if (watched_end.len > 0 && (end.len == 0 || slice_compare(watched_end, end) <= 0))
        request->progress = replica_raft_status(range->replica).applied;
    return STATUS_OK;
}

static enum status list_evaluate(struct evaluation *evaluation, struct error *error) {
    Cairn__NodeRows reply = CAIRN__NODE_ROWS__INIT;
    struct node_rows rows;
    TRY(read_rows(evaluation, &rows, error));
    TRY(read_level(evaluation, &reply.feature_level, error));
    struct slice settings;
    TRY(read_settings(evaluation, &settings, error));
    reply.settings = rpc_bytes(settings);
    const struct list_request *request = evaluation->decoded;
    reply.progress = request->progress;
    reply.padding = rpc_bytes(request->padding);
    reply.n_rows = rows.count;
    reply.rows = ARENA_ARRAY(evaluation->arena, Cairn__NodeRow *, rows.count);
    for (size_t i = 0; i < rows.count; i++) {
        reply.rows[i] = ARENA_NEW(evaluation->arena, Cairn__NodeRow);
        row_to_wire(&rows.items[i], reply.rows[i]);
    }
    rpc_pack(evaluation->reply, &reply.base);
    return STATUS_OK;
}

/* ---- recovery -------------------------------------------------------------------------------- */

enum status node_registry_replace_members(struct engine *engine, struct member *successor,
                                          struct write_batch *batch, struct error *error) {
    struct arena arena;
    struct node_rows rows;
    arena_init(&arena, 0);
    enum status status =
        read_rows(&(struct evaluation){.reader.engine = engine, .arena = &arena}, &rows, error);
    if (status == STATUS_OK && rows.count == 0)
        status = error_set(error, STATUS_CORRUPT, "the registry of nodes is empty");
    for (size_t i = 0; i < rows.count && status == STATUS_OK; i++) {
        rows.items[i].standing = NODE_REMOVED;
        put_row(&rows.items[i], batch);
    }
    if (status == STATUS_OK) status = check_room(&rows, error);
    if (status == STATUS_OK) {
        successor->node_id = choose_id(&rows, successor->node_id);
        node_registry_put_founders(successor, 1, batch);
    }
    arena_deinit(&arena);
    return status;
}

/* ---- the table ------------------------------------------------------------------------------ */

void node_commands_register(struct held_range *range) {
    struct command *commands = range->node_commands;
    commands[0] = (struct command){NODE_REGISTER, COMMAND_WRITE,    "node_register",
                                   range,         register_declare, register_evaluate};
    commands[1] =
        (struct command){NODE_SET_STANDING, COMMAND_WRITE,        "node_set_standing", range,
                         change_declare,    set_standing_evaluate};
    commands[2] =
        (struct command){NODE_LIST, COMMAND_READ, "node_list", range, list_declare, list_evaluate};
    commands[3] = (struct command){NODE_SET_LEVEL, COMMAND_WRITE,     "node_set_level",
                                   range,          set_level_declare, set_level_evaluate};
    commands[4] =
        (struct command){NODE_SET_SETTING,    COMMAND_WRITE,       "node_set_setting", range,
                         set_setting_declare, set_setting_evaluate};
    for (size_t i = 0; i < ARRAY_LEN(range->node_commands); i++)
        store_register(range->seen.store, &commands[i]);
}
