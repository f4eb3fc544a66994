/* history_verdict.h - for suites that record transactions (serializable.h): a history that is not
 * strictly serializable fails the test, with the story of why.
 *
 * Where $CAIRN_FILM names a folder, the story is left there as NAME.json, of which
 * exercises/tool/films/film.py makes a page. */
#ifndef CAIRN_HISTORY_VERDICT_H
#define CAIRN_HISTORY_VERDICT_H

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "harness.h"
#include "serializable_film.h"

/* ---- recording: a list is a value with one byte for each transaction that has appended ------- */

/* Returns its number. `txns` has room for it, and there are at most 256. `now`: the counter. */
static inline int history_begin(struct history *history, uint64_t *now) {
    struct history_txn *txn = &history->txns[history->count];
    *txn = (struct history_txn){.fate = FATE_ABORTED, .began = ++*now, .ended = UINT64_MAX};
    for (int list = 0; list < HISTORY_KEYS; list++)
        txn->seen[list] = txn->last_seen[list] = -1;
    return (int)history->count++;
}

static inline void history_read(struct history *history, int txn, int list, struct slice value) {
    history->txns[txn].seen[list] = (int)value.len;
    history->txns[txn].last_seen[list] = value.len > 0 ? value.data[value.len - 1] : -1;
}

/* It has read `value`, to which its number is added here. */
static inline void history_append(struct history *history, int txn, int list, struct buf *value) {
    history_read(history, txn, list, buf_slice(value));
    history->txns[txn].appended[list] = true;
    buf_append_byte(value, (uint8_t)txn);
}

static inline void history_end(struct history *history, int txn, enum history_fate fate,
                               uint64_t *now) {
    history->txns[txn].fate = fate;
    history->txns[txn].ended = ++*now;
}

/* What a list holds when all is over. */
static inline void history_final_list(struct history *history, int list, struct slice value) {
    assert_true(value.len <= HISTORY_LIST);
    history->lengths[list] = (int)value.len;
    for (size_t i = 0; i < value.len; i++)
        history->lists[list][i] = value.data[i];
}

/* ---- judging -------------------------------------------------------------------------------- */

static inline void history_leave_film(const char *name, struct slice film) {
    const char *folder = getenv("CAIRN_FILM");
    if (!folder) return;
    char path[1024];
    snprintf(path, sizeof(path), "%s/%s.json", folder, name);
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    assert_int_equal(film.len, fwrite(film.data, 1, film.len, file));
    assert_int_equal(0, fclose(file));
}

/* `name`: of the film; in a graded suite, the test's step. */
static inline void assert_serializable(const struct history *history, uint64_t seed,
                                       const char *name) {
    if (!history_check(history)) return;
    struct buf text = BUF_INIT, film = BUF_INIT;
    char story[4096];
    history_tell(history, seed, &text, &film);
    history_leave_film(name, buf_slice(&film));
    snprintf(story, sizeof(story), "%.*s", (int)text.len, (const char *)text.data);
    buf_deinit(&text);
    buf_deinit(&film);
    fail_msg("%s(among %zu random transactions, seed %" PRIu64 ")", story, history->count, seed);
}

#endif
