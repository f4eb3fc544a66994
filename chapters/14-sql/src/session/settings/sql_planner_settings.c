/* sql_planner_settings.c - see sql_planner_settings.h. */
#include "sql_planner_settings.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "mem.h"
#include "sql_session_internal.h"

enum status sql_planner_flag(struct sql_setting_input *input, struct sql_error *error) {
    return sql_setting_boolean(input, error);
}

enum status sql_planner_cost(struct sql_setting_input *input, struct sql_error *error) {
    char *end;
    double cost = strtod(input->value, &end);
    double least = strncmp(input->name, "jit_", 4) == 0 ? -1 : 0; /* -1 turns these off */
    if (end == input->value || *end != '\0' || !isfinite(cost) || cost < least)
        return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                             "invalid value for parameter \"%s\": \"%s\"", input->name,
                             input->value);
    (void)snprintf(input->spelled, sizeof input->spelled, "%g", cost);
    input->value = input->spelled;
    return STATUS_OK;
}

enum status sql_planner_count(struct sql_setting_input *input, struct sql_error *error) {
    return sql_setting_integer(input, 0, INT32_MAX, error);
}

/* A size; a number without a unit counts pages of 8 kB. */
enum status sql_planner_pages(struct sql_setting_input *input, struct sql_error *error) {
    char *end, size[32];
    long pages = strtol(input->value, &end, 10);
    if (end == input->value || *end != '\0' || pages < 0 || pages > INT32_MAX / 8)
        return sql_setting_size(input, error);
    (void)snprintf(size, sizeof size, "%ldkB", 8 * pages);
    input->value = size;
    enum status status = sql_setting_size(input, error);
    input->value = input->spelled;
    return status;
}

enum status sql_planner_exclusion(struct sql_setting_input *input, struct sql_error *error) {
    static const char *const modes[] = {"partition", "on", "off"};
    return sql_setting_choice(input, modes, ARRAY_LEN(modes), error);
}

static const char *const CACHE_MODES[] = {[SQL_PLANS_AUTO] = "auto",
                                          [SQL_PLANS_GENERIC] = "force_generic_plan",
                                          [SQL_PLANS_CUSTOM] = "force_custom_plan"};

enum status sql_planner_cache_mode(struct sql_setting_input *input, struct sql_error *error) {
    return sql_setting_choice(input, CACHE_MODES, ARRAY_LEN(CACHE_MODES), error);
}

#define SWITCH_NAME(constant, name) name,

void sql_planner_setting_changed(struct sql_context *context, const char *name, const char *value) {
    static const char *const names[] = {SQL_SWITCHES(SWITCH_NAME)};
    for (unsigned i = 0; i < ARRAY_LEN(CACHE_MODES) && strcmp(name, "plan_cache_mode") == 0; i++)
        if (strcmp(value, CACHE_MODES[i]) == 0)
            context->plan_cache_mode = (enum sql_plan_cache_mode)i;
    for (unsigned i = 0; i < SQL_SWITCH_COUNT; i++) {
        bool was_on = sql_switch_is_on(context->switches_off, (enum sql_switch)i);
        if (strcmp(name, names[i]) != 0 || was_on == (strcmp(value, "on") == 0)) continue;
        context->switches_off ^= 1U << i;
    }
}
