/* raft_configuration.c - configurations as values: checked, derived from each other, written down.
 * Must not know of logs, or of which configuration is in force. */
#include "raft_configuration.h"

#include <assert.h>
#include <inttypes.h>

#include "codec.h"

const char *raft_suffrage_name(enum raft_suffrage suffrage) {
    static const char *const names[] = {"voter", "learner", "incoming", "outgoing"};
    return (unsigned)suffrage <= RAFT_OUTGOING ? names[suffrage] : "?";
}

struct raft_configuration raft_configuration_of(const uint64_t *nodes, size_t count) {
    assert(count <= RAFT_MAX_VOTERS);
    struct raft_configuration configuration = {.count = count, .next_replica = count + 1};
    for (size_t i = 0; i < count; i++)
        configuration.members[i] = (struct raft_member){nodes[i], i + 1, RAFT_VOTER};
    return configuration;
}

/* ---- looking -------------------------------------------------------------------------------- */

const struct raft_member *raft_configuration_find(const struct raft_configuration *configuration,
                                                  uint64_t node) {
    for (size_t i = 0; i < configuration->count; i++)
        if (configuration->members[i].node == node) return &configuration->members[i];
    return NULL;
}

static bool has_any(const struct raft_configuration *configuration, enum raft_suffrage suffrage) {
    for (size_t i = 0; i < configuration->count; i++)
        if (configuration->members[i].suffrage == suffrage) return true;
    return false;
}

bool raft_configuration_is_joint(const struct raft_configuration *configuration) {
    return has_any(configuration, RAFT_INCOMING) || has_any(configuration, RAFT_OUTGOING);
}

bool raft_configuration_equal(const struct raft_configuration *a,
                              const struct raft_configuration *b) {
    if (a->count != b->count || a->next_replica != b->next_replica) return false;
    for (size_t i = 0; i < a->count; i++) {
        const struct raft_member *one = &a->members[i], *other = &b->members[i];
        if (one->node != other->node || one->replica != other->replica ||
            one->suffrage != other->suffrage)
            return false;
    }
    return true;
}

bool raft_configuration_has_removed(const struct raft_configuration *configuration, uint64_t node,
                                    uint64_t replica) {
    if (replica == 0 || replica >= configuration->next_replica) return false;
    const struct raft_member *member = raft_configuration_find(configuration, node);
    return !member || member->replica != replica;
}

static enum status check_member(const struct raft_configuration *configuration, size_t at,
                                struct error *error) {
    const struct raft_member *member = &configuration->members[at];
    if (member->node == 0) return error_set(error, STATUS_INVALID, "a member has node id 0");
    if (member->replica == 0 || member->replica >= configuration->next_replica)
        return error_set(error, STATUS_INVALID, "replica id %" PRIu64 " was never given out",
                         member->replica);
    if ((unsigned)member->suffrage > RAFT_OUTGOING)
        return error_set(error, STATUS_INVALID, "node %" PRIu64 " has an unknown suffrage",
                         member->node);
    for (size_t i = 0; i < at; i++) {
        if (configuration->members[i].node == member->node)
            return error_set(error, STATUS_INVALID, "node %" PRIu64 " is named twice",
                             member->node);
        if (configuration->members[i].replica == member->replica)
            return error_set(error, STATUS_INVALID, "replica %" PRIu64 " is named twice",
                             member->replica);
    }
    return STATUS_OK;
}

static enum status check_count(size_t count, struct error *error) {
    if (count > 0 && count <= RAFT_MAX_VOTERS) return STATUS_OK;
    return error_set(error, STATUS_INVALID, "%zu members: 1 to %d are possible", count,
                     RAFT_MAX_VOTERS);
}

enum status raft_configuration_check(const struct raft_configuration *configuration,
                                     struct error *error) {
    TRY(check_count(configuration->count, error));
    for (size_t i = 0; i < configuration->count; i++)
        TRY(check_member(configuration, i, error));
    if (has_any(configuration, RAFT_VOTER)) return STATUS_OK;
    if (has_any(configuration, RAFT_INCOMING) && has_any(configuration, RAFT_OUTGOING))
        return STATUS_OK;
    return error_set(error, STATUS_INVALID, "a group needs a voter");
}

/* ---- changing ------------------------------------------------------------------------------- */

static enum status check_wish(const struct raft_configuration *current,
                              const struct raft_configuration *wanted,
                              const struct raft_member *wish, struct error *error) {
    const struct raft_member *member = raft_configuration_find(current, wish->node);
    const char *why = NULL;
    if (raft_configuration_find(wanted, wish->node) != wish)
        why = "is named twice";
    else if (wish->suffrage != RAFT_VOTER && wish->suffrage != RAFT_LEARNER)
        why = "must be wanted as a voter or as a learner";
    else if (wish->suffrage == RAFT_VOTER && !member)
        why = "must be a learner before it can vote";
    else if (wish->suffrage == RAFT_LEARNER && member && member->suffrage == RAFT_VOTER)
        why = "votes, and cannot become a learner again";
    return why ? error_set(error, STATUS_INVALID, "node %" PRIu64 " %s", wish->node, why)
               : STATUS_OK;
}

/* A learner that is not wanted goes at once: no majority depends on it. */
static void carry_over(struct raft_member member, const struct raft_member *wish,
                       struct raft_configuration *next) {
    if (!wish && member.suffrage == RAFT_LEARNER) return;
    if (!wish)
        member.suffrage = RAFT_OUTGOING;
    else if (wish->suffrage != member.suffrage)
        member.suffrage = RAFT_INCOMING;
    next->members[next->count++] = member;
}

enum status raft_configuration_towards(const struct raft_configuration *current,
                                       const struct raft_configuration *wanted,
                                       struct raft_configuration *out, struct error *error) {
    if (raft_configuration_is_joint(current))
        return error_set(error, STATUS_INVALID, "the last change of members is not complete");
    TRY(check_count(wanted->count, error));
    for (size_t i = 0; i < wanted->count; i++)
        TRY(check_wish(current, wanted, &wanted->members[i], error));
    struct raft_configuration next = {.next_replica = current->next_replica};
    for (size_t i = 0; i < current->count; i++)
        carry_over(current->members[i], raft_configuration_find(wanted, current->members[i].node),
                   &next);
    for (size_t i = 0; i < wanted->count; i++) {
        uint64_t node = wanted->members[i].node;
        if (raft_configuration_find(current, node)) continue;
        TRY(check_count(next.count + 1, error));
        next.members[next.count++] = (struct raft_member){node, next.next_replica++, RAFT_LEARNER};
    }
    TRY(raft_configuration_check(&next, error));
    *out = next;
    return STATUS_OK;
}

struct raft_configuration raft_configuration_leave(const struct raft_configuration *configuration) {
    struct raft_configuration next = {.next_replica = configuration->next_replica};
    for (size_t i = 0; i < configuration->count; i++) {
        struct raft_member member = configuration->members[i];
        if (member.suffrage == RAFT_INCOMING) member.suffrage = RAFT_VOTER;
        if (member.suffrage != RAFT_OUTGOING) next.members[next.count++] = member;
    }
    return next;
}

/* ---- bytes and text ------------------------------------------------------------------------- */

/* next_replica and the count, then node, replica and suffrage of each member: varints all. */
void raft_configuration_encode(const struct raft_configuration *configuration, struct buf *out) {
    if (configuration->count == 0) return;
    put_varint(out, configuration->next_replica);
    put_varint(out, configuration->count);
    for (size_t i = 0; i < configuration->count; i++) {
        put_varint(out, configuration->members[i].node);
        put_varint(out, configuration->members[i].replica);
        put_varint(out, configuration->members[i].suffrage);
    }
}

enum status raft_configuration_decode(struct slice bytes, struct raft_configuration *out) {
    *out = (struct raft_configuration){0};
    if (bytes.len == 0) return STATUS_OK;
    struct reader reader = reader_of(bytes);
    out->next_replica = get_varint(&reader);
    uint64_t count = get_varint(&reader);
    if (count > RAFT_MAX_VOTERS) return STATUS_INVALID;
    for (; out->count < count; out->count++) {
        struct raft_member *member = &out->members[out->count];
        member->node = get_varint(&reader);
        member->replica = get_varint(&reader);
        uint64_t suffrage = get_varint(&reader);
        if (suffrage > RAFT_OUTGOING) return STATUS_INVALID;
        member->suffrage = (enum raft_suffrage)suffrage;
    }
    return reader_done(&reader) ? raft_configuration_check(out, NULL) : STATUS_INVALID;
}

void raft_configuration_dump(const struct raft_configuration *configuration, struct buf *out) {
    for (size_t i = 0; i < configuration->count; i++) {
        const struct raft_member *member = &configuration->members[i];
        buf_printf(out, "%s%" PRIu64, i == 0 ? "" : " ", member->node);
        if (member->suffrage != RAFT_VOTER)
            buf_printf(out, "(%s)", raft_suffrage_name(member->suffrage));
    }
}
