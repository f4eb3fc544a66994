/* range_survey.h - measuring a range's data, and finding the keys that cut it into equal pieces.
 *
 * An engine's own estimate will not do: it may miss what is still in memory, and it counts what is
 * compressed. What a snapshot has to carry and a scan has to read is the keys and values
 * themselves. So the background lane reads them, a few megabytes at a time (as TiKV's split check
 * does). Only the first space of the layout counts.
 *
 * On the loop; nothing suspends. */
#ifndef CAIRN_RANGE_SURVEY_H
#define CAIRN_RANGE_SURVEY_H

#include "engine.h"
#include "range_keys.h"
#include "store_marks.h"

enum { SURVEY_BORDERS_MAX = 32 };

/* Embedded in its owner and zeroed at first. It can be used again after `done`. */
struct range_survey {
    /* set by the owner: */
    struct env *env;
    struct engine *engine;
    const struct range_layout *layout;
    uint64_t piece_bytes;
    struct store_marks marks; /* if the owner has begun them, they get what is read */
    void (*done)(void *arg); /* once, in a later step */
    void *arg;

    /* the result: */
    struct error error; /* status OK, or why the engine could not be read */
    uint64_t size_bytes;
    /* User keys, ascending. Every piece has at least piece_bytes, the last one half of that. The
     * versions of a key stay together, so a large range may have no border at all. */
    struct buf borders[SURVEY_BORDERS_MAX];
    uint64_t bytes_before[SURVEY_BORDERS_MAX]; /* in the range, below each border */
    size_t border_count;

    /* its own: */
    struct engine_snapshot *snapshot;
    struct env_work work;
    struct buf next, end;  /* engine keys: what is left to read; `next` empty: nothing */
    struct buf last_key;   /* the user key that has filled the current piece */
    uint64_t border_bytes; /* size_bytes at the last border */
};

void range_survey_start(struct range_survey *survey, const struct range_descriptor *range);
/* Estimates the result from a range's complete marks, at once and without calling `done`. */
void range_survey_estimate(struct range_survey *survey, const struct store_marks *marks);
/* No work of it may be on a lane (env.h: env_work). */
void range_survey_deinit(struct range_survey *survey);

#endif
