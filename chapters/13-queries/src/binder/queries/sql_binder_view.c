/* sql_binder_view.c - views: a table's name that stands for a query. */
#include "sql_binder_internal.h"
#include "sql_parser.h"

/* How deep views may use views: each is bound and planned within the other. */
enum { VIEWS_DEPTH_MAX = 16 };

/* The query's names were known where the view was made: nothing around it counts. */
static enum status bind_query(struct binder *binder, const struct sql_table *view,
                              struct bound_select **out) {
    struct ast_script script;
    struct block *around = binder->block;
    struct bound_with *withs = binder->withs;
    struct sql_expansions *expansions = binder->build->expansions;
    TRY(sql_parse(binder->arena, slice_of_string(view->query), &script, binder->error));
    if (binder->views == VIEWS_DEPTH_MAX) {
        return sql_error_set(binder->error, SQLSTATE_STATEMENT_TOO_COMPLEX,
                             "views are nested deeper than %d", VIEWS_DEPTH_MAX);
    }
    const struct sql_table *outer_view = binder->view;
    binder->view = view;
    binder->views++;
    binder->block = NULL;
    binder->withs = NULL;
    binder->build->expansions = NULL; /* they are of another text */
    bool stored_text = binder->build->stored_text;
    binder->build->stored_text = true;
    enum status status = bind_select(binder, script.statements[0]->select, 0, out);
    binder->build->stored_text = stored_text;
    binder->block = around;
    binder->withs = withs;
    binder->build->expansions = expansions;
    binder->views--;
    binder->view = outer_view;
    return status;
}

enum status bind_view(struct binder *binder, const struct sql_table *view, const char *alias,
                      struct bound_relation *out) {
    struct bound_select *query = NULL;
    TRY(bind_query(binder, view, &query));
    uint32_t count = view->column_count;
    while (count > 0 && view->columns[count - 1].hidden)
        count--;
    /* TABLE t, and t has more now */
    if (query->visible_count > count) query->visible_count = count;
    *out = bound_subquery_relation(binder, query, alias != NULL ? alias : view->object.name);
    struct bound_column *columns =
        arena_dup(binder->arena, out->columns, sizeof(*columns) * out->column_count);
    for (uint32_t i = 0; i < out->column_count; i++)
        columns[i].name = view->columns[i].name;
    out->columns = columns;
    return STATUS_OK;
}
