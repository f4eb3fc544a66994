"""What can be shown without an old binary: directories that the releases wrote."""
import os
import shutil

from cairntest.check import equal, test, within
from cairntest.processes import CAIRN, run_program, temporary_directory, until
from releases import (FIXTURES, FORMAT_1, LAYOUTS, LEVEL_0, LEVEL_3, LEVEL_4, LEVEL_5, LEVEL_6, LEVEL_7, LEVEL_8,
                      LEVEL_9, LOWEST, RELEASE_0_10, RELEASE_0_11, UPGRADED, cairn, check_keys, cluster_of, expected,
                      fingerprint, for_later_releases, levels, not_upgraded, run_checks, unpack, write_keys)
from stored_json import check_documents


@for_later_releases
def directories_of_release_n_open_on_every_engine(release, level):
    for layout, (engine, nodes) in LAYOUTS.items():
        directory = unpack(release, layout)
        if engine == "mem":  # the only one that needs its flag; a start without it leaves this file of RocksDB behind
            with open(f"{directory}/n1/engine/IDENTITY", "x", encoding="utf-8"):
                pass
        with cluster_of("", nodes, ["--engine=mem"] if engine == "mem" else [], directory) as cluster:
            equal(expected(release), run_checks(release, cluster[nodes]), layout)
            check_keys(cluster[nodes])
            check_documents(cluster[nodes], "samples", "p")
            until(f"{layout}: all are raised", lambda: levels(cluster) == [not_upgraded(level)] * nodes)
            cairn(cluster, 0, "check")


@for_later_releases
def a_cluster_of_release_n_is_upgraded_and_survives_a_crash_with_two_of_its_nodes(release, level):
    with cluster_of("", directory=unpack(release, "three")) as cluster:
        until("the nodes know their new addresses", lambda: levels(cluster) == [not_upgraded(level)] * 3)
        cairn(cluster, 0, "cluster", "upgrade")
        equal([UPGRADED] * 3, levels(cluster))
        cluster.kill_all()
        cluster[1].start()
        equal(expected(release), run_checks(release, cluster[3].start().await_serving()))
        check_keys(cluster[3])


@test
def definitions_of_earlier_releases_keep_their_functions_beside_new_overloads():
    """Each new function would make the stored calls ambiguous, or match them better."""
    for release in LEVEL_3, LEVEL_4, LEVEL_5, LEVEL_6, LEVEL_7, RELEASE_0_10, RELEASE_0_11, LEVEL_8, LEVEL_9:
        with cluster_of("", 1, directory=unpack(release, "rocksdb")) as cluster:
            with cluster[1].connect(database="diary") as sql:
                sql.run("CREATE FUNCTION twice(n int) RETURNS int IMMUTABLE RETURN 1000")
                sql.run("CREATE TABLE copied (LIKE posts INCLUDING ALL)")
                for table in "posts", "copied":
                    equal("0", sql.query(f"INSERT INTO {table} (id) VALUES (99) RETURNING edits").value)
                if release != LEVEL_3:
                    equal("300", sql.query("SELECT best()").value)
                if release in (LEVEL_6, LEVEL_7, RELEASE_0_10, RELEASE_0_11, LEVEL_8, LEVEL_9):
                    sql.run("""CREATE FUNCTION own.sqrt(int, int DEFAULT 0) RETURNS int RETURN 0;
                        CREATE FUNCTION first_of(int[]) RETURNS int RETURN 0""")
                    equal([("104", "213")], sql.query("SELECT stored, own.bound_root(4) FROM own.both_roots").rows)
                    equal("14", sql.query("SELECT sum(first_of) FROM square_view").value)
            cairn(cluster, 0, "check")


@test
def a_definition_that_release_0_13_cannot_follow_needs_the_upgrade():
    """It would ignore security_invoker, and it lacks the other names."""
    creates = ["CREATE VIEW invoked WITH (security_invoker) AS SELECT 1",
               "CREATE VIEW elements AS SELECT data_type FROM information_schema.element_types",
               "CREATE VIEW typed AS SELECT 'a'::information_schema.character_data",
               "CREATE TABLE checked (n int CHECK (information_schema._pg_numeric_scale(23, n) = 0))",
               "CREATE TABLE filled (n int DEFAULT _pg_char_max_length(1043, 14))"]
    with cluster_of("", 1, directory=unpack(LEVEL_9, "rocksdb")) as cluster:
        for create in creates:
            within(cairn(cluster, 1, "sql", "-c", create), "0A000", "cairn cluster upgrade")
        cairn(cluster, 0, "sql", "-c", "SELECT max(numeric_scale) FROM information_schema.columns")
        cairn(cluster, 0, "cluster", "upgrade")
        cairn(cluster, 0, "sql", "-c", ";".join(creates))


@test
def an_old_index_whose_function_now_calls_an_overload_serves_no_query_until_it_is_rebuilt():
    """On release 0.7, text_root(4) was 2 in every session."""
    def roots_with(value):
        query = f"SELECT n FROM roots WHERE text_root(n) = {value}"
        return sql.query(query).rows, "roots_text_root_idx" in str(sql.query(f"EXPLAIN {query}").rows)

    with cluster_of("", 1, directory=unpack(LEVEL_5, "killed")) as cluster, cluster[1].connect(database="diary") as sql:
        sql.run("SET search_path = own; SET enable_seqscan = off")
        equal([([], False), ([("4",)], False)], [roots_with(2), roots_with(-1)])
        within(cairn(cluster, 0, "check"), 'index "roots_text_root_idx"', "own.sqrt overloads", "pg_catalog.")
        sql.run("""DROP INDEX roots_text_root_idx; CREATE OR REPLACE FUNCTION text_root(n int) RETURNS float8
            LANGUAGE sql IMMUTABLE AS 'SELECT pg_catalog.sqrt(n)'; CREATE INDEX ON roots (text_root(n))""")
        equal(([("4",)], True), roots_with(2))
        assert "skip" not in cairn(cluster, 0, "check")


@for_later_releases
def a_backup_of_release_n_restores_whole(release, _level):
    with cluster_of("", 1) as cluster:
        cairn(cluster, 0, "restore", f"--from={FIXTURES / release / 'backup'}")
        equal([UPGRADED], levels(cluster))
        equal(expected(release), run_checks(release, cluster[1]))
        check_keys(cluster[1])
        cairn(cluster, 0, "check")


@test
def a_rocksdb_store_opens_without_its_identity_file():
    for flags in [], ["--engine=rocksdb"]:
        directory = unpack(RELEASE_0_11, "rocksdb")
        os.remove(f"{directory}/n1/engine/IDENTITY")
        with cluster_of("", 1, flags, directory) as cluster:
            check_keys(cluster[1])


@test
def directories_of_release_0_2_open_on_every_engine():
    for layout, (engine, nodes) in LAYOUTS.items():
        with cluster_of("", nodes, [f"--engine={engine}"], unpack(LEVEL_0, layout)) as cluster:
            equal(expected(LEVEL_0), run_checks(LEVEL_0, cluster[nodes]), layout)
            check_documents(cluster[nodes], "samples", "p")
            until(f"{layout}: all are raised", lambda: levels(cluster) == [not_upgraded(LOWEST)] * nodes)
            cairn(cluster, 0, "check")


@test
def data_of_release_0_2_keeps_ctype_c_and_is_found_in_the_default_database_also_after_a_restore():
    def lower_in(cluster, database):
        with cluster[1].connect(database=database) as sql:
            return sql.query("SELECT lower('É')").value

    backups = temporary_directory()
    with cluster_of("", 1, directory=unpack(LEVEL_0, "killed")) as source, cluster_of("", 1) as target:
        with source[1].connect() as sql:
            check_documents(source[1], "samples", "p")
            rows = sql.query("SELECT count(*) FROM samples").value
            equal("É", lower_in(source, "cairn"))
            cairn(source, 0, "backup", f"--to={backups}")
            sql.run("CREATE DATABASE fresh")
        with source[1].connect(database="postgres") as sql:
            equal(rows, sql.query("SELECT count(*) FROM samples").value)
        equal(["É", "é"], [lower_in(source, database) for database in ("cairn", "fresh")])
        cairn(target, 0, "restore", f"--from={backups}")
        equal("É", lower_in(target, "cairn"))
        equal(expected(LEVEL_0), run_checks(LEVEL_0, target[1]))


@test
def the_etcd_api_starts_at_revision_1_beside_the_tables_of_release_0_2():
    with cluster_of("", 1, directory=unpack(LEVEL_0, "killed")) as cluster:
        write_keys(cluster)
        check_keys(cluster[1])
        equal(expected(LEVEL_0), run_checks(LEVEL_0, cluster[1]))


@test
def a_copy_that_release_0_2_wrote_is_refused_once_its_node_has_run_this_release():
    with cluster_of("", directory=unpack(LEVEL_0, "three")) as cluster:
        until("the guard is active", lambda: os.path.exists(f"{cluster[3].data}/control"))
        cluster[2].kill()
        until("nodes 1 and 3 commit", lambda: cluster.cairn("sql", "-c", "CREATE TABLE IF NOT EXISTS late ()")[0] == 0)
        cluster[3].kill()
        shutil.rmtree(cluster[3].data)
        shutil.move(f"{unpack(LEVEL_0, 'three')}/n3", cluster[3].data)
        equal(1, cluster[3].start().await_end())
        within(cluster[3].log_tail(), "is an old copy")


@test
def one_directory_of_an_old_cluster_is_recovered():
    for release in LEVEL_0, LEVEL_6:
        old, new = unpack(release, "three"), temporary_directory()
        code, text = run_program([CAIRN, "recover", f"--output={new}/n1", f"{old}/n1"])
        equal(0, code, text)
        with cluster_of("", 1, directory=new) as cluster:
            equal(expected(release), run_checks(release, cluster[1]))
            equal([not_upgraded(LOWEST)], levels(cluster))


@test
def a_directory_of_format_1_is_left_alone_and_the_migration_is_named():
    for layout in ("rocksdb", "killed", "three"):
        node = cluster_of("", 1, directory=unpack(FORMAT_1, layout))[1]
        before = fingerprint(node.data)
        equal(1, node.start().await_end())
        within(node.log_text(), "release 0.1", "make migrate")
        equal([], [path for path, _ in before.items() ^ fingerprint(node.data).items() if path.name != "LOCK"])
