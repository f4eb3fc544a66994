"""Frameworks with their default settings, and PostgreSQL 18's tools. Only with CLUSTER_PROGRAMS=1.

The tools come from PG18_BIN, or else are installed from conda-forge if micromamba is there.
"""
import difflib
import os
import shutil

from cairntest.check import equal, skip, soak
from cairntest.postgres import Postgres
from cairntest.processes import ROOT, Cluster, run_program, temporary_directory
from test_clients import HERE
from test_programs import install

NPM_HOME = f"{ROOT}/build/orms"
NPM_PACKAGES = ["pg@8.13.1", "sequelize@6.37.5", "typeorm@0.3.20", "drizzle-orm@0.38.3", "drizzle-kit@0.30.1",
                "@mikro-orm/core@6.4.2", "@mikro-orm/postgresql@6.4.2"]


def client(port, *command, cwd=None):
    env = {**os.environ, "PGHOST": "127.0.0.1", "PGPORT": str(port), "PGUSER": "cairn", "PGDATABASE": "cairn",
           "DBPORT": str(port), "DBUSER": "cairn", "DBNAME": "cairn"}
    code, text = run_program(command, 900, env=env, cwd=cwd)
    assert code == 0, f"{command}: {text}"
    return text


def copy_project(name):
    return shutil.copytree(f"{HERE}/programs/{name}", f"{temporary_directory()}/{name}")


def same_lines(expected, actual):
    assert expected.strip(), "there is nothing to compare"
    assert expected == actual, "\n".join(difflib.unified_diff(expected.splitlines(), actual.splitlines(), n=1))


def life_cycle(command, ports, restart):
    project = copy_project("orms")
    os.symlink(f"{NPM_HOME}/node_modules", f"{project}/node_modules")
    text = client(ports[0], *command, "create", cwd=project) + client(ports[1], *command, "migrate", cwd=project)
    restart()
    return text + client(ports[2], *command, "query", cwd=project)


def compare_life_cycles(*command):
    """Each phase uses another node, and all nodes are killed before the last."""
    if command[0] == "node" and not os.path.isdir(f"{NPM_HOME}/node_modules/@mikro-orm"):
        client(0, "npm", "install", "--prefix", NPM_HOME, "--no-audit", "--no-fund", *NPM_PACKAGES)
    with Postgres() as postgres:
        expected = life_cycle(command, [postgres.port] * 3, lambda: None)
    with Cluster() as cluster:
        ports = [node.port for node in cluster.nodes]
        same_lines(expected, life_cycle(command, ports, lambda: (cluster.kill_all(), cluster.start())))


@soak("CLUSTER_PROGRAMS")
def sequelize_gets_what_postgresql_answers():
    compare_life_cycles("node", "use_sequelize.js")


@soak("CLUSTER_PROGRAMS")
def typeorm_gets_what_postgresql_answers():
    compare_life_cycles("node", "use_typeorm.js")


@soak("CLUSTER_PROGRAMS")
def drizzle_gets_what_postgresql_answers():
    compare_life_cycles("node", "use_drizzle.js")


@soak("CLUSTER_PROGRAMS")
def mikro_orm_finds_the_schema_that_it_wrote():
    compare_life_cycles("node", "use_mikro_orm.js")


@soak("CLUSTER_PROGRAMS")
def active_record_gets_what_postgresql_answers():
    install("file:/usr/share/doc/ruby-activerecord", "ruby-activerecord")
    install("file:/usr/share/doc/ruby-pg", "ruby-pg")
    compare_life_cycles("ruby", "use_active_record.rb")


@soak("CLUSTER_PROGRAMS")
def an_asyncpg_pool_gets_what_postgresql_answers():
    compare_life_cycles("/usr/bin/python3", "use_asyncpg.py")


@soak("CLUSTER_PROGRAMS")
def django_runs_its_tests_in_a_database_of_their_own():
    install("python:django", "python3-django")
    manage = ["/usr/bin/python3", f"{copy_project('django')}/manage.py"]
    with Cluster() as cluster, cluster[2].connect() as connection:
        port = cluster[1].port
        client(port, *manage, "makemigrations", "shop")
        client(port, *manage, "migrate")
        connection.query("INSERT INTO shop_tag (name) VALUES ('production')")
        text = client(port, *manage, "test", "--noinput", "shop")
        assert "Ran 3 tests" in text and "Destroying test database" in text, text
        equal("production", connection.query("SELECT string_agg(name, ',') FROM shop_tag").value)
        equal([], connection.query("SELECT 1 FROM pg_database WHERE datname = 'test_cairn'").rows)


def find_version_18():
    home = f"{ROOT}/build/postgresql-18"
    path = os.environ.get("PG18_BIN", f"{home}/bin")
    if not os.path.isdir(path) and shutil.which("micromamba"):
        client(0, "micromamba", "create", "-y", "-p", home, "-c", "conda-forge", "postgresql=18")
    return path if os.path.isdir(path) else skip("PostgreSQL 18 is not installed; set PG18_BIN")


@soak("CLUSTER_PROGRAMS")
def version_18_tools_load_dump_and_restore():
    tools, archive = find_version_18(), f"{temporary_directory()}/dump"
    with Cluster(nodes=1) as cluster:
        def run(name, *arguments):
            return client(cluster[1].port, f"{tools}/{name}", *arguments)

        run("pgbench", "-i", "--foreign-keys")
        assert "processed: 20/20" in run("pgbench", "-t", "20")
        run("psql", "-Xc", """CREATE TYPE size AS ENUM ('small', 'large');
            CREATE TABLE shirt (id serial PRIMARY KEY, s size DEFAULT 'small' CHECK (s < 'large'), others size[]);
            INSERT INTO shirt (others) VALUES ('{large}')""")
        run("pg_dump", "-Fc", "-f", archive)
        run("createdb", "restored")
        run("pg_restore", "--exit-on-error", "-d", "restored", archive)
        equal("100000\n", run("psql", "-XAtc", "SELECT count(*) FROM pgbench_accounts", "restored"))
        same_lines(*(run("pg_dump", "--restrict-key=same", name) for name in ("cairn", "restored")))
