/* harness.c - main of every suite: picks the tests, runs each in a forked process, names how it
 * ended and writes the counts for run_suites.py. Nothing of Cairn is called here: a broken lib/
 * must not be able to break the verdict about itself.
 *
 * The grader sets three more variables than harness.h lists. CAIRN_TEST_MEMORY_MB and
 * CAIRN_TEST_FILES_MB limit each test, and CAIRN_TEST_DISCARD=1 removes a failed test's files. */
#include "harness.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#ifdef __linux__
#include <sys/prctl.h>
#endif

#include "resources.h"

#if defined(__has_feature) /* clang; gcc defines the two names itself */
#if __has_feature(address_sanitizer)
#define __SANITIZE_ADDRESS__ 1
#elif __has_feature(thread_sanitizer)
#define __SANITIZE_THREAD__ 1
#endif
#endif

#if defined(__SANITIZE_ADDRESS__)
static const bool memory_checked = true, slowed_down = true;
#elif defined(__SANITIZE_THREAD__)
static const bool memory_checked = false, slowed_down = true;
#else
static const bool memory_checked = false, slowed_down = false;
#endif

enum {
    DEFAULT_LIMIT_MS = 10000,
    SANITIZER_FACTOR = 4,
    WATCH_INTERVAL_US = 50000,
    LAST_WORDS_MS = 5000,    /* after a limit: for a sanitizer's stack */
    EXIT_CMOCKA_FAILED = 90, /* an assertion failed */
    EXIT_SANITIZER = 99,     /* set by the options below; leaks are found at exit */
    NOTES_SIZE = 65536
};

/* What the child tells the parent; in memory that both map. */
struct report {
    pid_t child; /* only it reports: what it has forked may run on into here */
    unsigned limit_ms, extension_ms;
    bool returned;     /* the test came to its end */
    char skipped[128]; /* the reason, if it called harness_skip */
    bool cmocka_ok;    /* and cmocka counts no failure */
    char tmpdir[PATH_MAX];
    int invariant; /* 0: the test's own */
    size_t notes_len;
    char notes[NOTES_SIZE];
};

static struct {
    struct harness_test *first, *last;
    struct report *report; /* of the test that runs */
    const struct harness_test *running;
    char program[PATH_MAX];
    char todo[64]; /* the file that TODO() writes to */
    pid_t todo_owner;
    unsigned tmpdirs;
    pid_t child;       /* and its process group; 0: none */
    char exceeded[64]; /* the limit at which it was stopped, such as "2000 ms"; or empty */
    bool left_running;
    struct capture output;
    volatile sig_atomic_t terminated_by;
    uint64_t started_ns;
    struct sigaction crash_actions[5];
} harness;

static const int crash_signals[5] = {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGSYS};
static const int stop_signals[4] = {SIGTERM, SIGINT, SIGHUP, SIGPIPE};

/* Read by the sanitizers' runtimes at start. */
const char *__asan_default_options(void);
const char *__asan_default_options(void) {
    return "exitcode=99:detect_stack_use_after_return=0:abort_on_error=0";
}
const char *__ubsan_default_options(void);
const char *__ubsan_default_options(void) { return "exitcode=99:print_stacktrace=1"; }
const char *__tsan_default_options(void);
const char *__tsan_default_options(void) { return "exitcode=99"; }

/* ---- what tests call ------------------------------------------------------------------------ */

void harness_register(struct harness_test *test) {
    if (harness.last) {
        harness.last->next = test;
    } else {
        harness.first = test;
    }
    harness.last = test;
}

static unsigned long number_from_environment(const char *name) {
    const char *text = getenv(name);
    return text ? strtoul(text, NULL, 10) : 0;
}

/* Under a sanitizer, and on a machine that the environment declares slow, limits are longer; where
 * somebody waits for many tests that may hang (grading), they are shorter. */
static unsigned limit_scaled(unsigned limit_ms) {
    unsigned long least_ms = number_from_environment("CAIRN_TEST_LIMIT");
    unsigned long most_ms = number_from_environment("CAIRN_TEST_LIMIT_MAX");
    if (slowed_down) limit_ms *= SANITIZER_FACTOR;
    if (least_ms > limit_ms && least_ms <= UINT_MAX) limit_ms = (unsigned)least_ms;
    return most_ms > 0 && most_ms < limit_ms ? (unsigned)most_ms : limit_ms;
}

void harness_limit(unsigned limit_ms) {
    if (harness.report) harness.report->limit_ms = limit_scaled(limit_ms);
}

void harness_skip(const char *reason) {
    snprintf(harness.report->skipped, sizeof(harness.report->skipped), "%s", reason);
    _exit(EXIT_CMOCKA_FAILED);
}

unsigned harness_patience_ms(void) {
    unsigned limit_ms = harness.report ? harness.report->limit_ms : limit_scaled(DEFAULT_LIMIT_MS);
    return limit_ms / 4 * 3;
}

bool harness_sanitized(void) { return slowed_down; }
bool harness_memory_checked(void) { return memory_checked; }

const char *harness_program(void) { return harness.program; }

const char *harness_build_dir(void) {
    static char dir[PATH_MAX];
    snprintf(dir, sizeof(dir), "%s", harness.program);
    char *below = dir; /* BUILD/tests/NN-name/test_x, or one folder deeper */
    for (char *next = strstr(below, "/tests/"); next; next = strstr(below + 1, "/tests/"))
        below = next;
    *below = '\0';
    return dir;
}

static void harness_die(const char *what) {
    fprintf(stderr, "harness: %s: %s\n", what, strerror(errno));
    exit(2);
}

const char *harness_tmpdir(void) {
    static char dirs[16][PATH_MAX + 16];
    struct report *report = harness.report;
    if (report->tmpdir[0] == '\0') {
        const char *base = getenv("TMPDIR");
        snprintf(report->tmpdir, sizeof(report->tmpdir), "%s/cairn-test-XXXXXX",
                 base && base[0] == '/' ? base : "/tmp");
        if (!mkdtemp(report->tmpdir)) harness_die(report->tmpdir);
    }
    if (harness.tmpdirs == 16) {
        fprintf(stderr, "harness_tmpdir: at most 16 in a test\n");
        exit(2);
    }
    char *dir = dirs[harness.tmpdirs];
    snprintf(dir, sizeof(dirs[0]), "%s/%u", report->tmpdir, harness.tmpdirs++);
    if (mkdir(dir, 0700) != 0) harness_die(dir);
    return dir;
}

const char *harness_memory_tmpdir(void) {
    if (access("/dev/shm", W_OK | X_OK) == 0) setenv("TMPDIR", "/dev/shm", 0);
    return harness_tmpdir();
}

static int remove_entry(const char *path, const struct stat *info, int kind, struct FTW *ftw) {
    (void)info, (void)kind, (void)ftw;
    return remove(path);
}

/* Copies the test's directory name. False if it has none, or the child has written only a part. */
static bool get_tmpdir(char dir[PATH_MAX]) {
    snprintf(dir, PATH_MAX, "%s", harness.report->tmpdir);
    const char *name = strrchr(dir, '/');
    return name && strncmp(name, "/cairn-test-", strlen("/cairn-test-")) == 0;
}

static void remove_tmpdir(void) {
    char dir[PATH_MAX];
    if (get_tmpdir(dir)) nftw(dir, remove_entry, 16, FTW_DEPTH | FTW_PHYS);
    harness.report->tmpdir[0] = '\0';
    harness.tmpdirs = 0;
}

void harness_note(const char *format, ...) {
    struct report *report = harness.report;
    char line[512];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(line, sizeof(line), format, arguments);
    va_end(arguments);
    size_t len = strlen(line);
    if (report->notes_len + len >= NOTES_SIZE) { /* the latest lines matter most */
        memcpy(report->notes, "...\n", 4);
        report->notes_len = 4;
    }
    line[len] = '\n';
    memcpy(report->notes + report->notes_len, line, len + 1);
    report->notes_len += len + 1;
}

void harness_blame(int invariant) { harness.report->invariant = invariant; }

void harness_begin_case(void) {
    harness.report->notes_len = 0;
    harness.report->invariant = 0;
    remove_tmpdir();
}

void harness_extend_limit(unsigned more_ms) { harness.report->extension_ms = more_ms; }

/* ---- one test, in its own process ------------------------------------------------------------ */

/* cmocka calls this. It has just put handlers on the signals of a crash, which would hide the
 * signal and a sanitizer's report; the ones from before are put back. */
static void run_body(void **state) {
    (void)state;
    for (int i = 0; i < 5; i++)
        sigaction(crash_signals[i], &harness.crash_actions[i], NULL);
    harness.running->function();
    if (harness.report->child == getpid()) harness.report->returned = true;
}

static bool run_under_cmocka(const struct harness_test *test) {
    for (int i = 0; i < 5; i++)
        sigaction(crash_signals[i], NULL, &harness.crash_actions[i]);
    harness.running = test;
    const struct CMUnitTest unit = {.name = test->name, .test_func = run_body};
    int failed = _cmocka_run_group_tests(test->name, &unit, 1, NULL, NULL);
    if (harness.report->child == getpid()) harness.report->cmocka_ok = failed == 0;
    return failed == 0 && harness.report->returned;
}

/* A test that passed calls exit, where leaks are looked for and coverage is written. One that
 * failed left its memory behind, and that is not worth a report. */
static void child_main(const struct harness_test *test, const int output[2]) {
    setpgid(0, 0);
    harness.report->child = getpid();
    for (int i = 0; i < 4; i++)
        signal(stop_signals[i], SIG_DFL);
#ifdef __linux__
    prctl(PR_SET_PDEATHSIG, SIGKILL); /* without the harness, nothing would end a loop */
#endif
    uint64_t files_mb = number_from_environment("CAIRN_TEST_FILES_MB");
    if (files_mb) resources_limit_files(files_mb << 20);
    dup2(output[1], STDOUT_FILENO);
    dup2(output[1], STDERR_FILENO);
    close(output[0]);
    close(output[1]);
    if (run_under_cmocka(test)) exit(0);
    fflush(NULL);
    _exit(EXIT_CMOCKA_FAILED);
}

static uint64_t now_ns(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000000000u + (uint64_t)now.tv_nsec;
}

static void remove_todo_log(void) {
    if (harness.todo_owner == getpid()) unlink(harness.todo);
}

/* The child and what it started are one process group. */
static void kill_child(void) {
    if (harness.child > 0) kill(-harness.child, SIGKILL);
}

/* Signals only interrupt a wait; what they mean is done in wait_for_child. ThreadSanitizer may put
 * off a handler for as long as a system call is restarted. The timer ticks, so that no tick that
 * comes just before waitpid is missed for long. */
static void on_tick(int signal_number) { (void)signal_number; }
static void on_terminate(int signal_number) { harness.terminated_by = signal_number; }

static void watch(bool on) {
    struct itimerval timer = {0};
    if (on) timer.it_value.tv_usec = timer.it_interval.tv_usec = WATCH_INTERVAL_US;
    setitimer(ITIMER_REAL, &timer, NULL);
}

/* The first line that a TODO() of this test has left (todo.h). */
static bool met_todo(char *text, size_t size) {
    FILE *file = fopen(harness.todo, "r");
    if (!file) return false;
    bool met = fgets(text, (int)size, file) != NULL;
    fclose(file);
    if (met) text[strcspn(text, "\n")] = '\0';
    return met;
}

/* How the child ended, in words; NULL if it passed. */
static const char *verdict(int status, char *text, size_t size) {
    const struct report *report = harness.report;
    if (met_todo(text, size)) {
        return text; /* whatever the test made of it */
    } else if (harness.exceeded[0]) {
        snprintf(text, size, "did not end within %s", harness.exceeded);
    } else if (WIFSIGNALED(status)) {
        int number = WTERMSIG(status);
        snprintf(text, size, number == SIGABRT ? "aborted: %s" : "crashed: %s", strsignal(number));
    } else if (WEXITSTATUS(status) == EXIT_SANITIZER) {
        snprintf(text, size,
                 report->returned ? "leaks, or a sanitizer's finding at exit"
                                  : "a sanitizer stopped it");
    } else if (report->returned && report->cmocka_ok && WEXITSTATUS(status) == 0) {
        if (!harness.left_running) return NULL;
        snprintf(text, size, "left a process running");
    } else if (!report->returned && report->cmocka_ok) {
        snprintf(text, size, "skipped: no verdict");
    } else if (WEXITSTATUS(status) == EXIT_CMOCKA_FAILED) {
        snprintf(text, size,
                 report->returned ? "cmocka found a fault after its end" : "an assertion failed");
    } else {
        snprintf(text, size, "called exit(%d) before its end", WEXITSTATUS(status));
    }
    return text;
}

/* cmocka's frame around its one test says nothing new; its [  ERROR   ] and [   LINE   ] do. */
static bool is_frame(const char *line) {
    static const char *const frames[] = {"[==========]",
                                         "[ RUN      ]",
                                         "[  FAILED  ]",
                                         "[       OK ]",
                                         "[  PASSED  ]",
                                         " 1 FAILED TEST(S)",
                                         "\n"};
    for (size_t i = 0; i < sizeof(frames) / sizeof(frames[0]); i++) {
        if (strncmp(line, frames[i], strlen(frames[i])) == 0) return true;
    }
    return false;
}

static void show_output(FILE *to) {
    const char *line = harness.output.text, *end = line + harness.output.len;
    while (line < end) {
        const char *next = memchr(line, '\n', (size_t)(end - line));
        int len = (int)((next ? next : end) - line);
        if (!is_frame(line)) fprintf(to, "      %.*s\n", len, line);
        line += len + 1;
    }
}

static void print_sentence(FILE *out, const char *mark, const struct harness_test *test) {
    bool is_group = test->step[0] >= '0' && test->step[0] <= '9';
    fprintf(out, "%s %s %.*s", mark, is_group ? "group" : "lesson", (int)strcspn(test->step, "."),
            test->step);
    int invariant = harness.report->invariant ? harness.report->invariant : test->invariant;
    if (invariant) fprintf(out, " (invariant %d)", invariant);
    fprintf(out, ": ");
    for (const char *c = test->name; *c; c++)
        fputc(*c == '_' ? ' ' : *c, out);
}

/* As short as it can be said from here: people paste it. */
static const char *program_from_here(void) {
    char here[PATH_MAX];
    size_t len = getcwd(here, sizeof(here)) ? strlen(here) : 0;
    bool below = len > 1 && strncmp(harness.program, here, len) == 0 && harness.program[len] == '/';
    return below ? harness.program + len + 1 : harness.program;
}

/* Make rebuilds build/tests and build/VARIANT/tests. Others, such as the grader's, it cannot. */
static void print_rerun_command(const struct harness_test *test) {
    const char *program = program_from_here();
    char variant[16], folder[64];
    fprintf(stderr, "      again: ");
    if (sscanf(program, "build/tests/%63[^/]", folder) == 1) {
        fprintf(stderr, "make test");
    } else if (sscanf(program, "build/%15[a-z]/tests/%63[^/]", variant, folder) == 2) {
        fprintf(stderr, "make test VARIANT=%s", variant);
    } else {
        fprintf(stderr, "%s %s\n", program, test->name);
        return;
    }
    const char *suite = strrchr(program, '/') + strlen("/test_");
    fprintf(stderr, " CH=%s SUITE=%s TEST=%s\n", folder, suite, test->name);
}

static void show_notes(void) {
    const char *line = harness.report->notes, *end = line + harness.report->notes_len;
    for (const char *next; (next = memchr(line, '\n', (size_t)(end - line))); line = next + 1)
        fprintf(stderr, "      input: %.*s\n", (int)(next - line), line);
}

static void explain_failure(const struct harness_test *test, const char *why) {
    fflush(stdout);
    print_sentence(stderr, "FAIL", test);
    fprintf(stderr, "\n      %s:%d: %s\n", test->file, test->line, why);
    show_notes();
    show_output(stderr);
    if (harness.report->invariant)
        fprintf(stderr, "      invariant: %d\n", harness.report->invariant);
    if (harness.report->tmpdir[0]) fprintf(stderr, "      kept: %s\n", harness.report->tmpdir);
    print_rerun_command(test);
}

/* By what factor other programs slow a test down now. A caller that caps the limit judges that. */
static double slowdown(void) {
    double load, cores = (double)sysconf(_SC_NPROCESSORS_ONLN);
    if (getenv("CAIRN_TEST_LIMIT_MAX") || getloadavg(&load, 1) != 1) return 1;
    return load > cores ? load / cores : 1;
}

/* Aborts the child at the first limit that it exceeds; under a sanitizer it says where it was. */
static void stop_child(unsigned long limit, const char *unit) {
    if (harness.exceeded[0]) return;
    snprintf(harness.exceeded, sizeof(harness.exceeded), "%lu %s", limit, unit);
    if (harness.child > 0) kill(harness.child, SIGABRT);
}

/* The child has time for its report, unless another thread or process lets the usage grow on. */
static void check_usage(uint64_t used_bytes, unsigned long limit_mb, const char *unit) {
    static uint64_t fatal_mb;
    uint64_t used_mb = used_bytes >> 20;
    if (used_mb < limit_mb) return;
    if (!harness.exceeded[0]) fatal_mb = used_mb + limit_mb / 2;
    stop_child(limit_mb, unit);
    if (used_mb >= fatal_mb) kill_child();
}

static void check_memory_and_files(void) {
    char dir[PATH_MAX];
    unsigned long memory_mb = number_from_environment("CAIRN_TEST_MEMORY_MB");
    unsigned long files_mb = number_from_environment("CAIRN_TEST_FILES_MB");
    if (memory_mb && harness.child > 0)
        check_usage(resources_memory_bytes(harness.child), memory_mb, "MB of memory");
    if (files_mb && get_tmpdir(dir))
        check_usage(resources_directory_bytes(dir), files_mb, "MB of files");
}

/* Collects the child's output meanwhile. Something that it has started may hold the pipe open. */
static int wait_for_child(pid_t pid, int output) {
    int status = 0;
    bool is_open = true;
    uint64_t checked_ns = harness.started_ns, spent_ns = 0;
    watch(true);
    for (pid_t ended; (ended = waitpid(pid, &status, is_open ? WNOHANG : 0)) != pid;) {
        if (ended < 0 && errno != EINTR) harness_die("waitpid");
        if (is_open) is_open = capture_read(&harness.output, output) != 0;
        if (harness.terminated_by) kill_child();
        uint64_t elapsed_ns = now_ns() - checked_ns;
        if (elapsed_ns < (uint64_t)WATCH_INTERVAL_US * 1000 / 2) continue;
        checked_ns += elapsed_ns;
        spent_ns += (uint64_t)((double)elapsed_ns / slowdown());
        uint64_t spent_ms = spent_ns / 1000000u;
        uint64_t limit_ms = (uint64_t)harness.report->limit_ms + harness.report->extension_ms;
        if (spent_ms > limit_ms) stop_child(harness.report->limit_ms, "ms");
        if (spent_ms > limit_ms + LAST_WORDS_MS) kill_child();
        check_memory_and_files();
    }
    watch(false);
    harness.left_running = kill(-pid, 0) == 0;
    kill_child();
    harness.child = 0;
    fcntl(output, F_SETFL, O_NONBLOCK);
    while (capture_read(&harness.output, output) > 0 && !harness.terminated_by) {
    }
    if (status != 0) check_memory_and_files(); /* a write may have failed at the limit */
    return status;
}

enum outcome { PASSED, FAILED, SKIPPED };

static enum outcome run_forked(const struct harness_test *test, bool verbose) {
    int output[2];
    if (pipe(output) != 0) harness_die("pipe");
    memset(harness.report, 0, sizeof(*harness.report));
    harness.report->limit_ms = limit_scaled(DEFAULT_LIMIT_MS);
    if (truncate(harness.todo, 0) != 0) harness_die(harness.todo);
    harness.exceeded[0] = '\0';
    harness.output.len = 0;
    harness.started_ns = now_ns();
    fflush(NULL);
    pid_t pid = fork();
    if (pid < 0) harness_die("fork");
    if (pid == 0) child_main(test, output);
    setpgid(pid, pid); /* both sides: whoever comes first */
    harness.child = pid;
    close(output[1]);
    int status = wait_for_child(pid, output[0]);
    close(output[0]);

    char text[256];
    const char *why = verdict(status, text, sizeof(text));
    bool discards = number_from_environment("CAIRN_TEST_DISCARD") ||
                    (harness.exceeded[0] && number_from_environment("CAIRN_TEST_FILES_MB"));
    if (!why || discards || harness.terminated_by) remove_tmpdir();
    if (harness.terminated_by) {
        remove_todo_log();
        signal(harness.terminated_by, SIG_DFL);
        raise(harness.terminated_by);
    }
    if (harness.report->skipped[0]) {
        printf("skipped: %s (%s)\n", test->name, harness.report->skipped);
    } else if (why) {
        explain_failure(test, why);
    } else if (verbose) {
        print_sentence(stdout, "pass", test);
        printf("  (%.3f s)\n", (double)(now_ns() - harness.started_ns) / 1e9);
        show_output(stdout);
    }
    return harness.report->skipped[0] ? SKIPPED : why ? FAILED : PASSED;
}

static enum outcome run_in_process(const struct harness_test *test) {
    memset(harness.report, 0, sizeof(*harness.report));
    harness.report->child = getpid();
    bool ok = run_under_cmocka(test);
    print_sentence(stdout, ok ? "pass" : "FAIL", test);
    putchar('\n');
    return ok ? PASSED : FAILED;
}

/* ---- the suite ------------------------------------------------------------------------------- */

struct options {
    bool list, no_fork, verbose;
    char **names; /* none: all */
    int name_count;
};

static struct options parse_options(int argc, char **argv) {
    struct options options = {0};
    int next = 1;
    for (; next < argc && argv[next][0] == '-'; next++) {
        if (strcmp(argv[next], "--list") == 0) {
            options.list = true;
        } else if (strcmp(argv[next], "--no-fork") == 0) {
            options.no_fork = true;
        } else if (strcmp(argv[next], "-v") == 0) {
            options.verbose = true;
        } else {
            fprintf(stderr, "usage: %s [--list] [--no-fork] [-v] [name...]\n", argv[0]);
            exit(2);
        }
    }
    options.names = argv + next;
    options.name_count = argc - next;
    return options;
}

static bool picked(const struct options *options, const struct harness_test *test) {
    for (int i = 0; i < options->name_count; i++) {
        if (strcmp(options->names[i], test->name) == 0) return true;
    }
    return options->name_count == 0;
}

static unsigned count_picked(const struct options *options) {
    unsigned count = 0;
    for (const struct harness_test *test = harness.first; test; test = test->next) {
        if (picked(options, test)) count++;
    }
    for (int i = 0; i < options->name_count; i++) {
        bool known = false;
        for (const struct harness_test *test = harness.first; test; test = test->next) {
            if (strcmp(test->name, options->names[i]) == 0) known = true;
        }
        if (!known) {
            fprintf(stderr, "%s: no test named %s (see --list)\n", harness.program,
                    options->names[i]);
            exit(2);
        }
    }
    return count;
}

static void install_handlers(void) {
    struct sigaction action = {.sa_handler = on_tick}; /* without SA_RESTART */
    sigaction(SIGALRM, &action, NULL);
    action.sa_handler = on_terminate;
    for (int i = 0; i < 4; i++) {
        bool under_nohup = stop_signals[i] == SIGHUP && signal(SIGHUP, SIG_IGN) == SIG_IGN;
        if (!under_nohup) sigaction(stop_signals[i], &action, NULL);
    }
}

/* "registered passed failed [skipped]", for run_suites.py, which believes no suite without it. */
static void write_result(unsigned registered, const unsigned *counts) {
    const char *path = getenv("CAIRN_RESULT");
    if (!path || path[0] == '\0') return;
    FILE *file = fopen(path, "w");
    if (!file) harness_die(path);
    fprintf(file, "%u %u %u", registered, counts[PASSED], counts[FAILED]);
    fprintf(file, counts[SKIPPED] ? " %u\n" : "\n", counts[SKIPPED]);
    if (fclose(file) != 0) harness_die(path);
}

/* One for all tests, emptied before each; the environment hands it to what a test starts. */
static void make_todo_log(void) {
    snprintf(harness.todo, sizeof(harness.todo), "/tmp/cairn-todo-XXXXXX");
    int file = mkstemp(harness.todo);
    if (file < 0) harness_die(harness.todo);
    close(file);
    harness.todo_owner = getpid();
    atexit(remove_todo_log);
    setenv("CAIRN_TODO", harness.todo, 1);
}

/* Resolves only the folder: a suite is a symbolic link, whose own name selects the tests. */
static void find_program(const char *argv0) {
    char folder[PATH_MAX], resolved[PATH_MAX];
    const char *slash = strrchr(argv0, '/');
    snprintf(folder, sizeof(folder), "%.*s.", slash ? (int)(slash - argv0) + 1 : 0, argv0);
    if (!realpath(folder, resolved) || snprintf(harness.program, PATH_MAX, "%s/%s", resolved,
                                                slash ? slash + 1 : argv0) >= PATH_MAX)
        harness_die(argv0);
}

/* In a program with several suites, test_wal runs only the tests of test_wal.c. */
static void select_suite(void) {
    char suffix[PATH_MAX + 2];
    bool several = false;
    for (const struct harness_test *test = harness.first; test; test = test->next)
        several |= strcmp(test->file, harness.first->file) != 0;
    snprintf(suffix, sizeof(suffix), "%s.c", strrchr(harness.program, '/'));
    for (struct harness_test **link = &harness.first; *link;) {
        const char *name = strrchr((*link)->file, '/');
        bool in_suite = name && strcmp(name, suffix) == 0;
        if (several && !in_suite) {
            *link = (*link)->next;
        } else {
            link = &(*link)->next;
        }
    }
}

/* With -v as fields: what a tool that groups tests by step wants to know. */
static void print_listed(const struct harness_test *test, bool verbose) {
    if (verbose) printf("%s\t%d\t%s:%d\t", test->step, test->invariant, test->file, test->line);
    printf("%s%s\n", test->name, verbose && test->random ? "\trandom" : "");
}

int main(int argc, char **argv) {
    struct options options = parse_options(argc, argv);
    find_program(argv[0]);
    select_suite();
    if (options.list) {
        for (const struct harness_test *test = harness.first; test; test = test->next)
            print_listed(test, options.verbose);
        return 0;
    }
    harness.report =
        mmap(NULL, sizeof(struct report), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANON, -1, 0);
    if (harness.report == MAP_FAILED) harness_die("mmap");
    if (!options.no_fork) {
        install_handlers();
        make_todo_log();
    }

    unsigned registered = count_picked(&options);
    unsigned counts[SKIPPED + 1] = {0};
    for (const struct harness_test *test = harness.first; test; test = test->next) {
        if (picked(&options, test))
            counts[options.no_fork ? run_in_process(test) : run_forked(test, options.verbose)]++;
    }
    printf("%u passed, %u failed", counts[PASSED], counts[FAILED]);
    printf(counts[SKIPPED] ? ", %u skipped\n" : "\n", counts[SKIPPED]);
    write_result(registered, counts);
    return counts[FAILED] == 0 && registered > 0 ? 0 : 1;
}
