/* pg_ping.c - recognizes the health checks of connection pools. */
#include <strings.h>

#include "codec.h"
#include "mem.h"
#include "pg_connection.h"

bool pg_is_ping(const struct pg_message *message) {
    static const char *const pings[] = {"", ";", "select 1", "select 1;", "-- ping"};
    if (message->type != PG_QUERY && message->type != PG_PARSE) return false;
    struct reader fields = reader_of(message->body);
    if (message->type == PG_PARSE) (void)get_cstring(&fields); /* the statement's name */
    struct slice text = get_cstring(&fields);
    for (size_t i = 0; i < ARRAY_LEN(pings) && !fields.failed; i++) {
        if (text.len == strlen(pings[i]) &&
            strncasecmp((const char *)text.data, pings[i], text.len) == 0)
            return true;
    }
    return false;
}
