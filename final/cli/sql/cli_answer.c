/* cli_answer.c - see cli_answer.h. */
#include "cli_answer.h"

#include <stdio.h>

#include "pg_frontend.h"

static bool is_number_type(uint32_t oid) {
    static const uint32_t numbers[] = {20, 21, 23, 26, 700, 701, 1700};
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        if (numbers[i] == oid) return true;
    }
    return false;
}

static void add_cell(struct cli_answer *answer, struct slice text) {
    enum { TAB_WIDTH = 8 };
    struct buf escaped = BUF_INIT, cell = BUF_INIT;
    if (answer->escape != NULL) answer->escape(&escaped, text);
    for (size_t i = 0, aligned = 0; i < escaped.len; i++) { /* `aligned` is at a tab stop */
        uint8_t byte = escaped.data[i];
        if (byte == '\t') {
            size_t width = cli_text_width(slice_from(buf_slice(&cell), aligned));
            buf_printf(&cell, "%*s", (int)(TAB_WIDTH - width % TAB_WIDTH), "");
        } else {
            buf_append_byte(&cell, byte);
        }
        if (byte == '\t' || byte == '\n') aligned = cell.len;
    }
    cli_table_add(&answer->table, answer->escape != NULL ? buf_slice(&cell) : text);
    buf_deinit(&escaped);
    buf_deinit(&cell);
}

static void on_columns(void *arg, const struct slice *names, const uint32_t *type_oids,
                       size_t count) {
    struct cli_answer *answer = arg;
    cli_table_init(&answer->table, count);
    answer->has_table = true;
    answer->table.splits_lines = answer->escape != NULL;
    for (size_t i = 0; i < count; i++) {
        add_cell(answer, names[i]);
        answer->table.right_aligned[i] = is_number_type(type_oids[i]);
    }
}

static void on_row(void *arg, const struct slice *values, size_t count) {
    struct cli_answer *answer = arg;
    answer->table.rows++;
    for (size_t i = 0; i < count; i++) {
        if (values[i].data == NULL) {
            cli_table_add_null(&answer->table);
        } else {
            add_cell(answer, values[i]);
        }
    }
}

static void drop_table(struct cli_answer *answer) {
    if (answer->has_table) cli_table_deinit(&answer->table);
    answer->has_table = false;
}

static void append_table(struct cli_answer *answer) {
    const struct cli_answer_style *style = &answer->style;
    struct buf *out = &answer->text;
    size_t width =
        answer->max_width > 0 || style->title != NULL ? cli_table_width(&answer->table) : 0;
    bool is_wide = answer->max_width > 0 && width > answer->max_width;
    bool as_records = (answer->expanded || is_wide) && !style->is_plain;
    if (answer->table.rows == 0 && style->if_empty != NULL) {
        buf_printf(out, "%s\n", style->if_empty);
        return;
    }
    if (style->title != NULL) {
        size_t used = cli_text_width(slice_of_string(style->title));
        int indent = as_records || used > width ? 0 : (int)(width - used) / 2;
        buf_printf(out, "%*s%s\n", indent, "", style->title);
    }
    if (as_records)
        cli_table_render_records(&answer->table, out);
    else
        cli_table_render(&answer->table, !style->is_plain, out);
}

static void on_complete(void *arg, struct slice tag) {
    struct cli_answer *answer = arg;
    if (answer->has_table) {
        append_table(answer);
        drop_table(answer);
    } else {
        buf_append_slice(&answer->text, tag);
        buf_append_byte(&answer->text, '\n');
    }
}

/* The line of the statement with a caret below the character that the error names. */
static void append_position(struct buf *out, struct slice sql, unsigned position) {
    size_t at = 0;
    for (unsigned c = 1; c < position && at < sql.len; c++) {
        do
            at++;
        while (at < sql.len && (sql.data[at] & 0xc0) == 0x80);
    }
    size_t start = at, end = at;
    unsigned line = 1;
    while (start > 0 && sql.data[start - 1] != '\n')
        start--;
    while (end < sql.len && sql.data[end] != '\n')
        end++;
    for (size_t i = 0; i < start; i++)
        line += sql.data[i] == '\n';
    size_t before = out->len;
    buf_printf(out, "LINE %u: ", line);
    size_t indent = out->len - before + cli_text_width(slice_of(sql.data + start, at - start));
    buf_append(out, sql.data + start, end - start);
    buf_printf(out, "\n%*s^\n", (int)indent, "");
}

static unsigned to_number(struct slice digits) {
    unsigned number = 0;
    for (size_t i = 0; i < digits.len && i < 9; i++)
        number = number * 10 + (unsigned)(digits.data[i] - '0');
    return number;
}

static void append_field(struct buf *out, struct slice body, char field, struct slice label) {
    struct slice text = pg_answer_field(body, field);
    if (text.len == 0) return;
    buf_append_slice(out, label);
    buf_append_string(out, ":  ");
    buf_append_slice(out, text);
    buf_append_byte(out, '\n');
}

static void on_message(void *arg, bool is_error, struct slice body) {
    struct cli_answer *answer = arg;
    unsigned position = to_number(pg_answer_field(body, 'P'));
    buf_append_slice(&answer->text, pg_answer_field(body, 'S'));
    buf_append_string(&answer->text, ":  ");
    if (is_error) { /* as psql shows it with VERBOSITY verbose */
        buf_append_slice(&answer->text, pg_answer_field(body, 'C'));
        buf_append_string(&answer->text, ": ");
    }
    buf_append_slice(&answer->text, pg_answer_field(body, 'M'));
    buf_append_byte(&answer->text, '\n');
    if (is_error && position > 0) append_position(&answer->text, answer->sql, position);
    append_field(&answer->text, body, 'D', SLICE_LITERAL("DETAIL"));
    append_field(&answer->text, body, 'H', SLICE_LITERAL("HINT"));
    if (is_error) append_field(&answer->text, body, 'W', SLICE_LITERAL("CONTEXT"));
}

static void on_copy_out(void *arg, struct slice data) {
    struct cli_answer *answer = arg;
    buf_append_slice(&answer->text, data);
}

const struct sql_client_handler cli_answer_handler = {.columns = on_columns,
                                                      .row = on_row,
                                                      .complete = on_complete,
                                                      .message = on_message,
                                                      .copy_out = on_copy_out};

void cli_answer_begin(struct cli_answer *answer, struct slice sql) {
    drop_table(answer);
    buf_clear(&answer->text);
    answer->sql = sql;
}

void cli_answer_deinit(struct cli_answer *answer) {
    drop_table(answer);
    buf_deinit(&answer->text);
}
