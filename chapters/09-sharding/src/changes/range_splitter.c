/* range_splitter.c - see the header.
 *
 * One task repeats three steps: find a range that may be too large (next_due), survey it, and if it
 * is too large, cut it at each border that the survey has found (survey_and_cut). */
#include "range_splitter.h"

#include <inttypes.h>

#include "range_cut.h"
#include "range_survey.h"
#include "ranges_internal.h"
#include "threshold.h"

/* Between looks: short after one that has found work, and doubled after each that has not. */
#define PAUSE_MIN_NS (4 * NS_PER_MS)
#define PAUSE_MAX_NS NS_PER_S
#define SPLIT_LIMIT_NS (2 * NS_PER_S)
#define RETRY_AFTER_NS (5 * NS_PER_S)
#define SHRUNK_AFTER_NS (60 * NS_PER_S)
enum {
    GROWTH_SHARE = 8,
    SMALL_SHARE = 4,                       /* of the limit: a range with less is soon measured */
    MARKS_PER_RANGE = 64,                  /* in one that has reached the limit */
    MARKED_RANGE_BYTES = 4 * 1024 * 1024,  /* with a lower limit, reading a range costs little */
    LEISURE_BYTES_PER_S = 16 * 1024 * 1024 /* of the surveys that can wait */
};

struct range_splitter {
    struct range_splitter_options options;
    uint64_t leisure_ns; /* from then on a deferred range may be surveyed */
    uint64_t range;      /* that is being surveyed or cut; it may leave the node meanwhile */
    uint64_t epoch;      /* its epoch and churn when the survey began */
    struct store_churn churn;
    struct range_survey survey;
    struct range_cut cut;
    struct error cut_result;
    struct task_event done; /* set when the survey or a cut ends */
    uint64_t late_bytes;    /* written since the survey began, to any of the pieces */
    struct counter *splits, *surveyed_bytes;
};

/* ---- sizes ---------------------------------------------------------------------------------- */

static uint64_t growth_bytes(const struct held_range *range) {
    return store_churn(range->seen.store).put_bytes - range->size.churn.put_bytes;
}

static uint64_t engine_estimate(const struct held_range *range) {
    const struct ranges_options *options = &range->ranges->options;
    struct range_spans spans;
    range_spans_init(&spans, range->seen.descriptor, options->layout);
    uint64_t bytes =
        engine_size_estimate(options->engine, spans.spans[1].start, spans.spans[1].end);
    range_spans_deinit(&spans);
    return bytes;
}

bool range_size_is_guess(const struct local_range *seen) {
    return ((const struct held_range *)seen)->size.state != SIZE_MEASURED;
}

uint64_t range_size_bytes(const struct local_range *seen) {
    const struct held_range *range = (const struct held_range *)seen;
    uint64_t counted = range->size.bytes + growth_bytes(range);
    if (!range_size_is_guess(seen)) return counted;
    uint64_t estimate = engine_estimate(range);
    return estimate > counted ? estimate : counted;
}

/* A survey reads the whole range, so it must have grown by a good share since the last one. */
static bool needs_survey(const struct range_splitter *splitter, const struct held_range *range,
                         uint64_t now_ns) {
    const struct range_size *size = &range->size;
    uint64_t limit = splitter->options.range_size_bytes;
    uint64_t growth = growth_bytes(range);
    bool has_grown = growth > (size->bytes > limit ? size->bytes : limit) / GROWTH_SHARE;
    bool has_shrunk = store_churn(range->seen.store).deletions > size->churn.deletions;
    switch (size->state) {
    case SIZE_UNKNOWN:
        return true;
    case SIZE_DEFERRED:
        return has_grown || has_shrunk || now_ns >= splitter->leisure_ns;
    case SIZE_WANTED:
        return now_ns >= size->due_ns;
    case SIZE_MEASURED:
        return (has_grown && size->bytes + growth > limit) ||
               (has_shrunk && now_ns >= size->due_ns);
    }
    return false;
}

static void defer_if_large(const struct range_splitter *splitter, struct held_range *range) {
    if (range->size.state == SIZE_UNKNOWN &&
        engine_estimate(range) > splitter->options.range_size_bytes / SMALL_SHARE)
        range->size.state = SIZE_DEFERRED;
}

/* 0: no marks are kept. Without versions a put may replace a value, so puts do not add up. */
static uint64_t mark_interval_bytes(const struct range_splitter *splitter) {
    const struct range_splitter_options *options = &splitter->options;
    uint64_t min_bytes =
        threshold_value(options->env, THRESHOLD_MARKED_RANGE_BYTES, MARKED_RANGE_BYTES);
    if (!splitter->survey.layout->is_versioned || options->range_size_bytes < min_bytes) return 0;
    return options->range_size_bytes / MARKS_PER_RANGE;
}

/* A small range has too few marks, and is soon read. */
static bool has_enough_marks(const struct range_splitter *splitter,
                             const struct store_marks *marks) {
    return marks->state == MARKS_COMPLETE &&
           marks->size_bytes > splitter->options.range_size_bytes / SMALL_SHARE;
}

/* Nobody knows which pieces the late writes went to, so each is charged with all of them. A piece
 * that may be over the limit keeps its state, and is surveyed. */
static void set_piece_size(const struct range_splitter *splitter, struct held_range *piece,
                           uint64_t bytes, struct store_churn churn) {
    if (bytes + splitter->late_bytes > splitter->options.range_size_bytes) return;
    piece->size =
        (struct range_size){.state = SIZE_MEASURED,
                            .bytes = bytes + splitter->late_bytes,
                            .churn = churn,
                            .due_ns = env_deadline_ns(splitter->options.env, SHRUNK_AFTER_NS)};
}

/* This node has split the range, and nothing else has happened to the piece since. */
static bool is_fresh_piece(const struct range_splitter *splitter, const struct held_range *piece) {
    return piece && piece->size.state == SIZE_WANTED &&
           piece->seen.descriptor->epoch == splitter->epoch + 1;
}

/* After the cut at border i, passes the survey's sizes on to the pieces, so that they are not read
 * again. The next cut is in the right one. False: something else has changed the range. */
static bool pass_sizes_on(struct range_splitter *splitter, size_t i) {
    const struct range_survey *survey = &splitter->survey;
    const struct ranges *ranges = splitter->options.ranges;
    struct slice border = buf_slice(&survey->borders[i]);
    const struct local_range *found = ranges_find_key(ranges, border);
    struct held_range *left = group_map_find(&ranges->by_id, splitter->range);
    struct held_range *right = found ? group_map_find(&ranges->by_id, found->id) : NULL;
    if (!is_fresh_piece(splitter, left) || !is_fresh_piece(splitter, right) ||
        !slice_equal(left->seen.descriptor->end, border))
        return false;
    struct store_churn churn = store_churn(left->seen.store), at_birth = {0};
    if (churn.deletions != splitter->churn.deletions) return false;
    splitter->late_bytes += churn.put_bytes - splitter->churn.put_bytes;
    uint64_t below = survey->bytes_before[i];
    set_piece_size(splitter, left, below - (i > 0 ? survey->bytes_before[i - 1] : 0), churn);
    if (i + 1 == survey->border_count)
        set_piece_size(splitter, right, survey->size_bytes - below, at_birth);
    splitter->range = right->seen.id;
    splitter->epoch++;
    splitter->churn = at_birth;
    return true;
}

/* ---- survey and cut ------------------------------------------------------------------------- */

/* NULL: it has gone. */
static struct held_range *range_at_work(const struct range_splitter *splitter) {
    return group_map_find(&splitter->options.ranges->by_id, splitter->range);
}

static void give_up(struct range_splitter *splitter, const struct error *error) {
    struct env *env = splitter->options.env;
    log_info(env_log(env), "ranges", "a large range was not split range=%" PRIu64 " reason=\"%s\"",
             splitter->range, error->message);
    struct held_range *range = range_at_work(splitter);
    if (range) {
        range->size.state = SIZE_WANTED;
        range->size.due_ns = env_deadline_ns(env, RETRY_AFTER_NS);
        agenda_add(range, CHORE_MEASURE);
    }
}

static void on_cut(struct range_cut *cut, enum status status, struct slice description,
                   const struct error *error) {
    struct range_splitter *splitter = cut->arg;
    (void)description;
    splitter->cut_result = status == STATUS_OK ? (struct error){0} : *error;
    task_event_set(&splitter->done);
}

static enum status cut_at(struct range_splitter *splitter, struct slice border,
                          struct error *error) {
    struct env *env = splitter->options.env;
    struct request request = request_init(env_deadline_ns(env, SPLIT_LIMIT_NS));
    range_cut_start(&splitter->cut, splitter->options.kv, border, &request);
    TRY(task_event_wait(&splitter->done, env, UINT64_MAX));
    *error = splitter->cut_result;
    return error->status;
}

/* Moves boundaries out of a reserved span, to its end. Drops those that then divide nothing.
 * Returns whether any was in one. */
static bool avoid_reserved_span(struct range_survey *survey, const struct local_range *range) {
    size_t kept = 0;
    bool moved = false;
    for (size_t i = 0; i < survey->border_count; i++) {
        struct buf *border = &survey->borders[i];
        const struct span *reserved = store_reserved_span(range->store, buf_slice(border));
        if (reserved != NULL) {
            moved = true;
            if (!range_holds(range->descriptor, reserved->end)) continue;
            if (kept > 0 && slice_equal(buf_slice(&survey->borders[kept - 1]), reserved->end))
                continue;
            buf_clear(border);
            buf_append_slice(border, reserved->end);
        }
        buf_swap(&survey->borders[kept++], border);
    }
    survey->border_count = kept;
    return moved;
}

static enum status survey_range(struct range_splitter *splitter, const struct held_range *range,
                                struct error *error) {
    struct range_survey *survey = &splitter->survey;
    splitter->range = range->seen.id;
    splitter->epoch = range->seen.descriptor->epoch;
    splitter->churn = store_churn(range->seen.store);
    struct store_marks *marks = store_marks(range->seen.store);
    if (has_enough_marks(splitter, marks)) {
        range_survey_estimate(survey, marks);
        if (survey->size_bytes > splitter->options.range_size_bytes && survey->border_count > 0)
            threshold_note(survey->env, THRESHOLD_MARKED_RANGE_BYTES);
        return STATUS_OK;
    }
    store_marks_begin(marks, mark_interval_bytes(splitter));
    store_marks_begin(&survey->marks, marks->interval_bytes);
    range_survey_start(survey, range->seen.descriptor);
    TRY(task_event_wait(&splitter->done, survey->env, UINT64_MAX));
    *error = survey->error;
    TRY(error->status);
    range = range_at_work(splitter);
    if (range) store_marks_complete(store_marks(range->seen.store), &survey->marks);
    counter_add(splitter->surveyed_bytes, survey->size_bytes);
    splitter->leisure_ns =
        env_deadline_ns(survey->env, survey->size_bytes * (NS_PER_S / LEISURE_BYTES_PER_S));
    return STATUS_OK;
}

static enum status survey_and_cut(struct range_splitter *splitter, struct held_range *range,
                                  struct error *error) {
    struct range_survey *survey = &splitter->survey;
    TRY(survey_range(splitter, range, error));
    range = range_at_work(splitter);
    if (!range || range->seen.descriptor->epoch != splitter->epoch)
        return STATUS_OK; /* split or moved since */
    splitter->late_bytes = 0;
    range->size = (struct range_size){.state = SIZE_MEASURED,
                                      .bytes = survey->size_bytes,
                                      .churn = splitter->churn,
                                      .due_ns = env_deadline_ns(survey->env, SHRUNK_AFTER_NS)};
    if (survey->size_bytes <= splitter->options.range_size_bytes) return STATUS_OK;
    bool knows_pieces = !avoid_reserved_span(survey, &range->seen);
    for (size_t i = 0; i < survey->border_count; i++) {
        TRY(cut_at(splitter, buf_slice(&survey->borders[i]), error));
        counter_add(splitter->splits, 1);
        knows_pieces = knows_pieces && pass_sizes_on(splitter, i);
    }
    return STATUS_OK;
}

/* Whether a survey may fall due though nothing is written to it any more. */
static bool has_survey_ahead(const struct held_range *range) {
    return range->size.state != SIZE_MEASURED ||
           store_churn(range->seen.store).deletions > range->size.churn.deletions;
}

static struct held_range *next_due(const struct range_splitter *splitter) {
    struct ranges *ranges = splitter->options.ranges;
    uint64_t now_ns = env_now_ns(splitter->options.env);
    for (size_t n = ranges->agendas[CHORE_MEASURE].count; n > 0; n--) {
        struct held_range *range = agenda_take(ranges, CHORE_MEASURE);
        if (!range) continue;
        if (range->size.state != SIZE_WANTED && !store_leads(range->seen.store, NULL)) continue;
        defer_if_large(splitter, range);
        bool is_due = needs_survey(splitter, range, now_ns);
        if (is_due || has_survey_ahead(range)) agenda_add(range, CHORE_MEASURE);
        if (is_due) return range;
    }
    return NULL;
}

static void split_large_ranges(void *arg) {
    struct range_splitter *splitter = arg;
    for (uint64_t pause_ns = PAUSE_MAX_NS; task_sleep(splitter->options.env, pause_ns);) {
        struct held_range *range = next_due(splitter);
        struct error error;
        if (range && survey_and_cut(splitter, range, &error) != STATUS_OK &&
            !co_cancelled(co_self()))
            give_up(splitter, &error);
        pause_ns = range ? PAUSE_MIN_NS : 2 * pause_ns;
        if (pause_ns > PAUSE_MAX_NS) pause_ns = PAUSE_MAX_NS;
    }
}

/* ---- life ----------------------------------------------------------------------------------- */

/* The node may have been started with a lower limit than before. */
static void want_oversized(const struct range_splitter_options *options) {
    for (size_t i = 0; i < options->ranges->count; i++) {
        struct held_range *range = options->ranges->all[i];
        if (engine_estimate(range) > options->range_size_bytes) range->size.state = SIZE_WANTED;
    }
}

static void deinit(void *splitter) {
    range_survey_deinit(&((struct range_splitter *)splitter)->survey);
}

void range_splitter_start(const struct range_splitter_options *options) {
    struct tasks *tasks = options->ranges->options.tasks;
    struct range_splitter *splitter = TASKS_NEW(tasks, struct range_splitter, deinit);
    splitter->options = *options;
    if (options->range_size_bytes == 0) splitter->options.range_size_bytes = RANGE_SIZE_DEFAULT;
    splitter->survey =
        (struct range_survey){.env = options->env,
                              .engine = options->ranges->options.engine,
                              .layout = options->ranges->options.layout,
                              .piece_bytes = (splitter->options.range_size_bytes + 1) / 2,
                              .done = task_event_set,
                              .arg = &splitter->done};
    splitter->cut = (struct range_cut){.done = on_cut, .arg = splitter};
    splitter->splits = metrics_counter(options->metrics, "cairn_range_splits_total",
                                       "Ranges split here because of their size.");
    splitter->surveyed_bytes =
        metrics_counter(options->metrics, "cairn_range_surveyed_bytes_total",
                        "Bytes read here to measure ranges and to find split keys.");
    want_oversized(&splitter->options);
    task_start(tasks, split_large_ranges, splitter, NULL);
}
