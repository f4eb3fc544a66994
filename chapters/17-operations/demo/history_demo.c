/* history_demo.c - runs the store's real commands, but shows the timestamp of the nth write as
 * n. */
#include "history_demo.h"

#include <stdio.h>
#include <stdlib.h>

#include "env_uv.h"
#include "history_copy.h"
#include "line_editor.h"
#include "mem.h"
#include "mvcc_changes.h"
#include "rpc.h"
#include "solo_node.h"

/* Within these limits, every reply fits in one page. */
enum { WRITES_MAX = 200, LINE_BYTES_MAX = 1000, WORDS_MAX = 4 };

struct demo {
    struct solo_node node;
    struct arena arena;
    hlc_timestamp times[WRITES_MAX + 1];
    size_t now;
    struct history_copy backup; /* first is 0 until there is one */
    bool holds;

    bool answered;
    struct error error;
    struct slice reply;
};

static void on_answer(void *arg, const struct store_result *result) {
    struct demo *demo = arg;
    demo->answered = true;
    demo->error = *result->error;
    demo->reply = arena_dup_slice(&demo->arena, result->reply);
    env_stop(demo->node.env);
}

/* Returns the reply, or prints the error and returns NULL. */
static const void *call(struct demo *demo, uint32_t command, const ProtobufCMessage *message,
                        const ProtobufCMessageDescriptor *reply_type) {
    struct buf payload = BUF_INIT;
    struct request request = request_init(REQUEST_NO_DEADLINE);
    rpc_pack(&payload, message);
    demo->answered = false;
    store_execute(demo->node.mvcc.store, command, buf_slice(&payload), &request, on_answer, demo);
    buf_deinit(&payload);
    while (!demo->answered)
        env_run(demo->node.env);
    if (demo->error.status == STATUS_OK) return rpc_unpack(reply_type, demo->reply, &demo->arena);
    puts(demo->error.message);
    return NULL;
}

static size_t number_of(const struct demo *demo, hlc_timestamp timestamp) {
    size_t number = demo->now;
    while (demo->times[number] > timestamp)
        number--;
    return number;
}

/* 0 after an error message. */
static hlc_timestamp parse_time(const struct demo *demo, const char *text) {
    char *end = NULL;
    unsigned long number = strtoul(text, &end, 10);
    if (*end == '\0' && number <= demo->now) return demo->times[number];
    printf("INVALID: expected a time from 0 to %zu\n", demo->now);
    return 0;
}

static void write_key(struct demo *demo, char **args) {
    if (demo->now == WRITES_MAX) {
        printf("TOO_LARGE: this prompt takes %d writes\n", WRITES_MAX);
        return;
    }
    Cairn__KvPut put = CAIRN__KV_PUT__INIT;
    Cairn__KvDelete deletion = CAIRN__KV_DELETE__INIT;
    put.key = deletion.key = rpc_bytes(slice_of_string(args[0]));
    if (args[1] != NULL) put.value = rpc_bytes(slice_of_string(args[1]));
    const Cairn__KvWriteReply *reply =
        call(demo, args[1] ? MVCC_PUT : MVCC_DELETE, args[1] ? &put.base : &deletion.base,
             &cairn__kv_write_reply__descriptor);
    if (reply == NULL) return;
    demo->times[++demo->now] = reply->commit_timestamp;
    printf("committed at %zu\n", demo->now);
}

static const Cairn__KvScanReply *print_snapshot(struct demo *demo, hlc_timestamp timestamp) {
    Cairn__KvScan scan = CAIRN__KV_SCAN__INIT;
    scan.read_timestamp = timestamp;
    const Cairn__KvScanReply *reply =
        call(demo, MVCC_SCAN, &scan.base, &cairn__kv_scan_reply__descriptor);
    for (size_t i = 0; reply != NULL && i < reply->n_rows; i++)
        printf("%s = %s\n", arena_string(&demo->arena, rpc_slice(reply->rows[i]->key)),
               arena_string(&demo->arena, rpc_slice(reply->rows[i]->value)));
    return reply;
}

static void scan_at(struct demo *demo, char **args) {
    hlc_timestamp timestamp = parse_time(demo, args[0]);
    if (timestamp != 0) (void)print_snapshot(demo, timestamp);
}

static void back_up_snapshot(struct demo *demo, hlc_timestamp now) {
    const Cairn__KvScanReply *reply = print_snapshot(demo, now);
    if (reply == NULL) return;
    history_copy_init(&demo->backup, now);
    for (size_t i = 0; i < reply->n_rows; i++) {
        const Cairn__KvRow *row = reply->rows[i];
        history_copy_add(
            &demo->backup,
            (struct history_version){rpc_slice(row->key), rpc_slice(row->value), now, false});
    }
}

static void back_up_changes(struct demo *demo, hlc_timestamp now) {
    Cairn__KvChanges request = CAIRN__KV_CHANGES__INIT;
    request.after = demo->backup.resolved;
    request.upto = now;
    const Cairn__KvChangesReply *reply =
        call(demo, MVCC_CHANGES, &request.base, &cairn__kv_changes_reply__descriptor);
    if (reply == NULL) return;
    for (size_t i = 0; i < reply->n_changes; i++) {
        const Cairn__KvChange *change = reply->changes[i];
        struct history_version version = {rpc_slice(change->key), rpc_slice(change->value),
                                          change->timestamp, change->deleted};
        history_copy_add(&demo->backup, version);
        printf("%s at %zu: %s\n", arena_string(&demo->arena, version.key),
               number_of(demo, version.timestamp),
               version.deleted ? "(deleted)" : arena_string(&demo->arena, version.value));
    }
    if (!history_copy_extend(&demo->backup, request.after, now)) puts("the backup has a gap");
}

static void back_up(struct demo *demo, char **args) {
    (void)args;
    (demo->backup.first == 0 ? back_up_snapshot : back_up_changes)(demo, demo->times[demo->now]);
    if (demo->backup.first == 0) return;
    printf("the backup covers %zu to %zu\n", number_of(demo, demo->backup.first),
           number_of(demo, demo->backup.resolved));
}

static void restore(struct demo *demo, char **args) {
    struct slice value = SLICE_EMPTY;
    hlc_timestamp timestamp = parse_time(demo, args[1]);
    if (timestamp == 0) return;
    enum status status =
        history_copy_read(&demo->backup, slice_of_string(args[0]), timestamp, &value);
    if (status == STATUS_OK)
        printf("%s = %s\n", args[0], arena_string(&demo->arena, value));
    else
        puts(status == STATUS_NOT_FOUND ? "not found" : "the backup does not cover that time");
}

static void toggle_hold(struct demo *demo, char **args) {
    (void)args;
    demo->holds = !demo->holds;
    puts(demo->holds ? "the hold is on" : "the hold is off");
}

static void collect(struct demo *demo, char **args) {
    (void)args;
    Cairn__KvCollect request = CAIRN__KV_COLLECT__INIT;
    bool is_held = demo->holds && demo->backup.first != 0;
    hlc_timestamp goal = is_held ? demo->backup.resolved : demo->times[demo->now];
    demo->node.mvcc.threshold.allowed = goal;
    if (call(demo, MVCC_COLLECT, &request.base, &cairn__kv_collect_reply__descriptor) != NULL)
        printf("collected up to %zu\n", number_of(demo, goal));
}

static const struct {
    const char *name;
    size_t arg_count;
    void (*run)(struct demo *demo, char **args);
    const char *help;
} commands[] = {
    {"put", 2, write_key, "put KEY VALUE     write a version"},
    {"delete", 1, write_key, "delete KEY        write a tombstone"},
    {"scan", 1, scan_at, "scan TIME         read all keys from the store"},
    {"backup", 0, back_up, "backup            copy a snapshot, or the changes since the last one"},
    {"restore", 2, restore, "restore KEY TIME  read a key from the backup"},
    {"hold", 0, toggle_hold, "hold              turn the backup's GC hold on or off"},
    {"collect", 0, collect, "collect           collect garbage, as if the retention had passed"},
};

static void execute(struct demo *demo, const char *line) {
    char *words[WORDS_MAX] = {NULL}, *rest = NULL, *text = arena_strdup(&demo->arena, line);
    size_t count = 0;
    while (count < WORDS_MAX && (words[count] = strtok_r(count ? NULL : text, " \t", &rest)))
        count++;
    for (size_t i = 0; i < ARRAY_LEN(commands) && count > 0; i++) {
        if (line_is(line, "help")) puts(commands[i].help);
        if (count != commands[i].arg_count + 1 || strcmp(words[0], commands[i].name) != 0) continue;
        commands[i].run(demo, words + 1);
        return;
    }
    if (!line_is(line, "help")) puts(UNKNOWN_COMMAND);
}

static void run_prompt(struct demo *demo) {
    line_editor_greet("put alice 100");
    for (const char *line = NULL; (line = line_editor_read_command("history> ")) != NULL;) {
        arena_init(&demo->arena, 0);
        if (strlen(line) > LINE_BYTES_MAX)
            printf("TOO_LARGE: a line has at most %d bytes\n", LINE_BYTES_MAX);
        else
            execute(demo, line);
        arena_deinit(&demo->arena);
    }
}

int history_demo_run(void) {
    struct demo demo = {.times = {1}};
    struct log log;
    log_init_null(&log);
    struct env *env = env_uv_new(&log);
    /* The engine is never flushed, so every run starts empty. */
    enum status status = solo_node_open(
        &demo.node, env, "mem", &(struct engine_options){.dir = "data/17-history"}, &demo.error);
    if (status == STATUS_OK) {
        solo_node_lead(&demo.node);
        run_prompt(&demo);
        env_uv_settle(env);
        solo_node_close(&demo.node);
    } else {
        fprintf(stderr, "node: %s\n", demo.error.message);
    }
    history_copy_deinit(&demo.backup);
    env_uv_free(env);
    return status == STATUS_OK ? 0 : 1;
}
