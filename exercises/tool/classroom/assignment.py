"""`make autograder`: checks an assignment's settings with the reference, and packs it. See exercises/TEACHING.md."""
from __future__ import annotations

import json
import re
import resource
import sys
import zipfile
from pathlib import Path

from classroom.autograder import EXERCISES, SOURCES, TIME_LIMIT_S, Grading, Json, start_grading
from classroom.handout import CLASSROOM, add_module, handout_files
from common import selection
from common.chapter import BUILD, Chapter, Trouble
from grading.overlay import build_reference
from project.challenge_files import find_challenge, solved, write_sources
from project.project_build import REQUIRED_STAGES, STAGES, build_support, reference
from project.project_grade import STAGE_WITHOUT_RESTARTS
from project.project_options import Options, number

# The tests of a stage's subject get most of its points. Those that pass with little or none of its work get few.
DEFAULT_WEIGHT = 10
WEIGHTS = {"first-reply": 1, "malformed": 1, "commands": 3, "power-cuts": 20,
           "group-loss": 60, "forwarding": 3, "gateway-restarts": 3}
CPU_MAX_S = TIME_LIMIT_S // 8  # of the reference: there is half a core, and a student's program may be slower
COURSE = ["Makefile", "LICENSE", "lib", "chapters", "final", "tests", "exercises", "diagrams"]
NOT_PACKED = re.compile(r"exercises/[^/]+/(src|saved)/|(.*/)?(\.|__pycache__|node_modules)"
                        r"|tests/database/releases/fixtures/")


def listed(options: Options, name: str) -> list[str]:
    return list(dict.fromkeys(options.get(name, "").replace(",", " ").split()))


def lessons_of(options: Options) -> dict[str, list[str]]:
    """The steps that LESSON= names, by chapter. Release 0.13's CH=04.3 would look like today's lesson 4.3."""
    if "CH" in options:
        chapters = (word.partition(".")[0] for word in listed(options, "CH"))
        raise selection.refusal("The autograder takes LESSON= in place of CH=, and the numbers have changed", *chapters)
    lessons: dict[str, list[str]] = {}
    for chapter, step in map(selection.lesson_named, listed(options, "LESSON")):
        lessons[chapter.name] = chapter.in_order([*lessons.get(chapter.name, []), step])
    return dict(sorted(lessons.items()))


def read_settings(options: Options) -> Json:
    """The stages have no weights yet."""
    stages = [number("STAGE", word, 1, len(STAGES)) for word in listed(options, "STAGE")]
    challenges = [find_challenge(name) for name in listed(options, "NAME")]
    chapters = lessons_of(options)
    if not stages and not challenges and not chapters:
        raise Trouble("Name the stages, challenges or lessons to grade: make autograder STAGE=1,2 NAME=group-commit")
    needed = {*stages, *(challenge.stage for challenge in challenges)}
    if max(needed, default=0) == STAGE_WITHOUT_RESTARTS and len(needed) > 1:
        raise Trouble("Grade stage 3 alone, or with stage 4. A correct program of stage 3 keeps nothing on disk, so it "
                      "fails the restart tests of stages 1 and 2.")
    return {"stages": {str(stage): {} for stage in stages}, "challenges": [each.name for each in challenges],
            "chapters": chapters, "points": number("POINTS", options.get("POINTS", "100"), 1, 10000),
            "seeds": [number("SEED", word, 0, 10**18) for word in listed(options, "SEED")] or [1],
            "seconds": TIME_LIMIT_S}


def read_weights(options: Options) -> dict[str, int]:
    pairs = [word.partition(":") for word in listed(options, "WEIGHTS")]
    if not all(colon for _, colon, _ in pairs):
        raise Trouble("WEIGHTS= is a list of tests with their weights, such as power-cuts:30,malformed:0.")
    return {name: number("WEIGHTS", weight, 0, 1000) for name, _, weight in pairs}


def refuse(part: str, reason: str) -> Trouble:
    return Trouble(f"With these settings the reference loses points, so no archive was written.\n\n{part}\n{reason}")


def check_stages(assignment: Json, grading: Grading, chosen: dict[str, int]) -> None:
    """Also gives their tests weights. One program must pass all stages, but no optional stage builds on the other."""
    last = min(max(map(int, assignment["stages"]), default=0), REQUIRED_STAGES[-1])
    for stage, weights in assignment["stages"].items():
        write_sources(SOURCES, reference(max(int(stage), last)))
        report = grading.run_stage(stage, grading.next_seconds())
        if report["error"]:
            raise refuse(f"Stage {stage}", report["error"])
        for test in report["tests"]:
            weights[test["name"]] = chosen.get(test["name"], WEIGHTS.get(test["name"], DEFAULT_WEIGHT))
            if (failure := test["failure"]) and weights[test["name"]] > 0:
                raise refuse(f"Stage {stage}: {test['name']}, seed {failure['seed']}", failure["message"])
        if not any(weights.values()):
            raise Trouble(f"WEIGHTS= leaves no test of stage {stage} with a weight above 0.")
    known = [name for weights in assignment["stages"].values() for name in weights]
    if unknown := [name for name in chosen if name not in known]:
        raise Trouble(f"WEIGHTS= names {unknown[0]}, but the stages' tests are: {', '.join(known) or 'none'}.")


def require_full_points(entries: list[Json]) -> None:
    for each in entries:
        if each["score"] < each["max_score"]:
            raise refuse(each["name"], each["output"])


def cpu_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def grade_reference(assignment: Json, weights: dict[str, int]) -> float:
    """Returns the CPU time that it takes."""
    chapters = [Chapter(name) for name in assignment["chapters"]]
    if assignment["stages"] or assignment["challenges"]:
        build_support()
    if chapters:
        build_reference(*chapters)
    grading, began = start_grading(assignment), cpu_seconds()
    check_stages(assignment, grading, weights)
    for name in assignment["challenges"]:
        write_sources(SOURCES, solved([name]))
        require_full_points([grading.challenge(name)])
    for chapter in chapters:
        write_sources(EXERCISES / chapter.name / "src", {name: chapter.reference(name) for name in chapter.files})
        require_full_points(grading.lessons(chapter, assignment["chapters"][chapter.name]))
    return cpu_seconds() - began


def archive_files(assignment: Json) -> dict[str, bytes]:
    """A chapter's tests are linked with the reference's other layers, so they need the whole course."""
    texts = {name: (CLASSROOM / name).read_text() for name in ("setup.sh", "run_autograder")}
    goals = [f"build/tests/{suite}" for name in assignment["chapters"] for suite in Chapter(name).suites]
    goals += ["project-objects"] * bool(assignment["stages"] or assignment["challenges"])
    texts.update({"assignment.json": json.dumps(assignment, indent=1), "goals": "\n".join(goals) + "\n"})
    files = {}
    if assignment["chapters"]:
        paths = (path for name in COURSE for path in [Path(name), *sorted(Path(name).rglob("*"))])
        files = {str(path): path.read_bytes() for path in paths
                 if path.is_file() and not NOT_PACKED.match(str(path))}
    else:
        texts.update(handout_files())
        add_module(texts, "classroom.autograder")
    return {**files, **{path: text.encode() for path, text in texts.items()}}


def export(options: Options) -> None:
    assignment, weights = read_settings(options), read_weights(options)
    print("Grading the reference with these settings ...", flush=True)
    seconds = grade_reference(assignment, weights)
    if seconds > CPU_MAX_S:
        raise Trouble(f"The reference needs {seconds:.0f} s of CPU time, so correct submissions could time out; the "
                      f"limit is {CPU_MAX_S} s. Use fewer seeds, or split the assignment.")
    output = Path(options.get("DIR", BUILD)).expanduser() / "autograder.zip"
    output.parent.mkdir(parents=True, exist_ok=True)
    with zipfile.ZipFile(output, "w") as archive:
        for path, data in archive_files(assignment).items():
            entry = zipfile.ZipInfo(path)
            entry.external_attr = (0o100755 if data.startswith(b"#!") else 0o100644) << 16
            archive.writestr(entry, data, zipfile.ZIP_DEFLATED)
    for stage, weights in assignment["stages"].items():
        print(f"Weights of stage {stage}: {', '.join(f'{name}:{weight}' for name, weight in weights.items())}")
    points = assignment["points"] * sum(len(assignment[kind]) for kind in ("stages", "challenges", "chapters"))
    print(f"The reference earns all points, in {seconds:.0f} s of CPU time.\n"
          f"{output} is for an assignment of {points} points, with a timeout of 40 minutes.\n"
          "Build its image with the Dockerfile in exercises/TEACHING.md.")


def main(*arguments: str) -> None:
    options = {name: value.strip() for name, _, value in (word.partition("=") for word in arguments) if value.strip()}
    try:
        export(options)
    except (Trouble, OSError) as error:
        sys.exit(str(error))


if __name__ == "__main__":
    main(*sys.argv[1:])
