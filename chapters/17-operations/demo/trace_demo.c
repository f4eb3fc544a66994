/* trace_demo.c - plays the parts of Prometheus and of a trace viewer, with latency.h. */
#include "trace_demo.h"

#include <stdio.h>
#include <stdlib.h>
#include <utlist.h>

#include "arena.h"
#include "incident.h"
#include "latency.h"
#include "line_editor.h"
#include "mem.h"

#define STATEMENTS "cairn_sql_statement_seconds"

static const char help[] = "incident N  run the workload with fault 1, 2 or 3; 0 has none\n"
                           "sample N    run it again, and trace N percent of the statements\n"
                           "mean        the average duration of a statement\n"
                           "metrics     quantiles of the latency histograms of all nodes\n"
                           "trace       the slowest trace, with its critical path";

static double read_value(const struct buf *page, const char *name) {
    const char *at = strstr((const char *)page->data, name);
    return at != NULL ? strtod(at + strlen(name), NULL) : 0;
}

static double increase_of(const struct incident *incident, const char *name) {
    double sum = 0;
    for (size_t i = 0; i < INCIDENT_NODES; i++)
        sum += read_value(&incident->after[i], name) - read_value(&incident->before[i], name);
    return sum;
}

static void print_mean(const struct incident *incident) {
    printf("%.0f ms\n", 1000 * increase_of(incident, STATEMENTS "_sum ") /
                            increase_of(incident, STATEMENTS "_count "));
}

static struct latency_histogram read_histogram(const struct buf *page, const char *name) {
    struct latency_histogram histogram = {0};
    char *prefix = mem_printf("%s_bucket{le=\"", name), *at = (char *)page->data;
    while (histogram.bucket_count < LATENCY_BUCKETS_MAX && (at = strstr(at, prefix)) != NULL) {
        histogram.bounds[histogram.bucket_count] = strtod(at + strlen(prefix), &at);
        histogram.at_most[histogram.bucket_count++] = strtoull(at + strlen("\"} "), &at, 10);
    }
    mem_free(prefix);
    return histogram;
}

static void print_quantiles(const struct incident *incident, const char *name) {
    struct latency_histogram window = read_histogram(&incident->after[0], name);
    memset(window.at_most, 0, sizeof window.at_most);
    for (size_t i = 0; i < INCIDENT_NODES; i++) {
        struct latency_histogram before = read_histogram(&incident->before[i], name);
        struct latency_histogram after = read_histogram(&incident->after[i], name);
        latency_add_increase(&window, &before, &after);
    }
    printf("%-28s %4.0f ms %4.0f ms\n", name, 1000 * latency_quantile(&window, 0.5),
           1000 * latency_quantile(&window, 0.99));
}

static void print_metrics(const struct incident *incident) {
    printf("%-28s %7s %7s\n", "histogram", "p50", "p99");
    print_quantiles(incident, STATEMENTS);
    print_quantiles(incident, "cairn_store_command_seconds");
    print_quantiles(incident, "cairn_wal_sync_seconds");
}

struct tree_span {
    struct latency_span times;
    const struct trace_span *span;
};

static struct latency_span *build_tree(const struct incident *incident,
                                       const struct trace_span *span, struct arena *arena) {
    struct tree_span *tree = ARENA_NEW(arena, struct tree_span);
    *tree = (struct tree_span){{.start_ns = span->start_ns, .end_ns = span->end_ns}, span};
    for (const struct trace_span *at = incident->spans; at != NULL; at = at->next) {
        if (at->root_id != span->root_id || at->parent_id != span->id) continue;
        struct latency_span *child = build_tree(incident, at, arena);
        LL_PREPEND2(tree->times.first_child, child, next_sibling);
    }
    return &tree->times;
}

static double to_ms(uint64_t ns) { return (double)ns / (double)NS_PER_MS; }

static uint64_t duration_ns(const struct trace_span *span) { return span->end_ns - span->start_ns; }

static void print_tree(struct latency_span *times, int indent) {
    const struct trace_span *span = CONTAINER_OF(times, struct tree_span, times)->span;
    bool at_gateway = span->parent_id == 0 || span->kind == TRACE_CLIENT;
    printf("%*s%-*s %-8s %5.0f ms %5.0f ms\n", indent, "", 22 - indent, span->name,
           at_gateway ? "gateway" : "leader", to_ms(duration_ns(span)), to_ms(times->charged_ns));
    for (struct latency_span *child = times->first_child; child; child = child->next_sibling)
        print_tree(child, indent + 2);
}

static const struct trace_span *slowest_root(const struct incident *incident) {
    const struct trace_span *slowest = NULL;
    for (const struct trace_span *at = incident->spans; at != NULL; at = at->next)
        if (at->parent_id == 0 && (!slowest || duration_ns(at) > duration_ns(slowest)))
            slowest = at;
    return slowest;
}

static void print_trace(const struct incident *incident) {
    const struct trace_span *root = slowest_root(incident);
    if (root == NULL) {
        puts("no statement was sampled");
        return;
    }
    for (size_t i = 0; i < root->attribute_count; i++)
        if (strcmp(root->attributes[i].key, "db.query.text") == 0) puts(root->attributes[i].text);
    struct arena arena;
    arena_init(&arena, 0);
    struct latency_span *tree = build_tree(incident, root, &arena);
    latency_charge(tree, tree->start_ns, tree->end_ns);
    printf("%-22s %-8s %8s %8s\n", "span", "node", "duration", "charged");
    print_tree(tree, 0);
    arena_deinit(&arena);
}

static void rerun(struct incident *incident, unsigned fault, unsigned percent) {
    unsigned traces = 0;
    incident_deinit(incident);
    incident_run((enum incident_fault)fault, percent / 100.0, incident);
    for (const struct trace_span *at = incident->spans; at != NULL; at = at->next)
        traces += at->parent_id == 0;
    printf("%.0f statements, %u traced\n", increase_of(incident, STATEMENTS "_count "), traces);
}

static bool takes_number(const char *line, const char *command, unsigned max, unsigned *out) {
    size_t len = strlen(command);
    if (strncmp(line, command, len) != 0) return false;
    char *end;
    unsigned long number = strtoul(line + len, &end, 10);
    if (end == line + len || *end != '\0' || number > max) return false;
    *out = (unsigned)number;
    return true;
}

int trace_demo_run(void) {
    struct incident incident;
    unsigned fault = INCIDENT_HEALTHY, percent = 100;
    incident_run(INCIDENT_HEALTHY, 1, &incident);
    line_editor_greet("incident 1");
    for (const char *line = NULL; (line = line_editor_read_command("trace> ")) != NULL;) {
        if (takes_number(line, "incident ", INCIDENT_FAULT_COUNT - 1, &fault) ||
            takes_number(line, "sample ", 100, &percent))
            rerun(&incident, fault, percent);
        else if (line_is(line, "mean"))
            print_mean(&incident);
        else if (line_is(line, "metrics"))
            print_metrics(&incident);
        else if (line_is(line, "trace"))
            print_trace(&incident);
        else
            puts(line_is(line, "help") ? help : UNKNOWN_COMMAND);
    }
    incident_deinit(&incident);
    return 0;
}
