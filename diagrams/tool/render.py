#!/usr/bin/env python3
"""Renders the course's diagrams: diagrams/FOLDER/NAME.dot or NAME.seq becomes NAME.svg beside it. `make diagrams` calls it.

    make diagrams                  those whose source has changed; generated sources are written first
    make diagrams ONLY=wal-batch   this one, changed or not

To add a diagram:
  1. Write my-idea.dot in your chapter's folder, such as diagrams/01-wal/, under a name that no other folder has.
     It is plain Graphviz. Leave fonts, sizes, line widths and arrow heads
     out: the defaults below are everybody's. Layout (rankdir, rank=same, clusters) is yours.

         digraph "A write, from the prompt to the disk" {
             rankdir=LR
             prompt [label="put a 1"]
             log    [label="log", fillcolor=palegreen]
             prompt -> log [label="append, sync"]
         }

     For messages between nodes, write my-idea.seq instead; sequence.py describes the format.
  2. `make diagrams ONLY=my-idea`, look at it in a browser, commit the source and the .svg.
  3. In a lesson: ![What it shows, in a sentence](../../diagrams/01-wal/my-idea.svg)

Colours are those of PALETTE, by their Graphviz names; each has a light and a dark form, and the
picture follows the reader's theme on a background of its own. A colour may underline a meaning,
never carry it: write the word, or use style=dashed, too. Code and bytes are set in
fontname="DejaVu Sans Mono". A picture wider than WIDTH_MAX would be shrunk on the page, and is refused.
One for the walkthrough must be legible on a phone: about 400 pixels wide, with text of 10 points.

A diagram that is drawn from the source or from a run has a program in this folder, gen_NAME.py, which
prints NAME.dot; create that file empty first, to choose its folder. Both NAME.dot and NAME.svg are committed; tests/course/diagrams/run draws them again.
The pictures stack-NN.svg have no source file: stack.py makes them from the map of the course.

Each version of Graphviz writes other bytes, so the SVG's first line has hashes of what it was made from: its
Graphviz source, and the style below. The tests compare those. Python's library only.
"""
import glob
import hashlib
import os
import re
import shutil
import subprocess
import sys

import sequence
import stack

HERE = os.path.dirname(os.path.abspath(__file__))
PICTURES = os.path.dirname(HERE)
WIDTH_MAX = 960  # CSS pixels
LABEL_SHIFT = 4  # points

DEFAULTS = {
    "G": {"bgcolor": "snow", "color": "slategray", "style": "rounded", "fontname": "DejaVu Sans", "fontsize": "12",
          "pad": "0.15", "nodesep": "0.3", "ranksep": "0.45"},
    "N": {"shape": "box", "style": "rounded,filled", "fillcolor": "white", "color": "slategray", "penwidth": "1.1",
          "fontname": "DejaVu Sans", "fontsize": "11", "height": "0.35", "margin": "0.13,0.07"},
    "E": {"color": "slategray", "arrowsize": "0.7", "penwidth": "1.1", "fontname": "DejaVu Sans", "fontsize": "10"},
}

# name: (in a light theme, in a dark theme)
PALETTE = {
    "snow": ("#ffffff", "#1b2028"),        # the background
    "white": ("#f6f8fa", "#2a313c"),       # a thing like any other
    "lightgray": ("#dfe3e8", "#3d4653"),   # old, at rest, not of interest
    "lightblue": ("#d3e5fb", "#1f4468"),   # what the picture is about
    "lightyellow": ("#fdf1c4", "#55481a"),  # in memory, in motion
    "palegreen": ("#d3f0d8", "#1f4d33"),   # durable, agreed, done
    "mistyrose": ("#fbdcd8", "#5f2b2b"),   # lost, damaged, refused
    "black": ("#1f2328", "#e6e9ee"),       # text
    "dimgray": ("#57606a", "#a9b3bf"),     # remarks
    "slategray": ("#6e7781", "#8b96a3"),   # lines
    "royalblue": ("#0b5cad", "#79b8ff"),   # an emphasized line
    "firebrick": ("#b3261e", "#ff9a8f"),   # a line that goes wrong
    "seagreen": ("#1a7f37", "#6fd38c"),    # a line that goes well
}

# What is drawn with DejaVu fits in Verdana and Menlo, too, which are as wide, and in all else.
FONTS = {
    "DejaVu Sans": "'DejaVu Sans', Verdana, 'Segoe UI', Helvetica, Arial, sans-serif",
    "DejaVu Sans Mono": "'DejaVu Sans Mono', Menlo, Consolas, 'Liberation Mono', monospace",
}


class Refused(Exception):
    """The diagram cannot be rendered; the text says why, for the author."""


def style_sheet():
    def rules(theme):
        lines = [f"text{{fill:{PALETTE['black'][theme]}}}"]
        for name, forms in PALETTE.items():
            lines.append(f'[fill="{name}"]{{fill:{forms[theme]}}}[stroke="{name}"]{{stroke:{forms[theme]}}}')
        return "".join(lines)
    return f"<style>{rules(0)}@media (prefers-color-scheme:dark){{{rules(1)}}}</style>"


def dot(source):
    """The SVG as Graphviz writes it, with everybody's defaults."""
    flags = [f"-{kind}{key}={value}" for kind, pairs in DEFAULTS.items() for key, value in pairs.items()]
    result = subprocess.run(["dot", "-Tsvg", *flags], input=source, text=True, capture_output=True)
    if result.returncode != 0:
        raise Refused(result.stderr.strip() or f"dot ended with {result.returncode}")
    if "syntax" in result.stderr or "Error" in result.stderr:
        raise Refused(result.stderr.strip())
    return result.stdout


def plain(svg):
    """Without what says who drew it when, and without the tooltip of every node."""
    svg = svg[svg.index("<svg"):]
    svg = re.sub(r"<!--.*?-->\n?", "", svg, flags=re.S)
    head, body = svg.split("<title>", 1)
    title, body = body.split("</title>", 1)
    body = re.sub(r"<title>.*?</title>\n?", "", body, flags=re.S)
    return head, title, body


def with_clear_labels(body):
    """Graphviz sets an edge's label right against the line: move it off."""
    def moved(match):
        return re.sub(r'(<text [^>]*?\bx=")(-?[\d.]+)', lambda text: f"{text.group(1)}{float(text.group(2)) + LABEL_SHIFT:.2f}",
                      match.group(0))
    return re.sub(r'<g id="[^"]*" class="edge">.*?</g>', moved, body, flags=re.S)


def with_leading_spaces(body):
    """Text that follows bold text in a line is an element of its own, whose leading space a browser would drop."""
    return re.sub(r'(<text text-anchor="start"[^>]*>) (?=[^<]*\w)', r"\1&#160;", body)


def stamp(source):
    """What a picture is made from, as its first line records it."""
    style = repr((DEFAULTS, FONTS, LABEL_SHIFT, style_sheet()))
    return f"source={hashlib.sha256(source.encode()).hexdigest()} style={hashlib.sha256(style.encode()).hexdigest()[:12]}"


def check_colours(svg):
    for colour in sorted(set(re.findall(r'(?:fill|stroke)="([^"]*)"', svg)) - {"none", "transparent"}):
        if colour not in PALETTE:
            raise Refused(f"colour {colour} is not in the palette: {', '.join(PALETTE)}")


def check_fonts(svg):
    for font in sorted(set(re.findall(r'font-family="([^"]*)"', svg))):
        if font not in FONTS:
            raise Refused(f"font {font}: leave fontname out, or set \"DejaVu Sans Mono\"")


def render(source, name):
    """The committed form of a diagram, as text."""
    head, title, body = plain(dot(source))
    check_colours(body)
    check_fonts(body)
    size = re.search(r'<svg width="(\d+)pt" height="(\d+)pt"', head)
    width, height = (round(int(points) * 96 / 72) for points in size.groups())
    if width > WIDTH_MAX:
        raise Refused(f"{width} pixels wide, more than {WIDTH_MAX}: break lines in labels, or try another rankdir")
    head = head.replace(size.group(0), f'<svg role="img" width="{width}" height="{height}"')
    head = head.replace(' xmlns:xlink="http://www.w3.org/1999/xlink"', "")
    for font, family in FONTS.items():
        body = body.replace(f'font-family="{font}"', f'font-family="{family}"')
    body = with_leading_spaces(with_clear_labels(body))
    group = head.index("<g ")
    return (f"<!-- Rendered by `make diagrams` from {source_file(name)}; do not edit. {stamp(source)} -->\n"
            f"{head[:group]}<title>{title if title != '%3' else name}</title>\n{style_sheet()}\n"
            f"{head[group:]}{body}")


def read(path):
    with open(path, encoding="utf-8") as file:
        return file.read()


def source_paths(name="*"):
    return sorted(path for suffix in ("dot", "seq") for path in glob.glob(f"{glob.escape(PICTURES)}/*/{name}.{suffix}"))


def names():
    return sorted([*(os.path.basename(path)[:-4] for path in source_paths()), *stack.PICTURES])


def source_path(name):
    first, *others = source_paths(name)
    if others:
        raise Refused(f"{os.path.relpath(first)} and {os.path.relpath(others[0])} have the same name")
    return first


def picture_path(name):
    if name in stack.PICTURES:
        chapter, = glob.glob(f"{glob.escape(os.path.dirname(PICTURES))}/chapters/{name[-2:]}-*")
        return os.path.join(PICTURES, os.path.basename(chapter), name + ".svg")
    return source_path(name)[:-4] + ".svg"


def source_file(name):
    if name in stack.PICTURES:
        return "stack.py"
    return os.path.basename(source_path(name))


def source_of(name):
    """The diagram's Graphviz source."""
    if name in stack.PICTURES:
        return stack.to_dot(stack.PICTURES[name])
    text = read(source_path(name))
    try:
        return sequence.to_dot(text) if source_file(name).endswith(".seq") else text
    except ValueError as problem:
        raise Refused(str(problem)) from None


def is_current(name):
    path = picture_path(name)
    return os.path.exists(path) and stamp(source_of(name)) in read(path).partition("\n")[0]


def generators():
    return sorted(name[4:-3] for name in os.listdir(HERE) if name.startswith("gen_") and name.endswith(".py"))


def generate(name):
    """What gen_NAME.py prints."""
    result = subprocess.run([sys.executable, "-B", os.path.join(HERE, f"gen_{name}.py")], text=True, capture_output=True)
    if result.returncode != 0:
        raise Refused(f"gen_{name}.py ended with {result.returncode}:\n{result.stderr.strip()}")
    return result.stdout


def write(path, text):
    if not os.path.exists(path) or read(path) != text:
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
        print(f"  DRAW  {os.path.relpath(path)}")


def main():
    wanted = sys.argv[1:]
    if not shutil.which("dot"):
        sys.exit("diagrams: there is no Graphviz here; `make diagrams` installs it")
    failed = False
    known = names()
    for name in wanted or known:
        name = os.path.splitext(os.path.basename(name))[0]
        try:
            if name not in known:
                raise Refused(f"there is no diagrams/*/{name}.dot; there are: {', '.join(known)}")
            if name in generators():
                write(source_path(name), generate(name))
            if wanted or not is_current(name):
                write(picture_path(name), render(source_of(name), name))
        except Refused as problem:
            print(f"diagrams/{name}: {problem}", file=sys.stderr)
            failed = True
    sys.exit(1 if failed else 0)


if __name__ == "__main__":
    main()
