/* hlc.h - hybrid logical clocks (Kulkarni et al., "Logical Physical Clocks", 2014).
 *
 * A timestamp is 64 bits: 48 bits of wall time in units of 2^-16 s (about 15.3 us, as in the
 * paper's section 4) above 16 bits of logical counter. It is at least as large as every timestamp
 * that could have caused it and close to the wall clock. A full counter carries into the wall
 * part. */
#ifndef CAIRN_HLC_H
#define CAIRN_HLC_H

#include "status.h"

typedef uint64_t hlc_timestamp; /* 0 is before everything */
#define HLC_MAX UINT64_MAX

/* {0} is a clock that has issued nothing. */
struct hlc {
    hlc_timestamp latest; /* the largest issued or received */
};

/* A timestamp above every earlier one. wall_ns: nanoseconds since 1970, from env_wall_ns. */
hlc_timestamp hlc_now(struct hlc *hlc, uint64_t wall_ns);

hlc_timestamp hlc_from_wall(uint64_t wall_ns);
uint64_t hlc_to_wall_ns(hlc_timestamp timestamp);

#endif
