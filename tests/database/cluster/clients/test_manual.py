"""The program and the connection strings of final/docs/application.md work as printed, on the test's ports."""
import re
import subprocess
from pathlib import Path

from cairntest.check import equal, python_with, slow, within
from cairntest.processes import ROOT, Cluster, run_program, spawn, until


def page(cluster):
    text = Path(ROOT, "final/docs/application.md").read_text()
    return re.sub(r"\b900(\d)\b", lambda port: str(cluster[int(port[1])].port), text)


def block(cluster, language):
    return re.search(rf"```{language}\n(.*?)```", page(cluster), re.S)[1]


@slow
def the_application_of_the_manual_loses_no_transfer_when_its_node_is_killed():
    with Cluster() as cluster, cluster[2].connect() as blocker, cluster[3].connect() as sql:
        sql.run(block(cluster, "sql"))
        blocker.run("BEGIN; SELECT FROM accounts WHERE id = 2 FOR UPDATE")  # the kill must find a transfer half done
        program = spawn([python_with("psycopg2"), "-c", block(cluster, "python")], stdout=subprocess.PIPE, text=True)
        until("the program waits", lambda: sql.query("SELECT FROM pg_locks WHERE NOT granted").rows)
        cluster[1].kill()
        blocker.run("ROLLBACK")
        within(program.communicate(timeout=600)[0], "retrying after a lost connection")
        equal(0, program.returncode)
        url = re.search(r"psql, .* `(postgresql://.*)`", page(cluster))[1]
        equal((0, "1|0\n2|1000\n"), run_program(["psql", "-XAt", url, "-c", "TABLE accounts ORDER BY id"]))
