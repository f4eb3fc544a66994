"""Releases up to 0.13 identified a lesson by a digit: in TODO("3", ...), in a learner's marks, and in LESSON=3.

These tables describe those releases, so they never change. Their keys are the chapters' numbers.
"""
from __future__ import annotations

from typing import Any

NAMES: dict[str, dict[int, str]] = {
    "00": {1: "hello"},
    "01": {1: "memtable", 2: "group-commit", 3: "recovery", 4: "truncation"},
    "02": {0: "store", 1: "interface", 2: "sstables", 3: "lsm-reads", 4: "manifest", 5: "compaction", 6: "btree",
           7: "copy-on-write", 8: "rocksdb"},
    "03": {0: "service", 1: "frames", 2: "limits", 3: "client", 4: "primary-backup"},
    "04": {1: "elections", 2: "persistent-state", 3: "replication", 4: "commitment", 5: "pre-vote", 6: "reads",
           7: "snapshots", 8: "leases", 9: "membership"},
    "05": {0: "one-group", 1: "one-log", 2: "durability", 3: "applying", 4: "snapshots"},
    "06": {1: "seeds", 2: "faults", 3: "consistency", 4: "shrinking"},
    "07": {1: "suspicion", 2: "gossip", 3: "leaderless"},
    "08": {1: "evaluation", 2: "locks"},
    "09": {0: "router", 1: "range-lookup", 2: "timestamps", 3: "splitting", 4: "placement", 5: "merging"},
    "10": {1: "versions", 2: "garbage"},
    "11": {0: "transaction", 1: "validation", 2: "two-phase", 3: "coordinator", 4: "phantoms"},
    "12": {1: "keys", 2: "expressions"},
    "13": {0: "parsing", 1: "precedence", 2: "planning", 3: "indexes", 4: "statistics", 5: "outer-joins",
           6: "binding"},
    "14": {0: "tables", 1: "batches", 2: "pushdown", 3: "hash-join", 4: "external-sort", 5: "index-entries",
           6: "index-build", 7: "row-locks", 8: "catalog", 9: "plans"},
    "15": {1: "messages"},
    "16": {1: "grpc", 2: "watches", 3: "leases"},
    "17": {1: "backups", 2: "closed-timestamps", 3: "authentication", 4: "tracing"},
    "18": {1: "retries", 2: "outbox"},
    "19": {1: "inverted-index"},
    "final": {1: "start-and-stop"}}
# The `needs` lines of release 0.13. Its record of a failure is a hash of those lessons' code, in this order.
NEEDS: dict[str, dict[int, list[int]]] = {
    "01": {2: [1], 3: [2], 4: [1, 2, 3]},
    "02": {2: [1], 3: [1, 2], 4: [1, 2, 3], 5: [1, 2, 3, 4], 7: [1, 6], 8: [1]},
    "03": {2: [1], 3: [1, 2], 4: [1, 2, 3]},
    "04": {2: [1], 3: [1], 4: [1, 3], 5: [1, 3, 4], 6: [1, 3, 4], 7: [1, 3, 4, 5, 6], 8: [1, 3, 4, 5, 6, 7],
           9: [1, 3, 4, 5, 6, 8]},
    "05": {2: [1], 4: [1, 2, 3]},
    "06": {2: [1], 4: [1, 2, 3]},
    "07": {2: [1]},
    "08": {2: [1]},
    "09": {3: [1], 4: [1, 3], 5: [1, 3]},
    "10": {2: [1]},
    "11": {2: [1], 3: [1, 2], 4: [1, 2]},
    "13": {2: [1], 3: [1, 2], 4: [1, 2], 5: [1, 2]},
    "14": {2: [1], 3: [1], 4: [1], 6: [1, 5], 7: [1, 5], 8: [1, 5]},
    "16": {3: [2]}}
# What release 0.13 required in the chapters that required only some of their lessons then, and require more now.
REQUIRED: dict[str, list[int]] = {"04": [1, 3, 4, 6], "09": [0, 2], "14": [0, 9]}


def name_of(chapter: str, tag: str | int) -> str:
    """The name of the lesson that a tag of any release stands for. An unknown tag stays as it is."""
    return {str(digit): name for digit, name in NAMES.get(chapter, {}).items()}.get(str(tag), str(tag))


def needs(chapter: str, name: str) -> list[str]:
    return [name_of(chapter, lower) for digit, lowers in NEEDS.get(chapter, {}).items()
            if name_of(chapter, digit) == name for lower in lowers]


def required(chapter: str) -> list[str]:
    return [name_of(chapter, digit) for digit in REQUIRED.get(chapter, [])]


def marks_by_name(chapter: str, marks: dict[str, Any]) -> dict[str, Any]:
    """A learner's marks, with names in place of digits. Today's marks stay as they are."""
    converted = dict(marks)
    for key in marks.keys() & {"hints", "earned", "failed", "code"}:
        converted[key] = {name_of(chapter, tag): value for tag, value in marks[key].items()}
    for key in marks.keys() & {"seen", "repaired", "steps"}:
        converted[key] = [name_of(chapter, tag) for tag in marks[key]]
    if "passed" in marks:
        converted["passed"] = marks_by_name(chapter, marks["passed"])
    return converted
