"""The learner's functions in programs that run: a chapter's node, and the cluster.

What takes part has passed: a chapter of which all steps passed as its files lie there; of any other the
functions of the steps that passed, with the reference's in the place of the rest. An edit to a step's code voids its pass.
With MINE=red, every step or lab that is written takes part, and the data goes to a directory of its own.
A passed lab replaces the chapter's file of the same name.
"""
import glob
import os
import re
import shlex
import shutil
import struct
import sys
import textwrap

from common import cfile, layout
from common.chapter import BUILD, WORK, Chapter, Trouble, read, source_of, with_holes, write
from grading import reachable
from grading.lab_files import LABS
from grading.overlay import Overlay, build, remembered
from updating import cut, learner

ENGINES = ("mem", "lsm", "btree", "rocksdb")
COUNTER = struct.Struct("Q8s64s")  # struct call_counter of call_counts.c
FULL_TXN_CALL = re.compile(r"\btxn_\w+(?=\s*\()")  # it would bypass the plain transaction


class Share:
    """What of one chapter is the learner's: files, and the words that say so."""

    def __init__(self, chapter, red=False, replaced=()):
        self.chapter, self.files = chapter, {}
        steps = learner.passed_steps(chapter)
        written = set(chapter.steps) - learner.unwritten_steps(chapter) if red else set()
        self.red_steps = chapter.in_order(written - set(steps))
        steps = chapter.in_order(steps + self.red_steps)
        self.holes = [hole for hole in cut.own_holes(chapter) if hole.step in steps and hole.file not in replaced]
        if not steps:
            self.words = f"the reference's: {why_none(chapter)}; make grade CH={chapter.number}"
            return
        self.files = {name: path for name, path in learner.sources_of(chapter).items() if name not in replaced}
        rest = [step for step in chapter.steps if step not in steps]
        if rest:
            self.fill_in(rest)
        functions = " ".join(hole.function for hole in self.holes) or "replaced by your lab"
        self.words = f"yours, {chapter.in_words(*steps) if rest else 'every lesson'}: {functions}"
        self.words += "; the other lessons: the reference's" if rest else ""

    def summarize(self, holes):
        """Shortens the words to one line: the lessons of these functions, and their count, if there are any."""
        steps = self.chapter.in_order(hole.step for hole in holes)
        count = f"{len(holes)} function{'' if len(holes) == 1 else 's'}"
        self.words = f"yours, {self.chapter.in_words(*steps)}: {count}" if holes else ""

    def fill_in(self, rest):
        """The reference's functions in place of the steps that have not passed."""
        for name, path in self.files.items():
            holes = [hole for hole in cut.all_holes(self.chapter) if hole.step in rest and hole.file == name]
            text = learner.with_solutions(self.chapter, name, read(path), holes)
            if text != read(path):
                self.files[name] = f"{WORK}/mine/{self.chapter.name}/{name}"
                write(self.files[name], text)


class LabShare:
    """The same for a lab, which is a whole file."""

    def __init__(self, lab, red=False):
        self.chapter, self.holes, self.red_steps = Chapter(lab.chapter), [], []
        self.is_red = red and not lab.has_passed() and lab.is_written()
        self.files = {lab.file: lab.path} if lab.has_passed() or self.is_red else {}
        reason = "was edited since it was graded" if lab.groups_passed() and lab.was_edited() else "has not passed"
        if red:
            reason = "still has a TODO"
        self.words = f"yours, lab {lab.number}: all of {lab.file}" if self.files else \
            f"lab {lab.number} is left out, because your {lab.file} {reason}: make lab CH={lab.number}"


def why_none(chapter):
    """Why no step of the chapter counts as passed."""
    if learner.edited_since(chapter):
        return "your files were edited since they passed"
    return "the lessons that you graded last were red" if learner.was_graded(chapter) else "no lesson of yours has passed"


def shares(upto=None, red=False, replaced=()):
    """Of every chapter that was begun, up to the one named."""
    begun = [Chapter(name) for name in with_holes() if upto is None or name <= upto]
    return [Share(chapter, red, replaced) for chapter in begun if os.path.isdir(chapter.learner)]


def shares_with_labs(upto=None, red=False):
    """For programs that run. Labs play no part in the grades of lessons."""
    labs = [LabShare(lab, red) for lab in LABS if os.path.exists(lab.path) and (upto is None or lab.chapter <= upto)]
    lessons = shares(upto, red, [name for lab in labs for name in lab.files])
    return sorted(lessons + labs, key=lambda share: share.chapter.name)


def described(share):
    return textwrap.wrap(f"{share.chapter.name:<12} {share.words}", 98, subsequent_indent=" " * 13) if share.words else []


def banner(taken, more):
    lines = [line for share in taken for line in described(share)]
    lines.append("everything else: the reference's" if lines else "everything: the reference's")
    lines += [f"warning: {share.chapter.in_words(*share.red_steps)} did not pass, so the node may crash or lose data"
              for share in taken if share.red_steps]
    lines += [f"warning: lab {share.chapter.number} has not passed as it is now, so the node may crash or lose data"
              for share in taken if isinstance(share, LabShare) and share.is_red]
    print("\n".join("  " + line for line in lines + more), file=sys.stderr)


def some(taken):
    sources = {}
    for share in taken:
        if share.files:
            sources.setdefault(share.chapter.name, {}).update(share.files)
    if not sources:
        graded = sorted((share.chapter for share in taken if learner.was_graded(share.chapter)), key=learner.edited_since)
        reason = f"{why_none(graded[-1])}: make grade CH={graded[-1].number}" if graded else \
            "none of your lessons has passed yet, so there is nothing of yours to run: make progress"
        labs = [share.words for share in taken if isinstance(share, LabShare)]
        raise Trouble("\n".join([*labs, reason,
                                 "MINE=red also runs lessons and labs that have not passed, once they have no TODO left"]))
    return sources


def linked(tag, sources, program, *others):
    build([program, *others])
    return Overlay(tag, sources, "plain").link(program)


def fraction(text):
    """MINE=1: all nodes; MINE=1/3: the first of three. (mine, all) or (None, None)."""
    if text in ("1", "red"):
        return None, None
    match = re.fullmatch(r"(\d+)/(\d+)", text or "")
    if not match or not 1 <= int(match[1]) <= int(match[2]) <= 9:
        raise Trouble("MINE=1: your functions in every node; MINE=1/3: in one node of three; MINE=red: also those that fail")
    return int(match[1]), int(match[2])


def choose(folder, name, own, reference, share):
    """A program that becomes the learner's for nodes 1 to share, the reference's for all others."""
    path = f"{folder}/{name}"
    write(path, '#!/bin/sh\n# Nodes whose functions are the learner\'s, and the others.\nfor word in "$@"; do\n'
          '    case "$word" in\n' +
          f'    {"|".join(f"--node-id={node}" for node in range(1, share + 1))}) exec "{os.path.abspath(own)}" "$@" ;;\n'
          f'    esac\ndone\nexec "{os.path.abspath(reference)}" "$@"\n')
    os.chmod(path, 0o755)
    return path


def own_texts(sources):
    """The learner's files, by the paths of the reference's."""
    return {layout.resolve(source_of(chapter), name): read(path)
            for chapter, files in sources.items() for name, path in files.items()}


def count_calls(taken, counters):
    """Replaces the shares' files by copies in which each function that the learner wrote counts its calls
    (call_counts.h), and creates the file of counters. Lines keep their numbers."""
    records = []
    for share in taken:
        texts = {}
        for hole in sorted(share.holes, key=lambda hole: share.chapter.position(hole.step)):
            path = share.files[hole.file]
            text = texts.get(hole.file) or f'#line 1 "{path}"\n{read(path)}'
            if hole.function not in cfile.functions(text):  # a static function that the learner has renamed
                continue
            at = cfile.find(text, hole.function, path).body + 1
            texts[hole.file] = f"{text[:at]} extern void call_count(unsigned); call_count({len(records)});{text[at:]}"
            records.append(COUNTER.pack(0, share.chapter.number_of(hole.step).encode(), hole.function.encode()))
        for name, text in texts.items():
            share.files[name] = f"{WORK}/mine/counted/{share.chapter.name}/{name}"
            write(share.files[name], text)
    os.makedirs(os.path.dirname(counters), exist_ok=True)
    with open(f"{counters}.new", "wb") as file:
        file.write(b"".join(records) or bytes(COUNTER.size))  # an empty file cannot be mapped
    os.replace(f"{counters}.new", counters)  # a node that still runs keeps the old file


def check_plain_sql(taken):
    """The lessons' tests accept any function of txn.h, but only those of plain_sql_txn.h reach the plain transaction."""
    for share in taken:
        for name in sorted({hole.file for hole in share.holes} & {"plain_sql.c", "plain_plan.c"}):
            text = read(share.files[name])
            calls = set(FULL_TXN_CALL.findall(cfile.blank_noise(text))) - set(cfile.functions(text))
            if calls:
                raise Trouble(f"{share.chapter.learner}/{name} calls {', '.join(sorted(calls))}, which would bypass the plain "
                              "transaction.\nFor PLAIN=1, use only the functions of plain_sql_txn.h, such as plain_sql_get. "
                              "make update CH=14 renames the calls that have one.")


def plain_lessons(taken):
    """The numbers of the learner's lessons that need PLAIN=1."""
    return [share.chapter.number_of(step) for share in taken for step in share.chapter.in_order(hole.step for hole in share.holes)
            if "PLAIN=1" in (share.chapter.command_of(step) or "")]


def node(chapter_name, given):
    """Prints the settings of `make node`, or with DIR those of `make run CH=NN`; the banner goes to the terminal."""
    share, _ = fraction(given["MINE"])
    red, is_run, is_plain = given["MINE"] == "red", bool(given.get("DIR")), bool(given.get("PLAIN"))
    taken = shares_with_labs(chapter_name, red)
    counters = os.path.abspath(f"{WORK}/mine/{chapter_name}/calls")
    if is_plain:
        check_plain_sql(taken)
    if is_run:
        count_calls(taken, counters)
    sources = some(taken)
    data = f"data/red/{chapter_name}" if red else f"data/mine/{chapter_name}"
    program = f"{chapter_name}/node"
    own = linked(f"mine/{chapter_name}", sources, program)
    if share:
        own = choose(f"{WORK}/mine/{chapter_name}", "some-nodes", own, f"{BUILD}/{program}", share)
    arguments = given.get("ARGS", "")
    starts_cluster = os.path.exists(f"chapters/{chapter_name}/run")  # such a script takes DATA
    if not starts_cluster and "--data=" in read(f"chapters/{chapter_name}/node.c") \
            and "--data" not in arguments and "--client" not in arguments:
        os.makedirs(os.path.dirname(data), exist_ok=True)
        arguments = f"--data={data} {arguments}".strip()
    directory = data if data in arguments else given.get("DIR")  # `make run CH=NN` chooses its own
    more = [f"data in {directory}"] if directory else []
    if is_run and not is_plain and "02-engines" in sources:
        more.append("a new directory uses RocksDB, unless ENGINE=mem, lsm or btree chooses another engine")
    if is_run:
        more.append("type `mine` to see which of your functions have run")
        for one in taken:
            if one.holes:
                one.summarize(one.holes)
    banner(taken, more)
    print(f"NODE_PROGRAM={own} DATA={data} ARGS={shlex.quote(arguments)}" +
          (f" CAIRN_CALLS={shlex.quote(counters)}" if is_run else ""))


def own_engine(sources):
    """The engine on which the learner's functions of 02-engines carry the cluster."""
    files = " ".join(hole.file for share in sources for hole in share.holes)
    if re.search(r"\b(lsm|sstable|block|bloom|engine_lsm)", files):
        return "lsm"
    return "btree" if "btree" in files else ""


def programs(tag, sources):
    """A folder with cairnd on these sources, and beside it the command line that starts it."""
    server = linked(tag, sources, "cairnd-whole", "cairnd", "cairn")
    folder = os.path.dirname(server)
    for name, path in (("cairnd", server), ("cairn", f"{BUILD}/cairn")):
        shutil.copy(path, f"{folder}/{name}.new")
        os.replace(f"{folder}/{name}.new", f"{folder}/{name}")  # one that runs cannot be written over
    return folder


def cluster_functions(sources, engine):
    """The (reference's path, function) pairs that cairnd can reach, with these files of the learner and this engine."""
    paths = [word.removeprefix(f"{BUILD}/obj/")[:-2] + ".c" for word in remembered("lists/cairnd-whole")
             if word.endswith(".o") and not word.startswith(f"{BUILD}/obj/gen/")]
    paths += [header for folder in sorted({os.path.dirname(path) for path in paths}) for header in glob.glob(f"{folder}/*.h")]
    texts = {path: read(path) for path in paths if os.path.exists(path)}
    texts.update(own_texts(sources))
    return reachable.from_main(texts, [f"engine_{other}_ops" for other in ENGINES if other != engine])


def cluster(given):
    """The same for `make run`."""
    share, nodes = fraction(given["MINE"])
    red = given["MINE"] == "red"
    taken = shares_with_labs(red=red)
    sources = some(taken)
    engine = given.get("ENGINE") or own_engine([s for s in taken if s.files and s.chapter.number == "02"])
    directory = given.get("DIR") or ("data/red" if red else "data/mine") + (f"-{engine}" if engine else "")
    folder = programs("mine/run", sources)
    own = f"{folder}/cairnd"
    if share:
        os.replace(own, f"{folder}/cairnd.mine")
        choose(folder, "cairnd", f"{folder}/cairnd.mine", f"{BUILD}/cairnd", share)
    more = [f"nodes 1 to {share} of {nodes} are yours, the others the reference's" if share and share > 1 else
            f"node 1 of {nodes} is yours, the others are the reference's"] if share else []
    reached = cluster_functions(sources, engine or "rocksdb")
    for one in (one for one in taken if one.holes):
        one.summarize([hole for hole in one.holes if (one.chapter.path(hole.file), hole.function) in reached])
    if lessons := plain_lessons(taken):
        more.append(f"only PLAIN=1 runs your {', '.join(lessons)}")
    banner(taken, [*more, f"engine {engine or 'rocksdb'}, data in {directory}"])
    print(f"BIN={folder} DIR={shlex.quote(directory)} ENGINE={engine}" + (f" NODES={nodes}" if nodes else ""))
