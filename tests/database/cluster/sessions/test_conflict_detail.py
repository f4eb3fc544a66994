"""What the DETAIL and HINT of 40001 say, and to whom."""
from cairntest import pgwire
from cairntest.check import equal, test, within
from cairntest.processes import Cluster, until

SCHEMA = """
    CREATE TABLE accounts (region text, id int, balance int, email text UNIQUE, PRIMARY KEY (region, id));
    INSERT INTO accounts VALUES ('eu', 1, 10, 'a@x'), ('eu', 2, 20, 'b@x');
    CREATE TABLE log (n int);
    CREATE TABLE notes (tags text[]); CREATE INDEX ON notes USING gin (tags);
    CREATE TABLE parent (id int PRIMARY KEY, n int); INSERT INTO parent SELECT generate_series(1, 9);
    CREATE TABLE child (secret int PRIMARY KEY, parent int REFERENCES parent ON DELETE CASCADE);
    CREATE TABLE kept (secret int PRIMARY KEY, parent int REFERENCES parent);
    CREATE VIEW balances AS SELECT balance FROM accounts;
    CREATE FUNCTION total() RETURNS bigint SECURITY DEFINER LANGUAGE sql AS 'SELECT sum(balance) FROM accounts';
    CREATE FUNCTION lock_all() RETURNS text SECURITY DEFINER LANGUAGE plpgsql AS $$
        DECLARE detail text;
        BEGIN
            UPDATE accounts SET balance = 0;
            RETURN 'locked';
        EXCEPTION WHEN OTHERS THEN
            GET STACKED DIAGNOSTICS detail = PG_EXCEPTION_DETAIL;
            RAISE '%', detail;
        END $$;
    CREATE ROLE guest LOGIN; CREATE ROLE reader LOGIN; GRANT guest TO reader;
    GRANT SELECT ON balances TO guest; GRANT ALL ON log, parent TO guest;
    GRANT SELECT ON accounts, child, kept TO reader"""
PAY = "UPDATE accounts SET balance = balance + 1 WHERE region = 'eu' AND id = 2"
ON_ACCOUNT = 'The conflict was on key (region, id)=(eu, 2) of table "accounts".'
COMMIT = "INSERT INTO log VALUES (1); COMMIT"


def conflict(session, first, admin, concurrent, last=COMMIT):
    """The fields of the error of `last`."""
    session.run(f"BEGIN; {first}")
    admin.run(concurrent)
    try:
        session.run(last)
    except pgwire.PgError as error:
        equal("40001", error.sqlstate)
        within(error.fields["H"], "might succeed if retried")
        session.run("ROLLBACK")
        return error.fields
    raise AssertionError(f"no conflict after {first}")


@test
def a_conflict_names_its_table_and_key():
    with Cluster() as cluster, cluster[1].connect() as admin, cluster[2].connect() as session:
        def detail(first, concurrent, last=COMMIT):
            return conflict(session, first, admin, concurrent, last).get("D")

        admin.run(SCHEMA)
        for layout in "one range", "two ranges":
            equal(ON_ACCOUNT, detail("TABLE accounts", PAY))
            equal(ON_ACCOUNT, detail("SELECT FROM accounts WHERE balance > 15", PAY))
            equal(ON_ACCOUNT, detail("UPDATE accounts SET balance = 1 WHERE balance > 1000",
                                     PAY.replace("balance + 1", "2000")))
            admin.run(PAY.replace("balance + 1", "20"))
            equal(ON_ACCOUNT, detail("TABLE accounts", PAY, PAY))
            equal(ON_ACCOUNT, detail("TABLE accounts; SAVEPOINT s", PAY, PAY))
            equal(ON_ACCOUNT, detail("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; TABLE accounts", PAY, PAY))
            equal('The conflict was on key (email)=(c@x) of table "accounts".',
                  detail("SELECT FROM accounts WHERE email = 'c@x'", "INSERT INTO accounts VALUES ('us', 3, 0, 'c@x')"))
            admin.run("DELETE FROM accounts WHERE id = 3")
            equal('The conflict was on table "log".', detail("TABLE log", "INSERT INTO log VALUES (2)"))
            equal('The conflict was on table "notes".',
                  detail("SELECT FROM notes WHERE tags @> '{a}'", "INSERT INTO notes VALUES ('{a}')"))
            if layout == "one range":
                oid = admin.query("SELECT 'accounts'::regclass::oid").value
                until("a split", lambda: cluster.cairn("range", "split", f"/{int(oid) + 1}")[0] == 0)
        admin.run("TRUNCATE accounts")
        equal(ON_ACCOUNT, detail("TABLE accounts", "INSERT INTO accounts VALUES ('eu', 2)"))
        within(conflict(session, "TABLE accounts", admin, PAY)["H"], "permits lost updates and write skew")


@test
def only_a_role_with_select_on_the_table_sees_the_key():
    with Cluster() as cluster, cluster[1].connect() as admin:
        admin.run(SCHEMA)
        for number, user in enumerate(("guest", "reader"), 1):
            with cluster[2].connect(user=user) as session:
                def expect(text, first, concurrent, last=COMMIT):
                    fields = conflict(session, first, admin, concurrent, last)
                    equal(text if user == "reader" else None, fields.get("D"))

                secret = 4710 + number
                expect(ON_ACCOUNT, "TABLE balances", PAY)
                expect(ON_ACCOUNT, "SELECT total()", PAY)
                expect(ON_ACCOUNT, "SELECT total()", PAY, "SELECT lock_all()")
                for table, parent in ("child", number), ("kept", number + 2):
                    expect(f'The conflict was on key (secret)=({secret}) of table "{table}".',
                           f"SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; DELETE FROM parent WHERE id = {parent}",
                           f"INSERT INTO {table} VALUES ({secret}, 9)")
        with cluster[2].connect(user="reader") as session:
            equal(None, conflict(session, "SET LOCAL ROLE guest; TABLE balances", admin, PAY).get("D"))
            admin.run("CREATE ROLE staff; GRANT SELECT ON accounts TO staff; GRANT staff TO guest")
        with cluster[2].connect(user="guest") as session:
            equal(ON_ACCOUNT, conflict(session, "TABLE balances", admin, PAY).get("D"))
            session.run("BEGIN; TABLE balances")
            admin.run("REVOKE staff FROM guest")
            equal(None, conflict(session, "SELECT", admin, PAY).get("D"))
