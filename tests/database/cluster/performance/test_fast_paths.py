"""Read caches and bulk paths give correct results through kills, splits and leader transfers. Part of `make soak`.

CLUSTER_FAST_PATH_ROUNDS is the number of kills in each test. Caches, ranges and the retention are small.
"""
import base64
import collections
import itertools
import os
import random
import threading
from concurrent.futures import ThreadPoolExecutor

from cairntest import pgwire
from cairntest.check import equal, say, soak, within
from cairntest.processes import Cluster, until
from helpers.wire import TIMEOUT_S, copy

ROUNDS = int(os.environ.get("CLUSTER_FAST_PATH_ROUNDS", "0"))
FLAGS = ["--cache=1M", "--range-size=1M", "--retention=20s"]
ISOLATIONS = ["READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"]


def padding(size):
    return base64.b64encode(random.randbytes(size * 3 // 4)).decode()


def numbers(connection, sql):
    return [tuple(map(int, row)) for row in connection.query(sql).rows]


def same_rows(expected, seen, what):
    expected, seen = collections.Counter(expected), collections.Counter(seen)
    equal(([], []), (list(expected - seen)[:5], list(seen - expected)[:5]), f"missing and extra rows of {what}")


def connect(cluster):
    return random.choice(cluster.nodes).connect(timeout_s=TIMEOUT_S)


def disturb(cluster, number):
    ranges = cluster.ranges()
    for row in random.sample(ranges, min(4, len(ranges))):
        cluster.cairn("range", "transfer", row["range"], random.randint(1, 3))
    victim = cluster[number % 3 + 1]
    victim.kill()
    victim.start().await_serving(TIMEOUT_S)


def campaign(cluster, actions, quota, split_key=None):
    """Repeats each action on a thread. A round ends when those in `quota` have succeeded so many more times."""
    stopping, counts = threading.Event(), collections.Counter()

    def repeat(action):
        while not stopping.is_set():
            try:
                with connect(cluster) as connection:
                    while not stopping.is_set():
                        action(connection)
                        counts[action.__name__] += 1
            except pgwire.Lost:
                stopping.wait(0.05)
            except pgwire.PgError as error:
                if error.sqlstate[:2] not in ("08", "40", "57"):
                    raise
                counts[f"{action.__name__} {error.sqlstate}"] += 1

    def has_reached(goal):
        for client in clients:
            if client.done():
                raise AssertionError("a client failed") from client.exception()
        return all(counts[name] >= count for name, count in goal.items())

    with ThreadPoolExecutor(len(actions)) as pool:
        clients = [pool.submit(repeat, action) for action in actions]
        try:
            for number in range(ROUNDS + 1):
                if number > 0:
                    disturb(cluster, number)
                if split_key:
                    until("a split", lambda: cluster.cairn("range", "split", split_key())[0] == 0)
                goal = {action.__name__: counts[action.__name__] + count for action, count in quota.items()}
                until("progress", lambda: has_reached(goal), TIMEOUT_S, 0.2)
        finally:
            stopping.set()
            say(dict(counts))
    for client in clients:
        client.result()
    within(cluster.cairn("check", deadline_s=TIMEOUT_S)[1], "no differences found")


@soak("CLUSTER_FAST_PATH_ROUNDS")
def jobs_with_priorities_are_taken_exactly_once():
    """Urgent jobs land inside the spans of the index that are cached as empty."""
    produced, taken = [], []

    def produce(connection):
        produced.extend(numbers(connection, f"""
            WITH job AS (INSERT INTO jobs (priority, body) VALUES ({random.randrange(50)}, '{padding(3000)}')
                         RETURNING id)
            INSERT INTO created SELECT id FROM job RETURNING id"""))

    def take(connection):
        order = random.choice(["id", "id DESC", "priority, id", "priority DESC, id DESC"])
        connection.query(f"BEGIN ISOLATION LEVEL {random.choice(ISOLATIONS + ISOLATIONS[:1] * 6)}")
        jobs = numbers(connection, f"SELECT id FROM jobs ORDER BY {order} LIMIT 1 FOR UPDATE SKIP LOCKED")
        for (job,) in jobs:
            equal(1, connection.run(f"DELETE FROM jobs WHERE id = {job}; INSERT INTO done VALUES ({job})")[0].count)
        connection.query("COMMIT")
        taken.extend(jobs)

    def audit(connection):
        connection.query("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY")
        waiting = numbers(connection, "SELECT id FROM created EXCEPT SELECT id FROM done")
        for clause in ["ORDER BY id", "ORDER BY id DESC", "WHERE priority >= 0 ORDER BY priority", "WHERE body > ''",
                       f"WHERE priority IN {tuple(range(50))}", "ORDER BY priority DESC LIMIT 100000"]:
            same_rows(waiting, numbers(connection, f"SELECT id FROM jobs {clause}"), clause)
        connection.query("COMMIT")

    with Cluster(flags=FLAGS) as cluster:
        with connect(cluster) as connection:
            connection.run("""CREATE TABLE jobs (id serial PRIMARY KEY, priority int, body text);
                              CREATE INDEX ON jobs (priority, id);
                              CREATE TABLE created (id int PRIMARY KEY); CREATE TABLE done (id int)""")
        campaign(cluster, [produce] * 6 + [take] * 5 + [audit], {produce: 400, take: 100, audit: 5})
        with connect(cluster) as connection:
            audit(connection)
            done = numbers(connection, "SELECT id FROM done")
            same_rows(set(done) | set(taken), done, "done")
            same_rows(set(taken), taken, "the acknowledged jobs")
            equal(set(), set(produced) - set(done) - set(numbers(connection, "SELECT id FROM jobs")), "lost jobs")


@soak("CLUSTER_FAST_PATH_ROUNDS")
def scans_and_lookups_agree_on_rows_that_change():
    """Each group's balances add up to zero. Two groups are hot; the others stay in the row cache."""
    groups, members = 300, 20

    def transfer(connection):
        group = random.choice([0, 1, 0, 1, random.randrange(groups)])
        a, b = sorted(random.sample(range(members), 2))
        connection.query("BEGIN ISOLATION LEVEL SERIALIZABLE")
        rows = dict(numbers(connection, f"SELECT m, balance FROM accounts WHERE g = {group}"))
        equal(0, sum(rows.values()), "the group's total")
        amount = rows.get(a, 0) if random.random() < 0.1 else random.randrange(1, 100)
        for member, balance in (a, rows.get(a, 0) - amount), (b, rows.get(b, 0) + amount):
            connection.query(f"""INSERT INTO accounts VALUES ({group}, {member}, {balance}, '')
                                 ON CONFLICT (g, m) DO UPDATE SET balance = {balance}""" if balance else
                             f"DELETE FROM accounts WHERE g = {group} AND m = {member}")
        connection.query("COMMIT")

    def audit(connection):
        chosen = (0, 1, *random.sample(range(2, groups), 20))
        select = "SELECT g, m, balance FROM accounts WHERE"
        connection.query("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY")
        equal([], numbers(connection, "SELECT g FROM accounts GROUP BY g HAVING sum(balance) <> 0"))
        rows = [row for group in chosen for row in numbers(connection, f"{select} g = {group} ORDER BY m DESC")]
        equal(0, sum(row[2] for row in rows), "the total")
        for condition in f"g IN {chosen}", f"g IN {chosen} AND m IN {tuple(range(members))}":
            same_rows(rows, numbers(connection, f"{select} {condition}"), condition)
        connection.query("COMMIT")

    with Cluster(flags=FLAGS + ["--cache=8M"]) as cluster:
        with connect(cluster) as connection:
            connection.query("CREATE TABLE accounts (g int, m int, balance bigint, pad text, PRIMARY KEY (g, m))")
            copy(connection, "accounts", ((g, m, 0, padding(100)) for g in range(groups) for m in range(members)))
        campaign(cluster, [transfer] * 4 + [audit] * 2, {transfer: 300, audit: 10},
                 lambda: f"/101/1/{random.randrange(2)}/{random.randrange(members)}")


@soak("CLUSTER_FAST_PATH_ROUNDS")
def of_concurrent_copies_that_share_a_key_exactly_one_commits():
    names = itertools.count()

    def load(table, rows):
        while True:
            try:
                with connect(cluster) as connection:
                    equal(len(rows), copy(connection, table, rows))
                return True
            except pgwire.PgError as error:
                if error.sqlstate == "23505":
                    return False
                if error.sqlstate != "40001":
                    raise

    def race(connection):
        table, count, interleaved = f"t{next(names)}", 1200, random.random() < 0.5
        connection.query(f"CREATE TABLE {table} (id int PRIMARY KEY, u int UNIQUE, pad text)")
        keys = [range(k, 3 * count, 3) if interleaved else range(k * count, (k + 1) * count) for k in range(3)]
        files = [[[key, -key, padding(300)] for key in part] for part in keys]
        column, places = random.randrange(2), [0, -1, random.randrange(count)]
        files[1][random.choice(places)][column] = files[0][random.choice(places)][column]
        random.shuffle(random.choice(files))
        with ThreadPoolExecutor(3) as pool:
            committed = list(pool.map(load, [table] * 3, files))
        assert committed in ([True, False, True], [False, True, True]), committed
        expected = [tuple(row[:2]) for rows in itertools.compress(files, committed) for row in rows]
        for order in "id", "u":
            same_rows(expected, numbers(connection, f"SELECT id, u FROM {table} ORDER BY {order}"), table)
        connection.query(f"DROP TABLE {table}")

    with Cluster(flags=FLAGS) as cluster:
        campaign(cluster, [race] * 2, {race: 6})


@soak("CLUSTER_FAST_PATH_ROUNDS")
def indexes_that_are_built_under_writers_match_their_table():
    """Writers move unique values between rows and rows between keys, but never make a duplicate."""
    count, names = 4000, itertools.count()

    def write(connection):
        a, b = sorted(random.sample(range(1, random.choice([10, count])), 2))
        connection.query(f"BEGIN ISOLATION LEVEL {random.choice(ISOLATIONS)}")
        rows = numbers(connection, f"SELECT id, u FROM t WHERE id IN ({a}, {b}, {-a}, {-b}) FOR UPDATE")
        if len(rows) == 2:
            (a, first), (b, second) = rows
            connection.run(f"""DELETE FROM t WHERE id = {a}; UPDATE t SET u = {first} WHERE id = {b};
                               INSERT INTO t VALUES ({random.choice([a, -a])}, {second}, '{padding(600)}')""")
        connection.query("COMMIT")

    def build(connection):
        for (name,) in connection.query("SELECT indexname FROM pg_indexes WHERE indexname LIKE 'by%'").rows:
            connection.query(f"DROP INDEX IF EXISTS {name}")
        name = f"by_u{next(names)}"
        connection.query(f"CREATE {random.choice(['', 'UNIQUE', 'UNIQUE'])} INDEX {name} ON t (u)")
        if random.random() < 0.3:
            connection.query(random.choice([f"ALTER TABLE t ADD {name} float DEFAULT random()",
                                            "ALTER TABLE t ALTER u TYPE bigint USING u + 0"]))
        by_index = "SELECT id, u FROM t ORDER BY u"
        connection.query("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY")
        assert "Index Only Scan using by_u" in str(connection.query(f"EXPLAIN {by_index}").rows)
        rows = numbers(connection, "SELECT id, u FROM t WHERE pad > ''")
        same_rows(range(count), (u for _, u in rows), "the table")
        same_rows(rows, numbers(connection, by_index), name)
        connection.query("COMMIT")

    with Cluster(flags=FLAGS) as cluster:
        with connect(cluster) as connection:
            connection.query("CREATE TABLE t (id int PRIMARY KEY, u int, pad text)")
            copy(connection, "t", ((key, key, padding(600)) for key in range(count)))
        campaign(cluster, [write] * 3 + [build], {write: 50, build: 2})
