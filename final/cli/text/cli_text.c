/* cli_text.c - see the header. */
#include "cli_text.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

bool cli_parse_number(const char *text, unsigned long max, unsigned long *out) {
    char *end;
    if (!text) return false;
    *out = strtoul(text, &end, 10);
    return *text >= '0' && *text <= '9' && *end == '\0' && *out > 0 && *out <= max;
}

int cli_usage_error(const char *format, ...) {
    va_list args;
    va_start(args, format);
    (void)fputs("cairn: ", stderr);
    (void)vfprintf(stderr, format, args);
    (void)fputs("\ncairn: see cairn help\n", stderr);
    va_end(args);
    return 2;
}

bool cli_flush_output(void) {
    if (fflush(stdout) == 0 && !ferror(stdout)) return true;
    (void)fputs("cairn: cannot write the output\n", stderr);
    return false;
}
