/* Gossip as bytes, also such as somebody has tampered with. CAIRN_FUZZ=n tampers more often. */
#include <stdlib.h>
#include <string.h>

#include "env.h"
#include "harness.h"
#include "mem.h"
#include "swim_wire.h"

static const struct node_entry samples[] = {
    {.record = {.id = 2,
                .address = "10.0.0.2:9001",
                .locality = {"eu", "a", "x"},
                .version = "0.1",
                .started_wall_ns = 3,
                .capacity_bytes = 4,
                .load = {5, 6, 7, 8, 9, false}},
     .incarnation = 10,
     .edition = 11},
    {.record = {.id = 1, .address = "b:1"}, .health = NODE_SUSPECT, .incarnation = 1},
    {.record = {.id = 3, .address = "c:1"}, .health = NODE_DEAD, .incarnation = UINT64_MAX},
    {.record = {.id = 4, .address = "d:1"}, .incarnation = 2}};

static struct swim_message sample(enum swim_message_type type) {
    return (struct swim_message){.type = type,
                                 .to = 1,
                                 .probe = {2, 4, 99},
                                 .news = samples,
                                 .news_count = ARRAY_LEN(samples)};
}

static enum status unpack_status(const struct buf *bytes) {
    struct arena arena;
    struct swim_message message;
    arena_init(&arena, 0);
    enum status status = swim_message_unpack(buf_slice(bytes), &arena, &message, NULL);
    arena_deinit(&arena);
    return status;
}

static enum status travel(enum swim_message_type type, const struct node_entry *news,
                          size_t count) {
    struct buf bytes = BUF_INIT;
    swim_message_pack(&(struct swim_message){.type = type, .news = news, .news_count = count},
                      &bytes);
    enum status status = unpack_status(&bytes);
    buf_deinit(&bytes);
    return status;
}

TEST("5", 0, a_message_comes_back_as_it_was_sent) {
    struct swim_message in = sample(SWIM_PING_REQUEST), out;
    struct buf bytes = BUF_INIT;
    struct arena arena;
    arena_init(&arena, 0);
    swim_message_pack(&in, &bytes);
    assert_status(STATUS_OK, swim_message_unpack(buf_slice(&bytes), &arena, &out, NULL));
    buf_deinit(&bytes);
    assert_int_equal(in.type, out.type);
    assert_int_equal(in.to, out.to);
    assert_memory_equal(&in.probe, &out.probe, sizeof(in.probe));
    assert_int_equal(in.news_count, out.news_count);
    for (size_t i = 0; i < in.news_count; i++) {
        assert_memory_equal(&in.news[i].record, &out.news[i].record, sizeof(struct node_record));
        assert_int_equal(in.news[i].health, out.news[i].health);
        assert_int_equal(in.news[i].incarnation, out.news[i].incarnation);
        assert_int_equal(in.news[i].edition, out.news[i].edition);
    }
    arena_deinit(&arena);
}

TEST("5", 1, a_full_directory_with_the_longest_names_fits_and_one_more_does_not) {
    struct node_entry *news = mem_alloc((NODE_DIRECTORY_MAX + 1) * sizeof(*news));
    memset(news, 0xff, sizeof(*news));
    news->health = NODE_DEAD;
    news->record.load.saturated = true;
    struct node_record *record = &news->record;
    char *texts[] = {record->address, record->version, record->locality.region,
                     record->locality.zone, record->locality.host};
    size_t sizes[] = {NODE_ADDRESS_MAX, NODE_VERSION_MAX, LOCALITY_NAME_MAX, LOCALITY_NAME_MAX,
                      LOCALITY_NAME_MAX};
    for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
        memset(texts[i], '1', sizes[i] - 1);
        texts[i][sizes[i] - 1] = '\0';
    }
    record->address[NODE_ADDRESS_MAX - 3] = ':';
    for (size_t i = 1; i <= NODE_DIRECTORY_MAX; i++)
        news[i] = news[0];
    assert_status(STATUS_OK, travel(SWIM_EXCHANGE, news, NODE_DIRECTORY_MAX));
    assert_status(STATUS_TOO_LARGE, travel(SWIM_EXCHANGE, news, NODE_DIRECTORY_MAX + 1));
    assert_status(STATUS_OK, travel(SWIM_PING, news, SWIM_NEWS_MAX));
    assert_status(STATUS_TOO_LARGE, travel(SWIM_PING, news, SWIM_NEWS_MAX + 1));
    mem_free(news);
}

TEST("5", 1, what_the_core_could_not_use_is_refused) {
    struct node_entry sick = samples[0], homeless = samples[0];
    sick.health = (enum node_health)3;
    homeless.record.address[0] = '\0';
    assert_status(STATUS_INVALID, travel(SWIM_PING, samples, 0));
    assert_status(STATUS_INVALID, travel((enum swim_message_type)5, samples, 1));
    assert_status(STATUS_INVALID, travel(SWIM_PING, &sick, 1));
    assert_status(STATUS_INVALID, travel(SWIM_PING, &homeless, 1));
}

TEST("5", 1, a_flood_of_empty_entries_is_refused_for_its_memory_or_its_size) {
    struct buf bytes = BUF_INIT;
    for (int i = 1; i <= 1000000; i++) {
        buf_append(&bytes, "\x32\x00", 2);
        if (i == 200000 || i == 1000000) assert_status(STATUS_TOO_LARGE, unpack_status(&bytes));
    }
    buf_deinit(&bytes);
}

static void tamper(struct buf *bytes, struct prng *prng) {
    size_t at = (size_t)prng_below(prng, bytes->len);
    uint64_t how = prng_below(prng, 8);
    if (how == 0)
        bytes->len = at + 1;
    else if (how == 1)
        memmove(bytes->data, bytes->data + at, bytes->len - at);
    else if (how < 5)
        bytes->data[at] ^= (uint8_t)(1 << prng_below(prng, 8));
    else
        bytes->data[at] = (uint8_t)prng_below(prng, how == 5 ? 256 : 6);
}

/* What a node says must be accepted by the next, whatever it has heard. */
static void step_and_check(struct swim *swim, const struct swim_event *event) {
    struct swim_update update = {0};
    swim_step(swim, event, &update);
    swim_check_invariants(swim);
    for (size_t i = 0; i < update.letter_count; i++) {
        const struct swim_message *message = &update.letters[i].message;
        assert_status(STATUS_OK, travel(message->type, message->news, message->news_count));
    }
    swim_update_clear(&update);
}

TEST("5", 1, no_bytes_make_a_core_break_its_invariants_or_say_what_others_refuse) {
    TEST_LIMIT(60000);
    uint64_t rounds = getenv("CAIRN_FUZZ") ? strtoull(getenv("CAIRN_FUZZ"), NULL, 10) : 10000;
    uint64_t accepted = 0;
    struct prng prng;
    prng_seed(&prng, 1);
    struct swim *swim =
        swim_new(&(struct swim_options){.self = samples[1].record, .period_ns = NS_PER_S});
    for (uint64_t round = 0; round < rounds; round++) {
        struct swim_message message = sample((enum swim_message_type)prng_below(&prng, 5));
        struct swim_event event = {.now_ns = round * 50 * NS_PER_MS, .message = &message};
        struct buf bytes = BUF_INIT;
        struct arena arena;
        arena_init(&arena, 0);
        swim_message_pack(&message, &bytes);
        for (uint64_t i = prng_between(&prng, 1, 3); i > 0; i--)
            tamper(&bytes, &prng);
        bool is_message =
            swim_message_unpack(buf_slice(&bytes), &arena, &message, NULL) == STATUS_OK;
        event.type = is_message ? SWIM_RECEIVE : SWIM_TICK;
        accepted += is_message;
        step_and_check(swim, &event);
        arena_deinit(&arena);
        buf_deinit(&bytes);
    }
    assert_in_range(accepted, rounds / 20, rounds * 19 / 20);
    swim_free(swim);
}
