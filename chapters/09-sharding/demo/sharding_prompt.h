/* sharding_prompt.h - the client of this chapter's node: that of 08-store on keys in many ranges,
 * and commands for ranges and tickets. */
#ifndef CAIRN_SHARDING_PROMPT_H
#define CAIRN_SHARDING_PROMPT_H

#include "range_descriptor.h"
#include "rpc.h"

/* As plain_prompt_run. */
int sharding_prompt_run(struct rpc_context *context, const char *addresses);

/* "range 1: from the first to below m", without an end of line. */
void range_print(const struct range_descriptor *range);

#endif
