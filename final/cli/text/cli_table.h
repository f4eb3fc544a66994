/* cli_table.h - aligned tables in the manner of psql. */
#ifndef CAIRN_CLI_TABLE_H
#define CAIRN_CLI_TABLE_H

#include "buf.h"

/* Cells of text, printed in aligned columns as psql does. */
struct cli_table {
    struct buf cells; /* each: u32 length (UINT32_MAX: NULL), bytes */
    size_t columns;
    size_t rows;         /* without the header */
    bool *right_aligned; /* columns of them */
    bool splits_lines;   /* a cell with newlines takes several lines, which end with + */
};

/* The first `columns` cells added are the header. */
void cli_table_init(struct cli_table *table, size_t columns);
/* The same, with these names as the header. */
void cli_table_init_named(struct cli_table *table, const char *const *names, size_t columns);
/* Writes the table to standard output, without a footer, and frees it. */
void cli_table_print(struct cli_table *table);
void cli_table_deinit(struct cli_table *table);
void cli_table_add(struct cli_table *table, struct slice cell);
void cli_table_add_null(struct cli_table *table);
void cli_table_printf(struct cli_table *table, const char *format, ...) PRINTF_LIKE(2, 3);
/* Appends " a | b\n---+---\n 1 | 2\n"; footer adds "(1 row)\n". */
void cli_table_render(const struct cli_table *table, bool footer, struct buf *out);
/* Of the lines that cli_table_render appends. */
size_t cli_table_width(const struct cli_table *table);
/* Appends each row as "-[ RECORD 1 ]\na | 1\nb | 2\n". */
void cli_table_render_records(const struct cli_table *table, struct buf *out);
/* Columns on a terminal: code points, wide ones counted twice. */
size_t cli_text_width(struct slice text);

#endif
