/* pieces_scene.h - a node and a gateway whose commit messages are counted. */
#ifndef CAIRN_PIECES_SCENE_H
#define CAIRN_PIECES_SCENE_H

#include <stdio.h>

#include "harness.h"
#include "leader_commands.h"
#include "range_kv.h"

/* Each row is a piece, and three of them fit into the window. */
enum { ROWS = 20, PIECE_BYTES = 140, WINDOW = 3 };

struct scene {
    struct node node;
    struct kv *kv; /* the gateway's */
    struct txn_manager *gateway;
    int messages, messages_max; /* those beyond the most are lost */
    enum status committed;
};

static inline const char *key_of(int row) {
    static char key[8];
    (void)snprintf(key, sizeof(key), "r%02d", row);
    return key;
}

static inline enum message_fate count_messages(void *arg, uint32_t command, size_t range) {
    struct scene *scene = arg;
    (void)range;
    if (command != TXN_PREPARE && command != TXN_DECIDE && command != TXN_PROBE)
        return MESSAGE_ARRIVES;
    return scene->messages++ < scene->messages_max ? MESSAGE_ARRIVES : MESSAGE_IS_LOST;
}

static inline void play(void (*body)(void *scene), int messages_max, uint64_t piece_bytes) {
    struct scene scene = {.messages_max = messages_max};
    struct node *node = &scene.node;
    node_start(node, NULL);
    scene.kv = range_kv_new(node, 0);
    range_kv_judge(scene.kv, count_messages, &scene);
    scene.gateway = txn_manager_new(&(struct txn_manager_options){.kv = scene.kv,
                                                                  .env = node->env,
                                                                  .tickets = node->tickets,
                                                                  .metrics = node->metrics,
                                                                  .piece_bytes = piece_bytes});
    node_spawn(node, body, &scene);
    node_run(node);
    txn_manager_free(scene.gateway);
    range_kv_free(scene.kv);
    node_stop(node);
}

static inline struct txn *begin(struct scene *scene, uint64_t limit_ns) {
    struct request request = request_init(env_deadline_ns(scene->node.env, limit_ns));
    return txn_begin(scene->gateway, &request);
}

static inline void pause_for(struct scene *scene, uint64_t duration_ns) {
    assert_status(STATUS_OK, co_sleep(scene->node.env, duration_ns));
}

#endif
