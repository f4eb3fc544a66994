/* property.c - generates the cases of a property test and shrinks a failing one (property.h).
 *
 * A case is the sequence of numbers that its body has drawn, each from 0 to a maximum. Shrinking
 * edits that sequence and runs the body on it again, so it needs to know nothing about the input
 * (MacIver and Donaldson, "Test-Case Reduction via Test-Case Generation", ECOOP 2020).
 *
 * As in harness.c, nothing of Cairn is called here. */
#include "property.h"

#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "graded_seed.h"
#include "todo.h"

/* The limits on time decide only how small a failing case gets, never a verdict. */
enum {
    DRAWS_MAX = 16384,
    CASE_CPU_MS = 250,     /* a case that takes longer is suspected of an infinite loop */
    SHRINK_CPU_MS = 1000,  /* for all of the shrinking */
    SHRINK_WALL_MS = 4000, /* the same for cases that wait, or on a busy machine */
    QUOTED_MAX = 48
};

struct draw {
    uint64_t value, max;
    int loop; /* the line of the draw_more that made it, or 0 */
};

struct sequence {
    size_t count;
    struct draw draws[DRAWS_MAX];
};

/* A way to simplify a sequence: see apply_edit. */
struct edit {
    size_t at;
    unsigned kind;
};

/* In memory that is shared with the child, so that it survives a crash. */
static struct {
    struct sequence drawn; /* by the case that is running */
    struct edit edit;      /* the one that is being tried */
    bool finished;         /* the child found no failing case */
} *shared;

static struct sequence script;   /* the values of the next case's draws */
static struct sequence smallest; /* the smallest failing case so far */
static bool generating;          /* draws are random instead of scripted */
static uint64_t random_state;
static bool in_child;
static struct {
    void **blocks;
    size_t count;
} owned; /* until the case ends */

/* ---- drawing -------------------------------------------------------------------------------- */

/* SplitMix64, reduced to [0, max]. */
static uint64_t random_upto(uint64_t max) {
    uint64_t bits = random_state += 0x9e3779b97f4a7c15;
    bits = (bits ^ bits >> 30) * 0xbf58476d1ce4e5b9;
    bits = (bits ^ bits >> 27) * 0x94d049bb133111eb;
    bits ^= bits >> 31;
    return max == UINT64_MAX ? bits : bits % (max + 1);
}

/* Records a draw from [0, max]: `generated`, or the script's next value, or 0 beyond its end. */
static uint64_t record(uint64_t generated, uint64_t max, int loop) {
    size_t at = shared->drawn.count;
    assert_holds(0, at < DRAWS_MAX, "the test draws more than %d values in a case", DRAWS_MAX);
    uint64_t value = generating ? generated : at < script.count ? script.draws[at].value : 0;
    if (value > max) value = max;
    shared->drawn.draws[shared->drawn.count++] = (struct draw){value, max, loop};
    return value;
}

/* An offset from `low`, in [0, max]. */
static uint64_t random_offset(uint64_t low, uint64_t max) {
    uint64_t offset = random_upto(max), nearby = random_upto(2) - 1;
    const struct sequence *drawn = &shared->drawn;
    switch (max < 8 ? 7 : random_upto(7)) {
    case 0:
        return random_upto(random_upto(2));
    case 1:
        return max - random_upto(random_upto(2));
    case 2:
    case 3: { /* next to a power of two, or of that magnitude */
        uint64_t power = UINT64_C(1) << random_upto((uint64_t)(63 - __builtin_clzll(max)));
        uint64_t edge = power + (random_upto(1) ? nearby : random_upto(power - 1));
        return edge - low <= max ? edge - low : offset;
    }
    case 4:
    case 5: /* next to an earlier draw from the same range */
        for (size_t i = drawn->count; i-- > 0;) {
            uint64_t again = drawn->draws[i].value + nearby;
            if (drawn->draws[i].max == max && again <= max && random_upto(1)) return again;
        }
        return offset;
    default:
        return offset;
    }
}

size_t draw_below(size_t count) {
    assert_holds(0, count > 0, "the test draws from an empty range");
    return (size_t)record(random_upto(count - 1), count - 1, 0);
}

uint64_t draw_u64(uint64_t low, uint64_t high) {
    assert_holds(0, low <= high, "the test draws from an empty range");
    return low + record(random_offset(low, high - low), high - low, 0);
}

int64_t draw_i64(int64_t low, int64_t high) {
    if (low >= 0 || (high >= 0 && !draw_bool()))
        return (int64_t)draw_u64(low > 0 ? (uint64_t)low : 0, (uint64_t)high);
    return (int64_t)(0 - draw_u64(high < 0 ? 0 - (uint64_t)high : 1, 0 - (uint64_t)low));
}

bool draw_bool(void) { return draw_chance(50); }
bool draw_chance(unsigned percent) { return record(random_upto(99) < percent, 1, 0); }

/* Every number of iterations is equally likely. */
bool property_draw_more(size_t done, size_t most, int loop) {
    return record(done < most && random_upto(most - done) > 0, done < most, loop);
}

static void *own(void *block) {
    void **blocks = realloc(owned.blocks, (owned.count + 1) * sizeof(void *));
    if (!blocks) abort();
    owned.blocks = blocks;
    return owned.blocks[owned.count++] = block;
}

struct slice draw_slice(size_t most, const char *alphabet) {
    uint8_t bytes[DRAWS_MAX / 2];
    size_t len = 0;
    while (property_draw_more(len, most, -1)) {
        uint64_t byte =
            alphabet ? (uint8_t)alphabet[draw_below(strlen(alphabet))] : draw_u64(0, 255);
        bytes[len++] = (uint8_t)byte;
    }
    return (struct slice){memcpy(own(malloc(len > 0 ? len : 1)), bytes, len), len};
}

/* ---- showing and checking ------------------------------------------------------------------- */

const char *quoted(struct slice bytes) {
    char text[QUOTED_MAX * 6 + 48] = "\"";
    size_t used = 1;
    bool after_escape = false;
    for (size_t i = 0; i < bytes.len && i < QUOTED_MAX; i++) {
        uint8_t byte = bytes.data[i];
        bool plain = byte >= ' ' && byte <= '~' && byte != '"' && byte != '\\';
        /* C would read a hexadecimal digit as part of the escape before it. */
        bool split = plain && after_escape && strchr("0123456789abcdefABCDEF", byte);
        used += (size_t)snprintf(text + used, sizeof(text) - used,
                                 split   ? "\" \"%c"
                                 : plain ? "%c"
                                         : "\\x%02x",
                                 byte);
        after_escape = !plain;
    }
    snprintf(text + used, sizeof(text) - used, bytes.len > QUOTED_MAX ? "\"... (%zu bytes)" : "\"",
             bytes.len);
    return own(strdup(text));
}

void property_fail(int invariant, const char *file, int line, const char *format, ...) {
    char message[1024];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(message, sizeof(message), format, arguments);
    va_end(arguments);
    harness_blame(invariant);
    print_error("%s\n", message);
    _fail(file, line);
    abort();
}

void property_compare(int invariant, uint64_t expected, uint64_t actual, const char *expression,
                      char type, const char *file, int line) {
    if (expected == actual) return;
    if (type == 'b')
        property_fail(invariant, file, line, "%s\n  is %s, expected %s", expression,
                      actual ? "true" : "false", expected ? "true" : "false");
    property_fail(invariant, file, line,
                  type == 'u' ? "%s\n  is %ju, expected %ju" : "%s\n  is %jd, expected %jd",
                  expression, (uintmax_t)actual, (uintmax_t)expected);
}

/* ---- running cases -------------------------------------------------------------------------- */

static void copy_sequence(struct sequence *to, const struct sequence *from) {
    to->count = from->count;
    memcpy(to->draws, from->draws, from->count * sizeof(struct draw));
}

static void limit_cpu(unsigned limit_ms) {
    struct itimerval timer = {.it_value = {.tv_usec = (int)limit_ms * 1000}};
    if (in_child) setitimer(ITIMER_VIRTUAL, &timer, NULL);
}

static void run_case(void (*body)(void)) {
    harness_begin_case();
    shared->drawn.count = 0;
    limit_cpu(CASE_CPU_MS);
    body();
    while (owned.count > 0)
        free(owned.blocks[--owned.count]);
}

/* Counts like an odometer. False after the last case. */
static bool script_next_case(void) {
    copy_sequence(&script, &shared->drawn);
    for (; script.count > 0; script.count--) {
        struct draw *last = &script.draws[script.count - 1];
        if (last->value++ < last->max) return true;
    }
    return false;
}

static void run_all_cases(void (*body)(void), unsigned cases) {
    random_state = graded_seed(1);
    generating = cases > 0;
    script.count = 0;
    unsigned done = 0;
    do {
        run_case(body);
    } while (generating ? ++done < cases : script_next_case());
    harness_begin_case(); /* a leak is not the fault of the last case */
}

/* Called by the sanitizers before they print a report, which is slow and which nobody would see. */
void __asan_on_error(void);
void __asan_on_error(void) {
    if (in_child) _exit(EXIT_FAILURE);
}
void __ubsan_on_report(void);
void __ubsan_on_report(void) { __asan_on_error(); }

static void end_child(int signal_number) { _exit(128 + signal_number); }

/* Returns true in a new, silent child. The parent waits for it, and gets its exit status. */
static bool fork_child(int *exit_status) {
    shared->finished = false;
    fflush(NULL);
    pid_t pid = fork();
    assert_true(pid >= 0);
    if (pid > 0) {
        int status = 0;
        while (waitpid(pid, &status, 0) != pid) {
        }
        *exit_status = WIFEXITED(status) ? WEXITSTATUS(status) : EXIT_FAILURE;
        return false;
    }
    in_child = true;
    int null = open("/dev/null", O_WRONLY);
    dup2(null, STDOUT_FILENO);
    dup2(null, STDERR_FILENO);
    close(null);
    setenv("CMOCKA_TEST_ABORT", "1", 1); /* or the child would go on to the suite's next test */
    const int fatal[] = {SIGABRT, SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGVTALRM};
    for (size_t i = 0; i < sizeof(fatal) / sizeof(fatal[0]); i++)
        sigaction(fatal[i], &(struct sigaction){.sa_handler = end_child}, NULL);
    return true;
}

/* ---- shrinking ------------------------------------------------------------------------------ */

enum { REMOVALS = 7, EDIT_KINDS = REMOVALS + 5 + 64 };

/* Removes that many iterations of the loop that asks for one more at script.draws[at]. */
static bool remove_iterations(size_t at, size_t iterations) {
    struct draw *draws = script.draws;
    for (size_t end = at + 1; end < script.count; end++) {
        if (draws[end].loop != draws[at].loop) continue;
        if (--iterations == 0) {
            memmove(draws + at, draws + end, (script.count - end) * sizeof(*draws));
            script.count -= end - at;
            return true;
        }
        if (draws[end].value == 0) break;
    }
    return false;
}

/* Lowers a value to 0, 1, 2 or 3, by its highest bit, or by a half, a quarter and so on. */
static bool lower_value(uint64_t *value, unsigned kind) {
    uint64_t before = *value, highest_bit = UINT64_C(1) << (63 - __builtin_clzll(before));
    *value = kind < 4 ? kind : before - (kind == 4 ? highest_bit : before >> 1 >> (kind - 5));
    return *value < before && (kind < 4 || *value >= 4);
}

/* Makes the script a simpler version of `smallest`, if the edit applies. Every position is visited
 * twice, because removing iterations first leaves fewer values to lower. */
static bool apply_edit(struct edit edit) {
    size_t at = edit.at % smallest.count;
    struct draw draw = smallest.draws[at];
    bool removing = edit.at < smallest.count;
    if (draw.value == 0 || removing != (edit.kind < REMOVALS) || removing != (draw.loop != 0))
        return false;
    if (!removing && !lower_value(&draw.value, edit.kind - REMOVALS)) return false;
    copy_sequence(&script, &smallest);
    script.draws[at] = draw;
    return !removing || remove_iterations(at, (size_t)1 << (REMOVALS - 1 - edit.kind));
}

static void next_edit(struct edit *edit) {
    edit->kind = (edit->kind + 1) % EDIT_KINDS;
    if (edit->kind == 0) edit->at++;
}

static bool is_simpler(const struct sequence *a, const struct sequence *b) {
    if (a->count != b->count) return a->count < b->count;
    for (size_t i = 0; i < a->count; i++) {
        if (a->draws[i].value != b->draws[i].value) return a->draws[i].value < b->draws[i].value;
    }
    return false;
}

static unsigned wall_ms(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (unsigned)now.tv_sec * 1000 + (unsigned)(now.tv_nsec / 1000000);
}

static unsigned cpu_ms(int who) {
    struct rusage usage;
    getrusage(who, &usage);
    return (unsigned)((usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) * 1000 +
                      (usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) / 1000);
}

/* One child tries edits until a case fails; the next child goes on from there. */
static void shrink(void (*body)(void)) {
    unsigned began_ms = wall_ms(), cpu_limit_ms = cpu_ms(RUSAGE_CHILDREN) + SHRINK_CPU_MS;
    bool improved = false;
    for (;;) {
        unsigned used_ms = cpu_ms(RUSAGE_CHILDREN);
        if (used_ms >= cpu_limit_ms || wall_ms() - began_ms >= SHRINK_WALL_MS) break;
        int exit_status;
        if (fork_child(&exit_status)) {
            for (; shared->edit.at < 2 * smallest.count; next_edit(&shared->edit)) {
                if (!apply_edit(shared->edit)) continue;
                if (used_ms + cpu_ms(RUSAGE_SELF) >= cpu_limit_ms) break;
                if (wall_ms() - began_ms >= SHRINK_WALL_MS) break;
                run_case(body);
            }
            shared->finished = true;
            _exit(0);
        }
        if (shared->finished) {
            if (!improved) break;
            improved = false;
            shared->edit = (struct edit){0};
        } else if (is_simpler(&shared->drawn, &smallest)) {
            copy_sequence(&smallest, &shared->drawn);
            improved = true;
        } else {
            next_edit(&shared->edit);
        }
    }
}

void property_check(void (*body)(void), unsigned cases) {
    shared = mmap(NULL, sizeof(*shared), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANON, -1, 0);
    assert_true(shared != MAP_FAILED);
    unsigned began_ms = wall_ms();
    int exit_status;
    if (fork_child(&exit_status)) {
        run_all_cases(body, cases);
        limit_cpu(0);
        shared->finished = true;
        exit(0); /* where leaks are found */
    }
    if (shared->finished && exit_status == 0) return;
    if (!shared->finished) {
        generating = false;
        copy_sequence(&smallest, &shared->drawn);
        harness_extend_limit(wall_ms() - began_ms + SHRINK_WALL_MS);
        if (exit_status != TODO_EXIT_STATUS) shrink(body);
        harness_extend_limit(wall_ms() - began_ms); /* the smallest case gets the whole limit */
        copy_sequence(&script, &smallest);
        run_case(body);
    }
    /* No single case fails: there is a leak, or state that survives a case, or a case was only
     * slow. The verdict comes from running them all here. */
    run_all_cases(body, cases);
}
