/* raft_update.c - the lists of an update: they grow, are cleared and are used again, so that a
 * steady state allocates nothing. */
#include <assert.h>
#include <string.h>

#include "mem.h"
#include "raft_internal.h"

void raft_update_init(struct raft_update *update) {
    *update = (struct raft_update){.persist_first = 1};
}

void raft_update_deinit(struct raft_update *update) {
    mem_free(update->messages);
    mem_free(update->reads);
    mem_free(update->failed_reads);
    raft_update_init(update);
}

void raft_update_clear(struct raft_update *update) {
    struct raft_update old = *update;
    raft_update_init(update);
    update->messages = old.messages;
    update->message_capacity = old.message_capacity;
    update->reads = old.reads;
    update->read_capacity = old.read_capacity;
    update->failed_reads = old.failed_reads;
    update->failed_read_capacity = old.failed_read_capacity;
}

struct raft_message *raft_post(const struct raft *raft, struct raft_update *update,
                               enum raft_message_type type, uint64_t to) {
    assert(to != raft->node_id);
    MEM_GROW(update->messages, update->message_count, update->message_capacity);
    struct raft_outgoing *outgoing = &update->messages[update->message_count++];
    *outgoing = (struct raft_outgoing){
        .message = {.type = type, .from = raft->node_id, .to = to, .term = raft->term}};
    return &outgoing->message;
}

struct raft_message *raft_post_after_persist(const struct raft *raft, struct raft_update *update,
                                             enum raft_message_type type, uint64_t to) {
    struct raft_message *message = raft_post(raft, update, type, to);
    update->messages[update->message_count - 1].after_persist = true;
    return message;
}

void raft_update_read(struct raft_update *update, uint64_t read_id, uint64_t index) {
    MEM_GROW(update->reads, update->read_count, update->read_capacity);
    update->reads[update->read_count++] = (struct raft_read_ready){read_id, index};
}

void raft_update_failed_read(struct raft_update *update, uint64_t read_id) {
    MEM_GROW(update->failed_reads, update->failed_read_count, update->failed_read_capacity);
    update->failed_reads[update->failed_read_count++] = read_id;
}
