/* sql_functions_number_format.c - to_char of numbers: '9,999.99', 'FM0000', '999MI'.
 *
 * A 9 or a 0 in the template is a place for a digit: where there is none, a 9 leaves it blank. All
 * that is no pattern stands for itself. */
#include <math.h>
#include <string.h>
#include <strings.h>

#include "sql_registry.h"

enum place {
    DIGIT,
    POINT,
    GROUP,
    SIGN,
    MINUS,
    PLUS,
    EITHER_SIGN,
    ANGLES,
    ORDINAL,
    NO_FILL,
    NOT_OURS,
    TEXT
};

/* Longer names first. */
static const struct {
    const char *name;
    enum place place;
} places[] = {
    {"EEEE", NOT_OURS}, {"MI", MINUS},    {"PL", PLUS},    {"SG", EITHER_SIGN}, {"PR", ANGLES},
    {"TH", ORDINAL},    {"RN", NOT_OURS}, {"V", NOT_OURS}, {"L", NOT_OURS},     {"S", SIGN},
    {"9", DIGIT},       {"0", DIGIT},     {".", POINT},    {"D", POINT},        {",", GROUP},
    {"G", GROUP},       {"FM", NO_FILL},
};

struct template {
    bool filled;              /* no FM: blanks where nothing is */
    uint32_t whole, fraction; /* places before and behind the point */
    uint32_t zero;            /* the first place for a 0 before the point; `whole`: none */
    uint32_t kept;            /* places up to the last 0 behind it */
    bool has_point;
    enum place sign; /* TEXT: before the first digit, if it is a minus */
    bool sign_last;  /* S behind the digits */
};

static enum place next_place(struct slice *rest, struct slice *text) {
    if (rest->data[0] == '"') {
        const uint8_t *end = memchr(rest->data + 1, '"', rest->len - 1);
        size_t len = end == NULL ? rest->len - 1 : (size_t)(end - rest->data) - 1;
        *text = slice_of(rest->data + 1, len);
        *rest = slice_from(*rest, len + (end == NULL ? 1 : 2));
        return TEXT;
    }
    size_t len = 1, i = 0;
    for (; i < ARRAY_LEN(places); i++) {
        len = strlen(places[i].name);
        if (rest->len >= len && strncasecmp((const char *)rest->data, places[i].name, len) == 0)
            break;
    }
    if (i == ARRAY_LEN(places)) len = 1;
    *text = slice_of(rest->data, len);
    *rest = slice_from(*rest, len);
    return i < ARRAY_LEN(places) ? places[i].place : TEXT;
}

static enum status read_template(struct slice text, struct template *out, struct sql_error *error) {
    enum { TEMPLATE_BYTES_MAX = 10000 };
    *out = (struct template){.filled = true, .sign = TEXT, .zero = UINT32_MAX};
    if (text.len > TEMPLATE_BYTES_MAX)
        return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                             "a template can have at most %d bytes", TEMPLATE_BYTES_MAX);
    while (text.len > 0) {
        struct slice part;
        enum place place = next_place(&text, &part);
        if (place == NOT_OURS)
            return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                 "\"%.*s\" in a number's format is not supported", (int)part.len,
                                 (const char *)part.data);
        if (place == POINT && out->has_point)
            return sql_error_set(error, SQLSTATE_SYNTAX_ERROR, "multiple decimal points");
        out->filled &= place != NO_FILL;
        out->has_point |= place == POINT;
        if (place >= SIGN && place <= ANGLES && place != PLUS) out->sign = place;
        if (place == SIGN) out->sign_last = out->whole > 0;
        if (place != DIGIT) continue;
        uint32_t *count = out->has_point ? &out->fraction : &out->whole;
        if (part.data[0] == '0' && !out->has_point && out->zero > *count) out->zero = *count;
        if (part.data[0] == '0' && out->has_point) out->kept = *count + 1;
        (*count)++;
    }
    return STATUS_OK;
}

/* The number's text, as far as it has been put out. */
struct digits {
    const struct template *template;
    bool negative, overflow, begun;
    struct slice whole, fraction;
    uint32_t place; /* the next one */
};

/* Before the first digit, or before the point if there is none. */
static void begin(struct digits *digits, struct buf *out) {
    const struct template *template = digits->template;
    if (digits->begun) return;
    digits->begun = true;
    if (template->sign == SIGN && !template->sign_last)
        buf_append_byte(out, digits->negative ? '-' : '+');
    bool here = template->sign == TEXT || template->sign == ANGLES;
    if (here && digits->negative)
        buf_append_byte(out, template->sign == ANGLES ? '<' : '-');
    else if (here && template->filled)
        buf_append_byte(out, ' ');
}

static void put_digit(struct digits *digits, struct buf *out) {
    const struct template *template = digits->template;
    uint32_t place = digits->place++;
    if (place >= template->whole) {
        place -= template->whole;
        uint32_t shown = (uint32_t)digits->fraction.len;
        if (place < shown)
            buf_append_byte(out, digits->overflow ? '#' : digits->fraction.data[place]);
        return;
    }
    size_t blanks = template->whole - digits->whole.len;
    if (digits->overflow || place >= blanks || place >= template->zero) {
        begin(digits, out);
        bool digit = !digits->overflow && place >= blanks;
        buf_append_byte(out, digits->overflow ? '#'
                             : digit          ? digits->whole.data[place - blanks]
                                              : '0');
    } else if (template->filled) {
        buf_append_byte(out, ' ');
    }
}

static void put_place(struct digits *digits, enum place place, struct slice text, struct buf *out) {
    static const char *const endings[] = {"th", "st", "nd", "rd"};
    const struct template *template = digits->template;
    uint32_t number = 0;
    switch (place) {
    case DIGIT:
        put_digit(digits, out);
        return;
    case POINT:
        begin(digits, out);
        if (template->fraction > 0) buf_append_byte(out, '.');
        return;
    case GROUP:
        if (digits->begun)
            buf_append_byte(out, ',');
        else if (template->filled)
            buf_append_byte(out, ' ');
        return;
    case SIGN:
        if (template->sign_last) buf_append_byte(out, digits->negative ? '-' : '+');
        return;
    case MINUS:
        if (digits->negative || template->filled)
            buf_append_byte(out, digits->negative ? '-' : ' ');
        return;
    case PLUS:
        if (!digits->negative || template->filled)
            buf_append_byte(out, digits->negative ? ' ' : '+');
        return;
    case EITHER_SIGN:
        buf_append_byte(out, digits->negative ? '-' : '+');
        return;
    case ANGLES:
        if (digits->negative || template->filled)
            buf_append_byte(out, digits->negative ? '>' : ' ');
        return;
    case ORDINAL:
        for (size_t i = digits->whole.len > 2 ? digits->whole.len - 2 : 0; i < digits->whole.len;
             i++)
            number = number * 10 + (digits->whole.data[i] - '0');
        if (digits->negative || template->fraction > 0) return;
        number = number / 10 == 1 || number % 10 > 3 ? 0 : number % 10;
        for (size_t i = 0; i < 2; i++)
            buf_append_byte(out, (uint8_t)((endings[number][i] & ~0x20) | (text.data[i] & 0x20)));
        return;
    case NO_FILL:
        return;
    default:
        buf_append_slice(out, text);
    }
}

/* Cuts "-12.50" into its parts; of the fraction a 9 keeps no zeros at the end behind FM. */
static struct digits digits_of(const struct template *template, struct slice number) {
    struct digits digits = {.template = template, .negative = number.data[0] == '-'};
    if (digits.negative) number = slice_from(number, 1);
    const uint8_t *point = memchr(number.data, '.', number.len);
    size_t whole = point == NULL ? number.len : (size_t)(point - number.data);
    digits.whole = slice_of(number.data, whole);
    digits.fraction = slice_from(number, point == NULL ? whole : whole + 1);
    while (!template->filled && digits.fraction.len > template->kept &&
           digits.fraction.data[digits.fraction.len - 1] == '0')
        digits.fraction.len--;
    digits.overflow = whole > template->whole;
    bool zero = number.data[0] == '0' && whole == 1;
    if (zero && !digits.overflow && digits.fraction.len > 0) digits.whole.len = 0;
    return digits;
}

SCALAR(number_to_char) {
    struct template template;
    struct numeric value = args[0].numeric;
    struct buf number = BUF_INIT, text = BUF_INIT;
    TRY(read_template(args[1].text, &template, error));
    if (args[0].type == SQL_INT8) value = numeric_from_int64(context->arena, args[0].integer);
    if (args[0].type == SQL_FLOAT8) value = numeric_from_double(context->arena, args[0].float8);
    bool special = numeric_is_special(&value);
    struct numeric rounded = numeric_round(context->arena, &value, (int32_t) template.fraction);
    /* A float is rounded once, unless more digits are wanted than it has. */
    if (args[0].type == SQL_FLOAT8 && fabs(args[0].float8) * pow(10, template.fraction) < 1e15)
        buf_printf(&number, "%.*f", (int)template.fraction, args[0].float8);
    else
        numeric_print(special ? &numeric_zero : &rounded, &number);
    struct digits digits = digits_of(&template, buf_slice(&number));
    digits.overflow |= special;
    struct slice rest = args[1].text, part;
    while (rest.len > 0 && !numeric_is_nan(&value)) {
        enum place place = next_place(&rest, &part);
        put_place(&digits, place, part, &text);
    }
    if (numeric_is_nan(&value)) buf_append_string(&text, template.filled ? " NaN" : "NaN");
    enum status status = sql_text_result(context, buf_slice(&text), out, error);
    buf_deinit(&number);
    buf_deinit(&text);
    return status;
}

static const struct sql_function functions[] = {
    SCALAR_ROW("to_char", SQL_TEXT, number_to_char, SQL_INT8, SQL_TEXT),
    SCALAR_ROW("to_char", SQL_TEXT, number_to_char, SQL_FLOAT8, SQL_TEXT),
    SCALAR_ROW("to_char", SQL_TEXT, number_to_char, SQL_NUMERIC, SQL_TEXT),
};

const struct sql_function_table sql_functions_number_format = {functions, ARRAY_LEN(functions)};
