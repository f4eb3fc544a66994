/* test_env_memory.c - how much memory a process may use, by the files of its control groups. */
#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>

#include "env_uv.h"
#include "env_uv_impl.h"
#include "harness.h"

static const char *dir(void) {
    static const char *made;
    if (made == NULL) made = harness_tmpdir();
    return made;
}

/* A file of the hierarchy, with the directories above it. */
static void lay(const char *path, const char *content) {
    char full[1024];
    snprintf(full, sizeof(full), "%s/%s", dir(), path);
    for (char *slash = strchr(full + 1, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        mkdir(full, 0755);
        *slash = '/';
    }
    FILE *file = fopen(full, "we");
    assert_non_null(file);
    fputs(content, file);
    fclose(file);
}

static uint64_t ask(uint64_t (*function)(const char *membership, const char *mount)) {
    char membership[512], mount[512];
    snprintf(membership, sizeof(membership), "%s/cgroup", dir());
    snprintf(mount, sizeof(mount), "%s/fs", dir());
    return function(membership, mount);
}

static uint64_t limit(void) { return ask(env_uv_group_limit); }

TEST("1", 0, a_cpu_quota_is_rounded_up_to_whole_cores) {
    lay("cgroup", "0::/pod/cairn\n");
    lay("fs/pod/cairn/cpu.max", "max 100000\n");
    assert_true(ask(env_uv_group_cores) == UINT64_MAX);
    lay("fs/pod/cpu.max", "400000 100000\n");
    assert_int_equal(4, ask(env_uv_group_cores));
    lay("fs/pod/cairn/cpu.max", "125000 50000\n");
    assert_int_equal(3, ask(env_uv_group_cores));
}

TEST("1", 0, a_cpu_quota_of_the_first_version_is_read_too) {
    lay("cgroup", "malformed\n5:cpuset:/b\n9:cpuacct,cpu:/a\n");
    lay("fs/cpu/b/cpu.cfs_quota_us", "1\n");
    lay("fs/cpu/a/cpu.cfs_quota_us", "-1\n");
    lay("fs/cpu/a/cpu.cfs_period_us", "100000\n");
    assert_true(ask(env_uv_group_cores) == UINT64_MAX);
    lay("fs/cpu/a/cpu.cfs_quota_us", "600000\n");
    assert_int_equal(6, ask(env_uv_group_cores));
}

TEST("1", 0, the_least_limit_on_the_way_up_counts) {
    lay("cgroup", "0::/system/cairn\n");
    lay("fs/system/cairn/memory.max", "max\n");
    lay("fs/system/memory.max", "3000000000\n");
    lay("fs/memory.max", "4000000000\n");
    assert_int_equal(3000000000, limit());
}

TEST("1", 0, a_container_that_sees_only_its_own_group_finds_the_limit) {
    lay("cgroup", "0::/docker/0123456789ab\n");
    lay("fs/memory.max", "512000000\n");
    assert_int_equal(512000000, limit());
}

TEST("1", 0, the_limit_at_which_a_group_is_throttled_counts_too) {
    lay("cgroup", "0::/\n");
    lay("fs/memory.max", "512000000\n");
    lay("fs/memory.high", "256000000\n");
    assert_int_equal(256000000, limit());
}

TEST("1", 0, the_first_version_of_control_groups_is_read_too) {
    lay("cgroup", "9:cpu,cpuacct:/a\n7:memory:/a\n");
    lay("fs/memory/a/memory.limit_in_bytes", "256000000\n");
    assert_int_equal(256000000, limit());
}

TEST("1", 0, without_groups_there_is_no_limit_but_the_machines) {
    assert_true(limit() == UINT64_MAX);
    assert_in_range(env_uv_memory_bytes(), 1 << 20, UINT64_C(1) << 50);
}
