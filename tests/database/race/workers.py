"""The functions of cairnd that run on worker threads, and which of them a run has reached (reached.c).

`simulate` must reach all but those of REAL_ONLY, and `drive` must reach those.
"""
import os
import re
import subprocess
from pathlib import Path

from cairntest.processes import ROOT

# They need RocksDB.
REAL_ONLY = {"engine_rocksdb.c:run_flush", "replica_ingest.c:ingest_run", "engine_warming.c:read_blocks"}

NOT_IN_CAIRND = re.compile(r"/demo/|/node\.c$|^final/(bench|live)/|^lib/env/env_fault")
# These files submit only work that others have filled in.
FORWARDERS = {"etcd_read_budget.c"}
INITIALIZER = re.compile(r"\.run = (\w+),\s+\.done =")
ANY_INITIALIZER = re.compile(r"env_work\)\{|env_work \w+ = \{|\.work = \{|work\.run =")


def functions_of(path):
    text = path.read_text()
    defined = set(re.findall(r"(?m)^(?:static )?void (\w+)\(void \*\w+\) \{", text))
    found = INITIALIZER.findall(text)
    submits = "env_work_submit(" in text and path.name not in FORWARDERS
    assert len(found) >= max(len(ANY_INITIALIZER.findall(text)), int(submits)), \
        f"{path}: initialize each work with {{.run = FUNCTION, .done = ...}}, which {__file__} looks for"
    names = set(found)
    if names - defined:  # a parameter, so it may be any function that the file passes as an argument
        names = (names | set(re.findall(r"(?<=[(,]) ?(\w+)(?=[,)])", text))) & defined
    return {f"{path.name}:{name}" for name in names}


def declared():
    """As "file.c:function"."""
    sources = [path for top in ("lib", "chapters", "final") for path in Path(ROOT, top).rglob("*.c")]
    return {name for path in sources if not NOT_IN_CAIRND.search(os.path.relpath(path, ROOT))
            for name in functions_of(path)}


def reached(program, record):
    addresses = sorted(set(Path(record).read_text().split()))
    lines = subprocess.run(["addr2line", "--functions", "--exe", program], input="\n".join(addresses),
                           text=True, stdout=subprocess.PIPE, check=True).stdout.splitlines()
    places = [(os.path.relpath(place.partition(":")[0], ROOT), name) for name, place in zip(lines[::2], lines[1::2])]
    return {f"{os.path.basename(path)}:{name}" for path, name in places
            if not path.startswith("tests/") and not NOT_IN_CAIRND.search(path)}
