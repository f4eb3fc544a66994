"""The workload that compares three nodes with a PostgreSQL primary and two standbys. Clients use the leader."""
from argparse import Namespace

from ranges import timed
from support.peer_servers import ENV, SERIALIZABLE, Server
from support.peer_workloads import pgbench_check, pgbench_load, pgbench_text, rate_and_count

EVENTS = "CREATE TABLE events (id bigserial PRIMARY KEY, account int, note text); CREATE INDEX ON events (account)"
INSERT_SCRIPT = r"""\set account random(1, 1000000000)
INSERT INTO events (account, note) VALUES (:account, md5(:account::text));
"""


def measure_rate(server: Server, options: Namespace, measure: str, script: str, connections: int,
                 env: dict[str, str] = ENV) -> int:
    """Returns the number of successful transactions, including those of the warm-up."""
    def run_for(seconds: int) -> tuple[float, int]:
        return rate_and_count(pgbench_text(node, script, seconds, connections, "--max-tries=0", env=env))

    server.await_idle()
    with server.one_node(leads=True) as node:
        _, warm_up = run_for(options.warm_seconds)
        per_second, count = run_for(options.seconds if script == "select-only" else options.write_seconds)
    server.record(f"{measure} per second, {connections} {'client' if connections == 1 else 'clients'}", per_second)
    return warm_up + count


def measure_statement(server: Server, measure: str, statement: str) -> None:
    server.await_idle()
    with server.one_node(leads=True) as node:
        server.record(f"{measure}, s", timed(node.sql, statement))


def run(server: Server, options: Namespace) -> None:
    accounts = 100000 * options.scale
    changed = accounts // 5
    server.await_idle()
    with server.one_node(leads=True) as node:
        server.record(f"load of {accounts:,} rows, s", pgbench_load(node, options.scale))
    server.sql(EVENTS)
    server.settle()

    measure_rate(server, options, "reads", "select-only", 8)
    transactions = sum(measure_rate(server, options, "transactions", "tpcb-like", clients) for clients in (1, 8))
    transactions += measure_rate(server, options, "serializable transactions", "tpcb-like", 8, SERIALIZABLE)
    inserts = measure_rate(server, options, "inserts", INSERT_SCRIPT, 32)
    pgbench_check(server, options.scale, transactions, 0)
    server.expect("SELECT count(*) FROM events", inserts)

    measure_statement(server, f"CREATE INDEX on {accounts:,} rows", "CREATE INDEX ON pgbench_accounts (abalance, bid)")
    total = int(server.sql("SELECT sum(abalance) FROM pgbench_accounts"))
    measure_statement(server, f"UPDATE of {changed:,} rows",
                      f"UPDATE pgbench_accounts SET abalance = abalance + 1 WHERE aid <= {changed}")
    server.expect("SELECT sum(abalance) FROM pgbench_accounts", total + changed)
    measure_statement(server, f"DELETE of {changed:,} rows", f"DELETE FROM pgbench_accounts WHERE aid <= {changed}")
    server.expect("SELECT count(*) FROM pgbench_accounts", accounts - changed)
