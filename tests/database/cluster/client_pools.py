"""A shop that never retries: it takes orders through several kinds of pool until its standard input ends.

    client_pools.py LIBPQ_SETTINGS PORT,PORT,... KIND...

Prints a JSON object with the number of acknowledged orders of each kind, and the errors."""
import collections
import contextlib
import itertools
import json
import sys
import threading
from datetime import datetime, timezone

import psycopg2
import sqlalchemy

LIFETIME_S = 1
PAUSE_S = 0.05


def engine(dsn, **options):
    pool = sqlalchemy.create_engine("postgresql+psycopg2://", creator=lambda: psycopg2.connect(dsn), **options)
    return lambda: contextlib.closing(pool.raw_connection())


def psycopg_pool(dsn):
    from psycopg_pool import ConnectionPool
    return ConnectionPool(dsn, min_size=1, max_lifetime=LIFETIME_S).connection


# Each returns a function that lends a connection for one request.
KINDS = {
    "per_request": lambda dsn: lambda: contextlib.closing(psycopg2.connect(dsn)),
    "pre_ping": lambda dsn: engine(dsn, pool_pre_ping=True),
    "recycle": lambda dsn: engine(dsn, pool_recycle=LIFETIME_S),
    "psycopg_pool": psycopg_pool,
}


def take_orders(kind, lend):
    while not stopping.wait(PAUSE_S):
        number = next(numbers)
        try:
            with lend() as connection:
                sql = connection.cursor()
                sql.execute("UPDATE stock SET sold = sold + 1 WHERE item = %s", [number % 3])
                sql.execute("INSERT INTO orders (id, item, kind) VALUES (%s, %s, %s)", [number, number % 3, kind])
                connection.commit()
            acknowledged.append(kind)
        except Exception as error:
            errors.append(f"{datetime.now(timezone.utc):%T.%f} {kind}: {type(error).__name__}: {error}")


settings, ports, kinds = sys.argv[1], sys.argv[2].split(","), sys.argv[3:]
stopping, numbers, acknowledged, errors, threads = threading.Event(), itertools.count(), [], [], []
for kind, first in itertools.product(kinds, range(2)):  # so that two nodes have clients of each kind
    order = ports[first:] + ports[:first]
    dsn = f"{settings} host={','.join(['127.0.0.1'] * len(order))} port={','.join(order)}"
    threads.append(threading.Thread(target=take_orders, args=(kind, KINDS[kind](dsn))))
    threads[-1].start()
sys.stdin.read()
stopping.set()
for thread in threads:
    thread.join()
print(json.dumps({"acknowledged": collections.Counter(acknowledged), "errors": errors}))
