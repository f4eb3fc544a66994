/* test_access.c - crosses every way into a secure node with every kind of caller, in simulation.
 * The methods, routes and pages come from the node, so a new one fails here until it has a rule. */
#include <stdio.h>
#include <stdlib.h>

#include "access_rules.h"
#include "base64.h"
#include "cairn_node_internal.h"
#include "certificate.h"
#include "env_sim.h"
#include "grpc_channel.h"
#include "grpc_guard.h"
#include "grpc_server_internal.h"
#include "harness.h"
#include "mem.h"
#include "rest_exchange.h"
#include "sql_client.h"
#include "sql_client_scram.h"
#include "tls_stream.h"

enum { PORT = 9001 };

static const struct caller {
    char letter;
    const char *user, *password; /* a user without a password has a certificate */
} callers[] = {
    {'-', "boss", "secret-b"}, /* without TLS */
    {'0', NULL, NULL},         {'1', "boss", "secret-wrong"}, {'2', "nobody", "secret-n"},
    {'3', "nobody", NULL},     {'4', "locked", "secret-l"},   {'5', "locked", NULL},
    {'6', "cairn", ""},        {'u', "plain", "secret-p"},    {'r', "reader", "secret-r"},
    {'w', "writer", NULL},     {'m', "watcher", "secret-m"},  {'M', "pg_monitor", NULL},
    {'s', "boss", "secret-b"}, {'A', "cairn", NULL},          {'N', "node", NULL},
};

static const char roles[] = "CREATE USER boss SUPERUSER PASSWORD 'secret-b';"
                            "CREATE ROLE locked SUPERUSER PASSWORD 'secret-l';"
                            "CREATE USER plain PASSWORD 'secret-p';"
                            "CREATE USER reader PASSWORD 'secret-r' IN ROLE pg_read_all_keys;"
                            "CREATE USER writer IN ROLE pg_write_all_keys;"
                            "CREATE USER watcher PASSWORD 'secret-m' IN ROLE pg_monitor";

/* Who gets in. It is written independently of access_rules.c. */
static const struct {
    const char *letters, *entrances;
} expected[] = {
    {"-0123456urwmMsAN", " /health /health/live Authenticate "},
    {"urwmMsAN", " MemberList Status Alarm /version "},
    {"urwmsA", " SQL "},
    {"rwsAN", " Range Watch LeaseTimeToLive LeaseLeases "},
    {"wsAN", " Put Txn DeleteRange Compact LeaseGrant LeaseRevoke LeaseKeepAlive "},
    {"mMsAN", " /health/storage /metrics /cluster.json / /dashboard.css /dashboard_icon.svg "
              "/dashboard_words.js /dashboard_view.js /dashboard_tiles.js /dashboard_watch.js "
              "/dashboard_chart.js "},
    {"sAN", " Defragment Snapshot ChangeAlarm UnknownPage "},
    {"AN", " RPC "},
    {"N", " RPCAsNode "},
};

static struct {
    struct sim *sim;
    uint64_t server;
    struct cairn_node *node;
    const char *host, *certs;
    struct env *env; /* the client's */
    const struct caller *caller;
    struct tls_endpoint endpoint;
    struct sql_client_login login;
    struct buf authorization, response;
    bool done;
    struct stream *http;           /* kept open between requests; may be NULL */
    struct grpc_client_call *call; /* NULL once it has ended */
    enum grpc_code code;
} scene;

static void check(const char *entrance, const char *detail, bool admitted) {
    char word[128];
    (void)snprintf(word, sizeof(word), " %s ", entrance);
    for (size_t i = 0; i < ARRAY_LEN(expected); i++) {
        if (strstr(expected[i].entrances, word) == NULL) continue;
        if (admitted == (strchr(expected[i].letters, scene.caller->letter) != NULL)) return;
        fail_msg("%s (%s) %s caller '%c'", entrance, detail, admitted ? "admits" : "refuses",
                 scene.caller->letter);
    }
    fail_msg("%s is missing from this test's table", entrance);
}

static void require_rule(const char *path) {
    if (access_rule_find(slice_of_string(path))->path == NULL)
        fail_msg("%s has no rule in access_rules.c", path);
}

/* ---- clients -------------------------------------------------------------------------------- */

static bool is_set(void *flag) { return *(bool *)flag; }

static void await_done(void) {
    scene.done = false;
    assert_true(sim_run_until(scene.sim, is_set, &scene.done, 30 * NS_PER_S));
}

static void issue(enum certificate_kind kind, const char *user) {
    struct certificate_request request = {.kind = kind,
                                          .ca_dir = scene.certs,
                                          .user = user,
                                          .hosts = (const char *[]){scene.host, NULL},
                                          .now_s = (int64_t)(env_wall_ns(scene.env) / NS_PER_S),
                                          .replace = true};
    struct error error;
    assert_ok(certificate_create(&request, &error), &error);
}

static void close_http(void) {
    stream_abort(scene.http);
    scene.http = NULL;
}

static void become(char letter) {
    const struct caller *caller = callers;
    while (caller->letter != letter)
        caller++;
    struct certificate_paths paths;
    enum certificate_kind kind = letter == 'N' ? CERTIFICATE_NODE : CERTIFICATE_CLIENT;
    const char *user = caller->user != NULL ? caller->user : "cairn";
    struct tls_files files = certificate_files(scene.certs, kind, user, &paths);
    if (caller->user != NULL && caller->password == NULL)
        issue(kind, user);
    else
        files.certificate = files.key = NULL;
    tls_context_free(scene.endpoint.context);
    assert_ok(tls_context_load(&files, &scene.endpoint.context, NULL), NULL);
    env_set_dialer(scene.env, letter == '-' ? NULL : &scene.endpoint.dialer);
    close_http();
    scene.caller = caller;
    scene.login = (struct sql_client_login){user, caller->password, sql_client_scram_respond,
                                            sql_client_scram_end, NULL};
    buf_deinit(&scene.authorization);
    if (caller->password == NULL) return;
    char *pair = mem_printf("%s:%s", user, caller->password);
    buf_append_string(&scene.authorization, "Basic ");
    base64_encode(slice_of_string(pair), &scene.authorization);
    mem_free(pair);
}

static bool sql_is_done(void *client) {
    return sql_client_look(client, NULL) != STATUS_WOULD_BLOCK;
}

static void on_sql_message(void *arg, bool is_error, struct slice body) {
    char text[256];
    if (is_error) fail_msg("%s: %s", (const char *)arg, slice_print(body, text, sizeof(text)));
}

/* False if the login fails. */
static bool run_sql(const char *sql) {
    static const struct sql_client_handler handler = {.message = on_sql_message};
    struct sql_client *client =
        sql_client_dial(scene.env, scene.host, PORT, "", "cairn", false, NS_PER_S);
    assert_true(sim_run_until(scene.sim, sql_is_done, client, 30 * NS_PER_S));
    bool admitted = sql_client_look(client, NULL) == STATUS_OK;
    if (admitted) sql_client_ask(client, slice_of_string(sql), &handler, (void *)sql);
    assert_true(sim_run_until(scene.sim, sql_is_done, client, 30 * NS_PER_S));
    sql_client_close(client);
    return admitted;
}

static void on_http_input(void *arg, struct stream *stream) {
    (void)arg, (void)stream;
    scene.done = true;
}

static struct stream *send_http(struct stream *stream, const char *method, const char *path,
                                const char *body) {
    static const struct stream_handler handler = {.on_input = on_http_input};
    if (stream == NULL)
        stream = env_dial_node(scene.env, scene.host, PORT, NS_PER_S, &handler, NULL);
    char *request = mem_printf(
        "%s %s HTTP/1.1\r\nHost: n\r\nAuthorization: %s\r\nContent-Length: %zu\r\n\r\n%s", method,
        path, scene.authorization.len > 0 ? (char *)scene.authorization.data : "", strlen(body),
        body);
    stream_write(stream, slice_of_string(request));
    mem_free(request);
    return stream;
}

/* Returns the status, and leaves the start of the response in scene.response. */
static long ask_http(const char *method, const char *path, const char *body) {
    struct stream *stream = scene.http = send_http(scene.http, method, path, body);
    await_done();
    sim_run(scene.sim, 2 * NS_PER_MS);
    buf_clear(&scene.response);
    buf_append_slice(&scene.response, stream_input(stream));
    buf_append_byte(&scene.response, '\0');
    stream_consume(stream, stream_input(stream).len);
    if (strstr((const char *)scene.response.data, "Transfer-Encoding") != NULL) close_http();
    return strtol((const char *)scene.response.data + strlen("HTTP/1.1"), NULL, 10);
}

static void on_grpc_message(void *arg, struct slice message) {
    (void)arg, (void)message;
    scene.done = true;
}

static void on_grpc_end(void *arg, const struct grpc_result *result) {
    (void)arg;
    scene.code = result->code;
    scene.call = NULL;
    scene.done = true;
}

/* Waits for the first response. The request is empty, except that Watch creates a watch on "k". */
static void call_grpc(struct grpc_channel *channel, const char *path) {
    struct grpc_call_options options = {.path = path,
                                        .authorization = (const char *)scene.authorization.data,
                                        .on_message = on_grpc_message,
                                        .on_end = on_grpc_end};
    struct grpc_client_call *call = scene.call = grpc_channel_start(channel, &options);
    grpc_client_send(call, strstr(path, "Watch") ? SLICE_LITERAL("\n\3\n\1k") : SLICE_EMPTY);
    grpc_client_half_close(call);
    scene.code = GRPC_OK;
    await_done();
}

/* ---- the node ------------------------------------------------------------------------------- */

static void *start_node(struct env *env, const void *unused, struct error *error) {
    (void)unused;
    struct cairn_node_options options = {.host = scene.host,
                                         .port = PORT,
                                         .data_dir = "data",
                                         .certs_dir = scene.certs,
                                         .engine = "mem",
                                         .found = true};
    assert_ok(cairn_node_start(env, &options, &scene.node, error), error);
    return scene.node;
}

static void stop_node(void *node) { cairn_node_stop(node); }

static void start_scene(void) {
    static const struct node_ops ops = {start_node, stop_node, stop_node};
    struct error error;
    scene.sim = sim_new(&(struct sim_options){.seed = 43});
    scene.server = sim_add(scene.sim, &ops, NULL);
    scene.host = sim_address(scene.sim, scene.server);
    scene.env = sim_env(scene.sim, sim_add(scene.sim, NULL, NULL));
    scene.certs = harness_memory_tmpdir();
    issue(CERTIFICATE_CA, NULL);
    issue(CERTIFICATE_NODE, NULL);
    assert_ok(sim_start(scene.sim, scene.server, &error), &error);
    sim_run(scene.sim, 5 * NS_PER_S);
    tls_endpoint_init(&scene.endpoint, NULL);
    sql_client_set_login(&scene.login);
    become('A');
    assert_true(run_sql(roles));
    sim_run(scene.sim, 2 * NS_PER_S);
}

/* ---- every way in --------------------------------------------------------------------------- */

static void check_http(const char *entrance, const char *method, const char *path,
                       const char *body) {
    long status = ask_http(method, path, body);
    if (status == 429 || status >= 500) fail_msg("%s: %s", path, (const char *)scene.response.data);
    check(entrance, path, status != 401 && status != 403);
}

static void check_rest(void) {
    for (const struct rest_gateway_route *route = rest_gateway_routes; route->route; route++) {
        char *path = mem_printf("/v3/%s", route->route);
        check_http(strrchr(route->method, '/') + 1, "POST", path,
                   "{\"create_request\": {\"key\": \"aw==\"}}");
        mem_free(path);
    }
    check_http("ChangeAlarm", "POST", "/v3beta/maintenance/alarm", "{\"action\": \"DEACTIVATE\"}");
    check_http("Range", "GET", "/kv/k", "");
    check_http("Put", "PUT", "/kv/k", "v");
    check_http("Put", "PUT", "/kv/k?ttl=5s", "v");
    check_http("DeleteRange", "DELETE", "/kv/k", "");
    check_http("/version", "GET", "/version", "");
}

/* `listing` is the body of a 404 response. */
static void check_pages(const char *listing) {
    char path[64];
    for (int used; sscanf(listing, "%63s%n", path, &used) == 1; listing += used) {
        require_rule(path);
        check_http(path, "GET", path, "");
    }
    check_http("UnknownPage", "GET", "/health/../metrics", "");
}

static void check_grpc(void) {
    const struct grpc_service *service = scene.node->grpc->options.service;
    struct grpc_channel *channel = grpc_channel_new(scene.env, scene.host, PORT);
    for (size_t i = 0; i < service->method_count; i++) {
        const char *path = service->methods[i].path;
        require_rule(path);
        call_grpc(channel, path);
        assert_true(scene.code != GRPC_UNAVAILABLE && scene.code != GRPC_RESOURCE_EXHAUSTED);
        check(strrchr(path, '/') + 1, "gRPC",
              scene.code != GRPC_UNAUTHENTICATED && scene.code != GRPC_PERMISSION_DENIED);
        if (scene.call != NULL) grpc_client_cancel(scene.call);
    }
    grpc_channel_free(channel);
}

static void on_rpc_reply(void *arg, enum status status, struct slice reply,
                         const struct error *error) {
    (void)arg, (void)status, (void)reply, (void)error;
    scene.done = true;
}

/* The payload is malformed, so that the methods do nothing. */
static void check_rpc(bool as_node) {
    struct metrics *metrics = metrics_new();
    struct rpc_context rpc;
    rpc_context_init(&rpc, scene.env, metrics);
    if (as_node) rpc.self = scene.node->rpc.self;
    struct rpc_client_options options = rpc_client_options_default();
    struct rpc_client *client = rpc_client_new(&rpc, scene.host, PORT, &options);
    size_t count;
    const struct rpc_method *methods = rpc_server_methods(scene.node->rpc_server, &count);
    assert_true(count > 10);
    for (size_t i = 0; i < count; i++) {
        struct request request = request_init(env_deadline_ns(scene.env, NS_PER_S));
        rpc_call(client, methods[i].id, SLICE_LITERAL("\xff"), &request, on_rpc_reply, NULL);
        await_done();
        const char *refusal = rpc_client_last_error(client)->message;
        if (!rpc_client_connected(client) && !strstr(refusal, "requires")) fail_msg("%s", refusal);
        check(as_node ? "RPCAsNode" : "RPC", methods[i].name, rpc_client_connected(client));
    }
    rpc_client_free(client);
    metrics_free(metrics);
}

TEST("0", 0, every_way_in_admits_exactly_the_expected_callers) {
    TEST_LIMIT(120000);
    start_scene();
    assert_int_equal(404, ask_http("GET", "/pages", ""));
    char *listing = mem_strdup(strstr((const char *)scene.response.data, "\n  /"));
    assert_non_null(strstr(listing, "/dashboard_watch.js"));
    for (size_t i = 0; i < ARRAY_LEN(callers); i++) {
        become(callers[i].letter);
        check("SQL", "login", run_sql("SELECT 1"));
        check_rpc(false);
        check_rpc(true);
        check_grpc();
        check_rest();
        check_pages(listing);
    }
    mem_free(listing);
    sim_free(scene.sim);
}

TEST("0", 0, a_certificate_logs_in_only_the_user_that_it_names) {
    start_scene();
    become('w');
    scene.login.user = "cairn";
    assert_false(run_sql("SELECT 1"));
    sim_free(scene.sim);
}

static void expect_watch_to_end(const char *sql, enum grpc_code code) {
    start_scene();
    become('r');
    struct grpc_channel *channel = grpc_channel_new(scene.env, scene.host, PORT);
    call_grpc(channel, "/etcdserverpb.Watch/Watch");
    sim_run(scene.sim, 20 * NS_PER_S);
    assert_int_equal(GRPC_OK, scene.code);
    become('A');
    assert_true(run_sql(sql));
    sim_run(scene.sim, (GRPC_GUARD_RECHECK_S + 3) * NS_PER_S);
    assert_int_equal(code, scene.code);
    grpc_channel_free(channel);
    sim_free(scene.sim);
}

TEST("0", 0, a_revoke_ends_an_open_watch) {
    expect_watch_to_end("REVOKE pg_read_all_keys FROM reader", GRPC_PERMISSION_DENIED);
}

TEST("0", 0, a_new_password_ends_an_open_watch) {
    expect_watch_to_end("ALTER ROLE reader PASSWORD 'new'", GRPC_UNAUTHENTICATED);
}

TEST("0", 0, a_token_survives_a_restart_but_expires) {
    static const char login[] = "{\"name\": \"plain\", \"password\": \"secret-p\"}";
    char token[256];
    struct error error;
    start_scene();
    become('-');
    assert_int_equal(401, ask_http("POST", "/v3/auth/authenticate", login));
    become('0');
    assert_int_equal(200, ask_http("POST", "/v3/auth/authenticate", login));
    assert_int_equal(1, sscanf(strstr((char *)scene.response.data, "\"token\":"),
                               "\"token\": \"%255[^\"]", token));
    buf_append(&scene.authorization, token, strlen(token) + 1);
    close_http();
    sim_stop(scene.sim, scene.server);
    assert_ok(sim_start(scene.sim, scene.server, &error), &error);
    sim_run(scene.sim, 5 * NS_PER_S);
    assert_int_equal(200, ask_http("GET", "/version", ""));
    sim_set_wall_offset(scene.sim, scene.server, TOKEN_LIFETIME_S * (int64_t)NS_PER_S);
    assert_int_equal(401, ask_http("GET", "/version", ""));
    sim_free(scene.sim);
}

/* The node then stops while most of them still wait. */
TEST("0", 0, parallel_guesses_are_answered_one_at_a_time) {
    struct stream *guesses[20];
    size_t answered = 0;
    start_scene();
    become('1');
    for (size_t i = 0; i < ARRAY_LEN(guesses); i++)
        guesses[i] = send_http(NULL, "GET", i % 2 ? "/metrics" : "/kv/k", "");
    sim_run(scene.sim, NS_PER_S);
    for (size_t i = 0; i < ARRAY_LEN(guesses); i++)
        answered += stream_input(guesses[i]).len > 0;
    assert_int_equal(3, answered); /* after 100, 300 and 700 ms */
    sim_free(scene.sim);
}
