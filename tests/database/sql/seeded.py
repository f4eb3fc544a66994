"""The driver of the generators, such as histories.py, that play seeded steps on Cairn and PostgreSQL.

Without options it plays a fixed sample on Cairn alone. digests/NAME.digests holds, for each seed of the sample, a
digest of answers that equalled PostgreSQL's; --record writes it again after a change of the generator. --seed and
--seeds compare with a running PostgreSQL, and print each difference with its seed and as few steps as still show it."""
import argparse
import collections
import contextlib
import hashlib
import random
import sys
import time
from pathlib import Path

from cairntest import locales, pgwire
from cairntest.postgres import Postgres
from cairntest.processes import Cluster

EMPTY = "DROP SCHEMA public CASCADE; CREATE SCHEMA public"


def shorten(steps, still_differs):
    """Removes stretches of steps, long ones first, for as long as the difference stays."""
    size = max(len(steps) // 2, 1)
    while True:
        before = len(steps)
        for start in reversed(range(0, len(steps), size)):
            fewer = steps[:start] + steps[start + size:]
            if fewer and still_differs(fewer):
                steps = fewer
        if size == 1 and len(steps) == before:
            return steps
        size = max(size // 2, 1)


def digest(answers):
    return hashlib.sha256(ascii(answers).encode()).hexdigest()[:16]


def check_sample(campaign, path):
    with open(path) as file:
        recorded = dict(line.split() for line in file)
    wrong = [seed for seed in recorded if digest(campaign.answers(int(seed))) != recorded[seed]]
    for seed in wrong:
        print(f"the answers are not PostgreSQL's; with its server installed, {sys.argv[0]} --seed={seed} shows why")
    return bool(recorded) and not wrong


def compare(campaign, seeds, most, minutes=None):
    start, differences = time.monotonic(), 0
    for seed in seeds:
        if minutes and time.monotonic() - start > 60 * minutes:
            break
        campaign.counts["seeds"] += 1
        try:
            difference = campaign.difference(seed)
        except BaseException:
            print(f"while playing {sys.argv[0]} --seed={seed}")
            raise
        if difference:
            print(f"{sys.argv[0]} --seed={seed}\n{difference}\n", flush=True)
            differences += 1
            if differences == most:
                break
    counts = ", ".join(f"{count} {what}" for what, count in campaign.counts.items())
    print(f"{differences} differences in {time.monotonic() - start:.0f} s from seed {seeds[0]}: {counts}")
    return differences == 0


def use_locale(locale, ports):
    for port in ports:
        with pgwire.Connection(port) as connection:
            connection.query(locales.create_database("localized", locale))
    pgwire.default_database = "localized"


def main(campaign_class, sample, nodes=1, ctype="C", locale=None):
    """campaign_class(Cairn's ports, PostgreSQL's port, counts) has answers(seed) and difference(seed).
    A campaign without a sample always compares with PostgreSQL, and needs no `answers`."""
    parser = argparse.ArgumentParser(formatter_class=argparse.RawDescriptionHelpFormatter,
                                     description=sys.modules["__main__"].__doc__, epilog=__doc__)
    parser.add_argument("--seed", type=int, help="the first seed (default: a random one)")
    parser.add_argument("--seeds", type=int, help="how many seeds to play (default: 1)")
    parser.add_argument("--minutes", type=float, help="stop after this time, even if seeds are left")
    parser.add_argument("--differences", type=int, default=5, help="stop after so many (default: 5)")
    parser.add_argument("--nodes", type=int, default=nodes, help=f"the size of Cairn's cluster (default: {nodes})")
    parser.add_argument("--record", action="store_true", help="compare the sample, and write its digests")
    parser.add_argument("--locale", default=locale, help=f"work in a database with the locale {locales.ENGLISH}, "
                                                         "or with one of ICU, such as sv-SE")
    options = parser.parse_args()
    if options.locale == locales.ENGLISH:
        locales.generate_english()
    path = str(Path(sys.argv[0]).parent / "digests" / f"{Path(sys.argv[0]).stem}.digests")
    live = not sample or options.record or options.seed is not None or options.seeds is not None
    with Cluster(nodes=options.nodes) as cluster, \
            Postgres("deadlock_timeout=20ms", "jit=off", ctype=ctype) if live else contextlib.nullcontext() as postgres:
        if options.locale:
            use_locale(options.locale, [cluster.port, postgres.port] if live else [cluster.port])
        campaign = campaign_class([node.port for node in cluster.nodes], live and postgres.port, collections.Counter())
        if not live:
            passed = check_sample(campaign, path)
        elif options.record:
            passed = compare(campaign, sample, options.differences)
            if passed:
                with open(path, "w") as file:
                    file.writelines(f"{seed} {digest(campaign.answers(seed))}\n" for seed in sample)
        else:
            first = random.randrange(10 ** 9) if options.seed is None else options.seed
            seeds = range(first, first + (options.seeds or 1))
            passed = compare(campaign, seeds, options.differences, options.minutes)
    sys.exit(0 if passed else 1)
