"""Clients that insert rows with serial keys through every node, and notice a key that is given twice."""
import threading
import time

from cairntest.check import equal
from cairntest.pgwire import Late, Lost, PgError
from cairntest.processes import Cluster, Node, until


class Serials:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.keys: list[int] = []
        self.stopping = threading.Event()
        self.threads = [threading.Thread(target=self.insert, args=(node,)) for node in cluster.nodes]

    def __enter__(self) -> "Serials":
        with self.cluster[1].connect() as sql:
            sql.query("CREATE TABLE serials (id bigserial)")  # without a constraint, which would hide a repeated key
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stopping.set()
        for thread in self.threads:
            thread.join()
        equal(len(self.keys), len(set(self.keys)), "distinct keys")

    def insert(self, node: Node) -> None:
        while not self.stopping.is_set():
            try:
                with node.connect() as sql:
                    while not self.stopping.is_set():
                        self.keys.append(int(sql.query("INSERT INTO serials DEFAULT VALUES RETURNING id").value))
            except (OSError, Late, Lost, PgError):
                time.sleep(0.05)

    def await_progress(self) -> None:
        """Waits for enough keys to use up more than one window."""
        before = len(self.keys)
        until("more keys", lambda: len(self.keys) >= before + 200, 120)
