"""A check that takes long is not run again while nothing has changed that it rests on.

A pass is cached under build/ with a hash of these files, the kind of machine and the compiler. A cache hit counts as
skipped, never as passed. A check that is run again loses its verdict until it passes. One that is asked for by name
always runs, and `make soak` runs all of them.
"""
import fnmatch
import functools
import hashlib
import os
import re
import subprocess
import threading
import time

from common.chapter import BUILD, read
from pages.pages import tracked_files

# What every check rests on. Of the files at the top, make reads some unasked, and so do gdb and git.
COMMON = re.compile(r"[^/]+$|(tests/support|exercises)/[^/]+\.mk$|lib/|exercises/tool/|exercises/[^/]+/holes"
                    r"|tests/support/(python$|cairntest/check\.py|harness/|deps)")
PAPER = "exercises/exam/README.md"  # a page that a program reads
BEGAN = time.time()  # before anything is built, or waited for
WITHDRAWN = "withdrawn "
OF_CHAPTER = re.compile(r"(chapters|tests|exercises)/([0-9][0-9]-[^/]+)/")
OF_FINAL = re.compile(r"(exercises/)?final/[^/]+")  # with the invariants and hints of its exercise


@functools.lru_cache(maxsize=None)
def digests():
    found = {}
    for path in tracked_files():
        with open(path, "rb") as file:
            found[path] = hashlib.sha256(file.read()).hexdigest() + ("x" if os.access(path, os.X_OK) else "")
    return found


@functools.lru_cache(maxsize=None)
def compiler():
    version = subprocess.run(f"{os.environ.get('CC', 'cc')} --version", shell=True, text=True, stdout=subprocess.PIPE, check=False)
    return version.stdout + os.environ.get("CFLAGS", "")


def files_under(chapters, everything=False):
    """All that belongs to these chapters, with their tests and exercises, and the code below the highest of them. With
    `everything` also all other files but pages."""
    borrowed = tuple(re.findall(r"chapters/[\w/-]+\.(?=c\b)", read("tests/support/suites.mk")))  # by suites of lower chapters

    def counts(path):
        folder = OF_CHAPTER.match(path)
        if folder and folder[2] in chapters:
            return True
        below = folder and folder[1] == "chapters" and folder[2] < max(chapters, default="")
        if path.endswith(".md"):
            return everything and (path == PAPER or "final" in chapters and OF_FINAL.fullmatch(path))
        return everything or below or COMMON.match(path) or path.startswith(borrowed)

    return [path for path in digests() if counts(path)]


def files_named(typed):
    """Those that these lines name, from the top or on the way up to it, also by a pattern."""
    words = {re.sub(r"^(\.\.?/)+", "", word) for word in re.findall(r"[\w./*?-]+", typed) if re.search(r"\w[./]|\.\w", word)}
    return [path for word in words for path in fnmatch.filter(digests(), word)]


class Verdicts:
    """Those of the script tests/course/NAME/run. Unless it is `trusting`, none of them counts."""

    def __init__(self, name, trusting):
        self.script, self.notes = f"tests/course/{name}/run", f"{BUILD}/exercise/{name}.verdicts"
        lines = read(self.notes).splitlines() if trusting and os.path.exists(self.notes) else []
        self.known, self.lock = set(), threading.Lock()
        for line in lines:
            if line.startswith(WITHDRAWN):
                self.known.discard(line[len(WITHDRAWN):])
            else:
                self.known.add(line)

    def line(self, title, files, text=""):
        """What stands for a check in the cache while these files and this text are as they are now."""
        machine = os.uname()
        parts = [machine.sysname, machine.machine, compiler(), BUILD, text]
        parts += [f"{path} {digests()[path]}" for path in sorted({self.script, *files})]
        return f"{hashlib.sha256(chr(0).join(parts).encode()).hexdigest()[:16]}  {title}"

    def holds(self, line):
        with self.lock:
            if line not in self.known:
                self.append(WITHDRAWN + line)
            return line in self.known

    def note(self, line):
        """Unless a file was edited meanwhile: then nobody knows which version of it has passed."""
        if any(not os.path.exists(path) or os.path.getctime(path) > BEGAN for path in digests()):
            return
        with self.lock:
            self.append(line)

    def append(self, line):
        os.makedirs(os.path.dirname(self.notes), exist_ok=True)
        with open(self.notes, "a", encoding="utf-8") as file:
            file.write(line + "\n")
