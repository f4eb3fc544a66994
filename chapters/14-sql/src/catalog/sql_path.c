/* sql_path.c - see sql_path.h. */
#include "sql_path.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "codec.h"
#include "mem.h"
#include "scan.h"
#include "sql_catalog_store.h"

#define TEMPORARY_PREFIX "pg_temp_%u_"

/* One name from the list, folded unless it is quoted; NULL at the end. */
static const char *next_name(char **at) {
    char *from = *at + strspn(*at, ", \t\n\v\f\r");
    char *name = from;
    bool quoted = *from == '"';
    if (*from == '\0') return NULL;
    if (quoted) from++;
    char *to = name;
    for (; *from != '\0'; from++) {
        if (quoted && from[0] == '"' && from[1] == '"')
            from++;
        else if (quoted ? *from == '"' : *from == ',' || is_blank(*from))
            break;
        *to++ = !quoted && *from >= 'A' && *from <= 'Z' ? (char)(*from | 0x20) : *from;
    }
    *at = *from == '\0' ? from : from + 1;
    *to = '\0';
    return name;
}

void sql_path_changed(struct sql_context *context, const char *value) {
    struct sql_path *path = &context->path;
    bool skips_user = !context->identity.has_user_schema && strcmp(value, SQL_PATH_DEFAULT) == 0;
    size_t count = 0;
    mem_free(path->text);
    path->text = mem_strdup(value);
    if (path->temporary[0] != '\0') path->names[count++] = path->temporary;
    char *at = path->text;
    for (const char *name = next_name(&at); name != NULL && count <= SQL_PATH_MAX;
         name = next_name(&at)) {
        if (count > 0 && path->names[0] == path->temporary && strcmp(name, "pg_temp") == 0) {
            memmove(path->names, path->names + 1, --count * sizeof(*path->names));
            name = path->temporary; /* it is sought here, and not first */
        }
        if (strcmp(name, "$user") == 0) name = skips_user ? "" : context->identity.name;
        if (name[0] != '\0') path->names[count++] = name;
    }
    path->names[count] = NULL;
    path->hash = 0;
    for (const struct sql_owner_path *in = context->catalog.owner_path; in; in = in->outer) {
        uint32_t roles[] = {in->caller, in->owner, context->identity.role,
                            context->identity.session_role};
        path->hash = checksum64(slice_of(roles, sizeof roles), path->hash); /* they hide objects */
    }
    const struct sql_owner_path *owner_path = context->catalog.owner_path;
    bool is_owners = owner_path && strcmp(value, owner_path->text) == 0;
    context->catalog.caller_path = is_owners ? owner_path->caller_path : NULL;
    for (const char *const *name = context->catalog.caller_path; name && *name; name++)
        path->hash = checksum64(slice_of_string(*name), path->hash + 2);
    path->names_role = false;
    for (size_t i = 0; i < count; i++) {
        path->hash = checksum64(slice_of_string(path->names[i]), path->hash + 1);
        path->names_role |= path->names[i] == context->identity.name;
    }
    context->catalog.path = path->names;
}

void sql_path_follow_role(struct sql_context *context) {
    if (context->path.names_role || context->identity.has_user_schema ||
        context->catalog.owner_path)
        sql_path_changed(context, sql_setting(context, "search_path"));
}

enum status sql_path_has_schema(struct sql_context *context, const char *name, bool *exists,
                                struct sql_error *error) {
    struct sql_catalog_name ignored;
    *exists = strcmp(name, "public") == 0;
    if (*exists) return STATUS_OK;
    sql_transaction(context);
    enum status status = sql_catalog_read_name(&context->catalog, "", name, &ignored, error);
    *exists = status == STATUS_OK;
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

void sql_path_make_temporary(struct sql_context *context) {
    struct sql_path *path = &context->path;
    struct sql_server *server = context->server;
    if (path->temporary[0] != '\0') return;
    snprintf(path->temporary, sizeof path->temporary, TEMPORARY_PREFIX "%llx",
             (unsigned)server->options.node_id, (unsigned long long)sql_rowid_next(server));
    path->next_temporary = server->temporary;
    server->temporary = context;
    sql_path_changed(context, sql_setting(context, "search_path"));
}

unsigned sql_path_temporary_node(const char *schema) {
    size_t length = strcspn(TEMPORARY_PREFIX, "%");
    if (strncmp(schema, TEMPORARY_PREFIX, length) != 0) return 0;
    return (unsigned)strtoul(schema + length, NULL, 10);
}

bool sql_path_is_of_other_session(const struct sql_context *context, const char *schema) {
    return sql_path_temporary_node(schema) != 0 && strcmp(schema, context->path.temporary) != 0;
}

bool sql_path_is_abandoned(struct sql_context *const *contexts, unsigned node, const char *schema) {
    char prefix[32];
    snprintf(prefix, sizeof prefix, TEMPORARY_PREFIX, node);
    if (strncmp(schema, prefix, strlen(prefix)) != 0) return false;
    for (const struct sql_context *at = *contexts; at != NULL; at = at->path.next_temporary) {
        if (strcmp(at->path.temporary, schema) == 0) return false;
    }
    return true;
}

static void abandon_temporary(struct sql_context *context) {
    struct sql_context **at = &context->server->temporary;
    while (*at != NULL && *at != context)
        at = &(*at)->path.next_temporary;
    if (*at != NULL) {
        *at = context->path.next_temporary;
        context->upcalls->node.wake_sweeper(context->server);
    }
}

void sql_path_discard_temporary(struct sql_context *context) {
    abandon_temporary(context);
    context->path.temporary[0] = '\0';
    context->on_commit.count = 0;
    sql_path_changed(context, sql_setting(context, "search_path"));
}

void sql_path_deinit(struct sql_context *context) {
    abandon_temporary(context);
    mem_free(context->path.text);
}
