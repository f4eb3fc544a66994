"""Moves the leaderships of a running cluster around at random, some ten times a second.

With CLUSTER_STIR=1 tests/database/cluster and tests/database/sql run beside it. With a small CAIRN_RANGE_SIZE as well, borders and
leaders never come to rest.
"""
import os
import random
import re
import subprocess

CAIRN = os.path.join(os.environ.get("BUILD", os.path.join(os.path.dirname(__file__), "..", "..", "..", "build")), "cairn")
NEWEST = 30  # most moves go to the youngest ranges: that is where a test is working


def stir(port, nodes, stopping):
    def cairn(*words):
        command = [CAIRN, "range", *map(str, words), f"--port={port}", f"--nodes={nodes}"]
        return subprocess.run(command, capture_output=True, text=True, errors="replace", check=False).stdout

    while not stopping.wait(0.1):
        ranges = sorted(map(int, re.findall(r"^ *(\d+) \|", cairn("list"), re.M)))
        for among in [ranges] + 4 * [ranges[-NEWEST:]]:
            if among and not stopping.wait(0.05):
                cairn("transfer", random.choice(among), random.randint(1, nodes))
