"""Which lesson a chapter's file belongs to, and whether files use only what earlier lessons have shown.

A file belongs to the lowest lesson that quotes it. A file that no lesson quotes belongs to none.

The symbol rule: a quoted source may use symbols of files of its own and earlier lessons, of files that belong to no
lesson, and of earlier chapters (those the build checks). A symbol is available as soon as its definition or the header
that declares it is quoted. Excepted are node.c, which wires the whole chapter, and what the overview says in a comment:

    <!-- dispatch: raft.c -> raft_snapshot.c: the table of messages names the handler of a later lesson -->
"""
import functools
import os
import re
import subprocess

from common import cfile, layout
from common.chapter import BUILD, Trouble, read
from common.numbering import lessons_in
from grading.overlay import build
from pages import excerpts
from pages.pages import Complaint, lessons_of, solutions_of, reading_page

DISPATCH = re.compile(r"^<!-- *dispatch: *(\S+) *-> *(\S+?): *(.+?) *-->$", re.M)


def files_of(chapter):
    return sorted(os.path.basename(path) for path in layout.sources(f"chapters/{chapter}"))


def path_of(chapter, name):
    return layout.resolve(f"chapters/{chapter}", name)


def quoted(chapter, lessons=None):
    """The lowest lesson that quotes each file, itself or on the page of its solution, in the order of first mention.
    With `lessons`, only those count."""
    found, by_name = {}, {lesson.name: lesson for lesson in lessons_in(chapter)}
    for page in lessons_of(chapter) + solutions_of(chapter):
        lesson = by_name.get(page.step)
        if not lesson or lessons is not None and lesson not in lessons:
            continue
        for code in page.codes:
            try:
                path = excerpts.find_file(code.text.split(":")[0].strip())
            except Trouble:
                continue
            if layout.layer_of(path) == f"chapters/{chapter}":
                name = os.path.basename(path)
                found[name] = min(found.get(name, lesson), lesson)
    return found


@functools.lru_cache(maxsize=None)
def objects_of(chapter):
    """quoted source -> (defined symbols, used symbols), from the compiler's output."""
    sources = [name for name in quoted(chapter) if name.endswith(".c")]
    objects = [f"{BUILD}/obj/{path_of(chapter, name)[:-2]}.o" for name in sources]
    build(path.removeprefix(f"{BUILD}/") for path in objects)
    return {name: symbols(path) for name, path in zip(sources, objects)}


def symbols(path):
    listed = subprocess.run(["nm", "-g", path], text=True, check=True, stdout=subprocess.PIPE).stdout
    words = [line.split() for line in listed.splitlines()]
    return ({line[-1] for line in words if len(line) == 3}, {line[-1] for line in words if len(line) == 2})


def declarations(chapter):
    """symbol -> the lesson that quotes the header that declares it."""
    found = {}
    for name, lesson in quoted(chapter).items():
        if name.endswith(".h"):
            for symbol in re.findall(r"\b([a-z]\w+)\s*\(", cfile.blank_noise(read(path_of(chapter, name)))):
                found[symbol] = min(found.get(symbol, lesson), lesson)
    return found


def exceptions(chapter):
    """{(file, file it may use)} and complaints about lines that name what is not there."""
    path, allowed, wrong = reading_page(chapter), {}, []
    files = files_of(chapter)
    for match in DISPATCH.finditer(read(path)) if os.path.exists(path) else ():
        line = read(path).count("\n", 0, match.start()) + 1
        for name in match.groups()[:2]:
            if name not in files:
                wrong.append(Complaint(path, line, f"dispatch names {name}, which is not in chapters/{chapter}"))
        allowed[match.groups()[:2]] = line
    return allowed, wrong


def check(chapter):
    """Complaints about files that use what a later lesson lays."""
    owned, objects = quoted(chapter), objects_of(chapter)
    allowed, wrong = exceptions(chapter)
    definer = {symbol: name for name, (defined, _) in objects.items() for symbol in defined}
    declared = declarations(chapter)
    needed = set()
    for name, (_, used) in sorted(objects.items()):
        for symbol in sorted(used):
            other = definer.get(symbol)
            if name == "node.c" or other is None:
                continue
            if min(owned[other], declared.get(symbol, owned[other])) <= owned[name]:
                continue
            needed.add((name, other))
            if (name, other) not in allowed:
                path = path_of(chapter, name)
                wrong.append(Complaint(path, line_of(path, symbol),
                                       f"{name} belongs to lesson {owned[name].number} and uses {symbol} of {other}, lesson "
                                       f"{owned[other].number}: quote the header that declares it in this lesson or an earlier "
                                       "one, or one of the files in another; or, if this is the chapter's dispatch "
                                       f"table, say in {reading_page(chapter)} "
                                       f"<!-- dispatch: {name} -> {other}: why -->", f"make lessons CH={chapter[:2]}"))
    for pair in sorted(set(allowed) - needed):
        wrong.append(Complaint(reading_page(chapter), allowed[pair],
                               f"dispatch: {pair[0]} uses nothing of a later lesson in {pair[1]}; take the line out"))
    return wrong


def line_of(path, symbol):
    for number, line in enumerate(read(path).splitlines(), 1):
        if re.search(rf"\b{re.escape(symbol)}\b", line):
            return number
    return 1
