/* sitting_film.c - a sitting as lines of JSON, an event each. Telling changes nothing. */
#include <inttypes.h>
#include <stdarg.h>

#include "cli_key.h"
#include "harness.h"
#include "json_string.h"
#include "sitting.h"

enum { ENTRIES_SHOWN = 6, CLIENT_MACHINE = NODES + 1 };

static const struct {
    const char *name, *text;
} promises[PROMISE_COUNT] = {
    [PROMISE_KEPT] = {"KEPT", ""},
    [PROMISE_DURABLE] = {"DURABLE", "What the log has called synced survives every crash."},
    [PROMISE_ONE_LEADER] = {"ONE_LEADER", "A term has at most one leader."},
    [PROMISE_COMMITTED_STAYS] = {"COMMITTED_STAYS",
                                 "Every later leader has an entry that was committed, and no node "
                                 "commits another one in its place."},
    [PROMISE_EPOCHS] = {"EPOCHS", "Two descriptors with the same epoch share no key, or are the "
                                  "same: the epoch is all that tells a node which one is newer."},
    [PROMISE_SERIALIZABLE] = {"SERIALIZABLE",
                              "The transactions that commit seem to run one at a time, each "
                              "between its beginning and its answer. The others leave no trace."},
    [PROMISE_RUNS] = {"RUNS", "A node with a sound disk starts, and goes on running."},
    [PROMISE_ANSWERS] = {"ANSWERS", "When all faults are mended, every statement gets its answer."},
    [PROMISE_OWN_ASSERTION] = {"OWN_ASSERTION", "No node crashes, and no assertion fails."},
    [PROMISE_RETURNS] = {"OWN_ASSERTION", "Every function returns."}};

int film_node(uint64_t machine) { return (int)(machine > CLIENT_MACHINE ? machine - 1 : machine); }

static int count_nodes(const struct script *script) {
    int nodes = NODES;
    for (size_t i = 0; i < script->count; i++)
        nodes += script->moves[i].kind == MOVE_JOIN && nodes < NODES + JOINERS_MAX;
    return nodes;
}

static int lane_of(const struct sitting *sitting, uint64_t machine) {
    return machine == CLIENT_MACHINE ? count_nodes(sitting->script) + 1 : film_node(machine);
}

const char *film_group(uint64_t group) {
    static char text[32];
    snprintf(text, sizeof(text), "range %" PRIu64, group);
    return group == RANGE_ID_CLOCK ? "the clock's group" : text;
}

struct replica *film_replica(const struct sitting *sitting, uint64_t machine, uint64_t group) {
    const struct sim_cluster *cluster = &sitting->chaos.cluster;
    if (machine > cluster->last_machine) return NULL;
    const struct ranges *ranges = sim_cluster_ranges(cluster, machine);
    return ranges ? ranges_find_replica(ranges, group) : NULL;
}

uint64_t film_range_of(const struct sitting *sitting, int row) {
    const struct sim_cluster *cluster = &sitting->chaos.cluster;
    const struct local_range *range = NULL;
    struct buf key = BUF_INIT;
    char text[32];
    snprintf(text, sizeof(text), TABLE_KEY "%c'", letter_of(row));
    assert_ok(cli_key_parse(text, &key, NULL), NULL);
    for (uint64_t machine = 1; machine <= cluster->last_machine && !range; machine++) {
        const struct ranges *ranges = sim_cluster_ranges(cluster, machine);
        if (ranges) range = ranges_find_key(ranges, buf_slice(&key));
    }
    buf_deinit(&key);
    return range ? range->id : 0;
}

static void put_text(FILE *film, const char *name, const char *text) {
    struct buf quoted = BUF_INIT;
    json_string_append(&quoted, slice_of_string(text));
    for (size_t i = 0; i < quoted.len; i++)
        if (quoted.data[i] > '~') quoted.data[i] = ' '; /* keys need not be UTF-8 */
    fprintf(film, "\"%s\":%.*s,", name, (int)quoted.len, (const char *)quoted.data);
    buf_deinit(&quoted);
}

static void put_node(const struct sitting *sitting, uint64_t machine, uint64_t group) {
    const struct replica *replica = film_replica(sitting, machine, group);
    bool up = machine <= sitting->chaos.cluster.last_machine && sim_is_up(sitting->sim, machine);
    struct raft_status status = replica ? replica_raft_status(replica) : (struct raft_status){0};
    uint64_t start = replica ? status.first_index - 1 : 0;
    /* What is left out is drawn as applied. */
    while (start < status.applied && start + ENTRIES_SHOWN < status.last_index)
        start++;
    fputc('{', sitting->film);
    put_text(sitting->film, "role", replica ? raft_role_name(status.role) : "without a replica");
    fprintf(sitting->film,
            "\"up\":%s,\"term\":%" PRIu64 ",\"vote\":%" PRIu64 ",\"commit\":%" PRIu64
            ",\"durable\":%" PRIu64 ",\"start\":%" PRIu64 ",\"log\":[",
            up ? "true" : "false", status.term, status.vote, status.commit, status.persisted,
            start);
    struct raft_entry entry;
    for (uint64_t i = start + 1; replica && raft_entry_at(replica_raft(replica), i, &entry); i++)
        fprintf(sitting->film, "%s[%" PRIu64 ",0]", i > start + 1 ? "," : "", entry.term);
    fputs("]}", sitting->film);
}

void film_tell(struct sitting *sitting, struct shot shot, const char *format, ...) {
    char says[1024];
    va_list values;
    FILE *film = sitting->film;
    uint64_t group = sitting->focus != 0 ? sitting->focus : film_range_of(sitting, 0);
    va_start(values, format);
    vsnprintf(says, sizeof(says), format, values);
    va_end(values);
    fputc('{', film);
    put_text(film, "kind", shot.kind);
    put_text(film, "word", shot.word);
    put_text(film, "says", says);
    if (shot.other != 0) fprintf(film, "\"ways\":[%d],", lane_of(sitting, shot.other));
    fprintf(film, "\"node\":%d,\"at_ns\":%" PRIu64 ",\"took_ns\":%" PRIu64 ",\"nodes\":[",
            lane_of(sitting, shot.machine), sim_now_ns(sitting->sim), shot.took_ns);
    for (int node = 1; node <= count_nodes(sitting->script); node++) {
        if (node > 1) fputc(',', film);
        put_node(sitting, (uint64_t)(node > NODES ? node + 1 : node), group);
    }
    fputs("]}\n", film);
    fflush(film);
}

void film_end(FILE *film, const struct script *script, enum promise broken, uint64_t group,
              const char *says) {
    fputc('{', film);
    put_text(film, "broken", promises[broken].name);
    put_text(film, "promise", promises[broken].text);
    put_text(film, "says", says);
    fprintf(film,
            "\"seed\":%" PRIu64 ",\"moves\":%zu,\"group\":%" PRIu64
            ",\"client\":true,\"nodes\":%d,\"node\":%d}\n",
            script->seed, script->count, group, count_nodes(script), count_nodes(script) + 1);
    fflush(film);
}
