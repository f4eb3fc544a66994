/* naive_arithmetic.c - evaluates arithmetic from the left and from the right. */
#include "naive_arithmetic.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { NUMBERS_MAX = 16 };

static double apply(double left, char op, double right) {
    if (op == '+') return left + right;
    if (op == '-') return left - right;
    return left * right;
}

static double by_loop(const double *numbers, const char *operators) {
    double left = numbers[0];
    for (size_t i = 0; operators[i] != '\0'; i++)
        left = apply(left, operators[i], numbers[i + 1]);
    return left;
}

static double by_recursion(const double *numbers, const char *operators) {
    if (operators[0] == '\0') return numbers[0];
    return apply(numbers[0], operators[0], by_recursion(numbers + 1, operators + 1));
}

void naive_arithmetic_show(const char *text) {
    double numbers[NUMBERS_MAX] = {0};
    char operators[NUMBERS_MAX] = "";
    for (size_t i = 0; i < NUMBERS_MAX; i++) {
        char *end;
        numbers[i] = strtod(text, &end);
        if (end == text) break;
        text = end + strspn(end, " \t\r\n");
        if (*text == '\0') {
            printf("loop: %g   recursion: %g\n", by_loop(numbers, operators),
                   by_recursion(numbers, operators));
            return;
        }
        if (strchr("+-*", *text) == NULL) break;
        operators[i] = *text++;
    }
    printf("INVALID: expected up to %d numbers with +, - or * between them\n", NUMBERS_MAX);
}
