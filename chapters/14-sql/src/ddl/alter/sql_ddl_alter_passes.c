/* sql_ddl_alter_passes.c - the order in which the actions of one ALTER TABLE run.
 *
 * As in PostgreSQL (AT_PASS_* in tablecmds.c), they run by kind, and only within a kind as written.
 * So a statement can replace a constraint or a column under the same name, and a constraint may use
 * a column or a key that is listed after it.
 *
 * PostgreSQL refuses an action of the first two passes on what the statement itself has added.
 * Cairn accepts it: such an action begins a new round of passes. */
#include "sql_binder.h"
#include "sql_ddl_alter.h"

enum pass {
    PASS_DROP,
    PASS_TYPE,
    PASS_ADD_COLUMN,
    PASS_NOT_NULL,
    PASS_ADD_KEY,
    PASS_DEFAULT,
    PASS_ADD_CONSTRAINT,
    PASS_OTHER
};

/* The constraints of new columns, as actions of their own. */
struct column_constraints {
    struct ast_alter_action *items;
    size_t count;
};

static enum pass pass_of(const struct ast_alter_action *action) {
    switch (action->kind) {
    case AST_DROP_COLUMN:
    case AST_DROP_CONSTRAINT:
    case AST_DROP_NOT_NULL:
    case AST_DROP_IDENTITY:
    case AST_DROP_EXPRESSION:
        return PASS_DROP;
    case AST_CHANGE_DEFAULT:
        return action->column.default_value == NULL ? PASS_DROP : PASS_DEFAULT;
    case AST_SET_TYPE:
        return PASS_TYPE;
    case AST_ADD_COLUMN:
        return PASS_ADD_COLUMN;
    case AST_SET_NOT_NULL:
        return PASS_NOT_NULL;
    case AST_ADD_IDENTITY:
        return PASS_DEFAULT;
    case AST_ADD_CONSTRAINT: {
        enum ast_constraint_kind kind = action->add->constraints[0].kind;
        return kind == AST_PRIMARY_KEY || kind == AST_UNIQUE ? PASS_ADD_KEY : PASS_ADD_CONSTRAINT;
    }
    default:
        return PASS_OTHER;
    }
}

/* Every action reads the table's descriptor anew, and the earlier ones stay in memory. */
static enum status check_descriptors(struct ddl *ddl) {
    uint64_t bytes = sql_catalog_pinned_bytes(ddl->catalog->pins);
    (void)pace_step(arena_pace(ddl->arena), bytes);
    TRY(sql_arena_check(ddl->arena, ddl->error));
    return sql_budget_check(&ddl->context->memory, bytes, ddl->error);
}

static enum status run_action(struct alter *alter, const struct ast_alter_action *action) {
    struct ddl *ddl = alter->ddl;
    const struct sql_table *before = alter->table;
    const char *retyped = action->kind == AST_SET_TYPE ? action->name : NULL;
    struct sql_graph graph;
    if (alter->action != NULL) TRY(check_descriptors(ddl));
    if (!retyped && action->kind != AST_ADD_COLUMN && action->kind != AST_RENAME_COLUMN)
        return alter_act(alter, action);
    TRY(ddl_read_readers(ddl, &before->object, &graph));
    TRY(alter_act(alter, action));
    return ddl_keep_readers(ddl, &graph, before, alter->table, retyped, alter->writers);
}

/* Adds the column alone, and leaves its constraints to their passes. */
static enum status add_column(struct alter *alter, const struct ast_alter_action *action,
                              struct column_constraints *later) {
    struct arena *arena = alter->ddl->arena;
    const struct ast_create_table *add = action->add;
    bool exists = alter_find_column(alter, add->columns[0].name) != NULL;
    for (size_t i = 0; i < add->constraint_count && !exists; i++) {
        struct ast_create_table one = {
            .relation = add->relation, .constraints = &add->constraints[i], .constraint_count = 1};
        ARENA_GROW(arena, later->items, later->count);
        later->items[later->count++] = (struct ast_alter_action){
            .kind = AST_ADD_CONSTRAINT, .add = arena_dup(arena, &one, sizeof(one))};
    }
    struct ast_alter_action *bare = arena_dup(arena, action, sizeof(*action));
    bare->add = arena_dup(arena, add, sizeof(*add));
    bare->add->constraint_count = 0;
    return run_action(alter, bare);
}

static enum status run_pass(struct alter *alter, const struct ast_alter_table *statement,
                            enum pass pass, struct column_constraints *later) {
    for (size_t i = 0; i < later->count; i++) {
        if (pass_of(&later->items[i]) == pass) TRY(run_action(alter, &later->items[i]));
    }
    for (size_t i = 0; i < statement->action_count; i++) {
        const struct ast_alter_action *action = &statement->actions[i];
        if (pass_of(action) != pass) continue;
        TRY(pass == PASS_ADD_COLUMN ? add_column(alter, action, later) : run_action(alter, action));
    }
    return STATUS_OK;
}

/* The two passes that share one rewrite. */
static enum status drop_and_convert(struct alter *alter, const struct ast_alter_table *statement,
                                    struct column_constraints *later) {
    struct ddl *ddl = alter->ddl;
    bool retypes = false;
    alter->original = alter->table;
    alter->rewrites = false;
    alter->conversions = NULL;
    for (size_t i = 0; i < statement->action_count; i++) {
        if (statement->actions[i].kind != AST_SET_TYPE) continue;
        TRY(sql_bind_conversion(ddl_build(ddl), alter->table, &statement->actions[i], ddl->error));
        retypes = true;
    }
    TRY(run_pass(alter, statement, PASS_DROP, later));
    const struct sql_table *before = alter->table;
    if (retypes) {
        alter_begin_types(alter);
        TRY(run_pass(alter, statement, PASS_TYPE, later));
        return alter_end_types(alter, before);
    }
    return alter_end_drops(alter);
}

static enum status run_round(struct alter *alter, const struct ast_alter_table *statement) {
    struct column_constraints later = {0};
    enum status status = drop_and_convert(alter, statement, &later);
    if (status != STATUS_OK) alter->ddl->error->position = 0; /* PostgreSQL reports none */
    TRY(status);
    for (enum pass pass = PASS_ADD_COLUMN; pass <= PASS_OTHER; pass++)
        TRY(run_pass(alter, statement, pass, &later));
    return STATUS_OK;
}

static bool adds(const struct ast_alter_action *action, bool constraint, const char *name) {
    if (action->kind != AST_ADD_COLUMN && action->kind != AST_ADD_CONSTRAINT) return false;
    for (size_t i = 0; constraint && i < action->add->constraint_count; i++) {
        const char *added = action->add->constraints[i].name;
        if (added != NULL && strcmp(added, name) == 0) return true;
    }
    return !constraint && action->kind == AST_ADD_COLUMN &&
           strcmp(action->add->columns[0].name, name) == 0;
}

/* Does `next` name something that exists only after the round? */
static bool needs_new_round(const struct alter *alter, const struct ast_alter_table *round,
                            const struct ast_alter_action *next) {
    if (pass_of(next) > PASS_TYPE || next->if_exists) return false;
    bool constraint = next->kind == AST_DROP_CONSTRAINT, added = false;
    bool existed = constraint ? alter_has_constraint(alter->table, next->name)
                              : alter_find_column(alter, next->name) != NULL;
    for (size_t i = 0; i < round->action_count; i++) {
        const struct ast_alter_action *action = &round->actions[i];
        added |= adds(action, constraint, next->name);
        if (action->kind == (constraint ? AST_DROP_CONSTRAINT : AST_DROP_COLUMN))
            existed &= strcmp(action->name, next->name) != 0;
    }
    return added && !existed;
}

enum status alter_run_passes(struct alter *alter) {
    const struct ast_alter_table *statement = alter->ddl->statement->alter_table;
    struct ast_alter_table round = {.actions = statement->actions};
    for (size_t i = 0; i < statement->action_count; i++, round.action_count++) {
        if (!needs_new_round(alter, &round, &statement->actions[i])) continue;
        TRY(run_round(alter, &round));
        round = (struct ast_alter_table){.actions = &statement->actions[i]};
    }
    return run_round(alter, &round);
}
