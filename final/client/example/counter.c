/* counter.c - increments a counter with compare-and-swap. Any number of copies may run at once.
 *
 *     cc counter.c -o counter $(pkg-config --cflags --libs cairn)
 *     ./counter 127.0.0.1:9001,127.0.0.1:9002,127.0.0.1:9003 visits */
#include <stdio.h>
#include <stdlib.h>

#include "cairn.h"

static enum cairn_status increment(struct cairn *client, struct cairn_bytes key) {
    enum cairn_status status;
    char next[32];
    do {
        struct cairn_entry entry;
        status = cairn_get(client, key, &entry);
        if (status != CAIRN_OK && status != CAIRN_NOT_FOUND) return status;
        snprintf(next, sizeof(next), "%llu", strtoull(entry.value.data, NULL, 10) + 1);
        status = cairn_compare_and_swap(client, key, entry.revision, cairn_text(next), 0, NULL);
    } while (status == CAIRN_CONFLICT);
    if (status == CAIRN_OK) puts(next);
    return status;
}

int main(int argc, char **argv) {
    struct cairn *client = argc == 3 ? cairn_open(argv[1], NULL) : NULL;
    if (client == NULL) {
        fputs("usage: counter HOST:PORT[,HOST:PORT...] KEY\n", stderr);
        return 2;
    }
    enum cairn_status status = increment(client, cairn_text(argv[2]));
    if (status != CAIRN_OK) fprintf(stderr, "counter: %s\n", cairn_error(client));
    cairn_close(client);
    return status == CAIRN_OK ? 0 : 1;
}
