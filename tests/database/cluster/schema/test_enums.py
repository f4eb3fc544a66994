"""Enum types across nodes, and as parameters."""
from cairntest.check import equal, test
from cairntest.processes import Cluster
from helpers.statements import sqlstate_of


@test
def prepared_statements_follow_an_enum_that_another_node_alters():
    with Cluster() as cluster, cluster[1].connect() as admin, cluster[2].connect() as user:
        admin.run("CREATE TYPE size AS ENUM ('small'); CREATE TABLE shirt (s size PRIMARY KEY)")
        user.prepare("add", "INSERT INTO shirt VALUES ($1)")
        user.prepare("all", "SELECT enum_range(NULL::size)")
        user.execute("add", "small")
        equal("{small}", user.execute("all").value)
        admin.run("ALTER TYPE size ADD VALUE 'tiny' BEFORE 'small'")
        user.execute("add", "tiny")
        equal("{tiny,small}", user.execute("all").value)
        admin.run("ALTER TYPE size RENAME VALUE 'small' TO 'medium'")
        equal("22P02", sqlstate_of(user.execute, "add", "small"))
        equal("23505", sqlstate_of(user.execute, "add", "medium"))

        user.run("BEGIN")
        user.query("DECLARE c CURSOR FOR SELECT s || ' ' || $2::regclass FROM shirt WHERE s > $1", "tiny", "shirt")
        equal("medium shirt", user.query("FETCH c").value)
        user.run("COMMIT")

        admin.run("CREATE TYPE color AS ENUM ('red')")
        user.run("BEGIN; CREATE TABLE hat (c color)")
        admin.run("DROP TYPE color")
        equal("40001", sqlstate_of(user.run, "COMMIT"))
