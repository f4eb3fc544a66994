/* scan_values.c - filters and join keys with values that a second evaluator, or an encoding of
 * conditions, is likely to get wrong. */
#include "scans.h"

enum { LONG_BYTES = 600, FILLER_COLUMNS = 13 };

/* Doubling a quote does not change the order of these strings. */
static struct row {
    int64_t number;
    const char *text; /* as in a literal; NULL becomes a long string */
} rows[] = {{-INT64_MAX, "a"},
            {-10, ""},
            {-9, " "},
            {0, "10"},
            {9, "9"},
            {9, "09"},
            {10, "A"},
            {4294967305, "a"},
            {9007199254740992, "a'' OR (b, %s"},
            {9007199254740993, NULL},
            {INT64_MAX, NULL}};

enum { ROWS = ARRAY_LEN(rows) };

static const struct comparison {
    const char *symbol;
    bool holds[3]; /* if the left side is less, equal, greater */
} comparisons[] = {{"=", {0, 1, 0}},  {"<>", {1, 0, 1}}, {"<", {1, 0, 0}},
                   {"<=", {1, 1, 0}}, {">", {0, 0, 1}},  {">=", {0, 1, 1}}};

/* 0, 1 or 2. */
static int order_of(const struct row *a, const struct row *b, bool is_text) {
    if (!is_text) return 1 + (a->number > b->number) - (a->number < b->number);
    int order = strcmp(a->text, b->text);
    return 1 + (order > 0) - (order < 0);
}

static const char *literal_of(const struct row *row, bool is_text) {
    return is_text ? mem_printf("'%s'", row->text) : mem_printf("%" PRId64, row->number);
}

/* The values are the last of 16 columns in `wide`, and in other positions in `narrow`. */
static void create_tables(struct client *client) {
    const char *columns = "", *zeros = "", *prefix = grader_unique_value(LONG_BYTES);
    for (unsigned i = 0; i < FILLER_COLUMNS; i++) {
        columns = mem_printf("%s c%u INT,", columns, i);
        zeros = mem_printf("%s 0,", zeros);
    }
    sql_expect(client,
               mem_printf("CREATE TABLE wide (id INT PRIMARY KEY,%s n INT, t TEXT)", columns),
               "OK");
    sql_expect(client, "CREATE TABLE narrow (nr INT PRIMARY KEY, u TEXT, m INT)", "OK");
    for (unsigned id = 0; id < ROWS; id++) {
        if (!rows[id].text) rows[id].text = mem_printf("%s%u", prefix, id);
        const char *number = literal_of(&rows[id], false), *text = literal_of(&rows[id], true);
        sql_expect(client,
                   mem_printf("INSERT INTO wide VALUES (%u,%s %s, %s)", id, zeros, number, text),
                   "OK 1");
        sql_expect(client, mem_printf("INSERT INTO narrow VALUES (%u, %s, %s)", id, text, number),
                   "OK 1");
    }
}

static void check_filter(struct client *client, const struct comparison *comparison,
                         const struct row *value, bool is_text, bool is_flipped) {
    const char *sides[] = {is_text ? "t" : "n", literal_of(value, is_text)}, *expected = "ROWS";
    for (unsigned id = 0; id < ROWS; id++) {
        int order = order_of(&rows[id], value, is_text);
        if (comparison->holds[is_flipped ? 2 - order : order])
            expected = mem_printf("%s (%u)", expected, id);
    }
    sql_expect(client,
               mem_printf("SELECT id FROM wide WHERE %s %s %s", sides[is_flipped],
                          comparison->symbol, sides[!is_flipped]),
               expected);
}

/* The filter passes the first `count` rows of one table, whose values become the join keys. */
static void check_join(struct client *client, unsigned count, bool is_text, bool filters_wide) {
    const char *expected = "ROWS";
    for (unsigned id = 0; id < ROWS; id++)
        for (unsigned nr = 0; nr < ROWS; nr++)
            if ((filters_wide ? id : nr) < count && order_of(&rows[id], &rows[nr], is_text) == 1)
                expected = mem_printf("%s (%u,%u)", expected, id, nr);
    sql_expect(client,
               mem_printf("SELECT id, nr FROM wide JOIN narrow ON %s WHERE %s < %u",
                          is_text ? "t = u" : "m = n", filters_wide ? "id" : "nr", count),
               expected);
}

void scenario_edge_values(void) {
    costs_charge(SCAN_COSTS);
    struct client *client = transaction_first_client();
    create_tables(client);
    for (unsigned kind = 0; kind < 4; kind++) {
        for (size_t i = 0; i < ARRAY_LEN(comparisons) * ROWS; i++)
            check_filter(client, &comparisons[i / ROWS], &rows[i % ROWS], kind % 2, kind / 2);
        for (unsigned count = 0; count <= ROWS; count++)
            check_join(client, count, kind % 2, kind / 2);
    }
    sql_expect(client, "SELECT 7 FROM narrow WHERE m = 9", "ROWS (7) (7)");
    sql_expect(client, "SELECT 7 FROM narrow WHERE 1 = 2", "ROWS");
    sql_expect(client, "SELECT m - nr FROM narrow WHERE u = '9' AND nr < m", "ROWS (5)");
    sql_expect(client, "SELECT id FROM wide JOIN narrow ON t = u WHERE n < m", "ROWS (0)");
}
