/* access_rules.c - the table. A test fails if a node serves a method or page that is missing. */
#include "access_rules.h"

#include "mem.h"

#define METHOD(name) "/etcdserverpb." name

static const struct access_rule rules[] = {
    {METHOD("KV/Range"), .right = RIGHT_READ_KEYS},
    {METHOD("KV/Put"), .right = RIGHT_WRITE_KEYS},
    {METHOD("KV/Txn"), .right = RIGHT_WRITE_KEYS},
    {METHOD("KV/DeleteRange"), .right = RIGHT_WRITE_KEYS},
    {METHOD("KV/Compact"), .right = RIGHT_WRITE_KEYS},
    {METHOD("Watch/Watch"), .right = RIGHT_READ_KEYS},
    {METHOD("Lease/LeaseGrant"), .right = RIGHT_WRITE_KEYS},
    {METHOD("Lease/LeaseRevoke"), .right = RIGHT_WRITE_KEYS},
    {METHOD("Lease/LeaseKeepAlive"), .right = RIGHT_WRITE_KEYS},
    {METHOD("Lease/LeaseTimeToLive"), .right = RIGHT_READ_KEYS},
    {METHOD("Lease/LeaseLeases"), .right = RIGHT_READ_KEYS},
    {METHOD("Cluster/MemberList"), .right = RIGHT_LOGIN},
    {METHOD("Maintenance/Status"), .right = RIGHT_LOGIN},
    {METHOD("Maintenance/Alarm"), .right = RIGHT_ADMINISTER, .lists_if_empty = true},
    {METHOD("Maintenance/Defragment"), .right = RIGHT_ADMINISTER},
    {METHOD("Maintenance/Snapshot"), .right = RIGHT_ADMINISTER},
    {METHOD("Auth/Authenticate"), .right = RIGHT_NONE},

    {"/health", .right = RIGHT_NONE},
    {"/health/live", .right = RIGHT_NONE},
    {"/health/storage", .right = RIGHT_MONITOR},
    {"/metrics", .right = RIGHT_MONITOR},
    {"/cluster.json", .right = RIGHT_MONITOR},
    {"/", .right = RIGHT_MONITOR},
    {"/dashboard.css", .right = RIGHT_MONITOR},
    {"/dashboard_icon.svg", .right = RIGHT_MONITOR},
    {"/dashboard_words.js", .right = RIGHT_MONITOR},
    {"/dashboard_view.js", .right = RIGHT_MONITOR},
    {"/dashboard_tiles.js", .right = RIGHT_MONITOR},
    {"/dashboard_chart.js", .right = RIGHT_MONITOR},
    {"/dashboard_watch.js", .right = RIGHT_MONITOR},
};

const struct access_rule *access_rule_find(struct slice path) {
    static const struct access_rule unlisted = {.right = RIGHT_ADMINISTER};
    for (size_t i = 0; i < ARRAY_LEN(rules); i++)
        if (slice_equal(path, slice_of_string(rules[i].path))) return &rules[i];
    return &unlisted;
}
