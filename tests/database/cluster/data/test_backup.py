"""`cairn backup` and `cairn restore`."""
import contextlib
import os
import random
import re
import shutil
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from cairntest import pgwire
from cairntest.bank import TOTAL
from cairntest.check import equal, fails, say, skip, slow, test, within
from cairntest.postgres import program
from cairntest.processes import BUILD, CAIRN, ROOT, Cluster, mount_small, run_program, spawn, temporary_directory, until
from cairntest.secure import run, secure_cluster
from cairntest.workload import Client
from helpers.bank import Bank, disturb
from helpers.feeds import NOW, is_collected
from helpers.nodes import cairn, metric

ROUNDS = int(os.environ.get("CLUSTER_BACKUP_ROUNDS", "1"))
SAMPLE = f"{ROOT}/tests/17-operations/reference/backup-format-1"  # every later release must restore it
ENGINES = ("rocksdb", "lsm", "btree", "mem")


@test
def a_restore_omits_defaults_that_use_temporary_sequences():
    backups = temporary_directory()
    with Cluster(nodes=1) as source, source[1].connect() as sql, Cluster(nodes=1) as target:
        sql.query("CREATE TABLE t (a serial, b int, c int); CREATE TEMP SEQUENCE s")
        sql.query("ALTER TABLE t ALTER b SET DEFAULT nextval('s'), "
                  "ALTER c SET DEFAULT nextval('t_a_seq') + nextval('s')")
        cairn(source, "backup", f"--to={backups}")
        cairn(target, "restore", f"--from={backups}")
        with target[1].connect() as restored:
            equal("1||", restored.query("INSERT INTO t DEFAULT VALUES RETURNING concat(a, '|', b, '|', c)").value)


@test
def a_first_backup_replaces_no_file_of_the_user():
    with Cluster(nodes=1) as cluster:
        for name in ("LATEST", "partial", "LOCK"):
            path = Path(temporary_directory(), name)
            path.write_text("mine\n")
            within(cairn(cluster, "backup", f"--to={path.parent}", status=1), f"{path} is not a file of a backup")
            equal(([name], "mine\n"), (os.listdir(path.parent), path.read_text()))
        backups = Path(temporary_directory())
        (backups / "LATEST").symlink_to("nowhere")
        cairn(cluster, "backup", f"--to={backups}", status=1)
        (backups / "LATEST").unlink()
        for name, text in (("notes", "mine\n"), ("LOCK", "123\n"), ("partial", "")):  # two are left by a crash
            (backups / name).write_text(text)
        cairn(cluster, "backup", f"--to={backups}")
        equal("mine\n", (backups / "notes").read_text())


@test
def the_files_of_an_older_series_in_a_mirror_are_named():
    old, new, mirror = (temporary_directory() for _ in range(3))
    with Cluster(nodes=1) as source, source[1].connect() as sql, Cluster(nodes=1) as target:
        cairn(source, "backup", f"--to={old}")
        cairn(source, "backup", f"--to={old}", "--full")
        cairn(source, "backup", f"--to={new}")
        sql.query("CREATE TABLE t AS SELECT 1 AS id")
        cairn(source, "backup", f"--to={new}")
        for directory in (old, new):
            shutil.copytree(directory, mirror, dirs_exist_ok=True)
        for words in (("backup", "list"), ("backup", "verify"), ("restore",)):
            within(cairn(target, *words, f"--from={mirror}", status=1), "000003.backup: belongs to another series")
        os.remove(f"{mirror}/000003.backup")
        cairn(target, "restore", f"--from={mirror}")
        with target[1].connect() as restored:
            equal("1", restored.query("TABLE t").value)


SCHEMA = """
CREATE TYPE mood AS ENUM ('sad', 'ok');
CREATE DOMAIN word text NOT NULL DEFAULT 'nobody' CHECK (VALUE <> '');
CREATE SCHEMA app;
CREATE TABLE app.users (id serial PRIMARY KEY, name word UNIQUE, m mood) WITH (hash_shards = 3, replicas = 5);
CREATE TABLE log (who int REFERENCES app.users, what text CHECK (what <> ''));
CREATE INDEX ON log (lower(what));
CREATE VIEW happy AS SELECT name FROM app.users WHERE m = 'ok';
INSERT INTO app.users (name, m) VALUES ('ann', 'ok'), ('bob', 'sad');
GRANT SELECT ON happy TO staff;
"""


@test
def a_secure_cluster_is_restored_with_its_databases_roles_types_sequences_and_keys():
    def dump(cluster):
        return re.sub(r"(?m)^\\(un)?restrict .*", "", run(program("pg_dumpall"), "-d", cluster.libpq()))

    backups = temporary_directory()
    with secure_cluster(1) as source, secure_cluster(1) as target:
        source.sql("CREATE DATABASE shop")
        source.sql("CREATE ROLE staff; CREATE USER ann PASSWORD 'secret' IN ROLE staff, pg_read_all_keys")
        source.cairn("sql", "--database=shop", "-c", SCHEMA)
        within(source.cairn("backup", f"--to={backups}"), "000001.backup: full")
        source.sql(SCHEMA)
        source.sql("TRUNCATE log; INSERT INTO log VALUES (1, 'É'); ALTER TYPE mood ADD VALUE 'meh' BEFORE 'ok'")
        source.cairn("kv", "put", "leased", "value", "--ttl=1h")
        within(source.cairn("backup", f"--to={backups}"), "000002.backup: incremental")

        for cluster, words in ((source, ("backup", f"--to={backups}/x")), (target, ("restore", f"--from={backups}"))):
            cluster.cairn(*words, "--user=ann", status=1, CAIRN_PASSWORD="secret")
            cluster.files("ann")
            within(cluster.cairn(*words, "--user=ann", status=1), "administrator")
            run(CAIRN, *words, f"--port={cluster.port}", status=1)
        assert not os.path.exists(f"{backups}/x")

        target.cairn("restore", f"--from={backups}")
        within(expected := dump(source), "CREATE DATABASE shop", "SCRAM-SHA-256", "'meh'", "GRANT SELECT", "É")
        equal(expected, dump(target))
        psql = (program("psql"), "-XAt", target.libpq("ann", "secret") + " dbname=shop", "-c")
        equal("ann\n", run(*psql, "TABLE happy"))
        within(run(*psql, "TABLE log", status=1), "permission denied")
        equal("value", target.cairn("kv", "get", "leased", "--user=ann"))
        within(target.etcdctl("lease", "list", certificate="cairn"), "found 1 leases")
        within(target.sql("CREATE TABLE new (a int); INSERT INTO app.users DEFAULT VALUES RETURNING id"), " 3\n")
        target.cairn("check")
        within(target.cairn("backup", f"--to={backups}", status=1), "another cluster")


@test
def bad_backups_are_refused_before_anything_is_written_and_format_1_still_restores():
    backups = Path(temporary_directory())
    with Cluster(nodes=1, flags=["--engine=btree"]) as target:
        for name in os.listdir(SAMPLE):
            intact = Path(SAMPLE, name).read_bytes()
            for damaged in (intact[:-1] + bytes([intact[-1] ^ 1]), intact + b"\r\n", None):
                shutil.copytree(SAMPLE, backups, dirs_exist_ok=True)
                (backups / name).write_bytes(damaged) if damaged else (backups / name).unlink()
                for words in (("backup", "verify"), ("restore",)):
                    within(cairn(target, *words, f"--from={backups}", status=1),
                           f"{name}: {'damaged' if damaged else 'missing'}")
        for time, message in (("soon", "expected a time"), ("", "expected a time"), ("2001-01-01", "covers"),
                              ("-100 years", "covers"), ("infinity", "expected a time")):
            within(cairn(target, "restore", f"--from={SAMPLE}", f"--at={time}", status=1 if message == "covers" else 2),
                   message)
        for words in (("restore",), ("backup",), ("backup", "list"), ("backup", f"--to={backups}", "--at=-1s"),
                      ("restore", "--from=~no-such-user/backups")):
            cairn(target, *words, status=2)
        last = re.search("any time from .* to (.*)", cairn(target, "backup", "list", SAMPLE))[1]
        cairn(target, "restore", f"--from={SAMPLE}", f"--at={last}")
        with target[1].connect() as sql:
            equal("2 deux,3 three", sql.query("SELECT string_agg(id || ' ' || v, ',' ORDER BY id) FROM t").value)
        equal("second", cairn(target, "kv", "get", "k"))
        within(cairn(target, "restore", f"--from={SAMPLE}", status=1), "already finished")
    for words in ("kv", "put", "a", "b"), ("sql", "-c", "CREATE ROLE r"):
        with Cluster(nodes=1, flags=["--engine=mem"]) as target:
            cairn(target, *words)
            within(cairn(target, "restore", f"--from={SAMPLE}", status=1), "not empty")
            cairn(target, "sql", "-c", "CREATE TABLE t (a int)")


@test
def a_time_between_two_backups_has_its_exact_etcd_keys_or_is_refused():
    backups = temporary_directory()
    with Cluster(nodes=1) as source, source[1].connect() as sql:
        cairn(source, "backup", f"--to={backups}")
        cairn(source, "kv", "put", "config", "first")
        after_first_put = sql.query(NOW).value
        cairn(source, "backup", f"--to={backups}")
        while_unchanged = sql.query(NOW).value
        cairn(source, "backup", f"--to={backups}", "--full")
        cairn(source, "kv", "put", "config", "second")
        before_delete = sql.query(NOW).value
        cairn(source, "kv", "delete", "config")
        cairn(source, "backup", f"--to={backups}")
    with Cluster(nodes=1) as target:
        for time in after_first_put, before_delete:
            within(cairn(target, "restore", f"--from={backups}", f"--at={time}", status=1), "--earlier-keys")
        cairn(target, "restore", f"--from={backups}", f"--at={while_unchanged}")
        equal("first", cairn(target, "kv", "get", "config"))
    with Cluster(nodes=1) as target:
        cairn(target, "restore", f"--from={backups}", f"--at={before_delete}", "--earlier-keys")
        equal("first", cairn(target, "kv", "get", "config"))


@test
def a_dropped_table_comes_back_by_the_steps_of_the_runbook():
    section = Path(ROOT, "final/docs/backups.md").read_text().split("## Recover a dropped table")[1].split("\n#")[0]
    script = "".join(re.findall(r"```sh\n(.*?)```", section, re.S))
    directory = temporary_directory()
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        scratch = Cluster(nodes=1, directory=f"{directory}/scratch")
        sql.query("CREATE TABLE orders (id serial PRIMARY KEY, item text UNIQUE); CREATE ROLE clerk")
        sql.query("GRANT SELECT ON orders TO clerk; INSERT INTO orders (item) VALUES ('rope')")
        cairn(cluster, "backup", f"--to={directory}/backups")
        sql.query("INSERT INTO orders (item) VALUES ('map')")
        written = sql.query(NOW).value
        time = until("the wall clock is past the commit", lambda: sql.query(
            f"SELECT now() WHERE extract(epoch FROM now()) * 1e9 > {written} + 1e6").rows)[0][0]
        sql.query("DROP TABLE orders; CREATE TABLE later AS SELECT 7")
        values = {"/srv/backups": f"{directory}/backups", "9001": cluster.port, "9101": scratch.port,
                  "2026-03-01 14:29:00+00": time, "--dir=scratch": f"--dir={scratch.directory}"}
        script = re.sub("|".join(map(re.escape, values)), lambda match: str(values[match[0]]), script)
        path = os.pathsep.join((BUILD, os.path.dirname(program("pg_dump")), os.environ["PATH"]))
        equal(0, *run_program(["sh", "-exc", script], cwd=directory, env={**os.environ, "PATH": path}))
        equal("3", sql.query("INSERT INTO orders (item) VALUES ('tent') RETURNING id").value)
        fails("23505", lambda: sql.query("INSERT INTO orders (item) VALUES ('map')"))
        equal("7", sql.query("TABLE later").value)
        sql.query("SET ROLE clerk")
        equal("rope map tent", sql.query("SELECT string_agg(item, ' ' ORDER BY id) FROM orders").value)


@test
def the_steps_of_the_manual_undo_a_delete_and_duplicate_no_row():
    section = Path(ROOT, "final/docs/backups.md").read_text().split("## Undoing a mistake")[1].split("\n#")[0]
    with_key, last_without_key = re.findall(r"```sql\n(.*?)```", section, re.S)
    without_key = with_key[:with_key.index("INSERT")] + last_without_key
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        for key, steps, expected in (("PRIMARY KEY", with_key, "1 2 3"), ("", with_key, "2 3"),
                                     ("", without_key, "1 2 3")):
            sql.run(f"CREATE TABLE orders (id int GENERATED ALWAYS AS IDENTITY {key}, total int)")
            sql.run("INSERT INTO orders (total) VALUES (10), (20), (30)")
            script = steps.replace("'-2m'", sql.query(NOW).value).encode()
            sql.run("DELETE FROM orders WHERE id = 1")
            code, text = run_program([program("psql"), "-Xq", "-v", "ON_ERROR_STOP=1", "-h", "127.0.0.1", "-p",
                                      cluster.port], cwd=temporary_directory(), input=script, stdin=None)
            equal(expected == "1 2 3", code == 0, text)
            equal(expected, sql.query("SELECT string_agg(id::text, ' ' ORDER BY id) FROM orders").value)
            sql.run("DROP TABLE orders")


BALANCES = "SELECT cluster_logical_timestamp(), sum(balance), array_agg(balance ORDER BY id) FROM accounts"


class Witness(Client):
    def step(self):
        self.reads.append(self.connection.query(BALANCES).rows[0])
        return True


class Operator(Client):
    def step(self):
        text = cairn(self.cluster, "backup", f"--to={self.backups}", *["--full"] * (self.random.random() < 0.1))
        assert "warning" not in text, text
        self.books.stopping.wait(self.random.random() * 0.3)
        return True


@test
def restores_to_random_moments_equal_the_reads_of_a_bank_under_kills_and_splits():
    backups = temporary_directory()
    with Cluster(flags=["--retention=5s"]) as cluster:
        bank = Bank(cluster)
        witness, operator = Witness(bank.books, cluster.nodes, 4), Operator(bank.books, cluster.nodes, 5)
        witness.reads, operator.cluster, operator.backups = [], cluster, backups
        bank.auditors = [witness, operator]
        cairn(cluster, "backup", f"--to={backups}")
        equal(ROUNDS, len(list(disturb(bank, ROUNDS))))
        witness.join()
        operator.join()
        equal([], bank.books.problems)
        cairn(cluster, "backup", f"--to={backups}")
        files = cairn(cluster, "backup", "verify", backups)
    moments = random.sample(witness.reads, min(len(witness.reads), 10 if ROUNDS > 1 else 2))
    for k, (time, _, balances) in enumerate(moments):
        with Cluster(nodes=(1, 1, 3, 5, 2)[k % 5], flags=[f"--engine={ENGINES[k % 4]}"]) as target:
            cairn(target, "restore", f"--from={backups}", f"--at={time}")
            with target.nodes[-1].connect() as sql:
                equal([str(TOTAL), balances], list(sql.query(BALANCES).rows[0][1:]), f"at {time}")
    say(f"{sum(teller.steps for teller in bank.tellers)} transfers, {files.count(': ok')} backups, "
        f"{len(moments)} of {len(witness.reads)} moments restored")


def interrupt(cluster, condition, *words):
    """Lets the command run in short steps, and kills it when the condition holds."""
    def reached():
        child.send_signal(signal.SIGSTOP)
        assert child.poll() is None, f"{words} ended too early"
        return condition() or child.send_signal(signal.SIGCONT)

    child = spawn([CAIRN, *words, f"--port={cluster.port}"], stderr=subprocess.DEVNULL)
    until("the command is under way", reached, 120, every_s=0.002)
    child.kill()
    child.wait()


@slow
def a_killed_backup_and_a_killed_restore_can_be_run_again():
    def is_closed():
        try:
            with target[1].connect() as probe:
                probe.query("SELECT 2")
        except pgwire.PgError as error:
            return error.sqlstate == "57P03"

    def has_rows():
        with contextlib.suppress(FileNotFoundError):  # a segment may be recycled meanwhile
            return any(b"x" * 1000 in Path(path).read_bytes() for path in target[1].segments())

    backups = temporary_directory()
    digest = "SELECT count(*), sum(hashtext(id || v)) FROM t"
    with Cluster(nodes=1) as source, source[1].connect(timeout_s=300) as sql, Cluster() as target:
        sql.query("CREATE TABLE t (id int PRIMARY KEY, v text); "
                  "INSERT INTO t SELECT i, repeat(md5(i::text), 8) FROM generate_series(1, 60000) i")
        sql.query("INSERT INTO t VALUES (0, repeat('x', 15000000)); CREATE TEMP TABLE mine AS SELECT 1")
        sql.query("SELECT pg_advisory_lock(1)")
        for k in range(30):
            cairn(source, "kv", "put", f"k{k}", "v" * 100000)
        partial = Path(backups, "partial")
        interrupt(source, lambda: partial.exists() and partial.stat().st_size > 10000 and
                  "in use" in cairn(source, "backup", f"--to={backups}", status=1), "backup", f"--to={backups}")
        within(cairn(source, "backup", f"--to={backups}"), "000001.backup: full")
        equal(1, sum(row[0].startswith("backup/") for row in sql.query("SHOW HOLDS").rows))
        cairn(source, "kv", "put", "k0", "too late")
        time = sql.query(NOW).value
        cairn(source, "backup", f"--to={backups}")

        restore = "restore", f"--from={backups}", f"--at={time}", "--earlier-keys"
        with target[2].connect() as early:
            interrupt(target, is_closed, *restore)
            for _ in range(2):
                fails("57P03", lambda: early.query("CREATE TABLE u (a int)"))
        target.kill_all()
        target.start()
        until("the restarted cluster is closed", is_closed)
        within(cairn(target, "backup", f"--to={backups}/x", status=1), "being restored")
        within(cairn(target, "restore", f"--from={backups}", status=1), f"--at={time}")
        interrupt(target, has_rows, *restore)
        within(cairn(target, "kv", "get", "k0", status=3), "restor")  # so no lease is running yet
        cairn(target, "cluster", "wait")
        within(cairn(target, *restore), "keys: 30")
        equal("v" * 100000, cairn(target, "kv", "get", "k0"))
        with target[3].connect() as restored:
            equal(sql.query(digest).rows, restored.query(digest).rows)
            equal("t", restored.query("SELECT pg_try_advisory_lock(1)").value)
            equal([], restored.query("SELECT nspname FROM pg_namespace WHERE nspname LIKE 'pg_temp%'").rows)
            equal([], restored.query("SHOW HOLDS").rows)


@slow
def a_cluster_is_restored_to_the_middle_of_an_index_build_and_of_a_load():
    def time_of_running_job():
        jobs, now = sql.run(f"SHOW JOBS; {NOW}")
        return any("running" in row for row in jobs.rows) and now.value

    backups = temporary_directory()
    with Cluster(nodes=1) as source, Cluster(nodes=1) as target:
        cairn(source, "sql", "-c", "CREATE TABLE t AS SELECT md5(i::text) v FROM generate_series(1, 100000) i")
        cairn(source, "backup", f"--to={backups}")
        with source[1].connect() as sql, source[1].connect(timeout_s=300) as loader, ThreadPoolExecutor() as pool:
            loader.query("BEGIN; CREATE TABLE loaded AS SELECT repeat('x', 1000) FROM generate_series(1, 30000)")
            build = pool.submit(cairn, source, "sql", "-c", "CREATE UNIQUE INDEX ON t (v)")
            time = until("the index is being built", time_of_running_job, every_s=0.001)
            build.result()
            loader.query("COMMIT")
        cairn(source, "backup", f"--to={backups}")
        cairn(target, "restore", f"--from={backups}", f"--at={time}")
        with target[1].connect() as sql:
            until("the job is resumed", lambda: "done" in sql.query("SHOW JOBS").rows[0], 120)
            fails("23505", lambda: sql.query("INSERT INTO t VALUES (md5('100000'))"))
            fails("42P01", lambda: sql.query("TABLE loaded"))
        cairn(target, "check")


@slow
def a_backup_that_cannot_continue_its_chain_is_full_and_says_why():
    backups = temporary_directory()
    with Cluster(nodes=1, flags=["--retention=2s"]) as source, source[1].connect() as sql:
        sql.query("CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (1, 1), (2, 2)")
        cairn(source, "backup", f"--to={backups}", "--ttl=1s")
        assert metric(source[1], "cairn_backup_finished_timestamp_seconds") > 0
        equal(0, metric(source[1], "cairn_backup_broken_chain_timestamp_seconds"))
        time = sql.query(NOW).value
        sql.query("DELETE FROM t WHERE id = 1")
        until("the tombstone is collected", lambda: is_collected(sql, time))
        within(cairn(source, "backup", f"--to={backups}"), "garbage collected", "000002.backup: full")
        assert metric(source[1], "cairn_backup_broken_chain_timestamp_seconds") > 0
        within(cairn(source, "restore", f"--from={backups}", f"--at={time}", status=1), "covers")
        within(cairn(source, "backup", f"--to={backups}", "--full"), "3.backup: incremental", "4.backup: full")
        os.remove(f"{backups}/000004.backup")
        within(cairn(source, "backup", f"--to={backups}"), "000004.backup: missing", "000005.backup: full")
        for number in (1, 2, 3):
            os.remove(f"{backups}/00000{number}.backup")
        cairn(source, "backup", "verify", backups)
        with Cluster(nodes=1) as target:
            cairn(target, "restore", f"--from={backups}")
            with target[1].connect() as restored:
                equal("2", restored.query("SELECT sum(n) FROM t").value)


@test
def a_cluster_that_was_reverted_to_a_disk_snapshot_starts_a_new_chain():
    backups, snapshot = temporary_directory(), f"{temporary_directory()}/n1"
    with Cluster(nodes=1) as source, Cluster(nodes=1) as target:
        cairn(source, "sql", "-c", "CREATE TABLE t (id int PRIMARY KEY, u int UNIQUE)")
        hold = re.search("'backup/.*'", cairn(source, "backup", f"--to={backups}"))[0]
        source.kill_all()
        shutil.copytree(source[1].data, snapshot)
        cairn(source.start(), "sql", "-c", f"INSERT INTO t VALUES (1, 7); DROP HOLD {hold}")
        within(cairn(source, "backup", f"--to={backups}"), "000002.backup: incremental")
        source.kill_all()
        shutil.rmtree(source[1].data)
        shutil.move(snapshot, source[1].data)
        cairn(source.start(), "sql", "-c", "INSERT INTO t VALUES (2, 7)")
        within(cairn(source, "backup", f"--to={backups}"), "no record of the previous", "000003.backup: full")
        within(cairn(source, "backup", f"--to={backups}"), "000004.backup: incremental")
        cairn(target, "restore", f"--from={backups}")
        with target[1].connect() as sql:
            equal("2", sql.query("SELECT sum(id) FROM t").value)


@slow
def a_full_backup_disk_leaves_the_earlier_backups_intact():
    backups = mount_small(1) or skip("cannot mount a small file system")
    with Cluster(nodes=1) as source:
        cairn(source, "backup", f"--to={backups}")
        cairn(source, "sql", "-c", "CREATE TABLE t AS SELECT md5(i::text) FROM generate_series(1, 80000) i")
        within(cairn(source, "backup", f"--to={backups}", status=1), "No space left")
        equal(["000001.backup", "LATEST", "LOCK"], sorted(os.listdir(backups)))
        cairn(source, "backup", "verify", backups)


@slow
def a_full_cluster_stops_a_restore_until_there_is_room_and_can_still_be_backed_up():
    disk = mount_small(250) or skip("cannot mount a small file system")
    cluster = Cluster(nodes=1, logs=temporary_directory())
    cluster[1].data = f"{disk}/n1"
    with cluster:
        Path(disk, "filler").write_bytes(bytes(shutil.disk_usage(disk).free - (8 << 20)))
        until("writes are refused", lambda: "refuses writes" in cluster[1].log_text())
        within(cairn(cluster, "restore", f"--from={SAMPLE}", status=1), "disk is full")
        text = cairn(cluster, "backup", f"--to={temporary_directory()}")
        assert "without a GC hold" in text and "keeps old versions" not in text, text
        os.remove(f"{disk}/filler")
        until("the restore succeeds", lambda: cluster.cairn("restore", f"--from={SAMPLE}")[0] == 0)
        within(cairn(cluster, "sql", "-c", "TABLE t"), "deux", "three")
