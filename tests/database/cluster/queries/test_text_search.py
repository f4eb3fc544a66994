"""Text search where PostgreSQL has no answer to record: feeds, backups, and limits."""
from cairntest.check import equal, test
from cairntest.processes import Cluster, temporary_directory
from helpers.feeds import brief, run_feed
from helpers.nodes import cairn
from helpers.statements import sqlstate_of


@test
def vectors_and_queries_reach_feeds_and_backups():
    backups = temporary_directory()
    with Cluster(nodes=1) as source, source[1].connect() as sql:
        sql.run("""CREATE TABLE t (id tsquery PRIMARY KEY, body text, language regconfig DEFAULT 'english',
                   words tsvector GENERATED ALWAYS AS (to_tsvector(language, body)) STORED UNIQUE)""")
        sql.run("INSERT INTO t VALUES ('cat:*', 'The cats')")
        equal(["reset", {"id": "'cat':*", "body": "The cats", "language": "english", "words": "'cat':2"}],
              brief(run_feed(source, "t", "--initial-scan", "--name=f")))
        cairn(source, "backup", f"--to={backups}")
        sql.run("DELETE FROM t")
        equal([("deleted", "'cat':*")], brief(run_feed(source, "--name=f")))
    with Cluster(nodes=1) as target:
        cairn(target, "restore", f"--from={backups}")
        with target[1].connect() as sql:
            sql.run("INSERT INTO t VALUES ('dog', 'Dogs')")
            equal("2", sql.query("SELECT count(*) FROM t WHERE words @@ id").value)
        cairn(target, "check")


@test
def an_index_does_not_depend_on_the_configuration_of_a_session():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.run("""CREATE TABLE t (s text); INSERT INTO t VALUES ('cats');
                   CREATE FUNCTION f(s text) RETURNS tsvector IMMUTABLE LANGUAGE sql AS 'SELECT to_tsvector(s)'""")
        equal("0A000", sqlstate_of(sql.run, "CREATE INDEX ON t (f(s))"))


@test
def the_limits_of_text_search_are_errors():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        deepest = "(repeat('!', 32767) || 'a')::tsquery"
        equal([("f", "32770", "0")], [tuple(row) for row in sql.query(
            f"SELECT 'a:1'::tsvector @@ q, length(q::text), ts_rank_cd('a:1', q) FROM (SELECT {deepest} q) q").rows])
        for expression in (f"!! {deepest}", "repeat('(', 40000)::tsquery", "plainto_tsquery(repeat('cat ', 20000))",
                           "websearch_to_tsquery(repeat('-', 40000))",
                           "ts_headline('a', 'a'::tsquery, repeat(' ', 5000))",
                           "show_trgm(string_agg(chr(19968 + g % 300) || chr(19968 + g / 300), ' ')) "
                           "FROM generate_series(1, 70000) g"):
            equal("54000", sqlstate_of(sql.run, f"SELECT {expression}"), expression)
