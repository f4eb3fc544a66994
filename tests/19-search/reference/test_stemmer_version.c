/* test_stemmer_version.c - a node whose libstemmer has other stems refuses `english`. The functions
 * below take the place of the library's in this program. */
#include <libstemmer.h>

#include "analyzer.h"
#include "harness.h"

static int stem_bytes;

/* Cuts nothing off. */
const sb_symbol *sb_stemmer_stem(struct sb_stemmer *stemmer, const sb_symbol *word, int size) {
    (void)stemmer;
    stem_bytes = size;
    return word;
}

int sb_stemmer_length(struct sb_stemmer *stemmer) {
    (void)stemmer;
    return stem_bytes;
}

static enum status try_configuration(const char *name, struct sql_error *error) {
    struct arena arena = {0};
    struct analyzer analyzer;
    enum status status = analyzer_open(&analyzer, &arena, slice_of_string(name), error);
    analyzer_close(&analyzer);
    return status;
}

TEST("", 0, other_stems_are_refused_every_time_and_simple_still_works) {
    struct sql_error error = {0};
    for (int attempt = 0; attempt < 2; attempt++) {
        assert_status(STATUS_INVALID, try_configuration("english", &error));
        assert_string_equal("55000", error.sqlstate);
    }
    assert_status(STATUS_OK, try_configuration("simple", &error));
}
