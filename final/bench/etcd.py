"""Three Cairn nodes beside three members of etcd, both with their defaults and the same client: make bench-etcd."""
import argparse
import contextlib
import statistics
import subprocess
import sys
from dataclasses import dataclass

from cairntest import etcd_tools, processes

CLIENT = f"{processes.BUILD}/bench/etcd_bench"


@dataclass
class System:
    name: str
    ports: list[int]
    pids: list[int]

    def command(self, work: str, clients: int, connections: int, seconds: float) -> list[str]:
        """The leader's port comes first, so that a single client uses it."""
        leader = etcd_tools.leader_port(self.ports)
        ports = sorted(self.ports, key=lambda port: port != leader)
        return [CLIENT, work, *map(str, (clients, min(clients, connections), int(seconds * 1000), *ports))]

    def resident_mib(self) -> float:
        sizes = subprocess.check_output(["ps", "-o", "rss=", "-p", ",".join(map(str, self.pids))])
        return sum(map(int, sizes.split())) / 1024


def measure_watchers(system: System, watchers: int, connections: int) -> tuple[float, float]:
    """The memory in MiB before the watchers, and with them."""
    command = system.command("watch", watchers, connections, 1)
    before = system.resident_mib()
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as client:
        if not client.stdout or client.stdout.readline() != f"{watchers}\n":
            sys.exit(f"the watchers failed on {system.name}")
        return before, system.resident_mib()


def measure_calls(systems: list[System], work: str, clients: int, options: argparse.Namespace) -> None:
    def run(system: System) -> list[float]:
        command = system.command(work, clients, options.connections, options.seconds)
        return [float(word) for word in subprocess.check_output(command).split()]

    rounds = [[run(system) for system in systems] for _ in range(options.rounds)]
    medians = [[statistics.median(figure) for figure in zip(*runs)] for runs in zip(*rounds)]
    cells = [work, str(clients)] + [f"{rate:,.0f} | {p99:.2f}" for rate, _, p99 in medians]
    cells += [f"{medians[0][0] / rate:.2f} | {medians[0][2] / p99:.2f}" for rate, _, p99 in medians[1:]]
    print("| " + " | ".join(cells) + " |")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("--work", default="watch,get,put", help="workloads")
    parser.add_argument("--clients", default="1,64,256", help="numbers of concurrent calls")
    parser.add_argument("--connections", type=int, default=24, help="the most connections that the clients share")
    parser.add_argument("--watchers", type=int, default=10000, help="watch streams")
    parser.add_argument("--seconds", type=float, default=2.5, help="length of a round")
    parser.add_argument("--rounds", type=int, default=3, help="the median is reported")
    parser.add_argument("--alone", action="store_true", help="leave etcd out")
    options = parser.parse_args()
    works = options.work.split(",")
    with contextlib.ExitStack() as stack:
        cluster = stack.enter_context(processes.Cluster())
        systems = [System("Cairn", etcd_tools.ports_of(cluster), cluster.pids())]
        if not options.alone:
            members = stack.enter_context(etcd_tools.reference_etcd(3))
            systems.append(System("etcd", list(members), list(members.values())))
        if "watch" in works:  # first, while no other workload has used memory
            works.remove("watch")
            for system in systems:
                before, after = measure_watchers(system, options.watchers, options.connections)
                print(f"{system.name}: three nodes use {before:.0f} MiB idle, "
                      f"{after:.0f} MiB with {options.watchers:,} watchers")
        titles = ["call | clients"] + [f"{system.name} calls/s | p99 ms" for system in systems]
        titles += [] if options.alone else ["rate ratio | p99 ratio"]
        print("\n| " + " | ".join(titles) + " |\n" + "|---|---" * len(titles) + "|")
        for work in works:
            for clients in options.clients.split(","):
                measure_calls(systems, work, int(clients), options)


if __name__ == "__main__":
    main()
