"""`cairn sql` with scripts on its standard input: line ends, COPY, exit status."""
import gzip
import os
import pty
import select
import signal
import subprocess
import termios

from cairntest.check import equal, test, within
from cairntest.processes import CAIRN, SLOW, Cluster, run_program, spawn, until

BOM = b"\xef\xbb\xbf"
_cluster = None


def finish():
    if _cluster is not None:
        _cluster.kill_all()


def sql(*arguments, script=b"", stdout=subprocess.PIPE, **variables):
    """Returns the exit status, the output as bytes, and the messages."""
    global _cluster
    if _cluster is None:
        _cluster = Cluster(nodes=1)
        _cluster.start()
    done = subprocess.run([CAIRN, "sql", f"--port={_cluster.port}", "--nodes=1", *arguments], input=script,
                          stdout=stdout, stderr=subprocess.PIPE, timeout=60 * SLOW, env=os.environ | variables)
    return done.returncode, done.stdout, done.stderr.decode()


def new_table():
    equal(0, sql("-c", "DROP TABLE IF EXISTS t; CREATE TABLE t (a int PRIMARY KEY, b text)")[0])


@test
def line_ends_and_a_byte_order_mark_do_not_change_a_script():
    script = (b"-- it's a script\n\\restrict key\nINSERT INTO t VALUES (1, $$x;\n'$$); /* it's */\nSELECT 1 / 0;\n"
              b"COPY t FROM stdin;\n2\ttwo\n\\.\nCOPY t TO stdout;\n\\q\nSELECT 1;\n")
    for start in (b"", BOM):
        for end in (b"\n", b"\r\n", b"\r"):
            new_table()
            equal((1, b"INSERT 0 1\nCOPY 1\n1\tx;\\n'\n2\ttwo\n", "line 5: ERROR:  22012: division by zero\n"),
                  sql(script=start + script.replace(b"\n", end)), repr((start, end)))


@test
def a_script_with_lf_keeps_carriage_returns_in_its_strings():
    equal((0, b"a\\r\\nb\n", ""), sql(script=b"\nCOPY (SELECT 'a\r\nb') TO stdout"))


@test
def a_line_break_in_a_string_does_not_decide_how_lines_end():
    for quote in b"'", b"$q$":
        for inside, outside, stored in [(b"\r\n", b"\n", b"\\r\\n"), (b"\r", b"\n", b"\\r"), (b"\n", b"\r\n", b"\\n"),
                                        (b"\r\n", b"\r\n", b"\\n"), (b"\r", b"\r", b"\\n")]:
            line = b"COPY (SELECT %sa%sb%s) TO stdout;%s" % (quote, inside, quote, outside)
            equal((0, b"a%sb\n" % stored * 2, ""), sql(script=line * 2), repr(line))


@test
def copy_goes_both_ways_in_every_format():
    rows = b"".join(b"%d\t%s\\r\\n,\"\n" % (k, b"x" * 2000) for k in range(2000))  # several socket buffers
    new_table()
    equal((0, b"COPY 2000\n", ""), sql("-c", "COPY t FROM STDIN", script=BOM + rows))
    for form in ("csv", "binary"):
        data = sql("-c", f"COPY t TO STDOUT (FORMAT {form})")[1]
        new_table()
        equal((0, b"COPY 2000\n", ""), sql("-c", f"COPY t FROM STDIN (FORMAT {form})", script=data))
    assert sql("-c", "COPY t TO STDOUT") == (0, rows, ""), "the rows have changed"


@test
def the_rows_of_a_failed_copy_are_not_run_as_sql():
    new_table()
    for table, message in ((b"absent", "does not exist"), (b"t", "COPY t, line 1")):
        code, output, messages = sql(
            script=b"COPY " + table + b" FROM stdin;\n" + b"DROP TABLE t;\n" * 200000 + b"\\.\nDELETE FROM t;\n")
        equal((1, b"DELETE 0\n", 1), (code, output, messages.count("ERROR")))
        within(messages, message)


@test
def any_failure_shows_in_the_exit_status():
    for first in (b"SELECT nothing;", b"\\d absent", b"\\unknown"):
        equal(1, sql(script=first + b"\nSELECT 1;\n")[0], first.decode())
    statement = "SELECT 1;\n"
    for script, advice in [(statement.encode("utf-16"), "UTF-16"), (statement.encode("utf-16-be"), "UTF-16"),
                           (gzip.compress(statement.encode()), "gunzip"), (b"PGDMP\1\16\0\nSELECT 1;\n", "pg_restore")]:
        code, output, messages = sql(script=script)
        equal((1, b""), (code, output))
        within(messages, "line 1", advice)
    with open(os.devnull, "rb") as read_only:
        equal((1, None, "cairn: cannot write the output\n"), sql("-c", "COPY (SELECT 1) TO STDOUT", stdout=read_only))


@test
def a_script_stops_when_its_connection_is_lost_between_transactions():
    with Cluster(nodes=1) as cluster, subprocess.Popen(
            [CAIRN, "sql", f"--port={cluster.port}", "--nodes=1"], text=True,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as client:
        print("CREATE TABLE t (a int);\nSELECT 1 / 0;", file=client.stdin, flush=True)
        within(client.stderr.readline(), "division by zero")
        cluster[1].kill()
        cluster.start()
        _, messages = client.communicate("BEGIN;\nINSERT INTO t VALUES (1);\nROLLBACK;\n", timeout=60 * SLOW)
        with cluster[1].connect() as connection:
            equal("0", connection.query("SELECT count(*) FROM t").value)
        within(messages, "the rest of the script is not run")


@test
def several_commands_share_a_session_and_go_on_after_an_error():
    new_table()
    commands = ["BEGIN", "COPY t FROM STDIN", "COMMIT", "SELECT 1 / 0", "COPY t FROM STDIN CSV", "COPY t TO STDOUT"]
    equal((1, b"BEGIN\nCOPY 1\nCOMMIT\nCOPY 1\n1\tone\n2\ttwo\n", "ERROR:  22012: division by zero\n"),
          sql(*(word for command in commands for word in ("-c", command)), script=b"1\tone\n\\.\n2,two\n"))


@test
def the_rows_of_a_failed_copy_do_not_reach_the_next_command():
    new_table()
    sql("-c", "COPY absent FROM STDIN", "-c", "COPY t FROM STDIN", script=b"1\tother\n\\.\n2\tmine\n")
    equal(b"2\tmine\n", rows_of_t())


def rows_of_t():
    return sql("-c", "COPY t TO STDOUT")[1]


@test
def a_script_stops_at_a_line_that_it_cannot_obey_and_names_it():
    for line in ("\\connect absent", "\\c cairn ada", "\\if false", "\\copy t from 'f'", "\\set AUTOCOMMIT off",
                 "\\i f", "SELECT 1 \\gset", "\\echo a \\if false", "BEGIN; \\c cairn", "\\set ON_ERROR_STOP maybe",
                 "\\set ON_ERROR_STOP \\\\ SELECT 1 / 0;", "\\set ON_ERROR_STOP 'on' \\d absent"):
        new_table()
        status, _, messages = sql(script=f"INSERT INTO t VALUES (1);\n{line}\nDELETE FROM t;\n".encode())
        equal((1, b"1\t\\N\n"), (status, rows_of_t()), line)
        within(messages, "line 2: the rest of the script is not run")
    equal((0, b"DELETE 1\n", ""), sql(script=b"DELETE FROM t; \\q\nSELECT 1 / 0;\n"))


@test
def a_script_passes_over_commands_that_affect_only_the_display():
    status, out, messages = sql(script=b"\\set ON_ERROR_STOP on\n\\echo `date`\n\\pset pager off\n"
                                       b"\\set VERBOSITY terse\nCOPY (SELECT 1) TO STDOUT;\n")
    equal((1, b"1\n", 3), (status, out, messages.count("psql -h")))


@test
def a_script_follows_the_servers_rule_for_backslashes_in_strings():
    script = b"SET standard_conforming_strings = off;\nCOPY (SELECT 'a\\';\nb') TO STDOUT;\n"
    equal(b"SET\na';\\nb\n", sql(script=script)[1])


@test
def a_typo_after_begin_fails_the_block():
    new_table()
    lines = "BEGIN; SELCT 1;", "INSERT INTO t VALUES (1);", "COMMIT;"
    equal(b"BEGIN\nROLLBACK\n", sql(script="\n".join(lines).encode())[1])
    equal(b"ROLLBACK\n", sql(*(word for line in lines for word in ("-c", line.rstrip(";"))))[1])


@test
def each_statement_of_a_line_is_a_query_of_its_own_but_a_command_is_one():
    new_table()
    line = "INSERT INTO t VALUES (1); BEGIN; ROLLBACK; INSERT INTO t VALUES (2); SELECT 1 / 0;"
    sql("-c", line)
    equal(b"", rows_of_t())
    sql(script=line.encode())
    equal(b"1\t\\N\n2\t\\N\n", rows_of_t())
    equal(0, sql(script=b"DELETE FROM t; COPY t FROM stdin; COPY t FROM stdin;\n3\ta\n\\.\n4\tb\n\\.\n")[0])
    equal(b"3\ta\n4\tb\n", rows_of_t())


@test
def a_script_stops_when_an_error_has_skipped_a_statement():
    new_table()
    sql("-c", "INSERT INTO t VALUES (1)")
    for rest in ("DELETE FROM t;", "EXPLAIN\nDELETE FROM t;", "COPY t FROM stdin;\nDELETE FROM t;\n\\.",
                 "BEGIN;\nDELETE FROM t;\nROLLBACK;", "BEGIN; DELETE FROM t; COMMIT;", "UPDATE t SET temp = 1;"):
        status, out, messages = sql(script=f"SELECT 1 / 0; {rest}\nCOPY t TO STDOUT;\n".encode())
        equal((1, b""), (status, out), rest)
        within(messages, "line 1: the rest of the line is skipped", "the rest of the script is not run")
    for rest in "", ";", "-- DELETE FROM t;":
        equal(b"1\t\\N\n", sql(script=f"SELECT 1 / 0; {rest}\nCOPY t TO STDOUT;\n".encode())[1], rest)
    equal(b"", sql(script=b"SELECT 1 / 0; DELETE FROM t")[1])
    for line in "SELECT 1 / 0; SET search_path = s;", "SELECT 1; SET serch_path = s;", "SELCT; CREATE TEMP TABLE t ();":
        within(sql(script=f"{line}\nDELETE FROM t;\n".encode())[2], "the rest of the script is not run")
    sql("-c", "SET search_path = s; BEGIN; SELECT 1 / 0", "-c", "ROLLBACK", "-c", "DELETE FROM t")
    equal(b"1\t\\N\n", rows_of_t())


@test
def a_script_stops_at_ctrl_c_and_when_its_output_is_lost():
    new_table()
    path = f"{_cluster.directory}/script.sql"
    with open(path, "w") as file:
        file.write("SELECT pg_sleep(current_setting('my.pause')::int);\nINSERT INTO t VALUES (1);\n")
    sql("-c", "ALTER DATABASE cairn SET my.pause = 100")
    client = spawn([CAIRN, "sql", f"--port={_cluster.port}", "--nodes=1", "-f", path],
                   stderr=subprocess.PIPE, text=True)
    with _cluster[1].connect() as watcher:
        until("it sleeps", lambda: watcher.query("SELECT FROM pg_stat_activity WHERE wait_event_type = 'Timeout'").rows)
    client.send_signal(signal.SIGINT)
    within(client.communicate(timeout=60 * SLOW)[1], "script.sql, line 1: the rest")
    equal(-signal.SIGINT, client.returncode)
    sql("-c", "ALTER DATABASE cairn SET my.pause = 0")
    with open(os.devnull, "rb") as read_only:
        equal(1, sql("-f", path, stdout=read_only)[0])
    equal(b"", rows_of_t())
    for status, flags in (1, [path + "x"]), (2, [path, "-f", path]), (2, [path, "-c", ""]), (0, [path]):
        equal(status, sql("-f", *flags)[0], flags)


@test
def pguser_and_pgdatabase_apply_unless_they_are_meant_for_another_server():
    def session(*flags, **variables):
        return sql(*flags, "-c", "COPY (SELECT current_user || '@' || current_database()) TO STDOUT", **variables)

    sql("-c", "CREATE USER clerk", "-c", "CREATE DATABASE office")
    both, port = {"PGUSER": "clerk", "PGDATABASE": "office"}, str(_cluster.port)
    for address in {}, {"PGPORT": port}, {"PGHOST": "localhost,127.0.0.1", "PGPORT": port}, {"PGHOST": ""}:
        equal(b"clerk@office\n", session(**both, **address)[1], address)
    equal(b"cairn@office\n", session("--user=cairn", **both)[1])
    equal(b"clerk@cairn\n", session("--database=cairn", **both)[1])
    for address in {"PGPORT": str(_cluster.port + 1)}, {"PGHOST": _cluster.directory}, {"PGPORT": f"{port},x"}:
        for name, value in both.items():
            status, out, messages = session(**{name: value}, **address)
            equal((2, b""), (status, out), address)
            within(messages, name, "--host", "--database")
        equal(b"cairn@cairn\n", session(**address)[1])
        equal(b"cairn@cairn\n", session("--user=cairn", "--database=cairn", **both, **address)[1])


@test
def a_csv_field_keeps_its_line_ends():
    new_table()
    sql("-c", "COPY t FROM STDIN CSV", "-c", "", script=b'1,"a\r\nb\nc"\r\n')
    sql(script=b'COPY t FROM STDIN CSV;\r\n2,"a\r\nb\nc"\r\n\\.\r\n')
    equal(b"1\ta\\r\\nb\\nc\n2\ta\\r\\nb\\nc\n", rows_of_t())


@test
def a_dump_creates_its_database_and_connects_to_it():
    new_table()
    for name in "shop", "my 'shop' \\ \"東京\"":
        quoted = '"' + name.replace('"', '""') + '"'
        sql("-c", f"CREATE DATABASE {quoted}")
        sql(f"--database={name}", "-c", "CREATE TABLE t AS SELECT 'dumped'")
        status, dump = run_program(["pg_dump", "-h", "127.0.0.1", "-p", _cluster.port, "-U", "cairn", "--create", name])
        equal(0, status, dump)
        sql("-c", f"DROP DATABASE {quoted}")
        status, _, messages = sql(script=dump.encode())
        equal((0, "", b""), (status, messages, rows_of_t()))
        equal(b"dumped\n", sql(f"--database={name}", "-c", "COPY t TO STDOUT")[1])
        within(sql("-c", "\\l")[1].decode(), name)
    equal(0, sql("-c", "\\c postgres", "-c", "\\c template1", "-c", "\\c")[0])
    within(sql("--database=shpo", "-c", "")[2], 'database "shpo" does not exist')


@test
def describe_takes_any_name_and_shows_indexes_and_constraints():
    sql("-c", """CREATE SCHEMA shop; CREATE TABLE shop."Big Sale" (cents int CHECK (cents > 0));
                 CREATE TABLE Stones (id serial PRIMARY KEY, name text); CREATE INDEX by_name ON stones (name);
                 CREATE VIEW stones_seen AS SELECT 1 AS one""")
    within(sql("-c", '\\d Shop."Big Sale";')[1].decode(), "cents", "CHECK (cents > 0)")
    within(sql("-c", "\\d Stones; -- why")[1].decode(), "nextval", "not null", "by_name", "PRIMARY KEY, btree (id)")
    equal(1, sql("-c", "\\d stones'); DROP TABLE stones; --")[0])
    for command, names in (("\\dt Sto*", ["stones"]), ("\\dt shop.*", ["Big Sale"]),
                           ('\\dt *."Big"?"Sale"', ["Big Sale"]), ("\\dt st_nes", [])):
        equal(names, [row.split("|")[1].strip() for row in sql("-c", command)[1].decode().splitlines()[3:-1]], command)
    within(sql("-c", "\\d")[1].decode(), "stones_seen", "sequence")
    equal(b"Expanded display is on.\n-[ RECORD 1 ]-\na    | 1\nlong | x\n",
          sql("-c", "\\x", "-c", "SELECT 1 AS a, 'x' AS long")[1])


@test
def a_script_of_cairn_kv_may_begin_with_a_byte_order_mark():
    new_table()
    done = subprocess.run([CAIRN, "kv", f"--port={_cluster.port}", "--nodes=1"], capture_output=True,
                          input=BOM + b"put a 1\r\nget a\r\nwrong\r\nget a\r\n", timeout=60 * SLOW)
    equal((2, b"OK\n1\n"), (done.returncode, done.stdout))
    within(done.stderr.decode(), "line 3")


def load_sales(data, options="CSV HEADER"):
    return sql("-c", "CREATE TEMP TABLE sale (id int, day date, price numeric)",
               "-c", f"COPY sale FROM STDIN {options}", script=data.encode())


@test
def a_rejected_csv_file_gets_a_hint_that_names_the_cause():
    header, row = "id,day,price\n", "1,2024-01-31,2.5\n"
    for data, options, hint in (
            ("id;day;price\n1;2024-01-31;2,5\n", "CSV HEADER", "DELIMITER ';'"),
            ('"1";"2024-01-31";"2,5"\n', "CSV", "DELIMITER ';'"),
            ((header + row).replace(",", "\t"), "(FORMAT csv, HEADER match)", "tabs"),
            (row, "", "FORMAT csv"),
            (header + row + "\r\n" + row, "CSV HEADER", "line is empty"),
            ("Sales\n" + header + row, "CSV HEADER", "title"),
            ("Sales,,\n\nNo.,Date,Amount\n" + row, "CSV HEADER", "title"),
            ("Sales, by day\n" + header + row, "CSV HEADER", "title"),
            ("Sales\n" + row, "CSV", "title"),
            (header + row, "CSV", "option HEADER"),
            (header + "1,31/01/2024,2.5\n", "CSV HEADER", "ISO, DMY"),
            (header + "1,31.01.2024,2.5\n", "CSV HEADER", "ISO, DMY"),
            (header + '1,2024-01-31,"2,5"\n', "CSV HEADER", "decimal comma"),
            (header + "1,2024-01-31,2,5\n", "CSV HEADER", "decimal comma"),
            (header + "1,2024-01-31,2.5,\n", "CSV HEADER", "empty fields")):
        status, _, messages = load_sales(data, options)
        equal(1, status, data)
        within(messages.partition("HINT:")[2], hint)
    for data, options in ((b"id;price\n1;2,5\n", "HEADER"), (b"1;2,5\n", "")):
        within(sql("-c", "CREATE TEMP TABLE pair (id int, price real)",
                   "-c", f"COPY pair FROM STDIN CSV {options}", script=data)[2], "semicolons")


@test
def other_copy_errors_get_no_hint():
    for row in ("x,2024-01-31,2.5", "1,2024-01-31", "1,2024-01-31,2.5,x", "1,never,2.5"):
        status, _, messages = load_sales(f"id,day,price\n{row}\n")
        equal((1, False), (status, "HINT" in messages), row)


@test
def a_header_in_another_order_gives_a_warning():
    status, out, messages = load_sales("Price,Day,ID\n3,2024-01-31,1\n")
    equal((0, b"CREATE TABLE\nCOPY 1\n"), (status, out))
    within(messages, 'Field 1 is named "Price", but is loaded into column "id"')
    for header in ("id,day,price", "price,day,number", "day,day,id"):
        equal("", load_sales(f"{header}\n3,2024-01-31,1\n")[2])


@test
def a_terminal_discards_an_unfinished_statement_and_a_script_runs_it():
    new_table()
    sql("-c", "INSERT INTO t VALUES (1)")
    keyboard, terminal = pty.openpty()
    prompt = spawn([CAIRN, "sql", f"--port={_cluster.port}", "--nodes=1"], stdin=terminal, stdout=terminal,
                   env=dict(os.environ, HOME=_cluster.directory))
    for keys in b"DELETE FROM t\n", b"\4":
        shown = b""
        while not shown.endswith(b"> "):
            assert select.select([keyboard], [], [], 60 * SLOW)[0], shown
            shown += os.read(keyboard, 4096)
        until("the line editor reads keys", lambda: not termios.tcgetattr(terminal)[3] & termios.ICANON)
        os.write(keyboard, keys)
    equal(0, prompt.wait(60 * SLOW))
    os.close(keyboard)
    os.close(terminal)
    equal((0, b"DELETE 1\n", ""), sql(script=b"DELETE FROM t"))
