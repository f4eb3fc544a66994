/* chaos_bank.h - the bank workload of `cairn chaos`, and its checks.
 *
 * As in tests/database/cluster/nodes/test_bank.py, every node has a teller, which moves money
 * between accounts in several ranges, and an auditor, which reads the total. Each transfer also
 * inserts a ledger row, and the bank remembers which transfers were acknowledged, aborted or left
 * without an answer. */
#ifndef CAIRN_CHAOS_BANK_H
#define CAIRN_CHAOS_BANK_H

#include "env.h"

struct chaos_bank;

struct chaos_report {
    uint64_t acknowledged, aborted, unknown, audits;
    /* Violations. */
    uint64_t lost;           /* acknowledged, but not in the ledger */
    uint64_t unexpected;     /* in the ledger, but aborted or never sent */
    uint64_t wrong_totals;   /* audits that saw money appear or disappear */
    uint64_t wrong_balances; /* accounts that disagree with the ledger */
};

/* Node k, from 1, listens on 127.0.0.1 at first_port + k - 1. */
struct chaos_bank *chaos_bank_new(struct env *env, uint16_t first_port, unsigned nodes);
void chaos_bank_free(struct chaos_bank *bank);
/* Creates the tables, running the loop meanwhile. The clients then work whenever the loop runs.
 * Returns the statuses of sql_client.h, or INVALID for a SQL error. */
enum status chaos_bank_start(struct chaos_bank *bank, struct error *error) MUST_CHECK;
/* When the last transfer that this node acknowledged had been sent; 0 if it has acknowledged
 * none. */
uint64_t chaos_bank_progress_ns(const struct chaos_bank *bank, unsigned node);
/* Stops the clients and compares the tables with the recorded outcomes. Statuses as above. */
enum status chaos_bank_verify(struct chaos_bank *bank, struct chaos_report *out,
                              struct error *error) MUST_CHECK;

#endif
