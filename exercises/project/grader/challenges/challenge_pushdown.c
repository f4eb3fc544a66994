/* challenge_pushdown.c - the bytes that selective statements move between nodes, and the cases in
 * which a row that was left behind matters after all. */
#include "scans.h"

enum { CUSTOMERS_MAX = 200, ORDERS_MAX = 1000, CUSTOMERS_PER_CITY = 4, ANSWER_MAX_MS = 1000 };
enum { MEAN_MAX_MS = 80 };

/* The model. A row's ID is its position. */
static struct customer {
    unsigned city;
    const char *name;
} customers[CUSTOMERS_MAX];
static struct order {
    unsigned customer, amount;
    const char *note;
} orders[ORDERS_MAX];
static unsigned customer_count, order_count, amounts;

static unsigned any_city(void) { return cluster_random(1, customer_count / CUSTOMERS_PER_CITY); }
static unsigned any_customer(void) { return cluster_random(0, customer_count - 1); }
static unsigned any_amount(void) { return cluster_random(1, amounts); }

/* As a literal. Its quote and comma test a design that sends conditions as text. */
static const char *city_name(unsigned city) { return mem_printf("'St John''s, %u'", city); }

static const char *new_order(unsigned note_bytes) {
    struct order *order = &orders[order_count];
    order->customer = any_customer();
    order->amount = any_amount();
    order->note = grader_unique_value(note_bytes);
    return mem_printf("(%u,%u,%u,'%s')", order_count++, order->customer, order->amount,
                      order->note);
}

static const char *new_customer(unsigned id, unsigned note_bytes) {
    customers[id].city = any_city();
    customers[id].name = grader_unique_value(10);
    return mem_printf("(%u,%s,'%s','%s')", id, city_name(customers[id].city), customers[id].name,
                      grader_unique_value(note_bytes));
}

static struct client *create_shop(unsigned customer_rows, unsigned note_bytes) {
    unsigned rows_per_insert = note_bytes > 300 ? 4 : 10;
    costs_charge(SCAN_COSTS);
    struct client *client = transaction_first_client();
    customer_count = customer_rows;
    amounts = 5 * customer_rows;
    client->topic = "load";
    sql_expect(client,
               "CREATE TABLE customers (id INT PRIMARY KEY, city TEXT, name TEXT, bio TEXT)", "OK");
    sql_expect(client,
               "CREATE TABLE orders (id INT PRIMARY KEY, customer INT, amount INT, note TEXT)",
               "OK");
    for (unsigned row = 0; row < 6 * customer_rows;) {
        const char *table = row < customer_rows ? "customers" : "orders", *values = "";
        for (unsigned i = 0; i < rows_per_insert; i++, row++)
            values = mem_printf("%s,%s", values,
                                row < customer_rows ? new_customer(row, note_bytes)
                                                    : new_order(note_bytes));
        sql_expect(client, mem_printf("INSERT INTO %s VALUES %s", table, values + 1),
                   mem_printf("OK %u", rows_per_insert));
    }
    client->topic = "";
    return client;
}

/* Each of the following functions draws a statement, and applies it to the model. */
struct statement {
    const char *text, *reply;
};

static struct statement select_amounts(void) {
    unsigned low = any_amount(), high = low + 10;
    const char *rows = "ROWS";
    for (unsigned id = 0; id < order_count; id++)
        if (orders[id].amount >= low && orders[id].amount < high)
            rows = mem_printf("%s (%u,%u)", rows, id, orders[id].amount);
    return (struct statement){
        mem_printf("SELECT id, amount FROM orders WHERE amount >= %u AND amount < %u", low, high),
        rows};
}

/* The orders of a city's customers, and with `or_amount` also those of that amount. */
static struct statement select_join(unsigned or_amount) {
    unsigned city = any_city();
    const char *rows = "ROWS";
    for (unsigned id = 0; id < order_count; id++) {
        const struct customer *customer = &customers[orders[id].customer];
        if (customer->city == city || orders[id].amount == or_amount)
            rows = mem_printf("%s ('%s',%u)", rows, customer->name, orders[id].amount);
    }
    const char *from = cluster_random(0, 1) ? "customers JOIN orders" : "orders JOIN customers";
    const char *on = cluster_random(0, 1) ? "customers.id = customer" : "customer = customers.id";
    return (struct statement){mem_printf("SELECT name, amount FROM %s ON %s WHERE city = %s%s",
                                         from, on, city_name(city),
                                         or_amount ? mem_printf(" OR amount = %u", or_amount) : ""),
                              rows};
}

static struct statement select_city(void) { return select_join(0); }
static struct statement select_city_or_amount(void) { return select_join(any_amount()); }

static struct statement select_whole_rows(void) {
    unsigned customer = any_customer();
    const char *rows = "ROWS";
    for (unsigned id = 0; id < order_count; id++)
        if (orders[id].customer == customer)
            rows = mem_printf("%s (%u,%u,%u,'%s')", rows, id, customer, orders[id].amount,
                              orders[id].note);
    return (struct statement){mem_printf("SELECT * FROM orders WHERE customer = %u", customer),
                              rows};
}

static struct statement update_amounts(void) {
    unsigned from = any_amount(), to = any_amount(), count = 0;
    for (unsigned id = 0; id < order_count; id++) {
        if (orders[id].amount != from) continue;
        orders[id].amount = to;
        count++;
    }
    return (struct statement){
        mem_printf("UPDATE orders SET amount = %u WHERE amount = %u", to, from),
        mem_printf("OK %u", count)};
}

static struct statement move_customer(void) {
    unsigned id = any_customer();
    customers[id].city = any_city();
    return (struct statement){mem_printf("UPDATE customers SET city = %s WHERE name = '%s'",
                                         city_name(customers[id].city), customers[id].name),
                              "OK 1"};
}

static struct statement insert_order(void) {
    return (struct statement){mem_printf("INSERT INTO orders VALUES %s", new_order(10)), "OK 1"};
}

static void run_statement(struct client *client, struct statement statement) {
    sql_check(client, statement.text, client_ask(client, statement.text), statement.reply);
}

static void require_prompt(const struct client *client, const char *statement, uint64_t began_ns) {
    if (cluster_now_ns() - began_ns > ANSWER_MAX_MS * NS_PER_MS)
        grader_fail(FAILURE_TOO_SLOW, "",
                    "Client %u waited more than %d ms for a statement. It was %s.", client->id,
                    ANSWER_MAX_MS, grader_quote(statement));
}

static struct cost run_phase(struct client *client, const char *label,
                             struct statement (*draw)(void)) {
    meter_start(label);
    for (unsigned i = 0; i < 20; i++) {
        struct statement statement = draw();
        uint64_t began_ns = cluster_now_ns();
        sql_expect(client, statement.text, statement.reply);
        meter_request(began_ns);
        require_prompt(client, statement.text, began_ns);
    }
    struct cost cost = meter_stop();
    if (cost.latency_mean_ns > MEAN_MAX_MS * NS_PER_MS)
        grader_fail(
            FAILURE_TOO_SLOW, TOPIC_NONE,
            "Statements take much longer than with the plain reference. The mean for %s was "
            "%.0f ms, and the limit is %d ms.",
            label, (double)cost.latency_mean_ns / NS_PER_MS, MEAN_MAX_MS);
    return cost;
}

static void selective_statements(void) {
    struct client *client = create_shop(CUSTOMERS_MAX, 200);
    client_sleep(2000);
    struct cost phases[3];
    phases[0] = run_phase(client, "UPDATE", update_amounts);
    phases[1] = run_phase(client, "SELECT", select_amounts);
    phases[2] = run_phase(client, "SELECT with JOIN", select_city);
    uint64_t bytes = 0, requests = 0;
    for (size_t i = 0; i < ARRAY_LEN(phases); i++) {
        bytes += phases[i].bytes;
        requests += phases[i].requests;
    }
    challenge_score((double)bytes / (double)requests / 1000);
}

/* Replication and forwarding give a node less than half of the rows, or none if tables are not
 * split. So it does not matter when a copy would be made, or whether in memory or on disk. */
static void no_copies(void) {
    enum { NOTE_BYTES = 900 };
    meter_start("load 540 kB, and query each node");
    struct client *client = create_shop(CUSTOMERS_MAX / 2, NOTE_BYTES);
    client_sleep(2000);
    for (unsigned i = 0; i < 2 * cluster_size(); i++) {
        client_reconnect(client, i % cluster_size() + 1);
        run_statement(client, select_amounts());
    }
    struct cost cost = meter_stop();
    uint64_t least = UINT64_MAX, table_bytes = (uint64_t)order_count * NOTE_BYTES;
    for (unsigned node = 1; node <= cluster_size(); node++)
        if (cost.received_bytes[node] < least) least = cost.received_bytes[node];
    if (least > table_bytes / 10 * 9)
        grader_fail(FAILURE_TOO_LARGE, TOPIC_NONE,
                    "Every node has received a copy of the table. The orders have %" PRIu64
                    " kB, and no node got less than %" PRIu64 " kB from the others while they were "
                    "inserted and queried. Send the query to the data, not the data to every node.",
                    table_bytes / 1000, least / 1000);
}

static void try_join(struct client *client) {
    struct statement statement = select_city();
    const char *reply = transaction_ask(client, statement.text);
    if (reply)
        sql_check(client, statement.text, reply, statement.reply);
    else
        client_sleep(ANSWER_MAX_MS); /* a refusal counts as slow */
}

static void require_prompt_joins(struct client *client) {
    challenge_require_prompt(client, try_join, MEAN_MAX_MS);
}

static void degraded_scans(void) {
    create_shop(10, 10);
    challenge_with_nodes_down(require_prompt_joins);
}

/* Rows move into and out of filters, by committed writes and by the transaction's own. */
static void changing_rows(void) {
    static struct statement (*const draws[])(void) = {
        select_amounts, select_city,   select_city_or_amount, select_whole_rows,
        update_amounts, move_customer, insert_order};
    struct client *client = create_shop(10, 10);
    for (unsigned round = 0; round < 30; round++) {
        client_reconnect(client, cluster_random(1, cluster_size()));
        /* A design may release its locks after it has replied. */
        client_sleep(500);
        client_expect(client, "BEGIN", "OK");
        for (unsigned i = 0; i < 8; i++)
            run_statement(client, draws[cluster_random(0, ARRAY_LEN(draws) - 1)]());
        client_expect(client, "COMMIT", "OK");
    }
}

/* Joins the first so many customers with the orders up to an amount. A 0 omits that filter. */
static void check_large_join(struct client *client, unsigned customer_limit, unsigned amount_max) {
    struct buf rows = BUF_INIT;
    unsigned expected = 0, got = 0;
    for (const struct order *order = orders; order < orders + order_count; order++) {
        if (customer_limit && order->customer >= customer_limit) continue;
        if (amount_max && order->amount > amount_max) continue;
        buf_printf(&rows, " ('%s','%s')", customers[order->customer].name, order->note);
        expected++;
    }
    buf_append_byte(&rows, 0);
    const char *query =
        mem_printf("SELECT name, note FROM %s ON customers.id = customer WHERE %s%s%s",
                   cluster_random(0, 1) ? "customers JOIN orders" : "orders JOIN customers",
                   customer_limit ? mem_printf("customers.id < %u", customer_limit) : "",
                   customer_limit && amount_max ? " AND " : "",
                   amount_max ? mem_printf("amount <= %u", amount_max) : "");
    uint64_t began_ns = cluster_now_ns();
    const char *reply = client_retry(client, query);
    require_prompt(client, query, began_ns);
    for (const char *at = reply; *at; at++)
        got += *at == '(';
    if (strncmp(reply, "ROWS", 4) == 0 && got != expected)
        grader_fail(FAILURE_WRONG_REPLY, client->topic,
                    "A join whose filter matches many rows returned too %s. Client %u sent %s, and "
                    "got %u rows instead of %u.",
                    got < expected ? "few" : "many", client->id, grader_quote(query), got,
                    expected);
    sql_check(client, query, reply, mem_printf("ROWS%s", (const char *)rows.data));
}

/* The filters pass more and more rows, and finally all: 1,000 join keys, and 200 kB of results. */
static void large_results(void) {
    struct client *client = create_shop(CUSTOMERS_MAX, 200);
    client_sleep(2000);
    for (unsigned divisor = 8; divisor > 0; divisor /= 2) {
        check_large_join(client, customer_count / divisor, 0);
        check_large_join(client, 0, amounts / divisor);
        check_large_join(client, customer_count / divisor, amounts / divisor);
    }
    /* No row of these may be lost either, and the UPDATE must keep the notes. */
    sql_expect(client, "UPDATE orders SET amount = amount + 1 WHERE amount > 0",
               mem_printf("OK %u", order_count));
    struct buf rows = BUF_INIT;
    for (unsigned id = 0; id < order_count; id++)
        buf_printf(&rows, " (%u,'%s')", orders[id].amount + 1, orders[id].note);
    buf_append_byte(&rows, 0);
    sql_expect(client, "SELECT amount, note FROM orders WHERE amount > 1",
               mem_printf("ROWS%s", (const char *)rows.data));
}

/* Does all but COMMIT of a transaction that moves the only token from one row to another. */
static bool pass_token(struct client *client) {
    const char *give = mem_printf("UPDATE orders SET amount = 0 WHERE id = %u",
                                  cluster_random(0, order_count - 1));
    client->topic = "writer";
    return transaction_expect(client, "BEGIN", "OK") &&
           transaction_expect(client, "UPDATE orders SET amount = 1 WHERE amount = 0", "OK 1") &&
           transaction_expect(client, give, "OK 1");
}

static void pass_token_step(struct client *client, void *arg) {
    (void)arg;
    client_sleep(cluster_random(1, 50));
    if (pass_token(client)) transaction_commit(client);
}

static void find_token_step(struct client *client, void *arg) {
    (void)arg;
    const char *query = cluster_random(0, 1) ? "SELECT amount FROM orders WHERE amount < 1"
                                             : "SELECT amount FROM customers JOIN orders ON "
                                               "customers.id = customer WHERE amount = 0";
    client->topic = "reader";
    client_sleep(cluster_random(1, 50));
    const char *reply = transaction_ask(client, query);
    if (reply && !reply_matches(reply, "ROWS (0)"))
        grader_fail(FAILURE_BAD_HISTORY, client->topic,
                    "Client %u saw rows that belong to no single snapshot. Exactly one order has "
                    "the amount 0 at any time, but %s got %s.",
                    client->id, grader_quote(query), grader_quote(reply));
}

/* The first rounds interrupt a commit, which may have finished in some groups only. */
static void moving_token(void) {
    struct client *client = create_shop(10, 10);
    sql_expect(client, "UPDATE orders SET amount = 0 WHERE id = 0", "OK 1");
    for (unsigned delay_ms = 0; delay_ms < 30; delay_ms++) {
        client_reconnect(client, cluster_random(1, cluster_size()));
        if (!cluster_round() || !pass_token(client)) continue;
        client_send(client, "COMMIT\n");
        client_sleep(delay_ms);
        cluster_mute(client->node);
        workers_add(client->node % cluster_size() + 1, find_token_step, NULL);
        workers_stop();
        cluster_heal();
        client_receive(client, "COMMIT");
        client_sleep(1000);
    }
    workers_add(cluster_random(1, cluster_size()), pass_token_step, NULL);
    for (unsigned i = 0; i < 2; i++)
        workers_add(cluster_random(1, cluster_size()), find_token_step, NULL);
    for (unsigned round = 0; round < 5; round++) {
        client_sleep(2000);
        if (cluster_round()) transaction_inject_fault();
    }
    workers_stop();
    sql_expect(client, "SELECT amount FROM orders WHERE amount = 0", "ROWS (0)");
}

/* Runs a query, and then changes what the other racer's query would have found. */
struct racer {
    const char *query, *write;
    const char *rows; /* that the query finds; NULL: none */
    uint64_t commit_ms;
    bool has_committed;
};

static void race_step(struct client *client, void *arg) {
    struct racer *racer = arg;
    client->topic = racer->query;
    if (!transaction_expect(client, "BEGIN", "OK")) return;
    if (!reply_matches(transaction_ask(client, racer->query), racer->rows ? racer->rows : "ROWS") ||
        !transaction_expect(client, racer->write, "OK 1"))
        return;
    if (cluster_now_ms() < racer->commit_ms)
        client_sleep((unsigned)(racer->commit_ms - cluster_now_ms()));
    racer->has_committed = transaction_expect(client, "COMMIT", "OK");
}

/* The write creates a match: by a new row, or by changing one that either table's filter, or the
 * join, has rejected. Or it removes one of two matches. */
static struct racer new_racer(unsigned round, unsigned side) {
    unsigned own = 2 * round + side, mark = amounts + 1 + round;
    const char *join = "SELECT amount FROM customers JOIN orders ON customers.id = customer WHERE";
    const char *query = mem_printf("SELECT id FROM orders WHERE amount = %u", mark);
    const char *insert = mem_printf("INSERT INTO orders VALUES (%u, 0, %u, '')", 1000 + own, mark);
    switch (round % 6) {
    case 0:
        return (struct racer){query, .write = insert};
    case 1:
        return (struct racer){
            query, .write = mem_printf("UPDATE orders SET amount = %u WHERE id = %u", mark, own)};
    case 2:
        return (struct racer){
            mem_printf("%s name = '%s' AND amount = %u", join, customers[0].name, mark),
            .write = insert};
    case 3:
        return (struct racer){mem_printf("%s city = '%u'", join, mark),
                              .write = mem_printf("UPDATE customers SET city = '%u' WHERE id = %u",
                                                  mark, orders[own].customer)};
    case 4:
        return (struct racer){mem_printf("SELECT amount FROM orders WHERE amount = %u", mark),
                              mem_printf("UPDATE orders SET amount = 0 WHERE id = %u", own),
                              .rows = mem_printf("ROWS (%u) (%u)", mark, mark)};
    default:
        return (struct racer){
            mem_printf("%s name = '%u'", join, mark),
            .write = mem_printf("UPDATE orders SET customer = %u WHERE id = %u", mark, own)};
    }
}

static void rejected_rows(void) {
    struct client *client = create_shop(10, 10);
    for (unsigned round = 0; round < 24; round++) {
        unsigned mark = amounts + 1 + round;
        sql_expect(client,
                   mem_printf("INSERT INTO customers VALUES (%u, '', '%u', '')", mark, mark),
                   "OK 1");
        if (round % 6 == 4)
            sql_expect(client,
                       mem_printf("UPDATE orders SET amount = %u WHERE id = %u OR id = %u", mark,
                                  2 * round, 2 * round + 1),
                       "OK 2");
        client_sleep(500);
        struct racer racers[] = {new_racer(round, 0), new_racer(round, 1)};
        for (size_t i = 0; i < ARRAY_LEN(racers); i++) {
            racers[i].commit_ms = cluster_now_ms() + 300 + i * 100 * cluster_random(0, 1);
            workers_add(cluster_random(1, cluster_size()), race_step, &racers[i]);
        }
        workers_stop();
        if (racers[0].has_committed && racers[1].has_committed)
            grader_fail(FAILURE_BAD_HISTORY, racers[0].query,
                        "Clients committed two transactions that exclude each other. Both had "
                        "the same result for %s. One then ran %s and the other %s.",
                        grader_quote(racers[0].query), grader_quote(racers[0].write),
                        grader_quote(racers[1].write));
    }
}

static const struct scenario scenarios[] = {
    {"selective-statements", 9, 2, selective_statements,
     "filters, joins and updates on large tables are right and prompt"},
    {"no-copies", 9, 1, no_copies, "a table is not copied to every node"},
    {"degraded-scans", 9, 1, degraded_scans, "a join is prompt while nodes are down"},
    {"edge-values", 9, 1, scenario_edge_values, "filters and joins are right for extreme values"},
    {"changing-rows", 9, 3, changing_rows,
     "a filter sees the current version of each row, and the transaction's own writes"},
    {"large-results", 9, 1, large_results, "a filter that matches many rows loses none"},
    {"moving-token", 9, 3, moving_token, "all groups filter at the same snapshot"},
    {"held-scans", 9, 2, scenario_held_scans, "a statement is atomic when any message is late"},
    {"stale-scans", 9, 1, scenario_stale_scans, "no cache or stale replica changes an answer"},
    {"rejected-rows", 9, 2, rejected_rows, "a row that a filter has rejected still counts as read"},
    {0}};

CHALLENGE("pushdown", scenarios)
