"""Installs, starts and types into client programs."""
import os
import tempfile

from cairntest.check import equal
from cairntest.processes import ROOT, run_program, until
from terminal import MORE, SHELL

CLUSTER_TESTS = os.path.join(ROOT, "tests", "cluster")
NODE_MODULES = os.path.join(ROOT, "build", "node-postgres")
JDBC = "/usr/share/java/postgresql.jar"


def install(thing, package):
    with tempfile.NamedTemporaryFile("w", suffix=".deps") as file:
        file.write(f"{thing} {package}\n")
        file.flush()
        code, text = run_program(["sh", f"{ROOT}/lib/make/deps.sh", "install", file.name], 600)
    equal(0, code, text)


def node_modules():
    """Where pg is, once npm has installed it."""
    if not os.path.isdir(os.path.join(NODE_MODULES, "node_modules", "pg")):
        os.makedirs(NODE_MODULES, exist_ok=True)
        with open(os.path.join(NODE_MODULES, "package.json"), "w") as file:
            file.write('{"private": true}\n')
        code, text = run_program(["npm", "install", "--no-audit", "--no-fund", "pg@8"], 120, cwd=NODE_MODULES)
        equal(0, code, "npm could not install pg: " + text)
    return os.path.join(NODE_MODULES, "node_modules")


def client(name, server, *words):
    options = ["-Xq", "-v", "ON_ERROR_STOP=1"] if name == "psql" else []
    return [name, "-h", "127.0.0.1", "-p", str(server.port), "-U", "cairn", "-d", "cairn", *options, *words]


def converse(terminal, keys, prompt):
    """Returns what the keys have brought to the screen."""
    terminal.await_prompt([SHELL, MORE, "Password: ", "cairn=> "], 60)
    first = len(terminal.screen.rows)
    os.write(terminal.fd, keys.encode())

    def has_answered():
        terminal.receive(0.1)
        return len(terminal.screen.rows) > first and terminal.await_prompt([prompt], 0.1)
    until(f"{prompt} after {keys}", has_answered, 60)
    return "\n".join(terminal.screen.rows[first - 1:])
