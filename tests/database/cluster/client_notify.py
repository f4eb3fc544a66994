"""psycopg2 and asyncpg listen on one port and send through another. Prints what they receive."""
import asyncio
import select
import sys

import asyncpg
import psycopg2

LISTENER, SENDER = (dict(host="127.0.0.1", port=int(port), user="cairn", database="cairn") for port in sys.argv[1:3])


def with_psycopg2():
    listener, sender = psycopg2.connect(**LISTENER), psycopg2.connect(**SENDER)
    listener.autocommit = True
    listener.cursor().execute("LISTEN jobs")
    sender.cursor().execute("NOTIFY jobs, %s", ["undone"])
    sender.rollback()
    sender.cursor().execute("NOTIFY jobs, %s; SELECT pg_notify('jobs', %s)", ["it's", "née"])
    sender.commit()
    while len(listener.notifies) < 2:
        select.select([listener], [], [])
        listener.poll()
    print([(each.channel, each.payload, each.pid == sender.get_backend_pid()) for each in listener.notifies])


async def with_asyncpg():
    received = asyncio.Queue()
    listener = await asyncpg.connect(**LISTENER)
    await listener.add_listener("Jobs", lambda _connection, _pid, *message: received.put_nowait(message))
    async with asyncpg.create_pool(min_size=1, max_size=1, **SENDER) as pool:
        await pool.executemany("SELECT pg_notify($1, $2)", [("Jobs", "1"), ("jobs", "2"), ("Jobs", "3"), ("Jobs", "1")])
        await pool.execute("SELECT pg_notify($1, $2)", "Jobs", "end")
    print([await received.get() for _ in range(3)])
    await listener.close()


with_psycopg2()
asyncio.run(with_asyncpg())
