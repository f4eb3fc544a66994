/* env_uv_resolver.c - host names for dials: one lookup per name at a time, and its last answer.
 *
 * A lookup can take longer than any dial, as when the first name server is down. So it belongs to
 * the name and not to a dial: it goes on when the dial gives up, and later dials use its answer.
 * Every dial still asks for a new lookup, so a host that has moved is found at once.
 *
 * getaddrinfo blocks and cannot be cancelled. So each lookup has a detached thread of its own,
 * which holds up no other name, no work lane, and not the end of the process. */
#include <assert.h>
#include <pthread.h>

#include "env_uv_impl.h"
#include "mem.h"

/* How long a dial waits for a lookup if an earlier answer is known. */
#define FRESH_ANSWER_TIMEOUT_NS (100 * NS_PER_MS)
enum { NAMES_MAX = 1024 }; /* beyond it, the least recently used one that is idle is forgotten */

/* Shared with its thread. The loop frees it once it is done; the thread, if it was abandoned. */
struct lookup {
    char *host;
    uv_async_t *on_done; /* NULL: abandoned */
    bool is_done;
    int result;
    struct addrinfo *list;
};

/* Guards on_done and is_done. It is static because a lookup may outlive its machine. */
static pthread_mutex_t lookups_mutex = PTHREAD_MUTEX_INITIALIZER;

struct uv_name {
    struct place place; /* in machine->names, by last use */
    char *host;
    struct uv_addresses answer;
    struct lookup *lookup; /* NULL: none is under way */
    struct places waiters;
};

static void lookup_free(struct lookup *lookup) {
    if (lookup->result == 0) freeaddrinfo(lookup->list);
    mem_free(lookup->host);
    mem_free(lookup);
}

static void *run_lookup(void *arg) {
    struct lookup *lookup = arg;
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    lookup->result = getaddrinfo(lookup->host, NULL, &hints, &lookup->list);
    pthread_mutex_lock(&lookups_mutex);
    lookup->is_done = true;
    if (lookup->on_done != NULL)
        uv_async_send(lookup->on_done);
    else
        lookup_free(lookup);
    pthread_mutex_unlock(&lookups_mutex);
    return NULL;
}

/* NULL: the system has no thread for it. */
static struct lookup *start_lookup(struct uv_machine *machine, const char *host) {
    struct lookup *lookup = MEM_NEW(struct lookup);
    pthread_t thread;
    *lookup = (struct lookup){mem_strdup(host), &machine->lookup_done, .result = EAI_AGAIN};
    if (pthread_create(&thread, NULL, run_lookup, lookup) != 0) {
        lookup_free(lookup);
        return NULL;
    }
    pthread_detach(thread);
    return lookup;
}

static void finish_wait(void *arg) {
    struct uv_name_wait *wait = arg;
    uv_name_wait_cancel(wait);
    wait->done(wait, &wait->name->answer);
}

static void keep_answer(struct uv_addresses *answer, const struct addrinfo *list) {
    size_t count = 0;
    for (const struct addrinfo *each = list; each != NULL; each = each->ai_next)
        count++;
    mem_free(answer->items);
    *answer = (struct uv_addresses){0};
    if (count > 0) answer->items = mem_zalloc(count * sizeof(*answer->items));
    for (const struct addrinfo *each = list; each != NULL; each = each->ai_next)
        memcpy(&answer->items[answer->count++], each->ai_addr, each->ai_addrlen);
}

/* EAI_AGAIN says that no name server has answered, and nothing about the name. */
static void take_answer(struct uv_name *name) {
    struct lookup *lookup = name->lookup;
    if (lookup->result != EAI_AGAIN)
        keep_answer(&name->answer, lookup->result == 0 ? lookup->list : NULL);
    while (name->waiters.oldest != NULL)
        finish_wait(CONTAINER_OF(name->waiters.oldest, struct uv_name_wait, place));
    lookup_free(lookup);
    name->lookup = NULL;
}

static struct uv_name *find_answered(const struct uv_machine *machine) {
    struct uv_name *answered = NULL;
    pthread_mutex_lock(&lookups_mutex);
    for (struct place *place = machine->names.newest; place && !answered; place = place->older) {
        struct uv_name *name = CONTAINER_OF(place, struct uv_name, place);
        if (name->lookup != NULL && name->lookup->is_done) answered = name;
    }
    pthread_mutex_unlock(&lookups_mutex);
    return answered;
}

static void on_lookup_done(uv_async_t *async) {
    const struct uv_machine *machine = CONTAINER_OF(async, struct uv_machine, lookup_done);
    for (struct uv_name *name; (name = find_answered(machine)) != NULL;)
        take_answer(name);
}

static void name_free(struct uv_name *name) {
    place_leave(&name->place);
    mem_free(name->answer.items);
    mem_free(name->host);
    mem_free(name);
}

static struct uv_name *find_or_add_name(struct uv_machine *machine, const char *host) {
    struct uv_name *oldest_idle = NULL;
    for (struct place *place = machine->names.newest; place != NULL; place = place->older) {
        struct uv_name *name = CONTAINER_OF(place, struct uv_name, place);
        if (strcmp(name->host, host) == 0) return name;
        if (name->lookup == NULL) oldest_idle = name;
    }
    if (machine->names.count >= NAMES_MAX && oldest_idle != NULL) name_free(oldest_idle);
    struct uv_name *name = MEM_NEW(struct uv_name);
    name->host = mem_strdup(host);
    return name;
}

bool machine_resolve(struct uv_machine *machine, const char *host, struct uv_name_wait *wait) {
    struct uv_name *name = find_or_add_name(machine, host);
    (void)places_take(&machine->names, &name->place, SIZE_MAX);
    if (name->lookup == NULL) name->lookup = start_lookup(machine, host);
    if (name->lookup == NULL) return false;
    wait->name = name;
    (void)places_take(&name->waiters, &wait->place, SIZE_MAX);
    env_timer_init(&wait->timer, finish_wait, wait);
    if (name->answer.count > 0)
        env_timer_start(&machine->base, &wait->timer,
                        env_deadline_ns(&machine->base, FRESH_ANSWER_TIMEOUT_NS));
    return true;
}

void uv_name_wait_cancel(struct uv_name_wait *wait) {
    place_leave(&wait->place);
    env_timer_stop(&wait->timer);
}

void machine_resolver_start(struct uv_machine *machine) {
    int result = uv_async_init(&machine->loop, &machine->lookup_done, on_lookup_done);
    assert(result == 0);
    (void)result;
}

void machine_resolver_stop(struct uv_machine *machine) {
    pthread_mutex_lock(&lookups_mutex);
    while (machine->names.oldest != NULL) {
        struct uv_name *name = CONTAINER_OF(machine->names.oldest, struct uv_name, place);
        if (name->lookup != NULL) name->lookup->on_done = NULL;
        if (name->lookup != NULL && name->lookup->is_done) lookup_free(name->lookup);
        name_free(name);
    }
    pthread_mutex_unlock(&lookups_mutex);
    uv_close((uv_handle_t *)&machine->lookup_done, NULL);
}
