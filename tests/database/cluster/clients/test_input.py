"""Startup options, COPY data and stored bodies are read as PostgreSQL 15 reads them, or refused."""
import functools

from cairntest import pgwire
from cairntest.check import equal, fails, test
from cairntest.processes import Cluster


@functools.cache
def cluster():
    return Cluster(nodes=1).start()


def finish():
    if cluster.cache_info().currsize:
        cluster().kill_all()


def setting(name, **startup):
    """Its value in a new session, or the SQLSTATE with which the session is refused."""
    try:
        with cluster()[1].connect(**startup) as sql:
            return sql.query(f"RESET ALL; SHOW {name}").value
    except pgwire.PgError as error:
        return error.sqlstate


def copy(options, data):
    """The rows that COPY loads into a table with one column, or its SQLSTATE."""
    with cluster()[1].connect() as sql:
        sql.query("CREATE TEMP TABLE t (a text)")
        sql.send(pgwire.message(b"Q", f"COPY t FROM STDIN {options}; TABLE t\0".encode())
                 + pgwire.message(b"d", data) + pgwire.message(b"c"))
        try:
            return [value for value, in sql._answers(None)[-1].rows]
        except pgwire.PgError as error:
            return error.sqlstate


@test
def a_startup_parameter_overrides_the_options():
    equal("Asia/Tokyo", setting("timezone", TimeZone="Asia/Tokyo", options="-c timezone=UTC"))
    equal("Asia/Tokyo", setting("timezone", options="-c timezone=UTC", TimeZone="Asia/Tokyo"))
    equal("ISO, DMY", setting("datestyle", DateStyle="ISO", options="-c datestyle=German"))


@test
def any_white_space_ends_an_option_unless_it_is_escaped():
    for blank in " \t\n\r\f\v":
        equal("1", setting("my.b", options=f"{blank}-c{blank}my.a=0{blank}--my.b=1{blank}"))
        equal(f"1{blank}2", setting("my.a", options=f"-c my.a=1\\{blank}2"))
    equal("1\\", setting("my.a", options="-c my.a=1\\\\"))
    equal("1", setting("my.a", options="-c my.a=1\\"))
    equal("42601", setting("my.a", options="-c my.a=1 -c"))


@test
def the_names_in_a_search_path_may_have_white_space_around_them_and_quotes_in_them():
    with cluster()[1].connect(search_path='\ta\r\n,\n"b""c"\n') as sql:
        sql.query('CREATE SCHEMA a; CREATE SCHEMA "b""c"')
        equal([("a",), ('b"c',)], sql.query("SELECT unnest(current_schemas(false))").rows)


@test
def copy_refuses_utf16_and_utf32_with_or_without_a_header_or_a_mark():
    for encoding in "utf-16", "utf-16-le", "utf-16-be", "utf-32":
        for options in "", "(HEADER)", "(FORMAT csv, HEADER)", "(HEADER match)", "(HEADER, ENCODING 'latin1')":
            for text in "a\n", "a\r\nx\r\ny\r\n":
                equal("22021", copy(options, text.encode(encoding)), f"{encoding} {options} {text!r}")


@test
def copy_checks_a_header_like_any_line():
    equal("22021", copy("CSV HEADER", b"Gr\xf6\xdfe\nx\n"))
    equal(["x"], copy("CSV HEADER ENCODING 'latin1'", b"Gr\xf6\xdfe\nx\n"))
    equal("22P04", copy("CSV HEADER", b'size in "\nx\ny\n'))  # PostgreSQL skips the whole file
    equal([], copy("CSV HEADER", b"\\.\nx\n"))


@test
def only_a_whole_line_is_the_end_marker_of_copy():
    equal("22P04", copy("", b"C:\\.ssh\n"))
    equal(["C:\\.ssh"], copy("", b"C:\\\\.ssh\n\\.\nx\n"))
    equal(["x", "\\."], copy("CSV", b"x\n\\."))
    equal(["x"], copy("", b"x\\"))


@test
def the_parameters_of_a_stored_expression_are_not_those_of_its_statement():
    with cluster()[1].connect() as sql:
        def run_without_parameters(statement):
            sql.prepare("", statement)
            sql.execute("")

        run_without_parameters("CREATE FUNCTION minus(int, int) RETURNS int RETURN (SELECT $1 - $2)")
        equal("5", sql.query("SELECT minus($1, $2)", 7, 2).value)
        fails("42P02", lambda: run_without_parameters("CREATE FUNCTION f(a int DEFAULT $1) RETURNS int RETURN 1"))
        fails("42601", lambda: run_without_parameters("CREATE FUNCTION f() RETURNS int COST $1 RETURN 1"))
