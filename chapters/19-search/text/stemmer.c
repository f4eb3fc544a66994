/* stemmer.c - the only user of libstemmer, so that the browser build can replace it. */
#include "stemmer.h"

#include <libstemmer.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "mem.h"

#define NOT_AVAILABLE "55000"

struct slice stemmer_stem(struct sb_stemmer *stemmer, struct slice word) {
    const sb_symbol *stem = sb_stemmer_stem(stemmer, word.data, (int)word.len);
    if (!stem) abort(); /* out of memory, as in mem.h */
    return slice_of(stem, (size_t)sb_stemmer_length(stemmer));
}

/* Words on which Snowball 3 differs, with the stems of Snowball 2. */
static const struct {
    const char *word, *stem;
} probes[] = {
    {"added", "ad"},      {"emergency", "emerg"}, {"evening", "even"}, {"geologist", "geologist"},
    {"lateral", "later"}, {"organic", "organ"},   {"pasted", "past"},  {"university", "univers"}};

static enum status check_version(struct sb_stemmer *stemmer, struct sql_error *error) {
    static atomic_bool checked; /* the library cannot change while the process runs */
    for (size_t i = 0; !checked && i < ARRAY_LEN(probes); i++) {
        struct slice stem = stemmer_stem(stemmer, slice_of_string(probes[i].word));
        if (slice_equal(stem, slice_of_string(probes[i].stem))) continue;
        (void)sql_error_set(error, NOT_AVAILABLE,
                            "text search configuration \"english\" needs libstemmer 2");
        sql_error_detail(error, "This node's library reduces \"%s\" to \"%.*s\" instead of \"%s\".",
                         probes[i].word, (int)stem.len, (const char *)stem.data, probes[i].stem);
        return STATUS_INVALID;
    }
    if (!checked) checked = true;
    return STATUS_OK;
}

enum status stemmer_new(struct sb_stemmer **out, struct sql_error *error) {
    *out = sb_stemmer_new("english", "UTF_8");
    if (*out) return check_version(*out, error);
    return sql_error_set(error, NOT_AVAILABLE, "libstemmer has no English stemmer");
}

void stemmer_free(struct sb_stemmer *stemmer) {
    if (stemmer) sb_stemmer_delete(stemmer);
}
