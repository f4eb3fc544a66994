/* sql_copy_text.c - COPY's text format and CSV. */
#include <stdio.h>

#include "mem.h"
#include "scan.h"
#include "sql_copy_format.h"
#include "sql_lexer.h"
#include "sql_text.h"

/* ---- writing --------------------------------------------------------------------------------- */

static const char controls[] = "\b\f\n\r\t\v", letters[] = "bfnrtv";

/* a<tab>b: a\tb */
static void put_escaped(char delimiter, struct slice text, struct buf *out) {
    for (size_t i = 0; i < text.len; i++) {
        char c = (char)text.data[i];
        const char *control = c == '\0' ? NULL : strchr(controls, c);
        if (control != NULL || c == '\\' || c == delimiter) buf_append_byte(out, '\\');
        buf_append_byte(out, (uint8_t)(control != NULL ? letters[control - controls] : c));
    }
}

static void put_quoted(const struct sql_copy_format *format, struct slice text, bool always,
                       struct buf *out) {
    bool quote = always || slice_equal(text, format->null) ||
                 (format->column_count == 1 && slice_equal(text, SLICE_LITERAL("\\.")));
    for (size_t i = 0; i < text.len && !quote; i++) {
        char c = (char)text.data[i];
        quote = c == format->delimiter || c == format->quote || c == '\n' || c == '\r';
    }
    if (!quote) {
        buf_append_slice(out, text);
        return;
    }
    buf_append_byte(out, (uint8_t)format->quote);
    for (size_t i = 0; i < text.len; i++) {
        char c = (char)text.data[i];
        if (c == format->quote || c == format->escape)
            buf_append_byte(out, (uint8_t)format->escape);
        buf_append_byte(out, (uint8_t)c);
    }
    buf_append_byte(out, (uint8_t)format->quote);
}

/* Characters that the encoding will turn into ASCII must be escaped and quoted as such. */
static struct slice fold_to_ascii(struct slice text, struct buf *folded) {
    static const char yen[] = "\xC2\xA5", overline[] = "\xE2\x80\xBE";
    while (text.len > 0) {
        bool is_yen = slice_has_prefix(text, slice_of_string(yen));
        bool is_overline = slice_has_prefix(text, slice_of_string(overline));
        buf_append_byte(folded, is_yen ? '\\' : is_overline ? '~' : text.data[0]);
        text = slice_from(text, is_yen ? strlen(yen) : is_overline ? strlen(overline) : 1);
    }
    return buf_slice(folded);
}

static void put_field(const struct sql_copy_format *format, uint32_t column, struct slice text,
                      bool always, struct buf *out) {
    struct buf folded = BUF_INIT;
    if (format->folds_to_ascii) text = fold_to_ascii(text, &folded);
    if (column > 0) buf_append_byte(out, (uint8_t)format->delimiter);
    if (format->kind == SQL_COPY_CSV)
        put_quoted(format, text, always, out);
    else
        put_escaped(format->delimiter, text, out);
    buf_deinit(&folded);
}

void sql_copy_put_names(const struct sql_copy_format *format, struct buf *out) {
    for (uint32_t c = 0; c < format->column_count; c++)
        put_field(format, c, slice_of_string(format->columns[c].name), false, out);
    buf_append_byte(out, '\n');
}

void sql_copy_put_texts(const struct sql_copy_format *format, const struct sql_batch *batch,
                        uint32_t row, const struct sql_clock *clock, struct buf *out) {
    struct buf text = BUF_INIT;
    for (uint32_t c = 0; c < format->column_count; c++) {
        struct sql_datum value = sql_column_get(&batch->columns[c], row);
        buf_clear(&text);
        if (value.is_null) {
            if (c > 0) buf_append_byte(out, (uint8_t)format->delimiter);
            buf_append_slice(out, format->null);
            continue;
        }
        sql_datum_print(&value, clock, &text);
        put_field(format, c, buf_slice(&text), format->columns[c].force_quote, out);
    }
    buf_append_byte(out, '\n');
    buf_deinit(&text);
}

/* ---- lines ----------------------------------------------------------------------------------- */

/* A line end of the other kind is probably data that lacks its quotes or its escape. */
static enum status refuse_line_end(bool csv, bool bare_cr, struct sql_error *error) {
    const char *what = bare_cr ? "carriage return" : "newline";
    const char *escape = bare_cr ? "\"\\r\"" : "\"\\n\"";
    (void)sql_error_set(error, "22P04", "%s %s found in data", csv ? "unquoted" : "literal", what);
    sql_error_hint(error, "Use %s to represent %s.", csv ? "quoted CSV field" : escape, what);
    return STATUS_INVALID;
}

/* Passes over bytes that neither end a line nor begin a quote or an escape: nearly all. */
static size_t skip_plain(const struct sql_copy_format *format, struct slice input, size_t at) {
    bool csv = format->kind == SQL_COPY_CSV;
    uint8_t quote = csv ? (uint8_t)format->quote : '\\';
    uint8_t escape = csv ? (uint8_t)format->escape : '\\';
    while (at < input.len && input.data[at] > '\r' && input.data[at] != quote &&
           input.data[at] != escape)
        at++;
    return at;
}

/* Where the next line ends: at a CR or LF that is neither escaped nor in quotes. It looks at each
 * byte once, however small the pieces are. */
static enum status find_line(struct sql_copy_reader *reader, struct slice *line,
                             struct sql_error *error) {
    const struct sql_copy_format *format = reader->format;
    bool csv = format->kind == SQL_COPY_CSV;
    const struct buf *input = &reader->input;
    for (; reader->looked < input->len; reader->looked++) {
        if (!reader->escaped) reader->looked = skip_plain(format, buf_slice(input), reader->looked);
        if (reader->looked == input->len) break;
        char c = (char)input->data[reader->looked];
        if ((c == '\n' || c == '\r') && !reader->quoted && !reader->escaped) break;
        bool escape = csv ? reader->quoted && c == format->escape && c != format->quote : c == '\\';
        if (csv && c == format->quote && !reader->escaped) reader->quoted = !reader->quoted;
        reader->escaped = escape && !reader->escaped;
    }
    struct slice rest = slice_from(buf_slice(input), reader->looked);
    if (!reader->complete && (rest.len == 0 || slice_equal(rest, SLICE_LITERAL("\r"))))
        return STATUS_WOULD_BLOCK;
    if (reader->at == input->len) return STATUS_NOT_FOUND;
    bool cr = scan_take(&rest, '\r'), lf = scan_take(&rest, '\n');
    *line = slice_of(input->data + reader->at, reader->looked - reader->at);
    reader->at = reader->looked = input->len - rest.len;
    reader->escaped = false;
    if (reader->line++ == 0) reader->bare_cr = cr && !lf;
    bool consistent = reader->bare_cr ? !lf : lf || rest.len == 0;
    return consistent ? STATUS_OK : refuse_line_end(csv, !lf, error);
}

static enum status bad_line(struct slice line, struct sql_error *error) {
    sql_error_context(error, ": \"%.*s\"", (int)(line.len < 100 ? line.len : 100),
                      (const char *)line.data);
    return STATUS_INVALID;
}

/* ---- fields ---------------------------------------------------------------------------------- */

static int digit(char c) {
    return c >= '0' && c <= '9'   ? c - '0'
           : c >= 'a' && c <= 'f' ? c - 'a' + 10
           : c >= 'A' && c <= 'F' ? c - 'A' + 10
                                  : 16;
}

/* Behind a backslash: n is a newline, 101 or x41 an A, and other characters are what they are. */
static char unescape(const char **at, const char *end) {
    char c = *(*at)++;
    const char *letter = c == '\0' ? NULL : strchr(letters, c);
    int base = c == 'x' ? 16 : 8, value = 0, digits = 0;
    if (letter != NULL) return controls[letter - letters];
    if (c == 'x' ? *at == end || digit(**at) >= 16 : digit(c) >= 8) return c;
    if (c != 'x') (*at)--;
    for (; digits < (c == 'x' ? 2 : 3) && *at < end && digit(**at) < base; digits++)
        value = value * base + digit(*(*at)++);
    return (char)value;
}

/* A field without a backslash needs no unescaping. False: it has one, and nothing was taken. */
static bool take_plain(const struct sql_copy_format *format, struct slice rest,
                       struct sql_copy_field *field) {
    const uint8_t *delimiter = memchr(rest.data, format->delimiter, rest.len);
    if (delimiter != NULL) rest.len = (size_t)(delimiter - rest.data);
    if (memchr(rest.data, '\\', rest.len) != NULL) return false;
    *field = (struct sql_copy_field){.is_null = slice_equal(rest, format->null), .bytes = rest};
    return true;
}

/* One field, from *at; its text becomes what it says, in the place of what was written. False: it
 * is the last one. */
static bool take_text(const struct sql_copy_format *format, char **at, const char *end,
                      struct sql_copy_field *field) {
    char *begin = *at, *out = begin;
    if (take_plain(format, slice_of(begin, (size_t)(end - begin)), field)) {
        *at += field->bytes.len + 1;
        return begin + field->bytes.len < end;
    }
    const char *in = begin;
    while (in < end && *in != format->delimiter) {
        if (*in == '\\' && in + 1 < end)
            in += 2;
        else
            in++;
    }
    const char *stop = in;
    field->is_null = slice_equal(slice_of(begin, (size_t)(stop - begin)), format->null);
    for (in = begin; in < stop;) {
        char c = *in++;
        if (c == '\\' && in == stop) break; /* the input ends with it */
        *out++ = c == '\\' ? unescape(&in, stop) : c;
    }
    field->bytes = slice_of(begin, (size_t)(out - begin));
    *at += stop - begin + 1;
    return stop < end;
}

static bool take_csv(const struct sql_copy_format *format, char **at, const char *end,
                     struct sql_copy_field *field) {
    char *begin = *at, *in = begin, *out = begin;
    bool quoted = false, was_quoted = false;
    for (; in < end && (quoted || *in != format->delimiter); in++) {
        bool escapes = quoted && *in == format->escape && in + 1 < end &&
                       (in[1] == format->escape || in[1] == format->quote);
        if (escapes) {
            *out++ = *++in;
        } else if (*in == format->quote) {
            quoted = !quoted;
            was_quoted = true;
        } else {
            *out++ = *in;
        }
    }
    field->bytes = slice_of(begin, (size_t)(out - begin));
    field->is_null = !was_quoted && slice_equal(field->bytes, format->null);
    *at = in + 1;
    return in < end;
}

uint32_t sql_copy_split(const struct sql_copy_format *format, struct slice line,
                        struct arena *arena, struct sql_copy_field *fields, uint32_t max) {
    char *at = arena_string(arena, line);
    const char *end = at + line.len;
    uint32_t count = 0;
    for (bool more = true; more && count < max; count++)
        more =
            (format->kind == SQL_COPY_CSV ? take_csv : take_text)(format, &at, end, &fields[count]);
    return count;
}

static enum status split(struct sql_copy_reader *reader, struct slice line, struct arena *arena,
                         struct sql_copy_field *fields, struct sql_error *error) {
    const struct sql_copy_format *format = reader->format;
    bool csv = format->kind == SQL_COPY_CSV;
    char *at = arena_string(arena, line);
    const char *end = at + line.len;
    bool more = format->column_count > 0 || line.len > 0;
    for (uint32_t c = 0; c < format->column_count; c++) {
        if (!more) {
            (void)sql_error_set(error, "22P04", "missing data for column \"%s\"",
                                format->columns[c].name);
            return bad_line(line, error);
        }
        more =
            csv ? take_csv(format, &at, end, &fields[c]) : take_text(format, &at, end, &fields[c]);
        if (fields[c].is_null)
            fields[c].is_null = !format->columns[c].force_not_null;
        else if (format->columns[c].force_null && slice_equal(fields[c].bytes, format->null))
            fields[c].is_null = true;
    }
    if (!more) return STATUS_OK;
    (void)sql_error_set(error, "22P04", "extra data after last expected column");
    return bad_line(line, error);
}

/* Names that must be the columns'. */
static enum status check_header(struct sql_copy_reader *reader, struct slice line,
                                struct arena *arena, struct sql_copy_field *fields,
                                struct sql_error *error) {
    const struct sql_copy_format *format = reader->format;
    if (format->header != SQL_COPY_HEADER_MATCH) return STATUS_OK;
    TRY(split(reader, line, arena, fields, error));
    for (uint32_t c = 0; c < format->column_count; c++) {
        if (slice_equal(fields[c].bytes, slice_of_string(format->columns[c].name))) continue;
        (void)sql_error_set(error, "22P04",
                            "column name mismatch in header line field %u: got \"%.*s\", expected "
                            "\"%s\"",
                            c + 1, (int)fields[c].bytes.len, (const char *)fields[c].bytes.data,
                            format->columns[c].name);
        return bad_line(line, error);
    }
    return STATUS_OK;
}

/* Does a line of the text format have a period after a backslash that is not itself escaped? */
static bool contains_end_marker(struct slice line) {
    const uint8_t *backslash;
    while (line.len > 1 && (backslash = memchr(line.data, '\\', line.len - 1)) != NULL) {
        if (backslash[1] == '.') return true;
        line = slice_from(line, (size_t)(backslash - line.data) + 2);
    }
    return false;
}

/* The checks that a header must pass like any other line. NOT_FOUND: it is the end marker. */
static enum status check_line(struct sql_copy_reader *reader, struct slice line,
                              struct sql_error *error) {
    if (!sql_text_valid(line)) return sql_text_check(line, error); /* slower, but says where */
    reader->last_line = line;
    bool has_line_end = line.data + line.len < reader->input.data + reader->at;
    if (has_line_end && slice_equal(line, SLICE_LITERAL("\\."))) return STATUS_NOT_FOUND;
    if (reader->format->kind == SQL_COPY_TEXT && contains_end_marker(line))
        return sql_error_set(error, "22P04", "end-of-copy marker corrupt");
    if (!reader->quoted) return STATUS_OK;
    (void)sql_error_set(error, "22P04", "unterminated CSV quoted field");
    return bad_line(line, error);
}

enum status sql_copy_next_text(struct sql_copy_reader *reader, struct arena *arena,
                               struct sql_copy_field *fields, struct sql_error *error) {
    struct slice line;
    reader->last_line = reader->header = (struct slice){0};
    TRY(find_line(reader, &line, error));
    TRY(check_line(reader, line, error));
    bool is_header = !reader->begun && reader->format->header != SQL_COPY_NO_HEADER;
    reader->begun = true;
    if (!is_header) return split(reader, line, arena, fields, error);
    TRY(check_header(reader, line, arena, fields, error));
    enum status status = sql_copy_next_text(reader, arena, fields, error);
    reader->header = line;
    return status;
}
