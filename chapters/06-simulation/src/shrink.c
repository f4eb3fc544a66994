/* shrink.c - the shorter lists of shrink.h, and in which order they are tried. */
#include "shrink.h"

#include "mem.h"

void shrink_init(struct shrink *shrink, size_t count,
                 bool (*fails)(void *arg, const size_t *choices, size_t count), void *arg) {
    *shrink = (struct shrink){.count = count, .fails = fails, .arg = arg};
    shrink->choices = mem_alloc(count * sizeof(*shrink->choices));
    shrink->shorter = mem_alloc(count * sizeof(*shrink->shorter));
    for (size_t i = 0; i < count; i++)
        shrink->choices[i] = i;
}

void shrink_deinit(struct shrink *shrink) {
    mem_free(shrink->choices);
    mem_free(shrink->shorter);
}

bool shrink_try(struct shrink *shrink, size_t count) {
    size_t *shorter = shrink->shorter;
    shrink->attempts++;
    if (!shrink->fails(shrink->arg, shorter, count)) return false;
    shrink->shorter = shrink->choices;
    shrink->choices = shorter;
    shrink->count = count;
    return true;
}

bool shrink_without(struct shrink *shrink, size_t first, size_t length) {
    size_t count = 0;
    for (size_t i = 0; i < shrink->count; i++)
        if (i < first || i >= first + length) shrink->shorter[count++] = shrink->choices[i];
    return shrink_try(shrink, count);
}

bool shrink_pieces(struct shrink *shrink, size_t length) {
    bool gone = false;
    for (size_t first, end = shrink->count; end > 0; end = first) {
        first = end > length ? end - length : 0;
        gone |= shrink_without(shrink, first, end - first);
    }
    return gone;
}

bool shrink_pairs(struct shrink *shrink) {
    if (shrink->count > SHRINK_PAIRS_MAX) return false;
    for (size_t a = 0; a < shrink->count; a++) {
        for (size_t b = a + 1; b < shrink->count; b++) {
            size_t count = 0;
            for (size_t i = 0; i < shrink->count; i++)
                if (i != a && i != b) shrink->shorter[count++] = shrink->choices[i];
            if (shrink_try(shrink, count)) return true;
        }
    }
    return false;
}

void shrink_list(struct shrink *shrink) {
    for (size_t length = shrink->count / 2; length > 0; length /= 2)
        shrink_pieces(shrink, length);
    while (shrink_pieces(shrink, 1) || shrink_pairs(shrink))
        continue;
}

uint64_t shrink_number(uint64_t number, bool (*fails)(void *arg, uint64_t number), void *arg) {
    uint64_t passes = 0;
    while (number - passes > 1) {
        uint64_t middle = passes + (number - passes) / 2;
        if (fails(arg, middle))
            number = middle;
        else
            passes = middle;
    }
    return number;
}
