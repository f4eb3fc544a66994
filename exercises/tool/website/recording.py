"""Records a scenario on the simulated cluster, for final/live/replay.js and for the README's animation.

A recording is a list of frames for each step, beginning with the setup. A frame has only what has changed:

  wait         the simulated milliseconds since the frame before it
  line         a command of the scenario, which takes no time
  answer, log  new text in the terminal, and in the nodes' logs
  sent         new messages between nodes, as [from, to, milliseconds on the way, bytes], and a label if it has one;
               a reply to a client, which is node 0, only if it has a label
  nodes        the nodes whose state has changed, as in live_state.c
  state        the other fields of that state that have changed; `held` has some messages behind a cut link
"""
import functools
import json
import re
import subprocess
from typing import Any

from common.chapter import BUILD, Trouble
from grading.overlay import build

Frame = dict[str, Any]
PROGRAM = "live/record"
NODE_FIELDS = ("id", "up", "zone", "role", "term", "commit", "timeout")
ENTRIES_SHOWN, HELD_SHOWN = 5, 8


class Differ:
    """Turns consecutive states into frames."""

    def __init__(self) -> None:
        self.nodes: list[Frame] = []
        self.fields: Frame = {}
        self.in_flight: set[int] = set()

    def changes(self, state: Frame) -> Frame:
        nodes = [{**{name: node[name] for name in NODE_FIELDS if name in node},
                  "entries": [entry[:2] for entry in node.get("entries", [])[-ENTRIES_SHOWN:]]}
                 for node in state["nodes"]]
        messages = sorted(message for message in state["messages"] if message[1] and (message[2] or message[-1]))
        in_flight = {number: [sender, to, round(arrives - sent), size] + [label] * bool(label)
                     for number, sender, to, sent, arrives, size, label in messages if arrives >= 0}
        fields = {name: state[name] for name in ("leader", "asking", "cut", "table")}
        fields["held"] = [message for message in messages if message[0] not in in_flight][:HELD_SHOWN]
        frame = {"nodes": [node for node in nodes if node not in self.nodes],
                 "state": {name: value for name, value in fields.items() if self.fields.get(name) != value},
                 "sent": [message for number, message in in_flight.items() if number not in self.in_flight]}
        self.nodes, self.fields, self.in_flight = nodes, fields, set(in_flight)
        return {name: value for name, value in frame.items() if value}


def steps_of(output: str) -> list[list[Frame]]:
    """Reads the output of final/live/recorder/record.c. The setup becomes one frame."""
    steps: list[list[Frame]] = [[]]
    frame: Frame = {}
    differ, state, previous_ms = Differ(), "", 0
    for tag, _, text in (line.partition(" ") for line in output.split("\n")[:-1]):
        if tag == "line" and text.startswith("#"):
            if len(steps) == 1:
                steps[0].append({**differ.changes(json.loads(state)), "log": frame.get("log", ""), "sent": []})
                frame, previous_ms = {}, round(json.loads(state)["ms"])
            steps.append([])
        elif tag == "line":
            frame.update({} if text.startswith(("=", "!=")) else {"line": text})
        elif tag != "state":
            frame[tag] = frame.get(tag, "") + text + "\n"
        elif len(steps) == 1:
            state = text
        elif frame := {**frame, **differ.changes(now := json.loads(text))}:
            steps[-1].append({"wait": 0 if "line" in frame else round(now["ms"]) - previous_ms, **frame})
            frame, previous_ms = {}, round(now["ms"])
    return steps


@functools.lru_cache(maxsize=None)
def recorder() -> str:
    build([PROGRAM])
    return f"{BUILD}/{PROGRAM}"


def record(script: str, page: str) -> list[list[Frame]]:
    script = re.sub(r"^#.*\n\s*(?=#)", "", script, flags=re.M)  # a caption of several lines begins one step
    done = subprocess.run([recorder()], input=script, capture_output=True, encoding="utf-8", errors="replace")
    if done.returncode != 0:
        raise Trouble(f"{page}: its scenario fails: {done.stderr}")
    return steps_of(done.stdout)
