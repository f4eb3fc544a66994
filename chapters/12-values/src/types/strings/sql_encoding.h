/* sql_encoding.h - PostgreSQL's character encodings, converted to and from UTF-8 by iconv.
 *
 * Stored text is always UTF-8. Every encoding is a superset of ASCII and has no shift state, so a
 * converter keeps nothing between calls, and the sessions of one thread can share it. Nothing
 * suspends. */
#ifndef CAIRN_SQL_ENCODING_H
#define CAIRN_SQL_ENCODING_H

#include "codec.h"
#include "sql_datum.h"

/* Encodings have PostgreSQL's numbers. */
enum { SQL_ENCODING_ASCII = 0, SQL_ENCODING_UTF8 = 6, SQL_ENCODING_COUNT = 42 };

/* Returns the number of the named encoding, or -1 if the name is unknown. Case is ignored, and so
 * are characters other than letters and digits. */
int sql_encoding_find(struct slice name);
/* Returns the encoding's name, or "" if the number is unknown. */
const char *sql_encoding_name(int64_t encoding);

struct sql_converter;

enum sql_direction { SQL_TO_UTF8, SQL_FROM_UTF8 };

/* Creates a converter between `encoding` and UTF-8. Sets *out to NULL for UTF8 and SQL_ASCII, which
 * need no conversion. Fails with 0A000 if iconv lacks the encoding. */
enum status sql_converter_new(int encoding, struct sql_converter **out,
                              struct sql_error *error) MUST_CHECK;
void sql_converter_free(struct sql_converter *converter); /* NULL is fine */

/* Converts `text` and appends it to `out`. This function and the next three stop at the first
 * invalid byte, with 22021, or at the first character without an equivalent, with 22P05. The
 * converter must not be NULL. */

enum status sql_convert(struct sql_converter *converter, enum sql_direction direction,
                        struct slice text, struct buf *out, struct sql_error *error) MUST_CHECK;
/* Converts one chunk of a stream to UTF-8. An incomplete last character remains in *text. */
enum status sql_convert_piece(struct sql_converter *converter, struct slice *text, struct buf *out,
                              struct sql_error *error) MUST_CHECK;
/* Converts the text inside a value in binary format. Fails with 22P03 for a malformed array. */
enum status sql_convert_binary(struct sql_converter *converter, enum sql_direction direction,
                               enum sql_type type, struct slice bytes, struct buf *out,
                               struct sql_error *error) MUST_CHECK;
/* The same for the next field of `fields`: a 32-bit length, -1 for NULL, and a value. */
enum status sql_convert_field(struct sql_converter *converter, enum sql_direction direction,
                              enum sql_type type, struct reader *fields, struct buf *out,
                              struct sql_error *error) MUST_CHECK;
/* Converts from UTF-8, and writes "?" for a character without an equivalent. Use it for messages,
 * whose conversion must not fail. */
void sql_convert_lossy(struct sql_converter *converter, struct slice text, struct buf *out);

/* Replaces *bytes, a value in binary format, by its UTF-8 form in `arena`. For the text format of
 * any type, pass SQL_TEXT. Does nothing if the converter is NULL. */
enum status sql_convert_input(struct sql_converter *converter, struct arena *arena,
                              enum sql_type type, struct slice *bytes,
                              struct sql_error *error) MUST_CHECK;

#endif
