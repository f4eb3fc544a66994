"""Describes how the recorded figures were measured."""
from support.recorded import Record


def first_machine(record: Record) -> str:
    return str(next(entry["machine"] for entry in record.values() if "machine" in entry))


def provenance(record: Record, part: str) -> str:
    entry, text = record[part], ""
    if entry.get("attempt", 1) > 1:
        text += f" This part was repeated; the figures are those of attempt {entry['attempt']}."
    if entry["machine"] != first_machine(record):
        text += f" It ran on {entry['machine']}."
    return text


def caption(record: Record, part: str) -> str:
    """The method as a sentence, without the notes on leaders and splits. Empty if the part was not recorded."""
    if part not in record:
        return ""
    method = record[part]["method"].removeprefix("Median of 3 rounds; ").partition(". ")[0].removesuffix(".")
    rounds, _, conditions = method.rpartition("; ")
    lead = f"in {rounds.lower().removeprefix('median of ')}, with" if rounds else "with"
    return f"This was measured {lead} {conditions}.{provenance(record, part)}"
