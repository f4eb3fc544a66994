"""Gateway nodes on real processes: the flags, the local cluster's commands, and what they show."""
import json
import os
import signal

from cairntest.check import equal, test, within
from cairntest.processes import CAIRN, CAIRND, Cluster, run_program, until
from helpers.nodes import page
from helpers.statements import make_table, value


def cairn(cluster, *words, status=0):
    code, text = run_program([CAIRN, *words, f"--dir={cluster.directory}"])
    equal(status, code, text)
    return text


def refusal(node, *flags):
    code, text = run_program([CAIRND, f"--port={node.port}", f"--data={node.data}", *flags])
    equal(1, code, text)
    return text


@test
def a_local_cluster_remembers_its_gateways_and_does_not_count_on_them():
    cluster = Cluster(nodes=3)
    storage, gateway, other = cluster[1], cluster[2], cluster[3]
    within(refusal(gateway, "--gateway", "--found"), "cannot create")
    within(refusal(gateway, "--gateway", "--node-id=2"), "cannot create")
    start = ["cluster", "start", "--nodes=1", "--gateways=2", f"--port={cluster.port}"]
    within(cairn(cluster, *start), f"node 3 serves on 127.0.0.1:{other.port} as a gateway")
    make_table(gateway)
    equal("2", value(other, "SELECT count(*) FROM t"))
    equal(200, page(gateway, "/health")[0])
    within(cairn(cluster, "cluster", "status"), "1 of 1 nodes up", "2 of 2 gateways up")
    equal(2, cairn(cluster, "node", "list").count("gateway"))
    within(cairn(cluster, "node", "remove", "1", status=1), "no other node is up and active")
    within(cairn(cluster, "cluster", "start", "--gateways=1", status=1), "has 2 gateways")

    within(cairn(cluster, "cluster", "stop"), "node 3 stopped")
    within(refusal(gateway), "node 2 is a gateway node", "with --gateway")
    within(refusal(storage, "--gateway"), "node 1 is a storage node", "without --gateway")
    within(cairn(cluster, *start), "as a gateway")
    until("the dashboard shows the roles", lambda: [False, True, True] == [
        node.get("gateway", False) for node in json.loads(page(storage, "/cluster.json")[1])["nodes"]])
    within(cairn(cluster, "range", "move", "16", "1", "2", status=1), "node 2 is a gateway node")

    with open(f"{cluster.directory}/n3.pid", encoding="utf-8") as file:
        os.kill(int(file.read()), signal.SIGKILL)
    until("it is down", lambda: "1 of 2 gateways up" in cairn(cluster, "status"))
    cairn(cluster, "check")
    within(cairn(cluster, "node", "remove", "3"), "node 3 is removed")
    cairn(cluster, "node", "remove", "2")
    within(cairn(cluster, *start), "node 1 serves", "node 2 was removed", "node 3 was removed")
    cairn(cluster, "cluster", "stop")
