/* cli_version.c - `cairn version`. */
#include <stdio.h>

#include "cairn_node.h"
#include "cli.h"
#include "cli_text.h"

int cli_version(void) {
    puts("cairn " CAIRN_VERSION);
    return cli_flush_output() ? 0 : 1;
}
