"""The etcd quota, snapshots, defragmentation and the largest revision, on real nodes."""
import contextlib
import json
import os
import pathlib

from cairntest.check import equal, say, soak, test, within
from cairntest.etcd_tools import Http, b64, etcdctl, kill_leader, leader_port, ports_of
from cairntest.processes import Cluster, temporary_directory, until
from helpers.nodes import metric

MIB = 2**20
EVERYTHING = {"key": b64("\0"), "range_end": b64("\0")}


def table_bytes(node):
    total = 0
    for path in pathlib.Path(node.data).glob("engine/*.sst"):
        with contextlib.suppress(FileNotFoundError):
            total += path.stat().st_size
    return total


def save(cluster):
    path = pathlib.Path(temporary_directory()) / "snapshot"
    etcdctl([cluster.port], "snapshot", "save", str(path))
    return path


def restore(cluster, path, status):
    code, text = cluster.cairn("snapshot", "restore", str(path))
    equal(status, code, text)
    return text


@test
def a_full_etcd_quota_is_freed_by_compaction_and_the_disk_by_defragmentation():
    with Cluster(1, flags=["--etcd-quota=8M"]) as cluster:
        ports, http = ports_of(cluster), Http(cluster.port)
        answers = [http.call("kv/put", key=b64("big"), value=b64(os.urandom(MIB))) for _ in range(8)]
        equal("8", answers[6]["header"]["revision"])
        within(answers[7]["error"], "database space exceeded")
        within(etcdctl(ports, "alarm", "list"), "NOSPACE")
        within(cluster.cairn("status")[1], "the etcd alarm NOSPACE is raised")
        within(http.ask("GET", "/cluster.json")[1].decode(), '"warnings":["the etcd alarm NOSPACE')
        within(http.ask("GET", "/metrics")[1].decode(), "\ncairn_etcd_nospace_alarm 1\n",
               f"\ncairn_etcd_quota_bytes {8 * MIB}\n")
        equal((200, 503), (http.ask("GET", "/health")[0], http.ask("GET", "/health/storage")[0]))
        etcdctl(ports, "defrag")
        before = table_bytes(cluster[1])
        etcdctl(ports, "compact", "--physical", "8")
        etcdctl(ports, "defrag")
        if os.environ.get("CLUSTER_ENGINE", "rocksdb") == "rocksdb":
            until("the space is released", lambda: table_bytes(cluster[1]) < before - 5 * MIB)
        within(etcdctl(ports, "put", "a", "1", status=1), "database space exceeded")
        etcdctl(ports, "alarm", "disarm")
        etcdctl(ports, "put", "a", "1")
        # Defragmentation has emptied the cache, so the node reads the alarm in the background.
        until("the storage is healthy", lambda: http.ask("GET", "/health/storage")[0] == 200)


@test
def the_etcd_size_is_reported_from_a_cold_cache():
    """The size is then read on a worker thread, where a read without a snapshot fails an assertion."""
    with Cluster(1) as cluster:
        http = Http(cluster.port)
        for count in range(1, 4):
            http.call("kv/put", key=b64(f"k{count}"), value=b64(os.urandom(MIB)))
            etcdctl(ports_of(cluster), "defrag")  # rewrites the files, so their blocks are not cached
            until("the new size is reported", lambda: metric(cluster[1], "cairn_etcd_size_bytes") // MIB == count)


@test
def an_etcd_snapshot_is_restored_only_whole_and_only_into_an_empty_cluster():
    with Cluster(1) as source:
        http = Http(source.port)
        http.call("lease/grant", ID=7, TTL=600)
        for i in range(6):
            http.call("kv/put", key=b64(f"k{i % 5}"), value=b64(os.urandom(MIB // 2)), lease=7 * (i % 2))
        expected = http.call("kv/range", **EVERYTHING)["kvs"]
        path = save(source)
        within(restore(source, path, 1), "restore into a new cluster")
    with Cluster(1) as target:
        damaged = path.with_name("damaged")
        within(restore(target, damaged, 1), "No such file")
        damaged.write_bytes(path.read_bytes()[:-512])
        within(restore(target, damaged, 1), "checksum")
        within(restore(target, path, 0), "keys: 5, leases: 1", "1000000007")
        target[1].kill()
        target[1].start()
        target[1].await_serving()
        http = Http(target.port)
        assert expected == http.call("kv/range", **EVERYTHING)["kvs"]
        http.call("lease/revoke", ID=7)
        equal("2", http.call("kv/range", count_only=True, **EVERYTHING)["count"])


def list_in_pages(http, total):
    key, revision, seen = b64("\0"), 0, 0
    while seen < total:
        page = http.call("kv/range", key=key, range_end=b64("\0"), limit=2000, revision=revision, keys_only=True)
        equal(total - seen, int(page["count"]))
        equal([b64(f"{i:032}") for i in range(seen, min(seen + 2000, total))], [kv["key"] for kv in page["kvs"]])
        seen += len(page["kvs"])
        key, revision = b64(f"{seen - 1:032}\0"), revision or page["header"]["revision"]


@soak("CLUSTER_ETCD_LARGE")
def the_largest_lease_is_listed_restored_and_revoked_with_more_data_than_cache():
    total = 262144
    # No write of the load is retried, so a busy machine must not cause an election.
    with Cluster(flags=["--cache=8M", "--leaders-apart", "--min-election-timeout=2s"]) as cluster:
        http = Http(cluster.port)
        http.call("lease/grant", ID=7, TTL=3600)
        for first in range(0, total, 128):
            puts = [{"request_put": {"key": b64(f"{i:032}"), "value": b64(os.urandom(200)), "lease": 7}}
                    for i in range(first, first + 128)]
            answer = http.call("kv/txn", success=puts)
            assert answer.get("succeeded"), answer
        within(http.call("kv/put", key=b64("one more"), lease=7)["error"], "16 MiB")
        path = save(cluster)
        kill_leader(cluster)
        ports = ports_of(cluster)
        list_in_pages(Http(ports[0]), total)
        watcher = Http(ports[1])
        watcher.timeout = 300
        watch = watcher.watch(key=b64(f"{total - 1:032}"))
        revision = int(next(watch)["header"]["revision"])
        say(str(Http(ports[0]).call("lease/revoke", ID=7)))  # a slow machine may time out, and still apply it
        equal(str(revision + 1), next(watch)["events"][0]["kv"]["mod_revision"])
        etcdctl(ports, "compact", "--physical", str(revision + 1))
        equal("", etcdctl(ports, "get", "--prefix", "0"))
    with Cluster(1) as target:
        restore(target, path, 0)
        list_in_pages(Http(target.port), total)


@test
def many_watches_catch_up_through_a_follower_without_cutting_it_off():
    with Cluster(flags=["--leaders-apart"]) as cluster:
        ports, http = ports_of(cluster), Http(cluster.port)
        for key in range(6):
            until("the put succeeds", lambda: http.ask("PUT", f"/kv/{key}", bytes(MIB))[0] == 200)
        revision = http.call("kv/deleterange", **EVERYTHING)["header"]["revision"]
        follower = min(set(ports) - {leader_port(ports)})
        # The follower fetches 6 MiB for each watch and then filters it out.
        create = dict(EVERYTHING, start_revision=revision, prev_kv=True, filters=["NODELETE"])
        equal(200, http.ask("PUT", "/kv/last", b"")[0])
        connections = [Http(follower) for _ in range(40)]
        for connection in connections:
            connection.request("POST", "/v3/watch", json.dumps({"create_request": create}))
        for connection in connections:
            lines = connection.getresponse()
            within(lines.readline().decode(), "created")
            within(lines.readline().decode(), b64("last"))
        equal([], [node.port for node in cluster.nodes if "does not read its answers" in node.log_text()])
