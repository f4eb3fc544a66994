/* sim_history.c - plays histories, draws them by chance, and makes them short. */
#include "sim_history.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mem.h"
#include "shrink.h"

void sim_history_add(struct sim_history *history, const char *line) {
    MEM_GROW(history->lines, history->count, history->capacity);
    history->lines[history->count++] = mem_strdup(line);
}

void sim_history_deinit(struct sim_history *history) {
    for (size_t i = 0; i < history->count; i++)
        mem_free(history->lines[i]);
    mem_free(history->lines);
    *history = (struct sim_history){
        .seed = history->seed, .nodes = history->nodes, .stale_reads = history->stale_reads};
}

/* ---- of chance ------------------------------------------------------------------------------ */

enum { KEYS = 3, PAUSE_MAX = 15 };

/* Pauses are tenths of a second: an election takes a few of them. */
static void draw_line(struct prng *prng, uint64_t nodes, uint64_t value, char *line, size_t size) {
    static const char *const faults[] = {"cut leader", "crash leader", "heal"};
    char key = (char)('a' + prng_below(prng, KEYS));
    uint64_t dice = prng_below(prng, 100), node = prng_between(prng, 1, nodes);
    if (dice < 30)
        snprintf(line, size, "run %" PRIu64 "00ms", prng_between(prng, 1, PAUSE_MAX));
    else if (dice < 55)
        snprintf(line, size, "put %c %" PRIu64, key, value);
    else if (dice < 75)
        snprintf(line, size, "get %c", key);
    else if (dice < 90)
        snprintf(line, size, "%s", faults[prng_below(prng, ARRAY_LEN(faults))]);
    else
        snprintf(line, size, "%s %" PRIu64,
                 dice < 93   ? "cut"
                 : dice < 95 ? "crash"
                             : "start",
                 node);
}

void sim_history_draw(struct sim_history *history, uint64_t count) {
    struct prng prng;
    char line[64];
    prng_seed(&prng, history->seed);
    sim_history_add(history, "run 1s");
    for (uint64_t i = 1; i <= count; i++) {
        draw_line(&prng, history->nodes, i, line, sizeof(line));
        sim_history_add(history, line);
    }
    sim_history_add(history, "heal");
    for (uint64_t node = 1; node <= history->nodes; node++) {
        snprintf(line, sizeof(line), "start %" PRIu64, node);
        sim_history_add(history, line);
    }
    sim_history_add(history, "run 3s");
}

/* ---- again ---------------------------------------------------------------------------------- */

enum sim_lab_verdict sim_history_play(const struct sim_history *history, const size_t *choices,
                                      size_t count, struct buf *film) {
    struct buf out = BUF_INIT;
    struct sim_lab_options options = {.seed = history->seed,
                                      .nodes = history->nodes,
                                      .stale_reads = history->stale_reads,
                                      .level = LOG_ERROR,
                                      .out = &out,
                                      .film = film};
    struct sim_lab *lab = sim_lab_new(&options);
    for (size_t i = 0; i < count; i++) {
        struct error error;
        enum status status = sim_history_do(lab, history->lines[choices ? choices[i] : i], &error);
        (void)status; /* invariant 2 */
    }
    enum sim_lab_verdict verdict = sim_lab_check(lab);
    sim_lab_film_end(lab, verdict);
    sim_lab_free(lab);
    buf_deinit(&out);
    return verdict;
}

bool sim_history_fails(void *arg, const size_t *choices, size_t count) {
    const struct sim_history *history = arg;
    return sim_history_play(history, choices, count, NULL) == history->verdict;
}

/* ---- shorter -------------------------------------------------------------------------------- */

/* "crash 1 2" becomes "crash 1" and "crash 2", of which one may go. */
static void take_apart(struct sim_history *history) {
    struct sim_history apart = *history;
    apart.lines = NULL;
    apart.count = apart.capacity = 0;
    for (size_t i = 0; i < history->count; i++) {
        const char *line = history->lines[i], *node = line + strcspn(line, " ");
        int command = (int)(node - line);
        bool many = strncmp(line, "crash ", 6) == 0 || strncmp(line, "start ", 6) == 0 ||
                    strncmp(line, "lie ", 4) == 0;
        if (!many) sim_history_add(&apart, line);
        for (node += strspn(node, " "); many && *node; node += strspn(node, " ")) {
            char each[64];
            int len = (int)strcspn(node, " ");
            snprintf(each, sizeof(each), "%.*s %.*s", command, line, len, node);
            sim_history_add(&apart, each);
            node += len;
        }
    }
    sim_history_deinit(history);
    *history = apart;
}

/* What is left of the lines; true if any is gone. */
static bool drop_lines(struct sim_history *history, uint64_t *plays) {
    struct shrink shrink;
    size_t count = 0;
    shrink_init(&shrink, history->count, sim_history_fails, history);
    shrink_list(&shrink);
    for (size_t i = 0; i < history->count; i++) {
        if (count < shrink.count && shrink.choices[count] == i)
            history->lines[count++] = history->lines[i];
        else
            mem_free(history->lines[i]);
    }
    bool gone = count < history->count;
    history->count = count;
    *plays += shrink.attempts;
    shrink_deinit(&shrink);
    return gone;
}

/* A number that may be smaller: how many nodes there are, or what stands in a line. */
struct number {
    struct sim_history *history;
    char **line;                /* NULL: the nodes */
    const char *command, *unit; /* before and after the number */
    uint64_t *plays;
};

static void set_number(const struct number *number, uint64_t value) {
    char text[64];
    if (!number->line) {
        number->history->nodes = value;
        return;
    }
    snprintf(text, sizeof(text), "%s %" PRIu64 "%s", number->command, value, number->unit);
    mem_free(*number->line);
    *number->line = mem_strdup(text);
}

static bool fails_with(void *arg, uint64_t value) {
    const struct number *number = arg;
    set_number(number, value);
    ++*number->plays;
    return sim_history_fails(number->history, NULL, number->history->count);
}

static void make_smaller(struct number *number, uint64_t value) {
    if (value > 1) set_number(number, shrink_number(value, fails_with, number));
}

static void make_numbers_smaller(struct sim_history *history, uint64_t *plays) {
    for (size_t i = 0; i < history->count; i++) {
        char **line = &history->lines[i], *end = NULL;
        struct number pause = {history, line, "run", "ms", plays};
        struct number writes = {history, line, "fill", "", plays};
        if (strncmp(*line, "run ", 4) == 0) {
            double duration = strtod(*line + 4, &end);
            make_smaller(&pause, (uint64_t)(duration * (*end == 's' ? 1000 : 1)));
        } else if (strncmp(*line, "fill ", 5) == 0) {
            make_smaller(&writes, strtoull(*line + 5, NULL, 10));
        }
    }
}

uint64_t sim_history_shrink(struct sim_history *history) {
    uint64_t plays = 0;
    struct number nodes = {.history = history, .plays = &plays};
    take_apart(history);
    make_smaller(&nodes, history->nodes); /* first: later the lines left speak of some of them */
    drop_lines(history, &plays);
    do
        make_numbers_smaller(history, &plays);
    while (drop_lines(history, &plays));
    return plays;
}
