"""A page of the course as the tool sees it: sections, fences, folds, generated blocks, prose.

Text in, structure out; what the structure has to be like says rules.py. Line numbers count from 1, as in
messages; `first` and `last` of a fence are the indexes of its content in `lines`, last excluded.
"""
import glob
import os
import re
import subprocess

from common.chapter import read
from common.numbering import FINAL_LESSON, lesson_at, lessons_in

FENCE = re.compile(r"^( {0,3})(`{3,})([^`]*)$")
COMMENT_CODE = re.compile(r"^<!-- *code: *(.*?) *-->$")
BLOCK_OPEN = re.compile(r"^<!-- *table: *(\w+) *(.*?) *-->$")
BLOCK_CLOSE = re.compile(r"^<!-- *end *-->$")
SETUP = re.compile(r"^<!-- *setup *-->\n\n((?:    .*\n)+)", re.M)
HEADING = re.compile(r"^(#{1,6}) +(.*?) *#* *$")
LESSON_FILE = re.compile(r"chapters/[0-9][0-9]-[^/]+/lessons/[^/]+")
SOLUTION_FILE = re.compile(r"(?:chapters/[0-9][0-9]-[^/]+/lessons|final)/solutions/[^/]+")


class Complaint:
    """What is wrong, where, and the command that mends it, by itself or after somebody's edit."""

    def __init__(self, path, line, text, command="make lessons", mends=False):
        self.path, self.line, self.text = path, line, text
        self.mend = command if mends else "by hand, then " + command

    def __str__(self):
        return f"{self.path}:{self.line}: {self.text}\n    mend: {self.mend}"


class Fence:
    def __init__(self, line, lang, info):
        self.line, self.lang, self.info = line, lang, info
        self.first = self.last = line
        self.code = None       # what the comment above names
        self.section = ""

    def content(self, page):
        return page.lines[self.first:self.last]


class Code:
    """A comment that names an excerpt; its fence may be missing yet."""

    def __init__(self, line, text, section):
        self.line, self.text, self.section, self.fence = line, text, section, None


class Block:
    def __init__(self, line, name, arguments):
        self.line, self.name, self.arguments = line, name, arguments
        self.first = self.last = line


class Page:
    def __init__(self, path, text=None):
        self.path = path
        self.text = read(path) if text is None else text
        self.lines = self.text.splitlines()
        parts = path.split("/")
        self.chapter = parts[1] if len(parts) > 2 and parts[0] in ("chapters", "exercises") \
            and re.match(r"[0-9][0-9]-", parts[1]) else None
        self.fences, self.codes, self.blocks, self.headings, self.complaints = [], [], [], [], []
        self.prose = []  # (line, text) of what is read: no fence, table, fold, heading or comment
        if path == FINAL_LESSON or path.startswith("final/solutions/"):
            self.chapter = "final"
        # Each is a numbering.Lesson, or None: the one that this page is, and the one whose functions it walks through.
        self.lesson = lesson_at(self.chapter, path) if self.chapter and (LESSON_FILE.fullmatch(path) or path == FINAL_LESSON) else None
        self.solution = lesson_at(self.chapter, path) if SOLUTION_FILE.fullmatch(path) else None
        self.parse()

    @property
    def is_lesson(self):
        return self.lesson is not None

    @property
    def step(self):
        """The name of a lesson or of its solution. None for other pages."""
        lesson = self.lesson or self.solution
        return lesson and lesson.name

    @property
    def mend(self):
        """The command that fills this page in."""
        if self.chapter in (None, "final"):
            return f"make lessons PAGE={self.path}"
        lesson = self.lesson or self.solution
        return f"make lessons LESSON={lesson.number}" if lesson else f"make lessons CH={self.chapter[:2]}"

    def complain(self, line, text, mend=True):
        self.complaints.append(Complaint(self.path, line, text, self.mend, mend))

    @property
    def setup(self):
        """The commands that install outside programs for the transcripts; empty on most pages."""
        return "".join(SETUP.findall(self.text))

    @property
    def words(self):
        return sum(len(re.findall(r"\w[\w'’.-]*", text)) for _, text in self.prose)

    # ---- parsing -------------------------------------------------------------------------------

    def parse(self):
        fence = block = comment = None
        folds, section = 0, ""
        for number, line in enumerate(self.lines, 1):
            if fence:
                if line.strip() == fence.ticks:
                    fence.last = number - 1
                    fence = None
                continue
            opened = FENCE.match(line)
            if opened:
                fence = self.open_fence(number, opened, section)
                continue
            if comment or line.lstrip().startswith("<!--"):
                comment = "-->" not in line
                block, section = self.marker(number, line.strip(), block, section)
                continue
            folds += line.count("<details") - line.count("</details>")
            heading = HEADING.match(line)
            if heading:
                self.headings.append((number, len(heading.group(1)), heading.group(2)))
                section = heading.group(2) if heading.group(1) == "##" else section
            elif not folds and not block and not re.match(r"\s*(\||</?details)", line):
                self.prose.append((number, line))
        if fence:
            self.complain(fence.line, "this fence is not closed", mend=False)
            fence.last = len(self.lines)
        if block:
            self.complain(block.line, f"the block `{block.name}` has no `<!-- end -->`", mend=False)
            self.blocks.remove(block)
        if folds:
            self.complain(len(self.lines), f"{abs(folds)} <details> {'not closed' if folds > 0 else 'too few'}",
                          mend=False)

    def open_fence(self, number, opened, section):
        words = opened.group(3).strip().split(None, 1)
        fence = Fence(number, words[0] if words else "", words[1] if len(words) > 1 else "")
        fence.ticks, fence.section = opened.group(2), section
        if self.codes and self.codes[-1].line == number - 1:
            fence.code = self.codes[-1]
            fence.code.fence = fence
        self.fences.append(fence)
        return fence

    def marker(self, number, line, block, section):
        code, opened = COMMENT_CODE.match(line), BLOCK_OPEN.match(line)
        if code:
            self.codes.append(Code(number, code.group(1), section))
        elif opened and not block:
            block = Block(number, opened.group(1), opened.group(2))
            self.blocks.append(block)
        elif BLOCK_CLOSE.match(line) and block:
            block.last = number - 1
            block = None
        return block, section

    # ---- writing -------------------------------------------------------------------------------

    def replaced(self, edits):
        """The text with lines[first:last] replaced, for each (first, last, lines)."""
        lines = list(self.lines)
        for first, last, new in sorted(edits, key=lambda edit: edit[:2], reverse=True):
            lines[first:last] = new
        return "\n".join(lines) + "\n"


def lessons_of(chapter):
    """Its lessons as pages, in order; empty if it has none yet."""
    return [Page(lesson.page) for lesson in lessons_in(chapter)]


def reading_page(chapter):
    """The page with the chapter's reading list: its reference page, or else its overview."""
    reference = f"chapters/{chapter}/reference.md"
    return reference if os.path.exists(reference) and "<!-- table: reading" in read(reference) else f"chapters/{chapter}/README.md"


def solutions_of(chapter):
    """Its pages that walk through the reference, a step each."""
    folder = "final" if chapter == "final" else f"chapters/{chapter}/lessons"
    pages = map(Page, sorted(glob.glob(f"{folder}/solutions/*.md")))
    return [page for page in pages if page.solution]


def tracked_files():
    """The project's files, also those that git does not know yet; no learner's."""
    if os.path.exists(".git"):
        listed = subprocess.run(["git", "ls-files", "-co", "--exclude-standard", "-z"], text=True, check=True,
                                stdout=subprocess.PIPE).stdout.split("\0")
    else:  # unpacked from an archive
        listed = [path for path in glob.glob("**/*", recursive=True) + glob.glob(".*") + glob.glob(".*/*")
                  if not path.startswith(("build/", "data/", "site/"))]
    return sorted(path for path in set(listed) if path and os.path.isfile(path)
                  and not re.match(r"exercises/[^/]+/(src|hunt)/", path))


def all_pages():
    return [path for path in tracked_files() if path.endswith(".md") and not path.startswith("tests/course/lessons/")]
