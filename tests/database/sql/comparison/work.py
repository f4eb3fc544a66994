"""The work of a statement, in counters that every release has, and when it counts as having grown."""
import re
from typing import NamedTuple


class Work(NamedTuple):
    rows: int
    bytes: int
    requests: int
    transactions: int

    def __str__(self):
        return ", ".join(f"{count:,} {name}" for name, count in zip(self._fields, self))


FACTOR = 3
# Smaller counts are raised to these: a batch of rows, and what background tasks can add.
FLOOR = Work(rows=1024, bytes=32768, requests=32, transactions=10)


def growth(new, old):
    """The factor for each counter that has grown by FACTOR or more."""
    factors = {name: ours / max(theirs, floor) for name, ours, theirs, floor in zip(Work._fields, new, old, FLOOR)}
    if new.rows < old.rows:  # index lookups trade rows for requests
        del factors["requests"]
    return {name: factor for name, factor in factors.items() if factor >= FACTOR}


def least(works):
    return Work(*(min(counts) for counts in zip(*works)))


def with_whole_lists(line, statement):
    """EXPLAIN abbreviates a long IN list. The rest is taken from the statement, if that spells it the same way."""
    def whole(abbreviated):
        found = re.search(re.escape(abbreviated[1]) + r"[^()]*\)", statement)
        return found[0] if found else abbreviated[0]
    return re.sub(r"(\([^()]*, )\.\.\. \d+ more\)", whole, line)


def rows_in(plan, count_rows):
    """The rows that the scans in the lines of EXPLAIN ANALYZE read, or those of the busiest operator if it has more.
    The ranges report no counts, so a pushed-down scan counts as `count_rows(table, bounds)` in each loop."""
    read = busiest = loops = gathers = 0
    scan = None
    for line, following in zip(plan, [*plan[1:], ""]):
        rows = 0
        if operator := re.search(r"\((actual rows=(\d+) loops=(\d+)|at the ranges|never executed)\)$", line):
            scan = re.search(r"(?:Seq|Index|Only|Heap) Scan .*?\bon (.+) \(", line)
            loops = int(operator[3] or 0)
            rows = int(operator[2] or 0) * loops
            if "Gather from Ranges" in line and loops:
                gathers = loops
            if scan and operator[1] == "at the ranges":
                bounds = following.partition("Index Cond: ")[2] or "true"
                rows = count_rows(scan[1], bounds) * gathers
        elif removed := re.match(r" *Rows Removed by .*Filter: (\d+)", line):
            rows = int(removed[1]) * loops
        if scan:
            read += rows
        busiest = max(busiest, rows)
    return max(read, busiest)
