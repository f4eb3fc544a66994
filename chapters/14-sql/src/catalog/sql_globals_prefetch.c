/* sql_globals_prefetch.c - keeps privilege checks from waiting for the catalog's leader, which may
 * be in another region. The limit on the snapshot's age still holds: if this falls behind,
 * statements validate the snapshot themselves. */
#include "sql_catalog_expiry.h"
#include "sql_globals.h"

#define PREFETCH_FOR_NS (60 * NS_PER_S)
#define READ_TIMEOUT_NS (5 * NS_PER_S)

static void run_prefetcher(void *arg) {
    struct sql_server *server = arg;
    struct env *env = server->options.env;
    while (task_sleep(env, SQL_GLOBALS_MAX_AGE_NS / 4) &&
           env_now_ns(env) < server->globals.prefetch_until_ns) {
        struct request request = request_init(env_deadline_ns(env, READ_TIMEOUT_NS));
        struct sql_globals *globals = NULL;
        struct sql_error error = {0};
        enum status status = sql_globals_get(server, &request, 0, &globals, &error);
        sql_globals_release(globals);
        if (status == STATUS_OK) status = sql_catalog_poll(server, &request, 0, &error);
        if (status != STATUS_OK) break;
    }
}

void sql_globals_prefetch(struct sql_server *server) {
    struct sql_globals_cache *cache = &server->globals;
    cache->prefetch_until_ns = env_deadline_ns(server->options.env, PREFETCH_FOR_NS);
    task_start(server->options.tasks, run_prefetcher, server, &cache->prefetcher);
}
