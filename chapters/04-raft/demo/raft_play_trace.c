/* raft_play_trace.c - distinguishes pre-votes from votes, which share the core's sentences. */
#include "raft_play_trace.h"

#include <string.h>

void play_print_decision(const struct raft_decision *decision, bool pre_vote, struct buf *out) {
    struct buf sentence = BUF_INIT;
    raft_decision_text(decision, &sentence);
    buf_append_byte(&sentence, '\0');
    const char *text = (const char *)sentence.data;
    const char *request = pre_vote ? strstr(text, "vote request") : NULL;
    if (request != NULL)
        buf_printf(out, "  %.*spre-%s\n", (int)(request - text), text, request);
    else
        buf_printf(out, "  %s\n", text);
    buf_deinit(&sentence);
}
