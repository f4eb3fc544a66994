"""Compiling for systems other than this one, for tests/support/build/portability and tests/support/build/cross."""
import functools
import json
import os
import shlex
import shutil
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from cairntest.check import equal, needs_linux, skip
from cairntest.processes import temporary_directory

CLANG = shutil.which("clang-22") or "clang"
# The headers of the libraries in the deps files. All others must come from the target's own C library.
LIBRARY_HEADERS = """cmocka.h crypt.h editline histedit.h idn-int.h jansson.h jansson_config.h llhttp.h nghttp2 openssl
    lz4.h pcre2.h protobuf-c google rocksdb stringprep.h utf8proc.h uthash.h utlist.h uv uv.h xxhash.h zstd.h
    zstd_errors.h unicode"""


def run(*command, status=0, **options):
    """The output of a command that must end with this status."""
    done = subprocess.run(list(map(str, command)), text=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, check=False, **options)
    equal(status, done.returncode, f"{done.stdout[-4000:]}\nthe status of {command[0]}")
    return done.stdout


def in_parallel(function, items):
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        return list(pool.map(function, items))


def clean_environment(**more):
    """Without the settings of the make that started this test."""
    return {**{name: os.environ[name] for name in ("PATH", "HOME", "LANG") if name in os.environ}, **more}


def copy_sources():
    """A new clone's files, in a temporary directory."""
    tree = temporary_directory()
    for path in run("git", "ls-files", "--cached", "--others", "--exclude-standard").splitlines():
        if os.path.isfile(path):
            os.makedirs(os.path.dirname(f"{tree}/{path}"), exist_ok=True)
            shutil.copy(path, f"{tree}/{path}")
    return tree


def conda_environment(package):
    """A directory below build/ with this package of conda-forge."""
    prefix = os.path.abspath(f"build/foreign/{package.replace('=', '-')}")
    if not os.path.exists(f"{prefix}/complete"):
        if not shutil.which("micromamba"):
            skip(f"{package} comes from conda-forge, and micromamba is not installed")
        run("micromamba", "create", "-y", "-q", "-p", prefix, "--override-channels", "-c", "conda-forge", package)
        Path(prefix, "complete").touch()
    return prefix


@functools.lru_cache(maxsize=None)
def darwin_flags():
    """For clang: Apple silicon, with the headers of macOS that come with zig, and this system's libraries."""
    needs_linux("libraries as a stand-in")
    system, libraries = f"{conda_environment('zig=0.15')}/lib/zig/libc/include/any-macos-any", temporary_directory()
    for folder in ("/usr/include", f"/usr/include/{run('cc', '-print-multiarch').strip()}"):
        present = [f"{folder}/{name}" for name in LIBRARY_HEADERS.split() if os.path.exists(f"{folder}/{name}")]
        if present:
            run("cp", "-RL", *present, libraries)
    # Debian's crypt.h uses glibc's __THROW.
    return ["--target=arm64-apple-macos14", "-D__THROW=", "-nostdlibinc", "-isystem", system, "-isystem", libraries]


def commands():
    """By source, the arguments with which make has it compiled, without the compiler and the object."""
    found = {}
    for entry in json.loads(Path("build/compile_commands.json").read_text()):
        words, path = shlex.split(entry["command"]), entry["file"]
        if "-o" in words and not is_linux_only(path):
            found[path] = [*words[1:words.index("-c")], "-Wno-enum-float-conversion", path]
    return found


def is_linux_only(path):
    """The browser's files, the optional QUIC transport, and the libraries that tests preload."""
    needs_quic = "/quic/" in path and "absent" not in path
    return needs_quic or path.startswith(("final/live/browser/", "tests/database/cluster/"))
