/* cluster_json.c - writes the document that cluster_json.h describes, a line for each node, range
 * and event. */
#include "cluster_json.h"

#include <inttypes.h>

#include "fault_tolerance.h"
#include "json_string.h"
#include "mem.h"
#include "range_report.h"
#include "sql_activity.h"

/* A part ends with whichever is reached first. */
enum { PART_RANGES = 256, PART_KEY_BYTES = 16 * 1024 };

/* ---- values --------------------------------------------------------------------------------- */

static void put_text(struct buf *out, const char *name, struct slice text) {
    buf_printf(out, ",\"%s\":", name);
    json_string_append(out, text);
}

static void put_string(struct buf *out, const char *name, const char *text) {
    put_text(out, name, slice_of_string(text));
}

static void put_key(struct buf *out, const char *name, const struct cluster_picture *picture,
                    struct slice key) {
    struct buf text = BUF_INIT;
    picture_print_key(picture, key, &text);
    put_text(out, name, buf_slice(&text));
    buf_deinit(&text);
}

static void put_number(struct buf *out, const char *name, uint64_t value) {
    buf_printf(out, ",\"%s\":%" PRIu64, name, value);
}

static void put_number_or_null(struct buf *out, const char *name, bool known, uint64_t value) {
    if (known)
        put_number(out, name, value);
    else
        buf_printf(out, ",\"%s\":null", name);
}

static void put_truth(struct buf *out, const char *name, bool value) {
    buf_printf(out, ",\"%s\":%s", name, value ? "true" : "false");
}

/* Begins an object in an array, which the caller ends. */
static void begin_item(struct buf *out, bool is_first, uint64_t id) {
    buf_printf(out, "%s\n{\"id\":%" PRIu64, is_first ? "" : ",", id);
}

/* ---- nodes, ranges, events ------------------------------------------------------------------ */

static void put_node(struct buf *out, const struct cluster_picture *picture,
                     const struct picture_node *node) {
    char locality[LOCALITY_TEXT_MAX];
    uint64_t started_ns = node->record.started_wall_ns;
    /* Its clock may be ahead of ours. */
    uint64_t uptime_ns = picture->wall_ns > started_ns ? picture->wall_ns - started_ns : 0;
    begin_item(out, node == picture->nodes, node->record.id);
    put_string(out, "address", node->record.address);
    put_string(out, "locality", locality_format(&node->record.locality, locality));
    put_string(out, "version", node->record.version);
    put_truth(out, "answered", node->answered);
    put_string(out, "health", node_health_name(node->health));
    if (node->storage != STORAGE_OK) put_string(out, "storage", storage_state_name(node->storage));
    if (node->state) put_string(out, "state", node->state);
    if (node->state) put_number(out, "clients", node->sql_clients);
    for (size_t i = 0; i < node->warning_count; i++) {
        buf_append_string(out, i == 0 ? ",\"warnings\":[" : ",");
        json_string_append(out, slice_of_string(node->warnings[i]));
    }
    if (node->warning_count > 0) buf_append_byte(out, ']');
    put_string(out, "standing", node_standing_name(node->standing));
    if (node->gateway) put_truth(out, "gateway", true);
    put_number_or_null(out, "uptime_ms", node->answered && started_ns > 0, uptime_ns / NS_PER_MS);
    put_number(out, "cpu_percent", node->record.load.cpu_percent);
    put_number(out, "used_bytes", node->record.load.used_bytes);
    put_number(out, "capacity_bytes", node->record.capacity_bytes);
    buf_append_byte(out, '}');
}

static void put_verdict(struct buf *out, enum replica_verdict verdict) {
    if (verdict != VERDICT_AGREES)
        put_string(out, "verdict", verdict == VERDICT_OUTVOTED ? "outvoted" : "disputed");
}

static enum replica_verdict worst_verdict(const struct census_range *range) {
    enum replica_verdict worst = VERDICT_AGREES;
    for (size_t i = 0; i < range->replica_count; i++)
        if (range->replicas[i].verdict > worst) worst = range->replicas[i].verdict;
    return worst;
}

static void put_replicas(struct buf *out, const struct cluster_picture *picture,
                         const struct census_range *range) {
    buf_append_string(out, ",\"replicas\":[");
    for (size_t i = 0; i < range->replica_count; i++) {
        const struct census_replica *replica = &range->replicas[i];
        buf_printf(out, "%s{\"node\":%" PRIu64, i > 0 ? "," : "", replica->node_id);
        put_truth(out, "up", picture_replica_is_up(picture, replica));
        if (replica->learner) put_truth(out, "learner", true);
        put_verdict(out, replica->verdict);
        put_number_or_null(out, "lag", range->led && replica->lag != RANGE_LAG_UNKNOWN,
                           replica->lag);
        buf_append_byte(out, '}');
    }
    buf_append_byte(out, ']');
}

static void put_names(struct buf *out, const Cairn__NamedSpans *names,
                      const struct census_range *range) {
    size_t first, limit = range_names_find(names, range->start, range->end, &first);
    if (first >= limit) return;
    struct buf contents = BUF_INIT;
    range_names_print(names, range->start, range->end, &contents);
    put_text(out, "contents", buf_slice(&contents));
    buf_deinit(&contents);
    for (size_t i = first; i < limit; i++) {
        buf_append_string(out, i == first ? ",\"names\":[" : ",");
        json_string_append(out, slice_of_string(names->spans[i]->name));
    }
    buf_append_byte(out, ']');
}

static void put_range(struct buf *out, struct cluster_json *json,
                      const struct census_range *range) {
    static const char *const states[] = {[RANGE_SETTLED] = "settled",
                                         [RANGE_MOVING] = "moving",
                                         [RANGE_UNDER_REPLICATED] = "under_replicated",
                                         [RANGE_LEADERLESS] = "leaderless"};
    const struct cluster_picture *picture = json->picture;
    const struct census *census = picture->census;
    begin_item(out, range == (census->clock ? census->clock : census->ranges[0]), range->id);
    if (range == census->clock) put_truth(out, "clock", true);
    put_key(out, "from", picture, range->start);
    put_key(out, "to", picture, range->end);
    if (range != census->clock) put_names(out, json->names, range);
    put_string(out, "state", states[picture_range_condition(picture, range)]);
    put_verdict(out, worst_verdict(range));
    put_number(out, "leader", picture_range_leader(picture, range));
    put_number(out, "wanted", picture_wanted_voters(picture, range));
    put_number(out, "size_bytes", range->size_bytes);
    if (range->size_is_guess) put_truth(out, "size_is_guess", true);
    put_number(out, "commands_per_s", range->commands_per_s);
    put_replicas(out, picture, range);
    buf_append_byte(out, '}');
    if (json->before) feed_compare_range(&json->comparison, range);
}

static void put_event(struct buf *out, const struct feed_event *event, bool is_first) {
    static const char *const kinds[FEED_KINDS] = {
        [FEED_ELECTION] = "election", [FEED_LEADERLESS] = "leaderless", [FEED_SPLIT] = "split",
        [FEED_MERGE] = "merge",       [FEED_LEARNER] = "learner",       [FEED_MOVE] = "move",
        [FEED_JOIN] = "join",         [FEED_SILENCE] = "silence",       [FEED_RETURN] = "return",
        [FEED_STANDING] = "standing"};
    begin_item(out, is_first, event->id);
    put_string(out, "kind", kinds[event->kind]);
    put_number(out, "range", event->range);
    if (event->range == RANGE_ID_CLOCK) put_truth(out, "clock", true);
    put_number(out, "node", event->node);
    put_number(out, "other", event->other);
    put_string(out, "text", event->text);
    put_number(out, "more", event->more);
    put_number(out, "after_ms", event->after_wall_ns / NS_PER_MS);
    put_number(out, "at_ms", event->at_wall_ns / NS_PER_MS);
    buf_append_byte(out, '}');
}

static void put_statements(struct buf *out, const char *name, const Cairn__StatementStats *items,
                           size_t count) {
    buf_printf(out, ",\n\"%s\":[", name);
    for (size_t i = 0; i < count; i++) {
        begin_item(out, i == 0, i + 1);
        put_string(out, "query", items[i].query);
        put_number(out, "calls", items[i].calls);
        put_number(out, "rows", items[i].rows);
        put_number(out, "retries", items[i].retries);
        put_number(out, "total_us", items[i].total_ns / NS_PER_US);
        put_number(out, "max_us", items[i].max_ns / NS_PER_US);
        buf_append_byte(out, '}');
    }
    buf_append_byte(out, ']');
}

static void put_sessions(struct buf *out, const struct busy_sessions *busy) {
    put_number(out, "sessions_omitted", busy->omitted);
    put_number(out, "sessions_missing_nodes", busy->missing_nodes);
    buf_append_string(out, ",\n\"sessions\":[");
    for (size_t i = 0; i < busy->count; i++) {
        const struct busy_session *item = &busy->items[i];
        const Cairn__SessionActivity *session = item->activity;
        begin_item(out, i == 0, session->pid);
        put_number(out, "node", (session->pid - 1) / SQL_PIDS_PER_NODE + 1);
        put_string(out, "user", session->user);
        put_string(out, "database", session->database);
        put_string(out, "state", session->state);
        put_string(out, "query", session->query);
        /* Truncation also drops the bytes of a split character. */
        put_truth(out, "truncated", strlen(session->query) + 3 >= SQL_ACTIVITY_QUERY_BYTES);
        put_number(out, "elapsed_us", item->elapsed_us);
        put_truth(out, "awaits_lock", strcmp(session->wait_event_type, "Lock") == 0);
        buf_append_string(out, ",\"blockers\":[");
        for (size_t k = 0; k < item->blocker_count; k++)
            buf_printf(out, "%s%" PRIu32, k > 0 ? "," : "", item->blockers[k]);
        buf_append_string(out, "]}");
    }
    buf_append_byte(out, ']');
}

/* ---- the document --------------------------------------------------------------------------- */

static void put_beginning(struct buf *out, struct cluster_json *json) {
    const struct cluster_picture *picture = json->picture;
    json->comparison =
        (struct feed_comparison){.feed = json->feed, .before = json->before, .now = picture};
    if (json->before) feed_compare_nodes(&json->comparison);
    buf_printf(out, "{\"node\":%" PRIu64, picture->node_id);
    put_number(out, "time_ms", picture->wall_ns / NS_PER_MS);
    put_number(out, "refresh_ms", json->refresh_ms);
    put_number(out, "may_fail", census_may_fail(picture->census));
    buf_append_string(out, ",\n\"nodes\":[");
    for (size_t i = 0; i < picture->node_count; i++)
        put_node(out, picture, &picture->nodes[i]);
    buf_append_string(out, "],\n\"ranges\":[");
    if (picture->census->clock) put_range(out, json, picture->census->clock);
}

/* Whether keys are missing before the range at this place; at range_count, after the last. */
static bool has_gap_before(const struct census *census, size_t at) {
    if (at == 0) return census->range_count == 0 || census->ranges[0]->start.len > 0;
    struct slice end = census->ranges[at - 1]->end;
    if (end.len == 0) return false;
    return at == census->range_count || slice_compare(end, census->ranges[at]->start) < 0;
}

static void put_end(struct buf *out, const struct cluster_json *json) {
    const struct feed_event *event;
    const struct top_statements *top = json->statements;
    buf_append_byte(out, ']');
    if (top) put_statements(out, "statements", top->by_total, top->count);
    if (top) put_statements(out, "slowest", top->by_slowest_call, top->count);
    if (json->sessions) put_sessions(out, json->sessions);
    buf_printf(out, ",\n\"gaps\":%zu,\n\"events\":[", json->gaps);
    for (size_t age = 0; (event = cluster_feed_at(json->feed, age)); age++)
        put_event(out, event, age == 0);
    buf_append_string(out, "]}\n");
}

bool cluster_json_continue(struct cluster_json *json, struct buf *out) {
    const struct census *census = json->picture->census;
    if (json->ranges_written == 0) put_beginning(out, json);
    for (size_t count = 0, key_bytes = 0; json->ranges_written < census->range_count; count++) {
        if (count == PART_RANGES || key_bytes >= PART_KEY_BYTES) return false;
        json->gaps += has_gap_before(census, json->ranges_written);
        const struct census_range *range = census->ranges[json->ranges_written++];
        put_range(out, json, range);
        key_bytes += range->start.len + range->end.len;
    }
    json->gaps += has_gap_before(census, census->range_count);
    put_end(out, json);
    return true;
}
