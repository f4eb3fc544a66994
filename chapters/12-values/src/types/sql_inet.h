/* sql_inet.h - values of the types inet and cidr: an IPv4 or IPv6 address and a netmask length.
 *
 * PostgreSQL orders them by family, network, netmask length and whole address. A value is stored
 * as these four fields, so its bytes compare, hash and serve as a key without conversion:
 *
 *     size of an address (4 or 16) | address with its host bits zeroed | netmask length | address
 *
 * A cidr is an inet whose host bits are zero. Pure. */
#ifndef CAIRN_SQL_INET_H
#define CAIRN_SQL_INET_H

#include "sql_datum.h"

enum { SQL_IPV4_BYTES = 4, SQL_IPV6_BYTES = 16 };

struct sql_inet {
    uint8_t size_bytes;              /* SQL_IPV4_BYTES or SQL_IPV6_BYTES */
    uint8_t mask_bits;               /* at most 8 * size_bytes */
    uint8_t address[SQL_IPV6_BYTES]; /* most significant byte first; zero beyond size_bytes */
};

/* From and to the stored form. Malformed bytes decode as 0.0.0.0/0. */
struct sql_inet sql_inet_decode(struct slice stored);
struct slice sql_inet_encode(struct arena *arena, struct sql_inet inet);

static inline uint8_t sql_inet_address_bits(struct sql_inet inet) {
    return (uint8_t)(8 * inet.size_bytes);
}
/* Byte `i` of the netmask. */
uint8_t sql_inet_mask_byte(struct sql_inet inet, size_t i);
/* The same value with its host bits zeroed. */
struct sql_inet sql_inet_network(struct sql_inet inet);

/* Appends the address, and "/24" if `with_mask`. */
void sql_inet_print(struct sql_inet inet, bool with_mask, struct buf *out);

#endif
