"""A workload of transfers between accounts on several ranges, whose total must never change."""
import random
import signal
import time

from cairntest import pgwire
from cairntest.check import equal
from cairntest.processes import SLOW, until
from helpers.failover import NOT_DONE, UNKNOWN, Books, Client

ACCOUNTS, BALANCE, RANGES = 60, 100, 6
TOTAL = ACCOUNTS * BALANCE
PULSE = "/102"  # a table of its own, in which no write waits for a transfer


class Teller(Client):
    def step(self):
        source, target = self.random.sample(range(ACCOUNTS), 2)
        amount = self.random.randint(1, 20)
        try:
            self.connection.query("BEGIN")
            self.connection.query(f"UPDATE accounts SET balance = balance - {amount} WHERE id = {source}")
            self.connection.query(f"UPDATE accounts SET balance = balance + {amount} WHERE id = {target}")
            self.connection.query("COMMIT")
        except pgwire.PgError as error:
            if error.sqlstate not in NOT_DONE + UNKNOWN + ("40P01",):
                raise
            self.connection.query("ROLLBACK")
            return False
        return True


class Auditor(Client):
    def step(self):
        query = self.random.choice(("SELECT sum(balance) FROM accounts",
                                    "SELECT balance FROM accounts ORDER BY id DESC"))
        equal(TOTAL, sum(int(row[0]) for row in self.connection.query(query).rows), query)
        return True


class Bank:
    def __init__(self, cluster):
        self.cluster, self.books, self.gaps = cluster, Books(), {}
        with cluster[1].connect() as setup:
            setup.query("CREATE TABLE accounts (id int PRIMARY KEY, balance int NOT NULL)")
            setup.query("CREATE TABLE pulse (beat int)")
            setup.query(f"INSERT INTO accounts SELECT id, {BALANCE} FROM generate_series(0, {ACCOUNTS - 1}) id")
        for key in [f"/101/1/{first}" for first in range(0, ACCOUNTS, ACCOUNTS // RANGES)] + [PULSE]:
            equal(0, *cluster.cairn("range", "split", key))
        self.tellers = [Teller(self.books, [node], node.number) for node in cluster.nodes]
        self.auditors = [Auditor(self.books, [node], node.number) for node in cluster.nodes]

    def await_progress(self):
        now = time.monotonic()
        until("every client goes on", lambda: self.books.problems or
              all(client.progressed_since(now) for client in self.tellers + self.auditors), 60 * SLOW)
        equal([], self.books.problems[:5])

    def spread_leaders(self, victim):
        """The victim gets the pulse."""
        for k, row in enumerate(reversed(self.cluster.ranges()[-RANGES - 1:])):
            heir = (victim.number - 1 + k) % len(self.cluster.nodes) + 1
            until("a transfer", lambda: self.cluster.cairn("range", "transfer", row["range"], heir, "--force")[0] == 0)

    def round(self, role, blow):
        clock = self.cluster.clock_leader()
        victim = clock if role == "clock" else self.cluster[clock.number % 3 + 1]
        self.spread_leaders(victim)
        self.await_progress()
        with self.cluster[victim.number % 3 + 1].connect(timeout_s=60 * SLOW) as survivor:
            survivor.query("INSERT INTO pulse VALUES (0)")
            victim.process.send_signal(blow)
            struck = time.monotonic()
            until("a write", lambda: survivor.query("INSERT INTO pulse VALUES (1)").tag)
            self.gaps.setdefault((role, blow.name), []).append(time.monotonic() - struck)
            equal(str(TOTAL), survivor.query("SELECT sum(balance) FROM accounts").value)
        if blow == signal.SIGSTOP:
            victim.process.send_signal(signal.SIGCONT)
        else:
            victim.process.wait()
            victim.start().await_serving()


def disturb(bank, rounds):
    """Yields after each round of a split and a kill. The first victim is the consumer's gateway."""
    try:
        for client in bank.tellers + bank.auditors:
            client.start()
        bank.await_progress()
        for k in range(rounds):
            key = f"/101/1/{random.randrange(ACCOUNTS)}"
            until("a split", lambda: bank.cluster.cairn("range", "split", key)[0] == 0)
            victim = bank.cluster[k % 3 + 1]
            victim.kill()
            victim.start().await_serving()
            bank.await_progress()
            yield
    finally:
        bank.books.stopping.set()
