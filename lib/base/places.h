/* places.h - a bounded number of places, held in the order in which they were taken.
 *
 * For connections and the like: who comes from outside decides how many there are, unless somebody
 * counts. What happens when all places are taken is the owner's choice. To turn the newcomer away
 * is right among those who are known. Among strangers it would let a crowd of silent ones keep out
 * everybody else; there the oldest has to leave, and whoever speaks at once is known long before he
 * is the oldest.
 *
 * Embedded in their owners, zero-filled at first; no memory of their own. */
#ifndef CAIRN_PLACES_H
#define CAIRN_PLACES_H

#include <stddef.h>

struct places {
    struct place *oldest, *newest;
    size_t count;
};

struct place {
    struct place *older, *newer;
    struct places *among; /* NULL: not taken */
};

static inline void place_leave(struct place *place) {
    struct places *places = place->among;
    if (!places) return;
    if (place->older)
        place->older->newer = place->newer;
    else
        places->oldest = place->newer;
    if (place->newer)
        place->newer->older = place->older;
    else
        places->newest = place->older;
    places->count--;
    *place = (struct place){0};
}

/* Leaves the place it has and takes the newest one here. Returns who has to leave for it: the
 * oldest, when there are more than `limit` now; else NULL. */
static inline struct place *places_take(struct places *places, struct place *place, size_t limit) {
    place_leave(place);
    *place = (struct place){.older = places->newest, .among = places};
    if (place->older)
        place->older->newer = place;
    else
        places->oldest = place;
    places->newest = place;
    places->count++;
    return places->count > limit ? places->oldest : NULL;
}

#endif
