"""What a schema change does to the rows that a table has: to their ctids, their generated columns, and its errors."""
from cairntest.check import equal, fails, test
from cairntest.pgwire import PgError
from cairntest.processes import Cluster, until

CHANGES = ["ALTER TABLE t ADD plain int DEFAULT 7", "ALTER TABLE t DROP dropped",
           "ALTER TABLE t ADD filled float DEFAULT random()",
           "BEGIN; ALTER TABLE t ADD doubled int GENERATED ALWAYS AS (id * 2) STORED; COMMIT",
           "ALTER TYPE state RENAME VALUE 'open' TO 'waiting'", "CREATE INDEX ON t (n)", "REINDEX TABLE t"]


@test
def only_a_write_of_a_row_changes_its_ctid():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as session:
        for key, options in ("", ""), (", PRIMARY KEY (s, id)", ""), (", PRIMARY KEY (id)", "WITH (hash_shards = 3)"):
            session.run(f"""DROP TABLE IF EXISTS t; DROP TYPE IF EXISTS state;
                CREATE TYPE state AS ENUM ('open', 'done');
                CREATE TABLE t (id int, s state, n int, dropped text{key}) {options};
                INSERT INTO t SELECT i, 'open', 0, 'x' FROM generate_series(1, 50) i""")
            listing = "SELECT ctid, id FROM t ORDER BY id"
            ctids = session.query(listing).rows
            for change in CHANGES:
                session.run(change)
                equal(ctids, session.query(listing).rows, change)
            first = ctids[0][0]
            written = session.query("UPDATE t SET n = 1 WHERE ctid = $1 RETURNING ctid", first).value
            equal("UPDATE 0", session.query("UPDATE t SET n = 2 WHERE ctid = $1", first).tag)
            equal([(written, "1"), *ctids[1:]], session.query(listing).rows)
        equal(0, cluster.cairn("check")[0])


@test
def prepared_statements_use_the_new_ctid_once_level_10_is_active():
    with Cluster(nodes=1, flags=["--max-feature-level=9"]) as cluster:
        with cluster[1].connect() as session:
            session.run("CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (1, 0)")
            old = session.query("SELECT ctid FROM t").value
            equal(old, session.query("UPDATE t SET n = 1 RETURNING ctid").value, "as on a node of release 0.13")
        cluster.kill_all()
        cluster.flags = [flag for flag in cluster.flags if "feature-level" not in flag]
        with cluster[1].start().await_serving().connect() as session:
            session.prepare("read", "SELECT ctid FROM t")
            equal(old, session.execute("read").value)
            until("the upgrade", lambda: cluster.cairn("cluster", "upgrade")[0] == 0)
            until("the ctid has a version", lambda: session.execute("read").value != old)
            equal("DELETE 0", session.query("DELETE FROM t WHERE ctid = $1", old).tag)
            equal("DELETE 1", session.query("DELETE FROM t WHERE ctid = $1", session.execute("read").value).tag)


@test
def a_renamed_label_reaches_generated_columns_and_must_pass_their_constraints():
    with Cluster(nodes=1) as cluster, cluster[1].connect() as session:
        session.run("""CREATE TYPE state AS ENUM ('open', 'done');
            CREATE TABLE known (label text PRIMARY KEY); INSERT INTO known VALUES ('open'), ('new'), ('far too long');
            CREATE TABLE task (s state, history state[],
                label text GENERATED ALWAYS AS (s::text) STORED REFERENCES known CHECK (length(label) < 9),
                assigned varchar GENERATED ALWAYS AS (s) STORED,
                latest text GENERATED ALWAYS AS (upper(history[1]::text)) STORED,
                initial text GENERATED ALWAYS AS ('open'::state::text) STORED,
                is_open bool GENERATED ALWAYS AS (s = 'open') STORED,
                copied state GENERATED ALWAYS AS (s) STORED);
            CREATE INDEX ON task (label); INSERT INTO task VALUES ('open', '{open}')""")
        fails("23514", lambda: session.run("ALTER TYPE state RENAME VALUE 'open' TO 'far too long'"))
        fails("23503", lambda: session.run("ALTER TYPE state RENAME VALUE 'open' TO 'unknown'"))
        session.run("ALTER TYPE state RENAME VALUE 'open' TO 'new'")
        session.run("INSERT INTO task VALUES ('new', '{new}')")
        equal([("new", "{new}", "new", "new", "NEW", "new", "t", "new")] * 2,
              session.query("SELECT * FROM task WHERE label = 'new'").rows)
        session.run("""CREATE TABLE parent (s state, label text GENERATED ALWAYS AS (s::text) STORED PRIMARY KEY);
            CREATE TABLE child (s state, label text GENERATED ALWAYS AS (s::text) STORED REFERENCES parent);
            INSERT INTO parent VALUES ('done'); INSERT INTO child VALUES ('done')""")
        session.run("ALTER TYPE state RENAME VALUE 'done' TO 'closed'")
        equal("closed", session.query("SELECT label FROM parent JOIN child USING (label)").value)
        equal(0, cluster.cairn("check")[0])


@test
def an_error_about_existing_rows_names_its_objects_in_fields():
    """The expected fields are PostgreSQL 15's: the SQLSTATE, schema, table, column and constraint."""
    changes = {"ALTER rank SET NOT NULL": "23502 public post rank -",
               "ADD votes int NOT NULL": "23502 public post votes -",
               "ADD votes int NOT NULL DEFAULT nullif(0 * random(), 0)": "23502 public post votes -",
               "ALTER kind TYPE bigint USING NULL": "23502 public post kind -",
               "ADD PRIMARY KEY (rank)": "23502 public post rank -",
               "ADD CONSTRAINT large CHECK (id > 1)": "23514 public post - large",
               "VALIDATE CONSTRAINT unchecked": "23514 public post - unchecked",
               "ALTER kind TYPE bigint USING -1": "23514 public post - natural_kind",
               "ADD CONSTRAINT one_each UNIQUE (kind)": "23505 public post - one_each",
               "ADD CONSTRAINT known FOREIGN KEY (id) REFERENCES topic": "23503 public post - known"}
    with Cluster(nodes=1) as cluster, cluster[1].connect() as session:
        session.run("""CREATE TABLE topic (id int PRIMARY KEY);
            CREATE TABLE post (id int, rank int, kind int NOT NULL CONSTRAINT natural_kind CHECK (kind >= 0));
            INSERT INTO post VALUES (1, NULL, 0), (2, 5, 0);
            ALTER TABLE post ADD CONSTRAINT unchecked CHECK (id > 1) NOT VALID""")
        for change, expected in changes.items():
            for begin in "", "BEGIN;":  # by a job, and in the transaction
                try:
                    session.run(f"{begin} ALTER TABLE post {change}")
                    fields = {}
                except PgError as error:
                    fields = error.fields
                session.run("ROLLBACK")
                equal(expected, " ".join(fields.get(code, "-") for code in "Cstcn"), f"{begin} {change}")
