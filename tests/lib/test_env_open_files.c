/* test_env_open_files.c - an env raises the limit on open files, also where the system behaves as
 * macOS does. The calls that get and set the limit are replaced here. */
#include <errno.h>
#include <sys/resource.h>

#include "env_uv.h"
#include "harness.h"

enum { MAX_FILES_PER_PROCESS = 10240 };

#ifdef __GLIBC__
typedef __rlimit_resource_t resource_id;
#else
typedef int resource_id;
#endif

/* A sanitizer calls both functions while it starts, before instrumented code can run. */
#define UNINSTRUMENTED __attribute__((no_sanitize("address", "thread")))

static struct rlimit current = {256, RLIM_INFINITY};

UNINSTRUMENTED int getrlimit(resource_id resource, struct rlimit *limit) {
    *limit = resource == RLIMIT_NOFILE ? current : (struct rlimit){RLIM_INFINITY, RLIM_INFINITY};
    if (resource == RLIMIT_STACK) limit->rlim_cur = 8 << 20; /* ThreadSanitizer needs a limit */
    return 0;
}

UNINSTRUMENTED int setrlimit(resource_id resource, const struct rlimit *limit) {
    if (resource != RLIMIT_NOFILE) return 0;
    errno = EINVAL;
    if (limit->rlim_cur > MAX_FILES_PER_PROCESS) return -1;
    current = *limit;
    return 0;
}

TEST("1", 0, the_limit_rises_although_the_system_refuses_the_hard_limit) {
    struct env *env = env_uv_new(&(struct log){0});
    assert_in_range(env_uv_descriptor_limit(), MAX_FILES_PER_PROCESS / 2, MAX_FILES_PER_PROCESS);
    env_uv_free(env);
}
