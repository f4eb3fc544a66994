/* sql_parser_window.c - OVER (...) and WINDOW w AS (...): partitions, order, frames. */
#include "mem.h"
#include "sql_parser_internal.h"

#define SQLSTATE_WINDOWING_ERROR "42P20"

struct bound {
    enum sql_frame_bound kind;
    struct ast_expr *offset;
    int position;
};

static struct bound frame_bound(struct parser *parser) {
    struct bound bound = {.kind = SQL_BOUND_CURRENT, .position = parser_position(parser)};
    if (parser_accept(parser, KW_CURRENT)) {
        parser_expect(parser, KW_ROW);
        return bound;
    }
    bool unbounded = parser_accept(parser, KW_UNBOUNDED);
    if (!unbounded) bound.offset = parser_expr(parser);
    bool before = parser_accept(parser, KW_PRECEDING);
    if (!before) parser_expect(parser, KW_FOLLOWING);
    bound.kind = before ? (unbounded ? SQL_BOUND_FIRST : SQL_BOUND_BEFORE)
                        : (unbounded ? SQL_BOUND_LAST : SQL_BOUND_AFTER);
    return bound;
}

static void check_bounds(struct parser *parser, const struct bound *start,
                         const struct bound *end) {
    const char *wrong = NULL;
    int position = end->position;
    if (start->kind == SQL_BOUND_LAST) {
        wrong = "frame start cannot be UNBOUNDED FOLLOWING";
        position = start->position;
    } else if (end->kind == SQL_BOUND_FIRST) {
        wrong = "frame end cannot be UNBOUNDED PRECEDING";
    } else if (start->kind == SQL_BOUND_CURRENT && end->kind == SQL_BOUND_BEFORE) {
        wrong = "frame starting from current row cannot have preceding rows";
    } else if (start->kind == SQL_BOUND_AFTER && end->kind < SQL_BOUND_AFTER) {
        wrong = "frame starting from following row cannot have preceding rows";
    }
    if (wrong != NULL) parser_error(parser, position, SQLSTATE_WINDOWING_ERROR, "%s", wrong);
}

static enum sql_frame_exclusion exclusion(struct parser *parser) {
    if (!parser_accept(parser, KW_EXCLUDE)) return SQL_EXCLUDE_NOTHING;
    if (parser_accept(parser, KW_GROUP)) return SQL_EXCLUDE_GROUP;
    if (parser_accept(parser, KW_TIES)) return SQL_EXCLUDE_TIES;
    bool current = parser_accept(parser, KW_CURRENT);
    parser_expect(parser, current ? KW_ROW : KW_NO);
    if (!current) parser_expect(parser, KW_OTHERS);
    return current ? SQL_EXCLUDE_CURRENT : SQL_EXCLUDE_NOTHING;
}

static void frame_clause(struct parser *parser, struct ast_window *window) {
    window->has_frame = true;
    window->frame.mode = parser_accept(parser, KW_ROWS)     ? SQL_FRAME_ROWS
                         : parser_accept(parser, KW_GROUPS) ? SQL_FRAME_GROUPS
                                                            : SQL_FRAME_RANGE;
    if (window->frame.mode == SQL_FRAME_RANGE) parser_expect(parser, KW_RANGE);
    bool between = parser_accept(parser, KW_BETWEEN);
    struct bound start = frame_bound(parser);
    struct bound end = {.kind = SQL_BOUND_CURRENT, .position = start.position};
    if (between) {
        parser_expect(parser, KW_AND);
        end = frame_bound(parser);
    }
    check_bounds(parser, &start, &end);
    window->frame.start = start.kind;
    window->frame.end = end.kind;
    window->start = start.offset;
    window->end = end.offset;
    window->frame.exclusion = exclusion(parser);
}

/* ([w] [PARTITION BY ...] [ORDER BY ...] [ROWS ...]) */
static struct ast_window *definition(struct parser *parser) {
    struct ast_window *window = ARENA_NEW(parser->arena, struct ast_window);
    window->position = parser_position(parser);
    window->frame.end = SQL_BOUND_CURRENT;
    parser_expect_self(parser, '(');
    bool frame =
        parser_at(parser, KW_ROWS) || parser_at(parser, KW_RANGE) || parser_at(parser, KW_GROUPS);
    if (parser_at_name(parser) && !parser_at(parser, KW_PARTITION) && !frame)
        window->base = parser_name(parser);
    if (parser_accept(parser, KW_PARTITION)) {
        parser_expect(parser, KW_BY);
        window->partition = parser_expr_list(parser);
    }
    if (parser_accept(parser, KW_ORDER)) parser_order(parser, &window->order, &window->order_count);
    if (!parser_at_self(parser, ')')) frame_clause(parser, window);
    parser_expect_self(parser, ')');
    return window;
}

void parser_over(struct parser *parser, struct ast_expr *call) {
    struct ast_window *window = NULL;
    parser_expect(parser, KW_OVER);
    if (parser_at_self(parser, '(')) {
        window = definition(parser);
    } else {
        window = ARENA_NEW(parser->arena, struct ast_window);
        window->position = parser_position(parser);
        window->base = parser_name(parser);
        window->whole = true;
    }
    if (parser_failed(parser)) return;
    call->over = window;
    for (size_t i = 0; i < window->partition.count; i++)
        parser_account(parser, call, window->partition.items[i]);
    for (size_t i = 0; i < window->order_count; i++)
        parser_account(parser, call, window->order[i].value);
    if (window->start != NULL) parser_account(parser, call, window->start);
    if (window->end != NULL) parser_account(parser, call, window->end);
}

void parser_windows(struct parser *parser, struct ast_select *select) {
    do {
        const char *name = parser_name(parser);
        parser_expect(parser, KW_AS);
        struct ast_window *window = definition(parser);
        window->name = name;
        select->windows =
            parser_grow(parser, select->windows, select->window_count, sizeof(window));
        select->windows[select->window_count++] = window;
    } while (parser_accept_self(parser, ','));
}
