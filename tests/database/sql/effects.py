#!/usr/bin/env tests/support/python
"""Puts a function with an effect in each place where an expression may stand, directly or behind wrappers.

A seed chooses the place, the effect, the wrappers, the role, and whether Cairn must retry the statement. The answer,
the notices, the tables and the session's state must be PostgreSQL's, and `cairn check` must find no damage."""
import random
import re

from answers import ask, contrast
from cairntest import pgwire
from cairntest.processes import CAIRN, run_program
from seeded import main

# The bodies of effect(x int). @gate is where a forced retry sets in.
EFFECTS = {
    "count": "UPDATE tally SET n = n + 1 RETURNING n INTO r; RAISE NOTICE 'call %', r; @gate RETURN x + r % 2",
    "read the table": "SELECT sum(v) INTO r FROM t; INSERT INTO trail VALUES (x, r); @gate RETURN x",
    "update the table": "IF x = 1 THEN UPDATE t SET v = v + 100 WHERE id = 3; END IF; @gate RETURN x",
    "delete from the table": "IF x = 1 THEN DELETE FROM t WHERE id = 3; END IF; @gate RETURN x",
    "setting": "r := coalesce(nullif(current_setting('app.n', true), ''), '0')::int + 1; "
               "PERFORM set_config('app.n', r::text, false); @gate RETURN x + r % 2",
    "new setting": "r := (current_setting('app.n', true) IS NULL)::int; "
                   "PERFORM set_config('app.n', 'on', true); @gate RETURN x + r",
    "role": "INSERT INTO trail VALUES (x, length(current_user)); SET ROLE bystander; @gate RETURN x",
    "sequence": "r := (currval('public.s') = 1)::int + 0 * nextval('public.s'); @gate RETURN x + r",
    "lock": "PERFORM pg_advisory_lock(7); @gate RETURN x",
    "raise": "@gate IF x = 2 THEN RAISE 'two'; END IF; RETURN x",
    "table privilege": "@gate RETURN x + (SELECT pin FROM vault)",
    "execute privilege": "@gate RETURN x + 1",
    "time zone": "@gate RETURN x + hour_of_quoted() + hour_of_return() + hour_of_default()",
}

# Each defines @name(x) to call @inner(x). A call of one that is not volatile may be left out or repeated in some plans.
PL = "CREATE FUNCTION @name(x int) RETURNS int LANGUAGE plpgsql"
VOLATILE_WRAPPERS = {
    "sql": "CREATE FUNCTION @name(x int) RETURNS int LANGUAGE sql AS 'SELECT @inner(x)'",
    "return": "CREATE FUNCTION @name(x int) RETURNS int RETURN @inner(x)",
    "default": "CREATE FUNCTION @name(x int, y int DEFAULT @inner(2)) RETURNS int LANGUAGE plpgsql "
               "AS 'BEGIN RETURN x + y - 2; END'",
    "definer": f"{PL} SECURITY DEFINER AS 'BEGIN RETURN @inner(x); END'",
    "set clause": f"{PL} SET search_path = public AS 'BEGIN RETURN @inner(x); END'",
    "handler": f"{PL} AS 'BEGIN RETURN @inner(x); EXCEPTION WHEN raise_exception THEN RETURN 0; END'",
    "execute": f"{PL} AS $$ BEGIN EXECUTE 'SELECT @inner($1)' INTO x USING x; RETURN x; END $$",
    "output": "CREATE FUNCTION @name(INOUT x int) LANGUAGE plpgsql AS 'BEGIN x := @inner(x); END'",
    "polymorphic": "CREATE FUNCTION @name(x anyelement) RETURNS anyelement LANGUAGE sql AS 'SELECT @inner(x)'",
    "procedure": "CREATE PROCEDURE @name_p(INOUT x int) LANGUAGE sql AS 'SELECT @inner(x)'; "
                 f"{PL} AS 'BEGIN CALL @name_p(x); RETURN x; END'",
}
STABLE_WRAPPERS = {
    "stable": f"{PL} STABLE AS 'BEGIN RETURN @inner(x); END'",
    "immutable": f"{PL} IMMUTABLE AS 'BEGIN RETURN @inner(x); END'",
    "built-in name": "CREATE FUNCTION lower(x int) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN @inner(x); END'; "
                     f"{PL} IMMUTABLE AS 'BEGIN RETURN lower(x); END'",
}


def trigger(when, body):
    return (f"CREATE FUNCTION fire() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN {body}; END'; "
            f"CREATE TRIGGER fire {when} ON t FOR EACH ROW EXECUTE FUNCTION fire()")


INSERT = "INSERT INTO t (id, v) VALUES (5, 50), (6, 60), (7, 70)"
UPDATE = "UPDATE t SET v = v + 1"
CHECK = "ALTER TABLE t ADD CHECK (@f(id) >= 0) NOT VALID"
DOMAIN = "CREATE DOMAIN small int CHECK (VALUE >= 0 AND VALUE < 1000)"
GENERATED = "TRUNCATE t; ALTER TABLE t ADD g int GENERATED ALWAYS AS (@f(id) + 0 * v) STORED"
ROWS = ("CREATE FUNCTION pair(x int) RETURNS SETOF int LANGUAGE plpgsql "
        "AS 'BEGIN RETURN NEXT @f(x); RETURN QUERY SELECT @f(x + 1); END'")
# Definitions, then statements, around @f. In these places the number of calls does not depend on the volatility.
ROW_PLACES = [
    ("", "SELECT id, @f(id), @f(id + 1) FROM t"),
    ("", "SELECT CASE @f(id) WHEN 1 THEN 'a' WHEN 2 THEN 'b' END, nullif(@f(id), 2) FROM t"),
    ("", "SELECT coalesce(nullif(id, 2), @f(id)), greatest(@f(id), 2), (ARRAY[7, 8, 9])[@f(id)] FROM t"),
    ("", "SELECT sum(@f(id)) FROM t"),
    ("", "SELECT count(*) FILTER (WHERE @f(id) > 1) FROM t"),
    ("", "SELECT @f(id) % 2, count(*) FROM t GROUP BY 1"),
    ("", "SELECT id FROM t WHERE @f(id) > 1"),
    ("", "SELECT array_agg(id) FROM (SELECT id FROM t ORDER BY -@f(id), id) q"),
    ("", "SELECT id, y FROM t, @f(id) y"),
    ("CREATE VIEW w AS SELECT id, @f(id) y FROM t; GRANT SELECT ON w TO PUBLIC", "SELECT * FROM w"),
    ("", "DECLARE c CURSOR FOR SELECT @f(id) FROM t; FETCH 1 FROM c; UPDATE t SET v = 0; FETCH 2 FROM c"),
    ("", "INSERT INTO t SELECT id + 10, @f(id) FROM t"),
    ("", f"{INSERT} RETURNING @f(id - 4)"),
    ("", "UPDATE t SET v = @f(id)"),
    ("", f"{UPDATE} WHERE @f(id) > 0"),
    ("", f"{UPDATE} RETURNING @f(id)"),
    ("", "DELETE FROM t WHERE @f(id) > 0"),
    ("", "DELETE FROM t RETURNING @f(id)"),
    ("", "INSERT INTO t VALUES (1, 0), (3, 0), (5, 0) ON CONFLICT (id) DO UPDATE SET v = t.v + @f(t.id)"),
    ("", "INSERT INTO t VALUES (1, 0), (3, 0) ON CONFLICT (id) DO UPDATE SET v = t.v + 1 WHERE @f(t.id) > 0"),
    ("", "WITH u AS (UPDATE t SET v = @f(id) RETURNING v) SELECT * FROM u"),
    ("", "CREATE TABLE made AS SELECT id, @f(id) y FROM t; SELECT * FROM made"),
    (DOMAIN, "SELECT @f(id)::small FROM t"),
    (f"{DOMAIN}; ALTER TABLE t ADD d small", "UPDATE t SET d = @f(id)"),
    (CHECK, INSERT),
    (CHECK, UPDATE),
    (CHECK, "INSERT INTO t VALUES (1, 0), (3, 0) ON CONFLICT (id) DO UPDATE SET v = t.v + 1"),
    (trigger("BEFORE INSERT", "NEW.v := @f(NEW.id - 4); RETURN NEW"), INSERT),
    (trigger("BEFORE UPDATE", "NEW.v := NEW.v + @f(NEW.id); RETURN NEW"), UPDATE),
    (trigger("BEFORE DELETE", "IF @f(OLD.id) = 2 THEN RETURN NULL; END IF; RETURN OLD"), "DELETE FROM t"),
    (trigger("AFTER UPDATE", "PERFORM @f(NEW.id); RETURN NULL"), UPDATE),
    ("", "DO 'DECLARE r record; BEGIN FOR r IN SELECT id FROM t LOOP PERFORM @f(r.id); END LOOP; END'"),
    (ROWS, "SELECT id, pair(id) FROM t"),
    (ROWS, "SELECT id, y FROM t, pair(id) y"),
    (ROWS, "SELECT id, y FROM u, pair(1) y"),
    (ROWS, "SELECT pair(id), count(*) FROM t GROUP BY 1"),
    (ROWS, "UPDATE t SET v = (SELECT sum(y) FROM pair(id) y)"),
    ("CREATE FUNCTION changed() RETURNS SETOF t LANGUAGE sql AS 'UPDATE t SET v = @f(id) RETURNING *'",
     "SELECT * FROM changed()"),
    ("CREATE PROCEDURE work(INOUT x int) LANGUAGE sql AS 'SELECT x + sum(@f(id)) FROM t'", "CALL work(1)"),
]
VOLATILE_PLACES = [
    ("", "SELECT @f(1), @f(1)"),
    ("CREATE PROCEDURE put(x int) LANGUAGE sql AS 'INSERT INTO t VALUES (9, x)'", "CALL put(@f(1))"),
    ("CREATE DOMAIN filled int DEFAULT @f(1) CHECK (VALUE >= 0); ALTER TABLE t ALTER w TYPE filled", INSERT),
    ("", "SELECT id FROM t ORDER BY id LIMIT @f(2)"),
    ("", "SELECT id FROM t ORDER BY -id LIMIT 2 OFFSET @f(2)"),
    ("", "SELECT id FROM t ORDER BY id LIMIT @f(2) FOR UPDATE"),
    ("", "SELECT @f(id) FROM t ORDER BY id LIMIT 2"),
    ("", "SELECT id FROM t WHERE (@f(id), v) < (3, 25)"),
    ("", "SELECT (id, @f(id), @f(2)) >= (@f(2), 2, 0) FROM t"),
    ("", "SELECT (@f(id), v) IN ((2, 20), (3, 20), (4, 40)) FROM t"),
    ("", "SELECT @f(id) IN (1, 3), @f(id) = ANY (ARRAY[2, 4]), @f(id) IS DISTINCT FROM 2 FROM t"),
    ("", "SELECT (@f(id), @f(id)) IN (SELECT g, g FROM generate_series(1, 5) g) FROM t"),
    ("", "SELECT id, (SELECT @f(id)), (SELECT @f(2)) FROM t"),
    ("", "SELECT id FROM t WHERE EXISTS (SELECT FROM tally WHERE @f(id) > 1)"),
    ("", "SELECT y, y FROM (SELECT @f(id) y FROM t) q WHERE y > 1"),
    ("", "WITH q AS (SELECT @f(id) y FROM t) SELECT a.y, b.y FROM q a, q b"),
    ("", "SELECT id, y FROM t, LATERAL (SELECT @f(id) y) q"),
    ("", "SELECT id FROM t GROUP BY id HAVING @f(2) > 0 AND count(*) > 0 ORDER BY id"),
    ("", "SELECT sum(id) OVER (ORDER BY id ROWS @f(1) PRECEDING) FROM t"),
    ("", "SELECT @f(1) UNION ALL SELECT @f(2)"),
    ("", "SELECT * FROM generate_series(@f(1), 3)"),
    ("", "VALUES (@f(1)), (@f(2)), (@f(3))"),
    ("", "INSERT INTO t VALUES (5, @f(1)), (6, @f(2)), (7, @f(3))"),
    ("", "UPDATE t SET (v, w) = (SELECT y, y FROM @f(id) y)"),
    ("", "UPDATE t SET (v, w) = (SELECT y, y FROM @f(2) y)"),
    ("", "INSERT INTO t VALUES (1, 0), (2, 0) ON CONFLICT (id) DO UPDATE SET (v, w) = (SELECT y, y FROM @f(t.id) y)"),
    ("", "PREPARE p(int) AS SELECT $1 + id FROM u; EXECUTE p(@f(1))"),
    ("", "DECLARE c CURSOR FOR SELECT @f(id) FROM t; CLOSE c"),
    ("ALTER TABLE t ALTER w SET DEFAULT @f(2)", INSERT),
    ("ALTER TABLE t ALTER w SET DEFAULT @f(1)", "UPDATE t SET w = DEFAULT WHERE id < 3"),
]
# These change the table `u`, because PostgreSQL's functions see a table that is being altered in an unspecified state.
SCHEMA_PLACES = [
    ("", "ALTER TABLE u ADD x int DEFAULT @f(2); TABLE u"),
    ("", "ALTER TABLE u ADD CHECK (@f(id) >= 0)"),
    ("", "ALTER TABLE u ALTER id TYPE bigint USING @f(id); TABLE u"),
]
IMMUTABLE_PLACES = [
    (GENERATED, f"INSERT INTO t (id, v) VALUES (1, 10), (2, 20), (3, 30); {UPDATE}"),
    ("", "ALTER TABLE u ADD x int GENERATED ALWAYS AS (@f(id)) STORED; TABLE u"),
]
PLACES = ROW_PLACES + VOLATILE_PLACES + SCHEMA_PLACES + IMMUTABLE_PLACES

ROLES = "CREATE ROLE keeper; CREATE ROLE guest; CREATE ROLE bystander"
HOUR = "extract(hour FROM timestamptz '2024-01-01 01:00' AT TIME ZONE 'UTC')::int % 2"
SCHEMA = """
    DROP SCHEMA IF EXISTS public, decoy CASCADE; CREATE SCHEMA public; CREATE SCHEMA decoy;
    GRANT ALL ON SCHEMA public, decoy TO PUBLIC; SET ROLE keeper;
    CREATE TABLE t (id int PRIMARY KEY, v int, w int); CREATE INDEX ON t (v); CREATE TABLE u (id int);
    CREATE TABLE tally (n int); CREATE TABLE trail (x int, seen int); CREATE TABLE gate (n int); CREATE SEQUENCE s;
    CREATE SEQUENCE attempts; GRANT ALL ON t, u, tally, trail, gate, s, attempts TO PUBLIC;
    CREATE TABLE vault (pin int); INSERT INTO vault VALUES (1); INSERT INTO tally VALUES (0);
    INSERT INTO gate VALUES (0); INSERT INTO t VALUES (1, 10), (2, 20), (3, 30), (4, 40);
    INSERT INTO u VALUES (1), (2), (3);
    CREATE FUNCTION decoy.effect(x int) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN x + 3; END'"""
HOURS = f"""
    CREATE FUNCTION hour_of_quoted() RETURNS int LANGUAGE sql AS $$ SELECT {HOUR} $$; SELECT hour_of_quoted();
    CREATE FUNCTION hour_of_return() RETURNS int RETURN {HOUR};
    CREATE FUNCTION hour_of_default(h int DEFAULT {HOUR}) RETURNS int RETURN h"""
GATE = "PERFORM nextval('public.attempts'); UPDATE public.gate SET n = n + 1;"
STATE = ["SELECT current_user::text, current_setting('app.n', true), pg_advisory_unlock(7), pg_advisory_unlock(7)",
         "RESET ROLE", "SELECT n FROM gate", "TABLE t", "SELECT v FROM t WHERE v > -1", "TABLE tally", "TABLE trail"]


class Case:
    def __init__(self, seed):
        rng = random.Random(seed)
        place = PLACES[seed % len(PLACES)]
        self.effect, self.role = rng.choice(list(EFFECTS)), rng.choice(["keeper", "guest"])
        wrappers = {**VOLATILE_WRAPPERS, **STABLE_WRAPPERS}
        self.wrappers = rng.sample(list(wrappers), rng.choice([0, 1, 1, 2]))
        if place in IMMUTABLE_PLACES:
            inner = [wrapper for wrapper in self.wrappers[:1] if wrapper in VOLATILE_WRAPPERS]
            self.wrappers = [*inner, rng.choice(["immutable", "built-in name"])]
        elif place not in ROW_PLACES and self.wrappers and self.wrappers[-1] in STABLE_WRAPPERS:
            self.wrappers.append("handler" if "handler" not in self.wrappers else "execute")
        # PostgreSQL folds an immutable call in a default. Cairn's tables cannot call a function through one.
        if "default" in self.wrappers and (set(self.wrappers) & set(STABLE_WRAPPERS) or "CHECK" in str(place)):
            self.wrappers.remove("default")
        self.statements = place[1].split("; ") if not place[1].startswith("DO") else [place[1]]
        # A later statement is retried at READ COMMITTED, unless it changes the schema or moves a cursor.
        moves_cursor, changes_schema = place[1].startswith("DECLARE"), re.match("ALTER|CREATE", place[1])
        self.in_block = bool(moves_cursor or place in SCHEMA_PLACES + IMMUTABLE_PLACES or rng.random() < 0.3)
        self.retry = not moves_cursor and not (changes_schema and self.in_block) and rng.random() < 0.5
        self.settings = rng.choice(["SET search_path = decoy, public", *["SET TIME ZONE 'Asia/Tokyo'"] * 3])
        body = EFFECTS[self.effect].replace("@gate", GATE if self.retry else "")
        self.definitions = [HOURS] if self.effect == "time zone" else []
        self.definitions.append(f"{PL.replace('@name', 'effect')} AS $f$ DECLARE r int; BEGIN {body}; END $f$")
        name = "effect"
        for number, wrapper in enumerate(self.wrappers):
            self.definitions.append(wrappers[wrapper].replace("@inner", name).replace("@name", f"wrap{number}"))
            name = f"wrap{number}"
        self.definitions += [place[0].replace("@f", name)] * bool(place[0])
        if self.effect == "execute privilege":
            self.definitions.append(f"REVOKE EXECUTE ON FUNCTION {rng.choice(['effect', name])} FROM PUBLIC")
        self.statements = [statement.replace("@f", f"public.{name}") for statement in self.statements]

    def __str__(self):
        how = f"{self.effect}, through {self.wrappers}, as {self.role}, retry: {self.retry}, block: {self.in_block}"
        return "\n  ".join([f"  {how}", *self.definitions, self.settings, *self.statements])

    def play(self, port, other_port):
        """The answers. A schema change through `other_port` outdates what the session's node knows of `gate`."""
        with pgwire.Connection(port, timeout_s=120) as session:
            session.run("; ".join([SCHEMA, *self.definitions, "RESET ROLE", f"ALTER TABLE u OWNER TO {self.role}"]))
            session.run(f"SELECT nextval('s') FROM gate; SET ROLE {self.role}; {self.settings}")
            if self.retry:
                with pgwire.Connection(other_port, timeout_s=120) as other:
                    other.run("ALTER TABLE gate ADD changed int")
            session.notices.clear()
            if self.in_block:
                session.run("BEGIN ISOLATION LEVEL READ COMMITTED; SELECT 1")
            answers = [ask(session, statement) for statement in self.statements + ["COMMIT"] * self.in_block]
            answers.append([notice["M"] for notice in session.notices])
            answers += [ask(session, statement) for statement in STATE]
            session.run("SELECT pg_advisory_unlock_all()")
            wasted = "SELECT is_called AND last_value > (SELECT n FROM gate) FROM attempts"
            succeeded = not any(isinstance(answer, str) for answer in answers)
            return answers, succeeded and session.query(wasted).value == "t"


class Effects:
    def __init__(self, ports, postgres, counts):
        self.ports, self.postgres, self.counts = ports, postgres, counts
        for port in filter(None, [ports[0], postgres]):
            with pgwire.Connection(port) as session:
                session.run(ROLES)

    def answers(self, seed):
        answers, retried = Case(seed).play(*self.ports[:2])
        self.counts["seen to be retried"] += retried
        code, report = run_program([CAIRN, "check", f"--port={self.ports[0]}"], 120)
        return answers + [report if code else "intact"]

    def difference(self, seed):
        case = Case(seed)
        theirs = case.play(self.postgres, self.postgres)[0] + ["intact"]
        lines = [contrast(ours, right) for ours, right in zip(self.answers(seed), theirs) if ours != right]
        return "\n".join([str(case), *lines]) if lines else None


main(Effects, sample=range(0, 200, 13), nodes=2)
