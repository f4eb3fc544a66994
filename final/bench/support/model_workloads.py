"""The data and workloads of the capacity model. Simulated and real nodes run the same SQL."""
import sys
from collections import defaultdict
from dataclasses import dataclass
from functools import cache

ROWS, ROWS_PER_INSERT, CONNECTIONS_PER_NODE = 540_000, 20_000, 64
SHARDS = 54  # one for each scan thread of 27 nodes
PRODUCTS, STORES, DAYS = 997, 101, 365


@dataclass(frozen=True)
class Transaction:
    script: str  # in each statement, :id is a random row of the table's first half; {half} is the size of that half
    rows_read: int = 0
    rows_updated: int = 0
    per_connection: int = 6  # how many a simulation measures, at least


UPDATE = "UPDATE sales SET changes = changes + 1 WHERE id = :id"
TRANSACTIONS = {
    "read": Transaction("SELECT amount FROM sales WHERE id = :id", rows_read=1, per_connection=20),
    "write": Transaction(UPDATE, rows_updated=1, per_connection=10),
    "two-range": Transaction(f"BEGIN;{UPDATE};{UPDATE} + {{half}};COMMIT", rows_updated=2)}
SCAN, STAR_JOIN = "scan", "star-join"
QUERIES = {
    SCAN: "SELECT count(*), sum(amount) FROM sales",
    STAR_JOIN: "SELECT category, region, count(*), sum(amount) FROM sales JOIN products ON product = products.id "
               "JOIN stores ON store = stores.id JOIN days ON day = days.id WHERE month < 6 "
               "GROUP BY 1, 2 ORDER BY 1, 2"}
WORKLOADS = [*TRANSACTIONS, *QUERIES]
CHANGES = "SELECT sum(changes) FROM sales"

SCHEMA = ["CREATE TABLE sales (id int PRIMARY KEY, product int, store int, day int, amount int, changes int) "
          f"WITH (hash_shards = {SHARDS})",
          *(f"CREATE TABLE {table} (id int PRIMARY KEY, {column} int);"
            f"INSERT INTO {table} SELECT n, {value} FROM generate_series(0, {count - 1}) n"
            for table, column, value, count in [("products", "category", "n % 10", PRODUCTS),
                                                ("stores", "region", "n % 5", STORES),
                                                ("days", "month", "n / 31", DAYS)])]


def inserts(rows: int) -> list[str]:
    return [*(f"INSERT INTO sales SELECT n, n % {PRODUCTS}, n % {STORES}, n % {DAYS}, n % 100, 0 "
              f"FROM generate_series({first + 1}, {min(rows, first + ROWS_PER_INSERT)}) n"
              for first in range(0, rows, ROWS_PER_INSERT)), "ANALYZE"]


@cache
def answer(query: str, rows: int) -> list[str]:
    """The right result of one of QUERIES, as psql -At prints it."""
    groups: dict[tuple[int, ...], list[int]] = defaultdict(list)
    for n in range(1, rows + 1):
        if query == SCAN:
            groups[()].append(n % 100)
        elif n % DAYS // 31 < 6:
            groups[n % PRODUCTS % 10, n % STORES % 5].append(n % 100)
    return ["|".join(map(str, (*key, len(amounts), sum(amounts)))) for key, amounts in sorted(groups.items())]


def check(what: str, found: object, expected: object) -> None:
    if found != expected:
        sys.exit(f"bench: {what}: expected {expected}, found {found}")
