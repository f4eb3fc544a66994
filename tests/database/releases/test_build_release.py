"""The script that builds an earlier release."""
import os
import shutil
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from cairntest.check import equal, test
from cairntest.processes import run_program, temporary_directory
from releases import HERE

# Stands for make: it records its call, and takes long enough for the other callers to overlap with it.
SLOW_MAKE = """#!/bin/sh
echo called >>"$0.calls"
sleep 0.3
mkdir -p "$2/build" && cp "$0" "$2/build/cairnd"
"""


@test
def concurrent_callers_share_one_build():
    root = Path(temporary_directory()).resolve()
    script, make = root / "tests/database/releases/build-release", root / "make"
    script.parent.mkdir(parents=True)
    shutil.copy(HERE / script.name, script)
    make.write_text(SLOW_MAKE)
    make.chmod(0o755)
    git = ["git", "-C", root, "-c", "user.name=test", "-c", "user.email=test@example.com"]
    for words in ["init"], ["add", "."], ["commit", "-m", "A release"]:
        subprocess.run([*git, *words], check=True, capture_output=True)
    release = subprocess.check_output([*git, "rev-parse", "HEAD"], text=True).strip()

    with ThreadPoolExecutor(3) as pool:
        runs = [pool.submit(run_program, [script, release], env=os.environ | {"MAKE": str(make)}) for _ in range(3)]

    for status, text in (run.result() for run in runs):
        equal((0, f"{root}/build/releases/{release}/build"), (status, text.splitlines()[-1]))
    equal("called\n", (root / "make.calls").read_text())
