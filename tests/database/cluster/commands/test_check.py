"""`cairn check` and the background check on real nodes with RocksDB, and a node with a damaged block."""
import base64
import contextlib
import ctypes
import ctypes.util
import glob
import os
import random
import re
import threading

from cairntest import pgwire
from cairntest.check import equal, say, slow, test, within
from cairntest.etcd_tools import Http, b64
from cairntest.migrations import CHANGES, Writers, create_tables
from cairntest.processes import CAIRN, CAIRND, SLOW, TABLES, Cluster, run_program, until
from helpers.feeds import brief, run_feed
from helpers.nodes import cairn, metric, page
from helpers.statements import query


def rocksdb_cluster():
    cluster = Cluster(flags=["--leaders-apart"])
    cluster.flags += ["--engine=rocksdb", "--range-size=64M"]
    return cluster


def load_table(cluster):
    query(cluster[1], "CREATE TABLE t (id int PRIMARY KEY, v text)")
    query(cluster[1], "INSERT INTO t SELECT i, md5(i::text) FROM generate_series(1, 5000) i")
    cluster.await_converged()


def stop(node):
    node.process.terminate()
    equal(0, node.await_end())


def check(cluster, expected_status):
    status, text = cluster.cairn("check", deadline_s=180)
    equal(expected_status, status, text)
    return text


@contextlib.contextmanager
def engine_of(node):
    """Opens the engine of a stopped node. Yields a caller of RocksDB, the database, an iterator and an error."""
    library = ctypes.CDLL(ctypes.util.find_library("rocksdb"))
    error = ctypes.c_char_p()

    def call(name, *arguments):
        function = getattr(library, f"rocksdb_{name}")
        function.restype = ctypes.c_void_p
        result = ctypes.c_void_p(function(*arguments))
        assert not error.value, error.value
        return result

    db = call("open", call("options_create"), os.path.join(node.data, "engine").encode(), ctypes.byref(error))
    iterator = call("create_iterator", db, call("readoptions_create"))
    yield call, db, iterator, ctypes.byref(error)
    call("iter_destroy", iterator)
    call("close", db)


def delete_a_row(node):
    length = ctypes.c_size_t()
    with engine_of(node) as (call, db, iterator, error):
        call("iter_seek_for_prev", iterator, b"\x31", ctypes.c_size_t(1))
        for _ in range(2500):  # the last writes may be replayed from the log
            call("iter_prev", iterator)
        key = call("iter_key", iterator, ctypes.byref(length))
        call("delete", db, call("writeoptions_create"), key, length, error)


def replace_in_values(node, old, new):
    """Returns the number of values changed."""
    length, changed = ctypes.c_size_t(), 0
    with engine_of(node) as (call, db, iterator, error):
        call("iter_seek_to_first", iterator)
        while (call("iter_valid", iterator).value or 0) & 0xff:
            value = ctypes.string_at(call("iter_value", iterator, ctypes.byref(length)), length.value)
            if old in value:
                key = call("iter_key", iterator, ctypes.byref(length))
                call("put", db, call("writeoptions_create"), key, length, value.replace(old, new),
                     ctypes.c_size_t(len(value)), error)
                changed += 1
            call("iter_next", iterator)
    return changed


@test
def a_cluster_under_load_and_splits_has_no_differences():
    with Cluster(flags=["--range-size=32K"]) as cluster:
        query(cluster[1], "CREATE TABLE a (id int PRIMARY KEY, v int, note text UNIQUE) WITH (hash_shards = 2)")
        query(cluster[1], "CREATE INDEX ON a (v DESC) INCLUDE (note) WHERE v > 0")
        stopping, commits = threading.Event(), []

        def write(node):
            with node.connect(timeout_s=60 * SLOW) as connection:
                while not stopping.is_set():
                    try:
                        connection.query("INSERT INTO a VALUES ($1, 0, $2) ON CONFLICT (id) "
                                         "DO UPDATE SET v = a.v + 1, note = excluded.note",
                                         random.randrange(300), os.urandom(100).hex())
                        commits.append(node)
                    except pgwire.PgError:
                        pass

        writers = [threading.Thread(target=write, args=(node,), daemon=True) for node in cluster.nodes]
        for writer in writers:
            writer.start()

        def checked_many_ranges():
            text = check(cluster, 0)
            within(text, "checking range 1 of", "2 indexes", "no differences found")
            return int(re.search(r"checked (\d+) ranges", text).group(1)) >= 12
        try:
            until("the table is split while it is checked", checked_many_ranges, 120 * SLOW)
        finally:
            stopping.set()
            for writer in writers:
                writer.join()
        say(f"{len(commits)} commits meanwhile")


@test
def a_lost_row_is_found_and_replacing_the_node_repairs_it():
    with rocksdb_cluster() as cluster:
        load_table(cluster)
        query(cluster[1], "CREATE TABLE later AS SELECT generate_series(1, 2000)")  # pushes t out of the write buffer
        cluster.await_converged()
        stop(cluster[3])
        within(check(cluster, 3), f"range {TABLES} on node 3: not checked", "incomplete")
        delete_a_row(cluster[3])
        cluster[3].start().await_serving()
        text = check(cluster, 1)
        equal(["3"], re.findall(r"node (\d): checksum .* \(minority\)", text), text)
        within(text, f"range {TABLES} ", "cairn node remove")

        stop(cluster[3])
        cluster.add()
        equal(0, cluster.cairn("node", "remove", 3, deadline_s=90)[0])
        within(check(cluster, 0), "6 replicas")


def values_through(node):
    """What a leader read, a follower read and both kinds of etcd read return."""
    clauses = "", "AS OF SYSTEM TIME follower_read_timestamp()"
    values = {query(node, f"SELECT v FROM marked {clause}").value for clause in clauses}
    with contextlib.closing(Http(node.port)) as etcd:
        for serializable in (False, True):
            reply = etcd.call("kv/range", key=b64("k"), serializable=serializable)
            values.add(base64.b64decode(reply["kvs"][0]["value"]).decode())
    return values


def damage_a_leader(cluster, victim):
    query(cluster[1], "CREATE TABLE marked AS SELECT 'right value' AS v")
    with contextlib.closing(Http(victim.port)) as etcd:
        etcd.call("kv/put", key=b64("k"), value=b64("right value"))
    load_table(cluster)
    stop(victim)
    assert replace_in_values(victim, b"right value", b"wrong value") >= 2
    victim.start().await_serving()
    number = victim.number
    until(f"node {number} leads all ranges and serves the damage",
          lambda: all(cluster.cairn("range", "transfer", row["range"], number)[0] == 0 for row in cluster.ranges())
          and values_through(victim) == {"wrong value"})


def await_quarantine(cluster, victim):
    cairn(cluster, "cluster", "set", "check_interval", "1s")
    until("both ranges are found", lambda: metric(victim, "cairn_check_differing_replicas") == 2)
    cairn(cluster, "cluster", "set", "check_interval", "off")


@slow
def a_node_is_blamed_only_by_a_majority_and_then_stops_serving():
    with rocksdb_cluster() as cluster:
        victim = cluster[3]
        damage_a_leader(cluster, victim)
        cluster.await_converged()
        cluster[2].kill()
        text = check(cluster, 1)
        within(text, "no majority agrees", "first start node 2")
        for output in text, cluster[1].log_text(), victim.log_text():
            assert "minority" not in output and "cairn node remove" not in output, output

        cluster[2].start().await_serving()
        text = check(cluster, 1)
        equal({"3"}, set(re.findall(r"node (\d): checksum .* \(minority\)", text)), text)
        within(text, "the background check has run")
        until("both ranges are marked", lambda: metric(victim, "cairn_check_differing_replicas") == 2)
        for node in cluster.nodes:
            equal({"right value"}, values_through(node))
        until("the dashboard warns", lambda: "node 3 differs from the majority" in page(cluster[1], "/cluster.json")[1])
        until("the dashboard marks both replicas",
              lambda: page(cluster[1], "/cluster.json")[1].count('"node":3,"up":true,"verdict":"outvoted"') == 2)


@slow
def the_command_only_reports_while_the_background_check_is_off():
    with rocksdb_cluster() as cluster:
        cairn(cluster, "cluster", "set", "check_interval", "off")
        damage_a_leader(cluster, cluster[3])
        within(check(cluster, 1), "(minority)", "the background check did not run: check_interval is off")
        equal(0, metric(cluster[3], "cairn_check_differing_replicas"))


@slow
def the_cluster_notices_a_leader_that_differs_and_reads_from_the_others():
    with rocksdb_cluster() as cluster:
        victim = cluster[3]
        damage_a_leader(cluster, victim)
        await_quarantine(cluster, victim)
        warning = "node 3 differs from the majority in range "
        for _ in ("before a crash", "after it"):
            for node in cluster.nodes:
                equal({"right value"}, values_through(node))
            within(cluster.cairn("status")[1], warning, "no other may fail")
            until("the dashboard warns", lambda: warning in page(cluster[1], "/cluster.json")[1])
            within(victim.log_text(), "differs from the majority")
            cluster.kill_all()
            cluster.start()

        transfer = ("range", "transfer", cluster.ranges()[-1]["range"], 3)  # the etcd keys have split the tables off
        until("the transfer is refused", lambda: "differs from the majority" in cluster.cairn(*transfer)[1])
        until("node 3 is forced", lambda: cluster.cairn(*transfer, "--force")[0] == 0)
        equal("wrong value", query(cluster[1], "SELECT v FROM marked").value)

        stop(victim)
        added = cluster.add()
        status, text = cluster.cairn("node", "remove", 3, deadline_s=90)
        equal((0, True), (status, "keep its data directory only if its replicas differed" in text), text)
        within(check(cluster, 0), "9 replicas")
        equal({"right value"}, values_through(added))
        assert "differ" not in cluster.cairn("status")[1]


@slow
def feeds_watches_and_backups_avoid_a_replica_that_differs():
    with rocksdb_cluster() as cluster:
        victim, backups = cluster[1], os.path.join(cluster.directory, "backups")
        damage_a_leader(cluster, victim)
        with cluster[2].connect() as sql:
            create_tables(sql)
            with Writers([victim, cluster[3]]) as writers:
                await_quarantine(cluster, victim)
                for change in CHANGES[:3]:
                    sql.query(change)
                rows = brief(run_feed(cluster, "marked", "--initial-scan"))
                equal(["right value"], [row["v"] for row in rows if row != "reset"])
                with contextlib.closing(Http(victim.port)) as etcd:
                    replies = etcd.watch(key=b64("k"), start_revision=1)
                    events = next(reply["events"] for reply in replies if "events" in reply)
                equal(b64("right value"), events[0]["kv"]["value"])
                cairn(cluster, "backup", f"--to={backups}")
                writers.await_progress()
        cluster.kill_all()
        with Cluster(nodes=1) as restored:
            cairn(restored, "restore", f"--from={backups}")
            equal("right value", query(restored[1], "SELECT v FROM marked").value)


@slow
def a_lost_node_is_replaced_while_another_one_differs():
    with rocksdb_cluster() as cluster:
        damage_a_leader(cluster, cluster[3])
        await_quarantine(cluster, cluster[3])
        cluster[2].kill()
        added = cluster.add()
        equal(0, cluster.cairn("node", "remove", 2, deadline_s=90)[0])
        until("node 4 has every range", lambda: {row["nodes"] for row in cluster.ranges()} == {"1,3,4"})
        stop(cluster[1])
        until("node 4 serves", lambda: values_through(added) == {"right value"})


@slow
def recovery_takes_a_replica_that_differs_only_if_no_other_survives():
    with rocksdb_cluster() as cluster:
        victim, other, new = cluster[1], cluster[2], os.path.join(cluster.directory, "new")
        damage_a_leader(cluster, victim)
        await_quarantine(cluster, victim)
        until("every replica has its verdict", lambda: {row["lag"] for row in cluster.status_table(1)} == {"0"})
        stop(other)
        query(victim, "INSERT INTO t VALUES (0, 'only on nodes 1 and 3')")
        cluster.kill_all()
        status, plan = run_program([CAIRN, "recover", victim.data, other.data, f"--output={new}"])
        equal(0, status, plan)
        other.command = lambda: [CAIRND, f"--port={other.port}", f"--data={new}", *cluster.flags]
        other.start().await_serving()
        until("the history is long enough for a follower read", lambda: values_through(other))
        equal({"right value"}, values_through(other))
        within(plan, "possible")
        within(run_program([CAIRN, "recover", victim.data])[1], "likely", "differs from the majority")


@test
def a_leader_with_a_damaged_block_reports_it_and_hands_over():
    with rocksdb_cluster() as cluster:
        load_table(cluster)
        victim = cluster[3]
        stop(victim)
        path = max(glob.glob(os.path.join(victim.data, "engine", "*.sst")), key=os.path.getsize)
        with open(path, "r+b") as file:
            file.seek(os.path.getsize(path) // 2)
            file.write(b"XXXXXXXX")
        victim.start().await_serving()
        # Measuring the range in the background may meet the damage first.
        until("node 3 leads", lambda: cluster.cairn("range", "transfer", TABLES, 3)[0] == 0
              or metric(victim, "cairn_storage_state") == 2)

        equal("160000", until("the table is read", lambda: query(cluster[1], "SELECT sum(length(v)) FROM t").value))
        within(check(cluster, 1), f"range {TABLES} on node 3: damaged", path)
        until("node 3 leads nothing", lambda: metric(victim, "cairn_raft_groups_led") == 0)
        until("the damage is logged", lambda: "storage is damaged" in victim.log_text())
        within(cluster.cairn("status")[1], "no other may fail", "node 3 is damaged", path)
        equal(503, page(victim, "/health/storage")[0])
