/* search_functions.c - the SQL functions and operators of text search and of pg_trgm. */
#include "headline.h"
#include "matcher.h"
#include "rank.h"
#include "sql_array.h"
#include "sql_datetime.h"
#include "sql_object.h"
#include "sql_registry.h"
#include "trigram.h"

/* Temporary memory of one call. In context->arena it would pile up for a whole batch of rows. */
static struct arena new_scratch(const struct sql_eval_context *context) {
    struct arena scratch;
    arena_init_from(&scratch, context->arena->budget);
    return scratch;
}

static enum status free_scratch(struct arena *scratch, enum status status,
                                struct sql_error *error) {
    if (status == STATUS_OK) status = sql_arena_check(scratch, error);
    arena_deinit(scratch);
    return status;
}

/* ---- from texts ------------------------------------------------------------------------------ */

static enum status default_configuration(struct sql_eval_context *context, struct sql_datum *out,
                                         struct sql_error *error) {
    struct sql_datum name = sql_datum_text(SQL_TEXT, SLICE_LITERAL("default_text_search_config"));
    struct sql_datum value = {.type = SQL_TEXT};
    if (!context->objects)
        return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "an immutable expression must name its text search configuration");
    TRY(sql_object_ask(context->objects, SQL_ASK_SETTING, &name, 1, context->arena, &value, error));
    return sql_datum_parse(context->arena, NULL, SQL_TYPED(SQL_REGCONFIG), value.text, out, error);
}

SCALAR(current_configuration) { return default_configuration(context, out, error); }

/* By `first` if that is a configuration, else by the session's. Close it even if this fails. */
static enum status open_analyzer(struct sql_eval_context *context, const struct sql_datum *first,
                                 struct arena *arena, struct analyzer *analyzer,
                                 struct sql_error *error) {
    struct sql_datum configuration = *first;
    *analyzer = (struct analyzer){0};
    if (first->type != SQL_REGCONFIG) TRY(default_configuration(context, &configuration, error));
    analyzer_open(analyzer, arena, configuration.text);
    return STATUS_OK;
}

SCALAR(to_vector) {
    const struct sql_datum *document = &args[arg_count - 1];
    bool is_json = document->type == SQL_JSON || document->type == SQL_JSONB;
    struct analyzer analyzer;
    enum status status = open_analyzer(context, args, context->arena, &analyzer, error);
    if (status == STATUS_OK)
        status = analyze_document(&analyzer, document->text, is_json, &out->text, error);
    analyzer_close(&analyzer);
    return status;
}

/* (dictionary, word). Each configuration has one dictionary for words. */
SCALAR(lexize) {
    bool stems = sql_is_among(args[0].text, " english_stem pg_catalog.english_stem ");
    if (!stems && !sql_is_among(args[0].text, " simple pg_catalog.simple "))
        return sql_error_set(error, SQLSTATE_UNDEFINED_OBJECT,
                             "text search dictionary \"%s\" does not exist",
                             arena_string(context->arena, args[0].text));
    if (args[1].text.len > SQL_LEXEME_MAX_BYTES)
        return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                             "a word can have at most %d bytes", SQL_LEXEME_MAX_BYTES);
    struct analyzer analyzer;
    analyzer_open(&analyzer, context->arena, slice_of_string(stems ? "english" : "simple"));
    struct sql_datum lexeme = sql_datum_text(SQL_TEXT, analyzer_lexeme(&analyzer, args[1].text));
    struct sql_array array = sql_array_of(SQL_TEXT, &lexeme, lexeme.text.len > 0);
    enum status status = sql_array_close(context->arena, &array, out, error);
    analyzer_close(&analyzer);
    return status;
}

static enum status make_query(struct sql_eval_context *context, const struct sql_datum *args,
                              uint32_t arg_count, enum query_syntax syntax, struct sql_datum *out,
                              struct sql_error *error) {
    struct analyzer analyzer;
    enum status status = open_analyzer(context, args, context->arena, &analyzer, error);
    if (status == STATUS_OK)
        status = analyze_query(&analyzer, syntax, args[arg_count - 1].text, &out->text, error);
    analyzer_close(&analyzer);
    return status;
}

SCALAR(to_query) { return make_query(context, args, arg_count, QUERY_OPERATORS, out, error); }
SCALAR(plain_query) { return make_query(context, args, arg_count, QUERY_PLAIN, out, error); }
SCALAR(phrase_query) { return make_query(context, args, arg_count, QUERY_PHRASE, out, error); }
SCALAR(web_query) { return make_query(context, args, arg_count, QUERY_WEB, out, error); }

/* ---- matching, ranks and headlines ----------------------------------------------------------- */

/* A query is decoded in one piece, and each node gets a state. */
static enum status check_query_fits(const struct sql_eval_context *context, struct slice query,
                                    struct sql_error *error) {
    enum { BYTES_PER_NODE = 2 * sizeof(struct sql_tsquery_node) };
    uint64_t size_bytes = (uint64_t)BYTES_PER_NODE * sql_tsquery_count(query);
    return sql_budget_check(context->arena->budget, size_bytes, error);
}

/* A text on the left stands for its to_tsvector, and on the right for its plainto_tsquery. */
SCALAR(matches) {
    bool swapped = args[0].type == SQL_TSQUERY;
    struct sql_datum vector = args[swapped], query = args[!swapped];
    if (vector.type != SQL_TSVECTOR) TRY(to_vector(context, &args[0], 1, &vector, error));
    if (query.type != SQL_TSQUERY) TRY(plain_query(context, &args[1], 1, &query, error));
    TRY(check_query_fits(context, query.text, error));
    struct arena scratch = new_scratch(context);
    out->boolean = text_matches(&scratch, vector.text, query.text);
    return free_scratch(&scratch, STATUS_OK, error);
}

/* A negative one keeps its default. */
static enum status read_weights(struct arena *arena, const struct sql_datum *value, float *weights,
                                struct sql_error *error) {
    struct sql_array array;
    TRY(sql_array_open(arena, value, &array, error));
    if (array.dimensions != 1 || array.count < RANK_WEIGHTS)
        return sql_error_set(error, SQLSTATE_ARRAY_SUBSCRIPT_ERROR, "array of weight %s",
                             array.dimensions != 1 ? "must be one-dimensional" : "is too short");
    for (uint32_t i = 0; i < array.count; i++)
        if (array.elements[i].is_null)
            return sql_error_set(error, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                                 "array of weight must not contain nulls");
    for (uint32_t i = 0; i < RANK_WEIGHTS; i++) {
        if (array.elements[i].float8 > 1)
            return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE, "weight out of range");
        if (array.elements[i].float8 >= 0) weights[i] = (float)array.elements[i].float8;
    }
    return STATUS_OK;
}

/* [weights,] vector, query [, normalization] */
static enum status rank_with(float (*method)(struct arena *, const struct rank_request *),
                             struct sql_eval_context *context, const struct sql_datum *args,
                             uint32_t arg_count, struct sql_datum *out, struct sql_error *error) {
    uint32_t first = args[0].type != SQL_TSVECTOR;
    struct rank_request request = {
        args[first].text, args[first + 1].text, {0.1F, 0.2F, 0.4F, 1}, 0};
    if (first > 0) TRY(read_weights(context->arena, &args[0], request.weights, error));
    if (first + 2 < arg_count) request.normalization = (uint32_t)args[first + 2].integer;
    TRY(check_query_fits(context, request.query, error));
    struct arena scratch = new_scratch(context);
    out->float8 = method(&scratch, &request);
    return free_scratch(&scratch, STATUS_OK, error);
}

SCALAR(rank) { return rank_with(rank_by_frequency, context, args, arg_count, out, error); }
SCALAR(rank_cd) { return rank_with(rank_by_covers, context, args, arg_count, out, error); }

/* [configuration,] document, query [, options] */
SCALAR(headline) {
    uint32_t first = args[0].type == SQL_REGCONFIG;
    struct slice options = first + 2 < arg_count ? args[first + 2].text : SLICE_EMPTY;
    TRY(check_query_fits(context, args[first + 1].text, error));
    struct arena scratch = new_scratch(context);
    struct analyzer analyzer;
    struct buf text = BUF_INIT;
    enum status status = open_analyzer(context, args, &scratch, &analyzer, error);
    if (status == STATUS_OK)
        status =
            headline_make(&analyzer, args[first].text, args[first + 1].text, options, &text, error);
    analyzer_close(&analyzer);
    return sql_text_take(context, &text, free_scratch(&scratch, status, error), out, error);
}

/* ---- queries --------------------------------------------------------------------------------- */

/* Of one or two queries, and perhaps a distance. */
static enum status join_queries(enum sql_tsquery_kind kind, struct sql_eval_context *context,
                                const struct sql_datum *args, uint32_t arg_count,
                                struct sql_datum *out, struct sql_error *error) {
    int64_t distance = arg_count > 2 ? args[2].integer : 1;
    TRY(sql_tsquery_check_distance(distance, error));
    struct sql_tsquery_builder builder = {0};
    sql_tsquery_push_query(&builder, args[0].text);
    if (arg_count > 1) sql_tsquery_push_query(&builder, args[1].text);
    sql_tsquery_apply(&builder, kind, (uint32_t)distance);
    return sql_tsquery_end(&builder, context->arena, STATUS_OK, &out->text, error);
}

SCALAR(query_not) { return join_queries(SQL_TSQUERY_NOT, context, args, arg_count, out, error); }
SCALAR(query_and) { return join_queries(SQL_TSQUERY_AND, context, args, arg_count, out, error); }
SCALAR(query_or) { return join_queries(SQL_TSQUERY_OR, context, args, arg_count, out, error); }
SCALAR(followed_by) {
    return join_queries(SQL_TSQUERY_PHRASE, context, args, arg_count, out, error);
}

SCALAR(node_count) {
    out->integer = sql_tsquery_count(args[0].text);
    return STATUS_OK;
}

/* ---- vectors --------------------------------------------------------------------------------- */

/* What to change while a vector is copied. Zero-filled: nothing. */
struct vector_edit {
    struct lexemes *only; /* the lexemes that are edited; NULL: all */
    bool deletes, strips, reweighs;
    uint32_t weight;
    uint32_t dropped_weights; /* as bits; a lexeme is dropped with its last position */
    bool drops_unweighted;
    uint32_t shift; /* of positions */
};

static enum status copy_lexeme(struct sql_tsvector_builder *builder,
                               const struct sql_lexeme *lexeme, struct vector_edit edit,
                               struct sql_error *error) {
    struct sql_tsquery_node name = {.text = lexeme->text};
    if (edit.only && lexemes_find(*edit.only, &name).count == 0) edit = (struct vector_edit){0};
    if (edit.deletes || (edit.drops_unweighted && lexeme->position_count == 0)) return STATUS_OK;
    if (edit.strips || lexeme->position_count == 0)
        return sql_tsvector_add(builder, lexeme->text, SQL_NO_POSITION, error);
    for (uint32_t i = 0; i < lexeme->position_count; i++) {
        struct sql_position position = sql_lexeme_position(lexeme, i);
        if (edit.dropped_weights & 1U << position.weight) continue;
        if (edit.reweighs) position.weight = edit.weight;
        position.number += edit.shift;
        TRY(sql_tsvector_add(builder, lexeme->text, position, error));
    }
    return STATUS_OK;
}

static enum status copy_vector(struct sql_tsvector_builder *builder, struct slice vector,
                               struct vector_edit edit, struct sql_error *error) {
    struct sql_lexeme lexeme;
    for (struct reader at = sql_tsvector_read(vector); sql_tsvector_next(&at, &lexeme);)
        TRY(copy_lexeme(builder, &lexeme, edit, error));
    return STATUS_OK;
}

static enum status edit_vector(struct arena *arena, struct slice vector, struct vector_edit edit,
                               struct sql_datum *out, struct sql_error *error) {
    struct sql_tsvector_builder builder;
    sql_tsvector_begin(&builder, arena);
    return sql_tsvector_end(&builder, copy_vector(&builder, vector, edit, error), &out->text,
                            error);
}

/* The positions of the right one follow those of the left. */
SCALAR(concatenate) {
    struct vector_edit right = {0};
    struct sql_lexeme lexeme;
    for (struct reader at = sql_tsvector_read(args[0].text); sql_tsvector_next(&at, &lexeme);) {
        if (lexeme.position_count == 0) continue;
        uint32_t last = sql_lexeme_position(&lexeme, lexeme.position_count - 1).number;
        if (last > right.shift) right.shift = last;
    }
    struct sql_tsvector_builder builder;
    sql_tsvector_begin(&builder, context->arena);
    enum status status = copy_vector(&builder, args[0].text, (struct vector_edit){0}, error);
    if (status == STATUS_OK) status = copy_vector(&builder, args[1].text, right, error);
    return sql_tsvector_end(&builder, status, &out->text, error);
}

/* A vector of a text, or of an array's texts. `strict` refuses those that cannot be lexemes, which
 * are otherwise left out. */
static enum status vector_of_texts(struct arena *arena, struct sql_datum value, bool strict,
                                   struct slice *out, struct sql_error *error) {
    struct sql_array texts = sql_array_of(SQL_TEXT, &value, 1);
    if (sql_type_is_array(value.type)) TRY(sql_array_open(arena, &value, &texts, error));
    struct sql_tsvector_builder builder;
    enum status status = STATUS_OK;
    sql_tsvector_begin(&builder, arena);
    for (uint32_t i = 0; i < texts.count && status == STATUS_OK; i++) {
        const struct sql_datum *text = &texts.elements[i];
        if (strict && (text->is_null || text->text.len == 0))
            status = sql_error_set(error, text->is_null ? SQLSTATE_NULL_VALUE_NOT_ALLOWED : "2200F",
                                   "lexeme array may not contain %s",
                                   text->is_null ? "nulls" : "empty strings");
        else if (strict || (!text->is_null && text->text.len <= SQL_LEXEME_MAX_BYTES))
            status = sql_tsvector_add(&builder, text->text, SQL_NO_POSITION, error);
    }
    return sql_tsvector_end(&builder, status, out, error);
}

/* Edits only the lexemes that `names` lists. */
static enum status edit_named(struct arena *arena, struct slice vector, struct sql_datum names,
                              struct vector_edit edit, struct sql_datum *out,
                              struct sql_error *error) {
    struct slice named;
    TRY(vector_of_texts(arena, names, false, &named, error));
    struct lexemes only = lexemes_open(arena, named);
    edit.only = &only;
    return edit_vector(arena, vector, edit, out, error);
}

static enum status read_weight(const struct sql_datum *letter, uint32_t *out,
                               struct sql_error *error) {
    if (letter->is_null)
        return sql_error_set(error, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                             "weight array may not contain nulls");
    int weight = letter->text.len > 0 ? sql_weight_of(letter->text.data[0]) : -1;
    *out = (uint32_t)weight;
    if (weight >= 0) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE, "unrecognized weight: \"%.*s\"",
                         (int)letter->text.len, (const char *)letter->text.data);
}

SCALAR(set_weight) {
    struct vector_edit edit = {.reweighs = true};
    TRY(read_weight(&args[1], &edit.weight, error));
    if (arg_count > 2) return edit_named(context->arena, args[0].text, args[2], edit, out, error);
    return edit_vector(context->arena, args[0].text, edit, out, error);
}

SCALAR(delete_lexemes) {
    struct vector_edit edit = {.deletes = true};
    return edit_named(context->arena, args[0].text, args[1], edit, out, error);
}

SCALAR(strip) {
    struct vector_edit edit = {.strips = true};
    return edit_vector(context->arena, args[0].text, edit, out, error);
}

SCALAR(filter_weights) {
    struct vector_edit edit = {.dropped_weights = UINT32_MAX, .drops_unweighted = true};
    struct sql_array letters;
    TRY(sql_array_open(context->arena, &args[1], &letters, error));
    for (uint32_t i = 0, weight = 0; i < letters.count; i++) {
        TRY(read_weight(&letters.elements[i], &weight, error));
        edit.dropped_weights &= ~(1U << weight);
    }
    return edit_vector(context->arena, args[0].text, edit, out, error);
}

SCALAR(from_array) { return vector_of_texts(context->arena, args[0], true, &out->text, error); }

SCALAR(to_array) {
    struct lexemes lexemes = lexemes_open(context->arena, args[0].text);
    struct sql_datum *texts = ARENA_ARRAY(context->arena, struct sql_datum, lexemes.count + 1);
    for (uint32_t i = 0; i < lexemes.count; i++)
        texts[i] = sql_datum_text(SQL_TEXT, lexemes.items[i].text);
    struct sql_array array = sql_array_of(SQL_TEXT, texts, lexemes.count);
    return sql_array_close(context->arena, &array, out, error);
}

SCALAR(lexeme_count) {
    out->integer = sql_tsvector_count(args[0].text);
    return STATUS_OK;
}

/* ---- pg_trgm --------------------------------------------------------------------------------- */

SCALAR(similarity) {
    struct arena scratch = new_scratch(context);
    struct trigrams a, b;
    enum status status = trigrams_of_text(&scratch, args[0].text, &a, error);
    if (status == STATUS_OK) status = trigrams_of_text(&scratch, args[1].text, &b, error);
    if (status == STATUS_OK) out->float8 = trigram_similarity(a, b);
    return free_scratch(&scratch, status, error);
}

SCALAR(trigram_distance) {
    TRY(similarity(context, args, arg_count, out, error));
    out->float8 = (float)(1 - out->float8);
    return STATUS_OK;
}

SCALAR(is_similar) {
    struct sql_datum measured = {.type = SQL_FLOAT4};
    double threshold;
    TRY(trigram_threshold(context, &threshold, error));
    TRY(similarity(context, args, arg_count, &measured, error));
    out->boolean = measured.float8 >= threshold;
    return STATUS_OK;
}

SCALAR(show_trigrams) {
    struct trigrams set;
    TRY(trigrams_of_text(context->arena, args[0].text, &set, error));
    struct sql_datum *texts = ARENA_ARRAY(context->arena, struct sql_datum, set.count + 1);
    for (uint32_t i = 0; i < set.count; i++)
        texts[i] = sql_datum_text(SQL_TEXT, trigram_text(context->arena, set.items[i]));
    struct sql_array array = sql_array_of(SQL_TEXT, texts, set.count);
    return sql_array_close(context->arena, &array, out, error);
}

SCALAR(show_limit) {
    TRY(trigram_threshold(context, &out->float8, error));
    out->float8 = (float)out->float8;
    return STATUS_OK;
}

SCALAR(set_limit) {
    const char *value = arena_printf(context->arena, "%g", args[0].float8);
    struct sql_datum request[] = {sql_datum_text(SQL_TEXT, SLICE_LITERAL(TRIGRAM_SETTING)),
                                  sql_datum_text(SQL_TEXT, slice_of_string(value)),
                                  sql_datum_bool(false)};
    struct sql_datum ignored = {.type = SQL_TEXT};
    TRY(sql_object_ask(context->objects, SQL_ASK_TO_SET, request, ARRAY_LEN(request),
                       context->arena, &ignored, error));
    return show_limit(context, NULL, 0, out, error);
}

/* ---- the table ------------------------------------------------------------------------------- */

#define ROW_OF(stability, spelled, to, function, ...)                                              \
    {.name = (spelled),                                                                            \
     .result = (to),                                                                               \
     .scalar = (function),                                                                         \
     ROW_ARGS(__VA_ARGS__),                                                                        \
     .volatility = (stability)}
#define ROW(...) ROW_OF(SQL_IMMUTABLE, __VA_ARGS__)
/* With a configuration, and with the session's. */
#define CONFIGURED_ROWS(spelled, to, function, ...)                                                \
    ROW(spelled, to, function, SQL_REGCONFIG, __VA_ARGS__),                                        \
        ROW_OF(SQL_STABLE, spelled, to, function, __VA_ARGS__)
#define RANK_ROWS(spelled, function)                                                               \
    ROW(spelled, SQL_FLOAT4, function, SQL_TSVECTOR, SQL_TSQUERY),                                 \
        ROW(spelled, SQL_FLOAT4, function, SQL_TSVECTOR, SQL_TSQUERY, SQL_INT4),                   \
        ROW(spelled, SQL_FLOAT4, function, SQL_ARRAY(SQL_FLOAT4), SQL_TSVECTOR, SQL_TSQUERY),      \
        ROW(spelled, SQL_FLOAT4, function, SQL_ARRAY(SQL_FLOAT4), SQL_TSVECTOR, SQL_TSQUERY,       \
            SQL_INT4)

static const struct sql_function functions[] = {
    CONFIGURED_ROWS("to_tsvector", SQL_TSVECTOR, to_vector, SQL_TEXT),
    CONFIGURED_ROWS("to_tsvector", SQL_TSVECTOR, to_vector, SQL_JSON),
    CONFIGURED_ROWS("to_tsvector", SQL_TSVECTOR, to_vector, SQL_JSONB),
    CONFIGURED_ROWS("to_tsquery", SQL_TSQUERY, to_query, SQL_TEXT),
    CONFIGURED_ROWS("plainto_tsquery", SQL_TSQUERY, plain_query, SQL_TEXT),
    CONFIGURED_ROWS("phraseto_tsquery", SQL_TSQUERY, phrase_query, SQL_TEXT),
    CONFIGURED_ROWS("websearch_to_tsquery", SQL_TSQUERY, web_query, SQL_TEXT),
    TYPED_ROW("ts_lexize", SQL_ARRAY(SQL_TEXT), (SQL_TEXT, SQL_TEXT), .scalar = lexize),
    {"get_current_ts_config", SQL_REGCONFIG, .scalar = current_configuration,
     .volatility = SQL_STABLE},

    ROW("@@", SQL_BOOL, matches, SQL_TSVECTOR, SQL_TSQUERY),
    ROW("@@", SQL_BOOL, matches, SQL_TSQUERY, SQL_TSVECTOR),
    ROW_OF(SQL_STABLE, "@@", SQL_BOOL, matches, SQL_TEXT, SQL_TSQUERY),
    ROW_OF(SQL_STABLE, "@@", SQL_BOOL, matches, SQL_TEXT, SQL_TEXT),
    RANK_ROWS("ts_rank", rank),
    RANK_ROWS("ts_rank_cd", rank_cd),
    CONFIGURED_ROWS("ts_headline", SQL_TEXT, headline, SQL_TEXT, SQL_TSQUERY),
    CONFIGURED_ROWS("ts_headline", SQL_TEXT, headline, SQL_TEXT, SQL_TSQUERY, SQL_TEXT),

    ROW("!!", SQL_TSQUERY, query_not, SQL_TSQUERY),
    ROW("&&", SQL_TSQUERY, query_and, SQL_TSQUERY, SQL_TSQUERY),
    ROW("||", SQL_TSQUERY, query_or, SQL_TSQUERY, SQL_TSQUERY),
    ROW("<->", SQL_TSQUERY, followed_by, SQL_TSQUERY, SQL_TSQUERY),
    ROW("tsquery_phrase", SQL_TSQUERY, followed_by, SQL_TSQUERY, SQL_TSQUERY),
    ROW("tsquery_phrase", SQL_TSQUERY, followed_by, SQL_TSQUERY, SQL_TSQUERY, SQL_INT4),
    ROW("numnode", SQL_INT4, node_count, SQL_TSQUERY),

    ROW("||", SQL_TSVECTOR, concatenate, SQL_TSVECTOR, SQL_TSVECTOR),
    ROW("setweight", SQL_TSVECTOR, set_weight, SQL_TSVECTOR, SQL_CHAR),
    ROW("setweight", SQL_TSVECTOR, set_weight, SQL_TSVECTOR, SQL_CHAR, SQL_ARRAY(SQL_TEXT)),
    ROW("ts_delete", SQL_TSVECTOR, delete_lexemes, SQL_TSVECTOR, SQL_TEXT),
    ROW("ts_delete", SQL_TSVECTOR, delete_lexemes, SQL_TSVECTOR, SQL_ARRAY(SQL_TEXT)),
    ROW("ts_filter", SQL_TSVECTOR, filter_weights, SQL_TSVECTOR, SQL_ARRAY(SQL_CHAR)),
    ROW("strip", SQL_TSVECTOR, strip, SQL_TSVECTOR),
    ROW("array_to_tsvector", SQL_TSVECTOR, from_array, SQL_ARRAY(SQL_TEXT)),
    ROW("tsvector_to_array", SQL_ARRAY(SQL_TEXT), to_array, SQL_TSVECTOR),
    ROW("length", SQL_INT4, lexeme_count, SQL_TSVECTOR),

    ROW("similarity", SQL_FLOAT4, similarity, SQL_TEXT, SQL_TEXT),
    ROW("<->", SQL_FLOAT4, trigram_distance, SQL_TEXT, SQL_TEXT),
    ROW_OF(SQL_STABLE, "%", SQL_BOOL, is_similar, SQL_TEXT, SQL_TEXT),
    ROW("show_trgm", SQL_ARRAY(SQL_TEXT), show_trigrams, SQL_TEXT),
    ROW_OF(SQL_VOLATILE, "set_limit", SQL_FLOAT4, set_limit, SQL_FLOAT4),
    {"show_limit", SQL_FLOAT4, .scalar = show_limit, .volatility = SQL_STABLE},
};

const struct sql_function_table sql_functions_search = {functions, ARRAY_LEN(functions)};
