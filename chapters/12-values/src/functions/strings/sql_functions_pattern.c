/* sql_functions_pattern.c - LIKE, ILIKE, and the patterns of SIMILAR TO.
 *
 * `%` matches any number of characters, `_` one, a backslash takes the next character as it is.
 * The matcher remembers the last `%` only and goes back there on a mismatch, which suffices because
 * what comes before has matched already: no exponential patterns. Behind a `%` it leaps to the next
 * place where the text has what the pattern says up to its next wildcard: the usual `%word%` is one
 * search. */
#include "scan.h"
#include "sql_registry.h"

struct matcher {
    struct sql_eval_context *context;
    struct slice text, pattern;
    size_t t, p;         /* where we are */
    size_t back_t;       /* how much of the text the last % has swallowed */
    size_t back_p;       /* behind that %; 0: there was none */
    struct slice behind; /* the plain text that follows it in the pattern; may be empty */
};

enum step { STEP_ON, STEP_MISMATCH, STEP_MATCHED, STEP_BAD_ESCAPE };

static bool pattern_left(const struct matcher *m) { return m->p < m->pattern.len; }

static size_t character_end(struct slice text, size_t at) {
    do
        at++;
    while (at < text.len && (text.data[at] & 0xC0) == 0x80);
    return at;
}

/* Matches one element of the pattern against the text; both have something left. */
static enum step match_one(struct matcher *m) {
    uint8_t c = m->pattern.data[m->p];
    if (c == '_') {
        m->p++;
        m->t = character_end(m->text, m->t);
        return STEP_ON;
    }
    if (c == '\\') {
        if (m->p + 1 == m->pattern.len) return STEP_BAD_ESCAPE;
        c = m->pattern.data[++m->p];
    }
    if (c != m->text.data[m->t]) return STEP_MISMATCH;
    m->p++;
    m->t++;
    return STEP_ON;
}

/* Begins to match what is behind the last %, from `t` on. What ends the pattern can only be at the
 * text's end. */
static enum step leap(struct matcher *m, size_t t) {
    bool last = m->back_p + m->behind.len == m->pattern.len;
    if (last && m->text.len - t > m->behind.len) t = m->text.len - m->behind.len;
    m->back_t = sql_text_find(m->context, m->text, m->behind, t);
    if (m->back_t == SIZE_MAX) return STEP_MISMATCH;
    m->t = m->back_t + m->behind.len;
    m->p = m->back_p + m->behind.len;
    return STEP_ON;
}

/* At a %. With the wildcards that follow it stands for so many characters, and any number more. */
static enum step match_rest(struct matcher *m) {
    for (; pattern_left(m); m->p++) {
        uint8_t c = m->pattern.data[m->p];
        if (c != '%' && c != '_') break;
        if (c == '_' && m->t == m->text.len) return STEP_MISMATCH;
        if (c == '_') m->t = character_end(m->text, m->t);
    }
    if (!pattern_left(m)) return STEP_MATCHED;
    m->back_p = m->p;
    size_t end = m->p;
    while (end < m->pattern.len && strchr("%_\\", m->pattern.data[end]) == NULL)
        end++;
    m->behind = slice_of(m->pattern.data + m->p, end - m->p);
    bool bad_escape = m->pattern.data[m->p] == '\\' && m->p + 1 == m->pattern.len;
    return bad_escape ? STEP_BAD_ESCAPE : leap(m, m->t);
}

static enum step match_all(struct matcher *m) {
    struct pace *pace = arena_pace(m->context->arena);
    while (m->t < m->text.len && pace_step(pace, 1)) {
        enum step step = STEP_MISMATCH;
        bool any = pattern_left(m) && m->pattern.data[m->p] == '%';
        if (any) {
            step = match_rest(m);
            if (step != STEP_ON) return step;
            continue;
        }
        if (pattern_left(m)) step = match_one(m);
        if (step == STEP_MISMATCH && m->back_p > 0) {
            step = leap(m, character_end(m->text, m->back_t));
        }
        if (step != STEP_ON) return step;
    }
    while (pattern_left(m) && m->pattern.data[m->p] == '%')
        m->p++;
    return pattern_left(m) ? STEP_MISMATCH : STEP_MATCHED;
}

static enum status match(struct sql_eval_context *context, struct slice text, struct slice pattern,
                         bool *out, struct sql_error *error) {
    struct matcher matcher = {.context = context, .text = text, .pattern = pattern};
    enum step step = match_all(&matcher);
    *out = step == STEP_MATCHED;
    if (step != STEP_BAD_ESCAPE) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_INVALID_ESCAPE_SEQUENCE,
                         "LIKE pattern must not end with escape character");
}

/* ILIKE is LIKE in lower case. */
static enum status match_any_case(struct sql_eval_context *context, struct slice text,
                                  struct slice pattern, bool *out, struct sql_error *error) {
    struct sql_datum lower_text, lower_pattern;
    TRY(sql_text_lower(context, text, &lower_text, error));
    TRY(sql_text_lower(context, pattern, &lower_pattern, error));
    return match(context, lower_text.text, lower_pattern.text, out, error);
}

#define PATTERN(name, match, negate)                                                               \
    SCALAR(name) {                                                                                 \
        TRY(match(context, args[0].text, args[1].text, &out->boolean, error));                     \
        out->boolean = out->boolean != (negate);                                                   \
        return STATUS_OK;                                                                          \
    }

PATTERN(like, match, false)
PATTERN(not_like, match, true)
PATTERN(ilike, match_any_case, false)
PATTERN(not_ilike, match_any_case, true)

static enum status check_escape(struct slice escape, struct sql_error *error) {
    if (sql_utf8_length(escape) <= 1) return STATUS_OK;
    (void)sql_error_set(error, SQLSTATE_INVALID_ESCAPE_SEQUENCE, "invalid escape string");
    sql_error_hint(error, "Escape string must be empty or one character.");
    return STATUS_INVALID;
}

/* LIKE ... ESCAPE: rewrites the pattern to use the backslash. */
SCALAR(like_escape) {
    struct slice pattern = args[0].text;
    struct slice escape = args[1].text;
    TRY(check_escape(escape, error));
    uint8_t *room;
    TRY(sql_text_room(context, (uint64_t)pattern.len * 2, &room, error));
    uint8_t *end = room;
    bool escaped = false;
    while (pattern.len > 0) {
        struct slice character = slice_of(pattern.data, sql_utf8_offset(pattern, 1));
        pattern = slice_from(pattern, character.len);
        if (!escaped && escape.len > 0 && slice_equal(character, escape)) {
            *end++ = '\\';
            escaped = true;
            continue;
        }
        if (!escaped && character.data[0] == '\\') *end++ = '\\';
        memcpy(end, character.data, character.len);
        end += character.len;
        escaped = false;
    }
    out->text = slice_of(room, (size_t)(end - room));
    return STATUS_OK;
}

/* ---- SIMILAR TO ----------------------------------------------------------------------------- */

/* SQL's regular expressions on their way to others (sql_regex.h). */
struct similar {
    struct slice rest, escape;
    struct buf out;
    bool in_brackets;
    bool lazy;           /* quantifiers before the first separator match as little as they can */
    bool quantified;     /* the last character was a quantifier */
    uint32_t separators; /* escaped double quotes: what SUBSTRING wants stands between them */
};

/* Between the separators the middle part is a group; what is before it is as short as can be. */
static enum status put_separator(struct similar *s, struct sql_error *error) {
    static const char *const texts[] = {"){1,1}?(", "){1,1}(?:"};
    if (s->separators == ARRAY_LEN(texts))
        return sql_error_set(error, "2200C",
                             "SQL regular expression may not contain more than two "
                             "escape-double-quote separators");
    buf_append_string(&s->out, texts[s->separators++]);
    return STATUS_OK;
}

static enum status put_similar(struct similar *s, struct sql_error *error) {
    struct slice character = slice_of(s->rest.data, sql_utf8_offset(s->rest, 1));
    uint8_t c = character.data[0];
    s->rest = slice_from(s->rest, character.len);
    s->quantified = !(s->quantified && c == '?') && !s->in_brackets && strchr("%*+?", c) != NULL &&
                    !slice_equal(character, s->escape);
    if (slice_equal(character, s->escape) && s->rest.len > 0) {
        if (s->rest.data[0] == '"' && !s->in_brackets) {
            s->rest = slice_from(s->rest, 1);
            return put_separator(s, error);
        }
        buf_append_byte(&s->out, '\\');
        character = slice_of(s->rest.data, sql_utf8_offset(s->rest, 1));
        s->rest = slice_from(s->rest, character.len);
    } else if (!slice_equal(character, s->escape)) {
        s->in_brackets = s->in_brackets ? c != ']' : c == '[';
        const char *other = s->in_brackets ? NULL : c == '%' ? ".*" : c == '_' ? "." : NULL;
        if (c == '(' && !s->in_brackets) other = "(?:";
        if (other != NULL) character = slice_of_string(other);
        if (c == '\\' || (!s->in_brackets && strchr(".^$", c) != NULL))
            buf_append_byte(&s->out, '\\');
    } else {
        return STATUS_OK; /* an escape at the end says nothing */
    }
    buf_append_slice(&s->out, character);
    if (s->lazy && s->quantified && s->separators == 0 && scan_peek(s->rest) != '?')
        buf_append_byte(&s->out, '?');
    return STATUS_OK;
}

enum status sql_similar_to_regex(struct sql_eval_context *context, struct slice pattern,
                                 struct slice escape, bool lazy, struct sql_datum *out,
                                 struct sql_error *error) {
    struct similar s = {.rest = pattern, .escape = escape, .lazy = lazy};
    enum status status = STATUS_OK;
    TRY(check_escape(s.escape, error));
    buf_append_string(&s.out, "^(?:");
    while (s.rest.len > 0 && status == STATUS_OK) {
        status = put_similar(&s, error);
        if (status == STATUS_OK) status = sql_text_may_grow(context->arena, &s.out, error);
    }
    buf_append_string(&s.out, ")$");
    return sql_text_take(context, &s.out, status, out, error);
}

SCALAR(similar_to_escape) {
    struct slice escape = arg_count > 1 ? args[1].text : SLICE_LITERAL("\\");
    return sql_similar_to_regex(context, args[0].text, escape, false, out, error);
}

/* char(n) is matched with its blanks. */
#define PADDED(spelled, function) SCALAR_ROW(spelled, SQL_BOOL, function, SQL_BPCHAR, SQL_TEXT)
#define ROW(spelled, to, function)                                                                 \
    {                                                                                              \
        .name = (spelled), .result = (to), .arg_count = 2, .args = {SQL_TEXT, SQL_TEXT},           \
        .scalar = (function)                                                                       \
    }

static const struct sql_function functions[] = {
    ROW("~~", SQL_BOOL, like),
    ROW("!~~", SQL_BOOL, not_like),
    ROW("~~*", SQL_BOOL, ilike),
    ROW("!~~*", SQL_BOOL, not_ilike),
    PADDED("~~", like),
    PADDED("!~~", not_like),
    PADDED("~~*", ilike),
    PADDED("!~~*", not_ilike),
    ROW("like", SQL_BOOL, like),
    ROW("notlike", SQL_BOOL, not_like),
    ROW("like_escape", SQL_TEXT, like_escape),
    ROW("similar_to_escape", SQL_TEXT, similar_to_escape),
    SCALAR_ROW("similar_to_escape", SQL_TEXT, similar_to_escape, SQL_TEXT),
};

const struct sql_function_table sql_functions_pattern = {functions, ARRAY_LEN(functions)};
