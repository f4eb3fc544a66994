/* test_libcairn.c - libcairn against a store in a child process. The child listens on two ports:
 * one is healthy, and the other misbehaves as the test chooses. */
#include <dlfcn.h>
#include <fcntl.h>
#include <netdb.h>
#include <signal.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "client_internal.h"
#include "env_uv.h"
#include "etcd_solo.h"
#include "grpc_server.h"
#include "harness.h"
#include "mem.h"

enum fault { FAULT_NO_LEADER, FAULT_TIMEOUT, FAULT_SILENCE };

static volatile struct shared {
    uint16_t healthy_port, faulty_port;
    enum fault fault;
    unsigned faulty_calls;
} *shared;
static pid_t child;

static void misbehave(struct grpc_call *call, struct slice message) {
    (void)message;
    shared->faulty_calls++;
    enum etcd_error error =
        shared->fault == FAULT_NO_LEADER ? ETCD_NO_LEADER : ETCD_UNKNOWN_OUTCOME;
    if (shared->fault != FAULT_SILENCE)
        grpc_call_finish(call, etcd_error_code(error), etcd_error_text(error));
}

static uint16_t listen_for(struct env *env, const struct grpc_service *service) {
    struct grpc_server_options options = {.env = env, .metrics = metrics_new(), .service = service};
    struct port_protocol protocol = grpc_server_protocol(grpc_server_new(&options));
    struct port_options any = port_options_default();
    struct port *port;
    assert_ok(port_listen(env, &any, &port, NULL), NULL);
    port_add(port, &protocol);
    return port_number(port);
}

static void serve(const char *dir) {
    static const struct grpc_handler handler = {.on_message = misbehave};
    static const struct grpc_method methods[] = {
        {.path = "/etcdserverpb.KV/Txn", .handler = &handler},
        {.path = "/etcdserverpb.KV/Range", .handler = &handler}};
    static const struct grpc_service faulty = {methods, ARRAY_LEN(methods), NULL};
    struct log log;
    log_init_null(&log);
    struct env *env = env_uv_new(&log);
    struct engine *engine;
    struct etcd_solo *solo;
    struct error error;
    assert_ok(engine_open(env, "mem", &(struct engine_options){.dir = dir}, &engine, &error),
              &error);
    assert_ok(etcd_solo_open(env, engine, metrics_new(), &solo, &error), &error);
    shared->healthy_port = listen_for(env, etcd_solo_service(solo));
    shared->faulty_port = listen_for(env, &faulty);
    env_run(env);
    _exit(1);
}

static void start_server(void) {
    const char *dir = harness_memory_tmpdir();
    shared = mmap(NULL, sizeof(*shared), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    child = fork();
    assert_true(child >= 0);
    if (child == 0) serve(dir);
    while (shared->faulty_port == 0)
        usleep(1000);
}

static void stop_server(void) {
    kill(child, SIGKILL);
    waitpid(child, NULL, 0);
}

/* Its first call goes to `first_port`. */
static struct cairn *open_client(uint16_t first_port, struct cairn_options options) {
    char endpoints[64];
    snprintf(endpoints, sizeof(endpoints), "127.0.0.1:%u, 127.0.0.1:%u", first_port,
             shared->healthy_port);
    return cairn_open(endpoints, &options);
}

static enum cairn_status put(struct cairn *client, const char *key, const char *value) {
    return cairn_put(client, cairn_text(key), cairn_text(value), 0, NULL);
}

static const char *get(struct cairn *client, const char *key) {
    struct cairn_entry entry;
    return cairn_get(client, cairn_text(key), &entry) == CAIRN_OK ? entry.value.data
                                                                  : cairn_error(client);
}

TEST("client", 0, a_malformed_list_of_endpoints_is_refused) {
    static const char *const lists[] = {NULL,         "",        "host",    "host:0",
                                        "host:65536", "host:1,", ",host:1", "http://host:1"};
    for (size_t i = 0; i < ARRAY_LEN(lists); i++)
        assert_null(cairn_open(lists[i], NULL));
}

/* Takes the place of the C library's, and gives one name two addresses. */
int getaddrinfo(const char *name, const char *service, const struct addrinfo *hints,
                struct addrinfo **out) {
    int (*real)(const char *, const char *, const struct addrinfo *, struct addrinfo **);
    *(void **)&real = dlsym(RTLD_NEXT, "getaddrinfo");
    if (name == NULL || strcmp(name, "two.test") != 0) return real(name, service, hints, out);
    int result = real("127.0.0.2", service, hints, out);
    return result != 0 ? result : real("127.0.0.1", service, hints, &(*out)->ai_next);
}

TEST("client", 0, a_silent_address_leaves_time_for_the_next_one_of_its_name) {
    harness_needs_linux("replacing a library's calls");
    start_server();
    struct sockaddr_in first = {.sin_family = AF_INET,
                                .sin_port = htons(shared->healthy_port),
                                .sin_addr = {htonl(INADDR_LOOPBACK + 1)}};
    int silent = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(0, bind(silent, (struct sockaddr *)&first, sizeof(first)));
    assert_int_equal(0, listen(silent, 0));
    for (int i = 0; i < 4; i++) { /* with its queue full, the system answers no more */
        int caller = socket(AF_INET, SOCK_STREAM, 0);
        assert_int_equal(0, fcntl(caller, F_SETFL, O_NONBLOCK));
        (void)!connect(caller, (struct sockaddr *)&first, sizeof(first));
    }
    char endpoint[32];
    snprintf(endpoint, sizeof(endpoint), "two.test:%u", shared->healthy_port);
    bool in_time = false;                      /* connecting may take half of the timeout */
    for (int i = 0; i < 10 && !in_time; i++) { /* the machine may be slow */
        struct cairn *client = cairn_open(endpoint, &(struct cairn_options){.timeout_ms = 2000});
        uint64_t deadline_ns = client_now_ns() + NS_PER_S;
        in_time = put(client, "a", "1") == CAIRN_OK && client_now_ns() < deadline_ns;
        cairn_close(client);
    }
    assert_true(in_time);
    stop_server();
}

TEST("client", 0, reads_always_fail_over_and_writes_only_if_they_were_not_executed) {
    start_server();
    for (enum fault fault = FAULT_NO_LEADER; fault <= FAULT_SILENCE; fault++) {
        struct cairn_options options = {.timeout_ms = fault == FAULT_SILENCE ? 1500 : 0};
        struct cairn *writer = open_client(shared->faulty_port, options),
                     *reader = open_client(shared->faulty_port, options);
        shared->fault = fault;
        shared->faulty_calls = 0;
        if (fault == FAULT_NO_LEADER)
            assert_int_equal(CAIRN_OK, put(writer, "key", "safe"));
        else
            assert_int_equal(CAIRN_UNKNOWN_OUTCOME, put(writer, "key", "repeated"));
        for (int i = 0; i < 3; i++)
            assert_string_equal("safe", get(reader, "key"));
        assert_int_equal(2, shared->faulty_calls);
        cairn_close(writer);
        cairn_close(reader);
    }
    stop_server();
}

TEST("client", 0, a_write_is_not_sent_on_a_pooled_connection_that_has_died) {
    start_server();
    struct cairn *client = open_client(shared->healthy_port, (struct cairn_options){0});
    for (int i = 0; i < 2; i++)
        assert_int_equal(CAIRN_OK, put(client, "key", "1"));
    stop_server();
    client->timeout_ns = 50 * NS_PER_MS;
    assert_int_equal(CAIRN_UNAVAILABLE, put(client, "key", "2"));
    cairn_close(client);
}

TEST("client", 0, the_cache_follows_own_writes_and_conflicts) {
    start_server();
    struct cairn *cached =
        open_client(shared->healthy_port, (struct cairn_options){.cache_ttl_ms = 3600000});
    struct cairn *other = open_client(shared->healthy_port, (struct cairn_options){0});
    struct cairn_bytes key = cairn_text("key");
    int64_t revision;
    assert_int_equal(CAIRN_OK,
                     cairn_compare_and_swap(cached, key, 0, cairn_text("mine"), 0, &revision));
    assert_string_equal("mine", get(other, "key"));
    assert_int_equal(CAIRN_OK, put(other, "key", "theirs"));
    assert_string_equal("mine", get(cached, "key"));
    assert_int_equal(CAIRN_CONFLICT, cairn_compare_and_swap(cached, key, revision, key, 0, NULL));
    assert_string_equal("theirs", get(cached, "key"));
    assert_int_equal(CAIRN_OK, cairn_delete(cached, key));
    assert_string_equal("key not found", get(cached, "key"));
    assert_int_equal(CAIRN_OK, cairn_put(cached, key, cairn_text("expiring"), 600, NULL));
    assert_string_equal("expiring", get(cached, "key"));
    assert_int_equal(CAIRN_OK, cairn_delete(other, key));
    assert_string_equal("key not found", get(cached, "key"));
    cairn_close(cached);
    cairn_close(other);
    stop_server();
}

TEST("client", 0, the_cache_evicts_by_age_and_by_size) {
    static uint8_t keys[] = "abc", value[1000];
    struct client_cache cache = {.ttl_ns = 10, .max_bytes = 2900};
    for (size_t i = 0; i < 3; i++)
        client_cache_store(
            &cache, &(Mvccpb__KeyValue){.key = {1, keys + i}, .value = {sizeof(value), value}}, i);
    assert_null(client_cache_find(&cache, SLICE_LITERAL("a"), 2));
    assert_non_null(client_cache_find(&cache, SLICE_LITERAL("b"), 10));
    assert_null(client_cache_find(&cache, SLICE_LITERAL("b"), 11));
    assert_non_null(client_cache_find(&cache, SLICE_LITERAL("c"), 11));
    client_cache_clear(&cache);
    assert_int_equal(0, cache.size_bytes);
}

static int visited;

static const char *key_at(int number) {
    static char key[16];
    snprintf(key, sizeof(key), "k%04d", number);
    return key;
}

static bool visit_and_delete_the_last(void *client, const struct cairn_entry *entry) {
    if (visited == 0) assert_int_equal(CAIRN_OK, cairn_delete(client, cairn_text(key_at(1004))));
    assert_string_equal(key_at(visited++), entry->key.data);
    return true;
}

TEST("client", 0, a_scan_is_one_snapshot_and_a_watch_continues_from_it) {
    start_server();
    struct cairn *client = open_client(shared->healthy_port, (struct cairn_options){0});
    for (int i = 0; i < 1005; i++)
        assert_int_equal(CAIRN_OK, put(client, key_at(i), ""));
    assert_int_equal(CAIRN_OK, put(client, "l", "outside"));
    int64_t revision;
    assert_int_equal(CAIRN_OK, cairn_scan(client, cairn_text("k"), visit_and_delete_the_last,
                                          client, &revision));
    assert_int_equal(1005, visited);

    struct cairn_watch *watch;
    struct cairn_entry event;
    assert_int_equal(CAIRN_OK, cairn_watch_open(client, cairn_text("k"), revision + 1, &watch));
    assert_int_equal(CAIRN_OK, cairn_watch_next(watch, harness_patience_ms(), &event));
    assert_string_equal("k1004", event.key.data);
    assert_true(event.deleted);
    assert_int_equal(CAIRN_NO_EVENT, cairn_watch_next(watch, 0, &event));
    cairn_watch_close(watch);
    cairn_close(client);
    stop_server();
}

static bool next_key_is(struct cairn_watch *watch, const char *key) {
    struct cairn_entry event;
    return cairn_watch_next(watch, harness_patience_ms(), &event) == CAIRN_OK &&
           strcmp(event.key.data, key) == 0;
}

TEST("client", 0, after_a_fork_each_process_has_its_own_calls_and_all_events) {
    start_server();
    struct cairn *client = open_client(shared->healthy_port, (struct cairn_options){0});
    struct cairn_watch *watch;
    assert_int_equal(CAIRN_OK, cairn_watch_open(client, cairn_text("k"), 0, &watch));
    for (int i = 0; i < 2; i++) /* both endpoints are connected */
        assert_int_equal(CAIRN_OK, put(client, "before", ""));
    int connection = client->endpoints[0].socket.fd, exit_status = -1;
    pid_t worker = fork();
    if (worker == 0) {
        dup2(STDERR_FILENO, connection); /* as a daemon that closes and reopens its files */
        bool works = put(client, "k1", "child") == CAIRN_OK &&
                     put(client, "k2", "child") == CAIRN_OK && next_key_is(watch, "k1");
        cairn_watch_close(watch);
        cairn_close(client);
        _exit(works && write(connection, "", 0) == 0 ? 0 : 1);
    }
    waitpid(worker, &exit_status, 0);
    assert_int_equal(0, exit_status);
    assert_int_equal(CAIRN_OK, put(client, "k3", "parent"));
    assert_string_equal("parent", get(client, "k3"));
    assert_true(next_key_is(watch, "k1") && next_key_is(watch, "k2") && next_key_is(watch, "k3"));
    cairn_watch_close(watch);
    cairn_close(client);
    stop_server();
}
