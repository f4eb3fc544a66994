"""TPC-C's consistency check passes after nodes were killed during the run, and notices damage.

Runs when CLUSTER_TPCC_ROUNDS gives the number of kills. TPCC_DIR must name a checkout of sysbench-tpcc.
"""
import os
import random
import sys
from concurrent.futures import ThreadPoolExecutor

from cairntest.check import equal, say, skip, soak
from cairntest.processes import ROOT, SLOW, until

ROUNDS = int(os.environ.get("CLUSTER_TPCC_ROUNDS", "0"))
SEED = int(os.environ.get("CLUSTER_SEED", random.randrange(10 ** 6)))
WAREHOUSES, ORDERS_PER_PHASE, RUN_S = 1, 50, 5
TIMEOUT_S = 300 * SLOW


def orders(node):
    with node.connect(timeout_s=TIMEOUT_S) as connection:
        return int(connection.query("SELECT sum(d_next_o_id) FROM district1").value)


def await_orders(node):
    """Returns the number of orders, when it has grown."""
    target = until("the orders are counted", lambda: orders(node), TIMEOUT_S) + ORDERS_PER_PHASE
    until("orders are committed", lambda: orders(node) >= target, TIMEOUT_S, 0.1)
    return target


def keep_running(run, node, finished):
    """sysbench ends when it loses its connection or cannot learn an outcome. Returns how often that happened."""
    failures = 0
    while not finished:
        until(f"node {node.number} serves", node.serves, TIMEOUT_S)
        try:
            run(node)
        except SystemExit as failure:
            say(f"through node {node.number}: {str(failure).partition('exited ')[2].splitlines()[0]}")
            failures += 1
    return failures


def kill_in_turn(cluster, generator):
    for number in range(ROUNDS):
        victim = cluster.clock_leader() if number % 2 == 0 else generator.choice(cluster.nodes)
        survivor = cluster[victim.number % len(cluster.nodes) + 1]
        committed = await_orders(victim)
        say(f"node {victim.number} is killed")
        victim.kill()
        assert until("the orders are counted", lambda: orders(survivor), TIMEOUT_S) >= committed, "orders were lost"
        await_orders(survivor)
        victim.start().await_serving(TIMEOUT_S)


@soak("CLUSTER_TPCC_ROUNDS")
def tpcc_stays_consistent_while_nodes_are_killed():
    sys.path.append(f"{ROOT}/final/bench")
    from support import peer_servers
    import tpcc

    def run(node):
        tpcc.run(peer_servers.Server(server.column, [node.port], []), WAREHOUSES, RUN_S, threads=2)

    if not tpcc.CHECKOUT:
        skip("TPCC_DIR does not name a checkout of sysbench-tpcc")
    say(f"CLUSTER_SEED={SEED}")
    try:
        tpcc.backup(WAREHOUSES).result()
        # With four nodes and small ranges, a transaction has several leaders.
        with peer_servers.cairn(1, "--range-size=16M") as server:
            tpcc.restore(server, WAREHOUSES)
            server.grow(4)
            finished = []
            with ThreadPoolExecutor(len(server.ports)) as pool:
                clients = [pool.submit(keep_running, run, node, finished) for node in server.cluster.nodes]
                try:
                    kill_in_turn(server.cluster, random.Random(SEED))
                finally:
                    finished.append(True)
            assert sum(client.result() for client in clients) > 0, "no client noticed a kill"
            equal([], tpcc.inconsistencies(server, WAREHOUSES))
            server.sql("UPDATE district1 SET d_ytd = d_ytd + 1 WHERE d_id = 1;"
                       "DELETE FROM order_line1 WHERE (ol_w_id, ol_d_id, ol_o_id, ol_number) = (1, 2, 3000, 1)")
            failed = tpcc.inconsistencies(server, WAREHOUSES)
            assert {f"Check {number}, warehouse: 1 FAILED" for number in (1, 4, 9)} <= set(failed), failed
    except SystemExit as failure:  # how the benchmark's functions report one
        raise AssertionError(failure) from None
