"""Traces and JSON logs of real nodes.

With CLUSTER_PROGRAMS=1 the export is also decoded by opentelemetry-proto. OTEL_PYTHON names a Python that has it;
otherwise it is installed from conda-forge if micromamba is there.
"""
import functools
import json
import os
import shutil
import subprocess
import time

from cairntest import collector
from cairntest.check import equal, fails, skip, soak, test, within
from cairntest.pgwire import bind, message
from cairntest.processes import CAIRND, Cluster, run_program, temporary_directory, until
from helpers.wire import exchange, query


@functools.lru_cache(None)
def shared():
    """Node 2 leads the rows below 100, and node 3 the others."""
    receiver = collector.Collector().serve()
    cluster = Cluster(flags=[receiver.flag, "--trace-sample=0", "--log-format=json", "--leaders-apart"]).start()
    with cluster[1].connect() as client:
        client.run("CREATE TABLE t (id int PRIMARY KEY, v text); INSERT INTO t VALUES (1, 'a'), (100, 'b')")
    equal(0, *cluster.cairn("range", "split", "/101/1/100"))
    for row, node in zip(until("the split", lambda: len(rows := cluster.ranges()) > 2 and rows)[-2:], (2, 3)):
        until("a transfer", lambda: cluster.cairn("range", "transfer", row["range"], node, "--force")[0] == 0)
    return cluster, receiver


def finish():
    if shared.cache_info().currsize:
        shared()[0].kill_all()


def traced(**settings):
    return shared()[0][1].connect(trace_statements="on", **settings)


def last_trace(client, complete=lambda spans: True):
    """The spans of the client's last statement by ID, once each has its parent."""
    trace = [notice["M"] for notice in client.notices if notice["M"].startswith("trace ID")][-1].split()[-1]

    def arrived():
        spans = {span.id: span for span in shared()[1].spans() if span.trace == trace}
        return all(span.parent in spans for span in spans.values() if span.parent) and complete(spans) and spans
    return until("the trace arrives", arrived)


def named(spans, name):
    return [span for span in spans.values() if span.name == name]


def ancestry(spans, span):
    return (ancestry(spans, spans[span.parent]) if span.parent else []) + [span]


@test
def a_trace_leads_from_the_gateway_to_the_fsync_of_each_leader():
    with traced() as client:
        began = time.time_ns()
        client.run("UPDATE t SET v = 'c'")
        spans = last_trace(client, lambda spans: len(named(spans, "wal.fsync")) >= 2)
    ranges = set()
    for fsync in named(spans, "wal.fsync"):
        root, call, command, _, _ = path = ancestry(spans, fsync)
        equal(["UPDATE", "kv.call", "txn_prepare", "raft.replicate", "wal.fsync"], [span.name for span in path])
        equal([1, 1] + 3 * [call.attributes["cairn.target_node"]], [span.node for span in path])
        equal("UPDATE t SET v = ?", root.attributes["db.query.text"])
        assert all(abs(span.start - began) < 60e9 and span.start < span.end for span in path), path
        ranges.add(command.attributes["cairn.range"])
    equal(2, len(ranges))
    equal({root.trace}, {span.trace for span in shared()[1].spans()}, "other statements are not sampled")


@test
def the_slow_statement_log_names_a_trace_that_shows_the_lock_wait():
    cluster = shared()[0]
    with cluster[2].connect() as holder, traced(log_min_duration_statement="0", lock_timeout="300ms") as client:
        holder.run("BEGIN; SELECT * FROM t WHERE id = 1 FOR UPDATE")
        statement = "UPDATE t SET v = 'é\" pid=0 \\' WHERE id = 1"
        fails("55P03", lambda: client.run(statement))
        root, = named(last_trace(client, lambda spans: named(spans, "lock.wait")), "UPDATE")
    equal((True, "55P03"), (root.failed, root.attributes["error.type"]))
    lines = [json.loads(line) for node in cluster.nodes for line in node.log_text().splitlines()]
    slow, = [line["fields"] for line in lines if line["message"] == "slow statement"]
    equal((root.trace, statement, client.pid), (slow["trace_id"], slow["statement"], slow["pid"]))


@test
def traces_hold_no_data_and_no_passwords():
    with traced() as client:
        client.run("CREATE USER ada PASSWORD 'hidden'; SET app.token = hidden; ALTER ROLE ada SET app.token TO hidden")
        client.run("SELECT $x$hidden$x$, E'\\'hidden', /* hidden */ 987654321 -- hidden")
        client.run(f"SELECT '{'hiddené' * 300}'")
        client.run("SET standard_conforming_strings = off")
        client.run("SELECT 'a\\' hidden \\''")
        client.query("INSERT INTO t VALUES (987654321, $1)", "hidden")
        fails("23505", lambda: client.run("INSERT INTO t VALUES (987654321, 'hidden')"))
        exchange(client, query(b"COPY t FROM STDIN") + message(b"d", b"7\thidden\n") + message(b"c"))
        fails("22P02", lambda: client.run("SELECT v::int FROM t WHERE id = 7"))
        last_trace(client, lambda spans: named(spans, "evaluate"))
    sent = b"".join(shared()[1].bodies)
    assert b"SELECT ?, ?, ?" in sent and b"VALUES (?, $1)" in sent
    assert b"hidden" not in sent and b"987654321" not in sent


@test
def a_commit_at_the_end_of_a_pipeline_is_traced():
    with traced() as client:
        client.prepare("p", "INSERT INTO t VALUES (8, 'a')")
        client.send(bind("", "p", ()) + message(b"E", bytes(5)) + message(b"H") + message(b"S"))
        client._answers(None)
        equal(1, len(named(last_trace(client, lambda spans: named(spans, "wal.fsync")), "COMMIT")))


@soak("CLUSTER_PROGRAMS")
def opentelemetry_decodes_the_export():
    python = os.environ.get("OTEL_PYTHON")
    if not python and not shutil.which("micromamba"):
        skip("it needs OTEL_PYTHON or micromamba")
    if not python:
        home = os.path.join(temporary_directory(), "otel")
        equal(0, *run_program(["micromamba", "create", "-yp", home, "-c", "conda-forge", "opentelemetry-proto"], 600))
        python = os.path.join(home, "bin", "python")
    with traced() as client:
        client.run("UPDATE t AS é SET v = 'd'")
        last_trace(client, lambda spans: named(spans, "wal.fsync"))
    bodies = list(shared()[1].bodies)
    decoded = subprocess.check_output([python, "-B", collector.__file__], input=b"".join(bodies))
    equal(ascii([span for body in bodies for span in collector.decode(body)]), decoded.decode().strip())


@test
def a_node_outlives_its_collector_and_sends_the_rest_when_it_stops():
    receiver = collector.Collector()
    with Cluster(1, flags=[receiver.flag, "--trace-sample=1"]) as cluster, cluster[1].connect() as client:
        until("the warning", lambda: "cannot export spans" in cluster[1].log_text())
        receiver.stall()
        equal("1", client.query("SELECT 1 AS during").value)
        receiver.serve()
        until("the recovery", lambda: "accepts spans again" in cluster[1].log_text())
        client.run("SELECT 1 AS last")
        cluster[1].process.terminate()
        equal(0, cluster[1].await_end())
        until("both traces", lambda: all(text in b"".join(receiver.bodies) for text in (b"AS during", b"AS last")))


@test
def wrong_flags_are_refused():
    for flag in ("--trace-sample=2", "--trace-sample=nan", "--trace-sample=", "--log-format=xml",
                 "--otlp-endpoint=http://ada:hidden@127.0.0.1"):
        status, text = run_program([CAIRND, flag])
        equal(2, status)
        within(text, flag.split("=")[0])
        assert "hidden" not in text
