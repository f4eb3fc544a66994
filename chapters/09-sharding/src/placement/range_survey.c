/* range_survey.c - see the header. */
#include "range_survey.h"

enum { SLICE_BYTES = 4 * 1024 * 1024 }; /* flushes of the engine share the lane */

static void assign(struct buf *buf, struct slice bytes) {
    buf_clear(buf);
    buf_append_slice(buf, bytes);
}

/* ---- on the lane ---------------------------------------------------------------------------- */

static bool piece_is_full(const struct range_survey *survey) {
    return survey->size_bytes - survey->border_bytes >= survey->piece_bytes;
}

static void decode(const struct range_survey *survey, struct slice engine_key, struct buf *out) {
    buf_clear(out);
    survey->layout->decode(out, slice_from(engine_key, 1));
}

static void count_entry(struct range_survey *survey, struct slice key, uint64_t size_bytes) {
    if (piece_is_full(survey) && survey->border_count < SURVEY_BORDERS_MAX) {
        struct buf *border = &survey->borders[survey->border_count];
        decode(survey, key, border);
        if (!slice_equal(buf_slice(border), buf_slice(&survey->last_key))) {
            survey->bytes_before[survey->border_count++] = survey->size_bytes;
            survey->border_bytes = survey->size_bytes;
        }
    }
    bool was_full = piece_is_full(survey);
    survey->size_bytes += size_bytes;
    if (!was_full && piece_is_full(survey)) decode(survey, key, &survey->last_key);
}

static void read_slice(void *arg) {
    struct range_survey *survey = arg;
    struct engine_iterator_options bounds = {.lower = buf_slice(&survey->next),
                                             .upper = buf_slice(&survey->end),
                                             .snapshot = survey->snapshot};
    struct engine_iterator *it = engine_iterator_new(survey->engine, &bounds);
    uint64_t until_bytes = survey->size_bytes + SLICE_BYTES;
    bool more = engine_iterator_seek_first(it);
    while (more && survey->size_bytes < until_bytes) {
        struct slice key = engine_iterator_key(it);
        uint64_t size_bytes = key.len + engine_iterator_value(it).len;
        count_entry(survey, key, size_bytes);
        store_marks_add(&survey->marks, key, size_bytes);
        more = engine_iterator_next(it);
    }
    assign(&survey->next, more ? engine_iterator_key(it) : SLICE_EMPTY);
    survey->error.status = engine_iterator_status(it, &survey->error);
    engine_iterator_free(it);
}

/* ---- on the loop ---------------------------------------------------------------------------- */

static void drop_small_rest(struct range_survey *survey) {
    bool rest_is_small = survey->size_bytes - survey->border_bytes < survey->piece_bytes / 2;
    if (survey->border_count > 0 && rest_is_small) survey->border_count--;
}

static void on_slice(void *arg) {
    struct range_survey *survey = arg;
    if (survey->next.len > 0) {
        env_work_submit(survey->env, LANE_BACKGROUND, &survey->work);
        return;
    }
    engine_snapshot_release(survey->engine, survey->snapshot);
    drop_small_rest(survey);
    survey->done(survey->arg);
}

void range_survey_start(struct range_survey *survey, const struct range_descriptor *range) {
    struct range_spans spans;
    range_spans_init(&spans, range, survey->layout);
    assign(&survey->next, spans.spans[1].start);
    assign(&survey->end, spans.spans[1].end);
    range_spans_deinit(&spans);
    survey->size_bytes = survey->border_bytes = 0;
    survey->border_count = 0;
    survey->snapshot = engine_snapshot_new(survey->engine);
    survey->work = (struct env_work){.run = read_slice, .done = on_slice, .arg = survey};
    env_work_submit(survey->env, LANE_BACKGROUND, &survey->work);
}

void range_survey_estimate(struct range_survey *survey, const struct store_marks *marks) {
    struct arena arena;
    arena_init(&arena, 0);
    const struct slice *keys = store_marks_sort(marks, &arena);
    survey->size_bytes = survey->border_bytes = 0;
    survey->border_count = 0;
    for (size_t i = 0; i < marks->count; i++)
        count_entry(survey, keys[i], marks->size_bytes / marks->count);
    survey->size_bytes = marks->size_bytes;
    drop_small_rest(survey);
    arena_deinit(&arena);
}

void range_survey_deinit(struct range_survey *survey) {
    store_marks_discard(&survey->marks);
    for (size_t i = 0; i < SURVEY_BORDERS_MAX; i++)
        buf_deinit(&survey->borders[i]);
    buf_deinit(&survey->next);
    buf_deinit(&survey->end);
    buf_deinit(&survey->last_key);
}
