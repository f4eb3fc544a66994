"""Reads accepted.txt, the list of differences that are intended."""
import math
import re
from typing import NamedTuple

from comparison.work import Work

KINDS = ("answer", "error", *Work._fields)


class Rule(NamedTuple):
    baseline: str
    limits: dict[str, float]  # for each kind of difference, the factor that it must stay below
    pattern: re.Pattern
    reason: str
    line: str

    def accepts(self, baseline, kind, factor, text):
        return baseline == self.baseline and factor < self.limits.get(kind, 0) and bool(self.pattern.search(text))


def parse_rule(line, reason):
    if not reason:
        raise ValueError("the rule has no reason above it")
    if len(line.split()) < 3:
        raise ValueError("expected a release, kinds of difference and a pattern")
    baseline, kinds, pattern = line.split(maxsplit=2)
    limits = {}
    for item in kinds.split(","):
        kind, _, limit = item.partition("<")
        if kind not in KINDS or bool(limit) != (kind in Work._fields):
            raise ValueError(f"{item} is not answer, error, or a counter with a limit, such as rows<5")
        limits[kind] = float(limit or math.inf)
    return Rule(baseline, limits, re.compile(pattern), reason, line)


def parse(text):
    rules, reason = [], ""
    for number, line in enumerate(text.splitlines(), 1):
        if not line.strip():
            reason = ""
        elif line.startswith(">"):
            reason = f"{reason} {line[1:].strip()}".strip()
        elif not line.startswith("#"):
            try:
                rules.append(parse_rule(line, reason))
            except (ValueError, re.error) as problem:
                raise ValueError(f"line {number} of the accepted differences: {problem}") from None
    return rules
