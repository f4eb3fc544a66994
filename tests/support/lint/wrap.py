#!/usr/bin/env python3
"""Wraps comment lines that are wider than 100 columns, in place: part of `make format`.

clang-format is not asked to: it would also join the lines of lists and tables. What does not fit goes to
the next line if that continues the same paragraph or list item, else to a line of its own. An item of a list
goes on under its text, a line of two columns under the second one. What is indented without belonging to
either is a piece of code or a drawing: it stays, and `make lint` says that it is too wide. A comment behind
code that is too wide moves above it.
"""
import re
import sys

COLUMNS_MAX = 100
COMMENT = re.compile(r"^(\s*)(/?)\*( +)(?=\S)")
LIST_MARK = re.compile(r"(?:\d+\.|-|[a-z]\)) +")
TWO_COLUMNS = re.compile(r"\S+(?: \S+)* {2,}(?=\S)")
BEHIND_CODE = re.compile(r"^(\s*)(\S.*?)\s*(/\*.*\*/)$")


def comment_text(line):
    """(column of the star, column of the text) of a line of a comment; None for anything else."""
    match = COMMENT.match(line)
    return match and (len(match[1]) + len(match[2]), match.end())


def hanging(text):
    """How far to the right an item goes on; 0: this is no item; None: a table, which cannot be wrapped."""
    mark = LIST_MARK.match(text)
    if mark:
        return len(mark.group())
    columns = TWO_COLUMNS.match(text)
    if not columns:
        return 0
    return None if TWO_COLUMNS.match(text, columns.end()) else columns.end()


class Comment:
    """Knows under which columns the text of the comment that is being read may go on."""

    def __init__(self):
        self.columns = []

    def goes_on_at(self, line):
        """The column where what does not fit into this line continues; None: nowhere."""
        found = comment_text(line)
        if not found:
            self.columns = self.columns[:1] if line.strip() == "*" else []
            return None
        star, column = found
        if line[star - 1:star] == "/" or not self.columns:
            self.columns = [column]
        self.columns = [other for other in self.columns if other <= column]
        more = hanging(line[column:])
        if more:
            self.columns.append(column + more)
        elif more is None or column not in self.columns:
            return None
        return self.columns[-1]


def wrap(lines):
    pending, done, comment = list(lines), [], Comment()
    while pending:
        line = pending.pop(0)
        column = comment.goes_on_at(line)
        if len(line) <= COLUMNS_MAX:
            done.append(line)
            continue
        behind = BEHIND_CODE.match(line)
        if behind and not behind.group(2).startswith(("/*", "*", "#")) and not line.rstrip().endswith("\\"):
            pending[:0] = [behind.group(1) + behind.group(3), behind.group(1) + behind.group(2)]
            continue
        cut = line.rfind(" ", 0, COLUMNS_MAX + 1)
        if column and line[cut:].strip() == "*/":
            cut = line.rfind(" ", 0, cut)
        if not column or cut <= column:
            done.append(line)
            continue
        star = comment_text(line)[0]
        prefix = " " * star + "*" + " " * (column - star - 1)
        rest = line[cut:].strip()
        done.append(line[:cut].rstrip())
        following = comment_text(pending[0]) if pending else None
        if not rest.endswith("*/") and following == (star, column) and hanging(pending[0][column:]) == 0:
            pending[0] = prefix + rest + " " + pending[0][column:]
        else:
            pending.insert(0, prefix + rest)
    return done


def main():
    for path in sys.argv[1:]:
        with open(path, encoding="utf-8") as file:
            text = file.read()
        wrapped = "\n".join(wrap(text.split("\n")))
        if wrapped != text:
            with open(path, "w", encoding="utf-8") as file:
                file.write(wrapped)


if __name__ == "__main__":
    main()
