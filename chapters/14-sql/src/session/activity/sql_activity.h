/* sql_activity.h - the sessions of this node: what each is doing, the timeouts that end it, and the
 * slow-statement log. sql_activity_service.h extends this to the cluster.
 *
 * Invariants
 *  1. A pid is unique among the cluster's live sessions, and determines the node.
 *  2. Statement text leaves this module only through sql_activity_redact.
 *
 * Only sql_activity_sleep suspends. */
#ifndef CAIRN_SQL_ACTIVITY_H
#define CAIRN_SQL_ACTIVITY_H

#include "sql_activity.pb-c.h"
#include "sql_session.h"

enum {
    SQL_PIDS_PER_NODE = 500000, /* the pids of 4,095 nodes fit an int4 */
    SQL_ACTIVITY_QUERY_BYTES = 1023,
    SQL_ACTIVITY_PEER_BYTES = 64
};

enum sql_activity_state { SQL_ACTIVITY_IDLE, SQL_ACTIVITY_ACTIVE, SQL_ACTIVITY_SLEEPING };

struct sql_activity {
    struct sql_activity *prev, *next;
    struct sql_session *session;
    enum sql_activity_state state;
    int64_t session_start_us, query_start_us, state_change_us;

    uint64_t transaction_timeout_ns, idle_timeout_ns, idle_in_transaction_timeout_ns; /* 0: none */
    uint64_t log_threshold_ns; /* UINT64_MAX: none */
    bool traces_statements;    /* whatever the sample rate */
    struct env_timer idle_timer, transaction_timer;
    int64_t timed_transaction_us; /* start of the transaction that the timer runs for */

    bool has_cancel_key;
    uint32_t cancel_key;
    char peer[SQL_ACTIVITY_PEER_BYTES];
    bool tls;
    char certificate_name[SQL_ACTIVITY_PEER_BYTES];
    Cairn__StatementStats cost; /* of the running statement */
    size_t query_len;
    uint8_t query[SQL_ACTIVITY_QUERY_BYTES]; /* the running or last statement, truncated */
};

/* Registers the session and assigns its pid. */
void sql_activity_init(struct sql_session *session);
void sql_activity_deinit(struct sql_session *session);
/* Ends the session with the FATAL error "terminating connection due to `cause`". */
void sql_activity_terminate(struct sql_session *session, const char *sqlstate, const char *cause);

/* Starts or stops the timer of transaction_timeout. Call it wherever a transaction may have begun
 * or ended. */
void sql_activity_time_transaction(struct sql_session *session);
void sql_activity_begin_statement(struct sql_session *session, struct slice text);
void sql_activity_end_statement(struct sql_session *session, uint64_t duration_ns);

/* Returns the statement or a prefix of it, as valid UTF-8 in `arena`. CREATE and ALTER of a role
 * are cut off after the word PASSWORD. */
char *sql_activity_redact(struct arena *arena, struct slice statement);
/* Appends this node's client sessions to `list`, in `arena`. */
void sql_activity_list_local(const struct sql_server *server, bool locks, struct arena *arena,
                             Cairn__SessionList *list);
/* Signals a session of this node; returns false if there is no such client session. The signal
 * takes effect later, from the event loop. */
bool sql_activity_signal_local(struct sql_server *server,
                               const Cairn__SessionSignalRequest *request);

/* Pauses the running statement. CANCELLED if it is canceled or times out first. */
enum status sql_activity_sleep(struct sql_session *session, double seconds,
                               struct sql_error *error) MUST_CHECK;

#endif
