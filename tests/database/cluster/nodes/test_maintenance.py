"""How the SQL clients of a node that is drained, removed, stopped or cut off reach the other nodes."""
import os
import signal
import subprocess
import threading
from pathlib import Path

from cairntest import pgwire
from cairntest.check import equal, fails, slow, test, within
from cairntest.processes import CAIRN, Cluster, run_program, spawn, until
from cairntest.secure import run, secure_cluster
from helpers.faulty_disk import faulty_cluster, inject
from helpers.full_disk import ROWS, Ballast, disk_full, ledger_is_intact
from helpers.nodes import cairn, page


def begin_command(cluster, *words):
    return spawn([CAIRN, *words, f"--port={cluster.port}"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)


def await_state(cluster, node, state):
    until(f"node {node.number} is {state}", lambda: cluster.status()[node.number]["state"] == state)


def farewell(connection):
    """The SQLSTATE with which the server has ended the session."""
    try:
        connection.await_notifications(1)
    except pgwire.Lost as lost:
        return lost.error and lost.error.sqlstate


def through_host_list(cluster, statement):
    hosts = ",".join(f"127.0.0.1:{node.port}" for node in cluster.nodes)
    return run_program(["psql", "-XAt", f"postgresql://cairn@{hosts}/cairn?sslmode=prefer", "-c", statement])


@test
def a_drain_waits_for_sessions_and_a_rejected_removal_leaves_them_alone():
    with Cluster() as cluster:
        node = cluster[1]
        with node.connect() as session:
            within(cairn(cluster, "node", "remove", 1, "--client-wait=0", status=1), "only 2 would remain")
            session.query("CREATE TABLE t (n int)")
            drain = begin_command(cluster, "node", "drain", "1", "--client-wait=1h")
            within(drain.stdout.readline(), "waiting up to 3600 s for 1 SQL session to leave")
            await_state(cluster, node, "draining")
            equal((503, '{"health":"false","reason":"the node is drained"}\n'), page(node, "/health"))
            fails("57P03", node.connect, "cairn.direct=on")
            equal((0, "INSERT 0 1\n"), through_host_list(cluster, "INSERT INTO t VALUES (1)"))
            within(run(CAIRN, "sql", "--direct", f"--port={node.port}", "--nodes=1", "-c", "TABLE t"), "(1 row)")
            equal(0, *run_program([CAIRN, "kv", "put", "etcd", "is served", f"--port={node.port}", "--nodes=1"]))
            equal("1", session.query("TABLE t").value)
            assert drain.poll() is None
        within(drain.communicate()[0], "can be stopped")
        await_state(cluster, node, "drained")

        cairn(cluster, "node", "resume", 1)
        await_state(cluster, node, "up")
        with node.connect() as session:
            cairn(cluster, "node", "drain", 1, "--client-wait=0")
            equal("57P01", farewell(session))


@slow
def a_resume_right_after_a_restart_does_not_call_the_node_silent():
    with Cluster() as cluster:
        for _ in range(3):  # gossip sometimes learns of the restart before the command asks
            cairn(cluster, "node", "drain", 3, "--client-wait=0")
            cluster[3].kill()
            until("node 3 is missed", lambda: "silent" in cairn(cluster, "node", "list"))
            cluster[3].start()
            await_state(cluster, cluster[3], "up")
            equal("node 3 is active\n", cairn(cluster, "node", "resume", 3))


@test
def a_feed_neither_delays_a_drain_nor_ends_at_it():
    with Cluster() as cluster, cluster[2].connect() as session:
        session.query("CREATE TABLE t (n int PRIMARY KEY)")
        feed = begin_command(cluster, "feed", "t")
        try:
            within(feed.stdout.readline(), "resolved")
            within(cairn(cluster, "node", "drain", 1, "--client-wait=1h"), "can be stopped")
            session.query("INSERT INTO t VALUES (7)")
            assert any('"row":{"n":7}' in line for line in feed.stdout)
        finally:
            feed.kill()
            feed.wait()


@test
def sigterm_waits_for_sessions_until_they_leave_or_it_is_repeated():
    with Cluster(flags=["--client-wait=1h"]) as cluster:
        with cluster[1].connect() as session:
            cluster[1].process.terminate()
            await_state(cluster, cluster[1], "stopping")
            fails("57P03", cluster[1].connect)
            session.query("CREATE TABLE t (n int)")
        equal(0, cluster[1].await_end())

        with cluster[2].connect() as session, cluster[3].connect() as last:
            cluster[2].process.terminate()
            until("node 2 drains", lambda: page(cluster[2], "/health")[0] == 503)
            cluster[2].process.terminate()
            equal(("57P01", 0), (farewell(session), cluster[2].await_end()))
            cluster[3].process.terminate()  # its clients have nowhere to go
            equal(("57P01", 0), (farewell(last), cluster[3].await_end()))


@test
def a_removed_node_says_farewell_to_a_direct_session():
    with Cluster(nodes=1) as cluster:
        cluster.flags.append("--gateway")
        gateway = cluster.add()
        with gateway.connect(options="-c cairn.direct=on") as session:
            cairn(cluster, "node", "remove", 2, "--client-wait=1h")
            equal("57P01", farewell(session))
        equal(1, gateway.await_end())
        within(gateway.log_tail(1), "was removed from the cluster")


@slow
def a_node_whose_disk_is_full_can_be_drained():
    disk_full((200, None, None), drain_a_full_node, flags=["--engine=rocksdb"])


def drain_a_full_node(cluster, disks):
    with cluster[1].connect() as session:
        ballast = Ballast(disks[0])
        until("node 1 is full", lambda: ballast.top_up() or cluster.status()[1]["state"] == "disk full")
        until("it has given way", lambda: cluster.status()[1]["leads"] == "0" and cluster.clock_leader().number != 1)
        drain = begin_command(cluster, "node", "drain", "1", "--client-wait=1h")
        within(drain.stdout.readline(), "1 SQL session")
        equal(str(ROWS), session.query("SELECT count(*) FROM ledger").value)
    within(drain.communicate()[0], "leads nothing")
    cairn(cluster, "node", "resume", 1)
    ledger_is_intact(cluster[1])


@slow
def no_connection_is_reset_while_a_node_stops():
    """A client may be refused or get 57P03: on both, libpq tries its next host."""
    def connect_until_refused():
        while True:
            try:
                node.connect().close()
            except pgwire.PgError as error:
                outcomes.add(error.sqlstate)
            except pgwire.Lost as lost:
                outcomes.add("refused" if "Connection refused" in str(lost) else str(lost))
                return

    with Cluster(nodes=1) as cluster:
        node, outcomes = cluster[1], set()
        for _ in range(10):
            clients = [threading.Thread(target=connect_until_refused) for _ in range(4)]
            for client in clients:
                client.start()
            node.await_serving().process.terminate()
            equal(0, node.await_end())
            for client in clients:
                client.join()
            node.start().await_serving()
        equal({"refused"}, outcomes - {"57P03"})


@slow
def nodes_whose_disks_hang_are_not_cut_off():
    for count in 1, 3:
        with faulty_cluster(nodes=count) as cluster, cluster[1].connect() as session:
            for node in cluster.nodes:
                inject(node, "hang sync *")
            until("node 1 is not ready", lambda: page(cluster[1], "/health")[0] == 503)
            until("its sync has hung for 5 s", lambda: "not finished a sync" in cluster.cairn("status")[1])
            for node in cluster.nodes:
                assert "cut off" not in node.log_text()
                os.remove(f"{node.data}.fault")
            session.query("INSERT INTO t VALUES (1)")


@slow
def the_clients_of_a_node_that_is_cut_off_reach_the_majority():
    cluster = Cluster()
    rules = Path(cluster.directory, "rules")
    rules.write_text("")
    cluster.flags.append(f"--simulated-network={rules}")
    with cluster, cluster[1].connect() as session:
        session.query("CREATE TABLE t AS SELECT 42")
        rules.write_text("".join(f"{cluster[1].port} {other.port} cut\n" for other in cluster.nodes[1:]))
        equal("57P01", farewell(session))
        fails("57P03", cluster[1].connect, "cut off")
        equal((0, "42\n"), through_host_list(cluster, "TABLE t"))
        rules.write_text("")
        cluster[1].await_serving()


@slow
def the_administrator_can_connect_to_a_secure_node_that_is_cut_off():
    with secure_cluster() as secure:
        for number in 2, 3:
            os.kill(int(Path(secure.cluster.directory, f"n{number}.pid").read_text()), signal.SIGKILL)
        until("node 1 is cut off", lambda: "cut off from the majority" in secure.logs())
        within(run("psql", "-X", secure.libpq(), "-c", "SHOW TimeZone", status=None), "cut off", "cairn.direct=on")
        within(run("psql", "-X", secure.libpq(), "-c", "SHOW TimeZone", PGOPTIONS="-c cairn.direct=on"), "UTC")
        within(secure.cairn("sql", "--direct", "-c", "SHOW TimeZone"), "UTC")
