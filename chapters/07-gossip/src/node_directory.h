/* node_directory.h - what one node believes about all nodes, itself included.
 *
 * Every node writes its own record, and gossip (gossip.h) copies it to the others, who add what
 * they think of its health. The directory is a belief, never an agreement: two nodes may differ
 * for a while, and a node that is "dead" may be serving clients behind a partition. It may decide
 * where replicas are placed, never whether it is safe to take something over. Pure.
 *
 * Invariants
 *  1. Entries are in the order of their ids, and no id is there twice or is 0.
 *  2. There are at most NODE_DIRECTORY_MAX. */
#ifndef CAIRN_NODE_DIRECTORY_H
#define CAIRN_NODE_DIRECTORY_H

#include <stddef.h>

#include "locality.h"

enum { NODE_DIRECTORY_MAX = 1024, NODE_ADDRESS_MAX = 128, NODE_VERSION_MAX = 32 };

struct node_load {
    uint64_t used_bytes;
    uint32_t replicas;
    uint32_t leaders;
    uint32_t commands_per_s;
    uint32_t cpu_percent; /* of one core */
    bool saturated;       /* it asks others to take over some of its leaderships */
};

/* What a node says of itself. Its texts are printable ASCII. */
struct node_record {
    uint64_t id;
    char address[NODE_ADDRESS_MAX]; /* host:port */
    struct locality locality;
    char version[NODE_VERSION_MAX]; /* of its program */
    uint64_t started_wall_ns;       /* by its own clock; its uptime counts from here */
    uint64_t capacity_bytes;        /* 0: not known */
    struct node_load load;
};

enum node_health {
    NODE_ALIVE,
    NODE_SUSPECT, /* somebody got no answer from it, and it has not objected yet */
    NODE_DEAD     /* it did not object in time; it may still come back */
};

struct node_entry {
    struct node_record record;
    enum node_health health;
    /* Unless it is alive: since when, by our monotonic clock. Never earlier than our own start. */
    uint64_t silent_since_ns;
    /* Only the node itself raises it, to overrule what was said of it before. 0: we have nothing
     * but the id and the address that our owner gave us. */
    uint64_t incarnation;
    uint64_t edition; /* orders the records of one incarnation */
};

/* Zero-filled is empty. The entries belong to whoever added them. */
struct node_directory {
    struct node_entry **entries;
    size_t count, capacity;
};

/* What has happened to an entry. A change of load or capacity is none of these. */
enum node_change {
    NODE_JOINED,    /* the first that we learn of its own record */
    NODE_SUSPECTED, /* it was alive */
    NODE_DIED,
    NODE_RETURNED, /* it was suspect or dead, and is alive; its address may be another one */
    NODE_CHANGED,  /* it has another address, locality, version or start */
    NODE_FORGOTTEN /* its entry is gone */
};

/* NULL: not there. */
struct node_entry *node_directory_find(const struct node_directory *directory, uint64_t id);
bool node_directory_has_region(const struct node_directory *directory, const char *region);
/* There must be room, and no entry with this id. `entry` must live until it is removed. */
void node_directory_add(struct node_directory *directory, struct node_entry *entry);
/* It must be there. */
void node_directory_remove(struct node_directory *directory, uint64_t id);
void node_directory_deinit(struct node_directory *directory);

/* INVALID, saying why, unless it has an id, an address of the form host:port, a locality that could
 * have been parsed, and nothing unprintable. Other nodes do not accept a record that fails. */
enum status node_record_check(const struct node_record *record, struct error *error) MUST_CHECK;
/* Whether they differ in nothing but load and capacity. */
bool node_record_same_but_for_load(const struct node_record *a, const struct node_record *b);

/* For how long it has been silent; 0 if it is alive. */
uint64_t node_silence_ns(const struct node_entry *entry, uint64_t now_ns);
/* "alive", "suspect", "dead". */
const char *node_health_name(enum node_health health);
/* What follows "node 3" in a sentence: "has joined", "is suspect", "is dead" and so on. */
const char *node_change_text(enum node_change change);

#endif
