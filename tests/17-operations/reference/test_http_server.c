/* test_http_server.c - clients of the node's pages, good and bad, on simulated machines: time
 * passes only when a test says so. */
#include "env_sim.h"
#include "harness.h"
#include "http_pages.h"
#include "mem.h"

enum { PORT = 80, MAX_CONNECTIONS = 4, BIG_BYTES = 300 * 1024 };

/* ---- the node ------------------------------------------------------------------------------- */

struct node {
    struct metrics *metrics;
    struct port *port;
    struct http_server *server;
    struct http_pages pages;
    unsigned written; /* pages */
    bool slow_is_ready;
};

static unsigned write_small(void *arg, struct buf *body) {
    struct node *node = arg;
    buf_printf(body, "page %u\n", ++node->written);
    return 200;
}

static unsigned write_big(void *arg, struct buf *body) {
    struct node *node = arg;
    node->written++;
    buf_append_zeros(body, BIG_BYTES);
    return 503;
}

static unsigned write_slow(void *arg, struct buf *body) {
    const struct node *node = arg;
    return node->slow_is_ready ? write_small(arg, body) : HTTP_LATER;
}

/* A second service, whose requests never end. */
static bool is_watch(struct slice path) { return slice_equal(path, SLICE_LITERAL("/watch")); }

static void serve_watch(void *arg, struct http_exchange *exchange) { (void)arg, (void)exchange; }

static void refuse_watch(struct http_exchange *exchange, const struct error *error) {
    http_respond(exchange, 503, "", slice_of_string(error->message));
}

static void add_watches(struct node *node) {
    struct http_service watches = {.has_path = is_watch,
                                   .serve = serve_watch,
                                   .refuse = refuse_watch,
                                   .limits = {100, 100},
                                   .max_connections = 2,
                                   .request_timeout_ns = NS_PER_S,
                                   .has_long_requests = true,
                                   .requests = metrics_counter(node->metrics, "watches_total", ""),
                                   .connections = metrics_gauge(node->metrics, "watches", "")};
    http_server_add(node->server, &watches);
}

static void *node_start(struct env *env, const void *unused, struct error *error) {
    (void)unused;
    struct node *node = MEM_NEW(struct node);
    struct port_options options = port_options_default();
    options.host = "";
    options.port = PORT;
    assert_ok(port_listen(env, &options, &node->port, error), error);
    node->metrics = metrics_new();
    struct http_pages_options http = {.metrics = node->metrics,
                                      .max_connections = MAX_CONNECTIONS,
                                      .request_timeout_ns = NS_PER_S,
                                      .idle_timeout_ns = 10 * NS_PER_S};
    node->server = http_server_new(env);
    add_watches(node);
    http_pages_init(&node->pages, node->server, &http);
    http_pages_add(&node->pages,
                   &(struct http_page){"/small", "text/plain", write_small, .arg = node});
    http_pages_add(&node->pages, &(struct http_page){"/big", "text/plain", write_big, .arg = node});
    http_pages_add(&node->pages, &(struct http_page){"/slow", "text/plain", write_slow, node,
                                                     .headers = "Stone: slate\r\n"});
    struct port_protocol protocol = http_server_protocol(node->server);
    port_add(node->port, &protocol);
    return node;
}

static void node_end(void *arg) {
    struct node *node = arg;
    http_server_free(node->server);
    port_free(node->port);
    metrics_free(node->metrics);
    mem_free(node);
}

/* ---- clients -------------------------------------------------------------------------------- */

struct client {
    struct stream *stream; /* NULL: closed by the node */
    struct buf received;
    bool deaf;
};

static void client_input(void *arg, struct stream *stream) {
    struct client *client = arg;
    if (client->deaf) return;
    buf_append_slice(&client->received, stream_input(stream));
    stream_consume(stream, stream_input(stream).len);
}

static void client_close(void *arg, struct stream *stream, enum status reason) {
    (void)stream;
    (void)reason;
    ((struct client *)arg)->stream = NULL;
}

struct scene {
    struct sim *sim;
    uint64_t server, machine;
    struct client clients[MAX_CONNECTIONS + 1];
};

static void scene_init(struct scene *scene) {
    static const struct node_ops ops = {node_start, node_end, node_end};
    struct error error;
    *scene = (struct scene){.sim = sim_new(&(struct sim_options){.seed = 17})};
    scene->server = sim_add(scene->sim, &ops, NULL);
    scene->machine = sim_add(scene->sim, NULL, NULL);
    assert_ok(sim_start(scene->sim, scene->server, &error), &error);
}

static void scene_deinit(struct scene *scene) {
    for (size_t i = 0; i < ARRAY_LEN(scene->clients); i++) {
        if (scene->clients[i].stream) stream_abort(scene->clients[i].stream);
        buf_deinit(&scene->clients[i].received);
    }
    sim_free(scene->sim);
}

static struct node *node_of(const struct scene *scene) {
    return sim_node(scene->sim, scene->server);
}

/* Says it, and gives the node a moment. */
static void say(struct scene *scene, struct client *client, const char *text) {
    static const struct stream_handler handler = {.on_input = client_input,
                                                  .on_close = client_close};
    if (!client->stream)
        client->stream =
            env_dial(sim_env(scene->sim, scene->machine), sim_address(scene->sim, scene->server),
                     PORT, NS_PER_S, &handler, client);
    stream_write(client->stream, slice_of_string(text));
    sim_run(scene->sim, 100 * NS_PER_MS);
}

static size_t times_received(struct client *client, const char *text) {
    size_t count = 0;
    buf_append_byte(&client->received, 0);
    for (const char *at = (char *)client->received.data; (at = strstr(at, text)); at++)
        count++;
    client->received.len--;
    return count;
}

#define GET_SMALL "GET /small HTTP/1.1\r\nHost: a\r\n\r\n"
#define GET_SLOW "GET /slow HTTP/1.1\r\nHost: a\r\n\r\n"
#define GET_BIG "GET /big HTTP/1.1\r\nHost: a\r\n\r\n"

/* ---- what is asked, and answered ------------------------------------------------------------ */

TEST("2", 1, requests_on_one_connection_are_answered_in_their_order) {
    struct scene scene;
    scene_init(&scene);
    struct client *client = &scene.clients[0];
    say(&scene, client, GET_SMALL GET_SMALL "GET /small HT");
    assert_int_equal(2, times_received(client, "HTTP/1.1 200 OK\r\n"));
    say(&scene, client, "TP/1.1\r\nHost: a\r\n\r\n");
    assert_int_equal(3, times_received(client, "HTTP/1.1 200 OK\r\n"));
    assert_true(strstr((char *)client->received.data, "page 1\n") <
                strstr((char *)client->received.data, "page 2\n"));
    assert_non_null(client->stream);
    scene_deinit(&scene);
}

TEST("2", 0, a_page_that_is_put_off_holds_up_its_own_connection_only) {
    struct scene scene;
    scene_init(&scene);
    struct client *patient = &scene.clients[0], *other = &scene.clients[1];
    say(&scene, patient, GET_SLOW GET_SMALL);
    say(&scene, other, GET_SMALL);
    assert_int_equal(0, patient->received.len);
    assert_int_equal(1, times_received(other, "page 1\n"));
    node_of(&scene)->slow_is_ready = true;
    http_server_resume(node_of(&scene)->server);
    sim_run(scene.sim, 100 * NS_PER_MS);
    assert_int_equal(
        1, times_received(patient,
                          "Stone: slate\r\nContent-Length: 7\r\n\r\npage 2\nHTTP/1.1 200 OK"));
    assert_int_equal(1, times_received(patient, "page 3\n"));
    scene_deinit(&scene);
}

TEST("2", 0, nobody_waits_for_a_page_for_ever) {
    struct scene scene;
    scene_init(&scene);
    say(&scene, &scene.clients[0], GET_SLOW);
    assert_non_null(scene.clients[0].stream);
    sim_run(scene.sim, 2 * NS_PER_S);
    assert_null(scene.clients[0].stream);
    scene_deinit(&scene);
}

/* The simulator has no half-close, so the node's count of written pages is the evidence. */
TEST("2", 0, requests_are_answered_although_the_client_has_finished_sending) {
    struct scene scene;
    scene_init(&scene);
    struct client *client = &scene.clients[0];
    say(&scene, client, GET_SLOW GET_SMALL GET_SMALL GET_SMALL);
    stream_close(client->stream);
    client->stream = NULL;
    sim_run(scene.sim, 100 * NS_PER_MS);
    node_of(&scene)->slow_is_ready = true;
    http_server_resume(node_of(&scene)->server);
    sim_run(scene.sim, 100 * NS_PER_MS);
    assert_int_equal(4, node_of(&scene)->written);
    scene_deinit(&scene);
}

TEST("2", 0, a_head_is_an_answer_without_its_body) {
    struct scene scene;
    scene_init(&scene);
    struct client *client = &scene.clients[0];
    say(&scene, client, "HEAD /small HTTP/1.1\r\nHost: a\r\n\r\n");
    assert_int_equal(1, times_received(client, "Content-Length: 7\r\n"));
    assert_int_equal(0, times_received(client, "page"));
    scene_deinit(&scene);
}

TEST("2", 0, what_is_not_there_or_not_allowed_is_said) {
    struct scene scene;
    scene_init(&scene);
    struct client *client = &scene.clients[0];
    say(&scene, client, "GET / HTTP/1.1\r\nHost: a\r\n\r\n");
    assert_int_equal(1, times_received(client, "HTTP/1.1 404 "));
    assert_int_equal(1, times_received(client, "  /small\n"));
    say(&scene, client, "DELETE /small HTTP/1.1\r\nHost: a\r\n\r\n");
    assert_int_equal(1, times_received(client, "HTTP/1.1 405 "));
    assert_int_equal(1, times_received(client, "Allow: GET, HEAD\r\n"));
    assert_non_null(client->stream);
    assert_int_equal(0, node_of(&scene)->written);
    scene_deinit(&scene);
}

TEST("2", 0, a_body_is_never_taken_for_a_request) {
    struct scene scene;
    scene_init(&scene);
    struct client *client = &scene.clients[0];
    say(&scene, client, "POST /small HTTP/1.1\r\nHost: a\r\nContent-Length: 35\r\n\r\n" GET_SMALL);
    assert_int_equal(1, times_received(client, "HTTP/1.1 405 "));
    assert_int_equal(1, times_received(client, "Connection: close\r\n"));
    assert_int_equal(0, node_of(&scene)->written);
    assert_null(client->stream);
    scene_deinit(&scene);
}

TEST("2", 0, garbage_is_refused_and_ends_the_connection) {
    struct scene scene;
    scene_init(&scene);
    say(&scene, &scene.clients[0], "GET garbage\r\n\r\n" GET_SMALL);
    assert_int_equal(1, times_received(&scene.clients[0], "HTTP/1.1 400 Bad Request\r\n"));
    assert_null(scene.clients[0].stream);
    assert_int_equal(0, node_of(&scene)->written);
    scene_deinit(&scene);
}

/* ---- who takes their time ------------------------------------------------------------------- */

TEST("2", 2, half_a_request_is_awaited_for_a_limited_time_however_slowly_it_comes) {
    struct scene scene;
    scene_init(&scene);
    struct client *client = &scene.clients[0];
    say(&scene, client, "GET /small HTTP/1.1\r\n");
    for (int i = 0; i < 7; i++)
        say(&scene, client, "x: y\r\n");
    assert_non_null(client->stream);
    sim_run(scene.sim, 300 * NS_PER_MS);
    assert_null(client->stream);
    scene_deinit(&scene);
}

TEST("2", 2, a_connection_stays_as_long_as_something_is_asked_now_and_then) {
    struct scene scene;
    scene_init(&scene);
    struct client *client = &scene.clients[0];
    for (int i = 0; i < 5; i++) {
        say(&scene, client, GET_SMALL);
        sim_run(scene.sim, 9 * NS_PER_S);
        assert_non_null(client->stream);
    }
    sim_run(scene.sim, 2 * NS_PER_S);
    assert_null(client->stream);
    scene_deinit(&scene);
}

TEST("2", 2, who_does_not_read_the_answers_gets_no_more_of_them_and_has_to_go) {
    struct scene scene;
    scene_init(&scene);
    struct client *client = &scene.clients[0];
    client->deaf = true;
    for (int i = 0; i < 5; i++)
        say(&scene, client, GET_BIG GET_BIG GET_BIG GET_BIG);
    unsigned written = node_of(&scene)->written;
    if (written < 4 || written > 10) fail_msg("%u of 20 pages were written", written);
    sim_run(scene.sim, 2 * NS_PER_S);
    assert_int_equal(written, node_of(&scene)->written);
    assert_int_equal(0,
                     metrics_gauge(node_of(&scene)->metrics, "cairn_http_connections", "")->value);
    scene_deinit(&scene);
}

TEST("2", 1, who_reads_slowly_gets_everything) {
    struct scene scene;
    scene_init(&scene);
    struct client *client = &scene.clients[0];
    client->deaf = true;
    say(&scene, client, GET_BIG GET_BIG GET_BIG GET_BIG GET_BIG GET_BIG GET_BIG GET_BIG);
    client->deaf = false;
    client_input(client, client->stream);
    sim_run(scene.sim, 900 * NS_PER_MS);
    assert_int_equal(8, node_of(&scene)->written);
    assert_true(client->received.len > 8 * (size_t)BIG_BYTES);
    scene_deinit(&scene);
}

TEST("2", 3, the_most_silent_connection_makes_room_for_a_new_one) {
    struct scene scene;
    scene_init(&scene);
    for (size_t i = 0; i < MAX_CONNECTIONS; i++)
        say(&scene, &scene.clients[i], GET_SMALL);
    say(&scene, &scene.clients[0], GET_SMALL);
    say(&scene, &scene.clients[MAX_CONNECTIONS], GET_SMALL);
    assert_int_equal(1, times_received(&scene.clients[MAX_CONNECTIONS], "200 OK"));
    assert_non_null(scene.clients[0].stream);
    assert_null(scene.clients[1].stream);
    assert_non_null(scene.clients[2].stream);
    scene_deinit(&scene);
}

TEST("2", 3, a_service_at_its_limit_does_not_keep_out_the_pages) {
    struct scene scene;
    scene_init(&scene);
    say(&scene, &scene.clients[0], GET_SMALL);
    for (size_t i = 1; i <= 3; i++)
        say(&scene, &scene.clients[i], GET_SMALL "POST /watch HTTP/1.1\r\nHost: a\r\n\r\n");
    assert_non_null(scene.clients[2].stream);
    assert_int_equal(1, times_received(&scene.clients[3], "too many connections"));
    say(&scene, &scene.clients[0], GET_SMALL);
    say(&scene, &scene.clients[4], GET_SMALL);
    assert_int_equal(6, node_of(&scene)->written);
    assert_int_equal(2,
                     metrics_gauge(node_of(&scene)->metrics, "cairn_http_connections", "")->value);
    scene_deinit(&scene);
}

TEST("2", 0, a_request_finds_its_service_although_its_line_arrives_in_pieces) {
    struct scene scene;
    scene_init(&scene);
    say(&scene, &scene.clients[0], "POST http://a/wa");
    say(&scene, &scene.clients[0], "tch HTTP/1.1\r\nHost: a\r\n\r\n");
    assert_int_equal(1, metrics_counter(node_of(&scene)->metrics, "watches_total", "")->value);
    assert_int_equal(0,
                     metrics_gauge(node_of(&scene)->metrics, "cairn_http_connections", "")->value);
    scene_deinit(&scene);
}

/* ---- requests and their refusals ------------------------------------------------------------ */

static void expect_answer(const char *request, const char *expected, bool stays_open) {
    struct scene scene;
    scene_init(&scene);
    struct client *client = &scene.clients[0];
    say(&scene, client, request);
    if (times_received(client, expected) != 1 || (client->stream != NULL) != stays_open)
        fail_msg("expected %s for\n%s\nbut got\n%s", expected, request, client->received.data);
    scene_deinit(&scene);
}

TEST("1", 0, a_page_is_found_by_its_path_in_every_form_of_request) {
    expect_answer("GET /small?full=1 HTTP/1.1\r\nHost: a\r\n\r\n", "page 1", true);
    expect_answer("GET http://a:1/small HTTP/1.1\r\nHost: a:1\r\n\r\n", "page 1", true);
    expect_answer("GET HTTP://a:1 HTTP/1.1\r\nHost: a:1\r\n\r\n", "no such page", true);
    expect_answer("GET /small HTTP/1.0\n\n", "page 1", false);
    expect_answer(GET_SMALL "\n\r\n" GET_SMALL, "page 2", true);
    expect_answer(GET_SMALL, " GMT\r\nContent-Type: text/plain\r\nContent-Length: 7\r\n", true);
}

#define GET_WITH(header) "GET /small HTTP/1.1\r\nHost: a\r\n" header "\r\n\r\n"

TEST("1", 0, the_connection_ends_when_the_client_says_so_or_announces_a_body) {
    expect_answer(GET_WITH("Connection: close"), "page 1", false);
    expect_answer(GET_WITH("connection: x, CLOSE ,y"), "page 1", false);
    expect_answer(GET_WITH("Connection: closed"), "page 1", true);
    expect_answer(GET_WITH("Content-Length: 5"), "page 1", false);
    expect_answer(GET_WITH("Transfer-Encoding: chunked"), "page 1", false);
    expect_answer(GET_WITH("Content-Length: 0"), "page 1", true);
}

TEST("1", 0, what_two_servers_could_read_in_two_ways_is_refused) {
    static const char *const wrong[] = {"GET /\r\n\r\n",
                                        "GET / HTTP/1.1 \r\nHost: a\r\n\r\n",
                                        "GET / HTTP/1.1\r\n\r\n",
                                        GET_WITH("Host: b"),
                                        GET_WITH("Content-Length : 5"),
                                        GET_WITH("alone"),
                                        GET_WITH("x: y\rContent-Length: 5")};
    for (size_t i = 0; i < ARRAY_LEN(wrong); i++)
        expect_answer(wrong[i], "HTTP/1.1 400 ", false);
    expect_answer("GET / HTTP/2.0\r\nHost: a\r\n\r\n", "HTTP/1.1 505 ", false);
}

TEST("1", 0, a_head_without_end_is_refused) {
    char *request = mem_printf("GET / HTTP/1.1\r\nx: %*d", HTTP_PAGE_HEAD_MAX, 1);
    expect_answer(request, "HTTP/1.1 431 ", false);
    mem_free(request);
}

TEST("1", 0, a_stream_is_http_1_from_its_first_word_on) {
    struct port_protocol http = http_server_protocol(NULL);
    assert_int_equal(PORT_YES, http.recognize(SLICE_LITERAL("GET /")));
    assert_int_equal(PORT_YES, http.recognize(SLICE_LITERAL("\r\nGET /")));
    assert_int_equal(PORT_NEED_MORE, http.recognize(SLICE_LITERAL("OPTI")));
    assert_int_equal(PORT_NO, http.recognize(SLICE_LITERAL("SSH-2.0")));
    assert_int_equal(PORT_NO, http.recognize(SLICE_LITERAL("PRI * HTTP/2.0")));
}
