/* feed_rules.c - where an interval ends, when rows are resent, and when the hold advances. */
#include "feed_rules.h"

hlc_timestamp feed_cut_interval(hlc_timestamp after, hlc_timestamp upto, hlc_timestamp change) {
    if (change <= after || change > upto) return upto;
    return change == after + 1 ? change : change - 1;
}

/* Whether `other` shows every visible column of `table`, with the same ID, name and type. */
static bool columns_are_in(const struct sql_table *table, const struct sql_table *other) {
    for (uint32_t i = 0; i < table->column_count; i++) {
        const struct sql_table_column *column = &table->columns[i];
        if (!sql_column_is_visible(column)) continue;
        const struct sql_table_column *match = sql_table_public_column(other, column->id);
        if (match == NULL || strcmp(match->name, column->name) != 0 ||
            match->type.type != column->type.type || match->type.typmod != column->type.typmod)
            return false;
    }
    return true;
}

bool feed_needs_reset(const struct sql_table *before, const struct sql_table *after) {
    if (sql_table_storage(before) != sql_table_storage(after)) return true;
    return !columns_are_in(before, after) || !columns_are_in(after, before);
}

bool feed_acknowledge(struct feed_progress *progress, hlc_timestamp resolved, hlc_timestamp now) {
    if (resolved > now) return false;
    progress->expiry = now + progress->ttl;
    if (resolved < progress->held) return true;
    progress->held = resolved;
    progress->scan_pending = false;
    return true;
}
