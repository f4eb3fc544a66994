/* test_sim_examiner.c - the examiner of `make exam`, and the proof that the reference passes.
 *
 * It plays the histories CAIRN_SEED to CAIRN_SEED + CAIRN_SEEDS - 1, each in a process of its own.
 * Where CAIRN_FILM names a folder, each leaves its film there as SEED.json. The first one that
 * breaks a promise is made short, and left as failure.json; cycle.json then holds what
 * serializable_film.h tells of it, or nothing. */
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "harness.h"
#include "mem.h"
#include "shrink.h"
#include "sitting.h"

/* Limits are on the processor's time and on attempts: a busy machine gives the same verdict. */
enum { SEEDS = 12, SITTING_CPU_S = 20, SHRINK_ATTEMPTS_MAX = 400 };
/* A candidate's loop may also wait, print or allocate without an end. */
enum { SITTING_WALL_S = 180, SITTING_FILE_MB = 256, SITTING_MEMORY_MB = 2048 };

struct failure {
    struct script whole, shorter;
    enum promise broken;
    int attempts;
};

static FILE *open_in_folder(const char *name, const char *mode) {
    static const char *folder;
    if (!folder) folder = getenv("CAIRN_FILM") ? getenv("CAIRN_FILM") : harness_memory_tmpdir();
    char *path = mem_printf("%s/%s", folder, name);
    FILE *file = fopen(path, mode);
    if (!file) fail_msg("cannot open %s", path);
    mem_free(path);
    return file;
}

/* Valid until the next call. */
static const char *last_line(const char *name) {
    static char line[4096], last[sizeof(line)];
    FILE *file = open_in_folder(name, "r");
    for (last[0] = '\0'; fgets(line, sizeof(line), file);)
        if (line[0] != '\n') memcpy(last, line, sizeof(line));
    fclose(file);
    last[strcspn(last, "\n")] = '\0';
    return last;
}

static void limit_candidate(void) {
    const rlim_t file_bytes = (rlim_t)SITTING_FILE_MB << 20;
    const rlim_t memory_bytes = (rlim_t)SITTING_MEMORY_MB << 20;
    setrlimit(RLIMIT_FSIZE, &(struct rlimit){file_bytes, file_bytes});
    if (!harness_sanitized()) setrlimit(RLIMIT_DATA, &(struct rlimit){memory_bytes, memory_bytes});
    signal(SIGXFSZ, SIG_DFL);
    signal(SIGALRM, SIG_DFL);
    alarm(SITTING_WALL_S);
}

[[noreturn]] static void sit(const struct script *script, uint64_t focus, FILE *film, FILE *said) {
    static const int crashes[] = {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT};
    for (size_t i = 0; i < ARRAY_LEN(crashes) && !harness_sanitized(); i++)
        signal(crashes[i], SIG_DFL);
    setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
    if (!harness_sanitized())
        setrlimit(RLIMIT_CPU, &(struct rlimit){SITTING_CPU_S, SITTING_CPU_S + 1});
    if (getenv("CAIRN_FILM")) limit_candidate(); /* not under gdb, where one takes one's time */
    setenv("CMOCKA_TEST_ABORT", "1", 1);
    dup2(fileno(said), STDOUT_FILENO);
    dup2(fileno(said), STDERR_FILENO);
    sitting_play(script, focus, film, open_in_folder("cycle.json", "w"));
}

/* NULL: no limit has ended it. */
static char *words_for_limit(int signal_number) {
    if (signal_number == SIGXCPU)
        return mem_printf("a node computes for %d s without an end", SITTING_CPU_S);
    if (signal_number == SIGALRM)
        return mem_printf("a node waits for %d s without an end", SITTING_WALL_S);
    if (signal_number == SIGXFSZ)
        return mem_printf("a node prints %d MB without an end", SITTING_FILE_MB);
    return NULL;
}

/* An assertion says why before it aborts. Before a crash, the last line is whatever was printed. */
static char *words_for_end(int status) {
    const char *said = last_line("said.txt"), *program = strstr(said, "test_sim_examiner: ");
    if (WIFSIGNALED(status) && (WTERMSIG(status) != SIGABRT || !*said))
        return mem_printf("a node crashes: %s", strsignal(WTERMSIG(status)));
    if (!*said) return mem_printf("a node calls exit(%d)", WEXITSTATUS(status));
    return mem_printf("a node ends with: %s", program ? strchr(program, ' ') + 1 : said);
}

/* The process has ended without a verdict. */
static enum promise tell_death(const struct script *script, int status, FILE *film) {
    char *says = WIFSIGNALED(status) ? words_for_limit(WTERMSIG(status)) : NULL;
    enum promise broken = says ? PROMISE_RETURNS : PROMISE_OWN_ASSERTION;
    if (!says) says = words_for_end(status);
    film_end(film, script, broken, 0, says);
    mem_free(says);
    return broken;
}

static enum promise play(const struct script *script, uint64_t focus, const char *name) {
    FILE *film = open_in_folder(name, "w"), *said = open_in_folder("said.txt", "w");
    int status;
    fflush(NULL);
    pid_t child = fork();
    if (child == 0) sit(script, focus, film, said);
    assert_int_equal(child, waitpid(child, &status, 0));
    bool judged = WIFEXITED(status) && strncmp(last_line(name), "{\"broken\"", 9) == 0;
    enum promise broken =
        judged ? (enum promise)WEXITSTATUS(status) : tell_death(script, status, film);
    fclose(film);
    fclose(said);
    return broken;
}

/* ---- making a failure short ----------------------------------------------------------------- */

static void keep_moves(struct failure *failure, const size_t *choices, size_t count) {
    for (size_t i = 0; i < count; i++)
        failure->shorter.moves[i] = failure->whole.moves[choices[i]];
    failure->shorter.count = count;
}

static bool still_fails(void *arg, const size_t *choices, size_t count) {
    struct failure *failure = arg;
    if (failure->attempts++ >= SHRINK_ATTEMPTS_MAX) return false;
    keep_moves(failure, choices, count);
    return play(&failure->shorter, 0, "attempt.json") == failure->broken;
}

/* The last take shows the Raft group that is at fault. */
static void film_failure(struct failure *failure) {
    struct shrink shrink;
    failure->shorter = failure->whole;
    shrink_init(&shrink, failure->whole.count, still_fails, failure);
    if (failure->broken != PROMISE_RETURNS && !shrink_try(&shrink, 0)) shrink_list(&shrink);
    keep_moves(failure, shrink.choices, shrink.count);
    shrink_deinit(&shrink);
    play(&failure->shorter, 0, "failure.json");
    uint64_t group = strtoull(strstr(last_line("failure.json"), "\"group\":") + 8, NULL, 10);
    if (group != 0) play(&failure->shorter, group, "failure.json");
}

static void examine(uint64_t seed) {
    static struct failure failure;
    char name[32];
    snprintf(name, sizeof(name), "%" PRIu64 ".json", seed);
    script_draw(&failure.whole, seed);
    failure.broken = play(&failure.whole, 0, name);
    if (failure.broken == PROMISE_KEPT) return;
    film_failure(&failure);
    fail_msg("%s", last_line("failure.json"));
}

TEST("1", 0, every_history_keeps_every_promise) {
    TEST_LIMIT(3600000);
    for_each_seed(SEEDS, examine);
}

TEST("1", 0, the_same_script_gives_the_same_film) {
    TEST_LIMIT(60000);
    static struct script script;
    script_draw(&script, SEEDS);
    assert_int_equal(PROMISE_KEPT, play(&script, 0, "once.json"));
    assert_int_equal(PROMISE_KEPT, play(&script, 0, "again.json"));
    FILE *once = open_in_folder("once.json", "r"), *again = open_in_folder("again.json", "r");
    for (int byte = 0; byte != EOF;) {
        byte = fgetc(once);
        assert_int_equal(byte, fgetc(again));
    }
    fclose(once);
    fclose(again);
}
