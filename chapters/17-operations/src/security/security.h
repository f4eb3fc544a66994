/* security.h - puts a node into secure mode: TLS on its port and to its peers, and a check in front
 * of each server. RPC checks certificates itself once the env is secure (env_security.h).
 *
 * Except for security_open, all functions accept NULL, which stands for an insecure node. Loop
 * only. */
#ifndef CAIRN_SECURITY_H
#define CAIRN_SECURITY_H

#include "grpc_call.h"
#include "http_pages.h"
#include "pg_server.h"

struct security;
struct tls_endpoint;

struct security_options {
    struct env *env;
    struct metrics *metrics;
    struct port *port;     /* has no protocols yet */
    const char *certs_dir; /* with ca.crt, node.crt and node.key; copied */
    const char *host;      /* that others dial to reach this node; copied */
};

/* Loads the certificates and turns on TLS. INVALID: a file is missing, or the certificate has the
 * wrong name, CA or dates. */
enum status security_open(const struct security_options *options, struct security **out,
                          struct error *error) MUST_CHECK;
/* Reads the files again, for new connections. If they are unusable, the old certificates stay in
 * use. Logs the outcome. */
void security_reload(struct security *security);
/* Returns the node's TLS endpoint, for another transport that uses the same certificates. */
struct tls_endpoint *security_endpoint(struct security *security);

/* These put authentication in front of the SQL server and the HTTP pages. Call each at most
 * once. */
void security_guard_sql(struct security *security, struct pg_server_options *options);
void security_guard_pages(struct security *security, struct http_pages *http);
/* Returns the service that transports must serve instead. */
const struct grpc_service *security_guard_service(struct security *security,
                                                  const struct grpc_service *service);

/* Completes the options of the SQL server. An insecure node can set passwords too. */
void security_configure_roles(const struct security *security, struct sql_server_options *options);
/* Lets logins look up roles in this SQL server. Until then, only the certificates of nodes, the
 * administrator and pg_monitor are accepted. */
void security_attach(struct security *security, struct sql_server *sql, uint64_t cluster_id);
/* Frees the guards, so the servers that they guard must have been freed. */
void security_detach(struct security *security);
/* Asserts that it is detached. All connections must be closed. */
void security_free(struct security *security);

#endif
