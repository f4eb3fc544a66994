/* sql_planner_equivalence.c - join conditions that follow by transitivity.
 *
 * From t.a = u.x and u.x = v.k follows t.a = v.k, so t and v can be joined before u. Columns that
 * are equal in this way form an equivalence class, and every pair of them gets an equality.
 *
 * A join tests one equality of a class: within each of its sides the members are equal already.
 * That requires each input to have at most one member, so other classes are left as written. */
#include "sql_planner_internal.h"

enum { MEMBERS_MAX = 8, CONJUNCTS_MAX = 64 }; /* bound the time of the search for a join order */

struct equivalence_class {
    struct sql_expr *members[MEMBERS_MAX];
    uint32_t count;
    relation_set relations;                 /* of the members' inputs */
    bool written[MEMBERS_MAX][MEMBERS_MAX]; /* the query has this equality */
    bool unusable;
};

static bool equates_columns(const struct conjunct *conjunct) {
    if (conjunct->used || conjunct->equivalence || !planner_is_hashable(conjunct->expr))
        return false;
    struct sql_expr **sides = conjunct->expr->args;
    return sides[0]->type == sides[1]->type &&
           sql_expr_strip_widening(sides[0])->kind == SQL_EXPR_COLUMN &&
           sql_expr_strip_widening(sides[1])->kind == SQL_EXPR_COLUMN;
}

/* Its index; set->count if it is no member. */
static uint32_t find_member(const struct equivalence_class *set, const struct sql_expr *column) {
    uint32_t i = 0;
    while (i < set->count && !sql_expr_equal(set->members[i], column))
        i++;
    return i;
}

static void add_member(struct equivalence_class *set, const struct join_inputs *inputs,
                       struct sql_expr *column) {
    relation_set relation = planner_relations(column);
    set->unusable |= set->count == MEMBERS_MAX || (set->relations & relation) != 0;
    if (set->unusable) return;
    set->members[set->count++] = column;
    for (uint32_t i = 0; i < inputs->count; i++)
        if (inputs->items[i].relations & relation) set->relations |= inputs->items[i].relations;
}

/* All columns that a chain of equalities connects with `first`. */
static struct equivalence_class collect_class(const struct planner *planner,
                                              const struct join_inputs *inputs,
                                              struct sql_expr *first) {
    struct equivalence_class set = {0};
    add_member(&set, inputs, first);
    for (uint32_t member = 0; member < set.count; member++) {
        for (uint32_t i = 0; i < planner->conjunct_count; i++) {
            if (!equates_columns(&planner->conjuncts[i])) continue;
            struct sql_expr **sides = planner->conjuncts[i].expr->args;
            bool is_left = sql_expr_equal(sides[0], set.members[member]);
            if (!is_left && !sql_expr_equal(sides[1], set.members[member])) continue;
            uint32_t other = find_member(&set, sides[is_left]);
            if (other == set.count) add_member(&set, inputs, sides[is_left]);
            if (set.unusable) return set;
            set.written[member][other] = true;
        }
    }
    return set;
}

/* `model` is any equality of the class; it supplies the operator. */
static void add_missing_pairs(struct planner *planner, const struct equivalence_class *set,
                              const struct sql_expr *model) {
    for (uint32_t a = 0; a < set->count; a++) {
        for (uint32_t b = a + 1; b < set->count; b++) {
            if (set->written[a][b]) continue;
            struct sql_expr *sides[] = {set->members[a], set->members[b]};
            struct sql_expr *equality = arena_dup(planner->arena, model, sizeof(*model));
            equality->args = arena_dup(planner->arena, sides, sizeof(sides));
            planner_add_conjunct(planner, equality);
        }
    }
}

void planner_close_equalities(struct planner *planner, const struct join_inputs *inputs) {
    if (!planner_may(planner, SQL_SWITCH_DERIVED_CONDITIONS)) return;
    for (uint32_t i = 0; i < planner->conjunct_count && planner->conjunct_count < CONJUNCTS_MAX;
         i++) {
        if (!equates_columns(&planner->conjuncts[i])) continue;
        const struct sql_expr *equality = planner->conjuncts[i].expr;
        struct equivalence_class set = collect_class(planner, inputs, equality->args[0]);
        if (set.unusable || set.count < 3) continue;
        add_missing_pairs(planner, &set, equality);
        for (uint32_t j = i; j < planner->conjunct_count; j++) {
            struct conjunct *other = &planner->conjuncts[j];
            if (equates_columns(other) && find_member(&set, other->expr->args[0]) < set.count)
                other->equivalence = i + 1;
        }
    }
}

bool planner_is_implied(const struct planner *planner, uint32_t i, relation_set joined) {
    const struct conjunct *conjunct = &planner->conjuncts[i];
    if (conjunct->equivalence == 0 || (conjunct->relations & ~joined) != 0) return false;
    for (const struct conjunct *other = planner->conjuncts; other < conjunct; other++)
        if (other->equivalence == conjunct->equivalence && !other->used &&
            (other->relations & ~joined) == 0)
            return true;
    return false;
}
