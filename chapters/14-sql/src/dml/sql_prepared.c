/* sql_prepared.c - the lifetime of a prepared statement. */
#include "sql_prepared.h"

#include "mem.h"
#include "sql_catalog_store.h"

struct sql_prepared *sql_prepared_new(const struct sql_context *context, struct budget *memory,
                                      const char *name) {
    struct sql_prepared *prepared = MEM_NEW(struct sql_prepared);
    prepared->references = 1;
    sql_statement_budget(context, memory, &prepared->memory);
    arena_init_from(&prepared->syntax, &prepared->memory);
    arena_init_from(&prepared->arena, &prepared->memory);
    prepared->name = name[0] == '\0' ? "" : arena_strdup(&prepared->syntax, name);
    return prepared;
}

void sql_prepared_release(struct sql_prepared *prepared) {
    if (--prepared->references > 0) return;
    sql_catalog_pins_release(&prepared->pins);
    arena_deinit(&prepared->arena);
    if (prepared->origin != NULL) {
        sql_prepared_release(prepared->origin);
    } else {
        arena_deinit(&prepared->syntax);
        budget_deinit(&prepared->memory);
    }
    mem_free(prepared);
}

static struct sql_prepared *copy_of(struct sql_prepared *prepared) {
    struct sql_prepared *copy = MEM_NEW(struct sql_prepared);
    *copy = *prepared;
    copy->references = 1;
    copy->origin = prepared;
    prepared->references++;
    return copy;
}

/* After a copy, one of the two gives up the binding that both refer to. */
static void disown_binding(struct sql_prepared *prepared) {
    prepared->pins = (struct sql_catalog_pins){0};
    arena_init_from(&prepared->arena, prepared->arena.budget);
}

struct sql_prepared *sql_prepared_fork(struct sql_prepared *prepared) {
    struct sql_prepared *fork = copy_of(prepared);
    disown_binding(fork);
    fork->bound_for_all = false;
    return fork;
}

struct sql_prepared *sql_prepared_detach(struct sql_prepared *prepared) {
    struct sql_prepared *detached = copy_of(prepared);
    disown_binding(prepared);
    return detached;
}
