"""Finds functions by name in C source, and replaces them. Text in, text out."""
import functools
import re

NOISE = re.compile(r'//[^\n]*|/\*.*?\*/|"(?:\\.|[^"\\\n])*"|\'(?:\\.|[^\'\\\n])*\''
                   r"|\b\d\w*(?:'\w+)+"  # a number with digit separators, whose quotes begin no literal
                   r"|^[ \t]*#(?:\\\n|[^\n])*", re.S | re.M)


class NotFound(Exception):
    pass


class Function:
    """Where a definition begins and ends, and its body, braces included."""

    def __init__(self, text, start, body, end):
        self.start, self.body, self.end = start, body, end
        self.signature = text[start:body]
        self.text = text[start:end]

    @property
    def is_static(self):
        return re.match(r"(\[\[.*?\]\]\s*)*static", self.signature) is not None

    @property
    def is_stub(self):
        """Its body is a TODO and nothing else."""
        return re.fullmatch(r"\{\s*TODO\s*\(\s*,\s*\);\s*\}", blank_noise(self.text)[len(self.signature):]) is not None

    def lines_inside(self, text):
        """Lines of code between the braces: what a learner has to write."""
        inside = blank_noise(text)[self.body + 1:self.end - 1]
        return sum(1 for line in inside.splitlines() if line.strip())


@functools.lru_cache(maxsize=256)
def blank_noise(text):
    """Comments, literals and directives blanked out; offsets and lines stay."""
    return NOISE.sub(lambda match: re.sub(r"[^\n]", " ", match.group()), text)


def without_comments(text):
    return NOISE.sub(lambda match: " " if match[0].startswith("/") else match[0], text)


def matching(code, at, opening, closing):
    depth = 0
    for match in re.compile(f"[{re.escape(opening + closing)}]").finditer(code, at):
        depth += 1 if match.group() == opening else -1
        if depth == 0:
            return match.start()
    raise NotFound(f"no {closing} for the {opening} in line {code.count(chr(10), 0, at) + 1}")


@functools.lru_cache(maxsize=256)
def functions(text):
    """All definitions of a file, by name, in their order."""
    code = blank_noise(text)
    found, declaration, at = {}, 0, 0
    while at < len(code):
        if code[at] == ";":
            declaration = at + 1
        elif code[at] == "{":
            end = matching(code, at, "{", "}") + 1
            name = defined_name(code[declaration:at])
            if name:
                start = declaration + len(code[declaration:at]) - len(code[declaration:at].lstrip())
                found[name] = Function(text, start, at, end)
                declaration = end
            elif "=" not in code[declaration:at] and not re.match(r"\s*(typedef|.*\b(struct|enum|union)\b)",
                                                                  code[declaration:at], re.S):
                declaration = end
            at = end
            continue
        at += 1
    return found


def defined_name(head):
    """The name in `static int name(int a) `; None if the brace opens something else."""
    head = head.rstrip()
    if not head.endswith(")") or "=" in head:
        return None
    depth = 0
    for i in range(len(head) - 1, -1, -1):
        depth += (head[i] == ")") - (head[i] == "(")
        if depth == 0:
            match = re.search(r"([A-Za-z_]\w*)\s*$", head[:i])
            return match.group(1) if match else None
    return None


def find(text, name, where):
    function = functions(text).get(name)
    if function is None:
        raise NotFound(f"{where}: no function {name} is defined here")
    return function


def empty(text, name, step, task, where):
    function = find(text, name, where)
    quoted = task.replace("\\", "\\\\").replace('"', '\\"')
    body = f'{{\n    TODO("{step}", "{quoted}");\n}}'
    return text[:function.body] + body + text[function.end:]


def check_replaceable(text, name, where):
    """Raises NotFound if a splice might take more than this function, or leave another definition of it in force."""
    function = find(text, name, where)
    head = re.split(rf"\b{name}\s*\(", blank_noise(text)[function.start:function.body])[0]
    depth = 0
    for directive in re.findall(r"^[ \t]*#[ \t]*(if|el|endif)", function.text, re.M):
        if depth == 0 and directive != "if":
            depth = -1
            break
        depth += (directive == "if") - (directive == "endif")
    if not re.fullmatch(r"(__attribute__\s*\(\(.*?\)\)|\[\[.*?\]\]|[\w \t*]|\n(?!\s*\n))*", head, re.A):
        problem = f"it is not clear where {name} begins; is a semicolon missing?"
    elif depth != 0:
        problem = f"a conditional begins or ends outside {name}."
    elif name in functions(text[:function.start]):
        problem = f"{name} is defined twice."
    else:
        return
    raise NotFound(f"{where}:{text.count(chr(10), 0, function.start) + 1}: {problem} The file was not changed.")


def splice(text, name, replacement, where):
    """The text with one function's whole definition replaced."""
    function = find(text, name, where)
    return text[:function.start] + replacement + text[function.end:]
