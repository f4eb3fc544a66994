/* sharding_play.c - what the games share: lines become words, and the first word picks a verb. */
#include "sharding_play.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "line_editor.h"
#include "mem.h"

enum { WORDS_MAX = 16 };

bool play_number(const char *word, long min, long max, long *out) {
    char *rest;
    *out = strtol(word, &rest, 10);
    return *rest == '\0' && *out >= min && *out <= max;
}

static size_t cut_into_words(char *line, char *words[WORDS_MAX + 1]) {
    size_t count = 0;
    char *rest;
    while (count < WORDS_MAX && (words[count] = strtok_r(count ? NULL : line, " \t\n", &rest)))
        count++;
    words[count] = NULL;
    return count;
}

static void run_verb(const struct play_verb *verbs, size_t verb_count, void *game, char **words,
                     size_t count) {
    for (const struct play_verb *verb = verbs; verb < verbs + verb_count; verb++) {
        if (strcmp(verb->name, words[0]) != 0) continue;
        if (count <= verb->arguments_min || !verb->run(game, words + 1))
            printf("usage: %s\n", verb->usage);
        return;
    }
    if (strcmp(words[0], "help") != 0) {
        puts(UNKNOWN_COMMAND);
        return;
    }
    for (size_t i = 0; i < verb_count; i++)
        puts(verbs[i].usage);
    puts("quit");
}

void play_run(const char *prompt, const struct play_verb *verbs, size_t verb_count, void *game) {
    char *words[WORDS_MAX + 1];
    for (const char *line; (line = line_editor_read_command(prompt)) != NULL;) {
        char *copy = mem_strdup(line);
        size_t count = cut_into_words(copy, words);
        if (count > 0) run_verb(verbs, verb_count, game, words, count);
        mem_free(copy);
    }
}
