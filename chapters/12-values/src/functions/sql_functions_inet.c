/* sql_functions_inet.c - operators and functions of inet and cidr. A cidr is cast to inet
 * implicitly, so nearly all of them take an inet. */
#include <stdckdint.h>

#include "sql_inet.h"
#include "sql_registry.h"

static struct sql_inet inet_of(const struct sql_datum *value) {
    return sql_inet_decode(value->text);
}

/* A result of type cidr loses its host bits. */
static enum status inet_result(struct sql_eval_context *context, struct sql_inet inet,
                               struct sql_datum *out) {
    out->text =
        sql_inet_encode(context->arena, out->type == SQL_CIDR ? sql_inet_network(inet) : inet);
    return STATUS_OK;
}

static enum status check_families(const struct sql_datum *args, const char *verb,
                                  struct sql_error *error) {
    if (inet_of(&args[0]).size_bytes == inet_of(&args[1]).size_bytes) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                         "cannot %s inet values of different sizes", verb);
}

static enum status out_of_range(struct sql_error *error) {
    return sql_error_set(error, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE, "result is out of range");
}

/* ---- conversions ----------------------------------------------------------------------------- */

static enum status print_result(struct sql_eval_context *context, const struct sql_datum *value,
                                bool with_mask, struct sql_datum *out, struct sql_error *error) {
    struct buf text = BUF_INIT;
    sql_inet_print(inet_of(value), with_mask, &text);
    return sql_text_take(context, &text, STATUS_OK, out, error);
}

enum status sql_inet_to_text(struct sql_eval_context *context, const struct sql_datum *from,
                             struct sql_datum *out, struct sql_error *error) {
    return print_result(context, from, true, out, error);
}

enum status sql_inet_to_cidr(struct sql_eval_context *context, const struct sql_datum *from,
                             struct sql_datum *out, UNUSED struct sql_error *error) {
    return inet_result(context, inet_of(from), out);
}

SCALAR(host) { return print_result(context, &args[0], false, out, error); }

/* An IPv4 network is shown without the octets that lie outside its netmask: "10.1/16". */
SCALAR(abbreviate) {
    struct sql_inet inet = inet_of(&args[0]);
    if (args[0].type != SQL_CIDR || inet.size_bytes != SQL_IPV4_BYTES)
        return sql_print_to_text(context, &args[0], out, error);
    struct buf text = BUF_INIT;
    for (unsigned i = 0; i == 0 || 8 * i < inet.mask_bits; i++)
        buf_printf(&text, "%s%u", i > 0 ? "." : "", inet.address[i]);
    buf_printf(&text, "/%u", inet.mask_bits);
    return sql_text_take(context, &text, STATUS_OK, out, error);
}

/* ---- netmasks -------------------------------------------------------------------------------- */

SCALAR(family) {
    out->integer = inet_of(&args[0]).size_bytes == SQL_IPV4_BYTES ? 4 : 6;
    return STATUS_OK;
}

SCALAR(same_family) {
    out->boolean = inet_of(&args[0]).size_bytes == inet_of(&args[1]).size_bytes;
    return STATUS_OK;
}

SCALAR(mask_length) {
    out->integer = inet_of(&args[0]).mask_bits;
    return STATUS_OK;
}

/* -1 stands for the whole address. */
SCALAR(set_mask_length) {
    struct sql_inet inet = inet_of(&args[0]);
    int64_t bits = args[1].integer == -1 ? sql_inet_address_bits(inet) : args[1].integer;
    if (bits < 0 || bits > sql_inet_address_bits(inet))
        return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE, "invalid mask length: %d",
                             (int)bits);
    inet.mask_bits = (uint8_t)bits;
    return inet_result(context, inet, out);
}

SCALAR(network) { return inet_result(context, inet_of(&args[0]), out); }

SCALAR(broadcast) {
    struct sql_inet inet = inet_of(&args[0]);
    for (size_t i = 0; i < inet.size_bytes; i++)
        inet.address[i] |= (uint8_t)~sql_inet_mask_byte(inet, i);
    return inet_result(context, inet, out);
}

static struct sql_inet netmask_of(struct sql_inet inet) {
    for (size_t i = 0; i < inet.size_bytes; i++)
        inet.address[i] = sql_inet_mask_byte(inet, i);
    inet.mask_bits = sql_inet_address_bits(inet);
    return inet;
}

static struct sql_inet inverse_of(struct sql_inet inet) {
    for (size_t i = 0; i < inet.size_bytes; i++)
        inet.address[i] = (uint8_t)~inet.address[i];
    return inet;
}

SCALAR(netmask) { return inet_result(context, netmask_of(inet_of(&args[0])), out); }

SCALAR(hostmask) { return inet_result(context, inverse_of(netmask_of(inet_of(&args[0]))), out); }

/* ---- containment ----------------------------------------------------------------------------- */

/* Is `inner` the network `outer`, or a part of it? */
static bool is_within(struct sql_inet inner, struct sql_inet outer) {
    if (inner.size_bytes != outer.size_bytes || inner.mask_bits < outer.mask_bits) return false;
    for (size_t i = 0; i < outer.size_bytes; i++)
        if ((inner.address[i] ^ outer.address[i]) & sql_inet_mask_byte(outer, i)) return false;
    return true;
}

#define CONTAINMENT(name, test)                                                                    \
    SCALAR(name) {                                                                                 \
        struct sql_inet a = inet_of(&args[0]), b = inet_of(&args[1]);                              \
        out->boolean = (test);                                                                     \
        return STATUS_OK;                                                                          \
    }
CONTAINMENT(subnet, is_within(a, b) && a.mask_bits > b.mask_bits)
CONTAINMENT(subnet_or_equal, is_within(a, b))
CONTAINMENT(supernet, is_within(b, a) && b.mask_bits > a.mask_bits)
CONTAINMENT(supernet_or_equal, is_within(b, a))
CONTAINMENT(overlaps, is_within(a, b) || is_within(b, a))

/* The smallest network that contains both. */
SCALAR(merge) {
    struct sql_inet merged = inet_of(&args[0]), other = inet_of(&args[1]);
    if (merged.size_bytes != other.size_bytes)
        return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                             "cannot merge addresses from different families");
    while (!is_within(other, merged))
        merged.mask_bits--;
    return inet_result(context, merged, out);
}

/* ---- arithmetic ------------------------------------------------------------------------------ */

SCALAR(bitwise_not) { return inet_result(context, inverse_of(inet_of(&args[0])), out); }

#define BITWISE(name, verb, operator)                                                              \
    SCALAR(name) {                                                                                 \
        struct sql_inet a = inet_of(&args[0]), b = inet_of(&args[1]);                              \
        TRY(check_families(args, verb, error));                                                    \
        for (size_t i = 0; i < a.size_bytes; i++)                                                  \
            a.address[i] operator b.address[i];                                                    \
        if (a.mask_bits < b.mask_bits) a.mask_bits = b.mask_bits;                                  \
        return inet_result(context, a, out);                                                       \
    }
BITWISE(bitwise_and, "AND", &=)
BITWISE(bitwise_or, "OR", |=)

/* Adds or subtracts (`sign` is 1 or -1) an offset, a byte at a time from the last one. */
static enum status move(struct sql_eval_context *context, struct sql_inet inet, int sign,
                        int64_t offset, struct sql_datum *out, struct sql_error *error) {
    uint64_t distance = offset < 0 ? 0 - (uint64_t)offset : (uint64_t)offset;
    int carry = 0;
    if (offset < 0) sign = -sign;
    for (size_t i = inet.size_bytes; i-- > 0; distance >>= 8) {
        int sum = inet.address[i] + sign * (int)(distance & UINT8_MAX) + carry;
        inet.address[i] = (uint8_t)sum;
        carry = sum < 0 ? -1 : sum > UINT8_MAX;
    }
    return carry != 0 || distance != 0 ? out_of_range(error) : inet_result(context, inet, out);
}

SCALAR(plus) { return move(context, inet_of(&args[0]), 1, args[1].integer, out, error); }

SCALAR(plus_reversed) { return move(context, inet_of(&args[1]), 1, args[0].integer, out, error); }

SCALAR(minus) { return move(context, inet_of(&args[0]), -1, args[1].integer, out, error); }

SCALAR(difference) {
    struct sql_inet a = inet_of(&args[0]), b = inet_of(&args[1]);
    TRY(check_families(args, "subtract", error));
    int borrow = 0;
    for (size_t i = a.size_bytes; i-- > 0;) {
        int digit = a.address[i] - b.address[i] - borrow;
        a.address[i] = (uint8_t)digit;
        borrow = digit < 0;
    }
    out->integer = -borrow; /* the bytes are in two's complement: extend the sign */
    for (size_t i = 0; i < a.size_bytes; i++) {
        if (ckd_mul(&out->integer, out->integer, 256)) return out_of_range(error);
        out->integer += a.address[i];
    }
    return STATUS_OK;
}

/* ---- the table ------------------------------------------------------------------------------- */

#define ROW(spelled, to, function, ...) TYPED_ROW(spelled, to, (__VA_ARGS__), .scalar = (function))

static const struct sql_function functions[] = {
    ROW("<<", SQL_BOOL, subnet, SQL_INET, SQL_INET),
    ROW("<<=", SQL_BOOL, subnet_or_equal, SQL_INET, SQL_INET),
    ROW(">>", SQL_BOOL, supernet, SQL_INET, SQL_INET),
    ROW(">>=", SQL_BOOL, supernet_or_equal, SQL_INET, SQL_INET),
    ROW("&&", SQL_BOOL, overlaps, SQL_INET, SQL_INET),
    ROW("~", SQL_INET, bitwise_not, SQL_INET),
    ROW("&", SQL_INET, bitwise_and, SQL_INET, SQL_INET),
    ROW("|", SQL_INET, bitwise_or, SQL_INET, SQL_INET),
    ROW("+", SQL_INET, plus, SQL_INET, SQL_INT8),
    ROW("+", SQL_INET, plus_reversed, SQL_INT8, SQL_INET),
    ROW("-", SQL_INET, minus, SQL_INET, SQL_INT8),
    ROW("-", SQL_INT8, difference, SQL_INET, SQL_INET),
    ROW("abbrev", SQL_TEXT, abbreviate, SQL_INET),
    ROW("abbrev", SQL_TEXT, abbreviate, SQL_CIDR),
    ROW("broadcast", SQL_INET, broadcast, SQL_INET),
    ROW("family", SQL_INT4, family, SQL_INET),
    ROW("host", SQL_TEXT, host, SQL_INET),
    ROW("hostmask", SQL_INET, hostmask, SQL_INET),
    ROW("inet_merge", SQL_CIDR, merge, SQL_INET, SQL_INET),
    ROW("inet_same_family", SQL_BOOL, same_family, SQL_INET, SQL_INET),
    ROW("masklen", SQL_INT4, mask_length, SQL_INET),
    ROW("netmask", SQL_INET, netmask, SQL_INET),
    ROW("network", SQL_CIDR, network, SQL_INET),
    ROW("set_masklen", SQL_INET, set_mask_length, SQL_INET, SQL_INT4),
    ROW("set_masklen", SQL_CIDR, set_mask_length, SQL_CIDR, SQL_INT4),
};

const struct sql_function_table sql_functions_inet = {functions, ARRAY_LEN(functions)};
