"""Whole programs that others wrote for PostgreSQL, as they are. Large to install: only in `make soak`."""
import os
import shutil
import tempfile

from cairntest.check import equal, soak
from cairntest.processes import Cluster, run_program
from helpers.clients import CLUSTER_TESTS, JDBC, install


@soak("CLUSTER_PROGRAMS")
def a_shop_on_django_gets_what_postgresql_answers():
    """programs/django.out is what it says on PostgreSQL 15."""
    install("python:django", "python3-django")
    with open(os.path.join(CLUSTER_TESTS, "programs", "django.out")) as file:
        expected = file.read()
    with tempfile.TemporaryDirectory() as directory, Cluster() as cluster:
        project = shutil.copytree(os.path.join(CLUSTER_TESTS, "programs", "django"), f"{directory}/shop")
        code, text = run_program(["/usr/bin/python3", f"{project}/use.py"], 300,
                                 env={**os.environ, "DBPORT": str(cluster[1].port)})
        equal((0, expected), (code, text))


@soak("CLUSTER_PROGRAMS")
def a_program_in_java_gets_what_postgresql_answers():
    """Through JDBC. programs/Java.out is what it says on PostgreSQL 15."""
    install("tool:javac", "default-jdk-headless")
    install(f"file:{JDBC}", "libpostgresql-jdbc-java")
    with open(os.path.join(CLUSTER_TESTS, "programs", "Java.out")) as file:
        expected = file.read()
    with Cluster() as cluster:
        code, text = run_program(["java", "-cp", JDBC, f"{CLUSTER_TESTS}/programs/Java.java", cluster[1].port, "postgres"], 300)
        equal((0, expected), (code, text))
