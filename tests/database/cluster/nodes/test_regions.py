"""Regions on real processes, with the simulated network of `cairn cluster start --regions`."""
import os
import random
import signal
from pathlib import Path

from cairntest import pgwire
from cairntest.check import equal, fails, soak, test, within
from cairntest.processes import CAIRN, CAIRND, SLOW, Cluster, run_program, until
from helpers.nodes import metric

STALE_COUNT = "SELECT count(*) FROM t AS OF SYSTEM TIME follower_read_timestamp()"


def cairn(cluster, *words, status=0):
    flags = [f"--dir={cluster.directory}", f"--port={cluster.port}"]
    if words[1] not in ("list", "set", "settings"):
        flags.append("--wait=180")
    code, text = run_program([CAIRN, *words, *flags], deadline_s=400 * SLOW)
    equal(status, code, text)
    return text


def regions(cluster):
    rows = [[cell.strip() for cell in line.split("|")] for line in cairn(cluster, "region", "list").splitlines()[2:]]
    return {row[0].split()[0]: row[1:] for row in rows if len(row) > 1}


def value_or_none(connection, sql):
    try:
        return connection.query(sql).rows[0][0]
    except pgwire.PgError:
        return None


@test
def settings_and_leader_regions_are_validated_and_stored():
    with Cluster(nodes=1, flags=["--locality=region=eu"]) as cluster, cluster[1].connect() as connection:
        within(cairn(cluster, "cluster", "set", "election_timeout", "10ms", status=2), "from 250ms to 5s")
        within(cairn(cluster, "cluster", "set", "home_region", "mars", status=1), "no node is in region mars")
        within(cairn(cluster, "cluster", "set", status=2), "a name and a value")
        within(cairn(cluster, "region", "evacuate", status=2), "name of a region")
        within(cairn(cluster, "region", "evacuate", "eu", status=1), "cannot evacuate eu")
        cairn(cluster, "cluster", "set", "election_timeout", "1s")
        within(cairn(cluster, "cluster", "settings"), "election_timeout  1000ms")
        until("the new timeout", lambda: metric(cluster[1], "cairn_election_timeout_milliseconds") == 1000)
        equal("yes", regions(cluster)["eu"][-1], "needed for quorum")
        fails("22023", lambda: connection.query("CREATE TABLE t (id int) WITH (leader_region = 'a,b')"))
        connection.run("CREATE TABLE t (id int) WITH (replicas = 3, leader_region = eu)")
        connection.run("ALTER TABLE t ADD v int; TRUNCATE t")
        equal("{replicas=3,leader_region=eu}",
              value_or_none(connection, "SELECT reloptions FROM pg_class WHERE relname = 't'"))


@test
def malformed_regions_and_network_rules_are_refused():
    cluster = Cluster()
    for names in ("", "eu,", "eu,eu", "e u", "x" * 64):
        within(cairn(cluster, "cluster", "start", f"--regions={names}", status=2), "--regions takes")
    path, dice = Path(cluster.directory, "rules"), random.Random(1)
    for bad in ("", "-1", "65536", "1x", "9" * 30, "1 1"):
        words = ["1", "2", "150"]
        words[dice.randrange(3)] = bad
        path.write_text("1 2 cut\n" + " ".join(words))
        code, text = run_program([CAIRND, f"--port={cluster.port}", f"--data={path}.d", f"--simulated-network={path}"])
        equal(2, code, text)
        within(text, "rules:2: expected two ports")


def partition_asia(cluster, asia):
    network = Path(cluster.directory, "network")
    rules = network.read_text()
    cuts = [f"{cluster[a].port} {cluster[b].port} cut\n" for a in (3, 6, 9) for b in range(1, 10) if b % 3]
    until("the rows in the past", lambda: value_or_none(asia, STALE_COUNT) == "20000", every_s=0.5)
    until("a follower read", lambda: value_or_none(asia, STALE_COUNT) and sum(
        metric(cluster[n], "cairn_store_follower_reads_total") for n in (3, 6, 9)) > 10, every_s=0.5)
    network.write_text(rules + "".join(cuts))
    until("asia to be down", lambda: regions(cluster)["asia"][0] == "down", 60 * SLOW)
    until("a warning for the others", lambda: regions(cluster)["us"][-1] == "possibly", 60 * SLOW)
    network.write_text(rules)
    cairn(cluster, "cluster", "wait")


@soak("CLUSTER_REGIONS")
def nine_nodes_survive_a_partition_an_evacuation_and_the_loss_of_their_home_region():
    cluster = Cluster(nodes=9)
    try:
        cairn(cluster, "cluster", "start", "--regions=eu,us,asia", "--nodes=9", "--cache=16M")
        with cluster[3].connect(timeout_s=60 * SLOW) as asia:
            asia.query("CREATE TABLE t (id int PRIMARY KEY, v text) WITH (leader_region = 'us')")
            asia.query("INSERT INTO t SELECT i, repeat('x', 100) FROM generate_series(1, 20000) i")
            cairn(cluster, "cluster", "wait")
            equal(["no"] * 3, [row[-1] for row in regions(cluster).values()], "needed for quorum")
            equal("1", regions(cluster)["us"][3], "leaders in us")
            partition_asia(cluster, asia)
            cairn(cluster, "region", "evacuate", "eu")
            equal("evacuated", regions(cluster)["eu"][0])
            cairn(cluster, "region", "resume", "eu")
            until("the clock to return", lambda: "clock" in regions(cluster)["eu"][3], 60 * SLOW)
            asia.query("INSERT INTO t VALUES (0)")
            for node in (1, 4, 7):
                os.kill(int(Path(cluster.directory, f"n{node}.pid").read_text()), signal.SIGKILL)
            equal("20001", until("a read", lambda: value_or_none(asia, "SELECT count(*) FROM t"), 60 * SLOW))
            asia.query("INSERT INTO t VALUES (-1)")
            cairn(cluster, "region", "evacuate", "eu", "--remove")
            equal(["us", "asia"], list(regions(cluster)))
            equal("20002", value_or_none(asia, "SELECT count(*) FROM t"))
    finally:
        cluster.kill_all()
