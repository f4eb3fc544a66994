"""The examination paper, exercises/exam/README.md: what it asks for, and the files that a candidate gets.

The page is the only list. `## Part N: title` begins a part, which names its `Headers:` and `Tests:`; `### file.c` begins a
file of some chapter; an item "- `name`, `name`: contract" asks for functions of that file. They are emptied. A static
function that only they need goes altogether, unless the text under the file's title names it, which makes it a given one.
A paragraph "If you began with release ..." lists a part's files in earlier releases.
"""
import os
import re
import textwrap

from common import cfile, layout
from common.chapter import Trouble, read

PAGE = "exercises/exam/README.md"
LINES_MAX = 400  # of the reference, in a part
QUESTION = re.compile(r"^- ((?:`\w+`,?\s*)+): (.*?)(?=^- |^$|\Z)", re.M | re.S)
WORD = re.compile(r"[A-Za-z_]\w*")
ASSIGNED = re.compile(r"->(?:\w+\.)*(\w+)(?:\[[^]]*\])? ?(?:[-+|]?=(?!=)|\+\+|--)")


def quoted(text):
    return re.findall(r"`([^`]+)`", text)


def path_of(name):
    found = layout.find(name)
    if len(found) != 1:
        raise Trouble(f"{PAGE}: {len(found)} chapters have a file {name}")
    return found[0]


class File:
    def __init__(self, part, name, text):
        self.part, self.name, self.text, self.path = part, name, text, path_of(name)
        self.chapter = self.path.split("/")[1]
        self.contracts = {function: " ".join(contract.split())
                          for functions, contract in QUESTION.findall(text) for function in quoted(functions)}

    def taken(self, source):
        """What a candidate has to write, by name: the questions, and the helpers that nothing else needs."""
        functions, code = cfile.functions(source), cfile.blank_noise(source)
        taken = {name: cfile.find(source, name, self.path) for name in self.contracts}
        helpers = {name: function for name, function in functions.items()
                   if function.signature.startswith("static ") and name not in quoted(self.text) and name not in taken}
        while True:
            left = code
            for name, function in {**taken, **helpers}.items():
                left = left[:function.body] + " " * (function.end - function.body) + left[function.end:]
            # Every mention that is not a definition or a declaration, nor a field of that name.
            left = re.sub(r"^static [^;={]*?\b\w+\(", "", left, flags=re.M)
            needed = set(re.findall(r"(?<![.>\w])\w+", left)) & set(helpers)
            if not needed:
                return {**taken, **helpers}
            helpers = {name: function for name, function in helpers.items() if name not in needed}

    def lines(self, source=None):
        """Of code, helpers included. Of a candidate's file: all that is not in the one that was laid."""
        def count(text):
            return sum(1 for line in cfile.blank_noise(text).splitlines() if line.strip())
        reference = read(self.path)
        return count(source or reference) - count(self.skeleton()) + len(self.contracts)

    def skeleton(self, source=None):
        text = source or read(self.path)
        for name, function in sorted(self.taken(text).items(), key=lambda item: -item[1].start):
            if name in self.contracts:
                comment = textwrap.fill(self.contracts[name], 97, initial_indent="    /* ", subsequent_indent="     * ") + " */"
                text = f'{text[:function.body]}{{\n{comment}\n    TODO("{self.part}", "see its contract");\n}}{text[function.end:]}'
                continue
            before = text[:function.start]
            comment = before.rfind("\n/*") + 1 if before.endswith("*/\n") else len(before)
            text = before[:comment] + text[function.end:].lstrip("\n")
        for name in set(self.taken(source or read(self.path))) - set(self.contracts):
            text = re.sub(rf"^static [^;={{]*\b{name}\([^;{{]*;\n+", "", text, flags=re.M)
        return text

    def unwritten(self, source):
        code = cfile.blank_noise(source)
        try:
            return [name for name, function in cfile.functions(source).items() if "TODO(" in code[function.body:function.end]]
        except cfile.NotFound:  # a brace is not closed: the compiler says where
            return []


class Part:
    def __init__(self, number, title, text):
        self.number, self.title = number, title
        self.preface, *pieces = re.split(r"^### (\S+)\n", text, flags=re.M)
        self.files = [File(number, name, text) for name, text in zip(pieces[::2], pieces[1::2])]
        listed = re.search(r"^Headers:(.*?)^Tests:(.*?)^$", self.preface, re.M | re.S)
        self.headers, self.suites = quoted(listed[1]), quoted(listed[2])

    def keep_released_files(self, folder):
        """A candidate who has a file that only earlier releases asked for is examined on those releases' files."""
        paragraph = re.search(r"^If you began with release .*?^$", self.preface, re.M | re.S)
        released, today = quoted(paragraph[0]) if paragraph else [], {file.name: file for file in self.files}
        if any(os.path.exists(f"{folder}/{name}") for name in released if name not in today):
            self.files = [today.get(name) or File(self.number, name, "") for name in released]
        return self

    def lines(self):
        return sum(file.lines() for file in self.files)

    def gaps(self):
        """Where the contracts cannot be enough. The reference may use only what a candidate is told of, and each field
        that it sets has to be named: other code relies on it, and no signature shows that."""
        readable = [*layout.sources("lib", (".h",)), *(path_of(name) for name in self.headers)]
        declared = {word for path in readable for word in WORD.findall(cfile.blank_noise(read(path)) + " ".join(re.findall(r"#define (\w+)", read(path))))}
        ours = {word for path in layout.sources("chapters", (".h",)) for word in re.findall(r"(\w+)\(", cfile.blank_noise(read(path)))}
        for file in self.files:
            source = read(file.path)
            taken, code = file.taken(source), cfile.blank_noise(source)
            named = set(WORD.findall(" ".join(quoted(self.preface + file.text))))
            bodies = " ".join(code[function.body:function.end] for function in taken.values())
            own = set(cfile.functions(source))
            for name in sorted(set(re.findall(r"(?<![.>\w])(\w+)\(", bodies)) & (ours | own) - set(taken) - named):
                if name not in declared and not re.fullmatch(r"sizeof|assert|void|bool|if|for|while|return|switch", name):
                    yield f"{file.name} calls {name}, which is neither named nor in a header of part {self.number}"
            visible = declared | named | set(WORD.findall(cfile.blank_noise(file.skeleton()))) | {"base"}
            for name in sorted(set(re.findall(r"(?:->|\.)(?:n_)?([a-z_]\w*)", bodies)) - visible):
                yield f"{file.name} uses the field {name}, which is in no header of part {self.number}"
            # A struct that only the taken functions use is the candidate's to fill as they like.
            kept = " ".join(code[function.body:function.end] for name, function in cfile.functions(source).items() if name not in taken)
            private = set(WORD.findall(" ".join(re.findall(r"^struct \w+ \{(.*?)^\};", code, re.M | re.S)))) - set(WORD.findall(kept))
            for name in sorted(set(ASSIGNED.findall(bodies)) - named - private):
                yield f"{file.name} sets the field {name}, which its contracts do not name"


def parts():
    found = re.findall(r"^## Part (\d): ([^\n]*)\n(.*?)(?=^## |\Z)", read(PAGE), re.M | re.S)
    return [Part(int(number), title, text) for number, title, text in found]


def complaints():
    """What is wrong with the paper, now that the reference is as it is."""
    for part in parts():
        if part.lines() > LINES_MAX:
            yield f"part {part.number} asks for {part.lines()} lines, at most {LINES_MAX}"
        yield from (f"there is no tests/{suite}.c" for suite in part.suites if not os.path.exists(f"tests/{suite}.c"))
        yield from part.gaps()
        known = set(WORD.findall(" ".join(read(path) for path in [*layout.sources("lib", (".h",)), *layout.sources("chapters", (".h", ".proto"))])))
        for file in part.files:
            for name in sorted(set(WORD.findall(" ".join(quoted(file.text)))) - known - set(WORD.findall(read(file.path)))):
                yield f"the contracts of {file.name} name {name}, which is neither there nor in a header"
