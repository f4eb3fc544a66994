"""The Kubernetes API server on top of a cluster.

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

from cairntest.check import equal, skip
from cairntest.etcd_tools import ENV, ports_of, urls
from cairntest.ports import free_ports
from cairntest.processes import ROOT, run_program, spawn, temporary_directory, until


def succeed(*command):
    code, text = run_program(command, 900)
    equal(0, code, text)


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
