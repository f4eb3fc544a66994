"""Asks running nodes for their pages, metrics and leaders."""
import http.client
import json
import os
import re
import subprocess

from cairntest.check import equal, say
from cairntest.processes import CAIRN, SLOW, until


def page(node, path):
    """(status, body) of a page of the node's."""
    connection = http.client.HTTPConnection("127.0.0.1", node.port, timeout=10 * SLOW)
    try:
        connection.request("GET", path)
        answer = connection.getresponse()
        return answer.status, answer.read().decode()
    finally:
        connection.close()


def metric(node, name):
    lines = [line.split() for line in page(node, "/metrics")[1].splitlines()]
    return next(float(line[1]) for line in lines if line[0] == name)


def peak_mb(node):
    with open(f"/proc/{node.process.pid}/status") as status:
        return int(re.search(r"VmHWM:\s*(\d+)", status.read()).group(1)) // 1024


def loop_cpu_ms(node):
    return 1000 * metric(node, "cairn_loop_iteration_cpu_seconds_sum")


def check_iterations(node, cpu_ms_max):
    longest_ms = metric(node, "cairn_loop_longest_iteration_cpu_milliseconds")
    total_ms = loop_cpu_ms(node)
    say(f"longest iteration: {longest_ms:.0f} ms of {total_ms:.0f} ms")
    # Work that is not sliced takes most of the total on any machine. Only `make bench-limits` insists on milliseconds.
    limit_ms = max(cpu_ms_max * SLOW, 0 if os.environ.get("CLUSTER_STRICT") else total_ms / 4)
    assert longest_ms <= limit_ms, f"an iteration took {longest_ms:.0f} of {total_ms:.0f} ms of processor time"


def cairn(cluster, *words, status=0):
    code, text = cluster.cairn(*words, deadline_s=300)
    equal(status, code, text)
    return text


def nodes_of(cluster):
    """What `cairn node list --json` says: {node: {field: value}}; and the number of ranges if all are available, or 0.

    These counts leave out the clock."""
    done = subprocess.run([CAIRN, "node", "list", "--json", f"--port={cluster.port}", f"--nodes={len(cluster.nodes)}"],
                          capture_output=True, timeout=60 * SLOW)
    if done.returncode != 0:
        return {}, 0
    answer = json.loads(done.stdout)
    has_trouble = answer["ranges_with_silent_replica"] or answer["ranges_without_leader"] or answer["may_be_outdated"]
    return {row["node"]: row for row in answer["nodes"]}, 0 if has_trouble else answer["range_count"]


def leader_of_everything(cluster):
    def find():
        leaders = {row["leader"] for row in cluster.status_table(1)}
        return len(leaders) == 1 and "-" not in leaders and cluster[int(leaders.pop())]
    home = cluster.clock_leader().number
    for row in cluster.status_table(1):  # sooner than the nodes would do it themselves
        cluster.cairn("range", "transfer", row["range"], str(home))
    return until("one node leads every group", find, every_s=0.2)
