"""Clients that together do everything that leaves a node's event loop. Each repeats one function on its own thread.

Nodes restart, so a call may fail in almost any way. Only wrong data, internal errors and a lack of progress count.
"""
import collections
import http.client
import json
import random
import re
import subprocess
import threading
import time

from cairntest import pgwire, processes
from cairntest.check import equal, needs, say, within
from cairntest.etcd_tools import b64
from cairntest.workload import SharedState
from drive_cluster import CommandFailed

ACCOUNTS, FACTS, LOADED_ROWS = 200, 3000, 4000
QUICK_STEPS = 10  # of each quick client, between two restarts
DEADLINE_S = 900  # it only ends a run that hangs
REPORT_S = 60
TRANSIENT = (CommandFailed, pgwire.PgError, pgwire.Lost, pgwire.Late, OSError, http.client.HTTPException,
             subprocess.TimeoutExpired)
INTERNAL_ERROR = re.compile(r"\bXX00[0-2]\b")
SCHEMA = f"""
    CREATE USER ada PASSWORD 'secret';
    CREATE EXTENSION pgcrypto;
    CREATE TABLE accounts (id int PRIMARY KEY, money int);
    CREATE TABLE jobs (id serial PRIMARY KEY, owner int REFERENCES accounts);
    CREATE TABLE facts (id int PRIMARY KEY, kind int, amount numeric DEFAULT 0, note text, at timestamptz, doc jsonb);
    INSERT INTO accounts SELECT i, 0 FROM generate_series(0, {ACCOUNTS - 1}) i;
    INSERT INTO facts SELECT i, i % 50, i % 97, md5(i::text), '2024-01-01'::timestamptz + i * interval '1 hour',
        jsonb_build_object('k', i % 7) FROM generate_series(0, {FACTS - 1}) i"""
ALL_KEYS = {"key": b64("k"), "range_end": b64("l")}

Kind = collections.namedtuple("Kind", "step pause_s is_quick")
KINDS = []


def client(pause_s, is_quick=False):
    """Registers a kind of client. The quick ones must succeed after every restart, and the others after a round."""
    def register(step):
        KINDS.append(Kind(step, pause_s, is_quick))
        return step
    return register


class Client(threading.Thread):
    def __init__(self, clients, kind):
        super().__init__(daemon=True, name=kind.step.__name__)
        self.cluster, self.state, self.backups = clients.cluster, clients.state, clients.backups
        self.kind, self.connection = kind, None
        self.successes, self.errors = 0, collections.Counter()

    def run(self):
        while not self.state.stopping.wait(random.uniform(0, 2 * self.kind.pause_s)):
            began = time.monotonic()
            try:
                self.kind.step(self)
                self.successes += 1
                # On a slow machine the clients would otherwise starve the nodes, and each other.
                self.state.stopping.wait(min(time.monotonic() - began, 10 * self.kind.pause_s))
            except TRANSIENT as problem:
                if INTERNAL_ERROR.search(str(problem)):
                    self.state.fail(f"{self.name}: {problem}")
                self.errors[re.sub(r"\b\d{1,4}\b", "N", str(problem).strip())[:200]] += 1
                self.disconnect()
                self.state.stopping.wait(0.3)
            except Exception as problem:  # a client that dies silently would make the test pass
                self.state.fail(f"{self.name}: {type(problem).__name__}: {problem}")
        self.disconnect()

    def disconnect(self):
        if self.connection is not None:
            self.connection.close()
        self.connection = None

    def sql(self, *statements):
        """Returns the result of the last one."""
        self.connection = self.connection or random.choice(self.cluster.expected_up).connect()
        return [self.connection.query(statement) for statement in statements][-1]


class Clients:
    """One of each kind. They run inside a `with` block."""

    def __init__(self, cluster):
        needs("psql")
        needs("etcdctl")
        self.cluster, self.state = cluster, SharedState()
        self.backups = f"{processes.temporary_directory()}/backups"
        with cluster[1].connect() as connection:
            for statement in SCHEMA.split(";"):
                connection.query(statement)
        self.all = [Client(self, kind) for kind in KINDS]

    def __enter__(self):
        for each in self.all:
            each.start()
        return self

    def __exit__(self, failure, *_):
        self.state.stopping.set()
        if failure is None:
            for each in self.all:
                each.join()
            equal([], self.state.problems[:5])

    def wait_for(self, what, missing):
        """Until missing() is empty. It fails as soon as a client has seen a problem, or a node has ended."""
        end, next_report = time.monotonic() + DEADLINE_S, time.monotonic() + REPORT_S
        while rest := missing():
            self.cluster.check_alive()
            equal([], self.state.problems[:5])
            assert time.monotonic() < end, f"{what}: not within {DEADLINE_S} s: {rest}"
            if time.monotonic() > next_report:
                say(f"waiting until {what}: {rest}")
                next_report += REPORT_S
            time.sleep(1)

    def await_progress(self, only_quick=False):
        goals = {each: each.successes + (QUICK_STEPS if each.kind.is_quick else 1)
                 for each in self.all if each.kind.is_quick or not only_quick}
        self.wait_for("every client succeeds", lambda: [(each.name, each.errors.most_common(3))
                                                        for each, goal in goals.items() if each.successes < goal])

    def retry(self, what, action):
        def failure():
            try:
                action()
                return None
            except CommandFailed as problem:
                return str(problem)
        self.wait_for(what, failure)

    def summary(self):
        return "succeeded/failed: " + ", ".join(f"{each.name} {each.successes}/{sum(each.errors.values())}"
                                                for each in self.all)


# ---- SQL ---------------------------------------------------------------------------------------------

def begin():
    return "BEGIN ISOLATION LEVEL " + random.choice(["SERIALIZABLE", "REPEATABLE READ", "READ COMMITTED"])


@client(0.05, is_quick=True)
def transfer(me):
    source, target = sorted(random.sample(range(ACCOUNTS), 2))
    me.sql(begin(), f"UPDATE accounts SET money = money - 1 WHERE id = {source}",
           f"UPDATE accounts SET money = money + 1 WHERE id = {target}",
           f"INSERT INTO jobs (owner) VALUES ({source})", "COMMIT")


@client(0.2)
def filtered_write(me):
    row = random.randrange(FACTS)
    me.sql(begin(), f"SELECT count(*) FROM facts WHERE kind = {row % 50} AND note LIKE '%ab%'",
           f"UPDATE facts SET amount = amount + 1 WHERE id BETWEEN {row} AND {row + 20} AND kind % 2 = 0",
           f"INSERT INTO facts (id, kind, note) VALUES ({FACTS + row}, 1, 'x') ON CONFLICT (id) DO UPDATE SET kind = 2",
           "COMMIT")


@client(0.2)
def queue(me):
    me.sql(begin(), "DELETE FROM jobs WHERE id IN (SELECT id FROM jobs ORDER BY id LIMIT 5 FOR UPDATE SKIP LOCKED)",
           "NOTIFY news", "COMMIT")


@client(0.1, is_quick=True)
def pushdown(me):
    equal("0", me.sql("SELECT sum(money) FROM accounts WHERE money > -1000000").value, "the sum of the accounts")
    me.sql(random.choice([
        "SELECT kind, count(*), sum(amount), max(note) FROM facts GROUP BY kind",
        "SELECT count(*) FROM facts WHERE note ~ '^[a-c].*(0|1)+f' OR upper(note) LIKE '%AB%'",
        "SELECT count(*) FROM facts WHERE to_char(at AT TIME ZONE 'Europe/Berlin', 'Dy HH24') = 'Mon 10'",
        "SELECT count(*) FROM facts WHERE to_tsvector('english', note || ' running') @@ to_tsquery('english', 'run')",
        "SELECT count(*) FROM facts WHERE doc @> '{\"k\": 3}' AND sqrt(amount) > 2",
        "SELECT a.id % 3, count(*) FROM facts f JOIN accounts a ON a.id = f.kind GROUP BY 1",
        "SELECT id FROM facts WHERE amount > 5 ORDER BY id DESC LIMIT 2000",
        "SELECT count(*) FROM facts AS OF SYSTEM TIME '-3s' WHERE amount > 1",
        "ANALYZE facts"]))


@client(1)
def spill(me):
    me.sql("SET work_mem = '64kB'", random.choice([
        "SELECT count(*) FROM (SELECT repeat(note, 4) FROM facts ORDER BY 1 OFFSET 1) s",
        "SELECT count(*) FROM (SELECT repeat(note, 4), count(*) FROM facts GROUP BY 1) s"]))


@client(0.5)
def cancelled(me):
    me.sql("SET statement_timeout = 0", "SET work_mem = '64kB'", f"SET statement_timeout = {random.randrange(5, 400)}")
    try:
        me.sql(random.choice(["SELECT count(*) FROM facts WHERE md5(repeat(note, 200)) < '1'",
                              "SELECT crypt('x', gen_salt('bf', 6))",
                              "SELECT repeat(note, 20) FROM facts ORDER BY 1 OFFSET 99999"]))
    except pgwire.PgError as error:
        if error.sqlstate != "57014":
            raise


@client(0.3)
def hash_password(me):
    equal("60", me.sql("SELECT length(crypt('x', gen_salt('bf', 4)))").value)


@client(2)
def load_and_index(me):
    rows = "".join(f"{number}\t{random.getrandbits(400):0100x}\n" for number in range(LOADED_ROWS))
    me.sql("DROP TABLE IF EXISTS loaded", "CREATE TABLE loaded (id int PRIMARY KEY, body text)")
    me.cluster.psql("-c", "COPY loaded FROM STDIN", stdin=rows)
    me.sql("CREATE UNIQUE INDEX ON loaded (body)", "DELETE FROM loaded WHERE id < 500", "TRUNCATE loaded")


@client(1)
def login(me):
    within(me.cluster.psql("-c", "SELECT current_user", login="user=ada password=secret"), "ada\n")
    credentials = {"name": "ada", "password": "secret"}
    me.cluster.web("/v3/auth/authenticate", credentials, read=None)
    me.cluster.web("/v3/auth/authenticate", credentials)
    me.sql("ALTER USER ada PASSWORD 'secret'")


# ---- monitoring and etcd -----------------------------------------------------------------------------

@client(0.03, is_quick=True)
def poll(me):
    me.cluster.web(random.choice(["/metrics", "/metrics", "/metrics", "/cluster.json", "/health/storage"]))


@client(0.05, is_quick=True)
def etcd_write(me):
    key = b64(f"k{random.randrange(100)}")
    lease = json.loads(me.cluster.web("/v3/lease/grant", {"TTL": 3}))["ID"] if random.random() < 0.1 else 0
    value = b64(random.randbytes(random.choice([10, 4000, 20000])))
    put = {"key": key, "value": value, "lease": lease, "prev_kv": True}
    exists = {"key": key, "target": "VERSION", "result": "GREATER", "version": 0}
    me.cluster.web(*random.choice([*[("/v3/kv/put", put)] * 4, ("/v3/kv/deleterange", {"key": key}),
                                   ("/v3/kv/txn", {"compare": [exists], "success": [{"request_put": put}]})]))


@client(0.3)
def etcd_read(me):
    request = {**ALL_KEYS, "serializable": random.random() < 0.5, "limit": random.choice([0, 20])}
    me.cluster.web("/v3/kv/range", request, read=None)
    me.cluster.web("/v3/kv/range", request)
    me.cluster.web("/v3/maintenance/status", {})


def revision(me):
    return int(json.loads(me.cluster.web("/v3/kv/range", {"key": b64("none")}))["header"]["revision"])


@client(0.5)
def etcd_watch(me):
    def await_events(response):
        if not any(b'"events"' in line or b'"canceled"' in line for line in response):
            raise CommandFailed("the watch has ended")

    request = {**ALL_KEYS, "start_revision": max(1, revision(me) - 10)}
    me.cluster.web("/v3/watch", {"create_request": request}, read=await_events)


@client(1)
def etcd_defragment(me):
    me.cluster.web("/v3/maintenance/defragment", {})


@client(3)
def etcd_compact_and_save(me):
    me.cluster.web("/v3/kv/compaction", {"revision": max(1, revision(me) - 20), "physical": True})
    me.cluster.etcdctl("snapshot", "save", f"{me.cluster.directory}/etcd-snapshot")


# ---- operations --------------------------------------------------------------------------------------

@client(2)
def feed(me):
    """It follows the changes until a transfer arrives."""
    with processes.spawn(me.cluster.command_line("feed", "accounts", "jobs"), stdin=subprocess.DEVNULL,
                         stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as process:
        saw_row = any(b'"table"' in line or me.state.stopping.is_set() for line in process.stdout)
        process.kill()
    if not saw_row:
        raise CommandFailed("the feed has ended")


@client(3)
def check(me):
    me.cluster.check()


@client(4)
def backup(me):
    me.cluster.command("backup", f"--to={me.backups}")


def list_ranges(me):
    output = me.cluster.command("range", "list", "--json")
    return json.JSONDecoder().raw_decode(output[output.index("{"):])[0]["ranges"]


@client(2)
def split_and_merge(me):
    """Only ranges on the same nodes can merge, as two halves are at first."""
    table = me.sql("SELECT relfilenode FROM pg_class WHERE relname = 'accounts'").value
    key = f"/{table}/1/{random.randrange(ACCOUNTS)}"
    me.cluster.command("range", "split", key)
    ranges = list_ranges(me)
    halves = [(left["range"], right["range"]) for left, right in zip(ranges, ranges[1:]) if right["from"] == key]
    if not halves:
        raise CommandFailed("the new range is not listed yet")
    me.cluster.command("range", "merge", *halves[0])


@client(2)
def transfer_leadership(me):
    chosen = random.choice(list_ranges(me))
    me.cluster.command("range", "transfer", chosen["range"], random.choice(chosen["nodes"]), "--force")


@client(2)
def move(me):
    chosen = random.choice(list_ranges(me))
    others = [node.number for node in me.cluster.nodes if node.number not in chosen["nodes"]]
    if not others:
        raise CommandFailed("every node has a replica")
    me.cluster.command("range", "move", chosen["range"], random.choice(chosen["nodes"]), random.choice(others))
