/* sql_functions_json_edit.c - jsonb that is like another, but for some parts.
 *
 * A function takes the tree of its argument, links parts in and out, and prints the canonical form
 * of what has become of it. */
#include "sql_array.h"
#include "sql_json.h"
#include "sql_registry.h"

static enum status give(struct sql_eval_context *context, struct json *top, enum json_style style,
                        struct sql_datum *out, struct sql_error *error) {
    struct buf text = BUF_INIT;
    enum status status = json_canonize(context->arena, top, error);
    if (status == STATUS_OK) status = json_print(context->arena, top, style, &text, error);
    return sql_text_take(context, &text, status, out, error);
}

SCALAR(pretty) {
    struct json *top;
    TRY(json_parse(context->arena, args[0].text, &top, error));
    return give(context, top, JSON_PRETTY, out, error);
}

SCALAR(strip_nulls) {
    struct json *top;
    TRY(json_parse(context->arena, args[0].text, &top, error));
    return give(context, top, JSON_WITHOUT_NULLS, out, error);
}

/* ---- || ------------------------------------------------------------------------------------- */

/* Puts a list of parts behind those that `node` has. */
static void adopt(struct json *node, struct json *parts) {
    struct json **end = &node->first;
    while (*end != NULL)
        end = &(*end)->next;
    *end = parts;
    for (; parts != NULL; parts = parts->next) {
        parts->parent = node;
        node->count++;
    }
}

SCALAR(concatenate) {
    struct json *sides[2];
    struct json whole = {.kind = JSON_ARRAY};
    for (int i = 0; i < 2; i++)
        TRY(json_parse(context->arena, args[i].text, &sides[i], error));
    if (sides[0]->kind == JSON_OBJECT && sides[1]->kind == JSON_OBJECT) whole.kind = JSON_OBJECT;
    for (int i = 0; i < 2; i++) /* of arrays and pairs of objects the parts, else the value */
        adopt(&whole, sides[i]->kind == whole.kind ? sides[i]->first : sides[i]);
    return give(context, &whole, JSON_PLAIN, out, error);
}

/* ---- one part ------------------------------------------------------------------------------- */

/* Where a member is linked, or would be: at the end. */
static struct json **member_place(struct json *node, struct slice name) {
    struct json **place = &node->first;
    while (*place != NULL && !slice_equal((*place)->name, name))
        place = &(*place)->next;
    return place;
}

/* The same of an element; far out it is the nearer end. *inside: there is one of that number. */
static struct json **element_place(struct json *node, int64_t number, bool *inside) {
    struct json **place = &node->first;
    if (number < 0) number += node->count;
    *inside = number >= 0 && number < node->count;
    for (; *place != NULL && number > 0; number--)
        place = &(*place)->next;
    return place;
}

static void take_out(struct json *node, struct json **place) {
    *place = (*place)->next;
    node->count--;
}

static void put_in(struct json *node, struct json **place, struct json *value) {
    value->next = *place;
    value->parent = node;
    *place = value;
    node->count++;
}

static enum status refuse_scalar(const struct json *top, const char *what,
                                 struct sql_error *error) {
    if (top->kind >= JSON_ARRAY) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE, "cannot %s scalar", what);
}

/* Members of these names, or elements that are these strings. */
static enum status remove_names(struct sql_eval_context *context, const struct sql_datum *value,
                                const struct sql_datum *names, uint32_t count,
                                struct sql_datum *out, struct sql_error *error) {
    struct json *top;
    TRY(json_parse(context->arena, value->text, &top, error));
    TRY(refuse_scalar(top, "delete from", error));
    for (struct json **place = &top->first; *place != NULL;) {
        bool gone = false;
        bool string = top->kind == JSON_ARRAY && (*place)->kind == JSON_STRING;
        struct slice name = string ? (*place)->text : (*place)->name;
        for (uint32_t i = 0; i < count && (string || top->kind == JSON_OBJECT) && !gone; i++)
            gone = !names[i].is_null && slice_equal(names[i].text, name);
        if (!pace_step(arena_pace(context->arena), count)) break;
        if (gone)
            take_out(top, place);
        else
            place = &(*place)->next;
    }
    return give(context, top, JSON_PLAIN, out, error);
}

SCALAR(remove_name) { return remove_names(context, &args[0], &args[1], 1, out, error); }

SCALAR(remove_all) {
    struct sql_array names;
    TRY(sql_array_open(context->arena, &args[1], &names, error));
    return remove_names(context, &args[0], names.elements, names.count, out, error);
}

SCALAR(remove_element) {
    struct json *top;
    bool inside;
    TRY(json_parse(context->arena, args[0].text, &top, error));
    TRY(refuse_scalar(top, "delete from", error));
    if (top->kind == JSON_OBJECT)
        return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                             "cannot delete from object using integer index");
    struct json **place = element_place(top, args[1].integer, &inside);
    if (inside) take_out(top, place);
    return give(context, top, JSON_PLAIN, out, error);
}

/* ---- paths ---------------------------------------------------------------------------------- */

enum edit { REMOVE, REPLACE, REPLACE_OR_ADD, INSERT_BEFORE, INSERT_BEHIND };

static enum status path_number(const struct sql_datum *name, uint32_t i, int64_t *out,
                               struct sql_error *error) {
    struct sql_datum number;
    if (sql_datum_parse(NULL, NULL, SQL_TYPED(SQL_INT4), name->text, &number, error) != STATUS_OK)
        return sql_error_set(error, SQLSTATE_INVALID_TEXT_REPRESENTATION,
                             "path element at position %u is not an integer: \"%.*s\"", i + 1,
                             (int)name->text.len, (const char *)name->text.data);
    *out = number.integer;
    return STATUS_OK;
}

/* What the path leads to in *node, whether there is anything or not. */
static enum status find_place(struct json *node, const struct sql_datum *name, uint32_t i,
                              struct json ***place, bool *there, struct sql_error *error) {
    *there = false;
    *place = NULL;
    if (name->is_null)
        return sql_error_set(error, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                             "path element at position %u is null", i + 1);
    if (node->kind == JSON_OBJECT) {
        *place = member_place(node, name->text);
        *there = **place != NULL;
    } else if (node->kind == JSON_ARRAY) {
        int64_t number = 0;
        TRY(path_number(name, i, &number, error));
        *place = element_place(node, number, there);
    }
    return STATUS_OK;
}

static enum status apply(struct json *node, struct json **place, bool there, enum edit edit,
                         const struct sql_datum *name, struct json *value,
                         struct sql_error *error) {
    bool is_member = node->kind == JSON_OBJECT;
    if (there && is_member && edit >= INSERT_BEFORE) {
        enum status status =
            sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE, "cannot replace existing key");
        sql_error_hint(error, "Try using the function jsonb_set to replace key value.");
        return status;
    }
    if (!there && edit <= REPLACE) return STATUS_OK;
    if (there && edit == INSERT_BEHIND) place = &(*place)->next;
    if (there && edit <= REPLACE_OR_ADD) take_out(node, place);
    if (edit == REMOVE) return STATUS_OK;
    value->is_member = is_member;
    if (is_member) value->name = name->text;
    put_in(node, place, value);
    return STATUS_OK;
}

static enum status edit_path(struct sql_eval_context *context, const struct sql_datum *args,
                             enum edit edit, struct sql_datum *out, struct sql_error *error) {
    struct sql_array names;
    struct json *top, *value = NULL;
    struct json **place = NULL;
    TRY(json_parse(context->arena, args[0].text, &top, error));
    bool there = top->count > 0 || edit > REPLACE;
    TRY(refuse_scalar(top, edit == REMOVE ? "delete path in" : "set path in", error));
    TRY(sql_array_open(context->arena, &args[1], &names, error));
    if (edit != REMOVE) TRY(json_parse(context->arena, args[2].text, &value, error));
    struct json *node = top;
    for (uint32_t i = 0; i < names.count && there; i++) {
        if (place != NULL) node = *place;
        TRY(find_place(node, &names.elements[i], i, &place, &there, error));
        if (i + 1 == names.count && place != NULL)
            TRY(apply(node, place, there, edit, &names.elements[i], value, error));
    }
    return give(context, top, JSON_PLAIN, out, error);
}

SCALAR(remove_path) { return edit_path(context, args, REMOVE, out, error); }

/* jsonb_set(value, path, new [, whether to add what is not there]) */
SCALAR(set_path) {
    bool add = arg_count < 4 || args[3].boolean;
    return edit_path(context, args, add ? REPLACE_OR_ADD : REPLACE, out, error);
}

SCALAR(insert_path) {
    bool behind = arg_count > 3 && args[3].boolean;
    return edit_path(context, args, behind ? INSERT_BEHIND : INSERT_BEFORE, out, error);
}

/* ---- the table ------------------------------------------------------------------------------ */

#define J SQL_JSONB
#define TA SQL_ARRAY(SQL_TEXT)

static const struct sql_function functions[] = {
    SCALAR_ROW("||", J, concatenate, J, J),
    SCALAR_ROW("-", J, remove_name, J, SQL_TEXT),
    SCALAR_ROW("-", J, remove_all, J, TA),
    SCALAR_ROW("-", J, remove_element, J, SQL_INT4),
    SCALAR_ROW("#-", J, remove_path, J, TA),
    SCALAR_ROW("jsonb_set", J, set_path, J, TA, J),
    SCALAR_ROW("jsonb_set", J, set_path, J, TA, J, SQL_BOOL),
    SCALAR_ROW("jsonb_insert", J, insert_path, J, TA, J),
    SCALAR_ROW("jsonb_insert", J, insert_path, J, TA, J, SQL_BOOL),
    SCALAR_ROW("jsonb_pretty", SQL_TEXT, pretty, J),
    SCALAR_ROW("jsonb_strip_nulls", J, strip_nulls, J),
};

const struct sql_function_table sql_functions_json_edit = {functions, ARRAY_LEN(functions)};
