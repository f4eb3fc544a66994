"""How often is a value copied on its way from a client's socket to the disk? final/life-of-a-statement.md has a
table of the copies, and says why each is made: a copy that is not in the table is one to take out, or to explain.

copies.c, loaded into the nodes, reports every copy of the value. From the write to the disk the way is followed back."""
import os
import platform
import re
import subprocess

from cairntest import processes
from cairntest.check import equal, needs_linux, say, skip, test
from cairntest.processes import CAIRND, COMPILER, Cluster, SLOW
from helpers.clients import CLUSTER_TESTS

PAGE = os.path.join(processes.ROOT, "final", "life-of-a-statement.md")
ROW = re.compile(r"^\| \d+ \| [^|]* \| `(\w+\.c)`: `(\w+)` \|", re.M)
VALUE = "granite that nobody else has written down in any of these nodes before"


class Event:
    def __init__(self, line):
        self.what, source, target, *self.frames = line.split()
        self.source, self.target = (0 if at == "(nil)" else int(at, 16) for at in (source, target))


def events_of(path):
    with open(path) as file:
        return [Event(line) for line in file]


def way_to(events, end):
    """The copies that lead to events[end], from the first on; and where they began."""
    way, at = [], events[end].source
    for event in reversed(events[:end]):
        if event.target != at:
            continue
        if event.what == "read":
            return way[::-1]
        way.append(event)
        at = event.source
    raise AssertionError("the way does not begin at a socket: a copy was made that copies.c does not see")


def first(events, what):
    return next(i for i, event in enumerate(events) if event.what == what)


def functions_of(event):
    """The functions of the program that the copy was made for, innermost first, as (file, function)."""
    text = subprocess.run(["addr2line", "-e", CAIRND, "-f", "-i", *(hex(int(frame, 16) - 1) for frame in event.frames)],
                          text=True, check=True, stdout=subprocess.PIPE).stdout.splitlines()
    return [(os.path.basename(place.split(":")[0]), name) for name, place in zip(text[::2], text[1::2]) if name != "??"]


def is_growth(event):
    """A buffer was too small and moved. Whether one is depends on what it held before, so nobody can list it."""
    return any(function == "mem_realloc" for _, function in functions_of(event))


def start_watched(cluster):
    """What each node reports is in its file; {node: file}."""
    needs_linux("LD_PRELOAD")
    library, reports = os.path.join(cluster.directory, "copies.so"), {}
    subprocess.run([*COMPILER, "-std=c23", "-D_GNU_SOURCE", "-O1", "-fno-builtin", "-fPIC", "-shared",
                    "-o", library, os.path.join(CLUSTER_TESTS, "copies.c"), "-ldl"], check=True)
    for node in cluster.nodes:
        reports[node] = os.path.join(cluster.directory, f"copies{node.number}")
        node.start(env={**os.environ, "LD_PRELOAD": library, "COPIES_OF": VALUE, "COPIES_TO": reports[node]})
    return reports


@test
def an_inserted_value_is_copied_only_where_the_page_says():
    if platform.system() != "Linux" or SLOW > 1:
        skip("copies are watched on Linux, in nodes without a sanitizer")
    cluster = Cluster(flags=["--leaders-apart"])  # the page is about a leader that stays
    reports = start_watched(cluster)
    with cluster:
        leader = cluster.leader()
        gateway = next(node for node in cluster.nodes if node is not leader)
        with gateway.connect() as connection:
            connection.query("CREATE TABLE stones (id int PRIMARY KEY, name text)")
            connection.query(f"INSERT INTO stones VALUES (1, '{VALUE}')")
        sent, logged = events_of(reports[gateway]), events_of(reports[leader])
    copies = way_to(sent, first(sent, "send")) + way_to(logged, first(logged, "disk"))
    copies = [copy for copy in copies if not is_growth(copy)]
    with open(PAGE) as page:
        expected = ROW.findall(page.read())
    unknown = []
    for k, copy in enumerate(copies):
        functions = functions_of(copy)
        if expected[k:k + 1] and expected[k] in functions:
            say(f"{k + 1}. {':'.join(expected[k])}")
        else:
            unknown.append(k + 1)
            say(f"{k + 1}. not as the page says: {', for '.join(':'.join(place) for place in functions[:6])}")
    equal([], unknown, "copies that the page does not know")
    equal(len(expected), len(copies), "copies in all")
