"""psycopg2 uses the project's stage 9 through two nodes: client_psycopg2.py PORT PORT"""
import sys

import psycopg2
from psycopg2 import errors, extensions

first, second = (psycopg2.connect(host="127.0.0.1", port=port, user="ann") for port in sys.argv[1:])


def run(connection, sql, *parameters):
    cursor = connection.cursor()
    cursor.execute(sql, parameters)
    return cursor.fetchall() if cursor.description else cursor.rowcount


def raises(kind, action, *arguments):
    try:
        action(*arguments)
    except kind:
        return
    raise AssertionError(f"{arguments} did not raise {kind.__name__}")


body = "tiger's \\ eye; é"
with first:
    run(first, "CREATE TABLE notes (\n\tid INT PRIMARY KEY,\n\tbody TEXT\n)")
    assert run(first, "INSERT INTO notes VALUES (0, 'x'), (%s, %s)", 2**63 - 1, "") == 2
with second:
    assert run(second, "SELECT id > 0, body FROM notes WHERE id <> 0") == [(True, "")]
    assert run(second, "SELECT * FROM notes WHERE id = 1") == []
    assert run(second, "SELECT %s, %s FROM notes WHERE id = 0", -2**63, "a") == [(-2**63, "a")]

raises(errors.UniqueViolation, run, first, "INSERT INTO notes VALUES (0, '')")
assert first.info.transaction_status == extensions.TRANSACTION_STATUS_INERROR
raises(errors.InFailedSqlTransaction, run, first, "SELECT * FROM notes")
first.rollback()

for connection in (first, second):
    assert run(connection, "UPDATE notes SET body = %s WHERE id = 0", body) == 1
first.commit()
raises(errors.SerializationFailure, second.commit)
second.readonly = True
assert run(second, "SELECT body FROM notes WHERE id = 0") == [(body,)]
raises(errors.ReadOnlySqlTransaction, run, second, "UPDATE notes SET body = ''")
