"""A member of pg_monitor watches the cluster, but reads no values from its tables."""
import json

from cairntest.check import equal, test, within
from cairntest.processes import until
from cairntest.secure import secure_cluster
from helpers.tls import psql

WATCHER = "CREATE USER watcher PASSWORD 'secret-watch' IN ROLE pg_monitor"


@test
def only_superusers_see_the_values_at_range_boundaries():
    def document(*flags, certificate=""):
        text = cluster.curl("/cluster.json", *flags, certificate=certificate)
        equal("200", text[-3:], text)
        return text[:-3]

    def boundaries(text):
        picture = json.loads(text)
        return ({one["from"] for one in picture["ranges"]},
                {event["text"] for event in picture["events"] if event["kind"] == "split"})

    with secure_cluster(1) as cluster:
        cluster.sql(f"{WATCHER}; CREATE USER root_user SUPERUSER PASSWORD 'secret-root'")
        cluster.sql("CREATE TABLE login (token text PRIMARY KEY)")
        table = psql(cluster.libpq(), "SELECT relfilenode FROM pg_class WHERE relname = 'login'")
        key, redacted = f"/{table}/1/'token-1234'", f"/{table}/1/\u2026"
        document(certificate="cairn")  # events are found by comparing two documents
        cluster.cairn("range", "split", key)
        until("the split is shown", lambda: all(key in keys for keys in boundaries(document(certificate="cairn"))))
        within(document("-u", "root_user:secret-root"), key)
        for text in document("-u", "watcher:secret-watch"), document(certificate="pg_monitor"):
            assert all(redacted in keys for keys in boundaries(text)), text
            assert "1234" not in "".join(set.union(*boundaries(text))) and "token-" not in text, text
        assert "token-" not in cluster.curl("/metrics", certificate="pg_monitor")


@test
def the_error_of_a_job_shows_no_row_to_a_monitor():
    with secure_cluster(1) as cluster:
        cluster.sql(f"{WATCHER}; CREATE TABLE login (token text); INSERT INTO login VALUES ('token-1234')")
        cluster.cairn("sql", "-c", "CREATE INDEX ON login ((token::int))", status=1)
        within(psql(cluster.libpq(), "SHOW JOBS"), "token-1234")
        jobs = psql(cluster.libpq("watcher", "secret-watch"), "SHOW JOBS")
        within(jobs, "CREATE INDEX", "SQLSTATE 22P02")
        assert "token-1234" not in jobs, jobs
