/* probe.h - lets the project's recorder see what an event loop does.
 *
 * A probe is compiled only with -DCAIRN_PROBES, which exercises/tool/project/project_record.py
 * passes when it builds the replay of a run. Every other program contains no trace of it. A file
 * that has a probe must be listed there. */
#ifndef CAIRN_PROBE_H
#define CAIRN_PROBE_H

#include <stddef.h>

struct env_core;

/* Each kind is followed by its object, and by its data if it has any. */
enum probe_kind {
    /* The loop is about to call the node's code. */
    PROBE_INPUT = 'i',  /* stream */
    PROBE_OPEN = 'o',   /* stream */
    PROBE_CLOSE = 'x',  /* stream */
    PROBE_ACCEPT = 'n', /* stream, connection */
    PROBE_TIMER = 't',  /* timer */
    PROBE_HOOK = 'h',   /* turn hook */
    PROBE_TASK = 'r',   /* task, or work on a lane */
    PROBE_DONE = 'd',   /* work */
    PROBE_RESUME = 'c', /* coroutine */
    /* The node's code calls the loop. */
    PROBE_DIAL = 'D',    /* stream, connection */
    PROBE_WRITE = 'W',   /* stream, bytes */
    PROBE_CONSUME = 'C', /* stream, length */
    PROBE_ARM = 'A',     /* timer */
    PROBE_POST = 'P',    /* task, work or coroutine that will run */
    PROBE_SPAWN = 'S',   /* coroutine */
    /* Bytes have reached a stream. */
    PROBE_ARRIVE = 'V' /* stream */
};

void probe(enum probe_kind kind, const struct env_core *core, const void *object, const void *data,
           size_t len);

#ifdef CAIRN_PROBES
#define PROBE_DATA(kind, core, object, data, len) probe(kind, core, object, data, len)
#else
#define PROBE_DATA(kind, core, object, data, len) ((void)0)
#endif
#define PROBE(kind, core, object) PROBE_DATA(kind, core, object, NULL, 0)

#endif
