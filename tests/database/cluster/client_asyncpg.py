"""asyncpg against the node at the port in argv[1]. Prints nothing if all is well."""
import asyncio
import sys

import asyncpg


async def main():
    connection = await asyncpg.connect(host="127.0.0.1", port=int(sys.argv[1]), user="postgres")
    assert await connection.fetchval("SHOW client_encoding") == "UTF8"
    await connection.execute("CREATE TABLE desserts (id int PRIMARY KEY, name text)")
    async with connection.transaction():
        await connection.executemany("INSERT INTO desserts VALUES ($1, $2)", [(1, "crème"), (2, None)])
    await connection.copy_records_to_table("desserts", records=[(3, "flan")])
    rows = await connection.fetch("SELECT * FROM desserts WHERE id >= $1 ORDER BY id", 1)
    assert [tuple(row) for row in rows] == [(1, "crème"), (2, None), (3, "flan")], rows

    # fetchval asks its portal for one row, so only that row is locked.
    assert await connection.fetchval("SELECT id FROM desserts WHERE pg_try_advisory_lock(id)") == 1
    assert tuple(await connection.fetchrow("SELECT pg_advisory_unlock(1), pg_advisory_unlock(2)")) == (True, False)
    await connection.execute("DROP TABLE desserts")
    await connection.close()


asyncio.run(main())
