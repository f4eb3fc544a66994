/* accident.h - a simulated cluster with the rollback guard, for tests that replace its disks. */
#ifndef CAIRN_ACCIDENT_H
#define CAIRN_ACCIDENT_H

#include "campaign.h"
#include "chaos.h"

struct accident {
    struct chaos chaos;
    struct sim_cluster *cluster;
    struct sim *sim;
    struct sim_client client;
};

/* The options of the nodes may be changed before sim_cluster_form or accident_form. */
void accident_prepare(struct accident *scene, uint64_t seed);
/* Forms the cluster, with a table t (v INT). */
void accident_form(struct accident *scene);
void accident_finish(struct accident *scene);

/* Adds a row to t, and lets every node that is up receive it and save its control file. */
void accident_insert(struct accident *scene);
void accident_expect(struct accident *scene, const char *rows, const char *sql);
/* The clients work among ordinary faults, moves and merges, none of which may stop a node. */
void accident_run_faults(struct accident *scene, struct campaign *campaign, int faults);

/* The node refuses to start, with these words. */
void accident_expect_refusal(struct accident *scene, uint64_t machine, const char *words);
/* The node starts, stops by itself, and from then on refuses to start, with these words. */
void accident_expect_fenced(struct accident *scene, uint64_t machine, const char *words);
/* The same for a node that is running. */
void accident_await_fenced(struct accident *scene, uint64_t machine, const char *words);

#endif
