"""Machines come and go, and nobody types a replica's name. The long test runs when CLUSTER_ROWS says with how many rows: 10000 at least."""
import os
import shutil
import threading
import time

from cairntest import pgwire
from cairntest.check import equal, say, soak, test, within
from cairntest.processes import CAIRN, SLOW, Cluster, run_program, until
from helpers.nodes import nodes_of

ROWS = int(os.environ.get("CLUSTER_ROWS", "0"))
PATIENCE_S = (120 + ROWS / 2000) * SLOW


def are_spread(cluster, numbers):
    """Every range has a leader and three replicas (the first five, on five nodes), all on these nodes, which share them evenly."""
    nodes, ranges = nodes_of(cluster)
    if not ranges or not set(numbers) <= set(nodes):
        return False
    held, led = ([nodes[number][column] for number in numbers] for column in ("replicas", "leads"))
    return (sum(held) == 3 * ranges + (2 if len(numbers) >= 5 else 0) and
            all(abs(count * len(numbers) - sum(counts)) <= 0.2 * sum(counts) for counts in (held, led) for count in counts) and
            (held, led))


def await_spread(cluster, what, numbers):
    began = time.monotonic()
    held, led = until(what, lambda: are_spread(cluster, numbers), PATIENCE_S, 0.2)
    say(f"{what} after {time.monotonic() - began:.1f} s: nodes {numbers} hold {held} and lead {led}")


def expect_all_rows(node):
    def count():
        with node.connect(timeout_s=PATIENCE_S) as connection:
            return connection.query("SELECT count(*), sum(id), sum(length(v)) FROM t").rows
    equal([(str(ROWS), str(ROWS * (ROWS + 1) // 2), str(32 * ROWS))], until("the table is read", count))


@test
def people_drain_and_remove_nodes_and_are_told_when_they_cannot():
    with Cluster() as cluster:
        for words, status, answer in ((["remove", "3"], 1, "only 2 would remain; add a node first"), (["drain", "9"], 1, "no node 9"),
                                      (["drain"], 2, "the number of a node")):
            code, text = cluster.cairn("node", *words)
            equal(status, code, text)
            within(text, answer)
        busiest = cluster.leader().number
        code, text = cluster.cairn("node", "drain", str(busiest))
        equal(0, code, text)
        row = nodes_of(cluster)[0][busiest]
        equal(("up", "draining", 2, 0), (row["state"], row["standing"], row["replicas"], row["leads"]))
        equal((0, f"node {busiest} is active\n"), cluster.cairn("node", "resume", str(busiest)))
        cluster[3].kill()
        until("resume tells of a dead node", lambda: "does not answer" in cluster.cairn("node", "resume", "3")[1])
        cluster[3].start().await_serving()
        cluster.add()
        code, text = cluster.cairn("node", "remove", "1")
        equal(0, code, text)
        cluster[1].await_end()
        equal({2: 2, 3: 2, 4: 2}, {number: row["replicas"] for number, row in nodes_of(cluster)[0].items()})


@test
def a_node_that_died_and_was_removed_is_not_asked_to_readmit_clients():
    with Cluster() as cluster:
        cluster.flags = [*cluster.flags, "--gateway"]  # a gateway is removed at once, before gossip suspects it
        cluster.add().kill()
        equal(0, *cluster.cairn("node", "remove", "4"))
        equal((1, "cairn: node 4 was permanently removed\n"), cluster.cairn("node", "resume", "4"))


@test
def a_replica_is_moved_by_hand_even_if_it_leads():
    with Cluster(flags=["--placed-by-hand"]) as cluster:
        cluster.add()
        within(cluster.cairn("range", "move", "1", "1")[1], "its old node and its new one")
        within(cluster.cairn("range", "move", "99", "1", "4")[1], "there is no range 99")
        within(cluster.cairn("range", "move", "1", "1", "9")[1], "there is no node 9")
        leader = cluster.leader().number
        code, text = cluster.cairn("range", "move", cluster.ranges()[-1]["range"], str(leader), "4")
        equal(0, code, text)
        held = {number: row["replicas"] for number, row in nodes_of(cluster)[0].items()}
        equal({1: 2, 2: 2, 3: 2, leader: 1, 4: 1}, held)
        equal((0, "range 2 (clock) has a replica on node 4, and none on node 3\n"), cluster.cairn("range", "move", "clock", 3, 4))


@test
def the_status_tells_of_all_ranges_wherever_they_are_and_whichever_node_is_asked():
    with Cluster(flags=["--placed-by-hand"]) as cluster:
        cluster.add()
        gateway = cluster.add()

        def await_status(*lines):
            command = [CAIRN, "status", f"--port={gateway.port}", "--nodes=1"]
            until(f"the status says {lines}", lambda: all(line in run_program(command)[1] for line in lines))

        equal(0, *cluster.cairn("range", "split", "/500"))
        equal(0, *cluster.cairn("range", "move", cluster.ranges()[-1]["range"], "1", "4"))
        await_status("5 of 5 nodes up, 1 more may fail", "4 ranges: 0 without a leader, 0 with too few replicas up\n")
        equal(["3", "4", "4", "1", "0"], [row["replicas"] for row in cluster.status().values()])
        cluster[4].kill()
        await_status("4 of 5 nodes up, no other may fail", "4 ranges: 0 without a leader, 1 with too few replicas up\n")
        cluster[3].kill()
        await_status("but only 1 of the 3 that hold range 17", "4 ranges: 1 without a leader, 4 with too few replicas up\n")


@test
def a_leader_that_sleeps_through_the_loss_of_its_majority_is_not_shown_as_one():
    with Cluster() as cluster:
        leader = cluster.leader()
        time.sleep(1)  # idle ranges fall asleep; one that is awake stands down by itself
        for node in cluster.nodes:
            if node is not leader:
                node.kill()
        within(cluster.cairn("status")[1], "3 ranges: 3 without a leader")


class Writer(threading.Thread):
    """Counts up in the rows of the table, one after the other, and notes what it was told."""

    def __init__(self, node):
        super().__init__(daemon=True)
        self.connection = node.connect(timeout_s=PATIENCE_S)
        self.done, self.failures, self.longest_s, self.ends = 0, [], 0.0, threading.Event()

    def run(self):
        while not self.ends.wait(0.005):
            began = time.monotonic()
            try:
                key = self.done * 7919 % ROWS + 1
                if self.connection.query(f"UPDATE t SET n = n + 1 WHERE id = {key}").tag != "UPDATE 1":
                    self.failures.append(f"row {key} was not found")
                self.done += 1
            except (pgwire.PgError, pgwire.Lost) as failure:
                self.failures.append(str(failure))
            self.longest_s = max(self.longest_s, time.monotonic() - began)

    def finish(self):
        self.ends.set()
        self.join()
        say(f"{self.done} updates meanwhile, the slowest in {self.longest_s:.2f} s")
        equal([], self.failures)
        equal(str(self.done), self.connection.query("SELECT sum(n) FROM t").value)


@soak("CLUSTER_ROWS")
def ranges_spread_over_nodes_that_join_and_heal_when_one_is_lost_for_good():
    with Cluster(flags=[f"--range-size={ROWS * 3 // 1000}K", "--dead-after=5s"]) as cluster:
        with cluster[1].connect(timeout_s=PATIENCE_S) as connection:
            connection.query("CREATE TABLE t (id INT PRIMARY KEY, v TEXT, n INT DEFAULT 0)")
            for first in range(1, ROWS + 1, 5000):
                connection.query(f"INSERT INTO t SELECT i, md5(i::text) FROM generate_series({first}, {min(first + 4999, ROWS)}) i")
        until("dozens of ranges", lambda: len(cluster.ranges()) >= 36, PATIENCE_S, 0.2)
        writer = Writer(cluster[2])
        writer.start()

        cluster.add()
        cluster.add()
        await_spread(cluster, "spread", [1, 2, 3, 4, 5])

        cluster[1].kill()
        shutil.rmtree(cluster[1].data)
        await_spread(cluster, "healed", [2, 3, 4, 5])
        writer.finish()
        equal({"3"}, {row["replicas"] for row in cluster.ranges()})
        expect_all_rows(cluster[5])

        code, text = cluster.cairn("node", "remove", "1")
        equal(0, code, text)
        equal([2, 3, 4, 5], list(nodes_of(cluster)[0]))
