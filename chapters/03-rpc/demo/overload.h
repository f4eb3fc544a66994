/* overload.h - what becomes of a server that gets a quarter more calls than it can serve: a model
 * of its queue, by arithmetic alone.
 *
 * 1,250 calls arrive a second, evenly, and a call takes a millisecond. A caller waits for a second
 * and then gives up, which the server does not learn. */
#ifndef CAIRN_OVERLOAD_H
#define CAIRN_OVERLOAD_H

#include <stddef.h>

/* Prints a line for every second. At most `bound` calls wait, more are refused; SIZE_MAX: all may
 * wait. */
void overload_print(size_t bound);

#endif
