/* grpc_guard.h - a grpc_service that enforces access_rules.h in front of another, and answers
 * etcd's Authenticate method in its place. It serves both gRPC and REST. Loop only.
 *
 * Invariants
 *  1. The protected service sees nothing of a call until its caller is authorized.
 *  2. A call that stays open is checked again every GRPC_GUARD_RECHECK_S, and ends if the password
 *     or the right is gone. It continues if its token expires or the roles cannot be read.
 *  3. After a revocation, the replies of a two-way stream, such as a watch, wait for a new
 *     check. */
#ifndef CAIRN_GRPC_GUARD_H
#define CAIRN_GRPC_GUARD_H

#include "authenticator.h"
#include "grpc_call.h"

enum { GRPC_GUARD_RECHECK_S = 5 };

struct grpc_guard;

struct grpc_guard *grpc_guard_new(struct env *env, struct authenticator *authenticator,
                                  const struct grpc_service *target);
/* The transports must have ended their calls. NULL is fine. */
void grpc_guard_free(struct grpc_guard *guard);
/* For transports, which must set grpc_call.socket. */
const struct grpc_service *grpc_guard_service(const struct grpc_guard *guard);
/* Call it when the authenticator has new verdicts. */
void grpc_guard_resume(struct grpc_guard *guard);

#endif
