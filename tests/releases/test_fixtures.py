"""What can be shown without an old binary: directories that the releases wrote."""
import os

from cairntest.check import equal, test, within
from cairntest.processes import until
from releases import (FIXTURES, FORMAT_1, LAYOUTS, LEVEL_0, LEVEL_3, LEVEL_4, LEVEL_5, LEVEL_6, LEVEL_7, NEWEST,
                      RELEASE_0_10, RELEASE_0_11, cairn, check_keys, cluster_of, expected, fingerprint,
                      for_later_releases, levels, run_checks, unpack)
from stored_json import check_documents


@for_later_releases
def directories_of_release_n_open_on_every_engine_and_stay_at_its_level(release, level):
    for layout, (engine, nodes) in LAYOUTS.items():
        directory = unpack(release, layout)
        if engine == "mem":  # the only one that needs its flag; a start without it leaves this file of RocksDB behind
            with open(f"{directory}/n1/engine/IDENTITY", "x", encoding="utf-8"):
                pass
        with cluster_of("", nodes, ["--engine=mem"] if engine == "mem" else [], directory) as cluster:
            equal(expected(release), run_checks(release, cluster[nodes]), layout)
            check_keys(cluster[nodes])
            check_documents(cluster[nodes], "samples", "p")
            until(f"{layout}: level {level}", lambda: levels(cluster) == [(NEWEST, level, level)] * nodes)
            cairn(cluster, 0, "check")


@for_later_releases
def a_cluster_of_release_n_is_upgraded(release, level):
    with cluster_of("", directory=unpack(release, "three")) as cluster:
        until("the nodes know their new addresses", lambda: levels(cluster) == [(NEWEST, level, level)] * 3)
        if level == NEWEST:
            within(cairn(cluster, 0, "cluster", "upgrade"), "already")
            return
        within(cairn(cluster, 0, "cluster", "upgrade"), f"is at feature level {NEWEST}")
        equal([(NEWEST,) * 3] * 3, levels(cluster))
        cluster.kill_all()
        equal(expected(release, upgraded=True), run_checks(release, cluster.start()[3]))
        check_keys(cluster[3])
        cluster[3].stop()
        cluster.flags.append(f"--max-feature-level={level}")
        equal(1, cluster[3].start().await_end())
        within(cluster[3].log_tail(), f"has the format of feature level {NEWEST}")


@test
def definitions_of_earlier_releases_keep_their_functions_beside_new_overloads():
    """Each new function would make the stored calls ambiguous, or match them better."""
    for release in LEVEL_3, LEVEL_4, LEVEL_5, LEVEL_6, LEVEL_7, RELEASE_0_10, RELEASE_0_11:
        with cluster_of("", 1, directory=unpack(release, "rocksdb")) as cluster:
            cairn(cluster, 0, "cluster", "upgrade")
            with cluster[1].connect(database="diary") as sql:
                sql.run("CREATE FUNCTION twice(n int) RETURNS int IMMUTABLE RETURN 1000")
                sql.run("CREATE TABLE copied (LIKE posts INCLUDING ALL)")
                for table in "posts", "copied":
                    equal("0", sql.query(f"INSERT INTO {table} (id) VALUES (99) RETURNING edits").value)
                if release != LEVEL_3:
                    equal("300", sql.query("SELECT best()").value)
                if release in (LEVEL_6, LEVEL_7, RELEASE_0_10, RELEASE_0_11):
                    sql.run("""CREATE FUNCTION own.sqrt(int, int DEFAULT 0) RETURNS int RETURN 0;
                        CREATE FUNCTION first_of(int[]) RETURNS int RETURN 0""")
                    equal([("104", "213")], sql.query("SELECT stored, own.bound_root(4) FROM own.both_roots").rows)
                    equal("14", sql.query("SELECT sum(first_of) FROM square_view").value)
            cairn(cluster, 0, "check")


@for_later_releases
def a_backup_of_release_n_restores_whole(release, level):
    with cluster_of("", 1) as cluster:
        cairn(cluster, 0, "restore", f"--from={FIXTURES / release / 'backup'}")
        equal([(NEWEST,) * 3], levels(cluster))
        equal(expected(release, upgraded=True), run_checks(release, cluster[1]))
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
def directories_of_level_0_open_on_every_engine_and_stay_at_that_level():
    for layout, (engine, nodes) in LAYOUTS.items():
        if nodes == 1:
            with cluster_of("", 1, [f"--engine={engine}"], unpack(LEVEL_0, layout)) as cluster:
                equal(expected(LEVEL_0), run_checks(LEVEL_0, cluster[1]), layout)
                check_documents(cluster[1], "samples", "p")
                equal([(NEWEST, "0", "0")], levels(cluster), layout)


@test
def a_cluster_of_level_0_is_upgraded_only_when_every_node_is_ready():
    with cluster_of("", directory=unpack(LEVEL_0, "three")) as cluster:
        equal(expected(LEVEL_0), run_checks(LEVEL_0, cluster[2]))
        until("the nodes know their new addresses", lambda: levels(cluster) == [(NEWEST, "0", "0")] * 3)
        cluster[3].stop()
        until("a refusal that names the node", lambda: "cairn node remove 3" in cairn(cluster, 1, "cluster", "upgrade"))
        cluster.flags.append("--max-feature-level=0")
        cluster[3].start().await_serving()
        within(cairn(cluster, 1, "cluster", "upgrade"), "nothing was changed", "node 3 supports only feature level 0")
        cluster[3].stop()
        cluster.flags.pop()
        cluster[3].start().await_serving()
        until("every node can still roll back", lambda: levels(cluster) == [(NEWEST, "0", "0")] * 3)

        within(cairn(cluster, 1, "cluster", "upgrade", "--dir=mistyped"), "holds no local cluster")
        within(cairn(cluster, 0, "cluster", "upgrade"), f"is at feature level {NEWEST}")
        equal([(NEWEST,) * 3] * 3, levels(cluster))
        within(cairn(cluster, 0, "cluster", "upgrade"), "already")
        cluster.kill_all()
        equal(expected(LEVEL_0), run_checks(LEVEL_0, cluster.start()[3]))
        cluster[3].stop()
        cluster.flags.append("--max-feature-level=0")
        equal(1, cluster[3].start().await_end())
        within(cluster[3].log_tail(), f"has the format of feature level {NEWEST}")


@test
def a_directory_of_format_1_is_left_alone_and_the_migration_is_named():
    for layout in ("rocksdb", "killed", "three"):
        node = cluster_of("", 1, directory=unpack(FORMAT_1, layout))[1]
        before = fingerprint(node.data)
        equal(1, node.start().await_end())
        within(node.log_text(), "release 0.1", "make migrate")
        equal([], [path for path, _ in before.items() ^ fingerprint(node.data).items() if path.name != "LOCK"])
