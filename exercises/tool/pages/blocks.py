"""The generated blocks of a page: `<!-- table: NAME ARGS -->` .. `<!-- end -->`.

Times. Prose is read at 150 to 230 words a minute; a line of code, which one reads twice, at 8 to 20 a minute.
A line of the reference takes 1 to 3 minutes to write anew, with thinking, compiling and a red test or two.
Rounded up to 5 minutes, as a range, because readers differ more than lessons do.
"""
import functools
import glob
import itertools
import math
import os
import re
import subprocess

from common import cfile
from common.chapter import BUILD, Chapter, Trouble, read
from films import lesson_films, walkthrough_films
from grading import descriptions
from grading.overlay import build
from pages import command_list, excerpts, function_list, metric_list, reading_list, route, source_list
from pages.course_map import ROUTE, subject_of_chapter
from pages.pages import Page, lessons_of

WORDS_A_MINUTE = (230, 150)
LINES_READ_A_MINUTE = (20, 8)
MINUTES_A_LINE_WRITTEN = (1, 3)
TEST = re.compile(r'^[ \t]*(?:SQL_|OPERATOR_|ETCD_|PROPERTY_|EXHAUSTIVE_|RANDOM_)?TEST\(\s*(?:"([\w.-]+)"|(\w+)),\s*\w+,\s*([\w#]+)[,)]', re.M)
MACRO = re.compile(r"^#define (\w+)\(invariant, name\)((?:.*\\\n)*.*)", re.M)


def rounded(minutes):
    return max(5, math.ceil(minutes / 5) * 5)


def span(low, high):
    low, high = rounded(low), rounded(high)
    return f"{low} minutes" if low == high else f"{low} to {high} minutes"


def holes_of(chapter):
    return Chapter(chapter).holes if os.path.exists(f"exercises/{chapter}/holes") else []


@functools.lru_cache(maxsize=None)
def lines_of(chapter, step):
    """function -> lines of the reference."""
    whole = Chapter(chapter)
    return {(hole.file, hole.function): whole.lines_of(hole) for hole in whole.holes if hole.step == step}


def excerpt_lines(page):
    found = 0
    for code in page.codes:
        try:
            found += len(excerpts.find(code.text).lines)
        except (Trouble, cfile.NotFound):
            pass  # the page complains of it elsewhere
    return found


def minutes_reading(page):
    lines = excerpt_lines(page)
    return [page.words / words + lines / read_lines
            for words, read_lines in zip(WORDS_A_MINUTE, LINES_READ_A_MINUTE)]


def lines_to_write(page):
    return sum(lines_of(page.chapter, page.step).values()) if holes_of(page.chapter) else 0


def times(page):
    """(reading, writing, lines to write): the times as text, writing None if there is nothing to write."""
    written = lines_to_write(page)
    writing = span(*(written * rate for rate in MINUTES_A_LINE_WRITTEN)) if written else None
    return span(*minutes_reading(page)), writing, written


def needs_lesson(page):
    if not page.is_lesson:
        raise Trouble("this block belongs into a lesson")


def cell(text):
    return " ".join(text.split()).replace("|", "\\|")


def table(head, rows):
    return ["| " + " | ".join(head) + " |", "|" + "---|" * len(head),
            *("| " + " | ".join(cell(text) for text in row) + " |" for row in rows)]


def fold(summary, lines):
    return [f'<details markdown="1"><summary>{summary}</summary>', "", *lines, "", "</details>"]


# ---- the blocks ------------------------------------------------------------------------------------

def block_time(page, _):
    needs_lesson(page)
    reading, writing, lines = times(page)
    text = [f"Reading: {reading}." + (f" Writing: {writing}, {lines} lines." if writing else " Nothing to write.")]
    chapter = Chapter(page.chapter) if writing else None
    lower = chapter and chapter.needs(page.step)
    if lower:
        text += ["", f"Solve {chapter.in_words(*lower)} first. To start here instead, run `make start "
                 f"CH={chapter.number}` and take the reference's code with `{chapter.skip_command(lower)}`."]
    return text


def block_holes(page, _):
    needs_lesson(page)
    lines = lines_of(page.chapter, page.step)
    rows = [(f"`{hole.file}`", f"`{hole.function}`", hole.task, str(lines[hole.file, hole.function]))
            for hole in holes_of(page.chapter) if hole.step == page.step]
    demos = [f"`{file}`" for file in dict.fromkeys(file for file, _ in lines) if "/demo/" in Chapter(page.chapter).path(file)]
    note = ["", f"The finished database does not use the files in `demo/`: {', '.join(demos)}."] if demos else []
    chapter = Chapter(page.chapter)
    folder = f"Write these in `{chapter.exercise}/src/`, which `make start CH={chapter.number}` creates:"
    return [folder, "", *table(("file", "function", "task", "lines"), rows), *note]


def steps_named(texts):
    """The steps that have a name: #define LSM_STEP "compaction"; a later text has the last word."""
    return dict(pair for text in texts for pair in re.findall(r'^ *#define (\w+_STEP) "([\w.-]+)"', text, re.M))


def macros_of(texts, steps):
    """Macros that make several tests of one: name -> [(step, pattern)], mem_##name for instance."""
    bodies = dict(pair for text in texts for pair in MACRO.findall(text))

    def made(name):
        tests = [(steps.get(named, quoted), pattern) for quoted, named, pattern in TEST.findall(bodies[name])]
        return [test for other in bodies if re.search(rf"\b{other}\(", bodies[name]) for test in made(other)] + tests

    return {name: made(name) for name in bodies}


def tests_in(path):
    """[(step, name)] of a suite, in the order of its source."""
    text = read(path)
    texts = [read(header) for header in sorted(glob.glob(f"{os.path.dirname(path)}/*.h"))] + [text]
    steps = steps_named(texts)
    found = [(match.start(), match.group(1) or steps.get(match.group(2)), match.group(3))
             for match in TEST.finditer(text)]
    for macro, tests in macros_of(texts, steps).items():
        for match in re.finditer(rf"^{macro}\(\w+,\s*(\w+)\)", text, re.M):
            found += [(match.start(), step, pattern.replace("##name", match.group(1))) for step, pattern in tests]
    return [(step.split(".")[0], name) for _, step, name in sorted(found, key=lambda test: test[0]) if step]


def block_tests(page, _):
    needs_lesson(page)
    lines = []
    for path in sorted(glob.glob(f"tests/{page.chapter}/test_*.c")):
        names = [name for step, name in tests_in(path) if step == page.step]
        if names:
            lines += ([""] if lines else []) + [f"`{os.path.basename(path)[:-2]}`", ""]
            lines += ["- " + descriptions.of_test(page.chapter, name) for name in names]
    if not lines:
        raise Trouble(f"no TEST of tests/{page.chapter} belongs to step {page.step}")
    return fold("What the tests check", lines)


def block_film(page, mutant):
    events = fold("The film as text", lesson_films.as_list(page.chapter, mutant))
    return [lesson_films.introduction(page.chapter, mutant), "", *lesson_films.picture(page.chapter, mutant), *events]


def block_run(page, arguments):
    return walkthrough_films.block(page.path, arguments)


def block_lessons(page, _):
    """The lessons to take, and then the optional ones. In an optional chapter, all are to be taken."""
    lessons = lessons_of(page.chapter)
    optional = [lesson for lesson in lessons if route.is_optional(lesson.path) and page.chapter[:2] in ROUTE]
    rows = []
    for lesson in lessons:
        to_read, to_write, _ = times(lesson)
        if lesson not in optional:
            rows.append((link_to(lesson, page), to_read, to_write or "nothing"))
    lines = table(("lesson", "reading", "writing"), rows)
    if optional:
        lines += ["", *fold("Optional lessons", [f"- {link_to(lesson, page)}" for lesson in optional])]
    return lines


def title_of(page):
    return next((title.removeprefix("Lesson ") for _, level, title in page.headings if level == 1), "")


def link_to(target, page, words=None):
    return f"[{words or title_of(target)}]({os.path.relpath(target.path, os.path.dirname(page.path))})"


def block_sources(page, _):
    files = source_list.by_lesson(page)
    rows = [(link_to(Page(lesson.page), page), ", ".join(source_list.link(*file) for file in its_files))
            for lesson, its_files in files.items()]
    total = sum(count for its_files in files.values() for _, count in its_files)
    return [f"These files are worth reading whole, in this order: about {total:,} lines. They contain the solutions, "
            "so solve a lesson first.", "", *table(("after lesson", "files (approximate lines)"), rows)]


def block_route(guide, _):
    """The required lessons, with the hours that they take up to the end of each chapter."""
    rows, so_far = [], [0, 0]
    for number in ROUTE:
        pages = [Page(stop.path) for stop in route.stops().values() if stop.chapter == number and not stop.is_optional]
        lessons = [page for page in pages if page.is_lesson]
        for page in lessons:
            written = lines_to_write(page)
            so_far = [hours + (reading + written * rate) / 60 for hours, reading, rate
                      in zip(so_far, minutes_reading(page), MINUTES_A_LINE_WRITTEN)]
        links = [link_to(page, guide) for page in lessons]
        rows.append((link_to(pages[0], guide, number), "<br>".join(links) or link_to(pages[0], guide),
                     " to ".join(dict.fromkeys(str(math.ceil(hours)) for hours in so_far))))
    return table(("chapter", "lessons", "hours so far"), rows)


def block_opening(page, _):
    """Where the chapter stands. An optional chapter, which has no ending, also gives its commands."""
    number = page.chapter[:2]
    layer = subject_of_chapter(number).chapters.get(number)
    if not layer:
        raise Trouble("add the chapter to SUBJECTS in exercises/tool/pages/course_map.py, and run `make diagrams`")
    lines = [f"![The layers so far. This chapter adds: {layer}](../../diagrams/{page.chapter}/stack-{number}.svg)"]
    if route.is_optional(page.path):
        following = link_to(Page(route.next_required(page.path)), page)
        lines += ["", f"    make run CH={number}    # the database so far",
                  f"    make test CH={number}   # this layer's tests",
                  f"    make start CH={number}  # write its core yourself",
                  "", f"**This chapter is optional.** The course continues with {following}."]
    return lines


def block_place(page, _):
    """The line under a lesson's title."""
    needs_lesson(page)
    return ["*Optional lesson*" if route.is_optional(page.path) else "*Required lesson*"]


def in_a_row(items):
    return f"{', '.join(items[:-1])} and {items[-1]}" if len(items) > 1 else items[0]


def skip_notice(page):
    """Says which chapters "Next" skips. route_check.py checks that nothing required depends on them."""
    overviews = [Page(stop.path) for stop in route.skipped_by_next(page.path)]
    links = [link_to(overview, page, title_of(overview).partition(":")[0]) for overview in overviews]
    return [f"This skips the optional chapter{'s' if links[1:] else ''} {in_a_row(links)}."] if links else []


def next_title(following):
    return f"lesson {title_of(following)}" if following.is_lesson else title_of(following)


def block_next(page, _):
    """The end of a page. A chapter's last required lesson also gives the commands for its layer."""
    following = route.next_page(page.path)
    if not following:
        raise Trouble("no page follows this one")
    title = next_title(Page(following))
    lines = [f"**Next: {link_to(Page(following), page, title)}{'' if title.endswith('?') else '.'}**", *skip_notice(page)]
    number = (page.chapter or "")[:2]
    if page.path == route.lessons()[-1] or (route.ends_chapter(page.path) and number == "06"):
        # Their transcripts run the learner's code, and `make run` has no simulator.
        lines[:0] = [f"    make test CH={number}   # this layer's tests", ""]
    elif route.ends_chapter(page.path) and number != "00":
        run = f"make run CH={number} {'PLAIN=1 ' if number == '02' else ''}MINE=1"  # 02 links only its plain module
        lines[:0] = ["Now run it on your own code, and test the layer:", "",
                     f"    {run}   # the database so far, on your code; `mine` shows what ran",
                     f"    {f'make test CH={number}':{len(run)}}   # this layer's tests", ""]
    return lines


def block_reading(page, arguments):
    return reading_list.block(page.chapter, arguments)


def block_flags(page, _):
    program = f"{BUILD}/{page.chapter}/node"
    build([f"{page.chapter}/node"])
    try:
        done = subprocess.run([program, "--help"], text=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, timeout=10, check=False)
    except subprocess.TimeoutExpired as late:
        raise Trouble(f"{program} --help does not end") from late
    lines = [line.rstrip() for line in done.stdout.rstrip().splitlines()]
    flags = [re.match(r"\s+(--[\w-]+(?:=\S+)?)\s{2,}(\S.*)$", line) for line in lines]
    if any(flags):
        return table(("flag", "what"), [(f"`{flag.group(1)}`", flag.group(2)) for flag in flags if flag])
    return ["```text", *lines, "```"]


def block_commands(_, __):
    return command_list.block()


def block_metrics(_, __):
    return table(("metric", "type", "meaning"), [(f"`{name}`", kind, text) for name, kind, text in metric_list.metrics()])


def block_functions(_, __):
    lines = []
    for title, category in function_list.categories().items():
        lines += [f"## {title}", ""]
        if category.operators:
            lines += ["Operators: " + ", ".join(f"`{name}`" for name in category.operators), ""]
        runs = itertools.groupby(sorted(category.signatures), key=category.signatures.__getitem__)
        rows = [(", ".join(f"`{name}`" for name in run), "<br>".join(forms)) for forms, run in runs]
        lines += [*table(("function", "arguments → result"), rows), ""]
    return lines[:-1]


BLOCKS = {"time": block_time, "holes": block_holes, "tests": block_tests, "lessons": block_lessons,
          "opening": block_opening, "next": block_next, "commands": block_commands,
          "route": block_route, "reading": block_reading, "flags": block_flags, "functions": block_functions,
          "metrics": block_metrics, "place": block_place, "sources": block_sources, "film": block_film,
          "run": block_run}


def edits(page):
    wanted = []
    for block in page.blocks:
        if block.name not in BLOCKS:
            page.complain(block.line, f"no block is named `{block.name}`; there are " + ", ".join(BLOCKS), mend=False)
            continue
        try:
            lines = ["", *BLOCKS[block.name](page, block.arguments), ""]
        except (Trouble, cfile.NotFound) as trouble:
            page.complain(block.line, f"block `{block.name}`: {trouble}", mend=False)
            continue
        if page.lines[block.first:block.last] != lines:
            page.complain(block.line, f"the block `{block.name}` is not what the source says")
            wanted.append((block.first, block.last, lines))
    return wanted
