/* line_input.h - lines of words from standard input, for prompts of nodes whose loop must go on
 * while a person thinks: they are read on a work lane, one at a time. */
#ifndef CAIRN_LINE_INPUT_H
#define CAIRN_LINE_INPUT_H

#include "env.h"
#include "slice.h"

enum { LINE_WORDS_MAX = 8 };

struct line_input {
    struct env *env;
    const char *prompt; /* shown on a terminal */
    /* The words of a line; valid during the call. Ask for the next one by line_input_next. */
    void (*on_line)(void *arg, struct slice *words, size_t count);
    void (*on_end)(void *arg);
    void (*on_error)(void *arg, const char *line, const char *why); /* malformed; may be NULL */
    void *arg;
    /* its own: */
    struct env_work work;
    const char *line; /* NULL at the end of the input */
};

void line_input_next(struct line_input *input);

#endif
