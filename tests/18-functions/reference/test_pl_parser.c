/* test_pl_parser.c - properties of the PL/pgSQL parser, on random programs and on damaged ones. */
#include <stdio.h>
#include <stdlib.h>

#include "fuzz_plpgsql.h"
#include "harness.h"
#include "mem.h"
#include "prng.h"

enum { PROGRAMS = 300, DAMAGED_COPIES = 20 };

struct writer {
    struct prng prng;
    struct buf text;
    int line;
    struct buf lines; /* of the statements, in the order of the text */
};

static uint64_t seed(void) {
    const char *chosen = getenv("CAIRN_SEED");
    uint64_t number = chosen ? strtoull(chosen, NULL, 10) : 1;
    printf("CAIRN_SEED=%llu\n", (unsigned long long)number);
    return number;
}

static unsigned long program_count(void) {
    const char *wanted = getenv("CAIRN_FUZZ");
    return wanted ? strtoul(wanted, NULL, 10) : PROGRAMS;
}

static void write_list(struct writer *writer, unsigned depth);

static void write_statement(struct writer *writer, unsigned depth) {
    static const char *const simple[] = {
        "a := (a + $1) * 2",
        "r.x = 'end; loop'",
        "perform f(a, 'then')",
        "return a",
        "select 1, 2 into strict a, r.x from t",
        "insert into t values (a) returning x into a",
        "raise notice '% %% %', a, r using hint = 'h'",
        "execute 'x' into r using a, 2",
        "get diagnostics a = row_count",
        "assert a > 0, 'no'",
        "r := ((f(a)).y, 2)",
        "create trigger t after truncate or insert on t for each statement execute function f()",
        "create aggregate g(int) (sfunc = s.f, stype = int[], initcond = -1, finalfunc = h)",
        "drop function if exists f(int)",
        ("create trigger t before update of a on t for each row when (new.a > 1) execute function "
         "f('x')"),
        "create function g(a int default 1, text) returns t.a%type strict as 'x' language sql"};
    static const char *const compound[][2] = {
        {"if a > 1 then", "elsif a < 0 then null; else null; end if"},
        {"case a when 1, 2 then", "else null; end case"},
        {"<<l>> while a < 3 loop", "end loop l"},
        {"for i in reverse 9..1 by 2 loop", "end loop"},
        {"for r in select * from t loop", "end loop"},
        {"foreach a in array array[1, 2] loop", "end loop"},
        {"declare b constant a%type := 1; c t%rowtype; begin",
         "exception when unique_violation or sqlstate '22012' then null; end"}};
    for (; prng_below(&writer->prng, 2) == 0; writer->line++)
        buf_append_string(&writer->text, " -- begin; if\n");
    buf_printf(&writer->lines, "%d ", writer->line);
    if (depth == 0 || prng_below(&writer->prng, 3) > 0) {
        buf_printf(&writer->text, " %s;", simple[prng_below(&writer->prng, ARRAY_LEN(simple))]);
        return;
    }
    const char *const *ends = compound[prng_below(&writer->prng, ARRAY_LEN(compound))];
    buf_printf(&writer->text, " %s", ends[0]);
    write_list(writer, depth - 1);
    buf_printf(&writer->text, " %s;", ends[1]);
}

static void write_list(struct writer *writer, unsigned depth) {
    for (uint64_t left = prng_below(&writer->prng, 4); left > 0; left--)
        write_statement(writer, depth);
}

static void write_program(struct writer *writer) {
    buf_clear(&writer->text);
    buf_clear(&writer->lines);
    writer->line = 1;
    buf_append_string(&writer->text, "declare a int; r record; begin");
    write_list(writer, 4);
    buf_append_string(&writer->text, " end");
}

static void list_lines(struct pl_list list, struct buf *out) {
    for (size_t i = 0; i < list.count; i++) {
        buf_printf(out, "%d ", list.items[i]->line);
        list_lines(list.items[i]->body, out);
        for (size_t b = 0; b < list.items[i]->branch_count; b++)
            list_lines(list.items[i]->branches[b].body, out);
    }
}

TEST("1", 0, a_random_program_is_parsed_into_its_statements_with_their_lines) {
    struct writer writer = {0};
    prng_seed(&writer.prng, seed());
    for (unsigned long left = program_count(); left > 0; left--) {
        struct arena arena = {0};
        struct pl_program program;
        struct sql_error error = {0};
        struct buf lines = BUF_INIT;
        write_program(&writer);
        if (fuzz_parse(&arena, buf_slice(&writer.text), &program, &error) != STATUS_OK)
            fail_msg("%s: %s", error.message, arena_string(&arena, buf_slice(&writer.text)));
        list_lines(program.block->body, &lines);
        assert_string_equal(arena_string(&arena, buf_slice(&writer.lines)),
                            arena_string(&arena, buf_slice(&lines)));
        buf_deinit(&lines);
        arena_deinit(&arena);
    }
    buf_deinit(&writer.text);
    buf_deinit(&writer.lines);
}

TEST("1", 0, a_program_that_is_cut_short_is_refused_and_a_damaged_one_does_no_harm) {
    struct writer writer = {0};
    prng_seed(&writer.prng, seed());
    for (unsigned long left = program_count(); left > 0; left--) {
        write_program(&writer);
        struct buf *text = &writer.text;
        assert_false(fuzz_plpgsql(slice_of(text->data, prng_below(&writer.prng, text->len))));
        for (int copy = 0; copy < DAMAGED_COPIES; copy++) {
            struct buf damaged = BUF_INIT;
            size_t from = prng_below(&writer.prng, text->len),
                   to = prng_below(&writer.prng, text->len);
            buf_append(&damaged, text->data, from);
            buf_append_slice(&damaged, slice_from(buf_slice(text), to));
            (void)fuzz_plpgsql(buf_slice(&damaged));
            buf_deinit(&damaged);
        }
    }
    buf_deinit(&writer.text);
    buf_deinit(&writer.lines);
}

static void expect_refusal(const char *sqlstate, const char *body) {
    struct arena arena = {0};
    struct pl_program program;
    struct sql_error error = {0};
    if (fuzz_parse(&arena, slice_of_string(body), &program, &error) == STATUS_OK ||
        strcmp(error.sqlstate, sqlstate) != 0)
        fail_msg("%s: %s %s", body, error.sqlstate, error.message);
    arena_deinit(&arena);
}

TEST("1", 0, what_is_outside_the_subset_is_refused_as_unsupported) {
    static const char *const bodies[] = {
        "declare c cursor for select 1; begin end",
        "begin open c; end",
        "begin commit; end",
        "declare a int[]; begin a[1] := 1; end",
        "declare a int[]; begin foreach a slice 1 in array a loop end loop; end",
        "begin create function f(variadic a int[]) returns int language sql as ''; end",
        ("begin create trigger t after insert on t referencing new table n execute function f(); "
         "end"),
        "begin create trigger t instead of insert on v for each row execute function f(); end",
        ("begin create constraint trigger t after insert on t for each row execute function f(); "
         "end")};
    for (size_t i = 0; i < ARRAY_LEN(bodies); i++)
        expect_refusal("0A000", bodies[i]);
}

TEST("1", 0, nesting_is_bounded) {
    struct buf body = BUF_INIT;
    for (int i = 0; i < 100000; i++)
        buf_append_string(&body, "begin ");
    buf_append_byte(&body, 0);
    expect_refusal("54001", (const char *)body.data);
    buf_deinit(&body);
}
