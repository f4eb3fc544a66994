"""Work does not grow with the number of roles, tables or arms. `make bench-growth` measures its CPU time."""
import random

from cairntest.check import equal, fails, test
from cairntest.processes import Cluster
from helpers.nodes import metric


def requests(node, sql, statement):
    before = metric(node, "cairn_kv_local_calls_total")
    sql.run(statement)
    return metric(node, "cairn_kv_local_calls_total") - before


@test
def the_first_delete_of_a_parent_makes_a_few_requests_for_each_child_table():
    children = 40
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.run("CREATE TABLE parent (id int PRIMARY KEY); INSERT INTO parent VALUES (1), (2);" +
                "".join(f"CREATE TABLE child{i} (parent int REFERENCES parent);" for i in range(children)))
        sql.run(f"INSERT INTO child{children - 1} VALUES (2); SET default_transaction_isolation = 'read committed'")
        count = requests(cluster[1], sql, "DELETE FROM parent WHERE id = 1")
        assert count < 15 * children, count
        fails("23503", lambda: sql.query("DELETE FROM parent WHERE id = 2"))


@test
def changing_a_role_does_not_read_the_other_roles():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        def least_requests():  # background work only adds to the count
            return min(requests(cluster[1], sql, f"ALTER ROLE changed {option}") for option in ["LOGIN", "NOLOGIN"] * 4)

        sql.run("CREATE ROLE changed")
        alone = least_requests()
        sql.run("".join(f"CREATE ROLE r{i};" for i in range(1500)))
        equal(alone, least_requests())


ROLES = """SELECT rolname, ARRAY(SELECT roleid::regrole::text FROM pg_auth_members WHERE member = r.oid ORDER BY 1),
                  has_database_privilege(rolname, 'cairn', 'CREATE')
           FROM pg_roles r WHERE rolname LIKE 'r%' ORDER BY 1"""


def expected_roles(roles):
    return [(name, "{" + ",".join(sorted(groups)) + "}", "t" if creates else "f")
            for name, (groups, creates) in sorted(roles.items())]


def change_roles(rng, roles):
    """Returns a statement, and the roles after it. Each has its groups, and whether it may create schemas."""
    name, other, group = f"r{rng.randrange(12)}", f"r{rng.randrange(12)}", rng.choice(["g1", "g2"])
    if name not in roles:
        return f"CREATE ROLE {name} IN ROLE {group}", roles | {name: ({group}, False)}
    groups, creates = roles[name]
    rest = {key: value for key, value in roles.items() if key != name}
    choices = [(f"REVOKE ALL ON DATABASE cairn FROM {name}; DROP ROLE {name}", rest),
               (f"GRANT g1, g2 TO {name}", rest | {name: ({"g1", "g2"}, creates)}),
               (f"REVOKE {group} FROM {name}", rest | {name: (groups - {group}, creates)}),
               (f"GRANT CREATE ON DATABASE cairn TO {name}", rest | {name: (groups, True)})]
    if other not in roles:
        choices.append((f"ALTER ROLE {name} RENAME TO {other}", rest | {other: roles[name]}))
    return rng.choice(choices)


@test
def sessions_see_their_own_changes_of_roles_and_only_the_committed_ones_of_others():
    rng = random.Random(1)
    with Cluster(nodes=1) as cluster, cluster[1].connect() as first, cluster[1].connect() as second:
        first.run("CREATE ROLE g1; CREATE ROLE g2")
        committed = {}
        for _ in range(40):
            sql, other = rng.sample([first, second], 2)
            sql.run(f"BEGIN ISOLATION LEVEL {rng.choice(['READ COMMITTED', 'SERIALIZABLE'])}; SAVEPOINT s")
            roles = saved = committed
            for action in rng.choices(["change", "SAVEPOINT s", "ROLLBACK TO s", "look"], [6, 1, 1, 2], k=8):
                if action == "change":
                    statement, roles = change_roles(rng, roles)
                    sql.run(statement)
                elif action == "look":
                    equal(expected_roles(roles), sql.query(ROLES).rows)
                    equal(expected_roles(committed), other.query(ROLES).rows)
                else:
                    sql.run(action)
                    roles = saved = roles if action == "SAVEPOINT s" else saved
            if sql.query(rng.choice(["COMMIT", "COMMIT", "ROLLBACK"])).tag == "COMMIT":
                committed = roles
        cluster[1].kill()
        with cluster[1].start().await_serving().connect() as sql:
            equal(expected_roles(committed), sql.query(ROLES).rows)


@test
def a_role_with_many_memberships_has_exactly_their_privileges():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.run("CREATE ROLE chief;" + "".join(f"CREATE ROLE r{i};" for i in range(60)) +
                f"GRANT {', '.join(f'r{i}' for i in range(58, -1, -2))} TO chief; SET ROLE chief")
        members = sql.query("SELECT rolname FROM pg_roles WHERE pg_has_role(oid, 'USAGE') ORDER BY oid").rows
        equal(["chief", *(f"r{i}" for i in range(0, 60, 2))], [name for name, in members])


def random_arm(rng, shape):
    rest = rng.choice(["", "", " AND c > 0", " AND id % 2 = 0"])
    return shape.format(a=rng.randrange(40), b=rng.randrange(4), rest=rest)


@test
def a_long_or_and_a_long_case_answer_as_if_each_arm_were_tested():
    """A first arm without an equality keeps the evaluator from skipping any."""
    rng = random.Random(1)
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.run("CREATE TABLE t AS SELECT g AS id, nullif(g % 47, 5) AS a, nullif(g % 5, 4)::text::varchar AS b,"
                "nullif(g % 3, 2) AS c FROM generate_series(1, 1500) g")
        for shape in ("a = {a}{rest}", "{a}::int8 = a", "a = {a} AND b = '{b}'", "a = {a} AND b = '{b}'{rest}",
                      "b = '{b}' AND a + 0 = {a}", "a = $1{rest}"):
            for extra in [], ["a = NULL::int"], ["c = 1"]:
                arms = [random_arm(rng, shape) for _ in range(40)] + extra
                either = " OR ".join(f"({arm})" for arm in arms)
                whens = " ".join(f"WHEN {arm} THEN id || '/{i}'" for i, arm in enumerate(arms))
                values = [7] if "$1" in shape else []
                skipping, plain = (
                    sql.query(f"SELECT id, {first} {either}, CASE {first_when} {whens} ELSE b END "
                              "FROM t WHERE id % 7 <> 0 ORDER BY id", *values).rows
                    for first, first_when in [("", ""), ("id < 0 OR", "WHEN id < 0 THEN ''")])
                equal(plain, skipping, f"{shape} {extra}")
        whens = " ".join(f"WHEN {i} THEN 100 / (id - 50)" for i in range(1, 41))
        equal("40", sql.query(f"SELECT count(CASE id {whens} END) FROM t").value)
        fails("22012", lambda: sql.query(f"SELECT count(CASE id {whens} WHEN 50 THEN 1 / (id - 50) END) FROM t"))
