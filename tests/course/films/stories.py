"""The films in the lessons of the chapters. They are runs of the real code; only titles and remarks are written here.

tests/course/films/run checks that exercises/NN-name/films/ is current. With CAIRN_FILMS=all it records them there."""
import json
import os
import re
import subprocess

from common.chapter import BUILD, WORK, Chapter, read
from films import film
from grading.overlay import Overlay, build
from mutation import mutants

# Its title; what has happened before it, as text and in the words of raft_search.h; and the words of the film itself.
RAFT = {
    "durable-vote": ("A vote is sent only after it is on the disk", "", "", "t1 V13 c3 t2 V23 s3 b32 c3 V13 b31"),
    "log-repair": ("A rejected append repairs a follower's log",
                   "Node 1 led term 1, and never replicated its entries 2 and 3. Node 3 now leads term 3.",
                   "e12 a12 r21 a13 r31 p1 p1 e23 a23 r32 e32", "a31 r13 a31 r13 a31 r13"),
    "commit-rule": ("An old entry is committed only by a new one",
                    "Node 1 leads term 3. Only it has entry 1 of term 1. "
                    "Node 2 has an entry 1 of term 2, and could still be elected.",
                    "e12 e213 e123 a13 r31", "a13 r31 a13 r31 t1 a13"),
    "read-index": ("A leader confirms its leadership before it answers a read", "Node 1 leads term 1.",
                   "e12 a12 r21 a13 r31", "q1 a12 r21 e23 a23 r32 q1 a13 r31"),
    "snapshot": ("A follower catches up from a snapshot",
                 "Node 1 leads, and has committed entries 2 and 3 without node 3.",
                 "e12 a12 r21 a13 r31 p1 a12 r21 p1 a12 r21", "k1 t1 a13 r31 n13 r31 p1 a13"),
}
# Its title, the film of reference/test_txn_film.c, and the mutant that runs, if any.
COMMITS = {
    "lost-vote": ("Two-phase commit, with one reply lost", "lost-yes", None),
    "silence-taken-for-a-yes": ("A solution that counts a missing reply as a yes commits half of a transfer",
                                "lost-no", "50-silence-taken-for-a-yes"),
    "silence-taken-for-a-no": ("A solution that counts a missing reply as a no loses half of a committed transfer",
                               "lost-probe", "35-silence-taken-for-a-no"),
}
TRANSFER = "A transfer moves 50 from apple to pear, which hold 100 each and lie in different ranges."
# Each remark goes to the first event whose sentence matches.
REMARKS = {
    "durable-vote": {
        "disk is slow": "The reply waits for the disk",
        "forgets": "No node has seen this vote",
        "completes a write": "Now the reply may be sent",
        "rejects": "This vote has survived the crash"},
    "log-repair": {
        "rejects": "Node 1 has an entry 2, but of term 1",
        "rejected": "The leader goes back to its last entry of term 1",
        "truncates": "Entry 1 matches, so node 1 replaces the rest"},
    "commit-rule": {
        "does not commit": "A majority has entry 1, but its term is old",
        "commits": "This commits entries 1 and 2",
        "is committed": "The follower learns the commit index"},
    "read-index": {
        "answers the read": "A majority has replied: the read is answered",
        "starts an election": "Node 1 is cut off",
        "steps down": "The stale read is never answered"},
    "snapshot": {
        "rejects": "Node 3's log ends at entry 1",
        "requests a snapshot": "Entry 2 has been discarded",
        "gets entry": "Replication resumes"},
    "lost-vote": {
        "PREPARE": "Both PREPAREs are sent at once",
        "is lost": "This yes is in the log, so it still counts",
        "PROBE": "It is committed, but the gateway must ask",
        '"committed"': "The client does not wait for DECIDE"},
    "silence-taken-for-a-yes": {
        "is lost": "A deposit has changed pear, so its range votes no",
        '"committed"': "The bug: silence is counted as a yes"},
    "silence-taken-for-a-no": {
        '"committed" to the client': "The client relies on this commit",
        "PROBE": "After about a second, apple's range takes over",
        "DECIDE abort": "The bug: it aborts, and discards its own half"},
    "35-counts-the-votes-of-its-last-election": {
        "node 3 leads in term 1": "Node 3 records node 1's vote of term 1",
        "election in term 3.*leads": "The bug: that old vote is counted again"},
    "04-old-entry-committed-by-counting": {
        "commits entry 1": "The bug: an entry of an earlier term is committed"},
}


def text_of(name, events, end):
    """The film's file, with a labelled arrow for each delivery, and with the remarks."""
    events = [dict(event, kind="message", node=event["from"], to=event["node"], word=event["label"],
                   summary=film.word_for(event) * bool(re.search(" leads in|commits", event["says"])))
              if event["kind"] == "deliver" else dict(event) for event in events]
    for pattern, remark in REMARKS.get(name, {}).items():
        event = next((event for event in events if re.search(pattern, event["says"])), None)
        assert event, f"no event of {name} says {pattern!r}"
        event["mark"] = remark
    if end["broken"] != "KEPT":
        events.append({"kind": "end", "node": end["node"], "says": end["says"], "nodes": events[-1]["nodes"]})
    return "".join(json.dumps(line, separators=(",", ":")) + "\n" for line in [*events, end])


def of_raft(name):
    title, before, setup, shown = RAFT[name]
    chapter = Chapter("04-raft")
    skipped = len(film.of_cores(chapter, None, setup).events) if setup else 0
    found = film.of_cores(chapter, None, f"{setup} {shown}".strip())
    assert not found.broken, found.title
    lines = read(f"{WORK}/films/timeline/{found.name}.json").splitlines()  # `found` folds the elections of a long story
    if previous := re.search(r"prev (\d) t(\d)", "".join(lines[skipped:])):
        before += f' The label "{previous[0]}" names the previous entry: index {previous[1]}, term {previous[2]}.'
    return text_of(name, map(json.loads, lines[skipped:-1]), dict(found.end, title=title, promise=before))


def of_commit(name):
    title, saved, mutant = COMMITS[name]
    chapter, suite = Chapter("11-transactions"), "tests/11-transactions/reference/test_txn_film"
    folder, program = f"{WORK}/films/{name}", f"{BUILD}/{suite}"
    build([suite])
    if mutant:
        patch = next(patch for patch in mutants.patches_of(chapter) if patch.name == mutant)
        sources = patch.apply(f"{WORK}/film/{name}/src")
        program = Overlay(f"film/{name}", {chapter.name: sources}, "plain").link(suite)
    os.makedirs(folder, exist_ok=True)
    done = subprocess.run([program], env=dict(os.environ, CAIRN_FILM=folder), capture_output=True, text=True)
    assert (done.returncode != 0) == bool(mutant), done.stdout
    found = film.load(f"{folder}/{saved}.json")
    return text_of(name, found.events, dict(found.end, title=title, promise=TRANSFER))


RECORDERS = {**{name: ("04-raft", of_raft) for name in RAFT},
             **{name: ("11-transactions", of_commit) for name in COMMITS}}
