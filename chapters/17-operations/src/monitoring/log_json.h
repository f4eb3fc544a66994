/* log_json.h - writes each log line as a JSON object.
 *
 *     {"time":"...","level":"info","module":"raft","node":1,"message":"...","fields":{"term":4}}
 *
 * The fields are the key=value pairs of the message. They are found in its format string, so text
 * from a client can neither add a field nor end one. */
#ifndef CAIRN_LOG_JSON_H
#define CAIRN_LOG_JSON_H

#include "log_format.h"

/* For log_set_formatter. */
void log_json_format(struct log_event *event, struct buf *line);

#endif
