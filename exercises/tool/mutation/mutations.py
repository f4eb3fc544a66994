"""Lists the mechanical mutations of a C function, and writes source that contains them. Text in, text out."""
import hashlib
import re
from typing import Iterator, NamedTuple

from common import cfile

SWAPS = {"<": "<=", "<=": "<", ">": ">=", ">=": ">", "==": "!=", "!=": "==", "&&": "||", "||": "&&", "+": "-"}
# The sources are formatted, so a binary operator has white space on both sides.
OPERATOR = re.compile(r"(?<=\s)(" + "|".join(map(re.escape, SWAPS)) + r")(?=\s)")
# No contract requires assertions, log lines or casts to void.
DIAGNOSTIC = re.compile(r"\b(assert|log_(debug|info|warn|error))\([^;]*;|\(void\)\w+[,;][^\n]*")
CONDITION = re.compile(r"(if|for|while|switch)\s*\(")
PUNCTUATION = re.compile(r"[\s{};]+|(else|do)\b|(case\b[^:]*|\w+):")
DECLARATION = re.compile(r"(?!(return|goto)\b)\w+(\s+\**\w|\s+\(\*)")
VARIABLE = r"(?<![\w.>-])\**\w(\w|\.|->|\[[^][]*\])*"
ARGUMENTS = r"\(([^()]|\([^()]*\))*\)"
# Checks for NULL, zero or emptiness, by the value that they have when something is there.
GUARDS = {"0": re.compile(rf"{VARIABLE}({ARGUMENTS})? == NULL|{VARIABLE} == 0\b|\w+_empty{ARGUMENTS}"),
          "1": re.compile(rf"{VARIABLE}({ARGUMENTS})? != NULL|{VARIABLE} (>|!=) 0\b")}
BARE_CONDITION = re.compile(r"(?:(?:if|while) \(|(?:&&|\|\|)\s+|!)(\w+)(?=[);]| &&| \|\|| \?)")
SELECTOR = "CAIRN_MUTANT"
PRELUDE = f"""#include <stdlib.h>
#include <string.h>
static const char *mutant_name;
__attribute__((constructor)) static void mutant_select(void) {{ mutant_name = getenv("{SELECTOR}"); }}
#define MUTANT_IS(name) (mutant_name[0] == name[0] && strcmp(mutant_name, name) == 0)
"""


class Mutation(NamedTuple):
    """Replaces text[start:end] of a file. `number` counts the mutations of the function, from 1."""
    file: str
    function: str
    number: int
    start: int
    end: int
    replacement: str

    @property
    def name(self) -> str:
        return f"{self.file}:{self.function}:{self.number}"

    @property
    def selectors(self) -> set[str]:
        """The words with which NAME= selects it."""
        kind = ["guards"] if self.replacement in GUARDS else []
        return {self.name, self.function, *kind}

    def describe(self, text: str) -> str:
        """The affected lines, with the change in brackets."""
        old = text[self.start:self.end]
        change = f"[drop {old}]" if self.replacement == ";" else f"[{old} becomes {self.replacement}]"
        before, after = text[:self.start].split("\n"), text[self.end:].split("\n")
        return f"line {len(before)}: " + " ".join((before[-1] + change + after[0]).split())


def statements(code: str, start: int, end: int) -> Iterator[tuple[int, int]]:
    """The spans of the simple statements and declarations in code[start:end]."""
    while start < end:
        if condition := CONDITION.match(code, start):
            start = cfile.matching(code, condition.end() - 1, "(", ")") + 1
        elif punctuation := PUNCTUATION.match(code, start):
            start = punctuation.end()
        else:
            stop = code.index(";", start) + 1
            yield start, stop
            start = stop


def guards_in(code: str, function: cfile.Function) -> list[tuple[int, int, str]]:
    """The edits that remove a check for NULL, zero or emptiness. `if (!node)` is one if `node` is a local pointer."""
    body = (code, function.body, function.end)
    pointers = re.findall(r"\w \*+(\w+)", function.text)
    edits = [(*match.span(), value) for value, pattern in GUARDS.items() for match in pattern.finditer(*body)]
    edits += [(*match.span(1), "1") for match in BARE_CONDITION.finditer(*body) if match[1] in pointers]
    return sorted(edits)


def of_function(text: str, file: str, name: str) -> list[Mutation]:
    """All mutations of a function, in source order, with the removed guards last. Some may not compile."""
    function = cfile.find(text, name, file)
    code = DIAGNOSTIC.sub(lambda match: " " * len(match[0]), cfile.blank_noise(text))
    edits = [(*match.span(), SWAPS[match[0]]) for match in OPERATOR.finditer(code, function.body, function.end)]
    for start, end in statements(code, function.body, function.end):
        final_return = re.match(r"return\b", code[start:end]) and code[end:function.end].strip() == "}"
        if not final_return and not DECLARATION.match(code, start):
            edits.append((start, end, ";"))
    guards = guards_in(code, function)
    return [Mutation(file, name, number, *edit) for number, edit in enumerate(sorted(edits) + guards, 1)]


def shuffled(mutations: list[Mutation], seed: str) -> list[Mutation]:
    """Orders by a hash of seed and name, so an edit to one function does not reorder the others."""
    return sorted(mutations, key=lambda mutation: hashlib.sha256(f"{seed} {mutation.name}".encode()).digest())


def with_local_labels(body: str) -> str:
    labels = re.findall(r"^(\w+):", cfile.blank_noise(body), re.M)
    return "{" + "".join(f"__label__ {label};" for label in labels) + body[1:]


def combined(text: str, mutations: list[Mutation]) -> str:
    """The file with a copy of the function's body for each mutation. $CAIRN_MUTANT, which must be set, names the
    one that runs; any other value runs the original. These are mutant schemata (Untch, Offutt and Harrold, 1993)."""
    result = text
    for name, function in reversed(cfile.functions(text).items()):
        branches = ""
        for mutation in mutations:
            if mutation.function == name:
                body = text[function.body:mutation.start] + mutation.replacement + text[mutation.end:function.end]
                branches += f'if (MUTANT_IS("{mutation.name}")) {with_local_labels(body)} else '
        if branches:
            original = text[function.body:function.end]
            result = result[:function.body] + "{" + branches + original + "}" + result[function.end:]
    return PRELUDE + result
