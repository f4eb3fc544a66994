/* search.c - breadth first, with all states in memory: exact, no matter how their hashes fall. */
#include "search.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "codec.h"
#include "mem.h"

#define NOWHERE UINT32_MAX

struct search {
    const struct search_options *options;
    uint8_t *states;   /* one behind the other, in the order in which they were found */
    uint32_t *parents; /* where each came from */
    size_t count, capacity;
    uint32_t *table; /* by hash: numbers of states, or NOWHERE */
    size_t table_size;
    const uint8_t *from; /* whose next states are being added */
    uint32_t current;    /* its number */
    size_t added;        /* by the current one, new or not */
    /* Telling the story: the step to this state is wanted. */
    const uint8_t *wanted;
    uint8_t *reached; /* the same state before it is normalized */
    struct buf *story;
};

static uint8_t *state_at(const struct search *search, size_t number) {
    return search->states + number * search->options->state_bytes;
}

/* ---- the set of states ---------------------------------------------------------------------- */

/* Its place in the table, or the free one where it belongs. */
static uint32_t *slot_of(const struct search *search, const uint8_t *state) {
    size_t at = (size_t)checksum64(slice_of(state, search->options->state_bytes), 0);
    for (;; at++) {
        uint32_t *slot = &search->table[at & (search->table_size - 1)];
        if (*slot == NOWHERE) return slot;
        if (memcmp(state_at(search, *slot), state, search->options->state_bytes) == 0) return slot;
    }
}

static void grow(struct search *search) {
    search->capacity = search->capacity == 0 ? 4096 : search->capacity * 2;
    search->states = mem_realloc(search->states, search->capacity * search->options->state_bytes);
    search->parents = mem_realloc(search->parents, search->capacity * sizeof(*search->parents));
    search->table_size = search->capacity * 2;
    mem_free(search->table);
    search->table = mem_alloc(search->table_size * sizeof(*search->table));
    memset(search->table, 0xff, search->table_size * sizeof(*search->table));
    for (size_t i = 0; i < search->count; i++)
        *slot_of(search, state_at(search, i)) = (uint32_t)i;
}

static void keep(struct search *search, const void *state) {
    if (search->count == search->capacity) grow(search);
    uint32_t *slot = slot_of(search, state);
    if (*slot != NOWHERE) return;
    *slot = (uint32_t)search->count;
    memcpy(state_at(search, search->count), state, search->options->state_bytes);
    search->parents[search->count++] = search->current;
}

/* ---- the story ------------------------------------------------------------------------------ */

void search_add(struct search *search, const void *state, const char *sentence, ...) {
    if (memcmp(search->from, state, search->options->state_bytes) == 0) return; /* no step */
    search->added++;
    if (search->story == NULL) {
        keep(search, state);
        return;
    }
    if (search->wanted == NULL) return;
    memcpy(search->reached, state, search->options->state_bytes);
    search->options->normalize(search->reached);
    if (memcmp(search->wanted, search->reached, search->options->state_bytes) != 0) return;
    memcpy(search->reached, state, search->options->state_bytes);
    va_list arguments;
    va_start(arguments, sentence);
    char line[256];
    vsnprintf(line, sizeof(line), sentence, arguments);
    va_end(arguments);
    buf_printf(search->story, "%s\n", line);
    search->wanted = NULL; /* two ways may lead there: one is enough */
}

static void tell(struct search *search, uint32_t end, struct buf *story) {
    uint32_t *way = NULL;
    size_t length = 0, capacity = 0;
    for (uint32_t at = end; at != NOWHERE; at = search->parents[at]) {
        MEM_GROW(way, length, capacity);
        way[length++] = at;
    }
    search->story = story;
    search->reached = mem_dup(search->options->first_of_story, search->options->state_bytes);
    for (size_t i = length - 1; i > 0; i--) {
        search->wanted = state_at(search, way[i - 1]);
        uint8_t *from = mem_dup(search->reached, search->options->state_bytes);
        search->from = from;
        search->options->next(search, from);
        assert(search->wanted == NULL);
        mem_free(from);
    }
    mem_free(search->reached);
    mem_free(way);
}

/* ---- the search ----------------------------------------------------------------------------- */

/* Adds what may come next; where nothing has to, looks at how it ended. */
static enum search_end look_at(struct search *search, uint32_t number, struct buf *story) {
    const struct search_options *options = search->options;
    /* Adding states moves them. */
    uint8_t *state = mem_dup(state_at(search, number), options->state_bytes);
    search->current = number;
    search->from = state;
    search->added = 0;
    options->next(search, state);
    bool over = options->is_over(state);
    const char *wrong = over ? options->verdict(state) : NULL;
    mem_free(state);
    if (wrong == NULL && (over || search->added > 0)) return SEARCH_HOLDS;
    tell(search, number, story);
    buf_printf(story, "%s\n", wrong ? wrong : "and no transaction can proceed");
    return wrong ? SEARCH_WRONG : SEARCH_DEAD_END;
}

enum search_end search_run(const struct search_options *options, size_t *states,
                           struct buf *story) {
    struct search search = {.options = options, .current = NOWHERE};
    enum search_end end = SEARCH_HOLDS;
    keep(&search, options->first);
    for (uint32_t i = 0; i < search.count && end == SEARCH_HOLDS; i++)
        end = search.count > options->states_max ? SEARCH_GAVE_UP : look_at(&search, i, story);
    *states = search.count;
    mem_free(search.states);
    mem_free(search.parents);
    mem_free(search.table);
    return end;
}
