/* load_finder.c - see the header. */
#include "load_finder.h"

static uint64_t commands_seen(const struct load_candidate *candidate) {
    return candidate->left + candidate->right + candidate->across;
}

unsigned load_percent(const struct load_candidate *candidate, uint64_t commands) {
    return (unsigned)(100 * commands / commands_seen(candidate));
}

/* ---- counting ------------------------------------------------------------------------------- */

/* Counts a command as left of the candidate, right of it, or across. `first` is the command's
 * lowest span, and `last` its highest. */
static void count_for(struct load_candidate *candidate, const struct span *first,
                      const struct span *last) {
    struct span border = span_point(last->space, buf_slice(&candidate->key));
    if (span_is_before(last, &border))
        candidate->left++;
    else if (span_compare_start(first, &border) >= 0)
        candidate->right++;
    else
        candidate->across++;
}

static void nominate(struct load_finder *finder, struct slice key) {
    if (finder->count == LOAD_CANDIDATES || key.len > LOAD_KEY_BYTES_MAX) return;
    for (size_t i = 0; i < finder->count; i++)
        if (slice_equal(key, buf_slice(&finder->candidates[i].key))) return;
    buf_append_slice(&finder->candidates[finder->count++].key, key);
}

void load_finder_count(struct load_finder *finder, const struct span *first,
                       const struct span *last) {
    for (size_t i = 0; i < finder->count; i++)
        count_for(&finder->candidates[i], first, last);
    nominate(finder, first->start);
}

void load_finder_clear(struct load_finder *finder) {
    for (size_t i = 0; i < finder->count; i++)
        buf_deinit(&finder->candidates[i].key);
    *finder = (struct load_finder){0};
}

/* ---- judging -------------------------------------------------------------------------------- */

/* What the busier half would be rid of, in percent. A command across stays with both. */
static unsigned relief(const struct load_candidate *candidate) {
    return load_percent(candidate,
                        candidate->left < candidate->right ? candidate->left : candidate->right);
}

enum load_verdict load_candidate_judge(const struct load_candidate *candidate) {
    if (commands_seen(candidate) < LOAD_COUNT_MIN) return LOAD_TOO_LITTLE;
    unsigned across = load_percent(candidate, candidate->across);
    if (relief(candidate) + across < LOAD_SIDE_PERCENT_MIN) return LOAD_ONE_SIDED;
    return across > LOAD_ACROSS_PERCENT_MAX ? LOAD_ENTANGLED : LOAD_DIVIDES;
}

enum load_verdict load_finder_judge(const struct load_finder *finder,
                                    const struct load_candidate **best) {
    enum load_verdict nearest = LOAD_TOO_LITTLE;
    *best = NULL;
    for (size_t i = 0; i < finder->count; i++) {
        const struct load_candidate *candidate = &finder->candidates[i];
        enum load_verdict verdict = load_candidate_judge(candidate);
        if (verdict > nearest) nearest = verdict;
        if (verdict == LOAD_DIVIDES && (!*best || relief(candidate) > relief(*best)))
            *best = candidate;
    }
    return nearest;
}

const char *load_verdict_text(enum load_verdict verdict) {
    static const char *const texts[] = {
        [LOAD_TOO_LITTLE] = "too few of its commands name a key",
        [LOAD_ONE_SIDED] = "no key divides its commands: one key is hot, or the keys ascend",
        [LOAD_ENTANGLED] = "too many of its commands would need both halves",
        [LOAD_DIVIDES] = "a key divides its commands"};
    return texts[verdict];
}
