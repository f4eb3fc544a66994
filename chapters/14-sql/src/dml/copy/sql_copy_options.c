/* sql_copy_options.c - what the options of COPY say, with PostgreSQL's errors. */
#include <ctype.h>
#include <string.h>

#include "mem.h"
#include "sql_copy_format.h"
#include "sql_encoding.h"

/* What an option's value is, and where it goes. */
enum option_type {
    OPTION_FORMAT,
    OPTION_HEADER,
    OPTION_CHARACTER,
    OPTION_TEXT,
    OPTION_COLUMNS,
    OPTION_ENCODING,
    OPTION_NOTHING
};

struct option {
    const char *name, *title;
    enum option_type type;
    size_t offset; /* in struct sql_copy_format; of OPTION_COLUMNS, in struct sql_copy_column */
    bool csv_only;
    const char *only; /* "COPY TO": in this direction alone */
};

static const struct option known[] = {
    {"format", "", OPTION_FORMAT, 0, false, NULL},
    {"delimiter", "DELIMITER", OPTION_CHARACTER, offsetof(struct sql_copy_format, delimiter), false,
     NULL},
    {"null", "NULL", OPTION_TEXT, offsetof(struct sql_copy_format, null), false, NULL},
    {"header", "HEADER", OPTION_HEADER, 0, false, NULL},
    {"quote", "quote", OPTION_CHARACTER, offsetof(struct sql_copy_format, quote), true, NULL},
    {"escape", "escape", OPTION_CHARACTER, offsetof(struct sql_copy_format, escape), true, NULL},
    {"force_quote", "force quote", OPTION_COLUMNS, offsetof(struct sql_copy_column, force_quote),
     true, "COPY TO"},
    {"force_not_null", "force not null", OPTION_COLUMNS,
     offsetof(struct sql_copy_column, force_not_null), true, "COPY FROM"},
    {"force_null", "force null", OPTION_COLUMNS, offsetof(struct sql_copy_column, force_null), true,
     "COPY FROM"},
    {"encoding", "", OPTION_ENCODING, 0, false, NULL},
    {"freeze", "", OPTION_NOTHING, 0, false, NULL}, /* of how PostgreSQL stores rows */
};

static int find(const char *name) {
    for (size_t i = 0; i < ARRAY_LEN(known); i++) {
        if (strcmp(known[i].name, name) == 0) return (int)i;
    }
    return -1;
}

static const char *value_of(const struct ast_copy_option *option) {
    return option->value == NULL ? "true" : option->value;
}

/* ---- values ---------------------------------------------------------------------------------- */

static enum status take_kind(struct sql_copy_format *format, const struct ast_copy_option *option,
                             struct sql_error *error) {
    static const char *const kinds[] = {"text", "csv", "binary"};
    size_t i = 0;
    while (i < ARRAY_LEN(kinds) && strcmp(kinds[i], value_of(option)) != 0)
        i++;
    if (i == ARRAY_LEN(kinds)) {
        return sql_error_set_at(error, option->position, SQLSTATE_INVALID_PARAMETER_VALUE,
                                "COPY format \"%s\" not recognized", value_of(option));
    }
    format->kind = (enum sql_copy_kind)i;
    return STATUS_OK;
}

static enum status take_header(struct sql_copy_format *format, const char *value, bool from,
                               struct sql_error *error) {
    static const char *const words[] = {"false", "off", "0", "true", "on", "1", "match"};
    size_t i = 0;
    while (i < ARRAY_LEN(words) && strcmp(words[i], value) != 0)
        i++;
    if (i == ARRAY_LEN(words)) {
        return sql_error_set(error, SQLSTATE_SYNTAX_ERROR,
                             "header requires a Boolean value or \"match\"");
    }
    format->header = (enum sql_copy_header)(i / 3); /* the words stand three by three */
    if (format->header != SQL_COPY_HEADER_MATCH || from) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                         "cannot use \"match\" with HEADER in COPY TO");
}

/* Sets a flag for the columns that are named. */
static enum status take_columns(struct sql_copy_format *format,
                                const struct ast_copy_option *option, size_t offset,
                                const char *relation, struct sql_error *error) {
    for (size_t i = 0; i < (option->star ? 1 : option->names.count); i++) {
        bool found = option->star;
        for (uint32_t c = 0; c < format->column_count; c++) {
            struct sql_copy_column *column = &format->columns[c];
            if (!option->star && strcmp(column->name, option->names.items[i]) != 0) continue;
            *((bool *)column + offset) = found = true;
        }
        if (found) continue;
        const char *name = option->names.items[i];
        if (relation == NULL)
            return sql_error_set(error, SQLSTATE_UNDEFINED_COLUMN, "column \"%s\" does not exist",
                                 name);
        char title[SQL_NAME_MAX + 1] = {0};
        for (size_t at = 0; option->name[at] != '\0'; at++)
            title[at] = (char)toupper(option->name[at]);
        return sql_error_set(error, SQLSTATE_INVALID_COLUMN_REFERENCE,
                             "%s column \"%s\" not referenced by COPY", title, name);
    }
    return STATUS_OK;
}

static enum status take(struct sql_copy_format *format, const struct ast_copy_option *option,
                        const struct option *meaning, const struct ast_copy *copy,
                        struct sql_error *error) {
    const char *value = value_of(option);
    switch (meaning->type) {
    case OPTION_HEADER:
        return take_header(format, value, copy->from, error);
    case OPTION_COLUMNS:
        return take_columns(format, option, meaning->offset, copy->relation.name, error);
    case OPTION_TEXT:
        *(struct slice *)(void *)((char *)format + meaning->offset) = slice_of_string(value);
        return STATUS_OK;
    case OPTION_CHARACTER:
        *((char *)format + meaning->offset) = value[0];
        if (strlen(value) == 1) return STATUS_OK;
        return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "COPY %s must be a single one-byte character", meaning->name);
    case OPTION_ENCODING:
        format->encoding = sql_encoding_find(slice_of_string(value));
        if (format->encoding >= 0) return STATUS_OK;
        return sql_error_set_at(error, option->position, SQLSTATE_INVALID_PARAMETER_VALUE,
                                "argument to option \"encoding\" must be a valid encoding name");
    default:
        return STATUS_OK;
    }
}

/* ---- rules ----------------------------------------------------------------------------------- */

/* Options that this format, or direction, has not. */
static enum status check_place(const struct sql_copy_format *format, const struct option *meaning,
                               bool from, struct sql_error *error) {
    if (format->kind == SQL_COPY_BINARY && !meaning->csv_only && meaning->title[0] != '\0') {
        return sql_error_set(error,
                             meaning->type == OPTION_HEADER ? SQLSTATE_FEATURE_NOT_SUPPORTED
                                                            : SQLSTATE_SYNTAX_ERROR,
                             "cannot specify %s in BINARY mode", meaning->title);
    }
    if (format->kind != SQL_COPY_CSV && meaning->csv_only) {
        return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "COPY %s available only in CSV mode", meaning->title);
    }
    if (meaning->only == NULL || (strcmp(meaning->only, "COPY FROM") == 0) == from)
        return STATUS_OK;
    return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED, "COPY %s only available using %s",
                         meaning->title, meaning->only);
}

/* What would not be told apart. */
static enum status check_characters(const struct sql_copy_format *format, struct sql_error *error) {
    bool csv = format->kind == SQL_COPY_CSV;
    char delimiter = format->delimiter;
    if (delimiter == '\n' || delimiter == '\r' ||
        (!csv && strchr("\\.abcdefghijklmnopqrstuvwxyz0123456789", delimiter) != NULL)) {
        return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                             "COPY delimiter cannot be \"%c\"", delimiter);
    }
    if (csv && delimiter == format->quote) {
        return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                             "COPY delimiter and quote must be different");
    }
    const char forbidden[] = {delimiter, '\n', '\r', csv ? format->quote : delimiter};
    for (size_t i = 0; i < sizeof forbidden && format->null.len > 0; i++) {
        if (memchr(format->null.data, forbidden[i], format->null.len) == NULL) continue;
        return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             i == 0   ? "COPY delimiter must not appear in the NULL specification"
                             : i == 3 ? "CSV quote character must not appear in the NULL "
                                        "specification"
                                      : "COPY null representation cannot use newline or carriage "
                                        "return");
    }
    return STATUS_OK;
}

enum status sql_copy_format_init(struct sql_copy_format *format, const struct ast_copy *copy,
                                 struct sql_error *error) {
    unsigned given = 0;
    bool escape = false;
    for (size_t i = 0; i < copy->option_count; i++) {
        const struct ast_copy_option *option = &copy->options[i];
        int at = find(option->name);
        bool twice = at >= 0 && (given & 1U << at) != 0;
        if (at < 0 || twice) {
            return twice ? sql_error_set_at(error, option->position, SQLSTATE_SYNTAX_ERROR,
                                            "conflicting or redundant options")
                         : sql_error_set_at(error, option->position, SQLSTATE_SYNTAX_ERROR,
                                            "option \"%s\" not recognized", option->name);
        }
        given |= 1U << at;
        escape |= strcmp(option->name, "escape") == 0;
        if (known[at].type == OPTION_FORMAT) TRY(take_kind(format, option, error));
    }
    bool csv = format->kind == SQL_COPY_CSV;
    format->delimiter = csv ? ',' : '\t';
    format->null = csv ? SLICE_EMPTY : SLICE_LITERAL("\\N");
    format->quote = '"';
    format->encoding = -1;
    for (size_t i = 0; i < copy->option_count; i++) {
        const struct option *meaning = &known[find(copy->options[i].name)];
        TRY(check_place(format, meaning, copy->from, error));
        TRY(take(format, &copy->options[i], meaning, copy, error));
    }
    if (!escape) format->escape = format->quote;
    return format->kind == SQL_COPY_BINARY ? STATUS_OK : check_characters(format, error);
}
