"""Change feeds and historical reads through `cairn feed` and stock drivers."""
import json
import os
import shutil
import socket
import subprocess
import tempfile
import time

from cairntest import pgwire
from cairntest.bank import TOTAL
from cairntest.check import equal, fails, python_with, say, soak, test, within
from cairntest.postgres import Postgres, program
from cairntest.processes import CAIRN, ROOT, Cluster, run_program, spawn, until
from helpers.bank import Bank, disturb
from helpers.feeds import NOW, brief, feed_to_file, is_collected, messages_of, run_feed

ROUNDS = int(os.environ.get("CLUSTER_FEED_ROUNDS", "1"))


@test
def a_feed_says_when_it_starts_somewhere_else_than_was_asked():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        def feed(status, *words):
            code, text = feed_to_file(cluster, *words)
            equal(status, code, text)
            return text

        sql.query("CREATE TABLE t (id int PRIMARY KEY)")
        first = sql.query(NOW).value
        within(feed(0, "t", "--name=f", "--until=now"), "created feed f, which starts at 2", "without the existing")
        sql.query("INSERT INTO t VALUES (1)")
        last = sql.query(NOW).value
        assert "cairn:" not in feed(0, "t", "--name=f", "--until=now", "--initial-scan")
        within(feed(0, "t", "--name=f", f"--cursor={first}", "--until=now"), "--cursor is ignored")
        within(feed(0, "--name=f", f"--cursor={first}", "--until=now"), '"row":{"id":1}', "keeps its position")
        within(feed(0, "t", "--name=g", f"--cursor={first}", "--until=now"), f"starts after {first}", '"row":{"id":1}')
        within(feed(1, "t", "--name=h", "--initial-scan", f"--cursor={first}", "--until=now"), "omit one")
        sql.query(f"CREATE FEED IF NOT EXISTS f FOR t WITH (initial_scan, cursor = '{first}')")
        within(feed(0, "--name=f", f"--until={first}"), "already past --until")
        for source, notices in ("t", []), ("--name=f", ["cairn: with --cursor, feed f keeps its position"]):
            equal([*notices, f"cairn: --cursor={last} is later than --until={first}"],
                  feed(1, source, f"--cursor={last}", f"--until={first}").splitlines())
        for moment in last, "now":
            assert "cairn:" not in feed(0, "t", f"--cursor={moment}", f"--until={moment}")


@test
def a_named_feed_acknowledges_nothing_that_may_be_unread():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.query("CREATE TABLE t (id int PRIMARY KEY)")
        sql.query("CREATE FEED f FOR t")
        sql.query("INSERT INTO t VALUES (1)")
        command = ["feed", "--name=f", "--until=now"]
        within(cluster.cairn(*command)[1], "pipe", ">>")
        writer, reader = socket.socketpair()
        with writer, reader:
            done = subprocess.run([CAIRN, *command, f"--port={cluster.port}"], stdout=writer, stderr=writer, timeout=60)
        equal(2, done.returncode)
        equal(0, *cluster.cairn(*command, f"--cursor={sql.query(NOW).value}"))
        equal([{"id": 1}], brief(run_feed(cluster, "--name=f")))


@test
def a_row_tells_the_null_of_json_from_that_of_sql_and_keeps_the_bounds_of_an_array():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.run("""CREATE TABLE t (id int PRIMARY KEY, a jsonb, b json, c jsonb[], d int[]);
            INSERT INTO t VALUES (1, 'null', ' null', '{"null",NULL}', '[0:0]={7}'),
                (2, NULL, '"null"', '{NULL}', '{7}')""")
        equal([({"id": 1, "a": None, "b": None, "c": '{"null",NULL}', "d": "[0:0]={7}"}, ["a", "b"]),
               ({"id": 2, "a": None, "b": "null", "c": [None], "d": [7]}, None)],
              [(line["row"], line.get("json_nulls")) for line in run_feed(cluster, "t", "--initial-scan")[1:-1]])


@test
def a_named_feed_resumes_through_schema_changes_and_ends_at_a_drop():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.query('CREATE TABLE "T x" (id int PRIMARY KEY, v json)')
        sql.query('INSERT INTO "T x" VALUES (1, $1)', '[\n"a\\\\b\\né"]')
        equal(["reset", {"id": 1, "v": ["a\\b\né"]}], brief(run_feed(cluster, '"T x"', "--name=f", "--initial-scan")))
        for statement in ('ALTER TABLE "T x" RENAME TO t', "UPDATE t SET id = 2, v = NULL", "CREATE INDEX ON t (id)",
                          "ALTER TABLE t DROP v"):
            sql.query(statement)
        messages = run_feed(cluster, "--name=f")
        equal([("deleted", 1), {"id": 2, "v": None}, "reset", {"id": 2}], brief(messages))
        equal({'public."T x"'}, {message["table"] for message in messages if "table" in message})
        rows = "".join(f"{i}\n" for i in range(3000))
        subprocess.run([CAIRN, "sql", f"--port={cluster.port}", "-c", "TRUNCATE t; COPY t FROM STDIN"],
                       input=rows.encode(), check=True, capture_output=True)
        sql.query("DELETE FROM t WHERE id < 2000")  # too large for the ring of recent writes
        equal(["reset", *({"id": i} for i in range(3000)), *(("deleted", i) for i in range(2000))],
              brief(run_feed(cluster, "--name=f")))
        sql.query("INSERT INTO t VALUES (7)")
        sql.query("DROP TABLE t")
        equal([{"id": 7}], brief(messages_of(sql.query("READ FEED f"))))
        code, text = feed_to_file(cluster, "--name=f")
        equal(1, code)
        within(text, '"row":{"id":7}', "42P01")


@test
def a_feed_belongs_to_its_database_and_follows_enum_labels():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as first:
        first.query("CREATE DATABASE other")
        with cluster[1].connect(database="other") as sql:
            sql.query("CREATE TYPE mood AS ENUM ('ok'); CREATE TABLE t (m mood PRIMARY KEY, a mood[])")
            sql.query("INSERT INTO t VALUES ('ok', '{ok}')")
            reset, *_, resolved = run_feed(cluster, "t", "--database=other", "--name=f", "--initial-scan")
            equal(["public.mood", "public.mood[]"], [column["type"] for column in reset["reset"]["columns"]])
            sql.query("ALTER TYPE mood RENAME VALUE 'ok' TO 'fine'")
            equal(["reset", {"m": "fine", "a": ["fine"]}], brief(run_feed(cluster, "--database=other", "--name=f")))
            equal("ok", sql.query(f"SELECT m FROM t AS OF SYSTEM TIME {resolved['resolved']} WHERE m = 'ok'").value)
        fails("42704", lambda: first.query("READ FEED f"))


KEYS = {  # by type: literals, and what the feed makes of them
    "text[]": {"{}": [], "{a}": ["a"], '{a,NULL,""}': ["a", None, ""], "{{a},{b}}": [["a"], ["b"]],
               "[0:0]={a}": "[0:0]={a}"},
    "numeric[]": {"{1.50,-2,NaN}": [1.5, -2, "NaN"]},
    "mood[]": {"{ok,sad}": ["ok", "sad"]},
    "bytea[]": {r'{"\\x0001"}': [r"\x0001"]},
    "char(3)[]": {"{a}": ["a"]},
    "jsonb[]": {"{1,null}": "{1,NULL}", '{1,"null"}': [1, None], '{"[1]"}': [[1]], "{{1}}": "{{1}}"},
    "jsonb": {text: json.loads(text) for text in (
        "[]", "{}", "null", "true", '"a\\"\\n\\u0001é"', "-1.50", '[[], {}, [false, 0]]',
        '{"b": {"c": [1, {"d": null}]}, "aa": "", "": []}', "[" * 100 + "]" * 100)},
    "float8": {"0.3": 0.3, "0.30000000000000004": 0.30000000000000004},
}


@test
def every_row_has_a_key_of_its_own_and_its_deletion_has_the_same():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.query("CREATE TYPE mood AS ENUM ('sad', 'ok')")
        for kind, keys in KEYS.items():
            sql.query(f"CREATE TABLE t (k {kind}, n int, PRIMARY KEY (k, n))")
            start = sql.query(NOW).value
            for n, literal in enumerate(keys):
                sql.query("INSERT INTO t VALUES ($1, $2)", literal, n)
            sql.query("DELETE FROM t")
            *changes, _ = messages_of(sql.query(f"READ FEED FOR t WITH (cursor = {start})"))
            equal([{"k": key, "n": n} for n, key in enumerate(keys.values()) for _ in ("insertion", "deletion")],
                  sorted((change["key"] for change in changes), key=lambda key: key["n"]))
            sql.query("DROP TABLE t")


@test
def a_named_feed_syncs_a_file_that_it_could_not_open():
    def drop_privileges():
        if os.getuid() == 0:
            os.setuid(65534)

    with Cluster(nodes=1, flags=["--insecure"]) as cluster, cluster[1].connect() as sql, \
            tempfile.TemporaryFile() as output, tempfile.TemporaryDirectory() as public:
        sql.query("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)")
        os.fchmod(output.fileno(), 0)
        os.chmod(public, 0o755)
        subprocess.run([shutil.copy(CAIRN, public), "feed", "t", "--name=f", "--initial-scan", "--until=now",
                        f"--port={cluster.port}", "--nodes=1"],
                       stdout=output, cwd=public, preexec_fn=drop_privileges, timeout=60, check=True)
        output.seek(0)
        equal(["reset", {"id": 1}], brief(map(json.loads, output)))
        equal([], brief(run_feed(cluster, "--name=f")))


@test
def the_arguments_of_a_historical_statement_mean_what_they_meant_at_its_time():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.query("CREATE TYPE mood AS ENUM ('ok'); CREATE TABLE t (m mood); INSERT INTO t VALUES ('ok')")
        sql.query("CREATE TABLE u (a int)")
        then, oid = sql.query(NOW).value, sql.query("SELECT 'u'::regclass::oid").value
        sql.query("ALTER TYPE mood RENAME VALUE 'ok' TO 'fine'")
        sql.query("DROP TABLE u; CREATE TABLE u (a int)")
        for n, (kind, condition, old, new) in enumerate((("mood", "m = $2", "ok", "fine"),
                                                         ("mood[]", "m = ANY ($2)", "{ok}", "{fine}"),
                                                         ("regclass", f"$2::oid = {oid}", "u", None))):
            for name, when in ((f"parameter{n}", "$1"), (f"literal{n}", then)):
                sql.query(f"PREPARE {name} (text, {kind}) AS "
                          f"SELECT count(*) FROM t AS OF SYSTEM TIME {when} WHERE {condition}")
                equal("1", sql.query(f"EXECUTE {name} ('{then}', '{old}')").value, name)
                equal("1", sql.execute(name, then, old).value, name)
                if new:
                    fails("22P02", lambda: sql.query(f"EXECUTE {name} ('{then}', '{new}')"))
                    fails("22P02", lambda: sql.execute(name, then, new))
        equal("1", sql.query("EXECUTE parameter0 (cluster_logical_timestamp(), 'fine')").value)


@test
def a_feed_follows_a_rename_but_never_passes_to_another_table():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.query("CREATE TABLE t (id int PRIMARY KEY); CREATE TABLE new (id int PRIMARY KEY)")
        sql.query("CREATE FEED f FOR t")
        running = spawn([CAIRN, "feed", "t", f"--port={cluster.port}"], stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        start = json.loads(running.stdout.readline())["resolved"]
        sql.query("ALTER TABLE t RENAME TO old")
        sql.query("INSERT INTO old VALUES (1)")
        assert any(b'"row":{"id":1}' in line for line in running.stdout)
        sql.query("ALTER TABLE new RENAME TO t")
        within(running.communicate(timeout=60)[1].decode(), "was replaced", "42P01")
        fails("42P01", lambda: sql.query(f"READ FEED FOR t WITH (cursor = {start})"))
        equal([{"id": 1}], brief(run_feed(cluster, "old", f"--cursor={start}")))
        equal([{"id": 1}], brief(run_feed(cluster, "--name=f")))


@test
def pg_dump_works_in_parallel_and_brings_back_a_dropped_table():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        url = f"--dbname=postgresql://cairn@127.0.0.1:{cluster.port}"
        sql.query("CREATE TABLE t (id serial PRIMARY KEY, v text UNIQUE); INSERT INTO t (v) VALUES ('a'), ('b')")
        snapshot = sql.query("SELECT pg_export_snapshot()").value
        for name, flags in (("present", []), ("past", [f"--snapshot={snapshot}", "--table=t"])):
            path = f"{cluster.directory}/{name}"
            equal((0, ""), run_program([program("pg_dump"), url, "-Fd", "--jobs=2", f"--file={path}", *flags]))
            sql.query("DROP TABLE t")
            equal((0, ""), run_program([program("pg_restore"), url, path]))
            sql.query("INSERT INTO t (v) VALUES ('c')")
            equal("abc", sql.query("SELECT string_agg(v, '' ORDER BY id) FROM t").value)
            fails("23505", lambda: sql.query("INSERT INTO t (v) VALUES ('a')"))


ASYNCPG = """
import asyncio, asyncpg, json, sys
async def main():
    sql = await asyncpg.connect(host="127.0.0.1", port=int(sys.argv[1]), user="cairn")
    kind, cursor = None, None
    while kind != "resolved":
        rows = await sql.fetch("READ FEED FOR t WITH (initial_scan, cursor = $1, max_rows = 2)", cursor)
        (kind, cursor), = json.loads(rows[-1][0]).items()
        print(len(rows) - 1, end=" ")
    await sql.execute("DELETE FROM t")
    print(await sql.fetchval("SELECT count(*) FROM t AS OF SYSTEM TIME $1", cursor), end=" ")
    await sql.execute("DROP TABLE t")
    print(await sql.fetchval(f"SELECT count(*) FROM t AS OF SYSTEM TIME {cursor} WHERE v > $1", 1))
asyncio.run(main())
"""


@test
def a_driver_pages_through_a_feed_and_bad_input_is_refused():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.query("CREATE TABLE t AS SELECT generate_series(1, 4) v; CREATE TABLE u (a int); CREATE SEQUENCE s")
        sql.query("CREATE FEED f FOR u")
        reset, row, last = messages_of(sql.query("READ FEED FOR t WITH (initial_scan, max_rows = $1)", 2))
        equal((["$rowid"], 1), (reset["reset"]["key"], row["row"]["v"]))
        token = last["continue"]
        for sqlstate, statement in (
                ("42P01", "READ FEED FOR missing"), ("42809", "READ FEED FOR s"), ("42704", "READ FEED g"),
                ("42601", "READ FEED f WITH (colour = 1)"), ("42601", "READ FEED f WITH (initial_scan)"),
                ("22023", "READ FEED f WITH (max_rows = 0)"), ("22023", "READ FEED f WITH (wait = '-1s')"),
                ("22023", "READ FEED f WITH (cursor = '1h')"), ("42P01", "READ FEED f WITH (cursor = '-1h')"),
                ("22023", f"READ FEED f WITH (cursor = '{token}')"), ("22023", f"ACKNOWLEDGE FEED f TO '{token}'"),
                ("22023", f"READ FEED FOR t WITH (cursor = '{token[:-2]}')"), ("42710", "CREATE FEED f FOR u"),
                ("42710", "CREATE FEED IF NOT EXISTS f FOR t"), ("42704", "DROP HOLD 'f'"),
                ("42P01", "CREATE FEED g FOR t WITH (cursor = '-1h')"),
                ("54000", "READ FEED FOR t" + ", t" * 256), ("25006", "BEGIN READ ONLY; DROP FEED f")):
            fails(sqlstate, lambda: sql.query(statement))
        sql.query("ROLLBACK; SET statement_timeout = 50")
        fails("57014", lambda: sql.query("COPY (READ FEED f) TO STDOUT"))
        equal(2, cluster.cairn("feed", "t; DROP TABLE t")[0])
        equal(2, cluster.cairn("feed")[0])
        equal((0, "2 2 1 4 3\n"), run_program([python_with("asyncpg"), "-c", ASYNCPG, cluster.port]))


@test
def a_stalled_feed_does_not_block_writers_and_gets_an_error_instead_of_a_gap():
    with Cluster(nodes=1, flags=["--retention=1s", "--snapshot-hold=1s"]) as cluster, \
            cluster[1].connect() as sql, cluster[1].connect() as consumer:
        sql.query("CREATE TABLE t (id int PRIMARY KEY, n int, v text)")
        # In JSON this takes 36 MB, more than the sockets buffer.
        sql.query("INSERT INTO t SELECT i, 0, repeat(chr(1), 200000) FROM generate_series(1, 30) i")
        consumer.deadline = time.monotonic() + 120
        consumer.send(pgwire.message(b"Q", b"COPY (READ FEED FOR t WITH (initial_scan)) TO STDOUT\0"))
        equal(b"H", consumer.receive()[0])
        start = sql.query(NOW).value
        for _ in range(20):
            equal(1, sql.query("UPDATE t SET n = n + 1, v = '' WHERE id = 1").count)
        until("the changes are collected", lambda: is_collected(sql, start))
        while (answer := consumer.receive())[0] != b"E":
            if answer[0] == b"d":
                message = json.loads(answer[1])
                assert message.get("resolved", message.get("timestamp")) < start
        equal("72000", pgwire.fields_of(answer[1])["C"])


@test
def a_feeds_copy_equals_the_bank_at_every_resolved_timestamp_through_kills_and_splits():
    with Cluster() as cluster, open(f"{cluster.directory}/feed", "w") as output, open(output.name) as lines:
        bank = Bank(cluster)
        feed = spawn([CAIRN, "feed", "accounts", "--initial-scan", "--name=f", f"--port={cluster.port}", "--nodes=3"],
                     stdout=output, stderr=subprocess.DEVNULL)
        copy, pending, resolved, checks = {}, [], "", 0
        for _ in disturb(bank, ROUNDS):
            with cluster[1].connect() as sql:
                target = sql.query(NOW).value
                while resolved < target:
                    line = ""
                    while not line.endswith("\n"):
                        line += until("the feed goes on", lines.readline)
                    message = json.loads(line)
                    if "table" in message:
                        assert message["timestamp"] > resolved, f"{message} after {resolved}"
                        pending.append(message)
                        continue
                    assert message["resolved"] > resolved, f"{message} is repeated"
                    resolved, checks = message["resolved"], checks + 1
                    copy.update((m["key"]["id"], m["row"]["balance"]) for m in pending if "row" in m)
                    pending.clear()
                    rows = sql.query(f"SELECT * FROM accounts AS OF SYSTEM TIME {resolved}").rows
                    equal({int(key): int(balance) for key, balance in rows}, copy, resolved)
                    equal(TOTAL, sum(copy.values()))
        with cluster[1].connect() as sql:
            until("the position is acknowledged", lambda: sql.query("SHOW HOLDS").rows[0][1] >= resolved)
        feed.kill()
        say(f"{sum(teller.steps for teller in bank.tellers)} transfers, {checks} resolved timestamps, {ROUNDS} kills")


@soak("CLUSTER_FEED_ROUNDS")
def the_example_mirrors_a_feed_in_postgresql():
    with Cluster() as cluster, Postgres() as postgres, postgres.connect() as target:
        bank = Bank(cluster)
        hosts = ",".join(f"127.0.0.1:{node.port}" for node in cluster.nodes)
        command = [python_with("psycopg2"), f"{ROOT}/final/client/example/mirror.py", f"postgresql://cairn@{hosts}",
                   "accounts", f"postgresql://cairn@127.0.0.1:{postgres.port}", "copy"]
        mirror = spawn(command, stderr=subprocess.DEVNULL)
        columns = iter(("a numeric DEFAULT 0.12345678901234567890, ADD b bytea DEFAULT '\\x00ff'",
                        "c timestamptz DEFAULT now(), ADD \"d%s\" text[] DEFAULT '{it''s,NULL}'",
                        "e jsonb DEFAULT '{\"a\": [1]}', ADD f float8 DEFAULT 'NaN', ADD g interval DEFAULT '1 day', "
                        "ADD h jsonb DEFAULT 'null', ADD i json, ADD j jsonb[] DEFAULT '{\"null\",NULL}'"))
        for _ in disturb(bank, 3):
            with cluster[1].connect() as sql:
                sql.query(f"ALTER TABLE accounts ADD {next(columns)}")
                now = sql.query(NOW).value
                until("the mirror", lambda: target.query("SELECT resolved FROM mirror_positions").value > now, 120)
                mirror.kill()
                rows = target.query("SELECT resolved, copy.* FROM mirror_positions, copy ORDER BY id").rows
                equal(sql.query(f"SELECT * FROM accounts AS OF SYSTEM TIME {rows[0][0]} ORDER BY id").rows,
                      [row[1:] for row in rows])
                mirror = spawn(command, stderr=subprocess.DEVNULL)
        mirror.kill()


@soak("CLUSTER_FEED_ROUNDS")
def a_slow_pg_dump_outlasts_the_retention():
    with Cluster(nodes=1, flags=["--retention=2s"]) as cluster, cluster[1].connect() as sql:
        sql.query("CREATE TABLE first AS SELECT repeat('x', 1000) FROM generate_series(1, 1000)")
        sql.query("CREATE TABLE t AS SELECT 1 id, 'before the dump' n")
        dump = spawn([program("pg_dump"), f"postgresql://cairn@127.0.0.1:{cluster.port}"], stdout=subprocess.PIPE)
        dump.stdout.readline()
        start = sql.query(NOW).value
        sql.query("DELETE FROM t")
        time.sleep(6)  # the dump is blocked on its pipe, in the first table
        assert b"before the dump" in dump.stdout.read()
        equal(0, dump.wait())
        until("the hold is released", lambda: is_collected(sql, start))
