"""The bank on several ranges, and the faults that it goes through."""
import random
import signal
import time

from cairntest.bank import ACCOUNTS, TOTAL, Bank as PlainBank
from cairntest.check import equal
from cairntest.processes import SLOW, until

RANGES = 6
PULSE = "/102"  # a table of its own, in which no write waits for a transfer


class Bank(PlainBank):
    def __init__(self, cluster):
        super().__init__(cluster)
        self.gaps = {}
        with cluster[1].connect() as setup:
            setup.query("CREATE TABLE pulse (beat int)")
        for key in [f"/101/1/{first}" for first in range(0, ACCOUNTS, ACCOUNTS // RANGES)] + [PULSE]:
            equal(0, *cluster.cairn("range", "split", key))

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
