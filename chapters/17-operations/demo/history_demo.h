/* history_demo.h - a prompt on a versioned store in memory, with a backup of it. */
#ifndef CAIRN_HISTORY_DEMO_H
#define CAIRN_HISTORY_DEMO_H

/* Reads commands from standard input. Returns the exit status. */
int history_demo_run(void);

#endif
