"""Reads change feeds and old row versions."""
import json

from cairntest import pgwire
from cairntest.check import equal

NOW = "SELECT cluster_logical_timestamp()"


def messages_of(result):
    return [json.loads(row[0]) for row in result.rows]


def brief(messages):
    return ["reset" if "reset" in m else m["row"] or ("deleted", *m["key"].values()) for m in messages if "table" in m]


def run_feed(cluster, *words):
    code, text = cluster.cairn("feed", "--until=now", *words)
    equal(0, code, text)
    return [json.loads(line) for line in text.splitlines() if not line.startswith("cairn: created feed")]


def is_collected(sql, timestamp):
    try:
        sql.query(f"SELECT n FROM t AS OF SYSTEM TIME {timestamp} WHERE id = 1")
    except pgwire.PgError as error:
        return error.sqlstate == "72000"
    return False
