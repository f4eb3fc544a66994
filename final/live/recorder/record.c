/* record.c - plays the scenario on standard input, and prints what a page would show of it.
 *
 * exercises/tool/website/recording.py reads the output. Each of its lines begins with a tag:
 *
 *   line    the next line of the scenario
 *   answer  a line of the terminal
 *   log     a line of the nodes' logs
 *   state   the JSON of live_state, which ends a frame
 *
 * It fails if a command is refused, if an answer or an expected text does not arrive, or if a
 * forbidden text does. */
#include <stdio.h>
#include <string.h>

#include "live_internal.h"

enum { SEED = 7, FRAME_MS = 10, PAUSE_MS = 470, ANSWER_LIMIT_MS = 90000, LINE_BYTES = 4096 };

static void print_and_clear(const char *tag, struct buf *text) {
    for (struct slice rest = buf_slice(text); rest.len > 0;) {
        struct slice line = live_take_line(&rest);
        printf("%s %.*s\n", tag, (int)line.len, (const char *)line.data);
    }
    buf_clear(text);
}

static enum status print_frame(struct live *live, struct error *error) {
    struct buf *answer = live_answer(live), state = BUF_INIT;
    if (answer->len > 0 && memmem(answer->data, answer->len, LIVE_NOT_SEEN, strlen(LIVE_NOT_SEEN)))
        return error_set(error, STATUS_INVALID, LIVE_NOT_SEEN);
    live_state(live, &state);
    print_and_clear("answer", answer);
    print_and_clear("log", live_log(live));
    print_and_clear("state", &state);
    buf_deinit(&state);
    return STATUS_OK;
}

/* Records at least `duration_ms`, and continues while a line waits. */
static enum status record_for(struct live *live, int duration_ms, struct error *error) {
    int frame_ms = live->shown & SHOW_LABELS ? 1 : FRAME_MS; /* no label may fall between frames */
    for (int ms = 0; ms < duration_ms || live_is_asking(live); ms += frame_ms) {
        if (ms > ANSWER_LIMIT_MS) return error_set(error, STATUS_INVALID, "there is no answer");
        live_run(live, (uint64_t)frame_ms * NS_PER_MS);
        TRY(print_frame(live, error));
    }
    return STATUS_OK;
}

/* A caption ends the step before it with a pause, in which that step's effects can be seen. */
static enum status play(struct live *live, const char *line, struct error *error) {
    if (line[0] == '#') TRY(record_for(live, PAUSE_MS, error));
    printf("line %s\n", line);
    TRY(live_do(live, line, error));
    if (line[0] == '#') return STATUS_OK;
    TRY(print_frame(live, error));
    return record_for(live, 0, error);
}

int main(void) {
    struct live *live = live_new(SEED);
    struct error error = {0};
    enum status status = STATUS_OK;
    char line[LINE_BYTES] = "";
    while (status == STATUS_OK && fgets(line, sizeof(line), stdin)) {
        line[strcspn(line, "\n")] = '\0';
        if (line[0] != '\0') status = play(live, line, &error);
    }
    if (status == STATUS_OK) status = record_for(live, PAUSE_MS, &error);
    if (status != STATUS_OK) fprintf(stderr, "%s: %s\n", line, error.message);
    live_free(live);
    return status != STATUS_OK;
}
