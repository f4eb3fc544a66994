/* feed_options.h - evaluates the WITH clause of a feed statement. */
#ifndef CAIRN_FEED_OPTIONS_H
#define CAIRN_FEED_OPTIONS_H

#include "sql_statement.h"

#define FEED_DEFAULT_TTL "24h"

struct feed_options {
    const char *cursor; /* a time or a token; NULL: none */
    bool initial_scan;
    hlc_timestamp until; /* HLC_MAX: none */
    uint64_t max_rows, wait_ns, ttl_ns;
};

/* Fills in *out. An option that is absent or NULL gets its default. An invalid value is an error of
 * class 22 (data exception). May suspend. */
enum status feed_options_evaluate(struct sql_context *context,
                                  const struct sql_execution_request *request, struct arena *arena,
                                  struct feed_options *out, struct sql_error *error) MUST_CHECK;

#endif
