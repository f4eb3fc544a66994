"""Gives the servers that a test starts the locale en_US.UTF-8, whether or not the machine has it."""
import functools
import os
import subprocess

from cairntest import check
from cairntest.processes import temporary_directory

ENGLISH = "en_US.UTF-8"


@functools.cache
def private_directory() -> str:
    """Servers that start after this call find no locales but C.UTF-8 and those in this directory."""
    directory = os.environ["LOCPATH"] = str(temporary_directory())
    os.chmod(directory, 0o755)  # PostgreSQL may run as another user
    return directory


@functools.cache
def generate_english() -> None:
    """It takes a second or two. A running server finds the locale unless it has already looked for it."""
    check.needs("localedef")
    subprocess.run(["localedef", "-i", "en_US", "-f", "UTF-8", f"{private_directory()}/en_US.utf8"], check=True,
                   umask=0o022)


def create_database(name: str, locale: str) -> str:
    """The statement for Cairn or PostgreSQL. `locale` is ENGLISH, or one of ICU, such as sv-SE."""
    options = f"LOCALE '{locale}'" if locale == ENGLISH else f"LOCALE_PROVIDER icu ICU_LOCALE '{locale}'"
    return f"CREATE DATABASE {name} TEMPLATE template0 {options}"
