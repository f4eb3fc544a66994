#!/usr/bin/env tests/support/python
"""compare.py notices each kind of difference. Both sides are this build, with different tables."""
import contextlib
import io
import random

import compare
from cairntest.check import equal, main, test, within
from cairntest.processes import CAIRND, run_program
from comparison import accepted, workloads
from comparison.server import ORDINARY, Server
from comparison.work import FLOOR, Work, growth, rows_in, with_whole_lists
from generators.random_parameters import Template, with_literals
from side_by_side import Differences

TABLES = """CREATE TABLE t (id int PRIMARY KEY, n int, s text);
    INSERT INTO t SELECT i, i, 'a' FROM generate_series(1, 6000) i;
    CREATE FUNCTION f() RETURNS int LANGUAGE plpgsql AS 'DECLARE x text; BEGIN
        SELECT s INTO x FROM t WHERE id = 2; RETURN 1; END';
    CREATE INDEX by_n ON t (n);
    ANALYZE t"""
CHANGES = ["DROP INDEX by_n", "UPDATE t SET n = 0 WHERE id = 1", "UPDATE t SET s = repeat('a', 300000) WHERE id = 2"]


@test
def each_kind_of_difference_fails_unless_it_is_accepted():
    with Server("new", CAIRND, may_crash=False) as new, Server("old", CAIRND, may_crash=True) as old:
        rules = accepted.parse("> no index\nold rows<9 n = 8\nold rows<4 n = 9\nother rows<9 n = 10")
        comparison = compare.Comparison([new, old], rules, compare.argument_parser().parse_args([]))
        comparison.play(workloads.Workload("tables", workloads.steps_of(TABLES)))
        for change in CHANGES:
            equal("", new.set_up([change]).sqlstate)
        for script, expected in [("SELECT n FROM t WHERE id = 7", ""),
                                 ("SELECT n FROM t WHERE id = 1", "answer, as ordinary"),
                                 ("SELECT 1 / n FROM t WHERE id = 1", "error, as ordinary"),
                                 ("SELECT 1 / (n - 1) FROM t WHERE id = 1", ""),
                                 ("SELECT f()", "times the bytes"),
                                 ("BEGIN; DELETE FROM t WHERE n = 7; ROLLBACK", "times the rows"),
                                 ("SELECT id FROM t WHERE n = 8", ""),
                                 ("SELECT id FROM t WHERE n = 9", "5.9 times the rows"),
                                 ("SELECT id FROM t WHERE n = 10", "5.9 times the rows")]:
            comparison.failures = 0
            with contextlib.redirect_stdout(io.StringIO()) as output:
                comparison.compare(script, ORDINARY, workloads.steps_of(script)[0], script)
            within(output.getvalue(), expected)
            equal(1 if expected else 0, comparison.failures, script)
        optional = "SELECT n FROM t WHERE 7 IS NULL OR id = 7"
        for mode, script, expected in [("auto", optional, ""),
                                       ("auto", "SELECT n FROM t WHERE id = 1", "answer, as ordinary"),
                                       ("force_generic_plan", optional, "literals: ")]:
            comparison.on_all(Server.set_up, [f"SET plan_cache_mode = {mode}"])
            with contextlib.redirect_stdout(io.StringIO()) as output:
                comparison.compare_with_parameters(script, ORDINARY, [script], script, random.Random(0))
            within(output.getvalue(), expected)
            equal(bool(expected), "; EXECUTE" in output.getvalue(), script)
        _, work = new.measure(ORDINARY, ["BEGIN", "SELECT n FROM t WHERE id = 7", "ROLLBACK"] * 40)
        assert work.transactions >= 40 and work.requests >= 40, work


@test
def unused_and_broad_rules_are_reported():
    last = compare.LAST_RELEASE
    lines = [f"{last} answer unused", f"{last} answer often", "retired answer once", f"{last} answer once"]
    rules = accepted.parse("\n".join(["> why", *lines]))
    comparison = compare.Comparison([None], rules, compare.argument_parser().parse_args([]))
    for title in ["once"] + ["often"] * 11:
        comparison.counts[last]["statements"] += 1
        comparison.report(last, {"answer": 1}, title, "")
    equal(lines[:3], [fault.split(": ")[1] for fault in comparison.faulty_rules()])


@test
def the_fuzzer_excuses_only_the_catalogs():
    differences = Differences()
    assert differences.allow("mutations", "SELECT relname FROM pg_catalog . pg_class", "rows")
    assert not differences.allow("mutations", "SELECT pg_typeof ( 1 )", "rows")
    assert not differences.allow("mutations", "SELECT pg_catalog . lower ( 'A' )", "rows")


@test
def a_documented_difference_is_unused_until_it_occurs():
    differences = Differences()
    before = differences.unused()
    assert differences.allow("case", "SELECT CASE WHEN i > 100 THEN 1/0 END", "accepted")
    equal(["then 1/0"], [pattern for pattern in before if pattern not in differences.unused()])


@test
def growth_is_measured_from_the_floor():
    nothing = Work(0, 0, 0, 0)
    equal({}, growth(Work(*(3 * count - 1 for count in FLOOR)), nothing))
    equal(dict.fromkeys(Work._fields, 3), growth(Work(*(3 * count for count in FLOOR)), nothing))
    equal({}, growth(nothing._replace(requests=500), nothing._replace(rows=9000)))


@test
def rows_count_loops_filters_and_pushed_down_scans():
    plan = ["Nested Loop (actual rows=4 loops=1)",
            "  ->  Seq Scan on u (actual rows=2 loops=3)",
            "        Rows Removed by Filter: 10",
            "  ->  Gather from Ranges (actual rows=1 loops=5)",
            "        ->  Index Scan using t_pkey on t x (at the ranges)",
            "              Index Cond: (x.id > 7)",
            "  ->  Seq Scan on t (never executed)"]
    sizes = {("t x", "(x.id > 7)"): 100}
    equal(6 + 30 + 500, rows_in(plan, lambda *scan: sizes[scan]))
    equal(8000, rows_in(["Hash Join (actual rows=4000 loops=2)", *plan], lambda *scan: sizes[scan]))


@test
def an_abbreviated_list_is_completed_from_the_statement():
    equal("(a IN (1, 2, 3, 4))", with_whole_lists("(a IN (1, 2, ... 2 more))", "b IN (1, 5) AND a IN (1, 2, 3, 4)"))


@test
def a_rule_needs_a_reason_and_a_limit():
    rng = random.Random(1)
    for _ in range(500):
        choices = [["> why\n", "", "> why\n\n"], ["old "], ["rows<5", "rows", "rows<x", "time<5", "error<2"],
                   [" a b", "", " ("]]
        parts = [rng.choice(choice) for choice in choices]
        is_valid = parts == [choice[0] for choice in choices]
        try:
            rule, = accepted.parse("".join(parts))
            assert is_valid and rule.accepts("old", "rows", 4, "a b"), parts
        except ValueError as problem:
            assert not is_valid and str(problem).startswith("line "), parts


@test
def values_become_parameters_but_positions_and_modifiers_do_not():
    query = "SELECT 'a', x % 2, y::char(3) FROM t WHERE d > date '2020-01-01' GROUP BY 1, x % 2, 3 LIMIT 5"
    template = Template(query, random.Random(0), share=1)
    equal("SELECT $3, x % $1, y::char(3) FROM t WHERE d > date '2020-01-01' GROUP BY 1, x % $1, 3 LIMIT $2",
          template.text)
    equal([query], with_literals([template.execute()]))
    executions = [template.execute(random.Random(seed)).values for seed in range(50)]
    equal([{"2"}, {"2", "4", "5", "6", "NULL"}, {"'a'"}], [set(values) for values in zip(*executions)])


@test
def every_seed_has_100_statements():
    for seed in range(5):
        equal(100, sum(map(workloads.is_repeatable, workloads.generated(seed).steps)))


@test
def bad_arguments_are_explained():
    for argument, message in [("--seeds=0", "at least 1"), ("--release=lib", "no lib/cairnd"),
                              ("--release=last", "neither a directory nor a commit"), ("/dev/null", "has no query")]:
        status, text = run_program(["tests/database/sql/compare.py", argument])
        equal(2, status)
        within(text, message)


main()
