"""The metrics that cairnd exports, read from the calls in its source that name and describe them."""
import re
from pathlib import Path

# A function, any arguments before the name, the name, and the literals of the help text.
CALL = re.compile(r'(\w+)\((?:[^()";]|\([^()]*\))*"(cairn_\w+)",\s*((?:"(?:[^"\\]|\\.)*"\s*)+)')
KINDS = {"metrics_counter": "counter", "metrics_labelled_counter": "counter",
         "metrics_histogram": "histogram", "metrics_duration": "histogram"}


def metrics(root: Path = Path()) -> list[tuple[str, str, str]]:
    """The name, type and help text of each, by name."""
    found = {}
    for path in sorted(path for top in ("lib", "chapters", "final") for path in (root / top).rglob("*.c")):
        if "demo" in path.parts or path.name == "node.c":
            continue
        for function, name, literals in CALL.findall(path.read_text()):
            text = "".join(re.findall(r'"((?:[^"\\]|\\.)*)"', literals)).replace('\\"', '"')
            found[name] = (name, KINDS.get(function, "gauge"), text)
    return sorted(found.values())
