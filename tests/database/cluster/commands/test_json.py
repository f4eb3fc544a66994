"""The commands that print a table print the same facts as one JSON object, with the same exit status."""
import json
import os
import re
import subprocess

from cairntest.check import equal, test, within
from cairntest.local_cluster import LocalCluster
from cairntest.processes import CAIRN, run_program

TIME = r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{6}Z"
FIELD_TYPES = {}  # of all commands so far


def fields(value):
    for item in value if isinstance(value, list) else []:
        yield from fields(item)
    for name, item in value.items() if isinstance(value, dict) else []:
        yield name, item
        yield from fields(item)


def check_form(words, answer):
    """The help lists every field, and a name has one form in all commands."""
    commands = [words[:2], ["status"]] if words[:2] == ("cluster", "status") else [words[:2]]
    listed = "".join(run_program([CAIRN, *each, "--help"])[1].partition("Fields of --json")[2] for each in commands)
    for name, value in fields(answer):
        assert re.search(rf"\b{name}\b", listed), f"the help lacks {name} of {words}"
        if value is not None:
            equal(FIELD_TYPES.setdefault(name, type(value)), type(value), f"{name} of {words}")
        if name in ("as_of", "expires", "last_write") and value is not None:
            assert re.fullmatch(TIME, value), value


def output(cluster, *words, status=0):
    done = subprocess.run([CAIRN, *words, "--json"], cwd=cluster.directory, capture_output=True, timeout=60)
    equal(status, done.returncode, f"{words}: {done.stderr}")
    check_form(words, json.loads(done.stdout))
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
    members, release = output(cluster, "node", "list", here), run_program([CAIRN, "version"])[1].split()[1]
    equal((1, address, "up", "active", release),
          columns(members["nodes"], "node", "address", "state", "standing", "release")[0])
    within(cluster.cairn("node", "list"), f"| {release}")
    equal([("eu", True, 2, True)], columns(output(cluster, "region", "list", here)["regions"],
                                           "region", "home", "node_count", "needed_for_quorum"))
    *_, last = ranges = output(cluster, "range", "list", here)["ranges"]
    equal((len(ranges), len(ranges), 1), (len(status["ranges"]), members["range_count"], status["oracle"]["leader"]))
    equal([("/101/1/5", None, 1, [1])], columns([last], "from", "to", "leader", "nodes"))
    within(cluster.cairn("range", "list"), last["contents"], "é")
    equal([(1000, "eu")], columns([output(cluster, "cluster", "settings", here)], "election_timeout_ms", "home_region"))
    cluster.cairn("backup", f"--to={cluster.directory}/backups")
    listed = output(cluster, "backup", "list", "backups")
    equal([("full", listed["restorable"][0]["to"])], columns(listed["backups"], "kind", "as_of"))
    within(cluster.cairn("restore", f"--from={cluster.directory}/backups", f"--at={listed['backups'][0]['as_of']}",
                         status=1), "not empty")

    cluster.kill(2)
    levels = output(cluster, "cluster", "level", here, status=1)["nodes"]
    equal([("up", levels[0]["supported"]), ("down", None)], columns(levels, "state", "active"))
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
