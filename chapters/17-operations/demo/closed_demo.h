/* closed_demo.h - a prompt on a model of one key, its leader and one follower. */
#ifndef CAIRN_CLOSED_DEMO_H
#define CAIRN_CLOSED_DEMO_H

/* Reads commands from standard input. Returns the exit status. */
int closed_demo_run(void);

#endif
