/* naive_arithmetic.h - two wrong ways to evaluate 1 + 2 * 3, which show why precedence matters. */
#ifndef CAIRN_NAIVE_ARITHMETIC_H
#define CAIRN_NAIVE_ARITHMETIC_H

/* Prints both results, or an error unless the text is numbers with +, - or * between them. */
void naive_arithmetic_show(const char *text);

#endif
