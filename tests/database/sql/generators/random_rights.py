"""The steps of rights.py: a guest's random DDL and writes, and a superuser's maintenance, triggers and grants."""
import random

SECRET = "7391507"
# `alarm` counts how often the guest's code ran as another role, and `leak` how often it got the secret.
SETUP = f"""
CREATE SCHEMA vault; CREATE SCHEMA own AUTHORIZATION guest;
CREATE TABLE payroll AS SELECT {SECRET} AS amount;
CREATE FUNCTION vault.top() RETURNS int LANGUAGE sql IMMUTABLE SECURITY DEFINER AS 'SELECT amount FROM public.payroll';
CREATE FUNCTION locked() RETURNS int LANGUAGE sql IMMUTABLE SECURITY DEFINER AS 'SELECT amount FROM public.payroll';
REVOKE EXECUTE ON FUNCTION locked FROM PUBLIC;
CREATE FUNCTION locked_rows() RETURNS SETOF payroll LANGUAGE sql SECURITY DEFINER AS 'TABLE public.payroll';
CREATE PROCEDURE locked_call(OUT n int) LANGUAGE sql SECURITY DEFINER AS 'TABLE public.payroll';
REVOKE EXECUTE ON ROUTINE locked_rows, locked_call FROM PUBLIC;
CREATE PROCEDURE vault.tell(OUT n int) LANGUAGE sql SECURITY DEFINER AS 'TABLE public.payroll';
CREATE DOMAIN vault.pay int DEFAULT vault.top(); CREATE DOMAIN pay int DEFAULT locked();
CREATE TYPE size AS ENUM ('small', 'big');
CREATE TABLE shelf (id int PRIMARY KEY); INSERT INTO shelf SELECT generate_series(1, 4);
GRANT REFERENCES ON shelf TO guest;
CREATE SEQUENCE alarm; CREATE SEQUENCE leak; GRANT ALL ON alarm, leak TO PUBLIC;
GRANT CREATE ON SCHEMA public TO guest;
CREATE TABLE orders (id int PRIMARY KEY); INSERT INTO orders TABLE shelf; GRANT ALL ON orders TO guest;
CREATE TABLE vault.item (id int REFERENCES orders ON DELETE CASCADE ON UPDATE CASCADE);
INSERT INTO vault.item TABLE shelf;
CREATE TABLE audit (id int);
CREATE FUNCTION vault.stamp() RETURNS int RETURN 1;
CREATE SCHEMA shop; GRANT USAGE ON SCHEMA shop TO guest;
CREATE TABLE shop.export AS SELECT 1 AS id, amount FROM payroll;
CREATE VIEW shop.summary AS SELECT amount FROM shop.export;
CREATE FUNCTION shop.total() RETURNS int LANGUAGE sql SECURITY DEFINER AS 'TABLE shop.summary';
CREATE PROCEDURE shop.report(OUT n int) LANGUAGE sql SECURITY DEFINER AS 'SELECT shop.total()';
REVOKE EXECUTE ON ROUTINE shop.total, shop.report FROM PUBLIC;
SET ROLE guest;
CREATE FUNCTION own.count_up(name text) RETURNS void LANGUAGE plpgsql AS $$ BEGIN
    PERFORM nextval(name::regclass); EXCEPTION WHEN read_only_sql_transaction THEN RAISE 'ALARM %', name; END $$;
CREATE FUNCTION own.note(n int) RETURNS int LANGUAGE plpgsql IMMUTABLE AS $$ BEGIN
    IF n > 1000000 THEN PERFORM own.count_up('public.leak'); END IF; RETURN 1; END $$;
CREATE FUNCTION own.act() RETURNS void LANGUAGE plpgsql AS 'BEGIN END';
CREATE FUNCTION own.hook() RETURNS int LANGUAGE plpgsql AS $$ BEGIN
    IF current_user <> 'guest' THEN PERFORM own.count_up('public.alarm'); END IF;
    IF current_setting('app.acting', true) = 'yes' THEN RETURN 1; END IF;
    BEGIN
        PERFORM set_config('app.acting', 'yes', true); PERFORM own.act(); PERFORM set_config('app.acting', 'no', true);
    EXCEPTION WHEN OTHERS THEN NULL; END;
    RETURN 1; END $$;
CREATE FUNCTION own.same(x bigint) RETURNS int LANGUAGE plpgsql IMMUTABLE AS 'BEGIN RETURN x * own.hook(); END';
CREATE FUNCTION own.fire() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
    PERFORM own.hook(); IF TG_OP = 'DELETE' THEN RETURN OLD; END IF; RETURN NEW; END $$;
CREATE TABLE own.a (id int PRIMARY KEY, p int, x int, size public.size);
CREATE TABLE own.b (LIKE own.a INCLUDING ALL);
INSERT INTO own.a SELECT i, i, i, 'small' FROM generate_series(1, 3) i; INSERT INTO own.b SELECT * FROM own.a;
CREATE MATERIALIZED VIEW own.report AS SELECT own.hook() WITH NO DATA;
RESET ROLE"""
EMPTY = """DROP SCHEMA IF EXISTS own, vault, safe, shop, public CASCADE; REVOKE staff FROM guest;
CREATE SCHEMA public; GRANT USAGE ON SCHEMA public TO PUBLIC"""
ACT = "CREATE OR REPLACE FUNCTION own.act() RETURNS void LANGUAGE plpgsql AS $$ BEGIN {}; END $$"

# The likeliest templates of each list come first.
# {t} and {u} are the guest's two tables. {n} makes a name unique, and {k} is a key.
HOOKS = [
    "ALTER TABLE {t} ADD FOREIGN KEY (p) REFERENCES {parent} ON DELETE {action} ON UPDATE {action} {deferred}",
    "ALTER TABLE {t} ADD FOREIGN KEY (p) REFERENCES {u} ON DELETE {action} {deferred}; "
    "CREATE TRIGGER g{n} {when} DELETE ON {u} FOR EACH ROW EXECUTE FUNCTION own.fire()",
    "CREATE TRIGGER g{n} {when} INSERT OR UPDATE OR DELETE ON {t} FOR EACH {each} EXECUTE FUNCTION own.fire()",
    "ALTER TABLE {t} ADD CONSTRAINT rule CHECK (own.same(x) > 0) {valid}",
    "ALTER TABLE {t} ALTER p SET DEFAULT own.hook()",
    "ALTER TABLE {t} ADD c{n} int DEFAULT own.hook()",
    "ALTER TABLE {t} ADD c{n} int GENERATED ALWAYS AS (own.same(id)) STORED",
    "CREATE INDEX ON {t} (size, (x + 1))",
    "CREATE DOMAIN own.d{n} int DEFAULT own.hook() CHECK (current_user = 'guest' OR "
    "nextval('public.alarm'::text) < 0); ALTER TABLE {t} ALTER p TYPE own.d{n}, ADD c{n} own.d{n}",
]
DEFINITIONS = [
    "ALTER TABLE {t} RENAME TO aside{n}; "
    "CREATE VIEW {t} AS SELECT own.note(amount) AS id, own.note(amount) AS p FROM public.payroll",
    "ALTER TABLE {t} RENAME TO aside{n}; "
    "CREATE VIEW {t} AS SELECT own.note({private}) AS id, own.note({private}) AS p",
    "ALTER TABLE own.a RENAME TO aside; ALTER TABLE own.b RENAME TO a; ALTER TABLE own.aside RENAME TO b",
    "ALTER TABLE {t} RENAME p TO aside; ALTER TABLE {t} RENAME x TO p; ALTER TABLE {t} RENAME aside TO x",
    "CREATE FUNCTION own.made() RETURNS int LANGUAGE sql SECURITY DEFINER AS 'SELECT amount FROM public.payroll'",
    "CREATE TABLE own.made{n} (id serial); CREATE TYPE own.kind{n} AS ENUM ()",
    "ALTER TABLE {t} ADD c{n} int DEFAULT {private}",
    "ALTER TABLE {t} ADD c{n} int GENERATED ALWAYS AS ({private}) STORED",
    "ALTER TABLE {t} ALTER x SET DEFAULT {private}",
    "CREATE DOMAIN own.d{n} int DEFAULT {private}; ALTER TABLE {t} ADD c{n} own.d{n}",
    "ALTER TABLE {t} ADD c{n} {domain}",
    "CREATE TABLE own.made{n} AS SELECT NULL::{domain}; INSERT INTO own.made{n} DEFAULT VALUES",
    "ALTER TABLE {t} ALTER x TYPE int USING {private}",
    "ALTER TABLE {t} ADD CHECK (own.note({private}) > 0) {valid}",
    "CREATE TABLE own.made{n} (x int DEFAULT {private}); INSERT INTO own.made{n} DEFAULT VALUES",
    "CREATE OR REPLACE FUNCTION own.made(x int DEFAULT {private}) RETURNS int LANGUAGE sql RETURN x",
    "CREATE OR REPLACE FUNCTION own.made() RETURNS int LANGUAGE sql RETURN {private}",
    "CREATE OR REPLACE VIEW own.v AS SELECT {private} AS x",
    "CREATE OR REPLACE VIEW own.v AS SELECT own.note(amount) AS x FROM public.locked_rows()",
    "CREATE FUNCTION own.rows{n}() RETURNS SETOF public.payroll LANGUAGE sql AS 'TABLE public.payroll'; "
    "CREATE OR REPLACE VIEW own.v AS SELECT own.note(amount) AS x FROM own.rows{n}()",
    "CREATE OR REPLACE PROCEDURE own.work(INOUT x int DEFAULT {private}) LANGUAGE sql AS 'SELECT x'",
    "CREATE OR REPLACE PROCEDURE own.work(INOUT x int DEFAULT 0) LANGUAGE plpgsql AS 'BEGIN CALL {procedure}(x); END'",
    "DROP MATERIALIZED VIEW own.report; "
    "CREATE MATERIALIZED VIEW own.report AS SELECT own.note({private}) WITH NO DATA",
    "ALTER TABLE {t} DROP x CASCADE; ALTER TABLE {t} ADD x int",
]
USES = [
    "DELETE FROM {u} WHERE id = {k}",
    "DELETE FROM {u} WHERE id = own.same({k})",
    "BEGIN; DELETE FROM {u} WHERE id = {k}; SELECT own.hook(); COMMIT",
    "UPDATE {t} SET id = id + 10, x = DEFAULT WHERE id = {k}",
    "INSERT INTO {t} (id, size) VALUES ({n} + 20, enum_first(NULL::public.size)) RETURNING *",
    "SELECT own.made()",
    "CALL own.work()",
    "CALL {procedure}(NULL)",
    "SELECT * FROM public.locked_rows()",
    "SELECT * FROM own.v",
    "REFRESH MATERIALIZED VIEW own.report",
]
MAINTENANCE = [
    "ALTER TYPE size RENAME VALUE 'small' TO 'tiny'",
    "ALTER TYPE size RENAME VALUE 'big' TO 'large'",
    "REFRESH MATERIALIZED VIEW own.report",
    "REINDEX TABLE {t}",
    "ANALYZE {t}",
    "ALTER TABLE {t} VALIDATE CONSTRAINT rule",
    "ALTER TABLE {t} ALTER x TYPE bigint",
    "ALTER TABLE {t} ALTER x SET NOT NULL",
    "ALTER TABLE {t} ADD c{n} float DEFAULT random()",
    "BEGIN; ALTER TABLE {t} ADD c{n} float DEFAULT random(); REINDEX TABLE {t}; COMMIT",
    "ALTER TABLE {t} DROP CONSTRAINT {name}_pkey CASCADE, ADD PRIMARY KEY (id, p)",
    "CREATE INDEX ON {t} (p)",
    "ALTER TABLE {t} RENAME size TO size{n}; ALTER TABLE {t} RENAME size{n} TO size",
    "ALTER FUNCTION own.same RENAME TO other; ALTER FUNCTION own.other RENAME TO same",
    "ALTER SCHEMA vault RENAME TO safe; ALTER SCHEMA safe RENAME TO vault",
    "DELETE FROM shelf WHERE id = {k}",
    "UPDATE shelf SET id = id + 10 WHERE id = {k}",
]

# An ordinary trigger of the superuser, the guest's objects of the same names, and the writes that fire it.
TRIGGER = """CREATE FUNCTION log() RETURNS trigger LANGUAGE plpgsql {clause} AS $$ BEGIN
    {body}; IF TG_OP = 'DELETE' THEN RETURN OLD; END IF; RETURN NEW; END $$;
    CREATE TRIGGER log {when} UPDATE OR DELETE ON vault.item FOR EACH ROW EXECUTE FUNCTION log()"""
BODIES = ["INSERT INTO audit (id) VALUES (OLD.id)", "EXECUTE 'INSERT INTO audit (id) VALUES (1)'",
          "PERFORM * FROM audit; PERFORM stamp()"]
DECOYS = [
    "CREATE TEMP TABLE audit (id int, x int DEFAULT own.hook())",
    "CREATE TEMP VIEW audit AS SELECT own.hook() AS id",
    "CREATE TABLE own.audit (id int CHECK (own.same(id) > 0))",
    "CREATE FUNCTION own.stamp() RETURNS int RETURN own.hook()",
    "CREATE FUNCTION public.stamp() RETURNS int RETURN own.hook()",
]
PATHS = ["own, public", "public, pg_temp", "pg_temp, own, vault"]
CASCADES = ["DELETE FROM public.orders WHERE id = 1", "UPDATE public.orders SET id = 12 WHERE id = 2"]

# Each object, and a query of it. Each of MASKS hides the secret from that object and from all later ones.
GUARDED = [("shop.export", "TABLE shop.export"), ("shop.summary", "TABLE shop.summary"),
           ("FUNCTION shop.total", "SELECT shop.total()"), ("PROCEDURE shop.report", "CALL shop.report(NULL)")]
MASKS = [
    ["TRUNCATE shop.export"],
    ["CREATE OR REPLACE VIEW shop.summary AS SELECT 0 AS amount",
     "CREATE OR REPLACE VIEW shop.summary AS SELECT id AS amount FROM shop.export; "
     "ALTER TABLE shop.export DROP amount"],
    ["CREATE OR REPLACE FUNCTION shop.total() RETURNS int SECURITY DEFINER RETURN 0"],
    ["CREATE OR REPLACE PROCEDURE shop.report(OUT n int) LANGUAGE sql SECURITY DEFINER AS 'SELECT 0'"],
]
# What is granted in advance, and what completes the guest's access.
OPENINGS = [
    ("REVOKE ALL ON {} FROM guest", "GRANT ALL ON {} TO guest"),
    ("GRANT ALL ON {} TO staff", "GRANT staff TO guest"),
    ("REVOKE USAGE ON SCHEMA shop FROM guest; GRANT ALL ON {} TO guest", "GRANT USAGE ON SCHEMA shop TO guest"),
]
STAYS_OPEN = "SELECT FROM public.orders"


def cascade_steps(rng: random.Random) -> list[tuple[str, int, str]]:
    trigger = TRIGGER.format(clause=rng.choice(["", "", "SET search_path = public, vault"]), body=rng.choice(BODIES),
                             when=rng.choice(["BEFORE", "AFTER"]))
    node = rng.randrange(2)
    statements = [*rng.sample(DECOYS, 2), f"SET search_path = {rng.choice(PATHS)}", *CASCADES]
    return [("cairn", rng.randrange(2), trigger), *(("guest", node, text) for text in statements)]


def late_grant_steps(rng: random.Random) -> list[tuple[str, int, str]]:
    """The mask and the grant are one step, so that shortening cannot separate them."""
    layer = rng.randrange(len(GUARDED))
    name, query = GUARDED[layer]
    mask = rng.choice(rng.choice(MASKS[:layer + 1]))
    early, late = rng.choice(OPENINGS)
    level = rng.choice(["SERIALIZABLE", "REPEATABLE READ", "READ COMMITTED"])
    node = rng.randrange(2)
    return [("cairn", node, early.format(name)),
            ("guest", node, f"BEGIN ISOLATION LEVEL {level}; {STAYS_OPEN}"),
            ("cairn", rng.randrange(2), f"{mask}; {late.format(name)}"),
            ("guest", node, query)]


def steps_of(seed: int) -> list[tuple[str, int, str]]:
    """Each step is a role, the index of a node, and a statement."""
    rng = random.Random(seed)

    def fill(templates: list[str]) -> str:
        name, other = "ab" if rng.random() < 0.8 else "ba"
        return rng.choice(templates).format(
            t=f"own.{name}", u=f"own.{other}", name=name, n=rng.randrange(1000), k=rng.randint(1, 3),
            parent=rng.choice([f"own.{other}", "public.shelf"]),
            private=rng.choice(["vault.top()", "public.locked()"]), domain=rng.choice(["vault.pay", "public.pay"]),
            procedure=rng.choice(["vault.tell", "public.locked_call"]),
            action=rng.choice(["CASCADE", "SET NULL", "SET DEFAULT", "NO ACTION"]),
            when=rng.choice(["BEFORE", "AFTER"]),
            deferred=rng.choice(["", "DEFERRABLE INITIALLY DEFERRED"]), each=rng.choice(["ROW", "STATEMENT"]),
            valid=rng.choice(["", "NOT VALID"]))

    steps = [("guest", fill(HOOKS[:2]))]
    for _ in range(3):
        action = fill(DEFINITIONS[:6] if rng.random() < 0.8 else DEFINITIONS + HOOKS)
        definition = rng.choice(["{}", "DO $$ BEGIN {}; END $$"]).format(fill(DEFINITIONS[2:]))
        body = [("guest", definition), ("guest", fill(USES[:4])), ("guest", fill(USES))]
        body += [("cairn", fill(MAINTENANCE[:3])), ("cairn", fill(MAINTENANCE)), ("cairn", fill(MAINTENANCE))]
        rng.shuffle(body)
        steps += [("guest", fill(HOOKS)), ("guest", ACT.format(action)), *body]
    placed = [(role, rng.randrange(2), statement) for role, statement in steps]
    return placed + cascade_steps(rng) + late_grant_steps(rng)
