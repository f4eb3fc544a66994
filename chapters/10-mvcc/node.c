/* node.c - chapter 10's node: a prompt that reads at any timestamp.
 *
 *     node [--data=DIR] [--engine=KIND]
 *     node --play      begins empty and keeps nothing, and its clock counts 1, 2, 3
 *
 * Every write is answered with its commit timestamp; get and scan take @TIMESTAMP, or @-SECONDS
 * for a moment ago. `collect` deletes what only reads before a moment see: they are refused from
 * then on. One node, no Raft: what was answered is in the engine's own log. */
#include <stdio.h>
#include <stdlib.h>

#include "env_uv.h"
#include "line_editor.h"
#include "mvcc_internal.h"
#include "rpc.h"
#include "solo_node.h"
#include "versioned_keys.h"

struct session {
    struct solo_node node;
    struct line_input input;
    uint32_t command;
    uint64_t collected; /* keys, so far */
    hlc_timestamp expire_below;
};

static void print_help(void) {
    printf("put KEY VALUE         delete KEY\n"
           "get KEY [@WHEN]       scan [FIRST [BEYOND]] [@WHEN]\n"
           "now                   the timestamp of the last commit\n"
           "collect [@WHEN]       delete the versions that are visible only before WHEN\n"
           "expire @WHEN          an incorrect collect: delete all versions older than WHEN\n"
           "versions              all that the engine holds, in its order\n"
           "help                  quit\n"
           "WHEN: a timestamp, or -SECONDS: that long ago\n");
}

/* ---- looking at the engine ------------------------------------------------------------------- */

static struct engine_iterator *all_versions(struct engine *engine) {
    static const uint8_t bounds[] = {STORE_SPACE_DATA, STORE_SPACE_DATA + 1};
    return engine_iterator_new(engine,
                               &(struct engine_iterator_options){.lower = slice_of(&bounds[0], 1),
                                                                 .upper = slice_of(&bounds[1], 1)});
}

static void print_versions(struct engine *engine) {
    struct engine_iterator *it = all_versions(engine);
    struct buf key = BUF_INIT;
    hlc_timestamp timestamp;
    size_t count = 0;
    for (bool valid = engine_iterator_seek_first(it); valid; valid = engine_iterator_next(it)) {
        struct slice stored = engine_iterator_value(it);
        buf_clear(&key);
        if (!mvcc_decode(engine_iterator_key(it), &key, &timestamp) || stored.len == 0) continue;
        struct slice value =
            stored.data[0] == MVCC_VALUE ? slice_from(stored, 1) : SLICE_LITERAL("(tombstone)");
        printf("%.*s @%llu   %.*s\n", (int)key.len, (const char *)key.data,
               (unsigned long long)timestamp, (int)value.len, (const char *)value.data);
        count++;
    }
    printf("versions: %zu\n", count);
    buf_deinit(&key);
    engine_iterator_free(it);
}

static enum status expire_declare(struct evaluation *evaluation, struct error *error) {
    (void)evaluation, (void)error;
    return STATUS_OK;
}

/* Wrong on purpose: old versions go, just because they are old. */
static enum status expire_evaluate(struct evaluation *evaluation, struct error *error) {
    const hlc_timestamp *limit = evaluation->command->context;
    struct engine_iterator *it = all_versions(evaluation->reader.engine);
    for (bool valid = engine_iterator_seek_first(it); valid; valid = engine_iterator_next(it)) {
        struct slice prefix;
        hlc_timestamp timestamp;
        if (mvcc_split(engine_iterator_key(it), &prefix, &timestamp) && timestamp < *limit)
            write_batch_delete(evaluation->batch, engine_iterator_key(it));
    }
    enum status status = engine_iterator_status(it, error);
    engine_iterator_free(it);
    return status;
}

/* ---- answers -------------------------------------------------------------------------------- */

static void print_bytes(ProtobufCBinaryData bytes) { fwrite(bytes.data, 1, bytes.len, stdout); }

static void print_values(const Cairn__KvGetReply *reply) {
    for (size_t i = 0; i < reply->n_values; i++) {
        const Cairn__KvValue *value = reply->values[i];
        if (value->found)
            print_bytes(value->value);
        else
            printf("(nothing)");
        if (value->timestamp != 0) printf("   written @%llu", (unsigned long long)value->timestamp);
        printf("\n");
    }
}

static void print_rows(const Cairn__KvScanReply *reply) {
    for (size_t i = 0; i < reply->n_rows; i++) {
        print_bytes(reply->rows[i]->key);
        printf(" = ");
        print_bytes(reply->rows[i]->value);
        printf("\n");
    }
    printf("(%zu%s) @%llu\n", reply->n_rows, reply->more ? ", and more" : "",
           (unsigned long long)reply->read_timestamp);
}

static void print_reply(uint32_t command, struct slice bytes) {
    struct arena arena;
    arena_init(&arena, 0);
    const ProtobufCMessageDescriptor *type = command == MVCC_GET ? &cairn__kv_get_reply__descriptor
                                             : command == MVCC_SCAN
                                                 ? &cairn__kv_scan_reply__descriptor
                                                 : &cairn__kv_write_reply__descriptor;
    ProtobufCMessage *reply = rpc_unpack(type, bytes, &arena);
    if (reply == NULL)
        printf("malformed reply\n");
    else if (command == MVCC_GET)
        print_values((Cairn__KvGetReply *)reply);
    else if (command == MVCC_SCAN)
        print_rows((Cairn__KvScanReply *)reply);
    else
        printf("OK @%llu\n", (unsigned long long)((Cairn__KvWriteReply *)reply)->commit_timestamp);
    arena_deinit(&arena);
}

static void collect(struct session *session, struct slice start);

/* A slice of the keys is done; the next one follows. */
static void on_collected(struct session *session, struct slice bytes) {
    struct arena arena;
    arena_init(&arena, 0);
    const Cairn__KvCollectReply *reply = (const Cairn__KvCollectReply *)rpc_unpack(
        &cairn__kv_collect_reply__descriptor, bytes, &arena);
    session->collected += reply != NULL ? reply->keys : 0;
    if (reply != NULL && reply->more) {
        collect(session, rpc_slice(reply->resume_key));
    } else {
        printf("keys that lost old versions: %llu\n", (unsigned long long)session->collected);
        line_input_next(&session->input);
    }
    arena_deinit(&arena);
}

static void on_result(void *arg, const struct store_result *result) {
    struct session *session = arg;
    if (result->status == STATUS_OK && session->command == MVCC_COLLECT) {
        on_collected(session, result->reply);
        return;
    }
    if (result->status == STATUS_OK && session->command == NAIVE_EXPIRE)
        printf("OK\n");
    else if (result->status == STATUS_OK)
        print_reply(session->command, result->reply);
    else
        printf("%s: %s\n", status_name(result->status), result->error->message);
    line_input_next(&session->input);
}

/* ---- requests ------------------------------------------------------------------------------- */

static void execute(struct session *session, uint32_t command, const ProtobufCMessage *message) {
    struct buf payload = BUF_INIT;
    rpc_pack(&payload, message);
    struct request request = request_init(REQUEST_NO_DEADLINE);
    session->command = command;
    store_execute(session->node.mvcc.store, command, buf_slice(&payload), &request, on_result,
                  session);
    buf_deinit(&payload);
}

static void collect(struct session *session, struct slice start) {
    Cairn__KvCollect message = CAIRN__KV_COLLECT__INIT;
    message.start = rpc_bytes(start);
    execute(session, MVCC_COLLECT, &message.base);
}

/* Takes "@WHEN" off the end of the words. 0: now. */
static bool take_timestamp(struct session *session, struct slice *words, size_t *count,
                           hlc_timestamp *out) {
    *out = 0;
    struct slice last = words[*count - 1];
    if (last.data[0] != '@') return true;
    char text[32], *end;
    if (last.len < 2 || last.len > sizeof text) return false;
    memcpy(text, last.data + 1, last.len - 1);
    text[last.len - 1] = '\0';
    (*count)--;
    if (text[0] == '-') {
        uint64_t ago_ns = strtoull(text + 1, &end, 10) * NS_PER_S;
        *out = hlc_from_wall(env_wall_ns(session->node.env) - ago_ns);
    } else {
        *out = strtoull(text, &end, 10);
    }
    return *end == '\0' && *out != 0;
}

static bool word_is(struct slice word, const char *text) {
    return slice_equal(word, slice_of_string(text));
}

static bool run_read(struct session *session, struct slice *words, size_t count) {
    hlc_timestamp timestamp;
    if (!take_timestamp(session, words, &count, &timestamp)) return false;
    if (word_is(words[0], "get") && count == 2) {
        ProtobufCBinaryData keys[] = {rpc_bytes(words[1])};
        Cairn__KvGet get = CAIRN__KV_GET__INIT;
        get.read_timestamp = timestamp;
        get.n_keys = 1;
        get.keys = keys;
        execute(session, MVCC_GET, &get.base);
    } else if (word_is(words[0], "scan") && count <= 3) {
        Cairn__KvScan scan = CAIRN__KV_SCAN__INIT;
        scan.read_timestamp = timestamp;
        if (count > 1) scan.start = rpc_bytes(words[1]);
        if (count > 2) scan.end = rpc_bytes(words[2]);
        execute(session, MVCC_SCAN, &scan.base);
    } else if (word_is(words[0], "collect") && count == 1) {
        hlc_timestamp last = store_applied_timestamp(session->node.mvcc.store);
        session->node.mvcc.threshold.allowed =
            timestamp != 0 && timestamp < last ? timestamp : last;
        session->collected = 0;
        collect(session, SLICE_EMPTY);
    } else if (word_is(words[0], "expire") && count == 1 && timestamp != 0) {
        Cairn__KvCollect nothing = CAIRN__KV_COLLECT__INIT;
        session->expire_below = timestamp;
        execute(session, NAIVE_EXPIRE, &nothing.base);
    } else {
        return false;
    }
    return true;
}

static bool run_write(struct session *session, struct slice *words, size_t count) {
    if (word_is(words[0], "put") && count == 3) {
        Cairn__KvPut put = CAIRN__KV_PUT__INIT;
        put.key = rpc_bytes(words[1]);
        put.value = rpc_bytes(words[2]);
        execute(session, MVCC_PUT, &put.base);
    } else if (word_is(words[0], "delete") && count == 2) {
        Cairn__KvDelete delete = CAIRN__KV_DELETE__INIT;
        delete.key = rpc_bytes(words[1]);
        execute(session, MVCC_DELETE, &delete.base);
    } else {
        return false;
    }
    return true;
}

static void on_line(void *arg, struct slice *words, size_t count) {
    struct session *session = arg;
    if (word_is(words[0], "quit")) {
        env_stop(session->node.env);
        return;
    }
    if (run_write(session, words, count) || run_read(session, words, count)) return;
    if (word_is(words[0], "now"))
        printf("@%llu\n", (unsigned long long)store_applied_timestamp(session->node.mvcc.store));
    else if (word_is(words[0], "versions"))
        print_versions(session->node.engine);
    else if (word_is(words[0], "help"))
        print_help();
    else
        puts("INVALID: no such command, or wrong arguments; try help");
    line_input_next(&session->input);
}

static void on_end(void *arg) {
    const struct session *session = arg;
    env_stop(session->node.env);
}

int main(int argc, char **argv) {
    if (shell_is_requested(argc, argv)) return shell_main(&mvcc_layer, argc, argv);
    bool play = false; /* then no other flag counts */
    for (int i = 1; i < argc; i++)
        play = play || strcmp(argv[i], "--play") == 0;
    const char *data = play ? "data/10-play" : "data/10-mvcc", *engine = "mem";
    if (!play && !solo_node_flags(argc, argv, &data, &engine)) {
        fprintf(stderr, "   or: node --play   starts empty, with timestamps 1, 2, 3\n");
        return 2;
    }
    struct log log;
    log_init_stderr(&log, LOG_WARN);
    struct env *env = env_uv_new(&log);
    struct session session = {0};
    struct error error;
    struct engine_options options = {.dir = data, .own_log = !play};
    if (solo_node_open(&session.node, env, engine, &options, &error) != STATUS_OK) {
        fprintf(stderr, "node: %s\n", error.message);
        env_uv_free(env);
        return 1;
    }
    struct command expire = {NAIVE_EXPIRE,          COMMAND_WRITE,  "expire",
                             &session.expire_below, expire_declare, expire_evaluate};
    store_register(session.node.mvcc.store, &expire);
    if (play) session.node.tickets->ops = &counting_clock;
    solo_node_lead(&session.node);
    session.input = (struct line_input){
        .env = env, .prompt = "mvcc> ", .on_line = on_line, .on_end = on_end, .arg = &session};
    line_editor_greet("put stone granite");
    line_input_next(&session.input);
    env_run(env);
    env_uv_settle(env);
    solo_node_close(&session.node);
    env_uv_free(env);
    return 0;
}
