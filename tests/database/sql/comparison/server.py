"""One build of Cairn, as a storage node and a gateway. Sessions use the gateway, so its metrics see all their work."""
import contextlib
import http.client
import re
import time

from answers import Failure, ask
from cairntest import pgwire, processes
from comparison.work import Work, rows_in, with_whole_lists
from comparison.workloads import QUERY, WRITE
from generators.random_parameters import Execution, with_literals

ADMIN, ORDINARY = ROLES = ("cairn", "ordinary")
TIMEOUT_S = 120  # only ends a statement that hangs
FLAGS = ["--cache=128M", "--sql-memory=1G", "--analyze-after=1000h"]


def has_plan(statement):
    return QUERY.match(statement) or WRITE.match(statement) or isinstance(statement, Execution)


class Node(processes.Node):
    def __init__(self, cluster, number, program):
        super().__init__(cluster, number, f"{cluster.directory}/n{number}")
        self.program = program
        self.joins = number > 1

    def command(self):
        _, *flags = super().command()
        return [self.program, *flags, *(["--gateway"] if self.joins else [])]


class Server:
    def __init__(self, name, program, may_crash):
        self.name = name
        self.may_crash = may_crash  # a release cannot be fixed, so it is restarted
        self.cluster = processes.Cluster(nodes=2, flags=FLAGS, room=0)
        self.cluster.nodes = [Node(self.cluster, number, program) for number in (1, 2)]
        self.gateway = self.cluster[2]
        self.sessions = {}
        self.settings = []
        self.sizes = {}
        self.idle_bytes_per_s = 0
        self.databases = 0
        self.granted = False

    def __enter__(self):
        self.cluster.start()
        with self.gateway.connect() as admin:
            admin.run(f"CREATE USER {ORDINARY}; CREATE ROLE function_owner")
        before, start = self.counters(), time.monotonic()
        time.sleep(2)
        self.idle_bytes_per_s = (self.counters().bytes - before.bytes) / (time.monotonic() - start)
        return self

    def __exit__(self, *exception):
        self.cluster.__exit__(*exception)

    def open_empty_database(self):
        """The last one stays, because deleting its rows would add to the counters."""
        self.databases += 1
        with self.gateway.connect() as admin:
            admin.query(f"CREATE DATABASE workload{self.databases}")
        self.settings = [f"SET statement_timeout = '{TIMEOUT_S}s'"]
        self.connect()

    def connect(self):
        for session in self.sessions.values():
            session.close()
        for role in ROLES:
            session = self.gateway.connect(user=role, database=f"workload{self.databases}", timeout_s=3 * TIMEOUT_S)
            self.sessions[role] = session
            for setting in self.settings:
                ask(session, setting)

    def ask(self, role, step):
        session = self.sessions[role]
        try:
            answer = ask(session, "; ".join(step), ordered=True)
        except pgwire.Lost:
            if not self.may_crash:
                raise
            self.cluster.kill_all()
            self.cluster.start()
            self.connect()
            return Failure("08006", "the server crashed")
        if session.status != "I":
            session.query("ROLLBACK")
        return answer

    def set_up(self, step):
        self.sizes.clear()
        self.granted = False
        if re.match(r"(RE)?SET\b", step[0], re.IGNORECASE):
            self.settings += step
            self.ask(ORDINARY, step)
        return self.ask(ADMIN, step)

    def grant(self):
        """Functions get an ordinary owner, because a superuser's privileges are never looked up."""
        admin = self.sessions[ADMIN]
        admin.query(f"GRANT ALL ON ALL TABLES IN SCHEMA public TO {ORDINARY}, function_owner")
        functions = admin.query("SELECT quote_ident(proname) FROM pg_proc p JOIN pg_namespace n "
                                "ON n.oid = pronamespace WHERE nspname = 'public' AND prosecdef")
        for name, in functions.rows:
            admin.query(f"ALTER FUNCTION public.{name} OWNER TO function_owner")
        self.granted = True

    def counters(self):
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.gateway.port, timeout=TIMEOUT_S)) as web:
            web.request("GET", "/metrics")
            page = web.getresponse().read().decode()
        totals = {name: int(count) for name, count in re.findall(r"^cairn_(\w+)_total (\d+)$", page, re.MULTILINE)}
        return Work(rows=0, bytes=totals["rpc_bytes_in"] + totals["rpc_bytes_out"],
                    requests=totals["kv_remote_calls"], transactions=totals["txn_begun"])

    def count_rows(self, table, bounds):
        """Bounds with outer values count as the whole table, and a table that is not on the search path as empty."""
        if (table, bounds) not in self.sizes:
            answer = self.ask(ADMIN, [f"SELECT count(*) FROM {table} WHERE {bounds}"])
            if answer.sqlstate:
                return 0 if bounds == "true" else self.count_rows(table, "true")
            self.sizes[table, bounds] = int(answer.rows[0][0])
        return self.sizes[table, bounds]

    def explain(self, role, step, options):
        """The lines of the plans of the step's statements, or None if it fails."""
        answer = self.ask(role, [f"EXPLAIN ({options}) {text}" if has_plan(text) else text for text in step])
        if answer.sqlstate:
            return None
        return [text.with_literals(row[0]) if isinstance(text, Execution) else row[0]
                for text, result in zip(step, answer) for row in result.rows]

    def measure(self, role, step):
        """The answer, and the work unless the step fails. It runs twice; the first run also fills the caches."""
        if not self.granted:
            self.grant()
        plan = self.explain(role, step, "ANALYZE, COSTS off, TIMING off")
        before, start = self.counters(), time.monotonic()
        answer = self.ask(role, step)
        work = Work(*(end - begin for begin, end in zip(before, self.counters())))
        idle_bytes = round(self.idle_bytes_per_s * (time.monotonic() - start))
        if answer.sqlstate or plan is None:
            return answer, None
        plan = [with_whole_lists(line, "; ".join(with_literals(step))) for line in plan]
        return answer, work._replace(rows=rows_in(plan, self.count_rows), bytes=max(work.bytes - idle_bytes, 0))
