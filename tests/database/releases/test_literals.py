"""Definitions keep their values if they have a literal that release 0.11 accepted and that is now read otherwise."""
from cairntest.check import equal, fails
from releases import RELEASE_0_11, cairn, cluster_of, with_binaries

DEFINITIONS = """
    CREATE DOMAIN long interval CHECK (VALUE >= '1.02:03:04');
    CREATE FUNCTION plus(i interval DEFAULT '1.02:03:04') RETURNS interval IMMUTABLE RETURN i + '1.02:03:04';
    CREATE TABLE t (id int, i interval DEFAULT '1.02:03:04' CHECK (i <= '1.02:03:04'), fired bool);
    CREATE INDEX ON t (plus(i)) WHERE i = '1.02:03:04';
    CREATE FUNCTION fire() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.fired := true; RETURN NEW; END';
    CREATE TRIGGER fire BEFORE INSERT ON t FOR EACH ROW WHEN (NEW.i = '1.02:03:04') EXECUTE FUNCTION fire();
    CREATE VIEW v AS SELECT id, '{1.02:03:04}'::interval[] AS a, date '2024-Mar-04Z' FROM t WHERE i = '1.02:03:04';
    CREATE MATERIALIZED VIEW m AS SELECT id FROM t WHERE i = '1.02:03:04';
    INSERT INTO t VALUES (1)"""


@with_binaries
def definitions_of_release_0_11_keep_literals_that_are_now_refused():
    with cluster_of(RELEASE_0_11, 1) as cluster:
        node = cluster[1]
        with node.connect() as sql:
            sql.run(DEFINITIONS)
        node.stop()
        node.release = ""
        with node.start().await_serving().connect() as sql:
            equal([("01:04:16", "t", "02:08:32")],
                  sql.query("INSERT INTO t VALUES (2) RETURNING i::long, fired, plus()").rows)
            fails("23514", lambda: sql.query("INSERT INTO t VALUES (3, '01:04:17')"))
            sql.run("ALTER TABLE t RENAME i TO span; ALTER FUNCTION plus RENAME TO add; REFRESH MATERIALIZED VIEW m")
            equal([(number, "{01:04:16}", "2024-03-04") for number in "12"],
                  sql.query("SELECT * FROM v JOIN m USING (id) ORDER BY id").rows)
            equal([("t", "02:08:32")], sql.query("INSERT INTO t VALUES (3) RETURNING fired, add()").rows)
            sql.run("ALTER TABLE t ALTER id SET NOT NULL, ADD l long; REINDEX TABLE t")
            sql.run("SELECT * FROM information_schema.columns; TABLE pg_indexes; TABLE pg_views")
            equal([], sql.notices)
            for new in ("VIEW w AS SELECT interval '1.02:03:04'", "TABLE u (i interval DEFAULT '1.02:03:04')",
                        "TABLE u (i interval CHECK (i > '1.02:03:04'))", "INDEX ON t (id) WHERE span > '1.02:03:04'",
                        "DOMAIN d interval CHECK (VALUE > '1.02:03:04')", "DOMAIN d interval DEFAULT '1.02:03:04'",
                        "FUNCTION f() RETURNS interval RETURN (SELECT interval '1.02:03:04')",
                        "FUNCTION f(i interval DEFAULT '1.02:03:04') RETURNS int RETURN 1",
                        "TRIGGER g BEFORE INSERT ON t FOR EACH ROW WHEN (NEW.span = '1.02:03:04') "
                        "EXECUTE FUNCTION fire()"):
                fails("22007", lambda: sql.query(f"CREATE {new}"))
        cairn(cluster, 0, "check")


def create_laps(sql, name, date):
    sql.run(f"""CREATE TABLE {name} (d interval DEFAULT '2:03.0', e interval[] DEFAULT '{{2:03.0}}',
            g interval GENERATED ALWAYS AS ('2:03.0') STORED, h interval GENERATED ALWAYS AS (d + '2:03.0') STORED,
            CHECK (d = '2:03.0'), CHECK (d > '0' OR date '{date}' IS NULL));
        CREATE FUNCTION {name}(i interval DEFAULT '2:03.0') RETURNS interval RETURN i + '2:03.0';
        CREATE DOMAIN {name}_lap interval DEFAULT '2:03.0' CHECK (VALUE = '2:03.0');
        ALTER TABLE {name} ADD l {name}_lap;
        CREATE VIEW {name}_view AS SELECT interval '2:03.0'""")


def expect_laps(sql, name, once, twice):
    equal([(once, f"{{{once}}}", once, twice, once, twice, once)], sql.query(
        f"INSERT INTO {name} DEFAULT VALUES RETURNING *, {name}(), (TABLE {name}_view)").rows)


@with_binaries
def a_literal_that_is_now_read_differently_keeps_the_value_that_it_had_for_its_writer():
    with cluster_of(RELEASE_0_11, 1) as cluster:
        node = cluster[1]
        with node.connect() as sql:
            create_laps(sql, "before", "2024-03-04")
        for release in "", RELEASE_0_11:
            node.stop()
            node.release = release
            with node.start().await_serving().connect() as sql:
                if not release:
                    create_laps(sql, "after", "2024-03-04:08:05")
                expect_laps(sql, "before", "02:03:00", "04:06:00")
                expect_laps(sql, "after", "00:02:03", "00:04:06")
