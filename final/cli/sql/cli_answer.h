/* cli_answer.h - what a statement yields, as the text that psql shows: tables, tags, errors with a
 * caret below the place that they name. */
#ifndef CAIRN_CLI_ANSWER_H
#define CAIRN_CLI_ANSWER_H

#include "buf.h"
#include "cli_table.h"
#include "sql_client.h"

struct cli_answer_style {
    const char *title;    /* centered above the table; may be NULL */
    const char *if_empty; /* replaces a table without rows; may be NULL */
    bool is_plain;        /* no row count, and never records */
};

/* All 0 at first. */
struct cli_answer {
    struct buf text; /* taken, or cleared, by the owner whenever it likes */
    struct cli_table table;
    bool has_table;   /* its rows are still coming */
    struct slice sql; /* the statement, for positions of errors */
    bool expanded;    /* show rows as records */
    size_t max_width; /* unless 0, a wider table is shown as records too */
    struct cli_answer_style style;
    /* For a terminal: appends a value in a form that is safe to show. NULL: values stay as they
     * are, even if they break the table. */
    void (*escape)(struct buf *out, struct slice text);
};

/* Forgets what was left of another statement. `sql` is borrowed until the answer is complete. */
void cli_answer_begin(struct cli_answer *answer, struct slice sql);
void cli_answer_deinit(struct cli_answer *answer);

/* For sql_client.h; its `arg` is the answer, whose text grows. */
extern const struct sql_client_handler cli_answer_handler;

#endif
