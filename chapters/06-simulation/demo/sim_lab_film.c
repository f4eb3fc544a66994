/* sim_lab_film.c - what happens to the cluster, as lines that exercises/tool/films/film.py draws:
 * it says what stands in them. Each event has a lane, a node's or that of the client, which is the
 * last, and a sentence. Watching changes nothing. */
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "json_string.h"
#include "sim_lab_internal.h"

/* Of a log only so many entries are shown: the last ones, and all that are not committed. */
enum { ENTRIES_SHOWN = 12 };

uint64_t lab_client_lane(const struct sim_lab *lab) { return lab->node_count + 1; }

static void write_text(struct buf *film, const char *name, struct slice text) {
    buf_printf(film, "\"%s\":", name);
    json_string_append(film, text);
}

static void write_log(const struct raft *raft, const struct raft_status *status, struct buf *film) {
    uint64_t start = status->first_index - 1, shown = start + ENTRIES_SHOWN;
    if (status->last_index > shown) start = status->last_index - ENTRIES_SHOWN;
    if (start > status->commit) start = status->commit;
    buf_printf(film, "\"start\":%" PRIu64 ",\"log\":[", start);
    for (uint64_t index = start + 1; index <= status->last_index; index++) {
        struct raft_entry entry = {0};
        bool there = raft_entry_at(raft, index, &entry);
        assert(there);
        (void)there;
        buf_printf(film, "%s[%" PRIu64 ",0]", index > start + 1 ? "," : "", entry.term);
    }
    buf_append_string(film, "]}");
}

/* Of a node without power nobody sees what is on its disk. */
static void write_node(const struct sim_lab *lab, uint64_t id, struct buf *film) {
    struct group_node *node = sim_is_up(lab->sim, id) ? sim_node(lab->sim, id) : NULL;
    struct replica *replica = node ? group_node_replica(node) : NULL;
    struct raft_status status = {0};
    if (replica) status = replica_raft_status(replica);
    buf_printf(film,
               "{\"up\":%s,\"role\":\"%s\",\"term\":%" PRIu64 ",\"vote\":%" PRIu64
               ",\"commit\":%" PRIu64 ",\"durable\":%" PRIu64 ",",
               node ? "true" : "false", replica ? raft_role_name(status.role) : "off", status.term,
               status.vote, status.commit, status.persisted);
    if (replica)
        write_log(replica_raft(replica), &status, film);
    else
        buf_append_string(film, "\"start\":0,\"log\":[]}");
}

void lab_film(struct sim_lab *lab, struct lab_event event, const char *format, ...) {
    char says[256];
    va_list values;
    if (!lab->film) return;
    va_start(values, format);
    vsnprintf(says, sizeof(says), format, values);
    va_end(values);
    buf_printf(lab->film, "{\"kind\":\"%s\",\"node\":%" PRIu64 ",\"at_ns\":%" PRIu64 ",\"ways\":[",
               event.kind, event.lane, sim_lab_time_ns(lab));
    const char *before = "";
    for (uint64_t lane = 1; lane <= lab_client_lane(lab); lane++) {
        if (!(event.others >> lane & 1)) continue;
        buf_printf(lab->film, "%s%" PRIu64, before, lane);
        before = ",";
    }
    buf_append_string(lab->film, "],");
    write_text(lab->film, "says", slice_of_string(says));
    buf_append_string(lab->film, ",\"nodes\":[");
    for (uint64_t id = 1; id <= lab->node_count; id++) {
        if (id > 1) buf_append_byte(lab->film, ',');
        write_node(lab, id, lab->film);
    }
    buf_append_string(lab->film, "]}\n");
}

void sim_lab_film_end(struct sim_lab *lab, enum sim_lab_verdict verdict) {
    static const char *const names[] = {"KEPT", "LOST", "WRONG", "UNKNOWN"};
    static const char *const promises[] = {
        "", "An acknowledged write persists until a later write replaces it.",
        "The history of each key is linearizable.",
        "In the end the cluster responds, and its history can be checked."};
    if (!lab->film) return;
    buf_printf(lab->film,
               "{\"seed\":%" PRIu64 ",\"nodes\":%" PRIu64 ",\"client\":true,\"broken\":\"%s\","
               "\"promise\":\"%s\",\"node\":%" PRIu64 ",",
               lab->seed, lab->node_count, names[verdict], promises[verdict], lab_client_lane(lab));
    write_text(lab->film, "says", buf_slice(&lab->complaint));
    buf_append_string(lab->film, "}\n");
}
