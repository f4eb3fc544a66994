/* sql_custom_plan.c - see sql_custom_plan.h. */
#include "sql_custom_plan.h"

#include <string.h>

#include "sql_plan_weight.h"
#include "sql_prepare.h"
#include "sql_session_internal.h"

enum {
    FRUITLESS_MAX = 5,  /* custom plans in a row, before the statement goes back */
    RETRY_INTERVAL = 17 /* executions; a prime, so that it meets every phase of a short cycle */
};

/* Planning takes about as long as one or two units of sql_plan.cost for each scan. An execution is
 * worth planning if it costs a few times as much, and always if planning is lost in the noise. */
static const double WORTHWHILE_COST_PER_SCAN = 5;
static const double DOMINANT_COST_PER_SCAN = 50;

static struct sql_plan_weight weigh(const struct sql_prepared *prepared,
                                    const struct sql_execution_request *request) {
    struct arena scratch;
    arena_init_from(&scratch, request->memory);
    struct sql_plan_weight weight =
        sql_plan_weigh(&scratch, prepared->bound, prepared->plan, request->values);
    arena_deinit(&scratch);
    return weight;
}

static bool is_worth_planning(struct sql_plan_weight generic, struct sql_plan_choices choices) {
    double scans = generic.scans + 1;
    if (generic.cost <= WORTHWHILE_COST_PER_SCAN * scans) return false;
    if (generic.least_cost > DOMINANT_COST_PER_SCAN * scans) return true;
    return choices.fruitless < FRUITLESS_MAX ||
           (choices.generic + choices.custom) % RETRY_INTERVAL == 0;
}

/* Invariant 3. Cancellations, conflicts and faults of the planner do end the statement. */
static bool generic_plan_can_run(enum status status, const struct sql_error *error) {
    if (strcmp(error->sqlstate, SQLSTATE_OUT_OF_MEMORY) == 0 || status == STATUS_UNSUPPORTED)
        return true;
    return (status == STATUS_INVALID || status == STATUS_NOT_FOUND || status == STATUS_TOO_LARGE) &&
           strcmp(error->sqlstate, SQLSTATE_INTERNAL_ERROR) != 0;
}

static enum status choose(struct sql_session *session, const struct sql_execution_request *request,
                          struct sql_prepared **custom, struct sql_error *error) {
    struct sql_prepared *generic = request->prepared;
    enum sql_plan_cache_mode mode = session->context.plan_cache_mode;
    if (mode == SQL_PLANS_GENERIC) return STATUS_OK;
    struct sql_plan_weight weight = weigh(generic, request);
    if (mode == SQL_PLANS_AUTO && !is_worth_planning(weight, generic->choices)) return STATUS_OK;
    enum status status = sql_prepared_bind_custom(session, generic, request->values, custom, error);
    if (status != STATUS_OK && !generic_plan_can_run(status, error)) return status;
    sql_error_clear(error);
    bool differs = *custom && weigh(*custom, request).shape != weight.shape;
    generic->choices.fruitless = differs ? 0 : generic->choices.fruitless + 1;
    return STATUS_OK;
}

enum status sql_custom_plan(struct sql_session *session,
                            const struct sql_execution_request *request,
                            struct sql_execution_request *custom, struct sql_error *error) {
    struct sql_prepared *generic = request->prepared;
    *custom = *request;
    custom->prepared = NULL;
    if (!generic->plan || generic->statement->kind == AST_COPY) return STATUS_OK;
    if (request->values && generic->build.param_count > 0)
        TRY(choose(session, request, &custom->prepared, error));
    if (custom->prepared)
        generic->choices.custom++;
    else
        generic->choices.generic++;
    return STATUS_OK;
}
