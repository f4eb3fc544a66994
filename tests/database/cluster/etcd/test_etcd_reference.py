"""Seeded random histories get the same answers from etcd and from Cairn, revisions and errors included.

Both are asked through their JSON gateways, so the JSON mapping is compared too. CLUSTER_ETCD_SEEDS=FIRST-LAST.
"""
import base64
import contextlib
import os
import random

from cairntest.check import equal, say, soak
from cairntest.etcd_tools import Http, b64, ports_of, reference_etcd
from cairntest.processes import Cluster

KEYS = [b"\0", b"a", b"a\0", b"a/1", b"a/2", b"ab", b"b", b"b\xff", b"c", b"\xff\xff"]
LEASES = [1, 2, 3]
STEPS = 500
EVERYTHING = {"key": b64(b"\0"), "range_end": b64(b"\0")}


def writes_of(txn, kind, nested=False):
    for operation in txn["success"] + txn["failure"]:
        if "request_txn" in operation:
            yield from writes_of(operation["request_txn"], kind, True)
        elif kind in operation:
            yield *(base64.b64decode(operation[kind].get(name, "")) for name in ("key", "range_end")), nested


def may_hide_a_duplicate_from_etcd(txn):
    """A documented difference: etcd can overlook that an unbounded or nested deletion covers a put."""
    return any(key >= start if end == b"\0" else nested and (key == start or start < key < end)
               for key, _, _ in writes_of(txn, "request_put")
               for start, end, nested in writes_of(txn, "request_delete_range"))


class History(random.Random):
    revision = 1
    compacted = 0

    def sometimes(self, probability, **fields):
        return {name: value for name, value in fields.items() if self.random() < probability}

    def key(self):
        return b64(self.choice(KEYS)) if self.random() > 0.005 else ""

    def value(self):
        return b64(self.choice(["", "x", "y", "z\0z"]))

    def interval(self):
        return {"key": self.key(), **self.sometimes(0.5, range_end=b64(self.choice(KEYS + [b"\0"] * 3)))}

    def near(self):
        return max(0, self.revision - self.randint(-1, 20))

    def range(self):
        request = self.interval() | self.sometimes(0.25, limit=self.randint(1, 4), revision=self.near())
        request |= self.sometimes(0.3, sort_order=self.choice(["ASCEND", "DESCEND"]))
        # etcd's sort is not stable for more than six keys, so ties must not occur in larger results.
        if self.random() < 0.3:
            request |= {"key": b64("a"), "range_end": b64("b\0"),
                        "sort_target": self.choice(["VERSION", "CREATE", "MOD", "VALUE"])}
        return request | self.sometimes(0.08, keys_only=True, count_only=True, min_mod_revision=self.near(),
                                        max_mod_revision=self.near(), min_create_revision=self.near(),
                                        max_create_revision=self.near())

    def put(self):
        return {"key": self.key(), "value": self.value(), **self.sometimes(0.05, ignore_value=True, ignore_lease=True),
                **self.sometimes(0.3, lease=self.choice(LEASES), prev_kv=True)}

    def delete_range(self):
        return self.interval() | self.sometimes(0.5, prev_kv=True)

    def compare(self):
        target, field, operand = self.choice([
            ("VERSION", "version", self.randint(0, 3)), ("CREATE", "create_revision", self.choice([0, self.near()])),
            ("MOD", "mod_revision", self.near()), ("VALUE", "value", self.value()),
            ("LEASE", "lease", self.randint(0, 3))])
        result = self.choice(["EQUAL", "GREATER", "LESS", "NOT_EQUAL"])
        return self.interval() | {"target": target, field: operand, "result": result}

    def txn(self, depth=0):
        def operations():
            kinds = self.choices(["range", "put", "delete_range", "txn"], [3, 4, 1, depth < 2], k=self.randint(0, 3))
            return [{f"request_{kind}": self.txn(depth + 1) if kind == "txn" else getattr(self, kind)()}
                    for kind in kinds]
        txn = {"compare": [self.compare() for _ in range(self.randint(0, 2))], "success": operations(),
               "failure": operations()}
        return self.txn(depth) if may_hide_a_duplicate_from_etcd(txn) else txn

    def step(self):
        lease = {"ID": self.choice(LEASES)}
        weights, *calls = zip(
            (25, "kv/range", self.range()), (30, "kv/put", self.put()), (5, "kv/deleterange", self.delete_range()),
            (28, "kv/txn", self.txn()), (1, "kv/compaction", {"revision": max(1, self.near())}),
            (4, "lease/grant", lease | {"TTL": 3600}), (2, "lease/revoke", lease), (1, "lease/leases", {}),
            (3, "lease/timetolive", lease | {"keys": True}), (1, "lease/keepalive", lease))
        return self.choices(list(zip(*calls)), weights)[0]


def normalized(value):
    """Without what identifies a server, the time that a lease has left, and the order of sets."""
    if isinstance(value, list):
        return [normalized(item) for item in value]
    if not isinstance(value, dict):
        return value
    ignored = {"cluster_id", "member_id", "raft_term"} | ({"TTL"} if "grantedTTL" in value else set())
    return {name: sorted(item, key=str) if name in ("keys", "leases") else normalized(item)
            for name, item in value.items() if name not in ignored}


def events_through(responses, revision):
    events = []
    for response in responses:
        assert "canceled" not in response, response
        events += response.get("events", [])
        if events and int(events[-1]["kv"]["mod_revision"]) >= revision:
            return events
    raise AssertionError("the watch has ended")


def compare_watches(history, ports, call):
    """Replays what is not compacted. A final put and delete mark the end for every filter."""
    call("kv/put", {"key": b64("a/1")})
    call("kv/deleterange", {"key": b64("a/1")})
    for interval in EVERYTHING, {"key": b64("a/1")}, {"key": b64("a"), "range_end": b64("b")}:
        filters = history.choice([[], ["NOPUT"], ["NODELETE"]])
        create = dict(interval, start_revision=history.compacted + 1, filters=filters, prev_kv=history.random() < 0.7)
        answers = []
        for port in ports:
            with contextlib.closing(Http(port)) as connection:
                answers.append(events_through(connection.watch(**create), history.revision - ("NODELETE" in filters)))
        equal(*answers, f"watch {create}")


def compare_history(seed):
    history = History(seed)
    with Cluster() as cluster, reference_etcd() as members:
        etcd, nodes = Http(*members), [Http(port) for port in ports_of(cluster)]

        def call(route, request):
            expected = normalized(etcd.call(route, **request))
            equal(expected, normalized(history.choice(nodes).call(route, **request)), f"seed {seed}: {route} {request}")
            history.revision = int(expected.get("header", {}).get("revision", history.revision))
            if route == "kv/compaction" and "error" not in expected:
                history.compacted = request["revision"]

        for _ in range(4):
            for _ in range(STEPS):
                call(*history.step())
            compare_watches(history, [etcd.port, history.choice(nodes).port], call)
    assert history.revision > STEPS, "too few writes succeeded"
    say(f"seed {seed}: {4 * STEPS} equal answers, up to revision {history.revision}")


@soak("CLUSTER_ETCD_SEEDS")
def random_histories_get_the_same_answers_as_from_etcd():
    first, last = map(int, os.environ["CLUSTER_ETCD_SEEDS"].split("-"))
    for seed in range(first, last + 1):
        compare_history(seed)
