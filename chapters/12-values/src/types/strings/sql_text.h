/* sql_text.h - making, copying and searching texts, for those who write functions.
 *
 * Text is valid UTF-8, and may be huge: whatever takes a context works at the pace of its arena
 * (budget.h), and returns early, with any value, when that is stopped. */
#ifndef CAIRN_SQL_TEXT_H
#define CAIRN_SQL_TEXT_H

#include "sql_expr.h"

enum { SQL_TEXT_MAX_BYTES = (1 << 30) - 1 }; /* PostgreSQL's MaxAllocSize */

/* Room for a text result: 54000 when it is longer than any value may be, 53200 when the statement's
 * memory does not allow it. */
enum status sql_text_room(struct sql_eval_context *context, uint64_t len, uint8_t **out,
                          struct sql_error *error) MUST_CHECK;
/* Copies `text` to `to`; returns the end of the copy. */
uint8_t *sql_text_put(struct sql_eval_context *context, uint8_t *to, struct slice text);
/* The same with `piece` again and again, until there are `size_bytes`. */
uint8_t *sql_text_put_repeated(struct sql_eval_context *context, uint8_t *to, struct slice piece,
                               size_t size_bytes);
/* A text result that is a copy of `text`. */
enum status sql_text_result(struct sql_eval_context *context, struct slice text,
                            struct sql_datum *out, struct sql_error *error) MUST_CHECK;
/* The same with capital initials, in lower case, or in upper case. Only ASCII letters change unless
 * context->locale.unicode is set. */
enum status sql_text_initcap(struct sql_eval_context *context, struct slice text,
                             struct sql_datum *out, struct sql_error *error) MUST_CHECK;
enum status sql_text_lower(struct sql_eval_context *context, struct slice text,
                           struct sql_datum *out, struct sql_error *error) MUST_CHECK;
enum status sql_text_upper(struct sql_eval_context *context, struct slice text,
                           struct sql_datum *out, struct sql_error *error) MUST_CHECK;
/* A text result that was put together in `text`, which is freed, also if `status` says that this
 * failed. */
enum status sql_text_take(struct sql_eval_context *context, struct buf *text, enum status status,
                          struct sql_datum *out, struct sql_error *error);
/* While `text` grows: may it, and may its owner go on? 54000, 53200, 57014. */
enum status sql_text_may_grow(struct arena *arena, const struct buf *text,
                              struct sql_error *error) MUST_CHECK;
/* Byte offset of `needle` at or after `from`; SIZE_MAX if there is none. */
size_t sql_text_find(struct sql_eval_context *context, struct slice text, struct slice needle,
                     size_t from);

/* All but the blanks at its end. */
struct slice sql_text_without_blanks(struct slice text);
/* Bytes in hexadecimal digits, and back: 22023 for what is none. */
void sql_put_hex(struct slice bytes, struct buf *out);
enum status sql_read_hex(struct arena *arena, struct slice text, struct slice *out,
                         struct sql_error *error) MUST_CHECK;
/* Bytes of a text in which \\ is a backslash and \377 a byte; 22P02. */
enum status sql_read_escaped(struct arena *arena, struct slice text, struct slice *out,
                             struct sql_error *error) MUST_CHECK;

bool sql_text_is_ascii(struct slice text);
/* Characters of valid UTF-8. */
size_t sql_utf8_length(struct slice text);
/* Bytes of the first `count` characters. */
size_t sql_utf8_offset(struct slice text, size_t count);
/* Removes the first character of a text that is not empty, and returns its code point. */
uint32_t sql_utf8_take(struct slice *text);
/* Writes a character, 1 to 4 bytes; returns how many. */
size_t sql_utf8_encode(uint32_t code, uint8_t *out);

/* An expression without the parentheses around all of it, if there are any. */
struct slice sql_text_unwrap(struct slice text);

#endif
