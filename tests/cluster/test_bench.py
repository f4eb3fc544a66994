"""A short run of every benchmark in final/bench. Each one reads back what it wrote, and fails if that differs."""
import os
import re
import sys
from pathlib import Path

from cairntest.check import equal, slow, soak, within
from cairntest.ports import free_ports
from cairntest.processes import BUILD, ROOT, Cluster, run_program, temporary_directory

ONE_SECOND = "--seconds=1", "--write-seconds=1", "--warm-seconds=1"


def succeeds(*command):
    code, text = run_program(command, 300)
    equal(0, code, text)
    return text


def script(name, *flags):
    return succeeds(sys.executable, "-B", f"{ROOT}/final/bench/{name}", *flags)


@slow
def kv_bench_finds_the_leaders_and_reads_its_keys_back():
    with Cluster(flags=["--range-size=64K"]) as cluster:
        text = succeeds(f"{BUILD}/bench/kv_bench", cluster.port, 3, 8, 4, 1)
        puts, keys = map(int, re.search(r"(\d+) puts\n.* (\d+) keys read back", text).groups())
        assert puts / 2 < keys <= puts, text


@slow
def kv_bench_reports_no_rate_when_it_cannot_run():
    for connections, status, message in ((256, 2, "between 1 and 128"), (1, 1, "put of key")):
        code, text = run_program([f"{BUILD}/bench/kv_bench", free_ports(1), 1, connections, 1, 1])
        equal(status, code, text)
        within(text, message)
        assert "puts/s" not in text, text


@slow
def the_sql_and_sync_benchmarks_run():
    flags = [f"--build={BUILD}", f"--port={free_ports(1)}", "--nodes=1", "--rounds=1"]
    text = script("run", *flags, "--work=select,insert,tpcb,put", "--connections=2", "--seconds=1", "--scale=1")
    within(text, "syncs/s", "select", "insert", "tpcb", "put")
    within(script("run", *flags, "--scans=2000"), "one row in 20", "top 5")


@slow
def the_engine_benchmark_runs():
    directory = temporary_directory()
    text = script("engines.py", f"--bench={BUILD}/bench/engine_bench", f"--dir={directory}", f"--out={directory}",
                  "--keys=3000", "--settle=0")
    within(text, "mem", "lsm", "btree", "rocksdb")


@slow
def the_benchmark_of_the_grpc_api_runs():
    text = script("etcd.py", "--alone", "--clients=8", "--seconds=0.1", "--rounds=1", "--watchers=300")
    within(text, "with 300 watchers", "| put | 8 |", "| get | 8 |")


@slow
def the_gossip_benchmark_runs():
    within(succeeds(f"{BUILD}/bench/gossip_bench", 3), "| 3 | 0 % |", "| 3 | 30 % |")


@slow
def the_range_benchmarks_run():
    text = script("ranges.py", "--shrink=500", "--ranges=4", "--megabytes=1")
    within(text, "in two ranges", "death of all nodes", "all have leaders", "writes meanwhile",
           "into one range", "all but ten")


@slow
def the_schema_change_benchmark_runs():
    within(script("schema_change", "--rows=2000", "--changes=index"), "\nindex ")


@slow
def the_peer_and_scale_benchmarks_run():
    text = script("peers.py", "--alone", "--parts=queue", "--rounds=1", "--seconds=1", "--queue-seconds=2")
    within(text, "\njobs per second after 2 s  ")


@slow
def steady_rates_have_a_spread_and_the_dip_after_the_load():
    text = script("peers.py", "--alone", "--parts=pgbench", "--scale=1", "--rounds=2", *ONE_SECOND)
    within(text, "halves differ by", "% of the steady rate", "Mean of 2 rounds")
    equal(2, text.count("Cairn, 1 node: tpcb-like"), "the warm-up is not recorded")
    assert re.search(r"^tpcb-like, per second +[\d,]+ +\d+ %$", text, re.MULTILINE), text


@slow
def the_spread_tells_a_falling_rate_from_one_that_fluctuates():
    sys.path.append(f"{ROOT}/final/bench")
    import peers

    samples = peers.Samples({"one": {"falls": [120, 120, 80, 80], "fluctuates": [120, 80, 80, 120], "once": [5]},
                             "two": {"falls": [100, 100, 100, 100]}})
    equal({"falls": 0.4, "fluctuates": 0}, peers.spreads(samples, ["falls", "fluctuates", "once"]))


@slow
def the_capacity_benchmark_counts_the_work_of_each_node():
    text = script("peers.py", "--parts", "capacity", "--nodes", "1", "4", "--workloads", "read", "two-range",
                  "--scale=1", "--adapt-seconds=1", *ONE_SECOND)
    rows = {(name, int(nodes)): [float(cell.replace(",", "")) for cell in cells.split()]
            for name, nodes, cells in re.findall(r"^(read|two-range) +([14]) +(.*)", text, re.MULTILINE)}
    equal(4, len(rows), text)
    for (name, nodes), (_, frames, entries, _, *shares) in rows.items():
        equal(nodes, len(shares), text)
        assert abs(sum(shares) - 100) <= 2 and (frames > 0.5) == (nodes > 1), text
        assert entries < 0.5 if name == "read" else entries > 1.5, text


@slow
def tpcc_is_reported_as_not_run_without_its_checkout():
    code, text = run_program([sys.executable, "-B", f"{ROOT}/final/bench/peers.py", "--parts=tpcc"],
                             env=os.environ | {"TPCC_DIR": ""})
    equal(1, code, text)
    within(text, "tpcc: not run; it needs TPCC_DIR")


@slow
def simulated_nodes_saturate_at_the_given_cost():
    """Four nodes that spend 1 ms on each statement complete at most 4,000 a second."""
    text = succeeds(f"{BUILD}/bench/scale_bench", 4, 1000, 1000, 0)
    figures = {name: float(value) for name, value in (line.split("\t") for line in text.splitlines())}
    assert 3000 < figures["updates per second"] < 4200 and 75 < figures["mean CPU of the other nodes, %"] < 105, text


@slow
def the_simulator_gets_its_costs_from_the_published_capacity():
    sys.path.append(f"{ROOT}/final/bench")
    import capacity

    results = {}
    for nodes, read_us, write_us, frames in (1, 20, 50, 0), (3, 40, 150, 2), (9, 60, 230, 8):
        results[str(nodes)] = figures = {}
        for name, cpu_us, entries in ("read", read_us, 0), ("write", write_us, 1):
            costs = {"CPU, µs": cpu_us, "frames": frames, "log entries": entries, "syncs": 0.5}
            costs |= {f"share {rank}": 100 / nodes for rank in range(nodes)}
            figures |= {name: 1} | {f"{name}: {cost}": value for cost, value in costs.items()}
    page = f"<!-- bench: capacity -->\n{capacity.cost_table(results)}\n<!-- end of bench -->"
    equal((50, 22.5), capacity.simulator_costs_us(page))


@slow
def published_results_reach_the_page_the_chart_and_the_readme():
    sys.path.append(f"{ROOT}/final/bench")
    import peer_report as report
    import peers

    page, readme = (Path(ROOT, name).read_text() for name in (report.PAGE, report.README))
    equal(sorted(peers.PARTS), sorted(re.findall(r"<!-- bench: (.*) -->", page)))
    within(readme, report.summary(page))
    root = Path(temporary_directory())
    for folder in "diagrams", "final/docs":
        (root / folder).mkdir(parents=True)
    (root / report.PAGE).write_text(page)
    (root / report.README).write_text(readme)
    report.publish(root, "load", {"Cairn, 1 node": {"small total": 3, "200 MB, total": 30},
                                  "Cairn, 3 nodes: one": {"small total": 5, "200 MB, total": 50},
                                  "Cairn, 3 nodes: two": {"200 MB, total": 61.7},
                                  "PostgreSQL": {"small total": 2, "200 MB, total": 10}}, "A caption.")
    within((root / report.PAGE).read_text(), "| small total | 3 (0.67) | 5 (0.4) |  | 2 |", "A caption.")
    within((root / report.README).read_text(), "200 MB | 30 | 62 | PostgreSQL: 10 |")
    report.publish(root, "capacity", {"Cairn, 3 nodes": {"read": 20000}, "Cairn, 9 nodes": {"read": 50000}}, "")
    report.publish(root, "capacity-tpcc", {"Cairn, 3 nodes": {"TPC-C": 200}, "Cairn, 9 nodes": {"TPC-C": 300}}, "")
    within((root / report.README).read_text(), "9 nodes can serve 1.5 to 2.5 times as much as 3")
    equal(2, (root / "diagrams/bench-capacity.svg").read_text().count('height="15"'))
    rates = {"Cairn, 1 node": {"transactions per second": 300}, "PostgreSQL": {"transactions per second": 600}}
    report.publish(root, "tpcc", rates, "", [report.table(rates, {"transactions per second": 0.07})])
    within((root / report.PAGE).read_text(), "| transactions per second | 300 (0.5) | 600 | 7 % |")
    within((root / report.README).read_text(), "(TPC-C) | 300 |  | PostgreSQL: 600 |")


@slow
def the_backup_feed_and_catalog_benchmarks_run():
    alone = [] if os.environ.get("CLUSTER_BENCH") else ["--alone"]  # only `make soak` installs PostgreSQL's server
    within(script("backup.py", "--mb=1", *alone), "contents verified")
    within(script("feed.py", "--rate=100", "--seconds=1", "--rows=100"), "all delivered")
    within(script("catalog.py", "20"), "20 tables:")


@soak("CLUSTER_BENCH")
def the_tls_and_tracing_benchmarks_run():
    within(script("tls.py", "--seconds=1", "--rounds=1"), "| Cairn |", "| PostgreSQL |")
    within(script("tracing.py", "--seconds=1", "--rounds=1"), "| off |", "| all, stalled collector |")
