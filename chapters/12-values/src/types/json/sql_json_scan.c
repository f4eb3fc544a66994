/* sql_json_scan.c - skips over valid JSON by counting brackets outside strings. */
#include "sql_json_internal.h"

struct slice json_trim(struct slice text) {
    while (text.len > 0 && text.data[0] <= ' ')
        text = slice_from(text, 1);
    while (text.len > 0 && text.data[text.len - 1] <= ' ')
        text.len--;
    return text;
}

enum json_kind json_kind_of(struct slice text) {
    static const char first[] = "n\"0ft[{"; /* as enum json_kind; all numbers are alike */
    const char *kind = text.len > 0 ? memchr(first, text.data[0], sizeof first - 1) : first;
    return kind != NULL ? (enum json_kind)(kind - first) : JSON_NUMBER;
}

/* The offset of the first comma or colon outside strings and brackets, or else the length. */
static size_t find_separator(struct pace *pace, struct slice text) {
    enum { PORTION_BYTES = 128 };
    static const int16_t nesting[256] = {['['] = 1, ['{'] = 1, [']'] = -1, ['}'] = -1};
    bool in_string = false;
    int64_t depth = 0;
    for (size_t at = 0; at < text.len && pace_step(pace, PORTION_BYTES);) {
        size_t end = text.len - at < PORTION_BYTES ? text.len : at + PORTION_BYTES;
        for (; at < end; at++) {
            uint8_t c = text.data[at];
            if (c == '"') {
                in_string = !in_string;
            } else if (!in_string) {
                if (depth == 0 && (c == ',' || c == ':')) return at;
                depth += nesting[c];
            } else if (c == '\\' && ++at == text.len) {
                break;
            }
        }
    }
    return text.len;
}

static struct slice take_part(struct json_scan *scan) {
    struct slice part = slice_of(scan->rest.data, find_separator(scan->pace, scan->rest));
    scan->rest = slice_from(scan->rest, part.len < scan->rest.len ? part.len + 1 : part.len);
    return json_trim(part);
}

struct json_scan json_scan_of(struct pace *pace, struct slice text) {
    enum json_kind kind = json_kind_of(text);
    struct json_scan scan = {.pace = pace, .is_object = kind == JSON_OBJECT};
    if (kind >= JSON_ARRAY && text.len > 2) scan.rest = slice_of(text.data + 1, text.len - 2);
    return scan;
}

bool json_scan_next(struct json_scan *scan) {
    if (scan->rest.len == 0) return false;
    if (scan->is_object) scan->name = take_part(scan);
    scan->value = take_part(scan);
    return scan->value.len > 0 && !pace_stopped(scan->pace);
}

uint32_t json_scan_count(struct pace *pace, struct slice text) {
    uint32_t count = 0;
    for (struct json_scan scan = json_scan_of(pace, text); json_scan_next(&scan);)
        count++;
    return count;
}

/* json_unescape trusts its input, so escapes are checked first. */
enum status json_scan_string(struct arena *arena, struct slice source, struct slice *out,
                             struct sql_error *error) {
    if (source.len < 2 || source.data[0] != '"')
        return sql_error_set(error, SQLSTATE_DATA_CORRUPTED, "malformed JSON string");
    if (memchr(source.data, '\\', source.len)) TRY(json_check(arena, source, error));
    return json_unescape(arena, source, out, error);
}

enum status json_scan_member(struct arena *arena, struct slice text, struct slice name,
                             bool has_unique_names, struct slice *out, struct sql_error *error) {
    struct json_scan scan = json_scan_of(arena_pace(arena), text);
    *out = SLICE_EMPTY;
    while (scan.is_object && json_scan_next(&scan)) {
        struct slice found = SLICE_EMPTY;
        TRY(json_scan_string(arena, scan.name, &found, error));
        if (!slice_equal(found, name)) continue;
        *out = scan.value;
        if (has_unique_names) break;
    }
    return sql_arena_check(arena, error);
}

struct slice json_scan_element(struct pace *pace, struct slice text, int64_t number) {
    if (json_kind_of(text) != JSON_ARRAY) return SLICE_EMPTY;
    if (number < 0) number += json_scan_count(pace, text);
    for (struct json_scan scan = json_scan_of(pace, text); json_scan_next(&scan); number--)
        if (number == 0) return scan.value;
    return SLICE_EMPTY;
}
