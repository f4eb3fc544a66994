/* sql_model.c - random statements on two random tables, checked against arrays. The generator
 * computes a condition's value for every pair of rows while it builds the text, so it needs no
 * parser. */
#include "sql_client.h"

enum { ROWS = 12, COLUMNS = 3, ROUNDS = 25 };

static const char *const names[2][COLUMNS] = {{"t.id", "a", "b"}, {"u.id", "c", "d"}};
static int cells[2][ROWS][COLUMNS];

struct condition {
    const char *text;
    bool is_disjunction;
    bool holds[ROWS][ROWS]; /* by row of t and of u */
};

static int random_value(void) { return (int)cluster_random(0, 14) - 3; }

static struct condition random_comparison(unsigned tables) {
    static const char *const operators[] = {"=", "<>", "<", "<=", ">", ">="};
    unsigned table = cluster_random(0, tables - 1), column = cluster_random(0, COLUMNS - 1);
    unsigned op = cluster_random(0, 5);
    int constant = random_value();
    struct condition result = {
        .text = mem_printf("%s %s %d", names[table][column], operators[op], constant)};
    for (unsigned t = 0; t < ROWS; t++) {
        for (unsigned u = 0; u < ROWS; u++) {
            int order = cells[table][table ? u : t][column] - constant;
            bool outcomes[] = {order == 0, order != 0,  (order < 0),
                               order <= 0, (order > 0), order >= 0};
            result.holds[t][u] = outcomes[op];
        }
    }
    return result;
}

static const char *as_conjunct(const struct condition *condition) {
    return condition->is_disjunction ? mem_printf("(%s)", condition->text) : condition->text;
}

static struct condition random_condition(unsigned tables, unsigned depth) {
    if (depth == 0 || cluster_random(0, 3) == 0) return random_comparison(tables);
    struct condition a = random_condition(tables, depth - 1),
                     b = random_condition(tables, depth - 1);
    struct condition result = {.is_disjunction = cluster_random(0, 1)};
    result.text = result.is_disjunction ? mem_printf("%s OR %s", a.text, b.text)
                                        : mem_printf("%s AND %s", as_conjunct(&a), as_conjunct(&b));
    for (unsigned t = 0; t < ROWS; t++)
        for (unsigned u = 0; u < ROWS; u++)
            result.holds[t][u] = result.is_disjunction ? a.holds[t][u] || b.holds[t][u]
                                                       : a.holds[t][u] && b.holds[t][u];
    return result;
}

static void check_select(struct client *client, struct condition where) {
    const char *expected = "ROWS";
    for (unsigned t = 0; t < ROWS; t++)
        if (where.holds[t][0])
            expected = mem_printf("%s (%u,%d,%d)", expected, t, cells[0][t][1], cells[0][t][2]);
    sql_expect(client, mem_printf("SELECT * FROM t WHERE %s", where.text), expected);
}

static void check_join(struct client *client) {
    struct condition where = random_condition(2, 2);
    unsigned left = cluster_random(0, COLUMNS - 1), right = cluster_random(0, COLUMNS - 1);
    const char *expected = "ROWS";
    for (unsigned t = 0; t < ROWS; t++)
        for (unsigned u = 0; u < ROWS; u++)
            if (cells[0][t][left] == cells[1][u][right] && where.holds[t][u])
                expected = mem_printf("%s (%u,%d)", expected, u, cells[0][t][1]);
    sql_expect(client,
               mem_printf("SELECT u.id, a FROM t JOIN u ON %s = %s WHERE %s", names[0][left],
                          names[1][right], where.text),
               expected);
}

static void check_update(struct client *client) {
    struct condition where = random_condition(1, 1);
    unsigned count = 0;
    int constant = (int)cluster_random(7, 11);
    for (unsigned t = 0; t < ROWS; t++) {
        if (!where.holds[t][0]) continue;
        int *row = cells[0][t], a = row[1];
        row[1] = constant - row[2] - 1;
        row[2] = a;
        count++;
    }
    sql_expect(client,
               mem_printf("UPDATE t SET a = %d - b - 1, b = a WHERE %s", constant, where.text),
               mem_printf("OK %u", count));
}

void scenario_random_queries(void) {
    struct client *client = transaction_first_client();
    sql_expect(client, "CREATE TABLE t (id INT PRIMARY KEY, a INT, b INT)", "OK");
    sql_expect(client, "CREATE TABLE u (id INT PRIMARY KEY, c INT, d INT)", "OK");
    for (unsigned table = 0; table < 2; table++) {
        for (int id = 0; id < ROWS; id++) {
            int *row = cells[table][id];
            for (unsigned i = 0; i < COLUMNS; i++)
                row[i] = i == 0 ? id : random_value();
            sql_expect(client,
                       mem_printf("INSERT INTO %s VALUES (%d, %d, %d)", table ? "u" : "t", id,
                                  row[1], row[2]),
                       "OK 1");
        }
    }
    struct condition all = {.text = "id >= 0"};
    memset(all.holds, true, sizeof(all.holds));
    for (unsigned round = 0; round < ROUNDS; round++) {
        check_update(client);
        check_select(client, all);
        check_select(client, random_condition(1, 2));
        check_join(client);
    }
}
