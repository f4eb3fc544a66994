"""libcairn's watches on real nodes, through `cairn kv watch`."""
import shutil
import subprocess

from cairntest.check import equal, test, within
from cairntest.processes import CAIRN, SLOW, Cluster, spawn


@test
def a_watch_survives_a_restart_but_fails_if_another_cluster_takes_the_address():
    with Cluster(nodes=1) as cluster:
        watcher = spawn([CAIRN, "kv", "watch", "--revision=1", f"--port={cluster.port}", "--nodes=1"],
                        stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        for value in "first", "second":
            cluster.start()
            equal(0, cluster.cairn("kv", "put", "job", value)[0])
            within(watcher.stdout.readline(), value)
            cluster[1].kill()
        shutil.rmtree(cluster[1].data)
        cluster.start()
        events, messages = watcher.communicate(timeout=30 * SLOW)
        equal((3, ""), (watcher.returncode, events))
        within(messages, "another cluster")
