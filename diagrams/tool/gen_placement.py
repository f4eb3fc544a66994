#!/usr/bin/env python3
"""Prints placement.dot: the allocator's steps on thirty nodes, and how uneven they are, round by round.

The figures in placement.tsv are those of a run of tests/09-sharding/reference/test_allocator_rests.c, which fails when they are no longer true.
Every point has its place given, so that Graphviz only draws.
"""
import csv
import itertools
import os
import textwrap

WIDTH, HEIGHT, GAP = 620, 120, 45  # of a panel, in points
BARE = 'shape=plaintext, style="", width=0, height=0, margin=0'
NAMES = (f"n{number}" for number in itertools.count())


def text(x, y, label, colour="dimgray"):
    print(f'    {next(NAMES)} [pos="{x:.1f},{y:.1f}", label="{label}", fontcolor={colour}, fontsize=10, {BARE}]')


def line(points, colour, style="solid", width=1.4):
    """A spline whose control points lie on its corners is a polygon."""
    corners = [f"{x:.1f},{y:.1f}" for x, y in points]
    spline = [corners[0]] + [point for a, b in zip(corners, corners[1:]) for point in (a, b, b)]
    name = next(NAMES)
    print(f'    {name} [pos="{corners[0]}", label="", {BARE}]')
    print(f'    {name} -- {name} [color={colour}, style={style}, penwidth={width}, pos="{" ".join(spline)}"]')


def panel(rows, bottom, title, ticks, unit, series):
    for tick in ticks:
        y = bottom + HEIGHT * tick / ticks[-1]
        line([(0, y), (WIDTH, y)], "lightgray", width=0.6)
        text(-22, y, f"{tick}{unit}")
    text(2.7 * len(title), bottom + HEIGHT + 14, title, "black")
    for place, (column, label, colour, style) in enumerate(series):
        values = [int(row[column]) for row in rows]
        assert max(values) <= ticks[-1], f"{column}: {max(values)} is off the scale"
        points = [(WIDTH * (i + side) / len(rows), bottom + HEIGHT * value / ticks[-1]) for i, value in enumerate(values) for side in (0, 1)]
        line([b for a, b, c in zip([None] + points, points, points[1:] + [None]) if not (a and c and a[1] == b[1] == c[1])], colour, style)
        x = WIDTH - 140 * (len(series) - place)
        line([(x, bottom + HEIGHT + 14), (x + 20, bottom + HEIGHT + 14)], colour, style)
        text(x + 26 + 2.7 * len(label), bottom + HEIGHT + 14, label, colour)


def main():
    with open(os.path.join(os.path.dirname(os.path.abspath(__file__)), "../09-sharding/placement.tsv"), encoding="utf-8") as file:
        rows = list(csv.DictReader(file, delimiter="\t"))
    print("// Drawn by diagrams/tool/gen_placement.py from placement.tsv; do not edit.")
    print('graph "The allocator on thirty nodes: after each event its steps come to an end" {')
    print("    layout=nop2")
    for i, row in enumerate(rows):
        if row["event"] == "-":
            continue
        x = WIDTH * i / len(rows)
        for bottom in (0, HEIGHT + GAP):
            line([(x, bottom - 6), (x, bottom + HEIGHT)], "slategray", "dotted", 0.8)
        text(x, -14, i)
        text(x, -36, "\\n".join(textwrap.wrap(row["event"], 14)), "black")
    text(WIDTH - 20, -14, "rounds")
    panel(rows, HEIGHT + GAP, "Steps in a round", (0, 16, 32), "",
          [("moves", "replicas moved", "royalblue", "solid"), ("transfers", "leaders moved", "seagreen", "dashed")])
    panel(rows, 0, "Farthest node from the mean", (0, 40, 80, 120, 160), " %",
          [("bytes", "bytes held", "royalblue", "solid"), ("leaders", "ranges led", "seagreen", "dashed"), ("load", "load above it", "firebrick", "solid")])
    print("}")


main()
