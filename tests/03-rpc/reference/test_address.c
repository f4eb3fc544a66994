/* The canonical form of addresses, and the form that people write. */
#include <stdio.h>

#include "address.h"
#include "harness.h"
#include "mem.h"
#include "redirect.h"

TEST("3", 0, only_the_brackets_around_a_whole_host_are_removed) {
    static const char *const cases[][2] = {{"[::1]:9001", "::1:9001"},
                                           {"[::1]", "::1"},
                                           {"::1:9001", "::1:9001"},
                                           {"db:9001", "db:9001"},
                                           {"[::1:9001", "[::1:9001"},
                                           {"[::1]9001", "[::1]9001"},
                                           {"[]", "[]"},
                                           {"", ""}};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        char text[RPC_ADDRESS_MAX];
        snprintf(text, sizeof(text), "%s", cases[i][0]);
        assert_string_equal(cases[i][1], address_canonicalize(text));
    }
}

TEST("3", 0, both_forms_of_a_random_address_name_the_same_host_and_port) {
    static const char alphabet[] = "[]::11a.";
    struct prng prng;
    size_t addresses = 0;
    prng_seed(&prng, 1);
    for (int round = 0; round < 50000; round++) {
        char text[12] = "", shown[ADDRESS_DISPLAY_MAX], host[RPC_ADDRESS_MAX],
             again[RPC_ADDRESS_MAX];
        uint16_t port, port_again;
        for (size_t i = prng_below(&prng, sizeof(text)); i-- > 0;)
            text[i] = alphabet[prng_below(&prng, sizeof(alphabet) - 1)];
        bool is_address = address_split(text, host, &port) && !strpbrk(host, "[]");
        address_display(address_canonicalize(text), shown);
        if (!is_address) continue;
        addresses++;
        assert_true(address_split(shown, again, &port_again));
        assert_string_equal(host, again);
        assert_int_equal(port, port_again);
        assert_string_equal(text, address_canonicalize(shown));
    }
    assert_true(addresses > 100);
}
