"""Users of a secure cluster, through stock clients. tests/final/reference/test_access.c has the full table."""
import functools
import json
import os
import signal

from cairntest.check import equal, needs, skip, soak, test, within
from cairntest.processes import until
from cairntest.secure import SecureCluster, run
from helpers.clients import CLUSTER_TESTS, JDBC, install, node_modules
from helpers.tls import new_ca, psql

# Clients normalize the first of these. The others have a character that is newer than SASLprep's
# tables, one that it prohibits, and letters of both writing directions.
UNICODE_PASSWORDS = ["secret-e\u0301\u00a0\ufb01\u00ad", "secret-\u2764\ufe0f\U0001faa8", "secret-\ufb01\u200e",
                     "secret-\ufb01\u05d0"]


@functools.cache
def shared():
    cluster = SecureCluster(2)
    cluster.start("--secure", "--log-level=debug")
    cluster.sql("".join(f"CREATE USER u{i} PASSWORD '{word}';" for i, word in enumerate(UNICODE_PASSWORDS))
                + "CREATE USER ada PASSWORD 'secret-ada' IN ROLE pg_read_all_keys;"
                "CREATE USER app IN ROLE pg_write_all_keys")
    return cluster


def finish():
    if shared.cache_info().currsize:
        shared().stop()


@test
def psql_logs_in_with_scram_or_a_certificate():
    cluster = shared()
    for binding in ("require", "disable"):
        equal("ada", psql(f"{cluster.libpq('ada', 'secret-ada', node=2)} channel_binding={binding}"))
    for i, password in enumerate(UNICODE_PASSWORDS):
        equal(f"u{i}", psql(cluster.libpq(f"u{i}", password)))
    equal("app", psql(cluster.libpq("app")))
    equal("t|TLSv1.3|/CN=app", psql(cluster.libpq("app"), "SELECT DISTINCT ssl, version, client_dn FROM pg_stat_ssl"))
    for user in ("ada", "nobody"):
        within(psql(cluster.libpq(user, "secret-no", node=2), status=2),
               f'password authentication failed for user "{user}"')
    within(psql(f"{cluster.libpq('app')} user=cairn", status=2), "no password supplied")
    within(psql(f"{cluster.libpq()} sslrootcert={new_ca()}/ca.crt", status=2), "certificate verify failed")


@test
def a_node_names_its_ca_when_it_asks_for_a_certificate():
    needs("openssl")
    text = run("sh", "-c", f"openssl s_client -connect 127.0.0.1:{shared().port} -CAfile {shared().ca} </dev/null")
    within(text, "Acceptable client certificate CA names\nCN")


@test
def the_command_line_logs_in_with_a_password():
    ada = functools.partial(shared().cairn, "--user=ada", CAIRN_PASSWORD="secret-ada")
    within(ada("sql", "-c", "SELECT current_user"), " ada")
    within(ada("sql", "--user=u0", "-c", "SELECT 1", status=1), "password authentication failed")
    suggestion = ada("sql", "-c", "\\dp", status=1).splitlines()[-1]
    equal((False, "ada\n"), ("client.ada" in suggestion,
                             run("sh", "-c", f"{suggestion} -XAtc 'SELECT user'", PGPASSWORD="secret-ada")))
    ada("kv", "get", "missing", status=1)
    within(ada("kv", "put", "k", "v", status=3), "permission denied")
    within(ada("status", status=1), "administrator's certificate")


@test
def etcdctl_and_curl_use_the_same_users():
    cluster = shared()
    cluster.etcdctl("put", "stone", "slate", certificate="app")
    equal("stone\nslate\n", cluster.etcdctl("--user=ada:secret-ada", "get", "stone"))
    within(cluster.etcdctl("--user=ada:secret-ada", "del", "stone", status=None), "permission denied")
    within(cluster.etcdctl("--user=ada:secret-no", "get", "stone", status=None), "authentication failed")
    within(cluster.etcdctl("get", "stone", status=None), "user name is empty")
    equal("slate200", cluster.curl("/kv/stone", "-u", "ada:secret-ada"))
    equal("401", cluster.curl("/kv/stone")[-3:])
    within(cluster.curl("/", "-u", "ada:secret-ada"), "requires membership in pg_monitor\n401")
    within(cluster.curl("/cluster.json", "-u", "ada:secret-ada"), "requires membership in pg_monitor\n403")
    equal("403", cluster.curl("/kv/stone", certificate="pg_monitor")[-3:])
    token = json.loads(cluster.curl("/v3/auth/authenticate", "-d", '{"name":"ada","password":"secret-ada"}')[:-3])
    equal("slate", run("curl", "-qsS", "--cacert", cluster.ca, "-H", f"Authorization: {token['token']}",
                       f"https://127.0.0.1:{cluster.port + 1}/kv/stone"), "on another node")


@test
def node_postgres_logs_in():
    if os.environ.get("CLUSTER_NO_NODE"):
        skip("CLUSTER_NO_NODE=1")
    cluster = shared()
    equal("ada\napp\n28P01\n28000\n", run("node", f"{CLUSTER_TESTS}/programs/secure.js", cluster.port, cluster.ca,
                                          *cluster.files("app"), NODE_PATH=node_modules()))


@soak("CLUSTER_PROGRAMS")
def jdbc_logs_in():
    install("tool:javac", "default-jdk-headless")
    install(f"file:{JDBC}", "libpostgresql-jdbc-java")
    cluster = shared()
    certificate, key = cluster.files("app")
    run("openssl", "pkcs8", "-topk8", "-nocrypt", "-outform", "DER", "-in", key, "-out", f"{key}.pk8")
    equal("ada\napp\n28P01\n28000\n", run("java", "-cp", JDBC, f"{CLUSTER_TESTS}/programs/Secure.java", cluster.port,
                                          cluster.ca, certificate, f"{key}.pk8"))


@test
def failures_are_logged_and_secrets_are_not():
    cluster = shared()
    cluster.curl("/metrics", "-u", "eve\nforged:secret-eve")
    views = psql(f"{cluster.libpq()} options=--log_min_duration_statement=0",
                 "ALTER ROLE u1 PASSWORD 'secret-new'; SELECT query FROM pg_stat_activity; TABLE pg_roles")
    within(cluster.logs(), "login failed", "PASSWORD <redacted>", "user=eve\\x0aforged")
    for text in (cluster.logs(), views):
        equal([], [line for line in text.splitlines() if "secret-" in line or "SCRAM-SHA-256$" in line])


@test
def metrics_can_be_scraped_without_a_quorum():
    cluster = shared()
    with open(f"{cluster.cluster.directory}/n2.pid") as file:
        os.kill(int(file.read()), signal.SIGKILL)
    until("the node is unhealthy", lambda: cluster.curl("/health").endswith("503"))
    within(cluster.curl("/metrics", certificate="pg_monitor"), "cairn_login_failures_total")
