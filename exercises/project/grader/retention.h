/* retention.h - scenarios of the challenge garbage-collection: transactions that need old versions,
 * and those that outlive whatever a design retains for them. */
#ifndef PROJECT_RETENTION_H
#define PROJECT_RETENTION_H

#include "challenge.h"
#include "transaction.h"

/* The challenge's page promises a snapshot for READER_MS. */
enum { DOCUMENT_BYTES = 1000, KEYS = 8, READER_MS = 10000 };

/* Sets the challenge's prices too. */
struct client *retention_first_client(void);
/* The first letters cover the alphabet, so that the keys fall into several groups. */
const char *retention_new_key(void);
/* NULL stands for an absent key. */
void retention_expect_key(struct client *client, const char *key, const char *value);

void scenario_young_snapshots(void);
void scenario_cold_data(void);
void scenario_old_reader(void);
void scenario_old_writer(void);
void scenario_old_locks(void);
void scenario_old_coordinator(void);
void scenario_old_commits(void);

#endif
