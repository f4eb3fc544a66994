"""The story of `make run CH=NN`: one episode for each chapter of the main line.

A chapter's database plays the episodes of all chapters up to its own, and must give the same replies. Then it tries the
next chapter's episode, and must fail in the way that this chapter's successor is meant to fix.
"""
import os
import re
import select
import subprocess
from collections.abc import Callable
from typing import NamedTuple

from cairntest import ports, processes

LIMIT_S = 120  # for one answer; it only ends a run that hangs
MISSING = "(no such key)"
FIRST_LINE_OF_HELP = "mine                 with MINE=1"

UNKNOWN = "INVALID: no such command; try help"
RESTARTED = r"OK(\nwarning: .*unsafe)?"
ATTEMPTS = 3


def run(*command: str, text: str = "") -> str:
    """What the program prints on both outputs. The user's PostgreSQL and Cairn settings are left out."""
    environment = {name: value for name, value in os.environ.items() if not name.startswith(("PG", "CAIRN_"))}
    done = subprocess.run(command, input=text, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          timeout=LIMIT_S, env=environment | {"LC_ALL": "C"}, check=False)
    return done.stdout.strip()


class WrongReply(Exception):
    """The last reply was not the expected one."""


class Interrupted(Exception):
    """A timeout or an unplanned election, which decides nothing."""


class Database:
    """The prompt that `make run CH=NN` starts, on pipes."""

    def __init__(self, chapter: str, engine: str = "mem") -> None:
        self.port = ports.free_ports(3)
        self.directory = processes.temporary_directory()
        program = os.path.join(processes.BUILD, chapter, "node")
        self.command = ["chapters/run", chapter, program, self.directory, str(self.port), engine]
        self.transcript: list[tuple[str, str]] = []
        self.start()

    def start(self) -> None:
        self.process = processes.spawn(self.command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def stop(self) -> None:
        self.process.communicate(timeout=LIMIT_S)
        assert self.process.returncode == 0, f"the prompt ended with status {self.process.returncode}"
        assert not self.is_listening(), "a server outlived the prompt"

    def is_listening(self) -> bool:
        return any(ports.is_listening(self.port + offset) for offset in range(3))

    def ask(self, line: str) -> str:
        """A pipe shows no prompt, so the text of `help` marks the end of the reply."""
        assert self.process.stdin and self.process.stdout
        self.process.stdin.write(f"{line}\nhelp\n".encode())
        self.process.stdin.flush()
        output = b""
        while not output.endswith(b"\\xNN.\n"):
            ready = select.select([self.process.stdout], [], [], LIMIT_S)[0]
            more = os.read(self.process.stdout.fileno(), 65536) if ready else b""
            assert more, f"no reply to {line!r} after {output!r}"
            output += more
        assert not re.search(rb"(?m)^Chapter .*\n(?!  )", output), f"help has a heading without commands: {output!r}"
        return output.decode().rpartition(FIRST_LINE_OF_HELP)[0].strip()

    def psql(self, statement: str) -> str:
        """Runs it at node 1."""
        return run("psql", "-XAtw", "-h", "127.0.0.1", "-p", str(self.port), "-U", "cairn", "-c", statement)

    def judge(self, action: str, reply: str, pattern: str) -> str:
        self.transcript.append((action, reply))
        if re.fullmatch(pattern, reply):
            return reply
        if re.match("DEADLINE|UNKNOWN_OUTCOME|UNAVAILABLE: (?!cannot connect)", reply):
            raise Interrupted(f"{action} -> {reply}")
        raise WrongReply(f"{action} -> {reply}")

    def match(self, line: str, pattern: str) -> str:
        return self.judge(line, self.ask(line), pattern)

    def expect(self, line: str, reply: str = "OK") -> None:
        self.match(line, re.escape(reply))


def store_keys(database: Database) -> None:
    database.expect("put stone granite")
    database.expect('put pebble "white chalk"')
    database.expect("scan", "pebble = white chalk\nstone = granite")
    database.expect("delete pebble")
    database.expect("get pebble", MISSING)


def connect(database: Database) -> None:
    database.expect("get stone", "granite")
    database.judge("(connect to its port)", "accepted" if database.is_listening() else "refused", "accepted")


def lose_the_leader(database: Database) -> None:
    database.match("kill leader", r"OK\nkilled node \d")
    database.expect("get stone", "granite")
    database.match("status", r"(?s)(?=.*down)(?=.*up, leader)node 1: .*node 2: .*node 3: .*")
    database.match("restart", RESTARTED)


def lose_all_nodes(database: Database) -> None:
    database.match("restart all", RESTARTED)
    database.expect("get stone", "granite")


def update_atomically(database: Database) -> None:
    database.expect('cas apple "" 60')
    database.expect('cas apple "" 70', "refused: 60")
    database.expect("add apple 40", "100")


def shard(database: Database) -> None:
    halves = r"range 1: from the first to below m, .*\nrange \d+: from m to the last, .*"
    right = re.findall(r"range (\d+)", database.match("split m", halves))[1]
    database.expect(f"merge 1 {right}")
    right = re.findall(r"range (\d+)", database.match("split m", halves))[1]
    database.expect(f"move {right} 1 0")
    database.match("ranges", halves + "on nodes 2 3, .*")
    database.expect("scan", "apple = 100\nstone = granite")


def read_the_past(database: Database) -> None:
    database.expect("put stone marble")
    versions = database.match("versions stone", r"@\S+ marble\n@\S+ granite")
    database.expect(f"get stone {versions.split()[2]}", "granite")


def transfer(database: Database) -> None:
    for end, balances in (("rollback", "apple = 100"), ("commit", "apple = 70\npear = 30")):
        database.expect("begin")
        database.expect("add apple -30", "70")
        database.expect("add pear 30", "30")
        database.expect(end)
        database.expect("scan a q", balances)


def encode_values(database: Database) -> None:
    database.match("key 9 10", r"([0-9a-f ]+) 09 +9 +integer\n\1 0a +10 +integer")
    database.expect("calc 1.10 2 *", "2.20   numeric")


def plan(database: Database) -> None:
    database.match("plan select name from stone where id = 7", r"Index Scan using stone_pkey .*\n.*\(id = 7\)")
    database.match("tokens select 42", r"(?is)(?!ERROR).*select.*42.*")
    database.match("tree select 42", r"(?is)select.*42.*")


def store_rows(database: Database) -> None:
    database.expect("CREATE TABLE stones (id int PRIMARY KEY, name text);", "CREATE TABLE")
    database.expect("INSERT INTO stones VALUES (1, 'slate'), (2, 'flint');", "INSERT 0 2")
    database.expect("delete from stones where id = 2;", "DELETE 1")
    database.match("keys stones", r"\\x00.*\\x01 = .*slate")
    database.expect("scan", "apple = 70\npear = 30\nstone = marble")


def use_psql(database: Database) -> None:
    query = "SELECT name FROM stones"
    database.judge(f"(psql) {query}", database.psql(query).partition("\n")[0], "slate")


class Episode(NamedTuple):
    play: Callable[[Database], None]
    failure: str  # part of the previous chapter's wrong reply


EPISODES = {
    "01-wal": Episode(store_keys, ""),
    "03-rpc": Episode(connect, "refused"),
    "04-raft": Episode(lose_the_leader, "get stone -> UNAVAILABLE"),
    "05-persistence": Episode(lose_all_nodes, MISSING),
    "08-store": Episode(update_atomically, UNKNOWN),
    "09-sharding": Episode(shard, UNKNOWN),
    "10-mvcc": Episode(read_the_past, UNKNOWN),
    "11-transactions": Episode(transfer, UNKNOWN),
    "12-values": Episode(encode_values, UNKNOWN),
    "13-queries": Episode(plan, UNKNOWN),
    "14-sql": Episode(store_rows, "no rows yet"),
    "15-postgres": Episode(use_psql, "server closed the connection"),
}


def show(heading: str, database: Database) -> str:
    lines = [f"  {heading}"]
    for action, reply in database.transcript:
        lines.append(f"    > {action}")
        lines += [f"    {line}" for line in reply.splitlines()]
    return "\n".join(lines)


def fail_at(database: Database, chapter: str) -> str:
    episode = EPISODES[chapter]
    database.transcript.clear()
    try:
        episode.play(database)
    except WrongReply as reply:
        if episode.failure not in str(reply):
            raise
        return show(f"It needs chapter {chapter[:2]} for this:", database)
    raise AssertionError(f"the episode of {chapter} shows nothing new")


def play(database: Database, chapter: str) -> str:
    known = [name for name in EPISODES if name <= chapter]
    later = [name for name in EPISODES if name > chapter]
    for name in known:
        database.transcript.clear()
        EPISODES[name].play(database)
    story = show("The earlier chapters' commands still work. New:" if known[1:] else "New:", database)
    return f"{story}\n{fail_at(database, later[0])}" if later else story


def visit(chapter: str) -> str:
    """Plays the story up to the chapter, and returns the text to show. Raises if a reply is wrong."""
    interruptions = []
    for _ in range(ATTEMPTS):
        database = Database(chapter)
        try:
            return play(database, chapter)
        except Interrupted as reason:
            interruptions.append(str(reason))
        finally:
            database.stop()
    raise Interrupted("\n".join(interruptions))
