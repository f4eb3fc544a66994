"""Row locks on real nodes: after kill -9, and beside a transaction that has filled the lock table."""
import threading
from concurrent.futures import ThreadPoolExecutor

from cairntest.check import equal, fails, test
from cairntest.processes import Cluster, until
from helpers.nodes import leader_of_everything

STATEMENTS = ["UPDATE event SET n = n + 1 WHERE id = {id}",
              "INSERT INTO event VALUES ({id}, 0) ON CONFLICT (id) DO UPDATE SET n = event.n + 1",
              "WITH e AS (UPDATE event SET n = n + 1 WHERE id = {id}) INSERT INTO booking (event) VALUES (0)",
              "SELECT n FROM event WHERE id = {id} FOR UPDATE"]


@test
def a_leaders_crash_fails_open_holders_but_no_statement_outside_a_transaction_block():
    stops, counts = threading.Event(), [0] * 8

    def repeat(number):
        with gateway.connect() as sql:
            while not stops.is_set():
                sql.query(STATEMENTS[number % len(STATEMENTS)].format(id=number + 1))
                counts[number] += 1

    def await_progress():
        goals = [count + 10 for count in counts]
        until("all clients go on", lambda: any(client.done() for client in clients)
              or all(count >= goal for count, goal in zip(counts, goals)), 120)

    with Cluster() as cluster, ThreadPoolExecutor(len(counts)) as pool:
        with cluster[1].connect() as sql:
            sql.query("CREATE TABLE event (id int PRIMARY KEY, n int);"
                      "CREATE TABLE booking (event int REFERENCES event);"
                      "INSERT INTO event SELECT generate_series(0, 8), 0")
        victim = leader_of_everything(cluster)
        gateway = cluster[victim.number % 3 + 1]
        holders = [gateway.connect() for _ in range(2)]
        for holder, statement in zip(holders, ["SELECT FROM event WHERE id = 0 FOR SHARE",
                                               "INSERT INTO booking VALUES (0)"]):
            holder.query(f"BEGIN ISOLATION LEVEL READ COMMITTED; {statement}")
        clients = [pool.submit(repeat, number) for number in range(len(counts))]
        try:
            await_progress()
            victim.kill()
            await_progress()
        finally:
            stops.set()
        for client in clients:
            client.result()
        for holder in holders:
            fails("40001", lambda: holder.query("COMMIT"))
        with gateway.connect() as sql:
            equal([(str(0 if number % 4 == 3 else count),) for number, count in enumerate(counts)],
                  sql.query("SELECT n FROM event WHERE id > 0 ORDER BY id").rows)


@test
def a_full_lock_table_skips_no_lock():
    with Cluster(nodes=1) as cluster:
        batch, first, second = (cluster[1].connect(timeout_s=300) for _ in range(3))
        batch.query("CREATE TABLE item (id int PRIMARY KEY); CREATE TABLE job AS SELECT 1 AS id")
        batch.query("INSERT INTO item SELECT 2 * generate_series(1, 105000)")
        batch.query("BEGIN ISOLATION LEVEL READ COMMITTED")
        batch.query("SELECT count(*) FROM (SELECT FROM item WHERE id <= 208000 FOR UPDATE) t")
        take = "BEGIN; SELECT id FROM job FOR UPDATE SKIP LOCKED"
        equal([[("1",)], []], [worker.query(take).rows for worker in (first, second)])
        second.query("COMMIT")
        fails("55P03", lambda: second.query("SELECT FROM item WHERE id = 208000 FOR SHARE NOWAIT"))
        equal("210000", second.query("SELECT id FROM item WHERE id = 210000 FOR UPDATE NOWAIT").value)
        second.query("BEGIN; INSERT INTO item VALUES (207999); COMMIT")
        equal(["COMMIT", "COMMIT"], [session.query("COMMIT").tag for session in (first, batch)])
