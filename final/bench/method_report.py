"""Describes how the recorded figures were measured."""
from recorded import Record

# For each part of the manual's table of an unreplicated PostgreSQL: its rows there, and its workload.
WORKLOADS = {
    "pgbench": ("reads, transactions, latency",
                "pgbench's `select-only` and `tpcb-like` on a million accounts, with eight connections and the simple "
                "protocol. Every transaction updates one of ten branches, so they often conflict. At serializable, "
                "pgbench retries, and only successes count. For latency, a single connection reads or updates a "
                "random account."),
    "tpcc": ("TPC-C", "sysbench-tpcc with foreign keys, four connections and no think time. All five kinds of "
             "transaction count, so this is not tpmC."),
    "update": ("UPDATE", "One statement changes an indexed column in every second row of a table. The time ends when "
               "all changes can be read."),
    "tpch": ("TPC-H", "The geometric mean of the 22 queries at scale 0.1, with primary keys and three more indexes. "
             "PostgreSQL has `work_mem=64MB` and `jit=off`."),
    "queries": ("an application's query", "The geometric mean of 59 queries on a million orders. Cairn has 2 GiB of "
                "cache, and PostgreSQL no parallel workers. The planner was tuned on these queries."),
}


def first_machine(record: Record) -> str:
    return str(next(entry["machine"] for entry in record.values() if "machine" in entry))


def provenance(record: Record, part: str) -> str:
    entry, text = record[part], ""
    if entry.get("attempt", 1) > 1:
        text += f" This part was repeated; the figures are those of attempt {entry['attempt']}."
    if entry["machine"] != first_machine(record):
        text += f" It ran on {entry['machine']}."
    return text


def runs(record: Record, part: str) -> str:
    """Leaves out what the page says of all parts."""
    text: str = record[part]["method"].removeprefix("Median of 3 rounds; ")
    return text[0].upper() + text[1:] + provenance(record, part)


def caption(record: Record, part: str) -> str:
    """The method as a sentence, without the notes on leaders and splits. Empty if the part was not recorded."""
    if part not in record:
        return ""
    method = record[part]["method"].removeprefix("Median of 3 rounds; ").partition(". ")[0].removesuffix(".")
    rounds, _, conditions = method.rpartition("; ")
    lead = f"in {rounds.lower().removeprefix('median of ')}, with" if rounds else "with"
    return f"This was measured {lead} {conditions}.{provenance(record, part)}"


def paragraphs(record: Record) -> list[str]:
    rows = [f"| {label} | {workload} | {runs(record, part)} |"
            for part, (label, workload) in WORKLOADS.items() if part in record]
    return [f"The machine has {first_machine(record)}.",
            "\n".join(["| rows | workload | runs |", "|---|---|---|", *rows])]
