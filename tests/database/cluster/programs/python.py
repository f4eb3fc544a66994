#!/usr/bin/env python3
"""What programs in Python do with psycopg2. Prints what PostgreSQL answers to the same."""
import io
import sys

import psycopg2
import psycopg2.extras

connection = psycopg2.connect(host="127.0.0.1", port=sys.argv[1], user="postgres", dbname=sys.argv[2])
cursor = connection.cursor()

# Rows out and in, with what is returned of them; an error that a savepoint makes harmless.
cursor.execute("CREATE TABLE stone (id int PRIMARY KEY, name text, grams numeric(8,2), found timestamptz DEFAULT now())")
connection.commit()
cursor.execute("INSERT INTO stone (id, name, grams) VALUES (%s, %s, %s) RETURNING id, name", (1, "a'b", 1.5))
print(cursor.fetchall(), cursor.statusmessage, cursor.rowcount)
cursor.execute("SAVEPOINT s")
try:
    cursor.execute("INSERT INTO stone (id) VALUES (1)")
except psycopg2.errors.UniqueViolation as error:
    print(error.diag.sqlstate, error.diag.message_detail)
cursor.execute("ROLLBACK TO SAVEPOINT s")
cursor.execute("RELEASE SAVEPOINT s")
print(psycopg2.extras.execute_values(
    cursor, "INSERT INTO stone (id, name) VALUES %s ON CONFLICT (id) DO UPDATE SET name = excluded.name RETURNING id",
    [(1, "chalk"), (2, "slate"), (3, None)], fetch=True))
connection.commit()

# COPY in both directions.
cursor.copy_expert("COPY stone (id, name) FROM STDIN (FORMAT csv)", io.StringIO("10,flint\n11,\n"))
print(cursor.rowcount)
out = io.StringIO()
cursor.copy_expert("COPY (SELECT id, name FROM stone ORDER BY id) TO STDOUT CSV HEADER", out)
print(out.getvalue().split())
connection.commit()

# Cursors: in portions, back and forth, beyond their transaction.
named = connection.cursor("portions")
named.itersize = 2
named.execute("SELECT id FROM stone ORDER BY id")
print([row[0] for row in named])
named.close()
scrollable = connection.cursor("scrollable", scrollable=True)
scrollable.execute("SELECT id FROM stone ORDER BY id")
scrollable.scroll(3)
print(scrollable.fetchone())
scrollable.scroll(-2)
print(scrollable.fetchone())
scrollable.close()
held = connection.cursor("held", withhold=True)
held.execute("SELECT id FROM stone ORDER BY id")
connection.commit()
print(held.fetchmany(2))
held.close()
connection.commit()

# Locks, and writes that other rows choose.
connection.set_session(isolation_level="READ COMMITTED")
cursor.execute("SELECT pg_try_advisory_lock(1), id FROM stone WHERE name = %s FOR UPDATE SKIP LOCKED", ("slate",))
print(cursor.fetchall())
cursor.execute("UPDATE stone SET (name, grams) = (upper(stone.name), 2) FROM (VALUES (2)) v (id) WHERE v.id = stone.id "
               "RETURNING stone.id, name, grams")
print(cursor.fetchall())
connection.commit()
connection.autocommit = True
cursor.execute("PREPARE q AS SELECT count(*) FROM stone WHERE id > $1")
cursor.execute("EXECUTE q (2)")
print(cursor.fetchone(), connection.server_version // 10000, connection.encoding)
