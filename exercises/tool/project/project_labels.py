"""Names the events of a run in the learner's own words, and describes them as text."""
from __future__ import annotations

import collections
import functools
import re
from pathlib import Path
from typing import Iterable, Iterator

from project.project_build import files_in
from project.project_events import CLIENT_IDS, Event
from project.project_record import Frame, Frames

PROTOCOL_WORDS = "ONCE GET PUT DEL ADD OK VALUE NONE BEGIN COMMIT CREATE INSERT UPDATE SELECT"
COMMENT = re.compile(r"/\*.*?\*/|//[^\n]*", re.S)
STRING_LITERAL = re.compile(r'"((?:[^"\\\n]|\\.)*)"')
DEFINITION = re.compile(r"^(\w[^(\n;]*?)\b(\w+)\(([^;{}]*)\)\s*\{", re.M)  # result type, name, parameters
CARRIED_TYPE = re.compile(r"buf\b|slice|message|msg|packet|frame|enum |char \*|uint8_t \*|const void \*")
NOT_A_DECISION = re.compile(r"[{}]*|break;|default:|case .*:|"
                            r"(static |enum |void |bool |const |struct |u?int\w* |unsigned |size_t )[\w *]*\(.*[,{}]")
PLAIN_STATEMENT = re.compile(r"(?!.*\b(if|else|for|while|do|case|return|goto|break|continue|TRY)\b).*;")
UTILITY_CALLS_MIN = 5
POSTGRES_TYPES = {"R": "Authentication", "S": "ParameterStatus", "K": "BackendKeyData", "T": "RowDescription",
                  "D": "DataRow", "C": "CommandComplete", "I": "EmptyQueryResponse", "E": "ErrorResponse",
                  "N": "NoticeResponse", "Z": "ReadyForQuery"}
TEXT_MAX, STATEMENT_LINES_MAX = 60, 3


def message_constants(code: str) -> set[str]:
    """The constants that may be types of messages: all but sizes and times."""
    definitions = re.findall(r"\benum\b[^{;()]*\{(.*?)\}", code, re.S) + re.findall(r"#define \w+", code)
    names = re.findall(r"\b[A-Z][A-Z0-9_]{2,}\b", " ".join(definitions))
    return {name for name in names if not re.search(r"MAX|MIN|BYTES|SIZE|LEN|COUNT|_[NMU]?S$", name)}


def vocabulary_of(code: str) -> re.Pattern[str]:
    """Matches text that begins with an upper-case word of the protocol or of a string literal."""
    literals = " ".join([PROTOCOL_WORDS, *STRING_LITERAL.findall(code)])
    words = sorted(set(re.findall("[A-Z]{2,}", literals)))
    return re.compile(f"(?:{'|'.join(words)})(?![A-Za-z])[ -~]*")


class Sources:
    def __init__(self, folder: Path) -> None:
        texts = {str(path): path.read_text(errors="replace") for path in files_in(folder, "*.[ch]")}
        self.lines = {path: text.split("\n") for path, text in texts.items()}
        code = COMMENT.sub("", "\n".join(texts.values()))
        bodies = "\n".join(re.findall(r"^[ \t].*", code, re.M))
        self.calls = collections.Counter(re.findall(r"\b(\w+)\(", bodies))
        self.carried: dict[str, list[str]] = {}  # by function: the parameters that may hold a message
        self.inline: set[str] = set()
        self.helpers: set[str] = set()  # accessors and encoders, which decide nothing
        for result, name, parameters in DEFINITION.findall(code):
            carriers = filter(CARRIED_TYPE.search, parameters.split(","))
            self.carried[name] = [re.findall(r"\w+", each)[-1] for each in carriers]
            if "inline" in result:
                self.inline.add(name)
            returns_data = not re.search(r"\b(void|bool|status) $", result)
            if self.calls[name] > 1 and (returns_data or "struct buf *" in parameters):
                self.helpers.add(name)
        self.constants, self.vocabulary = message_constants(code), vocabulary_of(code)
        self.transport: set[str] = set()  # the functions that only carry messages
        self.statement = functools.lru_cache(maxsize=None)(self.read_statement)
        self.lines_of_block = functools.lru_cache(maxsize=None)(self.read_block)
        self.constant_at = functools.lru_cache(maxsize=None)(self.find_constant)

    def read_statement(self, frame: Frame) -> str:
        text = ""
        for line in self.lines[frame.path][frame.line - 1:frame.line - 1 + STATEMENT_LINES_MAX]:
            text = f"{text} {line.strip()}".strip()
            code = re.sub(r"'[()]'", "", STRING_LITERAL.sub("", text))
            if code.count("(") <= code.count(")") and not text.endswith(("=", "&&", "||")):
                break
        return text

    def constants_in(self, text: str) -> list[str]:
        return [word for word in re.findall(r"\w+", text) if word in self.constants]

    def find_constant(self, frame: Frame) -> str:
        """`send(peer, message);` names no type, so the statements that built `message` are searched too."""
        statement = self.statement(frame)
        if named := self.constants_in(statement):
            return " or ".join(named[:2]) if "?" in statement else named[0]
        variables = re.findall(r"[(,] ?&?(\w+)(?=[,)])", statement)
        for variable in reversed(variables[-2:]):
            for number in range(frame.line - 1, 0, -1):
                line = self.lines[frame.path][number - 1]
                if re.match(r"\S", line):
                    break
                if re.search(rf"\b{variable}(\.\w+|->\w+)? = |\(&{variable},", line) and "for (" not in line:
                    if named := self.constants_in(self.statement(frame._replace(line=number))):
                        return named[0]
        return ""

    def passes_whole(self, frame: Frame) -> bool:
        return any(re.search(rf"[(,] ?&?{name}[,)]", self.statement(frame))
                   for name in self.carried.get(frame.function, []))

    def passes_on(self, frame: Frame, is_shared: bool) -> bool:
        """Whether the function only carries a message that its caller has chosen."""
        if not self.carried.get(frame.function) or not (is_shared or self.calls[frame.function] > 1):
            return False
        return is_shared or self.passes_whole(frame) or not (self.constant_at(frame) or '"' in self.statement(frame))

    def find_label(self, stack: Frames, shared: set[str]) -> Frames:
        """`shared` has the functions through which all messages pass."""
        at = 0
        while at + 1 < len(stack) and self.passes_on(stack[at], at == 0 or stack[at].function in shared):
            at += 1
        self.transport.update(frame.function for frame in stack[:min(at, 2)])
        self.helpers -= {frame.function for frame in stack[at:]}
        # A command in text may be handed down through many functions. The one that wrote it says the most.
        author = next((up for up in range(at, len(stack))
                       if '"' in self.statement(stack[up]) or not self.passes_whole(stack[up])), at)
        return stack[author if '"' in self.statement(stack[author]) else at:]

    def is_utility(self, function: str) -> bool:
        """Whether it is inline, or is called from many places."""
        return function in self.inline or self.calls[function] >= UTILITY_CALLS_MIN

    def start_of_statement(self, frame: Frame) -> Frame:
        lines, number = self.lines[frame.path], frame.line
        while number > 1 and lines[number - 2].endswith((",", "=", "&&", "||", "(")):
            number -= 1
        return frame._replace(line=number)

    def read_block(self, start: Frame, stopped_at: Frames) -> Frames:
        """The statements of a basic block. Only its first line is recorded; the source shows which follow it."""
        lines = self.lines[start.path]
        stops = set(map(self.start_of_statement, stopped_at))
        block = [self.start_of_statement(start)]
        depth = indentation(lines[block[0].line - 1])
        for number, text in enumerate(lines[block[0].line:], block[0].line + 1):
            if block[-1] in stops or not PLAIN_STATEMENT.fullmatch(self.statement(block[-1])):
                break
            if not text.strip() or indentation(text) > depth or text.lstrip().startswith("/"):
                continue
            if indentation(text) < depth:
                break
            block.append(start._replace(line=number))
        return tuple(line for line in block if not NOT_A_DECISION.fullmatch(self.statement(line)))


def indentation(line: str) -> int:
    return len(line) - len(line.lstrip())


def postgres_messages(data: bytes) -> str:
    """The types in a reply of stage 9, as far as they can be decoded."""
    names = []
    while len(data) >= 5 and chr(data[0]) in POSTGRES_TYPES and 4 <= int.from_bytes(data[1:5], "big") < 1 << 20:
        end = 1 + int.from_bytes(data[1:5], "big")
        code = re.search(rb"\0C(\w{5})\0", data[:end]) if data[:1] == b"E" else None
        names.append(POSTGRES_TYPES[chr(data[0])] + (f" {code[1].decode()}" if code else ""))
        data = data[end:]
    return ", ".join(dict.fromkeys(names))


def result_in(message: Event) -> str:
    """The result of an entry that was just applied, if the message ends with it."""
    results = [each.result for cause in message.causes for each in cause.effects if each.result]
    return next((result for result in results if message.data.rstrip(b"\0").endswith(result.encode())), "")


def printable(sources: Sources, event: Event) -> str:
    """The text in a message. Among binary fields, it must begin with a word that the program knows."""
    text = event.data.decode("latin-1")
    if event.is_request or event.is_reply:
        text = " ".join(re.findall(r"[ -~]{2,}", text)) or text.strip("\n")
    else:
        found = sources.vocabulary.search(text) or re.search(r"[a-z][a-z_ ]{6}[ -~]*", text)
        text = found[0] if found else result_in(event)
    text = re.sub(r"[^ -~]", "?", re.sub(r"(\S{10})\S{14,}", r"\1…", text).replace("…", "...")).strip()
    return text if len(text) <= TEXT_MAX else text[:TEXT_MAX - 3] + "..."


def label_events(events: list[Event], sources: Sources) -> None:
    """A message is labelled by the first function above the transport. A transport that queues its messages gives all
    of them the same stack; those are labelled by the function that handled them."""
    messages = [each for each in events if each.kind == "message" and not (each.is_request or each.is_reply)]
    stacks = {each.stack for each in messages if each.stack}
    shared = set.intersection(*({frame.function for frame in each} for each in stacks)) if len(stacks) > 2 else set()
    labels = {stack: sources.find_label(stack, shared) for stack in stacks}
    is_queued = bool(labels) and not any(sources.constant_at(label[0]) for label in labels.values()) and len(
        {label[0].function for label in labels.values()}) == 1
    # Those that run for all messages choose the handler.
    paths = {each.receipt.ran[0] for each in messages if is_queued and each.receipt and each.receipt.ran}
    dispatchers = set.intersection(*({each.start.function for each in path} for path in paths)) if paths else set()
    broadcasts = {labels.get(one.stack, ())[:1] for one, two in zip(messages, messages[1:])
                  if (one.node, one.us, one.stack) == (two.node, two.us, two.stack) and one.peer != two.peer}
    for event in events:
        event.label = labels.get(event.stack, event.stack) if event.kind == "message" else event.stack
        if event.kind == "timer" and not event.word and event.stack:
            event.word = f"of {event.stack[0].function}"  # which sleeps
        elif event.kind == "message":
            event.word = postgres_messages(event.data) if event.is_reply else ""
            event.text = "" if event.word else printable(sources, event)
            is_call = not event.is_within_group or event.resumes and event.label[:1] not in broadcasts
            if event.is_request or event.is_reply or event.text and is_call:
                continue  # its text says more
            if event.receipt and is_queued:
                starts = dict.fromkeys(block.start for path in event.receipt.ran[:1] for block in path)
                branches = collections.Counter(each.function for each in starts if sources.lines_of_block(each, ()) and
                                               each.function not in sources.transport)
                event.word = next((f"for {name}" for name, count in branches.items()
                                   if count > 1 and name not in dispatchers and name not in sources.helpers), "")
            if event.label and not event.word:
                event.word = sources.constant_at(event.label[0]) or event.label[0].function
            if "snap" in event.word.lower():
                event.text = ""  # the first key of a snapshot says nothing about it


def name_of(node: int) -> str:
    return f"client {node - CLIENT_IDS}" if node >= CLIENT_IDS else f"node {node}"


def duration(us: int) -> str:
    return f"{us / 1000:.1f} ms" if us < 100_000 else f"{us / 1000:.0f} ms"


def content_of(message: Event) -> str:
    return " ".join(filter(None, [message.word, message.text and f'"{message.text}"'])) or f"{message.length} B"


def fate_of(event: Event) -> str:
    return {"": "", "late": f"arrives after {duration(event.delay_us)}", "held": "held up", "lost": "lost",
            "on its way": "on its way", "unread": "arrives, but is not consumed",
            "failed": "fails", "undone": "undone by a power cut", "torn": "torn by a power cut"}[event.fate]


def describe(event: Event) -> str:
    """One line, as in the trace."""
    if event.kind == "message":
        text = f"{name_of(event.node)} -> {name_of(event.peer)}: {content_of(event)}"
    elif event.kind == "timer":
        text = f"node {event.node}: timer {event.word}".strip()
        text += f", after {duration(event.delay_us)}" if event.delay_us > 0 else ""
    elif event.kind == "apply":
        return f'node {event.node} applies entry {event.entry}: "{event.text[:2 * TEXT_MAX]}" -> "{event.result}"'
    elif event.kind == "boot":
        return f"node {event.node} starts"
    else:
        text = f"node {event.node}: {event.text}"
    text += f" [{fate_of(event)}]" if event.fate else ""
    text += f" [{event.repeats} times]" if event.repeats > 1 else ""
    if event.label and not event.is_reply:
        callers = "".join(f" < {frame.function}" for frame in event.label[1:3 if event.kind != "disk" else 4])
        text += "  set in " if event.kind == "timer" else "  "
        text += f"{event.label[0].function} {event.label[0].place}{callers}"
    return text


def is_visible(event: Event) -> bool:
    """Ticks that do nothing, and the timers of lib/, are left out."""
    if event.kind == "timer":
        return bool(event.effects) or any(event.ran) and not 0 < event.delay_us <= 20_000
    return event.kind in ("message", "disk", "apply")


def numbered(event: Event) -> str:
    return f"{event.us / 1e6:10.4f} s  {f'#{event.number}':<8} {describe(event)}"


def listing(events: Iterable[Event], sources: Sources, with_delays: bool = False) -> Iterator[str]:
    """For the terminal. A source line is shown once."""
    seen = set()
    for event in filter(is_visible, events):
        delay = f"  (+{duration(event.delay_us)})" if with_delays and event.has_arrived else ""
        yield numbered(event) + delay
        if event.kind == "message" and event.label and not event.is_reply and event.label[0] not in seen:
            seen.add(event.label[0])
            yield f"{'':27}{sources.statement(event.label[0])}"
