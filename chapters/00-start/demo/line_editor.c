/* line_editor.c - reads lines from a terminal with libedit, or from a pipe. */
#include "line_editor.h"

#include <ctype.h>
#include <histedit.h>
#include <locale.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "buf.h"

enum { HISTORY_LINES = 500 };

static struct {
    EditLine *edit_line; /* NULL until the first read from a terminal */
    History *history;
    char prompt[64];
    struct buf line;
} editor;

const char *line_editor_help_heading =
    "This is a prompt for the lessons. Chapter NN's database has its own: make run CH=NN";

bool line_editor_is_interactive(void) { return isatty(STDIN_FILENO) && isatty(STDOUT_FILENO); }

void line_editor_greet(const char *example) {
    if (line_editor_is_interactive())
        printf("Try \"%s\". Type help for the commands, quit to exit.\n", example);
}

void line_editor_greet_server(const char *format, ...) {
    if (!isatty(STDOUT_FILENO) || !isatty(STDERR_FILENO)) return;
    va_list arguments;
    va_start(arguments, format);
    fputs("Connect from another terminal with \"", stdout);
    vprintf(format, arguments);
    puts("\". Ctrl-C stops this server.");
    va_end(arguments);
}

static char *current_prompt(EditLine *edit_line) {
    (void)edit_line;
    return editor.prompt;
}

static void open_terminal(void) {
    HistEvent event;
    /* In the C locale, libedit discards all input beyond ASCII. */
    if (setlocale(LC_CTYPE, "C.UTF-8") == NULL) setlocale(LC_CTYPE, "");
    editor.history = history_init();
    history(editor.history, &event, H_SETSIZE, HISTORY_LINES);
    editor.edit_line = el_init("cairn", stdin, stdout, stderr);
    el_set(editor.edit_line, EL_PROMPT, current_prompt);
    el_set(editor.edit_line, EL_EDITOR, "emacs");
    el_set(editor.edit_line, EL_HIST, history, editor.history);
}

static bool read_terminal(const char *prompt) {
    if (editor.edit_line == NULL) open_terminal();
    snprintf(editor.prompt, sizeof(editor.prompt), "%s", prompt);
    /* Turn the terminal's echo off before the prompt appears, or fast input is shown twice. */
    el_set(editor.edit_line, EL_PREP_TERM, 1);
    int len;
    const char *line = el_gets(editor.edit_line, &len);
    if (line == NULL || len <= 0) return false;
    HistEvent event;
    if (len > 1) history(editor.history, &event, H_ENTER, line);
    buf_append(&editor.line, line, strcspn(line, "\n"));
    return true;
}

static bool read_pipe(void) {
    int byte = 0;
    while (editor.line.len <= LINE_EDITOR_BYTES_MAX && (byte = getchar()) != EOF && byte != '\n')
        buf_append_byte(&editor.line, (uint8_t)byte);
    return byte != EOF || editor.line.len > 0;
}

const char *line_editor_read(const char *prompt) {
    struct buf *line = &editor.line;
    fflush(stdout);
    buf_clear(line);
    if (!(line_editor_is_interactive() ? read_terminal(prompt) : read_pipe())) return NULL;
    if (line->len > LINE_EDITOR_BYTES_MAX) {
        fprintf(stderr, "input line exceeds %d bytes\n", LINE_EDITOR_BYTES_MAX);
        _exit(1);
    }
    if (line->len > 0 && line->data[line->len - 1] == '\r') line->len--;
    buf_append_byte(line, '\0');
    return (const char *)line->data;
}

const char *line_editor_read_command(const char *prompt) {
    const char *line;
    do {
        line = line_editor_read(prompt);
    } while (line != NULL && line_is(line, ""));
    if (line == NULL || line_is_quit(line)) return NULL;
    if (!line_is(line, "help")) return line;
    if (line_editor_is_interactive()) puts(line_editor_help_heading);
    return "help";
}

bool line_editor_discard_unfinished(void) {
    if (editor.edit_line == NULL && !isatty(STDIN_FILENO)) return false;
    clearerr(stdin);
    puts("\nThe unfinished statement was discarded.");
    return true;
}

static const char *skip_blanks(const char *text) { return text + strspn(text, " \t"); }

bool line_is(const char *line, const char *word) {
    size_t len = strlen(word);
    line = skip_blanks(line);
    if (strncasecmp(line, word, len) != 0) return false;
    line = skip_blanks(line + len);
    if (len > 0 && *line == ';') line = skip_blanks(line + 1);
    return *line == '\0';
}

bool line_is_quit(const char *line) {
    return line_is(line, "quit") || line_is(line, "exit") || line_is(line, "\\q");
}

bool line_is_one_word(const char *line) {
    const char *end = line;
    while (isalpha((unsigned char)*end))
        end++;
    return end > line && *skip_blanks(end) == '\0';
}
