"""Clusters in which this build and the binary of the last release run side by side."""
import itertools
import os
from concurrent.futures import ThreadPoolExecutor

from cairntest import pgwire
from cairntest.bank import LedgerBank
from cairntest.check import equal, fails, within
from cairntest.migrations import CHANGES, Writers, create_tables
from cairntest.processes import TABLES, until
from cairntest.serials import Serials
from releases import (LAST_LEVEL, LAST_RELEASE, UPGRADED, ReleaseNode, cairn, check_keys, cluster_of, expected, levels,
                      not_upgraded, run_checks, run_script, truncate_log, with_binaries, write_keys)

ROUNDS = int(os.environ.get("RELEASES_ROUNDS", "1"))
OLD, NEW = LAST_RELEASE, ""


def replace(node, release):
    node.stop()
    node.release = release
    return node.start().await_serving()


def add_node(cluster, release):
    number = len(cluster.nodes) + 1
    node = ReleaseNode(cluster, number, f"{cluster.directory}/n{number}")
    node.release, node.joins = release, True
    cluster.nodes.append(node)
    return node.start()


def change_range(cluster, *words):
    until(f"range {words}", lambda: cluster.cairn("range", *words)[0] == 0, every_s=0.2)


def roll(cluster, bank, releases, after_each=lambda: None):
    """Every node in turn to each of the releases, after a stop or a kill, while the bank goes on."""
    change_range(cluster, "split", f"/{bank.table}/1/20")
    bank.await_progress()
    for turn, release in enumerate(releases):
        for node in cluster.nodes:
            if (turn + node.number) % 2:
                node.kill()
            else:
                node.stop()
            bank.await_progress()
            node.release = release
            node.start().await_serving()
            bank.await_progress()
            after_each()


@with_binaries
def three_nodes_roll_forward_and_back_without_losing_a_transfer():
    def load_and_change_a_key():
        with cluster[1].connect() as sql:  # a sorted run, which is ingested
            rows = int(sql.query("SELECT count(*) FROM loaded").value)
            sql.query(f"INSERT INTO loaded SELECT generate_series({rows + 1}, {rows + 6800})")
        for node in cluster.nodes:
            with node.connect() as sql:
                equal("UPDATE 1", sql.query("UPDATE moving SET id = id + 1").tag)
                equal("1800", sql.query("SELECT count(*) FROM many JOIN few ON few.id = many.id % 10").value)
        cairn(cluster, 0, "check")  # under load, with nodes of both releases

    with cluster_of(OLD, flags=["--range-size=128K"]) as cluster:
        for script in "make.sql", "tail.sql":
            run_script(OLD, script, cluster[1])
        write_keys(cluster)
        cairn(cluster, 0, "sql", "-c", "CREATE TABLE moving (id int PRIMARY KEY); INSERT INTO moving VALUES (0)")
        cairn(cluster, 0, "sql", "-c", "CREATE TABLE loaded (id int PRIMARY KEY)")
        for name, rows in ("many", 6000), ("few", 3):  # for a broadcast join
            cairn(cluster, 0, "sql", "-c", f"CREATE TABLE {name} (id int PRIMARY KEY)")
            cairn(cluster, 0, "sql", "-c", f"INSERT INTO {name} SELECT generate_series(1, {rows})")
            cairn(cluster, 0, "sql", "-c", f"ANALYZE {name}")
        with LedgerBank(cluster) as bank:
            roll(cluster, bank, [NEW, OLD] * ROUNDS + [NEW], load_and_change_a_key)
            equal([not_upgraded(LAST_LEVEL)] * 3, levels(cluster))
            cairn(cluster, 0, "cluster", "upgrade")
            equal([UPGRADED] * 3, levels(cluster))
            bank.await_progress()
            within(cairn(cluster, 0, "cluster", "upgrade"), "already")
        for node in cluster.nodes:
            bank.audit(node)
            equal(expected(OLD), run_checks(OLD, node))
            check_keys(node)
        cairn(cluster, 0, "check")


class Loader:
    """Replaces the rows of a table again and again, each time by a load of several portions and an index build."""

    ROWS = 40_000

    def __init__(self, cluster):
        self.cluster, self.loads, self.stopping = cluster, 0, False

    def run(self):
        for turn in itertools.count():
            if self.stopping:
                return
            try:
                with self.cluster[1 + turn % 3].connect(timeout_s=120) as sql:
                    sql.run(f"DROP TABLE IF EXISTS t; CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t "
                            f"SELECT g, -g FROM generate_series(1, {self.ROWS}) g; CREATE UNIQUE INDEX ON t (v)")
                    equal(str(self.ROWS), sql.query("SELECT count(*) FROM t WHERE v < 0").value)
                self.loads += 1
            except pgwire.PgError as error:
                if error.sqlstate not in ("40001", "40003", "57P01", "57P03"):
                    raise
            except (pgwire.Lost, OSError):  # its node is being replaced
                pass

    def await_progress(self, running):
        loads = self.loads
        until("two more loads", lambda: running.done() or self.loads >= loads + 2, 240)


@with_binaries
def loads_go_on_at_every_stage_of_a_rolling_upgrade():
    with cluster_of(OLD, flags=["--range-size=2M"]) as cluster, ThreadPoolExecutor(1) as pool:
        loader = Loader(cluster)
        running = pool.submit(loader.run)
        try:
            for node in cluster.nodes:
                loader.await_progress(running)
                replace(node, NEW)
            loader.await_progress(running)
            cairn(cluster, 0, "cluster", "upgrade")
            loader.await_progress(running)
        finally:
            loader.stopping = True
        running.result()
        for node in cluster.nodes:
            with node.connect() as sql:
                equal(str(Loader.ROWS), sql.query("SELECT count(*) FROM t WHERE v = -id").value)
        cairn(cluster, 0, "check")


@with_binaries
def no_serial_key_is_given_twice_in_a_rolling_upgrade():
    with cluster_of(OLD) as cluster, Serials(cluster) as serials:
        for node in cluster.nodes:
            serials.await_progress()
            replace(node, NEW)
        cairn(cluster, 0, "cluster", "upgrade")
        for node in cluster.nodes:
            serials.await_progress()
            replace(node, NEW)
        serials.await_progress()


@with_binaries
def nodes_of_both_releases_are_drained_and_removed_through_a_node_of_the_last_one():
    with cluster_of(OLD) as cluster:
        new = replace(cluster[2], NEW)
        add_node(cluster, OLD).await_serving()
        for node in cluster[3], new:
            cairn(cluster, 0, "node", "drain", str(node.number))
            fails("57P03", node.connect)
            cairn(cluster, 0, "node", "resume", str(node.number))
        cairn(cluster, 0, "node", "remove", "4")
        within(cairn(cluster, 1, "node", "remove", "2"), "only 2 would remain")
        assert new.serves()


@with_binaries
def the_last_release_reads_what_this_build_wrote():
    with cluster_of(OLD, 1) as cluster:
        node = replace(cluster[1], NEW)
        run_script(OLD, "make.sql", node)
        write_keys(cluster)
        truncate_log(node)
        run_script(OLD, "tail.sql", node)
        equal(expected(OLD), run_checks(OLD, replace(node, OLD)))
        check_keys(node)


@with_binaries
def snapshots_travel_from_each_release_to_the_other():
    with cluster_of(OLD, flags=["--placed-by-hand", "--leaders-apart"]) as cluster:
        with LedgerBank(cluster) as bank:
            def move_and_lead(source, target):
                """A new replica is filled by a snapshot; as the leader it then serves every read."""
                for number in ("1", TABLES):
                    change_range(cluster, "move", number, source, target)
                    change_range(cluster, "transfer", number, target, "--force")
                bank.await_progress()

            bank.await_progress()
            add_node(cluster, NEW).await_serving()
            move_and_lead(3, 4)
            replace(cluster[1], NEW)
            replace(cluster[2], NEW)
            move_and_lead(4, 3)
        bank.audit(cluster[3])


@with_binaries
def founders_of_both_releases_share_their_tables():
    for first, others in ((NEW, OLD), (OLD, NEW)):
        cluster = cluster_of(others)
        cluster[1].release = first
        with cluster:
            run_script(OLD, "make.sql", cluster[1])
            run_script(OLD, "tail.sql", cluster[2])
            for node in cluster.nodes:
                equal(expected(OLD), run_checks(OLD, node))
            equal([(LAST_LEVEL, LAST_LEVEL)] * 3, [row[1:] for row in levels(cluster)])
            within(cairn(cluster, 1, "cluster", "upgrade"), f"supports only feature level {LAST_LEVEL}")


@with_binaries
def no_dependent_is_missed_whichever_release_has_created_it():
    def create(node, name):
        with node.connect() as sql:
            sql.query(f"CREATE TABLE {name} (n int); CREATE VIEW {name}_view AS TABLE {name}")
        names.append(name)

    def check(node):
        with node.connect() as sql:
            for name in names:
                fails("2BP01", lambda: sql.query(f"ALTER TABLE {name} DROP n"))

    names = []
    with cluster_of(OLD) as cluster:
        create(replace(cluster[1], NEW), "by_new")
        check(cluster[1])
        create(cluster[2], "by_old")
        for node in cluster.nodes:
            check(node)
        for node in cluster[2], cluster[3]:
            replace(node, NEW)
        cairn(cluster, 0, "cluster", "upgrade")
        for node in cluster.nodes:
            check(node)
            create(node, f"upgraded_{node.number}")
        check(cluster[1])


@with_binaries
def a_schema_change_waits_for_the_writers_of_both_releases():
    """From feature level 9 on, GRANT and ADD COLUMN need not wait."""
    check_waits("8", ["CREATE INDEX ON t (n)", "GRANT SELECT ON t TO PUBLIC", "ALTER TABLE t ADD m int"])
    check_waits(LAST_LEVEL, ["CREATE INDEX ON t (n)"])


def check_waits(level, changes):
    with cluster_of(OLD, flags=[f"--max-feature-level={level}"]) as cluster, ThreadPoolExecutor(1) as pool:
        for node in cluster[1], cluster[3]:
            replace(node, NEW)
        migration, observer = cluster[1].connect(), cluster[3].connect()
        migration.query("CREATE TABLE t (n int)")
        is_waiting = f"SELECT cardinality(pg_blocking_pids({migration.pid})) > 0"
        for change in changes:
            for node in cluster[2], cluster[3]:
                with node.connect() as writer, cluster[2].connect() as later:
                    writer.query("BEGIN ISOLATION LEVEL READ COMMITTED; INSERT INTO t VALUES (1)")
                    changed = pool.submit(migration.query, change)
                    until("the change waits", lambda: observer.query(is_waiting).value == "t")
                    later.query("INSERT INTO t VALUES (1)")
                    equal("COMMIT", writer.query("COMMIT").tag)
                    changed.result()
                change = change.replace("ADD m int", "DROP m").replace("SELECT", "INSERT")
        equal(str(4 * len(changes)), observer.query("SELECT count(*) FROM t WHERE n = 1").value)
        cairn(cluster, 0, "check")


@with_binaries
def schema_changes_damage_nothing_at_any_stage_of_a_rolling_upgrade():
    def run_changes(node):
        writers.await_progress()
        writers.errors.clear()
        with node.connect(timeout_s=120) as migration:
            for change in CHANGES:
                migration.query(change)
                cairn(cluster, 0, "check")

    # An unplanned election, which a busy machine can cause, drops row locks.
    with cluster_of(OLD, flags=["--min-election-timeout=3s"]) as cluster:
        with cluster[1].connect() as sql:
            create_tables(sql)
        with Writers(cluster.nodes) as writers:
            run_changes(replace(cluster[1], NEW))
            replace(cluster[2], NEW)
            run_changes(cluster[3])
            run_changes(replace(cluster[3], NEW))
            with ThreadPoolExecutor(1) as pool:
                changing = pool.submit(run_changes, cluster[2])
                cairn(cluster, 0, "cluster", "upgrade")
                changing.result()
            run_changes(cluster[1])
        equal({}, writers.errors)
