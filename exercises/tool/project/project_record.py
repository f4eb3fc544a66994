"""Replays a run of the project with grader/recorder.c, and reads its records.

The replay is a second program, so grading is not slowed down. It has the probes of lib/observe/probe.h, and the
learner's files are compiled with -O0, because an optimizer merges the lines of different sends. Its environment
controls it:

  CAIRN_RECORD          the file for the records
  CAIRN_RECORD_WINDOWS  three numbers for each Window. The replay ends with the last one.
  CAIRN_RECORD_CPU_S    after so much CPU time, the last window begins at once
  CAIRN_RECORD_AT       the number of an event: recorder_stop_here is called there, and no window opens long before it

A record is a line with the fields of Record. Its kind is one of lib/observe/probe.h, or:

  [ ]  a window begins or ends      b  a node starts         B  the basic blocks that have run since the last B
  T    line `object` of the trace   F  a disk operation      U  a power cut has undone or torn write number `object`
  E    a node applies entry `object`; `length` is 1 if it is the first to do so
  L    a node's reported log: the applied and commit indexes, the index before the first entry given, and the terms
  =    defines a list of addresses, to which later records refer by its number
"""
from __future__ import annotations

import os
import re
import shutil
import subprocess
from pathlib import Path
from typing import Callable, NamedTuple, Sequence

from common.chapter import Trouble
from project.project_build import compile_files, files_in, folder_of, lib_objects, link, remembered
from project.project_limits import run_limited

SIMULATOR = "chapters/06-simulation/src"
PROBED = ("lib/coroutines/co.c", "lib/env/env.c", "lib/env/env_stream.c", "lib/env/env_timer.c",
          f"{SIMULATOR}/env_sim_net.c", f"{SIMULATOR}/env_sim_work.c")
REPLAY_CPU_LIMIT_S = 60
WINDOWS_MAX = 64  # as in recorder.c
FOREVER_US = 10**15


class Window(NamedTuple):
    from_us: int
    to_us: int
    records_max: int


class Record(NamedTuple):
    kind: str
    number: int  # of the latest event
    us: int
    node: int
    addresses: int
    peer: int
    object: int  # an address, or the number of one direction of a connection; number ^ 1 is the other direction
    offset: int
    length: int  # of a disk operation: its status
    text: str  # of a write: its first bytes, in hexadecimal; of F: operation, path and text; of E: command and reply


class Frame(NamedTuple):
    function: str
    path: str
    line: int

    @property
    def file(self) -> str:
        return os.path.basename(self.path)

    @property
    def place(self) -> str:
        return f"{self.file}:{self.line}"


class Block(NamedTuple):
    start: Frame
    site: Frame | None  # from which its function was called, if that is in the learner's files


Frames = tuple[Frame, ...]
Blocks = tuple[Block, ...]


class Recording(NamedTuple):
    records: list[Record]
    frames: dict[int, Frames]  # by the number of a list of addresses: those in the learner's files
    blocks: dict[int, Blocks]  # likewise, for the records of kind B
    folder: Path


def build_replay(program: Path) -> Path:
    folder = folder_of(program)
    # With DWARF 5, addr2line 2.40 takes the functions of headers for those of the file that includes them.
    flags = ["-iquote", str(folder), "-w", "-O0", "-gdwarf-4", "-fno-omit-frame-pointer",
             "-fsanitize-coverage=trace-pc"]
    own = compile_files(files_in(folder, "*.c"), flags, is_checked=False)
    probed = compile_files([Path(name) for name in PROBED], ["-iquote", SIMULATOR, "-w", "-DCAIRN_PROBES"],
                           is_checked=False)
    replaced = tuple(f"/{name[:-2]}.o" for name in PROBED)
    support = [word for word in remembered("project/grader") if not word.endswith(replaced)]
    lib = {**lib_objects(support), **{Path(name).stem: path for name, path in zip(PROBED, probed)}}
    return link(folder, own, probed + support, program.with_name("replay"), lib)


def merge_windows(windows: Sequence[Window]) -> list[Window]:
    """In order and without overlap. The last one given stays the last, and keeps its own limit."""
    *earlier, last = windows
    merged: list[Window] = []
    for window in sorted(each for each in earlier if each.from_us < last.from_us):
        if merged and window.from_us <= merged[-1].to_us:
            old = merged.pop()
            window = Window(old.from_us, max(old.to_us, window.to_us), old.records_max + window.records_max)
        merged.append(window._replace(to_us=min(window.to_us, last.from_us - 1)))
    return [*merged[1 - WINDOWS_MAX:], last]


def source_finder(folder: Path) -> Callable[[str], str]:
    """Maps a path from addr2line to a file in `folder`, or to "". Only the ends are compared, because the tree may
    have moved since it was compiled."""
    own = {f"/{path}".replace("//", "/").rpartition("../")[2]: str(path) for path in files_in(folder, "*.[ch]")}

    def find(name: str) -> str:
        name = os.path.normpath(name)
        return next((path for end, path in own.items() if name.endswith(end)), "")
    return find


def symbolize(replay: Path, folder: Path, lists: dict[int, list[int]]) -> dict[int, Frame]:
    """The addresses in the learner's files; none without addr2line."""
    frames: dict[int, Frame] = {}
    if shutil.which("addr2line"):
        symbols = subprocess.check_output(["nm", replay], text=True)
        origin = int(re.findall(r"^(\w+) T _?node_start$", symbols, re.M)[0], 16)
        offsets = sorted({each for offsets in lists.values() for each in offsets if 0 < origin + each < 1 << 32})
        lines = subprocess.run(["addr2line", "-f", "-e", replay], capture_output=True, text=True, errors="replace",
                               input="".join(f"{origin + each:x}\n" for each in offsets)).stdout.splitlines()
        find_source = source_finder(folder)
        for offset, function, place in zip(offsets, lines[::2], lines[1::2]):
            if found := re.match(r"(.*):([1-9]\d*)", place):
                if path := find_source(found[1]):
                    frames[offset] = Frame(function, path, int(found[2]))
    return frames


def check_replay(original: Path, replayed: Path) -> None:
    """The simulator's hash would also differ for padding that is not initialized, so the traces are compared."""
    with original.open("rb") as first, replayed.open("rb") as second:
        lines, repeats = ((line for line in file if not line.startswith(b"fields\t")) for file in (first, second))
        for line, again in zip(lines, repeats):
            if line.startswith(b"frame\t") or not line.endswith(b"\n"):
                return
            if line != again and again.endswith(b"\n"):
                ms = int(line.split(b"\t")[1])
                raise Trouble(f"The replay differs from the run at {ms / 1000:.3f} s. The program may depend on memory "
                              "that is freed or not initialized, or on addresses. Try VARIANT=asan.")


def record(program: Path, arguments: Sequence[str], trace: Path, windows: Sequence[Window],
           **variables: int) -> Recording:
    """`arguments` are the test, the seed and any rounds of the run that wrote `trace`."""
    replay = build_replay(program)
    output, replayed = replay.with_suffix(".records"), replay.with_suffix(".trace")
    output.write_text("")
    environment = {**os.environ, **{name: str(value) for name, value in variables.items()}, "CAIRN_RECORD": str(output),
                   "CAIRN_RECORD_WINDOWS": " ".join(str(max(0, n)) for each in merge_windows(windows) for n in each)}
    command = [str(replay), *arguments[:2], str(replayed), *arguments[2:]]
    if run_limited(command, environment, subprocess.DEVNULL, REPLAY_CPU_LIMIT_S, 10 * REPLAY_CPU_LIMIT_S) is None:
        raise Trouble("The replay is blocked.")
    check_replay(trace, replayed)
    records, lists = [], {}
    for line in output.read_text(errors="replace").split("\n")[:-1]:
        row = line.split("\t")
        if row[0] == "=":
            lists[int(row[1])] = [int(word) for word in row[2:]]
        else:
            records.append(Record._make([row[0], *map(int, row[1:9]), "\t".join(row[9:])]))
    known = symbolize(replay, folder_of(program), lists)
    frames = {key: tuple(known[each] for each in offsets if each in known) for key, offsets in lists.items()}
    blocks = {}
    for key in {each.addresses for each in records if each.kind == "B"}:
        pairs = zip(lists[key][::2], lists[key][1::2])
        blocks[key] = tuple(Block(known[start], known.get(site)) for start, site in pairs if start in known)
    return Recording(records, {0: (), **frames}, blocks, folder_of(program))
