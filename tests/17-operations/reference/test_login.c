/* test_login.c - the pure parts of a login: messages, tokens and the throttle. */
#include <stdio.h>

#include "credentials.h"
#include "fuzz_login.h"
#include "harness.h"
#include "login_throttle.h"
#include "mem.h"

static const struct scram_salt salt = {.len = 16, .iterations = 1};

TEST("0", 0, a_changed_message_never_logs_in) {
    struct buf samples[LOGIN_MESSAGES + 3] = {0};
    for (size_t i = 0; i < LOGIN_MESSAGES; i++)
        assert_false(fuzz_login_exchange(i, SLICE_EMPTY, &samples[i]));
    assert_true(fuzz_login_exchange(LOGIN_MESSAGES, SLICE_EMPTY, NULL));
    char text[SCRAM_VERIFIER_TEXT_MAX];
    scram_verifier_format(&(struct scram_verifier){.salt = salt}, text);
    buf_append_string(&samples[LOGIN_MESSAGES], text);
    buf_append_string(&samples[LOGIN_MESSAGES + 1], "Basic YWRhOnBlbmNpbA==");
    token_create("ada", (struct scram_key){{0}}, 1, &samples[LOGIN_MESSAGES + 2]);
    struct prng prng;
    prng_seed(&prng, 17);
    for (struct buf *sample = samples; sample < samples + ARRAY_LEN(samples); sample++) {
        for (size_t at = 0; at < sample->len; at++) {
            uint8_t *changed = mem_dup(sample->data, sample->len), *cut = mem_dup(sample->data, at);
            changed[at] ^= (uint8_t)prng_between(&prng, 1, 127);
            LLVMFuzzerTestOneInput(changed, sample->len);
            LLVMFuzzerTestOneInput(cut, at);
            mem_free(changed);
            mem_free(cut);
        }
        buf_deinit(sample);
    }
}

TEST("0", 0, a_token_holds_for_one_user_password_and_expiry_time) {
    struct scram_verifier verifier, changed;
    struct credentials token;
    struct buf text = BUF_INIT;
    buf_append_string(&text, "Bearer ");
    token_create("ada", scram_derive(SLICE_LITERAL("pencil"), salt, &verifier), 1000, &text);
    (void)scram_derive(SLICE_LITERAL("pen"), salt, &changed);
    assert_true(credentials_parse(buf_slice(&text), &token));
    assert_true(token_verify(&token, &verifier));
    assert_false(token_verify(&token, &changed));
    token.expires_s++;
    assert_false(token_verify(&token, &verifier));
    token.expires_s--;
    token.user[0] = 'i';
    assert_false(token_verify(&token, &verifier));
    buf_deinit(&text);
}

TEST("0", 0, failures_slow_down_one_user_at_one_address) {
    static const uint64_t delays_ms[] = {100, 200, 400, 800, 1600, 2000, 2000};
    struct login_throttle throttle = {0};
    for (size_t i = 0; i < ARRAY_LEN(delays_ms); i++)
        assert_int_equal(delays_ms[i] * NS_PER_MS,
                         login_throttle_fail(&throttle, "::1:70", "ada", 0));
    assert_int_equal(NS_PER_S, login_throttle_wait_ns(&throttle, "::1:71", "ada", NS_PER_S));
    assert_int_equal(0, login_throttle_wait_ns(&throttle, "::2:70", "ada", 0));
    assert_int_equal(0, login_throttle_wait_ns(&throttle, "::1:70", "bob", 0));
    uint64_t later_ns = 2 * LOGIN_FORGET_NS;
    assert_int_equal(LOGIN_DELAY_MIN_NS, login_throttle_fail(&throttle, "::1:70", "ada", later_ns));
    for (int i = 0; i < LOGIN_THROTTLE_ENTRIES; i++) {
        char user[16];
        (void)snprintf(user, sizeof(user), "%d", i);
        (void)login_throttle_fail(&throttle, "::1:70", user, later_ns);
    }
    assert_int_equal(0, login_throttle_wait_ns(&throttle, "::1:70", "ada", later_ns));
    login_throttle_deinit(&throttle);
}
