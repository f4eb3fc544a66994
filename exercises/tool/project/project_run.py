"""`make project-run`: the project's nodes as real processes, and a prompt that speaks the text protocol."""
from __future__ import annotations

import contextlib
import importlib
import io
import os
import re
import secrets
import signal
import socket
import subprocess
import sys
import time
from pathlib import Path
from typing import BinaryIO

from common.chapter import Trouble

HELP = r"Type a request, or \node N (connect to it), \kill N, \start N, \q."
TIMEOUT_S = 10


class Cluster:
    def __init__(self, program: Path, size: int, port: int, folder: Path) -> None:
        self.program, self.size, self.port, self.folder = program, size, port, folder
        self.processes: dict[int, subprocess.Popen[bytes]] = {}

    def is_running(self, node: int) -> bool:
        return node in self.processes and self.processes[node].poll() is None

    def start(self, node: int) -> None:
        if self.is_running(node):
            print(f"node {node} is already running")
            return
        self.folder.mkdir(parents=True, exist_ok=True)
        log = self.folder / f"n{node}.log"
        with log.open("ab") as sink:
            offset = sink.tell()
            self.processes[node] = subprocess.Popen(
                [self.program, str(node), str(self.size), str(self.port), self.folder / f"n{node}"],
                stdin=subprocess.DEVNULL, stdout=sink, stderr=sink)
        deadline = time.monotonic() + 6 * TIMEOUT_S
        while b"node_start succeeded" not in log.read_bytes()[offset:]:
            if not self.is_running(node) or time.monotonic() > deadline:
                raise Trouble(f"node {node} did not start\n{log.read_bytes()[offset:].decode(errors='replace')}")
            time.sleep(0.02)
        print(f"node {node} serves on 127.0.0.1:{self.port + node - 1}")

    def kill(self, node: int) -> None:
        if process := self.processes.pop(node, None):
            process.kill()
            process.wait()


class Client:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.node = cluster, 1
        self.name, self.sequence = f"prompt-{secrets.token_hex(6)}", 0
        self.connection: tuple[socket.socket, BinaryIO] | None = None
        self.in_transaction = False
        self.has_lost_transaction = False  # it ended before the user's COMMIT or ROLLBACK

    def switch_to(self, node: int) -> None:
        if self.connection:
            self.connection[1].close()
            self.connection[0].close()
        if self.in_transaction:
            print("the connection was closed, which ends its transaction")
            self.has_lost_transaction = True
        self.node, self.connection, self.in_transaction = node, None, False

    def ask(self, request: str) -> str:
        if re.search("[\udc80-\udcff]", request):  # undecodable bytes
            return "ERROR the line is not UTF-8; to correct text beyond ASCII, clear the line with Ctrl-U"
        if not self.cluster.is_running(self.node):
            return f"UNAVAILABLE node {self.node} is not running"
        try:
            if not self.connection:
                stream = socket.create_connection(("127.0.0.1", self.cluster.port + self.node - 1), TIMEOUT_S)
                self.connection = stream, stream.makefile("rb")
            self.connection[0].sendall(request.encode() + b"\n")
            reply = self.connection[1].readline().decode(errors="replace")
        except OSError as error:
            return f"UNAVAILABLE node {self.node}: {error}"
        return reply[:-1] if reply.endswith("\n") else f"UNAVAILABLE node {self.node} closed the connection"

    def execute(self, request: str) -> str:
        """The rest of a transaction that has failed is refused, because it would run outside it."""
        verb = request.partition(" ")[0].upper().rstrip(";")
        if self.has_lost_transaction and verb != "BEGIN":
            self.has_lost_transaction = verb not in ("COMMIT", "ROLLBACK")
            if self.has_lost_transaction:
                return "ERROR the transaction has failed; requests are refused until ROLLBACK"
            return "OK" if verb == "ROLLBACK" else "ABORTED the transaction had already failed"
        expects_transaction = verb == "BEGIN" or (self.in_transaction and verb not in ("COMMIT", "ROLLBACK"))
        reply = self.send(request)
        self.has_lost_transaction = expects_transaction and not self.in_transaction
        return reply

    def send(self, request: str) -> str:
        """Retries on the next node, but only requests that are safe to repeat."""
        verb = request.partition(" ")[0]
        if verb in ("PUT", "DEL", "ADD") and self.cluster.size > 1 and not self.in_transaction:
            self.sequence += 1
            verb, request = "ONCE", f"ONCE {self.name} {self.sequence} {request}"
        may_move = not self.in_transaction
        deadline = time.monotonic() + TIMEOUT_S
        while True:
            repeatable = verb.upper() in ("GET", "ONCE", "BEGIN", "SELECT") or not self.cluster.is_running(self.node)
            reply = self.ask(request)
            if not reply.startswith("UNAVAILABLE"):
                break
            self.switch_to(self.node % self.cluster.size + 1)
            if not (may_move and repeatable) or time.monotonic() > deadline:
                break
            time.sleep(0.05)
        if reply.startswith("ABORTED") or reply == "OK" and verb in ("BEGIN", "COMMIT", "ROLLBACK"):
            self.in_transaction = verb == "BEGIN" and reply == "OK"
        return reply


def keep_typed_bytes() -> None:
    """Makes input() return what was typed, in any locale. At a terminal, it also gets a history."""
    if isinstance(sys.stdin, io.TextIOWrapper):
        sys.stdin.reconfigure(encoding="utf-8", errors="surrogateescape")
    if not sys.stdin.isatty():
        return
    os.environ["LC_ALL"] = "C"  # readline then edits bytes; otherwise it drops those that it cannot decode
    with contextlib.suppress(ImportError):
        readline = importlib.import_module("readline")
        for setting in "input-meta on", "output-meta on", "convert-meta off":
            readline.parse_and_bind(f"set {setting}")


def prompt(cluster: Cluster) -> None:
    client = Client(cluster)
    actions = {"node": client.switch_to, "kill": cluster.kill, "start": cluster.start}
    keep_typed_bytes()
    while (line := input(f"node {client.node}> " if sys.stdin.isatty() else "").strip(" \t\r")) != r"\q":
        match = re.fullmatch(r"\\(node|kill|start) +([0-9]{1,9})", line)
        if match and not 1 <= int(match[2]) <= cluster.size:
            print(f"there is no node {match[2]}: this stage has {cluster.size}, numbered from 1")
        elif match:
            actions[match[1]](int(match[2]))
            if match[1] == "kill" and int(match[2]) == client.node:
                client.switch_to(client.node)
        elif line:
            print(HELP if line.startswith("\\") else client.execute(line), flush=True)


def run(program: Path, size: int, port: int, folder: Path, with_psql: bool = False) -> None:
    cluster = Cluster(program, size, port, folder)
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    try:
        for node in range(1, size + 1):
            cluster.start(node)
        if with_psql:
            print(f"In another terminal, run: psql -h 127.0.0.1 -p {port}")
        print(f"Data and logs are in {folder}/. {HELP}")
        with contextlib.suppress(EOFError):
            prompt(cluster)
    finally:
        for node in list(cluster.processes):
            cluster.kill(node)
