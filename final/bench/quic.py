"""TCP and QUIC under packet loss, while snapshots are sent: make bench-quic.

Two nodes hold a small table, so every commit needs the link from node 1 to node 2. One client updates it through
node 1, its leader, while node 1 sends snapshots of a large table over the same link.
"""
import argparse
import dataclasses
import datetime
import os
import platform
import re
import statistics
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from cairntest import lossy, pgwire
from cairntest.lossy import LossyCluster, LossyNode
from cairntest.processes import until
from cairntest.secure import run
from support.peer_servers import cpu_times_s

PAGE = "chapters/17-operations/src/quic/README.md"
SHARED, TCP, QUIC = "TCP, one connection", "TCP", "QUIC"
NO_NODE = 99  # a move from there only adds a replica
LOSSES = (0, 1, 5)
COMMIT_INTERVAL_S = 0.005
HEADER = ("| loss | transport | commits | median ms | p99 ms | worst ms | elections "
          "| snapshots | s each | CPU s each |\n" + "|---" * 10 + "|\n")


@dataclasses.dataclass
class Sample:
    """One row. It has only the commits that overlapped a snapshot."""
    commits_s: list[float] = dataclasses.field(default_factory=list)
    snapshots_s: list[float] = dataclasses.field(default_factory=list)
    cpu_s: float = 0
    elections: int = 0
    packets: int = 0
    lost: int = 0


def cpu_s(nodes: tuple[LossyNode, ...]) -> float:
    return sum(sum(cpu_times_s(node.process.pid)) for node in nodes if node.process)


class Experiment:
    def __init__(self, cluster: LossyCluster, megabytes: int) -> None:
        self.cluster, self.megabytes = cluster, megabytes
        self.sender, self.receiver = cluster[1], cluster.new_node().start().await_serving()
        self.control_port = 0
        with self.sender.connect() as setup:
            setup.query("CREATE TABLE small (id int PRIMARY KEY, n int)")
            setup.query("INSERT INTO small VALUES (1, 0)")
            setup.query("CREATE TABLE large (id int PRIMARY KEY, data text)")
            self.command("range", "split", "/102")
            self.small, self.large = (row["range"] for row in cluster.ranges()[-2:])
            for row in range(megabytes * 16):
                setup.query("INSERT INTO large VALUES ($1, $2)", row, os.urandom(32 * 1024).hex())
        self.command("range", "move", self.small, NO_NODE, 2)
        cluster.await_links()

    def command(self, *words: object) -> None:
        code, text = self.cluster.cairn(*words)
        if code != 0:
            sys.exit(f"cairn {words}: {text}")

    def try_move(self) -> bool:
        return self.cluster.cairn("range", "move", self.large, NO_NODE, 2, "--wait=300")[0] == 0

    def elections(self) -> int:
        return sum(int(node.metrics()["cairn_raft_leader_changes_total"]) for node in (self.sender, self.receiver))

    def logged_at(self, node: LossyNode, event: str, offset: int) -> float:
        """The time of the first such line about the large range, from this offset of the log."""
        line = re.search(rf"^(\S+) .* {event} node=\d+ group={self.large} ", node.log_text()[offset:], re.M)
        if line is None:
            sys.exit(f"node {node.number} has not logged '{event}':\n{node.log_tail()}")
        return datetime.datetime.fromisoformat(line[1].replace("Z", "+00:00")).timestamp()

    def send_snapshot(self, client: pgwire.Connection, transport: str, loss: int, sample: Sample) -> None:
        nodes = (self.sender, self.receiver)
        offsets = [len(node.log_text()) for node in nodes]
        rules, elections = self.restrict(transport), self.elections()
        installed = f"snapshot installed node=2 group={self.large} "
        commits, cpu = [], [(time.time(), cpu_s(nodes))]
        lossy.set_rules(*rules, "counter", "meta length > 1500 counter", lossy.lose(loss))
        with ThreadPoolExecutor() as pool:
            # The command loses packets too, and may fail although the snapshot arrives.
            move = pool.submit(until, "the snapshot is installed",
                               lambda: self.try_move() or installed in self.receiver.log_text()[offsets[1]:], 300)
            while not move.done():
                began = time.time()
                client.query("UPDATE small SET n = n + 1 WHERE id = 1")
                commits.append((began, time.time() - began))
                cpu.append((time.time(), cpu_s(nodes)))
                time.sleep(max(0, began + COMMIT_INTERVAL_S - time.time()))
            move.result()
        seen, oversized, lost = lossy.rule_counters()
        lossy.set_rules()
        cpu.append((time.time(), cpu_s(nodes)))
        start = self.logged_at(self.sender, "sending snapshot", offsets[0])
        end = self.logged_at(self.receiver, "snapshot installed", offsets[1])
        if seen["bytes"] < self.megabytes << 20 or oversized["packets"] > 0:
            sys.exit(f"the snapshot did not travel in packets of at most 1,500 bytes: {seen}, {oversized}")
        sample.commits_s += [took_s for began, took_s in commits if began <= end and began + took_s >= start]
        sample.cpu_s += min(used for at, used in cpu if at >= end) - max(used for at, used in cpu if at <= start)
        sample.snapshots_s.append(end - start)
        sample.elections += self.elections() - elections
        sample.packets += seen["packets"]
        sample.lost += lost["packets"]
        until("the move is complete", self.try_move)
        self.reset()

    def reset(self) -> None:
        """Node 1 leads both ranges, and node 2 has no replica of the large one."""
        for group in (self.small, self.large):
            until("node 1 leads", lambda: self.cluster.cairn("range", "transfer", group, 1, "--force")[0] == 0)
        self.command("range", "move", self.large, 2, 1)
        until("node 2 has deleted its replica", lambda: self.receiver.metrics()["cairn_raft_groups"] == 1)

    def measure(self, transport: str, loss: int, seconds: float) -> Sample:
        sample, end = Sample(), time.monotonic() + seconds
        with self.sender.connect(timeout_s=300) as client:
            while not sample.snapshots_s or time.monotonic() < end:
                self.send_snapshot(client, transport, loss, sample)
        if abs(100 * sample.lost / sample.packets - loss) > loss / 3:
            sys.exit(f"{sample.lost} of {sample.packets} packets were dropped, instead of {loss} %")
        return sample

    def tcp_connections(self) -> dict[int, int]:
        """The bytes sent on each connection to node 2, by source port."""
        text = run("ss", "-Htin", "state", "established", "dst", f"127.0.0.1:{self.receiver.port}")
        return {int(port): int(sent) for port, sent in re.findall(r"1:(\d+) .*\n.* bytes_acked:(\d+)", text)}

    def restrict(self, transport: str) -> list[str]:
        """Returns the rules that leave the snapshot no other way. Without a data connection, it takes the other one."""
        if transport == TCP:
            return []
        if transport == SHARED and self.control_port not in self.tcp_connections():
            sent = self.tcp_connections()  # the data connection has carried the earlier snapshots
            self.control_port = sorted(sent, key=lambda port: sent[port])[-2]
        rules = [f"tcp dport {self.receiver.port} tcp sport != {self.control_port} reject with tcp reset"]
        lossy.set_rules(*rules)
        until("other connections break", lambda: set(self.tcp_connections()) <= {self.control_port}, every_s=0.1)
        return rules


def format_row(loss: int, transport: str, sample: Sample) -> str:
    commits_ms = sorted(1000 * took_s for took_s in sample.commits_s)
    quantiles = " | ".join(f"{commits_ms[round(q * (len(commits_ms) - 1))]:,.1f}" for q in (0.5, 0.99, 1))
    count = len(sample.snapshots_s)
    return (f"| {loss} % | {transport} | {len(commits_ms):,} | {quantiles} | {sample.elections} | {count} "
            f"| {statistics.median(sample.snapshots_s):.2f} | {sample.cpu_s / count:.2f} |\n")


def publish(table: str) -> None:
    with open(PAGE, encoding="utf-8") as file:
        before, _, after = re.split(r"(?s)(?<=<!-- measured -->\n)(.*)(?=<!-- end of measured -->)", file.read())
    with open(PAGE, "w", encoding="utf-8") as file:
        file.write(f"{before}\n{table}\n{after}")


def main() -> None:
    lossy.enter_namespace()
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("--mb", type=int, default=16, help="size of the snapshot in MiB, at most 60")
    parser.add_argument("--seconds", type=float, default=12, help="snapshots are repeated for so long in each row")
    parser.add_argument("--publish", action="store_true", help=f"write the table into {PAGE}")
    options = parser.parse_args()
    rows = {}
    for transport, names in (("tcp", (TCP, SHARED)), ("quic", (QUIC,))):
        with LossyCluster(1, transport, ("--leaders-apart", "--placed-by-hand")) as cluster:
            experiment = Experiment(cluster, options.mb)
            for name in names:
                for loss in LOSSES:
                    rows[loss, name] = format_row(loss, name, experiment.measure(name, loss, options.seconds))
                    print(rows[loss, name], end="", file=sys.stderr)
    table = HEADER + "".join(rows[loss, name] for loss in LOSSES for name in (SHARED, TCP, QUIC))
    with open("/proc/sys/net/ipv4/tcp_congestion_control") as file:
        table += (f"\nSnapshots of {options.mb} MiB; {os.cpu_count()} cores, Linux {platform.release().split('-')[0]}, "
                  f"TCP with `{file.read().strip()}` congestion control; load average {os.getloadavg()[0]:.1f}.\n")
    print(table)
    if options.publish:
        publish(table)


if __name__ == "__main__":
    main()
