/* base64.c - adapts OpenSSL's base64 to buffers. */
#include "base64.h"

#include <ctype.h>
#include <openssl/evp.h>

void base64_encode(struct slice bytes, struct buf *out) {
    buf_reserve(out, (bytes.len + 2) / 3 * 4 + 1);
    out->len += (size_t)EVP_EncodeBlock(out->data + out->len, bytes.data, (int)bytes.len);
}

/* OpenSSL decodes only the standard alphabet with padding, and accepts '=' anywhere. */
bool base64_decode(struct slice text, struct buf *out) {
    struct buf padded = BUF_INIT;
    buf_reserve(&padded, text.len + 3);
    for (size_t i = 0; i < text.len; i++)
        if (text.data[i] != '\r' && text.data[i] != '\n') padded.data[padded.len++] = text.data[i];
    for (int i = 0; i < 2 && padded.len > 0 && padded.data[padded.len - 1] == '='; i++)
        padded.len--;
    size_t digits = padded.len;
    bool valid = digits % 4 != 1;
    for (uint8_t *at = padded.data; valid && at < padded.data + padded.len; at++) {
        if (*at == '-') *at = '+';
        if (*at == '_') *at = '/';
        valid = isalnum(*at) || *at == '+' || *at == '/';
    }
    while (padded.len % 4 != 0)
        buf_append_byte(&padded, '=');
    buf_reserve(out, padded.len + 1);
    valid = valid && EVP_DecodeBlock(out->data + out->len, padded.data, (int)padded.len) >= 0;
    if (valid) out->len += digits * 3 / 4;
    buf_deinit(&padded);
    return valid;
}
