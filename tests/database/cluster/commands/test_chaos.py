"""cairn chaos: its faults, its verdicts, and that it touches only its own cluster."""
import os
import re
import signal
import subprocess

from cairntest import pgwire
from cairntest.check import equal, test, within
from cairntest.ports import free_ports, is_free
from cairntest.processes import CAIRN, Cluster, run_program, spawn, temporary_directory, until


class Chaos:
    def __init__(self, faults):
        self.port, self.directory = free_ports(6), temporary_directory()
        self.process = spawn([CAIRN, "chaos", f"--port={self.port}", f"--faults={faults}"], text=True,
                             env=os.environ | {"TMPDIR": self.directory}, stdout=subprocess.PIPE,
                             stderr=subprocess.STDOUT)

    def await_rows(self, sql):
        def run():
            with pgwire.Connection(self.port) as connection:
                result = connection.query(sql)
                return result.count and result
        return until(sql, run, 60)

    def finish(self, status):
        text = self.process.communicate(timeout=600)[0]
        equal(status, self.process.returncode, text)
        until("the nodes have exited", lambda: all(is_free(self.port + k) for k in range(6)))
        return text


@test
def chaos_loses_nothing_and_removes_its_cluster():
    chaos = Chaos(os.environ.get("CLUSTER_ROUNDS", 5))
    text = chaos.finish(0)
    faults = re.findall(r"(\S+) +node \d: transfers resumed", text)
    equal(["kill", "pause", "partition", "no-output", "no-input"][:len(faults)], faults[:5])
    assert len(faults) >= 3, text
    within(text, "lost writes: 0\nunexpected writes: 0\nwrong balances: 0\nwrong totals: 0 of")
    equal([], os.listdir(chaos.directory))


@test
def chaos_reports_every_kind_of_violation():
    chaos = Chaos(1000)
    chaos.await_rows("DELETE FROM ledger WHERE id < 10 AND EXISTS (SELECT FROM ledger WHERE id > 20)")
    chaos.await_rows("INSERT INTO ledger VALUES (-1, 0, 1, 5) ON CONFLICT (id) DO UPDATE SET amount = 5")
    chaos.await_rows("UPDATE accounts SET balance = balance + 1 WHERE id = 7")
    # Keep the workload running, so that the auditors see the wrong total.
    last = chaos.await_rows("SELECT max(id) FROM ledger").value
    chaos.await_rows(f"SELECT 1 FROM ledger WHERE id > {last} + 50 LIMIT 1")
    chaos.process.send_signal(signal.SIGINT)
    text = chaos.finish(1)
    equal(4, len(re.findall(r"^(lost|unexpected|wrong) \w+: [1-9]", text, re.M)), text)
    within(text, f"kept in {chaos.directory}")


@test
def an_interrupted_run_has_no_verdict():
    chaos = Chaos(1000)
    chaos.await_rows("SELECT 1 FROM ledger LIMIT 1")
    chaos.process.send_signal(signal.SIGINT)
    within(chaos.finish(3), "lost writes: 0", "interrupted")
    equal([], os.listdir(chaos.directory))


@test
def the_nodes_exit_when_chaos_is_killed():
    chaos = Chaos(1000)
    chaos.await_rows("SELECT 1")
    chaos.process.kill()
    chaos.finish(-signal.SIGKILL)


@test
def chaos_refuses_the_ports_of_another_cluster():
    with Cluster(1, room=5) as cluster:
        status, text = run_program([CAIRN, "chaos", f"--port={cluster.port}"])
        equal(3, status, text)
        within(text, cluster.port)
        assert cluster[1].serves()
