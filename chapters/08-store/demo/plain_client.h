/* plain_client.h - calling the commands of plain_commands.h, alone or as a crowd of clients that
 * all want the same keys.
 *
 * All on a coroutine; every call suspends it. */
#ifndef CAIRN_PLAIN_CLIENT_H
#define CAIRN_PLAIN_CLIENT_H

#include "arena.h"
#include "co.h"
#include "kv.h"
#include "plain_kv.pb-c.h"

enum { PLAIN_RACERS_MAX = 1000 };

struct plain_client {
    struct env *env;
    struct kv *kv;
    struct co_pool *coroutines; /* with room for PLAIN_RACERS_MAX more */
};

/* The reply lives in `arena`. Fails as kv_await does. */
enum status plain_call(const struct plain_client *client, uint32_t command,
                       const Cairn__PlainRequest *request, struct arena *arena,
                       const Cairn__PlainReply **out, struct error *error) MUST_CHECK;

/* Both take the words of a line and print what happened. INVALID: the words make no sense.
 *   race KEY CLIENTS [HOW]   each client adds 1 to the key, all at once
 *   cross KEY KEY            two clients lock both keys, in opposite order */
enum status plain_race(const struct plain_client *client, const struct slice *words, size_t count,
                       struct error *error) MUST_CHECK;
enum status plain_cross(const struct plain_client *client, const struct slice *words, size_t count,
                        struct error *error) MUST_CHECK;

#endif
