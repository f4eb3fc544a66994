/* headline.h - ts_headline: an excerpt of a document, with the words of a query marked. */
#ifndef CAIRN_HEADLINE_H
#define CAIRN_HEADLINE_H

#include "analyzer.h"

/* `options` is a list such as "MaxWords=10, StartSel=<em>": 42601 if it is malformed, 22023 for an
 * unknown name or a bad value. Appends to `out`, and works in the analyzer's arena. May suspend. */
enum status headline_make(struct analyzer *analyzer, struct slice document, struct slice query,
                          struct slice options, struct buf *out,
                          struct sql_error *error) MUST_CHECK;

#endif
