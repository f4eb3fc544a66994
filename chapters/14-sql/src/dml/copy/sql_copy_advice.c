/* sql_copy_advice.c - guesses why a file does not fit its table. */
#include "sql_copy_advice.h"

#include <strings.h>

#include "mem.h"
#include "scan.h"

enum {
    LINE_MAX_BYTES = 128 << 10, /* longer lines get no advice */
    TITLE_LINES_MAX = 5
};

#define BYTE_ORDER_MARK SLICE_LITERAL("\xEF\xBB\xBF")

/* ---- the shape of a line --------------------------------------------------------------------- */

/* At most twice as many fields as there are columns, and one more. */
struct line {
    struct sql_copy_field *fields;
    uint32_t count;
    uint32_t filled; /* fields that are not blank */
};

static struct line split(const struct sql_copy_format *format, struct slice text,
                         struct arena *arena) {
    uint32_t max = 2 * format->column_count + 1;
    struct line line = {.fields = ARENA_ARRAY(arena, struct sql_copy_field, max)};
    if (slice_has_prefix(text, BYTE_ORDER_MARK)) text = slice_from(text, BYTE_ORDER_MARK.len);
    line.count = sql_copy_split(format, text, arena, line.fields, max);
    for (uint32_t i = 0; i < line.count; i++) {
        line.fields[i].bytes = scan_trim(line.fields[i].bytes);
        line.filled += line.fields[i].bytes.len > 0;
    }
    return line;
}

static bool is_named(const struct sql_copy_field *field, const char *name) {
    return field->bytes.len == strlen(name) &&
           strncasecmp((const char *)field->bytes.data, name, field->bytes.len) == 0;
}

/* Does the line consist of the names of the columns, in any order? */
static bool names_columns(const struct sql_copy_format *format, struct line line) {
    if (line.count != format->column_count) return false;
    for (uint32_t c = 0; c < format->column_count; c++) {
        uint32_t i = 0;
        while (i < line.count && !is_named(&line.fields[i], format->columns[c].name))
            i++;
        if (i == line.count) return false;
    }
    return true;
}

/* Another separator that gives the line as many fields as there are columns; or NULL. */
static const char *other_separator(const struct sql_copy_format *format, struct slice text,
                                   struct arena *arena) {
    static const struct {
        char delimiter;
        const char *hint;
    } separators[] = {
        {';', "semicolons. Use the options (FORMAT csv, DELIMITER ';')"},
        {'\t', "tabs. Use the options (FORMAT csv, DELIMITER E'\\t')"},
        {',', "commas. Use the options (FORMAT csv, DELIMITER ',')"},
        {'|', "vertical bars. Use the options (FORMAT csv, DELIMITER '|')"},
    };
    struct sql_copy_format other = *format;
    if (format->kind != SQL_COPY_CSV) other.quote = other.escape = '"';
    other.kind = SQL_COPY_CSV;
    for (size_t i = 0; i < ARRAY_LEN(separators) && format->column_count > 1; i++) {
        other.delimiter = separators[i].delimiter;
        if (other.delimiter == format->delimiter) continue;
        if (split(&other, text, arena).count == format->column_count) return separators[i].hint;
    }
    return NULL;
}

/* ---- values ---------------------------------------------------------------------------------- */

static bool parses(struct sql_typed type, struct slice text, const struct sql_clock *clock,
                   struct arena *arena) {
    struct sql_datum value;
    struct sql_error ignored;
    return sql_datum_parse(arena, clock, type, text, &value, &ignored) == STATUS_OK;
}

static bool is_number_type(enum sql_type type) { return sql_type_info(type)->category == 'N'; }

/* Is the text a number once its commas and periods are left out? */
static bool is_number_with_comma(struct slice text) {
    bool has_comma = false, has_digit = false;
    for (size_t i = 0; i < text.len; i++) {
        if (!is_digit(text.data[i]) && !strchr(",.+- ", text.data[i])) return false;
        has_comma |= text.data[i] == ',';
        has_digit |= is_digit(text.data[i]);
    }
    return has_comma && has_digit;
}

void sql_copy_advise_on_value(struct sql_typed type, struct slice text,
                              const struct sql_clock *clock, struct arena *arena,
                              struct sql_error *error) {
    if (text.len > LINE_MAX_BYTES) return;
    if (is_number_type(type.type) && is_number_with_comma(text)) {
        sql_error_hint(error, "The number seems to have a decimal comma or a thousands separator. "
                              "Save numbers in the form 1234.5.");
    }
    if (sql_type_info(type.type)->category != 'D') return;
    struct sql_clock other = *clock;
    bool day_first = clock->date_order != SQL_DATE_DMY;
    other.date_order = day_first ? SQL_DATE_DMY : SQL_DATE_MDY;
    if (!parses(type, text, &other, arena)) return;
    sql_error_hint(error,
                   "The date seems to have the %s first. Run SET datestyle = '%s' before COPY.",
                   day_first ? "day" : "month", day_first ? "ISO, DMY" : "ISO, MDY");
}

/* ---- lines ----------------------------------------------------------------------------------- */

static bool is_digits(struct slice text) {
    size_t digits = 0;
    while (digits < text.len && is_digit(text.data[digits]))
        digits++;
    return digits > 0 && digits == text.len;
}

/* Do the extra fields disappear if every "12,5" in a column with fractions is one number? */
static bool has_split_numbers(const struct sql_copy_format *format, struct line line) {
    uint32_t i = 0;
    if (format->delimiter != ',' || line.count <= format->column_count) return false;
    for (uint32_t c = 0; c < format->column_count; c++, i++) {
        enum sql_type type = format->columns[c].type.type;
        bool has_extra = line.count - i > format->column_count - c;
        if (!has_extra || !is_number_type(type) || sql_type_is_integer(type)) continue;
        struct slice whole = line.fields[i].bytes;
        (void)scan_take(&whole, '-');
        i += is_digits(whole) && is_digits(line.fields[i + 1].bytes);
    }
    return i == line.count;
}

static bool has_blank_tail(const struct sql_copy_format *format, struct line line) {
    for (uint32_t i = format->column_count; i < line.count; i++)
        if (line.fields[i].bytes.len > 0) return false;
    return line.count > format->column_count;
}

/* NULL if nothing is known. */
static const char *line_hint(const struct sql_copy_advice *advice,
                             const struct sql_copy_reader *reader, struct arena *arena,
                             const struct sql_error *error) {
    static const char title[] = "The file seems to have a title above its header. Remove the "
                                "lines before the header.";
    const struct sql_copy_format *format = reader->format;
    struct slice text = reader->last_line;
    struct line line = split(format, text, arena);
    bool is_first = reader->line == 1, fits = line.count == format->column_count;
    /* "1;2,5" has two fields by either separator. The header, or the failure at once, decides. */
    const char *separator =
        fits && !is_first ? advice->separator : other_separator(format, text, arena);
    if (separator) return arena_printf(arena, "The fields seem to be separated by %s.", separator);
    if (advice->header_is_title && reader->line <= TITLE_LINES_MAX && error->hint[0] == '\0')
        return title;
    if (line.filled == 0)
        return "The line is empty, and COPY reads every line as a row. Remove it.";
    if (names_columns(format, line) && !is_first)
        return "The line seems to be a header. Only the first line can be one: remove any title "
               "above it, or the repeated header.";
    if (names_columns(format, line) && format->header == SQL_COPY_NO_HEADER)
        return "The line seems to be a header. Use the option HEADER.";
    if (is_first && line.filled == 1 && format->column_count > 1 && !is_digit(scan_peek(text)))
        return title;
    if (is_first && slice_has_prefix(text, BYTE_ORDER_MARK))
        return "The file begins with a byte order mark. Save it as UTF-8 without one.";
    if (has_split_numbers(format, line))
        return "A number seems to have a decimal comma, which separates fields here. Save numbers "
               "in the form 1234.5.";
    if (has_blank_tail(format, line)) return "The line ends with empty fields. Remove them.";
    return NULL;
}

void sql_copy_advise_on_line(const struct sql_copy_advice *advice,
                             const struct sql_copy_reader *reader, struct arena *arena,
                             struct sql_error *error) {
    bool is_data_error = strncmp(error->sqlstate, "22", 2) == 0;
    if (!is_data_error || !reader->last_line.data || reader->last_line.len > LINE_MAX_BYTES) return;
    const char *hint = line_hint(advice, reader, arena, error);
    if (hint) sql_error_hint(error, "%s", hint);
}

bool sql_copy_advise_on_header(struct sql_copy_advice *advice, const struct sql_copy_format *format,
                               struct slice header, struct arena *arena,
                               struct sql_error *warning) {
    if (header.len > LINE_MAX_BYTES) return false;
    struct line line = split(format, header, arena);
    if (line.filled <= 1 && format->column_count > 1) {
        advice->separator = other_separator(format, header, arena);
        advice->header_is_title = advice->separator == NULL;
    }
    uint32_t c = 0;
    while (c < format->column_count && c < line.count &&
           is_named(&line.fields[c], format->columns[c].name))
        c++;
    if (c == format->column_count || !names_columns(format, line)) return false;
    (void)sql_error_set(warning, "01000", "the header names the columns in another order");
    sql_error_detail(warning, "Field %u is named \"%.*s\", but is loaded into column \"%s\".",
                     c + 1, (int)line.fields[c].bytes.len, (const char *)line.fields[c].bytes.data,
                     format->columns[c].name);
    sql_error_hint(warning, "COPY assigns fields by position. List the columns after the table's "
                            "name, in the order of the file.");
    return true;
}
