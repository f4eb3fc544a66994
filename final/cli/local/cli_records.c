/* cli_records.c - see the header. */
#include "cli_records.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mem.h"
#include "user_path.h"

static bool file_equals(const char *path, const struct buf *text) {
    FILE *file = fopen(path, "re");
    if (file == NULL) return false;
    size_t same = 0;
    while (same < text->len && fgetc(file) == text->data[same])
        same++;
    bool equal = same == text->len && fgetc(file) == EOF;
    (void)fclose(file);
    return equal;
}

bool cli_file_replace(const char *path, const struct buf *text) {
    if (file_equals(path, text)) return true;
    char *temporary = mem_printf("%s.%ld.tmp", path, (long)getpid());
    FILE *file = fopen(temporary, "we");
    bool written = file != NULL && (text->len == 0 || fwrite(text->data, text->len, 1, file) == 1);
    if (file != NULL && fclose(file) != 0) written = false;
    written = written && rename(temporary, path) == 0;
    if (!written) {
        (void)fprintf(stderr, "cairn: cannot write %s: %s\n", path, strerror(errno));
        unlink(temporary);
    }
    mem_free(temporary);
    return written;
}

bool cli_file_may_replace(const struct cli_dir *dir, const char *name, const char *pattern) {
    struct error error;
    if (user_path_check_file(dir->path, name, pattern, &error) == STATUS_OK) return true;
    (void)fprintf(stderr, "cairn: %s\n", error.message);
    return false;
}

bool cli_records_may_replace(const struct cli_dir *dir, unsigned node) {
    static const char *const suffixes[] = {"pid",        "id",    "removed",
                                           "restarting", "flags", "flags.new"};
    for (size_t i = 0; i < ARRAY_LEN(suffixes); i++) {
        char name[32];
        (void)snprintf(name, sizeof(name), "n%u.%s", node, suffixes[i]);
        const char *pattern = strstr(name, "flags") ? "^(--[a-z][^ \n]*\n)+$" : USER_PATH_NUMBER;
        if (!cli_file_may_replace(dir, name, pattern)) return false;
    }
    return true;
}

char *cli_record_path(const struct cli_dir *dir, unsigned node, const char *suffix, char *out) {
    (void)snprintf(out, CLI_PATH_BYTES, "%.400s/n%u%s", dir->path, node, suffix);
    return out;
}

long cli_record_read(const struct cli_dir *dir, unsigned node, const char *suffix) {
    char path[CLI_PATH_BYTES], line[32];
    FILE *file = fopen(cli_record_path(dir, node, suffix, path), "re");
    if (file == NULL) return 0;
    long number = fgets(line, sizeof(line), file) != NULL ? strtol(line, NULL, 10) : 0;
    (void)fclose(file);
    return number;
}

bool cli_record_write(const struct cli_dir *dir, unsigned node, const char *suffix, long number) {
    char path[CLI_PATH_BYTES];
    cli_record_path(dir, node, suffix, path);
    if (number == 0 && (unlink(path) == 0 || errno == ENOENT)) return true;
    struct buf text = BUF_INIT;
    buf_printf(&text, "%ld\n", number);
    bool written = cli_file_replace(path, &text);
    buf_deinit(&text);
    return written;
}

/* ---- flags ----------------------------------------------------------------------------------- */

/* flags->count if there is none of that name. */
static size_t find_flag(const struct cli_node_flags *flags, const char *flag) {
    size_t name_len = strcspn(flag, "="), at = 0;
    while (at < flags->count && (strcspn(flags->items[at], "=") != name_len ||
                                 memcmp(flags->items[at], flag, name_len) != 0))
        at++;
    return at;
}

bool cli_node_flags_have(const struct cli_node_flags *flags, const char *flag) {
    return find_flag(flags, flag) < flags->count;
}

void cli_set_node_flag(struct cli_node_flags *flags, const char *flag) {
    size_t at = find_flag(flags, flag);
    if (at == CLI_NODE_FLAGS_MAX) return;
    if (at == flags->count) flags->count++;
    (void)snprintf(flags->items[at], sizeof(flags->items[at]), "%s", flag);
}

void cli_node_flags_remove(struct cli_node_flags *flags, const char *flag) {
    size_t at = find_flag(flags, flag);
    if (at == flags->count) return;
    flags->count--;
    memmove(flags->items + at, flags->items + at + 1, (flags->count - at) * sizeof(*flags->items));
}

void cli_node_flags_merge(struct cli_node_flags *flags, const struct cli_node_flags *given) {
    for (size_t i = 0; i < given->count; i++)
        cli_set_node_flag(flags, given->items[i]);
}

static void read_flags(FILE *file, struct cli_node_flags *flags) {
    flags->count = 0;
    while (flags->count < CLI_NODE_FLAGS_MAX &&
           fscanf(file, "%127s", flags->items[flags->count]) == 1)
        flags->count++;
    cli_node_flags_remove(flags, "--strict-databases"); /* releases up to 0.11 recorded it */
}

static void print_flags(const struct cli_node_flags *flags, struct buf *out) {
    for (size_t i = 0; i < flags->count; i++)
        buf_printf(out, "%s\n", flags->items[i]);
}

void cli_node_flags_recall(const struct cli_dir *dir, unsigned node, struct cli_node_flags *flags) {
    char path[CLI_PATH_BYTES];
    FILE *file = fopen(cli_record_path(dir, node, ".flags", path), "re");
    if (file == NULL) return;
    read_flags(file, flags);
    (void)fclose(file);
}

void cli_node_flags_forget(const struct cli_dir *dir, unsigned nodes) {
    char path[CLI_PATH_BYTES];
    for (unsigned node = 1; node <= nodes; node++) {
        unlink(cli_record_path(dir, node, ".flags", path));
        unlink(cli_record_path(dir, node, ".flags.new", path));
    }
}

void cli_node_flags_record(const struct cli_dir *dir, unsigned node, const char *suffix,
                           const struct cli_node_flags *flags) {
    char path[CLI_PATH_BYTES];
    struct buf text = BUF_INIT;
    print_flags(flags, &text);
    (void)cli_file_replace(cli_record_path(dir, node, suffix, path), &text);
    buf_deinit(&text);
}

/* ---- DIR/cluster ----------------------------------------------------------------------------- */

unsigned cli_shape_gateways(const struct cli_shape *shape) {
    return (unsigned)__builtin_popcount(shape->gateway_mask);
}

static char *shape_path(const struct cli_dir *dir, char *out) {
    snprintf(out, CLI_PATH_BYTES, "%.400s/cluster", dir->path);
    return out;
}

bool cli_shape_read(const struct cli_dir *dir, struct cli_shape *out) {
    char path[CLI_PATH_BYTES];
    FILE *file = fopen(shape_path(dir, path), "re");
    if (file == NULL) return false;
    *out = (struct cli_shape){0};
    /* NOLINTNEXTLINE(bugprone-unchecked-string-to-number-conversion): the widths bar overflow */
    int fields = fscanf(file, "nodes=%9u port=%9u founders=%9u founded=%9u gateway_mask=%8x",
                        &out->nodes, &out->port, &out->founders, &out->founded, &out->gateway_mask);
    if (fields == 2) out->founders = out->nodes;
    read_flags(file, &out->flags);
    fclose(file);
    return fields >= 2 && out->nodes > 0 && out->nodes <= CLI_NODES_MAX && out->port > 0 &&
           out->port <= UINT16_MAX && out->founders <= out->nodes;
}

bool cli_shape_write(const struct cli_dir *dir, const struct cli_shape *shape) {
    char path[CLI_PATH_BYTES];
    struct buf text = BUF_INIT;
    buf_printf(&text, "nodes=%u port=%u founders=%u founded=%u\n", shape->nodes, shape->port,
               shape->founders, shape->founded);
    if (shape->gateway_mask != 0) buf_printf(&text, "gateway_mask=%#x\n", shape->gateway_mask);
    print_flags(&shape->flags, &text);
    buf_append_byte(&text, '\n');
    bool written = cli_file_replace(shape_path(dir, path), &text);
    buf_deinit(&text);
    return written;
}
