"""A temporary PostgreSQL server to compare with. PGBIN names the directory of its programs."""
import glob
import os
import shutil
import signal
import subprocess

from cairntest import pgwire
from cairntest.ports import free_ports
from cairntest.processes import run_program, spawn, temporary_directory, until


def program(name: str) -> str:
    directories = [os.environ.get("PGBIN", ""), *sorted(glob.glob("/usr/lib/postgresql/*/bin"), reverse=True)]
    return shutil.which(name, path=os.pathsep.join(filter(None, directories))) or name


class Postgres:
    """Has a superuser and the database "cairn". The server refuses to run as root, and runs as "postgres" then."""

    def __init__(self, *settings: str, directory: str = "", superuser: str = "cairn", ctype: str = "C",
                 port: int = 0) -> None:
        """Each setting is name=value. fsync is off unless one turns it on. Data in `directory` is used again."""
        self.directory, self.superuser, self.ctype, self.fixed_port = directory, superuser, ctype, port
        self.flags = [f"--{setting}" for setting in settings]

    def __enter__(self) -> "Postgres":
        directory = self.directory or temporary_directory()
        is_new = not os.listdir(directory)
        user = "postgres" if os.geteuid() == 0 else None
        if user:
            shutil.chown(directory, user)
        if is_new:
            code, text = run_program([program("initdb"), "-D", directory, "-U", self.superuser, "-A", "trust",
                                      "--no-sync", "--locale=C", f"--lc-ctype={self.ctype}", "--encoding=UTF8"],
                                     300, user=user, cwd=directory)
            assert code == 0, text
        self.port = self.fixed_port or free_ports(1)
        self.process = spawn([program("postgres"), "-D", directory, "-k", directory, "-h", "127.0.0.1", "-F",
                              "-p", str(self.port), "-c", "timezone=UTC", *self.flags],
                             user=user, cwd=directory, stderr=subprocess.DEVNULL)
        with until("PostgreSQL serves", lambda: self.connect(database="postgres")) as connection:
            if is_new:
                connection.query("CREATE DATABASE cairn")
        return self

    def __exit__(self, *_: object) -> None:
        self.process.send_signal(signal.SIGINT if self.directory else signal.SIGQUIT)
        self.process.wait()

    def connect(self, timeout_s: float = 30.0, database: str = "cairn") -> pgwire.Connection:
        return pgwire.Connection(self.port, timeout_s=timeout_s, user=self.superuser, database=database)
