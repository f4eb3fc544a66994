/* test_env_resolver.c - dials while name lookups are slow. The name server is a stand-in that
 * answers when the test lets it. */
#include <fcntl.h>
#include <netdb.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "env_uv.h"
#include "harness.h"
#include "mem.h"

#pragma GCC diagnostic ignored "-Wdeprecated-declarations" /* semaphores, on macOS */

#define HOST "node.test"
#define QUICK_HOST "quick.test" /* is answered at once */
#define SHORT_TIMEOUT_NS NS_PER_MS
#define LONG_TIMEOUT_NS (60 * NS_PER_S)

static sem_t answers;
static atomic_int lookups, lookup_result;
static atomic_int address_count; /* the answer counts down to 127.0.0.1 */

struct answer {
    struct addrinfo info;
    struct sockaddr_in address;
};

/* These two take the place of the C library's. */
int getaddrinfo(const char *name, const char *service, const struct addrinfo *hints,
                struct addrinfo **out) {
    (void)service, (void)hints;
    lookups++;
    while (strcmp(name, QUICK_HOST) != 0 && sem_wait(&answers) != 0) {
    }
    if (lookup_result != 0) return lookup_result;
    int count = address_count;
    struct answer *list = calloc((size_t)count, sizeof(*list));
    for (int i = 0; i < count; i++) {
        list[i].address.sin_family = AF_INET;
        list[i].address.sin_addr.s_addr = htonl(INADDR_LOOPBACK + (uint32_t)(count - 1 - i));
        list[i].info.ai_addr = (struct sockaddr *)&list[i].address;
        list[i].info.ai_addrlen = sizeof(list[i].address);
        if (i > 0) list[i - 1].info.ai_next = &list[i].info;
    }
    *out = &list->info;
    return 0;
}

void freeaddrinfo(struct addrinfo *list) { free(list); }

static struct env *env;
static struct listener *listener;
static enum status outcome;

static void on_accept(void *arg, struct stream *stream) {
    (void)arg;
    stream_abort(stream);
}

static void on_close(void *arg, struct stream *stream, enum status reason) {
    (void)arg, (void)stream;
    outcome = reason;
    env_stop(env);
}

static void on_open(void *arg, struct stream *stream) {
    stream_abort(stream);
    on_close(arg, stream, STATUS_OK);
}

static enum status dial_host(const char *host, uint64_t timeout_ns) {
    static const struct stream_handler handler = {.on_open = on_open, .on_close = on_close};
    env_dial(env, host, listener_port(listener), timeout_ns, &handler, NULL);
    env_run(env);
    return outcome;
}

static enum status dial(uint64_t timeout_ns) { return dial_host(HOST, timeout_ns); }

static void set_up(void) {
    struct error error;
    harness_needs_linux("replacing a library's calls");
    lookups = lookup_result = 0;
    address_count = 1;
    assert_int_equal(0, sem_init(&answers, 0, 0));
    env = env_uv_new(&(struct log){0});
    assert_ok(env_listen(env, "127.0.0.1", 0, on_accept, NULL, &listener, &error), &error);
}

/* It does not wait for lookups that are still under way. */
static void tear_down(void) { env_uv_free(env); }

TEST("1", 0, a_lookup_outlives_the_dials_that_give_up_and_is_made_once) {
    set_up();
    for (int i = 0; i < 8; i++)
        assert_int_equal(STATUS_DEADLINE, dial(SHORT_TIMEOUT_NS));
    sem_post(&answers);
    assert_int_equal(STATUS_OK, dial(LONG_TIMEOUT_NS));
    assert_int_equal(1, lookups);
    tear_down();
}

TEST("1", 0, the_last_answer_serves_while_the_next_lookup_hangs) {
    set_up();
    sem_post(&answers);
    assert_int_equal(STATUS_OK, dial(LONG_TIMEOUT_NS));
    assert_int_equal(STATUS_OK, dial(LONG_TIMEOUT_NS));
    tear_down();
}

/* A dial does not wait long for a new answer, so it may take several to see one. */
static enum status dial_until_looked_up_again(int result) {
    int wanted = lookups + 2;
    lookup_result = result;
    enum status status = STATUS_OK;
    while (lookups < wanted) {
        sem_post(&answers);
        status = dial(LONG_TIMEOUT_NS);
    }
    return status;
}

TEST("1", 0, an_answer_survives_a_dead_name_server_but_not_the_removal_of_the_name) {
    set_up();
    assert_int_equal(STATUS_OK, dial_until_looked_up_again(0));
    assert_int_equal(STATUS_OK, dial_until_looked_up_again(EAI_AGAIN));
    assert_int_equal(STATUS_UNAVAILABLE, dial_until_looked_up_again(EAI_NONAME));
    tear_down();
}

static void do_nothing(void *arg) { (void)arg; }
static void count_report(void *count) { ++*(int *)count; }

TEST("1", 0, lookups_that_hang_hold_up_no_work_lane_no_other_name_and_not_the_end) {
    static const char *const hosts[] = {"a.test", "b.test", "c.test", "d.test", "e.test", "f.test"};
    struct env_work works[LANE_COUNT];
    int reports = 0;
    set_up();
    for (size_t i = 0; i < ARRAY_LEN(hosts); i++)
        env_dial(env, hosts[i], 1, LONG_TIMEOUT_NS, &(struct stream_handler){0}, NULL);
    for (int lane = 0; lane < LANE_COUNT; lane++) {
        works[lane] = (struct env_work){.run = do_nothing, .done = count_report, .arg = &reports};
        env_work_submit(env, (enum work_lane)lane, &works[lane]);
    }
    env_uv_settle(env);
    assert_int_equal(LANE_COUNT, reports);
    assert_int_equal(STATUS_OK, dial_host(QUICK_HOST, LONG_TIMEOUT_NS));
    tear_down();
}

/* Fills the address's queue of connections, so that the system answers no more of them. */
static void silence(uint32_t host) {
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_port = htons(listener_port(listener)),
                                  .sin_addr = {htonl(host)}};
    int silent = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(0, bind(silent, (struct sockaddr *)&address, sizeof(address)));
    assert_int_equal(0, listen(silent, 0));
    for (int i = 0; i < 4; i++) {
        int caller = socket(AF_INET, SOCK_STREAM, 0);
        assert_int_equal(0, fcntl(caller, F_SETFL, O_NONBLOCK));
        (void)!connect(caller, (struct sockaddr *)&address, sizeof(address));
    }
}

TEST("1", 0, addresses_that_are_silent_or_refuse_do_not_hide_the_last) {
    set_up();
    address_count = 4;
    silence(INADDR_LOOPBACK + 3);
    silence(INADDR_LOOPBACK + 1);
    assert_int_equal(STATUS_OK, dial_host(QUICK_HOST, LONG_TIMEOUT_NS));
    tear_down();
}
