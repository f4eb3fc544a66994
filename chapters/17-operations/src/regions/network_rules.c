/* network_rules.c - a line is blank, or has two ports and then a round trip or "cut". */
#include "network_rules.h"

static bool is_blank(uint8_t byte) { return byte == ' ' || byte == '\t' || byte == '\r'; }

/* Empty at the end of the line. */
static struct slice take_word(struct slice *text) {
    while (text->len > 0 && is_blank(text->data[0]))
        *text = slice_from(*text, 1);
    struct slice word = slice_of(text->data, 0);
    for (; text->len > 0 && !is_blank(text->data[0]) && text->data[0] != '\n'; word.len++)
        *text = slice_from(*text, 1);
    return word;
}

static bool parse_number(struct slice word, unsigned max, uint16_t *out) {
    unsigned value = 0;
    for (size_t i = 0; i < word.len && value <= max; i++) {
        if (word.data[i] < '0' || word.data[i] > '9') return false;
        value = value * 10 + (unsigned)(word.data[i] - '0');
    }
    *out = (uint16_t)value;
    return word.len > 0 && value <= max;
}

static bool parse_line(struct slice *text, uint16_t own_port, struct network_rules *out) {
    uint16_t a = 0, b = 0, rule = NETWORK_CUT;
    struct slice word = take_word(text);
    if (word.len == 0) return true;
    if (!parse_number(word, UINT16_MAX, &a) || !parse_number(take_word(text), UINT16_MAX, &b))
        return false;
    word = take_word(text);
    if (!slice_equal(word, SLICE_LITERAL("cut")) &&
        !parse_number(word, SIMULATED_ROUND_TRIP_MAX_MS, &rule))
        return false;
    if (a == own_port || b == own_port) out->round_trip_ms[a == own_port ? b : a] = rule;
    return take_word(text).len == 0;
}

unsigned network_rules_parse(struct slice text, uint16_t own_port, struct network_rules *out) {
    memset(out, 0, sizeof(*out));
    for (unsigned line = 1;; line++) {
        if (!parse_line(&text, own_port, out)) return line;
        if (text.len == 0) return 0;
        text = slice_from(text, 1);
    }
}
