/* sql_copy_format.h - rows as COPY has them: text, CSV, or PostgreSQL's binary file format.
 *
 * Pure: bytes come and go in pieces of any size. Formats and errors are those of PostgreSQL 15
 * (COPY, "File Formats"). */
#ifndef CAIRN_SQL_COPY_FORMAT_H
#define CAIRN_SQL_COPY_FORMAT_H

#include "sql_ast.h"
#include "sql_batch.h"

enum sql_copy_kind { SQL_COPY_TEXT, SQL_COPY_CSV, SQL_COPY_BINARY };
enum sql_copy_header { SQL_COPY_NO_HEADER, SQL_COPY_HEADER, SQL_COPY_HEADER_MATCH };

struct sql_copy_column {
    const char *name;
    struct sql_typed type;
    const struct sql_enum *enumeration; /* COPY FROM: borrowed from the plan, or NULL */
    bool force_quote, force_not_null, force_null;
};

struct sql_copy_format {
    enum sql_copy_kind kind;
    char delimiter, quote, escape;
    struct slice null;
    enum sql_copy_header header;
    int encoding;        /* sql_encoding.h; -1: the client's. Readers and writers see only UTF-8 */
    bool folds_to_ascii; /* the encoding writes U+00A5 as a backslash, and U+203E as a tilde */
    struct sql_copy_column *columns;
    uint32_t column_count;
};

/* What the options say (sql_copy_options.c). The columns are there already. */
enum status sql_copy_format_init(struct sql_copy_format *format, const struct ast_copy *copy,
                                 struct sql_error *error) MUST_CHECK;

/* ---- writing --------------------------------------------------------------------------------- */

/* Before the first row, a row, behind the last one: each appends. */
void sql_copy_put_begin(const struct sql_copy_format *format, struct buf *out);
void sql_copy_put_row(const struct sql_copy_format *format, const struct sql_batch *batch,
                      uint32_t row, const struct sql_clock *clock, struct buf *out);
void sql_copy_put_end(const struct sql_copy_format *format, struct buf *out);

/* ---- reading --------------------------------------------------------------------------------- */

struct sql_copy_field {
    bool is_null;
    struct slice bytes; /* of a text, or binary */
};

struct sql_copy_reader {
    const struct sql_copy_format *format;
    struct buf input;
    size_t at;     /* of the next row in it */
    size_t looked; /* up to here no row ends */
    bool quoted;   /* there, inside of quotes */
    bool escaped;  /* there, behind an escape */
    bool complete; /* no more input follows */
    bool begun, ended;
    bool bare_cr;  /* lines end with CR alone, as the first one did; else with LF or CRLF */
    uint64_t line; /* of the row that was read last */
    /* Text and CSV: the line that sql_copy_next has just read, and the header if it has just passed
     * one. Otherwise `data` is NULL. They borrow from `input`. */
    struct slice last_line, header;
};

void sql_copy_reader_init(struct sql_copy_reader *reader, const struct sql_copy_format *format);
void sql_copy_reader_deinit(struct sql_copy_reader *reader);
/* More input; empty: that was all. */
void sql_copy_feed(struct sql_copy_reader *reader, struct slice data);
/* The next row: as many fields as there are columns. They lie in the arena. WOULD_BLOCK: it needs
 * more input. NOT_FOUND: there are no more rows. INVALID: 22P04 and the like; the context says
 * what stood there. */
enum status sql_copy_next(struct sql_copy_reader *reader, struct arena *arena,
                          struct sql_copy_field *fields, struct sql_error *error) MUST_CHECK;
/* sql_copy_text.c: the same for text and CSV, which have a line of names instead of a signature. */
void sql_copy_put_names(const struct sql_copy_format *format, struct buf *out);
void sql_copy_put_texts(const struct sql_copy_format *format, const struct sql_batch *batch,
                        uint32_t row, const struct sql_clock *clock, struct buf *out);
enum status sql_copy_next_text(struct sql_copy_reader *reader, struct arena *arena,
                               struct sql_copy_field *fields, struct sql_error *error) MUST_CHECK;
/* Splits a line into at most `max` fields, which lie in the arena. Returns their number. */
uint32_t sql_copy_split(const struct sql_copy_format *format, struct slice line,
                        struct arena *arena, struct sql_copy_field *fields, uint32_t max);

#endif
