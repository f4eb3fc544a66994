"""Drives a chapter's node through its prompt, as a person with a pipe would."""
import functools
import os
import shutil
import signal
import subprocess
import tempfile

from cairntest import check

BUILD = os.environ.get("BUILD", os.path.join(os.path.dirname(__file__), "..", "..", "..", "build"))
STARTED = []  # the processes of the test that runs


def start(command, **options):
    """As subprocess.Popen. `node_test` kills the process before it removes the test's directory."""
    STARTED.append(subprocess.Popen(command, **options))
    return STARTED[-1]


def kill_started():
    while STARTED:
        process = STARTED.pop()
        process.kill()
        process.wait()


class Node:
    """A node on a data directory; `ask` sends a line and returns the answer's first line."""

    def __init__(self, chapter, *flags):
        self.process = start([os.path.join(BUILD, chapter, "node"), *flags], text=True,
                             stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE)

    def send(self, line):
        self.process.stdin.write(line + "\n")
        self.process.stdin.flush()

    def ask(self, line):
        self.send(line)
        return self.process.stdout.readline().rstrip("\n")

    def end(self, *lines):
        """Sends the lines, closes the input; returns (status, output, log)."""
        try:
            out, err = self.process.communicate("".join(line + "\n" for line in lines), timeout=30)
        finally:
            self.process.kill()
        return self.process.returncode, out, err

    def kill(self):
        self.process.send_signal(signal.SIGKILL)
        self.process.communicate()


def survives_kill(chapter, *flags):
    """Puts until it is killed in the middle of a put; what answered OK is there, in order."""
    for round_number in range(3):
        node = Node(chapter, *flags)
        for i in range(50):
            assert node.ask(f"put {round_number}-{i:03} {i}") == "OK"
        node.send(f"put {round_number}-late maybe")
        node.kill()
    status, out, _ = Node(chapter, *flags).end("scan")
    assert status == 0, status
    rows = [line for line in out.splitlines() if "late" not in line]
    assert rows == [f"{r}-{i:03} = {i}" for r in range(3) for i in range(50)], rows


def node_test(function):
    """Registers a test that takes a fresh directory. The processes that it started are killed when it ends."""
    @functools.wraps(function)
    def in_fresh_directory():
        directory = tempfile.mkdtemp(prefix="cairn-node-")
        try:
            function(directory)
        finally:
            kill_started()
            subprocess.run(["chmod", "-R", "u+rwx", directory], check=False)
            shutil.rmtree(directory)
    return check.test(in_fresh_directory)
