/* flag_value.h - durations, sizes and hosts, as the flags of cairn and cairnd take them. */
#ifndef CAIRN_FLAG_VALUE_H
#define CAIRN_FLAG_VALUE_H

#include "rpc.h"

/* For refusals: "expected " FLAG_SIZE_FORM. */
#define FLAG_DURATION_FORM "a time such as 30s, 5m, 2h or 7d"
#define FLAG_SIZE_FORM "a size such as 64K, 512M or 2GB"
#define FLAG_HOST_FORM "HOST, HOST:PORT or [IPV6]:PORT"

/* Digits, and ms, s, m, h or d. Stores the duration as a count of `unit_ms`, which must be whole
 * and at most `max`. If `unit_is_implied`, digits alone are that count. */
bool flag_parse_duration(const char *text, uint64_t unit_ms, bool unit_is_implied, uint64_t max,
                         uint64_t *out) MUST_CHECK;

/* A positive number of bytes, or of K, M, G or T, which are powers of 1024 and may be followed by
 * B or iB. Case is ignored. */
bool flag_parse_size(const char *text, size_t *out) MUST_CHECK;

/* One host, stored without brackets. `*port` changes only if the text has a port. */
bool flag_parse_host(struct slice text, char host[RPC_ADDRESS_MAX], uint16_t *port) MUST_CHECK;
/* An IPv6 address has a port only if it is in brackets. */
bool flag_host_has_port(const char *text);

/* What cairn and cairnd call a flag of similar systems. */
struct foreign_flag {
    const char *name, *for_cairn, *for_cairnd;
};
/* The flag that getopt has just refused, with one dash or two; NULL if it is no such flag. */
const struct foreign_flag *flag_find_foreign(char *const *argv);

#endif
