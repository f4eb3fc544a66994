/* test_live.c - the cluster of the course's page, driven as the page drives it: a line, then time,
 * then what there is to see. */
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "env.h"
#include "harness.h"
#include "live.h"
#include "mem.h"

#define SEED 7
#define ANSWER_LIMIT_MS 90000
#define FRAME_MS 16

static void say(struct live *live, const char *line) {
    struct error error = {0};
    assert_ok(live_do(live, line, &error), &error);
}

static const char *refusal(struct live *live, const char *line) {
    static struct error error;
    assert_status(STATUS_INVALID, live_do(live, line, &error));
    return error.message;
}

static const char *text_of(struct buf *buf) {
    buf_append_byte(buf, 0);
    buf->len--;
    return (const char *)buf->data;
}

/* The answer to "sql NODE STATEMENT", valid until the next one. Time passes in frames, as on a
 * page. */
static const char *answer(struct live *live, const char *line) {
    buf_clear(live_answer(live));
    say(live, line);
    for (int ms = 0; live_is_asking(live) && ms < ANSWER_LIMIT_MS; ms += FRAME_MS)
        live_run(live, FRAME_MS * NS_PER_MS);
    assert_false(live_is_asking(live));
    return text_of(live_answer(live));
}

static struct live *with_stones(void) {
    struct live *live = live_new(SEED);
    assert_string_equal("CREATE TABLE\n",
                        answer(live, "sql 1 CREATE TABLE stones (id int PRIMARY KEY, name text)"));
    assert_string_equal("INSERT 0 2\n",
                        answer(live, "sql 2 INSERT INTO stones VALUES (1, 'granite'), (2, NULL)"));
    return live;
}

static bool state_has(const struct live *live, const char *part) {
    struct buf state = BUF_INIT;
    live_state(live, &state);
    bool found = strstr(text_of(&state), part) != NULL;
    buf_deinit(&state);
    return found;
}

TEST("1", 0, answer_looks_as_psql_shows_it_on_any_node) {
    struct live *live = with_stones();
    assert_string_equal(" id |  name   \n----+---------\n  1 | granite\n  2 | \n(2 rows)\n",
                        answer(live, "sql 3 SELECT * FROM stones ORDER BY id"));
    live_free(live);
}

static const char *document(struct live *live, const char *line) {
    buf_clear(live_document(live));
    say(live, line);
    for (int ms = 0; live_document(live)->len == 0 && ms < ANSWER_LIMIT_MS; ms += FRAME_MS)
        live_run(live, FRAME_MS * NS_PER_MS);
    return text_of(live_document(live));
}

TEST("1", 0, dashboard_of_a_node_tells_of_a_crash_and_the_election) {
    struct live *live = with_stones();
    say(live, "run 3000");
    assert_non_null(strstr(document(live, "watch 1"), "\"state\":\"settled\""));
    (void)document(live, "watch 2");
    say(live, "watch 3"); /* given up for the next */
    (void)document(live, "watch 3");
    say(live, "crash leader");
    say(live, "run 5000");
    const char *after = document(live, "watch other");
    assert_true(after[0] == '{' && !strstr(after, "\"settled\""));
    assert_non_null(strstr(after, "\"kind\":\"silence\""));
    assert_non_null(strstr(after, "\"kind\":\"election\""));
    assert_non_null(strstr(refusal(live, "watch it"), "is off"));
    say(live, "run 2000");
    say(live, "watch other");
    say(live, "run 40"); /* the nodes end in the middle of a census */
    live_free(live);
}

TEST("1", 0, error_shows_the_place_that_it_names) {
    struct live *live = live_new(SEED);
    assert_string_equal("ERROR:  42P01: relation \"nowhere\" does not exist\n"
                        "LINE 1: SELECT * FROM nowhere\n"
                        "                      ^\n",
                        answer(live, "sql 1 SELECT * FROM nowhere"));
    live_free(live);
}

TEST("1", 0, statement_after_the_leaders_death_is_answered_by_the_others) {
    struct live *live = with_stones();
    say(live, "crash leader");
    assert_string_equal("INSERT 0 1\n",
                        answer(live, "sql other INSERT INTO stones VALUES (3, 'slate')"));
    assert_string_equal(" count \n-------\n     3\n(1 row)\n",
                        answer(live, "sql other SELECT count(*) FROM stones"));
    live_free(live);
}

TEST("1", 0, node_that_was_off_catches_up) {
    struct live *live = with_stones();
    say(live, "crash 3");
    answer(live, "sql 1 INSERT INTO stones VALUES (3, 'slate')");
    say(live, "start it");
    assert_string_equal(" count \n-------\n     3\n(1 row)\n",
                        answer(live, "sql it SELECT count(*) FROM stones"));
    live_free(live);
}

TEST("1", 0, statement_of_a_terminal_whose_node_dies_says_what_is_not_known) {
    struct live *live = with_stones();
    say(live, "sql 2 INSERT INTO stones VALUES (3, 'slate')");
    live_run(live, 10 * NS_PER_MS);
    say(live, "crash 2");
    for (int i = 0; live_is_asking(live) && i < 1000; i++)
        live_run(live, FRAME_MS * NS_PER_MS);
    assert_non_null(strstr(text_of(live_answer(live)), "not known"));
    live_free(live);
}

TEST("1", 0, majority_goes_on_without_a_leader_that_is_cut_off) {
    struct live *live = with_stones();
    say(live, "cut leader");
    assert_string_equal("INSERT 0 1\n",
                        answer(live, "sql other INSERT INTO stones VALUES (3, 'slate')"));
    assert_true(state_has(live, ",-1.0"));
    say(live, "heal");
    assert_true(state_has(live, "\"cut\":[]"));
    live_free(live);
}

TEST("1", 0, state_names_the_leader_and_shows_the_ends_of_all_logs) {
    struct live *live = with_stones();
    assert_true(state_has(live, "\"role\":\"leader\""));
    assert_true(state_has(live, "\"role\":\"follower\""));
    assert_true(state_has(live, "\"entries\":[["));
    say(live, "crash 2");
    assert_true(state_has(live, "{\"id\":2,\"up\":false}"));
    live_free(live);
}

TEST("1", 0, what_makes_no_sense_is_refused_in_words) {
    struct live *live = live_new(SEED);
    assert_string_equal("node 1 is on already", refusal(live, "start 1"));
    assert_string_equal("which node? 1, 2, 3, leader, follower, it or other",
                        refusal(live, "crash 4"));
    assert_string_equal("a node always reaches itself", refusal(live, "cut 2 2"));
    say(live, "crash 1");
    assert_string_equal("node 1 is off", refusal(live, "sql 1 SELECT 1"));
    live_free(live);
}

TEST("1", 0, same_seed_and_same_lines_give_the_same_state) {
    struct buf states[2] = {BUF_INIT, BUF_INIT};
    for (int i = 0; i < 2; i++) {
        struct live *live = with_stones();
        say(live, "crash leader");
        say(live, "run 1000");
        live_state(live, &states[i]);
        live_free(live);
    }
    assert_string_equal(text_of(&states[0]), text_of(&states[1]));
    buf_deinit(&states[0]);
    buf_deinit(&states[1]);
}

/* ---- what scenarios are made of -------------------------------------------------------------- */

static bool says(struct live *live, const char *line, const char *part) {
    return strstr(answer(live, line), part) != NULL;
}

TEST("1", 0, each_named_session_has_a_transaction_of_its_own) {
    struct live *live = with_stones();
    assert_string_equal("alice: BEGIN\nalice: DELETE 2\n",
                        answer(live, "sql alice@1 BEGIN; DELETE FROM stones"));
    assert_true(says(live, "sql bob@1 SELECT * FROM stones", "bob: (2 rows)"));
    assert_true(says(live, "sql alice SELECT * FROM stones", "alice: (0 rows)"));
    assert_non_null(strstr(refusal(live, "sql carol SELECT 1"), "which node?"));
    assert_non_null(strstr(refusal(live, "sql a_name_that_is_too_long@1 SELECT 1"), "too long"));
    live_free(live);
}

TEST("1", 0, statement_in_the_background_is_not_waited_for_and_answers_later) {
    struct live *live = with_stones();
    answer(live, "sql alice@1 BEGIN; UPDATE stones SET name = 'flint' WHERE id = 1");
    assert_string_equal("", answer(live, "sql bob@2 DELETE FROM stones WHERE id = 1 &"));
    assert_string_equal("bob: (waits)\n", answer(live, "run 1000"));
    answer(live, "sql alice COMMIT &");
    assert_true(says(live, "run 1000", "bob: DELETE 1"));
    live_free(live);
}

TEST("1", 0, repeated_statement_knows_its_round_and_ends_at_the_first_error) {
    struct live *live = with_stones();
    assert_string_equal("INSERT 0 1\n(3 times, and no error)\n",
                        answer(live, "repeat 3 1 INSERT INTO stones VALUES (10 + $n)"));
    assert_true(says(live, "repeat 9 1 INSERT INTO stones VALUES (15 - $n)",
                     "(2 times, and the last one failed)"));
    live_free(live);
}

/* Whether the line is met at once by what "SELECT 'one two', 200 UNION ALL ..." has said. */
static bool is_met(struct live *live, const char *first, const char *second) {
    answer(live, "sql 1 SELECT 'one   two', 200 UNION ALL SELECT 'three', 4");
    say(live, first);
    if (second && !live_is_asking(live)) say(live, second);
    bool met = !live_is_asking(live);
    say(live, "stop");
    return met;
}

TEST("1", 0, expectation_is_met_by_whole_words_of_one_line_and_in_order) {
    struct live *live = live_new(SEED);
    assert_true(is_met(live, "= one two | 200", "= three"));
    assert_true(is_met(live, "= one ... 2...", NULL));
    assert_false(is_met(live, "= 20", NULL));
    assert_false(is_met(live, "= ne two", NULL));
    assert_false(is_met(live, "= one ... three", NULL));
    assert_false(is_met(live, "= three", "= one"));
    assert_false(is_met(live, "= three", "= three"));
    live_free(live);
}

TEST("1", 0, expectation_does_not_see_what_was_said_before_the_last_command) {
    struct live *live = with_stones();
    say(live, "run 1");
    say(live, "= INSERT 0 2");
    live_run(live, 61 * NS_PER_S);
    assert_false(live_is_asking(live));
    assert_non_null(strstr(text_of(live_answer(live)), LIVE_NOT_SEEN ": INSERT 0 2\n"));
    live_free(live);
}

TEST("1", 0, forbidden_text_fails_until_the_next_caption) {
    struct live *live = live_new(SEED);
    say(live, "!= slate");
    say(live, "!= gra...e");
    assert_false(says(live, "sql 1 SELECT 'slates'", LIVE_NOT_SEEN));
    assert_true(says(live, "sql 1 SELECT 'slate'", LIVE_NOT_SEEN ": a step without \"slate\""));
    assert_true(says(live, "sql 1 SELECT 'granite'", LIVE_NOT_SEEN));
    say(live, "# The next step.");
    assert_false(says(live, "sql 1 SELECT 'slate'", LIVE_NOT_SEEN));
    live_free(live);
}

TEST("1", 0, time_stops_at_the_event_that_was_expected) {
    struct live *live = with_stones();
    answer(live, "split /101/1/2");
    answer(live, "show votes");
    say(live, "sql 3 UPDATE stones SET name = 'flint' &");
    say(live, "= has voted yes");
    live_run(live, 10 * NS_PER_S);
    assert_true(state_has(live, "\"prepared\""));
    live_free(live);
}

/* Runs until a message with this label is on the network. */
static void expect_label(struct live *live, const char *quoted_label) {
    for (int ms = 0; !state_has(live, quoted_label); ms++) {
        if (ms == 5000) fail_msg("no message has the label %s", quoted_label);
        live_run(live, NS_PER_MS);
    }
}

TEST("1", 0, messages_of_an_election_are_labelled) {
    struct live *live = live_new(SEED);
    say(live, "show raft");
    say(live, "crash leader");
    expect_label(live, "\"pre-vote?\"");
    expect_label(live, "\"vote?\"");
    expect_label(live, "\"vote: yes\"");
    expect_label(live, "\"append ");
    expect_label(live, "\"stored ");
    live_free(live);
}

/* Nodes 1 and 2 each lead the range of one stone. */
static struct live *with_two_ranges(void) {
    struct live *live = with_stones();
    answer(live, "split /101/1/2");
    answer(live, "transfer 16 1");
    answer(live, "transfer 17 2");
    say(live, "show votes");
    return live;
}

TEST("1", 0, messages_of_two_phase_commit_are_labelled) {
    struct live *live = with_two_ranges();
    say(live, "sql 3 UPDATE stones SET name = 'flint' &");
    expect_label(live, "\"PREPARE\"");
    expect_label(live, "\"vote: yes\"");
    expect_label(live, "\"DECIDE commit\"");
    live_free(live);
}

/* Whether both lines are met, in this order, by a commit through node 3. */
static bool commit_meets(struct live *live, const char *first, const char *second) {
    answer(live, "sql 3 BEGIN; UPDATE stones SET name = 'flint'");
    answer(live, "sql 3 COMMIT");
    say(live, first);
    if (!live_is_asking(live)) say(live, second);
    bool met = !live_is_asking(live);
    say(live, "stop");
    return met;
}

TEST("1", 0, expectation_checks_the_order_of_messages_and_terminal_lines) {
    struct live *live = with_two_ranges();
    assert_true(commit_meets(live, "= node 3 -> node 1: PREPARE", "= range 16 has voted yes"));
    assert_true(commit_meets(live, "= range 16 has voted yes", "= node 1 -> node 3: vote: yes"));
    assert_false(commit_meets(live, "= node 1 -> node 3: vote: yes", "= range 16 has voted yes"));
    live_free(live);
}

TEST("1", 0, reply_to_a_commit_is_reported_when_it_is_sent) {
    struct live *live = with_two_ranges();
    assert_true(commit_meets(live, "= node 3 -> client: COMMIT", "= DECIDE commit"));
    assert_false(commit_meets(live, "= DECIDE commit", "= node 3 -> client: COMMIT"));
    answer(live, "sql 3 BEGIN; UPDATE stones SET name = 'flint'");
    say(live, "sql 3 COMMIT &");
    answer(live, "= client: COMMIT");
    assert_true(state_has(live, ",\"COMMIT\"]"));
    live_free(live);
}

/* Copies the timestamp that follows `prefix` in the text. */
static void timestamp_after(const char *text, const char *prefix, char out[static 32]) {
    const char *found = strstr(text, prefix);
    assert_non_null(found);
    assert_int_equal(1, sscanf(found + strlen(prefix), "%31s", out));
}

/* A timestamp is a time of fixed width, a plus sign and a counter. */
static bool is_later(const char *a, const char *b) {
    size_t width = strcspn(a, "+");
    int order = strncmp(a, b, width);
    return order != 0 ? order > 0 : strtoul(a + width, NULL, 10) > strtoul(b + width, NULL, 10);
}

TEST("1", 0, votes_show_two_timestamps_and_the_versions_get_the_later_one) {
    struct live *live = with_two_ranges();
    char left[32], right[32], version[32];
    assert_string_equal("no votes\n", answer(live, "votes"));
    for (int i = 0; i < 2; i++) {
        answer(live, "sql 3 UPDATE stones SET name = 'flint'");
        answer(live, "run 200");
    }
    const char *votes = answer(live, "votes");
    timestamp_after(votes, "range 16, vote: yes @", left);
    timestamp_after(votes, "range 17, vote: yes @", right);
    assert_string_not_equal(left, right);
    const char *versions = answer(live, "versions 3");
    timestamp_after(versions, "/101/1/1 @", version);
    assert_string_equal(is_later(left, right) ? left : right, version);
    live_free(live);
}

TEST("1", 0, raft_messages_can_be_expected_but_are_not_printed) {
    struct live *live = live_new(SEED);
    say(live, "show raft");
    say(live, "crash leader");
    const char *said = answer(live, "= node ... -> node ...: vote?");
    assert_null(strstr(said, LIVE_NOT_SEEN));
    assert_null(strstr(said, "->"));
    live_free(live);
}

TEST("1", 0, table_has_a_row_for_each_range_with_its_leader) {
    struct live *live = with_stones();
    assert_true(state_has(live, "\"table\":[]"));
    answer(live, "show ranges");
    assert_true(says(live, "split /101/1/'\"'", "range 17: from /101/1/'\"' to the last\n"));
    assert_true(says(live, "transfer 17 3", "OK\n"));
    say(live, "= range 17 is led by node 3");
    live_run(live, NS_PER_S);
    say(live, "crash 2");
    assert_true(state_has(live, "[\"range 17\",\"from /101/1/'\\\"' to the last\","
                                "\"follower\",\"off\",\"leader\"]"));
    live_free(live);
}

TEST("1", 0, errand_that_is_refused_says_why) {
    struct live *live = with_stones();
    assert_true(says(live, "merge 16 99", "ERROR: "));
    assert_non_null(strstr(refusal(live, "split 5"), "a key is"));
    say(live, "split /101/1/2"); /* given up for the next, which the end gives up */
    say(live, "draw 3");
    live_free(live);
}

TEST("1", 0, node_that_dies_while_it_draws_gets_no_ticket) {
    struct live *live = with_stones();
    say(live, "cut 3");
    say(live, "draw 3");
    assert_string_equal("no timestamp for node 3\n", answer(live, "crash 3"));
    live_free(live);
}

TEST("1", 0, fourth_node_is_off_until_it_is_started_and_then_joins) {
    struct live *live = live_new(SEED);
    say(live, "cluster nodes=4 zones=aabc");
    assert_true(state_has(live, "{\"id\":4,\"up\":false,\"zone\":\"c\"}"));
    say(live, "start 4");
    assert_string_equal("node 4 is still starting", refusal(live, "cache 4"));
    assert_true(says(live, "sql 4 SELECT 1", "(1 row)"));
    say(live, "run 3000");
    assert_true(
        says(live, "show gossip", "node 1 believes: 1 alive/1, 2 alive/1, 3 alive/1, 4 alive/1\n"));
    assert_non_null(strstr(refusal(live, "cluster nodes=5"), "nodes=4"));
    live_free(live);
}

/* ---- what pages run -------------------------------------------------------------------------- */

/* Scenarios are played as live.js plays them: each line waits for the one before it. On a page time
 * goes on while the reader thinks, so each is played twice: for one who presses every button at
 * once, and for a slow one. CAIRN_LIVE_PAGE=PATH plays that page alone, for readers of many speeds,
 * and prints what the first of them sees. */
enum { USUAL_READERS = 2 };

/* Before each button. A page that nobody touches stops its time after 20 s of the cluster's. */
static const unsigned pauses_ms[] = {0, 6100, 130, 470, 900, 1700, 2900, 4300, 11000, 20000};

struct reading {
    const char *path;
    unsigned pause_ms;
    bool prints;
    struct live *live;   /* NULL between scenarios */
    struct buf said;     /* since the last command */
    bool error_expected; /* by a line since then */
};

static void wait_for_line(struct reading *reading) {
    struct buf *answer = live_answer(reading->live), *log = live_log(reading->live);
    for (int ms = 0; live_is_asking(reading->live) && ms < ANSWER_LIMIT_MS; ms += FRAME_MS)
        live_run(reading->live, FRAME_MS * NS_PER_MS);
    if (reading->prints && answer->len > 0) fwrite(answer->data, 1, answer->len, stdout);
    if (reading->prints && log->len > 0) fwrite(log->data, 1, log->len, stdout);
    buf_append_slice(&reading->said, buf_slice(answer));
    buf_clear(answer);
    buf_clear(log);
}

static bool has_said(const struct reading *reading, const char *text) {
    return reading->said.len > 0 &&
           memmem(reading->said.data, reading->said.len, text, strlen(text)) != NULL;
}

static void complain(const struct reading *reading, const char *line, const char *problem) {
    fflush(stdout);
    fail_msg("%s, with %u ms before each button, at\n  %s\n%s. The terminal says:\n%.*s",
             reading->path, reading->pause_ms, line, problem, (int)reading->said.len,
             reading->said.len > 0 ? (const char *)reading->said.data : "");
}

static void end_command(struct reading *reading, const char *next_line) {
    if (has_said(reading, "ERROR") && !reading->error_expected)
        complain(reading, next_line, "Before it there was an error that no line expects");
    buf_clear(&reading->said);
    reading->error_expected = false;
}

static void play(struct reading *reading, const char *line) {
    struct error error = {0};
    if (reading->prints) printf(">>> %s\n", line);
    if (line[0] == '#') {
        live_run(reading->live, reading->pause_ms * NS_PER_MS);
    } else if (line[0] != '=')
        end_command(reading, line);
    if (line[0] == '=' && strstr(line, "ERROR")) reading->error_expected = true;
    if (live_do(reading->live, line, &error) != STATUS_OK) complain(reading, line, error.message);
    wait_for_line(reading);
    if (live_is_asking(reading->live)) complain(reading, line, "There is no answer");
    if (has_said(reading, LIVE_NOT_SEEN)) complain(reading, line, "That is not what happened");
}

/* Plays what stands in the file between lines that begin with `opening` and `closing`. */
static unsigned play_file(struct reading reading, const char *opening, const char *closing) {
    char line[4096];
    unsigned count = 0, expectations = 0;
    FILE *file = fopen(reading.path, "r");
    assert_non_null(file);
    while (fgets(line, sizeof(line), file)) {
        char *end = strstr(line, closing);
        line[strcspn(line, "\n")] = '\0';
        if (!reading.live && strncmp(line, opening, strlen(opening)) == 0) {
            reading.live = live_new(SEED);
            expectations = 0;
            count++;
        } else if (reading.live) {
            if (line[0] != '\0' && end != line) play(&reading, line);
            expectations += line[0] == '=';
            if (!end) continue;
            end_command(&reading, line);
            if (expectations == 0) complain(&reading, line, "No line says what to expect");
            live_free(reading.live);
            reading.live = NULL;
        }
    }
    assert_null(reading.live);
    buf_deinit(&reading.said);
    fclose(file);
    return count;
}

static unsigned play_page(const char *path, const char *opening, const char *closing) {
    const char *only = getenv("CAIRN_LIVE_PAGE");
    unsigned count = 0;
    if (only && strcmp(only, path) != 0) return 1;
    for (size_t i = 0; i < (only ? ARRAY_LEN(pauses_ms) : USUAL_READERS); i++) {
        struct reading reading = {.path = path, .pause_ms = pauses_ms[i], .prints = only && i == 0};
        count = play_file(reading, opening, closing);
    }
    return count;
}

TEST("1", 0, cover_shows_what_it_says) {
    assert_int_equal(1, play_page("exercises/tool/website/theme/cover.html",
                                  "      <pre class=\"steps\"", "</pre>"));
}

TEST("1", 0, every_lesson_shows_what_it_says) {
    glob_t pages;
    unsigned count = 0;
    TEST_LIMIT(120000);
    assert_int_equal(0, glob("chapters/*/*.md", 0, NULL, &pages));
    assert_int_equal(0, glob("chapters/*/lessons/*.md", GLOB_APPEND, NULL, &pages));
    assert_int_equal(0, glob("final/*.md", GLOB_APPEND, NULL, &pages));
    for (size_t i = 0; i < pages.gl_pathc; i++)
        count += play_page(pages.gl_pathv[i], "<!-- live", "-->");
    assert_true(count > 1);
    globfree(&pages);
}
