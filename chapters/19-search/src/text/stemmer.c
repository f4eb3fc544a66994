/* stemmer.c - removes suffixes in five steps, numbered as in the algorithm's description:
 * https://snowballstem.org/algorithms/english/stemmer.html, without the changes of version 3.
 *
 * Most suffixes are removed only if enough of the word remains. Two regions measure that. R1 is
 * what follows the first consonant after a vowel, and R2 is the same within R1: in "beautiful",
 * R1 is "iful" and R2 is "ul". Every character outside ASCII counts as a consonant. */
#include "stemmer.h"

#include <assert.h>

#include "mem.h"
#include "slice.h"

/* Positions are offsets in bytes. A y that acts as a consonant is written Y meanwhile. */
struct word {
    uint8_t *text;
    size_t len;
    size_t r1, r2;
};

struct rule {
    const char *suffix, *replacement;
    const char *after; /* the letters that may precede the suffix; NULL: any */
    bool needs_r2;     /* otherwise R1 */
};

/* clang-format off */
#define RULE(from, to) {.suffix = (from), .replacement = (to)}
#define R2_RULE(from) {.suffix = (from), .replacement = "", .needs_r2 = true}

/* Whole words that the steps would get wrong. */
static const struct rule exceptions[] = {
    RULE("skis", "ski"), RULE("skies", "sky"), RULE("dying", "die"), RULE("lying", "lie"),
    RULE("tying", "tie"), RULE("idly", "idl"), RULE("gently", "gentl"), RULE("ugly", "ugli"),
    RULE("early", "earli"), RULE("only", "onli"), RULE("singly", "singl"), RULE("sky", "sky"),
    RULE("news", "news"), RULE("howe", "howe"), RULE("atlas", "atlas"), RULE("cosmos", "cosmos"),
    RULE("bias", "bias"), RULE("andes", "andes")};

/* Words that only look like participles. */
static const char *const final_after_step_1a[] = {
    "inning", "outing", "canning", "herring", "earring", "proceed", "exceed", "succeed"};

static const struct rule step_2[] = {
    RULE("tional", "tion"), RULE("enci", "ence"), RULE("anci", "ance"), RULE("abli", "able"),
    RULE("entli", "ent"), RULE("izer", "ize"), RULE("ization", "ize"), RULE("ational", "ate"),
    RULE("ation", "ate"), RULE("ator", "ate"), RULE("alism", "al"), RULE("aliti", "al"),
    RULE("alli", "al"), RULE("fulness", "ful"), RULE("ousli", "ous"), RULE("ousness", "ous"),
    RULE("iveness", "ive"), RULE("iviti", "ive"), RULE("biliti", "ble"), RULE("bli", "ble"),
    RULE("fulli", "ful"), RULE("lessli", "less"),
    {"ogi", "og", .after = "l"}, {"li", "", .after = "cdeghkmnrt"}};

static const struct rule step_3[] = {
    RULE("tional", "tion"), RULE("ational", "ate"), RULE("alize", "al"), RULE("icate", "ic"),
    RULE("iciti", "ic"), RULE("ical", "ic"), RULE("ful", ""), RULE("ness", ""), R2_RULE("ative")};

static const struct rule step_4[] = {
    R2_RULE("al"), R2_RULE("ance"), R2_RULE("ence"), R2_RULE("er"), R2_RULE("ic"), R2_RULE("able"),
    R2_RULE("ible"), R2_RULE("ant"), R2_RULE("ement"), R2_RULE("ment"), R2_RULE("ent"),
    R2_RULE("ism"), R2_RULE("ate"), R2_RULE("iti"), R2_RULE("ous"), R2_RULE("ive"), R2_RULE("ize"),
    {"ion", "", .after = "st", .needs_r2 = true}};
/* clang-format on */

/* ---- letters, syllables and regions ---------------------------------------------------------- */

static bool is_one_of(uint8_t byte, const char *letters) {
    return byte != 0 && strchr(letters, byte) != NULL;
}

static bool is_vowel(uint8_t byte) {
    return byte == 'a' || byte == 'e' || byte == 'i' || byte == 'o' || byte == 'u' || byte == 'y';
}

static bool continues_character(uint8_t byte) { return (byte & 0xc0) == 0x80; }

/* The start of the character that ends at `end`; 0 if there is none. */
static size_t previous(const struct word *word, size_t end) {
    while (end > 0 && continues_character(word->text[--end]))
        continue;
    return end;
}

static bool has_vowel_before(const struct word *word, size_t end) {
    for (size_t at = 0; at < end; at++)
        if (is_vowel(word->text[at])) return true;
    return false;
}

/* Consonant, vowel, consonant, as in "hop" but not "bow" or "box"; or a whole word such as "at". */
static bool has_short_syllable_before(const struct word *word, size_t end) {
    size_t last = previous(word, end);
    if (last == 0 || is_vowel(word->text[last]) || !is_vowel(word->text[last - 1])) return false;
    return last == 1 || (!is_vowel(word->text[last - 2]) && !is_one_of(word->text[last], "wxY"));
}

static size_t next_region(const struct word *word, size_t at) {
    while (at < word->len && !is_vowel(word->text[at]))
        at++;
    while (at < word->len && is_vowel(word->text[at]))
        at++;
    if (at < word->len) at++;
    while (at < word->len && continues_character(word->text[at]))
        at++;
    return at;
}

static void mark_regions(struct word *word) {
    /* Without these, "general" and "generous" would have one stem. */
    static const char *const prefixes[] = {"gener", "commun", "arsen"};
    for (size_t at = 0; at < word->len; at++)
        if (word->text[at] == 'y' && (at == 0 || is_vowel(word->text[at - 1])))
            word->text[at] = 'Y';
    word->r1 = next_region(word, 0);
    for (size_t i = 0; i < ARRAY_LEN(prefixes); i++)
        if (slice_has_prefix(slice_of(word->text, word->len), slice_of_string(prefixes[i])))
            word->r1 = strlen(prefixes[i]);
    word->r2 = next_region(word, word->r1);
}

/* ---- suffixes -------------------------------------------------------------------------------- */

/* The suffix's length if the word ends with it, otherwise 0. */
static size_t ends_with(const struct word *word, const char *suffix) {
    size_t len = strlen(suffix);
    return len <= word->len && memcmp(word->text + word->len - len, suffix, len) == 0 ? len : 0;
}

static bool equals(const struct word *word, const char *other) {
    return ends_with(word, other) == word->len;
}

static void replace_from(struct word *word, size_t start, const char *replacement) {
    for (word->len = start; *replacement != '\0'; replacement++)
        word->text[word->len++] = (uint8_t)*replacement;
}

/* Only the longest suffix counts: if its conditions fail, no shorter one is tried. */
static void apply_longest(struct word *word, const struct rule *rules, size_t count) {
    const struct rule *rule = NULL;
    size_t longest = 0;
    for (size_t i = 0; i < count; i++) {
        size_t len = ends_with(word, rules[i].suffix);
        if (len <= longest) continue;
        longest = len;
        rule = &rules[i];
    }
    size_t start = word->len - longest;
    if (rule == NULL || start < (rule->needs_r2 ? word->r2 : word->r1)) return;
    if (rule->after == NULL || is_one_of(word->text[start - 1], rule->after))
        replace_from(word, start, rule->replacement);
}

/* ---- the steps ------------------------------------------------------------------------------- */

/* Plurals: "classes" to "class", "cries" to "cri", "ties" to "tie", "gaps" to "gap"; not "gas". */
static void step_1a(struct word *word) {
    if (ends_with(word, "sses")) {
        word->len -= 2;
    } else if (ends_with(word, "ied") || ends_with(word, "ies")) {
        size_t start = word->len - 3;
        replace_from(word, start, previous(word, start) > 0 ? "i" : "ie");
    } else if (ends_with(word, "s") && !ends_with(word, "us") && !ends_with(word, "ss")) {
        if (has_vowel_before(word, word->len - 2)) word->len--;
    }
}

/* Participles: "agreed" to "agree", "hopping" to "hop", "hoping" to "hope". */
static void step_1b(struct word *word) {
    size_t suffix = ends_with(word, "eed") + ends_with(word, "eedly");
    if (suffix > 0) {
        if (word->len - suffix >= word->r1) replace_from(word, word->len - suffix, "ee");
        return;
    }
    suffix = ends_with(word, "ed") + ends_with(word, "edly") + ends_with(word, "ing") +
             ends_with(word, "ingly");
    if (suffix == 0 || !has_vowel_before(word, word->len - suffix)) return;
    word->len -= suffix;
    const uint8_t *last = &word->text[word->len - 1];
    if (is_one_of(*last, "bdfgmnprt") && last[-1] == *last)
        word->len--;
    else if (ends_with(word, "at") || ends_with(word, "bl") || ends_with(word, "iz") ||
             (word->r1 >= word->len && has_short_syllable_before(word, word->len)))
        replace_from(word, word->len, "e");
}

/* "cry" to "cri", but not "by" or "say". */
static void step_1c(struct word *word) {
    size_t last = word->len - 1;
    if (is_one_of(word->text[last], "yY") && previous(word, last) > 0 &&
        !is_vowel(word->text[last - 1]))
        word->text[last] = 'i';
}

/* A final e, except in words such as "hope", and the second l of "controll". */
static void step_5(struct word *word) {
    size_t last = word->len - 1;
    bool is_silent_e = word->text[last] == 'e' && last >= word->r1 &&
                       (last >= word->r2 || !has_short_syllable_before(word, last));
    if (is_silent_e || (last >= word->r2 && ends_with(word, "ll"))) word->len--;
}

static void remove_suffixes(struct word *word) {
    step_1a(word);
    for (size_t i = 0; i < ARRAY_LEN(final_after_step_1a); i++)
        if (equals(word, final_after_step_1a[i])) return;
    step_1b(word);
    step_1c(word);
    apply_longest(word, step_2, ARRAY_LEN(step_2));
    apply_longest(word, step_3, ARRAY_LEN(step_3));
    apply_longest(word, step_4, ARRAY_LEN(step_4));
    step_5(word);
}

size_t stemmer_stem(uint8_t *text, size_t len) {
    struct word word = {.text = text, .len = len};
    if (previous(&word, previous(&word, len)) == 0) return len; /* two letters or fewer */
    for (size_t i = 0; i < ARRAY_LEN(exceptions); i++) {
        if (!equals(&word, exceptions[i].suffix)) continue;
        replace_from(&word, 0, exceptions[i].replacement);
        return word.len;
    }
    mark_regions(&word);
    remove_suffixes(&word);
    assert(word.len > 0 && word.len <= len);
    for (size_t at = 0; at < word.len; at++)
        if (text[at] == 'Y') text[at] = 'y';
    return word.len;
}
