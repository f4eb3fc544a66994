/* cli_kv.c - `cairn kv`: the key-value commands and their prompt, on libcairn. */
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "cairn.h"
#include "cli.h"
#include "cli_input.h"
#include "etcd_api.h"
#include "flag_value.h"
#include "mem.h"
#include "terminal.h"

enum { WATCH_POLL_MS = 100 };

static volatile sig_atomic_t interrupted;

struct kv_request {
    struct cairn_bytes key, value; /* the key is a prefix for scan and watch */
    int64_t ttl_s, revision;
};

typedef enum cairn_status kv_action(struct cairn *client, const struct kv_request *request);

/* ---- commands ------------------------------------------------------------------------------- */

/* Control characters could forge lines or drive the terminal. A field of a listing also escapes
 * tabs, newlines and backslashes, so that it can be decoded. */
static void print_escaped(struct cairn_bytes text, bool is_field) {
    for (size_t i = 0; i < text.len; i++) {
        unsigned char byte = (unsigned char)text.data[i];
        if (byte == '\t' || byte == '\n' || byte == '\\' ? is_field : byte < ' ' || byte == 0x7f)
            printf("\\x%02x", byte);
        else
            putchar(byte);
    }
}

static bool print_entry(void *arg, const struct cairn_entry *entry) {
    (void)arg;
    print_escaped(entry->key, true);
    if (!entry->deleted) putchar('\t');
    print_escaped(entry->value, true);
    return putchar('\n') != EOF && !interrupted;
}

static enum cairn_status put_key(struct cairn *client, const struct kv_request *request) {
    enum cairn_status status =
        cairn_put(client, request->key, request->value, request->ttl_s, NULL);
    if (status == CAIRN_OK) puts("OK");
    return status;
}

static enum cairn_status show_value(struct cairn *client, const struct kv_request *request) {
    struct cairn_entry entry;
    enum cairn_status status = cairn_get(client, request->key, &entry);
    if (status != CAIRN_OK) return status;
    print_escaped(entry.value, false);
    putchar('\n');
    return status;
}

static enum cairn_status copy_value(struct cairn *client, const struct kv_request *request) {
    struct cairn_entry entry;
    enum cairn_status status = cairn_get(client, request->key, &entry);
    if (status == CAIRN_OK) fwrite(entry.value.data, 1, entry.value.len, stdout);
    return status;
}

static enum cairn_status delete_key(struct cairn *client, const struct kv_request *request) {
    enum cairn_status status = cairn_delete(client, request->key);
    if (status == CAIRN_OK) puts("OK");
    return status;
}

static enum cairn_status scan_keys(struct cairn *client, const struct kv_request *request) {
    return cairn_scan(client, request->key, print_entry, NULL, NULL);
}

static enum cairn_status watch_keys(struct cairn *client, const struct kv_request *request) {
    struct cairn_watch *watch;
    enum cairn_status status = cairn_watch_open(client, request->key, request->revision, &watch);
    while (status == CAIRN_OK && !interrupted && fflush(stdout) == 0) {
        struct cairn_entry event;
        status = cairn_watch_next(watch, WATCH_POLL_MS, &event);
        if (status == CAIRN_OK) {
            printf("%" PRId64 "\t%s\t", event.revision, event.deleted ? "DELETE" : "PUT");
            (void)print_entry(NULL, &event);
        }
        if (status == CAIRN_UNAVAILABLE)
            fprintf(stderr, "cairn: %s; retrying\n", cairn_error(client));
        if (status == CAIRN_UNAVAILABLE || status == CAIRN_NO_EVENT) status = CAIRN_OK;
    }
    cairn_watch_close(watch);
    return status;
}

static int fail(int exit_status, const char *text) {
    fprintf(stderr, "cairn: %s\n", text);
    return exit_status;
}

static int execute(struct cairn *client, kv_action *action, const struct kv_request *request) {
    enum cairn_status status = action(client, request);
    if (fflush(stdout) != 0 || ferror(stdout)) return fail(3, "cannot write the output");
    return status == CAIRN_OK ? 0 : fail(status == CAIRN_NOT_FOUND ? 1 : 3, cairn_error(client));
}

/* ---- one command from the command line ------------------------------------------------------ */

static int run(struct cli_connection *connection, const struct cli_kv_options *options,
               kv_action *action, struct cairn_bytes value) {
    const char *key = options->key;
    if ((key == NULL || *key == '\0') && action != scan_keys && action != watch_keys)
        return fail(2, "KEY is missing");
    struct kv_request request = {cairn_text(key != NULL ? key : ""), value, options->ttl_s,
                                 options->revision};
    struct cairn *client = cli_connect_kv(connection);
    int status = client != NULL ? execute(client, action, &request) : 2;
    cairn_close(client);
    return status;
}

int cli_kv_put(struct cli_connection *connection, const struct cli_kv_options *options) {
    const char *value = options->value;
    if (value == NULL)
        return fail(2, "kv put takes KEY and VALUE; - reads the value from standard input");
    if (strcmp(value, "-") != 0) return run(connection, options, put_key, cairn_text(value));
    /* Input that fills the buffer makes the request too large, so nothing is ever truncated. */
    char *input = mem_alloc(ETCD_MAX_REQUEST_BYTES);
    size_t len = fread(input, 1, ETCD_MAX_REQUEST_BYTES, stdin);
    int status = ferror(stdin)
                     ? fail(3, "cannot read the input")
                     : run(connection, options, put_key, (struct cairn_bytes){input, len});
    mem_free(input);
    return status;
}

int cli_kv_get(struct cli_connection *connection, const struct cli_kv_options *options) {
    return run(connection, options, isatty(STDOUT_FILENO) ? show_value : copy_value,
               cairn_text(""));
}

int cli_kv_delete(struct cli_connection *connection, const struct cli_kv_options *options) {
    return run(connection, options, delete_key, cairn_text(""));
}

int cli_kv_scan(struct cli_connection *connection, const struct cli_kv_options *options) {
    return run(connection, options, scan_keys, cairn_text(""));
}

int cli_kv_watch(struct cli_connection *connection, const struct cli_kv_options *options) {
    return run(connection, options, watch_keys, cairn_text(""));
}

/* ---- the prompt ----------------------------------------------------------------------------- */

static const struct prompt_action {
    const char *name;
    kv_action *action;
    const char *help;
} prompt_actions[] = {
    {"put", put_key, "put [--ttl=30s] KEY VALUE   store the rest of the line"},
    {"get", show_value, "get KEY                     print a value"},
    {"delete", delete_key, "delete KEY                  delete a key"},
    {"scan", scan_keys, "scan [PREFIX]               list keys and values"},
    {"watch", watch_keys, "watch [PREFIX]              print changes until Ctrl-C"},
};

static bool is_quote(char c) { return c == '\'' || c == '"'; }

/* Takes one word, which may be quoted, off the line. NULL if its quote is not closed. */
static char *take_word(char **line) {
    char *word = *line + strspn(*line, " \t");
    char *end = is_quote(*word) ? strchr(word + 1, *word) : word + strcspn(word, " \t");
    if (end == NULL) return NULL;
    if (is_quote(*word)) word++;
    if (*end != '\0') *end++ = '\0';
    *line = end + strspn(end, " \t");
    return word;
}

/* An unquoted value is taken as it is, so that JSON keeps its quotes. */
static bool parse_arguments(char *line, bool is_put, struct kv_request *request) {
    static const char ttl_flag[] = "--ttl=";
    if (is_put && strncmp(line, ttl_flag, strlen(ttl_flag)) == 0) {
        uint64_t ttl_s;
        const char *text = take_word(&line) + strlen(ttl_flag);
        if (!flag_parse_duration(text, 1000, true, CLI_TTL_MAX_S, &ttl_s) || ttl_s == 0)
            return false;
        request->ttl_s = (int64_t)ttl_s;
    }
    const char *key = take_word(&line);
    if (key == NULL || is_put != (*line != '\0')) return false;
    bool is_quoted = is_quote(*line);
    const char *value = is_quoted ? take_word(&line) : line;
    if (value == NULL || (is_quoted && *line != '\0')) return false;
    request->key = cairn_text(key);
    request->value = cairn_text(value);
    return true;
}

static int run_line(struct cairn *client, char *line, bool *quit) {
    const char *name = take_word(&line);
    if (name == NULL) return fail(2, "unterminated quote");
    *quit = strcmp(name, "quit") == 0 || strcmp(name, "exit") == 0 || strcmp(name, "\\q") == 0;
    if (*quit || *name == '\0') return 0;
    bool is_help = strcmp(name, "help") == 0;
    for (size_t i = 0; i < ARRAY_LEN(prompt_actions); i++) {
        const struct prompt_action *row = &prompt_actions[i];
        struct kv_request request = {0};
        if (is_help) puts(row->help);
        if (strcmp(name, row->name) != 0) continue;
        if (parse_arguments(line, row->action == put_key, &request))
            return execute(client, row->action, &request);
        return fail(2, "wrong arguments or quotes; try help");
    }
    if (!is_help) return fail(2, "no such command; try help");
    puts("quit\nA key or value may be enclosed in '...' or \"...\".");
    return 0;
}

static void on_interrupt(int signal_number) {
    (void)signal_number;
    interrupted = 1;
}

static int run_terminal(struct cairn *client) {
    struct buf line = BUF_INIT;
    signal(SIGINT, on_interrupt);
    puts("Try \"put greeting hello\". Type help for the commands, quit to exit.");
    for (bool quit = false; !quit;) {
        enum status status = terminal_read("kv> ", &line);
        quit = status == STATUS_NOT_FOUND;
        interrupted = 0;
        if (status != STATUS_OK) continue;
        terminal_add_history(buf_slice(&line));
        buf_append_byte(&line, '\0');
        (void)run_line(client, (char *)line.data, &quit);
    }
    buf_deinit(&line);
    return 0;
}

/* Continues after a missing key, but stops at any other failure. */
static int run_script(struct cairn *client) {
    struct cli_input input = {.file = stdin};
    struct buf line = BUF_INIT;
    struct error error;
    int worst = 0;
    for (bool quit = false; !quit && worst <= 1;) {
        enum status read = cli_input_line(&input, &line, &error);
        if (read == STATUS_NOT_FOUND) break;
        while (line.len > 0 && line.data[line.len - 1] == '\r')
            line.len--;
        buf_append_byte(&line, '\0');
        int status =
            read == STATUS_OK ? run_line(client, (char *)line.data, &quit) : fail(2, error.message);
        if (status > worst) worst = status;
    }
    if (worst > 1)
        fprintf(stderr, "cairn: line %zu: the rest of the script is not run\n", input.reads);
    buf_deinit(&line);
    return worst;
}

int cli_kv_prompt(struct cli_connection *connection) {
    struct cairn *client = cli_connect_kv(connection);
    if (client == NULL) return 2;
    int status = isatty(STDIN_FILENO) ? run_terminal(client) : run_script(client);
    cairn_close(client);
    return status;
}
