/* paxos.c - proposer, acceptor and learner. A node takes part only in its first undecided slot.
 * The journal holds the messages that changed its state. */
#include "paxos.h"

#include "codec.h"
#include "journal.h"
#include "mem.h"
#include "peers.h"

enum { CATCH_UP_SLOTS = 64, RETRY_MIN_MS = 40, RETRY_MAX_MS = 120 };
enum message_type { PREPARE, PROMISE, ACCEPT, ACCEPTED, CHOSEN, FETCH };
enum phase { IDLE, PREPARING, ACCEPTING };

struct message {
    enum message_type type;
    unsigned from;
    uint64_t slot, ballot;
    uint64_t accepted_ballot; /* PROMISE: the ballot of `value`, or 0 for unproposed requests */
    struct slice value;
};

struct paxos {
    struct env *env;
    const struct node_config *config;
    struct paxos_owner owner;
    struct journal journal;
    struct peers peers;
    struct prng prng;
    struct env_timer timer;
    struct slice *chosen; /* the values of all slots below `slot` */
    size_t slot, capacity;
    struct {
        uint64_t promised, ballot;
        struct buf value;
    } acceptor;
    struct {
        enum phase phase;
        uint64_t ballot, highest_accepted;
        unsigned votes; /* a count is enough: no message is delivered twice */
        struct buf value;
    } proposer;
};

static void receive(void *arg, struct slice bytes);

static struct message decode(struct slice bytes) {
    struct reader reader = reader_of(bytes);
    struct message message;
    message.type = get_u8(&reader);
    message.from = get_u8(&reader);
    message.slot = get_varint(&reader);
    message.ballot = get_varint(&reader);
    message.accepted_ballot = get_varint(&reader);
    message.value = get_bytes(&reader);
    if (!reader_done(&reader)) message.from = 0;
    return message;
}

static void send_to(struct paxos *paxos, unsigned to, struct message message) {
    struct buf bytes = BUF_INIT;
    put_u8(&bytes, (uint8_t)message.type);
    put_u8(&bytes, (uint8_t)paxos->config->id);
    put_varint(&bytes, message.slot);
    put_varint(&bytes, message.ballot);
    put_varint(&bytes, message.accepted_ballot);
    put_bytes(&bytes, message.value);
    if (to == paxos->config->id) {
        receive(paxos, buf_slice(&bytes));
    } else {
        peers_send(&paxos->peers, to, buf_slice(&bytes));
    }
    buf_deinit(&bytes);
}

/* Output leaves at the end of the turn, after the local acceptor has synced. A ballot is therefore
 * never reused after a crash. */
static void broadcast(struct paxos *paxos, enum message_type type) {
    struct message message = {.type = type,
                              .slot = paxos->slot,
                              .ballot = paxos->proposer.ballot,
                              .value = buf_slice(&paxos->proposer.value)};
    paxos->proposer.votes = 0;
    for (unsigned id = 1; id <= paxos->config->node_count; id++)
        if (id != paxos->config->id) send_to(paxos, id, message);
    send_to(paxos, paxos->config->id, message);
}

static void replay(void *arg, struct slice record) {
    struct paxos *paxos = arg;
    struct message message = decode(record);
    paxos->acceptor.promised = message.ballot;
    if (message.type == ACCEPT) {
        paxos->acceptor.ballot = message.ballot;
        buf_clear(&paxos->acceptor.value);
        buf_append_slice(&paxos->acceptor.value, message.value);
    } else if (message.type == CHOSEN) {
        MEM_GROW(paxos->chosen, paxos->slot, paxos->capacity);
        paxos->chosen[paxos->slot++] =
            slice_of(mem_dup(message.value.data, message.value.len), message.value.len);
        paxos->acceptor.promised = paxos->acceptor.ballot = 0;
        paxos->proposer.phase = IDLE;
        paxos->owner.apply(paxos->owner.arg, message.value);
    }
}

static void persist(struct paxos *paxos, struct slice record) {
    journal_append(&paxos->journal, record);
    replay(paxos, record);
}

/* An acceptor without a value offers its own requests, so that a node whose ballots lose still
 * makes progress. They can be chosen for this slot only, and so are not applied twice. */
static void send_promise(struct paxos *paxos, struct message message) {
    if (paxos->acceptor.ballot == 0) {
        buf_clear(&paxos->acceptor.value);
        paxos->owner.collect(paxos->owner.arg, &paxos->acceptor.value);
    }
    message.type = PROMISE;
    message.accepted_ballot = paxos->acceptor.ballot;
    message.value = buf_slice(&paxos->acceptor.value);
    send_to(paxos, message.from, message);
}

static void on_promise(struct paxos *paxos, struct message message) {
    if (paxos->proposer.phase != PREPARING || message.ballot != paxos->proposer.ballot) return;
    if (message.accepted_ballot > paxos->proposer.highest_accepted) {
        paxos->proposer.highest_accepted = message.accepted_ballot;
        buf_clear(&paxos->proposer.value);
        buf_append_slice(&paxos->proposer.value, message.value);
    } else if (paxos->proposer.highest_accepted == 0) {
        buf_append_slice(&paxos->proposer.value, message.value);
    }
    if (++paxos->proposer.votes <= paxos->config->node_count / 2) return;
    paxos->proposer.phase = ACCEPTING;
    broadcast(paxos, ACCEPT);
}

static void on_accepted(struct paxos *paxos, struct message message) {
    if (paxos->proposer.phase != ACCEPTING || message.ballot != paxos->proposer.ballot) return;
    if (++paxos->proposer.votes > paxos->config->node_count / 2) broadcast(paxos, CHOSEN);
}

/* Whichever node is behind gets the chosen values that it lacks. */
static void catch_up(struct paxos *paxos, struct message message) {
    if (message.type != PREPARE && message.type != FETCH) return;
    if (message.slot > paxos->slot)
        send_to(paxos, message.from, (struct message){.type = FETCH, .slot = paxos->slot});
    for (uint64_t slot = message.slot; slot < paxos->slot && slot < message.slot + CATCH_UP_SLOTS;
         slot++)
        send_to(paxos, message.from,
                (struct message){.type = CHOSEN, .slot = slot, .value = paxos->chosen[slot]});
}

static void receive(void *arg, struct slice bytes) {
    struct paxos *paxos = arg;
    struct message message = decode(bytes);
    if (message.from == 0 || message.from > paxos->config->node_count) return;
    if (message.slot != paxos->slot) {
        catch_up(paxos, message);
    } else if (message.type == PREPARE && message.ballot > paxos->acceptor.promised) {
        persist(paxos, bytes);
        send_promise(paxos, message);
    } else if (message.type == ACCEPT && message.ballot >= paxos->acceptor.promised) {
        persist(paxos, bytes);
        send_to(paxos, message.from,
                (struct message){.type = ACCEPTED, .slot = message.slot, .ballot = message.ballot});
    } else if (message.type == PROMISE) {
        on_promise(paxos, message);
    } else if (message.type == ACCEPTED) {
        on_accepted(paxos, message);
    } else if (message.type == CHOSEN) {
        persist(paxos, bytes);
        env_timer_stop(&paxos->timer);
        paxos_wake(paxos);
    }
}

static void propose(void *arg) {
    struct paxos *paxos = arg;
    struct buf batch = BUF_INIT;
    paxos->owner.collect(paxos->owner.arg, &batch);
    bool idle = batch.len == 0;
    buf_deinit(&batch);
    if (idle) return;
    uint64_t retry_ms = prng_between(&paxos->prng, RETRY_MIN_MS, RETRY_MAX_MS);
    env_timer_start(paxos->env, &paxos->timer, env_deadline_ns(paxos->env, retry_ms * NS_PER_MS));
    /* A ballot is a round number and the node's ID. */
    uint64_t round = paxos->acceptor.promised / (PROJECT_NODES_MAX + 1) + 1;
    paxos->proposer.ballot = round * (PROJECT_NODES_MAX + 1) + paxos->config->id;
    paxos->proposer.phase = PREPARING;
    paxos->proposer.highest_accepted = 0;
    buf_clear(&paxos->proposer.value);
    broadcast(paxos, PREPARE);
}

void paxos_wake(struct paxos *paxos) {
    if (!env_timer_started(&paxos->timer))
        env_timer_start(paxos->env, &paxos->timer, env_now_ns(paxos->env));
}

enum status paxos_start(struct env *env, const struct node_config *config, struct paxos_owner owner,
                        struct paxos **out, struct error *error) {
    struct paxos *paxos = MEM_NEW(struct paxos);
    *paxos = (struct paxos){.env = env, .config = config, .owner = owner};
    paxos->peers = (struct peers){.env = env, .config = config, .receive = receive, .arg = paxos};
    env_random(env, "paxos", &paxos->prng);
    env_timer_init(&paxos->timer, propose, paxos);
    *out = paxos;
    TRY(journal_open(&paxos->journal, env, config->dir, replay, paxos, error));
    return peers_listen(&paxos->peers, error);
}
