"""Installs, starts and types into client programs."""
import fcntl
import os
import shutil
import tempfile
from pathlib import Path

from cairntest.check import equal
from cairntest.processes import ROOT, run_program, until
from pages.terminal import MORE, SHELL

CLUSTER_TESTS = os.path.join(ROOT, "tests", "database", "cluster")
NODE_POSTGRES = "pg@8.23.1"
JDBC = "/usr/share/java/postgresql.jar"


def install(thing, package):
    with tempfile.NamedTemporaryFile("w", suffix=".deps") as file:
        file.write(f"{thing} {package}\n")
        file.flush()
        code, text = run_program(["sh", f"{ROOT}/lib/make/deps.sh", "install", file.name], 600)
    equal(0, code, text)


def npm_install(name, *packages):
    """Returns build/NAME/node_modules, which has these packages. It is installed anew when the list changes."""
    home = Path(ROOT, "build", name)
    home.mkdir(parents=True, exist_ok=True)
    record, wanted = home / "installed", "\n".join(packages)
    with open(home / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # parts of the suite run at the same time
        if not record.exists() or record.read_text() != wanted:
            record.unlink(missing_ok=True)
            shutil.rmtree(home / "node_modules", ignore_errors=True)
            (home / "package.json").write_text('{"private": true}\n')
            code, text = run_program(["npm", "install", "--no-audit", "--no-fund", "--no-package-lock",
                                      "--ignore-scripts", *packages], 1800, cwd=home)
            equal(0, code, f"npm could not install {packages}: {text[-3000:]}")
            record.write_text(wanted)
    return str(home / "node_modules")


def node_modules():
    """Where pg is, once npm has installed it."""
    return npm_install("node-postgres", NODE_POSTGRES)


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
