/* raft_search.c - see raft_search.h. A history is a list of acts, which shrink.h makes short: what
 * is left out has not happened, and an act that cannot happen then is passed over. */
#include "raft_search.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#include "graded_seed.h"
#include "harness.h"
#include "mem.h"
#include "prng.h"
#include "shrink.h"

/* Of the processor's time, so that a busy machine makes no core seem endless. */
enum { PATIENCE_S = 20, UNWRITTEN_STATUS = 98 };

/* ---- a process for each attempt ------------------------------------------------------------- */

/* In memory that the child shares; there is one. */
static struct finding *shared;
static int complaints = -1; /* what a child says before it dies */

static void prepare(void) {
    if (shared) return;
    shared = mmap(NULL, sizeof(*shared), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    assert_true(shared != MAP_FAILED);
    FILE *file = tmpfile();
    assert_non_null(file);
    complaints = fileno(file);
}

/* "raft.c:12: f: Assertion `a > b' failed." -> a > b */
static void tell_end(struct verdict *verdict, int signal) {
    char text[512] = "", *from, *to;
    ssize_t len = pread(complaints, text, sizeof(text) - 1, 0);
    verdict->broken = PROMISE_OWN_ASSERTION;
    if (len > 0 && (from = strstr(text, "Assertion `")) && (to = strstr(from, "' failed")))
        snprintf(verdict->sentence, sizeof(verdict->sentence),
                 "an assertion of the code fails: %.*s", (int)(to - from - 11), from + 11);
    else
        snprintf(verdict->sentence, sizeof(verdict->sentence),
                 signal == SIGPROF ? "the code does not terminate" : "the code ends with signal %d",
                 signal);
}

static void run_apart(void (*body)(const void *arg), const void *arg) {
    prepare();
    assert_int_equal(0, ftruncate(complaints, 0));
    fflush(NULL);
    pid_t child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        lseek(complaints, 0, SEEK_SET);
        dup2(complaints, STDERR_FILENO);
        setitimer(ITIMER_PROF, &(struct itimerval){.it_value.tv_sec = PATIENCE_S}, NULL);
        body(arg);
        _exit(0);
    }
    int status = 0;
    while (waitpid(child, &status, 0) < 0)
        assert_int_equal(EINTR, errno);
    if (WIFSIGNALED(status)) tell_end(&shared->verdict, WTERMSIG(status));
    if (WIFEXITED(status) && WEXITSTATUS(status) == UNWRITTEN_STATUS) shared->unwritten = true;
}

static void play_shared(const void *arg) {
    (void)arg;
    shared->verdict = stage_play(&shared->history);
}

static struct verdict play_apart(const struct history *history) {
    prepare();
    *shared = (struct finding){.history = *history};
    run_apart(play_shared, NULL);
    return shared->verdict;
}

/* ---- chance --------------------------------------------------------------------------------- */

/* What chance is up to. For a while some nodes hear each other and the others hear nothing, as in a
 * network that is cut, so that leaders come, get something done and are left behind. */
struct chance {
    struct prng prng;
    const struct search_options *options;
    struct stage *stage;
    size_t nodes;
    unsigned side; /* bits 1 << node: those that hear each other */
    unsigned lazy; /* so many of a hundred writes are slow */
};

static const unsigned weights[ACT_KIND_COUNT] = {
    [ACT_TIMEOUT] = 12, [ACT_DELIVER] = 64, [ACT_PROPOSE] = 6, [ACT_READ] = 4,
    [ACT_SYNC] = 5,     [ACT_CRASH] = 3,    [ACT_START] = 4,   [ACT_COMPACT] = 2,
};

static enum act_kind choose_kind(struct chance *chance) {
    for (;;) {
        unsigned at = (unsigned)prng_below(&chance->prng, 100), kind = 0;
        while (at >= weights[kind])
            at -= weights[kind++];
        if (chance->options->acts >> kind & 1) return (enum act_kind)kind;
    }
}

/* The oldest that is under way between nodes of the side, or a newer one; now and then any message
 * that was ever sent. */
static bool choose_message(struct chance *chance, struct act *act) {
    size_t found = 0, picked = 0, sent = 0;
    const struct raft_message *message;
    bool arrived;
    for (; (message = stage_message(chance->stage, sent, &arrived)); sent++) {
        if (arrived || !(chance->side >> message->from & chance->side >> message->to & 1) ||
            !(chance->options->messages >> message->type & 1))
            continue;
        if (found++ == 0 || prng_below(&chance->prng, 4) == 0) picked = sent;
    }
    if (sent == 0) return false;
    if (prng_below(&chance->prng, 20) == 0)
        picked = (size_t)prng_below(&chance->prng, sent);
    else if (found == 0)
        return false;
    *act = stage_delivery(chance->stage, picked);
    return chance->options->messages >> act->type & 1;
}

/* Time passes for a leader of the side, which then sends heartbeats, or else for somebody there. */
static uint64_t choose_waiting(struct chance *chance) {
    uint64_t node = prng_between(&chance->prng, 1, chance->nodes);
    for (uint64_t i = 1; i <= chance->nodes && prng_below(&chance->prng, 8) > 0; i++)
        if (chance->side >> i & 1 && stage_status(chance->stage, i).role == RAFT_LEADER) return i;
    for (int tries = 0; tries < 8 && !(chance->side >> node & 1); tries++)
        node = prng_between(&chance->prng, 1, chance->nodes);
    return node;
}

static bool over(const struct chance *chance) {
    return shared->history.count == STAGE_ACTS_MAX ||
           stage_verdict(chance->stage)->broken != PROMISE_KEPT;
}

/* Puts it on record first: it may be the last thing that the process does. */
static bool perform(struct chance *chance, struct act act) {
    struct history *history = &shared->history;
    if (over(chance) || !(chance->options->acts >> act.kind & 1)) return false;
    if (act.kind == ACT_DELIVER && !(chance->options->messages >> act.type & 1)) return false;
    history->acts[history->count++] = act;
    bool played = stage_act(chance->stage, &act);
    if (!played) history->count--;
    shared->verdict = *stage_verdict(chance->stage);
    return played;
}

static bool is_lazy(struct chance *chance) { return prng_below(&chance->prng, 100) < chance->lazy; }

static bool deliver(struct chance *chance, uint64_t from, uint64_t to, enum raft_message_type type,
                    bool lazy) {
    return perform(
        chance,
        (struct act){.kind = ACT_DELIVER, .from = from, .node = to, .type = type, .lazy = lazy});
}

/* In a term that is news to everybody. */
static void stand(struct chance *chance, uint64_t node) {
    uint64_t newest = 0;
    for (uint64_t i = 1; i <= chance->nodes; i++) {
        uint64_t term = stage_status(chance->stage, i).term;
        if (term > newest) newest = term;
    }
    for (int tries = 0; tries < 3 && stage_status(chance->stage, node).term <= newest; tries++)
        perform(chance, (struct act){.kind = ACT_TIMEOUT, .node = node});
}

static void ask(struct chance *chance, uint64_t node, uint64_t voter, bool lazy) {
    if (deliver(chance, node, voter, RAFT_MESSAGE_VOTE, false) &&
        stage_status(chance->stage, voter).vote == node)
        deliver(chance, voter, node, RAFT_MESSAGE_VOTE_REPLY, lazy);
}

/* Single acts of chance seldom get through an election, less through three of them. So at times one
 * node asks the others, and at times a leader brings a follower up to date. */
static void elect(struct chance *chance, uint64_t node) {
    stand(chance, node);
    for (uint64_t peer = 1; peer <= chance->nodes; peer++)
        if (peer != node && prng_below(&chance->prng, 3) > 0 &&
            stage_status(chance->stage, node).role != RAFT_LEADER)
            ask(chance, node, peer, is_lazy(chance));
}

static void replicate(struct chance *chance, uint64_t node) {
    uint64_t peer = prng_between(&chance->prng, 1, chance->nodes);
    if (peer == node || stage_status(chance->stage, node).role != RAFT_LEADER) return;
    for (uint64_t rounds = prng_between(&chance->prng, 1, 3); rounds > 0; rounds--) {
        deliver(chance, node, peer, RAFT_MESSAGE_APPEND, is_lazy(chance));
        if (prng_below(&chance->prng, 6) > 0)
            deliver(chance, peer, node, RAFT_MESSAGE_APPEND_REPLY, false);
    }
}

/* Leaders in turn, of whom one comes back: chance alone seldom gets that far. */
static const char *const stories[] = {
    "e12 e213 e123 a13 r31 a13",                /* Figure 8 of the paper, with three nodes */
    "E31 a31 c3 e32 e12",                       /* a leader loses what another node got from it */
    "e124 A13 e2145 A23 e145 a13 r31 A13 s3 s3" /* an entry is replaced, and comes back */
};

/* The new voters hear of a change, and the old ones do not. Then either side goes on alone. */
static const char *const stories_of_members[] = {
    "e12 a12 r21 m1145 a14 r41 a14 r41 a14 r41 e23",
    "e12 a12 r21 m1145 a14 r41 a14 r41 a14 t2 t4 v45 v23",
    "e12 a12 r21 m1145 a12 r21 a12 r21 a14 r41 a14 r41 a14 e45", "e12 a12 r21 m1145 a12 e31 e32",
    "e12 a12 r21 m11 p1 e23"};

static unsigned nodes_in(const char *digits) {
    unsigned nodes = 0;
    for (; *digits > ' '; digits++)
        nodes |= 1U << (*digits - '0');
    return nodes;
}

static void tell_word(struct chance *chance, const char *word) {
    uint64_t a = (uint64_t)(word[1] - '0'), b = (uint64_t)(word[2] - '0');
    bool lazy = word[0] == 'A' || word[0] == 'E';
    switch (word[0]) {
    case 'e':
    case 'E':
        stand(chance, a);
        for (word += 2; *word > ' '; word++)
            ask(chance, a, (uint64_t)(*word - '0'), lazy);
        break;
    case 'a':
    case 'A':
        deliver(chance, a, b, RAFT_MESSAGE_APPEND, lazy);
        break;
    case 'r':
        deliver(chance, a, b, RAFT_MESSAGE_APPEND_REPLY, false);
        break;
    case 'V':
        deliver(chance, a, b, RAFT_MESSAGE_VOTE, true);
        break;
    case 'b':
        deliver(chance, a, b, RAFT_MESSAGE_VOTE_REPLY, false);
        break;
    case 'n':
        deliver(chance, a, b, RAFT_MESSAGE_SNAPSHOT, false);
        break;
    case 'q':
    case 'k':
        perform(chance, (struct act){.kind = word[0] == 'q' ? ACT_READ : ACT_COMPACT, .node = a});
        break;
    case 'c':
        perform(chance, (struct act){.kind = ACT_CRASH, .node = a});
        perform(chance, (struct act){.kind = ACT_START, .node = a});
        break;
    case 'p':
        perform(chance, (struct act){.kind = ACT_PROPOSE, .node = a});
        break;
    case 'v':
        ask(chance, a, b, false);
        break;
    case 'm':
        perform(chance, (struct act){.kind = ACT_CHANGE, .node = a, .voters = nodes_in(word + 2)});
        break;
    case 't':
        perform(chance, (struct act){.kind = ACT_TIMEOUT, .node = a});
        break;
    default:
        perform(chance, (struct act){.kind = ACT_SYNC, .node = a});
    }
}

static void tell_story(struct chance *chance, const char *story) {
    for (; *story && !over(chance); story += strspn(story, " ")) {
        tell_word(chance, story);
        story += strcspn(story, " ");
    }
}

/* What was not on its disk matters if somebody is elected afterwards. */
static void fail_power(struct chance *chance, uint64_t node) {
    for (uint64_t i = 1; i <= chance->nodes && !stage_is_writing(chance->stage, node); i++)
        node = i;
    if (!perform(chance, (struct act){.kind = ACT_CRASH, .node = node})) return;
    perform(chance, (struct act){.kind = ACT_START, .node = node});
    elect(chance, prng_between(&chance->prng, 1, chance->nodes));
}

static void do_something(struct chance *chance) {
    struct prng *prng = &chance->prng;
    uint64_t node = prng_between(prng, 1, chance->nodes), dice = prng_below(prng, 40);
    if (dice < 3) chance->side = (unsigned)prng_below(prng, 64);
    if (dice == 3 || dice == 4) elect(chance, node);
    if (dice == 5) fail_power(chance, node);
    if (dice > 5 && dice < 10) replicate(chance, node);
    if (dice < 10) return;
    if (dice < 13 && shared->history.members) {
        unsigned voters = (unsigned)prng_below(prng, 64);
        perform(chance, (struct act){.kind = ACT_CHANGE, .node = node, .voters = voters});
        return;
    }
    struct act act = {.kind = choose_kind(chance), .node = node};
    if (act.kind == ACT_DELIVER && !choose_message(chance, &act)) return;
    if (act.kind == ACT_TIMEOUT) act.node = choose_waiting(chance);
    act.lazy = is_lazy(chance);
    perform(chance, act);
}

static void walk(uint64_t seed, const struct search_options *options) {
    static const size_t sizes[] = {3, 3, 3, 4, 5, 5};
    struct history *history = &shared->history;
    struct chance chance = {.options = options, .side = ~0U};
    prng_seed(&chance.prng, seed);
    shared->seed = seed;
    history->count = 0;
    history->nodes = chance.nodes = sizes[prng_below(&chance.prng, ARRAY_LEN(sizes))];
    history->plain = options->plain || prng_below(&chance.prng, 4) > 0;
    history->small_appends = prng_below(&chance.prng, 2) == 0;
    if (options->acts >> ACT_SYNC & 1) chance.lazy = (unsigned)prng_below(&chance.prng, 2) * 30;
    const char *story = prng_below(&chance.prng, 8) > 0
                            ? ""
                            : stories[prng_below(&chance.prng, ARRAY_LEN(stories))];
    if (*story) history->nodes = chance.nodes = strchr(story, '5') ? 5 : 3;
    history->members = options->acts >> ACT_CHANGE & 1;
    if (history->members) {
        size_t which = prng_below(&chance.prng, 2 * ARRAY_LEN(stories_of_members));
        story = which < ARRAY_LEN(stories_of_members) ? stories_of_members[which] : "e12 a12 r21";
        history->nodes = chance.nodes = STAGE_NODES_MAX;
    }
    chance.stage = stage_new(history);
    tell_story(&chance, story);
    for (size_t tries = 0; tries < STAGE_ACTS_MAX && !over(&chance); tries++)
        do_something(&chance);
    stage_free(chance.stage);
}

struct seeds {
    uint64_t first, count;
    const struct search_options *options;
};

static void walk_seeds(const void *arg) {
    const struct seeds *seeds = arg;
    for (uint64_t i = 0; i < seeds->count && shared->verdict.broken == PROMISE_KEPT; i++)
        walk(seeds->first + i, seeds->options);
}

struct finding search_seeds(uint64_t first, uint64_t count, const struct search_options *options) {
    enum { BATCH = 2000 };
    prepare();
    do {
        uint64_t batch = count < BATCH ? count : BATCH;
        *shared = (struct finding){0};
        run_apart(walk_seeds, &(struct seeds){first, batch, options});
        first += batch;
        count -= batch;
    } while (count > 0 && shared->verdict.broken == PROMISE_KEPT && !shared->unwritten);
    return *shared;
}

static void play_story(const void *arg) {
    static const struct search_options everything = {~0U, ~0U, true};
    const char *story = arg;
    struct chance chance = {.options = &everything, .nodes = 3};
    for (const char *at = story; *at; at++)
        if (*at > '3' && *at <= '0' + STAGE_NODES_MAX && (size_t)(*at - '0') > chance.nodes)
            chance.nodes = (size_t)(*at - '0');
    shared->history = (struct history){.nodes = chance.nodes, .plain = true, .small_appends = true};
    shared->history.members = strchr(story, 'm') != NULL;
    chance.stage = stage_new(&shared->history);
    tell_story(&chance, story);
    stage_free(chance.stage);
}

struct finding search_story(const char *story) {
    prepare();
    *shared = (struct finding){0};
    for (const char *word = story; *word; word += strcspn(word, " "), word += strspn(word, " "))
        for (size_t i = 0; i < strcspn(word, " "); i++)
            assert_true(i == 0 ? strchr("eEaArcptsvVbnqkm", word[i]) != NULL
                               : word[i] > '0' && word[i] <= '0' + STAGE_NODES_MAX);
    run_apart(play_story, story);
    return *shared;
}

/* ---- shrinking ------------------------------------------------------------------------------ */

static bool same_failure(const struct verdict *a, const struct verdict *b) {
    return a->broken == b->broken &&
           (a->broken != PROMISE_OWN_ASSERTION || strcmp(a->sentence, b->sentence) == 0);
}

/* Takes the candidate over if it still fails so. */
static bool accept(struct finding *finding, const struct history *candidate) {
    struct verdict verdict = play_apart(candidate);
    if (!same_failure(&verdict, &finding->verdict)) return false;
    finding->history = *candidate;
    finding->verdict = verdict;
    if (verdict.broken != PROMISE_OWN_ASSERTION) finding->history.count = verdict.act + 1;
    return true;
}

static struct history chosen(const struct history *history, const size_t *acts, size_t count) {
    struct history shorter = *history;
    shorter.count = count;
    for (size_t i = 0; i < count; i++)
        shorter.acts[i] = history->acts[acts[i]];
    return shorter;
}

static bool fails_alike(void *arg, const size_t *acts, size_t count) {
    const struct finding *finding = arg;
    struct history shorter = chosen(&finding->history, acts, count);
    struct verdict verdict = play_apart(&shorter);
    return same_failure(&verdict, &finding->verdict);
}

static bool drop_acts(struct finding *finding) {
    struct shrink shrink;
    shrink_init(&shrink, finding->history.count, fails_alike, finding);
    shrink_list(&shrink);
    struct history shorter = chosen(&finding->history, shrink.choices, shrink.count);
    bool dropped = shrink.count < finding->history.count && accept(finding, &shorter);
    shrink_deinit(&shrink);
    return dropped;
}

static bool drop_node(struct finding *finding) {
    if (finding->history.members) return false; /* its number says whether a node votes */
    for (uint64_t node = finding->history.nodes; node > 0 && finding->history.nodes > 1; node--) {
        struct history smaller = finding->history;
        smaller.nodes--;
        smaller.count = 0;
        for (size_t i = 0; i < finding->history.count; i++) {
            struct act act = finding->history.acts[i];
            if (act.node == node || act.from == node) continue;
            act.node -= act.node > node;
            act.from -= act.from > node;
            smaller.acts[smaller.count++] = act;
        }
        if (accept(finding, &smaller)) return true;
    }
    return false;
}

/* The same acts, with less that is special about them. */
static bool simplify(struct finding *finding) {
    struct history plainer = finding->history;
    bool changed = false;
    plainer.plain = true;
    if (!finding->history.plain) changed |= accept(finding, &plainer);
    plainer = finding->history;
    plainer.small_appends = false;
    if (finding->history.small_appends) changed |= accept(finding, &plainer);
    for (size_t i = 0; i < finding->history.count; i++) {
        plainer = finding->history;
        plainer.acts[i].lazy = false;
        if (finding->history.acts[i].lazy) changed |= accept(finding, &plainer);
        if (i >= finding->history.count) break;
        plainer = finding->history;
        plainer.acts[i].back = 0;
        if (finding->history.acts[i].back > 0) changed |= accept(finding, &plainer);
    }
    return changed;
}

void search_shrink(struct finding *finding) {
    bool changed = true;
    while (changed) {
        changed = drop_acts(finding);
        changed |= drop_node(finding);
        changed |= simplify(finding);
    }
}

/* Neither long nor odd: what is slow, or comes twice, wants an explanation. */
static size_t cost(const struct history *history) {
    size_t sum = 3 * history->count + history->nodes;
    for (size_t i = 0; i < history->count; i++)
        sum += (history->acts[i].lazy ? 1U : 0U) + (history->acts[i].back > 0 ? 1U : 0U);
    return sum;
}

void search_shorter(struct finding *finding, const struct search_options *options) {
    enum { OTHERS = 6, SEEDS = 4000 };
    uint64_t seed = finding->seed, last = 2 * seed - graded_seed(0) + SEEDS;
    for (int i = 0; i < OTHERS && seed < last; i++) {
        struct finding other = search_seeds(seed + 1, last - seed, options);
        if (other.verdict.broken == PROMISE_KEPT) return;
        seed = other.seed;
        if (!same_failure(&other.verdict, &finding->verdict)) continue;
        search_shrink(&other);
        if (cost(&other.history) >= cost(&finding->history)) continue;
        finding->history = other.history;
        finding->verdict = other.verdict;
    }
}

/* ---- the film ------------------------------------------------------------------------------- */

struct film {
    const struct history *history;
    enum film_format format;
    int file;
};

static void film_apart(const void *arg) {
    const struct film *film = arg;
    stage_film(film->history, film->format, film->file);
}

void search_tell(const struct finding *finding) {
    run_apart(film_apart, &(struct film){&finding->history, FILM_TEXT, STDOUT_FILENO});
    printf("  => %s\n", finding->verdict.sentence);
}

bool search_film(const struct finding *finding, const char *path) {
    static const struct {
        int invariant;
        const char *name, *sentence;
    } promises[] = {{0, "KEPT", ""},
#define PROMISE_ROW(name, invariant, sentence) {invariant, #name, sentence},
                    PROMISE_LIST(PROMISE_ROW)
#undef PROMISE_ROW
    };
    int file = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_APPEND, 0644);
    if (file < 0) return false;
    run_apart(film_apart, &(struct film){&finding->history, FILM_JSON, file});
    enum promise broken = finding->verdict.broken;
    int len = dprintf(file,
                      "{\"seed\":%llu,\"nodes\":%zu,\"broken\":\"%s\",\"invariant\":%d,"
                      "\"promise\":\"%s\",\"node\":%llu,\"says\":\"%s\"}\n",
                      (unsigned long long)finding->seed, finding->history.nodes,
                      promises[broken].name, promises[broken].invariant, promises[broken].sentence,
                      (unsigned long long)finding->history.acts[finding->history.count - 1].node,
                      finding->verdict.sentence);
    return close(file) == 0 && len > 0;
}
