"""Writes and locks make requests, and read rows, in proportion to what they need."""
import re
import signal

from cairntest.check import equal, test
from cairntest.processes import Cluster
from helpers.nodes import metric
from helpers.statements import sqlstate_of

LEVELS = "READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"
TOUCH = """CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS
    'BEGIN IF new.n < 0 THEN new.id = -new.id; END IF; RETURN new; END';
    CREATE TRIGGER touch BEFORE UPDATE ON users FOR EACH ROW EXECUTE FUNCTION touch()"""


def requests(node, action):
    """Includes those of background tasks, which are few."""
    before = metric(node, "cairn_kv_local_calls_total")
    action()
    return metric(node, "cairn_kv_local_calls_total") - before


def fewest_requests(node, sql, script, attempts=4):
    return min(requests(node, lambda: sql.run(script)) for _ in range(attempts))


@test
def a_write_that_removes_no_key_does_not_ask_about_the_tables_that_refer_to_it():
    writes = ("INSERT INTO users VALUES (2)", "UPDATE users SET n = 1 WHERE id = 1",
              "INSERT INTO users VALUES (1) ON CONFLICT (id) DO UPDATE SET n = 2")
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.run("CREATE TABLE users (id int PRIMARY KEY, n int); INSERT INTO users VALUES (1)")
        sql.run("".join(f"CREATE TABLE child{i} (owner int REFERENCES users);" for i in range(30)))
        for change in "SELECT", TOUCH:
            sql.run(change)
            for level in LEVELS:
                for write in writes:
                    count = fewest_requests(cluster[1], sql, f"BEGIN ISOLATION LEVEL {level}; {write}; ROLLBACK")
                    assert count < 15, (level, write, count)
        sql.run("INSERT INTO child7 VALUES (1)")
        equal("23503", sqlstate_of(sql.query, "UPDATE users SET n = -1"), "the trigger changes the key")


@test
def a_later_removal_of_a_key_misses_no_child_that_another_node_has_added():
    changes = ("ALTER TABLE child ADD FOREIGN KEY (b) REFERENCES users; INSERT INTO child VALUES (NULL, 1)",
               "ALTER TABLE child ADD c int REFERENCES users; INSERT INTO child VALUES (NULL, NULL, 1)",
               "CREATE TABLE late (a int REFERENCES users); INSERT INTO late VALUES (1)")
    removals = "DELETE FROM users WHERE id = 1", "UPDATE users SET n = -1 WHERE id = 1"
    with Cluster(nodes=2) as cluster, cluster[1].connect() as admin, cluster[2].connect() as sql:
        admin.run(f"CREATE TABLE users (id int PRIMARY KEY, n int); INSERT INTO users VALUES (1), (2); {TOUCH}")
        for number, (level, change) in enumerate((level, change) for level in LEVELS for change in changes):
            for removal in removals:
                admin.run("DROP TABLE IF EXISTS child, late; CREATE TABLE child (a int REFERENCES users, b int)")
                sql.run("BEGIN; DELETE FROM users; ROLLBACK")  # its node caches both descriptors
                is_change_first = number % 2 == 0
                if is_change_first:
                    admin.run(change)
                sql.run(f"BEGIN ISOLATION LEVEL {level}; SELECT FROM users WHERE id = 2")
                if not is_change_first:
                    admin.run(change)
                outcome = sqlstate_of(sql.run, f"UPDATE users SET n = 1 WHERE id = 2; {removal}; COMMIT")
                assert outcome in ("23503", "40001")[:1 if level == LEVELS[0] else 2], (level, change, outcome)
                sql.run("ROLLBACK")
                equal("23503", sqlstate_of(sql.run, f"BEGIN ISOLATION LEVEL {level}; {removal}; COMMIT"), change)
                sql.run("ROLLBACK")


@test
def locking_a_row_first_adds_no_request_to_its_update():
    update = "UPDATE t SET n = n + 1 WHERE id = 1; COMMIT"
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.run("CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (1, 0)")
        for level in LEVELS:
            begin = f"BEGIN ISOLATION LEVEL {level};"
            plain, locked = (fewest_requests(cluster[1], sql, begin + lock + update, attempts=20)
                             for lock in ("", "SELECT FROM t WHERE id = 1 FOR UPDATE;"))
            equal(plain, locked, level)


@test
def that_update_obeys_a_revoke_that_its_node_could_not_confirm():
    with Cluster() as cluster, cluster[1].connect() as admin:
        admin.run("""CREATE USER anna; CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (1, 0);
            GRANT ALL ON t TO anna""")
        with cluster[3].connect(user="anna") as anna:
            anna.run("BEGIN ISOLATION LEVEL READ COMMITTED; SELECT FROM t WHERE id = 1 FOR UPDATE")
            cluster[3].process.send_signal(signal.SIGSTOP)
            try:
                admin.run("REVOKE ALL ON t FROM anna")
            finally:
                cluster[3].process.send_signal(signal.SIGCONT)
            equal("42501", sqlstate_of(anna.query, "UPDATE t SET n = 1 WHERE id = 1"))


@test
def a_statement_keeps_its_own_locks_among_those_of_many_earlier_ones():
    """Each UPDATE scans a row that it does not write, and a subquery of every other one locks that row."""
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql, cluster[1].connect() as other:
        sql.run("CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t SELECT generate_series(1, 9000), 0")
        sql.run("BEGIN ISOLATION LEVEL READ COMMITTED")
        sql.run("SELECT FROM t WHERE id = ANY (ARRAY(SELECT generate_series(811, 8990))) FOR SHARE")
        for row in range(1, 61):
            locked = row if row % 2 else 9000
            sql.run(f"UPDATE t SET n = 1 WHERE id = {row} AND n = (SELECT n + 1 FROM t WHERE id = {locked} FOR UPDATE)")
        free = other.query("SELECT id FROM t WHERE id <= 60 FOR UPDATE SKIP LOCKED").rows
        equal(list(range(2, 61, 2)), [int(row[0]) for row in free])


def scan_of(sql, statement):
    return re.search(r"\w+ Scan", str(sql.query(f"EXPLAIN {statement}").rows))[0]


@test
def expiring_rows_uses_the_index_when_the_statistics_are_old():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.run("""CREATE TABLE login (token text PRIMARY KEY, expires int, state int); CREATE INDEX ON login (expires);
            INSERT INTO login SELECT md5(i::text), i, 0 FROM generate_series(1, 2000) i""")
        sql.run("ANALYZE login")
        equal("Index Scan", scan_of(sql, "DELETE FROM login WHERE expires < 5000"))
        equal("Seq Scan", scan_of(sql, "DELETE FROM login WHERE expires < 5000 AND state = 1"))
        equal("Seq Scan", scan_of(sql, "SELECT * FROM login WHERE expires < 5000"))


@test
def a_long_list_uses_the_index_unless_its_values_are_common():
    def listed(values):
        text = ", ".join(map(str, values))
        return f"c IN ({text})", f"c = ANY ('{{{text}}}')"

    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.run("""CREATE TABLE t (id int PRIMARY KEY, c int, v int); CREATE INDEX ON t (c);
            INSERT INTO t SELECT i, i % 200 * 2, 0 FROM generate_series(1, 10000) i""")
        sql.run("ANALYZE t")
        for values, scan in {range(1000, 1200): "Index Scan", range(1, 400, 2): "Index Scan",
                             range(0, 400, 2): "Seq Scan", range(0, 400, 6): "Seq Scan"}.items():
            for condition in listed(values):
                equal(scan, scan_of(sql, f"SELECT sum(v) FROM t WHERE {condition}"), str(values))


@test
def a_long_list_of_pairs_needs_little_memory_and_treats_nulls_like_a_short_one():
    pairs = [f"({i}, 'x{i % 7}')" for i in range(1, 1001)]
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.run("""CREATE TABLE t AS SELECT a::bigint, ('x' || b)::varchar(9) b
            FROM generate_series(1, 1100) a, generate_series(1, 2) b;
            INSERT INTO t VALUES (1, NULL), (2000, NULL), (NULL, 'x1'), (NULL, 'y'), (NULL, NULL)""")
        outcomes = "SELECT (a, b) IN ({}), count(*) FROM t GROUP BY 1 ORDER BY 1"
        for listed in pairs[:20], pairs[:20] + ["(21, NULL)"], pairs:
            expected = sql.query(outcomes.format(f"VALUES {', '.join(listed)}")).rows
            sql.run("SET statement_memory = '12MB'")
            equal(expected, sql.query(outcomes.format(", ".join(listed))).rows, f"{len(listed)} pairs")
            sql.run("RESET statement_memory")
