#!/usr/bin/env tests/support/python
"""`make tour`: plays the story of growth.py on `make run CH=NN`, and fails if a reply is wrong.

    tour.py [NAME...]    all chapters, or those whose names begin with one of these: 04 11
"""
import sys

import growth


def main(arguments: list[str]) -> int:
    names = [name for name in growth.EPISODES if not arguments or name.startswith(tuple(arguments))]
    if not all(any(name.startswith(word) for name in names) for word in arguments):
        print(f"usage: tour.py [NAME...]    names: {' '.join(growth.EPISODES)}", file=sys.stderr)
        return 2
    for name in names:
        print(f"make run CH={name[:2]}", flush=True)
        print(growth.visit(name) + "\n", flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
