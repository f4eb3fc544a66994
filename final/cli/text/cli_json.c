/* cli_json.c - see the header. */
#include "cli_json.h"

#include <assert.h>
#include <stdio.h>

#include "calendar.h"
#include "cli_key.h"

json_t *cli_json_slice(struct slice text) {
    json_t *value = json_stringn(text.len > 0 ? (const char *)text.data : "", text.len);
    if (value != NULL) return value;
    struct buf escaped = BUF_INIT;
    for (size_t i = 0; i < text.len; i++)
        buf_printf(&escaped, text.data[i] < 0x80 ? "%c" : "\\x%02x", text.data[i]);
    value = json_stringn((const char *)escaped.data, escaped.len);
    buf_deinit(&escaped);
    return value;
}

json_t *cli_json_text(const char *text) { return cli_json_slice(slice_of_string(text)); }

json_t *cli_json_key(struct slice key) {
    if (key.len == 0) return json_null();
    struct buf text = BUF_INIT;
    cli_key_print(key, &text);
    json_t *value = cli_json_slice(buf_slice(&text));
    buf_deinit(&text);
    return value;
}

json_t *cli_json_id(uint64_t id) { return cli_json_count(id != 0, id); }

json_t *cli_json_count(bool is_known, uint64_t count) {
    return is_known ? json_integer(JSON_INT(count)) : json_null();
}

json_t *cli_json_state(const char *name) {
    char word[32];
    (void)snprintf(word, sizeof(word), "%s", name);
    for (char *blank; (blank = strchr(word, ' ')) != NULL;)
        *blank = '_';
    return json_string(word);
}

json_t *cli_json_time(int64_t unix_us) {
    if (unix_us == 0) return json_null();
    struct civil_time time = calendar_split(unix_us + CALENDAR_UNIX_EPOCH * US_PER_DAY);
    return json_sprintf("%04d-%02d-%02dT%02d:%02d:%02d.%06dZ", time.year, time.month, time.day,
                        time.hour, time.minute, time.second, time.microsecond);
}

void cli_json_print(json_t *object) {
    assert(object != NULL);
    (void)json_dumpf(object, stdout, JSON_COMPACT); /* cli_flush_output reports a failure */
    putchar('\n');
    json_decref(object);
}

void cli_json_print_either(bool json, json_t *object, struct cli_table *table) {
    if (json) {
        cli_json_print(object);
        cli_table_deinit(table);
    } else {
        cli_table_print(table);
        json_decref(object);
    }
}
