"""Runs a learner's program with limits on its CPU time, memory and files."""
from __future__ import annotations

import contextlib
import os
import signal
import subprocess
import sys
import time
from pathlib import Path
from typing import IO, Mapping, Sequence

FILE_LIMIT_MB = 256
MEMORY_LIMIT_MB = int(os.environ.get("CAIRN_MEMORY_LIMIT_MB", "2048"))  # an autograder sets a lower one
OUT_OF_MEMORY = 256  # in place of an exit status
CHECK_INTERVAL_S = 0.1
LEFT_MAX_BYTES, END_KEPT_BYTES = 32 << 20, 1 << 20


def resident_mb(pid: int) -> int:
    """0 if the process has ended. `ulimit -v` is of no use here, because AddressSanitizer cannot start under it."""
    try:
        if sys.platform == "linux":
            return int(Path(f"/proc/{pid}/statm").read_text().split()[1]) * os.sysconf("SC_PAGESIZE") >> 20
        return int(subprocess.run(["ps", "-o", "rss=", "-p", str(pid)], capture_output=True).stdout) >> 10
    except (OSError, ValueError):
        return 0


def run_limited(command: Sequence[str], environment: Mapping[str, str], sink: IO[str] | int, cpu_s: int,
                wall_s: float, folder: str | None = None) -> int | None:
    """Returns the exit status, OUT_OF_MEMORY, or None if the program has not ended after `wall_s`."""
    limits = f'ulimit -c 0; ulimit -S -t {cpu_s}; ulimit -f {FILE_LIMIT_MB * 2048}; exec "$@"'
    deadline = time.monotonic() + wall_s
    with subprocess.Popen(["sh", "-c", limits, "sh", *command], env=environment, stdin=subprocess.DEVNULL,
                          stdout=sink, stderr=sink, cwd=folder) as process:
        try:
            while time.monotonic() < deadline:
                with contextlib.suppress(subprocess.TimeoutExpired):
                    return process.wait(CHECK_INTERVAL_S)
                if not isinstance(sink, int) and os.fstat(sink.fileno()).st_size >= FILE_LIMIT_MB << 20:
                    return -signal.SIGXFSZ  # a program that uses env_uv ignores this signal
                if resident_mb(process.pid) >= MEMORY_LIMIT_MB:
                    process.send_signal(signal.SIGXCPU)  # the grader then writes the call stack into the trace
                    with contextlib.suppress(subprocess.TimeoutExpired):
                        process.wait(2)
                    return OUT_OF_MEMORY
            return None
        finally:
            process.kill()


def shorten(path: Path) -> None:
    """Keeps only the last lines of a very long file. Each test has its own files, so they would add up."""
    if path.stat().st_size > LEFT_MAX_BYTES:
        with path.open("rb") as file:
            file.seek(-END_KEPT_BYTES, os.SEEK_END)
            end = file.read()
        path.write_bytes(b"... (earlier lines omitted)\n" + end[end.find(b"\n") + 1:])
