"""results.json, the latest results of each part of the benchmarks. The manual's figures are generated from it."""
import hashlib
import json
from pathlib import Path
from typing import Any

from engines import ROOT

PATH = "final/bench/results.json"

Record = dict[str, dict[str, Any]]  # by part: its "method", its "figures" by column and measure, and perhaps more


def load(root: Path = Path(ROOT)) -> Record:
    record: Record = json.loads((root / PATH).read_text())
    return record


def attempt(earlier: dict[str, Any], program: bytes, is_first_round: bool) -> dict[str, Any]:
    """The fields that count how often a part has been measured with this server program."""
    build = hashlib.sha256(program).hexdigest()[:12]
    if earlier.get("build") != build:
        return {"build": build, "attempt": 1}
    return {"build": build, "attempt": earlier["attempt"] + (1 if is_first_round else 0)}


def save(part: str, entry: dict[str, Any], root: Path = Path(ROOT)) -> Record:
    """Replaces one part, and returns all. Numbers keep three digits."""
    record = load(root) | {part: json.loads(json.dumps(entry), parse_float=lambda text: float(f"{float(text):.3g}"))}
    (root / PATH).write_text(json.dumps(record, indent=1, ensure_ascii=False) + "\n")
    return record
