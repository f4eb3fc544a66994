/* sql_placement.c - the rows that say how tables are to be placed, and the rules made of them. */
#include "sql_placement.h"

#include <stdlib.h>

#include "co.h"
#include "row_codec.h"
#include "sql_task.h"
#include "txn_rows.h"

enum { SHARDS_ARE_SPREAD = 0x80 }; /* a flag in the number of shards */
#define READ_LIMIT_NS (5 * NS_PER_S)

enum status sql_placement_write(struct txn *txn, const struct sql_table *table,
                                struct sql_error *error) {
    struct slice key = SQL_CATALOG_KEY(KEY_PLACEMENT, table->object.id);
    struct buf value = BUF_INIT;
    struct error lower;
    put_varint(&value, sql_table_storage(table));
    put_u8(&value, table->spread_shards > 0 ? (uint8_t)(table->spread_shards | SHARDS_ARE_SPREAD)
                                            : table->hash_shards);
    put_u8(&value, table->replicas);
    if (table->leader_region) put_bytes(&value, slice_of_string(table->leader_region));
    enum status status = sql_placement_is_special(table)
                             ? txn_put(txn, key, buf_slice(&value), &lower)
                             : txn_delete(txn, key, &lower);
    buf_deinit(&value);
    return status == STATUS_OK ? STATUS_OK : sql_error_from(error, &lower);
}

enum status sql_placement_forget_spread(struct txn *txn, struct sql_table *table,
                                        struct sql_error *error) {
    if (table->spread_shards == 0) return STATUS_OK;
    table->spread_shards = 0;
    table->spread_from = 0;
    return sql_placement_write(txn, table, error);
}

/* ---- rules ----------------------------------------------------------------------------------- */

/* Where an index or a shard begins; with index 0, where the whole table does. */
static struct slice border_at(struct arena *arena, uint64_t storage, uint32_t index_id) {
    struct buf key = BUF_INIT;
    row_key_prefix(&key, storage, index_id);
    struct slice border =
        arena_dup_slice(arena, slice_of(key.data, index_id == 0 ? sizeof(storage) : key.len));
    buf_deinit(&key);
    return border;
}

static struct slice shard_border(struct arena *arena, uint64_t storage, bool spread,
                                 uint32_t shard) {
    if (!spread) return border_at(arena, storage, ROW_FIRST_SHARD_ID + shard);
    uint8_t *key = arena_alloc(arena, ROW_KEY_PREFIX_BYTES + 1);
    memcpy(key, border_at(arena, storage, SQL_PRIMARY_INDEX_ID).data, ROW_KEY_PREFIX_BYTES);
    key[ROW_KEY_PREFIX_BYTES] = (uint8_t)(ROW_FIRST_SHARD_MARKER + shard);
    return slice_of(key, ROW_KEY_PREFIX_BYTES + 1);
}

/* Ends the rule at `end`, keeps it if it asks for anything, and begins the next one there. */
static void end_rule(struct span_rule *rule, struct slice end, struct arena *arena,
                     struct span_rules *rules) {
    rule->end = end;
    if (rule->factor != 0 || rule->family != 0 || rule->leader_region[0] != '\0') {
        ARENA_GROW(arena, rules->items, rules->count);
        rules->items[rules->count++] = *rule;
    }
    rule->start = end;
}

/* One rule for each shard, and one for what lies before them and behind them. */
static enum status add_rules(struct slice row, struct arena *arena, struct span_rules *rules,
                             struct error *error) {
    struct reader reader = reader_of(row);
    uint64_t storage = get_varint(&reader);
    uint32_t shards = get_u8(&reader);
    bool spread = shards & SHARDS_ARE_SPREAD;
    struct span_rule rule = {.start = border_at(arena, storage, 0), .factor = get_u8(&reader)};
    struct slice region = reader_done(&reader) ? SLICE_EMPTY : get_bytes(&reader);
    if (!reader_done(&reader) || region.len >= sizeof(rule.leader_region))
        return error_set(error, STATUS_CORRUPT, "a table's placement is malformed");
    if (region.len > 0) memcpy(rule.leader_region, region.data, region.len);
    for (uint32_t i = 0; i < shards % SHARDS_ARE_SPREAD; i++) {
        end_rule(&rule, shard_border(arena, storage, spread, i), arena, rules);
        rule.family = storage;
    }
    if (spread) {
        end_rule(&rule, border_at(arena, storage, SQL_PRIMARY_INDEX_ID + 1), arena, rules);
        rule.family = 0;
    }
    end_rule(&rule, border_at(arena, storage + 1, 0), arena, rules);
    return STATUS_OK;
}

static int by_start(const void *a, const void *b) {
    const struct span_rule *first = a, *second = b;
    return slice_compare(first->start, second->start);
}

static enum status read_rules(struct txn *txn, struct arena *arena, struct span_rules *rules,
                              struct error *error) {
    struct txn_rows rows = txn_rows_open(txn, (struct txn_scan){SQL_CATALOG_SPAN(KEY_PLACEMENT)});
    while (txn_rows_next(&rows, error))
        rows.status = add_rules(rows.row->value, arena, rules, error);
    /* The rows are in the order of ids, which TRUNCATE leaves as they are. */
    if (rules->count > 0) qsort(rules->items, rules->count, sizeof(*rules->items), by_start);
    return txn_rows_close(&rows);
}

enum status sql_placement_check(struct txn *txn, const struct sql_table *table,
                                struct sql_error *error) {
    if (!sql_placement_is_special(table)) return STATUS_OK;
    struct span_rules rules = {0};
    struct error lower;
    struct arena arena;
    arena_init(&arena, 0);
    enum status status = read_rules(txn, &arena, &rules, &lower);
    arena_deinit(&arena);
    if (status != STATUS_OK) return sql_error_from(error, &lower);
    if (rules.count <= SQL_PLACEMENT_RANGES_MAX) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                         "the hash_shards and replicas of all tables may need at most %d ranges",
                         SQL_PLACEMENT_RANGES_MAX);
}

static void run_reader(void *arg) {
    struct sql_server *server = arg;
    struct span_rules rules = {0};
    struct sql_task task;
    sql_task_begin(&task, server, READ_LIMIT_NS, PRIORITY_NORMAL);
    enum status status = read_rules(task.txn, &task.arena, &rules, NULL);
    server->rules_call->done(server->rules_call, status, &rules);
    (void)sql_task_end(&task, status);
}

void sql_placement_read(struct sql_server *server, struct span_rules_call *call) {
    server->rules_call = call;
    if (!task_start(server->options.tasks, run_reader, server, NULL))
        call->done(call, STATUS_BUSY, NULL);
}
