"""Adds functions, DO blocks and row triggers to random_migrations.py. The triggers touch only the column id, which
every table has, and record what they see in a table that the other steps leave alone."""
from generators.random_migrations import Migrations

BODIES = [
    "RETURN coalesce(new, old)",
    "IF tg_op <> 'DELETE' AND new.id % 3 = 0 THEN RETURN NULL; END IF; RETURN coalesce(new, old)",
    "IF tg_op = 'INSERT' THEN new.id := new.id + 1; END IF; RETURN coalesce(new, old)",
    "INSERT INTO trail VALUES (tg_table_name, tg_when || tg_op, old.id, new.id); RETURN coalesce(new, old)",
    "INSERT INTO trail VALUES (tg_table_name, tg_name, old.id, 1 / (new.id % 2)); RETURN coalesce(new, old); "
    "EXCEPTION WHEN division_by_zero THEN RETURN coalesce(new, old)",
    "IF new.id = 5 THEN RAISE check_violation; END IF; RETURN coalesce(new, old)",
]
EVENTS = ["INSERT", "UPDATE", "DELETE", "UPDATE OF id", "INSERT OR UPDATE OR DELETE"]


class Routines(Migrations):
    def function(self, name):
        return (f"CREATE OR REPLACE FUNCTION {name}() RETURNS trigger LANGUAGE plpgsql "
                f"AS $$ BEGIN {self.pick(BODIES)}; END $$")

    def routine(self, table):
        function, trigger, events = self.pick(["f", "g"]), self.pick(["x", "y"]), self.pick(EVENTS)
        condition = " WHEN (new.id > 2)" * ("DELETE" not in events and self.chance(0.3))
        insert = self.insert(table).split(" RETURNING")[0]
        guarded = f"DO $do$ BEGIN {insert}; EXCEPTION WHEN OTHERS THEN NULL; END $do$"
        return self.pick([
            *[f"CREATE OR REPLACE TRIGGER {trigger} {self.pick(['BEFORE', 'AFTER'])} {events} ON {table} "
              f"FOR EACH ROW{condition} EXECUTE FUNCTION {function}()"] * 5,
            *[self.function(function)] * 2,
            *[guarded] * 2,
            f"DROP TRIGGER IF EXISTS {trigger} ON {table}",
            f"DROP FUNCTION {function}{self.pick(['', ' CASCADE'])}",
            f"ALTER TABLE {table} {self.pick(['ENABLE', 'DISABLE'])} TRIGGER USER",
            "SELECT tgname, pg_get_triggerdef(oid) ~ 'WHEN', tgtype, tgenabled FROM pg_trigger WHERE NOT tgisinternal",
        ])

    def step(self):
        if not self.tables or self.chance(0.75):
            return super().step()
        self.run(self.routine(self.pick(list(self.tables))))
        return self.run("SELECT * FROM public.trail")

    def history(self, length=80):
        self.play(f"CREATE TABLE trail (name text, event text, was numeric, now numeric); {self.function('f')}; "
                  f"{self.function('g')}")
        super().history(length)
        self.play("SELECT * FROM trail")
