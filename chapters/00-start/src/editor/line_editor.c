/* line_editor.c - reads lines from a terminal or a pipe, and recognizes the common commands. */
#include "line_editor.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "terminal.h"

static struct buf last_line;
static bool was_cancelled; /* the last read ended with Ctrl-C */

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

static bool read_terminal(const char *prompt) {
    terminal_keep_ctrl_c(line_is_quit);
    enum status status = terminal_read(prompt, &last_line);
    terminal_add_history(buf_slice(&last_line));
    was_cancelled = status == STATUS_CANCELLED;
    return status == STATUS_OK;
}

static bool read_pipe(void) {
    int byte = 0;
    while (last_line.len <= LINE_EDITOR_BYTES_MAX && (byte = getchar()) != EOF && byte != '\n')
        buf_append_byte(&last_line, (uint8_t)byte);
    return byte != EOF || last_line.len > 0;
}

const char *line_editor_read(const char *prompt) {
    struct buf *line = &last_line;
    fflush(stdout);
    buf_clear(line);
    if (!(line_editor_is_interactive() ? read_terminal(prompt) : read_pipe())) return NULL;
    if (line->len > LINE_EDITOR_BYTES_MAX) {
        fprintf(stderr, "input line exceeds %d bytes\n", LINE_EDITOR_BYTES_MAX);
        exit(1);
    }
    if (line->len > 0 && line->data[line->len - 1] == '\r') line->len--;
    buf_append_byte(line, '\0');
    return (const char *)line->data;
}

const char *line_editor_read_command(const char *prompt) {
    const char *line;
    do {
        line = line_editor_read(prompt);
    } while (line == NULL ? was_cancelled : line_is(line, ""));
    if (line == NULL || line_is_quit(line)) return NULL;
    if (!line_is(line, "help")) return line;
    if (line_editor_is_interactive()) puts(line_editor_help_heading);
    return "help";
}

bool line_editor_discard_unfinished(void) {
    if (!isatty(STDIN_FILENO)) return false;
    clearerr(stdin);
    puts("The unfinished statement was discarded.");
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
