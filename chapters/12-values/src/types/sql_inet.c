/* sql_inet.c - the stored, text and binary forms of inet and cidr. */
#include "sql_inet.h"

#include <arpa/inet.h>
#include <sys/socket.h>

#include "scan.h"
#include "sql_format.h"

/* ---- the stored form ------------------------------------------------------------------------- */

uint8_t sql_inet_mask_byte(struct sql_inet inet, size_t i) {
    if (inet.mask_bits <= 8 * i) return 0;
    size_t ones = inet.mask_bits - 8 * i;
    return (uint8_t)(ones >= 8 ? UINT8_MAX : UINT8_MAX << (8 - ones));
}

struct sql_inet sql_inet_network(struct sql_inet inet) {
    for (size_t i = 0; i < inet.size_bytes; i++)
        inet.address[i] &= sql_inet_mask_byte(inet, i);
    return inet;
}

struct slice sql_inet_encode(struct arena *arena, struct sql_inet inet) {
    size_t size = inet.size_bytes;
    struct sql_inet network = sql_inet_network(inet);
    uint8_t *stored = arena_alloc(arena, 2 + 2 * size);
    stored[0] = inet.size_bytes;
    memcpy(stored + 1, network.address, size);
    stored[1 + size] = inet.mask_bits;
    memcpy(stored + 2 + size, inet.address, size);
    return slice_of(stored, 2 + 2 * size);
}

struct sql_inet sql_inet_decode(struct slice stored) {
    struct sql_inet inet = {.size_bytes = SQL_IPV4_BYTES};
    size_t size = scan_peek(stored) == SQL_IPV6_BYTES ? SQL_IPV6_BYTES : SQL_IPV4_BYTES;
    if (stored.len != 2 + 2 * size || stored.data[1 + size] > 8 * size) return inet;
    inet.size_bytes = (uint8_t)size;
    inet.mask_bits = stored.data[1 + size];
    memcpy(inet.address, stored.data + 2 + size, size);
    return inet;
}

static bool has_host_bits(struct sql_inet inet) {
    struct sql_inet network = sql_inet_network(inet);
    return memcmp(network.address, inet.address, inet.size_bytes) != 0;
}

/* ---- text ------------------------------------------------------------------------------------ */

void sql_inet_print(struct sql_inet inet, bool with_mask, struct buf *out) {
    char text[INET6_ADDRSTRLEN] = "";
    int family = inet.size_bytes == SQL_IPV4_BYTES ? AF_INET : AF_INET6;
    (void)inet_ntop(family, inet.address, text, sizeof text);
    buf_append_string(out, text);
    if (with_mask) buf_printf(out, "/%u", inet.mask_bits);
}

static void print_inet(const struct sql_datum *value, const struct sql_clock *clock,
                       struct buf *out) {
    (void)clock;
    struct sql_inet inet = sql_inet_decode(value->text);
    bool is_host = inet.mask_bits == sql_inet_address_bits(inet);
    sql_inet_print(inet, value->type == SQL_CIDR || !is_host, out);
}

/* A decimal number of at most `max`. */
static bool take_number(struct slice *rest, unsigned max, uint8_t *out) {
    unsigned value = 0;
    if (!is_digit(scan_peek(*rest))) return false;
    for (; is_digit(scan_peek(*rest)) && value <= max; *rest = slice_from(*rest, 1))
        value = value * 10 + scan_peek(*rest) - '0';
    *out = (uint8_t)value;
    return value <= max;
}

/* A cidr without a netmask has that of its address class (RFC 791), or one that covers the octets
 * that were written if that is longer. "224" alone is the multicast network. */
static uint8_t classful_mask_bits(uint8_t first, unsigned octets) {
    unsigned bits = first >= 240   ? 32
                    : first >= 224 ? 8
                    : first >= 192 ? 24
                    : first >= 128 ? 16
                                   : 8;
    if (first == 224 && octets == 1) return 4;
    return (uint8_t)(bits > 8 * octets ? bits : 8 * octets);
}

/* Not by inet_pton, because trailing octets may be left out: "10.1/16". */
static bool read_ipv4(struct slice rest, bool is_cidr, struct sql_inet *out) {
    unsigned octets = 0;
    *out = (struct sql_inet){.size_bytes = SQL_IPV4_BYTES, .mask_bits = 8 * SQL_IPV4_BYTES};
    do {
        if (!take_number(&rest, UINT8_MAX, &out->address[octets++])) return false;
    } while (octets < SQL_IPV4_BYTES && scan_take(&rest, '.'));
    if (scan_take(&rest, '/')) {
        if (!take_number(&rest, out->mask_bits, &out->mask_bits)) return false;
    } else if (is_cidr) {
        out->mask_bits = classful_mask_bits(out->address[0], octets);
    }
    return rest.len == 0 && (is_cidr || out->mask_bits / 8 <= octets);
}

static bool read_ipv6(struct slice text, struct sql_inet *out) {
    char address[INET6_ADDRSTRLEN] = "";
    const uint8_t *slash = memchr(text.data, '/', text.len);
    size_t len = slash ? (size_t)(slash - text.data) : text.len;
    struct slice rest = slice_from(text, len);
    *out = (struct sql_inet){.size_bytes = SQL_IPV6_BYTES, .mask_bits = 8 * SQL_IPV6_BYTES};
    if (len >= sizeof address) return false;
    memcpy(address, text.data, len);
    if (inet_pton(AF_INET6, address, out->address) != 1) return false;
    if (!scan_take(&rest, '/')) return true;
    if (rest.len > 1 && scan_peek(rest) == '0') return false;
    return take_number(&rest, out->mask_bits, &out->mask_bits) && rest.len == 0;
}

static enum status parse_inet(const struct sql_input *input, struct slice text,
                              struct sql_datum *out, struct sql_error *error) {
    struct sql_inet inet;
    bool is_cidr = out->type == SQL_CIDR;
    bool is_ipv6 = text.len > 0 && memchr(text.data, ':', text.len) != NULL;
    if (!(is_ipv6 ? read_ipv6(text, &inet) : read_ipv4(text, is_cidr, &inet)))
        return sql_syntax_error(out->type, text, error);
    if (is_cidr && has_host_bits(inet)) {
        (void)sql_error_set(error, SQLSTATE_INVALID_TEXT_REPRESENTATION,
                            "invalid cidr value: \"%.*s\"", sql_shown_bytes(text),
                            (const char *)text.data);
        sql_error_detail(error, "Value has bits set to right of mask.");
        return STATUS_INVALID;
    }
    out->text = sql_inet_encode(input->arena, inet);
    return STATUS_OK;
}

/* ---- binary: family, netmask length, whether it is a cidr, size of the address, address ------ */

enum { WIRE_IPV4 = 2, WIRE_IPV6 = 3, WIRE_HEADER_BYTES = 4 };

static void send_inet(const struct sql_datum *value, struct buf *out) {
    struct sql_inet inet = sql_inet_decode(value->text);
    uint8_t header[WIRE_HEADER_BYTES] = {inet.size_bytes == SQL_IPV4_BYTES ? WIRE_IPV4 : WIRE_IPV6,
                                         inet.mask_bits, value->type == SQL_CIDR, inet.size_bytes};
    buf_append(out, header, sizeof header);
    buf_append(out, inet.address, inet.size_bytes);
}

static enum status recv_inet(const struct sql_input *input, struct slice bytes,
                             struct sql_datum *out, struct sql_error *error) {
    uint8_t family = scan_peek(bytes);
    struct sql_inet inet = {.size_bytes = family == WIRE_IPV4 ? SQL_IPV4_BYTES : SQL_IPV6_BYTES};
    if ((family != WIRE_IPV4 && family != WIRE_IPV6) ||
        bytes.len != (size_t)WIRE_HEADER_BYTES + inet.size_bytes ||
        bytes.data[1] > sql_inet_address_bits(inet) || bytes.data[3] != inet.size_bytes)
        return sql_binary_error(out->type, error);
    inet.mask_bits = bytes.data[1];
    memcpy(inet.address, bytes.data + WIRE_HEADER_BYTES, inet.size_bytes);
    if (out->type == SQL_CIDR && has_host_bits(inet)) return sql_binary_error(out->type, error);
    out->text = sql_inet_encode(input->arena, inet);
    return STATUS_OK;
}

const struct sql_format sql_format_inet = {print_inet, parse_inet, send_inet, recv_inet, NULL};
