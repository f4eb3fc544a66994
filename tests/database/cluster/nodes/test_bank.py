"""Money moves between ranges, through all gateways, while nodes are killed and frozen. Every snapshot has the same total.

Leaders are spread over the nodes. The victim is in turn the leader of the clock and a node that leads only data. What is
measured is how long a range that the victim led takes no write.
"""
import signal
import statistics

from cairntest.check import say, test
from cairntest.processes import SLOW, Cluster
from helpers.bank import Bank
from helpers.failover import GAP_WORST_S, ROUNDS


@test
def every_snapshot_has_all_the_money_while_leaders_are_killed_and_frozen():
    with Cluster(flags=["--leaders-apart"]) as cluster:
        bank = Bank(cluster)
        try:
            for client in bank.tellers + bank.auditors:
                client.start()
            for _ in range(max(1, ROUNDS // 2 - 2)):
                for role in ("clock", "data"):
                    for blow in (signal.SIGKILL, signal.SIGSTOP):
                        bank.round(role, blow)
            bank.await_progress()
        finally:
            bank.books.stopping.set()
        say(f"{sum(c.steps for c in bank.tellers)} transfers, {sum(c.steps for c in bank.auditors)} snapshots")
        for (role, blow), gaps in bank.gaps.items():
            say(f"without a write after {blow} to the {role} leader, {len(gaps)} times: "
                f"median {statistics.median(gaps) * 1000:.0f} ms, worst {max(gaps) * 1000:.0f} ms")
            assert max(gaps) < GAP_WORST_S * SLOW, f"{max(gaps):.2f} s without a write"
