#!/usr/bin/env tests/support/python
"""The text of double precision and real values, beside PostgreSQL. Prints the differences.

    random_floats.py [--count=1000000] [--seed=N]

For each type: every power of two with its neighbors, and then --count random values."""
import argparse
import itertools
import os
import random
import struct
import sys

from cairntest.postgres import Postgres
from side_by_side import Pair

BATCH = 5000
SHOWN_MAX = 10
# name, struct format, bits of the exponent and of the fraction, largest decimal exponent, most digits
TYPES = [("float8", "!d", 11, 52, 307, 17), ("float4", "!f", 8, 23, 37, 9)]


def values(rng, count, form, exponent_bits, fraction_bits, exponent_max, digits_max):
    def of_bits(bits):
        return repr(struct.unpack(form, bits.to_bytes(struct.calcsize(form), "big"))[0])

    def decimal(low, high):
        digits = rng.randint(1, digits_max)
        return f"{rng.choice('+-')}0.{rng.randrange(10 ** (digits - 1), 10 ** digits)}e{rng.randint(low, high)}"

    infinity = (2 ** exponent_bits - 1) << fraction_bits
    for power in [*(1 << bit for bit in range(fraction_bits)), *range(0, infinity, 1 << fraction_bits), infinity]:
        yield from (of_bits(bits) for bits in (power - 1, power, power + 1) if 0 <= bits <= infinity)
    kinds = [lambda: of_bits(rng.randrange(infinity)),
             lambda: of_bits(rng.getrandbits(rng.randint(1, fraction_bits))),  # subnormal
             lambda: decimal(-exponent_max + 1, exponent_max),
             lambda: decimal(-5, 8),
             lambda: decimal(digits_max - 2, digits_max + 8),  # often exactly between two floats
             lambda: repr(rng.getrandbits(fraction_bits + 1) / 2 ** rng.randrange(12))]  # or two decimals
    for _ in range(count):
        yield rng.choice(kinds)()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--count", type=int, default=1000000)
    parser.add_argument("--seed", type=int, default=int(os.environ.get("CAIRN_SEED", random.randrange(10**6))))
    options = parser.parse_args()
    print(f"CAIRN_SEED={options.seed}")
    rng, passed, failed = random.Random(options.seed), 0, 0
    with Postgres() as postgres, Pair(postgres) as pair:
        for name, *shape in TYPES:
            source = values(rng, options.count, *shape)
            while batch := list(itertools.islice(source, BATCH)):
                answers = [session.query(f"SELECT $1::{name}[]", f"{{{','.join(batch)}}}").value[1:-1].split(",")
                           for session in pair.sessions]
                for value, ours, theirs in itertools.zip_longest(batch, *answers):
                    passed += ours == theirs
                    failed += ours != theirs
                    if ours != theirs and failed <= SHOWN_MAX:
                        print(f"{value}::{name}\n    Cairn:      {ours}\n    PostgreSQL: {theirs}")
    print(f"{passed} passed, {failed} failed")
    sys.exit(failed > 0)


main()
