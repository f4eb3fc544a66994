/* versioned_keys.c - the prompt's side: the shell's commands as calls of mvcc_commands.h. */
#include "versioned_keys.h"

#include <inttypes.h>
#include <stdckdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "mvcc_commands.h"

enum { VERSIONS_MAX = 1000, LAST_DIGIT_NS = 10000 };
#define SECONDS_FORMAT "@%Y-%m-%dT%H:%M:%S"

/* A timestamp of 0 means now. */
static enum status read_at(struct slice key, hlc_timestamp timestamp,
                           const Cairn__KvValue **version, struct error *error) {
    Cairn__KvGet request = CAIRN__KV_GET__INIT;
    ProtobufCBinaryData keys[] = {rpc_bytes(key)};
    struct slice bytes;
    request.read_timestamp = timestamp;
    request.keys = keys;
    request.n_keys = 1;
    bool is_sql_key = key.len > 0 && key.data[0] == 0; /* its history may be read */
    if (!is_sql_key) TRY(shell_check_pair(key, SLICE_EMPTY, error));
    TRY(shell_route(MVCC_GET, key, &request.base, RPC_IDEMPOTENT, &bytes, error));
    const Cairn__KvGetReply *reply = shell_unpack(&cairn__kv_get_reply__descriptor, bytes, error);
    if (reply == NULL || reply->n_values != 1) return STATUS_CORRUPT;
    *version = reply->values[0];
    return STATUS_OK;
}

static enum status get(void *arg, struct slice key, struct buf *value, struct error *error) {
    const Cairn__KvValue *version;
    (void)arg;
    TRY(read_at(key, 0, &version, error));
    buf_append_slice(value, rpc_slice(version->value));
    return version->found ? STATUS_OK : STATUS_NOT_FOUND;
}

static enum status put(void *arg, struct slice key, struct slice value, struct error *error) {
    Cairn__KvPut request = CAIRN__KV_PUT__INIT;
    struct slice reply;
    (void)arg;
    request.key = rpc_bytes(key);
    request.value = rpc_bytes(value);
    return shell_route(MVCC_PUT, key, &request.base, RPC_ONCE, &reply, error);
}

static enum status delete_key(void *arg, struct slice key, struct error *error) {
    Cairn__KvDelete request = CAIRN__KV_DELETE__INIT;
    struct slice reply;
    (void)arg;
    request.key = rpc_bytes(key);
    return shell_route(MVCC_DELETE, key, &request.base, RPC_ONCE, &reply, error);
}

/* `arg` points to the timestamp to read at; NULL reads the latest versions. */
static enum status scan(void *arg, struct slice start, struct slice end, prompt_visitor *visit,
                        void *visit_arg, struct error *error) {
    Cairn__KvScan request = CAIRN__KV_SCAN__INIT;
    const Cairn__KvScanReply *page;
    if (arg != NULL) request.read_timestamp = *(const hlc_timestamp *)arg;
    request.end = rpc_bytes(end);
    do {
        struct slice bytes;
        request.start = rpc_bytes(start);
        TRY(shell_route(MVCC_SCAN, start, &request.base, RPC_IDEMPOTENT, &bytes, error));
        page = shell_unpack(&cairn__kv_scan_reply__descriptor, bytes, error);
        if (page == NULL) return STATUS_CORRUPT;
        for (size_t i = 0; i < page->n_rows; i++)
            if (!visit(visit_arg, rpc_slice(page->rows[i]->key), rpc_slice(page->rows[i]->value)))
                return STATUS_OK;
        request.read_timestamp = page->read_timestamp;
        start = rpc_slice(page->resume_key);
    } while (page->more && !slice_equal(start, end));
    return STATUS_OK;
}

const struct prompt_store versioned_keys = {
    .put = put, .get = get, .delete_key = delete_key, .scan = scan};

/* The time in UTC and the counter, as in "@2027-01-01T12:00:00.06308+0"; in shell.arena. */
static const char *format_timestamp(hlc_timestamp timestamp) {
    uint64_t wall_ns = hlc_to_wall_ns(timestamp);
    time_t seconds = (time_t)(wall_ns / NS_PER_S);
    struct tm utc;
    char text[32];
    (void)strftime(text, sizeof(text), SECONDS_FORMAT, gmtime_r(&seconds, &utc));
    return arena_printf(&shell.arena, "%s.%05" PRIu64 "+%" PRIu64, text,
                        wall_ns % NS_PER_S / LAST_DIGIT_NS, timestamp & UINT16_MAX);
}

/* Accepts what format_timestamp prints, or its whole seconds. The date defaults to today.
 * Returns 0 if the text is invalid. */
static hlc_timestamp parse_timestamp(const char *text) {
    struct tm utc = {0};
    if (text[0] == '@' && strchr(text, 'T') == NULL) {
        const char *now = format_timestamp(hlc_from_wall(env_wall_ns(shell.env)));
        text = arena_printf(&shell.arena, "%.*sT%s", (int)strcspn(now, "T"), now, text + 1);
    }
    char *rest = strptime(text, SECONDS_FORMAT, &utc);
    if (rest == NULL) return 0;
    uint64_t wall_ns = (uint64_t)timegm(&utc) * NS_PER_S;
    /* The fraction was rounded down, and hlc_from_wall rounds down again. */
    if (*rest == '.') wall_ns += (strtoull(rest + 1, &rest, 10) + 1) * LAST_DIGIT_NS;
    hlc_timestamp timestamp = hlc_from_wall(wall_ns) + strtoull(rest, NULL, 10);
    return strncmp(format_timestamp(timestamp), text, strlen(text)) == 0 ? timestamp : 0;
}

static enum status run_get_at(void *arg, const struct slice *words, struct error *error) {
    const Cairn__KvValue *version;
    hlc_timestamp timestamp = parse_timestamp(shell_printable(words[2]));
    (void)arg;
    if (timestamp == 0)
        return error_set(error, STATUS_INVALID,
                         "usage: get KEY [@T]; versions KEY lists timestamps");
    TRY(read_at(words[1], timestamp, &version, error));
    puts(version->found ? shell_printable(rpc_slice(version->value)) : NO_SUCH_KEY);
    return STATUS_OK;
}

static enum status run_scan_at(void *arg, const struct slice *words, struct error *error) {
    hlc_timestamp timestamp = parse_timestamp(shell_printable(words[3]));
    const struct prompt_store *present = shell.top.keys, past = {.arg = &timestamp, .scan = scan};
    struct slice start = words[1].len > 0 ? words[1] : SHELL_FIRST_KEY;
    (void)arg;
    if (timestamp == 0) return error_set(error, STATUS_INVALID, "usage: scan [START [END [@T]]]");
    TRY(shell_check_pair(start, SLICE_EMPTY, error));
    if (words[2].len > 0 && slice_compare(start, words[2]) >= 0) return STATUS_OK;
    shell.top.keys = &past;
    enum status status = shell_print_scan(start, words[2], error);
    shell.top.keys = present;
    return status;
}

/* A read just below a version's timestamp finds the version before it. */
static enum status run_versions(void *arg, const struct slice *words, struct error *error) {
    const Cairn__KvValue *version;
    (void)arg;
    TRY(read_at(words[1], 0, &version, error));
    if (version->timestamp == 0) puts(NO_SUCH_KEY);
    for (int count = 0; version->timestamp != 0 && count < VERSIONS_MAX; count++) {
        printf("%s %s\n", format_timestamp(version->timestamp),
               version->found ? shell_printable(rpc_slice(version->value)) : "(deleted)");
        enum status status = read_at(words[1], version->timestamp - 1, &version, error);
        if (status == STATUS_CONFLICT) return STATUS_OK; /* any older ones have been collected */
        TRY(status);
    }
    if (version->timestamp != 0) printf("... (more than %d)\n", VERSIONS_MAX);
    return STATUS_OK;
}

enum status add_command(cas_function *cas, const struct slice *words, struct error *error) {
    struct buf value = BUF_INIT;
    TRY(shell_check_pair(words[1], words[2], error));
    enum status status = shell.top.keys->get(NULL, words[1], &value, error);
    struct cas_result seen = {.found = status == STATUS_OK};
    if (seen.found) seen.old_value = arena_dup_slice(&shell.arena, buf_slice(&value));
    buf_deinit(&value);
    if (status != STATUS_NOT_FOUND) TRY(status);
    const char *sum;
    do {
        int64_t number = 0, amount;
        if ((seen.found && !shell_parse_integer(seen.old_value, &number)) ||
            !shell_parse_integer(words[2], &amount) || ckd_add(&number, number, amount))
            return error_set(error, STATUS_INVALID, "the value or the sum is not a valid int64");
        sum = arena_printf(&shell.arena, "%" PRId64, number);
        TRY(cas(words[1], seen.old_value, slice_of_string(sum), &seen, error));
    } while (seen.refused);
    puts(sum);
    return STATUS_OK;
}

static enum status run_add(void *arg, const struct slice *words, struct error *error) {
    (void)arg;
    return add_command(plain_cas, words, error);
}

/* Later chapters use this put too, since a transaction would retry its commit at the new leader. */
static enum status run_isolate_and_put(void *arg, const struct slice *words, struct error *error) {
    (void)arg;
    return sharding_isolate_and_put(&versioned_keys, words, error);
}

const struct prompt_command version_commands[] = {
    {"versions", 2, 2, run_versions, "versions KEY         its committed versions, newest first"},
    {"get", 3, 3, run_get_at,
     "get KEY @T           its value at timestamp T; T's date may be left out"},
    {"scan", 4, 4, run_scan_at, "scan START END @T    the keys as they were at T"},
    {"isolate", 4, 4, run_isolate_and_put, NULL},
    {"add", 3, 3, run_add, NULL},
    {0},
};
