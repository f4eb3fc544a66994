/* flag_value.c - see the header. */
#include "flag_value.h"

#include <ctype.h>
#include <errno.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "address.h"
#include "cluster_settings.h"
#include "mem.h"
#include "redirect.h"

/* Returns what follows the digits; NULL if there are none, or too many. */
static const char *read_count(const char *text, uint64_t *count) {
    char *end;
    errno = 0;
    *count = strtoull(text, &end, 10);
    return isdigit((unsigned char)*text) && errno == 0 ? end : NULL;
}

bool flag_parse_duration(const char *text, uint64_t unit_ms, bool unit_is_implied, uint64_t max,
                         uint64_t *out) {
    uint64_t ms;
    const char *suffix = read_count(text, out);
    if (suffix != NULL && *suffix == '\0' && unit_is_implied)
        return *out <= max && *out <= UINT64_MAX / unit_ms;
    if (!duration_parse_ms(text, &ms)) return false;
    *out = ms / unit_ms;
    return ms % unit_ms == 0 && *out <= max;
}

bool flag_parse_size(const char *text, size_t *out) {
    static const char units[] = "KMGT";
    uint64_t count;
    const char *suffix = read_count(text, &count);
    if (suffix == NULL) return false;
    const char *unit = *suffix != '\0' ? strchr(units, toupper((unsigned char)*suffix)) : NULL;
    unsigned shift = unit != NULL ? 10 * (unsigned)(unit - units + 1) : 0;
    if (unit != NULL) suffix += strcasecmp(suffix + 1, "iB") == 0 ? 2 : 1;
    if (*suffix != '\0' && strcasecmp(suffix, "B") != 0) return false;
    if (count == 0 || count > (uint64_t)SIZE_MAX >> shift) return false;
    *out = (size_t)(count << shift);
    return true;
}

bool flag_host_has_port(const char *text) {
    const char *colon = strchr(text, ':');
    return text[0] == '[' ? strstr(text, "]:") != NULL
                          : colon != NULL && colon == strrchr(text, ':');
}

bool flag_parse_host(struct slice text, char host[RPC_ADDRESS_MAX], uint16_t *port) {
    char copy[RPC_ADDRESS_MAX];
    if (text.len == 0 || text.len >= sizeof copy) return false;
    (void)snprintf(copy, sizeof copy, "%.*s", (int)text.len, text.data);
    if (strpbrk(copy, " ,/") != NULL) return false;
    if (flag_host_has_port(copy)) return address_split(copy, host, port);
    (void)snprintf(host, RPC_ADDRESS_MAX, "%s", address_canonicalize(copy));
    return true;
}

const struct foreign_flag *flag_find_foreign(char *const *argv) {
    static const struct foreign_flag flags[] = {
        {"listen", "--port=P", "--host=HOST:PORT"},
        {"addr", "--host=HOST:PORT", "--host=HOST:PORT"},
        {"endpoint", "--host=HOST:PORT,...", "--host=HOST:PORT, or --join=HOST:PORT,..."},
        {"peers", "--host=HOST:PORT,...", "--join=HOST:PORT,..., or --found=HOST:PORT,..."},
        {"name", "--dir=DIR", "--node-id=N"}};
    /* getopt takes -addr for four letters, so it has not passed that word yet. */
    const char *word = argv[optopt != 0 ? optind : optind - 1];
    size_t dashes = word != NULL ? strspn(word, "-") : 0;
    /* A prefix is enough, as in --endpoints and --listen-addr. */
    for (size_t i = 0; dashes > 0 && i < ARRAY_LEN(flags); i++)
        if (strncmp(word + dashes, flags[i].name, strlen(flags[i].name)) == 0) return &flags[i];
    return NULL;
}
