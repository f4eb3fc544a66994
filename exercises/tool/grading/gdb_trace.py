"""Runs inside gdb, for `make debug TEST=name TRACE=1`: prints every call of the exercise's functions, with
its arguments, what it answers, and the structs that its arguments point to when they have changed.

The functions stand in $CAIRN_TRACE as file:function. A call that a test makes ten thousand times would bury
what matters, so the first calls are printed as they happen, then the last ones when the test has ended.
"""
import collections
import os
import re
import signal
import threading

import gdb

FIRST, LAST, CALLS_MAX = 150, 60, 3000
LOOP_CPU_S, WAIT_S = 10, 120
WIDTH = 200
BYTES_SHOWN, ITEMS_SHOWN = 32, 4
BYTE_STRINGS = ("slice", "buf", "ProtobufCBinaryData")
SQL_ARRAYS = {"INT": "integers", "FLOAT": "floats", "BOOL": "booleans", "TEXT": "texts"}

state = {"printed": 0, "calls": 0, "seen": {}}
kept = collections.deque(maxlen=LAST)


def say(text):
    state["printed"] += 1
    if state["printed"] <= FIRST:
        gdb.write(text + "\n")
        gdb.flush()  # before the program goes on and writes, too
    else:
        kept.append(text)


def short(text):
    text = " ".join(text.split())
    return text if len(text) <= WIDTH else text[:WIDTH - 3] + "..."


def bytes_of(value):
    length = int(value["len"])
    if length == 0:
        return '""'
    data = bytes(gdb.selected_inferior().read_memory(int(value["data"]), min(length, BYTES_SHOWN)))
    shown = "".join(chr(b) if 32 <= b < 127 and b != 34 else f"\\x{b:02x}" for b in data)
    return f'"{shown}"' + (f"... ({length} bytes)" if length > BYTES_SHOWN else "")


def shown(value):
    """A value as a person says it: slices as text, an enum by its name, a pointer by its address."""
    try:
        kind = value.type.strip_typedefs()
        if kind.code == gdb.TYPE_CODE_STRUCT and kind.tag in BYTE_STRINGS:
            return bytes_of(value)
        if kind.code == gdb.TYPE_CODE_PTR and kind.target().strip_typedefs().tag in BYTE_STRINGS and int(value):
            return bytes_of(value.dereference())
        if kind.code == gdb.TYPE_CODE_STRUCT and kind.tag == "votes":
            return listed(value["count"], lambda i: shown(value["items"][i]))
        if kind.code == gdb.TYPE_CODE_ENUM:
            return re.sub(r"^STATUS_|^CAIRN__\w+__", "", str(value))
        return short(value.format_string(max_depth=1, max_elements=8, symbols=False, repeat_threshold=4))
    except (gdb.error, gdb.MemoryError):
        return "?"


SCALARS = (gdb.TYPE_CODE_INT, gdb.TYPE_CODE_BOOL, gdb.TYPE_CODE_ENUM, gdb.TYPE_CODE_CHAR)


def whole(frame):
    """The function's own block: a call may begin inside a block of its body, or of what was inlined there."""
    block = frame.block()
    while block.superblock and (block.function is None or block.function.name != frame.name()):
        block = block.superblock
    return block


def listed(count, item):
    items = [item(i) for i in range(min(int(count), ITEMS_SHOWN))]
    more = [f"... {count} in all"] if count > ITEMS_SHOWN else []
    return "[" + ", ".join(items + more) + "]"


def cell_of(column, row):
    row = 0 if column["constant"] else row
    if column["may_be_null"] and column["nulls"][row]:
        return "NULL"
    array = next((array for word, array in SQL_ARRAYS.items() if re.search(rf"_{word}\d*$", str(column["type"]))), None)
    return shown(column[array][row]) if array else str(column["type"])


def row_of(batch, position):
    selected = batch["selection"]["rows"]
    row = selected[position] if selected else position
    return listed(batch["column_count"], lambda column: cell_of(batch["columns"][column], row))


def pointee(value):
    while value.type.strip_typedefs().code == gdb.TYPE_CODE_PTR:
        value = value.dereference()
    return value


def contents(value):
    """A struct's numbers, keys and lists. False flags, empty strings and empty lists are left out."""
    kind = value.type.strip_typedefs()
    if kind.code != gdb.TYPE_CODE_STRUCT or kind.tag in BYTE_STRINGS:
        return shown(value)
    if kind.tag == "sql_batch":
        return listed(value["selection"]["count"], lambda position: row_of(value, position))
    lists, fields = {}, {}
    for name in filter(None, kind.keys()):
        member = kind[name].type.strip_typedefs()
        count = "count" if name == "parts" else f"n_{name}"
        if count in kind.keys():
            lists[name] = listed(value[count], lambda i: "{" + contents(pointee(value[name][i])) + "}")
        elif (member.code in SCALARS or member.tag in BYTE_STRINGS) and not name.startswith("n_") and name != "payload":
            fields[name] = shown(value[name])
    omitted = ["false", '""', "[]"]
    if str(kind.tag).startswith("Cairn__"):  # in a protobuf message, 0 is also false or absent
        omitted.append("0")
    return " ".join(f"{name}={text}" for name, text in {**lists, **fields}.items() if text not in omitted)


def pointers_of(frame):
    """The pointer arguments by name, copied so that they outlive the frame."""
    values = {symbol.name: symbol.value(frame) for symbol in whole(frame) if symbol.is_argument and symbol.name != "error"}
    return {name: gdb.Value(int(value)).cast(value.type) for name, value in values.items()
            if value.type.strip_typedefs().code == gdb.TYPE_CODE_PTR}


def show_state(pointers, indent, returned):
    """A line for each struct that has changed since it was last shown. An output is not valid before the return."""
    for name, pointer in pointers.items():
        is_output = name == "out" or pointer.type.strip_typedefs().target().code == gdb.TYPE_CODE_PTR
        try:
            value = pointee(pointer)
            tag = value.type.strip_typedefs().tag
            text = short(contents(value)) if tag and tag not in BYTE_STRINGS and (returned or not is_output) else ""
        except gdb.error:  # NULL, or not initialized
            continue
        if text and (is_output or state["seen"].get((tag, int(pointer))) != text):
            state["seen"][tag, int(pointer)] = text
            say(f"{indent}     {'*' + name if is_output else tag}: {text}")


class Answer(gdb.FinishBreakpoint):
    def __init__(self, frame, name, depth):
        super().__init__(frame, internal=True)
        self.silent, self.name, self.depth = True, name, depth
        self.pointers = pointers_of(frame)

    def stop(self):
        indent = "  " * self.depth
        answer = f" = {shown(self.return_value)}" if self.return_value is not None else ""
        say(f"{indent}<- {self.name}{answer}")
        show_state(self.pointers, indent, returned=True)
        return False


def interrupt():
    """A test that waits for ever is interrupted; where it is then says most."""
    pid = gdb.selected_inferior().pid
    if pid:
        os.kill(pid, signal.SIGINT)


class Call(gdb.Breakpoint):
    def __init__(self, spec):
        super().__init__(spec, internal=True)
        self.silent = True

    def stop(self):
        frame = gdb.newest_frame()
        state["calls"] += 1
        if state["calls"] > CALLS_MAX:
            for breakpoint in CALLS:
                breakpoint.enabled = False
            return False
        depth = 0
        older = frame.older()
        while older is not None and depth < 40:
            depth += older.name() in NAMES
            older = older.older()
        indent = "  " * depth
        arguments = ", ".join(f"{symbol.name}={shown(symbol.value(frame))}" for symbol in whole(frame) if symbol.is_argument)
        say(f"{indent}-> {frame.name()}({short(arguments)})")
        show_state(pointers_of(frame), indent, returned=False)
        try:
            Answer(frame, frame.name(), depth)
        except ValueError:
            pass  # the outermost frame has nobody to answer
        return False


SPECS = os.environ.get("CAIRN_TRACE", "").split()
NAMES = {spec.split(":")[1] for spec in SPECS}
gdb.execute("set pagination off")
gdb.execute("set print thread-events off")
gdb.execute("set breakpoint pending off")
gdb.execute("set width 0")
CALLS = []
for one in SPECS:
    try:
        CALLS.append(Call(one))
    except (gdb.error, RuntimeError):
        pass  # this suite does not hold it
# SIGXCPU stops an endless loop. Unlike a timer, it does not depend on how busy the machine is.
gdb.execute(f"""set exec-wrapper sh -c 'ulimit -S -t {LOOP_CPU_S}; exec "$@"' sh""")
watch = threading.Timer(WAIT_S, interrupt)
watch.daemon = True
watch.start()
gdb.execute("run")
left = state["printed"] - FIRST - len(kept)
if left > 0:
    gdb.write(f"    ... {left} lines more ...\n")
for line in kept:
    gdb.write(line + "\n")
if state["calls"] > CALLS_MAX:
    gdb.write(f"    (after {CALLS_MAX} calls, tracing stopped)\n")
if gdb.selected_inferior().pid:
    gdb.write("stopped here:\n")
    gdb.execute("thread 1", to_string=True)  # the test's; a lane that waits may have got the signal
    gdb.execute("backtrace 12")
