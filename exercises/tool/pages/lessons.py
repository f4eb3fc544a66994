"""`make lessons [CH=01] [LESSON=1.2] [PAGE=README.md] [TRANSCRIPTS=0]` fills in what pages quote; `check` is what
tests/course/lessons/run asks, and writes nothing."""
import os
import re
import shutil
import subprocess
import traceback
from concurrent.futures import ThreadPoolExecutor

from common import layout, verdicts
from common.chapter import BUILD, MAKE, Chapter, Trouble, named, names, with_holes, write
from common.numbering import with_chapters
from grading.overlay import plain_environment
from pages import blocks, clone, excerpts, links, owners, rules, transcripts
from pages.pages import Complaint, Page, all_pages, lessons_of, solutions_of, tracked_files
from pages.terminal import MORE, SHELL


# Commands that may use any part of the project; all others use the chapters that they name.
FAR = re.compile(r"cairn|final|bench|diagrams|\bgit\b|\bfind\b|\bgrep +-\w*[rR]|tests/(?![0-9]{2}-)|(chapters|exercises|build)/[^/\s]*[*?$]"
                 r"|\bmake\b(?!( +-\w+)* +(build/|(run|node|start|grade|hint|solution|debug|timeline|hunt) +CH=[0-9]{2}))")
GRADES = re.compile(r"\bmake( +-\w+)* +(grade|debug|timeline|hunt|test)\b")


def commands_of(page):
    return "\n".join(step.typed for fence in page.fences if fence.lang == "console"
                     for step in transcripts.parse_steps(page, fence) if step.prompt in (SHELL, MORE))


def reach(page):
    """The chapters that a page's transcripts use, and whether they may use anything else."""
    commands = with_chapters(commands_of(page))
    used = [name for name in names() if name == page.chapter or re.search(rf"CH={name[:2]}|\b{name[:2]}-[a-z*]", commands)]
    return used + ["final"] * ("CH=final" in commands), page.chapter in (None, "final") or FAR.search(commands) is not None \
        or "solved=course" in page.text


def goals_of(page):
    used, far = reach(page)
    commands = commands_of(page)
    programs = [f"{name}/node" for name in used if os.path.exists(f"chapters/{name}/node.c")]
    programs += [path for path in re.findall(r"\bbuild/(tests/[\w/-]+)", commands)
                 if os.path.exists(layout.suite_source(path))]
    if GRADES.search(commands):
        programs += [f"tests/{suite}" for name in used if name in with_holes() for suite in Chapter(name).suites]
    project = ["project-objects"] if re.search(r"\bmake\b.* (project|challenge|warmup)", commands) else []
    return [f"{BUILD}/{program}" for program in programs] + ["programs"] * far + project


def built(paths):
    """What the transcripts of these pages start. A page's clone would build it, too, and throw it away."""
    goals = sorted({goal for page in map(Page, paths) if has_transcripts(page) for goal in goals_of(page)})
    done = subprocess.run([MAKE, "headers", *goals], text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          env=plain_environment(), check=False)
    if done.returncode != 0:
        raise Trouble(f"it does not build:\n{done.stdout}")


def has_transcripts(page):
    return any(fence.lang == "console" for fence in page.fences)


def why_not_run(page, asked_for):
    """Why a page's transcripts are left out, or None. A page with a setup runs only when asked for, and never with a network."""
    if not page.setup:
        return None
    if not asked_for:
        return "it installs outside programs; `make soak` runs it"
    installer = page.setup.split()[0]
    if not shutil.which(installer):
        return f"{installer} is not installed"
    return None if clone.namespaces() else "this system does not allow a private network"


def install_programs(page):
    """Runs a page's setup in the project, whose build/ the clone then copies."""
    done = subprocess.run(["sh", "-ec", page.setup], text=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, check=False)
    if done.returncode != 0:
        raise Trouble(f"the setup fails:\n{done.stdout}")


def run_transcripts(page, files):
    """Runs a page's console fences; the parts with what was seen (None if it did not come to its end), seconds,
    and the commands that took long."""
    try:
        if page.setup:
            install_programs(page)
        result = clone.run_page(page.path, page.text, files, may_share=not page.setup)
    except Trouble as trouble:
        page.complain(1, str(trouble), mend=False)
        return None, 0, []
    if result["refused"]:
        page.complain(*result["refused"], mend=False)
        return None, result["seconds"], result["slow"]
    parts = transcripts.Run(page, None, None).parts
    for part, seen in zip(parts, result["seen"]):
        for step, rows in zip(part.steps, seen):
            step.seen = rows
    return parts, result["seconds"], result["slow"]


class Result:
    def __init__(self, page):
        self.page, self.seconds, self.slow, self.parts = page, 0.0, [], None
        self.cached = False


def fill(path, files, asked_for=False, with_transcripts=True):
    """Brings a page up to date: excerpts first, they may move the transcripts' lines; blocks last."""
    page = Page(path)
    page = rewritten(page, excerpts.edits(page))
    result = Result(page)
    refused = []
    reason = why_not_run(page, asked_for)
    if reason:
        print(f"  skipped    transcripts of {path} ({reason})")
    elif with_transcripts and has_transcripts(page):
        known = len(page.complaints)
        result.parts, result.seconds, result.slow = run_transcripts(page, files)
        refused = page.complaints[known:]
        page = rewritten(page, transcripts.compare(result.parts or [])[1])
    rewritten(page, blocks.edits(page))
    result.page = look(Page(path), refused)
    return result


def rewritten(page, edits):
    if not edits:
        return page
    text = page.replaced(edits)
    # Other pages are filled in at the same time, and read this one's title.
    write(f"./{page.path}.tmp", text)
    os.replace(f"{page.path}.tmp", page.path)
    return Page(page.path)


def look(page, complaints=()):
    """Everything about a page that needs no run."""
    excerpts.edits(page)
    blocks.edits(page)
    rules.check(page)
    links.check(page)
    page.complaints += complaints
    return page


def verdict_line(page, kept):
    text = "\n".join(line for fence in page.fences if fence.lang == "console" for line in [fence.info, *fence.content(page)])
    typed = "\n".join(step.typed or "" for fence in page.fences if fence.lang == "console" for step in transcripts.parse_steps(page, fence))
    if clone.follows_first_page(page.path, page.text):
        text += verdict_line(Page(clone.FIRST_PAGE), kept)
    return kept.line(page.path, verdicts.files_under(*reach(page)) + verdicts.files_named(typed), text)


def check(path, _files):
    """A page's complaints, its transcripts aside; writes nothing."""
    return Result(look(Page(path)))


def check_transcripts(path, files, kept):
    """Runs a page's transcripts, unless a cached verdict holds."""
    result = Result(Page(path))
    verdict = verdict_line(result.page, kept)
    result.cached = kept.holds(verdict)
    if result.cached:
        return result
    result.parts, result.seconds, result.slow = run_transcripts(result.page, files)
    for line, text in transcripts.compare(result.parts or [])[0]:
        result.page.complain(line, text)
    if not result.page.complaints:
        kept.note(verdict)
    return result


def pages_of(chapter, steps, page):
    """Paths that CH=, LESSON= and PAGE= pick."""
    if page:
        if page not in all_pages():
            raise Trouble(f"there is no page {page}")
        return [page]
    if not chapter:
        return all_pages()
    if steps:
        return [page.path for page in lessons_of(chapter) + solutions_of(chapter) if page.step in steps]
    if chapter == "final":
        return [path for path in all_pages() if path.startswith(("final/", "exercises/final/"))]
    name = named(chapter)
    return [path for path in all_pages() if path.startswith((f"chapters/{name}/", f"exercises/{name}/"))]


def each(function, paths, **more):
    """In parallel, where pages cannot meet each other's ports."""
    files = tracked_files()
    workers = (os.cpu_count() or 1) if clone.namespaces() else 1

    def one(path):
        try:
            return function(path, files, **more)
        except Exception:  # a page that the tool cannot digest must not hide the others
            result = Result(Page(path))
            result.page.complain(1, "the tool fails on this page:\n" + traceback.format_exc(), mend=False)
            return result

    with ThreadPoolExecutor(max_workers=workers) as pool:
        return list(pool.map(one, paths))


def symbol_complaints(chapters):
    found = []
    for chapter in chapters:
        if lessons_of(chapter):
            try:
                found += owners.check(chapter)
            except Trouble as trouble:
                found.append(Complaint(f"chapters/{chapter}", 1, str(trouble)))
    return found


def main(chapter, steps, page, with_transcripts=True):
    paths = pages_of(chapter, steps, page)
    if with_transcripts and any(has_transcripts(page) or page.blocks for page in map(Page, paths)):
        built(paths)
    before = {path: Page(path).text for path in paths}
    results = each(fill, paths, asked_for=bool(page), with_transcripts=with_transcripts)
    complaints = []
    for path, result in zip(paths, results):
        changed = Page(path).text != before[path]
        if changed or result.seconds or result.page.is_lesson:
            took = f"  ({result.seconds:.1f} s)" if result.seconds else ""
            size = ""
            if result.page.is_lesson:
                size = f"  {result.page.words} words, {blocks.excerpt_lines(result.page)} lines"
            print(f"  {'filled in' if changed else 'as it is '}  {path}{took}{size}")
        complaints += result.page.complaints
    if with_transcripts and not steps and not page:
        complaints += symbol_complaints(sorted({page.chapter for page in map(Page, paths) if page.is_lesson}))
    for complaint in complaints:
        print(complaint)
    print(f"{len(paths)} pages, {len(complaints)} complaints" + ("" if with_transcripts else "; transcripts and symbols were not checked"))
    return 1 if complaints else 0
