/* swim_wire.c - packs gossip, and checks what arrives. */
#include "swim_wire.h"

#include <string.h>

#include "gossip.pb-c.h"
#include "rpc.h"

enum { UNPACK_BUDGET_BYTES = 4 * SWIM_MESSAGE_MAX_BYTES };

static GossipEntry *pack_entry(const struct node_entry *entry, struct arena *arena) {
    const struct node_record *record = &entry->record;
    char locality[LOCALITY_TEXT_MAX];
    GossipEntry *out = ARENA_NEW(arena, GossipEntry);
    gossip_entry__init(out);
    out->id = record->id;
    out->incarnation = entry->incarnation;
    out->edition = entry->edition;
    out->health = entry->health;
    out->address = arena_strdup(arena, record->address);
    out->locality = arena_strdup(arena, locality_format(&record->locality, locality));
    out->version = arena_strdup(arena, record->version);
    out->started_wall_ns = record->started_wall_ns;
    out->capacity_bytes = record->capacity_bytes;
    out->used_bytes = record->load.used_bytes;
    out->replicas = record->load.replicas;
    out->leaders = record->load.leaders;
    out->commands_per_s = record->load.commands_per_s;
    out->cpu_percent = record->load.cpu_percent;
    out->saturated = record->load.saturated;
    return out;
}

void swim_message_pack(const struct swim_message *message, struct buf *out) {
    struct arena arena;
    arena_init(&arena, 0);
    GossipMessage packed = GOSSIP_MESSAGE__INIT;
    packed.type = message->type;
    packed.to = message->to;
    packed.prober = message->probe.prober;
    packed.target = message->probe.target;
    packed.began_ns = message->probe.began_ns;
    packed.n_news = message->news_count;
    packed.news = ARENA_ARRAY(&arena, GossipEntry *, message->news_count);
    for (size_t i = 0; i < message->news_count; i++)
        packed.news[i] = pack_entry(&message->news[i], &arena);
    rpc_pack(out, &packed.base);
    arena_deinit(&arena);
}

static bool copy_text(char *out, size_t size_bytes, const char *text) {
    size_t len = strlen(text);
    if (len < size_bytes) memcpy(out, text, len + 1);
    return len < size_bytes;
}

static enum status unpack_entry(const GossipEntry *in, struct node_entry *out,
                                struct error *error) {
    if (in->health > NODE_DEAD) return error_set(error, STATUS_INVALID, "an unknown health");
    *out = (struct node_entry){.record = {.id = in->id,
                                          .started_wall_ns = in->started_wall_ns,
                                          .capacity_bytes = in->capacity_bytes,
                                          .load = {.used_bytes = in->used_bytes,
                                                   .replicas = in->replicas,
                                                   .leaders = in->leaders,
                                                   .commands_per_s = in->commands_per_s,
                                                   .cpu_percent = in->cpu_percent,
                                                   .saturated = in->saturated}},
                               .health = (enum node_health)in->health,
                               .incarnation = in->incarnation,
                               .edition = in->edition};
    struct node_record *record = &out->record;
    if (!copy_text(record->address, sizeof(record->address), in->address) ||
        !copy_text(record->version, sizeof(record->version), in->version))
        return error_set(error, STATUS_INVALID, "an address or a version that is too long");
    if (locality_parse(in->locality, &record->locality, NULL) != STATUS_OK)
        return error_set(error, STATUS_INVALID, "a malformed locality");
    return node_record_check(record, error);
}

static enum status unpack_message(const GossipMessage *in, struct arena *arena,
                                  struct swim_message *out, struct error *error) {
    if (in->type > SWIM_EXCHANGE_REPLY)
        return error_set(error, STATUS_INVALID, "gossip of an unknown type");
    if (in->n_news == 0) return error_set(error, STATUS_INVALID, "gossip without a sender");
    bool tells_all = in->type == SWIM_EXCHANGE || in->type == SWIM_EXCHANGE_REPLY;
    if (in->n_news > (tells_all ? (size_t)NODE_DIRECTORY_MAX : (size_t)SWIM_NEWS_MAX))
        return error_set(error, STATUS_TOO_LARGE, "gossip about %zu nodes", in->n_news);
    struct node_entry *news = ARENA_ARRAY(arena, struct node_entry, in->n_news);
    for (size_t i = 0; i < in->n_news; i++)
        TRY(unpack_entry(in->news[i], &news[i], error));
    *out = (struct swim_message){.type = (enum swim_message_type)in->type,
                                 .to = in->to,
                                 .probe = {in->prober, in->target, in->began_ns},
                                 .news = news,
                                 .news_count = in->n_news};
    return STATUS_OK;
}

enum status swim_message_unpack(struct slice bytes, struct arena *arena, struct swim_message *out,
                                struct error *error) {
    if (bytes.len > SWIM_MESSAGE_MAX_BYTES)
        return error_set(error, STATUS_TOO_LARGE, "gossip of %zu bytes", bytes.len);
    struct arena scratch;
    arena_init(&scratch, UNPACK_BUDGET_BYTES);
    const GossipMessage *in =
        (const GossipMessage *)rpc_unpack(&gossip_message__descriptor, bytes, &scratch);
    enum status status;
    if (in)
        status = unpack_message(in, arena, out, error);
    else if (scratch.over_budget)
        status = error_set(error, STATUS_TOO_LARGE, "gossip that takes too much memory");
    else
        status = error_set(error, STATUS_INVALID, "malformed gossip");
    arena_deinit(&scratch);
    return status;
}
