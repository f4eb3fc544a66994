/* sql_functions_json_path.c - evaluates JSON paths: jsonb_path_query and its relatives, @? and @@.
 *
 * A path maps a document to a list of items. Where the document lacks the structure that an
 * accessor expects, strict mode raises a structural error. Lax mode finds nothing instead; it also
 * looks into an array where it needs an object or a scalar, and treats anything else as an array of
 * one. Predicates have three values, and a structural error in one makes it unknown. */
#include "sql_json_path.h"
#include "sql_regex.h"
#include "sql_registry.h"

/* so that AND is the minimum, and OR the maximum */
enum truth { TRUTH_FALSE, TRUTH_UNKNOWN, TRUTH_TRUE };

struct items {
    const struct json **nodes;
    size_t count;
};

/* Functions that take one return NOT_FOUND for a structural error, with `error` set. */
struct evaluation {
    struct arena *arena;
    bool strict;
    struct json *root, *variables;
    const struct json *current; /* what @ stands for */
    struct sql_error *error;
};

static enum status evaluate(struct evaluation *e, const struct json_path_node *node,
                            const struct json *item, bool unwrap, struct items *out);

static void add(struct evaluation *e, struct items *items, const struct json *item) {
    ARENA_GROW(e->arena, items->nodes, items->count);
    items->nodes[items->count++] = item;
}

static enum status step(struct evaluation *e) {
    enum { STEPS_AN_ITEM = 50 };
    (void)pace_step(arena_pace(e->arena), STEPS_AN_ITEM);
    return sql_arena_check(e->arena, e->error);
}

/* ---- predicates ----------------------------------------------------------------------------- */

static enum truth compare(struct slice name, const struct json *a, const struct json *b) {
    bool booleans = (a->kind == JSON_TRUE || a->kind == JSON_FALSE) &&
                    (b->kind == JSON_TRUE || b->kind == JSON_FALSE);
    int order = (int)a->kind - (int)b->kind;
    if (order != 0 && (a->kind == JSON_NULL || b->kind == JSON_NULL))
        return name.data[0] == '!' ? TRUTH_TRUE : TRUTH_FALSE;
    if ((order != 0 && !booleans) || a->kind >= JSON_ARRAY) return TRUTH_UNKNOWN;
    if (a->kind == JSON_STRING) order = slice_compare(a->text, b->text);
    if (a->kind == JSON_NUMBER) {
        struct arena arena = {0};
        struct numeric x, y;
        if (numeric_parse(&arena, a->source, &x) == STATUS_OK &&
            numeric_parse(&arena, b->source, &y) == STATUS_OK)
            order = numeric_compare(&x, &y);
        arena_deinit(&arena);
    }
    if (name.data[0] == '!') return order != 0 ? TRUTH_TRUE : TRUTH_FALSE;
    return memchr(name.data,
                  order < 0   ? '<'
                  : order > 0 ? '>'
                              : '=',
                  name.len)
               ? TRUTH_TRUE
               : TRUTH_FALSE;
}

/* In lax mode, an array among the items stands for its elements. */
static enum status operand_items(struct evaluation *e, const struct json_path_node *node,
                                 struct items *out) {
    struct items found = {0};
    TRY(evaluate(e, node, NULL, false, &found));
    for (size_t i = 0; i < found.count; i++) {
        bool unwrap = !e->strict && found.nodes[i]->kind == JSON_ARRAY;
        if (!unwrap) add(e, out, found.nodes[i]);
        for (const struct json *at = unwrap ? found.nodes[i]->first : NULL; at; at = at->next)
            add(e, out, at);
        TRY(step(e));
    }
    return STATUS_OK;
}

/* Adds one item's result to that of a predicate. Returns whether that is final. */
static bool combine(const struct evaluation *e, enum truth item, enum truth *result) {
    bool decides = item == (e->strict ? TRUTH_UNKNOWN : TRUTH_TRUE);
    if (decides || item > *result) *result = item;
    return decides;
}

/* True if any pair of items matches; but in strict mode, no pair may be incomparable. */
static enum status test_comparison(struct evaluation *e, const struct json_path_node *node,
                                   enum truth *out) {
    struct items left = {0}, right = {0};
    TRY(operand_items(e, node->left, &left));
    TRY(operand_items(e, node->right, &right));
    *out = TRUTH_FALSE;
    for (size_t i = 0; i < left.count; i++) {
        for (size_t j = 0; j < right.count; j++) {
            enum truth pair = compare(node->name, left.nodes[i], right.nodes[j]);
            if (combine(e, pair, out)) return STATUS_OK;
            (void)pace_step(arena_pace(e->arena),
                            left.nodes[i]->source.len + right.nodes[j]->source.len);
            TRY(step(e));
        }
    }
    return STATUS_OK;
}

/* True if any item matches; but in strict mode, all must be strings. */
static enum status test_regex(struct evaluation *e, const struct json_path_node *node,
                              enum truth *out) {
    struct items items = {0};
    TRY(operand_items(e, node->left, &items));
    *out = TRUTH_FALSE;
    for (size_t i = 0; i < items.count; i++) {
        enum truth truth = TRUTH_UNKNOWN;
        if (items.nodes[i]->kind == JSON_STRING) {
            bool matches;
            TRY(sql_regex_test(node->regex, items.nodes[i]->text, &matches, e->error));
            truth = matches ? TRUTH_TRUE : TRUTH_FALSE;
        }
        if (combine(e, truth, out)) break;
        TRY(step(e));
    }
    return STATUS_OK;
}

static enum status test(struct evaluation *e, const struct json_path_node *node, enum truth *out) {
    enum status status;
    if (node->kind == JSON_PATH_COMPARISON) {
        status = test_comparison(e, node, out);
    } else if (node->kind == JSON_PATH_LIKE_REGEX) {
        status = test_regex(e, node, out);
    } else if (node->kind == JSON_PATH_EXISTS) {
        struct items found = {0};
        status = evaluate(e, node->left, NULL, false, &found);
        *out = found.count > 0 ? TRUTH_TRUE : TRUTH_FALSE;
    } else {
        enum truth right, decisive = node->kind == JSON_PATH_OR ? TRUTH_TRUE : TRUTH_FALSE;
        TRY(test(e, node->left, out));
        if (node->kind == JSON_PATH_NOT) *out = TRUTH_TRUE - *out;
        if (node->kind == JSON_PATH_NOT || *out == decisive) return STATUS_OK;
        TRY(test(e, node->right, &right));
        if (right == decisive || right == TRUTH_UNKNOWN) *out = right;
        return STATUS_OK;
    }
    if (status == STATUS_NOT_FOUND) *out = TRUTH_UNKNOWN;
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* ---- accessors ------------------------------------------------------------------------------ */

static enum status mismatch(struct evaluation *e, const char *sqlstate, const char *message) {
    if (!e->strict) return STATUS_OK;
    (void)sql_error_set(e->error, sqlstate, "%s", message);
    return STATUS_NOT_FOUND;
}

static enum status proceed(struct evaluation *e, const struct json_path_node *node,
                           const struct json *item, struct items *out) {
    return evaluate(e, node->next, item, !e->strict, out);
}

static enum status access_member(struct evaluation *e, const struct json_path_node *node,
                                 const struct json *item, struct items *out) {
    if (item->kind != JSON_OBJECT)
        return mismatch(e, "2203A", "jsonpath member accessor can only be applied to an object");
    const struct json *member = json_member(item, node->name);
    if (member) return proceed(e, node, member, out);
    if (!e->strict) return STATUS_OK;
    (void)sql_error_set(e->error, "2203A", "JSON object does not contain key \"%.*s\"",
                        (int)node->name.len, (const char *)node->name.data);
    return STATUS_NOT_FOUND;
}

static enum status access_element(struct evaluation *e, const struct json_path_node *node,
                                  const struct json *item, struct items *out) {
    bool is_array = item->kind == JSON_ARRAY;
    if (!is_array && e->strict)
        return mismatch(e, "22039", "jsonpath array accessor can only be applied to an array");
    int64_t count = is_array ? item->count : 1;
    int64_t index = node->kind == JSON_PATH_LAST_ELEMENT ? count - 1 : node->index;
    if (index < 0 || index >= count)
        return mismatch(e, "22033", "jsonpath array subscript is out of bounds");
    return proceed(e, node, is_array ? json_element(item, index) : item, out);
}

static enum status access_all(struct evaluation *e, const struct json_path_node *node,
                              const struct json *item, struct items *out) {
    if (node->kind == JSON_PATH_ALL_MEMBERS && item->kind != JSON_OBJECT)
        return mismatch(e, "2203C",
                        "jsonpath wildcard member accessor can only be applied to an object");
    if (node->kind == JSON_PATH_ALL_ELEMENTS && item->kind != JSON_ARRAY) {
        TRY(mismatch(e, "22039",
                     "jsonpath wildcard array accessor can only be applied to an array"));
        return proceed(e, node, item, out);
    }
    for (const struct json *at = item->first; at; at = at->next)
        TRY(proceed(e, node, at, out));
    return STATUS_OK;
}

static enum status filter(struct evaluation *e, const struct json_path_node *node,
                          const struct json *item, struct items *out) {
    const struct json *outer = e->current;
    enum truth truth;
    e->current = item;
    TRY(test(e, node->left, &truth));
    e->current = outer;
    return truth == TRUTH_TRUE ? proceed(e, node, item, out) : STATUS_OK;
}

static enum status access_variable(struct evaluation *e, const struct json_path_node *node,
                                   struct items *out) {
    const struct json *value = e->variables ? json_member(e->variables, node->name) : NULL;
    if (value) return proceed(e, node, value, out);
    return sql_error_set(e->error, SQLSTATE_UNDEFINED_OBJECT,
                         "could not find jsonpath variable \"%.*s\"", (int)node->name.len,
                         (const char *)node->name.data);
}

static enum status add_truth(struct evaluation *e, const struct json_path_node *node,
                             struct items *out) {
    static const char *const texts[] = {
        [TRUTH_FALSE] = "false", [TRUTH_UNKNOWN] = "null", [TRUTH_TRUE] = "true"};
    enum truth truth;
    struct json *item;
    TRY(test(e, node, &truth));
    TRY(json_parse(e->arena, slice_of_string(texts[truth]), &item, e->error));
    add(e, out, item);
    return STATUS_OK;
}

/* Applies `node` and those after it to `item`, which is NULL where a value begins. */
static enum status evaluate(struct evaluation *e, const struct json_path_node *node,
                            const struct json *item, bool unwrap, struct items *out) {
    if (item && item->kind >= JSON_ARRAY) (void)pace_step(arena_pace(e->arena), item->count);
    TRY(step(e));
    if (!node) {
        add(e, out, item);
        return STATUS_OK;
    }
    if (json_path_is_predicate(node)) return add_truth(e, node, out);
    if (node->kind == JSON_PATH_VARIABLE) return access_variable(e, node, out);
    if (node->kind == JSON_PATH_LITERAL) return proceed(e, node, node->literal, out);
    if (!item) return proceed(e, node, node->kind == JSON_PATH_ROOT ? e->root : e->current, out);
    if (node->kind == JSON_PATH_ALL_ELEMENTS) return access_all(e, node, item, out);
    if (node->kind == JSON_PATH_ELEMENT || node->kind == JSON_PATH_LAST_ELEMENT)
        return access_element(e, node, item, out);
    if (unwrap && item->kind == JSON_ARRAY) {
        for (const struct json *at = item->first; at; at = at->next)
            TRY(evaluate(e, node, at, false, out));
        return STATUS_OK;
    }
    if (node->kind == JSON_PATH_FILTER) return filter(e, node, item, out);
    if (node->kind == JSON_PATH_MEMBER) return access_member(e, node, item, out);
    return access_all(e, node, item, out);
}

/* ---- functions ------------------------------------------------------------------------------ */

/* The arguments are (document, path [, variables [, silent]]). */
static bool is_silent(const struct sql_datum *args, uint32_t arg_count) {
    return arg_count > 3 && args[3].boolean;
}

/* A path, with its regular expressions, is compiled once for the rows of a batch. */
static enum status parse_path(struct sql_eval_context *context, struct slice text,
                              struct json_path *out, struct sql_error *error) {
    struct kept_path {
        struct slice text;
        struct json_path path;
    } *kept = context->kept;
    if (!kept || !slice_equal(kept->text, text)) {
        kept = ARENA_NEW(context->arena, struct kept_path);
        kept->text = text;
        struct sql_regex_rules rules = {context->locale.unicode, context->answers};
        TRY(json_path_parse_in_locale(context->arena, text, rules, &kept->path, error));
        context->kept = kept;
    }
    *out = kept->path;
    return STATUS_OK;
}

/* After a structural error, `out` has the items that were found before it. */
static enum status run(struct sql_eval_context *context, const struct sql_datum *args,
                       uint32_t arg_count, struct items *out, struct sql_error *error) {
    struct arena *arena = context->arena;
    struct evaluation e = {.arena = arena, .error = error};
    struct json_path path;
    TRY(json_parse(arena, args[0].text, &e.root, error));
    TRY(parse_path(context, args[1].text, &path, error));
    if (arg_count > 2) TRY(json_parse(arena, args[2].text, &e.variables, error));
    if (e.variables && e.variables->kind != JSON_OBJECT) {
        (void)sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                            "\"vars\" argument is not an object");
        sql_error_detail(error, "Jsonpath parameters should be encoded as key-value pairs of "
                                "\"vars\" object.");
        return STATUS_INVALID;
    }
    e.strict = path.strict;
    return evaluate(&e, path.top, NULL, false, out);
}

static enum status unless_silent(enum status status, bool silent) {
    if (status != STATUS_NOT_FOUND) return status;
    return silent ? STATUS_OK : STATUS_INVALID;
}

static enum status find_items(struct sql_eval_context *context, const struct sql_datum *args,
                              uint32_t arg_count, struct items *out, struct sql_error *error) {
    return unless_silent(run(context, args, arg_count, out, error), is_silent(args, arg_count));
}

SCALAR(path_exists) {
    struct items found = {0};
    enum status status = run(context, args, arg_count, &found, error);
    out->is_null = status == STATUS_NOT_FOUND;
    out->boolean = found.count > 0;
    return unless_silent(status, is_silent(args, arg_count));
}

SCALAR(path_match) {
    struct items found = {0};
    TRY(find_items(context, args, arg_count, &found, error));
    enum json_kind kind = found.count == 1 ? found.nodes[0]->kind : JSON_ARRAY;
    out->is_null = kind != JSON_TRUE && kind != JSON_FALSE;
    out->boolean = kind == JSON_TRUE;
    if (!out->is_null || kind == JSON_NULL || is_silent(args, arg_count)) return STATUS_OK;
    return sql_error_set(error, "22038", "single boolean result is expected");
}

/* The operators are the silent forms of these functions. */
#define OPERATOR(name, function)                                                                   \
    SCALAR(name) {                                                                                 \
        struct sql_datum all[] = {args[0], args[1],                                                \
                                  sql_datum_text(SQL_JSONB, SLICE_LITERAL("{}")),                  \
                                  sql_datum_bool(true)};                                           \
        return function(context, all, ARRAY_LEN(all), out, error);                                 \
    }

OPERATOR(exists_operator, path_exists)
OPERATOR(match_operator, path_match)

/* A literal's source is as it was written in the canonical path, so it is canonical too. */
SCALAR(query_first) {
    struct items found = {0};
    TRY(find_items(context, args, arg_count, &found, error));
    out->is_null = found.count == 0;
    if (found.count > 0) out->text = found.nodes[0]->source;
    return STATUS_OK;
}

SCALAR(query_array) {
    struct items found = {0};
    struct buf text = BUF_INIT;
    enum status status = find_items(context, args, arg_count, &found, error);
    buf_append_byte(&text, '[');
    for (size_t i = 0; i < found.count && status == STATUS_OK; i++) {
        if (i > 0) buf_append_string(&text, ", ");
        buf_append_slice(&text, found.nodes[i]->source);
        status = sql_text_may_grow(context->arena, &text, error);
    }
    buf_append_byte(&text, ']');
    return sql_text_take(context, &text, status, out, error);
}

static enum status query(struct sql_eval_context *context, struct sql_rows *rows,
                         struct sql_datum *out, bool *more, struct sql_error *error) {
    if (!rows->state) {
        rows->state = ARENA_NEW(rows->arena, struct items);
        struct sql_eval_context lasting = {
            .arena = rows->arena, .locale = context->locale, .answers = context->answers};
        TRY(find_items(&lasting, rows->args, rows->arg_count, rows->state, error));
    }
    const struct items *found = rows->state;
    *more = rows->given < found->count;
    if (*more) out->text = found->nodes[rows->given]->source;
    return STATUS_OK;
}

#define ROW(spelled, to, count, ...)                                                               \
    {.name = (spelled),                                                                            \
     .result = (to),                                                                               \
     .arg_count = (count),                                                                         \
     .args = {SQL_JSONB, SQL_JSONPATH, SQL_JSONB, SQL_BOOL},                                       \
     __VA_ARGS__}
#define ROWS(spelled, to, ...)                                                                     \
    ROW(spelled, to, 2, __VA_ARGS__), ROW(spelled, to, 3, __VA_ARGS__),                            \
        ROW(spelled, to, 4, __VA_ARGS__)

static const struct sql_function functions[] = {
    ROW("@?", SQL_BOOL, 2, .scalar = exists_operator),
    ROW("@@", SQL_BOOL, 2, .scalar = match_operator),
    ROWS("jsonb_path_exists", SQL_BOOL, .scalar = path_exists),
    ROWS("jsonb_path_match", SQL_BOOL, .scalar = path_match),
    ROWS("jsonb_path_query", SQL_JSONB, .rows = query),
    ROWS("jsonb_path_query_array", SQL_JSONB, .scalar = query_array),
    ROWS("jsonb_path_query_first", SQL_JSONB, .scalar = query_first),
};

const struct sql_function_table sql_functions_json_path = {functions, ARRAY_LEN(functions)};
