"""The bank workload: transfers between accounts, whose total must never change."""
import itertools
import time

from cairntest import pgwire
from cairntest.check import equal
from cairntest.processes import SLOW, until
from cairntest.workload import NOT_DONE, UNKNOWN, Client, SharedState

ACCOUNTS, BALANCE = 60, 100
TOTAL = ACCOUNTS * BALANCE
NOT_COMMITTED = (*NOT_DONE, "40P01")


class Teller(Client):
    def __init__(self, bank, node):
        super().__init__(bank.books, [node], node.number)
        self.bank, self.name = bank, f"teller on node {node.number}"

    def step(self):
        source, target = self.random.sample(range(self.bank.accounts), 2)
        amount = self.random.randint(1, 20)
        try:
            self.connection.query("BEGIN")
            self.connection.query(f"UPDATE accounts SET balance = balance - {amount} WHERE id = {source}")
            self.connection.query(f"UPDATE accounts SET balance = balance + {amount} WHERE id = {target}")
            self.commit(source, target, amount)
        except pgwire.PgError as error:
            if error.sqlstate not in NOT_COMMITTED + UNKNOWN:
                raise
            self.connection.query("ROLLBACK")
            return False
        return True

    def commit(self, source, target, amount):
        self.connection.query("COMMIT")


class Auditor(Client):
    def step(self):
        query = self.random.choice(("SELECT sum(balance) FROM accounts",
                                    "SELECT balance FROM accounts ORDER BY id DESC"))
        equal(TOTAL, sum(int(row[0]) for row in self.connection.query(query).rows), query)
        return True


class Bank:
    """A teller and an auditor for each node. They run inside a `with` block, or once the caller starts them."""
    accounts, balance = ACCOUNTS, BALANCE

    def __init__(self, cluster):
        self.cluster, self.books = cluster, SharedState()
        with cluster[1].connect() as setup:
            setup.query("CREATE TABLE accounts (id int PRIMARY KEY, balance int NOT NULL)")
            setup.query(f"INSERT INTO accounts SELECT id, {self.balance} "
                        f"FROM generate_series(0, {self.accounts - 1}) id")
        self.tellers = [Teller(self, node) for node in cluster.nodes]
        self.auditors = [Auditor(self.books, [node], node.number) for node in cluster.nodes]

    def __enter__(self):
        for client in self.tellers + self.auditors:
            client.start()
        return self

    def __exit__(self, *_):
        self.books.stopping.set()
        for client in self.tellers + self.auditors:
            client.join()

    def await_progress(self):
        now = time.monotonic()
        self.wait_for("every client goes on",
                      lambda: all(client.progressed_since(now) for client in self.tellers + self.auditors))

    def wait_for(self, what, condition):
        """Fails as soon as a client has seen a problem."""
        until(what, lambda: self.books.problems or condition(), 60 * SLOW)
        equal([], self.books.problems[:5])


class LedgerTeller(Teller):
    def commit(self, source, target, amount):
        bank, number = self.bank, next(self.bank.ids)
        self.connection.query(f"INSERT INTO transfers VALUES ({number}, {source}, {target}, {amount})")
        bank.unknown.add(number)
        try:
            equal("COMMIT", self.connection.query("COMMIT").tag)
        except pgwire.PgError as error:
            if error.sqlstate in NOT_COMMITTED:
                bank.unknown.remove(number)
            raise
        bank.acknowledged.add(number)
        bank.unknown.remove(number)
        equal(str(bank.accounts * bank.balance), self.connection.query("SELECT sum(balance) FROM accounts").value)


class LedgerBank(Bank):
    """Also records each transfer, and knows which were acknowledged. Its tellers check the total themselves."""
    accounts, balance = 40, 1000

    def __init__(self, cluster):
        super().__init__(cluster)
        self.ids, self.acknowledged, self.unknown = itertools.count(), set(), set()
        self.tellers, self.auditors = [LedgerTeller(self, node) for node in cluster.nodes], []
        with cluster[1].connect() as setup:
            setup.query("CREATE TABLE transfers (id int PRIMARY KEY, source int, target int, amount int)")
            self.table = setup.query("SELECT relfilenode FROM pg_class WHERE relname = 'accounts'").value

    def await_progress(self):
        now, goal = time.monotonic(), len(self.acknowledged) + 100
        self.wait_for("transfers through every running node", lambda: len(self.acknowledged) >= goal and all(
            teller.progressed_since(now) for teller in self.tellers if teller.nodes[0].running))

    def audit(self, node):
        """Compares the ledger with the acknowledgements and the balances. Call it after the tellers have stopped."""
        equal([], self.books.problems[:5])
        with node.connect() as connection:
            transfers = [tuple(map(int, row)) for row in connection.query("SELECT * FROM transfers").rows]
            stored = [int(row[0]) for row in connection.query("SELECT balance FROM accounts ORDER BY id").rows]
        present = {row[0] for row in transfers}
        equal(set(), self.acknowledged - present, "acknowledged transfers that are lost")
        equal(set(), present - self.acknowledged - self.unknown, "refused transfers that are stored")
        balances = [self.balance] * self.accounts
        for _, source, target, amount in transfers:
            balances[source] -= amount
            balances[target] += amount
        equal(balances, stored)
