/* sql_regex.c - PostgreSQL's regular expressions, which are Henry Spencer's: translated for PCRE2,
 * and found in a text. */
#include "sql_regex.h"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>
#include <stdio.h>

#include "buf.h"
#include "mem.h"
#include "scan.h"
#include "sql_text.h"

/* ---- translation ---------------------------------------------------------------------------- */

/* Which match counts; what decides it first stays. */
enum preference { UNDECIDED, LONGEST, SHORTEST };

struct translation {
    struct slice rest;
    struct buf out;
    uint32_t flags; /* PCRE2's options */
    enum preference preference;
    bool refers_back;
    bool operand; /* something stands here that may be repeated */
    size_t atom;  /* where in `out` it begins, if it is one character or class; SIZE_MAX: a group */
    uint32_t depth, groups;
    struct sql_error *error;
};

static enum status invalid(struct translation *t, const char *what) {
    return sql_error_set(t->error, SQLSTATE_INVALID_REGULAR_EXPRESSION,
                         "invalid regular expression: %s", what);
}

static uint8_t at(const struct translation *t, size_t i) {
    return i < t->rest.len ? t->rest.data[i] : 0;
}

static void copy(struct translation *t, size_t len) {
    buf_append(&t->out, t->rest.data, len);
    t->rest = slice_from(t->rest, len);
}

/* Letters that mean the same, or that have another spelling. In brackets only characters and
 * classes may stand. */
static const struct {
    uint8_t letter;
    bool is_place; /* between two characters: nothing to repeat */
    const char *spelled;
} escapes[] = {
    {'d', false, "\\d"}, {'s', false, "\\s"},       {'w', false, "\\w"},
    {'D', false, "\\D"}, {'S', false, "\\S"},       {'W', false, "\\W"},
    {'a', false, "\\a"}, {'b', false, "\\x08"},     {'B', false, "\\\\"},
    {'e', false, "\\e"}, {'f', false, "\\f"},       {'n', false, "\\n"},
    {'r', false, "\\r"}, {'t', false, "\\t"},       {'v', false, "\\x0b"},
    {'A', true, "\\A"},  {'Z', true, "\\z"},        {'y', true, "\\b"},
    {'Y', true, "\\B"},  {'m', true, "\\b(?=\\w)"}, {'M', true, "\\b(?<=\\w)"},
};

/* \x41, \u0041, \U00000041; `digits` 0: as many as there are. */
static enum status code_point(struct translation *t, size_t digits) {
    size_t len = 0;
    while (is_hex(at(t, 2 + len)) && (digits == 0 || len < digits))
        len++;
    if (len == 0 || len < digits || len > 8) return invalid(t, "invalid escape \\ sequence");
    buf_printf(&t->out, "\\x{%.*s}", (int)len, (const char *)t->rest.data + 2);
    t->rest = slice_from(t->rest, 2 + len);
    return STATUS_OK;
}

static enum status escape(struct translation *t, bool in_brackets) {
    uint8_t c = at(t, 1);
    t->operand = true;
    if (c == 'x') return code_point(t, 0);
    if (c == 'u' || c == 'U') return code_point(t, c == 'u' ? 4 : 8);
    if (c == '0' || (c == 'c' && at(t, 2) != 0)) {
        copy(t, c == 'c' ? 3 : 2);
        return STATUS_OK;
    }
    if (is_digit(c) && !in_brackets) {
        t->refers_back = true;
        copy(t, 2);
        buf_append_string(&t->out, "(?:)"); /* lest a digit follows */
        return STATUS_OK;
    }
    for (size_t i = 0; i < ARRAY_LEN(escapes); i++) {
        if (escapes[i].letter != c || (escapes[i].is_place && in_brackets)) continue;
        t->operand = !escapes[i].is_place;
        buf_append_string(&t->out, escapes[i].spelled);
        t->rest = slice_from(t->rest, 2);
        return STATUS_OK;
    }
    if (c == 0 || is_digit(c) || is_letter(c)) return invalid(t, "invalid escape \\ sequence");
    copy(t, 1 + sql_utf8_offset(slice_from(t->rest, 1), 1));
    return STATUS_OK;
}

/* [:alpha:], at its bracket. */
static enum status class_name(struct translation *t) {
    uint8_t kind = at(t, 1);
    if (kind != ':')
        return sql_error_set(t->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "collating elements in regular expressions are not supported");
    size_t len = 2;
    while (is_letter(at(t, len)))
        len++;
    if (at(t, len) != ':' || at(t, len + 1) != ']') return invalid(t, "invalid character class");
    copy(t, len + 2);
    return STATUS_OK;
}

static enum status brackets(struct translation *t) {
    t->operand = true;
    copy(t, 1);
    if (at(t, 0) == '^') {
        copy(t, 1);
        if ((t->flags & PCRE2_DOTALL) == 0) buf_append_string(&t->out, "\\n");
    }
    for (bool first = true; first || at(t, 0) != ']'; first = false) {
        uint8_t c = at(t, 0);
        if (c == 0) return invalid(t, "brackets [] not balanced");
        if (c == '\\') {
            TRY(escape(t, true));
        } else if (c == '[' && at(t, 1) != 0 && strchr(":.=", at(t, 1)) != NULL) {
            TRY(class_name(t));
        } else {
            if (c == '[' || c == ']') buf_append_byte(&t->out, '\\');
            copy(t, 1);
        }
    }
    copy(t, 1);
    return STATUS_OK;
}

static enum status group(struct translation *t) {
    t->operand = false;
    if (at(t, 1) == '?' && at(t, 2) == '#') { /* a comment */
        while (t->rest.len > 1 && at(t, 0) != ')')
            t->rest = slice_from(t->rest, 1);
        t->rest = slice_from(t->rest, 1);
        return STATUS_OK;
    }
    t->depth++;
    if (at(t, 1) != '?') {
        t->groups++;
        copy(t, 1);
        return STATUS_OK;
    }
    bool behind = at(t, 2) == '<';
    uint8_t kind = at(t, behind ? 3 : 2);
    bool known = kind != 0 && strchr(behind ? "=!" : ":=!", kind) != NULL;
    if (!known) return invalid(t, "quantifier operand invalid");
    copy(t, behind ? 4 : 3);
    return STATUS_OK;
}

static unsigned number(const struct translation *t, size_t *i) {
    unsigned value = 0;
    for (; is_digit(at(t, *i)) && value < 1000; ++*i)
        value = value * 10 + at(t, *i) - '0';
    return value;
}

/* {m}, {m,}, {m,n}: its length. Where the count is fixed, nothing is preferred. */
static enum status bound_length(struct translation *t, bool *fixed, size_t *len) {
    enum { REPEAT_MAX = 255 };
    size_t i = 1;
    unsigned low = number(t, &i);
    unsigned high = low;
    *fixed = at(t, i) != ',';
    if (!*fixed) {
        i++;
        high = at(t, i) == '}' ? REPEAT_MAX : number(t, &i);
    }
    if (at(t, i) == 0) return invalid(t, "braces {} not balanced");
    if (at(t, i) != '}' || low > high || high > REPEAT_MAX)
        return invalid(t, "invalid repetition count(s)");
    *len = i + 1;
    return STATUS_OK;
}

static enum status quantifier(struct translation *t) {
    bool fixed = false;
    size_t len = 1;
    if (!t->operand) return invalid(t, "quantifier operand invalid");
    if (at(t, 0) == '{') TRY(bound_length(t, &fixed, &len));
    bool lazy = at(t, len) == '?';
    if (t->preference == UNDECIDED && !fixed) t->preference = lazy ? SHORTEST : LONGEST;
    /* The DFA matcher counts what a+ repeats, and takes a state a number; of aa* it has one. */
    bool one = t->atom != SIZE_MAX && (t->flags & PCRE2_EXTENDED) == 0;
    if (at(t, 0) == '+' && one) {
        struct buf atom = BUF_INIT;
        buf_append(&atom, t->out.data + t->atom, t->out.len - t->atom);
        buf_append_slice(&t->out, buf_slice(&atom));
        buf_append_byte(&t->out, '*');
        buf_deinit(&atom);
        t->rest = slice_from(t->rest, 1);
        len = 0;
    }
    copy(t, len + lazy);
    t->operand = false;
    return STATUS_OK;
}

static enum status plain(struct translation *t, uint8_t c) {
    if (c == ')' && t->depth == 0) return invalid(t, "parentheses () not balanced");
    t->depth -= c == ')';
    t->operand = strchr("|^$", c) == NULL;
    if (c == '|' && (t->depth == 0 || t->preference == UNDECIDED)) t->preference = LONGEST;
    if (c == ')') t->atom = SIZE_MAX;
    copy(t, sql_utf8_offset(t->rest, 1));
    return STATUS_OK;
}

static enum status translate(struct translation *t) {
    while (t->rest.len > 0) {
        uint8_t c = at(t, 0);
        bool repeats = strchr("*+?", c) != NULL || (c == '{' && is_digit(at(t, 1)));
        if (!repeats) t->atom = t->out.len;
        if (repeats)
            TRY(quantifier(t));
        else if (c == '\\')
            TRY(escape(t, false));
        else if (c == '[')
            TRY(brackets(t));
        else if (c == '(')
            TRY(group(t));
        else
            TRY(plain(t, c));
    }
    return t->depth == 0 ? STATUS_OK : invalid(t, "parentheses () not balanced");
}

/* ---- options -------------------------------------------------------------------------------- */

/* Those of the functions, and of (?i) at the beginning of a pattern. Later ones win. */
static const struct {
    uint8_t letter;
    uint32_t off, on;
} letters[] = {
    {'i', 0, PCRE2_CASELESS},
    {'c', PCRE2_CASELESS, 0},
    {'m', PCRE2_DOTALL, PCRE2_MULTILINE},
    {'n', PCRE2_DOTALL, PCRE2_MULTILINE},
    {'p', PCRE2_DOTALL | PCRE2_MULTILINE, 0},
    {'s', PCRE2_MULTILINE, PCRE2_DOTALL},
    {'w', 0, PCRE2_DOTALL | PCRE2_MULTILINE},
    {'q', 0, PCRE2_LITERAL},
    {'x', 0, PCRE2_EXTENDED},
    {'t', PCRE2_EXTENDED, 0},
    {'g', 0, 0}, /* all matches: the function's business */
};

static enum status set_options(struct translation *t, struct slice options) {
    for (size_t i = 0; i < options.len; i++) {
        size_t at = 0;
        while (at < ARRAY_LEN(letters) && letters[at].letter != options.data[i])
            at++;
        if (at == ARRAY_LEN(letters) && (options.data[i] == 'b' || options.data[i] == 'e'))
            return sql_error_set(t->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                 "regular expression option \"%c\" is not supported",
                                 options.data[i]);
        if (at == ARRAY_LEN(letters))
            return sql_error_set(t->error, SQLSTATE_INVALID_PARAMETER_VALUE,
                                 "invalid regular expression option: \"%.*s\"",
                                 (int)sql_utf8_offset(slice_from(options, i), 1),
                                 (const char *)options.data + i);
        t->flags = (t->flags & ~letters[at].off) | letters[at].on;
    }
    return STATUS_OK;
}

/* ***: and ***= say how to read the rest, (?in) has options. */
static enum status director(struct translation *t) {
    struct slice literal = SLICE_LITERAL("***="), advanced = SLICE_LITERAL("***:");
    if (slice_has_prefix(t->rest, literal)) t->flags |= PCRE2_LITERAL;
    if (slice_has_prefix(t->rest, literal) || slice_has_prefix(t->rest, advanced))
        t->rest = slice_from(t->rest, literal.len);
    size_t len = 2;
    while (is_letter(at(t, len)))
        len++;
    bool has_options = at(t, 0) == '(' && at(t, 1) == '?' && len > 2 && at(t, len) == ')';
    if (!has_options || (t->flags & PCRE2_LITERAL) != 0) return STATUS_OK;
    TRY(set_options(t, slice_of(t->rest.data + 2, len - 2)));
    t->rest = slice_from(t->rest, len + 1);
    return STATUS_OK;
}

/* ---- compiling ------------------------------------------------------------------------------ */

struct sql_regex {
    struct arena *arena;
    pcre2_code *code;
    pcre2_match_context *context;
    pcre2_match_data *data;
    int *workspace; /* of the DFA matcher */
    size_t workspace_size;
    struct sql_span *spans;
    uint32_t groups;
    bool shortest, refers_back;
    size_t called_at; /* where in the text the last step ended */
};

static void *take_memory(size_t size_bytes, void *arena) {
    return arena_try_alloc(arena, size_bytes);
}

static void leave_memory(void *memory, void *arena) { (void)memory, (void)arena; }

/* At every step of a match. One step, as `a*`, may have gone through all of the text. */
static int call_out(pcre2_callout_block *block, void *arg) {
    enum { STEPS_A_CALL = 200 };
    struct sql_regex *regex = arg;
    size_t at = block->current_position;
    size_t passed = at > regex->called_at ? at - regex->called_at : 0;
    regex->called_at = at;
    return pace_step(arena_pace(regex->arena), STEPS_A_CALL + passed) ? 0 : PCRE2_ERROR_CALLOUT;
}

static enum status refuse(const struct sql_regex *regex, int code, struct sql_error *error) {
    static const struct {
        int code;
        const char *message;
    } known[] = {{PCRE2_ERROR_CLASS_RANGE_ORDER, "invalid character range"},
                 {PCRE2_ERROR_CLASS_INVALID_RANGE, "invalid character range"},
                 {PCRE2_ERROR_UNKNOWN_POSIX_CLASS, "invalid character class"},
                 {PCRE2_ERROR_BAD_SUBPATTERN_REFERENCE, "invalid backreference number"}};
    char message[120];
    TRY(sql_arena_check(regex->arena, error));
    (void)pcre2_get_error_message(code, (PCRE2_UCHAR *)message, sizeof message);
    for (size_t i = 0; i < ARRAY_LEN(known); i++) {
        if (known[i].code == code) (void)snprintf(message, sizeof message, "%s", known[i].message);
    }
    return sql_error_set(error, SQLSTATE_INVALID_REGULAR_EXPRESSION,
                         "invalid regular expression: %s", message);
}

static enum status compile(struct sql_regex *regex, const struct translation *t) {
    struct arena *arena = regex->arena;
    int code = PCRE2_ERROR_HEAP_FAILED;
    size_t offset;
    struct slice pattern = t->out.len > 0 ? buf_slice(&t->out) : SLICE_LITERAL("");
    uint32_t flags = t->flags | (regex->shortest ? PCRE2_NO_AUTO_POSSESS : 0);
    pcre2_general_context *memory = pcre2_general_context_create(take_memory, leave_memory, arena);
    if (memory == NULL) return refuse(regex, code, t->error);
    pcre2_compile_context *settings = pcre2_compile_context_create(memory);
    regex->context = pcre2_match_context_create(memory);
    regex->code = pcre2_compile(pattern.data, pattern.len, flags, &code, &offset, settings);
    if (regex->code == NULL || regex->context == NULL) return refuse(regex, code, t->error);
    (void)pcre2_set_callout(regex->context, call_out, regex);
    regex->data = pcre2_match_data_create(regex->groups + 1, memory);
    return regex->data != NULL ? STATUS_OK : refuse(regex, PCRE2_ERROR_NOMEMORY, t->error);
}

enum status sql_regex_compile(struct arena *arena, struct slice pattern, struct slice options,
                              struct sql_regex **out, struct sql_error *error) {
    struct translation t = {.rest = pattern, .out = BUF_INIT, .error = error};
    struct sql_regex *regex = ARENA_NEW(arena, struct sql_regex);
    t.flags = PCRE2_UTF | PCRE2_NO_UTF_CHECK | PCRE2_AUTO_CALLOUT | PCRE2_DOTALL;
    *out = regex;
    TRY(set_options(&t, options));
    TRY(director(&t));
    if ((t.flags & PCRE2_LITERAL) != 0)
        t.flags &= ~(uint32_t)(PCRE2_DOTALL | PCRE2_MULTILINE | PCRE2_EXTENDED);
    else /* ENDONLY would hold for lines, too, in the DFA matcher */
        t.flags |= (t.flags & PCRE2_MULTILINE) != 0 ? PCRE2_ALT_CIRCUMFLEX : PCRE2_DOLLAR_ENDONLY;
    enum status status = STATUS_OK;
    if ((t.flags & PCRE2_LITERAL) != 0)
        buf_append_slice(&t.out, t.rest);
    else
        status = translate(&t);
    regex->arena = arena;
    regex->groups = t.groups;
    regex->spans = ARENA_ARRAY(arena, struct sql_span, t.groups + 1);
    regex->shortest = t.preference == SHORTEST;
    regex->refers_back = t.refers_back;
    if (status == STATUS_OK) status = compile(regex, &t);
    buf_deinit(&t.out);
    return status;
}

uint32_t sql_regex_groups(const struct sql_regex *regex) { return regex->groups; }

/* ---- finding -------------------------------------------------------------------------------- */

/* Where the match begins and ends. */
static int find_extent(struct sql_regex *regex, struct slice text, size_t from) {
    uint32_t flags = PCRE2_NO_UTF_CHECK | (regex->shortest ? PCRE2_DFA_SHORTEST : 0);
    for (size_t size = regex->workspace_size > 0 ? regex->workspace_size : 1000;; size *= 4) {
        if (size > regex->workspace_size) {
            regex->workspace = arena_try_alloc(regex->arena, size * sizeof(int));
            regex->workspace_size = size;
            if (regex->workspace == NULL) return PCRE2_ERROR_NOMEMORY;
        }
        int found = pcre2_dfa_match(regex->code, text.data, text.len, from, flags, regex->data,
                                    regex->context, regex->workspace, size);
        if (found != PCRE2_ERROR_DFA_WSSIZE) return found;
    }
}

/* What the groups hold, if the whole is *whole. */
static int find_groups(struct sql_regex *regex, struct slice text, struct sql_span whole) {
    uint32_t flags = PCRE2_NO_UTF_CHECK | PCRE2_ANCHORED;
    int found = pcre2_match(regex->code, text.data, whole.end, whole.start,
                            flags | PCRE2_ENDANCHORED, regex->data, regex->context);
    if (found != PCRE2_ERROR_NOMATCH) return found; /* else it looks at what is behind its end */
    return pcre2_match(regex->code, text.data, text.len, whole.start, flags, regex->data,
                       regex->context);
}

enum status sql_regex_find(struct sql_regex *regex, struct slice text, size_t from,
                           const struct sql_span **out, struct sql_error *error) {
    const PCRE2_SIZE *places = pcre2_get_ovector_pointer(regex->data);
    int found;
    *out = NULL;
    if (text.data == NULL) text.data = (const uint8_t *)"";
    if (regex->refers_back) {
        found = pcre2_match(regex->code, text.data, text.len, from, PCRE2_NO_UTF_CHECK, regex->data,
                            regex->context);
    } else {
        found = find_extent(regex, text, from);
        if (found >= 0 && regex->groups > 0)
            found = find_groups(regex, text, (struct sql_span){places[0], places[1]});
    }
    if (found == PCRE2_ERROR_NOMATCH) return STATUS_OK;
    if (found < 0) return refuse(regex, found, error);
    for (uint32_t i = 0; i <= regex->groups; i++)
        regex->spans[i] = (struct sql_span){places[2 * i], places[2 * i + 1]};
    *out = regex->spans;
    return STATUS_OK;
}
