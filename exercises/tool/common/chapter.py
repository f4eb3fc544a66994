"""A chapter as an exercise: where its files are, and what stands in `holes`. One without an exercise may have
mutants all the same."""
import glob
import os
import re
import sys

from common import cfile, layout, numbering, source_file

ROOT = os.path.abspath(os.path.join(os.path.dirname(__file__), "..", "..", ".."))
MAKE = os.environ.get("MAKE", "make")
DEBUGGER = "lldb" if sys.platform == "darwin" else "gdb"
DEBUG_COMMAND = "lldb --" if DEBUGGER == "lldb" else "gdb --args"
BUILD = os.environ.get("CAIRN_BUILD", "build")
# Learners' folders and marks; a test of the machinery points it elsewhere.
LEARNERS = os.environ.get("CAIRN_EXERCISES", "exercises")
# What is compiled for it, likewise apart.
WORK = f"{BUILD}/exercise" + ("" if LEARNERS == "exercises" else f"/scratch/{os.path.basename(LEARNERS)}")
LINES_MAX, PLAIN_LINES_MAX = 60, 100  # to write in a step, and in a plain module
FIRST_RELEASE = (0, 3)  # of a step that `holes` does not mark as new


class Trouble(Exception):
    """Said to the person in front of the terminal, without a trace."""


class Hole:
    def __init__(self, step, file, function, task):
        self.step, self.file, self.function, self.task = step, file, function, task


def read(path):
    """A C file may be in any encoding that the compiler takes, which excludes the zero bytes of UTF-16."""
    text = source_file.read(path)
    wrong = re.search("\0" if str(path).endswith((".c", ".h")) else "[\udc80-\udcff]", text)
    if wrong:
        line = text.count("\n", 0, wrong.start()) + 1
        raise Trouble(f"{path}:{line}: this is not UTF-8; have your editor save the file in that encoding")
    return text


def write(path, text):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "w", encoding="utf-8", errors="surrogateescape") as file:
        file.write(text)


def names():
    return sorted(os.path.basename(path) for path in glob.glob("chapters/[0-9][0-9]-*"))


def source_of(name):
    """final/ is no layer, but it has an exercise like a chapter."""
    return "final" if name == "final" else f"chapters/{name}"


def with_holes():
    return [name for name in [*names(), "final"] if os.path.exists(f"exercises/{name}/holes")]


def with_patches():
    """Those with an exercise, and those that have only mutants."""
    return [name for name in [*names(), "final"] if name in with_holes() or glob.glob(f"tests/{name}/*/*.patch")]


def named(wanted, among=names):
    """The chapter that `wanted` means: its number or its name."""
    known = [name for name in dict.fromkeys(names() + among()) if wanted and wanted.zfill(2) in (name, name[:2])]
    if not known:
        raise Trouble("name a chapter, one of: " + " ".join("CH=" + name.split("-")[0] for name in among()))
    return known[0]


class Chapter:
    """`among`: the chapters that will do; with_patches also takes one without holes.

    A *step* is a lesson's name, such as "replication". `steps` has them in their order, which is not the alphabet's."""

    def __init__(self, wanted, among=with_holes):
        self.name = named(wanted, among)
        self.number = self.name.split("-")[0]
        self.source = source_of(self.name)
        self.exercise = f"exercises/{self.name}"
        self.learner = f"{LEARNERS}/{self.name}/src"
        self.marks = f"{self.learner}/.cairn"  # base, marks of progress, kept versions
        self.paths = {}  # of the reference's files, by name
        self.lessons = {lesson.name: lesson for lesson in numbering.lessons_in(self.name)}
        self.holes = self.read_holes() if self.name in with_holes() or among is with_holes else []

    def read_holes(self):
        path = f"{self.exercise}/holes"
        if not os.path.exists(path):
            raise Trouble(f"chapter {self.name} has no exercise: there is no {path}")
        holes = []
        for number, line in enumerate(read(path).splitlines(), 1):
            if not line.strip() or line.startswith("#"):
                continue
            fields = [field.strip() for field in line.split("|")]
            if len(fields) != 4:
                raise Trouble(f"{path}:{number}: not `step | file | function | task`")
            if fields[0] not in self.lessons:
                raise Trouble(f"{path}:{number}: no page of {self.source} is named like 1-{fields[0]}.md")
            holes.append(Hole(*fields))
        return holes

    @property
    def steps(self):
        return self.in_order(hole.step for hole in self.holes)

    @property
    def required(self):
        """The steps of the required lessons. An optional chapter has none."""
        return [step for step in self.steps if self.lessons[step].is_required]

    def position(self, step):
        """A tag that names no lesson, such as a lab's group, comes last."""
        return [*self.lessons, step].index(step)

    def in_order(self, steps):
        """These steps, each once, without the tags that name no lesson."""
        wanted = set(steps)
        return [step for step in self.lessons if step in wanted]

    def steps_before(self, step):
        return list(self.lessons)[:self.position(step)]

    def steps_after(self, step):
        return list(self.lessons)[self.position(step) + 1:]

    def number_of(self, step):
        """What readers and commands call it, such as "4.2"."""
        return self.lessons[step].number

    def option(self, *steps):
        """What selects these lessons in a command."""
        return "LESSON=" + ",".join(map(self.number_of, steps))

    def in_words(self, *steps):
        """`lesson 4.1`, or `lessons 4.1, 4.2 and 4.a`. To a reader, only the project has steps."""
        *others, last = map(self.number_of, steps)
        return f"lessons {', '.join(others)} and {last}" if others else f"lesson {last}"

    def needs(self, step):
        """The lower steps whose functions the tests of this step call: `# step reads needs elections replication`."""
        line = self.mark(step, "needs (.+)")
        return line[1].split() if line else []

    def files_of(self, steps):
        return frozenset(hole.file for hole in self.holes if hole.step in steps)

    def hidden_steps(self, whom):
        """Those with a line `# step NAME is hidden from lower steps`, or `from other steps`, in `holes`."""
        return set(re.findall(rf"^# step (\S+) is hidden from {whom} steps$", read(f"{self.exercise}/holes"), re.M))

    def hidden_files(self, step):
        """The learner's files for which the tests of this step use the reference's. A step that is hidden from other
        steps does not see them either. A step always sees those that it needs."""
        isolated = self.hidden_steps("other")
        hidden = self.steps if step in isolated else isolated | (self.hidden_steps("lower") & set(self.steps_after(step)))
        retired = {file for other in hidden for file in self.lost_files(other)}
        return (self.files_of(hidden) | retired) - self.files_of([step, *self.needs(step)])

    def lost_files(self, step):
        """Those of a line `# step NAME lost a.c b.c in release 0.12`: they had holes of this step, and have none now."""
        lines = re.findall(rf"^# step {step} lost (.+) in release \d+\.\d+$", read(f"{self.exercise}/holes"), re.M)
        return {file for line in lines for file in line.split()}

    def new_names(self, file):
        """Today's names in a file by their old ones, from lines `# renamed old to new [in a.c b.c] in release 0.12`."""
        lines = re.findall(r"^# renamed (\S+) to (\S+)(?: in (.+))? in release \d+\.\d+$", read(f"{self.exercise}/holes"), re.M)
        return {old: new for old, new, files in lines if not files or file in files.split()}

    def redirected_calls(self):
        """New callees by old ones, from lines `# redirected calls of hole to wrapper in release 0.13`."""
        return dict(re.findall(r"^# redirected calls of (\w+) to (\w+) in release \d+\.\d+$", read(f"{self.exercise}/holes"), re.M))

    def mark(self, step, pattern):
        """The match of a line `# step STEP PATTERN` in `holes`, or None."""
        return re.search(rf"^# step {step} {pattern}$", read(f"{self.exercise}/holes"), re.M) if self.holes else None

    def is_plain(self, step):
        return bool(self.mark(step, "is a plain module"))

    def release_of(self, step):
        """The first release that had this step, as a pair of numbers."""
        line = self.mark(step, r"is new in release (\d+)\.(\d+)")
        return (int(line[1]), int(line[2])) if line else FIRST_RELEASE

    def has_gained(self, step, file):
        """Whether a release added this file to a step that existed already."""
        return bool(self.mark(step, rf"gained {re.escape(file)} in release \d+\.\d+"))

    def command_of(self, step):
        """The command of a line `# step NAME runs with make ...`, or None."""
        line = self.mark(step, r"runs with (.+?)(, command .+)?")
        return line and line[1]

    def prompt_command_of(self, step):
        """The words at the end of a line `# step NAME runs with make ..., command plain`, or None."""
        line = self.mark(step, r"runs with .+, command (.+)")
        return line and line[1]

    def skip_command(self, steps):
        return f"make solution {self.option(*steps)} APPLY=1"

    @property
    def files(self):
        """The files that are laid: those with a hole, in the order of `holes`."""
        return list(dict.fromkeys(hole.file for hole in self.holes))

    def path(self, file):
        if file not in self.paths:
            self.paths[file] = layout.resolve(self.source, file)
        return self.paths[file]

    def reference(self, file):
        return read(self.path(file))

    def skeleton(self, file, without=()):
        """The real source with the bodies of its holes replaced, except in the steps `without`."""
        text = self.reference(file)
        for hole in self.holes:
            if hole.file == file and hole.step not in without:
                text = cfile.empty(text, hole.function, hole.step, hole.task, self.path(file))
        return text

    def check(self):
        """Every hole names a function that is there; no step asks for too much."""
        for file in self.files:
            if not os.path.exists(self.path(file)):
                raise Trouble(f"{self.exercise}/holes: there is no {self.source}/{file}")
            self.skeleton(file)
        named = re.findall(r"^# step (?!\|)(\S+)", read(f"{self.exercise}/holes"), re.M)
        for step in [*named, *(lower for step in self.steps for lower in self.needs(step))]:
            if step not in self.steps:
                raise Trouble(f"{self.exercise}/holes: a comment names the step {step}, which has no hole")
        for step in self.steps:
            lines = sum(self.lines_of(hole) for hole in self.holes if hole.step == step)
            limit = PLAIN_LINES_MAX if self.is_plain(step) else LINES_MAX
            if lines > limit:
                raise Trouble(f"{self.exercise}/holes: step {step} asks for {lines} lines, at most {limit}")
            if self.is_plain(step) and step not in self.hidden_steps("other"):
                raise Trouble(f"{self.exercise}/holes: add the line `# step {step} is hidden from other steps`")
            if self.is_plain(step) and not self.command_of(step):
                raise Trouble(f"{self.exercise}/holes: add a line `# step {step} runs with make ... MINE=1`")
        for step in self.hidden_steps("other"):
            if shared := self.files_of([step]) & self.files_of(set(self.steps) - {step}):
                raise Trouble(f"{self.exercise}/holes: step {step} is hidden, so it cannot share {min(shared)} with another step")

    def lines_of(self, hole):
        text = self.reference(hole.file)
        return cfile.find(text, hole.function, self.path(hole.file)).lines_inside(text)

    def solution(self, hole):
        return cfile.find(self.reference(hole.file), hole.function, self.path(hole.file)).text

    def started(self):
        if not os.path.isdir(self.learner):
            raise Trouble(f"the exercise has not been started: make start CH={self.number}")

    def lesson(self, step):
        """The path of its page."""
        return self.lessons[step].page

    def invariants(self, step):
        """The numbered list under **Invariants** of a step's lesson: number -> sentence."""
        text = read(self.lesson(step)) if step in self.lessons else ""
        idea = re.search(r"^## The idea$(.*?)(?=^## |\Z)", text, re.M | re.S)
        listed = idea and re.search(r"\*\*Invariants\*\*(.*)", idea[1], re.S)
        items = re.findall(r"^ {0,3}(\d+)\. +(.*?)(?=^ {0,3}\d+\. |^\s*$|\Z)", listed[1], re.M | re.S) if listed else []
        return {int(number): " ".join(text.split()) for number, text in items}

    @property
    def suites(self):
        """The graded suites, as paths below tests/ without .c. Without an exercise nothing is graded: all of them."""
        found = sorted(glob.glob(f"tests/{self.name}/test_*.c"))
        found += [] if self.holes else sorted(glob.glob(f"tests/{self.name}/reference/test_*.c"))
        return [path[len("tests/"):-2] for path in found]
