"""The dashboard's files and /cluster.json, as real nodes serve them. test_browser.py has what a browser makes of them."""
import json
import os
import re
import time
from concurrent.futures import ThreadPoolExecutor

from cairntest.check import equal, say, slow, test, within
from cairntest.processes import ROOT, Cluster, until
from helpers.dashboard import HOSTILE_KEY, await_document, get, lock_wait, partitionable_cluster


def is_settled(document):
    return document["ranges"] and all(one["state"] == "settled" for one in document["ranges"])


def events(document, kind):
    return [event for event in document["events"] if event["kind"] == kind]


def looks(node):
    return int(re.search(r"(?m)^cairn_dashboard_looks_total (\d+)", get(node, "/metrics")[2].decode()).group(1))


@test
def a_node_serves_the_page_before_it_has_a_cluster_and_says_so():
    cluster = Cluster()
    node = cluster[1].start()
    until("the node listens", lambda: get(node, "/")[0] == 200)
    names = re.findall(r'(?:src|href)="(dashboard[^"]*)"', get(node, "/")[2].decode())
    folder = os.path.join(ROOT, "chapters", "17-operations", "src", "dashboard", "embed")
    equal(sorted(os.listdir(folder)), sorted({*names, "dashboard.html"}))
    for path, name in [("/", "dashboard.html"), *(("/" + name, name) for name in names)]:
        code, headers, body = get(node, path)
        with open(os.path.join(folder, name), "rb") as file:
            equal((200, file.read()), (code, body), path)
        within(headers["Content-Security-Policy"], "default-src 'none'", "script-src 'self';", "connect-src 'self';")
    code, _, body = get(node, "/cluster.json")
    equal((503, {"trouble": "it does not belong to a cluster yet"}), (code, json.loads(body)))
    cluster.kill_all()


@test
def the_document_tells_of_a_split_and_a_death_and_is_shared_by_all_who_ask():
    with Cluster(flags=["--locality=region=eu,zone=a"]) as cluster:
        watcher = cluster[cluster.leader().number % 3 + 1]
        equal(0, looks(watcher), "looks while nobody has asked")
        first = await_document(watcher, "all is well", lambda d: is_settled(d) and all(n["locality"] for n in d["nodes"]))
        equal([(k, f"127.0.0.1:{cluster[k].port}", True, "active") for k in (1, 2, 3)],
              [(n["id"], n["address"], n["answered"], n["standing"]) for n in first["nodes"]])
        within(first["nodes"][0]["locality"], "region=eu,zone=a")

        equal(0, *cluster.cairn("range", "split", HOSTILE_KEY))
        cut = await_document(watcher, "the split", lambda d: events(d, "split") and is_settled(d))
        equal([HOSTILE_KEY], [event["text"] for event in events(cut, "split")])
        equal([(row["id"], row["from"], row["to"]) for row in cluster.ranges()],
              [(str(one["id"]), one["from"], one["to"]) for one in cut["ranges"] if not one.get("clock")])

        dying = cluster[cut["ranges"][-1]["leader"]]
        if dying is watcher:  # leaders may have moved since
            watcher = cluster[dying.number % 3 + 1]
            cut = await_document(watcher, "another node's first look", is_settled)
        dying.kill()
        began, before = time.monotonic(), looks(watcher)
        with ThreadPoolExecutor(40) as pages:
            equal({200}, set(pages.map(lambda _: get(watcher, "/cluster.json")[0], range(200))))
        taken, passed_s = looks(watcher) - before, time.monotonic() - began
        say(f"200 requests in {passed_s:.1f} s took {taken} looks")
        assert taken <= 1 + passed_s

        last = await_document(watcher, "new leaders", lambda d: all(
            one["leader"] not in (0, dying.number) and one["state"] == "under_replicated" for one in d["ranges"]))
        equal([dying.number], [n["id"] for n in last["nodes"] if not n["answered"]])
        assert dying.number in [event["node"] for event in events(last, "silence")]
        assert any(event["at_ms"] > cut["time_ms"] for event in events(last, "election"))

        moved = last["ranges"][-1]
        until("a leader that never heard the dead node", lambda: cluster.cairn(
            "range", "transfer", str(moved["id"]), str(6 - dying.number - moved["leader"]))[0] == 0)
        await_document(watcher, "only its lag is unknown", lambda d: [dying.number] == [
            one["node"] for one in d["ranges"][-1]["replicas"] if one["lag"] is None])


@test
def ranges_are_named_after_their_tables_and_indexes():
    def check(*expected):
        equal(list(expected), [row["contents"] for row in cluster.ranges()])
        await_document(cluster[1], "the same names", lambda d: [one.get("contents", "-") for one in d["ranges"][1:]] == list(expected))

    with Cluster(nodes=1, flags=["--placed-by-hand", "--range-size=64M"]) as cluster, cluster[1].connect() as client:
        client.query('CREATE TABLE t (id int PRIMARY KEY, v int); CREATE INDEX "by\n\x9b""v" ON t (v)')
        equal(0, *cluster.cairn("range", "split", "/101", "/101/1/5", "/101/2", "/102"))
        check("(catalog)", "(etcd)", "t@t_pkey", "t@t_pkey", 't@by???"v', "-")
        client.query("CREATE DATABASE d")
        with cluster[1].connect(database="d") as other:
            other.query("CREATE TABLE u (v int); CREATE VIEW w AS TABLE u")
        client.query("CREATE SCHEMA s; CREATE TABLE s.h (id int PRIMARY KEY) WITH (hash_shards = 2); TRUNCATE t")
        check("(catalog)", "(etcd)", "-", "-", "-", "d.public.u, s.h@h_pkey, t@t_pkey and 1 more")
        equal(["d.public.u", "s.h@h_pkey", "t@t_pkey", 't@by???"v'],
              await_document(cluster[1], "a document", bool)["ranges"][-1]["names"])


@test
def the_most_expensive_statements_of_all_nodes_are_listed():
    with Cluster(nodes=2) as cluster:
        for node in cluster.nodes:
            with node.connect() as client:
                client.run("".join(f"SELECT 1 AS c{k};" for k in range(12)))
                client.query("SELECT pg_sleep(0.1), 'secret' AS \"<b>\"")
        top = await_document(cluster[1], "the statement", lambda d: [(2, 2)] == [
            (one["calls"], one["rows"]) for one in d["statements"] if '"<b>"' in one["query"]])["statements"]
        times = [one["total_us"] for one in top]
        equal((10, sorted(times, reverse=True)), (len(top), times))
        assert times[0] >= 200_000 and "secret" not in json.dumps(top), top


@test
def a_rare_slow_statement_is_listed_by_its_slowest_call():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as client:
        client.run("".join(f"SELECT pg_sleep(0.01) AS c{k};" * 12 for k in range(10)))
        client.run(f"SELECT pg_sleep(0.1) AS rare, '{'x' * 2000}'")
        document = await_document(cluster[1], "the statement", lambda d: any(
            one["query"] == "SELECT pg_sleep($1) AS rare, ..." and one["max_us"] >= 100_000 for one in d["slowest"]))
        times = [one["max_us"] for one in document["slowest"]]
        equal((10, sorted(times, reverse=True)), (len(times), times))


@test
def waiting_sessions_of_all_nodes_are_listed_with_their_blockers():
    def check(holding, waiting, holder_state):
        with lock_wait(cluster[2], cluster[3], holding, waiting) as (holder, waiter):
            document = await_document(cluster[1], "the wait", lambda d: [(waiter, [holder]), (holder, [])] == [
                (one["id"], one["blockers"]) for one in d.get("sessions", [])])
            equal([(3, "active", waiting, True), (2, holder_state, holding.split("; ")[-1], False)],
                  [(one["node"], one["state"], one["query"], one["awaits_lock"]) for one in document["sessions"]])
            waited_us, idle_us = (one["elapsed_us"] for one in document["sessions"])
            assert waited_us <= idle_us + 1e6 < 600e6, document["sessions"]

    with Cluster() as cluster, cluster[1].connect() as idle:
        idle.run("CREATE TABLE t (id int PRIMARY KEY, v text); INSERT INTO t VALUES (1, '')")
        check("BEGIN; UPDATE t SET v = 'a' WHERE id = 1", "UPDATE t SET v = 'b' WHERE id = 1", "idle in transaction")
        check("SELECT pg_advisory_lock(7)", "SELECT pg_advisory_xact_lock(7)", "idle")
        idle.run("BEGIN; CREATE ROLE r PASSWORD 'secret'")
        cluster[3].kill()
        await_document(cluster[1], "a silent node, and no password", lambda d: d.get("sessions_missing_nodes") == 1 and [
            one["query"] for one in d["sessions"]] == ["CREATE ROLE r PASSWORD <redacted>"])


@test
def status_names_the_command_that_ends_a_drain_after_a_restart():
    advice = "run cairn node resume 3"
    with Cluster() as cluster:
        equal(0, *cluster.cairn("node", "drain", 3))
        cluster[3].kill()
        cluster[3].start().await_serving()
        until("status advises", lambda: advice in cluster.cairn("status")[1])
        equal(0, *cluster.cairn("node", "resume", 3))
        until("the advice is gone", lambda: "resume" not in cluster.cairn("status")[1])


@slow
def status_tells_nodes_that_are_cut_off_from_nodes_that_it_cannot_reach():
    def await_status(code, *phrases):
        until(f"the status says {phrases}", lambda: (said := cluster.cairn("status"))[0] == code
              and all(phrase in said[1] for phrase in phrases))

    cluster, isolate = partitionable_cluster()
    with cluster:
        isolate(cluster[1])
        await_status(0, "3 of 3 nodes up, no other may fail", "| cut off |")
        isolate(*cluster.nodes)
        await_status(1, "3 of 3 nodes up, but too few of them reach each other")
        cluster[2].kill()
        cluster[3].kill()
        await_status(1, "1 of 3 nodes up, 2 unreachable from here", "or still serving", "| unreachable |",
                     f"node 3 at 127.0.0.1:{cluster[3].port}", "do not stop or restart a running node")
