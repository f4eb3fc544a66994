"""The servers that peers.py compares. Each starts empty on 127.0.0.1 and syncs every commit."""
import contextlib
import re
import shutil
import subprocess
import sys
from dataclasses import dataclass, field
from pathlib import Path
from typing import Iterator

from cairntest import etcd_tools, processes
from cairntest.ports import free_ports
from cairntest.postgres import Postgres
from peer_report import BASELINE, ONE_NODE, THREE_NODES

BUILD: str = processes.BUILD
CACHE_MIB = 1024
LEADERS_NODE, ANOTHER_NODE = f"{THREE_NODES}: leaders' node", f"{THREE_NODES}: another node"
ENV = {name: value for name, value in etcd_tools.ENV.items() if not name.startswith(("PG", "REDIS"))}
ENV |= {"LC_ALL": "C", "PGOPTIONS": r"-c default_transaction_isolation=read\ committed"}


def call(*command: object, stdin: str = "") -> str:
    """Returns the output of a program. Its failure ends the benchmark."""
    status, text = processes.run_program(command, 3600, env=ENV, stdin=None, input=stdin.encode())
    if status != 0:
        sys.exit(f"bench: {' '.join(map(str, command))} exited with status {status}\n{text[-2000:]}")
    return str(text)


def number(pattern: str, text: str) -> float:
    found = re.search(pattern, text, re.MULTILINE)
    if not found:
        sys.exit(f"bench: no match for {pattern} in:\n{text}")
    return float(found[1])


@dataclass
class Samples:
    """What the rounds of one part have measured."""
    values: dict[str, dict[str, list[float]]] = field(default_factory=dict)  # by column, then by measure
    rounds: int = 0  # that are complete
    last_round_s: float = 0
    disturbed: int = 0  # measurements during which a leader left the leaders' node

    def add(self, column: str, figures: dict[str, float]) -> None:
        for measure, value in figures.items():
            print(f"  {column}: {measure}: {value:,.2f}", flush=True)
            if value <= 0:
                sys.exit("bench: no work was measured")
            self.values.setdefault(column, {}).setdefault(measure, []).append(value)


def leaders(cluster: processes.Cluster) -> dict[str, str]:
    """The node that leads the clock and each range, by ID; "-" during an election."""
    ranges = processes.until("a list of the ranges", cluster.ranges)
    return {"clock": str(cluster.clock_leader().number)} | {row["range"]: row["leader"] for row in ranges}


def gather_leaders(cluster: processes.Cluster) -> int:
    """Returns the node that leads the clock and all ranges. The transfers save waiting for the cluster to make them."""
    def gathered() -> int:
        found = leaders(cluster)
        strays = [group for group, node in found.items() if node != found["clock"]]
        for group in strays:
            cluster.cairn("range", "transfer", group, found["clock"])
        return 0 if strays else int(found["clock"])
    return int(processes.until("the leaders are on one node", gathered))


@dataclass
class Server:
    column: str  # where its figures go
    ports: list[int]  # SQL clients use the first
    pids: list[int]
    cluster: processes.Cluster = None
    samples: Samples = field(default_factory=Samples)

    def record(self, measure: str, value: float) -> None:
        self.samples.add(self.column, {measure: value})

    def each_node(self, *columns: str) -> Iterator["Server"]:
        """The server itself; or, of three Cairn nodes, the leaders' node and then another one, or only those named.

        The leaders are located before and after the caller uses each node.
        """
        if self.column != THREE_NODES:
            yield self
            return
        for column in columns or (LEADERS_NODE, ANOTHER_NODE):
            leader = gather_leaders(self.cluster)
            node = self.cluster[leader if column == LEADERS_NODE else leader % 3 + 1]
            yield Server(column, [node.port], self.pids, samples=self.samples)
            moved = {group: now for group, now in leaders(self.cluster).items() if now not in ("-", str(leader))}
            if moved:
                print(f"  leaders have left node {leader}: {moved}", flush=True)
                self.samples.disturbed += 1

    def each_node_for_writes(self) -> Iterator["Server"]:
        """Write workloads are long, so only the first round repeats them on another node."""
        return self.each_node(LEADERS_NODE) if self.samples.rounds else self.each_node()

    def client(self, program: str, *flags: object, stdin: str = "") -> str:
        return call(program, "-h", "127.0.0.1", "-p", self.ports[0], "-U", "cairn", *flags, "cairn", stdin=stdin)

    def sql(self, script: str) -> str:
        return self.client("psql", "-qAtX", "-v", "ON_ERROR_STOP=1", stdin=script).strip()

    def expect(self, query: str, expected: object) -> None:
        found = self.sql(query)
        if found != str(expected):
            sys.exit(f"bench: {query}: expected {expected}, found {found}")

    def memory_mib(self) -> float:
        """The proportional set size of the servers and their children, which counts shared pages once."""
        total_kib = 0.0
        for pid in self.pids:
            for process in [str(pid), *Path(f"/proc/{pid}/task/{pid}/children").read_text().split()]:
                with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # a backend has exited
                    total_kib += number(r"^Pss: +(\d+)", Path(f"/proc/{process}/smaps_rollup").read_text())
        return total_kib / 1024


@contextlib.contextmanager
def cairn(nodes: int) -> Iterator[Server]:
    with processes.Cluster(nodes, [f"--cache={CACHE_MIB}M"]) as cluster:
        yield Server(ONE_NODE if nodes == 1 else THREE_NODES, etcd_tools.ports_of(cluster), cluster.pids(), cluster)
    shutil.rmtree(cluster.directory)


@contextlib.contextmanager
def postgres(*settings: str) -> Iterator[Server]:
    with Postgres("fsync=on", f"shared_buffers={CACHE_MIB}MB", "max_wal_size=4GB", *settings) as started:
        server = Server(BASELINE, [started.port], [started.process.pid])
        server.expect("SHOW fsync", "on")
        directory = server.sql("SHOW data_directory")
        yield server
    shutil.rmtree(directory)


@contextlib.contextmanager
def etcd() -> Iterator[Server]:
    with etcd_tools.reference_etcd(3) as members:
        yield Server("etcd, 3 nodes", list(members), list(members.values()))


@contextlib.contextmanager
def redis() -> Iterator[Server]:
    port = free_ports(1)
    process = processes.spawn(["redis-server", "--bind", "127.0.0.1", "--port", str(port), "--save", "",
                               "--dir", processes.temporary_directory(), "--appendonly", "yes",
                               "--appendfsync", "always"], stdout=subprocess.DEVNULL)
    try:
        processes.until("Redis serves", lambda: "PONG" in processes.run_program(["redis-cli", "-p", port, "ping"])[1])
        yield Server("Redis", [port], [process.pid])
    finally:
        process.kill()
        process.wait()
