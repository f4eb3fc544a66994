/* live_terminal.c - what the cluster of live.h says, and what a scenario expects it to say.
 *
 * A line "= TEXT" is met by the next line of the terminal or of the nodes' logs that has TEXT in
 * it, as whole words. A run of blanks counts as one, and "..." stands for anything. Lines that it
 * passes over are gone, so several expectations are met in their order. A line of the log that
 * meets one is repeated in the terminal, where the reader is looking. Each labelled message is such
 * a line too (live_labels.c), so the order of messages and answers can be expected.
 *
 * A line "!= TEXT" matches in the same way, and fails if such a line comes before the next
 * caption. */
#include <string.h>

#include "live_internal.h"
#include "scan.h"

#define EXPECTATION_LIMIT_NS (60 * NS_PER_S)
#define ANYTHING "..."
#define FROM_THE_LOG "log:"
#define NO_ZONES "no time zones" /* true of every simulated machine, and left out of the log */
enum { HEARD_MAX_BYTES = 256 * 1024 };

struct slice live_take_line(struct slice *text) {
    const uint8_t *end = memchr(text->data, '\n', text->len);
    struct slice line = slice_of(text->data, end ? (size_t)(end - text->data) : text->len);
    *text = slice_from(*text, line.len + (end != NULL));
    return line;
}

static void append_squeezed(struct buf *out, struct slice text) {
    for (size_t i = 0; i < text.len; i++)
        if (i == 0 || text.data[i] != ' ' || text.data[i - 1] != ' ')
            buf_append_byte(out, text.data[i]);
}

static bool is_inside_a_word(struct slice line, size_t at) {
    if (at == 0 || at == line.len) return false;
    uint8_t before = line.data[at - 1], after = line.data[at];
    return (is_digit(before) || is_letter(before)) && (is_digit(after) || is_letter(after));
}

/* Beside "..." a word may go on. */
static bool line_has(struct slice line, struct slice pattern) {
    size_t from = 0;
    for (bool is_first = true;; is_first = false) {
        const uint8_t *gap = memmem(pattern.data, pattern.len, ANYTHING, strlen(ANYTHING));
        struct slice part =
            slice_of(pattern.data, gap ? (size_t)(gap - pattern.data) : pattern.len);
        for (;; from++) {
            if (from + part.len > line.len) return false;
            if (!slice_has_prefix(slice_from(line, from), part)) continue;
            if (is_first && is_inside_a_word(line, from)) continue;
            if (gap || !is_inside_a_word(line, from + part.len)) break;
        }
        if (!gap) return true;
        from += part.len;
        pattern = slice_from(pattern, part.len + strlen(ANYTHING));
    }
}

static void check_forbidden(struct live_terminal *terminal, struct slice line) {
    for (struct slice rest = buf_slice(&terminal->forbidden); rest.len > 0;) {
        struct slice text = live_take_line(&rest);
        if (line_has(line, text))
            buf_printf(&terminal->text, LIVE_NOT_SEEN ": a step without \"%.*s\"\n", (int)text.len,
                       (const char *)text.data);
    }
}

static void hear(struct live_terminal *terminal, struct slice lines) {
    if (terminal->heard.len > HEARD_MAX_BYTES) buf_clear(&terminal->heard);
    size_t start = terminal->heard.len;
    append_squeezed(&terminal->heard, lines);
    check_forbidden(terminal, slice_from(buf_slice(&terminal->heard), start));
}

void live_say(struct live *live, const char *name, struct slice text) {
    struct buf *out = &live->terminal.text;
    while (text.len > 0) {
        size_t start = out->len;
        if (*name != '\0') buf_printf(out, "%s: ", name);
        buf_append_slice(out, live_take_line(&text));
        buf_append_byte(out, '\n');
        hear(&live->terminal, slice_from(buf_slice(out), start));
    }
}

void live_terminal_hear(struct live *live, struct slice line) { hear(&live->terminal, line); }

void live_terminal_log(void *arg, struct slice line) {
    struct live_terminal *terminal = arg;
    if (memmem(line.data, line.len, NO_ZONES, strlen(NO_ZONES))) return;
    buf_append_slice(&terminal->log, line);
    while (line.len > 0 && line.data[0] != ' ') /* its time */
        line = slice_from(line, 1);
    hear(terminal, SLICE_LITERAL(FROM_THE_LOG));
    hear(terminal, line);
}

void live_terminal_expect(struct live *live, const char *text) {
    struct live_terminal *terminal = &live->terminal;
    buf_clear(&terminal->expected);
    append_squeezed(&terminal->expected, scan_trim(slice_of_string(text)));
    terminal->give_up_ns = live_now_ns(live) + EXPECTATION_LIMIT_NS;
    live_terminal_look(live);
}

void live_terminal_forbid(struct live *live, const char *text) {
    append_squeezed(&live->terminal.forbidden, scan_trim(slice_of_string(text)));
    buf_append_byte(&live->terminal.forbidden, '\n');
}

void live_terminal_look(struct live *live) {
    struct live_terminal *terminal = &live->terminal;
    struct slice rest = buf_slice(&terminal->heard);
    while (terminal->expected.len > 0 && rest.len > 0) {
        struct slice line = live_take_line(&rest);
        if (!line_has(line, buf_slice(&terminal->expected))) continue;
        buf_clear(&terminal->expected);
        if (slice_has_prefix(line, SLICE_LITERAL(FROM_THE_LOG)))
            buf_printf(&terminal->text, "%.*s\n", (int)line.len, (const char *)line.data);
    }
    if (rest.len < terminal->heard.len)
        buf_consume(&terminal->heard, terminal->heard.len - rest.len);
    if (terminal->expected.len == 0 || live_now_ns(live) < terminal->give_up_ns) return;
    buf_printf(&terminal->text, LIVE_NOT_SEEN ": %.*s\n", (int)terminal->expected.len,
               (const char *)terminal->expected.data);
    buf_clear(&terminal->expected);
}

void live_terminal_deinit(struct live_terminal *terminal) {
    buf_deinit(&terminal->text);
    buf_deinit(&terminal->log);
    buf_deinit(&terminal->heard);
    buf_deinit(&terminal->expected);
    buf_deinit(&terminal->forbidden);
}
