"""asyncpg with a pool, in the binary protocol; the argument is the phase: create, migrate or query."""
import asyncio
import sys

import asyncpg


async def work(pool):
    return await pool.fetchval("""UPDATE job SET state = $1, earlier = $2 WHERE id =
        (SELECT id FROM job WHERE state = 'new' LIMIT 1 FOR UPDATE SKIP LOCKED) RETURNING id""", "done", ["busy"])


async def main(phase):
    async with asyncpg.create_pool(min_size=2, max_size=4) as pool:
        if phase == "create":
            await pool.execute("""CREATE TYPE state AS ENUM ('new', 'done');
                CREATE TABLE job (id int PRIMARY KEY, state state, earlier state[])""")
            await pool.copy_records_to_table("job", records=[(i, "new", ["new", None]) for i in range(30)])
        elif phase == "migrate":
            await pool.execute("ALTER TYPE state ADD VALUE 'busy' AFTER 'new'")
            print(len(set(await asyncio.gather(*(work(pool) for _ in range(20))))))
            async with pool.acquire() as connection:  # its cached statement outlives a migration
                await connection.fetch("SELECT * FROM job")
                await pool.execute("ALTER TABLE job ADD note text")
                print(await connection.fetch("SELECT * FROM job") != [])
        async with pool.acquire() as connection, connection.transaction():
            await connection.execute("SELECT pg_advisory_xact_lock(hashtext($1))", phase)
            print(await connection.fetchval("SELECT relname FROM pg_class WHERE oid = $1::regclass", "job"))
            async for row in connection.cursor("SELECT state, earlier, count(*) FROM job GROUP BY 1, 2 ORDER BY 1"):
                print(row)


asyncio.run(main(sys.argv[1]))
