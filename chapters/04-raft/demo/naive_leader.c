/* naive_leader.c - two rules for electing a leader, and a stage on which they fail. */
#include "naive_leader.h"

#include <stdio.h>
#include <string.h>

#include "mem.h"

enum { NODES = 3, NOBODY = 0 };

struct naive_cluster {
    int leader[NODES + 1];            /* whom each node follows; itself: it leads */
    bool claim[NODES + 1][NODES + 1]; /* [from][to]: "I lead" is under way */
};

/* ---- the rules ------------------------------------------------------------------------------ */

/* No word from a leader for too long: it must be dead. So lead, and tell the others. */
static void on_silence(struct naive_cluster *cluster, int node) {
    cluster->leader[node] = node;
    for (int other = 1; other <= NODES; other++)
        cluster->claim[node][other] = other != node;
}

/* "I lead", says another node. It noticed first, so follow it. */
static void on_claim(struct naive_cluster *cluster, int node, int from) {
    cluster->leader[node] = from;
}

/* ---- the stage ------------------------------------------------------------------------------ */

static void look(const struct naive_cluster *cluster, struct buf *out) {
    for (int node = 1; node <= NODES; node++) {
        int leader = cluster->leader[node];
        if (leader == node)
            buf_printf(out, "  node %d leads\n", node);
        else if (leader == NOBODY)
            buf_printf(out, "  node %d knows no leader\n", node);
        else
            buf_printf(out, "  node %d follows node %d\n", node, leader);
    }
}

/* All claims, or those of one direction. */
static void end_claims(struct naive_cluster *cluster, const char *argument, bool arrive) {
    int only_from = 0, only_to = 0;
    bool all = sscanf(argument, "%d->%d", &only_from, &only_to) != 2;
    for (int from = 1; from <= NODES; from++)
        for (int to = 1; to <= NODES; to++) {
            if (!cluster->claim[from][to] || (!all && (from != only_from || to != only_to)))
                continue;
            cluster->claim[from][to] = false;
            if (arrive) on_claim(cluster, to, from);
        }
}

void naive_run(struct naive_cluster *cluster, const char *command, struct buf *out) {
    char verb[16] = "", argument[16] = "";
    int node = 0;
    sscanf(command, "%15s %15s", verb, argument);
    sscanf(argument, "%d", &node);
    if (strcmp(verb, "timeout") == 0 && node > 0 && node <= NODES)
        on_silence(cluster, node);
    else if (strcmp(verb, "deliver") == 0 || strcmp(verb, "drop") == 0)
        end_claims(cluster, argument, strcmp(verb, "deliver") == 0);
    else if (strcmp(verb, "look") != 0)
        buf_append_string(out, "  timeout N      deliver      drop      look\n");
    if (strcmp(verb, "look") == 0) look(cluster, out);
}

struct naive_cluster *naive_new(void) {
    return MEM_NEW(struct naive_cluster);
}

void naive_free(struct naive_cluster *cluster) { mem_free(cluster); }
