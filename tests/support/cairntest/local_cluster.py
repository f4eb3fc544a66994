"""A cluster that is managed with `cairn cluster`."""
from __future__ import annotations

import os
import signal
from pathlib import Path
from typing import Any

from cairntest import processes
from cairntest.check import equal


class LocalCluster:
    def __init__(self, nodes: int = 3, port: int | None = None, program: str = processes.CAIRN) -> None:
        self.program = program
        self.cluster = processes.Cluster(nodes)  # it ends the nodes with the program
        self.directory, self.size, self.port = self.cluster.directory, nodes, port or self.cluster.port
        self.pids = self.cluster.pids

    def run(self, *words: str, **options: Any) -> tuple[int, str]:
        code, text = processes.run_program([self.program, *words, f"--dir={self.directory}"], 120, **options)
        return code, text

    def cairn(self, *words: str, status: int = 0, **options: Any) -> str:
        code, text = self.run(*words, **options)
        equal(status, code, f"{words}: {text}")
        return text

    def start(self, *flags: str) -> LocalCluster:
        self.cairn("cluster", "start", f"--port={self.port}", f"--nodes={self.size}", *flags)
        return self

    def stop(self) -> None:
        self.cairn("cluster", "stop")

    def pid(self, node: int) -> int:
        return int(Path(self.directory, f"n{node}.pid").read_text(encoding="utf-8"))

    def arguments(self, node: int) -> str:
        return str(processes.process_field(self.pid(node), "args"))

    def kill(self, node: int) -> None:
        os.kill(self.pid(node), signal.SIGKILL)
        processes.until(f"the end of node {node}", lambda: f"node {node} runs" not in self.run("cluster", "status")[1])
