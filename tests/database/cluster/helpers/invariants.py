"""Clients that keep a total and a foreign key, beside others that change the schema and copy the rows.

Any statement may be refused. But every query, view and copy must show the total, and no child may lack its parent."""
import collections
import random
import threading

from cairntest import pgwire
from cairntest.processes import SLOW, until

ACCOUNTS, BALANCE = 100, 100
TOTAL = str(ACCOUNTS * BALANCE)
LEVELS = ("read committed", "repeatable read", "serializable")
CONFLICTS = ("40001", "40P01")
DISK_FULL = "53100"

# extra() adds nothing. It calls bonus() at the second row, so that call is bound between the two scans of `balances`.
SCHEMA = f"""
CREATE TABLE accounts (id int PRIMARY KEY, balance int NOT NULL);
INSERT INTO accounts SELECT g, {BALANCE} FROM generate_series(1, {ACCOUNTS}) g;
CREATE TABLE rates (bonus int);
CREATE FUNCTION bonus() RETURNS int LANGUAGE sql STABLE AS 'SELECT 0';
CREATE FUNCTION extra(id int) RETURNS int LANGUAGE plpgsql STABLE AS $$ BEGIN
    IF id <> 2 THEN RETURN 0; END IF;
    PERFORM pg_sleep(0.08);
    RETURN bonus() + (SELECT count(*) FROM rates);
END $$;
CREATE VIEW balances AS SELECT id, balance + extra(id) AS balance FROM accounts WHERE id <= 2
    UNION ALL SELECT id, balance FROM accounts WHERE id > 2;
CREATE MATERIALIZED VIEW report AS TABLE balances;
CREATE UNIQUE INDEX ON report (id);
CREATE TABLE archive (id int, balance int);
CREATE TABLE period (n int);
CREATE FUNCTION close_period() RETURNS trigger LANGUAGE plpgsql AS
    'BEGIN TRUNCATE archive; INSERT INTO archive TABLE balances; RETURN NULL; END';
CREATE TRIGGER closing BEFORE TRUNCATE ON period EXECUTE FUNCTION close_period();
CREATE TABLE parent (id int PRIMARY KEY);
CREATE TABLE child (id int PRIMARY KEY, parent int REFERENCES parent);
CREATE TABLE queue (id int PRIMARY KEY)"""

# A statement that copies the accounts, and where its copy is.
COPIES = [
    ("REFRESH MATERIALIZED VIEW report", "report"),
    ("REFRESH MATERIALIZED VIEW CONCURRENTLY report", "report"),
    ("CREATE TABLE copy AS TABLE balances", "copy"),
    ("CREATE MATERIALIZED VIEW summary AS TABLE balances", "summary"),
    ("TRUNCATE archive; INSERT INTO archive TABLE balances", "archive"),
    ("TRUNCATE period", "archive"),
    ("SELECT 1", "balances"),
    ("SELECT 1", "accounts WHERE balance > -1000000000"),  # may use an index
]
# Each line undoes itself. A refused statement is repeated.
CHANGES = [
    ["ALTER TABLE accounts ADD note text DEFAULT 'none'", "ALTER TABLE accounts ALTER note TYPE varchar(9) USING 'new'",
     "ALTER TABLE accounts RENAME note TO remark", "ALTER TABLE accounts DROP remark"],
    ["ALTER TABLE accounts ADD drawn float8 DEFAULT random()", "ALTER TABLE accounts DROP drawn"],
    ["CREATE INDEX by_balance ON accounts (balance)", "REINDEX INDEX by_balance", "DROP INDEX by_balance"],
    ["CREATE INDEX CONCURRENTLY by_parent ON child (parent)", "DROP INDEX by_parent"],
    ["ALTER TABLE accounts ADD CONSTRAINT once UNIQUE (id, balance)", "ALTER TABLE accounts DROP CONSTRAINT once"],
    ["ALTER TABLE accounts ADD CONSTRAINT sane CHECK (id > 0) NOT VALID",
     "ALTER TABLE accounts VALIDATE CONSTRAINT sane", "ALTER TABLE accounts DROP CONSTRAINT sane"],
    ["ALTER TABLE accounts ALTER balance DROP NOT NULL", "ALTER TABLE accounts ALTER balance SET NOT NULL"],
    ["ALTER TABLE child ALTER parent TYPE int8", "ALTER TABLE child ALTER parent TYPE int"],
    ["ALTER TABLE child DROP CONSTRAINT child_parent_fkey, ADD FOREIGN KEY (parent) REFERENCES parent"],
    ["ALTER TABLE accounts RENAME TO renamed; ALTER TABLE renamed RENAME TO accounts"],
    ["GRANT SELECT ON accounts, rates TO PUBLIC", "REVOKE SELECT ON accounts, rates FROM PUBLIC"],
    ["COMMENT ON TABLE accounts IS 'audited'", "ANALYZE accounts"],
    ["BEGIN; LOCK rates; SELECT pg_sleep(0.05); COMMIT"],
    ["TRUNCATE rates"],
]


class Campaign:
    """A context manager: the clients run while it is open."""

    def __init__(self, cluster, seed):
        self.cluster = cluster
        self.stopping, self.lock = threading.Event(), threading.Lock()
        self.counts = collections.Counter()  # of what has succeeded, and of refusals by their SQLSTATE
        self.violations = collections.Counter()
        self.disks_may_be_full = False
        self.families = 0
        self.copy_begins = threading.Event()
        roles = [transfer, transfer, add_family, truncate_families, replace_function, copy_accounts, change_schema]
        self.clients = [Client(self, role, random.Random(f"{seed} {number}")) for number, role in enumerate(roles)]

    def __enter__(self):
        with self.cluster[1].connect() as sql:
            sql.run(SCHEMA)
        self.refill_queue()
        for client in self.clients:
            client.start()
        return self

    def __exit__(self, *_):
        self.stopping.set()
        for client in self.clients:
            client.join()

    def refill_queue(self, rows=5000):
        with self.cluster[1].connect() as sql:
            sql.query(f"INSERT INTO queue SELECT generate_series({self.families + 1}, {self.families + rows}) "
                      "ON CONFLICT DO NOTHING")

    def count(self, counter, name):
        with self.lock:
            counter[name] += 1

    def await_more(self, **wanted):
        """Until so many more steps of each role have succeeded."""
        goals = {role: self.counts[role] + more for role, more in wanted.items()}
        until(f"the clients have done {wanted}",
              lambda: all(self.counts[role] >= goal for role, goal in goals.items())
              or not all(client.is_alive() for client in self.clients), 60 + sum(wanted.values()) * 5 * SLOW)


class Client(threading.Thread):
    """Repeats the steps of its role, each on a new connection to a random node, at a random isolation level."""

    def __init__(self, campaign, role, prng):
        super().__init__(daemon=True)
        self.campaign, self.role, self.prng = campaign, role, prng
        self.sql = None
        self.pending = []  # what the role has still to do in its current round

    def run(self):
        campaign = self.campaign
        try:
            while not campaign.stopping.is_set():
                with self.prng.choice(campaign.cluster.nodes).connect(timeout_s=120 * SLOW) as self.sql:
                    self.sql.query(f"SET default_transaction_isolation = '{self.prng.choice(LEVELS)}'")
                    self.step()
        except Exception as problem:  # a client that dies silently would make the test pass
            campaign.count(campaign.violations, f"{self.role.__name__}: {type(problem).__name__}: {problem}")

    def step(self):
        campaign = self.campaign
        try:
            self.role(self)
            campaign.count(campaign.counts, self.role.__name__)
        except pgwire.PgError as error:
            if error.sqlstate not in CONFLICTS and not (error.sqlstate == DISK_FULL and campaign.disks_may_be_full):
                raise
            campaign.count(campaign.counts, error.sqlstate)
            self.pause(0.05 if error.sqlstate == DISK_FULL else 0.005)

    def pause(self, most_s):
        self.campaign.stopping.wait(self.prng.uniform(0, most_s))

    def expect(self, expected, query, what):
        if self.sql.query(query).value != expected:
            self.campaign.count(self.campaign.violations, what)


def transfer(client):
    """From the start of the table to its end, so that a scan that mixes two snapshots sees only one half."""
    payer, payee = client.prng.randint(1, 2), ACCOUNTS - client.prng.randint(0, 1)
    client.sql.query(f"UPDATE accounts SET balance = balance + CASE id WHEN {payer} THEN -1 ELSE 1 END "
                     f"WHERE id IN ({payer}, {payee})")
    client.pause(0.02)


def add_family(client):
    """Each insert also deletes a row, so a full disk accepts it."""
    campaign = client.campaign
    campaign.families += 2
    parent, child = campaign.families - 1, campaign.families
    take = "WITH job AS (DELETE FROM queue WHERE id = {} RETURNING id)"
    client.sql.query(f"{take.format(parent)} INSERT INTO parent TABLE job")
    client.pause(0.03)
    try:
        client.sql.query(f"{take.format(child)} INSERT INTO child SELECT id, {parent} FROM job")
    except pgwire.PgError as error:
        if error.sqlstate != "23503":  # its parent may have been truncated
            raise
    client.pause(0.05)


def truncate_families(client):
    client.expect("0", "SELECT count(*) FROM child WHERE NOT EXISTS (SELECT FROM parent WHERE id = child.parent)",
                  "children without their parent")
    client.sql.query(client.prng.choice(["TRUNCATE child, parent", "TRUNCATE parent CASCADE"]))
    client.pause(0.05)


def replace_function(client):
    """Once during each copy. Replacing it all the time would only make the copy conflict again and again."""
    while not client.campaign.copy_begins.wait(0.1):
        if client.campaign.stopping.is_set():
            return
    client.campaign.copy_begins.clear()
    client.pause(0.05)
    number = client.prng.randrange(100)
    client.sql.query(f"CREATE OR REPLACE FUNCTION bonus() RETURNS int LANGUAGE sql STABLE AS 'SELECT {number} * 0'")


def copy_accounts(client):
    client.pending = client.pending or client.prng.sample(COPIES, len(COPIES))
    statement, copy = client.pending.pop()
    client.sql.run("DROP TABLE IF EXISTS copy; DROP MATERIALIZED VIEW IF EXISTS summary")
    if copy == "archive":  # a serializable INSERT from the busy accounts would hardly ever commit
        client.sql.query(f"SET default_transaction_isolation = '{client.prng.choice(LEVELS[:2])}'")
    client.campaign.copy_begins.set()
    client.sql.run(statement)
    client.expect(TOTAL, f"SELECT sum(balance) FROM {copy}", f"a wrong total in {copy}, after {statement}")


def change_schema(client):
    if not client.pending:
        client.pending = [statement for line in client.prng.sample(CHANGES, len(CHANGES)) for statement in line][::-1]
    client.sql.run(client.pending[-1])
    client.pending.pop()
    client.pause(0.1)
