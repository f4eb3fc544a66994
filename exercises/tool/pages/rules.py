"""What a page has to be like: a lesson's sections and limits, and which fences any page may hold.

The walk through the reference stands on a page of its own, chapters/NN-name/lessons/solutions/K-name.md, to which the lesson
links; or in the lesson's own section "One way to write it".
"""
import functools
import os
import re
import string

from common import cfile, layout
from common.chapter import Trouble, read, source_of, with_holes
from common.numbering import with_chapters
from pages import route
from pages.blocks import excerpt_lines, holes_of
from pages.excerpts import LANGUAGES, SPEC, find
from pages.pages import Page, lessons_of, reading_page
from pages.terminal import MORE, SHELL
from pages.transcripts import parse_options, parse_steps

SECTIONS = ["The problem", "What you will be able to do", "The idea", "Predict before you run", "The contract",
            "Your turn", "Try it", "One way to write it", "What real systems do", "Questions", "The new node"]
WORDS_MAX = 2200
EXCERPT_LINES_MAX = 400
CONTRACT_EXCERPTS_MAX = 5  # of a lesson whose solution has a page
WALK = "One way to write it"
# What every reader of C knows.
KNOWN = set("assert memcpy memmove memset memcmp strlen sizeof UINT64_MAX UINT32_MAX SIZE_MAX NULL".split())
WANTED_BLOCKS = {"What you will be able to do": "time", "The contract": "holes", "Your turn": "tests"}
PROGRAM = re.compile(r"\bbuild/(?:(?:asan|tsan)/)?(?:[0-9]{2}-[\w-]+/node|cairnd?|(?:bench|tests)/[\w/-]+)(?![\w./-])"
                     r"|\bchapters/[0-9]{2}-[\w-]+/run\b")
MAKE = re.compile(r"(?<![\w/-])make\b([^;&|>]*)")
# What shows that "Break it" has the reader edit a file, and what undoes that: in its prose, and in its transcripts.
EDIT_IN_PROSE = r"\b(?:Make|In) your\b|make grade|MINE=red"
UNDO_IN_PROSE = r"\b(?:[Uu]ndo|[Rr]estore)\b|\b[Pp]ut (?:\w+ ){1,2}back\b"
EDIT_IN_FENCE = r"^```console.* bug=|^\$ (?:patch|sed -i)"
UNDO_IN_FENCE = r"^\$ (?:patch -\w*R|cp \S+\.old )"


def check(page):
    check_fences(page)
    check_overview(page)
    check_programs_are_built(page)
    check_predictions(page)
    if page.is_lesson:
        check_sections(page)
        check_size(page)
        check_secrets(page)
        check_tasks(page)
        check_edits_are_undone(page)
        if has_solution(page):
            check_names_needed(page)
    if page.solution is not None:
        check_solution(page)
    if not page.chapter:
        check_names(page)


def check_names(page):
    """Comments are not shown. A page that walks through the whole tree says above an excerpt whose it is."""
    for code in page.codes:
        parsed = SPEC.match(code.text)
        heading = max((line for line, _, _ in page.headings if line < code.line), default=0)
        above = "\n".join(page.lines[heading:code.line - 1])
        for name in parsed.groups()[:2] if parsed else ():
            if name and f"`{name.strip()}`" not in above:
                page.complain(code.line, f"the text above this excerpt does not name `{name.strip()}`", mend=False)


def check_fences(page):
    for fence in page.fences:
        # The snippets of the project's walkthrough are checked by tests/course/project/walkthrough.
        if fence.lang in LANGUAGES.values() and fence.code is None and "/walkthrough/" not in page.path:
            page.complain(fence.line, f"a ```{fence.lang} fence is never typed: put `<!-- code: FILE:NAME -->` above it",
                          mend=False)
        if fence.code is not None and fence.lang not in LANGUAGES.values():
            page.complain(fence.line, f"the fence below `<!-- code: {fence.code.text} -->` is ```{fence.lang}")
        if fence.lang == "console":
            try:
                parse_options(fence)
            except (ValueError, re.error) as problem:
                page.complain(fence.line, f"the fence's options: {problem}", mend=False)
        if fence.lang == "text":
            for number, line in enumerate(fence.content(page), fence.first + 1):
                if line.startswith("$ "):
                    page.complain(number, "a ```text fence holds no command; make it a ```console fence, which is run",
                                  mend=False)


def programs_built_by(arguments):
    """Prefixes of the paths of the programs that `make ARGUMENTS` builds. A whole path ends with a space."""
    goals = [word for word in arguments.split() if "=" not in word and not word.startswith("-") and not word.isdigit()]
    chapter = "".join(re.findall(r"\bCH=(\S+)", with_chapters(arguments))[:1])
    known = {"all": ["build/"], "programs": ["build/0", "build/1", "build/cairn", "build/bench/"],
             "run": [f"build/{chapter or 'cairn'}"], "node": [f"build/{chapter}"], "test": [f"build/{chapter}", f"build/tests/{chapter}"],
             "grade": [f"build/tests/{chapter}"]}
    return [] if "MINE=" in arguments else [path for goal in goals or ["all"] for path in known.get(goal, [goal + " "])]


def check_programs_are_built(page):
    """A reader may start at any page, so a transcript runs only programs that the page has built."""
    built = []
    for step in (step for fence in page.fences if fence.lang == "console" for step in parse_steps(page, fence)):
        if step.prompt not in (SHELL, MORE):
            continue
        for arguments in MAKE.findall(step.typed):
            built += programs_built_by(arguments)
        used = [re.sub(r"^chapters/(.*)/run$", r"build/\1/node", path) for path in PROGRAM.findall(step.typed)]
        for program in used + ["build/cairnd"] * ("build/cairn cluster start" in step.typed):
            if not f"{program} ".startswith(tuple(built)):
                page.complain(step.line, f"nothing on this page has built {program}: "
                              f"put `$ make {program} >/dev/null` before this command", mend=False)
                built.append(f"{program} ")


def check_overview(page):
    """A chapter with lesson files names them, and its core files, in generated blocks."""
    if page.path != f"chapters/{page.chapter}/README.md" or not lessons_of(page.chapter):
        return
    for name, holder in ("lessons", page), ("sources", page), ("reading", Page(reading_page(page.chapter))):
        if name not in [block.name for block in holder.blocks]:
            page.complain(1, f"the overview of a chapter with lessons has a block `<!-- table: {name} -->`", mend=False)
    lessons = [lesson.lesson for lesson in lessons_of(page.chapter)]
    labels = "".join(os.path.basename(lesson.page)[0] for lesson in lessons)
    digits = sum(map(str.isdecimal, labels))
    if labels != "123456789"[:digits] + string.ascii_lowercase[:len(labels) - digits]:
        page.complain(1, f"lessons count from 1 and then from a, without gaps; these are {', '.join(labels)}", mend=False)
    if len({lesson.name for lesson in lessons}) < len(lessons):
        page.complain(1, "two lessons of this chapter have the same name", mend=False)


def has_solution(page):
    """Whether a lesson leaves the walk to a page of its own."""
    link = f"](solutions/{page.lesson.number.partition('.')[2]}-{page.step}.md)"
    return any(link in line for _, line in page.prose)


def sections(page):
    has_ending = page.path in route.stops() and route.ends_chapter(page.path) and page.chapter != "00-start"
    left_out = {WALK: has_solution(page), "The new node": not has_ending}
    return [title for title in SECTIONS if not left_out.get(title)]


def check_solution(page):
    """It walks through every function of its step."""
    title = f"# One way to write lesson {page.solution.number}"
    if not page.text.startswith(title):
        page.complain(1, f"the first line is not `{title}`", mend=False)
    shown = "\n".join(code.text for code in page.codes)
    for hole in holes_of(page.chapter):
        if hole.step == page.step and not re.search(rf"{re.escape(hole.file)}: *{hole.function}\b", shown):
            page.complain(1, f"{hole.function} of {hole.file} is not shown here, and step {page.step} asks for it",
                          mend=False)


def names_needed(function):
    """Fields, functions, constants and types that a body touches."""
    code = cfile.blank_noise(function.text)[len(function.signature):]
    found = re.findall(r"(?:->|\.)\s*([A-Za-z_]\w*)|([A-Za-z_]\w*)\s*\(|\b([A-Z][A-Z0-9_]{2,})\b"
                       r"|\b(?:struct|enum)\s+(\w+)", code)
    return {name for names in found for name in names if name} - KNOWN - {"if", "for", "while", "switch", "return"}


def check_names_needed(page):
    """What a function must touch is named on the page that asks for it."""
    words = set(re.findall(r"\w+", page.text))
    for hole in holes_of(page.chapter):
        if hole.step != page.step:
            continue
        path = layout.resolve(source_of(page.chapter), hole.file)
        missing = sorted(names_needed(cfile.find(read(path), hole.function, path)) - words)
        if missing:
            page.complain(1, f"{hole.function} needs what this page does not name: {', '.join(missing)}", mend=False)


def check_sections(page):
    wanted = sections(page)
    titles = [(line, title) for line, level, title in page.headings if level == 2]
    names = [title for _, title in titles]
    for line, title in titles:
        if title not in wanted:
            page.complain(line, f"`## {title}` is none of a lesson's sections: {', '.join(wanted)}",
                          mend=False)
        elif names.count(title) > 1 and names.index(title) != titles.index((line, title)):
            page.complain(line, f"`## {title}` stands here twice", mend=False)
    for title in wanted:
        if title not in names:
            page.complain(len(page.lines), f"the section `## {title}` is missing", mend=False)
    known = [title for title in names if title in SECTIONS]
    if known != sorted(known, key=SECTIONS.index):
        line = next(line for line, title in titles if title in known
                    and known.index(title) != sorted(known, key=SECTIONS.index).index(title))
        page.complain(line, "the sections are not in their order: " + ", ".join(SECTIONS), mend=False)
    first = page.lines[0] if page.lines else ""
    wanted = f"# Lesson {page.lesson.number}: "
    if not first.startswith(wanted):
        page.complain(1, f"the first line is not `{wanted}Title`", mend=False)
    check_contents(page, names)


def section_lines(page, title):
    """(number, line) of a section."""
    begin = next((line for line, level, name in page.headings if level == 2 and name == title), None)
    if begin is None:
        return []
    end = next((line for line, level, _ in page.headings if level <= 2 and line > begin), len(page.lines) + 1)
    return list(enumerate(page.lines[begin:end - 1], begin + 1))


def check_contents(page, names):
    """What the sections have to hold."""
    has_holes = any(hole.step == page.step for hole in holes_of(page.chapter))
    if not has_holes:
        page.complain(1, f"exercises/{page.chapter}/holes has no step {page.step} for this lesson", mend=False)
    for title, name in WANTED_BLOCKS.items():
        lines = section_lines(page, title)
        if title in names and not any(re.match(rf"<!-- *table: *{name}\b", line) for _, line in lines):
            page.complain(lines[0][0] if lines else 1, f"`## {title}` has no block `<!-- table: {name} -->`",
                          mend=False)
    last_trial = "The new node" if page.path == route.lessons()[-1] else "Try it"  # the ending breaks the whole database
    wanted = (("The problem", r"```console", "a ```console fence"), ("Try it", r"```console", "a ```console fence"),
              (last_trial, r"### Break it$", "a part `### Break it`"), ("The idea", r"!\[", "a diagram"),
              ("The idea", r"\d+\. ", "the invariants as a numbered list"),
              (WALK, r"<details markdown=\"1\"><summary>", "a fold"),
              ("Questions", r"<details markdown=\"1\"><summary>Answer</summary>", "a folded answer"))
    for title, pattern, what in wanted:
        lines = section_lines(page, title)
        if title in names and not any(re.match(pattern, line) for _, line in lines):
            page.complain(lines[0][0] if lines else 1, f"`## {title}` has not {what}", mend=False)


def check_predictions(page):
    lines = section_lines(page, "Predict before you run")
    asked, fold, answered = "\n".join(line for _, line in lines).partition("<summary>Answers</summary>")
    if lines and (not fold or re.findall(r"^\d+\. ", asked, re.M) != re.findall(r"^\d+\. ", answered, re.M)):
        page.complain(lines[0][0], "every prediction needs an answer with its number, in a fold `Answers`", mend=False)


def check_tasks(page):
    """The form of "Your turn" does not give away the order of calls, and the lesson links the glossary."""
    if not re.search(r"\]\([^)]*glossary\.md[#)]", page.text):
        page.complain(1, "a lesson names its ideas by their textbook terms, and links the glossary", mend=False)
    previous = None  # the helper in the row above; None outside a table of helpers
    for number, line in section_lines(page, "Your turn"):
        if re.match(r"\d+\. ", line):
            page.complain(number, "`## Your turn` has no numbered steps: the order of calls belongs in hint 3", mend=False)
        if line.startswith("| helper"):
            previous = ""
        elif not line.startswith("|"):
            previous = None
        elif previous is not None and (name := re.match(r"\|[^|`]*`(\w+)", line)):
            if name[1].lower() < previous.lower():
                page.complain(number, f"helpers are listed alphabetically: {name[1]} comes before {previous}", mend=False)
            previous = name[1]


def check_edits_are_undone(page):
    """A bug that stays in the reader's file drops the lesson from `MINE=1`, and one in the reference breaks later pages."""
    begin = next((line for line, _, title in page.headings if title == "Break it"), len(page.lines))
    end = next((line for line, _, _ in page.headings if line > begin), len(page.lines))
    prose, last_edit = dict(page.prose), None
    for number in range(begin + 1, end):
        undo, edit = (UNDO_IN_PROSE, EDIT_IN_PROSE) if number in prose else (UNDO_IN_FENCE, EDIT_IN_FENCE)
        for found in re.finditer(f"(?P<undo>{undo})|{edit}", page.lines[number - 1]):
            last_edit = None if found["undo"] else number
    if last_edit:
        page.complain(last_edit, '"Break it" edits a file here, and does not undo that: end with "Undo your change, and grade '
                      'again.", or with `patch -R` in the transcript', mend=False)


def check_size(page):
    if page.words > WORDS_MAX:
        page.complain(1, f"{page.words} words of prose; a lesson has at most {WORDS_MAX}", mend=False)
    lines = excerpt_lines(page)
    if lines > EXCERPT_LINES_MAX:
        page.complain(1, f"{lines} lines of excerpts; a lesson has at most {EXCERPT_LINES_MAX}", mend=False)
    quoted = sum(code.section == "The contract" for code in page.codes)
    if has_solution(page) and quoted > CONTRACT_EXCERPTS_MAX:
        page.complain(1, f"{quoted} excerpts in `## The contract`; it has at most {CONTRACT_EXCERPTS_MAX}", mend=False)


@functools.lru_cache(maxsize=None)
def hidden_ranges():
    """path -> [(function, first line, last line) of the body of every hole]"""
    found = {}
    for chapter in with_holes():
        for hole in holes_of(chapter):
            path = layout.resolve(source_of(chapter), hole.file)
            if not os.path.exists(path):
                continue
            text = read(path)
            try:
                function = cfile.find(text, hole.function, path)
            except cfile.NotFound:
                continue  # `holes` is checked with the exercises
            first, last = text.count("\n", 0, function.body), text.count("\n", 0, function.end)
            found.setdefault(path, []).append((hole.function, first, last))
    return found


def check_secrets(page):
    """No excerpt before the walk shows the body of a function that a reader has to write; none at all if the walk has
    a page of its own."""
    walk = len(SECTIONS) if has_solution(page) else SECTIONS.index(WALK)
    hidden = hidden_ranges()
    for code in page.codes:
        if code.section in SECTIONS and SECTIONS.index(code.section) >= walk:
            continue
        try:
            excerpt = find(code.text)
        except (Trouble, cfile.NotFound):
            continue
        for function, first, last in hidden.get(excerpt.path, []):
            if any(begin <= last and end > first for begin, end in excerpt.ranges):
                page.complain(code.line, f"this excerpt shows {function}, which `holes` names, before "
                              f"`## {WALK}`; quote its prototype", mend=False)
