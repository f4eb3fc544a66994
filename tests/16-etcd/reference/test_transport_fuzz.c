/* test_transport_fuzz.c - seeded mutations of the fuzzer's corpus. CAIRN_FUZZ: how many of each. */
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>

#include "fuzz_transport.h"
#include "harness.h"
#include "mem.h"
#include "prng.h"

enum { INPUT_MAX = 1024 };

/* Replaces, inserts or deletes one byte, and returns the new length. */
static size_t mutate(struct prng *prng, uint8_t *bytes, size_t len) {
    size_t at = prng_below(prng, len);
    uint8_t byte = prng_below(prng, 2) ? bytes[prng_below(prng, len)] : (uint8_t)prng_u64(prng);
    uint64_t kind = prng_below(prng, 3);
    if (kind == 0) {
        memmove(bytes + at, bytes + at + 1, len - at - 1);
        return len - 1;
    }
    if (kind == 1) memmove(bytes + at + 1, bytes + at, len++ - at);
    bytes[at] = byte;
    return len;
}

static void fuzz_file(const char *path, uint64_t rounds) {
    uint8_t sample[INPUT_MAX / 2], bytes[INPUT_MAX];
    FILE *file = fopen(path, "rb");
    assert_non_null(file);
    size_t size = fread(sample, 1, sizeof(sample), file);
    fclose(file);
    if (fuzz_transport(slice_of(sample, size)) == 0) fail_msg("no parser accepts %s", path);
    for (uint64_t seed = 0; seed < rounds; seed++) {
        struct prng prng;
        prng_seed(&prng, seed);
        memcpy(bytes, sample, size);
        size_t len = size;
        for (uint64_t i = 0; i <= seed % 3 && len > 0; i++)
            len = mutate(&prng, bytes, len);
        uint8_t *exact = mem_dup(bytes, len); /* so that ASan sees a read past the end */
        (void)fuzz_transport(slice_of(exact, len));
        mem_free(exact);
    }
}

TEST("1", 0, the_parsers_keep_their_properties_on_mutated_input) {
    const char *rounds = getenv("CAIRN_FUZZ");
    glob_t corpus;
    assert_int_equal(0, glob("tests/16-etcd/corpus/transport/*", 0, NULL, &corpus));
    for (size_t i = 0; i < corpus.gl_pathc; i++)
        fuzz_file(corpus.gl_pathv[i], rounds != NULL ? strtoull(rounds, NULL, 10) : 3000);
    globfree(&corpus);
}
