/* A restart repeats the installation of a snapshot that the engine had not flushed. */
#include <stdio.h>
#include <string.h>

#include "harness.h"
#include "replica_cluster.h"

enum { KEYS = 100, VALUE_BYTES = 40000 };

static bool is_compacted(void *node) {
    return log_store_group(((struct cluster_node *)node)->log, 1)->log_start_index > KEYS / 2;
}

TEST("4", 4, a_restart_installs_a_snapshot_that_is_larger_than_the_memtables) {
    static char value[VALUE_BYTES + 1];
    struct replica_cluster cluster = {
        .flush_log_bytes = 65536, .keep_log_bytes = 1, .engine = "lsm"};
    memset(value, 'x', VALUE_BYTES);
    replica_cluster_start(&cluster, 3);
    cluster_node_down(&cluster, 3);
    for (int i = 0; i < KEYS; i++) {
        char key[16];
        (void)snprintf(key, sizeof key, "key%d", i);
        assert_status(STATUS_OK, replica_cluster_put(&cluster, key, value));
    }
    assert_status(STATUS_OK, replica_cluster_put(&cluster, "last", "stone"));
    replica_cluster_until(&cluster, is_compacted, &cluster.nodes[1], "node 1 to compact its log");
    replica_cluster_until(&cluster, is_compacted, &cluster.nodes[2], "node 2 to compact its log");
    cluster.flush_log_bytes = 0;
    cluster_node_up(&cluster, 3);
    replica_cluster_converge(&cluster);
    cluster_node_down(&cluster, 3);
    cluster.write_buffer_bytes = 65536;
    cluster_node_up(&cluster, 3);
    assert_string_equal("stone", cluster_node_get(&cluster.nodes[3], "last"));
    replica_cluster_stop(&cluster);
}
