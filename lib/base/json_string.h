/* json_string.h - quotes a text for programs that write JSON by hand. */
#ifndef CAIRN_JSON_STRING_H
#define CAIRN_JSON_STRING_H

#include "buf.h"

/* Appends `text` as it stands between the quotation marks, with the escapes that PostgreSQL uses.
 * A long text may be passed in pieces, cut anywhere. */
static inline void json_string_escape(struct buf *out, struct slice text) {
    static const char short_forms[] = {['\b'] = 'b', ['\t'] = 't', ['\n'] = 'n', ['\f'] = 'f',
                                       ['\r'] = 'r', ['"'] = '"',  ['\\'] = '\\'};
    size_t done = 0;
    for (size_t at = 0; at < text.len; at++) {
        uint8_t c = text.data[at];
        if (c >= ' ' && c != '"' && c != '\\') continue;
        buf_append(out, text.data + done, at - done);
        done = at + 1;
        if (short_forms[c] != '\0')
            buf_printf(out, "\\%c", short_forms[c]);
        else
            buf_printf(out, "\\u%04x", c);
    }
    if (done < text.len) buf_append(out, text.data + done, text.len - done);
}

/* Appends `text`, which is valid UTF-8, with its quotation marks. */
static inline void json_string_append(struct buf *out, struct slice text) {
    buf_append_byte(out, '"');
    json_string_escape(out, text);
    buf_append_byte(out, '"');
}

#endif
