/* dashboard.c - serves the page's files, and makes its document when it is asked for.
 *
 *   DETACHED   the node is in no cluster yet   -> RESTING    dashboard_attach
 *   RESTING    the document is as it is        -> COUNTING   write_document, if it is old
 *   COUNTING   the nodes are being asked       -> WRITING    on_census
 *   WRITING    a part in each turn             -> RESTING    write_part */
#include "dashboard.h"

#include "cluster_json.h"
#include "fault_tolerance.h"
#include "json_string.h"
#include "mem.h"
#include "range_names.h"
#include "task.h"

/* The more ranges there are to count, the longer the pause between two counts. */
enum { REFRESH_MS = 1000, RANGES_PER_REFRESH = 2500 };
/* After this long, a document is written with the SQL details of the previous one. */
#define DETAILS_WAIT_NS (500 * NS_PER_MS)
#define DETAILS_POLL_NS (5 * NS_PER_MS)
/* An open page asks again at most this long after the document has become old. */
#define VIEWER_WAIT_NS (2 * NS_PER_S)

/* Invariant 3. With trusted types a script of ours could not turn a key into HTML if it tried. */
#define HEADERS                                                                                    \
    "Content-Security-Policy: default-src 'none'; script-src 'self'; style-src 'self'; "           \
    "img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; "                    \
    "frame-ancestors 'none'; require-trusted-types-for 'script'\r\n"                               \
    "X-Content-Type-Options: nosniff\r\n"                                                          \
    "Cache-Control: no-store\r\n"

enum dashboard_phase { DETACHED, RESTING, COUNTING, WRITING };

enum audience { SUPERUSERS, MONITORS, AUDIENCES }; /* invariant 4 */

/* The document of one audience. */
struct document {
    struct dashboard *dashboard;
    struct cluster_feed feed;
    struct cluster_json json;
    struct buf text; /* complete only while RESTING */
};

/* A picture for each audience, and what owns their parts. Zero-filled is none. */
struct look {
    struct cluster_picture pictures[AUDIENCES];
    struct picture_node *nodes;
    struct range_census *census;
};

struct dashboard {
    struct env *env;
    struct http_pages *http;
    struct dashboard_sources sources;
    enum dashboard_phase phase;
    struct look last, next;
    struct top_statements *statements;
    struct busy_sessions *sessions;
    struct error expulsion; /* OK while the node is a member */
    struct document documents[AUDIENCES];
    size_t documents_written;
    struct env_timer next_part;
    uint64_t fresh_until_ns, details_due_ns;
    struct counter *looks;
};

/* ---- making the document -------------------------------------------------------------------- */

static void look_deinit(struct look *look) {
    range_census_free(look->census);
    mem_free(look->nodes);
    *look = (struct look){0};
}

static void write_part(void *arg) {
    struct dashboard *dashboard = arg;
    bool is_loading = range_names_is_loading(dashboard->sources.names) ||
                      dashboard->statements->poll || dashboard->sessions->poll;
    if (is_loading && env_now_ns(dashboard->env) < dashboard->details_due_ns) {
        env_timer_start(dashboard->env, &dashboard->next_part,
                        env_deadline_ns(dashboard->env, DETAILS_POLL_NS));
        return;
    }
    struct document *document = &dashboard->documents[dashboard->documents_written];
    document->json.names = range_names_spans(dashboard->sources.names);
    document->json.sessions =
        busy_sessions_are_current(dashboard->sessions) ? dashboard->sessions : NULL;
    if (cluster_json_continue(&document->json, &document->text)) dashboard->documents_written++;
    /* Without a guard, every viewer counts as a superuser. */
    if (dashboard->documents_written < (dashboard->http->guard ? AUDIENCES : 1)) {
        env_timer_start(dashboard->env, &dashboard->next_part, env_deadline_ns(dashboard->env, 1));
        return;
    }
    look_deinit(&dashboard->last);
    dashboard->last = dashboard->next;
    dashboard->next = (struct look){0};
    dashboard->fresh_until_ns =
        env_deadline_ns(dashboard->env, document->json.refresh_ms * NS_PER_MS);
    dashboard->phase = RESTING;
    http_server_resume(dashboard->http->server);
}

static void begin_document(struct dashboard *dashboard, enum audience audience,
                           const struct census *census) {
    const struct dashboard_sources *sources = &dashboard->sources;
    struct cluster_picture *picture = &dashboard->next.pictures[audience];
    struct document *document = &dashboard->documents[audience];
    *picture = (struct cluster_picture){
        .node_id = sources->node_id,
        .wall_ns = env_wall_ns(dashboard->env),
        .nodes = dashboard->next.nodes,
        .node_count = census->node_count,
        .census = census,
        .print_key = audience == SUPERUSERS ? sources->print_key : sources->print_redacted_key};
    document->json = (struct cluster_json){
        .picture = picture,
        .before = dashboard->last.census ? &dashboard->last.pictures[audience] : NULL,
        .feed = &document->feed,
        .statements = dashboard->statements,
        .refresh_ms = REFRESH_MS * (1 + census->range_count / RANGES_PER_REFRESH)};
    buf_clear(&document->text);
}

static void on_census(void *arg, const struct census *census) {
    struct dashboard *dashboard = arg;
    struct look *look = &dashboard->next;
    for (size_t i = 0; i < census->node_count; i++) {
        look->nodes[i].answered = census->nodes[i].status == STATUS_OK;
        look->nodes[i].storage = census->nodes[i].storage;
        look->nodes[i].warnings = census->nodes[i].warnings;
        look->nodes[i].warning_count = census->nodes[i].warning_count;
        look->nodes[i].state = census->nodes[i].state;
        look->nodes[i].sql_clients = census->nodes[i].sql_clients;
    }
    begin_document(dashboard, SUPERUSERS, census);
    begin_document(dashboard, MONITORS, census);
    dashboard->documents_written = 0;
    dashboard->phase = WRITING;
    write_part(dashboard);
}

static struct rpc_client *client_of_peer(void *peers, uint64_t node_id) {
    return peers_client(peers, node_id);
}

/* Gossip names the nodes, not the registry: it needs no majority, and the page is wanted most when
 * there is none. */
static void begin_look(struct dashboard *dashboard) {
    const struct dashboard_sources *sources = &dashboard->sources;
    size_t count = sources->directory->count;
    struct picture_node *nodes = dashboard->next.nodes = mem_alloc(count * sizeof(*nodes));
    uint64_t ids[NODE_DIRECTORY_MAX];
    for (size_t i = 0; i < count; i++) {
        const struct node_entry *entry = sources->directory->entries[i];
        const struct node_row *row = node_roster_find(sources->roster, entry->record.id);
        ids[i] = entry->record.id;
        nodes[i] = (struct picture_node){.record = entry->record,
                                         .health = entry->health,
                                         .standing = row ? row->standing : NODE_ACTIVE,
                                         .gateway = row && row->gateway};
    }
    struct range_census_options census = {.env = dashboard->env,
                                          .node_id = sources->node_id,
                                          .local = sources->local,
                                          .client = client_of_peer,
                                          .client_arg = sources->peers,
                                          .done = on_census,
                                          .arg = dashboard};
    dashboard->next.census = range_census_take(&census, ids, count);
    dashboard->phase = COUNTING;
}

/* Whether it has begun a new look. */
static bool refresh(struct dashboard *dashboard) {
    if (dashboard->phase != RESTING || env_now_ns(dashboard->env) < dashboard->fresh_until_ns)
        return false;
    begin_look(dashboard);
    return true;
}

bool dashboard_count_may_fail(struct dashboard *dashboard, size_t *out) {
    if (refresh(dashboard) || dashboard->phase != RESTING) return false;
    *out = census_may_fail(dashboard->last.pictures[SUPERUSERS].census);
    return true;
}

void dashboard_expel(struct dashboard *dashboard, const struct error *reason) {
    dashboard->expulsion = *reason;
}

bool dashboard_has_farewell(const struct dashboard *dashboard) {
    return dashboard->expulsion.status != STATUS_OK && dashboard->last.census &&
           env_now_ns(dashboard->env) < dashboard->fresh_until_ns + VIEWER_WAIT_NS;
}

/* ---- pages ---------------------------------------------------------------------------------- */

static unsigned write_document(void *arg, struct buf *body) {
    const struct document *document = arg;
    struct dashboard *dashboard = document->dashboard;
    if (dashboard->phase == DETACHED) {
        buf_append_string(body, "{\"trouble\":\"it does not belong to a cluster yet\"}\n");
        return 503;
    }
    if (dashboard->expulsion.status != STATUS_OK) {
        buf_append_string(body, "{\"expelled\":true,\"trouble\":");
        json_string_append(body, slice_of_string(dashboard->expulsion.message));
        buf_append_string(body, "}\n");
        return 503;
    }
    if (refresh(dashboard)) {
        counter_add(dashboard->looks, 1);
        range_names_refresh(dashboard->sources.names);
        if (dashboard->sources.sql) {
            top_statements_refresh(dashboard->statements, dashboard->sources.sql);
            busy_sessions_refresh(dashboard->sessions, dashboard->sources.sql);
        }
        dashboard->details_due_ns = env_deadline_ns(dashboard->env, DETAILS_WAIT_NS);
    }
    if (dashboard->phase != RESTING) return HTTP_LATER;
    buf_append_slice(body, buf_slice(&document->text));
    return 200;
}

static unsigned write_file(void *text, struct buf *body) {
    buf_append_string(body, text);
    return 200;
}

static const unsigned char html[] = {
#embed "embed/dashboard.html" suffix(, 0)
};
static const unsigned char css[] = {
#embed "embed/dashboard.css" suffix(, 0)
};
static const unsigned char icon[] = {
#embed "embed/dashboard_icon.svg" suffix(, 0)
};
static const unsigned char words_js[] = {
#embed "embed/dashboard_words.js" suffix(, 0)
};
static const unsigned char view_js[] = {
#embed "embed/dashboard_view.js" suffix(, 0)
};
static const unsigned char tiles_js[] = {
#embed "embed/dashboard_tiles.js" suffix(, 0)
};
static const unsigned char chart_js[] = {
#embed "embed/dashboard_chart.js" suffix(, 0)
};
static const unsigned char watch_js[] = {
#embed "embed/dashboard_watch.js" suffix(, 0)
};

static void add_files(struct http_pages *http) {
    static const char script[] = "text/javascript; charset=utf-8";
    static const struct {
        const char *path, *type;
        const unsigned char *text;
    } files[] = {{"/", "text/html; charset=utf-8", html},
                 {"/dashboard.css", "text/css; charset=utf-8", css},
                 {"/dashboard_icon.svg", "image/svg+xml", icon},
                 {"/dashboard_words.js", script, words_js},
                 {"/dashboard_view.js", script, view_js},
                 {"/dashboard_tiles.js", script, tiles_js},
                 {"/dashboard_chart.js", script, chart_js},
                 {"/dashboard_watch.js", script, watch_js}};
    for (size_t i = 0; i < ARRAY_LEN(files); i++)
        http_pages_add(http,
                       &(struct http_page){files[i].path, files[i].type, write_file,
                                           (void *)(uintptr_t)files[i].text, .headers = HEADERS});
}

static void deinit(void *arg) {
    struct dashboard *dashboard = arg;
    env_timer_stop(&dashboard->next_part);
    look_deinit(&dashboard->last);
    look_deinit(&dashboard->next);
    for (size_t i = 0; i < AUDIENCES; i++)
        buf_deinit(&dashboard->documents[i].text);
}

struct dashboard *dashboard_new(struct env *env, struct tasks *tasks, struct metrics *metrics,
                                struct http_pages *http) {
    struct dashboard *dashboard = TASKS_NEW(tasks, struct dashboard, deinit);
    dashboard->env = env;
    dashboard->http = http;
    for (size_t i = 0; i < AUDIENCES; i++)
        dashboard->documents[i].dashboard = dashboard;
    dashboard->statements = top_statements_new(tasks);
    dashboard->sessions = busy_sessions_new(tasks);
    dashboard->looks = metrics_counter(metrics, "cairn_dashboard_looks_total",
                                       "Times that all nodes were asked, for /cluster.json.");
    env_timer_init(&dashboard->next_part, write_part, dashboard);
    http_pages_add(http, &(struct http_page){"/cluster.json", "application/json", write_document,
                                             &dashboard->documents[SUPERUSERS], HEADERS,
                                             .redacted_arg = &dashboard->documents[MONITORS]});
    add_files(http);
    return dashboard;
}

void dashboard_attach(struct dashboard *dashboard, const struct dashboard_sources *sources) {
    dashboard->sources = *sources;
    dashboard->phase = RESTING;
}
