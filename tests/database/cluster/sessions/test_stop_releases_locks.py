"""A node that is stopped in an orderly way releases the locks of its sessions before it exits."""
import signal

from cairntest.check import equal, test
from cairntest.processes import Cluster
from helpers.statements import query, value


@test
def the_locks_of_a_stopped_leader_are_free_when_it_has_exited():
    with Cluster() as cluster:
        query(cluster[1], "CREATE TABLE t (n int)")
        for key in 1, 2:
            stopped = cluster.leader()
            other = next(node for node in cluster.nodes if node is not stopped)
            holder = stopped.connect()
            holder.query(f"SELECT pg_advisory_lock({key})")
            if key == 2:
                holder.query("BEGIN; LOCK t")
            stopped.process.send_signal(signal.SIGTERM)
            stopped.await_end()
            equal("t", value(other, f"SELECT pg_try_advisory_lock({key})"))
            query(other, "BEGIN; LOCK t NOWAIT")
            if key == 1:
                stopped.start().await_serving()
