/* saslprep.c - the tables of RFC 3454 come from libidn, and normalization from utf8proc.
 *
 * The RFC checks for prohibited characters after normalization. libpq checks before it, and both
 * sides must derive the same key, so libidn's own SASLprep profile is not used. */
#include "saslprep.h"

#include <stdlib.h>
#include <stringprep.h>
#include <utf8proc.h>

#include "mem.h"

/* A table is a list of ranges that ends with two zeros. */
static bool is_in(const Stringprep_table_element *table, int32_t character) {
    uint32_t code = (uint32_t)character;
    for (; table->start != 0 || table->end != 0; table++)
        if (code == table->start || (code > table->start && code <= table->end)) return true;
    return false;
}

static bool is_prohibited(int32_t character) {
    const Stringprep_table_element *tables[] = {stringprep_rfc3454_A_1,   stringprep_rfc3454_C_2_1,
                                                stringprep_rfc3454_C_2_2, stringprep_rfc3454_C_3,
                                                stringprep_rfc3454_C_4,   stringprep_rfc3454_C_5,
                                                stringprep_rfc3454_C_6,   stringprep_rfc3454_C_7,
                                                stringprep_rfc3454_C_8,   stringprep_rfc3454_C_9};
    for (size_t i = 0; i < ARRAY_LEN(tables); i++)
        if (is_in(tables[i], character)) return true;
    return false;
}

/* Turns every kind of space into U+0020, and drops invisible characters such as the soft hyphen.
 * Right-to-left text must begin and end with such a character, and have no left-to-right one. */
static bool map_and_check(struct slice text, struct buf *out) {
    bool has_right_to_left = false, has_left_to_right = false;
    bool first_is_right_to_left = false, is_right_to_left = false;
    while (text.len > 0) {
        int32_t character;
        utf8proc_ssize_t len = utf8proc_iterate(text.data, (utf8proc_ssize_t)text.len, &character);
        if (len < 0) return false;
        text = slice_from(text, (size_t)len);
        if (is_in(stringprep_rfc3454_C_1_2, character)) character = ' ';
        if (is_in(stringprep_rfc3454_B_1, character)) continue;
        if (is_prohibited(character)) return false;
        is_right_to_left = is_in(stringprep_rfc3454_D_1, character);
        if (out->len == 0) first_is_right_to_left = is_right_to_left;
        has_right_to_left |= is_right_to_left;
        has_left_to_right |= is_in(stringprep_rfc3454_D_2, character);
        uint8_t encoded[4];
        buf_append(out, encoded, (size_t)utf8proc_encode_char(character, encoded));
    }
    if (!has_right_to_left) return out->len > 0;
    return first_is_right_to_left && is_right_to_left && !has_left_to_right;
}

bool saslprep(struct slice password, struct buf *out) {
    struct buf mapped = BUF_INIT;
    uint8_t *normalized = NULL;
    utf8proc_ssize_t len = -1;
    if (map_and_check(password, &mapped))
        len = utf8proc_map(mapped.data, (utf8proc_ssize_t)mapped.len, &normalized,
                           UTF8PROC_STABLE | UTF8PROC_COMPOSE | UTF8PROC_COMPAT);
    if (len > 0) buf_append(out, normalized, (size_t)len);
    free(normalized);
    buf_deinit(&mapped);
    return len > 0;
}
