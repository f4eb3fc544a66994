/* storm.c - ends a run in which the nodes are busy with messages and serve nobody, long before it
 * reaches the limit on CPU time. */
#include <time.h>

#include "grader.h"
#include "recorder.h"

enum { STORM_CPU_S = 3, SENDS_PER_CHECK = 256 };

static uint64_t sends; /* since the last progress */
static clock_t first_check;

void storm_note_progress(void) { sends = 0; }

void storm_note_send(void) {
    /* A replay is slower than its run, and must not end earlier. */
    if (++sends % SENDS_PER_CHECK != 0 || recorder_is_on()) return;
    if (sends == SENDS_PER_CHECK) first_check = clock();
    if ((clock() - first_check) / CLOCKS_PER_SEC < STORM_CPU_S) return;
    grader_fail(FAILURE_STORM, TOPIC_NONE,
                "The nodes are in a storm of messages. They used %d s of CPU time, in which no "
                "client was served.",
                STORM_CPU_S);
}
