"""Room on the disk: what is deleted gives it back, also when there is none left."""
import glob
import os
import time
import urllib.request

from cairntest import pgwire
from cairntest.check import equal, say, slow, test
from cairntest.processes import SLOW, Cluster, until
from helpers.full_disk import MIB, Ballast, disk_full, unharmed
from helpers.nodes import metric

RETENTION_S = 20


def fill_up(node, first_key):
    """Rows of 50 kB that no engine can compress, until one is refused: how many there was room for."""
    with node.connect(timeout_s=60 * SLOW) as connection:
        connection.query("SET statement_timeout = '20s'")
        connection.prepare("add", "INSERT INTO big VALUES ($1, $2)")
        for key in range(first_key, first_key + 20_000):
            try:
                connection.execute("add", key, os.urandom(25_000).hex())
            except pgwire.PgError as error:
                equal("53100", error.sqlstate)
                return key - first_key
    raise AssertionError("the disk has no end")


@slow
def deleting_on_a_full_disk_makes_room_for_new_rows():
    disk_full((400, 400, 400), delete_and_fill_again, flags=[f"--retention={RETENTION_S}s"])


def delete_and_fill_again(cluster, _disks):
    pids = [node.process.pid for node in cluster.nodes]
    first = fill_up(cluster[1], 0)
    say(f"{first} rows of 50 kB, then no room")
    began = time.monotonic()

    def deleted():
        with cluster[2].connect(timeout_s=60 * SLOW) as connection:
            return connection.query("DELETE FROM big").tag
    say(f"{deleted()} after {time.monotonic() - began:.1f} s")

    rows, key = 0, 100_000

    def as_many_again():
        nonlocal rows, key
        rows += fill_up(cluster[3], key)
        key += 20_000
        return rows >= first * 3 // 4
    until(f"room for {first * 3 // 4} new rows", as_many_again, 120 * SLOW, 0.5)
    say(f"room for {rows} new rows after {time.monotonic() - began:.1f} s")
    unharmed(cluster, pids)


@slow
def a_table_that_is_dropped_on_a_full_disk_is_swept():
    disk_full((250, 250, 250), drop_when_full, flags=["--retention=5s"])


def drop_when_full(cluster, disks):
    with cluster[1].connect(timeout_s=60 * SLOW) as connection:
        connection.query("CREATE TABLE many (id int4 PRIMARY KEY)")
        connection.query("INSERT INTO many SELECT generate_series(1, 2500)")  # enough for a range deletion
        for disk in disks:
            Ballast(disk, 60)  # less to fill
        fill_up(cluster[1], 0)
        connection.query("DROP TABLE many")
    until("the rows are swept", lambda: sum(metric(node, "cairn_sql_swept_rows_total") for node in cluster.nodes) == 2500, 30 * SLOW, 0.2)


def table_file_bytes(node):
    try:
        return sum(os.path.getsize(path) for path in glob.glob(f"{node.data}/**/*.sst", recursive=True))
    except FileNotFoundError:  # compacted meanwhile
        return table_file_bytes(node)


def has_table_files(node, size_bytes):
    """An idle node keeps up to 32 MiB in its memtable. If that leaves too little in files, defragmenting flushes it."""
    if table_file_bytes(node) <= size_bytes:
        url = f"http://127.0.0.1:{node.port}/v3/maintenance/defragment"
        urllib.request.urlopen(url, b"{}", timeout=30 * SLOW).close()
    return table_file_bytes(node) > size_bytes


@slow
def a_dropped_table_frees_its_disk_space_on_every_replica():
    with Cluster(flags=["--retention=5s", "--range-size=16M"]) as cluster:
        with cluster[1].connect(timeout_s=60 * SLOW) as connection:
            connection.query("CREATE TABLE big AS SELECT g, '" + os.urandom(20_000).hex() + "' AS filler "
                             "FROM generate_series(1, 1200) g")
            until("the rows are in table files",
                  lambda: all(has_table_files(node, 20 * MIB) for node in cluster.nodes), every_s=1)
            connection.query("DROP TABLE big")

            def is_free():
                connection.run("CREATE TABLE wakes_the_sweeper (); DROP TABLE wakes_the_sweeper")
                return max(map(table_file_bytes, cluster.nodes)) < MIB
            until("the space is free", is_free, 90 * SLOW, 1)
        assert 1 <= sum(metric(node, "cairn_sql_swept_ranges_total") for node in cluster.nodes) <= 10


@test
def a_transfer_to_a_node_without_room_is_not_reported_as_done():
    disk_full((None, None, 250), a_transfer_to_a_node_without_room, flags=["--leaders-apart"])


def a_transfer_to_a_node_without_room(cluster, disks):
    """Node 3 answers and keeps up, so the leader begins to hand over whenever it is asked. But it declines to lead."""
    tables = cluster.ranges()[-1]["range"]
    until("node 1 leads", lambda: cluster.cairn("range", "transfer", tables, 1)[0] == 0)
    room = os.statvfs(disks[2])
    Ballast(disks[2], room.f_bavail * room.f_frsize // MIB - 8)  # less is left than an engine keeps in reserve

    def refused():  # until node 3 has looked at its disk it takes over, and then gives way again
        code, text = cluster.cairn("range", "transfer", tables, 3)
        return code == 1 and f"node 3 has not taken over range {tables}" in text
    until("the transfer is refused", refused)
