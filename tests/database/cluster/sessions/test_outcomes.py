"""A failure is reported only if it is certain, however a statement is interrupted or its session ends.

CLUSTER_ROUNDS is how often the campaign drains, stops, kills and pauses a node. CAIRN_SEED selects its choices."""
import collections
import contextlib
import os
import random
import signal
import subprocess

from cairntest.check import equal, say, test, within
from cairntest.pgwire import fields_of
from cairntest.processes import Cluster, spawn, until
from helpers.outcomes import SCHEMA, Clients, extended, simple


@test
def no_transaction_that_was_reported_as_failed_is_stored():
    seed = int(os.environ.get("CAIRN_SEED", random.randrange(1 << 30)))
    say(f"CAIRN_SEED={seed}")
    rng = random.Random(seed)

    def await_progress(successes=100):
        goal = clients.successes() + successes
        until("transactions succeed", lambda: clients.successes() >= goal, 120)

    def drain(node):
        until("the drain", lambda: cluster.cairn("node", "drain", node.number, "--client-wait=0")[0] == 0, 120)
        until("the node is resumed", lambda: cluster.cairn("node", "resume", node.number)[0] == 0, 120)

    def stop(node):
        node.process.terminate()
        equal(0, node.await_end())
        node.start().await_serving()

    def kill(node):
        node.kill()
        await_progress()
        node.start().await_serving()

    def pause(node):
        node.process.send_signal(signal.SIGSTOP)
        clients.stopping.wait(0.2 + rng.random())  # sometimes long enough for an election
        node.process.send_signal(signal.SIGCONT)

    with Cluster() as cluster:
        with cluster[1].connect() as sql:
            sql.run(SCHEMA)
        with Clients(cluster, seed) as clients:
            for _ in range(int(os.environ.get("CLUSTER_ROUNDS", "1"))):
                for fault in rng.sample([drain, stop, kill, pause], 4):
                    await_progress()
                    fault(rng.choice(cluster.nodes))
            until("sessions are ended and statements cancelled",
                  lambda: {"57P01", "25P04", "57014"} <= clients.counts().keys(), 120)
        with cluster[1].connect() as sql:
            violations = clients.violations(sql)
        say(f"verdicts: {dict(clients.counts().most_common())}")
        equal({}, dict(collections.Counter(f"{each.form}: {each.verdict}" for each in violations)),
              f"{len(violations)} verdicts contradict the stored rows")


@contextlib.contextmanager
def commits_held(cluster):
    """Node 1 has no majority meanwhile, so a commit that it has sent stays under way."""
    for node in cluster.nodes[1:]:
        node.process.send_signal(signal.SIGSTOP)
    yield
    for node in cluster.nodes[1:]:
        node.process.send_signal(signal.SIGCONT)


def await_timeout(node, pid):
    until("the session times out", lambda: f"transaction timeout pid={pid}\n" in node.log_text().replace(" node=1", ""))


def answers(connection):
    """Tags, SQLSTATEs and ReadyForQuery, up to the FATAL error."""
    seen = []
    while not seen or not seen[-1].startswith("FATAL"):
        kind, body = connection.receive()
        if kind == b"E":
            seen.append("{S} {C}".format(**fields_of(body)))
        elif kind in b"CZ":
            seen.append(body[:-1].decode() if kind == b"C" else "ready")
    return seen


@test
def a_session_that_ends_during_its_commit_first_answers_it_and_runs_nothing_more():
    timeout, later = "SET transaction_timeout = 500", "INSERT INTO t VALUES (0)"
    cases = [(simple(f"{timeout}; COMMIT") + simple(later), ["ready"]),
             (extended(timeout, "COMMIT") + extended(later), ["ready"]),
             (simple(f"{timeout}; COMMIT; {later}"), []),
             (extended(timeout, "COMMIT", later), [])]
    direct = "-c cairn.direct=on"  # node 1 may find itself cut off
    with Cluster() as cluster, cluster[1].connect(options=direct) as admin:
        admin.run("CREATE TABLE t (id int PRIMARY KEY)")
        clients = [cluster[1].connect(options=direct) for _ in cases]
        for key, client in enumerate(clients, 1):
            client.run(f"BEGIN; INSERT INTO t VALUES ({key})")
        # libpq reports only the last result before ReadyForQuery.
        psql = spawn(["psql", "-XAt", "-h", "127.0.0.1", "-p", str(cluster[1].port), "-U", "cairn"], text=True,
                     env={**os.environ, "PGOPTIONS": direct},
                     stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        print("BEGIN\\; INSERT INTO t VALUES (5) RETURNING pg_backend_pid();", file=psql.stdin, flush=True)
        _, psql_pid, _ = (psql.stdout.readline().strip() for _ in range(3))
        with commits_held(cluster):
            for client, (request, _) in zip(clients, cases):
                client.send(request)
            print(f"{timeout}\\; COMMIT;", file=psql.stdin, flush=True)
            for pid in psql_pid, *(client.pid for client in clients):
                await_timeout(cluster[1], pid)
        for client, (_, ready) in zip(clients, cases):
            equal(["SET", "COMMIT", *ready, "FATAL 25P04"], answers(client))
        within(psql.communicate()[0], "COMMIT")
        equal(0, psql.returncode)
        equal("1 2 3 4 5", admin.query("SELECT string_agg(id::text, ' ' ORDER BY id) FROM t").value)


@test
def a_client_that_does_not_read_a_committed_result_is_terminated_with_40003():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as admin, cluster[1].connect() as client:
        admin.run("CREATE TABLE t (id int PRIMARY KEY)")
        client.send(simple("INSERT INTO t SELECT generate_series(1, 3000) RETURNING repeat('x', 10000)"))
        until("it has committed", lambda: admin.query("SELECT count(*) FROM t").value == "3000")
        equal("t", admin.query(f"SELECT pg_terminate_backend({client.pid}, 60000)").value)
        equal(["ERROR 40003", "ready", "FATAL 57P01"], answers(client))
