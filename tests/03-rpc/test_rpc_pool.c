/* test_rpc_pool.c - which connection a call gets (rpc_pool.h). */
#include "rpc_pool.h"

#include <stdio.h>

#include "property.h"
#include "rpc_fixture.h"

TEST("client.6", 2, pool_picks_the_connection_that_has_less_to_do) {
    struct fixture f;
    fixture_init(&f);
    struct rpc_pool *pool = rpc_pool_new(&f.client_context, NULL);
    char address[RPC_ADDRESS_MAX];
    struct error error;
    (void)snprintf(address, sizeof(address), "127.0.0.1:%u", (unsigned)f.port_number);
    assert_ok(rpc_pool_add(pool, address, &error), &error);
    struct rpc_client *first = rpc_pool_pick(pool);
    fixture_connect(&f, first);
    if (rpc_pool_pick(pool) != first)
        fail_msg("the only connection is up, and the pool did not pick it");

    struct outcome held = {0};
    rpc_call(first, METHOD_HOLD, SLICE_EMPTY, NULL, outcome_record, &held);
    fixture_run(&f, fixture_holds_a_call, &f);
    struct rpc_client *second = first;
    for (int i = 0; i < 500 && second == first; i++) { /* the first pick opens it */
        second = rpc_pool_pick(pool);
        fixture_run_for(&f, NS_PER_MS);
    }
    if (second == first)
        fail_msg("of two connections, one with a call in flight, the pool did not pick the other");
    if (!second || !rpc_client_connected(second))
        fail_msg("the pool picked a connection that is down, although another one is up");
    rpc_reply(f.held[0], SLICE_EMPTY);
    fixture_run(&f, outcome_known, &held);
    buf_deinit(&held.reply);
    rpc_pool_free(pool);
    fixture_deinit(&f);
}

/* Nothing is answered, so the calls stay in flight. */
PROPERTY_TEST("client.6", 2, pool_picks_a_connection_with_the_fewest_calls, 15) {
    enum { CLIENTS = 3 };
    struct fixture f;
    fixture_init(&f);
    struct rpc_pool_options options = rpc_pool_options_default();
    options.connections_per_address = CLIENTS;
    struct rpc_pool *pool = rpc_pool_new(&f.client_context, &options);
    char address[RPC_ADDRESS_MAX];
    (void)snprintf(address, sizeof(address), "127.0.0.1:%u", (unsigned)f.port_number);
    assert_ok(rpc_pool_add(pool, address, NULL), NULL);
    struct rpc_client *clients[CLIENTS];
    struct outcome outcome = {0};
    for (size_t count = 0; count < CLIENTS; fixture_run_for(&f, NS_PER_US)) {
        struct rpc_client *client = rpc_pool_pick(pool); /* opens another if all are in use */
        if (!rpc_client_connected(client) || rpc_client_calls(client) > 0) continue;
        rpc_call(client, METHOD_HOLD, SLICE_EMPTY, NULL, outcome_record, &outcome);
        clients[count++] = client;
    }
    for (size_t i = 0; draw_more(i, 12); i++) {
        rpc_call(clients[draw_below(CLIENTS)], METHOD_HOLD, SLICE_EMPTY, NULL, outcome_record,
                 &outcome);
        note("the connections have %zu, %zu and %zu calls", rpc_client_calls(clients[0]),
             rpc_client_calls(clients[1]), rpc_client_calls(clients[2]));
        size_t picked = rpc_client_calls(rpc_pool_pick(pool));
        for (size_t k = 0; k < CLIENTS; k++)
            assert_holds(2, picked <= rpc_client_calls(clients[k]),
                         "the pool picks the one with %zu", picked);
    }
    rpc_pool_free(pool);
    fixture_stop_server(&f);
    for (size_t i = 0; i < f.held_count; i++)
        rpc_reply(f.held[i], SLICE_EMPTY);
    fixture_deinit(&f);
}
