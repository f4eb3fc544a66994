"""A node whose tz database lacks a zone that a role or a database has as its default."""
import shutil

from cairntest.check import equal, fails, skip, test, within
from cairntest.processes import Cluster, run_program, until

HIDE_ASIA = ["unshare", "--user", "--map-root-user", "--mount", "sh", "-ec",
             'mount -t tmpfs tmpfs /usr/share/zoneinfo/Asia; exec "$@"', "sh"]


@test
def a_session_fails_if_its_stored_zone_is_unknown_unless_it_sets_one():
    if not shutil.which("unshare") or run_program([*HIDE_ASIA, "true"])[0] != 0:
        skip("needs user namespaces")
    with Cluster(nodes=1, flags=["--insecure"]) as cluster:
        node = cluster[1]
        with node.connect() as sql:
            sql.run("CREATE TABLE t (id int PRIMARY KEY); CREATE USER ada; CREATE USER bob")
            sql.run("ALTER ROLE ada SET timezone = 'Asia/Tokyo'; ALTER ROLE bob SET timezone = 'Europe/Rome'")
            sql.run("ALTER DATABASE cairn SET timezone = 'Asia/Seoul'")
        within(cluster.cairn("sql", "-c", "SHOW timezone")[1], "Asia/Seoul")
        node.kill()
        command = node.command()
        node.command = lambda: [*HIDE_ASIA, *command]
        node.start()

        def zone(**settings):
            with node.connect(**settings) as sql:
                sql.query("SELECT now()")
                return sql.query("SHOW timezone").value

        equal("Europe/Rome", until("the node serves", lambda: zone(user="bob")))
        fails("22023", zone)
        fails("22023", lambda: zone(user="ada", database="postgres"))
        equal("UTC", zone(database="postgres"))
        equal("UTC", zone(timezone="UTC"))
        equal("Europe/Oslo", zone(user="ada", options="-c TimeZone=Europe/Oslo"))
        status, text = cluster.cairn("sql", "-c", "SELECT 1")
        equal(1, status)
        within(text, '"Asia/Seoul"', "tzdata-legacy", "PGTZ=UTC psql.")
        equal(0, cluster.cairn("feed", "t", "--until=now")[0])
