/* event_log.c - see event_log.h. */
#include "event_log.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct lane {
    char name[32];
    char state[EVENT_TEXT_BYTES];
    char facts[EVENT_FACTS_MAX][EVENT_TEXT_BYTES];
    char last_message[EVENT_LANES_MAX + 1][EVENT_TEXT_BYTES]; /* by receiver */
};

static FILE *file;
static struct lane lanes[EVENT_LANES_MAX + 1];
static size_t lane_count;

void event_log_begin(const char *noun, size_t count, const char *client) {
    const char *path = getenv("CAIRN_EVENTS");
    if (path == NULL) return;
    event_log_end();
    file = fopen(path, "w");
    lane_count = client != NULL ? count + 1 : count;
    assert(file != NULL && lane_count <= EVENT_LANES_MAX);
    memset(lanes, 0, sizeof(lanes));
    for (size_t i = 1; i <= count; i++)
        snprintf(lanes[i].name, sizeof(lanes[i].name), "%s %zu", noun, i);
    if (client != NULL) snprintf(lanes[lane_count].name, sizeof(lanes[0].name), "%s", client);
    for (size_t i = 1; i <= lane_count; i++)
        fprintf(file, "%s\"%s\"", i == 1 ? "[" : ",", lanes[i].name);
    fputs("]\n", file);
    fflush(file);
}

void event_log_end(void) {
    if (file != NULL) fclose(file);
    file = NULL;
    lane_count = 0;
}

bool event_log_is_on(void) { return file != NULL; }

static bool is_lane(uint64_t lane) { return lane >= 1 && lane <= lane_count; }

/* Returns whether the text is new. */
static bool replace_text(char stored[EVENT_TEXT_BYTES], const char *text) {
    bool differs = strcmp(stored, text) != 0;
    snprintf(stored, EVENT_TEXT_BYTES, "%s", text);
    return differs;
}

void event_log_set_state(uint64_t lane, const char *object) {
    if (is_lane(lane)) replace_text(lanes[lane].state, object);
}

static void finish_event(uint64_t lane, const char *label) {
    fprintf(file, ",\"node\":%" PRIu64 ",\"word\":\"%s\",\"nodes\":[", lane, label);
    for (size_t i = 1; i <= lane_count && lanes[i].state[0] != '\0'; i++)
        fprintf(file, "%s%s", i == 1 ? "" : ",", lanes[i].state);
    fputs("]}\n", file);
    fflush(file);
}

void event_log_local(uint64_t lane, const char *text) {
    if (!is_lane(lane)) return;
    fprintf(file, "{\"kind\":\"state\",\"says\":\"%s %s\"", lanes[lane].name, text);
    finish_event(lane, text);
}

void event_log_fact(uint64_t lane, size_t fact, const char *text) {
    assert(fact < EVENT_FACTS_MAX);
    if (is_lane(lane) && replace_text(lanes[lane].facts[fact], text)) event_log_local(lane, text);
}

void event_log_message(uint64_t from, uint64_t to, const char *text, bool lost) {
    if (!is_lane(from) || !is_lane(to)) return;
    char summary[EVENT_TEXT_BYTES];
    snprintf(summary, sizeof(summary), "%s%s", text, lost ? " (lost)" : "");
    if (!replace_text(lanes[from].last_message[to], summary)) return;
    fprintf(file, "{\"kind\":\"message\",\"to\":%" PRIu64 ",\"lost\":%s,\"says\":\"%s to %s: %s\"",
            to, lost ? "true" : "false", lanes[from].name, lanes[to].name, summary);
    finish_event(from, text);
}
