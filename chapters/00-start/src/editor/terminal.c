/* terminal.c - edits lines with libedit. It decodes keys and handles signals itself, because
 * libedit drops bytes that it cannot decode, and repeats signals to the whole process group. */
#include "terminal.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <histedit.h>
#include <limits.h>
#include <locale.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <termios.h>
#include <unistd.h>
#include <wchar.h>
#include <wctype.h>

#include "mem.h"
#include "terminal_watcher_internal.h"

enum {
    HISTORY_ENTRIES = 1000,
    PASTE_BYTES = 2048, /* half of a terminal's buffer */
    PASTE_GAP_MS = 20,  /* nobody types the next key sooner */
    RAW_BYTE = 0x10ff00 /* while a line is edited, RAW_BYTE + b stands for an undecodable byte b */
};

static const int signals[] = {SIGINT,  SIGTSTP, SIGTERM, SIGHUP,  SIGQUIT, SIGABRT,
                              SIGSEGV, SIGBUS,  SIGFPE,  SIGCONT, SIGWINCH};

static const char *const bindings[][2] = {
    {"^I", "ed-insert"},          {"^R", "em-inc-search-prev"}, {"\\e[1~", "ed-move-to-beg"},
    {"\\e[4~", "ed-move-to-end"}, {"\\e[H", "ed-move-to-beg"},  {"\\e[F", "ed-move-to-end"},
    {"\\e[1;5D", "ed-prev-word"}, {"\\e[1;5C", "em-next-word"}, {"\\e[3~", "ed-delete-next-char"}};

static struct {
    EditLine *edit_line; /* NULL until the first use */
    History *history;
    const char *history_path;
    FILE *screen;
    char prompt[272];
    struct termios original_mode;
    struct sigaction original_actions[ARRAY_LEN(signals)];
    bool ctrl_c_is_key, is_cancelled;
    bool (*is_quit)(const char *line); /* set by terminal_keep_ctrl_c */
    pthread_t reader;
    volatile sig_atomic_t is_reading, was_interrupted, was_suspended;
    struct buf unread; /* bytes that are not yet decoded */
    bool (*complete)(void *arg, struct terminal_completion *completion);
    void *complete_arg;
    bool is_pasting, has_shown_choices;
} editor;

/* ---- the terminal's mode, and signals -------------------------------------------------------- */

static void restore_mode(void) {
    if (tcgetpgrp(STDIN_FILENO) == getpgrp() || tcgetpgrp(STDIN_FILENO) < 0)
        (void)tcsetattr(STDIN_FILENO, TCSANOW, &editor.original_mode);
}

/* While input is waiting, Ctrl-C must be a signal: as a key, it would queue behind a paste, unless
 * the watcher looks for it. */
static void choose_ctrl_c(bool mode_has_changed) {
    struct termios mode;
    bool is_key = editor.is_quit != NULL || !terminal_has_input();
    if ((is_key == editor.ctrl_c_is_key && !mode_has_changed) ||
        tcgetattr(STDIN_FILENO, &mode) != 0)
        return;
    mode.c_cc[VINTR] = is_key ? _POSIX_VDISABLE : editor.original_mode.c_cc[VINTR];
    (void)tcsetattr(STDIN_FILENO, TCSANOW, &mode);
    editor.ctrl_c_is_key = is_key;
}

/* Comes before the prompt appears, or fast input would be echoed twice. */
static void enter_editing_mode(void) {
    el_set(editor.edit_line, EL_PREP_TERM, 1);
    choose_ctrl_c(true);
}

static void resume_editing(void) {
    editor.was_suspended = false;
    el_set(editor.edit_line, EL_PREP_TERM, 0); /* the shell has changed the mode */
    enter_editing_mode();
    (void)fputc('\r', editor.screen); /* the old prompt may still be on this row */
    el_set(editor.edit_line, EL_REFRESH);
}

/* Calls the program's own handler with the terminal restored, in case it does not return. */
static void call_original_handler(int number) {
    struct sigaction ours;
    struct termios mode;
    size_t i = 0;
    while (signals[i] != number)
        i++;
    bool has_mode = tcgetattr(STDIN_FILENO, &mode) == 0;
    restore_mode();
    sigaction(number, &editor.original_actions[i], &ours);
    (void)raise(number);
    sigaction(number, &ours, NULL);
    if (has_mode) (void)tcsetattr(STDIN_FILENO, TCSANOW, &mode);
}

static void on_signal(int number) {
    int saved_errno = errno;
    if (number == SIGINT) editor.was_interrupted = true;
    if (number == SIGCONT) editor.was_suspended = true;
    if (number != SIGCONT && number != SIGWINCH)
        call_original_handler(number);
    else if (editor.is_reading && !pthread_equal(pthread_self(), editor.reader))
        pthread_kill(editor.reader, number);
    errno = saved_errno;
}

/* A signal interrupts system calls only while a line is edited. */
static void set_reading(bool is_reading) {
    struct sigaction action = {.sa_handler = on_signal,
                               .sa_flags = SA_NODEFER | (is_reading ? 0 : SA_RESTART)};
    editor.reader = pthread_self();
    editor.is_reading = is_reading;
    for (size_t i = 0; i < ARRAY_LEN(signals); i++)
        sigaction(signals[i], &action, NULL);
}

/* ---- keys ------------------------------------------------------------------------------------ */

static size_t waiting_bytes(void) {
    int count = 0;
    /* On Linux, this also moves input that is still on its way into the terminal's buffer. */
    (void)poll(&(struct pollfd){.fd = STDIN_FILENO, .events = POLLIN}, 1, 0);
    return ioctl(STDIN_FILENO, FIONREAD, &count) == 0 ? (size_t)count : 0;
}

/* Appends to `unread`. False after SIGINT, and at the end of the input. */
static bool read_bytes(size_t limit) {
    struct buf *unread = &editor.unread;
    ssize_t count = -1;
    buf_reserve(unread, limit);
    while (!editor.was_interrupted) {
        if (editor.was_suspended) resume_editing();
        count = read(STDIN_FILENO, unread->data + unread->len, limit);
        if (count >= 0 || errno != EINTR) break;
        el_resize(editor.edit_line);
    }
    if (count > 0) unread->len += (size_t)count;
    return count > 0 && !editor.was_interrupted;
}

static int read_key(EditLine *edit_line, wchar_t *key) {
    struct buf *unread = &editor.unread;
    const size_t incomplete = (size_t)-2;
    size_t len;
    (void)edit_line;
    choose_ctrl_c(false);
    /* A terminal does not see Ctrl-C while a paste fills its buffer. */
    if (editor.is_quit == NULL && unread->len < UNREAD_BYTES_MAX && waiting_bytes() >= PASTE_BYTES)
        (void)read_bytes(waiting_bytes());
    while (unread->len == 0 || (len = mbrtowc(key, (const char *)unread->data, unread->len,
                                              &(mbstate_t){0})) == incomplete) {
        if (!read_bytes(1)) return -1;
    }
    editor.is_cancelled = unread->data[0] == editor.original_mode.c_cc[VINTR];
    /* libedit would obey the control characters from 0x80 on, and a pasted form feed. Ctrl-L is
     * the same byte, but no input follows it. */
    if (len > unread->len || *key >= RAW_BYTE ||
        (*key == '\f' && unread->len + waiting_bytes() > 1) ||
        (*key >= 0x80 && *key <= 0xff && !iswprint((wint_t)*key))) {
        *key = RAW_BYTE + unread->data[0];
        len = 1;
    }
    buf_consume(unread, len > 0 ? len : 1);
    if (*key != '\t') /* on_tab decides about a tab */
        editor.is_pasting =
            (editor.is_pasting || *key == '\n' || *key == '\r') && terminal_has_input();
    editor.has_shown_choices &= *key == '\t';
    return editor.is_cancelled || editor.was_interrupted ? -1 : 1;
}

static void append_key(struct buf *line, wchar_t key) {
    char bytes[MB_LEN_MAX];
    size_t len = wcrtomb(bytes, key, &(mbstate_t){0});
    if (key >= RAW_BYTE || len > sizeof(bytes))
        buf_append_byte(line, (uint8_t)key);
    else
        buf_append(line, bytes, len);
}

/* ---- lines ----------------------------------------------------------------------------------- */

static char *current_prompt(EditLine *edit_line) {
    (void)edit_line;
    return editor.prompt;
}

static void open_editor(void) {
    HistEvent event;
    if (editor.edit_line != NULL) return;
    if (setlocale(LC_CTYPE, "C.UTF-8") == NULL) (void)setlocale(LC_CTYPE, "");
    (void)tcgetattr(STDIN_FILENO, &editor.original_mode);
    (void)atexit(restore_mode);
    for (size_t i = 0; i < ARRAY_LEN(signals); i++)
        sigaction(signals[i], NULL, &editor.original_actions[i]);
    editor.screen = isatty(STDOUT_FILENO) ? stdout : fdopen(dup(STDIN_FILENO), "w");
    if (editor.screen == NULL) editor.screen = fopen(ctermid(NULL), "we");
    assert(editor.screen != NULL);

    editor.history = history_init();
    history(editor.history, &event, H_SETSIZE, HISTORY_ENTRIES);
    editor.edit_line = el_init("cairn", stdin, editor.screen, stderr);
    el_set(editor.edit_line, EL_PROMPT, current_prompt);
    el_set(editor.edit_line, EL_EDITOR, "emacs");
    el_set(editor.edit_line, EL_HIST, history, editor.history);
    el_source(editor.edit_line, NULL);
    el_wset(editor.edit_line, EL_GETCFN, read_key);
    for (size_t i = 0; i < ARRAY_LEN(bindings); i++)
        el_set(editor.edit_line, EL_BIND, bindings[i][0], bindings[i][1], NULL);
    /* In canonical mode, a line that is pasted while a command runs would be cut at 4 KiB. */
    el_set(editor.edit_line, EL_SETTY, "-x", "-icanon", NULL);
}

/* False at Ctrl-C, and at the end of the input. */
static bool edit(struct buf *line) {
    int count = 0;
    editor.was_suspended = false;
    set_reading(true);
    enter_editing_mode();
    const wchar_t *keys = el_wgets(editor.edit_line, &count);
    set_reading(false);
    clearerr(editor.screen); /* a signal may have interrupted the echo */
    for (int i = 0; keys != NULL && i < count - 1; i++)
        append_key(line, keys[i]);
    if (keys != NULL && count > 0) return true;
    (void)fputs(editor.is_cancelled || editor.was_interrupted ? "^C\n" : "\n", editor.screen);
    (void)fflush(editor.screen);
    return false;
}

static void set_prompt(const char *prompt) {
    (void)snprintf(editor.prompt, sizeof(editor.prompt), "%s", prompt);
    if (mbstowcs(NULL, editor.prompt, 0) != (size_t)-1) return;
    /* libedit cannot show what it cannot decode */
    for (char *at = editor.prompt; *at != '\0'; at++)
        if ((uint8_t)*at >= 0x80) *at = '?';
}

static enum status read_line(struct buf *line) {
    editor.is_cancelled = false;
    if (!editor.was_interrupted && edit(line)) return STATUS_OK;
    if (!editor.was_interrupted) return editor.is_cancelled ? STATUS_CANCELLED : STATUS_NOT_FOUND;
    editor.was_interrupted = false;
    buf_clear(&editor.unread); /* as the terminal has cleared its own buffer */
    return STATUS_CANCELLED;
}

enum status terminal_read(const char *prompt, struct buf *line) {
    open_editor();
    buf_clear(line);
    set_prompt(prompt);
    if (editor.is_quit == NULL) return read_line(line);
    enum status status = terminal_watcher_stop() ? STATUS_CANCELLED : read_line(line);
    struct terminal_watch watch = {.unread = &editor.unread,
                                   .ctrl_c = editor.original_mode.c_cc[VINTR],
                                   .is_quit = editor.is_quit};
    terminal_watcher_start(&watch, status == STATUS_NOT_FOUND ? NULL : line);
    return status;
}

void terminal_keep_ctrl_c(bool (*is_quit)(const char *line)) {
    if (editor.is_quit != NULL) return;
    open_editor();
    editor.is_quit = is_quit;
    /* Otherwise libedit would make it a signal for a moment before and after each line. */
    el_set(editor.edit_line, EL_SETTY, "-d", "intr=", NULL);
    el_set(editor.edit_line, EL_SETTY, "-x", "intr=", NULL);
}

bool terminal_has_input(void) { return editor.unread.len > 0 || waiting_bytes() > 0; }

void terminal_discard_input(void) {
    struct termios mode;
    char bytes[4096];
    buf_clear(&editor.unread);
    editor.is_pasting = false;
    if (tcgetattr(STDIN_FILENO, &mode) != 0) return;
    struct termios timed = mode;
    timed.c_lflag &= ~(tcflag_t)(ICANON | ECHO);
    timed.c_cc[VMIN] = 0;
    timed.c_cc[VTIME] = 2; /* a paste has ended after 0.2 s without input */
    (void)tcsetattr(STDIN_FILENO, TCSANOW, &timed);
    while (read(STDIN_FILENO, bytes, sizeof(bytes)) > 0)
        continue;
    (void)tcsetattr(STDIN_FILENO, TCSANOW, &mode);
}

/* ---- completion ------------------------------------------------------------------------------ */

/* Further tabs do not count as input, because people press Tab twice. */
static bool does_input_follow(void) {
    struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};
    for (size_t at = 0; at < UNREAD_BYTES_MAX; at++) {
        if (at == editor.unread.len && (poll(&input, 1, PASTE_GAP_MS) <= 0 || !read_bytes(1)))
            return false;
        if (editor.unread.data[at] != '\t') break;
    }
    return true;
}

static unsigned char on_tab(EditLine *edit_line, int key) {
    const LineInfo *line = el_line(edit_line);
    struct terminal_completion result = {
        .before = slice_of(line->buffer, (size_t)(line->cursor - line->buffer)),
        .after = slice_of(line->cursor, (size_t)(line->lastchar - line->cursor))};
    bool is_pasted = editor.is_pasting || does_input_follow();
    editor.is_pasting = is_pasted && terminal_has_input();
    if (is_pasted || !editor.complete(editor.complete_arg, &result))
        buf_append_byte(&result.text, (uint8_t)key);
    for (size_t at = result.before.len - result.replaced; at < result.before.len; at++)
        if ((result.before.data[at] & 0xc0) != 0x80) el_deletestr(edit_line, 1); /* a character */
    buf_append_byte(&result.text, '\0');
    (void)el_insertstr(edit_line, (const char *)result.text.data);
    if (result.choices.len > 0 && !editor.has_shown_choices) {
        (void)fputs(result.after.len > 0 ? "\n\033[J" : "\n", editor.screen);
        terminal_print(editor.screen, buf_slice(&result.choices));
        el_set(edit_line, EL_REFRESH);
        editor.has_shown_choices = true;
    }
    buf_deinit(&result.text);
    buf_deinit(&result.choices);
    return CC_REFRESH;
}

void terminal_use_completion(bool (*complete)(void *arg, struct terminal_completion *completion),
                             void *arg) {
    open_editor();
    editor.complete = complete;
    editor.complete_arg = arg;
    el_set(editor.edit_line, EL_ADDFN, "complete", "Complete a word", on_tab);
    el_set(editor.edit_line, EL_BIND, "^I", "complete", NULL);
}

/* ---- history --------------------------------------------------------------------------------- */

static const char history_header[] = "_HiStOrY_V2_\n";

/* Opens the file for reading and appending, and locks it until it is closed. NULL on failure, and
 * unless it is a regular file: people link it to the null device to keep no history. */
static FILE *open_history_file(void) {
    struct stat info;
    if (stat(editor.history_path, &info) == 0 && !S_ISREG(info.st_mode)) return NULL;
    int fd = open(editor.history_path, O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0) return NULL;
    (void)flock(fd, LOCK_EX);
    return fdopen(fd, "a+");
}

/* Keeps only the file's last `count` entries, byte for byte. libedit would garble wide spaces. */
static void trim_history_file(FILE *file, size_t count) {
    struct buf text = BUF_INIT;
    if (fseek(file, 0, SEEK_SET) != 0) return;
    for (int byte; count > 0 && (byte = getc(file)) != EOF;)
        buf_append_byte(&text, (uint8_t)byte);
    size_t start = text.len;
    for (size_t ends = 0; start > 0; start--)
        if (text.data[start - 1] == '\n' && ++ends > count) break;
    if (!ferror(file) && fseek(file, 0, SEEK_SET) == 0 && ftruncate(fileno(file), 0) == 0) {
        (void)fputs(history_header, file);
        if (start < text.len) (void)fwrite(text.data + start, 1, text.len - start, file);
    }
    buf_deinit(&text);
}

void terminal_use_history_file(const char *path) {
    HistEvent event;
    struct stat info;
    open_editor();
    editor.history_path = path;
    FILE *file = open_history_file();
    if (stat(path, &info) == 0 && S_ISREG(info.st_mode)) { /* it may be read-only */
        int entries = history(editor.history, &event, H_LOAD, path);
        /* It is rewritten only here: if it is not a history, or to drop its oldest entries. */
        if (file != NULL && (entries < 0 || entries > HISTORY_ENTRIES))
            trim_history_file(file, entries < 0 ? 0 : HISTORY_ENTRIES);
    }
    if (file != NULL) (void)fclose(file);
}

/* libedit can only rewrite its file, so this writes the format: a line for each entry. */
static void append_to_history_file(struct slice text) {
    FILE *file = open_history_file();
    if (file == NULL) return;
    if (lseek(fileno(file), 0, SEEK_END) == 0) (void)fputs(history_header, file);
    for (size_t i = 0; i < text.len; i++) {
        uint8_t byte = text.data[i];
        (void)fprintf(file, byte <= ' ' || byte == '\\' ? "\\%03o" : "%c", byte);
    }
    (void)fputc('\n', file);
    (void)fclose(file);
}

/* libedit cannot recall what it cannot decode, so such bytes are entered as their keys. False if
 * there were any. */
static bool enter_in_history(struct slice text) {
    HistEvent event;
    struct buf entry = BUF_INIT;
    bool is_decodable = true;
    for (size_t at = 0, len; at < text.len; at += len) {
        char bytes[MB_LEN_MAX];
        wchar_t key;
        len = mbrtowc(&key, (const char *)text.data + at, text.len - at, &(mbstate_t){0});
        if (len == 0 || len > text.len - at || key >= RAW_BYTE) {
            key = RAW_BYTE + text.data[at];
            len = 1;
            is_decodable = false;
        }
        size_t encoded = wcrtomb(bytes, key, &(mbstate_t){0});
        if (encoded > sizeof(bytes)) /* no UTF-8 locale: an altered line must not be recalled */
            text.len = 0;
        else
            buf_append(&entry, bytes, encoded);
    }
    buf_append_byte(&entry, '\0');
    if (text.len > 0) history(editor.history, &event, H_ENTER, entry.data);
    buf_deinit(&entry);
    return is_decodable;
}

void terminal_add_history(struct slice text) {
    if (enter_in_history(text) && text.len > 0 && editor.history_path != NULL)
        append_to_history_file(text);
}

void terminal_add_secret_history(struct slice text) { (void)enter_in_history(text); }

/* ---- output ---------------------------------------------------------------------------------- */

void terminal_escape(struct buf *out, struct slice text) {
    for (size_t i = 0; i < text.len; i++) {
        uint8_t byte = text.data[i];
        if (byte == 0xc2 && i + 1 < text.len && (text.data[i + 1] & 0xe0) == 0x80)
            buf_printf(out, "\\u%04X", text.data[++i]); /* U+0080 to U+009F */
        else if ((byte < ' ' && byte != '\n' && byte != '\t') || byte == 0x7f)
            buf_printf(out, "\\x%02X", byte);
        else
            buf_append_byte(out, byte);
    }
}

void terminal_print(FILE *file, struct slice text) {
    struct buf escaped = BUF_INIT;
    if (isatty(fileno(file))) {
        terminal_escape(&escaped, text);
        text = buf_slice(&escaped);
    }
    if (text.len > 0) (void)fwrite(text.data, 1, text.len, file);
    buf_deinit(&escaped);
}
