"""Clusters of real cairnd processes: temporary directories, and nothing left behind.

What a test sees of the machine goes through here. Every process started is killed when the program ends, however
it ends; directories stay only when a test failed (and are named then).
"""
import atexit
import glob
import os
import resource
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time

from cairntest import check, pgwire
from cairntest.ports import free_ports
from cairntest.stir import stir

ROOT = os.path.abspath(os.path.join(os.path.dirname(__file__), "..", "..", ".."))
COMPILER = shlex.split(os.environ.get("CC") or "cc")
BUILD = os.path.abspath(os.environ.get("BUILD", os.path.join(ROOT, "build")))
CAIRND = os.path.join(BUILD, "cairnd")
CAIRN = os.path.join(BUILD, "cairn")
# A sanitizer slows a node down: deadlines, which only end a test that hangs, are longer then.
SLOW = 3.0 if os.path.basename(BUILD) in ("asan", "tsan", "cov") else 1.0
ENGINE = [f"--engine={os.environ['CLUSTER_ENGINE']}"] if os.environ.get("CLUSTER_ENGINE") else []
READY_S = 30.0 * SLOW
TABLES = "16"  # the first range that holds tables


class Timeout(Exception):
    pass


def until(what, condition, deadline_s=READY_S, every_s=0.02):
    """Polls until the condition holds and returns its value. Lost connections and errors count as "not yet"."""
    end, last = time.monotonic() + deadline_s, None
    while True:
        try:
            value = condition()
            if value:
                return value
        except (pgwire.PgError, pgwire.Lost) as problem:
            last = problem
        if time.monotonic() > end:
            raise Timeout(f"{what}: not within {deadline_s:.0f} s{f' (last: {last})' if last else ''}")
        time.sleep(every_s)


# ---- what must not outlive the program ---------------------------------------------------------------

_children, _clusters, _directories, _unmount = [], [], [], []


def temporary_directory():
    path = tempfile.mkdtemp(prefix="cairn-cluster-")
    _directories.append(path)
    return path


def process_field(pid, field):
    """What ps says about a process, such as "args" or "rss"; empty if it has ended."""
    return subprocess.run(["ps", "-ww", "-o", f"{field}=", "-p", str(pid)], text=True, capture_output=True).stdout.strip()


def raise_open_files():
    """Raises this process's limit on open files as far as the system allows, and returns it. macOS starts with 256."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    wanted = min(hard % 2 ** 64, 2 ** 31 - 1)
    while wanted > soft:
        try:
            resource.setrlimit(resource.RLIMIT_NOFILE, (wanted, hard))
            return wanted
        except (OSError, ValueError):
            wanted //= 2
    return soft


def mount_small(size_mib):
    """A file system of its own of that size. Needs the right to mount; None if that is not given."""
    path = os.path.join(temporary_directory(), "disk")
    os.mkdir(path)
    if sys.platform != "linux":
        return None
    done = subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={size_mib}m", "tmpfs", path],
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    if done.returncode != 0:
        return None
    _unmount.append(path)
    return path


def clean_up():
    for cluster in _clusters:
        for pid in cluster.pids():
            try:
                os.kill(pid, signal.SIGKILL)
            except (ProcessLookupError, PermissionError):
                pass
    for child in _children:
        if child.poll() is None:
            child.kill()
        child.wait()
    for path in _unmount:
        subprocess.run(["umount", "-l", path], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    _unmount.clear()
    for path in _directories:
        if check.failures and os.environ.get("CLUSTER_KEEP"):
            print(f"kept for you to look at: {path}", flush=True)
        else:
            shutil.rmtree(path, ignore_errors=True)
    _directories.clear()


def remove_stopped_clusters():
    """Frees their disk space. A cluster that is still running may be shared with the next test."""
    if not (check.failures and os.environ.get("CLUSTER_KEEP")):
        running = {str(cluster.directory) for cluster in _clusters if cluster.pids()}
        for path in {str(cluster.directory) for cluster in _clusters}.intersection(_directories) - running:
            shutil.rmtree(path, ignore_errors=True)


atexit.register(clean_up)
check.after_each.append(remove_stopped_clusters)


def on_signal(number, _frame):
    clean_up()
    os._exit(128 + number)


for _number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
    signal.signal(_number, on_signal)


# ---- programs ----------------------------------------------------------------------------------------

def needs_program_of(command, options):
    if "/" not in str(command[0]):
        check.needs(command[0], (options.get("env") or os.environ).get("PATH"))


def spawn(command, **options):
    needs_program_of(command, options)
    child = subprocess.Popen(command, **options)
    _children.append(child)
    return child


def run_program(command, deadline_s=60.0, errors="replace", **options):
    """Runs to the end: (exit status, what it printed on both outputs)."""
    needs_program_of(command, options)
    options.setdefault("stdin", subprocess.DEVNULL)
    done = subprocess.run([str(word) for word in command], stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          timeout=deadline_s * SLOW, **options)
    return done.returncode, done.stdout.decode(errors=errors)


class Node:
    def __init__(self, cluster, number, data):
        self.cluster, self.number, self.data = cluster, number, data
        self.port = cluster.port + number - 1
        self.log = f"{data}.log" if cluster.logs is None else os.path.join(cluster.logs, f"n{number}.log")
        self.process = None
        self.joins = False  # else it is one of those that found the cluster

    def command(self):
        others = [node for node in self.cluster.nodes if self.joins or not node.joins]
        addresses = ",".join(f"127.0.0.1:{node.port}" for node in others[:15])
        return [CAIRND, f"--node-id={self.number}", f"--port={self.port}", f"--data={self.data}",
                f"--{'join' if self.joins else 'found'}={addresses}", *self.cluster.flags]

    @property
    def running(self):
        return self.process is not None and self.process.poll() is None

    def start(self, **options):
        assert not self.running
        with open(self.log, "ab") as log:
            self.process = spawn(self.command(), stdin=subprocess.DEVNULL, stdout=log,
                                 stderr=subprocess.STDOUT, **options)
        return self

    def kill(self):
        """SIGKILL; returns the time of death."""
        self.process.send_signal(signal.SIGKILL)
        died = time.monotonic()
        self.process.wait()
        return died

    def connect(self, **settings):
        return pgwire.Connection(self.port, **{"timeout_s": 30 * SLOW, "connect_timeout_s": 5 * SLOW, **settings})

    def serves(self):
        with self.connect(timeout_s=10 * SLOW) as connection:
            return connection.query("SELECT 1").value == "1"

    def await_serving(self, deadline_s=READY_S):
        def serving():
            assert self.running, f"node {self.number} has ended:\n{self.log_tail()}"
            return self.serves()
        until(f"node {self.number} serves", serving, deadline_s)
        return self

    def await_end(self, deadline_s=READY_S):
        """The exit status of a node that is expected to end by itself."""
        try:
            return self.process.wait(deadline_s)
        except subprocess.TimeoutExpired:
            raise Timeout(f"node {self.number} does not end\n{self.log_tail()}") from None

    def log_text(self):
        with open(self.log, errors="replace") as log:
            return log.read()

    def log_tail(self, lines=15):
        return "".join(f"    {line}\n" for line in self.log_text().splitlines()[-lines:])

    def segments(self):
        return sorted(glob.glob(os.path.join(self.data, "log", "wal-*.seg")))


class Cluster:
    """Three cairnd processes with the directories DIR/n1, DIR/n2, DIR/n3."""

    def __init__(self, nodes=3, flags=(), directory=None, logs=None, room=2):
        self.directory = directory or temporary_directory()
        self.logs = logs
        self.flags = list(flags) + ENGINE
        self.port = free_ports(nodes + room)  # for those that are added
        self.nodes = []
        self.stirring = None  # the event that ends it
        for k in range(1, nodes + 1):
            self.nodes.append(Node(self, k, os.path.join(self.directory, f"n{k}")))
        _clusters.append(self)

    def __getitem__(self, number):
        return self.nodes[number - 1]

    def __enter__(self):
        return self.start()

    def __exit__(self, kind, *_):
        if kind is not None:
            for node in self.nodes:
                if os.path.exists(node.log):
                    print(f"  the end of {node.log}:\n{node.log_tail()}", end="", flush=True)
        self.kill_all()

    def pids(self):
        """Also of nodes that `cairn cluster start` started in this directory."""
        pids = [node.process.pid for node in self.nodes if node.running]
        for path in glob.glob(os.path.join(self.directory, "n*.pid")):
            try:
                with open(path) as file:
                    pid = int(file.read())
                if self.directory in process_field(pid, "args"):
                    pids.append(pid)
            except (OSError, ValueError):
                pass
        return pids

    def start(self):
        for node in self.nodes:
            if not node.running:
                node.start()
        for node in self.nodes:
            node.await_serving()
        # A test that keeps leaders apart places them itself.
        if os.environ.get("CLUSTER_STIR") and "--leaders-apart" not in self.flags and self.stirring is None:
            self.stirring = threading.Event()
            threading.Thread(target=stir, args=(self.port, len(self.nodes), self.stirring), daemon=True).start()
        return self

    def add(self, **options):
        """One more node, which joins and serves."""
        number = len(self.nodes) + 1
        node = Node(self, number, os.path.join(self.directory, f"n{number}"))
        node.joins = True
        self.nodes.append(node)
        return node.start(**options).await_serving()

    def kill_all(self):
        if self.stirring is not None:
            self.stirring.set()
            self.stirring = None
        running = [node for node in self.nodes if node.running]
        for node in running:
            node.process.send_signal(signal.SIGKILL)
        for node in running:
            node.process.wait()

    def cairn(self, *words, deadline_s=60.0):
        reads_files = words[:2] in (("backup", "list"), ("backup", "verify"))
        target = [] if reads_files else [f"--port={self.port}", f"--nodes={len(self.nodes)}"]
        return run_program([CAIRN, *words, *target], deadline_s)

    def status(self):
        """What `cairn status` says: {node: {column: cell}}."""
        return {int(row["node"]): row for row in self.status_table(0)}

    def group(self, name):
        """Its row in the second table: {column: cell}, empty if it has none."""
        return next((row for row in self.status_table(1) if row["range"] == name), {})

    def status_table(self, which):
        _, text = self.cairn("status")
        table = text.partition("\n\n")[2 * which]
        rows = [[cell.strip() for cell in line.split("|")] for line in table.splitlines() if "|" in line]
        return [dict(zip(rows[0], row)) for row in rows[1:]]

    def ranges(self):
        """The ranges that hold keys, in their order: [{column: cell}]."""
        return [row for row in self.range_list() if row["range"] != "clock"]

    def range_list(self):
        """What `cairn range list` says: [{column: cell}]."""
        code, text = self.cairn("range", "list")
        rows = [[cell.strip() for cell in line.split("|")] for line in text.splitlines() if "|" in line]
        return [dict(zip(rows[0], row)) for row in rows[1:]] if code == 0 and rows else []

    def leader(self, deadline_s=READY_S, group=TABLES):
        """The node that says it leads the group, in the highest term any node knows."""
        def find():
            number = self.group(group).get("leader", "-")
            return number != "-" and self[int(number)]
        return until(f"a leader of group {group}", find, deadline_s)

    def clock_leader(self):
        return self.leader(group="clock")

    def await_converged(self, deadline_s=READY_S):
        """All nodes up, and every node has applied what the leader has committed."""
        def equal():
            row, count = self.group(TABLES), len(self.nodes)
            return row.get("replicas up") == f"{count} of {count}" and row["lag"] == "0"
        until("all nodes have applied the same", equal, deadline_s)


def require_programs():
    missing = [path for path in (CAIRND, CAIRN) if not os.access(path, os.X_OK)]
    if missing:
        sys.exit(f"missing: {', '.join(missing)} (run make first)")
