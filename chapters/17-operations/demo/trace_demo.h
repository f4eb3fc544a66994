/* trace_demo.h - a prompt that shows the metrics and traces of a slow cluster (incident.h). */
#ifndef CAIRN_TRACE_DEMO_H
#define CAIRN_TRACE_DEMO_H

/* Returns the exit status. */
int trace_demo_run(void);

#endif
