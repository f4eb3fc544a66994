"""Sorted runs that RocksDB ingests: crashes and disk errors at each step, and everything that reads the rows later."""
import contextlib
import os
import resource
from concurrent.futures import ThreadPoolExecutor

from cairntest import pgwire
from cairntest.check import equal, fails, say, skip, slow, test, within
from cairntest.processes import ENGINE, Cluster, temporary_directory, until
from helpers.faulty_disk import faulty_cluster, inject, is_hit, run
from helpers.feeds import brief, run_feed
from helpers.full_disk import Ballast, disk_full
from helpers.nodes import metric

ROWS = 5000  # one log entry
INGESTED = "cairn_raft_ingested_bytes_total"
STEPS = ["open */ingest.tmp", "write */ingest.tmp", "sync */ingest.tmp", "link */ingest.keep", "link *.sst",
         "sync *.sst", "sync */engine", "write */MANIFEST*", "sync */MANIFEST*"]


def insert(node, number):
    before = number * ROWS
    run(node, f"INSERT INTO t SELECT g, md5(g::text) FROM generate_series({before + 1}, {before + ROWS}) g")


def fallbacks(node, reason):
    return metric(node, f'cairn_raft_ingest_fallbacks_total{{reason="{reason}"}}')


def expect_rows(node, inserts):
    count = inserts * ROWS
    equal(f"{count} {count}", run(node, "SELECT count(*) || ' ' || max(id) FROM t WHERE v = md5(id::text)").value)


def succeeds(cluster, *words):
    status, text = cluster.cairn(*words)
    equal(0, status, text)
    return text


@contextlib.contextmanager
def ingesting(node):
    if ENGINE or os.environ.get("CLUSTER_STIR"):
        skip("it needs RocksDB and large ranges")
    before = metric(node, INGESTED)
    yield
    until(f"node {node.number} ingests", lambda: metric(node, INGESTED) > before)


def crash_during_ingestion(fault):
    """A single node, so that no other replica can hide a loss. The interrupted INSERT is already in its log."""
    say(fault)
    with ThreadPoolExecutor(1) as pool, faulty_cluster(nodes=1) as cluster:
        node = cluster[1]
        with ingesting(node):
            insert(node, 0)
        inject(node, fault)
        statement = pool.submit(insert, node, 1)
        until("the fault is hit", lambda: is_hit(node))
        if fault.startswith("fail"):
            statement.result()
            within(node.log_text(), "ingestion failed")
        cluster.kill_all()
        node.start().await_serving()
        with ingesting(node):
            insert(node, 2)
        expect_rows(node, 3)
        succeeds(cluster, "check")


@slow
def a_kill_at_any_step_of_an_ingestion_loses_nothing():
    for step in STEPS:
        crash_during_ingestion(f"hang {step}")


@slow
def a_disk_error_at_any_step_of_an_ingestion_loses_nothing():
    for step in STEPS:
        crash_during_ingestion(f"fail {step}")


@slow
def a_table_survives_a_fault_while_it_is_added_to_the_manifest():
    """The first write to the manifest only reserves a file number. This is the second."""
    for fault in "hang write", "hang sync", "fail write", "fail sync":
        say(fault)
        with ThreadPoolExecutor(1) as pool, faulty_cluster(nodes=1) as cluster:
            node = cluster[1]
            inject(node, "hang sync *.sst")
            pool.submit(insert, node, 0)
            until("the table is linked", lambda: is_hit(node))
            os.rmdir(f"{node.data}.hit")
            os.symlink(f"{fault} */MANIFEST*", f"{node.data}.next")
            os.replace(f"{node.data}.next", f"{node.data}.fault")
            until("the fault is hit", lambda: is_hit(node))
            if fault.startswith("fail"):
                node.await_end()
                os.remove(f"{node.data}/engine/ingest.tmp")  # as an operator who is short of space might
            cluster.kill_all()
            node.start().await_serving()
            with ingesting(node):
                insert(node, 1)
            node.kill()
            expect_rows(node.start().await_serving(), 2)


@slow
def a_leftover_link_to_an_ingested_table_is_not_overwritten():
    """What a crash leaves between RocksDB's link and its unlink."""
    with faulty_cluster(nodes=1) as cluster:
        node = cluster[1]
        insert(node, 0)
        table, = (entry.path for entry in os.scandir(f"{node.data}/engine") if entry.name.endswith(".sst"))
        os.link(table, f"{node.data}/engine/ingest.tmp")
        with ingesting(node):
            insert(node, 1)
        node.kill()
        expect_rows(node.start().await_serving(), 2)


@slow
def a_staged_table_does_not_replace_another_that_is_missing():
    with faulty_cluster(nodes=1) as cluster:
        node = cluster[1]
        for number in range(2):
            insert(node, number)
        node.kill()
        first, second = sorted(entry.path for entry in os.scandir(f"{node.data}/engine") if entry.name.endswith(".sst"))
        os.link(second, f"{node.data}/engine/ingest.tmp")
        os.remove(first)
        equal(1, node.start().await_end())
        within(node.log_tail(1), "No such file", first.removesuffix(".sst"))
        assert not os.path.exists(first)


@slow
def ingestion_pauses_on_a_slow_disk():
    with faulty_cluster(nodes=1) as cluster:
        node = cluster[1]
        inject(node, "crawl sync */engine/*")
        with ingesting(node):
            insert(node, 0)
        ingested = metric(node, INGESTED)
        insert(node, 1)
        equal(ingested, metric(node, INGESTED))
        expect_rows(node, 2)
        equal(1, fallbacks(node, "slow_disk"))


@slow
def ingestion_pauses_on_a_disk_that_is_slow_only_for_the_data_of_a_table():
    with faulty_cluster(nodes=1) as cluster:
        node = cluster[1]
        inject(node, "crawl sync */ingest.tmp")
        for number in range(4):
            insert(node, number)
        assert fallbacks(node, "slow_disk") > 0
        expect_rows(node, 4)


@slow
def ingestion_goes_on_when_only_building_a_table_is_slow():
    """The delayed link stands for a worker that waits for a core."""
    with faulty_cluster(nodes=1) as cluster:
        node = cluster[1]
        inject(node, "crawl link */ingest.keep")
        for number in range(4):
            with ingesting(node):
                insert(node, number)
        assert is_hit(node)
        equal(0, fallbacks(node, "slow_disk"))


@test
def small_batches_use_the_memtable_and_a_large_load_of_the_same_rows_does_not():
    with Cluster(nodes=1) as cluster:
        node = cluster[1]
        run(node, "CREATE TABLE narrow (id int PRIMARY KEY)")
        run(node, "INSERT INTO narrow SELECT generate_series(1, 2100)")
        run(node, "INSERT INTO narrow SELECT generate_series(2101, 7000)")
        equal(0, metric(node, INGESTED))
        with ingesting(node):
            run(node, "INSERT INTO narrow SELECT generate_series(100001, 130000)")


@test
def the_leader_has_the_rows_of_a_load_in_its_cache():
    with Cluster(nodes=1) as cluster:
        node = cluster[1]
        run(node, "CREATE TABLE t (id int PRIMARY KEY, v text)")
        with ingesting(node):
            run(node, "INSERT INTO t SELECT g, repeat(md5(g::text), 4) FROM generate_series(1, 60000) g")
        unread = list(range(10000, 50000, 250))  # each in a block of its own

        def is_read_without_a_worker():
            assert unread, "the cache lacked every block"
            before = metric(node, "cairn_store_lane_evaluations_total")
            run(node, f"SELECT v FROM t WHERE id IN ({unread.pop(0)}, {unread.pop()})")
            return metric(node, "cairn_store_lane_evaluations_total") == before
        until("the rows are cached", is_read_without_a_worker, every_s=0.2)


@test
def an_index_is_ingested_without_statistics_and_between_the_rows_of_two_tables():
    with Cluster(nodes=1) as cluster:
        node = cluster[1]
        run(node, "CREATE TABLE t (id int PRIMARY KEY, v text); CREATE TABLE later (id int PRIMARY KEY)")
        with ingesting(node):  # one table of the engine gets the rows of both
            run(node, "INSERT INTO t SELECT g, md5(g::text) FROM generate_series(1, 40000) g;"
                      "INSERT INTO later VALUES (1)")
        before = metric(node, INGESTED)
        run(node, "CREATE INDEX ON t (v)")
        assert metric(node, INGESTED) - before > 39000 * 32
        equal(0, fallbacks(node, "level0") + fallbacks(node, "overlap"))
        within(succeeds(cluster, "check"), "no differences found")


@test
def a_node_without_hard_links_warns_once_and_stops_ingesting():
    with faulty_cluster(nodes=1) as cluster:
        node = cluster[1]
        inject(node, "refuse link *")
        for number in range(3):
            insert(node, number)
        expect_rows(node, 3)
        equal(1, node.log_text().count("ingestion failed"))
        within(node.log_text(), "using the memtable until restart", "hard link")
        equal(3, fallbacks(node, "error"))


@slow
def a_node_that_may_open_few_files_does_not_ingest():
    cluster = Cluster(nodes=1)
    node = cluster[1].start(preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_NOFILE, (1024, 1024)))
    with cluster:
        run(node, "CREATE TABLE t (id int PRIMARY KEY, v text)")
        insert(node, 0)
        equal(0, metric(node, INGESTED))
        expect_rows(node, 1)
        equal(1, fallbacks(node, "file_limit"))


@slow
def ingested_rows_reach_splits_snapshots_feeds_and_backups():
    backups = temporary_directory()
    with Cluster(flags=["--placed-by-hand"]) as cluster, Cluster(nodes=1) as restored:
        node = cluster[1]
        run(node, "CREATE TABLE t (id int PRIMARY KEY, v text)")
        run_feed(cluster, "t", "--name=f")
        with ingesting(node):
            insert(node, 0)
        succeeds(cluster, "backup", f"--to={backups}")
        succeeds(cluster, "range", "split", f"/101/1/{ROWS + ROWS // 10}")
        with ingesting(node):
            insert(node, 1)  # commits in two ranges
        cluster.kill_all()  # the ingested tables are durable, and the split is only in the log
        cluster.start()
        fails("23505", lambda: insert(node, 1))
        cluster.add()
        succeeds(cluster, "range", "move", cluster.ranges()[-1]["range"], "3", "4")
        insert(node, 2)
        equal(list(range(1, 3 * ROWS + 1)), sorted(row["id"] for row in brief(run_feed(cluster, "--name=f"))))
        run(node, "ANALYZE t")
        fails("23505", lambda: run(node, f"CREATE UNIQUE INDEX ON t (least(id, {3 * ROWS - 1}))"))
        with ingesting(node):
            run(node, "CREATE UNIQUE INDEX ON t (v)")
        succeeds(cluster, "backup", f"--to={backups}")
        succeeds(restored, "restore", f"--from={backups}")
        for each in cluster, restored:
            expect_rows(each[1], 3)
            within(succeeds(each, "check"), "no differences found")


@slow
def a_replica_whose_disk_fills_during_a_load_catches_up():
    def load(cluster, disks):
        def inserted(number):
            try:
                insert(cluster[1], number)
            except pgwire.PgError as error:
                equal("53100", error.sqlstate)  # node 3 may still be the leader
                return False
            return True

        run(cluster[1], "CREATE TABLE t (id int PRIMARY KEY, v text)")
        with ingesting(cluster[3]):
            insert(cluster[1], 0)
        ballast = Ballast(disks[2])
        ballast.top_up()
        for number in range(1, 4):
            until("the rows are inserted", lambda: inserted(number))
        ballast.drop()
        cluster.await_converged()
        expect_rows(cluster[3], 4)
        within(succeeds(cluster, "check"), "no differences found")
    disk_full((None, None, 300), load)
