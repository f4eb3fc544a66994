/* command.c - splits a request into words and checks their limits. */
#include "command.h"

#include "project.h"
#include "text.h"

static bool fits(const char *word, size_t max) { return *word != '\0' && strlen(word) <= max; }

const char *command_parse(struct arena *arena, const char *line, struct command *out) {
    char *rest = arena_strdup(arena, line);
    const char *verb = text_split(&rest, " ");
    *out = (struct command){.value = ""};
#if STAGE >= 2
    if (text_equal(verb, "ONCE")) {
        out->client = text_split(&rest, " ");
        if (!fits(out->client, PROJECT_KEY_MAX) ||
            !text_to_integer(text_split(&rest, " "), &out->sequence) || out->sequence < 1)
            return "ERROR ONCE needs a client name and a positive sequence number";
        verb = text_split(&rest, " ");
        if (text_equal(verb, "GET")) return "ERROR ONCE applies only to writes";
    }
#endif
    out->key = text_split(&rest, " ");
    if (text_equal(verb, "GET")) {
        out->kind = COMMAND_GET;
    } else if (text_equal(verb, "DEL")) {
        out->kind = COMMAND_DEL;
    } else if (text_equal(verb, "PUT")) {
        out->kind = COMMAND_PUT;
        out->value = text_split(&rest, " ");
        if (!fits(out->value, PROJECT_VALUE_MAX)) return "ERROR the value is missing or too long";
#if STAGE >= 2
    } else if (text_equal(verb, "ADD")) {
        out->kind = COMMAND_ADD;
        if (!text_to_integer(text_split(&rest, " "), &out->amount))
            return "ERROR the amount is not an integer";
#endif
    } else {
        return "ERROR unknown command";
    }
    if (!fits(out->key, PROJECT_KEY_MAX)) return "ERROR the key is missing or too long";
    return rest ? "ERROR too many arguments" : NULL;
}
