"""Who may connect to a node without --certs: Unix users, role and database names, and host names."""
import contextlib
import functools
import os
import pwd
import shutil
import signal
import socket
import struct
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from cairntest import check
from cairntest.check import equal, fails, needs_linux, not_within, skip, slow, test, within
from cairntest.etcd_tools import ENV, Http
from cairntest.ports import is_listening
from cairntest.processes import CAIRN, CAIRND, COMPILER, SLOW, Cluster, run_program, temporary_directory, until
from helpers.clients import CLUSTER_TESTS
from helpers.nodes import metric, page

OWNER, STRANGER = 65534, 65533
REFUSAL = "serves only the Unix user that runs it; to admit others, start it with --certs or --insecure"
SECRET = "CREATE TABLE patient AS SELECT 'confidential' AS diagnosis"


@functools.cache
def public_programs():
    """Other users may be unable to reach the build directory."""
    needs_linux("root's access to another user's node")
    if os.geteuid() != 0:
        skip("only root can act as other users")
    directory = temporary_directory()
    os.chmod(directory, 0o755)
    return shutil.copy(CAIRND, directory), shutil.copy(CAIRN, directory)


@functools.cache
def sandbox():
    """The variables that take sock_diag away from a node."""
    if SLOW > 1:
        skip("a sanitizer must be the first library")
    library = os.path.join(os.path.dirname(public_programs()[0]), "sandbox.so")
    equal(0, *run_program([*COMPILER, "-D_GNU_SOURCE", "-fPIC", "-shared", "-o", library,
                           os.path.join(CLUSTER_TESTS, "sandbox.c"), "-ldl"]))
    os.chmod(library, 0o755)
    return {"LD_PRELOAD": library}


def as_user(uid, **variables):
    return {"user": uid, "group": uid, "extra_groups": [], "cwd": "/",
            "env": {**ENV, "HOME": "/", "LC_ALL": "C", **variables}}


def start_as_owner(*flags, host="127.0.0.1", prefix=(), **variables):
    cairnd, cluster = public_programs()[0], Cluster(nodes=1)
    node = cluster[1]
    os.chown(cluster.directory, OWNER, OWNER)
    node.command = lambda: [*prefix, cairnd, "--node-id=1", f"--port={node.port}", f"--data={node.data}",
                            f"--host={host}", f"--found={host}:{node.port}", *flags]
    node.start(**as_user(OWNER, **variables))
    return cluster


def owned_cluster(*flags, host="127.0.0.1", **variables):
    """One node that OWNER runs, with a table and a key."""
    cluster = start_as_owner(*flags, host=host, **variables)
    node = cluster[1]
    with until("the node serves", lambda: node.connect(host=host.strip("[]"))) as sql:
        sql.run(SECRET)
    equal(0, *run_program([CAIRN, "kv", "put", "patient", "confidential", f"--host={host}:{node.port}"]))
    return cluster


def readers(host, port):
    """A command for each protocol, with a part of what it prints when it is admitted."""
    check.needs("etcdctl")
    cairn, address = public_programs()[1], f"{host}:{port}"
    psql = ["psql", "-XAtw", "-c", "TABLE patient"]
    return [([*psql, f"postgresql://cairn@{address}/cairn?sslmode=prefer"], "confidential"),
            ([*psql, f"postgresql://cairn@{address}/cairn?sslmode=disable"], "confidential"),
            (["curl", "-sg", f"http://{address}/kv/patient"], "confidential"),
            (["curl", "-sg", f"http://{address}/metrics"], "cairn_"),
            (["etcdctl", f"--endpoints=http://{address}", "get", "patient"], "confidential"),
            ([cairn, "sql", f"--host={address}", "-c", "TABLE patient"], "confidential"),
            ([cairn, "kv", "get", "patient", f"--host={address}"], "confidential"),
            ([cairn, "feed", "patient", "--initial-scan", "--until=now", f"--host={address}"], "confidential"),
            ([cairn, "node", "list", f"--host={address}"], str(port))]


def check_only_the_owner_reads(commands):
    for command, answer in commands:
        text = run_program(command, **as_user(OWNER))[1]
        within(text, answer)
        not_within(text, REFUSAL)
        text = run_program(command, **as_user(STRANGER))[1]
        within(text, REFUSAL)
        not_within(text, "confidential")


@test
def another_unix_user_is_told_the_remedy_in_every_protocol():
    cluster = owned_cluster()
    check_only_the_owner_reads(readers("127.0.0.1", cluster.port))
    within(cluster[1].log_text(), "connection refused", REFUSAL)
    cluster.kill_all()


def check_addresses(**variables):
    try:
        socket.create_server(("::1", 0), family=socket.AF_INET6).close()
    except OSError:
        skip("this machine has no IPv6")
    for listens, dials in ("[::1]", "[::1]"), ("127.0.0.2", "127.0.0.2"), ("127.0.0.1", "[::ffff:127.0.0.1]"):
        cluster = owned_cluster(host=listens, **variables)
        check_only_the_owner_reads(readers(dials, cluster.port)[1:3])
        cluster.kill_all()


def check_closed_socket(**variables):
    cluster = owned_cluster(**variables)
    node, request = cluster[1], r"PUT /kv/patient HTTP/1.0\r\nContent-Length: 6\r\n\r\nforged"
    node.process.send_signal(signal.SIGSTOP)
    equal(0, *run_program(["bash", "-c", f"printf '{request}' >/dev/tcp/127.0.0.1/{node.port}"], **as_user(STRANGER)))
    fin_wait_2 = f" 0100007F:{node.port:04X} 05 "  # in which the socket has lost its user
    until("the close is acknowledged", lambda: fin_wait_2 in Path("/proc/net/tcp").read_text())
    node.process.send_signal(signal.SIGCONT)
    equal((200, "confidential"), page(node, "/kv/patient"))
    equal(1, metric(node, "cairn_rest_requests_total"))
    within(node.log_text(), "connection refused", "the client has closed its socket")
    cluster.kill_all()


@test
def the_user_is_found_at_every_kind_of_loopback_address():
    check_addresses()


@test
def a_client_that_has_closed_its_socket_is_not_taken_for_root():
    check_closed_socket()


@slow
def without_sock_diag_the_user_is_found_in_proc():
    check_addresses(**sandbox())
    check_closed_socket(**sandbox())


def check_user_namespace(mapping, **variables):
    """The node is user 65534 in a namespace that shows every other user under that ID too."""
    public_programs()
    prefix = ["unshare", "--user", *mapping]
    if run_program([*prefix, "true"], **as_user(OWNER))[0] != 0:
        skip("an ordinary user cannot create a user namespace here")
    cluster = start_as_owner(prefix=prefix, **variables)
    inside = ["nsenter", "--user", "--preserve-credentials", f"--target={cluster[1].process.pid}"]
    until("the node listens", lambda: is_listening(cluster.port))
    for words in ["sql", "-c", SECRET], ["kv", "put", "patient", "confidential"]:
        equal(0, *run_program([*inside, public_programs()[1], *words, f"--port={cluster.port}"], **as_user(OWNER)))
    for command, answer in readers("127.0.0.1", cluster.port):
        within(run_program([*inside, *command], **as_user(OWNER))[1], answer)
        text = run_program(command, **as_user(STRANGER))[1]
        within(text, "user namespace hides the client's Unix user", "--certs or --insecure")
        not_within(text, "confidential")
    within(cluster[1].log_text(), "connection refused", "user namespace")
    cluster.kill_all()


@test
def a_user_that_a_namespace_does_not_map_is_not_taken_for_the_owner():
    check_user_namespace(["--map-user=65534", "--map-group=65534"])


@slow
def a_namespace_without_a_map_or_sock_diag_admits_no_other_user():
    check_user_namespace([], **sandbox())


@test
def a_node_that_cannot_identify_users_refuses_them_and_says_why():
    cluster = Cluster(nodes=1)
    node = cluster[1].start(env={**os.environ, **sandbox(), "SANDBOX_HIDES_PROC": "1"})
    until("the node listens", lambda: is_listening(node.port))
    fails("28000", node.connect, "cannot identify Unix users on this system; start it with --certs or --insecure")
    cluster.kill_all()


@test
def a_cancel_request_works_although_its_socket_is_closed_already():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql, cluster[1].connect() as observer:
        def cancel_when_asleep():
            until("the statement runs", lambda: observer.query(
                f"SELECT FROM pg_stat_activity WHERE pid = {sql.pid} AND state = 'active'").rows)
            cluster[1].process.send_signal(signal.SIGSTOP)
            with socket.create_connection(("127.0.0.1", cluster.port)) as request:
                request.sendall(struct.pack("!IIII", 16, 80877102, sql.pid, sql.key))
            cluster[1].process.send_signal(signal.SIGCONT)

        with ThreadPoolExecutor(1) as pool:
            cancelled = pool.submit(cancel_when_asleep)
            fails("57014", lambda: sql.query("SELECT pg_sleep(600)"))
            cancelled.result()


@test
def insecure_admits_other_unix_users_and_any_host_name():
    cluster = owned_cluster("--insecure")
    for command, answer in readers("127.0.0.1", cluster.port):
        within(run_program(command, **as_user(STRANGER))[1], answer)
    equal((200, b"confidential"), Http(cluster.port).ask("GET", "/kv/patient", Host="db.example"))
    fails("28000", lambda: cluster[1].connect(user="anna"))
    cluster.kill_all()


@test
def psql_needs_no_names_for_the_owner_and_for_root():
    cluster = owned_cluster()
    for uid in OWNER, 0:
        name = pwd.getpwuid(uid).pw_name
        equal((0, f"{name}|{name}|confidential\n"),
              run_program(["psql", "-XAt", "-h", "127.0.0.1", "-p", cluster.port, "-c",
                           "SELECT current_user, current_database(), * FROM patient"], **as_user(uid)))
    cluster.kill_all()


@test
def bare_psql_and_cairn_see_the_same_tables_for_the_unix_user_postgres():
    cairn = public_programs()[1]
    uid = next((user.pw_uid for user in pwd.getpwall() if user.pw_name == "postgres"), None)
    if uid is None:
        skip("there is no Unix user postgres")

    def output_of(*command):
        status, text = run_program(command, **as_user(uid))
        equal(0, status, text)
        return text

    cluster = owned_cluster("--insecure")
    port, backups = f"--port={cluster.port}", temporary_directory()
    os.chown(backups, uid, uid)
    output_of("psql", "-X", "-h", "127.0.0.1", port, "-c", "CREATE TABLE notes AS SELECT 'from psql' AS body")
    within(output_of(cairn, "sql", port, "-c", "TABLE notes"), "from psql")
    within(output_of(cairn, "feed", "notes", port, "--initial-scan", "--until=now"), "from psql")
    within(output_of(cairn, "sql", port, "--database=cairn", "-c", "TABLE patient"), "confidential")
    output_of(cairn, "backup", port, f"--to={backups}")
    cluster.kill_all()


@test
def unknown_names_are_refused_with_the_remedy():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as sql:
        sql.run(f"{SECRET}; CREATE USER app")
        with cluster[1].connect(user="app") as app:
            fails("42501", lambda: app.query("TABLE patient"))
        sql.run("DROP ROLE app")
        fails("28000", lambda: cluster[1].connect(user="app"))
        fails("3D000", lambda: cluster[1].connect(database="shop_test"))
        for words, remedy in ((["sql", "--user=app", "-c", "TABLE patient"], "CREATE USER"),
                              (["sql", "--database=shpo", "-c", "TABLE patient"], "CREATE DATABASE"),
                              (["feed", "patient", "--database=shpo", "--until=now"], "CREATE DATABASE")):
            status, text = cluster.cairn(*words)
            equal(1, status, text)
            within(text, "does not exist", remedy)
        within(run_program([CAIRN, "sql", f"--port={cluster.port}", "-c", "SELECT 'I am ' || current_user"],
                           env={**os.environ, "USER": "anna"})[1], "I am cairn")


@test
def a_host_name_that_a_web_page_could_control_is_refused_on_every_route():
    with Cluster(nodes=1) as cluster:
        def ask(host, path="/kv/token", method="GET"):
            with contextlib.closing(Http(cluster.port)) as web:
                return web.ask(method, path, "confidential" if method == "PUT" else None, Host=host)

        equal(200, ask("localhost", method="PUT")[0])
        for host in "127.0.0.1", f"127.0.0.1:{cluster.port}", "[::1]:1", "LocalHost:9001":
            equal((200, b"confidential"), ask(host), host)
        for host in "pages.example", "localhost.pages.example:1", "127.0.0.1.pages.example", "0x7f.example":
            for route in ("/kv/token", "GET"), ("/v3/kv/range", "POST"), ("/", "GET"), ("/cluster.json", "GET"):
                status, body = ask(host, *route)
                equal(403, status, f"{host} {route}")
                within(body.decode(), "use its IP address or localhost")
