"""At SERIALIZABLE, SKIP LOCKED is a read of what it has scanned, except the rows that it has skipped."""
from cairntest.check import equal, fails, test
from cairntest.processes import Cluster

TAKE = "SELECT id FROM job WHERE state = 'new' ORDER BY {order} LIMIT 1 FOR UPDATE SKIP LOCKED"
# The options of the table, its index, and the workers' order. Job n has the ID 10 * n and the position n.
QUEUES = [("", "", "id"), ("WITH (hash_shards = 3)", "", "id"), ("", "(state, position)", "position"),
          ("", "(position) WHERE state = 'new'", "position"), ("WITH (hash_shards = 3)", "(state, id)", "id")]


def queues():
    """Yields three sessions, the workers' query, and the sign of the IDs, for each queue in both directions."""
    with Cluster(nodes=1) as cluster:
        sessions = [cluster[1].connect() for _ in range(3)]
        for options, index, order in QUEUES:
            for sign, direction in (1, "ASC"), (-1, "DESC"):
                sessions[0].query("DROP TABLE IF EXISTS job")
                sessions[0].query(f"CREATE TABLE job (id int PRIMARY KEY, position int, state text) {options}")
                if index:
                    sessions[0].query(f"CREATE INDEX ON job {index}")
                sessions[0].query(f"INSERT INTO job SELECT {sign} * 10 * n, {sign} * n, 'new' "
                                  "FROM generate_series(1, 9) n")
                yield *sessions, TAKE.format(order=f"{order} {direction}"), sign


def work(session, take):
    session.query("BEGIN")
    job = int(session.query(take).value)
    session.query(f"UPDATE job SET state = 'done' WHERE id = {job}")
    return job


@test
def workers_of_an_indexed_queue_conflict_neither_with_each_other_nor_with_new_jobs_behind():
    for first, second, third, take, sign in queues():
        for commits in (first, second, third), (third, second, first):
            jobs = [work(session, take) for session in (first, second, third)]
            equal([jobs[0] + sign * 10 * n for n in range(3)], jobs, take)
            for session in commits:
                equal("COMMIT", session.query("COMMIT").tag)
        work(first, take)
        second.query(f"INSERT INTO job VALUES ({sign * 100}, {sign * 10}, 'new')")
        equal("COMMIT", first.query("COMMIT").tag)


@test
def a_new_job_ahead_of_the_one_that_was_taken_is_a_conflict():
    for first, second, producer, take, sign in queues():
        for job, position in (5, 0), (15, 1):  # before the skipped job, and between it and the taken one
            equal([sign * 10, sign * 20], [work(first, take), work(second, take)])
            producer.query(f"INSERT INTO job VALUES ({sign * job}, {sign * position}, 'new')")
            fails("40001", lambda: second.query("COMMIT"))
            first.query("ROLLBACK")
            producer.query(f"DELETE FROM job WHERE id = {sign * job}")


@test
def a_worker_that_finds_no_job_relies_on_the_whole_queue():
    for first, second, producer, take, sign in queues():
        first.query("BEGIN; SELECT FROM job FOR UPDATE")
        second.query("BEGIN")
        equal([], second.query(take).rows)
        second.query(f"INSERT INTO job VALUES ({sign * 200}, {sign * 20}, 'new')")
        first.query("UPDATE job SET state = 'done'; COMMIT")
        equal("COMMIT", second.query("COMMIT").tag)  # it has skipped those rows
        for session in first, second:
            session.query("BEGIN")
            equal([], session.query(take.replace("'new'", "'new' AND id % 7 = 0")).rows)
        for session, job in (first, 700), (second, 1400):
            session.query(f"INSERT INTO job VALUES ({sign * job}, {sign * job}, 'new')")
        first.query("COMMIT")
        fails("40001", lambda: second.query("COMMIT"))


@test
def a_job_that_changes_after_the_snapshot_is_passed_if_it_is_done_but_not_returned_out_of_order():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as worker, cluster[1].connect() as other:
        other.query("CREATE TABLE job (id int PRIMARY KEY, position int, state text); CREATE TABLE log (n int);"
                    "CREATE INDEX ON job (state, position);"
                    "INSERT INTO job SELECT n, n, 'new' FROM generate_series(1, 3) n")
        take = TAKE.format(order="position")
        worker.query("BEGIN; TABLE log")
        other.query("UPDATE job SET state = 'done' WHERE id = 1")
        equal("2", worker.query(take).value)
        equal("COMMIT", worker.query("COMMIT").tag)
        worker.query("BEGIN; TABLE log")
        other.query("UPDATE job SET position = 9 WHERE id = 2")
        fails("40001", lambda: worker.query(take))
