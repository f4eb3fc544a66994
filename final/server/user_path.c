/* user_path.c - see the header. */
#include "user_path.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <libgen.h>
#include <limits.h>
#include <pwd.h>
#include <regex.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "arena.h"
#include "mem.h"

enum status user_path_expand(const char *path, const char **out, struct error *error) {
    static struct arena paths; /* never freed, like argv */
    *out = path;
    if (path[0] != '~') return STATUS_OK;
    if (access(path, F_OK) == 0) {
        *out = arena_printf(&paths, "./%s", path);
        (void)fprintf(stderr, "warning: using %s, which exists; for a home directory, use $HOME\n",
                      *out);
        return STATUS_OK;
    }
    int len = (int)strcspn(path, "/");
    const char *home = len == 1 ? getenv("HOME") : NULL;
    if (home == NULL || home[0] == '\0') {
        const struct passwd *user = len == 1
                                        ? getpwuid(getuid())
                                        : getpwnam(arena_printf(&paths, "%.*s", len - 1, path + 1));
        if (user == NULL)
            return error_set(error, STATUS_INVALID, "%.*s is not a home directory; write ./%s", len,
                             path, path);
        home = user->pw_dir;
    }
    *out = arena_printf(&paths, "%s%s", home, path + len);
    return STATUS_OK;
}

static bool file_matches(const char *dir, const char *name, const char *pattern) {
    char path[PATH_MAX], text[4096 + 1] = "";
    regex_t regex;
    (void)snprintf(path, sizeof(path), "%s/%s", dir, name);
    FILE *file = fopen(path, "re");
    if (file == NULL) return false;
    size_t count = fread(text, 1, sizeof(text) - 1, file);
    (void)fclose(file);
    if (count == 0 || regcomp(&regex, pattern, REG_EXTENDED | REG_NOSUB) != 0) return false;
    bool matches = regexec(&regex, text, 0, NULL, 0) == 0;
    regfree(&regex);
    return matches;
}

enum status user_path_check_file(const char *dir, const char *name, const char *pattern,
                                 struct error *error) {
    char path[PATH_MAX];
    struct stat info;
    (void)snprintf(path, sizeof(path), "%s/%s", dir, name);
    if (lstat(path, &info) != 0) return STATUS_OK;
    if (S_ISREG(info.st_mode) &&
        (info.st_size == 0 || (pattern && file_matches(dir, name, pattern))))
        return STATUS_OK;
    if (S_ISREG(info.st_mode) && access(path, R_OK) != 0)
        return error_set(error, STATUS_IO, "cannot open %s: %s", path, strerror(errno));
    return error_set(error, STATUS_EXISTS,
                     "%s would be replaced, but is not a file of Cairn's; move it away, or choose "
                     "another directory",
                     path);
}

/* A node has a segment of its Raft log from its first start on. */
bool user_path_holds_node(const char *dir) {
    char *path = mem_printf("%s/log", dir);
    DIR *log = opendir(path);
    mem_free(path);
    if (log == NULL) return false;
    bool found = false;
    for (const struct dirent *entry; !found && (entry = readdir(log)) != NULL;)
        found = fnmatch("wal-*.seg", entry->d_name, 0) == 0;
    (void)closedir(log);
    return found;
}

/* `make run PLAIN=1` records itself in the file `chapter`, beside its nodes' directories. */
static enum status check_not_plain(const char *dir, const char *record, struct error *error) {
    if (!file_matches(dir, record, "^CH=[^ ]+ PLAIN=1 ")) return STATUS_OK;
    return error_set(error, STATUS_EXISTS,
                     "%s holds the data of make run PLAIN=1; choose another directory", dir);
}

enum status user_path_check_outside_node(const char *dir, struct error *error) {
    char given[PATH_MAX], real[PATH_MAX];
    TRY(check_not_plain(dir, "chapter", error));
    (void)snprintf(given, sizeof(given), "%s", dir);
    char *above = given;
    while (realpath(above, real) == NULL) {
        if (strcmp(above, ".") == 0 || strcmp(above, "/") == 0) return STATUS_OK;
        above = dirname(above);
    }
    for (above = real; strcmp(above, "/") != 0; above = dirname(above))
        if (user_path_holds_node(above))
            return error_set(error, STATUS_EXISTS,
                             "cannot found a cluster inside a node's data directory; to start that "
                             "node, run cairnd --port=PORT --data=%s",
                             above);
    return STATUS_OK;
}

enum status user_path_check_data_dir(const char *dir, bool founds, struct error *error) {
    static const char *const names[] = {"LOCK", "reserve", "spill", "engine/CURRENT", "engine/LOG"};
    TRY(check_not_plain(dir, "../chapter", error));
    if (user_path_holds_node(dir)) return STATUS_OK;
    if (founds) TRY(user_path_check_outside_node(dir, error));
    /* A node writes its process ID before any other file. */
    if (file_matches(dir, "LOCK", USER_PATH_NUMBER)) return STATUS_OK;
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        TRY(user_path_check_file(dir, names[i], NULL, error));
    return STATUS_OK;
}
