/* node.c - chapter 06's node: a prompt on a simulated cluster.
 *
 *     node [--seed=N] [--nodes=N] [--log=LEVEL] [--stale-reads]
 *     node --film=FILE [--seed=N] [--nodes=N]    plays the lines of its input (none: some of
 *                                                chance), for exercises/tool/films/film.py
 *     node --race=real|sim [--seed=N]            a hundred runs of race.h, and no prompt
 *
 * A seed and the lines typed are a history: `replay` has it again, or another one of the same
 * lines. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "line_editor.h"
#include "mem.h"
#include "prompt.h"
#include "race.h"
#include "sim_history.h"

enum {
    SEED_DEFAULT = 1,
    NODES_DEFAULT = 3,
    WORDS_MAX = 6,
    LINES_DRAWN = 40,
    LINES_FILMED = 12,
    SEARCH_MAX = 1000000
};

struct node {
    struct sim_history history; /* the lines that changed something */
    enum log_level level;
    struct sim_lab *lab;
    struct buf out; /* what the lab tells, printed after each command */
    char shown[32];
};

static void open_lab(struct node *node) {
    struct sim_lab_options options = {.seed = node->history.seed,
                                      .nodes = node->history.nodes,
                                      .stale_reads = node->history.stale_reads,
                                      .level = node->level,
                                      .out = &node->out};
    sim_lab_free(node->lab);
    buf_clear(&node->out); /* last words of nodes */
    node->lab = sim_lab_new(&options);
}

/* A whole number, and nothing behind it. */
static bool parse_number(const char *text, uint64_t min, uint64_t max, uint64_t *out) {
    char *end;
    *out = strtoull(text, &end, 10);
    return *text >= '0' && *text <= '9' && *end == '\0' && *out >= min && *out <= max;
}

/* ---- commands about the history ------------------------------------------------------------- */

/* The history so far in a new cluster, each command before what it led to. */
static void repeat_history(struct node *node) {
    open_lab(node);
    for (size_t i = 0; i < node->history.count; i++) {
        struct error error;
        buf_printf(&node->out, "> %s\n", node->history.lines[i]);
        /* Under another seed there may be no leader where there was one. */
        if (sim_history_do(node->lab, node->history.lines[i], &error) != STATUS_OK)
            buf_printf(&node->out, "%s\n", error.message);
    }
}

static void do_replay(struct node *node, uint64_t seed) {
    uint64_t before = sim_lab_hash(node->lab);
    bool same_seed = seed == node->history.seed;
    node->history.seed = seed;
    repeat_history(node);
    uint64_t after = sim_lab_hash(node->lab);
    if (same_seed) buf_clear(&node->out); /* nothing that was not seen before */
    buf_printf(&node->out, "%s: hash %016" PRIx64 ", before %016" PRIx64 "\n",
               before == after ? "the same history" : "another history", after, before);
}

/* As a film, which the exercises' tool draws. */
static void tell_film(struct node *node) {
    const struct sim_history *history = &node->history;
    buf_printf(&node->out, "to draw it: make timeline CH=06 SEED=%" PRIu64, history->seed);
    if (history->nodes != NODES_DEFAULT) buf_printf(&node->out, " NODES=%" PRIu64, history->nodes);
    if (history->stale_reads) buf_append_string(&node->out, " ARGS=--stale-reads");
    for (size_t i = 0; i < history->count; i++)
        buf_printf(&node->out, "%s%s", i > 0 ? "; " : " STORY=\"", history->lines[i]);
    buf_append_string(&node->out, "\"\n");
}

/* Histories of chance, under the seeds that follow, until one fails. */
static void do_search(struct node *node, uint64_t tries) {
    struct sim_history *history = &node->history;
    for (uint64_t i = 0; i < tries; i++) {
        sim_history_deinit(history);
        history->seed++;
        sim_history_draw(history, LINES_DRAWN);
        history->verdict = sim_history_play(history, NULL, history->count, NULL);
        if (history->verdict == SIM_LAB_RIGHT) continue;
        repeat_history(node);
        buf_clear(&node->out);
        buf_printf(&node->out, "seed %" PRIu64 " fails, after %zu commands:\n", history->seed,
                   history->count);
        sim_lab_check(node->lab);
        tell_film(node);
        sim_history_add(history, "check");
        return;
    }
    sim_history_deinit(history);
    open_lab(node);
    buf_printf(&node->out, "%" PRIu64 " histories, and none of them fails\n", tries);
}

static void do_shrink(struct node *node, uint64_t number) {
    (void)number;
    struct sim_history *history = &node->history;
    struct buf end = BUF_INIT;
    if (history->count > 0 && strcmp(history->lines[history->count - 1], "check") == 0)
        mem_free(history->lines[--history->count]); /* there is one at the end of any */
    size_t before = history->count;
    history->verdict = sim_history_play(history, NULL, history->count, NULL);
    if (history->verdict == SIM_LAB_RIGHT) {
        buf_append_string(&node->out,
                          "the check finds nothing wrong: there is nothing to shrink\n");
        return;
    }
    uint64_t plays = sim_history_shrink(history);
    buf_printf(&node->out, "%zu of %zu commands are left, after %" PRIu64 " shorter histories\n",
               history->count, before, plays);
    tell_film(node);
    buf_swap(&end, &node->out);
    sim_history_add(history, "check");
    repeat_history(node);
    buf_append_slice(&node->out, buf_slice(&end));
    buf_deinit(&end);
}

/* ---- the prompt ----------------------------------------------------------------------------- */

static void do_status(struct node *node, uint64_t number) {
    (void)number;
    sim_lab_status(node->lab);
}

static void do_why(struct node *node, uint64_t number) {
    (void)number;
    sim_lab_why(node->lab);
}

static void do_help(struct node *node, uint64_t number);

/* What a prompt adds to the commands that make a history. */
static const struct node_command {
    const char *name;
    uint64_t number_min, number_max; /* max 0: it takes none */
    void (*run)(struct node *node, uint64_t number);
    const char *usage;
} node_commands[] = {
    {"status", 0, 0, do_status,
     "status               show the leader, the log indexes and the trace hash"},
    {"why", 0, 0, do_why,
     "why                  show the nodes' latest decisions, such as votes, with reasons"},
    {"replay", 0, UINT64_MAX, do_replay,
     "replay [SEED]        rerun the commands with the same seed or another"},
    {"search", 1, SEARCH_MAX, do_search,
     "search COUNT         run random histories until one fails the check"},
    {"shrink", 0, 0, do_shrink,
     "shrink               remove commands while the check fails in the same way"},
    {"help", 0, 0, do_help, "help                 quit"},
};

static void do_help(struct node *node, uint64_t number) {
    (void)number;
    buf_append_string(
        &node->out, "A simulated cluster and a client. Time advances only while a command runs.\n");
    sim_history_help(&node->out);
    for (size_t i = 0; i < ARRAY_LEN(node_commands); i++)
        buf_printf(&node->out, "%s\n", node_commands[i].usage);
}

static enum status run_node_command(struct node *node, const struct node_command *command,
                                    const struct slice *words, size_t count, struct error *error) {
    uint64_t number = node->history.seed;
    char text[24] = "";
    if (count > 2 || (count == 2 && command->number_max == 0) ||
        (count == 1 && command->number_min > 0))
        return error_set(error, STATUS_INVALID, "usage: %s", command->usage);
    if (count == 2 && (words[1].len >= sizeof(text) ||
                       !parse_number(slice_print(words[1], text, sizeof(text)), command->number_min,
                                     command->number_max, &number)))
        return error_set(error, STATUS_INVALID, "a number from %" PRIu64 " to %" PRIu64 ", please",
                         command->number_min, command->number_max);
    command->run(node, number);
    return STATUS_OK;
}

static enum status do_line(struct node *node, const char *line, const struct slice *words,
                           size_t count, struct error *error) {
    for (size_t i = 0; i < ARRAY_LEN(node_commands); i++)
        if (slice_equal(slice_of_string(node_commands[i].name), words[0]))
            return run_node_command(node, &node_commands[i], words, count, error);
    TRY(sim_history_do(node->lab, line, error));
    char *copy = mem_dup(line, strlen(line) + 1);
    copy[strcspn(copy, "\n")] = '\0';
    sim_history_add(&node->history, copy);
    mem_free(copy);
    return STATUS_OK;
}

static void show_time(struct node *node) {
    snprintf(node->shown, sizeof(node->shown), "%" PRIu64 "s> ",
             sim_lab_time_ns(node->lab) / NS_PER_S);
}

static bool on_line(void *arg, const char *line) {
    struct node *node = arg;
    struct slice words[WORDS_MAX];
    struct buf storage = BUF_INIT;
    struct error error;
    size_t count;
    enum status status = prompt_split(line, &storage, words, WORDS_MAX, &count, &error);
    bool quit = status == STATUS_OK && count == 1 && slice_equal(words[0], SLICE_LITERAL("quit"));
    if (status == STATUS_OK && count > 0 && !quit)
        status = do_line(node, line, words, count, &error);
    prompt_print(&node->out);
    if (status != STATUS_OK) printf("%s: %s\n", status_name(status), error.message);
    show_time(node);
    buf_deinit(&storage);
    return !quit;
}

/* ---- a film --------------------------------------------------------------------------------- */

static bool add_line(void *arg, const char *line) {
    sim_history_add(arg, line);
    return true;
}

static int make_film(struct node *node, const char *path) {
    struct buf film = BUF_INIT;
    prompt_lines("", add_line, &node->history);
    if (node->history.count == 0) sim_history_draw(&node->history, LINES_FILMED);
    sim_history_play(&node->history, NULL, node->history.count, &film);
    FILE *file = fopen(path, "w");
    bool written = file && fwrite(film.data, 1, film.len, file) == film.len;
    written = file && fclose(file) == 0 && written;
    if (!written) perror(path);
    buf_deinit(&film);
    return written ? 0 : 1;
}

/* ---- main ----------------------------------------------------------------------------------- */

static int usage(FILE *out, int exit_status) {
    fprintf(
        out,
        "usage: node [--seed=N] [--nodes=N] [--log=LEVEL] [--stale-reads] [--race=KIND] "
        "[--film=FILE]\n"
        "  --seed=%-7d determines all latencies and timeouts\n"
        "  --nodes=%-6d the number of nodes, at most %d\n"
        "  --log=error    what the nodes' logs show: debug, info, warn or error\n"
        "  --stale-reads  plants a bug: every node answers reads from its own copy\n"
        "  --race=KIND    runs one small program a hundred times, on a real machine or a sim\n"
        "  --film=FILE    runs the commands on its input and records a trace for make timeline\n",
        SEED_DEFAULT, NODES_DEFAULT, SIM_LAB_NODES_MAX);
    return exit_status;
}

static bool parse_flag(struct node *node, const char *flag) {
    if (strncmp(flag, "--seed=", 7) == 0)
        return parse_number(flag + 7, 0, UINT64_MAX, &node->history.seed);
    if (strncmp(flag, "--nodes=", 8) == 0)
        return parse_number(flag + 8, 1, SIM_LAB_NODES_MAX, &node->history.nodes);
    return strncmp(flag, "--log=", 6) == 0 && log_level_parse(flag + 6, &node->level);
}

int main(int argc, char **argv) {
    struct node node = {.history = {.seed = SEED_DEFAULT, .nodes = NODES_DEFAULT},
                        .level = LOG_ERROR};
    const char *race = NULL, *film = NULL;
    int exit_status = 0;
    for (int i = 1; i < argc; i++) {
        if (strcmp(argv[i], "--help") == 0) return usage(stdout, 0);
        if (strcmp(argv[i], "--race=real") == 0 || strcmp(argv[i], "--race=sim") == 0)
            race = argv[i] + strlen("--race=");
        else if (strncmp(argv[i], "--film=", 7) == 0)
            film = argv[i] + strlen("--film=");
        else if (strcmp(argv[i], "--stale-reads") == 0)
            node.history.stale_reads = true;
        else if (!parse_flag(&node, argv[i]))
            return usage(stderr, 2);
    }
    if (race) {
        race_repeat(node.history.seed, strcmp(race, "sim") == 0);
    } else if (film) {
        exit_status = make_film(&node, film);
    } else {
        open_lab(&node);
        show_time(&node);
        line_editor_greet("run 2s");
        prompt_lines(node.shown, on_line, &node);
        sim_lab_free(node.lab);
    }
    buf_deinit(&node.out);
    sim_history_deinit(&node.history);
    return exit_status;
}
