"""Documents like /cluster.json, of clusters that would take too long to start."""
import random


def node(number):
    return {"id": number, "address": f"127.0.0.1:{9000 + number}", "version": "0.1",
            "locality": f"region={('eu', 'us')[number % 2]},zone={'abc'[number % 3]}", "health": "alive",
            "standing": "active", "answered": True, "uptime_ms": 4_000_000 // number,
            "cpu_percent": 7 * number % 90, "used_bytes": number << 32, "capacity_bytes": 1 << 38}


def cluster(nodes, ranges):
    """All is well in it."""
    dice = random.Random(17)
    borders = ["", *(f"/{101 + 3 * k // ranges}/1/{k * 1250}" for k in range(1, ranges)), ""]

    def one(number, start, end):
        holders = dice.sample(range(1, nodes + 1), 3)
        return {"id": number, "from": start, "to": end, "state": "settled", "leader": holders[0], "wanted": 3,
                "size_bytes": dice.randrange(1 << 26), "commands_per_s": dice.choice([0, 0, dice.randrange(900)]),
                "replicas": [{"node": holder, "up": True, "lag": 0} for holder in sorted(holders)]}
    numbers = dice.sample(range(3, ranges + 3), ranges)
    return {"node": 1, "time_ms": 1_800_000_000_000, "refresh_ms": 1000, "may_fail": 1,
            "nodes": [node(k + 1) for k in range(nodes)],
            "ranges": [one(number, *borders[k:k + 2]) for k, number in enumerate(numbers)], "gaps": 0, "events": []}
