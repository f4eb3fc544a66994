/* raft_host.h - the parts of a node that surround the Raft core, other than the disk.
 *
 * agree.c implements this interface. A storage module calls it to carry out the core's updates. */
#ifndef CAIRN_RAFT_HOST_H
#define CAIRN_RAFT_HOST_H

#include "raft.h"

struct raft_host {
    /* Returns the payload of a log entry, from memory. It is valid until the next step. */
    struct slice (*get_payload)(struct raft_host *host, uint64_t index);
    /* Copies a payload into memory. All earlier indexes must have one already. */
    void (*set_payload)(struct raft_host *host, uint64_t index, struct slice payload);
    /* Passes an event to the core. Its effects appear in the next update. */
    void (*step)(struct raft_host *host, struct raft_event event);
    /* Sends a message to another node. */
    void (*send)(struct raft_host *host, const struct raft_message *message);
    /* Applies one entry, of any type, to the state machine. */
    void (*apply)(struct raft_host *host, uint64_t index);
};

/* A storage module, which keeps a node's Raft state on disk. */
struct raft_storage {
    /* Creates the core from `options` and the saved state. The module owns the core. */
    enum status (*open)(void *arg, struct raft_host *host, struct raft_options options,
                        struct raft **out, struct error *error);
    /* Saves the update's state, sends its messages and applies its committed entries. */
    void (*turn)(void *arg, const struct raft_update *update);
    void *arg;
};

#endif
