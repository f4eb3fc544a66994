/* plain_ranges.h - the ranges of this chapter's node: plain keys (plain_commands.h), on the same
 * log and engine as the clock's group.
 *
 * Every node holds all of them, serves them to clients, and can be asked for a list and a cut
 * (range_service.h). Loop only. */
#ifndef CAIRN_PLAIN_RANGES_H
#define CAIRN_PLAIN_RANGES_H

#include "group_node.h"
#include "ranges.h"
#include "ticket.h"

struct plain_ranges;

/* How the engine holds plain keys. */
extern const struct range_layout plain_layout;

/* The members are known; the first time there is one range. `parts` and `tickets` outlive it. As
 * ranges_open; on an error, too, *out is to be stopped and freed. */
enum status plain_ranges_open(const struct group_node_parts *parts, struct ticket_clock *tickets,
                              struct plain_ranges **out, struct error *error) MUST_CHECK;
/* Before the server and the replicas end; then plain_ranges_free. NULL is fine for both. */
void plain_ranges_stop(struct plain_ranges *plain);
void plain_ranges_free(struct plain_ranges *plain);

#endif
