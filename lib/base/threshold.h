/* threshold.h - limits that select another code path, which a simulation can lower.
 *
 * A simulated table of twenty rows never reaches a limit of 80,000, so the code behind the limit
 * would never run under faults. The limits below are therefore read through threshold_value, and
 * their code calls threshold_note. A campaign picks small values, and checks the counts.
 * FoundationDB's simulator varies its tuning parameters in the same way (Zhou et al. 2021, 4).
 *
 * The list names the limits of all layers, so that a campaign can check that it has missed none of
 * them. A limit that is not listed needs a test at its real size.
 *
 * A real node installs nothing, and uses the defaults. Only the event loop may call these,
 * except that a worker may read a value. */
#ifndef CAIRN_THRESHOLD_H
#define CAIRN_THRESHOLD_H

#include <stdint.h>

struct env;

/* Each is followed by the event that is counted. */
enum threshold {
    THRESHOLD_COMPRESSED_BYTES,     /* a log entry or a prepared transaction is compressed */
    THRESHOLD_LOG_CACHE_BYTES,      /* payloads of the log are evicted, even unapplied ones */
    THRESHOLD_INGEST_RUN,           /* a sorted run is handed to the engine for ingestion */
    THRESHOLD_ROW_LOCKS,            /* a range's lock table is full */
    THRESHOLD_RETIRED_LOCKS,        /* released locks are freed later */
    THRESHOLD_FOLDED_LATCHES,       /* a commit takes one latch for a list of keys */
    THRESHOLD_MARKED_RANGE_BYTES,   /* a range is split by its marks, without being read */
    THRESHOLD_SMALL_RANGE_KEYS,     /* the collector goes by its estimate of the garbage */
    THRESHOLD_COMMIT_PIECE_BYTES,   /* a commit is cut into pieces */
    THRESHOLD_COMMIT_RUN_WRITES,    /* a commit sends its writes as a run */
    THRESHOLD_BATCH_KEYS,           /* a batch's span is not empty, so each key is checked */
    THRESHOLD_COMMIT_PIECE_READS,   /* the reads of a commit or a refresh are cut into pieces */
    THRESHOLD_LOOKUPS_PER_TURN,     /* a validation leaves its lookups to a lane */
    THRESHOLD_LARGE_COMMIT_BYTES,   /* a leader admits a commit against its budget */
    THRESHOLD_LOAD_PORTION_BYTES,   /* a load commits a portion while it makes the next */
    THRESHOLD_ESCALATION_FEW_ROWS,  /* a repeated statement asks for a table lock */
    THRESHOLD_ESCALATION_MANY_ROWS, /* a running statement asks for a table lock */
    THRESHOLD_RIGHTS_CACHE_ENTRIES, /* a session's cache of privileges is full */
    THRESHOLD_ETCD_WINDOW_WRITES,   /* a write waits at the gateway */
    THRESHOLD_ETCD_FORWARD_BYTES,   /* a gateway has no memory for a request */
    THRESHOLD_WATCHER_BYTES,        /* a new watcher is refused */
    THRESHOLD_WATCH_SMALL_BYTES,    /* a larger watch response finds the node's budget full */
    THRESHOLD_WATCH_CATCH_UPS,      /* a stream waits for its turn to read the history */
    THRESHOLD_GRPC_WRITABLE_BYTES,  /* a call has too many unsent responses to be writable */
    THRESHOLD_GRPC_BUFFERED_BYTES,  /* the buffers of all gRPC connections are full */
    THRESHOLD_COUNT
};

struct thresholds {
    uint64_t values[THRESHOLD_COUNT];  /* 0: the default */
    uint64_t reached[THRESHOLD_COUNT]; /* calls of threshold_note */
};

/* `thresholds` is borrowed for the life of the env, and may be shared by the machines of one
 * simulation. NULL restores the defaults. */
void thresholds_install(struct env *env, struct thresholds *thresholds);

uint64_t threshold_value(const struct env *env, enum threshold which, uint64_t default_value);
/* Records that the code behind the threshold has run. */
void threshold_note(const struct env *env, enum threshold which);

#endif
