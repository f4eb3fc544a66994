/* etcd_cursor.c - the rules that keep a watch free of gaps and repeats. */
#include "etcd_cursor.h"

bool etcd_cursor_start(struct etcd_cursor *cursor, int64_t requested, int64_t current,
                       int64_t compacted) {
    cursor->next_revision = requested != 0 ? requested : current + 1;
    return cursor->next_revision >= compacted;
}

bool etcd_cursor_wants(const struct etcd_cursor *cursor, const Mvccpb__Event *event) {
    bool is_delete = event->type == MVCCPB__EVENT__EVENT_TYPE__DELETE;
    if (is_delete ? cursor->skips_deletes : cursor->skips_puts) return false;
    return event->kv->mod_revision >= cursor->next_revision &&
           etcd_interval_contains(cursor->keys, rpc_slice(event->kv->key));
}

void etcd_cursor_advance(struct etcd_cursor *cursor, int64_t revision) {
    if (cursor->next_revision <= revision) cursor->next_revision = revision + 1;
}

bool etcd_cursor_can_follow(const struct etcd_cursor *cursor, int64_t feed_revision) {
    return cursor->next_revision > feed_revision;
}

bool etcd_cursor_is_at(const struct etcd_cursor *cursor, int64_t revision) {
    return cursor->next_revision == revision + 1;
}
