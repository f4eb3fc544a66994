"""Nodes that come to a cluster that runs: the flags that say so, and the commands that do it."""
import os
import shutil
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from cairntest import pgwire
from cairntest.check import equal, say, test, within
from cairntest.processes import CAIRN, CAIRND, SLOW, Cluster, process_field, run_program, until
from helpers.nodes import page
from helpers.statements import make_table, value


@test
def an_empty_directory_must_be_told_whether_to_found_or_to_join():
    cluster = Cluster(nodes=1)
    node = cluster[1]
    command = [CAIRND, f"--port={node.port}", f"--data={node.data}", *cluster.flags]
    for more, status, words in ((["--join="], 2, "--join is empty"), ([], 1, "belongs to no cluster yet"),
                                (["--join="], 1, "belongs to no cluster yet"), (["--found", "--join=127.0.0.1:1"], 1, "not both")):
        code, text = run_program(command + more)
        equal(status, code, text)
        within(text, words, "--found", "--join")
    node.command = lambda: [*command, "--found"]
    make_table(node.start().await_serving())
    node.kill()
    node.command = lambda: [*command, "--join="]
    node.start().await_serving().kill()
    node.command = lambda: command
    equal("2", value(node.start().await_serving(), "SELECT count(*) FROM t"))
    equal([1], list(cluster.status()))
    node.kill()


@test
def a_lone_founder_that_has_lost_its_disk_founds_no_second_cluster():
    with Cluster() as cluster:
        founder = cluster[1]
        make_table(founder)
        founder.kill()
        shutil.rmtree(founder.data)
        command = [CAIRND, f"--port={founder.port}", f"--data={founder.data}", *cluster.flags]
        for flag in "--found", f"--found=127.0.0.1:{founder.port}":
            code, text = run_program([*command, flag])
            assert code != 0, text
            within(text, "expects a node at this address", "replace --found with --join=127.0.0.1:")
        founder.command = lambda: [*command, f"--join=127.0.0.1:{cluster[2].port}"]
        equal("2", value(founder.start().await_serving(), "SELECT count(*) FROM t"))


@test
def a_node_that_has_joined_serves_and_tells_of_the_whole_cluster():
    with Cluster(nodes=2) as cluster:
        make_table(cluster[1])
        newcomer = cluster.add()
        equal("2", value(newcomer, "SELECT count(*) FROM t"))
        until("it is healthy", lambda: page(newcomer, "/health")[0] == 200)
        only_it = [f"--port={newcomer.port}", "--nodes=1"]
        within(run_program([CAIRN, "status", *only_it])[1], "3 of 3 nodes up")
        code, text = run_program([CAIRN, "range", "list", *only_it])
        equal((0, 3), (code, text.count("/s |")), text)


@test
def the_command_line_adds_a_node_and_replaces_one_whose_directory_is_gone():
    cluster = Cluster()

    def cairn(*words):
        code, text = run_program([CAIRN, "cluster", *words, f"--dir={cluster.directory}"])
        equal(0, code, text)
        return text

    def pid_of(number):
        with open(f"{cluster.directory}/n{number}.pid", encoding="utf-8") as file:
            return int(file.read())

    cairn("start", f"--port={cluster.port}", "--retention=7m")
    make_table(cluster[1])
    within(cairn("add"), f"node 4 serves on 127.0.0.1:{cluster.port + 3}")
    within(process_field(pid_of(4), "args"), "--retention=7m")
    within(cairn("status"), "node 4 runs", "4 of 4 nodes up")
    within(cairn("stop"), "node 4 stopped")
    shutil.rmtree(cluster[1].data)
    within(cairn("start"), f"node 5 serves on 127.0.0.1:{cluster.port}", "node 4 serves")
    equal("2", value(cluster[1], "SELECT count(*) FROM t"))
    rows = until("both the old node and the new one are known", lambda: {1, 5} <= (rows := cluster.status()).keys() and rows)
    equal(("down", rows[1]["address"]), (rows[1]["state"], rows[5]["address"]))
    within(cairn("start"), "node 5 runs already")
    within(cairn("stop"), "node 5 stopped")
    within(run_program([CAIRN, "cluster", "status", f"--dir={cluster.directory}"])[1], "node 5 does not run")
    equal([], cluster.pids(), "processes left over")


class Teller(threading.Thread):
    """Moves money, and numbers its transfers. It goes to the next node when it is told that its own one stops."""

    def __init__(self, ports, number, stopping):
        super().__init__(daemon=True)
        self.ports, self.number, self.stopping = ports, number, stopping
        self.done, self.moves, self.longest_s, self.problem = 0, 0, 0.0, None
        self.connection = None

    def connect(self):
        while self.connection is None:
            self.moves += 1
            try:
                self.connection = pgwire.Connection(self.ports[(self.number + self.moves) % len(self.ports)], timeout_s=60 * SLOW)
            except (OSError, pgwire.Lost, pgwire.PgError):
                self.stopping.wait(0.01)

    def begin(self, sql):
        """The first statement of a transaction: nothing else may meet a farewell."""
        while True:
            self.connect()
            try:
                return self.connection.query(sql)
            except pgwire.Lost as lost:
                if lost.error is None or lost.error.sqlstate != "57P01":
                    raise
                self.connection = None

    def step(self):
        note = f"INSERT INTO transfer VALUES ({self.number}, {self.done})"
        if self.done % 2 == 0:
            self.begin(note)
            return
        self.begin("BEGIN")
        self.connection.query(f"UPDATE account SET balance = balance + 1 WHERE id = {self.number}")
        self.connection.query(note)
        self.connection.query("COMMIT")

    def run(self):
        try:
            while not self.stopping.is_set():
                began = time.monotonic()
                self.step()
                self.done += 1
                self.longest_s = max(self.longest_s, time.monotonic() - began)
        except Exception as problem:  # a client that dies silently would make the test pass
            self.problem = f"{type(problem).__name__}: {problem}"


@test
def a_rolling_restart_fails_no_statement_of_clients_that_reconnect():
    count = int(os.environ.get("CLUSTER_RESTART_NODES", "1"))  # `make soak` has five: each drain takes seconds
    cluster = Cluster(nodes=count)
    flags = [f"--dir={cluster.directory}", f"--port={cluster.port}", f"--nodes={count}"]
    code, text = run_program([CAIRN, "cluster", "start", *flags])
    equal(0, code, text)
    with cluster[1].connect() as connection:
        connection.query("CREATE TABLE account (id int4 PRIMARY KEY, balance int4)")
        connection.query("CREATE TABLE transfer (teller int4, number int4, PRIMARY KEY (teller, number))")
        connection.query(f"INSERT INTO account SELECT n, 0 FROM generate_series(1, {count}) n")
    equal(0, *cluster.cairn("range", "split", "/102"))  # so that a transfer commits in two ranges
    before, stopping = set(cluster.pids()), threading.Event()
    tellers = [Teller([node.port for node in cluster.nodes], k, stopping) for k in range(1, count + 1)]
    for teller in tellers:
        teller.start()
    until("all are at work", lambda: all(teller.done > 10 or teller.problem for teller in tellers))
    began = time.monotonic()
    code, text = run_program([CAIRN, "cluster", "restart", "--client-wait=0", *flags], 120)
    took_s, done = time.monotonic() - began, [teller.done for teller in tellers]
    until("all go on", lambda: all(teller.done > then or teller.problem for teller, then in zip(tellers, done)))
    stopping.set()
    for teller in tellers:
        teller.join(90 * SLOW)
    equal(0, code, text)
    equal([None] * count, [teller.problem for teller in tellers])
    equal((count, set()), (len(cluster.pids()), before & set(cluster.pids())), "all are new processes")
    equal(str(sum(teller.done for teller in tellers)), value(cluster[1], "SELECT count(*) FROM transfer"))
    equal(str(sum(teller.done // 2 for teller in tellers)), value(cluster[count], "SELECT sum(balance) FROM account"))
    assert "draining" not in cluster.cairn("node", "list")[1]
    say(f"{count} nodes in {took_s:.1f} s, {sum(teller.done for teller in tellers)} transactions, "
        f"the longest {max(teller.longest_s for teller in tellers) * 1000:.0f} ms")
    with ThreadPoolExecutor() as pool:  # concurrent restarts take turns
        for code, text in pool.map(lambda _: run_program([CAIRN, "cluster", "restart", *flags], 120), range(3)):
            equal(0, code, text)
            equal(count, text.count("stopped"), text)
    equal(0, *run_program([CAIRN, "cluster", "status", *flags]))
    run_program([CAIRN, "cluster", "stop", *flags])


@test
def a_node_warns_if_its_flags_name_another_cluster():
    with Cluster(nodes=1) as first, Cluster(nodes=1) as second:
        node, member = second[1], first.add()
        make_table(node)
        for flag in ("--join", "--found"):
            node.kill()
            node.command = lambda: [CAIRND, f"--port={node.port}", f"--data={node.data}", *second.flags,
                                    f"{flag}=127.0.0.1:{node.port},127.0.0.1:{first.port}"]
            equal("2", value(node.start().await_serving(), "SELECT count(*) FROM t"))
            warning = f"{flag} names 127.0.0.1:{first.port}, which is in another cluster"
            until("the node warns", lambda: warning in node.log_text())
        assert "in another cluster" not in member.log_text()
