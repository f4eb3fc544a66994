"""Programs in which some objects take the place of the reference's.

The Makefile keeps the command that compiles a directory, and for every program the explicit list of
objects and libraries that it is linked from, in files. An overlay is compiled with those commands and
takes its objects' places in that list; nothing of the reference is touched or compiled anew. Where it
changes or adds a header, a merged folder (links to the reference's files, the overlay's on top) takes the
chapter's place on the include path, and every object that includes a changed header is compiled again.

An object is named by the hash of what it is made from and lies in build/exercise/objects, so that no two
overlays, and no two runs, compile the same thing twice.
"""
import functools
import glob
import hashlib
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import threading
from concurrent.futures import ThreadPoolExecutor

from common import layout
from common.chapter import BUILD, MAKE, ROOT, WORK, Trouble, read, source_of, write
from common.source_file import encode

# Learners' objects are checked for stray reads and writes, all of the program for leaks. The
# reference's objects stay as they are: the memory allocator sees what they do with theirs, too.
CHECK = ["-fsanitize=address,undefined", "-fno-sanitize-recover=all"]
# A program that may lie anywhere is put by some kernels where the checker has its own memory (as in the Makefile).
CHECKED_LINK = [*CHECK, *(["-no-pie"] if sys.platform == "linux" else [])]
CHECKED_FLAGS = ["-O1", "-g", "-fno-omit-frame-pointer", "-DARENA_REDZONE_BYTES=16", *CHECK]
DEBUG_FLAGS = ["-O0", "-g", "-fno-inline"]
OBJECTS = f"{BUILD}/exercise/objects"
CORES = len(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else os.cpu_count() or 1
CORES = min(CORES, int(os.environ.get("CAIRN_CORES_MAX", CORES)))  # an autograder has memory for one test at a time
MAKING = threading.Lock()  # two runs of make at once would write the same files
PROBING = threading.Lock()
PROBE = ("#include <stdlib.h>\n"  # with an argument, it leaks
         "int main(int count, char **words) { for (int i = 0; count > 1 && i < 9; i++) words[0] = malloc(9); }\n")
NO_CHECKS = "memory errors, leaks and undefined behaviour were not checked"
WARNINGS = []  # the checks that could not run in this grading


def plain_environment(**more):
    """Without what make hands down: what is started here starts afresh."""
    env = {name: value for name, value in os.environ.items()
           if name not in ("MAKEFLAGS", "MFLAGS", "MAKELEVEL", "MAKEOVERRIDES", "CH", "STEP", "LESSON", "TEST", "MINE")}
    return dict(env, **more)


def run(command, **more):
    return subprocess.run(command, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, errors="replace",
                          env=plain_environment(), check=False, **more)


def build(goals):
    """Has make bring the goals (paths below build/) up to date; says so if there is work to do."""
    shows_progress = sys.stderr.isatty() and os.environ.get("TERM") != "dumb"
    with MAKING, subprocess.Popen([MAKE, "-s", "V=1", f"-j{CORES}", *(f"{BUILD}/{goal}" for goal in goals)], text=True,
                                  errors="replace", stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                  stderr=subprocess.STDOUT, env=plain_environment()) as make:
        said = []
        for line in make.stdout:
            if line.startswith("  CC ") and not any(old.startswith("  CC ") for old in said):
                print("building the lower layers (only once; a minute or two on a clean clone) ...", file=sys.stderr)
            if line.startswith("installing "):
                sys.stderr.write(line)
            elif shows_progress and (step := re.search(r"step \d+ of \d+", line)):
                print(f"{step[0]}\r", end="", file=sys.stderr, flush=True)
            said.append(line)
    if shows_progress:
        print("\033[K", end="", file=sys.stderr, flush=True)
    if make.returncode != 0:
        raise Trouble("the reference does not build:\n" + "".join(said))


def build_reference(*chapters):
    """The suites on the reference, from which overlays take all other objects. Also takes whatever has `suites`."""
    build(sorted({f"tests/{suite}" for chapter in chapters for suite in chapter.suites}))


def remembered(path):
    text = read(f"{BUILD}/{path}").lstrip(": ")
    return shlex.split(text) if set("\"'\\") & set(text) else text.split()  # shlex is slow, and lists are long


class Digests:
    """What headers on an include path hold, each looked at once."""

    def __init__(self):
        self.known, self.lock = {}, threading.Lock()

    def of(self, folder):
        with self.lock:
            if folder not in self.known:
                digest = hashlib.sha256()
                for path in sorted(glob.glob(f"{folder}/*.h")):
                    digest.update(os.path.basename(path).encode() + b"\0" + encode(read(path)) + b"\0")
                self.known[folder] = digest.hexdigest()
            return self.known[folder]


DIGESTS = Digests()


@functools.lru_cache(maxsize=None)
def unchecked():
    """What the memory checks cannot find here, and why; "" if they work. They are tried in every grading, because
    whether they can start depends on the shell's limits too. The probe lies in build/, since /tmp may be noexec."""
    command = [*remembered("lists/link"), *CHECKED_LINK]
    probe = f"{BUILD}/exercise/probe-{hashlib.sha256(' '.join([*command, PROBE]).encode()).hexdigest()[:12]}"
    if not os.path.exists(probe):
        os.makedirs(os.path.dirname(probe), exist_ok=True)
        if run([*command, "-O0", "-x", "c", "-", "-o", f"{probe}.{os.getpid()}"], input=PROBE).returncode != 0:
            return f"{NO_CHECKS}: the compiler cannot link AddressSanitizer"
        os.replace(f"{probe}.{os.getpid()}", probe)

    def status_of(*arguments):
        return subprocess.run([probe, *arguments], env=plain_environment(ASAN_OPTIONS="symbolize=0"),
                              capture_output=True, check=False).returncode

    if status_of() != 0:
        return f"{NO_CHECKS}: AddressSanitizer cannot start here, as under `ulimit -v` or a debugger"
    return "" if status_of("leak") != 0 else "leaks were not checked: LeakSanitizer is off on this system"


def can_check():
    """Whether the learner's files can be compiled with the memory checks. The first call says what goes unchecked."""
    if "-fsanitize" in " ".join(remembered("lists/link")):
        return False  # VARIANT=asan, tsan: all of it is checked already
    with PROBING:
        if unchecked() and not WARNINGS:
            WARNINGS.append(unchecked())
            print(f"warning: {unchecked()}", file=sys.stderr, flush=True)
        return not unchecked().startswith(NO_CHECKS)


def tell_editors():
    """Has make write down how every file is compiled, and the headers that are generated."""
    if subprocess.run([MAKE, "-s", "headers"], stdout=sys.__stderr__, env=plain_environment(), check=False).returncode != 0:
        print("what the build needs is missing (make deps); editors know how your files are compiled after make grade")


class Overlay:
    """`sources`: by chapter, the path of a file for each name that it replaces or adds. `how`: "checked"
    for judging, "plain" for running, "debug" for looking on."""

    def __init__(self, tag, sources, how="checked", more_flags=()):
        self.folder, self.sources = f"{WORK}/{tag}", sources
        self.checked = how == "checked" and can_check()
        self.flags = CHECKED_FLAGS if self.checked else DEBUG_FLAGS if how == "debug" else []
        self.more_flags = more_flags  # for `sources` alone
        self.said, self.programs, self.lock = {}, {}, threading.Lock()
        self.made, self.compiling = {}, threading.Lock()
        self.changed = {layout.resolve(source_of(chapter), name) for chapter, files in sources.items()
                        for name, path in files.items() if name.endswith(".h") and self.differs(chapter, name, path)}
        self.merged = {}
        for chapter in sorted({os.path.basename(layout.layer_of(path)) for path in self.changed}):
            self.merged.update(dict.fromkeys(layout.folders(source_of(chapter)), self.merge(chapter)))

    @staticmethod
    def differs(chapter, name, path):
        there = layout.resolve(source_of(chapter), name)
        return not os.path.exists(there) or read(there) != read(path)

    def merge(self, chapter):
        folder = f"{self.folder}/include/{chapter}"
        wanted = {os.path.basename(path): path for path in layout.sources(source_of(chapter), (".c", ".h"))}
        wanted.update({name: path for name, path in self.sources[chapter].items() if name.endswith(".h")})
        os.makedirs(folder, exist_ok=True)
        for name in set(os.listdir(folder)) | set(wanted):
            if os.path.lexists(f"{folder}/{name}"):
                os.remove(f"{folder}/{name}")
            if name in wanted:
                os.symlink(os.path.join(ROOT, wanted[name]), f"{folder}/{name}")
        return folder

    # ---- compiling -------------------------------------------------------------------------------

    def command(self, directory, learners):
        """The directory's command, without what a finished file must not do."""
        words = [self.merged.get(word, word) for word in remembered(f"obj/{directory}/.flags")
                 if word != "-Werror"]
        return [*words, *(remembered("lists/learner") + self.flags if learners else [])]

    def compile_one(self, directory, path, learners):
        """The path of the object; what the compiler says about it stays in self.said."""
        command = self.command(directory, learners)
        if any(path in files.values() for files in self.sources.values()):
            command += self.more_flags
        key = hashlib.sha256(" ".join([*command, path]).encode() + b"\0" + encode(read(path)))
        for folder in [word for before, word in zip(command, command[1:]) if before == "-iquote"] + \
                [os.path.dirname(path), "tests/support/harness"]:
            key.update(DIGESTS.of(folder).encode())
        made = f"{OBJECTS}/{key.hexdigest()[:24]}.o"
        if not os.path.exists(made):
            os.makedirs(OBJECTS, exist_ok=True)
            new = f"{made}.{os.getpid()}.{threading.get_ident()}"
            done = run([*command, "-c", "-o", new, path])
            if done.returncode != 0:
                raise Trouble(f"{path} does not compile:\n{shortened(done.stdout)}")
            with open(made[:-2] + ".txt", "w", encoding="utf-8") as file:
                file.write(done.stdout if learners else "")
            os.replace(new, made)
        else:
            os.utime(made)
        with self.lock:
            self.said[path] = read(made[:-2] + ".txt")
        return made

    def work(self, word, hidden=frozenset()):
        """What has to be compiled for an object in a list; None: the reference's will do."""
        if not word.startswith(f"{BUILD}/obj/"):
            return None
        place = word[len(f"{BUILD}/obj/"):-2]
        directory, stem = layout.layer_of(place), os.path.basename(place)
        chapter = directory.removeprefix("chapters/")  # or "final"
        own = self.sources.get(chapter, {}).get(stem + ".c")
        if own and stem + ".c" not in hidden:
            return directory, own, True
        if self.checked and place == "lib/base/arena":  # only then does it mark where each allocation ends
            return directory, "lib/base/arena.c", True
        if self.checked and self.more_flags and place == "lib/coroutines/co":  # only then are leaks on coroutines found
            return directory, "lib/coroutines/co.c", True
        depends = read(word[:-2] + ".d").replace("\\\n", " ").split() if self.changed else []
        if not self.changed.intersection(depends):
            return None
        source = f"build/{place}.c" if directory.startswith("gen/") else f"{place}.c"
        return directory, f"{self.merged[directory]}/{stem}.c" if directory in self.merged else source, False

    def objects_of(self, words, hidden=frozenset()):
        """The list with the overlay's objects in their places, and those that it adds in front."""
        jobs = [self.work(word, hidden) for word in words]
        added = [(source_of(chapter), path, True) for chapter, files in self.sources.items()
                 for name, path in files.items()
                 if name.endswith(".c") and not os.path.exists(layout.resolve(source_of(chapter), name))
                 and any(word.startswith(f"{BUILD}/obj/{source_of(chapter)}/") for word in words)]
        with self.compiling, ThreadPoolExecutor(max_workers=CORES) as pool:
            new = [job for job in added + jobs if job and job not in self.made]
            self.made.update(zip(new, pool.map(lambda job: self.compile_one(*job), new)))
        return [self.made[job] for job in added] + [self.made.get(job, word) for job, word in zip(jobs, words)]

    def warnings(self):
        return "".join(self.said[path] for path in sorted(self.said))

    # ---- linking ---------------------------------------------------------------------------------

    def link(self, program, hidden=frozenset()):
        """The path of a program of build/lists in which the overlay's objects stand, except for the `hidden` files."""
        if (program, hidden) not in self.programs:
            self.programs[program, hidden] = self.link_now(program, hidden)
        return self.programs[program, hidden]

    def link_now(self, program, hidden):
        words = self.objects_of(remembered(f"lists/{program}"), hidden)
        command = [*remembered("lists/link"), *(CHECKED_LINK if self.checked else [])]
        variant = hashlib.sha256(" ".join(sorted(hidden)).encode()).hexdigest()[:8]
        path = f"{self.folder}/without-{variant}/{program}" if hidden else f"{self.folder}/{program}"
        key = hashlib.sha256(" ".join([*command, *words]).encode())
        for word in words:
            if word.endswith(".o"):
                info = os.stat(word)
                key.update(f"{info.st_mtime_ns if not word.startswith(OBJECTS) else 0} {info.st_size} ".encode())
        key = key.hexdigest()
        if not (os.path.exists(path) and os.path.exists(path + ".key") and read(path + ".key") == key):
            os.makedirs(os.path.dirname(path), exist_ok=True)
            write(path + ".key", "")  # if we are interrupted, nobody knows what lies there
            done = run([*command, "-o", path, *words, "-lm"])
            if done.returncode != 0:
                raise Trouble(f"{program} does not link:\n{shortened(done.stdout)}")
            with open(path + ".key", "w", encoding="utf-8") as file:
                file.write(key)
        return path

    def link_for_grading(self, program, hidden):
        """A learner's file may call their own helper in a hidden file. Then only files that have a TODO stay hidden."""
        try:
            return self.link(program, hidden)
        except Trouble:
            written = {name for files in self.sources.values() for name, path in files.items() if 'TODO("' not in read(path)}
            if not hidden & written:
                raise
            return self.link(program, hidden - written)

    def adopt(self, tests):
        """Has one chapter's tests run on the overlay's objects. Only the suites that hold them are linked."""
        own = {name for files in self.sources.values() for name in files}
        hidden = {step: tests[0].chapter.hidden_files(step) & own for step in {test.step for test in tests}}
        wanted = [(f"tests/{test.suite}", hidden[test.step]) for test in tests]
        with ThreadPoolExecutor(max_workers=CORES) as pool:
            paths = {program: pool.submit(self.link_for_grading, *program) for program in dict.fromkeys(wanted)}
        for test, program in zip(tests, wanted):
            test.program = paths[program].result()
        return tests


@functools.lru_cache(maxsize=None)
def compile_command(layer):
    """For a learner's files. Only the generated headers need to be built."""
    if (made := run([MAKE, "-s", f"-j{CORES}", "headers"])).returncode != 0:
        raise Trouble(f"your files could not be checked against today's headers:\n{shortened(made.stdout)}")
    return [word for word in remembered(f"obj/{layer}/.flags") if word != "-Werror"] + remembered("lists/learner")


def first_error(chapter, text):
    """The compiler's first complaint about this text as one of the learner's files, or "" if it would compile."""
    with tempfile.TemporaryDirectory() as folder:
        for header in glob.glob(f"{chapter.learner}/*.h"):  # they come before the reference's
            shutil.copy(header, folder)
        write(f"{folder}/file.c", text)
        done = run(["env", "LC_ALL=C", *compile_command(chapter.source), "-fdiagnostics-color=never", "-fsyntax-only",
                    f"{folder}/file.c"])
    if done.returncode == 0:
        return ""
    error = re.search(r":\d+: (?:fatal )?error: (.*?)(?: \[-W.*)?$", done.stdout, re.M)
    if not error:
        raise Trouble(f"your files could not be checked, because the compiler failed:\n{shortened(done.stdout)}")
    return error[1]


def shortened(text, most=40):
    """A compiler repeats itself: the first lines say what is wrong."""
    lines = text.replace(ROOT + "/", "").rstrip().splitlines()
    return "\n".join(lines[:most] + ([f"... and {len(lines) - most} lines more"] if len(lines) > most else []))
