/* command_ids.h - the IDs of all store commands (struct command in store.h).
 *
 * An ID appears in requests and in the Raft log, so it never changes and is never reused. The IDs
 * of all layers are listed here so that a duplicate, or an ID outside its range, does not compile.
 * The header of each command's module describes its request and reply. */
#ifndef CAIRN_COMMAND_IDS_H
#define CAIRN_COMMAND_IDS_H

#include <stdint.h>

/* A range is the 256 IDs from one of these values. */
enum {
    COMMANDS_DATA = 0x000, /* versioned keys and transactions */
    COMMANDS_DEMO = 0x800,
    COMMANDS_RANGES = 0x900,
    COMMANDS_MVCC_DEMO = 0xa00,
    COMMANDS_ETCD = 0x1600,
    COMMANDS_OPERATIONS = 0x1700
};

/* X(range, name, ID) */
#define COMMAND_IDS(X)                                                                             \
    X(DATA, MVCC_GET, 1)                                                                           \
    X(DATA, MVCC_SCAN, 2)                                                                          \
    X(DATA, MVCC_PUT, 3)                                                                           \
    X(DATA, MVCC_DELETE, 4)                                                                        \
    X(DATA, MVCC_COLLECT, 5)                                                                       \
    X(DATA, MVCC_CHANGES, 6)                                                                       \
    X(DATA, TXN_COMMIT, 16)                                                                        \
    X(DATA, TXN_LOCK_GET, 17)                                                                      \
    X(DATA, TXN_LOCK_SCAN, 18)                                                                     \
    X(DATA, TXN_REFRESH, 19)                                                                       \
    X(DATA, TXN_HEARTBEAT, 20)                                                                     \
    X(DATA, TXN_RELEASE, 21)                                                                       \
    X(DATA, TXN_COLLECT, 22)                                                                       \
    X(DATA, TXN_PREPARE, 23)                                                                       \
    X(DATA, TXN_DECIDE, 24)                                                                        \
    X(DATA, TXN_PROBE, 25)                                                                         \
    X(DATA, TXN_UNDECIDED, 26)                                                                     \
    X(DATA, TXN_HORIZON, 27)                                                                       \
    X(DATA, TXN_LOCK_FREE, 28)                                                                     \
    X(DATA, TXN_WAITS, 29)                                                                         \
    X(DATA, TXN_CHASE, 30)                                                                         \
    X(DATA, TXN_UNLOCK, 31)                                                                        \
    X(DATA, TXN_LOCKS, 60)                                                                         \
    X(DATA, TXN_DRAW, 61)                                                                          \
    X(DATA, MVCC_CLEAR, 75)                                                                        \
    X(DEMO, PLAIN_GET, 0x801)                                                                      \
    X(DEMO, PLAIN_SCAN, 0x802)                                                                     \
    X(DEMO, PLAIN_PUT, 0x803)                                                                      \
    X(DEMO, PLAIN_DELETE, 0x804)                                                                   \
    X(DEMO, PLAIN_CAS, 0x805)                                                                      \
    X(DEMO, PLAIN_ADD, 0x806)                                                                      \
    X(DEMO, PLAIN_LOCK, 0x807)                                                                     \
    X(DEMO, PLAIN_UNLOCK, 0x808)                                                                   \
    X(DEMO, PLAIN_CARELESS_ADD, 0x809)                                                             \
    X(RANGES, RANGE_SPLIT, 0x901)                                                                  \
    X(RANGES, RANGE_NEW_ID, 0x902)                                                                 \
    X(RANGES, RANGE_PUBLISH, 0x903)                                                                \
    X(RANGES, RANGE_LOOKUP, 0x904)                                                                 \
    X(RANGES, RANGE_SET_MEMBERS, 0x905)                                                            \
    X(RANGES, RANGE_DESCRIBE, 0x906)                                                               \
    X(RANGES, RANGE_MERGE_STEP, 0x90f)                                                             \
    X(RANGES, NODE_REGISTER, 0x921)                                                                \
    X(RANGES, NODE_LIST, 0x922)                                                                    \
    X(RANGES, NODE_SET_STANDING, 0x923)                                                            \
    X(RANGES, RANGE_MEASURE, 0x924)                                                                \
    X(RANGES, NODE_SET_LEVEL, 0x940)                                                               \
    X(RANGES, NODE_SET_SETTING, 0x941)                                                             \
    X(RANGES, RANGE_SET_VERDICTS, 0x951) /* from feature level 9 */                                \
    X(MVCC_DEMO, NAIVE_EXPIRE, 0xa01)    /* only in the prompt of 10-mvcc */                       \
    X(ETCD, ETCD_COMMAND_READ, 0x1600)                                                             \
    X(ETCD, ETCD_COMMAND_ENQUEUE, 0x1601)                                                          \
    X(ETCD, ETCD_COMMAND_BATCH, 0x1602) /* issued by the leader itself */                          \
    X(OPERATIONS, CLOSE_DEMAND, 0x1720)                                                            \
    X(OPERATIONS, CLOSE_READ, 0x1721)                                                              \
    X(OPERATIONS, CLOSE_PUBLISH, 0x1722)

#define COMMAND_ID(range, name, id) name = (id),
enum { COMMAND_IDS(COMMAND_ID) };
#undef COMMAND_ID

#define COMMAND_RANGE(range, name, id)                                                             \
    static_assert(((id) & ~0xff) == COMMANDS_##range, #name " is outside its range");
COMMAND_IDS(COMMAND_RANGE)
#undef COMMAND_RANGE

/* Two commands with the same ID are a duplicate case here, which the compiler rejects. */
static inline bool command_id_is_listed(uint32_t id) {
#define COMMAND_CASE(range, name, id) case name:
    switch (id) {
        COMMAND_IDS(COMMAND_CASE)
        return true;
    default:
        return false;
    }
#undef COMMAND_CASE
}

#endif
