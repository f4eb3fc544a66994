/* json_string.h - quotes a text for programs that write JSON by hand. */
#ifndef CAIRN_JSON_STRING_H
#define CAIRN_JSON_STRING_H

#include "buf.h"

/* Appends `text`, which is valid UTF-8, with its quotation marks. */
static inline void json_string_append(struct buf *out, struct slice text) {
    buf_append_byte(out, '"');
    for (size_t i = 0; i < text.len; i++) {
        if (text.data[i] == '"' || text.data[i] == '\\') buf_append_byte(out, '\\');
        if (text.data[i] < ' ')
            buf_printf(out, "\\u%04x", text.data[i]);
        else
            buf_append_byte(out, text.data[i]);
    }
    buf_append_byte(out, '"');
}

#endif
