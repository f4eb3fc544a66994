/* address.c - see the header. */
#include "address.h"

#include <stdio.h>
#include <string.h>

#include "redirect.h"

char *address_canonicalize(char *text) {
    char *close = text && text[0] == '[' ? strchr(text, ']') : NULL;
    if (!close || close == text + 1 || (close[1] != ':' && close[1] != '\0')) return text;
    memmove(close, close + 1, strlen(close));
    memmove(text, text + 1, strlen(text));
    return text;
}

const char *address_display(const char *address, char out[ADDRESS_DISPLAY_MAX]) {
    char host[RPC_ADDRESS_MAX];
    uint16_t port;
    if (address_split(address, host, &port) && strchr(host, ':'))
        (void)snprintf(out, ADDRESS_DISPLAY_MAX, "[%.120s]:%u", host, (unsigned)port);
    else
        (void)snprintf(out, ADDRESS_DISPLAY_MAX, "%s", address);
    return out;
}
