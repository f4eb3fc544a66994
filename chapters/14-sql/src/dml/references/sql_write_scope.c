/* sql_write_scope.c - see the header. */
#include "sql_write_scope.h"

static bool assigns(const struct sql_plan_write *write, uint32_t column) {
    for (uint32_t a = 0; a < write->assignment_count; a++)
        if (write->assignments[a].column == column) return true;
    return false;
}

/* Can the write give the column another value in a row that exists? */
static bool may_change(const struct sql_plan_write *write, uint32_t column) {
    if (assigns(write, column)) return true;
    const struct sql_table_column *described = &write->table->columns[column];
    return write->assignment_count > 0 &&
           (write->table->trigger_count > 0 || described->generation == AST_STORED ||
            described->state != SQL_PUBLIC);
}

bool sql_write_may_need_parent(const struct sql_plan *plan, const struct sql_foreign_key *key) {
    if (plan == NULL || plan->kind == SQL_PLAN_INSERT || key->state != SQL_PUBLIC) return true;
    const struct sql_table *table = plan->write.table;
    for (uint32_t i = 0; i < key->column_count; i++)
        for (uint32_t c = 0; c < table->column_count; c++)
            if (table->columns[c].id == key->column_ids[i] && may_change(&plan->write, c))
                return true;
    return false;
}

/* Children refer to the columns of a unique index. */
static bool affects_keys(const struct sql_plan *plan,
                         bool (*changes)(const struct sql_plan_write *write, uint32_t column)) {
    if (plan == NULL || plan->kind == SQL_PLAN_DELETE) return true;
    const struct sql_table *table = plan->write.table;
    for (uint32_t i = 0; i < table->index_count; i++) {
        const struct sql_index *index = &table->indexes[i];
        for (uint32_t c = 0; index->unique && c < index->column_count; c++)
            if (!index->columns[c].expression && changes(&plan->write, index->columns[c].column))
                return true;
    }
    return false;
}

bool sql_write_may_affect_children(const struct sql_plan *plan) {
    return affects_keys(plan, may_change);
}

bool sql_write_removes_keys(const struct sql_plan *plan) { return affects_keys(plan, assigns); }
