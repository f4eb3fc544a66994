"""Clusters that run the binary of an earlier release, and then start again with this build."""
import functools
import os
import re
import signal
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from cairntest.bank import LedgerBank
from cairntest.check import equal, fails, within
from cairntest.local_cluster import LocalCluster
from cairntest.processes import CAIRN, CAIRND, run_program, until
from releases import (LEVEL_0, LEVEL_6, LOWEST, ReleaseNode, cairn, cairnd_of, cluster_of, fingerprint,
                      for_later_releases, with_binaries)
from stored_json import check_documents, store_documents

ROWS = 60000
SPARE_SEGMENT = "wal-next.tmp", "wal-0000000001000000.seg"  # it has no records, and every start prepares it anew
KILLS_MAX = 20  # about every second kill interrupts a commit in two ranges


def for_every_release(function):
    """From 0.2 on."""
    for_later_releases(function, with_binaries, [("0_2", LEVEL_0, "0")])


def crash_and_upgrade(cluster):
    cluster.kill_all()
    for node in cluster.nodes:
        node.release = ""
    cluster.start()


def resolved_commits(cluster):
    pages = [urllib.request.urlopen(f"http://127.0.0.1:{node.port}/metrics").read().decode() for node in cluster.nodes]
    return sum(int(re.search(r"^cairn_txn_resolved_total (\d+)", page, re.M)[1]) for page in pages)


@for_every_release
def a_commit_in_two_ranges_that_release_n_began_is_resolved(release, _level):
    for _ in range(KILLS_MAX):
        with cluster_of(release) as cluster:
            with LedgerBank(cluster) as bank:
                until("the split", lambda: cluster.cairn("range", "split", f"/{bank.table}/1/20")[0] == 0, every_s=0.2)
                bank.await_progress()
                crash_and_upgrade(cluster)
                bank.await_progress()
            for node in cluster.nodes:
                bank.audit(node)
            if resolved_commits(cluster) > 0:
                cairn(cluster, 0, "check")
                return
    raise AssertionError("no kill has left a commit in doubt")


def job_states(node):
    with node.connect() as sql:
        return {cell for row in sql.query("SHOW JOBS").rows for cell in row} & {"running", "done", "failed"}


def interrupt_schema_change(cluster, statement):
    with cluster[1].connect(timeout_s=300) as sql, ThreadPoolExecutor() as pool:
        change = pool.submit(sql.query, statement)
        until("the job runs", lambda: "running" in job_states(cluster[2]), every_s=0.005)
        crash_and_upgrade(cluster)
        assert change.exception(), "the change had ended before the kill"
    until("the job is finished", lambda: job_states(cluster[3]) == {"done"}, 300)


@for_every_release
def schema_changes_that_release_n_began_are_finished(release, _level):
    for statement in ("CREATE UNIQUE INDEX ON t (v)", "ALTER TABLE t ADD UNIQUE (v), ADD CHECK (id > 0)"):
        with cluster_of(release) as cluster:
            with cluster[1].connect(timeout_s=300) as sql:
                sql.query("CREATE TABLE t (id int PRIMARY KEY, v text)")
                sql.query(f"INSERT INTO t SELECT i, md5(i::text) FROM generate_series(1, {ROWS}) i")
            interrupt_schema_change(cluster, statement)
            with cluster[2].connect() as sql:
                found = sql.query("SELECT count(*) FROM t JOIN t u ON u.v = md5(t.id::text) AND u.id = t.id")
                equal(str(ROWS), found.value)
                fails("23505", lambda: sql.query(f"INSERT INTO t VALUES ({ROWS + 1}, md5('{ROWS}'))"))
            cairn(cluster, 0, "check")


@for_every_release
def a_node_beside_running_peers_of_release_n_rolls_or_exits_untouched(release, level):
    with cluster_of(release) as cluster:
        cairn(cluster, 0, "sql", "-c", "CREATE TABLE t AS SELECT 7 AS a")
        node = cluster[3]
        node.stop()
        before = fingerprint(node.data)
        node.release = ""
        node.start()
        if level < LOWEST:
            equal(1, node.await_end())
            within(node.log_tail(1), "release 0.8 or older", "stop all nodes", "upgrading.md")
            changed = {path.name for path, _ in before.items() ^ fingerprint(node.data).items()}
            equal(set(), changed - {"LOCK", *SPARE_SEGMENT})
            node.release = release
            node.start()
        with node.await_serving().connect() as sql:
            equal("7", sql.query("SELECT a FROM t").value)


@with_binaries
def a_new_node_does_not_join_a_cluster_of_release_0_8():
    with cluster_of(LEVEL_6, 1) as cluster:
        node = ReleaseNode(cluster, 2, f"{cluster.directory}/n2")
        node.joins = True
        cluster.nodes.append(node)
        equal(1, node.start().await_end())
        within(node.log_tail(1), "release 0.8 or older", "stop all nodes")
        node.release = LEVEL_6
        node.start().await_serving()


@functools.partial(for_later_releases, register=with_binaries)
def a_secure_local_cluster_of_release_n_is_restarted_or_refused_and_keeps_its_roles(release, level):
    cluster = LocalCluster(program=str(Path(cairnd_of(release)).with_name("cairn"))).start("--secure")
    cluster.cairn("sql", "-c", "CREATE ROLE app LOGIN; CREATE TABLE t AS SELECT 77 AS a; GRANT SELECT ON t TO app")
    cluster.program = CAIRN
    if level >= LOWEST:
        cluster.cairn("cluster", "restart")
    else:
        pids = cluster.pids()
        within(cluster.cairn("cluster", "restart", status=1), "release 0.8 or older", "cairn cluster stop")
        equal(pids, cluster.pids())
        check_refusal_over_tls(cluster)
        cluster.stop()
        cluster.cairn("cluster", "start")
    within(cluster.cairn("sql", "-c", "SET ROLE app; SELECT a FROM t"), "77")
    within(cluster.cairn("sql", "-c", "SET ROLE app; DELETE FROM t", status=1), "permission denied")
    cluster.cairn("check")
    cluster.stop()


def check_refusal_over_tls(cluster):
    """Kills node 3, and starts this build on its directory, with no flag that names a peer."""
    data = f"{cluster.directory}/n3"
    pid = int(Path(f"{data}.pid").read_text())
    os.kill(pid, signal.SIGKILL)
    until("node 3 has ended", lambda: pid not in cluster.pids())
    code, text = run_program([CAIRND, f"--data={data}", f"--port={cluster.port + 2}",
                              f"--certs={cluster.directory}/certs"])
    equal(1, code, text)
    within(text, "release 0.8 or older")


@functools.partial(for_later_releases, register=with_binaries)
def random_jsonb_of_release_n_reads_as_the_full_parser_reads_it(release, _level):
    with cluster_of(release, 1) as cluster:
        store_documents(cluster[1])
        crash_and_upgrade(cluster)
        check_documents(cluster[1])


@with_binaries
def old_views_and_foreign_keys_do_not_come_to_depend_on_temporary_objects():
    temporary = "SELECT count(*) FROM pg_namespace WHERE nspname LIKE 'pg_temp%'"
    with cluster_of(LEVEL_0, nodes=1) as cluster:
        node = cluster[1]
        with node.connect() as sql:
            sql.query("CREATE SEQUENCE s START 7; CREATE VIEW v AS SELECT nextval('s')")
            sql.query("CREATE TEMP TABLE t (a int PRIMARY KEY); CREATE TABLE p (a int PRIMARY KEY REFERENCES t)")
            sql.query("ALTER TABLE t ADD FOREIGN KEY (a) REFERENCES p")
            node.kill()
        node.release = ""
        node.start().await_serving()
        with node.connect() as sql, node.connect() as other:
            until("the temporary table is dropped", lambda: sql.query(temporary).value == "0")
            equal("1", sql.query("INSERT INTO p VALUES (1) RETURNING a").value)
            other.query("CREATE TEMP SEQUENCE s; CREATE TYPE e AS ENUM ('a')")
            other.query("ALTER TYPE e RENAME VALUE 'a' TO 'b'")
            equal("7", sql.query("TABLE v").value)
            fails("42P01", lambda: sql.query("SET search_path = ''; TABLE public.v"))
            sql.query("RESET search_path; CREATE OR REPLACE VIEW v AS SELECT nextval('s')")
            equal("8", other.query("TABLE v").value)
