"""Splits a psql script into statements, as psql would send them."""
from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

TOKEN = re.compile(r"""
    (?P<space>   \s+ | --[^\n]* | /\*(?:/\*.*?\*/|.)*?\*/ )
  | (?P<string>  [eE]'(?:[^'\\]|\\.|'')*' | (?:[uU]&|[bBxXnN])?'(?:[^']|'')*'
               | (?P<tag>\$(?:[^\W\d]\w*)?\$).*?(?P=tag) )
  | (?P<number>  (?:\d+\.?\d*|\.\d+)(?:[eE][-+]?\d+)? )
  | (?P<word>    (?:[uU]&)?"(?:[^"]|"")*" | [\w$]+ )
  | (?P<command> \\[a-z!][^\n]* )
  | (?P<variable>:(?:'\w+'|"\w+"|[a-zA-Z_]\w*) )
  | (?P<symbol>  :: | \\; | (?:(?!--|/\*)[-+*/<>=~!@\#%^&|?])+ | . )
""", re.S | re.X)
COPY_IN = re.compile(r"\s*copy\b.*\bfrom\s+std(in|out)\b", re.I | re.S)
COPY_FILE = re.compile(r"(\s*copy\b.*\b(from|to)\s+)'(/[^']*)'(.*)", re.I | re.S)
RECONNECT = "\\connect"


class Statement(NamedTuple):
    line: int
    text: str  # or RECONNECT
    data: str = ""  # the rows of COPY FROM STDIN
    prefix: str | None = None  # of the variables that \gset assigns


def decode(data: bytes) -> str:
    return data.decode(errors="surrogateescape")


def encode(text: str) -> bytes:
    return text.encode(errors="surrogateescape")


def read(path: str) -> str:
    with open(path, "rb") as file:
        return decode(file.read())


def substitute(token: str, variables: dict[str, str]) -> str:
    name = token[1:].strip("'\"")
    if name not in variables:
        return token
    quote = token[1] if token[1] in "'\"" else ""
    return quote + (variables[name].replace(quote, quote * 2) if quote else variables[name]) + quote


def assign(words: list[str], variables: dict[str, str]) -> None:
    """Runs \\set NAME WORD..."""
    variables[words[0]] = "".join(substitute(word, variables) if word[0] == ":" else
                                  word[1:-1].replace("''", "'") if word[0] == "'" else word for word in words[1:])


def copy_rows(text: str, at: int) -> tuple[str, int]:
    """The rows after the line of a COPY FROM STDIN, and their end. A COPY that is meant to fail may have none."""
    start = text.find("\n", at) + 1
    end = re.compile(r"^\\\.\r?$", re.M).search(text, start)
    if not start or not end or re.search(r"(?im)from\s+std(in|out)|^--", text[start:end.start()]):
        return "", at
    return text[start:end.start()], end.end()


def statements(text: str, variables: dict[str, str]) -> Iterator[Statement]:
    """The caller may change `variables` between statements. Commands that only display something are left out."""
    parts: list[str] = []
    at = start = depth = 0
    while at < len(text):
        match = TOKEN.match(text, at)
        assert match
        kind, token, at = match.lastgroup, match[0], match.end()
        if not parts:
            start = match.start()
        ends, prefix = token == ";" and depth <= 0, None
        if kind == "command":
            name, *words = re.findall(r":?'(?:[^']|'')*'|\S+", token)
            if name == "\\set" and words:
                assign(words, variables)
            elif name in ("\\c", RECONNECT):
                yield Statement(text.count("\n", 0, start) + 1, RECONNECT)
            elif name == "\\copy" and not parts:
                parts = [token[1:]]
            ends = name.startswith(("\\g", "\\cross", "\\copy")) and name != "\\getenv"
            prefix = "".join(words[:1]) if name == "\\gset" else None
        elif not ends and (parts or kind != "space"):
            parts.append(substitute(token, variables) if kind == "variable" else ";" if token == "\\;" else token)
            word = token.lower()
            depth += (word in ("(", "case") or word == "atomic" and parts[0].lower() == "create")
            depth -= word in (")", "end") and depth > 0
            if word == "case" and re.match(r"\s*[;,)]", text[at:at + 9]):  # a column label
                depth -= 1
        if parts and (ends or at == len(text)):
            statement, data = "".join(parts).rstrip(), ""
            if COPY_IN.match(statement):
                data, at = copy_rows(text, at)
            yield Statement(text.count("\n", 0, start) + 1, statement, data, prefix)
            parts, depth = [], 0
