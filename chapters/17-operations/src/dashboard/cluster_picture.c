/* cluster_picture.c - see the header. */
#include "cluster_picture.h"

#include "sql_datum.h"

enum { SAFE_VOTERS = 3, UTF8_CHARACTER_MAX = 4 };
#define ELLIPSIS "\xe2\x80\xa6"
#define REPLACEMENT_CHARACTER "\xef\xbf\xbd"

const struct picture_node *picture_find_node(const struct cluster_picture *picture, uint64_t id) {
    for (size_t i = 0; i < picture->node_count; i++)
        if (picture->nodes[i].record.id == id) return &picture->nodes[i];
    return NULL;
}

const struct census_range *picture_find_range(const struct cluster_picture *picture,
                                              struct slice key) {
    const struct census *census = picture->census;
    size_t low = 0, high = census->range_count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (slice_compare(census->ranges[middle]->start, key) <= 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low > 0 ? census->ranges[low - 1] : NULL;
}

bool picture_replica_is_up(const struct cluster_picture *picture,
                           const struct census_replica *replica) {
    const struct picture_node *node = picture_find_node(picture, replica->node_id);
    if (replica->stuck && !replica->learner) return false;
    return node ? node->answered && node->storage <= STORAGE_LOW : replica->active;
}

uint64_t picture_range_leader(const struct cluster_picture *picture,
                              const struct census_range *range) {
    size_t voters = 0, silent = 0;
    for (size_t i = 0; i < range->replica_count; i++) {
        const struct picture_node *node = picture_find_node(picture, range->replicas[i].node_id);
        if (range->replicas[i].learner) continue;
        voters++;
        silent += node && !node->answered;
    }
    return 2 * silent < voters ? range->leader : 0;
}

size_t picture_wanted_voters(const struct cluster_picture *picture,
                             const struct census_range *range) {
    size_t voters = 0;
    for (size_t i = 0; i < range->replica_count; i++)
        voters += !range->replicas[i].learner;
    return voters < SAFE_VOTERS && picture->node_count >= SAFE_VOTERS ? SAFE_VOTERS : voters;
}

enum range_condition picture_range_condition(const struct cluster_picture *picture,
                                             const struct census_range *range) {
    size_t voters_up = 0, learners = 0;
    for (size_t i = 0; i < range->replica_count; i++) {
        if (range->replicas[i].learner)
            learners++;
        else if (picture_replica_is_up(picture, &range->replicas[i]))
            voters_up++;
    }
    if (picture_range_leader(picture, range) == 0) return RANGE_LEADERLESS;
    if (voters_up < picture_wanted_voters(picture, range)) return RANGE_UNDER_REPLICATED;
    /* Only a leader's word counts: a restarted replica replays changes that are long complete. */
    return learners > 0 || (range->changing && range->led) ? RANGE_MOVING : RANGE_SETTLED;
}

/* The character at the start of the text; empty if none begins there. */
static struct slice first_character(struct slice text) {
    for (size_t len = 1; len <= UTF8_CHARACTER_MAX && len <= text.len; len++)
        if (sql_text_valid(slice_of(text.data, len))) return slice_of(text.data, len);
    return SLICE_EMPTY;
}

void picture_print_key(const struct cluster_picture *picture, struct slice key, struct buf *out) {
    struct buf text = BUF_INIT;
    if (key.len > 0) picture->print_key(key, &text);
    size_t at = 0, full = out->len + PICTURE_KEY_MAX - UTF8_CHARACTER_MAX - sizeof(ELLIPSIS);
    while (at < text.len && out->len <= full) {
        struct slice character = first_character(slice_of(text.data + at, text.len - at));
        buf_append_slice(out, character.len > 0 ? character : SLICE_LITERAL(REPLACEMENT_CHARACTER));
        at += character.len > 0 ? character.len : 1;
    }
    if (at < text.len) buf_append_string(out, ELLIPSIS);
    buf_deinit(&text);
}
