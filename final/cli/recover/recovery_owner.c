/* recovery_owner.c - the child process that restores the owners of a data directory's files. */
#include "recovery_owner.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "node_state.h"

/* The folder's owner must not gain a file from elsewhere, so links of both kinds are left alone. */
static bool restore_file(int folder_fd, const char *name, const struct stat *folder) {
    struct stat file;
    int fd = openat(folder_fd, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK);
    if (fd < 0) return true;
    bool is_ours =
        fstat(fd, &file) == 0 && S_ISREG(file.st_mode) && file.st_uid == 0 && file.st_nlink == 1;
    bool restored = !is_ours || fchown(fd, folder->st_uid, folder->st_gid) == 0;
    close(fd);
    return restored;
}

static void restore_folder(const char *path) {
    struct stat folder;
    DIR *dir = opendir(path);
    if (dir == NULL) return;
    bool is_of_another_user = fstat(dirfd(dir), &folder) == 0 && folder.st_uid != 0;
    for (const struct dirent *entry; is_of_another_user && (entry = readdir(dir)) != NULL;)
        if (!restore_file(dirfd(dir), entry->d_name, &folder))
            (void)fprintf(stderr, "cairn: warning: cannot give %s/%s to its folder's owner: %s\n",
                          path, entry->d_name, strerror(errno));
    closedir(dir);
}

static void restore_directory(const char *dir) {
    struct node_folders folders;
    if (node_folders_name(dir, &folders, NULL) != STATUS_OK) return;
    /* A mistyped name, such as that of a home directory, must not be changed. */
    if (access(folders.log, F_OK) != 0 || access(folders.engine, F_OK) != 0) return;
    restore_folder(dir);
    restore_folder(folders.log);
    restore_folder(folders.engine);
}

[[noreturn]] static void run_child(int pipe_fd, const char *const *dirs) {
    sigset_t all;
    char byte;
    sigfillset(&all);
    sigprocmask(SIG_BLOCK, &all, NULL);
    setsid(); /* out of reach of a SIGKILL for the command's process group */
    if (read(pipe_fd, &byte, 1) == 0)
        for (; *dirs != NULL; dirs++)
            restore_directory(*dirs);
    _exit(0);
}

enum status owner_guard_start(struct owner_guard *guard, const char *const *dirs,
                              struct error *error) {
    int ends[2];
    *guard = (struct owner_guard){0};
    if (geteuid() != 0) return STATUS_OK;
    pid_t child = pipe(ends) == 0 ? fork() : -1;
    if (child < 0)
        return error_set(error, STATUS_IO, "cannot create a process: %s", strerror(errno));
    close(ends[child == 0 ? 1 : 0]);
    if (child == 0) run_child(ends[0], dirs);
    *guard = (struct owner_guard){.child = child, .pipe = ends[1]};
    return STATUS_OK;
}

void owner_guard_finish(const struct owner_guard *guard) {
    if (guard->child == 0) return;
    close(guard->pipe);
    while (waitpid(guard->child, NULL, 0) < 0 && errno == EINTR)
        continue;
}
