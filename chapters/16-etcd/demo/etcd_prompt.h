/* etcd_prompt.h - the chapter's client: a prompt that shows revisions, watches and leases. */
#ifndef CAIRN_ETCD_PROMPT_H
#define CAIRN_ETCD_PROMPT_H

/* Runs until `quit` or the end of the input. False if the address is not HOST:PORT. */
bool etcd_prompt_run(const char *address);

#endif
