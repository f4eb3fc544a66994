/* assertions.c - the assertions of harness.h, which show the expected and the actual value. */
#include "harness.h"

#include <stdio.h>
#include <string.h>

enum { SLICE_SHOWN_MAX = 96 };

static const char *status_label(enum status status) {
    static const char *const names[] = {
#define STATUS_LABEL(name, text) #name,
        STATUS_LIST(STATUS_LABEL)
#undef STATUS_LABEL
    };
    return (size_t)status < sizeof(names) / sizeof(names[0]) ? names[status] : "(no status)";
}

void harness_assert_status(enum status expected, enum status actual, const char *expression,
                           const struct error *error, const char *file, int line) {
    if (expected == actual) return;
    print_error("%s\n  is %s, expected %s\n", expression, status_label(actual),
                status_label(expected));
    if (error && actual != STATUS_OK && error->message[0] != '\0')
        print_error("  because: %s\n", error->message);
    _fail(file, line);
}

static void print_bytes(const char *label, struct slice slice) {
    size_t shown = slice.len < SLICE_SHOWN_MAX ? slice.len : SLICE_SHOWN_MAX;
    char text[SLICE_SHOWN_MAX * 4 + 1] = "";
    size_t used = 0;
    for (size_t i = 0; i < shown; i++) {
        uint8_t byte = slice.data[i];
        bool plain = byte >= 0x20 && byte < 0x7f && byte != '\\';
        used += (size_t)snprintf(text + used, sizeof(text) - used, plain ? "%c" : "\\x%02x", byte);
    }
    print_error("  %s %zu bytes \"%s\"%s\n", label, slice.len, text,
                shown < slice.len ? "..." : "");
}

void harness_assert_slice(struct slice expected, struct slice actual, const char *expression,
                          const char *file, int line) {
    bool same_len = expected.len == actual.len;
    if (same_len && (actual.len == 0 || memcmp(expected.data, actual.data, actual.len) == 0))
        return;
    size_t at = 0;
    while (at < expected.len && at < actual.len && expected.data[at] == actual.data[at])
        at++;
    print_error("%s differs at byte %zu\n", expression, at);
    print_bytes("is      ", actual);
    print_bytes("expected", expected);
    _fail(file, line);
}

static bool is_number(const char *text) { return *text == '-' || (*text >= '0' && *text <= '9'); }

static void print_integer(uintmax_t value) {
    print_error(value > INT64_MAX ? "%jd" : "%ju", value);
}

void harness_assert_integer(uintmax_t expected, uintmax_t actual, const char *expected_text,
                            const char *actual_text, const char *file, int line) {
    if (expected == actual) return;
    print_error("%s\n  is ", actual_text);
    print_integer(actual);
    print_error(", expected ");
    print_integer(expected);
    if (!is_number(expected_text)) print_error(" (%s)", expected_text);
    print_error("\n");
    _fail(file, line);
}

void harness_assert_string(const char *expected, const char *actual, const char *actual_text,
                           const char *file, int line) {
    if (strcmp(expected, actual) == 0) return;
    print_error("%s\n  is       \"%s\"\n  expected \"%s\"\n", actual_text, actual, expected);
    _fail(file, line);
}
