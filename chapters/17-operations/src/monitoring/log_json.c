/* log_json.c - splits a message at the keys of its format string. */
#include "log_json.h"

#include <jansson.h>
#include <stdio.h>

#include "mem.h"

enum { MESSAGE_CUT_BYTES = 1023 }; /* where log.c cuts a message */

/* The blank before the next "key=", or the end of the format. */
static const char *find_pair(const char *format) {
    for (; *format != '\0'; format++) {
        size_t len = *format == ' ' ? strspn(format + 1, "abcdefghijklmnopqrstuvwxyz_") : 0;
        if (len > 0 && format[1 + len] == '=') break;
    }
    return format;
}

/* Maps a position in the format to one in the message, by measuring what precedes it. */
static size_t message_offset(struct log_event *event, const char *position) {
    char *prefix = mem_printf("%.*s", (int)(position - event->format), event->format);
    va_list arguments;
    va_copy(arguments, event->arguments);
    int len = vsnprintf(NULL, 0, prefix, arguments);
    va_end(arguments);
    mem_free(prefix);
    return strnlen(event->message, len > 0 ? (size_t)len : 0);
}

/* The length limit may cut a character in two, which would make the whole value invalid UTF-8. */
static struct slice without_cut_character(struct slice text) {
    for (size_t back = 1; back <= 3 && back <= text.len; back++) {
        uint8_t byte = text.data[text.len - back];
        if ((byte & 0xc0) == 0x80) continue;
        size_t needed = 1 + (size_t)((byte >= 0xc0) + (byte >= 0xe0) + (byte >= 0xf0));
        return slice_of(text.data, needed > back ? text.len - back : text.len);
    }
    return text;
}

static struct slice expansion(struct log_event *event, const char *start, const char *end) {
    size_t offset = message_offset(event, start), limit = message_offset(event, end);
    struct slice text = slice_of(event->message + offset, limit - offset);
    return limit == MESSAGE_CUT_BYTES ? without_cut_character(text) : text;
}

/* Text that is not UTF-8 is written with \xNN escapes. */
static json_t *string_value(struct slice text) {
    json_t *value = json_stringn((const char *)text.data, text.len);
    if (value != NULL) return value;
    size_t size = 4 * text.len + sizeof "...";
    char *escaped = mem_alloc(size);
    value = json_string(slice_print(text, escaped, size));
    mem_free(escaped);
    return value;
}

/* The type follows the conversion, so that the user "123" stays a string. */
static json_t *field_value(struct log_event *event, const char *start, const char *end) {
    if (end - start >= 2 && *start == '"' && end[-1] == '"')
        return string_value(expansion(event, start + 1, end - 1));
    struct slice text = expansion(event, start, end);
    bool is_number = *start == '%' && start + 1 + strspn(start + 1, ".0123456789lzduf") == end;
    json_t *number =
        is_number ? json_loadb((const char *)text.data, text.len, JSON_DECODE_ANY, NULL) : NULL;
    return number != NULL ? number : string_value(text);
}

/* After the closing quote, or else before the next blank and any punctuation ahead of it. */
static const char *value_end(const char *start) {
    const char *quote = *start == '"' ? strchr(start + 1, '"') : NULL;
    if (quote != NULL) return quote + 1;
    const char *end = start + strcspn(start, " ");
    return end > start && strchr(":,;", end[-1]) != NULL ? end - 1 : end;
}

/* Returns the pairs, and appends the words around them to `prose`. */
static json_t *split_message(struct log_event *event, struct buf *prose) {
    const char *pair = find_pair(event->format);
    buf_append_slice(prose, expansion(event, event->format, pair));
    json_t *fields = json_object();
    while (*pair != '\0') {
        const char *equals = strchr(pair, '=');
        char *key = mem_printf("%.*s", (int)(equals - pair - 1), pair + 1);
        const char *end = value_end(equals + 1);
        json_object_set_new(fields, key, field_value(event, equals + 1, end));
        mem_free(key);
        pair = find_pair(end);
        buf_append_slice(prose, expansion(event, end, pair));
    }
    return fields;
}

static int append_output(const char *data, size_t len, void *line) {
    buf_append(line, data, len);
    return 0;
}

void log_json_format(struct log_event *event, struct buf *line) {
    struct buf prose = BUF_INIT;
    json_t *fields = split_message(event, &prose);
    json_t *object = json_object();
    if (event->time.len > 0) json_object_set_new(object, "time", string_value(event->time));
    json_object_set_new(object, "level", json_string(event->level));
    json_object_set_new(object, "module", json_string(event->module));
    if (event->node_id != 0)
        json_object_set_new(object, "node", json_integer((json_int_t)event->node_id));
    json_object_set_new(object, "message", string_value(buf_slice(&prose)));
    if (json_object_size(fields) > 0) json_object_set(object, "fields", fields);
    json_dump_callback(object, append_output, line, JSON_COMPACT | JSON_REAL_PRECISION(15));
    json_decref(object);
    json_decref(fields);
    buf_deinit(&prose);
}
