"""Sources and programs of the project: extracts the reference as of a stage, compiles a folder, and links it."""
from __future__ import annotations

import functools
import hashlib
import os
import re
import shlex
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Sequence

from common.chapter import BUILD, MAKE, ROOT, Trouble, read
from project.project_snippets import Sources, apply_page

PROJECT = Path("exercises/project")
WORK = Path(BUILD) / "project"
STAGES = {int(page.name[0]): page.stem[2:] for page in sorted(Path(ROOT, PROJECT).glob("[1-9]-*.md"))}
REQUIRED_STAGES = range(1, 8)
BYPASSES_ENV = re.compile(r"(f?open|openat|creat|mmap)(64)?|f(data)?sync|socket|time|clock_gettime|gettimeofday"
                          r"|s?rand(om)?|getrandom|(u|nano)?sleep|fork|pthread_create|(uv|env_uv|env_fault)_\w+")
# The modules of lib/ that allocate for their caller, and the C library's functions that grader/heap.h stands in for.
NODE_MODULES = ("arena", "budget", "buf", "co", "co_stack", "codec", "expect", "mem", "message")
ALLOCATORS = ("malloc", "calloc", "realloc", "reallocarray", "strdup", "strndup", "free", "mmap", "munmap")
WRITABLE_SECTION = re.compile(r"\.t?bss|\.t?data(?!\.rel\.ro)|\*COM\*|__DATA,__(data|bss|common|thread)|common")


def page_of(stage: int) -> Path:
    return PROJECT / f"{stage}-{STAGES[stage]}.md"


def stages_before(stage: int) -> range:
    """The stages that this one builds on. No stage needs an optional one."""
    return range(1, min(stage, REQUIRED_STAGES.stop))


def resolve_conditionals(text: str, stage: int) -> str:
    """Evaluates `#if STAGE >= n`, and keeps all other directives."""
    kept = []
    branches: list[bool | None] = []  # None: a conditional that is not about the stage
    for line in text.splitlines(keepends=True):
        if match := re.fullmatch(r"#if STAGE >= (\d)\n", line):
            branches.append(stage >= int(match[1]))
            continue
        if line.startswith("#if"):
            branches.append(None)
        elif line.startswith("#else") and branches[-1] is not None:
            branches[-1] = not branches[-1]
            continue
        elif line.startswith("#endif") and branches.pop() is not None:
            continue
        if False not in branches:
            kept.append(line)
    return "".join(kept)


def walkthrough_pages(stage: int) -> list[Path]:
    return sorted(PROJECT.glob(f"walkthrough/{stage}-[1-9]-*.md"))


def assemble(stage: int, step: int) -> Sources:
    """The reference of the stages before, changed by this stage's walkthrough up to and including a step."""
    return functools.reduce(apply_page, walkthrough_pages(stage)[:step], reference(len(stages_before(stage))))


def reference(stage: int) -> Sources:
    """A file of a later stage replaces an earlier file of the same name. An optional stage has no `#if` in earlier
    files: its changes to them are those of its walkthrough."""
    if not (PROJECT / "reference").exists():
        raise Trouble("This copy of the course has no reference solution.")
    if stage > REQUIRED_STAGES[-1]:
        sources, folders = assemble(stage, len(walkthrough_pages(stage))), f"{stage}-*"
    else:
        sources, folders = {}, f"[0-{stage}]-*"
    for path in sorted(PROJECT.glob(f"reference/{folders}/*.[ch]")):
        sources[path.name] = resolve_conditionals(path.read_text(), stage)
    return sources


def write_reference(stage: int, folder: Path, step: int | None = None) -> None:
    sources = reference(stage) if step is None else assemble(stage, step)
    folder.mkdir(parents=True, exist_ok=True)
    for name, text in sources.items():
        (folder / name).write_text(text)


def remembered(name: str) -> list[str]:
    """A command or a list of objects that the Makefile has recorded."""
    return shlex.split(Path(BUILD, "lists", name).read_text())[1:]


def run_tool(command: list[str], failure: str) -> str:
    done = subprocess.run(command, capture_output=True, text=True, errors="replace")
    if done.returncode != 0:
        raise Trouble(f"{done.stderr}{failure}")
    sys.stderr.write(done.stderr)
    return done.stdout


def build_support() -> None:
    """Builds lib/, the simulator and the grader."""
    flags = re.sub(r"--jobserver-\S+", "", os.environ.get("MAKEFLAGS", ""))
    variant = os.path.relpath(BUILD, "build").strip(".")
    command = [MAKE, "-s", f"VARIANT={variant}", "project-objects"]
    if subprocess.run(command, stdout=sys.stderr, env=dict(os.environ, MAKEFLAGS=flags)).returncode != 0:
        raise Trouble("The grader does not build.")


def symbols_of(compiled: Path) -> list[tuple[str, str]]:
    """The names that an object file defines or uses, each with its section."""
    failure = "Cannot list the symbols."
    if sys.platform == "darwin":  # C's names begin with an underscore
        listed = run_tool(["nm", "-m", str(compiled)], failure)
        return [(name, section) for section, name in re.findall(r"^[^(\n]*\(([\w,]+)\).* _([\w.]+)\S*$", listed, re.M)]
    rows = [line.split("|") for line in run_tool(["nm", "--format=sysv", str(compiled)], failure).splitlines()]
    return [(row[0].strip(), row[-1].strip()) for row in rows if len(row) > 1]


def check_symbols(source: Path, compiled: Path) -> None:
    """State outside env would be shared by the simulated nodes and would survive their crashes."""
    for name, section in symbols_of(compiled):
        if section in ("*UND*", "undefined") and BYPASSES_ENV.fullmatch(name):
            raise Trouble(f"{source} calls {name}. Use lib/env/env.h for time, randomness, network and disk.")
        if WRITABLE_SECTION.match(section) and not name.startswith(("__", ".", "$")):
            raise Trouble(f"{source}: `{name}` is a writable global or static variable, which all simulated nodes "
                          "would share. Make it const, or move it into a struct that node_start allocates.")


def compile_files(sources: Sequence[Path], flags: Sequence[str], is_checked: bool = True) -> list[str]:
    command = [*remembered("project/compile"), *flags]
    (WORK / "objects").mkdir(parents=True, exist_ok=True)

    def compile_file(source: Path) -> str:
        failure = f"{source} does not compile."
        expanded = run_tool([*command, "-E", str(source)], failure)
        compiled = WORK / "objects" / f"{hashlib.sha256(f'{command}{expanded}'.encode()).hexdigest()[:24]}.o"
        if not compiled.exists():
            partial = compiled.with_suffix(f".{os.getpid()}.o")
            run_tool([*command, "-c", str(source), "-o", str(partial)], failure)
            if is_checked:
                check_symbols(source, partial)
            partial.rename(compiled)
        return str(compiled)

    with ThreadPoolExecutor(os.cpu_count()) as pool:
        return list(pool.map(compile_file, sources))


def files_in(folder: Path, pattern: str) -> list[Path]:
    """Without those that are hidden."""
    return sorted(path for path in folder.rglob(pattern)
                  if not any(part.startswith(".") for part in path.relative_to(folder).parts))


def compile_folder(folder: Path) -> list[str]:
    sources = files_in(folder, "*.c")
    if not sources:
        raise Trouble(f"There is no C file in {folder}/. Create {folder}/node.c; {page_of(1)} says how to begin.")
    for path in [*sources, *files_in(folder, "*.h")]:
        if path.is_file():
            read(path)  # refuses UTF-16 in one sentence, where the compiler would print pages of errors
    return compile_files(sources, ["-iquote", str(folder)])


def build_program(folder: Path, name: str) -> Path:
    """Links the sources in `folder` into the program "grader" or "node"."""
    output = WORK / f"{folder.resolve().name}-{hashlib.sha256(bytes(folder.resolve())).hexdigest()[:6]}"
    objects = compile_folder(folder)
    output.mkdir(exist_ok=True)
    (output / "folder").write_text(str(folder))
    support = remembered(f"project/{name}")
    return link(folder, objects, support, output / name, lib_objects(support) if name == "grader" else {})


def folder_of(program: Path) -> Path:
    """The sources from which build_program made it."""
    return Path(program.with_name("folder").read_text())


def lib_objects(support: list[str]) -> dict[str, str]:
    """The object file of each module of lib/."""
    return {Path(word).stem: word for word in support if Path(word).match("obj/lib/*/*.o")}


def track_memory(combined: str, support: list[str], lib: dict[str, str]) -> list[str]:
    """Makes the nodes allocate through grader/heap.h. Returns the objects to link in place of `support`."""
    failure, joined, shared_mem = "Cannot link the grader's allocator.", f"{combined}.joined.o", f"{combined}.mem.o"
    run_tool(["ld", "-r", "-o", joined, combined, *(lib[name] for name in NODE_MODULES)], failure)
    renames = [f"--redefine-sym={name}=heap_{name}" for name in ALLOCATORS]
    run_tool(["objcopy", "--keep-global-symbol=node_start", *renames, joined, combined], failure)
    run_tool(["objcopy", "--redefine-sym=realloc=heap_resize", "--redefine-sym=free=heap_free", lib["mem"], shared_mem],
             failure)
    return [shared_mem if word == lib["mem"] else word for word in support]


def link(folder: Path, objects: list[str], support: list[str], program: Path, lib: dict[str, str]) -> Path:
    """`lib` is what lib_objects returns, or empty if the nodes are real processes."""
    # Only node_start stays global, so that the learner's names cannot collide with the grader's.
    combined, failure = f"{program}.o", f"The files in {folder}/ do not link."
    if sys.platform == "darwin":
        run_tool(["ld", "-r", "-exported_symbol", "_node_start", "-o", combined, *objects], failure)
    else:
        run_tool(["ld", "-r", "-o", combined, *objects], failure)
        run_tool(["objcopy", "--keep-global-symbol=node_start", combined], failure)
    if not re.search(r" T _?node_start$", run_tool(["nm", combined], failure), re.M):
        raise Trouble(f"No file in {folder}/ defines node_start, which {PROJECT}/host/project.h declares.")
    if lib and sys.platform != "darwin":  # which has no objcopy
        support = track_memory(combined, support, lib)
    run_tool([*remembered("link"), "-o", str(program), combined, *support, "-lm"], failure)
    return program
