"""Edits of the project's reference: other designs that the grader must accept, and parts of wrong ones.

The wrong solutions are in exercises/project/mistakes/.
An edit is (file, old text, new text). The old text must occur once; white space does not count.
"""
import re

from project.project_mistakes import symptom_of
PLACEMENT = "checksum64(slice_of_string(key), 0) % router_shard_count(router)"

ASYNC_SYNC = (
    ("wal.c", "static enum status write_record(", """#include "co.h"
        struct sync { struct co *co; enum status status; };
        static void on_sync(void *arg, enum status status, const struct error *error) {
            struct sync *sync = arg;
            sync->status = status;
            co_wake(sync->co);
        }
        static enum status await_sync(struct file *file, struct error *error) {
            struct sync sync = {co_self(), STATUS_BUSY};
            struct file_sync_op op = {.done = on_sync, .arg = &sync};
            file_sync_start(file, &op);
            while (sync.status == STATUS_BUSY) TRY(co_await());
            *error = op.error;
            return sync.status;
        }
        static enum status write_record("""),
    ("wal.c", "? file_sync(", "? await_sync("), ("wal.c", "skip < rest.len", "false"))

NO_REPORTS = (("raft.c", "report_raft(raft->node->env, &report);", ""), ("store.c", "report_applied(", "(void)("))
# A follower installs the snapshot that it already has, and drops the entries after it.
REPEATED_SNAPSHOT = (("raft.c", "if (last.index <= raft->commit_index) return;",
                      "if (last.index < raft->commit_index) return; raft->log.count = 0;"),)
# A leader serves reads from its own state for 200 ms from when it proposed an entry that has since committed.
# Followers grant no vote within 250 ms of a heartbeat.
LEASES = (
    ("raft.h", "struct prng prng;", "struct prng prng; uint64_t heard_ns, lease_ns, lease_term;"),
    ("raft.c", "if (term < raft->log.term) {", """uint64_t now_ns = env_now_ns(raft->node->env);
        bool has_leader = now_ns < raft->heard_ns + ELECTION_TIMEOUT_NS || now_ns < raft->lease_ns;
        if (type == VOTE_REQUEST && has_leader) return;
        if (type == APPEND_REQUEST && term >= raft->log.term) raft->heard_ns = now_ns;
        if (term < raft->log.term) {"""),
    ("store.c", "uint64_t id =", """struct raft *raft = &store->raft;
        uint64_t now_ns = env_now_ns(store->node->env), term = raft->log.term;
        if (*command == 'G' && raft->role == RAFT_LEADER && raft->lease_term == term && now_ns < raft->lease_ns)
            return machine_apply(&store->machine, arena, command);
        uint64_t id ="""),
    ("store.c", "return reply ?", """if (reply && raft->log.term == term) {
            raft->lease_ns = now_ns + 200 * NS_PER_MS;
            raft->lease_term = term;
        }
        return reply ?"""))

CORRECT = {
    "1-asynchronous-sync": ASYNC_SYNC,
    "2-asynchronous-sync": ASYNC_SYNC,
    "3-leases": LEASES,
    "3-one-entry-per-message": (("raft.c", "BATCH_ENTRIES_MAX = 64", "BATCH_ENTRIES_MAX = 1"),),
    "3-no-empty-entry": (("raft.c", 'raft_propose(raft, 0, "");', "replicate_to_all(raft);"),),
    "3-vote-names-the-leader": (
        ("raft.c", "uint64_t leader_commit =", "raft->log.voted_for = leader->id; uint64_t leader_commit ="),),
    "4-no-reports": NO_REPORTS,
    "4-term-saved-with-votes-and-entries": (
        ("raft.c", "raft->log.voted_for = voted_for;", "raft->log.voted_for = voted_for; if (voted_for != 0)"),),
    "4-slow-timers": (("raft.c", "(50 * NS_PER_MS)", "(300 * NS_PER_MS)"), ("raft.c", "(250 *", "(1500 *")),
    "4-rare-compaction": (("raft_disk.c", "32 * 1024", "800 * 1024"),),
    "5-range-partitioning": (("router.c", PLACEMENT, "(*key >= 'j') + (*key >= 's')"),),
    "6-aborts-instead-of-waiting": (
        ("txn.c", "if (!holder) return reply;",
         'if (!holder) return reply; if (text_after(command, "PREPARE")) {'
         'const char *d = decide(node, arena, holder, "abort");'
         'if (!is_unavailable(d)) { finish(node, arena, shard, holder, d); } return "ABORTED"; }'),),
    "6-slow-lock-timeout": (("txn.c", "LOCK_TIMEOUT_NS NS_PER_S", "LOCK_TIMEOUT_NS (5 * NS_PER_S)"),),
    "7-rows-in-reverse": (("executor.c", "inputs[source].rows[i]", "inputs[source].rows[inputs[source].count - 1 - i]"),
                          ("executor.c", "find_key_condition(where, i)", "NULL")),
    "8-range-partitioning": (("router.c", PLACEMENT, "(unsigned)(*key - 'a') * SHARDS_MAX / 26 % SHARDS_MAX"),),
    "8-slow-moves": (("mover.c", "moved || co_sleep", "co_sleep"), ("mover.c", "(200 *", "(2000 *")),
}

# Messages wait in a queue for a timer, so all of them are written from one line.
QUEUED_TRANSPORT = (
    ("transport.c", "struct stream *outgoing[PROJECT_NODES_MAX + 1];",
     """struct stream *outgoing[PROJECT_NODES_MAX + 1];
    struct buf queues[PROJECT_NODES_MAX + 1];
    struct env_timer timer;"""),
    ("transport.c", "enum status transport_start(", """static void flush(void *arg) {
    struct transport *transport = arg;
    for (unsigned to = 1; to <= PROJECT_NODES_MAX; to++) {
        struct stream *stream = transport->outgoing[to];
        if (stream) stream_write(stream, buf_slice(&transport->queues[to]));
        buf_clear(&transport->queues[to]);
    }
}

enum status transport_start("""),
    ("transport.c", "node->transport->node = node;", """node->transport->node = node;
    env_timer_init(&node->transport->timer, flush, node->transport);"""),
    ("transport.c", "stream_write(transport->outgoing[to], slice_of(",
     "buf_append_slice(&transport->queues[to], slice_of("),
    ("transport.c", "stream_write(transport->outgoing[to], buf_slice(message));",
     """buf_append_slice(&transport->queues[to], buf_slice(message));
        if (!env_timer_started(&transport->timer))
            env_timer_start(node->env, &transport->timer, env_deadline_ns(node->env, NS_PER_MS));"""))


def shape_of(message: str) -> str:
    """The symptom without what differs between runs: numbers, keys, and all of a quotation but its first word."""
    symptom = re.sub(r'"(?:ONCE \S+ \d+ )?([A-Z]*)[^"]*"', r'"\1"', symptom_of(message))
    return re.sub(r"[\w-]*\d[\w-]*", "N", symptom)
