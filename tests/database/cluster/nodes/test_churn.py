"""Nodes die, freeze, join, are drained, are removed and lose their disks, while clients write through all of them.

What is checked: every acknowledged row is there, none is there twice, transactions are whole, no read is stale, and
in the end every range has its replicas again. What is measured: the time without a successful write in each event.
Events do not wait for repairs: a node that fails just after a disk was lost may cost some ranges their majority, and
then the pause lasts as long as its absence. The report names these ranges, and counts such second failures apart.
The clients and their books are those of test_failover.py.

CLUSTER_CHURN_S   for how many seconds; without it there is no such test, for it belongs to `make soak`
CLUSTER_SEED      repeats the choice of events, though not their timing
"""
import collections
import os
import random
import shutil
import signal
import statistics
import time

from cairntest import pgwire
from cairntest.check import equal, say, soak, within
from cairntest.processes import CAIRN, SLOW, Cluster, Node, run_program, until
from helpers.dashboard import await_document
from helpers.failover import Campaign, Counter, Reader, Writer, longest_pause
from helpers.nodes import nodes_of

DURATION_S = int(os.environ.get("CLUSTER_CHURN_S", "0"))
SEED = int(os.environ.get("CLUSTER_SEED", random.randrange(10 ** 6)))
NODES_MIN, NODES_MAX = 4, 6
WRITERS = 6
THINK_S = 0.05  # between two steps of a client
DEAD_AFTER_S = 5
PATIENCE_S = 120 * SLOW
SECOND_FAILURE = "second failures, which cost a range its majority"


class Member(Node):
    def connect(self, **settings):
        """Who finds a node frozen tries another."""
        try:
            return super().connect(connect_timeout_s=SLOW, **settings)
        except pgwire.Late as problem:
            raise pgwire.Lost(problem) from None


def voters_seen_by(node):
    """Of every range and of the clock, by its id, as of now."""
    asked_ms = int(time.time() * 1000)
    groups = await_document(node, "a new picture", lambda d: d.get("time_ms", 0) >= asked_ms)["ranges"]
    return {one["id"]: {r["node"] for r in one["replicas"] if not r.get("learner")} for one in groups}


class Fleet(Cluster):
    """A cluster whose `nodes` are its members of the moment. Their ids rise; their ports are used again."""

    def __init__(self):
        super().__init__(flags=["--range-size=32K", f"--dead-after={DEAD_AFTER_S}s"], room=NODES_MAX - 3)
        self.nodes = [Member(self, node.number, node.data) for node in self.nodes]
        self.last_id = len(self.nodes)

    def cairn(self, *words, deadline_s=PATIENCE_S):
        return run_program([CAIRN, *words, f"--port={self.port}", f"--nodes={NODES_MAX}"], deadline_s)

    def order(self, *words):
        """An order that found the first range without a leader is given again."""
        said = []

        def obeyed():
            code, text = self.cairn("node", *map(str, words))
            said.append(text)
            return code == 0
        try:
            until(f"cairn node {words[0]} {words[1]}", obeyed, PATIENCE_S, 0.5)
        finally:
            for text in sorted(set(said[:-1])):
                say(f"  {text.strip()}")

    def add(self):
        self.last_id += 1
        node = Member(self, self.last_id, os.path.join(self.directory, f"n{self.last_id}"))
        node.port = min(set(range(self.port, self.port + NODES_MAX)) - {other.port for other in self.nodes})
        node.joins = True
        self.nodes.append(node)
        return node.start().await_serving(PATIENCE_S)

    def is_whole(self):
        """Every range has a leader and three replicas (the first five, on five nodes), all on nodes that are up."""
        nodes, ranges = nodes_of(self)
        if not ranges or not {node.number for node in self.nodes} <= set(nodes):
            return False
        held = sum(nodes[node.number]["replicas"] for node in self.nodes)
        return (held == 3 * ranges + (2 if len(self.nodes) >= 5 else 0) and
                all(len(voters) >= 3 and voters <= {node.number for node in self.nodes}
                    for voters in voters_seen_by(self.nodes[0]).values()))

    def ranges_that_need(self, node):
        """The ids of those that have no majority without it, because another of their voters is lost."""
        others = {other.number for other in self.nodes if other is not node}
        return [number for number, voters in voters_seen_by(node).items() if 2 * len(voters & others) <= len(voters)]

    def await_whole(self):
        until("every range has its replicas", self.is_whole, PATIENCE_S, 0.5)


def wandering(kind):
    """A client of that kind that takes its time, and now and then goes to another node."""
    class Wanderer(kind):
        def connect(self):
            self.books.stopping.wait(THINK_S)
            if self.connection is not None and self.random.random() < 0.05:
                self.connection.close()
            super().connect()
    return Wanderer


class Churn(Campaign):
    def __init__(self, fleet):
        super().__init__(fleet)
        self.random = random.Random(SEED)
        self.writers = [wandering(Writer)(self.books, fleet[1], 1 + k) for k in range(WRITERS)]
        self.clients = self.writers + [wandering(Reader)(self.books, fleet[1], 0),
                                       wandering(Counter)(self.books, fleet.nodes)]
        for number, client in enumerate(self.clients, 1):
            client.name, client.nodes = f"client {number}", fleet.nodes
        self.pauses = collections.defaultdict(list)  # name of an event: the longest pause in each
        self.stranded = []  # the ranges that the event of this round leaves without a majority

    # ---- events: some end before --dead-after and some after it; none waits for the moves that it causes ----

    def absence_s(self):
        return self.random.uniform(0, 2) if self.random.random() < 0.6 else self.random.uniform(1, 2) * DEAD_AFTER_S

    def kill(self, node):
        self.stranded = self.cluster.ranges_that_need(node)
        node.kill()
        time.sleep(self.absence_s())
        node.start().await_serving(PATIENCE_S)

    def freeze(self, node):
        self.stranded = self.cluster.ranges_that_need(node)
        node.process.send_signal(signal.SIGSTOP)
        time.sleep(self.absence_s())
        node.process.send_signal(signal.SIGCONT)

    def join(self, _node):
        self.cluster.add()

    def drain(self, node):
        self.cluster.order("drain", node.number, "--client-wait=0")
        self.stranded = self.cluster.ranges_that_need(node)
        node.process.terminate()
        equal(0, node.await_end(), f"the exit status of node {node.number}")
        node.start().await_serving(PATIENCE_S)
        self.cluster.order("resume", node.number)

    def remove(self, node):
        self.cluster.order("remove", node.number, "--client-wait=0")
        node.await_end()
        within(node.log_tail(), "was removed from the cluster")
        self.cluster.nodes.remove(node)

    def lose_disk(self, node):
        """The machine comes back empty, at its old address. Only one loss at a time is promised to be harmless."""
        self.cluster.await_whole()
        node.kill()
        shutil.rmtree(node.data)
        self.cluster.nodes.remove(node)
        self.cluster.add()

    def choose_event(self):
        count = len(self.cluster.nodes)
        if count < NODES_MIN:
            return self.join
        weights = {self.kill: 4, self.freeze: 3, self.drain: 2, self.lose_disk: 2,
                   self.join: 2 * (count < NODES_MAX), self.remove: 2 * (count > NODES_MIN)}
        return self.random.choices(list(weights), list(weights.values()))[0]

    def round(self, number):
        event, node = self.choose_event(), self.random.choice(self.cluster.nodes)
        began, self.stranded = time.monotonic(), []
        event(node)
        end = self.await_progress(self.clients)
        with self.books.lock:
            pause = longest_pause(self.books.acks, began, end)
        self.pauses[SECOND_FAILURE if self.stranded else event.__name__].append(pause)
        say(f"round {number}: {event.__name__} {self.cluster.last_id if event == self.join else node.number}, "
            f"{end - began:.1f} s, {pause * 1000:.0f} ms without a write" +
            (f"; a second failure: no majority in the ranges {self.stranded}" if self.stranded else ""))
        time.sleep(self.random.uniform(0, 2))
        for member in self.cluster.nodes:
            assert member.running, f"node {member.number} has ended:\n{member.log_tail()}"

    def tell_pauses(self):
        everything = [pause for pauses in self.pauses.values() for pause in pauses]
        single = [pause for name, pauses in self.pauses.items() if name != SECOND_FAILURE for pause in pauses]
        for name, pauses in (*sorted(self.pauses.items()), ("all but second failures", single), ("all events", everything)):
            pauses = sorted(pauses)
            say(f"without a write, {name} ({len(pauses)}): median {statistics.median(pauses) * 1000:.0f} ms, "
                f"p99 {pauses[len(pauses) * 99 // 100] * 1000:.0f} ms, worst {pauses[-1] * 1000:.0f} ms")


@soak("CLUSTER_CHURN_S")
def nothing_acknowledged_is_lost_while_nodes_come_and_go():
    say(f"CLUSTER_SEED={SEED}")
    with Fleet() as fleet:
        for node in fleet.nodes:
            node.joins = True  # as every restart may
        churn = Churn(fleet)
        churn.start()
        end, number = time.monotonic() + DURATION_S, 0
        while time.monotonic() < end:
            number += 1
            churn.round(number)
        churn.stop()
        assert not churn.books.problems, "\n".join(churn.books.problems[:10])
        fleet.await_whole()
        say(f"{len(fleet.ranges())} ranges on the nodes {[node.number for node in fleet.nodes]}")
        churn.check_rows()
        fleet.kill_all()
        fleet.start().await_whole()
        churn.check_rows()
        churn.tell_pauses()
