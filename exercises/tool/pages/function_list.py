"""The built-in functions by category, from the registry as final/docs/generator/list_functions.c prints it."""
import re
import subprocess
from collections import defaultdict
from dataclasses import dataclass, field

from common.chapter import BUILD, Trouble
from grading.overlay import build

PROGRAM = "docs/list_functions"
# The binder's own functions, which no statement names.
INTERNAL = re.compile(r"[A-Z\[].*|bit|pg_row_ctid")
# In FROM, the binder calls these forms, which return several columns. The page shows them.
IN_FROM = {"ACLEXPLODE": "aclexplode", "PG_EXPANDARRAY": "_pg_expandarray"}
# A function has the category of its source file, except for those that match one of these.
ELSEWHERE = {
    "Numbers": r"(random|setseed)\(",
    "UUIDs": r"gen_random_uuid|uuid_",
    "Comparison": r"num_(non)?nulls",
    "Text": r"octet_length\(character",
    "Bit strings": r"\w+\(bit\b",
    "Sessions and the server": r"current_setting|set_config|pg_backend_pid|pg_trigger_depth",
    "Catalogs": r"_pg_|pg_(options_to_table|get_keywords|available_extensions|partition_|column_size|typeof)",
}
KEYWORDS = ("current_catalog", "current_date", "current_timestamp", "current_user", "localtime", "localtimestamp",
            "session_user", "user")
# How a call is written, where that differs from the order of the arguments in the registry.
SYNTAX = {
    "enum_.*": (r"anyarray, (.*)", r"(\1)"),
    "extract": (r"text, (.*)", r"(field FROM \1)"),
    "position": (r"(.*), (.*)", r"(\2 IN \1)"),
    "overlaps": (r"(.*, .*), (.*, .*)", r"(\1) OVERLAPS (\2)"),
    "mode": (r"(.*)", r"() WITHIN GROUP (ORDER BY \1)"),
    "percentile_.*": (r"(.*), (.*)", r"(\1) WITHIN GROUP (ORDER BY \2)"),
    "|".join(KEYWORDS): ("", "no parentheses"),
}


@dataclass
class Category:
    operators: list[str] = field(default_factory=list)
    signatures: dict[str, list[str]] = field(default_factory=lambda: defaultdict(list))


def short(types: str) -> str:
    return types.replace(" without time zone", "").replace(" with time zone", "tz").replace('"any"', "any")


def call(name: str, arguments: str) -> str:
    for names, (pattern, written) in SYNTAX.items():
        if re.fullmatch(names, name) and (match := re.fullmatch(pattern, arguments)):
            return match.expand(written)
    return f"({arguments})"


def categories_of(listing: str) -> dict[str, Category]:
    found: dict[str, Category] = defaultdict(Category)
    for category, name, arguments, result in (short(line).split("\t") for line in listing.splitlines()):
        if not category:
            raise Trouble(f"{name} has no category: add its table to final/docs/generator/list_functions.c")
        if name in IN_FROM:
            name = IN_FROM[name]
        elif INTERNAL.fullmatch(name) or name in IN_FROM.values():
            continue
        if name.isidentifier():
            moved = (other for other, pattern in ELSEWHERE.items() if re.match(pattern, f"{name}({arguments})"))
            found[next(moved, category)].signatures[name].append(f"{call(name, arguments)} → {result}")
        elif name not in found[category].operators:
            found[category].operators.append(name)
    return dict(sorted(found.items()))


def categories() -> dict[str, Category]:
    build([PROGRAM])
    return categories_of(subprocess.run([f"{BUILD}/{PROGRAM}"], text=True, stdout=subprocess.PIPE, check=True).stdout)
