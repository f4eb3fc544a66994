/* cli_arguments.c - see cli_arguments.h. */
#include "cli_arguments.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#include "cli_statement.h"
#include "scan.h"

bool cli_take_pattern(struct slice *pattern, struct buf *regex) {
    bool is_quoted = false;
    buf_clear(regex);
    buf_append_string(regex, "^(");
    for (uint8_t c; (c = scan_peek(*pattern)) != 0 && (c != '.' || is_quoted);) {
        *pattern = slice_from(*pattern, 1);
        if (c == '"' && !(is_quoted && scan_take(pattern, '"'))) {
            is_quoted = !is_quoted;
        } else if ((c == '*' || c == '?') && !is_quoted) {
            buf_append_string(regex, c == '*' ? ".*" : ".");
        } else {
            if (strchr(is_quoted ? "|*+?()[]{}.^$\\" : "$", c)) buf_append_byte(regex, '\\');
            buf_append_byte(regex, is_quoted || c >= 0x80 ? c : (uint8_t)tolower(c));
        }
    }
    buf_append_string(regex, regex->len > 2 ? ")$" : ")");
    return scan_take(pattern, '.');
}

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

bool cli_parse_copy(struct slice arguments, struct cli_copy_command *command) {
    struct slice subject = take_subject(&arguments, &command->is_from);
    if (subject.len == 0) return false;
    if (take_keyword(&arguments, "pstdin")) {
        command->place = CLI_COPY_STDIN;
    } else if (take_keyword(&arguments, "stdin") || take_keyword(&arguments, "stdout") ||
               take_keyword(&arguments, "pstdout")) {
        command->place = CLI_COPY_INPUT;
    } else {
        command->place = take_keyword(&arguments, "program") ? CLI_COPY_PROGRAM : CLI_COPY_FILE;
        if (!take_name(&arguments, &command->name)) return false;
    }
    buf_printf(&command->sql, "COPY %.*s%s %.*s", (int)subject.len, subject.data,
               command->is_from ? "FROM STDIN" : "TO STDOUT", (int)arguments.len, arguments.data);
    return true;
}

void cli_copy_command_deinit(struct cli_copy_command *command) {
    buf_deinit(&command->name);
    buf_deinit(&command->sql);
}

/* Takes what follows a backslash in single quotes, which is at least one byte. */
static uint8_t take_escape(struct slice *rest) {
    static const char letters[] = "bfnrt", controls[] = "\b\f\n\r\t";
    bool is_hexadecimal = rest->data[0] == 'x' && is_hex(scan_peek(slice_from(*rest, 1)));
    if (is_hexadecimal) *rest = slice_from(*rest, 1);
    int base = is_hexadecimal ? 16 : 8, digits = 0, value = 0;
    for (; digits < (is_hexadecimal ? 2 : 3); digits++) {
        int digit = hex_value(scan_peek(*rest));
        if (digit < 0 || digit >= base) break;
        value = value * base + digit;
        *rest = slice_from(*rest, 1);
    }
    if (digits > 0) return (uint8_t)value;
    uint8_t c = rest->data[0];
    *rest = slice_from(*rest, 1);
    const char *letter = memchr(letters, c, strlen(letters));
    return letter != NULL ? (uint8_t)controls[letter - letters] : c;
}

static enum cli_echo take_echo_word(struct slice *rest, struct buf *out) {
    uint8_t quote = 0;
    while (rest->len > 0 && (quote != 0 || !is_blank(rest->data[0]))) {
        uint8_t c = rest->data[0];
        *rest = slice_from(*rest, 1);
        if (quote == 0 && c == '`') return CLI_ECHO_RUNS_SHELL;
        if (quote == '\'' && c == '\\' && rest->len > 0) {
            c = take_escape(rest);
        } else if (c == '\'' && (quote == 0 || (quote == c && !scan_take(rest, c)))) {
            quote ^= c;
            continue;
        } else if (c == '"' && quote != '\'') {
            quote ^= c;
        }
        buf_append_byte(out, c);
    }
    return quote == 0 ? CLI_ECHO_OK : CLI_ECHO_OPEN_QUOTE;
}

enum cli_echo cli_parse_echo(struct slice arguments, struct buf *out) {
    struct slice rest = scan_trim(arguments);
    bool omits_newline =
        slice_has_prefix(rest, SLICE_LITERAL("-n")) && (rest.len == 2 || is_blank(rest.data[2]));
    if (omits_newline) rest = scan_blanks(slice_from(rest, 2));
    while (rest.len > 0) {
        enum cli_echo result = take_echo_word(&rest, out);
        if (result != CLI_ECHO_OK) return result;
        rest = scan_blanks(rest);
        if (rest.len > 0) buf_append_byte(out, ' ');
    }
    if (!omits_newline) buf_append_byte(out, '\n');
    return CLI_ECHO_OK;
}
