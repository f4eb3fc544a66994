/* play_load.c - a range with the keys 000 to 999, a load on it, and where one might cut it. */
#include <stdio.h>

#include "line_editor.h"
#include "mem.h"
#include "sharding_play.h"
#include "workloads.h"

enum { CANDIDATES_SHOWN = 5 };

struct load_game {
    enum workload_kind kind;
    struct load_finder finder;
};

static void count_load(struct load_game *game) {
    struct workload workload = workload_start(game->kind);
    for (struct workload_command command; workload_next(&workload, &command);)
        workload_count(&game->finder, command);
}

static bool run_load(void *arg, char **arguments) {
    struct load_game *game = arg;
    if (!workload_find(slice_of_string(arguments[0]), &game->kind)) return false;
    workload_print(game->kind);
    return true;
}

/* The first key that a finder sees is its first candidate. */
static bool run_try(void *arg, char **arguments) {
    struct load_game *game = arg;
    long key;
    if (!play_number(arguments[0], 0, WORKLOAD_KEYS - 1, &key)) return false;
    workload_count(&game->finder, (struct workload_command){(unsigned)key, (unsigned)key});
    count_load(game);
    workload_print_candidate("", &game->finder.candidates[0]);
    load_finder_clear(&game->finder);
    return true;
}

static bool run_find(void *arg, char **arguments) {
    struct load_game *game = arg;
    (void)arguments;
    count_load(game);
    for (size_t i = 0; i < CANDIDATES_SHOWN; i++)
        workload_print_candidate("      ", &game->finder.candidates[i]);
    printf("      and %zu more candidates\n", game->finder.count - CANDIDATES_SHOWN);
    workload_print_choice(&game->finder);
    load_finder_clear(&game->finder);
    return true;
}

void play_load(void) {
    static const struct play_verb verbs[] = {
        {"load", 1, "load KIND    " WORKLOAD_NAMES, run_load},
        {"try", 1, "try KEY      show how a split there would divide the commands", run_try},
        {"find", 0, "find         let the finder choose a split key", run_find}};
    struct load_game game = {0};
    line_editor_greet("load skewed");
    play_run("load> ", verbs, ARRAY_LEN(verbs), &game);
}
