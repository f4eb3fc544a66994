#!/usr/bin/env tests/support/python
"""Text search and pg_trgm on random texts, vectors and queries, beside PostgreSQL. Prints the differences.

    random_text.py [--rounds=2000] [--seed=N] [FILE...]

The paragraphs of the files, or else of this manual, are the prose that is searched."""
import argparse
import collections
import glob
import os
import random
import re
import sys

from answers import ask, contrast
from cairntest.postgres import Postgres
from cairntest.processes import ROOT
from side_by_side import Pair

PIECES = """cats Running the or a b x com org www é Größe мир 東京 1 23 e E5 . . . - - _ / / @ : :// ~ .. + & ; #
    < > </ /> = " ' , ? % <b> <script> </script> <!-- --> &amp; http""".split() + [" "] * 10 + ["\n", "\u0301"]
QUERY_PIECES = """cats dogs the of or OR a b well-known x.com é
    & | ! ( ) <-> <2> < - " ' : :* :AB \\""".split() + [" "] * 12
LEXEMES = ["a", "ab", "abc", "b", "c"]
SHOWN_MAX = 5


def joined(rng, pieces):
    return "".join(rng.choices(pieces, k=rng.randrange(1, 12)))


def vector(rng):
    def positions():
        return ":" + ",".join(f"{rng.randrange(1, 12)}{rng.choice(['', '', 'A', 'B', 'C'])}"
                              for _ in range(rng.randrange(1, 4)))
    return " ".join(word + (positions() if rng.random() < 0.9 else "")
                    for word in rng.sample(LEXEMES, rng.randrange(6)))


def query(rng, leaf, depth=3):
    if depth == 0 or rng.random() < 0.25:
        return leaf()
    if rng.random() < 0.2:
        return f"!{query(rng, leaf, depth - 1)}"
    operator = rng.choice(["&", "&", "|", "|", "<->", "<->", "<2>", "<0>"])
    return f"({query(rng, leaf, depth - 1)} {operator} {query(rng, leaf, depth - 1)})"


def headline_case(rng, prose):
    """Each word occurs once in the query, and has no stem in common with another."""
    words = list({word[:3]: word for word in re.findall("[a-z]{3,}", prose)}.values())
    chosen = iter(rng.sample([*words, "absent", "zebra", "quux", "jinx"], 4))
    least = rng.randrange(1, 12)
    options = f"MinWords={least}, MaxWords={least + rng.randrange(1, 12)}, MaxFragments={rng.choice([0, 0, 1, 3])}"
    return prose, query(rng, lambda: next(chosen), 2), rng.choice(["", options, options])


def cases(rng, prose):
    """(name, statement, parameters)"""
    def leaf():
        """A lexeme is a prefix everywhere in the query or nowhere, or PostgreSQL's rank would be arbitrary."""
        word = rng.choice(LEXEMES)
        return f"{word}:{'*' * (word in prefixes)}{rng.choice(['', '', '', 'A', 'BD'])}"

    def plain_leaf():
        return rng.choice(["cats", "dogs", "the", "of", "'fat of rats'"])

    prefixes = rng.sample(LEXEMES, rng.randrange(3))
    searched = vector(rng), query(rng, leaf)
    yield "prose", "SELECT to_tsvector('english', $1)", (prose,)
    yield "tokens", "SELECT to_tsvector('english', $1)", (joined(rng, PIECES),)
    for parser in ("to_tsquery", "plainto_tsquery", "phraseto_tsquery", "websearch_to_tsquery"):
        yield parser, f"SELECT {parser}('english', $1)", (joined(rng, QUERY_PIECES),)
    yield "stop words", "SELECT to_tsquery('english', $1)", (query(rng, plain_leaf),)
    yield "tsquery", "SELECT $1::text::tsquery", (joined(rng, QUERY_PIECES),)
    yield "tsvector", "SELECT $1::text::tsvector", (joined(rng, [*"ab:,12A*'\\", " ", " "]),)
    yield "vectors", "SELECT $1::tsvector || $2::tsvector, $1 < $2, $1 = $2", (vector(rng), vector(rng))
    yield "match", "SELECT $1::tsvector @@ $2::tsquery, $2", searched
    yield "ts_rank", "SELECT ts_rank($1::tsvector, $2::tsquery, $3)", (*searched, rng.randrange(64))
    yield "ts_rank_cd", "SELECT ts_rank_cd($1::tsvector, $2::tsquery, $3)", (*searched, rng.randrange(64))
    yield "ts_headline", "SELECT ts_headline('english', $1, to_tsquery('english', $2), $3)", headline_case(rng, prose)
    yield "similarity", "SELECT similarity($1, $2)", (joined(rng, PIECES), joined(rng, PIECES))


def paragraphs(paths):
    for path in paths:
        with open(path, encoding="utf-8", errors="ignore") as file:
            yield from filter(str.strip, file.read().replace("\0", "").split("\n\n"))


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=2000)
    parser.add_argument("--seed", type=int, default=int(os.environ.get("CAIRN_SEED", random.randrange(10**6))))
    parser.add_argument("files", nargs="*", default=sorted(glob.glob(os.path.join(ROOT, "final", "docs", "*.md"))))
    options = parser.parse_args()
    print(f"CAIRN_SEED={options.seed}")
    rng, prose = random.Random(options.seed), list(paragraphs(options.files))
    failures, passed = collections.Counter(), 0
    rng.shuffle(prose)
    with Postgres() as postgres, Pair(postgres) as pair:
        for session in pair.sessions:
            session.query("CREATE EXTENSION pg_trgm")
        for turn in range(options.rounds):
            for name, statement, parameters in cases(rng, prose[turn % len(prose)]):
                ours, theirs = (ask(session, statement, *parameters) for session in pair.sessions)
                passed += ours == theirs
                failures[name] += ours != theirs
                if ours != theirs and failures[name] <= SHOWN_MAX:
                    print(f"{name}: {parameters!r}: {contrast(ours, theirs)}")
    print("".join(f"{name}: {count} differ\n" for name, count in failures.items() if count), end="")
    print(f"{passed} passed, {failures.total()} failed")
    sys.exit(failures.total() > 0)


main()
