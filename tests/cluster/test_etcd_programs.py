"""npm's etcd3 and the Kubernetes API server, unmodified, while the leader is killed. Only with CLUSTER_PROGRAMS=1.

kube-apiserver comes from KUBE_BIN or PATH, or else is installed from conda-forge if micromamba is there.
"""
import http.client
import json
import os
import secrets
import shutil
import ssl
import subprocess
from pathlib import Path

from check import equal, skip, test
from etcd_tools import ENV, kill_leader, ports_of, urls
from processes import ROOT, Cluster, free_ports, run_program, spawn, temporary_directory, until
from test_etcd import run_client_with_failover

MAPS = "/api/v1/namespaces/default/configmaps"
EVENTS = "/api/v1/namespaces/default/events"


def succeed(*command):
    code, text = run_program(command, 900)
    equal(0, code, text)


def npm_etcd3_keeps_its_watch_lock_and_election_while_the_leader_is_killed():
    home = f"{ROOT}/build/npm-etcd3"
    if not os.path.isdir(f"{home}/node_modules/etcd3"):
        succeed("npm", "install", "--prefix", home, "--no-audit", "--no-fund", "--ignore-scripts", "etcd3@1.1.2")
    with Cluster() as cluster:
        command = ["node", f"{ROOT}/tests/cluster/client_etcd3.js"]
        run_client_with_failover(cluster, command, NODE_PATH=f"{home}/node_modules")


def find_api_server():
    home = f"{ROOT}/build/kubernetes"
    path = os.environ.get("KUBE_BIN") or f"{os.environ['PATH']}:{home}/bin"
    if not shutil.which("kube-apiserver", path=path) and shutil.which("micromamba"):
        succeed("micromamba", "create", "-y", "-p", home, "-c", "conda-forge", "kubernetes-server")
    return shutil.which("kube-apiserver", path=path) or skip("kube-apiserver is not installed; set KUBE_BIN")


class ApiServer:
    def __init__(self, cluster, *flags):
        self.home, self.port, self.token = temporary_directory(), free_ports(1), secrets.token_hex()
        Path(self.home, "users").write_text(f"{self.token},test,1,system:masters\n")
        succeed("openssl", "genrsa", "-out", f"{self.home}/key")
        with open(f"{self.home}/log", "w") as log:
            self.process = spawn([
                find_api_server(), f"--etcd-servers={urls(ports_of(cluster))}", f"--secure-port={self.port}",
                "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none",
                "--cert-dir=.", "--token-auth-file=users", "--service-account-issuer=test",
                "--service-account-key-file=key", "--service-account-signing-key-file=key",
                "--event-ttl=2s", "--etcd-compaction-interval=10s", *flags,
            ], cwd=self.home, env=ENV, stdout=log, stderr=subprocess.STDOUT)

    def request(self, method, path, body=None):
        context = ssl.create_default_context(cafile=f"{self.home}/apiserver.crt")
        connection = http.client.HTTPSConnection("127.0.0.1", self.port, timeout=60, context=context)
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"}
        connection.request(method, path, body and json.dumps(body), headers)
        return connection.getresponse()

    def await_status(self, statuses, *request):
        def has_status():
            assert self.process.poll() is None, Path(self.home, "log").read_text()[-2000:]
            try:
                return self.request(*request).status in statuses
            except OSError:
                return False
        until(f"status {statuses} for {request}", has_status, 180, 0.25)

    def get(self, path):
        return json.load(self.request("GET", path))


def use_kubernetes(cluster, api):
    api.await_status([200], "GET", "/readyz")
    api.await_status([200], "GET", "/api/v1/namespaces/default")
    start = api.get(MAPS)["metadata"]["resourceVersion"]
    watch = api.request("GET", f"{MAPS}?watch=1&resourceVersion={start}")
    names = [f"map-{number:02}" for number in range(30)]
    for number, name in enumerate(names):
        if number % 10 == 3:
            victim = kill_leader(cluster)
        if number % 10 == 7:
            victim.start().await_serving()
        api.await_status([201, 409], "POST", MAPS, {"metadata": {"name": name}})
    equal(names, [json.loads(watch.readline())["object"]["metadata"]["name"] for _ in names])

    first = api.get(f"{MAPS}?limit=20")
    changed = first["items"][0] | {"data": {"new": "yes"}}
    equal([200, 409], [api.request("PUT", f"{MAPS}/{names[0]}", changed).status for _ in range(2)])
    equal(200, api.request("DELETE", f"{MAPS}/{names[-1]}").status)
    second = api.get(f"{MAPS}?limit=20&continue={first['metadata']['continue']}")
    equal(names, [item["metadata"]["name"] for item in first["items"] + second["items"]], "pages of one snapshot")
    equal(["MODIFIED", "DELETED"], [json.loads(watch.readline())["type"] for _ in range(2)])

    event = {"metadata": {"name": "expiring"}, "involvedObject": {"namespace": "default"}}
    equal(201, api.request("POST", EVENTS, event).status)
    api.await_status([404], "GET", f"{EVENTS}/expiring")
    api.await_status([410], "GET", f"{MAPS}?limit=1&resourceVersion={start}&resourceVersionMatch=Exact")


def kubernetes_loses_no_object_or_event_while_leaders_are_killed():
    for cache in "true", "false":
        with Cluster() as cluster:
            api = ApiServer(cluster, f"--watch-cache={cache}")
            try:
                use_kubernetes(cluster, api)
            finally:
                api.process.kill()


if os.environ.get("CLUSTER_PROGRAMS"):
    test(npm_etcd3_keeps_its_watch_lock_and_election_while_the_leader_is_killed)
    test(kubernetes_loses_no_object_or_event_while_leaders_are_killed)
