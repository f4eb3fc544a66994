/* sql_format_search.c - the formats of tsquery, and of regconfig.
 *
 * A regconfig is stored as its configuration's name. It needs no catalog, because the list of
 * configurations is fixed. */
#include <strings.h>

#include "scan.h"
#include "sql_format.h"
#include "sql_tsquery.h"

/* ---- tsquery --------------------------------------------------------------------------------- */

/* The binary format lists the nodes from the root, so in the reverse of our order. */
enum { WIRE_LEXEME = 1, WIRE_OPERATOR = 2, ALL_WEIGHTS = 0xF };

static void print_lexeme(const struct sql_tsquery_node *node, struct buf *out) {
    sql_lexeme_print(node->text, out);
    if (node->prefix || node->weights != 0) buf_append_string(out, node->prefix ? ":*" : ":");
    for (int weight = sql_weight_of('A'); weight >= 0; weight--)
        if (node->weights & 1 << weight) put_u8(out, (uint8_t)SQL_WEIGHT_LETTERS[weight]);
}

static void print_operator(const struct sql_tsquery_node *node, struct buf *out) {
    static const char *const symbols[] = {"", "!", " & ", " | ", " <-> "};
    if (node->kind == SQL_TSQUERY_PHRASE && node->distance != 1)
        buf_printf(out, " <%u> ", node->distance);
    else
        buf_append_string(out, symbols[node->kind]);
}

/* What remains to be printed. A stack of these takes the place of recursion. */
struct print_step {
    uint32_t node;
    enum { PRINT_OPERAND, PRINT_ENCLOSED, PRINT_OPERATOR, PRINT_CLOSE } what;
};

/* Phrases do not associate, so one on the right of another needs parentheses too. */
static struct print_step operand_step(struct sql_tsquery query, uint32_t parent, bool right) {
    const struct sql_tsquery_node *outer = &query.nodes[parent];
    uint32_t operand = right ? outer->right : outer->left;
    enum sql_tsquery_kind kind = query.nodes[operand].kind;
    bool enclosed = kind != SQL_TSQUERY_LEXEME &&
                    (sql_tsquery_precedence(kind) < sql_tsquery_precedence(outer->kind) ||
                     (right && kind == SQL_TSQUERY_PHRASE && outer->kind == kind));
    return (struct print_step){operand, enclosed ? PRINT_ENCLOSED : PRINT_OPERAND};
}

static void print_query(const struct sql_datum *value, const struct sql_clock *clock,
                        struct buf *out) {
    struct arena arena = {0};
    struct sql_tsquery query = sql_tsquery_open(&arena, value->text);
    struct print_step *stack = ARENA_ARRAY(&arena, struct print_step, 2 * query.count + 1);
    size_t depth = query.count > 0;
    stack[0] = (struct print_step){query.count - 1, PRINT_OPERAND};
    while (depth > 0) {
        struct print_step step = stack[--depth];
        const struct sql_tsquery_node *node = &query.nodes[step.node];
        if (step.what == PRINT_CLOSE) {
            buf_append_string(out, " )");
        } else if (step.what == PRINT_ENCLOSED) {
            buf_append_string(out, "( ");
            stack[depth++] = (struct print_step){step.node, PRINT_CLOSE};
            stack[depth++] = (struct print_step){step.node, PRINT_OPERAND};
        } else if (step.what == PRINT_OPERATOR) {
            print_operator(node, out);
        } else if (node->kind == SQL_TSQUERY_LEXEME) {
            print_lexeme(node, out);
        } else {
            stack[depth++] = operand_step(query, step.node, true);
            stack[depth++] = (struct print_step){step.node, PRINT_OPERATOR};
            if (node->kind != SQL_TSQUERY_NOT)
                stack[depth++] = operand_step(query, step.node, false);
        }
    }
    arena_deinit(&arena);
    pace_give_way(clock ? clock->pace : NULL, value->text.len);
}

static enum status parse_query(const struct sql_input *input, struct slice text,
                               struct sql_datum *out, struct sql_error *error) {
    return sql_tsquery_parse(input->arena, text, NULL, NULL, &out->text, error);
}

static void send_query(const struct sql_datum *value, struct buf *out) {
    struct arena arena = {0};
    struct sql_tsquery query = sql_tsquery_open(&arena, value->text);
    put_u32be(out, query.count);
    for (uint32_t i = query.count; i-- > 0;) {
        const struct sql_tsquery_node *node = &query.nodes[i];
        put_u8(out, node->kind == SQL_TSQUERY_LEXEME ? WIRE_LEXEME : WIRE_OPERATOR);
        if (node->kind != SQL_TSQUERY_LEXEME) put_u8(out, (uint8_t)node->kind);
        sql_tsquery_put_node(node, out);
    }
    arena_deinit(&arena);
}

static bool recv_node(struct reader *reader, struct sql_tsquery_node *node) {
    uint8_t tag = get_u8(reader);
    if (!sql_tsquery_get_node(reader, tag == WIRE_OPERATOR ? get_u8(reader) : 0, node))
        return false;
    if (node->kind != SQL_TSQUERY_LEXEME) return true;
    return tag == WIRE_LEXEME && node->weights <= ALL_WEIGHTS && node->text.len > 0 &&
           node->text.len <= SQL_LEXEME_MAX_BYTES && sql_text_valid(node->text);
}

static enum status recv_query(const struct sql_input *input, struct slice bytes,
                              struct sql_datum *out, struct sql_error *error) {
    struct reader reader = reader_of(bytes);
    uint32_t count = get_u32be(&reader);
    if (count > SQL_TSQUERY_NODES_MAX || count > bytes.len)
        return sql_binary_error(SQL_TSQUERY, error);
    struct sql_tsquery_node *nodes = ARENA_ARRAY(input->arena, struct sql_tsquery_node, count + 1);
    for (uint32_t i = 0; i < count; i++)
        if (!recv_node(&reader, &nodes[i])) return sql_binary_error(SQL_TSQUERY, error);
    struct sql_tsquery_builder builder = {0};
    for (uint32_t i = count; i-- > 0;) {
        if (nodes[i].kind == SQL_TSQUERY_LEXEME)
            sql_tsquery_push_lexeme(&builder, nodes[i]);
        else
            sql_tsquery_apply(&builder, nodes[i].kind, nodes[i].distance);
    }
    TRY(sql_tsquery_end(&builder, input->arena, STATUS_OK, &out->text, error));
    bool is_tree = reader_done(&reader) && sql_tsquery_count(out->text) == count;
    return is_tree ? STATUS_OK : sql_binary_error(SQL_TSQUERY, error);
}

const struct sql_format sql_format_tsquery = {print_query, parse_query, send_query, recv_query,
                                              NULL};

/* ---- regconfig ------------------------------------------------------------------------------- */

const struct sql_configuration sql_configurations[SQL_CONFIGURATION_COUNT] = {{"simple", 3748},
                                                                              {"english", 13164}};

static void print_configuration(const struct sql_datum *value, const struct sql_clock *clock,
                                struct buf *out) {
    (void)clock;
    buf_append_slice(out, value->text);
}

/* Takes `name`, in any case or in double quotes, from the front of `rest`. */
static bool take_name(struct slice *rest, const char *name) {
    struct slice at = *rest;
    bool quoted = scan_take(&at, '"');
    size_t len = strlen(name);
    if (at.len < len || (quoted ? strncmp : strncasecmp)((const char *)at.data, name, len) != 0)
        return false;
    at = slice_from(at, len);
    if (quoted && !scan_take(&at, '"')) return false;
    *rest = at;
    return true;
}

static enum status parse_configuration(const struct sql_input *input, struct slice text,
                                       struct sql_datum *out, struct sql_error *error) {
    struct slice name = scan_trim(text), rest = name;
    (void)input;
    if (take_name(&rest, "pg_catalog") && scan_take(&rest, '.')) name = rest;
    for (size_t i = 0; i < SQL_CONFIGURATION_COUNT; i++) {
        rest = name;
        out->text = slice_of_string(sql_configurations[i].name);
        if (take_name(&rest, sql_configurations[i].name) && rest.len == 0) return STATUS_OK;
    }
    return sql_error_set(error, SQLSTATE_UNDEFINED_OBJECT,
                         "text search configuration \"%.*s\" does not exist", sql_shown_bytes(text),
                         (const char *)text.data);
}

static void send_configuration(const struct sql_datum *value, struct buf *out) {
    for (size_t i = 0; i < SQL_CONFIGURATION_COUNT; i++)
        if (slice_equal(value->text, slice_of_string(sql_configurations[i].name)))
            put_u32be(out, sql_configurations[i].oid);
}

static enum status recv_configuration(const struct sql_input *input, struct slice bytes,
                                      struct sql_datum *out, struct sql_error *error) {
    struct reader reader = reader_of(bytes);
    uint32_t oid = get_u32be(&reader);
    (void)input;
    for (size_t i = 0; i < SQL_CONFIGURATION_COUNT && reader_done(&reader); i++) {
        out->text = slice_of_string(sql_configurations[i].name);
        if (sql_configurations[i].oid == oid) return STATUS_OK;
    }
    return sql_binary_error(SQL_REGCONFIG, error);
}

const struct sql_format sql_format_regconfig = {print_configuration, parse_configuration,
                                                send_configuration, recv_configuration, NULL};
