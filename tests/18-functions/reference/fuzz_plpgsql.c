/* fuzz_plpgsql.c - see fuzz_plpgsql.h. A body may contain the statements on functions and triggers,
 * so their grammar is covered too. */
#include "fuzz_plpgsql.h"

#include <assert.h>

#include "routine_statements.h"

static bool parse_statement(const void *arg, struct parser *parser,
                            struct ast_statement *statement) {
    (void)arg;
    return routine_parse_statement(parser, statement);
}

enum status fuzz_parse(struct arena *arena, struct slice body, struct pl_program *out,
                       struct sql_error *error) {
    static RoutineArgument arg = ROUTINE_ARGUMENT__INIT, *args[] = {&arg};
    RoutineDescriptor *routine = ARENA_NEW(arena, RoutineDescriptor);
    routine_descriptor__init(routine);
    routine->id = 1;
    routine->args = args;
    routine->n_args = 1;
    routine->plpgsql = true;
    routine->body = arena_string(arena, body);
    return pl_parse(arena, (struct sql_grammar){parse_statement, NULL}, routine, out, error);
}

static void check_statement(const struct pl_program *program, const struct pl_statement *statement,
                            int depth) {
    assert(depth <= PL_DEPTH_MAX && statement->line > 0);
    assert(!statement->query || statement->query->number < program->query_count);
    assert((statement->kind != PL_EXIT && statement->kind != PL_CONTINUE) || statement->of);
    for (size_t i = 0; i < statement->target_count; i++)
        assert(statement->targets[i].variable->slot < program->slot_count);
    for (size_t i = 0; i < statement->arg_count; i++)
        assert(statement->args[i].value);
    for (size_t i = 0; i < statement->body.count; i++)
        check_statement(program, statement->body.items[i], depth + 1);
    for (size_t b = 0; b < statement->branch_count; b++)
        for (size_t i = 0; i < statement->branches[b].body.count; i++)
            check_statement(program, statement->branches[b].body.items[i], depth + 1);
}

bool fuzz_plpgsql(struct slice body) {
    struct arena arena = {0};
    struct pl_program program;
    struct sql_error error = {0};
    bool parsed = fuzz_parse(&arena, body, &program, &error) == STATUS_OK;
    if (parsed) check_statement(&program, program.block, 1);
    assert(parsed || (pl_is_sqlstate(error.sqlstate) && error.message[0] != '\0'));
    arena_deinit(&arena);
    return parsed;
}

#ifdef CAIRN_LIBFUZZER
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    (void)fuzz_plpgsql(slice_of(data, size));
    return 0;
}
#endif
