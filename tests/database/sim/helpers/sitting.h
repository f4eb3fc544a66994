/* sitting.h - one history of the examination: a script is played on a simulated cluster of whole
 * nodes, and told as a film (exercises/tool/films/film.py says what stands in its lines).
 *
 * The clients append to lists, and serializable.h judges what they were told. That shows *that*
 * something is wrong. To show *why*, the examiner also looks at every node after every event of the
 * simulation, and ends the history as soon as a lower layer breaks its promise.
 *
 * A sitting needs a process of its own: the code under examination may crash, or never return. */
#ifndef CAIRN_SITTING_H
#define CAIRN_SITTING_H

#include <stdio.h>

#include "chaos.h"
#include "serializable.h"
#include "sitting_script.h"

enum promise {
    PROMISE_KEPT,
    PROMISE_DURABLE,
    PROMISE_ONE_LEADER,
    PROMISE_COMMITTED_STAYS,
    PROMISE_EPOCHS,
    PROMISE_SERIALIZABLE,
    PROMISE_RUNS,
    PROMISE_ANSWERS,
    PROMISE_OWN_ASSERTION, /* the last two end the process before it can tell */
    PROMISE_RETURNS,
    PROMISE_COUNT
};

/* Ends the process, with the promise that was broken as its status. The film shows the Raft group
 * `focus`; 0: the one that holds the first row. If the transactions are not serializable, `cycle`
 * takes the film of serializable_film.h. */
[[noreturn]] void sitting_play(const struct script *script, uint64_t focus, FILE *film,
                               FILE *cycle);
/* The film's last line. `group` is the one at fault, or 0. */
void film_end(FILE *film, const struct script *script, enum promise broken, uint64_t group,
              const char *says);

/* ---- what its files share ------------------------------------------------------------------- */

enum { CLIENTS = 4, STATEMENTS_MAX = 6, MACHINES = NODES + JOINERS_MAX + 1 };
/* How the keys of the first table begin (cli_key.h). Row 0 holds list a, row 1 list b. */
#define TABLE_KEY "/101/1/'"
static inline int letter_of(int row) { return 'a' + row; }

/* Valid until the buf changes. */
static inline const char *buf_string(struct buf *buf) {
    buf_append_byte(buf, 0);
    buf->len--;
    return (const char *)buf->data;
}

struct statement {
    char sql[160];
    int first, last; /* the rows that it reads; -1: none */
    bool appends;
};

struct examinee {
    struct sim_client client;
    struct history_txn *txn; /* NULL: it has none under way */
    uint64_t machine, began_ns;
    struct statement statements[STATEMENTS_MAX];
    int at, count;
    struct buf untold; /* what it has done since the film last spoke of it */
};

struct sitting {
    const struct script *script;
    struct chaos chaos;
    struct sim *sim;
    struct prng *dice; /* of the move that is being made */
    bool bad_disk[MACHINES + 1];
    char last_error[400]; /* in any node's log */

    struct examinee clients[CLIENTS];
    struct history_txn txns[SCRIPT_MOVES_MAX + MACHINES];
    struct history history;
    uint64_t moment;
    size_t ended; /* transactions */

    struct watch *watch;
    FILE *film, *cycle;
    uint64_t focus;
    bool rolling; /* the table is there: what happens from now on is told */
};

/* sitting.c */
[[noreturn]] void sitting_fail(struct sitting *sitting, enum promise broken, uint64_t machine,
                               uint64_t group, const char *format, ...) PRINTF_LIKE(5, 6);

/* sitting_clients.c */
/* False: all clients are busy. */
bool clients_begin(struct sitting *sitting);
bool clients_have_news(const struct sitting *sitting);
void clients_advance(struct sitting *sitting);
size_t clients_busy(const struct sitting *sitting);
/* `rows`: the answer to a SELECT of the whole table. */
void clients_judge(struct sitting *sitting, const char *rows);

/* sitting_watch.c */
struct watch *watch_new(void);
void watch_nodes(struct sitting *sitting);
/* The machine is off. `keeps_disk`: it has to come back with all that it had reported durable. */
void watch_stopped(struct sitting *sitting, uint64_t machine, bool keeps_disk);
/* Appends what keeps the cluster from answering, if that can be seen, and returns the group. */
uint64_t watch_diagnose(const struct sitting *sitting, struct buf *out);

/* sitting_film.c */
struct shot {
    const char *kind, *word; /* the word stands beside its dot */
    uint64_t machine, other; /* in whose lane, and who else had a part in it, if anybody */
    uint64_t took_ns;        /* of a transaction that has ended */
};
void film_tell(struct sitting *sitting, struct shot shot, const char *format, ...)
    PRINTF_LIKE(3, 4);
/* The number by which a film calls a machine: that of the clients is left out. */
int film_node(uint64_t machine);
/* "range 16", or "the clock's group"; valid until the next call. */
const char *film_group(uint64_t group);
/* NULL: the machine is off, or has no replica of it. */
struct replica *film_replica(const struct sitting *sitting, uint64_t machine, uint64_t group);
/* The range that holds the row, as the first node knows that has one; 0: none has. */
uint64_t film_range_of(const struct sitting *sitting, int row);

#endif
