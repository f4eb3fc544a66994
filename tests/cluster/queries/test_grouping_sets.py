"""Release 0.5 cannot read a view with grouping sets, so they wait for feature level 4."""
from cairntest import pgwire
from cairntest.check import equal, test
from cairntest.processes import Cluster

CLAUSES = {"ROLLUP (a)": "0A000", "a, CUBE (b)": "0A000", "GROUPING SETS (a, b)": "0A000", "()": "0A000",
           "(a, b)": "0A000", "a HAVING grouping(a) = 0": "0A000", "a, b": ""}


@test
def grouping_sets_cannot_be_stored_at_level_3():
    with Cluster(nodes=1, flags=["--max-feature-level=3"]) as cluster, cluster[1].connect() as connection:
        connection.query("CREATE TABLE t (a int, b int)")
        for clause, expected in CLAUSES.items():
            sqlstate = ""
            try:
                connection.query(f"CREATE VIEW v AS SELECT count(*) FROM t GROUP BY {clause}")
            except pgwire.PgError as error:
                sqlstate = error.sqlstate
            equal((clause, expected), (clause, sqlstate))
