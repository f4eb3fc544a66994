/* txn_read_pieces.h - divides the reads of a commit or a refresh into pieces.
 *
 * A leader decodes and latches a request in one turn of its event loop. That takes over a
 * microsecond for each read, and a transaction can have more than 100,000 of them. So many reads
 * are cut into pieces as many writes are (txn_commit.c), and only a few pieces are sent at a time.
 * Each piece of a commit is a participant, which keeps its latches until the decision. */
#ifndef CAIRN_TXN_READ_PIECES_H
#define CAIRN_TXN_READ_PIECES_H

#include "budget.h"
#include "read_set.h"
#include "txn.h"
#include "txn_split.h"

/* In the unit of txn_read_cost. */
enum { TXN_PIECE_READS = 4096 };

/* What has to be validated, sorted and disjoint. It borrows its keys from the transaction. */
struct txn_read_list {
    struct txn_listed_read *reads;
    size_t count;
    uint64_t cost;
};

/* Lists one of the transaction's read sets and its lock log, in the arena. This and txn_add_reads
 * suspend if there are many reads. */
struct txn_read_list txn_list_reads(const struct txn *txn, struct read_set *set,
                                    struct arena *arena);
/* Adds the borders between the pieces, if there is more than one. The parts must still be empty. */
void txn_cut_reads(const struct txn *txn, const struct txn_read_list *list,
                   struct txn_parts *parts);
/* Adds the reads and the transaction's filters. */
void txn_add_reads(const struct txn *txn, const struct txn_read_list *list,
                   struct txn_parts *parts);

/* The size of the writes that fill as much of a round's window as reads of this cost do. */
uint64_t txn_reads_as_bytes(const struct txn *txn, uint64_t cost);
/* How many of the parts, from the first on, have few enough reads to be sent at once: at least one,
 * and at most `count`. */
size_t txn_parts_at_once(const struct txn *txn, const struct txn_part *parts, size_t count);

/* For long work inside a call of a transaction: it lets others run, and never stops the work. */
struct pace txn_pace(void);

#endif
