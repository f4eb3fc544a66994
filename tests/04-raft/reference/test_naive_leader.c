/* The election that does not work has to go on not working, or lesson 4.1 has no beginning. */
#include "harness.h"
#include "naive_leader.h"

static void assert_cluster(struct naive_cluster *cluster, const char *look) {
    struct buf out = BUF_INIT;
    naive_run(cluster, "look", &out);
    buf_append_byte(&out, 0);
    assert_string_equal(look, (const char *)out.data);
    buf_deinit(&out);
}

TEST("1", 0, two_that_notice_at_once_both_lead_and_then_follow_each_other) {
    struct naive_cluster *cluster = naive_new();
    struct buf out = BUF_INIT;
    naive_run(cluster, "timeout 1", &out);
    naive_run(cluster, "timeout 2", &out);
    assert_cluster(cluster, "  node 1 leads\n  node 2 leads\n  node 3 knows no leader\n");
    naive_run(cluster, "deliver", &out);
    assert_cluster(cluster,
                   "  node 1 follows node 2\n  node 2 follows node 1\n  node 3 follows node 2\n");
    buf_deinit(&out);
    naive_free(cluster);
}
