"""`cairn sql` with scripts on its standard input: line ends, COPY, exit status."""
import os
import pty
import select
import subprocess
import termios

from cairntest.check import equal, test, within
from cairntest.processes import CAIRN, SLOW, Cluster, spawn, until

BOM = b"\xef\xbb\xbf"
_cluster = None


def finish():
    if _cluster is not None:
        _cluster.kill_all()


def sql(*arguments, script=b"", stdout=subprocess.PIPE):
    """Returns the exit status, the output as bytes, and the messages."""
    global _cluster
    if _cluster is None:
        _cluster = Cluster(nodes=1)
        _cluster.start()
    done = subprocess.run([CAIRN, "sql", f"--port={_cluster.port}", "--nodes=1", *arguments], input=script,
                          stdout=stdout, stderr=subprocess.PIPE, timeout=60 * SLOW)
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
            equal((1, b"INSERT 0 1\nCOPY 1\n1\tx;\\n'\n2\ttwo\n", "ERROR:  division by zero\n"),
                  sql(script=start + script.replace(b"\n", end)), repr((start, end)))


@test
def a_script_with_lf_keeps_carriage_returns_in_its_strings():
    equal((0, b"a\\r\\nb\n", ""), sql(script=b"\nCOPY (SELECT 'a\r\nb') TO stdout"))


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
    code, output, messages = sql(script="SELECT 1;\n".encode("utf-16"))
    equal((1, b""), (code, output))
    within(messages, "line 1", "UTF-16")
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
    equal((1, b"BEGIN\nCOPY 1\nCOMMIT\nCOPY 1\n1\tone\n2\ttwo\n", "ERROR:  division by zero\n"),
          sql(*(word for command in commands for word in ("-c", command)), script=b"1\tone\n\\.\n2,two\n"))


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
