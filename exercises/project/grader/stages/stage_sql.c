/* stage_sql.c - stage 7: statements, their errors, and their isolation. */
#include "sql_client.h"

#define ALL_STONES "ROWS (1,'Granite',12) (2,'tiger''s eye, (raw)',-3) (10,'',12)"

static struct client *create_stones(void) {
    struct client *client = transaction_first_client();
    sql_expect(client, "CREATE TABLE stones (id INT PRIMARY KEY, name TEXT, weight INT)", "OK");
    sql_expect(client, "SELECT * FROM stones", "ROWS");
    sql_expect(client, "INSERT INTO stones VALUES (1, 'Granite', 12)", "OK 1");
    sql_expect(client, "SELECT * FROM stones", "ROWS (1,'Granite',12)");
    sql_expect(client, "INSERT INTO stones VALUES (2, 'tiger''s eye, (raw)', -3), (10, '', 12)",
               "OK 2");
    sql_expect(client, "CREATE TABLE stone (name TEXT PRIMARY KEY, size INT)", "OK");
    return client;
}

static void create_table(void) {
    struct client *client = transaction_first_client();
    sql_expect(client, "CREATE TABLE stones (id INT PRIMARY KEY, name TEXT)", "OK");
    sql_expect(client, "create table STONES(id int primary key);", "ERROR");
    sql_expect(client, "CREATE TABLE stone (id INT PRIMARY KEY", "ERROR");
    sql_expect(client, "create table stone(id int primary key);", "OK");
    sql_expect(client, "CREATE TABLE t (a FLOAT PRIMARY KEY)", "ERROR");
    const char *columns = "a INT PRIMARY KEY";
    for (unsigned i = 2; i <= 16; i++)
        columns = mem_printf("%s, c%u INT", columns, i);
    sql_expect(client, mem_printf("CREATE TABLE wide (%s)", columns), "OK");
}

static void rows(void) {
    struct client *client = create_stones();
    sql_expect(client, "INSERT INTO stones VALUES (3, 'slate', 1), (1, 'flint', 1)", "ERROR");
    sql_expect(client, "INSERT INTO stones VALUES (3, 'slate', 'heavy')", "ERROR");
    sql_expect(client, "SELECT * FROM stones", ALL_STONES);
    sql_expect(client, "SELECT * FROM stone", "ROWS");
    sql_expect(client, "INSERT INTO stones VALUES (4, 'slate', 1), (4, 'flint', 1)", "ERROR");
    sql_expect(client, "INSERT INTO stones VALUES (3, 'slate')", "ERROR");
    sql_expect(client, "INSERT INTO stones VALUES (3, 'slate', 1, 1)", "ERROR");
    sql_expect(client, "SELECT * FROM stones", ALL_STONES);
}

static void expressions(void) {
    struct client *client = create_stones();
    sql_expect(client, "SELECT name FROM stones WHERE id = 1", "ROWS ('Granite')");
    sql_expect(client, "SELECT id - 2 - 1, id - (2 - 1) FROM stones WHERE id > 2", "ROWS (7,9)");
    sql_expect(client, "SELECT id FROM stones WHERE id = 2 OR weight > 0 AND name = ''",
               "ROWS (2) (10)");
    sql_expect(client, "SELECT color FROM stone", "ERROR");
    sql_expect(client, "SELECT * FROM stone WHERE size = 'big'", "ERROR");
}

static void statements(void) {
    static const char *const script[][2] = {
        {"SELECT * FROM stones", ALL_STONES},
        {"SELECT * FROM stone", "ROWS"},
        {"select  Weight from STONES where id<>2;", "ROWS (12) (12)"},
        {"SELECT name, weight + 1 FROM stones WHERE id = 1", "ROWS ('Granite',13)"},
        {"SELECT id FROM stones WHERE id = 1 OR name > 'a'", "ROWS (1) (2)"},
        {"INSERT INTO stone VALUES ('Granite', 12), ('from', 12)", "OK 2"},
        {"SELECT * FROM stone JOIN stones ON stones.name = stone.name",
         "ROWS ('Granite',12,1,'Granite',12)"},
        {"SELECT id FROM stones JOIN stone ON weight = size", "ROWS (1) (1) (10) (10)"},
        {"UPDATE stone SET size = size + 5000000000 WHERE name = 'from'", "OK 1"},
        {"UPDATE stone SET size = 0 WHERE name = 'slate'", "OK 0"},
        {"UPDATE stone SET size = size-1", "OK 2"},
        {"SELECT id FROM stones WHERE name <= 'Granite' AND name <> ''", "ROWS (1)"},
        {"SELECT id FROM stones WHERE 2 = id OR name < 'G'", "ROWS (2) (10)"},
        {"SELECT id FROM stones WHERE id = weight - 2", "ROWS (10)"},
        {"SELECT id FROM stones WHERE weight = 12", "ROWS (1) (10)"},
        {"SELECT id FROM stones WHERE id = 3", "ROWS"},
        {"SELECT id FROM stones WHERE 1 = 1 AND id = 2", "ROWS (2)"},
        {"SELECT 'from', 1 - (2 - id) FROM stones WHERE id = 10", "ROWS ('from',9)"},
        {"SELECT size FROM stones JOIN stone ON stones.name = stone.name WHERE id = 1",
         "ROWS (11)"},
        {"create table _t2(k_1 int primary key,v text);", "OK"},
        {"insert into _T2 values(-9223372036854775807,''''),(9223372036854775807,';')", "OK 2"},
        {"SELECT*FROM _t2 WHERE k_1<0", "ROWS (-9223372036854775807,'''')"},
        {"UPDATE _t2 SET v = 'a b' WHERE v >= ';'", "OK 1"},
        {"SELECT v FROM _t2 WHERE k_1 > 0", "ROWS ('a b')"}};
    struct client *client = create_stones();
    for (size_t i = 0; i < ARRAY_LEN(script); i++)
        sql_expect(client, script[i][0], script[i][1]);
    cluster_crash_all();
    cluster_start_all();
    sql_expect(client, "SELECT * FROM stone", "ROWS ('Granite',11) ('from',5000000011)");
}

/* A mutated query may be valid or not, but it must get a reply. */
static void fuzz_queries(struct client *client) {
    static const char alphabet[] = " '(),.*=<>+-;019ax_%\\";
    for (unsigned round = 0; round < 150; round++) {
        char text[] = "SELECT id, weight - -1 FROM stones JOIN stone ON weight = size WHERE "
                      "(stone.name <= 'a''b' OR id = 1) AND 2 > 1;";
        for (unsigned edits = cluster_random(1, 3); edits > 0; edits--) {
            unsigned at = cluster_random(7, sizeof(text) - 2);
            text[at] = alphabet[cluster_random(0, sizeof(alphabet) - 1)]; /* the NUL truncates */
        }
        const char *reply = client_retry(client, text);
        if (strncmp(reply, "ROWS", 4) != 0 && !reply_matches(reply, "ABORTED"))
            client_check(client, text, reply, "ERROR");
    }
    char nested[PROJECT_LINE_MAX] = "SELECT ";
    memset(nested + 7, '(', sizeof(nested) - 8);
    sql_expect(client, nested, "ERROR");
}

/* Sends each statement with each of its tokens missing in turn, which is never valid here. */
static void omit_tokens(struct client *client) {
    static const char *const valid[] = {
        "CREATE TABLE t ( a INT PRIMARY KEY , b TEXT )",
        "INSERT INTO stone VALUES ( 'slate' , 1 ) , ( 'flint' , 2 )",
        "UPDATE stones SET weight = ( 7 ) , name = 'slate' WHERE id = 1",
        "SELECT * FROM stones JOIN stone ON weight = stone.size"};
    for (size_t i = 0; i < ARRAY_LEN(valid); i++) {
        for (const char *token = valid[i]; *token; token += strspn(token, " ")) {
            int kept = (int)(token - valid[i]);
            token += strcspn(token, " ");
            sql_expect(client, mem_printf("%.*s%s", kept, valid[i], token), "ERROR");
        }
    }
}

static void errors(void) {
    static const char *const invalid[] = {
        "SELECT * FROM pebbles",
        "SELECT color FROM stone",
        "SELECT * FROM stone WHERE size = 'big'",
        "SELECT * FROM stones WHERE name = 'open",
        "SELECT * FROM stones WHERE id = 1 1",
        "SELECT name FROM stones JOIN stone ON weight = size",
        "CREATE TABLE stones (id INT PRIMARY KEY)",
        "INSERT INTO stones VALUES (3, 'slate')",
        "INSERT INTO stones VALUES (3, 'slate', 'heavy')",
        "INSERT INTO stones VALUES (3, 'slate', 1), (1, 'flint', 1)",
        "INSERT INTO stones VALUES (4, 'slate', 1), (4, 'flint', 1)",
        "INSERT INTO stones VALUES (3, 'slate', 1, 1)",
        "INSERT INTO stones VALUES (3, 'slate', 9223372036854775808)",
        "INSERT INTO stones VALUES (3, 'slate', weight)",
        "INSERT INTO pebbles VALUES (1)",
        "CREATE TABLE t (a FLOAT PRIMARY KEY)",
        "CREATE TABLE t (a INT PRIMARY KEY, a INT)",
        "CREATE TABLE 1t (a INT PRIMARY KEY)",
        "SELECT * FROM stone JOIN pebbles ON size = size",
        "SELECT * 'from' stone",
        "SELECT stones.size FROM stone",
        "SELECT * FROM stone WHERE color = 1",
        "SELECT * FROM stone WHERE size",
        "SELECT * FROM stone WHERE size AND size",
        "SELECT name + name FROM stone",
        "SELECT id - 9223372036854775807 - 9 FROM stones",
        "SELECT * FROM stones WHERE id + 9223372036854775807 > 0",
        "SELECT * FROM stones WHERE 0 < id + 9223372036854775807",
        "UPDATE stone SET color = 1",
        "UPDATE stones SET weight = name",
        "UPDATE stones SET weight = 9223372036854775805 + id"};
    struct client *client = create_stones();
    for (size_t i = 0; i < ARRAY_LEN(invalid); i++) {
        sql_expect(client, invalid[i], "ERROR");
        sql_expect(client, "SELECT * FROM stones", ALL_STONES);
    }
    omit_tokens(client);
    fuzz_queries(client);
}

static void large_statements(void) {
    struct client *client = transaction_first_client();
    const char *columns = "c1 INT PRIMARY KEY", *values = "1";
    for (unsigned count = 2; count <= 18; count++) {
        columns = mem_printf("%s, c%u INT", columns, count);
        values = mem_printf("%s,%u", values, count);
        if (count < 16) continue;
        const char *create = mem_printf("CREATE TABLE t%u (%s)", count, columns);
        const char *reply = client_ask(client, create);
        if (count > 16 && reply_matches(reply, "ERROR")) continue;
        client_check(client, create, reply, "OK");
        sql_expect(client, mem_printf("INSERT INTO t%u VALUES (%s)", count, values), "OK 1");
        sql_expect(client, mem_printf("SELECT * FROM t%u", count), mem_printf("ROWS (%s)", values));
    }
    const char *insert = "INSERT INTO t VALUES (0)", *rows = "ROWS (0)", *sum = "id";
    for (unsigned id = 1; id < 400; id++) {
        insert = mem_printf("%s, (%u)", insert, id);
        rows = mem_printf("%s (%u)", rows, id);
        if (id < 50) sum = mem_printf("%s + 1", sum);
    }
    sql_expect(client, "CREATE TABLE t (id INT PRIMARY KEY)", "OK");
    sql_expect(client, insert, "OK 400");
    sql_expect(client, "SELECT * FROM t", rows);
    sql_expect(client, mem_printf("SELECT %s FROM t WHERE id = 7", sum), "ROWS (56)");

    const char *string = "";
    for (char c = ' '; c <= '~'; c++)
        string = mem_printf("%s%c%s", string, c, c == '\'' ? "'" : "");
    const char *row = mem_printf("(-9223372036854775807,'%s')", string);
    sql_expect(client, "CREATE TABLE u (id INT PRIMARY KEY, body TEXT)", "OK");
    sql_expect(client, mem_printf("INSERT INTO u VALUES%*s", PROJECT_LINE_MAX - 20, row), "OK 1");
    sql_expect(client, "SELECT id - 1, body FROM u",
               mem_printf("ROWS (-9223372036854775808,'%s')", string));
}

static void group_down(void) {
    const char *query = "SELECT * FROM stones";
    struct client *client = create_stones();
    for (unsigned group = 1; group <= GROUPS; group++) {
        cluster_crash_group(group);
        client_reconnect(client, cluster_running_node());
        const char *reply = client_ask(client, query);
        if (!reply_is_unknown(reply) && !reply_matches(reply, "ABORTED"))
            sql_check(client, query, reply, ALL_STONES);
        cluster_start_all();
        sql_expect(client, query, ALL_STONES);
    }
}

static void in_transactions(void) {
    static const char *const script[][2] = {
        {"BEGIN", "OK"},
        {"INSERT INTO stone VALUES ('slate', 1)", "OK 1"},
        {"INSERT INTO stone VALUES ('flint', 1), ('slate', 2)", "ERROR"},
        {"UPDATE stone SET size = size + 1", "OK 1"},
        {"SELECT * FROM stone", "ROWS ('slate',2)"},
        {"COMMIT", "OK"},
        {"BEGIN", "OK"},
        {"UPDATE stone SET size = 9", "OK 1"},
        {"ROLLBACK", "OK"},
        {"BEGIN READ ONLY", "OK"},
        {"UPDATE stone SET size = 9", "ERROR"},
        {"SELECT * FROM stone", "ROWS ('slate',2)"},
        {"COMMIT", "OK"},
        {"BEGIN", "OK"},
        {"INSERT INTO stones VALUES (3, 'flint', 1)", "OK 1"},
        {"SELECT * FROM stone", "ROWS ('slate',2)"},
        {"ROLLBACK", "OK"}};
    struct client *client = create_stones();
    for (size_t i = 0; i < ARRAY_LEN(script); i++) {
        client_sleep(500);
        client_expect(client, script[i][0], script[i][1]);
    }
    sql_expect(client, "SELECT * FROM stone", "ROWS ('slate',2)");
}

static bool try_booking(struct client *client, unsigned room) {
    if (!transaction_expect(client, "BEGIN", "OK")) return false;
    const char *found =
        transaction_ask(client, mem_printf("SELECT id FROM bookings WHERE room = %u", room));
    if (!found) return false;
    const char *insert = mem_printf("INSERT INTO bookings VALUES (%u, %u)", client->id, room);
    if (reply_matches(found, "ROWS") && !transaction_expect(client, insert, "OK 1")) return false;
    return transaction_expect(client, "COMMIT", "OK");
}

static void booking_step(struct client *client, void *arg) {
    const unsigned *room = arg;
    for (uint64_t began_ms = cluster_now_ms(); !try_booking(client, *room);)
        transaction_back_off(client, began_ms, "book a room");
}

static void phantoms(void) {
    struct client *client = transaction_first_client();
    sql_expect(client, "CREATE TABLE bookings (id INT PRIMARY KEY, room INT)", "OK");
    for (unsigned room = 1; room <= 10; room++) {
        for (unsigned i = 0; i < 2; i++)
            workers_add(cluster_random(1, cluster_size()), booking_step, &room);
        workers_stop();
        sql_expect(client, mem_printf("SELECT room FROM bookings WHERE room = %u", room),
                   mem_printf("ROWS (%u)", room));
    }
}

/* A transaction that writes only if its first statement finds nothing, as the other's write would
 * prevent. Without `find`, it is a single statement that only one of the two can execute. */
struct racer {
    const char *find, *nothing, *write, *topic;
    bool has_written;
};

static bool try_race(struct client *client, struct racer *racer) {
    if (racer->find) {
        if (!transaction_expect(client, "BEGIN", "OK")) return false;
        const char *found = transaction_ask(client, racer->find);
        if (!found) return false;
        if (!reply_matches(found, racer->nothing))
            return transaction_expect(client, "COMMIT", "OK");
    }
    const char *reply = transaction_ask(client, racer->write);
    if (!reply || (racer->find && !transaction_expect(client, "COMMIT", "OK"))) return false;
    racer->has_written = strncmp(reply, "OK", 2) == 0;
    return true;
}

static void race_step(struct client *client, void *arg) {
    struct racer *racer = arg;
    client->topic = racer->topic;
    client_sleep(cluster_random(0, 1U << cluster_random(0, 5)));
    for (uint64_t began_ms = cluster_now_ms(); !try_race(client, racer);)
        transaction_back_off(client, began_ms, mem_printf("run %s", grader_quote(racer->write)));
}

static struct racer new_racer(unsigned round, unsigned own, unsigned other) {
    const char *insert = mem_printf("INSERT INTO slots VALUES (%u, %u)", own, round);
    switch (round % 6) {
    case 0:
        return (struct racer){.write =
                                  mem_printf("CREATE TABLE t%u (c%u INT PRIMARY KEY)", round, own)};
    case 1:
        return (struct racer){.write =
                                  mem_printf("INSERT INTO slots VALUES (-%u, -%u)", round, own)};
    case 2:
        return (struct racer){mem_printf("SELECT id FROM slots WHERE id = %u", other), "ROWS",
                              .write = insert};
    case 3:
        return (struct racer){mem_printf("UPDATE slots SET n = 0 WHERE n = %u", round), "OK 0",
                              .write = insert};
    case 4:
        return (struct racer){
            mem_printf("SELECT id FROM slots JOIN flags ON id = k WHERE n = %u", round), "ROWS",
            .write = insert};
    default:
        return (struct racer){mem_printf("SELECT k FROM flags WHERE k = %u AND up = 1", other),
                              "ROWS",
                              .write = mem_printf("UPDATE flags SET up = 1 WHERE k = %u", own)};
    }
}

static void races(void) {
    struct client *client = transaction_first_client();
    sql_expect(client, "CREATE TABLE slots (id INT PRIMARY KEY, n INT)", "OK");
    sql_expect(client, "CREATE TABLE flags (k INT PRIMARY KEY, up INT)", "OK");
    for (unsigned round = 1; round <= 36; round++) {
        unsigned a = 2 * round, b = a + 1;
        struct racer racers[] = {new_racer(round, a, b), new_racer(round, b, a)};
        const char *topic = racers[0].topic = racers[1].topic = mem_printf("race %u", round);
        sql_expect(client, mem_printf("INSERT INTO flags VALUES (%u, 0), (%u, 0)", a, b), "OK 2");
        for (size_t i = 0; i < ARRAY_LEN(racers); i++)
            workers_add(cluster_random(1, cluster_size()), race_step, &racers[i]);
        workers_stop();
        if (racers[0].has_written && racers[1].has_written)
            grader_fail(
                FAILURE_BAD_HISTORY, topic,
                "Clients committed two %s that exclude each other. One ran %s and the other "
                "%s, and neither saw the other's write. Whatever a statement reads must be "
                "validated or locked, also if it finds nothing.",
                racers[0].find ? "transactions" : "statements", grader_quote(racers[0].write),
                grader_quote(racers[1].write));
    }
}

static void increment_step(struct client *client, void *arg) {
    (void)arg;
    client->timeout_ms = TRANSACTION_TIMEOUT_MS;
    sql_expect(client, "UPDATE stones SET weight = weight + 1 WHERE id <> 2", "OK 2");
}

static void lost_updates(void) {
    struct client *client = create_stones();
    for (unsigned weight = 15; weight <= 30; weight += 3) {
        for (unsigned i = 0; i < 3; i++)
            workers_add(1, increment_step, NULL);
        workers_stop();
        sql_expect(client, "SELECT weight FROM stones WHERE id <> 2",
                   mem_printf("ROWS (%u) (%u)", weight, weight));
    }
}

const struct scenario sql_scenarios[] = {
    {"create-table", 9, 1, create_table, "a table can be created once, through any node"},
    {"rows", 9, 1, rows, "SELECT * returns the rows that were inserted"},
    {"expressions", 9, 1, expressions, "expressions filter rows and compute columns"},
    {"statements", 9, 1, statements,
     "the four statements work on every node, and survive a restart"},
    {"errors", 9, 2, errors, "an invalid statement gets ERROR and changes nothing"},
    {"random-queries", 9, 4, scenario_random_queries,
     "random filters, joins and updates give the right rows"},
    {"large-statements", 9, 1, large_statements, "statements work up to the stated limits"},
    {"group-down", 9, 1, group_down,
     "a query that cannot read everything returns no partial result"},
    {"in-transactions", 9, 1, in_transactions,
     "statements take part in BEGIN, COMMIT and ROLLBACK"},
    {"lost-updates", 9, 2, lost_updates, "concurrent UPDATEs of the same rows all count"},
    {"phantoms", 9, 2, phantoms, "two transactions that both find a room free cannot both book it"},
    {"races", 9, 3, races, "of two transactions that exclude each other, only one writes"},
    {0}};
