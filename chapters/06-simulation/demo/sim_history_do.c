/* sim_history_do.c - the commands that change the cluster, or let time pass, and the words they
 * take. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mem.h"
#include "prompt.h"
#include "sim_history.h"

enum { MAX_WORDS = 6, SECONDS_MAX = 3600, FILL_MAX = 5000 };

/* ---- words ---------------------------------------------------------------------------------- */

static enum status parse_number(struct slice word, uint64_t min, uint64_t max, uint64_t *out,
                                struct error *error) {
    char text[24] = "", *end = text;
    if (word.len < sizeof(text)) *out = strtoull(slice_print(word, text, sizeof(text)), &end, 10);
    if (end == text || *end != '\0' || *out < min || *out > max)
        return error_set(error, STATUS_INVALID, "a number from %" PRIu64 " to %" PRIu64 ", please",
                         min, max);
    return STATUS_OK;
}

/* "2", or "leader" */
static enum status parse_node(const struct sim_lab *lab, struct slice word, uint64_t *out,
                              struct error *error) {
    if (!slice_equal(word, SLICE_LITERAL("leader")))
        return parse_number(word, 1, sim_lab_nodes(lab), out, error);
    *out = sim_lab_leader(lab);
    if (*out == 0) return error_set(error, STATUS_INVALID, "there is no leader");
    return STATUS_OK;
}

/* "10s", "250ms" */
static enum status parse_duration(struct slice word, uint64_t *out_ns, struct error *error) {
    char text[24] = "", *end = text;
    double number = 0;
    if (word.len < sizeof(text)) number = strtod(slice_print(word, text, sizeof(text)), &end);
    double unit = strcmp(end, "s") == 0    ? (double)NS_PER_S
                  : strcmp(end, "ms") == 0 ? (double)NS_PER_MS
                                           : 0;
    if (end == text || !(number > 0) || unit == 0 || number * unit > SECONDS_MAX * 1e9)
        return error_set(error, STATUS_INVALID, "expected a duration such as 10s, up to an hour");
    *out_ns = (uint64_t)(number * unit);
    return STATUS_OK;
}

/* ---- commands ------------------------------------------------------------------------------- */

static enum status do_run(struct sim_lab *lab, const struct slice *words, size_t count,
                          struct error *error) {
    uint64_t duration_ns = 0;
    (void)count;
    TRY(parse_duration(words[1], &duration_ns, error));
    sim_lab_run(lab, duration_ns);
    return STATUS_OK;
}

static enum status do_put(struct sim_lab *lab, const struct slice *words, size_t count,
                          struct error *error) {
    (void)count, (void)error;
    sim_lab_put(lab, words[1], words[2]);
    return STATUS_OK;
}

static enum status do_get(struct sim_lab *lab, const struct slice *words, size_t count,
                          struct error *error) {
    (void)count, (void)error;
    sim_lab_get(lab, words[1]);
    return STATUS_OK;
}

static enum status do_fill(struct sim_lab *lab, const struct slice *words, size_t count,
                           struct error *error) {
    uint64_t puts = 0;
    (void)count;
    TRY(parse_number(words[1], 1, FILL_MAX, &puts, error));
    sim_lab_fill(lab, puts);
    return STATUS_OK;
}

static enum status do_check(struct sim_lab *lab, const struct slice *words, size_t count,
                            struct error *error) {
    (void)words, (void)count, (void)error;
    sim_lab_check(lab);
    return STATUS_OK;
}

/* One node: from both others. */
static enum status do_cut(struct sim_lab *lab, const struct slice *words, size_t count,
                          struct error *error) {
    uint64_t node = 0, other = 0;
    TRY(parse_node(lab, words[1], &node, error));
    if (count == 3) TRY(parse_node(lab, words[2], &other, error));
    if (node == other) return error_set(error, STATUS_INVALID, "a node always reaches itself");
    sim_lab_cut(lab, node, other);
    return STATUS_OK;
}

static enum status do_heal(struct sim_lab *lab, const struct slice *words, size_t count,
                           struct error *error) {
    (void)words, (void)count, (void)error;
    sim_lab_heal(lab);
    return STATUS_OK;
}

static enum status for_each_node(struct sim_lab *lab, const struct slice *words, size_t count,
                                 void (*change)(struct sim_lab *lab, uint64_t node),
                                 struct error *error) {
    uint64_t nodes[MAX_WORDS];
    for (size_t i = 1; i < count; i++)
        TRY(parse_node(lab, words[i], &nodes[i], error));
    for (size_t i = 1; i < count; i++)
        change(lab, nodes[i]);
    return STATUS_OK;
}

static enum status do_crash(struct sim_lab *lab, const struct slice *words, size_t count,
                            struct error *error) {
    return for_each_node(lab, words, count, sim_lab_crash, error);
}

static enum status do_start(struct sim_lab *lab, const struct slice *words, size_t count,
                            struct error *error) {
    return for_each_node(lab, words, count, sim_lab_start, error);
}

static enum status do_lie(struct sim_lab *lab, const struct slice *words, size_t count,
                          struct error *error) {
    return for_each_node(lab, words, count, sim_lab_lie, error);
}

static enum status do_stall(struct sim_lab *lab, const struct slice *words, size_t count,
                            struct error *error) {
    return for_each_node(lab, words, count, sim_lab_stall, error);
}

static enum status do_deafen(struct sim_lab *lab, const struct slice *words, size_t count,
                             struct error *error) {
    return for_each_node(lab, words, count, sim_lab_deafen, error);
}

/* What changes the cluster, or lets time pass: the history is made of these. */
struct command {
    const char *name;
    size_t words_min, words_max; /* its name included */
    enum status (*run)(struct sim_lab *lab, const struct slice *words, size_t count,
                       struct error *error);
    const char *usage;
};

static const struct command commands[] = {
    {"run", 2, 2, do_run, "run 10s              advance time (or 250ms)"},
    {"put", 3, 3, do_put, "put KEY VALUE        through a client that finds the leader"},
    {"get", 2, 2, do_get, "get KEY"},
    {"fill", 2, 2, do_fill, "fill COUNT           start COUNT puts, one per millisecond"},
    {"check", 1, 1, do_check, "check                check durability and linearizability"},
    {"cut", 2, 3, do_cut, "cut NODE [NODE]      partition two nodes, or one from all others"},
    {"deafen", 2, MAX_WORDS, do_deafen,
     "deafen NODE...       block what other nodes send to it, but not what it sends"},
    {"stall", 2, MAX_WORDS, do_stall, "stall NODE...        make its disk stop finishing syncs"},
    {"heal", 1, 1, do_heal, "heal                 end all partitions and stalls"},
    {"crash", 2, MAX_WORDS, do_crash, "crash NODE...        cut the power: unsynced data is lost"},
    {"start", 2, MAX_WORDS, do_start, "start NODE..."},
    {"lie", 2, MAX_WORDS, do_lie,
     "lie NODE...          make its disk acknowledge syncs too early, until the power fails"},
};

static const struct command *find_command(struct slice word) {
    for (size_t i = 0; i < ARRAY_LEN(commands); i++)
        if (slice_equal(slice_of_string(commands[i].name), word)) return &commands[i];
    return NULL;
}

void sim_history_help(struct buf *out) {
    for (size_t i = 0; i < ARRAY_LEN(commands); i++)
        buf_printf(out, "%s\n", commands[i].usage);
    buf_append_string(out, "A NODE is its number, or leader.\n");
}

static enum status run_command(struct sim_lab *lab, const struct slice *words, size_t count,
                               struct error *error) {
    const struct command *command = find_command(words[0]);
    if (!command) return error_set(error, STATUS_INVALID, "no such command; try help");
    if (count < command->words_min || count > command->words_max)
        return error_set(error, STATUS_INVALID, "usage: %s", command->usage);
    return command->run(lab, words, count, error);
}

enum status sim_history_do(struct sim_lab *lab, const char *line, struct error *error) {
    struct slice words[MAX_WORDS];
    struct buf storage = BUF_INIT;
    size_t count = 0;
    enum status status = prompt_split(line, &storage, words, MAX_WORDS, &count, error);
    if (status == STATUS_OK && count > 0) status = run_command(lab, words, count, error);
    buf_deinit(&storage);
    return status;
}
