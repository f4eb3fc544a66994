/* sql_system_calls.c - see sql_system_calls.h. A definition is bound only if it has a name that
 * several functions share. */
#include "sql_system_calls.h"

#include "sql_catalog_probe.h"
#include "sql_datetime.h"
#include "sql_expect.h"
#include "sql_overload.h"
#include "sql_parts.h"
#include "sql_system_internal.h"

/* With pins of its own, because a statement that is running has none. */
struct printer {
    struct sql_context *context;
    struct arena arena;
    struct sql_build build;
    struct sql_catalog_pins pins, *outer_pins;
    struct sql_error *error;
    struct sql_token *tokens; /* the last is TOKEN_END */
    size_t count;
    struct token_edit {
        const char *text; /* in place of the token, or NULL */
        bool opens;       /* an argument with a cast begins here */
        const char *cast; /* of the argument that ends with it, or NULL */
    } *edits;
};

static void begin(struct printer *printer, struct sql_system *system) {
    struct sql_context *context = system->context;
    if (!system->error) system->error = ARENA_NEW(&system->arena, struct sql_error);
    *printer = (struct printer){
        .context = context, .outer_pins = context->catalog.pins, .error = system->error};
    arena_init_from(&printer->arena, &context->memory);
    printer->build = (struct sql_build){
        .arena = &printer->arena, .clock = &context->clock, .objects = &context->objects};
    context->catalog.pins = &printer->pins;
}

static void end(struct printer *printer) {
    printer->context->catalog.pins = printer->outer_pins;
    sql_catalog_pins_release(&printer->pins);
    arena_deinit(&printer->arena);
}

enum status system_check_calls(struct sql_system *system, struct sql_error *error) {
    enum status status = system->status;
    if (status != STATUS_OK && error) *error = *system->error;
    system->status = STATUS_OK;
    return status;
}

/* Sets *found if a schema on the path, other than `own`, has a function of this name. */
static enum status find_rival(struct printer *printer, const char *own, const char *name,
                              bool *found) {
    const char *key = sql_routine_key(&printer->arena, name);
    for (const char *const *at = printer->context->catalog.path; *at && !*found; at++) {
        uint32_t slots;
        if (own && strcmp(*at, own) == 0) continue;
        TRY(sql_catalog_probe_slots(printer->context, *at, key, false, &slots, printer->error));
        *found = slots != 0;
    }
    return STATUS_OK;
}

/* ---- bound expressions ----------------------------------------------------------------------- */

static enum status check_visible(struct printer *printer, struct sql_expr *call, bool *visible) {
    const struct sql_function *function = call->call.function;
    struct slice name = slice_of_string(function->name);
    bool has_rival = function->schema && (sql_function_exists(name) || sql_aggregate_exists(name));
    TRY(find_rival(printer, function->schema, function->name, &has_rival));
    if (!has_rival) return STATUS_OK;
    for (uint32_t i = 0; i < call->arg_count; i++) /* so that they are printed */
        if (call->args[i]->kind == SQL_EXPR_CAST) call->args[i]->cast.context = SQL_CAST_EXPLICIT;
    return sql_call_is_visible(&printer->build, call, visible, printer->error);
}

void system_qualify_call(struct sql_system *system, struct sql_expr *call) {
    struct sql_function copy = *call->call.function;
    struct printer printer;
    bool visible = true;
    if (system->status != STATUS_OK || (copy.schema && !system_is_visible(system, copy.schema, "")))
        return;
    begin(&printer, system);
    system->status = check_visible(&printer, call, &visible);
    end(&printer);
    if (copy.schema && visible) copy.schema = "";
    copy.is_hidden = !visible;
    call->call.function = arena_dup(&system->arena, &copy, sizeof copy);
}

/* ---- texts ----------------------------------------------------------------------------------- */

/* Removes the marks. *has_rival: a name before a parenthesis may mean several functions. */
static enum status scan(struct printer *printer, const char *text, bool *has_rival) {
    struct sql_lexer lexer;
    sql_lexer_init(&lexer, &printer->arena, slice_of_string(text));
    do {
        ARENA_GROW(&printer->arena, printer->tokens, printer->count);
        TRY(sql_lexer_next(&lexer, &printer->tokens[printer->count], printer->error));
    } while (printer->tokens[printer->count++].kind != TOKEN_END);
    printer->edits = ARENA_ARRAY(&printer->arena, struct token_edit, printer->count);
    for (size_t i = 0; i + 1 < printer->count; i++) {
        const struct sql_token *token = &printer->tokens[i];
        if (sql_is_mark(token)) {
            printer->edits[i].text = printer->edits[i + 1].text = "";
            *has_rival = true;
        }
        bool is_word = token->kind == TOKEN_IDENTIFIER || token->kind == TOKEN_KEYWORD;
        if (*has_rival || !is_word || token[1].self != '(') continue;
        if (i >= 2 && token[-1].self == '.' && token[-2].name) {
            uint32_t slots; /* fresh, because a dump must be right */
            TRY(sql_catalog_probe_slots(printer->context, token[-2].name,
                                        sql_routine_key(&printer->arena, token->name), true, &slots,
                                        printer->error));
            *has_rival = slots > 1;
        } else {
            TRY(find_rival(printer, NULL, token->name, has_rival));
        }
    }
    return STATUS_OK;
}

/* The token after the argument that begins at `at`. */
static size_t end_of_argument(const struct sql_token *tokens, size_t at) {
    for (int depth = 0; tokens[at].kind != TOKEN_END; at++) {
        char self = tokens[at].self;
        bool is_order = tokens[at].keyword == KW_ORDER && tokens[at + 1].keyword == KW_BY;
        if (depth == 0 && (self == ',' || self == ')' || is_order)) break;
        depth += (self == '(' || self == '[') - (self == ')' || self == ']');
    }
    return at;
}

static void edit_call(struct printer *printer, const struct sql_shown_call *shown) {
    const struct sql_token *tokens = printer->tokens;
    const struct ast_expr *call = shown->call;
    size_t at = 0;
    while (tokens[at].kind != TOKEN_END && tokens[at].position != call->position)
        at++;
    for (; tokens[at].kind != TOKEN_END && tokens[at].self != '('; at++)
        if (!shown->casts) printer->edits[at].text = "";
    if (tokens[at].kind == TOKEN_END) return; /* the binder has made up the call */
    if (!shown->casts)
        printer->edits[at - 1].text =
            sql_quote_qualified(&printer->arena, "pg_catalog", call->name);
    if (tokens[at + 1].keyword == KW_DISTINCT || tokens[at + 1].keyword == KW_ALL) at++;
    for (size_t i = 0; shown->casts && i < call->args.count; i++) {
        size_t first = at + (call->args.items[i]->kind == AST_NAMED ? 3 : 1);
        at = end_of_argument(tokens, first);
        if (!shown->casts[i]) continue;
        printer->edits[first].opens = true;
        printer->edits[at - 1].cast = shown->casts[i];
    }
}

/* A text that no longer binds keeps the edits that were found before its error. */
static enum status find_edits(struct printer *printer, const struct sql_object *object,
                              const char *text) {
    struct sql_catalog catalog = {.context = printer->context, .find_table = sql_system_find_table};
    struct sql_shown_calls shown = {0};
    struct sql_expansions expansions = {.shown = &shown};
    struct sql_build build = printer->build;
    bool has_rival = false;
    TRY(scan(printer, text, &has_rival));
    if (!has_rival || !build.objects->overloads) return STATUS_OK;
    struct sql_texts texts = sql_object_texts(&printer->arena, object);
    const struct sql_text *stored = NULL;
    for (size_t i = 0; i < texts.count; i++)
        if (*texts.items[i].text == text) stored = &texts.items[i];
    SQL_EXPECT(stored != NULL, printer->error);
    build.expansions = &expansions;
    enum status status = sql_bind_stored(&build, &catalog, object, stored, printer->error);
    if (status != STATUS_OK &&
        !sql_is_among(slice_of(printer->error->sqlstate, 2), " 0A 22 3F 42 "))
        return status;
    for (size_t i = 0; i < shown.count; i++)
        edit_call(printer, &shown.items[i]);
    return STATUS_OK;
}

static void apply_edits(const struct printer *printer, const char *text, struct buf *out) {
    const uint8_t *copied = (const uint8_t *)text;
    for (size_t i = 0; i + 1 < printer->count; i++) {
        struct slice source = printer->tokens[i].source;
        struct token_edit edit = printer->edits[i];
        buf_append(out, copied, (size_t)(source.data - copied));
        /* In SELECT"f"(x), only the quote separates the words. */
        if (edit.text && source.data == copied && source.data[0] == '"') buf_append_byte(out, ' ');
        if (edit.opens) buf_append_byte(out, '(');
        buf_append_slice(out, edit.text ? slice_of_string(edit.text) : source);
        if (edit.cast) buf_printf(out, ")::%s", edit.cast);
        copied = source.data + source.len;
    }
    buf_append_string(out, (const char *)copied);
}

const char *system_shown_text(struct sql_system *system, const struct sql_object *object,
                              const char *text) {
    struct printer printer;
    struct buf out = BUF_INIT;
    if (!text || !strchr(text, '(') || sql_system_is(object) || system->status != STATUS_OK)
        return text;
    begin(&printer, system);
    system->status = find_edits(&printer, object, text);
    if (system->status == STATUS_OK) {
        apply_edits(&printer, text, &out);
        text = arena_string(&system->arena, buf_slice(&out));
    }
    buf_deinit(&out);
    end(&printer);
    return text;
}
