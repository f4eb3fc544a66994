"""Indexing documents and searching them, in Cairn and in PostgreSQL with its GIN index: make bench-search.

Words follow Zipf's law, and each rare word is in ten documents. The run fails unless every search uses the index and
returns exactly the documents that were generated with its words.
"""
import argparse
import itertools
import random
import statistics
import subprocess
import sys
import time

from cairntest import pgwire, postgres
from support import peer_servers as servers

VOCABULARY, RARE_WORDS, DOCUMENTS_PER_RARE_WORD = 50_000, 200, 10
WORDS, COMMON_RANK = 50, 3
TIMEOUT_S = 1800
SEARCH = "SELECT id FROM documents WHERE to_tsvector('english', body) @@ to_tsquery('english', $1)"
STORED_SEARCH = "SELECT id FROM documents WHERE words @@ to_tsquery('english', $1)"
Answers = dict[str, set[int]]


def word(number: int) -> str:
    """No stop word, and its own stem."""
    letters = "".join("bcdfghklmnpr"[number // 12 ** place % 12] + "aeiou"[place] for place in range(5))
    return letters[:-1] + "k"


def generate(documents: int, length: int) -> tuple[bytes, dict[str, Answers], int]:
    """The data for COPY, the right answers by kind of search, and the number of index entries."""
    rng = random.Random(19)
    vocabulary = [word(number) for number in range(VOCABULARY)]
    weights = list(itertools.accumulate(1 / rank for rank in range(1, VOCABULARY + 1)))
    bodies = [rng.choices(vocabulary, cum_weights=weights, k=length) for _ in range(documents)]
    rare = {word(VOCABULARY + i): set(rng.sample(range(documents), DOCUMENTS_PER_RARE_WORD)) for i in range(RARE_WORDS)}
    for rare_word, ids in rare.items():
        for id_ in ids:
            bodies[id_].append(rare_word)
    common = vocabulary[COMMON_RANK - 1]
    both = {f"{common} & {rare_word}": {id_ for id_ in ids if common in bodies[id_]} for rare_word, ids in rare.items()}
    data = "".join(f"{id_}\t{' '.join(body)}\n" for id_, body in enumerate(bodies)).encode()
    return data, {"a rare word": rare, "a rare and a common word": both}, sum(len(set(body)) for body in bodies)


def search_ms(connection: pgwire.Connection, answers: Answers) -> float:
    times = []
    for query, ids in list(answers.items()) * 3:
        start = time.perf_counter()
        rows = connection.execute("search", query).rows
        times.append(time.perf_counter() - start)
        if sorted(int(id_) for id_, in rows) != sorted(ids):
            sys.exit(f"wrong rows for {query}")
    return 1000 * statistics.median(times)


def measure(port: int, data: bytes, searches: dict[str, Answers], stored: bool) -> dict[str, float]:
    column = ", words tsvector GENERATED ALWAYS AS (to_tsvector('english', body)) STORED" if stored else ""
    indexed, search = ("words", STORED_SEARCH) if stored else ("to_tsvector('english', body)", SEARCH)
    with pgwire.Connection(port, timeout_s=TIMEOUT_S) as connection:
        connection.query(f"CREATE TABLE documents (id int PRIMARY KEY, body text{column})")
        subprocess.run([postgres.program("psql"), f"postgresql://cairn@127.0.0.1:{port}/cairn", "-Xq", "-c",
                        "COPY documents (id, body) FROM STDIN"], input=data, check=True)
        start = time.perf_counter()
        connection.query(f"CREATE INDEX by_word ON documents USING gin ({indexed})")
        results = {"CREATE INDEX, s": time.perf_counter() - start}
        connection.query("ANALYZE documents")
        if "by_word" not in str(connection.query("EXPLAIN " + search, word(VOCABULARY)).rows):
            sys.exit("the search does not use the index")
        connection.prepare("search", search)
        return results | {f"{name}, ms": search_ms(connection, answers) for name, answers in searches.items()}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("--documents", type=int, default=100_000, help="rows of the table")
    parser.add_argument("--words", type=int, default=WORDS, help="in each document")
    parser.add_argument("--nodes", type=int, default=1, help="size of Cairn's cluster")
    parser.add_argument("--stored", action="store_true", help="index a tsvector column instead of an expression")
    options = parser.parse_args()
    data, searches, entries = generate(options.documents, options.words)
    print(f"{options.documents:,} documents, {len(data) / 1e6:.0f} MB, {entries:,} index entries", flush=True)
    with servers.cairn(options.nodes) as cluster:
        ours = measure(cluster.port, data, searches, options.stored)
    with servers.postgres() as server:
        theirs = measure(server.port, data, searches, options.stored)
    print("| measure | Cairn | PostgreSQL | Cairn / PostgreSQL |\n|---|---:|---:|---:|")
    for name, value in ours.items():
        print(f"| {name} | {value:.3g} | {theirs[name]:.3g} | {value / theirs[name]:.1f} |")


if __name__ == "__main__":
    main()
