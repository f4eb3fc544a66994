"""npm's etcd3 and the Kubernetes API server, unmodified, while the leader is killed. Only with CLUSTER_PROGRAMS=1.
"""
import json

from cairntest.check import equal, soak
from cairntest.etcd_tools import kill_leader
from cairntest.kubernetes import ApiServer
from cairntest.processes import ROOT, Cluster
from helpers.clients import npm_install
from helpers.etcd_clients import run_client_with_failover

MAPS = "/api/v1/namespaces/default/configmaps"
EVENTS = "/api/v1/namespaces/default/events"


@soak("CLUSTER_PROGRAMS")
def npm_etcd3_keeps_its_watch_lock_and_election_while_the_leader_is_killed():
    modules = npm_install("npm-etcd3", "etcd3@1.1.2")
    with Cluster() as cluster:
        command = ["node", f"{ROOT}/tests/database/cluster/client_etcd3.js"]
        run_client_with_failover(cluster, command, NODE_PATH=modules)


def use_kubernetes(cluster, api):
    api.await_status([200], "GET", "/readyz")
    api.await_status([200], "GET", "/api/v1/namespaces/default")
    start = api.get(MAPS)["metadata"]["resourceVersion"]
    watch = api.request("GET", f"{MAPS}?watch=1&resourceVersion={start}")
    names = [f"map-{number:02}" for number in range(30)]
    for number, name in enumerate(names):
        if number % 10 == 3:
            victim = kill_leader(cluster)
        if number % 10 == 7:
            victim.start().await_serving()
        api.await_status([201, 409], "POST", MAPS, {"metadata": {"name": name}})
    equal(names, [json.loads(watch.readline())["object"]["metadata"]["name"] for _ in names])

    first = api.get(f"{MAPS}?limit=20")
    changed = first["items"][0] | {"data": {"new": "yes"}}
    equal([200, 409], [api.request("PUT", f"{MAPS}/{names[0]}", changed).status for _ in range(2)])
    equal(200, api.request("DELETE", f"{MAPS}/{names[-1]}").status)
    second = api.get(f"{MAPS}?limit=20&continue={first['metadata']['continue']}")
    equal(names, [item["metadata"]["name"] for item in first["items"] + second["items"]], "pages of one snapshot")
    equal(["MODIFIED", "DELETED"], [json.loads(watch.readline())["type"] for _ in range(2)])

    event = {"metadata": {"name": "expiring"}, "involvedObject": {"namespace": "default"}}
    equal(201, api.request("POST", EVENTS, event).status)
    api.await_status([404], "GET", f"{EVENTS}/expiring")
    api.await_status([410], "GET", f"{MAPS}?limit=1&resourceVersion={start}&resourceVersionMatch=Exact")


@soak("CLUSTER_PROGRAMS")
def kubernetes_loses_no_object_or_event_while_leaders_are_killed():
    for cache in "true", "false":
        with Cluster() as cluster:
            api = ApiServer(cluster, f"--watch-cache={cache}")
            try:
                use_kubernetes(cluster, api)
            finally:
                api.process.kill()
