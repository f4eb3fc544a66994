"""A short run of every benchmark in final/bench. Each one reads back what it wrote, and fails if that differs."""
import os
import re
import sys
from pathlib import Path

from cairntest.check import equal, slow, soak, test, within
from cairntest.ports import free_ports
from cairntest.processes import BUILD, ROOT, Cluster, run_program, temporary_directory
from helpers import commit_loads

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
def the_job_queue_benchmark_runs():
    text = script("peers.py", "--alone", "--parts=queue", "--rounds=1", "--seconds=1", "--queue-seconds=2")
    within(text, "\njobs per second after 2 s  ")


@slow
def pgbench_reports_rates_cpu_time_retries_and_latencies():
    text = script("peers.py", "--alone", "--parts=pgbench", "--scale=1", "--rounds=2", *ONE_SECOND)
    within(text, "rounds differ by", "Median of 2 rounds")
    equal(2, text.count("Cairn, 1 node: tpcb-like, per second"), "the warm-up is not recorded")
    figures = {name: float(value.replace(",", ""))
               for name, value in re.findall(r"^(\w[^:\n]*?)  +([\d,.]+)(?: +\d+ %)?$", text, re.MULTILINE)}
    assert 0 < figures["select-only, CPU µs"] < figures["tpcb-like, CPU µs"], text
    assert 0 < figures["commit, median ms"] <= figures["commit, 99th percentile ms"], text
    assert figures["serializable, per second"] > 0 and "serializable, % retried" in figures, text


@slow
def the_comparison_with_standbys_checks_its_work():
    alone = [] if os.environ.get("CLUSTER_BENCH") else ["--alone"]  # only `make soak` installs PostgreSQL's server
    text = script("peers.py", "--parts=replicated", "--scale=1", "--rounds=1", "--print", *alone, *ONE_SECOND)
    within(text, "\ninserts per second, 32 clients", "\nDELETE of 20,000 rows")


@slow
def the_sustained_benchmark_runs_and_counts_a_stalled_second():
    sys.path.append(f"{ROOT}/final/bench")
    import sustained

    equal([2, 0, 1], sustained.per_second([0, 0.9, 2.5, 3.1], 3))
    text = script("peers.py", "--alone", "--parts", "sustained", "load-sizes", "--scale=1", "--sustained-seconds=2")
    within(text, "\nworst second", "\n10 MB, peak memory")


@slow
def a_figure_repeats_if_most_rounds_are_near_their_median():
    sys.path.append(f"{ROOT}/final/bench")
    import peers

    equal([100, "80 to 120", 5, 0],
          list(map(peers.repeating_median, [[100, 90, 200], [80, 100, 120], [5], [0, 0, 1]])))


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
def the_scale_out_benchmark_slows_its_nodes_and_finds_all_updates():
    text = script("peers.py", "--parts", "scale-out", "--nodes", "1", "3", "--rounds=1", *ONE_SECOND)
    for name in "reads", "writes":
        assert re.search(rf"^{name} per second +[\d,]+ +[\d,]+$", text, re.MULTILINE), text


@slow
def tpcc_is_reported_as_not_run_without_its_checkout():
    code, text = run_program([sys.executable, "-B", f"{ROOT}/final/bench/peers.py", "--parts=tpcc"],
                             env=os.environ | {"TPCC_DIR": ""})
    equal(1, code, text)
    within(text, "tpcc: not run; it needs TPCC_DIR")


@slow
def the_model_keeps_nodes_busy_for_the_price_of_their_work():
    sys.path.append(f"{ROOT}/final/bench")
    from support.model_simulation import Prices, simulate

    program = os.path.relpath(f"{BUILD}/bench/model_bench", ROOT)
    code, text = run_program([os.environ.get("MAKE", "make"), "-C", ROOT, program], 1800)
    equal(0, code, text)
    found = simulate(1, 1, ["read", "scan", "star-join"], 20000, Prices(0, 10, 50000, 0))
    assert 9500 < found["read"].per_second <= 10100, f"a read receives and sends, for 50 µs each: {found}"
    assert 1.5 < found["scan"].cpu_us[0] * found["scan"].per_second / 1e6 < 3, f"two threads and a loop scan: {found}"
    write = simulate(3, 1, ["write"], 20000, Prices(5, 1, 5000, 100000))["write"]
    assert all(0.8 < used_us * write.per_second / 1e6 < 1.05 for used_us in write.cpu_us), write
    assert 0.9 < write.log_entries < 1.1 and write.frames > 1, write


@test
def the_published_figures_are_those_recorded():
    sys.path.append(f"{ROOT}/final/bench")
    import publish
    from support import recorded

    for path, text in publish.files(recorded.load(), Path(ROOT)).items():
        assert Path(ROOT, path).read_text() == text, f"{path} is stale; run tests/support/python final/bench/publish.py"
    machines = {recorded.load()[part]["machine"] for part in publish.TABLES}
    equal(1, len(machines), f"machines on one page: {machines}")
    builds = {recorded.load()[part]["build"] for part in publish.TABLES}
    equal(1, len(builds), f"builds on one page: {builds}")


@test
def only_figures_that_were_measured_and_repeat_are_published():
    sys.path.append(f"{ROOT}/final/bench")
    import publish

    def part(ours, theirs, other="PostgreSQL"):
        return {"method": "One round.", "machine": "2 cores", "figures": {"Cairn, 3 nodes": ours, other: theirs}}

    reads, inserts = "reads per second, 8 clients", "inserts per second"
    record = {"replicated": part({"load, s": 3, reads: 90, inserts: 300, "DELETE, s": 1, "UPDATE, s": "5 to 9"},
                                 {"load, s": 1.5, reads: 100, inserts: 100, "DELETE, s": 1, "UPDATE, s": 1}),
              "key-value": part({"puts per second": 20}, {"puts per second": 10}, "etcd, 3 nodes")}
    files = publish.files(record, Path(ROOT))
    page = files[publish.PAGE]
    within(page, "PostgreSQL, 2 standbys", "| DELETE, s | 1 | 1 | about equal |",
           "| load, s | 3 | 1.5 | 2 times slower |")
    assert "full backup, s" not in page, page
    worst, best = "| UPDATE, s | 5 to 9 | 1 | 5 to 9 times slower |", f"| {inserts} | 300 | 100 | 3 times faster |"
    within(files[publish.README], worst, best, f"| {reads} | 90 |",
           "| etcd's puts per second | 20 | 10 | 2 times faster |")
    assert "DELETE, s" not in files[publish.README]
    equal(["replicated"], publish.parts_that_vary(record))
    for program, is_first_round, is_repeated in (b"a", True, False), (b"a", False, False), (b"a", True, True), \
            (b"a", False, True), (b"b", True, False):
        record["key-value"] |= publish.recorded.attempt(record["key-value"], program, is_first_round)
        equal(is_repeated, "This part was repeated" in publish.files(record, Path(ROOT))[publish.PAGE])


@test
def rates_that_vary_are_published_as_their_smallest_speedup():
    sys.path.append(f"{ROOT}/final/bench")
    import publish

    record = publish.recorded.load()
    rates = {"Cairn, 1 node": "500 to 1,000", "Cairn, 3 nodes": 2200, "Cairn, 9 nodes": "6,000 to 8,000"}
    for column, rate in rates.items():
        record["scale-out"]["figures"][column]["reads per second"] = rate
    within(publish.files(record, Path(ROOT))[publish.LESSON], "| read, emulated | 2.2 | 6.0 |")


@test
def the_queries_of_the_application_get_parameters_only_for_values():
    sys.path.append(f"{ROOT}/final/bench")
    import queries

    equal(("SELECT 1 FROM t WHERE a >= $1 AND b <> $2 AND c > date '2020-01-01' ORDER BY 1 LIMIT $3", ["5", "x", "20"]),
          queries.with_parameters("SELECT 1 FROM t WHERE a >= 5 AND b <> 'x' AND c > date '2020-01-01' "
                                  "ORDER BY 1 LIMIT 20"))


@slow
def the_backup_and_feed_benchmarks_run():
    alone = [] if os.environ.get("CLUSTER_BENCH") else ["--alone"]  # only `make soak` installs PostgreSQL's server
    within(script("backup.py", "--mb=1", *alone), "contents verified")
    within(script("feed.py", "--rate=100", "--seconds=1", "--rows=100"), "all delivered")


def growth(*flags):
    command = [sys.executable, "-B", f"{ROOT}/final/bench/growth.py", "--level=rc", "--repeats=0", *flags]
    return run_program(command, 600)


@slow
def every_operation_of_the_growth_benchmark_gives_its_result():
    code, text = growth("--n=1", "--alone")
    assert code in (0, 3), text  # 3: something is flagged, which may depend on timing
    within(text, "schema/dump", "transaction/updates", "; 0 wrong;")


@slow
def the_growth_benchmark_flags_requests_that_grow_and_refuses_a_wrong_result():
    operations = Path(temporary_directory()) / "made.sql"
    operations.write_text("""
-- setup row
CREATE TABLE t (id int PRIMARY KEY)
-- operation quadratic n=6 setup=row
-- work
* <<SELECT FROM t WHERE id = @j ~ ;>>
? SELECT true
-- operation wrong n=1
-- work
? SELECT @n = 1
""")
    code, text = growth(f"--file={operations}", f"--release={BUILD}", "quadratic")
    equal(3, code, text)
    within(text, "growth of requests")
    code, text = growth(f"--file={operations}", "--alone", "wrong")
    equal(1, code, text)
    within(text, "WRONG: SELECT 10 = 1")


@slow
def the_benchmark_of_large_commits_runs():
    commit_loads.measure(nodes=1, rows=13_000, ranges=2)  # just enough to be sent in pieces


@soak("CLUSTER_BENCH")
def the_tls_and_tracing_benchmarks_run():
    within(script("tls.py", "--seconds=1", "--rounds=1"), "| Cairn |", "| PostgreSQL |")
    within(script("tracing.py", "--seconds=1", "--rounds=1"), "| off |", "| all, stalled collector |")
