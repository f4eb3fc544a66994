/* pl_variables.c - the types of variables, and assignment. */
#include "codec.h"
#include "pl_frame.h"
#include "sql_catalog_store.h"
#include "sql_domain.h"
#include "sql_plugin_api.h"

/* ---- shapes ---------------------------------------------------------------------------------- */

struct pl_shape pl_shape_of(const struct sql_result_column *fields, uint32_t count) {
    uint64_t hash = count;
    for (uint32_t i = 0; i < count; i++) {
        uint64_t type = (uint64_t)(uint32_t)fields[i].type.typmod << 32 | fields[i].type.type;
        uint64_t rules = (uint64_t)fields[i].collation << 32 | fields[i].domain;
        hash = checksum64(slice_of_string(fields[i].name), hash + type + rules);
    }
    return (struct pl_shape){fields, count, hash | 1};
}

struct pl_shape pl_shape_of_table(struct arena *arena, const struct sql_table *table) {
    struct sql_result_column *fields =
        ARENA_ARRAY(arena, struct sql_result_column, table->column_count);
    uint32_t count = 0;
    for (uint32_t c = 0; c < table->column_count; c++) {
        const struct sql_table_column *column = &table->columns[c];
        if (sql_column_is_visible(column))
            fields[count++] = (struct sql_result_column){.name = column->name,
                                                         .type = column->type,
                                                         .collation = column->collation,
                                                         .domain = column->domain};
    }
    return pl_shape_of(fields, count);
}

static struct pl_shape copy_shape(struct arena *arena, struct pl_shape shape) {
    struct sql_result_column *fields =
        ARENA_ARRAY(arena, struct sql_result_column, shape.count + 1);
    for (uint32_t i = 0; i < shape.count; i++) {
        fields[i].name = arena_strdup(arena, shape.fields[i].name);
        fields[i].type = shape.fields[i].type;
        fields[i].collation = shape.fields[i].collation;
        fields[i].domain = shape.fields[i].domain;
    }
    shape.fields = fields;
    return shape;
}

enum status pl_find_field(struct pl_frame *frame, const struct pl_variable *record,
                          const char *name, uint32_t *out) {
    const struct pl_value *value = &frame->slots[record->slot];
    if (value->is_record && value->shape.hash == 0) {
        (void)sql_error_set(frame->error, "55000", "record \"%s\" is not assigned yet",
                            record->name);
        sql_error_detail(frame->error,
                         "The tuple structure of a not-yet-assigned record is indeterminate.");
        return STATUS_INVALID;
    }
    for (*out = 0; *out < value->shape.count; (*out)++)
        if (strcmp(value->shape.fields[*out].name, name) == 0) return STATUS_OK;
    return sql_error_set(frame->error, SQLSTATE_UNDEFINED_COLUMN,
                         "record \"%s\" has no field \"%s\"", record->name, name);
}

/* ---- conversion ------------------------------------------------------------------------------ */

static struct sql_build build_of(struct pl_frame *frame) {
    const struct pl_program *program = &frame->function->program;
    return (struct sql_build){.arena = &frame->scratch,
                              .enums = program->enums,
                              .enum_count = (uint32_t)program->routine->n_enums,
                              .clock = frame->eval.clock,
                              .objects = frame->eval.objects};
}

static enum status convert_by_text(struct pl_frame *frame, struct sql_typed type,
                                   struct sql_datum *value) {
    struct buf text = BUF_INIT;
    sql_datum_print(value, frame->eval.clock, &text);
    *value = sql_datum_text(SQL_UNKNOWN, arena_dup_slice(&frame->scratch, buf_slice(&text)));
    buf_deinit(&text);
    TRY(sql_cast_datum(&frame->eval, value, sql_enum_input_type(type), SQL_CAST_ASSIGNMENT, value,
                       frame->error));
    if (!sql_type_enum(type.type)) return STATUS_OK;
    const struct sql_build build = build_of(frame);
    const struct sql_enum *labels;
    TRY(sql_build_find_enum(&build, (struct sql_enum_key){.type = sql_type_enum(type.type)},
                            &labels, frame->error));
    return sql_cast_to_enum(&frame->eval, labels, type.type, value, frame->error);
}

enum status pl_convert(struct pl_frame *frame, struct sql_typed type, struct sql_datum *value) {
    if (value->is_null) *value = sql_datum_null(type.type);
    if (value->is_null || (value->type == type.type && type.typmod == -1)) return STATUS_OK;
    bool has_cast = !sql_type_enum(type.type) &&
                    (value->type == type.type ||
                     sql_find_cast(value->type, type.type, SQL_CAST_ASSIGNMENT) != NULL);
    if (!has_cast) return convert_by_text(frame, type, value);
    struct sql_datum from = *value;
    return sql_cast_datum(&frame->eval, &from, type, SQL_CAST_ASSIGNMENT, value, frame->error);
}

enum status pl_check_domain(struct pl_frame *frame, uint32_t domain, struct sql_datum *value) {
    if (domain == 0) return STATUS_OK;
    struct sql_build build = build_of(frame);
    struct sql_eval_context eval = frame->eval;
    struct arena arena; /* RETURN QUERY checks all its rows before frame->scratch is reset */
    arena_init_from(&arena, frame->scratch.budget);
    build.arena = eval.arena = &arena;
    struct sql_expr *checked = sql_build_const(&build, *value, 0);
    struct sql_datum result;
    enum status status = sql_build_domain(&build, domain, &checked, frame->error);
    if (status == STATUS_OK) status = sql_expr_eval_datum(checked, &eval, &result, frame->error);
    if (status == STATUS_OK) *value = sql_datum_dup(&frame->scratch, &result);
    arena_deinit(&arena);
    return status;
}

/* ---- assignment ------------------------------------------------------------------------------ */

static enum status refuse_null(struct pl_frame *frame, const struct pl_variable *variable) {
    return sql_error_set(frame->error, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                         "null value cannot be assigned to variable \"%s\" declared NOT NULL",
                         variable->name);
}

static struct sql_datum *null_fields(struct arena *arena, struct pl_shape shape) {
    struct sql_datum *fields = ARENA_ARRAY(arena, struct sql_datum, shape.count + 1);
    for (uint32_t i = 0; i < shape.count; i++)
        fields[i] = sql_datum_null(shape.fields[i].type.type);
    return fields;
}

static enum status store(struct pl_frame *frame, struct sql_typed type, uint32_t domain,
                         struct sql_datum value, struct sql_datum *place) {
    TRY(pl_convert(frame, type, &value));
    TRY(pl_check_domain(frame, domain, &value));
    *place = sql_datum_dup(&frame->values, &value);
    return STATUS_OK;
}

/* Fields are matched by position; missing ones are NULL. */
static enum status assign_record(struct pl_frame *frame, struct pl_value *record,
                                 struct pl_shape shape, const struct sql_datum *row) {
    if (!record->is_typed && record->shape.hash != shape.hash)
        record->shape = copy_shape(&frame->values, shape);
    struct sql_datum *fields = null_fields(&frame->values, record->shape);
    for (uint32_t i = 0; row && i < shape.count && i < record->shape.count; i++) {
        const struct sql_result_column *field = &record->shape.fields[i];
        uint32_t domain = field->domain == shape.fields[i].domain ? 0 : field->domain;
        TRY(store(frame, field->type, domain, row[i], &fields[i]));
    }
    for (uint32_t i = shape.count; row && i < record->shape.count; i++)
        TRY(pl_check_domain(frame, record->shape.fields[i].domain, &fields[i]));
    record->fields = fields;
    return STATUS_OK;
}

enum status pl_assign(struct pl_frame *frame, const struct pl_target *target,
                      struct sql_datum value) {
    struct pl_value *slot = &frame->slots[target->variable->slot];
    if (target->field) {
        uint32_t field = 0;
        TRY(pl_find_field(frame, target->variable, target->field, &field));
        if (!slot->fields) slot->fields = null_fields(&frame->values, slot->shape);
        return store(frame, slot->shape.fields[field].type, slot->shape.fields[field].domain, value,
                     &slot->fields[field]);
    }
    if (value.is_null && target->variable->not_null) return refuse_null(frame, target->variable);
    if (slot->is_record && !value.is_null)
        return sql_error_set(frame->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "assigning anything but a record or NULL to \"%s\" is not supported",
                             target->variable->name);
    slot->fields = NULL;
    if (slot->is_record) return STATUS_OK;
    struct sql_typed type = {slot->datum.type, slot->typmod};
    return store(frame, slot->is_typed ? type : SQL_TYPED(value.type), slot->domain, value,
                 &slot->datum);
}

enum status pl_assign_query(struct pl_frame *frame, const struct pl_target *target,
                            const struct pl_query *query) {
    struct pl_value *slot = &frame->slots[target->variable->slot];
    struct pl_value value = {0};
    if (slot->is_record && !target->field)
        TRY(pl_evaluate_row(frame, query, &value));
    else if (slot->is_typed || target->field)
        TRY(pl_evaluate_or_print(frame, query, &value.datum));
    else /* the operand of a CASE */
        TRY(pl_evaluate(frame, query, &value.datum));
    if (value.fields) return assign_record(frame, slot, value.shape, value.fields);
    if (value.is_record && !slot->is_typed) slot->shape = copy_shape(&frame->values, value.shape);
    return pl_assign(frame, target, value.datum);
}

enum status pl_assign_row(struct pl_frame *frame, const struct pl_statement *statement,
                          struct pl_shape shape, const struct sql_datum *row) {
    const struct pl_target *targets = statement->targets;
    struct pl_value *first = &frame->slots[targets[0].variable->slot];
    if (first->is_record && !targets[0].field && statement->target_count == 1)
        return assign_record(frame, first, shape, row);
    for (size_t i = 0; i < statement->target_count; i++)
        TRY(pl_assign(frame, &targets[i],
                      row && i < shape.count ? row[i] : sql_datum_null(SQL_TEXT)));
    return STATUS_OK;
}

void pl_set_found(struct pl_frame *frame, bool found) {
    frame->slots[frame->function->program.routine->n_args] = pl_typed_value(sql_datum_bool(found));
}

void pl_compact(struct pl_frame *frame) {
    enum { SLACK_BYTES = 64 << 10 };
    if (frame->values.used_bytes <= 2 * frame->live_bytes + SLACK_BYTES) return;
    uint32_t count = frame->function->program.slot_count;
    struct arena live;
    arena_init_from(&live, frame->values.budget);
    frame->slots = arena_dup(&live, frame->slots, count * sizeof(*frame->slots));
    for (struct pl_value *slot = frame->slots; slot < frame->slots + count; slot++) {
        slot->datum = sql_datum_dup(&live, &slot->datum);
        slot->shape = copy_shape(&live, slot->shape);
        const struct sql_datum *old = slot->fields;
        if (old) slot->fields = null_fields(&live, slot->shape);
        for (uint32_t i = 0; old && i < slot->shape.count; i++)
            slot->fields[i] = sql_datum_dup(&live, &old[i]);
    }
    arena_deinit(&frame->values);
    frame->values = live;
    frame->live_bytes = live.used_bytes;
}

/* ---- declarations ---------------------------------------------------------------------------- */

/* Fails with 42809 for an index. NOT_FOUND leaves the error alone. */
static enum status find_relation(struct pl_frame *frame, const char *schema, const char *name,
                                 const struct sql_table **out, struct sql_error *error) {
    const struct sql_object *object;
    if (!frame->context) return STATUS_NOT_FOUND;
    struct sql_catalog_view *view = &frame->context->catalog;
    struct sql_catalog_pins *pins = view->pins;
    view->pins = &view->used;
    enum status status = sql_system_find_table(frame->context, schema, name, &object, error);
    view->pins = pins;
    TRY(status);
    *out = sql_object_relation(object);
    return *out ? STATUS_OK : STATUS_NOT_FOUND;
}

/* t%ROWTYPE, or the name of a table as a type. */
static enum status find_row_type(struct pl_frame *frame, const struct ast_type *type,
                                 struct pl_value *out, struct sql_error *error) {
    const struct sql_table *table;
    TRY(find_relation(frame, type->schema, type->name, &table, error));
    if (!sql_has_row_type(&table->object))
        return sql_error_set(error, SQLSTATE_WRONG_OBJECT_TYPE,
                             "relation \"%s\" does not have a composite type", type->name);
    *out = (struct pl_value){.is_record = true, .is_typed = true};
    out->shape = copy_shape(&frame->values, pl_shape_of_table(&frame->scratch, table));
    return STATUS_OK;
}

static struct pl_value null_of(struct sql_typed type, uint32_t domain) {
    return (struct pl_value){.is_typed = true,
                             .typmod = type.typmod,
                             .domain = domain,
                             .datum = sql_datum_null(type.type)};
}

/* As in PostgreSQL, the collation of the call's arguments overrides that of a domain. */
static enum status take_domain_collation(struct pl_frame *frame, struct pl_value *value) {
    const RoutineDescriptor *routine = frame->function->program.routine;
    const struct sql_build build = build_of(frame);
    const struct sql_enum *type;
    if (!value->domain || !sql_collation_of(value->datum.type, SQL_COLLATION_NONE))
        return STATUS_OK;
    for (size_t i = 0; i < routine->n_args; i++)
        if (sql_collation_of(sql_routine_type(routine->args[i]->type_oid), SQL_COLLATION_NONE))
            return STATUS_OK;
    TRY(sql_build_find_enum(&build, (struct sql_enum_key){.type = value->domain}, &type,
                            frame->error));
    value->collation = type->domain->value.collation;
    return STATUS_OK;
}

static enum status find_type(struct pl_frame *frame, const struct pl_variable *variable,
                             struct pl_value *out) {
    const struct ast_type *type = variable->type;
    if (variable->is_row_type) {
        enum status row = find_row_type(frame, type, out, frame->error);
        if (row != STATUS_NOT_FOUND) return row;
        return sql_error_set(frame->error, SQLSTATE_UNDEFINED_TABLE,
                             "relation \"%s\" does not exist", type->name);
    }
    struct sql_build build = build_of(frame);
    struct sql_typed found;
    uint32_t domain;
    enum status status = sql_bind_declared_type(&build, type, &found, &domain, frame->error);
    if (status == STATUS_OK) {
        *out = null_of(found, domain);
        return take_domain_collation(frame, out);
    }
    if (status != STATUS_INVALID || type->array) return status;
    struct sql_error why = {0};
    enum status row =
        sql_catalog_skip_wrong_kind(find_row_type(frame, type, out, &why), &why, frame->error);
    if (row == STATUS_OK) sql_error_clear(frame->error);
    return row == STATUS_NOT_FOUND ? status : row;
}

static enum status copy_type(struct pl_frame *frame, const struct pl_variable *variable,
                             struct pl_value *out) {
    const char *const *names = variable->like.items;
    size_t count = variable->like.count;
    const struct pl_variable *other =
        count > 2
            ? NULL
            : pl_find_variable(variable->outer, count > 1 ? names[0] : NULL, names[count - 1]);
    if (other) {
        *out = frame->slots[other->slot];
        out->datum = sql_datum_null(out->datum.type);
        out->fields = NULL;
        return STATUS_OK;
    }
    const struct sql_table *table = NULL;
    struct sql_error why = {0};
    enum status status = count == 1 ? STATUS_NOT_FOUND
                                    : find_relation(frame, count > 2 ? names[0] : NULL,
                                                    names[count - 2], &table, &why);
    status = sql_catalog_skip_wrong_kind(status, &why, frame->error);
    if (status != STATUS_NOT_FOUND) TRY(status);
    int place = table ? sql_table_find_column(table, names[count - 1]) : -1;
    if (place >= 0) {
        *out = null_of(table->columns[place].type, table->columns[place].domain);
        out->collation = sql_collation_of(out->datum.type, table->columns[place].collation);
        return STATUS_OK;
    }
    return sql_error_set(frame->error, SQLSTATE_SYNTAX_ERROR, "invalid type name \"%s%%TYPE\"",
                         names[count - 1]);
}

enum status pl_initialize(struct pl_frame *frame, const struct pl_variable *variable) {
    struct pl_value value = {.is_record = true};
    if (variable->output)
        value = null_of(SQL_TYPED(sql_routine_type(variable->output->type_oid)),
                        variable->output->domain_oid);
    if (variable->type) TRY(find_type(frame, variable, &value));
    if (variable->like.count > 0) TRY(copy_type(frame, variable, &value));
    frame->slots[variable->slot] = value;
    if (variable->output) return take_domain_collation(frame, &frame->slots[variable->slot]);
    if (!variable->initial) return pl_check_domain(frame, value.domain, &value.datum);
    return pl_assign_query(frame, &(struct pl_target){.variable = variable}, variable->initial);
}
