/* sql_functions_regex.c - what is done with regular expressions; SIMILAR TO becomes one of them.
 *
 * A pattern is compiled once for all rows of a batch, as long as it stays the same. */
#include "sql_array.h"
#include "sql_regex.h"
#include "sql_registry.h"

/* One pattern on its way through a text. */
struct search {
    struct sql_eval_context *context;
    struct sql_regex *regex;
    struct slice text;
    size_t from; /* SIZE_MAX: it is through */
    const struct sql_span *match;
    struct sql_error *error;
};

/* What a call keeps for the next row. */
struct kept {
    struct slice pattern, options;
    struct sql_regex *regex;
};

static enum status begin(struct sql_eval_context *context, struct slice text, struct slice pattern,
                         struct slice options, struct search *out, struct sql_error *error) {
    struct kept *kept = context->kept;
    *out = (struct search){.context = context, .text = text, .error = error};
    if (kept == NULL || !slice_equal(kept->pattern, pattern) ||
        !slice_equal(kept->options, options)) {
        kept = context->kept = ARENA_NEW(context->arena, struct kept);
        struct sql_regex_rules rules = {context->locale.unicode, context->answers};
        TRY(sql_regex_compile_with(context->arena, pattern, options, rules, &kept->regex, error));
        kept->pattern = pattern;
        kept->options = options;
    }
    out->regex = kept->regex;
    return STATUS_OK;
}

/* To the next match; NULL if there is none. Behind an empty one it goes on a character further. */
static enum status next(struct search *search) {
    search->match = NULL;
    if (search->from > search->text.len) return STATUS_OK;
    TRY(sql_regex_find(search->regex, search->text, search->from, &search->match, search->error));
    if (search->match == NULL) return STATUS_OK;
    size_t end = search->match->end;
    search->from = end;
    if (search->match->start < end) return STATUS_OK;
    search->from += end < search->text.len ? sql_utf8_offset(slice_from(search->text, end), 1) : 1;
    return STATUS_OK;
}

static struct slice text_of(const struct search *search, struct sql_span span) {
    return slice_of(search->text.data + span.start, span.end - span.start);
}

static bool is_global(struct slice options) {
    return options.len > 0 && memchr(options.data, 'g', options.len) != NULL;
}

/* function NULL: it takes the option. */
static enum status refuse_global(struct slice options, const char *function,
                                 struct sql_error *error) {
    if (function == NULL || !is_global(options)) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                         "%s() does not support the \"global\" option", function);
}

/* ---- is there a match? ----------------------------------------------------------------------- */

#define MATCHES(name, options, wanted)                                                             \
    SCALAR(name) {                                                                                 \
        struct search search;                                                                      \
        TRY(begin(context, args[0].text, args[1].text, options, &search, error));                  \
        TRY(sql_regex_test(search.regex, search.text, &out->boolean, error));                      \
        out->boolean = out->boolean == (wanted);                                                   \
        return STATUS_OK;                                                                          \
    }

MATCHES(matches, SLICE_EMPTY, true)
MATCHES(matches_not, SLICE_EMPTY, false)
MATCHES(matches_any_case, SLICE_LITERAL("i"), true)
MATCHES(matches_not_any_case, SLICE_LITERAL("i"), false)

SCALAR(regexp_like) {
    struct slice options = arg_count > 2 ? args[2].text : SLICE_EMPTY;
    struct search search;
    TRY(refuse_global(options, "regexp_like", error));
    TRY(begin(context, args[0].text, args[1].text, options, &search, error));
    return sql_regex_test(search.regex, search.text, &out->boolean, error);
}

/* ---- parts of a text ------------------------------------------------------------------------- */

/* The groups of a match, or the whole if the pattern has none. */
static enum status groups(const struct search *search, struct sql_datum *out) {
    struct arena *arena = search->context->arena;
    uint32_t count = sql_regex_groups(search->regex);
    const struct sql_span *spans = count > 0 ? search->match + 1 : search->match;
    for (uint32_t group = 1; group <= count; group++)
        TRY(sql_regex_check_group(search->regex, group, search->error));
    if (count == 0) count = 1;
    struct sql_datum *parts = ARENA_ARRAY(arena, struct sql_datum, count);
    for (uint32_t i = 0; i < count; i++) {
        bool absent = spans[i].start == SIZE_MAX;
        parts[i] =
            absent ? sql_datum_null(SQL_TEXT) : sql_datum_text(SQL_TEXT, text_of(search, spans[i]));
    }
    struct sql_array array = sql_array_of(SQL_TEXT, parts, count);
    return sql_array_close(arena, &array, out, search->error);
}

SCALAR(regexp_match) {
    struct slice options = arg_count > 2 ? args[2].text : SLICE_EMPTY;
    struct search search;
    enum status status = refuse_global(options, "regexp_match", error);
    if (status != STATUS_OK) sql_error_hint(error, "Use the regexp_matches function instead.");
    if (status == STATUS_OK)
        status = begin(context, args[0].text, args[1].text, options, &search, error);
    TRY(status);
    TRY(next(&search));
    out->is_null = search.match == NULL;
    return out->is_null ? STATUS_OK : groups(&search, out);
}

/* substring(text FROM pattern): the first group, or all. */
SCALAR(substring_match) {
    struct search search;
    TRY(begin(context, args[0].text, args[1].text, SLICE_EMPTY, &search, error));
    TRY(next(&search));
    const struct sql_span *part = search.match;
    if (part != NULL && sql_regex_groups(search.regex) > 0) {
        TRY(sql_regex_check_group(search.regex, 1, error));
        part++;
    }
    out->is_null = part == NULL || part->start == SIZE_MAX;
    if (!out->is_null) out->text = text_of(&search, *part);
    return STATUS_OK;
}

/* substring(text SIMILAR pattern ESCAPE character) */
SCALAR(substring_similar) {
    struct sql_datum both[2] = {args[0], args[1]};
    TRY(sql_similar_to_regex(context, args[1].text, args[2].text, true, &both[1], error));
    return substring_match(context, both, 2, out, error);
}

SCALAR(regexp_split_to_array) {
    struct slice options = arg_count > 2 ? args[2].text : SLICE_EMPTY;
    struct sql_datum *parts = NULL;
    uint32_t count = 0;
    size_t done = 0, last_end = 0;
    struct search search;
    TRY(refuse_global(options, "regexp_split_to_array", error));
    TRY(begin(context, args[0].text, args[1].text, options, &search, error));
    for (;;) {
        TRY(next(&search));
        struct sql_span match = {search.text.len, search.text.len};
        if (search.match != NULL) match = *search.match;
        /* An empty match at an end, or just behind another one, splits nothing. */
        bool splits = match.start < search.text.len && match.end > last_end;
        last_end = match.end;
        if (search.match != NULL && !splits) continue;
        ARENA_GROW(context->arena, parts, count);
        TRY(sql_arena_check(context->arena, error));
        struct sql_span part = {done, match.start};
        parts[count++] = sql_datum_text(SQL_TEXT, text_of(&search, part));
        done = match.end;
        if (search.match == NULL) break;
    }
    struct sql_array array = sql_array_of(SQL_TEXT, parts, count);
    return sql_array_close(context->arena, &array, out, error);
}

/* ---- rows ------------------------------------------------------------------------------------ */

/* One search goes on from row to row. */
static enum status search_rows(struct sql_eval_context *context, struct sql_rows *rows,
                               struct search **out, struct sql_error *error) {
    struct slice options = rows->arg_count > 2 ? rows->args[2].text : SLICE_EMPTY;
    *out = rows->state;
    if (*out == NULL) {
        struct sql_eval_context lasting = *context;
        lasting.arena = rows->arena;
        lasting.kept = NULL;
        *out = rows->state = ARENA_NEW(rows->arena, struct search);
        TRY(begin(&lasting, rows->args[0].text, rows->args[1].text, options, *out, error));
    }
    (*out)->context = context;
    (*out)->error = error;
    return STATUS_OK;
}

static enum status regexp_matches(struct sql_eval_context *context, struct sql_rows *rows,
                                  struct sql_datum *out, bool *more, struct sql_error *error) {
    struct search *search;
    bool once = rows->arg_count < 3 || !is_global(rows->args[2].text);
    TRY(search_rows(context, rows, &search, error));
    *more = false;
    if (rows->given > 0 && once) return STATUS_OK;
    TRY(next(search));
    *more = search->match != NULL;
    return *more ? groups(search, out) : STATUS_OK;
}

static enum status regexp_split_to_table(struct sql_eval_context *context, struct sql_rows *rows,
                                         struct sql_datum *out, bool *more,
                                         struct sql_error *error) {
    return sql_rows_of_array(context, rows, regexp_split_to_array, out, more, error);
}

/* ---- the n-th match -------------------------------------------------------------------------- */

/* An integer argument that may be left out. */
static enum status number_arg(const struct sql_datum *args, uint32_t arg_count, uint32_t i,
                              const char *name, int64_t least, int64_t otherwise, int64_t *out,
                              struct sql_error *error) {
    *out = i < arg_count ? args[i].integer : otherwise;
    if (*out >= least) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                         "invalid value for parameter \"%s\": %lld", name, (long long)*out);
}

/* Of functions with the arguments text, pattern, start, n, ...: begins at `start`. */
static enum status begin_at(struct sql_eval_context *context, const struct sql_datum *args,
                            uint32_t arg_count, uint32_t start_arg, struct slice options,
                            const char *function, struct search *out, struct sql_error *error) {
    int64_t start;
    TRY(number_arg(args, arg_count, start_arg, "start", 1, 1, &start, error));
    TRY(refuse_global(options, function, error));
    TRY(begin(context, args[0].text, args[1].text, options, out, error));
    size_t skipped = (size_t)start - 1;
    out->from = sql_utf8_offset(out->text, skipped);
    if (out->from == out->text.len && sql_utf8_length(out->text) < skipped) out->from = SIZE_MAX;
    return STATUS_OK;
}

static enum status find_nth(struct search *search, int64_t n) {
    do
        TRY(next(search));
    while (search->match != NULL && --n > 0);
    return STATUS_OK;
}

SCALAR(regexp_count) {
    struct slice options = arg_count > 3 ? args[3].text : SLICE_EMPTY;
    struct search search;
    TRY(begin_at(context, args, arg_count, 2, options, "regexp_count", &search, error));
    out->integer = -1;
    do {
        out->integer++;
        TRY(next(&search));
    } while (search.match != NULL);
    return STATUS_OK;
}

/* The n-th match or one of its groups; NULL if there is none. */
static enum status nth_part(struct search *search, int64_t n, int64_t group,
                            const struct sql_span **out) {
    *out = NULL;
    TRY(find_nth(search, n));
    if (group == 1 && sql_regex_groups(search->regex) == 0) group = 0;
    if (search->match == NULL || group > sql_regex_groups(search->regex)) return STATUS_OK;
    if (search->match[group].start != SIZE_MAX) *out = &search->match[group];
    return sql_regex_check_group(search->regex, (uint32_t)group, search->error);
}

SCALAR(regexp_instr) {
    struct slice options = arg_count > 5 ? args[5].text : SLICE_EMPTY;
    struct search search;
    const struct sql_span *part;
    int64_t n, at_end, group;
    TRY(number_arg(args, arg_count, 3, "n", 1, 1, &n, error));
    TRY(number_arg(args, arg_count, 4, "endoption", 0, 0, &at_end, error));
    TRY(number_arg(args, arg_count, 6, "subexpr", 0, 0, &group, error));
    if (at_end > 1)
        return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                             "invalid value for parameter \"endoption\": %lld", (long long)at_end);
    TRY(begin_at(context, args, arg_count, 2, options, "regexp_instr", &search, error));
    TRY(nth_part(&search, n, group, &part));
    struct slice before = slice_of(search.text.data, part == NULL  ? 0
                                                     : at_end == 1 ? part->end
                                                                   : part->start);
    out->integer = part == NULL ? 0 : (int64_t)sql_utf8_length(before) + 1;
    return STATUS_OK;
}

SCALAR(regexp_substr) {
    struct slice options = arg_count > 4 ? args[4].text : SLICE_EMPTY;
    struct search search;
    const struct sql_span *part;
    int64_t n, group;
    TRY(number_arg(args, arg_count, 3, "n", 1, 1, &n, error));
    TRY(number_arg(args, arg_count, 5, "subexpr", 0, 0, &group, error));
    TRY(begin_at(context, args, arg_count, 2, options, "regexp_substr", &search, error));
    TRY(nth_part(&search, n, group, &part));
    out->is_null = part == NULL;
    if (part != NULL) out->text = text_of(&search, *part);
    return STATUS_OK;
}

/* ---- replacing ------------------------------------------------------------------------------- */

/* \1 .. \9 are groups, \& the whole, \\ a backslash. */
static enum status put_replacement(const struct search *search, struct slice with,
                                   struct buf *out) {
    for (size_t i = 0; i < with.len; i++) {
        uint8_t c = with.data[i];
        uint8_t what = c == '\\' && i + 1 < with.len ? with.data[i + 1] : 0;
        uint32_t group = what == '&' ? 0 : (uint32_t)what - '0';
        if (what == '&' || (what >= '1' && what <= '9')) {
            bool there =
                group <= sql_regex_groups(search->regex) && search->match[group].start != SIZE_MAX;
            if (there) TRY(sql_regex_check_group(search->regex, group, search->error));
            if (there) buf_append_slice(out, text_of(search, search->match[group]));
            TRY(sql_text_may_grow(search->context->arena, out, search->error));
            i++;
            continue;
        }
        i += what == '\\';
        buf_append_byte(out, c);
    }
    return STATUS_OK;
}

/* All matches if n is 0, else the n-th. */
static enum status replace(struct search *search, struct slice with, int64_t n, struct buf *out) {
    size_t done = 0;
    for (int64_t i = 1;; i++) {
        TRY(next(search));
        if (search->match == NULL) break;
        if (n > 0 && i < n) continue;
        buf_append(out, search->text.data + done, search->match->start - done);
        TRY(put_replacement(search, with, out));
        done = search->match->end;
        TRY(sql_text_may_grow(search->context->arena, out, search->error));
        if (i == n) break;
    }
    buf_append_slice(out, slice_from(search->text, done));
    return STATUS_OK;
}

/* (text, pattern, replacement [, options]) and (text, pattern, replacement, start, n, options) */
SCALAR(regexp_replace) {
    bool long_form = arg_count > 3 && args[3].type == SQL_INT4;
    uint32_t last = long_form ? 5 : 3;
    struct slice options = arg_count > last ? args[last].text : SLICE_EMPTY;
    struct search search;
    struct buf text = BUF_INIT;
    int64_t n;
    uint32_t numbers = long_form ? arg_count : 0;
    TRY(number_arg(args, numbers, 4, "n", 0, is_global(options) ? 0 : 1, &n, error));
    TRY(begin_at(context, args, numbers, 3, options, NULL, &search, error));
    enum status status = replace(&search, args[2].text, n, &text);
    return sql_text_take(context, &text, status, out, error);
}

/* ---- the table ------------------------------------------------------------------------------ */

#define T SQL_TEXT
#define I SQL_INT4
#define TA SQL_ARRAY(SQL_TEXT)

#define ROWS(spelled, to, function)                                                                \
    {.name = (spelled), .result = (to), .arg_count = 2, .args = {T, T}, .rows = (function)}, {     \
        .name = (spelled), .result = (to), .arg_count = 3, .args = {T, T, T}, .rows = (function)   \
    }

static const struct sql_function functions[] = {
    ROWS("regexp_matches", TA, regexp_matches),
    ROWS("regexp_split_to_table", T, regexp_split_to_table),
    SCALAR_ROW("~", SQL_BOOL, matches, T, T),
    SCALAR_ROW("~", SQL_BOOL, matches, SQL_BPCHAR, T),
    SCALAR_ROW("!~", SQL_BOOL, matches_not, T, T),
    SCALAR_ROW("!~", SQL_BOOL, matches_not, SQL_BPCHAR, T),
    SCALAR_ROW("~*", SQL_BOOL, matches_any_case, T, T),
    SCALAR_ROW("~*", SQL_BOOL, matches_any_case, SQL_BPCHAR, T),
    SCALAR_ROW("!~*", SQL_BOOL, matches_not_any_case, T, T),
    SCALAR_ROW("!~*", SQL_BOOL, matches_not_any_case, SQL_BPCHAR, T),
    SCALAR_ROW("regexp_like", SQL_BOOL, regexp_like, T, T),
    SCALAR_ROW("regexp_like", SQL_BOOL, regexp_like, T, T, T),
    SCALAR_ROW("regexp_match", TA, regexp_match, T, T),
    SCALAR_ROW("regexp_match", TA, regexp_match, T, T, T),
    SCALAR_ROW("regexp_split_to_array", TA, regexp_split_to_array, T, T),
    SCALAR_ROW("regexp_split_to_array", TA, regexp_split_to_array, T, T, T),
    SCALAR_ROW("substring", T, substring_match, T, T),
    SCALAR_ROW("substring", T, substring_similar, T, T, T),
    SCALAR_ROW("regexp_count", I, regexp_count, T, T),
    SCALAR_ROW("regexp_count", I, regexp_count, T, T, I),
    SCALAR_ROW("regexp_count", I, regexp_count, T, T, I, T),
    SCALAR_ROW("regexp_instr", I, regexp_instr, T, T),
    SCALAR_ROW("regexp_instr", I, regexp_instr, T, T, I),
    SCALAR_ROW("regexp_instr", I, regexp_instr, T, T, I, I),
    SCALAR_ROW("regexp_instr", I, regexp_instr, T, T, I, I, I),
    SCALAR_ROW("regexp_instr", I, regexp_instr, T, T, I, I, I, T),
    SCALAR_ROW("regexp_instr", I, regexp_instr, T, T, I, I, I, T, I),
    SCALAR_ROW("regexp_substr", T, regexp_substr, T, T),
    SCALAR_ROW("regexp_substr", T, regexp_substr, T, T, I),
    SCALAR_ROW("regexp_substr", T, regexp_substr, T, T, I, I),
    SCALAR_ROW("regexp_substr", T, regexp_substr, T, T, I, I, T),
    SCALAR_ROW("regexp_substr", T, regexp_substr, T, T, I, I, T, I),
    SCALAR_ROW("regexp_replace", T, regexp_replace, T, T, T),
    SCALAR_ROW("regexp_replace", T, regexp_replace, T, T, T, T),
    SCALAR_ROW("regexp_replace", T, regexp_replace, T, T, T, I),
    SCALAR_ROW("regexp_replace", T, regexp_replace, T, T, T, I, I),
    SCALAR_ROW("regexp_replace", T, regexp_replace, T, T, T, I, I, T),
};

const struct sql_function_table sql_functions_regex = {functions, ARRAY_LEN(functions)};
