"""Template patterns that release 0.4 cannot evaluate wait for feature level 3."""
from cairntest import pgwire
from cairntest.check import equal, test
from cairntest.processes import Cluster

CHECKS = {"to_char(n, 'RN') <> ''": "0A000", "to_date(s, 'IYYY-IW') IS NOT NULL": "0A000",
          "to_char(i, 'SSSS') <> ''": "0A000",
          "to_char(n, '999') <> ''": "", "to_date(s, 'YYYY-MM') IS NOT NULL": ""}


@test
def new_template_patterns_cannot_be_stored_at_level_2():
    with Cluster(nodes=1, flags=["--max-feature-level=2"]) as cluster, cluster[1].connect() as connection:
        connection.query("CREATE TABLE t (n int, s text, i interval)")
        for check, expected in CHECKS.items():
            sqlstate = ""
            try:
                connection.query(f"ALTER TABLE t ADD CHECK ({check})")
            except pgwire.PgError as error:
                sqlstate = error.sqlstate
            equal((check, expected), (check, sqlstate))
