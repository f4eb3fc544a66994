"""Certificates and logins for secure clusters."""
from cairntest.processes import CAIRN, temporary_directory
from cairntest.secure import run


def new_ca():
    directory = temporary_directory()
    run(CAIRN, "cert", "ca", f"--certs={directory}")
    return directory


def psql(connection, sql="SELECT current_user", status=0):
    return run("psql", "-XAtwq", "-c", sql, connection, status=status).strip()
