/* cli_cert.c - `cairn cert`. */
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "certificate.h"
#include "cli.h"
#include "cli_json.h"
#include "cli_process.h"
#include "cli_table.h"
#include "cli_text.h"
#include "mem.h"

static const char *dir_of(const struct cli_cert_options *options) {
    return options->certs != NULL ? options->certs : "certs";
}

/* The hosts of the file's certificate, each between spaces; none if it cannot be read. The caller
 * frees the result. */
static char *describe(const char *path, struct certificate_summary *summary) {
    struct error error;
    if (certificate_describe(path, summary, &error) != STATUS_OK)
        *summary = (struct certificate_summary){.expires = "at an unknown time"};
    char *hosts = mem_printf(" %.*s ", (int)summary->hosts.len,
                             summary->hosts.len > 0 ? (const char *)summary->hosts.data : "");
    buf_deinit(&summary->hosts);
    return hosts;
}

static void report(const struct certificate_paths *paths, int64_t ttl_s, char *old_hosts) {
    enum { DAY_S = 24 * 3600 };
    struct certificate_summary summary;
    char *hosts = describe(paths->certificate, &summary), *rest;
    printf("created %s and %s\n  expires %s", paths->certificate, paths->key, summary.expires);
    if (ttl_s > 0 && ttl_s < DAY_S) printf(", in %d seconds", (int)ttl_s);
    if (hosts[1] != ' ') printf("\n  hosts:%.*s", (int)strlen(hosts) - 1, hosts);
    putchar('\n');
    (void)fflush(stdout);
    for (char *host = strtok_r(old_hosts, " ", &rest); host; host = strtok_r(NULL, " ", &rest)) {
        char *word = mem_printf(" %s ", host);
        if (strcasestr(hosts, word) == NULL)
            fprintf(stderr,
                    "cairn: warning: %s is no longer valid for %s; to keep a host, list it again\n",
                    paths->certificate, host);
        mem_free(word);
    }
    mem_free(hosts);
}

static int create(const struct cli_cert_options *options, enum certificate_kind kind) {
    const char *output = options->output != NULL ? options->output : dir_of(options);
    struct certificate_request request = {.kind = kind,
                                          .ca_dir = dir_of(options),
                                          .output_dir = output,
                                          .user = options->user,
                                          .hosts = options->hosts,
                                          .now_s = time(NULL),
                                          .lifetime_s = options->ttl_s,
                                          .replace = options->force};
    struct certificate_paths paths;
    struct certificate_summary old;
    struct error error;
    if (certificate_check_request(&request, &error) != STATUS_OK)
        return cli_usage_error("%s", error.message);
    if (!cli_make_dir(output)) return 1;
    (void)certificate_files(output, kind, request.user, &paths);
    char *old_hosts = describe(paths.certificate, &old);
    bool created = certificate_create(&request, &error) == STATUS_OK;
    if (created) {
        report(&paths, options->ttl_s, old_hosts);
    } else {
        bool can_force = error.status == STATUS_EXISTS && kind != CERTIFICATE_CA;
        fprintf(stderr, "cairn: %s%s\n", error.message, can_force ? "; --force replaces it" : "");
    }
    mem_free(old_hosts);
    return created ? 0 : 1;
}

int cli_cert_ca(const struct cli_cert_options *options) { return create(options, CERTIFICATE_CA); }

int cli_cert_node(const struct cli_cert_options *options) {
    return create(options, CERTIFICATE_NODE);
}

int cli_cert_client(const struct cli_cert_options *options) {
    if (options->user != NULL) return create(options, CERTIFICATE_CLIENT);
    fputs("cairn: cert client needs a USER\n", stderr);
    return 2;
}

/* ---- cert list ------------------------------------------------------------------------------ */

static int is_certificate(const struct dirent *entry) {
    const char *suffix = strrchr(entry->d_name, '.');
    return suffix != NULL && strcmp(suffix, ".crt") == 0;
}

static bool add_row(struct cli_table *table, json_t *rows, const char *dir, const char *file) {
    struct certificate_summary summary;
    struct error error;
    char *path = mem_printf("%s/%s", dir, file);
    enum status status = certificate_describe(path, &summary, &error);
    mem_free(path);
    if (status != STATUS_OK) {
        fprintf(stderr, "cairn: %s\n", error.message);
        return false;
    }
    const char *cells[] = {file, summary.name, summary.issuer, summary.expires};
    for (size_t i = 0; i < ARRAY_LEN(cells); i++)
        cli_table_add(table, slice_of_string(cells[i]));
    cli_table_add(table, buf_slice(&summary.hosts));
    json_t *hosts = json_array();
    char *rest;
    buf_append_byte(&summary.hosts, '\0');
    for (char *host = strtok_r((char *)summary.hosts.data, " ", &rest); host;
         host = strtok_r(NULL, " ", &rest))
        json_array_append_new(hosts, cli_json_text(host));
    json_array_append_new(
        rows, json_pack("{so so so so so}", "file", cli_json_text(file), "name",
                        cli_json_text(summary.name), "issuer", cli_json_text(summary.issuer),
                        "expires", cli_json_time(summary.expires_s * 1000000), "hosts", hosts));
    buf_deinit(&summary.hosts);
    return true;
}

int cli_cert_list(const struct cli_cert_options *options) {
    static const char *const header[] = {"file", "name", "issuer", "expires", "hosts"};
    struct dirent **entries;
    int count = scandir(dir_of(options), &entries, is_certificate, alphasort), status = 0;
    if (count < 0) {
        fprintf(stderr, "cairn: cannot read %s: %s\n", dir_of(options), strerror(errno));
        return 1;
    }
    struct cli_table table;
    json_t *rows = json_array();
    cli_table_init_named(&table, header, ARRAY_LEN(header));
    for (int i = 0; i < count; i++) {
        if (!add_row(&table, rows, dir_of(options), entries[i]->d_name)) status = 1;
        free(entries[i]);
    }
    free(entries);
    cli_json_print_either(options->json, json_pack("{so}", "certificates", rows), &table);
    return status;
}
