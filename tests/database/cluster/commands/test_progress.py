"""Long work shows its progress on a terminal, and nowhere else."""
import os
import re

from cairntest.check import equal, test
from cairntest.etcd_tools import etcdctl
from cairntest.processes import CAIRN, Cluster
from cairntest.typist import CTRL_C, Typist


def at_terminal(cluster, *words, redirect=""):
    return Typist(["sh", "-c", f'exec "$@" {redirect}', "sh", CAIRN, *words, f"--port={cluster.port}",
                   f"--nodes={len(cluster.nodes)}"], cluster.directory)


@test
def a_long_copy_shows_its_size_beside_unchanged_output():
    with Cluster(nodes=1) as cluster:
        cluster.cairn("sql", "-c", "CREATE TABLE t (b text)")
        os.mkfifo(f"{cluster.directory}/rows")
        with at_terminal(cluster, "sql", "-c", "COPY t FROM STDIN", redirect="<rows >out") as typist:
            rows = 0
            with open(f"{cluster.directory}/rows", "w") as pipe:
                while b"MiB" not in typist.shown and rows < 200000:
                    pipe.write(("x" * 99 + "\n") * 200)
                    rows += 200
                    typist.receive()
            typist.expect(r"\d s: copied \d+\.\d MiB")
            equal(0, typist.wait())
            assert typist.shown.endswith(b"\r\x1b[K"), typist.shown
        with open(f"{cluster.directory}/out") as out:
            equal(f"COPY {rows}\n", out.read())


@test
def the_line_fits_the_terminal_and_a_background_job_shows_none():
    with Cluster(nodes=1) as cluster:
        sleep = [CAIRN, "sql", f"--port={cluster.port}", "-c"]
        with Typist(["bash", "-mc", '"$@" & wait', "sh", *sleep, "SELECT pg_sleep(3)"], cluster.directory) as job, \
                Typist(["sh", "-c", 'stty cols 9; exec "$@"', "sh", *sleep, "SELECT pg_sleep(100)"],
                       cluster.directory) as narrow:
            narrow.expect(r"\d s: [^\r]*\r")
            equal({8}, {len(line) for line in re.findall(rb"\x1b\[K([^\r]+)\r", narrow.shown)})
            job.expect("1 row")
            assert b"running" not in job.shown, job.shown


@test
def commands_say_what_they_wait_for():
    with Cluster() as cluster:
        cluster.cairn("sql", "-c", "CREATE TABLE t (a int)")
        etcdctl([cluster.port], "snapshot", "save", f"{cluster.directory}/snapshot")
        with at_terminal(cluster, "sql", "--direct") as prompt:
            prompt.expect("cairn=> ")
            prompt.type("SELECT pg_sleep(100);\r")
            prompt.expect(r"[3-9] s: running")
            prompt.type(CTRL_C)
            prompt.expect("cairn=> ")
            cluster[2].kill()
            cluster[3].kill()
            prompt.type("INSERT INTO t VALUES (1);\r")
            with at_terminal(cluster, "cluster", "wait") as waiter, \
                    at_terminal(cluster, "snapshot", "restore", "snapshot") as restore:
                waiter.expect(r"\d s: \w")
                restore.expect(r"\d s: restored 0 keys")
            prompt.expect("waiting for a majority")
        _, text = cluster.cairn("cluster", "wait", "--wait=3")
        assert "\x1b" not in text and "\r" not in text, text
