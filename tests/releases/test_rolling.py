"""Clusters in which this build and the binary of an earlier release run side by side."""
import functools
import os

from cairntest.bank import LedgerBank
from cairntest.check import equal, fails, say, within
from cairntest.processes import TABLES, until
from releases import (LAYOUTS, LEVEL_0, NEWEST, ReleaseNode, cairn, check_keys, cluster_of, expected,
                      for_later_releases, levels, run_checks, run_script, truncate_log, with_binaries, write_keys)
from stored_json import check_documents, store_documents

ROUNDS = int(os.environ.get("RELEASES_ROUNDS", "1"))
OLD, NEW = LEVEL_0, ""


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


def expect_old_binary_refuses(node):
    node.release = OLD
    equal(1, node.start().await_end())
    within(node.log_tail(1), "record of type 5")
    node.release = NEW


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


@functools.partial(for_later_releases, register=with_binaries)
def three_nodes_of_release_n_roll_forward_and_back_and_are_upgraded_without_losing_a_transfer(release, level):
    def change_a_key_and_try_to_upgrade():
        with cluster[1].connect() as sql:  # a sorted run, which is ingested from level 6 on
            rows = int(sql.query("SELECT count(*) FROM loaded").value)
            sql.query(f"INSERT INTO loaded SELECT generate_series({rows + 1}, {rows + 6800})")
        for node in cluster.nodes:
            with node.connect() as sql:
                equal("UPDATE 1", sql.query("UPDATE moving SET id = id + 1").tag)
                equal("1800", sql.query("SELECT count(*) FROM many JOIN few ON few.id = many.id % 10").value)
        if level != NEWEST and any(node.release == release for node in cluster.nodes):
            within(cairn(cluster, 1, "cluster", "upgrade"), "nothing was changed",
                   f"supports only feature level {level}")

    with cluster_of(release, flags=["--range-size=128K"]) as cluster:
        for script in "make.sql", "tail.sql":
            run_script(release, script, cluster[1])
        write_keys(cluster)
        cairn(cluster, 0, "sql", "-c", "CREATE TABLE moving (id int PRIMARY KEY); INSERT INTO moving VALUES (0)")
        cairn(cluster, 0, "sql", "-c", "CREATE TABLE loaded (id int PRIMARY KEY)")
        for name, rows in ("many", 6000), ("few", 3):  # for a broadcast join
            cairn(cluster, 0, "sql", "-c", f"CREATE TABLE {name} (id int PRIMARY KEY)")
            cairn(cluster, 0, "sql", "-c", f"INSERT INTO {name} SELECT generate_series(1, {rows})")
            cairn(cluster, 0, "sql", "-c", f"ANALYZE {name}")
        with LedgerBank(cluster) as bank:
            roll(cluster, bank, [NEW, release] * ROUNDS + [NEW], change_a_key_and_try_to_upgrade)
            equal([(NEWEST, level, level)] * 3, levels(cluster))
            cairn(cluster, 0, "cluster", "upgrade")
            equal([(NEWEST,) * 3] * 3, levels(cluster))
            for node in cluster.nodes:
                node.kill()
                if level != NEWEST:
                    node.release = release
                    equal(1, node.start().await_end())
                    within(node.log_tail(), f"has the format of feature level {NEWEST}")
                node.release = NEW
                node.start().await_serving()
                bank.await_progress()
                change_a_key_and_try_to_upgrade()
        if level != NEWEST:
            late = add_node(cluster, release)
            assert late.await_end() != 0
            within(late.log_text(), f"the cluster is at feature level {NEWEST}")
            cluster.nodes.remove(late)
        for node in cluster.nodes:
            bank.audit(node)
            equal(expected(release, upgraded=True), run_checks(release, node))
            check_keys(node)
        cairn(cluster, 0, "check")


@functools.partial(for_later_releases, register=with_binaries)
def the_binary_of_release_n_reads_what_this_build_wrote_at_its_level(release, level):
    with cluster_of(release, 1) as cluster:
        node = replace(cluster[1], NEW)
        run_script(release, "make.sql", node)
        write_keys(cluster)
        truncate_log(node)
        run_script(release, "tail.sql", node)
        equal(expected(release), run_checks(release, replace(node, release)))
        check_keys(node)


@functools.partial(for_later_releases, register=with_binaries)
def random_jsonb_of_release_n_reads_as_the_full_parser_reads_it(release, _level):
    with cluster_of(release, 1) as cluster:
        store_documents(cluster[1])
        check_documents(replace(cluster[1], NEW))


@with_binaries
def three_nodes_roll_forward_and_back_and_are_upgraded_without_losing_a_transfer():
    def an_old_node_prevents_the_upgrade():
        if any(node.release == OLD for node in cluster.nodes):
            within(cairn(cluster, 1, "cluster", "upgrade"), "supports only feature level 0")

    with cluster_of(OLD, flags=["--range-size=128K"]) as cluster:
        with LedgerBank(cluster) as bank:
            roll(cluster, bank, [NEW, OLD] * ROUNDS + [NEW], an_old_node_prevents_the_upgrade)
            cairn(cluster, 0, "cluster", "upgrade")
            equal([(NEWEST,) * 3] * 3, levels(cluster))
            for node in cluster.nodes:
                node.kill()
                expect_old_binary_refuses(node)
                bank.await_progress()
                node.start().await_serving()
                bank.await_progress()
        for node in cluster.nodes:
            bank.audit(node)
        say(f"{len(bank.acknowledged)} transfers acknowledged, none lost; {len(bank.unknown)} with an unknown outcome")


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
def the_old_binary_reads_what_this_build_wrote_at_level_0():
    for engine in sorted({engine for engine, _ in LAYOUTS.values()}):
        with cluster_of(OLD, 1, [f"--engine={engine}"]) as cluster:
            node = replace(cluster[1], NEW)
            run_script(OLD, "make.sql", node)
            truncate_log(node)
            run_script(OLD, "tail.sql", node)
            equal(expected(OLD), run_checks(OLD, replace(node, OLD)), engine)


@with_binaries
def founders_of_both_releases_start_at_level_0_and_share_their_tables():
    for first, others in ((NEW, OLD), (OLD, NEW)):
        cluster = cluster_of(others)
        cluster[1].release = first
        with cluster:
            run_script(OLD, "make.sql", cluster[1])
            run_script(OLD, "tail.sql", cluster[2])
            for node in cluster.nodes:
                equal(expected(OLD), run_checks(OLD, node))
            equal([("0", "0")] * 3, [row[1:] for row in levels(cluster)])


@with_binaries
def a_removed_node_does_not_hold_up_the_upgrade_and_no_old_node_joins_afterwards():
    with cluster_of(OLD, 1) as cluster:
        replace(cluster[1], NEW)
        add_node(cluster, OLD).await_serving().kill()
        within(cairn(cluster, 1, "cluster", "upgrade"), "cairn node remove 2")
        cairn(cluster, 0, "node", "remove", "2")
        cairn(cluster, 0, "cluster", "upgrade")
        late = add_node(cluster, OLD)
        assert late.await_end() != 0
        within(late.log_text(), f"the cluster is at feature level {NEWEST}", "newer release")


@with_binaries
def the_old_binary_refuses_an_upgraded_log_after_its_truncation():
    with cluster_of(OLD, 1) as cluster:
        node = replace(cluster[1], NEW)
        cairn(cluster, 0, "cluster", "upgrade")
        truncate_log(node)
        node.stop()
        expect_old_binary_refuses(node)
        node.start().await_serving()


@with_binaries
def old_views_and_foreign_keys_do_not_come_to_depend_on_temporary_objects():
    temporary = "SELECT count(*) FROM pg_namespace WHERE nspname LIKE 'pg_temp%'"
    with cluster_of(OLD, nodes=1) as cluster:
        node = cluster[1]
        with node.connect() as sql:
            sql.query("CREATE SEQUENCE s START 7; CREATE VIEW v AS SELECT nextval('s')")
            sql.query("CREATE TEMP TABLE t (a int PRIMARY KEY); CREATE TABLE p (a int PRIMARY KEY REFERENCES t)")
            sql.query("ALTER TABLE t ADD FOREIGN KEY (a) REFERENCES p")
            node.kill()
        node.release = NEW
        node.start().await_serving()
        cairn(cluster, 0, "cluster", "upgrade")
        with node.connect() as sql, node.connect() as other:
            until("the temporary table is dropped", lambda: sql.query(temporary).value == "0")
            equal("1", sql.query("INSERT INTO p VALUES (1) RETURNING a").value)
            other.query("CREATE TEMP SEQUENCE s; CREATE TYPE e AS ENUM ('a')")
            other.query("ALTER TYPE e RENAME VALUE 'a' TO 'b'")
            equal("7", sql.query("TABLE v").value)
            fails("42P01", lambda: sql.query("SET search_path = ''; TABLE public.v"))
            sql.query("RESET search_path; CREATE OR REPLACE VIEW v AS SELECT nextval('s')")
            equal("8", other.query("TABLE v").value)
