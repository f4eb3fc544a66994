"""Binaries and data directories of earlier releases."""
import hashlib
import os
import subprocess
from pathlib import Path
from typing import Callable, Iterator, Sequence

from cairntest import check, pgwire, processes
from cairntest.check import equal, soak, test
from cairntest.etcd_tools import Http, b64

HERE = Path(__file__).resolve().parent
FIXTURES = HERE / "fixtures"
# The first release of each feature level.
FORMAT_1, LEVEL_0, LEVEL_1, LEVEL_2, LEVEL_3 = "94d2ae3", "58a19f11", "2e202d63", "edba5b5f", "35f7e67b"
LEVEL_4, LEVEL_5, LEVEL_6, LEVEL_7 = "9c0c20d7", "9714d723", "294fa7ce", "97ca20d2"
RELEASE_0_10, RELEASE_0_11 = "d9a1b3d3", "eb3406c1"  # also at level 7
LEVEL_8, LEVEL_9 = "0c351f4a", "c56f1564"
# The releases with backups and etcd keys: number, commit and feature level.
WITH_BACKUPS = [("0_3", LEVEL_1, "1"), ("0_4", LEVEL_2, "2"), ("0_5", LEVEL_3, "3"), ("0_6", LEVEL_4, "4"),
                ("0_7", LEVEL_5, "5"), ("0_8", LEVEL_6, "6"), ("0_9", LEVEL_7, "7"), ("0_10", RELEASE_0_10, "7"),
                ("0_11", RELEASE_0_11, "7"), ("0_12", LEVEL_8, "8"), ("0_13", LEVEL_9, "9")]
LAST_RELEASE = LEVEL_9  # the only one from which a rolling upgrade is promised
LOWEST, NEWEST = "7", "10"  # FEATURE_LEVEL_MIN and FEATURE_LEVEL_MAX of this build
LAST_LEVEL = WITH_BACKUPS[-1][2]
UPGRADED = (NEWEST, NEWEST, NEWEST)  # what levels() shows for a node after `cairn cluster upgrade`
# Name in a fixture: engine and number of nodes. Each has the directories n1, n2, ...
LAYOUTS = {"rocksdb": ("rocksdb", 1), "lsm": ("lsm", 1), "btree": ("btree", 1), "mem": ("mem", 1),
           "killed": ("rocksdb", 1), "three": ("rocksdb", 3)}
with_binaries = soak("RELEASES_BINARIES")  # registers a test that builds an old release


def for_later_releases(function: Callable[[str, str], None], register: Callable[..., object] = test,
                       earlier: Sequence[tuple[str, str, str]] = ()) -> None:
    """Registers a test, which takes a release and its feature level, once for each of `earlier` and WITH_BACKUPS.

    The tests of each release form a part of their own, such as fixtures_0_8."""
    for number, release, level in [*earlier, *WITH_BACKUPS]:
        def case(release: str = release, level: str = level) -> None:
            function(release, level)
        case.__name__ = function.__name__.replace("release_n", f"release_{number}")
        case.__module__ = f"{function.__module__}_{number}"
        register(case)


def cairnd_of(release: str) -> str:
    return subprocess.check_output([HERE / "build-release", release], text=True).strip() + "/cairnd"


class ReleaseNode(processes.Node):
    """A node whose binary can be exchanged."""

    release = ""  # empty: this build

    def command(self) -> list[str]:
        program, *flags = super().command()
        if self.release == FORMAT_1:
            flags = [flag.replace("--found=", "--join=") for flag in flags]
        return [cairnd_of(self.release) if self.release else program, *flags]

    def stop(self) -> None:
        assert self.process
        self.process.terminate()
        assert self.await_end() == 0 or self.release == FORMAT_1, self.log_tail()  # that release can crash as it stops


def cluster_of(release: str, nodes: int = 3, flags: Sequence[str] = (), directory: str = "") -> processes.Cluster:
    """Not started. A cluster that has data finds its nodes at their new ports through --join."""
    cluster = processes.Cluster(nodes=nodes, flags=flags, directory=directory, room=nodes + 1)
    cluster.nodes = [ReleaseNode(cluster, node.number, node.data) for node in cluster.nodes]
    for node in cluster.nodes:
        node.release, node.joins = release, Path(node.data).exists()
    return cluster


def cairn(cluster: processes.Cluster, status: int, *words: str) -> str:
    """The output of a command that must end with that exit status."""
    code, text = cluster.cairn(*words)
    assert code == status, f"exit status {code}: {text}"
    return str(text)


def levels(cluster: processes.Cluster) -> list[tuple[str, ...]]:
    """(supported, format, active) of each node; empty unless all answer."""
    code, text = cluster.cairn("cluster", "level")
    return [tuple(cell.strip() for cell in line.split("|")[2:]) for line in text.splitlines()[2:] if code == 0]


def not_upgraded(level: str) -> tuple[str, str, str]:
    """What levels() shows for a node of this build whose directory a release of that level wrote."""
    return NEWEST, max(level, LOWEST), max(level, LOWEST)


def unpack(release: str, layout: str) -> str:
    check.needs("xz")
    directory = processes.temporary_directory()
    subprocess.run(["tar", "-xJf", FIXTURES / release / f"{layout}.tar.xz", "-C", directory], check=True)
    return directory


def statements(release: str, name: str, node: processes.Node) -> Iterator[tuple[pgwire.Connection, str]]:
    """Each statement of a script, which ends a line, with its connection. "\\connect NAME;" changes the database."""
    first, *others = (FIXTURES / release / name).read_text().split("\\connect ")
    sections = [({}, first)] + [({"database": database}, text)
                                for database, text in (other.split(";\n", 1) for other in others)]
    for settings, text in sections:
        with node.connect(**settings) as connection:
            yield from ((connection, statement) for statement in text.split(";\n") if statement.strip())


def run_script(release: str, name: str, node: processes.Node) -> None:
    for connection, statement in statements(release, name, node):
        connection.query(statement)


def write_keys(cluster: processes.Cluster) -> None:
    """Through the etcd API, from 0.3 on: a key with two versions, a deleted one, and one with a lease."""
    for words in ("put plain first", "put gone 1", "put plain second", "delete gone",
                  "put leased held --ttl=1000h"):
        cairn(cluster, 0, "kv", *words.split())


def check_keys(node: processes.Node) -> None:
    """What write_keys left, with its revisions."""
    web = Http(node.port)
    found = web.call("kv/range", key=b64("a"), range_end=b64("z"))["kvs"]
    equal([(b64("leased"), b64("held"), "6", "1"), (b64("plain"), b64("second"), "4", "2")],
          [(kv["key"], kv["value"], kv["mod_revision"], kv["version"]) for kv in found])
    equal([b64("leased")], web.call("lease/timetolive", ID=found[0]["lease"], keys=True)["keys"])


def truncate_log(node: processes.Node) -> None:
    """Writes until the engine has flushed and the WAL's first segment is gone."""
    first = node.segments()[0]
    with node.connect() as connection:
        connection.query("CREATE TABLE filler (a text)")
        for _ in range(66):  # a node flushes after 64 MiB of log
            connection.query("INSERT INTO filler VALUES ($1)", os.urandom(2**19).hex())
        processes.until("the first segment is removed", lambda: first not in node.segments())
        connection.query("DROP TABLE filler")


def run_checks(release: str, node: processes.Node) -> str:
    """The rows that check.sql returns, and the error of each statement that fails."""
    lines = []
    for connection, statement in statements(release, "check.sql", node):
        try:
            lines += [repr(row) for row in connection.query(statement).rows]
        except pgwire.PgError as error:
            lines.append(f"ERROR {error.sqlstate} {error.message}")
    # Unlike PostgreSQL, release 0.5 qualifies a visible function in the key of an index.
    return "\n".join(lines).replace("USING btree (public.", "USING btree (") + "\n"


def expected(release: str) -> str:
    """What run_checks returned on the release itself.

    One answer changes with an upgrade: release 0.7 indexed text_root, whose quoted body then calls own.sqrt. So
    `text_root(n) = 6` no longer finds the row 36, although the index has it."""
    text = (FIXTURES / release / "expected.txt").read_text()
    return text.replace("('36',)\n('36',)\n", "('36',)\n") if release == LEVEL_5 else text


def fingerprint(directory: str) -> dict[Path, str]:
    return {path: hashlib.sha1(path.read_bytes()).hexdigest() for path in Path(directory).rglob("*") if path.is_file()}
