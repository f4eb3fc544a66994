/* sql_sorted_build.h - the online index build of a large table.
 *
 * A job (sql_job.h) backfills a small table in small slices. If the table is large, and the job has
 * only indexes to build, each slice is a *run*: it reads millions of rows at one snapshot, sorts
 * their entries, and writes them in key order. Each batch is a transaction of its own, usually in
 * one range (sql_entry_merge.h), and two commit at a time. The job's row records only whole runs,
 * so after a crash another node repeats the current one. A run validates no rows, so a job whose
 * slices keep losing to writers changes to runs too, however small its table is.
 *
 * An entry whose unique key a writer has locked is set aside. The run waits for those keys at its
 * end, and holds no lock meanwhile.
 *
 * Every run passes over the entries of the earlier ones. So a run covers at least as many rows as
 * all before it, which keeps the total work linear. A run that lacks memory or temporary space, or
 * loses its snapshot, is repeated with fewer rows; in the end the job returns to small slices. */
#ifndef CAIRN_SQL_SORTED_BUILD_H
#define CAIRN_SQL_SORTED_BUILD_H

#include "sql_bulk.h"
#include "sql_job.h"

/* The state that one worker keeps between the runs of its job. The worker sets `report` and `arg`,
 * and zeroes the rest. */
struct sql_sorted_build {
    /* Called about once per millisecond of work. `rows`: the run's progress, where reading and
     * writing count half each. Any failure ends the run. */
    enum status (*report)(void *arg, uint64_t rows);
    void *arg;
    uint64_t max_rows;     /* of a run, after one has failed; 0: no limit */
    double estimated_rows; /* by the statistics */
    bool is_large;
    unsigned conflicts; /* that the job's steps have lost; the worker counts them */
};

/* Whether the job has only indexes to build, so that it can sort. */
bool sql_sorted_build_is_possible(const struct sql_job_slice *slice,
                                  const struct sql_job_kind *kind);

/* Before the first slice. If the statistics or a count show a large table, the job sorts from its
 * first row on, because scattered entries would prevent ingestion (replica_ingest.h). Suspends. */
enum status sql_sorted_build_estimate(struct sql_sorted_build *build,
                                      const struct sql_job_slice *slice,
                                      const struct sql_job_kind *kind,
                                      struct sql_error *error) MUST_CHECK;

/* Whether the next slice of the job should be a run. */
bool sql_sorted_build_applies(const struct sql_sorted_build *build,
                              const struct sql_job_slice *slice, const struct sql_job_kind *kind,
                              const JobDescriptor *job);
/* Builds the entries of the walk's next rows, at the snapshot of the slice's transaction, in which
 * it writes nothing. `sample` may be NULL. INVALID: the job cannot be done. After any failure the
 * walk's position is meaningless. Suspends. */
enum status sql_sorted_build_run(struct sql_sorted_build *build, struct sql_job_slice *slice,
                                 const struct sql_job_kind *kind, struct sql_walk *walk,
                                 struct sql_bulk_sample *sample,
                                 struct sql_error *error) MUST_CHECK;

#endif
