/* notify_outbox.c - a stack of commands, with a hash table to find repeated notifications. */
#include "notify_outbox.h"

#include <utlist.h>

#include "buf.h"

/* Both strings with their NULs, so that ("a", "bc") differs from ("ab", "c"). */
static size_t text_bytes(const char *channel, const char *payload) {
    return strlen(channel) + 1 + strlen(payload) + 1;
}

static bool has_notification(const struct outbox *outbox, const char *channel,
                             const char *payload) {
    struct buf text = BUF_INIT;
    const struct outbox_entry *found = NULL;
    buf_append(&text, channel, strlen(channel) + 1);
    buf_append(&text, payload, strlen(payload) + 1);
    HASH_FIND(hh, outbox->notifications, text.data, (unsigned)text.len, found);
    buf_deinit(&text);
    return found != NULL;
}

static void push_entry(struct outbox *outbox, enum outbox_action action, const char *channel,
                       const char *payload) {
    size_t length = text_bytes(channel, payload);
    struct outbox_entry *entry = budget_take(outbox->memory, sizeof *entry + length);
    *entry = (struct outbox_entry){.action = action, .channel = entry->text};
    char *rest = stpcpy(entry->text, channel) + 1;
    entry->payload = memcpy(rest, payload, strlen(payload) + 1);
    DL_APPEND(outbox->entries, entry);
    if (action == OUTBOX_NOTIFY)
        HASH_ADD_KEYPTR(hh, outbox->notifications, entry->text, (unsigned)length, entry);
    outbox->count++;
    outbox->size_bytes += notify_size_bytes(channel, payload);
}

static void pop_entry(struct outbox *outbox) {
    struct outbox_entry *entry = outbox->entries->prev;
    DL_DELETE(outbox->entries, entry);
    if (entry->action == OUTBOX_NOTIFY) HASH_DEL(outbox->notifications, entry);
    outbox->count--;
    outbox->size_bytes -= notify_size_bytes(entry->channel, entry->payload);
    budget_give(outbox->memory, entry, sizeof *entry + text_bytes(entry->channel, entry->payload));
}

enum status outbox_add(struct outbox *outbox, enum outbox_action action, const char *channel,
                       const char *payload) {
    if (action == OUTBOX_NOTIFY && has_notification(outbox, channel, payload)) return STATUS_OK;
    if (outbox->size_bytes + notify_size_bytes(channel, payload) > OUTBOX_BYTES_MAX)
        return STATUS_TOO_LARGE;
    push_entry(outbox, action, channel, payload);
    return STATUS_OK;
}

void outbox_roll_back(struct outbox *outbox, uint64_t mark) {
    while (outbox->count > mark)
        pop_entry(outbox);
}
