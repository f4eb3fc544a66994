/* sql_tsquery.c - building, parsing and opening a tsquery.
 *
 * A value begins with the number of its nodes, so that shorter queries sort first. A node begins
 * with its kind. A lexeme goes on with its weights, whether it is a prefix, its text and a NUL; a
 * phrase with its distance. */
#include "sql_tsquery.h"

#include "scan.h"

enum { STEPS_PER_NODE = 100 };

/* The lowest precedence: among the deferred operators, it stands for a left parenthesis. */
#define PARENTHESIS SQL_TSQUERY_LEXEME

int sql_tsquery_precedence(enum sql_tsquery_kind kind) {
    static const int precedences[] = {[SQL_TSQUERY_OR] = 1,
                                      [SQL_TSQUERY_AND] = 2,
                                      [SQL_TSQUERY_PHRASE] = 3,
                                      [SQL_TSQUERY_NOT] = 4};
    return precedences[kind];
}

bool sql_tsquery_get_node(struct reader *reader, uint8_t kind, struct sql_tsquery_node *out) {
    *out = (struct sql_tsquery_node){.kind = (enum sql_tsquery_kind)kind};
    if (kind == SQL_TSQUERY_PHRASE) out->distance = get_u16be(reader);
    if (kind == SQL_TSQUERY_LEXEME) {
        out->weights = get_u8(reader);
        out->prefix = get_u8(reader) != 0;
        out->text = get_cstring(reader);
    }
    return reader_ok(reader) && kind <= SQL_TSQUERY_PHRASE && out->distance <= SQL_DISTANCE_MAX;
}

void sql_tsquery_put_node(const struct sql_tsquery_node *node, struct buf *out) {
    if (node->kind == SQL_TSQUERY_PHRASE) put_u16be(out, (uint16_t)node->distance);
    if (node->kind != SQL_TSQUERY_LEXEME) return;
    put_u8(out, node->weights);
    put_u8(out, node->prefix);
    buf_append_slice(out, node->text);
    put_u8(out, 0);
}

static struct reader read_nodes(struct slice bytes) {
    return reader_of(bytes.len < sizeof(uint32_t) ? SLICE_EMPTY
                                                  : slice_from(bytes, sizeof(uint32_t)));
}

uint32_t sql_tsquery_count(struct slice bytes) {
    struct sql_tsquery_node node;
    uint32_t count = 0, operands = 0;
    for (struct reader reader = read_nodes(bytes); reader.len > 0; count++) {
        if (!sql_tsquery_get_node(&reader, get_u8(&reader), &node)) return 0;
        uint32_t takes = node.kind == SQL_TSQUERY_LEXEME ? 0 : node.kind == SQL_TSQUERY_NOT ? 1 : 2;
        if (operands < takes) return 0;
        operands = operands - takes + 1;
    }
    return operands == 1 && count <= SQL_TSQUERY_NODES_MAX ? count : 0;
}

struct sql_tsquery sql_tsquery_open(struct arena *arena, struct slice bytes) {
    struct sql_tsquery query = {.count = sql_tsquery_count(bytes)};
    query.nodes = ARENA_ARRAY(arena, struct sql_tsquery_node, query.count + 1);
    uint32_t *operands = ARENA_ARRAY(arena, uint32_t, query.count + 1), depth = 0;
    struct reader reader = read_nodes(bytes);
    for (uint32_t i = 0; i < query.count; i++) {
        struct sql_tsquery_node *node = &query.nodes[i];
        (void)sql_tsquery_get_node(&reader, get_u8(&reader), node);
        if (node->kind != SQL_TSQUERY_LEXEME) {
            node->right = operands[--depth];
            node->left = node->kind == SQL_TSQUERY_NOT ? node->right : operands[--depth];
        }
        operands[depth++] = i;
    }
    return query;
}

/* ---- building -------------------------------------------------------------------------------- */

/* `before` and `after` are the positions that stop words took at its two ends. An operand that has
 * vanished has its whole width in both. */
struct operand {
    bool vanished;
    uint32_t before, after;
};

struct deferred {
    enum sql_tsquery_kind kind;
    uint32_t distance;
};

static bool pop(struct buf *stack, void *out, size_t size_bytes) {
    if (stack->len < size_bytes) return false;
    stack->len -= size_bytes;
    memcpy(out, stack->data + stack->len, size_bytes);
    return true;
}

static void emit(struct sql_tsquery_builder *builder, const struct sql_tsquery_node *node) {
    put_u8(&builder->bytes, (uint8_t)node->kind);
    sql_tsquery_put_node(node, &builder->bytes);
    builder->count++;
}

static void push(struct sql_tsquery_builder *builder, struct operand operand) {
    buf_append(&builder->operands, &operand, sizeof operand);
}

void sql_tsquery_push_lexeme(struct sql_tsquery_builder *builder, struct sql_tsquery_node lexeme) {
    emit(builder, &lexeme);
    push(builder, (struct operand){0});
}

void sql_tsquery_push_stop_word(struct sql_tsquery_builder *builder) {
    push(builder, (struct operand){.vanished = true});
}

void sql_tsquery_push_query(struct sql_tsquery_builder *builder, struct slice query) {
    struct reader nodes = read_nodes(query);
    buf_append(&builder->bytes, nodes.data, nodes.len);
    builder->count += sql_tsquery_count(query);
    push(builder, (struct operand){.vanished = nodes.len == 0});
}

static uint32_t limit_distance(uint32_t distance) {
    return distance < SQL_DISTANCE_MAX ? distance : SQL_DISTANCE_MAX;
}

/* `gap` is the distance between the nearest lexemes of the two. */
static struct operand join_phrase(struct operand left, struct operand right, uint32_t gap) {
    return (struct operand){left.vanished && right.vanished, left.vanished ? gap : left.before,
                            right.vanished ? gap : right.after};
}

void sql_tsquery_apply(struct sql_tsquery_builder *builder, enum sql_tsquery_kind kind,
                       uint32_t distance) {
    struct operand left = {0}, right = {0}, result = {0};
    (void)pop(&builder->operands, &right, sizeof right);
    if (kind != SQL_TSQUERY_NOT) (void)pop(&builder->operands, &left, sizeof left);
    uint32_t gap = limit_distance(left.after + distance + right.before);
    if (kind == SQL_TSQUERY_PHRASE)
        result = join_phrase(left, right, gap);
    else if (left.vanished && right.vanished)
        result = left.before > right.before ? left : right;
    else if (left.vanished || kind == SQL_TSQUERY_NOT)
        result = right;
    else if (right.vanished)
        result = left;
    if (!left.vanished && !right.vanished)
        emit(builder, &(struct sql_tsquery_node){.kind = kind, .distance = gap});
    push(builder, result);
}

/* Applies the deferred operators that bind at least as tightly as `kind`. */
static void reduce(struct sql_tsquery_builder *builder, enum sql_tsquery_kind kind) {
    struct deferred top;
    while (pop(&builder->deferred, &top, sizeof top)) {
        if (sql_tsquery_precedence(top.kind) < sql_tsquery_precedence(kind)) {
            buf_append(&builder->deferred, &top, sizeof top);
            return;
        }
        sql_tsquery_apply(builder, top.kind, top.distance);
    }
}

void sql_tsquery_defer(struct sql_tsquery_builder *builder, enum sql_tsquery_kind kind,
                       uint32_t distance) {
    if (kind != SQL_TSQUERY_NOT && kind != PARENTHESIS) reduce(builder, kind);
    buf_append(&builder->deferred, &(struct deferred){kind, distance}, sizeof(struct deferred));
}

enum status sql_tsquery_check(const struct sql_tsquery_builder *builder, struct arena *arena,
                              struct sql_error *error) {
    size_t nodes = builder->count + builder->deferred.len / sizeof(struct deferred);
    if (nodes > SQL_TSQUERY_NODES_MAX || builder->bytes.len > SQL_TSQUERY_MAX_BYTES)
        return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED, "tsquery is too large");
    (void)pace_step(arena_pace(arena), STEPS_PER_NODE);
    return sql_arena_check(arena, error);
}

enum status sql_tsquery_end(struct sql_tsquery_builder *builder, struct arena *arena,
                            enum status status, struct slice *out, struct sql_error *error) {
    if (status == STATUS_OK) {
        reduce(builder, SQL_TSQUERY_OR);
        size_t len = builder->bytes.len;
        uint8_t *bytes = arena_alloc(arena, sizeof(uint32_t) + len);
        store_u32be(bytes, builder->count);
        if (len > 0) memcpy(bytes + sizeof(uint32_t), builder->bytes.data, len);
        *out = slice_of(bytes, sizeof(uint32_t) + len);
        status = sql_tsquery_check(builder, arena, error);
    }
    buf_deinit(&builder->bytes);
    buf_deinit(&builder->operands);
    buf_deinit(&builder->deferred);
    return status;
}

enum status sql_tsquery_check_distance(int64_t distance, struct sql_error *error) {
    if (distance >= 0 && distance <= SQL_DISTANCE_MAX) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                         "distance in phrase operator must be an integer value between zero and %d "
                         "inclusive",
                         SQL_DISTANCE_MAX);
}

/* ---- parsing --------------------------------------------------------------------------------- */

struct query_parser {
    struct sql_tsquery_builder builder;
    struct slice text, rest;
    struct buf word;
    bool after_operand;
    uint32_t open_parentheses;
    sql_tsquery_normalizer *normalize;
    void *arg;
    struct sql_error *error;
};

static enum status malformed(const struct query_parser *parser) {
    return sql_search_syntax_error("syntax error in tsquery", parser->text, parser->error);
}

/* ":*AB" */
static void parse_modifiers(struct slice *rest, struct sql_tsquery_node *word) {
    if (!scan_take(rest, ':')) return;
    for (;; *rest = slice_from(*rest, 1)) {
        int weight = sql_weight_of(scan_peek(*rest));
        if (weight >= 0)
            word->weights |= (uint8_t)(1 << weight);
        else if (scan_peek(*rest) == '*')
            word->prefix = true;
        else
            return;
    }
}

static enum status parse_operand(struct query_parser *parser) {
    if (scan_take(&parser->rest, '!')) {
        sql_tsquery_defer(&parser->builder, SQL_TSQUERY_NOT, 0);
        return STATUS_OK;
    }
    if (scan_take(&parser->rest, '(')) {
        sql_tsquery_defer(&parser->builder, PARENTHESIS, 0);
        parser->open_parentheses++;
        return STATUS_OK;
    }
    if (strchr(SQL_TSQUERY_DELIMITERS, parser->rest.data[0]) ||
        !sql_lexeme_parse(&parser->rest, SQL_TSQUERY_DELIMITERS, &parser->word))
        return malformed(parser);
    struct sql_tsquery_node word = {.text = buf_slice(&parser->word)};
    TRY(sql_lexeme_check(word.text, parser->error));
    parse_modifiers(&parser->rest, &word);
    parser->after_operand = true;
    if (parser->normalize)
        return parser->normalize(parser->arg, &parser->builder, word, parser->error);
    sql_tsquery_push_lexeme(&parser->builder, word);
    return STATUS_OK;
}

static enum status parse_operator(struct query_parser *parser) {
    struct slice *rest = &parser->rest;
    if (parser->open_parentheses > 0 && scan_take(rest, ')')) {
        reduce(&parser->builder, SQL_TSQUERY_OR);
        parser->builder.deferred.len -= sizeof(struct deferred);
        parser->open_parentheses--;
        return STATUS_OK;
    }
    struct deferred next = {SQL_TSQUERY_PHRASE, 1};
    if (scan_take(rest, '&')) {
        next.kind = SQL_TSQUERY_AND;
    } else if (scan_take(rest, '|')) {
        next.kind = SQL_TSQUERY_OR;
    } else {
        if (!scan_take(rest, '<')) return malformed(parser);
        if (is_digit(scan_peek(*rest)))
            next.distance = sql_search_take_number(rest);
        else if (!scan_take(rest, '-'))
            return malformed(parser);
        TRY(sql_tsquery_check_distance(next.distance, parser->error));
        if (!scan_take(rest, '>') || rest->len == 0) return malformed(parser);
    }
    sql_tsquery_defer(&parser->builder, next.kind, next.distance);
    parser->after_operand = false;
    return STATUS_OK;
}

static enum status parse_all(struct query_parser *parser, struct arena *arena) {
    while ((parser->rest = scan_blanks(parser->rest)).len > 0) {
        TRY(parser->after_operand ? parse_operator(parser) : parse_operand(parser));
        TRY(sql_tsquery_check(&parser->builder, arena, parser->error));
    }
    if (!parser->after_operand && parser->builder.deferred.len > 0)
        return sql_search_syntax_error("no operand in tsquery", parser->text, parser->error);
    return parser->open_parentheses > 0 ? malformed(parser) : STATUS_OK;
}

enum status sql_tsquery_parse(struct arena *arena, struct slice text,
                              sql_tsquery_normalizer *normalize, void *arg, struct slice *out,
                              struct sql_error *error) {
    struct query_parser parser = {
        .text = text, .rest = text, .normalize = normalize, .arg = arg, .error = error};
    enum status status = parse_all(&parser, arena);
    buf_deinit(&parser.word);
    return sql_tsquery_end(&parser.builder, arena, status, out, error);
}
