/* cli_table.c - aligned tables in the manner of psql. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "cli_table.h"
#include "codec.h"
#include "mem.h"

void cli_table_init(struct cli_table *table, size_t columns) {
    *table = (struct cli_table){.columns = columns};
    table->right_aligned = mem_zalloc(columns * sizeof(bool));
}

void cli_table_init_named(struct cli_table *table, const char *const *names, size_t columns) {
    cli_table_init(table, columns);
    for (size_t c = 0; c < columns; c++)
        cli_table_add(table, slice_of_string(names[c]));
}

void cli_table_print(struct cli_table *table) {
    struct buf text = BUF_INIT;
    cli_table_render(table, false, &text);
    (void)fwrite(text.data, 1, text.len, stdout);
    buf_deinit(&text);
    cli_table_deinit(table);
}

void cli_table_deinit(struct cli_table *table) {
    buf_deinit(&table->cells);
    mem_free(table->right_aligned);
}

void cli_table_add(struct cli_table *table, struct slice cell) {
    put_u32le(&table->cells, (uint32_t)cell.len);
    buf_append_slice(&table->cells, cell);
}

void cli_table_add_null(struct cli_table *table) { put_u32le(&table->cells, UINT32_MAX); }

void cli_table_printf(struct cli_table *table, const char *format, ...) {
    char text[512];
    va_list args;
    va_start(args, format);
    int len = vsnprintf(text, sizeof text, format, args);
    va_end(args);
    cli_table_add(table, slice_of(text, len < (int)sizeof text ? (size_t)len : sizeof text - 1));
}

/* East Asian wide and fullwidth blocks, roughly as wcwidth has them. */
static bool is_wide(uint32_t c) {
    return (c >= 0x1100 && c <= 0x115f) || (c >= 0x2e80 && c <= 0xa4cf) ||
           (c >= 0xac00 && c <= 0xd7a3) || (c >= 0xf900 && c <= 0xfaff) ||
           (c >= 0xfe30 && c <= 0xfe6f) || (c >= 0xff00 && c <= 0xff60) ||
           (c >= 0x1f300 && c <= 0x1faff) || (c >= 0x20000 && c <= 0x3fffd);
}

size_t cli_text_width(struct slice text) {
    size_t width = 0;
    for (size_t i = 0; i < text.len;) {
        uint8_t lead = text.data[i];
        size_t len = lead < 0x80 ? 1 : lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : 4;
        uint32_t point = len == 1 ? lead : lead & (0x7fU >> len);
        for (size_t k = 1; k < len && i + k < text.len; k++)
            point = point << 6 | (text.data[i + k] & 0x3f);
        bool combining = point >= 0x300 && point <= 0x36f;
        width += combining ? 0 : is_wide(point) ? 2 : 1;
        i += len;
    }
    return width;
}

static struct slice next_cell(struct reader *in) {
    uint32_t len = get_u32le(in);
    return len == UINT32_MAX ? SLICE_EMPTY : get_raw(in, len);
}

static void pad(struct buf *out, size_t count, char with) {
    for (size_t i = 0; i < count; i++)
        buf_append_byte(out, (uint8_t)with);
}

/* Takes the cell's next line. Its data is NULL after the last one. */
static struct slice take_line(const struct cli_table *table, struct slice *cell) {
    struct slice line = *cell;
    const uint8_t *end =
        table->splits_lines && line.len > 0 ? memchr(line.data, '\n', line.len) : NULL;
    if (end != NULL) line.len = (size_t)(end - line.data);
    *cell = end != NULL ? slice_from(*cell, line.len + 1) : SLICE_EMPTY;
    return line;
}

static size_t cell_width(const struct cli_table *table, struct slice cell) {
    size_t widest = 0;
    while (cell.data != NULL) {
        size_t width = cli_text_width(take_line(table, &cell));
        if (width > widest) widest = width;
    }
    return widest;
}

/* Renders one line of a row, and leaves the others in `cells`. Returns whether there are any. */
static bool render_line(const struct cli_table *table, struct slice *cells, const size_t *widths,
                        bool centre, struct buf *out) {
    bool has_more = false;
    for (size_t c = 0; c < table->columns; c++) {
        struct slice line = take_line(table, &cells[c]);
        bool last = c + 1 == table->columns, continues = cells[c].data != NULL;
        size_t space = widths[c] - cli_text_width(line);
        size_t before = centre ? space / 2 : table->right_aligned[c] ? space : 0;
        pad(out, before + 1, ' ');
        buf_append_slice(out, line);
        if (!last || centre || continues) {
            pad(out, space - before, ' ');
            buf_append_byte(out, continues ? '+' : ' ');
        }
        buf_append_byte(out, last ? '\n' : '|');
        has_more |= continues;
    }
    return has_more;
}

static void render_rule(struct buf *out, const size_t *widths, size_t columns) {
    for (size_t c = 0; c < columns; c++) {
        pad(out, widths[c] + 2, '-');
        if (c + 1 < columns) buf_append_byte(out, '+');
    }
    buf_append_byte(out, '\n');
}

/* Returns the number of cells. */
static size_t measure_columns(const struct cli_table *table, size_t *widths) {
    size_t count = 0;
    for (struct reader in = reader_of(buf_slice(&table->cells)); in.len > 0; count++) {
        size_t width = cell_width(table, next_cell(&in));
        if (width > widths[count % table->columns]) widths[count % table->columns] = width;
    }
    return count;
}

size_t cli_table_width(const struct cli_table *table) {
    size_t *widths = mem_zalloc(table->columns * sizeof *widths), total = 0;
    (void)measure_columns(table, widths);
    for (size_t c = 0; c < table->columns; c++)
        total += widths[c] + (c == 0 ? 2 : 3);
    mem_free(widths);
    return total;
}

void cli_table_render(const struct cli_table *table, bool footer, struct buf *out) {
    size_t *widths = mem_zalloc(table->columns * sizeof *widths);
    size_t count = measure_columns(table, widths);
    struct slice *cells = mem_zalloc(table->columns * sizeof *cells);
    for (struct reader in = reader_of(buf_slice(&table->cells)); in.len > 0;) {
        bool header = in.len == table->cells.len;
        for (size_t c = 0; c < table->columns; c++)
            cells[c] = next_cell(&in);
        while (render_line(table, cells, widths, header, out))
            continue;
        if (header) render_rule(out, widths, table->columns);
    }
    mem_free(cells);
    size_t rows = table->columns == 0 ? table->rows : count / table->columns - 1;
    if (footer) buf_printf(out, "(%zu row%s)\n", rows, rows == 1 ? "" : "s");
    mem_free(widths);
}

void cli_table_render_records(const struct cli_table *table, struct buf *out) {
    struct reader rows = reader_of(buf_slice(&table->cells));
    size_t name_width = 0;
    for (size_t c = 0; c < table->columns; c++) {
        size_t width = cli_text_width(next_cell(&rows));
        if (width > name_width) name_width = width;
    }
    if (rows.len == 0) buf_printf(out, "(%zu rows)\n", table->rows);
    for (size_t row = 1; rows.len > 0; row++) {
        struct reader names = reader_of(buf_slice(&table->cells));
        buf_printf(out, "-[ RECORD %zu ]-\n", row);
        for (size_t c = 0; c < table->columns; c++) {
            struct slice name = next_cell(&names), cell = next_cell(&rows);
            do {
                buf_append_slice(out, name);
                pad(out, name_width - cli_text_width(name), ' ');
                buf_append_string(out, " | ");
                buf_append_slice(out, take_line(table, &cell));
                buf_append_byte(out, '\n');
                name = SLICE_EMPTY;
            } while (cell.data != NULL);
        }
    }
}
