/* sql_functions_number_format.c - to_char of numbers, and to_number: '9,999.99', 'FM0000', '999MI'.
 *
 * The number is first written with as many decimals as the template has. Then each 9, 0 or point of
 * the template is a place that takes its next character, or padding. The locale is C. */
#include <float.h>
#include <math.h>
#include <string.h>

#include "scan.h"
#include "sql_registry.h"
#include "sql_template.h"

enum symbol {
    NINE,
    ZERO,
    POINT,
    GROUP,
    SIGN, /* next to the number; the following three stand where they are written */
    MINUS,
    PLUS,
    EITHER_SIGN,
    ANGLES,
    ORDINAL,
    NO_FILL,
    CURRENCY,
    ROMAN,
    SHIFT,
    EXPONENT,
    IGNORED,
    LITERAL
};
#define BIT(symbol) (1U << (symbol))
#define PLACED_SIGNS (BIT(MINUS) | BIT(PLUS) | BIT(EITHER_SIGN))

/* A name stands before the shorter ones that it begins with. */
static const struct pattern {
    const char *name;
    enum symbol symbol;
    uint32_t not_after; /* symbols that must not precede it */
} patterns[] = {
    {"9", NINE, BIT(ANGLES)},
    {"0", ZERO, BIT(ANGLES)},
    {".", POINT, BIT(POINT) | BIT(SHIFT)},
    {"D", POINT, BIT(POINT) | BIT(SHIFT)},
    {",", GROUP, 0},
    {"G", GROUP, 0},
    {"MI", MINUS, BIT(SIGN)},
    {"PL", PLUS, BIT(SIGN)},
    {"SG", EITHER_SIGN, BIT(SIGN)},
    {"SP", IGNORED, 0},
    {"S", SIGN, BIT(SIGN) | PLACED_SIGNS | BIT(ANGLES)},
    {"PR", ANGLES, BIT(SIGN) | PLACED_SIGNS},
    {"TH", ORDINAL, 0},
    {"FM", NO_FILL, 0},
    {"L", CURRENCY, 0},
    {"RN", ROMAN, 0},
    {"V", SHIFT, BIT(POINT)},
    {"EEEE", EXPONENT,
     BIT(NO_FILL) | BIT(SIGN) | PLACED_SIGNS | BIT(ANGLES) | BIT(ROMAN) | BIT(SHIFT)},
    {"B", IGNORED, 0},
    {"C", IGNORED, 0},
};

static const struct pattern *next_pattern(struct sql_template *template, struct slice *text) {
    static const struct pattern literal = {"", LITERAL, 0};
    *text = template->rest;
    for (size_t i = 0; i < ARRAY_LEN(patterns); i++)
        if (sql_template_take(template, patterns[i].name)) return &patterns[i];
    *text = sql_template_take_literal(template);
    return &literal;
}

/* ---- what a template asks for --------------------------------------------------------------- */

struct layout {
    uint32_t symbols;               /* a bit for each that occurs */
    size_t whole, fraction, shift;  /* places before the point, behind it, and behind V */
    size_t first_zero, zeros_until; /* the first 0 before the point, and the digits to the last 0 */
    bool sign_last;
};

static bool has(const struct layout *layout, enum symbol symbol) {
    return (layout->symbols & BIT(symbol)) != 0;
}

static void count_digit(struct layout *layout, enum symbol symbol) {
    if (symbol == ZERO && !has(layout, POINT) && layout->first_zero == SIZE_MAX)
        layout->first_zero = layout->whole;
    if (symbol == NINE && has(layout, SHIFT))
        layout->shift++;
    else if (has(layout, POINT))
        layout->fraction++;
    else
        layout->whole++;
    if (symbol == ZERO) layout->zeros_until = layout->whole + layout->fraction;
}

static enum status read_layout(struct sql_template template, struct layout *out,
                               struct sql_error *error) {
    size_t before_sign = 0;
    *out = (struct layout){.first_zero = SIZE_MAX};
    while (template.rest.len > 0) {
        struct slice text;
        const struct pattern *pattern = next_pattern(&template, &text);
        if (pattern->symbol == LITERAL) continue;
        if (pattern->symbol == POINT && has(out, POINT))
            return sql_error_set(error, SQLSTATE_SYNTAX_ERROR, "multiple decimal points");
        if (out->symbols & (pattern->not_after | BIT(EXPONENT)))
            return sql_error_set(error, SQLSTATE_SYNTAX_ERROR,
                                 "\"%s\" conflicts with an earlier pattern of the template",
                                 pattern->name);
        if (pattern->symbol <= ZERO) count_digit(out, pattern->symbol);
        if (pattern->symbol == SIGN) before_sign = has(out, POINT) ? SIZE_MAX : out->whole;
        out->symbols |= BIT(pattern->symbol);
    }
    out->whole += out->shift;
    out->sign_last = before_sign >= out->whole && !has(out, PLUS);
    return STATUS_OK;
}

/* ---- the number as text --------------------------------------------------------------------- */

static void put_repeated(uint8_t byte, size_t count, struct buf *out) {
    while (count-- > 0)
        buf_append_byte(out, byte);
}

static void put_overflow(size_t whole, size_t fraction, struct buf *out) {
    put_repeated('#', whole, out);
    buf_append_byte(out, '.');
    put_repeated('#', fraction, out);
}

static struct numeric numeric_of(struct arena *arena, const struct sql_datum *value) {
    if (value->type == SQL_FLOAT8) return numeric_from_double(arena, value->float8);
    return value->type == SQL_INT8 ? numeric_from_int64(arena, value->integer) : value->numeric;
}

/* Exact: the digits are only moved. */
static enum status shift_point(struct arena *arena, struct numeric *value, int64_t places,
                               struct sql_error *error) {
    struct buf text = BUF_INIT;
    numeric_print(value, &text);
    if (!numeric_is_special(value)) buf_printf(&text, "e%lld", (long long)places);
    enum status status = numeric_parse(arena, buf_slice(&text), value);
    buf_deinit(&text);
    return sql_numeric_status(status, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE, "too many digits",
                              error);
}

/* A float gets no more decimals than it has significant digits; layout->fraction says how many. */
static enum status put_decimal(struct arena *arena, const struct sql_datum *value,
                               struct layout *layout, struct buf *out, struct sql_error *error) {
    if (value->type != SQL_FLOAT8) {
        struct numeric number = numeric_of(arena, value);
        if (layout->shift > 0) TRY(shift_point(arena, &number, (int64_t)layout->shift, error));
        number = numeric_round(arena, &number, (int32_t)layout->fraction);
        numeric_print(&number, out);
        return STATUS_OK;
    }
    double number = value->float8 * pow(10, (double)layout->shift);
    const char *special = isnan(number) ? "NaN" : number < 0 ? "-Infinity" : "Infinity";
    size_t whole = strlen(isfinite(number) ? arena_printf(arena, "%.0f", fabs(number))
                                           : special + (number < 0));
    if (whole + layout->fraction > DBL_DIG)
        layout->fraction = whole < DBL_DIG ? DBL_DIG - whole : 0;
    if (isfinite(number))
        buf_printf(out, "%.*f", (int)layout->fraction, number);
    else
        buf_append_string(out, special);
    return STATUS_OK;
}

static enum status put_scientific(struct arena *arena, const struct sql_datum *value,
                                  const struct layout *layout, struct buf *out,
                                  struct sql_error *error) {
    struct numeric number = numeric_of(arena, value);
    if (numeric_is_special(&number)) {
        buf_append_byte(out, ' ');
        put_overflow(layout->whole, layout->fraction + 4, out);
    } else if (value->type == SQL_FLOAT8) {
        buf_printf(out, "% .*e", (int)layout->fraction, value->float8);
    } else {
        int exponent = number.weight * NUMERIC_BASE_DIGITS;
        for (int first = number.digit_count > 0 ? number.digits[0] : 0; first >= 10; first /= 10)
            exponent++;
        number = numeric_trunc(arena, &number, (int32_t)layout->fraction + 1 - exponent);
        TRY(shift_point(arena, &number, -exponent, error));
        number = numeric_round(arena, &number, (int32_t)layout->fraction);
        if (numeric_sign_of(&number) >= 0) buf_append_byte(out, ' ');
        numeric_print(&number, out);
        buf_printf(out, "e%+03d", exponent);
    }
    return STATUS_OK;
}

static void put_roman(struct arena *arena, const struct sql_datum *value, struct buf *out) {
    static const char *const numerals[] = {"M",  "CM", "D",  "CD", "C",  "XC", "L",
                                           "XL", "X",  "IX", "V",  "IV", "I"};
    static const int amounts[] = {1000, 900, 500, 400, 100, 90, 50, 40, 10, 9, 5, 4, 1};
    struct numeric number = value->type == SQL_FLOAT8
                                ? numeric_from_double(arena, rint(value->float8))
                                : numeric_of(arena, value);
    int64_t left = 0;
    if (numeric_to_int64(&number, &left) != STATUS_OK || left < 1 || left > 3999) {
        put_repeated('#', 15, out);
        return;
    }
    for (size_t i = 0; i < ARRAY_LEN(amounts); i++)
        for (; left >= amounts[i]; left -= amounts[i])
            buf_append_string(out, numerals[i]);
}

/* ---- filling in the template ---------------------------------------------------------------- */

struct filling {
    const struct layout *layout;
    struct slice number; /* without its sign */
    bool negative, padded;
    bool sign_due;      /* it is still to be put before the first digit */
    bool after_digit;   /* the last place has shown one, so a group separator is shown too */
    size_t padding;     /* places before the number */
    size_t significant; /* FM leaves out the characters of the number from here on */
    size_t place;
};

static struct filling filling_of(const struct layout *layout, struct buf *number) {
    struct filling filling = {.layout = layout, .padded = !has(layout, NO_FILL)};
    filling.number = buf_slice(number);
    filling.significant = SIZE_MAX;
    if (has(layout, ROMAN)) return filling;
    filling.negative = scan_take(&filling.number, '-');
    const uint8_t *point = memchr(filling.number.data, '.', filling.number.len);
    size_t whole = point ? (size_t)(point - filling.number.data) : filling.number.len;
    if (whole > layout->whole) {
        buf_clear(number);
        put_overflow(layout->whole, layout->fraction, number);
        filling.number = buf_slice(number);
        whole = layout->whole;
    }
    filling.padding = layout->whole - whole;
    filling.sign_due = !has(layout, MINUS) && !has(layout, EITHER_SIGN);
    if (filling.padded || whole == filling.number.len) return filling;
    size_t end = filling.number.len;
    while (filling.number.data[end - 1] == '0' && end + filling.padding > layout->zeros_until + 1)
        end--;
    filling.significant = end;
    return filling;
}

static void put_leading_sign(struct filling *filling, struct buf *out) {
    const struct layout *layout = filling->layout;
    filling->sign_due = false;
    if (has(layout, SIGN)) {
        if (!layout->sign_last) buf_append_byte(out, filling->negative ? '-' : '+');
    } else if (filling->negative) {
        buf_append_byte(out, has(layout, ANGLES) ? '<' : '-');
    } else if (filling->padded) {
        buf_append_byte(out, ' ');
    }
}

static void put_trailing_sign(const struct filling *filling, struct buf *out) {
    const struct layout *layout = filling->layout;
    if (has(layout, SIGN) && layout->sign_last)
        buf_append_byte(out, filling->negative ? '-' : '+');
    else if (has(layout, ANGLES) && !filling->sign_due && (filling->negative || filling->padded))
        buf_append_byte(out, filling->negative ? '>' : ' ');
}

/* False if the number has no character left for the place. That ends the result. */
static bool put_place(struct filling *filling, enum symbol symbol, struct buf *out) {
    const struct layout *layout = filling->layout;
    size_t place = filling->place++, at = place < filling->padding ? 0 : place - filling->padding;
    bool pads = place < filling->padding;
    /* 0.5 is shown as .5, but with FM, 0.0 is shown as 0. */
    bool lone_zero = at == 0 && filling->number.data[0] == '0' && layout->fraction > 0 &&
                     layout->first_zero == SIZE_MAX && filling->significant != 2;
    bool blank = pads ? place < layout->first_zero : lone_zero;
    bool omitted = !pads && at >= filling->significant && symbol != ZERO;
    if (filling->sign_due && !blank) put_leading_sign(filling, out);
    if (!pads && !omitted && at >= filling->number.len) return false;
    filling->after_digit = !blank && !omitted && (pads || filling->number.data[at] != '.');
    if (blank && filling->padded) buf_append_byte(out, ' ');
    if (!blank && !omitted) buf_append_byte(out, pads ? '0' : filling->number.data[at]);
    if (filling->place == layout->whole + has(layout, POINT) + layout->fraction)
        put_trailing_sign(filling, out);
    return true;
}

/* `text`: a literal, or the template from the symbol on. */
static void put_symbol(const struct filling *filling, enum symbol symbol, struct slice text,
                       struct buf *out) {
    const struct layout *layout = filling->layout;
    struct slice number = filling->number;
    bool roman = has(layout, ROMAN), lower_case = scan_peek(text) >= 'a';
    if (symbol == LITERAL) {
        buf_append_slice(out, text);
    } else if (symbol == GROUP && filling->after_digit) {
        buf_append_byte(out, ',');
    } else if (symbol == EITHER_SIGN || (!roman && symbol == (filling->negative ? MINUS : PLUS))) {
        buf_append_byte(out, filling->negative ? '-' : '+');
    } else if (symbol == GROUP || symbol == MINUS || symbol == PLUS || symbol == CURRENCY) {
        if (filling->padded || symbol == CURRENCY) buf_append_byte(out, ' ');
    } else if (symbol == ORDINAL) {
        if (!roman && !filling->negative && !has(layout, POINT) && is_digit(number.data[0]))
            sql_template_put_ordinal(number, lower_case, out);
    } else if (symbol == ROMAN) {
        put_repeated(' ', filling->padded ? 15 - number.len : 0, out);
        for (size_t i = 0; i < number.len; i++)
            buf_append_byte(out, number.data[i] | (lower_case ? 0x20 : 0));
    }
}

static void fill_in(struct sql_template template, struct filling filling, struct buf *out) {
    while (template.rest.len > 0) {
        struct slice text;
        enum symbol symbol = next_pattern(&template, &text)->symbol;
        if (symbol > POINT)
            put_symbol(&filling, symbol, text, out);
        else if (!has(filling.layout, ROMAN) && !put_place(&filling, symbol, out))
            return;
    }
}

SCALAR(number_to_char) {
    struct sql_template template;
    struct layout layout;
    TRY(sql_template_open(args[1].text, &template, error));
    TRY(read_layout(template, &layout, error));
    struct buf number = BUF_INIT, text = BUF_INIT;
    enum status status = STATUS_OK;
    if (has(&layout, EXPONENT))
        status = put_scientific(context->arena, &args[0], &layout, &text, error);
    else if (has(&layout, ROMAN))
        put_roman(context->arena, &args[0], &number);
    else
        status = put_decimal(context->arena, &args[0], &layout, &number, error);
    if (number.len > 0) fill_in(template, filling_of(&layout, &number), &text);
    if (status == STATUS_OK) status = sql_text_result(context, buf_slice(&text), out, error);
    buf_deinit(&number);
    buf_deinit(&text);
    return status;
}

/* ---- to_number ------------------------------------------------------------------------------- */

struct reading {
    const struct layout *layout;
    struct slice rest;
    uint8_t sign;      /* 0: none yet */
    struct buf number; /* digits, and perhaps a point */
    size_t digits, decimals;
    bool after_point;
};

static void skip_character(struct slice *rest) {
    *rest = slice_from(*rest, sql_utf8_offset(*rest, 1));
}

static bool is_sign(uint8_t c) { return c == '-' || c == '+'; }

/* A 9, a 0 or the point takes one character, whatever it is, and a blank or sign next to it. */
static void read_place(struct reading *reading, enum symbol symbol) {
    const struct layout *layout = reading->layout;
    struct slice *rest = &reading->rest;
    (void)scan_take(rest, ' ');
    uint8_t c = scan_peek(*rest);
    if (!reading->sign && symbol != POINT && reading->digits == 0 &&
        (is_sign(c) || (c == '<' && has(layout, ANGLES)))) {
        reading->sign = c == '+' ? '+' : '-';
        skip_character(rest);
        c = scan_peek(*rest);
    }
    bool is_point = c == '.' && has(layout, POINT) && !reading->after_point;
    bool is_spare = reading->after_point && reading->decimals == layout->fraction;
    bool taken = is_point || (is_digit(c) && !is_spare);
    if (taken) buf_append_byte(&reading->number, c);
    reading->digits += taken && !is_point;
    reading->decimals += taken && reading->after_point;
    reading->after_point |= is_point;
    skip_character(rest);
    if (reading->sign || reading->digits == 0) return;
    if (taken && has(layout, SIGN) && is_sign(scan_peek(*rest))) {
        reading->sign = scan_peek(*rest);
        skip_character(rest);
    } else if (is_sign(c) && (layout->symbols & PLACED_SIGNS) && !has(layout, SIGN)) {
        reading->sign = c;
    }
}

/* `text`: the literal, if the symbol is one. */
static void read_symbol(struct reading *reading, enum symbol symbol, struct slice text) {
    struct slice *rest = &reading->rest;
    uint8_t c = scan_peek(*rest);
    bool placed = (BIT(symbol) & PLACED_SIGNS) != 0;
    int ignored =
        symbol == ORDINAL ? 2 * !has(reading->layout, POINT) : placed || symbol == CURRENCY;
    if (placed && is_sign(c) && symbol != (c == '-' ? PLUS : MINUS)) {
        reading->sign = c;
        skip_character(rest);
        return;
    }
    if (symbol == LITERAL && text.len > 0) skip_character(rest);
    if (symbol == GROUP && !has(reading->layout, NO_FILL)) (void)scan_take(rest, ',');
    for (; ignored > 0 && !strchr("0123456789.,+-", scan_peek(*rest)); ignored--)
        skip_character(rest);
}

SCALAR(to_number) {
    struct sql_template template;
    struct layout layout;
    TRY(sql_template_open(args[1].text, &template, error));
    TRY(read_layout(template, &layout, error));
    if (layout.symbols & (BIT(ROMAN) | BIT(EXPONENT) | BIT(SHIFT)))
        return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "\"%s\" not supported for input",
                             has(&layout, ROMAN)   ? "RN"
                             : has(&layout, SHIFT) ? "V"
                                                   : "EEEE");
    out->is_null = template.rest.len == 0;
    if (out->is_null) return STATUS_OK;
    struct reading reading = {.layout = &layout, .rest = args[0].text, .number = BUF_INIT};
    while (template.rest.len > 0 && reading.rest.len > 0) {
        struct slice text;
        enum symbol symbol = next_pattern(&template, &text)->symbol;
        if (symbol > POINT)
            read_symbol(&reading, symbol, text);
        else
            read_place(&reading, symbol);
    }
    if (reading.after_point && reading.decimals == 0) reading.number.len--;
    const char *number = arena_printf(context->arena, "%c%s", reading.sign ? reading.sign : ' ',
                                      arena_string(context->arena, buf_slice(&reading.number)));
    buf_deinit(&reading.number);
    struct sql_typed type = {.type = SQL_NUMERIC};
    int64_t limits[] = {(int64_t)(layout.whole + reading.decimals), (int64_t)reading.decimals};
    if (limits[0] == 0 && strpbrk(number, "123456789")) /* no type has the precision 0 */
        return sql_error_set(error, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE, "numeric field overflow");
    if (sql_type_make_typmod(SQL_NUMERIC, limits, 2, 0, &type.typmod, NULL) != STATUS_OK)
        type.typmod = -1;
    return sql_datum_parse(context->arena, NULL, type, slice_of_string(number), out, error);
}

/* ---- the table ------------------------------------------------------------------------------- */

static const struct sql_function functions[] = {
    TEMPLATE_ROW("to_char", SQL_TEXT, number_to_char, SQL_IMMUTABLE, SQL_INT8),
    TEMPLATE_ROW("to_char", SQL_TEXT, number_to_char, SQL_IMMUTABLE, SQL_FLOAT8),
    TEMPLATE_ROW("to_char", SQL_TEXT, number_to_char, SQL_IMMUTABLE, SQL_NUMERIC),
    TYPED_ROW("to_number", SQL_NUMERIC, (SQL_TEXT, SQL_TEXT), .scalar = to_number,
              .volatility = SQL_STABLE),
};

const struct sql_function_table sql_functions_number_format = {functions, ARRAY_LEN(functions)};
