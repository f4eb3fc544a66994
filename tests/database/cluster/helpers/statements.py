"""Runs one statement for its result or its error."""
from cairntest import pgwire
from cairntest.processes import SLOW


def query(node, sql):
    with node.connect(timeout_s=60 * SLOW) as connection:
        return connection.query(sql)


def value(node, sql):
    with node.connect() as connection:
        return connection.query(sql).value


def make_table(node):
    with node.connect() as connection:
        connection.query("CREATE TABLE t (id int4 PRIMARY KEY)")
        connection.query("INSERT INTO t VALUES (1), (2)")


def error_of(action, *args, **options):
    try:
        action(*args, **options)
    except pgwire.PgError as error:
        return error
    return None


def sqlstate_of(action, *args):
    error = error_of(action, *args)
    return error.sqlstate if error else None


def random_text(size):
    """An SQL expression for `size` bytes that the log cannot compress: LZ4 finds no repetition beyond 64 KiB."""
    unit = "(SELECT string_agg(md5(random()::text), '') FROM generate_series(1, 2100))"
    return f"left(repeat({unit}, {size // (2100 * 32) + 1}), {size})"
