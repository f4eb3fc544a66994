"""Random overloads, calls of them, and definitions that store such calls. Each function returns its own number."""
import random

VALUES = {"int2": "4", "int4": "4", "int8": "4", "numeric": "4", "float8": "4", "public.count": "4",
          "text": "4", "varchar": "4", "public.word": "4", "bool": "t", "date": "2000-01-01", "int4[]": "{4}"}
NUMBERS = ["int2", "int4", "int8", "numeric", "float8", "public.count"]
STRINGS = ["text", "varchar", "public.word"]
BUILT_IN = ["sqrt", "abs", "power", "reverse", "repeat", "md5"]
SCHEMAS = ["public", "s1", "s2"]
PATHS = ["public", "s1, public", "public, s2, s1", "s2, s1, public", "s1, pg_catalog, public", "public, s2, pg_catalog"]
SETUP = "CREATE SCHEMA s1; CREATE SCHEMA s2; CREATE DOMAIN public.count int; CREATE DOMAIN public.word text"


class Calls:
    """`play` runs a step, and returns whether it succeeded."""

    def __init__(self, seed, play):
        self.random, self.play = random.Random(seed), play
        self.names = ["f", self.random.choice(BUILT_IN)]
        self.types = self.random.choice([NUMBERS, NUMBERS + STRINGS, STRINGS + ["int4"], list(VALUES)])
        self.count = 0
        self.functions = []  # (schema, name, types)
        self.tables = {}  # the type of column c
        self.readers = []  # statements that show what the stored definitions call

    def chance(self, probability):
        return self.random.random() < probability

    def number(self):
        self.count += 1
        return 100 + self.count

    def create(self):
        schema, name = self.random.choice(SCHEMAS + ["public"]), self.random.choice(self.names)
        types = self.random.choices(self.types, k=self.random.choice([0, 1, 1, 1, 1, 2, 2, 2, 9]))
        if types and self.chance(0.2):  # only one: for two, Cairn also accepts a domain beside its base type
            types[self.random.randrange(len(types))] = "anyelement"
        names = self.random.choice(["abcdefghi", "bacdefghi"])
        parameters = [f"{parameter} {type}" for parameter, type in zip(names, types)]
        if types and types[-1] in VALUES and self.chance(0.15):
            parameters[-1] += f" DEFAULT '{VALUES[types[-1]]}'"
        if self.play(f"CREATE FUNCTION {schema}.{name}({', '.join(parameters)}) RETURNS int IMMUTABLE "
                     f"LANGUAGE sql AS 'SELECT {self.number()}'"):
            self.functions.append((schema, name, types))

    def argument(self, type):
        if type not in VALUES or self.chance(0.4):
            type = self.random.choice(self.types)
        return "NULL" if self.chance(0.1) else "'4'" if self.chance(0.1) else f"'{VALUES[type]}'::{type}"

    def call(self, first=None):
        """Mostly near the signature of some function."""
        schema, name, types = self.random.choice(self.functions)
        arguments = [self.argument(type) for type in (types[:-1] if self.chance(0.15) else types)]
        if first:
            arguments[:1] = [first]
        if self.chance(0.2):
            start = self.random.randint(0, 1)
            named = [f"{parameter} => {value}" for parameter, value in zip("abcdefghi", arguments)][start:]
            arguments[start:] = self.random.sample(named, len(named))
        return f"{schema + '.' if self.chance(0.25) else ''}{name}({', '.join(arguments)})::text"

    def query(self):
        self.play(f"SELECT {self.call()}")

    def define(self):
        name, call = f"public.d{self.number()}", self.call()
        definition, reader = self.random.choice([
            (f"CREATE VIEW {name} AS SELECT {call} AS v", f"TABLE {name}"),
            (f"CREATE VIEW {name} AS SELECT v::text FROM {call.removesuffix('::text')} v", f"TABLE {name}"),
            # Cairn would accept this body even if it called a missing function.
            (f"SELECT {call}; CREATE FUNCTION {name}() RETURNS text RETURN {call}", f"SELECT {name}()"),
            (f"CREATE FUNCTION {name}() RETURNS text LANGUAGE plpgsql AS $$BEGIN RETURN {call}; END$$",
             f"ALTER FUNCTION {name} VOLATILE; SELECT {name}()"),  # PostgreSQL would keep its plan
            (f"CREATE FUNCTION {name}(v text DEFAULT {call}) RETURNS text RETURN v", f"SELECT {name}()"),
            (f"CREATE TABLE {name} (v text DEFAULT {call})", f"INSERT INTO {name} DEFAULT VALUES RETURNING v"),
            (f"CREATE TABLE {name} (v text GENERATED ALWAYS AS ({call}) STORED)",
             f"CREATE TABLE public.copy (LIKE {name} INCLUDING ALL); "
             "INSERT INTO public.copy DEFAULT VALUES RETURNING v; DROP TABLE public.copy")])
        if self.play(definition):
            self.readers.append(reader)

    def index(self):
        """The detail of the unique violation has the value that the index computed."""
        name, type = f"public.t{self.number()}", self.random.choice(self.types)
        insert = f"INSERT INTO {name} VALUES ('{VALUES[type]}')"
        if self.play(f"CREATE TABLE {name} (c {type}); {insert}; CREATE UNIQUE INDEX ON {name} (({self.call('c')}))"):
            self.tables[name] = type
            self.readers.append(f"\\key {insert}")

    def retype(self):
        """In PostgreSQL, a stored function on the path could replace a built-in one. In Cairn it cannot."""
        for table, type in self.tables.items():
            family = NUMBERS if type in NUMBERS else STRINGS
            if type in family[:-1] and self.chance(0.5):
                new_type = self.random.choice(family[:-1])
                self.play(f"SET LOCAL search_path = ''; ALTER TABLE {table} ALTER c TYPE {new_type}")

    def alter(self):
        function = schema, name, types = self.random.choice(self.functions)
        signature = f"{schema}.{name}({', '.join(types)})"
        new_schema, new_name = self.random.choice(SCHEMAS), self.random.choice(self.names)
        statement, result = self.random.choice([
            (f"ALTER FUNCTION {signature} RENAME TO {new_name}", [(schema, new_name, types)]),
            (f"ALTER FUNCTION {signature} SET SCHEMA {new_schema}", [(new_schema, name, types)]),
            (f"DROP FUNCTION {signature}", [])])
        if len(self.functions) > 1 and self.play(statement):
            self.functions.remove(function)
            self.functions += result

    def set_path(self):
        self.play(f"SET search_path = {self.random.choice(PATHS)}")

    def read(self):
        for reader in self.readers:
            self.play(reader)

    def history(self):
        weights = {self.create: 6, self.query: 12, self.define: 6, self.index: 3, self.retype: 1, self.alter: 3,
                   self.set_path: 1}
        self.play(SETUP)
        self.set_path()
        self.create()
        for step in self.random.choices(list(weights), list(weights.values()), k=100):
            step()
        self.read()
        if self.play("\\restore"):
            self.read()
