/* sql_copy_advice.h - hints about files that COPY FROM rejects, or probably misreads.
 *
 * Spreadsheets save CSV with other separators, titles, and dates and numbers in a local style. COPY
 * reads by PostgreSQL's rules all the same: this module only names the likely cause. It looks at
 * the header and at a line that has failed, never at a row that loads. Text and CSV only. Pure. */
#ifndef CAIRN_SQL_COPY_ADVICE_H
#define CAIRN_SQL_COPY_ADVICE_H

#include "sql_copy_format.h"

/* What the header line has shown. Zero-filled at first. */
struct sql_copy_advice {
    /* Names the separator that the file seems to use; NULL: the expected one. */
    const char *separator;
    bool header_is_title; /* it has only one field, though there are more columns */
};

/* Examines the header. True, with `warning` set, if it names the columns in another order. */
bool sql_copy_advise_on_header(struct sql_copy_advice *advice, const struct sql_copy_format *format,
                               struct slice header, struct arena *arena, struct sql_error *warning);

/* The reader's last line has failed with `error`. Adds a hint if the line's shape explains that. */
void sql_copy_advise_on_line(const struct sql_copy_advice *advice,
                             const struct sql_copy_reader *reader, struct arena *arena,
                             struct sql_error *error);

/* The same for a field that is not a value of its column's type. */
void sql_copy_advise_on_value(struct sql_typed type, struct slice text,
                              const struct sql_clock *clock, struct arena *arena,
                              struct sql_error *error);

#endif
