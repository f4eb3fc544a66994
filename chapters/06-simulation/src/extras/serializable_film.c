/* serializable_film.c - the shortest cycle of a history, and its sentences.
 *
 * The checker trusts the final lists. Here they may be what is wrong: of two transactions that read
 * the same list and wrote it back, one has vanished. So an arrow also follows from what two
 * transactions saw, and a lost update is a cycle like any other. */
#include "serializable_film.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "mem.h"

enum { NOWHERE = -1 };

/* Why one transaction must come before another one. */
enum why { WHY_NOT, WHY_SEEN, WHY_ENDED, WHY_MISSED, WHY_WROTE };

struct arrow {
    enum why why;
    int list; /* that shows it; none for WHY_ENDED */
};

struct teller {
    const struct history *history;
    int count;
    int *places; /* [txn * HISTORY_KEYS + list]: where it stands in the final list, or NOWHERE */
    int *cast;   /* the transactions of the story, in the order in which it meets them */
    int cast_count;
    size_t sentences;
    const char *name, *headline; /* of what is wrong: for programs, and for people */
    const char *promise;
    struct buf text, *film;
};

/* ---- arrows --------------------------------------------------------------------------------- */

static int place_of(const struct teller *teller, int txn, int list) {
    return teller->places[txn * HISTORY_KEYS + list];
}

static int times_in(const struct history *history, int txn, int list) {
    int times = 0;
    for (int i = 0; i < history->lengths[list]; i++)
        times += history->lists[list][i] == txn;
    return times;
}

static void find_places(struct teller *teller) {
    const struct history *history = teller->history;
    for (int i = 0; i < teller->count * HISTORY_KEYS; i++)
        teller->places[i] = NOWHERE;
    for (int list = 0; list < HISTORY_KEYS; list++)
        for (int i = 0; i < history->lengths[list]; i++) {
            int txn = history->lists[list][i];
            if (txn >= 0 && txn < teller->count) teller->places[txn * HISTORY_KEYS + list] = i;
        }
}

/* The first list in which it stands in the end, or NOWHERE. */
static int first_list_with(const struct teller *teller, int txn) {
    for (int list = 0; list < HISTORY_KEYS; list++)
        if (place_of(teller, txn, list) != NOWHERE) return list;
    return NOWHERE;
}

static bool took_effect(const struct teller *teller, int txn) {
    enum history_fate fate = teller->history->txns[txn].fate;
    return fate == FATE_COMMITTED ||
           (fate == FATE_UNKNOWN && first_list_with(teller, txn) != NOWHERE);
}

/* What it read is a beginning of the final list. */
static bool read_a_prefix(const struct history *history, int txn, int list) {
    int seen = history->txns[txn].seen[list];
    return seen == 0 || (seen > 0 && seen <= history->lengths[list] &&
                         history->lists[list][seen - 1] == history->txns[txn].last_seen[list]);
}

static bool saw(const struct teller *teller, int reader, int writer, int list) {
    const struct history_txn *txn = &teller->history->txns[reader];
    int place = place_of(teller, writer, list);
    if (txn->seen[list] > 0 && txn->last_seen[list] == writer) return true;
    return read_a_prefix(teller->history, reader, list) && place != NOWHERE &&
           place < txn->seen[list];
}

static bool missed(const struct teller *teller, int reader, int writer, int list) {
    const struct history_txn *one = &teller->history->txns[reader];
    const struct history_txn *other = &teller->history->txns[writer];
    if (one->seen[list] < 0 || !other->appended[list]) return false;
    if (one->seen[list] == other->seen[list] && one->last_seen[list] == other->last_seen[list])
        return true;
    return read_a_prefix(teller->history, reader, list) &&
           place_of(teller, writer, list) >= one->seen[list];
}

static bool wrote_first(const struct teller *teller, int before, int after, int list) {
    int place = place_of(teller, before, list);
    return place != NOWHERE && place < place_of(teller, after, list);
}

/* Of several reasons the one that is easiest to believe. */
static struct arrow arrow_between(const struct teller *teller, int before, int after) {
    const struct history_txn *txns = teller->history->txns;
    for (int list = 0; list < HISTORY_KEYS; list++)
        if (saw(teller, after, before, list)) return (struct arrow){WHY_SEEN, list};
    if (txns[before].fate == FATE_COMMITTED && txns[before].ended < txns[after].began)
        return (struct arrow){WHY_ENDED, NOWHERE};
    for (int list = 0; list < HISTORY_KEYS; list++)
        if (txns[before].appended[list] && missed(teller, before, after, list))
            return (struct arrow){WHY_MISSED, list};
    for (int list = 0; list < HISTORY_KEYS; list++)
        if (missed(teller, before, after, list)) return (struct arrow){WHY_MISSED, list};
    for (int list = 0; list < HISTORY_KEYS; list++)
        if (wrote_first(teller, before, after, list)) return (struct arrow){WHY_WROTE, list};
    return (struct arrow){WHY_NOT, NOWHERE};
}

/* ---- a shortest cycle ----------------------------------------------------------------------- */

static bool *all_arrows(const struct teller *teller) {
    int count = teller->count;
    bool *arrows = mem_zalloc((size_t)count * (size_t)count * sizeof(*arrows));
    for (int before = 0; before < count; before++)
        for (int after = 0; after < count && took_effect(teller, before); after++)
            arrows[before * count + after] = before != after && took_effect(teller, after) &&
                                             arrow_between(teller, before, after).why != WHY_NOT;
    return arrows;
}

struct visit {
    int from, length; /* of the way here; length 0: not reached */
};

/* Breadth first. A way back to `first` that is shorter than the cast becomes the cast. */
static void search_cycle(struct teller *teller, const bool *arrows, int first) {
    int count = teller->count, queued = 1;
    struct visit *visits = mem_zalloc((size_t)count * sizeof(*visits));
    int *queue = mem_alloc((size_t)count * sizeof(*queue));
    queue[0] = first;
    visits[first].length = 1;
    for (int next = 0; next < queued; next++) {
        int at = queue[next], length = visits[at].length;
        if (teller->cast_count > 0 && length >= teller->cast_count) break;
        if (arrows[at * count + first]) {
            teller->cast_count = length;
            for (int txn = at; length > 0; txn = visits[txn].from)
                teller->cast[--length] = txn;
            break;
        }
        for (int to = 0; to < count; to++) {
            if (!arrows[at * count + to] || visits[to].length > 0) continue;
            visits[to] = (struct visit){at, length + 1};
            queue[queued++] = to;
        }
    }
    mem_free(visits);
    mem_free(queue);
}

/* ---- sentences ------------------------------------------------------------------------------ */

static int letter(int list) { return 'a' + list; }

static void PRINTF_LIKE(5, 6)
    say(struct teller *teller, int from, int to, struct arrow arrow, const char *format, ...) {
    static const char *const words[] = {"fact", "seen", "ended", "missed", "wrote"};
    char says[256];
    va_list values;
    va_start(values, format);
    vsnprintf(says, sizeof(says), format, values);
    va_end(values);
    teller->sentences++;
    buf_printf(&teller->text, "  %s.\n", says);
    buf_printf(teller->film,
               "{\"kind\":\"%s\",\"from\":%d,\"to\":%d,\"list\":%d,\"says\":\"%s\"}\n",
               words[arrow.why], from, to, arrow.list, says);
}

static void say_arrow(struct teller *teller, int before, int after) {
    struct arrow arrow = arrow_between(teller, before, after);
    char why[128];
    int list = letter(arrow.list);
    if (arrow.why == WHY_SEEN)
        snprintf(why, sizeof(why), "T%d saw what T%d wrote to list %c", after, before, list);
    else if (arrow.why == WHY_ENDED)
        snprintf(why, sizeof(why), "T%d had been told that it committed when T%d began", before,
                 after);
    else if (arrow.why == WHY_MISSED)
        snprintf(why, sizeof(why), "T%d read list %c and did not see what T%d wrote there", before,
                 list, after);
    else
        snprintf(why, sizeof(why), "T%d stands before T%d in list %c", before, after, list);
    say(teller, before, after, arrow, "%s, so T%d must come before T%d", why, before, after);
}

static void call_it(struct teller *teller, const char *name, const char *headline) {
    teller->name = name;
    teller->headline = headline;
}

/* Cycles of two have names (Berenson et al., "A Critique of ANSI SQL Isolation Levels", 1995). */
static void name_cycle(struct teller *teller) {
    struct arrow there = arrow_between(teller, teller->cast[0], teller->cast[1]);
    struct arrow back = arrow_between(teller, teller->cast[1], teller->cast[0]);
    enum why other = there.why == WHY_MISSED ? back.why : there.why;
    if (teller->cast_count > 2 || (there.why != WHY_MISSED && back.why != WHY_MISSED))
        call_it(teller, "CYCLE", "no order of these transactions explains what they saw");
    else if (other == WHY_SEEN)
        call_it(teller, "READ_SKEW", "a transaction saw only half of what another one wrote");
    else if (other == WHY_ENDED)
        call_it(teller, "STALE_READ", "a transaction missed a commit that came before it began");
    else if (there.list == back.list)
        call_it(teller, "LOST_UPDATE",
                "a lost update: two transactions wrote the same list, and neither saw the other");
    else
        call_it(teller, "WRITE_SKEW",
                "write skew: two transactions each missed what the other one wrote");
}

static bool tell_cycle(struct teller *teller) {
    bool *arrows = all_arrows(teller);
    for (int first = 0; first < teller->count && teller->cast_count != 2; first++)
        search_cycle(teller, arrows, first);
    mem_free(arrows);
    if (teller->cast_count == 0) return false;
    name_cycle(teller);
    for (int i = 0; i < teller->cast_count; i++)
        say_arrow(teller, teller->cast[i], teller->cast[(i + 1) % teller->cast_count]);
    teller->promise = "Transactions must behave as if they had run one at a time. But whichever of "
                      "these you put first, another one has to come before it.";
    return true;
}

/* ---- what is wrong with one transaction ------------------------------------------------------ */

static struct arrow fact_in(int list) { return (struct arrow){WHY_NOT, list}; }

static void introduce(struct teller *teller, int txn) {
    static const char *const fates[] = {[FATE_ABORTED] = "was told that it did not commit",
                                        [FATE_COMMITTED] = "was told that it committed",
                                        [FATE_UNKNOWN] = "was never told whether it committed"};
    teller->cast[teller->cast_count++] = txn;
    say(teller, txn, txn, fact_in(NOWHERE), "T%d %s", txn, fates[teller->history->txns[txn].fate]);
}

static bool tell_aborted_write(struct teller *teller, int txn) {
    int list = first_list_with(teller, txn);
    if (teller->history->txns[txn].fate != FATE_ABORTED || list == NOWHERE) return false;
    call_it(teller, "ABORTED_WRITE", "a transaction failed, and what it wrote is there");
    teller->promise = "A transaction that fails leaves nothing behind, so that its client can "
                      "safely run it again.";
    introduce(teller, txn);
    say(teller, txn, txn, fact_in(list), "In the end list %c holds its name", letter(list));
    return true;
}

static bool tell_wrong_writes(struct teller *teller, int txn) {
    const bool *appended = teller->history->txns[txn].appended;
    int wrong = 0, right = first_list_with(teller, txn);
    while (wrong < HISTORY_KEYS && times_in(teller->history, txn, wrong) == appended[wrong])
        wrong++;
    if (wrong == HISTORY_KEYS || !took_effect(teller, txn)) return false;
    teller->promise =
        "A transaction that commits leaves all of its writes behind, each of them once.";
    introduce(teller, txn);
    if (place_of(teller, txn, wrong) != NOWHERE) {
        call_it(teller, "DOUBLED_WRITE", "a list holds a write more often than it was made");
        say(teller, txn, txn, fact_in(wrong), "In the end list %c holds its name once too often",
            letter(wrong));
        return true;
    }
    call_it(teller, "LOST_WRITE",
            right == NOWHERE ? "what a transaction committed is gone" : "half of a commit is gone");
    if (right != NOWHERE)
        say(teller, txn, txn, fact_in(right), "In the end list %c holds its name", letter(right));
    say(teller, txn, txn, fact_in(wrong),
        "It wrote to list %c, and in the end its name is not there", letter(wrong));
    return true;
}

static bool tell_invented_read(struct teller *teller, int txn) {
    const struct history_txn *reader = &teller->history->txns[txn];
    for (int list = 0; list < HISTORY_KEYS && reader->fate == FATE_COMMITTED; list++) {
        if (reader->seen[list] < 0 || read_a_prefix(teller->history, txn, list)) continue;
        call_it(teller, "DIRTY_READ", "a transaction saw something that did not stay");
        teller->promise = "A transaction sees only what is committed, and that stays.";
        introduce(teller, txn);
        say(teller, txn, txn, fact_in(list),
            "It read list %c and saw T%d in place %d; in the end T%d is not in that place",
            letter(list), reader->last_seen[list], reader->seen[list], reader->last_seen[list]);
        return true;
    }
    return false;
}

static bool tell_first(struct teller *teller, bool (*tell)(struct teller *teller, int txn)) {
    for (int txn = 0; txn < teller->count; txn++)
        if (tell(teller, txn)) return true;
    return false;
}

/* ---- the last line of the film -------------------------------------------------------------- */

static void film_txn(const struct teller *teller, int number) {
    static const char *const fates[] = {
        [FATE_ABORTED] = "aborted", [FATE_COMMITTED] = "committed", [FATE_UNKNOWN] = "unknown"};
    const struct history_txn *txn = &teller->history->txns[number];
    buf_printf(teller->film,
               "{\"number\":%d,\"fate\":\"%s\",\"began\":%" PRIu64 ",\"ended\":%" PRIu64
               ",\"lists\":[",
               number, fates[txn->fate], txn->began, txn->ended);
    const char *comma = "";
    for (int list = 0; list < HISTORY_KEYS; list++) {
        if (txn->seen[list] < 0 && !txn->appended[list]) continue;
        buf_printf(teller->film, "%s{\"list\":%d,\"seen\":%d,\"last\":%d,\"appended\":%s}", comma,
                   list, txn->seen[list], txn->last_seen[list],
                   txn->appended[list] ? "true" : "false");
        comma = ",";
    }
    buf_append_string(teller->film, "]}");
}

static void film_end(const struct teller *teller, uint64_t seed) {
    const struct history *history = teller->history;
    buf_printf(teller->film,
               "{\"seed\":%" PRIu64 ",\"broken\":\"%s\",\"says\":\"%s\",\"promise\":\"%s\","
               "\"count\":%d,\"txns\":[",
               seed, teller->name, teller->headline, teller->promise, teller->count);
    for (int i = 0; i < teller->cast_count; i++) {
        if (i > 0) buf_append_byte(teller->film, ',');
        film_txn(teller, teller->cast[i]);
    }
    buf_append_string(teller->film, "],\"lists\":[");
    for (int list = 0; list < HISTORY_KEYS; list++) {
        buf_append_string(teller->film, list > 0 ? ",[" : "[");
        for (int i = 0; i < history->lengths[list]; i++)
            buf_printf(teller->film, "%s%d", i > 0 ? "," : "", history->lists[list][i]);
        buf_append_byte(teller->film, ']');
    }
    buf_append_string(teller->film, "]}\n");
}

size_t history_tell(const struct history *history, uint64_t seed, struct buf *text,
                    struct buf *film) {
    struct teller teller = {.history = history,
                            .count = (int)history->count,
                            .places = mem_alloc(history->count * HISTORY_KEYS * sizeof(int)),
                            .cast = mem_alloc(history->count * sizeof(int)),
                            .name = "UNTOLD",
                            .headline = "the lists hold what no transaction wrote",
                            .promise = "",
                            .film = film};
    find_places(&teller);
    if (!tell_first(&teller, tell_aborted_write) && !tell_cycle(&teller) &&
        !tell_first(&teller, tell_wrong_writes))
        tell_first(&teller, tell_invented_read);
    buf_printf(text, "%s\n", teller.headline);
    buf_append_slice(text, buf_slice(&teller.text));
    film_end(&teller, seed);
    buf_deinit(&teller.text);
    mem_free(teller.places);
    mem_free(teller.cast);
    return teller.sentences;
}
