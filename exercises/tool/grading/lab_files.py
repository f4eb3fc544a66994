"""The labs: where their files are, and how far the learner has come in each."""
from __future__ import annotations

import hashlib
import os
import re
from types import SimpleNamespace
from typing import NamedTuple

from common import cfile
from common.chapter import LEARNERS, read
from common.source_file import as_in_marks
from updating import learner

FOLDER = SimpleNamespace(learner=f"{LEARNERS}/labs/src", marks=f"{LEARNERS}/labs/src/.cairn")


class Lab(NamedTuple):
    chapter: str
    file: str
    title: str

    @property
    def number(self) -> str:
        return self.chapter[:2]

    @property
    def page(self) -> str:
        return f"chapters/{self.chapter}/lessons/lab.md"

    @property
    def path(self) -> str:
        """The learner's file."""
        return f"{FOLDER.learner}/{self.file}"

    @property
    def suite(self) -> str:
        return f"{self.chapter}/lab/test_lab_{self.file.removesuffix('.c')}"

    def stubs(self) -> str:
        return read(f"exercises/labs/stubs/{self.file}")

    def groups(self) -> list[str]:
        """The titles of the groups of tests, from the table on the page."""
        return re.findall(r"^\| \d\. (.*?) \|", read(self.page), re.M)

    def digest(self) -> str:
        return hashlib.sha256(as_in_marks(read(self.path)).encode()).hexdigest() if os.path.exists(self.path) else ""

    def record(self, digest: str, groups_passed: int) -> None:
        """Also remembers the earlier versions that have passed, so that a restored file counts again."""
        earned = [each for each in self.earned() if each != digest][-learner.VERSIONS_MAX:]
        marks = learner.saved_marks(FOLDER)
        marks[self.number] = {"digest": digest, "groups": groups_passed, "earned": earned}
        learner.save_marks(FOLDER, marks)

    def earned(self) -> list[str]:
        """The digests of the versions that have passed."""
        mark = learner.saved_marks(FOLDER).get(self.number, {})
        return [*mark.get("earned", []), *([mark["digest"]] if mark.get("groups") == len(self.groups()) else [])]

    def groups_passed(self) -> int:
        """When it was last graded."""
        if self.has_passed():
            return len(self.groups())
        return int(learner.saved_marks(FOLDER).get(self.number, {}).get("groups", 0))

    def was_edited(self) -> bool:
        graded = learner.saved_marks(FOLDER).get(self.number, {}).get("digest")
        return not self.has_passed() and graded != self.digest()

    def is_written(self) -> bool:
        return not re.search(r'\bTODO\s*\(', cfile.blank_noise(read(self.path)))

    def has_passed(self) -> bool:
        return self.digest() in self.earned()


LABS = [Lab("01-wal", "memtable.c", "the memtable"),
        Lab("09-sharding", "range_directory.c", "the range directory"),
        Lab("10-mvcc", "mvcc_read.c", "MVCC reads"),
        Lab("14-sql", "sql_sorter.c", "the external sorter")]
