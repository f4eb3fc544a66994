/* live_session.c - the SQL clients of live.h. Each keeps its connection, and so its transaction,
 * from one statement to the next. An answer is said when it is whole, behind the session's name. */
#include <inttypes.h>
#include <string.h>

#include "live_internal.h"
#include "mem.h"
#include "pg_frontend.h"
#include "scan.h"

#define CONNECT_TIMEOUT_NS (5 * NS_PER_S)
#define DIAL_PAUSE_NS (50 * NS_PER_MS)
#define REMARK_AFTER_NS (500 * NS_PER_MS)

/* ---- `show messages`: the answer as the protocol has it -------------------------------------- */

static const char *message_name(uint8_t type) {
    static const char *const names[] = {
        "1 ParseComplete",  "2 BindComplete",       "C CommandComplete", "D DataRow",
        "E ErrorResponse",  "I EmptyQueryResponse", "N NoticeResponse",  "S ParameterStatus",
        "T RowDescription", "Z ReadyForQuery"};
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        if (names[i][0] == (char)type) return names[i];
    return "? another message";
}

/* Of rows and their descriptions only the first column. */
static struct slice message_gist(uint8_t type, struct slice body) {
    struct slice rest, gist;
    struct pg_column column;
    uint16_t count;
    bool is_null;
    if (type == 'Z') return body;
    if (type == 'E' || type == 'N') return pg_answer_field(body, 'M');
    if (type == 'C' && pg_answer_strings(body, &gist, &rest)) return gist;
    if (!pg_answer_count(body, &count, &rest)) return SLICE_EMPTY;
    if (type == 'T' && pg_answer_next_column(&rest, &column)) return column.name;
    if (type == 'D' && pg_answer_next_value(&rest, &is_null, &gist)) return gist;
    return SLICE_EMPTY;
}

static void print_message(void *arg, uint8_t type, struct slice body) {
    struct cli_answer *answer = arg;
    buf_printf(&answer->text, "%-18s ", message_name(type));
    buf_append_slice(&answer->text, message_gist(type, body));
    buf_append_byte(&answer->text, '\n');
}

/* ---- asking ---------------------------------------------------------------------------------- */

static void write_round(struct slice sql, uint64_t round, struct buf *out) {
    for (size_t i = 0; i < sql.len; i++) {
        if (round > 0 && slice_has_prefix(slice_from(sql, i), SLICE_LITERAL("$n"))) {
            buf_printf(out, "%" PRIu64, round);
            i++;
        } else {
            buf_append_byte(out, sql.data[i]);
        }
    }
}

static void write_pipeline(struct slice sql, struct buf *out) {
    while ((sql = scan_trim(sql)).len > 0) {
        const uint8_t *end = memchr(sql.data, ';', sql.len);
        struct slice one = slice_of(sql.data, end ? (size_t)(end - sql.data) + 1 : sql.len);
        pg_send_parse(out, "", one, NULL, 0);
        pg_send_bind(out, "", "", NULL, 0, PG_TEXT);
        pg_send_execute(out, "", 0);
        sql = slice_from(sql, one.len);
    }
    pg_send_sync(out);
}

static void ask(const struct live *live, struct live_session *session) {
    static const struct sql_client_handler messages_handler = {.raw = print_message};
    bool shows_messages = session->statement.is_pipeline || (live->shown & SHOW_MESSAGES);
    struct buf messages = BUF_INIT;
    if (session->statement.rounds > 0) session->round++;
    buf_clear(&session->round_sql);
    write_round(buf_slice(&session->sql), session->round, &session->round_sql);
    struct slice sql = buf_slice(&session->round_sql);
    if (session->statement.is_pipeline)
        write_pipeline(sql, &messages);
    else
        pg_send_query(&messages, sql);
    cli_answer_begin(&session->answer, sql);
    sql_client_send(session->client, buf_slice(&messages),
                    shows_messages ? &messages_handler : &cli_answer_handler, &session->answer);
    session->state = SESSION_ASKING;
    buf_deinit(&messages);
}

static void dial(const struct live *live, struct live_session *session) {
    struct sim *sim = live->cluster.sim;
    session->client = sql_client_dial(
        sim_env(sim, live->cluster.client_machine), sim_address(sim, live_machine(session->node)),
        SIM_CLUSTER_PORT, "reader", "cairn", false, CONNECT_TIMEOUT_NS);
    session->state = SESSION_CONNECTING;
    session->dial_again_ns = 0;
}

void live_session_ask(struct live *live, struct live_session *session, uint64_t node,
                      const struct live_statement *statement) {
    bool remarks = statement->in_background && statement->rounds == 0;
    if (session->node != node || session->state != SESSION_QUIET) live_session_hang_up(session);
    buf_clear(&session->sql);
    buf_append_slice(&session->sql, statement->sql);
    session->statement = *statement;
    session->statement.sql = buf_slice(&session->sql);
    session->node = node;
    session->round = 0;
    session->remark_ns = remarks ? live_now_ns(live) + REMARK_AFTER_NS : 0;
    if (session->client && sql_client_look(session->client, NULL) == STATUS_OK) {
        ask(live, session);
        return;
    }
    live_session_hang_up(session);
    session->give_up_ns = live_now_ns(live) + CONNECT_TIMEOUT_NS;
    dial(live, session);
}

/* ---- waiting --------------------------------------------------------------------------------- */

static void lose_client(struct live *live, struct live_session *session) {
    struct buf *text = &session->answer.text;
    buf_clear(text);
    buf_printf(text, "node %" PRIu64 " does not answer any more: %s", session->node,
               session->state == SESSION_ASKING ? "whether the statement took effect is not known"
                                                : "nothing was asked");
    live_say(live, session->name, buf_slice(text));
    live_session_hang_up(session);
}

/* A node that has just been started has no SQL to offer until it has found the others. */
static void connect_again(struct live *live, struct live_session *session) {
    uint64_t now_ns = live_now_ns(live);
    if (session->dial_again_ns == 0) session->dial_again_ns = now_ns + DIAL_PAUSE_NS;
    if (now_ns >= session->give_up_ns) {
        lose_client(live, session);
    } else if (now_ns >= session->dial_again_ns) {
        sql_client_close(session->client);
        dial(live, session);
    }
}

/* Of many rounds only the last is said. The first error ends them. */
static void on_answered(struct live *live, struct live_session *session) {
    struct buf *text = &session->answer.text;
    bool failed = slice_has_prefix(buf_slice(text), SLICE_LITERAL("ERROR"));
    if (!failed && session->round < session->statement.rounds) {
        ask(live, session);
        return;
    }
    if (session->round > 0)
        buf_printf(text, "(%" PRIu64 " times, %s)\n", session->round,
                   failed ? "and the last one failed" : "and no error");
    live_say(live, session->name, buf_slice(text));
    session->state = SESSION_QUIET;
}

void live_session_look(struct live *live, struct live_session *session) {
    if (session->state == SESSION_QUIET) return;
    enum status status = sql_client_look(session->client, NULL);
    bool connects = session->state == SESSION_CONNECTING;
    if (!live_node(live, session->node)) {
        lose_client(live, session);
    } else if (status == STATUS_OK && connects) {
        ask(live, session);
    } else if (status == STATUS_OK) {
        on_answered(live, session);
    } else if (status != STATUS_WOULD_BLOCK && connects) {
        connect_again(live, session);
    } else if (status != STATUS_WOULD_BLOCK) {
        lose_client(live, session);
    } else if (session->remark_ns != 0 && live_now_ns(live) >= session->remark_ns) {
        live_say(live, session->name, SLICE_LITERAL("(waits)"));
        session->remark_ns = 0;
    }
}

/* ---- beginning and end ----------------------------------------------------------------------- */

struct live_session *live_session_named(struct live *live, struct slice name) {
    if (name.len >= LIVE_NAME_MAX) return NULL;
    for (size_t i = 1; i < LIVE_SESSIONS; i++) {
        struct live_session *session = &live->sessions[i];
        if (session->name[0] == '\0') memcpy(session->name, name.data, name.len);
        if (slice_equal(slice_of_string(session->name), name)) return session;
    }
    return NULL;
}

void live_session_hang_up(struct live_session *session) {
    sql_client_close(session->client);
    session->client = NULL;
    session->state = SESSION_QUIET;
}

void live_session_deinit(struct live_session *session) {
    live_session_hang_up(session);
    cli_answer_deinit(&session->answer);
    buf_deinit(&session->sql);
    buf_deinit(&session->round_sql);
}
