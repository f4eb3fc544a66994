/* state.c - parses and executes requests. Both tables are linked lists. */
#include "state.h"

#include <errno.h>
#include <stdckdint.h>
#include <stdlib.h>
#include <utlist.h>

#include "mem.h"
#include "project.h"

enum { WORDS_MAX = 6 };

struct cell {
    struct cell *next;
    char *name;
    char *text;         /* a value or a reply; NULL if absent */
    long long sequence; /* of a client's last request */
};

static struct cell *find_or_add(struct cell **list, const char *name) {
    for (struct cell *cell = *list; cell != NULL; cell = cell->next)
        if (strcmp(cell->name, name) == 0) return cell;
    struct cell *cell = MEM_NEW(struct cell);
    cell->name = mem_strdup(name);
    LL_APPEND(*list, cell);
    return cell;
}

static void replace_text(struct cell *cell, char *text) {
    mem_free(cell->text);
    cell->text = text;
}

static bool parse_integer(const char *text, long long *out) {
    char *end = NULL;
    errno = 0;
    *out = strtoll(text, &end, 10);
    return errno == 0 && *end == '\0';
}

/* Copies the line to `text` as strings. Returns their number, or 0 if it is malformed. */
static size_t split_words(struct slice line, char *text, char **words) {
    size_t count = 0;
    size_t start = 0;
    for (size_t i = 0; i <= line.len; i++) {
        uint8_t byte = i < line.len ? line.data[i] : ' ';
        if (byte < ' ' || byte > '~') return 0;
        text[i] = (char)byte;
        if (byte != ' ') continue;
        if (i == start || count == WORDS_MAX) return 0;
        text[i] = '\0';
        words[count++] = text + start;
        start = i + 1;
    }
    return count;
}

static bool is_command(char **words, size_t count) {
    if (count < 2 || count > 3 || strlen(words[1]) > PROJECT_KEY_MAX) return false;
    if (count == 2) return strcmp(words[0], "GET") == 0 || strcmp(words[0], "DEL") == 0;
    if (strcmp(words[0], "PUT") == 0) return strlen(words[2]) <= PROJECT_VALUE_MAX;
    long long amount = 0;
    return strcmp(words[0], "ADD") == 0 && parse_integer(words[2], &amount);
}

static bool add_amount(struct cell *cell, const char *text) {
    long long amount = 0;
    long long sum = 0;
    if (!parse_integer(text, &amount)) return false;
    if (cell->text != NULL && !parse_integer(cell->text, &sum)) return false;
    if (ckd_add(&sum, sum, amount)) return false;
    replace_text(cell, mem_printf("%lld", sum));
    return true;
}

/* The caller frees the reply, here and in execute_once. */
static char *execute_plain(struct state *state, char **words, size_t count) {
    if (!is_command(words, count)) return mem_strdup("ERROR malformed request");
    struct cell *cell = find_or_add(&state->values, words[1]);
    if (count == 2 && strcmp(words[0], "GET") == 0)
        return cell->text != NULL ? mem_printf("VALUE %s", cell->text) : mem_strdup("NONE");
    if (count == 3 && strcmp(words[0], "ADD") == 0)
        return add_amount(cell, words[2]) ? mem_printf("VALUE %s", cell->text)
                                          : mem_strdup("ERROR not a 64-bit integer");
    replace_text(cell, count == 3 ? mem_strdup(words[2]) : NULL); /* PUT or DEL */
    return mem_strdup("OK");
}

static char *execute_once(struct state *state, char **words, size_t count) {
    long long sequence = 0;
    if (count < 5 || !is_command(words + 3, count - 3) || strlen(words[1]) > PROJECT_KEY_MAX ||
        !parse_integer(words[2], &sequence) || sequence < 1 || strcmp(words[3], "GET") == 0)
        return mem_strdup("ERROR malformed request");
    struct cell *client = find_or_add(&state->clients, words[1]);
    if (sequence < client->sequence) return mem_strdup("ERROR old sequence number");
    if (sequence > client->sequence) {
        client->sequence = sequence;
        replace_text(client, execute_plain(state, words + 3, count - 3));
    }
    return mem_strdup(client->text);
}

void state_execute(struct state *state, struct slice line, struct buf *reply) {
    char text[PROJECT_LINE_MAX + 1];
    char *words[WORDS_MAX];
    size_t count = split_words(line, text, words);
    bool once = count > 0 && strcmp(words[0], "ONCE") == 0;
    char *result = once ? execute_once(state, words, count) : execute_plain(state, words, count);
    buf_append_string(reply, result);
    mem_free(result);
}
