#!/usr/bin/env tests/support/python
r"""Random histories of schema changes, writes, savepoints and sequences, played on Cairn and on PostgreSQL.

A step (see random_history.py) is SQL, the name of a catalog query, or one of these:

    \feed TABLE    Cairn answers with a copy of the table that is kept by its change feed, PostgreSQL with the table.
    \restore       Dumps the database with pg_dump, empties it and restores it.

A statement that Cairn refuses as unsupported (0A000) is made to fail on PostgreSQL too."""
import collections
import json
import re

from answers import Failure, ask, contrast, describe, restore
from cairntest import pgwire
from generators.random_history import CATALOGS, COLUMNS, Generator
from generators.random_migrations import BitStrings, Migrations
from generators.random_routines import Routines
from generators.random_schemas import Schemas
from seeded import EMPTY, main, shorten

UNSUPPORTED = "0A000"
PUBLIC = "(SELECT oid FROM pg_namespace WHERE nspname = 'public')"  # a restore gives it another OID
BROKEN = "operator class|does not exist|IMMUTABLE|collations are not|cannot (be implemented|(be )?cast)|used by a gen"
# Documented differences (final/docs/sql.md), which end the comparison of a history. name: patterns of the step, of
# Cairn's answer, of PostgreSQL's and, if there is a fourth, of the whole history. An error is its SQLSTATE and message.
LENIENCIES = {
    "a view's column is retyped, and the view stays the same":
        ("ALTER .* TYPE ", "", "cannot alter type of a column used by a view"),
    # Earlier releases accepted these, and stored schemas or programs may rely on them.
    "an array of json is indexed": ("", "", "could not identify .* for type json$"),
    "a foreign key compares an integer with a fraction": (" TYPE ", "", "foreign key .* cannot be implemented"),
    "an index casts a date, an interval, an enum or an array to text":
        (r" TYPE (date|timestamp\b|interval|mood|\S+( \w+)*(\(\d\))?\[\])", "'ALTER TABLE'", "marked IMMUTABLE"),
    "DEFAULT NULL is no obstacle to a new type":
        (" TYPE ", "", "default for column .* cannot be cast",
         r"\b(c\d+) (SET|[\w ]+\([-\d,]+\)(\[\])?) DEFAULT NULL.*ALTER \1 TYPE [^\n]*$"),
    "a default's literal is read as the new type":
        (" TYPE ", "^(?!.*default for column)", "default for column .* cannot be cast",
         r"\b(c\d+) [^\n]*DEFAULT '[^']*'(?!::).*ALTER \1 TYPE [^\n]*$"),
    "an action concerns a column that the statement has added":
        (r"ADD (COLUMN )?(IF NOT EXISTS )?(c\d+) .*, (ALTER|DROP) (COLUMN )?\3\b", "", "column .* does not exist"),
    "a foreign key moves to a second unique index":
        ("DROP CONSTRAINT ", "", "cannot drop constraint .* other objects", r"CREATE UNIQUE INDEX i\d+ ON \w \(id\)"),
    '"char" is cast to or from an integer': ("", r'cannot cast type (integer.* to "char"|"char".* to integer)', ""),
    '"char" is compared as text': (" TYPE ", "", 'operator does not exist: .* "char"'),  # seed 27608
    '"char" holds a character of two bytes': ("", "é", r"\\303", r'"char"'),
    # These two concern checks that PostgreSQL queues although no key was set or changed.
    "a schema change does not wait for a needless check": ("^(ALTER|CREATE|DROP|TRUNCATE)", "", "pending trigger"),
    "an update leaves an invalid foreign key as it is":
        (r"UPDATE (\w )?SET c\d+ =|^COMMIT", r"'(UPDATE \d+|INSERT 0 1|COMMIT)'", r'^bad data insert or .*_id_fkey\d*"',
         r"NOT VALID.*UPDATE (\w )?SET c\d+ =(?!.*\nBEGIN)"),
    "a value that is cast to the type name has the default collation":
        (r"^\\options", r"'c\d+', '950'", r"'c\d+', '100'"),
    # One server finds this while it plans the statement, the other at the first row.
    "a default is too long for a new type, and no row needs it":
        (" = DEFAULT", "value too long|'UPDATE 0'", "value too long|'UPDATE 0'", " TYPE (var)?char"),
    "a default is too long for a new type, and leaves a gap in a sequence": ("lastval", "", "", " TYPE (var)?char"),
    # Both refuse the statement. As in agree(), either mistake may be reported first (seeds 14085 and 27069).
    "a new type is wrong for two reasons": (" TYPE ", BROKEN, BROKEN),
    "a column is retyped twice, and one retyping is wrong": ("", "an action failed", "type of column .* twice"),
    "a table is rebuilt while a deferred check is pending": ("^(REINDEX|ALTER TYPE)", "pending trigger events", ""),
    # PostgreSQL 15 copies the limits of the sequence, but not its type.
    "LIKE copies an identity column": (r"^\\sequences", "", "'bigint', '5', '1', '(32767|2147483647)'"),
    # PostgreSQL accepts the default or CHECK, and then fails every statement that uses it.
    "a constant is cast to a numeric type that cannot hold it":
        (r"(DEFAULT|CHECK [^']*) '[^']*'::(numeric|decimal)\(", "numeric field overflow", ""),
}
FIRST_MIGRATION_SEED = 10000  # earlier seeds use fewer kinds of statement
FIRST_ROUTINE_SEED = 100001  # from here on, odd seeds have functions and triggers
FIRST_SCHEMA_SEED = 200002  # from here on, seeds that leave 2 when divided by 4 use random_schemas.py
# Seeds that once showed a difference.
REGRESSIONS = [165, 458, 544, 631, 644, 1014, 1057, 10073, 10095, 12904, 13104, 13268]


def parse(text):
    return json.loads(text, parse_float=lambda digits: f"#{digits}", parse_int=lambda digits: f"#{digits}")


def as_answer(rows):
    return [(sorted(json.dumps(row, sort_keys=True) for row in rows),)]


def blur(step, failure):
    """Of several bad values, rows or actions of ALTER TABLE, either may be found first."""
    sqlstate = "22003" if re.match("cannot convert (NaN|infinity)", failure.message) else failure  # not 0A000
    has_actions = re.match("ALTER TABLE .*, (ADD|ALTER|DROP|VALIDATE) ", step, re.DOTALL)
    if has_actions and sqlstate[:2] in ("22", "23", "42", "2B"):
        return "an action failed"
    return "bad data" if sqlstate[:2] in ("22", "23") and not step.startswith("SELECT") else sqlstate


def agree(ours, theirs):
    """A bad constant, a name in use, or a missing or second key may be reported before or after another mistake."""
    return ours == theirs or any(one in ("bad data", "42P07", "42P10", "42P16") and other[:2] == "42"
                                 for one, other in ((ours, theirs), (theirs, ours)))


def without_names(answer):
    return sorted(re.sub(r"\b([tuw])_\w+_(check|fkey|key|idx)\d*", r"\1_\2", repr(row)) for row in answer[0][-1])


def leniency(steps, ours, theirs):
    """The name of the documented difference that the last step shows, or None."""
    history = "\n".join(step.replace("\n", " ") for step in steps)
    lists_names = steps[-1] in ("\\constraints", "\\indexes") and isinstance(ours, list) and isinstance(theirs, list)
    if lists_names and re.search("LIKE|RENAME TO", history) and without_names(ours) == without_names(theirs):
        return "a generated name differs after LIKE or RENAME"
    texts = steps[-1], describe(ours), describe(theirs), history
    return next((name for name, patterns in LENIENCIES.items()
                 if all(re.search(*pair, re.DOTALL) for pair in zip(patterns, texts))), None)


class Player:
    """One session on an emptied database. `log` has its steps with their answers."""

    def __init__(self, port, has_feeds):
        self.port, self.has_feeds = port, has_feeds
        self.connection = pgwire.Connection(port, timeout_s=120)
        self.connection.run(EMPTY)
        self.queries = dict(CATALOGS)
        if not has_feeds:  # PostgreSQL spends more on planning this query than on the rest of a history
            self.connection.run("PREPARE columns AS " + COLUMNS.replace("'public'::regnamespace", PUBLIC))
            self.queries["\\columns"] = "EXECUTE columns"
        self.feeds = {}  # table: (cursor, {key: row})
        self.log = []

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if not self.connection.closed:
            self.connection.run("ROLLBACK")
        self.connection.close()

    def play(self, step):
        if step.startswith(("\\feed", "\\restore")) and self.connection.status != "I":
            answer = "not in a transaction block"
        elif step == "\\restore":
            status, messages = restore(self.port, lambda: self.connection.run(EMPTY))
            answer = messages if status else []
        elif step.startswith("\\feed"):
            answer = self.copy_of(step.split()[1])
        else:
            answer = ask(self.connection, self.queries.get(step, step))
        answer = Failure(blur(step, answer), answer.message) if isinstance(answer, Failure) else answer
        self.log.append((step, answer))
        return answer

    def copy_of(self, table):
        try:
            if not self.has_feeds:
                result = self.connection.query(f"SELECT row_to_json({table}) FROM {table}")
                return as_answer(parse(row) for row, in result.rows)
            return as_answer(self.follow(table).values())
        except pgwire.PgError as error:
            if error.sqlstate == "42P01" and self.feeds.pop(table, None):  # another table may have taken the name
                return self.copy_of(table)
            return error.sqlstate

    def follow(self, table):
        cursor, copy = self.feeds.get(table, (None, {}))
        now = self.connection.query("SELECT cluster_logical_timestamp()").value
        while cursor != now:
            result = self.connection.query(f"READ FEED FOR {table} WITH (initial_scan, cursor = $1, until = $2)",
                                           cursor, now)
            *changes, last = [parse(line) for line, in result.rows]
            for change in changes:
                key = json.dumps(change.get("key"), sort_keys=True)
                if "reset" in change:
                    copy.clear()
                elif change["row"] is None:
                    copy.pop(key, None)
                else:
                    copy[key] = {name: value for name, value in change["row"].items() if name != "$rowid"}
            cursor = last.get("resolved") or last["continue"]
        self.feeds[table] = cursor, copy
        return copy


class Histories:
    def __init__(self, ports, postgres, counts):
        self.ports, self.postgres, self.counts = ports, postgres, counts

    def answers(self, seed):
        with Player(self.ports[seed % len(self.ports)], True) as cairn:
            kind = Routines if seed >= FIRST_ROUTINE_SEED and seed % 2 else Migrations
            kind = Schemas if seed >= FIRST_SCHEMA_SEED and seed % 4 == 2 else kind
            kind = BitStrings if seed >= FIRST_ROUTINE_SEED and seed % 8 == 4 else kind
            kind = Generator if seed < FIRST_MIGRATION_SEED else kind
            kind(seed, cairn.play).history()
        return cairn.log

    def first_difference(self, log, counts):
        """(the steps up to it, Cairn's answer, PostgreSQL's), or None."""
        with Player(self.postgres, False) as postgres:
            for index, (step, ours) in enumerate(log):
                if ours == UNSUPPORTED and not step.startswith("\\"):
                    postgres.play("SELECT 1 / 0")
                elif not agree(ours, theirs := postgres.play(step)):
                    steps = [step for step, _ in log[:index + 1]]
                    if name := leniency(steps, ours, theirs):
                        counts[f"ended because {name}"] += 1
                        return None
                    return steps, ours, theirs
        return None

    def replay(self, steps):
        with Player(self.ports[0], True) as cairn:
            for step in steps:
                cairn.play(step)
        return self.first_difference(cairn.log, collections.Counter())

    def difference(self, seed):
        log = self.answers(seed)
        self.counts["steps"] += len(log)
        self.counts["failed"] += sum(isinstance(answer, str) for _, answer in log)
        self.counts["unsupported"] += sum(answer == UNSUPPORTED for _, answer in log)
        found = self.first_difference(log, self.counts)
        if not found:
            return None
        *before, last = found[0]

        def errors(difference):
            return [answer if isinstance(answer, str) else None for answer in difference[1:]]

        def still_differs(steps):
            nonlocal found
            again = self.replay(steps + [last])
            same = again and len(again[0]) == len(steps) + 1 and errors(again) == errors(found)
            found = again if same else found
            return same

        # Most differences need no reads, many no failed statement, and some no rows.
        failed = {step for step, answer in log if isinstance(answer, str)}
        reads, writes = re.compile(r"\\|SELECT \*"), re.compile("INSERT|UPDATE|DELETE")
        for is_idle in (reads.match, failed.__contains__, writes.match):
            fewer = [step for step in before if not is_idle(step)]
            before = fewer if still_differs(fewer) else before
        shorten(before, still_differs)
        text = "".join(f"  {step};{' -- fails' * (step in failed)}\n" for step in found[0])
        return text + contrast(*found[1:])


main(Histories, sample=[*range(FIRST_MIGRATION_SEED, FIRST_MIGRATION_SEED + 4), FIRST_ROUTINE_SEED, FIRST_SCHEMA_SEED,
                        *REGRESSIONS])
