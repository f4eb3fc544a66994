"""Client threads that keep working while nodes are killed."""
import random
import threading
import time

from cairntest import pgwire
from cairntest.processes import SLOW

NOT_DONE = ("40001", "57P03", "57P01")  # the statement had no effect; a client may try again
UNKNOWN = ("40003",)


class SharedState:
    """The event that stops the clients of a workload, and the problems that they have seen."""

    def __init__(self):
        self.lock = threading.Lock()
        self.stopping = threading.Event()
        self.problems = []

    def fail(self, what):
        with self.lock:
            self.problems.append(what)


class Client(threading.Thread):
    """Repeats `step` on a connection to its node; reconnects while the node is down."""

    def __init__(self, books, nodes, seed):
        super().__init__(daemon=True)
        self.books, self.nodes, self.random = books, nodes, random.Random(seed)
        self.connection = None
        self.steps = 0  # that ended well
        self.began = 0.0  # when the last of these began

    def run(self):
        while not self.books.stopping.is_set():
            try:
                self.connect()
                began = time.monotonic()
                if self.step():
                    self.began, self.steps = began, self.steps + 1
            except (pgwire.Lost, pgwire.PgError) as problem:
                self.connection = None
                sqlstate = getattr(problem, "sqlstate", None)
                if sqlstate not in (None, "57P03", "57P01"):
                    self.books.fail(f"{self.name}: {problem}")
                self.books.stopping.wait(0.02)
            except Exception as problem:  # a client that dies silently would make the test pass
                self.books.fail(f"{self.name}: {type(problem).__name__}: {problem}")
                self.connection = None
                self.books.stopping.wait(0.2)

    def connect(self):
        if self.connection is None or self.connection.closed:
            node = self.random.choice(self.nodes)
            self.connection = node.connect(timeout_s=60 * SLOW)

    def progressed_since(self, moment):
        return self.began > moment
