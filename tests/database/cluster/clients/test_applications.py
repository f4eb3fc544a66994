"""MediaWiki, Prefect, Unleash and PowerDNS, unmodified, on three nodes. Only with CLUSTER_PROGRAMS=1.

They are kept under build/, listen on loopback, and have their telemetry and update checks turned off. Debian's packages
are unpacked, because installing them would start servers. CLUSTER_APPLICATIONS_REFERENCE=1 runs the same tests on a
temporary PostgreSQL instead.
"""
import contextlib
import glob
import json
import os
import re
import shutil
import signal
import subprocess
import urllib.parse
import urllib.request
from pathlib import Path

from cairntest import pgwire
from cairntest.check import equal, skip, soak, within
from cairntest.ports import free_ports
from cairntest.postgres import Postgres
from cairntest.processes import ROOT, Cluster, run_program, spawn, temporary_directory, until
from helpers.clients import install, npm_install

UNLEASH = "unleash-server@8.2.0"
PREFECT = ["prefect=3.6.23", "sqlalchemy<2.1", "greenlet"]


def succeed(*command, **options):
    code, text = run_program(command, 1800, **options)
    assert code == 0, f"{command}: {text[-3000:]}"
    return text


def unpack(*packages):
    """Returns the directory with the files of these Debian packages. Installs the libraries that they need."""
    home = f"{ROOT}/build/{packages[0]}"
    if not shutil.which("apt-get"):
        skip("needs Debian's packages")
    if not os.path.isdir(home):
        scratch = temporary_directory()
        succeed("apt-get", "download", *packages, cwd=scratch)
        for archive in glob.glob(f"{scratch}/*.deb"):
            succeed("dpkg-deb", "-x", archive, f"{scratch}/files")
            for library in re.findall(r"(?:^|, )(lib[\w.+-]+)", succeed("dpkg-deb", "-f", archive, "Depends")):
                install(f"file:/usr/share/doc/{library}", library)
        shutil.move(f"{scratch}/files", home)
    return home


@contextlib.contextmanager
def database():
    """Yields three ports, on which the user cairn finds the empty database app."""
    with Postgres() if os.environ.get("CLUSTER_APPLICATIONS_REFERENCE") else Cluster() as server:
        ports = [node.port for node in server.nodes] if isinstance(server, Cluster) else [server.port] * 3
        with pgwire.Connection(ports[0]) as sql:
            sql.run("CREATE DATABASE app")
            sql.run("ALTER DATABASE app SET default_transaction_isolation = 'read committed'")
        yield ports


def value(port, query):
    with pgwire.Connection(port, database="app") as sql:
        return sql.query(query).value


@contextlib.contextmanager
def serving(command, is_ready, **options):
    """Runs a server in a process group of its own, and shows the end of its output after a failure."""
    log = Path(temporary_directory(), "log")
    with log.open("w") as output:
        process = spawn(command, stdout=output, stderr=subprocess.STDOUT, start_new_session=True, **options)

    def has_started():
        assert process.poll() is None, f"{command[0]} has ended"
        with contextlib.suppress(OSError):
            return is_ready()
    try:
        until(f"{command[0]} serves", has_started, 900, 0.5)
        yield log
    except Exception:
        print(log.read_text()[-6000:])
        raise
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)


def request(port, path, body=None, **headers):
    """A body that is not bytes is sent as JSON."""
    if body is not None and not isinstance(body, bytes):
        body, headers = json.dumps(body).encode(), {"Content-Type": "application/json", **headers}
    with urllib.request.urlopen(urllib.request.Request(f"http://127.0.0.1:{port}{path}", body, headers),
                                timeout=300) as response:
        return json.loads(response.read() or "null")


@soak("CLUSTER_PROGRAMS")
def mediawiki_installs_edits_and_searches():
    for package in ("php-cli", "php-pgsql", "php-mbstring", "php-xml", "php-intl"):
        install(f"file:/usr/share/doc/{package}", package)
    code = f"{unpack('mediawiki', 'mediawiki-classes')}/usr/share/mediawiki"
    home, port = temporary_directory(), free_ports(1)
    env = {**os.environ, "MW_CONFIG_FILE": f"{home}/LocalSettings.php", "MW_INSTALL_PATH": code}

    def api(**fields):
        answer = request(port, "/api.php", urllib.parse.urlencode({"format": "json", **fields}).encode())
        assert "error" not in answer, answer
        return answer

    def edit(title, text):
        equal("Success", api(action="edit", title=title, text=text, token="+\\")["edit"]["result"])

    def search(words, what="text"):
        found = api(action="query", list="search", srsearch=words, srwhat=what)["query"]["search"]
        return sorted(page["title"] for page in found)

    with database() as ports:
        succeed("php", f"{code}/maintenance/install.php", "--dbtype=postgres", "--dbserver=127.0.0.1",
                f"--dbport={ports[0]}", "--dbname=app", "--dbuser=cairn", "--dbpass=none", f"--confpath={home}",
                f"--server=http://127.0.0.1:{port}", "--scriptpath=", "--pass=a long test password", "Trails", "Admin",
                env=env)
        settings = Path(env["MW_CONFIG_FILE"])
        within(settings.read_text(), "$wgPingback = false", "$wgUseInstantCommons = false")
        settings.write_text(settings.read_text() + f'$wgDBport = "{ports[1]}"; $wgCacheDirectory = "{home}";\n'
                            "$wgShowExceptionDetails = true;\n")
        succeed("php", f"{code}/maintenance/update.php", "--quick", env=env)
        with serving(["php", "-S", f"127.0.0.1:{port}", "-t", code], lambda: api(action="query"), env=env):
            edit("Stone markers", "Walkers stacked these stones above the [[River crossing|river]].")
            edit("River crossing", "The ford has stepping stones.")
            equal(["River crossing", "Stone markers"], search("stone"))
            equal(["Stone markers"], search("stacking walker"))
            equal(["Stone markers"], search("marker", "title"))
            edit("River crossing", "A bridge has replaced the ford.")
            equal(["River crossing"], search("bridges"))
            equal([], search("harbour"))
        equal("2", value(ports[2], "SELECT count(*) FROM mediawiki.revision JOIN mediawiki.page ON page_id = rev_page "
                                   "WHERE page_title = 'River_crossing'"))


FLOW = """
from prefect import flow, task

@task
def square(n):
    return n * n

@flow
def squares():
    return sum(square(n) for n in range(4))

print("the sum is", squares())
"""


@soak("CLUSTER_PROGRAMS")
def prefect_runs_a_flow():
    programs, home, port = f"{ROOT}/build/prefect/bin", temporary_directory(), free_ports(1)
    if not os.path.isdir(programs):
        if not shutil.which("micromamba"):
            skip("needs micromamba")
        succeed("micromamba", "create", "-y", "-p", os.path.dirname(programs), "--override-channels", "-c",
                "conda-forge", *PREFECT)
    Path(home, "flow.py").write_text(FLOW)
    with database() as ports:
        env = {**os.environ, "PATH": f"{programs}:{os.environ['PATH']}", "PREFECT_HOME": home, "DO_NOT_TRACK": "1",
               "PREFECT_SERVER_ANALYTICS_ENABLED": "false", "PREFECT_CLOUD_ENABLE_ORCHESTRATION_TELEMETRY": "false",
               "PREFECT_UI_ENABLED": "false", "PREFECT_API_URL": f"http://127.0.0.1:{port}/api",
               "PREFECT_API_DATABASE_TIMEOUT": "300", "PREFECT_API_DATABASE_CONNECTION_TIMEOUT": "300",
               "PREFECT_API_DATABASE_CONNECTION_URL": f"postgresql+asyncpg://cairn@127.0.0.1:{ports[0]}/app"}
        with serving([f"{programs}/prefect", "server", "start", "--host", "127.0.0.1", "--port", str(port)],
                     lambda: request(port, "/api/health"), env=env) as log:
            within(succeed(f"{programs}/python", f"{home}/flow.py", env=env), "the sum is 14")
            [run] = request(port, "/api/flow_runs/filter", {"flows": {"name": {"like_": "square"}}})
            equal("COMPLETED", run["state_type"])
            done = "SELECT count(*) FROM task_run WHERE state_type = 'COMPLETED'"
            until("the tasks are recorded", lambda: value(ports[1], done) == "4", 300, 0.5)
            equal([], re.findall(r"asyncpg\.exceptions\..*", log.read_text()))


@soak("CLUSTER_PROGRAMS")
def unleash_migrates_and_serves_a_flag():
    modules, port = npm_install("unleash", UNLEASH), free_ports(1)
    admin, client = "*:*.admin", "default:development.client"

    def server(database_port):
        env = {**os.environ, "DATABASE_URL": f"postgres://cairn@127.0.0.1:{database_port}/app", "DATABASE_SSL": "false",
               "HTTP_HOST": "127.0.0.1", "HTTP_PORT": str(port), "CHECK_VERSION": "false", "SEND_TELEMETRY": "false",
               "INIT_ADMIN_API_TOKENS": admin, "INIT_BACKEND_API_TOKENS": client}
        return serving(["node", f"{modules}/unleash-server/dist/server.js"],
                       lambda: request(port, "/health"), env=env)

    def flags():
        served = request(port, "/api/client/features", Authorization=client)["features"]
        return [(flag["name"], flag["enabled"]) for flag in served]

    with database() as ports:
        path = "/api/admin/projects/default/features"
        with server(ports[0]) as log:
            request(port, path, {"name": "door"}, Authorization=admin)
            request(port, f"{path}/door/environments/development/on", {}, Authorization=admin)
            until("the flag is served", lambda: flags() == [("door", True)], 300, 0.5)
            equal([], re.findall(r"\[ERROR\].*", log.read_text()))
        with server(ports[1]):
            equal([("door", True)], flags())


@soak("CLUSTER_PROGRAMS")
def powerdns_proves_that_a_name_is_missing():
    install("tool:dig", "bind9-dnsutils")
    files, home, port = unpack("pdns-server", "pdns-backend-pgsql"), temporary_directory(), free_ports(1)
    [modules] = glob.glob(f"{files}/usr/lib/*/pdns")

    def util(*words):
        return succeed(f"{files}/usr/bin/pdnsutil", f"--config-dir={home}", *words)

    def dig(name):
        _, text = run_program(["dig", "-r", "@127.0.0.1", "-p", port, "+dnssec", "+norecurse", "+time=30", name], 120)
        return re.sub(r"[ \t]+", " ", text)

    with database() as ports:
        succeed("psql", "-Xq", "-v", "ON_ERROR_STOP=1", f"postgresql://cairn@127.0.0.1:{ports[0]}/app", "-f",
                f"{files}/usr/share/pdns-backend-pgsql/schema/schema.pgsql.sql")
        Path(home, "pdns.conf").write_text("\n".join([
            f"module-dir={modules}", f"socket-dir={home}", "local-address=127.0.0.1", f"local-port={port}",
            "security-poll-suffix=", "launch=gpgsql", "gpgsql-host=127.0.0.1", f"gpgsql-port={ports[1]}",
            "gpgsql-dbname=app", "gpgsql-user=cairn", "gpgsql-dnssec=yes", "queue-limit=0", ""]))
        util("create-zone", "trail.test", "ns.trail.test")
        for name in ("alpha", "mike", "ns", "zulu"):
            util("add-record", "trail.test", name, "A", "192.0.2.1")
        util("secure-zone", "trail.test")
        util("rectify-zone", "trail.test")
        with serving([f"{files}/usr/sbin/pdns_server", f"--config-dir={home}"],
                     lambda: "NOERROR" in dig("mike.trail.test")):
            within(dig("mike.trail.test"), "IN A 192.0.2.1", "IN RRSIG A")
            within(dig("delta.trail.test"), "NXDOMAIN", "alpha.trail.test. 3600 IN NSEC mike.trail.test.", "RRSIG NSEC")
            within(dig("zz.trail.test"), "NXDOMAIN", "zulu.trail.test. 3600 IN NSEC trail.test.")
