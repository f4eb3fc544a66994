"""Adds to random_history.py what migrations do: constraints that are not valid yet, keys from indexes, LIKE, locks,
collations and network addresses. It is a subclass so that the histories of the regression seeds stay the same."""
import re

from generators.random_history import ACTIONS, NUMBERS, TABLES, TEXTS, Generator, base_of

DEFERRALS = ["", "", " DEFERRABLE", " DEFERRABLE INITIALLY DEFERRED"]
INCLUSIONS = ["ALL", "DEFAULTS", "CONSTRAINTS", "INDEXES", "IDENTITY", "GENERATED"]
FIRST_SEARCH_SEED = 200000  # from here on, columns may be of type tsvector


class Migrations(Generator):
    bases = [*Generator.bases, "inet", "inet", "cidr"]

    def __init__(self, seed, play):
        super().__init__(seed, play)
        if seed >= FIRST_SEARCH_SEED:
            self.bases = [*self.bases, "tsvector", "tsvector"]

    def collation(self, type_name):
        """PostgreSQL refuses to compare "C" with "POSIX", so only one of them is used."""
        return ' COLLATE "C"' if base_of(type_name) in TEXTS and self.chance(0.4) else ""

    def definition(self, name, table=None):
        if self.chance(0.9):
            return super().definition(name, table)
        spelling, type_name = self.type(self.pick(["text", "text[]"]))
        return f"{name} {spelling}{self.collation(type_name)}"

    def create_table(self, table):
        if not self.tables or self.chance(0.5):
            return super().create_table(table).replace("TABLE", self.pick(["TABLE"] * 5 + ["UNLOGGED TABLE"]), 1)
        options = "".join(f" {self.pick(['INCLUDING', 'INCLUDING', 'EXCLUDING'])} {self.pick(INCLUSIONS)}"
                          for _ in range(self.random.randrange(4)))
        more = f", {self.definition(self.fresh('c'))}" * self.chance(0.3)
        return f"CREATE TABLE {table} (LIKE {self.pick(list(self.tables))}{options}{more})"

    def run(self, step):
        """Compares what a statement has named, copied or used up at once, before later steps can depend on it."""
        answer = super().run(step)
        if step.startswith("INSERT") and self.counted and "value too long" in getattr(answer, "message", ""):
            self.play("SELECT lastval()")
        for pattern, query in [("LIKE|CHECK|REFERENCES", "\\constraints"), ("LIKE", "\\indexes"),
                               ("LIKE", "\\sequences"), ("AS SELECT id, .*::name", "\\options")]:
            if re.search(pattern, step):
                self.play(query)
        return answer

    def names(self, query, table):
        """Asks a catalog query whose rows begin with a table and a name."""
        answer = self.play(query)
        return [row[1] for row in ([] if isinstance(answer, str) else answer[0][-1]) if row[0] == table] or ["missing"]

    def action(self, table):
        if self.chance(0.7):
            return super().action(table)
        name, type_name = self.column(table)
        spelling, new_type = self.type(type_name)
        constraint = self.pick(self.names("\\constraints", table))
        return self.pick([
            *[f"ADD CHECK ({self.condition(table)}) NOT VALID"] * 2,
            *[f"ADD FOREIGN KEY (id) REFERENCES {self.pick(list(self.tables))} (id) ON DELETE {self.pick(ACTIONS[:3])}"
              f"{self.pick(DEFERRALS)} NOT VALID"] * 2,
            *[f"VALIDATE CONSTRAINT {constraint}"] * 3,
            f"ALTER CONSTRAINT {constraint}{self.pick(DEFERRALS)}",
            f"DROP CONSTRAINT {constraint}{self.pick(['', ' CASCADE'])}",
            f"DROP COLUMN {name} CASCADE",
            f"ALTER {name} TYPE {spelling}{self.collation(new_type)}",
            f"ALTER {name} SET {self.pick(['STATISTICS 50', '(n_distinct = 5)'])}",
        ])

    def expression(self, name, type_name):
        if type_name.endswith("[]"):
            return f"cardinality({name})"
        return (f"lower({name})" if base_of(type_name) in TEXTS else f"abs({name})" if base_of(type_name) in NUMBERS
                else f"masklen({name})" if type_name in ("inet", "cidr") else f"({name} IS NULL)")

    def schema_change(self, table):
        if self.chance(0.65):
            step = super().schema_change(table)
            cast = re.search(r"AS SELECT id, (\w+), \1::", step)
            # In PostgreSQL alone, a cast passes on the collation "C" of the type name (final/docs/sql.md).
            if not cast or base_of(self.tables[table].get(cast[1], "")) != "name":
                return step
        name, type_name = self.column(table)
        index, new = self.pick(self.names("\\indexes", table)), self.fresh("i")
        key = self.pick(["UNIQUE", "PRIMARY KEY"])
        return self.pick([
            f"CREATE {self.pick(['', 'UNIQUE '])}INDEX ON {table} ({self.expression(name, type_name)})",
            f"CREATE INDEX ON {table} ({name}{self.collation(type_name)}) WHERE {self.condition(table)}",
            f"CREATE UNIQUE INDEX {new} ON {table} ({self.pick([name, 'id', f'id, {name}'])}); "
            f"ALTER TABLE {table} {self.pick(['', f'DROP CONSTRAINT IF EXISTS {table}_pkey, '])}"
            f"ADD {key} USING INDEX {new}",
            f"ALTER TABLE {table} ADD {self.pick(['', f'CONSTRAINT {new} '])}{key} USING INDEX {index}",
            f"REINDEX {self.pick([f'TABLE {table}', f'INDEX {index}'])}",
            # PostgreSQL rewrites the table's sequences, so a rollback would take back their values. Cairn leaves a gap.
            f"ALTER TABLE {table} SET {self.pick(['LOGGED', 'UNLOGGED'])}" if self.savepoints is None else "SELECT 1",
            f"LOCK TABLE {table} IN {self.pick(['SHARE', 'ROW EXCLUSIVE', 'ACCESS EXCLUSIVE'])} MODE",
            self.create_table(self.pick(TABLES)),
            f"CREATE OR REPLACE VIEW v AS SELECT * FROM {table}{self.where(table)}; SELECT * FROM v",
            "SELECT * FROM v",
            f"CREATE TEMP TABLE scratch ON COMMIT {self.pick(['DROP', 'DELETE ROWS', 'PRESERVE ROWS'])} "
            f"AS SELECT id FROM {table}",
            f"INSERT INTO scratch SELECT id FROM {table}; SELECT * FROM scratch",
        ])


class BitStrings(Migrations):
    bases = [*Migrations.bases, *["bit", "bit varying"] * 4]
