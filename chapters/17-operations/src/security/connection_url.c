/* connection_url.c - see the header. */
#include "connection_url.h"

#include <assert.h>
#include <string.h>

#include "grpc_wire.h"

static const char *decode(struct arena *arena, const char *text, size_t len) {
    struct buf decoded = BUF_INIT;
    bool is_valid = percent_decode(&decoded, slice_of(text, len));
    const char *copy = arena_string(arena, buf_slice(&decoded));
    is_valid &= strlen(copy) == decoded.len;
    buf_deinit(&decoded);
    return is_valid ? copy : NULL;
}

/* Moves the password out of the `len` bytes at `text`. */
static bool take_password(struct arena *arena, char *text, size_t len, const char **password) {
    *password = decode(arena, text, len);
    memset(text, 'x', len);
    return *password != NULL;
}

bool connection_url_has_scheme(const char *text) {
    return strncmp(text, "postgresql://", strlen("postgresql://")) == 0 ||
           strncmp(text, "postgres://", strlen("postgres://")) == 0;
}

bool connection_url_split(struct arena *arena, char *url, struct buf *rest, const char **password) {
    assert(connection_url_has_scheme(url));
    char *user = strstr(url, "://") + 3, *host = user + strcspn(user, "@/");
    size_t user_len = strcspn(user, ":@/?");
    if (*host != '@') {
        host = user;
        user_len = 0;
    } else if (user[user_len] == '?' ||
               (user[user_len] == ':' &&
                !take_password(arena, user + user_len + 1, (size_t)(host - user) - user_len - 1,
                               password))) {
        return false;
    }
    if (strchr(host + (*host == '@'), '@') != NULL) return false;
    char *at = host + strcspn(host, "?");
    buf_append(rest, url, (size_t)(user - url) + user_len);
    buf_append(rest, host, (size_t)(at - host));
    for (uint8_t separator = '?'; *at++ != '\0'; at += strcspn(at, "&")) {
        size_t len = strcspn(at, "&"), name_len = strcspn(at, "=&");
        const char *name = decode(arena, at, name_len);
        if (name != NULL && name_len < len && strcmp(name, "password") == 0) {
            if (!take_password(arena, at + name_len + 1, len - name_len - 1, password))
                return false;
            continue;
        }
        if (name == NULL || strstr(name, "password") || strstr(name, "secret")) return false;
        buf_append_byte(rest, separator);
        buf_append(rest, at, len);
        separator = '&';
    }
    return true;
}
