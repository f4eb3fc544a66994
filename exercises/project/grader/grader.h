/* grader.h - what scenarios use: a simulated cluster, clients of the text protocol, and a trace.
 *
 * One process runs one scenario with one seed and exits at the first failure, so the grader frees
 * nothing of its own. Scenarios see replies, the size of the data directories, the moments of
 * moments.h, and any reports. A scenario runs on the main stack and injects the faults; its workers
 * are coroutines on the clients' machine. */
#ifndef PROJECT_GRADER_H
#define PROJECT_GRADER_H

#include <inttypes.h>
#include <stdlib.h>

#include "env_sim.h"
#include "mem.h"
#include "project.h"

/* Simulated time. PROTOCOL.md promises these to the learner. */
enum { REPLY_TIMEOUT_MS = 2000, PROGRESS_TIMEOUT_MS = 30000 };

/* Of a cluster of nine nodes. Groups are counted from 1, as in the protocol. */
enum { GROUPS = 3, GROUP_SIZE = 3 };

struct scenario {
    const char *name; /* NULL ends a list */
    unsigned node_count;
    unsigned seeds; /* how many are run by default; 0: it is no part of the stage's grade */
    void (*run)(void);
    const char *requirement;
};

extern const struct scenario wal_scenarios[], rpc_scenarios[], raft_scenarios[],
    persistence_scenarios[], sharding_scenarios[], transaction_scenarios[], sql_scenarios[],
    moving_scenarios[], postgres_scenarios[];

/* grader.c */

/* A report treats the replies on this topic like faults: it shows them whatever has failed. */
#define TOPIC_ALWAYS_SHOWN "*"
/* Of a failure that concerns no request. */
#define TOPIC_NONE "-"

/* Records an event. The report of a failure shows the faults and the events with the same topic,
 * which is usually a key. The topic "" selects all events. */
void trace_event(const char *kind, unsigned node, const char *topic, const char *text);
/* The same, without a topic. */
void trace_format(const char *kind, unsigned node, const char *format, ...) PRINTF_LIKE(3, 4);
/* Adds a field to the next event. Tools decide by fields, and only display an event's text.
 * exercises/tool/project/project_trace.py lists them. */
void trace_field(const char *name, const char *format, ...) PRINTF_LIKE(2, 3);

/* The kind of a failure selects the sections of its report. */
enum failure_kind {
    FAILURE_WRONG_REPLY,
    FAILURE_NO_PROGRESS,
    FAILURE_BAD_HISTORY, /* replies that contradict each other */
    FAILURE_TOO_SLOW,
    FAILURE_TOO_LARGE, /* files or traffic */
    FAILURE_BROKEN_RULE,
    FAILURE_NOT_LOGGED, /* the text that a checkpoint asks for */
    FAILURE_STORM,
    FAILURE_CRASH
};

/* Adds a field to the failure that follows, such as a key or a transaction that it concerns. */
void grader_blame(const char *name, const char *format, ...) PRINTF_LIKE(2, 3);
[[noreturn]] void grader_fail(enum failure_kind kind, const char *topic, const char *format, ...)
    PRINTF_LIKE(3, 4);
/* For a failure whose topic is the key at fault. */
#define grader_fail_on_key(kind, key, ...)                                                         \
    (grader_blame("keys", "%s", key), grader_fail(kind, key, __VA_ARGS__))
/* Quotes a request or reply for a message, shortening long words. NULL is "no reply". */
const char *grader_quote(const char *text);

/* crash.c */

/* False if a sanitizer has installed its own. */
bool crash_handlers_install(void);

/* recovery.c */

/* `path` must stay valid, and follow renames. */
void recovery_note_write(unsigned node, const char *const *path, uint64_t offset);
/* Call it before node_start; `start` counts the starts of all nodes. If CAIRN_BISECT_START has that
 * number, it traces the write on which this start fails, and ends the process. */
void recovery_bisect(unsigned start, struct env *env, const struct node_config *config);

/* storm.c */

/* A request was served, or a fault began or ended. */
void storm_note_progress(void);
/* A node sends to another. Fails if that has gone on for too long without progress. */
void storm_note_send(void);

/* cluster.c */

/* `rounds` lists the rounds of faults to run, such as "2,5". NULL selects all. */
void cluster_create(unsigned node_count, uint64_t seed, const char *rounds);
struct sim *cluster_sim(void);
unsigned cluster_size(void);
uint64_t cluster_seed(void);
uint64_t cluster_now_ns(void);
uint64_t cluster_now_us(void);
uint64_t cluster_now_ms(void);
/* The time as a report prints it. */
const char *cluster_time(void);
/* The time of the last fault or repair. */
uint64_t cluster_changed_ms(void);
/* Uniform, with both bounds included. */
unsigned cluster_random(unsigned low, unsigned high);
bool cluster_is_up(unsigned node);
/* A random node that is running. */
unsigned cluster_running_node(void);
/* The node whose code is running, or 0. */
unsigned cluster_active_node(void);
/* Adds fields to the next event that name that node, if any. */
void cluster_trace_active_node(void);
/* Passes each line that a node logs from now on to `watch`. */
void cluster_watch_logs(void (*watch)(unsigned node, const char *line));
unsigned cluster_group_of(unsigned node);
unsigned cluster_node_of(struct env *env);
struct env *cluster_client_env(void);
const struct node_address *cluster_address(unsigned node);
uint64_t cluster_disk_bytes(unsigned node);
uint64_t cluster_disk_bytes_through(struct env *env, unsigned node);

/* The rest of this group is for the main stack only. `done` may be NULL. */
bool cluster_run_until(bool (*done)(void *arg), void *arg, uint64_t limit_ns);
/* Counts a round of faults. False if it must be skipped, because a failure is being shrunk. */
bool cluster_round(void);
/* Traces a fault or repair, and restarts the time limit for progress. */
void cluster_note_fault(const char *kind, unsigned node, const char *text);
void cluster_start(unsigned node);
void cluster_start_all(void);
void cluster_crash(unsigned node);
void cluster_crash_all(void);
void cluster_crash_group(unsigned group);
/* Cuts the power after so many more disk operations. A stopped node counts from its next start. */
void cluster_crash_after(unsigned node, unsigned operations);
/* The node's event loop stands still, while its clock goes on. */
void cluster_pause(unsigned node, unsigned ms);
void cluster_cut(unsigned a, unsigned b);
void cluster_cut_one_way(unsigned from, unsigned to);
/* Cuts the links to all other nodes, in the outgoing direction only. A trap may call it. */
void cluster_mute(unsigned node);
/* Cuts the links from all other nodes, in the incoming direction only. */
void cluster_deafen(unsigned node);
/* Cuts the links to all other nodes. Clients still reach the node. */
void cluster_isolate(unsigned node);
/* The same, and repairs all other links. */
void cluster_isolate_only(unsigned node);
/* Cuts all links among so many consecutive nodes. The other nodes still reach them. */
void cluster_split(unsigned first, unsigned count);
void cluster_heal(void);

/* client.c: these work on the main stack and in workers. */

struct client {
    unsigned id, node;
    unsigned sequence; /* of its last ONCE */
    unsigned timeout_ms;
    const char *topic; /* of its next requests */
    bool quiet;        /* a report shows its requests only if the run ends with them */
    bool is_binary;    /* it speaks the protocol of pg_client.h */
    bool was_refused;  /* its last request without a reply found the connection closed */
    size_t awaited_bytes;
    struct stream *stream;
    struct buf input;
    struct co *waiting;
};

/* For clients that are created later, including those of workers. */
void client_set_default_timeout(unsigned ms);
/* Connects at the first request. */
struct client *client_new(unsigned node);
/* Drops the connection; the next request goes to `node`. */
void client_reconnect(struct client *client, unsigned node);
void client_send(struct client *client, const char *bytes);
void client_send_bytes(struct client *client, struct slice bytes);
/* Traces a request and sends it, without waiting for the reply. */
void client_send_request(struct client *client, const char *request);
void client_trace_request(const struct client *client, const char *request);
/* Waits until a binary client's `input` has so many bytes. False after a timeout or a broken
 * connection. */
bool client_await_bytes(struct client *client, size_t count);
/* The next reply, or NULL after a timeout or a broken connection. `request` is for the trace. */
const char *client_receive(struct client *client, const char *request);
/* Sends one request, once. */
const char *client_ask(struct client *client, const char *request);
/* Tries one node after another until the outcome is known; fails if there is no progress. */
const char *client_retry(struct client *client, const char *request);
/* Retries on the client's node only. After 30 s it returns the last, unknown outcome. */
const char *client_ask_patiently(struct client *client, const char *request);
/* The request with the client's next ONCE prefix. */
const char *client_once(struct client *client, const char *request);
/* Fails unless the reply is as expected. The next two combine it with client_ask and
 * client_retry. */
void client_check(struct client *client, const char *request, const char *reply,
                  const char *expected);
void client_expect(struct client *client, const char *request, const char *expected);
void client_expect_retrying(struct client *client, const char *request, const char *expected);
/* A new client, connected to a node that has answered a read. */
struct client *client_when_ready(void);
void client_sleep(unsigned ms);

/* Exact comparison, except that ERROR, UNAVAILABLE and ABORTED may be followed by a message. */
bool reply_matches(const char *reply, const char *expected);
/* No reply, or UNAVAILABLE. */
bool reply_is_unknown(const char *reply);
/* A value that no earlier call returned, padded with random letters to `len` bytes. */
const char *grader_unique_value(unsigned len);

/* Starts a worker with its own client, which calls `step` once and then until workers_stop. */
void workers_add(unsigned node, void (*step)(struct client *client, void *arg), void *arg);
/* Makes workers with any other step wait before their next one. NULL lets them go on. */
void workers_hold_except(void (*step)(struct client *client, void *arg));
bool workers_running(void);
/* Makes the workers end after their current step, and does not wait for that. */
void workers_finish_step(void);
/* The same, but waits. */
void workers_stop(void);

/* workload.c: concurrent reads, writes and counters, checked for linearizability. */

void workload_start(void);
/* Waits until a new write has been acknowledged. */
void workload_await_progress(void);
/* Stops the workers and reads every key once more. */
void workload_finish(void);

/* stage_sharding.c: writes without ONCE, each of which must be applied at most once. */

void plain_adds_start(unsigned clients);
/* After the workers have stopped. */
void plain_adds_check(void);

/* limits.c: keys, values, client names and numbers at the edges of the protocol's limits. */

void limits_store(struct client *client);
/* Reads them back, and repeats the requests with ONCE. */
void limits_verify(struct client *client);
void scenario_word_limits(void);
void scenario_number_limits(void);
void scenario_replicated_limits(void);
void scenario_sharded_limits(void);
void scenario_transaction_limits(void);

/* checkpoints.c */

void scenario_observe(void);
void scenario_greetings(void);
void scenario_election(void);
void scenario_cut_links(void);
void scenario_first_commit(void);

/* late.c */

void scenario_late_appends(void);
void scenario_late_snapshots(void);

/* swarm.c */

/* Injects rounds of faults while workers run. Without `restarts`, no node loses power and the
 * workload is not enlarged to make logs compact. Everything works again on return. */
void swarm_run(unsigned rounds, bool restarts);
/* One more round, in which a deposed leader of the first group loses entries and leads again. */
void swarm_reelect(void);

/* Scenarios that later stages repeat. */

void scenario_power_cuts(unsigned rounds);
void scenario_restarts(void);

#endif
