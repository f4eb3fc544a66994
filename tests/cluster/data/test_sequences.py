"""A busy sequence on real nodes. tests/sim/transactions/test_sim_sequences.c has the seeded histories."""
import os
import signal

from cairntest.check import equal, slow, test
from cairntest.processes import Cluster, temporary_directory, until
from cairntest.serials import Serials
from helpers.nodes import cairn

ROUNDS = int(os.environ.get("CLUSTER_ROUNDS", "1"))
WINDOW_VALUES = 128


def ask(node, statement):
    with node.connect() as sql:
        return int(sql.query(statement).value)


@test
def concurrent_inserts_through_all_nodes_leave_no_gap():
    with Cluster(flags=["--placed-by-hand"]) as cluster:
        with Serials(cluster) as serials:
            serials.await_progress()
            serials.await_progress()
        equal(list(range(1, len(serials.keys) + 1)), sorted(serials.keys))
        equal(len(serials.keys), ask(cluster[2], "SELECT last_value FROM serials_id_seq"))


@test
def a_clean_stop_leaves_no_gap():
    with Cluster(nodes=1) as cluster:
        node = cluster[1]
        with node.connect() as sql:
            sql.query("CREATE SEQUENCE s")
            sql.query("DO $$ BEGIN FOR i IN 1..100 LOOP PERFORM nextval('s'); END LOOP; END $$")
            node.process.send_signal(signal.SIGTERM)
            node.await_end()
        equal(101, ask(node.start().await_serving(), "SELECT nextval('s')"))


def disturb(cluster, serials, number):
    """Yields after each event."""
    until("a split", lambda: cluster.cairn("range", "split", f"/101/1/{number}")[0] == 0)
    yield
    for row in cluster.status_table(1):
        cluster.cairn("range", "transfer", row["range"], str(number % 3 + 1), "--force")
    yield
    victim = cluster[number % 3 + 1]
    victim.process.send_signal(signal.SIGSTOP)
    try:
        serials.await_progress()
    finally:
        victim.process.send_signal(signal.SIGCONT)
    yield
    victim = cluster.clock_leader()
    victim.kill()
    yield
    victim.start().await_serving()
    with victim.connect() as sql:
        until("setval", lambda: sql.query(f"SELECT setval('serials_id_seq', {(number + 1) * 10**7})"))
    yield


@slow
def no_key_is_given_twice_through_faults_and_a_restore():
    backups = temporary_directory()
    with Cluster() as cluster, Serials(cluster) as serials:
        serials.await_progress()
        for number in range(ROUNDS):
            for _ in disturb(cluster, serials, number):
                serials.await_progress()
        cairn(cluster, "backup", f"--to={backups}")
    with Cluster(nodes=1) as target:
        cairn(target, "restore", f"--from={backups}")
        largest = ask(target[1], "SELECT max(id) FROM serials")
        in_flight = len(serials.threads)
        assert largest < ask(target[1], "SELECT nextval('serials_id_seq')") <= largest + in_flight + WINDOW_VALUES + 1
