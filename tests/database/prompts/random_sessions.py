"""Generates what a person might paste into a SQL prompt, or save as a script.

Session avoids the documented differences from psql: no statement follows a failing one on its line,
and a script with CRLF has no string that spans lines. The functions after it generate
input in which a statement depends on an earlier one that is lost or undone."""
import random

SCHEMA = "CREATE TABLE note (id int, body text)"
WORDS = ["granite", "São Paulo", "東京", "Ελλάδα", "гранит", "שלום", "🪨", "a\tb", "no\u00a0break", "x;y",
         "it's", "--", "/*", "(", ")", "\\q", "$", '"', "BEGIN;", "END", "help"]
FAILURES = ["SELCT 1;", "SELECT 1 / 0;", "INSERT INTO absent VALUES ('東京');", "SELECT 1);"]
BLOCK_ROWS = 4


def literal(text):
    return "'" + text.replace("'", "''") + "'"


class Session:
    def __init__(self, seed, is_piped):
        self.rng = random.Random(seed)
        self.is_piped, self.has_crlf = is_piped, seed % 2 == 1
        self.next_id = 0

    def new_id(self):
        self.next_id += 1
        return self.next_id

    def words(self):
        return self.rng.choice([" ", "" if self.has_crlf else "\n"]).join(self.rng.sample(WORDS, 3))

    def gap(self):
        return self.rng.choice([" ", " ", "\t", "\n", "\n\t", " -- it's 東京;\n", " /* ; /* '\n */ ;\n*/ "])

    def string(self):
        text = self.words()
        escaped = text.replace("\\", "\\\\").replace("'", "\\'")
        return self.rng.choice([literal(text), f"$tag${text} $tag$", f"E'{escaped}'"])

    def write(self):
        pattern = literal(f"%{self.rng.choice(WORDS[1:8])}%")
        insert = ["INSERT INTO note", "VALUES", f"({self.new_id()},", f"{self.string()})"]
        update = ["UPDATE note", f"SET body = body || {self.string()}", f"WHERE body LIKE {pattern}"]
        delete = ["DELETE FROM note", f"WHERE body LIKE {pattern}", "AND id % 2 = 0"]
        return "".join(part + self.gap() for part in self.rng.choice([insert] * 4 + [update, delete])) + ";"

    def writes(self):
        return " ".join(self.write() for _ in range(self.rng.choice([1, 1, 2])))

    def body(self):
        """Each would empty the table if it were split at its semicolons. Cairn refuses some of them."""
        return self.rng.choice([
            "CREATE OR REPLACE FUNCTION wipe() RETURNS void LANGUAGE plpgsql AS $$\nBEGIN\n\tPERFORM 1;\n"
            "\tDELETE FROM note;\nEND $$;",
            "CREATE PROCEDURE tidy()\nLANGUAGE sql\nBEGIN ATOMIC\n SELECT CASE WHEN true THEN 1 END;\n"
            " DELETE FROM note;\nEND;",
            "CREATE RULE tidy AS ON INSERT TO note DO ( SELECT 1;\n DELETE FROM note;\n);"])

    def copy(self):
        texts = [self.words() for _ in range(3)]
        if self.rng.random() < 0.5:
            rows = [text.replace("\\", "\\\\").replace("\t", "\\t").replace("\n", "\\n") for text in texts]
            return "\n".join(["COPY note FROM stdin;", *(f"{self.new_id()}\t{row}" for row in rows), "\\."])
        rows = ['"' + text.replace('"', '""') + '\nsecond line"' for text in texts]
        return "\n".join(["COPY note FROM stdin CSV;", *(f"{self.new_id()},{row}" for row in rows), "\\."])

    def command(self):
        return self.rng.choice(["\\x", "\\timing", "\\dt", "\\d note", "\\l", "\\set ON_ERROR_STOP off",
                                f"{self.write()} \\x", "-- a comment's end;", ""])

    def block(self):
        opening = self.rng.choice(["BEGIN;", "begin; -- now", "START TRANSACTION\nREAD WRITE;"])
        lines = [self.rng.choice([opening, f"BEGIN; {self.write()}", f"{self.write()} BEGIN;"]),
                 self.rng.choice([self.writes, self.copy])()]
        failure = self.rng.choice(FAILURES)
        lines = self.rng.choice([lines, lines, lines, [*lines, failure], [f"BEGIN; {failure}"], [*lines, self.body()],
                                 [*lines, "SAVEPOINT s;", self.write(), failure, "ROLLBACK TO s;"],
                                 [*lines, "COMMIT AND CHAIN;"]])
        lines = [*lines, self.writes(), self.rng.choice(["COMMIT;", "COMMIT;", "END;", "ROLLBACK;", "ABORT;"])]
        return "\n".join(lines)

    def failure(self):
        return self.rng.choice(["", f"{self.write()} "]) + self.rng.choice(FAILURES)

    def connect(self):
        return self.rng.choice(["\\c other", "\\connect cairn", '\\c "other"', "\\c"])

    def text(self):
        kinds = [self.writes] * 4 + [self.block] * 4 + [self.copy, self.body, self.command, self.failure, self.connect]
        parts = [self.copy(), *(kind() for kind in self.rng.choices(kinds, k=30))]
        if self.is_piped:
            parts += [self.rng.choice(["\\set ON_ERROR_STOP on", "\\set ON_ERROR_STOP 0"]), self.failure(), self.copy()]
        return "\n".join([*parts, ""]).replace("\n", "\r\n" if self.has_crlf else "\n")


def numbered_block(rng, number, is_sound=False):
    """The lines of a block that inserts BLOCK_ROWS rows with this ID. A sound one commits, unless a fault hits it."""
    insert = f"INSERT INTO note VALUES ({number}, 'x');"
    steps = [[insert], [f"INSERT INTO note SELECT {number},", "pg_sleep(0.02)::text;"],
             ["COPY note FROM stdin;", f"{number}\t{insert}", "\\."]]
    first = rng.choice([["BEGIN;", insert], [f"BEGIN; {insert}"], ["BEGIN; INSERT INTO note", f"VALUES ({number});"],
                        ["BEGIN;", insert] if is_sound else ["BEGIN; SELCT 1;", insert]])
    rest = [line for _ in range(BLOCK_ROWS - 1) for line in rng.choice(steps)]
    return [*first, *rest, "COMMIT;" if is_sound else rng.choice(["COMMIT;", "COMMIT;", "ROLLBACK;"])]


def moves(rng, count):
    """Lines that copy each row of `note` to `archive` and then delete it. One copy waits for advisory lock 1."""
    waiting = rng.randrange(count)
    lines = []
    for number in range(count):
        wait = ", pg_advisory_xact_lock(1)::text" if number == waiting else ""
        copy = f"INSERT INTO archive SELECT id{wait} FROM note WHERE id = {number};"
        separator = rng.choice(["\n", "\n", " \\timing\n", " \\timing \\\\ "])
        lines += f"{copy}{separator}DELETE FROM note WHERE id = {number};".split("\n")
    return lines


def skipped_setting(rng):
    """Lines that would give the name `note` another meaning, but an error in the last one skips the setting."""
    before, setting = rng.choice([
        ([], "SET search_path = staging;"), ([], "set SESSION search_path TO staging;"),
        ([], "SELECT set_config('search_path', 'staging', false);"), ([], "CREATE TEMP TABLE note (id int);"),
        ([], "SELECT 1 AS id INTO TEMPORARY note;"), ([], "CREATE TABLE pg_temp.note ();"),
        (["BEGIN;"], "ROLLBACK; SET search_path = staging;")])
    return [*before, " ".join([*rng.choice([[], ["SELECT 1;"]]), rng.choice(FAILURES), setting])]


def harmless_failure(rng):
    """Lines that fail, but leave the settings as psql would."""
    failure = rng.choice(FAILURES)
    return rng.choice([
        [f"SELECT 1 AS temp; {failure}"], [f"SET LOCAL search_path = staging; {failure}"], ["SET absent = 1;"],
        [f"SET work_mem = '8MB'; {failure}"],
        [f"BEGIN; SET search_path = staging; {failure}", "ROLLBACK;"],
        [f"BEGIN; SET work_mem = '8MB'; COMMIT; {failure}"],
        ["BEGIN;", f"SET search_path = staging; {failure}", "ROLLBACK;"], [f"DO $$BEGIN END$$; {failure}"]])
