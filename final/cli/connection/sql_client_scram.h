/* sql_client_scram.h - SCRAM for a sql_client_login. The browser build does not link it. */
#ifndef CAIRN_SQL_CLIENT_SCRAM_H
#define CAIRN_SQL_CLIENT_SCRAM_H

#include "env.h"

/* Handles one authentication request of the server, and sends the response. *state is NULL at
 * first; if it has been set, free it with sql_client_scram_end. INVALID: a password is required but
 * NULL, or the server failed the exchange. */
enum status sql_client_scram_respond(void **state, struct stream *stream, const char *password,
                                     struct slice request, struct error *error) MUST_CHECK;
void sql_client_scram_end(void *state);

#endif
