/* page.c - live.h for JavaScript (live.js): what a page calls by name.
 *
 * A call in which coroutines run returns before its last line, as far as its value is concerned: it
 * comes back from an unwound stack. So whatever lets time pass returns nothing, and the texts are
 * asked for afterwards. A page may hold several clusters, one in each slot. */
#include <stdlib.h>

#include "env.h"
#include "live.h"

enum { SLOTS = 8, LINE_BYTES = 64 * 1024 };

static struct live *slots[SLOTS];
static char line[LINE_BYTES];
static struct error refusal;
static struct buf text;

/* Where JavaScript writes the line for page_do. */
char *page_line(void) { return line; }
int page_line_bytes(void) { return LINE_BYTES; }

void page_open(int slot, double seed) {
    live_free(slots[slot]);
    slots[slot] = live_new((uint64_t)seed);
}

void page_do(int slot) {
    if (live_do(slots[slot], line, &refusal) == STATUS_OK) refusal = (struct error){0};
}

void page_run(int slot, double ms) { live_run(slots[slot], (uint64_t)(ms * (double)NS_PER_MS)); }

/* Ended by a 0, valid until the next call. */
static const char *give(struct buf *from) {
    buf_clear(&text);
    buf_append_slice(&text, buf_slice(from));
    buf_append_byte(&text, 0);
    buf_clear(from);
    return (const char *)text.data;
}

/* Why the last page_do was refused; empty: it was not. */
const char *page_refusal(void) { return refusal.message; }
const char *page_answer(int slot) { return give(live_answer(slots[slot])); }
const char *page_log(int slot) { return give(live_log(slots[slot])); }
const char *page_document(int slot) { return give(live_document(slots[slot])); }

const char *page_state(int slot) {
    buf_clear(&text);
    live_state(slots[slot], &text);
    buf_append_byte(&text, 0);
    return (const char *)text.data;
}
