"""Schema changes, and READ COMMITTED writers that run beside them. No two writers share a row."""
import collections
import random
import threading
import time

from cairntest.pgwire import Late, Lost, PgError
from cairntest.processes import Node, until

ROWS, WRITERS = 600, 6
# The list undoes itself, so that it can be repeated.
CHANGES = (
    "CREATE INDEX by_v ON item (v)", "GRANT SELECT ON item TO PUBLIC", "CREATE UNIQUE INDEX by_u ON item (u)",
    "ALTER TABLE item ADD plain int DEFAULT 1",
    "ALTER TABLE item ADD drawn uuid NOT NULL DEFAULT gen_random_uuid() UNIQUE",
    "ALTER TABLE item ADD CONSTRAINT positive CHECK (v >= 0)", "COMMENT ON TABLE item IS 'busy'", "REINDEX TABLE item",
    "REVOKE SELECT ON item FROM PUBLIC", "ALTER TABLE item DROP plain, DROP drawn, DROP CONSTRAINT positive",
    "DROP INDEX by_v, by_u")
STATEMENTS = (
    "UPDATE item SET v = v + 1 WHERE id = {id}", "UPDATE item SET u = -u WHERE id = {id}",
    "SELECT FROM item WHERE id = {id} FOR UPDATE", "DELETE FROM item WHERE id = {id}",
    "INSERT INTO item (id, u, v) VALUES ({id}, {id}, 0) ON CONFLICT (id) DO UPDATE SET v = item.v + 1")


def create_tables(connection) -> None:
    connection.query("CREATE TABLE item (id int PRIMARY KEY, u int, v int); "
                     f"INSERT INTO item SELECT g, g, 0 FROM generate_series(1, {ROWS}) g")


class Writers:
    """Half of them keep their transactions open for a while, so that some transaction always is."""

    def __init__(self, nodes: list[Node]) -> None:
        self.errors: collections.Counter[str] = collections.Counter()
        self.commits = [0] * WRITERS
        self.stopping = threading.Event()
        self.threads = [threading.Thread(target=self.write, args=(i, nodes[i % len(nodes)])) for i in range(WRITERS)]

    def __enter__(self) -> "Writers":
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stopping.set()
        for thread in self.threads:
            thread.join()

    def write(self, number: int, node: Node) -> None:
        generator = random.Random(number)
        while not self.stopping.is_set():
            try:
                with node.connect(timeout_s=120) as sql:
                    while not self.stopping.is_set():
                        sql.query("BEGIN ISOLATION LEVEL READ COMMITTED")
                        for _ in range(3):
                            row = generator.randrange(1 + number, ROWS, WRITERS)
                            sql.query(generator.choice(STATEMENTS).format(id=row))
                            time.sleep(0.1 if number % 2 else 0.005)
                        sql.query("COMMIT")
                        self.commits[number] += 1
            except (OSError, Late, Lost, PgError) as error:
                self.errors[str(error)] += 1
                time.sleep(0.05)

    def await_progress(self) -> None:
        before = list(self.commits)
        until("every writer commits", lambda: all(now > then for now, then in zip(self.commits, before)), 120)
