"""Reads change feeds and old row versions."""
import json
import subprocess
import tempfile

from cairntest import pgwire
from cairntest.check import equal
from cairntest.processes import CAIRN, SLOW

NOW = "SELECT cluster_logical_timestamp()"


def messages_of(result):
    return [json.loads(row[0]) for row in result.rows]


def brief(messages):
    return ["reset" if "reset" in m else m["row"] or ("deleted", *m["key"].values()) for m in messages if "table" in m]


def feed_to_file(cluster, *words):
    """The exit status and both outputs. A named feed refuses a pipe."""
    command = [CAIRN, "feed", *words, f"--port={cluster.port}", f"--nodes={len(cluster.nodes)}"]
    with tempfile.TemporaryFile() as file:
        done = subprocess.run(command, stdout=file, stderr=file, timeout=60 * SLOW)
        file.seek(0)
        return done.returncode, file.read().decode()


def run_feed(cluster, *words):
    code, text = feed_to_file(cluster, "--until=now", *words)
    equal(0, code, text)
    return [json.loads(line) for line in text.splitlines() if not line.startswith("cairn: created feed")]


def is_collected(sql, timestamp):
    try:
        sql.query(f"SELECT n FROM t AS OF SYSTEM TIME {timestamp} WHERE id = 1")
    except pgwire.PgError as error:
        return error.sqlstate == "72000"
    return False
