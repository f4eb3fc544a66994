/* lsm_compaction.c - choosing tables to merge, and versions to keep. What lives here: scores,
 * overlaps, the three rules of dropping. What must not: reading, writing, waiting (lsm_job.c). */
#include "lsm_compaction.h"

#include "mem.h"

enum { LEVEL_FACTOR = 10 };

/* ---- inputs --------------------------------------------------------------------------------- */

static void add_input(struct lsm_compaction *compaction, int side, struct lsm_table *table) {
    MEM_GROW(compaction->inputs[side], compaction->counts[side], compaction->capacities[side]);
    compaction->inputs[side][compaction->counts[side]++] = table;
}

/* The user keys between which all tables of side 0 lie, both included. */
static void range_of(const struct lsm_compaction *compaction, struct slice *smallest,
                     struct slice *largest) {
    for (size_t i = 0; i < compaction->counts[0]; i++) {
        struct slice first = lsm_table_smallest_user(compaction->inputs[0][i]);
        struct slice last = lsm_table_largest_user(compaction->inputs[0][i]);
        if (i == 0 || slice_compare(first, *smallest) < 0) *smallest = first;
        if (i == 0 || slice_compare(last, *largest) > 0) *largest = last;
    }
}

static bool overlap_each_other(const struct lsm_compaction *compaction) {
    for (size_t i = 0; i < compaction->counts[0]; i++)
        for (size_t k = 0; k < i; k++)
            if (lsm_table_overlaps(compaction->inputs[0][i],
                                   lsm_table_smallest_user(compaction->inputs[0][k]),
                                   lsm_table_largest_user(compaction->inputs[0][k])))
                return true;
    return false;
}

void lsm_compaction_complete(const struct lsm_version *version, struct lsm_compaction *compaction) {
    unsigned below = compaction->output_level;
    struct slice smallest, largest;
    if (below == compaction->level) return;
    range_of(compaction, &smallest, &largest);
    for (size_t i = 0; i < version->table_count[below]; i++)
        if (lsm_table_overlaps(version->tables[below][i], smallest, largest))
            add_input(compaction, 1, version->tables[below][i]);
    compaction->is_move = compaction->counts[1] == 0 && !overlap_each_other(compaction);
}

static void take_level(const struct lsm_version *version, unsigned level,
                       struct lsm_compaction *out) {
    for (size_t i = 0; i < version->table_count[level]; i++)
        add_input(out, 0, version->tables[level][i]);
}

struct lsm_table *lsm_compaction_next_table(const struct lsm_version *version, unsigned level,
                                            struct lsm_compaction_cursor *cursor) {
    struct buf *stands = &cursor->largest[level];
    struct lsm_table *next = NULL;
    for (size_t i = 0; i < version->table_count[level] && next == NULL; i++) {
        struct lsm_table *table = version->tables[level][i];
        if (slice_compare(lsm_table_smallest_user(table), buf_slice(stands)) > 0) next = table;
    }
    if (next == NULL) next = version->tables[level][0];
    buf_clear(stands);
    buf_append_slice(stands, lsm_table_largest_user(next));
    return next;
}

/* ---- picking -------------------------------------------------------------------------------- */

/* 1.0 and more: the level has outgrown its share. */
static double score_of(const struct lsm_version *version, const struct lsm_shape *shape,
                       unsigned level) {
    if (level == 0) return (double)version->table_count[0] / (double)shape->l0_tables;
    double share = (double)shape->level1_bytes;
    for (unsigned above = 1; above < level; above++)
        share *= LEVEL_FACTOR;
    return (double)lsm_version_level_bytes(version, level) / share;
}

/* The last level has no share: there is no further one. */
bool lsm_compaction_is_due(const struct lsm_version *version, const struct lsm_shape *shape) {
    for (unsigned level = 0; level + 1 < LSM_LEVELS; level++)
        if (score_of(version, shape, level) >= 1.0) return true;
    return version->tombstone_count > shape->tombstones;
}

unsigned lsm_compaction_level(const struct lsm_version *version, const struct lsm_shape *shape) {
    if (score_of(version, shape, 0) >= 1.0) return 0;
    double best = 1.0;
    unsigned chosen = LSM_LEVELS;
    for (unsigned level = 1; level + 1 < LSM_LEVELS; level++) {
        double score = score_of(version, shape, level);
        if (score < best) continue;
        best = score;
        chosen = level;
    }
    return chosen;
}

static bool is_unclean(const struct lsm_table *table, const struct lsm_tombstone *tombstone) {
    return table->meta.clean_sequence < tombstone->sequence &&
           slice_compare(lsm_table_smallest_user(table), buf_slice(&tombstone->end)) < 0 &&
           slice_compare(buf_slice(&tombstone->start), lsm_table_largest_user(table)) <= 0;
}

/* A table that keeps the oldest range tombstone needed. In the last level it is merged in place. */
static bool pick_unclean(const struct lsm_version *version, struct lsm_compaction *out) {
    const struct lsm_tombstone *oldest = version->tombstones[0];
    for (unsigned level = 0; level < LSM_LEVELS; level++) {
        for (size_t i = 0; i < version->table_count[level]; i++) {
            if (!is_unclean(version->tables[level][i], oldest)) continue;
            out->level = level;
            out->output_level = level + 1 < LSM_LEVELS ? level + 1 : level;
            if (level == 0)
                take_level(version, 0, out);
            else
                add_input(out, 0, version->tables[level][i]);
            lsm_compaction_complete(version, out);
            out->is_move = false;
            return true;
        }
    }
    return false;
}

bool lsm_compaction_pick(const struct lsm_version *version, const struct lsm_shape *shape,
                         struct lsm_compaction_cursor *cursor, struct lsm_compaction *out) {
    *out = (struct lsm_compaction){0};
    unsigned level = lsm_compaction_level(version, shape);
    if (level == LSM_LEVELS)
        return version->tombstone_count > shape->tombstones && pick_unclean(version, out);
    out->level = level;
    out->output_level = level + 1;
    if (level == 0)
        take_level(version, 0, out);
    else
        add_input(out, 0, lsm_compaction_next_table(version, level, cursor));
    lsm_compaction_complete(version, out);
    return true;
}

void lsm_compaction_deinit(struct lsm_compaction *compaction) {
    mem_free(compaction->inputs[0]);
    mem_free(compaction->inputs[1]);
    *compaction = (struct lsm_compaction){0};
}

void lsm_compaction_cursor_deinit(struct lsm_compaction_cursor *cursor) {
    for (unsigned level = 0; level < LSM_LEVELS; level++)
        buf_deinit(&cursor->largest[level]);
}

/* Tables of level 0 overlap: each is a run of its own. */
void lsm_compaction_add_sources(const struct lsm_compaction *compaction, struct lsm_merge *merge) {
    static const struct block_access alone = {0};
    size_t runs = compaction->level == 0 ? compaction->counts[0] : 1;
    size_t per_run = compaction->level == 0 ? 1 : compaction->counts[0];
    for (size_t i = 0; i < runs; i++)
        lsm_merge_add(merge, lsm_source_of_tables(&compaction->inputs[0][i], per_run, &alone));
    if (compaction->counts[1] > 0)
        lsm_merge_add(merge,
                      lsm_source_of_tables(compaction->inputs[1], compaction->counts[1], &alone));
}

/* ---- dropping ------------------------------------------------------------------------------- */

bool lsm_compaction_keeps(struct lsm_filter *filter, const struct lsm_version *version,
                          unsigned level_below, struct slice internal_key) {
    struct slice user = internal_key_user(internal_key);
    uint64_t sequence = internal_key_sequence(internal_key);
    if (lsm_filter_is_shadowed(filter, user)) return false;                        /* rule 1 */
    if (lsm_version_hidden_at(version, user, UINT64_MAX) > sequence) return false; /* rule 2 */
    if (internal_key_kind(internal_key) == WRITE_PUT) return true;
    return lsm_version_may_hold(version, level_below, user); /* rule 3 */
}
