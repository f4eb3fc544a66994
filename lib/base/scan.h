/* scan.h - reading a text from its front, for parsers by hand.
 *
 * Letters, digits and blanks are those of ASCII, whatever the locale says; `c` may be -1, or 0,
 * where a text ends. */
#ifndef CAIRN_SCAN_H
#define CAIRN_SCAN_H

#include "slice.h"

static inline bool is_digit(int c) { return c >= '0' && c <= '9'; }
static inline bool is_letter(int c) { return (c | 0x20) >= 'a' && (c | 0x20) <= 'z'; }
static inline bool is_hex(int c) { return is_digit(c) || ((c | 0x20) >= 'a' && (c | 0x20) <= 'f'); }
/* Of a hexadecimal digit; -1: it is none. */
static inline int hex_value(int c) {
    return !is_hex(c) ? -1 : is_digit(c) ? c - '0' : (c | 0x20) - 'a' + 10;
}
static inline bool is_blank(int c) { return c == ' ' || (c >= '\t' && c <= '\r'); }

/* The next byte; 0 at the end. */
static inline uint8_t scan_peek(struct slice rest) { return rest.len > 0 ? rest.data[0] : 0; }

/* If it is the next byte. */
static inline bool scan_take(struct slice *rest, uint8_t c) {
    if (rest->len == 0 || rest->data[0] != c) return false;
    *rest = slice_of(rest->data + 1, rest->len - 1);
    return true;
}

/* What is left behind the blanks. */
static inline struct slice scan_blanks(struct slice rest) {
    while (is_blank(scan_peek(rest)))
        rest = slice_of(rest.data + 1, rest.len - 1);
    return rest;
}

/* Without the blanks around it. */
static inline struct slice scan_trim(struct slice text) {
    text = scan_blanks(text);
    while (text.len > 0 && is_blank(text.data[text.len - 1]))
        text.len--;
    return text;
}

#endif
