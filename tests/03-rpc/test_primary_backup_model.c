/* test_primary_backup_model.c - one node of a pair, under random events, against a model. */
#include "primary_backup.h"

#include "property.h"

enum { OURS = 7, THEIRS = 8, SILENCE_NS = 100, EVENTS_MAX = 25 };

/* A write's request number and its payload are derived from its position. */
struct node_model {
    struct primary_backup *pb;
    struct pb_effects effects;
    bool primary, wait_for_backup;
    enum { ALONE, COPYING, FOLLOWED } bond;
    uint64_t now_ns, history, position, retained;
    uint64_t waiting; /* a bit for each retained write whose client waits, the newest lowest */
};

static size_t count_effects(const struct node_model *model, enum pb_effect_kind kind) {
    size_t count = 0;
    for (size_t i = 0; i < model->effects.count; i++)
        count += model->effects.items[i].kind == kind;
    return count;
}

static void expect_sent(const struct node_model *model, enum pb_message_kind kind, bool expected) {
    const char *name = kind == PB_ACK ? "ACK" : kind == PB_UPDATE ? "UPDATE" : "HEARTBEAT";
    size_t count = 0;
    for (size_t i = 0; i < model->effects.count; i++) {
        const struct pb_message *message = &model->effects.items[i].message;
        if (model->effects.items[i].kind != PB_SEND || message->kind != kind) continue;
        count++;
        assert_holds(1, message->history == model->history && message->position == model->position,
                     "the %s has history %ju and position %ju, expected %ju and %ju", name,
                     (uintmax_t)message->history, (uintmax_t)message->position,
                     (uintmax_t)model->history, (uintmax_t)model->position);
        if (kind == PB_UPDATE) assert_slice_equal(slice_of(&model->position, 8), message->payload);
    }
    assert_holds(1, count == expected, "%zu %s messages are sent, expected %d", count, name,
                 expected);
}

static void expect_answers(const struct node_model *model, uint64_t bits, enum status status) {
    for (size_t i = 0; i < model->effects.count; i++) {
        const struct pb_effect *effect = &model->effects.items[i];
        if (effect->kind != PB_ANSWER) continue;
        uint64_t age = model->position - effect->request;
        assert_holds(2, age < 64 && bits >> age & 1, "request %ju is answered too early, or twice",
                     (uintmax_t)effect->request);
        assert_status(status, effect->status);
        bits ^= UINT64_C(1) << age;
    }
    assert_holds(2, bits == 0, "request %ju is not answered",
                 (uintmax_t)model->position - (uintmax_t)__builtin_ctzll(bits));
}

static void expect_applied(const struct node_model *model, bool expected) {
    assert_model(1, expected, count_effects(model, PB_APPLY));
    if (!expected) return;
    assert_holds(1, model->effects.items[0].kind == PB_APPLY, "the write must be applied first");
    assert_slice_equal(slice_of(&model->position, 8), model->effects.items[0].message.payload);
}

/* The backup lacks only the newest `lacks` writes. */
static void expect_settled(struct node_model *model, uint64_t lacks) {
    uint64_t kept = (UINT64_C(1) << lacks) - 1;
    expect_answers(model, model->waiting & ~kept, STATUS_OK);
    model->waiting &= kept;
    model->retained = lacks;
}

static void client_writes(struct node_model *model) {
    model->position += model->primary;
    note("pb_write(pb, request %ju)", (uintmax_t)model->position);
    pb_write(model->pb, model->position, slice_of(&model->position, 8), &model->effects);
    bool sent = model->primary && model->bond != ALONE,
         waits = model->bond == FOLLOWED && model->wait_for_backup;
    expect_applied(model, model->primary);
    expect_sent(model, PB_UPDATE, sent);
    expect_answers(model, !waits, model->primary ? STATUS_OK : STATUS_NOT_LEADER);
    model->retained += sent;
    model->waiting = model->waiting << 1 | waits;
}

static void ack_arrives(struct node_model *model) {
    uint64_t lacks = draw_u64(0, model->retained + 2) - 1; /* may be -1 */
    if (lacks == model->position + 1) return;
    struct pb_message ack = {PB_ACK, draw_chance(15) ? THEIRS : OURS, model->position - lacks,
                             SLICE_EMPTY};
    note("ACK with history %ju, position %ju", (uintmax_t)ack.history, (uintmax_t)ack.position);
    pb_receive(model->pb, &ack, model->now_ns, &model->effects);
    bool follows = ack.history == OURS && lacks <= model->retained;
    assert_holds(
        1, count_effects(model, PB_SEND_COPY) == !follows,
        "the node has history %d, is at %ju and retains %ju writes, so the backup needs %s copy",
        OURS, (uintmax_t)model->position, (uintmax_t)model->retained, follows ? "no" : "a");
    expect_settled(model, follows ? lacks : model->retained);
    model->bond = follows ? FOLLOWED : COPYING;
}

static void update_arrives(struct node_model *model) {
    uint64_t position = model->position + 1;
    if (draw_bool()) position = model->position - 1 + draw_below(4);
    struct pb_message update = {PB_UPDATE, draw_chance(20) ? THEIRS + 1 : THEIRS, position,
                                slice_of(&position, 8)};
    note("UPDATE with history %ju, position %ju", (uintmax_t)update.history, (uintmax_t)position);
    pb_receive(model->pb, &update, model->now_ns, &model->effects);
    bool next = update.history == THEIRS && position == model->position + 1;
    model->position += next;
    expect_applied(model, next);
    if (next || count_effects(model, PB_SEND) > 0) expect_sent(model, PB_ACK, true);
}

static void peer_falls_silent(struct node_model *model) {
    note("pb_tick, after the other node has been silent for too long");
    pb_tick(model->pb, model->now_ns, &model->effects);
    assert_model(4, !model->primary, count_effects(model, PB_TAKE_OVER));
    assert_model(2, model->bond != ALONE, count_effects(model, PB_ALONE));
    model->primary = true;
    model->history = OURS;
    model->bond = ALONE;
    expect_settled(model, 0);
    expect_sent(model, PB_HEARTBEAT, true);
}

PROPERTY_TEST("primary-backup.6", 0, effects_of_random_events_agree_with_a_model, 1000) {
    struct node_model model = {.primary = !draw_bool(), .history = OURS};
    model.wait_for_backup = draw_bool();
    note("pb_new({%s, .history = %d, .wait_for_backup = %d})",
         model.primary ? "PB_PRIMARY" : "PB_BACKUP", OURS, model.wait_for_backup);
    model.pb = pb_new(&(struct pb_options){.role = model.primary ? PB_PRIMARY : PB_BACKUP,
                                           .history = OURS,
                                           .wait_for_backup = model.wait_for_backup,
                                           .silence_ns = SILENCE_NS},
                      0);
    if (!model.primary) {
        model.history = THEIRS;
        model.position = draw_bool() ? UINT32_MAX - 1 : 1;
        note("COPY with history %d, position %ju", THEIRS, (uintmax_t)model.position);
        pb_receive(model.pb, &(struct pb_message){PB_COPY, THEIRS, model.position, SLICE_EMPTY}, 0,
                   &model.effects);
    }
    for (size_t i = 0; draw_more(i, EVENTS_MAX); i++) {
        pb_effects_deinit(&model.effects);
        model.now_ns += SILENCE_NS;
        size_t event = draw_below(9);
        if (event < 4) client_writes(&model);
        if (event >= 4 && event < 8) (model.primary ? ack_arrives : update_arrives)(&model);
        if (event == 8) peer_falls_silent(&model);
        assert_model(1, model.position, pb_position(model.pb));
        assert_model(3, model.retained, pb_unacked(model.pb));
    }
    pb_effects_deinit(&model.effects);
    pb_free(model.pb);
}
