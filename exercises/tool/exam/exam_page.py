"""The page of somebody who has passed the examination: figures, histories and films beside the reference's, and the
session with psql. Its template is exam.html; it makes no request."""
import html
import os
import re

from common.chapter import read, write
from films import film

HERE = os.path.dirname(os.path.abspath(__file__))
FAULTS = ("fault", "cut")
STRIP = 300  # wide
FEATURED = 3
CHANCE_PERCENT = 5


def of_kind(shot, *kinds):
    return [event for event in shot.events if event["kind"] in kinds]


def figures(shots):
    """Rows of a name, a number, its format, and whether more is better. The first history is the calm one."""
    calm, stormy = shots[0], shots[1:]
    commits = of_kind(calm, "committed")
    times = sorted(event["took_ns"] / 1e6 for event in commits)
    seconds = (commits[-1]["at_ns"] - commits[0]["at_ns"] + commits[0]["took_ns"]) / 1e9
    syncs, messages = map(int, re.findall(r"\d+", calm.end["says"]))

    def count(*kinds):
        return sum(len(of_kind(shot, *kinds)) for shot in stormy)

    return {"Without faults: four clients, three nodes": [
                ("Transactions a second", len(commits) / seconds, ",.0f", True),
                ("Median time of a transaction, ms", times[len(times) // 2], ".2f", False),
                ("99th percentile, ms", times[len(times) * 99 // 100], ".2f", False),
                ("Syncs for each transaction", syncs / len(commits), ".2f", False),
                ("Raft messages for each transaction", messages / len(commits), ".2f", False)],
            f"With all faults: {len(stormy)} histories": [
                ("Transactions that committed", count("committed"), ",", True),
                ("Were rolled back", count("aborted"), ",", False),
                ("Outcome unknown", count("unknown"), ",", False)]}


def compared(yours, theirs, more_is_better):
    change = (yours - theirs) / theirs * 100 if theirs else 0
    if abs(change) < 0.5:
        return "the same" if yours == theirs or theirs else ""
    words = f"{abs(change):.0f}% {'higher' if change > 0 else 'lower'}"
    return f"<strong>{words}</strong>" if (change > 0) == more_is_better and abs(change) >= CHANCE_PERCENT else words


def figure_rows(yours, theirs):
    for (title, mine), others in zip(yours.items(), theirs.values()):
        yield f'<tr><th colspan="4" scope="colgroup">{title}</th></tr>'
        for (name, value, form, more_is_better), (_, other, _, _) in zip(mine, others):
            yield (f'<tr><th scope="row">{html.escape(name)}</th><td>{value:{form}}</td><td>{other:{form}}</td>'
                   f"<td>{compared(value, other, more_is_better)}</td></tr>")


def strip(shot):
    """Its events in their order: a commit stands on the line, a fault hangs below it."""
    events = of_kind(shot, "committed", "aborted", "unknown", *FAULTS)

    def ticks(kinds, top, height):
        return "".join(f"M{(number + .5) * STRIP / len(events):.1f} {top}v{height}" for number, event in enumerate(events) if event["kind"] in kinds)

    return (f'<svg viewBox="0 0 {STRIP} 22" preserveAspectRatio="none" aria-hidden="true"><path class="failed" d="M0 13H{STRIP}{ticks(("aborted", "unknown"), 9, 4)}"/>'
            f'<path class="commit" d="{ticks(("committed",), 1, 12)}"/><path class="fault" d="{ticks(FAULTS, 14, 7)}"/></svg>')


def history_cell(link, shot):
    return (f'<td><a href="{link}">{len(of_kind(shot, "committed"))} of {len(of_kind(shot, "committed", "aborted", "unknown"))}</a></td>'
            f'<td class="strip">{strip(shot)}</td>')


def drama(shot):
    """A good film is short, and in it transactions commit after faults of many kinds."""
    last = max((number for number, event in enumerate(shot.events) if event["kind"] == "committed"), default=0)
    return (len(shot.events) <= 3 * film.EVENTS_MAX, len({event["word"] for event in shot.events[:last] if event["kind"] in (*FAULTS, "range", "join")}))


def featured(link, shot):
    words = list(dict.fromkeys(event["word"] for event in of_kind(shot, *FAULTS, "range", "join")))
    picture = film.Picture(shot).drawn(film.STYLE, 'role="img"')
    return (f'<h3><a href="{link}">History {shot.end["seed"]}</a> <small>{html.escape(", ".join(words))}</small></h3>'
            f'<div class="reel" tabindex="0" role="group" aria-label="History {shot.end["seed"]}">{picture}</div>')


def save(folder, yours, reference, lines, said):
    """`lines`: pairs of a part and the candidate's lines in it. `said`: of a command and its output."""
    shots = {sitting: [sitting.film(seed) for seed in sitting.seeds] for sitting in (yours, reference)}

    def link(sitting, shot):
        return f"{sitting.name}/{shot.end['seed']}.html"

    for sitting, taken in shots.items():
        for shot in taken:
            film.save(shot, f"{folder}/{link(sitting, shot)}", sitting.reading(shot))
    mine, theirs = figures(shots[yours]), figures(shots[reference])
    mine["Lines of code"] = [(f"Part {part.number}: {part.title}", count, "", False) for part, count in lines]
    theirs["Lines of code"] = [("", part.lines(), "", False) for part, _ in lines]
    faults = sum(len(of_kind(shot, *FAULTS)) for shot in shots[yours])
    commits = sum(len(of_kind(shot, "committed")) for shot in shots[yours])
    parts = {"STYLE": re.search(r"<style>.*?</style>", read(f"{HERE}/film.html"), re.S)[0],
             "SUMMARY": f"Your {sum(count for _, count in lines):,} lines of C committed {commits:,} transactions in {len(yours.seeds)} "
                        f"histories, through {faults:,} faults, and violated no invariant.",
             "FIGURES": "\n".join(figure_rows(mine, theirs)),
             "SESSION": "\n".join(f"<b>$ {html.escape(command)}</b>" + f"\n{html.escape(output)}" * bool(output) for command, output in said),
             "FILMS": "\n".join(featured(link(yours, shot), shot) for shot in sorted(shots[yours], key=drama, reverse=True)[:FEATURED]),
             "HISTORIES": "\n".join(f'<tr><th scope="row">{one.end["seed"]}</th><td>{len(of_kind(one, *FAULTS))}</td>'
                                    f"{history_cell(link(yours, one), one)}{history_cell(link(reference, other), other)}</tr>"
                                    for one, other in zip(shots[yours], shots[reference]))}
    text = read(f"{HERE}/exam.html")
    for name, part in parts.items():
        text = text.replace(f"<!--{name}-->", part)
    write(f"{folder}/index.html", text)
    return f"{folder}/index.html"
