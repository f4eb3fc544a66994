/* A simulated cluster does everything that leaves the event loop, all at once and under faults.
 * The seed selects the engine. ThreadSanitizer judges the run; see worker_threads.c. */
#include "chaos.h"
#include "harness.h"
#include "login.h"
#include "mem.h"
#include "sim_checker.h"
#include "sql_traffic.h"

enum { FAULTS = 6, ROWS = 200, KEYS = 24, VALUE_BYTES = 6000 };

#define SCHEMA                                                                                     \
    "CREATE EXTENSION pgcrypto;"                                                                   \
    "CREATE TABLE stock (id int PRIMARY KEY, amount int, note text);"                              \
    "CREATE INDEX ON stock (amount);"                                                              \
    "CREATE TABLE jobs (id serial PRIMARY KEY, item int REFERENCES stock);"                        \
    "INSERT INTO stock SELECT i, 0, repeat(md5(i::text), 5) FROM generate_series(0, 199) i"

static const struct {
    uint64_t per_s;
    struct sql_traffic_options options;
} statements[] = {
    {10,
     {.statement = "UPDATE stock SET amount = amount + id %% 2 * 2 - 1 WHERE id IN (%d - 1, %d)",
      .keys = ROWS - 1}},
    {5, {.statement = "INSERT INTO jobs (item) VALUES (%d)", .keys = ROWS - 1}},
    {2,
     {.statement = "BEGIN; DELETE FROM jobs WHERE id IN "
                   "(SELECT id FROM jobs ORDER BY id LIMIT 3 FOR UPDATE SKIP LOCKED); COMMIT"}},
    {2,
     {.statement = "BEGIN; SELECT count(*) FROM stock WHERE amount > 1 AND note LIKE '%%abc%%';"
                   "UPDATE stock SET note = reverse(note) WHERE id = %d; COMMIT",
      .keys = ROWS - 1}},
    {2, {.statement = "SELECT sum(amount) FROM stock WHERE note ~ '^[0-9a-f]'", .rows = "0\n"}},
    {2, {.statement = "SELECT * FROM stock WHERE id <= %d ORDER BY id DESC LIMIT 9", .keys = ROWS}},
    {1, {.statement = "ANALYZE stock"}},
    {1,
     {.statement = "SET work_mem = '64kB'; SELECT a FROM generate_series(1, 400) a "
                   "ORDER BY repeat(a::text, 100) OFFSET 399",
      .rows = "99\n"}},
    {1, {.statement = "SELECT length(crypt('x', gen_salt('bf', 4)))", .rows = "60\n"}},
};

/* ---- HTTP clients ---------------------------------------------------------------------------- */

/* In base64, "aw==" is "k", and "bA==" is "l". */
#define ALL_KEYS "\"key\":\"aw==\",\"range_end\":\"bA==\""

static const struct http_route {
    uint64_t per_s;
    const char *target;
    const char *body; /* NULL: a put of a random key */
} routes[] = {
    {10, "GET /metrics", ""},
    {2, "GET /cluster.json", ""},
    {5, "POST /v3/kv/put", NULL},
    {1, "POST /v3/kv/range", "{" ALL_KEYS "}"},
    {1, "POST /v3/kv/range", "{" ALL_KEYS ",\"serializable\":true}"},
    {1, "POST /v3/watch", "{\"create_request\":{" ALL_KEYS "}}"},
    {1, "POST /v3/lease/grant", "{\"TTL\":2}"},
    {2, "POST /v3/maintenance/status", "{}"},
    {1, "POST /v3/maintenance/defragment", "{}"},
};

/* It hangs up when its next request is due, whether or not the last one was answered. */
struct http_client {
    struct arrivals arrivals;
    const struct http_route *route;
    struct stream *stream;
    bool is_answered;
};

static void on_http_input(void *arg, struct stream *stream) {
    struct http_client *client = arg;
    struct slice input = stream_input(stream), ok = SLICE_LITERAL("HTTP/1.1 200");
    if (!client->is_answered && input.len < ok.len) return;
    if (!client->is_answered && slice_equal(ok, slice_of(input.data, ok.len)))
        client->arrivals.counts.succeeded++;
    client->is_answered = true;
    stream_consume(stream, input.len);
}

static void on_http_close(void *arg, struct stream *stream, enum status reason) {
    (void)stream, (void)reason;
    ((struct http_client *)arg)->stream = NULL;
}

/* "azA" and one more digit are "k0" and one more byte. A string of zeros is base64 too. */
static char *random_put(struct sim *sim) {
    return mem_printf("{\"key\":\"azA%c\",\"value\":\"%0*d\"}",
                      'A' + (int)prng_below(sim_prng(sim), KEYS), VALUE_BYTES / 3 * 4, 0);
}

static void send_http_request(void *arg, uint64_t machine) {
    static const struct stream_handler handler = {.on_input = on_http_input,
                                                  .on_close = on_http_close};
    struct http_client *client = arg;
    struct sim *sim = client->arrivals.cluster->sim;
    char *body = client->route->body ? mem_strdup(client->route->body) : random_put(sim);
    char *request = mem_printf("%s HTTP/1.1\r\nHost: cairn\r\nContent-Length: %zu\r\n\r\n%s",
                               client->route->target, strlen(body), body);
    stream_abort(client->stream);
    client->is_answered = false;
    client->stream = env_dial(client->arrivals.env, sim_address(sim, machine), SIM_CLUSTER_PORT,
                              NS_PER_S, &handler, client);
    stream_write(client->stream, slice_of_string(request));
    mem_free(request);
    mem_free(body);
}

/* ---- the history ----------------------------------------------------------------------------- */

struct world {
    struct chaos chaos;
    struct sql_traffic *sql[ARRAY_LEN(statements)];
    struct http_client http[ARRAY_LEN(routes)];
};

/* Work takes long, so that the loop does much meanwhile. Caches are small, so that reads miss. */
static void start_cluster(struct chaos *chaos, uint64_t seed) {
    static const char *const engines[] = {"btree", "mem", "lsm"};
    uint64_t work_max_ns = (seed % 2 == 0 ? 5 : 20) * NS_PER_MS;
    chaos_prepare_with(chaos, (struct sim_options){.seed = seed,
                                                   .work_min_ns = 100 * NS_PER_US,
                                                   .work_max_ns = work_max_ns});
    chaos_enable_guard(chaos);
    for (uint64_t node = 1; node <= NODES; node++) {
        struct cairn_node_options *options = &chaos->cluster.options[node];
        options->engine = engines[seed % ARRAY_LEN(engines)];
        options->cache_bytes = (size_t)64 * 1024;
        options->engine_would_block_percent = 10;
        options->range_size_bytes = (size_t)32 * 1024;
        options->log_segment_bytes = (uint64_t)32 * 1024;
        options->flush_log_bytes = (uint64_t)64 * 1024;
        options->retention_ns = 3 * NS_PER_S;
        options->commit_piece_bytes = options->writes_per_turn = 0;
    }
    sim_cluster_form(&chaos->cluster);
    struct sim_client admin;
    sim_client_init(&admin, &chaos->cluster);
    sim_client_surely(&admin, SCHEMA);
    sim_client_deinit(&admin);
}

static void start_clients(struct world *world) {
    for (size_t i = 0; i < ARRAY_LEN(statements); i++) {
        world->sql[i] = sql_traffic_new(&world->chaos.cluster, statements[i].options);
        arrivals_set_rate(&world->sql[i]->arrivals, statements[i].per_s);
    }
    for (size_t i = 0; i < ARRAY_LEN(routes); i++) {
        struct http_client *client = &world->http[i];
        client->route = &routes[i];
        arrivals_init(&client->arrivals, &world->chaos.cluster, send_http_request, client);
        arrivals_set_rate(&client->arrivals, routes[i].per_s);
    }
}

static void inject_faults(struct chaos *chaos) {
    chaos_join(chaos);
    for (int i = 0; i < FAULTS; i++) {
        sim_run(chaos->cluster.sim, NS_PER_S);
        chaos_check_alive(chaos);
        chaos_move(chaos);
        chaos_merge(chaos);
        chaos_transfer(chaos);
        chaos_fault(chaos);
    }
    sim_heal(chaos->cluster.sim);
    chaos_restart_all(chaos);
}

static bool has_succeeded(void *arg) { return ((struct arrivals *)arg)->counts.succeeded > 0; }

static void expect_success(struct arrivals *arrivals, const char *what) {
    if (!sim_run_until(arrivals->cluster->sim, has_succeeded, arrivals, 60 * NS_PER_S))
        fail_msg("this client never succeeded: %s", what);
}

static void stop_clients(struct world *world) {
    for (size_t i = 0; i < ARRAY_LEN(statements); i++) {
        expect_success(&world->sql[i]->arrivals, statements[i].options.statement);
        sql_traffic_free(world->sql[i]);
    }
    for (size_t i = 0; i < ARRAY_LEN(routes); i++) {
        expect_success(&world->http[i].arrivals, routes[i].target);
        arrivals_set_rate(&world->http[i].arrivals, 0);
        stream_abort(world->http[i].stream);
    }
}

static void run_history(uint64_t seed) {
    struct world world = {0};
    struct checker checker;
    start_cluster(&world.chaos, seed);
    start_clients(&world);
    inject_faults(&world.chaos);
    check_now(&checker, &world.chaos.cluster);
    assert_string_equal("", checker.findings);
    stop_clients(&world);
    chaos_check_alive(&world.chaos);
    sim_cluster_stop(&world.chaos.cluster);
}

TEST("1", 0, a_busy_cluster_has_no_data_race) {
    TEST_LIMIT(3600000);
    for_each_seed(1, run_history);
}

/* ---- what the cluster above does not have: large ranges, and passwords ----------------------- */

static bool has_caught_up(void *arg) {
    uint64_t machine = sim_cluster_leader(arg);
    const struct raft *leader = machine != 0 ? sim_cluster_raft(arg, machine) : NULL;
    const struct raft *follower = sim_cluster_raft(arg, NODES);
    return leader && follower && raft_status(follower).applied >= raft_status(leader).commit;
}

TEST("1", 0, a_snapshot_of_several_chunks_has_no_data_race) {
    TEST_LIMIT(3600000);
    struct sim_cluster cluster;
    struct sim_client client;
    sim_cluster_prepare(&cluster, &(struct sim_options){.seed = 1}, NODES);
    for (uint64_t node = 1; node <= NODES; node++)
        cluster.options[node].keep_log_bytes = 1;
    sim_cluster_form(&cluster);
    sim_client_init(&client, &cluster);
    sim_client_surely(&client, "CREATE TABLE wide (body text)");
    sim_crash(cluster.sim, NODES, LOSE_NONE);
    for (int i = 0; i < 30; i++)
        sim_client_surely(&client, "INSERT INTO wide VALUES (repeat('x', 100000))");
    sim_run(cluster.sim, 10 * NS_PER_S); /* the others truncate their logs */
    sim_cluster_restart(&cluster, NODES);
    assert_true(sim_run_until(cluster.sim, has_caught_up, &cluster, 60 * NS_PER_S));
    sim_client_deinit(&client);
    sim_cluster_stop(&cluster);
}

struct hashing {
    struct env *env;
    enum status status;
};

static void hash_password(void *arg) {
    struct hashing *hashing = arg;
    char verifier[SCRAM_VERIFIER_TEXT_MAX];
    hashing->status = login_create_verifier(hashing->env, "secret", verifier);
}

TEST("1", 0, a_finished_and_an_abandoned_login_have_no_data_race) {
    TEST_LIMIT(600000);
    struct sim *sim = sim_new(&(struct sim_options){
        .seed = 1, .work_min_ns = 10 * NS_PER_MS, .work_max_ns = 10 * NS_PER_MS});
    struct env *env = sim_env(sim, sim_add(sim, NULL, NULL));
    struct co_pool *pool = co_pool_new(env, 2);
    struct hashing finished = {env, STATUS_BUSY}, abandoned = finished;
    struct co *co;
    assert_ok(co_spawn(pool, hash_password, &finished, NULL), NULL);
    assert_ok(co_spawn(pool, hash_password, &abandoned, &co), NULL);
    sim_run(sim, 5 * NS_PER_MS);
    co_cancel(co);
    sim_run(sim, NS_PER_S);
    assert_status(STATUS_OK, finished.status);
    assert_status(STATUS_CANCELLED, abandoned.status);
    co_pool_free(pool);
    sim_free(sim);
}
