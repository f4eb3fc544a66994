"""The etcd API on a cluster that release 58a19f11 created."""
from cairntest.check import equal, soak, test, within
from cairntest.etcd_tools import Http, b64, kill_leader, ports_of
from cairntest.processes import until
from releases import LEVEL_0, cairn, cluster_of, expected, run_checks, run_script, unpack


def expect_refusal(node):
    status, body = Http(node.port).ask("PUT", "/kv/early", "1")
    equal(412, status)
    within(body.decode(), "cairn cluster upgrade")


def upgrade_and_use(cluster):
    within(cairn(cluster, 3, "kv", "put", "early", "1"), "cairn cluster upgrade")
    until("the upgrade", lambda: cluster.cairn("cluster", "upgrade")[0] == 0, every_s=0.2)
    cairn(cluster, 0, "kv", "put", "key", "before", "--ttl=1h")
    victim = kill_leader(cluster)
    web = Http(ports_of(cluster)[0])
    until("a new leader serves", lambda: web.ask("GET", "/kv/key") == (200, b"before"))
    equal((200, b'{"revision":3}\n'), web.ask("PUT", "/kv/key", "after"))
    victim.start().await_serving()
    events = (event for response in Http(victim.port).watch(key=b64("key"), start_revision=1)
              for event in response.get("events", []))
    equal([b64("before"), b64("after")], [next(events)["kv"]["value"] for _ in range(2)])
    equal(expected(LEVEL_0), run_checks(LEVEL_0, victim))


@test
def the_etcd_api_starts_at_revision_1_beside_the_old_tables():
    with cluster_of("", directory=unpack(LEVEL_0, "three")) as cluster:
        upgrade_and_use(cluster)


@soak("RELEASES_BINARIES")
def the_etcd_api_is_refused_during_a_rolling_upgrade_and_works_after_it():
    with cluster_of(LEVEL_0) as cluster:
        for script in "make.sql", "tail.sql":
            run_script(LEVEL_0, script, cluster[1])
        for node in cluster.nodes:
            node.stop()
            node.release = ""
            expect_refusal(node.start().await_serving())
        upgrade_and_use(cluster)
