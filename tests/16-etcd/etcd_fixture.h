/* etcd_fixture.h - the etcd services on one store in virtual time, driven with text.
 *
 * Messages are written as `name:value` and `name{...}`, separated by spaces, with the field names
 * of the .proto files. Values have no quotes; `~` is a zero byte. Responses are printed the same
 * way, without default values and with two abbreviations:
 *
 *   @7              a header with revision 7
 *   a=x(2,5,3)      key a with value x, created at 2, modified at 5, version 3; then the lease
 *
 * A failed call gives its error text. Everything returned lives until etcd_fixture_close. */
#ifndef CAIRN_ETCD_FIXTURE_H
#define CAIRN_ETCD_FIXTURE_H

#include "env_sim.h"
#include "etcd_api.h"
#include "etcd_solo.h"
#include "local_call.h"

struct etcd_fixture {
    uint64_t quota_bytes; /* these two may be set before etcd_fixture_open */
    unsigned would_block_percent;
    struct sim *sim;
    struct engine *engine;
    struct metrics *metrics;
    struct etcd_solo *solo;
    struct arena arena;
    struct local_call **calls;
    size_t call_count;
};
extern struct etcd_fixture etcd_fixture;

void etcd_fixture_open(void);
void etcd_fixture_close(void);
void etcd_wait_ms(uint64_t duration_ms);
/* Ends the leadership and begins a new one. Held proposals are committed or lost. */
void etcd_change_leader(bool commit_held);
size_t etcd_engine_rows(void);
const char *etcd_repeat(const char *text, size_t count);

void *etcd_parse(const ProtobufCMessageDescriptor *type, const char *text);
/* Opens a call ("KV/Put") and sends its first message. No time passes. */
struct local_call *etcd_start(const char *method, const char *format, ...) PRINTF_LIKE(2, 3);
void etcd_send(struct local_call *call, const char *request);
/* Waits for the call to end. */
const char *etcd_result(struct local_call *call);
/* Lets 10 ms pass, and returns the new responses of a stream, separated by " | ". */
const char *etcd_received(struct local_call *call);
/* Waits for the call, which must succeed, and returns its response. */
void *etcd_response(struct local_call *call);

#define ETCD_DO(...) etcd_response(etcd_start(__VA_ARGS__))
#define assert_etcd(expected, ...)                                                                 \
    harness_assert_string((expected), etcd_result(etcd_start(__VA_ARGS__)),                        \
                          "the response to " #__VA_ARGS__, __FILE__, __LINE__)
#define assert_etcd_error(error, ...) assert_etcd(etcd_error_text(error), __VA_ARGS__)
#define assert_received(expected, call)                                                            \
    harness_assert_string((expected), etcd_received(call), "what the stream " #call " received",   \
                          __FILE__, __LINE__)

/* A test with a default fixture around it. */
#define ETCD_TEST(step, invariant, name)                                                           \
    static void body_of_##name(void);                                                              \
    TEST(step, invariant, name) {                                                                  \
        etcd_fixture_open();                                                                       \
        body_of_##name();                                                                          \
        etcd_fixture_close();                                                                      \
    }                                                                                              \
    static void body_of_##name(void)

#endif
