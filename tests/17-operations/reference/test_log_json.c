/* test_log_json.c - log lines as JSON, whatever bytes they quote. */
#include <jansson.h>

#include "harness.h"
#include "log.h"
#include "log_json.h"
#include "prng.h"

static void append_line(void *out, struct slice line) { buf_append_slice(out, line); }

TEST("4", 0, pairs_become_fields_of_the_type_of_their_conversion) {
    struct buf out = BUF_INIT;
    struct log log = {.node_id = 2, .colour = true, .write = append_line, .write_arg = &out};
    log_set_formatter(log_json_format);
    log_warn(&log, "m", "no --join=%s term=%d: so ms=%.3f user=%s reason=\"%.*s\"", "a b=c", 4, 0.1,
             "123", 3, "x y z");
    assert_slice_equal(
        SLICE_LITERAL("{\"level\":\"warn\",\"module\":\"m\",\"node\":2,"
                      "\"message\":\"no --join=a b=c: so\",\"fields\":"
                      "{\"term\":4,\"ms\":0.1,\"user\":\"123\",\"reason\":\"x y\"}}\n"),
        buf_slice(&out));
    buf_deinit(&out);
}

TEST("4", 0, no_argument_breaks_a_line_or_adds_a_field) {
    static const char alphabet[] = "ab =\"\\%\n\xc3\xa9";
    struct buf out = BUF_INIT;
    struct log log = {.write = append_line, .write_arg = &out};
    struct prng prng;
    prng_seed(&prng, 1);
    log_set_formatter(log_json_format);
    for (size_t len = 0; len < 1100; len++) {
        char text[1100] = "";
        for (size_t i = 0; i < len; i++)
            text[i] = alphabet[prng_below(&prng, sizeof alphabet - 1)];
        buf_clear(&out);
        log_info(&log, "m", "%s user=\"%s\" count=%zu", text, text, len);
        json_t *line = json_loadb((const char *)out.data, out.len, 0, NULL);
        assert_int_equal(2, json_object_size(json_object_get(line, "fields")));
        assert_null(memchr(out.data, '\n', out.len - 1));
        json_decref(line);
    }
    buf_deinit(&out);
}

TEST("4", 0, a_long_value_is_cut_between_characters) {
    struct buf out = BUF_INIT, text = BUF_INIT;
    struct log log = {.write = append_line, .write_arg = &out};
    log_set_formatter(log_json_format);
    while (text.len < 2000)
        buf_append_string(&text, "\xc3\xa9\xe2\x82\xac\xf0\x9f\x98\x80");
    for (int shift = 1; shift <= 9; shift++) {
        buf_clear(&out);
        log_info(&log, "m", "%*s text=\"%.*s\"", shift, "x", (int)text.len,
                 (const char *)text.data);
        json_t *line = json_loadb((const char *)out.data, out.len, 0, NULL);
        json_t *value = json_object_get(json_object_get(line, "fields"), "text");
        struct slice kept = slice_of_string(json_string_value(value));
        assert_true(kept.len > 1000 && slice_has_prefix(buf_slice(&text), kept));
        json_decref(line);
    }
    buf_deinit(&out);
    buf_deinit(&text);
}
