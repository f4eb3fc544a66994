"""The servers that the benchmarks compare. Each starts empty on 127.0.0.1 and syncs every commit."""
from __future__ import annotations

import contextlib
import os
import re
import shutil
import subprocess
import sys
import time
import urllib.request
from collections import Counter
from dataclasses import dataclass, field
from pathlib import Path
from typing import Iterator

from cairntest import etcd_tools, processes
from cairntest.ports import free_ports
from cairntest.postgres import Postgres, program
from ranges import first_number
from support.peer_report import BASELINE, ETCD, ONE_NODE, THREE_NODES

BUILD: str = processes.BUILD
CACHE_MIB, NODES_MAX = 1024, 15
IDLE_CORES, IDLE_SAMPLE_S, SETTLE_LIMIT_S = 0.05, 0.5, 600
POSTGRES_SETTINGS = "fsync=on", f"shared_buffers={CACHE_MIB}MB", "max_wal_size=4GB"
TICKS_PER_S = os.sysconf("SC_CLK_TCK")
RANGE_CHANGES = "raft_leader_changes", "placer_moves", "placer_merges"  # a split makes a new leader
ENV = {name: value for name, value in etcd_tools.ENV.items() if not name.startswith(("PG", "REDIS"))}
ENV |= {"LC_ALL": "C", "PGOPTIONS": r"-c default_transaction_isolation=read\ committed"}
SERIALIZABLE = ENV | {"PGOPTIONS": "-c default_transaction_isolation=serializable"}


def call(*command: object, stdin: str = "", directory: str | None = None, env: dict[str, str] = ENV) -> str:
    """Returns the output of a program. Its failure ends the benchmark."""
    status, text = processes.run_program(command, 3600, env=env, stdin=None, input=stdin.encode(), cwd=directory)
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
    series: dict[str, str] = field(default_factory=dict)  # by column: the rate in each second, for a chart
    rounds: int = 0  # that are complete
    last_round_s: float = 0
    disturbed: int = 0  # measurements during which a leader moved to another node
    unsettled: int = 0  # measurements of capacity during which ranges were still split or moved

    def add(self, column: str, figures: dict[str, float]) -> None:
        for measure, value in figures.items():
            print(f"  {column}: {measure}: {value:,.2f}", flush=True)
            if value <= 0 and "%" not in measure:
                sys.exit("bench: no work was measured")
        self.keep(column, figures)

    def keep(self, column: str, figures: dict[str, float]) -> None:
        for measure, value in figures.items():
            self.values.setdefault(column, {}).setdefault(measure, []).append(value)


def family(pid: int) -> list[str]:
    return [str(pid), *Path(f"/proc/{pid}/task/{pid}/children").read_text().split()]


def cpu_s(pid: int) -> float:
    """The CPU time of the living threads of a process and its children."""
    total_ns = 0
    for process in family(pid):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # a backend has exited
            total_ns += sum(map(first_number, Path(f"/proc/{process}/task").glob("*/schedstat")))
    return total_ns / 1e9


def cpu_times_s(pid: int) -> tuple[float, float]:
    """The user and system time of a process and its children, also those that have ended. Its unit is 10 ms."""
    while True:
        members = family(pid)
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            fields = [Path(f"/proc/{each}/stat").read_text().rpartition(")")[2].split()[11:15] for each in members]
            if family(pid) == members:  # else the time of a child may have moved to its parent meanwhile
                user, system, children_user, children_system = (sum(map(int, ticks)) for ticks in zip(*fields))
                return (user + children_user) / TICKS_PER_S, (system + children_system) / TICKS_PER_S


def peak_mib(pid: int) -> float:
    """0 if the process has ended, or the system has no /proc."""
    try:
        found = re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{pid}/status").read_text())
    except OSError:
        return 0
    return int(found[1]) / 1024 if found else 0


def metrics(port: int) -> dict[str, int]:
    """A node's metrics that have no labels, without the prefix cairn_."""
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(f"http://127.0.0.1:{port}/metrics") as page:
        return {name: int(value) for name, value in re.findall(r"(?m)^cairn_(\w+) (\d+)$", page.read().decode())}


def cairn_column(nodes: int) -> str:
    return ONE_NODE if nodes == 1 else f"Cairn, {nodes} nodes"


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

    @property
    def port(self) -> int:
        return self.ports[0]

    def record(self, measure: str, value: float) -> None:
        self.samples.add(self.column, {measure: value})

    @contextlib.contextmanager
    def one_node(self, leads: bool = False) -> Iterator["Server"]:
        """The server itself; or, of three Cairn nodes, one that leads nothing, or with `leads` the one that leads all.

        The leaders are located before and after the caller uses the node.
        """
        if self.column != THREE_NODES:
            yield self
            return
        leader = gather_leaders(self.cluster)
        node = self.cluster[leader if leads else leader % 3 + 1]
        yield Server(self.column, [node.port], self.pids, samples=self.samples)
        moved = {group: now for group, now in leaders(self.cluster).items() if now not in ("-", str(leader))}
        if moved:
            print(f"  leaders have left node {leader}: {moved}", flush=True)
            self.samples.disturbed += 1

    def client(self, program: str, *flags: object, stdin: str = "", env: dict[str, str] = ENV) -> str:
        return call(program, "-h", "127.0.0.1", "-p", self.ports[0], "-U", "cairn", *flags, "cairn", stdin=stdin,
                    env=env)

    def sysbench(self, *words: str, directory: str | None = None) -> str:
        return call("sysbench", "--db-driver=pgsql", "--pgsql-host=127.0.0.1", f"--pgsql-port={self.ports[0]}",
                    "--pgsql-user=cairn", "--pgsql-db=cairn", *words, directory=directory)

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
            for process in family(pid):
                with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # a backend has exited
                    total_kib += number(r"^Pss: +(\d+)", Path(f"/proc/{process}/smaps_rollup").read_text())
        return total_kib / 1024

    def grow(self, nodes: int) -> None:
        """Adds nodes until there are so many. To load one node first is much cheaper than to load while ranges move."""
        self.settle()
        for _ in range(len(self.ports), nodes):
            self.cluster.add()
        self.column, self.ports, self.pids = cairn_column(nodes), etcd_tools.ports_of(self.cluster), self.cluster.pids()
        self.await_placement()

    def cpu_s(self) -> list[float]:
        return list(map(cpu_s, self.pids))

    def cpu_times_s(self) -> list[tuple[float, float]]:
        return list(map(cpu_times_s, self.pids))

    def counters(self) -> Counter[str]:
        """Cairn's counters, summed over the nodes. The key of cairn_wal_syncs_total is wal_syncs."""
        totals: Counter[str] = Counter()
        for port in self.ports if self.cluster else []:
            totals.update({name.removesuffix("_total"): value
                           for name, value in metrics(port).items() if name.endswith("_total")})
        return totals

    def range_changes(self) -> int:
        counters = self.counters()
        return sum(counters[name] for name in RANGE_CHANGES)

    def await_idle(self) -> None:
        """Returns when no server is busy with background work, such as a compaction."""
        def is_idle() -> bool:
            before = self.cpu_s()
            time.sleep(IDLE_SAMPLE_S)
            return all(abs(now - then) < IDLE_CORES * IDLE_SAMPLE_S for now, then in zip(self.cpu_s(), before))
        processes.until(f"{self.column} is idle", is_idle, SETTLE_LIMIT_S)

    def await_placement(self) -> None:
        """Returns when the servers are idle, and no range is being split or moved."""
        def is_settled() -> bool:
            placed = not self.cluster or self.cluster.cairn("cluster", "wait", deadline_s=SETTLE_LIMIT_S)[0] == 0
            changes = self.range_changes()
            self.await_idle()
            return placed and self.range_changes() == changes
        processes.until(f"{self.column} has settled", is_settled, SETTLE_LIMIT_S)

    def settle(self) -> None:
        """Ends the effects of a load. Maintenance that would otherwise start during a measurement is done now."""
        self.sql("VACUUM ANALYZE; CHECKPOINT" if self.column == BASELINE else "ANALYZE")
        self.await_placement()


@contextlib.contextmanager
def cairn(nodes: int, *flags: str) -> Iterator[Server]:
    with processes.Cluster(nodes, [f"--cache={CACHE_MIB}M", *flags], room=NODES_MAX - nodes) as cluster:
        yield Server(cairn_column(nodes), etcd_tools.ports_of(cluster), cluster.pids(), cluster)
    shutil.rmtree(cluster.directory)


@contextlib.contextmanager
def postgres(*settings: str) -> Iterator[Server]:
    with Postgres(*POSTGRES_SETTINGS, *settings) as started:
        server = Server(BASELINE, [started.port], [started.process.pid])
        server.expect("SHOW fsync", "on")
        directory = server.sql("SHOW data_directory")
        yield server
    shutil.rmtree(directory)


@contextlib.contextmanager
def standby(primary: Server, *settings: str) -> Iterator[int]:
    """Yields its process ID."""
    directory = processes.temporary_directory()
    call(program("pg_basebackup"), "-h", "127.0.0.1", "-p", primary.port, "-U", "cairn", "-D", directory,
         "--write-recovery-conf", "--checkpoint=fast")
    if os.geteuid() == 0:
        call("chown", "-R", "postgres", directory)
    with Postgres(*POSTGRES_SETTINGS, *settings, directory=directory) as started:
        yield started.process.pid
    shutil.rmtree(directory)


@contextlib.contextmanager
def replicated_postgres(*settings: str) -> Iterator[Server]:
    """A primary and two standbys. As in a cluster of three nodes, a commit waits until two servers have synced it."""
    with postgres(*settings) as server, standby(server, *settings) as first, standby(server, *settings) as second:
        server.pids += [first, second]
        server.sql("ALTER SYSTEM SET synchronous_standby_names = 'ANY 1 (*)'; SELECT pg_reload_conf()")
        synchronous = "SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum'"
        processes.until("both standbys are synchronous", lambda: server.sql(synchronous) == "2")
        yield server
        server.expect(synchronous, 2)


@contextlib.contextmanager
def etcd() -> Iterator[Server]:
    with etcd_tools.reference_etcd(3) as members:
        yield Server(ETCD, list(members), list(members.values()))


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
