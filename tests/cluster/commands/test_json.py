"""The commands that print a table print the same facts as one JSON object, with the same exit status."""
import json
import os
import subprocess

from cairntest.check import equal, test, within
from cairntest.local_cluster import LocalCluster
from cairntest.processes import CAIRN


def output(cluster, *words, status=0):
    done = subprocess.run([CAIRN, *words, "--json"], cwd=cluster.directory, capture_output=True, timeout=60)
    equal(status, done.returncode, f"{words}: {done.stderr}")
    return json.loads(done.stdout)


def columns(rows, *names):
    return [tuple(row.get(name) for name in names) for row in rows]


@test
def tables_are_available_as_json():
    cluster = LocalCluster(nodes=1).start("--regions=eu")
    here, address = "--dir=.", f"127.0.0.1:{cluster.port}"
    cluster.cairn("cluster", "add", "--gateways=1")
    cluster.cairn("sql", "-c", """CREATE TABLE "é"" x" (id int PRIMARY KEY)""")
    cluster.cairn("range", "split", "/101/1/5")
    status = output(cluster, "status", here)
    within(cluster.cairn("status"), f"cluster {status['cluster']}: 1 of 1 nodes up", status["summary"].splitlines()[1])
    equal((True, 0), (status["has_quorum"], status["may_fail"]))
    equal([(1, "up", False), (2, "up", True)], columns(status["nodes"], "node", "state", "gateway"))
    equal({(1, 1, 1)}, set(columns(status["ranges"], "leader", "replicas_up", "replicas")))
    equal((1, address, True, "active"),
          columns(output(cluster, "node", "list", here)["nodes"], "node", "address", "up", "standing")[0])
    equal([("eu", True, 2)], columns(output(cluster, "region", "list", here)["regions"], "region", "home", "nodes"))
    last = output(cluster, "range", "list", here)["ranges"][-1]
    equal([("/101/1/5", None, 1, [1])], columns([last], "from", "to", "leader", "nodes"))
    within(cluster.cairn("range", "list"), last["contents"], "é")
    equal([(1000, "eu")], columns([output(cluster, "cluster", "settings", here)], "election_timeout_ms", "home_region"))
    cluster.cairn("backup", f"--to={cluster.directory}/backups")
    listed = output(cluster, "backup", "list", "backups")
    equal([("full", listed["restorable"][0]["to"])], columns(listed["backups"], "kind", "as_of"))

    cluster.kill(2)
    levels = output(cluster, "cluster", "level", here, status=1)["nodes"]
    equal([(True, levels[0]["supported"]), (False, None)], columns(levels, "up", "active"))
    status = output(cluster, "cluster", "status", here, status=1)
    equal([("running", cluster.pid(1)), ("stopped", None)], columns(status["processes"], "state", "pid"))
    equal([("up",), ("down",)], columns(status["nodes"], "state"))
    within(cluster.cairn("sql", "--json", "-c", "SELECT 1", status=2), "does not take --json")

    cluster.stop()
    equal(["processes"], list(output(cluster, "cluster", "status", here, status=1)))
    plan = output(cluster, "recover", "n1")
    equal(({("none", 1)}, False), (set(columns(plan["spans"], "loss", "voters")), plan["a_member_answers"]))
    cluster.cairn("cert", "ca", f"--certs={cluster.directory}/ca")
    cluster.cairn("cert", "node", "db1", f"--certs={cluster.directory}/ca")
    os.rename(f"{cluster.directory}/ca/node.crt", os.fsencode(cluster.directory) + b"/ca/n\xff.crt")
    equal([("ca.crt", []), ("n\\xff.crt", ["db1", "localhost", "127.0.0.1", "::1"])],
          columns(output(cluster, "cert", "list", "--certs=ca")["certificates"], "file", "hosts"))
