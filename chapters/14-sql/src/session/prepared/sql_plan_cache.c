/* sql_plan_cache.c - from a text to its template, and from the template to a plan. */
#include "sql_plan_cache.h"

#include "codec.h"
#include "sql_catalog_store.h"
#include "sql_lexer.h"
#include "sql_prepare.h"
#include "sql_system.h"

enum {
    TEXT_BYTES_MAX = 2048,
    LITERALS_MAX = 32,
    SLOTS = 64,
    PROBES = 4,
    SIGHTINGS = 3,                /* of a template, until it gets a plan */
    RETRY_AFTER = 1000,           /* sightings of one that could not be used */
    SYNTAX_BYTES_MAX = 64 * 1024, /* each binding adds to them */
    SERVER_MEMORY_SHARE = 8       /* no plans are added while SQL uses more of its memory */
};

/* A statement's text, taken apart. */
struct template {
    struct slice source; /* from its first token to its last */
    struct buf key;      /* the text with parameters, a zero byte, and then `types` */
    uint32_t count, types[LITERALS_MAX]; /* OIDs; 0: a string, whose type the binder infers */
    struct sql_datum values[LITERALS_MAX];
};

struct slot {
    uint64_t hash, last_use;
    int sightings;
    struct slice key; /* in the syntax of `prepared` */
    struct sql_prepared *prepared;
};

struct sql_plan_cache {
    struct slot slots[SLOTS];
    uint64_t uses;
    struct slot *running; /* NULL: none */
    struct slice text;    /* of the running statement, as is the next */
    struct template template;
    struct counter *hits;
};

/* ---- templates ------------------------------------------------------------------------------- */

static bool is_operator(const struct sql_token *token, char name) {
    return token->kind == TOKEN_OPERATOR && token->name[0] == name && token->name[1] == '\0';
}

static bool is_number(const struct sql_token *token) {
    return token->kind == TOKEN_INTEGER || token->kind == TOKEN_NUMERIC;
}

static const uint8_t *end_of(const struct sql_token *token) {
    return token->source.data + token->source.len;
}

/* After `column =`, `column +` or `column -`, or as an item of an INSERT's VALUES. */
static bool may_precede_literal(const struct sql_token *before, bool in_list) {
    if (in_list) return before[1].self == '(' || before[1].self == ',';
    return before[0].name && before[0].kind != TOKEN_OPERATOR &&
           (is_operator(&before[1], '=') ||
            (before[0].kind == TOKEN_IDENTIFIER &&
             (is_operator(&before[1], '+') || is_operator(&before[1], '-'))));
}

/* Anything else could make the literal a part of a constant expression. */
static bool may_follow_literal(const struct sql_token *token) {
    return token->kind == TOKEN_END || token->self == ',' || token->self == ')' ||
           token->self == ';' || token->keyword == KW_AND || token->keyword == KW_WHERE ||
           token->keyword == KW_FOR || token->keyword == KW_RETURNING;
}

/* A minus sign is part of the number that follows it at once. */
static bool next_token(struct sql_lexer *lexer, bool joins_sign, struct sql_token *token) {
    struct sql_error error;
    if (sql_lexer_next(lexer, token, &error) != STATUS_OK) return false;
    if (!joins_sign || !is_operator(token, '-') || lexer->at == lexer->text.len ||
        lexer->text.data[lexer->at] < '0' || lexer->text.data[lexer->at] > '9')
        return true;
    if (sql_lexer_next(lexer, token, &error) != STATUS_OK) return false;
    token->source = slice_of(token->source.data - 1, token->source.len + 1);
    return true;
}

static bool add_literal(struct template *template, const struct sql_token *token,
                        struct arena *arena) {
    struct sql_error error;
    if (template->count == LITERALS_MAX) return false;
    struct sql_datum *value = &template->values[template->count];
    *value = sql_datum_text(SQL_TEXT, token->value);
    if (is_number(token) &&
        sql_datum_parse_number(arena, token->source, value, &error) != STATUS_OK)
        return false;
    template->types[template->count++] = is_number(token) ? sql_type_oid(value->type) : 0;
    uint8_t name[] = {' ', '$', (uint8_t)('0' + template->count / 10),
                      (uint8_t)('0' + template->count % 10), ' '};
    buf_append(&template->key, name, sizeof(name));
    return true;
}

/* False if the text is not one statement that reads or writes rows, or has a string that must stay
 * in it: the binder would evaluate 'now'::date only once. */
static bool make_template(struct template *template, struct slice text, struct arena *arena) {
    struct sql_lexer lexer;
    struct sql_token before[2] = {0}, token, next;
    sql_lexer_init(&lexer, arena, text);
    if (!next_token(&lexer, false, &token)) return false;
    bool inserts = token.keyword == KW_INSERT, in_values = false;
    if (!inserts && token.keyword != KW_SELECT && token.keyword != KW_UPDATE &&
        token.keyword != KW_DELETE)
        return false;
    const uint8_t *first = token.source.data, *copied = first;
    buf_clear(&template->key);
    template->count = 0;
    for (int depth = 0; token.kind != TOKEN_END && token.self != ';'; token = next) {
        bool is_place = may_precede_literal(before, in_values && depth == 1);
        if (depth == 0 && token.self == 0) in_values = inserts && token.keyword == KW_VALUES;
        depth += (token.self == '(') - (token.self == ')');
        before[0] = before[1];
        before[1] = token;
        if (!next_token(&lexer, may_precede_literal(before, in_values && depth == 1), &next))
            return false;
        bool is_string = token.kind == TOKEN_STRING;
        if (is_place && (is_string || is_number(&token)) && may_follow_literal(&next)) {
            buf_append(&template->key, copied, (size_t)(token.source.data - copied));
            copied = end_of(&token);
            if (!add_literal(template, &token, arena)) return false;
        } else if (is_string || token.kind == TOKEN_PARAM) {
            return false;
        }
    }
    template->source = slice_of(first, (size_t)(end_of(&before[1]) - first));
    buf_append(&template->key, copied, (size_t)(end_of(&before[1]) - copied));
    buf_append_byte(&template->key, 0);
    buf_append(&template->key, template->types, template->count * sizeof(template->types[0]));
    return next_token(&lexer, false, &next) && next.kind == TOKEN_END && lexer.notice_count == 0;
}

/* ---- slots ----------------------------------------------------------------------------------- */

static void empty_slot(struct slot *slot, int sightings) {
    if (slot->prepared) sql_prepared_release(slot->prepared);
    *slot = (struct slot){.hash = slot->hash, .last_use = slot->last_use, .sightings = sightings};
}

/* The slot of this hash; or else it takes the least recently used of a few. */
static struct slot *find_slot(struct sql_plan_cache *cache, uint64_t hash) {
    struct slot *oldest = NULL;
    for (uint64_t i = 0; i < PROBES; i++) {
        struct slot *slot = &cache->slots[(hash + i) % SLOTS];
        if (slot->hash == hash) return slot;
        if (!oldest || slot->last_use < oldest->last_use) oldest = slot;
    }
    empty_slot(oldest, 0);
    oldest->hash = hash;
    return oldest;
}

static bool parse_into(struct sql_session *session, struct sql_prepared *prepared,
                       struct slice text, struct sql_error *error) {
    struct ast_script script;
    if (sql_session_parse(session, &prepared->syntax, text, &script, error) != STATUS_OK)
        return false;
    prepared->statement = script.statements[0];
    return script.databases.count == 0;
}

static void prepare_slot(struct sql_session *session, struct slot *slot,
                         const struct template *template) {
    struct sql_error error = {0};
    struct sql_prepared *prepared = slot->prepared =
        sql_prepared_new(&session->context, &session->context.memory, "");
    slot->key = arena_dup_slice(&prepared->syntax, buf_slice(&template->key));
    if (!parse_into(session, prepared, slice_of_string((const char *)slot->key.data), &error) ||
        !sql_needs_binding(prepared->statement->kind) || prepared->statement->as_of)
        empty_slot(slot, -RETRY_AFTER);
}

struct counter *sql_plan_cache_hits(const struct sql_server *server) {
    return metrics_counter(server->options.metrics, "cairn_sql_plan_cache_hits_total",
                           "Simple queries that ran with the plan of their template.");
}

bool sql_plan_cache_find(struct sql_session *session, struct slice text, struct arena *arena,
                         struct sql_execution_request *request) {
    struct sql_context *context = &session->context;
    const struct budget *memory = &context->server->memory;
    struct sql_error error;
    if (text.len > TEXT_BYTES_MAX || context->client_text.converter ||
        context->client_text.backslash_escapes || context->catalog.changed ||
        sql_text_check(text, &error) != STATUS_OK)
        return false;
    if (!session->plans) {
        session->plans = MEM_NEW(struct sql_plan_cache);
        session->plans->hits = sql_plan_cache_hits(context->server);
    }
    struct sql_plan_cache *cache = session->plans;
    struct template *template = &cache->template;
    if (!make_template(template, text, arena)) return false;
    struct slot *slot = find_slot(cache, checksum64(buf_slice(&template->key), 0));
    slot->last_use = ++cache->uses;
    if (!slot->prepared && memory->used_bytes < memory->limit_bytes / SERVER_MEMORY_SHARE &&
        ++slot->sightings >= SIGHTINGS)
        prepare_slot(session, slot, template);
    if (!slot->prepared || !slice_equal(slot->key, buf_slice(&template->key))) return false;
    cache->running = slot;
    cache->text = text;
    /* pg_stat_activity and traces show what the client wrote. */
    ((struct ast_statement *)(uintptr_t)slot->prepared->statement)->text = template->source;
    request->prepared = slot->prepared;
    request->values = template->values;
    return true;
}

void sql_plan_cache_finish(struct sql_session *session) {
    struct slot *slot = session->plans->running;
    session->plans->running = NULL;
    if (slot->prepared->simple)
        empty_slot(slot, -RETRY_AFTER);
    else if (slot->prepared->syntax.used_bytes > SYNTAX_BYTES_MAX)
        empty_slot(slot, 0);
}

void sql_plan_cache_free(struct sql_session *session) {
    if (!session->plans) return;
    for (size_t i = 0; i < SLOTS; i++)
        empty_slot(&session->plans->slots[i], 0);
    buf_deinit(&session->plans->template.key);
    mem_free(session->plans);
    session->plans = NULL;
}

/* ---- binding --------------------------------------------------------------------------------- */

/* Invariant 1. Returns the plan's table, or NULL. */
static const struct sql_table *table_of_generic_plan(const struct sql_plan *plan) {
    const struct sql_table *table = NULL;
    for (; plan; plan = plan->left) {
        switch (plan->kind) {
        case SQL_PLAN_SCAN:
            return plan->scan.points && !table ? plan->scan.table : NULL;
        case SQL_PLAN_VALUES:
            return plan->values.row_count == 1 ? table : NULL;
        case SQL_PLAN_INSERT:
            if (plan->write.conflict) return NULL;
            table = plan->write.table;
            break;
        case SQL_PLAN_UPDATE:
        case SQL_PLAN_DELETE:
        case SQL_PLAN_FILTER:
        case SQL_PLAN_PROJECT:
        case SQL_PLAN_LOCK:
        case SQL_PLAN_LIMIT:
            break;
        default:
            return NULL;
        }
    }
    return NULL;
}

/* Reading a string as another type could depend on the time, the settings or the catalog. */
static bool give_types(struct template *template, const struct sql_prepared *prepared) {
    for (uint32_t i = 0; i < template->count; i++) {
        enum sql_type type = prepared->build.param_types[i];
        if (template->types[i] != 0) continue;
        if (type != SQL_TEXT && type != SQL_VARCHAR && type != SQL_BPCHAR) return false;
        template->values[i].type = type;
    }
    return true;
}

/* The planner reports a constant that does not fit its column, even if no row is written. */
static bool fits(const struct sql_expr *expr, struct sql_eval_context *context) {
    struct sql_datum value;
    struct sql_error error;
    const struct sql_expr *cast = expr;
    while (cast->kind == SQL_EXPR_CAST)
        cast = cast->args[0];
    return cast == expr || cast->kind != SQL_EXPR_PARAM ||
           sql_expr_eval_datum(expr, context, &value, &error) == STATUS_OK;
}

static bool all_fit(struct sql_session *session, const struct sql_plan *plan,
                    const struct template *template) {
    if (!sql_plan_writes(plan->kind)) return true;
    struct arena arena;
    arena_init_from(&arena, &session->context.memory);
    struct sql_eval_context context = {
        .params = template->values, .param_count = template->count, .arena = &arena};
    bool all = true;
    for (uint32_t a = 0; all && a < plan->write.assignment_count; a++)
        all = fits(plan->write.assignments[a].value, &context);
    while (plan->left)
        plan = plan->left;
    for (uint32_t c = 0; all && plan->kind == SQL_PLAN_VALUES && c < plan->column_count; c++)
        all = fits(plan->values.rows[0][c], &context);
    arena_deinit(&arena);
    return all;
}

/* A table of the same name may have been created earlier in the search path. */
static enum status check_name(struct sql_context *context, const struct sql_table *table,
                              struct sql_error *error) {
    struct sql_catalog_pins pins = {0};
    const struct sql_object *found = NULL;
    context->catalog.pins = &pins;
    enum status status = sql_system_find_table(context, NULL, table->object.name, &found, error);
    context->catalog.pins = NULL;
    if (status == STATUS_OK && found->id != table->object.id) status = STATUS_NOT_FOUND;
    sql_catalog_pins_release(&pins);
    return status;
}

/* INVALID, UNSUPPORTED, NOT_FOUND or TOO_LARGE: the template cannot be used. */
static enum status bind_template(struct sql_session *session, struct sql_prepared *prepared,
                                 struct template *template, struct sql_error *error) {
    prepared->describes_anew = true;
    prepared->type_oids = template->types;
    prepared->type_count = template->count;
    TRY(sql_prepared_bind(session, prepared, error));
    const struct sql_table *table = table_of_generic_plan(prepared->plan);
    if (!table || prepared->pins.count != 1 || prepared->bound->subquery_count > 0 ||
        prepared->build.has_uncut_param || !give_types(template, prepared) ||
        !all_fit(session, prepared->plan, template))
        return STATUS_UNSUPPORTED;
    return check_name(&session->context, table, error);
}

enum status sql_plan_cache_bind(struct sql_session *session, struct sql_prepared *prepared,
                                struct sql_error *error) {
    struct sql_plan_cache *cache = session->plans;
    if (!cache || !cache->running || prepared != cache->running->prepared || prepared->simple)
        return sql_prepared_bind(session, prepared, error);
    enum status status = bind_template(session, prepared, &cache->template, error);
    if (status == STATUS_OK) counter_add(cache->hits, 1);
    if (status != STATUS_INVALID && status != STATUS_UNSUPPORTED && status != STATUS_NOT_FOUND &&
        status != STATUS_TOO_LARGE)
        return status;
    sql_error_clear(error);
    prepared->simple = true;
    prepared->bound_for_all = false;
    prepared->type_count = 0;
    if (!parse_into(session, prepared, cache->text, error)) return STATUS_INVALID;
    return sql_prepared_bind(session, prepared, error);
}
