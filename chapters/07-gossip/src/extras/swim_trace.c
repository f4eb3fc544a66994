/* swim_trace.c - decisions as sentences. */
#include "swim_trace.h"

#include <inttypes.h>
#include <string.h>

#include "swim_internal.h"

void swim_decision_text(const struct swim_decision *decision, struct buf *out) {
    static const char *const sentences[] = {
#define SWIM_DECISION_TEXT(name, sentence) sentence,
        SWIM_DECISION_LIST(SWIM_DECISION_TEXT)
#undef SWIM_DECISION_TEXT
    };
    const char *rest = sentences[decision->type];
    buf_printf(out, "node %" PRIu64 " ", decision->node);
    for (const char *field; (field = strchr(rest, '{')); rest = strchr(field, '}') + 1) {
        buf_append(out, rest, (size_t)(field - rest));
        buf_printf(out, "%" PRIu64, field[1] == 'p' ? decision->peer : decision->number);
    }
    buf_append_string(out, rest);
}

void swim_tell(const struct swim *swim, enum swim_decision_type type, uint64_t peer,
               uint64_t number) {
    struct swim_decision decision = {
        .type = type, .node = swim->self.record.id, .peer = peer, .number = number};
    if (swim->listener) swim->listener(swim->listener_arg, &decision);
}
