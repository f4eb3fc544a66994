/* sql_binder_grouping_sets.c - ROLLUP, CUBE, GROUPING SETS and grouping().
 *
 * Each item of GROUP BY stands for a list of sets, and the clause for their cross product:
 *
 *   ROLLUP (a, b)                   (a, b), (a), ()
 *   CUBE (a, b)                     (a, b), (b), (a), ()
 *   c, GROUPING SETS (a, (a, b))    (c, a), (c, a, b) */
#include "sql_binder_internal.h"

enum { SETS_MAX = 4096, CUBE_ITEMS_MAX = 12, GROUPING_ARGS_MAX = 31 }; /* as in PostgreSQL */

const struct sql_aggregate bound_grouping = {.name = "grouping", .result = SQL_INT4};

/* An item of GROUP BY. An AST_ROW is the cross product of its parts, as the whole clause is. */
struct item {
    const struct ast_expr *written;
    struct item *parts; /* NULL: it is an expression */
    uint32_t key;       /* of an expression: its index in the block's groups */
    uint32_t set_count;
};

bool bind_is_grouping_set(const struct ast_expr *item) {
    return item->kind == AST_ROW || item->kind == AST_ROLLUP || item->kind == AST_CUBE ||
           item->kind == AST_GROUPING_SETS;
}

static enum status bind_item(struct binder *binder, const struct ast_expr *written,
                             struct item *out) {
    *out =
        (struct item){.written = written, .set_count = written->kind == AST_GROUPING_SETS ? 0 : 1};
    if (!bind_is_grouping_set(written)) {
        TRY(bind_group_key(binder, written, &out->key));
        return bind_check_count(binder, out->key + 1, "expressions in grouping sets");
    }
    if (written->kind == AST_CUBE && written->args.count > CUBE_ITEMS_MAX)
        return sql_error_set_at(binder->error, written->position, SQLSTATE_TOO_MANY_COLUMNS,
                                "CUBE is limited to %d elements", CUBE_ITEMS_MAX);
    out->parts = ARENA_ARRAY(binder->arena, struct item, written->args.count + 1);
    for (size_t i = 0; i < written->args.count; i++) {
        TRY(bind_item(binder, written->args.items[i], &out->parts[i]));
        if (written->kind == AST_ROW)
            out->set_count *= out->parts[i].set_count;
        else if (written->kind == AST_CUBE)
            out->set_count *= 2;
        else
            out->set_count += out->parts[i].set_count;
        if (out->set_count > SETS_MAX)
            return sql_error_set(binder->error, SQLSTATE_STATEMENT_TOO_COMPLEX,
                                 "too many grouping sets present (maximum %d)", SETS_MAX);
    }
    return STATUS_OK;
}

/* Marks the keys of the item's set with that number. */
static void mark_set(struct pace *pace, const struct item *item, uint32_t set, bool *members) {
    enum { STEPS_A_PART = 10 };
    enum ast_expr_kind kind = item->written->kind;
    if (!item->parts) {
        members[item->key] = true;
        return;
    }
    for (size_t i = 0; i < item->written->args.count && pace_step(pace, STEPS_A_PART); i++) {
        const struct item *part = &item->parts[i];
        if (kind == AST_ROW) {
            mark_set(pace, part, set % part->set_count, members);
            set /= part->set_count;
        } else if (kind == AST_ROLLUP) {
            if (i + set < item->written->args.count) mark_set(pace, part, 0, members);
        } else if (kind == AST_CUBE) {
            if ((set >> i & 1) == 0) mark_set(pace, part, 0, members);
        } else if (set >= part->set_count) {
            set -= part->set_count;
        } else {
            mark_set(pace, part, set, members);
            return;
        }
    }
}

enum status bind_grouping_sets(struct binder *binder, const struct ast_select *select) {
    const struct ast_expr clause = {.kind = AST_ROW, .args = select->group_by};
    struct pace *pace = arena_pace(binder->arena);
    struct sql_grouping_sets *sets = ARENA_NEW(binder->arena, struct sql_grouping_sets);
    struct item all;
    binder->block->select->sets = sets;
    TRY(bind_item(binder, &clause, &all));
    sets->count = all.set_count;
    sets->key_count = binder->block->select->group_count;
    sets->members = ARENA_ARRAY(binder->arena, bool *, sets->count);
    for (uint32_t set = 0; set < sets->count; set++) {
        sets->members[set] = ARENA_ARRAY(binder->arena, bool, sets->key_count + 1);
        mark_set(pace, &all, set, sets->members[set]);
    }
    if (sets->count == 1) binder->block->select->sets = NULL; /* GROUP BY (a, b) */
    TRY(sql_pace_check(pace, binder->error));
    return sql_arena_check(binder->arena, binder->error);
}

enum status bind_grouping_call(struct binder *binder, const struct ast_expr *call,
                               struct sql_expr **out) {
    uint32_t first_slot = binder->outer_count;
    if (call->args.count > GROUPING_ARGS_MAX)
        return sql_error_set_at(binder->error, call->position, "54023",
                                "GROUPING must have fewer than %d arguments",
                                GROUPING_ARGS_MAX + 1);
    *out = sql_build_node(binder->build, SQL_EXPR_AGGREGATE, SQL_INT4, (uint32_t)call->args.count,
                          call->position);
    (*out)->aggregate.aggregate = &bound_grouping;
    TRY(bind_args(binder, call, &(*out)->args));
    return bind_place_aggregate(binder, binder->block, first_slot, out);
}

bool bound_always_groups_by(const struct bound_select *select, uint32_t key) {
    for (uint32_t set = 0; select->sets && set < select->sets->count; set++)
        if (!sql_grouping_set_has(select->sets, set, key)) return false;
    return true;
}
