/* commit_ages.c - see the header. The file has the uptime and then the notes for the retention, all
 * as u64le. */
#include "commit_ages.h"

#include "codec.h"
#include "hint_file.h"
#include "mem.h"
#include "mvcc_collect.h"

#define FILE_NAME "commit-ages"
#define SAVE_INTERVAL_MAX_NS (10 * NS_PER_S)

static void load(struct commit_ages *ages, struct env *env) {
    struct buf bytes = BUF_INIT;
    if (ages->dir != NULL) hint_file_load(env, ages->dir, FILE_NAME, &bytes);
    struct reader reader = reader_of(buf_slice(&bytes)); /* yields zeros after its end */
    ages->saved_ns = get_u64le(&reader);
    for (size_t i = 0; i < ARRAY_LEN(ages->for_retention.notes); i++) {
        ages->for_retention.notes[i].uptime_ns = get_u64le(&reader);
        ages->for_retention.notes[i].applied = get_u64le(&reader);
    }
    ages->uptime_offset_ns = ages->saved_ns - env_now_ns(env);
    ages->is_loaded = true;
    buf_deinit(&bytes);
}

static void save(struct commit_ages *ages, struct env *env, uint64_t uptime_ns) {
    struct buf bytes = BUF_INIT;
    put_u64le(&bytes, uptime_ns);
    for (size_t i = 0; i < ARRAY_LEN(ages->for_retention.notes); i++) {
        put_u64le(&bytes, ages->for_retention.notes[i].uptime_ns);
        put_u64le(&bytes, ages->for_retention.notes[i].applied);
    }
    hint_file_save(env, ages->dir, FILE_NAME, buf_slice(&bytes));
    ages->saved_ns = uptime_ns;
    buf_deinit(&bytes);
}

static void add_note(struct commit_notes *list, struct commit_note note, uint64_t span_ns) {
    uint64_t period_ns = span_ns / COMMIT_AGE_PERIODS;
    if (note.applied <= list->notes[0].applied) return;
    if (note.uptime_ns / period_ns != list->notes[0].uptime_ns / period_ns)
        memmove(list->notes + 1, list->notes, sizeof(list->notes) - sizeof(note));
    list->notes[0] = note;
}

void commit_ages_note(struct commit_ages *ages, struct env *env, hlc_timestamp applied,
                      uint64_t retention_ns) {
    if (!ages->is_loaded) load(ages, env);
    struct commit_note note = {env_now_ns(env) + ages->uptime_offset_ns, applied};
    add_note(&ages->for_retention, note, retention_ns);
    add_note(&ages->for_short_retention, note, SHORT_RETENTION_NS);
    /* Once the file shows that the last commit is old enough, an idle node writes nothing. */
    uint64_t unsaved_ns = note.uptime_ns - ages->saved_ns;
    bool is_due =
        unsaved_ns >= SAVE_INTERVAL_MAX_NS || unsaved_ns >= retention_ns / COMMIT_AGE_PERIODS;
    if (is_due && ages->saved_ns < ages->for_retention.notes[0].uptime_ns + retention_ns &&
        ages->dir != NULL)
        save(ages, env, note.uptime_ns);
}

static hlc_timestamp newest_before(const struct commit_notes *list, uint64_t uptime_ns) {
    for (size_t i = 0; i < ARRAY_LEN(list->notes); i++)
        if (list->notes[i].uptime_ns <= uptime_ns) return list->notes[i].applied;
    return 0;
}

hlc_timestamp commit_ages_older_than(const struct commit_ages *ages, struct env *env,
                                     uint64_t age_ns) {
    uint64_t uptime_ns = env_now_ns(env) + ages->uptime_offset_ns;
    if (!ages->is_loaded || uptime_ns < age_ns) return 0;
    hlc_timestamp coarse = newest_before(&ages->for_retention, uptime_ns - age_ns);
    hlc_timestamp fine = newest_before(&ages->for_short_retention, uptime_ns - age_ns);
    return coarse > fine ? coarse : fine;
}
