/* sql_ddl_alter_view.c - keeps the meaning of views while ALTER TABLE changes what they read.
 *
 * A view is stored as text, in which every table has its schema and every `*` is written out. If a
 * change would make the text fail or mean something else, each FROM item that names the table gets
 * an alias that restores the names that the view knows:
 *
 *   FROM public.person   becomes   FROM public.member person(id, nick)
 *
 * The rest of the query stays as it is, so no name in it can be captured, and USING and NATURAL
 * join the same columns. Binding the new text proves that. */
#include <ctype.h>

#include "sql_ddl_alter.h"
#include "sql_lexer.h"

struct alter_views {
    const struct sql_table *table; /* before the action */
    struct sql_catalog_tables views;
    struct ddl_view_names *names; /* of each view */
};

/* How a view stores 't'::regclass. */
static const char *regclass_literal(struct arena *arena, const struct sql_table *table) {
    const char *name = sql_quote_qualified(arena, table->schema, table->name);
    return sql_quote_literal(arena, slice_of_string(name));
}

/* ---- editing a query ------------------------------------------------------------------------- */

struct editor {
    struct arena *arena;
    const struct sql_table *before, *after;
    struct sql_token *tokens; /* the last is TOKEN_END */
    size_t at;
    const uint8_t *copied; /* the text is in `out` up to here */
    struct buf out;
};

static enum status read_tokens(struct editor *editor, const char *text, struct sql_error *error) {
    struct sql_lexer lexer;
    size_t count = 0;
    sql_lexer_init(&lexer, editor->arena, slice_of_string(text));
    do {
        ARENA_GROW(editor->arena, editor->tokens, count);
        TRY(sql_lexer_next(&lexer, &editor->tokens[count], error));
    } while (editor->tokens[count++].kind != TOKEN_END);
    return STATUS_OK;
}

/* Leaves out the tokens from `first` up to the current one. */
static void cut(struct editor *editor, size_t first) {
    struct slice last = editor->tokens[editor->at - 1].source;
    const uint8_t *begin = editor->tokens[first].source.data;
    buf_append(&editor->out, editor->copied, (size_t)(begin - editor->copied));
    editor->copied = last.data + last.len;
    /* In FROM"s".t, only the quote separates the two words. */
    if (*begin == '"' && isalpha(begin[-1])) buf_append_byte(&editor->out, ' ');
}

static bool is_name(const struct sql_token *token, const char *name) {
    return (token->kind == TOKEN_IDENTIFIER || token->kind == TOKEN_KEYWORD) &&
           strcmp(token->name, name) == 0;
}

static bool is_among(const char *const *names, uint32_t count, const char *name) {
    for (uint32_t i = 0; i < count; i++)
        if (names[i] != NULL && strcmp(names[i], name) == 0) return true;
    return false;
}

/* A name for a new column that the query cannot mean. */
static const char *unused_name(const struct editor *editor, const char *const *known,
                               const struct sql_table_column *column) {
    for (unsigned n = 1;; n++) {
        const char *name = arena_printf(editor->arena, "added_%u_%u", column->id, n);
        bool used = is_among(known, editor->before->column_count, name) ||
                    sql_table_find_column(editor->after, name) >= 0;
        for (const struct sql_token *token = editor->tokens; token->kind != TOKEN_END; token++)
            used |= is_name(token, name);
        if (!used) return name;
    }
}

/* "(a, b)", up to the last column that needs an alias; or "". `known`: by places in `before`. */
static const char *column_aliases(const struct editor *editor, const char *const *known) {
    const char *list = "", *needed = "";
    for (uint32_t i = 0; i < editor->after->column_count; i++) {
        const struct sql_table_column *column = &editor->after->columns[i];
        if (!sql_column_is_visible(column)) break;
        const struct sql_table_column *old = sql_table_public_column(editor->before, column->id);
        bool is_known = old && !old->hidden; /* a view's new column takes the hidden one's id */
        const char *name =
            is_known ? known[old - editor->before->columns] : unused_name(editor, known, column);
        list = arena_printf(editor->arena, "%s%s%s", list, i == 0 ? "(" : ", ",
                            sql_quote_name(editor->arena, name));
        if (strcmp(name, column->name) != 0) needed = list;
    }
    return needed[0] == '\0' ? "" : arena_printf(editor->arena, "%s)", needed);
}

/* Replaces [TABLE] [ONLY] schema.table [*] [[AS] alias [(columns)]], at the name. */
static void edit_mention(struct editor *editor, bool has_alias) {
    const struct sql_token *tokens = editor->tokens;
    const char **known = ARENA_ARRAY(editor->arena, const char *, editor->before->column_count);
    const char *alias = editor->before->name;
    size_t first = editor->at, at = first + 1;
    for (uint32_t i = 0; i < editor->before->column_count; i++)
        known[i] = editor->before->columns[i].name;
    while (tokens[at].self == '.')
        at += 2;
    at += slice_equal(tokens[at].source, SLICE_LITERAL("*"));
    if (has_alias) {
        at += tokens[at].keyword == KW_AS;
        alias = tokens[at++].name;
    }
    if (has_alias && tokens[at].self == '(') {
        for (uint32_t i = 0; tokens[at].self != ')'; at += 2)
            known[i++] = tokens[at + 1].name;
        at++;
    }
    size_t lead = first - 1 - (tokens[first - 1].keyword == KW_ONLY);
    /* Release 0.3 did not write out TABLE t, which takes no alias. */
    bool is_command = tokens[lead].keyword == KW_TABLE;
    const char *columns = column_aliases(editor, known);
    editor->at = at;
    cut(editor, is_command ? lead : first);
    if (is_command) buf_append_string(&editor->out, "SELECT * FROM ");
    sql_put_qualified(&editor->out, editor->after->schema, editor->after->name);
    if (columns[0] != '\0' || strcmp(alias, editor->after->name) != 0)
        buf_printf(&editor->out, " %s%s", sql_quote_name(editor->arena, alias), columns);
    if (tokens[at].name != NULL && tokens[at].source.data == editor->copied)
        buf_append_byte(&editor->out, ' ');
}

static void edit_regclass(struct editor *editor) {
    size_t first = editor->at++;
    cut(editor, first);
    buf_append_string(&editor->out, regclass_literal(editor->arena, editor->after));
}

/* schema.table.column loses its schema, because an alias has none. */
static void edit_other(struct editor *editor) {
    size_t first = editor->at++;
    const struct sql_token *token = &editor->tokens[first];
    if (!is_name(token, editor->before->schema) || token[1].self != '.' ||
        !is_name(&token[2], editor->before->name) || token[3].self != '.')
        return;
    editor->at++;
    cut(editor, first);
}

static enum status edit_query(struct alter *alter, const struct ddl_view_names *names,
                              struct sql_table *view) {
    struct editor editor = {.arena = alter->ddl->arena,
                            .before = alter->views->table,
                            .after = alter->table,
                            .copied = (const uint8_t *)view->query};
    TRY(read_tokens(&editor, view->query, alter->ddl->error));
    while (editor.tokens[editor.at].kind != TOKEN_END) {
        const struct sql_table_mention *mention = NULL;
        for (size_t i = 0; i < names->mention_count; i++) {
            if (names->mentions[i].position == editor.tokens[editor.at].position &&
                names->mentions[i].table_id == editor.before->id)
                mention = &names->mentions[i];
        }
        if (mention == NULL)
            edit_other(&editor);
        else if (editor.tokens[editor.at].kind == TOKEN_STRING)
            edit_regclass(&editor);
        else
            edit_mention(&editor, mention->has_alias);
    }
    buf_append_string(&editor.out, (const char *)editor.copied);
    view->query = arena_string(editor.arena, buf_slice(&editor.out));
    buf_deinit(&editor.out);
    return sql_arena_check(editor.arena, alter->ddl->error);
}

/* ---- around an action ------------------------------------------------------------------------ */

enum status alter_note_views(struct alter *alter) {
    struct ddl *ddl = alter->ddl;
    struct sql_catalog_tables all;
    enum ast_alter_kind kind = alter->action->kind;
    struct alter_views *noted = alter->views = ARENA_NEW(ddl->arena, struct alter_views);
    if (kind != AST_ADD_COLUMN && kind != AST_DROP_COLUMN && kind != AST_SET_TYPE &&
        kind != AST_RENAME_TABLE && kind != AST_RENAME_COLUMN && kind != AST_DROP_CONSTRAINT)
        return STATUS_OK;
    const char *literal = regclass_literal(ddl->arena, alter->table);
    TRY(ddl_search_all(ddl, &all));
    TRY(ddl_watch(ddl, alter->table->id));
    noted->table = alter->table;
    noted->views.items = all.items;
    for (size_t i = 0; i < all.count; i++) {
        const struct sql_table *view = all.items[i];
        bool quotes = kind == AST_RENAME_TABLE && view->query && strstr(view->query, literal);
        if (!quotes && !sql_table_uses(view, alter->table->id)) continue;
        TRY(ddl_watch(ddl, view->id));
        noted->views.items[noted->views.count++] = view;
    }
    noted->names = ARENA_ARRAY(ddl->arena, struct ddl_view_names, noted->views.count);
    for (size_t i = 0; i < noted->views.count; i++)
        TRY(ddl_check_view(ddl, noted->views.items[i], &noted->names[i]));
    return STATUS_OK;
}

static enum status keeps_meaning(struct ddl *ddl, const struct sql_table *view, uint64_t meaning,
                                 bool *keeps) {
    struct ddl_view_names now;
    enum status status = ddl_check_view(ddl, view, &now);
    *keeps = status == STATUS_OK && now.meaning == meaning;
    if (status != STATUS_INVALID || strcmp(ddl->error->sqlstate, SQLSTATE_OUT_OF_MEMORY) == 0)
        return status;
    sql_error_clear(ddl->error);
    return STATUS_OK;
}

static enum status refuse(struct alter *alter, const struct sql_table *view) {
    struct ddl *ddl = alter->ddl;
    enum ast_alter_kind kind = alter->action->kind;
    const char *name = alter->action->name;
    if (kind == AST_SET_TYPE) {
        (void)sql_error_set(ddl->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                            "cannot alter type of a column used by a view or rule");
        sql_error_detail(ddl->error, "rule _RETURN on %s %s depends on column \"%s\"",
                         sql_relation_kind_name(view->kind), view->name, name);
        return STATUS_INVALID;
    }
    if (kind != AST_DROP_COLUMN && kind != AST_DROP_CONSTRAINT) {
        return sql_error_set(ddl->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "changing the names that view \"%s\" goes by is not supported",
                             view->name);
    }
    const char *what =
        kind == AST_DROP_COLUMN
            ? arena_printf(ddl->arena, "column %s of table %s", name, alter->table->name)
            : arena_printf(ddl->arena, "constraint %s on table %s", name, alter->table->name);
    return alter_refuse_drop(
        alter, what,
        arena_printf(ddl->arena, "%s %s", sql_relation_kind_name(view->kind), view->name), what);
}

/* Stores an edited query if the view needs one, and if that helps. */
static enum status preserve(struct alter *alter, const struct sql_table *view,
                            const struct ddl_view_names *names, bool *preserved) {
    struct ddl *ddl = alter->ddl;
    struct sql_table edited = *view;
    TRY(keeps_meaning(ddl, view, names->meaning, preserved));
    if (*preserved) return STATUS_OK;
    TRY(edit_query(alter, names, &edited));
    TRY(keeps_meaning(ddl, &edited, names->meaning, preserved));
    return *preserved ? sql_catalog_change_table(ddl->catalog, &edited, ddl->error) : STATUS_OK;
}

enum status alter_check_views(struct alter *alter) {
    struct sql_catalog_tables views = alter->views->views;
    struct sql_catalog_ids *doomed = &alter->cascade.views;
    bool *preserved = ARENA_ARRAY(alter->ddl->arena, bool, views.count);
    /* A view cannot be bound until the views that it reads have been edited. */
    for (bool progress = true; progress;) {
        progress = false;
        for (size_t i = 0; i < views.count; i++) {
            if (preserved[i]) continue;
            TRY(preserve(alter, views.items[i], &alter->views->names[i], &preserved[i]));
            progress |= preserved[i];
        }
    }
    for (size_t i = 0; i < views.count; i++) {
        if (preserved[i]) continue;
        if (!alter->action->cascade) return refuse(alter, views.items[i]);
        ARENA_GROW(alter->ddl->arena, doomed->items, doomed->count);
        doomed->items[doomed->count++] = views.items[i]->id;
    }
    return STATUS_OK;
}

/* In two steps, so that the views above meet the new query first and the new columns afterwards. */
enum status ddl_replace_view(struct ddl *ddl, const struct sql_table *old,
                             const struct sql_table *view) {
    static const struct ast_alter_action added = {.kind = AST_ADD_COLUMN};
    struct alter alter = {.ddl = ddl, .action = &added};
    if (view->column_count == old->column_count)
        return sql_catalog_change_table(ddl->catalog, view, ddl->error);
    struct sql_table narrow = *view;
    narrow.columns = old->columns;
    narrow.column_count = old->column_count;
    narrow.key = old->key;
    TRY(alter_save(&alter, &narrow));
    TRY(alter_note_views(&alter));
    struct sql_table wide = *view;
    wide.version = alter.table->version;
    TRY(alter_save(&alter, &wide));
    return alter_check_views(&alter);
}
