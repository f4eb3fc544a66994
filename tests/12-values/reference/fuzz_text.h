/* fuzz_text.h - the fuzz target for dates, intervals and client encodings. */
#ifndef CAIRN_FUZZ_TEXT_H
#define CAIRN_FUZZ_TEXT_H

#include "sql_type.h"

/* Both abort on a violation, and return whether the text was accepted. */

/* `choice` selects the type, the date order and the interval style. */
bool fuzz_datetime(uint8_t choice, struct slice text);
bool fuzz_network(uint8_t choice, struct slice text);
/* The text may also be a binary value. */
bool fuzz_round_trip(enum sql_type chosen, struct slice text);
/* `choice` selects the encoding. */
bool fuzz_encoding(uint8_t choice, struct slice text);
/* Scans any text. If it is JSON, the scans must agree with the parser, in canonical form too. */
bool fuzz_json_scan(struct slice text);

#endif
