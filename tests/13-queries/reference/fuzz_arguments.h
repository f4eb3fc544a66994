/* fuzz_arguments.h - checks the parsers of the backslash commands' arguments on any input. */
#ifndef CAIRN_FUZZ_ARGUMENTS_H
#define CAIRN_FUZZ_ARGUMENTS_H

#include "slice.h"

/* Aborts if a result is malformed, or if a parser misreads the input as a quoted name. */
void fuzz_arguments(struct slice input);

#endif
