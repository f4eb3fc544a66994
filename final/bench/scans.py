"""Queries over a whole table: `make bench ARGS="--scans=1000000,10000000 --nodes=1 --postgres"`.

The contenders take turns, and their answers must be equal. PostgreSQL keeps its defaults (two parallel workers beside the
leader, JIT), has a quarter of the memory as shared buffers, and has vacuumed and analyzed the table. A last column shows
it without parallel workers.

Every query is timed in three states of the table. At rest, Cairn has it in its row cache. When one row in a thousand was just
written, it reads these from the engine. When one in twenty was, it has dropped the cache and reads all of them there.
"""
import re
import statistics
import sys

TABLE = "CREATE TABLE {table} (id int PRIMARY KEY, kind int, amount int, note text);\n"
ROWS = """INSERT INTO {table} SELECT n, n % 10, n::bigint * 7919 % 10000019, md5(n::text)
    FROM generate_series({first}, {last}) n;\n"""
ROWS_PER_INSERT = 20000
STATES = {"at rest": 0, "one row in 1,000 just written": 1000, "one row in 20 just written": 20}
QUERIES = {
    "count": "SELECT count(*) FROM {table}",
    "group by": "SELECT kind, count(*), sum(amount) FROM {table} GROUP BY kind ORDER BY kind",
    "filter": "SELECT id, note FROM {table} WHERE amount < 1000 AND kind = 3",
    "top 5": "SELECT id, amount FROM {table} ORDER BY amount DESC LIMIT 5",
}


def load(server, psql, table, rows):
    print(f"  {server.name}, {server.nodes}: load {rows:,} rows", file=sys.stderr, flush=True)
    inserts = (ROWS.format(table=table, first=first, last=min(rows, first + ROWS_PER_INSERT - 1))
               for first in range(1, rows + 1, ROWS_PER_INSERT))
    psql(server, TABLE.format(table=table) + "".join(inserts))
    server.tidy()


def updates(table, rows, step):
    """Statements that write one row in `step` again."""
    stride = step * ROWS_PER_INSERT
    return "".join(f"UPDATE {table} SET kind = kind WHERE id >= {first} AND id < {first + stride} AND id % {step} = 0;\n"
                   for first in range(1, rows + 1, stride))


def measure(server, psql, setup, between, query):
    """The rows and the milliseconds of the last of three runs: the others warm the connection and the caches."""
    script = f"{setup}\n\\o /dev/null\n{query};\n{query};\n{between}\n\\o\n\\timing on\n{query};\n"
    rows, time, _ = re.split(r"Time: ([\d.]+) ms.*\n", psql(server, script))
    return tuple(sorted(rows.splitlines())), float(time)


def compare(servers, psql, table, between, rounds):
    columns = [(f"{server.name}, {server.nodes}", server, "") for server in servers]
    columns += [("PostgreSQL, no workers", server, "SET max_parallel_workers_per_gather = 0;")
                for server in servers if server.name == "PostgreSQL"]
    print(" " * 10 + "".join(f"{title:>24}" for title, _, _ in columns))
    for name, query in QUERIES.items():
        results = [[measure(server, psql, setup, between, query.format(table=table)) for _, server, setup in columns] for _ in range(rounds)]
        if len({rows for turn in results for rows, _ in turn}) != 1:
            sys.exit(f"bench: the answers to {name} differ")
        medians = [statistics.median(time for _, time in column) for column in zip(*results)]
        base = next((median for server, median in zip(servers, medians) if server.name == "PostgreSQL"), medians[0])
        print(f"{name:<10}" + "".join(f"{median:>13,.0f} ms {median / base:>6.2f}x" for median in medians), flush=True)


def read_back(server, psql, table, rows):
    intact = "kind = id % 10 AND amount = id::bigint * 7919 % 10000019 AND note = md5(id::text)"
    found = int(psql(server, f"SELECT count(*) FROM {table} WHERE {intact};"))
    if found != rows:
        sys.exit(f"bench: {server.name} has {found} of {rows} rows")


def run(servers, psql, sizes, rounds):
    """`psql(server, script)` returns what the script prints."""
    for rows in sizes:
        for server in servers:
            load(server, psql, f"scan_{rows}", rows)
        for state, step in STATES.items():
            between = updates(f"scan_{rows}", rows, step) if step else ""
            print(f"\n{rows:,} rows, {state} (median of {rounds}; contender, nodes)")
            compare(servers, psql, f"scan_{rows}", between, rounds)
        for server in servers:
            read_back(server, psql, f"scan_{rows}", rows)
