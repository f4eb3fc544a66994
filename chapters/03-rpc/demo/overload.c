/* overload.c - the model of overload.h. What must not live here: clocks, threads, real calls. */
#include "overload.h"

#include <stdint.h>
#include <stdio.h>

enum { SECONDS = 8, ARRIVE_A_SECOND = 1250, WORK_US = 1000, PATIENCE_US = 1000 * 1000 };

struct overload {
    uint64_t now_us;
    uint64_t free_at_us; /* when all that waits now has been served */
};

/* Lets a second's calls arrive. Returns how many of them are answered before their caller gives up.
 */
static unsigned serve_a_second(struct overload *server, size_t bound) {
    unsigned in_time = 0;
    for (unsigned call = 0; call < ARRIVE_A_SECOND; call++) {
        server->now_us += 1000 * 1000 / ARRIVE_A_SECOND;
        if (server->free_at_us < server->now_us) server->free_at_us = server->now_us;
        uint64_t waiting = (server->free_at_us - server->now_us) / WORK_US;
        if (waiting >= bound) continue; /* refused, at once */
        server->free_at_us += WORK_US;
        in_time += server->free_at_us - server->now_us <= PATIENCE_US;
    }
    return in_time;
}

void overload_print(size_t bound) {
    struct overload server = {0};
    puts("second  answered in time  longest wait");
    for (int second = 1; second <= SECONDS; second++) {
        unsigned in_time = serve_a_second(&server, bound);
        printf("%6d  %16u  %9llu ms\n", second, in_time,
               (unsigned long long)(server.free_at_us - server.now_us) / 1000);
    }
}
