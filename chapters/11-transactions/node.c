/* node.c - chapter 11's node: several transactions at one prompt, interleaved by hand, over as many
 * ranges as one likes.
 *
 *     node [--data=DIR] [--engine=KIND]
 *
 *     txn> split m            the keys from m on are in a range of their own
 *     txn> a begin            each session is a word: a, b, c ...
 *     txn> a lock x           a reads x FOR UPDATE
 *     txn> b lock x           b waits; the prompt goes on
 *
 * A session is a gateway of its own: it runs its commands on a coroutine, one after another, and
 * can die alone. What it says to the ranges is printed (txn_tap.h). */
#include <inttypes.h>
#include <stdio.h>

#include "co.h"
#include "env_uv.h"
#include "line_editor.h"
#include "line_input.h"
#include "mem.h"
#include "prompt.h"
#include "range_cut.h"
#include "sharding_prompt.h"
#include "solo_node.h"
#include "solo_ranges.h"
#include "txn.h"
#include "txn_commands.h"
#include "txn_keys.h"
#include "txn_tap.h"

enum { MAX_SESSIONS = 8, MAX_RANGES = 64, PATIENCE_MS = 300, LONG_PATIENCE_MS = 10000 };

struct console;

struct session {
    struct console *console;
    char name[16];
    struct co *co;
    struct txn_tap tap;
    struct txn_manager *txns;
    struct txn *txn;      /* NULL: between transactions */
    struct error failure; /* unless its status is OK, the reply to `commit` */
    struct buf storage;
    struct slice words[LINE_WORDS_MAX];
    size_t count; /* words of the command to run; 0: none */
    bool busy, quit;
};

struct console {
    struct env *env;
    struct solo_ranges node;
    struct txn_tap_story story;
    /* of the ranges that ask each other, in order of birth */
    struct txn_tap range_taps[MAX_RANGES];
    size_t range_count;
    struct range_cut cut;
    struct co_pool *pool;
    struct line_input input;
    struct env_timer patience;
    struct session sessions[MAX_SESSIONS];
    size_t session_count, live;
    struct session *awaited; /* whose command the next line waits for */
    bool listens;            /* a line has been asked for */
};

static void print_help(void) {
    printf("put KEY VALUE          get KEY               delete KEY\n"
           "SESSION begin [LEVEL]  SESSION commit        SESSION rollback\n"
           "SESSION get KEY        SESSION lock KEY      SESSION scan [FIRST [BEYOND]]\n"
           "SESSION put KEY VALUE  SESSION insert KEY VALUE  SESSION delete KEY\n"
           "SESSION rows [FIRST [BEYOND]]      a naive scan: it records only the rows it found\n"
           "SESSION commit, and die            crash the gateway after all ranges have prepared\n"
           "SESSION commit, and die halfway    crash it after only one has\n"
           "probes off, probes on  disable or enable recovery queries between ranges\n"
           "ranges                 lists the ranges\n"
           "split KEY              splits the range that holds the key\n"
           "wait                   waits until no session is blocked\n"
           "help                   quit\n"
           "SESSION is any word. Without begin a command is a transaction of its own.\n"
           "LEVEL is serializable, snapshot or committed.\n");
}

/* ---- commands, on the session's coroutine --------------------------------------------------- */

static bool verb_is(const struct session *session, const char *verb, size_t arguments) {
    return session->count == arguments + 2 && slice_equal(session->words[1], slice_of_string(verb));
}

static void print_row(const struct session *session, struct slice key, struct slice value) {
    printf("%s: %.*s = %.*s\n", session->name, (int)key.len, (const char *)key.data, (int)value.len,
           (const char *)value.data);
}

static enum status run_get(struct session *session, unsigned flags, struct error *error) {
    struct buf value = BUF_INIT;
    enum status status = txn_get(session->txn, session->words[2], flags, &value, error);
    if (status == STATUS_OK) print_row(session, session->words[2], buf_slice(&value));
    if (status == STATUS_NOT_FOUND) printf("%s: (nothing)\n", session->name);
    buf_deinit(&value);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* Reading a row by its key puts that key into the read set. */
static enum status remember_row(struct session *session, struct slice key, struct error *error) {
    struct buf value = BUF_INIT;
    enum status status = txn_get(session->txn, key, 0, &value, error);
    buf_deinit(&value);
    return status;
}

static enum status run_scan(struct session *session, bool naive, struct error *error) {
    struct txn_scan scan = {.flags = naive ? TXN_LOOSE : 0};
    if (session->count > 2) scan.start = session->words[2];
    if (session->count > 3) scan.end = session->words[3];
    struct txn_cursor *cursor = txn_scan_open(session->txn, &scan);
    enum status status;
    size_t count, total = 0;
    do {
        const struct txn_row *rows;
        status = txn_scan_next(cursor, &rows, &count, error);
        for (size_t i = 0; i < count; i++)
            print_row(session, rows[i].key, rows[i].value);
        for (size_t i = 0; i < count && naive && status == STATUS_OK; i++)
            status = remember_row(session, rows[i].key, error);
        total += count;
    } while (status == STATUS_OK && count > 0);
    txn_scan_close(cursor);
    if (status == STATUS_OK) printf("%s: (%zu)\n", session->name, total);
    return status;
}

static enum status run_in_txn(struct session *session, struct error *error) {
    struct slice *words = session->words;
    if (verb_is(session, "get", 1)) return run_get(session, 0, error);
    if (verb_is(session, "lock", 1)) return run_get(session, TXN_FOR_UPDATE, error);
    bool naive = slice_equal(words[1], SLICE_LITERAL("rows"));
    if ((naive || slice_equal(words[1], SLICE_LITERAL("scan"))) && session->count <= 4)
        return run_scan(session, naive, error);
    if (verb_is(session, "put", 2)) return txn_put(session->txn, words[2], words[3], error);
    if (verb_is(session, "insert", 2))
        return txn_put_absent(session->txn, words[2], words[3], TXN_IMMEDIATE, error);
    if (verb_is(session, "delete", 1)) return txn_delete(session->txn, words[2], error);
    if (slice_equal(words[1], SLICE_LITERAL("begin")))
        return error_set(error, STATUS_INVALID, "a level is serializable, snapshot or committed");
    return error_set(
        error, STATUS_INVALID,
        "no such command; a line begins with the name of a session, as in \"a put x 1\"; try help");
}

/* Of what it knew nothing is left, but for what it has sent. */
static enum status commit_and_die(struct session *session, bool halfway, struct error *error) {
    struct txn_tap *tap = &session->tap;
    txn_tap_die(tap, halfway ? TXN_TAP_DIES_HALFWAY : TXN_TAP_DIES_UNDECIDED, session->co);
    enum status status = txn_commit(session->txn, error);
    bool died = tap->death == TXN_TAP_DEAD;
    if (died) {
        printf("%s: died\n", session->name);
    } else if (status == STATUS_OK) {
        printf("%s: committed: one range needs no PREPARE, and no DECIDE\n", session->name);
    }
    txn_free(session->txn);
    session->txn = NULL;
    txn_tap_revive(tap);
    return died ? STATUS_OK : status;
}

static enum status end_txn(struct session *session, bool commit, struct error *error) {
    enum status status = STATUS_OK;
    if (commit)
        status = txn_commit(session->txn, error);
    else
        txn_rollback(session->txn);
    if (status == STATUS_OK && txn_commit_timestamp(session->txn) != 0) {
        printf("%s: committed @%llu\n", session->name,
               (unsigned long long)txn_commit_timestamp(session->txn));
    } else if (status == STATUS_OK) {
        printf("%s: %s\n", session->name, commit ? "committed, nothing written" : "rolled back");
    }
    txn_free(session->txn);
    session->txn = NULL;
    return status;
}

/* A command has failed. If it may have been meant as a write, the commit will roll back. */
static void note_failure(struct session *session, struct slice verb, const char *why) {
    static const char *const harmless[] = {"get", "lock", "scan", "rows", "begin", "commit"};
    for (size_t i = 0; i < ARRAY_LEN(harmless); i++)
        if (slice_equal(verb, slice_of_string(harmless[i]))) return;
    txn_command_failed(&session->failure, why);
}

static enum status refuse_commit(struct session *session, struct error *error) {
    txn_free(session->txn);
    session->txn = NULL;
    *error = session->failure;
    return error->status;
}

/* begin [LEVEL] */
static bool is_begin(const struct session *session, enum txn_isolation *level) {
    static const char *const levels[] = {[TXN_SERIALIZABLE] = "serializable",
                                         [TXN_SNAPSHOT] = "snapshot",
                                         [TXN_READ_COMMITTED] = "committed"};
    *level = TXN_SERIALIZABLE;
    if (!verb_is(session, "begin", 1)) return verb_is(session, "begin", 0);
    for (size_t i = 0; i < ARRAY_LEN(levels); i++) {
        if (!slice_equal(session->words[2], slice_of_string(levels[i]))) continue;
        *level = (enum txn_isolation)i;
        return true;
    }
    return false;
}

/* A put, get or delete that names no session. */
static enum status run_basic(struct session *session, struct error *error) {
    struct request request = request_init(REQUEST_NO_DEADLINE);
    struct buf out = BUF_INIT;
    enum status status =
        txn_command_run(session->txns, &request, session->words, session->count, &out, error);
    prompt_print(&out);
    buf_deinit(&out);
    return status;
}

static enum status run_command(struct session *session, struct error *error) {
    if (txn_command_is_basic(session->words, session->count)) return run_basic(session, error);
    bool open = session->txn != NULL;
    bool commit = verb_is(session, "commit", 0), rollback = verb_is(session, "rollback", 0);
    bool halfway =
        verb_is(session, "commit,", 3) && slice_equal(session->words[4], SLICE_LITERAL("halfway"));
    bool dies = halfway || verb_is(session, "commit,", 2);
    if ((commit || dies) && open && session->failure.status != STATUS_OK)
        return refuse_commit(session, error);
    if (dies && open) return commit_and_die(session, halfway, error);
    if ((commit || rollback) && open) return end_txn(session, commit, error);
    if (commit || rollback || dies)
        return error_set(error, STATUS_INVALID, "no transaction is open");
    enum txn_isolation level;
    bool begin = is_begin(session, &level);
    if (begin && open) return error_set(error, STATUS_INVALID, "a transaction is open already");
    if (!open) {
        struct request request = request_init(REQUEST_NO_DEADLINE);
        session->txn = txn_begin(session->txns, &request);
        txn_isolate(session->txn, level);
        session->failure.status = STATUS_OK;
    }
    txn_read_at(session->txn, 0); /* every command is a statement */
    enum status status = begin ? STATUS_OK : run_in_txn(session, error);
    if (begin || open) {
        if (status == STATUS_OK)
            printf("%s: ok\n", session->name);
        else if (txn_state(session->txn) == STATUS_OK)
            note_failure(session, session->words[1], error->message);
    } else if (status == STATUS_OK) {
        status = end_txn(session, true, error);
    } else {
        txn_free(session->txn);
        session->txn = NULL;
    }
    return status;
}

/* Once nobody is busy, or patience has run out. */
static void next_line(struct console *console) {
    env_timer_stop(&console->patience);
    console->awaited = NULL;
    console->listens = true;
    line_input_next(&console->input);
}

static bool someone_is_busy(const struct console *console) {
    for (size_t i = 0; i < console->session_count; i++)
        if (console->sessions[i].busy) return true;
    return false;
}

static void run_session(void *arg) {
    struct session *session = arg;
    struct console *console = session->console;
    while (!session->quit) {
        if (session->count == 0) {
            (void)!co_await(); /* a cancellation that came too late means nothing */
            continue;
        }
        struct error error;
        enum status status = run_command(session, &error);
        if (status != STATUS_OK)
            printf("%s: %s: %s\n", session->name, status_name(status), error.message);
        prompt_print(&session->tap.lines);
        session->count = 0;
        session->busy = false;
        if (console->awaited == session) console->awaited = NULL;
        if (!console->listens && !someone_is_busy(console)) next_line(console);
    }
    txn_free(session->txn);
    buf_deinit(&session->storage);
    if (--console->live == 0) env_stop(console->env);
}

/* ---- the console ---------------------------------------------------------------------------- */

static struct session *find_session(struct console *console, struct slice name) {
    for (size_t i = 0; i < console->session_count; i++) {
        if (slice_equal(slice_of_string(console->sessions[i].name), name))
            return &console->sessions[i];
    }
    if (console->session_count == MAX_SESSIONS || name.len >= sizeof console->sessions[0].name)
        return NULL;
    struct session *session = &console->sessions[console->session_count];
    *session = (struct session){.console = console};
    memcpy(session->name, name.data, name.len);
    if (co_spawn(console->pool, run_session, session, &session->co) != STATUS_OK) return NULL;
    txn_tap_init(&session->tap, session->name, console->node.kv, &console->story);
    session->tap.output = TXN_TAP_KEEP_DECISION;
    struct txn_manager_options options = {.kv = &session->tap.kv,
                                          .env = console->env,
                                          .tickets = console->node.tickets,
                                          .metrics = console->node.metrics};
    session->txns = txn_manager_new(&options);
    console->session_count++;
    console->live++;
    return session;
}

/* The words live in the line: the session keeps copies. */
static void give_command(struct session *session, const struct slice *words, size_t count) {
    buf_clear(&session->storage);
    for (size_t i = 0; i < count; i++)
        buf_append_slice(&session->storage, words[i]);
    const uint8_t *at = session->storage.data;
    for (size_t i = 0; i < count; i++) {
        session->words[i] = slice_of(at, words[i].len);
        at += words[i].len;
    }
    session->count = count;
    session->busy = true;
    co_wake(session->co);
}

static void wait_for_sessions(struct console *console, uint64_t patience_ms) {
    env_timer_start(console->env, &console->patience,
                    env_deadline_ns(console->env, patience_ms * NS_PER_MS));
}

/* The ranges cannot ask about what is prepared, and it is not the awaited command's own. */
static bool is_orphaned(const struct console *console) {
    const struct session *session = console->awaited;
    return console->story.loses_probes && !slice_equal(session->words[1], SLICE_LITERAL("commit,"));
}

/* By a row lock, or by a transaction that nobody can decide; not just by a slow disk. */
static bool someone_is_held_up(const struct console *console) {
    const struct ranges *ranges = console->node.ranges;
    for (size_t i = 0; i < ranges_count(ranges); i++) {
        struct store_status status = store_status(ranges_at(ranges, i)->store);
        if (status.lock_waiters > 0 || (status.undecided > 0 && is_orphaned(console))) return true;
    }
    return false;
}

static void lose_patience(void *arg) {
    struct console *console = arg;
    if (console->awaited && !someone_is_held_up(console)) {
        wait_for_sessions(console, PATIENCE_MS);
        return;
    }
    if (console->awaited) printf("%s: (waits)\n", console->awaited->name);
    next_line(console);
}

static void on_end(void *arg) {
    struct console *console = arg;
    env_timer_stop(&console->patience);
    console->listens = true; /* no line is asked for any more */
    if (console->live == 0) env_stop(console->env);
    for (size_t i = 0; i < console->session_count; i++) {
        console->sessions[i].quit = true;
        co_cancel(console->sessions[i].co);
    }
}

static void print_ranges(const struct ranges *ranges) {
    for (size_t i = 0; i < ranges_count(ranges); i++) {
        range_print(ranges_at(ranges, i)->descriptor);
        putchar('\n');
    }
}

static void on_cut(struct range_cut *cut, enum status status, struct slice description,
                   const struct error *error) {
    struct console *console = cut->arg;
    (void)description;
    if (status == STATUS_OK)
        print_ranges(console->node.ranges);
    else
        printf("%s: %s\n", status_name(status), error->message);
    next_line(console);
}

static void run_words(struct console *console, struct slice *words, size_t count) {
    bool is_probes = count == 2 && slice_equal(words[0], SLICE_LITERAL("probes"));
    if (is_probes) console->story.loses_probes = slice_equal(words[1], SLICE_LITERAL("off"));
    if (is_probes && console->story.loses_probes) {
        next_line(console);
    } else if (is_probes || (count == 1 && slice_equal(words[0], SLICE_LITERAL("wait")))) {
        if (someone_is_busy(console))
            wait_for_sessions(console, LONG_PATIENCE_MS);
        else
            next_line(console);
    } else if (count == 1 && slice_equal(words[0], SLICE_LITERAL("ranges"))) {
        print_ranges(console->node.ranges);
        next_line(console);
    } else if (count == 2 && slice_equal(words[0], SLICE_LITERAL("split"))) {
        struct request request =
            request_init(env_deadline_ns(console->env, LONG_PATIENCE_MS * NS_PER_MS));
        console->cut = (struct range_cut){.done = on_cut, .arg = console};
        range_cut_start(&console->cut, console->node.kv, words[1], &request);
    } else {
        if (slice_equal(words[0], SLICE_LITERAL("help")))
            print_help();
        else
            puts(UNKNOWN_COMMAND);
        next_line(console);
    }
}

static void on_line(void *arg, struct slice *words, size_t count) {
    struct console *console = arg;
    console->listens = false;
    bool is_order = count == 2 && (slice_equal(words[0], SLICE_LITERAL("split")) ||
                                   slice_equal(words[0], SLICE_LITERAL("probes")));
    bool is_command = count > 1 && !is_order;
    struct slice name = txn_command_is_basic(words, count) ? SLICE_LITERAL("default") : words[0];
    struct session *session = is_command ? find_session(console, name) : NULL;
    if (!is_command) {
        run_words(console, words, count);
    } else if (!session) {
        printf("limit exceeded: there are %d sessions at most, with names of %zu letters\n",
               MAX_SESSIONS, sizeof console->sessions[0].name - 1);
        next_line(console);
    } else if (session->busy) {
        printf("%s: still waits\n", session->name);
        note_failure(session, words[1], "the session was still waiting");
        next_line(console);
    } else {
        give_command(session, words, count);
        console->awaited = session;
        wait_for_sessions(console, PATIENCE_MS);
    }
}

static void on_malformed_line(void *arg, const char *line, const char *why) {
    struct console *console = arg;
    struct slice rest;
    for (size_t i = 0; i < console->session_count; i++)
        if (prompt_command_is(line, console->sessions[i].name, &rest))
            txn_command_failed(&console->sessions[i].failure, why);
}

/* ---- its life ------------------------------------------------------------------------------- */

/* Each range asks under its own name. */
static struct kv *tap_of_range(void *arg, uint64_t range, struct kv *all) {
    struct console *console = arg;
    if (console->range_count == MAX_RANGES) return all;
    struct txn_tap *tap = &console->range_taps[console->range_count++];
    char name[sizeof tap->name];
    snprintf(name, sizeof name, "range %" PRIu64, range);
    txn_tap_init(tap, name, all, &console->story);
    return &tap->kv;
}

static void begin(void *arg) {
    struct console *console = arg;
    struct error error;
    if (solo_ranges_await(&console->node, &error) != STATUS_OK) printf("%s\n", error.message);
    next_line(console);
}

static enum status run(struct console *console, const char *data, const char *engine,
                       struct error *error) {
    struct env *env = console->env;
    struct solo_ranges_options options = {
        .data = data, .engine = engine, .kv_of = tap_of_range, .arg = console};
    TRY(solo_ranges_open(&console->node, env, &options, error));
    console->pool = co_pool_new(env, MAX_SESSIONS + 1);
    console->input = (struct line_input){.env = env,
                                         .prompt = "txn> ",
                                         .on_line = on_line,
                                         .on_end = on_end,
                                         .on_error = on_malformed_line,
                                         .arg = console};
    env_timer_init(&console->patience, lose_patience, console);
    line_editor_greet("alice put stone granite");
    TRY(co_spawn(console->pool, begin, console, NULL));
    env_run(env);
    env_uv_settle(env);
    solo_ranges_stop(&console->node);
    co_pool_free(console->pool);
    for (size_t i = 0; i < console->session_count; i++)
        txn_manager_free(console->sessions[i].txns);
    return STATUS_OK;
}

int main(int argc, char **argv) {
    if (shell_is_requested(argc, argv)) return shell_main(&txn_layer, argc, argv);
    const char *data = "data/11-transactions", *engine = "mem";
    if (!solo_node_flags(argc, argv, &data, &engine)) return 2;
    struct log log;
    log_init_stderr(&log, LOG_WARN);
    struct console *console = MEM_NEW(struct console);
    struct error error;
    console->env = env_uv_new(&log);
    enum status status = run(console, data, engine, &error);
    if (status != STATUS_OK) fprintf(stderr, "node: %s\n", error.message);
    solo_ranges_close(&console->node);
    env_uv_free(console->env);
    for (size_t i = 0; i < console->session_count; i++)
        buf_deinit(&console->sessions[i].tap.lines);
    for (size_t i = 0; i < console->range_count; i++)
        buf_deinit(&console->range_taps[i].lines);
    mem_free(console);
    return status == STATUS_OK ? 0 : 1;
}
