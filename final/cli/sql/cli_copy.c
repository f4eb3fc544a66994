/* cli_copy.c - \copy: COPY FROM STDIN or TO STDOUT, with a file or a program of the client. */
#include <errno.h>
#include <strings.h>

#include "cli_prompt_internal.h"
#include "scan.h"

static bool is_name_byte(uint8_t c) {
    return is_letter(c) || is_digit(c) || c == '_' || c == '$' || c >= 0x80;
}

static bool take_keyword(struct slice *rest, const char *keyword) {
    size_t len = strlen(keyword);
    if (rest->len < len || strncasecmp((const char *)rest->data, keyword, len) != 0) return false;
    uint8_t next = scan_peek(slice_from(*rest, len));
    if (next != 0 && !is_blank(next) && strchr("';(", next) == NULL) return false;
    *rest = scan_blanks(slice_from(*rest, len));
    return true;
}

/* Takes the table or query, and the FROM or TO after it. Empty if there is no such keyword outside
 * quotes and parentheses. */
static struct slice take_subject(struct slice *rest, bool *is_from) {
    struct cli_statement scanner = {0};
    struct slice subject = SLICE_EMPTY, text = *rest;
    for (size_t at = 1, scanned = 0; at < text.len && subject.len == 0; at++) {
        *rest = slice_from(text, at);
        if (is_name_byte(text.data[at - 1]) || text.data[at - 1] == '.') continue;
        *is_from = take_keyword(rest, "from");
        if (!*is_from && !take_keyword(rest, "to")) continue;
        (void)cli_statement_add_line(&scanner, slice_of(text.data + scanned, at - scanned));
        scanned = at;
        if (cli_statement_prompt_mark(&scanner) == '-') subject = slice_of(text.data, at);
    }
    cli_statement_reset(&scanner);
    return subject;
}

/* A file's name or a command, bare or quoted. False if it is empty, or its quote is not closed. */
static bool take_name(struct slice *rest, struct buf *name) {
    uint8_t quote = scan_take(rest, '\'') ? '\'' : scan_take(rest, '"') ? '"' : 0;
    for (uint8_t c; (c = scan_peek(*rest)) != 0 && (quote != 0 || (!is_blank(c) && c != ';'));) {
        *rest = slice_from(*rest, 1);
        if (c == quote && !scan_take(rest, quote)) {
            quote = 0;
            break;
        }
        buf_append_byte(name, c);
    }
    buf_append_byte(name, '\0');
    return quote == 0 && name->len > 1;
}

/* False if data may be missing. */
static bool close_file(struct prompt_copy *copy) {
    FILE *file = copy->file.file;
    copy->file.file = NULL;
    if (file == NULL) return true;
    bool has_failed = ferror(file);
    return (copy->is_program ? pclose(file) : fclose(file)) == 0 && !has_failed;
}

/* A program's exit status is checked before the COPY ends, so that a part of its rows is never
 * committed. */
enum status prompt_read_copy_file(struct prompt_copy *copy, struct buf *data, struct error *error) {
    if (copy->file.file == NULL) return error_set(error, STATUS_INVALID, "the file has ended");
    TRY(cli_input_block(&copy->file, data, error));
    if (data->len > 0 || close_file(copy)) return STATUS_OK;
    return error_set(error, STATUS_IO, "the program has failed");
}

/* A file is opened for appending, and emptied only when the server starts to send rows. */
static enum outcome copy_file(struct prompt *prompt, const struct cli_statement *statement,
                              const char *name, bool is_program, bool is_from) {
    struct prompt_copy copy = {.is_program = is_program};
    (void)fflush(stdout);
    /* NOLINTNEXTLINE(bugprone-command-processor): PROGRAM is a command for the shell */
    copy.file.file = is_program ? popen(name, is_from ? "r" : "w")
                                : prompt_open(prompt, name, is_from ? "re" : "ae");
    if (copy.file.file == NULL) {
        if (is_program) prompt_report(prompt, "cannot run %s: %s", name, strerror(errno));
        return REFUSED;
    }
    prompt->copy = &copy;
    bool succeeded = prompt_run_whole(prompt, statement, buf_slice(&statement->text));
    prompt->copy = NULL;
    if (!close_file(&copy) && !is_from) {
        prompt_report(prompt, "cannot write to \"%s\": %s", name,
                      is_program ? "the program has failed" : strerror(errno));
        return REFUSED;
    }
    if (!succeeded && copy.has_begun) prompt_report(prompt, "\"%s\" is incomplete", name);
    return succeeded ? OBEYED : FAILED;
}

enum outcome prompt_copy(struct prompt *prompt, struct slice arguments) {
    struct cli_statement statement = {.escapes_in_all_strings = prompt->escapes_in_all_strings};
    struct buf name = BUF_INIT, sql = BUF_INIT;
    enum outcome outcome = REFUSED;
    bool is_from = false;
    struct slice subject = take_subject(&arguments, &is_from);
    bool is_inline = take_keyword(&arguments, "pstdin");
    if (is_inline && prompt->input.file != stdin) return UNKNOWN;
    is_inline = is_inline || take_keyword(&arguments, "stdin") ||
                take_keyword(&arguments, "stdout") || take_keyword(&arguments, "pstdout");
    bool is_program = !is_inline && take_keyword(&arguments, "program");
    if (subject.len > 0 && (is_inline || take_name(&arguments, &name))) {
        buf_printf(&sql, "COPY %.*s%s %.*s", (int)subject.len, subject.data,
                   is_from ? "FROM STDIN" : "TO STDOUT", (int)arguments.len, arguments.data);
        (void)cli_statement_add_line(&statement, buf_slice(&sql));
        if (is_inline)
            outcome = prompt_run_whole(prompt, &statement, buf_slice(&sql)) ? OBEYED : FAILED;
        else
            outcome = copy_file(prompt, &statement, (char *)name.data, is_program, is_from);
    } else {
        prompt_report(prompt, "expected \\copy TABLE FROM 'FILE' [OPTIONS], or \\copy TABLE TO "
                              "'FILE' [OPTIONS] with a table or a query in parentheses");
    }
    cli_statement_reset(&statement);
    buf_deinit(&name);
    buf_deinit(&sql);
    return outcome;
}
