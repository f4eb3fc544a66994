"""A scratch clone for the transcripts of a page, and the process that runs them in it.

The clone holds the project's files (those git knows or would add) and build/, with their times, so that make
finds nothing to compile; the suites' programs only for a page that may run them. The runner is this file,
started as a process: where the system allows it in namespaces of its own (network, mounts,
processes), so that ports and /tmp belong to the page, absolute paths are always the same, and whatever was
started ends with it. Elsewhere pages run one after the other, and what they started is found by a mark in its
environment. What the programs printed comes back as JSON.

A reader has usually run the README's session first. So it also runs before each page that uses the finished database,
and leaves its stopped cluster in data/.

Copying takes longer than most pages run. Where overlay mounts work, pages therefore share one copy, and each writes
to a layer of its own.
"""
import atexit
import contextlib
import fcntl
import functools
import json
import os
import re
import shutil
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import time

from common.chapter import ROOT, Trouble, read
from grading.grading import slowdown

PLACE = "/tmp/cairn"           # of the clone, for who runs in it
RUNS_SUITES = re.compile(r"^\$ .*\bmake( +(?!(node|run|help)\b)|$)", re.M)
USES_DATABASE = re.compile(r"^\$ .*(\bbuild/cairnd?\b|\bmake +run\b(?!.* CH=[0-9]))", re.M)
FIRST_PAGE = "README.md"
LEFT_OUT = {"exercise", "asan", "tsan", "cov", "live", "site", "unleash", "mypy", "foreign"}  # of build/
PAGE_LIMIT_S = 600
SLOW_S = 1.5  # of a command: said with -v
SIOCSIFFLAGS, IFF_UP_RUNNING = 0x8914, 0x41
MARK = "CAIRN_TRANSCRIPT"
NOBODY = 65534
# With other compiler settings than those of the copied build/, a page would compile everything again.
INHERITED = ("PATH", "CC", "CFLAGS", "LDFLAGS", "WERROR", "PKG_CONFIG_PATH", "ASAN_OPTIONS")
NAMESPACES = ["--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
SHARING = threading.Lock()


def share_or_copy(source, target):
    """Objects and programs are a gigabyte. A hard link will do: compilers and linkers remove a file before they write it."""
    if source.endswith(".o") or os.access(source, os.X_OK):
        with contextlib.suppress(OSError):  # another file system
            return os.link(source, target)
    return shutil.copy2(source, target)


def make_clone(files, suites=False):
    """The path of a scratch folder with the clone in it."""
    scratch = tempfile.mkdtemp(prefix="cairn-lessons-")
    clone = f"{scratch}/cairn"
    os.makedirs(clone + "/build")
    for path in files:
        os.makedirs(os.path.dirname(f"{clone}/{path}"), exist_ok=True)
        shutil.copy2(path, f"{clone}/{path}", follow_symlinks=False)
    left_out = LEFT_OUT | (set() if suites else {"tests"})
    if os.path.isdir("build"):
        shutil.copytree("build", f"{clone}/build", symlinks=True, copy_function=share_or_copy, dirs_exist_ok=True,
                        ignore=lambda folder, _: left_out if folder == "build" else ())
    return scratch


@functools.lru_cache(maxsize=None)
def namespaces():
    """The words that start a command in namespaces of its own; empty if the system does not allow it."""
    for more in ([], ["--map-root-user"]):
        words = ["unshare", *more, *NAMESPACES]
        try:
            done = subprocess.run([*words, "sh", "-c", "mount -t tmpfs none /tmp && mkdir /tmp/x"], check=False,
                                  stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, timeout=20)
        except (FileNotFoundError, subprocess.TimeoutExpired):
            return ()
        if done.returncode == 0:
            return tuple(words)
    return ()


def make_layer(base: str) -> str:
    """The path of a scratch folder, in which overlay_command mounts a writable view of the clone in `base`."""
    scratch = tempfile.mkdtemp(prefix="cairn-lessons-")
    for name in "cairn", "upper", "work":
        os.mkdir(f"{scratch}/{name}")
    os.symlink(f"{base}/cairn", f"{scratch}/lower")
    return scratch


def overlay_command(scratch: str) -> list[str]:
    options = f"userxattr,lowerdir={scratch}/lower,upperdir={scratch}/upper,workdir={scratch}/work"
    return ["mount", "-t", "overlay", "-o", options, "overlay", f"{scratch}/cairn"]


def remove(scratch: str) -> None:
    with contextlib.suppress(OSError):
        os.chmod(f"{scratch}/work/work", 0o700)  # the kernel creates it without permissions
    shutil.rmtree(scratch, ignore_errors=True)


@functools.lru_cache(maxsize=None)
def shared_clone(files: tuple[str, ...]) -> str:
    """A scratch folder that lasts as long as this process; empty if it cannot be mounted."""
    base = make_clone(files, suites=True)
    atexit.register(remove, base)
    trial = make_layer(base)
    done = subprocess.run([*namespaces(), *overlay_command(trial)], capture_output=True, check=False)
    remove(trial)
    return base if done.returncode == 0 else ""


def run_page(path, text, files, may_share=False):
    """From a run of the page's transcripts: what was `seen` of each step of each fence, `refused` as (line, text)
    or None, the `slow` commands, `seconds`."""
    with SHARING:
        base = shared_clone(tuple(files)) if may_share and namespaces() else ""
    scratch = make_layer(base) if base else make_clone(files, suites=RUNS_SUITES.search(text) is not None)
    command = [sys.executable, "-B", f"{ROOT}/exercises/tool/run.py", "pages.clone", path, f"{scratch}/cairn"]
    start = time.monotonic()
    lock = None
    try:
        if not namespaces():
            lock = open(os.path.join(tempfile.gettempdir(), "cairn-transcripts.lock"), "w", encoding="utf-8")
            fcntl.flock(lock, fcntl.LOCK_EX)
        done = subprocess.run([*namespaces(), *command, "inside" if namespaces() else "beside"], input=text, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE, timeout=PAGE_LIMIT_S * slowdown(), check=False)
        if done.returncode != 0:
            raise Trouble(f"{path}: the transcripts' runner failed:\n{done.stderr}")
        return dict(json.loads(done.stdout), seconds=time.monotonic() - start)
    except subprocess.TimeoutExpired as late:
        raise Trouble(f"{path}: the transcripts take more than {late.timeout:.0f} s") from late
    finally:
        kill_marked(scratch)
        if lock:
            lock.close()
        remove(scratch)


def kill_marked(mark):
    """What a page started and left, where no namespace ended it."""
    for pid in filter(str.isdigit, os.listdir("/proc") if os.path.isdir("/proc") else ()):
        try:
            with open(f"/proc/{pid}/environ", "rb") as file:
                if f"{MARK}={mark}\0".encode() in file.read():
                    os.kill(int(pid), signal.SIGKILL)
        except OSError:
            pass


# ---- in the process of its own ---------------------------------------------------------------------

def settle(clone):
    """Own loopback, and own /tmp with the clone in it. Returns the clone's path now."""
    with socket.socket() as any_socket:
        fcntl.ioctl(any_socket, SIOCSIFFLAGS, struct.pack("16sh", b"lo", IFF_UP_RUNNING))
    held = os.open(clone, os.O_RDONLY)
    subprocess.run(["mount", "-t", "tmpfs", "none", "/tmp"], check=True)
    os.mkdir(PLACE)
    subprocess.run(["mount", "--bind", f"/proc/self/fd/{held}", PLACE], check=True, pass_fds=[held])
    return PLACE


def as_ordinary_user(*directories):
    """The words that start a command without root's privileges, as the owner of these directories.
    Servers such as Gitea do not run as root."""
    _, _, mapped_users = read("/proc/self/uid_map").split()[:3]
    if mapped_users == "1":  # root only within a user namespace
        return ["unshare", f"--map-user={NOBODY}", f"--map-group={NOBODY}"]
    # A file with several links is shared with the real build/, and keeps its owner.
    subprocess.run(["find", *directories, "(", "-type", "d", "-o", "-links", "1", ")",
                    "-exec", "chown", "-h", f"{NOBODY}:{NOBODY}", "{}", "+"], check=True)
    return ["setpriv", f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups"]


def environment(home, mark):
    kept = {name: os.environ[name] for name in INHERITED if name in os.environ}
    return dict(kept, HOME=home, XDG_CONFIG_HOME=home + "/.config", XDG_DATA_HOME=home + "/.local/share",
                XDG_CACHE_HOME=home + "/.cache", TERM="dumb", LANG="C.UTF-8", LC_ALL="C.UTF-8", TZ="UTC", PAGER="cat",
                GIT_PAGER="cat", PSQL_PAGER="cat", DEBUGINFOD_URLS="", USER="you", SHELL="/bin/bash", **{MARK: mark})


def follows_first_page(path: str, text: str) -> bool:
    return path != FIRST_PAGE and USES_DATABASE.search(text) is not None


def inside(path, clone, how):
    from pages import transcripts
    from pages.pages import Page

    os.chdir(ROOT)
    page = Page(path, sys.stdin.read())
    first_page = Page(FIRST_PAGE) if follows_first_page(path, page.text) else None
    scratch = os.path.dirname(clone)
    if os.path.islink(f"{scratch}/lower"):
        subprocess.run(overlay_command(scratch), check=True)
    if how == "inside":
        clone = settle(clone)
    home = ("/tmp" if how == "inside" else scratch) + "/home"
    os.mkdir(home)
    launcher = as_ordinary_user(clone, home) if page.setup else ()
    if how == "inside":
        signal.signal(signal.SIGCHLD, signal.SIG_IGN)  # this is process 1 here: orphans come to it
    refused, parts = None, []
    if first_page:
        try:
            transcripts.Run(first_page, clone, environment(home, scratch), launcher).run()
        except transcripts.Refused as problem:
            sys.exit("the session of {}, which runs first, fails at line {}: {}".format(FIRST_PAGE, *problem.args))
    try:
        run = transcripts.Run(page, clone, environment(home, scratch), launcher)
        parts = run.parts
        run.run()
    except transcripts.Refused as problem:
        refused = list(problem.args)
    print(json.dumps({"refused": refused, "seen": [[step.seen for step in part.steps] for part in parts],
                      "slow": [(step.line, step.typed, step.seconds) for part in parts for step in part.steps
                               if step.seconds > SLOW_S]}))


if __name__ == "__main__":
    inside(*sys.argv[1:])
