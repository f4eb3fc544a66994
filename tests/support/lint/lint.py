#!/usr/bin/env python3
"""Checks what the compiler does not: `make lint`. Any finding ends it with status 1.

    lint.py [CHECK...]       all checks, or those named: format names layers folders references plugins jobs banned words
                             shape chapters route headings headers sizes
                             and, on the files that are not exempt (linters.py): tidy flake8 mypy
    lint.py SINCE=COMMIT     runs headers, tidy and mypy, which are slow, only on the files that have changed since
    LINT_TIDY=0              leaves out clang-tidy, which is slow
    LINT_FILES="a.c b.h"     looks at these files only
"""
import difflib
import glob
import os
import re
import shlex
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.realpath(__file__)), "..", "..", "..", "exercises", "tool"))
sys.path.insert(0, os.path.join(os.path.dirname(os.path.realpath(__file__)), "..", "harness"))

import jobs
from common import layout
import linters  # noqa: E402
from pages import route_check
from common import sample

COLUMNS_MAX = 100
FILE_LINES_MAX = 700
FUNCTION_LINES_MAX = 70
# Released files that are longer than the limit. They may shrink, but not grow. Add nothing.
LONG_FILES = {"log_store.c": 735, "test_raft_figure2.c": 712,
              "test_txn_prepare.c": 712, "test_pg_server.c": 749}
# Directories whose folders are layers, top first: a folder includes only itself and those after it. "a+b" is one layer.
# In a chapter, a component counts as one folder with those below it.
FOLDER_ORDER = {
    "chapters/13-queries/src": "../demo binder+planner+explain schema parser reader".split(),
    "chapters/14-sql/src": "../demo session+locks background ddl builds dml pg_catalog executor pushdown rows access catalog context".split(),
    "final/cli": ". commands+sql+check+recover+migrate operations connection local text".split(),
}
# Each of these folders is one command, and so is each file of commands/. No command calls into another.
COMMAND_FOLDERS = [f"final/cli/{name}" for name in "commands sql check recover migrate".split()]
# Only connection/ and the probe of `cairn recover` set up connections to nodes.
DIALS = re.compile(r"\b(rpc_context_init|env_dial|cairn_open|sql_client_connect|sql_client_dial)\s*\(")
MAY_DIAL = ("final/cli/connection/", "final/cli/recover/recovery_probe.c")
# These chapters reach those folders only through PLUGIN_API.
PLUGINS = ("chapters/18-functions", "chapters/19-search")
PLUGIN_HOSTS = [f"chapters/14-sql/src/{name}" for name in "session locks background ddl builds pg_catalog".split()]
PLUGIN_API = "sql_plugin_api.h"
# What a chapter's folder holds. It has no demo/ if its lessons need no code of their own.
CHAPTER_ENTRIES = {"README.md", "lessons", "reference.md", "node.c", "src"}
OPTIONAL_ENTRIES = {"demo", "run", "deps"}

CHAPTERS = sorted(os.path.basename(path) for path in glob.glob("chapters/[0-9][0-9]-*"))
FOLDERS = {layer: layout.folders(layer) for layer in layout.layers()}
TEST_FOLDERS = sorted(path for place in ("tests", *layout.TEST_GROUPS) for path in glob.glob(f"{place}/*")
                      if os.path.isdir(path) and path not in layout.TEST_GROUPS)
CODE_DIRS = [*(folder for folders in FOLDERS.values() for folder in folders),
             *TEST_FOLDERS, *sorted(path for name in ("reference", "model", "lab") for path in glob.glob(f"tests/*/{name}")),
             *sorted(path.rstrip("/") for path in glob.glob("tests/database/sim/*/"))]
# The project is a separate program: its headers may have the names of a chapter's.
PROJECT_REFERENCE = sorted(glob.glob("exercises/project/reference/[1-9]-*"))
PROJECT_DIRS = ["exercises/project/host", *layout.folders(layout.GRADER), "exercises/project/paxos",
                "exercises/warmup/given", *PROJECT_REFERENCE]
SOURCES = sorted(path for d in CODE_DIRS + PROJECT_DIRS for path in glob.glob(d + "/*.[ch]"))
ONLY = os.environ.get("LINT_FILES", "").split()
LOOKED_AT = [path for path in SOURCES if not ONLY or path in ONLY]

errors = []


def error(path, line, text):
    errors.append(f"{path}:{line}: {text}")


def read(path):
    with open(path, encoding="utf-8") as file:
        return file.read()


def in_parallel(function, items):
    with ThreadPoolExecutor(max_workers=os.cpu_count() or 1) as pool:
        return list(pool.map(function, items))


NOISE = re.compile(r'//[^\n]*|/\*.*?\*/|"(?:\\.|[^"\\\n])*"|\'(?:\\.|[^\'\\\n])*\'', re.S)


def code_only(text):
    """The text with comments and literals blanked out, lines kept."""
    return NOISE.sub(lambda match: re.sub(r"[^\n]", " ", match.group()), text)


def comments_only(text):
    def keep(match):
        kept = match.group()
        return kept if kept.startswith("/") else re.sub(r"[^\n]", " ", kept)
    position, parts = 0, []
    for match in NOISE.finditer(text):
        parts.append(re.sub(r"[^\n]", " ", text[position:match.start()]))
        parts.append(keep(match))
        position = match.end()
    return "".join(parts)


# ---- layers --------------------------------------------------------------------------------------

def visible_dirs(path):
    """The directories whose headers a file may include by plain name (and see generated ones of)."""
    return [folder for layer in visible_layers(path) for folder in FOLDERS.get(layer, [layer])]


def visible_layers(path):
    directory = layout.layer_of(path)
    chapters = [f"chapters/{name}" for name in CHAPTERS]
    if directory == "lib":
        return ["lib"]
    if directory in PROJECT_REFERENCE:
        return ["lib", "exercises/project/host", *PROJECT_REFERENCE]
    if directory in PROJECT_DIRS:
        return ["lib", "exercises/project/host", directory, "chapters/06-simulation"]
    if directory in chapters:
        return ["lib", *chapters[:chapters.index(directory) + 1]]
    beside = ["final"] if directory.startswith("final") else \
        ["tests/support/harness", "final", directory, directory.removesuffix("/reference")]
    if directory in ("tests/final", "tests/database/race", "tests/database/sim"):  # as in tests/support/suites.mk
        beside.append("tests/database/sim/helpers")
    return ["lib", *chapters, *beside]


def generated_dir(directory):
    return "build/gen/" + os.path.basename(layout.layer_of(directory + "/"))


def headers_of(directory):
    own = [os.path.basename(path) for path in glob.glob(directory + "/*.h")]
    protos = glob.glob(directory + "/*.proto")
    return own + [os.path.basename(path)[:-len(".proto")] + ".pb-c.h" for path in protos]


def check_layers():
    """A chapter includes lib/ and chapters with a lower or equal number, by plain name."""
    home = {name: d for d in CODE_DIRS for name in headers_of(d)}
    for path in LOOKED_AT:
        visible = visible_dirs(path)
        for number, line in enumerate(read(path).splitlines(), 1):
            match = re.match(r'\s*#\s*include\s*(["<])([^">]+)[">]', line)
            if not match:
                continue
            quote, name = match.groups()
            base = os.path.basename(name)
            if quote == "<":
                if home.get(name) in visible:
                    error(path, number, f'{name} is ours: include it with "..."')
            elif base != name:
                error(path, number, f'"{name}": include by plain name, "{base}"')
            elif any(name in headers_of(d) for d in visible if d in PROJECT_DIRS):
                continue
            elif name not in home:
                error(path, number, f'"{name}" is no header of this tree')
            elif home[name] not in visible:
                error(path, number, f'"{name}" is in {home[name]}, a layer that this file must not know')
    for directory in CODE_DIRS:
        for path in glob.glob(directory + "/*.proto"):
            visible = visible_dirs(path)
            names = {os.path.basename(p) for d in visible for p in glob.glob(d + "/*.proto")}
            for number, line in enumerate(read(path).splitlines(), 1):
                match = re.match(r'\s*import\s+"([^"]+)"', line)
                if match and match.group(1) not in names and not match.group(1).startswith("google/"):
                    error(path, number, f'imports "{match.group(1)}", which no layer from here down has')


def ranks(top, order):
    return {os.path.normpath(f"{top}/{name}"): place for place, names in enumerate(order) for name in names.split("+")}


def folder_of(path):
    """The folder of FOLDER_ORDER that a file belongs to."""
    folder = os.path.dirname(path)
    return "/".join(folder.split("/")[:4]) if path.startswith("chapters/") else folder


def command_of(path):
    """The file or folder of the command that a source belongs to; None for any other source."""
    folder = os.path.dirname(path)
    if folder not in COMMAND_FOLDERS:
        return None
    return path if folder == "final/cli/commands" else folder


def check_folders():
    """The folders of the directories in FOLDER_ORDER include each other in that order only."""
    for chapter, order in FOLDER_ORDER.items():
        rank = ranks(chapter, order)
        home = {name: folder_of(f"{d}/{name}") for d in CODE_DIRS for name in headers_of(d)
                if folder_of(f"{d}/{name}") in rank}
        for path in LOOKED_AT:
            folder = folder_of(path)
            if not path.startswith(chapter + "/") and folder not in rank:
                continue
            if folder not in rank:
                error(path, 1, f"{folder} has no place in FOLDER_ORDER of tests/support/lint/lint.py")
                continue
            for number, line in enumerate(read(path).splitlines(), 1):
                match = re.match(r'\s*#\s*include\s*"([^"]+)"', line)
                if match and match.group(1) in home and rank[home[match.group(1)]] < rank[folder]:
                    error(path, number, f'"{match.group(1)}" is in {home[match.group(1)]}, a folder above this one')
                if path.startswith("final/cli/") and not path.startswith(MAY_DIAL) and (call := DIALS.search(line)):
                    error(path, number, f"{call[1]}(): a command reaches nodes through cli_connection.h")


def check_plugins() -> None:
    """A plug-in uses PLUGIN_API, and includes no internal header of another layer, even indirectly."""
    include = re.compile(r'(?m)^[ \t]*#\s*include\s*"([^"]+)"')
    headers = {os.path.basename(path): path for path in SOURCES if path.startswith(("lib/", "chapters/"))}
    includes = {name: include.findall(read(path)) for name, path in headers.items() if name.endswith(".h")}
    for path in (path for path in LOOKED_AT if path.startswith(PLUGINS)):
        foreign = {name for name in includes if not headers[name].startswith(layout.layer_of(path))}
        for number, line in enumerate(read(path).splitlines(), 1):
            reached = [name for name in include.findall(line) if name in foreign]
            if reached and reached[0] != PLUGIN_API and folder_of(headers[reached[0]]) in PLUGIN_HOSTS:
                error(path, number, f'"{reached[0]}": a plug-in includes "{PLUGIN_API}" instead')
            for name in reached:  # the list grows
                if name.endswith(("_internal.h", "_impl.h")):
                    error(path, number, f"includes {name}, which is private to its module")
                reached += [inner for inner in includes[name] if inner in foreign and inner not in reached]


def check_references():
    """Their objects keep that order too. Includes do not show a call of an upper folder that a lower header declares."""
    for chapter, order in FOLDER_ORDER.items():
        rank = ranks(chapter, order)
        sources = {f"{os.environ.get('BUILD', 'build')}/obj/{path[:-1]}o": path for path in SOURCES
                   if path.endswith(".c") and folder_of(path) in rank}
        listed = subprocess.check_output(["nm", "-APg", *sources], text=True) if sources else ""
        symbols = [(sources[file[:-1]], name, kind) for file, name, kind, *_ in map(str.split, listed.splitlines())]
        home = {name: path for path, name, kind in symbols if kind != "U"}
        for path, name in ((path, name) for path, name, kind in symbols if kind == "U" and name in home):
            folder = folder_of(home[name])
            if rank[folder] < rank[folder_of(path)]:
                error(path, 1, f"refers to {name} in {folder}, a folder above this one")
            elif command_of(path) and command_of(home[name]) not in (None, command_of(path)):
                error(path, 1, f"refers to {name} of another command; move it to a lower folder")


def check_jobs():
    """A script that no line of its folder's file `jobs` names would never run."""
    for folder in TEST_FOLDERS:
        declared = list(jobs.declared(f"{folder}/jobs")) if os.path.exists(f"{folder}/jobs") else []
        for path in glob.glob(f"{folder}/**/*", recursive=True):
            if os.path.isfile(path) and (os.access(path, os.X_OK) or linters.has_interpreter(path)):
                name = os.path.relpath(path, folder)
                if not any(word in (path, name) for job in declared for word in job.command.split()):
                    error(path, 1, f"no line of {folder}/jobs names this script (see tests/support/harness/jobs.py)")


def check_shape():
    """Every chapter has the same entries, and its lessons and code are apart."""
    for chapter in (f"chapters/{name}" for name in CHAPTERS):
        entries = {os.path.basename(path) for path in glob.glob(f"{chapter}/*")}
        for name in sorted(CHAPTER_ENTRIES - entries):
            error(f"{chapter}/{name}", 1, "is missing; every chapter has it")
        for name in sorted(entries - CHAPTER_ENTRIES - OPTIONAL_ENTRIES):
            error(f"{chapter}/{name}", 1, "has no place here: pages go into lessons/, and code into src/ or demo/")
        for path in layout.sources(f"{chapter}/lessons"):
            error(path, 1, "has no place here: code goes into src/ or demo/")


def check_names():
    """Headers and protos are included by plain name, so a name occurs once in the tree."""
    seen = {}
    for directory in CODE_DIRS:
        for path in sorted(glob.glob(directory + "/*.h") + glob.glob(directory + "/*.proto")):
            stem = os.path.basename(path)
            if stem in seen:
                error(path, 1, f"has the name of {seen[stem]}")
            seen[stem] = path
    for layer in FOLDERS:  # a learner's directory is flat
        seen = {}
        for path in layout.sources(layer, (".c",)):
            if seen.setdefault(os.path.basename(path), path) != path:
                error(path, 1, f"has the name of {seen[os.path.basename(path)]}")


# ---- banned calls and words ----------------------------------------------------------------------

UNSAFE = {
    "strcpy": "use memcpy or snprintf", "strcat": "use struct buf", "sprintf": "use snprintf",
    "vsprintf": "use vsnprintf", "gets": "use fgets", "atoi": "use strtol and check it",
    "atol": "use strtol and check it",
}
OURS_ONLY = {
    "strtok": "it has hidden state",
    **{name: "the clock belongs to env" for name in
       ("time", "gettimeofday", "clock_gettime", "clock", "usleep", "nanosleep", "sleep")},
    **{name: "randomness belongs to env" for name in
       ("rand", "srand", "random", "srandom", "rand_r", "drand48", "getrandom", "arc4random")},
    **{name: "the disk belongs to env" for name in ("fsync", "fdatasync", "sync_file_range", "msync")},
    **{name: "the network belongs to env" for name in
       ("socket", "bind", "listen", "accept", "connect", "getaddrinfo", "select", "poll", "epoll_wait")},
    **{name: "threads and locks belong to env" for name in
       ("pthread_create", "pthread_mutex_lock", "pthread_cond_wait", "thrd_create", "mtx_lock")},
    **{name: "memory comes from mem.h, which aborts when there is none" for name in
       ("malloc", "calloc", "realloc", "strdup", "strndup", "asprintf")},
}
# What may call them: the real machine, and for memory the one place.
EXEMPT = {"malloc": ("lib/base/mem.c",), "calloc": ("lib/base/mem.c",), "realloc": ("lib/base/mem.c",)}
# libcairn runs in other people's processes, without an env.
EXEMPT.update(dict.fromkeys(("clock_gettime", "connect", "getaddrinfo", "poll", "socket"), ("final/client/client_socket.c",)))
# Certificates carry real dates, and are written by a tool that needs file modes, which env lacks.
EXEMPT.update(time=("final/client/client_socket.c", "final/cli/commands/cli_cert.c",
                    "final/cli/local/cli_local_certs.c"),
              fsync=("chapters/17-operations/src/security/certificate.c",))
# The grader limits the CPU time of a replay and of a storm, which is no part of the simulation.
EXEMPT["clock"] = ("exercises/project/grader/recorder.c", "exercises/project/grader/checks/storm.c")
# The grader stands in for the allocators that a learner's node calls.
for allocator in ("malloc", "calloc", "realloc", "strdup", "strndup"):
    EXEMPT[allocator] = (*EXEMPT.get(allocator, ()), "exercises/project/grader/heap.c")
# The line editor polls its terminal, which env does not manage, and does so on a thread while a command runs.
EXEMPT["poll"] += ("chapters/00-start/src/editor/terminal.c", "chapters/00-start/src/editor/terminal_watcher.c")
# An import polls the pipes of the programs that it runs.
EXEMPT["poll"] += ("final/cli/migrate/import_tools.c",)
EXEMPT["pthread_create"] = ("chapters/00-start/src/editor/terminal_watcher.c",)
# A feed syncs its standard output, and env cannot take over an inherited descriptor.
EXEMPT["fsync"] += ("final/cli/commands/cli_feed.c",)


# A lesson teaches protobuf-c's own functions in plain_counter.c, whose messages have no repeated fields.
UNPACK_WITHOUT_BUDGET = ("lib/base/message.c", "final/live/browser/protobuf_c.c", "chapters/03-rpc/demo/plain_counter.c")
SEARCH_IN_MESSAGE = re.compile(
    r"\b(str(n?(case)?cmp|(case)?str|r?chr)|mem(mem|cmp)|sscanf)\s*\([^;]*(->|\.)(message|detail|hint)\b")
READ_MESSAGES_OF_RELEASES = ("chapters/03-rpc/src/redirect.c", "chapters/11-transactions/src/leader/leader_budget.c")


def check_banned():
    call = re.compile(r"(?<![\w.>])(" + "|".join({**UNSAFE, **OURS_ONLY}) + r")\s*\(")
    libuv = re.compile(r"\buv_\w+")
    unpack = re.compile(r"\b(protobuf_c_message_unpack|\w+__unpack)\s*\(")
    for path in LOOKED_AT:
        ours = not path.startswith("tests/") and not path.startswith("lib/env/env_uv")
        for number, line in enumerate(code_only(read(path)).splitlines(), 1):
            for match in call.finditer(line):
                name = match.group(1)
                if name in UNSAFE:
                    error(path, number, f"{name}: {UNSAFE[name]}")
                elif ours and path not in EXEMPT.get(name, ()):
                    error(path, number, f"{name}: {OURS_ONLY[name]}")
            if ours and libuv.search(line):
                error(path, number, f"{libuv.search(line).group()}: libuv belongs to lib/env/env_uv*")
            if ours and unpack.search(line) and path not in UNPACK_WITHOUT_BUDGET:
                error(path, number, f"{unpack.search(line).group(1)}: message_unpack does it within a budget")
            if "rpc_server_register(" in line and re.match(r"chapters/(09|1)|final/", path):
                error(path, number, "rpc_server_register: from 09-sharding on, a service is a table (rpc_service.h)")
            if ours and SEARCH_IN_MESSAGE.search(line) and path not in READ_MESSAGES_OF_RELEASES:
                error(path, number, "a message is for people: give the error a cause (lib/base/status.h)")


def check_words():
    """What is missing answers with a clear error; it is not announced in a comment."""
    words = re.compile(r"\b(TODO|FIXME|XXX|HACK|for now(?!\()|placeholder|not (?:yet )?implemented|stub)\b", re.I)
    for path in LOOKED_AT:
        for number, line in enumerate(comments_only(read(path)).splitlines(), 1):
            match = words.search(line)
            if match and not path.startswith("tests/support/harness/"):  # where an exercise's TODO() is defined
                error(path, number, f'a comment says "{match.group()}"')
    for path in LOOKED_AT:
        if path.endswith(".c") and not read(path).startswith("/*"):
            error(path, 1, "opens without the comment that says what lives here")


# ---- chapters by their numbers -------------------------------------------------------------------

NUMBERED = re.compile(r"\b[Cc]hapters?\s+(\d\d(?:(?:,|,?\s+and|,?\s+or|\s+to)\s+\d\d)*)\b(?!\.\d)")
FOLDER = re.compile(r"(?<![\w./-])(?:(?:\.\./)*(?:chapters|build|tests|exercises|diagrams)/)?(\d\d-(?!(?:bit|hour)\b)[a-z]+)(?![\w-])")
TABLE_ROW = re.compile(r"(?m)^\| (\d\d) \| `([a-z]+)` \|")
LINK = re.compile(r"\[((?:[^\[\]]|\[[^\]]*\])*)\]\(([^)\s]+)\)")
OTHERS_READ = (".md", ".c", ".h", ".proto", ".dot", ".py", ".sh", "/run", "/jobs", "Makefile", ".mk")


def blank(match):
    return re.sub(r"[^\n]", " ", match.group())


def texts():
    """All that somebody reads; the trees that tests make up, and learners' files, are their own."""
    for folder, folders, files in os.walk("."):
        folders[:] = [name for name in folders if not name.startswith(".") and not re.fullmatch(
            r"\./(build|data|tests/support/build|exercises/[^/]+/(src|hunt|saved))", f"{folder}/{name}")]
        yield from (path for path in (os.path.relpath(f"{folder}/{name}") for name in files)
                    if f"/{path}".endswith(OTHERS_READ) and (not ONLY or path in ONLY))


def misnamed_chapters(path, text):
    """(where, what is wrong) for each chapter that is called by a number that is not its own, or may become so."""
    own = re.match(r"(?:chapters|tests|exercises|diagrams)/(\d\d)-", path)
    page = path.endswith(".md")
    # Without fences; and a sentence in a comment goes on behind the next line's star.
    text = re.sub(r"(?ms)^ *```.*?^ *```|<!--.*?-->" if page else r"(?m)^[ \t]*(?:\*|//|#)", blank, text)
    for link in LINK.finditer(text) if page else ():
        target = os.path.normpath(os.path.join(os.path.dirname(path), link[2]))
        for number in re.findall(r"\d+", " ".join(NUMBERED.findall(link[1]))):
            if not target.startswith(f"chapters/{number}-"):
                yield link, f"the link says chapter {number} and leads to {target}"
    text = LINK.sub(blank, text) if page else text
    for match in NUMBERED.finditer(text):
        if set(re.findall(r"\d+", match[1])) != {own and own[1]}:
            yield match, f'"{" ".join(match[0].split())}": ' + \
                ("make it a link to the chapter" if page else "say what it lays, or the name of its folder")
    for match in [*FOLDER.finditer(text), *TABLE_ROW.finditer(text)]:
        if "-".join(match.groups()) not in CHAPTERS:
            yield match, f"there is no chapter {'-'.join(match.groups())}"


def check_chapters():
    """A chapter that gets another number must not leave sentences that name it by the old one. So its number stands
    in its own folders only, and in pages as the text of a link to it. Sources call another chapter by what it lays, or
    by its folder, as in 05-persistence. Of a book it is "ch. 14", or the chapter's title."""
    for path in sorted(texts()):
        text = read(path)
        is_generated = text.startswith("// Drawn by")  # tests/course/diagrams/run keeps it up to date
        for match, complaint in [] if is_generated else misnamed_chapters(path, text):
            error(path, text.count("\n", 0, match.start()) + 1, complaint)


def check_route():
    for problem in route_check.problems():
        error(*problem)


# ---- headings ------------------------------------------------------------------------------------

def check_headings():
    """A heading that occurs twice under the same parent is usually a section that a merge has duplicated."""
    for path in sorted(path for path in texts() if path.endswith(".md")):
        text = re.sub(r"(?ms)^ *```.*?^ *```|<!--.*?-->", blank, read(path))
        seen, trail = {}, ()
        for number, line in enumerate(text.splitlines(), 1):
            if match := re.fullmatch(r"(#{1,6}) +(.*?) *", line):
                trail = (*(parent for parent in trail if len(parent[0]) < len(match[1])), match.groups())
                if seen.setdefault(trail, number) != number:
                    error(path, number, f'"{match[2]}" repeats the heading of line {seen[trail]}')


# ---- headers -------------------------------------------------------------------------------------

def check_headers():
    """A header is complete: it compiles alone under the include path of its layer."""
    compiler = shlex.split(os.environ.get("CC", "cc"))
    flags = shlex.split(os.environ.get("CPPFLAGS", ""))

    def compile_alone(path):
        quote = [word for d in visible_dirs(path) for word in ("-iquote", d, "-iquote", generated_dir(d))]
        command = [*compiler, "-std=c23", "-D_GNU_SOURCE", "-Wall", "-Wextra", "-Wshadow", "-Wconversion",
                   "-Werror", "-fsyntax-only", *quote, *flags, "-x", "c", "-"]
        text = f'#include "{os.path.basename(path)}"\n#include "{os.path.basename(path)}"\n'
        return subprocess.run(command, input=text, text=True, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT)

    headers = [path for path in sample.changed(LOOKED_AT, sys.argv) if path.endswith(".h")]
    for path, result in zip(headers, in_parallel(compile_alone, headers)):
        if result.returncode != 0:
            error(path, 1, "does not compile alone, or not twice:\n" + result.stdout.rstrip())


# ---- sizes ---------------------------------------------------------------------------------------

def check_sizes():
    for path in LOOKED_AT:
        lines = code_only(read(path)).splitlines()
        limit = LONG_FILES.get(os.path.basename(path), FILE_LINES_MAX)
        if len(lines) > limit and not path.endswith("_cases.h"):  # those are tables of expected answers
            error(path, 1, f"{len(lines)} lines; a file is one concept, at most {limit}")
        if limit > max(len(lines), FILE_LINES_MAX):
            error(path, 1, f"it has shrunk to {len(lines)} lines; lower or remove its entry in LONG_FILES")
        start = None
        for number, line in enumerate(lines, 1):
            if re.match(r"[A-Za-z_].*\)\s*\{$", line) or (re.match(r"\s+.*\)\s*\{$", line) and start is None
                                                          and number > 1 and lines[number - 2][:1].isalpha()):
                start = start or number
            elif line.startswith("}"):
                if start and number - start + 1 > FUNCTION_LINES_MAX:
                    error(path, start, f"a function of {number - start + 1} lines; at most {FUNCTION_LINES_MAX} fit a screen")
                start = None


# ---- external tools ------------------------------------------------------------------------------

def check_format():
    def difference(path):
        text = read(path)
        result = subprocess.run([linters.CLANG_FORMAT, f"--assume-filename={path}"], input=text, text=True,
                                stdout=subprocess.PIPE, check=True)
        return list(difflib.unified_diff(text.splitlines(), result.stdout.splitlines(), path,
                                         "as clang-format has it", lineterm="", n=1))

    for path in LOOKED_AT:
        for number, line in enumerate(read(path).splitlines(), 1):
            if len(line) > COLUMNS_MAX:
                error(path, number, f"{len(line)} columns; at most {COLUMNS_MAX}")
    files = sorted(set(LOOKED_AT) & set(linters.new_files()))
    warnings = subprocess.run([linters.CLANG_FORMAT, "--dry-run", "--ferror-limit=1", *files], text=True, check=True,
                              stdin=subprocess.DEVNULL, stderr=subprocess.PIPE).stderr
    unformatted = sorted(set(re.findall(r"(?m)^(\S+?):\d+:\d+: warning", warnings)))
    for path, lines in zip(unformatted, in_parallel(difference, unformatted)):
        if lines:
            changed = sum(1 for line in lines if line.startswith("-")) - 1
            shown = "\n".join("    " + line for line in lines[:12]) + ("\n    ..." if len(lines) > 12 else "")
            error(path, 1, f"{changed} lines are not as clang-format has them (make format):\n{shown}")


def run_linter(linter, applies, each=in_parallel):
    files = [path for path in sample.changed(linters.new_files(), sys.argv) if (not ONLY or path in ONLY) and applies(path)]
    for path, findings in zip(files, each(linter, files)):
        if findings:
            error(path, 1, findings)


def check_tidy():
    # What only emscripten compiles is not for this machine's clang.
    left_out = {path for path in SOURCES if "<emscripten/" in read(path)}
    quic = {path for path in LOOKED_AT if '#include "quic_internal.h"' in read(path)}
    if quic and subprocess.run([os.environ.get("MAKE", "make"), "-s", "build/openssl/found"], check=False).returncode != 0:
        print("skipped: tidy on the QUIC transport (no headers of OpenSSL 3.5)")
        left_out |= quic
    run_linter(linters.clang_tidy, lambda path: path in SOURCES and path not in left_out)


def check_flake8():
    files = [path for path in linters.new_files() if (not ONLY or path in ONLY) and linters.is_python(path)]
    errors.extend(linters.flake8(files).splitlines()[1:] if files else [])


def check_mypy():
    """Tests need no annotations. The runs share a cache, so they are sequential."""
    run_linter(linters.mypy, lambda path: linters.is_python(path) and not path.startswith("tests/"), each=map)


CHECKS = {
    "shape": check_shape, "names": check_names, "layers": check_layers, "folders": check_folders, "plugins": check_plugins,
    "references": check_references, "jobs": check_jobs, "banned": check_banned,
    "words": check_words, "chapters": check_chapters, "route": check_route,
    "headings": check_headings, "headers": check_headers, "sizes": check_sizes,
    "format": check_format, "tidy": check_tidy, "flake8": check_flake8, "mypy": check_mypy,
}


def main():
    names = [word for word in sys.argv[1:] if not word.startswith("SINCE=")] or list(CHECKS)
    unknown = [name for name in names if name not in CHECKS]
    if unknown:
        sys.exit(f"lint: no check named {unknown[0]}; there are: {' '.join(CHECKS)}")
    for name in names:
        if name == "tidy" and os.environ.get("LINT_TIDY") == "0":
            print("skipped: tidy (LINT_TIDY=0)")
            continue
        before = len(errors)
        CHECKS[name]()
        print(f"{name:<8} {'ok' if len(errors) == before else f'{len(errors) - before} errors'}", flush=True)
        for text in errors[before:]:
            print("  " + text.replace("\n", "\n  "))
    print(f"{len(LOOKED_AT)} files, {len(errors)} errors")
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())
