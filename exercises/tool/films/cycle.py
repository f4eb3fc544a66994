"""Transactions that no order explains, as a page that one steps through: who must come before whom, and why.

`history_tell` (serializable_film.h) writes the file; in a suite, `assert_serializable` (history_verdict.h) leaves it in
the folder that CAIRN_FILM names. A line a sentence:
  kind      seen, ended, missed or wrote: why the transaction `from` must come before the transaction `to`;
            fact: something about `from` alone
  list      the list that shows it (0 is called a), or -1; says: the sentence
The last line has the seed, what is `broken` and how that is said, the promise, the `count` of all transactions, the final
`lists`, and in `txns` those of the story, in its order: number, fate, began, ended, and for each list that it touched how
many numbers it has `seen` (-1: it did not read), the `last` of them, and whether it `appended`.

`film.load` reads such a file and `film.save` writes its page, which makes no request.
"""
import html
import math
import os
import re

from common.chapter import read

HERE = os.path.dirname(os.path.abspath(__file__))
WIDTH, RADIUS = 440, 27
RING_ROOM = 4  # transactions; for more the ring grows
NUMBERS_SHOWN = 4  # of a list: its last ones
FATES = {"committed": "committed", "aborted": "failed", "unknown": "outcome unknown"}


class Cycle:
    broken = True

    def __init__(self, name, events, end):
        self.name, self.events, self.end = name, events, end
        self.txns = end["txns"]
        self.is_cycle = any(event["kind"] != "fact" for event in events)
        self.title = end["says"][:1].upper() + end["says"][1:]

    @property
    def size(self):
        return f"{len(self.txns)} transaction" + "s" * (len(self.txns) != 1)

    def steps_with(self, number, list_number):
        """The sentences that rest on what this transaction did to this list."""
        return [step for step, event in enumerate(self.events) if event["list"] == list_number and number in (event["from"], event["to"])]


def letter(list_number):
    return chr(ord("a") + list_number)


def marked(steps):
    return f' data-steps="{" ".join(map(str, steps))}"' if steps else ""


# ---- what each one did ---------------------------------------------------------------------------

def numbers(film, shown, cut=False):
    """A list as boxes; those of the story stand out."""
    cast = {txn["number"] for txn in film.txns}
    boxes = [f'<span class="number{" cast" * (number in cast)}">T{number}</span>' for number in shown]
    return "… " * cut + " ".join(boxes) if boxes else "<i>empty</i>"


def seen_of(film, touched):
    """The record has a length and the last number; the final list knows the others, if it still begins like that."""
    final, length = film.end["lists"][touched["list"]], touched["seen"]
    if length < 0:
        return "<i>not read</i>"
    known = final[:length] if length == 0 or final[length - 1:length] == [touched["last"]] else [touched["last"]]
    return numbers(film, known[-NUMBERS_SHOWN:], length > len(known[-NUMBERS_SHOWN:]))


def card(film, txn):
    number = txn["number"]
    told = [touched for touched in txn["lists"] if film.steps_with(number, touched["list"])]
    rows = "".join(f'<tr{marked(film.steps_with(number, touched["list"]))}><th scope="row">{letter(touched["list"])}</th>'
                   f'<td>{seen_of(film, touched)}</td><td>{"added " + numbers(film, [number]) if touched["appended"] else "<i>nothing</i>"}</td></tr>'
                   for touched in told)
    others = ", ".join(letter(touched["list"]) for touched in txn["lists"] if touched not in told)
    return (f'<section class="txn"><h3>T{number} <small>{FATES[txn["fate"]]}</small></h3>' +
            f'<table><tr><th scope="col">list</th><th scope="col">it read</th><th scope="col">it wrote</th></tr>{rows}</table>' * bool(rows) +
            f'<p class="key">{"It also touched" if rows else "It touched"} {others}, which played no part in this.</p>' * bool(others) + "</section>")


def final_lists(film):
    """Around the transactions of the story."""
    rows = []
    for number in sorted({event["list"] for event in film.events} - {-1}):
        final = film.end["lists"][number]
        places = [place for place, txn in enumerate(final) if any(txn == each["number"] for each in film.txns)]
        places += [touched["seen"] for txn in film.txns for touched in txn["lists"] if touched["list"] == number and touched["seen"] >= 0]
        first, beyond = max(min(*places, len(final)) - 2, 0) if places else 0, max(places, default=NUMBERS_SHOWN) + 2
        steps = [step for step, event in enumerate(film.events) if event["list"] == number]
        rows.append(f'<tr{marked(steps)}><th scope="row">{letter(number)}</th>'
                    f'<td>{numbers(film, final[first:beyond], first > 0)}{" …" * (beyond < len(final))}</td></tr>')
    return f'<section class="txn"><h3>The final lists</h3><table>{"".join(rows)}</table></section>'


# ---- the pictures --------------------------------------------------------------------------------

def label(event):
    words = {"seen": "T{to} saw T{from}", "ended": "T{from} ended first", "missed": "T{from} missed T{to}", "wrote": "T{from} wrote first"}
    return words[event["kind"]].format(**event)


def ring(film):
    """The transactions on an ellipse, clockwise from the left; the arrows follow it."""
    count = len(film.txns)
    grown = max(count / RING_ROOM, 1)
    wide, high = 135 * grown, 62 if count == 2 else 100 * grown
    width, height = round(WIDTH + 2 * (wide - 135)), round(2 * (high + RADIUS + 14))

    def at(turn):
        return width / 2 - wide * math.cos(2 * math.pi * turn), height / 2 - high * math.sin(2 * math.pi * turn)

    parts = []
    for step, event in enumerate(film.events):
        ends = at(step / count), at((step + 1) / count)
        way = [at((step + part / 120) / count) for part in range(121)]
        way = [place for place in way if math.dist(place, ends[0]) > RADIUS + 3 and math.dist(place, ends[1]) > RADIUS + 13]
        (x, y), neck = at((step + .5) / count), way[-1]
        angle = math.degrees(math.atan2(neck[1] - way[-3][1], neck[0] - way[-3][0]))
        beside = abs(y - height / 2) < high / 2  # there is room only inside the ring
        x, y = (x + (-85 if x > width / 2 else 85), y + 5) if beside else (x, y - 24 if y < height / 2 else y + 33)
        parts.append(f'<g class="arrow"><polyline points="{" ".join(f"{a:.1f},{b:.1f}" for a, b in way)}"/>'
                     f'<path d="M-2 -7L12 0L-2 7Z" transform="translate({neck[0]:.1f} {neck[1]:.1f}) rotate({angle:.0f})"/>'
                     f'<text x="{x:.0f}" y="{y:.0f}">{step + 1}. {label(event)}</text></g>')
    for place, txn in enumerate(film.txns):
        x, y = at(place / count)
        parts.append(f'<circle cx="{x:.0f}" cy="{y:.0f}" r="{RADIUS}"/><text class="name" x="{x:.0f}" y="{y + 5:.0f}">T{txn["number"]}</text>')
    return (f'<figure><figcaption>An arrow means “must come before”.</figcaption><svg viewBox="0 0 {width} {height}" aria-hidden="true">'
            f'{"".join(parts)}</svg></figure>')


def bars(film):
    """Only the order of beginnings and ends is drawn, not how long they took."""
    moments = sorted({txn[which] for txn in film.txns for which in ("began", "ended")})
    step = (WIDTH - 70) / max(len(moments) - 1, 1)
    parts = []
    for row, txn in enumerate(sorted(film.txns, key=lambda txn: txn["began"])):
        left, right = (56 + step * moments.index(txn[which]) for which in ("began", "ended"))
        steps = [step for step, event in enumerate(film.events) if event["kind"] == "ended" and txn["number"] in (event["from"], event["to"])]
        parts.append(f'<text class="name" x="24" y="{row * 30 + 20}">T{txn["number"]}</text>'
                     f'<rect{marked(steps)} x="{left:.0f}" y="{row * 30 + 6}" width="{max(right - left, 4):.0f}" height="18" rx="4"/>')
    return ('<figure><figcaption>When they ran, from begin to answer. Time runs to the right.</figcaption>'
            f'<svg viewBox="0 0 {WIDTH} {len(film.txns) * 30}" aria-hidden="true">{"".join(parts)}</svg></figure>')


# ---- the page ------------------------------------------------------------------------------------

def page(film, reading):
    """`reading`: the markup that says where to go on. Colours and buttons are those of every film."""
    count = film.end["count"]
    parts = {"STYLE": re.search(r"<style>.*?</style>", read(f"{HERE}/film.html"), re.S)[0], "TITLE": html.escape(film.title),
             "CAST": f"Of the {count} that ran, {len(film.txns)} {'is' if len(film.txns) == 1 else 'are'} enough to show what went wrong." * (count > len(film.txns) > 0),
             "PICTURES": f'<div class="pair">{ring(film)}{bars(film)}</div>' if film.is_cycle else "",
             "CARDS": "".join(card(film, txn) for txn in film.txns) + final_lists(film),
             "EVENTS": "".join(f'<li><button type="button">{html.escape(event["says"])}.</button></li>' for event in film.events),
             "VERDICT": "<strong>That closes the cycle.</strong> " * film.is_cycle + html.escape(film.end["promise"]), "READING": reading}
    text = read(f"{HERE}/cycle.html")
    for name, part in parts.items():
        text = text.replace(f"<!--{name}-->", part)
    return text
