"""Disks that go back in time, and `cairn recover`."""
import os
import re
import shutil
import subprocess

from cairntest.check import equal, fails, skip, test, within
from cairntest.etcd_tools import Http, b64, etcdctl
from cairntest.processes import (CAIRN, CAIRND, TABLES, Cluster, mount_small, run_program, spawn, temporary_directory,
                                 until)
from cairntest.secure import secure_cluster
from helpers.feeds import NOW, brief, messages_of, run_feed
from helpers.full_disk import Ballast, in_a_namespace
from helpers.statements import make_table, random_text, value


def execute(node, sql):
    with node.connect() as connection:
        connection.query(sql)


def expect_end(node, *words):
    open(node.log, "w").close()
    equal(1, node.start().await_end(), node.log_text())
    within(node.log_text(), *words)


def cairn(status, *words):
    code, text = run_program([CAIRN, *words])
    equal(status, code, text)
    return text


def start_on(node, directory):
    node.command = lambda: [CAIRND, f"--port={node.port}", f"--data={directory}", *node.cluster.flags]
    return node.start().await_serving()


@test
def missing_wal_segments_are_reported_and_recover_keeps_the_rest():
    with Cluster(nodes=1) as cluster:
        node = cluster[1]
        execute(node, "CREATE TABLE t (id int PRIMARY KEY, v text)")
        for row in range(20):  # a segment holds 16 MiB
            execute(node, f"INSERT INTO t VALUES ({row}, {random_text(1000000)})")
        node.kill()
        for segment in node.segments()[1:]:
            os.remove(segment)
        expect_end(node, "the end of the WAL is missing", "cairn recover")
        new = os.path.join(cluster.directory, "new")
        within(cairn(0, "recover", node.data, f"--output={new}"), "1 of 1", "likely")
        equal("16", value(start_on(node, new), "SELECT count(*) FROM t WHERE id < 16"))


@test
def recover_makes_a_cluster_of_one_survivor_and_locks_out_the_old_members():
    with Cluster() as cluster:
        survivor, new = cluster[1], os.path.join(cluster.directory, "new")
        make_table(survivor)
        until("node 1 has the table", lambda: cluster.group("system").get("lag") == "0")
        cluster.await_converged()
        within(cairn(1, "recover", survivor.data), "in use")
        cluster.kill_all()
        within(cairn(2, "recover"), "surviving node")
        within(cairn(1, "recover", cluster.directory), "not the data directory")
        within(cairn(1, "recover", survivor.data, survivor.data), "named twice")
        within(cairn(1, "recover", survivor.data, f"--output={cluster[2].data}"), "is not empty")
        within(cairn(0, "recover", survivor.data, cluster[2].data), "2 of 3", "no recovery is")
        within(cairn(0, "recover", survivor.data), "1 of 3", "even if they were acknowledged", "--output", "paused")
        assert not os.path.exists(os.path.join(survivor.data, "FENCED")), "a plan fences nothing"

        within(cairn(0, "recover", survivor.data, f"--output={new}"), "node 4 of a new cluster", "--certs")
        expect_end(survivor, 'replaced by "cairn recover"')
        execute(start_on(survivor, new), "INSERT INTO t VALUES (3)")
        expect_end(cluster[2], 'replaced by "cairn recover"')
        shutil.rmtree(cluster[2].data)
        cluster[2].joins = True
        equal("6", value(cluster[2].start().await_serving(), "SELECT sum(id) FROM t"))


@test
def recover_ends_a_running_cluster_only_when_told_to():
    with Cluster() as cluster:
        crashed = cluster[3]
        new, newest = (os.path.join(cluster.directory, name) for name in ("new", "newest"))
        make_table(crashed)
        cairn(0, "check", f"--port={cluster.port}")
        crashed.kill()
        until("nodes 1 and 2 commit", lambda: execute(cluster[1], "UPDATE t SET id = 7 WHERE id = 2") or True)
        within(cairn(0, "recover", crashed.data), "of this cluster is still running", "only the plan")
        within(cairn(1, "recover", crashed.data, f"--output={new}", "--force"), "still running", "--even-if-alive")
        assert not os.path.exists(new) and not os.path.exists(os.path.join(crashed.data, "FENCED"))

        cairn(0, "recover", crashed.data, f"--output={new}", "--even-if-alive")
        start_on(crashed, new)
        equal(1, cluster[1].await_end())
        within(cluster[1].log_text(), "may hold newer writes")
        cluster[2].kill()
        with open(os.path.join(cluster[1].data, "FENCED"), "w") as fence:  # as release 0.9 wrote it
            fence.write('this node\'s cluster was replaced by "cairn recover". To use this machine again, '
                        'start it with an empty directory and --join\n')
        expect_end(cluster[1], "may hold newer writes")
        # The node that now answers at node 3's address is of another cluster.
        cairn(0, "recover", cluster[1].data, cluster[2].data, f"--output={newest}")
        equal("8", value(start_on(cluster[1], newest), "SELECT sum(id) FROM t"))


@test
def recover_notices_the_secure_original_of_a_copy():
    with secure_cluster(1) as secure:
        copy, new = (os.path.join(temporary_directory(), name) for name in ("copy", "new"))
        secure.stop()
        shutil.copytree(secure.cluster[1].data, copy)
        secure.start()
        within(cairn(1, "recover", copy, f"--output={new}"), f"still running at 127.0.0.1:{secure.port}")
        secure.stop()
        cairn(0, "recover", copy, f"--output={new}")


@test
def recover_keeps_the_etcd_keys_and_leases_and_reuses_no_revision():
    with Cluster(nodes=1) as cluster:
        node, new = cluster[1], os.path.join(cluster.directory, "new")
        cairn(0, "kv", "put", "a", "old", f"--port={node.port}")
        cairn(0, "kv", "put", "a", "new", "--ttl=1h", f"--port={node.port}")
        node.kill()
        cairn(0, "recover", node.data, f"--output={new}")
        http, revision = Http(start_on(node, new).port), 3 + 10 ** 9
        within(str(http.call("kv/range", key=b64("a"), revision=2)), "compacted")
        events = Http(node.port).watch(key=b64("a"), start_revision=4)
        equal(str(revision), next(event for event in events if event.get("canceled"))["compact_revision"])
        events = Http(node.port).watch(key=b64("a"), start_revision=revision)
        kept = http.call("kv/range", key=b64("a"))["kvs"][0]
        equal((b64("new"), "3"), (kept["value"], kept["mod_revision"]))
        equal(str(revision + 1), http.call("lease/revoke", ID=kept["lease"])["header"]["revision"])
        equal("DELETE", next(event for event in events if "events" in event)["events"][0]["type"])
        equal(404, http.ask("GET", "/kv/a")[0])


@test
def a_recovered_cluster_without_etcd_keys_takes_a_snapshot():
    with Cluster(nodes=1) as cluster:
        node, copy, new, snapshot = cluster[1], *(f"{cluster.directory}/{name}" for name in ("copy", "new", "snapshot"))
        node.kill()
        shutil.copytree(node.data, copy)
        cairn(0, "kv", "put", "a", "saved", f"--port={node.start().await_serving().port}")
        etcdctl([node.port], "snapshot", "save", snapshot)
        node.kill()
        cairn(0, "recover", copy, f"--output={new}")
        equal(str(1 + 10 ** 9), Http(start_on(node, new).port).call("kv/range", key=b64("a"))["header"]["revision"])
        cairn(0, "snapshot", "restore", snapshot, f"--port={node.port}")
        equal("saved", cairn(0, "kv", "get", "a", f"--port={node.port}"))


@test
def a_feed_from_before_a_recovery_or_a_restore_starts_over():
    def read(node, feed, **options):
        with node.connect() as sql:
            text = ", ".join(f"{name} = '{option}'" for name, option in options.items())
            *changes, last = messages_of(sql.query(f"READ FEED {feed} WITH ({text})"))
        return brief(changes), last.get("resolved") or last["continue"]

    with Cluster(nodes=1) as cluster:
        node, new, backups = cluster[1], os.path.join(cluster.directory, "new"), temporary_directory()
        execute(node, "CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)")
        execute(node, "CREATE FEED f FOR t")
        start = value(node, NOW)
        cairn(0, "backup", f"--to={backups}", f"--port={node.port}")
        node.kill()
        survivor = shutil.copytree(node.data, os.path.join(cluster.directory, "survivor"))
        execute(node.start().await_serving(), "INSERT INTO t VALUES (2); DELETE FROM t WHERE id = 1")
        changes, resolved = read(node, "FOR t", cursor=start)
        equal([("deleted", 1), {"id": 2}], changes, "a restart leaves cursors alone")
        cursors = (start, resolved, read(node, "FOR t", cursor=start, max_rows=1)[1],
                   read(node, "FOR t", initial_scan="true", max_rows=2)[1])
        node.kill()
        cairn(0, "recover", survivor, f"--output={new}")
        start_on(node, new)
        with Cluster(nodes=1) as restored:
            cairn(0, "restore", f"--from={backups}", f"--port={restored.port}")
            for server in (node, restored[1]):
                fails("72000", lambda: read(server, "FOR t", cursor=start, until=resolved))
                for cursor in cursors:
                    changes, fresh = read(server, "FOR t", cursor=cursor)
                    equal(["reset", {"id": 1}], changes)
                execute(server, "INSERT INTO t VALUES (3)")
                equal([{"id": 3}], read(server, "FOR t", cursor=fresh)[0])
            with restored[1].connect() as sql:
                equal([("feed/0/f", "active")], [(row[0], row[-1]) for row in sql.query("SHOW HOLDS").rows])
            for other in (cluster, restored):
                equal(["reset", {"id": 1}, {"id": 3}], brief(run_feed(other, "t", "--name=f")))
                equal([], brief(run_feed(other, "--name=f")))
        equal("1", value(node, f"SELECT sum(id) FROM t AS OF SYSTEM TIME {start}"))


@test
def recover_gives_up_a_range_without_replicas_only_with_force():
    with Cluster(nodes=1, flags=["--placed-by-hand"]) as cluster:
        survivor, new = cluster[1], os.path.join(cluster.directory, "new")
        make_table(survivor)
        cluster.add()
        until("the range has moved", lambda: cluster.cairn("range", "move", TABLES, "1", "2")[0] == 0)
        until("its replica is erased", lambda: f"replica removed node=1 range={TABLES}" in survivor.log_text())
        cluster.kill_all()
        within(cairn(1, "recover", cluster[2].data), "catalog")
        within(cairn(1, "recover", survivor.data, f"--output={new}"), "all data", "--force")
        cairn(0, "recover", survivor.data, f"--output={new}", "--force")
        execute(start_on(survivor, new), "INSERT INTO t VALUES (1)")
        equal("1", value(survivor, "SELECT count(*) FROM t"))


def tree(top):
    return [top] + [os.path.join(folder, name) for folder, dirs, files in os.walk(top) for name in dirs + files]


@test
def root_leaves_each_survivor_to_its_owner():
    if os.geteuid() != 0:
        skip("needs root")
    with Cluster() as cluster:
        make_table(cluster[1])
        cluster.kill_all()
        owners = {cluster[1].data: 65534, cluster[2].data: 65533}
        for directory, owner in owners.items():
            for path in tree(directory):
                os.chown(path, owner, owner)

        def foreign_files():
            return [path for directory, owner in owners.items() for path in tree(directory)
                    if os.stat(path).st_uid != owner]

        cairn(0, "recover", *owners)
        equal([], foreign_files())
        reader, writer = os.pipe()
        os.close(reader)
        interrupted = spawn([CAIRN, "recover", *owners], stdout=writer, stderr=subprocess.DEVNULL)
        os.close(writer)
        until("the directories are open", lambda: foreign_files() or interrupted.poll() is not None, every_s=0.001)
        interrupted.kill()
        interrupted.wait()
        until("the owners are restored", lambda: not foreign_files())
        cairn(0, "recover", *owners, f"--output={cluster.directory}/new")
        equal([], foreign_files())


@test
def recover_reports_a_full_disk():
    disk = mount_small(64)
    if disk is None:
        return in_a_namespace("recover_reports_a_full_disk")
    with Cluster(nodes=1) as cluster:
        node = cluster[1]
        make_table(node)
        node.kill()
        survivor = shutil.copytree(node.data, f"{disk}/survivor")
        ballast = Ballast(disk)
        ballast.top_up()
        within(cairn(0, "recover", survivor), "only the plan")  # opening the WAL frees its unused end
        ballast.top_up()
        within(cairn(1, "recover", survivor), "disk is full")
        for free_kib in (0, 64, 2048, 20_000):
            ballast.top_up()
            ballast.file.truncate(ballast.file.tell() - free_kib * 1024)
            ballast.file.seek(0, os.SEEK_END)
            code, text = run_program([CAIRN, "recover", node.data, f"--output={disk}/new"])
            assert code == 0 or (code == 1 and re.search("is full|no space", text, re.IGNORECASE)), text
            shutil.rmtree(f"{disk}/new", ignore_errors=True)
        ballast.drop()
        equal("3", value(start_on(node, survivor), "SELECT sum(id) FROM t"))
        node.kill()


@test
def the_parent_of_every_new_directory_is_synced():
    if run_program(["strace", "true"])[0] != 0:
        skip("strace may not trace here")
    top = os.path.realpath(temporary_directory())
    # Without --found the node creates its directories and then ends.
    _, trace = run_program(["strace", "-y", "-e", "trace=/mkdir|sync", CAIRND, f"--data={top}/a/b",
                            f"--port={Cluster(nodes=1).port}"])
    for name in ("a", "a/b", "a/b/log", "a/b/engine"):
        path = os.path.join(top, name)
        pattern = rf'"{re.escape(path)}", 0700\) += 0\n\w*sync\(\d+<{re.escape(os.path.dirname(path))}>\) += 0'
        assert re.search(pattern, trace), f"the parent of {name} is not synced:\n{trace}"
