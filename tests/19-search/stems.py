#!/usr/bin/env tests/support/python
"""The English stems of a whole dictionary and of invented words, compared with PostgreSQL and with release 0.5.

    stems.py [--invented=200000] [--seed=N] [DICTIONARY]

PostgreSQL must be a version with the stems of Snowball 2, such as 15; PGBIN names the directory of its programs."""
import argparse
import os
import random
import re
import sys
from contextlib import ExitStack

from cairntest import check
from cairntest.postgres import Postgres

sys.path.append(os.path.join(os.path.dirname(__file__), "..", "database", "releases"))
import releases  # noqa: E402

WORDS_PER_QUERY = 1000
SHOWN_MAX = 20
LETTERS = "aeiouyy" * 3 + "bcdfghklmnprstvwxz" + "éß東"
PREFIXES = [""] * 12 + ["gener", "commun", "arsen", "y"]
ENDINGS = """s sses ss us ied ies eed eedly ed edly ing ingly y e l ll at bl iz bb tt tional enci anci abli entli izer
    ization ational ation ator alism aliti alli fulness ousli ousness iveness iviti biliti bli logi ogi fulli lessli li
    ly alize icate iciti ical ful ness ative al ance ence er ic able ible ant ement ment ent ism ate iti ous ive ize
    sion tion ion""".split()


def invent(rng):
    """Short roots with stacked endings reach the edges of the regions, which real words rarely do."""
    return "".join([rng.choice(PREFIXES), *rng.choices(LETTERS, k=rng.randrange(7)),
                    *rng.choices(ENDINGS, k=rng.randrange(3))]) or "a"


def stems(connection, words):
    query = "SELECT to_tsvector('english', word) FROM unnest($1::text[]) WITH ORDINALITY AS t (word, n) ORDER BY n"
    return [row[0] for row in connection.query(query, "{" + ",".join(f'"{word}"' for word in words) + "}").rows]


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--invented", type=int, default=200000)
    parser.add_argument("--seed", type=int, default=int(os.environ.get("CAIRN_SEED", random.randrange(10**6))))
    parser.add_argument("dictionary", nargs="?", default="/usr/share/dict/american-english-huge")
    options = parser.parse_args()
    print(f"CAIRN_SEED={options.seed}")
    rng = random.Random(options.seed)
    with open(options.dictionary, encoding="utf-8") as file:
        listed = set(re.findall(r"[^\W\d_]+", file.read().lower()))
    words = sorted(listed | {invent(rng) for _ in range(options.invented)})
    print(f"{len(listed)} words of the dictionary, {len(words) - len(listed)} invented ones")
    failed = 0
    with ExitStack() as stack:
        servers = {"this build": stack.enter_context(releases.cluster_of("", 1))[1],
                   "release 0.5": stack.enter_context(releases.cluster_of(releases.LEVEL_3, 1))[1],
                   "PostgreSQL": stack.enter_context(Postgres())}
        connections = [stack.enter_context(server.connect()) for server in servers.values()]
        if stems(connections[-1], ["university"]) != ["'univers':1"]:
            print("skipped: the comparison with PostgreSQL, which has the stems of Snowball 3")
            connections.pop()
        for start in range(0, len(words), WORDS_PER_QUERY):
            batch = words[start:start + WORDS_PER_QUERY]
            answers = [stems(connection, batch) for connection in connections]
            assert all(len(answer) == len(batch) for answer in answers)
            for word, *found in zip(batch, *answers):
                failed += len(set(found)) > 1
                if len(set(found)) > 1 and failed <= SHOWN_MAX:
                    print(word, dict(zip(servers, found)))
    check.report(len(words) - failed, failed)
    sys.exit(failed > 0)


main()
