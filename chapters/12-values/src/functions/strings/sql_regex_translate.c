/* sql_regex_translate.c - translates a regular expression for PCRE2, in one pass. */
#include "sql_regex_translate.h"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#include "buf.h"
#include "mem.h"
#include "scan.h"
#include "sql_regex_classes.h"
#include "sql_text.h"

/* ---- translation ---------------------------------------------------------------------------- */

/* Which match counts; what decides it first stays. */
enum preference { UNDECIDED, LONGEST, SHORTEST };

/* What a back reference at this place in the pattern would find in a group. */
enum capture {
    CAPTURE_SET,
    CAPTURE_OPTIONAL,   /* a match may have skipped the group */
    CAPTURE_REFERENCED, /* likewise, and a back reference has read it since */
    CAPTURE_STALE       /* the last repetition may have skipped it */
};

enum {
    DEPTH_MAX = 250,                /* of parentheses, as in PCRE2 */
    PATTERN_BYTES_MAX = 256 * 1024, /* translating and compiling cannot yield */
    LOOKBEHINDS_MAX = 250,          /* callouts have numbers up to 255 */
    /* a callout takes 6 of the 65,535 bytes of a compiled pattern */
    ATOMS_PER_CALLOUT = 16
};

/* The whole pattern, or a part in parentheses. */
struct level {
    enum preference preference;
    uint32_t group;    /* its number; 0: it captures nothing */
    bool looks_around; /* it is a lookahead or lookbehind constraint */
    bool varies;       /* it has a quantifier or an alternative */
    size_t start;      /* where in `out` its parenthesis is */
    uint32_t groups_before, groups_before_alternative;
    bool needs_text;      /* the alternative at hand cannot match the empty string */
    bool may_be_empty;    /* an earlier alternative can */
    bool has_choice;      /* it has alternatives */
    bool skips_groups;    /* a match of it need not set every group within it */
    uint32_t alternative; /* with captures_all: the number of the one at hand */
};

struct translation {
    struct slice rest;
    struct buf out;
    struct sql_regex_rules rules;
    uint32_t flags;                     /* PCRE2's options */
    struct level levels[DEPTH_MAX + 1]; /* those that are open, by depth */
    enum preference pending;            /* of the last atom, unless a quantifier follows */
    struct buf preferences;             /* of each capturing group: an enum preference in a byte */
    struct buf repeats_empty;           /* of each capturing group: a bool */
    struct buf captures;                /* of each capturing group: an enum capture in a byte */
    uint32_t lookarounds;               /* that are open */
    bool in_choice;                     /* the outermost group at hand has alternatives */
    size_t choices_end; /* where in `out` the last such group ends; 0: there is none */
    bool refers_back, refers_to_skipped;
    bool operand; /* something stands here that may be repeated */
    size_t atom;  /* where in `out` it begins, if it is one character or class; SIZE_MAX: a group */
    bool atom_needs_text; /* it cannot match the empty string */
    uint32_t complements; /* in the brackets at hand: a bit for each row of letter_classes */
    uint32_t depth, groups;
    uint32_t *numbers, *parents, written_groups; /* as in sql_regex_pattern */
    bool skips_groups, captures_all;
    uint32_t atoms_left; /* until the next callout */
    bool extracts_lookbehinds;
    struct sql_regex_lookbehind *lookbehinds;
    uint32_t lookbehind_count;
    struct arena *arena;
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

static void put_callout(struct translation *t, unsigned number) {
    buf_printf(&t->out, "(?C%u)", number);
    t->atoms_left = ATOMS_PER_CALLOUT;
}

/* Translates `len` bytes of the pattern into one literal character. */
static void put_character(struct translation *t, size_t len, unsigned code) {
    buf_printf(&t->out, "\\x{%x}", code);
    t->rest = slice_from(t->rest, len);
}

/* If the pattern goes on with `from`, translates that into `to`. */
static bool replace(struct translation *t, const char *from, const char *to) {
    if (!slice_has_prefix(t->rest, slice_of_string(from))) return false;
    buf_append_string(&t->out, to);
    t->rest = slice_from(t->rest, strlen(from));
    return true;
}

/* Returns what has been translated from `start` on, and removes it from the output. */
static const char *take_back(struct translation *t, size_t start) {
    const char *text = arena_string(t->arena, slice_from(buf_slice(&t->out), start));
    t->out.len = start;
    return text;
}

static unsigned number(const struct translation *t, size_t *i) {
    unsigned value = 0;
    for (; is_digit(at(t, *i)) && value < 1000; ++*i)
        value = value * 10 + at(t, *i) - '0';
    return value;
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

static enum status back_reference(struct translation *t, size_t len, unsigned group) {
    bool closed = group <= t->written_groups && t->lookarounds == 0;
    if (closed) group = t->numbers[group];
    for (uint32_t depth = 1; depth <= t->depth; depth++)
        closed &= t->levels[depth].group != group;
    if (!closed) return invalid(t, "invalid backreference number");
    t->refers_back = true;
    uint8_t *capture = &t->captures.data[group - 1];
    t->refers_to_skipped |= *capture == CAPTURE_STALE;
    if (*capture == CAPTURE_OPTIONAL) *capture = CAPTURE_REFERENCED;
    buf_printf(&t->out, "\\g{%u}", group);
    t->rest = slice_from(t->rest, len);
    return STATUS_OK;
}

/* One digit other than 0 is a back reference, and so is the number of an earlier group. Other
 * digits are a character in octal. */
static enum status numeric_escape(struct translation *t, bool in_brackets) {
    size_t len = 1;
    unsigned group = number(t, &len), code = 0;
    if (at(t, 1) != '0' && (len == 2 || group <= t->written_groups))
        return in_brackets ? invalid(t, "invalid escape \\ sequence")
                           : back_reference(t, len, group);
    for (len = 1; len <= 3 && at(t, len) >= '0' && at(t, len) <= '7' && code < 040; len++)
        code = code * 8 + at(t, len) - '0';
    if (len == 1) return invalid(t, "invalid escape \\ sequence");
    put_character(t, len, code);
    return STATUS_OK;
}

static bool unicode_class(struct translation *t, bool in_brackets) {
    for (size_t i = 0; i < ARRAY_LEN(unicode_classes); i++) {
        struct slice written = slice_of_string(unicode_classes[i].written);
        uint32_t flags = PCRE2_UCP | unicode_classes[i].flags;
        if ((t->flags & flags) != flags || !slice_has_prefix(t->rest, written)) continue;
        buf_printf(&t->out, in_brackets ? "%s" : "[%s]", unicode_classes[i].members);
        t->rest = slice_from(t->rest, written.len);
        return true;
    }
    return false;
}

static bool has_unicode_letters(const struct translation *t) {
    return t->rules.unicode && t->rules.answers < SQL_ANSWERS_0_11;
}

/* Brackets cannot hold a complement. It is noted in t->complements, and leaves \p{Cs} there, which
 * matches nothing. */
static bool letter_class(struct translation *t, bool in_brackets) {
    for (unsigned i = 0; has_unicode_letters(t) && i < ARRAY_LEN(letter_classes); i++) {
        struct slice written = slice_of_string(letter_classes[i].written);
        const char *members = letter_classes[i].members;
        bool complement = letter_classes[i].complement;
        if ((letter_classes[i].flags & ~t->flags) != 0 || !slice_has_prefix(t->rest, written))
            continue;
        if (in_brackets && complement) t->complements |= 1U << i;
        if (in_brackets)
            buf_append_string(&t->out, complement ? "\\p{Cs}" : members);
        else
            buf_printf(&t->out, "[%s%s]", complement ? "^" : "", members);
        t->rest = slice_from(t->rest, written.len);
        return true;
    }
    return false;
}

/* Adds the complements to the brackets that were just translated. */
static void add_complements(struct translation *t, bool negated) {
    const char *in_none = "";
    for (unsigned i = 0; i < ARRAY_LEN(letter_classes); i++)
        if (t->complements & 1U << i)
            in_none = arena_printf(t->arena, "%s(?=[%s])", in_none, letter_classes[i].members);
    const char *others = take_back(t, t->atom);
    if (negated)
        buf_printf(&t->out, "(?:%s%s)", in_none, others);
    else
        buf_printf(&t->out, "(?:%s%s|(?!%s)(?s:.))", in_none, others, in_none);
    t->complements = 0;
}

/* PCRE2's \b goes by its own \w. */
static bool word_boundary(struct translation *t) {
    static const char *const boundaries[][2] = {
        {"\\m", WORD_START},
        {"\\M", WORD_END},
        {"[[:<:]]", WORD_START},
        {"[[:>:]]", WORD_END},
        {"\\y", "(?:" WORD_START "|" WORD_END ")"},
        {"\\Y", "(?!" WORD_START "|" WORD_END ")"},
    };
    for (size_t i = 0; has_unicode_letters(t) && i < ARRAY_LEN(boundaries); i++)
        if (replace(t, boundaries[i][0], boundaries[i][1])) return true;
    return false;
}

/* In the locale C only ASCII letters have a case, but PCRE2 folds all. */
static void fold_only_ascii(struct translation *t) {
    if (t->rules.unicode || t->rules.answers == SQL_ANSWERS_0_11 ||
        (t->flags & PCRE2_CASELESS) == 0)
        return;
    const char *atom = take_back(t, t->atom);
    if (sql_text_is_ascii(slice_of_string(atom)) && !strstr(atom, "\\x{"))
        buf_append_string(&t->out, atom);
    else
        buf_printf(&t->out, "(?:(?=[[:ascii:]])%s|(?![[:ascii:]])(?-i:%s))", atom, atom);
}

static enum status escape(struct translation *t, bool in_brackets) {
    uint8_t c = at(t, 1);
    t->operand = true;
    if (letter_class(t, in_brackets)) return STATUS_OK;
    if (unicode_class(t, in_brackets)) return STATUS_OK;
    if (c == 'x') return code_point(t, 0);
    if (c == 'u' || c == 'U') return code_point(t, c == 'u' ? 4 : 8);
    if (is_digit(c)) return numeric_escape(t, in_brackets);
    if (c == 'c' && at(t, 2) != 0) {
        size_t len = 2 + sql_utf8_offset(slice_from(t->rest, 2), 1);
        put_character(t, len, at(t, len - 1) & 037U);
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
    if (letter_class(t, true) || unicode_class(t, true)) return STATUS_OK;
    size_t len = 2;
    while (is_letter(at(t, len)))
        len++;
    if (at(t, len) != ':' || at(t, len + 1) != ']') return invalid(t, "invalid character class");
    copy(t, len + 2);
    return STATUS_OK;
}

static enum status brackets(struct translation *t) {
    t->operand = false;
    if (replace(t, "[[:<:]]", "\\b(?=\\w)") || replace(t, "[[:>:]]", "\\b(?<=\\w)"))
        return STATUS_OK;
    t->operand = true;
    copy(t, 1);
    bool negated = at(t, 0) == '^';
    if (negated) {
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
            /* PCRE2 would read a range from the newline above, or [:a:] as a misplaced class. */
            if (strchr(first ? "[]-:.=" : "[]", c)) buf_append_byte(&t->out, '\\');
            copy(t, 1);
        }
    }
    copy(t, 1);
    if (t->complements != 0) add_complements(t, negated);
    return STATUS_OK;
}

/* Returns its number. */
static uint32_t add_capture(struct translation *t, uint32_t parent) {
    t->groups++;
    buf_append_byte(&t->preferences, UNDECIDED);
    buf_append_byte(&t->repeats_empty, false);
    buf_append_byte(&t->captures, CAPTURE_SET);
    ARENA_GROW(t->arena, t->parents, t->groups);
    t->parents[t->groups] = parent;
    return t->groups;
}

/* Applies to all groups but the first `groups_before`. */
static void make_optional(struct translation *t, uint32_t groups_before) {
    for (uint32_t i = groups_before; i < t->groups; i++)
        if (t->captures.data[i] == CAPTURE_SET) t->captures.data[i] = CAPTURE_OPTIONAL;
}

static void end_alternative(struct translation *t, struct level *level) {
    make_optional(t, level->groups_before_alternative);
    level->groups_before_alternative = t->groups;
}

static void open_alternative(struct translation *t) {
    struct level *level = &t->levels[t->depth];
    level->alternative = add_capture(t, level->group);
    buf_append_byte(&t->out, '(');
}

/* Within a constraint, parentheses do not capture. */
static void open_plain_group(struct translation *t, bool is_written) {
    struct level *level = &t->levels[t->depth];
    if (t->lookarounds == 0 && (is_written || t->captures_all))
        level->group = add_capture(t, t->levels[t->depth - 1].alternative);
    level->groups_before_alternative = t->groups;
    (void)replace(t, is_written ? "(" : "(?:", level->group > 0 ? "(" : "(?:");
    if (level->group > 0 && t->captures_all) open_alternative(t);
    if (level->group == 0 || !is_written) return;
    t->written_groups++;
    ARENA_GROW(t->arena, t->numbers, t->written_groups);
    t->numbers[t->written_groups] = level->group;
}

static enum status open_group(struct translation *t) {
    if (t->depth == DEPTH_MAX) return invalid(t, "parentheses are too deeply nested");
    struct level *level = &t->levels[++t->depth];
    *level = (struct level){.preference = UNDECIDED,
                            .start = t->out.len,
                            .groups_before = t->groups,
                            .groups_before_alternative = t->groups};
    t->operand = false;
    t->atoms_left = 0;
    if (at(t, 1) != '?' || at(t, 2) == ':') {
        open_plain_group(t, at(t, 1) != '?');
        return STATUS_OK;
    }
    bool behind = at(t, 2) == '<';
    uint8_t kind = at(t, behind ? 3 : 2);
    bool known = kind != 0 && strchr("=!", kind) != NULL;
    if (!known) return invalid(t, "quantifier operand invalid");
    level->looks_around = true;
    t->lookarounds++;
    copy(t, behind ? 4 : 3);
    return STATUS_OK;
}

/* Moves the group that begins at `start` into a pattern of its own, if it is a lookbehind. */
static enum status extract_lookbehind(struct translation *t, size_t start) {
    struct slice group = slice_from(buf_slice(&t->out), start);
    if (!t->extracts_lookbehinds || !slice_has_prefix(group, SLICE_LITERAL("(?<")))
        return STATUS_OK;
    if (t->lookbehind_count == LOOKBEHINDS_MAX) return invalid(t, SQL_REGEX_TOO_COMPLEX);
    struct slice inside = slice_from(group, strlen("(?<="));
    const char *text = arena_printf(t->arena, "(?:%.*s(?C%d)", (int)inside.len,
                                    (const char *)inside.data, CALLOUT_COMPLETE);
    ARENA_GROW(t->arena, t->lookbehinds, t->lookbehind_count);
    t->lookbehinds[t->lookbehind_count] =
        (struct sql_regex_lookbehind){slice_of_string(text), group.data[3] == '!'};
    t->out.len = start;
    put_callout(t, CALLOUT_LOOKBEHIND + t->lookbehind_count++);
    return STATUS_OK;
}

static enum status close_group(struct translation *t) {
    if (t->depth == 0) return invalid(t, "parentheses () not balanced");
    struct level *level = &t->levels[t->depth--];
    level->skips_groups |=
        level->has_choice && t->groups > level->groups_before + (level->group > 0);
    t->levels[t->depth].skips_groups |= level->skips_groups;
    if (level->has_choice) end_alternative(t, level);
    if (level->alternative > 0) buf_append_byte(&t->out, ')');
    if (level->group > 0) t->preferences.data[level->group - 1] = (uint8_t)level->preference;
    t->lookarounds -= level->looks_around;
    t->operand = !level->looks_around;
    t->pending = level->looks_around ? UNDECIDED : level->preference;
    t->atom = SIZE_MAX;
    t->atom_needs_text = t->operand && level->needs_text && !level->may_be_empty;
    t->levels[t->depth].varies |= level->varies;
    copy(t, 1);
    return level->varies ? extract_lookbehind(t, level->start) : STATUS_OK;
}

enum { REPEAT_MAX = 255 };

struct repetition {
    unsigned low, high;
    bool fixed; /* written as {m}, so nothing is preferred */
    size_t len; /* in the pattern */
};

/* {m}, {m,}, {m,n} */
static enum status read_bound(struct translation *t, struct repetition *out) {
    size_t i = 1;
    unsigned low = number(t, &i);
    unsigned high = low;
    bool fixed = at(t, i) != ',';
    if (!fixed) {
        i++;
        high = at(t, i) == '}' ? REPEAT_MAX : number(t, &i);
    }
    if (at(t, i) == 0) return invalid(t, "braces {} not balanced");
    if (at(t, i) != '}' || low > high || high > REPEAT_MAX)
        return invalid(t, "invalid repetition count(s)");
    *out = (struct repetition){low, high, fixed, i + 1};
    return STATUS_OK;
}

/* Of the group that has just been closed, and those within it. */
static void note_empty_iterations(struct translation *t) {
    for (uint32_t i = t->levels[t->depth + 1].groups_before; i < t->groups; i++)
        t->repeats_empty.data[i] = t->rules.answers < SQL_ANSWERS_0_11;
}

/* Of the group that has just been closed. */
static void note_skipped_groups(struct translation *t, struct repetition count) {
    const struct level *closed = &t->levels[t->depth + 1];
    if (count.high > 1) t->skips_groups |= closed->skips_groups;
    if (count.low == 0) t->levels[t->depth].skips_groups |= t->groups > closed->groups_before;
    for (uint32_t i = closed->groups_before; count.high > 1 && i < t->groups; i++) {
        t->refers_to_skipped |= t->captures.data[i] == CAPTURE_REFERENCED;
        if (t->captures.data[i] != CAPTURE_SET) t->captures.data[i] = CAPTURE_STALE;
    }
    if (count.low == 0) make_optional(t, closed->groups_before);
}

static enum status quantifier(struct translation *t) {
    struct repetition count = {
        .low = at(t, 0) == '+' ? 1 : 0, .high = at(t, 0) == '?' ? 1 : REPEAT_MAX, .len = 1};
    if (!t->operand) return invalid(t, "quantifier operand invalid");
    if (at(t, 0) == '{') TRY(read_bound(t, &count));
    size_t len = count.len;
    bool lazy = at(t, len) == '?';
    if (!count.fixed) t->pending = lazy ? SHORTEST : LONGEST;
    /* PostgreSQL reads x+ as x*x, whose last iteration is empty, too. */
    if (t->atom == SIZE_MAX && !t->atom_needs_text && count.low == 0 && count.high > 1 && !lazy)
        note_empty_iterations(t);
    if (t->atom == SIZE_MAX) note_skipped_groups(t, count);
    if (count.low == 0) t->atom_needs_text = false;
    /* The DFA matcher counts what a+ repeats, and takes a state a number; of aa* it has one. */
    if (at(t, 0) == '+' && t->atom != SIZE_MAX) {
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
    t->levels[t->depth].varies = true;
    t->atoms_left = 0;
    return STATUS_OK;
}

static void plain(struct translation *t, uint8_t c) {
    t->operand = strchr("|^$", c) == NULL;
    if (c == '|') {
        t->levels[t->depth].preference = LONGEST;
        t->levels[t->depth].varies = true;
        t->levels[t->depth].may_be_empty |= !t->levels[t->depth].needs_text;
        t->levels[t->depth].needs_text = false;
        t->levels[t->depth].has_choice = true;
        end_alternative(t, &t->levels[t->depth]);
        t->in_choice |= t->depth > 0;
        t->atoms_left = 0;
    }
    if (c == '{') buf_append_byte(&t->out, '\\'); /* newer versions of PCRE2 read {,3} as a bound */
    if (c == '|' && t->levels[t->depth].alternative > 0) {
        (void)replace(t, "|", ")|");
        open_alternative(t);
        return;
    }
    copy(t, sql_utf8_offset(t->rest, 1));
}

/* Skips a comment, or white space in the expanded syntax. False: there is none. */
static bool skip_ignored(struct translation *t) {
    bool expanded = (t->flags & PCRE2_EXTENDED) != 0;
    uint8_t last = at(t, 0);
    if (slice_has_prefix(t->rest, SLICE_LITERAL("(?#")))
        last = ')';
    else if (expanded && last == '#')
        last = '\n';
    else if (!expanded || !is_blank(last))
        return false;
    while (t->rest.len > 0 && !scan_take(&t->rest, last))
        t->rest = slice_from(t->rest, 1);
    return true;
}

/* The last atom is complete, with its quantifier. A callout follows wherever a match has a choice:
 * behind a quantifier, and at the beginning of a group or an alternative. */
static void end_atom(struct translation *t) {
    struct level *level = &t->levels[t->depth];
    if (level->preference == UNDECIDED) level->preference = t->pending;
    t->pending = UNDECIDED;
    level->needs_text |= t->atom_needs_text;
    t->atom_needs_text = false;
    bool ends_choice = t->depth == 0 && t->in_choice;
    if (t->atoms_left-- == 0 || ends_choice) put_callout(t, CALLOUT_STEP);
    t->atom = t->out.len;
    if (!ends_choice) return;
    t->in_choice = false;
    t->choices_end = t->out.len;
}

/* A character, a class, a constraint or a bar. */
static enum status simple_item(struct translation *t, uint8_t c) {
    if (word_boundary(t))
        t->operand = false;
    else if (c == '\\')
        TRY(escape(t, false));
    else if (c == '[')
        TRY(brackets(t));
    else
        plain(t, c);
    t->atom_needs_text = t->operand;
    if (t->operand) fold_only_ascii(t);
    return STATUS_OK;
}

static enum status translate(struct translation *t) {
    while (t->rest.len > 0) {
        if (skip_ignored(t)) continue;
        TRY(sql_budget_check(t->arena->budget, t->out.len, t->error));
        uint8_t c = at(t, 0);
        bool repeats = strchr("*+?", c) != NULL || (c == '{' && is_digit(at(t, 1)));
        if (!repeats) end_atom(t);
        if (repeats)
            TRY(quantifier(t));
        else if (c == '(')
            TRY(open_group(t));
        else if (c == ')')
            TRY(close_group(t));
        else
            TRY(simple_item(t, c));
    }
    end_atom(t);
    return t->depth == 0 ? STATUS_OK : invalid(t, "parentheses () not balanced");
}

static void translate_literal(struct translation *t) {
    while (t->rest.len > 0) {
        uint8_t c = at(t, 0);
        end_atom(t);
        if (c < 0x80 && !is_letter(c) && !is_digit(c)) buf_append_byte(&t->out, '\\');
        copy(t, sql_utf8_offset(t->rest, 1));
        fold_only_ascii(t);
    }
}

/* ---- the whole pattern ----------------------------------------------------------------------- */

static struct sql_regex_pattern result_of(const struct translation *t, struct arena *arena) {
    bool *shortest = ARENA_ARRAY(arena, bool, t->groups + 1);
    shortest[0] = t->levels[0].preference == SHORTEST;
    bool *repeats_empty = ARENA_ARRAY(arena, bool, t->groups + 1);
    for (size_t i = 0; i < t->groups; i++) {
        shortest[i + 1] = t->preferences.data[i] == SHORTEST;
        repeats_empty[i + 1] = t->repeats_empty.data[i] != 0;
    }
    return (struct sql_regex_pattern){
        .text = slice_of(arena_string(arena, buf_slice(&t->out)), t->out.len),
        .flags = t->flags & ~(uint32_t)(PCRE2_EXTENDED | PCRE2_LITERAL),
        .groups = t->groups,
        .written_groups = t->written_groups,
        .numbers = t->numbers,
        .skips_groups = t->skips_groups,
        .parents = t->captures_all ? t->parents : NULL,
        .shortest = shortest,
        .repeats_empty = repeats_empty,
        .choices_end = t->choices_end,
        .refers_back = t->refers_back,
        .refers_to_skipped = t->refers_to_skipped && t->rules.answers == SQL_ANSWERS_LATEST,
        .lookbehinds = t->lookbehinds,
        .lookbehind_count = t->lookbehind_count};
}

static enum status translate_whole(struct translation t, struct slice options,
                                   struct sql_regex_pattern *out) {
    enum status status = STATUS_OK;
    TRY(sql_regex_read_options(options, &t.rest, &t.flags, t.error));
    ARENA_GROW(t.arena, t.numbers, 0);
    ARENA_GROW(t.arena, t.parents, 0);
    /* In a group, all alternatives pass the callouts at both ends of the pattern. */
    put_callout(&t, CALLOUT_ATTEMPT);
    buf_append_string(&t.out, "(?:");
    if ((t.flags & PCRE2_LITERAL) != 0) {
        translate_literal(&t);
    } else {
        if (t.rules.unicode) t.flags |= PCRE2_UCP;
        /* ENDONLY would hold for lines, too, in the DFA matcher. */
        t.flags |= (t.flags & PCRE2_MULTILINE) != 0 ? PCRE2_ALT_CIRCUMFLEX : PCRE2_DOLLAR_ENDONLY;
        status = translate(&t);
    }
    buf_append_byte(&t.out, ')');
    put_callout(&t, CALLOUT_COMPLETE);
    if (status == STATUS_OK) *out = result_of(&t, t.arena);
    buf_deinit(&t.out);
    buf_deinit(&t.preferences);
    buf_deinit(&t.repeats_empty);
    buf_deinit(&t.captures);
    return status;
}

enum status sql_regex_translate(struct arena *arena, struct slice pattern, struct slice options,
                                struct sql_regex_rules rules, struct sql_regex_pattern *out,
                                struct sql_error *error) {
    struct translation t = {
        .rest = pattern, .rules = rules, .flags = PCRE2_DOTALL, .arena = arena, .error = error};
    if (pattern.len > PATTERN_BYTES_MAX) return invalid(&t, SQL_REGEX_TOO_COMPLEX);
    t.extracts_lookbehinds = true;
    TRY(translate_whole(t, options, out));
    t.captures_all = out->skips_groups && rules.answers == SQL_ANSWERS_LATEST;
    if (t.captures_all) TRY(translate_whole(t, options, out));
    if (out->lookbehind_count == 0) return STATUS_OK;
    struct sql_regex_pattern *in_one_piece = ARENA_NEW(arena, struct sql_regex_pattern);
    out->in_one_piece = in_one_piece;
    t.extracts_lookbehinds = false;
    return translate_whole(t, options, in_one_piece);
}
