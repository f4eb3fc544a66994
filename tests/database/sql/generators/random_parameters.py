"""Turns the literals of a statement into parameters, and gives them other values, NULL among them."""
import itertools
import re
from typing import NamedTuple

from script_reader import TOKEN

CACHE_MODES = ("auto", "force_custom_plan", "force_generic_plan")
PREPARABLE = re.compile(r"[\s(]*(SELECT|WITH|VALUES|INSERT|UPDATE|DELETE)\b", re.IGNORECASE)
TYPES = {"date", "time", "timestamp", "timestamptz", "interval", "zone", "numeric", "decimal", "char", "varchar"}
ENDS_OF_KEYS = {"having", "limit", "offset", "fetch", "for", "union", "intersect", "except", "window", "returning"}
# Elsewhere another value could be a divisor of 0, a recursion without end, or allow several right answers.
BEFORE_FREE_VALUE = {"=", "<", "<=", ">", ">=", "<>", "like", "between", "and", "limit", "(", "[", ","}
NUMBERS = itertools.count(1)  # of prepared statements


class Parameter(NamedTuple):
    literal: str
    may_change: bool

    @property
    def type(self):
        """That of the literal. The server infers the type of a string."""
        if self.literal[0] == "'":
            return "unknown"
        return "numeric" if not self.literal.isdigit() else "int" if int(self.literal) < 2 ** 31 else "bigint"

    def other_value(self, rng):
        if not self.may_change or rng.random() < 0.4:
            return self.literal
        if rng.random() < 0.25:
            return "NULL"
        if self.type != "int":
            return self.literal
        number = int(self.literal)
        return str(rng.choice([number // 2, max(number - 1, 0), min(number + 1, 2 ** 31 - 1)]))


class Execution(str):
    """An EXECUTE statement."""

    def __new__(cls, template, values):
        execution = super().__new__(cls, f"EXECUTE {template.name}({', '.join(values)})")
        execution.template, execution.values = template, values
        return execution

    def with_literals(self, text):
        """`text`, the template or a line of its plan, with the values in place of the parameters."""
        def literal(match):
            index = int(match[1]) - 1
            value, kind = self.values[index], self.template.parameters[index].type
            return f"(NULL::{kind})" if value == "NULL" and kind != "unknown" else value
        return re.sub(r"\$(\d+)", literal, text)


def replaceable(tokens):
    """The indexes of the literals that are values, unlike those in ORDER BY 1, date '...' and char(3)."""
    lists = [""]  # for each open parenthesis, what its items are
    for i, token in enumerate(tokens):
        text, before = token[0].lower(), tokens[i - 1][0].lower() if i else ""
        if text in ("(", "["):
            is_distinct_on = before == "on" and tokens[i - 2][0].lower() == "distinct"
            lists.append("modifiers" if before in TYPES else "keys" if is_distinct_on else "")
        elif text in (")", "]"):
            lists.pop()
        elif text == "by" or text in ENDS_OF_KEYS:
            lists[-1] = "keys" if text == "by" else ""
        elif token.lastgroup == "number" and not (lists[-1] and before in ("by", ",", "(")):
            yield i
        elif text[0] == "'" and before not in TYPES:
            yield i


class Template:
    """A statement in which `share` of the literals have become parameters."""

    def __init__(self, statement, rng, share):
        self.name, self.parameters = f"template{next(NUMBERS)}", []
        tokens = [token for token in TOKEN.finditer(statement) if token.lastgroup != "space"]
        # An output must remain equal to its key, so equal literals become the same parameter.
        has_keys = re.search(r"GROUP BY|DISTINCT", statement, re.IGNORECASE)
        uses = {}
        for i in replaceable(tokens) if PREPARABLE.match(statement) else []:
            uses.setdefault(tokens[i][0] if has_keys else i, []).append(i)
        names = {}
        for places in sorted(uses.values(), key=lambda places: tokens[places[0]].lastgroup == "string"):
            if rng.random() < share:
                self.parameters.append(Parameter(tokens[places[0]][0], all(is_free(tokens, i) for i in places)))
                names |= dict.fromkeys(places, f"${len(self.parameters)}")
        for i in sorted(names, reverse=True):
            statement = statement[:tokens[i].start()] + names[i] + statement[tokens[i].end():]
        self.text = statement

    def prepare(self):
        """Strings come last, and are not declared."""
        types = ", ".join(parameter.type for parameter in self.parameters if parameter.type != "unknown")
        return f"PREPARE {self.name}{f'({types})' if types else ''} AS {self.text}"

    def execute(self, rng=None):
        """With the original values, unless `rng` is given."""
        return Execution(self, [each.other_value(rng) if rng else each.literal for each in self.parameters])


def is_free(tokens, i):
    before = tokens[i - 1][0].lower()
    return before in BEFORE_FREE_VALUE and (before, tokens[i][0]) != ("limit", "1")


class Parameterized:
    """A step, which is a list of statements, with parameters."""

    def __init__(self, step, rng):
        share = rng.choice([0.5, 1, 1])
        self.parts = [Template(statement, rng, share) for statement in step]
        self.templates = [part for part in self.parts if part.parameters]

    def prepare(self):
        return [template.prepare() for template in self.templates]

    def execute(self, rng=None):
        return [part.execute(rng) if part.parameters else part.text for part in self.parts]


def with_literals(step):
    return [text.with_literals(text.template.text) if isinstance(text, Execution) else text for text in step]
