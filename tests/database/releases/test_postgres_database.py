"""Up to release 0.12, `postgres` was another name of `cairn`. For the data of those releases it stays one."""
from cairntest.check import equal, fails, test
from cairntest.postgres import program
from cairntest.processes import run_program, temporary_directory, until
from releases import FIXTURES, LEVEL_8, UPGRADED, cairn, cluster_of, levels, unpack


def rows(node, database, text):
    with node.connect(database=database) as sql:
        return sql.run(text)[-1].rows


def check_shared(node):
    rows(node, "postgres", "INSERT INTO through_postgres VALUES (2); CREATE TABLE later AS SELECT 3")
    for database in "postgres", "cairn":
        equal([("1",), ("2",), ("3",)], rows(node, database, "TABLE through_postgres UNION TABLE later ORDER BY 1"))


@test
def tables_written_through_postgres_stay_there_after_the_upgrade():
    with cluster_of("", 1, directory=unpack(LEVEL_8, "rocksdb")) as cluster:
        until("the upgrade", lambda: cluster.cairn("cluster", "upgrade")[0] == 0)
        equal([UPGRADED], levels(cluster))
        rows(cluster[1], "postgres", "CREATE DATABASE fresh")
        check_shared(cluster[1])


@test
def tables_written_through_postgres_stay_there_after_a_restore_into_a_new_cluster():
    backups = temporary_directory()
    with cluster_of("", 1) as first, cluster_of("", 1) as second:
        with first[1].connect(database="postgres") as early:
            cairn(first, 0, "restore", f"--from={FIXTURES / LEVEL_8 / 'backup'}")
            fails("3D000", lambda: early.run("CREATE TABLE lost ()"))  # its database is not in the backup
        cairn(first, 0, "backup", f"--to={backups}")
        cairn(second, 0, "restore", f"--from={backups}")
        for cluster in first, second:
            check_shared(cluster[1])


@test
def a_dump_of_an_older_cluster_loads_into_the_database_that_pg_dumpall_connected_to():
    def client(name, cluster, *words):
        equal(0, *run_program([program(name), "-h", "127.0.0.1", "-p", cluster.port, "-U", "cairn", *words]))

    dump = f"{temporary_directory()}/cluster.sql"
    with cluster_of("", 1, directory=unpack(LEVEL_8, "rocksdb")) as source:
        for database, other in ("cairn", "postgres"), ("postgres", "cairn"):
            client("pg_dumpall", source, "-l", database, "--exclude-database=diary", "-f", dump)
            with cluster_of("", 1) as target:
                client("psql", target, "-Xqf", dump)
                equal([("1",)], rows(target[1], database, "TABLE through_postgres"))
                fails("42P01", lambda: rows(target[1], other, "TABLE through_postgres"))
