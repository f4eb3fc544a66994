/* sql_client_scram.h - SCRAM for a sql_client_login. The browser build does not link it. */
#ifndef CAIRN_SQL_CLIENT_SCRAM_H
#define CAIRN_SQL_CLIENT_SCRAM_H

#include "env.h"

enum status sql_client_scram_respond(void **state, struct stream *stream, const char *password,
                                     struct slice request, struct error *error) MUST_CHECK;
void sql_client_scram_end(void *state);

#endif
