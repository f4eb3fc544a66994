"""A learner's folder: laid, helped along, solved, brought up to date. Their files are never overwritten
without being asked for by name, and what is replaced is kept."""
import functools
import hashlib
import json
import os
import re
import shutil
import sys
import time
from pathlib import Path

from common import cfile, layout, old_numbers, source_file
from common.chapter import Trouble, read, write
from grading.overlay import tell_editors
from pages import route
from pages.course_map import RELEASED_ROUTES
from updating import cut, merge, repair

VERSIONS_MAX = 50  # of a lesson's code whose verdicts are remembered


# ---- marks: hints shown, solutions seen, steps passed --------------------------------------------

def marks_path(chapter):
    return f"{chapter.marks}/marks.json"


def saved_marks(chapter):
    """As they are in the file. The labs and the exam keep their marks here too, and have no lessons."""
    try:
        return json.loads(read(marks_path(chapter)))
    except (OSError, ValueError):
        return {}


def load_marks(chapter):
    """With names for the lessons, whichever release has saved them."""
    return old_numbers.marks_by_name(chapter.number, saved_marks(chapter))


def has_numbered_marks(chapter):
    return load_marks(chapter) != saved_marks(chapter)


def is_numbered(chapter):
    """Whether the folder still identifies lessons by digits, as releases up to 0.13 did. Its marks or its skeletons
    show that. A submission has neither, so its own files do."""
    folder = f"{chapter.marks}/base" if os.path.isdir(f"{chapter.marks}/base") else chapter.learner
    texts = [source_file.read(f"{folder}/{file}") for file in cut.files(chapter) if os.path.exists(f"{folder}/{file}")]
    return has_numbered_marks(chapter) or any(cut.with_names(chapter, text) != text for text in texts)


def update_advice(chapter):
    return (f"{chapter.learner} is from a release in which the lessons had other numbers. "
            f"First run make update CH={chapter.number}, which keeps your code and your passes.")


def check_writable(chapter):
    """Only `make update` may change a folder that has the old numbers."""
    if is_numbered(chapter):
        raise Trouble(f"{update_advice(chapter)}\nNothing was changed.")


def save_marks(chapter, marks):
    write(marks_path(chapter), json.dumps(marks, indent=1, sort_keys=True) + "\n")


def names_in(folder):
    """Hidden files are an editor's: the lock of Emacs, .#wal.c, is a link that leads nowhere."""
    return sorted(name for name in os.listdir(folder) if not name.startswith(".")) if os.path.isdir(folder) else []


def sources_of(chapter):
    """The learner's files by name: what they replace and what they add."""
    names = names_in(chapter.learner)
    for name in names:
        if name.endswith(".proto"):
            raise Trouble(f"{chapter.learner}/{name}: the chapter's .proto files cannot be replaced; remove this file")
    return {name: f"{chapter.learner}/{name}" for name in names if name.endswith((".c", ".h"))}


def read_for_marks(chapter, name):
    return source_file.as_in_marks(read(f"{chapter.learner}/{name}"))


def fingerprint(chapter):
    digest = hashlib.sha256()
    for name in names_in(chapter.learner):
        if name.endswith((".c", ".h")):
            digest.update(name.encode() + b"\0" + read_for_marks(chapter, name).encode() + b"\0")
    return digest.hexdigest()


@functools.lru_cache(maxsize=1024)  # an update asks again after each file that it rewrites
def code_of_step(chapter, step, laid, text):
    """A file's code without comments, the functions of other steps, and the learner's helpers that only those call."""
    others = {function for function, its_step in cut.holes_in(chapter, laid).items() if its_step != step}
    try:
        functions = cfile.functions(text)
    except cfile.NotFound:  # in the middle of an edit
        return text
    given = cfile.functions(laid) if others else functions
    helpers = {key for key, function in functions.items() if key not in given and function.is_static}
    while True:
        code = text
        for key in others | helpers:
            code = code.replace(functions[key].text, " ") if key in functions else code
        code = cfile.without_comments(code)
        called = helpers & set(re.findall(r"\w+", code))
        if not called:
            return " ".join(code.split())
        helpers -= called


def step_fingerprint(chapter, step):
    """Working on another step does not change it."""
    names = [name for name in names_in(chapter.learner) if name.endswith((".c", ".h"))]
    codes = [[name, code_of_step(chapter, step, cut.as_laid(chapter, name), read_for_marks(chapter, name))] for name in names]
    return hashlib.sha256(json.dumps(codes).encode()).hexdigest()


def run_fingerprint(chapter, step, by_old_needs=False):
    """Of all the learner's code that the tests of this step run."""
    needs = old_numbers.needs(chapter.number, step) if by_old_needs else chapter.needs(step)
    return hashlib.sha256("".join(step_fingerprint(chapter, each) for each in (step, *needs)).encode()).hexdigest()


def earned_by(marks, step):
    """The fingerprints with which a step has passed, the latest last. Releases up to 0.12 recorded only that one."""
    latest = marks.get("passed", {}).get("code", {}).get(step)
    return marks.get("earned", {}).get(step, []) + ([latest] if latest else [])


def with_latest(versions, latest):
    return [*(each for each in dict.fromkeys(versions) if each != latest), latest][-VERSIONS_MAX:]


def mark_passed(chapter, green, run):
    """Of the steps that were run those are green now. A pass belongs to the code that earned it, and counts whenever
    that code is back. If the same code fails later, the cause may be a step that it needs, so the failure counts only
    together with that step's code."""
    marks = load_marks(chapter)
    steps = chapter.in_order([*green, *(step for step in passed_steps(chapter) if step not in run)])
    earned, failed = marks.setdefault("earned", {}), marks.setdefault("failed", {})
    for step in chapter.steps:
        versions = earned_by(marks, step)
        if step in steps:
            earned[step] = with_latest(versions, step_fingerprint(chapter, step))
            if step in failed:
                failed[step] = [each for each in failed[step] if each != run_fingerprint(chapter, step)]
        elif versions:
            earned[step] = with_latest(versions, versions[-1])
            if step in run and step_fingerprint(chapter, step) in versions:
                failed[step] = with_latest(failed.get(step, []), run_fingerprint(chapter, step))
    marks["passed"] = {"steps": steps, "code": {step: earned[step][-1] for step in steps}}
    save_marks(chapter, marks)


def carry_passes(chapter, passed):
    """The tool has rewritten the learner's files. Exactly the steps that had passed before count as passed."""
    if passed or was_graded(chapter):
        mark_passed(chapter, passed, chapter.steps)


def rename_marks(chapter):
    """Converts the marks of a folder that has the old numbers. Its files must still be as that release left them,
    because a pass or a failure is recorded as a hash of their code."""
    excused = newly_required_steps(chapter)
    carry_passes(chapter, passed_steps(chapter))
    marks = load_marks(chapter)
    save_marks(chapter, {**marks, "excused": excused} if excused else marks)


def passed_steps(chapter):
    """The steps that passed with their code as it is."""
    marks = load_marks(chapter)
    passed = marks.get("passed", {})
    if "files" in passed:  # written by release 0.5 or earlier
        steps = [step for step in chapter.steps if step in passed.get("steps", [])]
        return steps if passed["files"] == fingerprint(chapter) else []

    def has_passed(step):
        versions, failures = earned_by(marks, step), marks.get("failed", {}).get(step)
        if not versions or step_fingerprint(chapter, step) not in versions:
            return False
        return not failures or run_fingerprint(chapter, step, has_numbered_marks(chapter)) not in failures

    return [step for step in chapter.steps if has_passed(step)]


def release_fingerprint(chapter):
    """Of all that decides whether a learner's files compile, apart from themselves."""
    paths = [*layout.all_sources((".h", ".proto")), *map(chapter.path, chapter.files), f"{chapter.exercise}/holes"]
    return hashlib.sha256(b"".join(Path(path).read_bytes() for path in paths)).hexdigest()


def record_release(chapter):
    save_marks(chapter, {**load_marks(chapter), "release": release_fingerprint(chapter)})


def awaits_update(chapter):
    """Whether the course has changed since the learner's files were created, or last updated without an error."""
    return load_marks(chapter).get("release") != release_fingerprint(chapter)


def edited_since(chapter):
    """A step passed, and its code has changed since."""
    return bool(set(load_marks(chapter).get("passed", {}).get("steps", [])) - set(passed_steps(chapter)))


def was_graded(chapter):
    return "passed" in load_marks(chapter)


def finished_steps(chapter):
    """Those that gain no hole from a release: the learner has written them, or a step that needs them has passed."""
    passed = passed_steps(chapter)
    written = {*(hole.step for hole in cut.own_holes(chapter)), *load_marks(chapter).get("repaired", [])}
    written -= unwritten_steps(chapter)
    return {*written, *passed, *(lower for step in passed for lower in chapter.needs(step))}


def new_files(chapter):
    """The files that the exercise has gained since the learner began. A file that the learner deleted has a base."""
    return [file for file in chapter.files
            if not os.path.exists(f"{chapter.learner}/{file}") and not os.path.exists(cut.base_path(chapter, file))]


def create(chapter, file, finished):
    """Writes a missing file's skeleton. Steps that have passed and have no TODO in it stay passed."""
    text = cut.first_skeleton(chapter, file, finished if file in new_files(chapter) else ())
    unaffected = set(passed_steps(chapter)) - cut.steps_with_todo(chapter, text)
    write(f"{chapter.learner}/{file}", text)
    write(cut.base_path(chapter, file), text)
    carry_passes(chapter, unaffected)


# ---- commands ------------------------------------------------------------------------------------

def start(chapter, steps=()):
    """Lists the functions of these steps, or else the lessons."""
    chapter.check()
    check_writable(chapter)
    finished, required = finished_steps(chapter), chapter.files_of(chapter.required or chapter.steps)
    if not os.path.isdir(chapter.learner):
        record_release(chapter)
    for file in sorted(chapter.files, key=lambda file: file not in required):
        path = f"{chapter.learner}/{file}"
        exists = os.path.exists(path)
        if not exists:
            create(chapter, file, finished)
        print(f"  {'exists ' if exists else 'created'}        {path}{'' if file in required else '  (optional)'}")
    if len(required) < len(chapter.files):
        print(f"\nThe required lessons use only {', '.join(file for file in chapter.files if file in required)}.\n"
              "The other files belong to optional lessons.")
    tell_editors()
    if not steps and len(chapter.steps) > 1:
        list_steps(chapter)
        print(f"\nRead the lesson that you want to write. Then: make grade {chapter.option(chapter.steps[0])}, "
              f"or CH={chapter.number} for the whole chapter\nThe whole exercise: {chapter.exercise}/README.md")
        return
    steps = steps or chapter.steps
    for step in steps:
        show_step(chapter, step)
    print(f"\nThen: make grade {chapter.option(*steps)}    Stuck: make hint {chapter.option(steps[0])}    "
          f"The whole exercise: {chapter.exercise}/README.md")


def list_steps(chapter):
    print()
    for step in chapter.steps:
        lower = chapter.needs(step)
        needs = f" (needs {chapter.in_words(*lower)})" if lower else ""
        optional = "" if step in steps_to_solve(chapter) else " (optional)"
        print(f"  {chapter.in_words(step)}  {chapter.lesson(step)}{needs}{optional}")


def show_step(chapter, step):
    print(f"\n{chapter.in_words(step)}, write:")
    holes = [hole for hole in chapter.holes if hole.step == step]
    files, functions = (max(len(text) for text in column) for column in
                        ([hole.file for hole in holes], [hole.function for hole in holes]))
    for hole in holes:
        print(f"  {hole.file:<{files}}  {hole.function:<{functions}}  {hole.task}")


def reset(chapter):
    chapter.started()
    check_writable(chapter)
    print(f"This recreates {chapter.learner}; your files move to {chapter.learner}.before-<time>.")
    print('Type "yes" to go on: ', end="", flush=True)
    if sys.stdin.readline().strip() != "yes":
        raise Trouble("nothing was changed")
    kept = f"{chapter.learner}.before-{time.strftime('%Y%m%d-%H%M%S')}"
    os.rename(chapter.learner, kept)
    print(f"kept: {kept}")
    start(chapter)


def hints_of(chapter, step):
    path = f"{chapter.exercise}/hints.md"
    section = re.search(rf"^## Lesson {re.escape(chapter.number_of(step))}\b.*?(?=^## |\Z)", read(path), re.M | re.S)
    hints = re.findall(r"<summary>Hint \d</summary>\s*?\n\s*?\n(.*?)\s*</details>", section.group(), re.S) if section else []
    if not hints:
        raise Trouble(f"{path} has no hints for {chapter.in_words(step)}")
    return hints


def hint(chapter, step):
    chapter.started()
    check_writable(chapter)
    hints = hints_of(chapter, step)
    marks = load_marks(chapter)
    shown = marks.setdefault("hints", {}).get(step, 0)
    number = min(shown + 1, len(hints))
    print(f"{chapter.in_words(step).capitalize()}, hint {number} of {len(hints)}:\n\n{hints[number - 1]}")
    if shown >= len(hints):
        print(f"\nThat was the last hint. The solution: make solution {chapter.option(step)}")
    marks["hints"][step] = number
    save_marks(chapter, marks)


def solution(chapter, step, apply):
    check_writable(chapter)
    if apply:
        chapter.started()
        for path, functions, kept in splice_step(chapter, step):
            print(f"  spliced   {path}: {', '.join(functions)}; yours is kept in {kept}" if kept else f"  as it is  {path}")
    else:
        holes = [hole for hole in cut.all_holes(chapter) if hole.step == step]
        for file in dict.fromkeys(hole.file for hole in holes):
            print(f"/* {chapter.path(file)} */\n")
            for hole in holes:
                if hole.file == file:
                    print(chapter.solution(hole) + "\n")
    if os.path.isdir(chapter.learner):
        marks = load_marks(chapter)
        marks["seen"] = chapter.in_order([*marks.get("seen", []), step])
        save_marks(chapter, marks)


def splice_step(chapter, step):
    """The reference's functions of a step go into the learner's files; (path, functions, where the
    learner's version is kept, or None if it was the same) for each file. If one file is refused, none gets them."""
    planned, finished = [], finished_steps(chapter)
    of_step = [hole for hole in cut.all_holes(chapter) if hole.step == step]
    for file in dict.fromkeys(hole.file for hole in of_step):
        holes = [hole for hole in of_step if hole.file == file]
        path = f"{chapter.learner}/{file}"
        if file in new_files(chapter):
            create(chapter, file, finished)
        if not os.path.exists(path):
            raise Trouble(f"there is no {path}: make start CH={chapter.number} creates it again")
        if is_outdated(chapter, file, finished):
            update_file(chapter, file, finished)
        for hole in holes:
            cfile.check_replaceable(read(path), hole.function, path)
        planned.append((file, path, [hole.function for hole in holes], with_solutions(chapter, file, read(path), holes)))
    return [(path, functions, rewrite(chapter, file, text) if text != read(path) else None)
            for file, path, functions, text in planned]


def rewrite(chapter, file, text):
    """Gives a learner's file this text, in the file's own encoding and line endings. Returns where it is kept."""
    path = Path(chapter.learner, file)
    try:
        data = source_file.encode_like(path.read_bytes(), text)
        kept = keep(chapter, file)
        path.write_bytes(data)
    except OSError as error:
        raise Trouble(f"{path} cannot be rewritten: {error}") from error
    return kept


def keep(chapter, file):
    """A copy of the learner's file that nothing overwrites."""
    number = 1
    while os.path.exists(f"{chapter.marks}/kept/{file}.{number}"):
        number += 1
    path = f"{chapter.marks}/kept/{file}.{number}"
    os.makedirs(os.path.dirname(path), exist_ok=True)
    shutil.copyfile(f"{chapter.learner}/{file}", path)
    return path


def note_outdated(chapters):
    """Files of an earlier release may not link with today's other sources, or may lack a fix."""
    for chapter in (chapter for chapter in chapters if os.path.isdir(f"{chapter.marks}/base")):
        finished = finished_steps(chapter)
        if any(not os.path.exists(cut.base_path(chapter, file)) or is_outdated(chapter, file, finished)
               or uses_old_names(chapter, file) for file in cut.files(chapter)):
            print(f"The exercise has changed since you began it: make update CH={chapter.number} merges the changes "
                  "into your files.", file=sys.stderr, flush=True)


def uses_old_names(chapter, file):
    path = f"{chapter.learner}/{file}"
    words = re.findall(r"\w+", cfile.blank_noise(read(path))) if os.path.exists(path) else []
    return not chapter.new_names(file).keys().isdisjoint(words)


def is_outdated(chapter, file, finished):
    base = cut.base_path(chapter, file)
    return os.path.exists(base) and read(base) != cut.skeleton(chapter, file, finished)


def is_declared(name):
    """Whether one of today's headers declares this function."""
    headers = (path for folder in ("lib", "chapters", "final") for path in Path(folder).rglob("*.h"))
    return any(re.search(rf"\b{name}\(", cfile.blank_noise(text)) for text in map(read, headers) if name in text)


def merged(chapter, file, text, newer):
    """The result of the merge, and the new names of the learner's helpers whose names the release has taken."""
    try:
        laid = cut.as_laid(chapter, file)
        names = repair.clashes(text, laid, chapter.reference(file))
        return merge.merge(repair.without_clashes(text, names), laid, newer, is_declared), names
    except cfile.NotFound as problem:  # in the middle of an edit
        raise Trouble(f"{chapter.learner}/{file}: {problem}. The file was not changed.") from problem


def with_solutions(chapter, file, text, holes):
    """A learner's text with the reference's functions for these holes. They may call a helper that an earlier release
    did not provide, so the text is merged first, without any new TODO."""
    if holes and is_outdated(chapter, file, chapter.steps):
        text = merged(chapter, file, text, cut.skeleton(chapter, file, chapter.steps))[0].text
    for hole in holes:
        text = cfile.splice(text, hole.function, chapter.solution(hole), f"{chapter.learner}/{file}")
    return text


def without_retired_work(chapter, file, finished):
    """The learner's text with TODOs for the retired holes of unfinished lessons, and those holes. Their own version would
    not call the new holes that the lesson now asks for."""
    text, laid = read(f"{chapter.learner}/{file}"), cfile.functions(cut.as_laid(chapter, file))
    try:
        written = cut.changed_functions(chapter, file) & cfile.functions(text).keys()
    except cfile.NotFound:  # in the middle of an edit, which the merge reports
        return text, []
    holes = [hole for hole in cut.retired_holes(chapter)
             if hole.file == file and hole.step not in finished and hole.function in written]
    for hole in holes:
        text = cfile.splice(text, hole.function, laid[hole.function].text, file)
    return text, holes


def update_file(chapter, file, finished):
    """The steps that have passed stay passed."""
    path, passed = f"{chapter.learner}/{file}", passed_steps(chapter)
    skeleton = cut.skeleton(chapter, file, finished)
    text, replaced = without_retired_work(chapter, file, finished)
    result, new_names = merged(chapter, file, text, skeleton)
    deleted = [name for name in repair.unreachable(result.text, skeleton)
               if name in cut.holes_in(chapter, cut.as_laid(chapter, file))]
    text = repair.redirected(result.text, chapter.redirected_calls())
    kept = rewrite(chapter, file, text)
    write(cut.base_path(chapter, file), skeleton)
    carry_passes(chapter, passed)
    print(f"  merged   {path}; yours is kept in {kept}")
    for hole in replaced:
        print(f"           {hole.function} is now provided, and calls what {chapter.in_words(hole.step)} now asks for")
    for name, wrapper in chapter.redirected_calls().items():
        if repair.redirected(result.text, {name: wrapper}) != result.text:
            print(f"           your code now calls {wrapper}, which checks the call and passes it to {name}")
    for name in deleted:
        print(f"           {name} is no longer part of the exercise; your code stays, but nothing calls it")
    for name in result.overruled:
        print(f"           your version of {name} stays; compare it with the new one in {chapter.path(file)}")
    for name, new_name in new_names.items():
        print(f"           your helper {name} is now {new_name}, because the exercise uses that name")
    if result.is_rebuilt:
        print("           where you and the release changed the same lines outside a function, the release's are used")


def unwritten_steps(chapter):
    """The steps that still have a TODO in the learner's files, or lack a file for which the reference's cannot stand in."""
    steps, new = set(), new_files(chapter)
    for file in cut.files(chapter):
        path = f"{chapter.learner}/{file}"
        if os.path.exists(path):
            steps |= cut.steps_with_todo(chapter, read(path))
        else:
            steps |= cut.steps_with_todo(chapter, cut.first_skeleton(chapter, file, chapter.steps if file in new else ()))
    return steps


def begun_steps(chapter):
    """The steps in which the learner has changed the body of a function."""
    changed = {file: cut.changed_functions(chapter, file) for file in cut.files(chapter)}
    return {hole.step for hole in cut.own_holes(chapter) if hole.function in changed[hole.file]}


def newly_required_steps(chapter):
    """The lessons that were optional in release 0.13, if the folder is that old and has all that it required."""
    required = old_numbers.required(chapter.number)
    if not required or not is_numbered(chapter) or unwritten_steps(chapter).intersection(required) - set(passed_steps(chapter)):
        return []
    return [step for step in chapter.required if step not in required]


def excused_steps(chapter, green):
    """The untouched lessons that joined the route after the learner had finished the chapter: before their update, or
    by solving the green ones."""
    added = {*load_marks(chapter).get("excused", []), *newly_required_steps(chapter)}
    for release in {*RELEASED_ROUTES, *map(chapter.release_of, chapter.steps)}:
        existing = {step for step in chapter.steps if chapter.release_of(step) <= release}
        required = RELEASED_ROUTES.get(release, {}).get(chapter.number, existing)
        if required and set(required) <= set(green):
            added |= set(chapter.required) - existing
    return added - set(green) - begun_steps(chapter) if added else added


def steps_to_solve(chapter):
    """The required ones, those that were begun, and what they need. In an optional chapter, all."""
    wanted = {*(chapter.required or chapter.steps), *begun_steps(chapter)}
    wanted |= {lower for step in wanted for lower in chapter.needs(step)}
    wanted -= excused_steps(chapter, passed_steps(chapter))
    return [step for step in chapter.steps if step in wanted]


def run_command(chapter, step):
    """The command that runs the learner's functions of this step."""
    if chapter.name == "final":
        return "make run MINE=1"
    is_in_growing_node = chapter.required and chapter.name not in ("00-start", "02-engines", "06-simulation")
    return chapter.command_of(step) or f"make {'run' if is_in_growing_node else 'node'} CH={chapter.number} MINE=1"


def how_to_run(chapter, step):
    typed = chapter.prompt_command_of(step)
    return f"{run_command(chapter, step)} runs your code" + (f" when you type `{typed}`" if typed else "")


def what_next(chapter):
    """What to tell somebody whose tests are green."""
    steps, passed = steps_to_solve(chapter), passed_steps(chapter)
    left = [step for step in steps if step not in passed]
    unwritten = [step for step in left if step in unwritten_steps(chapter)]
    excused = chapter.in_order(excused_steps(chapter, passed))
    optional = [step for step in chapter.steps if step not in steps + excused]
    if unwritten:
        lines = [how_to_run(chapter, step) for step in passed[-1:] if chapter.is_plain(step)]
        return "\n".join([*lines, f"next: {chapter.in_words(unwritten[0])}, {chapter.lesson(unwritten[0])}"])
    if left:
        return (f"no {'required ' if optional else ''}function is left to write; "
                f"to grade {chapter.in_words(*left)} as well: make grade CH={chapter.number}")
    which = "this chapter's required lessons have" if optional else "every lesson has"
    if excused:
        which = f"{chapter.in_words(*steps)} {'have' if steps[1:] else 'has'}"
    lines = [f"{which} passed; {how_to_run(chapter, steps[-1])}"]
    lines.append(f"next: read {route.next_page(chapter.lesson(chapter.steps[-1]))}")
    lines += [f"recommended: solve {chapter.in_words(step)}, {chapter.lesson(step)}" for step in excused]
    if optional:
        lines.append(f"optional: solve {chapter.in_words(optional[0])}, {chapter.lesson(optional[0])}")
    return "\n".join(lines)
